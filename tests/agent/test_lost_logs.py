"""Tests that a log which cannot be written keeps neither the node, nor a hook, nor an alert's
command from starting."""

import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

from tests.agent.test_full_disk import fill_disk
from tests.runbook.world import World
from tests.support.agent_case import Agent
from tests.support.net import STAGGER


@pytest.fixture(name="world")
def start_world() -> Iterator[World]:
    with World("cosmos") as world:
        world.devnet()
        yield world


def make_read_only(agent: Agent) -> None:
    """Covers the folder with a read-only mount, since one with open files cannot be changed."""
    subprocess.run(["mount", "--bind", "-o", "ro", agent.dir, agent.dir], check=True)


def make_logs_folders(agent: Agent) -> None:
    for name in ("node.log", "commands.log", "notify.log"):
        (agent.dir / name).unlink(missing_ok=True)
        (agent.dir / name).mkdir()


def fill(agent: Agent) -> None:
    fill_disk(agent.dir)


def start_agent(world: World, settings: dict[str, Any]) -> Agent:
    """Its hook and its receiver fail unless they can print, and then note that they have run."""
    for name in ("hook", "page"):
        note = f'echo "{name} $STAGGER_NEWS_LEVEL" >>{world.net.home}/ran'
        world.tool(name, f"head -c 5000 /dev/zero || exit 1\n{note}")
    commands = {"hooks.pre_start": world.tools / "hook", "notify.command": world.tools / "page"}
    agent = world.agent(0, settings | commands)
    world.small_disk(size="4m")
    world.stack.callback(subprocess.run, ["umount", "-l", agent.dir], check=False)
    world.ready()
    (world.net.home / "ran").write_text("")
    return agent


def await_run(world: World, line: str) -> None:
    world.agents[0].asked(lambda: line in (world.net.home / "ran").read_text(), line)


def await_signing(world: World) -> None:
    since = world.head(1)
    world.agents[0].asked(lambda: world.signs(since), "the node signs")


@pytest.mark.parametrize("spoil", [make_read_only, make_logs_folders, fill])
def test_the_node_starts_and_its_failure_pages(world: World, spoil: Any) -> None:
    agent = start_agent(world, world.in_its_hands())
    spoil(agent)
    world.signal(0, signal.SIGKILL)
    await_signing(world)
    program = world.program_of(0)
    program.write_text(program.read_text().replace("\nexec ", "\n[ $1 = start ] && exit 2\nexec "))
    world.signal(0, signal.SIGKILL)
    await_run(world, "page critical")


@pytest.mark.parametrize("spoil", [make_read_only, make_logs_folders])
def test_the_operators_commands_run(world: World, spoil: Any) -> None:
    node = f"{STAGGER} devnet node {{}} 0 --dir {world.net.dir}"
    agent = start_agent(
        world,
        {
            "runtime.driver": "command",
            "command.stop": node.format("stop"),
            "command.start": node.format("start"),
            "process.log": world.net.home / "no such folder/node.log",
        },
    )
    spoil(agent)
    status, said = agent.command("reboot", "--now", "--wait")
    assert status == 0, said + agent.tail()
    await_run(world, "hook")
    await_signing(world)
