"""Judges where a network ends: `one-chain` and `network-returns`."""
from typing import Any

from ..history import FOREVER, Event
from ..host.behaviours import BEHAVIOURS
from ..judge.facts import WORK_BY_HAND, Violation, Violations
from .history import HostRecord, NetworkHistory, Upgrade

MOVING_S = 60  # a chain with a block since then still runs
# What the operator can type that keeps his node out of an upgrade, or puts different data under it.
HINDERING_COMMANDS = ("pause", "backup restore", "backup abandon", "upgrade give-up", "upgrade trust")


def check_one_chain(history: NetworkHistory) -> Violations:
    for upgrade in history.upgrades:
        if len(upgrade.final_chains) > 1:
            yield Violation(upgrade.final_at, "two attempts have become final", upgrade.software)
    moving = [record for record in history.chains.values() if history.ended_at - record.last_block_at < MOVING_S]
    if len(moving) > 1 and not history.find_open_upgrade():
        yield Violation(history.ended_at, "two chains make blocks", ", ".join(record.genesis.chain_id for record in moving))


def find_last_word(host: HostRecord, upgrade: Upgrade) -> dict[str, Any]:
    """Returns what the agent has last said about the upgrade before its halt."""
    said = [status.answer.get("upgrade") or {} for status in host.history.statuses if upgrade.planned_at < status.at < upgrade.halted_at]
    return said[-1] if said and said[-1].get("name") == upgrade.software else {}


def was_called_ready(host: HostRecord, upgrade: Upgrade) -> bool:
    said = find_last_word(host, upgrade)
    return said.get("state") == "READY" and not said.get("needs")


def was_return_promised(voters: list[HostRecord], upgrade: Upgrade) -> bool:
    """An agent with a remote signer tells its operator that it cannot return. The others have promised, unless they say so too."""
    words = [find_last_word(host, upgrade) for host in voters]
    return any(not word.get("remote_signer") and "cannot bring the network back" not in word.get("text", "") for word in words)


def was_left_to_agent(history: NetworkHistory, host: HostRecord) -> bool:
    """Accidents are no excuse, but the operator's own work is. A key that has signed elsewhere waits for his word."""
    until = history.ending_began_at - 0.5
    return not (host.history.count_events(0, until, *WORK_BY_HAND) or host.history.find_commands(0, until, *HINDERING_COMMANDS) or
                host.history.shifts)


def has_lost_data_to_patch(host: HostRecord, upgrade: Upgrade) -> bool:
    """Returns whether a bad patch has converted the data before the halt, on a host whose operator has switched backups off."""
    return not host.history.makes_backups and any(run.at < upgrade.halted_at and run.version.converts_data and not run.version.works
                                                  for run in host.history.runs)


def can_be_counted(history: NetworkHistory, host: HostRecord, upgrade: Upgrade) -> bool:
    """A host with a bad build cannot help a version that works on the others, and stays on the wrong one for all later upgrades. After a
    rolling one it can be back on the previous version, and counts if it signs with that."""
    signs = any(block.signed for block in host.history.find_blocks(upgrade.halted_at - MOVING_S, upgrade.halted_at))
    so_far = [one for one in history.upgrades
              if one.is_scheduled and one.planned_at <= upgrade.planned_at and not (one.kind == "rolling" and signs)]
    has_own_fault = any(not (version := host.history.versions.get(one.software)) or version.behaviour != one.behaviour for one in so_far)
    is_beyond_help = not signs and has_lost_data_to_patch(host, upgrade)
    return was_called_ready(host, upgrade) and was_left_to_agent(history, host) and not has_own_fault and not is_beyond_help


def has_followed(history: NetworkHistory, host: HostRecord) -> bool:
    blocks = host.history.find_blocks(history.ending_began_at - MOVING_S, history.ending_began_at)
    is_on_chain = any(run.chain == history.present_chain and run.at < history.ending_began_at for run in host.history.runs)
    return is_on_chain and (not blocks or any(block.signed or not block.in_set for block in blocks))


def lacks_source_of_genesis(host: HostRecord, upgrade: Upgrade) -> bool:
    """Returns whether the host's data end before the halt, and its configuration names no node that could give it the others' genesis."""
    last_block = max((run.last_block for run in host.history.runs if run.chain == upgrade.chain), default=0)
    return upgrade.kind != "switch" and not host.history.has_other_rpcs and 0 < last_block < upgrade.last_height - 1


def is_back_with_help(history: NetworkHistory, voters: list[HostRecord]) -> bool:
    """Returns whether a node has failed on a full disk, and the chain makes blocks again since its operator has typed what status shows."""
    has_failed = any(run.failed_at < history.ending_began_at < run.ended_at for host in voters for run in host.history.runs)
    return has_failed and history.ended_at - history.chains[history.present_chain].last_block_at < MOVING_S


def describe_status(host: HostRecord, at: float) -> str:
    return f"host {host.number}: " + next(str(status.answer["headline"]) for status in reversed(host.history.statuses) if status.at <= at)


def check_network_returns(history: NetworkHistory) -> Violations:
    """A validator behind sentries counts only if one of them was left to its agent. A host that was off or cut off after the halt has to
    follow only "until five minutes after the trial", which the story's accidents all are. A full disk needs a person on that host."""
    at = history.ending_began_at
    for upgrade in (upgrade for upgrade in history.upgrades if upgrade.halted_at < at):
        counted = [host for host in history.hosts if can_be_counted(history, host, upgrade)]
        has_sentry = any(not host.is_validator for host in counted)
        voters = [host for host in counted if host.address in upgrade.members and (has_sentry or not host.is_hidden)]
        if 3 * len(voters) <= 2 * history.validators or not (BEHAVIOURS[upgrade.behaviour].works or was_return_promised(voters, upgrade)):
            return
        if upgrade.final_at == FOREVER and is_back_with_help(history, voters):
            return
        if upgrade.final_at == FOREVER:
            stuck = next((host for host in voters if not host.history.recovered), voters[0])
            side = "a version that works" if BEHAVIOURS[upgrade.behaviour].works else "a version that fails"
            yield Violation(at, f"the network stays halted after {side}", describe_status(stuck, at))
            return
        for host in counted if upgrade is history.upgrades[-1] else []:
            is_patched = any(not run.version.works and run.version.name != upgrade.software for run in host.history.runs)
            was_hit_late = host.history.count_events(at - 2 * MOVING_S, at, Event.HOST_BOOTED, Event.LINK_JOINED, Event.NODE_KILLED)
            is_excused = is_patched or was_hit_late or host.history.count_events(upgrade.planned_at, at, Event.DISK_FULL) or \
                lacks_source_of_genesis(host, upgrade)
            if not has_followed(history, host) and not is_excused and (has_sentry or not host.is_hidden):
                yield Violation(at, f"a {'validator' if host.is_validator else 'sentry'} does not follow the network", describe_status(host, at))
