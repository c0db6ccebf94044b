"""Gives the judge small histories. Each rule must find its fault, and accept the same history with a fair excuse."""
from dataclasses import replace

import pytest

from tests.chaos.history import (
    FOREVER,
    Actor,
    Block,
    Command,
    Event,
    History,
    Inventory,
    Loss,
    Mark,
    Run,
    Status,
    Version,
)
from tests.chaos.judge import INVARIANTS, judge
from tests.chaos.network import BLOCK_S, UPGRADE_NAME

END_S = 1800
OLD, PATCH, NEW = Version("v1.5.0", 0, "1.5.2"), Version("v1.5.1", 1, "1.5.2"), Version(UPGRADE_NAME, 102, UPGRADE_NAME)
AT_REST = {"state": "IDLE", "errand": "none", "headline": "", "concerns": [], "runtime": {"step": "none"}}


def start_node(history, at, version, height=None, by=Actor.STAGGER, signed=1):
    """Ends the previous run, and starts a version on its data."""
    before = history.runs[-1] if history.runs else None
    if before:
        before.ended_at = min(before.ended_at, at)
    mark = Mark(len(history.runs), before.version.name if before else "", at // BLOCK_S if height is None else height, 3)
    history.runs.append(Run(at, by, version, {}, "", {"application.db": mark}, (signed, 0, 3), None, set(), serves_at=at, last_block=END_S // BLOCK_S))


def change_blocks(history, since, **changes):
    history.blocks = [replace(block, **changes) if block.at >= since else block for block in history.blocks]


def change_statuses(history, since, **changes):
    history.statuses = [replace(status, answer=status.answer | changes) if status.at >= since else status for status in history.statuses]


def type_command(history, at, line, status=0, ended_at=None, output=""):
    target = line.split("--to ")[1].split()[0] if "--to " in line else ""
    history.commands.append(Command(at, f"stagger {line}", target, ended_at=ended_at or at, status=status, output=output))


def list_kinds(history, invariant):
    return sorted({violation.kind for violation in INVARIANTS[invariant].check(history)})


@pytest.fixture
def history():
    """Half an hour in which a validator signs and nothing happens."""
    calm = History(driver="process", chain="dcl", recovered=True, ended_at=END_S, versions={one.name: one for one in (OLD, PATCH, NEW)})
    calm.blocks = [Block(at, at // BLOCK_S, True, True) for at in range(0, END_S, BLOCK_S)]
    calm.statuses = [Status(at, 0, AT_REST, {name: name for name in calm.versions}) for at in range(15, END_S, 15)]
    start_node(calm, 0, OLD, by=Actor.OPERATOR)
    return calm


def test_calm_history_violates_nothing(history):
    assert judge(history) == {}


@pytest.mark.parametrize(("answer", "is_fair"), [
    ({}, False),
    ({"errand": "reboot", "state": "WAITING"}, False),
    ({"errand": "maintenance", "state": "OFFLINE", "expected_ms": 180_000}, False),
    ({"errand": "maintenance", "state": "OFFLINE", "expected_ms": 1_800_000}, True),
    ({"concerns": [{"level": "warning"}]}, False),
    ({"concerns": [{"level": "critical"}]}, True)])
def test_silence_needs_an_alarm_or_an_excuse_with_a_deadline(history, answer, is_fair):
    change_blocks(history, 600, signed=False)
    change_statuses(history, 600, **answer)
    assert list_kinds(history, "ok-is-recent") == ([] if is_fair else ["not critical while the node has missed two minutes of blocks"])


def test_being_out_of_the_set_does_not_explain_a_node_that_is_down(history):
    change_blocks(history, 600, signed=False, in_set=False)
    assert list_kinds(history, "ok-is-recent") == []
    history.runs[0].ended_at = 600
    assert list_kinds(history, "ok-is-recent") == ["no warning while the node has been down for two minutes"]


@pytest.mark.parametrize(("status", "kind"), [(2, "`reboot` is refused though nothing forbids a restart"), (0, "`reboot` is accepted and restarts nothing")])
def test_silent_node_can_be_restarted_outside_of_a_maintenance(history, status, kind):
    type_command(history, 900, "reboot", status)
    assert list_kinds(history, "can-restart") == []
    change_blocks(history, 600, signed=False)
    assert list_kinds(history, "can-restart") == [kind]
    change_statuses(history, 600, errand="maintenance")
    assert list_kinds(history, "can-restart") == []


def test_stopped_node_is_started_again(history):
    history.runs[0].asked_to_stop_at = history.runs[0].ended_at = 600
    assert list_kinds(history, "can-restart") == ["stopped the node, and does not start it though nothing forbids that"]
    start_node(history, 620, OLD)
    assert list_kinds(history, "can-restart") == []


@pytest.mark.parametrize(("version", "at", "option", "is_fair"), [
    (PATCH, 500, "", False), (PATCH, 800, "", True), (OLD, 800, "", False), (OLD, 800, " --force", True)])
def test_old_version_crosses_an_upgrade_only_by_the_operators_choice(history, version, at, option, is_fair):
    history.events = [(400, Event.UPGRADE_PLANNED), (600, Event.UPGRADE_HEIGHT_REACHED)]
    start_node(history, 601, NEW)
    type_command(history, at, f"reboot --to {version.name}{option}")
    start_node(history, 900, version)
    assert list_kinds(history, "same-era") == ([] if is_fair else ["installed a version from before the upgrade"])


def test_upgrade_by_hand_ends_a_queued_install(history):
    history.events = [(400, Event.UPGRADE_PLANNED), (600, Event.UPGRADE_HEIGHT_REACHED), (601, Event.BINARY_CHANGED_BY_HAND)]
    type_command(history, 500, f"reboot --to {PATCH.name}")
    start_node(history, 601, NEW, by=Actor.OPERATOR)
    start_node(history, 900, PATCH)
    assert list_kinds(history, "same-era") == ["installed a version from before the upgrade"]


def test_upgrade_waits_for_the_data_to_reach_its_height(history):
    history.events = [(400, Event.UPGRADE_PLANNED), (600, Event.UPGRADE_HEIGHT_REACHED)]
    start_node(history, 700, NEW, height=50)
    assert list_kinds(history, "same-era") == ["installed an upgrade before the data had reached its height"]


def test_only_the_running_version_is_called_installed(history):
    type_command(history, 600, f"reboot --to {PATCH.name} --wait", ended_at=700)
    change_statuses(history, 650, runtime={"step": "none", "installed": PATCH.name})
    assert list_kinds(history, "runs-installed") == ["`reboot --to --wait` has succeeded while a different version runs",
                                                     "status calls a version installed while a different one runs"]
    start_node(history, 640, PATCH)
    assert list_kinds(history, "runs-installed") == []


@pytest.mark.parametrize(("line", "end", "kind"), [
    ("reboot", "cancel", "a restart was accepted, and is forgotten"), ("pause --reason work", "unpause", "a maintenance has ended by itself")])
def test_request_does_not_vanish(history, line, end, kind):
    type_command(history, 600, line)
    assert list_kinds(history, "requests-end") == [kind]
    type_command(history, 610, end)
    assert list_kinds(history, "requests-end") == []


def test_request_waits_only_for_a_reason(history):
    change_statuses(history, 600, errand="reboot", state="WAITING")
    assert list_kinds(history, "requests-end") == ["a request neither ends nor waits for anything"]
    change_statuses(history, 600, held=True)
    assert list_kinds(history, "requests-end") == []


@pytest.mark.parametrize(("line", "status", "ended_at", "kind"), [
    ("unpause --wait", None, FOREVER, "`unpause --wait` hangs while nothing is in progress"),
    ("reboot --wait", 0, 700, "`reboot --wait` has succeeded, and the node was not restarted"),
    ("pause --wait", 0, 700, "`pause --wait` has succeeded, and the validator is in the set")])
def test_wait_returns_when_it_is_done(history, line, status, ended_at, kind):
    type_command(history, 600, line, status, ended_at)
    assert kind in list_kinds(history, "requests-end")


def test_signing_state_stays_above_what_the_agent_has_watched(history):
    history.inventories = [Inventory(300, True, True, 1, [], [], (50, 0, 3))]
    start_node(history, 900, OLD, signed=40)
    assert list_kinds(history, "state-rises") == ["lowered the signing state"]
    history.statuses = [status for status in history.statuses if not 290 < status.at < 900]
    assert list_kinds(history, "state-rises") == []


def test_installed_version_survives_a_power_cut(history):
    path = f"/srv/main/node/cosmovisor/upgrades/{PATCH.name}/bin/dcld"
    history.losses = [Loss(600, path, OLD.name)]
    assert list_kinds(history, "whole") == []
    history.losses = [Loss(600, path, PATCH.name)]
    assert list_kinds(history, "whole") == ["installed a version whose files were not synced"]
