"""The table of halts has all its cells, and its judge finds what it is for."""

from itertools import product

import pytest

from tests.chaos.halts.cells import CAUSES, KINDS, KIRA, ROWS, list_cells
from tests.chaos.halts.checks import LOOK_S, Look, Record, check_record
from tests.chaos.history import History, Message

IMPOSSIBLE = {
    *product(["skipped"], (*KIRA, "announced")),
    *product(["returning"], ("voted", "announced")),
}


def test_each_situation_meets_each_kind_with_both_sources_and_paces() -> None:
    values = ("others", "alone", "quick", "slow")
    met = {
        (cell.cause.situation, cell.kind, value)
        for cell in list_cells()
        for value in (cell.sources, cell.pace)
    }
    missing = set(product(ROWS, KINDS, values)) - met
    assert missing == {(*pair, value) for pair in IMPOSSIBLE for value in values}


def test_each_cause_is_played_and_each_name_is_one_cell() -> None:
    cells = list_cells()
    assert all(any(cell.cause is cause for cell in cells) for cause in CAUSES)
    assert len({cell.name for cell in cells}) == len(cells)


def make_record(situation: str, named: str | None, level: str, paged: str, seconds: int) -> Record:
    """The situation is true for so many seconds, and then the node follows the chain."""
    cell = next(
        one
        for one in list_cells()
        if (one.expected, one.kind) == (situation, "voted") and not one.cause.delay_s
    )
    concern = {"level": level, "whose": "upgrade", "text": "a text"}
    status = {"situation": named, "headline": "a headline", "concerns": [concern]}
    looks = [Look(at, frozenset([situation]), status) for at in range(0, seconds, LOOK_S)]
    end = Look(seconds, frozenset(), {"situation": None, "headline": "", "concerns": []})
    history = History(messages=[Message(10, "halted", paged, "a line")])
    return Record(cell, history, [*looks, end], acted_at=seconds, followed_at=seconds)


def list_kinds(record: Record) -> set[str]:
    return {violation.kind for _, violation in check_record(record)}


@pytest.mark.parametrize(
    ("story", "kinds"),
    [
        (("lacking", "lacking", "critical", "critical", 300), set()),
        (("working", "working", "info", "info", 300), set()),
        (("working", "unknown", "info", "info", 300), {"the situation is not named"}),
        (
            ("lacking", "working", "critical", "critical", 300),
            {"a false situation is named", "the situation is not named"},
        ),
        (
            ("lacking", None, "critical", "critical", 300),
            {"no situation is named", "the situation is not named"},
        ),
        (
            ("lacking", "lacking", "warning", "critical", 300),
            {"status is not at the level critical in time"},
        ),
        (
            ("lacking", "lacking", "critical", "warning", 300),
            {"no alert of the level critical is open"},
        ),
        (("working", "working", "critical", "info", 300), {"status is critical too early"}),
        (("working", "working", "info", "critical", 300), {"a needless page is sent"}),
        (("too_few", "too_few", "warning", "warning", 200), {"status is warning too early"}),
        (
            ("unmanaged", "unmanaged", "warning", "critical", 3700),
            {"status is not at the level critical in time"},
        ),
    ],
)
def test_the_judge_finds(story: tuple[str, str | None, str, str, int], kinds: set[str]) -> None:
    assert list_kinds(make_record(*story)) == kinds


def test_a_node_that_stays_behind_is_a_violation() -> None:
    record = make_record("lacking", "lacking", "critical", "critical", 300)
    record.followed_at = float("inf")
    assert list_kinds(record) == {"the node does not follow again"}
