"""The tests of this folder that are scripts, each with its arguments."""

import pytest

from tests.support.scripts import run_script

SCRIPTS = {
    "real_peers": "tests.real.peers",
    "gate_peers": "tests.real.peers gaiad gaiad-variant tmkms sekaid sekaid-patch simd-0.50 "
    "simd-0.50-variant cosmovisor",
    "real_cometbft": "tests.real.cometbft",
    "real_proposer": "tests.real.proposer",
    "real_reboot": "tests.real.reboot",
    "real_reboot_killed": "tests.real.reboot_killed",
    "real_reboot_docker": "tests.real.reboot_docker",
    "real_upgrade": "tests.real.upgrade",
    "real_height": "tests.real.height",
    "real_height_drivers": "tests.real.height_drivers",
    "real_roll_call": "tests.real.roll_call",
    "real_supervisors": "tests.real.supervisors",
    "real_takeover": "tests.real.takeover",
    "real_dcl": "tests.real.dcl",
    "real_dcl_guide": "tests.real.dcl_guide",
    "real_upgrade_fork": "tests.real.fork fork --kills 1",
    "real_upgrade_switch": "tests.real.fork switch --kills 1",
    "real_upgrade_early": "tests.real.fork early",
    "real_upgrade_public": "tests.real.fork public --kills 1",
    "real_upgrade_stale": "tests.real.fork stale",
    "real_rehearsal_switch": "tests.real.rehearsal switch",
    "real_rehearsal_registry": "tests.real.rehearsal registry",
    "real_rehearsal_container": "tests.real.rehearsal container",
    "real_rehearsal_alone": "tests.real.rehearsal alone",
    "real_bad_release": "tests.real.bad_release",
    "real_first_trial": "tests.real.first_trial",
    "real_halt_rollback": "tests.real.halt_rollback",
    "real_outlook_alerts": "tests.real.outlook alerts",
    "real_outlook_releases": "tests.real.outlook releases",
    "real_outlook_loss": "tests.real.outlook loss",
    "real_halts": "tests.real.halts",
    "real_good_halts": "tests.real.good_halts",
    "real_good_halts_slow": "tests.real.good_halts --delay 180",
    "real_kira_guide": "tests.real.kira_guide",
    "real_kira_guide_docker": "tests.real.kira_guide_docker",
    "real_kira_guide_docker_plans": (
        "tests.real.kira_guide_docker switch_to_prepared_image fork_to_plan_image"
    ),
    "real_fork_losses": "tests.real.fork_losses",
    "real_fork_state_sync": "tests.real.fork_rescue state-sync",
    "real_fork_export": "tests.real.fork_rescue export",
    "real_fork_mended_return": "tests.real.fork_rescue return",
    "real_fork_return": "tests.real.fork_return",
    "real_open_0.46": "tests.real.open --sdk 0.46",
    "real_open_0.50": "tests.real.open --sdk 0.50",
    "real_first_day": "tests.real.first_day",
    "real_ways_out": "tests.real.ways_out",
    "real_urgent": "tests.real.urgent",
    "real_scenario_simd": "tests.real.scenario simd",
    "real_scenario_gaiad": "tests.real.scenario gaiad",
    "real_scenario_gaiad_tmkms": "tests.real.scenario gaiad-tmkms",
    "real_scenario_wasmd": "tests.real.scenario wasmd",
    "real_group": "tests.real.group",
    "real_group_none": "tests.real.group --no-group",
    "real_group_order_good": "tests.real.group_order good",
    "real_group_order_panics": "tests.real.group_order panics",
    "real_group_order_drops_peer": "tests.real.group_order drops-peer",
    "real_spare_kira": "tests.real.kira_spare",
    "real_boots": "tests.real.boots",
    "real_containers": "tests.real.containers",
    "real_compose": "tests.real.compose",
    "real_compose_hook": "tests.real.compose --hook",
    "real_rollback": "tests.real.rollback",
    "real_snapshot": "tests.real.snapshot",
    "real_cases": "tests.real.cases {build}/tests/model_tool",
    "real_histories": "tests.real.histories {build}/tests/app_tool {build}/tests/model_tool",
    "host_lifecycle_KIRA": "tests.real.host_lifecycle KIRA",
    "host_lifecycle_container": "tests.real.host_lifecycle container",
    "host_lifecycle_DCL": "tests.real.host_lifecycle DCL",
    "host_lifecycle_cosmovisor": "tests.real.host_lifecycle cosmovisor",
    "host_lifecycle_unit": "tests.real.host_lifecycle unit",
    "ansible_role": "tests.real.ansible_role",
    "fleet_guide": "tests.real.fleet_guide",
    # 100 agents of gossip, then 100 of serf: the limits of the benchmark, in a short run
    "real_serf": (
        "tests.bench.gossip --with-serf --settle 5 --idle 8 --news 15 --churn 12 --lose 0 --cut 0"
    ),
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_script(name):
    run_script(SCRIPTS[name])
