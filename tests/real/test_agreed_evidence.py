"""Checks on real nodes of Cosmos SDK 0.47 without a witness that the old version starts only on
evidence once it is armed for an announced height.

    pytest tests/real/test_agreed_evidence.py

The network has one validator and one node that signs nothing. Both versions are scripts around the
same simd, which list their starts in a file next to the agent's folder.
"""

import os
import re
import signal
from collections.abc import Iterator
from typing import Any

import pytest

from tests.fleet.place import Place, own_world
from tests.real.open import OpenFleet, OpenHost
from tests.real.test_agreed import PATIENCE_S, AgreedHost, AgreedNet, read_plain
from tests.support.net import poll
from tests.support.record import read_record_part

DAY_BLOCKS = 86_400
AHEAD = 60

pytestmark = pytest.mark.own_process


def setup_module() -> None:
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)


class Net(AgreedNet):
    peer_name = "simd-0.47"

    def signers(self) -> tuple[int]:
        return (0,)


class Host(AgreedHost):
    def make_binary(self, folder: Any, version: str) -> None:
        super().make_binary(folder, version)
        script = folder / "simd"
        script.write_text(script.read_text().replace(' starts"', f' starts" >>{self.dir}/starts'))

    def configure(self, settings: dict[str, str]) -> None:
        OpenHost.configure(self, settings)
        if self.number > 0:
            self.conf.write_text(
                self.conf.read_text().replace("[chain]\n", "[chain]\nvalidator = no\n")
            )

    def run(self, *words: str) -> None:
        status, said = self.type(*words)
        assert status == 0, said

    def list_starts(self) -> list[str]:
        return re.findall(r"version (\w+) starts", (self.dir / "starts").read_text())

    def wait_for_status(self, holds: Any, what: str) -> Any:
        return poll(
            lambda: holds(self.talk({"command": "status"})),
            f"agent {self.number}: {what}",
            PATIENCE_S,
            0.5,
        )

    def arm(self, height: int) -> None:
        """The only validator gets no turn, and would otherwise be armed at the last moment."""
        self.make_binary(self.dir / "download", "v2")
        file = str(self.dir / "download/simd")
        self.run("upgrade", "prepare", "--name", "v2", "--height", str(height), "--file", file)
        if self.number == 0:
            self.run("reboot", "--now")
        self.wait_for_status(
            lambda status: (
                (status.get("upgrade") or {}).get("armed") and status["errand"] == "none"
            ),
            "its node is armed",
        )

    def wait_until_node_is_gone(self) -> None:
        poll(lambda: not self.node_pid(), f"node {self.number} is gone", PATIENCE_S, 0.2)

    def wait_for_block(self, height: int) -> None:
        def has_block() -> bool:
            net = self.fleet.net
            if not net.answers(self.number):
                return False
            return (
                int(net.call(self.number, "status")["sync_info"]["latest_block_height"]) >= height
            )

        poll(has_block, f"node {self.number} has block {height}", PATIENCE_S, 0.5)


class Fleet(OpenFleet):
    net_class, host_class = Net, Host


@pytest.fixture
def fleet() -> Iterator[Fleet]:
    with (
        Place(2, cables=False) as place,
        Fleet(place, "1s", [], patience_s=PATIENCE_S) as running,
    ):
        for host in running.hosts:
            host.wait_for_block(5)
            host.wait_for_status(lambda status: status.get("stage") == "running", "it runs")
        yield running


def list_commands(status: dict[str, Any], code: str) -> list[str]:
    return [
        step["command"]
        for concern in status.get("concerns", [])
        if concern["code"] == code and concern["level"] == "critical"
        for step in concern["steps"]
        if "command" in step
    ]


def test_no_block_follows_a_halt_that_no_agent_and_no_log_has_seen(fleet: Fleet) -> None:
    validator, follower = fleet.hosts
    height = fleet.net.height() + AHEAD
    for host in fleet.hosts:
        host.arm(height)
    starts = [host.list_starts() for host in fleet.hosts]
    for host in fleet.hosts:
        host.end()
    validator.wait_until_node_is_gone()
    (validator.agent_dir / "node.log").unlink()
    validator.start()  # its signing state shows the halt
    validator.wait_for_block(height + 3)
    follower.wait_until_node_is_gone()
    (follower.agent_dir / "node.log").unlink()
    follower.start()
    commands = follower.wait_for_status(
        lambda status: list_commands(status, "arming-blocked"), "it pages"
    )
    assert commands == ["stagger upgrade go", "stagger reboot"]
    follower.run("upgrade", "go")
    follower.wait_for_block(height + 3)
    for host, before in zip(fleet.hosts, starts, strict=True):
        assert set(host.list_starts()[len(before) :]) == {"v2"}
        log = read_plain(host.agent_dir / "node.log")
        assert int(re.findall(r"ABCI Replay Blocks .*appHeight=(\d+)", log)[0]) == height


def test_the_nodes_return_after_a_power_cut_a_day_before_the_height(fleet: Fleet) -> None:
    height = fleet.net.height() + DAY_BLOCKS
    for host in fleet.hosts:
        host.arm(height)
        poll(
            lambda host=host: read_record_part(host.agent_dir, "agreed")["last"]["height"],
            "the date of a block is stored",
            PATIENCE_S,
        )
    reached = fleet.net.height()
    for host in fleet.hosts:
        host.end()
        host.node_signal(signal.SIGKILL)
        host.wait_until_node_is_gone()
        (host.agent_dir / "node.log").unlink()
    for host in fleet.hosts:
        host.start()
    for host in fleet.hosts:
        host.wait_for_block(reached + 5)
        assert set(host.list_starts()) == {"v1"}
