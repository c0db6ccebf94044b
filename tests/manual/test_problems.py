"""node/guide/PROBLEMS.md quotes the program's own words."""

import re

from tests import SOURCE
from tests.lint import concerns

PAGE = (SOURCE / "node/guide/PROBLEMS.md").read_text()
QUOTES = [
    quote
    for row in re.findall(r"(?m)^\|(\"[^|]*)\|", PAGE)
    for quote in re.findall(r'"([^"]+)"', row)
]


def list_pieces(quote):
    """In a quote, "..." stands for a name or a number."""
    return [piece.strip() for piece in quote.split("...") if piece.strip()]


def test_each_quote_is_in_the_program():
    said = "\n".join(
        concerns.extract_string_literals(file.read_text())
        for folder in ("coord", "node")
        for file in (SOURCE / folder).rglob("*.[ch]")
    )
    assert len(QUOTES) > 10
    assert [piece for quote in QUOTES for piece in list_pieces(quote) if piece not in said] == []
