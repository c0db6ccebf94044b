"""Tests that agents take seven real sekaid validators through an upgrade that halts the chain, with
no operator present. The result is read from the blocks.

    STAGGER=build/dev/stagger python3 -m tests.real.fork [STORY] [--kills N] [--seed S]

    fork     the state becomes the next genesis, under a new chain id; then under the same one; then for a program that does not
             start, after which the chain of before goes on
    switch   the same data with a program that has the plan's handler; one validator has not voted YES
    early    a switch on five validators, of which two have installed that program as a patch
    public   the fork of a network whose past is that of testnet-9
    stale    a fork under the same id, while a node in every host's chain.others stays on the old chain
"""

from __future__ import annotations

import argparse
import json
import random
import re
import time
from pathlib import Path

from tests.fleet import early
from tests.fleet.fork import (
    TRIAL,
    ForkFleet,
    ForkHost,
    assert_transfers_accepted,
    assert_transfers_refused,
    kill_at_random,
    send_transfer,
    wait_for_open_mempools,
)
from tests.fleet.place import Place, own_world
from tests.real.network import RealNet
from tests.real.peers import HANDLER, peer
from tests.real.public_state import PublicNet
from tests.support.net import GONE, ask, need_stagger, poll

VALIDATORS = 7
# two rounds without a proposer: blocks are so fast here that one node leaves before the last has
# returned
ROUNDS_S = 15
NEXT, AGAIN, BROKEN = "next", "again", "broken"


class RealForkHost(ForkHost):
    """A host whose versions are all the same sekaid. /status reports the version's name as the
    moniker."""

    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        path, home = folder / "node", self.fleet.net.home_of(self.number)
        path.write_text(f"""#!/bin/sh
if [ "$1" = start ]; then
    {"exit 1" if version == BROKEN else ":"}
    echo "$$ $(cut -d " " -f 22 /proc/$$/stat)" >"{home}/lock"
    set -- "$@" --moniker {version}
fi
exec "{peer("sekaid-next") if version == HANDLER else self.fleet.net.program}" "$@"
""")
        path.chmod(0o700)

    def version(self) -> str | None:
        try:
            return str(ask(self.fleet.url(self.number), "status")["node_info"]["moniker"])
        except GONE:
            return None


class RealForkFleet(ForkFleet):
    net_class, host_class = RealNet, RealForkHost

    def stands(self, name: str) -> int:
        """Waits until more than two thirds of the agents log the halt for this upgrade. Returns the
        last block, on which they must agree."""

        def collect_last_blocks() -> set[str]:
            said = [
                re.findall(
                    rf"upgrade {name}: the chain has halted for the upgrade; "
                    r"its last block is (\d+)",
                    host.last_words(),
                )
                for host in self.hosts
            ]
            there = [numbers[-1] for numbers in said if numbers]
            return set(there) if 3 * len(there) > 2 * len(said) else set()

        last = poll(
            collect_last_blocks,
            f"the agents see that the chain stands for {name}",
            self.patience_s,
            0.2,
        )
        assert len(last) == 1, f"they name other blocks: {last}"
        return int(last.pop())

    def goes_on(self, chain_id: str, first: int, version: str, next_one: int = 0) -> None:
        """Waits until all nodes run `version` on this chain, the attempt is final and turns are
        possible again. `first` is the chain's earliest block, `next_one` the first block after the
        halt."""
        began, next_one = time.monotonic(), next_one or first
        self.wait_on(chain_id, next_one)
        print(
            f"{chain_id} goes on with block {next_one} after {time.monotonic() - began:.1f} s, "
            f"on {version}",
            flush=True,
        )
        self.wait_on(chain_id, next_one + TRIAL + 5)
        wait_for_open_mempools(self.hosts)
        for host in self.hosts:
            assert (
                int(ask(self.url(host.number), "status")["sync_info"]["earliest_block_height"])
                == first
            )
            assert host.version() == version, f"node {host.number} runs {host.version()}"
            poll(
                lambda host=host: (
                    host.talk({"command": "status"}).get("state") in ("IDLE", "DONE")
                    and host.talk({"command": "status"})["chain_id"] == chain_id
                ),
                f"agent {host.number} is on {chain_id}",
                self.patience_s,
                0.5,
            )


def fork(fleet: RealForkFleet, kills: int) -> None:
    """Forks to a new chain id, then under the same id, then to a binary that does not start and is
    rolled back."""
    fleet.plan(NEXT, 1, "fork-2")
    kill_at_random(fleet, kills)
    fleet.wait_on("fork-2", 1)
    assert_transfers_refused(fleet, "fork-2")
    fleet.goes_on("fork-2", 1, NEXT)
    assert_transfers_accepted(fleet, "fork-2", ROUNDS_S)
    fleet.plan(AGAIN, 2, "fork-2")
    kill_at_random(fleet, kills)
    last = fleet.stands(AGAIN)
    fleet.goes_on("fork-2", last + 1, AGAIN)
    fleet.plan(BROKEN, 3, "fork-3")
    kill_at_random(fleet, kills)
    last = fleet.stands(BROKEN)
    fleet.goes_on("fork-2", last + 1, AGAIN)


def switch(fleet: RealForkFleet, kills: int) -> None:
    """Upgrades on the same data. The chain must pause only the validator that has not voted, which
    then rejoins the set."""
    silent = fleet.hosts[-1]
    everybody = set(fleet.net.members(1))
    fleet.plan(HANDLER, 1, "fork-1", "--instate", silent=[silent.number])
    kill_at_random(fleet, kills)
    last = fleet.stands(HANDLER)
    fleet.goes_on("fork-1", 1, HANDLER, last + 1)
    out = everybody - set(fleet.net.members(last + 3))
    assert out == {fleet.net.address(silent.number)}, f"paused by the chain: {out}"
    fleet.wait_all_sign()  # it returns by itself


def play_early_switch(fleet: RealForkFleet, kills: int) -> None:
    early.play_switch(fleet, HANDLER)


def play_public_fork(fleet: RealForkFleet, kills: int) -> None:
    """Forks a network that was started from the exported state of testnet-9."""
    governance = json.loads((fleet.net.dir / "genesis.json").read_text())["app_state"]["customgov"]
    fleet.plan(NEXT, int(governance["starting_proposal_id"]), "fork-2", "--accept-loss")
    kill_at_random(fleet, kills)
    fleet.goes_on("fork-2", 1, NEXT)


def fork_next_to_old_chain(fleet: RealForkFleet, kills: int) -> None:
    """The last validator takes no part in the fork, and its node keeps answering."""
    *hosts, stale = fleet.hosts
    stale.conf.write_text(stale.conf.read_text().replace("mode = auto", "mode = off"))
    for host in hosts:
        others = (
            f"others = {fleet.url(stale.number)},\n    {fleet.url((host.number + 1) % len(hosts))}"
        )
        host.conf.write_text(re.sub(r"others = .*\n.*", others, host.conf.read_text()))
    fleet.each(lambda host: host.restart())
    fleet.plan(NEXT, 1, "fork-1")
    fleet.hosts, fleet.count = hosts, len(hosts)
    try:
        kill_at_random(fleet, kills)
        last = fleet.stands(NEXT)
        fleet.goes_on("fork-1", last + 1, NEXT)
        assert stale.seen()[0] == "fork-1" and stale.seen()[1] <= last + 1, (
            f"the old node shows {stale.seen()}"
        )
        wait_for_open_mempools(hosts)
        print(
            "each node takes a transfer, in the blocks "
            f"{[send_transfer(host, 'fork-1') for host in hosts]}",
            flush=True,
        )
    finally:
        fleet.hosts = [*hosts, stale]


STORIES = {
    "fork": (fork, RealNet, [NEXT, AGAIN, BROKEN]),
    "switch": (switch, RealNet, [HANDLER]),
    "early": (play_early_switch, RealNet, [HANDLER]),
    "public": (play_public_fork, PublicNet, [NEXT]),
    "stale": (fork_next_to_old_chain, RealNet, [NEXT]),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("story", nargs="?", choices=STORIES, default="fork")
    parser.add_argument("--kills", type=int, default=0, help="of agents and nodes, at each halt")
    parser.add_argument("--seed", type=int, default=int(time.time()))
    options = parser.parse_args()
    need_stagger()
    story, RealForkFleet.net_class, versions = STORIES[options.story]
    for name in ("sekaid", *(["sekaid-next"] if HANDLER in versions else [])):
        peer(name)
    own_world()
    random.seed(options.seed)
    print(f"seed {options.seed}", flush=True)
    times = ["--proposal-time", "25s", "--enactment-time", "2s", "--chain-id", "fork-1", "--quick"]
    count = early.VALIDATORS if options.story == "early" else VALIDATORS
    with (
        Place(count, cables=False) as place,
        RealForkFleet(place, "500ms", versions, net=times) as fleet,
    ):
        fleet.wait_all_sign()
        story(fleet, options.kills)


if __name__ == "__main__":
    main()
