"""Steps in which a node says that it needs an upgrade whose height its agent has not seen come.
step_table.py lists them."""

import asyncio
import json

from .history import Event, Version
from .host.agent import CONFIG
from .host.disks import HOME
from .host.driver_command import CommandDriver
from .host.host import NODE_LOG, Host, wait_until
from .host.node import Node, Panic, replace_file
from .host.outages import record_outage
from .machine.clock import now
from .network import UPGRADE_NAME
from .troubles import kill_node

PLAN_BLOCKS = 14
TURN_S = 1500  # by which a requested patch has been started
NOTICE_S = 60  # from the node's words to the start of the upgrade's version
RETURN_S = 400  # from the first start of a version that keeps exiting to its rollback
FAR_BLOCKS = 5000


def word_need(name: str, height: int) -> str:
    return f'error on replay: UPGRADE "{name}" NEEDED at height: {height}: '


def write_upgrade_info(host: Host, name: str, height: int) -> None:
    plan = {"name": name, "time": "0001-01-01T00:00:00Z", "height": height}
    replace_file(HOME / "data/upgrade-info.json", json.dumps(plan), host.disks.user)


async def configure_agent(host: Host, switches: bool) -> None:
    """The operator's commands do not show the node's output, so that goes to a file."""
    text = "[upgrade]\nat_height = yes\n" if switches else ""
    if isinstance(host.driver, CommandDriver):
        host.driver.log.copy_to(NODE_LOG)
        text += f"[process]\nlog = {NODE_LOG}\n"
    (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
    (CONFIG.parent / "conf.d/catching-up.conf").write_text(text)
    host.history.switches_at_height |= switches
    await host.agent.stop()
    await host.start_agent()
    await asyncio.sleep(20)


async def prepare_version(host: Host) -> Version:
    version = host.create_version({"behaviour": "good"}, for_upgrade=True)
    if option := host.offer(version):
        command = await host.type(f"stagger upgrade prepare --name {UPGRADE_NAME} {option}")
        assert command.status == 0, command.output
    return version


async def prepare_without_plan(host: Host, leaves_file: bool) -> None:
    """The operator prepares an upgrade that no one has proposed. The data can still have the
    upgrade-info.json of an old one."""
    if option := host.offer(host.create_version({"behaviour": "good"}, for_upgrade=True)):
        await host.type(f"stagger upgrade prepare --name {UPGRADE_NAME} {option}")
    if leaves_file and (HOME / "data").is_dir():
        host.write_with_room(lambda: write_upgrade_info(host, "v1.4.0", 10))
        host.cache.write_back()


def count_starts(host: Host, version: Version, since: float) -> int:
    return sum(run.version == version and run.at >= since for run in host.history.runs)


async def start_patch(host: Host, patch: Version) -> None:
    command = await host.type(f"stagger reboot --to {host.stage(patch)} --expected 5m")
    assert command.status == 0, command.output
    assert await wait_until(lambda: count_starts(host, patch, 0), TURN_S), "no turn has come"


async def catch_up_to_upgrade(host: Host, after_what: str, switches: bool) -> None:
    """The node is behind, and takes all blocks up to the height between two looks of its agent.
    There it exits at each start, as a node of Cosmos SDK 0.50 does in block sync."""
    network = host.network

    async def catch_up(node: Node) -> None:
        if node.version.software == UPGRADE_NAME:
            node.serve()
            return
        node.show_busy(True)
        await wait_until(lambda: network.software == UPGRADE_NAME, TURN_S)
        await asyncio.sleep(3)
        node.write_data(height=network.upgrade_height - 1)
        write_upgrade_info(host, UPGRADE_NAME, network.upgrade_height)
        raise Panic(word_need(UPGRADE_NAME, network.upgrade_height))

    await configure_agent(host, switches)
    first, patch = host.history.runs[-1].version, host.create_version({"behaviour": "good"})
    new = await prepare_version(host)
    if host.history.switches_at_height:
        host.recorder.note(Event.UPGRADE_PREPARED)
    if after_what == "an outage after the vote":
        assert await network.plan_upgrade(2 * PLAN_BLOCKS)
        await asyncio.sleep(70)
    host.nodes.fault = catch_up
    with record_outage(host):
        await (start_patch(host, patch) if after_what == "a patch" else kill_node(host))
        since = now()
        assert network.upgrade_height or await network.plan_upgrade(PLAN_BLOCKS)
        assert await wait_until(lambda: network.software == UPGRADE_NAME, TURN_S)
        await asyncio.sleep(NOTICE_S)
        if host.history.switches_at_height:
            assert count_starts(host, new, since), "the prepared version is not installed"
        else:
            await asyncio.sleep(NOTICE_S)
            status = await host.agent.ask_status()
            assert status, "the agent does not answer"
            assert all(one["kind"] != "failed" for one in status["concerns"]), status["concerns"]
            await host.stop_node_by_hand()
            host.recorder.note(Event.BINARY_CHANGED_BY_HAND)
            host.driver.switch_by_hand(host.stage(new))
            await host.start_node_by_hand()
    host.nodes.fault = None
    assert after_what != "a patch" or not count_starts(host, first, since), "the patch is undone"


async def pretend_to_need_upgrade(host: Host, lie: str) -> None:
    """A bad patch asks for the prepared upgrade, which the chain has not planned. It has to be
    undone like any other."""
    height = host.network.height + FAR_BLOCKS

    async def pretend(node: Node) -> None:
        if node.version != patch:
            node.serve()
            return
        await asyncio.sleep(3)
        if lie != "in an earlier start" or count_starts(host, patch, 0) == 1:
            raise Panic(word_need(UPGRADE_NAME, height))
        write_upgrade_info(host, UPGRADE_NAME, height)
        raise Panic("runtime error: index out of range")

    await configure_agent(host, switches=True)
    first, patch = host.history.runs[-1].version, host.create_version({"behaviour": "exits early"})
    new = await prepare_version(host)
    if lie == "of another height":
        write_upgrade_info(host, UPGRADE_NAME, height + 1)
    elif lie == "of another name":
        write_upgrade_info(host, "v1.7.0", height)
    host.nodes.fault = pretend
    await start_patch(host, patch)
    since = now()
    assert await wait_until(lambda: count_starts(host, first, since), RETURN_S), "it is not undone"
    host.nodes.fault = None
    assert not count_starts(host, new, 0), "the upgrade is installed before its height"
