"""A host with small disks of its own, for tests of what changes a node's files. It reads them as
the node would, and knows nothing of how stagger records a change.

    enter_mount_namespace()
    with Host(Layout(database="link")) as host:
        host.write_files("old")
        host.install_v2()                       a turn makes a backup
        host.write_files("new")
        host.run_backup("restore", "latest")
        assert host.read_view().data == host.views["old"].data

Every file holds its own name and "old" or "new", so a file can be recognised wherever it is.
"""

import ctypes
import functools
import json
import os
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple, Self

from tests.support.runtime_case import TOOL, VARIABLES, wait_for

SKIP = 77
MIB = 1 << 20
DISK_BYTES = 256 * MIB
HEAD_BYTES = 1 << 14  # longer files only take room
STATE = "priv_validator_state.json"
STORE = ".stagger-backups"
CONTRACT = "ab" * 32 + ".wasm"
MS_REMOUNT, MNT_DETACH, PR_SET_CHILD_SUBREAPER = 32, 2, 36
LIBC = ctypes.CDLL(None, use_errno=True)


def enter_mount_namespace() -> None:
    """Runs this program again where only it sees its mounts. Exits with 77 if that cannot be done.
    If possible it gets its own list of processes too, since stagger looks through that for nodes,
    which takes long on a busy machine."""
    if os.environ.get("HAS_OWN_MOUNTS"):
        return
    for more in (["--pid", "--mount-proc", "--kill-child"], []):
        unshare = ["unshare", "--mount", *more, *([] if os.geteuid() == 0 else ["--map-root-user"])]
        tried = subprocess.run(
            [*unshare, "mount", "-t", "tmpfs", "none", tempfile.gettempdir()],
            capture_output=True,
            text=True,
            check=False,
        )
        if tried.returncode == 0:
            os.execvpe(
                "unshare",
                [*unshare, sys.executable, "-B", *sys.argv],
                {**os.environ, "HAS_OWN_MOUNTS": "1"},
            )
    print(f"skipped: no disks can be mounted here: {tried.stderr.strip()}")
    sys.exit(SKIP)


def mount_disk(path: Path, size: int = DISK_BYTES, flags: int = 0) -> None:
    path.mkdir(parents=True, exist_ok=True)
    if LIBC.mount(b"none", bytes(path), b"tmpfs", flags, f"size={size},mode=755".encode()):
        raise OSError(ctypes.get_errno(), f"{path} cannot be mounted")


def put_file(path: Path, content: str | bytes, size: int = 0) -> None:
    """Replaces the file, as databases do with tables. With `size` it takes that much room."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    with open(path, "wb") as file:
        file.write(content.encode() if isinstance(content, str) else content)
        file.flush()
        if size:
            os.posix_fallocate(file.fileno(), 0, size)


def read_file(path: str | Path) -> tuple[int, bytes]:
    file = os.open(path, os.O_RDONLY)
    try:
        return os.fstat(file).st_size, os.read(file, HEAD_BYTES)
    finally:
        os.close(file)


@functools.cache
def parse_settings(text: str) -> dict:
    return tomllib.loads(text)


Files = dict[str, tuple[int, bytes]]


def read_folder(folder: str | Path, prefix: str = "") -> Files:
    """Follows links, as the node does. Like the node, it ignores stagger's folder."""
    found: Files = {}
    with suppress(FileNotFoundError):
        for entry in os.scandir(folder):
            if entry.is_dir() and entry.name != STORE:
                found |= read_folder(entry.path, f"{prefix}{entry.name}/")
            elif entry.is_file():
                found[prefix + entry.name] = read_file(entry.path)
    return found


class Entry(NamedTuple):
    mode: int
    size: int
    content: bytes  # the beginning of a file, or the text of a link
    changed_ns: int
    inode: tuple[int, int]


class View(NamedTuple):
    """What a node gets at its start."""

    data: Files
    settings: dict[str, str]
    version: Files
    current: str


@dataclass(frozen=True)
class Layout:
    data: str = "folder"  # or "link", "mount"
    database: str = "folder"  # application.db; or "link", "mount"
    db_dir: str = "data"  # or "outside", or "moves": the new version takes it to a different folder
    wal: str = "folder"  # or "link"
    wasm: bool = False
    backups_elsewhere: bool = False
    has_neighbour: bool = False  # which has the same folder for its backups
    # or "renamed", "link", "link-within", or "moves": the operator gives it a different name within
    # the data
    state: str = "usual"
    can_exchange: bool = True  # RENAME_EXCHANGE


class Agent:
    """A process of tests/node/runtime_tool.c, which runs an agent's runtime and takes commands on
    its standard input."""

    def __init__(self, words: Sequence[str], environment: dict[str, str]) -> None:
        self.process = subprocess.Popen(
            words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0, env=environment
        )
        assert self.process.stdin and self.process.stdout
        self.input = self.process.stdin
        self.output = os.fdopen(self.process.stdout.fileno(), encoding="utf-8", closefd=False)

    def say(self, line: str) -> None:
        with suppress(BrokenPipeError):
            self.input.write(f"{line}\n".encode())

    def ask(self, line: str, answer: str) -> str:
        """Sends a command, and returns the next output line that starts with `answer`, or "" if the
        process has exited."""
        self.say(line)
        return next((said.strip() for said in self.output if said.startswith(answer)), "")

    def step(self, name: str) -> str:
        return self.ask(f"step {name}", f"ended {name}")

    def start_node(self) -> str:
        return self.ask("supervise", "changed")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        if failure:
            self.process.kill()
        self.process.communicate()


class Host:
    def __init__(self, layout: Layout) -> None:
        # nodes outlive their agents, and become children of this process
        LIBC.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        self.layout = layout
        self.root = Path(tempfile.mkdtemp(prefix="stagger host ")).resolve()
        self.home, self.second = self.root / "main" / "home", self.root / "second"
        self.data, self.config, self.tree = (
            self.home / "data",
            self.home / "config",
            self.home / "cosmovisor",
        )
        self.backup_dir = self.root / "backups" if layout.backups_elsewhere else None
        if layout.has_neighbour and not self.backup_dir:
            self.backup_dir = self.root / "main" / "backups"
        self.disks: list[Path] = []
        self.views: dict[str, View] = {}
        self.environment = {
            name: value for name, value in os.environ.items() if name not in VARIABLES
        }
        self.environment |= {"RUNTIME_TOOL_STAY": "1", "RUNTIME_TOOL_TRIAL": "1"}
        if not layout.can_exchange:
            self.environment["RUNTIME_TOOL_EXCHANGE"] = "22"
        self.state_name = "signer/last.json" if layout.state == "renamed" else f"data/{STATE}"
        self.db_dir = self.data if layout.db_dir == "data" else self.second / "databases"
        self.create_folders()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.end_node()
        LIBC.umount2(bytes(self.root), MNT_DETACH)
        self.root.rmdir()

    # --- the layout ---

    def add_disk(self, path: Path) -> None:
        mount_disk(path)
        self.disks.append(path)

    def place_folder(self, path: Path, how: str, elsewhere: Path) -> None:
        """Creates `path` as a plain folder, as a mount point, or as a link to `elsewhere`."""
        if how == "mount":
            self.add_disk(path)
        elif how == "link":
            elsewhere.mkdir(parents=True)
            path.symlink_to(elsewhere)
        else:
            path.mkdir()

    def create_folders(self) -> None:
        for disk in (self.root, self.root / "main", self.second, self.root / "backups"):
            self.add_disk(disk)
        for folder in (self.root / "agent", self.config, self.backup_dir):
            if folder:
                folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        self.place_folder(self.data, self.layout.data, self.second / "node" / "data")
        self.place_folder(
            self.data / "application.db",
            self.layout.database,
            self.second / "databases" / "application.db",
        )
        self.place_folder(self.data / "cs.wal", self.layout.wal, self.second / "wal")
        for version in ("genesis", "upgrades/v2"):
            put_file(
                self.tree / version / "bin" / "noded", f"#!/bin/sh\n# {version}\nexec sleep 600\n"
            )
            (self.tree / version / "bin" / "noded").chmod(0o755)
        (self.tree / "current").symlink_to("genesis")
        put_file(self.config / "priv_validator_key.json", "the validator's key")
        target = {
            "link": self.home / "signer" / "last.json",
            "link-within": Path("signer/last.json"),
        }.get(self.layout.state)
        if target:
            (self.data / STATE).symlink_to(target)

    def leave_room(self, disk: Path, free: int, flags: int = MS_REMOUNT) -> None:
        """Remounts a disk so that it has only `free` bytes free."""
        about = os.statvfs(disk)
        mount_disk(disk, max((about.f_blocks - about.f_bfree) * about.f_frsize + free, 1), flags)

    # --- what the node and its operator write ---

    def write_settings(self, age: str) -> None:
        db_dir = "data" if self.db_dir == self.data else self.db_dir
        put_file(
            self.config / "config.toml",
            f'written_by = "{age}"\ndb_dir = "{db_dir}"\n'
            f'priv_validator_state_file = "{self.state_name}"\n'
            '[consensus]\nwal_file = "data/cs.wal/wal"\n',
        )
        put_file(self.config / "app.toml", f'written_by = "{age}"\n')
        if age == "new":
            put_file(self.config / "added.toml", f'written_by = "{age}"\n')

    def sign(self, height: int, at_round: int = 0) -> None:
        """Writes a signing state, as the node does when it signs at this height and round."""
        put_file(
            (self.home / self.state_name).resolve(),
            json.dumps({"height": str(height), "round": at_round, "step": 3}),
        )

    def move_what_moves(self) -> None:
        """Relocates the database folder and the signing state, if the layout says that they
        move."""
        if self.layout.db_dir == "moves":
            shutil.rmtree(self.db_dir / "blockstore.db")
            self.db_dir = self.second / "moved"
        if self.layout.state == "moves":
            (self.home / self.state_name).unlink()
            self.state_name = "data/signer/last.json"

    def write_files(self, age: str, patches: bool = True, filler: int = 0) -> None:
        """Each age has files that the other lacks. With `patches` the first version's folder
        changes too. Each database grows by `filler`."""
        other = "old" if age == "new" else "new"
        if age == "new":
            self.move_what_moves()
        database = self.data / "application.db"
        files = [
            database / "000001.ldb",
            database / "000002.log",
            self.db_dir / "blockstore.db" / "CURRENT",
            self.data / "cs.wal" / "wal",
            database / f"{age}.txt",
            self.data / f"{age}.json",
        ]
        if self.layout.wasm:
            files.append(self.home / "wasm" / "state" / CONTRACT)
        if patches:
            files.append(self.tree / "genesis" / "library.so")
        for path in files:
            put_file(path, f"{age} {path.name}")
            if path.stem == age:
                path.with_stem(other).unlink(missing_ok=True)
        for folder in {path.parent for path in files if filler and self.tree not in path.parents}:
            put_file(folder / "filler", f"{age} filler", filler)
        self.write_settings(age)
        self.sign(100 if age == "old" else 200)
        self.views[age] = self.read_view()

    # --- what the node reads ---

    def read_settings(self) -> dict[str, dict]:
        return {
            path.name: parse_settings(path.read_text("utf-8-sig"))
            for path in self.config.glob("*.toml")
        }

    def read_view(self) -> View:
        settings = self.read_settings()
        db_dir = self.home / settings.get("config.toml", {}).get("db_dir", "data")
        data = {
            name: file
            for name, file in read_folder(self.data).items()
            if not name.startswith((STATE, "signer/", "blockstore.db/"))
        }
        data |= read_folder(db_dir / "blockstore.db", "blockstore.db/") | read_folder(
            self.home / "wasm", "wasm/"
        )
        return View(
            data,
            {name: values.get("written_by", "") for name, values in settings.items()},
            read_folder(self.tree / "genesis"),
            os.path.basename(os.readlink(self.tree / "current")),
        )

    def read_signer(self) -> tuple:
        """Returns the signing state and the key, as the node finds them."""
        settings = self.read_settings().get("config.toml", {})
        state = self.home / settings.get("priv_validator_state_file", f"data/{STATE}")
        return (
            state.is_symlink(),
            state.exists() and read_file(state),
            read_file(self.config / "priv_validator_key.json"),
        )

    # --- stagger ---

    def list_flags(self, keeps: int) -> list[str]:
        elsewhere = [f"--process-backup-dir={self.backup_dir}"] if self.backup_dir else []
        return [
            f"--process-home={self.home}",
            "--process-name=noded",
            f"--process-backups={keeps}",
            *elsewhere,
        ]

    def run_backup(
        self, *words: str, keeps: int = 2, prefix: Sequence[str] = ()
    ) -> tuple[int, str]:
        done = subprocess.run(
            [*prefix, TOOL, "backup", *words, *self.list_flags(keeps)],
            env=self.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout

    def start_agent(
        self, keeps: int = 2, prefix: Sequence[str] = (), words: Sequence[str] = ()
    ) -> Agent:
        """Starts a runtime that treats its version as on trial until it gets the command
        `trial no`."""
        return Agent(
            [
                *prefix,
                TOOL,
                str(self.root / "agent"),
                *(words or ["--runtime=process"]),
                *self.list_flags(keeps),
            ],
            self.environment,
        )

    def run_until_version_is_copied(self) -> None:
        with self.start_agent() as agent:
            agent.say("trial no")
            agent.start_node()
            wait_for((self.tree / STORE / "running").exists, "the version is copied")
        self.end_node()

    def install_v2(self, keeps: int = 2) -> str:
        """Runs the reinit step to v2, and returns the name of the backup that it made."""
        with self.start_agent(keeps) as agent:
            agent.ask("aim v2", "aimed")
            said = agent.step("reinit")
        assert "the data before it are in" in said, said
        return said.rpartition(" ")[2]

    def end_node(self) -> bool:
        """Kills the node, and returns whether there was one. No agent may be running."""
        has_run = False
        while True:
            try:
                has_run |= os.waitpid(-1, os.WNOHANG)[0] > 0
            except ChildProcessError:
                return has_run
            with suppress(OSError, IndexError, ValueError):
                pid = int((self.home / "stagger.pid").read_text().split()[1])
                # so it is a child, and its number is not a stranger's
                if os.waitpid(pid, os.WNOHANG)[0] == 0:
                    os.kill(pid, signal.SIGKILL)
                    os.waitpid(pid, 0)
                has_run = True
                continue
            time.sleep(0.001)

    # --- all files of all disks ---

    def walk_entries(self, folder: str) -> Iterator[tuple[str, Entry]]:
        for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
            about, content = entry.stat(follow_symlinks=False), b""
            if stat.S_ISLNK(about.st_mode):
                content = os.readlink(entry.path).encode()
            elif stat.S_ISREG(about.st_mode):
                content = read_file(entry.path)[1]
            is_folder = stat.S_ISDIR(about.st_mode)
            yield (
                entry.path,
                Entry(
                    about.st_mode,
                    0 if is_folder else about.st_size,
                    content,
                    about.st_mtime_ns,
                    (about.st_dev, about.st_ino),
                ),
            )
            if is_folder:
                yield from self.walk_entries(entry.path)

    def read_disks(self) -> dict[str, Entry]:
        return dict(self.walk_entries(str(self.root)))

    def write_disks(self, entries: dict[str, Entry]) -> None:
        """Replaces all disks by new ones that hold these entries."""
        LIBC.umount2(bytes(self.root), MNT_DETACH)
        mount_disk(self.root)
        disks = {str(disk) for disk in self.disks}
        written: dict[tuple[int, int], str] = {}
        for path, entry in entries.items():
            if path in disks:
                mount_disk(Path(path))
            elif stat.S_ISDIR(entry.mode):
                os.mkdir(path, stat.S_IMODE(entry.mode))
            elif stat.S_ISLNK(entry.mode):
                os.symlink(entry.content, path)
            elif written.setdefault(entry.inode, path) != path:
                os.link(written[entry.inode], path)
            else:
                file = os.open(path, os.O_WRONLY | os.O_CREAT, stat.S_IMODE(entry.mode))
                if os.write(file, entry.content) < entry.size:
                    os.posix_fallocate(file, 0, entry.size)
                os.utime(file, ns=(entry.changed_ns, entry.changed_ns))
                os.close(file)
