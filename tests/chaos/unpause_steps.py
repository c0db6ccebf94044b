"""The end of a maintenance on a host that can ask no other node whether a spare signs, and a
boot next to a spare."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable

from .history import Period
from .host.behaviours import BEHAVIOURS
from .host.host import Host
from .host.node import NODE_SETTINGS
from .host.outages import record_outage
from .host.source import write_peers
from .machine.clock import now
from .network import BASE_PORT, format_url
from .recurring import connect_agent_to_proxy
from .slow_steps import LateProxy
from .spare import HOME, prepare_home, start_spare, take_node_down
from .troubles import kill_node

LATE_S = 4
ALONE_S = 25
SIGNS_S = 100  # more than ten blocks


async def restart_node(host: Host) -> None:
    await host.type("stagger reboot --now")


async def boot_host(host: Host) -> None:
    await host.crash_and_boot(20)


DISTURBANCES: dict[str, Callable[[Host], Awaitable[None]]] = {
    "a restart": restart_node,
    "a kill": kill_node,
    "a boot": boot_host,
}


async def return_validator_for_spare(host: Host) -> None:
    """MOVE.md: on KIRA, the pause has taken the validator out of the set."""
    await host.type(
        f"stagger tx unpause --chain kira --node {format_url(1)} "
        f"--key-file {host.network.own_home}/account.key --wait"
    )


async def unpause_without_peers(host: Host, disturbance: str) -> None:
    """The node gets its peers only after the disturbance has started it again."""
    with record_outage(host):
        write_peers(host.network.own_home, host.disks.read_signing_state()[0] - 1)
        await host.type("stagger unpause")
        await asyncio.sleep(ALONE_S)
        await DISTURBANCES[disturbance](host)
        await asyncio.sleep(ALONE_S)
        write_peers(host.network.own_home, "all")


async def unpause_next_to_spare(
    host: Host, has_spare: bool, seconds: float, disturbance: str = ""
) -> None:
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
        if host.drawn["chain"] == "kira":
            await return_validator_for_spare(host)
        await asyncio.sleep(SIGNS_S)
        began_at = now()
        if disturbance:
            await unpause_without_peers(host, disturbance)
        proxy.delay_s = LATE_S
        host.history.late_answers.append(late := Period(now()))
        if not disturbance:
            await host.type("stagger unpause")
        await asyncio.sleep(seconds)
        proxy.delay_s, late.until = 0, now()
    if has_spare:
        host.history.unpauses_next_to_spare.append(Period(began_at, now()))
        await host.type("stagger unpause --force")
    await asyncio.sleep(seconds)
    if NODE_SETTINGS.read_text() != settings:
        host.history.checks_left_behind.append(now())


async def boot_crashing_node_next_to_spare(host: Host) -> None:
    """The node exits at each start, so a spare takes over. The operator repairs the host, and boots
    it."""
    with record_outage(host):
        host.nodes.fault = BEHAVIOURS["exits early"].behave
        await kill_node(host)
        await asyncio.sleep(ALONE_S)
        prepare_home(host)
        write_peers(HOME, "all")
        with start_spare(host):
            await asyncio.sleep(SIGNS_S)
            host.nodes.fault = None
            await boot_host(host)
            await asyncio.sleep(ALONE_S)
