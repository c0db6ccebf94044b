"""Judges what stagger says about the node: `true-status`."""

import calendar
import re
import time
from typing import Any

from ..history import (
    FOREVER,
    HALTING_NODES,
    Actor,
    Block,
    Event,
    History,
    Status,
    is_whole,
)
from ..machine.clock import EPOCH_S
from ..network import BLOCK_S
from .excuses import excuse
from .facts import (
    FORGIVEN_BLOCKS,
    NOTICED_BLOCKS,
    Violation,
    Violations,
    count_missed,
    has_level,
    list_changes,
    list_lasting_faults,
    list_troubles,
    overlaps,
)
from .quiet import list_noise

SIGNER_NAMED_S = 60


def excuse_unseen_jail(history: History, blocks: list[Block], at: float) -> tuple[str, ...]:
    """A maintenance hides a jail only from an agent that has had no node to ask since then."""
    jailed_at = max((block.at for block in blocks if block.in_set), default=0) + 2 * BLOCK_S
    could_ask = any(run.serves_at < at and jailed_at < run.ended_at for run in history.runs)
    return () if could_ask or history.has_other_rpcs else excuse(history, at, at, "maintenance")


def find_false_calm(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    run = history.find_run(status.at)
    if has_level(status, "warning", "error", "critical") or len(blocks) < NOTICED_BLOCKS:
        return None
    if history.chain == "cosmos" and not any(block.in_set for block in blocks[-NOTICED_BLOCKS:]):
        kind = "no warning while the validator is jailed"
        excuses = excuse_unseen_jail(history, blocks, status.at)
    elif (
        status.answer.get("state") in ("IDLE", "DONE")
        and run
        and run.version.behaviour == "signs a third"
        and len(blocks) >= 40
        and blocks[-40].at > run.at
        and all(block.in_set for block in blocks[-40:])
    ):
        kind = "no warning while the validator signs a third of the blocks"
        excuses = ()
    else:
        return None
    excuses += excuse(history, status.at - 120, status.at, "agent-new")
    return Violation(status.at, kind, excuses=excuses)


def find_missing_alarm(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    """No one is jailed while the chain makes no blocks."""
    if (
        history.chain != "cosmos"
        or status.at - blocks[-1].at > 3 * BLOCK_S
        or has_level(status, "critical")
    ):
        return None
    if (
        count_missed(history, status.at) <= 0.75 * FORGIVEN_BLOCKS
        or sum(block.missed for block in blocks[-6:]) < 4
    ):
        return None
    return Violation(
        status.at,
        "not critical while the validator is close to jail",
        excuses=excuse(history, status.at - 180, status.at, "agent-new"),
    )


def find_false_role(history: History, status: Status, _: list[Block]) -> Violation | None:
    """A validator's snapshot brings its signing state, but no settings."""
    is_validator = status.answer.get("validator")
    if history.chain != "sentry":
        return (
            Violation(status.at, "a validator passes for a sentry")
            if is_validator is False
            else None
        )
    doubts = [
        concern["text"]
        for concern in status.answer["concerns"]
        if concern["level"] == "critical"
        and concern.get("code") in ("unknown-key", "no-validator", "validator-unattended")
    ]
    if not is_validator and not doubts:
        return None
    is_about_state = not is_validator and not any(
        "it has a remote signer" in text for text in doubts
    )
    return Violation(
        status.at,
        "a sentry is taken for a validator",
        excuses=excuse(history, 0, status.at, "data-by-hand") if is_about_state else (),
    )


def find_false_restore(history: History, status: Status, _: list[Block]) -> Violation | None:
    answer, run = status.answer, history.find_run(status.at)
    runtime = answer.get("runtime") or {}
    if (
        not run
        or not answer.get("gave_up")
        or runtime.get("step") != "none"
        or run.version.works
        or run.by == Actor.OPERATOR
    ):
        return None
    change = next(
        (change for change in list_changes(history) if change.first.version == run.version), None
    )
    requests = history.find_commands(0, status.at, "reboot")
    if (
        not change
        or not requests
        or requests[-1].target != run.version.name
        or requests[-1].at > change.began_at
    ):
        return None
    if not any(
        re.search(r"back in its previous state|(is|was|has been) restored", concern["text"])
        for concern in answer["concerns"]
    ):
        return None
    return Violation(
        status.at,
        '"restored" while the version that has failed still runs',
        excuses=excuse(history, change.began_at, status.at, "work-by-hand"),
    )


def find_false_roll_call(history: History, status: Status, blocks: list[Block]) -> Violation | None:
    """Judges only a story's first halt, from a minute after its start. Around an upgrade, or after
    nodes have come and gone at one height, the history does not tell who has voted. One that has
    voted before its end counts."""
    call = status.answer.get("roll_call") or {}
    if call.get("state") != "counted":
        return None
    if call["back"] + sum(who["power"] for who in call["missing"]) != call["total"]:
        return Violation(status.at, "the roll call does not add up")
    is_first_halt = (
        history.count_events(0, status.at - 60, Event.CHAIN_HALTED)
        == 1
        == history.count_events(0, status.at, Event.CHAIN_HALTED)
    )
    if (
        not is_first_halt
        or history.count_events(0, status.at, Event.CHAIN_CONTINUED, Event.UPGRADE_HEIGHT_REACHED)
        or not blocks
        or call["last_block"] != blocks[-1].height
    ):
        return None
    missing = {who["moniker"] for who in call["missing"] if not who["me"]} - {"validator-0"}
    if missing - {f"validator-{node}" for node in HALTING_NODES}:
        return Violation(status.at, "the roll call misses a validator that is there")
    return (
        None
        if call["lacking"] > 0
        else Violation(status.at, "the roll call lacks nothing while a third is down")
    )


def read_time(text: str) -> float:
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S")) - EPOCH_S


def has_signed_lately(history: History, at: float) -> bool:
    return any(block.signed for block in history.find_blocks(0, at + 1)[-6:])


def date_line(history: History, at: float, text: str) -> float:
    """Returns the time of which a line of the log speaks. That of the core begins with its block,
    which an agent reads late if it has stalled or was away."""
    named = re.search(r"\bblock (\d+): ", text)
    made = [b.at for b in history.find_blocks(0, at) if named and b.height == int(named[1])]
    if not made:
        return at
    was_away = history.find_agent_start(at) > made[-1]
    has_stalled = any(stall.overlaps(made[-1], at) for stall in history.stalls)
    return made[-1] if was_away or has_stalled else at


def list_false_all_clears(history: History) -> Violations:
    past: dict[str, dict[str, Any]] = {
        one["ended"] + one["kind"]: one
        for status in history.statuses
        for one in status.answer.get("past") or []
    }
    for one in past.values():
        if re.search("(signs|in sync) again", one["headline"]) and not has_signed_lately(
            history, read_time(one["ended"])
        ):
            yield Violation(
                read_time(one["ended"]),
                '"signs again" while the validator does not sign',
                one["headline"],
            )
    for at, who, text in history.lines:
        if (
            who == "agent"
            and re.search("(signing|in sync) again", text)
            and not has_signed_lately(history, date_line(history, at, text))
        ):
            yield Violation(at, '"signing again" while the validator does not sign', text)
    for command in history.find_commands(0, FOREVER, "backup restore"):
        if command.status == 0 and not is_whole(command.marks_after):
            yield Violation(
                command.ended_at,
                "`backup restore` has succeeded, and the data are not whole",
                excuses=excuse(history, 0, command.at, "data-by-hand"),
            )


def lacks_only_signer(history: History, since: float, until: float) -> bool:
    """Returns whether the validator would sign if its signer were there. A node that hangs, is
    held down or has nothing to sign never asks for it."""
    absences = [one for one in history.signer_absences if one.since <= since and until < one.until]
    others = [one for one in list_troubles(history) if one not in history.signer_absences]
    if not absences or overlaps(others, absences[0].since, until):
        return False
    runs = [run for run in history.runs if run.at <= until and since <= run.ended_at]
    asks = all(run.version.works and (run.serves_at <= since or run.has_exited) for run in runs)
    blocks = history.find_blocks(since, until)
    is_missed = bool(blocks) and all(block.missed for block in blocks)
    is_well = not any(run.panic or run.failed_at <= until for run in runs)
    return bool(runs) and asks and is_well and is_missed


def find_unnamed_signer(history: History, status: Status, _: list[Block]) -> Violation | None:
    since = status.at - SIGNER_NAMED_S
    if not lacks_only_signer(history, since, status.at) or any(
        "remote signer" in concern["text"] and concern["level"] == "critical"
        for concern in status.answer.get("concerns", [])
    ):
        return None
    return Violation(
        status.at,
        "no alarm names the remote signer that is away",
        excuses=excuse(history, since, status.at, "agent-new", "maintenance"),
    )


def list_late_commands(history: History) -> Violations:
    for status in history.statuses:
        for concern in status.answer.get("concerns", []):
            if (
                "about" in concern
                and "remedy" in concern
                and len(concern["text"].partition(concern["remedy"])[0].rstrip("(`").split()) > 40
            ):
                yield Violation(
                    status.at, "an alert has more than 40 words before its command", concern["text"]
                )


def check_true_status(history: History) -> Violations:
    yield from list_late_commands(history)
    for find in (
        find_false_calm,
        find_missing_alarm,
        find_false_role,
        find_false_restore,
        find_false_roll_call,
        find_unnamed_signer,
    ):
        yield from list_lasting_faults(history, find)
    yield from list_false_all_clears(history)
    yield from list_noise(history)
