"""Checks tests/lint/requirements.tsv, which maps the requirements of KIP_65 and of DCL's page on
pool upgrades to tests. Each requirement needs an existing test, or a reason. If the two documents
are available, each of their sentences, fields and rules needs a row.

usage: python3 -m tests.lint.requirements ROOT
"""

import os
import posixpath
import re
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

from tests.lint import csource

LIST = "tests/lint/requirements.tsv"
SEEDS = os.environ.get("STAGGER_SHARED") or "../shared"
WORDS_MAX = 5


class Piece(NamedTuple):
    """One row of requirements.tsv: a requirement, and the test that covers it or the reason why
    none does."""

    quote: str  # a part of the document
    words: str
    test: str  # "sim/test_chain.c:test_fees", or a file alone
    reason: str


def read(text: str) -> dict[str, list[Piece]]:
    """Returns the rows of requirements.tsv, grouped by the document that is named above them."""
    found: dict[str, list[Piece]] = {}
    for line in text.splitlines():
        if heading := re.fullmatch(r"# (\S+\.md)", line):
            pieces = found.setdefault(heading[1], [])
        elif line and not line.startswith("#"):
            pieces.append(Piece(*(line.split("\t") + ["", "", ""])[:4]))
    return found


def sentences(document: str) -> list[str]:
    """Splits a Markdown document into sentences, list items and lines of code blocks."""
    found: list[str] = []
    parts = re.split(r"^```.*\n", document, flags=re.MULTILINE)
    for number, part in enumerate(parts):
        lines = re.sub(r"^[#>].*$", "", part, flags=re.MULTILINE)
        for block in (
            lines.split("\n") if number % 2 else re.split(r"\n\s*\n|\n(?=\s*[*-] )", lines)
        ):
            plain = " ".join(block.split())
            found += [plain] if number % 2 else re.split(r"(?<=[.:;]) (?=[A-Z`])", plain)
    return [one for one in found if re.search(r"\w", one)]


def is_existing_test(test: str, text_of: Callable[[str], str | None]) -> bool:
    """Returns whether the file of `path:name` exists and, if a name is given, defines it."""
    path, _, name = test.partition(":")
    text = text_of(posixpath.normpath(f"tests/{path}"))
    return text is not None and (
        not name
        or re.search(rf"^(?:\s*(?:def|class) |static \w+ ){name}\b", text, re.MULTILINE) is not None
    )


def check(
    pieces: dict[str, list[Piece]],
    text_of: Callable[[str], str | None],
    document_of: Callable[[str], str | None],
) -> Iterator[str]:
    """Yields complaints about malformed rows, missing tests, and quotes or sentences that have no
    counterpart."""
    for name, own in pieces.items():
        for piece in own:
            if not piece.words or len(piece.words.split()) > WORDS_MAX:
                yield f"{piece.quote}: 1 to {WORDS_MAX} words expected"
            if not piece.test and not piece.reason:
                yield f"{piece.words}: neither a test nor a reason"
            if piece.test and not is_existing_test(piece.test, text_of):
                yield f"{piece.words}: there is no {piece.test}"
        document = document_of(name)
        if document is None:
            continue
        said = sentences(document)
        yield from (
            f"{name} does not say: {piece.quote}"
            for piece in own
            if not any(piece.quote in one for one in said)
        )
        yield from (
            f"{name}: nothing shows: {one}"
            for one in said
            if not any(piece.quote in one for piece in own)
        )


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit("usage: python3 -m tests.lint.requirements ROOT")
    root = sys.argv[1]

    def text_of(path: str) -> str | None:
        return csource.read(root, path) if os.path.isfile(os.path.join(root, path)) else None

    def document_of(name: str) -> str | None:
        text = text_of(os.path.join(SEEDS, "seeds", name))
        if text is None:
            print(f"skipped: there is no {name} to compare with")
        return text

    pieces = read(text_of(LIST) or "")
    complaints = list(check(pieces, text_of, document_of))
    print(
        *complaints,
        f"{sum(map(len, pieces.values()))} pieces, {len(complaints)} complaints",
        sep="\n",
    )
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
