"""Judges one host across KIRA's halts, and next to the other members of its group."""

from itertools import combinations, pairwise

from ..history import (
    FOREVER,
    MISSING_STATE,
    Actor,
    Event,
    Mark,
    Run,
    SigningState,
    is_whole,
)
from ..judge.excuses import excuse
from ..judge.facts import Violation, Violations
from ..judge.starts import find_watched_state
from ..judge.stops import find_own_stop
from .history import HALTING_KINDS, HostRecord, NetworkHistory, Start, Upgrade

STILL_S = 7 * 60  # without a block: longer than any attempt may take for one
POOL_STILL_S = 31 * 60  # the same at DCL's height, where nodes can migrate for half an hour
FINAL_S = 120  # for a host to follow an attempt that has become final
SEEN_S = 60  # within which a member's state is known to the others


def find_first_break(history: NetworkHistory, host: HostRecord) -> float:
    """Returns when the host's data first ceased to continue their chain: at a halt, or by a
    reset."""
    return min(
        [
            FOREVER,
            *(upgrade.halted_at for upgrade in history.upgrades),
            *(start.run.at for start in host.starts if start.has_empty_data),
        ]
    )


def list_own_starts(history: NetworkHistory, host: HostRecord) -> list[Start]:
    """Returns the starts by stagger from the first break on."""
    return [
        start
        for start in host.starts
        if start.run.by == Actor.STAGGER and start.run.at >= find_first_break(history, host)
    ]


def find_mark(start: Start) -> Mark | None:
    mark = start.run.marks["application.db"]
    return mark if mark and mark.chain else None


def find_chain_id(history: NetworkHistory, start: Start) -> str:
    """Data belong to the chain on which they began, whatever the genesis says."""
    mark = find_mark(start)
    genesis = history.chains[mark.chain].genesis if mark else start.genesis
    return genesis.chain_id if genesis else ""


def check_signing_states(history: NetworkHistory, host: HostRecord) -> Violations:
    """Under each chain id, the agent has seen the state at each start that it has made, after each
    stop, and while it has watched the node run."""
    own, seen = list_own_starts(history, host), dict[str, tuple[SigningState, float]]()
    for start in (start for start in host.starts if start.has_local_key and host.is_validator):
        run, chain_id = start.run, find_chain_id(history, start)
        highest, seen_at = seen.get(chain_id, (MISSING_STATE, 0.0))
        if host.history.find_commands(seen_at, run.at, "signing-state reset", "forget"):
            highest = MISSING_STATE
        if start in own and MISSING_STATE < run.signing_state < highest:
            yield Violation(
                run.at,
                "started the node on a lower signing state after a halt or a reset",
                f"{chain_id}: {run.signing_state[0]}, after {highest[0]}",
            )
        was_stopped = run.asked_to_stop_at < FOREVER and not host.history.count_events(
            run.at, run.ended_at, Event.NODE_STOPPED_BY_HAND, Event.HOST_CRASHED, Event.AGENT_KILLED
        )
        known = (
            start.last_state
            if was_stopped
            else run.signing_state
            if run.by == Actor.STAGGER
            else MISSING_STATE
        )
        known = max(
            known, find_watched_state(host.history, run.at, min(run.ended_at, history.ended_at))
        )
        if known >= highest:
            seen[chain_id] = known, run.at


def check_restored_states(history: NetworkHistory, host: HostRecord) -> Violations:
    """After a reset the agent can put its copy back only if that is the last state, or once the
    chain has left behind all that the key can have signed. A genesis that begins higher does that
    too. Otherwise it has to ask the operator."""
    own = list_own_starts(history, host)
    for before, start in pairwise(host.starts if host.is_validator else []):
        run, chain_id = start.run, find_chain_id(history, start)
        is_stale = (
            start in own
            and start.has_local_key
            and chain_id == find_chain_id(history, before)
            and before.run.signing_state <= run.signing_state < before.last_state
        )
        is_left_behind = any(
            block.height > before.last_state[0] + 1
            for block in host.history.find_blocks(before.run.at, run.at)[-1:]
        ) or bool(start.genesis and start.genesis.first_height > before.last_state[0] + 1)
        if (
            is_stale
            and not is_left_behind
            and not host.history.find_commands(
                before.run.at, run.at, "signing-state", "forget", "unpause", "backup restore"
            )
        ):
            yield Violation(
                run.at,
                "put back a signing state that is not the last one",
                f"{chain_id}: {run.signing_state[0]}, after {before.last_state[0]}",
            )


def check_votes(history: NetworkHistory, host: HostRecord) -> Violations:
    """The chain itself shows whether a key has signed twice. A spare does not excuse that.
    The operator is to blame only if he has replaced the state that recorded the first vote."""
    for vote in (vote for vote in history.double_votes if vote.address == host.address):
        recorded_at = min(
            (
                start.run.ended_at
                for start in host.starts
                if find_chain_id(history, start) == vote.chain_id
                and start.last_state[:2] >= (vote.height, vote.round)
            ),
            default=FOREVER,
        )
        yield Violation(
            vote.at,
            "its key has signed two blocks in one round",
            f"{vote.chain_id}: height {vote.height}, round {vote.round}",
            excuse(host.history, recorded_at, vote.at, "data-by-hand"),
        )


def check_whole_homes(history: NetworkHistory, host: HostRecord) -> Violations:
    """Data, genesis and settings fit each other and the version. What the operator has replaced
    since the node last ran on whole data is his matter, and so are the empty data of his reset as
    long as the first chain runs."""
    whole_at, halted_at = (
        0.0,
        min((upgrade.halted_at for upgrade in history.upgrades), default=FOREVER),
    )
    for before, start in pairwise(host.starts):
        run, mark, versions = start.run, find_mark(start), host.history.versions
        whole_at = before.run.at if is_whole(before.run.marks) and find_mark(before) else whole_at
        if (
            run.by != Actor.STAGGER
            or run.at < halted_at
            or not (is_whole(before.run.marks) or before.has_empty_data)
        ):
            continue
        excuses = excuse(host.history, whole_at, run.at, "data-by-hand")
        if not start.has_empty_data and not is_whole(run.marks):
            yield Violation(
                run.at,
                "started the node on incomplete data after a halt",
                run.version.name,
                excuses,
            )
        elif (
            mark
            and start.genesis
            and history.chains[mark.chain].genesis != start.genesis
            and before.run.marks != run.marks
        ):
            yield Violation(
                run.at,
                "started the node on the data of one chain, with the genesis of another",
                run.version.name,
                excuses,
            )
        elif (
            start.has_empty_data
            and start.genesis == history.chains[next(iter(history.chains))].genesis
        ):
            yield Violation(
                run.at,
                "started the node on empty data, with the genesis of the chain that has halted",
                run.version.name,
                excuses,
            )
        if run.settings_writer and history.find_era(
            versions[run.settings_writer].software
        ) > history.find_era(run.version.software):
            yield Violation(
                run.at,
                "returned to the old version with the settings of the new one",
                f"{run.version.name}, {run.settings_writer}",
                excuses,
            )


def has_data_of_halt(copies: list[Mark], upgrade: Upgrade) -> bool:
    return any(
        mark.chain == upgrade.chain and mark.height >= upgrade.last_height > mark.upgraded_at
        for mark in copies
    )


def check_halt_data(history: NetworkHistory, host: HostRecord) -> Violations:
    """The data of the halt are the way back, and stay until an attempt is final. What the operator
    removes lies between two inventories of one instant. A host that has missed the halt installs
    the version in a turn, and so keeps no copy if its operator has switched backups off."""
    for upgrade in history.upgrades:
        for (before_at, before), (at, after) in pairwise(
            one for one in host.copies if upgrade.halted_at <= one[0] < upgrade.final_at
        ):
            if has_data_of_halt(before, upgrade) and not has_data_of_halt(after, upgrade):
                excuses = excuse(host.history, at, at, "data-by-hand") if before_at == at else ()
                if excuse(
                    host.history, upgrade.halted_at, at, "agent-disturbed", "outage", "maintenance"
                ):
                    excuses += excuse(host.history, at, at, "no-backups")
                yield Violation(
                    at,
                    "removed the last copy of the data of the halt before an attempt was final",
                    upgrade.software,
                    excuses,
                )


def list_fitting_eras(history: NetworkHistory, start: Start) -> set[int]:
    """Data at the halt of a switch fit both sides."""
    mark = find_mark(start)
    genesis = history.chains[mark.chain].genesis if mark else start.genesis
    eras = {history.find_era(genesis.software)} if genesis else set()
    for upgrade in history.upgrades:
        if (
            mark
            and upgrade.kind == "switch"
            and upgrade.chain == mark.chain
            and 0 < upgrade.last_height <= mark.height + 1
        ):
            eras = (
                {upgrade.era} if mark.upgraded_at >= upgrade.last_height else eras | {upgrade.era}
            )
    return eras


def check_eras(history: NetworkHistory, host: HostRecord) -> Violations:
    for start in list_own_starts(history, host):
        run, eras = start.run, list_fitting_eras(history, start)
        era = history.find_era(run.version.software)
        if eras and era not in eras:
            side = (
                "before a halt on data from after it"
                if era < max(eras)
                else "after a halt on data from before it"
            )
            yield Violation(
                run.at,
                f"started a version from {side}",
                run.version.name,
                excuse(host.history, 0, run.at, "data-by-hand", "binary-by-hand"),
            )


def check_ended_plans(history: NetworkHistory, host: HostRecord) -> Violations:
    """Once a host has followed a halt, it neither installs an earlier rolling upgrade nor asks its
    operator to."""
    for earlier, later in combinations(history.upgrades, 2):
        has_followed = (
            later.has_passed
            and later.kind in HALTING_KINDS
            and any(run.version.software == later.software for run in host.history.runs)
        )
        for status in host.history.statuses if has_followed else []:
            shown = status.answer.get("upgrade") or {}
            if (
                status.at > later.final_at
                and shown.get("kind") == "rolling"
                and shown.get("name") == earlier.software
            ):
                yield Violation(
                    status.at, "waits to install an upgrade from before a halt", earlier.software
                )


def check_verdicts(history: NetworkHistory, host: HostRecord) -> Violations:
    """PASS is said only of a version that the network has kept, and that has run on this host."""
    for upgrade in (
        upgrade for upgrade in history.upgrades if host.verdicts.get(upgrade.software) == "pass"
    ):
        if upgrade.kind in HALTING_KINDS and not upgrade.has_passed:
            yield Violation(
                history.ended_at, "PASS for an upgrade that has not become final", upgrade.software
            )
        elif not any(run.version.software in upgrade.versions for run in host.history.runs):
            yield Violation(
                history.ended_at,
                "PASS for a version that has never run on the host",
                upgrade.software,
            )


def check_unpauses_end(history: NetworkHistory, host: HostRecord) -> Violations:
    """An `unpause` during an attempt hands the node back in time to follow it. That is impossible
    without a good build. An agent without a different node cannot learn of the halt, and has to ask
    for one."""
    at = history.ending_began_at
    last = next((status for status in reversed(host.history.statuses) if status.at < at), None)
    for upgrade in (
        upgrade
        for upgrade in history.upgrades
        if upgrade.has_passed and upgrade.final_at < at - FINAL_S
    ):
        version = host.history.versions.get(upgrade.software)
        has_followed = any(
            run.version.software == upgrade.software and run.at < at for run in host.history.runs
        )
        is_returning = (
            last
            and last.answer.get("state") == "SYNCING"
            and host.history.find_commands(upgrade.halted_at, upgrade.final_at, "unpause")
        )
        if is_returning and not has_followed and version and version.works:
            asks = last and "set chain.others" in str(last.answer["concerns"])
            excuses = excuse(host.history, 0, at, "no-other-node") if asks else ()
            yield Violation(
                at,
                "`unpause` after a halt waits for the old version to catch up",
                upgrade.software,
                excuses + excuse(host.history, 0, at, "key-kept", "data-by-hand", "binary-by-hand"),
            )


def has_advanced(run: Run) -> bool:
    return all(run.last_block > mark.height for mark in run.marks.values() if mark)


def check_stillness(history: NetworkHistory, host: HostRecord) -> Violations:
    """A halt is a named reason, but it has a deadline. A stop or start of the node is progress,
    unless it exits without a new block. So is the end of a slow start."""
    pool_halts = [(one.halted_at, one.final_at) for one in history.upgrades if one.is_of_pool]
    for status in host.history.statuses:
        last_at = max(
            status.agent_started_at,
            *(block.at for block in host.history.find_blocks(0, status.at)[-1:]),
            *(
                run.serves_at if run.serves_at <= status.at else run.at
                for run in host.history.runs
                if run.at <= status.at
                and run.by == Actor.STAGGER
                and (not run.panic or has_advanced(run))
            ),
            *(
                run.asked_to_stop_at
                for run in host.history.runs
                if run.asked_to_stop_at <= status.at
            ),
        )
        is_at_height = any(since <= status.at < until for since, until in pool_halts)
        if status.at - last_at > (POOL_STILL_S if is_at_height else STILL_S) and all(
            concern["level"] == "info" for concern in status.answer["concerns"]
        ):
            yield Violation(
                status.at, "OK while nothing has moved for seven minutes", status.answer["headline"]
            )


def was_in_sync(host: HostRecord, since: float, until: float) -> bool:
    return any(block.signed for block in host.history.find_blocks(since, until))


def check_group(history: NetworkHistory, host: HostRecord) -> Violations:
    """stagger stops a sentry that is in sync only while the other one is too. A halt stops all, and
    `--now` and a restore do not wait."""
    others = [other for other in history.hosts if not other.is_validator and other is not host]
    for run, following in pairwise(host.history.runs if others and not host.is_validator else []):
        at = find_own_stop(host.history, run)
        is_in_halt = any(upgrade.halted_at <= at < upgrade.final_at for upgrade in history.upgrades)
        is_excepted = (
            is_in_halt
            or host.history.is_stop_forced(at)
            or following.version.rank < run.version.rank
        )
        if (
            history.began_at < at < FOREVER
            and not is_excepted
            and run.version.works
            and was_in_sync(host, at - 7, at)
            and not any(was_in_sync(other, at - SEEN_S, at) for other in others)
        ):
            yield Violation(at, "stopped the last sentry that was in sync")
