"""The scenes that the suites play: two quick ones, and each file of scenes."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "runbook_quick": "tests.runbook.play disk_full paused_elsewhere",
    "runbook_care": "tests.runbook.play care",
    "runbook_follower": "tests.runbook.play follower",
    "runbook_network": "tests.runbook.play network",
    "runbook_outage": "tests.runbook.play outage",
    "runbook_stopped": "tests.runbook.play stopped",
    "runbook_upgrade": "tests.runbook.play upgrade",
    "runbook_validator": "tests.runbook.play validator",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
