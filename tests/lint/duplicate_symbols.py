#!/usr/bin/env python3
"""Finds symbols that two objects of the libraries define. The linker would silently take the first
one.

usage: duplicate_symbols.py NM ARCHIVE...
"""

import subprocess
import sys


def twice(listing: str) -> dict[str, list[str]]:
    """Maps each duplicate symbol to its objects. `listing` is the output of `nm -A`:
    `archive:object:value type name`."""
    found: dict[str, list[str]] = {}
    for line in listing.splitlines():
        place, kind, name = (line.split() + ["", "", ""])[:3]
        if kind and kind in "TDBRC":
            found.setdefault(name, []).append(":".join(place.split(":")[:-1]))
    return {name: places for name, places in found.items() if len(places) > 1}


def main() -> int:
    listing = subprocess.run(
        [sys.argv[1], "-A", "--defined-only", *sys.argv[2:]],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    names = twice(listing.stdout)
    for name, places in sorted(names.items()):
        print(f"{name} is defined in {' and in '.join(places)}: rename one")
    return 1 if names or not listing.stdout else 0


if __name__ == "__main__":
    sys.exit(main())
