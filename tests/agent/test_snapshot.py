"""Tests `stagger reboot --snapshot` on a devnet. They need the virtual clock.
tests/runtime/test_snapshot.py has the archives, and the kills within a swap."""

import json
import os
import signal
import subprocess
import time

import pytest

from tests.agent.test_before_stop import expect, read_version
from tests.agent.test_no_backup import delay_start
from tests.runbook.scenes_upgrade import NEXT, schedule_upgrade_at_height
from tests.runbook.world import World
from tests.support.net import STAGGER, poll
from tests.support.snapshots import FOLDER, STRETCH, Provider, find_leftovers, make_archive

TRIAL_S = 300
OLD, NEW, WAL = "data/old.db/1.ldb", "data/new.db/1.ldb", "data/cs.wal/wal"
TOO_EARLY = "panic: BINARY UPDATED BEFORE TRIGGER!"
SIGNING_STATE = "data/priv_validator_state.json"


class Host:
    """Validator 0 with its agent. Its data have the file OLD, and a snapshot has NEW."""

    def __init__(self, world, agent):
        self.world, self.agent, self.home = world, agent, world.net.home_of(0)
        self.archive = world.net.home / "snapshot.tar.lz4"
        for name in (OLD, WAL):
            (self.home / name).parent.mkdir(exist_ok=True)
            (self.home / name).write_text("its own")
        self.pack()

    def pack(self, size=10, **changes):
        """Makes the snapshot from a peer's data, with these changes to the devnet's database."""
        data = json.loads((self.world.net.home_of(1) / "data/chain.json").read_text())
        entries = {
            "data/chain.json": json.dumps(data | changes).encode(),
            NEW: os.urandom(size),
            WAL: b"a stranger's",
            SIGNING_STATE: b'{"height": "0", "round": 0, "step": 0}',
        }
        self.archive.write_bytes(make_archive(entries, "lz4"))

    def load(self, status, pattern, options=""):
        expect(self.agent, status, pattern, f"reboot --snapshot {self.archive} {options}")

    def begin(self, address, *options):
        words = [STAGGER, "reboot", "--snapshot", address, *options, "--config", self.agent.conf]
        command = subprocess.Popen(
            words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True
        )
        self.world.stack.enter_context(command)
        self.world.stack.callback(command.kill)
        return command

    def ask(self, address, *options):
        """Returns the last answer of the command."""
        command = self.begin(address, "--json", *options)
        return json.loads(command.communicate()[0].splitlines()[-1])

    def has(self, name):
        return (self.home / name).exists()

    def await_trial(self):
        self.agent.asked(lambda: self.has(NEW) and self.world.net.pid(0), "it runs on the snapshot")

    def await_end(self, keeps):
        """Checks which data the node signs with once nothing of the snapshot is left."""
        poll(lambda: not find_leftovers(self.home), "all is removed", 2 * TRIAL_S, again_s=2)
        head = self.world.head()
        self.world.until(lambda: self.world.signs(head), "it signs")
        assert [name for name in (OLD, NEW) if self.has(name)] == [keeps], self.agent.tail()
        assert self.has(WAL) == (keeps == OLD)

    def list_events(self, kind):
        events = json.loads(self.agent.command("history", "--json")[1])["events"]
        return [event for event in events if event["type"] == kind]

    def await_failure(self, cause):
        self.agent.until(lambda status: status["gave_up"], "the trial fails")
        self.await_end(OLD)
        assert cause in self.agent.log()

    def stop_others(self, *numbers):
        for number in numbers:
            self.world.net.node("stop", number)


def await_progress(command):
    assert any(json.loads(line).get("step") == "fetching" for line in command.stdout)


def start_host(world, *versions, **settings):
    agent = world.ready(0, world.in_its_hands(0, *versions, **settings))
    world.net.next_blocks(5, 1)
    return Host(world, agent)


@pytest.fixture(name="world")
def start_world(request):
    with World(getattr(request, "param", "cosmos")) as world:
        yield world


@pytest.fixture(name="host")
def start_usual_host(world):
    """So young a chain gives no turn, and so the commands have `--now`."""
    world.devnet("", 4, "--block-time", "1s")
    return start_host(world, "v2")


@pytest.mark.parametrize("world", ["kira"], indirect=True)
def test_it_signs_during_the_download_and_loads_in_its_turn(world):
    world.devnet(validators=5)
    host = start_host(world)
    host.pack(2 * STRETCH)
    pid = world.net.pid(0)
    with Provider(host.archive) as provider:
        provider.held_from = STRETCH
        command = host.begin(provider.url, "--wait", "--json")
        await_progress(command)
        world.net.next_blocks(10, 1)
        assert world.net.pid(0) == pid and world.signs(0) and host.has(FOLDER)
        provider.is_released.set()
        result = json.loads(command.communicate()[0].splitlines()[-1])
    assert command.returncode == 0 and result["freed_bytes"] > 0, result
    host.await_end(NEW)
    assert [event["snapshot"] for event in host.list_events("request")] == [provider.url]
    assert len(host.list_events("freed")) == 1 and not list(host.home.glob("data-backup-*"))


def test_a_refusal_comes_before_the_download(host):
    with Provider(host.archive) as provider:
        expect(host.agent, 1, "--to", f"reboot --snapshot {provider.url} --to v2")
        expect(host.agent, 0, "", f"reboot --snapshot {provider.url} --dry-run")
        expect(host.agent, 0, "", "reboot --now --to v2 --wait")
        assert host.ask(provider.url)["code"] == "on-trial"
        assert not provider.ranges and not find_leftovers(host.home)


def test_the_driver_none_is_refused(world):
    world.devnet()
    host = Host(world, world.ready())
    host.load(2, "")
    assert not find_leftovers(host.home)


def test_a_bad_archive_stops_nothing(host):
    pid = host.world.net.pid(0)
    host.archive.write_bytes(host.archive.read_bytes()[:100])
    assert host.ask(host.archive, "--now")["code"] == "snapshot"
    assert host.world.net.pid(0) == pid and not find_leftovers(host.home)


def test_cancel_and_rollback_keep_the_previous_data(host):
    host.load(0, "")
    assert host.agent.status()["verdict"]["work"] == "snapshot"
    expect(host.agent, 0, "", "cancel")
    host.await_end(OLD)
    host.load(0, "", "--now")
    host.await_trial()
    host.agent.until(lambda status: status["signing"] and status["state"] != "OFFLINE", "it signs")
    assert host.agent.status()["trial"]["subject"] == "snapshot"
    assert host.ask(host.archive)["code"] == "on-trial"
    expect(host.agent, 0, "", "rollback --now")
    host.await_end(OLD)


def test_the_waiting_command_fails_after_a_rollback(host):
    command = host.begin(host.archive, "--now", "--wait", "--json")
    host.await_trial()
    host.agent.until(lambda status: status["state"] in ("IDLE", "DONE"), "the turn is over")
    expect(host.agent, 0, "", "rollback --now")
    result = json.loads(command.communicate()[0].splitlines()[-1])
    assert (command.returncode, result["code"]) == (4, "called-off"), result
    host.await_end(OLD)


def test_a_later_request_says_what_becomes_of_a_waiting_snapshot(host):
    host.load(0, "")
    expect(host.agent, 0, "joins the request for the snapshot", "reboot")
    expect(host.agent, 0, "the snapshot.* is dropped", "reboot --to v2")
    host.await_end(OLD)


def test_a_wrong_state_fails_the_trial(host):
    host.pack(spoilt=5)
    host.load(4, "", "--now --wait")
    host.await_failure("AppHash")


def test_a_different_chain_fails_the_trial(host):
    """Validator 3 begins that chain, so that the devnet knows it."""
    net, other = host.world.net, host.world.net.home_of(3)
    database, genesis = other / "data/chain.json", other / "config/genesis.json"
    original = database.read_text()
    net.node("stop", 3)
    database.unlink()
    genesis.write_text(json.dumps(json.loads(genesis.read_text()) | {"chain_id": "other"}))
    with subprocess.Popen([host.world.program_of(0), "start", "--home", other]) as node:
        try:
            poll(database.exists, "the other chain has data")
        finally:
            node.terminate()
    host.pack(**json.loads(database.read_text()))
    database.write_text(original)
    net.node("start", 3)
    host.load(0, "", "--now")
    host.await_failure("of the chain other")


@pytest.mark.parametrize("world", ["dcl"], indirect=True)
def test_a_snapshot_from_before_an_upgrade_fails_the_trial(world):
    """The devnet's data have no height, so a script panics on them as the Cosmos SDK would."""
    height = schedule_upgrade_at_height(world)
    world.bring(0, NEXT)
    host = Host(world, world.agents[0])
    world.net.wait_height(height - 1, 1)
    host.agent.until(lambda status: status["upgrade"], "the upgrade is known")
    time.sleep(5)
    assert host.ask(host.archive, "--now", "--force")["code"] == "halted"
    for number in (1, 2, 3):
        world.by_hand(number, NEXT)
    poll(lambda: host.agent.talk("reboot", snapshot="x", dry_run=True)["ok"], "it is final", 400, 2)
    program = world.program_of(0, NEXT)
    panic = f'[ "$1" = start ] && [ -e {host.home}/{NEW} ] && echo "{TOO_EARLY}" >&2 && exit 2\n'
    program.write_text(program.read_text().replace("exec ", f"{panic}exec ", 1))
    host.load(0, "", "--now")
    poll(lambda: host.agent.status()["gave_up"], "the trial fails", TRIAL_S, 1)
    host.await_failure(TOO_EARLY)
    assert read_version(world) == NEXT


def test_it_waits_while_the_chain_needs_the_validator_and_through_a_halt(host):
    pid = host.world.net.pid(0)
    host.stop_others(3)
    host.world.net.next_blocks(3, 1)
    host.load(0, "", "--now --force")
    host.world.net.next_blocks(3, 1)
    assert host.agent.status()["why"]["code"] == "votes-needed"
    host.stop_others(2)
    host.agent.until(lambda status: status["why"]["code"] == "chain-halted", "the halt is seen")
    assert host.ask(host.archive, "--now", "--force")["code"] == "chain-halted"
    assert host.world.net.pid(0) == pid
    for number in (2, 3):
        host.world.net.node("start", number)
    host.agent.until(lambda status: status["why"]["code"] == "no-draw", "it only awaits a turn")
    assert host.agent.status()["verdict"]["work"] == "snapshot" and host.has(f"{FOLDER}/ready")


def test_a_halt_before_its_first_signature_brings_the_wal_back(host):
    over = delay_start(host.world)
    (host.home / "cosmovisor/genesis/bin/node").write_text(
        host.world.program_of(0, "v2").read_text()
    )
    host.load(0, "", "--now")
    host.agent.asked(lambda: host.has(NEW), "the snapshot is in place")
    host.stop_others(3)
    poll(lambda: host.has(WAL), "the previous data return", 300, 1)
    over.touch()
    host.await_failure("the chain halted")


@pytest.mark.parametrize("has_witness", [True, False])
def test_ruined_data_are_replaced(world, has_witness):
    world.devnet("", 4, "--block-time", "1s")
    settings = {} if has_witness else {"chain__others": None}
    host = start_host(world, **settings)
    (host.home / "data/chain.json").write_text("ruined")
    world.signal(0, signal.SIGKILL)
    world.wait_for("node-down")
    world.net.next_blocks(5, 1)
    if not has_witness:
        assert host.ask(host.archive)["code"] == "chain-unseen"
    host.load(0, "", "" if has_witness else "--force")
    host.await_trial()
    head = world.head()
    world.until(lambda: world.signs(head), "it signs")


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL])
def test_an_ended_command_leaves_nothing(host, how):
    host.pack(2 * STRETCH)
    with Provider(host.archive) as provider:
        provider.held_from = STRETCH
        command = host.begin(provider.url, "--now", "--json")
        await_progress(command)
        assert host.has(FOLDER)
        command.send_signal(how)
        host.await_end(OLD)


def test_the_agent_is_killed_in_the_queue_and_in_the_trial(host):
    """The chaos test kills it at the moments in between."""
    for options in ("", "--now"):
        host.load(0, "", options)
        if options:
            host.await_trial()
        host.agent.kill()
        host.agent.start().runs()
        host.world.net.next_blocks(10, 1)
        assert host.has(f"{FOLDER}/loaded" if options else f"{FOLDER}/ready")
        if not options:
            expect(host.agent, 0, "", "cancel")
            host.await_end(OLD)
    host.await_end(NEW)
