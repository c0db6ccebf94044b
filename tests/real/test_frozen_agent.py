"""Three of four real dcld validators are live, so the chain needs each of them. A restart waits for
its turn, and its agent is frozen for 45 seconds. The node must keep running, and so must the chain.

    STAGGER_DCLD=FOLDER pytest -s tests/real/test_frozen_agent.py

It needs FOLDER/v1.5.2/dcld, and is skipped without it.
"""

import contextlib
import signal
import subprocess
import time
from collections.abc import Iterator

import pytest

from tests.real.dcl import PROGRAMS, DclNet
from tests.support.agent_case import Agent
from tests.support.net import STAGGER, poll

FROZEN_S, TYPING_S = 45, 3
FOLLOWING_S = 30  # an agent that has followed the chain for less sees no halt
BLOCKS = 10
PATIENCE_S = 300


class ThinNet(DclNet):
    first_version = "v1.5.2"


def await_blocks(net: ThinNet) -> None:
    height = net.height(1) + BLOCKS
    poll(lambda: net.height(1) >= height, "the chain continues", PATIENCE_S, 1)


@contextlib.contextmanager
def freeze(agent: Agent) -> Iterator[None]:
    """Freezes the agent, and runs the body shortly before it gets time again."""
    agent.signal(signal.SIGSTOP)
    time.sleep(FROZEN_S - TYPING_S)
    yield
    time.sleep(TYPING_S)
    agent.signal(signal.SIGCONT)


def assert_restart_waits(net: ThinNet, agent: Agent, pid: int) -> None:
    time.sleep(TYPING_S)
    assert "without a turn" not in agent.log(), agent.tail()
    await_blocks(net)
    assert net.pid(0) == pid and agent.status()["errand"] == "reboot", agent.tail()


def test_a_frozen_agent_stops_no_needed_node() -> None:
    if not (PROGRAMS / ThinNet.first_version / "dcld").exists():
        pytest.skip("STAGGER_DCLD has no v1.5.2/dcld")
    with ThinNet("dcl", 4, "--block-time", "2s", "--timeout-propose", "1s") as net:
        pid = net.pid(0)
        net.stop_node(3)
        settings = {
            "charter.block_time": "2s",
            "runtime.driver": "command",
            "command.stop": f"kill {pid}",
            "command.start": "true",
        }
        with Agent(net, 0, settings) as agent:
            agent.start().until(lambda status: status.get("signing"), "it signs")
            time.sleep(FOLLOWING_S)
            await_blocks(net)
            # A request that is newer than the latest block is the one that a halt lets begin.
            with freeze(agent):
                command = subprocess.Popen([STAGGER, "reboot", "--config", agent.conf])
            assert command.wait() == 0
            assert_restart_waits(net, agent, pid)
            assert agent.command("cancel")[0] == 0
            assert agent.command("reboot")[0] == 0
            with freeze(agent):
                pass
            assert_restart_waits(net, agent, pid)


pytestmark = pytest.mark.own_process
