"""Runs the other validators of host_lifecycle.py's network: a devnet with an agent next to every
node but the first, which host_lifecycle.py runs.

    python3 -m tests.real.other_validators kira|dcl PORT VERSION...

starts them, prints "ready FOLDER SEEDS", and reads commands from standard input: `upgrade VERSION`
makes the network approve an upgrade, and is answered with "agreed". It exits at the end of its
input.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

from tests.fleet.fleet import Fleet
from tests.fleet.fork import ForkFleet, ForkHost, wait_for_open_mempools
from tests.fleet.place import Place
from tests.support.net import STAGGER, Devnet

AHEAD = {"kira": 75, "dcl": 100}  # seconds, or blocks: the agents look at the plan every 30 s
COUNT = 4


class Neighbour(ForkHost):
    """A host of the devnet. Host 0 starts no agent: it has only a home, and a configuration for
    queries."""

    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        software = self.fleet.first if version == "v1" else version
        self.fleet.net.hand("program", str(folder / "node"), "--software", software)

    def start(self) -> None:
        if self.number:
            super().start()
        else:
            (self.dir / "agent.log").touch()


class Neighbours(ForkFleet):
    host_class = Neighbour

    def __init__(self, chain: str, port: str, first: str, versions: list[str]) -> None:
        self.chain, self.first, self.proposals = chain, first, 0
        self.net_class = self.make_net
        more = (
            ["--proposal-time", "25s"]
            if chain == "kira"
            else ["--empty-blocks", "500ms", "--timeout-propose", "1s"]
        )
        Fleet.__init__(
            self,
            Place(COUNT, cables=False),
            "500ms",
            versions,
            limits={"window_margin": "10s"},
            net=["--base-port", port, *more],
        )

    def make_net(self, _: str, count: int, *options: str) -> Devnet:
        """Creates the devnet of this chain, without the fleet's --min-validators option."""
        at = options.index("--min-validators")
        return Devnet(self.chain, count, *options[:at], *options[at + 2 :])

    def upgrade(self, version: str) -> None:
        """Proposes and approves an upgrade to this version, without the first validator's vote."""
        self.proposals += 1
        if self.chain == "kira":
            wait_for_open_mempools(self.hosts[1:])
            self.propose(
                version,
                self.proposals,
                f"street-{self.proposals}",
                ahead_s=AHEAD["kira"],
                silent={0},
            )
            return
        height = self.net.height(1) + AHEAD["dcl"]
        self.tx(
            1,
            "submit-upgrade",
            "--name",
            version,
            "--height",
            str(height),
            "--info",
            json.dumps({"binaries": {}}),
        )
        self.tx(2, "approve-upgrade", "--name", version)


def main() -> None:
    chain, port, first, *versions = sys.argv[1:]
    with Neighbours(chain, port, first, versions) as fleet:
        # a node that is root could create it first, and these could not vote
        (fleet.net.dir / "chain/signed").touch()
        print("ready", fleet.net.dir, ",".join(host.seed for host in fleet.hosts[1:]), flush=True)
        for line in sys.stdin:
            fleet.upgrade(line.split()[1])
            print("agreed", flush=True)


if __name__ == "__main__":
    assert STAGGER
    main()
