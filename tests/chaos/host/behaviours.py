"""What a version does once it has opened its data. To add one, write a function and list it in
BEHAVIOURS."""

import asyncio
import json
import socket
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from ..network import BASE_PORT, BLOCK_S, UPGRADE_NAME
from .node import Node, Panic, replace_file

MIGRATION_STEP_S = 5


async def work(node: Node) -> None:
    node.serve()


async def start_slowly(node: Node) -> None:
    """It neither computes nor writes, as if it waited for a name server."""
    await asyncio.sleep(node.version.seconds)
    node.serve()


async def migrate(node: Node) -> None:
    """It continues where an earlier run has stopped."""
    node.show_busy(True)
    while node.mark.format == node.version.rank and node.mark.migrated_s < node.version.seconds:
        await asyncio.sleep(MIGRATION_STEP_S)
        node.write_data(migrated_s=node.mark.migrated_s + MIGRATION_STEP_S)
    node.show_busy(False)
    node.serve()


async def migrate_in_memory(node: Node) -> None:
    """It writes nothing until it is done, as the Cosmos SDK's migrations do, so each run begins
    again."""
    if node.mark.format == node.version.rank and node.mark.migrated_s < node.version.seconds:
        node.show_busy(True)
        await asyncio.sleep(node.version.seconds)
        node.write_data(migrated_s=node.version.seconds)
        node.show_busy(False)
    node.serve()


async def ignore_sigterm(node: Node) -> None:
    node.ignores_sigterm = True
    node.serve()


async def exit_early(node: Node) -> None:
    await asyncio.sleep(node.version.seconds)
    raise Panic("runtime error: invalid memory address or nil pointer dereference")


async def exit_late(node: Node) -> None:
    node.serve()
    await exit_early(node)


async def hang(node: Node) -> None:
    node.puppet.say("starting node with ABCI CometBFT in-process")


async def spin(node: Node) -> None:
    node.show_busy(True)


async def get_stuck(node: Node) -> None:
    """It executes a few blocks, and never gets beyond that height."""
    height = node.nodes.stuck_heights.setdefault(node.version.name, node.nodes.network.height + 3)
    node.show_busy(True)
    node.serve(f"-stops-after-{max(1, height - node.find_executed_upgrade())}")


async def sign_nothing(node: Node) -> None:
    node.serve("-no-blocks")


async def sign_a_third(node: Node) -> None:
    node.serve("-signs-a-third")


async def lag(node: Node) -> None:
    """It executes one block while the chain makes two, and signs each of those old heights."""
    node.serve("-half-pace")


async def lag_in_silence(node: Node) -> None:
    """It is so overloaded that it answers no request. Each block takes it `seconds` longer than the
    chain, and it signs each of those old heights."""
    network, height = node.nodes.network, node.nodes.network.height
    node.show_busy(True)
    with socket.create_server(("127.0.0.1", BASE_PORT + network.own_number)):
        while True:
            await asyncio.sleep(BLOCK_S + node.version.seconds)
            height = min(height + 1, network.height)
            if height > node.disks.read_signing_state()[0]:
                state = {"height": str(height), "round": 0, "step": 3}
                replace_file(node.disks.state_file, json.dumps(state), node.disks.user)


async def compute_wrong_hash(node: Node) -> None:
    node.serve("-other-hash")


async def lack_handler(node: Node) -> None:
    node.serve("-no-handler")


async def ask_for_upgrade(node: Node) -> None:
    """It asks for an upgrade that the chain has not planned, and writes no upgrade-info.json."""
    await asyncio.sleep(3)
    height = node.nodes.network.height + 5000
    raise Panic(f'error on replay: UPGRADE "{UPGRADE_NAME}" NEEDED at height: {height}: ')


async def fill_disk(node: Node) -> None:
    node.serve()
    await asyncio.sleep(node.version.seconds)
    node.fill_disk()


@dataclass(frozen=True)
class Behaviour:
    behave: Callable[[Node], Awaitable[None]]
    works: bool
    weight: int  # 0: it makes sense only after a certain plan, whose step installs it
    seconds: tuple[float, ...] = (0,)
    converts_data: bool = False  # always; any other version does by chance


BEHAVIOURS = {
    "good": Behaviour(work, True, 9),
    "starts slowly": Behaviour(start_slowly, True, 2, (20, 70, 140)),
    "migrates": Behaviour(migrate, True, 2, (30, 140, 700), converts_data=True),
    "migrates in memory": Behaviour(migrate_in_memory, True, 2, (30, 140, 700), converts_data=True),
    "ignores SIGTERM": Behaviour(ignore_sigterm, True, 1),
    "exits early": Behaviour(exit_early, False, 4, (0, 1, 5)),
    "exits late": Behaviour(exit_late, False, 2, (20, 45, 80)),
    "hangs": Behaviour(hang, False, 1),
    "spins": Behaviour(spin, False, 1),
    "busy and stuck": Behaviour(get_stuck, False, 2),
    "signs nothing": Behaviour(sign_nothing, False, 1),
    "signs a third": Behaviour(sign_a_third, False, 2),
    "wrong app hash": Behaviour(compute_wrong_hash, False, 2),
    "comes early": Behaviour(work, False, 0),  # it has the handler of a plan that is not due
    "fills the disk": Behaviour(fill_disk, False, 1, (3, 40)),
    "lacks the handler": Behaviour(lack_handler, False, 0),  # of the switch that it is for
    "lags": Behaviour(lag, False, 1),
    "lags in silence": Behaviour(lag_in_silence, False, 1, (BLOCK_S, 2, 0.6)),
    "asks for an upgrade": Behaviour(ask_for_upgrade, False, 1),
}
