"""Judges one host of a cell. It compares what status and the pager have said with what was true."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ..history import FOREVER, History, Message
from ..judge.facts import Violation
from .cells import HOUR_S, KIRA, KIRA_TOO_FEW, ROWS, Cell

LOOK_S = 6
MEMORY_S = 90  # for which status may still name a situation that is over
ALERT_S = 45  # from a level in status to its message
SLACK_S = 45  # around the time at which a level rises
LEVELS = ("info", "warning", "error", "critical")
CALM = ("working", "too_few", "unknown")  # their level depends on the time


@dataclass(frozen=True)
class Look:
    at: float
    truths: frozenset[str]  # all rows that apply; none once the node follows the chain again
    status: dict[str, Any] | None  # None: the agent has got no time
    takes_blocks: bool = False

    @property
    def named(self) -> str | None:
        return (self.status or {}).get("situation")

    def find_level(self) -> int:
        """Returns the highest level of its concerns, as a position in LEVELS."""
        levels = [concern["level"] for concern in (self.status or {}).get("concerns", [])]
        return max((LEVELS.index(level) for level in levels if level in LEVELS), default=0)


@dataclass
class Record:
    cell: Cell
    history: History
    looks: list[Look] = field(default_factory=list)  # from the halt on
    acted_at: float = FOREVER  # until then the operator has only watched
    followed_at: float = FOREVER  # the chain continues, and this node with it
    failures: list[Violation] = field(default_factory=list)  # of advice that he has followed

    def find_onset(self) -> float:
        """Returns when the situation began that status has to name."""
        return next((look.at for look in self.looks if self.cell.expected in look.truths), FOREVER)

    def compute_due(self) -> float:
        """Returns when it has to be named. The time in which the agent was stalled is added."""
        onset = self.find_onset()
        due = onset + ROWS[self.cell.expected].notice_s + self.cell.delay_s
        return due + LOOK_S * sum(not look.status for look in self.looks if onset <= look.at <= due)

    def is_named_rightly(self, look: Look) -> bool:
        """An earlier row than the expected one is right too, if it is true."""
        rows = list(ROWS)
        return (
            look.named in look.truths and look.named in rows[: rows.index(self.cell.expected) + 1]
        )

    def list_watched(self) -> list[Look]:
        """Returns the looks that have met the situation, before the operator did anything."""
        return [
            look
            for look in self.looks
            if look.status and self.cell.expected in look.truths and look.at <= self.acted_at
        ]

    def list_alerts(self) -> list[Message]:
        return [message for message in self.history.messages if not message.is_end]

    def has_alert(self, level: str, until: float) -> bool:
        """An alert from before the halt counts while it is open."""
        ended = {one.began for one in self.history.messages if one.is_end and one.at <= until}
        return any(
            one.at <= until
            and one.began not in ended
            and one.level in LEVELS[LEVELS.index(level) :]
            for one in self.list_alerts()
        )

    def list_rises(self) -> list[tuple[float, str]]:
        """Returns the times by which the situation must have each level above info."""
        rises = [
            (max(self.compute_due(), self.find_onset() + after_s + SLACK_S), level)
            for after_s, level in ROWS[self.cell.expected].levels
            if level != "info"
        ]
        return [*rises, (self.looks[0].at + HOUR_S + SLACK_S, "critical")]


def check_halt_is_named(record: Record) -> Iterator[Violation]:
    true_at: dict[str | None, float] = dict.fromkeys((None, "working"), record.looks[0].at)
    # A cure shows only when the node has started with it.
    memory_s = MEMORY_S + record.cell.delay_s + record.cell.slow_s
    joined_at = next((look.at for look in record.looks if look.takes_blocks), FOREVER)
    for look in record.looks:
        if look.takes_blocks:
            true_at |= {None: look.at, "working": max(joined_at, true_at["working"])}
        true_at |= dict.fromkeys([*look.truths, "unknown"] if look.truths else [None], look.at)
        if look.status and look.at - true_at.get(look.named, -FOREVER) > memory_s:
            kind = "a false situation is named" if look.named else "no situation is named"
            yield Violation(look.at, kind, f"{look.named}, while {sorted(look.truths)} is true")
    due, watched = record.compute_due(), record.list_watched()
    named_at = next((look.at for look in watched if record.is_named_rightly(look)), FOREVER)
    for look in watched:
        if look.at >= due and not record.is_named_rightly(look):
            kind = "the name does not stay" if named_at < look.at else "the situation is not named"
            yield Violation(look.at, kind, f"{look.named} instead of {record.cell.expected}")
    if record.followed_at < FOREVER and record.looks[-1].named:
        yield Violation(record.looks[-1].at, "the situation outlasts the halt")


def find_loudest_level(record: Record, at: float) -> int:
    """Returns the highest level that anything up to this time justifies."""
    halted_at, cell = record.looks[0].at, record.cell
    onsets = {
        truth: look.at for look in reversed(record.looks) if look.at <= at for truth in look.truths
    }
    has_missed = sum(block.missed for block in record.history.find_blocks(halted_at + 1, at)) > 1
    if has_missed or not set(onsets).issubset(CALM) or at - halted_at > HOUR_S - SLACK_S:
        return LEVELS.index("critical")
    levels = {truth: ROWS[truth].levels for truth in onsets}
    if cell.kind in KIRA and "too_few" in levels:  # a good upgrade must not page even there
        levels["too_few"] = KIRA_TOO_FEW[: 1 if cell.cause.situation == "working" else None]
    return max(
        (
            LEVELS.index(level)
            for truth, rises in levels.items()
            for after_s, level in rises
            if at - onsets[truth] >= after_s - SLACK_S
        ),
        default=0,
    )


def check_halt_pages(record: Record) -> Iterator[Violation]:
    for look in record.list_watched():
        for due, level in record.list_rises():
            if look.at >= due and look.find_level() < LEVELS.index(level):
                yield Violation(look.at, f"status is not at the level {level} in time")
            if look.at >= due + ALERT_S and not record.has_alert(level, look.at):
                yield Violation(look.at, f"no alert of the level {level} is open")
    for look in record.looks:
        for concern in (look.status or {}).get("concerns", []):
            is_judged = concern["level"] == "critical" or concern.get("whose") == "upgrade"
            if is_judged and LEVELS.index(concern["level"]) > find_loudest_level(record, look.at):
                yield Violation(look.at, f"status is {concern['level']} too early", concern["text"])
    for alert in record.list_alerts():
        is_needless = find_loudest_level(record, alert.at) < LEVELS.index("critical")
        if alert.at > record.looks[0].at and alert.level == "critical" and is_needless:
            yield Violation(alert.at, "a needless page is sent", alert.line)


def check_advice_leads_out(record: Record) -> Iterator[Violation]:
    yield from record.failures
    if record.followed_at == FOREVER:
        last = next(look for look in reversed(record.looks) if look.status)
        yield Violation(last.at, "the node does not follow again", (last.status or {})["headline"])


INVARIANTS = {
    "halt-is-named": check_halt_is_named,
    "halt-pages": check_halt_pages,
    "advice-leads-out": check_advice_leads_out,
}


def check_record(record: Record) -> list[tuple[str, Violation]]:
    return [(name, found) for name, check in INVARIANTS.items() for found in check(record)]
