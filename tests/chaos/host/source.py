"""A node for chain.others that can get stuck, lag, or answer slowly or not at all. It is a copy of
validator 1, and no one upgrades it."""

import asyncio
import shutil
import signal
from pathlib import Path

from ..history import Period
from ..machine.clock import now
from ..network import (
    BASE_PORT,
    BLOCK_S,
    DEVNET,
    FOLDER,
    VALIDATORS,
    Network,
    format_url,
    read_node_id,
)

HOME = Path("/run/source")
NUMBER = 31
LAG_BLOCKS = 20
ANSWER_S = 12  # of a slow source


def write_peers(home: Path, last_block: int | str) -> None:
    """With "all" the node has its peers. With a height it has none, and gets no later block
    (sim/DEVNET.md)."""
    ids = (
        [read_node_id(FOLDER / f"node/{number}") for number in range(2, VALIDATORS)]
        if last_block == "all"
        else []
    )
    (home / "peers").write_text("\n".join([str(last_block), *ids, ""]))


def copy_home(original: int, home: Path, number: int) -> None:
    """Gives the copy the RPC port of that number."""
    shutil.rmtree(home, ignore_errors=True)
    for folder in ("config", "data"):
        shutil.copytree(FOLDER / f"node/{original}/{folder}", home / folder)
    settings = home / "config/config.toml"
    settings.write_text(
        settings.read_text().replace(f":{BASE_PORT + original}", f":{BASE_PORT + number}")
    )


class Source:
    def __init__(self, network: Network) -> None:
        self.network, self.url, self.is_ailing = network, format_url(NUMBER), False
        copy_home(1, HOME, NUMBER)
        write_peers(HOME, "all")
        network.user.give_tree(HOME)
        words = [
            DEVNET,
            "devnet",
            "program-main",
            str(FOLDER),
            network.software,
            "start",
            "--home",
            str(HOME),
        ]
        self.process = network.processes.spawn(network.user.launch(words), network.node_log)

    async def suffer(self, ailment: str, seconds: float) -> None:
        if self.is_ailing:
            return
        period, stuck_at = Period(now(), now() + seconds), self.network.height
        self.network.recorder.history.stale_sources.append(period)
        self.is_ailing = True
        try:
            while now() < period.until:
                if ailment == "is slow":
                    await self.answer_late()
                elif ailment == "is silent":
                    self.process.send(signal.SIGSTOP)
                    await asyncio.sleep(BLOCK_S)
                else:
                    write_peers(
                        HOME,
                        max(stuck_at, self.network.height - LAG_BLOCKS)
                        if ailment == "lags"
                        else stuck_at,
                    )
                    await asyncio.sleep(BLOCK_S)
        finally:
            self.is_ailing, period.until = False, now()
            self.process.send(signal.SIGCONT)
            write_peers(HOME, "all")

    async def answer_late(self) -> None:
        self.process.send(signal.SIGSTOP)
        await asyncio.sleep(ANSWER_S)
        self.process.send(signal.SIGCONT)
        await asyncio.sleep(1)
