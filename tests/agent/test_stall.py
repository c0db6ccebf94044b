"""Tests what an agent makes of a time in which it was frozen, and of a node that answers late. Each
stop that has to wait is next to its opposite, which must not."""

import contextlib
import json
import os
import signal
import subprocess
import threading
import time

import pytest

from tests.runbook.world import World
from tests.support.agent_case import Proxy
from tests.support.net import STAGGER
from tests.support.rpc_server import Reply, encode, envelope

STALL_S = 35  # longer than a chain takes to count as halted
TIMEOUT_S = 10  # chain.timeout
STEPS_S = 5  # for a node to be stopped or started


@pytest.fixture(name="world")
def start_world():
    """Three of four validators are live, so no turn comes."""
    with World() as world:
        world.devnet("kira", 4, "--block-time", "2s", "--timeout-propose", "1s")
        world.net.node("kill", 3)
        yield world


def start_agent(world, **settings):
    settings = {"chain__others": None, "charter__block_time": "2s"} | settings
    agent = world.ready(0, world.in_its_hands(0, **settings))
    time.sleep(STALL_S)  # an agent that has just started sees no halt
    return agent


@contextlib.contextmanager
def freeze(pid):
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)


def request_restart_in_stall(agent):
    """Returns when the agent has time again, and has accepted the restart."""
    with freeze(agent.process.pid):
        time.sleep(STALL_S)
        command = subprocess.Popen([STAGGER, "reboot", "--config", agent.conf])
        time.sleep(1)
    assert command.wait() == 0


def assert_node_keeps_signing(world, pid):
    time.sleep(TIMEOUT_S + STEPS_S)
    world.net.next_blocks(1, 1)
    assert world.net.pid(0) == pid, world.agents[0].tail()


def test_a_stall_is_no_halt_and_pages_no_one(world):
    pages = world.net.home / "pages"
    pages.touch()
    world.tool("page", f'echo "$STAGGER_NEWS_LEVEL $STAGGER_NEWS_LINE" >>{pages}')
    agent, pid = start_agent(world, notify__command=world.tools / "page"), world.net.pid(0)
    request_restart_in_stall(agent)
    assert_node_keeps_signing(world, pid)
    assert "critical" not in pages.read_text() and "no new blocks" not in agent.log()


def test_a_halt_still_needs_no_turn_after_a_stall(world):
    agent, pid = start_agent(world), world.net.pid(0)
    world.net.node("kill", 2)
    time.sleep(STEPS_S)
    request_restart_in_stall(agent)
    time.sleep(STEPS_S)
    assert world.net.pid(0) != pid, agent.tail()


def test_a_hung_node_is_restarted_one_timeout_after_a_stall(world):
    agent, pid = start_agent(world), world.net.pid(0)
    with freeze(pid):
        request_restart_in_stall(agent)
        time.sleep(STEPS_S)  # the command has waited for the look
        assert "without a turn" in agent.log(), agent.tail()


def test_a_stop_is_given_back_if_the_chain_continues_during_a_stall(world):
    """The hook ends in time, and its timeout passes while the agent is frozen."""
    began, ends = world.net.home / "began", world.net.home / "ends"
    world.tool("before", f"touch {began}; until [ -e {ends} ]; do sleep 1; done")
    agent = start_agent(world, hooks__pre_stop=world.tools / "before", hooks__timeout="20s")
    pid = world.net.pid(0)
    world.net.node("kill", 2)
    time.sleep(STALL_S)
    assert agent.command("reboot")[0] == 0
    world.until(began.exists, "the stop begins without a turn")
    with freeze(agent.process.pid):
        world.net.node("start", 2)
        time.sleep(STALL_S)
        ends.touch()
    assert_node_keeps_signing(world, pid)
    assert "the node was not stopped" in agent.log() and "took longer" not in agent.log()
    assert agent.status()["errand"] == "reboot"


@pytest.mark.parametrize("has_recovered", [True, False])
def test_a_restart_of_a_hung_node_looks_again_after_a_stall_in_its_hook(world, has_recovered):
    """An agent that has never read a block restarts such a node without its core."""
    began, ends = world.net.home / "began", world.net.home / "ends"
    world.tool("before", f"touch {began}; until [ -e {ends} ]; do sleep 1; done")
    world.net.node("start", 3)
    agent = start_agent(world, hooks__pre_stop=world.tools / "before", hooks__timeout="20s")
    pid = world.net.pid(0)
    agent.stop()
    with freeze(pid):
        agent.start()
        time.sleep(3 * STALL_S)  # the last alarm rings
        command = subprocess.Popen([STAGGER, "reboot", "--wait", "--config", agent.conf])
        world.until(began.exists, "the stop begins without a turn")
        assert "the node is restarted at once" in agent.log(), agent.tail()
        with freeze(agent.process.pid):
            if has_recovered:
                os.kill(pid, signal.SIGCONT)
            time.sleep(STALL_S)
            ends.touch()
        assert command.wait() == 0, agent.tail()
    assert world.net.pid(0) != pid
    assert ("it is not stopped without a turn" in agent.log()) == has_recovered, agent.tail()
    assert ("-> permit" in agent.log()) == has_recovered, agent.tail()


def test_timeouts_stop_no_node_until_it_ceases_to_sign(world):
    answers = threading.Event()
    answers.set()

    def hold_back(_, answer):
        answers.wait()
        return answer

    methods = ("status", "block", "commit", "header", "blockchain", "abci_info")
    proxy = world.stack.enter_context(Proxy(world.net.urls[0], dict.fromkeys(methods, hold_back)))
    world.stack.callback(answers.set)
    agent, pid = start_agent(world, chain__node=proxy.here), world.net.pid(0)
    answers.clear()
    time.sleep(STALL_S)
    assert agent.command("reboot")[0] == 0
    time.sleep(STALL_S)  # the last alarm rings
    assert_node_keeps_signing(world, pid)
    assert "start it" not in agent.command("status")[1]
    with freeze(pid):
        agent.says("without a turn")


@pytest.mark.parametrize(("stall_s", "late_s"), [(35, 6), (35, 9), (35.75, 9.5), (120, 6)])
def test_late_answers_after_a_stall_stop_no_node_without_a_signing_state(world, stall_s, late_s):
    """As with a remote signer. Each answer comes in time, but two take longer than one timeout."""
    is_late = threading.Event()

    def delay(_, answer):
        body = envelope(encode(answer).encode())
        return Reply(body, delay_s=late_s if is_late.is_set() else 0)

    methods = ("status", "block", "commit", "header", "blockchain", "abci_info")
    proxy = world.stack.enter_context(Proxy(world.net.urls[0], dict.fromkeys(methods, delay)))
    node = f"{STAGGER} devnet node {{}} 0 --dir {world.net.dir}"
    settings = {
        "chain.node": proxy.here,
        "chain.others": None,
        "charter.block_time": "2s",
        "runtime.driver": "command",
        "command.stop": node.format("stop"),
        "command.start": node.format("start"),
    }
    agent, pid = world.ready(0, settings), world.net.pid(0)
    time.sleep(STALL_S)
    with freeze(agent.process.pid):
        time.sleep(stall_s)
        is_late.set()
        command = subprocess.Popen([STAGGER, "reboot", "--config", agent.conf])
    assert command.wait() == 0
    time.sleep(STALL_S)
    assert "without a turn" not in agent.log(), agent.tail()
    assert_node_keeps_signing(world, pid)
    assert agent.talk("reboot", now=True)["ok"]
    world.until(lambda: world.net.pid(0) != pid, "the way out needs no evidence")


def test_a_stop_that_waits_for_a_permit_can_be_cancelled():
    with World() as world:
        world.devnet("cosmos", 4, "--block-time", "2s", "--timeout-propose", "1s")
        began, ends = world.net.home / "began", world.net.home / "ends"
        world.tool("before", f"touch {began}; until [ -e {ends} ]; do sleep 1; done")
        agent = start_agent(world, hooks__pre_stop=world.tools / "before", hooks__timeout="90s")
        pid = world.net.pid(0)
        with freeze(pid):
            time.sleep(STALL_S)
            assert agent.command("reboot")[0] == 0
            world.until(began.exists, "the stop begins without a turn")
        time.sleep(2 * TIMEOUT_S)
        ends.touch()
        world.until(lambda: "took too long" in agent.command("status")[1], "the stop waits")
        assert agent.command("cancel")[0] == 0
        agent.until(lambda status: status["state"] in ("IDLE", "DONE"), "the turn is over")
        assert_node_keeps_signing(world, pid)
        began.unlink()
        ends.unlink()
        with freeze(pid):
            time.sleep(STALL_S)
            assert agent.command("reboot")[0] == 0
            world.until(began.exists, "the next stop begins")
            assert "took too long" not in agent.command("status")[1]


def test_a_node_for_which_the_chain_has_waited_is_not_stopped_behind_late_answers(world):
    """The whole host pauses, so the signing state stays that far behind the clock."""
    is_late = threading.Event()

    def delay(_, answer):
        return Reply(envelope(encode(answer).encode()), delay_s=14 if is_late.is_set() else 0)

    methods = ("status", "block", "commit", "header", "blockchain", "abci_info")
    proxy = world.stack.enter_context(Proxy(world.net.urls[0], dict.fromkeys(methods, delay)))
    agent, pid = start_agent(world, chain__node=proxy.here), world.net.pid(0)
    assert agent.command("reboot")[0] == 0
    is_late.set()
    time.sleep(STALL_S)
    with freeze(agent.process.pid), freeze(pid):
        time.sleep(2 * TIMEOUT_S)
    time.sleep(STALL_S)
    assert_node_keeps_signing(world, pid)


def test_a_signing_state_that_falls_behind_holds_a_restart_until_it_stands_still(world):
    """The node answers nothing, and signs at less than half of the chain's pace."""
    agent, pid = start_agent(world), world.net.pid(0)
    state = world.net.home_of(0) / "data/priv_validator_state.json"

    def sign_slowly(seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end and "without a turn" not in agent.log():
            height = int(json.loads(state.read_text())["height"]) + 1
            state.write_text(json.dumps({"height": str(height), "round": 0, "step": 3}))
            time.sleep(5)

    with freeze(pid):
        with freeze(agent.process.pid):
            time.sleep(STEPS_S)
        sign_slowly(4 * STALL_S)
        assert "keeps voting" not in agent.command("status")[1]
        assert agent.command("reboot")[0] == 0
        sign_slowly(TIMEOUT_S + STEPS_S)
        assert "without a turn" not in agent.log(), agent.tail()
        agent.says("without a turn")
