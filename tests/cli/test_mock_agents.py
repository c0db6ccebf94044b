"""Tests what commands make of an agent that is still starting, and `stagger host` of agents in a
group. The agents are mocks."""

import json
import socketserver
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.support.cli_case import Case

Object = dict[str, Any]
MINUTE_MS = 60_000
NOT_READY = {"ok": False, "status": 3, "code": "not-ready", "text": "the agent is not ready"}
RUNNING = {
    "ok": True,
    "stage": "running",
    "state": "IDLE",
    "errand": "none",
    "validator": False,
    "concerns": [],
    "verdict": {},
}


def make_starting_status(waiting_for: str, validator: bool | None = False) -> Object:
    return {
        "ok": True,
        "stage": "reading",
        "waiting_for": waiting_for,
        "progresses": waiting_for.startswith("reading blocks"),
        "state_sentence": "starting",
        "validator": validator,
        "concerns": [],
        "verdict": {},
    }


class MockCase(Case):
    def start_agent(self, answer: Callable[[Object], Object]) -> str:
        """Starts a mock that answers each request so, and returns the path of its configuration."""

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                self.wfile.write(
                    json.dumps(answer(json.loads(self.rfile.readline()))).encode() + b"\n"
                )

        control = Path(f"{len(list(Path().glob('*.conf')))}.control").absolute()
        server = self.enterContext(socketserver.UnixStreamServer(str(control), Handler))
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return str(self.write(control.with_suffix(".conf"), f"[agent]\ncontrol = {control}\n"))


class Start(MockCase):
    def run_during_start(self, waits: list[str], words: str) -> int:
        """Returns the exit status of a command whose agent reports these sentences, and takes
        commands after them."""

        def answer(request: Object) -> Object:
            if request["command"] == "status" and waits:
                return make_starting_status(waits.pop(0))
            return NOT_READY if waits else RUNNING

        return int(self.run_command(f"{words} --config {self.start_agent(answer)}").status)

    def test_a_turn_is_requested_once_the_blocks_are_read(self) -> None:
        for words in ("reboot", "pause --reason disk"):
            self.assertEqual(
                self.run_during_start(["reading blocks", "reading blocks: 1000 of 2000"], words), 0
            )

    def test_nothing_else_is_waited_for(self) -> None:
        self.assertEqual(
            self.run_during_start(
                ["reading blocks", "connection refused", "connection refused"], "reboot"
            ),
            3,
        )
        self.assertEqual(
            self.run_during_start(["reading blocks"] * 1000, "reboot --wait --timeout 100ms"), 3
        )

    def test_a_sentry_is_ok_only_when_it_takes_commands(self) -> None:
        for status, level in (
            (make_starting_status("reading blocks"), 1),
            (make_starting_status("", None), 1),
            (make_starting_status("reading blocks", True), 0),
            (RUNNING, 0),
        ):
            config = self.start_agent(lambda _, status=status: status)
            self.assertEqual(
                self.run_command(f"status --check --config {config}").status, level, status
            )


class HostInGroup(MockCase):
    def pause_host(self, roles: str, options: str = "") -> tuple[str, list[int]]:
        """Pauses a host whose members refuse, and returns the error and the minutes that each pause
        has expected beyond its own.

        `roles` has a letter for each member, v for a validator and s for a sentry; capitals are on
        this host, next to two nodes without a group."""
        minutes: list[int] = []

        def start_member(own: int | None) -> str:
            members = [
                {
                    "url": f"http://node-{i}",
                    "me": i == own,
                    "validator": role in "vV",
                    "state": "healthy",
                }
                for i, role in enumerate(roles)
            ]
            group = (
                None
                if own is None
                else {
                    "keep": 1,
                    "slot_ms": 3 * MINUTE_MS,
                    "trial_ms": 5 * MINUTE_MS,
                    "members": members,
                }
            )

            def answer(request: Object) -> Object:
                if request["command"] != "pause":
                    return {**RUNNING, "group": group}
                minutes.append(request["expected_ms"] // MINUTE_MS - 1)
                return {"ok": False, "status": 2, "code": "busy", "text": "it is busy"}

            return self.start_agent(answer)

        configs = [
            start_member(None),
            start_member(None),
            *(start_member(i) for i, role in enumerate(roles) if role.isupper()),
        ]
        done = self.run_command(
            f"host pause --reason disk --expected 1m {options} {' '.join(configs)}"
        )
        self.assertEqual(done.status, 2, done)
        return done.err, minutes

    def test_the_default_patience_covers_the_group(self) -> None:
        self.assertEqual(self.pause_host("vss")[1], [10])
        self.assertEqual(self.pause_host("vSs")[1], [10 + 9])
        self.assertEqual(self.pause_host("VSs")[1], [10 + 9 + 13 + 9])
        self.assertEqual(self.pause_host("vSs", "--patience 2m")[1], [2])

    def test_nothing_is_paused_if_it_can_never_work(self) -> None:
        for roles, options, words in (
            ("vSS", "", "fewer than group.keep"),
            ("VSs", "--patience 10m", "raise --patience"),
        ):
            error, minutes = self.pause_host(roles, options)
            self.assertIn(words, error)
            self.assertEqual(minutes, [])
