"""Measures how easy the tree is to read, and fails if a measure is above its limit. Files of
older.txt are exempt from the measures of C code.

usage: python3 -m tests.lint.clarity ROOT
"""

import re
import sys
from collections.abc import Callable

from tests.lint import csource

OLDER = "tests/lint/older.txt"
LOOSE_FILE = re.compile(r"tests/[^/]+$")
EDITS_IMPORT_PATH = re.compile(
    r"^[^#\n]*\bsys\.path(?:\.(?:insert|append|extend)\(|(?:\[[^\]]*\])? *\+?=(?!=))", re.MULTILINE
)
LOOSE_FILES_MAX = 9
CHAINS_MAX = 0
ONE_WORD_PERCENT_MAX = 2


def find_conditional_chains(text: str) -> list[int]:
    """Returns the lines on which a `?:` is an operand of another. One in the arguments of a call
    stands by itself."""
    code, lines = csource.bare(text), []
    seen = [False]  # for each open bracket: whether the expression in it has had a `?`
    for token in re.finditer(r"\w\(|[][(){};,?]", code):
        if token[0] == "?":
            if seen[-1]:
                lines.append(code.count("\n", 0, token.start()) + 1)
            seen[-1] = True
        elif token[0] in (";", ","):
            seen[-1] = False
        elif token[0] in (")", "]", "}"):
            seen = seen[:-1] or [False]
        else:
            seen.append(token[0] == "(" and seen[-1])
    return sorted(set(lines))


def find_static_functions(text: str) -> list[str]:
    code = csource.bare(text)
    return [
        name
        for name, *_ in csource.functions(text)
        if re.search(rf"^static\b[^;{{]*\b{name}\(", code, re.MULTILINE)
    ]


def measure(
    files: list[str], older: set[str], text_of: Callable[[str], str]
) -> list[tuple[str, int, list[str]]]:
    """Returns (description, limit, places) for each measure. Its value is the number of places."""
    newer = [path for path in files if path.endswith((".c", ".h")) and path not in older]
    statics = [(path, name) for path in newer for name in find_static_functions(text_of(path))]
    return [
        (
            "files directly in the folder of the tests",
            LOOSE_FILES_MAX,
            [path for path in files if LOOSE_FILE.match(path)],
        ),
        (
            "tests that edit Python's import path",
            0,
            [
                path
                for path in files
                if path.startswith("tests/")
                and path.endswith(".py")
                and EDITS_IMPORT_PATH.search(text_of(path))
            ],
        ),
        (
            "chains of ?: in newer files",
            CHAINS_MAX,
            [f"{path}:{line}" for path in newer for line in find_conditional_chains(text_of(path))],
        ),
        (
            f"static functions named by one word, of {len(statics)} in newer files",
            len(statics) * ONE_WORD_PERCENT_MAX // 100,
            [f"{path}:{name}" for path, name in statics if "_" not in name],
        ),
    ]


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.clarity ROOT")
    root = sys.argv[1]
    measures = measure(
        csource.tracked(root),
        set(csource.read(root, OLDER).split()),
        lambda path: csource.read(root, path),
    )
    for what, limit, places in measures:
        print(f"{len(places):6} (at most {limit}) {what}")
        if len(places) > limit:
            print("       " + " ".join(places))
    sys.exit(1 if any(len(places) > limit for _, limit, places in measures) else 0)


if __name__ == "__main__":
    main()
