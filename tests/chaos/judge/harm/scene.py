"""What a check of harm sees: one host's history without the agent's words, and what the nodes
around that host have done."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from enum import Enum

from ...history import FOREVER, Event, History, Period
from ...network import BLOCK_S
from ...networks.history import HostRecord, NetworkHistory
from ..facts import find_event
from ..stops import find_own_stop, list_accidents

LEVEL_S = 2 * BLOCK_S  # a witness with a block of this age is level


@dataclass(frozen=True)
class Occasion:
    """The precondition of a harm has been reached."""

    at: float
    harm: str = ""  # the same for all harm of one sort, in every story; "": none was done
    detail: str = ""


Occasions = Iterator[Occasion]


class Obstacle(Enum):
    """Why the chain cannot do without a node, in the words of FORCE.md."""

    POWER = "power"
    OTHERS_DOWN = "others down"
    GROUP = "group"


@dataclass(frozen=True)
class Scene:
    """A host next to simulated validators."""

    history: History
    label: str = ""  # names the host in a finding

    def shows_blocks(self, at: float) -> bool:
        """Returns whether a witness shows the chain's latest blocks."""
        history = self.history
        upgraded_at = find_event(history, Event.UPGRADE_HEIGHT_REACHED)
        if history.has_other_rpcs:
            # All other nodes restart for an upgrade, and are back with its first block.
            return at < upgraded_at or bool(history.find_blocks(upgraded_at + BLOCK_S, at))
        ails = any(period.overlaps(at - LEVEL_S, at) for period in history.stale_sources)
        return history.has_ailing_witness and not ails and at < upgraded_at

    def awaits_plan(self, at: float) -> bool:
        """Returns whether a plan of KIRA's is scheduled, and its time has not come."""
        history = self.history
        withdrawn_at = max(history.withdrawals.values(), default=FOREVER)
        is_scheduled = find_event(history, Event.UPGRADE_PLANNED) <= at < withdrawn_at
        return history.chain == "kira" and is_scheduled

    def is_in_ladder(self, at: float) -> bool:
        return False

    def find_obstacle(self, at: float) -> Obstacle | None:
        """Returns why the chain would halt if this node stopped now, if it would."""
        is_short = any(period.overlaps(at, at) for period in self.history.shortages)
        return Obstacle.OTHERS_DOWN if is_short and self.history.chain != "sentry" else None

    def list_other_failures(self) -> list[float]:
        """Returns when a different validator has failed."""
        halts = [at for at, event in self.history.events if event == Event.CHAIN_HALTED]
        return halts + [period.since for period in self.history.shortages]


@dataclass(frozen=True, kw_only=True)
class NetworkScene(Scene):
    """One of several hosts."""

    network: NetworkHistory
    host: HostRecord

    def list_other_hosts(self) -> list[HostRecord]:
        return [other for other in self.network.hosts if other.number != self.host.number]

    def is_level(self, number: int, at: float) -> bool:
        """Returns whether that node answers with the chain's latest block."""
        network = self.network
        if host := next((one for one in network.hosts if one.number == number), None):
            run, blocks = host.history.find_run(at), host.history.find_blocks(0, at)
            if not run or not blocks or is_cut_off(host.history, at):
                return False
            return run.serves_at <= at and run.last_block >= blocks[-1].height
        if number >= len(network.addresses):  # the source that stays on the first chain
            return all(at < upgrade.halted_at for upgrade in network.upgrades)
        latest = [commit for commit in network.commits if commit.at <= at][-1:]
        return any(network.addresses[number] in commit.signers for commit in latest)

    def shows_blocks(self, at: float) -> bool:
        others = set(self.host.witnesses) - {self.host.number}
        return not is_cut_off(self.history, at) and any(self.is_level(one, at) for one in others)

    def awaits_plan(self, at: float) -> bool:
        return self.network.chain == "kira" and any(
            upgrade.planned_at <= at <= upgrade.due_at + LEVEL_S
            for upgrade in self.network.upgrades
        )

    def is_in_ladder(self, at: float) -> bool:
        return self.network.chain == "kira" and any(
            upgrade.halted_at <= at <= upgrade.final_at for upgrade in self.network.upgrades
        )

    def find_obstacle(self, at: float) -> Obstacle | None:
        """Each validator has a power of one. Those that were stopped since the latest block no
        longer count."""
        commit = next((one for one in reversed(self.network.commits) if one.at <= at), None)
        if not commit:
            return None
        others = self.list_other_hosts()
        down = [one for one in others if not is_running(one.history, commit.at, at)]
        lost = {one.address for one in down}
        if self.host.is_validator:
            lost.add(self.host.address)
        elif all(one in down for one in others if not one.is_validator):
            lost |= {one.address for one in others if one.is_hidden}
        else:
            return None
        if 3 * len(commit.signers - lost) > 2 * len(commit.members):
            return None
        if not self.host.is_validator:
            return Obstacle.GROUP
        if self.host.address not in commit.members:
            return None
        return Obstacle.POWER if len(commit.members) <= 3 else Obstacle.OTHERS_DOWN

    def list_other_failures(self) -> list[float]:
        """A stop by a different agent is none, unless its operator has forced it. A sentry's
        accident counts, since it can be that of the validators behind it."""
        return [
            at
            for other in self.list_other_hosts()
            for at in list_accidents(other.history)
            if any(block.signed for block in other.history.find_blocks(0, at)[-2:])
        ]


def is_cut_off(history: History, at: float) -> bool:
    return any(outage.overlaps(at, at) for outage in history.outages)


def is_running(history: History, since: float, until: float) -> bool:
    """Returns whether one process of the node has run for all of this time, without a stop."""
    run = history.find_run(since)
    return bool(run and until < min(find_own_stop(history, run), run.ended_at))


def cut_shift(shift: Period, halts: list[float]) -> Period:
    return replace(shift, until=max(shift.since, min([shift.until, *halts])))


def list_signing_shifts(network: NetworkHistory, host: HostRecord) -> list[Period]:
    """A spare keeps the version that the host had, so it signs nothing after a halt for a different
    one."""
    shifts = []
    for shift in host.history.shifts:
        software = host.history.find_latest_run(shift.since).version.software
        halts = [
            upgrade.halted_at
            for upgrade in network.upgrades
            if upgrade.software != software and shift.since < upgrade.final_at
        ]
        shifts.append(cut_shift(shift, halts))
    return shifts


def list_scenes(history: History) -> list[Scene]:
    if not isinstance(history, NetworkHistory):
        # A spare signs nothing after an upgrade that the chain has voted for.
        halt = FOREVER if history.sdk else find_event(history, Event.UPGRADE_HEIGHT_REACHED)
        shifts = [cut_shift(one, [halt] * (one.since < halt)) for one in history.shifts]
        return [Scene(replace(history.hide_agents_words(), shifts=shifts))]
    hosts = [
        replace(host, history=host.history.hide_agents_words(), verdicts={})
        for host in history.hosts
    ]
    network = replace(history, hosts=hosts, lines=[])
    return [
        NetworkScene(
            replace(host.history, shifts=list_signing_shifts(network, host)),
            f"host {host.number}: ",
            network=network,
            host=host,
        )
        for host in hosts
    ]
