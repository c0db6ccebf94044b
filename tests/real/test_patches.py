"""The main job on real nodes: seven validators of Cosmos SDK 0.50, and next to one of them the
agent as `stagger setup --yes` leaves it, with its own node as the only RPC. A good patch stays.
Three real binaries with a fault (peers/simd-0.50/faulty) are each undone, and the validator signs
again without jail and without a person. Every turn is a real draw.

    pytest tests/real/test_patches.py
"""

import json
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

from tests.fleet.place import own_world
from tests.real import test_trial
from tests.real.open import FIRST_DRAW
from tests.real.peers import peer
from tests.support.net import STAGGER, poll

TRIAL_S = 300


class PatchNet(test_trial.TrialNet):
    window = 300


class PatchHost(test_trial.TrialHost):
    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        if self.number == 0:
            shutil.copy(
                self.fleet.net.program if version == "v1" else peer("simd-faulty"), folder / "simd"
            )

    def configure(self, _: dict[str, str]) -> None:
        """Starts the node by hand and runs `stagger setup --yes` next to it, with little more than
        the paths."""
        if self.number > 0:
            return
        (self.tree / "cosmovisor/current").symlink_to("genesis")
        words = [str(self.tree / "cosmovisor/current/bin/simd"), "start", "--home", str(self.tree)]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
            poll(lambda: self.version(), "the node answers", self.fleet.patience_s, 0.2)
            self.conf.unlink()
            said = subprocess.run(
                [
                    STAGGER,
                    "setup",
                    "--yes",
                    "--config",
                    str(self.conf),
                    "--dir",
                    str(self.agent_dir),
                    "--node-home",
                    str(self.tree),
                    "--user",
                    "root",
                ],
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                check=False,
            )
            node.send_signal(signal.SIGTERM)
        assert said.returncode == 0, said.stdout
        settings = [
            line for line in self.conf.read_text().splitlines() if line and not line.startswith("#")
        ]
        print("\n".join(settings), flush=True)
        assert not any(line.startswith(("others", "signs_on", "trial")) for line in settings)

    def ask_status(self) -> dict[str, Any]:
        status: dict[str, Any] = self.talk({"command": "status"})
        return status


class PatchFleet(test_trial.TrialFleet):
    net_class, host_class = PatchNet, PatchHost


class Patches(test_trial.Judged):
    fleet_class = PatchFleet
    versions = ("good", "wrong-hash", "signs-a-third", "rewrites")
    young = FIRST_DRAW
    host: PatchHost

    def install(self, version: str) -> None:
        """Requests a turn to this version, and waits until it is installed."""

        def is_accepted() -> bool:
            return self.host.command("reboot", "--to", version, "--expected", "20s")[0] == 0

        poll(is_accepted, "the agent takes the request", self.fleet.patience_s, 20)
        poll(
            lambda: self.host.installed() == version,
            f"{version} is installed in its turn",
            self.fleet.patience_s,
            0.1,
        )
        self.first, self.begin = self.height(), time.monotonic()

    def expect_undone(self, version: str, cause: str) -> None:
        """Installs a faulty version, and checks that it is rolled back with a failure that matches
        `cause`."""
        self.install(version)
        poll(
            lambda: self.host.installed() == self.previous,
            "the previous version returns",
            TRIAL_S,
            0.1,
        )
        print(f"  undone after {time.monotonic() - self.begin:.0f} s", flush=True)
        self.signs()
        status = self.host.ask_status()
        print(f"  {json.dumps(status['failure'])}", flush=True)
        self.assertRegex(status["failure"], cause)
        self.assertEqual(self.host.installed(), self.previous)

    def test_a_good_patch_stays(self) -> None:
        self.install("good")
        poll(lambda: self.host.ask_status()["trial"], "status shows the trial", TRIAL_S, 0.5)
        poll(lambda: self.host.ask_status()["trial"] is None, "the trial ends", 3 * TRIAL_S, 2)
        self.assertGreaterEqual(time.monotonic() - self.begin, TRIAL_S)
        self.signs()
        self.assertEqual(self.host.installed(), "good")

    def test_a_wrong_app_hash(self) -> None:
        self.expect_undone("wrong-hash", "AppHash|app hash")

    def test_a_third_of_the_blocks(self) -> None:
        self.expect_undone("signs-a-third", "signed only|its budget was")

    def test_a_rewritten_app_toml(self) -> None:
        before = (self.host.tree / "config/app.toml").read_text()
        self.expect_undone("rewrites", "pruning|a fault of this version")
        self.assertEqual((self.host.tree / "config/app.toml").read_text(), before)


pytestmark = pytest.mark.own_process


def setUpModule():
    peer(PatchNet.peer_name)
    peer("simd-faulty")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
