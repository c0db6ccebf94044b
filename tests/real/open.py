"""Tests turns on a real Cosmos SDK chain that cannot pause validators. Powers are unequal, and all
or some nodes have an agent. Each node restarts in its turn while agents and nodes are killed. The
result is read from the blocks and from the chain's state.

    STAGGER=build/dev/stagger python3 -m tests.real.open [--sdk 0.46|0.50] [--agents N] [--kills N] [--seed S]
"""

import argparse
import os
import random
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

from tests.fleet.fleet import Refusal
from tests.fleet.place import Place, own_world
from tests.real.peers import peer
from tests.real.sdk_fleet import SimFleet, SimHost, SimNet
from tests.support.net import need_stagger, poll

STAKES = (16, 15, 15, 14, 14, 13, 13)  # of 100: any two of them are less than a third
FIRST_DRAW = 512  # blocks that the agents need to measure a new chain's block time
AWAY_S = 3
BLOCK_TIME = "500ms"
# a turn takes longer, and a busy machine keeps a node from signing for one or two
SILENT_BLOCKS = 5
RESTARTS_S = 20  # how long a killed node may be down


class OpenNet(SimNet):
    GENESIS = ("add-genesis-account", "gentx", "collect-gentxs")

    @property
    def services(self) -> tuple[str, ...]:
        return super().services[: 4 if self.peer_name == "simd-0.46" else 3]

    def run_program(self, *words: str, home: int = 0) -> str:
        """Runs simd. Since SDK 0.50 the commands in GENESIS are subcommands of `genesis`."""
        newer = self.peer_name != "simd-0.46" and words[0] in self.GENESIS
        said: str = super().run_program(*(["genesis"] if newer else []), *words, home=home)
        return said

    def stake_of(self, number: int) -> str:
        return f"{STAKES[number]}00000000stake"

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        # of CometBFT 0.34, whose clock would be ahead of blocks that come faster than this
        if "consensus_params" in genesis:
            genesis["consensus_params"]["block"]["time_iota_ms"] = "1"
        state["slashing"]["params"] |= {
            "signed_blocks_window": "1000",
            "min_signed_per_window": "0.500000000000000000",
        }


class OpenHost(SimHost):
    def make_binary(self, folder: Path, _: str) -> None:
        folder.mkdir(parents=True)
        (folder / "simd").symlink_to(self.fleet.net.program)

    def configure(self, _: dict[str, str]) -> None:
        """Writes a configuration in which the agent's own node is the only RPC endpoint."""
        self.conf.write_text(
            f"[chain]\nkind = cosmos\nnode = {self.fleet.url(self.number)}\n"
            f"[agent]\ndir = {self.agent_dir}\nlog = debug\nexpected = {2 * AWAY_S}s\n"
            f"[runtime]\ndriver = process\n[process]\nhome = {self.tree}\nname = simd\n"
            f"args = start --home {self.tree}\nrestart = 500ms\n"
            f"[limits]\nretry = 1s\n[hooks]\npre_reinit = sleep {AWAY_S}\n"
        )

    def reboot_once(self) -> None:
        """Requests a restart and waits until the node has a new process, even if the agent is
        killed in between."""
        before = self.node_pid()
        self.tell({"command": "reboot"})
        self.wait_done()
        poll(
            lambda: self.node_pid() not in (0, before),
            f"node {self.number} runs anew",
            self.fleet.patience_s,
        )


class OpenFleet(SimFleet):
    net_class, host_class = OpenNet, OpenHost


class Judge:
    """Reads from the blocks which validators were down, and how many rounds that cost. Single
    missed blocks are normal on a busy machine."""

    def __init__(self, fleet: OpenFleet) -> None:
        self.fleet, self.first = fleet, fleet.net.height()

    def check(self) -> str:
        """Asserts at most one validator down and one extra round for each block, except after a
        kill. Returns a summary."""
        top = self.fleet.net.height()
        blocks = {
            height: self.fleet.net.call(0, "block", height=str(height))["block"]
            for height in range(self.first + 1, top)
        }
        away = self.away(
            {height: block["last_commit"]["signatures"] for height, block in blocks.items()}
        )
        rounds = 0
        for height, block in blocks.items():
            who, at_round = away.get(height, []), block["last_commit"]["round"]
            killed = self.explained(block["header"]["time"])
            assert len(who) <= 1 or killed, f"block {height}: {who} are silent"
            assert at_round <= 1 or killed, (
                f"block {height}: round {at_round}, and {who} are silent"
            )
            rounds += at_round > 0
        return (
            f"{top - self.first} blocks, at most {max(map(len, away.values()), default=0)} silent, "
            f"{rounds} waited for a proposer"
        )

    @staticmethod
    def away(commits: dict[int, list[dict[str, Any]]]) -> dict[int, list[int]]:
        """Returns, by height, the validators that are within a run of at least SILENT_BLOCKS missed
        blocks."""
        away: dict[int, list[int]] = {}
        for number in range(len(STAKES)):
            run: list[int] = []
            for height in [*commits, None]:
                if height is not None and commits[height][number]["block_id_flag"] != 2:
                    run.append(height)
                    continue
                for silent in run if len(run) >= SILENT_BLOCKS else []:
                    away.setdefault(silent, []).append(number)
                run = []
        return away

    def explained(self, time_text: str) -> bool:
        """Returns whether a node was killed shortly before this block time."""
        at = time.mktime(time.strptime(time_text[:19], "%Y-%m-%dT%H:%M:%S")) - time.timezone
        return any(
            begin - 2 <= at <= begin + RESTARTS_S
            for host in self.fleet.hosts
            for begin, _, _ in host.faults
        )

    def nobody_is_jailed(self) -> None:
        said = subprocess.run(
            [
                self.fleet.net.program,
                "query",
                "staking",
                "validators",
                "--node",
                self.fleet.net.urls[0].replace("http", "tcp"),
                "-o",
                "json",
            ],
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        ).stdout
        assert '"jailed":true' not in said.replace(" ", ""), said


def kill_random_agent_or_node(fleet: OpenFleet, rng: random.Random) -> None:
    host = rng.choice(fleet.hosts)
    if rng.random() < 0.6:
        host.signal(signal.SIGKILL)
    elif host.node_signal(signal.SIGKILL):
        host.fault("node killed", time.time(), time.time())


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--sdk", choices=("0.46", "0.50"), default="0.46")
    parser.add_argument("--agents", type=int, default=len(STAKES))
    parser.add_argument("--kills", type=int, default=5)
    parser.add_argument(
        "--seed", type=int, default=int(os.environ.get("FLEET_SEED") or time.time())
    )
    options = parser.parse_args()
    need_stagger()
    OpenNet.peer_name = f"simd-{options.sdk}"
    peer(OpenNet.peer_name)
    own_world()
    print(f"seed {options.seed}", flush=True)
    rng = random.Random(options.seed)
    with (
        Place(len(STAKES), cables=False) as place,
        OpenFleet(place, BLOCK_TIME, [], patience_s=1500, net=["--quick"]) as fleet,
    ):
        fleet.wait_all_sign()
        for host in fleet.hosts[options.agents :]:
            host.end()  # its node goes on alone
        fleet.hosts = fleet.hosts[: options.agents]
        judge, begin = Judge(fleet), time.monotonic()
        poll(
            lambda: fleet.net.height() > FIRST_DRAW,
            "the chain's pace is known",
            fleet.patience_s,
            0.5,
        )
        print(f"the first turns after {time.monotonic() - begin:.0f} s", flush=True)
        try:
            fleet.hosts[0].tell({"command": "reboot", "expected_ms": 3600 * 1000})
            raise AssertionError("an hour away would end in jail")
        except Refusal as refusal:
            assert "jail" in str(refusal), refusal
        for _ in range(options.kills):
            kill_random_agent_or_node(fleet, rng)
        fleet.each(OpenHost.reboot_once)
        print(
            f"all are rebooted after {time.monotonic() - begin:.0f} s: {judge.check()}", flush=True
        )
        judge.nobody_is_jailed()
        fleet.quiet()
        fleet.replay()


if __name__ == "__main__":
    main()
