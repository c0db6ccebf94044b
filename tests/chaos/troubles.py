"""Steps in which the operator's work meets a node that is in trouble. steps.py lists them."""

import asyncio
import signal

from .history import Actor, Event, Period
from .host.behaviours import BEHAVIOURS
from .host.host import Host
from .host.node import NODE_SETTINGS, TYPO
from .host.outages import record_outage
from .machine.clock import now
from .machine.processes import Output, send_signal, show_control_group

FAULTS = ("exits early", "hangs", "signs nothing")
OLD_UNIT = "/system.slice/cosmovisor.service"


async def kill_node(host: Host) -> None:
    for node in host.nodes.list_running():
        host.recorder.note(Event.NODE_KILLED)
        send_signal(node.puppet.pid, signal.SIGKILL)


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


async def start_old_unit(host: Host, seconds: float) -> None:
    """During a maintenance, a unit that the driver does not know runs the node for a while."""
    paused = await host.type("stagger pause --reason work --expected 5m --wait")
    if paused.status != 0 or not await host.stop_node_by_hand():
        return
    host.recorder.note(Event.NODE_STOPPED_FOR_MAINTENANCE)
    await asyncio.sleep(20)
    output = Output(lambda _: None)
    node = host.driver.spawn_node(host.driver.find_binary(), Actor.OLD_UNIT, output.writer)
    show_control_group(node.pid, OLD_UNIT)
    await asyncio.sleep(seconds)
    host.recorder.note(Event.NODE_STOPPED_BY_HAND)
    await node.stop(30)
    await asyncio.sleep(20)
    await host.start_node_by_hand()
    await host.type("stagger unpause --wait")


async def mistype_settings(host: Host, seconds: float) -> None:
    """For so many seconds config.toml has a mistake, which a running node does not notice."""
    host.recorder.note(Event.SETTINGS_EDITED_BY_HAND)
    host.history.typos.append(period := Period(now()))
    NODE_SETTINGS.write_text(TYPO + NODE_SETTINGS.read_text())
    try:
        await asyncio.sleep(seconds)
    finally:
        host.recorder.note(Event.SETTINGS_EDITED_BY_HAND)
        NODE_SETTINGS.write_text(NODE_SETTINGS.read_text().replace(TYPO, ""))
        period.until = now()


async def stop_two_others(host: Host, seconds: float) -> None:
    async with host.network.cause_shortage():
        await asyncio.sleep(seconds)
