"""Runs the agent as node/stagger.service does, or in a terminal, and asks for its status."""

import asyncio
import json
import os
import random
import re
import shlex
import signal
from pathlib import Path
from typing import Any

from ..history import Actor, Event, Period, Status
from ..machine.clock import now
from ..machine.processes import (
    Output,
    Process,
    Processes,
    list_children,
    read_arguments,
    show_control_group,
)
from ..machine.sandbox import bind
from ..recorder import Recorder
from .disks import AGENT_DIR
from .node import pulse
from .supervisor import Service

STAGGER = "/usr/local/bin/stagger"
NEXT_STAGGER = "/opt/chaos/next-stagger"  # only in a story that updates it
CONFIG = Path("/etc/stagger/agent.conf")
DROP_INS = Path("/etc/systemd/system/stagger.service.d")
RESTART_S = 2
NOTICE_S = 30  # until the operator starts it again in his terminal
ANSWER_S = 13
CRASHES = (signal.SIGSEGV, signal.SIGABRT, signal.SIGBUS, signal.SIGILL, signal.SIGFPE)


def read_unit_environment() -> dict[str, str]:
    lines = [
        line
        for file in sorted(DROP_INS.glob("*.conf"))
        for line in file.read_text().splitlines()
        if line.startswith("Environment=")
    ]
    return dict(
        pair.split("=", 1)
        for line in lines
        for pair in shlex.split(line.removeprefix("Environment="))
    )


class Agent:
    def __init__(self, processes: Processes, recorder: Recorder, in_terminal: bool) -> None:
        self.processes, self.recorder, self.in_terminal = processes, recorder, in_terminal
        self.journal: list[str] = []
        self.has_spoken = asyncio.Event()  # is set for an instant
        self.output = Output(self.record_line, terminal=in_terminal)
        self.service = Service(processes, self.spawn, NOTICE_S if in_terminal else RESTART_S)
        self.service.on_change = self.note_exit

    def record_line(self, line: str) -> None:
        self.journal.append(line)
        # what the node prints
        if not re.search(r"Z INF block \d+: |^$|goroutine|main\.main|main\.go", line):
            self.recorder.log("agent", line)
            pulse(self.has_spoken)

    def spawn(self, _: Actor) -> Process:
        self.recorder.log("story", "the agent starts")
        self.recorder.history.agent_runs.append(Period(now()))
        words = [STAGGER, "run", "--config", str(CONFIG)]
        if self.in_terminal:
            return self.processes.spawn(words, self.output.writer, {"TERM": "xterm"})
        stream = os.fstat(self.output.writer)
        environment = {
            "JOURNAL_STREAM": f"{stream.st_dev}:{stream.st_ino}",
            "INVOCATION_ID": random.randbytes(16).hex(),
            "STATE_DIRECTORY": str(AGENT_DIR),
            **read_unit_environment(),
        }
        process = self.processes.spawn(words, self.output.writer, environment, umask=0o077)
        show_control_group(process.pid, "/system.slice/stagger.service")
        return process

    def note_exit(self) -> None:
        for period in self.recorder.history.agent_runs[-1:] if not self.service.process else []:
            period.until = min(period.until, now())
        if self.service.process or not self.service.wanted:
            return
        status = self.service.exit_status
        self.recorder.log("story", f"the agent has exited with {status}")
        if -status in CRASHES:
            self.recorder.note(Event.AGENT_CRASHED, signal.Signals(-status).name)
        if status == -signal.SIGKILL:
            self.recorder.note(Event.AGENT_KILLED)
        if self.in_terminal:
            self.recorder.note(Event.AGENT_KEPT_DOWN)

    def has_started_node(self) -> bool:
        """Returns whether a node is its child. That process exists a moment before the harness
        hears of it."""
        process = self.service.process
        return bool(
            process
            and any(read_arguments(child)[:1] == ["start"] for child in list_children(process.pid))
        )

    def start(self) -> None:
        self.service.start(Actor.OPERATOR)

    async def stop(self) -> None:
        self.recorder.note(Event.AGENT_KEPT_DOWN)
        await self.service.stop(90)

    def send(self, number: int) -> None:
        if self.service.process:
            self.service.process.send(number)

    def update(self) -> None:
        """Replaces the program, and kills the agent wherever it is. Its unit starts the new one."""
        bind(Path(NEXT_STAGGER), Path(STAGGER))
        self.recorder.log("story", "stagger is updated")
        self.send(signal.SIGKILL)

    async def read_status(self, patience_s: float) -> dict[str, Any] | None:
        """Asks on the agent's socket, which costs a fraction of starting `stagger status --json`
        and gives the same object."""
        try:
            reader, writer = await asyncio.open_unix_connection(
                AGENT_DIR / "control", limit=1 << 20
            )
        except OSError:
            return None
        try:
            writer.write(b'{"command":"status"}\n')
            answer: dict[str, Any] = json.loads(
                await asyncio.wait_for(reader.readline(), patience_s)
            )
        except OSError, ValueError:
            return None
        finally:
            writer.close()
        return answer if "concerns" in answer else None

    async def ask_status(self) -> dict[str, Any] | None:
        """Also puts the answer into the history."""
        started_at = self.service.started_at
        if not (answer := await self.read_status(ANSWER_S)):
            return None
        statuses = self.recorder.history.statuses
        if not statuses or summarize(statuses[-1].answer) != summarize(answer):
            self.recorder.log("status", f"{answer.get('state')}: {answer.get('headline')}")
            for concern in answer["concerns"]:
                self.recorder.log(
                    "status",
                    f"    {concern['level']}: {concern['text']} -> {concern.get('remedy')}",
                )
        statuses.append(Status(now(), started_at, answer, dict(self.recorder.history.targets)))
        return answer

    async def replay_journal(self) -> None:
        """Puts into the history why `stagger replay` has not come to the agent's decisions, if
        so."""
        status, text = await self.processes.try_run(
            ["/bin/sh", "-c", f"exec {STAGGER} replay {AGENT_DIR} >/dev/null"]
        )
        if status != 0 and (AGENT_DIR / "journal").exists():
            self.recorder.history.replay_fault = f"status {status}: {text}"


def summarize(answer: dict[str, Any]) -> object:
    """Returns what has to change for a status to be logged again."""
    return answer.get("state"), [
        (concern["kind"], concern["level"], concern.get("remedy")) for concern in answer["concerns"]
    ]
