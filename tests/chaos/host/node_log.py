"""Keeps the node's output with its times, as the journal and the Docker Engine do."""

import bisect
from pathlib import Path

from ..machine.clock import EPOCH_S, now


class NodeLog:
    def __init__(self) -> None:
        self.lines: list[str] = []
        self.times: list[float] = []
        self.file: Path | None = None

    def copy_to(self, file: Path) -> None:
        """Writes all further lines to a file too, as supervisord does."""
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
        self.file = file

    def append(self, line: str) -> None:
        self.lines.append(line)
        self.times.append(EPOCH_S + now())
        if self.file:
            with self.file.open("a") as file:
                file.write(f"{line.rstrip()}\n")

    def delete(self) -> None:
        self.lines.clear()
        self.times.clear()
        if self.file:
            self.file.unlink(missing_ok=True)

    def list_lines(self, since: float = 0) -> list[str]:
        """Returns the lines from that Unix time on."""
        return self.lines[bisect.bisect_left(self.times, since) :]
