"""What several invariants read from a history."""
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise

from ..history import Actor, Event, History, Run
from ..network import JAIL_WINDOW

FORGIVEN_BLOCKS = JAIL_WINDOW // 2
WORK_BY_HAND = (Event.DATA_REPLACED_BY_HAND, Event.BINARY_CHANGED_BY_HAND, Event.NODE_STOPPED_BY_HAND)


@dataclass(frozen=True)
class Violation:
    at: float
    kind: str  # the same for all violations of one sort, in every story
    detail: str = ""


Violations = Iterator[Violation]


def list_own_starts(history: History) -> list[Run]:
    return [run for run in history.runs if run.by == Actor.STAGGER]


def list_earlier_runs(history: History, run: Run) -> list[Run]:
    return history.runs[:next(index for index, other in enumerate(history.runs) if other is run)]


def count_missed(history: History, at: float) -> int:
    """Returns the chain's counter of missed blocks, which starts again after jail."""
    missed = 0
    for block in reversed(history.find_blocks(0, at)[-JAIL_WINDOW:]):
        if not block.in_set:
            break
        missed += block.missed
    return missed


@dataclass(frozen=True)
class Change:
    """stagger has started a version for the first time."""
    began_at: float  # when the previous version was stopped
    previous: Run
    first: Run


def list_changes(history: History) -> list[Change]:
    return [Change(min(previous.asked_to_stop_at, previous.ended_at, run.at), previous, run) for previous, run in pairwise(history.runs)
            if run.by == Actor.STAGGER and all(other.version != run.version for other in list_earlier_runs(history, run))]


def describe_behaviour(behaviour: str) -> str:
    return {"wrong app hash": "has a wrong app hash", "busy and stuck": "is busy and stuck", "good": "is good"}.get(behaviour, behaviour)
