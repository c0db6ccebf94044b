"""Gives the judge of open pages two outages, from 120 s to 240 s and from 360 s to 480 s."""

import pytest

from tests.chaos.history import Block, History, Message, Period, Status
from tests.chaos.judge.open_pages import check_open_pages
from tests.chaos.network import BLOCK_S

OPEN_AT_OK = "status says OK while a page is open"
EARLY = "the alert of a relapse ends within ten minutes"
REPEATED = "a new page under the alert of a relapse"
OVERDUE = "an alert stays open although the node works"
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


def show(history, times, *codes):
    concerns = [{"level": "warning", "code": code} for code in codes]
    history.statuses += [Status(at, 0, {"concerns": concerns}, {}) for at in times]


def list_kinds(history):
    return sorted({one.kind for one in check_open_pages(history) if not one.excuses})


@pytest.mark.parametrize(("end", "kinds"), [(250, []), (350, [OPEN_AT_OK])])
def test_ok_ends_a_page(end, kinds):
    history = make_history([(170, end)])
    show(history, [100, 250])
    assert list_kinds(history) == kinds
    history.quiet_hours.append(Period(0, 300))
    assert list_kinds(history) == []


@pytest.mark.parametrize(
    ("alerts", "third", "kinds"),
    [
        ([(410, 1090)], None, []),
        ([(410, 490)], None, [EARLY]),
        ([(410, 1510)], Period(780, 900), []),
        ([(410, 1090)], Period(780, 900), [EARLY]),
        ([(410, 1510), (830, 1510)], Period(780, 900), [REPEATED]),
        ([(410, 1090), (1250, 1330)], Period(1200, 1320), []),
    ],
)
def test_the_alert_of_a_relapse_stays_open(alerts, third, kinds):
    outages = [*OUTAGES, third] if third else OUTAGES
    assert list_kinds(make_history([(170, 250), *alerts], outages)) == kinds


@pytest.mark.parametrize(
    ("alerts", "since", "kinds"),
    [
        ([(170, 280)], 246, []),
        ([(170, 350)], 246, [OVERDUE]),
        ([(170, 250), (410, 1090)], 486, []),
        ([(170, 250), (410, 1300)], 486, [OVERDUE]),
    ],
)
def test_a_warning_excuses_an_open_alert_only_for_its_time(alerts, since, kinds):
    history = make_history(alerts)
    show(history, range(since, alerts[-1][1], BLOCK_S), "alert-open")
    assert list_kinds(history) == kinds


@pytest.mark.parametrize(("at", "kinds"), [(310, []), (400, [LATE])])
def test_a_page_soon_reaches_a_receiver_that_works_again(at, kinds):
    history = make_history([])
    history.webhook_failures.append(Period(0, 300))
    history.webhook_messages.append(Message(at, "node", "critical", "", made_at=170))
    assert list_kinds(history) == kinds
