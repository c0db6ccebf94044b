"""The judge. Each invariant is a function that reads a history and yields its violations; to add
one, list it in INVARIANTS.

An invariant says what is promised. Where the agent could not have kept the promise, the violation
names an excuse of excuses.py. Above these promises stand the six invariants of harm/, which take
no excuse.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from ..history import History
from .advice import check_safe_advice
from .alarm import check_fresh_evidence, check_ok_is_recent
from .data import check_no_more_rights, check_nothing_lost, check_whole
from .dry_runs import check_dry_run_agrees
from .eras import check_same_era
from .facts import Violation, Violations
from .group import check_group_keeps
from .handover import check_handed_whole
from .harm import HARMS, list_harms, list_reached_preconditions
from .heights import check_halts_at_height
from .installs import check_runs_installed
from .jail import check_paged_before_jail
from .key import check_key_watched, check_own_is_own
from .last_word import check_last_word_true
from .misses import check_misses_page
from .outcome import check_no_crash, check_recovers, check_replays
from .requests import check_can_restart, check_converges, check_requests_end
from .starts import check_held_down, check_one_signer, check_state_rises
from .status import check_true_status
from .trials import check_good_stays, check_never_jailed, check_undone_on_evidence
from .turns import check_turn_or_proof
from .versions import (
    check_can_overrule,
    check_placed_whole,
    check_plan_owns_request,
    check_version_is_content,
)
from .work import (
    check_checked_before_stop,
    check_stopped_is_seen,
    check_work_hides_nothing,
)

__all__ = [
    "HARMS",
    "INVARIANTS",
    "Verdict",
    "Violation",
    "judge",
    "list_reached_preconditions",
    "reach_verdict",
]

# None: harm/ checks it, or one host cannot violate it and networks/judge.py does.
INVARIANTS: dict[str, Callable[[History], Violations] | None] = {
    **dict.fromkeys(sorted(HARMS)),
    "one-signer": check_one_signer,
    "state-rises": check_state_rises,
    "held-down": check_held_down,
    "whole": check_whole,
    "nothing-lost": check_nothing_lost,
    "never-jailed": check_never_jailed,
    "good-stays": check_good_stays,
    "true-status": check_true_status,
    "safe-advice": check_safe_advice,
    "no-more-rights": check_no_more_rights,
    "ok-is-recent": check_ok_is_recent,
    "can-restart": check_can_restart,
    "same-era": check_same_era,
    "runs-installed": check_runs_installed,
    "requests-end": check_requests_end,
    "halts-at-height": check_halts_at_height,
    "group-keeps": check_group_keeps,
    "key-watched": check_key_watched,
    "own-is-own": check_own_is_own,
    "fresh-evidence": check_fresh_evidence,
    "converges": check_converges,
    "version-is-content": check_version_is_content,
    "placed-whole": check_placed_whole,
    "plan-owns-request": check_plan_owns_request,
    "can-overrule": check_can_overrule,
    "dry-run-agrees": check_dry_run_agrees,
    "work-hides-nothing": check_work_hides_nothing,
    "stopped-is-seen": check_stopped_is_seen,
    "checked-before-stop": check_checked_before_stop,
    "undone-on-evidence": check_undone_on_evidence,
    "misses-page": check_misses_page,
    "paged-before-jail": check_paged_before_jail,
    "last-word-true": check_last_word_true,
    "handed-whole": check_handed_whole,
    "turn-or-proof": check_turn_or_proof,
    "recovers": check_recovers,
    "replays": check_replays,
    "no-crash": check_no_crash,
    "one-chain": None,
    "network-returns": None,
    "outlook-holds": None,
    "tried-or-said": None,
    "bad-release-stops": None,
}


@dataclass
class Verdict:
    # the first of each invariant and kind that nothing excuses
    violations: dict[tuple[str, str], Violation] = field(default_factory=dict)
    excuses: set[str] = field(default_factory=set)  # that have forgiven any other


def reach_verdict(found: Iterable[tuple[str, Violation]]) -> Verdict:
    verdict = Verdict()
    for name, violation in sorted(found, key=lambda pair: pair[1].at):
        verdict.excuses.update(violation.excuses)
        if not violation.excuses:
            verdict.violations.setdefault((name, violation.kind), violation)
    return verdict


def judge(history: History) -> Verdict:
    """The other promises are about an agent that has its node, and a hand-over has none."""
    names = ("handed-whole", "no-crash") if history.handovers else INVARIANTS
    broken = [
        (name, violation)
        for name, check in INVARIANTS.items()
        if check and name in names
        for violation in check(history)
    ]
    return reach_verdict([*broken, *list_harms(history)])
