"""The runs of the chaos test that the suites have."""

import pytest

from tests.chaos.stored_stories import STORED_STORIES
from tests.support.scripts import run_script

# Each of these stories has once shown a fault, so `long` plays them all.
MENDED_HOSTS = """
    7 8 35 81 85 116 175 193 233 920 1225 1679 1739 1786 2003 2007 2427 2501 2528 2529 2604 2607
    2626 2642 2648 2666 2789 2835 2867 2937 2990 3037 3053 3059 3073 3079 3080 3119 3161 3401 3402
    3403 3404 3405 3406 3411 3412 3509 3532 3534 3591 770140 770271 1000085 1000128 1000133 1000178
    1000249 1000310 1000341 1000379 1000560 1000787 1000788 1000969 1001051 1001075 1001285 1001305
    1001393 1001422 1001683 1001955 1003110 1003124 1003189 1004071 1004189 1004191 1004300 1004369
    1911077 1911084 1930029 1930030 1930115 1940007 1940106 1940112 1940371 1940422 1940466 1950247
    1960441 1960454 1970003 2000295 2000691 2001194 2810036 2810062 2810099
    1527005 1527051 1527162 1600039 1600041 3000002 3000008 3000011 3000083 3000558 3720045
    3600024
    4912 5901 5902 5907
    6101 6105 6106 6109 6115 6117
    6701 6705 6709 6713 6719
    5001 5002 5007 5025 5030
    1700082 1800024 3700002 3800057 3800078 3800124
    1850089 1850100 1850127 1850139 3850054 3850134
"""
MENDED_NETWORKS = """
    3407 3408 3409 3410 3413 3431 3432 3433 10003 10007 10009 10011 10012 10014 10015 10019 10021
    10024 10025 10029 10034 10036 10037 10039 10041 10045 10048 10063 10069 10071 10072 10081 10093
    10113 10116 10118 10120 10124 10125 10137 10145 10147 10155 10157 10160 10161 10173 10177 10201
    10204 10209 10219 10228 10233 10240 10243 10251 10252 10256 10276 10293 10298 10299 19430 41060
    41084 41088 41138 41178 41221 41252 41276 41280 41318 41319 41347 41400 41446 41601 42100 96009
    96028 96070 97089 98026 99011 100009 900039
"""
PLAY_SEEDS = "tests.chaos --build {build} --no-shrink --seeds "

SCRIPTS = {
    "chaos_few": "tests.chaos --build {build} --seeds 20,30,39,58,239,632 --no-shrink",
    "chaos_twice": "tests.chaos --build {build} --seeds 698,766 --twice --no-shrink",
    "chaos_network": "tests.chaos --build {build} --seeds 10004-10006 --no-shrink",
    "chaos_mended": PLAY_SEEDS + ",".join(MENDED_HOSTS.split()) + " --resume",
    "chaos_mended_networks": PLAY_SEEDS + ",".join(MENDED_NETWORKS.split()) + " --resume",
    "chaos_outlook": PLAY_SEEDS + "200003,200007,200009,200011,200015",
    "chaos_count": PLAY_SEEDS + "800001-800004",
    "chaos_pool": PLAY_SEEDS + "700001-700005",
    "chaos_rehearsal": PLAY_SEEDS + "300001-300006",
    "chaos_dry_runs": "tests.chaos --build {build} --seeds 3341-3356 --no-shrink",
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
    "chaos_mishaps": (
        "tests.chaos --build {build} --seeds 3504,3511,3518,3532,3534,3591 --no-shrink"
    ),
    "chaos_signer": "tests.chaos --build {build} --seeds 3712,3713,3718,3723,3726 --no-shrink",
    "chaos_slow": PLAY_SEEDS + "3000002,3000008,3000189,3000558,3900001,3900002",
    "chaos_catching_up": PLAY_SEEDS + "4901-4932",
    "chaos_pages": PLAY_SEEDS + "4701-4706,4713,4725,4750,5903-5906,5961-5965",
    "chaos_stops": PLAY_SEEDS + "6101-6120",
    "chaos_stored": PLAY_SEEDS + ",".join(map(str, STORED_STORIES)),
    "chaos_heights": PLAY_SEEDS + "6801-6816",
    "chaos_boots": PLAY_SEEDS + "5201-5206",
    "chaos_unpause": PLAY_SEEDS + "4951,4956,4961,4966,4967,4972,4975,4980,5010,5031",
    "chaos_hidden": PLAY_SEEDS + "5601-5604,5617,5620",
    "chaos_idle": PLAY_SEEDS + "3953,3955,3956,3957,3960",
    "chaos_pace": PLAY_SEEDS + "4601-4632",
    "chaos_troubles": PLAY_SEEDS + "3801-3816",
    "chaos_handover": PLAY_SEEDS + "4506,4512,4515,4534,4541,4553-4564,4801-4813",
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name], from_root=True)
