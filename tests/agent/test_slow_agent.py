"""Tests that slow calls do not hold up the agent's loop, and that commands wait for an agent that
gets no time, without losing their requests."""

import contextlib
import os
import signal
import socket
import subprocess
import time
from pathlib import Path

import pytest

from tests.runbook.world import World
from tests.support.net import STAGGER, poll, skip
from tests.support.strays import begin_maintenance, start_tool

SLOW_CALLS = Path(STAGGER).absolute().parent / "tests/libslow_calls.so"
SLOW_S = 15  # each of its calls takes so long
FROZEN_S = 120
PACE = {"charter.block_time": "2s"}
NO_ANSWER, FAILED = 3, 4


@pytest.fixture(name="world")
def start_world():
    with World() as world:
        world.devnet("kira", 4, "--block-time", PACE["charter.block_time"])
        yield world


def start_command(world, *words):
    process = subprocess.Popen(
        [STAGGER, *words, "--config", world.agents[0].conf],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    world.stack.callback(process.wait)
    world.stack.callback(process.kill)
    return process


def finish(process):
    said = process.communicate(timeout=300)[0]
    return process.returncode, said


def await_note(process):
    assert any("note: waiting, since the agent" in line for line in process.stdout)


def fill_queue(world):
    """Connects to the frozen agent until its socket takes no more."""
    with contextlib.suppress(BlockingIOError):
        while True:
            with socket.socket(socket.AF_UNIX) as line:
                line.setblocking(False)
                line.connect(str(world.agents[0].dir / "control"))


def test_a_frozen_agent_loses_no_request_and_monitoring_ends(world):
    agent = world.ready(0, world.in_its_hands() | PACE)
    pid = world.net.pid(0)
    with socket.socket(socket.AF_UNIX) as accepted:
        accepted.connect(str(agent.dir / "control"))
        agent.status()
        agent.signal(signal.SIGSTOP)
        accepted.sendall(b'{"command":"status"}\n')
        queued = start_command(world, "reboot", "--wait")
        await_note(queued)
        fill_queue(world)
        shut_out = start_command(world, "unhold")
        status, said = finish(start_command(world, "status", "--check"))
        assert status == NO_ANSWER and "exited" not in said and "disk" not in said, said
        status, said = finish(start_command(world, "unpause", "--wait", "--timeout", "20s"))
        assert status == NO_ANSWER and "nothing was started" in said, said
        time.sleep(FROZEN_S)
        agent.signal(signal.SIGCONT)
        assert b'"ok":true' in accepted.makefile("rb").readline()
    assert finish(shut_out)[0] == 0
    status, said = finish(queued)
    assert status == 0 and world.net.pid(0) != pid, said


def test_only_a_terminal_or_a_request_waits_for_a_frozen_agent(world):
    agent = world.ready(0, world.in_its_hands() | PACE)
    agent.signal(signal.SIGSTOP)
    screen, terminal = os.openpty()
    world.stack.callback(os.close, screen)
    words = [STAGGER, "status", "--config", agent.conf]
    person = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal)
    os.close(terminal)
    world.stack.callback(person.kill)
    patient = [start_command(world, *line.split()) for line in ("hold", "rollback --yes")]
    dry_runs = ("reboot --dry-run", "upgrade prepare --name v2 --height 9000 --dry-run")
    for line in ("status --json", "ok-to-stop", "explain", "upgrade status", *dry_runs):
        began = time.monotonic()
        status, said = finish(start_command(world, *line.split()))
        assert status == NO_ANSWER and 12 <= time.monotonic() - began < 20, said
    began = time.monotonic()
    words = [STAGGER, "host", "pause", "--reason", "disk", "--timeout", "30s", agent.conf]
    assert subprocess.run(words, capture_output=True, check=False).returncode == NO_ANSWER
    assert 30 <= time.monotonic() - began < 40
    assert [process.poll() for process in (person, *patient)] == [None] * 3
    agent.signal(signal.SIGCONT)
    assert person.wait(60) == 0 and finish(patient[0])[0] == 0


def test_a_wait_outlasts_a_stall_and_keeps_its_timeout(world):
    agent = world.ready(0, world.in_its_hands() | PACE)
    assert agent.command("hold")[0] == 0
    patient = start_command(world, "reboot", "--wait")
    hurried = start_command(world, "reboot", "--wait", "--timeout", "40s")
    assert patient.stdout.readline() and hurried.stdout.readline()
    agent.signal(signal.SIGSTOP)
    await_note(patient)
    status, said = finish(hurried)
    assert status == FAILED and "the request is still active" in said, said
    agent.signal(signal.SIGCONT)
    assert agent.command("unhold")[0] == 0
    status, said = finish(patient)
    assert status == 0, said


def test_a_request_reaches_the_agent_that_the_watchdog_starts(world):
    agent = world.ready(0, world.in_its_hands() | PACE)
    agent.signal(signal.SIGSTOP)
    command = start_command(world, "hold")
    await_note(command)
    agent.kill()
    time.sleep(2)  # RestartSec
    agent.start()
    status, said = finish(command)
    assert status == 0 and agent.status()["held"], said


def test_an_order_that_the_agent_has_read_is_not_sent_again(world):
    agent = world.ready(0, world.in_its_hands() | PACE)
    assert agent.command("hold")[0] == 0
    command = start_command(world, "reboot", "--wait")
    assert command.stdout.readline()
    agent.signal(signal.SIGSTOP)
    await_note(command)
    agent.kill()
    agent.start()
    status, said = finish(command)
    assert status == NO_ANSWER and "the agent exited" in said and "still active" in said, said


def watch_command(world, *words):
    """Runs a command, and checks all the while that no slow call delays the agent's answers."""
    command = start_command(world, *words)
    while command.poll() is None:
        asked = time.monotonic()
        world.agents[0].status()
        assert time.monotonic() - asked < SLOW_S / 2
        time.sleep(1)
    return finish(command)


def test_the_service_starts_although_a_maintenance_hides_all_blocks(world):
    path = str(world.net.home / "notify")
    settings = world.in_its_hands() | PACE | {"chain.others": "none"}
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(path)
        manager.settimeout(120)
        agent = world.agent(0, settings, NOTIFY_SOCKET=path).start()
        while manager.recv(4096) != b"READY=1":
            pass
        status, said = agent.command("pause", "--force", "--reason", "a new disk", "--wait")
        assert status == 0, said
        agent.stop()
        agent.start()
        while manager.recv(4096) != b"READY=1":
            pass


def test_a_service_manager_that_reads_nothing_holds_up_nothing(world):
    path = str(world.net.home / "notify")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(path)
        agent = world.agent(0, world.in_its_hands() | PACE, NOTIFY_SOCKET=path).start()
        while manager.recv(4096) != b"READY=1":
            pass
        with contextlib.suppress(BlockingIOError):
            while True:  # until the manager's queue is full
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
                    sender.sendto(b"filler", socket.MSG_DONTWAIT, path)
        status, said = watch_command(world, "reboot", "--wait", "--timeout", "5m")
        assert status == 0, said + agent.tail()


@pytest.mark.parametrize("driver", ["process", "command"])
def test_slow_calls_hold_up_nothing_and_free_no_lock(world, driver):
    if not SLOW_CALLS.exists():
        skip("this build takes no preloaded library")
    node = f"{STAGGER} devnet node {{}} 0 --dir {world.net.dir}"
    if driver == "process":
        settings = world.in_its_hands(0, "v2", hooks__post_reinit="true")
    else:
        settings = {
            "runtime.driver": "command",
            "process.home": world.net.home_of(0),
            "process.backups": "0",
            "command.stop": node.format("stop"),
            "command.start": node.format("start"),
        }
    preloaded = f"{SLOW_CALLS} {os.environ.get('LD_PRELOAD', '')}"
    (world.net.home_of(0) / "data/application.db").mkdir(exist_ok=True)
    agent = world.agent(0, settings | PACE, LD_PRELOAD=preloaded).start()
    poll(lambda: agent.status().get("signing"), "it signs", 600)
    begin_maintenance(agent, "--stop")
    poll(lambda: not world.net.pid(0), "the node is stopped")
    tool = start_tool(world)
    lock = world.net.home_of(0) / "data/application.db/LOCK"
    poll(lambda: Path(f"/proc/{tool.pid}/comm").read_text() == "sleep\n", f"{lock} is locked")
    status, said = watch_command(world, "unpause", "--wait", "--timeout", "50s")
    assert status == FAILED and not world.net.pid(0), said
    tool.kill()
    poll(lambda: agent.status().get("signing"), "it signs again", 600)
    patch = ("--to", "v2") if driver == "process" else ()
    status, said = watch_command(world, "reboot", *patch, "--wait", "--timeout", "5m")
    assert status == 0, said + agent.tail()
