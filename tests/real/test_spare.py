"""A spare with the validator's key, on seven real nodes of Cosmos SDK 0.50. The agent is as
`stagger setup --yes --others URL` leaves it. While the spare signs, nothing starts a second node. A
last test counts how often an agent without chain.others is in time after a boot.

    pytest -s tests/real/test_spare.py
"""

import json
import os
import re
import shutil
import signal
import subprocess
import time
from typing import Any

import pytest

from tests.fleet.place import own_world
from tests.real import test_patches, test_trial
from tests.real.network import HOST, P2P_PORT, set_values
from tests.real.peers import peer
from tests.support.net import STAGGER, poll

STATE = "data/priv_validator_state.json"
AWAY_S = 120
PATIENCE_S = 200
WATCHED_BLOCKS = 12
ROUNDS = int(os.environ.get("STAGGER_SPARE_ROUNDS", "3"))


class SpareHost(test_patches.PatchHost):
    def configure(self, options: dict[str, str]) -> None:
        super().configure(options)
        if self.number == 0:
            self.without_others = self.conf.read_text()
            subprocess.run(
                [
                    STAGGER,
                    "setup",
                    "--yes",
                    "--config",
                    str(self.conf),
                    "--node-home",
                    str(self.tree),
                    "--user",
                    "root",
                    "--others",
                    self.fleet.url(1),
                ],
                stdout=subprocess.DEVNULL,
                check=True,
            )
            self.with_others = self.conf.read_text()
            assert self.fleet.url(1) in self.with_others

    def boot(self) -> None:
        """Ends agent and node without warning, and starts the agent again."""
        self.signal(signal.SIGSTOP)
        self.node_signal(signal.SIGKILL)
        self.restart()

    def count_starts(self) -> int:
        return len(
            set(
                re.findall(
                    r"simd runs \(pid (\d+)\)", (self.dir / "agent.log").read_text(errors="replace")
                )
            )
        )

    def find_alarm(self, level: str = "critical") -> dict[str, Any] | None:
        return next(
            (
                one
                for one in self.ask_status()["concerns"]
                if "elsewhere" in one["text"] and one["level"] == level
            ),
            None,
        )


class SpareNet(test_patches.PatchNet):
    window = 5000  # the node is down for most of the test


class SpareFleet(test_patches.PatchFleet):
    net_class, host_class = SpareNet, SpareHost


class SpareCase(test_trial.Judged):
    fleet_class = SpareFleet
    versions = ()
    young = 20
    host: SpareHost

    def setUp(self) -> None:
        self.fleet.patience_s = PATIENCE_S
        self.window, self.first = (
            self.fleet.net.window,
            poll(self.height, "the chain answers", PATIENCE_S, 0.3),
        )
        self.spare_home = self.host.dir / "spare"
        self.spare: subprocess.Popen[bytes] | None = None
        self.addCleanup(self.stop_spare)
        self.addCleanup(self.print_scene)
        self.signs()
        poll(
            lambda: self.host.ask_status()["stage"] == "running",
            "the agent follows the chain",
            PATIENCE_S,
            0.3,
        )

    def tearDown(self) -> None:
        self.missed(self.first)  # no block has evidence
        self.assertFalse(
            any(info.get("tombstoned") for info in self.query("slashing", "signing-infos")["info"])
        )

    def print_scene(self) -> None:
        """Prints what a failure has to be understood from, since the network's folder is
        removed."""
        print(
            self.host.log_tail(60), *self.fleet.net.log(1).splitlines()[-5:], sep="\n", flush=True
        )
        self.host.command("status", "--details")

    def start_spare(self, from_the_host: bool = True) -> None:
        """Starts the spare, on a copy of the host's node that is not running, and waits until it
        signs."""
        port = self.fleet.net.base_port + self.fleet.count
        if from_the_host:
            shutil.rmtree(self.spare_home, ignore_errors=True)
            for folder in ("config", "data"):
                shutil.copytree(
                    self.host.tree / folder,
                    self.spare_home / folder,
                    ignore=shutil.ignore_patterns("node_key.json"),
                )
            set_values(
                self.spare_home / "config/config.toml",
                {
                    ("rpc", "laddr"): f'"tcp://{HOST}:{port}"',
                    ("p2p", "laddr"): f'"tcp://{HOST}:{port + P2P_PORT}"',
                    ("p2p", "persistent_peers"): f'"{self.list_spare_peers()}"',
                },
            )
        self.spare = subprocess.Popen(
            [self.fleet.net.program, "start", "--home", self.spare_home],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        since = self.height()
        poll(
            lambda: self.height() > since + 4 and not any(self.missed(self.height() - 2)),
            "the spare signs",
            PATIENCE_S,
            0.3,
        )

    def list_spare_peers(self) -> str:
        net = self.fleet.net
        return ",".join(
            f"{net.node_id(number)}@{HOST}:{net.base_port + P2P_PORT + number}"
            for number in range(1, net.count - 1)
        )

    def stop_spare(self) -> None:
        if self.spare:
            self.spare.terminate()
            self.spare.wait()

    def pause(self) -> None:
        self.assertEqual(
            self.host.command("pause", "--force", "--reason", "a new disk", "--wait")[0], 0
        )

    def expect_down(self, seconds: float = 0, level: str = "critical") -> None:
        """Checks that the node stays down for some blocks and this time, at this level."""
        poll(lambda: self.host.find_alarm(level), "the alarm", PATIENCE_S, 0.3)
        starts, until, end = (
            self.host.count_starts(),
            self.height() + WATCHED_BLOCKS,
            time.monotonic() + seconds,
        )
        poll(
            lambda: self.host.node_pid() or (self.height() >= until and time.monotonic() >= end),
            "blocks pass",
            PATIENCE_S,
            0.1,
        )
        self.assertEqual((self.host.node_pid(), self.host.count_starts()), (0, starts))
        self.assertEqual(self.host.command("status", "--check")[0], 0 if level == "info" else 2)

    def return_with_one_command(self, level: str = "critical") -> None:
        self.stop_spare()
        alarm = poll(
            lambda: (found := self.host.find_alarm(level)) and "remedy" in found and found,
            "a command is shown",
            60,
            0.3,
        )
        self.assertEqual(alarm["remedy_words"][-1], "unpause")
        self.assertEqual(self.host.command("unpause")[0], 0)
        self.first = self.height()
        self.signs()
        self.assertIsNone(self.host.find_alarm())


class Spare(SpareCase):
    def test_the_patch_loop_starts_no_second_signer(self) -> None:
        """FLEET.md's loop goes over all hosts, while the spare signs and while it restarts."""
        patch = ("reboot", "--to", "v21.0.1", "--file", str(self.fleet.net.program))
        self.host.node_signal(signal.SIGSTOP)
        self.start_spare()
        poll(
            lambda: self.host.find_alarm() and not self.host.node_pid(),
            "the node is down",
            PATIENCE_S,
            0.3,
        )
        self.assertEqual(self.host.command(*patch)[0], 2)
        self.stop_spare()
        self.expect_down()
        self.assertEqual(self.host.command(*patch)[0], 2)
        self.start_spare(from_the_host=False)
        self.expect_down()
        self.return_with_one_command()

    def test_a_hung_node_is_not_woken(self) -> None:
        self.host.node_signal(signal.SIGSTOP)
        self.start_spare()
        state = (self.host.tree / STATE).read_text()
        poll(lambda: not self.host.node_pid(), "the agent kills the node", PATIENCE_S, 0.3)
        self.expect_down()
        self.assertEqual((self.host.tree / STATE).read_text(), state)
        self.return_with_one_command()

    def test_unpause_and_a_spare_that_is_away(self) -> None:
        self.pause()
        self.start_spare()
        self.expect_down(level="info")
        for words in (("unpause",), ("unpause", "--force"), ("reboot", "--end-maintenance")):
            self.assertEqual(self.host.command(*words)[0], 2)
        self.return_with_one_command("info")

    def test_a_crash(self) -> None:
        """The node hangs, the spare takes over, and then the node exits."""
        starts = self.host.count_starts()
        self.host.node_signal(signal.SIGSTOP)
        self.start_spare()
        self.host.node_signal(signal.SIGKILL)
        poll(lambda: not self.host.node_pid(), "the node has exited")
        self.expect_down()
        self.assertEqual(self.host.count_starts(), starts)
        self.stop_spare()
        self.expect_down(AWAY_S)
        self.start_spare(from_the_host=False)
        self.assertEqual(self.host.command("unpause")[0], 2)
        self.return_with_one_command()

    def test_a_boot(self) -> None:
        """The host is dead while the spare takes over, so its agent has seen nothing."""
        starts = self.host.count_starts()
        self.host.signal(signal.SIGSTOP)
        self.host.node_signal(signal.SIGKILL)
        self.start_spare()
        self.host.boot()
        self.expect_down()
        self.assertEqual(self.host.count_starts(), starts)
        self.return_with_one_command()

    def test_without_others(self) -> None:
        """The node has to start and catch up before the agent can see anything. The spare stops as
        the host boots, so that a round in which the agent is late costs no stake; its signatures
        are in the last blocks all the same."""
        self.host.conf.write_text(self.host.without_others)
        self.addCleanup(self.host.restart)
        self.addCleanup(self.host.conf.write_text, self.host.with_others)
        in_time = 0
        for _ in range(ROUNDS):
            self.host.signal(signal.SIGSTOP)
            self.host.node_signal(signal.SIGKILL)
            self.start_spare()
            before = json.loads((self.host.tree / STATE).read_text())
            self.stop_spare()
            self.host.boot()
            poll(
                lambda: self.host.find_alarm() and not self.host.node_pid(),
                "the agent stops the node",
                120,
                0.3,
            )
            in_time += int(json.loads((self.host.tree / STATE).read_text())["height"]) <= int(
                before["height"]
            )
            self.assertEqual(self.host.command("unpause")[0], 2)
            self.assertEqual(self.host.command("unpause", "--force")[0], 0)
            self.first = self.height()
            self.signs()
        print(
            f"  in {in_time} of {ROUNDS} rounds the node was stopped before it signed", flush=True
        )


pytestmark = pytest.mark.own_process


def setUpModule():
    peer(test_patches.PatchNet.peer_name)
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
