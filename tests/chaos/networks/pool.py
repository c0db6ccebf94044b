"""Plays pool upgrades of a DCL network in which some hosts are not ready. outlook.py holds the
agents' answer against what happens."""

import asyncio
from collections.abc import Sequence

from ..history import FOREVER, Event, Period
from ..host.behaviours import BEHAVIOURS
from ..host.host import wait_until
from ..machine.clock import now
from ..network import BLOCK_S
from .history import FIRST_SOFTWARE, Upgrade
from .host import NetworkHost

NAME = "v0.4.14"
AHEAD_BLOCKS = 45
LATE_BLOCKS = 6  # before the height, which is less than a turn needs
BUSY_BLOCKS = 27  # before the height, which is enough for a turn while the ledger rests
REST_S = 60  # after which the agents take the ledger for one that rests
PLAN_READ_S = 35


async def lose_peers(host: NetworkHost, upgrade: Upgrade) -> None:
    """Only the node loses its links. Its agent still reaches the others."""
    await asyncio.sleep(PLAN_READ_S)
    host.recorder.note(Event.LINK_CUT)
    host.history.outages.append(outage := Period(now()))
    host.seat.peer.is_cut_off = True
    host.seat.links.update()
    await wait_until(lambda: upgrade.halted_at < FOREVER, FOREVER, every_s=BLOCK_S)
    await asyncio.sleep(10 * BLOCK_S)
    host.seat.links.join(host.seat.peer)
    host.recorder.note(Event.LINK_JOINED)
    outage.until = now()


async def pause_before_busy_ledger(host: NetworkHost, height: int) -> None:
    """The operator asks for a maintenance while the ledger rests. Then blocks come at the pace of
    other people's transactions."""
    chains = host.cluster.chains
    await wait_until(
        lambda: chains.present.height >= height - BUSY_BLOCKS, FOREVER, every_s=BLOCK_S / 2
    )
    with host.cluster.root.enter():
        usual = await chains.set_empty_blocks("100s")
    await asyncio.sleep(REST_S)
    await host.type("stagger pause --stop --expected 20m --reason 'a new disk'")
    await asyncio.sleep(2 * REST_S)
    with host.cluster.root.enter():
        await chains.set_empty_blocks(usual)


async def prepare_host(host: NetworkHost, upgrade: Upgrade, height: int) -> None:
    """DCL.md, "A pool upgrade". A binary that does not know the name is a later build of the old
    release."""
    gap = upgrade.find_gap(host.number)
    software = f"{FIRST_SOFTWARE}.1" if gap == "unknown name" else NAME
    version = host.add_version(software, software, {"behaviour": "good"})
    host.recorder.note(Event.UPGRADE_PLANNED, f"for block {height}")
    host.history.targets[NAME] = version.name
    if gap != "no binary":
        await host.type(f"stagger upgrade prepare --name {NAME} {host.offer(version)}")
    if gap == "dead node":
        host.nodes.fault = BEHAVIOURS["hangs"].behave
        for node in host.nodes.list_running():
            node.panic(RuntimeError("runtime error: out of memory"))
    if gap == "late restart":
        chain = host.cluster.chains.present
        await wait_until(lambda: chain.height >= height - LATE_BLOCKS, FOREVER, every_s=BLOCK_S / 2)
        await host.type("stagger reboot")
    if gap == "no peers":
        host.processes.start_task(lose_peers(host, upgrade))
    if gap == "busy ledger":
        await pause_before_busy_ledger(host, height)


async def upgrade_pool(host: NetworkHost, gaps: Sequence[str]) -> None:
    """To the judge it is a switch, which is due when the chain halts."""
    cluster, history = host.cluster, host.cluster.history
    height = cluster.chains.present.height + AHEAD_BLOCKS
    upgrade = Upgrade("switch", NAME, "good", 1, now(), FOREVER, history.present_chain)
    upgrade.gaps, upgrade.is_scheduled, upgrade.is_of_pool = tuple(gaps), True, True
    history.upgrades.append(upgrade)
    with cluster.root.enter():
        for trustee, words in enumerate(
            (("submit-upgrade", "--height", str(height)), ("approve-upgrade",))
        ):
            if not await host.network.send_as_trustee(trustee, *words, name=NAME):
                upgrade.is_scheduled = False
                return
    await cluster.run_on_all(lambda one: prepare_host(one, upgrade, height))
    await wait_until(lambda: upgrade.halted_at < FOREVER, 4 * AHEAD_BLOCKS * BLOCK_S, BLOCK_S)
    upgrade.due_at = min(upgrade.halted_at, now())
    await asyncio.sleep(10 * BLOCK_S)
