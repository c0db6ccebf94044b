"""Measures how much the agents add to a chain's halt for a new genesis. That is the time from the
halt to the launch, without the node's stop, the export, building the genesis and waiting for the
other agents. The times come from the logs of each devnet host.

    STAGGER=build/release/stagger python3 -m tests.bench.halt [--validators 7] [--rounds 3]

Status 1 when it is more than a second anywhere.
"""

from __future__ import annotations

import argparse
import re
import statistics
import sys
from collections.abc import Iterable

from tests.bench.agent import stamp
from tests.fleet.fork import ForkFleet, ForkHost, Release, wait_for_open_mempools
from tests.fleet.place import Place, own_world
from tests.support.net import need_stagger

LIMIT_S = 1.0
FIRST = 14  # the versions are v0.4.14 and on


def find_log_times(text: str, words: str) -> list[float]:
    """Returns the timestamps of the log lines that match the pattern `words`."""
    return [stamp(time) for time in re.findall(rf"^(\S+)Z .*{words}", text, re.MULTILINE)]


def find_quorum_time(times: Iterable[float]) -> float:
    """Returns the time by which more than two thirds of the hosts had reached a step."""
    ordered = sorted(times)
    return ordered[2 * len(ordered) // 3]


class Halt:
    """The times of the steps of the latest halt, from one host's logs."""

    def __init__(self, host: ForkHost) -> None:
        node, agent = (
            path.read_text(errors="replace")
            for path in (host.agent_dir / "node.log", host.dir / "agent.log")
        )
        self.stood = find_log_times(node, "UPGRADE .* NEEDED")[-1]
        self.stopping, self.down, self.building, self.named, self.starting = (
            find_log_times(agent, words)[-1]
            for words in (
                "stopping the node",
                "node is down",
                "making its data",
                "this node's genesis for",
                "starting the node",
            )
        )
        self.runs = next(
            at for at in find_log_times(agent, r"node runs \(pid") if at >= self.starting
        )

    def added(self, all_stood: float, all_named: float) -> float:
        """Returns the seconds that this agent added, given when a quorum had halted and had
        announced its genesis."""
        return (
            self.stopping
            - max(self.stood, all_stood)
            + self.building
            - self.down
            + self.runs
            - max(self.named, all_named)
        )


def measure_upgrade(fleet: ForkFleet, number: int) -> list[float]:
    """Takes the fleet through one upgrade, and returns the seconds that each agent added."""
    version, chain = f"v0.4.{FIRST + number}", f"halt-{number}"
    fleet.plan(version, number + 1, chain, *Release(fleet, version).words)
    fleet.wait_on(chain, 65)
    halts = [Halt(host) for host in fleet.hosts]
    stood, named = (
        find_quorum_time(getattr(halt, name) for halt in halts) for name in ("stood", "named")
    )
    added = [halt.added(stood, named) for halt in halts]
    wait_for_open_mempools(fleet.hosts)
    print(f"{chain}: {', '.join(f'{1000 * s:.0f}' for s in sorted(added))} ms", flush=True)
    return added


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--validators", type=int, default=7)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    need_stagger()
    own_world()
    with (
        Place(options.validators, cables=False) as place,
        ForkFleet(
            place,
            "500ms",
            [],
            limits={"window_margin": "10s"},
            work="true",
            net=["--proposal-time", "25s", "--chain-id", "halt"],
        ) as fleet,
    ):
        fleet.wait_all_sign()
        added = [s for number in range(options.rounds) for s in measure_upgrade(fleet, number)]
    print(
        f"the agents add {1000 * statistics.median(added):.0f} ms, "
        f"at most {1000 * max(added):.0f} ms"
    )
    sys.exit(max(added) > LIMIT_S)


if __name__ == "__main__":
    main()
