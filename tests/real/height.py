"""Takes four real Cosmos SDK nodes through the upgrade from 0.45 to 0.46. Each node's agent does
what cosmovisor does: backup, switch, start. Agents and nodes are killed around the upgrade height.

    STAGGER=build/dev/stagger python3 -m tests.real.height [--seed S] [--kills N]
"""

import argparse
import os
import random
import subprocess
import time

from tests.fleet.fleet import Refusal
from tests.fleet.place import Place, own_world
from tests.real.peers import peer
from tests.real.sdk_fleet import NEW, OLD, UPGRADE, SimFleet, kill_around_height
from tests.support.net import need_stagger, poll

VALIDATORS = 4
# what 0.46 logs at its start if it was killed while it committed the upgrade's block
RUINED = "unique constraint violation"


def recover_and_check_height(fleet, host, height):
    """Returns whether the node is past `height`. If a kill has corrupted its data, first restores
    the backup as OPERATOR.md describes, so that the node upgrades again."""
    if RUINED in host.log_tail(5):
        host.end()
        words = [host.program, "backup", "restore", "latest", "--config", str(host.conf)]
        print(
            subprocess.run(
                fleet.place.words(host.number, words), stdout=subprocess.PIPE, text=True, check=True
            ).stdout,
            flush=True,
        )
        host.start()
        poll(
            lambda: RUINED not in host.log_tail(5),
            f"agent {host.number} is started again",
            fleet.patience_s,
        )
    try:
        return fleet.net.height(host.number) > height
    except OSError:
        return False


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument(
        "--seed", type=int, default=int(os.environ.get("FLEET_SEED") or time.time())
    )
    parser.add_argument("--kills", type=int, default=10)
    options = parser.parse_args()
    need_stagger()
    peer("simd-0.46")
    own_world()
    print(f"seed {options.seed}", flush=True)
    with (
        Place(VALIDATORS, cables=False) as place,
        SimFleet(place, "1s", [UPGRADE], patience_s=400) as fleet,
    ):
        fleet.wait_all_sign()
        height = fleet.net.schedule()
        for host in fleet.hosts:
            found = poll(
                lambda host=host: (u := host.upgrade()) and u["program"] == "ready" and u,
                f"agent {host.number} has looked at the program",
                fleet.patience_s,
                0.2,
            )
            assert (found["name"], found["height"]) == (UPGRADE, height) and NEW in found["text"], (
                found
            )
        try:
            fleet.hosts[0].reboot(UPGRADE)
            raise AssertionError("a turn would install the plan's program before its height")
        except Refusal as refusal:
            assert "scheduled" in str(refusal), refusal
        kill_around_height(fleet, fleet.hosts, random.Random(options.seed), options.kills, height)
        for host in fleet.hosts:
            poll(
                lambda host=host: host.version() == NEW,
                f"node {host.number} runs {NEW}",
                fleet.patience_s,
                0.2,
            )
            poll(
                lambda host=host: recover_and_check_height(fleet, host, height),
                f"node {host.number} is beyond the height",
                fleet.patience_s,
                1,
            )
        fleet.wait_all_sign()
        for host in fleet.hosts:
            backups = [
                path
                for path in host.tree.glob("data-backup-*Z")
                if (path / "application.db").is_dir()
            ]
            assert backups and not (backups[0] / "priv_validator_state.json").exists()
        fleet.quiet(but="broken: step failed: start")  # its node was killed at that moment
    print(f"{OLD} to {NEW} at height {height}: {VALIDATORS} nodes, {options.kills} kills")


if __name__ == "__main__":
    main()
