"""Troubles that come and go: a part fails for some seconds, works for a few, and fails again. No
single failure has to last long enough for an alert of its own."""

import asyncio
import contextlib
import re
import signal
from collections.abc import Awaitable, Callable

from .history import FOREVER, Recurrence
from .host.agent import CONFIG
from .host.host import Host
from .host.outages import freeze_node
from .machine.clock import now
from .machine.processes import Process, send_signal
from .network import BASE_PORT, BLOCK_S, format_url
from .spare import prepare_home, start_spare, take_node_down
from .troubles import break_node

PROXY_NUMBER = 32
BAD_GATEWAY = b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
# The alerts wait for 15, 30, 45 and 60 seconds. These times lie just before and after each.
DOWNS_S = (12, 18, 27, 33, 42, 48, 57, 66)
Fail = Callable[[float], Awaitable[None]]  # lets the part fail for so many seconds


class Proxy:
    """Stands before the node's RPC, and answers 502 while it fails or the node is down."""

    def __init__(self, port: int) -> None:
        self.port, self.is_failing = port, False
        self.clients: set[asyncio.StreamWriter] = set()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            try:
                if self.is_failing:
                    raise ConnectionRefusedError
                from_node, to_node = await asyncio.open_connection("127.0.0.1", self.port)
            except ConnectionRefusedError:
                await reader.readuntil(b"}")
                writer.write(BAD_GATEWAY)
                return
            self.clients.add(writer)
            await asyncio.gather(self.carry(reader, to_node), self.carry_answers(from_node, writer))
            self.clients.discard(writer)

    @staticmethod
    async def carry(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(writer):
            while data := await reader.read(1 << 16):
                writer.write(data)

    async def carry_answers(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        await self.carry(reader, writer)

    async def fail(self, seconds: float) -> None:
        self.is_failing = True
        for client in self.clients:
            client.close()
        try:
            await asyncio.sleep(seconds)
        finally:
            self.is_failing = False


async def connect_agent_to_proxy(host: Host, proxy: Proxy) -> None:
    await asyncio.start_server(proxy.serve, "127.0.0.1", BASE_PORT + PROXY_NUMBER)
    settings = re.sub(r"(?m)^node *=.*\n", "", CONFIG.read_text())
    CONFIG.write_text(f"{settings}\n[chain]\nnode = {format_url(PROXY_NUMBER)}\n")
    await host.type("systemctl restart stagger")
    await asyncio.sleep(5 * BLOCK_S)


async def put_proxy_before_node(host: Host) -> Fail:
    proxy = Proxy(BASE_PORT + host.network.own_number)
    await connect_agent_to_proxy(host, proxy)
    return proxy.fail


async def freeze_process(process: Process, seconds: float) -> None:
    send_signal(process.pid, signal.SIGSTOP)
    try:
        await asyncio.sleep(seconds)
    finally:
        send_signal(process.pid, signal.SIGCONT)


async def hand_over_to_spare(host: Host, stack: contextlib.ExitStack) -> Fail | None:
    """Begins a maintenance, in which a spare signs until `stack` is closed."""
    if not await take_node_down(host, "maintenance"):
        return None
    prepare_home(host)
    spare = stack.enter_context(start_spare(host))
    await asyncio.sleep(5 * BLOCK_S)
    return lambda seconds: freeze_process(spare, seconds)


async def prepare_part(host: Host, part: str, stack: contextlib.ExitStack) -> Fail | None:
    """Returns how the part fails, or None if the story cannot get there."""
    if part == "spare":
        return await hand_over_to_spare(host, stack)
    if part == "proxy":
        return await put_proxy_before_node(host)
    if part == "signer":
        return host.nodes.signer.stay_away
    if part == "crashes":
        return lambda seconds: break_node(host, "hangs", seconds)
    return lambda seconds: freeze_node(host, seconds)


PARTS = ("stalls", "crashes", "signer", "spare", "proxy")  # the first two are the node's


async def fail_again_and_again(
    host: Host, part: str, down_s: float, up_s: float, seconds: float
) -> None:
    """A spare signs for two more minutes, and then the operator takes the key back."""
    with contextlib.ExitStack() as stack:
        if not (fail := await prepare_part(host, part, stack)):
            return
        recurrence = Recurrence(now(), FOREVER, part)
        host.history.recurrences.append(recurrence)
        while True:
            await fail(down_s)
            if now() >= recurrence.since + seconds:
                break
            await asyncio.sleep(up_s)
        recurrence.until = now()
        if part != "spare":
            return
        await asyncio.sleep(25 * BLOCK_S)
    await asyncio.sleep(BLOCK_S)
    await host.type("stagger unpause --wait")
