"""The end of a maintenance on a host that can ask no other node whether a spare signs."""

import asyncio
import contextlib

from .history import Period
from .host.host import Host
from .host.node import NODE_SETTINGS
from .host.source import write_peers
from .machine.clock import now
from .network import BASE_PORT
from .recurring import connect_agent_to_proxy
from .slow_steps import LateProxy
from .spare import HOME, prepare_home, start_spare, take_node_down

LATE_S = 4
SIGNS_S = 100  # more than ten blocks


async def unpause_next_to_spare(host: Host, has_spare: bool, seconds: float) -> None:
    """The operator ends a maintenance, and may have forgotten that his spare runs. After so many
    seconds he stops it, and insists. Until then the node's answers are late, so that the agent
    cannot kill it before its first vote."""
    proxy = LateProxy(BASE_PORT + host.network.own_number)
    await connect_agent_to_proxy(host, proxy)
    settings = NODE_SETTINGS.read_text()
    if not await take_node_down(host, "maintenance"):
        return
    prepare_home(host)
    write_peers(HOME, "all")
    with start_spare(host) if has_spare else contextlib.nullcontext():
        await asyncio.sleep(SIGNS_S)
        began_at, proxy.delay_s = now(), LATE_S
        host.history.late_answers.append(late := Period(began_at))
        await host.type("stagger unpause")
        await asyncio.sleep(seconds)
        proxy.delay_s, late.until = 0, now()
    if has_spare:
        host.history.unpauses_next_to_spare.append(Period(began_at, now()))
        await host.type("stagger unpause --force")
    await asyncio.sleep(seconds)
    if NODE_SETTINGS.read_text() != settings:
        host.history.checks_left_behind.append(now())
