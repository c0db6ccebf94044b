"""One of several hosts: its layout, its place among the others, and what `stagger setup` is told
about those."""

import asyncio
import shutil
from typing import TYPE_CHECKING, Any

from ..history import History, Mark, Version
from ..host.agent import STAGGER
from ..host.disks import FAST_DISK, FIRST_TABLES, HOME, format_signing_state
from ..host.host import Host
from ..host.node import Nodes
from ..host.supervisor import Driver
from ..machine.clock import now
from ..machine.roots import Root
from ..network import BASE_PORT, FOLDER, Network, format_url
from ..pairs import REOPENING
from ..recorder import Recorder
from .drivers import DRIVERS, VolumeDockerDriver
from .history import HostRecord
from .links import PORTS_APART
from .node import SETTINGS, NetworkNodes, Pace
from .seat import Seat

if TYPE_CHECKING:
    from .cluster import Cluster

PACES = {"usual": Pace(1, 8), "quick": Pace(1, 2), "slow": Pace(6, 25), "crawling": Pace(20, 120)}
SEEDS_MAX = 2


class HostRecorder(Recorder):
    """Also writes each line into the log of the whole story."""

    def __init__(self, number: int, story: History) -> None:
        super().__init__()
        self.number, self.story = number, story

    def log(self, who: str, text: str) -> None:
        super().log(who, text)
        self.story.lines.append((now(), f"{self.number} {who}", text))


class NetworkHost(Host):
    def __init__(self, cluster: Cluster, number: int, drawn: dict[str, str], root: Root) -> None:
        self.cluster, self.number, self.root = cluster, number, root
        super().__init__(
            drawn, cluster.clock, cluster.processes, HostRecorder(number, cluster.history)
        )
        self.gossip_seed: asyncio.Future[str] = asyncio.get_running_loop().create_future()

    @property
    def is_validator(self) -> bool:
        return self.number < self.cluster.layout.validators

    @property
    def has_gossip(self) -> bool:
        return self.is_validator and self.cluster.chain.kind != "cosmos"

    def create_network(self) -> Network:
        cluster = self.cluster
        self.seat = Seat(
            cluster.chain,
            self.number,
            cluster.layout.find_sentries(self.number),
            cluster.chains,
            cluster.links,
            self.root,
            self.processes,
            self.recorder,
            self.user,
        )
        self.seat.others = cluster.layout.list_other_rpcs(self.number)
        return self.seat

    def create_nodes(self) -> Nodes:
        self.record = HostRecord(
            self.number,
            self.seat.address,
            self.is_validator,
            bool(self.seat.peer.sentries),
            self.history,
            (*self.seat.others, *self.cluster.layout.list_group(self.number)),
        )
        self.network_nodes = NetworkNodes(
            self.disks,
            self.seat,
            self.record,
            PACES[self.drawn["pace"]],
            self.clock,
            self.processes,
            self.recorder,
        )
        return self.network_nodes

    def create_driver(self) -> Driver:
        driver = (
            VolumeDockerDriver
            if self.drawn["container"] == "cosmovisor"
            else DRIVERS[self.drawn["driver"]]
        )
        return driver(self.nodes, self.puppets, self.recorder)

    # --- before the story ---

    def write_home(self) -> None:
        super().write_home()
        genesis, elsewhere = HOME / "config/genesis.json", FAST_DISK / "genesis.json"
        if self.drawn["genesis"] != "plain":
            shutil.copy(genesis, elsewhere)
        if self.drawn["genesis"] == "link":
            genesis.unlink()
            genesis.symlink_to(elsewhere)
        if self.drawn["genesis"] == "elsewhere":
            SETTINGS.write_text(f'genesis_file = "{elsewhere}"\n{SETTINGS.read_text()}')
        if self.drawn["state_sync"] == "left on":
            SETTINGS.write_text(f"{SETTINGS.read_text()}\n[statesync]\nenable = true\n")
        if self.drawn["signer"] != "local":
            self.move_key_to_signer()

    def move_key_to_signer(self) -> None:
        """The home keeps a key that is no validator's, and a signing state that never changes."""
        self.network_nodes.signer_states = {
            self.cluster.chains.present.genesis.chain_id: self.disks.state_file.read_text()
        }
        self.disks.state_file.write_text(format_signing_state(0))
        self.disks.foreign_files = {
            text: path
            for text, path in self.disks.foreign_files.items()
            if path.name != "priv_validator_key.json"
        }
        shutil.copy(
            FOLDER / f"node/{self.cluster.layout.unused_number}/config/priv_validator_key.json",
            HOME / "config",
        )
        self.disks.protect_file(HOME / "config/priv_validator_key.json")
        SETTINGS.write_text(
            f'priv_validator_laddr = "tcp://127.0.0.1:26500"\n{SETTINGS.read_text()}'
        )

    async def list_setup_options(self) -> list[str]:
        """A validator's seeds are the agents that were set up before it."""
        layout = self.cluster.layout
        options = [
            *await super().list_setup_options(),
            "--expected",
            "1m",
            "--window-margin",
            self.drawn["margin"],
            "--upgrade-mode",
            "auto" if self.drawn["confirmation"] == "none" else "ask",
        ]
        if self.drawn["signer"] == "signs_on":
            options += ["--signs-on", "yes"]
        if members := layout.list_group(self.number):
            options += [
                "--group-members",
                ",".join(map(format_url, members)),
                "--group-validators",
                ",".join(format_url(member) for member in members if member < layout.validators),
            ]
        if self.has_gossip:
            endpoint = f"tcp://127.0.0.1:{BASE_PORT + PORTS_APART + self.number}"
            seeds = [
                await host.gossip_seed for host in self.cluster.hosts[: self.number][-SEEDS_MAX:]
            ]
            options += [
                "--listen",
                endpoint,
                "--advertise",
                endpoint,
                *(["--seeds", ",".join(seeds)] if seeds else []),
            ]
        return options

    async def configure_agent(self) -> None:
        await self.cluster.all_sign.wait()
        await super().configure_agent()
        self.history.expected_s = 60
        if self.has_gossip:
            self.gossip_seed.set_result(
                (await self.processes.run([STAGGER, "gossip-key"])).split()[0]
            )

    # --- versions ---

    def create_version(self, drawn: dict[str, Any], for_upgrade: bool = False) -> Version:
        """Returns a patch of the version that the network needs now."""
        software = self.cluster.find_needed_software()
        return self.add_version(
            f"{software}.{len(self.history.versions)}" if self.history.versions else software,
            software,
            drawn,
        )

    def rank_software(self, software: str) -> int:
        return int(software.split(".")[2])

    # --- during the story ---

    def has_closed_mempool(self) -> bool:
        return "\nsize = 0" in SETTINGS.read_text()

    async def list_work(self) -> list[str]:
        is_reopening = (
            self.has_closed_mempool()
            and not self.cluster.history.find_open_upgrade()
            and self.agent.service.process
        )
        return await super().list_work() + [REOPENING] * bool(is_reopening)

    def create_snapshot_mark(self) -> Mark:
        """A snapshot is of the chain that has made the latest block."""
        history, chain = self.cluster.history, self.cluster.chains.present
        height = max(chain.height - 5, chain.genesis.first_height)
        switches = [
            one.last_height
            for one in history.upgrades
            if one.chain == history.present_chain and 0 < one.last_height < height
        ]
        return Mark(
            1000 + self.snapshots,
            "",
            height,
            FIRST_TABLES,
            chain=history.present_chain,
            upgraded_at=max(switches, default=0),
        )

    def unpack_snapshot(self, signing_state: str) -> None:
        super().unpack_snapshot(signing_state)
        self.take_inventory()

    def take_inventory(self) -> None:
        super().take_inventory()
        if self.cluster.history.find_open_upgrade():
            self.record.copies.append((now(), self.disks.find_whole_copies()))
