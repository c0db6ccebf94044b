"""Judges where a network ends: `one-chain`, `network-returns`, and what `fresh-evidence` means for
all hosts."""

from typing import Any

from ..history import FOREVER, Status
from ..host.behaviours import BEHAVIOURS
from ..judge.excuses import excuse
from ..judge.facts import Violation, Violations
from .history import HostRecord, NetworkHistory, Upgrade

MOVING_S = 60  # a chain with a block since then still runs
READY_S = 5 * 60  # for which a silent agent stays ready
EXPIRY_S = READY_S + 120  # by which the others have noticed that
REOPENING_S = 5 * 60  # from a final attempt, by which some node takes transactions


def check_one_chain(history: NetworkHistory) -> Violations:
    for upgrade in history.upgrades:
        if len(upgrade.final_chains) > 1:
            yield Violation(upgrade.final_at, "two attempts have become final", upgrade.software)
    moving = [
        record
        for record in history.chains.values()
        if history.ended_at - record.last_block_at < MOVING_S
    ]
    if len(moving) > 1 and not history.find_open_upgrade():
        yield Violation(
            history.ended_at,
            "two chains make blocks",
            ", ".join(record.genesis.chain_id for record in moving),
        )


def find_last_word(host: HostRecord, upgrade: Upgrade) -> dict[str, Any]:
    """Returns what the agent has last said about the upgrade before its halt, unless it has been
    gone for minutes since."""
    since = max(upgrade.planned_at, upgrade.halted_at - READY_S)
    said = [
        status.answer.get("upgrade") or {}
        for status in host.history.statuses
        if since < status.at < upgrade.halted_at
    ]
    return said[-1] if said and said[-1].get("name") == upgrade.software else {}


def says_ready(word: dict[str, Any]) -> bool:
    return word.get("state") == "READY" and not word.get("needs")


def was_called_ready(host: HostRecord, upgrade: Upgrade) -> bool:
    return says_ready(find_last_word(host, upgrade)) and not upgrade.find_gap(host.number)


def was_return_promised(voters: list[HostRecord], upgrade: Upgrade) -> bool:
    """An agent with a remote signer tells its operator that it cannot return. The others have
    promised, unless they say so too."""
    words = [find_last_word(host, upgrade) for host in voters]
    return any(
        not word.get("remote_signer")
        and "cannot bring the network back" not in word.get("text", "")
        for word in words
    )


def excuse_host(history: NetworkHistory, host: HostRecord, upgrade: Upgrade) -> tuple[str, ...]:
    """Accidents are no excuse, but the operator's own work is."""
    signs = any(
        block.signed
        for block in host.history.find_blocks(upgrade.halted_at - MOVING_S, upgrade.halted_at)
    )
    return excuse(
        host.history, 0, history.ending_began_at - 0.5, "work-by-hand", "left-out", "key-kept"
    ) + (() if signs else excuse(host.history, 0, upgrade.halted_at, "data-converted"))


def has_common_build(history: NetworkHistory, host: HostRecord, upgrade: Upgrade) -> bool:
    """A host with a bad build cannot help a version that works on the others, and stays on the
    wrong one for all later upgrades. After a rolling one it can be back on the previous version,
    and counts if it signs with that."""
    signs = any(
        block.signed
        for block in host.history.find_blocks(upgrade.halted_at - MOVING_S, upgrade.halted_at)
    )
    so_far = [
        one
        for one in history.upgrades
        if one.is_scheduled
        and one.planned_at <= upgrade.planned_at
        and not (one.kind == "rolling" and signs)
    ]
    return all(
        (version := host.history.versions.get(one.fix) or host.history.versions.get(one.software))
        and version.behaviour == one.behaviour
        for one in so_far
    )


def is_return_due(history: NetworkHistory, hosts: list[HostRecord], upgrade: Upgrade) -> bool:
    """Returns whether these hosts are enough to bring the network back. A validator behind sentries
    counts only with one of them, and for a return none that awaits the consent to a loss."""
    has_sentry = any(not host.is_validator for host in hosts)
    voters = [
        host
        for host in hosts
        if host.address in upgrade.members and (has_sentry or not host.is_hidden)
    ]
    if BEHAVIOURS[upgrade.behaviour].works:
        return 3 * len(voters) > 2 * history.validators
    willing = [host for host in voters if not find_last_word(host, upgrade).get("awaits_consent")]
    return 3 * len(willing) > 2 * history.validators and was_return_promised(willing, upgrade)


def has_followed(history: NetworkHistory, host: HostRecord) -> bool:
    blocks = host.history.find_blocks(history.ending_began_at - MOVING_S, history.ending_began_at)
    is_on_chain = any(
        run.chain == history.present_chain and run.at < history.ending_began_at
        for run in host.history.runs
    )
    return is_on_chain and (not blocks or any(block.signed or not block.in_set for block in blocks))


def has_missed_last_blocks(host: HostRecord, upgrade: Upgrade) -> bool:
    """Returns whether the host's data end before the halt of a fork, so that it needs the others'
    genesis."""
    last_block = max(
        (run.last_block for run in host.history.runs if run.chain == upgrade.chain), default=0
    )
    return upgrade.kind != "switch" and 0 < last_block < upgrade.last_height - 1


def excuse_wait_for_help(history: NetworkHistory, hosts: list[HostRecord]) -> tuple[str, ...]:
    """A node that has failed on a full disk needs a person. That counts only if the chain makes
    blocks again since he has typed what status shows."""
    at = history.ending_began_at
    failed = [
        host
        for host in hosts
        if any(run.failed_at < at < run.ended_at for run in host.history.runs)
    ]
    is_back = history.ended_at - history.chains[history.present_chain].last_block_at < MOVING_S
    return excuse(failed[0].history, 0, at, "disk-full") if failed and is_back else ()


def describe_status(host: HostRecord, at: float) -> str:
    return f"host {host.number}: " + next(
        str(status.answer["headline"])
        for status in reversed(host.history.statuses)
        if status.at <= at
    )


def list_stragglers(
    history: NetworkHistory, hosts: list[HostRecord], upgrade: Upgrade
) -> Violations:
    """A host that was off or cut off after the halt has to follow only "until five minutes after
    the trial", which the story's accidents all are."""
    at = history.ending_began_at
    has_sentry = any(
        not host.is_validator and not excuse_host(history, host, upgrade) for host in hosts
    )
    for host in (
        host
        for host in hosts
        if not has_followed(history, host) and (has_sentry or not host.is_hidden)
    ):
        excuses = excuse_host(history, host, upgrade) + excuse(
            host.history, upgrade.planned_at, at, "disk-full"
        )
        if has_missed_last_blocks(host, upgrade):
            excuses += excuse(host.history, at, at, "no-other-node")
        yield Violation(
            at,
            f"a {'validator' if host.is_validator else 'sentry'} does not follow the network",
            describe_status(host, at),
            excuses,
        )


def check_network_returns(history: NetworkHistory) -> Violations:
    at = history.ending_began_at
    for upgrade in (upgrade for upgrade in history.upgrades if upgrade.halted_at < at):
        ready = [
            host
            for host in history.hosts
            if was_called_ready(host, upgrade) and has_common_build(history, host, upgrade)
        ]
        counted = [host for host in ready if not excuse_host(history, host, upgrade)]
        is_due = is_return_due(history, counted, upgrade)
        if upgrade.final_at == FOREVER and is_return_due(history, ready, upgrade):
            stuck = next((host for host in ready if not host.history.recovered), ready[0])
            side = (
                "a version that works"
                if BEHAVIOURS[upgrade.behaviour].works
                else "a version that fails"
            )
            excuses = (
                excuse_wait_for_help(history, counted)
                if is_due
                else tuple(name for host in ready for name in excuse_host(history, host, upgrade))
            )
            yield Violation(
                at, f"the network stays halted after {side}", describe_status(stuck, at), excuses
            )
        if (
            upgrade.fix
            and BEHAVIOURS[upgrade.behaviour].works
            and upgrade.final_at < FOREVER
            and not upgrade.has_passed
        ):
            yield Violation(
                upgrade.final_at, "the network has returned in spite of a fixed binary", upgrade.fix
            )
        if upgrade.final_at == FOREVER or not is_due:
            return
        if upgrade is history.upgrades[-1]:
            yield from list_stragglers(history, ready, upgrade)


def could_be_ready(host: HostRecord, at: float) -> bool:
    """Returns whether its agent has lately said that it is ready. The harness asks less often than
    the agents gossip."""
    return any(
        at - EXPIRY_S < status.at < at + MOVING_S
        and (status.answer.get("upgrade") or {}).get("state") not in (None, "PREPARING")
        for status in host.history.statuses
    )


def is_patch_hanging(host: HostRecord, status: Status) -> bool:
    run = host.history.find_run(status.at)
    return bool(
        run
        and status.answer.get("trial")
        and run.version.is_bad_patch
        and run.at + MOVING_S < status.at < run.serves_at
    )


def check_witnesses(history: NetworkHistory) -> Violations:
    """Each validator of the devnet has a power of one. A node on the old chain must not keep the
    mempools of the new one closed."""
    validators = [host for host in history.hosts if host.is_validator]
    for host in validators:
        for status in (
            status for status in host.history.statuses if status.at > history.began_at + EXPIRY_S
        ):
            shown = status.answer.get("upgrade") or {}
            alive = sum(could_be_ready(other, status.at) for other in validators)
            if (
                shown.get("state") in ("PREPARING", "READY")
                and ((shown.get("power") or {}).get("ready") or 0) > alive
            ):
                yield Violation(
                    status.at,
                    "an agent that is gone counts as ready",
                    f"host {host.number}: {shown['power']['ready']}, and {alive} can be",
                )
            if says_ready(shown) and is_patch_hanging(host, status):
                yield Violation(
                    status.at, "a host whose patch hangs is called ready", f"host {host.number}"
                )
    is_settled = any(
        upgrade.final_at < history.ended_at - REOPENING_S for upgrade in history.upgrades[-1:]
    )
    if (
        history.has_stale_source
        and is_settled
        and all(host.has_closed_mempool for host in validators)
    ):
        yield Violation(
            history.ended_at,
            "no node takes transactions while a source has stayed on the old chain",
        )
