"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_chain_driver_network": "tests.agent.test_chain_driver",
    "test_submit_network": "tests.agent.test_submit",
    "gossip_hostile": "tests.agent.gossip_hostile",
    "test_fault_recovery": "tests.agent.fault_recovery --only driver 1",
    "test_fault_recovery_nodes": "tests.agent.fault_recovery --only node 1",
    "test_fault_recovery_all": "tests.agent.fault_recovery",
    "test_week": "tests.agent.week",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
