"""Writes node/guide/SETTINGS.md and OPTIONS.md from the program's --help, so that both can be read
without installing it.

    python3 node/package/manual/reference.py [--update] STAGGER

Without --update it exits with 1 if a page is not what would be written.
"""

import itertools
import re
import sys
from pathlib import Path

from helptext import Command, Row, read_command
from pages import SETTING

GUIDE = Path(__file__).resolve().parents[2] / "guide"
WRITTEN_BY = (
    "<!-- Written by `python3 node/package/manual/reference.py --update build/dev/stagger`. -->\n"
)
SETTINGS_HEAD = """# All settings

The agent's settings are in `/etc/stagger/agent.conf`. The setting `limits.hours` is the key `hours` in the section `[limits]`. After a change, run
`sudo stagger check` and restart the agent; the node keeps running. [COMMANDS.md](COMMANDS.md#settings) explains how the file is written.

Each setting is also an option of `stagger setup` and `stagger run`. Each row ends with the values that the setting takes, and its default.
"""
OPTIONS_HEAD = """# All commands and options

This page has what `stagger COMMAND --help --all` prints, without the [settings](SETTINGS.md). [COMMANDS.md](COMMANDS.md) has the exit statuses. Commands that read
settings also take `--config FILE`.
"""


def escape_text(text: str) -> str:
    """Keeps Markdown from acting on the text outside of backquotes."""
    parts = " ".join(text.split()).replace("|", "\\|").split("`")
    return "`".join(
        part if index % 2 else re.sub(r"([*<\[])", r"\\\1", part)
        for index, part in enumerate(parts)
    )


def format_option(row: Row) -> str:
    return "`" + f"{row.name} {row.argument}".strip().replace("|", "\\|") + "`"


def format_settings(run: Command) -> str:
    rows = [(found, row) for row in run.help.rows() if (found := SETTING.fullmatch(row.text))]
    text = SETTINGS_HEAD
    for section, members in itertools.groupby(
        sorted(rows, key=lambda pair: pair[0][2]), key=lambda pair: pair[0][2]
    ):
        text += f"\n## {section}\n\n|key|option|meaning|\n|---|---|---|\n"
        text += "".join(
            f"|`{found[3]}`|{format_option(row)}|{escape_text(found[1])}|\n"
            for found, row in members
        )
    return f"{text}\n{WRITTEN_BY}"


def format_references(repeated: dict[str, list[str]]) -> str:
    """Returns the sentence that refers to the commands under which these options are described."""
    parts = [
        f"{', '.join(options)} as in [{name}](#{name.replace(' ', '-')})"
        for name, options in repeated.items()
    ]
    return f"\nThe command takes {'; '.join(parts)}.\n" if parts else ""


def format_command(command: Command, described: dict[tuple[str, str], str]) -> str:
    """Returns the command's section. `described` has the command under which each option and
    meaning was first shown, and gets those of this command."""
    name = " ".join(command.words)
    repeated: dict[str, list[str]] = {}
    text = (
        f"\n{'#' * (1 + len(command.words))} {name}\n\n```text\n"
        + "\n".join(command.help.usage)
        + "\n```\n"
    )
    for block in command.help.blocks:
        rows = [
            row
            for row in block.rows
            if row.name.startswith("-")
            and row.name not in ("--help", "--config")
            and not SETTING.fullmatch(row.text)
        ]
        for row in rows.copy():
            first = described.setdefault((format_option(row), row.text), name)
            if first != name:
                repeated.setdefault(first, []).append(format_option(row))
                rows.remove(row)
        if block.text.startswith("Examples:\n"):
            text += "\n" + "".join(f"    {line}\n" for line in block.text.splitlines()[1:])
        elif block.text and (rows or not block.rows) and not block.text.startswith("`stagger "):
            text += f"\n{escape_text(block.text)}\n"
        if rows:
            text += "\n|option|meaning|\n|---|---|\n" + "".join(
                f"|{format_option(row)}|{escape_text(row.text)}|\n" for row in rows
            )
    return text + format_references(repeated)


def format_options(root: Command) -> str:
    index = "".join(
        f"|[{one.words[0]}](#{one.words[0]})|{escape_text(one.about)}|\n" for one in root.below
    )
    described: dict[tuple[str, str], str] = {}
    bodies = "".join(format_command(one, described) for top in root.below for one in top.all())
    return f"{OPTIONS_HEAD}\n|command|what it does|\n|---|---|\n{index}{bodies}\n{WRITTEN_BY}"


def main(arguments: list[str]) -> int:
    root = read_command(arguments[-1:], [], "")
    pages = {
        "SETTINGS.md": format_settings(next(one for one in root.below if one.words == ["run"])),
        "OPTIONS.md": format_options(root),
    }
    outdated = [
        name
        for name, text in pages.items()
        if not (GUIDE / name).exists() or (GUIDE / name).read_text() != text
    ]
    for name in outdated:
        if "--update" in arguments:
            (GUIDE / name).write_text(pages[name])
        else:
            print(
                f"node/guide/{name} is out of date; "
                f"run python3 node/package/manual/reference.py --update {arguments[-1]}"
            )
    return int(bool(outdated) and "--update" not in arguments)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
