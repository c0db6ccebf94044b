"""Judges the part of `misses-page` that says when a page ends, is repeated, and arrives. Quiet hours
delay messages on purpose, so their time is not judged."""

from ..history import FOREVER, History, Message, Status
from .excuses import excuse
from .facts import Violation, Violations

REPEAT_S = 1800
DELIVERY_S = 3
RETRY_S = 10
SLACK_S = 30  # between what the blocks show and what the agent sees
SIGNED_BLOCKS = 5  # in a row, which the agent has to take for the end of an outage
MISSES_CODES = ("misses-most", "misses-blocks", "near-jail")  # these outlast an outage
OUTAGE_CODES = (
    "node-down",
    "node-silent",
    "node-hangs",
    "node-stuck",
    "signer-away",
    "not-signing",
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


def shows_outage(status: Status) -> bool:
    return any(
        concern["level"] == "critical" and concern.get("code") not in MISSES_CODES
        for concern in status.answer["concerns"]
    )


def has_signed_lately(history: History, at: float) -> bool:
    latest = history.find_blocks(at - 2 * SLACK_S, at)[-SIGNED_BLOCKS:]
    return len(latest) == SIGNED_BLOCKS and all(block.signed for block in latest)


def list_overdue_ends(history: History) -> Violations:
    """The page of an outage ends with the signatures, whatever else status shows. One about missed
    blocks can last until status says OK. An agent that is killed can lose the end that it sends."""
    for page in list_pages(history):
        end = find_end(history, page)
        for status in history.statuses:
            due_at = status.at + DELIVERY_S
            if not (page.at < status.at and due_at < min(end, history.ended_at)):
                continue
            is_over = (page.code in OUTAGE_CODES and not shows_outage(status)) or (
                page.code in MISSES_CODES and is_ok(status)
            )
            if (
                is_over
                and has_signed_lately(history, status.at)
                and not is_quiet(history, page.at, due_at)
            ):
                since = page.at if end == FOREVER else status.at - 2 * SLACK_S
                yield Violation(
                    status.at,
                    "an alert outlasts its outage",
                    page.line,
                    excuse(history, since, due_at, "agent-disturbed"),
                )


def list_lost_repeats(history: History) -> Violations:
    """Half an hour counts from the latest page or start of the agent."""
    pages = list_pages(history)
    for page in list_outage_pages(history):
        starts = (run.since for run in history.agent_runs if run.since > page.at)
        for since in (page.at, *starts):
            due_at = since + REPEAT_S + SLACK_S
            shown = [one for one in history.statuses if since + SLACK_S < one.at <= due_at]
            if due_at >= min(find_end(history, page), history.ended_at):
                continue
            if not shown or not all(map(shows_outage, shown)) or is_quiet(history, since, due_at):
                continue
            if history.find_agent_start(due_at) <= since and not any(
                since < one.at <= due_at for one in pages
            ):
                yield Violation(
                    due_at,
                    "a page is not repeated",
                    page.line,
                    excuse(history, since + SLACK_S, due_at, "agent-disturbed"),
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
    yield from list_overdue_ends(history)
    yield from list_lost_repeats(history)
    yield from list_late_pages(history)
