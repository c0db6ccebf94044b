"""Judges which file runs, and who may change that: `version-is-content`, `placed-whole`,
`plan-owns-request` and `can-overrule`."""

from itertools import pairwise

from ..history import FOREVER, Actor, Block, Event, History, Run, Status
from ..network import UPGRADE_NAME
from .excuses import excuse
from .facts import Violation, Violations, find_event, list_changes, list_lasting_faults
from .installs import shows_other_version

NOTICE_S = 20  # for the agent to read that a plan has changed
FAILED_S = 120  # after which an upgrade's version that does not work has failed


def find_outdated_name(history: History, status: Status, _: list[Block]) -> Violation | None:
    if find_event(history, Event.VERSION_PUT_BY_HAND) < status.at and shows_other_version(
        history, status
    ):
        return Violation(status.at, "status names the version that the operator has replaced")
    return None


def is_named(history: History, run: Run, since: float) -> bool:
    """Returns whether the operator has asked for this version by its name, or by a backup's."""
    return any(
        command.target == run.version.name and not command.is_rollback
        for command in history.find_commands(since, run.at, "reboot")
    ) or bool(history.find_commands(since, run.at, "backup restore"))


def list_wrong_returns(history: History, put_at: float) -> Violations:
    """Yields the first start of a version that is older than the one that the operator has put
    there, unless `rollback` has led to its predecessor."""
    replaced = [run for run in history.runs if run.at <= put_at and run.ended_at <= put_at][-1]
    own = next(
        (run for run in history.runs if run.at >= put_at and run.version != replaced.version), None
    )
    back = next(
        (
            run
            for run in history.runs
            if own and run.at > own.at and run.version.rank < own.version.rank
        ),
        None,
    )
    if not own or not back or back.by != Actor.STAGGER or is_named(history, back, 0):
        return
    is_asked_for = any(
        command.is_rollback or command.is_a("cancel")
        for command in history.commands
        if put_at < command.at < back.at and not command.refused
    )
    excuses = excuse(history, own.at + 1, back.at, "binary-by-hand")
    if not is_asked_for:
        yield Violation(
            back.at,
            "has undone a version that the operator had installed",
            f"{back.version.name} replaces {own.version.name}",
            excuses,
        )
    elif back.version != replaced.version:
        yield Violation(
            back.at,
            "`rollback` passes over a version that the operator had installed",
            f"{back.version.name}, and not {replaced.version.name}",
            excuses,
        )


def check_version_is_content(history: History) -> Violations:
    yield from list_lasting_faults(history, find_outdated_name)
    for at in (at for at, event in history.events if event == Event.VERSION_PUT_BY_HAND):
        yield from list_wrong_returns(history, at)


def check_placed_whole(history: History) -> Violations:
    for command in history.commands:
        # after a wait, its request had been accepted
        has_failed = command.refused or (command.status == 4 and not command.waits)
        if has_failed and command.placed:
            yield Violation(
                command.ended_at,
                "a command that has failed has placed its file",
                f"{command.line}: {', '.join(command.placed)}",
            )


def check_plan_owns_request(history: History) -> Violations:
    for change in list_changes(history):
        name = change.first.version.name
        is_typed = any(
            command.target == name
            for command in history.find_commands(0, change.first.at, "reboot")
        )
        if change.began_at > history.withdrawals.get(name, FOREVER) + NOTICE_S and not is_typed:
            yield Violation(
                change.first.at, "installed the version of a plan that was withdrawn", name
            )


def has_upgrade_failed(history: History, at: float) -> bool:
    """Returns whether the latest version is that of the upgrade, has been tried for a while, and
    does not work."""
    runs = [run for run in history.runs if run.at <= at]
    first = next(
        (
            run
            for before, run in pairwise(runs)
            if run.version == runs[-1].version != before.version
        ),
        None,
    )
    return bool(
        first
        and first.version.name == UPGRADE_NAME
        and not first.version.works
        and first.at < at - FAILED_S
        and not any(block.signed for block in history.find_blocks(at - FAILED_S / 2, at))
    )


def check_can_overrule(history: History) -> Violations:
    for command in history.commands:
        is_rescue = "--force" in command.line and (
            command.is_a("pause") or (command.is_a("reboot") and command.target)
        )
        if is_rescue and command.refused and has_upgrade_failed(history, command.at):
            yield Violation(
                command.at,
                f"`{command.line.split()[1]} --force` is refused after an upgrade has failed",
                command.output,
                excuse(
                    history,
                    command.at - 30,
                    command.at,
                    "agent-disturbed",
                    "key-kept",
                    "no-room",
                    "maintenance",
                ),
            )
