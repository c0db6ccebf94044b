"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_broken_simulator": "tests.mutations.catch simulator {build}/tests/broken_simulator",
    "test_broken_search": "tests.mutations.catch search {build}/tests/broken_search",
    "test_broken_worlds": "tests.mutations.catch worlds {build}/tests/broken_worlds",
    "test_broken_open": "tests.mutations.catch open {build}/tests/broken_open",
    "test_broken_host": "tests.mutations.catch host {build}/tests/broken_host",
    "test_broken_group": "tests.mutations.catch group {build}/tests/broken_group",
    "test_broken_owner": "tests.mutations.catch owner {build}/tests/broken_owner",
    "test_broken_life": "tests.mutations.catch life {build}/tests/broken_life",
    "test_broken_vitals": "tests.mutations.catch vitals {build}/tests/broken_vitals",
    "test_broken_units": "tests.mutations.catch units {build}/tests/broken_unit_",
    "test_broken_agent": "tests.mutations.catch agent {build}/tests/broken_agent_",
    "chaos_broken": "tests.mutations.catch chaos {build}/tests/broken_stagger",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
