"""Troubles that come and go: a part fails for some seconds, works for a few, and fails again. No
single failure has to last long enough for an alert of its own."""

import asyncio
import contextlib
import signal
from collections.abc import Awaitable, Callable

from .history import FOREVER, Recurrence
from .host.host import Host
from .host.outages import freeze_node
from .host.proxy import Proxy
from .machine.clock import now
from .machine.processes import Process, send_signal
from .network import BLOCK_S
from .spare import has_spare, prepare_home, start_spare, take_node_down
from .troubles import break_node

# The alerts wait for 15, 30, 45 and 60 seconds. These times lie just before and after each.
DOWNS_S = (12, 18, 27, 33, 42, 48, 57, 66)
Fail = Callable[[float], Awaitable[None]]  # lets the part fail for so many seconds


async def provide_proxy(host: Host) -> Proxy:
    """Returns the host's proxy. A host without one gets one, which takes a restart of the agent."""
    if not host.proxy:
        host.proxy = Proxy(host.network.own_number)
        await host.proxy.install()
        await host.type("systemctl restart stagger")
        await asyncio.sleep(5 * BLOCK_S)
    return host.proxy


async def fail_proxy(host: Host, seconds: float) -> None:
    proxy = await provide_proxy(host)
    host.history.recurrences.append(failure := Recurrence(now(), FOREVER, "proxy"))
    try:
        await proxy.fail(seconds)
    finally:
        failure.until = now()


async def freeze_process(process: Process, seconds: float) -> None:
    send_signal(process.pid, signal.SIGSTOP)
    try:
        await asyncio.sleep(seconds)
    finally:
        send_signal(process.pid, signal.SIGCONT)


async def hand_over_to_spare(host: Host, stack: contextlib.ExitStack) -> Fail | None:
    """Begins a maintenance, in which a spare signs until `stack` is closed."""
    if not await take_node_down(host, "maintenance") or has_spare(host):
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
        return (await provide_proxy(host)).fail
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
