"""Nodes without an agent: validators whose operators follow the others by hand, and a spare with a
validator's key."""

import asyncio
import json
import re
import shutil
import signal
from pathlib import Path
from typing import TYPE_CHECKING

from ..history import FIRST_CHAIN
from ..host.disks import USUAL_STATE_FILE, format_signing_state
from ..machine.clock import now
from ..machine.processes import Output, Process
from ..network import BLOCK_S, FOLDER
from .chains import HALT_LINE
from .history import FIRST_SOFTWARE
from .node import list_program_words

if TYPE_CHECKING:
    from .cluster import Cluster

NOTICE_S = 90  # after which the operator has seen that the others make blocks without him


class PlainNode:
    def __init__(self, cluster: Cluster, number: int, home: Path) -> None:
        self.cluster, self.home = cluster, home
        self.peer = cluster.links.add_peer(number, home)
        self.output = Output(self.read_line)
        self.process: Process | None = None

    def read_line(self, line: str) -> None:
        if block := re.search(r"block (\d+): |replayed blocks \d+ to (\d+)", line):
            self.peer.height = int(block[1] or block[2])
        elif needed := HALT_LINE.search(line):
            self.cluster.chains.note_halt(needed[1])
            self.peer.has_failed = True
            self.cluster.links.update()

    def start(self, chain: str, software: str, *options: str) -> None:
        self.peer.chain, self.peer.has_failed = chain, False
        self.cluster.links.update()
        self.cluster.user.give_tree(self.home)
        words = self.cluster.user.launch(
            list_program_words(software, "start", "--home", str(self.home), *options)
        )
        self.process = self.cluster.processes.spawn(words, self.output.writer)

    def kill(self) -> None:
        if self.process:
            self.process.send(signal.SIGKILL)
        self.peer.chain = ""
        self.cluster.links.update()

    def move_to_chain(self, chain: str) -> None:
        """He takes the genesis from the others, and keeps his signing state under the same chain
        id."""
        chains = self.cluster.chains
        before = json.loads((self.home / "data/chain.json").read_text())["chain"]
        if chain == before:
            return
        if (
            chains.find_record(before).genesis.chain_id
            != chains.find_record(chain).genesis.chain_id
        ):
            (self.home / USUAL_STATE_FILE).write_text(format_signing_state(0))
        shutil.copy(FOLDER / f"chain/{chain}/genesis.json", self.home / "config")
        (self.home / "data/chain.json").unlink()
        self.peer.height = 0

    async def follow_network(self) -> None:
        chains, history = self.cluster.chains, self.cluster.history
        self.start(FIRST_CHAIN, FIRST_SOFTWARE)
        while True:
            await asyncio.sleep(NOTICE_S)
            is_left_behind = (
                self.peer.chain != history.present_chain
                or self.peer.has_failed
                and self.peer.height < chains.present.height
            )
            if is_left_behind and now() - chains.present.last_block_at < 2 * BLOCK_S:
                self.cluster.recorder.log(
                    "story", f"validator {self.peer.number}, which has no agent, follows by hand"
                )
                self.kill()
                self.move_to_chain(history.present_chain)
                self.start(history.present_chain, self.cluster.find_needed_software())
