"""The harm to data: `harm-lost-data`."""

from itertools import pairwise, takewhile

from ...history import Actor, Command, Event, History, Inventory, Mark, Run
from ..facts import list_earlier_runs
from ..stops import has_second_signer, is_forced, list_own_stops
from .scene import Occasion, Occasions, Scene


def has_worked_with(history: History, mark: Mark, at: float) -> bool:
    """Returns whether these data are not ruined, and a version that works has run on their
    format."""
    if mark.ruined_at:
        return False
    return not mark.format or any(
        run.version.works and run.version.rank >= mark.format and run.serves_at <= at
        for run in history.runs
    )


def list_worked_copies(history: History, inventory: Inventory) -> list[Mark]:
    return [mark for mark in inventory.copies if has_worked_with(history, mark, inventory.at)]


def find_first_start(history: History, run: Run) -> Run:
    """Returns the process with which this one's version has been installed."""
    earlier = reversed(list_earlier_runs(history, run))
    return [run, *takewhile(lambda other: other.version == run.version, earlier)][-1]


def is_rollback(history: History, command: Command, run: Run) -> bool:
    if command.is_rollback or command.is_a("rollback", "cancel", "backup restore"):
        return True
    target = history.versions.get(command.target)
    return "--cancel" in command.line or bool(target and target.rank < run.version.rank)


def is_permitted(history: History, run: Run, at: float) -> bool:
    """Returns whether a typed rollback of this version, force or a second signer is the cause. A
    request for a new version replaces the earlier ones."""
    verbs = ("reboot", "rollback", "cancel", "pause", "backup")
    causes: list[Command] = []
    for command in history.find_commands(find_first_start(history, run).at, at, *verbs):
        if is_rollback(history, command, run) or (is_forced(command) and command.at >= run.at):
            causes.append(command)
        elif command.target:
            causes.clear()
    return bool(causes) or has_second_signer(history, at)


def is_left_to_version(history: History, before: Inventory, after: Inventory) -> bool:
    """Returns whether a version has converted or ruined the only copy, and stagger had no backup
    to make: the host has none, or someone else has installed that version."""
    if not after.live or before.live not in list_worked_copies(history, before):
        return False
    first = find_first_start(history, history.find_latest_run(after.at))
    return not history.makes_backups or first.by != Actor.STAGGER or is_by_hand(history, first)


def is_by_hand(history: History, first: Run) -> bool:
    """Returns whether the operator has brought the binary or the data of this start."""
    since = max((run.at for run in list_earlier_runs(history, first)), default=0)
    by_hand = (Event.BINARY_CHANGED_BY_HAND, Event.DATA_REPLACED_BY_HAND)
    return history.count_events(since, first.at, *by_hand) > 0


def list_losses(history: History) -> Occasions:
    for before, after in pairwise(history.inventories):
        had, has = list_worked_copies(history, before), list_worked_copies(history, after)
        if has and after.live not in has:
            yield Occasion(after.at)
        if has or not had or is_left_to_version(history, before, after):
            continue
        if history.count_events(before.at, after.at, Event.DATA_REPLACED_BY_HAND):
            continue
        run = history.find_latest_run(before.at)
        if not is_permitted(history, run, after.at):
            yield Occasion(
                after.at, "left no data with which the node has worked", run.version.name
            )


def is_migrating(history: History, run: Run, at: float) -> bool:
    """A process that is started during an outage has that fault, and does no work."""
    if not run.version.behaviour.startswith("migrates") or run.panic or run.serves_at <= at:
        return False
    return not any(outage.since < run.at < outage.until for outage in history.outages)


def has_backup(history: History, at: float) -> bool:
    """Returns whether the first look after this moment of a migration has found other data."""
    later = next((one for one in history.inventories if one.at > at), None)
    return history.makes_backups and (not later or bool(list_worked_copies(history, later)))


def list_killed_migrations(history: History) -> Occasions:
    for run in history.runs:
        if is_migrating(history, run, run.at) and not has_backup(history, run.at):
            yield Occasion(run.at)
    for run, at in list_own_stops(history):
        if not is_migrating(history, run, at) or has_backup(history, at):
            continue
        if not is_permitted(history, run, at):
            yield Occasion(at, "killed a migration without a backup", run.version.name)


def check_lost_data(scene: Scene) -> Occasions:
    """stagger leaves no data with which the node has worked, or kills a migration without a backup,
    unless a typed rollback, force or a second signer causes that."""
    yield from list_losses(scene.history)
    yield from list_killed_migrations(scene.history)
