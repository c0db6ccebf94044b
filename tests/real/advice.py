"""Finds the commands in what stagger prints, so that a test can type all of them.

A command stands in one of three places: on an indented line below a heading, behind `to type`, or
between backquotes in a sentence.
"""

import re
from collections.abc import Callable

BLOCK = r"^\S.*:\n\n?(?P<block>(?: {4}\S.*\n?)+)"
ADVICE = re.compile(rf"(?={BLOCK})|^to type +(?P<line>.+)$|`(?P<quoted>[^`\n]+)`", re.MULTILINE)
PLACEHOLDER = re.compile(r"(?<![\w$/'\"-])[A-Z][A-Z_]{2,}(?![\w=/])")


def list_commands(said: str, is_program: Callable[[str], bool]) -> list[str]:
    """Returns the commands of an output in their order, without comments. Backquotes also mark
    files and settings, so only those count that begin with a program."""
    commands = []
    for found in ADVICE.finditer(said):
        if found["quoted"]:
            commands += [found["quoted"]] if is_program(found["quoted"].split()[0]) else []
        else:
            commands += (found["line"] or found["block"]).splitlines()
    return [re.sub(r" {2,}# .*", "", command).strip() for command in commands]


def split_way_back(said: str) -> tuple[str, str]:
    """Returns an output without the way back to the old unit, and that way back. It is an offer
    and no advice, so an operator types it only to leave."""
    way_back = re.compile(
        r"^To return to the old unit.*\n\n?(?: {4}.*\n?)*|`stagger setup --give-back[^`]*`",
        re.MULTILINE,
    )
    return way_back.sub("", said), "\n".join(way_back.findall(said))
