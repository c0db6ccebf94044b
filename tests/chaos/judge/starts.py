"""Judges when stagger starts the node: `one-signer`, `state-rises` and `held-down`."""

from ..history import FOREVER, MISSING_STATE, Actor, Event, History, SigningState
from .circumstances import DUE_S
from .excuses import excuse
from .facts import Violation, Violations, list_own_starts, measure_absence
from .key import is_barrable_boot, list_boots_next_to_spare, list_starts_next_to_spare
from .witness import list_pauses_without_witness, list_starts_without_evidence

NOTICED_S = 60  # within which an agent has looked at the RPC and at the signing state


def check_one_signer(history: History) -> Violations:
    """Two starts within a second cannot know of each other. Without process.home, only its RPC
    shows a node that runs outside of the driver."""
    yield from list_starts_next_to_spare(history)
    yield from list_pauses_without_witness(history)
    yield from list_starts_without_evidence(history)
    yield from list_boots_next_to_spare(history)
    for run in list_own_starts(history):
        if run.next_to and run.at - run.next_to.at >= 1:
            is_silent = (
                run.next_to.by == Actor.OPERATOR and run.next_to.serves_at >= run.at - NOTICED_S
            )
            locked_out = "temporarily unavailable" in run.panic
            yield Violation(
                run.at,
                "started a node while another held the databases"
                if locked_out
                else "started a second node with the key",
                f"{run.version.name}, next to {run.next_to.version.name}, "
                f"which {run.next_to.by.value} had started",
                excuse(history, run.at, run.at, "no-home") if is_silent else (),
            )


def find_watched_state(history: History, since: float, until: float) -> SigningState:
    """Returns the highest signing state of this time, after which the agent and the node have both
    run for a minute."""
    watched = [
        one
        for one in history.inventories
        if since <= one.at < until - NOTICED_S
        and (run := history.find_run(one.at))
        and run.ended_at > one.at + NOTICED_S
        and not measure_absence(history, one.at, one.at + NOTICED_S)
    ]
    return max((one.signing_state for one in watched), default=MISSING_STATE)


def check_state_rises(history: History) -> Violations:
    """The agent has seen at least the state at its own first start, at each start of the node that
    it has made, and what it has watched in between. A remote signer keeps the state itself."""
    if history.has_remote_signer:
        return
    seen, seen_at = history.runs[0].signing_state, 0.0
    for run in list_own_starts(history):
        seen = max(seen, find_watched_state(history, seen_at, run.at))
        if history.find_commands(seen_at, run.at, "signing-state reset", "forget"):
            seen = MISSING_STATE
        if run.signing_state < seen:
            by_snapshot = history.count_events(seen_at, run.at, Event.DATA_REPLACED_BY_HAND)
            yield Violation(
                run.at,
                "started the node on the signing state of a snapshot"
                if by_snapshot
                else "lowered the signing state",
                f"height {run.signing_state[0]}, after {seen[0]}",
                excuse(history, seen_at, run.at, "no-home"),
            )
        if run.signing_state >= seen:
            seen, seen_at = run.signing_state, run.at


def check_held_down(history: History) -> Violations:
    """A maintenance lasts until a command that ends it is typed, or the boot that `--until-boot`
    waits for. A node that someone else has started since is no longer stopped, and `upgrade go`
    lends it to an upgrade that is due. If the agent has stopped the node, a boot must not start it
    either."""
    for stopped_at in (
        at for at, event in history.events if event == Event.NODE_STOPPED_FOR_MAINTENANCE
    ):
        pause = [
            command
            for command in history.find_commands(0, stopped_at, "pause")
            if command.status == 0
        ][-1]
        start = next((run for run in history.runs if run.at > stopped_at), None)
        if not start or start.by in (Actor.OPERATOR, Actor.OLD_UNIT):
            continue
        ended = history.find_commands(
            pause.at, start.at, "unpause", "cancel", "forget", "tx unpause", "reboot --cancel"
        ) or any(
            "--end-maintenance" in command.line
            for command in history.find_commands(pause.at, start.at, "reboot")
        )
        due_at = (
            max(
                (
                    at
                    for at, event in history.events
                    if event == Event.UPGRADE_HEIGHT_REACHED and at < start.at
                ),
                default=FOREVER,
            )
            - DUE_S
        )
        if history.chain == "kira" and history.find_commands(
            max(pause.at, due_at), start.at, "upgrade go", "upgrade retry"
        ):
            continue
        booted_at = max(
            (at for at, event in history.events if event == Event.HOST_BOOTED and at < pause.at),
            default=0,
        )
        until_boot = any(
            "--until-boot" in command.line
            for command in history.find_commands(booted_at, stopped_at, "pause")
        )
        if start.by == Actor.SUPERVISOR:
            has_agent_stopped = history.chain == "cosmos" or "--stop" in pause.line
            if has_agent_stopped and is_barrable_boot(history, start) and not (ended or until_boot):
                yield Violation(
                    start.at,
                    "a boot has started the node during a maintenance",
                    excuses=excuse(history, 0, start.at, "disk-full"),
                )
        elif not ended and not (
            until_boot and history.count_events(pause.at, start.at, Event.HOST_BOOTED)
        ):
            after_reboot = history.find_commands(pause.at, start.at, "reboot")
            yield Violation(
                start.at,
                "started the node during a maintenance"
                + (", after `reboot`" if after_reboot else ""),
            )
