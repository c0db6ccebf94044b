"""Tests that `pause --until-boot --wait` leaves no node down unless the command has succeeded. They
need the virtual clock."""

import fcntl
import signal
import subprocess
import time
import unittest

from tests.runbook.world import World
from tests.support.agent_case import CLEAN
from tests.support.net import PATIENCE_S, STAGGER
from tests.support.strays import begin_maintenance

PAUSE = ("pause", "--until-boot", "--reason", "a kernel", "--expected", "1m", "--wait")
BEATS_S = 5  # in which the agent would have withdrawn a pause


class BootPause(unittest.TestCase):
    def start_host(self, chain: str = "cosmos") -> None:
        self.world = self.enterContext(World(chain))
        self.net = self.world.devnet(chain)
        self.lock = self.enterContext((self.net.home / "lock").open("w"))
        settings = self.world.in_its_hands(0)
        self.agent = self.world.ready(0, settings, STAGGER_PACKAGES_LOCK=self.lock.name)
        self.agent.asked(
            lambda: self.agent.command(*PAUSE[:-1], "--force", "--dry-run")[0] == 0,
            "the other validators count as live",
        )

    def type_pause(self, *options: str) -> subprocess.Popen[bytes]:
        command = subprocess.Popen(
            [STAGGER, *PAUSE, *options, "--config", self.agent.conf],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            env={**CLEAN, "STAGGER_PACKAGES_LOCK": str(self.net.home / "no-lock")},
        )
        self.enterContext(command)
        self.addCleanup(command.kill)
        self.agent.until(lambda status: status["operator_reason"] == "a kernel", "it is requested")
        return command

    def type_pause_amid_packages(self, *options: str) -> subprocess.Popen[bytes]:
        """Returns a command whose node is stopped, and which cannot succeed yet."""
        fcntl.lockf(self.lock, fcntl.LOCK_EX)
        command = self.type_pause("--force", *options)
        self.world.until(lambda: not self.net.pid(0), "the node is stopped")
        time.sleep(BEATS_S)
        self.assertIsNone(command.poll())
        return command

    def await_return(self) -> None:
        since = self.world.head()
        self.agent.until(lambda status: status["errand"] == "none", "no pause is left")
        self.agent.asked(lambda: self.world.signs(since), "the node signs")
        self.agent.until(lambda status: status["state"] in ("IDLE", "DONE"), "the turn is over")

    def assert_maintenance_lasts(self) -> None:
        time.sleep(BEATS_S)
        self.agent.until(lambda status: status["errand"] == "maintenance", "it lasts")

    def boot_host(self) -> None:
        self.world.booting.touch()
        self.world.boot()

    def restart_agent(self) -> None:
        self.agent.kill()
        self.agent.start()

    def test_a_request_is_withdrawn_however_its_command_ends(self) -> None:
        self.start_host()
        self.agent.command("hold")
        node = self.net.pid(0)
        for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            command = self.type_pause()
            self.assert_maintenance_lasts()
            command.send_signal(number)
            self.await_return()
        self.assertEqual(self.agent.command(*PAUSE, "--timeout", "2s")[0], 4)
        self.await_return()
        self.assertEqual(self.net.pid(0), node)

    def test_a_maintenance_ends_with_its_command(self) -> None:
        self.start_host()
        self.type_pause_amid_packages().kill()
        self.await_return()

    def test_a_validator_on_kira_returns_to_the_set(self) -> None:
        self.start_host("kira")
        self.type_pause_amid_packages("--stop").kill()
        self.await_return()

    def test_a_command_that_has_not_read_its_news_has_not_succeeded(self) -> None:
        self.start_host()
        command = self.type_pause_amid_packages()
        command.send_signal(signal.SIGSTOP)
        self.agent.command("hold")  # that is news
        fcntl.lockf(self.lock, fcntl.LOCK_UN)
        self.assert_maintenance_lasts()
        command.kill()
        self.await_return()

    def test_a_command_without_its_terminal_succeeds_or_leaves_no_pause(self) -> None:
        self.start_host()
        command = self.type_pause_amid_packages()
        assert command.stdout
        command.stdout.close()
        self.agent.command("hold")  # that is news
        fcntl.lockf(self.lock, fcntl.LOCK_UN)
        if command.wait(PATIENCE_S) == 0:
            self.assert_maintenance_lasts()
            self.boot_host()
        self.await_return()

    def test_the_next_agent_ends_it(self) -> None:
        self.start_host()
        for end_agent in (self.agent.stop, self.agent.kill):
            command = self.type_pause_amid_packages()
            end_agent()
            self.assertNotEqual(command.wait(PATIENCE_S), 0)
            self.agent.start()
            self.await_return()

    def test_after_its_success_only_the_boot_ends_it(self) -> None:
        self.start_host()
        command = self.type_pause_amid_packages()
        fcntl.lockf(self.lock, fcntl.LOCK_UN)
        self.assertEqual(command.wait(PATIENCE_S), 0)
        self.restart_agent()
        self.assert_maintenance_lasts()
        self.type_pause_amid_packages().kill()  # it has begun nothing
        self.assert_maintenance_lasts()
        self.assertFalse(self.net.pid(0))
        self.boot_host()
        self.await_return()

    def test_it_lasts_while_a_second_command_waits_for_it(self) -> None:
        self.start_host()
        first = self.type_pause_amid_packages()
        second = self.type_pause_amid_packages()
        first.kill()
        self.assert_maintenance_lasts()
        second.kill()
        self.await_return()

    def test_an_earlier_request_stays_as_it_was(self) -> None:
        self.start_host()
        self.agent.command("hold")
        self.assertEqual(self.agent.command("pause", "--reason", "work", "--expected", "1m")[0], 0)
        self.type_pause().kill()
        self.assert_maintenance_lasts()
        self.boot_host()
        self.assert_maintenance_lasts()

    def test_an_earlier_maintenance_stays(self) -> None:
        self.start_host()
        begin_maintenance(self.agent)
        fcntl.lockf(self.lock, fcntl.LOCK_EX)
        self.type_pause("--force").kill()
        self.assert_maintenance_lasts()
        self.restart_agent()
        self.assert_maintenance_lasts()
        self.assertFalse(self.net.pid(0))
