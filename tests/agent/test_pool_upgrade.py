"""Tests what DCL's agents do before a pool upgrade, and between the blocks of an idle chain: turns
that make their own blocks, the trustees' votes, and who counts as ready. They need the virtual
clock, on which a sleep only lets the time pass in which nothing may happen."""

from __future__ import annotations

import base64
import os
import signal
import time
from typing import Any

from tests.agent import test_idle_chain as idle
from tests.agent.test_trial_evidence import NEW, OLD, PLAN
from tests.support.agent_case import Agent, Proxy
from tests.support.gossip_net import free_ports
from tests.support.metrics import find_value
from tests.support.net import ask, fetch, poll
from tests.support.wire import Account, trustee

VOTE_BLOCKS = 4


def get_node_pid(agent: Agent) -> int:
    return int((agent.net.home_of(agent.number) / "stagger.pid").read_text().split()[1])


def restart_and_await_rest(agent: Agent) -> None:
    """`--wait` would end when the last signature is a minute old, which is a command's limit."""
    run = agent.status()["node"]["run"]
    agent.command("reboot", "--now")
    agent.until(
        lambda status: (
            status["node"]["run"] > run
            and (status["node"]["stage"], status["node"]["course"]) == ("following", "rests")
        ),
        "the node is back on a chain that rests",
    )


def get_reason(status: dict[str, Any]) -> str:
    return str((status["why"] or {}).get("code"))


class Case(idle.Resting):
    def count_transactions(self, text: bytes) -> int:
        """Returns how many transactions of the whole chain have this text."""
        blocks = (
            ask(self.net.urls[1], "block", height=str(height))["block"]
            for height in range(1, self.net.height(1) + 1)
        )
        return sum(text in base64.b64decode(tx) for one in blocks for tx in one["data"]["txs"])

    def make_blocks(self) -> None:
        """Has a trustee propose what the others will never approve."""
        self.send_as(1, "propose-upgrade", "--name", f"x{self.net.height(1)}", "--height", "99999")


class Turns(Case):
    def test_each_of_eight_turns_takes_one_join_and_the_ninth_warns(self) -> None:
        agent = self.start_agent({"charter.joins_max": None, "charter.round_blocks": None})
        for _ in range(8):
            status, said = agent.command("reboot", "--wait", "--timeout", "40s")
            self.assertEqual(status, 0, said)
        self.assertEqual(self.count_transactions(b"stagger/join/1"), 8)
        self.assertIn(self.count_transactions(b"stagger/block/1"), range(1, 17))
        self.assertEqual(self.count_transactions(b"MsgEnableValidator"), 8)
        agent.command("reboot")
        self.assertRegex(agent.command("status")[1], r"(?s)WARNING.*--now.*in about \d+ days")

    def test_without_fillers_the_estimate_counts_empty_blocks(self) -> None:
        """The node has restarted, and takes no transaction before its next block."""
        agent = self.start_agent({"chain.others": None})
        restart_and_await_rest(agent)
        agent.command("reboot")
        for _ in range(12):
            time.sleep(20)
            estimate = agent.status()["estimate"]
            self.assertFalse(estimate["known"] and estimate["in_ms"] < 100_000, estimate)

    def test_a_join_that_all_nodes_refuse_shows_no_halt(self) -> None:
        """They have restarted, as after a power cut. The request waits for the empty block."""
        agent = self.start_agent(self.pager)
        self.make_blocks()
        self.make_blocks()
        self.stop_others()
        self.start_others(self.home / "cosmovisor/genesis/bin/node")
        restart_and_await_rest(agent)
        time.sleep(10)
        height, pid = self.net.height(1), get_node_pid(agent)
        agent.command("reboot")
        for seconds in (2, *[20] * 12):
            time.sleep(seconds)
            status = agent.status()
            self.assertEqual((status["state"], status["concerns"]), ("JOINING", []))
            self.assertGreater(status["estimate"]["in_ms"], 100_000)
        self.assertEqual((self.net.height(1), get_node_pid(agent)), (height, pid))
        idle.wait_long(lambda: agent.status()["state"] == "DONE", "its turn comes")
        self.assertEqual(self.count_transactions(b"MsgEnableValidator"), 1)
        self.assertNotIn("critical", self.sent.read_text())

    def test_a_restart_waits_before_a_height_that_was_just_scheduled(self) -> None:
        agent = self.start_agent()
        height = self.schedule_upgrade(VOTE_BLOCKS + 8)
        self.assertEqual(agent.command("reboot")[0], 0)
        agent.until(lambda status: get_reason(status) == "window", "it says why it waits")
        agent.until(lambda status: status["head"] == height - 8, "it has read the vote's blocks")
        self.assertIn(f"upgrade at height {height}, 8 blocks ahead", agent.command("status")[1])
        time.sleep(120)
        self.assertEqual(self.net.height(1), height - 8)

    def test_force_goes_ahead_and_says_what_it_risks(self) -> None:
        agent = self.start_agent()
        self.schedule_upgrade(VOTE_BLOCKS + 15)
        agent.until(lambda status: status["upgrade"], "it knows the plan")
        for words in (["reboot", "--now"], ["pause", "--force", "--reason", "a disk"]):
            self.assertIn("the chain halts there", agent.command(*words, "--dry-run")[1])
        status, said = agent.command("reboot", "--force", "--wait", "--timeout", "60s")
        self.assertEqual(status, 0, said)
        self.assertIn("the chain halts there", said)
        status, said = agent.command("pause", "--force", "--reason", "a disk", "--wait")
        self.assertEqual(status, 0, said)
        self.assertIn("the chain halts there", said)


class Pace(Case):
    block_time = "5s"  # as on DCL

    def test_a_turn_waits_only_for_the_blocks_that_its_draw_needs(self) -> None:
        """Those are five if the join is in a boundary block, and the first one comes at once."""
        agent = self.start_agent()
        self.make_blocks()
        self.make_blocks()  # the chain is then old enough for a draw
        time.sleep(5)
        for _ in range(6):
            began = time.monotonic()
            agent.command("reboot")
            agent.until(lambda status: status["state"] == "PAUSING", "its turn begins")
            self.assertLess(time.monotonic() - began, 4 * 5 + 2)
            agent.until(lambda status: status["state"] == "DONE", "its turn ends")


class Trustees(Case):
    def vote_on_disabling(self, number: int, verb: str) -> None:
        voter = Account(self.net, number)
        voter.run(trustee(voter, verb, Account(self.net, 0)), node=1)

    def check_unpause_sends_nothing(self, agent: Agent) -> None:
        agent.command("unpause")
        agent.until(lambda status: get_reason(status) == "trustees", "it knows of the vote")
        time.sleep(120)
        self.assertEqual(self.count_transactions(b"MsgEnableValidator"), 0)

    def test_unpause_right_after_their_vote(self) -> None:
        agent = self.start_agent()
        self.vote_on_disabling(1, "Propose")
        self.vote_on_disabling(2, "Approve")
        agent.until(lambda status: not status["in_set"], "it is out of the set")
        self.check_unpause_sends_nothing(agent)

    def test_their_vote_ends_during_a_maintenance(self) -> None:
        agent = self.start_agent()
        self.vote_on_disabling(1, "Propose")
        self.assertEqual(agent.command("pause", "--reason", "a disk", "--wait")[0], 0)
        self.vote_on_disabling(2, "Approve")
        self.check_unpause_sends_nothing(agent)

    def test_a_proposal_shows_no_vote_and_ends_with_its_height(self) -> None:
        agent = self.start_agent()
        height = self.net.height(1) + 6
        self.send_as(1, "propose-upgrade", "--name", PLAN, "--height", str(height))
        agent.until(lambda status: status["plan"], "it knows the proposal")
        for words in (["status"], ["upgrade", "status"]):
            self.assertNotIn("YES", agent.command(*words)[1])
        self.send_as(3, "pause", "--force")
        self.send_as(3, "unpause")
        agent.until(lambda status: not status["plan"], "the proposal has expired")
        self.assertIn(PLAN, self.type_at_node("chain", "plan"))
        self.send_as(2, "reject-upgrade", "--name", PLAN)


class Mute(Case):
    def test_two_blocks_without_its_vote_page_and_a_restart_needs_no_turn(self) -> None:
        agent = self.start_agent(self.pager)
        for _ in range(2):  # the first blocks can come before its node votes
            self.make_blocks()
        agent.until(lambda status: status["head"] == self.net.height(1), "it has read them")
        program = self.home / "cosmovisor/genesis/bin/node"
        working = program.read_text()
        program.write_text(working.replace(f" {OLD} ", f" {OLD}-no-blocks "))
        agent.command("reboot", "--now")
        time.sleep(30)
        self.assertIn("is signing blocks", agent.command("status")[1])
        self.make_blocks()
        agent.until(lambda status: not status["signing"], "it does not count as signing")
        self.assertNotIn("critical", self.sent.read_text())
        poll(lambda: "has signed nothing" in self.sent.read_text(), "a page", 80, 1)

        program.write_text(working)
        agent.command("reboot")
        agent.says("the work starts without a turn")
        agent.until(lambda status: status["state"] == "DONE", "the restart is over")
        self.make_blocks()
        agent.until(lambda status: status["signing"] and not status["concerns"], "it signs again")


class Prepared(idle.Connected):
    def prepare(self, agent: Agent, software: str, *options: str) -> None:
        program = self.net.home / f"dcld-{software}"
        self.net.hand("program", str(program), "--software", software)
        words = ("upgrade", "prepare", "--name", PLAN, "--file", str(program), *options)
        status, said = agent.command(*words)
        self.assertEqual(status, 0, said)

    def slow_down_try(self, agent: Agent, seconds: int) -> None:
        program = self.net.home_of(agent.number) / f"cosmovisor/upgrades/{PLAN}/bin/node"
        slow = f'[ "$1" = version ] && sleep {seconds}'
        program.write_text(program.read_text().replace("\nexec ", f"\n{slow}\nexec "))

    def request_long_maintenance(self, agent: Agent) -> None:
        agent.command("pause", "--expected", "20m", "--reason", "a new disk")
        agent.until(lambda status: get_reason(status) == "window", "its turn waits")


class Readiness(Prepared):
    def test_a_binary_without_the_name_is_not_ready_and_is_still_installed(self) -> None:
        agent = self.start_agent()
        height = self.schedule_upgrade(VOTE_BLOCKS + 2)
        self.prepare(agent, "1.5.9")
        agent.until(lambda status: (status["upgrade"] or {}).get("program") == "unfit", "unfit")
        agent.until(lambda status: "not ready" in status["headline"], "it pages")
        self.assertRegex(agent.command("status")[1], "(?s)CRITICAL.*not ready.*does not know")
        agent.stop()
        agent.start().runs()
        agent.until(lambda status: (status["upgrade"] or {}).get("program") == "unfit", "kept")
        self.send_as(1, "propose-upgrade", "--name", "x", "--height", "99999")
        agent.says(f"height {height} has come")

    def test_a_binary_with_the_right_version_can_lack_the_name(self) -> None:
        agent = self.start_agent()
        self.schedule_upgrade(1000)
        self.prepare(agent, f"{NEW}-no-handler")
        agent.until(lambda status: (status["upgrade"] or {}).get("program") == "unfit", "unfit")
        status, said = agent.command("upgrade", "rehearse", "--name", PLAN)
        self.assertEqual((status, "does not know" in said), (4, True), said)
        self.prepare(agent, NEW)
        status, said = agent.command("upgrade", "rehearse", "--name", PLAN)
        self.assertEqual((status, "passed: " in said), (0, True), said)

    def test_the_same_binary_is_tried_at_once_for_a_plan_that_replaces_another(self) -> None:
        address = f"127.0.0.1:{free_ports(1)[0]}"
        agent = self.start_agent({"web.listen": address})
        self.schedule_upgrade(1000)
        self.prepare(agent, NEW)
        agent.says("the check of its binary: passed")
        self.assertEqual(
            find_value(fetch(f"http://{address}/metrics")[1], "stagger_upgrade_needs_operator"), 0
        )
        self.send_as(1, "propose-upgrade", "--name", "later", "--height", "2000")
        self.send_as(2, "approve-upgrade", "--name", "later")
        agent.says("upgrade later", "there is no such file")
        time.sleep(5)
        program = self.net.home / f"dcld-{NEW}"
        agent.command("upgrade", "prepare", "--name", "later", "--file", str(program))
        agent.until(lambda status: status["upgrade"]["program"] == "unfit", "it lacks that name")
        self.assertEqual(
            find_value(fetch(f"http://{address}/metrics")[1], "stagger_upgrade_needs_operator"), 1
        )

    def test_the_answer_needs_hosts_that_work(self) -> None:
        first, *others = agents = self.start_connected_agents(3)
        self.schedule_upgrade(1000, node=3)
        for agent in agents:
            self.prepare(agent, NEW)
        self.assertNotIn("not tried", self.wait_for_answer(first, "continues"))
        self.assertEqual(first.status()["upgrade"]["name_check"]["state"], "passed")

        nodes = [get_node_pid(agent) for agent in others]
        for pid in nodes:
            os.kill(pid, signal.SIGSTOP)
        self.assertRegex(self.wait_for_answer(first, "stops"), "not ready.*a release of dcld")
        for pid in nodes:
            os.kill(pid, signal.SIGCONT)
        self.wait_for_answer(first, "continues")

        others[0].kill()
        time.sleep(95)
        self.assertEqual(first.status()["outlook"]["answer"], "unknown")

    def test_a_turn_that_cannot_be_spared_waits_unless_it_is_forced(self) -> None:
        first, *_ = agents = self.start_connected_agents(3)
        self.schedule_upgrade(100, node=3)
        for agent in agents:
            self.prepare(agent, NEW)
        self.assertIn("none to spare", self.wait_for_answer(first, "continues"))
        height = self.net.height(3)
        first.command("pause", "--expected", "20m", "--reason", "a new disk")
        time.sleep(30)
        self.assertIn("cannot spare this validator", first.command("status")[1])
        self.assertEqual(self.net.height(3), height)
        first.command("cancel")
        status, said = first.command("reboot", "--expected", "5s", "--wait")
        self.assertEqual(status, 0, said)
        self.wait_for_answer(first, "continues")

        status, said = first.command("pause", "--force", "--stop", "--reason", "work", "--wait")
        self.assertEqual(status, 0, said)
        first.until(
            lambda status: any(
                (one["kind"], one.get("remedy")) == ("few-ready", "stagger unpause")
                for one in status["concerns"]
            ),
            "it advises the end of the maintenance",
        )

    def test_a_first_try_on_another_host_lets_no_waiting_turn_begin(self) -> None:
        first, second, _ = agents = self.start_connected_agents(3)
        self.schedule_upgrade(100, node=3)
        for agent in agents:
            self.prepare(agent, NEW)
        self.wait_for_answer(first, "continues")
        self.request_long_maintenance(first)
        height = self.net.height(3)
        self.slow_down_try(second, 60)
        self.wait_for_answer(first, "unknown")
        time.sleep(60)
        self.assertEqual(self.net.height(3), height)

    def test_an_agent_that_falls_silent_lets_no_waiting_turn_begin(self) -> None:
        first, second, _ = agents = self.start_connected_agents(3)
        self.schedule_upgrade(100, node=3)
        for agent in agents:
            self.prepare(agent, NEW)
        self.wait_for_answer(first, "continues")
        self.request_long_maintenance(first)
        height = self.net.height(3)
        second.stop()
        time.sleep(150)
        self.wait_for_answer(first, "unknown")
        self.assertEqual(self.net.height(3), height)

    def test_a_returning_validator_counts_only_if_it_has_the_binary(self) -> None:
        """Without it, two of three are ready. It cannot return while its node takes no block."""
        first, second, _ = self.start_connected_agents(3)
        self.schedule_upgrade(1000, node=3)
        self.prepare(second, NEW)
        self.assertEqual(first.command("pause", "--stop", "--reason", "work", "--wait")[0], 0)
        program = self.net.home_of(0) / "cosmovisor/genesis/bin/node"
        program.write_text('#!/bin/sh\n[ "$1" != start ] || exec sleep 600\n')
        first.command("unpause")
        first.until(lambda status: status["state"] == "SYNCING", "it is returning")
        self.wait_for_answer(first, "stops")
        self.prepare(first, NEW)
        first.until(lambda status: status["upgrade"]["program"] == "ready", "it has the binary")
        self.wait_for_answer(first, "unknown")

    def test_the_answer_that_the_network_stops_has_its_own_time(self) -> None:
        first, second, _ = self.start_connected_agents(3)
        self.prepare(first, NEW)
        self.prepare(second, NEW)
        self.schedule_upgrade(1000, node=3)

        def find_since(words: str) -> str:
            def find_concern(status: dict[str, Any]) -> Any:
                return next((one for one in status["concerns"] if words in one["text"]), None)

            return str(find_concern(first.until(find_concern, words))["since"])

        time.sleep(60)
        in_doubt_since = find_since("not known whether")
        self.prepare(second, "1.5.9")
        time.sleep(30)
        since = find_since("will not continue")
        self.assertGreater(since, in_doubt_since)
        time.sleep(10)
        self.assertEqual(find_since("will not continue"), since)

    def test_a_shared_sentry_is_named_unless_enough_validators_are_peers(self) -> None:
        names = ["sentry", "validator-1"]

        def list_peers(*_: Any) -> dict[str, Any]:
            peers = [{"node_info": {"id": f"{i:040}", "moniker": n}} for i, n in enumerate(names)]
            return {"n_peers": str(len(peers)), "peers": peers}

        node = self.enterContext(Proxy(self.net.urls[0], {"net_info": list_peers}))
        agent = self.start_agent({"chain.node": node.here})
        self.prepare(agent, NEW)
        self.schedule_upgrade(1000)

        def is_named(status: dict[str, Any]) -> bool:
            return "the sentries of validator-0" in (status["outlook"] or {}).get("text", "")

        agent.until(is_named, "its sentries are named")
        names.append("validator-2")
        agent.until(lambda status: not is_named(status), "it depends on no sentry")

    def test_a_turn_waits_before_an_announced_height_too(self) -> None:
        first, *_ = agents = self.start_connected_agents(3)
        for agent in agents:
            self.prepare(agent, NEW, "--height", "140")
        idle.wait_long(
            lambda: (first.status()["outlook"] or {}).get("answer") == "continues", "all are armed"
        )
        self.request_long_maintenance(first)
        first.command("cancel")
        said = first.command("pause", "--force", "--expected", "20m", "--reason", "a new disk")[1]
        self.assertRegex(said, rf"upgrade {PLAN}\s+comes at height 140")
        first.until(lambda status: not status["in_set"], "force goes ahead")

    def test_the_end_of_a_forgotten_problem_has_a_text(self) -> None:
        agent = self.start_agent(self.pager)
        self.schedule_upgrade(18)
        poll(lambda: "not ready" in self.sent.read_text(), "an alert", 300, 5)
        agent.stop()
        (agent.dir / "concerns").unlink()
        self.place_version(f"upgrades/{PLAN}", NEW)
        agent.start()
        poll(lambda: "over info" in self.sent.read_text(), "its end", 300, 5)
        self.assertNotIn("over info \n", self.sent.read_text())

    def test_a_try_that_hangs_does_not_hold_back_the_page(self) -> None:
        agent = self.start_agent(self.pager)
        self.prepare(agent, NEW)
        self.slow_down_try(agent, 9999)
        self.schedule_upgrade(18)
        poll(lambda: "critical its node is not ready" in self.sent.read_text(), "a page", 300, 5)

    def test_a_rehearsal_holds_for_the_program_behind_a_script(self) -> None:
        agent = self.start_agent()
        program = self.place_version(f"upgrades/{PLAN}", NEW)
        behind = program.rename(program.with_name("dcld"))
        program.write_text(f'#!/bin/sh\nexec {behind} "$@"\n')
        program.chmod(0o755)
        self.schedule_upgrade(1000)
        agent.says("the check of its binary: passed")
        behind.unlink()
        self.net.hand("program", str(behind), "--software", f"{NEW}-no-handler")
        agent.until(lambda status: status["upgrade"]["program"] == "unfit", "it lacks the name")

    def test_a_slow_first_try_is_not_known_yet(self) -> None:
        first, *_ = agents = self.start_connected_agents(3)
        for agent in agents:
            self.prepare(agent, NEW)
            self.slow_down_try(agent, 60)
        self.schedule_upgrade(18, node=3)
        answers = set()

        def is_settled() -> bool:
            answers.update((one.status()["outlook"] or {}).get("answer") for one in agents)
            return (first.status()["outlook"] or {}).get("answer") == "continues"

        poll(is_settled, "enough are ready", 600, 2)
        self.assertNotIn("stops", answers)
        # Each agent has restarted its node, which the others list in chain.others.
        sent = [line for line in self.sent.read_text().splitlines() if "chain.others" not in line]
        self.assertEqual(sent, [])

    def test_a_version_that_runs_before_its_vote_warns(self) -> None:
        agent = self.start_agent()
        self.send_as(1, "propose-upgrade", "--name", f"v{OLD}", "--height", "1000")
        agent.until(
            lambda status: any("already runs" in one["text"] for one in status["concerns"]),
            "it warns",
        )

    def test_a_stopped_host_gives_no_answer_once_the_height_has_come(self) -> None:
        (agent,) = self.start_connected_agents(1)
        height = self.schedule_upgrade(VOTE_BLOCKS + 4, node=3)
        self.wait_for_answer(agent, "unknown")
        status, said = agent.command("pause", "--force", "--stop", "--reason", "work", "--wait")
        self.assertEqual(status, 0, said)
        self.send_as(1, "propose-upgrade", "--name", "x", "--height", "99999")
        agent.until(lambda status: status["head"] >= height, "it sees the height")
        self.assertIsNone(agent.status()["outlook"])
        self.assertNotIn("ready, and", agent.command("upgrade", "status")[1])

    def test_a_binary_that_cannot_be_tried_is_said_to_be_so(self) -> None:
        agents = self.start_connected_agents(3)
        self.schedule_upgrade(1000, node=3)
        program = self.net.home / "other-dcld"
        program.write_text('#!/bin/sh\n[ "$1" = version ] && echo 1.6.0\n')
        program.chmod(0o755)
        for agent in agents:
            agent.command("upgrade", "prepare", "--name", PLAN, "--file", str(program))
        self.assertIn("was not tried", self.wait_for_answer(agents[0], "continues"))

    def test_a_halt_setting_that_stops_the_new_version_ends_readiness(self) -> None:
        (agent,) = self.start_connected_agents(1)
        height = self.schedule_upgrade(1000, node=3)
        self.prepare(agent, NEW)
        for setting, value, is_ready in (
            ("halt-height", height + 100, True),
            ("halt-height", height, False),
            ("halt-height", 0, True),
            ("halt-time", int(time.time()) + 600, False),
        ):
            (self.home / "config/app.toml").write_text(f"{setting} = {value}\n")
            time.sleep(10)
            needs = agent.status()["upgrade"].get("needs") or ""
            self.assertEqual(setting not in needs, is_ready, needs)


class TwoTurns(Prepared):
    validators = 7  # two can be out at once

    def test_a_short_turn_lets_no_waiting_one_begin(self) -> None:
        """Five are ready and needed. While one of them is out, the count is not enough."""
        first, second, *_ = agents = self.start_connected_agents(5, {"charter.reserve": "0"})
        self.schedule_upgrade(140, node=6)
        for agent in agents:
            self.prepare(agent, NEW)
        self.wait_for_answer(first, "continues")
        self.request_long_maintenance(first)
        second.command("pause", "--stop", "--expected", "1m", "--reason", "a cable", "--wait")
        second.until(lambda status: not status["in_set"], "it is out")
        time.sleep(50)
        self.assertEqual((first.status()["in_set"], get_reason(first.status())), (True, "window"))
        second.command("unpause", "--wait")
        self.wait_for_answer(first, "continues")
        self.assertTrue(first.status()["in_set"])
