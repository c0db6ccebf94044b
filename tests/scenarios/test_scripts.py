"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_scenarios": "tests.scenarios.scenarios --quick",
    "test_scenarios_all": "tests.scenarios.scenarios",
    "test_upgrades": "tests.scenarios.upgrades",
    "test_upgrades_all": "tests.scenarios.upgrades --long",
    "test_golden": "tests.scenarios.golden",
    "fixed_seeds": "tests.scenarios.fresh_seeds",
    "fresh_seeds_all": "tests.scenarios.fresh_seeds --fresh --times 5",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
