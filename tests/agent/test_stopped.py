"""Tests that the node is called stopped only while nothing shows that it runs, and that a restart
is refused while a spare might sign in place of the running node."""

import json
import signal
import unittest

from tests.runbook.world import World
from tests.support.net import STAGGER, need_stagger
from tests.support.spare import STATE, Spare, read_signed_height
from tests.support.strays import begin_maintenance, start_stray_node, start_tool

REFUSED, FAILED = 2, 4


def setUpModule():
    need_stagger()


class Case(unittest.TestCase):
    chain = "cosmos"

    def setUp(self):
        self.world = self.enterContext(World(self.chain))
        self.net = self.world.devnet()
        self.home, self.alerts = self.net.home_of(0), self.net.home / "alerts"
        self.alerts.touch()
        self.world.tool("page", f"env | grep ^STAGGER_NEWS >>{self.alerts}")

    def start_agent(self, settings):
        self.agent = self.world.ready(0, {**settings, "notify.command": self.world.tools / "page"})

    def await_concern(self, about):
        def find(status):
            return next((one for one in status["concerns"] if one["about"] == about), None)

        return find(self.agent.until(find, f"a concern is about {about}"))

    def await_alert(self):
        self.agent.asked(lambda: "its node runs, although" in self.alerts.read_text(), "the alert")

    def await_calm_stop(self):
        self.agent.until(
            lambda status: (
                "is stopped" in status["state_sentence"]
                and all(one["level"] == "info" for one in status["concerns"])
            ),
            "it is stopped",
        )


class Maintenance(Case):
    def test_a_stray_node_is_named_and_left_alive(self):
        self.start_agent(self.world.in_its_hands(chain__others="none"))
        begin_maintenance(self.agent)
        stray = start_stray_node(self.world)
        concern = self.await_concern("runs")
        self.assertEqual((concern["level"], concern["remedy"]), ("critical", f"kill {stray.pid}"))
        for line in ("status", "status --json", "check", "ok-to-stop", "reboot"):
            self.assertNotIn("node is stopped", self.agent.command(*line.split())[1], line)
        self.assertEqual(self.agent.command("wait", "--for", "out")[0], FAILED)
        self.await_alert()
        self.assertIsNone(stray.poll())
        self.agent.kill()
        self.agent.start()
        self.agent.until(lambda status: "node runs" in status["state_sentence"], "it is seen again")
        self.agent.kill()
        stray.kill()
        self.agent.start()
        self.await_calm_stop()

    def test_a_pause_next_to_a_stray_node_stays_critical(self):
        self.start_agent(self.world.in_its_hands())
        self.agent.stop()
        self.world.signal(0, signal.SIGKILL)
        self.net.next_blocks(1, 1)
        start_stray_node(self.world)
        self.agent.start().until(
            lambda status: "unseen by the driver" in status["state_sentence"],
            "the node is not called down",
        )
        self.assertEqual(self.agent.command("pause", "--force", "--reason", "work")[0], 0)
        self.assertEqual(self.agent.command("status", "--check")[0], 2)

    def test_a_node_without_rpc_is_seen_by_its_signing_state(self):
        self.start_agent(self.world.in_its_hands())
        begin_maintenance(self.agent)
        config, port = self.home / "config/config.toml", int(self.net.urls[0].rsplit(":", 1)[1])
        config.write_text(config.read_text().replace(f":{port}", f":{port + 60}"))
        start_stray_node(self.world)
        self.assertEqual(self.await_concern("runs")["level"], "critical")

    def test_a_tool_and_a_copied_signing_state_are_no_alarm(self):
        self.start_agent(self.world.in_its_hands())
        begin_maintenance(self.agent)
        tool = start_tool(self.world)
        self.assertIn(f"pid {tool.pid}", self.await_concern("databases")["text"])
        state = {"height": str(read_signed_height(self.home) + 2), "round": 0, "step": 0}
        (self.home / STATE).write_text(json.dumps(state))
        self.net.next_blocks(10, 1)
        self.assertEqual(self.agent.command("status", "--check")[0], 0)
        self.assertNotIn("should be down", self.agent.log())

    def test_a_start_by_the_supervisor_alerts_before_it_ends_the_maintenance(self):
        node = f"{STAGGER} devnet node {{}} 0 --dir {self.net.dir}"
        self.start_agent(
            {
                "runtime.driver": "command",
                "command.stop": node.format("stop"),
                "command.start": node.format("start"),
            }
        )
        begin_maintenance(self.agent)
        self.net.next_blocks(5, 1)
        self.net.node("start", 0)
        self.await_alert()
        self.agent.until(lambda status: status["errand"] == "none", "the maintenance ends")

    def test_a_stop_command_that_stops_nothing_fails_the_wait(self):
        self.start_agent(
            {"runtime.driver": "command", "command.stop": "true", "command.start": "true"}
        )
        self.net.next_blocks(10)
        status, said = self.agent.command("pause", "--force", "--reason", "work", "--wait")
        self.assertEqual(status, FAILED, said)
        self.assertIn("its node runs, although", said)
        self.assertNotIn("node is stopped", said)


class PausedValidator(Case):
    chain = "kira"

    def test_the_alert_of_a_stray_node_outlasts_the_agent(self):
        self.start_agent(self.world.in_its_hands())
        words = ("pause", "--stop", "--force", "--reason", "work", "--wait")
        self.agent.asked(lambda: self.agent.command(*words)[0] == 0, "the pause")
        start_stray_node(self.world)
        self.await_alert()
        self.agent.kill()
        self.agent.start().until(lambda status: status["stage"] == "running", "the agent runs")
        self.assertEqual(self.agent.command("status", "--check")[0], 2)
        self.agent.until(lambda status: "node runs" in status["state_sentence"], "it is seen again")
        self.assertNotIn("; now ", self.alerts.read_text())


class MuteNode(Case):
    def test_only_unpause_allows_its_restart_after_a_spare_has_signed(self):
        self.start_agent(self.world.in_its_hands(0, "v2"))
        self.agent.stop()
        self.world.signal(0, signal.SIGKILL)
        self.world.program_of(0).unlink()
        self.net.hand("program", str(self.world.program_of(0)), "--software", "v1-no-blocks")
        self.agent.start().until(
            lambda status: status.get("signing") is False and status["node"]["answers"],
            "it runs, and signs nothing",
        )
        self.agent.stop()
        (self.agent.dir / "signing-state.json").unlink()  # it was never seen to rise
        self.agent.start().until(lambda status: status["stage"] == "running", "the agent runs")
        self.net.next_blocks(10, 0)
        with Spare(self.net) as spare:
            spare.start(next_to_node=True)
            self.await_concern("elsewhere")
            for line in (
                "reboot",
                "reboot --now",
                "reboot --to v2 --force",
                "reboot --dry-run",
                "rollback",
            ):
                status, said = self.agent.command(*line.split())
                self.assertEqual(status, REFUSED, line)
                self.assertIn("could make the node a second signer", said)
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.agent.stop()
        self.agent.start().until(lambda status: status["stage"] == "running", "the agent runs")
        self.assertEqual(self.agent.command("reboot", "--now")[0], 0)
