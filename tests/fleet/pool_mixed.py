"""Tests that agents of the last release and of this tree share one queue on a DCL devnet. They
compute the same draws from blocks with fillers, and each can continue the other's journal.

    STAGGER=build/dev/stagger python3 -m tests.fleet.pool_mixed

Like fork_mixed.py, it builds the release once, and then starts itself on the virtual clock.
"""

from __future__ import annotations

import base64
import json
import os
import subprocess
from typing import Any

from tests.fleet.fleet import Fleet, Host
from tests.fleet.fork_mixed import run_with_release
from tests.fleet.place import Place, own_world
from tests.support.net import STAGGER, Devnet, poll

VALIDATORS = 4
EPOCH_BLOCKS, JOINS_MAX = 3, 8
JOIN, FILLER = b"stagger/join/1", b"stagger/block/1"


class DclDevnet(Devnet):
    def __init__(self, _: str, *words: Any) -> None:
        super().__init__("dcl", *words)


class MixedHost(Host):
    def make(self, versions: list[str]) -> None:
        super().make(versions)
        if self.number % 2:
            self.program = self.fleet.settings["released"]

    def read_status(self) -> dict[str, Any]:
        return dict(self.tell({"command": "status"}))

    def change_program(self, program: str) -> None:
        """Kills the agent, and checks that the other program keeps its journal."""
        self.program = program
        self.restart()
        journal = self.read_status()["journal"]
        assert journal["found"] == "kept", journal
        assert os.path.samefile(f"/proc/{self.process.pid}/exe", program)


class MixedFleet(Fleet):
    net_class, host_class = DclDevnet, MixedHost


def count_transactions(net: Devnet, memo: bytes, first: int = 1) -> int:
    heights = range(first, net.height(1) + 1)
    blocks = (net.call(1, "block", height=str(height))["block"] for height in heights)
    return sum(memo in base64.b64decode(tx) for block in blocks for tx in block["data"]["txs"])


def take_turns(hosts: list[MixedHost]) -> None:
    pids = [host.node_pid() for host in hosts]
    for host in hosts:
        host.tell({"command": "reboot"})
    for host, pid in zip(hosts, pids, strict=True):
        host.wait_done()
        assert host.node_pid() not in (0, pid), f"node {host.number} has not restarted"


def compare_agents(fleet: MixedFleet, first_height: int) -> int:
    """Compares what the agents remember of each draw since that height. Returns how many permits
    those draws have given."""
    permits, head = 0, fleet.net.height()
    for host in fleet.hosts:
        poll(lambda host=host: host.read_status()["head"] == head, f"agent {host.number} follows")
    for epoch in range(first_height // EPOCH_BLOCKS + 1, head // EPOCH_BLOCKS + 1):
        answers = [host.tell({"command": "explain", "epoch": epoch}) for host in fleet.hosts]
        draw = answers[0]["draw"]
        assert draw and all(answer["draw"] == draw for answer in answers), answers
        assert sum(answer["mine"]["permit"] for answer in answers) == draw["permit_count"], answers
        permits += draw["permit_count"]
    return permits


def list_draws(program: str, *options: str) -> list[dict[str, Any]]:
    """Returns every draw of the chain, as this program computes it from the blocks."""
    lines = subprocess.check_output([program, "turns", "--all", "--json", *options]).splitlines()
    return [line for line in map(json.loads, lines) if line["type"] == "epoch"]


def go_back_in_the_queue(fleet: MixedFleet, released: str) -> None:
    """The release takes over while a filler is on its way, and completes the turn."""
    host, log = fleet.hosts[0], fleet.hosts[0].dir / "agent.log"
    pid, mark = host.node_pid(), len(log.read_text())
    host.tell({"command": "reboot"})
    poll(lambda: "changes nothing" in log.read_text()[mark:], "agent 0 sends a filler")
    host.change_program(released)
    host.wait_done()
    assert host.node_pid() not in (0, pid)
    host.change_program(STAGGER)


def play_turns(released: str) -> None:
    own_world()
    with (
        Place(VALIDATORS, cables=False) as place,
        MixedFleet(place, "1s", [], released=released) as fleet,
    ):
        net, hosts = fleet.net, fleet.hosts
        take_turns(hosts[:1])
        first = net.height()
        take_turns(hosts)
        assert compare_agents(fleet, first) >= VALIDATORS

        # A release that took fillers for joins would drop this validator from the queue.
        first = net.height()
        while sum(count_transactions(net, memo, first) for memo in (JOIN, FILLER)) <= JOINS_MAX:
            take_turns(hosts[2:3])
        assert count_transactions(net, FILLER, first) > 0
        assert compare_agents(fleet, first) == count_transactions(net, JOIN, first)

        go_back_in_the_queue(fleet, released)
        ours, theirs = (
            list_draws(program, "--config", hosts[0].conf) for program in (STAGGER, released)
        )
        assert ours == theirs
        assert len(ours) == net.height() // EPOCH_BLOCKS - 1
        fleet.quiet()
        fleet.replay()
        print(f"{len(ours)} equal draws, with {count_transactions(net, FILLER)} fillers")


if __name__ == "__main__":
    run_with_release("tests.fleet.pool_mixed", play_turns)
