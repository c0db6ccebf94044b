"""Tests that a halt on KIRA ends although two of five validators have installed its version early,
as a patch. At a switch, their nodes pass the halt, and wait for the votes of the others.

    STAGGER=build/dev/stagger python3 -m tests.fleet.early STORY

    switch   all five take part in the trial
    silent   the agents of those two are dead at the halt
    return   the version exits on the other three hosts, and the network returns
    fork     their nodes halt like the others
"""

from __future__ import annotations

import argparse
import time

from tests.fleet.fork import GOOD, TRIAL, ForkFleet, ForkHost, wait_for_attempt
from tests.fleet.place import Place, own_world
from tests.support.net import need_stagger, poll

VALIDATORS, EARLY = 5, 2
OLD_CHAIN, NEW_CHAIN = "fork-1", "fork-2"
PROMPT_S = 50  # less than the minute after which the halted agents continue alone


def install_early(fleet: ForkFleet, version: str) -> list[ForkHost]:
    """Installs the version on the last hosts, each in its turn, and returns those."""
    early = fleet.hosts[-EARLY:]
    for host in early:
        host.reboot(version)
    for host in early:
        host.wait_done()
        assert host.version() == version, f"node {host.number} runs {host.version()}"
    fleet.wait_all_sign()
    return early


def find_height(fleet: ForkFleet) -> int:
    return max(host.seen()[1] for host in fleet.hosts)


def wait_for_end_of_trial(fleet: ForkFleet, chain_id: str, first: int) -> None:
    fleet.wait_on(chain_id, first + TRIAL + 5)
    fleet.wait_all_sign()


def play_switch(fleet: ForkFleet, version: str = GOOD) -> None:
    install_early(fleet, version)
    fleet.plan(version, 1, OLD_CHAIN, "--instate")
    last, began = find_height(fleet), time.monotonic()
    for host in fleet.hosts:
        wait_for_attempt(host, 0)
    waited_s = time.monotonic() - began
    print(f"all five agents see blocks of the new version after {waited_s:.0f} s", flush=True)
    assert version != GOOD or waited_s < PROMPT_S
    wait_for_end_of_trial(fleet, OLD_CHAIN, last)
    assert {host.version() for host in fleet.hosts} == {version}


def play_silent(fleet: ForkFleet) -> None:
    early = install_early(fleet, GOOD)
    when = fleet.propose(GOOD, 1, OLD_CHAIN, "--instate")
    poll(lambda: time.time() > when - 5, "the halt is near", fleet.patience_s, 1)
    for host in early:
        host.end()
    wait_for_attempt(fleet.hosts[0], 0)
    wait_for_end_of_trial(fleet, OLD_CHAIN, find_height(fleet))


def play_return(fleet: ForkFleet) -> None:
    early = install_early(fleet, GOOD)
    for host in fleet.hosts[:-EARLY]:
        program = host.tree / "cosmovisor/upgrades" / GOOD / "bin/node"
        head, rest = program.read_text().split("\n", 1)
        program.write_text(f'{head}\n[ "$1" != start ] || exit 2\n{rest}')
    fleet.plan(GOOD, 1, OLD_CHAIN, "--instate")
    for host in early:
        poll(
            lambda host=host: host.talk({"command": "upgrade", "do": "give-up"})["ok"],
            f"agent {host.number} gives up",
            fleet.patience_s,
            1,
        )
    first = min(wait_for_attempt(host, 1)["proof"] for host in fleet.hosts) - TRIAL
    wait_for_end_of_trial(fleet, OLD_CHAIN, first)


def play_fork(fleet: ForkFleet) -> None:
    install_early(fleet, GOOD)
    fleet.plan(GOOD, 1, NEW_CHAIN)
    wait_for_end_of_trial(fleet, NEW_CHAIN, 1)


STORIES = {"switch": play_switch, "silent": play_silent, "return": play_return, "fork": play_fork}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tests.fleet.early")
    parser.add_argument("story", choices=STORIES)
    play = STORIES[parser.parse_args().story]
    need_stagger()
    own_world()
    options = ["--proposal-time", "25s", "--chain-id", OLD_CHAIN]
    with (
        Place(VALIDATORS, cables=False) as place,
        ForkFleet(place, "1s", [GOOD], limits={"window_margin": "10s"}, net=options) as fleet,
    ):
        fleet.wait_all_sign()
        play(fleet)


if __name__ == "__main__":
    main()
