"""Tests that this agent continues what the last release has stored in each phase of a halt. All
agents of a network begin as that release. The first that is seen in a phase is killed there, and
returns as this tree's program.

    STAGGER=build/dev/stagger python3 -m tests.fleet.fork_updated
"""

from __future__ import annotations

from typing import Any

from tests.fleet.fork import (
    GOOD,
    OLD,
    ForkFleet,
    ForkHost,
    wait_for_agents_on_chain,
    wait_for_open_mempools,
)
from tests.fleet.fork_mixed import BAD, run_with_release
from tests.fleet.place import Place, own_world
from tests.support.net import STAGGER, poll

# for which agents wait for one that was killed before it could tell them of the final block
LINGER_S = 300
Phase = tuple[str, int]  # the ladder's state, and the attempt
FORK = {
    (state, 0)
    for state in (
        "READY",
        "HALTED",
        "STOPPING",
        "BUILDING",
        "AGREEING",
        "LAUNCHED",
        "ENROLLED",
        "PROVEN",
    )
}
RETURN = {("LAUNCHED", 0), ("FAILED", 0)} | {
    (state, 1) for state in ("BUILDING", "AGREEING", "LAUNCHED", "ENROLLED", "PROVEN")
}


class ReleasedHost(ForkHost):
    def configure(self, settings: dict[str, Any]) -> None:
        """Each host works at a different pace, so that the quicker ones have to wait in each
        phase."""
        super().configure(settings)
        self.program = settings["released"]
        with self.conf.open("a") as conf:
            conf.writelines(
                f"{hook} = sleep {1 + self.number}\n"
                for hook in ("pre_stop", "pre_export", "pre_start")
            )

    def read_phase(self) -> Phase:
        upgrade = self.talk({"command": "status"}).get("upgrade") or {}
        return upgrade.get("state", ""), upgrade.get("attempt", 0)


class ReleasedFleet(ForkFleet):
    host_class = ReleasedHost


def update_agents(fleet: ForkFleet, phases: set[Phase]) -> None:
    """Replaces one agent of the release in each of these phases."""
    left = set(phases)

    def update_first_comers() -> bool:
        for host in fleet.hosts:
            if host.program != STAGGER and (phase := host.read_phase()) in left:
                host.program = STAGGER
                host.kill()
                left.remove(phase)
                print(f"agent {host.number} is updated in {phase}", flush=True)
        return not left

    poll(
        update_first_comers, f"an agent is seen in each of {sorted(phases)}", fleet.patience_s, 0.1
    )


def play_halt(
    released: str, version: str, phases: set[Phase], chain_id: str, last_version: str
) -> None:
    with (
        Place(len(phases), cables=False) as place,
        ReleasedFleet(
            place,
            "500ms",
            [version],
            released=released,
            limits={"window_margin": "10s"},
            net=["--proposal-time", "25s", "--chain-id", "fork-1"],
        ) as fleet,
    ):
        fleet.wait_all_sign()
        fleet.plan(version, 1, "fork-2")
        update_agents(fleet, phases)
        fleet.patience_s += LINGER_S
        wait_for_agents_on_chain(fleet, chain_id)
        wait_for_open_mempools(fleet.hosts)
        fleet.wait_all_sign()
        for host in fleet.hosts:
            assert host.version() == last_version, f"node {host.number} runs {host.version()}"
            assert len(host.endings) == 1, (
                f"agent {host.number} has exited by itself: {host.endings}"
            )


def play_halts(released: str) -> None:
    own_world()
    play_halt(released, GOOD, FORK, "fork-2", GOOD)
    play_halt(released, BAD, RETURN, "fork-1", OLD)


if __name__ == "__main__":
    run_with_release("tests.fleet.fork_updated", play_halts)
