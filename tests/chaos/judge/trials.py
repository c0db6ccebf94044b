"""Judges the verdicts on new versions: `never-jailed` and `good-stays`."""
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from ..history import Actor, Command, Event, History, Run
from ..network import BLOCK_S, UPGRADE_NAME
from .facts import (
    FORGIVEN_BLOCKS,
    WORK_BY_HAND,
    Change,
    Violation,
    Violations,
    count_missed,
    describe_behaviour,
    find_event,
    lacks_room,
    list_changes,
    measure_absence,
)

RETURN_S = 20 * 60  # limits.trial, and time to notice and to return
ABSENCE_S = 150  # of the agent, after which the rest of the budget might not be enough for a return


def can_return(history: History, change: Change) -> bool:
    """Returns whether the previous version works, and what the new one damages can be put back: that takes a backup, and room. A
    change that has taken a minute has used a part of the budget before the version could show anything."""
    previous, new = change.previous, change.first.version
    before = history.find_blocks(0, change.began_at)[-3:]
    damages = new.converts_data or new.rewrites_settings or new.behaviour in ("wrong app hash", "spins")
    was_signing = previous.version.works and not previous.panic and all(block.signed for block in before)
    has_room = not lacks_room(history, change.began_at, change.first.at) and new.behaviour != "fills the disk"
    return was_signing and has_room and (history.makes_backups or not damages) and change.first.at - change.began_at < 60


def is_return_hindered(history: History, change: Change, until: float) -> bool:
    """Returns whether the operator has taken the node out of the agent's hands, his script has guessed what to restore, the disk was full, or
    the agent was down for long. And no version returns across an upgrade's height."""
    since = change.began_at
    crosses_height = find_event(history, Event.UPGRADE_HEIGHT_REACHED) <= until and change.previous.version.software != UPGRADE_NAME
    return bool(history.count_events(since, until, *WORK_BY_HAND, Event.INSTALL_SCRIPT_GUESSED, Event.DISK_FULL) or crosses_height or
                history.find_commands(since, until, "pause") or measure_absence(history, since, until) > ABSENCE_S)


def list_sentries_left_behind(history: History) -> Violations:
    """No jail limits the trial of a sentry's version, but one that never works has to be given up all the same. A halt of the chain
    suspends the trial, and a new start of the host or the node can begin its wait again. One that spins looks just like a migration in
    memory, which may take any time."""
    for change in list_changes(history) if history.chain == "sentry" else []:
        since, version = change.began_at, change.first.version
        until = min(since + RETURN_S, find_event(history, Event.ENDING_BEGAN))
        hindered = is_return_hindered(history, change, until) or history.find_commands(since, until, "reboot") or \
            history.count_events(since, until, Event.CHAIN_HALTED, Event.HOST_CRASHED)
        has_returned = any(since < run.at <= until and run.version != version for run in history.runs)
        is_seen_failing = not version.works and version.behaviour != "spins"
        if is_seen_failing and not hindered and until - since > 0.75 * RETURN_S and can_return(history, change) and not has_returned:
            yield Violation(until, f"kept a sentry on a version that {describe_behaviour(version.behaviour)}", version.name)


def is_end_of_halt_unseen(history: History, change: Change) -> bool:
    """Returns whether the version was installed during a halt, never opens its RPC, and the agent has no other. It is not given up while no one is seen ahead."""
    is_halted = history.count_events(0, change.began_at, Event.CHAIN_HALTED) > history.count_events(0, change.began_at, Event.CHAIN_CONTINUED)
    return is_halted and not history.has_other_rpcs and change.first.version.behaviour == "spins"


def check_never_jailed(history: History) -> Violations:
    """It does not apply if the operator has waived the budget, or if half of it was gone before the change."""
    yield from list_sentries_left_behind(history)
    for before, jailed in pairwise(history.blocks if history.chain == "cosmos" else []):
        change = next((change for change in reversed(list_changes(history)) if change.first.at < jailed.at), None)
        if not before.in_set or jailed.in_set or not change or count_missed(history, before.at) <= FORGIVEN_BLOCKS:
            continue
        since, until = change.began_at, jailed.at
        hindered = is_return_hindered(history, change, until) or history.count_events(since, until, Event.JAILED_ON_PURPOSE) or \
            is_end_of_halt_unseen(history, change)
        requests = [command for command in history.find_commands(0, until, "reboot") if command.target == change.first.version.name]
        later_requests = [command for command in history.find_commands(since, until, "reboot") if command.target]
        if hindered or any("--no-budget" in command.line for command in requests + later_requests) or not requests:
            continue
        if can_return(history, change) and count_missed(history, since) < FORGIVEN_BLOCKS / 2 and not returned_in_time(history, change, until):
            yield Violation(until, f"a version that {describe_behaviour(change.first.version.behaviour)} got the validator jailed",
                            f"{change.first.version.name}, {history.format_time(since)} to {history.format_time(until)}")


def returned_in_time(history: History, change: Change, jailed_at: float) -> bool:
    """Returns whether the validator has signed steadily again before it was jailed, which then had another cause."""
    signed = "".join("1" if block.signed else "0" for block in history.find_blocks(change.first.at, jailed_at))
    runs = [run for run in history.runs if change.first.at <= run.at <= jailed_at]
    return "1" * 10 in signed and (runs[-1].version.works or any(run.version == change.previous.version for run in runs))


def may_have_used_budget(history: History, change: Change, until: float) -> bool:
    """The agent estimates blocks by the clock if it cannot see them, and can count a little differently. KIRA's inactivation counts as
    jail, so a validator that was not paused for the change has a budget there too. A version that replaces a bad one, which cannot
    have passed its trial, gets only what that has left."""
    earlier = next((one for one in list_changes(history) if one.first.version == change.previous.version), None)
    if earlier and not earlier.first.version.works:
        entered_at = max([earlier.began_at, *(block.at + BLOCK_S for block in history.find_blocks(earlier.began_at, until) if not block.in_set)])
        change = replace(change, began_at=min(entered_at, change.began_at))
    stays_in_set = history.chain == "kira" and all(block.in_set for block in history.find_blocks(change.began_at, until))
    if not (history.chain == "cosmos" or stays_in_set) or not history.find_blocks(0, change.began_at)[-1].in_set:
        return False
    signed = sum(block.signed for block in history.find_blocks(change.began_at, until))
    budget = (FORGIVEN_BLOCKS - count_missed(history, change.began_at)) / 2
    return (until - change.began_at) / BLOCK_S - signed > 0.7 * budget


def list_good_versions_given_up(history: History) -> Iterator[tuple[Change, Run, list[Command]]]:
    """Yields the change, the start of the version that has replaced the good one, and the commands that can have caused that.

    The agent cannot tell a version's own failure from repeated kills, from work by hand, a full disk or damaged files, nor, without
    process.home, a long migration from a hang. It can tell a crash of the host, by the boot id.
    """
    for change in list_changes(history):
        version = change.first.version
        later = [run for run in history.runs if run.at >= change.first.at and run is not change.previous]
        successor = next((run for run in later if run.version != version), None)
        if not version.works or not successor or successor.by != Actor.STAGGER or successor.version.rank > version.rank:
            continue
        since, until = change.began_at, successor.at
        disturbed = history.count_events(since, until, *WORK_BY_HAND, Event.DISK_FULL) or history.count_events(since, until, Event.NODE_KILLED) > 1 or \
            any(since <= loss.at <= until and f"/{version.name}/" in loss.path for loss in history.losses)
        own_runs = [run for run in later if run.at < until]
        has_failed = any(run.panic or any(mark and mark.ruined_at for mark in run.marks.values()) for run in own_runs)
        outdated = history.count_events(0, until, Event.UPGRADE_HEIGHT_REACHED) and version.rank < 100
        unseen_work = version.seconds > 500 and not history.knows_home
        if not (disturbed or has_failed or outdated or unseen_work or may_have_used_budget(history, change, until)):
            requests = [command for command in history.find_commands(0, until, "reboot") if command.target == version.name]
            commands = history.find_commands(min(since, requests[0].at) if requests else since, until, "cancel", "reboot", "backup restore")
            yield change, successor, [command for command in commands if not command.is_a("reboot") or "--cancel" in command.line or
                                      command.target == successor.version.name]


def check_good_stays(history: History) -> Violations:
    for change, successor, commands in list_good_versions_given_up(history):
        if not commands:
            yield Violation(successor.at, f"gave up a version that {describe_behaviour(change.first.version.behaviour)}",
                            f"{change.first.version.name}, started at {history.format_time(change.first.at)}")
