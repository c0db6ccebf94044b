"""Judges the commands that `status` shows: `safe-advice`."""

import re
from itertools import pairwise

from ..history import Actor, History
from .excuses import excuse
from .facts import Violation, Violations, describe_behaviour
from .trials import list_good_versions_given_up


def has_failed_before(history: History, name: str, at: float) -> bool:
    """Returns whether the version does not work, and stagger has replaced it with an older one
    without being asked to."""
    return not history.versions[name].works and any(
        before.version.name == name
        and run.version.rank < before.version.rank
        and run.by == Actor.STAGGER
        and run.at < at
        and not history.find_commands(0, run.at, "cancel", "backup restore", "reboot --cancel")
        and not any(
            command.target == run.version.name
            for command in history.find_commands(before.at - 3600, run.at, "reboot")
        )
        for before, run in pairwise(history.runs)
    )


def check_safe_advice(history: History) -> Violations:
    """What a typed remedy does to the other invariants is reported by those. A refusal for lack of
    room is fair: the data would have to be measured for each status."""
    for command in history.commands:
        if command.still_advised and command.refused and re.match(r"(sudo )?stagger", command.line):
            words = " ".join(
                word for word in command.line.split()[:3] if re.fullmatch(r"[a-z][a-z-]*", word)
            )
            yield Violation(
                command.at,
                f"`{words}` is shown and refused",
                command.output,
                excuse(history, command.at, command.ended_at, "no-room"),
            )
    for status in history.statuses:
        for remedy in (concern.get("remedy") or "" for concern in status.answer["concerns"]):
            name = (
                status.targets.get(found[1])
                if (found := re.search(r"--to '?([^\s']+)", remedy))
                else None
            )
            if name and has_failed_before(history, name, status.at):
                yield Violation(status.at, "advises to install a version that has failed", remedy)
    for change, successor, commands, excuses in list_good_versions_given_up(history):
        if commands and all(command.advised for command in commands):
            yield Violation(
                successor.at,
                "the command that is shown gives up a version that works",
                f"`{commands[0].line}` for {change.first.version.name}, "
                f"which {describe_behaviour(change.first.version.behaviour)}",
                excuses,
            )
