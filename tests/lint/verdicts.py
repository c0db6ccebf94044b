"""Remembers which C files clang-tidy has passed, so that it reads only those in which something has
changed.

A verdict is an empty file in ~/.cache/stagger/tidy. Its name is a hash of all that the linter sees:
its version and settings, the compiler's options, and the text of the file and of every header that
it includes. Clones share verdicts. Complaints are not kept.
"""

import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

KEPT_S = 60 * 86400  # since a verdict was last used


def find_folder() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "stagger" / "tidy"


def list_inputs(command: str, directory: str) -> list[Path]:
    """Returns the source and all headers that this command of the compiler reads, or nothing if it
    fails."""
    words = shlex.split(command)
    output = words.index("-o")
    done = subprocess.run(
        [*words[:output], *words[output + 2 :], "-M"],
        cwd=directory,
        capture_output=True,
        text=True,
        check=False,
    )
    names = re.split(r"(?<!\\)\s+", done.stdout.replace("\\\n", " ").strip())[1:]
    return [] if done.returncode else [Path(directory, name.replace("\\ ", " ")) for name in names]


class Verdicts:
    def __init__(self, root: Path, build: Path, linter: str, folder: Path) -> None:
        """`linter` is any text that changes with the linter's version and settings."""
        self.root, self.linter, self.folder = root.resolve(), linter, folder
        self.commands = json.loads((build / "compile_commands.json").read_text())
        # An edit that changes the list also changes a file in it, so one listing is enough.
        self.list_inputs = functools.cache(list_inputs)

    def hash_inputs(self, file: str) -> str | None:
        """Returns the name of this file's verdict, or None if the build does not tell what the file
        is made of."""
        path, parts = str(self.root / file), []
        for entry in (entry for entry in self.commands if entry["file"] == path):
            inputs = self.list_inputs(entry["command"], entry["directory"])
            if not inputs or not all(one.is_file() for one in inputs):
                return None
            parts += [
                *shlex.split(entry["command"]),
                *(f"{one} {hashlib.sha256(one.read_bytes()).hexdigest()}" for one in inputs),
            ]
        text = "\n".join([self.linter, *parts]).replace(str(self.root), "")
        return hashlib.sha256(text.encode()).hexdigest() if parts else None

    def lint_if_changed(self, file: str, lint: Callable[[str], str]) -> str:
        """Returns the complaint of lint(file), which is not called if the file has passed as it is
        now."""
        name = self.hash_inputs(file)
        if name and (self.folder / name).exists():
            (self.folder / name).touch()
            return ""
        complaint = lint(file)
        # it may have been edited during the check
        if name and not complaint and name == self.hash_inputs(file):
            self.folder.mkdir(parents=True, exist_ok=True)
            (self.folder / name).touch()
        return complaint

    def forget_unused(self) -> None:
        for verdict in self.folder.glob("*"):
            if verdict.stat().st_mtime < time.time() - KEPT_S:
                verdict.unlink(missing_ok=True)
