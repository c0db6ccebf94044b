"""Judges whether one validator at a time tries the version of a rolling upgrade, and whether the
agents learn from each other when it fails (`bad-release-stops`)."""

from ..history import FOREVER, Event, Run
from ..judge.facts import Violation, Violations
from .history import HostRecord, NetworkHistory, Upgrade

# from a rollback until all have heard of it, and a pause that was sent before is in force
HEARD_S = 36
TRIAL_S = 300  # for which a version runs before it can have passed
DELAY_S = 25 * 60  # from its start, after which the others might no longer wait for a host
# after which a report might not have been made or heard
DISTURBANCES = (
    Event.AGENT_KILLED,
    Event.AGENT_KEPT_DOWN,
    Event.HOST_CRASHED,
    Event.LINK_CUT,
    Event.DISK_FULL,
)


def list_runs(host: HostRecord, upgrade: Upgrade) -> list[Run]:
    return [run for run in host.history.runs if run.version.name == upgrade.software]


def find_undoing(host: HostRecord, upgrade: Upgrade) -> float:
    """Returns when a different version was started after the plan's, or FOREVER."""
    tried_at = min((run.at for run in list_runs(host, upgrade)), default=FOREVER)
    later = (run for run in host.history.runs if run.version.name != upgrade.software)
    return min((run.at for run in later if run.at > tried_at), default=FOREVER)


def is_disturbed(host: HostRecord, until: float) -> bool:
    history = host.history
    has_typed = history.find_commands(0, until, "reboot", "pause", "rollback", "cancel")
    has_trouble = history.stalls or history.signer_absences
    return bool(history.count_events(0, until, *DISTURBANCES) or has_typed or has_trouble)


def has_reported(host: HostRecord, upgrade: Upgrade, at: float) -> bool:
    """Returns whether all have to know at this time that the host has undone the version."""
    is_in_set = all(block.in_set for block in host.history.find_blocks(at - 6, at))
    is_heard = find_undoing(host, upgrade) < at - HEARD_S
    return is_heard and is_in_set and not is_disturbed(host, at)


def find_turn_start(host: HostRecord, run: Run) -> float:
    """Returns when the validator was last in the set before this run."""
    return max(
        (block.at for block in host.history.find_blocks(0, run.at) if block.in_set), default=0
    )


def judge_turns(history: NetworkHistory, upgrade: Upgrade) -> Violations:
    validators = [host for host in history.hosts if host.is_validator]
    for host in validators:
        for run in list_runs(host, upgrade)[:1]:
            at = find_turn_start(host, run)
            undone = [other.number for other in validators if has_reported(other, upgrade, at)]
            might_work = any(
                find_undoing(other, upgrade) > at
                for other in validators
                if other is not host and any(one.at < at for one in list_runs(other, upgrade))
            )
            if len(undone) >= 2 and not might_work and not is_disturbed(host, run.at):
                detail = f"host {host.number}, after hosts {undone} have undone it"
                yield Violation(run.at, "a release that has failed twice is tried again", detail)


def is_on_trial(host: HostRecord, upgrade: Upgrade, at: float) -> bool:
    """Returns whether the host has the version at this time, and the others still have to wait for
    it. It also has it between two of its exits."""
    runs = [run for run in list_runs(host, upgrade) if run.at < find_undoing(host, upgrade)]
    return bool(runs) and runs[0].at <= at < min(runs[-1].ended_at, runs[0].at + DELAY_S)


def might_have_passed(host: HostRecord, upgrade: Upgrade, at: float) -> bool:
    return any(min(run.ended_at, at) - run.at >= TRIAL_S for run in list_runs(host, upgrade))


def judge_first_trial(history: NetworkHistory, upgrade: Upgrade) -> Violations:
    validators = [host for host in history.hosts if host.is_validator]
    for host in validators:
        for run in list_runs(host, upgrade)[:1]:
            others = [other for other in validators if other is not host]
            trying = [
                other.number
                for other in others
                if is_on_trial(other, upgrade, run.at) and not is_disturbed(other, run.at)
            ]
            might_work = any(might_have_passed(other, upgrade, run.at) for other in others)
            if trying and not might_work and not is_disturbed(host, run.at):
                detail = f"host {host.number}, while hosts {trying} have it on trial"
                yield Violation(run.at, "a release is tried twice at once", detail)


def judge_holds(history: NetworkHistory, upgrade: Upgrade) -> Violations:
    """On a disturbed host, an installation can fail before its version has run."""
    for host in history.hosts:
        for status in host.history.statuses:
            is_held = any(
                one.get("code") == "release-held" and one.get("subject") == upgrade.software
                for one in status.answer.get("concerns", [])
            )
            failed = sum(
                find_undoing(other, upgrade) < FOREVER or is_disturbed(other, status.at)
                for other in history.hosts
            )
            if is_held and failed < 2:
                detail = f"host {host.number}, although it has failed on {failed}"
                yield Violation(status.at, "a release is held without two failures", detail)
                break


def check_bad_release_stops(history: NetworkHistory) -> Violations:
    for upgrade in (upgrade for upgrade in history.upgrades if upgrade.kind == "rolling"):
        yield from judge_first_trial(history, upgrade)
        yield from judge_turns(history, upgrade)
        yield from judge_holds(history, upgrade)
