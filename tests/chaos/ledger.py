"""Remembers on disk which stories were played and how they ended, so that a run can continue where
it was stopped."""

import contextlib
import hashlib
import os
from collections.abc import Iterable
from pathlib import Path

from .summary import Summary, parse_summary


def list_harness_sources(folder: Path) -> list[Path]:
    """Returns the files that draw, play and judge. expected.txt is not among them: it changes no
    result."""
    files = [*folder.rglob("*.py"), *folder.glob("*.jsonl")]
    return sorted(file for file in files if not file.name.startswith("test_"))


def list_program_parts(program: Path) -> list[Path]:
    """Returns the files with a program's code. A program also contains its commit, which a page
    changes, so these are the parts that it was linked from, unless they are missing or newer."""
    build = program.parent
    parts = [build / name / f"libstagger_{name}.a" for name in ("coord", "proto", "node", "sim")]
    parts.append(build / "node/CMakeFiles/stagger.dir/main.c.o")
    linked_at = program.stat().st_mtime
    is_linked = all(part.exists() and part.stat().st_mtime <= linked_at for part in parts)
    return parts if program.name == "stagger" and is_linked else [program]


def name_ledger(files: Iterable[Path], circumstances: str) -> str:
    """Returns a file name that is different if the contents of any of the files, or the
    circumstances, are."""
    digest = hashlib.sha256(circumstances.encode())
    for file in files:
        digest.update(hashlib.sha256(file.read_bytes()).digest())
    return f"played-{digest.hexdigest()[:12]}.jsonl"


def read_ledger(path: Path) -> list[Summary]:
    """A line that a kill or a power cut has damaged is left out, so its story is played again."""
    summaries = []
    for line in path.read_text(errors="replace").splitlines() if path.exists() else ():
        with contextlib.suppress(ValueError):
            summaries.append(parse_summary(line))
    return summaries


def append_to_ledger(path: Path, summary: Summary) -> None:
    """The line break comes first, so that the summary is not joined to a line that was cut off."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        file.write("\n" + summary.to_json())
        file.flush()
        os.fsync(file.fileno())
