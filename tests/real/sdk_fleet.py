"""Networks and fleets (see tests/fleet) of `simd`, the Cosmos SDK's example chain, which has a real
upgrade from 0.45 to 0.46.

Its agents know the chain by its blocks, set and plan only (chain.kind = cosmos), and have no key.
"""

import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.fleet.fleet import Fleet, Host
from tests.real.network import HOST, RealNet, set_values
from tests.real.peers import peer
from tests.support.net import poll

UPGRADE = "v045-to-v046"  # the name that simd has a handler for
OLD, NEW = "0.45.16", "0.46.16"
COINS, STAKE, DEPOSIT = "100000000000stake", "1000000000stake", "10000000stake"
TEST_KEYS = ("--keyring-backend", "test")


class SimNet(RealNet):
    peer_name, chain = "simd-0.45", "cosmos"
    # the voting period, and so its most blocks; long enough for all votes on a busy machine
    vote_s = 40
    ahead = 40  # blocks after the end of the vote: the agents check the plan every 30 s

    def signers(self):
        """Returns the numbers of the nodes that are validators in the genesis."""
        return range(self.count)

    def make_accounts(self):
        for number in range(self.count):
            self.run_program("keys", "add", "own", *TEST_KEYS, home=number)
        return [
            self.run_program("keys", "show", "own", "-a", *TEST_KEYS, home=number).strip()
            for number in range(self.count)
        ]

    def stake_of(self, _):
        return STAKE

    def change_genesis(self, state, _):
        state["gov"]["voting_params"]["voting_period"] = f"{self.vote_s}s"

    def make_genesis(self, accounts):
        first = self.home_of(0) / "config"
        (first / "gentx").mkdir()
        for number, account in enumerate(accounts):
            for home in {0, number}:
                self.run_program("add-genesis-account", account, COINS, home=home)
        for number in self.signers():
            self.run_program(
                "gentx",
                "own",
                self.stake_of(number),
                "--chain-id",
                self.settings.chain_id,
                "--ip",
                HOST,
                *TEST_KEYS,
                "--output-document",
                str(first / "gentx" / f"{number}.json"),
                home=number,
            )
        self.run_program("collect-gentxs")
        genesis = json.loads((first / "genesis.json").read_text())
        self.change_genesis(genesis["app_state"], genesis)
        for number in range(self.count):
            (self.home_of(number) / "config" / "genesis.json").write_text(json.dumps(genesis))
            set_values(
                self.home_of(number) / "config" / "app.toml",
                {("", "minimum-gas-prices"): '"0stake"'},
            )

    def tx(self, number, *words):
        """Sends a transaction from this node's account, and asserts that it was included and
        succeeded."""
        said = json.loads(
            self.run_program(
                "tx",
                *words,
                "--from",
                "own",
                "--chain-id",
                self.settings.chain_id,
                *TEST_KEYS,
                "--node",
                self.urls[number].replace("http", "tcp"),
                "-y",
                "-b",
                "block",
                "-o",
                "json",
                home=number,
            )
        )
        assert said["code"] == 0, said

    def schedule(self, *words):
        """Proposes the upgrade, lets all validators vote yes, and returns its height. That is after
        the vote's end, as a block takes at least a second."""
        height = self.height() + self.vote_s + self.ahead
        self.tx(
            0,
            "gov",
            "submit-proposal",
            "software-upgrade",
            UPGRADE,
            "--title",
            "up",
            "--description",
            "up",
            "--upgrade-height",
            str(height),
            "--deposit",
            DEPOSIT,
            *words,
        )
        with ThreadPoolExecutor() as pool:
            list(
                pool.map(lambda number: self.tx(number, "gov", "vote", "1", "yes"), self.signers())
            )
        return height


class SimHost(Host):
    """A host whose cosmovisor folder is in the node's real home, and holds the real simd
    binaries."""

    def __init__(self, fleet, number):
        super().__init__(fleet, number)
        self.tree = fleet.net.home_of(number)

    def make_binary(self, folder, version):
        folder.mkdir(parents=True)
        (folder / "simd").symlink_to(peer("simd-0.45" if version == "v1" else "simd-0.46"))

    def configure(self, _):
        others = ", ".join(self.fleet.url((self.number + i) % self.fleet.count) for i in (1, 2))
        self.conf.write_text(
            f"[chain]\nkind = cosmos\nnode = {self.fleet.url(self.number)}\nothers = {others}\n"
            f"[agent]\ndir = {self.agent_dir}\nlog = debug\n"
            f"[runtime]\ndriver = process\n[process]\nhome = {self.tree}\nname = simd\n"
            f"args = start --home {self.tree}\nrestart = 500ms\n"
        )

    def node_pid(self):
        """Returns the process that runs `start` with this home, or 0."""
        for entry in Path("/proc").glob("[0-9]*"):
            try:
                words = (entry / "cmdline").read_bytes().split(b"\0")
            except OSError:
                continue
            if words[1:2] == [b"start"] and str(self.tree).encode() in words:
                return int(entry.name)
        return 0

    def upgrade(self):
        """Returns the `upgrade` object of the agent's status."""
        return self.talk({"command": "status"}).get("upgrade")


class SimFleet(Fleet):
    net_class, host_class = SimNet, SimHost


def kill_around_height(fleet, hosts, rng, kills, height):
    """Waits for the upgrade height, then sends SIGKILL to random agents and nodes. The fleet
    restarts the agents."""
    poll(lambda: fleet.net.height() >= height - 1, "the height comes", fleet.patience_s)
    for _ in range(kills):
        host = rng.choice(hosts)
        if rng.random() < 0.6:
            host.signal(signal.SIGKILL)
        else:
            host.node_signal(signal.SIGKILL)
        time.sleep(rng.random())  # the random timing is what is tested
