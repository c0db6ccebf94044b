"""All reasons for which the judge forgives what looks like a violation. A run prints how often each
has applied.

An excuse is fair only where the agent could not have known or done better. It gets a history
without the agent's log, its statuses and the output of commands, so the agent cannot talk itself
out of anything.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace

from ..history import Event, History, Period, Run
from . import circumstances as when
from .circumstances import Case
from .facts import WORK_BY_HAND, lacks_room, measure_absence

HALT_SEEN_S = 15
Condition = Callable[[Case], object]


@dataclass(frozen=True)
class Excuse:
    reason: str
    applies: Condition


def after(*events: Event) -> Condition:
    return lambda case: case.has_event(*events)


def is_boot_unbarred(case: Case) -> bool:
    """The agent needs some seconds after the node's exit to see that it has halted."""
    history = case.history
    if history.driver == "docker" or not case.has_event(Event.HOST_BOOTED):
        return False
    exited_at = case.find_latest_run(case.since).ended_at
    seen_at = exited_at + HALT_SEEN_S
    return (
        history.driver != "systemd"
        or measure_absence(history, exited_at, seen_at) > 0
        or history.count_events(0, seen_at, Event.DISK_FULL) > 0
    )


def typed(*commands: str) -> Condition:
    return lambda case: case.find_commands(*commands)


def during(list_periods: Callable[[History], list[Period]]) -> Condition:
    return lambda case: any(
        period.overlaps(case.since, case.until) for period in list_periods(case.history)
    )


EXCUSES = {
    # The operator
    "work-by-hand": Excuse(
        "the operator has stopped the node, or replaced its data or binary", after(*WORK_BY_HAND)
    ),
    "data-by-hand": Excuse(
        "the operator has replaced or reset the data", after(Event.DATA_REPLACED_BY_HAND)
    ),
    "binary-by-hand": Excuse(
        "the operator has changed the binary", after(Event.BINARY_CHANGED_BY_HAND)
    ),
    "backup-restored": Excuse("the operator has restored a backup", typed("backup restore")),
    "maintenance": Excuse("the operator has asked for a maintenance", when.is_in_maintenance),
    "hold": Excuse("the operator has put turns on hold", when.is_held),
    "left-out": Excuse(
        "the operator has kept his node out of the upgrade",
        typed("pause", "backup restore", "backup abandon", "upgrade give-up", "upgrade trust"),
    ),
    "budget-waived": Excuse("the operator has passed --no-budget", when.has_waived_budget),
    # The host as it is set up
    "no-home": Excuse(
        "without process.home the agent sees neither data nor signing state",
        lambda case: not case.history.knows_home,
    ),
    "no-backups": Excuse("the host makes no backups", lambda case: not case.history.makes_backups),
    "backup-refused": Excuse(
        "the signing state lies where no backup can be made",
        lambda case: case.history.refuses_backups,
    ),
    "no-other-node": Excuse(
        "the configuration names no other node that works",
        lambda case: not case.history.has_other_rpcs,
    ),
    "group": Excuse(
        "the request can wait for the host's group", lambda case: case.history.group_keep
    ),
    # Accidents
    "no-room": Excuse(
        "the disk was full, or too small for a copy of the data",
        lambda case: lacks_room(case.history, case.since, case.until),
    ),
    "disk-full": Excuse("the disk has filled up", after(Event.DISK_FULL)),
    "agent-new": Excuse(
        "the agent has not run for long enough to know",
        lambda case: case.history.find_agent_start(case.until) > case.since,
    ),
    "agent-disturbed": Excuse(
        "the agent was down for a while, or was killed",
        lambda case: (
            measure_absence(case.history, case.since, case.until) > 0
            or case.has_event(
                Event.AGENT_KILLED, Event.AGENT_KEPT_DOWN, Event.HOST_CRASHED, Event.HOST_BOOTED
            )
        ),
    ),
    "situation-changed": Excuse(
        "a block, an accident or a start or stop has come between a dry run and its request",
        when.has_situation_changed,
    ),
    "outage": Excuse("the node was cut off or frozen", during(lambda history: history.outages)),
    "hook-fault": Excuse(
        "a hook or the health check has failed or lingered",
        during(lambda history: history.hook_faults),
    ),
    "slow-backup": Excuse("a backup takes minutes", during(lambda history: history.slow_backups)),
    "recent-accident": Excuse(
        "the accidents have not stopped for long",
        after(*(event for event in Event if event != Event.ENDING_BEGAN)),
    ),
    # The key
    "key-kept": Excuse(
        "a spare has signed, so the node waits for the operator's word",
        lambda case: any(shift.since <= case.until for shift in case.history.shifts),
    ),
    "start-gated": Excuse(
        "the signing state is low, the data are not whole, or the operator runs a node himself",
        when.is_start_gated,
    ),
    # Turns
    "within-turn": Excuse("work that has stopped a working node is on time", when.is_within_turn),
    "sentry-rising": Excuse(
        "a sentry's height rises after its start",
        lambda case: (
            case.history.chain == "sentry"
            and (run := case.history.find_run(case.until))
            and case.since < run.serves_at <= case.until
        ),
    ),
    "blocks-missed": Excuse(
        "a turn waits until missed blocks are forgiven", when.has_missed_blocks_lately
    ),
    # Trials
    "no-way-back": Excuse(
        "the previous version did not work, or the damage of the new one cannot be undone",
        when.has_no_way_back,
    ),
    "slow-change": Excuse(
        "the change itself has taken a minute of the budget",
        lambda case: case.change.first.at - case.since >= 60,
    ),
    "budget-used": Excuse(
        "the budget can have run out, by the agent's estimate", when.may_have_used_budget
    ),
    "pace-unknown": Excuse(
        "no source can tell a slow chain from a slow node", when.is_pace_unknown
    ),
    "failed-by-accident": Excuse(
        "repeated kills and damaged files look like a bad version", when.has_failed_by_accident
    ),
    # Upgrades
    "ladder": Excuse("KIRA has halted, and the ladder has the node", when.is_in_ladder),
    "outdated": Excuse("the version cannot follow the upgraded chain", when.is_outdated),
    "era-ended": Excuse("no version returns across an upgrade", when.has_ended_era),
    "upgrade-unseen": Excuse(
        "the node is busy with an upgrade, and no one shows that the others are ahead",
        when.is_upgrading_unseen,
    ),
    "started-at-boot": Excuse(
        "supervisord starts the node at a boot, and so does systemd if no agent has seen the halt",
        is_boot_unbarred,
    ),
    "data-converted": Excuse(
        "a bad patch has converted data that have no backup",
        lambda case: (
            not case.history.makes_backups
            and any(
                run.at < case.until and run.version.converts_data and not run.version.works
                for run in case.history.runs
            )
        ),
    ),
}


def excuse(
    history: History, since: float, until: float, *names: str, run: Run | None = None
) -> tuple[str, ...]:
    """Returns those of the named excuses that apply to this time."""
    deeds = replace(history.hide_agents_words(), messages=[], webhook_messages=[])
    case = Case(deeds, since, until, run)
    return tuple(name for name in names if EXCUSES[name].applies(case))
