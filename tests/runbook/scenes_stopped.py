"""Scenes in which something else works on a node that the agent holds down, or soon would."""

from __future__ import annotations

import re

from tests.runbook.world import Acts, World, scene
from tests.support.strays import (
    OldUnit,
    begin_maintenance,
    start_stray_node,
    start_tool,
)


@scene("report_running_node", says="although it should be down", chains=("cosmos",))
def node_started_in_maintenance(world: World) -> Acts:
    """Someone starts the node by hand while it is stopped for maintenance."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands())
    begin_maintenance(agent)
    start_stray_node(world)
    return {"stopped for work by hand": lambda: agent.command("unpause")}


@scene("concerns_check_stopped", "is using the node's databases", chains=("cosmos",))
def pruning_in_maintenance(world: World) -> Acts:
    world.devnet()
    begin_maintenance(world.ready(0, world.in_its_hands()))
    return {"let it finish": start_tool(world).kill}


@scene("report_lost_data", "its data were removed or replaced", chains=("cosmos", "kira"))
def snapshot_under_running_node(world: World) -> Acts:
    """A pasted recipe replaces the databases, although its `systemctl stop` was refused."""
    world.devnet()
    settings, database = world.in_its_hands(), world.net.home_of(0) / "data/blockstore.db"
    database.mkdir()
    agent = world.ready(0, settings)
    world.net.next_blocks(20, 1)
    database.rmdir()
    database.mkdir()
    world.wait_for("its data were removed", 20)
    assert re.search("node +FAILED +its data were removed", agent.command("check")[1])
    return {"stopped for work by hand": lambda: agent.command("unpause")}


# its own /run hides the virtual clock
@scene(
    "concerns_check_stopped",
    "old-unit",
    "is active or retrying",
    chains=("cosmos",),
    in_real_time=True,
)
def old_unit_retries(world: World) -> None:
    """The unit that ran the node before the agent has been started from habit."""
    world.devnet()
    world.ready(0, world.in_its_hands(systemd__bus=OldUnit(world).bus_address))
