"""Tests what follows a node's exit: in a stop during which the agent is restarted, and after a
crash. They need the virtual clock."""

import itertools
import signal
import time
import unittest
from typing import Any

from tests.runbook.world import World


class Host(unittest.TestCase):
    def prepare_host(self, **more: Any) -> dict[str, Any]:
        self.world = self.enterContext(World("cosmos"))
        self.net = self.world.devnet()
        return self.world.in_its_hands(0, "v2", **more)

    def await_signing(self) -> None:
        since = self.world.head()
        self.world.agents[0].asked(lambda: self.world.signs(since), "the node signs")


class InterruptedStop(Host):
    def patch_and_restart_agent(self, settings: dict[str, Any]) -> None:
        """Restarts the agent once the stop has created the file `stopping`."""
        agent = self.world.ready(0, settings)
        agent.asked(lambda: agent.command("reboot", "--now", "--to", "v2")[0] == 0, "the patch")
        self.world.until((self.net.home / "stopping").exists, "the stop has begun")
        agent.stop()
        agent.start()
        agent.until(lambda status: status["runtime"]["installed"] == "v2", "v2 is installed")
        self.await_signing()

    def test_a_node_that_closes_its_databases_gets_the_patch(self) -> None:
        settings = self.prepare_host(chain__others=None)
        binary, starts = self.world.program_of(0), self.net.home / "starts"
        real = binary.rename(self.net.home / "real")
        binary.write_text(
            f'#!/bin/sh\n[ "$1" = start ] || exec {real} "$@"\necho >>{starts}\ntrap : TERM\n'
            f'{real} "$@" &\nwait\nkill $!\nwait\ntouch {self.net.home}/stopping\nsleep 3\n'
        )
        binary.chmod(0o755)
        self.patch_and_restart_agent(settings)
        self.assertEqual(starts.read_text(), "\n")

    def test_a_node_that_still_signs_gets_an_urgent_patch(self) -> None:
        settings = self.prepare_host()
        self.world.tool("drain", f"touch {self.net.home}/stopping; sleep 3")
        self.patch_and_restart_agent({**settings, "hooks.pre_stop": self.world.tools / "drain"})


class PauseBetweenStarts(Host):
    def kill_node(self) -> float:
        """Returns after how many seconds the node runs again."""
        killed, began = self.net.pid(0), time.monotonic()
        self.world.signal(0, signal.SIGKILL)
        self.world.until(lambda: self.net.pid(0) not in (killed, 0, None), "it is started again")
        return time.monotonic() - began

    def assert_pause_stays_short(self) -> None:
        for _ in range(5):
            self.await_signing()
            time.sleep(3)  # in which the agent sees a block
            self.assertLess(self.kill_node(), 3)

    def test_a_run_that_has_signed_resets_it(self) -> None:
        """The agent cannot reach the node, and so sees none of its blocks."""
        settings = self.prepare_host(process__restart="1s")
        self.world.agent(0, {**settings, "chain.node": "http://127.0.0.1:1"}).start()
        self.assert_pause_stays_short()

    def test_a_run_that_has_followed_the_chain_resets_it(self) -> None:
        """The agent finds no signing state, as with a remote signer."""
        settings = self.prepare_host(process__restart="1s")
        home = self.net.home / "other-home"
        home.mkdir()
        (self.net.home_of(0) / "cosmovisor").rename(home / "cosmovisor")
        self.world.ready(0, {**settings, "process.home": home})
        self.assert_pause_stays_short()

    def test_it_grows_once_the_runs_do_neither(self) -> None:
        settings = self.prepare_host(process__restart="1s")
        self.world.ready(0, settings)
        starts = self.net.home / "starts"
        starts.touch()
        self.world.program_of(0).write_text(
            f'#!/bin/sh\n[ "$1" = start ] && date +%s >>{starts}\nsleep 2\nexit 2\n'
        )
        self.world.signal(0, signal.SIGKILL)
        self.world.until(lambda: len(starts.read_text().split()) >= 4, "it has had four starts")
        times = map(int, starts.read_text().split())
        gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
        self.assertGreaterEqual(gaps[2], gaps[0] + 5, gaps)
