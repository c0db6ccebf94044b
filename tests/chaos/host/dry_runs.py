"""Tries each request with --dry-run before it is typed, for the invariant `dry-run-agrees`.

The story has to stay what it would be without them. A dry run takes no time on the clock, and one
that waits for the agent is ended after PATIENCE_S. It works outside of the node's disks, so no kill
counts its changes, and it is not among the operator's commands.
"""

import asyncio
import contextlib
import re
import signal

from ..history import Actor, DryRun
from ..machine.clock import now
from ..machine.processes import Output, Processes
from ..recorder import Recorder
from .node import ACTOR_VARIABLE

# `upgrade prepare --height` waits for one look at the node, which ends on the next whole second
PATIENCE_S = 1.5
INSTANT_S = 0.000001  # the clock moves only when all that is due now has happened


def has_dry_run(line: str) -> bool:
    return bool(
        re.match(r"stagger (reboot|rollback|pause|upgrade prepare)\b", line)
    ) and not re.search(r"[;&|]|--dry-run|--cancel", line)


async def run_dry(line: str, processes: Processes, recorder: Recorder) -> DryRun:
    at = now()
    lines: list[str] = []
    with contextlib.closing(Output(lines.append)) as output:
        process = processes.spawn(
            ["/bin/sh", "-c", f"exec {line} --dry-run"],
            output.writer,
            {ACTOR_VARIABLE: Actor.OPERATOR.value},
        )
        timer = asyncio.get_running_loop().call_later(PATIENCE_S, process.send, signal.SIGINT)
        try:
            status = await process.wait()
        finally:
            timer.cancel()
            process.send(signal.SIGINT)  # if the story has ended before it
    recorder.log(
        "operator",
        f"with --dry-run, `{line}` exits with {status}"
        + "".join(f"\n    {text}" for text in lines[-1:] if status),
    )
    return DryRun(
        at, None if status in (-signal.SIGINT, -signal.SIGKILL) else status, "\n".join(lines)
    )


async def try_before(line: str, processes: Processes, recorder: Recorder) -> list[DryRun]:
    """Repeats a dry run that is refused, since the agent can be in the middle of something that
    ends at the same instant."""
    first = await run_dry(line, processes, recorder)
    if not first.status or now() - first.at >= 0.1:
        return [first]
    await asyncio.sleep(INSTANT_S)
    return [first, await run_dry(line, processes, recorder)]
