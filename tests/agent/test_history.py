"""Tests the events, `stagger history` and `stagger explain` with an agent that is killed in each
kind of work. They need the virtual clock."""

from __future__ import annotations

import hashlib
import json
import os
import time
from unittest import mock

from tests.agent import test_trial_evidence
from tests.agent.test_trial_evidence import NEW, OLD, PLAN
from tests.runbook.scenes_upgrade import GOOD, SOON_S, propose_upgrade, start_single_validator
from tests.runbook.world import World

ABSENT = 1  # a commit's flag for a validator without a vote
LONG_DEATH_S = 30  # more blocks than a new agent reads at its start
START_S = 5  # in which a slow version misses blocks


class Case(test_trial_evidence.Case):
    def start_validator(self, chain, *options):
        self.start_network(chain, *options)
        self.agent = self.start_agent({"limits.retry": "1s"})
        self.agent.until(lambda status: status.get("signing"), "it signs")
        self.net.next_blocks(5, node=1)
        self.first_height = self.net.height(1)
        self.addCleanup(lambda: print(self.agent.command("history")[1]))

    def run_as_anna(self, *words, status=0):
        with mock.patch.dict(os.environ, SUDO_USER="anna"):
            done = self.agent.command(*words)
        self.assertEqual(done[0], status, done[1])
        return done[1]

    def read_history(self, *words):
        return json.loads(self.run_as_anna("history", "--json", *words))

    def list_events(self, **wanted):
        return [one for one in self.read_history()["events"] if wanted.items() <= one.items()]

    def await_event(self, **wanted):
        def find():
            path = self.agent.dir / "events.jsonl"
            lines = [line for line in path.read_text().splitlines() if line.endswith("}")]
            return [one for one in map(json.loads, lines) if wanted.items() <= one.items()]

        return self.agent.asked(find, f"an event {wanted}")[-1]

    def kill_agent(self, seconds=0):
        self.agent.kill()
        time.sleep(seconds)
        self.agent.start()

    def count_missed_blocks(self):
        """Returns the chain's count since the previous call."""
        first, self.first_height = self.first_height, self.net.height(1) - 1
        address, missed = self.net.address(0), 0
        for height in range(first, self.first_height):
            commit = self.net.call(1, "commit", height=str(height))["signed_header"]["commit"]
            members = self.net.call(1, "validators", height=str(height))["validators"]
            missed += any(
                member["address"] == address and vote["block_id_flag"] == ABSENT
                for member, vote in zip(members, commit["signatures"])
            )
        return missed

    def count_later_misses(self, result):
        """Returns the blocks that were missed outside any work, after that of the result."""
        events = self.list_events(type="missed")
        return sum(one["missed"] for one in events if one["time"] > result["time"])

    def hash_version(self, folder):
        return hashlib.sha256(
            (self.home / "cosmovisor" / folder / "bin/node").read_bytes()
        ).hexdigest()

    def slow_down_start(self, program):
        """Lets the version take time to start, which nothing does on the virtual clock."""
        real = program.rename(program.with_name("real"))
        program.write_text(f'#!/bin/sh\n[ "$1" != start ] || sleep {START_S}\nexec {real} "$@"\n')
        program.chmod(0o755)
        return real

    def check_result(self, **wanted):
        """Waits for a result, compares it with the chain and with `explain`, and returns it."""
        result = self.await_event(type="result", **wanted)
        self.net.next_blocks(3, node=1)
        self.assertEqual(result["missed"], self.count_missed_blocks(), result)
        self.assertNotIn("unseen_blocks", result)
        self.assertGreater(result["down_ms"], 0)
        self.kill_agent()
        self.agent.runs()
        story = json.loads(self.run_as_anna("explain", "--json"))["events"]
        self.assertEqual([one for one in story if one["type"] == "result"], [result])
        self.assertIn(result["to"]["sha256"], self.run_as_anna("explain"))
        return result


class Turns(Case):
    def setUp(self):
        self.start_validator("cosmos", "--signed-blocks-window", "10000")

    def test_each_kind_of_turn_outlasts_a_kill(self):
        self.place_version("upgrades/v2", "1.5.3")
        self.place_version("upgrades/v3", f"{OLD}-no-start")
        asked = {"uid": os.getuid(), "sudo_user": "anna", "asked_by": "operator"}

        self.run_as_anna("reboot", "--now", "--to", "v2", "--reason", "a fix")
        self.await_event(type="step", step="stop")
        self.kill_agent(3)
        good = self.check_result(kind="patch", outcome="done", reason="a fix", **asked)
        self.assertEqual(good["from"]["sha256"], self.hash_version("genesis"))
        self.assertEqual(good["to"]["sha256"], self.hash_version("upgrades/v2"))
        self.assertEqual(self.agent.status()["runtime"]["sha256"], good["to"]["sha256"])

        self.run_as_anna("rollback", "--now", "--reason", "too slow", "--wait")
        back = self.check_result(kind="rollback", outcome="done", reason="too slow", **asked)
        self.assertEqual(back["to"]["sha256"], self.hash_version("genesis"))

        self.run_as_anna("reboot", "--now", "--to", "v3")
        self.await_event(type="step", step="start", node_version="v3")
        self.kill_agent(3)
        failed = self.check_result(target="v3", outcome="failed", **asked)
        self.assertEqual(
            [failed[key]["name"] for key in ("from", "tried", "to")], ["genesis", "v3", "genesis"]
        )
        self.assertEqual(failed["tried"]["sha256"], self.hash_version("upgrades/v3"))
        self.assertIn("this version does not start", failed["quote"]["text"])
        self.assertEqual(self.run_as_anna("explain").count("this version does not start"), 1)
        self.await_event(type="problem", change="begins", code="turn-failed")

        self.run_as_anna("pause", "--force", "--reason", "a new disk", "--wait")
        self.kill_agent(LONG_DEATH_S)
        self.agent.until(lambda status: status.get("state") == "OFFLINE", "it knows the turn")
        self.run_as_anna("unpause", "--wait")
        work = self.check_result(kind="maintenance", outcome="done", reason="a new disk", **asked)
        self.assertGreater(work["missed"], 16)

        self.agent.stop()
        totals, results = self.read_history()["totals"], (good, back, failed, work)
        self.assertEqual(
            totals["missed"],
            sum(one["missed"] for one in (*results, *self.list_events(type="missed"))),
        )
        self.assertAlmostEqual(
            totals["down_ms"], sum(one["down_ms"] for one in results), delta=2000
        )
        self.assertEqual(totals["restarts"], 4)
        self.assertIn("a new disk", self.run_as_anna("explain", status=3))

    def test_a_repair_does_not_get_the_blocks_of_the_failed_restart_before_it(self):
        """The node is the only source, so the agent reads all those blocks at the end."""
        self.agent.stop()
        self.agent.write(chain__others="none")
        self.agent.start().until(lambda status: status.get("signing"), "it signs")
        self.net.next_blocks(5, node=1)
        program = self.home / "cosmovisor/genesis/bin/node"
        real = program.rename(program.with_name("real"))
        program.write_text(f'#!/bin/sh\n[ "$1" != start ] && exec {real} "$@"\nexit 1\n')
        program.chmod(0o755)
        self.count_missed_blocks()
        self.run_as_anna("reboot", "--now")
        time.sleep(LONG_DEATH_S)
        self.run_as_anna("pause", "--force", "--reason", "a repair", "--wait")
        restart = self.await_event(type="result", kind="restart")
        self.assertEqual(restart["outcome"], "failed")
        during_restart = self.count_missed_blocks()
        self.kill_agent()
        real.rename(program)
        self.net.next_blocks(10, node=1)
        self.agent.until(lambda status: status.get("state") == "OFFLINE", "it knows the turn")
        self.run_as_anna("unpause", "--wait")
        work = self.await_event(type="result", kind="maintenance")
        self.net.next_blocks(5, node=1)
        during_work = self.count_missed_blocks()
        self.agent.stop()
        late = sum(one["missed"] for one in self.list_events(ended_work=restart["work"]))
        self.assertGreater(late, 10)
        self.assertAlmostEqual(restart["missed"] + late, during_restart, delta=4)
        (incident,) = [row for row in self.read_history()["rows"][-3:] if row["type"] == "incident"]
        self.assertAlmostEqual(incident["missed"] + work["missed"], during_work, delta=4)
        self.assertLessEqual(work["missed"], 3)  # until the next agent has opened the incident

    def test_the_downtime_does_not_last_until_a_dead_agent_returns(self):
        self.slow_down_start(self.place_version("upgrades/v2", "1.5.3"))
        self.run_as_anna("reboot", "--now", "--to", "v2")
        self.await_event(type="step", step="start")
        time.sleep(1)  # in which the agent starts the process
        self.kill_agent(LONG_DEATH_S)
        down_ms = self.check_result(kind="patch", outcome="done")["down_ms"]
        self.assertAlmostEqual(down_ms, START_S * 1000, delta=3000)

    def kill_agent_in_slow_stop(self, on_signal):
        """Restarts a node whose wrapper runs these commands at SIGTERM, and returns the result."""
        program = self.place_version("upgrades/v2", "1.5.3")
        real = program.rename(program.with_name("real"))
        program.write_text(
            f'#!/bin/sh\n[ "$1" = start ] || exec {real} "$@"\n'
            f"setsid {real} \"$@\" &\nnode=$!\ntrap '{on_signal}; exit' TERM\nwait\n"
        )
        program.chmod(0o755)
        self.run_as_anna("reboot", "--now", "--to", "v2", "--wait")
        self.net.next_blocks(5, node=1)
        self.run_as_anna("reboot", "--now")
        self.await_event(type="step", step="stop", kind="restart")
        self.kill_agent(LONG_DEATH_S)
        return self.await_event(type="result", kind="restart")

    def test_the_downtime_begins_with_a_stop_whose_end_no_agent_has_seen(self):
        result = self.kill_agent_in_slow_stop("kill $node; sleep 5")
        self.assertGreaterEqual(result["down_ms"], LONG_DEATH_S * 1000)

    def test_a_node_that_outlives_an_unseen_stop_was_not_down(self):
        result = self.kill_agent_in_slow_stop(f"sleep {LONG_DEATH_S + 5}; kill $node")
        self.assertLess(result["down_ms"], LONG_DEATH_S * 1000 / 2)

    def test_a_node_that_runs_and_misses_blocks_without_an_agent_is_still_down(self):
        program = self.place_version("upgrades/v2", "1.5.3")
        real = program.rename(program.with_name("real"))
        program.write_text(f'#!/bin/sh\n[ "$1" != start ] || sleep 20\nexec {real} "$@"\n')
        program.chmod(0o755)
        self.run_as_anna("reboot", "--now", "--to", "v2")
        self.await_event(type="step", step="start")
        time.sleep(2)
        self.kill_agent(2 * LONG_DEATH_S)
        result = self.check_result(kind="patch", outcome="done")
        self.assertAlmostEqual(result["down_ms"], 21_000, delta=6000)

    def test_a_restart_without_an_agent_is_counted_and_one_of_the_agent_alone_is_not(self):
        self.kill_agent(3)
        self.agent.runs()
        self.net.next_blocks(5, node=1)
        self.assertEqual(self.list_events(type="node"), [])
        self.agent.stop()
        self.agent.start()
        self.await_event(type="node", change="starts", why="recovery")
        self.net.next_blocks(5, node=1)
        self.assertEqual(self.read_history()["totals"]["restarts"], 1)

    def test_a_patch_that_fails_after_its_turn_stays_one_story(self):
        self.place_version("upgrades/v2", "1.5.3-stops-after-20")
        self.run_as_anna("reboot", "--now", "--to", "v2", "--reason", "a fix", "--wait")
        (done,) = self.list_events(type="result", outcome="done")
        failed = self.await_event(type="result", outcome="failed")
        self.await_event(type="incident", change="ends", cause="consensus-failure")
        self.net.next_blocks(3, node=1)
        self.assertEqual((failed["work"], failed["reason"]), (done["work"], "a fix"))
        self.assertEqual((failed["tried"]["name"], failed["to"]["name"]), ("v2", "genesis"))
        self.assertEqual(
            done["missed"] + failed["missed"] + self.count_later_misses(done),
            self.count_missed_blocks(),
        )

    def test_requests_and_refusals_have_their_caller_and_no_secret(self):
        self.place_version("upgrades/v2", "1.5.3")
        self.run_as_anna("hold", "--reason", "see https://anna:hunter2@wiki.example/a")
        self.run_as_anna("rollback", "--reason", "too slow", status=2)
        self.run_as_anna("reboot", "--to", "missing", "--dry-run", status=2)
        self.run_as_anna("reboot")
        self.run_as_anna("reboot", "--to", "v2")
        self.run_as_anna("cancel")
        self.await_event(type="result", kind="restart", outcome="replaced")
        self.await_event(type="result", kind="patch", outcome="cancelled")
        requests = self.list_events(type="request", sudo_user="anna")
        self.assertEqual(
            [one["command"] for one in requests], ["hold", "reboot", "reboot", "cancel"]
        )
        self.assertEqual(requests[0]["reason"], "see https://***@wiki.example/a")
        (refusal,) = self.list_events(type="refusal")
        self.assertEqual((refusal["command"], refusal["reason"]), ("rollback", "too slow"))
        self.assertEqual(self.read_history()["totals"]["restarts"], 0)

    def test_an_announced_upgrade_has_its_caller_and_its_height(self):
        self.place_version("upgrades/v2", "1.5.3")
        self.run_as_anna("upgrade", "prepare", "--name", "v2", "--height", "90000")
        (request,) = self.list_events(type="request", sudo_user="anna")
        self.assertEqual(
            [request[key] for key in ("command", "target", "upgrade_height")],
            ["upgrade prepare", "v2", 90000],
        )
        self.assertEqual(self.list_events(type="refusal"), [])

    def test_a_file_that_cannot_be_written_stops_no_turn_and_loses_nothing(self):
        events = self.agent.dir / "events.jsonl"
        kept = events.read_bytes()
        events.unlink()
        events.mkdir()
        self.run_as_anna("reboot", "--now", "--reason", "a setting", "--wait")
        self.assertIn("a setting", self.run_as_anna("explain"))
        torn = self.agent.dir / "torn"
        torn.write_bytes(kept + b'{"version":1,"ti')
        events.rmdir()
        torn.rename(events)
        self.await_event(type="result", reason="a setting", outcome="done")
        self.assertEqual(len(self.list_events(type="request")), 1)
        self.assertEqual(self.read_history()["skipped_lines"], 1)

    def test_a_full_file_is_renamed_and_still_listed(self):
        events = self.agent.dir / "events.jsonl"
        with events.open("a") as file:
            file.write("x" * (4 << 20) + "\n")
        inode = events.stat().st_ino
        self.run_as_anna("hold")
        self.assertEqual((self.agent.dir / "events.jsonl.1").stat().st_ino, inode)
        self.assertEqual([one["type"] for one in self.list_events()], ["agent", "request"])

    def test_the_time_without_an_agent_is_not_seen_until_its_blocks_are_read(self):
        self.assertEqual(self.read_history()["totals"]["unseen"], [])
        self.agent.kill()
        time.sleep(60)
        self.assertAlmostEqual(self.read_history()["totals"]["unseen_ms"], 65_000, delta=10_000)
        self.agent.start().runs()
        self.agent.asked(lambda: not self.read_history()["totals"]["unseen"], "all are read")
        self.count_missed_blocks()
        self.run_as_anna("reboot", "--now", "--wait")
        self.check_result(kind="restart", without_turn=True, outcome="done")


class Kira(Case):
    def test_turns_outlast_a_kill_and_a_paused_validator_misses_nothing(self):
        with mock.patch.object(test_trial_evidence, "OLD", "v0.4.13"):
            self.start_validator("kira")
        self.place_version("upgrades/v2", "v0.4.14")
        self.run_as_anna("reboot", "--to", "v2", "--reason", "a fix")
        self.await_event(type="step", step="leave")
        self.kill_agent(LONG_DEATH_S)
        good = self.check_result(kind="patch", outcome="done", reason="a fix", sudo_user="anna")
        self.assertEqual((good["missed"], good["to"]["name"]), (0, "v2"))

        self.run_as_anna("pause", "--stop", "--reason", "a new disk", "--expected", "5m", "--wait")
        self.kill_agent(LONG_DEATH_S)
        self.agent.until(lambda status: status.get("state") == "OFFLINE", "it knows the turn")
        self.run_as_anna("unpause", "--wait")
        work = self.check_result(kind="maintenance", outcome="done", reason="a new disk")
        self.assertAlmostEqual(work["down_ms"], LONG_DEATH_S * 1000, delta=5000)


class Upgrade(Case):
    def test_the_restart_that_ends_kiras_upgrade_does_not_take_its_story(self):
        world = self.enterContext(World())
        self.agent = start_single_validator(world, GOOD)
        propose_upgrade(world, GOOD, "--instate")
        time.sleep(SOON_S)
        self.await_event(type="step", kind="upgrade")
        self.kill_agent(3)
        time.sleep(LONG_DEATH_S)
        upgrade = self.await_event(type="result", kind="upgrade", target=GOOD, outcome="done")
        restart = self.await_event(type="result", kind="restart", asked_by="plan")
        story = json.loads(self.run_as_anna("explain", "--json"))["events"]
        self.assertEqual([one for one in story if one["type"] == "result"], [upgrade, restart])
        self.assertIn(upgrade["from"]["sha256"], self.run_as_anna("explain"))

    def test_a_voted_upgrade_outlasts_a_kill(self):
        self.start_validator("dcl", "--empty-blocks", "1s")
        program = self.slow_down_start(self.place_version(f"upgrades/{PLAN}", NEW))
        height = self.schedule_upgrade(40)
        self.await_event(type="step", kind="upgrade")
        self.agent.kill()
        self.stop_others()
        self.start_others(program)
        time.sleep(10)
        self.agent.start()
        result = self.check_result(kind="upgrade", target=PLAN, outcome="done", asked_by="plan")
        self.assertGreater(result["down_ms"], START_S * 1000 / 2)
        self.assertGreaterEqual(result["height"], height)
        self.assertEqual(result["from"]["sha256"], self.hash_version("genesis"))
        self.assertEqual(result["to"]["sha256"], self.hash_version(f"upgrades/{PLAN}"))
