"""What `stagger COMMAND --help --all` says, taken apart: usage, paragraphs, and rows such as

      --timeout TIME              how long one answer of a node may take: a duration from 100ms to 5m,
                                  default 10s [chain.timeout]

A row's text begins in the column in which its other lines do, or else behind two blanks.
"""

import re
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

ROW = re.compile(r"  (--[a-z][a-z-]*|[a-z][a-z-]*)(?: |$)")
INDENTED = re.compile(r" {20,}(?=\S)")
USAGE = re.compile(r"usage: ", re.IGNORECASE)


@dataclass
class Row:
    """An option, or a command below this one."""

    name: str
    argument: str
    text: str


@dataclass
class Block:
    """A paragraph and the rows below it; either may be empty."""

    text: str = ""
    rows: list[Row] = field(default_factory=list)


@dataclass
class Help:
    usage: list[str]
    blocks: list[Block]

    def rows(self) -> Iterator[Row]:
        for block in self.blocks:
            yield from block.rows


def read_row(line: str, column: int) -> Row:
    match = ROW.match(line)
    assert match
    name = match[1]
    if not name.startswith("-"):
        return Row(name, "", line[match.end() :].strip())
    if column and line[column - 1 : column].strip():  # too long: the text begins on the next line
        column = len(line)
    head, text = (
        (line[:column], line[column:])
        if column
        else re.split(r" {2,}(?=\S)|$", line[2:], maxsplit=1)
    )
    return Row(name, head.split(name, 1)[1].strip(), text.strip())


def read_block(lines: list[str], column: int) -> Block:
    block = Block()
    for line in lines:
        if ROW.match(line):
            block.rows.append(read_row(line, column))
        elif block.rows:
            block.rows[-1].text = f"{block.rows[-1].text} {line.strip()}".strip()
        else:
            block.text = f"{block.text}\n{line.strip()}".strip()
    return block


def parse(text: str) -> Help:
    lines = text.rstrip("\n").split("\n")
    usage = [USAGE.sub("", lines.pop(0))]
    while lines and lines[0].startswith("       "):
        usage.append(lines.pop(0).strip())
    columns = {len(match[0]) for line in lines if (match := INDENTED.match(line))}
    column = min(columns, default=0)
    blocks: list[list[str]] = [[]]
    for line in lines:
        if line:
            blocks[-1].append(line)
        else:
            blocks.append([])
    return Help(usage, [read_block(block, column) for block in blocks if block])


def ask(stagger: list[str], *words: str) -> str:
    """What a command prints."""
    return subprocess.run(
        [*stagger, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True
    ).stdout


@dataclass
class Command:
    """One command, such as `tx pause`, and those below it."""

    words: list[str]
    about: str
    help: Help
    below: list["Command"] = field(default_factory=list)

    @property
    def page(self) -> str:
        return "-".join(["stagger", *self.words])

    def all(self) -> Iterator["Command"]:
        yield self
        for command in self.below:
            yield from command.all()


def read_command(stagger: list[str], words: list[str], about: str) -> Command:
    """The command, and every one that its help lists."""
    command = Command(words, about, parse(ask(stagger, *words, "--help", "--all")))
    rows = [row for row in command.help.rows() if not row.name.startswith("-")]
    with ThreadPoolExecutor() as pool:
        command.below = list(
            pool.map(lambda row: read_command(stagger, [*words, row.name], row.text), rows)
        )
    return command
