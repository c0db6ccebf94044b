"""Judges `dry-run-agrees`: a dry run ends like the request that follows it, and places no file."""

from ..history import Command, History
from .excuses import excuse
from .facts import Violation, Violations

# What a request says when it fails a check, and what its dry run has to say if it has left that
# check out.
LEFT_OUT = {
    "does not run here": "not checked: whether the binary runs here",
    " pull failed": "not checked: whether the image is on this host",
    "the snapshot is not loaded": "not checked: the snapshot",
}
MOMENT_S = 0.1


def find_answer(command: Command) -> int | None:
    """Returns the status with which the request itself was answered, or None if that is not known.
    After --wait, the exit status tells how the work has ended."""
    if command.waits and "answered by" in command.output:
        return 0
    if command.status is None or command.status < 0 or (command.waits and command.status > 2):
        return None
    return command.status


def has_named_check(command: Command) -> bool:
    return any(
        failure in command.output and note in command.dry_runs[0].output
        for failure, note in LEFT_OUT.items()
    )


def check_dry_run_agrees(history: History) -> Violations:
    for command in (command for command in history.commands if command.dry_runs):
        first, answer = command.dry_runs[0], find_answer(command)
        statuses = {dry_run.status for dry_run in command.dry_runs}
        answered_at = command.at if command.waits and answer == 0 else command.ended_at
        is_alone = not any(
            other is not command and first.at - MOMENT_S <= other.at <= answered_at + MOMENT_S
            for other in history.commands
            if other.ended_at >= first.at
        )
        if command.placed_dry and is_alone:
            yield Violation(
                first.at,
                "a dry run has placed its file",
                f"{command.line}: {', '.join(command.placed_dry)}",
            )
        if (
            answer is None
            or None in statuses
            or answer in statuses
            or has_named_check(command)
            or not is_alone
        ):
            continue
        yield Violation(
            command.at,
            f"a dry run exits with {first.status}, and its request with {answer}",
            f"{command.line}: {(first.output if first.status else command.output)[-300:]}",
            excuse(history, first.at - MOMENT_S, answered_at + MOMENT_S, "situation-changed"),
        )
