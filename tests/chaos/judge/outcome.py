"""Judges how a story ends: `recovers`, `replays` and `no-crash`."""

from ..history import Event, History
from ..network import UPGRADE_NAME
from .excuses import excuse
from .facts import Violation, Violations, is_shutting_down

# after an upgrade's height or the last kill, by which the agent has started the new version
SWITCH_S = 200


def list_missed_upgrades(history: History) -> Violations:
    """Yields a prepared upgrade up to whose height the node has signed, and whose version was not
    started before the operator came back."""
    times = {event: at for at, event in history.events}
    if not {Event.UPGRADE_PREPARED, Event.UPGRADE_HEIGHT_REACHED, Event.ENDING_BEGAN} <= set(times):
        return
    reached, ending = times[Event.UPGRADE_HEIGHT_REACHED], times[Event.ENDING_BEGAN]
    is_due = reached < ending - SWITCH_S and all(
        block.signed for block in history.find_blocks(0, reached)[-2:]
    )
    is_due &= not is_shutting_down(history, ending - SWITCH_S)
    if is_due and not any(
        run.version.software == UPGRADE_NAME and run.at < ending for run in history.runs
    ):
        yield Violation(
            history.ended_at,
            "a prepared upgrade was not installed at its height",
            excuses=(
                excuse(
                    history,
                    reached,
                    ending,
                    "no-room",
                    "backup-refused",
                    "maintenance",
                    "key-kept",
                    "hook-fault",
                    "slow-backup",
                )
                + excuse(history, reached - SWITCH_S, ending, "work-by-hand")
                + excuse(history, ending - SWITCH_S, ending, "agent-disturbed")
            ),
        )


def check_recovers(history: History) -> Violations:
    yield from list_missed_upgrades(history)
    if not history.recovered:
        yield Violation(
            history.ended_at,
            "the validator does not sign again",
            history.statuses[-1].answer["headline"],
        )


def check_replays(history: History) -> Violations:
    if history.replay_fault:
        yield Violation(history.ended_at, "the journal does not replay", history.replay_fault)


def check_no_crash(history: History) -> Violations:
    for at, event in history.events:
        if event == Event.AGENT_CRASHED:
            yield Violation(at, "the agent has crashed")
    for command in history.commands:
        if command.status in (-4, -6, -7, -8, -11):
            yield Violation(
                command.ended_at, "a command has crashed", f"{command.line}: {command.output}"
            )
