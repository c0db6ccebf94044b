"""Tests the checklist that `stagger upgrade status` builds from the answer of an agent of 0.5.0:
what the node lacks, which validators are not ready, and whether the agents could roll the network
back.

    pytest tests/cli/test_upgrade_status.py
"""

import json
import os
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from typing import Any

from tests.support.mock_agents import answer_in_failed_upgrade, check_failed_upgrade_is_told_once

STAGGER = os.environ.get("STAGGER", "")
DUE = time.strftime("%Y-%m-%dT%H:%M:00.000Z", time.gmtime(time.time() + 7800))


def make_upgrade_status(agents: int, ready: int, total: int = 7, **more: Any) -> dict[str, Any]:
    """Returns an agent's `upgrade` object for `total` validators, of which `agents` have an agent
    and `ready` are ready."""
    missing = [
        {"moniker": f"v{i}\x1b[2J", "address": "AB" * 20, "agent": i < agents}
        for i in range(ready, total)
    ]
    return {
        "name": "v2",
        "height": None,
        "program": "ready",
        "stands": False,
        "text": "all in one line",
        "state": "READY",
        "time": DUE,
        "left_ms": 7200000,
        "asks": False,
        "needs": None,
        "sha256": "ab" * 32,
        "verified": True,
        "services": None,
        "missing": missing,
        "power": {"total": total, "needed": 2 * total // 3 + 1, "agents": agents, "ready": ready},
        **more,
    }


class Status(unittest.TestCase):
    def say(self, upgrade: Any, plan: Any = None, **more: Any) -> list[str]:
        """Returns the lines of `upgrade status` for a mock agent that answers with this upgrade and
        plan, with single blanks between their columns."""
        with (
            tempfile.TemporaryDirectory(prefix="stagger-status-") as folder,
            socket.socket(socket.AF_UNIX) as door,
        ):
            door.bind(f"{folder}/control")
            door.listen()

            def serve_answers() -> None:
                for _ in range(2):  # the command first asks whose agent it is
                    line, _ = door.accept()
                    with line, line.makefile("rw") as words:
                        words.readline()
                        words.write(
                            json.dumps({"ok": True, "upgrade": upgrade, "plan": plan, **more})
                            + "\n"
                        )

            agent = threading.Thread(target=serve_answers, daemon=True)
            agent.start()
            done = subprocess.run(
                [STAGGER, "upgrade", "status", "--control", f"{folder}/control"],
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                timeout=30,
                check=False,
            )
            agent.join()
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertNotIn("\x1b", done.stdout)
        return [" ".join(line.split()) for line in done.stdout.splitlines()]

    def test_who_is_ready(self) -> None:
        lines = self.say(
            make_upgrade_status(200, 170, 263), {"voted_yes": True, "upgrade_time": DUE}
        )
        self.assertEqual(lines[0], f"upgrade v2, in about 2 h ({DUE[11:16]} UTC)")
        self.assertIn("network waits 170 of 263 validators are ready, and 176 are needed", lines)
        self.assertIn("vote ok YES", lines)
        self.assertIn("binary ok it is in place, and runs here", lines)
        (names,) = (line for line in lines if line.startswith("not there yet: v170"))
        self.assertEqual(names.count("?[2J"), 40)
        self.assertTrue(names.endswith(" and 53 more"), names)

    def test_the_way_back(self) -> None:
        for agents, words in {
            4: "needs agents for 1 more of the validators",
            5: "only if every agent is running",
            7: "even without 2 of the agents",
        }.items():
            (line,) = (
                line for line in self.say(make_upgrade_status(agents, 4)) if "fallback" in line
            )
            self.assertIn(words, line)

    def test_what_is_missing(self) -> None:
        lines = self.say(
            make_upgrade_status(
                7,
                6,
                state="PREPARING",
                program="absent",
                needs="no program: do this",
                sha256=None,
                asks=True,
                services="interx, frontend",
            ),
            {"voted_yes": False, "upgrade_time": DUE},
        )
        for line in (
            "binary missing no program: do this",
            "services by hand you install these yourself: interx, frontend",
            "confirmation missing the upgrade does not start here without it",
            "to type stagger upgrade go",
        ):
            self.assertIn(line, lines)
        self.assertTrue(any("not YES" in line for line in lines), lines)
        self.assertTrue(
            any(
                "confirms it" in line
                for line in self.say(make_upgrade_status(7, 7, verified=False))
            )
        )

    def test_what_is_beside(self) -> None:
        def make_service_entry(state: str, text: str | None) -> dict[str, Any]:
            return {
                "id": "interx",
                "version": "v2\x1b",
                "way": "container x",
                "state": state,
                "text": text,
            }

        lines = self.say(
            make_upgrade_status(
                7,
                7,
                beside=[
                    make_service_entry("waits", None),
                    make_service_entry("waits", "No such container: x"),
                    make_service_entry("installed", None),
                ],
            )
        )
        for line in (
            "interx v2?, by container x: is installed with the node, or in a turn before",
            "interx v2?, by container x: No such container: x",
            "interx v2?, by container x: installed",
        ):
            self.assertIn(line, lines)

    def test_who_has_another_program(self) -> None:
        def make_binary_entry(digest: str, ours: bool, *names: str) -> dict[str, Any]:
            return {
                "sha256": digest * 16,
                "power": len(names),
                "count": len(names),
                "ours": ours,
                "validators": [{"moniker": name, "address": "AB" * 20} for name in names],
            }

        most, few = (
            make_binary_entry("AA", True, "v1", "v2", "v3"),
            make_binary_entry("BB", False, "v4\x1b[2J", ""),
        )
        for stands in (False, True):
            lines = self.say(make_upgrade_status(7, 7, stands=stands, programs=[most, few]))
            (line,) = (line for line in lines if "a different binary" in line)
            self.assertIn(
                f"2 have a different binary, sha256 {'BB' * 16}...: v4?[2J, {'AB' * 20}", line
            )
        lines = self.say(
            make_upgrade_status(7, 7, programs=[{**most, "ours": False}, {**few, "ours": True}])
        )
        self.assertTrue(any("most others have a different one" in line for line in lines), lines)
        self.assertFalse(
            any(
                "a different binary" in line
                for line in self.say(make_upgrade_status(7, 7, programs=[most]))
            )
        )

    def test_the_trial(self) -> None:
        trial = make_upgrade_status(
            7,
            7,
            state="ENROLLED",
            stands=True,
            proof=161,
            power={"total": 7, "needed": 5, "enrolled": 6},
            waits_ms=1740000,
            waits_until="2026-12-24T18:30:00Z",
        )
        self.assertEqual(
            self.say(trial),
            [
                "upgrade v2, in progress",
                "progress on trial all in one line",
                "network ok 6 of 7 validators see new blocks, and 5 are needed",
                (
                    "waits for blocks until 2026-12-24T18:30:00Z (about 29 min); "
                    "after that, this attempt can be abandoned"
                ),
            ],
        )
        self.assertEqual(len(self.say({**trial, "waits_ms": None, "waits_until": None})), 3)

    def test_a_halt_has_its_command_and_its_roll_call_once(self) -> None:
        told = answer_in_failed_upgrade()
        lines = self.say(told["upgrade"], checklist=told["checklist"])
        check_failed_upgrade_is_told_once("\n".join(lines))
        reason = "v2 waits: 55 % of the voting power is back, and 12 % is lacking; missing: bert"
        told["checklist"]["rows"][0] |= {"reason": f"{reason}; call them", "command": None}
        call = {"state": "counted", "back": 55, "lacking": 12, "total": 100, "missing_count": 1}
        call["missing"] = [{"moniker": "bert", "address": "AB" * 20, "power": 45}]
        lines = self.say(told["upgrade"], checklist=told["checklist"], roll_call=call)
        self.assertEqual(lines[1], "progress stuck v2 waits; call them")
        self.assertRegex(lines[3], "missing 45 % bert")

    def test_other_kinds(self) -> None:
        self.assertEqual(self.say(None), ["no upgrade is scheduled"])
        self.assertEqual(
            self.say({"name": "v2", "text": "upgrade v2 comes at height 9"}),
            ["upgrade v2 comes at height 9"],
        )
        final = make_upgrade_status(7, 7, stands=True, state="PROVEN")
        self.assertEqual(self.say(final), ["upgrade v2", "progress over all in one line"])
        self.assertEqual(
            self.say({**final, "transactions": "refused until block 61"})[2:],
            ["transfers closed refused until block 61"],
        )

    def test_a_cosmos_chain_names_whom_to_call(self) -> None:
        sums = {"total": 40, "needed": 27, "ready": 10, "not_ready": 20, "text": "25 % is ready"}
        late = {"not_ready_count": 2, "not_ready_validators": [{"moniker": "bert", "power": 15}]}
        upgrade = {"name": "v2", "height": 9, "program": "ready", "readiness": sums | late}
        self.assertEqual(
            self.say(upgrade)[2:],
            ["network not ready 25 % is ready", "not ready: bert (37.5 %) and 1 more"],
        )

    @unittest.skipIf(os.geteuid(), "only root can work in the folder of another")
    def test_run_leaves_the_folder_of_the_service(self) -> None:
        """It becomes the folder's user, so it writes nothing that the service could not read. The
        signer prints as whom it runs."""
        with tempfile.TemporaryDirectory(prefix="stagger-status-") as folder:
            os.chown(folder, 65534, -1)
            done = subprocess.run(
                [
                    STAGGER,
                    "upgrade",
                    "run",
                    "--dir",
                    folder,
                    "--runtime",
                    "process",
                    "--signer",
                    "sh -c 'id -u >&2; false'",
                ],
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                timeout=30,
                check=False,
            )
            self.assertEqual((done.returncode, os.listdir(folder)), (1, []))
            self.assertEqual(done.stderr.splitlines()[0], "65534", done.stderr)


class Check(unittest.TestCase):
    def check(self, answer_is: dict[str, Any]) -> tuple[int, str]:
        """Returns the exit status and output of `stagger status --check` for a mock agent that
        gives this answer."""
        with (
            tempfile.TemporaryDirectory(prefix="stagger-status-") as folder,
            socket.socket(socket.AF_UNIX) as door,
        ):
            door.bind(f"{folder}/control")
            door.listen()

            def serve_answer() -> None:
                line, _ = door.accept()
                with line:
                    line.sendall(json.dumps(answer_is).encode() + b"\n")

            agent = threading.Thread(target=serve_answer, daemon=True)
            agent.start()
            done = subprocess.run(
                [STAGGER, "status", "--check", "--control", f"{folder}/control"],
                capture_output=True,
                text=True,
                timeout=30,
                check=False,
            )
            agent.join()
        return done.returncode, done.stdout

    def test_who_is_refused_knows_nothing(self) -> None:
        """The result is UNKNOWN if the agent refuses the request because too many commands are
        waiting."""
        refusal = {
            "ok": False,
            "status": 1,
            "code": "too-many",
            "text": "32 commands are already waiting for the agent; end some of them",
        }
        self.assertEqual(self.check(refusal), (3, f"UNKNOWN: {refusal['text']}\n"))

    def test_counts_and_power_are_not_mixed(self) -> None:
        status = {
            "ok": True,
            "concerns": [],
            "headline": "well",
            "head": 8,
            "members": 4,
            "live": 3,
            "draw": {"by_power": True, "members": 1000, "live": 900, "floor": 667},
        }
        self.assertEqual(
            self.check(status),
            (0, "OK: well; 3 of 4 live | live=3;;0:;0;4 live_power=900;;667:;0;1000 height=8\n"),
        )

    def test_an_agent_without_concerns(self) -> None:
        """An agent of an earlier release reports no concerns, and keeps running until it is
        restarted."""
        well = {
            "ok": True,
            "stage": "running",
            "state": "IDLE",
            "state_sentence": "no turn is under way",
            "errand": "none",
            "head": 8000,
            "block_ms": 6000,
            "expected_ms": 300000,
            "members": 100,
            "live": 99,
            "in_set": True,
            "signing": True,
            "still": False,
            "draw": {"floor": 67, "by_power": False},
            "down": [],
            "warnings": [],
            "funded": True,
            "plan": None,
            "upgrade": None,
        }
        away = {"state": "OFFLINE", "errand": "reboot", "in_set": False, "signing": False}
        numbers = "; 99 of 100 live | live=99;;67:;0;100 height=8000\n"
        for more, status, line in (
            ({}, 0, "OK: no turn is under way"),
            (
                {"in_set": False, "signing": False},
                2,
                "CRITICAL: out of the set, and no turn is in progress",
            ),
            ({"signing": False}, 2, "CRITICAL: in the set, but not signing"),
            ({**away, "down": [{"me": True, "since": 7950}]}, 0, "OK: no turn is under way"),
            (
                {**away, "down": [{"me": True, "since": 7800}]},
                2,
                "CRITICAL: out of the set for much longer than the work should take",
            ),
            (
                {"journal": {"trouble": "no room"}, "funded": False},
                2,
                "CRITICAL: the journal cannot be written",
            ),
            (
                {"gave_up": True, "warnings": ["gossip | is off"]},
                1,
                "WARNING: the last work was abandoned; gossip / is off",
            ),
            (
                {"plan": {"voted_yes": False}},
                1,
                "WARNING: an upgrade comes, and this validator has not voted YES",
            ),
        ):
            self.assertEqual(self.check({**well, **more}), (status, line + numbers))
