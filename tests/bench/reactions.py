"""Measures how soon an agent reacts, next to the last release.

    STAGGER=build/release/stagger python3 -m tests.bench.reactions [--released FILE] [--tries 6] [REACTION...]

The tries begin at different moments of a block, and those of both programs run at the same time. It
exits with 1 if a mean is longer than the last release's by more than the tries can tell apart.
"""

from __future__ import annotations

import argparse
import math
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from multiprocessing import get_context
from pathlib import Path

from tests.runbook.world import World
from tests.support.large_chain import Shape
from tests.support.large_host import LargeHost
from tests.support.net import STAGGER, Devnet, need_stagger, poll
from tests.support.releases import LAST_RELEASE, build_release

LOOK_S = 0.02
BEAT_S = 1
SOURCE_CYCLE_S = 6  # in which blocks and the looks at a provider meet in every way
SHAPE = Shape(validators=8, block_s=2, past=40)


def await_moment(has_come: Callable[[], object], what: str, patience_s: float = 120) -> float:
    poll(has_come, what, patience_s, LOOK_S)
    return time.time()


def measure_stop_s(program: str, offset_s: float) -> float:
    """Returns the time from the block that brings the permit to the node's end."""
    with World("kira") as world:
        net = world.devnet("kira", 7, "--block-time", "1s", "--min-validators", "3")
        agent = world.agent(0, world.in_its_hands(charter__block_time="1s"))
        vars(agent)["words"] = lambda: [program, "run", "--config", str(agent.conf)]
        time.sleep(offset_s)
        world.ready()
        pid, seen = net.pid(0), dict[int, float]()
        status, said = agent.command("reboot")
        assert status == 0, said

        def has_stopped() -> bool:
            seen.setdefault(net.height(1), time.time())
            return bool(net.pid(0) != pid)

        stopped = await_moment(has_stopped, "the node stops")
        net.next_blocks(2, 1)
        left = next(h for h in sorted(seen) if net.address(0) not in net.members(h + 1, 1))
        return stopped - seen[left - 2]  # the pause is in the next block, and counts two later


def send_as_trustee(net: Devnet, number: int, *words: str) -> None:
    whose = ("--node", net.urls[number], "--key-file", net.home_of(number) / "account.key")
    subprocess.run(
        [STAGGER, "tx", *words, "--wait", "--chain", "dcl", *whose],
        capture_output=True,
        check=True,
    )


def measure_switch_s(program: str, offset_s: float) -> float:
    """Returns the time from the old binary's request for the upgrade to the new one's start."""
    with World("cosmos") as world:
        net = world.devnet("cosmos", 4, "--block-time", "1s")
        agent = world.agent(0, world.in_its_hands(0, "v9"))
        vars(agent)["words"] = lambda: [program, "run", "--config", str(agent.conf)]
        time.sleep(offset_s)
        world.ready()
        pid, height = net.pid(0), str(net.height(1) + 12)
        send_as_trustee(net, 1, "submit-upgrade", "--name", "v9", "--height", height)
        send_as_trustee(net, 2, "approve-upgrade", "--name", "v9")
        halted = await_moment((net.home_of(0) / "data/upgrade-info.json").exists, "the halt")
        return await_moment(lambda: net.pid(0) not in (0, pid), "the new binary runs") - halted


def measure_kill_s(program: str, offset_s: float) -> float:
    """Returns the time from a spare's first block to the end of a node that has ceased to answer."""
    with LargeHost(SHAPE, program) as host:
        time.sleep(offset_s)
        host.start_validator()
        host.is_loading = True
        await_moment(lambda: not host.node.thread, "the node is silent")
        time.sleep(2 * SHAPE.block_s + offset_s * SOURCE_CYCLE_S)
        host.does_spare_sign = True
        signed = host.chain.find_due_time(host.chain.head + 1)
        return await_moment(lambda: not host.find_process(), "the node is killed") - signed


REACTIONS = {"permit": measure_stop_s, "halt": measure_switch_s, "signer": measure_kill_s}


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("reactions", nargs="*", metavar="REACTION", help=", ".join(REACTIONS))
    parser.add_argument("--released", help="the last release's program, in place of building it")
    parser.add_argument("--tries", type=int, default=6)
    options = parser.parse_args()
    if unknown := set(options.reactions) - set(REACTIONS):
        parser.error(f"no such reaction: {', '.join(unknown)}")
    need_stagger()
    program = options.released or str(build_release(Path(STAGGER).parent, LAST_RELEASE))
    programs = [os.path.abspath(one) for one in (STAGGER, program)]
    offsets = [BEAT_S * number / options.tries for number in range(options.tries)]
    is_good = True
    for name in options.reactions or REACTIONS:
        with ProcessPoolExecutor(2 * options.tries, get_context("fork")) as pool:
            tries = [pool.map(partial(REACTIONS[name], one), offsets) for one in programs]
            times = [list(one) for one in tries]
        ours, released = map(statistics.mean, times)
        error_s = math.sqrt(sum(map(statistics.variance, times)) / options.tries)
        is_slower = ours > released + 2 * error_s
        is_good &= not is_slower
        print(
            f"{name}: {ours:.2f} s, the last release {released:.2f} s; "
            f"standard error {error_s:.2f} s{', MISSED' * is_slower}",
            flush=True,
        )
    return int(not is_good)


if __name__ == "__main__":
    sys.exit(main())
