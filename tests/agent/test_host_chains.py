"""Tests `stagger host` on a host with two chains: a KIRA devnet and a Cosmos one, whose agents run
their nodes. The reboot is simulated: agents and nodes are killed, and start again with a new boot
id."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import tempfile
import unittest

from tests.runbook.world import PACE, World
from tests.support.agent_case import CLEAN
from tests.support.net import STAGGER, poll

WAIT_S = 600  # a Cosmos turn takes up to eight minutes on a new devnet
NOBODY = 65534


class TwoChains(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.worlds = kira, cosmos = (
            cls.enterClassContext(World("kira")),
            cls.enterClassContext(World("cosmos")),
        )
        kira.devnet("kira", 7, *PACE["kira"], "--sentries", "1")
        cosmos.devnet("cosmos", 7)
        cls.kira, cls.cosmos = cls.agents = [
            world.ready(0, world.in_its_hands(0)) for world in cls.worlds
        ]
        cls.folder, cls.rebooted, cls.said = (
            kira.net.home / "etc",
            kira.booting,
            kira.net.home / "said",
        )
        cls.folder.mkdir()
        for world, agent in zip(cls.worlds, cls.agents):
            shutil.copy(agent.conf, cls.folder / f"{world.chain}.conf")

    def setUp(self):
        for agent in self.agents:
            poll(
                lambda agent=agent: (
                    agent.status().get("signing") and agent.talk("ok-to-stop")["ok_to_stop"]
                ),
                "its turn could come",
                WAIT_S,
                0.3,
            )

    def tearDown(self):
        for agent in self.agents:
            agent.talk("unhold")
        self.assertEqual(self.host("unpause", "--wait"), 0, self.said.read_text())

    def start_host(self, *words):
        """Starts `stagger host` in a process group of its own. The systemctl on its PATH only notes
        that it was asked to reboot."""
        with self.said.open("w") as said:
            process = subprocess.Popen(
                [STAGGER, "host", *map(str, words)],
                stdin=subprocess.DEVNULL,
                stdout=said,
                stderr=said,
                start_new_session=True,
                env={
                    **CLEAN,
                    "PATH": f"{self.worlds[0].tools}:{os.environ['PATH']}",
                    "STAGGER_CONFIG": str(self.folder / "kira.conf"),
                },
            )
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def host(self, *words):
        return self.start_host(*words).wait(WAIT_S)

    def says(self, text):
        poll(lambda: text in self.said.read_text(), f"it says {text}", WAIT_S, 0.1)

    def errands(self):
        return [agent.status()["errand"] for agent in self.agents]

    def start_with_kira_out(self, *options):
        """Starts a reboot in which KIRA gets its turn, and the Cosmos chain never does."""
        for agent in self.agents:
            agent.talk("hold")
        process = self.start_host("reboot", *options)
        poll(lambda: self.errands() == ["maintenance"] * 2, "both are asked")
        self.kira.talk("unhold")
        self.says("it can go down now")
        return process

    def assert_all_return(self):
        self.assertEqual(self.errands(), ["none"] * 2, self.said.read_text())
        self.assertFalse(self.rebooted.exists())
        for agent in self.agents:
            agent.until(
                lambda status: status["signing"] and status["state"] in ("IDLE", "DONE"),
                "it signs again",
            )

    def test_one_command_pauses_reboots_and_returns(self):
        self.assertEqual(self.host("reboot", "--reason", "a new kernel"), 0, self.said.read_text())
        self.assertTrue(self.rebooted.exists())
        self.assertEqual(
            [(agent.status()["state"], agent.status()["operator_reason"]) for agent in self.agents],
            [("OFFLINE", "host reboot: a new kernel")] * 2,
        )
        self.assertFalse(self.kira.status()["in_set"])
        self.assertFalse(self.worlds[1].net.pid(0), "the Cosmos node is stopped")
        self.worlds[1].booting.touch()
        for world in self.worlds:
            world.boot()
        for agent in self.agents:
            agent.until(
                lambda status: status.get("errand") == "none" and status.get("signing"),
                "it returns with nothing typed",
            )

    def test_no_chain_goes_down_while_another_has_to_wait(self):
        self.cosmos.talk("hold")
        self.assertEqual(self.host("reboot", "--timeout", "5s"), 4)
        self.assertRegex(
            self.said.read_text(), r"has no turn within 5s \(--timeout\): not yet: .*hold"
        )
        self.assertNotIn(
            self.worlds[0].net.public["chain_id"], self.said.read_text(), "KIRA was never asked"
        )
        self.assert_all_return()

    def test_a_chain_that_is_out_waits_only_for_the_patience(self):
        self.assertEqual(self.start_with_kira_out("--patience", "3s").wait(WAIT_S), 4)
        self.assertIn("has no turn within 3s (--patience)", self.said.read_text())
        self.assert_all_return()

    def test_a_long_timeout_lets_no_frozen_agent_keep_another_chain_out(self):
        process = self.start_with_kira_out("--timeout", "5h", "--patience", "30s")
        self.cosmos.signal(signal.SIGSTOP)
        try:
            poll(lambda: "(--patience)" in self.said.read_text(), "it gives up", WAIT_S + 60, 5)
        finally:
            self.cosmos.signal(signal.SIGCONT)
        self.assertEqual(process.wait(WAIT_S), 4)
        self.assert_all_return()

    def test_ctrl_c_returns_the_chain_that_is_out(self):
        process = self.start_with_kira_out()
        os.killpg(process.pid, signal.SIGINT)
        self.assertEqual(process.wait(WAIT_S), 4)
        self.assert_all_return()

    def test_a_killed_command_is_taken_over_and_a_failed_reboot_returns_all(self):
        self.start_with_kira_out().kill()
        self.cosmos.talk("unhold")
        self.assertEqual(self.host("reboot", "--reboot-command", "false"), 4)
        self.assertIn("this host does not reboot: false ended with status 1", self.said.read_text())
        self.assert_all_return()

    def test_a_refusal_ends_the_other_pause(self):
        self.assertEqual(
            self.host("reboot", "--expected", "3h", self.kira.conf, self.cosmos.conf), 2
        )
        self.assertIn("its turn is requested", self.said.read_text())
        self.assert_all_return()

    def test_nothing_is_paused_if_an_agent_does_not_answer(self):
        absent = self.worlds[0].net.home / "absent.conf"
        absent.write_text(f"[agent]\ndir = {absent.parent}/nowhere\n")
        self.assertEqual(self.host("reboot", self.kira.conf, absent), 3)
        self.assertIn("nothing was paused", self.said.read_text())
        self.assert_all_return()

    def test_a_maintenance_by_hand_is_not_ended(self):
        self.assertTrue(self.kira.talk("pause", reason="a new disk", wait=True)["ok"])
        self.cosmos.talk("hold")
        self.assertEqual(self.host("pause", "--reason", "cables", "--timeout", "3s"), 4)
        self.assertEqual(
            (self.errands(), self.kira.status()["operator_reason"]),
            (["maintenance", "none"], "a new disk"),
        )
        self.cosmos.talk("unhold")
        self.assertEqual(self.host("pause", "--reason", "cables"), 0, self.said.read_text())
        self.assertEqual([agent.status()["state"] for agent in self.agents], ["OFFLINE"] * 2)

    def test_a_sentry_goes_down_last(self):
        world = self.worlds[0]
        sentry = world.agent(7, {**world.in_its_hands(7), "account.key_file": None}).start()
        sentry.until(
            lambda status: status["headline"].startswith("in sync"), "the sentry is in sync"
        )
        self.assertEqual(
            self.host("pause", "--reason", "cables", sentry.conf, self.kira.conf),
            0,
            self.said.read_text(),
        )
        self.assertRegex(
            self.said.read_text(),
            r"(?s)requested.*it can go down now.*requested.*it can go down now",
        )
        self.assertRegex(self.said.read_text(), "^validator-0 ")
        self.assertFalse(world.net.pid(7))
        self.assertEqual(
            self.host("unpause", "--wait", sentry.conf, self.kira.conf), 0, self.said.read_text()
        )
        self.assertTrue(world.net.pid(7))

    @unittest.skipIf(os.geteuid(), "it takes root")
    def test_each_configuration_is_obeyed_as_its_writer(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="stagger-theirs-"))
        theirs = shutil.copy(self.kira.conf, f"{folder}/theirs.conf")
        os.chown(folder, NOBODY, NOBODY)
        os.chown(theirs, NOBODY, NOBODY)
        self.assertEqual(self.host("reboot", theirs, self.cosmos.conf), 3)
        self.assertIn("theirs.conf: ", self.said.read_text(), "that user cannot reach root's agent")
        self.assertNotIn(
            str(self.cosmos.place),
            self.said.read_text(),
            "root's own configuration keeps root's rights",
        )
        self.assert_all_return()
