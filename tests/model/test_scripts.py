"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "test_model": "tests.model.check short-epochs low-floor NO_THIRDS SET_OF_E GONE_IGNORED",
    "test_model_all": "tests.model.check",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
