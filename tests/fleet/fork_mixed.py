"""Tests that agents of the last release and of this tree get through forks together: a good one,
one that returns, and another good one. Each kind has half of the voting power, so neither reaches
two thirds without the other.

    STAGGER=build/dev/stagger python3 -m tests.fleet.fork_mixed

It builds the release from the repository's history once, and then starts itself on the virtual
clock, where the build is read-only.
"""

from __future__ import annotations

import argparse
import os
import sys
from collections.abc import Callable
from pathlib import Path

from tests.fleet.fork import (
    NEXT,
    ForkFleet,
    ForkHost,
    send_transfer,
    there_and_back,
    wait_for_open_mempools,
)
from tests.fleet.place import Place, own_world
from tests.support.net import STAGGER, need_stagger
from tests.support.releases import LAST_RELEASE, build_release, need_commit

VALIDATORS = 4
BAD = "v0.4.15-no-start"


class MixedHost(ForkHost):
    def make(self, versions: list[str]) -> None:
        super().make(versions)
        if self.number % 2:
            self.program = self.fleet.settings["released"]


class MixedFleet(ForkFleet):
    host_class = MixedHost


def play_forks(released: str) -> None:
    own_world()
    with (
        Place(VALIDATORS, cables=False) as place,
        MixedFleet(
            place,
            "500ms",
            [BAD],
            released=released,
            limits={"window_margin": "10s"},
            net=["--proposal-time", "25s", "--chain-id", "fork-1"],
        ) as fleet,
    ):
        fleet.wait_all_sign()
        there_and_back(fleet, BAD, kills=0)
        wait_for_open_mempools(fleet.hosts)
        for host in fleet.hosts:
            send_transfer(host, "fork-4")
            assert host.version() == NEXT, f"node {host.number} runs {host.version()}"
            assert not host.endings, f"agent {host.number} has exited: {host.endings}"
        fleet.wait_all_sign()
        older = [
            host.number
            for host in fleet.hosts
            if os.path.samefile(f"/proc/{host.process.pid}/exe", released)
        ]
        assert 2 * len(older) == VALIDATORS, f"the agents of the release are {older}"


def build_last_release() -> Path:
    """Returns its program, or skips the test if the history lacks it."""
    need_commit(LAST_RELEASE)
    return build_release(Path(STAGGER).parent, LAST_RELEASE)


def run_with_release(module: str, play: Callable[[str], None]) -> None:
    """Builds the release, and starts the module again on the virtual clock. There it calls `play`
    with the release's program."""
    parser = argparse.ArgumentParser(prog=f"python3 -m {module}")
    parser.add_argument(
        "--released", metavar="PROGRAM", help="use this program, and do not start the virtual clock"
    )
    options = parser.parse_args()
    need_stagger()
    if options.released:
        play(options.released)
    else:
        python = [sys.executable, "-B", "-m"]
        os.execv(
            sys.executable,
            [
                *python,
                "tests.support.on_clock",
                *python,
                module,
                "--released",
                str(build_last_release()),
            ],
        )


if __name__ == "__main__":
    run_with_release("tests.fleet.fork_mixed", play_forks)
