"""Tests trials on one of four real Cosmos SDK 0.50 validators whose agent sees little: it reaches
the node through a proxy, knows neither its home nor another node, and runs it by commands. A bad
patch must be undone before jail, and the proxy's own failures must not undo a good one.

    pytest tests/real/test_trial_proxy.py

The proxy is a stand-in that answers as nginx does. test_trial.py has the chain and the versions.
"""

import subprocess
import time

import pytest

from tests.fleet.place import own_world
from tests.real import test_trial
from tests.real.peers import peer
from tests.support.gateway import Gateway

# It keeps the node alive as a unit with Restart=always does, and notes each call.
SUPERVISOR = """#!/bin/sh
cd "$(dirname "$0")" || exit
echo "$1" >>calls
case $1 in
start) [ -e pid ] || { setsid "$0" loop >>node.log 2>&1 </dev/null & echo $! >pid; } ;;
loop) while :; do cosmovisor/current/bin/simd start --home "$PWD"; sleep 1; done ;;
stop) [ ! -e pid ] || { kill -KILL "-$(cat pid)"; rm pid; sleep 1; } ;;
reinit) cp -PT cosmovisor/current before; ln -sfn "upgrades/$STAGGER_TURN_TARGET" cosmovisor/current ;;
restore) cp -PT --remove-destination before cosmovisor/current ;;
esac
"""


class ProxiedHost(test_trial.TrialHost):
    gateway: Gateway | None = None

    def configure(self, _: dict[str, str]) -> None:
        if self.number != 0:
            return
        self.gateway = Gateway(self.fleet.url(0)).__enter__()
        script = self.tree / "supervisor"
        script.write_text(SUPERVISOR)
        script.chmod(0o700)
        if not (self.tree / "cosmovisor/current").exists():
            (self.tree / "cosmovisor/current").symlink_to("genesis")
        self.conf.write_text(
            f"[chain]\nkind = cosmos\nnode = {self.gateway.url}\n"
            f"[agent]\ndir = {self.agent_dir}\nlog = debug\nexpected = 10s\n"
            "[process]\nbackups = 0\n"
            "[runtime]\ndriver = command\n[limits]\nretry = 1s\n[command]\n"
            + "".join(
                f"{step} = {script} {step}\n" for step in ("stop", "start", "reinit", "restore")
            )
        )
        subprocess.run([script, "start"], check=True)

    def end(self) -> None:
        super().end()
        if self.gateway:
            subprocess.run([self.tree / "supervisor", "stop"], check=False)
            self.gateway.__exit__()


class ProxiedFleet(test_trial.TrialFleet):
    host_class = ProxiedHost


class BehindProxy(test_trial.Judged):
    fleet_class = ProxiedFleet
    versions = ("crashes", "hangs", "patch")
    validators, young = 4, 110
    host: ProxiedHost

    def install(self, version: str) -> int:
        """A quarter of the power gets no turn, so it goes without one."""
        return self.host.command("reboot", "--now", "--to", version, "--wait")[0]

    def assert_is_undone(self, version: str) -> None:
        self.assertNotEqual(self.install(version), 0)
        self.signs()
        self.assertTrue((self.host.tree / f"data/of_{version}").exists())
        self.assertEqual(self.host.installed(), self.previous)

    def test_a_patch_that_crashes_is_undone(self) -> None:
        self.assert_is_undone("crashes")

    def test_a_patch_that_hangs_is_undone(self) -> None:
        self.assert_is_undone("hangs")

    def test_the_proxy_undoes_no_good_patch(self) -> None:
        self.assertEqual(self.install("patch"), 0)
        gateway, calls = self.host.gateway, self.host.tree / "calls"
        assert gateway
        calls.write_text("")
        for status in (504, 504, 504, 503):
            self.fleet.net.next_blocks(3, 1)
            gateway.status = status
            time.sleep(3)  # the length of the failure
            gateway.status = 0
        self.fleet.net.next_blocks(10, 1)
        self.assertEqual((self.host.installed(), calls.read_text()), ("patch", ""))


pytestmark = pytest.mark.own_process


def setUpModule():
    peer(test_trial.TrialNet.peer_name)
    own_world()
