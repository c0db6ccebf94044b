"""A disk that is full for a while. The node's consensus fails at its next write, and it keeps
answering until it is restarted."""

import asyncio
import signal

from ..history import FOREVER, Event
from ..machine.clock import now
from ..machine.processes import list_children, send_signal
from .disks import HOME
from .host import Host
from .node import Node


async def break_consensus(node: Node) -> None:
    """Replaces the devnet node with one that executes no further block."""
    node.run.failed_at = now()
    for child in list_children(node.puppet.pid):
        send_signal(child, signal.SIGTERM)
    await asyncio.sleep(0.02)
    node.puppet.say(
        f'ERR CONSENSUS FAILURE!!! err="write {HOME}/data/cs.wal/wal: '
        'no space left on device" module=consensus'
    )
    node.serve(f"-stops-after-{max(1, node.mark.height - node.find_executed_upgrade())}")


async def fill_disk_for(host: Host, seconds: float) -> None:
    """A node that has stopped at a height writes nothing, and so does not notice."""
    host.recorder.note(Event.DISK_FULL)
    for node in host.nodes.list_running():
        is_writing = (
            node.is_serving
            and not node.run.panic
            and node.run.last_block + 1 >= host.network.height
        )
        if (
            is_writing
            and not host.network.is_upgrade_near
            and node.run.failed_at == node.run.asked_to_stop_at == FOREVER
        ):
            await break_consensus(node)
    await asyncio.sleep(1)
    host.disks.limit_room(host.disks.find_data_disk(), 0)
    try:
        await asyncio.sleep(seconds)
    finally:
        host.make_room()
