"""Judges `setup --start` and `setup --give-back`: `handed-whole`."""

import signal
from itertools import pairwise

from ..history import HandOver, History
from .facts import Violation, Violations
from .key import is_next_to_spare

AGENT, OLD_UNIT = ["stagger.service"], ["old.service"]
STATUSES = {"done": (0,), "undone": (4,), "refused": (2,), "any": (0, 4), "given up": (4,)}


def list_second_nodes(history: History) -> Violations:
    for run in history.runs:
        if run.next_to:
            yield Violation(run.at, "two nodes have run with one key", f"by {run.by.value}")
        if is_next_to_spare(history, run):
            yield Violation(run.at, "started the node while a spare signs", f"by {run.by.value}")


def find_wrong_services(history: History, one: HandOver) -> str:
    """Returns what is wrong with the services after a command that has moved the node or tried
    to."""
    is_agents = ("--start" in one.command.line) == (one.command.status == 0)
    expected = AGENT if is_agents else OLD_UNIT
    if history.driver != "process" and not is_agents:
        expected = []
    if one.active != expected or one.at_boot != expected:
        return f"active: {one.active}; at a boot: {one.at_boot}; expected: {expected}"
    if history.driver == "process" and one.refuses_stop != is_agents:
        return f"the old unit {'refuses' if one.refuses_stop else 'accepts'} a stop"
    return ""


def list_faults_of_command(history: History, one: HandOver) -> Violations:
    command = one.command
    runs = [run for run in history.runs if command.at <= run.at <= command.ended_at]
    if len(one.at_boot) > 1:
        yield Violation(command.ended_at, "a boot would start both services", command.line)
    if command.status == -signal.SIGKILL:
        return
    if command.status not in STATUSES[one.expects]:
        yield Violation(command.ended_at, f"the command was not {one.expects}", command.output)
    if runs and (command.refused or history.driver != "process"):
        yield Violation(runs[0].at, "restarted a node that it had to leave alone", command.line)
    if command.refused or one.expects == "given up":
        return
    if wrong := find_wrong_services(history, one):
        yield Violation(command.ended_at, "did not leave exactly the right service", wrong)
    if (one.was_signing or runs) and not one.signs:
        yield Violation(command.ended_at, "the validator does not sign afterwards", command.line)
    if runs and one.was_signing and history.find_blocks(runs[-1].serves_at, command.ended_at) == []:
        yield Violation(command.ended_at, "ended before the node has taken a block", command.line)


def list_faults_with_copies(history: History) -> Violations:
    for copy in history.home_copies:
        at, line = copy.command.ended_at, copy.command.line
        if copy.is_followed and not copy.is_move:
            yield Violation(at, "gave the agent the home of a different node", line)
        if copy.is_move and not copy.is_followed:
            yield Violation(at, "did not follow the home that has moved", line)
        if not copy.is_key_left:
            yield Violation(at, "advised removing the validator's only key", line)


def check_handed_whole(history: History) -> Violations:
    if not history.handovers:
        return
    yield from list_second_nodes(history)
    yield from list_faults_with_copies(history)
    for one in history.handovers:
        yield from list_faults_of_command(history, one)
    for before, run in pairwise(history.runs):
        if run.version != before.version and not history.find_commands(before.at, run.at, "reboot"):
            yield Violation(run.at, "the node has lost its version", run.version.name)
