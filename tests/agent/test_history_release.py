"""Tests the commands next to a running agent of the last release."""

from pathlib import Path
from unittest import mock

from tests.agent import test_history
from tests.support.net import STAGGER
from tests.support.releases import LAST_RELEASE, build_release, need_commit


class OlderAgent(test_history.Case):
    def test_commands_work_with_the_agent_of_the_last_release(self):
        need_commit(LAST_RELEASE)
        older = build_release(Path(STAGGER).parent, LAST_RELEASE)
        with mock.patch("tests.support.agent_case.STAGGER", str(older)):
            self.start_validator("cosmos")
        self.place_version("upgrades/v2", "1.5.3")
        self.run_as_anna("hold", "--reason", "a freeze")
        self.place_version("upgrades/v3", "1.5.4")
        self.run_as_anna("upgrade", "prepare", "--name", "v3", "--height", "90000")
        self.run_as_anna("upgrade", "cancel")
        self.run_as_anna("unhold")
        self.run_as_anna("reboot", "--now", "--to", "v2", "--reason", "a fix", "--wait")
        self.run_as_anna("rollback", "--now", "--reason", "too slow", "--wait")
        self.run_as_anna("pause", "--force", "--reason", "a new disk", "--wait")
        self.assertEqual(self.agent.status()["runtime"]["installed"], "genesis")
        self.assertIn("a new disk", self.run_as_anna("explain", "--json"))
        self.assertIn("a freeze", self.run_as_anna("history", "--json"))
