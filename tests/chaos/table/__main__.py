"""Plays the table of situations and troubles: see tests/chaos/table/README.md.

Exit status 0: all cells pass; 1: otherwise; 2: the harness has failed; 77: it cannot run here.
"""

import argparse
import sys
from fnmatch import fnmatch

from ..story import Story
from ..table_command import parse_options, play_table
from .cells import CALM_CELLS, explain_impossible
from .hosts import VARIED, choose_calm_hosts, choose_hosts
from .play import CellRunner
from .recurring import list_recurring_cells


def parse_host(text: str) -> dict[str, str]:
    host = dict(part.partition("=")[::2] for part in text.split(","))
    if any(value not in VARIED.get(name, ()) for name, value in host.items()):
        known = ", ".join(f"{name}={'|'.join(values)}" for name, values in VARIED.items())
        raise argparse.ArgumentTypeError(f"a host has {known}")
    return host


def create_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python3 -m tests.chaos.table", description=__doc__)
    add = parser.add_argument
    add("cells", nargs="*", default=["*"], help="such as turn/exits/before or 'calm/*'")
    add("--host", type=parse_host, default={}, help="such as driver=docker,boot=yes")
    add("--draw", type=int, default=0, help="a different choice of hosts that has all pairs")
    return parser


def select_stories(options: argparse.Namespace) -> list[Story]:
    """Also prints why a cell is left out, if --host makes it impossible."""
    entries = [
        (cell.name, host, explain_impossible(cell, host | options.host))
        for cell, host in choose_hosts(options.draw).items()
    ]
    entries += [
        (f"calm/{name}/{host['driver']}-{host['chain']}", host, "")
        for name in CALM_CELLS
        for host in choose_calm_hosts(name)
    ]
    entries += [(name, host, "") for name, host in list_recurring_cells()]
    for pattern in options.cells:
        if not any(fnmatch(name, pattern) for name, _, _ in entries):
            sys.exit(f"no cell has the name {pattern}; --list shows all")
    stories = []
    for name, host, reason in entries:
        if not any(fnmatch(name, pattern) for pattern in options.cells):
            continue
        if reason:
            print(f"{name} is left out: {reason}")
        else:
            stories.append(Story({"cell": name} | host | options.host, []))
    return stories


def main() -> int:
    options = parse_options(create_parser())
    return play_table(select_stories(options), options, CellRunner)


if __name__ == "__main__":
    sys.exit(main())
