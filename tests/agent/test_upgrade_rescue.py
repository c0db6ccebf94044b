"""Tests the two ways out of a bad version on KIRA: a plan that returns to the previous one, and a
fixed binary for a fork that makes no block.

    pytest tests/agent/test_upgrade_rescue.py
"""

from __future__ import annotations

import functools
import hashlib
import http.server
import itertools
import json
import os
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path

from tests.agent import test_upgrade_single_validator as alone
from tests.support.agent_case import Agent
from tests.support.net import STAGGER, ask, poll
from tests.support.spare import STATE

FIRST, SECOND, FIX = "v0.4.13.5", alone.GOOD, "v0.4.14.1"
ROLLING_S = 150  # for the vote, and four turns
GOSSIP_PORT = 27750

pytestmark = alone.pytestmark
setUpModule = alone.setUpModule


class Rescue(alone.Upgraded):
    def setUp(self) -> None:
        super().setUp()
        self.proposals = itertools.count(1)

    def find_home(self, agent: Agent) -> Path:
        return Path(agent.settings["process.home"])

    def write_binary(self, agent: Agent, software: str) -> Path:
        file = agent.place / software
        subprocess.run(
            [
                STAGGER,
                "devnet",
                "program",
                str(file),
                "--dir",
                str(self.net.dir),
                "--software",
                software,
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        return file

    def publish(self, software: str) -> str:
        """Serves a binary of this software, and returns the plan's option for it."""
        file = self.write_binary(self.agent, software)
        handler = functools.partial(alone.QuietFileHandler, directory=str(file.parent))
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return (
            f"--resource=sekai,http://127.0.0.1:{server.server_port}/{software},{software},"
            f"{hashlib.sha256(file.read_bytes()).hexdigest()}"
        )

    def prepare(self, agent: Agent, name: str, software: str) -> None:
        """Gives the agent a binary of this software for the upgrade `name`."""
        status, said = agent.command(
            "upgrade", "prepare", "--name", name, "--file", str(self.write_binary(agent, software))
        )
        self.assertEqual(status, 0, said)

    def schedule(self, *words: str, ahead_s: int = alone.AHEAD_S) -> None:
        self.tx(
            self.agent, "submit-upgrade", "--upgrade-time", str(int(time.time()) + ahead_s), *words
        )
        number = next(self.proposals)
        for agent in self.agents:
            self.tx(agent, "vote", "--proposal", str(number), "--option", "yes")

    def wait_for_verdict(self, count: int) -> tuple[str, str, str]:
        """Waits until that many upgrades are over. Returns the last one's kind and verdict, and the
        version that the node reports."""

        def is_over() -> bool:
            status, file = self.agent.status(), self.agent.dir / "upgrades.json"
            upgrades = json.loads(file.read_text())["upgrades"] if file.exists() else []
            return (
                len(upgrades) == count
                and upgrades[-1].get("ended")
                and status["stage"] == "running"
                and not status["upgrade"]
            )

        try:
            poll(is_over, f"upgrade {count} is over", alone.PATIENCE_S, 1)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.agent.tail()}") from None
        last = self.history()[-1]
        return (
            last["kind"],
            last["verdict"],
            ask(self.net.urls[0], "abci_info")["response"]["version"],
        )

    def wait_for_state(self, agent: Agent, state: str) -> None:
        poll(
            lambda: (agent.status().get("upgrade") or {}).get("state") == state,
            f"the upgrade is in {state}",
            alone.PATIENCE_S,
            0.5,
        )

    def retry_with_fix(self, agent: Agent) -> str:
        self.prepare(agent, SECOND, FIX)
        status, said = agent.command("upgrade", "retry")
        self.assertEqual(status, 0, said)
        return said

    def connect_agents(self) -> None:
        for number, agent in enumerate(self.agents):
            address = f"tcp://127.0.0.1:{GOSSIP_PORT + number}"
            agent.dir.mkdir(mode=0o700)
            agent.write(gossip__off=None, gossip__listen=address, gossip__advertise=address)
        seed = self.agent.command("gossip-key")[1].split()[0]
        for agent in self.agents[1:]:
            agent.write(gossip__seeds=seed)

    def read_genesis(self, agent: Agent) -> str:
        return (self.find_home(agent) / "config/genesis.json").read_text()


class Back(Rescue):
    def test_after_each_kind_of_upgrade(self) -> None:
        self.agent.start()
        self.agent.runs()
        self.schedule(self.publish(FIRST), "--new-chain-id", "alone-2")
        self.assertEqual(self.wait_for_verdict(1), ("fork", "pass", FIRST))
        self.schedule("--name", SECOND, "--instate")
        self.assertEqual(self.wait_for_verdict(2), ("switch", "pass", SECOND))

        # the running version has its handler, and does not halt
        self.schedule("--name", FIRST, "--instate")
        self.assertEqual(self.wait_for_verdict(3), ("switch", "fail", SECOND))
        self.assertEqual(
            self.history("--dir", str(self.agent.place / "none"))[-1]["verdict"], "unknown"
        )

        shutil.rmtree(self.home / "cosmovisor/upgrades" / FIRST)
        self.schedule("--back")
        self.assertEqual(self.wait_for_verdict(4), ("fork", "pass", FIRST))
        self.assertEqual(
            (self.seen()[0], self.agent.command("status", "--check")[0]), ("alone-2", 0)
        )
        self.schedule("--back")
        self.assertEqual(self.wait_for_verdict(5), ("fork", "pass", SECOND))

        history = self.agent.dir / "upgrades.json"  # as if this agent had missed the latest upgrade
        history.write_text(json.dumps({"version": 1, "upgrades": self.history()[:-1]}))
        status, said = self.agent.command("tx", "submit-upgrade", "--back", "--dry-run")
        self.assertEqual(
            (status, f"no plan shows which version ran before {SECOND}" in said), (1, True), said
        )

    def test_a_switch_by_hand_passes(self) -> None:
        """The operator replaces the binary in its folder, so only the node's own answer shows the
        new version."""
        self.agent.write(upgrade__mode="off")
        self.agent.start()
        self.agent.runs()
        self.schedule("--name", SECOND, "--instate")
        time.sleep(alone.AHEAD_S + 5)
        (self.home / f"cosmovisor/upgrades/{SECOND}/bin/node").replace(
            self.home / "cosmovisor/genesis/bin/node"
        )
        os.kill(self.net.pid(0), signal.SIGKILL)
        self.assertEqual(self.wait_for_verdict(1), ("switch", "pass", SECOND))


class BackInTurns(Rescue):
    count = 4

    def test_after_a_rolling_upgrade(self) -> None:
        for agent in self.agents:
            agent.start()
        self.agent.runs()
        rolling = ("--instate", "--skip-handler")
        for count, (version, *words) in enumerate(
            (
                (FIRST, self.publish(FIRST), *rolling),
                (SECOND, "--name", SECOND, *rolling),
                (FIRST, "--back"),
            ),
            1,
        ):
            self.schedule(*words, ahead_s=ROLLING_S)
            self.assertEqual(self.wait_for_verdict(count), ("rolling", "pass", version))


class Signed(Rescue):
    def test_the_genesis_stays_and_the_network_returns(self) -> None:
        self.agent.start()
        self.agent.runs()
        self.prepare(self.agent, SECOND, f"{SECOND}-no-blocks")
        self.schedule("--name", SECOND, "--new-chain-id", "alone-1")
        self.wait_for_state(self.agent, "LAUNCHED")
        poll(lambda: self.seen()[0], "the new version answers", alone.PATIENCE_S, 0.5)
        (self.home / STATE).write_text(
            json.dumps(
                {"height": str(self.agent.status()["upgrade"]["first"]), "round": 0, "step": 2}
            )
        )
        self.assertIn("this validator has signed in this attempt", self.retry_with_fix(self.agent))
        poll(
            lambda: self.agent.log().count(f"current is {SECOND}") == 2,
            "the fix is installed",
            alone.PATIENCE_S,
            0.5,
        )
        self.assertNotIn(FIX, self.read_genesis(self.agent))
        self.assertEqual(self.agent.command("upgrade", "give-up")[0], 0)
        self.assertEqual(self.wait_for_verdict(1), ("fork", "fail", alone.OLD))


class Fixed(Rescue):
    count = 4

    def test_hosts_get_the_fix_at_different_times(self) -> None:
        """One host has it before it builds the genesis, and one only when the chain makes
        blocks."""
        first, second, late, early = self.agents
        self.connect_agents()
        for agent in self.agents:
            self.prepare(agent, SECOND, FIX if agent is early else f"{SECOND}-no-blocks")
            agent.start()
        self.agent.runs()
        self.schedule("--name", SECOND, "--new-chain-id", "alone-2")
        for agent in (first, second, late):
            self.wait_for_state(agent, "LAUNCHED")
        time.sleep(10)
        self.assertEqual(early.status()["upgrade"]["state"], "AGREEING")
        agreed, before = self.read_genesis(first), first.status()["upgrade"]
        for agent in (first, second):
            self.assertNotIn("keeps its version", self.retry_with_fix(agent))
        second.kill()
        second.start()
        self.wait_on("alone-2", 3)
        now = first.status()["upgrade"]
        self.assertEqual((now["genesis"], now["attempt"]), (before["genesis"], 0))
        digest = hashlib.sha256(self.read_genesis(first).encode()).hexdigest().upper()
        self.assertEqual(now["genesis_sha256"], digest)
        self.assertIn(digest, first.command("upgrade", "status")[1])
        self.assertNotEqual(now["sha256"], before["sha256"])
        self.assertEqual(self.read_genesis(late), agreed)
        self.retry_with_fix(late)
        self.assertEqual(self.wait_for_verdict(1), ("fork", "pass", FIX))
        self.assertEqual(self.history()[0]["fix"], FIX)
        for agent in self.agents:
            self.assertEqual(
                json.loads(self.read_genesis(agent))["app_state"]["upgrade"]["version"], FIX
            )
            poll(lambda one=agent: one.status().get("signing"), "it signs", alone.PATIENCE_S, 1)
        self.assertEqual(self.read_genesis(late), self.read_genesis(early))
