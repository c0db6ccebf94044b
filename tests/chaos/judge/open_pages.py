"""Judges the part of `misses-page` that says how long a page stays open, and when it arrives. Quiet
hours delay messages on purpose, so their time is not judged."""

from itertools import groupby

from ..history import FOREVER, History, Message, Status
from .excuses import excuse
from .facts import Violation, Violations

RELAPSE_S = 600
DELIVERY_S = 3
RETRY_S = 10
SLACK_S = 30  # between what the blocks show and what the agent sees
FIRST_END_S = 60  # for which status can wait for the evidence of an end
DOWN_BLOCKS = 10  # in a row, which the agent has to take for a further outage
OUTAGE_CODES = (
    "node-down",
    "node-silent",
    "node-hangs",
    "node-stuck",
    "signer-away",
    "not-signing",
    "misses-most",
    "signing-unproven",
    "maintenance-overdue",
)


def find_end(history: History, page: Message) -> float:
    ends = (one.at for one in history.messages if one.is_end and one.began == page.began)
    return min(ends, default=FOREVER)


def list_pages(history: History) -> list[Message]:
    return [message for message in history.messages if message.level == "critical"]


def list_outage_pages(history: History) -> list[Message]:
    return [page for page in list_pages(history) if page.code in OUTAGE_CODES]


def is_quiet(history: History, since: float, until: float) -> bool:
    return any(hours.overlaps(since, until) for hours in history.quiet_hours)


def is_ok(status: Status) -> bool:
    return all(concern["level"] == "info" for concern in status.answer["concerns"])


def list_pages_open_at_ok(history: History) -> Violations:
    """An agent that is killed can lose the end that it is sending."""
    for page in list_pages(history):
        end = find_end(history, page)
        for status in history.statuses:
            due_at = status.at + DELIVERY_S
            is_open = page.at < status.at and due_at < min(end, history.ended_at)
            if is_open and is_ok(status) and not is_quiet(history, page.at, due_at):
                since = page.at if end == FOREVER else status.at - DELIVERY_S
                yield Violation(
                    status.at,
                    "status says OK while a page is open",
                    page.line,
                    excuse(history, since, due_at, "agent-disturbed"),
                )


def is_relapse(history: History, page: Message) -> bool:
    """Returns whether the page has surely come within ten minutes of an earlier outage's end. That
    end is no earlier than the first signature after its page."""
    earlier = [one for one in list_outage_pages(history) if one.at < page.at]
    if not earlier or any(find_end(history, one) > page.at for one in earlier):
        return False
    blocks = history.find_blocks(earlier[-1].at, page.at)
    back_at = next((block.at for block in blocks if block.signed), -FOREVER)
    return page.at < back_at + RELAPSE_S - SLACK_S


def find_last_outage_end(history: History, since: float, until: float) -> float:
    """Returns the end of the last long run of missed blocks that no command can have caused."""
    runs = (
        list(run)
        for is_missed, run in groupby(history.find_blocks(since, until), lambda block: block.missed)
        if is_missed
    )
    if history.find_commands(since, until, "reboot", "pause", "cancel"):
        return since
    return max((run[-1].at for run in runs if len(run) >= DOWN_BLOCKS), default=since)


def list_unkept_relapses(history: History) -> Violations:
    for page in list_outage_pages(history):
        end = find_end(history, page)
        if not is_relapse(history, page) or is_quiet(history, 0, end):
            continue
        if end < find_last_outage_end(history, page.at, end) + RELAPSE_S - SLACK_S:
            yield Violation(end, "the alert of a relapse ends within ten minutes", page.line)
        for later in list_outage_pages(history):
            has_worked = any(block.signed for block in history.find_blocks(page.at, later.at))
            if has_worked and later.at < end and later.began != page.began:
                yield Violation(later.at, "a new page under the alert of a relapse", later.line)


def shows_open_alert(status: Status) -> bool:
    return any(concern.get("code") == "alert-open" for concern in status.answer["concerns"])


def list_overdue_ends(history: History) -> Violations:
    """Status can say that the alert about an outage is open only for so long, if the validator
    signs. After a second page it can be that of a relapse."""
    for is_shown, group in groupby(history.statuses, shows_open_alert):
        shown = list(group)
        pages = [page for page in list_outage_pages(history) if page.at < shown[0].at]
        if not is_shown or all(find_end(history, page) < shown[-1].at for page in pages):
            continue
        is_first = sum(page.at < shown[0].at for page in list_pages(history)) == 1
        since = shown[-1].at - (FIRST_END_S if is_first else RELAPSE_S + SLACK_S)
        blocks = history.find_blocks(since, shown[-1].at)
        if shown[0].at < since and blocks and all(block.signed for block in blocks):
            yield Violation(
                shown[-1].at,
                "an alert stays open although the node works",
                pages[-1].line,
                excuse(history, since, shown[-1].at, "agent-disturbed", "chain-halted"),
            )


def list_late_pages(history: History) -> Violations:
    for page in history.webhook_messages:
        ends = (one.until for one in history.webhook_failures if one.since <= page.at)
        since = max([page.made_at, *ends])
        is_late = page.level == "critical" and page.at > since + RETRY_S + DELIVERY_S
        if is_late and not is_quiet(history, page.made_at, page.at):
            yield Violation(
                page.at,
                "a page waits for a receiver that works again",
                f"{page.at - since:.0f} s: {page.line}",
                excuse(history, since, page.at, "agent-disturbed"),
            )


def check_open_pages(history: History) -> Violations:
    yield from list_pages_open_at_ok(history)
    yield from list_unkept_relapses(history)
    yield from list_overdue_ends(history)
    yield from list_late_pages(history)
