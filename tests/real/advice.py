"""Finds the commands in what stagger prints, so that a test can type all of them.

A command stands on an indented line, behind `to type`, or between backquotes in a sentence. An
indented line after a comma only continues a setting.
"""

import re
from collections.abc import Callable

ADVICE = re.compile(r"(?m)^(?:(?<!,\n) {4}|to type +)(?P<line>\S.*)|`(?P<quoted>\S[^`\n]*)`")
WAY_BACK = re.compile(r"(?m)^To return to the old unit(?: later: (.*)|.*)((?:\n+ {4}.*)*)")
PLACEHOLDER = re.compile(r"(?<![\w$/'\"-])[A-Z][A-Z_]{2,}(?![\w=/])")


def list_commands(said: str, is_program: Callable[[str], bool]) -> list[str]:
    """Returns the commands of an output in their order, without comments. Backquotes also mark
    files and settings, so only those count that begin with a program."""
    commands = []
    for found in ADVICE.finditer(said):
        if found["line"] or is_program(found["quoted"].split()[0]):
            commands.append(re.sub(r" {2,}# .*", "", found["line"] or found["quoted"]))
    return commands


def split_way_back(said: str) -> tuple[str, list[str]]:
    """Returns an output without the way back to the old unit, and the lines of that way back. It is
    an offer and no advice, so an operator types it only to leave."""
    found = WAY_BACK.search(said)
    lines = [found[1], *found[2].splitlines()] if found else []
    return WAY_BACK.sub("", said), [line.strip() for line in lines if line]
