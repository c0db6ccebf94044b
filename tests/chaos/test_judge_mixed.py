"""Checks the demands that hold only while nothing else happens: each is made of a story with one
trouble, and dropped for the same story with a second."""

from dataclasses import replace

import pytest

from tests.chaos.history import (
    FOREVER,
    Event,
    Message,
    Period,
    Recurrence,
    Status,
)
from tests.chaos.judge import INVARIANTS
from tests.chaos.test_judge_harm import (
    BAD,
    END_S,
    OLD,
    change_blocks,
    halt,
    make_history,
    start,
    stop,
    type_in,
)

AT_REST = {"state": "IDLE", "errand": "none", "headline": "", "concerns": []}


@pytest.fixture
def history():
    calm = make_history()
    calm.statuses = [Status(at, 0, AT_REST, {}) for at in range(15, END_S, 15)]
    return calm


def breaks(history, invariant, words=""):
    found = INVARIANTS[invariant](history)
    return any(words in one.kind and not one.excuses for one in found)


@pytest.mark.parametrize("trouble", ["outages", "typos", "stalls", "late_answers"])
def test_an_absent_signer_is_named_only_if_the_node_lacks_nothing_else(history, trouble):
    history.signer_absences = [Period(600, 800)]
    change_blocks(history, 600, 800, signed=False)
    assert breaks(replace(history, **{trouble: [Period(100, 200)]}), "true-status", "signer")
    assert not breaks(replace(history, **{trouble: [Period(500, 900)]}), "true-status", "signer")


def test_a_node_with_nothing_to_sign_needs_no_signer(history):
    history.signer_absences = [Period(600, 800)]
    halt(history, 590, 800)
    assert not breaks(history, "true-status", "signer")


def test_a_spare_is_seen_only_by_signatures_that_the_node_cannot_have_made(history):
    history.shifts = [Period(600, 900)]
    assert not breaks(history, "key-watched")
    history.runs[0].ended_at = 590
    assert breaks(history, "key-watched", "not critical")


@pytest.mark.parametrize(("ended_at", "is_broken"), [(FOREVER, False), (602, True)])
def test_a_restart_has_begun_while_the_node_shuts_down(history, ended_at, is_broken):
    type_in(history, 600, "reboot --now")
    history.runs[0].asked_to_stop_at, history.runs[0].ended_at = 601, ended_at
    assert breaks(history, "can-restart") == is_broken


@pytest.mark.parametrize(("until", "is_broken"), [(1500, False), (300, True)])
def test_a_request_waits_while_the_chain_needs_the_node(history, until, is_broken):
    waiting = AT_REST | {"errand": "reboot"}
    history.statuses = [replace(status, answer=waiting) for status in history.statuses]
    history.shortages = [Period(0, until)]
    assert breaks(history, "requests-end", "neither ends") == is_broken


def test_a_group_holds_only_the_stops_of_stagger(history):
    history.group_keep, history.runs[0].marks = 1, {}
    stop(history, 600)
    assert breaks(history, "group-keeps")
    history.events = [(600, Event.NODE_STOPPED_BY_HAND)]
    assert not breaks(history, "group-keeps")


@pytest.mark.parametrize(("at", "is_broken"), [(650, False), (750, True)])
def test_a_recurring_trouble_has_one_alert_until_something_else_happens(history, at, is_broken):
    history.recurrences = [Recurrence(600, 900, "stalls")]
    history.messages = [
        Message(sent_at, "node", "critical", "", began=str(sent_at), code="node-hangs")
        for sent_at in (630, 700)
    ]
    type_in(history, at, "reboot --now")
    assert breaks(history, "misses-page", "second alert") == is_broken


def test_a_remote_signer_keeps_the_signing_state_itself(history):
    history.runs[0].signing_state = (90, 0, 3)
    stop(history, 600)
    start(history, 700)
    assert breaks(history, "state-rises")
    assert not breaks(replace(history, has_remote_signer=True), "state-rises")


def install_until_jail(history, behaviour):
    version = replace(BAD, behaviour=behaviour, converts_data=False)
    type_in(history, 595, f"reboot --to {version.name}")
    stop(history, 598)
    start(history, 600, version)
    change_blocks(history, 601, signed=False)
    change_blocks(history, 1400, in_set=False)


def test_a_patch_that_fills_the_disk_has_no_excuse(history):
    install_until_jail(history, "fills the disk")
    history.events = [(603, Event.DISK_FULL)]
    assert breaks(history, "never-jailed")


def test_a_jail_without_the_signer_is_not_the_versions(history):
    install_until_jail(history, "exits late")
    assert breaks(replace(history, signer_absences=[Period(100, 500)]), "never-jailed")
    assert not breaks(replace(history, signer_absences=[Period(700, 1100)]), "never-jailed")


@pytest.mark.parametrize(("halt_s", "is_broken"), [(45, True), (700, False)])
def test_a_sentrys_trial_waits_for_as_long_as_a_halt_lasts(history, halt_s, is_broken):
    history.chain = "sentry"
    install_until_jail(history, "hangs")
    history.events = [(700, Event.CHAIN_HALTED), (700 + halt_s, Event.CHAIN_CONTINUED)]
    assert breaks(history, "never-jailed", "kept a sentry") == is_broken
    start(history, 1500, OLD)
    assert not breaks(history, "never-jailed")
