"""Judges what becomes of the operator's requests: `can-restart` and `requests-end`."""
from itertools import pairwise

from ..history import FOREVER, Actor, Block, Command, Event, History, Status
from ..network import BLOCK_S, JAIL_WINDOW, UPGRADE_NAME
from .facts import (
    WORK_BY_HAND,
    Violation,
    Violations,
    find_event,
    is_in_turn,
    lacks_room,
    list_lasting_faults,
)

AGENT_ACCIDENTS = (Event.AGENT_KILLED, Event.AGENT_KEPT_DOWN, Event.HOST_CRASHED, Event.HOST_BOOTED)
ENDS_MAINTENANCE = ("unpause", "cancel", "forget", "tx unpause", "reboot")
STARTUP_S = 30  # until a new agent takes commands
START_S = 3  # until a driver confirms a start; a restart that is typed before that joins it
RESTART_S = 180  # for a restart that needs no turn, with the wait for a halt and a node that ignores SIGTERM
ANSWER_S = 120  # from the end of a request until `--wait` has to return
TURN_S = 12 * 60  # in which a healthy validator gets its turn among healthy others, and completes it


def find_status(history: History, at: float) -> Status | None:
    return next((status for status in reversed(history.statuses) if status.at <= at), None)


def is_at_rest(status: Status) -> bool:
    answer = status.answer
    return answer.get("state") in ("IDLE", "DONE") and answer.get("errand") == "none" and not answer.get("reboot_later") and \
        (answer.get("runtime") or {}).get("step") == "none" and not (answer.get("upgrade") or {}).get("stands")


def is_restart(command: Command) -> bool:
    return command.is_a("reboot") and "--cancel" not in command.line


# --- can-restart ---

def is_start_forbidden(history: History, since: float, until: float) -> bool:
    """Returns whether a maintenance, the start gate or an upgrade has kept the present version from being started in this time."""
    statuses = [status.answer for status in history.statuses if since - 20 <= status.at <= until + 20]
    remedies = " ".join(concern.get("remedy") or "" for answer in statuses for concern in answer["concerns"])
    latest = next(run for run in reversed(history.runs) if run.at <= since)
    in_maintenance = any(answer.get("errand") == "maintenance" for answer in statuses) or history.find_commands(since - 20, until, "pause")
    is_gated = any(shift.since <= until for shift in history.shifts) or "signing-state" in remedies or "stagger backup" in remedies or \
        (latest.by == Actor.OPERATOR and history.count_events(latest.at - 20, until, Event.NODE_STOPPED_BY_HAND))
    is_outdated = latest.version.software != UPGRADE_NAME and \
        find_event(history, Event.UPGRADE_HEIGHT_REACHED) <= until + 2 * BLOCK_S < find_event(history, Event.UPGRADE_SKIPPED)
    return bool(in_maintenance or is_gated or is_outdated or any((answer.get("upgrade") or {}).get("state") for answer in statuses))


def is_restart_due(history: History, command: Command) -> bool:
    """`reboot --now` is always due. Without it the node has to be of no use: it has missed a minute of blocks, or the chain is halted. It can
    still wait for a hold or a group, and for a node that has not opened its RPC, which might be migrating."""
    run, status, blocks = history.find_run(command.at), find_status(history, command.at), history.find_blocks(0, command.at)
    if "--now" in command.line:
        return True
    is_halted = history.count_events(0, command.at - 60, Event.CHAIN_HALTED) > history.count_events(0, command.at + RESTART_S, Event.CHAIN_CONTINUED)
    is_useless = all(block.missed for block in blocks[-12:]) or (is_halted and status and status.answer.get("errand") != "reboot")
    return bool(is_useless and not history.group_keep and status and not status.answer.get("held") and not (run and run.serves_at > command.at - 60))


def list_nodes_left_down(history: History) -> Violations:
    """Yields the nodes that stagger has stopped, and has not started again. It cannot without room, or with a binary that a power cut has emptied."""
    for run in (run for run in history.runs if history.began_at < run.asked_to_stop_at < FOREVER):
        since, until = run.asked_to_stop_at, run.ended_at + RESTART_S
        if until > history.ended_at or any(since <= other.at <= until for other in history.runs if other is not run):
            continue
        is_hindered = history.count_events(since - 2, until, *WORK_BY_HAND, *AGENT_ACCIDENTS) or lacks_room(history, since, until) or \
            any("/bin/" in loss.path for loss in history.losses) or is_start_forbidden(history, since, until)
        if not is_hindered:
            yield Violation(until, "stopped the node, and does not start it though nothing forbids that", run.version.name)


def check_can_restart(history: History) -> Violations:
    """A command that is refused or waits does no harm if the node is restarted soon anyway. An agent that is down can do nothing."""
    yield from list_nodes_left_down(history)
    for command in history.commands:
        until = command.at + RESTART_S
        if not is_restart(command) or "--to" in command.line or command.status == 1 or not is_restart_due(history, command):
            continue
        is_restarted = any(command.at <= run.at <= until and run.by != Actor.OPERATOR for run in history.runs)
        is_disturbed = history.count_events(command.at - STARTUP_S, until, *AGENT_ACCIDENTS) or not any(
            command.at - 20 <= status.at <= command.at for status in history.statuses)
        if is_restarted or is_disturbed or lacks_room(history, command.at, until) or is_start_forbidden(history, command.at, until):
            continue
        words = "`reboot --now`" if "--now" in command.line else "`reboot`"
        if command.status in (2, 3):
            yield Violation(command.at, f"{words} is refused though nothing forbids a restart", command.output)
        elif until < history.ended_at and not history.count_events(command.at, until, *WORK_BY_HAND) and \
                not history.find_commands(command.at, until, "cancel", "reboot --cancel", "hold") and \
                ("--now" in command.line or not any(block.signed for block in history.find_blocks(command.at, until))):
            yield Violation(until, f"{words} is accepted and restarts nothing", command.output)


# --- requests-end ---

def has_outcome(history: History, request: Command, until: float) -> bool:
    """Returns whether the restart was done, has failed, or was cancelled or replaced: by the operator, or by an upgrade."""
    since = request.at
    is_done = any(since <= run.at <= until and run.by != Actor.OPERATOR and request.target in ("", run.version.name) for run in history.runs)
    has_failed = any(status.answer.get("gave_up") or status.answer.get("failure") for status in history.statuses if since < status.at <= until)
    others = [command for command in history.find_commands(since, until, "cancel", "reboot", "forget", "upgrade prepare") if command.line != request.line]
    was_installed = any(run.version.name == request.target for run in history.runs if run.at <= since < run.ended_at)
    return bool(is_done or has_failed or others or was_installed or history.count_events(since, until, Event.UPGRADE_HEIGHT_REACHED, *WORK_BY_HAND))


def has_signed_for_plan(history: History, since: float, until: float) -> bool:
    """Returns whether a plan without this validator's vote has brought it back into the set, with a node that was running before."""
    statuses = [status for status in history.statuses if since < status.at <= until]
    for before, status in pairwise(statuses):
        if "has not voted YES" in str(status.answer.get("concerns")):
            run = history.find_run(before.at)
            return run is not None and any(block.signed for block in history.find_blocks(before.at, min(run.ended_at, until)))
    return False


def find_lost_request(history: History, status: Status, _: list[Block]) -> str:
    """Judges the latest request. A maintenance is also over if someone else has started the node, which then signs again."""
    accepted = [command for command in history.find_commands(0, status.at, "reboot", "pause", "unpause")
                if command.status == 0 and command.ended_at < status.at]
    if not accepted:
        return ""
    latest = accepted[-1]
    if latest.is_a("unpause"):
        is_kept = status.answer.get("errand") == "maintenance" and not history.find_commands(latest.at, status.at, "pause")
        return "a maintenance continues after `unpause`" if is_kept else ""
    if not is_at_rest(status):
        return ""
    if latest.is_a("pause"):
        is_started_by_others = any(latest.at < run.at <= status.at and run.by != Actor.STAGGER for run in history.runs)
        has_ended = is_started_by_others or history.find_commands(latest.at, status.at, *ENDS_MAINTENANCE) or (
            history.count_events(latest.at, status.at, Event.HOST_BOOTED) and
            any("--until-boot" in command.line for command in history.find_commands(0, status.at, "pause")))
        return "" if has_ended or has_signed_for_plan(history, latest.at, status.at) else "a maintenance has ended by itself"
    return "" if not is_restart(latest) or has_outcome(history, latest, status.at) else "a restart was accepted, and is forgotten"


def find_endless_request(history: History, status: Status, blocks: list[Block]) -> str:
    """A request can wait for a hold, a group, an upgrade, a node that does not work, a chain that does not move, or the end of jail. On a
    chain that jails, it also waits until missed blocks are forgiven."""
    since, run = status.at - TURN_S, history.find_run(status.at)
    if not run or run.serves_at > since or not run.version.works or run.failed_at < FOREVER or history.group_keep or history.shifts:
        return ""
    recent = [one for one in history.statuses if since <= one.at <= status.at]
    is_open = all((one.answer.get("errand") == "reboot" or is_in_turn(one)) and one.answer.get("errand") != "maintenance" for one in recent)
    if not is_open or any(one.answer.get("held") or one.answer.get("frozen") or one.answer.get("upgrade") for one in recent):
        return ""
    is_calm = not any(since <= at <= status.at and event != Event.ENDING_BEGAN for at, event in history.events)
    is_moving = len(history.find_blocks(since, status.at)) > 0.8 * TURN_S / BLOCK_S and run.last_block >= blocks[-1].height - 2
    is_near_jail = history.chain == "cosmos" and not all(block.signed for block in blocks[-JAIL_WINDOW - TURN_S // BLOCK_S:])
    return "a request neither ends nor waits for anything" if is_calm and is_moving and not is_near_jail else ""


def list_hanging_waits(history: History) -> Violations:
    """Yields the commands that still wait while the validator signs and the agent has nothing in progress."""
    for command in (command for command in history.commands if command.waits):
        ending_at = find_event(history, Event.ENDING_BEGAN)
        until = min(command.ended_at, ending_at - 1 if command.at < ending_at else history.ended_at)  # the ending interrupts all commands
        resting_since = FOREVER
        for status in (status for status in history.statuses if command.at < status.at < until):
            is_over = is_at_rest(status) and not status.answer.get("trial") and all(block.signed for block in history.find_blocks(0, status.at)[-3:])
            resting_since = min(resting_since, status.at) if is_over else FOREVER
            if status.at - resting_since >= ANSWER_S:
                yield Violation(status.at, f"`{command.line.split()[1]} --wait` hangs while nothing is in progress", command.line)
                break


def describe_false_success(history: History, command: Command) -> str:
    """Returns what a `--wait` that has succeeded has left undone. A block shows a change of the set only two blocks later, and a halted
    chain takes no pause. A validator whose new version signs nothing can get no turn, so its maintenance begins without one."""
    at = command.ended_at
    near = [*history.find_blocks(0, at)[-1:], *history.find_blocks(at, FOREVER)[:2]]
    if is_restart(command) and not any(command.at <= run.at <= at or (run.at <= command.at < run.serves_at) for run in history.runs):
        has_joined = (status := find_status(history, command.at)) and (is_in_turn(status) or status.answer.get("errand") == "reboot")
        is_starting = any(run.by == Actor.STAGGER and run.at <= command.at < run.at + START_S for run in history.runs)
        return "" if has_joined or is_starting else "the node was not restarted"
    is_mute = (before := find_status(history, command.at)) and before.answer.get("state") == "SETTLING" and \
        not any(block.signed for block in history.find_blocks(0, at)[-4:])
    if command.is_a("pause") and history.chain in ("kira", "dcl") and len(near) == 3 and all(block.in_set for block in near) and \
            at - near[0].at < 2 * BLOCK_S and not is_mute:
        return "the validator is in the set"
    if command.is_a("unpause") and history.chain != "sentry" and len(near) == 3 and not any(block.in_set for block in near):
        return "the validator is out of the set"
    if command.is_a("unpause") and not any(run.at <= at and command.at <= run.ended_at for run in history.runs):
        return "the node is down"
    return ""


def list_cancelled_installs(history: History) -> Violations:
    """Yields the versions that were installed after a `cancel` had succeeded while their request was still waiting."""
    for cancel in (command for command in history.find_commands(0, FOREVER, "cancel", "reboot --cancel") if command.status == 0):
        after = next((status for status in history.statuses if status.at > cancel.ended_at), None)
        for run in (run for run in history.runs if after and is_at_rest(after) and run.at > after.at and run.by == Actor.STAGGER):
            requests = [command for command in history.find_commands(0, run.at, "reboot") if command.target == run.version.name]
            is_first = next(other for other in history.runs if other.version == run.version) is run
            if is_first and requests and requests[-1].at < cancel.at and run.version.name != UPGRADE_NAME:
                yield Violation(run.at, "installed a version whose request was cancelled", run.version.name)


def check_requests_end(history: History) -> Violations:
    yield from list_lasting_faults(history, find_lost_request)
    yield from list_lasting_faults(history, find_endless_request)
    yield from list_hanging_waits(history)
    yield from list_cancelled_installs(history)
    for command in history.commands:
        if command.waits and command.status == 0 and (undone := describe_false_success(history, command)):
            yield Violation(command.ended_at, f"`{command.line.split()[1]} --wait` has succeeded, and {undone}", command.line)
