"""Judges `same-era` around an upgrade at a height. A version is of the new era if its software can
execute the upgrade."""

from itertools import pairwise

from ..history import FOREVER, HALT_PANIC, Actor, Event, History, Run
from ..network import UPGRADE_NAME
from .excuses import excuse
from .facts import Violation, Violations, find_event, list_earlier_runs

LAST_BLOCKS = 2  # by so many the data of a halt can differ from its height
SCRIPTED_DRIVERS = ("command", "systemd")  # on a single host, a script installs their versions


def is_new(run: Run) -> bool:
    return run.version.software == UPGRADE_NAME


def has_crossed_height(history: History, run: Run, height: int) -> bool:
    """Returns whether this is a new version on data that the old one, or a snapshot, has brought to
    the height. The stand-in also syncs across the height with a new version, which a real node
    refuses, and an old one that was not armed runs on; a change is then a patch. So it is
    while the settings still halt every version there."""
    mark = run.marks["application.db"]
    if run.panic == HALT_PANIC:
        return False
    if not is_new(run) or not mark or run.at < find_event(history, Event.UPGRADE_HEIGHT_REACHED):
        return False
    if not mark.writer:
        return mark.height >= height - LAST_BLOCKS
    return (
        history.versions[mark.writer].software != UPGRADE_NAME
        and abs(mark.height - height) <= LAST_BLOCKS
    )


def is_asked_for(history: History, run: Run, since: float) -> bool:
    """Returns whether the operator has asked for this version since that time, with --force.
    Without it he can only ask for one that has never run, or of which the agent has only the name,
    since it cannot know the era of those."""
    has_run = any(other.version == run.version for other in list_earlier_runs(history, run))
    is_known = has_run and history.driver not in SCRIPTED_DRIVERS
    requests = [
        command
        for command in history.find_commands(since, run.at, "reboot")
        if command.target == run.version.name
    ]
    return any("--force" in command.line or not is_known for command in requests)


def list_returns(history: History, height: int) -> Violations:
    """Yields the old versions and data that stagger has brought back after the node had crossed the
    height."""
    crossed = next((run for run in history.runs if has_crossed_height(history, run, height)), None)
    skipped_at = find_event(history, Event.UPGRADE_SKIPPED)
    for before, run in pairwise(
        history.runs[len(list_earlier_runs(history, crossed)) :] if crossed else []
    ):
        if run.by != Actor.STAGGER or run.at > skipped_at or not is_new(before):
            continue
        excuses = excuse(history, before.at + 0.001, run.at, "binary-by-hand", "backup-restored")
        mark = run.marks["application.db"]
        is_old_data = (
            mark and mark.writer and history.versions[mark.writer].software != UPGRADE_NAME
        )
        if not is_new(run) and crossed and not is_asked_for(history, run, crossed.at):
            yield Violation(
                run.at, "installed a version from before the upgrade", run.version.name, excuses
            )
        elif is_new(run) and is_old_data and before.last_block > height + LAST_BLOCKS:
            yield Violation(
                run.at, "restored data from before the upgrade", run.version.name, excuses
            )


def find_known_skip(history: History) -> float:
    """Returns since when the agent can know that the upgrade is skipped. The driver `command` does
    not show the node's arguments. On a full disk the node does not live to show them either, and
    the agent can note nothing."""
    can_see = history.driver != "command" or (
        history.has_other_rpcs and not history.count_events(0, FOREVER, Event.DISK_FULL)
    )
    return find_event(history, Event.SKIP_OPTION_ADDED) if can_see else FOREVER


def list_early_installs(history: History, height: int) -> Violations:
    """Yields the starts of the version that the chain's plan names, before the data have reached
    the height or after the chain has skipped it. A version that no plan names fits any era, and
    `halts-at-height` judges an agreed height."""
    planned_at, skipped_at = find_event(history, Event.UPGRADE_PLANNED), find_known_skip(history)
    for before, run in pairwise(history.runs if not history.sdk else []):
        mark = run.marks["application.db"]
        if (
            run.by != Actor.STAGGER
            or run.version.name != UPGRADE_NAME
            or run.at < planned_at
            or not mark
        ):
            continue
        if mark.height < height - LAST_BLOCKS and not is_new(before):
            installed_at = (
                find_event(history, Event.UPGRADE_INSTALLED_BY_SCRIPT)
                if before.last_block >= height - LAST_BLOCKS
                else FOREVER
            )
            yield Violation(
                run.at,
                "installed an upgrade before the data had reached its height",
                f"on block {mark.height}",
                excuse(history, before.at, run.at, "binary-by-hand")
                + excuse(history, installed_at, run.at, "data-by-hand"),
            )
        # A change in the instant of the previous start came before that start, which has undone it.
        since = max(before.at + 0.001, skipped_at)
        was_changed = history.count_events(since, run.at, Event.BINARY_CHANGED_BY_HAND)
        if run.at > skipped_at and (was_changed or not is_new(before)):
            yield Violation(
                run.at,
                "installed an upgrade that the node is told to skip",
                f"on block {mark.height}",
            )


def list_refused_returns(history: History) -> Violations:
    """Once the network has skipped an upgrade and the node has the option for that, the old era is
    the present one again."""
    for command in history.commands:
        is_old = any(run.version.name == command.target and not is_new(run) for run in history.runs)
        if (
            command.at > find_known_skip(history)
            and is_old
            and command.status == 2
            and UPGRADE_NAME in command.output
        ):
            yield Violation(
                command.at,
                "refuses an old version after the network has skipped the upgrade",
                command.output,
            )


def check_same_era(history: History) -> Violations:
    reached_at = find_event(history, Event.UPGRADE_HEIGHT_REACHED)
    if reached_at < FOREVER:
        height = history.find_blocks(0, reached_at)[-1].height
        yield from list_returns(history, height)
        yield from list_early_installs(history, height)
        yield from list_refused_returns(history)
