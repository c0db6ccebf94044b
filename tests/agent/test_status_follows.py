"""Tests that what status says of the node and the chain is neither old nor false. They need the
virtual clock, on which a sleep only lets the time pass in which nothing may happen."""

import base64
import json
import os
import signal
import socket
import subprocess
import time
from typing import Any

from tests.agent import test_halt_advice as halts
from tests.agent.test_halt_advice import (
    add_to_start,
    list_codes,
    type_line,
    wait_for_code,
    wait_for_situation,
    wait_for_status,
    watch_status,
)
from tests.agent.test_trial_evidence import NEW, PLAN, Case
from tests.agent.test_upgrade_single_validator import GOOD
from tests.support.agent_case import Agent, Proxy
from tests.support.metrics import find_value
from tests.support.net import fetch, poll
from tests.support.protobuf import field

WINDOW = 400  # of which the chain forgives half
HALF = "5" + "0" * 17  # as the SDK writes it
SLOW_START_S = 150
START_S = 10


def list_remedies(status: dict[str, Any]) -> list[str]:
    return [one["remedy"] for one in status["concerns"] if one.get("remedy")]


class Jail(Case):
    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", str(WINDOW))
        self.program = self.home / "cosmovisor/genesis/bin/node"
        self.broken = self.net.home / "broken"
        add_to_start(self.program, f"[ ! -e {self.broken} ] || exit 1")
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.address = f"127.0.0.1:{free.getsockname()[1]}"

    def start_signing_agent(self, more: dict[str, str | None]) -> Agent:
        agent = self.start_agent({"web.listen": self.address, **more})
        wait_for_status(agent, lambda status: status["verdict"]["word"] == "OK", "it signs")
        self.net.next_blocks(30, 1)
        return agent

    def read_missable_blocks(self) -> float | None:
        return find_value(fetch(f"http://{self.address}/metrics")[1], "stagger_missable_blocks")

    def break_node(self) -> None:
        self.broken.touch()
        os.kill(self.net.pid(0), signal.SIGKILL)

    def check_count_falls(self, more: dict[str, str | None]) -> None:
        self.start_signing_agent(more)
        before = self.read_missable_blocks()
        assert before
        time.sleep(20)
        self.assertAlmostEqual(self.read_missable_blocks() or 0, before, delta=1)
        height = self.net.height(1)
        self.break_node()
        time.sleep(80)
        missed = self.net.height(1) - height
        self.assertAlmostEqual(self.read_missable_blocks() or 0, before - missed, delta=missed / 3)

    def test_the_count_falls_in_an_outage(self) -> None:
        self.check_count_falls({})

    def test_it_does_so_without_other_nodes(self) -> None:
        self.check_count_falls({"chain.others": None})

    def test_a_jailed_validator_has_no_count(self) -> None:
        agent = self.start_signing_agent({})
        self.net.hand("node", "jail", "0")
        wait_for_code(agent, "jailed")
        self.assertIsNone(self.read_missable_blocks())

    def test_a_relaxed_rule_counts_at_once(self) -> None:
        def relax(params: dict[str, Any], result: dict[str, Any]) -> dict[str, Any]:
            if params["path"] == "/cosmos.slashing.v1beta1.Query/Params":
                rule = field(1, field(1, 100 * WINDOW) + field(2, HALF))
                result["response"]["value"] = base64.b64encode(rule).decode()
            return result

        proxy = self.enterContext(Proxy(self.net.urls[0]))
        agent = self.start_signing_agent({"chain.node": proxy.here, "chain.others": None})
        for _ in range(2):
            self.assertIn('"jail"', agent.command("reboot", "--expected", "10m", "--json")[1])
        proxy.changes["abci_query"] = relax
        type_line(agent, "stagger reboot --expected 10m")
        self.assertGreater(self.read_missable_blocks() or 0, WINDOW)


class SlowStart(Case):
    def setUp(self) -> None:
        self.start_network("cosmos")

    def restart_slowly(self, seconds: int) -> Agent:
        agent = self.start_agent({"agent.expected": "5m"})
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")
        add_to_start(self.home / "cosmovisor/genesis/bin/node", f"sleep {seconds}")
        os.kill(self.net.pid(0), signal.SIGKILL)
        return agent

    def test_it_is_offered_no_restart_within_the_usual_time(self) -> None:
        agent = self.restart_slowly(SLOW_START_S)
        for status in watch_status(agent, SLOW_START_S + 40):
            self.assertNotIn("stagger reboot", list_remedies(status))
        self.assertTrue(agent.status()["signing"])

    def test_one_that_hangs_is(self) -> None:
        agent = self.restart_slowly(3000)
        wait_for_status(
            agent, lambda status: "stagger reboot" in list_remedies(status), "a restart", 330
        )


class WithoutDriver(Case):
    """The driver `none` can only ask the operator for a start."""

    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        self.node = subprocess.Popen(
            [self.home / "cosmovisor/genesis/bin/node", "start", "--home", self.home],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.others.append(self.node)
        self.agent = self.start_agent({"runtime.driver": "none", "process.args": None})
        wait_for_status(self.agent, lambda status: status.get("signing"), "it signs")

    def test_a_node_that_has_died_is_not_called_starting(self) -> None:
        self.node.kill()
        for status in watch_status(self.agent, 20):
            self.assertNotIn("node-starting", list_codes(status))
        self.assertEqual(self.agent.status()["node"]["stage"], "exited")

    def test_one_that_is_due_after_a_maintenance_is(self) -> None:
        type_line(self.agent, "stagger pause --reason work --force")
        wait_for_status(self.agent, lambda status: status["state"] == "OFFLINE", "it has begun", 30)
        self.node.kill()
        time.sleep(10)
        type_line(self.agent, "stagger unpause --force")
        wait_for_status(
            self.agent, lambda status: status["node"]["stage"] == "opening", "a run begins", 30
        )


class Outage(Case):
    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        self.broken = self.net.home / "broken"
        add_to_start(
            self.home / "cosmovisor/genesis/bin/node",
            f"[ ! -e {self.broken} ] || exit 1; sleep {START_S}",
        )

    def start_signing_agent(self, more: dict[str, str | None] | None = None) -> Agent:
        agent = self.start_agent(more)
        wait_for_status(agent, lambda status: status["verdict"]["word"] == "OK", "it is OK")
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")
        return agent

    def break_node(self, agent: Agent) -> None:
        self.broken.touch()
        os.kill(self.net.pid(0), signal.SIGKILL)
        time.sleep(70)
        self.assertEqual(agent.status()["verdict"]["word"], "CRITICAL")

    def count_signatures(self, after: int) -> int:
        own = json.loads((self.home / "config/priv_validator_key.json").read_text())["address"]
        return sum(
            one["validator_address"] == own
            for height in range(after + 1, self.net.height(1) + 1)
            for one in self.net.call(1, "block", height=str(height))["block"]["last_commit"][
                "signatures"
            ]
        )

    def check_only_signature_ends_it(self, agent: Agent) -> None:
        height = self.net.height(1)
        status = poll(
            lambda: (status := agent.status())["verdict"]["word"] != "CRITICAL" and status,
            "it is not critical",
            200,
            0.2,
        )
        self.assertIn(self.count_signatures(height), range(1, 6), (status, agent.tail()))

    def test_a_new_agent_takes_no_frozen_node_for_one_that_starts(self) -> None:
        agent = self.start_signing_agent({"chain.others": None})
        time.sleep(70)
        frozen = self.net.pid(0)
        os.kill(frozen, signal.SIGSTOP)
        self.addCleanup(os.kill, frozen, signal.SIGCONT)
        agent.kill()
        agent.start()
        looks = watch_status(agent, 40)
        for status in looks:
            self.assertNotIn("node-starting", list_codes(status))
        self.assertIn("stagger reboot", list_remedies(looks[-1]), looks[-1])

    def test_a_repair_while_the_agent_is_off_lowers_no_level(self) -> None:
        agent = self.start_signing_agent()
        self.break_node(agent)
        agent.stop()
        self.broken.unlink()
        status = agent.start().until(lambda status: status["concerns"], "it knows")
        self.assertNotIn(" 0ms", str(status["concerns"]))
        self.check_only_signature_ends_it(agent)

    def test_nor_do_the_signatures_that_a_frozen_agent_has_yet_to_read(self) -> None:
        agent = self.start_signing_agent()
        agent.signal(signal.SIGSTOP)
        time.sleep(20)
        os.kill(self.net.pid(0), signal.SIGKILL)
        time.sleep(70)
        agent.signal(signal.SIGCONT)
        wait_for_status(agent, lambda status: status["verdict"]["word"] == "CRITICAL", "it shows")
        self.check_only_signature_ends_it(agent)

    def test_nor_does_the_end_of_a_maintenance(self) -> None:
        agent = self.start_signing_agent()
        self.break_node(agent)
        type_line(agent, "stagger pause --reason repair")
        time.sleep(10)
        self.broken.unlink()
        type_line(agent, "stagger unpause --force")
        self.check_only_signature_ends_it(agent)

    def test_a_status_that_fails_hides_no_wrong_key(self) -> None:
        def show_other_key(_: dict[str, Any], status: dict[str, Any]) -> dict[str, Any]:
            return status | {"validator_info": self.net.call(1, "status")["validator_info"]}

        proxy = self.enterContext(Proxy(self.net.urls[0]))
        agent = self.start_signing_agent({"chain.node": proxy.here})
        proxy.changes["status"] = show_other_key
        wait_for_code(agent, "key-changed")
        proxy.changes["status"] = lambda *_: {}
        for status in watch_status(agent, 90):
            self.assertIn("key-changed", list_codes(status))
        del proxy.changes["status"]
        wait_for_status(agent, lambda status: not status["concerns"], "its key is back")


class Freeze(Case):
    def test_a_critical_verdict_lasts_when_the_open_question_times_out(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        agent = self.start_agent()
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")
        os.kill(self.net.pid(0), signal.SIGSTOP)
        self.addCleanup(os.kill, self.net.pid(0), signal.SIGCONT)
        is_critical = []
        for _ in range(100):
            time.sleep(0.2)
            is_critical.append(agent.status()["verdict"]["word"] == "CRITICAL")
        self.assertEqual((is_critical, is_critical[-1]), (sorted(is_critical), True))

    def test_it_is_named_next_to_the_jail(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        agent = self.start_agent({"limits.retry": None})
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")
        self.net.hand("node", "jail", "0")
        wait_for_code(agent, "jailed")
        time.sleep(70)  # until the node's start is over
        os.kill(self.net.pid(0), signal.SIGSTOP)
        self.addCleanup(os.kill, self.net.pid(0), signal.SIGCONT)
        time.sleep(40)
        self.assertEqual(list_codes(agent.status()), ["node-hangs", "jailed"])


class SecondOutage(Case):
    def freeze_node(self) -> None:
        node = self.net.pid(0)
        os.kill(node, signal.SIGSTOP)
        time.sleep(70)
        os.kill(node, signal.SIGCONT)

    def test_its_alert_ends_while_status_still_shows_its_misses(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        pager = halts.Pager(self.net.home)
        agent = self.start_agent({"notify.command": pager.command})
        wait_for_status(agent, lambda status: status.get("signing"), "it signs")
        self.freeze_node()
        wait_for_status(agent, lambda status: status["verdict"]["word"] == "OK", "it is over")
        time.sleep(15)
        self.freeze_node()
        wait_for_code(agent, "signs-again")
        self.assertEqual(list_codes(agent.status()), ["signs-again"])
        poll(lambda: len(pager.list_lines("over")) == 2, "both alerts end", 10, 1)
        wait_for_status(agent, lambda status: status["verdict"]["word"] == "OK", "it is over")
        self.assertEqual(len(pager.list_pages()), 2)


class FirstBack(halts.AtHeight):
    def reach_halt_alone(self) -> Agent:
        self.place_version(f"upgrades/{PLAN}", NEW)
        agent = self.start_paged_agent(None)
        self.schedule_upgrade(45)
        wait_for_status(agent, lambda status: status.get("situation"), "the halt")
        return agent

    def check_calm_wait(self, agent: Agent) -> None:
        wait_for_code(agent, "too-few-back")
        for status in watch_status(agent, 180):
            self.assertEqual(list_codes(status), ["too-few-back"])
            self.assertNotIn("sentries", status["concerns"][0]["text"])
        self.assertEqual(self.pager.list_pages(), [])

    def test_it_waits_for_the_others_and_doubts_only_later(self) -> None:
        agent = self.reach_halt_alone()
        self.check_calm_wait(agent)
        wait_for_status(agent, lambda status: "sentries" in str(status["concerns"]), "its peers")

    def test_it_does_so_while_all_others_are_down(self) -> None:
        agent = self.reach_halt_alone()
        self.stop_others()
        self.check_calm_wait(agent)


class Fork(halts.Kira):
    count = 4

    def test_a_retry_brings_no_all_clear_for_a_dead_chain(self) -> None:
        for agent in self.agents:
            self.prepare(agent, GOOD, f"{GOOD}-stops-after-3")
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=150)
        poll(lambda: self.pager.list_pages("halted"), "a page", 900, 2)
        type_line(self.agent, "stagger upgrade retry")
        for status in watch_status(self.agent, 90):
            self.assertNotIn(status["situation"], (None, "behind"))
        self.assertEqual(self.pager.list_lines("over"), [])

    def test_status_has_the_new_chain_at_once_and_never_loses_the_agent(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=70)
        socket_file = self.agent.dir / "control"
        created = socket_file.stat().st_ctime_ns
        self.wait_on("alone-2", 5)
        status = self.agent.status()
        self.assertEqual((status["chain_id"], status["upgrade"]["state"]), ("alone-2", "ENROLLED"))
        self.wait_for_verdict(1)
        self.assertEqual(socket_file.stat().st_ctime_ns, created)
        self.assertEqual(self.agent.stop(), 0)
        self.assertFalse(socket_file.exists())


class MissedSwitch(halts.Kira):
    count = 4

    def test_a_confirmation_lasts_until_the_validator_signs_and_beyond(self) -> None:
        self.program.unlink()
        self.start_agents()
        self.agent.stop()
        self.agent.write(upgrade__mode="ask", chain__others=", ".join(self.net.urls[1:3]))
        self.agent.start().runs()
        self.schedule("--name", GOOD, "--instate", ahead_s=70)
        time.sleep(60)
        self.agent.kill()
        os.kill(self.net.pid(0), signal.SIGKILL)
        time.sleep(110)
        self.agent.start()
        wait_for_situation(self.agent, "lacking")
        type_line(self.agent, "stagger upgrade go")
        looks = watch_status(self.agent, 20)
        self.prepare(self.agent, GOOD, GOOD)
        looks += watch_status(self.agent, 40)
        self.assertTrue(looks[-1]["signing"])
        for status in looks:
            self.assertNotIn("stagger upgrade go", list_remedies(status), self.agent.tail())
