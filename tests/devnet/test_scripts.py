"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_devnet_replies": "tests.devnet.test_devnet_rpc",
    "devnet_table": "tests.devnet.table",
    "devnet_shapes": "tests.devnet.shapes",
    "devnet_upgrade": "tests.devnet.upgrade",
    "devnet_verify": "tests.devnet.verify",
    "devnet_kill": "tests.devnet.kill",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
