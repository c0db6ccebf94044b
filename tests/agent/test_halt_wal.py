"""Tests which WAL a node has after a rollback. The devnet's nodes write none, so the tests do. They
need the virtual clock. tests/real/halt_rollback.py shows that a real node then votes."""

import json
import signal
import subprocess
import time

import pytest

from tests.agent.test_before_stop import expect, read_version, start_agent
from tests.runbook.world import World
from tests.support.net import STAGGER, poll

OF_BACKUP, OF_HALT = "older votes", "the votes of the halt"
SILENT = (2, 3)


class Halt:
    """A validator with a patch on trial, whose WAL has changed since its backup."""

    def __init__(self, world: World) -> None:
        self.world, self.home = world, world.net.home_of(0)
        self.wal = self.home / "data/cs.wal/wal"
        self.wal.parent.mkdir(exist_ok=True)
        self.wal.write_text(OF_BACKUP)
        self.agent = start_agent(world, "v2", process__backups=None)
        expect(self.agent, 0, "", "reboot --now --to v2 --wait")
        self.wal.write_text(OF_HALT)
        self.wal.with_suffix(".000").write_text(OF_HALT)

    def begin(self) -> None:
        """Halts the chain, in which the validator then signs a later round."""
        for number in SILENT:
            self.world.net.node("stop", number)
        time.sleep(40)  # until it counts as a halt
        self.sign(3)

    def sign(self, at_round: int) -> None:
        state = {"height": str(self.world.head() + 1), "round": at_round, "step": 2}
        (self.home / "data/priv_validator_state.json").write_text(json.dumps(state))

    def roll_back(self) -> None:
        expect(self.agent, 0, "", "rollback")
        self.agent.asked(
            lambda: read_version(self.world) == "genesis" and self.world.net.pid(0), "it is back"
        )
        assert self.wal.read_text() == OF_BACKUP

    def await_end(self) -> str:
        """Returns the WAL once no other is kept."""
        self.agent.asked(lambda: not list(self.home.glob(".stagger-wal*")), "none is kept")
        return str(self.wal.read_text())


@pytest.fixture(name="halt")
def start_halt():
    with World("cosmos") as world:
        world.devnet(validators=4)
        yield Halt(world)


@pytest.mark.parametrize("killed_at", [None, ".stagger-wal", ".stagger-wal.due"])
def test_the_node_is_restarted_with_the_wal_of_the_halt(halt, killed_at):
    halt.begin()
    halt.roll_back()
    first = halt.world.net.pid(0)
    if killed_at:
        halt.agent.kill()
        (halt.home / ".stagger-wal").rename(halt.home / killed_at)
        halt.agent.start()
    assert halt.await_end() == OF_HALT == halt.wal.with_suffix(".000").read_text()
    halt.agent.asked(lambda: halt.world.net.pid(0) not in (None, 0, first), "it runs again")


@pytest.mark.parametrize("at_round", [0, 4], ids=["is reset", "rises"])
def test_not_after_the_signing_state_has_changed(halt, at_round):
    halt.begin()
    halt.roll_back()
    halt.sign(at_round)
    assert halt.await_end() == OF_BACKUP


def test_not_after_a_restore_by_hand(halt):
    halt.begin()
    halt.roll_back()
    halt.agent.kill()
    if halt.world.net.pid(0):
        halt.world.signal(0, signal.SIGKILL)
    poll(lambda: not halt.world.net.pid(0), "the node is down")
    words = [STAGGER, "backup", "restore", "latest", "--config", halt.agent.conf]
    subprocess.run(words, stdin=subprocess.DEVNULL, check=True)
    assert not list(halt.home.glob(".stagger-wal*")) and halt.wal.read_text() == OF_BACKUP


def test_not_on_a_chain_that_continues(halt):
    expect(halt.agent, 0, "", "rollback --now --wait")
    pid = halt.world.net.pid(0)
    halt.world.net.next_blocks(30, 1)
    assert (halt.await_end(), halt.world.net.pid(0)) == (OF_BACKUP, pid)
