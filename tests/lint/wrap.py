"""Holds the prose of the README, CONTRIBUTING and the guides to 100 columns.

usage: python3 -m tests.lint.wrap ROOT [--fix] [PAGE...]

Tables, headings, code and comments stay as they are, and no line ends within a command or a link.
--fix fills every paragraph again; the target `format` runs that.
"""

import argparse
import re
import sys
from pathlib import Path

COLUMNS = 100
GENERATED = ("OPTIONS.md", "SETTINGS.md")
ITEM = re.compile(r" *(?:[-*]|\d+\.) +")
VERBATIM = re.compile(r" *(?:[#|<]|!\[|>?$)")
WORD = re.compile(r"(?:`[^`]*`|\[[^\]]*\]\([^)]*\)|\S)+")
BEGINS_BLOCK = re.compile(r"(?:[-*+=]+|\d+[.)])$|[#|<>]|!\[")  # if it began a line


def list_pages(root: Path) -> list[Path]:
    guides = [page for page in (root / "node/guide").glob("*.md") if page.name not in GENERATED]
    return [root / "README.md", root / "CONTRIBUTING.md", root / "sim/DEVNET.md", *sorted(guides)]


def measure_indent(line: str) -> int:
    """Returns the column at which a line's text begins, after the mark of an item or a
    quotation."""
    item = ITEM.match(line)
    return item.end() if item else len(line) - len(line.lstrip("> "))


def find_paragraphs(lines: list[str]) -> list[range]:
    """Returns the numbers of the lines of each paragraph, and of each item of a list."""
    paragraphs: list[range] = []
    is_fenced, margin = False, 0
    for number, line in enumerate(lines):
        is_fence = line.lstrip().startswith("```")
        is_fenced ^= is_fence
        if is_fence or is_fenced or VERBATIM.match(line):
            margin = 0 if line.startswith(("#", "|", "```")) else margin
        elif paragraphs and paragraphs[-1].stop == number and not ITEM.match(line):
            paragraphs[-1] = range(paragraphs[-1].start, number + 1)
        elif not line.startswith(" " * (margin + 4)):
            paragraphs.append(range(number, number + 1))
            margin = measure_indent(line)
    return paragraphs


def fill_paragraph(lines: list[str]) -> list[str]:
    indent = measure_indent(lines[0])
    margin = re.sub(r"[^>]", " ", lines[0][:indent])
    words: list[str] = []
    for word in WORD.findall(" ".join(line[measure_indent(line) :] for line in lines)):
        if words and BEGINS_BLOCK.match(word):
            words[-1] += " " + word
        else:
            words.append(word)
    filled = [lines[0][:indent] + words[0]]
    for word in words[1:]:
        if len(filled[-1]) + 1 + len(word) <= COLUMNS:
            filled[-1] += " " + word
        else:
            filled.append(margin + word)
    return filled


def fill_page(text: str) -> str:
    lines = text.split("\n")
    for place in reversed(find_paragraphs(lines)):
        lines[place.start : place.stop] = fill_paragraph(lines[place.start : place.stop])
    return "\n".join(lines)


def find_wide_lines(text: str) -> list[int]:
    """Returns the numbers, from 1, of the lines of prose that are too wide and can be broken."""
    lines = text.split("\n")
    return [
        number + 1
        for place in find_paragraphs(lines)
        for number in place
        if len(lines[number]) > COLUMNS and len(fill_paragraph([lines[number]])) > 1
    ]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=Path)
    parser.add_argument("--fix", action="store_true")
    parser.add_argument("pages", type=Path, nargs="*")
    options = parser.parse_intermixed_args()
    complaints = 0
    for page in options.pages or list_pages(options.root):
        if options.fix:
            page.write_text(fill_page(page.read_text()))
        for number in find_wide_lines(page.read_text()):
            print(f"{page}:{number}: over {COLUMNS} columns; the target `format` wraps it")
            complaints += 1
    return int(complaints > 0)


if __name__ == "__main__":
    sys.exit(main())
