"""Gives the judge of open pages two outages, from 120 s to 240 s and from 360 s to 480 s."""

import pytest

from tests.chaos.history import Block, History, Message, Period, Status
from tests.chaos.judge.open_pages import check_open_pages
from tests.chaos.network import BLOCK_S

OVERDUE = "an alert outlasts its outage"
UNREPEATED = "a page is not repeated"
LATE = "a page waits for a receiver that works again"
OUTAGES = (Period(120, 240), Period(360, 480))


def make_history(alerts, outages=OUTAGES):
    """Each alert is the time of its page and that of its end."""
    history = History(has_pager=True, ended_at=2400, agent_runs=[Period(-1000)])
    for height in range(400):
        at = height * BLOCK_S
        is_down = any(outage.overlaps(at, at) for outage in outages)
        history.blocks.append(Block(at, height, True, not is_down))
    for at, end in alerts:
        history.messages.append(Message(at, "node", "critical", "", False, str(at), "node-down"))
        history.messages.append(Message(end, "node", "info", "", True, str(at), "node-down"))
    return history


def show(history, times, *codes, level="warning"):
    concerns = [{"level": level, "code": code} for code in codes]
    history.statuses += [Status(at, 0, {"concerns": concerns}, {}) for at in times]


def list_kinds(history):
    return sorted({one.kind for one in check_open_pages(history) if not one.excuses})


@pytest.mark.parametrize("codes", [(), ("signs-again",), ("node-exits",)])
@pytest.mark.parametrize(("end", "kinds"), [(250, []), (350, [OVERDUE])])
def test_signatures_end_a_page_whatever_else_is_shown(end, kinds, codes):
    history = make_history([(170, end)])
    show(history, [100, 280], *codes)
    assert list_kinds(history) == kinds
    history.quiet_hours.append(Period(0, 300))
    assert list_kinds(history) == []


@pytest.mark.parametrize(
    ("repeats", "start", "kinds"),
    [
        ([1975], None, []),
        ([], None, [UNREPEATED]),
        ([2100], None, [UNREPEATED]),
        ([2100], 300, []),
        ([], 300, [UNREPEATED]),
    ],
)
def test_a_page_is_repeated_after_half_an_hour(repeats, start, kinds):
    history = make_history([(170, 2300)], [Period(120, 2290)])
    history.messages += [Message(at, "node", "critical", "", False, "170") for at in repeats]
    if start:
        history.agent_runs = [Period(-1000, start), Period(start)]
    show(history, range(180, 2290, 60), "node-down", level="critical")
    assert list_kinds(history) == kinds


@pytest.mark.parametrize(("at", "kinds"), [(310, []), (400, [LATE])])
def test_a_page_soon_reaches_a_receiver_that_works_again(at, kinds):
    history = make_history([])
    history.webhook_failures.append(Period(0, 300))
    history.webhook_messages.append(Message(at, "node", "critical", "", made_at=170))
    assert list_kinds(history) == kinds
