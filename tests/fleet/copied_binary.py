"""Tests hosts whose unit starts a copy of a version's binary, which `systemd.reinit` makes. A turn
does not move cosmovisor's link there, and a network that returns from a fork must still come back
to the version that the turn has installed.

    STAGGER=build/dev/stagger SYSTEMD_STANDIN=build/dev/tests/systemd_standin python3 -m tests.fleet.copied_binary
"""

import shutil
from pathlib import Path

from tests.fleet.fork import GOOD, ForkFleet, SystemdHost, wait_for_attempt
from tests.fleet.place import Place, own_world
from tests.fleet.supervisors import Missing
from tests.support.net import need_stagger, poll, skip

BAD = "v0.4.15-no-start"


class CopyingHost(SystemdHost):
    def place_binary(self, current: Path) -> tuple[Path, list[str]]:
        binary, reinit = self.dir / "node", self.dir / "reinit"
        shutil.copy(current, binary)
        reinit.write_text(f"""#!/bin/sh
folder=upgrades/$STAGGER_TURN_TARGET
[ "$STAGGER_TURN_STEP" = reinit ] && [ "$STAGGER_TURN_TARGET" ] || folder=current
install "{self.tree}/cosmovisor/$folder/bin/node" "{binary}"
""")
        reinit.chmod(0o700)
        return binary, [f"reinit = {reinit}"]


class CopyingFleet(ForkFleet):
    host_class = CopyingHost


def play_patch_and_return(fleet: ForkFleet) -> None:
    fleet.wait_all_sign()
    for host in fleet.hosts:
        host.reboot(GOOD)
        host.wait_done()
    fleet.plan(BAD, 1, "fork-2")
    for host in fleet.hosts:
        wait_for_attempt(host, 1)
        version = poll(host.version, f"node {host.number} answers")
        assert version == GOOD, f"node {host.number} has returned to {version}"


def main() -> None:
    need_stagger()
    own_world()
    try:
        with (
            Place(4, cables=False) as place,
            CopyingFleet(
                place,
                "500ms",
                [GOOD, BAD],
                limits={"window_margin": "10s"},
                net=["--proposal-time", "25s", "--chain-id", "fork-1"],
            ) as fleet,
        ):
            play_patch_and_return(fleet)
    except Missing as why:
        skip(why)


if __name__ == "__main__":
    main()
