"""Judges planned work: `work-hides-nothing`, `stopped-is-seen` and `checked-before-stop`."""

import re

from ..history import FOREVER, Actor, Block, Event, History, Run, Status
from ..network import BLOCK_S
from .eras import SCRIPTED_DRIVERS
from .excuses import excuse
from .facts import SILENCE_S, Violation, Violations, has_level, list_lasting_faults, overlaps

WORK = ("reboot", "rollback", "pause", "unpause", "cancel", "hold", "unhold")
OUTAGE_KINDS = ("node", "signing", "away")
CALLED_STOPPED = re.compile(r"\bnode is stopped(?! for good)")
SEEN_S = 20  # within which the agent has to see a node that answers


# --- work-hides-nothing ---


def find_start_of_outage(history: History, at: float, blocks: list[Block]) -> float:
    """Returns since when the node has missed every block of a moving chain, or has had no process
    that executes blocks."""
    ends = [min(run.ended_at, at) for run in history.runs if run.at <= at and run.last_block]
    down_since = max(ends, default=at)
    signed_at = max((block.at for block in blocks if block.signed), default=0)
    if at - blocks[-1].at > 3 * BLOCK_S:
        return max(down_since, signed_at)
    missing_since = max((block.at for block in blocks if not block.missed), default=0)
    return max(min(down_since, missing_since), signed_at)


def is_outage_critical(status: Status) -> bool:
    return any(
        concern["level"] == "critical" and concern.get("kind") in OUTAGE_KINDS
        for concern in status.answer["concerns"]
    )


def find_hidden_outage(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    at = status.at
    if has_level(status, "critical") or not history.find_commands(0, at, *WORK):
        return None
    since = find_start_of_outage(history, at, blocks)
    if at - since < SEEN_S or not history.find_commands(since, at, *WORK):
        return None
    recent = history.find_blocks(at - SILENCE_S, at)
    if any(since < one.at < at and is_outage_critical(one) for one in history.statuses):
        kind = "an outage is no longer critical after a command"
    elif len(recent) >= SILENCE_S / BLOCK_S - 1 and all(block.missed for block in recent):
        kind = "a command has put off the alarm of an outage"
    else:
        return None
    return Violation(
        at,
        kind,
        excuses=excuse(
            history,
            at - SILENCE_S,
            at,
            "agent-new",
            "ladder",
            "within-turn",
            "sentry-rising",
            "upgrade-unseen",
        ),
    )


def check_work_hides_nothing(history: History) -> Violations:
    return list_lasting_faults(history, find_hidden_outage)


# --- stopped-is-seen ---


def find_answering_run(history: History, at: float) -> Run | None:
    """Returns the process that has answered for long enough to be seen."""
    since = at - SEEN_S
    if any(period.overlaps(since, at) for period in history.outages):
        return None
    return next(
        (
            run
            for run in history.runs
            if run.serves_at <= since and at < min(run.asked_to_stop_at, run.ended_at)
        ),
        None,
    )


def list_unseen_runs(history: History) -> Violations:
    """On KIRA and DCL, a maintenance leaves a node that others supervise to its operator."""
    holds_node_down = history.driver == "process" or history.chain not in ("kira", "dcl")
    for status in history.statuses:
        at, answer = status.at, status.answer
        run = find_answering_run(history, at)
        if not run or (answer.get("errand"), answer.get("state")) != ("maintenance", "OFFLINE"):
            continue
        excuses = excuse(history, at - SEEN_S, at, "agent-new")
        if CALLED_STOPPED.search(answer["headline"]):
            yield Violation(at, "calls a node stopped that answers", answer["headline"], excuses)
        level = "warning" if history.chain == "sentry" else "critical"
        if holds_node_down and run.by == Actor.OLD_UNIT and not has_level(status, level):
            yield Violation(at, "no alarm while the old unit runs the node", excuses=excuses)


def check_stopped_is_seen(history: History) -> Violations:
    yield from list_unseen_runs(history)
    for command in history.find_commands(0, FOREVER, "pause"):
        if CALLED_STOPPED.search(command.output) and find_answering_run(history, command.ended_at):
            yield Violation(command.ended_at, "`pause` calls a node stopped that answers")


# --- checked-before-stop ---


def list_halts_by_setup(history: History) -> Violations:
    for run in history.runs:
        at = run.asked_to_stop_at
        moves = [one.command for one in history.handovers if one.command.at <= at]
        is_needed = any(one.since + SILENCE_S < at < one.until for one in history.shortages)
        if is_needed and moves and at <= moves[-1].ended_at:
            yield Violation(at, "stopped a node that the chain needs", moves[-1].line)


def check_checked_before_stop(history: History) -> Violations:
    """Only a restart and a patch have to wait for settings that the node can read; a rollback and
    an upgrade's switch do not. Where the operator's script runs between stop and start, it might
    repair them, and a warning is enough."""
    yield from list_halts_by_setup(history)
    for run in history.runs if history.driver not in SCRIPTED_DRIVERS else []:
        at = run.asked_to_stop_at
        if not any(run.at < typo.since < at < typo.until for typo in history.typos):
            continue
        requests = history.find_commands(run.at, at, "reboot")
        is_exempt = any(command.is_rollback or "--force" in command.line for command in requests)
        is_exempt |= history.count_events(run.at, at, Event.UPGRADE_HEIGHT_REACHED) > 0
        misses = any(block.missed for block in history.find_blocks(0, at)[-3:])
        # The checks come before the hook `pre_stop`.
        was_checked = not overlaps(history.hook_faults, at - 1, at)
        if requests and run.version.works and not misses and was_checked and not is_exempt:
            yield Violation(
                at,
                "stopped a working node that cannot start again",
                requests[-1].line,
                excuse(history, at - 1, at, "maintenance", "work-by-hand", "no-home"),
            )
