"""Steps in which the operator's work meets a node that is in trouble. step_table.py lists them."""

import asyncio
import signal

from .history import Actor, Event, Period
from .host.behaviours import BEHAVIOURS
from .host.host import Host
from .host.node import NODE_SETTINGS, TYPO, Panic
from .host.outages import record_outage
from .machine.clock import now
from .machine.processes import Output, send_signal, show_control_group

OLD_UNIT = "/system.slice/cosmovisor.service"


async def kill_node(host: Host) -> None:
    for node in host.nodes.list_running():
        host.recorder.note(Event.NODE_KILLED)
        send_signal(node.puppet.pid, signal.SIGKILL)


async def let_node_panic(host: Host) -> None:
    for node in host.nodes.list_running():
        host.recorder.note(Event.NODE_KILLED)
        node.panic(Panic("concurrent map writes"))


async def break_node(host: Host, fault: str, seconds: float) -> None:
    """The node dies. For so many seconds no restart helps, because every version has this fault."""
    with record_outage(host):
        host.nodes.fault = BEHAVIOURS[fault].behave
        try:
            await kill_node(host)
            await asyncio.sleep(seconds)
        finally:
            host.nodes.fault = None
            await kill_node(host)


async def run_in_old_unit(host: Host, seconds: float) -> None:
    output = Output(lambda _: None)
    node = host.driver.spawn_node(host.driver.find_binary(), Actor.OLD_UNIT, output.writer)
    show_control_group(node.pid, OLD_UNIT)
    try:
        await asyncio.sleep(seconds)
    finally:
        host.recorder.note(Event.NODE_STOPPED_BY_HAND)
        await node.stop(30)


async def start_old_unit(host: Host, seconds: float) -> None:
    """During a maintenance, a unit that the driver does not know runs the node for a while."""
    async with host.hands:
        paused = await host.type("stagger pause --reason work --expected 5m --wait")
        if paused.status != 0 or not await host.stop_node_by_hand():
            return
        host.recorder.note(Event.NODE_STOPPED_FOR_MAINTENANCE)
        await asyncio.sleep(20)
        if host.is_up and host.driver.find_installed() and not host.nodes.list_running():
            await run_in_old_unit(host, seconds)
            await asyncio.sleep(20)
        await host.start_node_by_hand()
    await host.type("stagger unpause --wait")


async def mistype_settings(host: Host, seconds: float) -> None:
    """For so many seconds config.toml has a mistake, which a running node does not notice."""
    if TYPO in NODE_SETTINGS.read_text():
        return
    host.history.typos.append(period := Period(now()))
    host.edit_node_settings(TYPO + NODE_SETTINGS.read_text(), NODE_SETTINGS)
    try:
        await asyncio.sleep(seconds)
    finally:
        host.edit_node_settings(NODE_SETTINGS.read_text().replace(TYPO, ""), NODE_SETTINGS)
        period.until = now()


async def stop_two_others(host: Host, seconds: float) -> None:
    async with host.network.cause_shortage():
        await asyncio.sleep(seconds)
