"""Proposals on KIRA, and the rolling plan of a story with one host that is cancelled or
replaced."""

import asyncio
import hashlib

from .history import Event, Version
from .host.driver_docker import make_id
from .host.host import Host
from .machine.clock import EPOCH_S, now
from .network import DEVNET, FOLDER, VALIDATORS, format_url

SCHEDULING_S = 70  # from a proposal until it takes effect
READ_S = 20  # until an agent has read that
DUE_S = 4 * 3600  # so the plan's time never comes
FIRST_PLAN, SECOND_PLAN = "v0.4.14", "v0.4.15"
SEND_TRIES = 3  # the agent can have used the same sequence number


async def send_as(host: Host, validator: int, *words: str) -> bool:
    for _ in range(SEND_TRIES):
        status, text = await host.processes.try_run(
            [
                DEVNET,
                "tx",
                *words,
                "--wait",
                "--chain",
                "kira",
                "--node",
                format_url(2),
                "--key-file",
                FOLDER / f"node/{validator}/account.key",
            ]
        )
        if status == 0:
            return True
        host.recorder.log("chain", text)
    return False


async def pass_proposal(host: Host, number: int, *words: str) -> bool:
    """Returns whether all have voted YES, when that has taken effect."""
    ends_at = now() + SCHEDULING_S + READ_S
    if host.network.halts or not await send_as(host, 1, *words):
        return False
    votes = await asyncio.gather(
        *(
            send_as(host, one, "vote", "--proposal", str(number), "--option", "yes")
            for one in range(VALIDATORS)
        )
    )
    if not votes[host.network.own_number]:
        host.recorder.note(Event.VOTE_MISSED)
    await asyncio.sleep(ends_at - now())
    return all(votes)


async def plan_version(host: Host, number: int, name: str, version: Version) -> bool:
    """The plan names the version's image, or the checksum of its binary."""
    if host.history.driver == "docker":
        resource = f"sekai,node@sha256:{make_id(version.name)},{name},"
    else:
        resource = (
            f"sekai,,{name},{hashlib.sha256(host.download(version).read_bytes()).hexdigest()}"
        )
    host.recorder.note(Event.UPGRADE_PLANNED, f"{name}, with {version.name}")
    return await pass_proposal(
        host,
        number,
        "submit-upgrade",
        "--name",
        name,
        "--upgrade-time",
        str(int(EPOCH_S + now() + DUE_S)),
        "--instate",
        "--skip-handler",
        "--resource",
        resource,
    )


async def accept_plan(host: Host, name: str, version: Version) -> None:
    if option := host.offer(version):
        await host.type(f"stagger upgrade prepare --name {name} {option}")
    host.history.targets[name] = version.name
    await host.type("stagger upgrade go")


async def withdraw_plan(host: Host, way: str, holds: bool, seconds: float) -> None:
    """The operator hears of the new plan so many seconds after the vote. A script finds a version
    by the plan's name, so that changes for it."""
    async with host.planning:
        if FIRST_PLAN in host.history.versions:
            return
        first = host.add_version(FIRST_PLAN, FIRST_PLAN, {"behaviour": "good"})
    if not await plan_version(host, 1, FIRST_PLAN, first):
        return
    if holds:
        await host.type("stagger hold")
    await accept_plan(host, FIRST_PLAN, first)
    name = (
        FIRST_PLAN
        if way == "fixed" and host.history.driver in ("process", "docker")
        else SECOND_PLAN
    )
    second = (
        None if way == "cancelled" else host.add_version(SECOND_PLAN, name, {"behaviour": "good"})
    )
    if await (
        plan_version(host, 2, name, second)
        if second
        else pass_proposal(host, 2, "cancel-upgrade", "--name", FIRST_PLAN)
    ):
        host.history.withdrawals[first.name] = now()
        host.recorder.log("chain", f"the plan is {way}")
    await asyncio.sleep(30)
    if holds:
        await host.type("stagger unhold")
    await asyncio.sleep(seconds)
    if second:
        await accept_plan(host, name, second)
