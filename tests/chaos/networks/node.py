"""Plays sekaid on one of several hosts. Beyond the node of a story with one host, it starts a chain
from a genesis, exports its state, has peers, and can sign through a remote signer."""

import asyncio
import dataclasses
import json
import re
import shutil
import tempfile
from collections.abc import Awaitable, Callable
from pathlib import Path

from ..history import Mark, Run, Version
from ..host.disks import (
    FIRST_TABLES,
    HOME,
    MARK_FILE,
    USUAL_STATE_FILE,
    Disks,
    format_signing_state,
    read_mark,
    write_place,
)
from ..host.node import Node, Nodes, Panic
from ..host.page_cache import mark_synced
from ..machine.clock import Clock, now
from ..machine.processes import Processes
from ..machine.puppets import Puppet
from ..network import DEVNET, FOLDER, SKIP_OPTION
from ..recorder import Recorder
from .chains import HALT_LINE, read_genesis
from .history import HostRecord, Start, Tryout
from .seat import Seat

SETTINGS = HOME / "config/config.toml"
# which the devnet's program does by itself in any other home
DEVNET_COMMANDS = ("start", "init", "validate-genesis")


def read_setting(name: str) -> str:
    found = re.search(rf'(?m)^{name} = "(.*)"', SETTINGS.read_text())
    return found[1] if found else ""


def find_genesis_file() -> Path:
    return HOME / (read_setting("genesis_file") or "config/genesis.json")


def list_program_words(software: str, *arguments: str) -> list[str]:
    return [DEVNET, "devnet", "program-main", str(FOLDER), software, *arguments]


def write_chain_file(home: Path, mark: Mark) -> None:
    (home / "data/chain.json").write_text(
        json.dumps({"chain": mark.chain, "upgraded": mark.upgraded_at, "spoilt": mark.ruined_at})
    )


@dataclasses.dataclass(frozen=True)
class Pace:
    """How long a host takes, in seconds. Hosts differ, so the quick ones wait for the others in
    each phase of a halt."""

    stop_s: float
    export_s: float


class NetworkNodes(Nodes):
    def __init__(
        self,
        disks: Disks,
        seat: Seat,
        record: HostRecord,
        pace: Pace,
        clock: Clock,
        processes: Processes,
        recorder: Recorder,
    ) -> None:
        super().__init__(disks, seat, clock, processes, recorder)
        self.seat, self.record, self.pace = seat, record, pace
        self.signer_states: dict[str, str] | None = None  # of its remote signer, by chain id

    async def play(
        self, puppet: Puppet, version: Version, behave: Callable[[Node], Awaitable[None]]
    ) -> int | None:
        words = [
            part
            for word in puppet.arguments
            for part in (word.split("=", 1) if word.startswith("--home=") else [word])
        ]
        home = Path(words[words.index("--home") + 1]) if "--home" in words[:-1] else HOME
        if self.seat.chain.kind == "dcl" and home != HOME and "--help" not in words:
            if words[:1] == ["start"]:
                knows_name = version.software in self.seat.chains.history.upgrades[-1].versions
                self.record.tryouts.append(Tryout(now(), "new version", not knows_name))
            puppet.tell("become " + "\t".join(list_program_words(version.software, *words)))
            return None
        if words[:1] == ["export"]:
            return await self.export_state(puppet, version, home)
        if (
            words
            and words[0] in DEVNET_COMMANDS
            and "--help" not in words
            and (words[0] != "start" or home != HOME)
        ):
            if words[0] == "start":
                return self.start_throwaway_node(puppet, version, home, words)
            puppet.tell("become " + "\t".join(list_program_words(version.software, *words)))
            return None
        return await super().play(puppet, version, behave)

    def has_gap(self, gap: str) -> bool:
        upgrades = self.seat.chains.history.upgrades
        return any(upgrade.find_gap(self.record.number) == gap for upgrade in upgrades)

    def name_rehearsed_part(self, version: Version, home: Path) -> str:
        upgrades = self.seat.chains.history.upgrades
        software = version.software.removesuffix(".1" * self.has_gap("other release"))
        if upgrades and software in upgrades[-1].versions:
            return "new version"
        genesis = json.loads((home / "config/genesis.json").read_text())
        return "old version" if genesis["app_state"]["upgrade"].get("next_plan") else "return"

    def start_throwaway_node(
        self, puppet: Puppet, version: Version, home: Path, words: list[str]
    ) -> int | None:
        part = self.name_rehearsed_part(version, home)
        refuses = part == "new version" and self.has_gap("failed rehearsal")
        fault = "-no-handler" if version.behaviour == "lacks the handler" else ""
        self.record.tryouts.append(Tryout(now(), part, refuses or bool(fault)))
        if refuses:
            puppet.say("panic: this build cannot read the genesis")
            return 2
        puppet.tell("become " + "\t".join(list_program_words(version.software + fault, *words)))
        return None

    async def export_state(self, puppet: Puppet, version: Version, home: Path) -> int | None:
        """The devnet's export ends at the chain's latest block or at its halt, so it is told the
        height of data that end earlier."""
        found = read_mark(home / "data/application.db")
        puppet.tell(f"lock {home}/data/application.db/LOCK")
        answer = await puppet.read_line() or ""
        if not found or answer != "!locked":
            puppet.say(
                "Error: failed to initialize database: "
                f"{answer.removeprefix('!failed ').lower() if found else 'no state was found'}"
            )
            return 1
        mark, history = found[1], self.seat.chains.history
        if mark.format > version.rank:
            puppet.say(
                "Error: failed to load latest version: the store was written by a newer version"
            )
            return 1
        await asyncio.sleep(self.pace.export_s)
        fault = "-no-export" if self.has_gap("export crashes") else ""
        self.record.tryouts.append(Tryout(now(), "export", bool(fault)))
        scratch = Path(tempfile.mkdtemp())
        scratch.chmod(0o755)
        (scratch / "data").mkdir()
        write_chain_file(scratch, mark)
        is_at_halt = any(
            (upgrade.chain, upgrade.last_height) == (mark.chain, mark.height)
            for upgrade in history.upgrades
        )
        words = list_program_words(
            version.software + fault,
            "export",
            "--home",
            str(scratch),
            *([] if is_at_halt else ["--height", str(mark.height)]),
        )
        if not is_at_halt and not fault:
            words = ["/bin/sh", "-c", f"{' '.join(words)} | tail -n 1"]
        puppet.tell("become " + "\t".join(words))
        return None

    def create_node(self, puppet: Puppet, run: Run) -> NetworkNode:
        return NetworkNode(self, puppet, run)


class NetworkNode(Node):
    def __init__(self, nodes: NetworkNodes, puppet: Puppet, run: Run) -> None:
        super().__init__(nodes, puppet, run)
        self.seat, self.peer, self.signer_states = nodes.seat, nodes.seat.peer, nodes.signer_states
        self.shutdown_s = nodes.pace.stop_s
        has_empty_data = not any(
            (folder / MARK_FILE).exists() for folder in self.disks.places.values()
        )
        self.start = Start(
            run,
            read_genesis(find_genesis_file()),
            has_empty_data,
            not read_setting("priv_validator_laddr"),
            run.signing_state,
        )
        nodes.record.starts.append(self.start)

    async def open_data(self) -> None:
        """Empty data get their chain when the devnet's node has read the genesis."""
        genesis, found = self.start.genesis, self.run.marks
        if not genesis:
            raise Panic(f"couldn't read GenesisDoc file: open {find_genesis_file()}")
        if self.start.has_empty_data and genesis.software != self.version.software:
            raise Panic("invalid genesis version")
        if self.start.has_empty_data and self.disks.state_file.exists():
            for place, folder in self.disks.places.items():
                write_place(folder, place, Mark(0, "", 0, FIRST_TABLES, chain=""))
                self.disks.user.give_tree(folder.resolve())
                for file in folder.iterdir():
                    mark_synced(file)
            self.run.marks = self.disks.read_marks()
        try:
            await super().open_data()
        finally:
            self.run.marks = found
        wal = HOME / "data/cs.wal/wal"
        wal.parent.mkdir(exist_ok=True)
        wal.write_text("messages\n")
        self.disks.user.give_tree(wal.parent)

    def find_executed_upgrade(self) -> int:
        """The devnet counts a version's blocks from there, or from the chain's beginning."""
        first_height = (
            self.seat.chains.find_record(self.mark.chain).genesis.first_height
            if self.mark.chain
            else 1
        )
        return max(self.mark.upgraded_at, first_height - 1)

    def find_chain_id(self) -> str:
        assert self.start.genesis
        return (
            self.seat.chains.find_record(self.mark.chain).genesis
            if self.mark.chain
            else self.start.genesis
        ).chain_id

    def serve(self, fault: str = "") -> None:
        """Without its remote signer, the node has only a key that is no validator's."""
        home = self.private_home
        state = self.disks.state_file.read_text()
        if self.signer_states is not None:
            state, fault = (
                self.signer_states.get(self.find_chain_id(), format_signing_state(0)),
                "-no-blocks" if self.start.has_local_key else fault,
            )
        self.copied["priv_validator_state.json"] = state
        (home / USUAL_STATE_FILE).write_text(state)
        shutil.copyfile(SETTINGS, home / "config/config.toml")
        shutil.copyfile(find_genesis_file(), home / "config/genesis.json")
        (home / "data/chain.json").unlink(missing_ok=True)
        if self.mark.chain:
            write_chain_file(home, self.mark)
        self.write_pace()
        self.disks.user.give_tree(home / "data")
        self.peer.chain, self.peer.height, self.peer.has_failed = (
            self.mark.chain,
            self.mark.height,
            False,
        )
        self.seat.links.update()
        self.is_serving, self.run.serves_at = True, min(self.run.serves_at, now())
        words = list_program_words(self.version.software + fault, "start", "--home", str(home))
        if SKIP_OPTION in self.puppet.arguments:
            words += self.puppet.arguments[self.puppet.arguments.index(SKIP_OPTION) :][:2]
        if self.signer_states is None:
            self.puppet.tell(f"export DEVNET_STATE_COPY={self.disks.state_file}")
        self.puppet.tell("run " + "\t".join(words))

    async def listen(self) -> None:
        await super().listen()
        if self.is_serving:
            self.peer.chain = ""
            self.seat.links.update()

    def has_own_state(self) -> bool:
        return self.signer_states is not None or super().has_own_state()

    def copy_file(self, name: str, to: Path) -> None:
        if name == "priv_validator_state.json" and self.signer_states is not None:
            self.signer_states[self.find_chain_id()] = (
                self.private_home / USUAL_STATE_FILE
            ).read_text()
            return
        before = self.copied.get(name)
        super().copy_file(name, to)
        if name == "priv_validator_state.json" and self.copied[name] is not before:
            state = json.loads(self.copied[name])
            self.start.last_state = int(state["height"]), state["round"], state["step"]

    def read_chain_file(self) -> None:
        try:
            said = json.loads((self.private_home / "data/chain.json").read_text())
        except FileNotFoundError:
            return
        if (said["chain"], said["upgraded"]) != (self.mark.chain, self.mark.upgraded_at):
            self.write_data(chain=said["chain"], upgraded_at=said["upgraded"])
        self.run.chain = self.mark.chain
        if self.peer.chain != self.mark.chain:
            self.seat.chains.find_record(self.mark.chain)
            self.peer.chain = self.mark.chain
            self.seat.links.update()

    def copy_output(self, line: str) -> None:
        if "transactions" not in line or self.seat.chains.history.find_open_upgrade():
            self.read_chain_file()
        super().copy_output(line)
        if needed := HALT_LINE.search(line):
            self.seat.chains.note_halt(needed[1])
        if needed or "CONSENSUS FAILURE" in line:
            self.peer.has_failed = True
            self.seat.links.update()
