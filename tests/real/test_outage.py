"""Outages, freezes and stuck sources on seven real nodes of Cosmos SDK 0.50. Next to a spare that
signs, the agent ends its node within ten blocks. Without a spare, it never takes the node for a
second signer.

    pytest -s tests/real/test_outage.py

The guard is no fence, so a round can end in conflicting votes. This chain includes no evidence, so
that the next round still has its validator, and the test counts those rounds.
"""

import os
import random
import signal
import time
from collections.abc import Callable
from typing import Any

import pytest

from tests.fleet.place import own_world
from tests.real import test_spare
from tests.real.cable import Cable
from tests.real.network import HOST, P2P_PORT, set_values
from tests.real.peers import peer
from tests.real.test_spare import PATIENCE_S
from tests.support.net import poll

ROUNDS = int(os.environ.get("STAGGER_SPARE_ROUNDS", "10"))
NOTICED_BLOCKS = 10
STUCK = 6  # the validator whose cable is pulled, so that its RPC is a stuck source
BEHIND_CABLE = 10  # how far above its usual port a node listens


class OutageNet(test_spare.SpareNet):
    cables: dict[int, Cable]

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        super().change_genesis(state, genesis)
        genesis["consensus"]["params"]["evidence"]["max_bytes"] = "0"

    def configure_node(self, number: int) -> None:
        """Two nodes dial no one, and are reached only through their cables."""
        super().configure_node(number)
        if number in (0, STUCK):
            port = self.base_port + P2P_PORT + number
            self.cables = getattr(self, "cables", {}) | {number: Cable(port, port + BEHIND_CABLE)}
            set_values(
                self.home_of(number) / "config/config.toml",
                {
                    ("p2p", "laddr"): f'"tcp://{HOST}:{port + BEHIND_CABLE}"',
                    ("p2p", "persistent_peers"): '""',
                },
            )


class OutageFleet(test_spare.SpareFleet):
    net_class = OutageNet


class Outage(test_spare.SpareCase):
    fleet_class = OutageFleet
    rpc_cable: Cable

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.rpc_cable = Cable(cls.fleet.rpc_port(1) + BEHIND_CABLE, cls.fleet.rpc_port(1))

    def use_other(self, port: int | None) -> None:
        """Restarts the agent with this port as chain.others, or with none."""
        self.host.conf.write_text(
            self.host.with_others.replace(self.fleet.url(1), f"http://{HOST}:{port}")
            if port
            else self.host.without_others
        )
        self.host.restart()
        poll(
            lambda: self.host.ask_status()["stage"] == "running",
            "the agent follows the chain",
            PATIENCE_S,
            0.3,
        )

    def plug(self, is_plugged: bool) -> None:
        self.fleet.net.cables[0].is_plugged = self.rpc_cable.is_plugged = is_plugged

    def await_blocks(self, count: int) -> None:
        until = self.height() + count
        poll(lambda: self.height() >= until, "blocks pass", PATIENCE_S, 0.2)

    def count_conflicts(self) -> int:
        return int(self.fleet.net.log(1).count("verified new evidence"))

    def play_rounds(self, name: str, take_over: Callable[[], None]) -> None:
        """`take_over` leaves the spare signing, and the host back at work."""
        blocks, conflicts = [], 0
        for _ in range(ROUNDS):
            known = self.count_conflicts()
            take_over()
            since = self.height()
            poll(
                lambda: self.host.find_alarm() and not self.host.node_pid(),
                "the agent ends the node",
                PATIENCE_S,
                0.1,
            )
            blocks.append(self.height() - since)
            self.assertEqual(self.host.command("status", "--check")[0], 2)
            self.stop_spare()
            self.await_blocks(3)
            conflicts += self.count_conflicts() > known
            self.assertEqual(self.host.command("unpause", "--force", "--wait")[0], 0)
            self.first = self.height()
            self.signs()
        in_time = sum(count <= NOTICED_BLOCKS for count in blocks)
        print(
            f"  {name}: {in_time} of {ROUNDS} rounds within {NOTICED_BLOCKS} blocks {blocks}, "
            f"{conflicts} with conflicting votes",
            flush=True,
        )
        self.assertEqual(in_time, ROUNDS)

    def test_an_outage_heals_next_to_a_spare(self) -> None:
        def take_over() -> None:
            self.plug(False)
            self.await_blocks(5)
            self.start_spare()
            self.plug(True)

        self.use_other(self.fleet.rpc_port(1) + BEHIND_CABLE)
        self.play_rounds("an outage heals", take_over)

    def test_a_boot_with_only_a_stuck_source(self) -> None:
        def take_over() -> None:
            self.host.signal(signal.SIGSTOP)
            self.host.node_signal(signal.SIGKILL)
            self.start_spare()
            self.host.boot()
            poll(
                self.host.node_pid,
                "the agent has waited for a current source, and starts the node",
                PATIENCE_S,
                0.1,
            )

        self.use_other(self.fleet.rpc_port(STUCK))
        self.fleet.net.cables[STUCK].is_plugged = False
        self.addCleanup(setattr, self.fleet.net.cables[STUCK], "is_plugged", True)
        self.await_blocks(30)
        self.play_rounds("a boot with a stuck source", take_over)

    def suffer(self, accident: str, blocks: int) -> None:
        if accident == "outage":
            self.plug(False)
        if accident in ("frozen host", "boot"):
            self.host.signal(signal.SIGSTOP)
        if accident != "outage":
            self.host.node_signal(signal.SIGSTOP if "frozen" in accident else signal.SIGKILL)
        self.await_blocks(blocks)
        self.plug(True)
        self.host.node_signal(signal.SIGCONT)
        self.host.signal(signal.SIGCONT)
        if accident == "boot":
            self.host.boot()

    def test_no_node_is_a_second_signer_without_a_spare(self) -> None:
        chance, log = random.Random(1), self.host.dir / "agent.log"
        known = len(log.read_text(errors="replace"))
        for port in (self.fleet.rpc_port(1) + BEHIND_CABLE, None):
            self.use_other(port)
            for accident in ("outage", "frozen node", "frozen host", "crash", "boot") * 2:
                time.sleep(chance.random())  # so that it comes in any step of a round
                self.suffer(accident, chance.choice((3, 8, 20)))
                self.first = self.height()
                self.signs()
                self.assertNotRegex(
                    log.read_text(errors="replace")[known:], "elsewhere|a different host", accident
                )


pytestmark = pytest.mark.own_process


def setUpModule() -> None:
    peer(OutageNet.peer_name)
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
