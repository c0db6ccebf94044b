"""Finds what the text of `stagger status` says twice, without using the program's own rule."""

import re
from collections import Counter

CAUSE_WORDS = 8  # fewer can be the same by chance
NO_WORDS = r"`[^`]*`|since \S+ UTC|http://\S+|[:;,\"()]"
QUOTATION = r' {11}[a-z ]+ ".*"'  # each problem keeps its own, even if another has the same
LISTS = ("down ",)  # these rows say the same of several validators


def find_repetition(text: str) -> str:
    """Returns a command or a cause that stands twice, or "" if there is none."""
    commands = re.findall(r"(?m)^to type +(.+)$", text) + re.findall(r"`([^`\n]* [^`\n]*)`", text)
    phrases: list[str] = []
    lines = text.splitlines()
    for number, line in enumerate(lines):
        is_quoted_again = re.fullmatch(QUOTATION, line) and line in lines[:number]
        if line.startswith(("to type", *LISTS)) or is_quoted_again:
            continue
        words = re.sub(NO_WORDS, " ", line).lower().split()
        starts = range(len(words) - CAUSE_WORDS + 1)
        phrases += {" ".join(words[at : at + CAUSE_WORDS]) for at in starts}
    return next((said for said, count in Counter(commands + phrases).items() if count > 1), "")
