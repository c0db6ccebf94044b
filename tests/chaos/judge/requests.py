"""Judges what becomes of the operator's requests: `converges`, `can-restart` and `requests-end`."""

from collections.abc import Iterator

from ..history import FOREVER, Actor, Block, Command, Event, History, Status
from ..network import BLOCK_S, UPGRADE_NAME
from .excuses import excuse
from .facts import (
    WORK_BY_HAND,
    Violation,
    Violations,
    find_event,
    is_in_turn,
    is_shutting_down,
    list_lasting_faults,
    list_proxy_failures,
    list_troubles,
    overlaps,
)

START_EXCUSES = (
    "maintenance",
    "key-kept",
    "start-gated",
    "outdated",
    "ladder",
    "no-room",
    "slow-backup",
)
ENDS_MAINTENANCE = ("unpause", "cancel", "forget", "tx unpause", "reboot")
STARTUP_S = 30  # until a new agent takes commands
READ_S = 1  # until an agent has read a new block
START_S = 3  # until a driver confirms a start; a restart that is typed before that is the same one
# for a restart that needs no turn, with the wait for a halt and a node that ignores SIGTERM
RESTART_S = 180
ANSWER_S = 120  # from the end of a request until `--wait` has to return
# in which a healthy validator gets its turn among healthy others, and completes it
TURN_S = 12 * 60
ENDLESS_REQUEST = "a request neither ends nor waits for anything"


def is_at_rest(status: Status) -> bool:
    answer, runtime = status.answer, status.answer.get("runtime") or {}
    return (
        answer.get("state") in ("IDLE", "DONE")
        and answer.get("errand") == "none"
        and not answer.get("reboot_later")
        and runtime.get("step") == "none"
        and not runtime.get("owes_start")
        and not (answer.get("upgrade") or {}).get("stands")
    )


def is_restart(command: Command) -> bool:
    return command.is_a("reboot") and "--cancel" not in command.line


def is_plain_restart(command: Command) -> bool:
    return is_restart(command) and "--to" not in command.line and not command.is_rollback


# --- converges ---


def check_converges(history: History) -> Violations:
    """Yields the nodes that were stopped, and that stagger has not started again. A failed start is
    no excuse, nor is an early kill of the agent. A hook that fails or lingers only adds its
    time."""
    for run in (run for run in history.runs if history.began_at < run.asked_to_stop_at < FOREVER):
        since = run.asked_to_stop_at
        until = RESTART_S + max(
            [
                run.ended_at,
                *(
                    fault.until
                    for fault in history.hook_faults
                    if fault.overlaps(since, run.ended_at + RESTART_S)
                ),
            ]
        )
        if until <= history.ended_at and not any(
            since <= other.at <= until for other in history.runs if other is not run
        ):
            yield Violation(
                until,
                "stopped the node, and does not start it though nothing forbids that",
                run.version.name,
                excuse(history, since - 2, until, "work-by-hand", *START_EXCUSES)
                + excuse(history, until - RESTART_S * 2 / 3, until, "agent-disturbed"),
            )


# --- can-restart ---


def may_migrate_without_backup(history: History, at: float) -> bool:
    """Any node that has not opened its RPC can look so, if its version has not opened it before."""
    run = history.find_run(at)
    if history.makes_backups or not run:
        return False
    return not any(one.version == run.version and one.serves_at < at - 5 for one in history.runs)


def might_sign_unseen(history: History, at: float) -> bool:
    """Returns whether the node gives no answer in time, and neither a witness nor its signing state
    can show that it does not sign."""
    silences = history.freezes + history.late_answers + list_proxy_failures(history)
    is_silent = overlaps(silences, at, at)
    is_state_seen = history.knows_home and not history.hides_signing
    return is_silent and not history.has_other_rpcs and not is_state_seen


def is_restart_due(history: History, command: Command) -> bool:
    """`reboot --now` is always due. Without it the node has to be of no use: it has missed a minute
    of blocks, or the chain is halted, and the agent can see that. A node that has not opened its
    RPC might be migrating, and a request from before a halt keeps waiting."""
    run, blocks = history.find_run(command.at), history.find_blocks(0, command.at)
    is_unseen = might_sign_unseen(history, command.at)
    has_typo = any(typo.overlaps(command.at, command.at) for typo in history.typos)
    is_checked = has_typo and (is_unseen or any(block.signed for block in blocks[-3:]))
    if "--now" in command.line:
        is_held = is_checked or may_migrate_without_backup(history, command.at)
        return "--force" in command.line or not is_held
    if is_unseen or is_checked:
        return False
    is_halted = history.count_events(0, command.at - 60, Event.CHAIN_HALTED) > history.count_events(
        0, command.at + RESTART_S, Event.CHAIN_CONTINUED
    )
    is_first = not any(
        is_restart(one)
        for one in history.find_commands(run.at if run else 0, command.at - 0.001, "reboot")
    )
    return (all(block.missed for block in blocks[-12:]) or (is_halted and is_first)) and not (
        run and run.serves_at > command.at - 60
    )


def check_can_restart(history: History) -> Violations:
    """A command that is refused or waits does no harm if the node is restarted soon anyway."""
    for command in history.commands:
        since, until, is_now = command.at, command.at + RESTART_S, "--now" in command.line
        if (
            not is_restart(command)
            or "--to" in command.line
            or command.status == 1
            or not is_restart_due(history, command)
        ):
            continue
        if any(since <= run.at <= until and run.by != Actor.OPERATOR for run in history.runs):
            continue
        if is_shutting_down(history, until):
            continue
        words = "`reboot --now`" if is_now else "`reboot`"
        excuses = excuse(
            history,
            since - STARTUP_S,
            until,
            "agent-disturbed",
            "hook-fault",
            *START_EXCUSES,
            *(() if is_now else ("group", "hold")),
        )
        if command.status in (2, 3):
            yield Violation(
                since,
                f"{words} is refused though nothing forbids a restart",
                command.output,
                excuses,
            )
        elif until < history.ended_at and (
            is_now or not any(block.signed for block in history.find_blocks(since, until))
        ):
            yield Violation(
                until,
                f"{words} is accepted and restarts nothing",
                command.output,
                excuses + excuse(history, since, until, "work-by-hand"),
            )


# --- requests-end ---


def has_outcome(history: History, request: Command, until: float) -> bool:
    """Returns whether the restart was done or has begun, has failed, or was cancelled or replaced:
    by the operator, or by an upgrade."""
    since = request.at
    is_done = any(
        since <= run.at <= until
        and run.by != Actor.OPERATOR
        and (
            request.target in ("", run.version.name)
            or (request.target in history.only_pulled and run.by == Actor.STAGGER)
        )
        for run in history.runs
    )
    has_failed = any(
        status.answer.get("gave_up") or status.answer.get("failure")
        for status in history.statuses
        if since < status.at <= until
    )
    others = [
        command
        for command in history.find_commands(
            since, until, "cancel", "unpause", "reboot", "forget", "upgrade prepare"
        )
        if command.line != request.line and not (request.target and is_plain_restart(command))
    ]
    was_installed = any(
        run.version.name == request.target for run in history.runs if run.at <= since < run.ended_at
    )
    is_stopping = any(since <= run.asked_to_stop_at <= until < run.ended_at for run in history.runs)
    # A stalled agent gets the request and the upgrade's height at the same moment. The upgrade
    # restarts the node, and the agent has to say how a patch is requested again.
    agent_lines = [(at, text) for at, who, text in history.lines if who == "agent"]
    heard_since = min([since, *(s.since for s in history.stalls if s.since <= since <= s.until)])
    is_overtaken = history.count_events(heard_since, since, Event.UPGRADE_HEIGHT_REACHED) and (
        not request.target
        or any(at >= since and f"--to {request.target}" in text for at, text in agent_lines)
    )
    return bool(
        is_done
        or is_stopping
        or has_failed
        or others
        or was_installed
        or is_overtaken
        or history.count_events(since, until, Event.UPGRADE_HEIGHT_REACHED, *WORK_BY_HAND)
    )


def has_returned_without_vote(history: History, since: float, until: float) -> bool:
    """Returns whether a paused validator that lacks its YES signs again. Its agent has to unpause
    it, or KIRA's chain would stop for good, and a node that was left running then signs."""
    blocks = history.find_blocks(since, until)
    left_at = next((block.at for block in blocks if not block.in_set), FOREVER)
    return bool(history.count_events(since, FOREVER, Event.VOTE_MISSED)) and any(
        block.signed for block in blocks if block.at > left_at
    )


def find_lost_request(history: History, status: Status, _: list[Block]) -> Violation | None:
    """Judges the latest request. A maintenance is also over if someone else has started the node,
    which then signs again."""
    accepted = [
        command
        for command in history.find_commands(0, status.at, "reboot", "pause", "unpause")
        if command.status == 0 and command.ended_at < status.at
    ]
    if not accepted:
        return None
    latest = accepted[-1]
    if latest.is_a("unpause"):
        is_kept = status.answer.get("errand") == "maintenance" and not history.find_commands(
            latest.at, status.at, "pause"
        )
        if not is_kept:
            return None
        has_word = history.has_word or "--force" in latest.line
        excuses = () if has_word else excuse(history, latest.at, status.at, "no-other-node")
        return Violation(status.at, "a maintenance continues after `unpause`", excuses=excuses)
    if not is_at_rest(status):
        return None
    if latest.is_a("pause"):
        is_started_by_others = any(
            latest.at < run.at <= status.at and run.by != Actor.STAGGER for run in history.runs
        )
        has_ended = (
            is_started_by_others
            or has_returned_without_vote(history, latest.at, status.at)
            or history.find_commands(latest.at, status.at, *ENDS_MAINTENANCE)
            or (
                history.count_events(latest.at, status.at, Event.HOST_BOOTED)
                and any(
                    "--until-boot" in command.line
                    for command in history.find_commands(0, status.at, "pause")
                )
            )
        )
        return None if has_ended else Violation(status.at, "a maintenance has ended by itself")
    is_forgotten = is_restart(latest) and not has_outcome(history, latest, status.at)
    return (
        Violation(status.at, "a restart was accepted, and is forgotten") if is_forgotten else None
    )


def find_endless_request(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    """Judges only a node that works, on a chain that moves and can spare it."""
    since, run = status.at - TURN_S, history.find_run(status.at)
    if overlaps(list_troubles(history), since, status.at):
        return None
    if not run or run.serves_at > since or not run.version.works or run.failed_at < FOREVER:
        return None
    recent = [one for one in history.statuses if since <= one.at <= status.at]
    is_open = all(
        (one.answer.get("errand") == "reboot" or is_in_turn(one))
        and one.answer.get("errand") != "maintenance"
        for one in recent
    )
    if (
        not is_open
        or len(history.find_blocks(since, status.at)) <= 0.8 * TURN_S / BLOCK_S
        or run.last_block < blocks[-1].height - 2
    ):
        return None
    awaits_room = any(
        concern.get("code") == "turn-held" and "is full" in concern["text"]
        for concern in status.answer["concerns"]
    )
    return Violation(
        status.at,
        ENDLESS_REQUEST,
        excuses=excuse(
            history,
            since,
            status.at,
            "hold",
            "group",
            "key-kept",
            "recent-accident",
            "blocks-missed",
            *(("no-room",) if awaits_room else ()),
        ),
    )


def list_hanging_waits(history: History) -> Violations:
    """Yields the commands that still wait while the validator signs and the agent has nothing in
    progress."""
    for command in (command for command in history.commands if command.waits):
        ending_at = find_event(history, Event.ENDING_BEGAN)
        # the ending interrupts all commands
        until = min(command.ended_at, ending_at - 1 if command.at < ending_at else history.ended_at)
        resting_since = FOREVER
        for status in (status for status in history.statuses if command.at < status.at < until):
            is_over = (
                is_at_rest(status)
                and not status.answer.get("trial")
                and all(block.signed for block in history.find_blocks(0, status.at)[-3:])
            )
            resting_since = min(resting_since, status.at) if is_over else FOREVER
            if status.at - resting_since >= ANSWER_S:
                yield Violation(
                    status.at,
                    f"`{command.line.split()[1]} --wait` hangs while nothing is in progress",
                    command.line,
                )
                break


def is_validator_dead(history: History, at: float) -> bool:
    """Returns whether it has missed six blocks, or its node has failed on the way back from a turn:
    it has been out of the set, and has not signed since."""
    blocks = history.find_blocks(0, at)
    signed_at = max((block.at for block in blocks if block.signed), default=0)
    left_at = min((one.at for one in blocks if one.at > signed_at and not one.in_set), default=at)
    has_failed = any(run.panic and left_at < run.ended_at <= at for run in history.runs)
    return has_failed or all(block.missed for block in blocks[-6:])


def list_undone_work(history: History, command: Command) -> Iterator[str]:
    """Yields what a `--wait` that has succeeded has left undone. A block shows a change of the set
    only two blocks later, and a halted chain takes no pause. A pause that ends an owed start takes
    no turn, and so leaves the set as it is. So does that of a dead validator, which no draw
    would ever permit."""
    at = command.ended_at
    latest = next((run for run in reversed(history.runs) if run.at <= at), None)
    was_left_down = latest is not None and latest.asked_to_stop_at <= command.at
    near = [*history.find_blocks(0, at)[-1:], *history.find_blocks(at, FOREVER)[:2]]
    was_moving = history.find_blocks(at - 2 * BLOCK_S, at - READ_S)
    if is_restart(command) and not any(
        command.at <= run.at <= at or (run.at <= command.at < max(run.serves_at, run.at + START_S))
        for run in history.runs
    ):
        yield "the node was not restarted"
    if (
        command.is_a("pause")
        and history.chain in ("kira", "dcl")
        and len(near) == 3
        and all(block.in_set for block in near)
        and was_moving
        and not was_left_down
        and not is_validator_dead(history, at)
    ):
        yield "the validator is in the set"
    if (
        command.is_a("unpause")
        and history.chain != "sentry"
        and len(near) == 3
        and not any(block.in_set for block in near)
    ):
        yield "the validator is out of the set"
    if command.is_a("unpause") and not any(
        run.at <= at and command.at <= run.ended_at for run in history.runs
    ):
        yield "the node is down"


def list_cancelled_installs(history: History) -> Violations:
    """Yields the versions that were installed after a `cancel` had succeeded while their request
    was still waiting."""
    for cancel in (
        command
        for command in history.find_commands(0, FOREVER, "cancel", "reboot --cancel")
        if command.status == 0
    ):
        after = next((status for status in history.statuses if status.at > cancel.ended_at), None)
        for run in (
            run
            for run in history.runs
            if after and is_at_rest(after) and run.at > after.at and run.by == Actor.STAGGER
        ):
            requests = [
                command
                for command in history.find_commands(0, run.at, "reboot")
                if command.target == run.version.name
            ]
            is_first = next(other for other in history.runs if other.version == run.version) is run
            if (
                is_first
                and requests
                and requests[-1].at < cancel.at
                and run.version.name != UPGRADE_NAME
            ):
                yield Violation(
                    run.at, "installed a version whose request was cancelled", run.version.name
                )


def check_requests_end(history: History) -> Violations:
    yield from list_lasting_faults(history, find_lost_request)
    yield from list_lasting_faults(history, find_endless_request)
    yield from list_hanging_waits(history)
    yield from list_cancelled_installs(history)
    for command in history.commands:
        for undone in (
            list_undone_work(history, command) if command.waits and command.status == 0 else ()
        ):
            yield Violation(
                command.ended_at,
                f"`{command.line.split()[1]} --wait` has succeeded, and {undone}",
                command.line,
            )
