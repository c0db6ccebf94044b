"""Steps in which only a signing state shows how a patch fares. step_table.py lists them."""

import asyncio
from typing import Any

from .host.host import Host, wait_until
from .recurring import fail_proxy, provide_proxy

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
    await provide_proxy(host)
    patch = host.create_version(version)
    await host.type(f"stagger reboot --to {host.stage(patch)} --expected 2m")
    await wait_until(lambda: host.history.runs[-1].version == patch, TURN_S)
    await asyncio.sleep(up_s)
    slowing = [slow_down_chain(host, down_s)] if slows_chain else []
    await asyncio.gather(fail_proxy(host, down_s), *slowing)
