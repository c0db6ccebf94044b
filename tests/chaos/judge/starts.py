"""Judges when stagger starts the node: `one-signer`, `state-rises` and `held-down`."""
from ..history import MISSING_STATE, Actor, Event, History
from .facts import Violation, Violations, list_own_starts
from .spare import list_second_signers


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
