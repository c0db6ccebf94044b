"""What can happen in a story: the operator's actions, and accidents. To add one, write a function
and list it in STEPS.

Each step runs as a task of its own, so that later steps fall into the middle of it. Its arguments
are drawn from its choices.
"""

import asyncio
import re
import signal
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from typing import Any

from . import (
    catching_up,
    height_steps,
    idle_steps,
    mishaps,
    pace_steps,
    pages,
    recurring,
    slow_steps,
    troubles,
)
from .ending import follow_advice, repair_by_hand
from .handover import copies
from .handover import steps as handover
from .history import FOREVER, Actor, Event, Version
from .host.agent import CONFIG
from .host.driver_process import TREE
from .host.full_disk import fill_disk_for
from .host.hooks import HEALTH, HOOKS
from .host.host import Host, wait_until
from .host.node import APP_SETTINGS, Panic
from .host.outages import OUTAGES
from .machine.processes import Output
from .moments import kill_agent_at
from .network import UPGRADE_NAME, VOTING
from .skip import follow_skip
from .spare import fail_over, let_spare_sign
from .undo import TASKS, compare_dry_runs, roll_back, type_rollback
from .unpause_steps import boot_crashing_node_next_to_spare, unpause_next_to_spare
from .votes import withdraw_plan

Drawn = dict[str, Any]
COMMANDS = (
    "reboot",
    "reboot --expected 1m",
    "reboot --expected 1m --wait",
    "reboot --end-maintenance",
    "reboot --cancel",
    "cancel",
    "cancel",
    "cancel --restore",
    "unpause",
    "unpause --wait",
    "hold",
    "unhold",
    "backup tidy",
    "backup list",
    "backup make",
    "backup restore latest",
    "backup abandon",
    "signing-state restore",
    "upgrade go",
    "explain",
    "status",
)
# after one of them, the operator no longer trusts that the node stays down
ENDING_COMMANDS = ("unpause", "reboot", "cancel")
AGENT_SETTINGS = (
    "[limits]\nretry = 20s\n",
    "[agent]\nexpected = 2m\n",
    "[agent]\nlog = unusual\n",
    "[chain]\ntimeout = 5s\n",
    "[limits]\nretyr = 20s\n",
)


# --- the operator ---


async def install_version(
    host: Host, version: Drawn, options: str, in_place: bool, twice: bool
) -> None:
    new = host.create_version(version)
    current = (TREE / "current").resolve()
    if in_place and host.driver.agent_runs_node and current.parent.name == "upgrades":
        target = current.name
        line = f"stagger upgrade prepare --name {target} --file {host.download(new)}"
        command = await host.type(line)
        if command.status == 0 or command.placed:  # a kill can come after the file is in place
            host.history.targets[target] = new.name
        if command.status != 0:
            return
    else:
        target = host.stage(new)
    await asyncio.gather(
        *(host.type(f"stagger reboot --to {target} {options}".strip()) for _ in range(1 + twice))
    )


async def install_earlier_version(host: Host, back: int) -> None:
    targets = list(host.history.targets)
    await host.type(f"stagger reboot --to {targets[max(0, len(targets) - 1 - back)]} --expected 1m")


async def type_command(host: Host, command: str, twice: bool) -> None:
    for _ in range(1 + twice):
        await host.type(f"stagger {command}")


async def type_what_status_shows(host: Host, times: int) -> None:
    for _ in range(times):
        await follow_advice(host, await host.agent.ask_status(), [])
        await asyncio.sleep(60)


async def edit_agent_settings(host: Host, text: str) -> None:
    """A mistake is corrected after the reload."""
    file = CONFIG.parent / "conf.d/edited.conf"
    file.parent.mkdir(exist_ok=True)
    file.write_text(text)
    await host.type("systemctl reload stagger")
    if "retyr" in text:
        file.unlink(missing_ok=True)


async def edit_node_settings(host: Host) -> None:
    host.edit_node_settings(APP_SETTINGS.read_text() + "# pruning is to be changed\n")


async def restart_agent(host: Host, seconds: float) -> None:
    await host.agent.stop()
    await asyncio.sleep(seconds)
    await host.start_agent()


async def do_nothing(host: Host, choice: int) -> None:
    pass


async def let_time_pass(host: Host) -> None:
    pass


async def unpack_snapshot(host: Host, choice: int) -> None:
    host.unpack_snapshot(("kept", "old", "zero", "missing")[choice % 4])
    # stagger could not tell a snapshot that a power cut has damaged from a whole one
    host.cache.write_back()


async def make_backup(host: Host, choice: int) -> None:
    await host.type("stagger backup make")


async def restore_backup(host: Host, choice: int) -> None:
    """A command that was killed is repeated, or not."""
    names = re.findall(
        r"data-(?:backup|replaced)-\d[\w-]+", (await host.type("stagger backup list")).output
    )
    name = names[0] if names and choice % 4 == 0 else "latest"
    line = f"stagger backup restore {name}" + (" --settings" if choice % 3 == 0 else "")
    if (await host.type(line)).status == -signal.SIGKILL and choice % 2:
        await host.type(line)


async def run_node_in_terminal(host: Host, choice: int) -> None:
    """The operator wants to watch the node, and goes on with his work while it runs."""

    async def stop_later() -> None:
        try:
            await asyncio.sleep(60 + 20 * choice)
        finally:
            host.recorder.note(Event.NODE_STOPPED_BY_HAND)
            node.send(signal.SIGKILL)

    if host.driver.find_installed():
        node = host.driver.spawn_node(
            host.driver.find_binary(), Actor.OPERATOR, Output(lambda _: None).writer
        )
        host.processes.start_task(stop_later())


WORK: dict[str, Callable[[Host, int], Awaitable[None]]] = {
    "nothing": do_nothing,
    "snapshot": unpack_snapshot,
    "make a backup": make_backup,
    "restore a backup": restore_backup,
    "run the node in a terminal": run_node_in_terminal,
}


async def maintain(host: Host, work: str, choice: int, seconds: float, end: str) -> None:
    """OPERATOR.md, "Maintenance"."""
    async with host.hands:
        paused = await host.type(
            "stagger pause --reason work --expected 3m --wait"
            + (" --until-boot" if end == "boot" else "")
        )
        if paused.status != 0 or not await host.stop_node_by_hand():
            return
        host.recorder.note(Event.NODE_STOPPED_FOR_MAINTENANCE)
        await asyncio.sleep(3)
        if (
            host.is_up
            and not host.nodes.list_running()
            and not host.history.find_commands(paused.at, FOREVER, *ENDING_COMMANDS)
        ):
            await WORK[work](host, choice)
        await asyncio.sleep(seconds)
        if end == "boot":
            await asyncio.shield(host.processes.start_task(host.crash_and_boot(30)))
        if end == "start and unpause":
            await host.start_node_by_hand()
    if "unpause" in end:
        await host.type("stagger unpause --wait")


async def work_without_agent(
    host: Host, work: str, choice: int, seconds: float, starts_node: bool
) -> None:
    """OPERATOR.md, "The data are ruined"."""
    async with host.hands:
        await host.agent.stop()
        if await host.stop_node_by_hand() and host.is_up and not host.agent.service.process:
            await WORK[work](host, choice)
        await asyncio.sleep(seconds)
        if starts_node:
            await host.start_node_by_hand()
        await host.start_agent()


async def replace_failed_version(host: Host) -> None:
    """The rollback does not start either, so the operator brings a snapshot and a further version.
    They have to stay."""
    await repair_by_hand(host, replaces_binary=True)
    own = host.driver.find_installed()
    await asyncio.sleep(90)
    assert host.driver.find_installed() == own, "a rollback has replaced the operator's version"


# --- accidents ---


async def kill_agent(host: Host) -> None:
    host.agent.send(signal.SIGKILL)


async def update_program(host: Host) -> None:
    host.agent.update()


async def end_node_without_agent(host: Host, panics: bool) -> None:
    """Nothing else restarts a node that is armed for an agreed height, so the next agent has to,
    unless the operator has stopped it."""
    await host.agent.stop()
    node = host.nodes.list_running()[0]
    if panics:
        host.recorder.note(Event.NODE_KILLED)
        node.panic(Panic("concurrent map writes"))
    else:
        node.shutdown_status = 128 + signal.SIGTERM
        await host.stop_node_by_hand()
    await asyncio.sleep(5)
    await host.start_agent()
    await asyncio.sleep(40)
    assert bool(host.nodes.list_running()) == panics, (
        "the node must be started after a panic, and not after a stop"
    )
    await host.start_node_by_hand()


async def kill_commands(host: Host) -> None:
    for process in host.running_commands:
        process.send(signal.SIGKILL)


async def crash_host(host: Host, seconds: float) -> None:
    await asyncio.shield(host.processes.start_task(host.crash_and_boot(seconds)))


async def kill_at_work(host: Host, changes: int, whole_host: bool) -> None:
    host.clock.set_kill_countdown(changes)
    await wait_until(lambda: host.clock.read_kill_countdown() == 0, FOREVER)
    host.recorder.note(Event.KILLED_AT_WORK)
    if whole_host:
        await crash_host(host, 20)


async def halt_chain(host: Host, seconds: float) -> None:
    await host.network.halt(seconds)


async def prepare_upgrade(host: Host, version: Version) -> bool:
    """Returns whether the version is where the agent needs it."""
    if not (option := host.offer(version)):
        return version.name == UPGRADE_NAME
    return (await host.type(f"stagger upgrade prepare --name {UPGRADE_NAME} {option}")).status == 0


async def upgrade_chain(host: Host, version: Drawn, blocks: int, prepared: bool) -> None:
    """UPGRADE.md, "The new version". If the agent does not switch at a height, the operator changes
    the binary himself then."""
    async with host.planning:
        if (
            host.network.upgrade_height
            or not await asyncio.shield(
                host.processes.start_task(host.network.plan_upgrade(blocks))
            )
            or not prepared
        ):
            return
    new = host.create_version(version, for_upgrade=True)
    if host.history.switches_at_height:
        if await prepare_upgrade(host, new):
            host.recorder.note(Event.UPGRADE_PREPARED)
        return
    target = host.stage(new)
    await wait_until(lambda: host.network.is_upgraded, 3600, every_s=6)
    async with host.hands:
        if await host.stop_node_by_hand():
            host.recorder.note(Event.BINARY_CHANGED_BY_HAND)
            host.driver.switch_by_hand(target)
        await host.start_node_by_hand()


async def migrate_chain(host: Host, seconds: float) -> None:
    """An upgrade whose version migrates for so long on every node, so that the chain makes no
    blocks meanwhile."""
    host.network.migration_s = seconds
    await upgrade_chain(
        host, {"behaviour": "migrates in memory", "seconds": seconds}, blocks=40, prepared=True
    )


async def skip_upgrade(
    host: Host, behaviour: str, converts_data: bool, way: str, seconds: float
) -> None:
    """A version that has never opened its RPC has not executed the upgrade, but it can have
    converted the data."""
    if host.network.upgrade_height or host.network.will_skip:
        return
    host.network.will_skip = True
    await upgrade_chain(
        host, {"behaviour": behaviour, "converts_data": converts_data}, blocks=15, prepared=True
    )
    if host.network.upgrade_height:
        await follow_skip(host, way, seconds)
    else:
        host.network.will_skip = False


async def let_agent_switch(host: Host) -> None:
    (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
    (CONFIG.parent / "conf.d/upgrade.conf").write_text("[upgrade]\nat_height = yes\n")
    host.cache.write_back()
    host.history.switches_at_height = True
    await restart_agent(host, 0)
    await asyncio.sleep(20)


async def insist(host: Host, line: str) -> None:
    """Types a command until it has ended by itself, and does what its refusal asks for. UPGRADE.md,
    "At an agreed height"."""
    for _ in range(5):
        command = await host.type(line)
        if command.refused and re.search(r"Restart=|--stays-down", command.output):
            host.driver.switch_restarts_off()
            line += " --stays-down" * ("--stays-down" in command.output)
        elif command.refused and "upgrade.at_height = yes" in command.output:
            await let_agent_switch(host)
        elif command.status == 0 or command.refused:
            return
        await asyncio.sleep(5)


async def insist_on_version(host: Host, version: Drawn) -> None:
    await insist(
        host, f"stagger reboot --to {host.stage(host.create_version(version))} --expected 2m"
    )


async def insist_on_maintenance(host: Host, seconds: float) -> None:
    await insist(host, "stagger pause --reason work --expected 3m --wait")
    if host.history.commands[-1].status == 0 and await host.stop_node_by_hand():
        host.recorder.note(Event.NODE_STOPPED_FOR_MAINTENANCE)
        await asyncio.sleep(seconds)
        await host.start_node_by_hand()
        await insist(host, "stagger unpause --wait")


async def run_drill(host: Host, seconds: float) -> None:
    """Two patches, a rollback and a maintenance in quick succession. Each start takes so many
    seconds."""
    # in a group, a patch waits for the members' trial, and then for their slots
    host.patience_s *= 2
    # the first passes its trial, so the rollback leads to it
    for behaviour, rest_s in (("starts slowly", 360), ("migrates", 10)):
        target = host.stage(host.create_version({"behaviour": behaviour, "seconds": seconds}))
        patch = await host.type(f"stagger reboot --to {target} --expected 2m --wait")
        assert patch.status == 0, patch.output
        await asyncio.sleep(rest_s)
    rollback = await type_rollback(host, "--expected 2m --wait")
    assert rollback.status == 0, rollback.output
    await asyncio.sleep(10)
    await maintain(host, "nothing", 0, 40, "unpause")
    assert host.history.commands[-1].is_a("unpause") and host.history.commands[-1].status == 0, (
        host.history.commands[-1].output
    )


async def agree_on_height(
    host: Host, version: Drawn, blocks: int, prepared: bool, halt_s: float
) -> None:
    """Without a halt the chain continues at once, so every block after the height is there to be
    executed."""
    async with host.planning:
        if host.network.has_voted_plan:
            return
        host.network.upgrade_height, host.network.upgrade_halt_s = (
            host.network.height + blocks,
            halt_s,
        )
        host.recorder.note(
            Event.UPGRADE_PLANNED,
            f"for block {host.network.upgrade_height}, without a plan on the chain",
        )
        option = host.offer(host.create_version(version, for_upgrade=True)) if prepared else ""
        await insist(
            host,
            (
                f"stagger upgrade prepare --name {UPGRADE_NAME} "
                f"--height {host.network.upgrade_height} {option}"
            ).strip(),
        )


async def change_agreed_height(host: Host, blocks: int) -> None:
    """Moves the height by so many blocks, or with 0 cancels it, unless that would be at the last
    moment."""
    network = host.network
    async with host.planning:
        if network.height + 3 >= network.upgrade_height + min(blocks, 0):
            return
        network.upgrade_height = blocks and network.upgrade_height + blocks
        await insist(
            host,
            f"stagger upgrade prepare --name {UPGRADE_NAME} --height {network.upgrade_height}"
            if blocks
            else "stagger upgrade cancel",
        )


async def jail_validator(host: Host) -> None:
    host.recorder.note(Event.JAILED_ON_PURPOSE)
    await host.network.set_jailed(True)


async def afflict_member(host: Host, member: int, ailment: str, seconds: float) -> None:
    if host.members:
        await host.members[member].suffer(ailment, seconds)


@dataclass(frozen=True)
class StepKind:
    run: Callable[..., Coroutine[Any, Any, None]]
    weight: int
    # the first of each is the plainest
    choices: dict[str, Sequence[Any]] = field(default_factory=dict)
    draws_version: bool = False
    chains: tuple[str, ...] = ()  # on which it can happen; none: on all
    is_awaited: bool = False  # the story continues only after its end


SELDOM = (False, False, False, False, True)
WORK_CHOICES: dict[str, Sequence[Any]] = {
    "work": (*WORK, "snapshot", "restore a backup"),
    "choice": range(12),
}
OCCASIONS = ("a patch", "reboot --now", "reboot --expected 1m", "nothing")
STALL_CHOICES: dict[str, Sequence[Any]] = {
    "seconds": slow_steps.STALLS_S,
    "request": ("nothing", "nothing", *slow_steps.REQUESTS),
}
STEPS = {
    "install": StepKind(
        install_version,
        30,
        {
            "options": (
                "--expected 1m",
                "--expected 1m --wait",
                "--expected 2m",
                "",
                "--wait",
                "--expected 1m --wait",
                "--expected 1m",
                "--expected 1m --no-budget",
            ),
            "in_place": SELDOM,
            "twice": SELDOM,
        },
        draws_version=True,
    ),
    "install an earlier version": StepKind(install_earlier_version, 3, {"back": (1, 0, 2)}),
    "type": StepKind(type_command, 14, {"command": COMMANDS, "twice": SELDOM}),
    "type what status shows": StepKind(type_what_status_shows, 6, {"times": (1, 4, 8)}),
    "edit the agent's settings": StepKind(edit_agent_settings, 2, {"text": AGENT_SETTINGS}),
    "edit the node's settings": StepKind(edit_node_settings, 1),
    "restart the agent": StepKind(restart_agent, 4, {"seconds": (0, 5, 90)}),
    "maintain": StepKind(
        maintain,
        9,
        {
            **WORK_CHOICES,
            "seconds": (20, 90, 240),
            "end": ("start and unpause", "unpause", "boot", "forget"),
        },
    ),
    "work without the agent": StepKind(
        work_without_agent, 8, {**WORK_CHOICES, "seconds": (1, 30), "starts_node": (True, False)}
    ),
    "kill the agent": StepKind(kill_agent, 6),
    "kill the node": StepKind(troubles.kill_node, 4),
    "kill the commands": StepKind(kill_commands, 1),
    "crash the host": StepKind(crash_host, 4, {"seconds": (20, 90)}),
    "halt the chain": StepKind(halt_chain, 4, {"seconds": (45, 200, 700)}),
    "upgrade the chain": StepKind(
        upgrade_chain,
        6,
        {"blocks": (15, 40), "prepared": (True, True, True, False)},
        draws_version=True,
        chains=("dcl", "cosmos"),
    ),
    "afflict a member": StepKind(
        afflict_member,
        0,
        {
            "member": (1, 0),
            "seconds": (8, 60, 400, 850),
            "ailment": (
                "is down",
                "is down",
                "hangs",
                "is stuck",
                "lags",
                "catches up",
                "has a wrong clock",
                "is not connected",
            ),
        },
    ),
    "jail the validator": StepKind(jail_validator, 3, chains=("cosmos",)),
    # Without a weight, a step is never drawn for a general story.
    "agree on a height": StepKind(
        agree_on_height,
        0,
        {
            "blocks": (70, 70, 70, 20),
            "prepared": (True, True, True, True, False),
            "halt_s": (0, 0, 45, 200),
        },
    ),
    "delete the node's log": StepKind(height_steps.delete_log, 0),
    "hide the halt": StepKind(height_steps.hide_halt, 0, is_awaited=True),
    "lose the node for long": StepKind(
        height_steps.lose_node_for_long, 0, {"has_witness": (False, True)}, is_awaited=True
    ),
    "cut the power early": StepKind(
        height_steps.cut_power_early, 0, {"seconds": (90,)}, is_awaited=True
    ),
    "change the agreed height": StepKind(change_agreed_height, 0, {"blocks": (0, 30, -10)}),
    "restart the node now": StepKind(
        type_command, 0, {"command": ("reboot --now", "reboot --now --wait"), "twice": SELDOM}
    ),
    "migrate the chain": StepKind(migrate_chain, 0, {"seconds": (600,)}),
    "let a spare sign": StepKind(
        let_spare_sign,
        0,
        {"cause": ("crash", "maintenance"), "seconds": (240, 130, 500), "restarts": (False, True)},
    ),
    "unpause next to a spare": StepKind(unpause_next_to_spare, 0, {"has_spare": (True, False)}),
    "boot a crashing node next to a spare": StepKind(boot_crashing_node_next_to_spare, 0),
    "fill the disk": StepKind(fill_disk_for, 0, {"seconds": (20, 90, 300)}),
    "insist on a version": StepKind(insist_on_version, 0, draws_version=True),
    "insist on a maintenance": StepKind(insist_on_maintenance, 0, {"seconds": (20,)}),
    "kill the agent at": StepKind(kill_agent_at, 0, {"moment": ("",)}),
    "update stagger": StepKind(update_program, 0),
    "skip an upgrade": StepKind(
        skip_upgrade,
        0,
        {
            "behaviour": ("exits early", "exits early", "hangs", "spins"),
            "converts_data": SELDOM,
            "way": ("by hand", "with stagger"),
            "seconds": (10, 120),
        },
        chains=("dcl", "cosmos"),
    ),
    "roll back": StepKind(roll_back, 0, {"options": ("--expected 1m", "--expected 1m --restore")}),
    "compare dry runs": StepKind(compare_dry_runs, 0, {"task": tuple(TASKS)}, is_awaited=True),
    "end the node without the agent": StepKind(
        end_node_without_agent, 0, {"panics": (True, False)}, is_awaited=True
    ),
    "replace a failed version by hand": StepKind(replace_failed_version, 0, is_awaited=True),
    "run a drill": StepKind(run_drill, 0, {"seconds": (70,)}, is_awaited=True),
    "hand over": StepKind(
        handover.hand_over,
        0,
        {
            "option": handover.OPTIONS,
            "trouble": handover.TROUBLES,
            "kill_at": (0,),
            "whole_host": SELDOM,
        },
    ),
    "hand over next to a spare": StepKind(
        handover.hand_over_next_to_spare, 0, {"option": handover.OPTIONS}
    ),
    "hand over next to a job": StepKind(handover.hand_over_next_to_job, 0),
    "start a copy of the home": StepKind(
        copies.start_copy_of_running_node, 0, {"kind": copies.RUNNING_COPIES, "is_set_up": SELDOM}
    ),
    "start a copy of a stopped node": StepKind(copies.start_copy_of_stopped_node, 0),
    "set up a copy of the home": StepKind(
        copies.set_up_copy_in_maintenance, 0, {"kind": copies.MOVES + copies.OTHER_NODES}
    ),
    "give back during work": StepKind(
        handover.give_back_during_work, 0, {"work": ("a patch", "a maintenance")}
    ),
    "do nothing": StepKind(let_time_pass, 0),
    "afflict the source": StepKind(
        mishaps.afflict_source,
        0,
        {"ailment": ("is stuck", "is stuck", "lags", "is slow"), "seconds": (200, 600)},
    ),
    "suffer an outage": StepKind(
        mishaps.suffer_outage, 0, {"outage": tuple(OUTAGES), "seconds": (240, 40, 400)}
    ),
    "lose the signer": StepKind(mishaps.lose_signer, 0, {"seconds": (100, 40, 180)}),
    "fail over": StepKind(
        fail_over, 0, {"outage": tuple(OUTAGES), "seconds": (120, 240), "overlap_s": (150, 30)}
    ),
    "spoil a hook": StepKind(
        mishaps.spoil_hook,
        0,
        {
            "hook": (*HOOKS, HEALTH),
            "way": ("fails", "lingers"),
            "seconds": (5, 100, 240),
            "by": OCCASIONS,
        },
    ),
    "fail a start": StepKind(
        mishaps.fail_next_start, 0, {"by": (*OCCASIONS, "reboot --now --wait")}
    ),
    "slow down the stop": StepKind(
        mishaps.slow_down_stop, 0, {"seconds": (120, 240), "by": OCCASIONS}
    ),
    "slow down the backups": StepKind(
        mishaps.slow_down_backups, 0, {"seconds": (120, 240), "by": ("a patch", "nothing")}
    ),
    "slow down the script": StepKind(mishaps.slow_down_script, 0, {"seconds": (10,)}),
    "put a version by hand": StepKind(
        mishaps.put_version_by_hand,
        0,
        {"way": ("switch", "copy"), "then": ("nothing", "roll back", "roll back")},
    ),
    "offer a broken file": StepKind(
        mishaps.offer_broken_file,
        0,
        {
            "damage": ("cut short", "fails", "a web page"),
            "name": ("new", "installed"),
            "command": ("upgrade prepare --name", "reboot --to"),
        },
    ),
    "overrule the upgrade": StepKind(
        mishaps.overrule_upgrade,
        0,
        {"way": ("a maintenance", "an earlier version"), "seconds": (180, 300)},
        chains=("dcl", "cosmos"),
    ),
    "break the node": StepKind(
        troubles.break_node, 0, {"fault": troubles.FAULTS, "seconds": (330,)}
    ),
    "fail again and again": StepKind(
        recurring.fail_again_and_again,
        0,
        {"part": recurring.PARTS, "down_s": recurring.DOWNS_S, "up_s": (9,), "seconds": (300,)},
        is_awaited=True,
    ),
    "add a receiver": StepKind(
        pages.add_receiver, 0, {"rules": pages.RULES, "quiet_minutes": pages.QUIET_MINUTES}
    ),
    "fail again after an end": StepKind(
        pages.fail_again_after_end,
        0,
        {
            "second": pages.SECOND_PROBLEMS,
            "fault": pages.FAULTS,
            "next_fault": pages.FAULTS,
            "pause_s": pages.PAUSES_S,
        },
        is_awaited=True,
    ),
    "fail three times": StepKind(
        pages.fail_three_times,
        0,
        {
            "faults": (list(pages.FAULTS),),
            "after_ok_s": pages.AFTER_OK_S,
            "after_second_s": pages.AFTER_SECOND_S,
            "webhook_fails": (False, True),
            "restart_s": (0,),
        },
        is_awaited=True,
    ),
    "fail after stalls": StepKind(
        pages.fail_after_stalls,
        0,
        {"fault": pages.FAULTS, "seconds": (pages.LATER_OUTAGE_S,)},
        is_awaited=True,
    ),
    "start the old unit": StepKind(troubles.start_old_unit, 0, {"seconds": (120,)}),
    "mistype the node's settings": StepKind(troubles.mistype_settings, 0, {"seconds": (240,)}),
    "stop two others": StepKind(troubles.stop_two_others, 0, {"seconds": (600,)}),
    "let the chain rest": StepKind(
        idle_steps.let_chain_rest, 0, {"seconds": (880,)}, chains=("dcl-idle",)
    ),
    "slow down the chain": StepKind(pace_steps.slow_down_chain, 0, {"seconds": (540,)}),
    "patch behind a proxy": StepKind(
        pace_steps.patch_behind_proxy, 0, {"up_s": (45, 0), "down_s": (540,)}, draws_version=True
    ),
    "install an upgrade early": StepKind(idle_steps.install_upgrade_early, 0, chains=("dcl-idle",)),
    "withdraw a plan": StepKind(
        withdraw_plan,
        0,
        {
            "way": ("cancelled", "fixed", "renamed"),
            "holds": (True, True, False),
            "seconds": (300, 10),
        },
        chains=(VOTING,),
    ),
    "catch up to an upgrade": StepKind(catching_up.catch_up_to_upgrade, 0, is_awaited=True),
    "pretend to need an upgrade": StepKind(catching_up.pretend_to_need_upgrade, 0, is_awaited=True),
    "stall the agent": StepKind(slow_steps.stall_agent, 0, STALL_CHOICES),
    "stall the host": StepKind(slow_steps.stall_host, 0, STALL_CHOICES),
    "answer late": StepKind(
        slow_steps.answer_late,
        0,
        {"delay_s": (15, 4, 8, 40), "seconds": (180, 90), "request": slow_steps.REQUESTS},
    ),
    "patch on a slow disk": StepKind(slow_steps.patch_on_slow_disk, 0),
    "slow down first tries": StepKind(slow_steps.slow_down_first_tries, 0, {"seconds": (120,)}),
}
