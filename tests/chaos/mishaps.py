"""Steps in which a source, a hook, a start or a file is not what it seems. step_table.py lists them."""

import asyncio

from .history import Event, Period
from .host.driver_command import ScriptedDriver
from .host.driver_process import TREE
from .host.host import Host, wait_until
from .host.outages import OUTAGES, UPGRADE_OUTAGES
from .machine.clock import now
from .machine.puppets import write_puppet
from .undo import type_rollback

WEB_PAGE = (
    b"<!DOCTYPE html><html><head><title>404 Not Found</title></head><body>There is no such "
    b"release.</body></html>\n"
)
GOOD = {"behaviour": "good"}


async def provoke_restart(host: Host, by: str) -> None:
    """Gives an accident that waits for a stop or a start its occasion. by: "nothing", "a patch", or
    a command."""
    if by == "a patch":
        await host.type(
            f"stagger reboot --to {host.stage(host.create_version(GOOD))} --expected 2m"
        )
    elif by != "nothing":
        await host.type(f"stagger {by}")


async def afflict_source(host: Host, ailment: str, seconds: float) -> None:
    if host.source:
        await host.source.suffer(ailment, seconds)


async def suffer_outage(host: Host, outage: str, seconds: float) -> None:
    await (OUTAGES | UPGRADE_OUTAGES)[outage](host, seconds)


async def lose_signer(host: Host, seconds: float) -> None:
    await host.nodes.signer.stay_away(seconds)


async def spoil_hook(host: Host, hook: str, way: str, seconds: float, by: str) -> None:
    host.hooks.spoil(hook, way, seconds)
    await provoke_restart(host, by)


async def fail_next_start(host: Host, by: str) -> None:
    host.nodes.will_fail_start = True
    await provoke_restart(host, by)


async def slow_down_stop(host: Host, seconds: float, by: str) -> None:
    host.driver.allow_slow_stop(2 * seconds)
    for node in host.nodes.list_running():
        node.shutdown_s = seconds
    await provoke_restart(host, by)


async def slow_down_backups(host: Host, seconds: int, by: str) -> None:
    host.clock.set_backup_time(seconds)
    host.history.slow_backups.append(Period(now()))
    await provoke_restart(host, by)


async def slow_down_script(host: Host, seconds: float) -> None:
    if isinstance(host.driver, ScriptedDriver):
        host.driver.script_s = seconds


async def put_version_by_hand(host: Host, way: str, then: str) -> None:
    """He copies a good binary over the installed one, or changes the link or the container. Later
    he might regret that."""
    async with host.hands:
        old, new = host.driver.find_installed(), host.create_version(GOOD)
        paused = await host.type("stagger pause --reason patch --expected 3m --wait")
        if paused.status == 0 and old and await host.stop_node_by_hand() and host.is_up:
            host.recorder.note(Event.BINARY_CHANGED_BY_HAND)
            host.recorder.note(Event.VERSION_PUT_BY_HAND, new.name)
            if way == "copy" and host.history.driver != "docker":
                host.driver.find_binary().unlink(missing_ok=True)
                host.write_with_room(lambda: write_puppet(host.driver.find_binary(), new.name))
                host.history.targets |= {
                    target: new.name for target, name in host.history.targets.items() if name == old
                }
            else:
                host.write_with_room(lambda: host.driver.switch_by_hand(host.stage(new)))
            host.cache.write_back()
            await host.start_node_by_hand()
    await host.type("stagger unpause --wait")
    await asyncio.sleep(60)
    if then == "roll back":
        await type_rollback(host, "--expected 1m")


async def offer_broken_file(host: Host, damage: str, name: str, command: str) -> None:
    """He repeats the command for the installed version, or types it for a new one, with a file that
    does not run."""
    current = (TREE / "current").resolve()
    version = host.create_version(GOOD)
    target = (
        current.name if name == "installed" and current.parent.name == "upgrades" else version.name
    )
    file = host.download(version)
    del host.history.versions[version.name]
    file.write_bytes(
        {
            "cut short": file.read_bytes()[:3000],
            "a web page": WEB_PAGE,
            "fails": b"#!/bin/sh\nexit 127\n",
        }[damage]
    )
    await host.type(f"stagger {command} {target} --file {file}")


async def overrule_upgrade(host: Host, way: str, seconds: float) -> None:
    """Some time after an upgrade's height, the operator wants a node that does not sign for
    himself."""
    if not host.network.upgrade_height or not await wait_until(
        lambda: host.network.is_upgraded, 600, every_s=6
    ):
        return
    await asyncio.sleep(seconds)
    if host.signs_steadily(1):
        return
    if way == "an earlier version":
        await host.type(
            f"stagger reboot --to {next(iter(host.history.targets))} --force --expected 1m"
        )
    elif (await host.type("stagger pause --force --reason rescue --expected 3m")).status == 0:
        await asyncio.sleep(60)
        await host.type("stagger unpause")
