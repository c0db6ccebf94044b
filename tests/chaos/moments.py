"""Names the moments at which the agent of a host can be killed, and kills it at one of them.

A moment is just before one of its changes of a file, on any disk, or just after the node has
started or begun to stop. The third renaming of something to owner.json is `rename:trial.json:3`.
Such a name outlasts most changes of the program, which a mere count would not.
"""

import asyncio
import contextlib
import os
import re
import signal
import socket
import struct
from collections import Counter
from pathlib import Path

from .history import Event
from .host.host import Host
from .host.node import ACTOR_VARIABLE

SOCKET = "/run/chaos/changes"  # native/preload_moments.c
# An idle agent changes these files every few seconds. Only the first change after each start and
# stop of the node is a moment.
ROUTINE = (".stagger.lock", "signing-state.json")


def mask_name(name: str) -> str:
    """Replaces what differs from run to run in the name of a file."""
    return re.sub(r"\d{4}-\d\d-\d\dT\d{6}Z(-\d+)?", "TIME", name)


def is_typed_command(writer: asyncio.StreamWriter) -> bool:
    pid = struct.unpack(
        "3i", writer.get_extra_info("socket").getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
    )[0]
    return f"{ACTOR_VARIABLE}=" in Path(f"/proc/{pid}/environ").read_text()


class Moments:
    def __init__(self, host: Host, fatal: str) -> None:
        self.host, self.fatal = host, fatal
        self.counts: Counter[str] = Counter()
        self.routine_seen: set[str] = set()

    def pass_moment(self, verb: str, path: str) -> None:
        kind = f"{verb}:{mask_name(Path(path).name)}"
        if kind in self.routine_seen:
            return
        if Path(path).name in ROUTINE:
            self.routine_seen.add(kind)
        self.counts[kind] += 1
        moment = f"{kind}:{self.counts[kind]}"
        self.host.history.moments.append(moment)
        if moment == self.fatal:
            self.host.recorder.note(Event.KILLED_AT_WORK, f"at the moment {moment} ({path})")
            self.host.agent.send(signal.SIGKILL)

    async def take_change(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """The process waits until the connection is closed. A child that works for the agent counts
        as the agent."""
        # it can have died with the agent
        with contextlib.closing(writer), contextlib.suppress(OSError):
            verb, _, path = (await reader.readline()).decode().rstrip("\n").partition(" ")
            if verb and not is_typed_command(writer):
                self.pass_moment(verb, path)

    async def follow_node(self, event: asyncio.Event, verb: str) -> None:
        while True:
            await event.wait()
            self.routine_seen.clear()
            self.pass_moment(verb, "node")


async def kill_agent_at(host: Host, moment: str) -> None:
    """Records all moments from now on. If `moment` is "", the agent is not killed."""
    moments = Moments(host, moment)
    server = await asyncio.start_unix_server(moments.take_change, SOCKET)
    os.chmod(SOCKET, 0o777)
    for work in (
        server.serve_forever(),
        moments.follow_node(host.nodes.started, "start"),
        moments.follow_node(host.nodes.stopping, "stop"),
    ):
        host.processes.start_task(work)
