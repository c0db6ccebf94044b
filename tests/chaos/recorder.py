"""Writes the history of the story that this process runs."""

from collections.abc import Callable

from .history import Event, History
from .machine.clock import now


class Recorder:
    def __init__(self) -> None:
        self.history = History()
        self.on_line: Callable[[], None] = lambda: None

    def log(self, who: str, text: str) -> None:
        self.history.lines.append((now(), who, text))
        self.on_line()

    def note(self, event: Event, detail: str = "") -> None:
        self.history.events.append((now(), event))
        self.log("story", f"{event.name.lower().replace('_', ' ')} {detail}".strip())
