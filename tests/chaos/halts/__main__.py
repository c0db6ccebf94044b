"""Plays the table of halts: see tests/chaos/halts/README.md.

Exit status 0: all cells pass; 1: otherwise; 2: the harness has failed; 77: it cannot run here.
"""

import argparse
import sys
from fnmatch import fnmatch

from ..story import Story
from ..table_command import parse_options, play_table
from .cells import list_cells
from .play import HaltRunner


def select_stories(patterns: list[str]) -> list[Story]:
    names = [cell.name for cell in list_cells()]
    for pattern in patterns:
        if not any(fnmatch(name, pattern) for name in names):
            sys.exit(f"no cell has the name {pattern}; --list shows all")
    return [
        Story({"cell": name}, [])
        for name in names
        if any(fnmatch(name, pattern) for pattern in patterns)
    ]


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.chaos.halts", description=__doc__)
    parser.add_argument("cells", nargs="*", default=["*"], help="such as 'behind/*/fork/*'")
    options = parse_options(parser)
    return play_table(select_stories(options.cells), options, HaltRunner)


if __name__ == "__main__":
    sys.exit(main())
