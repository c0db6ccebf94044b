"""Four real dcld validators rest until a transaction brings the height of a pool upgrade. Its new
version exits, three of them skip it, and the chain rests again. The fourth has an agent with one
node in chain.others. That has to name the skip, and its advice has to lead back to the chain.

    STAGGER_DCLD=FOLDER pytest -s tests/real/test_skip.py

It needs FOLDER/v1.5.2/dcld, and is skipped without it.
"""

import shlex
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from tests.real.dcl import PROGRAMS
from tests.real.dcl_guide import OLD, RestingNet
from tests.support.agent_case import Agent
from tests.support.net import poll

PLAN = "v9.9.9"
VOTE_BLOCKS = 6
HALT_S = 40  # after which the first blocks after the halt seem old, since they bear its time
PATIENCE_S = 240
WITH_AGENT = 3
FAILING = (
    '#!/bin/sh\n[ "$1" = start ] || exit 0\necho "panic: the migration has failed" >&2\nexit 2\n'
)


def place_versions(home: Path) -> None:
    old, new = (home / f"cosmovisor/{name}/bin/dcld" for name in ("genesis", f"upgrades/{PLAN}"))
    for program in (old, new):
        program.parent.mkdir(parents=True)
    old.symlink_to(PROGRAMS / OLD / "dcld")
    new.write_text(FAILING)
    new.chmod(0o755)


def start_with_skip(net: RestingNet, number: int, height: int) -> None:
    net.kill_node(number)
    net.children[number] = subprocess.Popen(
        [net.program, "start", "--home", net.home_of(number), f"--unsafe-skip-upgrades={height}"],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )


def wait_for_situation(agent: Agent, situation: str | None) -> dict[str, Any]:
    def find() -> dict[str, Any] | None:
        status: dict[str, Any] = agent.status()
        return status if status.get("situation") == situation else None

    try:
        return dict(poll(find, f"the situation is {situation}", PATIENCE_S, 1))
    finally:
        print(agent.command("status")[1])


def test_a_skip_is_named_on_a_chain_that_rests() -> None:
    if not (PROGRAMS / OLD / "dcld").exists():
        pytest.skip(f"STAGGER_DCLD has no {OLD}/dcld")
    with RestingNet("dcl", 4, "--block-time", "2s", "--timeout-propose", "3s") as net:
        home = net.home_of(WITH_AGENT)
        net.wait_height(2)
        net.stop_node(WITH_AGENT)
        place_versions(home)
        settings = {
            "chain.others": net.urls[0],
            "charter.block_time": None,
            "limits.retry": None,
            "runtime.driver": "process",
            "process.home": home,
            "process.name": "dcld",
            "process.args": f"start --home {home}",
        }
        with Agent(net, WITH_AGENT, settings) as agent:
            agent.start().runs()
            height = net.rest() + VOTE_BLOCKS + 1
            plan = ("--name", PLAN, "--upgrade-height", str(height))
            net.send_and_rest(0, "dclupgrade", "propose-upgrade", *plan)
            for number in (1, 2):
                net.send_and_rest(number, "dclupgrade", "approve-upgrade", "--name", PLAN)
            agent.until(lambda status: status["upgrade"], "it knows the plan")
            time.sleep(HALT_S)
            assert (net.height(), agent.status()["situation"]) == (height - 1, None)

            net.send_by_dcld(0, "dclupgrade", "approve-upgrade", "--name", "none")
            wait_for_situation(agent, "version_fails")
            time.sleep(HALT_S)
            for number in range(WITH_AGENT):
                start_with_skip(net, number, height)
            concern = wait_for_situation(agent, "skipped")["concerns"][0]
            assert concern["code"] == "upgrade-skipped" and net.height() == height + 1

            agent.stop()
            agent.write(process__args=f"start --home {home} --unsafe-skip-upgrades {height}")
            agent.start()
            line = shlex.split(concern["steps"][1]["command"])[1:]
            poll(lambda: agent.command(*line)[0] == 0, "the advice is taken", PATIENCE_S, 5)
            poll(lambda: net.height(WITH_AGENT) > height, "the node follows", PATIENCE_S, 1)
            wait_for_situation(agent, None)
