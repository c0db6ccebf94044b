"""The devnet around the validator: the process that makes blocks, and the six other nodes. The
validator under test is number 0.

Node 2 has a process and an RPC, and so has node 1 if the host has witnesses. The others follow node
2, and the process that makes blocks signs for them (sim/devnet/followers.h).

If the host has a sentry, all seven validators are other nodes. A sentry counts as signing while it
is in sync.
"""

import asyncio
import base64
import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass, replace
from pathlib import Path

from .history import HALTING_NODES, Block, Event, Period
from .host.node_user import NodeUser
from .machine.clock import now
from .machine.processes import Output, Process, Processes
from .machine.sandbox import EXPORT
from .recorder import Recorder

DEVNET = "/opt/chaos/devnet"
TEMPLATE = Path("/opt/chaos/template")
FOLDER = Path("/run/net")
VALIDATORS = 7
FOLLOWERS = FOLDER / "chain/followers"
WITNESS, LEADER = 1, 2  # a story can run a copy of the first, and never of the second
BASE_PORT = 26657
BLOCK_S = 6  # one second of the devnet, whose clock is slower: native/clock.h
JAIL_WINDOW = 240  # a validator that signs nothing is jailed after 12 minutes
JAIL_S = 60
MISCHANCE_CONFIDENCE, MAX_MISCHANCE = 10, 110  # KIRA forgives their sum in a row
PATIENT_MISCHANCE = 5000
UPGRADE_NAME = "v1.6.0"
SKIP_OPTION = "--unsafe-skip-upgrades"


@dataclass(frozen=True)
class Chain:
    kind: str
    binary: str
    software: str
    first_turn_height: int
    options: tuple[str, ...]
    is_idle: bool = False
    has_sentry: bool = False  # on the host, instead of a validator
    validators: int = VALIDATORS
    max_mischance: int = MAX_MISCHANCE  # KIRA's property

    def count_forgiven_blocks(self) -> int:
        """Returns how many blocks the host can miss before its jail, or 0 for any number."""
        if self.has_sentry or self.kind == "dcl":
            return 0
        if self.kind == "kira":
            return MISCHANCE_CONFIDENCE + self.max_mischance
        return int(self.options[self.options.index("--signed-blocks-window") + 1]) // 2


CHAINS = {
    "kira": Chain("kira", "sekaid", "v0.4.13", 30, ()),
    "dcl": Chain("dcl", "dcld", "1.5.2", 30, ("--empty-blocks", "1s")),
    "dcl-idle": Chain("dcl", "dcld", "1.5.2", 30, ("--empty-blocks", "10s"), is_idle=True),
    "cosmos": Chain(
        "cosmos",
        "simd",
        "1.5.2",
        530,
        ("--signed-blocks-window", str(JAIL_WINDOW), "--jail-time", f"{JAIL_S}s"),
    ),
}
CHAINS |= {
    f"{name}, sentry": replace(
        chain, first_turn_height=30, options=(*chain.options, "--sentries", "1"), has_sentry=True
    )
    for name, chain in CHAINS.items()
}
LATE_JAIL = "cosmos, late jail"  # with the window of a real chain
CHAINS[LATE_JAIL] = replace(CHAINS["cosmos"], options=("--signed-blocks-window", "10000"))
# For the short stories of table/. Each node replays all blocks, so a young chain costs less.
YOUNG, NEAR_TURN = "cosmos, too young for turns", "cosmos, just before a turn"
CHAINS[YOUNG] = replace(CHAINS[LATE_JAIL], first_turn_height=30)
CHAINS[NEAR_TURN] = replace(CHAINS[LATE_JAIL], first_turn_height=550)
EARLY_JAIL = "cosmos, early jail"  # after six minutes, which is too soon for a halt's diagnosis
CHAINS[EARLY_JAIL] = replace(CHAINS[YOUNG], options=("--signed-blocks-window", "120"))
VOTING = "kira, with time to vote"
VOTE_OPTIONS = ("--proposal-time", "42s", "--enactment-time", "6s")
CHAINS[VOTING] = replace(CHAINS["kira"], options=VOTE_OPTIONS)

# For stories with several hosts, whose hosts take the place of the other nodes.
NETWORK_CHAINS = {
    f"kira, {count} validators": replace(
        CHAINS["kira"],
        validators=count,
        options=("--sentries", "3", "--min-validators", str(count * 2 // 3), *VOTE_OPTIONS),
    )
    for count in (4, 5, 6, 7)
}
# Its versions are numbered like those of the others, which the hosts of a network know.
POOL = "dcl, 4 validators"
NETWORK_CHAINS[POOL] = replace(
    CHAINS["dcl"],
    software=CHAINS["kira"].software,
    validators=4,
    options=(*CHAINS["dcl"].options, "--sentries", "3"),
)
CHAINS |= NETWORK_CHAINS
# Only halts/ plays these. They forgive eight hours, so no page is due to the time to jail.
COSMOS_NETWORK, KIRA_PAIR = "cosmos, 4 validators", "kira, 2 validators"
KIRA_NETWORK = "kira, 4 validators, late jail"
CHAINS[KIRA_NETWORK] = replace(CHAINS["kira, 4 validators"], max_mischance=PATIENT_MISCHANCE)
CHAINS[COSMOS_NETWORK] = replace(
    CHAINS[YOUNG],
    software=CHAINS["kira"].software,
    validators=4,
    options=(*CHAINS[YOUNG].options, "--sentries", "3"),
)
CHAINS[KIRA_PAIR] = replace(
    CHAINS["kira"],
    validators=2,
    options=("--sentries", "3", "--min-validators", "1", *VOTE_OPTIONS),
    max_mischance=PATIENT_MISCHANCE,
)


def format_url(node: int) -> str:
    return f"http://127.0.0.1:{BASE_PORT + node}"


def read_node_id(home: Path) -> str:
    key = base64.b64decode(
        json.loads((home / "config/node_key.json").read_text())["priv_key"]["value"]
    )
    return hashlib.sha256(key[32:]).hexdigest()[:40]


def write_max_mischance(blocks: int) -> None:
    for file in FOLDER.rglob("genesis.json"):
        genesis = json.loads(file.read_text())
        genesis["app_state"]["customgov"]["network_properties"]["max_mischance"] = str(blocks)
        file.write_text(json.dumps(genesis))


async def age_template(chain: Chain) -> None:
    """Creates a devnet, runs it until turns are possible, and exports it with the time at which it
    was stopped."""
    processes = Processes()
    start = [DEVNET, "devnet", "--dir", str(FOLDER), "--detach", "--chain", chain.kind]
    start += ["--validators", str(chain.validators), "--seed", "1", "--base-port", str(BASE_PORT)]
    start += ["--block-time", "1s", "--timeout-propose", "150ms", *chain.options]
    if chain.max_mischance != MAX_MISCHANCE:
        await processes.run([*start, "--external-nodes"])  # without nodes, it makes no block
        await processes.run([DEVNET, "devnet", "stop", "--dir", FOLDER])
        write_max_mischance(chain.max_mischance)
    await processes.run(start)
    while f"block {chain.first_turn_height} " not in (FOLDER / "chain/log").read_text():
        await asyncio.sleep(5 * BLOCK_S)
    await processes.run([DEVNET, "devnet", "stop", "--dir", FOLDER])
    shutil.copytree(
        FOLDER,
        EXPORT / "net",
        symlinks=True,
        ignore=shutil.ignore_patterns("log", "lock", "signed", "sets", "heights"),
    )
    (EXPORT / "time").write_text(str(int(now()) + 1))


class Network:
    def __init__(
        self,
        chain: Chain,
        processes: Processes,
        recorder: Recorder,
        user: NodeUser,
        own_number: int,
    ) -> None:
        self.chain, self.processes, self.recorder, self.user, self.own_number = (
            chain,
            processes,
            recorder,
            user,
            own_number,
        )
        self.own_home = FOLDER / f"node/{self.own_number}"
        self.own_height = 0  # the latest block that the running node has executed
        self.address = json.loads((self.own_home / "config/priv_validator_key.json").read_text())[
            "address"
        ]
        self.height = int(
            json.loads((FOLDER / "node/0/data/priv_validator_state.json").read_text())["height"]
        )
        self.software = chain.software
        self.upgrade_height = 0
        self.has_voted_plan = False  # otherwise that height is only agreed
        self.sdk = ""  # the part of the node's version that selects what it does at its halt-height
        self.upgrade_halt_s = 0.0  # for which the chain halts at an agreed height
        # for which the other nodes migrate at an upgrade's height, without answering
        self.migration_s = 0.0
        self.will_skip = self.has_skipped = False  # the upgrade
        self.outdated: set[int] = set()  # the other nodes that no one upgrades
        self.full_power = 0
        self.halts = 0
        self.on_height: Callable[[], Awaitable[None]] = lambda: asyncio.sleep(0)
        self.nodes: dict[int, Process | None] = {}  # those that run; None: it follows
        self.separate_nodes = {LEADER}  # that get a process
        self.chain_process: Process | None = None
        self.votes = (FOLDER / "chain/signed").open("a+")
        self.signed_heights: set[int] = set()
        self.node_log = os.open("/var/log/other-nodes.log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)

    @property
    def is_upgraded(self) -> bool:
        return 0 < self.upgrade_height <= self.height and not self.has_skipped

    @property
    def is_upgrade_near(self) -> bool:
        """Returns whether the height is still to come, or the blocks after it cannot tell yet how
        the validator has fared."""
        return self.upgrade_height > 0 and self.height < self.upgrade_height + 5

    def owns(self, pid: int) -> bool:
        """Returns whether the process belongs to the other validators, and not to the host."""
        try:
            words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        except OSError:
            return False
        return words[0] == DEVNET and words[1:5] != ["devnet", "node", "run", str(self.own_number)]

    def list_other_rpcs(self) -> list[str]:
        return [format_url(WITNESS), format_url(LEADER)]

    def list_node_words(self, node: int, software: str, skips_upgrade: bool) -> list[str]:
        if skips_upgrade:
            return [
                DEVNET,
                "devnet",
                "program-main",
                str(FOLDER),
                software,
                "start",
                "--home",
                f"{FOLDER}/node/{node}",
                SKIP_OPTION,
                str(self.upgrade_height),
            ]
        return [
            DEVNET,
            "devnet",
            "node",
            "run",
            str(node),
            "--dir",
            str(FOLDER),
            "--software",
            software,
        ]

    def start_chain(self) -> None:
        words = self.user.launch([DEVNET, "devnet", "chain", "run", "--dir", FOLDER])
        self.chain_process = self.processes.spawn(words, Output(self.read_chain_line).writer)

    async def set_empty_blocks(self, interval: str) -> str:
        """Restarts the process that makes blocks with this interval, and returns the old one."""
        assert self.chain_process
        file = FOLDER / "settings.json"
        settings = json.loads(file.read_text())
        file.write_text(json.dumps(settings | {"empty_blocks": interval}))
        await self.chain_process.stop(BLOCK_S)
        self.start_chain()
        return str(settings["empty_blocks"])

    def start_nodes(self) -> None:
        """Starts the other nodes that are down, unless a halt or a shortage still needs them so."""
        is_short = any(period.until > now() for period in self.recorder.history.shortages)
        kept_down = HALTING_NODES if self.halts else HALTING_NODES[:-1] if is_short else ()
        for node in range(VALIDATORS):
            if node != self.own_number and node not in self.nodes and node not in kept_down:
                self.nodes[node] = self.spawn_node(node) if node in self.separate_nodes else None
        self.write_followers()

    def spawn_node(self, node: int) -> Process:
        words = self.list_node_words(node, self.software, self.has_skipped)
        return self.processes.spawn(self.user.launch(words), self.node_log)

    def write_followers(self) -> None:
        followers = [node for node, process in self.nodes.items() if not process]
        FOLLOWERS.write_text(" ".join(map(str, [LEADER, *followers])))

    def separate_node(self, node: int) -> None:
        """Gives a follower a process, so that it can keep an old version. It misses a few blocks."""
        self.separate_nodes.add(node)
        if node in self.nodes and not self.nodes[node]:
            self.nodes[node] = self.spawn_node(node)
            self.write_followers()

    async def kill_nodes(self, nodes: tuple[int, ...]) -> None:
        killed = [process for node in nodes if (process := self.nodes.pop(node, None))]
        self.write_followers()
        for process in killed:
            process.send(signal.SIGKILL)
        for process in killed:
            await process.wait()

    def read_chain_line(self, line: str) -> None:
        if found := re.search(
            r"block (\d+) \w+ round \d+ transactions \d+ power \d+ of (\d+)", line
        ):
            self.record_block(int(found[1]), int(found[2]))
        elif "CONSENSUS FAILURE" in line:
            raise RuntimeError(f"the devnet has died: {line}")

    def record_block(self, height: int, power: int) -> None:
        """The other validators never leave the set, so its power tells whether this one is in
        it."""
        self.signed_heights.update(
            int(vote.split()[2]) for vote in self.votes.readlines() if vote.startswith(self.address)
        )
        self.height, self.full_power = height, max(self.full_power, power)
        signed = (
            self.own_height >= height - 1
            if self.chain.has_sentry
            else height in self.signed_heights
        )
        blocks = self.recorder.history.blocks
        if blocks and blocks[-1].missed and blocks[-1].height in self.signed_heights:
            blocks[-1] = replace(blocks[-1], has_late_vote=True)
        self.append_block(Block(now(), height, power == self.full_power, signed))
        if height == self.upgrade_height:
            self.processes.start_task(self.upgrade_nodes())

    def append_block(self, block: Block) -> None:
        blocks = self.recorder.history.blocks
        if not blocks or (blocks[-1].in_set, blocks[-1].signed) != (block.in_set, block.signed):
            self.recorder.log(
                "chain",
                f"from block {block.height}: "
                + ("signs" if block.signed else "misses" if block.in_set else "out of the set"),
            )
        blocks.append(block)

    def record_own_block(self, height: int) -> None:
        """A sentry that has caught up is in sync from the latest block on."""
        self.own_height, blocks = height, self.recorder.history.blocks
        if (
            self.chain.has_sentry
            and blocks
            and not blocks[-1].signed
            and height >= blocks[-1].height
        ):
            blocks[-1] = replace(blocks[-1], signed=True)
            self.recorder.log("chain", f"from block {height}: in sync")

    async def halt(self, seconds: float) -> None:
        self.halts += 1
        self.recorder.note(Event.CHAIN_HALTED)
        try:
            await self.kill_nodes(HALTING_NODES)
            await asyncio.sleep(seconds)
        finally:
            self.halts -= 1
            self.start_nodes()
            self.recorder.note(Event.CHAIN_CONTINUED)

    @contextlib.asynccontextmanager
    async def cause_shortage(self) -> AsyncIterator[None]:
        """Keeps as many others down as the chain can lose while this validator signs."""
        await self.kill_nodes(HALTING_NODES[:-1])
        self.recorder.history.shortages.append(period := Period(now()))
        try:
            yield
        finally:
            period.until = now()
            self.start_nodes()

    async def send_as_trustee(self, trustee: int, *words: str, name: str = UPGRADE_NAME) -> bool:
        status, text = await self.processes.try_run(
            [
                DEVNET,
                "tx",
                *words,
                "--name",
                name,
                "--wait",
                "--chain",
                "dcl",
                "--node",
                format_url(LEADER),
                "--key-file",
                FOLDER / f"node/{trustee}/account.key",
            ]
        )
        if status != 0:
            self.recorder.log("chain", text)
        return status == 0

    async def plan_upgrade(self, blocks: int) -> bool:
        """Returns whether the trustees could schedule it. They do not try while the chain is
        halted."""
        height = self.height + blocks
        if self.halts or not await self.send_as_trustee(
            1, "submit-upgrade", "--height", str(height)
        ):
            return False
        # the approval can take effect even if its command is killed or gives up
        self.upgrade_height, self.has_voted_plan = height, True
        self.recorder.note(Event.UPGRADE_PLANNED, f"for block {height}")
        await self.send_as_trustee(2, "approve-upgrade")
        return True

    async def upgrade_nodes(self) -> None:
        self.recorder.note(Event.UPGRADE_HEIGHT_REACHED)
        await self.on_height()
        if self.upgrade_halt_s:
            self.processes.start_task(self.halt(self.upgrade_halt_s))
        await asyncio.sleep(20)
        if self.will_skip:
            self.has_skipped = True
            self.recorder.note(Event.UPGRADE_SKIPPED)
        else:
            self.software = UPGRADE_NAME
        await self.kill_nodes(tuple(node for node in self.nodes if node not in self.outdated))
        if self.migration_s:
            await asyncio.sleep(self.migration_s)
        self.start_nodes()

    async def set_jailed(self, jailed: bool) -> None:
        _, text = await self.processes.try_run(
            [DEVNET, "devnet", "node", "jail" if jailed else "unjail", "0", "--dir", FOLDER]
        )
        self.recorder.log("chain", text)


def start_network(
    chain: Chain, processes: Processes, recorder: Recorder, user: NodeUser
) -> Network:
    """Starts the process that makes blocks, for a story with one host."""
    shutil.copytree(TEMPLATE / "net", FOLDER, symlinks=True)
    network = Network(chain, processes, recorder, user, VALIDATORS if chain.has_sentry else 0)
    recorder.history.forgiven_blocks = chain.count_forgiven_blocks()
    network.write_followers()
    user.give_tree(FOLDER)
    network.start_chain()
    return network
