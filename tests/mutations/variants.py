#!/usr/bin/env python3
"""Reads the broken variants of variants.txt, and writes copies of sources in which each can be
selected at run time.

variants.py FILE COPY     writes this source, named from the root, with all its variants in it
variants.py ROOT          the lint: every old text is found exactly once, and no two are in each other's way
"""

import re
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
LIST = "tests/mutations/variants.txt"
WORDS = re.compile(r"    (by|in|always|[-+])(?: (.*))?$")
NAME = re.compile(r"([A-Z_]+)  \S")


@dataclass
class Change:
    """One replacement of text in a source file."""

    file: str
    old: list[str] = field(default_factory=list)
    new: list[str] = field(default_factory=list)


@dataclass
class Variant:
    number: int  # 0: always applied, whichever variant is selected
    name: str
    catchers: list[str] = field(default_factory=list)
    changes: list[Change] = field(default_factory=list)


def add_line_to_variant(variant: Variant, word: str, rest: str) -> None:
    """Adds one line of variants.txt to the variant; `word` is by, always, in, + or -."""
    if word == "by":
        variant.catchers.append(rest)
    elif word == "always":
        variant.number = 0
    elif word == "in":
        variant.changes.append(Change(rest))
    elif word == "+":
        variant.changes[-1].new.append(rest)
    else:
        if variant.changes[-1].new:  # another place in the same file
            variant.changes.append(Change(variant.changes[-1].file))
        variant.changes[-1].old.append(rest)


def read(text: str) -> list[Variant]:
    """Parses variants.txt, and exits at a malformed line."""
    variants: list[Variant] = []
    for number, line in enumerate(text.splitlines(), 1):
        name, words = NAME.match(line), WORDS.match(line)
        if name:
            variants.append(Variant(len(variants) + 1, name[1]))
        elif words and variants:
            add_line_to_variant(variants[-1], words[1], words[2] or "")
        elif line and not line.startswith("#"):
            raise SystemExit(f"{LIST}:{number}: is neither a name nor by, in, - or +: {line}")
    return variants


def find_old_text(text: str, change: Change) -> list[tuple[int, int]]:
    """Returns the spans at which the change's old text occurs, ignoring differences in white
    space."""
    words = " ".join(change.old).split()
    return (
        [match.span() for match in re.finditer(r"\s+".join(map(re.escape, words)), text)]
        if words
        else []
    )


def format_variant_switch(number: int, old: str, new: str) -> str:
    """Returns a C statement or expression that runs `new` if this variant is active, and `old`
    otherwise."""
    if number == 0:
        return new
    if old.endswith((";", "}")):
        return f"if (variant_is({number})) {{ {new} }} else {{ {old} }}"
    return f"(variant_is({number}) ? ({new}) : ({old}))"


def apply(variants: list[Variant], path: str, text: str) -> str:
    """Returns the source with all its variants built in. Variants with the same old text are
    nested."""
    found: dict[tuple[int, int], str] = {}
    for variant in variants:
        for change in variant.changes:
            if change.file == path:
                place = find_old_text(text, change)[0]
                old = found.get(place, text[place[0] : place[1]])
                found[place] = format_variant_switch(variant.number, old, "\n".join(change.new))
    for (begin, end), new in sorted(found.items(), reverse=True):
        text = text[:begin] + new + text[end:]
    return f'#include "tests/mutations/variant.h"\n#line 1 "{path}"\n{text}'


def check(variants: list[Variant], text_of: Callable[[str], str]) -> list[str]:
    """Returns complaints about variants that have no catcher, do not match exactly once, or
    overlap."""
    complaints, taken = [], dict[str, dict[tuple[int, int], str]]()
    for variant in variants:
        if variant.number and not variant.catchers:
            complaints.append(f"{LIST}: {variant.name}: nobody has to catch it")
        for change in variant.changes:
            found = find_old_text(text_of(change.file), change)
            if len(found) != 1:
                complaints.append(
                    f"{LIST}: {variant.name}: in {change.file} {len(found)} times, not once: "
                    f"{' '.join(change.old)}"
                )
                continue
            others = taken.setdefault(change.file, {})
            complaints += [
                f"{LIST}: {variant.name}: its old text in {change.file} overlaps that of {name}"
                for place, name in others.items()
                if place != found[0] and place[0] < found[0][1] and found[0][0] < place[1]
            ]
            others[found[0]] = variant.name
    return complaints


def make_file_reader(root: Path) -> Callable[[str], str]:
    """Returns a function that reads a file below `root`, and returns "" if it is missing."""
    return lambda path: (root / path).read_text(encoding="utf-8") if (root / path).exists() else ""


def main(words: list[str]) -> int:
    if len(words) == 2:
        variants = read((ROOT / LIST).read_text(encoding="utf-8"))
        Path(words[1]).parent.mkdir(parents=True, exist_ok=True)
        Path(words[1]).write_text(
            apply(variants, words[0], make_file_reader(ROOT)(words[0])), encoding="utf-8"
        )
        return 0
    root = Path(words[0])
    complaints = check(read((root / LIST).read_text(encoding="utf-8")), make_file_reader(root))
    print("\n".join(complaints) or "every variant has its place")
    return 1 if complaints else 0


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1:]))
