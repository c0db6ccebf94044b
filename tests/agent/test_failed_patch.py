"""Tests what the agent says around a patch that fails: about a backup that it has not made, and
about a failure that the operator has cancelled. They need the virtual clock."""

from __future__ import annotations

import subprocess
import time

from tests.agent import test_trial_evidence
from tests.support.net import STAGGER

OLD = test_trial_evidence.OLD
NO_BACKUP = "no backup is made"
RESTORES_DATA = "restoring the previous version and its data"


class FailedPatch(test_trial_evidence.Case):
    def start_validator(self, backups: str | None) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        self.place_version("upgrades/v2", f"{OLD}-no-start")
        self.place_version("upgrades/v3", f"{OLD}-other-hash")
        self.agent = self.start_agent({"process.backups": backups, "limits.retry": "1s"})
        self.agent.until(lambda status: status.get("signing"), "it signs")
        self.net.next_blocks(10)

    def fail_patch(self, version: str) -> str:
        status, said = self.agent.command(
            "reboot", "--now", "--to", version, "--wait", "--timeout", "40s"
        )
        self.assertNotEqual(status, 0, said)
        self.assertNotRegex(said, r"step failed|turn (has )?failed, and|again at \d{4}-")
        self.assertLessEqual(said.count("`stagger explain`"), 1, said)
        return " ".join(said.split())

    def read_status(self) -> str:
        return " ".join(self.agent.command("status")[1].split())

    def list_backups(self) -> tuple[str, str]:
        words = [STAGGER, "backup", "list", "--config", self.agent.conf]
        done = subprocess.run(words, capture_output=True, text=True, check=True)
        return done.stdout, done.stderr

    def test_the_cause_stays_between_the_tries_of_a_start(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        self.place_version("upgrades/v2", f"{OLD}-no-start")
        agent = self.start_agent({"limits.retry": None})
        agent.until(lambda status: status.get("signing"), "it signs")
        agent.command("reboot", "--now", "--to", "v2")
        time.sleep(60)  # two of the three tries
        agent.says("restoring the previous version")
        self.assertIn("its node is down: node ended with status", agent.log())
        self.assertNotIn("its node does not answer", agent.log())

    def test_no_backup_is_announced_and_never_claimed(self) -> None:
        self.start_validator(backups="0")
        dry_run = self.agent.command("reboot", "--now", "--to", "v3", "--dry-run")[1]
        self.assertEqual(" ".join(dry_run.split()).count(NO_BACKUP), 1, dry_run)
        said = self.fail_patch("v3")
        self.assertIn(NO_BACKUP, said.partition("stopping the node")[0])
        self.assertIn("restoring the previous version", said)
        self.assertNotIn(RESTORES_DATA, said + self.agent.command("explain")[1])
        self.agent.asked(lambda: "--snapshot URL" in self.read_status(), "a snapshot is advised")
        self.assertNotIn("backup list", self.read_status())
        names, note = self.list_backups()
        self.assertEqual(names, "")
        self.assertRegex(note, "there are no backups.*makes none")

    def test_a_cancelled_failure_stays_past_until_the_next_one(self) -> None:
        self.start_validator(backups=None)
        said = self.fail_patch("v2")
        self.assertNotIn(NO_BACKUP, said)
        for text in (said, self.agent.command("explain")[1]):  # each try has a different time
            self.assertEqual((text.count("its last line"), text.count("panic:")), (1, 1), text)
        self.assertIn(RESTORES_DATA, said)
        self.assertNotIn("no backups", self.list_backups()[1])
        self.assertIn("last turn failed", self.read_status())
        for words in ("cancel", "hold", "reboot --to v3"):
            status, said = self.agent.command(*words.split())
            self.assertEqual(status, 0, said)
        time.sleep(5)  # in which the failure must not return
        self.assertTrue(self.agent.status()["failure_past"])
        for word in ("cancel", "unhold"):
            self.assertEqual(self.agent.command(word)[0], 0)
        self.assertNotIn("last turn failed", self.read_status())
        self.fail_patch("v3")
        self.assertIn("last turn failed", self.read_status())
