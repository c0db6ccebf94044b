"""Holds the statuses and the alerts of one story against what is due. It knows no excuses."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from ..history import FOREVER, Event, History, Status
from ..judge.facts import Violation
from ..judge.quiet import URGENT_KINDS, URGENT_LEVELS
from ..network import BLOCK_S
from .cells import ALERT_S, NODE_TROUBLES, Cell, Due

LOOK_S = 6  # between two statuses
SEEN_S = 20  # in which the agent has to notice a node that answers
LEVELS = ("info", "warning", "error", "critical")
CALLED_STOPPED = re.compile(r"(?<!container )(?<!other )node is (stopped|not started|kept down)")
HIDES, UNSEEN, NOISE = "work-hides-nothing", "stopped-is-seen", "true-status"
Findings = Iterator[tuple[str, Violation]]  # with the name of the invariant


@dataclass(frozen=True)
class Alert:
    at: float
    kind: str
    level: str
    state: str
    began: str  # the id that all messages about one problem share
    text: str

    @property
    def is_page(self) -> bool:
        is_urgent_warning = self.level == "warning" and self.kind in URGENT_KINDS
        return self.state == "begins" and (self.level in URGENT_LEVELS or is_urgent_warning)


@dataclass
class Record:
    """What has happened in a cell so far."""

    cell: Cell
    due: Due
    history: History
    alerts: list[Alert]
    block_s: float
    calm_until: float = FOREVER  # when the first thing has happened that is not planned
    trouble_at: float = FOREVER
    command_at: float = FOREVER
    stop_at: float = FOREVER

    def has_level(self, level: str) -> bool:
        return LEVELS.index(level) >= LEVELS.index(self.due.level)

    def matches_due(self, level: str, text: str) -> bool:
        return self.has_level(level) and bool(re.search(self.due.words, text))

    def find_shown_at(self) -> float:
        return next(
            (
                status.at
                for status in self.history.statuses
                if status.at > self.trouble_at
                and any(
                    self.matches_due(concern["level"], concern["text"])
                    for concern in status.answer["concerns"]
                )
            ),
            FOREVER,
        )

    def find_paged_at(self) -> float:
        return next(
            (
                alert.at
                for alert in self.alerts
                if alert.at > self.trouble_at
                and alert.is_page
                and self.matches_due(alert.level, alert.text)
            ),
            FOREVER,
        )

    def list_boots(self) -> list[float]:
        return [at for at, event in self.history.events if event == Event.HOST_BOOTED]

    def compute_deadline(self) -> float:
        """Returns when status has to show the level."""
        since = self.stop_at if self.due.counts_from_stop else self.trouble_at
        return since + self.due.seconds + self.due.blocks * self.block_s + 2 * LOOK_S

    def compute_alert_deadline(self) -> float:
        """A host that is off sends nothing, so an alert has its time after a boot too."""
        boots = [at + LOOK_S for at in self.list_boots()]
        return max([self.compute_deadline(), *boots]) + ALERT_S

    def find_mended_at(self) -> float:
        """Returns when a silent validator has voted again, which is the evidence that counts."""
        if self.cell.trouble not in (*NODE_TROUBLES, "spare-dies"):
            return FOREVER
        blocks = self.history.find_blocks(self.trouble_at + BLOCK_S, FOREVER)
        return next((block.at - 1 for block in blocks if block.signed), FOREVER)


def check_deadlines(record: Record) -> Findings:
    shown_by, paged_by = record.compute_deadline(), record.compute_alert_deadline()
    wanted, mended_at = f"{record.due.level} {record.due.words}".strip(), record.find_mended_at()
    name = UNSEEN if record.cell.trouble == "foreign" else HIDES
    if record.find_shown_at() > shown_by:
        yield name, Violation(shown_by, "status is late", wanted)
    if min(record.find_paged_at(), mended_at) > paged_by:
        yield name, Violation(paged_by, "the alert is late", wanted)
    if record.find_paged_at() < record.trouble_at + record.due.earliest_s:
        yield NOISE, Violation(record.find_paged_at(), "the alert is early")


def check_level_stays(record: Record) -> Findings:
    """An agent that has just started gets one look to read its records."""
    shown_at, paged_at = record.find_shown_at(), record.find_paged_at()
    mended_at = record.find_mended_at()
    for status in record.history.statuses:
        is_kept = any(record.has_level(concern["level"]) for concern in status.answer["concerns"])
        if max(shown_at, status.agent_started_at + LOOK_S) <= status.at < mended_at and not is_kept:
            yield HIDES, Violation(status.at, "the level is lowered", status.answer["headline"])
    standing = set()
    for alert in record.alerts:
        if alert.is_page and record.has_level(alert.level):
            standing.add(alert.began)
        elif alert.state == "over":
            standing.discard(alert.began)
        if paged_at < alert.at < mended_at and not standing:
            yield HIDES, Violation(alert.at, "the alert is called over", alert.text)


def check_outage_ends(record: Record) -> Findings:
    last = record.history.statuses[-1]
    is_shown = any(record.has_level(concern["level"]) for concern in last.answer["concerns"])
    if is_shown and last.at > record.find_mended_at() + 2 * record.block_s + 2 * LOOK_S:
        yield NOISE, Violation(last.at, "the outage outlasts its end", last.answer["headline"])


def check_repair(record: Record) -> Findings:
    """Work on a dead node is called a repair, and sends no second page. That the work has failed,
    or that an upgrade has come, is news of its own."""
    cell = record.cell
    if cell.order != "before" or cell.trouble not in NODE_TROUBLES or cell.situation == "upgrade":
        return
    since = max(record.command_at, record.find_paged_at())
    for alert in record.alerts:
        if alert.at > since and alert.is_page and alert.kind != "failed":
            yield NOISE, Violation(alert.at, "a second page for one outage", alert.text)
    shown = [status for status in record.history.statuses if status.at > record.command_at]
    is_said = any(re.search(r"(?<!reason )repair", join_texts(status)) for status in shown)
    if cell.situation in ("turn", "trial", "maintenance") and not is_said:
        yield NOISE, Violation(record.command_at, "status speaks of no repair")


def join_texts(status: Status) -> str:
    concerns = [concern["text"] for concern in status.answer["concerns"]]
    return " | ".join([status.answer.get("state_sentence") or "", *concerns])


def check_stopped_is_seen(record: Record) -> Findings:
    if record.cell.trouble == "hangs":  # such a node gives no sign
        return
    for status in record.history.statuses:
        answers = any(
            max(run.serves_at, status.agent_started_at) + SEEN_S < status.at < run.ended_at
            for run in record.history.runs
        )
        if answers and CALLED_STOPPED.search(join_texts(status)):
            yield (
                UNSEEN,
                Violation(status.at, "a running node is called stopped", join_texts(status)),
            )


def check_no_page(alerts: list[Alert], until: float) -> Findings:
    for alert in alerts:
        if alert.at < until and alert.is_page:
            yield NOISE, Violation(alert.at, "planned work pages", alert.text)


def check_calm(history: History, alerts: list[Alert], until: float) -> Findings:
    yield from check_no_page(alerts, until)
    for status in history.statuses:
        is_urgent = any(concern["level"] in URGENT_LEVELS for concern in status.answer["concerns"])
        if status.at < until and is_urgent:
            yield (
                NOISE,
                Violation(
                    status.at, "planned work is shown as an outage", status.answer["headline"]
                ),
            )


def check_cell(record: Record) -> Findings:
    yield from check_calm(record.history, record.alerts, record.calm_until)
    yield from check_stopped_is_seen(record)
    if record.history.statuses[-1].at < record.history.ended_at - SEEN_S:
        yield HIDES, Violation(record.history.statuses[-1].at, "the agent no longer answers")
    if record.due.level and record.trouble_at < FOREVER:
        yield from check_deadlines(record)
        if record.cell.rule != "STAYS":  # there the validator signs, and the stop is given up
            yield from check_level_stays(record)
        yield from check_outage_ends(record)
        yield from check_repair(record)
