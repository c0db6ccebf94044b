"""Scenes in which something else works on a node that the agent holds down, or soon would."""

from __future__ import annotations

import re
from pathlib import Path

from tests.runbook.world import Acts, World, scene
from tests.support.agent_case import Agent
from tests.support.strays import (
    NodeUnit,
    OldUnit,
    begin_maintenance,
    start_stray_node,
    start_tool,
)


@scene("node-runs", "node-started", chains=("cosmos",))
def node_started_in_maintenance(world: World) -> Acts:
    """Someone starts the node by hand while it is stopped for maintenance."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands())
    begin_maintenance(agent)
    start_stray_node(world)
    return {"stopped for work by hand": lambda: agent.command("unpause")}


@scene("databases-in-use", chains=("cosmos",))
def pruning_in_maintenance(world: World) -> Acts:
    world.devnet()
    begin_maintenance(world.ready(0, world.in_its_hands()))
    return {"let it finish": start_tool(world).kill}


@scene("data-replaced", chains=("cosmos", "kira"))
def snapshot_under_running_node(world: World) -> Acts:
    """A pasted recipe replaces the databases, although its `systemctl stop` was refused."""
    world.devnet()
    settings, database = world.in_its_hands(), world.net.home_of(0) / "data/blockstore.db"
    database.mkdir()
    agent = world.ready(0, settings)
    world.net.next_blocks(20, 1)
    database.rmdir()
    database.mkdir()
    world.wait_for("data-replaced", limit_s=20)
    assert re.search("node +FAILED +its data were removed", agent.command("check")[1])
    return {"stopped for work by hand": lambda: agent.command("unpause")}


# its own /run hides the virtual clock
@scene("old-unit-active", chains=("cosmos",), in_real_time=True)
def old_unit_retries(world: World) -> None:
    """The unit that ran the node before the agent has been started from habit."""
    world.devnet()
    world.ready(0, world.in_its_hands(systemd__bus=OldUnit(world).bus_address))


def find_bar_file(agent: Agent) -> Path:
    return Path(agent.dir, "stays-down")


@scene("boot-bar-unheeded", chains=("cosmos",), in_real_time=True)
def unit_lacks_boot_condition(world: World) -> Acts:
    """The agent is updated in a maintenance that an earlier release has begun."""
    world.devnet()
    unit = NodeUnit(world)
    agent = world.agent(0, unit.settings)
    unit.condition = str(find_bar_file(agent))
    begin_maintenance(world.ready())
    unit.condition = ""
    world.change()

    def add_line_and_return() -> None:
        unit.condition = str(find_bar_file(agent))
        agent.asked(lambda: agent.command("unpause")[0] == 0, "the unpause")

    return {"add the line": add_line_and_return}


@scene("boot-bar-broken", says="and cannot be removed", chains=("cosmos",), in_real_time=True)
def boot_bar_cannot_be_lifted(world: World) -> Acts:
    world.devnet()
    bar = find_bar_file(world.ready(0, NodeUnit(world).settings))
    bar.mkdir()
    return {"cannot be removed": bar.rmdir}
