"""The runs of the chaos test that the suites have."""

import pytest

from tests.support.scripts import run_script

PLAY = "tests.chaos --build {build} --no-shrink "

SCRIPTS = {
    "chaos_few": PLAY + "--seeds 1,137,249,295",
    "chaos_twice": PLAY + "--seeds 137,249 --twice",
    "chaos_network": PLAY + "--seeds 10,20",
    "chaos_stored": PLAY + "--stored --resume",
    "chaos_quiet": "tests.chaos --build {build} --calm sentry-kira --no-shrink",
    "chaos_table": "tests.chaos.table --build {build}",
    "chaos_table_few": "tests.chaos.table --build {build} turn/exits/before "
    "maintenance/mute/before recurring/signer/33",
    "chaos_halts": "tests.chaos.halts --build {build}",
    "chaos_calm": "tests.chaos --build {build} --calm",
    "chaos_kills": (
        "tests.chaos --build {build} --kills "
        "patch-docker*,return-command*,plan-process*,agreed-systemd* --sample 12 --no-shrink"
    ),
    "chaos_as_released": (
        "tests.chaos --build {build} --as-released patch-*,return-*,plan-* --sample 6 --no-shrink"
    ),
    "chaos_updates": "tests.chaos --build {build} --updates * --sample 3 --no-shrink",
    "chaos_updated_return": "tests.chaos --build {build} --updates way-back-* --no-shrink",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name], from_root=True)
