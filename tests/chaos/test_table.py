"""The table of troubles has all its cells and pairs, and its checks find what they are for."""

from itertools import combinations, product

import pytest

from tests.chaos.history import Block, History, Status
from tests.chaos.table.cells import DUES, TROUBLES, Cell, find_due, list_cells
from tests.chaos.table.checks import Alert, Record, check_cell
from tests.chaos.table.hosts import VARIED, choose_hosts

SITUATIONS = ("rest", "waiting", "turn", "trial", "maintenance", "spare", "upgrade")


def test_each_trouble_comes_before_and_after_each_command():
    names = map("/".join, product(SITUATIONS, TROUBLES, ("before", "after")))
    assert sorted(cell.name for cell in list_cells()) == sorted(names)


def test_only_impossible_pairs_are_missing():
    values = {"situation": SITUATIONS, "trouble": TROUBLES, "order": ("before", "after"), **VARIED}
    rows = [vars(cell) | host for cell, host in choose_hosts(0).items()]
    missing = {
        (one, second, other)
        for first, second in combinations(values, 2)
        for one, other in product(values[first], values[second])
        if not any((row[first], row[second]) == (one, other) for row in rows)
    }
    assert missing == {
        ("spare", "others", "none"),
        ("spare-dies", "others", "none"),
        ("jailed", "chain", "idle"),
    }


def test_only_a_version_that_hangs_unseen_in_a_halt_gets_the_longest_wait():
    waiting = {
        (cell.situation, cell.trouble, others)
        for cell, host in choose_hosts(0).items()
        for others in VARIED["others"]
        if find_due(cell, host | {"others": others}) is DUES["BLIND"]
    }
    assert waiting == {("upgrade", "hangs", "none")}


def make_alert(at, state="begins"):
    return Alert(at, "node", "critical" if state == "begins" else "info", state, "1", "down")


@pytest.mark.parametrize(
    ("critical", "alerts", "signed_at", "kinds"),
    [
        ((120, 999), [make_alert(150)], None, []),
        ((180, 999), [make_alert(190)], None, ["status is late"]),
        ((120, 999), [], None, ["the alert is late"]),
        ((120, 250), [make_alert(150)], None, ["the level is lowered"]),
        ((120, 250), [make_alert(150), make_alert(260, "over")], 248, []),
        (
            (120, 999),
            [make_alert(150), make_alert(260, "over")],
            None,
            ["the alert is called over"],
        ),
        ((120, 999), [make_alert(150), make_alert(260)], None, ["a second page for one outage"]),
        ((120, 999), [make_alert(50), make_alert(150)], None, ["planned work pages"]),
    ],
)
def test_a_node_that_exits_before_a_restart(critical, alerts, signed_at, kinds):
    history = History(ended_at=300, blocks=[Block(signed_at, 9, True, True)] if signed_at else [])
    for at in range(0, 300, 5):
        concerns = [{"level": "critical", "text": "down"}] * (critical[0] <= at < critical[1])
        history.statuses.append(Status(at, 0, {"headline": "", "concerns": concerns}, {}))
    record = Record(
        Cell("rest", "exits", "before", "DOWN"),
        DUES["DOWN"],
        history,
        alerts,
        block_s=6,
        calm_until=100,
        trouble_at=100,
        command_at=200,
    )
    assert sorted({violation.kind for _, violation in check_cell(record)}) == kinds
