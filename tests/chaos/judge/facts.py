"""What several invariants read from a history."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import pairwise, zip_longest

from ..history import FOREVER, Actor, Block, Event, History, Period, Run, Status
from ..network import BLOCK_S, JAIL_WINDOW

FORGIVEN_BLOCKS = JAIL_WINDOW // 2
NOTICED_BLOCKS = 20  # within which the agent has to notice that something is wrong
SILENCE_S = NOTICED_BLOCKS * BLOCK_S  # twice what the agent may take
WORK_BY_HAND = (
    Event.DATA_REPLACED_BY_HAND,
    Event.BINARY_CHANGED_BY_HAND,
    Event.NODE_STOPPED_BY_HAND,
)


@dataclass(frozen=True)
class Violation:
    at: float
    kind: str  # the same for all violations of one sort, in every story
    detail: str = ""
    excuses: tuple[str, ...] = ()  # those of excuses.py that apply; with any, it is forgiven


Violations = Iterator[Violation]


def list_own_starts(history: History) -> list[Run]:
    return [run for run in history.runs if run.by == Actor.STAGGER]


def list_earlier_runs(history: History, run: Run) -> list[Run]:
    return history.runs[: next(index for index, other in enumerate(history.runs) if other is run)]


def find_event(history: History, kind: Event) -> float:
    """Returns when it has first happened, or FOREVER."""
    return next((at for at, event in history.events if event == kind), FOREVER)


def lacks_room(history: History, since: float, until: float) -> bool:
    """Returns whether the disk was full, or too small for a copy of the data, at some moment of
    this time."""
    made_at = max(
        (at for at, event in history.events if event == Event.ROOM_MADE and at < since), default=0
    )
    return (history.has_little_room and not made_at) or history.count_events(
        made_at, until, Event.DISK_FULL
    ) > 0


def measure_absence(history: History, since: float, until: float) -> float:
    """Returns for how long no agent has run in this time, or has got no time to."""
    present, stalled = (
        sum(
            min(until, period.until) - max(since, period.since)
            for period in periods
            if period.overlaps(since, until)
        )
        for periods in (history.agent_runs, history.stalls)
    )
    return round(min(until - since - present + stalled, until - since), 3)


def overlaps(periods: list[Period], since: float, until: float) -> bool:
    return any(period.overlaps(since, until) for period in periods)


def list_proxy_failures(history: History) -> list[Period]:
    return [Period(one.since, one.until) for one in history.recurrences if one.part == "proxy"]


def list_halts(history: History) -> list[Period]:
    """Returns when other validators have kept the chain halted."""
    begins, ends = (
        [at for at, event in history.events if event == kind]
        for kind in (Event.CHAIN_HALTED, Event.CHAIN_CONTINUED)
    )
    return [Period(since, until) for since, until in zip_longest(begins, ends, fillvalue=FOREVER)]


def list_troubles(history: History) -> list[Period]:
    """Returns each time in which the story has kept the node, the agent or the chain from its
    work. Any step can meet any other, so a demand that fits only one trouble asks for the rest."""
    return [
        *history.outages,
        *history.signer_absences,
        *history.typos,
        *history.shifts,
        *history.shortages,
        *history.stalls,
        *history.late_answers,
        *history.hook_faults,
        *list_proxy_failures(history),
        *list_halts(history),
    ]


def is_shutting_down(history: History, at: float) -> bool:
    """Returns whether a node that was asked to stop still runs. It can take minutes, and waits for
    a signer that is away."""
    return any(run.asked_to_stop_at <= at < run.ended_at for run in history.runs)


def has_level(status: Status, *levels: str) -> bool:
    """A disk that is filling up does not count: in a story with little room, that warning would
    hide the lack of any other."""
    return any(
        concern["level"] in levels and concern.get("about") != "disk"
        for concern in status.answer["concerns"]
    )


def is_in_turn(status: Status) -> bool:
    """Returns whether the agent says that a turn or a maintenance has begun, and is not over."""
    return status.answer.get("state") not in (None, "IDLE", "JOINING", "WAITING", "DONE")


def list_lasting_faults(
    history: History, find: Callable[[History, Status, list[Block]], Violation | None]
) -> Violations:
    """Yields each fault that `find` sees in three statuses in a row, over half a minute. The agent
    needs a moment to notice things, and gets that moment again when an excuse ends."""
    wrong: list[Violation] = []
    for status in history.statuses:
        found = find(history, status, history.find_blocks(0, status.at))
        wrong = (
            [*(one for one in wrong if bool(one.excuses) == bool(found.excuses)), found]
            if found
            else []
        )
        if found and len(wrong) >= 3 and status.at - wrong[0].at >= 30:
            yield replace(found, detail=status.answer["headline"])
            wrong = []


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
    return [
        Change(min(previous.asked_to_stop_at, previous.ended_at, run.at), previous, run)
        for previous, run in pairwise(history.runs)
        if run.by == Actor.STAGGER
        and all(other.version != run.version for other in list_earlier_runs(history, run))
    ]


def describe_behaviour(behaviour: str) -> str:
    return {
        "wrong app hash": "has a wrong app hash",
        "busy and stuck": "is busy and stuck",
        "good": "is good",
    }.get(behaviour, behaviour)
