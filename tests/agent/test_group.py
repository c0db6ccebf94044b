"""Agents of a group on a devnet (coord/GROUP.md): what the settings must be, and that every way of
taking a node down obeys the group."""

import itertools
import json
import re
import signal
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path

from tests.runbook.world import PACE, World
from tests.support.agent_case import CLEAN, Proxy
from tests.support.gossip_net import free_ports
from tests.support.net import STAGGER, need_stagger, poll

SLOT_S, TRIAL_S = 10, 3
A, B, C, D, E = (f"http://10.0.0.{number}:26657" for number in range(1, 6))


def setUpModule():
    need_stagger()


class Settings(unittest.TestCase):
    def check(self, text):
        """Returns the exit status and output of --check-config."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "agent.conf").write_text(f"[chain]\nkind = cosmos\n{text}\n")
        done = subprocess.run(
            [STAGGER, "run", "--check-config", "--config", folder / "agent.conf"],
            env=CLEAN,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout

    def expect(self, status, words, text):
        found, said = self.check(text)
        self.assertEqual(found, status, said)
        self.assertIn(words, said)

    def test_a_group_in_which_no_node_could_go_is_refused(self):
        self.expect(1, "no node could ever be stopped", f"[group]\nmembers = {A}, {B}\nkeep = 2")
        self.expect(1, "could never be stopped", f"[group]\nmembers = {A}")
        self.expect(1, "is listed twice", f"[group]\nmembers = {A}, tcp://10.0.0.1:26657/")

    def test_nodes_behind_a_signer_count_only_for_each_other(self):
        text = (
            f"[runtime]\nsigns_on = yes\n[group]\nkeep = 2\nvalidators = {A}, {B}\n"
            f"members = {A}, {B}, {C}, {D}"
        )
        self.expect(1, "no node could ever be stopped", text)
        self.expect(0, "no validator can ever be stopped", f"{text}, {E}")
        self.expect(0, "no sentry can ever be stopped", text.replace("yes", "no"))

    def test_a_list_that_cannot_be_the_same_everywhere_is_refused(self):
        self.expect(
            1,
            "http://localhost:26657 means a different node on each host",
            f"[group]\nmembers = {A}, http://localhost:26657, {C}",
        )
        self.expect(
            1, "is not among group.members", f"[group]\nmembers = {A}, {B}\nvalidators = {C}"
        )

    def test_the_advised_slot_is_long_enough_for_the_stop(self):
        text = f"[runtime]\ndriver = process\n[process]\ngrace = 3m\n[group]\nmembers = {A}, {B}\n"
        self.expect(1, "lower that to 109s, or set group.slot = 297s", text)
        self.assertNotIn("group.slot", self.check(text + "slot = 297s")[1])
        self.assertNotIn("group.slot", self.check(text.replace("3m", "109s"))[1])

    def test_doubts_are_noted(self):
        self.expect(0, "runtime.signs_on: without a group", "[runtime]\nsigns_on = yes")
        self.assertNotIn(
            "without a group",
            self.check(f"[runtime]\nsigns_on = yes\n[group]\nmembers = {A} {B}")[1],
        )
        self.expect(
            0, "no sentry can ever be stopped", f"[group]\nmembers = {A}, {B}\nvalidators = {A}"
        )


class Downtimes(threading.Thread):
    """Records when each of these nodes had no process."""

    def __init__(self, net, numbers):
        super().__init__(daemon=True)
        self.net, self.numbers, self.is_over = net, numbers, threading.Event()
        self.most_down, self.spans = 0, []  # [node, from, until]

    def run(self):
        open_spans = {}
        while not self.is_over.wait(0.1):
            down = {number for number in self.numbers if not self.net.pid(number)}
            self.most_down = max(self.most_down, len(down))
            open_spans = {
                number: open_spans.get(number) or [number, time.monotonic(), 0] for number in down
            }
            for span in open_spans.values():
                if not span[2]:
                    self.spans.append(span)
                span[2] = time.monotonic()


class Case(unittest.TestCase):
    def start_devnet(self, chain, validators=4, sentries=2):
        self.world = self.enterContext(World(chain))
        self.net = self.world.devnet(chain, validators, *PACE[chain], "--sentries", str(sentries))

    def start_member(self, number, urls, *versions, **settings):
        """Starts an agent that runs this node, in the group of these addresses."""
        runs = self.world.in_its_hands(number, *versions, process__grace="1s", **settings)
        group = {
            "group.members": ", ".join(urls),
            "group.slot": f"{SLOT_S}s",
            "group.trial": f"{TRIAL_S}s",
            "chain.others": None,
        }
        no_account = {"account.key_file": None} if number >= self.net.count else {}
        return self.world.agent(number, {**group, **no_account, **runs}).start()

    def await_group(self, agent, healthy):
        return agent.until(
            lambda status: (
                status["stage"] == "running"
                and not status["waiting_for"]
                and status["group"]["healthy"] == healthy
            ),
            f"{healthy} members are healthy",
        )

    def await_code(self, agent, code):
        return agent.until(
            lambda status: (status["why"] or {}).get("code") == code, f"it waits: {code}"
        )

    def await_done(self, agent):
        poll(
            lambda: agent.status().get("state") == "DONE" and agent.status()["errand"] == "none",
            "the turn is over",
            300,
            0.5,
        )

    def watch_nodes(self, numbers):
        downtimes = Downtimes(self.net, numbers)
        downtimes.start()
        self.addCleanup(downtimes.is_over.set)
        return downtimes

    def let_slots_pass(self, agent, code, count):
        """Checks that the request waits for this reason through a whole rotation of `count` slots,
        and that the node keeps running."""
        self.await_code(agent, code)
        pid, end = self.net.pid(agent.number), time.monotonic() + count * SLOT_S
        poll(
            lambda: self.net.pid(agent.number) != pid or time.monotonic() > end,
            "a rotation passes",
            2 * count * SLOT_S,
            0.2,
        )
        self.assertEqual(self.net.pid(agent.number), pid, agent.tail())
        return self.await_code(agent, code)

    def expect(self, agent, status, words, *command):
        found, said = agent.command(*command)
        self.assertEqual(found, status, said)
        self.assertIn(words, said)


class Signer(Case):
    def test_three_nodes_that_need_no_permit_go_one_after_another_in_time(self):
        """Three validators of the devnet stand in for three nodes behind one signer."""
        self.start_devnet("cosmos", 7, 0)
        agents = [
            self.start_member(number, self.net.urls[:3], runtime__signs_on="yes")
            for number in range(3)
        ]
        for agent in agents:
            self.await_group(agent, 3)
        downtimes, began = self.watch_nodes(range(3)), time.monotonic()
        with ThreadPoolExecutor(3) as pool:
            self.assertEqual(
                [status for status, _ in pool.map(lambda agent: agent.command("reboot"), agents)],
                [0, 0, 0],
            )
        for agent in agents:
            self.await_done(agent)
        spans = downtimes.spans
        self.assertEqual((sorted(span[0] for span in spans), downtimes.most_down), ([0, 1, 2], 1))
        self.assertGreaterEqual(
            min(later[1] - earlier[2] for earlier, later in pairwise(spans)), TRIAL_S
        )
        self.assertLessEqual(
            spans[-1][2] - began, sum(span[2] - span[1] + TRIAL_S + 3 * SLOT_S for span in spans)
        )


class Sentries(Case):
    def test_no_command_takes_the_last_sentry(self):
        self.start_devnet("cosmos")
        port = free_ports(1)[0]
        agent = self.start_member(
            4,
            [self.net.urls[number] for number in (0, 4, 5)],
            "v9",
            web__listen=f"127.0.0.1:{port}",
            web__fleet_lock="local",
        )
        self.await_group(agent, 3)
        self.net.node("kill", 5)
        self.await_group(agent, 2)
        self.expect(
            agent,
            1,
            f"waits for the group's member sentry-5 ({self.net.urls[5]}), which is down",
            "ok-to-stop",
        )
        self.expect(agent, 2, '"group-keep"', "pause", "--force", "--reason", "now", "--json")
        request = urllib.request.Request(
            f"http://127.0.0.1:{port}/v1/pre-reboot",
            b'{"client_params": {"id": "a", "group": "b"}}',
            {"fleet-lock-protocol": "true"},
        )
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(request, timeout=60)
        self.assertEqual(refusal.exception.code, 409)
        self.assertEqual(
            self.let_slots_pass(agent, "group-keep", 3)["group"]["waits_for"], self.net.urls[5]
        )
        self.expect(
            agent, 0, f"waits for the group's member sentry-5 ({self.net.urls[5]})", "status"
        )
        self.net.node("start", 5)
        agent.until(
            lambda status: status["state"] == "OFFLINE" and status["runtime"]["step"] == "none",
            "the host can reboot",
        )
        self.assertEqual(
            (self.net.pid(4), json.load(urllib.request.urlopen(request, timeout=60))), (0, {})
        )

    def test_a_sentry_helps_only_if_it_is_in_sync_and_connected(self):
        self.start_devnet("cosmos")
        other_id, faults = (
            self.net.call(5, "status")["node_info"]["id"],
            {"lag": 50, "is_cut": True},
        )

        def hold_back(_, status):
            status["sync_info"]["latest_block_height"] = str(
                max(1, int(status["sync_info"]["latest_block_height"]) - faults["lag"])
            )
            return status

        def cut_off(_, info):
            return {
                **info,
                "peers": [
                    peer
                    for peer in info["peers"]
                    if not faults["is_cut"] or peer["node_info"]["id"] != other_id
                ],
            }

        validator = self.enterContext(Proxy(self.net.urls[0], {"net_info": cut_off}))
        other = self.enterContext(Proxy(self.net.urls[5], {"status": hold_back}))
        agent = self.start_member(4, [validator.here, self.net.urls[4], other.here])
        self.await_group(agent, 2)
        self.expect(agent, 0, "", "reboot")
        self.assertIn(
            "is behind the chain", self.await_code(agent, "group-keep")["why"]["sentence"]
        )
        faults["lag"] = 0
        self.assertIn(
            f"the validator validator-0 ({validator.here}) is not connected",
            self.let_slots_pass(agent, "group-link", 3)["why"]["sentence"],
        )
        faults["is_cut"] = False
        self.await_done(agent)

    def test_a_member_that_fails_during_the_hook_keeps_the_node_up(self):
        self.start_devnet("cosmos")
        marks = self.net.home / "marks"
        fails = (
            f"sh -c '[ -e {marks} ] || {STAGGER} devnet node kill 5 --dir {self.net.dir}; "
            f"echo drained >>{marks}'"
        )
        agent = self.start_member(
            4,
            self.net.urls[4:6],
            hooks__pre_stop=fails,
            hooks__post_start=f"sh -c 'echo serves >>{marks}'",
        )
        self.await_group(agent, 2)
        agent.asked(
            lambda: marks.exists() and marks.read_text() == "serves\n",
            "the first start has had its hook",
        )
        marks.unlink()
        pid = self.net.pid(4)
        self.expect(agent, 0, "", "reboot")
        agent.says("giving this turn back")
        status = agent.until(lambda status: status["state"] == "WAITING", "the request waits again")
        agent.asked(lambda: marks.read_text() == "drained\nserves\n", "the drain is undone")
        self.assertEqual((self.net.pid(4), status["gave_up"]), (pid, False))
        self.net.node("start", 5)
        self.await_done(agent)
        self.assertNotEqual(self.net.pid(4), pid)

    def test_a_node_that_hangs_is_restarted_without_a_turn(self):
        self.start_devnet("cosmos")
        agent = self.start_member(4, self.net.urls[4:6])
        self.await_group(agent, 2)
        self.net.node("kill", 5)
        pid = self.net.pid(4)
        self.world.signal(4, signal.SIGSTOP)
        self.expect(agent, 0, "", "reboot")
        agent.says("this node is not healthy, so it need not wait")
        poll(lambda: self.net.pid(4) not in (0, pid), "the node is restarted")

    def test_a_version_that_keeps_one_node_down_reaches_no_other(self):
        self.start_devnet("cosmos", 4, 3)
        agents = [
            self.start_member(number, self.net.urls[4:7], "v9", limits__attempts="100")
            for number in (4, 5)
        ]
        for agent in agents:
            self.world.program_of(agent.number, "v9").write_text(
                '#!/bin/sh\n[ "$1" != start ] || exec sleep 1000\n'
            )
            self.await_group(agent, 3)
        for agent in agents:
            self.expect(agent, 0, "", "reboot", "--to", "v9")
        second = poll(
            lambda: next(
                (
                    agent
                    for agent in agents
                    if (agent.status()["why"] or {}).get("code") == "group-version"
                ),
                None,
            ),
            "one of them suspects the version",
            120,
            0.5,
        )
        self.assertNotEqual(
            self.let_slots_pass(second, "group-version", 3)["runtime"]["installed"], "v9"
        )


class Links(Case):
    def patch_sentry(self, is_listed):
        """Patches a sentry, and returns its agent at the end of the trial. In it, `is_listed` takes
        the number of a list of the validator's peers, and says whether that has the sentry."""
        self.start_devnet("cosmos")
        own_id, numbers = self.net.call(4, "status")["node_info"]["id"], itertools.count()
        current = self.net.home_of(4) / "cosmovisor/current"

        def cut_off(_, info):
            is_cut = current.resolve().name == "v2" and not is_listed(next(numbers))
            return {
                **info,
                "peers": [
                    peer
                    for peer in info["peers"]
                    if not is_cut or peer["node_info"]["id"] != own_id
                ],
            }

        validator = self.enterContext(Proxy(self.net.urls[0], {"net_info": cut_off}))
        agent = self.sentry = self.start_member(
            4, [validator.here, *self.net.urls[4:6]], "v2", limits__trial="5m"
        )
        self.await_group(agent, 3)
        self.expect(agent, 0, "", "reboot", "--to", "v2")
        poll(
            lambda: re.search("has (passed|failed) its trial", agent.log()),
            "the trial is over",
            600,
            2,
        )
        return agent

    def test_a_link_that_keeps_breaking_fails_the_trial(self):
        agent = self.patch_sentry(lambda number: number % 4 == 3)
        self.assertIn(
            "has failed its trial: with it, this sentry had no connection to its validator",
            agent.log(),
        )
        agent.until(
            lambda status: status["runtime"]["installed"] == "genesis",
            "the previous version is back",
        )

    def test_a_link_that_comes_late_and_breaks_once_passes(self):
        agent = self.patch_sentry(lambda number: number > 100 and number != 110)
        self.assertIn("has passed its trial", agent.log())

    def test_a_link_that_comes_during_a_stall_of_the_agent_passes(self):
        """The three minutes that a link gets would end within the stall."""
        asked, has_stalled = [], threading.Event()

        def is_listed(_):
            asked.append(time.monotonic())
            if asked[-1] - asked[0] >= 150 and not has_stalled.is_set():
                has_stalled.set()
                self.sentry.signal(signal.SIGSTOP)
                time.sleep(45)
                self.sentry.signal(signal.SIGCONT)
            return has_stalled.is_set()

        self.assertIn("has passed its trial", self.patch_sentry(is_listed).log())
        self.assertTrue(has_stalled.is_set())


class Urgent(Case):
    def test_an_urgent_patch_waits_for_its_slot(self):
        self.start_devnet("cosmos")
        urls = [self.net.urls[number] for number in (0, 4, 5)]
        agent = self.start_member(
            0, urls, "v9", group__validators=urls[0], group__slot="3m", agent__expected="20s"
        )
        self.await_group(agent, 3)
        agent.until(lambda status: status["signing"], "it signs")
        for code in (None, "group-slot"):
            poll(lambda c=code: agent.status()["group"]["code"] == c, "its slot passes", 600, 1)
        pid = self.net.pid(0)
        self.expect(agent, 0, "", "reboot", "--now", "--to", "v9")
        self.await_code(agent, "group-slot")
        self.expect(agent, 0, "", "cancel")
        self.await_done(agent)
        self.assertEqual(self.net.pid(0), pid)

        self.expect(agent, 0, "", "reboot", "--now", "--to", "v9")
        seen = []
        poll(
            lambda: self.net.pid(0) != pid or seen.append(agent.status()), "its slot comes", 600, 5
        )
        self.assertGreater(len(seen), 30)
        self.assertEqual({status["verdict"]["word"] for status in seen}, {"OK"})
        self.await_done(agent)
        self.assertEqual(agent.status()["runtime"]["installed"], "v9")


class Paused(Case):
    def test_the_agent_stops_the_node_of_a_paused_validator_itself(self):
        self.start_devnet("kira", 7)
        agent = self.start_member(
            0, [self.net.urls[number] for number in (0, 7, 8)], group__validators=self.net.urls[0]
        )
        self.await_group(agent, 3)
        self.expect(agent, 0, "the node is stopped", "pause", "--reason", "a disk", "--wait")
        self.assertEqual((self.net.pid(0), agent.status()["state"]), (0, "OFFLINE"))
        self.expect(agent, 0, "in the set", "unpause", "--wait")

    def test_a_paused_validator_returns_if_its_sentries_fail_before_its_slot(self):
        self.start_devnet("kira", 7, 1)
        fails = f"{STAGGER} devnet node kill 7 --dir {self.net.dir}"
        agent = self.start_member(0, [self.net.urls[0], self.net.urls[7]], hooks__pre_stop=fails)
        self.await_group(agent, 2)
        pid = self.net.pid(0)
        self.expect(agent, 0, "", "reboot")
        agent.says("giving this turn back")
        status = agent.until(
            lambda status: status["signing"] and (status["why"] or {}).get("code") == "group-keep",
            "it signs, and waits",
        )
        self.assertEqual((self.net.pid(0), status["errand"]), (pid, "reboot"))
