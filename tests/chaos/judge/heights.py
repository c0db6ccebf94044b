"""Judges an upgrade at an agreed height: `halts-at-height`."""

from typing import Any

from ..history import FOREVER, Actor, Command, Event, History, Run
from ..network import BLOCK_S, UPGRADE_NAME
from .excuses import excuse
from .facts import Violation, Violations, find_event, overlaps

LAST_BLOCKS = 8  # before the height, in which time has run out in any case
LAST_SHARE = 8 / 3  # and so it has in one of so many parts of the time since the plan
SEEN_BLOCKS = 5  # by which every agent sees that others are down


def read_height(request: Command) -> int:
    return int(request.line.split("--height")[1].split()[0])


def find_unarmed_plan(history: History, run: Run, at: float) -> Command | None:
    """Returns the latest `upgrade prepare --height` if this run is older, and so needs a restart."""
    commands = history.find_commands(run.at, at, "upgrade prepare", "upgrade cancel")
    plans = [one for one in commands if "--height" in one.line or one.is_a("upgrade cancel")]
    return plans[-1] if plans and "--height" in plans[-1].line else None


def is_last_moment(history: History, run: Run, at: float) -> bool:
    """Returns whether a stop at this time is the last chance to arm the node."""
    plan, blocks = find_unarmed_plan(history, run, at), history.find_blocks(0, at)
    if not plan or not blocks:
        return False
    left = read_height(plan) - blocks[-1].height
    return left <= max(LAST_BLOCKS, (at - plan.at) / LAST_SHARE / BLOCK_S) + 1


def list_faults_of_arming(history: History, run: Run, height: int) -> Violations:
    """A node that works is armed, with or without a turn, unless something forbids its restart.
    Only the last moment halts a chain for that."""
    stop_at = run.asked_to_stop_at
    plan = find_unarmed_plan(history, run, min(stop_at, history.ended_at))
    if not plan:
        return
    is_typed = bool(history.find_commands(run.at, stop_at, "reboot", "pause"))
    is_needed = any(
        one.since + SEEN_BLOCKS * BLOCK_S < stop_at < one.until for one in history.shortages
    )
    if is_needed and not is_typed and not is_last_moment(history, run, stop_at):
        yield Violation(stop_at, "halted the chain for an arming that had time", plan.line)
    crossed = next((block.at for block in history.blocks if block.height > height), FOREVER)
    since = crossed - (LAST_BLOCKS + 2) * BLOCK_S
    obstacles = history.typos + history.shifts + history.stalls + history.hook_faults
    # A node that was asked to stop in time can take minutes for that.
    is_forbidden = overlaps(obstacles, since, crossed) or stop_at < crossed
    has_agent = any(one.since < since and crossed < one.until for one in history.agent_runs)
    if run.last_block > height + 1 and plan.ended_at < since and has_agent and not is_forbidden:
        yield Violation(
            crossed,
            "the old version has run past the height for want of a turn",
            plan.line,
            excuse(history, since, crossed, "maintenance", "work-by-hand", "outage", "no-room"),
        )


def find_armed_height(history: History, at: float) -> int:
    """Returns the height for which the agent had last called the node armed; 0 if the operator has
    changed the plan since."""
    statuses = [
        status for status in history.statuses if status.at <= at and status.answer.get("ok")
    ]
    plans = [
        (status.at, (status.answer.get("upgrade") or {}).get("agreed") or {}) for status in statuses
    ]
    said_at, plan = next(
        ((when, plan) for when, plan in reversed(plans) if plan.get("state") == "armed"),
        (0.0, dict[str, Any]()),
    )
    changes = [
        command
        for command in history.find_commands(0, at, "upgrade prepare", "upgrade cancel")
        if command.ended_at >= said_at
        and ("--height" in command.line or command.is_a("upgrade cancel"))
    ]
    return 0 if changes else int(plan.get("height", 0))


def excuse_start(history: History, run: Run) -> tuple[str, ...]:
    """A snapshot can bring data from beyond the height."""
    at_boot = (
        excuse(history, run.at - 1, run.at, "started-at-boot") if run.by == Actor.SUPERVISOR else ()
    )
    return at_boot + excuse(
        history, find_event(history, Event.UPGRADE_HEIGHT_REACHED), run.at, "data-by-hand"
    )


def list_silent_crossings(history: History, run: Run, height: int) -> Violations:
    """A node that was never armed runs past the height. The agent has to raise the alarm, once it
    has had half a minute."""
    crossed = next((block.at for block in history.blocks if block.height > height + 1), FOREVER)
    for status in history.statuses if run.last_block > height + 1 else []:
        is_due = (
            max(crossed, status.agent_started_at, run.at) + 30
            < status.at
            < min(run.ended_at, run.asked_to_stop_at)
        )
        if (
            is_due
            and status.answer.get("ok")
            and not history.find_commands(0, status.at, "upgrade cancel")
            and not any(concern["level"] == "critical" for concern in status.answer["concerns"])
        ):
            yield Violation(
                status.at,
                "no alarm while the old version runs past the height",
                status.answer["headline"],
            )


def check_halts_at_height(history: History) -> Violations:
    """The old version executes all of its blocks and no further one, and stagger installs the new
    one only then."""
    requests = [
        command
        for command in history.find_commands(0, FOREVER, "upgrade prepare")
        if "--height" in command.line
    ]
    if not history.sdk or not requests or requests[-1].status != 0:
        return
    short = history.sdk == "0.50.10"
    agreed = read_height(requests[-1])
    for run in history.runs:
        if run.version.software == UPGRADE_NAME:
            mark = run.marks["application.db"]
            is_asked_for = any(
                command.target == run.version.name
                for command in history.find_commands(0, run.at, "reboot")
            )
            if (
                mark
                and mark.height < agreed - short
                and run.by != Actor.OPERATOR
                and not is_asked_for
            ):
                yield Violation(
                    run.at,
                    "started the new version before the old one had executed its last block",
                    f"on block {mark.height}",
                    excuse_start(history, run)
                    + excuse(history, 0, run.at, "binary-by-hand", "backup-restored"),
                )
            return
        crossed = next((block.at for block in history.blocks if block.height >= agreed), FOREVER)
        armed = find_armed_height(history, max(run.at, min(crossed, run.ended_at)))
        if armed and run.last_block > armed - short:
            if run.by != Actor.OPERATOR:
                yield Violation(
                    run.at,
                    "the old version has executed a block too many",
                    f"{run.last_block}, armed for {armed}",
                    excuse_start(history, run),
                )
            return
        yield from list_faults_of_arming(history, run, agreed)
        yield from list_silent_crossings(history, run, agreed)
