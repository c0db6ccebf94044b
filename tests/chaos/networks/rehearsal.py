"""Holds what the agents vouch for against what their hosts have run (`tried-or-said`)."""

import re

from ..history import Command, Status
from ..judge.facts import Violation, Violations
from .history import HALTING_KINDS, HostRecord, NetworkHistory, Tryout, Upgrade

REPORTED_S = 15  # after a run has ended, by when the agent has its result
SAYS_UNTRIED = re.compile(r"was not tried|rehearsal has failed|this host's binary has failed")


def list_tryouts(host: HostRecord, upgrade: Upgrade, part: str, until: float) -> list[Tryout]:
    return [one for one in host.tryouts if one.part == part and upgrade.planned_at < one.at < until]


def has_run_well(host: HostRecord, upgrade: Upgrade, part: str, at: float) -> bool:
    runs = list_tryouts(host, upgrade, part, at)
    return bool(runs) and not runs[-1].crashes


def keeps_crashing(host: HostRecord, upgrade: Upgrade, part: str, at: float) -> bool:
    runs = list_tryouts(host, upgrade, part, at - REPORTED_S)[-2:]
    return len(runs) == 2 and all(run.crashes for run in runs)


def judge_status(host: HostRecord, upgrade: Upgrade, status: Status) -> Violations:
    outlook, own = status.answer.get("outlook") or {}, status.answer.get("upgrade") or {}
    if outlook.get("name") != upgrade.software or own.get("name") != upgrade.software:
        return
    detail = f"host {host.number}: {outlook['text']}"
    if (
        outlook["answer"] == "continues"
        and not has_run_well(host, upgrade, "new version", status.at)
        and not SAYS_UNTRIED.search(outlook["text"])
    ):
        yield Violation(status.at, "will continue, with a version that was not tried", detail)
    needed = ("new version",) if upgrade.kind == "switch" else ("new version", "export")
    is_unready = own.get("program") == "unfit" if upgrade.is_of_pool else own.get("needs")
    for part in needed:
        if keeps_crashing(host, upgrade, part, status.at) and not is_unready:
            yield Violation(status.at, f"ready, though the {part} keeps crashing", detail)


def judge_fallback(host: HostRecord, upgrade: Upgrade, command: Command) -> Violations:
    line = re.search(r"(?m)^ +fallback +possible.*", command.output)
    if not line:
        return
    detail = f"host {host.number}: {line[0].strip()}"
    if keeps_crashing(host, upgrade, "export", command.at):
        yield Violation(command.at, "fallback possible, though the export keeps crashing", detail)
    elif not has_run_well(host, upgrade, "return", command.ended_at) and not SAYS_UNTRIED.search(
        line[0]
    ):
        yield Violation(command.at, "fallback possible, with a return that was not tried", detail)


def check_tried_or_said(history: NetworkHistory) -> Violations:
    for upgrade in (upgrade for upgrade in history.upgrades if upgrade.kind in HALTING_KINDS):
        for host in history.hosts:
            for status in host.history.statuses:
                if upgrade.planned_at < status.at < upgrade.due_at:
                    yield from judge_status(host, upgrade, status)
            for command in host.history.commands:
                if upgrade.planned_at < command.at < upgrade.due_at:
                    yield from judge_fallback(host, upgrade, command)
