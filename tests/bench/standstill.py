"""Measures how long a chain halts at an upgrade height: from the last block of the old binary to
the first block of the new one, for one real validator that goes from Cosmos SDK 0.45 to 0.46. Its
supervisor is an agent, cosmovisor 1.5.0 or an operator's shell script; all back up the data first.
The baseline is a script that makes no backup and switches at once.

    STAGGER=build/release/stagger python3 -m tests.bench.standstill [--gb 0.1 2] [--rounds 3] [--agent PROGRAM]

The agent is the package's program, which is built first, or that of --agent.

Then the new program is one that does not start: what each of them leaves behind.

Status 1 when the agent takes more than 1.2 times what the programs need, or adds more than a tenth
of what cosmovisor adds.
"""

from __future__ import annotations

import argparse
import os
import statistics
import sys
import time
from datetime import UTC, datetime

from tests.bench.cosmovisor import fill, memory
from tests.bench.packaged import add_agent_option, bind_agent, choose_agent
from tests.fleet.place import Place, own_world
from tests.real.peers import peer
from tests.real.sdk_fleet import NEW, UPGRADE, SimFleet, SimHost, SimNet
from tests.real.supervisors import CosmovisorHost, OtherHost, ScriptHost
from tests.support.net import need_stagger, poll

PROGRAMS_LIMIT, ADDED_LIMIT = 1.2, 0.1
PATIENCE_S = 300
FAILED_S = 20  # seconds after the height by which every supervisor has finished reacting


AT_ONCE = """
import os, subprocess, sys
home, name = sys.argv[1:]
old, new = (f"{home}/cosmovisor/{folder}/bin/simd" for folder in ("genesis", f"upgrades/{name}"))
node = subprocess.Popen([old, "start", "--home", home], stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
next(line for line in node.stdout if b"NEEDED" in line)
node.terminate()
node.communicate()
os.execv(new, [new, "start", "--home", home])
"""


class BareHost(OtherHost):  # type: ignore[misc]
    """The baseline: switches binaries as soon as the node halts, without a backup."""

    def words(self) -> list[str]:
        return [sys.executable, "-c", AT_ONCE, str(self.tree), UPGRADE]


class QuickNet(SimNet):  # type: ignore[misc]
    vote_s, ahead = 5, 33


WAYS = {
    "programs alone": BareHost,
    "stagger": SimHost,
    "cosmovisor": CosmovisorHost,
    "script": ScriptHost,
}


def create_fleet(place: Place, way: str) -> SimFleet:
    """Creates a fleet whose node runs under the supervisor `way`."""
    fleet = SimFleet.__new__(
        type("OneFleet", (SimFleet,), {"host_class": WAYS[way], "net_class": QuickNet})
    )
    fleet.__init__(place, "1s", [UPGRADE], patience_s=PATIENCE_S)
    return fleet


def read_block_timestamp(fleet: SimFleet, height: int) -> float:
    text = fleet.net.call(0, "block", height=str(height))["block"]["header"]["time"]
    return datetime.fromisoformat(text[:26].rstrip("Z")).replace(tzinfo=UTC).timestamp()


def measure_standstill(place: Place, way: str, size: int) -> tuple[float, float]:
    """Returns the halt in seconds and the supervisor's memory in MB, for `size` bytes of data. A
    header's time is when the previous block was signed."""
    with create_fleet(place, way) as fleet:
        host = fleet.hosts[0]
        poll(lambda: fleet.net.height() > 1, "blocks come", PATIENCE_S)
        fill(host.tree / "data" / "old", size)
        os.sync()
        height = fleet.net.schedule()
        poll(
            lambda: host.version() == NEW and fleet.net.height() > height + 3,
            f"{way}: the chain goes on",
            PATIENCE_S,
        )
        took = read_block_timestamp(fleet, height + 2) - read_block_timestamp(fleet, height + 1)
        assert way == "programs alone" or list(host.tree.glob("data-*")), (
            f"{way} has made no backup"
        )
        return took, memory(host.process.pid)[0]


def describe_failed_upgrade(place: Place, way: str) -> str:
    """Upgrades to a binary that does not start, and returns table cells with the state that the
    supervisor leaves."""
    with create_fleet(place, way) as fleet:
        host = fleet.hosts[0]
        poll(lambda: fleet.net.height() > 1, "blocks come", PATIENCE_S)
        program = host.tree / "cosmovisor" / "upgrades" / UPGRADE / "bin" / "simd"
        program.unlink()
        program.write_text("#!/bin/sh\nexit 1\n")
        program.chmod(0o700)
        fleet.net.schedule()
        poll((host.tree / "data" / "upgrade-info.json").exists, "the height comes", PATIENCE_S)
        time.sleep(FAILED_S)
        current = host.tree / "cosmovisor" / "current"
        return " | ".join(
            [
                "runs"
                if host.process.poll() is None
                else f"has ended with status {host.process.returncode}",
                "answers" if host.version() else "is gone",
                "yes" if list(host.tree.glob("data-*")) else "no",
                current.resolve().name if current.exists() else "-",
            ]
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--gb", type=float, nargs="+", default=[0.1, 2])
    parser.add_argument("--rounds", type=int, default=3)
    add_agent_option(parser)
    options = parser.parse_args()
    need_stagger()
    for name in ("simd-0.45", "simd-0.46", "cosmovisor"):
        peer(name)
    WAYS["stagger"] = bind_agent(SimHost, choose_agent(options))
    own_world()
    good = True
    with Place(1, cables=False) as place:
        for size in options.gb:
            runs = {
                way: [
                    measure_standstill(place, way, int(size * 1e9)) for _ in range(options.rounds)
                ]
                for way in WAYS
            }
            took = {way: statistics.median(run[0] for run in of) for way, of in runs.items()}
            alone = took["programs alone"]
            print(f"\n{size:g} GB of data\n\n| | standstill | added | memory |\n|---|---|---|---|")
            for way, of in runs.items():
                print(
                    f"| {way} | {took[way]:.2f} s | {took[way] - alone:.2f} s | "
                    f"{statistics.median(run[1] for run in of):.1f} MB |",
                    flush=True,
                )
            good = good and took["stagger"] <= alone * PROGRAMS_LIMIT
            good = good and took["stagger"] - alone <= ADDED_LIMIT * (took["cosmovisor"] - alone)
        print(
            "\n| new program does not start | supervisor | node | backup | current |\n"
            "|---|---|---|---|---|"
        )
        for way in list(WAYS)[1:]:
            print(f"| {way} | {describe_failed_upgrade(place, way)} |", flush=True)
    sys.exit(0 if good else 1)


if __name__ == "__main__":
    main()
