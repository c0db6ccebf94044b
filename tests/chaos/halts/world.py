"""The network of a cell: hosts whose nodes can have a fault, and validators without an agent that
the story moves. It knows which situations are true."""

import asyncio
import json
import signal
from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path

from ..history import FIRST_CHAIN, FOREVER, Event, Run, Version
from ..host.disks import USUAL_STATE_FILE, format_signing_state
from ..host.node import Node, Nodes, replace_file
from ..machine.clock import now
from ..machine.processes import list_processes, read_arguments, send_signal
from ..machine.puppets import Puppet
from ..machine.roots import Root
from ..network import BLOCK_S, FOLDER
from ..networks.chains import ChainBlock
from ..networks.cluster import Cluster
from ..networks.history import FIRST_SOFTWARE, Upgrade
from ..networks.host import PACES, NetworkHost
from ..networks.layout import Layout, read_layout
from ..networks.node import NetworkNode, NetworkNodes
from ..networks.plain import PlainNode

NAME = "v0.4.14"  # of the plan, and of its release
Behave = Callable[[Node], Awaitable[None]]


class Fault:
    """What is wrong with the new version on a host. Each start checks whether it is still there."""

    situation = "version_fails"

    def applies_to(self, node: Node) -> bool:
        raise NotImplementedError

    async def behave(self, node: Node) -> None:
        raise NotImplementedError


class HaltNode(NetworkNode):
    def serve(self, fault: str = "") -> None:
        """A real node writes its signing state before it votes, and this one copies it afterwards.
        An agent allows for that only once its node has a block, so the first is written ahead."""
        super().serve(fault)
        start = self.start
        if start.genesis and start.has_empty_data and start.has_local_key and not fault:
            height = max(start.genesis.first_height, self.disks.read_signing_state()[0])
            replace_file(self.disks.state_file, format_signing_state(height), self.disks.user)


class HaltNodes(NetworkNodes):
    load_s: float = 0  # for which a first start after the halt computes, before it opens its RPC
    flaw: Fault | None = None
    is_flawed = False  # the latest start has met the flaw
    is_loading = False
    loaded: frozenset[str] = frozenset()

    async def play(self, puppet: Puppet, version: Version, behave: Behave) -> int | None:
        async def load_and_behave(node: Node) -> None:
            await self.load(node)
            flaw = self.flaw if version.software != FIRST_SOFTWARE else None
            self.is_flawed = bool(flaw and flaw.applies_to(node))
            # The devnet's node reads its halt height from these.
            (node.private_home / "config/app.toml").write_text(node.settings)
            (node.private_home / "data/halted").write_text(
                json.dumps({"executed": node.mark.height})
            )
            await (flaw.behave if flaw and self.is_flawed else behave)(node)

        return await super().play(puppet, version, load_and_behave)

    def create_node(self, puppet: Puppet, run: Run) -> NetworkNode:
        return HaltNode(self, puppet, run)

    async def load(self, node: Node) -> None:
        """A start that is interrupted has to begin again."""
        if not self.load_s or node.version.software in self.loaded:
            return
        self.is_loading, self.is_flawed = True, False
        node.show_busy(True)
        try:
            await asyncio.sleep(self.load_s)
        finally:
            self.is_loading = False
        node.show_busy(False)
        self.loaded |= {node.version.software}


class HaltHost(NetworkHost):
    cluster: HaltCluster
    nodes: HaltNodes
    # What a scene has done to this host: each situation with a check whether it is still true.
    conditions: dict[str, Callable[[], object]]

    def create_nodes(self) -> Nodes:
        super().create_nodes()
        self.conditions = {}
        self.network_nodes = HaltNodes(
            self.disks,
            self.seat,
            self.record,
            PACES["quick"],
            self.clock,
            self.processes,
            self.recorder,
        )
        return self.network_nodes

    def has_started(self, software: str) -> bool:
        """Returns whether that version was started after the halt."""
        halted_at = self.cluster.upgrade.halted_at
        return any(
            run.at > halted_at and run.version.software == software for run in self.history.runs
        )

    def is_serving(self) -> bool:
        """Returns whether a node runs that was started for the next block, and has its RPC open."""
        halted_at = self.cluster.upgrade.halted_at
        return any(
            node.is_serving and node.run.at > halted_at and not node.run.panic
            for node in self.nodes.list_running()
        )

    def follows(self) -> bool:
        blocks = self.history.blocks
        return self.cluster.is_continuing() and blocks[-1].signed

    def takes_blocks(self) -> bool:
        """Returns whether its node has a block from after the halt, even if it signs none yet."""
        return (
            self.is_serving() and self.cluster.is_continuing() and self.list_truths() <= {"working"}
        )

    def list_truths(self) -> frozenset[str]:
        """Returns all rows that apply to this host now, but for "unknown", which only a scene can
        make the right answer."""
        # With the option that skips it, a node has no upgrade any more.
        if self.follows() or self.history.count_events(0, FOREVER, Event.SKIP_OPTION_ADDED):
            return frozenset()
        cluster, nodes = self.cluster, self.nodes
        truths = {name for name, holds in self.conditions.items() if holds()}
        if nodes.flaw and nodes.is_flawed:
            truths.add(nodes.flaw.situation)
        is_held_up = bool(truths - {"returning"})
        if not is_held_up:
            # A node that serves while blocks come is catching up.
            truths.add(
                "too_few" if self.is_serving() and not cluster.is_continuing() else "working"
            )
        if not is_held_up and now() - self.history.runs[-1].at < 3 * BLOCK_S:
            truths.add("working")  # it has just been started
        if not is_held_up and cluster.is_kira and not nodes.is_loading and not self.is_serving():
            truths.add("too_few")  # its agent might wait for the others' reports
        if truths & {"disagreement", "cannot_vote"} and not cluster.is_continuing():
            truths |= {"too_few"} if self.is_serving() else set()  # its own vote is lacking
        if is_held_up and cluster.is_continuing():
            truths.add("behind")
        if cluster.has_skipped and cluster.is_continuing():
            truths.add("skipped")
        typed = self.history.find_commands(0, FOREVER, "pause", "unpause")
        if typed and typed[-1].is_a("pause"):  # also a maintenance that status has advised
            truths.add("unmanaged")
        return frozenset(truths)


class Validator(PlainNode):
    """A validator without an agent. It keeps its node as it is, until the story tells it more."""

    def read_line(self, line: str) -> None:
        """A node learns its chain from a new genesis, or from the option that skips an upgrade."""
        super().read_line(line)
        file = self.home / "data/chain.json"
        if "CONSENSUS FAILURE" in line:
            self.peer.has_failed = True
            self.cluster.links.update()
        elif "transactions" not in line and self.is_on and file.exists():
            self.peer.chain = json.loads(file.read_text())["chain"]
            self.cluster.links.update()

    @property
    def is_on(self) -> bool:
        return bool(self.process)

    async def switch_off(self) -> None:
        if process := self.process:
            self.kill()
            self.process = None
            await process.wait()

    async def restart(self, software: str, *options: str, genesis: str = "") -> None:
        await self.switch_off()
        if genesis:
            (self.home / USUAL_STATE_FILE).write_text(format_signing_state(0))
            (self.home / "config/genesis.json").write_text(genesis)
            (self.home / "data/chain.json").unlink(missing_ok=True)
            self.peer.height = 0
        self.start("" if genesis else FIRST_CHAIN, software, *options)


class HaltCluster(Cluster):
    hosts: list[HaltHost]  # type: ignore[assignment]
    upgrade: Upgrade
    height = 0  # of an upgrade that is not KIRA's
    has_skipped = False
    on_halt: Callable[[], object]  # before any agent can know of the halt

    def create_layout(self, drawn: dict[str, str]) -> Layout:
        """Of four validators one has an agent, and of two both."""
        layout = read_layout(drawn)
        return replace(layout, without_agent=3 if layout.validators == 4 else 0)

    def create_host(self, number: int, drawn: dict[str, str], root: Root) -> NetworkHost:
        return HaltHost(self, number, drawn | {"pager": "for any story"}, root)

    def start_plain_validators(self) -> None:
        self.validators = {
            number: Validator(self, number, FOLDER / f"node/{number}")
            for number in self.layout.list_plain_validators()
        }
        for validator in self.validators.values():
            validator.start(FIRST_CHAIN, FIRST_SOFTWARE)

    @property
    def is_kira(self) -> bool:
        return self.chain.kind == "kira"

    def pass_block_on(self, block: ChainBlock) -> None:
        super().pass_block_on(block)
        if block.height == self.height:
            self.chains.note_halt(NAME)

    def is_continuing(self) -> bool:
        """Returns whether blocks come that are later than the halt."""
        last_at = self.chains.present.last_block_at
        return self.upgrade.halted_at < last_at > now() - 4 * BLOCK_S

    def announce_halt(self, upgrade: Upgrade) -> None:
        super().announce_halt(upgrade)
        self.on_halt()

    def find_new_genesis(self) -> str:
        """Returns the genesis of a fork, once the first host has started from it; or ""."""
        host = self.hosts[0]
        if not host.has_started(NAME):
            return ""
        with host.root.enter():
            return (host.disks.state_file.parents[1] / "config/genesis.json").read_text()

    def find_round_file(self) -> Path:
        chain = self.hosts[0].seat.peer.chain
        return FOLDER / ("chain/round" if chain == FIRST_CHAIN else f"chain/{chain}/round")

    def signal_chain(self, number: signal.Signals) -> None:
        """Sends a signal to the process that makes the blocks."""
        for pid in list_processes():
            if read_arguments(pid)[:3] == ["devnet", "chain", "run"]:
                send_signal(pid, number)
