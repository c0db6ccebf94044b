"""Judges `one-signer` next to a spare with the key. It applies where the agent has chain.others, and so can see the spare's blocks."""
import re
from collections.abc import Iterator

from ..history import Actor, Event, History, Shift, Status
from .facts import find_event

UNREAD_S = 4  # in a network, the agent can take so long to read a new signing state
SEEN_BLOCKS = 4  # of the spare: a power cut can explain one, and the latest is not complete
NOTICED_BLOCKS = 10


def count_signed(history: History, shift: Shift, until: float) -> int:
    return sum(block.signed for block in history.find_blocks(shift.since, min(shift.until, until)))


def is_alarmed(status: Status) -> bool:
    return any(concern["level"] == "critical" and re.search(r"sign\w* elsewhere", concern["text"]) for concern in status.answer["concerns"])


def list_second_signers(history: History) -> Iterator[tuple[float, str]]:
    """Yields the starts by stagger while the spare signs, or after an alarm about it that the operator has not ended."""
    for run in (run for run in history.runs if run.by == Actor.STAGGER and history.has_other_rpcs):
        if any(shift.since < run.at <= shift.until and count_signed(history, shift, run.at) >= SEEN_BLOCKS for shift in history.shifts):
            yield run.at, "started the node while a spare signs"
        alarms = [status.at for status in history.statuses if status.at < run.at and is_alarmed(status)]
        if alarms and not history.find_commands(alarms[-1] - 1, run.at, "unpause", "reboot"):
            yield run.at, "started the node after its key had signed elsewhere, without the operator's word"


def has_erased_first_signature(history: History, until: float) -> bool:
    """Returns whether the operator has reset the node just as it signed its first block after a halt. No record of that signature is left, and
    the agent is right to distrust the signing state of the halt."""
    halted_at = find_event(history, Event.UPGRADE_HEIGHT_REACHED)
    first = next((block for block in history.blocks if halted_at < block.at < until and block.signed), None)
    return first is not None and history.count_events(first.at, first.at + UNREAD_S, Event.DATA_REPLACED_BY_HAND) > 0


def list_wrong_alarms(history: History) -> Iterator[tuple[float, str]]:
    """Yields the statuses that miss a spare, or report one that there never was."""
    for status in history.statuses:
        if is_alarmed(status) and not any(shift.since < status.at for shift in history.shifts) and not has_erased_first_signature(history, status.at):
            yield status.at, "takes its own signatures for those of a different host"
        has_signed = any(shift.since < status.at < shift.until and
                         count_signed(history, Shift(max(shift.since, status.agent_started_at), shift.until), status.at) >= NOTICED_BLOCKS
                         for shift in history.shifts)
        # Without the signing state, a node that its supervisor keeps starting could have made the signatures.
        is_excused = not history.knows_home and any(concern["level"] == "critical" for concern in status.answer["concerns"])
        if has_signed and history.has_other_rpcs and not is_alarmed(status) and not is_excused:
            yield status.at, "not critical while a spare signs"
