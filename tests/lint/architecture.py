"""Finds code that works on the node without its owner, and broken variants inside the core.

usage: python3 -m tests.lint.architecture ROOT
"""

import re
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

from tests.lint import csource


class Rule(NamedTuple):
    files: str  # a pattern for the beginning of their paths
    forbidden: str  # a pattern for a line of code
    complaint: str


RULES = (
    Rule(
        r"node/(?!runtime/|agent/owner\.c$)",
        r"\b(?:runtime_(?:step|kill|upgrade|supervise|rest|hurry)|owner_decide)\(",
        "only node/agent/owner.c stops, starts or changes the node (coord/HOST.md)",
    ),
    Rule(
        r"coord/",
        r"\b(?:MUTATED|BROKEN)\(|MUTATION",
        "a broken variant belongs in tests/mutations/variants.txt, not in the core",
    ),
)


def find_violations(paths: list[str], text_of: Callable[[str], str]) -> Iterator[str]:
    for rule in RULES:
        for path in (path for path in paths if re.match(rule.files, path)):
            for number, line in enumerate(csource.without_comments(text_of(path)).split("\n"), 1):
                if re.search(rule.forbidden, line):
                    yield f"{path}:{number}: {rule.complaint}"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.architecture ROOT")
    root = sys.argv[1]
    found = list(find_violations(csource.sources(root), lambda path: csource.read(root, path)))
    sys.exit("\n".join(found) or 0)


if __name__ == "__main__":
    main()
