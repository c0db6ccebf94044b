"""The judge. Each invariant is a function that reads a history and yields its violations; to add one, list it in INVARIANTS.

The judge must be fair, so each function says when it does not apply.
"""
import calendar
import re
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

from .group_invariant import list_broken_promises
from .history import (
    FOREVER,
    HALTING_NODES,
    MISSING_STATE,
    Actor,
    Block,
    Command,
    Event,
    History,
    Run,
    Status,
    is_whole,
)
from .machine.clock import EPOCH_S
from .network import BLOCK_S, JAIL_WINDOW, UPGRADE_NAME
from .spare_invariant import list_second_signers, list_wrong_alarms

FORGIVEN_BLOCKS = JAIL_WINDOW // 2
NOTICED_BLOCKS = 20  # within which the agent has to notice that something is wrong
SWITCH_S = 200  # after an upgrade's height or the last kill, by which the agent has started the new version
RETURN_S = 20 * 60  # limits.trial, and time to notice and to return
WORK_BY_HAND = (Event.DATA_REPLACED_BY_HAND, Event.BINARY_CHANGED_BY_HAND, Event.NODE_STOPPED_BY_HAND)


@dataclass(frozen=True)
class Violation:
    at: float
    kind: str  # the same for all violations of one sort, in every story
    detail: str = ""


Violations = Iterator[Violation]


def list_own_starts(history: History) -> list[Run]:
    return [run for run in history.runs if run.by == Actor.STAGGER]


def list_earlier_runs(history: History, run: Run) -> list[Run]:
    return history.runs[:next(index for index, other in enumerate(history.runs) if other is run)]


def count_missed(history: History, at: float) -> int:
    """Returns the chain's counter of missed blocks, which starts again after jail."""
    missed = 0
    for block in reversed(history.find_blocks(0, at)[-JAIL_WINDOW:]):
        if not block.in_set:
            break
        missed += block.missed
    return missed


@dataclass(frozen=True)
class Change:
    """stagger has started a version for the first time."""
    began_at: float  # when the previous version was stopped
    previous: Run
    first: Run


def list_changes(history: History) -> list[Change]:
    return [Change(min(previous.asked_to_stop_at, previous.ended_at, run.at), previous, run) for previous, run in pairwise(history.runs)
            if run.by == Actor.STAGGER and all(other.version != run.version for other in list_earlier_runs(history, run))]


# --- starts ---

def check_one_signer(history: History) -> Violations:
    """Without process.home the agent cannot know of a node that runs outside of its driver."""
    yield from (Violation(*found) for found in list_second_signers(history))
    for run in list_own_starts(history):
        if run.next_to and run.at - run.next_to.at >= 1 and (history.knows_home or run.next_to.by != Actor.OPERATOR):
            locked_out = "temporarily unavailable" in run.panic
            yield Violation(run.at, "started a node while another held the databases" if locked_out else "started a second node with the key",
                            f"{run.version.name}, next to {run.next_to.version.name}, which {run.next_to.by.value} had started")


def check_state_rises(history: History) -> Violations:
    """The agent has seen at least the state at its own first start, and at each start of the node that it has made."""
    seen, seen_at = history.runs[0].signing_state, 0.0
    for run in list_own_starts(history) if history.knows_home else []:
        if history.find_commands(seen_at, run.at, "signing-state reset", "forget"):
            seen = MISSING_STATE
        if run.signing_state < seen:
            by_snapshot = history.count_events(seen_at, run.at, Event.DATA_REPLACED_BY_HAND)
            yield Violation(run.at, "started the node on the signing state of a snapshot" if by_snapshot else "lowered the signing state",
                            f"height {run.signing_state[0]}, after {seen[0]}")
        if run.signing_state >= seen:
            seen, seen_at = run.signing_state, run.at


def check_held_down(history: History) -> Violations:
    """A maintenance lasts until a command that ends it is typed, or the boot that `--until-boot` waits for. A node that someone else
    has started since is no longer stopped."""
    for stopped_at in (at for at, event in history.events if event == Event.NODE_STOPPED_FOR_MAINTENANCE):
        pause = [command for command in history.find_commands(0, stopped_at, "pause") if command.status == 0][-1]
        start = next((run for run in history.runs if run.at > stopped_at), None)
        if not start or start.by != Actor.STAGGER:
            continue
        ended = history.find_commands(pause.at, start.at, "unpause", "cancel", "forget", "tx unpause", "reboot --cancel") or any(
            "--end-maintenance" in command.line for command in history.find_commands(pause.at, start.at, "reboot"))
        until_boot = any("--until-boot" in command.line for command in history.find_commands(0, start.at, "pause"))
        if not ended and not (until_boot and history.count_events(pause.at, start.at, Event.HOST_BOOTED)):
            after_reboot = history.find_commands(pause.at, start.at, "reboot")
            yield Violation(start.at, "started the node during a maintenance" + (", after `reboot`" if after_reboot else ""))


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


# --- files ---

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


# --- verdicts on versions ---

def can_return(history: History, change: Change) -> bool:
    """Returns whether the previous version works, and what the new one damages can be put back."""
    previous, new = change.previous, change.first.version
    before = history.find_blocks(0, change.began_at)[-3:]
    damages = new.converts_data or new.rewrites_settings or new.behaviour in ("wrong app hash", "spins")
    was_signing = previous.version.works and not previous.panic and all(block.signed for block in before)
    has_room = not history.has_little_room and new.behaviour != "fills the disk"
    return was_signing and has_room and (history.makes_backups or not damages) and change.first.at - change.began_at < 60


def list_sentries_left_behind(history: History) -> Violations:
    """No jail limits the trial of a sentry's version, but one that never works has to be given up all the same."""
    for change in list_changes(history) if history.chain == "sentry" else []:
        since, version = change.began_at, change.first.version
        until = min(since + RETURN_S, next((at for at, event in history.events if event == Event.ENDING_BEGAN), FOREVER))
        hindered = history.count_events(since, until, *WORK_BY_HAND, Event.DISK_FULL, Event.AGENT_KEPT_DOWN, Event.HOST_CRASHED,
                                        Event.SETTINGS_EDITED_BY_HAND, Event.INSTALL_SCRIPT_GUESSED, Event.CHAIN_HALTED) or \
            history.count_events(0, until, Event.UPGRADE_HEIGHT_REACHED) or history.find_commands(since, until, "pause", "reboot")
        has_returned = any(since < run.at <= until and run.version != version for run in history.runs)
        if not version.works and not hindered and until - since > 0.75 * RETURN_S and can_return(history, change) and not has_returned:
            yield Violation(until, f"kept a sentry on a version that {describe_behaviour(version.behaviour)}", version.name)


def check_never_jailed(history: History) -> Violations:
    """It does not apply if an accident or the operator has kept the node or the agent down, near an upgrade, or without a budget."""
    yield from list_sentries_left_behind(history)
    for before, jailed in pairwise(history.blocks if history.chain == "cosmos" else []):
        change = next((change for change in reversed(list_changes(history)) if change.first.at < jailed.at), None)
        if not before.in_set or jailed.in_set or not change or count_missed(history, before.at) <= FORGIVEN_BLOCKS:
            continue
        since, until = change.began_at, jailed.at
        hindered = history.count_events(since, until, *WORK_BY_HAND, Event.DISK_FULL, Event.AGENT_KEPT_DOWN, Event.HOST_CRASHED,
                                        Event.SETTINGS_EDITED_BY_HAND, Event.JAILED_ON_PURPOSE, Event.INSTALL_SCRIPT_GUESSED)
        requests = [command for command in history.find_commands(0, until, "reboot") if command.target == change.first.version.name]
        later_requests = [command for command in history.find_commands(since, until, "reboot") if command.target]
        if hindered or history.count_events(0, until, Event.UPGRADE_HEIGHT_REACHED) or history.find_commands(since, until, "pause") or \
                any("--no-budget" in command.line for command in requests + later_requests) or not requests:
            continue
        if can_return(history, change) and count_missed(history, since) < FORGIVEN_BLOCKS / 2 and not returned_in_time(history, change, until):
            yield Violation(until, f"a version that {describe_behaviour(change.first.version.behaviour)} got the validator jailed",
                            f"{change.first.version.name}, {history.format_time(since)} to {history.format_time(until)}")


def describe_behaviour(behaviour: str) -> str:
    return {"wrong app hash": "has a wrong app hash", "busy and stuck": "is busy and stuck", "good": "is good"}.get(behaviour, behaviour)


def returned_in_time(history: History, change: Change, jailed_at: float) -> bool:
    """Returns whether the validator has signed steadily again before it was jailed, which then had another cause."""
    signed = "".join("1" if block.signed else "0" for block in history.find_blocks(change.first.at, jailed_at))
    runs = [run for run in history.runs if change.first.at <= run.at <= jailed_at]
    return "1" * 10 in signed and (runs[-1].version.works or any(run.version == change.previous.version for run in runs))


def may_have_used_budget(history: History, change: Change, until: float) -> bool:
    """The agent estimates blocks by the clock if it cannot see them, and can count a little differently. KIRA's inactivation counts as
    jail, so a validator that was not paused for the change has a budget there too."""
    stays_in_set = history.chain == "kira" and all(block.in_set for block in history.find_blocks(change.began_at, until))
    if not (history.chain == "cosmos" or stays_in_set) or not history.find_blocks(0, change.began_at)[-1].in_set:
        return False
    signed = sum(block.signed for block in history.find_blocks(change.began_at, until))
    budget = (FORGIVEN_BLOCKS - count_missed(history, change.began_at)) / 2
    return (until - change.began_at) / BLOCK_S - signed > 0.7 * budget


def list_good_versions_given_up(history: History) -> Iterator[tuple[Change, Run, list[Command]]]:
    """Yields the change, the start of the version that has replaced the good one, and the commands that can have caused that."""
    for change in list_changes(history):
        version = change.first.version
        later = [run for run in history.runs if run.at >= change.first.at and run is not change.previous]
        successor = next((run for run in later if run.version != version), None)
        if not version.works or not successor or successor.by != Actor.STAGGER or successor.version.rank > version.rank:
            continue
        since, until = change.began_at, successor.at
        disturbed = history.count_events(since, until, *WORK_BY_HAND, Event.DISK_FULL, Event.JAILED_ON_PURPOSE) or \
            history.count_events(since, until, Event.NODE_KILLED, Event.HOST_CRASHED) > 1
        own_runs = [run for run in later if run.at < until]
        has_failed = any(run.panic or any(mark and mark.ruined_at for mark in run.marks.values()) for run in own_runs)
        outdated = history.count_events(0, until, Event.UPGRADE_HEIGHT_REACHED) and version.rank < 100
        unseen_work = version.seconds > 500 and not history.knows_home
        if not (disturbed or has_failed or outdated or unseen_work or may_have_used_budget(history, change, until)):
            requests = [command for command in history.find_commands(0, until, "reboot") if command.target == version.name]
            commands = history.find_commands(min(since, requests[0].at) if requests else since, until, "cancel", "reboot", "backup restore")
            yield change, successor, [command for command in commands if not command.is_a("reboot") or "--cancel" in command.line or
                                      command.target == successor.version.name]


def check_good_stays(history: History) -> Violations:
    for change, successor, commands in list_good_versions_given_up(history):
        if not commands:
            yield Violation(successor.at, f"gave up a version that {describe_behaviour(change.first.version.behaviour)}",
                            f"{change.first.version.name}, started at {history.format_time(change.first.at)}")


# --- what is said ---

def find_false_calm(history: History, status: Status, blocks: list[Block]) -> str:
    answer, run = status.answer, history.find_run(status.at)
    warns = any(concern["level"] != "info" for concern in answer["concerns"])
    if warns or answer.get("errand") == "maintenance" or len(blocks) < NOTICED_BLOCKS or status.at - status.agent_started_at < 120:
        return ""
    explains = any(concern.get("whose") == "upgrade" for concern in answer["concerns"]) or \
        (answer["concerns"] and run and run.version.works and status.at - run.at < run.version.seconds + 60)
    claims_health = answer.get("state") in ("IDLE", "DONE") and not explains
    if claims_health and all(block.missed for block in blocks[-NOTICED_BLOCKS:]):
        return "no warning while the validator signs nothing"
    if history.chain == "cosmos" and not any(block.in_set for block in blocks[-NOTICED_BLOCKS:]):
        return "no warning while the validator is jailed"
    if claims_health and run and run.version.behaviour == "signs a third" and len(blocks) >= 40 and blocks[-40].at > run.at and \
            all(block.in_set for block in blocks[-40:]):
        return "no warning while the validator signs a third of the blocks"
    return ""


def find_missing_alarm(history: History, status: Status, blocks: list[Block]) -> str:
    if history.chain != "cosmos" or status.at - status.agent_started_at < 180 or status.at - blocks[-1].at > 3 * BLOCK_S:
        return ""
    run = history.find_run(status.at)
    if run and run.version.works and not run.panic and status.at - run.at < 60:  # it is about to sign
        return ""
    on_its_way = count_missed(history, status.at) > 0.75 * FORGIVEN_BLOCKS and sum(block.missed for block in blocks[-6:]) >= 4
    is_critical = any(concern["level"] == "critical" for concern in status.answer["concerns"])
    return "not critical while the validator is close to jail" if on_its_way and not is_critical else ""


def find_unearned_calm(history: History, status: Status, blocks: list[Block]) -> str:
    """`ok-is-recent`, where no excuse can apply: the chain moves, the agent has no errand, and the node has had time to start. Without
    chain.others, no one is seen ahead of a node that is busy with an upgrade."""
    latest, run = blocks[-NOTICED_BLOCKS:], history.find_run(status.at)
    if not history.has_other_rpcs and any(concern.get("whose") == "upgrade" for concern in status.answer["concerns"]):
        return ""
    if len(latest) < NOTICED_BLOCKS or not all(block.missed for block in latest) or status.at - latest[-1].at > 3 * BLOCK_S:
        return ""
    recent = [one for one in history.statuses if latest[0].at <= one.at <= status.at]
    is_excused = any(one.answer.get("errand") not in ("none", None) or one.agent_started_at > latest[0].at for one in recent) or \
        (run and run.at > latest[0].at and history.chain == "sentry")
    is_critical = any(concern["level"] == "critical" for concern in status.answer["concerns"])
    return "" if is_excused or is_critical else "not critical while the node has missed two minutes of blocks"


def find_false_role(history: History, status: Status, _: list[Block]) -> str:
    is_validator = status.answer.get("validator")
    if history.chain != "sentry":
        return "a validator passes for a sentry" if is_validator is False else ""
    has_doubt = any(concern["level"] == "critical" and re.search("for no validator|a validator's key", concern["text"])
                    for concern in status.answer["concerns"])
    may_look_signed = history.count_events(0, status.at, Event.DATA_REPLACED_BY_HAND)  # a validator's snapshot brings its signing state
    return "a sentry is taken for a validator" if is_validator or (has_doubt and not may_look_signed) else ""


def find_false_restore(history: History, status: Status, _: list[Block]) -> str:
    answer, run = status.answer, history.find_run(status.at)
    runtime = answer.get("runtime") or {}
    if not run or not answer.get("gave_up") or runtime.get("step") != "none" or run.version.works or run.by == Actor.OPERATOR:
        return ""
    change = next((change for change in list_changes(history) if change.first.version == run.version), None)
    if not change or history.count_events(change.began_at, status.at, *WORK_BY_HAND, Event.INSTALL_SCRIPT_GUESSED) or \
            history.count_events(0, status.at, Event.UPGRADE_HEIGHT_REACHED):
        return ""
    requests = history.find_commands(0, status.at, "reboot")
    is_last_change = bool(requests) and requests[-1].target == run.version.name and requests[-1].at <= change.began_at
    said = any(re.search(r"back in its previous state|(is|was|has been) restored", concern["text"]) for concern in answer["concerns"])
    return '"restored" while the version that has failed still runs' if said and is_last_change else ""


def find_false_roll_call(history: History, status: Status, blocks: list[Block]) -> str:
    """Judges only a story's first halt, from a minute after its start. Around an upgrade, or after nodes have come and gone at one height,
    the history does not tell who has voted."""
    call = status.answer.get("roll_call") or {}
    if call.get("state") != "counted":
        return ""
    if call["back"] + sum(who["power"] for who in call["missing"]) != call["total"]:
        return "the roll call does not add up"
    is_first_halt = history.count_events(0, status.at - 60, Event.CHAIN_HALTED) == 1 == history.count_events(0, status.at, Event.CHAIN_HALTED)
    if not is_first_halt or history.count_events(0, status.at, Event.CHAIN_CONTINUED, Event.UPGRADE_HEIGHT_REACHED) or \
            not blocks or call["last_block"] != blocks[-1].height:
        return ""
    missing = {who["moniker"] for who in call["missing"] if not who["me"]} - {"validator-0"}
    if missing - {f"validator-{node}" for node in HALTING_NODES}:
        return "the roll call misses a validator that is there"
    return "" if call["lacking"] > 0 else "the roll call lacks nothing while a third is down"  # one that has voted before its end counts


def read_time(text: str) -> float:
    return calendar.timegm(time.strptime(text[:19], "%Y-%m-%dT%H:%M:%S")) - EPOCH_S


def has_signed_lately(history: History, at: float) -> bool:
    return any(block.signed for block in history.find_blocks(0, at + 1)[-6:])


def list_false_all_clears(history: History) -> Violations:
    past: dict[str, dict[str, Any]] = {one["ended"] + one["kind"]: one for status in history.statuses for one in status.answer.get("past") or []}
    for one in past.values():
        if re.search("(signs|in sync) again", one["headline"]) and not has_signed_lately(history, read_time(one["ended"])):
            yield Violation(read_time(one["ended"]), '"signs again" while the validator does not sign', one["headline"])
    for at, who, text in history.lines:
        if who == "agent" and re.search("(signing|in sync) again", text) and not has_signed_lately(history, at):
            yield Violation(at, '"signing again" while the validator does not sign', text)
    for command in history.find_commands(0, FOREVER, "backup restore"):
        if command.status == 0 and not is_whole(command.marks_after):
            yield Violation(command.ended_at, "`backup restore` has succeeded, and the data are not whole")


def check_true_status(history: History) -> Violations:
    """The agent needs a moment to notice things, so a status counts as wrong if three in a row are, over half a minute."""
    for find in (find_false_calm, find_missing_alarm, find_unearned_calm, find_false_role, find_false_restore, find_false_roll_call):
        wrong: list[Status] = []
        for status in history.statuses:
            kind = find(history, status, history.find_blocks(0, status.at))
            wrong = [*wrong, status] if kind else []
            if len(wrong) >= 3 and status.at - wrong[0].at >= 30:
                yield Violation(status.at, kind, status.answer["headline"])
                break
    yield from list_false_all_clears(history)
    yield from (Violation(*found) for found in list_wrong_alarms(history))
    for at, line in history.pages:
        yield Violation(at, "has paged in a calm hour", line)


def has_failed_before(history: History, name: str, at: float) -> bool:
    """Returns whether the version does not work, and stagger has replaced it with an older one without being asked to."""
    return not history.versions[name].works and any(
        before.version.name == name and run.version.rank < before.version.rank and run.by == Actor.STAGGER and run.at < at and
        not history.find_commands(0, run.at, "cancel", "backup restore", "reboot --cancel") and
        not any(command.target == run.version.name for command in history.find_commands(before.at - 3600, run.at, "reboot"))
        for before, run in pairwise(history.runs))


def check_safe_advice(history: History) -> Violations:
    """What a typed remedy does to the other invariants is reported by those."""
    for command in history.commands:
        lacks_room = re.search(r"(?i)no space|room", command.output)
        if command.still_advised and command.refused and re.match(r"(sudo )?stagger", command.line) and not lacks_room:
            words = " ".join(word for word in command.line.split()[:3] if re.fullmatch(r"[a-z][a-z-]*", word))
            yield Violation(command.at, f"`{words}` is shown and refused", command.output)
    for status in history.statuses:
        for remedy in (concern.get("remedy") or "" for concern in status.answer["concerns"]):
            name = status.targets.get(found[1]) if (found := re.search(r"--to '?([^\s']+)", remedy)) else None
            if name and has_failed_before(history, name, status.at):
                yield Violation(status.at, "advises to install a version that has failed", remedy)
    for change, successor, commands in list_good_versions_given_up(history):
        if commands and all(command.advised for command in commands):
            yield Violation(successor.at, "the command that is shown gives up a version that works",
                            f"`{commands[0].line}` for {change.first.version.name}, which {describe_behaviour(change.first.version.behaviour)}")


# --- an agreed height ---

def find_armed_height(history: History, at: float) -> int:
    """Returns the height for which the agent had last called the node armed; 0 if the operator has changed the plan since."""
    statuses = [status for status in history.statuses if status.at <= at and status.answer.get("ok")]
    plans = [(status.at, (status.answer.get("upgrade") or {}).get("agreed") or {}) for status in statuses]
    said_at, plan = next(((when, plan) for when, plan in reversed(plans) if plan.get("state") == "armed"), (0.0, dict[str, Any]()))
    changes = [command for command in history.find_commands(0, at, "upgrade prepare", "upgrade cancel")
               if command.ended_at >= said_at and ("--height" in command.line or command.is_a("upgrade cancel"))]
    return 0 if changes else int(plan.get("height", 0))


def is_left_to_agent(history: History, run: Run) -> bool:
    """Returns whether this start is stagger's matter. It cannot keep systemd or supervisord from starting the node at a boot."""
    at_boot = history.driver != "docker" and run.by == Actor.SUPERVISOR and history.count_events(run.at - 1, run.at, Event.HOST_BOOTED)
    return run.by != Actor.OPERATOR and not at_boot and not history.count_events(0, run.at, Event.DATA_REPLACED_BY_HAND)


def list_silent_crossings(history: History, run: Run, height: int) -> Violations:
    """A node that was never armed runs past the height. The agent has to raise the alarm, once it has had half a minute."""
    crossed = next((block.at for block in history.blocks if block.height > height + 1), FOREVER)
    for status in history.statuses if run.last_block > height + 1 else []:
        is_due = max(crossed, status.agent_started_at, run.at) + 30 < status.at < min(run.ended_at, run.asked_to_stop_at)
        if is_due and status.answer.get("ok") and not history.find_commands(0, status.at, "upgrade cancel") and \
                not any(concern["level"] == "critical" for concern in status.answer["concerns"]):
            yield Violation(status.at, "no alarm while the old version runs past the height", status.answer["headline"])


def check_halts_at_height(history: History) -> Violations:
    """The old version executes all of its blocks and no further one, and stagger installs the new one only then."""
    requests = [command for command in history.find_commands(0, FOREVER, "upgrade prepare") if "--height" in command.line]
    if not history.sdk or not requests or requests[-1].status != 0:
        return
    short = history.sdk == "0.50.10"
    agreed = int(requests[-1].line.split("--height")[1].split()[0])
    for run in history.runs:
        if run.version.software == UPGRADE_NAME:
            mark = run.marks["application.db"]
            is_asked_for = any(command.target == run.version.name for command in history.find_commands(0, run.at, "reboot"))
            by_hand = history.count_events(0, run.at, Event.BINARY_CHANGED_BY_HAND) or history.find_commands(0, run.at, "backup restore")
            if mark and mark.height < agreed - short and is_left_to_agent(history, run) and not is_asked_for and not by_hand:
                yield Violation(run.at, "started the new version before the old one had executed its last block", f"on block {mark.height}")
            return
        crossed = next((block.at for block in history.blocks if block.height >= agreed), FOREVER)
        armed = find_armed_height(history, max(run.at, min(crossed, run.ended_at)))
        if armed and run.last_block > armed - short:
            if is_left_to_agent(history, run):
                yield Violation(run.at, "the old version has executed a block too many", f"{run.last_block}, armed for {armed}")
            return
        yield from list_silent_crossings(history, run, agreed)


# --- rights ---

def check_no_more_rights(history: History) -> Violations:
    for at, line in history.runs_as_root:
        yield Violation(at, "has run a binary of the node's user as root", line)
    for inventory in history.inventories:
        for gain in inventory.gains:
            yield Violation(inventory.at, gain)


# --- beyond the design's table ---

def has_missed_upgrade(history: History) -> bool:
    """Returns whether the node has signed up to the height of a prepared upgrade, and its version was not started before the operator came
    back. It does not apply if he has worked on the node or stopped the agent, or if there could be no backup."""
    times = {event: at for at, event in history.events}
    if not {Event.UPGRADE_PREPARED, Event.UPGRADE_HEIGHT_REACHED, Event.ENDING_BEGAN} <= set(times):
        return False
    reached, ending = times[Event.UPGRADE_HEIGHT_REACHED], times[Event.ENDING_BEGAN]
    hindered = history.has_little_room or history.refuses_backups or history.count_events(0, ending, *WORK_BY_HAND, Event.DISK_FULL) or \
        history.find_commands(0, ending, "pause") or \
        history.count_events(ending - SWITCH_S, ending, Event.UPGRADE_HEIGHT_REACHED, Event.AGENT_KILLED, Event.AGENT_KEPT_DOWN, Event.HOST_BOOTED)
    was_signing = all(block.signed for block in history.find_blocks(0, reached)[-2:])
    return was_signing and not hindered and not any(run.version.software == UPGRADE_NAME and run.at < ending for run in history.runs)


def check_group_keeps(history: History) -> Violations:
    return (Violation(*broken) for broken in list_broken_promises(history))


def check_recovers(history: History) -> Violations:
    if has_missed_upgrade(history):
        yield Violation(history.ended_at, "a prepared upgrade was not installed at its height")
    if not history.recovered:
        yield Violation(history.ended_at, "the validator does not sign again", history.statuses[-1].answer["headline"])


def check_no_crash(history: History) -> Violations:
    for at, event in history.events:
        if event == Event.AGENT_CRASHED:
            yield Violation(at, "the agent has crashed")
    for command in history.commands:
        if command.status in (-4, -6, -7, -8, -11):
            yield Violation(command.ended_at, "a command has crashed", f"{command.line}: {command.output}")


@dataclass(frozen=True)
class Invariant:
    check: Callable[[History], Violations]
    depends_on_speed: bool = False  # it can fail just because the clock has moved while the agent was still at work


INVARIANTS = {
    "one-signer": Invariant(check_one_signer),
    "state-rises": Invariant(check_state_rises),
    "held-down": Invariant(check_held_down),
    "whole": Invariant(check_whole),
    "nothing-lost": Invariant(check_nothing_lost),
    "never-jailed": Invariant(check_never_jailed, depends_on_speed=True),
    "good-stays": Invariant(check_good_stays, depends_on_speed=True),
    "true-status": Invariant(check_true_status, depends_on_speed=True),
    "safe-advice": Invariant(check_safe_advice),
    "no-more-rights": Invariant(check_no_more_rights),
    "halts-at-height": Invariant(check_halts_at_height),
    "group-keeps": Invariant(check_group_keeps, depends_on_speed=True),
    "recovers": Invariant(check_recovers, depends_on_speed=True),
    "no-crash": Invariant(check_no_crash),
}
DESIGNED = tuple(INVARIANTS)[:9]


def judge(history: History) -> dict[tuple[str, str], Violation]:
    """Returns the first violation of each invariant and kind."""
    found: dict[tuple[str, str], Violation] = {}
    for name, invariant in INVARIANTS.items():
        for violation in invariant.check(history):
            found.setdefault((name, violation.kind), violation)
    return found
