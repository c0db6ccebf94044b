"""A host of the chaos test whose troubles last: no restart, version or boot mends them."""

import asyncio
import signal
from collections.abc import Awaitable, Callable

from ..history import FOREVER, Actor, Version
from ..host.behaviours import hang, sign_nothing
from ..host.disks import AGENT_DIR
from ..host.host import Host, wait_until
from ..host.node import Node, Nodes, Panic
from ..host.source import write_peers
from ..host.supervisor import Service
from ..machine.clock import Clock, now
from ..machine.processes import (
    Output,
    Process,
    Processes,
    list_children,
    send_signal,
    show_control_group,
)
from ..machine.puppets import Puppet
from ..machine.sandbox import mount_disk
from ..network import format_url
from ..recorder import Recorder
from ..spare import HOME, NUMBER, prepare_home, sign_for
from .checks import Alert

BOOT_S = 10
PATIENCE_S = 8 * 60
CRASH = "runtime error: invalid memory address or nil pointer dereference"
Behave = Callable[[Node], Awaitable[None]]


class Unreached(Exception):
    """The story cannot get to its situation."""


async def reach(what: str, condition: Callable[[], object]) -> None:
    if not await wait_until(condition, PATIENCE_S, every_s=3):
        raise Unreached(what)


async def exit_soon(node: Node) -> None:
    await asyncio.sleep(1)
    raise Panic(CRASH)


class AilingNodes(Nodes):
    ailment: Behave | None = None  # replaces what each version does
    are_loading = False  # a node that starts computes, and opens no RPC, for as long as this is set

    async def play(self, puppet: Puppet, version: Version, behave: Behave) -> int | None:
        async def load_and_behave(node: Node) -> None:
            if self.are_loading:
                node.show_busy(True)
                await wait_until(lambda: not self.are_loading, FOREVER)
                node.show_busy(False)
            await (self.ailment or behave)(node)

        return await super().play(puppet, version, load_and_behave)

    def list_serving(self) -> list[Node]:
        return [node for node in self.list_running() if node.is_serving]


class TroubledHost(Host):
    nodes: AilingNodes

    def __init__(
        self, drawn: dict[str, str], clock: Clock, processes: Processes, recorder: Recorder
    ) -> None:
        super().__init__(drawn, clock, processes, recorder)
        mount_disk(AGENT_DIR)
        AGENT_DIR.chmod(0o700)
        self.patience_s = 2 * PATIENCE_S if self.network.chain.is_idle else PATIENCE_S
        self.alerts: list[Alert] = []
        self.old_output = Output(lambda _: None)
        self.old_unit = Service(processes, self.spawn_in_old_unit, restart_s=3)
        self.spare: asyncio.Task[None] | None = None

    def create_nodes(self) -> Nodes:
        return AilingNodes(self.disks, self.network, self.clock, self.processes, self.recorder)

    async def take_message(self, puppet: Puppet) -> int:
        names = ("KIND", "LEVEL", "STATE", "BEGAN", "TEXT")
        values = (puppet.environment[f"STAGGER_NEWS_{name}"] for name in names)
        self.alerts.append(Alert(now(), *values))
        return await super().take_message(puppet)

    def spawn_in_old_unit(self, _: Actor) -> Process:
        binary = self.driver.find_binary()
        process = self.driver.spawn_node(binary, Actor.OPERATOR, self.old_output.writer)
        show_control_group(process.pid, "/system.slice/old-node.service")
        return process

    def keep_node_off_at_boot(self) -> None:
        """Does what SPARE.md asks for with `systemctl disable`."""
        self.driver.boot = lambda: None  # type: ignore[method-assign]

    async def boot(self) -> None:
        has_old_unit = self.old_unit.wanted
        self.old_unit.give_up()
        if has_old_unit:  # it is the first to start
            asyncio.get_running_loop().call_later(BOOT_S - 1, self.old_unit.start, Actor.OPERATOR)
        await self.crash_and_boot(BOOT_S)

    async def await_signatures(self, blocks: int) -> None:
        since = now()
        await reach(
            "the validator signs",
            lambda: (
                blocks <= sum(block.signed for block in self.history.find_blocks(since, FOREVER))
            ),
        )

    async def start_spare(self) -> None:
        """On DCL, the validator of a maintenance has to be returned to the set too."""
        prepare_home(self)
        write_peers(HOME, "all")  # or the devnet would let no second node with the key start
        self.spare = self.processes.start_task(sign_for(self, FOREVER, yields=False))
        await asyncio.sleep(5)
        if self.network.chain.kind == "dcl" and self.history.find_commands(0, now(), "pause"):
            await self.type(
                f"stagger tx enable-node --node {format_url(NUMBER)} --wait "
                f"--key-file {self.network.own_home}/account.key"
            )

    # --- the troubles ---

    async def crash_nodes(self) -> None:
        self.nodes.ailment = exit_soon
        for node in self.nodes.list_serving():
            node.panic(Panic(CRASH))

    async def freeze_nodes(self) -> None:
        self.nodes.ailment = hang
        for node in self.nodes.list_serving():
            for pid in (node.puppet.pid, *list_children(node.puppet.pid)):
                send_signal(pid, signal.SIGSTOP)

    async def mute_nodes(self) -> None:
        """The process stays, and only the devnet's node in it is replaced."""
        self.nodes.ailment = sign_nothing
        for node in self.nodes.list_serving():
            for child in list_children(node.puppet.pid):
                send_signal(child, signal.SIGTERM)
            await asyncio.sleep(0.02)
            await sign_nothing(node)

    async def start_old_unit(self) -> None:
        """It gets the databases, since the driver's node dies at that moment."""
        for node in self.nodes.list_running():
            send_signal(node.puppet.pid, signal.SIGKILL)
        self.old_unit.start(Actor.OPERATOR)

    async def jail_validator(self) -> None:
        await self.await_block()
        await self.network.set_jailed(True)
        await reach("the jail", lambda: not self.history.blocks[-1].in_set)

    async def await_block(self) -> None:
        height = self.network.height
        await reach("a block", lambda: self.network.height > height)

    async def stop_spare(self) -> None:
        assert self.spare
        self.spare.cancel()

    async def fill_agents_disk(self) -> None:
        """What has filled it also takes any room that the agent makes."""

        async def keep_filling() -> None:
            while True:
                self.disks.limit_room(AGENT_DIR, 0)
                await asyncio.sleep(1)

        (AGENT_DIR / "logs").write_bytes(bytes(16 << 20))  # so that one free page is no room
        self.processes.start_task(keep_filling())


CAUSES: dict[str, Callable[[TroubledHost], Awaitable[None]]] = {
    "exits": TroubledHost.crash_nodes,
    "hangs": TroubledHost.freeze_nodes,
    "mute": TroubledHost.mute_nodes,
    "foreign": TroubledHost.start_old_unit,
    "jailed": TroubledHost.jail_validator,
    "spare-dies": TroubledHost.stop_spare,
    "disk-full": TroubledHost.fill_agents_disk,
}
