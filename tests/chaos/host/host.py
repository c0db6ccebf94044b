"""Puts the host together as a story has drawn it, installs stagger on it, and gives the operator a
shell."""

import asyncio
import contextlib
import functools
import json
import os
import random
import re
import shutil
import signal
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ..history import (
    Actor,
    Command,
    Event,
    Inventory,
    Loss,
    Mark,
    Message,
    Version,
    is_whole,
)
from ..machine.clock import Clock, now
from ..machine.processes import Output, Process, Processes, list_processes, send_signal
from ..machine.puppets import Puppet, Puppets, write_puppet
from ..machine.sandbox import bind
from ..members import Member, start_members
from ..network import CHAINS, UPGRADE_NAME, WITNESS, Network, start_network
from ..pairs import HEIGHT, format_pair, list_work
from ..recorder import Recorder
from .agent import CONFIG, STAGGER, Agent
from .behaviours import BEHAVIOURS
from .bystanders import start_bystanders
from .disks import (
    AGENT_DIR,
    BACKUP_DISK,
    FAST_DISK,
    FIRST_TABLES,
    HOME,
    MAIN_DISK,
    NEIGHBOUR_HOME,
    USUAL_STATE_FILE,
    Disks,
    Layout,
    format_signing_state,
    link_elsewhere,
    write_place,
)
from .driver_command import VERSIONS, CommandDriver
from .driver_cosmovisor import CosmovisorDriver
from .driver_docker import AlwaysDockerDriver, DockerDriver, make_id
from .driver_process import TREE, ProcessDriver
from .driver_systemd import SystemdDriver
from .dry_runs import has_dry_run, run_dry, try_before
from .hooks import Hooks
from .node import ACTOR_VARIABLE, APP_SETTINGS, CATCH_UP_PACES, Nodes
from .node_log import NodeLog
from .node_user import NodeUser
from .page_cache import PageCache, mark_synced
from .proxy import Proxy
from .remote_signer import ADDRESS
from .source import Source, write_peers
from .supervisor import Driver

DRIVERS: dict[str, type[Driver]] = {
    "process": ProcessDriver,
    "systemd": SystemdDriver,
    "docker": DockerDriver,
    "command": CommandDriver,
}
BOOT_ID = Path("/run/chaos/boot_id")
NODE_LOG = Path("/var/log/node.log")
COMMAND_PATIENCE_S = 15 * 60  # then the operator presses Ctrl-C
GLANCE_S = 0.001  # an agent that can answer takes no time
WORK_POLL_S = 30
OPERATOR_FOLDERS = (
    "data.old",
    "data-backup-mine",
    "data-backup-before-the-move.part",
    "data-replaced-disk",
)
ROOM_SHARES = {"little": 1.3, "very little": 0.6}  # free room, as a share of the data


async def wait_until(condition: Callable[[], object], seconds: float, every_s: float = 1) -> bool:
    end = now() + seconds
    while not condition() and now() < end:
        await asyncio.sleep(every_s)
    return bool(condition())


def list_copies_of_file(line: str) -> set[str]:
    """Returns the binaries, installed or prepared, that have the content of the command's
    --file."""
    if not (file := re.search(r"--file (/\S+)", line)) or not Path(file[1]).is_file():
        return set()
    binaries = [
        *TREE.glob("genesis/bin/*"),
        *TREE.glob("upgrades/*/bin/*"),
        *VERSIONS.glob("v*/bin/*"),
    ]
    return {
        str(binary)
        for binary in binaries
        if binary.name == Path(file[1]).name and binary.read_bytes() == Path(file[1]).read_bytes()
    }


class Host:
    def __init__(
        self, drawn: dict[str, str], clock: Clock, processes: Processes, recorder: Recorder
    ) -> None:
        self.drawn, self.clock, self.processes, self.recorder, self.history = (
            drawn,
            clock,
            processes,
            recorder,
            recorder.history,
        )
        self.puppets = Puppets()
        self.user = NodeUser(is_root=drawn["node_user"] == "root")
        self.network = self.create_network()
        self.history.sdk = drawn.get("sdk", "")
        self.network.sdk = f"-sdk-{self.history.sdk}" if self.history.sdk else ""
        self.disks = Disks(
            Layout(
                drawn["data"],
                drawn["database"],
                drawn["wasm"],
                drawn["state_file"],
                drawn["agent_dir"],
            ),
            self.user,
        )
        self.nodes = self.create_nodes()
        self.nodes.catch_up_pace = CATCH_UP_PACES[drawn["catches_up"]]
        self.driver = self.create_driver()
        self.cache = PageCache([MAIN_DISK, FAST_DISK, BACKUP_DISK, AGENT_DIR, CONFIG.parent])
        self.agent = Agent(processes, recorder, in_terminal=drawn["output"] == "terminal")
        self.is_up = True
        self.hands = asyncio.Lock()  # the operator does one piece of manual work at a time
        self.planning = asyncio.Lock()  # and announces one height at a time
        self.running_commands: list[Process] = []
        self.patience_s = COMMAND_PATIENCE_S  # of the operator, with a command that waits
        self.snapshots = 0
        self.members: list[Member] = []
        self.hooks = Hooks(self.puppets, recorder)
        self.source: Source | None = None
        self.proxy: Proxy | None = None

    # --- before the story ---

    def create_network(self) -> Network:
        return start_network(CHAINS[self.drawn["chain"]], self.processes, self.recorder, self.user)

    def create_nodes(self) -> Nodes:
        return Nodes(self.disks, self.network, self.clock, self.processes, self.recorder)

    def create_driver(self) -> Driver:
        if (self.drawn["driver"], self.drawn["container"]) == ("docker", "always restarts"):
            return AlwaysDockerDriver(self.nodes, self.puppets, self.recorder)
        has_cosmovisor = (self.drawn["driver"], self.drawn["container"]) == ("docker", "cosmovisor")
        return (CosmovisorDriver if has_cosmovisor else DRIVERS[self.drawn["driver"]])(
            self.nodes, self.puppets, self.recorder
        )

    async def start_first_node(self) -> None:
        BOOT_ID.write_text(f"{uuid.UUID(bytes=random.randbytes(16))}\n")
        bind(BOOT_ID, Path("/proc/sys/kernel/random/boot_id"))
        await self.puppets.listen()
        self.add_commands()
        self.write_home()
        for disk in (MAIN_DISK, FAST_DISK):  # the disk for backups stays root's
            self.user.give_tree(disk)
        if AGENT_DIR.exists():
            os.chown(AGENT_DIR, 0, 0)
        self.network.on_height = lambda: self.note_happening(HEIGHT)
        if self.drawn["others"] in ("yes", "one that ails"):
            self.network.separate_node(WITNESS)
        self.network.start_nodes()
        if self.drawn["others"] == "one that ails":
            self.source = Source(self.network)
        if self.drawn["link"] == "can fail":
            write_peers(self.network.own_home, "all")
        first = self.create_version({"behaviour": "good"})
        self.history.targets[await self.driver.install(first)] = first.name
        if not await wait_until(lambda: self.signs_steadily(2), 200):
            raise RuntimeError("the validator does not sign before the story; is the build old?")

    async def install(self) -> None:
        await self.start_first_node()
        await self.configure_agent()
        await self.add_neighbours()
        self.user.lay_traps(HOME)
        self.take_inventory()  # before the first backup, which can remove something too
        await self.driver.hand_over()
        if self.drawn["earlier_backup"] == "yes" and self.history.makes_backups:
            await self.driver.stop_by_hand()
            self.recorder.log(
                "setup", (await self.processes.try_run([STAGGER, "backup", "make"]))[1]
            )
            await self.driver.start_by_hand()
        self.agent.start()
        for _ in range(30):
            await asyncio.sleep(15)
            status = await self.agent.ask_status()
            if (
                status
                and status.get("stage") == "running"
                and not status.get("waiting_for")
                and self.signs_steadily(3)
            ):
                break
        else:
            raise RuntimeError("the agent does not get ready")
        if self.drawn["room"] in ROOM_SHARES:
            self.disks.limit_room(
                self.disks.find_data_disk(),
                int(ROOM_SHARES[self.drawn["room"]] * self.disks.measure_data()),
            )
        start_bystanders(self)
        if self.drawn["power_cut"] == "loses writes":
            self.processes.start_task(self.cache.run())

    def add_commands(self) -> None:
        Path("/usr/local/bin/sudo").write_text('#!/bin/sh\nexec "$@"\n')
        Path("/usr/local/bin/sudo").chmod(0o755)
        self.puppets.add_command("systemctl", self.run_systemctl)
        self.puppets.add_command("journalctl", self.run_journalctl)

    def write_home(self) -> None:
        source = self.network.own_home
        shutil.copytree(source / "config", HOME / "config", dirs_exist_ok=True)
        settings = (HOME / "config/config.toml").read_text()
        if self.drawn["database"] == "db_dir":
            settings = settings.replace('db_dir = "data"', f'db_dir = "{FAST_DISK}/db"')
        if self.drawn["remote_signer"] == "yes":
            settings = f'priv_validator_laddr = "{ADDRESS}"\n' + re.sub(
                r"(?m)^priv_validator_laddr.*\n", "", settings
            )
        (HOME / "config/config.toml").write_text(
            f'priv_validator_state_file = "{self.drawn["state_file"]}"\n{settings}'
        )
        self.disks.protect_file(HOME / "config/priv_validator_key.json")
        is_all_in_data = all(
            folder.resolve().is_relative_to((HOME / "data").resolve())
            for folder in self.disks.places.values()
        )
        # it would be incomplete otherwise
        if self.drawn["cosmovisor_backup"] == "yes" and is_all_in_data:
            self.disks.write_data(Mark(-1, "", self.network.height - 20, FIRST_TABLES))
            self.disks.state_file.write_text(
                format_signing_state(
                    0 if self.network.chain.has_sentry else self.network.height - 20
                )
            )
            shutil.copytree(HOME / "data", HOME / "data-backup-2049-12-1")
            self.disks.add_foreign_file(HOME / "data-backup-2049-12-1/snapshots/cosmovisor.txt")
        self.disks.write_data(Mark(0, "", self.network.height, FIRST_TABLES))
        shutil.copy(source / USUAL_STATE_FILE, self.disks.state_file)

    async def list_setup_options(self) -> list[str]:
        """The key is a plain file, since opening an encrypted one would take most of a story's
        time."""
        options = list(self.driver.setup_options)
        if self.network.chain.kind != "cosmos" and not self.network.chain.has_sentry:
            options += ["--key-file", str(self.network.own_home / "account.key")]
        if self.user.id:
            options += ["--user", "root"]
        if self.drawn["others"] == "yes":
            options += ["--others", ",".join(self.network.list_other_rpcs())]
        if self.drawn["others"] == "none":
            options += ["--others", "none"]
        if self.source:
            # setup sees the source's process too
            options += ["--others", self.source.url, "--node-home", str(HOME)]
        if self.drawn["backups"] == "other disk":
            options += ["--process-backup-dir", str(BACKUP_DISK)]
        # only the node's log tells of its signer
        if self.drawn["remote_signer"] == "yes" and isinstance(self.driver, CommandDriver):
            self.driver.log.copy_to(NODE_LOG)
            options += ["--process-log", str(NODE_LOG)]
        lacks_home = self.drawn["configuration"] == "no home" and not self.driver.agent_runs_node
        if self.drawn["backups"] == "off" or lacks_home:
            options += ["--process-backups", "0"]
        if self.drawn["group"] != "none":
            self.members, group_options = await start_members(
                self.drawn["group"], self.network, self.recorder
            )
            options += group_options
        return options

    async def configure_agent(self) -> None:
        status, text = await self.processes.try_run(
            [STAGGER, "setup", "--yes", *await self.list_setup_options()]
        )
        for line in text.splitlines():
            self.recorder.log("setup", line)
        if not CONFIG.exists() or not re.search(
            rf"(?m)^driver *= *{self.drawn['driver']}\b", CONFIG.read_text()
        ):
            raise RuntimeError(
                f"setup has not configured the driver {self.drawn['driver']}, "
                f"and exited with {status}:\n{text}"
            )
        if self.drawn["configuration"] == "no home" and not self.driver.agent_runs_node:
            CONFIG.write_text(re.sub(r"(?m)^(home|name|backup_dir) *=.*\n", "", CONFIG.read_text()))
        if self.drawn["pager"] != "none":
            self.history.has_pager = True
            self.history.is_calm = self.drawn["pager"] == "a command"
            self.puppets.add_command("page", self.take_message)
            CONFIG.write_text(CONFIG.read_text() + "\n[notify]\ncommand = /usr/local/bin/page\n")
        if self.drawn["rpc"] == "behind a proxy":
            self.proxy = Proxy(self.network.own_number)
            await self.proxy.install()
        if self.drawn["hooks"] == "all":
            self.hooks.install(self.drawn["driver"])
        history = self.history
        history.driver, history.chain = (
            self.drawn["driver"],
            "sentry" if self.network.chain.has_sentry else self.network.chain.kind,
        )
        history.knows_home = bool(re.search(r"(?m)^home *=", CONFIG.read_text()))
        history.switches_at_height = self.driver.agent_runs_node or (
            history.knows_home and "\nat_height = yes" in CONFIG.read_text()
        )
        history.makes_backups = history.knows_home and self.drawn["backups"] != "off"
        history.refuses_backups = (
            history.makes_backups and self.drawn["state_file"] == "data/signed.json"
        )
        history.has_other_rpcs = self.drawn["others"] == "yes"
        history.has_ailing_witness = self.source is not None
        history.has_remote_signer = self.drawn["remote_signer"] != "no"
        history.hides_signing = history.has_remote_signer or self.network.chain.is_idle
        history.has_word = self.drawn["others"] == "none"
        witnessing = (self.drawn["others"], self.drawn["group"], self.drawn["remote_signer"])
        history.lacks_witness = witnessing == ("no", "none", "no")
        history.has_little_room = self.drawn["room"] in ROOM_SHARES

    async def add_neighbours(self) -> None:
        """Puts folders that are not this node's where its backups go: the operator's own, and those
        of a second node."""
        backups = (
            BACKUP_DISK
            if self.drawn["backups"] == "other disk"
            else (HOME / "data").resolve().parent
        )
        for name in OPERATOR_FOLDERS if self.drawn["operator_folders"] == "yes" else ():
            self.disks.add_foreign_file(backups / name / "kept.txt")
        if self.drawn["neighbour"] == "no":
            return
        NEIGHBOUR_HOME.mkdir()
        shutil.copytree(
            HOME / "config",
            NEIGHBOUR_HOME / "config",
            ignore=shutil.ignore_patterns("priv_*", "config.toml"),
        )
        (NEIGHBOUR_HOME / "config/config.toml").write_text(
            '[rpc]\nladdr = "tcp://127.0.0.1:36657"\n'
        )
        link_elsewhere(NEIGHBOUR_HOME / "data", FAST_DISK / "neighbour-data")
        write_puppet(NEIGHBOUR_HOME / "cosmovisor/genesis/bin/otherd", "otherd")
        for place in ("application.db", "blockstore.db", "state.db"):
            write_place(NEIGHBOUR_HOME / "data" / place, f"neighbour's {place}", Mark(-2, "", 7, 1))
        (NEIGHBOUR_HOME / USUAL_STATE_FILE).write_text(format_signing_state(7))
        note = NEIGHBOUR_HOME / "data/neighbour.txt"
        note.write_text("This is in a backup of the second node.\n")
        Path("/etc/stagger/neighbour.conf").write_text(
            f"[process]\nhome = {NEIGHBOUR_HOME}\nname = otherd\n"
            + (f"backup_dir = {BACKUP_DISK}\n" if backups == BACKUP_DISK else "")
        )
        await self.processes.run(
            [STAGGER, "backup", "make", "--config", "/etc/stagger/neighbour.conf"]
        )
        note.unlink()
        self.disks.add_foreign_file(note)
        self.disks.protect_file(
            next(path for path in Path("/srv").glob("*/*/neighbour.txt") if path != note.resolve())
        )

    # --- versions ---

    def create_version(self, drawn: dict[str, Any], for_upgrade: bool = False) -> Version:
        """A version that is created after an upgrade's height can follow the upgraded chain."""
        number, upgraded = len(self.history.versions), for_upgrade or self.network.is_upgraded
        name = (
            UPGRADE_NAME
            if for_upgrade and UPGRADE_NAME not in self.history.versions
            else f"v1.{6 if upgraded else 5}.{number}"
        )
        return self.add_version(
            name, UPGRADE_NAME if upgraded else self.network.chain.software, drawn
        )

    def rank_software(self, software: str) -> int:
        return int(software == UPGRADE_NAME)

    def add_version(self, name: str, software: str, drawn: dict[str, Any]) -> Version:
        behaviour, rank = (
            BEHAVIOURS[drawn["behaviour"]],
            100 * self.rank_software(software) + len(self.history.versions),
        )
        version = Version(
            name,
            rank,
            software,
            drawn["behaviour"],
            behaviour.works,
            drawn.get("seconds", 0),
            behaviour.converts_data or drawn.get("converts_data", False),
            drawn.get("rewrites_settings", False),
        )
        self.history.versions[name] = version
        self.puppets.roles[name] = functools.partial(
            self.nodes.play, version=version, behave=behaviour.behave
        )
        return version

    def stage(self, version: Version) -> str:
        """Returns the target."""
        target = self.write_with_room(lambda: self.driver.stage(version))
        self.history.targets[target] = version.name
        return target

    def stage_image(self, version: Version) -> str:
        """Returns the id of a version's image."""
        self.stage(version)
        return f"sha256:{make_id(version.name)}"

    def download(self, version: Version) -> Path:
        """Returns the binary of a version as a file in the operator's home."""
        file = Path("/root", version.name, self.driver.binary_name)
        write_puppet(file, version.name)
        return file

    def offer(self, version: Version) -> str:
        """Returns the option that gives a version to `upgrade prepare`; "" where the operator's
        script finds it by its name."""
        if self.history.driver == "docker":
            return f"--image {self.stage_image(version)}"
        if self.driver.agent_runs_node:
            return f"--file {self.download(version)}"
        self.stage(version)
        return ""

    # --- the operator's means ---

    async def type(self, line: str, advised: bool = False) -> Command:
        """Runs a line in the operator's shell. A request is first tried with --dry-run, and once
        more if only the real one is refused."""
        await wait_until(lambda: self.is_up, COMMAND_PATIENCE_S)
        copies = list_copies_of_file(line)
        dry_runs = (
            await try_before(line, self.processes, self.recorder) if has_dry_run(line) else []
        )
        placed_dry = sorted(list_copies_of_file(line) - copies)
        await wait_until(lambda: self.is_up, COMMAND_PATIENCE_S)
        command = await self.run_line(line, advised)
        if dry_runs and command.refused and dry_runs[-1].status == 0 and self.is_up:
            dry_runs.append(await run_dry(line, self.processes, self.recorder))
        command.dry_runs, command.placed_dry = dry_runs, placed_dry
        return command

    async def run_line(self, line: str, advised: bool) -> Command:
        target = re.search(r"--to[ =]'?([^\s']+)", line)
        command = Command(
            now(), line, self.history.targets.get(target[1], "") if target else "", advised
        )
        self.history.commands.append(command)
        self.recorder.log("operator", f"$ {line}" + ("    (as status shows)" if advised else ""))
        lines: list[str] = []
        copies = list_copies_of_file(line)
        with contextlib.closing(Output(lines.append)) as output:
            words = ["/bin/sh", "-c", line if re.search(r"[;&|]", line) else f"exec {line}"]
            process = self.processes.spawn(
                words, output.writer, {ACTOR_VARIABLE: Actor.OPERATOR.value}
            )
            self.running_commands.append(process)
            timer = asyncio.get_running_loop().call_later(
                self.patience_s, process.send, signal.SIGINT
            )
            try:
                command.status = await process.wait()
            finally:
                timer.cancel()
                process.send(signal.SIGINT)  # if the story has ended before the command
                self.running_commands.remove(process)
        command.ended_at, command.output, command.marks_after = (
            now(),
            "\n".join(lines),
            self.disks.read_marks(),
        )
        command.placed = sorted(list_copies_of_file(line) - copies)
        if command.status == -signal.SIGKILL and self.is_up:
            self.recorder.note(Event.COMMAND_KILLED)
        self.recorder.log(
            "operator",
            f"`{line}` exits with {command.status}"
            + "".join(f"\n    {text}" for text in lines[-4:]),
        )
        self.take_inventory()
        return command

    async def stop_node_by_hand(self) -> bool:
        """Returns whether it is down: an agent can start it again at once."""
        self.recorder.note(Event.NODE_STOPPED_BY_HAND)
        await self.driver.stop_by_hand()
        return not self.nodes.list_running() and not self.agent.has_started_node()

    async def start_node_by_hand(self) -> None:
        await wait_until(lambda: self.is_up, COMMAND_PATIENCE_S)
        await self.driver.start_by_hand()

    async def start_agent(self) -> None:
        await wait_until(lambda: self.is_up, COMMAND_PATIENCE_S)
        self.agent.start()

    def make_room(self) -> None:
        self.recorder.note(Event.ROOM_MADE)
        self.disks.make_room()

    def write_with_room[T](self, write: Callable[[], T]) -> T:
        """An operator who has no room for a file makes some, and writes it again."""
        try:
            return write()
        except OSError:
            self.make_room()
            return write()

    def create_snapshot_mark(self) -> Mark:
        return Mark(1000 + self.snapshots, "", self.network.height - 5, FIRST_TABLES)

    def unpack_snapshot(self, signing_state: str) -> None:
        """signing_state: what the snapshot leaves of that file: "kept", "old", "zero" or
        "missing"."""
        self.make_room()
        self.take_inventory()
        self.recorder.note(Event.DATA_REPLACED_BY_HAND, f"(signing state: {signing_state})")
        self.snapshots += 1
        self.disks.write_data(self.create_snapshot_mark())
        (HOME / "data/upgrade-info.json").unlink(missing_ok=True)
        if signing_state == "missing":
            self.disks.state_file.unlink(missing_ok=True)
        elif signing_state != "kept":
            self.disks.state_file.write_text(
                format_signing_state(
                    self.history.blocks[0].height - 10 if signing_state == "old" else 0
                )
            )
            self.user.give(self.disks.state_file)

    def edit_node_settings(self, text: str, file: Path = APP_SETTINGS) -> None:
        self.recorder.note(Event.SETTINGS_EDITED_BY_HAND)
        self.write_with_room(lambda: file.write_text(text))
        mark_synced(file)  # as an editor does

    async def run_systemctl(self, puppet: Puppet) -> int:
        verb, *units = [word for word in puppet.arguments if not word.startswith("-")] or ["status"]
        if not units:
            return 0 if verb in ("daemon-reload", "status") else 1
        if units[0].removesuffix(".service") != "stagger":
            return await self.driver.run_systemctl(puppet, verb, units[0])
        if verb in ("stop", "restart"):
            await self.agent.stop()
        if verb in ("start", "restart"):
            self.agent.start()
        if verb == "reload":
            self.agent.send(signal.SIGHUP)
        return 0

    async def take_message(self, puppet: Puppet) -> int:
        kind, level, state, began, code, line = (
            puppet.environment[f"STAGGER_NEWS_{name}"]
            for name in ("KIND", "LEVEL", "STATE", "BEGAN", "CODE", "LINE")
        )
        self.recorder.log("pager", f"{kind}, {level}, {state}: {line}")
        self.history.messages.append(
            Message(now(), kind, level, line, state == "over", began, code)
        )
        return 0

    async def run_journalctl(self, puppet: Puppet) -> int:
        of_agent = any("stagger" in word for word in puppet.arguments)
        since = next(
            (
                float(word.partition("@")[2])
                for word in puppet.arguments
                if word.startswith("--since=@")
            ),
            0,
        )
        lines = (
            self.agent.journal
            if of_agent
            else getattr(self.driver, "log", NodeLog()).list_lines(since)
        )
        as_json = any("json" in word for word in puppet.arguments)
        shown = reversed(lines[-50:]) if "--reverse" in puppet.arguments else lines[-50:]
        puppet.say("\n".join(json.dumps({"MESSAGE": line}) if as_json else line for line in shown))
        return 0

    # --- the whole host ---

    async def crash_and_boot(self, seconds: float) -> None:
        """Kills all processes of the host at once. What the disks keep is a dimension of the
        host."""
        if not self.is_up:
            return
        self.is_up = False
        self.recorder.note(Event.HOST_CRASHED)
        self.agent.service.give_up()
        self.driver.power_off()
        for pid in list_processes():
            if not self.network.owns(pid):
                send_signal(pid, signal.SIGKILL)
        installed = self.driver.find_installed()
        for path in self.cache.cut_power():
            self.history.losses.append(Loss(now(), str(path), installed))
            self.recorder.log(
                "story", f"the power cut leaves {path.stat().st_size} bytes of {path}"
            )
        await asyncio.sleep(seconds)
        BOOT_ID.write_text(f"{uuid.UUID(bytes=random.randbytes(16))}\n")
        self.is_up = True
        self.recorder.note(Event.HOST_BOOTED)
        self.start_services()

    def start_services(self) -> None:
        self.driver.boot()
        self.agent.start()

    async def list_work(self) -> list[str]:
        return list_work(await self.agent.read_status(GLANCE_S))

    async def note_happening(self, name: str) -> None:
        """Notes the pairs that this makes with what is in progress now."""
        self.history.pairs.update(format_pair(work, name) for work in await self.list_work())

    async def wait_for_work(self, work: str) -> None:
        """The agent says something at nearly each change, so the status is read then."""
        while work not in await self.list_work():
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.agent.has_spoken.wait(), WORK_POLL_S)

    def signs_steadily(self, blocks: int) -> bool:
        latest = self.history.blocks[-blocks:]
        return (
            len(latest) == blocks
            and all(block.signed for block in latest)
            and bool(self.nodes.list_running())
        )

    def take_inventory(self) -> None:
        marks = self.disks.read_marks()
        live = marks["application.db"] if is_whole(marks) else None
        good = live is not None and not live.ruined_at
        # The search for copies is slow, and matters only while the live data are in doubt.
        works = any(node.is_serving and node.version.works for node in self.nodes.list_running())
        is_sound = live and good and (works or not (live.format or self.history.offered_snapshots))
        copies = [live] if live and is_sound else self.disks.find_whole_copies()
        self.history.inventories.append(
            Inventory(
                now(),
                live is not None,
                good,
                1 if good else sum(not mark.ruined_at for mark in copies),
                self.disks.list_lost_files(),
                self.user.list_gains(),
                self.disks.read_signing_state(),
                live,
                tuple(copies),
            )
        )
