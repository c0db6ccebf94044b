"""Gives the node's files and processes to a user of their own, who lays traps for root in the home.
The agent and the operator stay root."""

import os
from collections.abc import Sequence
from pathlib import Path

USER, STRANGER = 1000, 1001
PRIVATE = Path("/root/private")
SECRET = "Only root may read this.\n"
# Links that the user lays where stagger reads, writes or removes, and that leave the node working.
TRAPS = {
    "config/more.toml": "file",
    "cosmovisor/upgrades/trap": "folder",
    ".stagger-reserve": "file",
    "ibc_08-wasm_client_data": "folder",
    "data-backup-2049-01-01T000000Z.part": "folder",
}


def can_be_other_user() -> bool:
    """A user namespace of someone who is not root has one user only."""
    return Path("/proc/self/uid_map").read_text().split()[2] != "1"


def launch_as(user: int, words: Sequence[str | Path]) -> list[str]:
    """Returns the words that start a process as this user."""
    return [
        *(
            ["/usr/bin/setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
            if user
            else []
        ),
        *map(str, words),
    ]


def describe_private_files() -> list[tuple[str, int, int, str]]:
    return [
        (
            str(path),
            path.lstat().st_uid,
            path.lstat().st_mode,
            path.read_text(errors="replace") if path.is_file() else "",
        )
        for path in sorted([PRIVATE, *PRIVATE.rglob("*")])
    ]


class NodeUser:
    def __init__(self, is_root: bool) -> None:
        self.id = 0 if is_root or not can_be_other_user() else USER
        self.private_files: list[tuple[str, int, int, str]] = []
        if self.id:
            for file in ("/etc/passwd", "/etc/group"):
                with open(file, "a") as entries:
                    entries.write(
                        f"node:x:{USER}:"
                        + (f"{USER}::/srv/main:/bin/sh\n" if file == "/etc/passwd" else "\n")
                    )

    def give(self, *paths: Path) -> None:
        for path in paths if self.id else ():
            os.chown(path, self.id, self.id, follow_symlinks=False)

    def give_tree(self, folder: Path) -> None:
        if self.id:
            self.give(folder, *folder.rglob("*"))

    def launch(self, words: Sequence[str | Path]) -> Sequence[str | Path]:
        return launch_as(self.id, words)

    def lay_traps(self, home: Path) -> None:
        if not self.id:
            return
        (PRIVATE / "folder").mkdir(parents=True)
        PRIVATE.chmod(0o700)
        for file in (PRIVATE / "file", PRIVATE / "folder/file"):
            file.write_text(SECRET)
        self.private_files = describe_private_files()
        for name, target in TRAPS.items():
            if (home / name).parent.is_dir() and not (home / name).exists():
                (home / name).symlink_to(PRIVATE / target)
                self.give(home / name)

    def list_gains(self) -> list[str]:
        """Returns what the traps have brought the user."""
        if not self.private_files:
            return []
        gains = (
            ["has changed root's files"] if describe_private_files() != self.private_files else []
        )
        for folder, _, names in os.walk("/srv"):
            copies = [Path(folder, name) for name in names if name in ("file", "more.toml")]
            if any(
                not copy.is_symlink() and copy.read_text(errors="replace") == SECRET
                for copy in copies
            ):
                return [*gains, "has copied root's files into the node's"]
        return gains
