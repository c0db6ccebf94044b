"""Gives the judge small histories. Each rule must find its fault, and accept the same history with
a fair excuse."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from tests.chaos.history import (
    FOREVER,
    Actor,
    Block,
    Command,
    DryRun,
    Event,
    History,
    Inventory,
    Loss,
    Mark,
    Message,
    Period,
    Recurrence,
    Run,
    Status,
    Version,
)
from tests.chaos.judge import INVARIANTS, judge
from tests.chaos.judge.excuses import EXCUSES
from tests.chaos.network import BLOCK_S, UPGRADE_NAME
from tests.chaos.story import Story

END_S = 1800
OLD, PATCH, NEW = (
    Version("v1.5.0", 0, "1.5.2"),
    Version("v1.5.1", 1, "1.5.2"),
    Version(UPGRADE_NAME, 102, UPGRADE_NAME),
)
AT_REST = {
    "state": "IDLE",
    "errand": "none",
    "headline": "",
    "concerns": [],
    "runtime": {"step": "none"},
}


def start_node(history, at, version, height=None, by=Actor.STAGGER, signed=1):
    """Ends the previous run, and starts a version on its data."""
    before = history.runs[-1] if history.runs else None
    if before:
        before.ended_at = min(before.ended_at, at)
    mark = Mark(
        len(history.runs),
        before.version.name if before else "",
        at // BLOCK_S if height is None else height,
        3,
    )
    history.runs.append(
        Run(
            at,
            by,
            version,
            {},
            "",
            {"application.db": mark},
            (signed, 0, 3),
            None,
            set(),
            serves_at=at,
            last_block=END_S // BLOCK_S,
        )
    )


def change_blocks(history, since, **changes):
    history.blocks = [
        replace(block, **changes) if block.at >= since else block for block in history.blocks
    ]


def change_statuses(history, since, **changes):
    history.statuses = [
        replace(status, answer=status.answer | changes) if status.at >= since else status
        for status in history.statuses
    ]


def type_command(history, at, line, status=0, ended_at=None, output=""):
    target = line.split("--to ")[1].split()[0] if "--to " in line else ""
    history.commands.append(
        Command(
            at, f"stagger {line}", target, ended_at=ended_at or at, status=status, output=output
        )
    )


def list_kinds(history, invariant):
    return sorted(
        {violation.kind for violation in INVARIANTS[invariant](history) if not violation.excuses}
    )


@pytest.fixture
def history():
    """Half an hour in which a validator signs and nothing happens."""
    calm = History(
        driver="process",
        chain="dcl",
        recovered=True,
        ended_at=END_S,
        versions={one.name: one for one in (OLD, PATCH, NEW)},
    )
    calm.blocks = [Block(at, at // BLOCK_S, True, True) for at in range(0, END_S, BLOCK_S)]
    calm.statuses = [
        Status(at, 0, AT_REST, {name: name for name in calm.versions})
        for at in range(15, END_S, 15)
    ]
    calm.agent_runs = [Period(0)]
    start_node(calm, 0, OLD, by=Actor.OPERATOR)
    return calm


def test_calm_history_violates_nothing(history):
    verdict = judge(history)
    assert (verdict.violations, verdict.excuses) == ({}, set())


def test_an_excuse_sees_nothing_that_the_agent_has_said(history):
    type_command(history, 600, "reboot", output="all is well")
    history.lines, history.messages = (
        [(600, "agent", "all is well")],
        [Message(600, "care", "info", "all is well")],
    )
    change_statuses(history, 600, headline="all is well")
    assert "all is well" not in repr(history.hide_agents_words())


def test_planned_work_may_send_two_messages_each_and_no_urgent_one(history):
    history.is_calm = True
    type_command(history, 600, "reboot --to v1.5.1")
    type_command(history, 900, "pause --reason work")
    history.messages = [Message(at, "care", "warning", "") for at in (610, 620, 910, 920)]
    assert list_kinds(history, "true-status") == []
    history.messages.append(Message(930, "care", "info", ""))
    assert list_kinds(history, "true-status") == ["more than two messages for planned work"]
    for kind, level in (("signing", "warning"), ("care", "error")):
        history.messages = [Message(610, kind, level, "")]
        assert list_kinds(history, "true-status") == ["an urgent message in a calm story"]


def test_status_must_not_blame_planned_work(history):
    change_statuses(
        history,
        600,
        concerns=[
            {"kind": "signing", "level": "warning", "text": "it has missed 9 of the last 46 blocks"}
        ],
    )
    assert list_kinds(history, "true-status") == []
    history.is_calm = True
    assert list_kinds(history, "true-status") == ["status blames planned work"]


def test_a_story_is_calm_only_with_planned_work():
    patch = {
        "do": "install",
        "after": "time",
        "wait": 0,
        "options": "--expected 2m",
        "in_place": False,
        "twice": False,
        "version": {"behaviour": "starts slowly", "seconds": 70},
    }
    assert Story({}, [patch]).complete_host()["pager"] == "a command"
    for change in (
        {"options": "--expected 1m"},
        {"version": {"behaviour": "hangs"}},
        {"kill": {}},
        {"do": "kill the node"},
    ):
        assert Story({}, [patch | change]).complete_host()["pager"] == "none"


def test_the_table_has_the_excuses_that_the_judges_name():
    folder = Path(__file__).parent
    texts = [
        file.read_text()
        for file in (*folder.glob("judge/*.py"), *folder.glob("networks/judge*.py"))
        if file.name != "excuses.py"
    ]
    calls = [
        call
        for text in texts
        for call in re.findall(
            r"(?:\bexcuse(?:_return)?\(|_EXCUSES = "
            r"\()(?:[^()]|\([^()]*\)|\(\(\)[^()]*\([^()]*\)\))*",
            text,
        )
    ]
    assert {name for call in calls for name in re.findall(r'"([a-z-]+)"', call)} == set(EXCUSES)


@pytest.mark.parametrize(
    ("line", "answer", "is_fair"),
    [
        ("", {}, False),
        ("", {"errand": "maintenance", "state": "OFFLINE", "expected_ms": 1_800_000}, False),
        ("reboot", {"errand": "reboot", "state": "WAITING"}, False),
        ("pause --expected 3m", {}, False),
        ("pause --expected 30m", {}, True),
        ("", {"concerns": [{"level": "warning"}]}, False),
        ("", {"concerns": [{"level": "critical"}]}, True),
    ],
)
def test_silence_needs_an_alarm_or_an_excuse_with_a_deadline(history, line, answer, is_fair):
    type_command(history, 600, line)
    if line.startswith("pause"):
        history.runs[0].asked_to_stop_at = 600
    change_blocks(history, 600, signed=False)
    change_statuses(history, 600, **answer)
    assert list_kinds(history, "ok-is-recent") == (
        [] if is_fair else ["not critical while the node has missed two minutes of blocks"]
    )


@pytest.mark.parametrize(("alarm_at", "is_fair"), [(1100, True), (1290, False)])
def test_waiting_maintenance_does_not_explain_a_node_that_has_died(history, alarm_at, is_fair):
    type_command(history, 100, "pause --expected 3m")
    history.runs[0].ended_at = 1000
    change_blocks(history, 1000, signed=False)
    change_statuses(history, alarm_at, concerns=[{"level": "critical"}])
    assert list_kinds(history, "ok-is-recent") == (
        [] if is_fair else ["not critical while the node has missed two minutes of blocks"]
    )


@pytest.mark.parametrize(
    ("sdk", "has_switched", "is_given_up"),
    [("0.47", False, False), ("0.47", True, True), ("", False, True)],
)
def test_only_the_switch_at_an_agreed_height_may_replace_a_newer_version(
    history, sdk, has_switched, is_given_up
):
    history.sdk = sdk
    history.events.append((300, Event.UPGRADE_HEIGHT_REACHED))
    if has_switched:
        start_node(history, 400, NEW)
    start_node(history, 600, Version("v1.6.3", 103, UPGRADE_NAME))
    start_node(history, 700, NEW)
    assert list_kinds(history, "good-stays") == (
        ["gave up a version that is good"] if is_given_up else []
    )


def test_a_spare_ends_no_maintenance_in_which_the_node_has_run_for_a_moment(history):
    type_command(history, 300, "pause --reason spare")
    history.runs[0].asked_to_stop_at = history.runs[0].ended_at = 301
    start_node(history, 600, OLD, by=Actor.SUPERVISOR)
    history.runs[1].ended_at = 603
    history.shifts = [Period(310)]
    assert list_kinds(history, "ok-is-recent") == []
    change_blocks(history, 1200, signed=False)
    assert list_kinds(history, "ok-is-recent") == [
        "not critical while the node has missed two minutes of blocks"
    ]


def test_being_out_of_the_set_does_not_explain_a_node_that_is_down(history):
    change_blocks(history, 600, signed=False, in_set=False)
    assert list_kinds(history, "ok-is-recent") == []
    history.runs[0].ended_at = 600
    assert list_kinds(history, "ok-is-recent") == [
        "no warning while the node has been down for two minutes"
    ]


@pytest.mark.parametrize(
    ("status", "kind"),
    [
        (2, "`reboot` is refused though nothing forbids a restart"),
        (0, "`reboot` is accepted and restarts nothing"),
    ],
)
def test_silent_node_can_be_restarted_outside_of_a_maintenance(history, status, kind):
    type_command(history, 900, "reboot", status)
    assert list_kinds(history, "can-restart") == []
    change_blocks(history, 600, signed=False)
    assert list_kinds(history, "can-restart") == [kind]
    type_command(history, 600, "pause --reason work")
    assert list_kinds(history, "can-restart") == []


def test_only_now_restarts_a_frozen_node_of_which_nothing_shows_that_it_does_not_sign(history):
    change_blocks(history, 600, signed=False)
    type_command(history, 900, "reboot")
    history.freezes, history.has_other_rpcs = [Period(600)], False
    assert list_kinds(history, "can-restart") != []
    history.hides_signing = True
    assert list_kinds(history, "can-restart") == []
    type_command(history, 900, "reboot --now")
    assert list_kinds(history, "can-restart") != []


def test_an_unpause_in_the_same_instant_ends_only_an_earlier_maintenance(history):
    type_command(history, 600, "unpause")
    type_command(history, 600, "pause --reason work")
    type_command(history, 900, "reboot --now", 2)
    assert list_kinds(history, "can-restart") == []
    history.commands[-3:-1] = reversed(history.commands[-3:-1])
    assert list_kinds(history, "can-restart") != []


def test_stopped_node_is_started_again(history):
    history.runs[0].asked_to_stop_at = history.runs[0].ended_at = 600
    assert list_kinds(history, "converges") == [
        "stopped the node, and does not start it though nothing forbids that"
    ]
    start_node(history, 620, OLD)
    assert list_kinds(history, "converges") == []


def test_restart_while_a_maintenance_waits_for_its_turn_does_not_end_it(history):
    type_command(history, 400, "pause --reason work")
    start_node(history, 420, OLD, by=Actor.SUPERVISOR)
    history.runs[1].asked_to_stop_at = history.runs[1].ended_at = 600
    assert list_kinds(history, "converges") == []
    type_command(history, 590, "reboot")
    assert list_kinds(history, "converges") == [
        "stopped the node, and does not start it though nothing forbids that"
    ]


@pytest.mark.parametrize(
    ("version", "at", "option", "is_fair"),
    [
        (PATCH, 500, "", False),
        (PATCH, 800, "", True),
        (OLD, 800, "", False),
        (OLD, 800, " --force", True),
    ],
)
def test_old_version_crosses_an_upgrade_only_by_the_operators_choice(
    history, version, at, option, is_fair
):
    history.events = [(400, Event.UPGRADE_PLANNED), (600, Event.UPGRADE_HEIGHT_REACHED)]
    start_node(history, 601, NEW)
    type_command(history, at, f"reboot --to {version.name}{option}")
    start_node(history, 900, version)
    assert list_kinds(history, "same-era") == (
        [] if is_fair else ["installed a version from before the upgrade"]
    )


def test_upgrade_by_hand_ends_a_queued_install(history):
    history.events = [
        (400, Event.UPGRADE_PLANNED),
        (600, Event.UPGRADE_HEIGHT_REACHED),
        (601, Event.BINARY_CHANGED_BY_HAND),
    ]
    type_command(history, 500, f"reboot --to {PATCH.name}")
    start_node(history, 601, NEW, by=Actor.OPERATOR)
    start_node(history, 900, PATCH)
    assert list_kinds(history, "same-era") == ["installed a version from before the upgrade"]


def test_upgrade_waits_for_the_data_to_reach_its_height(history):
    history.events = [(400, Event.UPGRADE_PLANNED), (600, Event.UPGRADE_HEIGHT_REACHED)]
    start_node(history, 700, NEW, height=50)
    assert list_kinds(history, "same-era") == [
        "installed an upgrade before the data had reached its height"
    ]


def test_only_the_running_version_is_called_installed(history):
    type_command(history, 600, f"reboot --to {PATCH.name} --wait", ended_at=700)
    change_statuses(history, 650, runtime={"step": "none", "installed": PATCH.name})
    assert list_kinds(history, "runs-installed") == [
        "`reboot --to --wait` has succeeded while a different version runs",
        "status calls a version installed while a different one runs",
    ]
    start_node(history, 640, PATCH)
    assert list_kinds(history, "runs-installed") == []


@pytest.mark.parametrize(
    ("line", "end", "kind"),
    [
        ("reboot", "cancel", "a restart was accepted, and is forgotten"),
        ("pause --reason work", "unpause", "a maintenance has ended by itself"),
    ],
)
def test_request_does_not_vanish(history, line, end, kind):
    type_command(history, 600, line)
    assert list_kinds(history, "requests-end") == [kind]
    type_command(history, 610, end)
    assert list_kinds(history, "requests-end") == []


def test_an_image_without_the_binary_is_installed_by_a_start_of_the_old_one(history):
    history.only_pulled = {PATCH.name}
    type_command(history, 600, f"reboot --to {PATCH.name}")
    start_node(history, 603, OLD, by=Actor.SUPERVISOR)
    assert list_kinds(history, "requests-end") != []
    start_node(history, 605, OLD)
    assert list_kinds(history, "requests-end") == []
    history.only_pulled = set()
    assert list_kinds(history, "requests-end") != []


@pytest.mark.parametrize(("stalled_until", "is_fair"), [(605, True), (595, False)])
def test_an_upgrade_replaces_a_request_that_has_come_in_the_same_stall(
    history, stalled_until, is_fair
):
    history.stalls = [Period(560, stalled_until)]
    history.events = [(590, Event.UPGRADE_HEIGHT_REACHED)]
    type_command(history, 600, "reboot")
    assert (list_kinds(history, "requests-end") == []) == is_fair


def test_a_patch_that_an_upgrade_replaces_in_a_stall_has_to_be_told(history):
    history.stalls = [Period(560, 605)]
    history.events = [(590, Event.UPGRADE_HEIGHT_REACHED)]
    type_command(history, 600, f"reboot --to {PATCH.name}")
    assert list_kinds(history, "requests-end") != []
    history.lines = [(606, "agent", f"request it again: `stagger reboot --to {PATCH.name}`")]
    assert list_kinds(history, "requests-end") == []


@pytest.mark.parametrize("has_voted", [False, True])
@pytest.mark.parametrize("signs", [False, True])
def test_maintenance_ends_if_a_validator_without_a_vote_signs_again(history, has_voted, signs):
    type_command(history, 600, "pause --reason work")
    change_statuses(history, 600, state="OFFLINE", errand="maintenance")
    change_blocks(history, 630, in_set=False, signed=False)
    history.events = [] if has_voted else [(800, Event.VOTE_MISSED)]
    change_blocks(history, 900, in_set=True, signed=signs)
    change_statuses(history, 930, **AT_REST)
    expected = [] if signs and not has_voted else ["a maintenance has ended by itself"]
    assert list_kinds(history, "requests-end") == expected


def test_request_waits_only_for_a_reason(history):
    change_statuses(history, 600, errand="reboot", state="WAITING")
    assert list_kinds(history, "requests-end") == ["a request neither ends nor waits for anything"]
    type_command(history, 600, "hold")
    assert list_kinds(history, "requests-end") == []


@pytest.mark.parametrize(
    ("lacks_room", "cause", "is_fair"),
    [
        (True, "the disk is full", True),
        (False, "the disk is full", False),
        (True, "app.toml has an error", False),
    ],
)
def test_request_waits_for_room_only_on_a_full_disk(history, lacks_room, cause, is_fair):
    history.has_little_room = lacks_room
    concern = {"code": "turn-held", "kind": "care", "level": "warning", "text": cause}
    change_statuses(history, 600, errand="reboot", state="WAITING", concerns=[concern])
    assert (list_kinds(history, "requests-end") == []) == is_fair


@pytest.mark.parametrize(
    ("line", "status", "ended_at", "kind"),
    [
        ("unpause --wait", None, FOREVER, "`unpause --wait` hangs while nothing is in progress"),
        ("reboot --wait", 0, 700, "`reboot --wait` has succeeded, and the node was not restarted"),
        ("pause --wait", 0, 700, "`pause --wait` has succeeded, and the validator is in the set"),
    ],
)
def test_wait_returns_when_it_is_done(history, line, status, ended_at, kind):
    type_command(history, 600, line, status, ended_at)
    assert kind in list_kinds(history, "requests-end")


@pytest.mark.parametrize(
    ("panic", "has_signed", "is_fair"),
    [("nil pointer", False, True), ("nil pointer", True, False), ("", False, False)],
)
def test_pause_leaves_the_set_as_it_is_only_after_a_failed_return(
    history, panic, has_signed, is_fair
):
    change_blocks(history, 660, in_set=False, signed=False)
    change_blocks(history, 680, in_set=True, signed=has_signed)
    start_node(history, 690, PATCH)
    history.runs[-2].panic = panic
    type_command(history, 699, "pause --wait", ended_at=700)
    kind = "`pause --wait` has succeeded, and the validator is in the set"
    assert (kind not in list_kinds(history, "requests-end")) == is_fair


def test_signing_state_stays_above_what_the_agent_has_watched(history):
    history.inventories = [Inventory(300, True, True, 1, [], [], (50, 0, 3))]
    start_node(history, 900, OLD, signed=40)
    assert list_kinds(history, "state-rises") == ["lowered the signing state"]
    history.agent_runs = [Period(0, 290), Period(900)]
    assert list_kinds(history, "state-rises") == []


def test_installed_version_survives_a_power_cut(history):
    path = f"/srv/main/node/cosmovisor/upgrades/{PATCH.name}/bin/dcld"
    history.losses = [Loss(600, path, OLD.name)]
    assert list_kinds(history, "whole") == []
    history.losses = [Loss(600, path, PATCH.name)]
    assert list_kinds(history, "whole") == ["installed a version whose files were not synced"]


ALARM = [{"level": "critical", "code": "key-elsewhere", "text": "it signs"}]


@pytest.mark.parametrize(
    ("ended_at", "kinds"), [(FOREVER, ["the node keeps running next to a spare"]), (730, [])]
)
def test_node_ends_when_it_returns_next_to_a_spare(history, ended_at, kinds):
    history.outages, history.shifts = [Period(600, 700)], [Period(630, 900)]
    history.runs[0].ended_at = ended_at
    assert list_kinds(history, "key-watched") == kinds


@pytest.mark.parametrize(("line", "is_fair"), [("reboot", False), ("unpause", True)])
def test_only_unpause_releases_the_key(history, line, is_fair):
    change_statuses(history, 600, concerns=ALARM)
    change_statuses(history, 900, concerns=[])
    type_command(history, 890, line)
    start_node(history, 900, OLD)
    assert list_kinds(history, "key-watched") == (
        []
        if is_fair
        else ["started the node after its key had signed elsewhere, without `unpause`"]
    )


def test_alarm_about_the_key_needs_a_spare(history):
    change_statuses(history, 600, concerns=ALARM)
    assert list_kinds(history, "own-is-own") == [
        "takes its own signatures for those of a different host"
    ]
    history.shifts = [Period(500, 550)]
    assert list_kinds(history, "own-is-own") == []


def test_source_that_is_behind_excuses_no_silence(history):
    history.stale_sources = [Period(600)]
    change_blocks(history, 600, signed=False)
    assert list_kinds(history, "fresh-evidence") == [
        "not critical while its only witnesses are behind"
    ]
    change_statuses(history, 700, concerns=[{"level": "critical"}])
    assert list_kinds(history, "fresh-evidence") == []


@pytest.mark.parametrize(
    ("version", "is_typed", "kind"),
    [
        (PATCH, True, ""),
        (OLD, True, "`rollback` passes over a version that the operator had installed"),
        (PATCH, False, "has undone a version that the operator had installed"),
    ],
)
def test_rollback_sees_what_the_operator_has_installed(history, version, is_typed, kind):
    start_node(history, 10, PATCH)
    history.events = [(600, Event.VERSION_PUT_BY_HAND)]
    start_node(history, 600, Version("v1.5.2", 2, "1.5.2"), by=Actor.OPERATOR)
    history.commands = [
        Command(
            800, f"stagger reboot --to {version.name}", version.name, status=0, is_rollback=True
        )
    ] * is_typed
    start_node(history, 900, version)
    assert list_kinds(history, "version-is-content") == [kind] * bool(kind)


@pytest.mark.parametrize(
    ("status", "kinds"), [(0, []), (1, ["a command that has failed has placed its file"])]
)
def test_failed_command_places_nothing(history, status, kinds):
    history.commands = [
        Command(
            600,
            "stagger reboot --to v2 --file /root/simd",
            status=status,
            placed=["upgrades/v2/bin/simd"],
        )
    ]
    assert list_kinds(history, "placed-whole") == kinds


@pytest.mark.parametrize(
    ("at", "dry", "status", "output", "kinds"),
    [
        (603, (0,), 0, "", []),
        (603, (2, 2), 2, "", []),
        (603, (None,), 2, "", []),
        (603, (0, 2), 2, "", []),
        (603, (0, 0), 2, "", ["a dry run exits with 0, and its request with 2"]),
        (603, (2, 2), 0, "", ["a dry run exits with 2, and its request with 0"]),
        (603, (0,), 4, "it is a web page", ["a dry run exits with 0, and its request with 4"]),
        (603, (0,), 4, "it does not run here", []),
        (600, (2, 2), 0, "", []),
    ],
)
def test_dry_run_agrees_unless_a_check_is_named_or_a_block_comes(
    history, at, dry, status, output, kinds
):
    type_command(history, at, "reboot --to v2 --file /root/simd", status=status, output=output)
    history.commands[-1].dry_runs = [
        DryRun(at, one, "not checked: whether the binary runs here") for one in dry
    ]
    assert list_kinds(history, "dry-run-agrees") == kinds


def test_dry_run_places_nothing(history):
    history.commands = [
        Command(
            603,
            "stagger reboot --to v2 --file /root/simd",
            status=0,
            dry_runs=[DryRun(603, 0, "")],
            placed_dry=["v2/bin/simd"],
        )
    ]
    assert list_kinds(history, "dry-run-agrees") == ["a dry run has placed its file"]


@pytest.mark.parametrize(
    ("withdrawn_at", "kinds"),
    [(600, ["installed the version of a plan that was withdrawn"]), (895, [])],
)
def test_request_ends_with_its_plan_unless_it_has_begun(history, withdrawn_at, kinds):
    history.withdrawals = {PATCH.name: withdrawn_at}
    start_node(history, 900, PATCH)
    assert list_kinds(history, "plan-owns-request") == kinds


@pytest.mark.parametrize(
    ("works", "kinds"),
    [(False, ["`pause --force` is refused after an upgrade has failed"]), (True, [])],
)
def test_failed_upgrade_can_be_overruled(history, works, kinds):
    start_node(history, 600, replace(NEW, works=works))
    change_blocks(history, 600, signed=False)
    type_command(history, 900, "pause --force --reason rescue", status=2)
    assert list_kinds(history, "can-overrule") == kinds


# --- the limits of excuses ---

SILENT = "not critical while the node has missed two minutes of blocks"
CRITICAL = [{"kind": "node", "level": "critical", "code": "node-down", "text": "it is down"}]


def stop_node(history, at):
    history.runs[-1].asked_to_stop_at = history.runs[-1].ended_at = at
    change_blocks(history, at, signed=False)


@pytest.mark.parametrize(("heights", "is_gated"), [((98, 99, 99), False), ((98, 99, 40), True)])
def test_only_a_signing_state_that_has_fallen_gates_the_start(history, heights, is_gated):
    history.inventories = [
        Inventory(at, True, True, 1, [], [], (height, 0, 3))
        for at, height in zip((580, 595, 610), heights, strict=True)
    ]
    stop_node(history, 600)
    assert (list_kinds(history, "converges") == []) == is_gated


@pytest.mark.parametrize(("silent_since", "kinds"), [(900, []), (800, [SILENT])])
def test_work_explains_only_a_node_that_worked_at_its_stop(history, silent_since, kinds):
    change_blocks(history, silent_since, signed=False)
    type_command(history, 900, "pause --expected 30m")
    stop_node(history, 900)
    assert list_kinds(history, "ok-is-recent") == kinds


@pytest.mark.parametrize(
    ("at", "line", "kinds"),
    [
        (880, "pause", [SILENT]),
        (880, "unpause", [SILENT]),
        (880, "reboot --to v1.5.1 --end-maintenance", []),
        (950, "reboot --to v1.5.1 --end-maintenance", [SILENT]),
    ],
)
def test_only_a_patch_on_time_renews_the_time_of_a_maintenance(history, at, line, kinds):
    type_command(history, 600, "pause")
    stop_node(history, 600)
    type_command(history, at, line)
    change_statuses(history, 1200, concerns=CRITICAL)
    assert list_kinds(history, "ok-is-recent") == kinds


@pytest.mark.parametrize(
    ("has_others", "jailed_at", "is_fair"),
    [(True, 700, False), (False, 560, False), (False, 700, True)],
)
def test_maintenance_hides_only_a_jail_that_no_node_shows(history, has_others, jailed_at, is_fair):
    history.chain, history.has_other_rpcs = "cosmos", has_others
    type_command(history, 600, "pause --expected 30m")
    stop_node(history, 600)
    change_blocks(history, jailed_at, signed=False, in_set=False)
    assert (list_kinds(history, "true-status") == []) == is_fair


@pytest.mark.parametrize("knows_home", [True, False])
def test_binary_that_was_changed_by_hand_is_seen_in_the_home(history, knows_home):
    history.driver, history.knows_home = "command", knows_home
    type_command(history, 600, f"reboot --to {PATCH.name}")
    change_statuses(history, 650, runtime={"step": "none", "installed": PATCH.name})
    history.events = [(640, Event.BINARY_CHANGED_BY_HAND)]
    assert bool(list_kinds(history, "runs-installed")) == knows_home


def test_halt_that_has_ended_excuses_no_jail(history):
    history.chain = "cosmos"
    history.events = [(500, Event.CHAIN_HALTED), (601, Event.CHAIN_CONTINUED)]
    type_command(history, 600, f"reboot --to {PATCH.name}")
    start_node(history, 600, replace(PATCH, behaviour="spins", works=False))
    change_blocks(history, 601, signed=False)
    change_blocks(history, 1400, in_set=False)
    assert list_kinds(history, "never-jailed") == ["a version that spins got the validator jailed"]


@pytest.mark.parametrize(("changed_at", "is_fair"), [(700, True), (800, False)])
def test_restart_does_not_install_what_cosmovisor_has_switched_to(history, changed_at, is_fair):
    history.events = [
        (400, Event.UPGRADE_PLANNED),
        (600, Event.UPGRADE_HEIGHT_REACHED),
        (690, Event.SKIP_OPTION_ADDED),
        (changed_at, Event.BINARY_CHANGED_BY_HAND),
    ]
    start_node(history, 700, NEW, by=Actor.SUPERVISOR)
    start_node(history, 900, NEW)
    assert (list_kinds(history, "same-era") == []) == is_fair


def test_confirmed_plan_may_replace_a_later_patch(history):
    history.chain = "kira"
    start_node(history, 600, replace(PATCH, rank=3))
    start_node(history, 900, Version("v0.4.15", 2, "v0.4.15"))
    assert list_kinds(history, "good-stays") == ["gave up a version that is good"]
    type_command(history, 800, "upgrade go")
    assert list_kinds(history, "good-stays") == []


def test_hand_over_before_the_story_explains_no_silence(history):
    history.began_at = 630
    stop_node(history, 600)
    change_statuses(history, 900, concerns=CRITICAL)
    assert list_kinds(history, "ok-is-recent") != []


@pytest.mark.parametrize(("ended_at", "is_fair"), [(600, True), (603, False)])
def test_halt_that_ends_in_the_same_second_takes_no_pause(history, ended_at, is_fair):
    history.blocks = history.find_blocks(0, 500) + history.find_blocks(600, END_S)
    type_command(history, 590, "pause --wait", ended_at=ended_at)
    change_statuses(history, 590, errand="maintenance")
    assert (list_kinds(history, "requests-end") == []) == is_fair


# --- planned work ---


@pytest.mark.parametrize(
    ("concerns", "kind"),
    [
        (CRITICAL, "an outage is no longer critical after a command"),
        ([], "a command has put off the alarm of an outage"),
    ],
)
def test_only_evidence_ends_an_outage(history, concerns, kind):
    history.runs[0].ended_at = 600
    change_blocks(history, 600, signed=False)
    change_statuses(history, 630, concerns=concerns)
    type_command(history, 650, "reboot")
    change_statuses(history, 650, concerns=[])
    assert list_kinds(history, "work-hides-nothing") == [kind]
    change_blocks(history, 660, signed=True)
    assert list_kinds(history, "work-hides-nothing") == []


@pytest.mark.parametrize(("repeated_at", "is_fair"), [(700, True), (900, False)])
def test_longer_time_excuses_only_a_maintenance_that_is_on_time(history, repeated_at, is_fair):
    type_command(history, 595, "pause --expected 1m")
    stop_node(history, 600)
    type_command(history, 640, "pause --expected 2m")
    type_command(history, repeated_at, "pause --expected 2h")
    change_statuses(history, 840, concerns=CRITICAL)
    change_statuses(history, repeated_at, concerns=[])
    assert (list_kinds(history, "work-hides-nothing") == []) == is_fair


@pytest.mark.parametrize("by", [Actor.STAGGER, Actor.OPERATOR, Actor.OLD_UNIT])
def test_a_start_by_someone_else_breaks_no_maintenance(history, by):
    type_command(history, 300, "pause --reason work")
    stop_node(history, 400)
    history.events.append((400, Event.NODE_STOPPED_FOR_MAINTENANCE))
    start_node(history, 700, OLD, by=by)
    assert list_kinds(history, "held-down") == (
        ["started the node during a maintenance"] if by == Actor.STAGGER else []
    )


def test_node_that_the_old_unit_runs_is_not_called_stopped(history):
    stop_node(history, 600)
    held_down = {"errand": "maintenance", "state": "OFFLINE", "headline": "the node is stopped"}
    change_statuses(history, 600, **held_down)
    assert list_kinds(history, "stopped-is-seen") == []
    start_node(history, 700, OLD, by=Actor.OLD_UNIT)
    assert list_kinds(history, "stopped-is-seen") == [
        "calls a node stopped that answers",
        "no alarm while the old unit runs the node",
    ]
    change_statuses(history, 720, headline="the node runs", concerns=CRITICAL)
    assert list_kinds(history, "stopped-is-seen") == []


@pytest.mark.parametrize(
    ("line", "silent_since", "is_fair"),
    [
        ("reboot", 601, False),
        ("reboot --force", 601, True),
        ("pause", 601, True),
        ("reboot", 500, True),
        ("reboot --now", 601, False),
        ("reboot --now", 500, True),
        ("reboot --now --force", 601, True),
        ("reboot --now --to v2", 601, False),
    ],
)
def test_working_node_is_not_restarted_into_a_typo(history, line, silent_since, is_fair):
    history.typos = [Period(550, 900)]
    type_command(history, 600, line)
    stop_node(history, 601)
    change_blocks(history, silent_since, signed=False)
    assert (list_kinds(history, "checked-before-stop") == []) == is_fair


@pytest.mark.parametrize(
    ("has_others", "has_halted", "is_fair"),
    [(True, True, False), (False, True, True), (True, False, True)],
)
def test_blocks_that_were_never_made_undo_no_version(history, has_others, has_halted, is_fair):
    history.chain, history.has_other_rpcs = "cosmos", has_others
    start_node(history, 600, PATCH)
    change_blocks(history, 600, signed=False)
    history.blocks = history.find_blocks(0, 600 if has_halted else END_S)
    start_node(history, 1200, OLD)
    assert (list_kinds(history, "undone-on-evidence") == []) == is_fair


@pytest.mark.parametrize("has_others", [False, True])
@pytest.mark.parametrize("has_slowed", [False, True])
def test_only_a_slow_chain_that_no_one_shows_undoes_a_patch_behind_a_proxy(
    history, has_others, has_slowed
):
    history.chain, history.has_other_rpcs = "cosmos", has_others
    start_node(history, 600, PATCH)
    history.recurrences.append(Recurrence(620, FOREVER, "proxy"))
    if has_slowed:
        history.blocks = [block for block in history.blocks if block.at < 600 or block.height % 2]
    start_node(history, 1000, OLD)
    for invariant in ("good-stays", "undone-on-evidence"):
        assert (list_kinds(history, invariant) == []) == (has_slowed and not has_others)


@pytest.mark.parametrize(
    ("named", "is_true"), [("block 99: ", True), ("block 120: ", False), ("", False)]
)
def test_a_line_about_a_block_is_judged_at_that_block(history, named, is_true):
    change_blocks(history, 600, signed=False)
    history.lines = [(750, "agent", f"{named}done, signing again")]
    assert any("signing again" in kind for kind in list_kinds(history, "true-status"))
    history.stalls = [Period(500, 749)]
    has_false_line = any("signing again" in kind for kind in list_kinds(history, "true-status"))
    assert has_false_line != is_true
