"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_light": "tests.reference.light",
    "test_tx_vectors": "tests.reference.tx_vectors {build}/tests/tx_tool",
    "test_app_history": "tests.reference.app_history {build}/tests/app_tool",
    "test_open_oracle": "tests.reference.open_draw {build}/tests/open_tool",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
