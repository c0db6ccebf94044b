"""Measures how long a chain halts at an upgrade's height with the drivers docker, systemd and
command: from the last block of the old binary to the first block of the new one, for one real
validator of Cosmos SDK 0.50. The agent makes a backup. The baseline has all prepared, makes no
backup, and only stops and starts the node as soon as upgrade-info.json is there. They take turns on
one chain.

    STAGGER=build/release/stagger python3 -m tests.bench.standstill_drivers [--rounds 3] [--gb 0.1] [DRIVER...]      as root

Status 1 when the agent takes more than 1.2 times as long with any driver.
"""

import argparse
import statistics
import subprocess
import sys
from datetime import UTC, datetime

from tests.bench.cosmovisor import fill
from tests.real.driver_hosts import (
    HOSTS,
    PATIENCE_S,
    DriverHost,
    Supervisors,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.support.net import need_stagger, poll

DRIVERS = ("docker", "compose", "systemd", "command")
LIMIT = 1.2
AHEAD = 20  # blocks from the proposal: the vote, the agent's start, and its early backup
LOOK_S = 0.005  # of the baseline, for the file


class QuickNet(VotingNet):  # type: ignore[misc]
    vote_s = 6


def read_block_timestamp(net: VotingNet, height: int) -> float:
    return (
        datetime.fromisoformat(net.header(height)["time"][:26].rstrip("Z"))
        .replace(tzinfo=UTC)
        .timestamp()
    )


def schedule_upgrade(net: VotingNet, name: str) -> int:
    """Returns the upgrade's height once the vote has passed."""
    height = int(net.height()) + AHEAD
    net.send(0, "gov", "vote", net.propose(name, height), "yes")
    poll(
        lambda: net.call(0, "abci_query", path="/cosmos.upgrade.v1beta1.Query/CurrentPlan")[
            "response"
        ]["value"],
        "the plan is scheduled",
        PATIENCE_S,
        0.5,
    )
    return height


def measure_standstill(host: DriverHost, name: str, by_agent: bool) -> float:
    """Returns the halt in seconds. A header's time is when the previous block was signed."""
    net, file = host.net, host.home / "data/upgrade-info.json"
    (host.bring if by_agent else host.prepare_restart)(name)
    subprocess.run(["sync", "--file-system", host.home], check=True)
    height, before = schedule_upgrade(net, name), set(host.list_backups())
    if by_agent:
        host.start_agent()
        poll(
            lambda: f"upgrade {name} has succeeded" in host.read_log(),
            "the validator signs with the new version",
            PATIENCE_S,
            1,
        )
        assert set(host.list_backups()) - before, "there is no backup"
        host.check_supervisor(name)
        host.stop_agent()
    else:
        poll(lambda: net.height() >= height - 2, "the height is near", PATIENCE_S, 0.3)
        poll(
            lambda: file.exists() and f'"{name}"' in file.read_text(),
            "the node asks for the upgrade",
            PATIENCE_S,
            LOOK_S,
        )
        host.restart_node()
    poll(lambda: net.height() >= height + 2, "the chain continues", PATIENCE_S, 1)
    return read_block_timestamp(net, height + 2) - read_block_timestamp(net, height + 1)


def measure_driver(
    kind: type[DriverHost], supervisors: Supervisors, rounds: int, size: int
) -> tuple[list[float], list[float]]:
    """Returns the halts without and with the agent. This simd has handlers of its own for names
    such as v6."""
    alone, with_agent = [], []
    with start_hosts(QuickNet("cosmos", 1, "--external-nodes"), [kind], supervisors) as (host,):
        fill(host.home / "data/old", size)
        host.set_up()
        for number in range(rounds):
            alone.append(measure_standstill(host, f"alone-{number}", by_agent=False))
            with_agent.append(measure_standstill(host, f"agent-{number}", by_agent=True))
            print(
                f"{kind.__name__}: alone {alone[-1]:.2f} s, stagger {with_agent[-1]:.2f} s",
                file=sys.stderr,
                flush=True,
            )
    return alone, with_agent


def format_times(times: list[float]) -> str:
    return f"{statistics.median(times):.2f} s ({min(times):.2f} to {max(times):.2f})"


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--gb", type=float, default=0.1)
    parser.add_argument("drivers", nargs="*", help=f"of {', '.join(DRIVERS)}; default all")
    options = parser.parse_args()
    need_stagger()
    names, ratios = options.drivers or list(DRIVERS), []
    with start_supervisors([HOSTS[name] for name in names]) as supervisors:
        print("|driver|stop and start alone|stagger|ratio|\n|---|---|---|---|", flush=True)
        for name in names:
            alone, with_agent = measure_driver(
                HOSTS[name], supervisors, options.rounds, int(options.gb * 1e9)
            )
            ratios.append(statistics.median(with_agent) / statistics.median(alone))
            print(
                f"|{name}|{format_times(alone)}|{format_times(with_agent)}|{ratios[-1]:.2f}|",
                flush=True,
            )
    sys.exit(0 if max(ratios) <= LIMIT else 1)


if __name__ == "__main__":
    main()
