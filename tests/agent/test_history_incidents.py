"""Tests the rows of `stagger history` against the chain: incidents, gaps, and the stages of an
upgrade. They need the virtual clock, but for the class Clock, which needs libfaketime."""

from __future__ import annotations

import json
import os
import signal
import time
import unittest
import uuid

from tests.agent import test_history
from tests.agent.test_trial_evidence import NEW, OLD, PLAN
from tests.runbook.scenes_upgrade import BAD, SOON_S, propose_upgrade, start_single_validator
from tests.runbook.world import World
from tests.support.agent_case import FAKETIME, clock_of

GAP_S = 90  # more blocks than the feed keeps


class Case(test_history.Case):
    def await_rows(self, count):
        """Waits until so many rows have ended, and returns all of them."""

        def find():
            rows = self.read_history()["rows"]
            return sum(row["ended"] is not None for row in rows) >= count and rows

        return self.agent.asked(find, f"{count} rows have ended")

    def signal_node(self, number):
        os.kill(self.net.pid(0), number)

    def list_stages(self):
        return [one["change"] for one in self.list_events(type="upgrade")]


class Incidents(Case):
    def setUp(self):
        self.start_validator("cosmos", "--signed-blocks-window", "10000")
        self.boot_id = self.net.home / "boot_id"
        self.boot_id.write_text(str(uuid.uuid4()))

    def cut_power(self, seconds):
        self.agent.kill()
        self.signal_node(signal.SIGKILL)
        time.sleep(seconds)
        self.agent.env = {"STAGGER_BOOT_ID_FILE": str(self.boot_id)}

    def test_a_freeze_is_not_booked_on_its_cure_and_two_crashes_have_two_rows(self):
        self.signal_node(signal.SIGSTOP)
        self.agent.until(lambda status: status["incident"], "there is an incident")
        time.sleep(15)
        self.assertTrue(self.read_history()["rows"][0]["open"])
        self.run_as_anna("reboot", "--now", "--wait")
        freeze, cure = self.await_rows(2)
        self.net.next_blocks(3, node=1)
        self.assertEqual(
            (freeze["type"], freeze["missed"]), ("incident", self.count_missed_blocks())
        )
        self.assertIn(freeze["cause"], ("node-hangs", "node-silent", "node-stuck"))
        down_ms = self.read_history()["totals"]["down_ms"]
        self.assertAlmostEqual(down_ms, freeze["lasted_ms"], delta=8000)
        self.assertEqual((cure["cause"], cure["missed"], cure["outcome"]), ("restart", 0, "done"))
        for count in (3, 4):
            self.net.next_blocks(10, node=1)
            self.signal_node(signal.SIGKILL)
            crash = self.await_rows(count)[-1]
            self.net.next_blocks(3, node=1)
            self.assertEqual(
                (crash["cause"], crash["missed"]), ("node-down", self.count_missed_blocks())
            )
        totals = self.read_history()["totals"]
        self.assertEqual(totals["due"] - totals["signed"], totals["missed"])

    def test_the_blocks_of_a_power_cut_are_read_from_the_node(self):
        self.agent.stop()
        self.agent.write(chain__others=None)
        self.agent.start().until(lambda status: status.get("signing"), "it signs")
        self.net.next_blocks(15, node=1)
        before = self.read_history()
        self.count_missed_blocks()
        self.cut_power(GAP_S)
        self.agent.start()
        (cut,) = self.await_rows(len(before["rows"]) + 1)[len(before["rows"]) :]
        self.net.next_blocks(3, node=1)
        self.assertEqual((cut["cause"], cut["missed"]), ("host-down", self.count_missed_blocks()))
        self.assertAlmostEqual(cut["lasted_ms"], GAP_S * 1000, delta=15_000)
        totals = self.read_history()["totals"]
        down_ms = totals["down_ms"] - before["totals"]["down_ms"]
        self.assertAlmostEqual(down_ms, GAP_S * 1000, delta=15_000)
        self.assertEqual(totals["unseen"], [])

    def test_a_freeze_that_no_agent_has_seen_gets_its_row(self):
        self.agent.kill()
        self.signal_node(signal.SIGSTOP)
        time.sleep(30)
        self.signal_node(signal.SIGCONT)
        time.sleep(GAP_S)
        self.agent.start()
        (freeze,) = self.await_rows(1)
        self.assertEqual(
            (freeze["cause"], freeze["missed"]), ("not-signing", self.count_missed_blocks())
        )

    def test_a_lost_count_is_not_seen(self):
        self.run_as_anna("pause", "--force", "--reason", "a new kernel", "--wait")
        time.sleep(30)
        self.agent.kill()
        (self.agent.dir / "events-open.json").write_text("")
        self.assertGreater(self.read_history()["totals"]["unseen_ms"], 30_000)
        self.agent.start()
        self.await_event(type="unseen", why="lost")
        self.assertGreater(self.read_history()["totals"]["unseen_ms"], 30_000)


class Jail(Case):
    def test_only_the_blocks_in_the_set_count_as_missed(self):
        self.start_validator("cosmos", "--signed-blocks-window", "40")
        self.net.next_blocks(45, node=1)
        self.agent.kill()
        os.kill(self.net.pid(0), signal.SIGKILL)
        time.sleep(2 * GAP_S)
        self.agent.start()
        self.await_event(type="problem", code="jailed")
        self.agent.stop()
        (row,) = self.read_history()["rows"]
        self.assertEqual((row["penalty"], row["missed"]), ("jailed", self.count_missed_blocks()))
        self.assertGreater(row["out_ms"], GAP_S * 1000)
        self.assertIsNone(row["ended"])


class Upgrades(Case):
    def test_a_return_is_told_from_its_plan_to_its_end(self):
        world = self.enterContext(World())
        self.agent = start_single_validator(world, BAD, upgrade__mode="ask")
        self.addCleanup(lambda: print(self.agent.command("history")[1]))
        propose_upgrade(world, BAD, "--new-chain-id", "next-1", ahead_s=2 * SOON_S)
        self.await_event(type="upgrade", change="prepared")
        self.run_as_anna("upgrade", "go")
        time.sleep(2 * SOON_S)
        self.await_event(type="upgrade", change="returned")
        first = self.await_event(type="upgrade", change="first-block")
        final = self.await_event(type="upgrade", change="final", verdict="fail")
        result = self.await_event(type="result", kind="upgrade", outcome="failed")
        self.assertEqual(
            self.list_stages(),
            ["scheduled", "prepared", "confirmed", "halted", "returned", "first-block", "final"],
        )
        (back, *_) = self.list_events(type="node", change="starts")
        self.assertLessEqual(back["time"], first["time"])
        self.assertLess(first["time"], final["time"])
        self.assertEqual(result["down_ms"], back["down_ms"])
        installs = self.list_events(type="step", step="install")
        self.assertEqual([one["node_version"] for one in installs], [BAD, "genesis"])
        self.assertTrue(self.list_events(type="problem", code="upgrade-fails"))
        self.assertEqual(self.read_history()["totals"]["unseen"], [])

    def test_an_upgrade_whose_version_never_starts_is_done_only_with_its_fix(self):
        self.start_validator("dcl", "--empty-blocks", "1s")
        self.place_version(f"upgrades/{PLAN}", f"{NEW}-no-start")
        fix = self.place_version("upgrades/fix", NEW)
        self.schedule_upgrade(40)
        self.await_event(type="step", kind="upgrade", step="start")
        self.stop_others()
        self.start_others(fix)
        time.sleep(GAP_S)
        self.assertEqual(self.list_events(type="result"), [])
        self.run_as_anna("upgrade", "prepare", "--name", PLAN, "--file", str(fix))
        self.await_event(type="upgrade", change="final", verdict="pass")
        self.await_event(type="result", kind="upgrade")
        self.assertEqual([one["outcome"] for one in self.list_events(type="result")], ["done"])
        self.assertEqual(
            self.list_stages(), ["scheduled", "prepared", "halted", "first-block", "final"]
        )
        self.assertEqual(len(self.list_events(type="step", step="install")), 2)
        for words in (), ("--name", "v9"):  # the upgrade that runs is no longer suggested
            said = self.agent.command("upgrade", "prepare", *words, "--file", str(fix))[1]
            self.assertNotIn(PLAN, said)

    def test_a_patch_that_never_starts_is_not_done_when_a_fix_replaces_it(self):
        self.start_validator("cosmos", "--signed-blocks-window", "10000")
        self.place_version("upgrades/v2", f"{OLD}-no-start")
        self.place_version("upgrades/v3", "1.5.3")
        self.run_as_anna("reboot", "--now", "--to", "v2")
        self.await_event(type="step", step="start", node_version="v2")
        self.run_as_anna("reboot", "--now", "--to", "v3")
        self.await_event(type="result", target="v3", outcome="done")
        self.assertNotIn(
            "done", [one["outcome"] for one in self.list_events(type="result", target="v2")]
        )
        self.assertEqual(len(self.list_events(type="step", step="install", node_version="v3")), 1)

    def test_a_fix_under_the_name_of_a_patch_is_installed_once(self):
        self.start_validator("cosmos", "--signed-blocks-window", "10000")
        bad = self.place_version("upgrades/bad", f"{OLD}-no-start")
        fix = self.place_version("upgrades/fix", "1.5.3")
        self.run_as_anna("reboot", "--now", "--to", "v2", "--file", str(bad))
        self.await_event(type="step", step="start", node_version="v2")
        self.run_as_anna("reboot", "--now", "--to", "v2", "--file", str(fix))
        done = self.await_event(type="result", target="v2", outcome="done")
        time.sleep(20)
        self.assertEqual(self.list_events(type="result", outcome="done"), [done])
        self.assertEqual(len(self.list_events(type="step", step="install")), 2)


@unittest.skipUnless(FAKETIME, "no libfaketime here (Debian's package faketime)")
class Clock(Case):
    def test_a_step_of_the_clock_changes_no_duration(self):
        self.start_validator("cosmos", "--signed-blocks-window", "10000")
        clock = self.net.home / "clock"
        clock.write_text("+0\n")
        self.agent.kill()
        self.agent.env = clock_of(clock)
        self.agent.start().until(lambda status: status.get("signing"), "it signs")
        began = time.monotonic()
        self.run_as_anna("pause", "--force", "--reason", "a new disk", "--wait")
        clock.write_text("+3600\n")
        self.run_as_anna("unpause", "--wait")
        result = self.await_event(type="result", kind="maintenance")
        most_ms = (time.monotonic() - began) * 1000
        self.assertLess(max(result["down_ms"], result["lasted_ms"]), most_ms, json.dumps(result))
