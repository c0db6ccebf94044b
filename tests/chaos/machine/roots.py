"""Gives each host of a story a root folder of its own, so that all have the same paths, sockets and
commands.

A task belongs to the root in which it was created, and the harness enters that root before each of
the task's steps. So the code of one host runs unchanged next to others, and the processes that it
starts inherit the root.
"""

import contextlib
import contextvars
import os
import shutil
from asyncio import Handle, TimerHandle
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from .clock import CLOCK_FILE, ClockLoop
from .sandbox import bind, build_root

HOSTS = Path("/hosts")
HOST_MARK = "run/chaos/host"  # native/preload_hosts.c
PROGRAMS = (Path("/opt/chaos"), Path("/usr/local/bin"))


class Root:
    present: Root | None = None  # the one that the harness is in

    def __init__(self, path: Path) -> None:
        self.path = path
        self.folder = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        self.device = os.fstat(self.folder).st_dev

    def move_in(self) -> None:
        if Root.present is not self:
            os.fchdir(self.folder)
            os.chroot(".")
            Root.present = self

    @contextlib.contextmanager
    def enter(self) -> Iterator[None]:
        """The block, and all tasks that it starts, run in this root. It can wait."""
        before = TASK_ROOT.get()
        TASK_ROOT.set(self)
        self.move_in()
        try:
            yield
        finally:
            TASK_ROOT.set(before)
            before.move_in()

    def has_process(self, pid: int) -> bool:
        try:
            return os.stat(f"/proc/{pid}/root").st_dev == self.device
        except OSError:
            return False


TASK_ROOT: contextvars.ContextVar[Root] = contextvars.ContextVar("root")


def create_root(number: int, shared: tuple[Path, ...]) -> Root:
    """Creates a host's root from within the story's own. `shared` are the folders that all can
    write."""
    path = HOSTS / str(number)
    build_root(path, {str(file): file for folder in PROGRAMS for file in folder.iterdir()}, None)
    for folder in (*shared, Path(CLOCK_FILE)):
        bind(folder, path / folder.relative_to("/"))
    shutil.copy("/etc/ld.so.preload", path / "etc")
    (path / HOST_MARK).write_text(f"{number}\n")
    return Root(path)


def call_in_root(callback: Callable[..., object], *arguments: object) -> None:
    TASK_ROOT.get().move_in()
    callback(*arguments)


class RootLoop(ClockLoop):
    """Calls everything in the root of the task that has asked for it."""

    def run_until_complete(self, future: Any) -> Any:
        story_root = Root(Path("/"))
        TASK_ROOT.set(story_root)
        try:
            return super().run_until_complete(future)
        finally:
            story_root.move_in()

    def call_soon(self, callback: Any, *arguments: Any, context: Any = None) -> Handle:  # type: ignore[override]
        return super().call_soon(call_in_root, callback, *arguments, context=context)

    def call_at(  # type: ignore[override]
        self, when: float, callback: Any, *arguments: Any, context: Any = None
    ) -> TimerHandle:
        return super().call_at(when, call_in_root, callback, *arguments, context=context)

    def add_reader(self, fd: Any, callback: Any, *arguments: Any) -> None:  # type: ignore[override]
        super().add_reader(fd, call_in_root, callback, *arguments)
