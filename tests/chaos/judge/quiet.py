"""Judges a calm story, which has only planned work that ends in its expected time. The agent is
silent about it, or nearly so."""

from itertools import pairwise

from ..history import FOREVER, Block, Event, History, Status
from .facts import Violation, Violations, find_event, list_lasting_faults

MESSAGES_MAX = 2  # for one patch, rollback or maintenance
URGENT_LEVELS = ("error", "critical")
# the default of notify.urgent
URGENT_KINDS = ("failed", "away", "halted", "digest", "node", "signing", "network")
BLAMING_KINDS = ("failed", "away", "node", "signing")
WORK = ("reboot", "rollback", "cancel", "pause")  # a rollback is recorded as `reboot` or `cancel`


def find_blame(history: History, status: Status, _: list[Block]) -> Violation | None:
    is_blamed = any(
        concern["kind"] in BLAMING_KINDS and concern["level"] != "info"
        for concern in status.answer["concerns"]
    )
    if is_blamed and status.at < find_event(history, Event.UPGRADE_PLANNED):
        return Violation(status.at, "status blames planned work")
    return None


def list_noise(history: History) -> Violations:
    """Each message counts for the latest work before it. An upgrade has news of its own, which only
    must not be an alarm."""
    if not history.is_calm:
        return
    upgrade_at = find_event(history, Event.UPGRADE_PLANNED)
    for message in history.messages:
        if message.level in URGENT_LEVELS or (
            message.kind in URGENT_KINDS and message.at < upgrade_at
        ):
            yield Violation(message.at, "an urgent message in a calm story", message.line)
    starts = [command.at for command in history.find_commands(0, upgrade_at, *WORK)]
    for since, until in pairwise([*starts, FOREVER]):
        sent = [
            message for message in history.messages if since <= message.at < min(until, upgrade_at)
        ]
        if len(sent) > MESSAGES_MAX:
            yield Violation(
                sent[MESSAGES_MAX].at,
                "more than two messages for planned work",
                " | ".join(message.line for message in sent),
            )
    yield from list_lasting_faults(history, find_blame)
