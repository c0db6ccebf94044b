"""Scenes for concerns about the chain and the other validators."""

from __future__ import annotations

from collections.abc import Callable

from tests.runbook.scenes_care import gossiping, start_devnet_with_clock
from tests.runbook.world import QUICK, Acts, World, scene
from tests.support.agent_case import Proxy
from tests.support.net import Devnet
from tests.support.rpc_server import Reply


def hide_peers(world: World) -> str:
    """Returns a URL at which node 0 answers as one that has no peers."""
    node = Proxy(world.net.urls[0], {"dump_consensus_state": lambda _, dump: {**dump, "peers": []}})
    return str(world.stack.enter_context(node).here)


@scene("node-left-behind")
def cut_off(world: World) -> Acts:
    """Its node has lost its peers and gets no more blocks, and a second agent reports later
    ones."""
    world.devnet()
    second = gossiping(world, 1, [])
    world.ready(1)
    gossiping(world, 0, [second])
    world.agents[0].write(chain__node=hide_peers(world), chain__others=None)
    world.ready(0)
    world.by_hand(0, "v0.4.13-stops-after-20")
    return {"sentries or other peers|restart it": lambda: world.take_back(0)}


@scene("node-stuck", "node-lags")
def behind_its_peers(world: World) -> Acts:
    """Its node takes in no more blocks, and only its peers report later ones."""
    world.devnet()
    world.ready(0, {"chain.others": None})
    world.by_hand(0, "v0.4.13-stops-after-20")
    return {"restart it": lambda: world.take_back(0)}


@scene("signing-unproven", limit_s=120, chains=("cosmos",))
def dead_and_unreadable(world: World) -> None:
    """Its node signs nothing and delivers no blocks until it is restarted, so the agent never gets
    to follow the chain."""
    net, hands = world.devnet(), world.in_its_hands()
    program, started = world.program_of(0), world.net.home / "started"
    good = program.read_text()
    net.hand("program", str(program), "--software", "v1-no-blocks")
    program.write_text(program.read_text().replace("\nexec ", f"\necho $$ >>{started}\nexec ", 1))

    def hide_while_dead(_: object, result: object) -> object:
        return None if str(net.pid(0)) in started.read_text().split() else result

    node = world.stack.enter_context(
        Proxy(net.urls[0], dict.fromkeys(("block", "commit", "blockchain"), hide_while_dead))
    )
    world.agent(0, {**hands, "chain.node": node.here, "chain.others": None}).start()
    world.until(lambda: net.pid(0), "its node runs")
    program.write_text(good)


def halted(net: Devnet, nodes: tuple[int, ...] = (1, 2)) -> Acts:
    """Kills more than a third of the nodes, and returns the action that starts them again."""
    for node in nodes:
        net.node("kill", node)
    return {"contact the other operators": lambda: [net.node("start", node) for node in nodes]}


@scene("chain-stopped", chains=("kira", "cosmos"))
def chain_halted(world: World) -> Acts:
    """Too many are down, and a node of chain.others has no new blocks either."""
    net = world.devnet()
    world.ready(0, {"chain.others": f"{net.urls[3]}, {net.urls[2]}"})
    return halted(net)


@scene("chain-stopped")
def peers_halted(world: World) -> Acts:
    """The same, and only the node's three peers show it."""
    net = world.devnet("kira", 7)
    world.ready(0, {"chain.others": None})
    return halted(net, (1, 2, 3))


@scene("no-blocks", says="cannot tell whether")
def one_peer_left(world: World) -> Acts:
    """The same with a single peer, which proves nothing."""
    net = world.devnet()
    world.ready(0, {"chain.others": None})
    acts = halted(net)
    world.wait_for("no-blocks", says="it has 1 peer;")
    return acts


@scene("no-blocks", says="and no other node answers")
def no_other_node(world: World) -> Acts:
    """The same, without any other node to ask and without peers."""
    net = world.devnet()
    world.ready(0, {"chain.node": hide_peers(world), "chain.others": None})
    return halted(net)


@scene("node-busy")
def long_block(world: World) -> Acts:
    """All nodes work on one block for long. CometBFT then answers `status`, and nothing that needs
    its consensus lock."""
    net = world.devnet()
    node = world.stack.enter_context(
        Proxy(net.urls[0], {"dump_consensus_state": lambda _, dump: dump})
    )
    world.ready(0, {"chain.node": node.here, "chain.others": None})
    node.changes["dump_consensus_state"] = lambda *_: Reply(silent=True)
    resume = next(iter(halted(net).values()))
    world.never = "stagger reboot --now"
    return {"wait, since a restart": node.changes.clear, "no one is seen ahead": resume}


@scene("few-validators")
def low(world: World) -> Acts:
    """The set has fewer validators than the chain's minimum."""
    net = world.devnet("kira", 5, *QUICK, "--seats", "4", "--min-validators", "5")
    world.ready()
    return {"until others join": lambda: net.node("claim", 4)}


@scene("below-floor", informs=True)
def below_floor(world: World) -> None:
    """One validator is down, and the chain's minimum needs all of them."""
    net = world.devnet("kira", 5, *QUICK, "--min-validators", "5")
    world.ready()
    net.node("kill", 1)


def make_neighbour_overdue(world: World, later: Callable[[], None]) -> None:
    """Pauses a different validator, and advances the clock with `later` until it is overdue."""
    world.ready(1).command("pause", "--reason", "a disk", "--expected", "1s", "--wait")
    later()


@scene("other-overdue", informs=True, in_real_time=True)
def overdue(world: World) -> None:
    later = start_devnet_with_clock(world)
    world.ready()
    make_neighbour_overdue(world, later)


@scene("turns-frozen", in_real_time=True)
def frozen(world: World) -> None:
    """One overdue validator is enough to freeze turns, by this operator's limit."""
    later = start_devnet_with_clock(world)
    world.ready(0, {"limits.freeze": "1"})
    make_neighbour_overdue(world, later)
