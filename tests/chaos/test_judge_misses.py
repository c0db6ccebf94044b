"""Gives the judge of `misses-page` small histories, with and without the pages that are due."""

import pytest

from tests.chaos.history import Block, History, Message, Period, Recurrence
from tests.chaos.judge.misses import check_misses_page
from tests.chaos.network import BLOCK_S

UNPAGED, NEAR = "no page while most blocks are missed", "no page close to jail"
JAILED = "jailed without an earlier page"


def make_history(signs, messages, blocks=100, jailed_at=1000):
    """The trouble begins with block 20, and `signs` says which blocks are signed after that."""
    history = History(chain="cosmos", has_pager=True, has_other_rpcs=True, messages=messages)
    history.agent_runs.append(Period(-1000))
    for height in range(blocks):
        is_in_set = height < jailed_at
        is_signed = is_in_set and (height < 20 or signs(height))
        history.blocks.append(Block(height * BLOCK_S, height, is_in_set, is_signed))
    return history


def page(at, began="1", level="critical", code=""):
    return Message(at, "signing", level, "", False, began, code)


def end(at, began="1"):
    return Message(at, "signing", "info", "", True, began)


def list_kinds(history):
    return sorted({one.kind for one in check_misses_page(history) if not one.excuses})


@pytest.mark.parametrize(
    ("messages", "kinds"),
    [
        ([page(220)], []),
        ([page(150, level="warning"), page(220)], []),
        ([], [UNPAGED]),
        ([page(150, level="warning")], [UNPAGED]),
        ([page(400)], [UNPAGED]),
        ([page(220), page(300, "2")], ["a second alert for one outage"]),
        ([page(220), page(300, "2", "warning")], ["a lesser alert for one outage"]),
        ([page(220), end(280)], ["an outage is called over while it lasts", UNPAGED]),
        ([page(220), end(290), page(310, "2")], []),
        (
            [page(220), end(290), page(310, "2"), end(464, "2")],
            ["an outage is called over while it lasts", UNPAGED],
        ),
        ([page(220, code="misses-most"), page(300, "2", code="node-down")], []),
    ],
)
def test_a_node_that_signs_one_block_in_six(messages, kinds):
    history = make_history(lambda height: height % 6 == 0, messages)
    history.recurrences.append(Recurrence(120, 600, "stalls"))
    assert list_kinds(history) == kinds


@pytest.mark.parametrize(
    ("later", "kinds"),
    [([page(400, "2", code="node-down")], []), ([], ["an outage sends no page"])],
)
def test_an_outage_pages_under_an_alert_about_missed_blocks(later, kinds):
    messages = [page(200, code="misses-most"), *later]
    assert list_kinds(make_history(lambda height: 50 <= height < 56, messages)) == kinds


def test_half_of_the_blocks_need_no_page():
    assert list_kinds(make_history(lambda height: height % 2 == 0, [])) == []


@pytest.mark.parametrize(
    ("messages", "kinds"),
    [([page(1100)], []), ([page(1430)], [JAILED, NEAR]), ([], [JAILED, NEAR])],
)
def test_a_jail_needs_an_earlier_page(messages, kinds):
    history = make_history(lambda height: height % 9 % 2 == 1, messages, 250, jailed_at=238)
    assert list_kinds(history) == kinds
