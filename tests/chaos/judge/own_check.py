"""Judges the part of `one-signer` that needs no other node: after a maintenance, the node looks for
a spare itself before it votes."""

from ..history import History
from .facts import Violation, Violations


def list_votes_next_to_spare(history: History) -> Violations:
    for period in history.unpauses_next_to_spare:
        for run in history.runs:
            if period.since <= run.votes_at < period.until:
                yield Violation(run.votes_at, "the node votes next to a spare after `unpause`")
    for at in history.checks_left_behind:
        yield Violation(at, "double_sign_check_height was left in the node's settings")
