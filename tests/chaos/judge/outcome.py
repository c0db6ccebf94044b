"""Judges how a story ends: `recovers`, `replays` and `no-crash`."""
from ..history import Event, History
from ..network import UPGRADE_NAME
from .facts import WORK_BY_HAND, Violation, Violations, lacks_room

SWITCH_S = 200  # after an upgrade's height or the last kill, by which the agent has started the new version


def has_missed_upgrade(history: History) -> bool:
    """Returns whether the node has signed up to the height of a prepared upgrade, and its version was not started before the operator came
    back. It does not apply if he has worked on the node since then, in a maintenance, if there could be no backup, or if the agent was
    disturbed until shortly before. After a spare has signed, the node waits for the operator's word."""
    times = {event: at for at, event in history.events}
    if not {Event.UPGRADE_PREPARED, Event.UPGRADE_HEIGHT_REACHED, Event.ENDING_BEGAN} <= set(times):
        return False
    reached, ending = times[Event.UPGRADE_HEIGHT_REACHED], times[Event.ENDING_BEGAN]
    hindered = lacks_room(history, reached, ending) or history.refuses_backups or history.count_events(reached - SWITCH_S, ending, *WORK_BY_HAND) or \
        any(status.at >= reached and status.answer.get("errand") == "maintenance" for status in history.statuses) or \
        history.count_events(ending - SWITCH_S, ending, Event.UPGRADE_HEIGHT_REACHED, Event.AGENT_KILLED, Event.AGENT_KEPT_DOWN, Event.HOST_BOOTED)
    was_signing = all(block.signed for block in history.find_blocks(0, reached)[-2:])
    return was_signing and not hindered and not history.shifts and \
        not any(run.version.software == UPGRADE_NAME and run.at < ending for run in history.runs)


def check_recovers(history: History) -> Violations:
    if has_missed_upgrade(history):
        yield Violation(history.ended_at, "a prepared upgrade was not installed at its height")
    if not history.recovered:
        yield Violation(history.ended_at, "the validator does not sign again", history.statuses[-1].answer["headline"])


def check_replays(history: History) -> Violations:
    if history.replay_fault:
        yield Violation(history.ended_at, "the journal does not replay", history.replay_fault)


def check_no_crash(history: History) -> Violations:
    for at, event in history.events:
        if event == Event.AGENT_CRASHED:
            yield Violation(at, "the agent has crashed")
    for command in history.commands:
        if command.status in (-4, -6, -7, -8, -11):
            yield Violation(command.ended_at, "a command has crashed", f"{command.line}: {command.output}")
