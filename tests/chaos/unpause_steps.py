"""The end of a maintenance with a witness that works or ails, and a boot next to a spare."""

import asyncio
import contextlib
import signal
from collections.abc import Awaitable, Callable

from .history import FOREVER, Period
from .host.behaviours import BEHAVIOURS
from .host.host import Host
from .host.node import NODE_SETTINGS
from .host.outages import record_outage
from .host.source import write_peers
from .machine.clock import now
from .mishaps import afflict_source
from .network import LEADER, format_url
from .spare import HOME, prepare_home, start_spare, take_node_down
from .troubles import kill_node

ALONE_S = 25
SIGNS_S = 100
TEN_BLOCKS_S = 80  # and some more
GIVEN_UP_S = 140  # after which a request without evidence has ended


async def restart_node(host: Host) -> None:
    await host.type("stagger reboot --now --end-maintenance")


async def kill_agent(host: Host) -> None:
    host.agent.send(signal.SIGKILL)


async def boot_host(host: Host) -> None:
    await host.crash_and_boot(20)


DISTURBANCES: dict[str, Callable[[Host], Awaitable[None]]] = {
    "a restart": restart_node,
    "a kill": kill_agent,
    "a boot": boot_host,
}


async def return_validator_for_spare(host: Host) -> None:
    """MOVE.md: on KIRA, the pause has taken the validator out of the set."""
    await host.type(
        f"stagger tx unpause --chain kira --node {format_url(LEADER)} "
        f"--key-file {host.network.own_home}/account.key --wait"
    )


async def unpause_next_to_spare(
    host: Host, has_spare: bool, ailment: str = "", disturbance: str = ""
) -> None:
    """The operator ends a maintenance, and may have forgotten that his spare runs. The witness falls
    ill after ten blocks without the key, and recovers once the spare has stopped. That starts
    nothing until he repeats the command."""
    settings = NODE_SETTINGS.read_text()
    if not await take_node_down(host, "maintenance"):
        return
    await asyncio.sleep(TEN_BLOCKS_S)
    if has_spare or ailment:
        await unpause_in_vain(host, has_spare, ailment, disturbance)
    lacks_witness = host.drawn["others"] == "no"
    unpause = await host.type(f"stagger unpause --wait{' --force' * lacks_witness}")
    assert unpause.status == 0, unpause.output
    assert NODE_SETTINGS.read_text() == settings, "the node's config.toml has changed"


async def unpause_in_vain(host: Host, has_spare: bool, ailment: str, disturbance: str) -> None:
    illness = host.processes.start_task(afflict_source(host, ailment, FOREVER))
    prepare_home(host)
    write_peers(HOME, "all")
    with start_spare(host) if has_spare else contextlib.nullcontext():
        if host.drawn["chain"] == "kira":
            await return_validator_for_spare(host)
        await asyncio.sleep(TEN_BLOCKS_S)
        host.history.unpauses_without_evidence.append(period := Period(now()))
        await host.type("stagger unpause")
        if disturbance:
            await asyncio.sleep(ALONE_S)
            await DISTURBANCES[disturbance](host)
        await asyncio.sleep(GIVEN_UP_S)
    illness.cancel()
    await asyncio.sleep(TEN_BLOCKS_S)
    period.until = now()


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
