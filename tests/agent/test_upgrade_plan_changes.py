"""Tests a host whose KIRA plan changes before it is installed: the chain cancels or replaces it, or
goes on to further plans while the host is off.

pytest tests/agent/test_upgrade_plan_changes.py
"""

import contextlib
import functools
import hashlib
import http.server
import json
import os
import signal
import subprocess
import threading
import time

from tests.agent import test_upgrade_single_validator as alone
from tests.support.net import GONE, STAGGER, ask, poll

FIRST, SECOND = alone.GOOD, "v0.4.16"
ROLLING, SWITCH = ("--instate", "--skip-handler"), ("--instate",)
PATIENCE_S = 240
NOTICE_S = 45  # in which an agent reads the plan, and a turn that is not cancelled would come


class Hosts(alone.Upgraded):
    """Four validators with an agent each. The tests observe the first, and the second proposes."""

    count = 4

    def setUp(self):
        super().setUp()
        self.proposals = 0
        self.agent.write(chain__others=", ".join(self.net.urls[1:3]))

    def start_agents(self):
        for agent in self.agents:
            agent.start()
        self.agent.runs()

    def write_program(self, path, software):
        path.parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(
            [
                STAGGER,
                "devnet",
                "program",
                str(path),
                "--dir",
                str(self.net.dir),
                "--software",
                software,
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )

    def vote(self, *words, voters=None):
        """Returns when the proposal has taken effect."""

        def send(agent, *words):
            status, said = agent.command("tx", *words, "--wait", "--chain-id", "alone-1")
            self.assertEqual(status, 0, said)

        self.proposals += 1
        send(self.agents[1], *words)
        for agent in voters or self.agents:
            send(agent, "vote", "--proposal", str(self.proposals), "--option", "yes")
        time.sleep(13)

    def schedule(self, name, *words, at=None, ahead_s=3600, voters=None):
        at = at or int(time.time()) + ahead_s
        self.vote(
            "submit-upgrade", "--name", name, "--upgrade-time", str(at), *words, voters=voters
        )
        return at

    def type(self, *words):
        status, said = self.agent.command(*words)
        self.assertEqual(status, 0, said)

    def wait(self, condition, what):
        try:
            poll(condition, what, PATIENCE_S, 1)
        except AssertionError as error:
            raise AssertionError(
                f"{error}: {self.agent.command('status')[1]}\n{self.agent.log()[-7000:]}"
            ) from None

    def runs(self, version, number=0):
        with contextlib.suppress(*GONE):
            return ask(self.net.urls[number], "abci_info")["response"]["version"] == version
        return False

    def wait_signing(self, version):
        self.wait(
            lambda: self.runs(version) and self.agent.status().get("signing"),
            f"it signs with {version}",
        )


class Withdrawn(Hosts):
    """The other agents install nothing. Each binary of a plan notes its starts."""

    def setUp(self):
        super().setUp()
        self.releases, self.starts = self.net.home / "releases", self.net.home / "starts"
        self.write_program(self.releases / "node", FIRST)
        self.starts.touch()
        (self.home / "cosmovisor/upgrades" / FIRST / "bin/node").unlink()
        handler = functools.partial(alone.QuietFileHandler, directory=str(self.releases))
        self.server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        self.addCleanup(self.server.shutdown)
        for agent in self.agents[1:]:
            agent.write(upgrade__mode="off")

    def publish(self, label):
        """Returns the plan's options for a binary that notes this label."""
        text = (
            f'#!/bin/sh\n[ "$1" != start ] || echo {label} >>{self.starts}\n'
            f'exec {self.releases}/node "$@"\n'
        )
        (self.releases / label).write_text(text)
        (self.releases / label).chmod(0o755)
        return (
            *ROLLING,
            (
                f"--resource=sekai,http://127.0.0.1:{self.server.server_port}/{label},{FIRST},"
                f"{hashlib.sha256(text.encode()).hexdigest()}"
            ),
        )

    def list_requests(self):
        return [
            (one["owner"], one["stage"])
            for one in json.loads((self.agent.dir / "owner.json").read_text())["owner"]["requests"]
        ]

    def hold_first_plan(self, confirms=False):
        self.start_agents()
        self.type("hold")
        at = self.schedule(FIRST, *self.publish("withdrawn"))
        if confirms:
            self.wait(lambda: self.agent.command("upgrade", "go")[0] == 0, "the plan is confirmed")
        self.wait(lambda: ("plan", "waiting") in self.list_requests(), "its turn is requested")
        return at

    def block_stop(self):
        """Makes each stop of the node wait in its hook, as long as the returned file exists."""
        gate, hook = self.net.home / "gate", self.net.home / "hook"
        hook.write_text(f"#!/bin/sh\ntouch {gate}.reached\nwhile [ -e {gate} ]; do sleep 1; done\n")
        hook.chmod(0o755)
        gate.touch()
        return gate, hook

    def expect_only(self, label):
        self.wait_signing(FIRST)
        self.assertEqual(set(self.starts.read_text().split()), {label})

    def expect_nothing_installed(self):
        time.sleep(NOTICE_S)
        self.wait_signing(alone.OLD)
        self.assertEqual(self.starts.read_text(), "")

    def test_same_name_and_time_needs_a_new_confirmation(self):
        self.agent.write(upgrade__mode="ask")
        at = self.hold_first_plan(confirms=True)
        self.schedule(FIRST, *self.publish("fixed"), at=at)
        self.wait(lambda: self.list_requests() == [("plan", "cancelled")], "the request ends")
        self.type("unhold")
        self.expect_nothing_installed()
        self.type("upgrade", "go")
        self.expect_only("fixed")

    def test_replaced_while_the_agent_is_down(self):
        self.hold_first_plan()
        self.agent.kill()
        self.schedule(SECOND, *self.publish("fixed"))
        self.agent.start().runs()
        self.type("unhold")
        self.expect_only("fixed")

    def test_cancelled_while_the_node_is_stopped(self):
        gate, hook = self.block_stop()
        self.agent.write(hooks__post_stop=hook)
        self.hold_first_plan()
        self.type("unhold")
        self.wait(gate.with_suffix(".reached").exists, "the node is stopped")
        self.vote("cancel-upgrade", "--name", FIRST, voters=self.agents[1:])
        self.wait(lambda: self.list_requests() == [("plan", "cancelled")], "the request ends")
        gate.unlink()
        self.expect_nothing_installed()

    def test_replaced_while_the_node_is_stopped_and_no_one_can_be_asked(self):
        gate, hook = self.block_stop()
        self.agent.write(hooks__post_stop=hook, chain__others=None)
        self.hold_first_plan()
        self.type("unhold")
        self.wait(gate.with_suffix(".reached").exists, "the node is stopped")
        self.agent.kill()
        self.schedule(FIRST, *self.publish("fixed"), voters=self.agents[1:])
        gate.unlink()
        self.agent.start()
        self.expect_nothing_installed()  # it has not voted for the new plan, so it takes no turn

    def test_the_operators_request_outlasts_the_plan(self):
        self.hold_first_plan()
        self.type("reboot", "--to", FIRST)
        self.vote("cancel-upgrade", "--name", FIRST)
        self.wait(
            lambda: self.list_requests() == [("plan", "cancelled"), ("operator", "waiting")],
            "only the plan's request ends",
        )
        self.type("unhold")
        self.expect_only("withdrawn")

    def test_the_operators_request_installs_no_withdrawn_download(self):
        self.hold_first_plan()
        self.type("reboot", "--to", FIRST)
        fixed = self.publish("fixed")
        (self.releases / "fixed").rename(self.releases / "late")
        self.schedule(FIRST, *fixed)
        self.wait(lambda: ("plan", "cancelled") in self.list_requests(), "the plan's request ends")
        self.type("unhold")
        self.wait(
            lambda: ("operator", "replaced") in self.list_requests(),
            "the turn leaves the binary out",
        )
        (self.releases / "late").rename(self.releases / "fixed")
        self.expect_only("fixed")

    def test_the_services_of_a_halt_follow_their_plan(self):
        install, told = self.net.home / "install", self.net.home / "told"
        install.write_text(f'#!/bin/sh\necho "$STAGGER_RESOURCE_VERSION" >>{told}\n')
        install.chmod(0o755)
        self.agent.write(upgrade__resources=f"interx: {install}")
        self.start_agents()
        self.type("hold")
        at = self.schedule(
            SECOND, *SWITCH, f"--resource=interx,https://example.org/interx,withdrawn,{'a' * 64}"
        )
        self.wait(
            lambda: self.list_requests() == [("services", "waiting")], "their turn is requested"
        )
        self.schedule(
            SECOND, *SWITCH, f"--resource=interx,https://example.org/interx,fixed,{'b' * 64}", at=at
        )
        self.wait(
            lambda: self.list_requests() == [("services", "cancelled"), ("services", "waiting")],
            "it is requested for the new plan",
        )
        self.type("unhold")
        self.wait(told.exists, "they are installed")
        self.assertEqual(told.read_text(), "fixed\n")

    def test_a_binary_by_hand_is_not_taken_for_the_next_plan_of_its_name(self):
        self.publish("withdrawn")
        os.link(self.releases / "withdrawn", self.home / "cosmovisor/upgrades" / FIRST / "bin/node")
        self.hold_first_plan()
        self.vote("cancel-upgrade", "--name", FIRST)
        self.wait(lambda: self.list_requests() == [("plan", "cancelled")], "the request ends")
        self.schedule(FIRST, *self.publish("fixed"))
        self.type("unhold")
        self.expect_nothing_installed()
        self.assertRegex(self.agent.command("upgrade", "status")[1], "to type +stagger upgrade go")
        self.type("upgrade", "prepare", "--name", FIRST, "--file", str(self.releases / "fixed"))
        self.expect_only("fixed")


class Missed(Hosts):
    """The first host is off while the others go through a switch."""

    count = 5

    def setUp(self):
        super().setUp()
        self.others = self.agents[1:]
        for number in range(self.count):
            self.write_program(
                self.net.dir / f"node/{number}/cosmovisor/upgrades/{SECOND}/bin/node", SECOND
            )
        self.start_agents()

    def power_off(self):
        self.agent.kill()
        os.kill(int((self.home / "stagger.pid").read_text().split()[1]), signal.SIGKILL)

    def wait_for_others(self, version):
        def are_through():
            return all(self.runs(version, number) for number in range(1, self.count)) and all(
                (status := agent.status())["stage"] == "running" and not status.get("upgrade")
                for agent in self.others
            )

        self.wait(lambda: self.runs(version, 1), f"the others start {version}")
        self.wait(are_through, f"the others have finished {version}")

    def wait_in_sync(self, *versions):
        """The chain has made the validator inactive, so it signs only ten minutes later."""
        head = int(ask(self.net.urls[1], "status")["sync_info"]["latest_block_height"])
        self.wait(
            lambda: any(map(self.runs, versions)) and self.seen()[1] > head,
            f"it follows the chain with {versions}",
        )

    def miss_switch(self, sees_plan=True):
        if not sees_plan:
            self.agent.kill()
        self.schedule(FIRST, *SWITCH, ahead_s=60)
        if sees_plan:
            self.wait(
                lambda: (self.agent.status().get("upgrade") or {}).get("state") == "READY",
                "it is ready",
            )
        self.power_off()
        self.wait_for_others(FIRST)

    def test_the_next_switch_is_scheduled(self):
        self.miss_switch()
        self.schedule(SECOND, *SWITCH, ahead_s=86400, voters=self.others)
        self.agent.start()
        self.wait_in_sync(FIRST)
        self.wait(
            lambda: (self.agent.status()["upgrade"] or {}).get("state") == "READY",
            "it is ready for the next one",
        )
        self.assertEqual(self.agent.status()["upgrade"]["name"], SECOND)

    def test_the_next_switch_is_over(self):
        self.miss_switch()
        self.schedule(SECOND, *SWITCH, ahead_s=60)
        self.wait_for_others(SECOND)
        self.agent.start()
        self.wait_in_sync(SECOND)
        self.assertEqual(self.history()[0]["verdict"], "pass")

    def test_it_has_seen_neither_the_switch_nor_the_rolling_upgrade_after_it(self):
        self.miss_switch(sees_plan=False)
        self.schedule(SECOND, *ROLLING, ahead_s=30)
        time.sleep(60)
        self.agent.start()
        self.wait_in_sync(FIRST, SECOND)
