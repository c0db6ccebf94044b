"""Fails when a path or a pattern of paths in a lint matches no file: after a move, such a lint
would check nothing and pass.

It reads the string literals of the lints, and the modules of modules.txt. Each alternative of a
pattern must match by itself.

usage: python3 -m tests.lint.paths ROOT
"""

import ast
import re
import sys
from collections.abc import Iterator

from tests.lint import csource, includes

LINT = re.compile(r"tests/lint/(?!selftest|test_)\w+\.py$")
LOOKS_LIKE_PATH = re.compile(rf"[(?:^]*(?:{'|'.join(csource.FOLDERS)})[\w|)]*/\S*")
INNERMOST_GROUP = re.compile(r"\((\?[:!])?([^()]*)\)")


def find_path_patterns(source: str) -> list[str]:
    """Returns the string literals of a Python file that begin with a folder of the tree. Parts of
    f-strings do not count."""
    nodes = list(ast.walk(ast.parse(source)))
    formatted = {part for node in nodes if isinstance(node, ast.JoinedStr) for part in node.values}
    return [
        node.value
        for node in nodes
        if isinstance(node, ast.Constant)
        and isinstance(node.value, str)
        and node not in formatted
        and LOOKS_LIKE_PATH.fullmatch(node.value)
    ]


def expand_alternatives(pattern: str) -> set[str]:
    """Returns one pattern for each alternative. What `(?!...)` leaves out must exist too, so it is
    among them."""
    group = INNERMOST_GROUP.search(pattern)
    if not group:
        return set(pattern.split("|"))
    before, after, choices = pattern[: group.start()], pattern[group.end() :], group[2].split("|")
    if group[1] == "?!":
        start = re.split(r"[(|]", before)[-1]
        return expand_alternatives(before + after) | {start + choice for choice in choices}
    return {one for choice in choices for one in expand_alternatives(before + choice + after)}


def check_patterns(place: str, patterns: list[str], files: list[str]) -> Iterator[str]:
    for pattern in sorted({one for whole in patterns for one in expand_alternatives(whole)}):
        if not any(map(re.compile(pattern).match, files)):
            yield f"{place}: no file matches {pattern}"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.paths ROOT")
    root = sys.argv[1]
    files = csource.tracked(root)
    patterns = {
        path: find_path_patterns(csource.read(root, path)) for path in files if LINT.match(path)
    }
    patterns[includes.ROOMS_FILE] = [
        f"{module}/" for module in includes.read_rooms(csource.read(root, includes.ROOMS_FILE))
    ]
    complaints = [
        complaint
        for place, own in patterns.items()
        for complaint in check_patterns(place, own, files)
    ]
    print(
        *complaints,
        f"{sum(map(len, patterns.values()))} patterns, {len(complaints)} complaints",
        sep="\n",
    )
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
