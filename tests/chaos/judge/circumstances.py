"""The circumstances behind those excuses of excuses.py that take more than a line."""
import re
from dataclasses import dataclass
from itertools import pairwise

from ..history import (
    FOREVER,
    MISSING_STATE,
    Actor,
    Command,
    Event,
    History,
    Run,
)
from ..network import BLOCK_S, JAIL_WINDOW, UPGRADE_NAME
from .facts import (
    FORGIVEN_BLOCKS,
    SILENCE_S,
    Change,
    count_missed,
    find_event,
    list_changes,
)

DUE_S = 20  # from a plan's time until KIRA has halted
FINAL_BLOCKS = 70  # after a halt, by which an attempt is final and the agent knows it
SETTLED_BLOCKS = 10  # that a validator has signed, by which its turn is over
UPGRADE_STEP_S = 30 * 60  # for which a step of an upgrade counts as progress
UNITS_S = {"s": 1, "m": 60, "h": 3600}


@dataclass(frozen=True)
class Case:
    history: History  # without anything that the agent has said
    since: float
    until: float
    run: Run | None  # that the violation is about

    def has_event(self, *kinds: Event) -> bool:
        return self.history.count_events(self.since, self.until, *kinds) > 0

    def find_commands(self, *starts: str) -> list[Command]:
        return self.history.find_commands(self.since, self.until, *starts)

    def find_latest_run(self, at: float) -> Run:
        return next((run for run in reversed(self.history.runs) if run.at <= at), self.history.runs[0])

    def count_signed(self, since: float, until: float) -> int:
        return sum(block.signed for block in self.history.find_blocks(since, until))

    @property
    def change(self) -> Change:
        return next(change for change in list_changes(self.history) if change.first is self.run)


# --- what the operator has asked for ---

def find_stop_for_maintenance(history: History, pause: Command) -> float:
    """Returns when the node was stopped for this `pause`, or the command's own time if it was not. A stop after further work belongs to that."""
    further_work = [command.at for command in history.find_commands(pause.at, FOREVER, "reboot", "rollback")]
    further_work += [at for at, event in history.events if event == Event.UPGRADE_HEIGHT_REACHED and at > pause.at]
    stops = [run.asked_to_stop_at for run in history.runs if pause.at <= run.asked_to_stop_at < min(further_work, default=FOREVER)]
    return min(stops, default=pause.at)


def find_end_of_maintenance(case: Case, pause: Command) -> float:
    """`cancel` and a start by someone else end it only in some states, so they count once the validator has signed steadily again.
    A start while the request still waits for its turn ends nothing."""
    history, stopped_at = case.history, find_stop_for_maintenance(case.history, pause)
    ends = [command.ended_at for command in history.find_commands(pause.at, FOREVER, "unpause", "reboot")
            if command.status == 0 and (command.is_a("unpause") or "--end-maintenance" in command.line)]
    if "--until-boot" in pause.line:
        ends += [at for at, event in history.events if event == Event.HOST_BOOTED and at > pause.at]
    doubts = [command.at for command in history.find_commands(pause.at, FOREVER, "cancel", "forget", "tx unpause", "reboot --cancel")]
    for at in doubts + [run.at for run in history.runs if run.at > stopped_at]:
        ends += [block.at for block in history.find_blocks(at, FOREVER) if block.signed][SETTLED_BLOCKS:][:1]
    return min(ends, default=FOREVER)


def is_in_maintenance(case: Case) -> bool:
    return any(case.since <= find_end_of_maintenance(case, pause) for pause in case.history.find_commands(0, case.until, "pause"))


def is_held(case: Case) -> bool:
    released_at = max((command.at for command in case.history.find_commands(0, case.since, "unhold") if command.status == 0), default=0)
    return bool(case.history.find_commands(released_at, case.until, "hold"))


def has_waived_budget(case: Case) -> bool:
    return any("--no-budget" in command.line and (command.at >= case.since or command.target == case.change.first.version.name)
               for command in case.history.find_commands(0, case.until, "reboot") if command.target)


def find_expected_time(case: Case) -> float:
    typed = [re.search(r"--expected (\d+)([smh])", command.line) for command in case.history.find_commands(0, case.until, "reboot", "pause")]
    return max((int(found[1]) * UNITS_S[found[2]] if found else case.history.expected_s for found in typed), default=case.history.expected_s)


def list_begins_without_stop(case: Case) -> list[float]:
    """Returns when a maintenance has begun whose node has died while it waited for its turn. An agent that was away begins it on its return."""
    history, run = case.history, case.find_latest_run(case.until)
    pauses = history.find_commands(0, run.ended_at, "pause")
    if not pauses or run.ended_at > case.until or any(pauses[-1].at <= one.asked_to_stop_at <= case.until for one in history.runs):
        return []
    return [max(run.ended_at, period.since) for period in history.agent_runs if period.until > run.ended_at + 1 and period.since <= case.until][:1]


def is_within_turn(case: Case) -> bool:
    """Each stop, each start that belongs to a request, and each `pause` or `unpause` begins the expected time again."""
    history, in_maintenance = case.history, is_in_maintenance(case)
    moments = [command.at for command in history.find_commands(0, case.until, "pause", "unpause")]
    moments += [at for run in history.runs if (at := run.asked_to_stop_at) <= case.until and
                (in_maintenance or not history.count_events(at - 1, at, Event.NODE_STOPPED_BY_HAND))]
    moments += list_begins_without_stop(case) if in_maintenance else []
    moments += [run.at for before, run in pairwise(history.runs) if run.at <= case.until and
                (before.asked_to_stop_at < FOREVER or before.version != run.version or history.find_commands(before.at, run.at, "reboot", "unpause"))]
    if not moments or (not in_maintenance and case.count_signed(max(moments), case.until) >= SETTLED_BLOCKS):
        return False
    return case.until < max(moments) + find_expected_time(case) + SILENCE_S


# --- the start gate ---

def is_start_gated(case: Case) -> bool:
    history = case.history
    states = [one.signing_state for one in history.inventories if one.at < case.since]
    present = [one for one in history.inventories if case.since - 20 <= one.at <= case.until + 20]
    restores = history.find_commands(0, case.until, "backup restore", "backup abandon")
    latest = case.find_latest_run(case.since)
    return any(one.signing_state < max(states, default=MISSING_STATE) or not one.live_data_whole for one in present) or \
        bool(restores and restores[-1].status != 0) or \
        (latest.by == Actor.OPERATOR and history.count_events(max(latest.at - 20, history.began_at), case.until, Event.NODE_STOPPED_BY_HAND) > 0)


# --- upgrades ---

def find_latest_halt(case: Case) -> float:
    return max((at for at, event in case.history.events if event == Event.UPGRADE_HEIGHT_REACHED and at <= case.until + DUE_S), default=FOREVER)


def is_in_ladder(case: Case) -> bool:
    """A host that has not followed the halt stays in it."""
    halted_at = find_latest_halt(case)
    has_followed = any(run.at > halted_at for run in case.history.runs if run.serves_at < case.since)
    return case.history.chain in ("kira", "sentry") and halted_at < FOREVER and \
        (len(case.history.find_blocks(halted_at, case.since)) < FINAL_BLOCKS or not has_followed)


def is_outdated(case: Case) -> bool:
    history = case.history
    return case.find_latest_run(case.since).version.software != UPGRADE_NAME and history.chain != "kira" and \
        find_event(history, Event.UPGRADE_HEIGHT_REACHED) <= case.until + 2 * BLOCK_S < find_event(history, Event.UPGRADE_SKIPPED)


def is_upgrading_unseen(case: Case) -> bool:
    run, halted_at = case.history.find_run(case.until), find_latest_halt(case)
    can_ask = case.history.has_other_rpcs or (run and run.serves_at < case.until - SILENCE_S)
    return halted_at < FOREVER and not can_ask and case.count_signed(halted_at, case.until) < SETTLED_BLOCKS and \
        case.until - case.find_latest_run(case.until).at < UPGRADE_STEP_S


def has_ended_era(case: Case) -> bool:
    return find_event(case.history, Event.UPGRADE_HEIGHT_REACHED) <= case.until and case.change.previous.version.software != UPGRADE_NAME


def is_end_of_halt_unseen(case: Case) -> bool:
    history = case.history
    is_halted = history.count_events(0, case.since, Event.CHAIN_HALTED) > history.count_events(0, case.since, Event.CHAIN_CONTINUED)
    return is_halted and not history.has_other_rpcs and case.change.first.version.behaviour == "spins"


# --- trials ---

def has_no_way_back(case: Case) -> bool:
    previous, new = case.change.previous, case.change.first.version
    damages = new.converts_data or new.rewrites_settings or new.behaviour in ("wrong app hash", "spins")
    was_signing = previous.version.works and not previous.panic and all(block.signed for block in case.history.find_blocks(0, case.since)[-3:])
    return not was_signing or new.behaviour == "fills the disk" or (damages and not case.history.makes_backups)


def may_have_used_budget(case: Case) -> bool:
    """KIRA's inactivation counts as jail, so a validator that was not paused for the change has a budget there too. A version that
    replaces a bad one, which cannot have passed its trial, gets only what that has left."""
    history, began_at, until = case.history, case.since, case.until
    earlier = next((one for one in list_changes(history) if one.first.version == case.change.previous.version), None)
    if earlier and not earlier.first.version.works:
        entered_at = max([earlier.began_at, *(block.at + BLOCK_S for block in history.find_blocks(earlier.began_at, until) if not block.in_set)])
        began_at = min(entered_at, began_at)
    stays_in_set = history.chain == "kira" and all(block.in_set for block in history.find_blocks(began_at, until))
    if not (history.chain == "cosmos" or stays_in_set) or not history.find_blocks(0, began_at)[-1].in_set:
        return False
    budget = (FORGIVEN_BLOCKS - count_missed(history, began_at)) / 2
    return (until - began_at) / BLOCK_S - case.count_signed(began_at, until) > 0.7 * budget


def has_failed_by_accident(case: Case) -> bool:
    history, version = case.history, case.change.first.version
    own_runs = [run for run in history.runs if run.version == version and case.since <= run.at < case.until]
    return history.count_events(case.since, case.until, Event.NODE_KILLED) > 1 or \
        any(run.panic or any(mark and mark.ruined_at for mark in run.marks.values()) for run in own_runs) or \
        any(case.since <= loss.at <= case.until and f"/{version.name}/" in loss.path for loss in history.losses)


def has_missed_blocks_lately(case: Case) -> bool:
    history = case.history
    return history.chain == "cosmos" and not all(block.signed for block in history.find_blocks(case.since - JAIL_WINDOW * BLOCK_S, case.until))


def has_situation_changed(case: Case) -> bool:
    history = case.history
    changes = [at for run in history.runs for at in (run.at, run.serves_at, run.ended_at)]
    changes += [at for period in history.agent_runs for at in (period.since, period.until)]
    changes += [at for at, _ in history.events] + [block.at for block in history.blocks]
    return any(case.since <= at <= case.until for at in changes)
