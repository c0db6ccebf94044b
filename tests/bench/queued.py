"""Measures how often an agent on KIRA and DCL asks its node while a request waits in the queue, and
whether it still uses each permit in time. It runs on the virtual clock.

    python3 -m tests.bench.queued [--turns N] [--agent PROGRAM] [CHAIN:SECONDS...]

The exit status is 0 if no permit was lost, and no agent has made more than 5 calls a second.
$STAGGER is the program, and with --agent only the devnet's.
"""

import argparse
import os
import re
import subprocess
import sys
import time
from typing import NamedTuple

from tests import SOURCE
from tests.support.agent_case import Agent
from tests.support.gateway import Gateway
from tests.support.net import Devnet

CALLS_MAX = 5
VALIDATORS = 7
ABSENT = (5, 6)
LIVE_BLOCKS = 10  # after which a validator that is down no longer counts as live
EPOCH = 3  # blocks
COUNTED_S = 60
NETWORKS = ("kira:1", "kira:6", "dcl:1", "dcl:6")


class Figures(NamedTuple):
    calls_a_second: float
    permits: int
    pauses: int
    late_pauses: int  # after the earliest block that a permit allows


def count_calls_in_queue(net: Devnet, gateway: Gateway, agent: Agent) -> float:
    """Two validators are down, so that the draw has no room."""
    for number in ABSENT:
        net.node("stop", number)
    if net.chain == "kira":
        net.next_blocks(LIVE_BLOCKS)
    agent.command("reboot")
    agent.until(lambda status: status["state"] == "WAITING", "the request is in the queue")
    before = gateway.requests
    time.sleep(COUNTED_S)
    calls = gateway.requests - before
    assert agent.status()["state"] == "WAITING", agent.tail()
    agent.forget()
    for number in ABSENT:
        net.node("start", number)
    assert agent.command("wait")[0] == 0, agent.tail()
    return calls / COUNTED_S


def measure_network(chain: str, block_s: str, options: argparse.Namespace) -> Figures:
    times = ("--block-time", f"{block_s}s", "--timeout-propose", "1s")
    with Devnet(chain, VALIDATORS, *times) as net, Gateway(net.urls[0]) as gateway:
        settings = {
            "chain.node": gateway.url,
            "agent.log": "debug",
            "charter.block_time": f"{block_s}s",
            "runtime.driver": "command",
            "command.stop": "true",
            "command.start": "true",
        }
        with Agent(net, 0, settings) as agent:
            if options.agent:
                agent.words = lambda: [options.agent, "run", "--config", str(agent.conf)]
            agent.start().runs()
            calls = count_calls_in_queue(net, gateway, agent)
            for _ in range(options.turns - 1):
                assert agent.command("reboot", "--wait")[0] == 0, agent.tail()
            log = "\n".join(agent.lines())
    boundaries = {EPOCH * int(epoch) for epoch in re.findall(r"epoch (\d+): .* -> permit", log)}
    pauses = {int(height) for height in re.findall(r"paused in block (\d+)", log)}
    earliest = {boundary + (2 if chain == "dcl" else 1) for boundary in boundaries}
    return Figures(calls, len(boundaries), len(pauses), len(pauses - earliest))


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("networks", nargs="*", default=NETWORKS, help="a chain and its block time")
    parser.add_argument("--turns", type=int, default=10)
    parser.add_argument("--agent", help="the agent's program, such as an earlier release")
    parser.add_argument("--play", action="store_true", help="measure in this process")
    options = parser.parse_args()
    if not options.play:
        on_clock = [sys.executable, "-m", "tests.support.on_clock", "--grid=0.01"]
        play = [sys.executable, "-m", "tests.bench.queued", "--play", *sys.argv[1:]]
        os.environ.setdefault("STAGGER", str(SOURCE / "build/dev/stagger"))
        return subprocess.run([*on_clock, *play], cwd=SOURCE, check=False).returncode
    print("|chain|block|calls a second|permits|pauses|of them late|\n|---|---|---|---|---|---|")
    is_good = True
    for network in options.networks:
        chain, _, block_s = network.partition(":")
        calls, permits, pauses, late = measure_network(chain, block_s, options)
        print(f"|{chain}|{block_s} s|{calls:.1f}|{permits}|{pauses}|{late}|", flush=True)
        is_good &= calls <= CALLS_MAX and permits == pauses == options.turns
    return 0 if is_good else 1


if __name__ == "__main__":
    sys.exit(main())
