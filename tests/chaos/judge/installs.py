"""Judges `runs-installed`: what stagger calls installed, upgraded or proven is the version that
runs."""

import re

from ..history import FOREVER, Block, Event, History, Status
from .excuses import excuse
from .facts import Violation, Violations, list_lasting_faults


def list_meanings(history: History, target: str, at: float) -> set[str]:
    """Returns the versions that a target has stood for: there are several if the files in its
    folder were replaced. An image is shown with its digest."""
    target = target.partition("@")[0]
    return {
        status.targets[target]
        for status in history.statuses
        if status.at <= at and target in status.targets
    }


def shows_other_version(history: History, status: Status) -> bool:
    """Judges only the versions that stagger was asked to install, and only between its steps."""
    runtime, run = status.answer.get("runtime") or {}, history.find_run(status.at)
    if not run or runtime.get("step") != "none":
        return False
    meanings = list_meanings(history, runtime.get("installed") or "", status.at)
    return (
        any(command.target in meanings for command in history.find_commands(0, status.at, "reboot"))
        and run.version.name not in meanings
    )


def excuse_unseen_change(history: History, at: float) -> tuple[str, ...]:
    """The agent finds the process of a node that scripts install by its databases, which takes
    process.home. Otherwise it cannot see that someone else has chosen a binary."""
    count = history.count_events(0, at, Event.BINARY_CHANGED_BY_HAND, Event.INSTALL_SCRIPT_GUESSED)
    return excuse(history, 0, at, "no-home") if count and history.driver != "docker" else ()


def find_false_version(history: History, status: Status, _: list[Block]) -> Violation | None:
    if not shows_other_version(history, status):
        return None
    return Violation(
        status.at,
        "status calls a version installed while a different one runs",
        excuses=excuse_unseen_change(history, status.at),
    )


def list_false_successes(history: History) -> Violations:
    for at, text in ((at, text) for at, who, text in history.lines if who == "agent"):
        if found := re.search(r"upgrade (\S+) has succeeded", text):
            version = history.find_latest_run(at).version
            if found[1] not in (
                version.name,
                version.software,
            ) and version.name not in list_meanings(history, found[1], at):
                yield Violation(
                    at,
                    "an upgrade has succeeded while a different version runs",
                    f"{found[1]}, and {version.name} runs",
                )
        elif "has passed its trial" in text:
            trial = (
                next(
                    (
                        status.answer.get("trial")
                        for status in reversed(history.statuses)
                        if status.at < at
                    ),
                    None,
                )
                or {}
            )
            meanings, version = (
                list_meanings(history, trial.get("version") or "", at),
                history.find_latest_run(at).version,
            )
            if meanings and version.name not in meanings:
                yield Violation(
                    at,
                    "a version has passed its trial while a different one runs",
                    f"{trial['version']}, and {version.name} runs",
                    excuse_unseen_change(history, at),
                )


def check_runs_installed(history: History) -> Violations:
    yield from list_lasting_faults(history, find_false_version)
    yield from list_false_successes(history)
    for command in history.find_commands(0, FOREVER, "reboot"):
        if command.target and command.status == 0 and command.waits:
            version = history.find_latest_run(command.ended_at).version
            meanings = {command.target} | list_meanings(
                history, command.line.split("--to")[1].split()[0], command.ended_at
            )
            if version.name not in meanings:
                yield Violation(
                    command.ended_at,
                    "`reboot --to --wait` has succeeded while a different version runs",
                    f"{command.target}, and {version.name} runs",
                )
