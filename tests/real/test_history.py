"""`stagger history` against real chains.

A month in small, on four validators of Cosmos SDK 0.50 and the agent as `stagger setup --yes` leaves
it: a patch, a freeze, a power cut, a full disk and a jail each get one row, with the chain's missed
blocks. On four validators of sekaid, a fork and a return are told from plan to end, with the
downtime that a probe has measured.

    pytest -s tests/real/test_history.py

The disk is a tmpfs, so the test needs namespaces of its own. The power cut is a SIGKILL of agent and
node, with a new boot id.
"""

import functools
import itertools
import json
import os
import signal
import subprocess
import threading
import time
import uuid
from collections.abc import Callable
from typing import Any

import pytest

from tests.fleet.fleet import Host
from tests.fleet.place import INSIDE, Place, own_world
from tests.real import fork, test_alarm, test_patches, test_trial
from tests.real.peers import peer
from tests.real.sdk_fleet import STAKE, TEST_KEYS
from tests.support.net import STAGGER, poll

VALIDATORS = 4
FREEZE_BLOCKS, CUT_BLOCKS = 15, 60  # the second is more than a new agent's feed has
DOWNTIME_ERROR_S = 3  # of each stop: the agent and the probe both ask only now and then


def read_history(host: Host, *words: str) -> str:
    command = [STAGGER, "history", "--config", str(host.conf), *words]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


class MonthNet(test_patches.PatchNet):
    def stake_of(self, _: int) -> str:
        return str(STAKE)

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        super().change_genesis(state, genesis)
        state["slashing"]["params"] |= {
            "min_signed_per_window": "0.400000000000000000",
            "downtime_jail_duration": "10s",
        }


class MonthHost(test_alarm.AlarmHost):
    def make_binary(self, folder: Any, _: str) -> None:
        super().make_binary(folder, "v1")


class MonthFleet(test_patches.PatchFleet):
    net_class, host_class = MonthNet, MonthHost


@functools.cache
def has_missed(net: MonthNet, height: int) -> bool:
    """Returns whether the first validator was in the set of this height, and its commit lacks it."""
    votes = net.call(1, "commit", height=str(height))["signed_header"]["commit"]["signatures"]
    members = net.call(1, "validators", height=str(height))["validators"]
    address = net.address(0)
    return any(one["address"] == address for one in members) and all(
        vote["validator_address"] != address for vote in votes
    )


class Month(test_trial.Judged):
    fleet_class, validators, versions, young = MonthFleet, VALIDATORS, ("v2",), 100
    host: MonthHost

    @classmethod
    def tearDownClass(cls) -> None:
        subprocess.run(["umount", "--lazy", str(cls.host.tree / "data")], check=True)

    def setUp(self) -> None:
        self.first = poll(self.height, "the other nodes are back")
        self.await_calm()

    def tearDown(self) -> None:
        print(read_history(self.host), flush=True)

    def list_rows(self) -> list[dict[str, Any]]:
        return list(json.loads(read_history(self.host, "--json"))["rows"])

    def await_calm(self) -> None:
        self.first = self.height()
        self.signs()
        self.wait_for(
            lambda: (
                not self.host.ask_status()["incident"]
                and all(row["ended"] for row in self.list_rows())
            ),
            "all rows have ended",
        )

    def wait_for(self, condition: Callable[[], Any], what: str) -> None:
        poll(condition, what, self.fleet.patience_s, 1)

    def await_blocks(self, count: int) -> None:
        end = self.height() + count
        self.wait_for(lambda: self.height() >= end, f"{count} blocks pass")

    def await_problem(self, code: str) -> None:
        self.wait_for(
            lambda: any(one["code"] == code for one in self.host.ask_status()["concerns"]), code
        )

    def play(self, scene: Callable[[], None], kind: str) -> dict[str, Any]:
        """Plays a scene, and returns its one row of this type. That has the chain's longest run of
        missed blocks, and a restart that has cured it has none. A busy machine can miss single
        blocks in addition; without those, the two counts are equal."""
        first, known = self.height(), len(self.list_rows())
        scene()
        self.await_calm()
        missed = [has_missed(self.fleet.net, one) for one in range(first, self.height() - 1)]
        longest = max(sum(run) for _, run in itertools.groupby(missed))
        rows = self.list_rows()[known:]
        print(f"{scene.__name__}: the chain has {longest} of {sum(missed)}: {rows}", flush=True)
        (row,) = [one for one in rows if one["type"] == kind]
        self.assertTrue(longest <= row["missed"] <= sum(missed))
        self.assertEqual([one for one in rows if one is not row and one["missed"]], [])
        return row

    def patch(self) -> None:
        self.assertEqual(self.host.command("reboot", "--now", "--to", "v2", "--wait")[0], 0)

    def freeze(self) -> None:
        self.host.node_signal(signal.SIGSTOP)
        self.await_blocks(FREEZE_BLOCKS)
        self.assertEqual(self.host.command("reboot", "--now")[0], 0)

    def cut_power(self) -> None:
        self.host.end()
        self.host.node_signal(signal.SIGKILL)
        self.await_blocks(CUT_BLOCKS)
        boot_id = self.host.dir / "boot_id"
        boot_id.write_text(str(uuid.uuid4()))
        self.host.environments = [{"STAGGER_BOOT_ID_FILE": str(boot_id)}]
        self.host.start()

    def fill_disk(self) -> None:
        test_alarm.keep_disk_full(self.host.tree / "data/filler", 30)
        self.host.command("reboot", "--now")

    def get_jailed(self) -> None:
        net = self.fleet.net
        self.host.node_signal(signal.SIGSTOP)
        self.wait_for(lambda: int(net.call(1, "validators")["total"]) < VALIDATORS, "it is jailed")
        self.host.node_signal(signal.SIGCONT)
        self.await_problem("jailed")
        self.await_blocks(15)
        node = net.urls[1].replace("http", "tcp")
        where = ("--chain-id", net.settings.chain_id, "--node", node)
        net.run_program("tx", "slashing", "unjail", "--from", "own", "-y", *TEST_KEYS, *where)

    def test_each_event_has_one_row_with_the_blocks_of_the_chain(self) -> None:
        freeze = self.play(self.freeze, "incident")
        self.assertIn(freeze["cause"], ("node-hangs", "node-silent", "node-stuck"))
        self.assertEqual(self.play(self.cut_power, "incident")["cause"], "host-down")
        self.assertEqual(self.play(self.fill_disk, "incident")["cause"], "node-disk-full")
        jail = self.play(self.get_jailed, "incident")
        self.assertEqual(jail["penalty"], "jailed")
        self.assertGreater(jail["out_ms"], 10_000)
        self.assertEqual(self.play(self.patch, "work")["outcome"], "done")
        self.assertEqual(json.loads(read_history(self.host, "--json"))["totals"]["unseen"], [])


class Probe(threading.Thread):
    """Notes each time for which a node gives no answer, as pairs of Unix times."""

    def __init__(self, host: fork.RealForkHost) -> None:
        super().__init__(daemon=True)
        self.host, self.is_over = host, threading.Event()
        self.stops: list[tuple[float, float]] = []

    def run(self) -> None:
        since = 0.0
        while not self.is_over.wait(0.2):
            if not self.host.version():
                since = since or time.time()
            elif since:
                self.stops.append((since, time.time()))
                since = 0.0


def test_a_fork_and_a_return_are_told_from_plan_to_end() -> None:
    times = ["--proposal-time", "25s", "--enactment-time", "2s", "--chain-id", "fork-1", "--quick"]
    with (
        Place(VALIDATORS, cables=False) as place,
        fork.RealForkFleet(place, "500ms", [fork.NEXT, fork.BROKEN], 600, net=times) as fleet,
    ):
        fleet.wait_all_sign()
        host = fleet.hosts[0]
        before = json.loads(read_history(host, "--json"))["totals"]["down_ms"]
        probe = Probe(host)
        probe.start()
        fleet.plan(fork.NEXT, 1, "fork-2")
        fleet.goes_on("fork-2", 1, fork.NEXT)
        fleet.plan(fork.BROKEN, 2, "fork-3")
        fleet.goes_on("fork-2", fleet.stands(fork.BROKEN) + 1, fork.NEXT)
        fleet.wait_all_sign()
        probe.is_over.set()
        print(read_history(host), probe.stops, flush=True)
        history = json.loads(read_history(host, "--json"))
    stages: dict[str, list[str]] = {fork.NEXT: [], fork.BROKEN: []}
    for event in history["events"]:
        if event["type"] == "upgrade":
            stages[event["target"]].append(event["change"])
    assert stages == {
        fork.NEXT: ["scheduled", "prepared", "halted", "first-block", "final"],
        fork.BROKEN: ["scheduled", "prepared", "halted", "returned", "first-block", "final"],
    }
    upgrades = [row for row in history["rows"] if row["cause"] == "upgrade"]
    assert [row["outcome"] for row in upgrades] == ["done", "failed"]
    assert "upgrade-fails" in [event.get("code") for event in history["events"]]
    measured_s = sum(until - since for since, until in probe.stops)
    assert (history["totals"]["down_ms"] - before) / 1000 == pytest.approx(
        measured_s, abs=DOWNTIME_ERROR_S * len(probe.stops)
    )
    assert history["totals"]["unseen"] == []


pytestmark = pytest.mark.own_process


def setUpModule() -> None:
    peer(MonthNet.peer_name)
    peer("sekaid")
    own_world(("unshare", "ip", "mount"))
    if not os.environ.get(INSIDE):
        pytest.skip("a disk of its own needs namespaces")
    os.environ.pop("STAGGER_CONFIG", None)
