"""Judges the verdicts on new versions: `never-jailed` and `good-stays`."""

from collections.abc import Iterator
from itertools import pairwise

from ..history import Actor, Command, Event, History, Run
from ..network import UPGRADE_NAME
from .excuses import excuse
from .facts import (
    FORGIVEN_BLOCKS,
    Change,
    Violation,
    Violations,
    count_missed,
    describe_behaviour,
    find_event,
    list_changes,
    list_halts,
    list_proxy_failures,
    measure_absence,
    overlaps,
)

RETURN_S = 20 * 60  # limits.trial, and time to notice and to return
# Only time shows these to be bad, and without a backup time undoes nothing.
SLOW = ("starts slowly", "migrates", "migrates in memory", "hangs", "spins", "busy and stuck")
LAGGING = ("lags", "lags in silence")
BUDGET_EXCUSES = ("budget-used",)


def excuse_return(history: History, change: Change, until: float, *more: str) -> tuple[str, ...]:
    """Returns why the agent could not have brought the previous version back by this time."""
    return excuse(
        history,
        change.began_at,
        until,
        "no-way-back",
        "slow-change",
        "work-by-hand",
        "era-ended",
        "maintenance",
        "outage",
        "hook-fault",
        *more,
        run=change.first,
    )


def list_sentries_left_behind(history: History) -> Violations:
    """No jail limits the trial of a sentry's version, but one that never works has to be given up
    all the same. One that spins looks just like a migration in memory, which may take any time.
    A trial waits while the chain has halted, and while no agent runs."""
    for change in list_changes(history) if history.chain == "sentry" else []:
        since, version = change.began_at, change.first.version
        until = min(since + RETURN_S, find_event(history, Event.ENDING_BEGAN))
        has_returned = any(
            since < run.at <= until and run.version != version for run in history.runs
        )
        waits_s = measure_absence(history, since, until) + sum(
            min(halt.until, until) - max(halt.since, since)
            for halt in list_halts(history)
            if halt.overlaps(since, until)
        )
        is_due = until - since - waits_s > 0.75 * RETURN_S
        if not version.works and version.behaviour != "spins" and is_due and not has_returned:
            yield Violation(
                until,
                f"kept a sentry on a version that {describe_behaviour(version.behaviour)}",
                version.name,
                excuse_return(history, change, until, *("no-home",) * (version.behaviour in SLOW)),
            )


def check_never_jailed(history: History) -> Violations:
    yield from list_sentries_left_behind(history)
    for before, jailed in pairwise(history.blocks if history.chain == "cosmos" else []):
        if (
            not before.in_set
            or jailed.in_set
            or count_missed(history, before.at) <= FORGIVEN_BLOCKS
        ):
            continue
        change = next(
            (change for change in reversed(list_changes(history)) if change.first.at < jailed.at),
            None,
        )
        if not change or returned_in_time(history, change, jailed.at):
            continue
        # No version signs without its signer, with broken settings, or next to a spare.
        others = history.signer_absences + history.typos + history.shifts
        if overlaps(others, change.began_at, jailed.at):
            continue
        version = change.first.version
        if any(
            command.target == version.name
            for command in history.find_commands(0, jailed.at, "reboot")
        ):
            by_time = ("no-backups",) if version.behaviour in SLOW + LAGGING else ()
            yield Violation(
                jailed.at,
                f"a version that {describe_behaviour(version.behaviour)} got the validator jailed",
                f"{version.name}, {history.format_time(change.began_at)} to "
                f"{history.format_time(jailed.at)}",
                excuse_return(history, change, jailed.at, "budget-waived", *by_time),
            )


def returned_in_time(history: History, change: Change, jailed_at: float) -> bool:
    """Returns whether the validator has signed steadily again before it was jailed, which then had
    another cause."""
    signed = "".join(
        "1" if block.signed else "0" for block in history.find_blocks(change.first.at, jailed_at)
    )
    runs = [run for run in history.runs if change.first.at <= run.at <= jailed_at]
    return "1" * 10 in signed and (
        runs[-1].version.works or any(run.version == change.previous.version for run in runs)
    )


def is_agreed_switch(history: History, run: Run) -> bool:
    """Returns whether this start is the switch at an agreed height. Every version halts there, even
    one that is newer than the upgrade's."""
    return (
        bool(history.sdk)
        and run.at >= find_event(history, Event.UPGRADE_HEIGHT_REACHED)
        and run
        is next((first for first in history.runs if first.version.name == UPGRADE_NAME), None)
    )


def is_confirmed_plan(history: History, run: Run) -> bool:
    """Returns whether this is the first start of a plan's version that the operator has confirmed.
    It is no way back, even if a patch was built after it."""
    is_first = run is next(other for other in history.runs if other.version == run.version)
    is_planned = history.chain == "kira" and run.version.name == run.version.software
    return is_first and is_planned and bool(history.find_commands(0, run.at, "upgrade go"))


def list_good_versions_given_up(
    history: History,
) -> Iterator[tuple[Change, Run, list[Command], tuple[str, ...]]]:
    """Yields the change, the start of the version that has replaced the good one, the commands that
    can have caused that, and the excuses. A crash of the host is none, since the agent can tell it
    by the boot id."""
    for change in list_changes(history):
        version = change.first.version
        later = [
            run for run in history.runs if run.at >= change.first.at and run is not change.previous
        ]
        successor = next((run for run in later if run.version != version), None)
        if (
            not version.works
            or not successor
            or successor.by != Actor.STAGGER
            or successor.version.rank > version.rank
        ):
            continue
        if is_agreed_switch(history, successor) or is_confirmed_plan(history, successor):
            continue
        since, until = change.began_at, successor.at
        excuses = excuse(
            history,
            since,
            until,
            "work-by-hand",
            "disk-full",
            "failed-by-accident",
            *(BUDGET_EXCUSES if history.makes_backups else ()),
            "outage",
            "hook-fault",
            run=change.first,
        ) + excuse(history, until - 0.001, until, "outdated")
        requests = [
            command
            for command in history.find_commands(0, until, "reboot")
            if command.target == version.name
        ]
        commands = history.find_commands(
            min(since, requests[0].at) if requests else since,
            until,
            "cancel",
            "reboot",
            "backup restore",
        )
        yield (
            change,
            successor,
            [
                command
                for command in commands
                if not command.is_a("reboot")
                or "--cancel" in command.line
                or command.target == successor.version.name
            ],
            excuses,
        )


def check_good_stays(history: History) -> Violations:
    for change, successor, commands, excuses in list_good_versions_given_up(history):
        if not commands:
            yield Violation(
                successor.at,
                f"gave up a version that {describe_behaviour(change.first.version.behaviour)}",
                f"{change.first.version.name}, started at {history.format_time(change.first.at)}",
                excuses,
            )


def check_undone_on_evidence(history: History) -> Violations:
    """`good-stays` forgives an estimate by the clock. That is fair only without a fresh source, and
    only if no signing state has kept the chain's usual pace."""
    for change, successor, commands, excuses in list_good_versions_given_up(history):
        since, until = change.began_at, successor.at
        missed = sum(block.missed for block in history.find_blocks(since, until))
        budget = (FORGIVEN_BLOCKS - count_missed(history, since)) / 2
        has_own_budget = change.previous.version.works
        is_by_clock = excuses == ("budget-used",) or (
            not excuses and overlaps(list_proxy_failures(history), since, until)
        )
        if not commands and is_by_clock and has_own_budget and missed < budget / 2:
            yield Violation(
                until,
                "undid a version for blocks that it has not missed",
                f"{change.first.version.name} has missed {missed}",
                excuse(history, since, until, "pace-unknown"),
            )
