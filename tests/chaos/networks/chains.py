"""Runs the process that makes the blocks of all chains, and notes blocks, halts and final attempts
in the history."""

import hashlib
import json
import re
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from ..history import FIRST_CHAIN, FOREVER
from ..host.node_user import NodeUser
from ..machine.clock import now
from ..machine.processes import Output, Process, Processes
from ..network import BLOCK_S, DEVNET, FOLDER, TEMPLATE
from ..recorder import Recorder
from .history import (
    FIRST_SOFTWARE,
    HALTING_KINDS,
    TRIAL_BLOCKS,
    ChainRecord,
    Commit,
    Genesis,
    NetworkHistory,
    Upgrade,
    Vote,
)

BLOCK_LINE = re.compile(
    r"block (\d+) (\w+) round \d+ transactions \d+ power \d+ of \d+(?: on (\w+))?"
)
# of a node, with the version that it needs
HALT_LINE = re.compile(r'(?:UPGRADE|Handler for) "(.*)" (?:NEEDED|instate upgrade is not set)')


@dataclass(frozen=True)
class ChainBlock:
    chain: str
    height: int
    members: frozenset[str]
    signers: frozenset[str]


def read_genesis(path: Path) -> Genesis | None:
    try:
        genesis = json.loads(path.read_text())
        return Genesis(
            genesis["chain_id"],
            genesis["app_state"]["upgrade"].get("version", FIRST_SOFTWARE),  # DCL's has none
            int(genesis["initial_height"]),
            hashlib.sha256(json.dumps(genesis, sort_keys=True).encode()).hexdigest(),
        )
    except OSError, ValueError, KeyError:
        return None


def read_address(home: Path) -> str:
    return str(json.loads((home / "config/priv_validator_key.json").read_text())["address"])


class Chains:
    def __init__(
        self, history: NetworkHistory, processes: Processes, recorder: Recorder, user: NodeUser
    ) -> None:
        self.history, self.recorder = history, recorder
        shutil.copytree(TEMPLATE / "net", FOLDER, symlinks=True)
        history.addresses = [
            read_address(FOLDER / f"node/{number}") for number in range(history.validators)
        ]
        self.addresses = frozenset(history.addresses)
        self.vote_file, self.set_file = (
            (FOLDER / "chain" / name).open("a+") for name in ("signed", "sets")
        )
        self.sets: dict[str, frozenset[str]] = {}  # the latest, by chain
        self.signers: dict[str, set[str]] = {}  # by the start of a block's hash
        self.voted_blocks: dict[tuple[str, str, int, int], str] = {}
        self.on_block: Callable[[ChainBlock], None] = lambda _: None
        self.on_halt: Callable[[Upgrade], None] = lambda _: None
        self.find_record(FIRST_CHAIN).height = int(
            json.loads((FOLDER / "node/0/data/priv_validator_state.json").read_text())["height"]
        )
        user.give_tree(FOLDER)
        self.processes, self.user = processes, user
        self.process = self.start()

    def start(self) -> Process:
        words = self.user.launch([DEVNET, "devnet", "chain", "run", "--dir", FOLDER])
        return self.processes.spawn(words, Output(self.read_line).writer)

    async def set_empty_blocks(self, interval: str) -> str:
        """Restarts the process with this interval, and returns the old one."""
        file = FOLDER / "settings.json"
        settings = json.loads(file.read_text())
        file.write_text(json.dumps(settings | {"empty_blocks": interval}))
        await self.process.stop(BLOCK_S)
        self.process = self.start()
        return str(settings["empty_blocks"])

    @property
    def present(self) -> ChainRecord:
        return self.history.chains[self.history.present_chain]

    def find_record(self, chain: str) -> ChainRecord:
        if chain not in self.history.chains:
            genesis = read_genesis(
                FOLDER / ("genesis.json" if chain == FIRST_CHAIN else f"chain/{chain}/genesis.json")
            )
            assert genesis
            self.history.chains[chain] = ChainRecord(genesis)
        return self.history.chains[chain]

    def read_votes(self) -> None:
        for line in self.vote_file.readlines():
            address, chain_id, height, number, block = line.split()
            self.signers.setdefault(block[:12], set()).add(address)
            if (
                self.voted_blocks.setdefault((address, chain_id, int(height), int(number)), block)
                != block
            ):
                self.history.double_votes.append(
                    Vote(now(), address, chain_id, int(height), int(number), block)
                )

    def read_line(self, line: str) -> None:
        """A rehearsal makes blocks too, on a chain with validators of its own."""
        if not (found := BLOCK_LINE.search(line)):
            if "CONSENSUS FAILURE" in line:
                self.recorder.log("chain", line.partition("chain: ")[2])
            return
        self.read_votes()
        for chain, _, *members in map(str.split, self.set_file.readlines()):
            self.sets[chain] = frozenset(members)
        chain = found[3] or FIRST_CHAIN
        if self.sets[chain] <= self.addresses:
            self.record_block(
                ChainBlock(
                    chain,
                    int(found[1]),
                    self.sets[chain],
                    frozenset(self.signers.pop(found[2], ())),
                )
            )

    def record_block(self, block: ChainBlock) -> None:
        record = self.find_record(block.chain)
        if block.chain != self.history.present_chain or now() - record.last_block_at > 30:
            self.recorder.log(
                "chain", f"block {block.height} of {record.genesis.chain_id} ({block.chain[:6]})"
            )
        self.history.present_chain, record.height, record.last_block_at = (
            block.chain,
            block.height,
            now(),
        )
        self.history.commits.append(Commit(now(), block.members, block.signers))
        if halted := [upgrade for upgrade in self.history.upgrades if upgrade.halted_at < FOREVER]:
            self.note_proof(halted[-1], block)
        self.on_block(block)

    def note_proof(self, upgrade: Upgrade, block: ChainBlock) -> None:
        genesis, is_old_chain = (
            self.history.chains[block.chain].genesis,
            block.chain == upgrade.chain,
        )
        is_after_switch = is_old_chain and block.height > upgrade.last_height
        if is_after_switch or genesis.software in upgrade.versions:
            upgrade.continued_at = min(upgrade.continued_at, now())
        first_height = upgrade.last_height + 1 if is_old_chain else genesis.first_height
        if block.height != first_height + (0 if upgrade.is_of_pool else TRIAL_BLOCKS):
            return
        upgrade.final_chains.append(block.chain)
        upgrade.final_at, upgrade.has_passed = (
            now(),
            is_old_chain or genesis.software in upgrade.versions,
        )
        self.recorder.log(
            "chain",
            f"block {block.height} makes the {'new' if upgrade.has_passed else 'old'} "
            "version final",
        )

    def note_halt(self, software: str) -> None:
        """A node has said that it needs this version. The first one to say so has the chain's
        latest block."""
        for upgrade in self.history.upgrades:
            if (
                upgrade.software == software
                and upgrade.kind in HALTING_KINDS
                and upgrade.halted_at == FOREVER
            ):
                upgrade.halted_at, upgrade.chain = now(), self.history.present_chain
                upgrade.last_height, upgrade.members = self.present.height, self.sets[upgrade.chain]
                self.recorder.log(
                    "chain", f"halts after block {upgrade.last_height} for {software}"
                )
                self.on_halt(upgrade)
