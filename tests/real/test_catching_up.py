"""A real node of Cosmos SDK 0.50 catches up to a prepared upgrade in one go, and exits there. Its
agent has no chain.others, so it has seen neither the plan nor the blocks before the height. It
switches all the same, even while a patch is on trial.

    pytest -s tests/real/test_catching_up.py
"""

import os
import signal
from pathlib import Path

import pytest

from tests.fleet.place import Place, own_world
from tests.real.peers import peer
from tests.real.scenario import Scenario
from tests.real.scenario_chains import CHAINS
from tests.real.scenario_net import OURS, ScenarioNet, wait_until

AHEAD = 15  # blocks from the proposal to the upgrade's height
BEYOND = 5  # a node that lacks fewer blocks might get them by consensus, and stay up at the height


def find_node_pid(net: ScenarioNet) -> int:
    """Returns the process that has the operator's database open."""
    lock = (net.home_of(OURS) / "data/application.db/LOCK").resolve()
    return next(
        int(link.parts[2])
        for link in Path("/proc").glob("[0-9]*/fd/*")
        if os.path.realpath(link) == str(lock)
    )


def catch_up_to_upgrade(scenario: Scenario, name: str) -> None:
    """The node is frozen from before the vote until the others are past the height."""
    net, operator = scenario.net, scenario.operator
    binary, pid = net.make_version(name, handler=name), find_node_pid(net)
    operator.type(f"stagger upgrade prepare --name {name} --file {binary}")
    operator.wait_status(lambda status: status.get("signing"), "the agent follows the chain")
    os.kill(pid, signal.SIGSTOP)
    height = net.head() + AHEAD
    net.pass_proposal(
        {
            "@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade",
            "plan": {"name": name, "height": str(height)},
        }
    )
    scenario.upgrade_others(binary, f"NEEDED at height: {height}")
    wait_until(lambda: net.head() > height + BEYOND, "the chain continues")
    assert operator.read_status()["head"] < height - 1
    os.kill(pid, signal.SIGKILL)
    scenario.expect_working(name)
    assert f"NEEDED at height: {height}" in operator.read_node_log()
    operator.wait_calm()
    assert not operator.read_status()["gave_up"]
    assert not list(operator.home.glob("data-replaced-*")), "the data were restored"


def play_both_upgrades(scenario: Scenario) -> None:
    net, operator = scenario.net, scenario.operator
    scenario.setup()
    assert "\nothers" not in (net.home / "agent.conf").read_text()
    catch_up_to_upgrade(scenario, "first")
    patch = net.make_version("patch", handler="first")
    operator.type(f"stagger reboot --to patch --file {patch} --wait")
    assert operator.read_status()["trial"]["version"] == "patch"
    catch_up_to_upgrade(scenario, "second")


def test_a_node_that_catches_up_gets_its_upgrade() -> None:
    with Place(1, cables=False), ScenarioNet(CHAINS["simd"]) as net:
        scenario = Scenario(net)
        try:
            play_both_upgrades(scenario)
        except Exception:
            scenario.operator.explain_failure()
            raise


pytestmark = pytest.mark.own_process


def setup_module() -> None:
    peer("simd-0.50")
    peer("simd-0.50-variant")
    own_world(("unshare", "ip"))
