"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "released_compared_3651e96": "tests.package.compared 3651e96",
    "released_compared_f5dacce": "tests.package.compared f5dacce",
    "released_compared_71fa521": "tests.package.compared 71fa521",
    "released_compared_8ba1b9e": "tests.package.compared 8ba1b9e",
    "released_compared_6ac7082": "tests.package.compared 6ac7082",
    "released_compared_b18bf1b": "tests.package.compared b18bf1b",
    "released_compared_df68e01": "tests.package.compared df68e01",
    "released_compared_1847fea": "tests.package.compared 1847fea",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
