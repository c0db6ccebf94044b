"""Puts a network together as a story has drawn it."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from ..history import FIRST_CHAIN, Event
from ..host.host import wait_until
from ..host.node_user import NodeUser
from ..machine.clock import Clock
from ..machine.processes import Processes
from ..machine.roots import TASK_ROOT, Root, create_root
from ..network import CHAINS, FOLDER
from ..pairs import REOPENING
from ..recorder import Recorder
from ..story import Story
from .chains import ChainBlock, Chains
from .dimensions import complete_network, select_host
from .history import FIRST_SOFTWARE, NetworkHistory, Upgrade
from .host import NetworkHost
from .layout import Layout, read_layout
from .links import Links
from .plain import PlainNode


class Cluster:
    def __init__(
        self,
        story: Story,
        clock: Clock,
        processes: Processes,
        recorder: Recorder,
        history: NetworkHistory,
    ) -> None:
        self.clock, self.processes, self.recorder, self.history = (
            clock,
            processes,
            recorder,
            history,
        )
        drawn = complete_network(story)
        self.layout, self.chain = self.create_layout(drawn), CHAINS[drawn["chain"]]
        history.driver, history.chain, history.validators = (
            "network",
            self.chain.kind,
            self.layout.validators,
        )
        history.has_stale_source = self.layout.has_stale_source
        self.user = NodeUser(is_root=drawn["node_user"] == "root")
        self.chains = Chains(history, processes, recorder, self.user)
        self.chains.on_block, self.chains.on_halt = self.pass_block_on, self.announce_halt
        self.links = Links()
        self.hosts: list[NetworkHost] = []
        self.root = TASK_ROOT.get()  # of what belongs to no host
        self.proposals = 0
        # which takes minutes
        self.awaits_reopening = self.layout.has_stale_source or any(
            step["after"] == REOPENING or "moment" in step for step in story.steps
        )
        self.planning = asyncio.Lock()  # the network has one plan at a time
        # before any hands its node over, which can halt the chain
        self.all_sign = asyncio.Barrier(len(self.layout.list_hosts()))
        for number in self.layout.list_hosts():
            root = create_root(number, (FOLDER,))
            with root.enter():
                own = select_host(story, number, number < self.layout.validators)
                self.hosts.append(self.create_host(number, own, root))
        history.hosts = [host.record for host in self.hosts]

    def create_layout(self, drawn: dict[str, str]) -> Layout:
        return read_layout(drawn)

    def create_host(self, number: int, drawn: dict[str, str], root: Root) -> NetworkHost:
        return NetworkHost(self, number, drawn, root)

    def start_on(self, host: NetworkHost, work: Coroutine[Any, Any, Any]) -> asyncio.Task[Any]:
        with host.root.enter():
            return self.processes.start_task(work)

    async def run_on_all(self, work: Callable[[NetworkHost], Coroutine[Any, Any, Any]]) -> None:
        await asyncio.gather(*(self.start_on(host, work(host)) for host in self.hosts))

    def start_plain_validators(self) -> None:
        for number in self.layout.list_plain_validators():
            self.processes.start_task(
                PlainNode(self, number, FOLDER / f"node/{number}").follow_network()
            )

    async def install(self) -> None:
        self.start_plain_validators()
        if self.layout.has_stale_source:
            PlainNode(
                self, self.layout.unused_number, FOLDER / f"node/{self.layout.unused_number}"
            ).start(FIRST_CHAIN, FIRST_SOFTWARE)
        await self.run_on_all(NetworkHost.install)
        # the chain can still be halted, since all hosts have handed their nodes over at once
        height = self.chains.present.height
        if not await wait_until(
            lambda: (
                self.chains.present.height > height + 1
                and all(host.signs_steadily(2) for host in self.hosts)
            ),
            120,
            3,
        ):
            raise RuntimeError("the network does not run before the story")

    def pass_block_on(self, block: ChainBlock) -> None:
        for host in self.hosts:
            host.seat.take_block(block)

    def announce_halt(self, upgrade: Upgrade) -> None:
        for host in self.hosts:
            host.recorder.note(Event.UPGRADE_HEIGHT_REACHED)
            self.start_on(host, host.note_happening(f"the halt of a {upgrade.kind.split()[0]}"))
            with host.root.enter():
                host.take_inventory()

    def find_needed_software(self) -> str:
        """Returns the software with which a sensible operator would run a node now."""
        needed = FIRST_SOFTWARE
        for upgrade in self.history.upgrades:
            is_abandoned = (
                self.history.present_chain != upgrade.chain
                and self.chains.present.genesis.software not in upgrade.versions
            )
            if upgrade.has_passed or (upgrade.is_open and not is_abandoned):
                needed = upgrade.versions[-1]
        return needed
