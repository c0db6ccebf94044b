"""Tests on five real sekaid validators that a rolling release which fails late in its trial reaches
two of them, and never stops the chain. One release crashes after two minutes, and the next computes
a different app hash from a transfer on. Nothing is typed after the plan's confirmation.

    STAGGER=build/dev/stagger python3 -m tests.real.first_trial
"""

import itertools
import os
from datetime import datetime
from pathlib import Path

from tests.fleet.place import Place, own_world
from tests.real.bad_release import (
    PATIENCE_S,
    VALIDATORS,
    find_hold,
    list_starts,
    schedule_and_confirm,
)
from tests.real.fork_return import OLD_CHAIN, report
from tests.real.halt_rollback import DIVERGES, DivergingFleet, DivergingHost, send_trigger
from tests.real.outlook import VOTE_S, AskingHost
from tests.real.peers import peer
from tests.support.net import need_stagger, poll

CRASHES = "v2-crashes-late"
CRASH_S = 120
GAP_MAX_S = 30  # between two blocks; a proposer that is down costs a round
QUIET_BLOCKS = 30  # in which a third turn would have begun


class LateHost(DivergingHost):
    def make_binary(self, folder: Path, version: str) -> None:
        super().make_binary(folder, version)
        script = folder / "sekaid"
        fuse = f"(timeout {CRASH_S} tail --pid=$$ -f /dev/null || kill -ABRT $$) &>/dev/null &"
        if version == CRASHES:
            script.write_text(script.read_text().replace("\nfi\n", f"\n    {fuse}\nfi\n"))


class LateFleet(DivergingFleet):
    host_class = LateHost


def list_reached(fleet: LateFleet, version: str) -> list[LateHost]:
    return [host for host in fleet.hosts if version in list_starts(host)]


def await_hold(fleet: LateFleet, version: str) -> None:
    """Asserts at each look that the version runs on one host at most."""

    def is_held() -> bool:
        running = [host.number for host in fleet.hosts if list_starts(host)[-1] == version]
        assert len(running) <= 1, f"{version} runs on {running}"
        holds = (find_hold(host) for host in fleet.hosts)
        return not running and sum(bool(hold and hold["subject"] == version) for hold in holds) >= 3

    poll(is_held, f"three hold {version}", PATIENCE_S, 10)
    fleet.wait_all_sign()
    fleet.wait_on(OLD_CHAIN, fleet.hosts[0].seen()[1] + QUIET_BLOCKS)
    reached = list_reached(fleet, version)
    report(f"{version} has reached the nodes {[host.number for host in reached]}")
    assert len(reached) == 2
    report(next(host for host in fleet.hosts if host not in reached).type("upgrade status"))


def play_late_crash(fleet: LateFleet) -> None:
    schedule_and_confirm(fleet, CRASHES, 1)
    first = poll(lambda: list_reached(fleet, CRASHES), "one tries it", PATIENCE_S, 2)[0]
    waiting = next(host for host in fleet.hosts if host is not first)
    status = waiting.ask_status()
    assert status["upgrade"]["first_trial"]["moniker"] == f"node{first.number}", status["upgrade"]
    report(waiting.type("status"))
    await_hold(fleet, CRASHES)


def play_different_hash(fleet: LateFleet) -> None:
    schedule_and_confirm(fleet, DIVERGES, 2)
    first = poll(lambda: list_reached(fleet, DIVERGES), "one tries it", PATIENCE_S, 2)[0]
    first.await_release()
    fleet.wait_on(OLD_CHAIN, first.seen()[1] + QUIET_BLOCKS)
    send_trigger(fleet, (first.number + 1) % VALIDATORS)
    await_hold(fleet, DIVERGES)


def measure_longest_gap_s(fleet: LateFleet, first_height: int) -> float:
    times = [
        datetime.fromisoformat(
            fleet.net.call(0, "commit", height=str(height))["signed_header"]["header"]["time"]
        )
        for height in range(first_height, fleet.hosts[0].seen()[1])
    ]
    return max((later - earlier).total_seconds() for earlier, later in itertools.pairwise(times))


def main() -> None:
    need_stagger()
    peer("sekaid")
    peer("sekaid-diverges")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN, "--min-validators", "1"]
    with (
        Place(VALIDATORS, cables=False) as place,
        LateFleet(place, "2s", [CRASHES, DIVERGES], PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(AskingHost.wait_until_over)
        first_height = fleet.hosts[0].seen()[1]
        play_late_crash(fleet)
        play_different_hash(fleet)
        gap_s = measure_longest_gap_s(fleet, first_height)
        report(f"the longest time between two blocks was {gap_s:.0f} s")
        assert gap_s < GAP_MAX_S
        report("passed")


if __name__ == "__main__":
    main()
