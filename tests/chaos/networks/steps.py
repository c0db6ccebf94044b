"""What can happen in a network, in addition to the steps of one host. Each step gets the host on
which it happens, or whose operator does it. step_table.py lists them."""

import asyncio
import shutil
from collections.abc import Sequence
from typing import Any

from ..history import FOREVER, Event, Period
from ..host.disks import HOME, format_signing_state
from ..host.driver_command import VERSIONS
from ..host.driver_docker import make_id
from ..host.host import wait_until
from ..machine.clock import EPOCH_S, now
from ..network import BASE_PORT, BLOCK_S, DEVNET, FOLDER, format_url
from ..steps import crash_host, kill_at_work, update_program
from ..votes import SCHEDULING_S
from .cluster import Cluster
from .history import FIRST_SOFTWARE, HALTING_KINDS, Upgrade
from .host import NetworkHost
from .plain import PlainNode

Drawn = dict[str, Any]
ENROLMENT_S = 300  # the least that agents accept
# without a block: an attempt has been given up by then, and the next one has begun
STILL_S = ENROLMENT_S + 150
CONFIRMATION_S = 40  # after the halt, if the operators have not confirmed before
ROLLING_S = 100  # for the turn of each validator
FIRST_TRIAL_S = 330  # for which all but one wait with a rolling upgrade
FINAL_S = 30 * 60  # for which the next plan waits
SPARE_HOME = FOLDER / "spare"
SPARE_NUMBER = 30
ASKING_S = 45  # before the halt
BEHAVIOUR_OF_GAP = {"failed rehearsal": "exits early", "missing handler": "lacks the handler"}
PLAN_OPTIONS = {
    "rolling": ["--instate", "--skip-handler"],
    "switch": ["--instate"],
    "fork": [],
    "fork that keeps the id": [],
}


# --- upgrades ---


async def send_transaction(cluster: Cluster, validator: int, *words: str) -> bool:
    """Sends it through any node that takes it. The validator's agent can have used the same
    sequence number."""
    chain_id = cluster.chains.present.genesis.chain_id
    for peer in [
        peer
        for peer in cluster.links.peers
        if peer.written.startswith("all") and peer.chain == cluster.history.present_chain
    ][:3]:
        status, text = await cluster.processes.try_run(
            [
                DEVNET,
                "tx",
                *words,
                "--wait",
                "--chain",
                "kira",
                "--chain-id",
                chain_id,
                "--node",
                format_url(peer.number),
                "--key-file",
                FOLDER / f"node/{validator}/account.key",
            ]
        )
        if status == 0:
            return True
        cluster.recorder.log("chain", text)
    return False


async def vote_for_plan(
    cluster: Cluster, upgrade: Upgrade, absent: int | None, enrolment_s: int = ENROLMENT_S
) -> bool:
    """Returns whether all but the absent one have voted YES. KIRA's chain can stop for good
    otherwise, which no agent can help."""
    chain_id, number = cluster.chains.present.genesis.chain_id, len(cluster.history.upgrades)
    next_id = f"kira-devnet-{number + 1}" if upgrade.kind == "fork" else chain_id
    # for Docker
    image = ["--resource", f"sekai,node@sha256:{make_id(upgrade.software)},{upgrade.software},"] * (
        upgrade.kind == "rolling"
    )
    if not await send_transaction(
        cluster,
        0,
        "submit-upgrade",
        "--name",
        upgrade.software,
        "--upgrade-time",
        str(int(EPOCH_S + upgrade.due_at)),
        "--old-chain-id",
        chain_id,
        "--new-chain-id",
        next_id,
        "--max-enrolment-duration",
        str(enrolment_s),
        *PLAN_OPTIONS[upgrade.kind],
        *image,
    ):
        return False
    cluster.proposals += 1
    voters = [
        validator
        for validator in range(cluster.layout.validators)
        if validator != absent and not upgrade.find_gap(validator).endswith("vote")
    ]
    votes = await asyncio.gather(
        *(
            send_transaction(
                cluster, voter, "vote", "--proposal", str(cluster.proposals), "--option", "yes"
            )
            for voter in voters
        )
    )
    for host in cluster.hosts:
        if host.is_validator and not dict(zip(voters, votes, strict=True)).get(host.number):
            host.recorder.note(Event.VOTE_MISSED)
    return all(votes)


async def insist(host: NetworkHost, line: str) -> None:
    """The operator repeats what an accident has interrupted."""
    for _ in range(4):
        if (await host.type(line)).status == 0:
            return
        await asyncio.sleep(15)


async def prepare_host(host: NetworkHost, upgrade: Upgrade, version: Drawn) -> None:
    """UPGRADE.md, "The new version"."""
    gap = upgrade.find_gap(host.number)
    version = {"behaviour": BEHAVIOUR_OF_GAP[gap]} if gap in BEHAVIOUR_OF_GAP else version
    software = upgrade.software + ".1" * (gap == "other release")
    new = host.add_version(upgrade.software, software, version)
    host.recorder.note(Event.UPGRADE_PLANNED, f"{upgrade.kind} to {upgrade.software}")
    await wait_until(lambda: host.is_up, FINAL_S)
    option = "" if gap == "no binary" else host.offer(new)
    host.history.targets[upgrade.software] = new.name
    if option:
        await insist(host, f"stagger upgrade prepare --name {upgrade.software} {option}")
    if host.drawn["confirmation"] == "after the halt" and upgrade.kind in HALTING_KINDS:
        await wait_until(
            lambda: upgrade.halted_at < FOREVER, upgrade.due_at + 60 - now(), every_s=BLOCK_S
        )
        await asyncio.sleep(CONFIRMATION_S)
    elif host.drawn["confirmation"] != "none":
        await asyncio.sleep(upgrade.planned_at + SCHEDULING_S + 30 - now())
    if host.drawn["confirmation"] != "none" and gap != "no confirmation":
        await insist(host, "stagger upgrade go")


async def pause_by_hand(cluster: Cluster, upgrade: Upgrade) -> None:
    """An agent would unpause a validator without a vote, so its operator stops that too."""
    for host in cluster.hosts:
        if upgrade.find_gap(host.number) == "paused without a vote":
            await cluster.start_on(host, host.agent.stop())
        if upgrade.find_gap(host.number).startswith("paused"):
            await send_transaction(cluster, host.number, "pause", "--force")


def is_ready_for_plan(cluster: Cluster) -> bool:
    """The previous upgrade is over, and the nodes take transactions again."""
    last = cluster.history.upgrades[-1] if cluster.history.upgrades else None
    if (
        last
        and last.is_scheduled
        and now() < (last.final_at + 120 if last.kind in HALTING_KINDS else last.due_at + 30)
    ):
        return False
    return now() - cluster.chains.present.last_block_at < 2 * BLOCK_S


async def upgrade_network(
    host: NetworkHost,
    kind: str,
    seconds: float,
    version: Drawn,
    bad_build: str,
    votes: bool = True,
    gaps: Sequence[str] = (),
    asks_status: bool = False,
) -> None:
    """It is due in so many seconds after the vote. With `bad_build`, this host's binary behaves so,
    and not as those of the others. With `asks_status`, each operator looks at the upgrade once he
    has prepared it, and shortly before the halt."""
    cluster, history = host.cluster, host.cluster.history
    async with cluster.planning:
        await wait_until(
            lambda: (
                is_ready_for_plan(cluster) or now() - cluster.chains.present.last_block_at > STILL_S
            ),
            FINAL_S,
            every_s=BLOCK_S,
        )
        if not is_ready_for_plan(cluster):
            return
        number, is_rolling = len(history.upgrades) + 1, kind not in HALTING_KINDS
        turns_s = FIRST_TRIAL_S + ROLLING_S * cluster.layout.validators if is_rolling else 0
        due_at = now() + SCHEDULING_S + seconds + turns_s
        era = history.find_era(cluster.find_needed_software()) if is_rolling else number
        software = f"v0.4.{int(FIRST_SOFTWARE.rpartition('.')[2]) + number}"
        upgrade = Upgrade(
            kind, software, version["behaviour"], era, now(), due_at, history.present_chain
        )
        upgrade.gaps = tuple(gaps)
        history.upgrades.append(upgrade)
        with cluster.root.enter():
            await pause_by_hand(cluster, upgrade)
            upgrade.is_scheduled = await vote_for_plan(
                cluster, upgrade, None if votes else host.network.own_number
            )
    if not upgrade.is_scheduled:
        cluster.recorder.log("story", "the plan has not got all votes")
        return
    await cluster.run_on_all(
        lambda one: prepare_host(
            one, upgrade, {"behaviour": bad_build} if bad_build and one is host else version
        )
    )
    for at in (now(), due_at - ASKING_S) if asks_status else ():
        await asyncio.sleep(at - now())
        await cluster.run_on_all(lambda one: insist(one, "stagger upgrade status"))
    await asyncio.sleep(due_at - now())
    if is_rolling:
        upgrade.has_passed = version["behaviour"] == "good"
        await cluster.run_on_all(lambda one: one.note_happening("the time of a rolling upgrade"))


async def propose_too_late(host: NetworkHost, restarts: bool) -> None:
    """A proposal to postpone the plan by a day is still open at the halt, and no one votes on it.
    With `restarts`, the operator asks for a turn once the upgrade is final."""
    cluster, upgrade = host.cluster, host.cluster.history.upgrades[0]
    later = str(int(EPOCH_S + upgrade.due_at + 86400))
    words = ["--name", upgrade.software, "--upgrade-time", later, "--instate"]
    with cluster.root.enter():
        cluster.proposals += await send_transaction(cluster, 0, "submit-upgrade", *words)
    if restarts and await wait_until(lambda: upgrade.final_at < FOREVER, STILL_S, every_s=BLOCK_S):
        await asyncio.sleep(CONFIRMATION_S)
        await host.type("stagger reboot")


async def retry_with_fix(
    host: NetworkHost, behaviour: str, changes: int, others_follow_s: float = 0
) -> None:
    """Unless `others_follow_s` is 0, the other operators bring the fix too, so far apart."""
    cluster = host.cluster
    tasks = [cluster.start_on(host, bring_fix(host, behaviour, changes))]
    for other in (other for other in cluster.hosts if others_follow_s and other is not host):
        await asyncio.sleep(others_follow_s)
        tasks.append(cluster.start_on(other, bring_fix(other, behaviour, 0)))
    await asyncio.gather(*tasks)


async def bring_fix(host: NetworkHost, behaviour: str, changes: int) -> None:
    """KIRA.md, "A fix for a fork without a block". The fix has a version number of its own, and
    behaves so. Unless `changes` is 0, stagger is killed after that many changes of the retry."""
    upgrade, is_scripted = (
        host.cluster.history.find_open_upgrade(),
        host.history.driver == "command",
    )
    if not upgrade:
        return
    upgrade.fix, upgrade.behaviour = f"{upgrade.software}.1", behaviour
    fix = host.add_version(
        upgrade.software if is_scripted else upgrade.fix, upgrade.fix, {"behaviour": behaviour}
    )
    if is_scripted:
        shutil.rmtree(VERSIONS / fix.name, ignore_errors=True)
        host.stage(fix)
    else:
        await insist(
            host,
            f"stagger upgrade prepare --name {upgrade.software} "
            f"{host.offer(fix) or f'--file {host.download(fix)}'}",
        )
    host.history.targets[upgrade.software] = fix.name
    await asyncio.gather(
        insist(host, "stagger upgrade retry"),
        *([kill_at_work(host, changes, False)] if changes else []),
    )


# --- accidents ---


async def cut_link(host: NetworkHost, seconds: float) -> None:
    if host.seat.peer.is_cut_off:
        return
    host.recorder.note(Event.LINK_CUT)
    host.history.outages.append(outage := Period(now()))
    host.seat.links.cut(host.seat.peer, host.root)
    try:
        await asyncio.sleep(seconds)
    finally:
        host.seat.links.join(host.seat.peer)
        host.recorder.note(Event.LINK_JOINED)
        outage.until = now()


async def cut_other_links(host: NetworkHost, seconds: float) -> None:
    """More than a third of the validators lose their links."""
    cluster = host.cluster
    others = [other for other in cluster.hosts if other.is_validator and other is not host][
        -(cluster.layout.validators // 3 + 1) :
    ]
    await asyncio.gather(*(cluster.start_on(other, cut_link(other, seconds)) for other in others))


async def crash_all_hosts(host: NetworkHost, seconds: float) -> None:
    await host.cluster.run_on_all(lambda one: crash_host(one, seconds + 3 * one.number))


async def update_two_hosts(host: NetworkHost) -> None:
    hosts = host.cluster.hosts
    host.agent.update()
    await host.cluster.start_on(other := hosts[hosts.index(host) - 1], update_program(other))


async def reset_node(host: NetworkHost, stops_agent: bool) -> None:
    """Both commands empty the signing state, and `unsafe-reset-all` the data too."""
    async with host.hands:
        if stops_agent:
            await host.agent.stop()
        if await host.stop_node_by_hand() and host.is_up and (HOME / "data").is_dir():
            host.take_inventory()
            host.recorder.note(Event.DATA_REPLACED_BY_HAND, f"({host.drawn['reset']})")
            if host.drawn["reset"] == "unsafe-reset-all":
                host.disks.empty_data()
            host.disks.state_file.write_text(format_signing_state(0))
            host.user.give(host.disks.state_file)
            host.take_inventory()
        await host.start_node_by_hand()
        await host.start_agent()


async def let_spare_sign(host: NetworkHost, seconds: float) -> None:
    """The host crashes, and its operator starts a spare by MOVE.md. It keeps signing after the host
    has booted."""
    cluster, peer = host.cluster, host.seat.peer
    if (
        SPARE_HOME.exists()
        or not host.is_validator
        or host.drawn["signer"] != "local"
        or not peer.chain
        or not host.nodes.list_running()
    ):
        return
    chain, software = peer.chain, host.nodes.list_running()[0].version.software
    SPARE_HOME.mkdir()  # at once, since there is one spare for all hosts
    host.processes.start_task(host.crash_and_boot(90))
    await asyncio.sleep(3)
    shutil.copytree(peer.home, SPARE_HOME, symlinks=True, dirs_exist_ok=True)
    settings = SPARE_HOME / "config/config.toml"
    settings.write_text(
        settings.read_text().replace(f":{BASE_PORT + host.number}", f":{BASE_PORT + SPARE_NUMBER}")
    )
    shift = Period(now(), FOREVER)
    with cluster.root.enter():
        spare = PlainNode(cluster, SPARE_NUMBER, SPARE_HOME)
        spare.start(chain, software)
    host.history.shifts.append(shift)
    host.recorder.log("spare", "starts")
    try:
        await asyncio.sleep(seconds)
    finally:
        spare.kill()
        shift.until = now()
        host.recorder.log("spare", "stops")
