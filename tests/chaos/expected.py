"""Reads expected.txt, the list of violations that do not fail a run."""

from collections.abc import Collection
from pathlib import Path

from .judge import HARMS

EXPECTED = Path(__file__).with_name("expected.txt")
Listed = set[tuple[str, str]]  # a story's name, and an invariant


def parse_expected(text: str, invariants: Collection[str]) -> Listed:
    """Raises ValueError at the first wrong line. A group of lines begins with a comment, and ends
    at an empty line."""
    listed: Listed = set()
    has_comment = False
    for number, line in enumerate(text.splitlines(), 1):
        words = line.split()
        if not words or words[0].startswith("#"):
            has_comment = bool(words)
        elif len(words) != 2 or words[1] not in invariants:
            raise ValueError(
                f"line {number} is not a story's name followed by an invariant: {line}"
            )
        elif words[1] in HARMS:
            raise ValueError(f"line {number} expects harm, which has to be mended: {line}")
        elif not has_comment:
            raise ValueError(f"line {number} is not under a comment that says the fault: {line}")
        else:
            listed.add((words[0], words[1]))
    return listed
