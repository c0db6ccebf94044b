"""Steps in which only a signing state shows how a patch fares. steps.py lists them."""

import asyncio
from typing import Any

from .history import FOREVER, Recurrence
from .host.host import Host, wait_until
from .machine.clock import now
from .recurring import put_proxy_before_node

TURN_S = 30 * 60  # by which a patch has got its turn


async def slow_down_chain(host: Host, seconds: float) -> None:
    """For so many seconds, each block takes twice as long."""
    usual = await host.network.set_empty_blocks("2s")
    await asyncio.sleep(seconds)
    await host.network.set_empty_blocks(usual)


async def patch_behind_proxy(
    host: Host, version: dict[str, Any], up_s: float, down_s: float, slows_chain: bool = False
) -> None:
    """The proxy before the node's RPC fails for `down_s`, from `up_s` after the patch's start.
    The chain can slow down for just that time, so that the node never shows it."""
    fail = await put_proxy_before_node(host)
    patch = host.create_version(version)
    await host.type(f"stagger reboot --to {host.stage(patch)} --expected 2m")
    await wait_until(lambda: host.history.runs[-1].version == patch, TURN_S)
    await asyncio.sleep(up_s)
    host.history.recurrences.append(failure := Recurrence(now(), FOREVER, "proxy"))
    await asyncio.gather(fail(down_s), *([slow_down_chain(host, down_s)] if slows_chain else []))
    failure.until = now()
