"""An upgrade whose version does not start, so that the validators agree to skip its height.
OPERATOR.md, "An upgrade fails"."""

import asyncio

from .history import FOREVER, Event
from .host.agent import CONFIG
from .host.host import Host, wait_until
from .host.supervisor import ARGUMENTS
from .network import SKIP_OPTION

HEIGHT_PATIENCE_S = 15 * 60


def add_skip_option(host: Host) -> None:
    host.recorder.note(Event.SKIP_OPTION_ADDED)
    host.driver.set_arguments([*ARGUMENTS, SKIP_OPTION, str(host.network.upgrade_height)])
    if host.driver.agent_runs_node:
        (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
        (CONFIG.parent / "conf.d/skip.conf").write_text(
            f"[process]\nargs = {' '.join(host.driver.arguments)}\n"
        )
    host.cache.write_back()


def find_old_target(host: Host) -> str:
    """Returns the target of the version that has run up to the height."""
    history = host.history
    old = next(
        run.version
        for run in reversed(history.runs)
        if run.version.software == host.network.chain.software
    )
    return next(
        (target for target, name in history.targets.items() if name == old.name),
        next(iter(history.targets)),
    )


async def return_by_hand(host: Host) -> None:
    """Without a backup, or with a driver whose versions stagger does not keep, he installs the old
    version himself."""
    target = find_old_target(host)
    await host.agent.stop()
    if await host.stop_node_by_hand():
        has_backup = (
            host.history.makes_backups
            and (await host.type("stagger backup restore latest --settings")).status == 0
        )
        if not (has_backup and host.driver.agent_runs_node):
            host.recorder.note(Event.BINARY_CHANGED_BY_HAND)
            host.driver.switch_by_hand(target)
    await host.start_node_by_hand()
    await host.start_agent()


async def follow_skip(host: Host, way: str, seconds: float) -> None:
    """The operator hears of the agreement so many seconds after the others have continued."""
    await wait_until(
        lambda: host.history.count_events(0, FOREVER, Event.UPGRADE_SKIPPED),
        HEIGHT_PATIENCE_S,
        every_s=6,
    )
    try:
        await asyncio.sleep(seconds)
    finally:
        add_skip_option(host)
    async with host.hands:
        if way == "by hand":
            await return_by_hand(host)
            return
        await host.agent.stop()
        await host.start_agent()
    await asyncio.sleep(60)
    await host.type(f"stagger reboot --to {find_old_target(host)} --expected 1m")
