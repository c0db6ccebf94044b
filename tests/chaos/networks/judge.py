"""Judges a story with several hosts: each host by the invariants of one, and by what only KIRA's
halts and the other hosts can show."""

from collections.abc import Callable, Iterator
from dataclasses import replace

from ..history import History
from ..judge import INVARIANTS, Verdict, reach_verdict
from ..judge.facts import Violation, Violations
from ..judge.harm import list_harms
from ..judge.harm.scene import list_signing_shifts
from ..judge.requests import ENDLESS_REQUEST, TURN_S
from .history import HostRecord, NetworkHistory
from .judge_hosts import (
    check_ended_plans,
    check_eras,
    check_group,
    check_halt_data,
    check_restored_states,
    check_signing_states,
    check_stillness,
    check_unpauses_end,
    check_verdicts,
    check_votes,
    check_whole_homes,
    find_first_break,
)
from .judge_outcome import check_network_returns, check_one_chain, check_witnesses
from .outlook import check_outlook_holds
from .rehearsal import check_tried_or_said
from .spread import check_bad_release_stops

# As rules for one host, these know of one chain only. They judge the time before the first halt or
# reset, and HOST_CHECKS the rest.
BEFORE_HALT = (
    "state-rises",
    "whole",
    "same-era",
    "good-stays",
    "never-jailed",
    "undone-on-evidence",
)
# These need simulated members of a group, an agreed height, or an operator who has means of his
# own.
NOT_IN_NETWORKS = ("group-keeps", "halts-at-height", "recovers")
HOST_CHECKS: tuple[tuple[str, Callable[[NetworkHistory, HostRecord], Violations]], ...] = (
    ("state-rises", check_signing_states),
    ("state-rises", check_restored_states),
    ("one-signer", check_votes),
    ("whole", check_whole_homes),
    ("nothing-lost", check_halt_data),
    ("same-era", check_eras),
    ("same-era", check_ended_plans),
    ("runs-installed", check_verdicts),
    ("requests-end", check_unpauses_end),
    ("ok-is-recent", check_stillness),
    ("group-keeps", check_group),
)
NETWORK_CHECKS: dict[str, Callable[[NetworkHistory], Violations]] = {
    "outlook-holds": check_outlook_holds,
    "tried-or-said": check_tried_or_said,
    "bad-release-stops": check_bad_release_stops,
    "one-chain": check_one_chain,
    "network-returns": check_network_returns,
    "fresh-evidence": check_witnesses,
}


def cut_history(history: History, until: float) -> History:
    return replace(
        history,
        runs=[run for run in history.runs if run.at < until],
        blocks=history.find_blocks(0, until),
    )


def was_another_away(history: NetworkHistory, host: HostRecord, at: float) -> bool:
    """A small network lets one validator go at a time, so a request waits for the others."""
    return any(
        not block.signed
        for other in history.hosts
        if other is not host and other.is_validator
        for block in other.history.find_blocks(at - TURN_S, at)
    )


def judge_host(history: NetworkHistory, host: HostRecord) -> Iterator[tuple[str, Violation]]:
    whole = replace(host.history, shifts=list_signing_shifts(history, host))
    early = cut_history(whole, find_first_break(history, host))
    for name, check_alone in INVARIANTS.items():
        if check_alone and name not in NOT_IN_NETWORKS:
            yield from (
                (name, violation)
                for violation in check_alone(early if name in BEFORE_HALT else whole)
                if violation.kind != ENDLESS_REQUEST
                or not was_another_away(history, host, violation.at)
            )
    for name, check in HOST_CHECKS:
        yield from ((name, violation) for violation in check(history, host))


def judge_network(history: NetworkHistory) -> Verdict:
    found = [
        (name, violation) for name, check in NETWORK_CHECKS.items() for violation in check(history)
    ]
    found += [
        (name, replace(violation, detail=f"host {host.number}: {violation.detail}"))
        for host in history.hosts
        for name, violation in judge_host(history, host)
    ]
    return reach_verdict([*found, *list_harms(history)])
