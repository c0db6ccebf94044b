"""Takes one real network through the upgrade from Cosmos SDK 0.45 to 0.46, with a different
supervisor on each node: an agent, cosmovisor 1.5.0, an operator's shell script, and none. The first
three continue the chain; the fourth joins later. All must end with the same blocks.

    STAGGER=build/dev/stagger python3 -m tests.real.supervisors [--seed S] [--kills N]

The kills are of the agent and its node: the other supervisors are not ours.
"""

from __future__ import annotations

import argparse
import json
import os
import random
import signal
import subprocess
import time

from tests.fleet.place import Place, own_world
from tests.real.network import set_values
from tests.real.peers import peer
from tests.real.sdk_fleet import (
    NEW,
    OLD,
    UPGRADE,
    SimFleet,
    SimHost,
    kill_around_height,
)
from tests.support.net import dies_with_me, need_stagger, poll

INFO = json.dumps(
    {"binaries": {"linux/amd64": f"https://example.org/simd?checksum=sha256:{'0' * 64}"}}
)
# An operator's upgrade script. Arguments: the home, the plan's name, and the command that backs up
# the data.
BY_HAND = """
"$1/cosmovisor/genesis/bin/simd" start --home "$1" >"$1/log" 2>&1 &
until grep -q "UPGRADE .* NEEDED" "$1/log"; do sleep 0.2; done
kill $!
wait $!
eval "$3"
exec "$1/cosmovisor/upgrades/$2/bin/simd" start --home "$1"
"""


class OtherHost(SimHost):  # type: ignore[misc]
    """A host without an agent."""

    def words(self) -> list[str]:
        """Returns the command line of the node's supervisor; here that of the node itself."""
        return [peer("simd-0.45"), "start", "--home", str(self.tree)]

    def start(self) -> None:
        self.run(self.words())

    def run(self, words: list[str]) -> None:
        environment = {
            **os.environ,
            "DAEMON_HOME": str(self.tree),
            "DAEMON_NAME": "simd",
            "DAEMON_SHUTDOWN_GRACE": "10s",
        }
        with (self.dir / "log").open("ab") as log:
            self.process = subprocess.Popen(
                words,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=dies_with_me,  # noqa: PLW1509
            )

    def upgrade_late(self) -> None:
        """Stops the node that is still halted at the upgrade height, and starts the new binary by
        hand."""
        assert self.node_pid(), "it lives on"
        self.process.send_signal(signal.SIGTERM)
        self.process.wait()
        self.run([peer("simd-0.46"), "start", "--home", str(self.tree)])


class CosmovisorHost(OtherHost):
    def words(self) -> list[str]:
        set_values(
            self.tree / "config" / "client.toml",
            {("", "node"): f'"{self.fleet.url(self.number)}"'.replace("http", "tcp")},
        )
        return [peer("cosmovisor"), "run", "start", "--home", str(self.tree)]


class ScriptHost(OtherHost):
    backup = 'cp -r "$1/data" "$1/data-of-before"'

    def words(self) -> list[str]:
        return ["sh", "-c", BY_HAND, "sh", str(self.tree), UPGRADE, self.backup]


HOSTS = [SimHost, CosmovisorHost, ScriptHost, OtherHost]


class MixedFleet(SimFleet):  # type: ignore[misc]
    @staticmethod
    def host_class(fleet: SimFleet, number: int) -> SimHost:
        return HOSTS[number](fleet, number)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--kills", type=int, default=1)
    options = parser.parse_args()
    need_stagger()
    for name in ("simd-0.45", "simd-0.46", "cosmovisor"):
        peer(name)
    own_world()
    print(f"seed {options.seed}", flush=True)
    with (
        Place(len(HOSTS), cables=False) as place,
        MixedFleet(place, "1s", [UPGRADE], patience_s=400) as fleet,
    ):
        fleet.wait_all_sign()
        height = fleet.net.schedule("--upgrade-info", INFO)
        *supervised, alone = fleet.hosts
        if options.kills:
            kill_around_height(
                fleet, supervised[:1], random.Random(options.seed), options.kills, height
            )
        for host in supervised:
            poll(
                lambda host=host: host.version() == NEW,
                f"node {host.number} runs {NEW}",
                fleet.patience_s,
                0.2,
            )
        poll(
            lambda: fleet.net.height() > height + 3,
            "the chain goes on with three of four",
            fleet.patience_s,
            0.2,
        )
        assert alone.version() == OLD, alone.version()
        assert fleet.net.height(alone.number) == height, "it stands where the others switched"
        alone.upgrade_late()
        fleet.wait_all_sign()
        hashes = {
            json.dumps(fleet.net.call(host.number, "block", height=str(height + 3))["block_id"])
            for host in fleet.hosts
        }
        assert len(hashes) == 1, hashes
        fleet.hosts = supervised[:1]
        fleet.quiet()
    print(
        f"{OLD} to {NEW} at height {height}: an agent, cosmovisor, a script; "
        "and one that joined later"
    )


if __name__ == "__main__":
    main()
