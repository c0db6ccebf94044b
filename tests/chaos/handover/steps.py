"""The steps of these stories. step_table.py lists them."""

import asyncio
import contextlib
import signal
from collections.abc import Iterator
from pathlib import Path

from ..history import Actor, Event, HandOver
from ..host.host import Host, wait_until
from ..host.node import Node, Panic
from ..machine.clock import now
from ..slow_steps import answer_late
from ..spare import prepare_home, start_spare
from .host import OLD_UNIT, HandOverHost

OPTIONS = ("--start", "--give-back")
# A command calls systemctl before and after each of its steps, and then only waits.
KILLED_CALLS = range(2, 27, 2)
JOB = Path("/etc/cron.d/snapshot")
SLOW_S = 200
HANG_S = 7200
SIGNATURE_S = 60
SPARE_S = 90
TRIAL_S = 900


@contextlib.contextmanager
def cause_trouble(host: HandOverHost, option: str, trouble: str) -> Iterator[None]:
    """The trouble only meets the service that is to get the node."""
    receiver = Actor.STAGGER if option == "--start" else Actor.OLD_UNIT

    async def behave(node: Node) -> None:
        if node.run.by == receiver and trouble == "the node exits":
            raise Panic("open /opt/secret: permission denied")
        if node.run.by == receiver and trouble == "the node is slow":
            await asyncio.sleep(SLOW_S)
        if node.run.by == receiver and trouble == "the node hangs":
            await asyncio.sleep(HANG_S)
        node.serve()

    host.nodes.fault = behave
    if trouble == "the agent fails":
        host.agent.service.spawn = host.spawn_failing_agent
    try:
        yield
    finally:
        host.nodes.fault, host.agent.service.spawn = None, host.agent.spawn


@contextlib.contextmanager
def kill_at_call(host: HandOverHost, number: int, whole_host: bool) -> Iterator[None]:
    """Kills the command at its call of systemctl with this number. It makes such a call before and
    after each of its steps."""
    calls = 0

    async def count_call() -> None:
        nonlocal calls
        calls += 1
        if calls == number and whole_host:
            host.processes.start_task(host.crash_and_boot(20))
            await asyncio.sleep(0)
        elif calls == number:
            for command in host.running_commands:
                command.send(signal.SIGKILL)

    host.systemd.on_call = count_call
    try:
        yield
    finally:
        host.systemd.on_call = None


async def type_option(host: HandOverHost, option: str, expects: str) -> int | None:
    """Types the command, and records which services are left after it."""
    was_signing = any(block.signed for block in host.history.blocks[-3:])
    command = await host.type(f"stagger setup {option}")
    units = list(host.systemd.units.values())
    host.history.handovers.append(
        HandOver(
            command,
            expects,
            active=[unit.name for unit in units if unit.is_active],
            at_boot=[unit.name for unit in units if unit.starts_at_boot],
            refuses_stop=bool(host.old_unit and "RefuseManualStop=yes" in host.old_unit.bar),
            was_signing=was_signing,
        )
    )
    if command.status != -signal.SIGKILL:
        host.history.handovers[-1].signs = await host.wait_for_signature(SIGNATURE_S)
    return command.status


def is_move(host: HandOverHost, option: str) -> bool:
    """Returns whether `setup` with this option takes the node from one service to the other."""
    return host.driver.agent_runs_node and host.agent_unit.is_active == (option == "--give-back")


async def prepare_move(host: HandOverHost, option: str) -> None:
    """Gives the node to the service from which this option takes it, unless that has it."""
    if not is_move(host, option):
        await type_option(host, OPTIONS[option == "--start"], "done")


async def hand_over_hanging_node(host: Host) -> None:
    assert isinstance(host, HandOverHost)
    await prepare_move(host, "--start")
    await hand_over(host, "--start", "the node hangs", 0, False)


async def hand_over_next_to_job(host: Host) -> None:
    """Types `setup --start` while a nightly job stops the old unit, and then again with `--yes`."""
    assert isinstance(host, HandOverHost)
    await prepare_move(host, "--start")
    JOB.parent.mkdir(exist_ok=True)
    JOB.write_text(f"0 3 * * * root systemctl stop {OLD_UNIT}; mv data old\n")
    await type_option(host, "--start", "refused")
    await type_option(host, "--start --yes", "done")


async def hand_over(host: Host, option: str, trouble: str, kill_at: int, whole_host: bool) -> None:
    """Types the command, and once more if it was killed. A boot forgets that the node has worked,
    so the trouble ends with one. A command that moves no node meets no trouble."""
    assert isinstance(host, HandOverHost)
    trouble = trouble if is_move(host, option) else "none"
    expects = "undone" if trouble in ("the node exits", "the agent fails") else "done"
    if trouble == "others are down":
        async with host.network.cause_shortage():
            await asyncio.sleep(SIGNATURE_S)
            await type_option(host, option, "refused")
        await asyncio.sleep(SIGNATURE_S)
    if trouble == "its answers come late":
        late = host.processes.start_task(answer_late(host, 40, 3 * SIGNATURE_S, "nothing"))
        await asyncio.sleep(SIGNATURE_S)
        await type_option(host, option, "refused")
        await late
    if trouble == "the node hangs":
        expects, host.patience_s = "given up", HANG_S // 2
    with cause_trouble(host, option, trouble):
        with kill_at_call(host, kill_at, whole_host):
            status = await type_option(host, option, expects)
        if status == -signal.SIGKILL and not whole_host:
            await type_option(host, option, "any" if expects == "undone" else expects)
    if status == -signal.SIGKILL and whole_host:
        await wait_until(lambda: host.is_up, 60)
        await asyncio.sleep(SIGNATURE_S)
        await type_option(host, option, "done")


async def give_back_after_restart(host: HandOverHost) -> None:
    """No status shows the trial of a plain restart, so the refusal has to say how long to wait.
    This waits that long, for the story's next step."""
    if (await host.type("stagger reboot --wait")).status != 0:
        return
    await type_option(host, "--give-back", "refused")
    said = host.history.handovers[-1].command.output
    assert "when it has worked for five minutes" in said, said
    await asyncio.sleep(5 * 60 + SIGNATURE_S)


async def give_back_during_work(host: Host, work: str) -> None:
    """The way back is refused during the work, even without an agent."""
    assert isinstance(host, HandOverHost)
    await prepare_move(host, "--give-back")
    is_patch = work == "a patch"
    target = host.stage(host.create_version({"behaviour": "good"})) if is_patch else ""
    request = f"reboot --now --to {target}" if is_patch else "pause --force --reason work"
    if (await host.type(f"stagger {request} --wait")).status != 0:
        return
    await type_option(host, "--give-back", "refused")
    await host.agent.stop()
    await type_option(host, "--give-back", "refused")
    await type_option(host, "--start", "done")
    if not is_patch:
        await host.type("stagger unpause --wait")
    end = now() + TRIAL_S
    while now() < end and (await host.agent.ask_status() or {}).get("trial"):
        await asyncio.sleep(15)
    if is_patch:
        await give_back_after_restart(host)


async def hand_over_next_to_spare(host: Host, option: str) -> None:
    """Whatever has run the node is stopped with it, and a spare has signed since."""
    assert isinstance(host, HandOverHost)
    await prepare_move(host, option)
    for unit in host.systemd.units.values():
        await unit.service.stop()
    host.recorder.note(Event.NODE_STOPPED_BY_HAND)
    await host.driver.stop_by_hand()
    prepare_home(host)
    with start_spare(host):
        await asyncio.sleep(SPARE_S)
        await type_option(host, option, "refused")
