"""Lays out the node's home on the host's disks, and reads and writes the marks in its data."""

import json
import os
import shutil
from dataclasses import dataclass
from pathlib import Path

from ..history import MISSING_STATE, Mark, Marks, SigningState, is_whole
from ..machine.clock import EPOCH_S, now
from ..machine.sandbox import bind, mount_disk, resize_disk
from .node_user import NodeUser

MAIN_DISK, FAST_DISK, BACKUP_DISK = Path("/srv/main"), Path("/srv/fast"), Path("/srv/backups")
HOME = MAIN_DISK / "node"
NEIGHBOUR_HOME = MAIN_DISK / "neighbour"
AGENT_DIR = Path("/var/lib/stagger")
MARK_FILE = "000003.log"  # goleveldb writes its log in place
MARK_SIZE = 256
TABLE = bytes(32 * 1024)
FIRST_TABLES = 3
PLENTY = 64 << 30
USUAL_STATE_FILE = "data/priv_validator_state.json"


@dataclass(frozen=True)
class Layout:
    data: str
    database: str
    wasm: str
    state_file: str
    agent_dir: str


def name_table(place: str, number: int) -> str:
    return f"{number:064x}.wasm" if place == "wasm" else f"{number + 10:06}.ldb"


def write_mark(folder: Path | str, place: str, mark: Mark) -> None:
    """The file has the time of the story's clock: the kernel's would not tell two writes in a quick
    succession apart."""
    file = os.open(f"{folder}/{MARK_FILE}", os.O_WRONLY | os.O_CREAT, 0o644)
    try:
        os.write(file, json.dumps([place, *vars(mark).values()]).ljust(MARK_SIZE).encode())
        os.utime(file, (EPOCH_S + now(), EPOCH_S + now()))
    finally:
        os.close(file)


def read_mark(folder: Path | str) -> tuple[str, Mark] | None:
    """Returns which place the folder is a copy of and its mark, or None if any of its files is
    missing or cut off."""
    try:
        with open(f"{folder}/{MARK_FILE}", "rb", buffering=0) as file:
            place, *values = json.loads(file.read(MARK_SIZE * 2).decode())
        mark = Mark(*values)
        complete = all(
            os.stat(f"{folder}/{name_table(place, number)}").st_size == len(TABLE)
            for number in range(mark.tables)
        )
    except OSError, ValueError:
        return None
    return (place, mark) if complete else None


def write_place(folder: Path, place: str, mark: Mark) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for number in range(mark.tables):
        (folder / name_table(place, number)).write_bytes(TABLE)
    if place != "wasm":
        (folder / "LOCK").touch()
        (folder / "CURRENT").write_text("MANIFEST-000001\n")
    write_mark(folder, place, mark)


def format_signing_state(height: int) -> str:
    return json.dumps({"height": str(height), "round": 0, "step": 3 if height else 0})


def link_elsewhere(path: Path, target: Path) -> None:
    target.mkdir(parents=True)
    path.symlink_to(target)


class Disks:
    def __init__(self, layout: Layout, user: NodeUser) -> None:
        self.layout, self.user = layout, user
        self.disks = [MAIN_DISK, FAST_DISK, BACKUP_DISK]
        self.foreign_files: dict[str, Path] = {}  # by their contents
        self.state_file = HOME / layout.state_file
        databases = FAST_DISK / "db" if layout.database == "db_dir" else HOME / "data"
        self.places = {
            "application.db": HOME / "data/application.db",
            "blockstore.db": databases / "blockstore.db",
            "state.db": databases / "state.db",
        }
        if layout.wasm != "none":
            self.places["wasm"] = HOME / "wasm"
        self.create_folders()

    def create_folders(self) -> None:
        for disk in self.disks:
            mount_disk(disk)
            self.add_foreign_file(disk / "notes/notes.txt")
        (HOME / "config").mkdir(parents=True)
        self.create_folder(HOME / "data", self.layout.data, FAST_DISK / "node-data")
        self.create_folder(
            self.places["application.db"], self.layout.database, FAST_DISK / "application"
        )
        if self.layout.wasm != "none":
            self.create_folder(HOME / "wasm", self.layout.wasm, FAST_DISK / "contracts")
        (HOME / "data/cs.wal").mkdir()
        (HOME / "data/cs.wal/wal").write_text("messages\n")
        self.state_file.parent.mkdir(exist_ok=True)
        if self.layout.agent_dir == "main disk":
            (MAIN_DISK / "agent").mkdir(mode=0o700)
            bind(MAIN_DISK / "agent", AGENT_DIR)

    def create_folder(self, path: Path, kind: str, elsewhere: Path) -> None:
        if kind == "link":
            link_elsewhere(path, elsewhere)
        elif kind == "mount":
            mount_disk(path)
            self.add_foreign_file(path / "lost+found/file")
        else:
            path.mkdir()

    def add_foreign_file(self, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"This is not stagger's: {path}\n")
        self.protect_file(path)

    def protect_file(self, path: Path) -> None:
        self.foreign_files[path.read_text()] = path

    def list_lost_files(self) -> list[str]:
        """A file that has been moved is not lost."""

        def has_text(path: Path, text: str) -> bool:
            return path.is_file() and path.read_text() == text

        return [
            str(path)
            for text, path in self.foreign_files.items()
            if not has_text(path, text)
            and not any(has_text(other, text) for other in Path("/srv").rglob(path.name))
        ]

    def write_data(self, mark: Mark) -> None:
        """Replaces the files of each place, as `rm` with a pattern and `tar` would. Links, mounts
        and hidden files stay."""
        for place, folder in self.places.items():
            if folder.is_symlink():
                folder.resolve().mkdir(parents=True, exist_ok=True)
            for file in folder.glob("[!.]*"):
                if file.is_file():
                    file.unlink()
            write_place(folder, place, mark)
            self.user.give_tree(folder.resolve())

    def empty_data(self) -> None:
        """Removes all that is in the folder of the data and of the databases, but mount points."""
        for folder in {
            HOME / "data",
            *(place.parent for place in self.places.values() if place.suffix == ".db"),
        }:
            for entry in (entry for entry in folder.glob("*") if entry.name != "lost+found"):
                if entry.is_dir() and not entry.is_symlink():
                    shutil.rmtree(entry, ignore_errors=True)
                else:
                    entry.unlink()
        self.foreign_files = {
            text: path
            for text, path in self.foreign_files.items()
            if path.exists() or not path.is_relative_to(HOME / "data")
        }

    def read_marks(self) -> Marks:
        found = {place: read_mark(folder) for place, folder in self.places.items()}
        return {place: one[1] if one and one[0] == place else None for place, one in found.items()}

    def has_good_data(self) -> bool:
        marks = self.read_marks()
        return is_whole(marks) and not any(mark and mark.ruined_at for mark in marks.values())

    def find_whole_copies(self) -> list[Mark]:
        """Returns the marks of which every place has a complete copy somewhere on the disks."""
        found: dict[Mark, set[str]] = {}
        for folder, _, files in os.walk("/srv"):
            if MARK_FILE in files and (one := read_mark(folder)):
                found.setdefault(one[1], set()).add(one[0])
        return [mark for mark, places in found.items() if places >= set(self.places)]

    def read_signing_state(self) -> SigningState:
        try:
            state = json.loads(self.state_file.read_text())
            return int(state["height"]), int(state["round"]), int(state["step"])
        except OSError, ValueError, KeyError:
            return MISSING_STATE

    def find_data_disk(self) -> Path:
        folder = self.places["application.db"].resolve()
        return next(path for path in (folder, *folder.parents) if path.is_mount())

    def limit_room(self, disk: Path, free: int) -> None:
        """Shrinks the disk until so many bytes are free, which costs less memory than filling
        it."""
        about = os.statvfs(disk)
        resize_disk(disk, (about.f_blocks - about.f_bfree) * about.f_frsize + free)

    def make_room(self) -> None:
        for line in Path("/proc/mounts").read_text().splitlines():
            if line.startswith("disk /srv/") and Path(line.split()[1]).is_mount():
                resize_disk(Path(line.split()[1]), PLENTY)

    def measure_data(self) -> int:
        return len(self.places) * (FIRST_TABLES + 2) * len(TABLE)
