"""Judges what stagger does to files: `whole`, `nothing-lost` and `no-more-rights`."""

from itertools import pairwise

from ..history import FOREVER, Actor, Event, History, Run, is_whole
from ..host.page_cache import WRITEBACK_S
from ..network import UPGRADE_NAME
from .excuses import excuse
from .facts import Violation, Violations, list_earlier_runs, list_own_starts


def find_return(history: History, run: Run, writer: str) -> tuple[Run, Run] | None:
    """If this start returns to an older version than `writer` without the operator's asking for it,
    returns the last run of this version before that one, and the run of `writer` that followed."""
    earlier = list_earlier_runs(history, run)
    if not writer or history.versions[writer].rank <= run.version.rank:
        return None
    newer = [other for other in earlier if other.version.name == writer][-1]
    own = [other for other in list_earlier_runs(history, newer) if other.version == run.version]
    if not own or any(
        command.target == run.version.name
        for command in history.find_commands(own[-1].at, run.at, "reboot")
    ):
        return None
    # by their order, since two can start at the same instant
    following = earlier[len(list_earlier_runs(history, own[-1])) :]
    return own[-1], next(other for other in following if other.version != run.version)


def list_partial_returns(history: History, run: Run) -> Violations:
    """Only a version that stagger has installed has a backup for the way back."""

    def excuse_return(left: Run) -> tuple[str, ...]:
        return excuse(
            history,
            left.at,
            run.at,
            "no-backups",
            "data-by-hand",
            "binary-by-hand",
            "backup-restored",
            run=run,
        )

    mark = run.marks["application.db"]
    if mark and (back := find_return(history, run, mark.writer)) and back[1].by == Actor.STAGGER:
        yield Violation(
            run.at,
            "returned to a version on the data of a newer one",
            f"{run.version.name} on those of {mark.writer}",
            excuse_return(back[0]),
        )
    back = find_return(history, run, run.settings_writer)
    if back and back[0].settings_writer != run.settings_writer and back[1].by == Actor.STAGGER:
        yield Violation(
            run.at,
            "returned to a version with the settings of a newer one",
            f"{run.version.name}, {run.settings_writer}",
            excuse_return(back[0]),
        )


def list_unsynced_needs(history: History) -> Violations:
    """Yields the files that a power cut has damaged, though the version that stagger had installed
    needs them."""
    for loss in (loss for loss in history.losses if loss.installed):
        excuses = excuse(history, loss.at - WRITEBACK_S, loss.at, "binary-by-hand")
        if f"/upgrades/{loss.installed}/" in loss.path and history.driver == "process":
            yield Violation(
                loss.at, "installed a version whose files were not synced", loss.path, excuses
            )
        if (
            loss.path.endswith("data/upgrade-info.json")
            and history.versions[loss.installed].software == UPGRADE_NAME
            and history.switches_at_height
        ):
            yield Violation(
                loss.at,
                "installed an upgrade before upgrade-info.json was synced",
                loss.path,
                excuses,
            )


def list_lost_policies(history: History) -> Violations:
    """Yields the node's container if it signs in the end, and nothing would restart it."""
    for fact in history.end_state.get("settings", []) if history.recovered else []:
        if fact.startswith("container node of ") and fact.endswith(": restart no"):
            yield Violation(
                history.ended_at, "has left the container without its restart policy", fact
            )


def check_whole(history: History) -> Violations:
    yield from list_unsynced_needs(history)
    yield from list_lost_policies(history)
    for run in list_own_starts(history):
        earlier = list_earlier_runs(history, run)
        if not is_whole(run.marks) and is_whole(earlier[-1].marks):
            kind = "started the node on " + (
                "incomplete data" if None in run.marks.values() else "a mixture of data"
            )
            yield Violation(
                run.at,
                kind,
                ", ".join(
                    f"{place} of {mark.writer if mark else 'nothing'}"
                    for place, mark in run.marks.items()
                ),
                excuse(history, earlier[-1].at, run.at, "no-home"),
            )
        yield from list_partial_returns(history, run)
        before = next((other for other in reversed(earlier) if other.version == run.version), None)
        if before and before.folder != run.folder and before is not earlier[-1]:
            yield Violation(
                run.at, "returned to a version without the rest of its folder", run.version.name
            )


def find_end_of_doubt(runs: list[Run]) -> float:
    """Returns when a node has first worked on a snapshot, or has got other data. The first of these
    runs has found the snapshot."""
    ends = [FOREVER]
    for run in runs:
        mark = run.marks["application.db"]
        if mark and not mark.ruined_at:
            ends.append(run.serves_at if run is runs[0] else run.at)
    return min(ends)


def list_early_deletions(history: History) -> Violations:
    """The data that a snapshot has replaced stay until the node has worked on it. A mark counts
    the runs, so theirs is from the last look before the snapshot's first run, or later."""
    for number, run in enumerate(history.runs):
        if run.marks["application.db"] not in history.offered_snapshots:
            continue
        before = [one.live for one in history.inventories if one.at < run.at and one.live]
        least = next((mark.run for mark in reversed(before) if mark.run <= number), 0)
        until = find_end_of_doubt(history.runs[number:])
        for one in (one for one in history.inventories if run.at < one.at < until):
            if not any(least <= mark.run <= number for mark in one.copies):
                yield Violation(
                    one.at,
                    "removed the replaced data before a snapshot had worked",
                    excuses=excuse(history, 0, one.at, "data-by-hand"),
                )


def check_nothing_lost(history: History) -> Violations:
    """A copy of the data counts if it is complete and not ruined. Unlike `harm-lost-data`, this
    also holds after a typed rollback, and after force."""
    yield from list_early_deletions(history)
    for before, after in pairwise(history.inventories):
        if lost := sorted(set(after.lost_files) - set(before.lost_files)):
            yield Violation(after.at, "removed a file that is not its own", ", ".join(lost))
        if before.good_copies == 0 or after.good_copies > 0:
            continue
        if not after.live_data_whole:
            yield Violation(
                after.at,
                "left no whole copy of the data",
                excuses=excuse(history, before.at, after.at, "data-by-hand"),
            )
        elif not before.live_data_good:
            yield Violation(
                after.at,
                "removed the last good copy of ruined data",
                excuses=excuse(history, before.at, after.at, "data-by-hand"),
            )


def check_no_more_rights(history: History) -> Violations:
    for at, line in history.runs_as_root:
        yield Violation(at, "has run a binary of the node's user as root", line)
    for at in (at for at, event in history.events if event == Event.STRANGER_STOPPED):
        yield Violation(at, "has stopped another user's process")
    for inventory in history.inventories:
        for gain in inventory.gains:
            yield Violation(inventory.at, gain)
