"""A nightly script stops one of four real dcld validators on a chain that rests, and brings it back
with no further word. Its agent has one witness.

    STAGGER_DCLD=FOLDER pytest -s tests/real/test_nightly.py

It needs FOLDER/v1.5.2/dcld, and is skipped without it.
"""

import time

import pytest

from tests.real.dcl import PROGRAMS
from tests.real.dcl_guide import OLD, RestingNet
from tests.support.agent_case import Agent

WITH_AGENT = 3
WORK_S = (0, 90)  # a quick job, and one after which the latest block is old


def type_command(agent: Agent, *words: str) -> None:
    began = time.monotonic()
    status, said = agent.command(*words, "--wait")
    print(f"{said}status {status} after {time.monotonic() - began:.0f} s", flush=True)
    assert status == 0, agent.tail()


def test_pause_and_unpause_on_a_chain_that_rests() -> None:
    if not (PROGRAMS / OLD / "dcld").exists():
        pytest.skip(f"STAGGER_DCLD has no {OLD}/dcld")
    with RestingNet("dcl", 4, "--block-time", "2s", "--timeout-propose", "3s") as net:
        home = net.home_of(WITH_AGENT)
        net.wait_height(2)
        net.stop_node(WITH_AGENT)
        program = home / "cosmovisor/genesis/bin/dcld"
        program.parent.mkdir(parents=True)
        program.symlink_to(PROGRAMS / OLD / "dcld")
        config = (home / "config/config.toml").read_text()
        settings = {
            "chain.others": net.urls[0],
            "charter.block_time": None,
            "charter.reserve": "0",
            "agent.expected": None,
            "limits.retry": None,
            "runtime.driver": "process",
            "process.home": home,
            "process.name": "dcld",
            "process.args": f"start --home {home}",
            "process.on_stop": "stop",
        }
        with Agent(net, WITH_AGENT, settings) as agent:
            agent.start().runs()
            net.make_two_blocks()
            for seconds in WORK_S:
                run = agent.status()["node"]["run"]
                type_command(agent, "pause", "--stop", "--reason", "a nightly backup")
                assert not net.answers(WITH_AGENT)
                rests_at = net.rest()
                time.sleep(seconds)
                assert net.height() == rests_at or not seconds
                type_command(agent, "unpause")
                assert net.count_members() == 4
                assert agent.status()["node"]["run"] == run + 1
            assert (home / "config/config.toml").read_text() == config
            agent.stop()


pytestmark = pytest.mark.own_process
