"""Patches a devnet's node next to 100 busy processes that take file locks, with this build and with
the last release.

    STAGGER=build/release/stagger python3 -m tests.bench.busy_host [--released FILE] [--nice N]

A pass of the agent's loop is measured from outside, in the same way for both: the wait from a
question on its control socket to the answer, less the time for which the loop and the asker were
queued for a processor. One question is open nearly all the time. Everything runs on one core, in a
session of its own. It exits with 1 if this build's patch fails, or one of its commands does.
"""

from __future__ import annotations

import argparse
import contextlib
import os
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

from tests.runbook.world import World
from tests.support.agent_case import CLEAN, Agent
from tests.support.net import STAGGER, dies_with_me, need_stagger, poll
from tests.support.releases import LAST_RELEASE, build_release

BUSY_PROCESSES = 100
ASK_AGAIN_S = 0.1
PATCH_S = 180
BLOCK_TIME = "2s"
NO_ANSWER = 3
# Once its input ends, it keeps taking a lock, computing with it, and letting go.
BUSY = """
use Fcntl ':flock';
open(my $file, '>', $ARGV[0]) or die;
<STDIN>;
while (1) { flock($file, LOCK_EX); for (1 .. 20000) {} flock($file, LOCK_UN); }
"""
# Real nodes lock their databases, and the devnet's does not.
NODE = """#!/bin/sh
if [ "$1" = start ]; then exec perl -e '
    use Fcntl ":flock"; $^F = 99; open(my $file, ">>", shift) or die;
    flock($file, LOCK_EX | LOCK_NB) or die "locked"; exec @ARGV' "{lock}" "{real}" "$@"; fi
exec "{real}" "$@"
"""


@dataclass
class Figures:
    waits_s: list[float] = field(default_factory=list)
    passes: list[tuple[float, float]] = field(default_factory=list)  # their lengths and starts
    statuses: list[int] = field(default_factory=list)
    patch_status: int = 0
    began: float = field(default_factory=time.monotonic)
    patch_s: float = 0
    said: str = ""


def lock_databases_at_start(world: World, version: str) -> None:
    program = world.program_of(0, version)
    lock = world.net.home_of(0) / "data/application.db/LOCK"
    lock.parent.mkdir(exist_ok=True)
    real = program.rename(program.with_name("real"))
    program.write_text(NODE.format(lock=lock, real=real))
    program.chmod(0o755)


@contextlib.contextmanager
def keep_host_busy(folder: Path, niceness: int) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        processes = []
        for number in range(BUSY_PROCESSES):
            process = subprocess.Popen(
                ["perl", "-e", BUSY, folder / f"busy-{number}"],
                stdin=subprocess.PIPE,
                preexec_fn=dies_with_me,  # noqa: PLW1509
            )
            stack.callback(process.wait)
            os.setpriority(os.PRIO_PROCESS, process.pid, niceness)
            processes.append(process)
        for process in processes:
            stack.callback(process.kill)
            assert process.stdin
            process.stdin.close()
        yield


def read_queued_s(agent: Agent) -> float:
    """Returns for how long the agent's loop and this thread have waited for a processor so far."""
    files = (f"/proc/{agent.process.pid}/schedstat", "/proc/thread-self/schedstat")
    return sum(int(Path(file).read_text().split()[1]) for file in files) / 1e9


def time_answers(agent: Agent, figures: Figures, done: threading.Event) -> None:
    """Asks with a line that the loop refuses at once, so that the answer costs it nothing."""
    while not done.wait(ASK_AGAIN_S):
        queued_s, asked = read_queued_s(agent), time.monotonic()
        with socket.socket(socket.AF_UNIX) as line, contextlib.suppress(ConnectionError):
            line.connect(str(agent.dir / "control"))
            line.sendall(b"{}\n")
            line.recv(4096)
        wait_s = time.monotonic() - asked
        figures.waits_s.append(wait_s)
        figures.passes.append((wait_s - (read_queued_s(agent) - queued_s), asked))


def start_command(program: str, agent: Agent, *words: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        [program, *words, "--config", agent.conf],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        env=CLEAN,
    )


def measure_patch(program: str, agent: Agent) -> Figures:
    """Requests the patch, and types `unhold` and `status` again and again until it has ended."""
    figures, done = Figures(), threading.Event()
    timer = threading.Thread(target=time_answers, args=(agent, figures, done))
    timer.start()
    patch = start_command(
        program, agent, "reboot", "--to", "v2", "--wait", "--timeout", f"{PATCH_S}s"
    )
    while patch.poll() is None:
        for word in ("unhold", "status"):
            command = start_command(program, agent, word)
            command.communicate()
            figures.statuses.append(command.returncode)
        time.sleep(1)
    figures.said = patch.communicate()[0]
    figures.patch_status, figures.patch_s = patch.returncode, time.monotonic() - figures.began
    done.set()
    timer.join()
    return figures


def measure_program(program: str, niceness: int) -> Figures:
    with World() as world:
        world.devnet("kira", 4, "--block-time", BLOCK_TIME)
        settings = world.in_its_hands(0, "v2", charter__block_time=BLOCK_TIME)
        agent = world.agent(0, settings | {"agent.expected": "30s"})
        for version in ("", "v2"):
            lock_databases_at_start(world, version)
        vars(agent)["words"] = lambda: [program, "run", "--config", str(agent.conf)]
        agent.start()
        poll(lambda: agent.status().get("signing"), "it signs", PATCH_S)
        with keep_host_busy(world.net.home, niceness):
            return measure_patch(program, agent)


def print_figures(name: str, figures: Figures) -> None:
    longest = sorted(figures.passes, reverse=True)[:3]
    listed = ", ".join(f"{length:.2f} s (at {at - figures.began:.0f} s)" for length, at in longest)
    print(
        f"{name}: longest passes {listed}; longest wait {max(figures.waits_s):.2f} s, "
        f"median {statistics.median(figures.waits_s):.3f} s of {len(figures.waits_s)}; "
        f"{figures.statuses.count(NO_ANSWER)} of {len(figures.statuses)} commands without an "
        f"answer; the patch's command exits with {figures.patch_status} after "
        f"{figures.patch_s:.0f} s; load {os.getloadavg()[0]:.0f}",
        flush=True,
    )
    if figures.patch_status != 0:
        print(figures.said, flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--released", help="the last release's program, in place of building it")
    parser.add_argument(
        "--nice", type=int, default=0, help="of the busy processes, if others use the core too"
    )
    options = parser.parse_args()
    need_stagger()
    released = options.released or str(build_release(Path(STAGGER).parent, LAST_RELEASE))
    with contextlib.suppress(PermissionError):  # a shell has made it a group's leader
        os.setsid()
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    ours = measure_program(os.path.abspath(STAGGER), options.nice)
    print_figures("this build", ours)
    print_figures("last release", measure_program(os.path.abspath(released), options.nice))
    return int(ours.patch_status != 0 or any(ours.statuses))


if __name__ == "__main__":
    sys.exit(main())
