"""Tests that the agent compares the node's settings and binary with those that it has loaded.

python3 -m tests.support.on_clock python3 -m pytest tests/agent/test_loaded.py
"""

import re
import subprocess
import time
from typing import Any

from tests.agent import test_second_signer as signer

setUpModule = signer.setUpModule


class Edits(signer.Case):
    def setUp(self) -> None:
        super().setUp()
        self.agent.asked((self.agent.dir / "loaded").exists, "the agent knows the process")

    def await_problem(self, code: str, level: str) -> Any:
        def find(status: Any) -> Any:
            found = (one for one in status["concerns"] if one["code"] == code)
            return next((one for one in found if one["level"] == level), None)

        return find(self.agent.until(find, f"{code} is {level}"))

    def set_value(self, name: str, key: str, value: object) -> None:
        path = self.home / "config" / name
        path.write_text(f"{key} = {value}\n" + re.sub(rf"(?m)^{key} *=.*\n", "", path.read_text()))

    def list_concerns(self) -> list[Any]:
        self.net.next_blocks(1, 1)
        time.sleep(4)  # the agent compares every three seconds
        return list(self.agent.status()["concerns"])

    def restart_agent(self) -> None:
        starts = self.count_starts()
        self.agent.stop()
        self.agent.start()
        self.await_signing()
        self.assertEqual(self.count_starts(), starts)

    def check_changes_are_noted(self) -> None:
        config, program = self.home / "config/config.toml", self.world.program_of(0)
        config.write_text(f"# a comment\n\n{config.read_text()}")
        program.write_text(program.read_text())
        self.restart_agent()
        self.assertEqual(self.list_concerns(), [])
        self.set_value("app.toml", "pruning", '"everything"')
        program.write_text(f"{program.read_text()}# a different build\n")
        note = self.await_alarm("latest change of app.toml and its binary", "info")
        self.assertEqual(note["remedy"], "stagger reboot")
        self.assertIn("stagger reboot", self.agent.command("check")[1])
        self.assertEqual(self.agent.command("status", "--check")[0], 0)
        self.assertEqual(self.agent.command("reboot", "--now", "--wait")[0], 0)
        self.agent.until(lambda status: not status["concerns"], "the note is gone")


class Process(Edits):
    def test_only_a_change_of_content_is_noted(self) -> None:
        self.check_changes_are_noted()

    def test_a_halt_height_warns_then_pages_and_stays_when_it_is_missed(self) -> None:
        self.set_value("app.toml", "halt-height", 900000)
        self.assertIn("900000", self.await_problem("halt-not-loaded", "warning")["why"])
        self.agent.stop()
        self.set_value("app.toml", "halt-height", self.world.head() + 40)
        self.agent.start()
        self.await_problem("halt-not-loaded", "critical")
        self.assertNotIn("remedy", self.await_problem("halt-passed", "critical"))
        self.set_value("app.toml", "halt-height", 0)
        self.agent.until(lambda status: not status["concerns"], "the alert is gone")

    def test_a_turn_that_can_come_too_late_is_not_left_as_the_advice(self) -> None:
        self.assertEqual(self.agent.command("hold")[0], 0)
        self.set_value("app.toml", "halt-height", 900000)
        self.assertNotIn("--now", self.await_problem("halt-not-loaded", "warning")["text"])
        self.assertEqual(self.agent.command("reboot")[0], 0)
        self.assertNotIn("remedy", self.await_alarm("its restart is requested", "warning"))
        self.set_value("app.toml", "halt-height", self.world.head() + 500)
        self.assertEqual(self.await_alarm("too late")["remedy"], "stagger reboot --now")
        self.assertEqual(self.agent.command("reboot", "--now", "--wait")[0], 0)
        self.agent.until(lambda status: "--now" not in str(status["concerns"]), "it is loaded")

    def find_halt_concern(self) -> Any:
        return next((one for one in self.list_concerns() if one["about"] == "halt-height"), None)

    def test_a_halt_height_without_a_version_pages_until_one_is_prepared(self) -> None:
        height = self.world.head() + 500
        self.set_value("app.toml", "halt-height", height)
        self.assertEqual(self.agent.command("reboot", "--now", "--wait")[0], 0)
        self.await_signing()
        concern = self.find_halt_concern()
        self.assertEqual((concern["kind"], concern["level"]), ("unready", "critical"))
        self.assertIn(str(height), concern["remedy_words"])
        filled = {"NAME": "v2", "FILE": str(self.world.program_of(0))}
        words = [filled.get(word, word) for word in concern["remedy_words"][1:]]
        status, output = self.agent.command(*words)[:2]
        self.assertEqual(status, 0, output)
        self.assertIsNone(self.find_halt_concern())

    def test_a_loaded_halt_height_warns_also_when_it_is_taken_out(self) -> None:
        self.set_value("app.toml", "halt-height", 900000)
        self.assertEqual(self.agent.command("reboot", "--now", "--wait")[0], 0)
        self.await_signing()
        self.assertEqual(self.find_halt_concern()["level"], "warning")
        self.set_value("app.toml", "halt-height", 0)
        self.await_problem("halt-withdrawn", "warning")

    def test_an_agent_without_a_record_goes_by_the_times(self) -> None:
        self.net.next_blocks(10, 1)
        self.agent.stop()
        (self.agent.dir / "loaded").unlink()
        self.set_value("app.toml", "halt-height", 900000)
        self.agent.start()
        self.await_problem("halt-maybe-not-loaded", "warning")
        self.assertNotIn("config.toml", str(self.list_concerns()))


class ByHand(Edits):
    """The node is not the agent's child, and only its command line shows its home."""

    def choose_settings(self) -> dict[str, Any]:
        return {"runtime.driver": "none", "process.args": None, "process.restart": None}

    def begin(self) -> None:
        words = [self.world.program_of(0), "start", "--home", self.home]
        node = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        self.agent.start()

    def await_signing(self) -> None:
        self.agent.until(lambda status: status.get("signing"), "the node signs")

    def test_a_halt_height_is_noticed(self) -> None:
        self.set_value("app.toml", "halt-height", 900000)
        self.restart_agent()
        self.assertIn("900000", self.await_problem("halt-not-loaded", "warning")["why"])
