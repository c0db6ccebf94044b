"""Urgent patches on real simd, each by one command. The faulty ones have to be undone before jail,
first with the configuration of `stagger setup --yes`, and then with `chain.others` too.

    STAGGER=build/dev/stagger python3 -m tests.real.urgent

The network is that of scenario.py, but forgives only 40 of 80 blocks, which are 80 seconds.
"""

import dataclasses
import functools
import re
from pathlib import Path

from tests.fleet.place import Place, own_world
from tests.real.peers import peer
from tests.real.scenario import Scenario
from tests.real.scenario_chains import CHAINS
from tests.real.scenario_net import OTHERS, ScenarioNet, wait_until
from tests.real.scenario_operator import say
from tests.support.net import need_stagger

WINDOW = 80
STRICT = {
    "slashing.params.signed_blocks_window": str(WINDOW),
    "slashing.params.min_signed_per_window": "0.500000000000000000",
}
HANGS = """#!/bin/sh
case "$*" in *--help*|version*|pre-upgrade*) exec {program} "$@";; esac
exec sleep 3600
"""


class UrgentPatches(Scenario):
    def __init__(self, net: ScenarioNet) -> None:
        super().__init__(net)
        self.has_signed = functools.cache(net.has_signed)

    def setup(self) -> None:
        super().setup()
        self.net.wait_blocks(WINDOW)  # The agent must not measure the pace of the hurried blocks.

    def count_missed(self) -> int:
        head = self.net.head()
        return sum(not self.has_signed(height) for height in range(head - WINDOW, head))

    def install_at_once(self, name: str, binary: Path, status: int) -> None:
        wait_until(lambda: self.count_missed() <= WINDOW // 16, "missed blocks are forgotten", 4)
        self.operator.type(
            f"stagger reboot --now --to {name} --file {binary} --wait", statuses=(status,)
        )

    def expect_undone(self, name: str, binary: Path, cause: str) -> None:
        self.install_at_once(name, binary, 4)
        self.expect_working(self.first_version)
        say(f"{name}: {self.count_missed()} of {WINDOW} blocks are missed")
        assert self.net.is_in_set() and self.count_missed() <= WINDOW // 2
        assert re.search(cause, self.operator.read_status()["failure"])
        self.operator.type("stagger cancel")

    def wrong_hash(self) -> None:
        name = f"wrong-{self.net.head()}"
        self.expect_undone(name, self.net.make_version(name, breaking=True), "AppHash|app hash")

    def hanging(self) -> None:
        """Only the budget of missed blocks ends this trial in time."""
        script = self.net.home / "hangs"
        script.write_text(HANGS.format(program=self.net.program))
        script.chmod(0o755)
        self.expect_undone(f"hangs-{self.net.head()}", script, "budget")

    def add_others(self) -> None:
        operator = self.operator
        assert re.search(r"(?m)^others = none", Path(operator.env["STAGGER_CONFIG"]).read_text())
        operator.agent.terminate()
        operator.agent.wait()
        operator.env["STAGGER_CHAIN_OTHERS"] = ",".join(self.net.urls[i] for i in OTHERS)
        operator.start_agent()

    def good(self) -> None:
        self.install_at_once("good", self.net.make_version("good"), 0)
        self.expect_working("good")
        assert self.operator.read_status()["trial"]["version"] == "good"
        self.operator.type("stagger rollback --now --wait")
        self.expect_working(self.first_version)


def main() -> None:
    chain = dataclasses.replace(CHAINS["simd"], genesis=CHAINS["simd"].genesis | STRICT)
    need_stagger()
    for name in (chain.peer, f"{chain.peer}-variant"):
        peer(name)
    own_world(("unshare", "ip"))
    with Place(1, cables=False), ScenarioNet(chain) as net:
        scenario = UrgentPatches(net)
        try:
            scenario.play(
                ["setup", "wrong_hash", "hanging", "add_others", "wrong_hash", "hanging", "good"]
            )
        except Exception:
            scenario.operator.explain_failure()
            raise


if __name__ == "__main__":
    main()
