"""OK is earned on real nodes: seven validators of Cosmos SDK 0.50, and next to one of them the
agent as `stagger setup --yes` leaves it. A disk that is full for a while, and a node without peers,
are critical in time and with the right cause.

    pytest tests/real/test_alarm.py

The disk is a tmpfs, so the test needs namespaces of its own.
"""

import os
import shlex
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

import pytest

from tests.fleet.place import INSIDE, own_world
from tests.real import test_patches, test_trial
from tests.real.cable import Cable
from tests.real.network import HOST, P2P_PORT, set_values
from tests.real.peers import peer
from tests.support.net import poll

ALARM_S = 90
FULL_S = 45
CHECK_CRITICAL = 2  # the exit status of `status --check`


class AlarmNet(test_patches.PatchNet):
    window = 1000
    cable: Cable

    def configure_node(self, number: int) -> None:
        """The first node dials no one, and is reached only through the cable."""
        super().configure_node(number)
        if number == 0:
            port = self.base_port + P2P_PORT
            self.cable = Cable(port, port + self.count)
            set_values(
                self.home_of(0) / "config/config.toml",
                {
                    ("p2p", "laddr"): f'"tcp://{HOST}:{port + self.count}"',
                    ("p2p", "persistent_peers"): '""',
                },
            )


class AlarmHost(test_patches.PatchHost):
    def configure(self, options: dict[str, str]) -> None:
        """Gives the first node's data a disk of their own."""
        if self.number == 0:
            state = self.tree / "data/priv_validator_state.json"
            text = state.read_text()
            subprocess.run(
                ["mount", "-t", "tmpfs", "-o", "size=400m", "data", str(state.parent)], check=True
            )
            state.write_text(text)
        super().configure(options)


class AlarmFleet(test_patches.PatchFleet):
    net_class, host_class = AlarmNet, AlarmHost


def keep_disk_full(file: Path, seconds: float) -> None:
    """Takes all room on the file's disk for so long, including what others free meanwhile."""
    end = time.monotonic() + seconds
    with file.open("wb", buffering=0) as filler:
        while time.monotonic() < end:
            try:
                filler.write(bytes(1 << 20))
            except OSError:
                time.sleep(0.05)
    file.unlink()


class Alarm(test_trial.Judged):
    fleet_class = AlarmFleet
    versions = ()
    host: AlarmHost

    @classmethod
    def tearDownClass(cls) -> None:
        subprocess.run(["umount", "--lazy", str(cls.host.tree / "data")], check=True)

    def setUp(self) -> None:
        self.window, self.first = (
            self.fleet.net.window,
            poll(self.height, "the other nodes are back"),
        )
        self.signs()
        self.wait_until_calm()
        self.first, self.begin = self.height(), time.monotonic()

    def list_critical(self) -> list[dict[str, Any]]:
        return [
            concern
            for concern in self.host.ask_status()["concerns"]
            if concern["level"] == "critical"
        ]

    def wait_until_calm(self) -> None:
        poll(
            lambda: (
                self.host.ask_status()["evidence"]["code"] == "recent" and not self.list_critical()
            ),
            "nothing is critical",
            ALARM_S,
            1,
        )

    def expect_alarm(self, cause: str) -> None:
        """Waits for a critical concern with these words, within ALARM_S of the test's start."""
        poll(
            lambda: any(cause in concern["text"] for concern in self.list_critical()),
            f"the alarm says '{cause}'",
            self.begin + ALARM_S - time.monotonic(),
            0.5,
        )
        print(f"  critical after {time.monotonic() - self.begin:.0f} s", flush=True)
        self.assertEqual(self.host.command("status", "--check")[0], CHECK_CRITICAL)

    def test_a_disk_that_was_full(self) -> None:
        filling = threading.Thread(
            target=keep_disk_full, args=(self.host.tree / "data/filler", FULL_S)
        )
        filling.start()
        try:
            self.expect_alarm("its node's disk")
        finally:
            filling.join()
        self.expect_alarm("has room again")
        program, *words = shlex.split(self.list_critical()[0]["remedy"].removeprefix("sudo "))
        self.assertEqual(program, "stagger")
        self.assertEqual(
            self.host.command(*words[: words.index("--config")] if "--config" in words else words)[
                0
            ],
            0,
        )
        self.first = self.height()
        self.signs()
        self.wait_until_calm()

    def test_a_node_without_peers(self) -> None:
        self.fleet.net.cable.is_plugged = False
        try:
            self.expect_alarm("it has 0 peers")
            status = self.host.ask_status()
            self.assertEqual(status["node"]["peers"], 0)
            self.assertNotEqual(status["evidence"]["code"], "halt")
            self.assertNotRegex(status["headline"], "stopped for everyone")
        finally:
            self.fleet.net.cable.is_plugged = True
        self.first = self.height()
        self.signs()
        self.wait_until_calm()


pytestmark = pytest.mark.own_process


def setUpModule():
    peer(AlarmNet.peer_name)
    own_world(("unshare", "ip", "mount"))
    if not os.environ.get(INSIDE):
        pytest.skip("a disk of its own needs namespaces")
    os.environ.pop("STAGGER_CONFIG", None)
