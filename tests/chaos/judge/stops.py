"""Tells stagger's stops of the node from the operator's, and from accidents."""

import re

from ..history import FOREVER, Block, Command, Event, History, Run

SIGNAL_S = 1  # from a deed until the node has noticed it
FORCED_S = 300  # from a command until its stop, with a stall or a hook in between
STOPS_BY_HAND = re.compile(r"\b((systemctl|docker|supervisorctl) (stop|restart) (?!stagger)|kill )")
KILLS = (Event.NODE_KILLED, Event.HOST_CRASHED)


def is_stopped_by_hand(history: History, at: float) -> bool:
    return history.count_events(at - SIGNAL_S, at, Event.NODE_STOPPED_BY_HAND) > 0 or any(
        at - SIGNAL_S <= command.at <= at and STOPS_BY_HAND.search(command.line)
        for command in history.commands
    )


def find_own_stop(history: History, run: Run) -> float:
    """Returns when stagger has asked this process to stop, or has killed it; FOREVER if it has
    not."""
    at = min(run.asked_to_stop_at, run.ended_at)
    if not history.began_at <= at < FOREVER or is_stopped_by_hand(history, at):
        return FOREVER
    if at == run.asked_to_stop_at:
        return at
    is_accident = run.panic or run.has_exited or history.count_events(at - SIGNAL_S, at, *KILLS)
    return FOREVER if is_accident else at


def list_own_stops(history: History) -> list[tuple[Run, float]]:
    return [(run, at) for run in history.runs if (at := find_own_stop(history, run)) < FOREVER]


def is_forced(command: Command) -> bool:
    return "--force" in command.line.split()


def skips_turn(command: Command) -> bool:
    if command.is_a("pause"):
        return is_forced(command)
    return "--now" in command.line.split()


def list_requests(history: History, run: Run, at: float) -> list[Command]:
    """Returns the commands that can have asked for the stop of this process at that time."""
    typed = history.find_commands(run.at, at, "reboot", "rollback", "pause", "setup", "cancel")
    cancelled_at = max(
        (one.at for one in typed if one.line in ("stagger cancel", "stagger reboot --cancel")),
        default=0,
    )
    return [
        command
        for command in typed
        if command.at >= cancelled_at and (not skips_turn(command) or at - command.at <= FORCED_S)
    ]


def list_accidents(history: History) -> list[float]:
    """Returns when the node has ceased to work for any reason but a stop that stagger has
    chosen."""
    times = [period.since for period in history.outages + history.signer_absences]
    for run in history.runs:
        stopped_at = find_own_stop(history, run)
        if stopped_at == FOREVER or any(map(skips_turn, list_requests(history, run, stopped_at))):
            times.append(min(run.asked_to_stop_at, run.ended_at))
        times.append(run.failed_at)
    return [at for at in times if history.began_at <= at < FOREVER]


def is_spares(history: History, block: Block) -> bool:
    """Returns whether a spare has used the key for this block."""
    return block.signed and any(shift.since < block.at <= shift.until for shift in history.shifts)


def has_second_signer(history: History, at: float) -> bool:
    """Returns whether a spare has signed, and the operator has not taken the key back since."""
    signed = [block.at for block in history.find_blocks(0, at) if is_spares(history, block)]
    return bool(signed) and not history.find_commands(signed[-1], at, "unpause")
