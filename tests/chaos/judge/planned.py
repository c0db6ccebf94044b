"""Says when maintenances and planned work begin and end, by what was typed and done."""

import re
from itertools import dropwhile, pairwise

from ..history import FOREVER, Command, Event, History
from .facts import SILENCE_S

SETTLED_BLOCKS = 10  # that a validator has signed, by which its turn is over
WORKING_BLOCKS = 10  # a node that has missed so many in a row does not work
UNITS_S = {"s": 1, "m": 60, "h": 3600}


def find_stop_for_maintenance(history: History, pause: Command) -> float:
    """Returns when the node was stopped for this `pause`, or the command's own time if it was not.
    A stop after further work belongs to that."""
    further_work = [
        command.at for command in history.find_commands(pause.at, FOREVER, "reboot", "rollback")
    ]
    further_work += [
        at
        for at, event in history.events
        if event == Event.UPGRADE_HEIGHT_REACHED and at > pause.at
    ]
    stops = [
        run.asked_to_stop_at
        for run in history.runs
        if pause.at <= run.asked_to_stop_at < min(further_work, default=FOREVER)
    ]
    return min(stops, default=pause.at)


def find_end_of_maintenance(history: History, pause: Command) -> float:
    """`cancel` and a start by someone else end it only in some states, so they count once the
    validator has signed steadily again. A start while the request still waits for its turn ends
    nothing, and neither do a spare's signatures while this node is down."""
    stopped_at = find_stop_for_maintenance(history, pause)
    # A command can precede the pause within the same instant of the clock.
    typed = history.find_commands(pause.at, FOREVER, "pause", "unpause", "reboot")
    ends = [
        command.ended_at
        for command in dropwhile(lambda command: command is not pause, typed)
        if command.status == 0 and (command.is_a("unpause") or "--end-maintenance" in command.line)
    ]
    if "--until-boot" in pause.line:
        ends += [at for at, event in history.events if event == Event.HOST_BOOTED and at > pause.at]
    doubts = [
        command.at
        for command in history.find_commands(
            pause.at, FOREVER, "cancel", "forget", "tx unpause", "reboot --cancel"
        )
    ]
    for at in doubts + [run.at for run in history.runs if run.at > stopped_at]:
        blocks = history.find_blocks(at, FOREVER)
        signed = [block.at for block in blocks if block.signed and history.find_run(block.at)]
        ends += signed[SETTLED_BLOCKS:][:1]
    return min(ends, default=FOREVER)


def has_maintenance(history: History, since: float, until: float) -> bool:
    return any(
        since <= find_end_of_maintenance(history, pause)
        for pause in history.find_commands(0, until, "pause")
    )


def find_expected_time(history: History, at: float) -> float:
    """Returns the longest time that a request has asked for until then."""
    requests = history.find_commands(0, at, "reboot", "pause")
    typed = [re.search(r"--expected (\d+)([smh])", command.line) for command in requests]
    times = [int(found[1]) * UNITS_S[found[2]] if found else history.expected_s for found in typed]
    return max(times, default=history.expected_s)


def was_working(history: History, at: float) -> bool:
    return not all(block.missed for block in history.find_blocks(0, at)[-WORKING_BLOCKS:])


def list_planned_stops(history: History, until: float) -> list[float]:
    """Returns when a working node was stopped for a request or an upgrade. A node can also end
    by itself: at an upgrade's height, or after its validator has left the set for a maintenance."""
    stops = []
    for run in history.runs:
        at = min(run.asked_to_stop_at, run.ended_at)
        if not history.began_at <= at <= until:
            continue
        is_paused = has_maintenance(history, at, at)
        if at == run.asked_to_stop_at:
            is_by_hand = history.count_events(at - 1, at, Event.NODE_STOPPED_BY_HAND)
            is_planned = is_paused or not is_by_hand
        else:
            is_planned = is_paused and not run.panic and not history.find_blocks(0, at)[-1].in_set
        if is_planned:
            stops.append(at)
    stops += [
        run.at
        for before, run in pairwise(history.runs)
        if run.at <= until and before.version.software != run.version.software
    ]
    return [at for at in stops if was_working(history, at)]


def extend_maintenance(history: History, stopped_at: float, end: float, until: float) -> float:
    """Returns the end of a maintenance after each `pause` that was repeated before it was overdue.
    A longer time counts from the same stop."""
    for command in history.find_commands(stopped_at, until, "pause"):
        if command.status == 0 and command.at < end + SILENCE_S:
            end = max(end, stopped_at + find_expected_time(history, command.at))
    return end


def find_end_of_work(history: History, stopped_at: float, until: float) -> float:
    """Returns until when the work that began with this stop is on time. A patch that ends a
    maintenance on time gets its own time once, and so does a rollback of a working version."""
    end = stopped_at + find_expected_time(history, stopped_at)
    end = stopped_at + find_expected_time(history, min(end, until))
    end = extend_maintenance(history, stopped_at, end, until)
    for command in history.find_commands(stopped_at, min(end, until), "reboot", "cancel"):
        ends_maintenance = command.target and "--end-maintenance" in command.line
        undoes_good_version = (
            command.is_rollback and history.find_latest_run(command.at).version.works
        )
        if ends_maintenance or undoes_good_version:
            return command.at + find_expected_time(history, command.at)
    return end


def list_returns_from_spare(history: History, until: float) -> list[float]:
    """Returns the time of the first `unpause` for each spare, unless that was long silent."""
    return [
        command.at
        for shift in history.shifts
        for command in history.find_commands(shift.since, until, "unpause")[:1]
        if was_working(history, command.at)
    ]


def list_beginnings(history: History, until: float) -> list[float]:
    """Returns each moment from which planned work explains a silent validator."""
    return list_planned_stops(history, until) + list_returns_from_spare(history, until)
