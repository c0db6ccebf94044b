"""Scenes for an outage as a whole: its repair, a node that starts or keeps dying, and a spare."""

from __future__ import annotations

import signal
import time

from tests.runbook.world import Acts, SwitchableProxy, World, scene
from tests.support.spare import Spare
from tests.support.strays import begin_maintenance


def delay_starts(world: World, line: str) -> None:
    """Lets the node's binary run this shell line before each start."""
    program = world.program_of(0)
    before, _, after = program.read_text().partition("\nexec ")
    program.write_text(f'{before}\n[ "$1" != start ] || {line}\nexec {after}')


@scene("node-starting", chains=("cosmos", "kira"))
def first_start(world: World) -> None:
    """The agent starts its node for the first time, and has no other source of blocks."""
    world.devnet()
    world.never = "stagger reboot"
    settings = world.in_its_hands()
    delay_starts(world, "sleep 20")
    world.agent(0, {**settings, "chain.others": None}).start()


@scene("node-hangs", says="nothing shows yet that this is over", chains=("cosmos",))
def paused_in_an_outage(world: World) -> None:
    """The node hangs, and the operator begins a maintenance after status has shown that."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands())
    world.signal(0, signal.SIGSTOP)
    world.wait_for("node-hangs")
    agent.command("pause", "--reason", "a look", "--wait")


@scene("node-in-repair")
def paused_just_after_a_crash(world: World) -> Acts:
    """The validator leaves the set before its dead node has been reported."""
    net = world.devnet()
    agent = world.ready()
    net.node("kill", 0)
    agent.until(lambda status: not status["node"]["answers"], "the agent misses the node")
    agent.command("pause", "--force", "--reason", "a look", "--expected", "1h", "--wait")
    return {"start it": lambda: net.node("start", 0)}


@scene("node-exits", informs=True, chains=("cosmos",))
def killed_again_and_again(world: World) -> None:
    """The node returns at once each time, and signs."""
    net = world.devnet()
    world.ready(0, world.in_its_hands())
    for _ in range(3):
        net.next_blocks(20, 1)
        world.signal(0, signal.SIGKILL)


@scene("misses-most", informs=True, chains=("cosmos",))
def stalls_again_and_again(world: World) -> None:
    """The node stalls for 25 seconds at a time, and works for a few blocks in between."""
    net = world.devnet("cosmos", 4, "--signed-blocks-window", "10000")
    world.ready()
    for _ in range(4):
        world.signal(0, signal.SIGSTOP)
        time.sleep(25)
        world.signal(0, signal.SIGCONT)
        net.next_blocks(5, 1)


@scene("spare-not-ruled-out", says="maintenance", limit_s=200, chains=("cosmos",))
def witness_is_away(world: World) -> None:
    """The only witness fails during a maintenance, and is back once `unpause` has given up."""
    net = world.devnet("cosmos", 4, "--signed-blocks-window", "10000")
    witness = SwitchableProxy(net.urls[1])
    agent = world.ready(0, world.in_its_hands(chain__others=witness.url))
    begin_maintenance(agent)
    witness.leads_to("")
    agent.command("unpause")
    time.sleep(130)
    witness.leads_to(net.urls[1])


@scene("spare-silent", chains=("cosmos",))
def spare_has_died(world: World) -> None:
    """A spare signs during a long maintenance, and then dies."""
    net = world.devnet()
    agent = world.ready(0, world.in_its_hands())
    agent.command("pause", "--force", "--reason", "the spare signs", "--expected", "1h", "--wait")
    spare = world.stack.enter_context(Spare(net))
    spare.start()
    world.wait_for("key-elsewhere")
    spare.stop()
