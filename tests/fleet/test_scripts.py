"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "fleet_copied_binary": "tests.fleet.copied_binary",
    "fleet_early_fork": "tests.fleet.early fork",
    "fleet_early_return": "tests.fleet.early return",
    "fleet_early_silent": "tests.fleet.early silent",
    "fleet_early_switch": "tests.fleet.early switch",
    "fleet_effects": "tests.fleet.effects --step 16",
    "fleet_effects_all": "tests.fleet.effects",
    "fleet_fork": "tests.fleet.fork",
    "fleet_fork_docker": "tests.fleet.fork --driver docker",
    "fleet_fork_lacking": "tests.fleet.fork --lacking",
    "fleet_fork_mixed": "tests.fleet.fork_mixed",
    "fleet_fork_unfetched": "tests.fleet.fork --unfetched",
    "fleet_fork_updated": "tests.fleet.fork_updated",
    "fleet_height": "tests.fleet.height",
    "fleet_host_faults": "tests.fleet.host_faults",
    # With this seed, the others launch before the host with a different genesis has alerted.
    "fleet_lone_genesis": "tests.fleet.host_faults --seed 848256 --upgrades 1",
    "fleet_judge_test": "tests.fleet.judge_test",
    "fleet_kills": "tests.fleet.kills --validators 10 --kills 50 --faults 15",
    "fleet_kills_all": "tests.fleet.kills",
    "fleet_open": "tests.fleet.open",
    "fleet_pool_mixed": "tests.fleet.pool_mixed",
    "fleet_quiet": "tests.fleet.fork --quiet --kills 2 --seed 1",
    "fleet_reboot": "tests.fleet.reboot",
    "fleet_rehearse": "tests.fleet.fork --rehearse",
    "fleet_rolling": "tests.fleet.fork --rolling",
    "fleet_rolling_building": "tests.fleet.fork --rolling --driver building",
    "fleet_rolling_systemd": "tests.fleet.fork --rolling --driver systemd",
    "fleet_sentries_halts": "tests.fleet.sentries halts",
    "fleet_sentries_return": "tests.fleet.sentries return",
    "fleet_sentries_rolling": "tests.fleet.sentries rolling",
    "fleet_services": "tests.fleet.services",
    "fleet_services_hard": "tests.fleet.services --hard",
    "fleet_services_late": "tests.fleet.services --no-turns",
    "fleet_services_rolling": "tests.fleet.services --rolling",
    "fleet_small": "tests.fleet.small",
    "fleet_switch": "tests.fleet.fork --switch",
    "fleet_switch_building": "tests.fleet.fork --switch --driver building",
    "fleet_switch_docker": "tests.fleet.fork --switch --driver docker",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
