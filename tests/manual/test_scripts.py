"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "manual_pictures": "tests.manual --pictures --build {build}",
    "manual_transcripts": "tests.manual.transcripts --build {build}",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name], from_root=True)
