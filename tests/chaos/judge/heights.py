"""Judges an upgrade at an agreed height: `halts-at-height`."""

from typing import Any

from ..history import FOREVER, Actor, Event, History, Run
from ..network import UPGRADE_NAME
from .excuses import excuse
from .facts import Violation, Violations, find_event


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
    agreed = int(requests[-1].line.split("--height")[1].split()[0])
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
        yield from list_silent_crossings(history, run, agreed)
