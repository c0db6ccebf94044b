"""The circumstances behind those excuses of excuses.py that take more than a line."""

from dataclasses import dataclass

from ..history import (
    FOREVER,
    MISSING_STATE,
    Actor,
    Command,
    Event,
    History,
    Inventory,
    Run,
)
from ..network import BLOCK_S, JAIL_WINDOW, UPGRADE_NAME
from . import planned
from .facts import (
    FORGIVEN_BLOCKS,
    SILENCE_S,
    Change,
    count_missed,
    find_event,
    list_changes,
    list_proxy_failures,
    list_troubles,
    overlaps,
)
from .planned import SETTLED_BLOCKS

DUE_S = 20  # from a plan's time until KIRA has halted
FINAL_BLOCKS = 70  # after a halt, by which an attempt is final and the agent knows it
UPGRADE_STEP_S = 30 * 60  # for which a step of an upgrade counts as progress
LATE_BLOCKS = 3  # by which a chain can fall behind its pace in a slow round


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
        return self.history.find_latest_run(at)

    def count_signed(self, since: float, until: float) -> int:
        return sum(block.signed for block in self.history.find_blocks(since, until))

    @property
    def change(self) -> Change:
        return next(change for change in list_changes(self.history) if change.first is self.run)


# --- what the operator has asked for ---


def is_in_maintenance(case: Case) -> bool:
    return planned.has_maintenance(case.history, case.since, case.until)


def is_held(case: Case) -> bool:
    released_at = max(
        (
            command.at
            for command in case.history.find_commands(0, case.since, "unhold")
            if command.status == 0
        ),
        default=0,
    )
    return bool(case.history.find_commands(released_at, case.until, "hold"))


def has_waived_budget(case: Case) -> bool:
    return any(
        "--no-budget" in command.line
        and (command.at >= case.since or command.target == case.change.first.version.name)
        for command in case.history.find_commands(0, case.until, "reboot")
        if command.target
    )


# --- planned work ---


def is_within_turn(case: Case) -> bool:
    """Work explains silence only if the node worked when it was stopped. Its time counts from that
    stop. A maintenance also explains a node that is down while a spare signs."""
    in_maintenance = is_in_maintenance(case)
    if in_maintenance and case.history.shifts and case.count_signed(case.since, case.until):
        return True
    begins = planned.list_beginnings(case.history, case.until)
    if not begins:
        return False
    is_over = not in_maintenance and case.count_signed(max(begins), case.until) >= SETTLED_BLOCKS
    end = planned.find_end_of_work(case.history, max(begins), case.until)
    return not is_over and case.until < end + SILENCE_S


# --- the start gate ---


def is_state_lowered(history: History, inventory: Inventory) -> bool:
    """Compares it only with earlier states, and of those only with the ones since the validator's
    last few signatures, because a new chain can begin at a lower height."""
    signed = [block.at for block in history.find_blocks(0, inventory.at) if block.signed]
    since = min(signed[-SETTLED_BLOCKS:], default=0)
    earlier = [one.signing_state for one in history.inventories if since <= one.at < inventory.at]
    return inventory.signing_state < max(earlier, default=MISSING_STATE)


def is_start_gated(case: Case) -> bool:
    history = case.history
    present = [one for one in history.inventories if case.since - 20 <= one.at <= case.until + 20]
    restores = history.find_commands(0, case.until, "backup restore", "backup abandon")
    latest = case.find_latest_run(case.since)
    return (
        any(is_state_lowered(history, one) or not one.live_data_whole for one in present)
        or bool(restores and restores[-1].status != 0)
        or (
            latest.by == Actor.OPERATOR
            and history.count_events(
                max(latest.at - 20, history.began_at), case.until, Event.NODE_STOPPED_BY_HAND
            )
            > 0
        )
    )


# --- upgrades ---


def find_latest_halt(case: Case) -> float:
    return max(
        (
            at
            for at, event in case.history.events
            if event == Event.UPGRADE_HEIGHT_REACHED and at <= case.until + DUE_S
        ),
        default=FOREVER,
    )


def is_in_ladder(case: Case) -> bool:
    """A host that has not followed the halt stays in it."""
    halted_at = find_latest_halt(case)
    has_followed = any(
        run.at > halted_at for run in case.history.runs if run.serves_at < case.since
    )
    return (
        case.history.chain in ("kira", "sentry")
        and halted_at < FOREVER
        and (
            len(case.history.find_blocks(halted_at, case.since)) < FINAL_BLOCKS or not has_followed
        )
    )


def is_outdated(case: Case) -> bool:
    history = case.history
    return (
        case.find_latest_run(case.since).version.software != UPGRADE_NAME
        and history.chain != "kira"
        and find_event(history, Event.UPGRADE_HEIGHT_REACHED)
        <= case.until + 2 * BLOCK_S
        < find_event(history, Event.UPGRADE_SKIPPED)
    )


def is_upgrading_unseen(case: Case) -> bool:
    run, halted_at = case.history.find_run(case.until), find_latest_halt(case)
    can_ask = case.history.has_other_rpcs or (run and run.serves_at < case.until - SILENCE_S)
    return (
        halted_at < FOREVER
        and not can_ask
        and case.count_signed(halted_at, case.until) < SETTLED_BLOCKS
        and case.until - case.find_latest_run(case.until).at < UPGRADE_STEP_S
    )


def has_ended_era(case: Case) -> bool:
    return (
        find_event(case.history, Event.UPGRADE_HEIGHT_REACHED) <= case.until
        and case.change.previous.version.software != UPGRADE_NAME
    )


# --- trials ---


def has_no_way_back(case: Case) -> bool:
    previous, new = case.change.previous, case.change.first.version
    damages = (
        new.converts_data or new.rewrites_settings or new.behaviour in ("wrong app hash", "spins")
    )
    was_signing = (
        previous.version.works
        and not previous.panic
        and all(block.signed for block in case.history.find_blocks(0, case.since)[-3:])
    )
    return not was_signing or (damages and not case.history.makes_backups)


def is_pace_unknown(case: Case) -> bool:
    """Returns whether nothing could tell a slow chain from a slow node: there is no other node, and
    either the agent sees no signing state, or the chain has fallen behind its usual pace."""
    blocks = len(case.history.find_blocks(case.since, case.until))
    has_slowed = (case.until - case.since) / BLOCK_S - blocks >= LATE_BLOCKS
    return not case.history.has_other_rpcs and (has_slowed or not case.history.knows_home)


def may_have_used_budget(case: Case) -> bool:
    """KIRA's inactivation counts as jail, so a validator that was not paused for the change has a
    budget there too. A version that replaces a bad one, which cannot have passed its trial, gets
    only what that has left."""
    history, began_at, until = case.history, case.since, case.until
    earlier = next(
        (one for one in list_changes(history) if one.first.version == case.change.previous.version),
        None,
    )
    if earlier and not earlier.first.version.works:
        entered_at = max(
            [
                earlier.began_at,
                *(
                    block.at + BLOCK_S
                    for block in history.find_blocks(earlier.began_at, until)
                    if not block.in_set
                ),
            ]
        )
        began_at = min(entered_at, began_at)
    stays_in_set = history.chain == "kira" and all(
        block.in_set for block in history.find_blocks(began_at, until)
    )
    if (
        not (history.chain == "cosmos" or stays_in_set)
        or not history.find_blocks(0, began_at)[-1].in_set
    ):
        return False
    budget = (FORGIVEN_BLOCKS - count_missed(history, began_at)) / 2
    signed = case.count_signed(began_at, until)
    if overlaps(list_proxy_failures(history), began_at, until) and is_pace_unknown(case):
        signed = 0
    return (until - began_at) / BLOCK_S - signed > 0.7 * budget


def has_failed_by_accident(case: Case) -> bool:
    history, version = case.history, case.change.first.version
    own_runs = [
        run for run in history.runs if run.version == version and case.since <= run.at < case.until
    ]
    return (
        history.count_events(case.since, case.until, Event.NODE_KILLED) > 1
        or any(
            run.panic or any(mark and mark.ruined_at for mark in run.marks.values())
            for run in own_runs
        )
        or any(
            case.since <= loss.at <= case.until and f"/{version.name}/" in loss.path
            for loss in history.losses
        )
    )


def has_missed_blocks_lately(case: Case) -> bool:
    history = case.history
    return history.chain == "cosmos" and not all(
        block.signed
        for block in history.find_blocks(case.since - JAIL_WINDOW * BLOCK_S, case.until)
    )


def has_situation_changed(case: Case) -> bool:
    history = case.history
    changes = [at for run in history.runs for at in (run.at, run.serves_at, run.ended_at)]
    periods = history.agent_runs + list_troubles(history)
    changes += [at for period in periods for at in (period.since, period.until)]
    changes += [at for at, _ in history.events] + [block.at for block in history.blocks]
    return any(case.since <= at <= case.until for at in changes)
