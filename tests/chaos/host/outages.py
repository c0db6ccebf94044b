"""Times in which the node's process stays, and takes no part in the chain."""

import asyncio
import contextlib
import signal
from collections.abc import Iterator

from ..history import Event, Period
from ..machine.clock import now
from ..machine.processes import list_children, send_signal
from ..network import FOLDER, read_node_id
from .host import Host, wait_until
from .source import write_peers

OUTDATED_NODE = 6  # the chain continues without it and this host


@contextlib.contextmanager
def record_outage(host: Host) -> Iterator[None]:
    host.history.outages.append(period := Period(now()))
    try:
        yield
    finally:
        period.until = now()


def is_in_outage(host: Host) -> bool:
    return any(period.until > now() for period in host.history.outages)


async def cut_node_off(host: Host, seconds: float) -> None:
    """The node loses its peers. A source that can ail is stuck meanwhile, as one in the same rack
    would be."""
    if is_in_outage(host):
        return
    with record_outage(host):
        host.recorder.note(Event.LINK_CUT)
        write_peers(host.network.own_home, host.network.height)
        try:
            await asyncio.gather(
                asyncio.sleep(seconds),
                *([host.source.suffer("is stuck", seconds)] if host.source else []),
            )
        finally:
            write_peers(host.network.own_home, "all")
            host.recorder.note(Event.LINK_JOINED)


async def cut_off_at_height(host: Host, seconds: float) -> None:
    """From an upgrade's height on, the node's only peer keeps the old version, as a sentry can."""
    network = host.network
    network.separate_node(OUTDATED_NODE)
    if not await wait_until(lambda: network.is_upgraded, 600):
        return
    with record_outage(host):
        host.recorder.note(Event.LINK_CUT)
        network.outdated.add(OUTDATED_NODE)
        peer = read_node_id(FOLDER / f"node/{OUTDATED_NODE}")
        (network.own_home / "peers").write_text(f"{network.upgrade_height}\n{peer}\n")
        try:
            await asyncio.sleep(seconds)
        finally:
            write_peers(network.own_home, "all")
            host.recorder.note(Event.LINK_JOINED)
        await network.kill_nodes((OUTDATED_NODE,))
        network.start_nodes()


async def freeze_node(host: Host, seconds: float) -> None:
    """It ends early if the node is killed."""
    nodes = [] if is_in_outage(host) else host.nodes.list_running()
    pids = [pid for node in nodes for pid in (node.puppet.pid, *list_children(node.puppet.pid))]
    end = now() + seconds
    with record_outage(host):
        host.recorder.log("story", "the node freezes")
        host.history.freezes.append(host.history.outages[-1])
        try:
            for pid in pids:
                send_signal(pid, signal.SIGSTOP)
            while now() < end and any(node in host.nodes.list_running() for node in nodes):
                await asyncio.sleep(3)
        finally:
            for pid in pids:
                send_signal(pid, signal.SIGCONT)
            host.recorder.log("story", "the freeze is over")


OUTAGES = {"cut off": cut_node_off, "frozen": freeze_node}
UPGRADE_OUTAGES = {"cut off at the height": cut_off_at_height}  # only for a story with an upgrade
