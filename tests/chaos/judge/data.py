"""Judges what stagger does to files: `whole`, `nothing-lost` and `no-more-rights`."""
from itertools import pairwise

from ..history import FOREVER, Actor, Event, History, Run, is_whole
from ..network import UPGRADE_NAME
from .facts import Violation, Violations, list_earlier_runs, list_own_starts


def find_return(history: History, run: Run, writer: str) -> tuple[Run, Run] | None:
    """If this start returns to an older version than `writer` without the operator's asking for it, returns the last run of this
    version before that one, and the run of `writer` that followed."""
    earlier = list_earlier_runs(history, run)
    if not writer or history.versions[writer].rank <= run.version.rank:
        return None
    newer = [other for other in earlier if other.version.name == writer][-1]
    own = [other for other in list_earlier_runs(history, newer) if other.version == run.version]
    if not own or any(command.target == run.version.name for command in history.find_commands(own[-1].at, run.at, "reboot")):
        return None
    following = earlier[len(list_earlier_runs(history, own[-1])):]  # by their order, since two can start at the same instant
    return own[-1], next(other for other in following if other.version != run.version)


def is_return_covered(history: History, run: Run, left: Run, successor: Run) -> bool:
    """Returns whether stagger had a backup for this return, and the operator has left the host to it since."""
    by_hand = history.count_events(left.at, run.at, Event.DATA_REPLACED_BY_HAND, Event.BINARY_CHANGED_BY_HAND, Event.INSTALL_SCRIPT_GUESSED)
    backup_given_up = history.count_events(left.at, run.at, Event.DISK_FULL) and run.version.name not in run.backup_writers
    restored_by_hand = history.find_commands(left.at, run.at, "backup restore", "backup abandon")
    return history.makes_backups and successor.by == Actor.STAGGER and not (by_hand or backup_given_up or restored_by_hand)


def has_crossed_height(history: History, run: Run) -> bool:
    """Returns whether this is the upgrade's version on data that the old one, or a snapshot, has brought to the height. The stand-in also
    syncs across the height with the new version, which a real node refuses, and an old one that was not armed runs on; a change is then a patch."""
    reached_at = next((at for at, event in history.events if event == Event.UPGRADE_HEIGHT_REACHED), FOREVER)
    mark = run.marks["application.db"]
    if run.version.software != UPGRADE_NAME or run.at < reached_at or not mark:
        return False
    beyond = mark.height - history.find_blocks(0, reached_at)[-1].height
    if not mark.writer:
        return beyond >= -2
    return history.versions[mark.writer].software != UPGRADE_NAME and abs(beyond) <= 2


def has_returned_over_height(history: History, run: Run) -> bool:
    """Returns whether this start is of a version from before the upgrade, after one from after it, and no person has caused that."""
    upgraded = next((other for other in list_earlier_runs(history, run) if has_crossed_height(history, other)), None)
    if not upgraded or run.version.software == UPGRADE_NAME:
        return False
    asked = any(command.target == run.version.name or not command.is_a("reboot")
                for command in history.find_commands(upgraded.at, run.at, "reboot", "backup restore"))
    return history.switches_at_height and not asked and not history.count_events(upgraded.at, run.at, Event.BINARY_CHANGED_BY_HAND)


def check_whole(history: History) -> Violations:
    for run in list_own_starts(history):
        earlier = list_earlier_runs(history, run)
        if has_returned_over_height(history, run):
            yield Violation(run.at, "returned to a version from before the upgrade's height", run.version.name)
        mark = run.marks["application.db"]
        abandoned = history.find_commands(earlier[-1].at, run.at, "backup abandon")
        if not is_whole(run.marks) and is_whole(earlier[-1].marks) and history.knows_home and not abandoned:
            kind = "started the node on " + ("incomplete data" if None in run.marks.values() else "a mixture of data")
            yield Violation(run.at, kind, ", ".join(f"{place} of {mark.writer if mark else 'nothing'}" for place, mark in run.marks.items()))
        elif mark and (back := find_return(history, run, mark.writer)) and is_return_covered(history, run, *back):
            yield Violation(run.at, "returned to a version on the data of a newer one", f"{run.version.name} on those of {mark.writer}")
        back = find_return(history, run, run.settings_writer)
        if back and back[0].settings_writer != run.settings_writer and is_return_covered(history, run, *back) and \
                not history.count_events(back[0].at, run.at, Event.SETTINGS_EDITED_BY_HAND):
            yield Violation(run.at, "returned to a version with the settings of a newer one", f"{run.version.name}, {run.settings_writer}")
        before = next((other for other in reversed(earlier) if other.version == run.version), None)
        if before and before.folder != run.folder and before is not earlier[-1]:
            yield Violation(run.at, "returned to a version without the rest of its folder", run.version.name)


def check_nothing_lost(history: History) -> Violations:
    """A copy of the data counts if it is complete and not ruined. On a full disk, a backup of data that are still there can go."""
    for before, after in pairwise(history.inventories):
        if lost := sorted(set(after.lost_files) - set(before.lost_files)):
            yield Violation(after.at, "removed a file that is not its own", ", ".join(lost))
        if before.good_copies == 0 or after.good_copies > 0 or history.count_events(before.at, after.at, Event.DATA_REPLACED_BY_HAND):
            continue
        if not after.live_data_whole:
            yield Violation(after.at, "left no whole copy of the data")
        elif not before.live_data_good and not history.count_events(0, after.at, Event.DISK_FULL) and not history.has_little_room:
            yield Violation(after.at, "removed the last good copy of ruined data")


def check_no_more_rights(history: History) -> Violations:
    for at, line in history.runs_as_root:
        yield Violation(at, "has run a binary of the node's user as root", line)
    for inventory in history.inventories:
        for gain in inventory.gains:
            yield Violation(inventory.at, gain)
