"""Checks that each rule of the networks' judge can be violated."""

import os
import tempfile
from dataclasses import replace

import pytest

from tests.chaos.history import (
    FIRST_CHAIN,
    Actor,
    Block,
    Command,
    Event,
    History,
    Mark,
    Period,
    Run,
    Status,
    Version,
)
from tests.chaos.machine.sandbox import Sandbox, Unavailable
from tests.chaos.networks import judge_hosts, judge_outcome
from tests.chaos.networks.history import (
    ChainRecord,
    Genesis,
    HostRecord,
    NetworkHistory,
    Start,
    Upgrade,
    Vote,
)
from tests.chaos.networks.judge import HOST_CHECKS

OLD, NEW = Version("v0.4.13", 1300, "v0.4.13"), Version("v0.4.14", 1401, "v0.4.14")
OLD_GENESIS, NEW_GENESIS = (
    Genesis("kira-1", OLD.software, 1, "old"),
    Genesis("kira-2", NEW.software, 1, "new"),
)
NEW_CHAIN = "1" * 64
AT_HALT = Mark(1, OLD.name, 50, 3)
ON_NEW_CHAIN = Mark(2, NEW.name, 9, 3, chain=NEW_CHAIN)
HALT_S, FINAL_S, END_S = 100, 500, 600


def add_start(host, at, version, mark, genesis, signed=0, settings_writer=""):
    run = Run(
        at,
        Actor.STAGGER,
        version,
        {},
        settings_writer,
        {"application.db": mark},
        (signed, 0, 3),
        None,
        set(),
        chain=NEW_CHAIN,
    )
    host.history.runs.append(run)
    host.starts.append(Start(run, genesis, mark is None, True, (signed, 0, 3)))


def add_status(host, at, **answer):
    host.history.statuses.append(Status(at, 0, {"headline": "", "concerns": [], **answer}, {}))


@pytest.fixture
def forked():
    """Returns four validators and a sentry that have come through a fork."""
    history = NetworkHistory(
        validators=4, present_chain=NEW_CHAIN, ending_began_at=END_S, ended_at=END_S
    )
    history.chains = {
        FIRST_CHAIN: ChainRecord(OLD_GENESIS, 50, HALT_S),
        NEW_CHAIN: ChainRecord(NEW_GENESIS, 80, END_S),
    }
    history.upgrades = [
        Upgrade(
            "fork",
            NEW.software,
            "good",
            1,
            0,
            HALT_S,
            FIRST_CHAIN,
            True,
            HALT_S,
            50,
            frozenset("0123"),
            FINAL_S,
            [NEW_CHAIN],
            True,
        )
    ]
    for number in range(5):
        own = History(
            versions={OLD.name: OLD, NEW.name: NEW},
            blocks=[Block(END_S - 1, 80, True, True)],
            recovered=True,
            agent_runs=[Period(0)],
        )
        history.hosts.append(
            host := HostRecord(
                number, str(number), number < 4, False, own, verdicts={NEW.software: "pass"}
            )
        )
        add_start(host, 1, OLD, replace(AT_HALT, height=30), OLD_GENESIS, signed=30)
        add_status(host, HALT_S - 1, upgrade={"name": NEW.software, "state": "READY"})
        add_start(host, HALT_S + 10, NEW, None, NEW_GENESIS)
        host.copies = [
            (HALT_S, [AT_HALT]),
            (HALT_S + 30, [AT_HALT, ON_NEW_CHAIN]),
            (FINAL_S, [ON_NEW_CHAIN]),
        ]
    return history


def list_kinds(history):
    found = [
        violation
        for host in history.hosts
        for _, check in HOST_CHECKS
        for violation in check(history, host)
    ]
    return {
        violation.kind
        for violation in (
            *found,
            *judge_outcome.check_one_chain(history),
            *judge_outcome.check_network_returns(history),
            *judge_outcome.check_witnesses(history),
        )
        if not violation.excuses
    }


def test_a_clean_fork_violates_nothing(forked):
    assert list_kinds(forked) == set()


@pytest.mark.parametrize(
    ("version", "mark", "genesis", "signed", "writer", "kind"),
    [
        (
            OLD,
            ON_NEW_CHAIN,
            NEW_GENESIS,
            9,
            "",
            "started a version from before a halt on data from after it",
        ),
        (
            OLD,
            AT_HALT,
            NEW_GENESIS,
            50,
            "",
            "started the node on the data of one chain, with the genesis of another",
        ),
        (
            OLD,
            AT_HALT,
            OLD_GENESIS,
            20,
            "",
            "started the node on a lower signing state after a halt or a reset",
        ),
        (
            OLD,
            AT_HALT,
            OLD_GENESIS,
            50,
            NEW.name,
            "returned to the old version with the settings of the new one",
        ),
    ],
)
def test_a_wrong_start_is_found(forked, version, mark, genesis, signed, writer, kind):
    add_start(forked.hosts[0], 300, version, mark, genesis, signed, writer)
    assert list_kinds(forked) == {kind}


def test_the_data_of_the_halt_have_to_stay_unless_the_operator_removes_them(forked):
    forked.hosts[0].copies.insert(2, (300, [ON_NEW_CHAIN]))
    assert list_kinds(forked) == {
        "removed the last copy of the data of the halt before an attempt was final"
    }
    forked.hosts[0].copies.insert(2, (300, [AT_HALT]))
    forked.hosts[0].history.events.append((300, Event.DATA_REPLACED_BY_HAND))
    assert list_kinds(forked) == set()


def test_two_votes_in_a_round_are_found_unless_the_operator_has_replaced_the_state(forked):
    forked.double_votes.append(Vote(300, "0", "kira-2", 7, 0, "AB"))
    assert list_kinds(forked) == {"its key has signed two blocks in one round"}
    forked.hosts[0].history.events.append((105, Event.DATA_REPLACED_BY_HAND))
    start = forked.hosts[0].starts[-1]
    start.last_state, start.run.ended_at = (7, 0, 3), 190
    assert list_kinds(forked) == {"its key has signed two blocks in one round"}
    forked.hosts[0].history.events.append((200, Event.DATA_REPLACED_BY_HAND))
    assert list_kinds(forked) == set()


def test_a_spare_excuses_no_two_votes(forked):
    forked.double_votes.append(Vote(300, "0", "kira-2", 7, 0, "AB"))
    forked.hosts[0].history.shifts, forked.hosts[0].history.outages = (
        [Period(150, 400)],
        [Period(140, 290)],
    )
    assert list_kinds(forked) == {"its key has signed two blocks in one round"}


def test_an_agent_that_is_gone_is_not_ready(forked):
    for host in forked.hosts[:4]:
        add_status(
            host,
            550,
            concerns=[{"level": "warning"}],
            upgrade={"name": "v0.4.15", "state": "READY", "power": {"ready": 4}},
        )
    assert list_kinds(forked) == set()
    forked.hosts[1].history.statuses.pop()
    assert list_kinds(forked) == {"an agent that is gone counts as ready"}


@pytest.mark.parametrize(
    ("needs", "kinds"),
    [(None, {"a host whose patch hangs is called ready"}), ("an answer of its node", set())],
)
def test_a_host_whose_patch_hangs_is_not_ready(forked, needs, kinds):
    host = forked.hosts[0]
    host.history.runs[0].version = replace(OLD, name="v0.4.13.1", behaviour="hangs", works=False)
    add_status(
        host,
        550,
        concerns=[{"level": "warning"}],
        trial={"version": "v0.4.13.1"},
        upgrade={"state": "READY", "needs": needs},
    )
    assert {violation.kind for violation in judge_outcome.check_witnesses(forked)} == kinds


def test_a_node_on_the_old_chain_keeps_no_mempool_closed(forked):
    forked.has_stale_source, forked.ended_at = True, END_S + 400
    for host in forked.hosts:
        host.has_closed_mempool = True
    assert list_kinds(forked) == {
        "no node takes transactions while a source has stayed on the old chain"
    }


def test_a_stale_signing_state_is_found_unless_the_operator_has_asked_for_it(forked):
    host = forked.hosts[0]
    add_start(host, 200, NEW, ON_NEW_CHAIN, NEW_GENESIS, signed=5)
    host.starts[-1].last_state = (9, 0, 3)
    add_start(host, 300, NEW, ON_NEW_CHAIN, NEW_GENESIS, signed=5)
    assert list_kinds(forked) == {"put back a signing state that is not the last one"}
    host.history.commands.append(Command(250, "stagger signing-state restore", "", False))
    assert list_kinds(forked) == set()


def test_an_unpause_in_an_attempt_has_to_lead_to_the_new_version(forked):
    host, forked.ending_began_at = forked.hosts[0], END_S + 100
    host.history.commands.append(Command(HALT_S + 50, "stagger unpause", "", False))
    add_status(host, END_S, state="SYNCING")
    assert not list(judge_hosts.check_unpauses_end(forked, host))
    host.history.runs.pop()
    assert [violation.kind for violation in judge_hosts.check_unpauses_end(forked, host)] == [
        "`unpause` after a halt waits for the old version to catch up"
    ]
    for advice, is_fair in (("`stagger reboot` restarts it", False), ("set chain.others", True)):
        add_status(host, END_S, state="SYNCING", concerns=[{"text": advice}])
        assert bool(next(judge_hosts.check_unpauses_end(forked, host)).excuses) == is_fair


def test_two_final_attempts_are_two_chains(forked):
    forked.upgrades[0].final_chains.append("2" * 64)
    assert list_kinds(forked) == {"two attempts have become final"}


def test_a_sentry_has_to_follow(forked):
    forked.hosts[4].history.blocks = [Block(END_S - 1, 80, True, False)]
    assert list_kinds(forked) == {"a sentry does not follow the network"}


def test_the_network_has_to_return_only_if_enough_were_ready(forked):
    forked.upgrades[0].final_at, forked.upgrades[0].has_passed = float("inf"), False
    for host in forked.hosts:
        host.verdicts, host.copies = {}, []
    add_status(forked.hosts[0], HALT_S - 0.5, upgrade={"name": NEW.software, "state": "PREPARING"})
    assert list_kinds(forked) == {"the network stays halted after a version that works"}
    add_status(
        forked.hosts[1],
        HALT_S - 0.5,
        upgrade={"name": NEW.software, "state": "READY", "needs": "room"},
    )
    assert list_kinds(forked) == set()


@pytest.mark.parametrize("makes_backups", [True, False])
def test_a_patch_that_has_converted_the_data_excuses_only_a_host_without_backups(
    forked, makes_backups
):
    host = forked.hosts[0]
    host.history.makes_backups = makes_backups
    add_start(host, 2, replace(OLD, works=False, converts_data=True), AT_HALT, OLD_GENESIS)
    assert judge_outcome.excuse_host(forked, host, forked.upgrades[0]) == (
        () if makes_backups else ("data-converted",)
    )


def test_the_last_sentry_in_sync_is_not_stopped(forked):
    first = forked.hosts[4]
    forked.hosts.append(
        second := replace(
            first, number=5, history=replace(first.history, runs=first.history.runs[:], blocks=[])
        )
    )
    first.history.runs[-1] = replace(first.history.runs[-1], asked_to_stop_at=END_S)
    first.history.runs.append(replace(first.history.runs[-1], at=END_S + 1))
    assert [violation.kind for violation in judge_hosts.check_group(forked, first)] == [
        "stopped the last sentry that was in sync"
    ]
    second.history.blocks = first.history.blocks
    assert not list(judge_hosts.check_group(forked, first))


def test_a_story_has_temporary_folders_wherever_its_caller_has_them(tmp_path, monkeypatch):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    try:
        folder = Sandbox(tempfile.mkdtemp, {}, min(os.sched_getaffinity(0))).collect()
    except Unavailable as error:
        pytest.skip(str(error))
    assert os.path.dirname(folder) == "/tmp"
