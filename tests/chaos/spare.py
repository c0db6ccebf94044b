"""A spare with the validator's key takes over while the host's node is down. It is a devnet node
with a separate home and port.

After a crash or in a maintenance the operator stops the spare when the host's node starts, and the
judge is left to say whether that start was stagger's fault (judge/key.py). After an outage or a
freeze he does not notice that the node is back, and both run.
"""

import asyncio
import contextlib
import signal
from collections.abc import Iterator
from pathlib import Path

from .history import FOREVER, Event, Period
from .host.host import Host, wait_until
from .host.outages import OUTAGES, is_in_outage
from .host.source import copy_home, write_peers
from .machine.clock import now
from .machine.processes import Process
from .network import DEVNET, FOLDER

HOME = Path("/run/spare")
NUMBER = 30
NOTICE_S = 30  # until the operator has seen an outage
AWAY_S = 120


def prepare_home(host: Host) -> None:
    """MOVE.md: the spare gets the key and the latest signing state."""
    copy_home(host.network.own_number, HOME, NUMBER)
    if host.drawn["link"] == "can fail":
        write_peers(HOME, "all")
    host.user.give_tree(HOME)


def has_spare(host: Host) -> bool:
    return any(shift.until == FOREVER for shift in host.history.shifts)


def is_serving(host: Host) -> bool:
    return any(node.is_serving for node in host.nodes.list_running())


def is_taken_back(host: Host, since: float) -> bool:
    """Returns whether the host's node is about to sign, or the operator has confirmed that the
    spare is gone."""
    released = [
        command
        for command in host.history.find_commands(since, FOREVER, "unpause", "reboot")
        if command.status == 0
    ]
    return bool(released) or is_serving(host)


@contextlib.contextmanager
def start_spare(host: Host) -> Iterator[Process]:
    """Runs the spare, and kills it afterwards."""
    network = host.network
    shift = Period(now(), FOREVER)
    host.history.shifts.append(shift)
    host.recorder.log("spare", "starts")
    words = [
        DEVNET,
        "devnet",
        "program-main",
        str(FOLDER),
        network.software,
        "start",
        "--home",
        str(HOME),
    ]
    process = host.processes.spawn(host.user.launch(words), network.node_log)
    try:
        yield process
    finally:
        process.send(signal.SIGKILL)
        shift.until = now()
        host.recorder.log("spare", "stops")


async def sign_for(host: Host, seconds: float, yields: bool = True, is_new: bool = True) -> None:
    """There is one spare, so this does nothing while that runs."""
    if has_spare(host):
        return
    if is_new:
        prepare_home(host)
    with start_spare(host) as process:
        await wait_until(lambda: yields and is_serving(host), seconds)
    await process.wait()


async def take_node_down(host: Host, cause: str) -> bool:
    """Returns whether it is down."""
    if cause == "maintenance":
        stop = "" if host.drawn["chain"] == "cosmos" else " --stop"
        if (
            await host.type(f"stagger pause --force{stop} --reason spare --expected 10m --wait")
        ).status != 0 or not await host.stop_node_by_hand():
            return False
        host.recorder.note(Event.NODE_STOPPED_FOR_MAINTENANCE)
    else:
        host.processes.start_task(host.crash_and_boot(90))
    await asyncio.sleep(3)
    return not host.nodes.list_running()


async def let_spare_sign(host: Host, cause: str, seconds: float, restarts: bool) -> None:
    """If the spare restarts, it is away for two minutes in the middle."""
    began_at = now()
    if has_spare(host) or not await take_node_down(host, cause):
        return
    await sign_for(host, seconds)
    if restarts:
        await asyncio.sleep(AWAY_S)
        if not is_taken_back(host, began_at):
            await sign_for(host, seconds, is_new=False)


async def start_spare_when_down(host: Host, notice_s: float, seconds: float) -> None:
    """The operator starts the spare `notice_s` after his node has gone down, whatever the reason."""
    if await wait_until(lambda: not is_serving(host), AWAY_S):
        await asyncio.sleep(notice_s)
        if not is_serving(host):
            await sign_for(host, seconds)


async def fail_over(host: Host, outage: str, seconds: float, overlap_s: float) -> None:
    """The outage lasts so many seconds, and the spare keeps signing for a while after it."""
    if has_spare(host) or not is_serving(host) or is_in_outage(host):
        return

    async def take_over() -> None:
        await asyncio.sleep(NOTICE_S)
        if is_in_outage(host) or not is_serving(host):
            await sign_for(host, seconds - NOTICE_S + overlap_s, yields=False)

    await asyncio.gather(OUTAGES[outage](host, seconds), take_over())
