"""Steps with the habits of dcld. step_table.py lists them."""

import asyncio

from .host.host import Host
from .network import BLOCK_S, UPGRADE_NAME

REST_S = 600
FAR_BLOCKS = 5000


async def let_chain_rest(host: Host, seconds: float) -> None:
    """For so many seconds, an empty block takes ten minutes. A whole story would be too long so."""
    usual = await host.network.set_empty_blocks(f"{REST_S // BLOCK_S}s")
    await asyncio.sleep(seconds)
    await host.network.set_empty_blocks(usual)


async def install_upgrade_early(host: Host) -> None:
    """The trustees approve an upgrade that is weeks away, and its binary is taken for a patch."""
    height = host.network.height + FAR_BLOCKS
    for trustee, words in (
        (1, ("submit-upgrade", "--height", str(height))),
        (2, ("approve-upgrade",)),
    ):
        if not await host.network.send_as_trustee(trustee, *words):
            return
    version = host.add_version("v1.6.1", UPGRADE_NAME, {"behaviour": "comes early"})
    await host.type(f"stagger reboot --to {host.stage(version)} --expected 2m")
