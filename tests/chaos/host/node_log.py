"""Keeps the node's output with its times, as the journal and the Docker Engine do."""
import bisect

from ..machine.clock import EPOCH_S, now


class NodeLog:
    def __init__(self) -> None:
        self.lines: list[str] = []
        self.times: list[float] = []

    def append(self, line: str) -> None:
        self.lines.append(line)
        self.times.append(EPOCH_S + now())

    def list_lines(self, since: float = 0) -> list[str]:
        """Returns the lines from that Unix time on."""
        return self.lines[bisect.bisect_left(self.times, since):]
