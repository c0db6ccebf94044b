"""Tries the check of the width, and the wrapping of comments, on made-up sources."""

import pytest

from tests.lint import width

FULL = " ".join(["word"] * 18)
REST = "unquestionably more."
LONG = f"{FULL} {REST}"
WRAPPED = [
    ("a.c", f"/* {LONG} */", f"/* {FULL}\n * {REST} */"),
    ("a.c", f"/* {FULL} fitting */", f"/* {FULL}\n * fitting */"),
    ("a.c", f"/* {FULL} `a b c d e` */", f"/* {FULL}\n * `a b c d e` */"),
    (
        "a.c",
        f"/* {LONG}\n * Next.\n *\n * Last. */",
        f"/* {FULL}\n * {REST} Next.\n *\n * Last. */",
    ),
    ("a.h", f"/* K1 {LONG}\n * K2 b\n */", f"/* K1 {FULL}\n *    {REST}\n * K2 b\n */"),
    ("a.h", f"/* {LONG}\n *     a --> b */", f"/* {FULL}\n * {REST}\n *     a --> b */"),
    ("a.py", f"# {LONG}\na = 1\n# b\n", f"# {FULL}\n# {REST}\na = 1\n# b\n"),
    ("a.py", f'"""{LONG}\nusage: a\n"""\n', f'"""{FULL}\n{REST}\nusage: a\n"""\n'),
]
EXEMPT = [
    ("a.c", f"/* A drawing:\n *     {LONG} */"),
    ("a.c", f"/* column   {LONG} */"),
    ("a.c", f"/* NOLINTNEXTLINE(a): {LONG} */"),
    ("a.c", f'/* clang-format off */\n"{LONG}"\n/* clang-format on */'),
    ("a.py", f'script = """\n# {LONG}\n"""\n'),
    ("a.py", f"a = 1  # noqa: E731 {LONG}\n"),
]
LEFT_TO_THE_AUTHOR = [
    ("a.c", f'char *a = "{LONG}";'),
    ("a.c", f"int a; /* {LONG} */"),
    ("a.py", f'a = "{LONG}"\n'),
    ("a.py", f"a = 1  # {LONG}\n"),
]


@pytest.mark.parametrize(("path", "source", "wrapped"), WRAPPED)
def test_wide_prose_is_found_and_wrapped(path, source, wrapped):
    assert width.find_wide_lines(path, source) == [1]
    assert width.wrap_comments(path, source) == wrapped
    assert width.find_wide_lines(path, wrapped) == []


@pytest.mark.parametrize(("path", "source"), EXEMPT)
def test_drawings_directives_and_data_can_be_wider(path, source):
    assert width.find_wide_lines(path, source) == []
    assert width.wrap_comments(path, source) == source


@pytest.mark.parametrize(("path", "source"), LEFT_TO_THE_AUTHOR)
def test_wide_code_is_found_and_not_changed(path, source):
    assert width.find_wide_lines(path, source) == [1]
    assert width.wrap_comments(path, source) == source
