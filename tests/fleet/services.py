"""Tests a KIRA plan's resource other than the node, on four hosts. Before the halt it is installed
and each host is rebooted, in turns. If the next version does not start, the resource is rolled back
with the node.

    STAGGER=build/dev/stagger python3 -m tests.fleet.services [--rolling | --no-turns | --hard]
"""

from __future__ import annotations

import argparse
import time
from typing import IO

from tests.fleet.fork import (
    FIRST_TRIAL_S,
    GOOD,
    TRIAL,
    ForkFleet,
    ForkHost,
    wait_for_agents_on_chain,
    wait_for_open_mempools,
)
from tests.fleet.judge import Rule, judge_permits, read, turns_of
from tests.fleet.place import Place, own_world
from tests.support.net import need_stagger, poll

BAD = "v0.4.15-no-start"
AHEAD_S = 150  # four turns, each with a boot


class BesideHost(ForkHost):
    """A host with an install command for interx. A reboot is a new boot id and a killed agent,
    which the fleet restarts."""

    def make(self, versions: list[str]) -> None:
        super().make(versions)
        self.told, self.boot, self.boots = (
            self.dir / "told",
            self.dir / "boot_id",
            self.dir / "boots",
        )
        self.boot.write_text("first")
        for name, words in (
            (
                "install",
                self.trouble()
                + (
                    'echo "$STAGGER_TURN_STEP '
                    f'$STAGGER_RESOURCE_PREVIOUS>$STAGGER_RESOURCE_VERSION" >>{self.told}'
                ),
            ),
            ("reboot", f"echo x >>{self.boots}; date +%N >{self.boot}; kill -9 $PPID"),
        ):
            (self.dir / name).write_text(f"#!/bin/sh\n{words}\n")
            (self.dir / name).chmod(0o700)

    def trouble(self) -> str:
        """Returns shell code that the install command runs first, to inject a fault."""
        return ""

    def runtime(self) -> list[str]:
        return [
            *super().runtime(),
            f"resources = interx: {self.dir}/install",
            "[agent]",
            f"reboot_required = {self.dir}/none",
            f"reboot_command = {self.dir}/reboot",
        ]

    def spawn(self, log: IO[bytes]) -> None:
        self.environments = [{"STAGGER_BOOT_ID_FILE": str(self.boot)}]
        super().spawn(log)

    def heard(self) -> list[str]:
        """Returns the calls that the install command has recorded."""
        return self.told.read_text().splitlines() if self.told.exists() else []


class HardHost(BesideHost):
    """Of the four install commands one fails, one hangs, one kills its agent once, and one
    works."""

    def trouble(self) -> str:
        once = self.dir / "once"
        return (
            "exit 3\n",
            "exec sleep 1000\n",
            f"[ -e {once} ] || {{ touch {once}; kill -9 $PPID; }}\n",
            "",
        )[self.number]

    def runtime(self) -> list[str]:
        return [*super().runtime(), "[hooks]", "timeout = 5s"]


class BesideFleet(ForkFleet):
    host_class: type[BesideHost] = BesideHost

    def wait_heard(self, *lines: str) -> None:
        """Waits until every host's install command has recorded exactly these calls."""
        for host in self.hosts:
            poll(
                lambda host=host: host.heard() == [*lines],
                f"agent {host.number} has installed {lines}",
                self.patience_s,
                0.5,
            )

    def wait_until(self, when: float) -> None:
        poll(lambda: time.time() > when, "the plan is due", AHEAD_S + 5, 0.5)


def there_and_back(fleet: BesideFleet) -> None:
    """Installs interx in turns before a fork, then rolls its next version back with a node that
    does not start."""
    when = fleet.propose(GOOD, 1, "fork-2", "--reboot-required", *fleet.release(), ahead_s=AHEAD_S)
    fleet.wait_heard("reinit >testnet-9")
    fleet.each(BesideHost.wait_done)
    assert time.time() < when, "the turns took too long to tell"
    record, turns = read(fleet), turns_of(fleet.net.urls[0], fleet.charter)
    judge_permits(record, Rule(record, turns[0]["charter"]), turns)
    assert len(record.happened()) == fleet.count, f"pauses: {record.happened()}"
    print("interx was installed in turns, and the hosts booted", flush=True)
    fleet.wait_until(when)
    fleet.wait_on("fork-2", TRIAL + 5)
    wait_for_agents_on_chain(fleet, "fork-2")
    wait_for_open_mempools(fleet.hosts)
    print("fork-2 goes on", flush=True)
    fleet.wait_heard("reinit >testnet-9")
    when = fleet.propose(
        BAD, 2, "fork-3", "--resource", "interx,https://example.org/interx,2,", ahead_s=AHEAD_S
    )
    fleet.wait_heard("reinit >testnet-9", "reinit testnet-9>2")
    fleet.wait_until(when)
    last = max(host.seen()[1] for host in fleet.hosts)
    fleet.wait_on("fork-2", last + 1 + TRIAL + 5)
    fleet.wait_heard("reinit >testnet-9", "reinit testnet-9>2", "restore 2>testnet-9")
    assert [host.boots.read_text() for host in fleet.hosts] == ["x\n"] * fleet.count
    print("and put back with the node", flush=True)


def play_failing_installs(fleet: BesideFleet) -> None:
    """A validator that cannot install the resource still returns to the set, takes no second turn,
    and upgrades at the halt."""
    when = fleet.propose(GOOD, 1, "fork-2", *fleet.release(), ahead_s=AHEAD_S)
    poll(lambda: len(read(fleet).happened()) >= fleet.count, "all have had their turn", AHEAD_S, 1)
    for host in fleet.hosts:
        poll(
            lambda host=host: host.talk({"command": "status"}).get("state") in ("IDLE", "DONE"),
            f"agent {host.number} is back",
            AHEAD_S,
            0.5,
        )
    fleet.wait_all_sign()
    assert time.time() < when, "the turns took too long to tell"
    assert len(read(fleet).happened()) == fleet.count, "somebody has tried it again"
    print("all are back", flush=True)
    fleet.wait_until(when)
    fleet.wait_on("fork-2", TRIAL + 5)
    wait_for_agents_on_chain(fleet, "fork-2")
    print("and go on together", flush=True)


def play_rolling_upgrade(fleet: BesideFleet) -> None:
    """A plan without a halt: node, resource and reboot take one turn together."""
    fleet.patience_s += FIRST_TRIAL_S
    fleet.propose(
        GOOD,
        1,
        "fork-1",
        "--instate",
        "--skip-handler",
        "--reboot-required",
        *fleet.release(),
        ahead_s=900,
    )
    fleet.wait_heard("reinit >testnet-9")
    fleet.each(BesideHost.wait_done)
    assert [host.version() for host in fleet.hosts] == [GOOD] * fleet.count
    assert [host.boots.read_text() for host in fleet.hosts] == ["x\n"] * fleet.count
    assert len(read(fleet).happened()) == fleet.count, "there were other turns"
    print("interx was installed with the node, in turns", flush=True)


def play_without_turns(fleet: BesideFleet) -> None:
    """limits.hours allows no turn, so the resource is installed at the halt, and no turn follows
    for it."""
    fleet.plan(GOOD, 1, "fork-2", "--reboot-required", *fleet.release())
    fleet.wait_on("fork-2", TRIAL + 5)
    fleet.wait_heard("reinit >testnet-9")
    wait_for_agents_on_chain(fleet, "fork-2")
    for host in fleet.hosts:
        status = host.talk({"command": "status"})
        assert status["errand"] == "none", status
        assert "requires a reboot of this host: `stagger pause --until-boot" in status["reboot"], (
            status
        )
        assert not host.boots.exists()
    print("interx was installed with the halt", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--rolling", action="store_true", help="a plan for which no chain stops")
    parser.add_argument("--no-turns", action="store_true", help="no turn comes before the halt")
    parser.add_argument(
        "--hard", action="store_true", help="commands that fail, hang, and lose their agent"
    )
    options = parser.parse_args()
    need_stagger()
    own_world()
    soon = time.gmtime(time.time() + 43200)
    limits = {
        "window_margin": "10s",
        **({"hours": time.strftime("%H:00-%H:30", soon)} if options.no_turns else {}),
    }
    if options.hard:
        BesideFleet.host_class = HardHost
    with (
        Place(4, cables=False) as place,
        BesideFleet(
            place,
            "500ms",
            [BAD],
            limits=limits,
            net=["--proposal-time", "25s", "--chain-id", "fork-1"],
        ) as fleet,
    ):
        fleet.wait_all_sign()
        (
            play_failing_installs
            if options.hard
            else play_rolling_upgrade
            if options.rolling
            else play_without_turns
            if options.no_turns
            else there_and_back
        )(fleet)


if __name__ == "__main__":
    main()
