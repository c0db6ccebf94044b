"""Follows `stagger upgrade status --node URL --watch` for tests of the roll call."""

from __future__ import annotations

import json
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

from tests.support.agent_case import CLEAN
from tests.support.net import PATIENCE_S, STAGGER, dies_with_me, poll

Status = dict[str, Any]


def list_missing(status: Status) -> list[str] | None:
    """Returns the monikers of the missing validators in their order, or None if the status has no
    counted roll call."""
    call = status.get("roll_call") or {}
    return [who["moniker"] for who in call["missing"]] if call.get("state") == "counted" else None


def get_state(status: Status) -> str | None:
    return (status.get("roll_call") or {}).get("state")


def run_status(url: str, *words: str) -> str:
    """Returns the output of a single `upgrade status --node`, which has to succeed."""
    done = subprocess.run(
        [STAGGER, "upgrade", "status", "--node", url, *words],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        env=CLEAN,
        timeout=PATIENCE_S,
        check=False,
    )
    assert done.returncode == 0, done
    return done.stdout


class Onlooker:
    """Runs the command with --json, and keeps each status with the monotonic time at which it
    came."""

    def __init__(self, *urls: str) -> None:
        self.words = [
            STAGGER,
            "upgrade",
            "status",
            "--watch",
            "--json",
            *(word for url in urls for word in ("--node", url)),
        ]
        self.seen: list[tuple[float, Status]] = []

    def __enter__(self) -> Onlooker:  # noqa: PYI034
        self.process = subprocess.Popen(
            self.words,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            env=CLEAN,
            preexec_fn=dies_with_me,  # noqa: PLW1509
        )
        self.reader = threading.Thread(target=self.read_lines)
        self.reader.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.reader.join()
        self.process.communicate()

    def read_lines(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            if line.endswith("\n"):
                self.seen.append((time.monotonic(), json.loads(line)))

    def until(self, condition: Callable[[Status], object], what: str) -> Status:
        """Waits until the latest status meets the condition, and returns it."""
        try:
            status: Status = poll(
                lambda: next((one for _, one in self.seen[-1:] if condition(one)), None), what
            )
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.seen[-1:]}") from None
        return status

    def find_first_time(self, condition: Callable[[Status], object]) -> float:
        """Returns when the first status came that meets the condition."""
        return next(at for at, status in self.seen if condition(status))
