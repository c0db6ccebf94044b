"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_runtime_sweep": "tests.runtime.fault_sweep --sample --jobs 1",
    "test_runtime_sweep_all": "tests.runtime.fault_sweep */*/kill */*/refuse */*/fill",
    "test_runtime_sweep_twice": "tests.runtime.fault_sweep */*/kill-twice",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
