"""Finds lines that are too wide, and wraps comments and docstrings.

ruff does not wrap those, and clang-format would wrap their drawings and tables too. Here, a line of
a comment counts as laid out by hand if it is indented or has columns, and is not in a list. Such a
line can be wider. So can a linter's directive, a line in a Python string of several lines, and
what stands between `clang-format off` and `on`.
"""

import ast
import io
import re
import textwrap
import tokenize
from collections.abc import Iterator
from itertools import groupby
from typing import NamedTuple

COLUMNS = 100
C_COMMENT = re.compile(r"^( *)/\* (?:(?!\*/).)*\*/$", re.MULTILINE | re.DOTALL)
UNFORMATTED = re.compile(r"clang-format off.*?clang-format on", re.DOTALL)
DIRECTIVE = re.compile(r"\s*(?:/\* NOLINT|# noqa|# type: ignore).*")
LIST_MARK = re.compile(r" {0,4}(?:[-*]|\d+\.|[A-Z]\d+) {1,2}(?=\S)")
LAID_OUT = re.compile(r"^ |\S  +\S|---|-->|[─│]|^usage: |^NOLINT")
LABEL = re.compile(r"[a-z]+(?: [a-z]+)?: ")
UNBREAKABLE = re.compile(r"`[^`]*`| \*/$| [-*] ")
UNBREAKABLE_MAX = 40
DOCUMENTED = (ast.Module, ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)


class Line(NamedTuple):
    """A line of a comment or a docstring."""

    number: int  # from 0
    margin: str  # what stands before the text
    next_margin: str  # the same for a line that continues it
    text: str


def find_c_comments(source: str) -> Iterator[list[Line]]:
    """Yields the comments that share no line with code."""
    for comment in C_COMMENT.finditer(source):
        margin = comment[1] + " * "
        lines = enumerate(comment[0].split("\n"), source.count("\n", 0, comment.start()))
        yield [Line(at, line[: len(margin)], margin, line[len(margin) :]) for at, line in lines]


def find_docstrings(source: str) -> Iterator[list[Line]]:
    lines = source.split("\n")
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, DOCUMENTED) and ast.get_docstring(node):
            string = node.body[0]
            margin = " " * string.col_offset
            numbers = range(string.lineno - 1, string.end_lineno or 0)
            yield [Line(at, margin, margin, lines[at].removeprefix(margin)) for at in numbers]


def list_python_tokens(source: str) -> list[tokenize.TokenInfo]:
    return list(tokenize.generate_tokens(io.StringIO(source).readline))


def find_python_comments(source: str) -> Iterator[list[Line]]:
    """Yields the runs of comments that share no line with code."""
    lines = [
        Line(token.start[0] - 1, margin[0], margin[0], token.string[2:])
        for token in list_python_tokens(source)
        if token.type == tokenize.COMMENT and (margin := re.match(" *# ", token.line))
    ]
    for _, run in groupby(enumerate(lines), lambda one: (one[1].number - one[0], one[1].margin)):
        yield [line for _, line in run]


def find_comments(path: str, source: str) -> list[list[Line]]:
    if path.endswith(".py"):
        return [*find_docstrings(source), *find_python_comments(source)]
    return list(find_c_comments(source))


def is_prose(text: str) -> bool:
    return text not in ("", '"""') and not LAID_OUT.search(text)


def continues_paragraph(previous: Line, text: str) -> bool:
    """Returns whether the line break before `text` is only there for the width."""
    if not is_prose(text):
        return False
    if not previous.text.endswith((".", ":")):
        return True
    would_fit = len(f"{previous.margin}{previous.text} {text.split()[0]}") <= COLUMNS
    return not would_fit and not LABEL.match(text)


def find_paragraphs(comment: list[Line]) -> list[list[Line]]:
    """Returns the paragraphs and the items of lists. An item's mark becomes part of its margin."""
    paragraphs: list[list[Line]] = []
    indent = ""
    for line in comment:
        mark = LIST_MARK.match(line.text)
        if mark or not line.text.startswith(indent):
            indent = " " * mark.end() if mark else ""
        start, text = line.text[: len(indent)], line.text[len(indent) :]
        inner = Line(line.number, line.margin + start, line.next_margin + indent, text)
        last = paragraphs[-1][-1] if paragraphs and not mark else None
        is_adjacent = last and (last.number + 1, last.next_margin) == (line.number, inner.margin)
        if last and is_adjacent and continues_paragraph(last, text):
            paragraphs[-1].append(inner)
        elif is_prose(text):
            paragraphs.append([inner])
    return paragraphs


def fill_paragraph(paragraph: list[Line]) -> list[str]:
    def protect_blanks(found: re.Match[str]) -> str:
        return found[0].replace(" ", "\0") if len(found[0]) <= UNBREAKABLE_MAX else found[0]

    lines = textwrap.wrap(
        UNBREAKABLE.sub(protect_blanks, " ".join(line.text for line in paragraph)),
        COLUMNS,
        initial_indent=paragraph[0].margin,
        subsequent_indent=paragraph[0].next_margin,
        break_long_words=False,
        break_on_hyphens=False,
    )
    return [line.replace("\0", " ") for line in lines]


def is_wide(line: str) -> bool:
    return len(line) > COLUMNS and len(DIRECTIVE.sub("", line)) > COLUMNS


def wrap_comments(path: str, source: str) -> str:
    """Returns the source with each paragraph filled anew that has a line which is too wide."""
    lines = source.split("\n")
    if not any(map(is_wide, lines)):
        return source
    paragraphs = [one for lot in find_comments(path, source) for one in find_paragraphs(lot)]
    for paragraph in sorted(paragraphs, reverse=True):
        place = slice(paragraph[0].number, paragraph[-1].number + 1)
        if any(map(is_wide, lines[place])):
            lines[place] = fill_paragraph(paragraph)
    return "\n".join(lines)


def find_verbatim_lines(path: str, source: str) -> Iterator[int]:
    """Yields the numbers, from 0, of the lines that the file's formatter has to leave alone."""
    if path.endswith(".py"):
        for token in list_python_tokens(source):
            if token.end[0] > token.start[0]:
                yield from range(token.start[0] - 1, token.end[0])
    else:
        for part in UNFORMATTED.finditer(source):
            yield from range(source.count("\n", 0, part.start()), source.count("\n", 0, part.end()))


def find_wide_lines(path: str, source: str) -> list[int]:
    """Returns the numbers, from 1, of the lines that are too wide and not exempt."""
    wide = [number for number, line in enumerate(source.split("\n")) if is_wide(line)]
    if not wide:
        return []
    exempt = set(find_verbatim_lines(path, source))
    for comment in find_comments(path, source):
        exempt |= {line.number for line in comment}
        exempt -= {line.number for paragraph in find_paragraphs(comment) for line in paragraph}
    return [number + 1 for number in wide if number not in exempt]
