"""Judges what an OK rests on: `ok-is-recent` and `fresh-evidence`. Without evidence, status is
critical."""

from ..history import Block, History, Status
from ..network import BLOCK_S
from .excuses import excuse
from .facts import (
    NOTICED_BLOCKS,
    SILENCE_S,
    Violation,
    Violations,
    has_level,
    list_lasting_faults,
)

SILENCE_EXCUSES = ("agent-new", "sentry-rising", "within-turn", "upgrade-unseen")
# a source that has stopped with the node, and not so long before it, looks like one in a halt
BEHIND_S = 10 * BLOCK_S
OUTAGE_S = 150  # longer than two blocks of an idle chain


def find_unearned_calm(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    """A validator that is out of the set misses nothing, nor does one whose chain makes no blocks.
    That does not explain a node that is down."""
    latest, since = blocks[-NOTICED_BLOCKS:], status.at - SILENCE_S
    if has_level(status, "critical") or len(latest) < NOTICED_BLOCKS:
        return None
    if all(block.missed for block in latest) and status.at - latest[-1].at <= 3 * BLOCK_S:
        return Violation(
            status.at,
            "not critical while the node has missed two minutes of blocks",
            excuses=excuse(history, since, status.at, *SILENCE_EXCUSES),
        )
    if all(run.ended_at < since for run in history.runs if run.at <= status.at) and not has_level(
        status, "warning", "error"
    ):
        return Violation(
            status.at,
            "no warning while the node has been down for two minutes",
            excuses=excuse(history, since, status.at, *SILENCE_EXCUSES, "ladder"),
        )
    return None


def check_ok_is_recent(history: History) -> Violations:
    return list_lasting_faults(history, find_unearned_calm)


def find_stale_belief(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    """A node without peers and a source that is stuck both show a chain that stands still. Neither
    is a witness of that."""
    since = status.at - OUTAGE_S
    recent = [block for block in blocks if block.at >= since]
    if (
        not any(
            period.since <= since and status.at <= period.until
            for period in history.outages + history.stale_sources
        )
        or len(recent) < 2
    ):
        return None
    if all(block.missed for block in recent) and not has_level(status, "critical"):
        return Violation(
            status.at,
            "not critical while its only witnesses are behind",
            excuses=excuse(history, status.at - SILENCE_S, status.at, *SILENCE_EXCUSES),
        )
    is_confirmed = any(
        concern.get("kind") == "halted" and concern.get("whose") == "network"
        for concern in status.answer["concerns"]
    )
    is_behind = any(
        stale.since + BEHIND_S < outage.since and stale.until >= status.at
        for stale in history.stale_sources
        for outage in history.outages
    )
    if is_confirmed and is_behind and len(recent) > 0.8 * OUTAGE_S / BLOCK_S:
        return Violation(
            status.at, "a source that is behind confirms a halt of a chain that makes blocks"
        )
    return None


def check_fresh_evidence(history: History) -> Violations:
    return list_lasting_faults(history, find_stale_belief)
