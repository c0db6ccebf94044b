"""Shows how far a run is: as one line that is overwritten on a terminal, and as a line a minute in
a log."""

import time
from collections.abc import Callable
from typing import TextIO

LOG_EVERY_S = 60
ERASE_LINE = "\r\x1b[K"


def format_duration(seconds: float) -> str:
    minutes = round(seconds / 60)
    if seconds < 60:
        return f"{seconds:.0f} s"
    return f"{minutes} min" if minutes < 60 else f"{minutes // 60} h {minutes % 60:02} min"


class Progress:
    def __init__(self, stream: TextIO, read_clock: Callable[[], float] = time.monotonic) -> None:
        self.stream, self.read_clock = stream, read_clock
        self.total = self.done = self.earlier = self.failed = 0
        self.began_at = self.logged_at = 0.0

    def begin(self, total: int, earlier: int, failed: int) -> None:
        """earlier: how many stories an earlier run has played. They say nothing about this run's
        pace."""
        self.total, self.done, self.earlier, self.failed = total, earlier, earlier, failed
        self.began_at = self.logged_at = self.read_clock()
        self.show()

    def count_story(self, has_failed: bool) -> None:
        self.done, self.failed = self.done + 1, self.failed + has_failed
        self.show()

    def format_line(self) -> str:
        line = f"{self.done} of {self.total} stories done, {self.failed} failed"
        if self.earlier < self.done < self.total:
            each_s = (self.read_clock() - self.began_at) / (self.done - self.earlier)
            line += f", about {format_duration(each_s * (self.total - self.done))} left"
        return line

    def show(self) -> None:
        if self.stream.isatty():
            print(ERASE_LINE + self.format_line(), end="", file=self.stream, flush=True)
        elif self.read_clock() - self.logged_at >= LOG_EVERY_S:
            self.logged_at = self.read_clock()
            print(self.format_line(), file=self.stream, flush=True)

    def erase(self) -> None:
        """Makes room on a terminal for other output."""
        if self.stream.isatty():
            print(ERASE_LINE, end="", file=self.stream, flush=True)
