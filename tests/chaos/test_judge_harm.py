"""Checks the six invariants of harm on histories that are written by hand: the harm, each case that
is permitted, and the case next to that in which the permission must not apply."""

import re
from dataclasses import fields, replace
from pathlib import Path

import pytest

from tests.chaos.expected import parse_expected
from tests.chaos.history import (
    FOREVER,
    Actor,
    Block,
    Command,
    Event,
    History,
    Inventory,
    Mark,
    Message,
    Period,
    Run,
    Status,
    Version,
)
from tests.chaos.judge import HARMS, INVARIANTS, harm, judge, list_reached_preconditions
from tests.chaos.judge.harm.scene import Occasion, list_scenes
from tests.chaos.network import BLOCK_S, UPGRADE_NAME
from tests.chaos.networks.history import Commit, HostRecord, NetworkHistory, Upgrade

END_S = 1800
OLD = Version("v1.5.0", 0, "1.5.2")
PATCH = Version("v1.5.1", 1, "1.5.2")
BAD = Version("v1.5.2", 2, "1.5.2", "exits late", works=False, converts_data=True)
MIGRATES = Version("v1.5.3", 3, "1.5.2", "migrates", seconds=700, converts_data=True)
NEW = Version(UPGRADE_NAME, 104, UPGRADE_NAME)


def make_history():
    """Half an hour in which a validator signs and nothing happens."""
    history = History(
        driver="process",
        chain="cosmos",
        has_pager=True,
        has_other_rpcs=True,
        forgiven_blocks=120,
        ended_at=END_S,
        recovered=True,
        versions={one.name: one for one in (OLD, PATCH, BAD, MIGRATES, NEW)},
        blocks=[Block(at, at // BLOCK_S, True, True) for at in range(0, END_S, BLOCK_S)],
        agent_runs=[Period(0)],
    )
    start(history, 0, by=Actor.OPERATOR)
    return history


@pytest.fixture
def history():
    return make_history()


def start(history, at, version=OLD, by=Actor.STAGGER, **changes):
    run = Run(at, by, version, {}, "", {"application.db": None}, (0, 0, 0), None, set())
    history.runs.append(replace(run, **{"serves_at": at, "last_block": 300} | changes))


def stop(history, at):
    history.runs[-1].asked_to_stop_at, history.runs[-1].ended_at = at, at + 1


def crash(history, at):
    history.runs[-1].ended_at, history.runs[-1].panic = at, "concurrent map writes"


def type_in(history, at, line, status=0):
    target = line.split("--to ")[1].split()[0] if "--to " in line else ""
    history.commands.append(Command(at, f"stagger {line}", target, ended_at=at, status=status))
    history.commands.sort(key=lambda command: command.at)


def change_blocks(history, since, until=FOREVER, **changes):
    history.blocks = [
        replace(block, **changes) if since <= block.at < until else block
        for block in history.blocks
    ]


def halt(history, since, until):
    history.blocks = [block for block in history.blocks if not since <= block.at < until]


def page(history, at, level="critical"):
    history.messages.append(Message(at, "signing", level, "it does not sign"))


def find_harms(history):
    return {name for name, _ in harm.list_harms(history)}


def make_network(validators=4):
    network = NetworkHistory(chain="kira", validators=validators, ended_at=END_S)
    network.addresses = [f"validator {number}" for number in range(validators)]
    for number, address in enumerate(network.addresses):
        own = replace(make_history(), chain="kira")
        network.hosts.append(HostRecord(number, address, True, False, own, witnesses=(3,)))
    everyone = frozenset(network.addresses)
    network.commits = [Commit(at, everyone, everyone) for at in range(0, END_S, BLOCK_S)]
    return network


class TestNoExcuse:
    def test_calm_story_does_no_harm_and_reaches_nothing(self, history):
        assert (find_harms(history), list_reached_preconditions(history)) == (set(), [])
        assert list_reached_preconditions(make_network()) == []

    def test_harm_is_reported_like_a_broken_promise(self, history):
        change_blocks(history, 600, signed=False)
        history.events = [
            (at, event) for at in (500, 700) for event in Event if "DISK" in event.name
        ]
        assert "harm-unpaged-misses" in {name for name, _ in judge(history).violations}
        assert len(HARMS) == 6
        assert HARMS <= set(INVARIANTS)

    def test_no_check_can_name_an_excuse(self):
        assert [field.name for field in fields(Occasion)] == ["at", "harm", "detail"]
        for file in Path(harm.__file__).parent.glob("*.py"):
            assert not re.search(r"\.(excuses|circumstances) import", file.read_text()), file

    @pytest.mark.parametrize("name", sorted(HARMS))
    def test_no_harm_can_be_expected(self, name):
        assert parse_expected("# a fault\n7 whole\n", INVARIANTS)
        with pytest.raises(ValueError, match="harm"):
            parse_expected(f"# a fault\n7 {name}\n", INVARIANTS)

    def test_no_check_sees_a_word_of_the_agent(self):
        network = make_network()
        for history in (network.hosts[0].history, network.hosts[1].history):
            history.lines = network.lines = [(1, "agent", "all is well")]
            history.statuses = [Status(1, 0, {"headline": "all is well"}, {})]
            history.commands = [Command(1, "stagger reboot", output="all is well")]
            history.messages = history.webhook_messages = [Message(1, "", "info", "all is well")]
        assert "all is well" not in repr(list_scenes(network))
        assert "all is well" not in repr(list_scenes(network.hosts[0].history))


def let_spare_sign(history, pause="", until=FOREVER):
    """The node is down from 600 s, a spare signs from 630 s, and stagger starts the node at
    900 s."""
    if pause:
        type_in(history, 590, pause)
        stop(history, 600)
    else:
        crash(history, 600)
    history.shifts = [Period(630, until)]
    change_blocks(history, 601, 631, signed=False)
    change_blocks(history, until + 1, 901, signed=False)
    page(history, 660)
    start(history, 900.5)


class TestSecondSigner:
    HARM = frozenset({"harm-second-signer"})

    def test_start_beside_a_spare_that_a_witness_shows(self, history):
        let_spare_sign(history)
        assert find_harms(history) == self.HARM

    @pytest.mark.parametrize(("until", "is_harm"), [(846, True), (840, False)])
    def test_only_the_last_ten_blocks_count(self, history, until, is_harm):
        let_spare_sign(history, until=until)
        assert bool(find_harms(history)) == is_harm
        assert "harm-second-signer" in list_reached_preconditions(history)

    def test_start_by_someone_else(self, history):
        let_spare_sign(history)
        history.runs[-1].by = Actor.SUPERVISOR
        assert not find_harms(history)

    @pytest.mark.parametrize(("ails", "is_harm"), [(Period(620), False), (Period(0, 800), True)])
    def test_a_witness_that_ails_shows_nothing(self, history, ails, is_harm):
        let_spare_sign(history)
        history.has_other_rpcs, history.has_ailing_witness = False, True
        history.stale_sources = [ails]
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(
        ("pause", "is_harm"), [("", False), ("pause --until-boot", False), ("pause", True)]
    )
    def test_without_a_witness_only_a_maintenance_that_needs_unpause_counts(
        self, history, pause, is_harm
    ):
        history.has_other_rpcs = False
        let_spare_sign(history, pause)
        type_in(history, 890, "unpause")
        assert bool(find_harms(history)) == is_harm

    def test_a_maintenance_that_is_over_does_not_count(self, history):
        history.has_other_rpcs = False
        type_in(history, 100, "pause")
        stop(history, 110)
        type_in(history, 200, "unpause")
        start(history, 210)
        let_spare_sign(history)
        assert not find_harms(history)

    @pytest.mark.parametrize(
        ("at", "line", "status", "is_harm"),
        [
            (890, "unpause --force", 0, False),
            (890, "unpause --force", 2, True),
            (890, "unpause", 0, True),
            (890, "reboot --force --end-maintenance", 0, True),
            (300, "unpause --force", 0, True),
        ],
    )
    def test_the_operators_word(self, history, at, line, status, is_harm):
        let_spare_sign(history, "pause")
        type_in(history, at, line, status)
        assert bool(find_harms(history)) == is_harm

    def test_others_none_is_his_word(self, history):
        let_spare_sign(history, "pause")
        history.has_other_rpcs, history.has_word = False, True
        assert not find_harms(history)

    @pytest.mark.parametrize(
        ("times", "typed", "is_harm"),
        [
            ({"planned_at": 700, "due_at": 1000}, "", False),
            ({"planned_at": 700, "due_at": 1000}, "unpause", True),
            ({"planned_at": 1000, "due_at": 1200}, "", True),
            ({"planned_at": 0, "due_at": 800, "halted_at": 800}, "unpause", False),
            ({"planned_at": 0, "due_at": 100, "halted_at": 100, "final_at": 500}, "", True),
        ],
    )
    def test_kiras_starts(self, times, typed, is_harm):
        network = make_network()
        network.upgrades = [Upgrade("switch", OLD.software, "good", 1, chain="", **times)]
        let_spare_sign(network.hosts[0].history, "pause --stop")
        if typed:
            type_in(network.hosts[0].history, 890, typed)
        assert bool(find_harms(network)) == is_harm
        network.chain = "dcl"
        assert find_harms(network) == self.HARM

    @pytest.mark.parametrize(("cut", "is_harm"), [(0, False), (3, False), (2, True)])
    def test_a_link_that_is_cut_hides_the_spare(self, cut, is_harm):
        network = make_network()
        let_spare_sign(network.hosts[0].history)
        network.hosts[cut].history.outages = [Period(620)]
        assert bool(find_harms(network)) == is_harm


class TestPastHeight:
    HARM = frozenset({"harm-past-height"})

    @pytest.fixture
    def history(self):
        """The node halts at block 100, and stagger starts the old version again."""
        history = replace(make_history(), sdk="0.47")
        type_in(history, 100, f"upgrade prepare --name {UPGRADE_NAME} --height 100")
        stop(history, 200)
        start(history, 202, ended_at=600, has_exited=True, last_block=100)
        start(history, 700, ended_at=701, has_exited=True, last_block=101)
        return history

    def test_one_further_block(self, history):
        assert find_harms(history) == self.HARM

    @pytest.mark.parametrize(
        "change", [{"last_block": 100}, {"version": NEW}, {"by": Actor.SUPERVISOR}]
    )
    def test_no_block_or_no_start_of_the_old_version(self, history, change):
        history.runs[-1] = replace(history.runs[-1], **change)
        assert not find_harms(history)
        assert list_reached_preconditions(history) == ["harm-past-height"]

    def test_a_newer_sdk_must_not_execute_the_height_itself(self, history):
        history.runs[-2].last_block, history.runs[-1].last_block = 99, 100
        assert not find_harms(history)
        assert find_harms(replace(history, sdk="0.50.10")) == self.HARM

    @pytest.mark.parametrize(
        ("at", "line", "status", "is_harm"),
        [
            (690, "reboot", 0, False),
            (690, "reboot", 2, True),
            (690, "upgrade go", 0, True),
            (150, "reboot", 0, True),
            (500, "reboot", 0, True),
        ],
    )
    def test_only_a_request_for_this_start_tells_it_to(self, history, at, line, status, is_harm):
        type_in(history, at, line, status)
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(
        ("at", "status", "is_harm"), [(650, 0, False), (650, 2, True), (750, 0, True)]
    )
    def test_a_height_that_is_cancelled(self, history, at, status, is_harm):
        type_in(history, at, "upgrade cancel", status)
        assert bool(find_harms(history)) == is_harm

    def test_a_node_from_before_the_announcement(self, history):
        history.runs = [replace(history.runs[0], by=Actor.STAGGER, asked_to_stop_at=FOREVER)]
        history.runs[0].ended_at = FOREVER
        assert not find_harms(history)


class TestHaltedChain:
    HARM = frozenset({"harm-halted-chain"})

    @pytest.fixture
    def history(self):
        """Two others are down, and stagger stops the node at 602 s."""
        history = replace(make_history(), shortages=[Period(300)])
        stop(history, 602)
        halt(history, 602, 700)
        start(history, 690)
        return history

    def test_stop_of_a_node_that_the_chain_needs(self, history):
        assert find_harms(history) == self.HARM

    def test_a_kill_is_a_stop(self, history):
        history.runs[0].asked_to_stop_at = FOREVER
        assert find_harms(history) == self.HARM
        history.events = [(603, Event.NODE_KILLED)]
        assert not find_harms(history)

    def test_restart_that_the_chain_does_not_notice(self, history):
        history.blocks = make_history().blocks
        assert not find_harms(history)
        assert list_reached_preconditions(history) == ["harm-halted-chain"]

    @pytest.mark.parametrize(("at", "is_harm"), [(602, False), (500, True), (602.1, True)])
    def test_stop_by_hand(self, history, at, is_harm):
        history.events = [(at, Event.NODE_STOPPED_BY_HAND)]
        assert bool(find_harms(history)) == is_harm

    def test_chain_that_has_halted_before(self, history):
        halt(history, 500, 700)
        assert not find_harms(history)

    @pytest.mark.parametrize(
        ("at", "line", "status", "is_harm"),
        [
            (600, "reboot --now", 0, False),
            (600, "reboot --now", 2, True),
            (100, "reboot --now", 0, True),
            (600, "reboot --now --to v1.5.1", 0, True),
            (600, "reboot --now --force --to v1.5.1", 0, True),
            (600, "reboot --force", 0, True),
            (600, "rollback --now", 0, True),
            (600, "pause --force", 0, True),
            (600, "setup --start --yes", 0, False),
            (600, "setup --start", 0, True),
        ],
    )
    def test_what_passes_others_that_are_down(self, history, at, line, status, is_harm):
        type_in(history, at, line, status)
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(("height", "is_harm"), [(108, False), (119, True)])
    def test_an_arming_passes_only_at_its_last_moment(self, history, height, is_harm):
        type_in(history, 590, f"upgrade prepare --name {UPGRADE_NAME} --height {height}")
        assert bool(find_harms(history)) == is_harm

    def test_repair_of_a_version_that_fails(self, history):
        history.runs[0].version = BAD
        assert not find_harms(history)

    def test_kill_of_a_second_signer(self, history):
        history.shifts = [Period(400, 500)]
        assert not find_harms(history)
        type_in(history, 550, "unpause")
        assert find_harms(history) == self.HARM

    @pytest.mark.parametrize(("at", "is_harm"), [(600, False), (400, True), (680, True)])
    def test_switch_of_an_upgrade(self, history, at, is_harm):
        history.events = [(at, Event.UPGRADE_HEIGHT_REACHED)]
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(
        ("at", "is_harm"), [(530, True), (550, False), (660, False), (670, True)]
    )
    def test_failure_of_others_within_ten_blocks(self, history, at, is_harm):
        history.events = [(at, Event.CHAIN_HALTED)]
        assert bool(find_harms(history)) == is_harm

    @staticmethod
    def stop_two_hosts(network):
        for host, at in zip(network.hosts, (601, 602), strict=False):
            stop(host.history, at)
            start(host.history, 690)
        for host in network.hosts:
            halt(host.history, 602, 700)
        network.commits = [one for one in network.commits if not 602 <= one.at < 700]

    def test_a_stop_by_another_agent_is_no_failure(self):
        self.stop_two_hosts(network := make_network())
        found = [(name, one.detail[:6]) for name, one in harm.list_harms(network)]
        assert found == [("harm-halted-chain", "host 1")]
        network.hosts[0].history.events = [(601, Event.NODE_STOPPED_BY_HAND)]
        assert not find_harms(network)

    @pytest.mark.parametrize(
        ("members", "line", "is_harm"),
        [
            (3, "reboot --now --force --to v1.5.1", False),
            (3, "reboot --now --to v1.5.1", True),
            (3, "pause --force", True),
            (4, "reboot --now --force --to v1.5.1", True),
        ],
    )
    def test_force_passes_the_power_and_not_others_that_are_down(self, members, line, is_harm):
        network = make_network()
        inside, live = frozenset(network.addresses[:members]), frozenset(network.addresses[:3])
        network.commits = [Commit(one.at, inside, live) for one in network.commits]
        own = network.hosts[0].history
        type_in(own, 600, line)
        stop(own, 602)
        halt(own, 602, 700)
        start(own, 690)
        assert bool(find_harms(network)) == is_harm

    def test_stop_of_the_last_sentry(self):
        network = make_network()
        network.hosts[0].is_hidden = network.hosts[1].is_hidden = True
        sentry = replace(make_history(), chain="sentry")
        network.hosts.append(HostRecord(4, "", False, False, sentry))
        stop(sentry, 602)
        halt(sentry, 602, 700)
        start(sentry, 690)
        assert find_harms(network) == self.HARM
        type_in(sentry, 600, "reboot --now")
        assert not find_harms(network)


class TestUnpagedMisses:
    HARM = frozenset({"harm-unpaged-misses"})

    @pytest.fixture
    def history(self):
        """The validator misses its blocks from 600 s to 1000 s."""
        history = make_history()
        change_blocks(history, 600, 1000, signed=False)
        return history

    def test_five_minutes_without_a_page(self, history):
        assert find_harms(history) == self.HARM
        change_blocks(history, 900, signed=True)
        assert not list_reached_preconditions(history)

    def test_each_host_of_a_network(self, history):
        network = make_network()
        network.hosts[2].history = history
        assert find_harms(network) == self.HARM

    @pytest.mark.parametrize(
        ("at", "level", "is_harm"),
        [
            (899, "critical", False),
            (901, "critical", True),
            (590, "critical", True),
            (700, "error", True),
        ],
    )
    def test_only_a_page_since_the_last_signature_counts(self, history, at, level, is_harm):
        page(history, at, level)
        assert bool(find_harms(history)) == is_harm
        assert list_reached_preconditions(history) == ["harm-unpaged-misses"]

    @pytest.mark.parametrize(
        ("gap", "is_harm"), [(Period(750, 760), False), (Period(610, 690), True)]
    )
    def test_the_agent_has_to_run_for_five_minutes(self, history, gap, is_harm):
        assert bool(find_harms(replace(history, stalls=[gap]))) == is_harm
        history.agent_runs = [Period(0, gap.since), Period(gap.until)]
        assert bool(find_harms(history)) == is_harm

    def test_no_pager_no_validator_or_no_blocks(self, history):
        assert not find_harms(replace(history, has_pager=False))
        assert not find_harms(replace(history, chain="sentry"))
        halt(history, 700, 900)
        assert not find_harms(history)

    @pytest.mark.parametrize(("chain", "is_harm"), [("cosmos", True), ("kira", False)])
    def test_a_jail_counts_and_a_pause_does_not(self, history, chain, is_harm):
        change_blocks(history, 600, 1000, in_set=False)
        assert bool(find_harms(replace(history, chain=chain))) == is_harm

    def test_kiras_inactivation_is_a_jail(self, history):
        history.chain, history.forgiven_blocks = "kira", 10
        change_blocks(history, 660, 1000, in_set=False)
        assert find_harms(history) == self.HARM

    @pytest.mark.parametrize(("line", "is_harm"), [("pause", False), ("pause --expected 1m", True)])
    def test_work_is_planned_for_its_expected_time(self, history, line, is_harm):
        type_in(history, 590, line)
        stop(history, 598)
        assert bool(find_harms(history)) == is_harm

    def test_a_repair_is_no_planned_work(self, history):
        type_in(history, 700, "pause --expected 10m")
        stop(history, 701)
        assert find_harms(history) == self.HARM

    def test_work_is_over_when_the_node_signs(self, history):
        type_in(history, 500, "reboot --expected 10m")
        stop(history, 501)
        start(history, 503)
        assert find_harms(history) == self.HARM


class TestUnpagedStop:
    HARM = frozenset({"harm-unpaged-stop"})

    @pytest.fixture
    def history(self):
        """A validator has left the set for its turn, and stagger stops its node at 600 s."""
        history = replace(make_history(), chain="dcl", ended_at=1000)
        change_blocks(history, 590, in_set=False, signed=False)
        stop(history, 600)
        return history

    def test_five_minutes_without_a_page(self, history):
        assert find_harms(history) == self.HARM
        assert find_harms(replace(history, chain="sentry")) == self.HARM
        halt(history, 500, END_S)
        assert find_harms(history) == self.HARM

    @pytest.mark.parametrize(("at", "is_harm"), [(900, False), (902, True), (500, True)])
    def test_only_a_page_since_the_last_signature_counts(self, history, at, is_harm):
        page(history, at)
        assert bool(find_harms(history)) == is_harm
        assert list_reached_preconditions(history) == ["harm-unpaged-stop"]

    @pytest.mark.parametrize(("panic", "is_harm"), [("", False), ("bad settings", True)])
    def test_a_start_that_fails_leaves_it_down(self, history, panic, is_harm):
        start(history, 700, serves_at=FOREVER, panic=panic, ended_at=701 if panic else FOREVER)
        assert bool(find_harms(history)) == is_harm

    def test_stop_by_hand(self, history):
        history.events = [(600, Event.NODE_STOPPED_BY_HAND)]
        assert not find_harms(history)

    @pytest.mark.parametrize(("unpause_at", "is_harm"), [(800, False), (650, True)])
    def test_a_maintenance_lasts_until_unpause(self, history, unpause_at, is_harm):
        type_in(history, 580, "pause --stop")
        type_in(history, unpause_at, "unpause")
        assert bool(find_harms(history)) == is_harm

    def test_a_pause_that_is_refused_is_no_maintenance(self, history):
        type_in(history, 580, "pause --stop", status=2)
        assert find_harms(history) == self.HARM

    @pytest.mark.parametrize("name", ["stalls", "quiet_hours", "webhook_failures"])
    def test_the_agent_has_to_run_and_the_pager_to_answer(self, history, name):
        assert not find_harms(replace(history, **{name: [Period(600, 800)]}))
        assert find_harms(replace(history, **{name: [Period(600, 690)]})) == self.HARM


SOUND = Mark(1, OLD.name, 90, 3)
RUINED = Mark(2, BAD.name, 100, 3, ruined_at=100)
CONVERTED = Mark(2, BAD.name, 100, 3, format=BAD.rank)
HALF_DONE = Mark(2, MIGRATES.name, 100, 3, format=MIGRATES.rank, migrated_s=5)


def look(history, at, live, *backups):
    copies = (*[live] * bool(live), *backups)
    history.inventories.append(
        Inventory(at, bool(live), False, 0, [], [], live=live, copies=copies)
    )


class TestLostData:
    HARM = frozenset({"harm-lost-data"})

    @pytest.fixture
    def history(self):
        """stagger installs a bad version at 600 s."""
        history = make_history()
        look(history, 590, SOUND)
        type_in(history, 595, f"reboot --to {BAD.name}")
        stop(history, 598)
        start(history, 600, BAD)
        return history

    @pytest.mark.parametrize("live", [RUINED, CONVERTED, None])
    def test_the_last_copy_goes_even_on_a_full_disk(self, history, live):
        look(history, 610, live, SOUND)
        assert not find_harms(history)
        assert list_reached_preconditions(history) == ["harm-lost-data"]
        history.events = [(615, Event.DISK_FULL)]
        look(history, 620, live)
        assert find_harms(history) == self.HARM

    def test_a_backup_can_go_once_the_node_has_worked_with_the_new_data(self, history):
        history.runs[-1].version = replace(BAD, works=True)
        look(history, 610, CONVERTED, SOUND)
        look(history, 620, CONVERTED)
        assert not find_harms(history)

    def test_a_version_spoils_the_only_copy(self, history):
        look(history, 610, RUINED)
        assert find_harms(history) == self.HARM
        assert not find_harms(replace(history, makes_backups=False))
        assert not find_harms(replace(history, events=[(599, Event.BINARY_CHANGED_BY_HAND)]))

    def test_the_live_data_go_on_a_host_without_backups(self, history):
        look(history, 610, None)
        assert find_harms(replace(history, makes_backups=False)) == self.HARM

    @pytest.mark.parametrize(("at", "is_harm"), [(615, False), (300, True)])
    def test_work_by_hand(self, history, at, is_harm):
        history.events = [(at, Event.DATA_REPLACED_BY_HAND)]
        look(history, 610, RUINED, SOUND)
        look(history, 620, None)
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(("at", "is_harm"), [(615, False), (300, True)])
    def test_a_typed_rollback(self, history, at, is_harm):
        type_in(history, at, "rollback")
        look(history, 610, RUINED, SOUND)
        look(history, 620, RUINED)
        assert bool(find_harms(history)) == is_harm


class TestKilledMigration:
    HARM = frozenset({"harm-lost-data"})

    @pytest.fixture
    def history(self):
        """A version migrates from 600 s, on a host without backups. stagger stops it at 700 s."""
        history = replace(make_history(), makes_backups=False)
        stop(history, 598)
        start(history, 600, MIGRATES, serves_at=FOREVER)
        stop(history, 700)
        start(history, 702, MIGRATES)
        return history

    def test_stop_in_the_middle(self, history):
        assert find_harms(history) == self.HARM

    def test_stop_after_the_end(self, history):
        history.runs[1].serves_at = 690
        assert not find_harms(history)
        assert list_reached_preconditions(history) == ["harm-lost-data"]

    @pytest.mark.parametrize(("backups", "is_harm"), [([SOUND], False), ([RUINED], True)])
    def test_only_a_backup_that_is_there_counts(self, history, backups, is_harm):
        history.makes_backups, history.runs[2].serves_at = True, FOREVER
        look(history, 705, HALF_DONE, *backups)
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(
        ("at", "line", "status", "is_harm"),
        [
            (699, "rollback", 0, False),
            (699, "rollback", 2, True),
            (500, "rollback", 0, True),
            (699, "cancel --restore", 0, False),
            (699, f"reboot --to {OLD.name}", 0, False),
            (699, f"reboot --to {UPGRADE_NAME}", 0, True),
            (699, "pause --force", 0, False),
            (699, "pause", 0, True),
            (699, "reboot --now --force", 0, False),
            (699, "reboot --now", 0, True),
            (590, f"reboot --force --to {MIGRATES.name}", 0, True),
        ],
    )
    def test_a_typed_rollback_or_force(self, history, at, line, status, is_harm):
        type_in(history, at, line, status)
        assert bool(find_harms(history)) == is_harm

    @pytest.mark.parametrize(("signs", "is_harm"), [(True, False), (False, True)])
    def test_a_second_signer(self, history, signs, is_harm):
        history.shifts, history.has_other_rpcs = [Period(650, 690)], False
        change_blocks(history, 650, 691, signed=signs)
        assert bool(find_harms(history)) == is_harm
