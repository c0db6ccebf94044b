"""Starts processes and tasks, collects their output, and reaps all processes that exit, as process
1 must."""

import asyncio
import contextlib
import os
import signal
import socket
import tty
from collections.abc import Callable, Coroutine, Sequence
from pathlib import Path
from typing import Any

from tests.support.system_calls import spawn_detached

from .clock import add_terminal, settle
from .sandbox import bind

# only a program with the variants of tests/mutations reads it
ENVIRONMENT = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin",
    "HOME": "/root",
    "LANG": "C.UTF-8",
    "STAGGER_VARIANT": os.environ.get("STAGGER_VARIANT", "0"),
}


class Output:
    """A socket or a terminal that processes print to. Each line goes to on_line."""

    def __init__(self, on_line: Callable[[str], None], terminal: bool = False) -> None:
        if terminal:
            self.reader, self.writer = os.openpty()
            tty.setraw(self.writer)
            add_terminal(self.reader)
        else:
            self.reader, self.writer = (end.detach() for end in socket.socketpair())
        os.set_blocking(self.reader, False)
        self.on_line, self.rest = on_line, b""
        asyncio.get_running_loop().add_reader(self.reader, self.read_lines)

    def read_lines(self) -> None:
        with contextlib.suppress(BlockingIOError):
            # a terminal gives it in parts, whose sizes no seed decides
            while more := os.read(self.reader, 1 << 16):
                self.rest += more
        *lines, self.rest = self.rest.split(b"\n")
        for line in lines:
            self.on_line(line.decode(errors="replace"))

    def close(self) -> None:
        self.read_lines()
        asyncio.get_running_loop().remove_reader(self.reader)
        os.close(self.reader)
        os.close(self.writer)


class Process:
    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.status: int | None = None  # below 0: the signal that has killed it
        self.exited = asyncio.Event()

    def send(self, number: int) -> None:
        if self.status is None:
            send_signal(self.pid, number)

    async def wait(self) -> int:
        await self.exited.wait()
        assert self.status is not None
        return self.status

    async def stop(self, grace_s: float) -> None:
        self.send(signal.SIGTERM if grace_s else signal.SIGKILL)
        timer = asyncio.get_running_loop().call_later(grace_s, self.send, signal.SIGKILL)
        await self.wait()
        timer.cancel()


class Processes:
    def __init__(self) -> None:
        self.children: dict[int, Process] = {}
        self.tasks: set[asyncio.Task[Any]] = set()
        # gets the first exception of a task
        self.failure: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        asyncio.get_running_loop().add_signal_handler(signal.SIGCHLD, self.reap)
        asyncio.get_running_loop().set_exception_handler(
            lambda _, context: self.fail(
                context.get("exception") or RuntimeError(context["message"])
            )
        )

    def fail(self, error: BaseException) -> None:
        if not self.failure.done():
            self.failure.set_exception(error)

    def start_task(self, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.finish_task)
        return task

    def finish_task(self, task: asyncio.Task[Any]) -> None:
        self.tasks.discard(task)
        if not task.cancelled() and (error := task.exception()):
            self.fail(error)

    def spawn(
        self,
        words: Sequence[str | Path],
        output: int,
        environment: dict[str, str] | None = None,
        umask: int = 0o022,
        own_session: bool = False,
    ) -> Process:
        """Starts a process in a group of its own. Linux schedules each session separately, so a
        process in another one would neither get the processor that the clock yields, nor keep the
        test's priority."""
        before = os.umask(umask)
        try:
            pid = spawn_detached(words, output, ENVIRONMENT | (environment or {}), own_session)
        finally:
            os.umask(before)
        settle()
        self.children[pid] = Process(pid)
        return self.children[pid]

    async def run(self, words: Sequence[str | Path]) -> str:
        """Runs a command that the harness needs, and returns its output. It is an error of the
        harness if that fails."""
        status, text = await self.try_run(words)
        if status != 0:
            raise RuntimeError(f"{' '.join(map(str, words))}: exit status {status}\n{text}")
        return text

    async def try_run(self, words: Sequence[str | Path]) -> tuple[int, str]:
        lines: list[str] = []
        with contextlib.closing(Output(lines.append)) as output:
            status = await self.spawn(words, output.writer).wait()
        return status, "\n".join(lines)

    def reap(self) -> None:
        with contextlib.suppress(ChildProcessError):
            while (ended := os.waitpid(-1, os.WNOHANG))[0]:
                if process := self.children.pop(ended[0], None):
                    process.status = os.waitstatus_to_exitcode(ended[1])
                    process.exited.set()


def is_alive(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def list_processes() -> list[int]:
    """Returns all processes of the story but the harness itself."""
    assert os.getpid() == 1
    return [int(name) for name in os.listdir("/proc") if name.isdigit() and name != "1"]


def send_signal(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)
    settle()


def show_control_group(pid: int, group: str) -> None:
    """Makes /proc show the process in this control group, from which programs learn who has started
    it."""
    file = Path(f"/run/chaos/cgroup-{pid}")
    file.write_text(f"0::{group}\n")
    bind(file, Path(f"/proc/{pid}/cgroup"))


def read_arguments(pid: int) -> list[str]:
    """Returns none if the process has exited."""
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:-1]
    return []


def list_children(parent: int) -> list[int]:
    children = []
    for pid in list_processes():
        with contextlib.suppress(OSError):
            if int(
                Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1]
            ) == parent and is_alive(pid):
                children.append(pid)
    return children
