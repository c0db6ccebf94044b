"""Plays one process of the node. It locks and writes the data in the home, and lets a devnet node
do the consensus and the RPC.

The devnet node is a child of that process, and has its home in the devnet. It overwrites the
signing state in the real home before each vote. That file is then replaced and synced as a real node
does it, and upgrade-info.json is copied, before the clock moves on.
"""

import asyncio
import contextlib
import dataclasses
import errno
import json
import os
import re
from collections.abc import Awaitable, Callable
from pathlib import Path

from ..history import HALT_PANIC, MISSING_STATE, Actor, Event, Mark, Run, Version, is_whole
from ..machine.clock import Clock, now
from ..machine.processes import Processes, is_alive
from ..machine.puppets import Puppet
from ..network import SKIP_OPTION, UPGRADE_NAME, Network
from ..recorder import Recorder
from .disks import HOME, MARK_FILE, TABLE, Disks, name_table, write_mark
from .node_user import NodeUser
from .page_cache import mark_synced
from .remote_signer import LAST_WORDS, RemoteSigner

ACTOR_VARIABLE = "CHAOS_ACTOR"  # who has started a process; stagger's processes do not have it
APP_SETTINGS = HOME / "config/app.toml"
NODE_SETTINGS = HOME / "config/config.toml"
TYPO = 'log_format = "plain\n'
SHUTDOWN_S = 1
HALTED_STATUS = 130  # with which Cosmos SDK 0.47 exits at its halt-height
TABLES_MAX = 8
FAR_FUTURE_S = 1e7
# How many blocks a node that is behind executes while the chain makes one; 0: any number.
CATCH_UP_PACES = {"at once": 0, "quickly": 20, "slowly": 4}


class Panic(Exception):
    """The node prints this and exits."""


def read_actor(environment: dict[str, str]) -> Actor:
    return Actor(environment.get(ACTOR_VARIABLE, Actor.STAGGER))


def read_settings_writer() -> str:
    found = (
        re.search(r'written-by = "(.*)"', APP_SETTINGS.read_text())
        if APP_SETTINGS.exists()
        else None
    )
    return found[1] if found else ""


def replace_file(path: Path, text: str, user: NodeUser) -> None:
    temporary = path.with_name("write-file-atomic")
    try:
        temporary.write_text(text)
        user.give(temporary)
        if path.name != "upgrade-info.json":  # the Cosmos SDK does not sync it
            mark_synced(temporary)
        temporary.rename(path)
    finally:
        temporary.unlink(missing_ok=True)


class Nodes:
    """All processes of the node, whoever has started them."""

    def __init__(
        self, disks: Disks, network: Network, clock: Clock, processes: Processes, recorder: Recorder
    ) -> None:
        self.disks, self.network, self.clock, self.processes, self.recorder = (
            disks,
            network,
            clock,
            processes,
            recorder,
        )
        self.all: list[Node] = []
        self.stuck_heights: dict[str, int] = {}  # by version
        self.started, self.stopping = asyncio.Event(), asyncio.Event()  # each is set for an instant
        self.will_fail_start = False
        self.fault: Callable[[Node], Awaitable[None]] | None = None  # what any version then does
        self.signer = RemoteSigner(network, recorder)
        self.catch_up_pace = 0
        self.first_try_s = 0.0  # that a binary needs to come off a busy disk
        self.loaded_at: dict[str, float] = {}  # by version

    async def load_binary(self, version: Version) -> None:
        """Waits until the binary is in memory. A try that was given up has not been in vain."""
        has_run = any(run.version == version for run in self.recorder.history.runs)
        if self.first_try_s and not has_run:
            await asyncio.sleep(
                self.loaded_at.setdefault(version.name, now() + self.first_try_s) - now()
            )

    def take_start_failure(self, by: Actor) -> bool:
        """Returns whether this start is the one that has to fail. A supervisor asks first, and
        otherwise the node exits."""
        fails = self.will_fail_start and by == Actor.STAGGER
        if fails:
            self.will_fail_start = False
            self.recorder.note(Event.START_FAILED)
        return fails

    def list_running(self) -> list[Node]:
        return [
            node for node in self.all if node.run.ended_at > now() and is_alive(node.puppet.pid)
        ]

    async def play(
        self, puppet: Puppet, version: Version, behave: Callable[[Node], Awaitable[None]]
    ) -> int | None:
        command = (
            "help" if "--help" in puppet.arguments or not puppet.arguments else puppet.arguments[0]
        )
        if self.disks.user.id and puppet.user == 0 and puppet.binary.is_relative_to(HOME):
            self.recorder.history.runs_as_root.append((now(), f"{puppet.binary} {command}"))
        if command != "start":
            await self.load_binary(version)
            answers = {"help": "Run the full node", "version": version.software}
            puppet.say(answers.get(command, f'Error: unknown command "{command}"'))
            return int(command not in answers)
        node = self.create_node(puppet, self.record_start(puppet, version))
        self.all.append(node)
        pulse(self.started)
        life = self.processes.start_task(node.live(self.fault or behave))
        await node.listen()
        life.cancel()
        node.run.ended_at = now()
        self.recorder.log("node", f"{version.name} is gone")
        return None

    def create_node(self, puppet: Puppet, run: Run) -> Node:
        return Node(self, puppet, run)

    def record_start(self, puppet: Puppet, version: Version) -> Run:
        folder = puppet.binary.parent.parent
        run = Run(
            at=now(),
            by=read_actor(puppet.environment),
            version=version,
            folder={file.name: file.read_text() for file in folder.glob("lib/*")},
            settings_writer=read_settings_writer(),
            marks=self.disks.read_marks(),
            signing_state=self.disks.read_signing_state(),
            next_to=next((node.run for node in self.list_running() if not node.run.panic), None),
            backup_writers={mark.writer for mark in self.disks.find_whole_copies()},
        )
        self.recorder.history.runs.append(run)
        data = ", ".join(
            sorted(
                {
                    f"{mark.writer or 'a snapshot'} at {mark.height}" if mark else "nothing"
                    for mark in run.marks.values()
                }
            )
        )
        self.recorder.log(
            "node",
            f"{version.name} ({version.behaviour}) is started by {run.by.value} as process "
            f"{puppet.pid}: data of {data}; settings of {run.settings_writer or 'the operator'}; "
            f"signing state {run.signing_state[0]}",
        )
        return run


def pulse(event: asyncio.Event) -> None:
    event.set()
    event.clear()


class Node:
    def __init__(self, nodes: Nodes, puppet: Puppet, run: Run) -> None:
        self.nodes, self.disks, self.puppet, self.run, self.version = (
            nodes,
            nodes.disks,
            puppet,
            run,
            run.version,
        )
        self.private_home = nodes.network.own_home
        self.answers: asyncio.Queue[str] = asyncio.Queue()
        # the places as the process holds them, even if they are renamed
        self.folders: dict[str, Path] = {}
        self.copied: dict[str, str] = {}
        # as they were at its start
        self.settings = APP_SETTINGS.read_text() if APP_SETTINGS.exists() else ""
        self.mark = Mark(0, "", 0, 0)
        self.ignores_sigterm = False
        self.shutdown_s: float = SHUTDOWN_S
        self.shutdown_status = 0
        self.is_serving = False
        self.busy_since = 0.0

    async def live(self, behave: Callable[[Node], Awaitable[None]]) -> None:
        try:
            if self.nodes.take_start_failure(self.run.by):
                raise Panic("failed to listen on 127.0.0.1:26657: bind: address already in use")
            if NODE_SETTINGS.exists() and TYPO in NODE_SETTINGS.read_text():
                raise Panic("While parsing config: toml: basic strings cannot have new lines")
            await self.open_data()
            if await self.nodes.signer.connects_in_time():
                await behave(self)
            else:
                self.exit_without_signer()
        except (Panic, OSError) as error:
            self.panic(error)

    def exit_without_signer(self) -> None:
        """It is no panic, which would excuse a rollback."""
        self.nodes.recorder.log("node", f"{self.version.name} exits without its signer")
        self.run.has_exited = True
        self.puppet.say(LAST_WORDS)
        self.puppet.tell("exit 1")
        pulse(self.nodes.stopping)

    async def listen(self) -> None:
        while (line := await self.puppet.read_line()) is not None:
            try:
                self.handle_line(line)
            except OSError as error:
                self.panic(error)
        self.save_last_signature()

    def has_own_state(self) -> bool:
        return self.disks.state_file.read_text() in (
            self.copied["priv_validator_state.json"],
            (self.private_home / "data/priv_validator_state.json").read_text(),
        )

    def save_last_signature(self) -> None:
        """It can have signed at the very instant of its end, and a real node saves its state before
        it sends a vote. A file that someone has replaced since then stays."""
        with contextlib.suppress(OSError):
            if self.is_serving and self.has_own_state():
                self.copy_file("priv_validator_state.json", self.disks.state_file)

    def handle_line(self, line: str) -> None:
        if line == "!term":
            self.run.asked_to_stop_at = min(self.run.asked_to_stop_at, now())
            pulse(self.nodes.stopping)
            if not self.ignores_sigterm:
                self.schedule_shutdown()
        elif line == f"!ended {HALTED_STATUS}":
            self.run.has_exited = True
            self.puppet.tell(f"exit {HALTED_STATUS}")
            pulse(self.nodes.stopping)
        elif line.startswith("!ended"):
            if line != "!ended 0":  # otherwise the SIGTERM has reached the child too
                self.panic(Panic(HALT_PANIC), quietly=True)
        elif line.startswith("!"):
            self.answers.put_nowait(line)
        elif is_alive(self.puppet.pid):
            self.copy_output(line)

    def schedule_shutdown(self) -> None:
        """A node that has lost its signer begins to shut down only when that is back."""
        hangs = self.is_serving and self.nodes.signer.is_away and is_alive(self.puppet.pid)
        asyncio.get_running_loop().call_later(
            self.shutdown_s, self.schedule_shutdown if hangs else self.shut_down
        )

    def shut_down(self) -> None:
        if is_alive(self.puppet.pid):
            self.save_last_signature()
        self.puppet.tell(f"exit {self.shutdown_status}")

    def panic(self, error: Exception, quietly: bool = False) -> None:
        if self.run.panic or not is_alive(self.puppet.pid):
            return
        if isinstance(error, OSError) and error.errno == errno.ENOSPC:
            self.nodes.recorder.note(Event.DISK_FULL)
        self.run.panic = (
            f"write {HOME}/data: {str(error.strerror).lower()}"
            if isinstance(error, OSError)
            else str(error)
        )
        self.nodes.recorder.log("node", f"{self.version.name} panics: {self.run.panic}")
        if not quietly:
            self.puppet.say(
                f"panic: {self.run.panic}\n\ngoroutine 1 [running]:\nmain.main()\n"
                "\t/build/main.go:17 +0x1d"
            )
        self.puppet.tell("exit 2")
        pulse(self.nodes.stopping)

    async def ask(self, order: str) -> str:
        self.puppet.tell(order)
        word, _, rest = (await self.answers.get()).partition(" ")
        if word == "!failed":
            raise Panic(f"failed to initialize database: {rest.lower()}")
        return rest

    async def open_data(self) -> None:
        for place, folder in self.disks.places.items():
            if place != "wasm":
                await self.ask(f"lock {folder}/LOCK")
            self.folders[place] = Path(
                f"/proc/{self.puppet.pid}/fd/{await self.ask(f'hold {folder}')}"
            )
        mark = self.run.marks["application.db"]
        versions = self.nodes.recorder.history.versions
        if self.run.signing_state == MISSING_STATE:
            raise Panic(f"open {self.disks.state_file}: no such file or directory")
        if not mark or not is_whole(self.run.marks):
            raise Panic("error on replay: the databases are of different heights")
        if mark.format > self.version.rank:
            raise Panic("failed to load latest version: the store was written by a newer version")
        if self.run.settings_writer and versions[self.run.settings_writer].rank > self.version.rank:
            raise Panic("error reading app.toml: unknown field")
        if self.version.software == UPGRADE_NAME and any(
            not file.read_text() for file in HOME.glob("data/upgrade-info.json")
        ):
            raise Panic("failed to read upgrade info from disk: unexpected end of JSON input")
        if self.version.rewrites_settings and self.run.settings_writer != self.version.name:
            replace_file(
                APP_SETTINGS,
                re.sub(r"written-by.*\n", "", APP_SETTINGS.read_text())
                + f'written-by = "{self.version.name}"\n',
                self.disks.user,
            )
        tables = min(mark.tables + 1, TABLES_MAX)
        for place, folder in self.folders.items():
            if tables > mark.tables:
                (folder / name_table(place, mark.tables)).unlink(missing_ok=True)
                (folder / name_table(place, mark.tables)).write_bytes(TABLE)
                mark_synced(folder / name_table(place, mark.tables))
                self.disks.user.give(folder / name_table(place, mark.tables))
        self.mark = mark
        if self.version.converts_data and mark.format < self.version.rank:
            self.mark = dataclasses.replace(mark, format=self.version.rank, migrated_s=0)
        self.write_data(run=len(self.nodes.all), writer=self.version.name, tables=tables)

    def write_data(self, **changes: float | str) -> None:
        self.mark = dataclasses.replace(self.mark, **changes)  # type: ignore[arg-type]
        # the process can exit at any moment, and its paths go with it
        with contextlib.ExitStack() as stack:
            held = {}
            for place, folder in self.folders.items():
                held[place] = os.open(folder, os.O_PATH)
                stack.callback(os.close, held[place])
            for place, descriptor in held.items():
                folder_path = f"/proc/self/fd/{descriptor}"  # a Path would double the cost
                write_mark(folder_path, place, self.mark)
                mark_synced(f"{folder_path}/{MARK_FILE}")

    def show_busy(self, busy: bool) -> None:
        self.busy_since = self.busy_since or now()
        self.nodes.clock.show_busy(
            self.puppet.pid, self.busy_since, FAR_FUTURE_S if busy else now()
        )

    def find_executed_upgrade(self) -> int:
        network = self.nodes.network
        return (
            network.upgrade_height
            if network.is_upgraded and self.version.software == UPGRADE_NAME
            else 0
        )

    def write_pace(self) -> None:
        """Lets the devnet node catch up from the height of its data (sim/devnet/node/pace.h). It has
        the blocks before an upgrade at once, since no version executes those on both sides, and
        all blocks if its data are empty."""
        height = max(self.mark.height, self.find_executed_upgrade())
        pace = self.nodes.catch_up_pace if self.mark.height else 0
        (self.private_home / "pace").write_text(f"{height} {pace}\n")

    def serve(self, fault: str = "") -> None:
        """Opens the RPC and takes part in the consensus. fault: the ending of a broken version of
        the devnet."""
        (self.private_home / "data/upgrade-info.json").unlink(missing_ok=True)
        self.copied["priv_validator_state.json"] = self.disks.state_file.read_text()
        (self.private_home / "data/priv_validator_state.json").write_text(
            self.copied["priv_validator_state.json"]
        )
        (self.private_home / "data/chain.json").write_text(
            json.dumps(
                {
                    "chain": "0" * 64,
                    "upgraded": self.find_executed_upgrade(),
                    "spoilt": self.mark.ruined_at,
                }
            )
        )
        if self.nodes.network.sdk:
            (self.private_home / "config/app.toml").write_text(self.settings)
            (self.private_home / "data/halted").write_text(
                json.dumps({"executed": self.mark.height})
            )
        self.write_pace()
        self.disks.user.give_tree(self.private_home / "data")
        self.is_serving, self.run.serves_at = True, min(self.run.serves_at, now())
        software = self.version.software + self.nodes.network.sdk + fault
        self.puppet.tell(f"export DEVNET_STATE_COPY={self.disks.state_file}")
        self.puppet.tell(
            "run "
            + "\t".join(
                self.nodes.network.list_node_words(
                    self.nodes.network.own_number, software, SKIP_OPTION in self.puppet.arguments
                )
            )
        )

    def copy_file(self, name: str, to: Path) -> None:
        try:
            with open(f"{self.private_home}/data/{name}") as file:
                text = file.read()
        except FileNotFoundError:
            return
        if text != self.copied.get(name):
            replace_file(to, text, self.disks.user)
            self.copied[name] = text

    def copy_output(self, line: str) -> None:
        """The file of an upgrade exists before the node says that it needs one."""
        self.copy_file("priv_validator_state.json", self.disks.state_file)
        if block := re.search(
            r"block (\d+): |(?:replayed blocks \d+ to|halting node .* after block) (\d+)", line
        ):
            self.run.last_block = int(block[1] or block[2])
            self.write_data(height=self.run.last_block)
            self.nodes.network.record_own_block(self.mark.height)
        elif "UPGRADE" in line:
            self.copy_file("upgrade-info.json", HOME / "data/upgrade-info.json")
        elif "AppHash" in line:
            self.write_data(
                ruined_at=json.loads((self.private_home / "data/chain.json").read_text())["spoilt"]
            )
            self.show_busy(True)
        self.puppet.say(line)

    def fill_disk(self) -> None:
        (self.folders["application.db"] / "999999.tmp").write_bytes(
            bytes(self.disks.measure_data())
        )
        self.disks.limit_room(self.disks.find_data_disk(), 0)
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
