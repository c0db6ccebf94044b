"""The judge. Each invariant is a function that reads a history and yields its violations; to add one, list it in INVARIANTS.

The judge must be fair, so each function says when it does not apply. That is only where the agent could not have known or done better.
"""
from collections.abc import Callable
from dataclasses import dataclass

from ..history import History
from .advice import check_safe_advice
from .alarm import check_ok_is_recent
from .data import check_no_more_rights, check_nothing_lost, check_whole
from .eras import check_same_era
from .facts import Violation, Violations
from .group import check_group_keeps
from .heights import check_halts_at_height
from .installs import check_runs_installed
from .outcome import check_no_crash, check_recovers, check_replays
from .requests import check_can_restart, check_requests_end
from .starts import check_held_down, check_one_signer, check_state_rises
from .status import check_true_status
from .trials import check_good_stays, check_never_jailed


@dataclass(frozen=True)
class Invariant:
    check: Callable[[History], Violations] | None  # None: one host cannot violate it, and networks/judge.py checks it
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
    "ok-is-recent": Invariant(check_ok_is_recent, depends_on_speed=True),
    "can-restart": Invariant(check_can_restart, depends_on_speed=True),
    "same-era": Invariant(check_same_era),
    "runs-installed": Invariant(check_runs_installed),
    "requests-end": Invariant(check_requests_end, depends_on_speed=True),
    "halts-at-height": Invariant(check_halts_at_height),
    "group-keeps": Invariant(check_group_keeps, depends_on_speed=True),
    "recovers": Invariant(check_recovers, depends_on_speed=True),
    "replays": Invariant(check_replays),
    "no-crash": Invariant(check_no_crash),
    "one-chain": Invariant(None),
    "network-returns": Invariant(None, depends_on_speed=True),
}
DESIGNED = tuple(INVARIANTS)[:9]


def judge(history: History) -> dict[tuple[str, str], Violation]:
    """Returns the first violation of each invariant and kind."""
    found: dict[tuple[str, str], Violation] = {}
    for name, invariant in INVARIANTS.items():
        for violation in invariant.check(history) if invariant.check else ():
            found.setdefault((name, violation.kind), violation)
    return found
