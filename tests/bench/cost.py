"""Measures what an agent costs its host, its node and a provider, next to the last release.

    STAGGER=build/release/stagger MAKE_HISTORY=build/release/tests/make_history \\
        python3 -m tests.bench.cost [--released FILE] [--seconds 60] [SCENE...]

Both programs play each scene at the same time, each on a chain of its own. It needs strace, and the
right to trace. While an agent sees no node, it reads all processes of its host once a minute. Run it
in `unshare -pf --mount-proc` for figures that do not depend on those. It exits with 1 if a cost has grown.
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from multiprocessing import get_context
from pathlib import Path

from tests.bench.agent import Stage, configure, curl_loop
from tests.bench.usage import Figures, measure_question_ms, measure_usage, trace_usage
from tests.runbook.scenes_upgrade import propose_upgrade
from tests.runbook.world import World
from tests.support.agent_case import CLEAN, Agent
from tests.support.gateway import Gateway
from tests.support.gossip_net import free_ports
from tests.support.large_chain import Json, Shape
from tests.support.large_host import LargeHost, count_calls, write_file
from tests.support.net import STAGGER, need_stagger, poll
from tests.support.releases import LAST_RELEASE, build_release

States = dict[str, Figures]
SETTLE_S = 15
AWAY_S = 25  # until a node that is down no longer counts as restarting
VERSION_FILES = 2000
PAST_BLOCKS = 300
CORE, PROVIDER = "% of a core", "calls to a provider a minute"
# The share of the last release's figure that counts as no growth, since two runs of one program
# differ by that much.
MOST_SHARES = {
    CORE: 1.1,
    "wake-ups a second": 1.1,
    "system calls a second": 1.1,
    "syncs a minute": 1.1,
    "calls to the node a minute": 1.1,
    PROVIDER: 1.1,
    "private MB": 1.05,
}


# --- scenes ---


def time_questions(program: str, config: Path, pid: int, port: int = 0) -> Figures:
    def run(*words: str) -> None:
        subprocess.run(
            [program, *words, "--config", config], capture_output=True, env=CLEAN, check=False
        )

    def get(path: str) -> None:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}") as reply:
            reply.read()

    commands = ("status", "check", "explain", "turns --agent", "upgrade status")
    questions = {command: partial(run, *command.split()) for command in commands}
    if port:
        questions |= {path: partial(get, path) for path in ("/metrics", "/")}
    return {f"ms for {name}": measure_question_ms(pid, ask) for name, ask in questions.items()}


def start_devnet(world: World, *options: str) -> str:
    """Returns the URL of the node that serves as a provider. Blocks take a second."""
    net = world.devnet("", 4, "--block-time", "1s", "--timeout-propose", "100ms", *options)
    return str(net.urls[3])


def start_agent(world: World, program: str, provider: str) -> Agent:
    """Starts an agent that runs its node, and has a page."""
    settings = world.in_its_hands(
        chain__others=provider, web__listen=f"127.0.0.1:{free_ports(1)[0]}"
    )
    if world.chain == "kira":
        settings["charter.block_time"] = "1s"
    agent = world.agent(0, settings)
    vars(agent)["words"] = lambda: [program, "run", "--config", str(agent.conf)]
    world.ready()
    time.sleep(SETTLE_S)
    return agent


def measure_state(program: str, agent: Agent, seconds: float) -> Figures:
    pid, port = agent.process.pid, int(agent.settings["web.listen"].rsplit(":", 1)[1])
    return (
        measure_usage(pid, seconds)
        | trace_usage(pid, seconds, agent.net.urls[0])
        | time_questions(program, agent.conf, pid, port)
    )


def play_maintenance(chain: str, program: str, seconds: float) -> States:
    is_cosmos = chain == "cosmos"
    with World(chain) as world:
        provider = start_devnet(world, *("--signed-blocks-window", "10000") * is_cosmos)
        agent = start_agent(world, program, provider)
        rest = measure_state(program, agent, seconds)
        pause = ("pause", "--force", "--reason", "work", "--expected", "1h", "--wait")
        status, said = agent.command(*pause, *("--stop",) * (not is_cosmos))
        assert status == 0, said
        time.sleep(AWAY_S)
        return {"at rest": rest, "node down": measure_state(program, agent, seconds)}


def play_halt(program: str, seconds: float) -> States:
    """KIRA halts for a fork that waits for the operator. The version's folder has many files."""
    with World("kira") as world:
        node = start_devnet(world, "--proposal-time", "8s", "--enactment-time", "1s")
        provider = world.stack.enter_context(Gateway(node))
        agent = start_agent(world, program, provider.url)
        rest = measure_usage(agent.process.pid, seconds)
        for number in range(VERSION_FILES):
            path = world.program_of(0).parents[1] / f"source/{number % 50}/{number}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
        propose_upgrade(world, "v0.4.14", "--new-chain-id", "kira-devnet-2", ahead_s=20)
        time.sleep(20 + SETTLE_S)
        provider.requests = 0
        halt = measure_usage(agent.process.pid, seconds)
        halt[PROVIDER] = provider.requests * 60 / seconds
        halt["times the processor time at rest"] = halt[CORE] / rest[CORE]
        return {"in a halt": halt}


def play_large_cosmos(validators: int, program: str, seconds: float) -> States:
    """Blocks take 6 s, and one validator's power changes in each."""
    with LargeHost(Shape(validators=validators), program) as host:
        host.start_validator()
        assert host.agent
        time.sleep(SETTLE_S)
        rest = measure_usage(host.agent.pid, seconds)
        rest |= time_questions(program, host.config, host.agent.pid)
        host.begin_maintenance()
        time.sleep(AWAY_S)
        down = {PROVIDER: count_calls(host.provider.server, seconds) * 60 / seconds}
        down |= time_questions(program, host.config, host.agent.pid)
        return {"at rest": rest, "node down": down}


def add_home(folder: str, stage: Stage, config: Path) -> None:
    """Gives the agent its node's home, as `setup` does, with a signing state that follows the
    blocks. Without one, each of the validator's signatures is in question, and is verified."""
    home, show_status = Path(folder, "home"), stage.server.routes["status"]

    def sign_and_show_status(params: Json) -> object:
        status = show_status(params)
        state = {"height": str(stage.tape.latest + 1), "round": 0, "step": 3}
        write_file(home / "data/priv_validator_state.json", json.dumps(state))
        return status

    stage.server.routes["status"] = sign_and_show_status
    write_file(home / "config/priv_validator_key.json", json.dumps(stage.tape.signer))
    write_file(config, f"{config.read_text()}[process]\nhome = {home}\n")


def play_large_kira(validators: int, program: str, seconds: float) -> States:
    """Blocks take 6 s, and no validator pauses. The agent gossips, and does not run its node."""
    start_s = int(time.time()) - PAST_BLOCKS * 6
    history = ("--busy", "0", "--block-ms", "6000", "--start-s", str(start_s))
    options = argparse.Namespace(
        validators=validators, blocks=PAST_BLOCKS, block_s=6, seconds=seconds, history=history
    )
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/log", "wb") as log:
        stage = Stage(folder, options)
        with stage.server as server:
            config, port = configure(folder, stage, page=True)
            add_home(folder, stage, config)
            status = [program, "status", "--json", "--config", config]
            agent = subprocess.Popen([program, "run", "--config", config], stderr=log)
            try:
                poll(
                    lambda: b'"running"' in subprocess.run(status, capture_output=True).stdout,  # noqa: PLW1510
                    "the agent has read the blocks",
                    600,
                    2,
                )
                time.sleep(SETTLE_S)
                rest = measure_usage(agent.pid, seconds)
                rest |= time_questions(program, config, agent.pid, port)
            finally:
                agent.kill()
                agent.wait()
            if validators == 100:
                rest["share of curl's time"] = rest[CORE] / curl_loop(server.url, 30)[0]
            return {"at rest": rest}


SCENES: dict[str, Callable[[str, float], States]] = {
    "cosmos": partial(play_maintenance, "cosmos"),
    "kira": partial(play_maintenance, "kira"),
    "halt": play_halt,
    "cosmos-180": partial(play_large_cosmos, 180),
    "kira-180": partial(play_large_kira, 180),
    "kira-100": partial(play_large_kira, 100),
}


# --- goals ---


def report_scene(scene: str, ours: States, released: States) -> bool:
    """Prints a line for each figure, and returns whether all goals are met."""
    is_good = True
    for state, figures in ours.items():
        print(f"{scene}, {state}: this build, the last release, the ratio")
        for name, value in figures.items():
            before = released[state][name]
            goal = before * MOST_SHARES[name] if name in MOST_SHARES else None
            is_missed = goal is not None and value > goal
            is_good &= not is_missed
            ratio = f"{value / before:.2f}" if before else "-"
            verdict = "" if goal is None else f"goal {goal:.3g}{', MISSED' * is_missed}"
            print(f"  {name:34} {value:9.3f} {before:9.3f} {ratio:>6}  {verdict}", flush=True)
    return is_good


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("scenes", nargs="*", metavar="SCENE", help=", ".join(SCENES))
    parser.add_argument("--released", help="the last release's program, in place of building it")
    parser.add_argument("--seconds", type=float, default=60, help="of each measurement")
    options = parser.parse_args()
    if unknown := set(options.scenes) - set(SCENES):
        parser.error(f"no such scene: {', '.join(unknown)}")
    need_stagger()
    released = options.released or str(build_release(Path(STAGGER).parent, LAST_RELEASE))
    programs = [os.path.abspath(program) for program in (STAGGER, released)]
    is_good = True
    for scene in options.scenes or SCENES:
        with ProcessPoolExecutor(len(programs), get_context("fork")) as pool:
            results = list(pool.map(SCENES[scene], programs, [options.seconds] * len(programs)))
        is_good &= report_scene(scene, *results)
    return int(not is_good)


if __name__ == "__main__":
    sys.exit(main())
