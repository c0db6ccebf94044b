"""A proxy before the node's RPC, as an operator has one for TLS. The node keeps signing, whatever
the proxy does."""

import asyncio
import contextlib
import re

from ..network import BASE_PORT, format_url
from .agent import CONFIG

NUMBER = 32
BAD_GATEWAY = b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"


class Proxy:
    """Answers 502 while it fails or the node is down, and holds each answer back for `delay_s`."""

    def __init__(self, node: int) -> None:
        self.port, self.failures, self.delay_s = BASE_PORT + node, 0, 0.0
        self.clients: set[asyncio.StreamWriter] = set()

    async def install(self) -> None:
        """Listens, and names itself in the configuration, for the agent's next start."""
        await asyncio.start_server(self.serve, "127.0.0.1", BASE_PORT + NUMBER)
        settings = re.sub(r"(?m)^node *=.*\n", "", CONFIG.read_text())
        CONFIG.write_text(f"{settings}\n[chain]\nnode = {format_url(NUMBER)}\n")

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            try:
                if self.failures:
                    raise ConnectionRefusedError
                from_node, to_node = await asyncio.open_connection("127.0.0.1", self.port)
            except ConnectionRefusedError:
                await reader.readuntil(b"}")
                writer.write(BAD_GATEWAY)
                return
            self.clients.add(writer)
            await asyncio.gather(self.carry(reader, to_node), self.carry(from_node, writer))
            self.clients.discard(writer)

    async def carry(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 20):
                if self.delay_s and data.startswith(b"HTTP/"):
                    await asyncio.sleep(self.delay_s)
                writer.write(data)

    async def fail(self, seconds: float) -> None:
        self.failures += 1
        for client in self.clients:
            client.close()
        try:
            await asyncio.sleep(seconds)
        finally:
            self.failures -= 1
