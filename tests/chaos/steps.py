"""The operator's actions and the plain accidents. step_table.py lists them."""

import asyncio
import re
import signal
from collections.abc import Awaitable, Callable
from typing import Any

from .ending import follow_advice, repair_by_hand
from .history import FOREVER, Actor, Command, Event, Version
from .host.agent import CONFIG
from .host.driver_process import TREE
from .host.host import Host, wait_until
from .host.node import APP_SETTINGS, Panic
from .machine.processes import Output
from .network import UPGRADE_NAME
from .skip import follow_skip
from .undo import type_rollback

Drawn = dict[str, Any]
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


async def bring_snapshot_and_version(host: Host, choice: int) -> None:
    await unpack_snapshot(host, choice)
    host.recorder.note(Event.BINARY_CHANGED_BY_HAND)
    host.driver.switch_by_hand(host.stage(host.create_version({"behaviour": "good"})))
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
    "a snapshot and a version": bring_snapshot_and_version,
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


async def stop_node_for(host: Host, seconds: float) -> None:
    """The operator stops the node and starts it again, without a word to the agent."""
    async with host.hands:
        await host.stop_node_by_hand()
        await asyncio.sleep(seconds)
        await host.start_node_by_hand()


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


async def insist(host: Host, line: str) -> Command:
    """Types a command until it has ended by itself, and does what its refusal asks for. UPGRADE.md,
    "At an agreed height". Returns the last try."""
    for _ in range(5):
        command = await host.type(line)
        if command.refused and re.search(r"Restart=|--stays-down", command.output):
            host.driver.switch_restarts_off()
            line += " --stays-down" * ("--stays-down" in command.output)
        elif command.refused and "upgrade.at_height = yes" in command.output:
            await let_agent_switch(host)
        elif command.status == 0 or command.refused:
            break
        await asyncio.sleep(5)
    return command


async def insist_on_version(host: Host, version: Drawn) -> None:
    await insist(
        host, f"stagger reboot --to {host.stage(host.create_version(version))} --expected 2m"
    )


async def insist_on_maintenance(host: Host, seconds: float) -> None:
    async with host.hands:
        paused = await insist(host, "stagger pause --reason work --expected 3m --wait")
        if paused.status != 0 or not await host.stop_node_by_hand():
            return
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
