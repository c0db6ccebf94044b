"""Wrapping changes where the lines of prose end, and nothing else."""

from tests.lint.wrap import COLUMNS, fill_page, find_wide_lines

LONG = " ".join(["word"] * 30)


def test_prose_and_items_are_filled() -> None:
    page = f"{LONG}\nmore\n\n- {LONG}\n- short\n  item\n\n10. {LONG}\n\n    {LONG}\n"
    filled = fill_page(page)
    assert (find_wide_lines(page), find_wide_lines(filled)) == ([1, 4, 8, 10], [])
    assert filled.split() == page.split()
    assert max(map(len, filled.split("\n"))) <= COLUMNS
    assert "\n- short item\n" in filled
    assert filled.count("\n    word") == 3
    assert fill_page(filled) == filled


def test_a_quotation_keeps_its_marks() -> None:
    assert fill_page(f"> {LONG}\n> more\n>\n> b") == f"> {LONG[:94]}\n> {LONG[95:]} more\n>\n> b"


def test_what_is_not_prose_stays() -> None:
    page = f"# {LONG}\n\n|{LONG}|\n\n    {LONG}\n    b\n\n```\n{LONG}\nb\n```\n<!-- {LONG} -->\n"
    assert (fill_page(page), find_wide_lines(page)) == (page, [])


def test_no_line_ends_in_a_command_or_begins_a_list() -> None:
    start = "x" * (COLUMNS - 10)
    assert fill_page(f"{start} `stagger upgrade go`.") == f"{start}\n`stagger upgrade go`."
    assert fill_page(f"{start} [the next page](A.md)") == f"{start}\n[the next page](A.md)"
    assert fill_page(f"{start} a status 2. It") == f"{start} a\nstatus 2. It"
