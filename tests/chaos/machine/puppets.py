"""Talks to the copies of native/puppet.c. Each copy has a name at the end of its file, which
selects the function that plays it."""

import asyncio
import os
import socket
import struct
from collections.abc import Awaitable, Callable
from pathlib import Path

PUPPET = Path("/opt/chaos/puppet")
SOCKET = "/run/chaos/puppets"
NAME_SIZE = 64


class Puppet:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        peer = struct.unpack(
            "3i",
            writer.get_extra_info("socket").getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12),
        )
        self.pid: int = peer[0]
        self.user: int = peer[1]
        process = Path(f"/proc/{self.pid}")
        self.name = read_name(process / "exe")
        self.binary = Path(os.readlink(process / "exe").removesuffix(" (deleted)"))
        self.arguments = (process / "cmdline").read_text().split("\0")[1:-1]
        self.environment = dict(
            pair.split("=", 1)
            for pair in (process / "environ").read_text().split("\0")
            if "=" in pair
        )

    def tell(self, order: str) -> None:
        if not self.writer.is_closing():
            self.writer.write(order.encode() + b"\n")

    def say(self, text: str) -> None:
        for line in text.splitlines():
            self.tell(f"say {line}")

    async def read_line(self) -> str | None:
        """Returns None when the process is gone."""
        try:
            line = await self.reader.readline()
        except ConnectionError:
            return None
        return line.decode(errors="replace").rstrip("\n") if line else None


# returns the exit status, or None if the process is gone already
Role = Callable[[Puppet], Awaitable[int | None]]


def write_puppet(path: Path, name: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(PUPPET.read_bytes() + name.encode().ljust(NAME_SIZE))
    path.chmod(0o755)


def read_name(path: Path) -> str:
    """A damaged file can be shorter than a name."""
    with path.open("rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - NAME_SIZE))
        return file.read().decode(errors="replace").strip()


class Puppets:
    def __init__(self) -> None:
        self.roles: dict[str, Role] = {}
        self.playing: set[asyncio.Task[object] | None] = set()

    async def listen(self) -> None:
        self.server = await asyncio.start_unix_server(self.play, SOCKET)
        os.chmod(SOCKET, 0o777)

    def add_command(self, name: str, role: Role) -> None:
        self.roles[name] = role
        write_puppet(Path("/usr/local/bin", name), name)

    async def play(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.playing.add(asyncio.current_task())  # the loop keeps only weak references
        try:
            puppet = Puppet(reader, writer)
        except OSError:  # it has been killed already
            writer.close()
            return
        status = await self.roles[puppet.name](puppet)
        if status is not None:
            puppet.tell(f"exit {status}")
        writer.close()
