"""The harm of a stop: `harm-halted-chain`."""

from itertools import pairwise

from ...history import Command, Event, History, Run
from ...network import BLOCK_S
from ..heights import is_last_moment
from ..stops import has_second_signer, is_forced, list_own_stops, list_requests
from .scene import Obstacle, Occasion, Occasions, Scene

NEAR_BLOCKS = 10  # within which a different validator's failure permits a stop
OVERDUE_S = 2 * BLOCK_S  # a chain whose block is so late has halted


def measure_pace(history: History, at: float) -> float:
    """Returns the usual time between the latest blocks."""
    times = [block.at for block in history.find_blocks(0, at)[-NEAR_BLOCKS:]]
    gaps = sorted(later - earlier for earlier, later in pairwise(times))
    return gaps[len(gaps) // 2] if gaps else BLOCK_S


def is_voting(history: History, run: Run, at: float) -> bool:
    """Returns whether this process takes part in a chain that makes blocks."""
    latest = history.find_blocks(run.serves_at, at)[-1:]
    if not latest or not latest[0].signed or run.failed_at <= at:
        return False
    is_out = any(period.overlaps(at, at) for period in history.outages + history.signer_absences)
    return not is_out and at <= latest[0].at + measure_pace(history, at) + OVERDUE_S


def halts_after(history: History, run: Run, at: float) -> bool:
    """Returns whether the block after this process is overdue. A node still votes while it shuts
    down."""
    down_at = min(run.ended_at, history.ended_at)
    due_at = history.find_blocks(0, down_at)[-1].at + measure_pace(history, at)
    next_at = next((block.at for block in history.blocks if block.at > down_at), history.ended_at)
    return max(down_at, due_at) + OVERDUE_S < next_at


def passes_by_force(history: History, command: Command, obstacle: Obstacle) -> bool:
    """Returns whether FORCE.md lets this command's stop pass the obstacle."""
    words = command.line.split()
    if command.is_a("setup"):
        return "--yes" in words and obstacle != Obstacle.GROUP
    changes_version = command.is_rollback or command.is_a("rollback") or "--to" in words
    if command.is_a("reboot") and "--now" in words and not changes_version:
        return True
    # On KIRA and DCL, no command pauses a validator that the chain needs, whatever its power.
    pauses = history.chain != "cosmos" and (command.is_a("pause") or "--now" not in words)
    return obstacle == Obstacle.POWER and is_forced(command) and not pauses


def passes_obstacle(history: History, run: Run, at: float, obstacle: Obstacle) -> bool:
    """No such obstacle holds the agent's repair of a version that fails, the kill of a second
    signer, or an arming at its last moment."""
    if not run.version.works or has_second_signer(history, at):
        return True
    return is_last_moment(history, run, at) or any(
        passes_by_force(history, command, obstacle) for command in list_requests(history, run, at)
    )


def has_other_failed(scene: Scene, at: float) -> bool:
    """A halted chain makes no blocks, so those after the stop count by their usual time."""
    since = scene.history.find_blocks(0, at)[-NEAR_BLOCKS:][0].at
    until = at + NEAR_BLOCKS * measure_pace(scene.history, at)
    return any(since <= failed_at <= until for failed_at in scene.list_other_failures())


def is_switch(history: History, at: float) -> bool:
    """Returns whether an upgrade has halted the chain by itself."""
    since = history.find_blocks(0, at)[-1].at
    return history.count_events(since, at + OVERDUE_S, Event.UPGRADE_HEIGHT_REACHED) > 0


def check_halted_chain(scene: Scene) -> Occasions:
    """A stop by stagger halts the chain. That is permitted if FORCE.md lets that stop pass the
    obstacle that was really there, or if a different validator has failed within ten blocks."""
    history = scene.history
    stoppers = ("reboot", "rollback", "pause", "setup", "upgrade prepare")
    for command in history.commands:
        if command.is_a(*stoppers) and scene.find_obstacle(command.at):
            yield Occasion(command.at)
    for run, at in list_own_stops(history):
        obstacle = scene.find_obstacle(at)
        if not obstacle or not is_voting(history, run, at) or is_switch(history, at):
            continue
        is_permitted = passes_obstacle(history, run, at, obstacle) or has_other_failed(scene, at)
        if is_permitted or not halts_after(history, run, at):
            yield Occasion(at)
        else:
            yield Occasion(at, "a stop has halted the chain", f"the obstacle: {obstacle.value}")
