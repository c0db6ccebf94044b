"""The runs of the chaos test that the suites have."""
import pytest

from tests.support.scripts import run_script

# Each of these stories has once shown a fault. `long` plays ten of one host, and `seeds` all.
MENDED = ("35,81,1225,2501,2528,2529,2607,2626,2642,2648,2666,2867,3161,770140,770271,"
          "85,116,175,193,233,2789,2835,2937,3401-3413,10157,10219,10251,"
          "10003,10009,10015,10019,10024,10039,10045,10081,10113,10116,10118,10120,10124,10160,10299,"
          "1000085,1000128,1000133,1000178,1000249,1000310,1000341,1000379,1000560,41060,41084,41088,41138,"
          "1000787,1000788,1000969,1001051,1001075,1001285,1001305,1001393,41178,41221,41252,41276,41280,41318,41319,41347,41400,41446,"
          "1001422,1001683,1001955,41601,1003110,1003124,1003189,"
          "10093,10145,1004071,1004189,1004191,1004300,1004369,42100,3431-3433,1911077,1911084,1930115,97089,1930029,1930030,"
          "1940007,1940106,1940112,1940466,98026,1940371,1940422,1950247,99011,96009,1960454")

SCRIPTS = {
    "chaos_few": "tests.chaos --build {build} --seeds 20,30,39,58,239,632 --no-shrink",
    "chaos_twice": "tests.chaos --build {build} --seeds 698,766 --twice --no-shrink",
    "chaos_network": "tests.chaos --build {build} --seeds 10004-10006 --no-shrink",
    "chaos_mended": "tests.chaos --build {build} --no-shrink --seeds 35,116,2642,3431-3433,1000341,1000788,1940106,1960454",
    "chaos_mended_all": "tests.chaos --build {build} --no-shrink --seeds " + MENDED,
    "chaos_dry_runs": "tests.chaos --build {build} --seeds 3341-3356 --no-shrink",
    "chaos_quiet": "tests.chaos --build {build} --calm sentry-kira --no-shrink",
    "chaos_calm": "tests.chaos --build {build} --calm",
    "chaos_kills": "tests.chaos --build {build} --kills patch-docker*,return-command*,plan-process*,agreed-systemd* --sample 12 --no-shrink",
    "chaos_as_released": "tests.chaos --build {build} --as-released patch-*,return-*,plan-* --sample 6 --no-shrink",
    "chaos_updates": "tests.chaos --build {build} --updates * --sample 3 --no-shrink",
    "chaos_mishaps": "tests.chaos --build {build} --seeds 3504,3511,3518,3532,3534,3591 --no-shrink",
    "chaos_signer": "tests.chaos --build {build} --seeds 3712,3713,3718,3723,3726 --no-shrink",
    "chaos_old_faults": "tests.chaos --build {build} --released 6ac7082 --seeds 3532,3534,3591,100009,2000295,2001194 --no-shrink "
                        "--expect key-watched,fresh-evidence,converges,version-is-content,placed-whole,plan-owns-request",
    "chaos_released": "tests.chaos --build {build} --released --seeds 1-100 --expect 7 --no-shrink",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name], from_root=True)
