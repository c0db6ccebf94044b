"""Tests how `stagger upgrade status` and `status --check` print the answers of a mock agent.

pytest tests/cli/test_upgrade_status.py
"""

import json
import os
import socket
import subprocess
import tempfile
import threading
import unittest
from typing import Any

from tests.support.mock_agents import BRING, answer_in_failed_upgrade, make_validator_row

STAGGER = os.environ.get("STAGGER", "")


class Status(unittest.TestCase):
    def say(self, upgrade: Any, **more: Any) -> list[str]:
        """Returns the lines of `upgrade status` for a mock agent that answers with this upgrade,
        with single blanks between their columns."""
        with (
            tempfile.TemporaryDirectory(prefix="stagger-status-") as folder,
            socket.socket(socket.AF_UNIX) as door,
        ):
            door.bind(f"{folder}/control")
            door.listen()

            def serve_answers() -> None:
                for _ in range(3):  # first for a fresh plan, and whose agent it is
                    line, _ = door.accept()
                    with line, line.makefile("rw") as words:
                        words.readline()
                        words.write(
                            json.dumps({"ok": True, "verdict": {}, "upgrade": upgrade, **more})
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

    def test_a_halt_has_its_command_and_its_roll_call_once(self) -> None:
        told = answer_in_failed_upgrade()
        row = told["checklist"]["rows"][0]
        row["reason"] = "v2 does not work here; bring a binary that works"
        lines = self.say(told["upgrade"], checklist=told["checklist"])
        self.assertEqual(lines[1:], [f"progress stuck {row['reason']}", f"to type {BRING}"])
        row |= {"reason": "v2 waits; call them", "command": None}
        call = {"state": "counted", "back": 55, "lacking": 12, "total": 100, "missing_count": 1}
        call["missing"] = [{"moniker": "bert", "address": "AB" * 20, "power": 45}]
        lines = self.say(told["upgrade"], checklist=told["checklist"], roll_call=call)
        self.assertEqual(lines[1], "progress stuck v2 waits; call them")
        self.assertRegex(lines[3], "missing 45 % bert")

    def test_the_table_of_validators_quotes_failures_and_folds(self) -> None:
        told = answer_in_failed_upgrade()
        rows = [
            make_validator_row("anna\x1b[2J", "undone", call=True, failure="it has crashed"),
            make_validator_row("bert", "not known", running=None, prepared=None, consent="missing"),
            make_validator_row(
                "carl", "ready", prepared="", me=True, unchecked=["sentries"], failure="panic: no"
            ),
            *(make_validator_row(f"well-{number}", "ready", well=True) for number in range(20)),
        ]
        table = {"rows": rows, "count": len(rows), "folded": 20}
        lines = self.say(told["upgrade"], checklist=told["checklist"], validators=table)
        self.assertEqual(
            lines[lines.index("") + 1 :],
            [
                "VALIDATOR VOTE RUNNING PREPARED CONSENT READINESS",
                "! anna?[2J yes v1 v2 given undone",
                "it reports that it has crashed",
                "bert yes not known not known missing not known",
                "carl (you) yes v1 none given ready; not checked: sentries",
                'it reports "panic: no"',
                "and 20 validators that are well; --json lists all",
                "running v1: 20",
                "! needs a call",
            ],
        )

    def test_other_kinds(self) -> None:
        self.assertEqual(self.say(None), ["no upgrade is scheduled"])
        self.assertEqual(
            self.say({"name": "v2", "text": "upgrade v2 comes at height 9"}),
            ["upgrade v2 comes at height 9"],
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
            "verdict": {},
            "validator": True,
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
