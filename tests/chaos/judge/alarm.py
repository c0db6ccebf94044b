"""Judges the last alarm: `ok-is-recent`. Without evidence, status is critical unless one of the named excuses applies."""
from ..history import Block, History, Status
from ..network import BLOCK_S
from .facts import (
    NOTICED_BLOCKS,
    Violations,
    has_level,
    is_in_turn,
    list_lasting_faults,
)

SILENCE_S = NOTICED_BLOCKS * BLOCK_S  # twice what the agent may take
UPGRADE_STEP_S = 30 * 60  # for which a step of an upgrade counts as progress


def is_within_turn(history: History, status: Status) -> bool:
    """Returns whether a turn or a maintenance is within its expected time, or has just ended. A request that only waits excuses nothing."""
    began_at, deadline = 0.0, 0.0
    for one in (one for one in history.statuses if one.at <= status.at):
        if not is_in_turn(one):
            began_at, deadline = 0, min(deadline, one.at)
            continue
        starts = [run.at for run in history.runs if run.at <= one.at] + [command.at for command in history.find_commands(0, one.at, "pause", "unpause")]
        began_at = began_at or one.at
        deadline = max(deadline, max([began_at, *starts]) + (one.answer.get("expected_ms") or 0) / 1000)
    return status.at < deadline + SILENCE_S


def is_upgrading_unseen(history: History, status: Status) -> bool:
    """Returns whether the node is busy with an upgrade, and the agent has no one to ask whether the others are ahead."""
    run = history.find_run(status.at)
    has_peers = history.has_other_rpcs or (run and run.serves_at < status.at - SILENCE_S)
    is_recent = status.at - max(one.at for one in history.runs if one.at <= status.at) < UPGRADE_STEP_S
    return not has_peers and is_recent and any(concern.get("whose") == "upgrade" for concern in status.answer["concerns"])


def has_just_started(history: History, status: Status) -> bool:
    """A new agent has to see the silence for itself. A sentry that has started rises at first."""
    run = history.find_run(status.at)
    return status.at - status.agent_started_at < SILENCE_S or bool(history.chain == "sentry" and run and status.at - run.serves_at < SILENCE_S and
                                                                   run.serves_at <= status.at)


def find_unearned_calm(history: History, status: Status, blocks: list[Block]) -> str:
    """A validator that is out of the set is excused. So is a chain without blocks, but that does not explain a node that is down,
    unless a maintenance or the ladder has stopped it."""
    latest = blocks[-NOTICED_BLOCKS:]
    if has_level(status, "critical") or len(latest) < NOTICED_BLOCKS:
        return ""
    if all(block.missed for block in latest) and status.at - latest[-1].at <= 3 * BLOCK_S:
        kind = "not critical while the node has missed two minutes of blocks"
    elif all(run.ended_at < status.at - SILENCE_S for run in history.runs if run.at <= status.at) and not has_level(status, "warning", "error"):
        is_meant = status.answer.get("errand") == "maintenance" or (status.answer.get("upgrade") or {}).get("state")
        kind = "" if is_meant else "no warning while the node has been down for two minutes"
    else:
        return ""
    return "" if has_just_started(history, status) or is_within_turn(history, status) or is_upgrading_unseen(history, status) else kind


def check_ok_is_recent(history: History) -> Violations:
    return list_lasting_faults(history, find_unearned_calm)
