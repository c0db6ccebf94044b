"""Tests a network of one validator: an upgrade to a new version, a rollback from one that does not
start, and what `stagger upgrade` reports, with and without an agent.

    pytest tests/agent/test_upgrade_single_validator.py
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import http.server
import json
import os
import random
import re
import signal
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path
from typing import Any, Self

import pytest

from tests.fleet.place import Place, own_world
from tests.support.agent_case import FAKETIME, Agent, clock_of
from tests.support.net import GONE, STAGGER, Devnet, ask, poll
from tests.support.spare import STATE

OLD, GOOD, BAD = "v0.4.13", "v0.4.14", "v0.4.15-no-start"
AHEAD_S = 45  # the vote takes 10 s, and the agent checks the plan every 30 s
PATIENCE_S = 200


class Command:
    """A stagger command that runs in the background, with its output in a file."""

    def __init__(self, *words: str) -> None:
        self.words = [STAGGER, *words]

    def __enter__(self) -> Self:
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-said-")
        self.said = Path(self.folder.name, "said")
        with self.said.open("w") as said:
            self.process = subprocess.Popen(
                self.words, stdin=subprocess.DEVNULL, stdout=said, stderr=said, cwd=self.folder.name
            )
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()
        self.folder.cleanup()

    def told(self, word: str) -> str:
        """Waits until the output contains `word`, and returns all output. Fails if the command
        exits first."""

        def has_printed_word() -> bool:
            assert self.process.poll() is None, f"it has ended: {self.said.read_text()}"
            return word in self.said.read_text()

        try:
            poll(has_printed_word, f"it says {word}", PATIENCE_S, 0.2)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.said.read_text()}") from None
        return self.said.read_text()

    def ended(self) -> tuple[int, str]:
        """Waits until the command exits, and returns its exit status and output."""
        return self.process.wait(PATIENCE_S), self.said.read_text()


def make_upgrade_run_command(agent: Agent, *words: str) -> Command:
    return Command("upgrade", "run", "--config", str(agent.conf), *words)


class Upgraded(unittest.TestCase):
    """Base class: a devnet in which each home has the old binary and both new ones, as an operator
    would install them."""

    count = 1

    def setUp(self) -> None:
        self.net = Devnet(
            "kira",
            self.count,
            "--block-time",
            "200ms",
            "--proposal-time",
            "10s",
            "--enactment-time",
            "1s",
            "--external-nodes",
            "--chain-id",
            "alone-1",
        )
        self.enterContext(self.net)
        self.agents = [self.agent_of(number) for number in range(self.count)]
        self.agent, self.home = self.agents[0], self.net.dir / "node" / "0"

    def agent_of(self, number: int) -> Agent:
        """Installs the binaries in this node's home, and returns its agent, not yet started."""
        home = self.net.dir / "node" / str(number)
        for place, software in (
            ("genesis", OLD),
            (f"upgrades/{GOOD}", GOOD),
            (f"upgrades/{BAD}", BAD),
        ):
            folder = home / "cosmovisor" / place / "bin"
            folder.mkdir(parents=True)
            subprocess.run(
                [
                    STAGGER,
                    "devnet",
                    "program",
                    str(folder / "node"),
                    "--dir",
                    str(self.net.dir),
                    "--software",
                    software,
                ],
                check=True,
                stdout=subprocess.DEVNULL,
            )
        return self.enterContext(
            Agent(
                self.net,
                number,
                {
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.restart": "200ms",
                    "upgrade.mode": "auto",
                    "limits.window_margin": "1s",
                },
            )
        )

    def seen(self) -> tuple[str, int]:
        """Returns the first node's chain id and height, or ("", 0) while it is down."""
        try:
            status = ask(self.net.urls[0], "status")
        except GONE:
            return "", 0
        return status["node_info"]["network"], int(status["sync_info"]["latest_block_height"])

    def is_mempool_closed(self) -> bool:
        return "\nsize = 0" in (self.home / "config/config.toml").read_text()

    def tx(self, agent: Agent, *words: str) -> None:
        status, said = agent.command("tx", *words, "--wait", "--chain-id", self.seen()[0])
        self.assertEqual(status, 0, said)

    def propose(
        self,
        name: str,
        number: int,
        chain_id: str,
        url: str = "https://example.org/sekaid",
        digest: str = "ab" * 32,
        more: tuple[str, ...] = (),
    ) -> int:
        """Submits a plan in KIP_65's format with a wrong old_chain_id, lets all vote yes, and
        returns its halt time."""
        when, file = int(time.time()) + AHEAD_S, self.net.dir / "proposal.json"
        file.write_text(
            json.dumps(
                {
                    "resources": [
                        {
                            "id": "infra",
                            "git": "https://example.org/infra.zip",
                            "checkout": "v1",
                            "checksum": "cd" * 32,
                        },
                        {"id": "chain", "git": url, "checkout": name, "checksum": digest},
                    ],
                    "min_halt_time": when,
                    "old_chain_id": "a-slip-1",
                    "new_chain_id": chain_id,
                    "rollback_checksum": "ef" * 32,
                    "max_enrolment_duration": 600,
                    "memo": "why",
                }
            )
        )
        self.tx(self.agent, "submit-upgrade", "--file", str(file), *more)
        for agent in self.agents:
            self.tx(agent, "vote", "--proposal", str(number), "--option", "yes")
        return when

    def wait_on(self, chain_id: str, height: int) -> None:
        """Waits until the first node has reached this height on this chain."""
        try:
            poll(
                lambda: self.seen()[0] == chain_id and self.seen()[1] >= height,
                f"block {height} of {chain_id}",
                PATIENCE_S,
                0.1,
            )
        except AssertionError as error:
            raise AssertionError(f"{error}; its agent: {self.agent.tail()}") from None

    def wait_running(self, chain_id: str) -> None:
        def is_running_on_chain() -> bool:
            status = self.agent.status()
            return status["stage"] == "running" and status["chain_id"] == chain_id

        poll(is_running_on_chain, f"the agent runs on {chain_id}", PATIENCE_S, 0.2)

    def refused(self, why: str) -> None:
        """Asserts that `upgrade give-up` is refused with this reason."""
        status, said = self.agent.command("upgrade", "give-up")
        self.assertEqual((status, why in said), (2, True), said)

    def history(self, *words: str) -> list[dict[str, Any]]:
        status, said = self.agent.command("upgrade", "history", "--json", *words)
        self.assertEqual(status, 0, said)
        upgrades: list[dict[str, Any]] = json.loads(said)["upgrades"]
        return upgrades


class QuietFileHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass


class Alone(Upgraded):
    def serve_instead(self, name: str) -> tuple[str, str]:
        """Moves a version's binary to an HTTP server, and returns its URL and checksum. In its
        place goes the binary of an earlier plan with the same name."""
        folder = self.net.home / "release"
        folder.mkdir()
        place = self.home / "cosmovisor" / "upgrades" / name / "bin" / "node"
        place.rename(folder / "new")
        (folder / "old").write_text("#!/bin/sh\necho old\n")
        server = self.enterContext(
            http.server.ThreadingHTTPServer(
                ("127.0.0.1", 0), functools.partial(QuietFileHandler, directory=str(folder))
            )
        )
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        digests = {
            which: hashlib.sha256((folder / which).read_bytes()).hexdigest()
            for which in ("old", "new")
        }
        url = f"http://127.0.0.1:{server.server_port}"
        subprocess.run(
            [
                STAGGER,
                "upgrade",
                "prepare",
                "--process-home",
                str(self.home),
                "--process-name",
                "node",
                "--name",
                name,
                "--url",
                f"{url}/old",
                "--checksum",
                f"sha256:{digests['old']}",
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        self.assertIn("echo old", place.read_text())
        return f"{url}/new", digests["new"]

    def test_there_and_back(self) -> None:
        self.agent.start()
        self.agent.runs()
        onlooker = self.enterContext(
            Command("upgrade", "status", "--watch", "--node", self.net.urls[0])
        )
        self.refused("no upgrade that halts the chain")
        self.propose(GOOD, 1, "alone-2", *self.serve_instead(GOOD))
        poll(
            lambda: "the chain continues" in self.agent.command("upgrade", "give-up")[1],
            "the agent has the plan",
            PATIENCE_S,
            0.2,
        )
        self.wait_on("alone-2", 3)
        status, said = self.agent.command("upgrade", "status")
        self.assertIn("nothing is final before block 61", said)
        self.assertNotRegex(said, r"(?m)^ *waits ", "the blocks have come")
        self.wait_on("alone-2", 61)
        told = onlooker.told("trial")
        for words in (
            "no upgrade is scheduled",
            f"upgrade {GOOD} comes at",
            "new chain  alone-2",
            "1 YES, 0 missing",
            f"{GOOD} can be rolled back until block 61",
        ):
            self.assertIn(words, told)
        self.wait_running("alone-2")
        poll(lambda: not self.agent.status()["upgrade"], "the node is reopened", PATIENCE_S, 0.2)
        poll(
            lambda: "submit-upgrade --back" in self.agent.command("upgrade", "give-up")[1],
            "the chain has told that no plan is left",
            30,
            0.2,
        )
        self.refused("no upgrade that halts the chain")
        self.agent.stop()
        with make_upgrade_run_command(self.agent) as idle:
            status, said = idle.ended()
        self.assertEqual(status, 2, said)
        self.assertIn(f"No upgrade is scheduled. The latest was {GOOD}: pass", said)
        self.propose(BAD, 2, "alone-3")
        poll(
            lambda: json.loads(
                self.agent.command("upgrade", "status", "--json", "--node", self.net.urls[0])[1]
            )["upgrade"],
            "it is scheduled",
            PATIENCE_S,
            0.2,
        )
        with make_upgrade_run_command(self.agent) as foreground:
            status, said = foreground.ended()
        self.assertEqual(status, 4, said)
        self.assertIn(f"The network continues with {GOOD}", said)
        onlooker.told("no node answers")  # while the program ended at each start
        first, second = self.history()
        self.assertEqual(
            (first["name"], first["from"], first["verdict"], first["reason"], first["runs"]),
            (GOOD, OLD, "pass", None, GOOD),
        )
        self.assertEqual(
            (second["name"], second["from"], second["verdict"], second["runs"]),
            (BAD, GOOD, "fail", GOOD),
        )
        self.assertIn("exited", second["reason"])
        self.assertEqual(
            (
                first["before"],
                second["before"]["name"],
                second["before"]["resources"][1]["version"],
            ),
            (None, GOOD, GOOD),
        )
        self.assertEqual([upgrade["attempts"] for upgrade in (first, second)], [1, 2])
        self.assertIn(
            f"\n{OLD} ---------> {GOOD} (PASS) ---------> {BAD} (FAIL) ---------> {GOOD}\n",
            self.agent.command("upgrade", "history")[1],
        )
        # a new agent; the chain and its genesis know of both
        (self.agent.dir / "upgrades.json").unlink()
        self.assertEqual(
            [
                (upgrade["source"], upgrade["verdict"], upgrade["time"])
                for upgrade in self.history("--process-home", str(self.home))
            ],
            [("chain", "pass", first["time"]), ("genesis", "fail", second["time"])],
        )

    def test_no_backup_before_a_turn(self) -> None:
        """That no backup is possible is reported as soon as the plan exists, before the operator
        confirms it."""
        self.agent.write(upgrade__mode="ask")
        self.agent.start()
        self.agent.runs()
        elsewhere = self.home / "data/linked"
        elsewhere.symlink_to("/var")
        self.propose(GOOD, 1, "alone-1", more=("--instate", "--skip-handler"))

        def needs(status: dict[str, Any]) -> str:
            return str((status["upgrade"] or {}).get("needs"))

        self.agent.until(lambda status: "there could be no backup" in needs(status), "it is said")
        elsewhere.unlink()
        self.agent.until(lambda status: status["upgrade"] and needs(status) == "None", "it is over")
        poll(
            lambda: self.history()[0]["reason"] == "this node has not installed it",
            "its time has come",
            PATIENCE_S,
            0.5,
        )
        self.assertIsNone(self.history()[0]["verdict"])
        self.agent.stop()
        current = self.home / "cosmovisor" / "current"
        current.unlink()
        current.symlink_to(f"upgrades/{GOOD}")
        self.agent.start()
        poll(
            lambda: self.history()[0]["verdict"] == "pass",
            "it was installed by hand",
            PATIENCE_S,
            0.5,
        )

    def test_ended_again_and_again(self) -> None:
        """The upgrade completes if the command is restarted, wherever Ctrl-C interrupted it."""
        chance = random.Random(7)
        self.agent.start()
        poll(lambda: self.seen()[1] > 2, "the chain makes blocks", PATIENCE_S, 0.2)
        when = self.propose(GOOD, 1, "alone-2")
        self.agent.stop()
        hit, status = 0, 4
        while status == 4 and hit < 100:
            with make_upgrade_run_command(self.agent) as foreground:
                if time.time() > when - 2:  # until then it has nothing to lose
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        foreground.process.wait(chance.uniform(0.2, 4) + hit / 3)
                    foreground.process.send_signal(signal.SIGINT)
                    hit += 1
                else:
                    foreground.told("This host is ready")
                    time.sleep(max(0, when - time.time()))
                    foreground.process.send_signal(signal.SIGINT)
                status, said = foreground.ended()
        self.assertIn(status, (0, 2), said)  # 2: it was over when it was started
        self.assertGreater(hit, 2)
        self.assertEqual(
            [(upgrade["verdict"], upgrade["attempts"]) for upgrade in self.history()], [("pass", 1)]
        )
        poll(lambda: self.seen()[0] == "alone-2", "the node answers")
        self.assertFalse(self.is_mempool_closed())

    def test_the_command_reopens_the_mempool_that_it_has_closed(self) -> None:
        self.agent.start()
        poll(lambda: self.seen()[1] > 2, "the chain makes blocks", PATIENCE_S, 0.2)
        self.propose(GOOD, 1, "alone-2")
        self.agent.stop()
        with make_upgrade_run_command(self.agent) as foreground:
            foreground.told("The chain makes blocks")
            self.assertTrue(self.is_mempool_closed())
            foreground.process.send_signal(signal.SIGINT)
            status, said = foreground.ended()
        self.assertEqual((status, "[mempool]" in said), (4, True), said)
        with make_upgrade_run_command(self.agent) as foreground:
            status, said = foreground.ended()
        self.assertEqual((status, self.is_mempool_closed()), (0, False), said)
        poll(lambda: self.seen()[0], "the node answers")
        self.tx(
            self.agent,
            "submit-upgrade",
            "--name",
            "later",
            "--instate",
            "--upgrade-time",
            "4000000000",
        )


class Clock(Upgraded):
    @unittest.skipUnless(FAKETIME, "no libfaketime here (Debian's package faketime)")
    def test_clock_behind(self) -> None:
        """The host's clock is late, but the blocks show that the plan's time has come."""
        # the devnet's nodes are part of the chain's clock
        for program in self.home.glob("cosmovisor/**/bin/node"):
            program.write_text(program.read_text().replace("\n", "\nunset LD_PRELOAD\n", 1))
        clock = self.agent.place / "clock"
        clock.write_text("-1800\n")
        self.agent.env = clock_of(clock)
        self.agent.start()
        self.agent.runs()
        self.propose(GOOD, 1, "alone-2")
        self.wait_on("alone-2", 3)


class WithoutGossip(Upgraded):
    """Two operators who have no agent, and compare their genesis by themselves."""

    count = 2

    def test_in_the_foreground(self) -> None:
        for agent in self.agents:
            agent.start()  # somebody has to start the nodes
        poll(lambda: self.seen()[1] > 2, "the chain makes blocks", PATIENCE_S, 0.2)
        self.propose(GOOD, 1, "alone-2")
        poll(
            lambda: json.loads(
                self.agent.command("upgrade", "status", "--json", "--node", self.net.urls[0])[1]
            )["upgrade"],
            "it is scheduled",
            PATIENCE_S,
            0.2,
        )
        for agent in self.agents:
            agent.stop()
        first, second = (
            self.enterContext(make_upgrade_run_command(agent)) for agent in self.agents
        )
        digests = {
            re.search(
                r"The SHA-256 of this node's genesis is (\w+)", one.told("in a second terminal")
            )[1]
            for one in (first, second)
        }
        self.assertEqual(len(digests), 1)
        self.assertEqual(self.seen()[0], "", "it was started without a word")
        second.process.send_signal(signal.SIGINT)
        status, said = second.ended()
        self.assertEqual(status, 4, said)
        self.assertIn("Interrupted", said)
        with make_upgrade_run_command(self.agents[1], "--digest", "ab" * 32) as wrong:
            wrong.told("is NOT the one in --digest")
        again = self.enterContext(
            make_upgrade_run_command(self.agents[1], "--digest", "0x" + digests.pop().lower())
        )
        again.told("This node's genesis is the one in --digest")
        status, said = self.agent.command("upgrade", "trust")
        self.assertEqual(status, 0, said)
        for one in (first, again):
            status, said = one.ended()
            self.assertEqual(status, 0, said)
            self.assertIn(f"{GOOD} is running, and is final", said)
        poll(lambda: self.seen()[0] == "alone-2", "the node answers")
        self.assertFalse(self.is_mempool_closed())


class OnTrial(Upgraded):
    count = 4

    def test_a_copy_that_is_not_final_is_not_put_back(self) -> None:
        """The node may have signed more than the copy says, and the network can still return to
        those heights."""
        self.agent.write(chain__others=self.net.urls[1])
        for agent in self.agents:
            agent.start()
        self.agent.runs()
        self.propose(GOOD, 1, "alone-1", more=("--instate",))
        poll(
            lambda: "it can be rolled back" in self.agent.tail(),
            "the new version makes blocks",
            PATIENCE_S,
            0.1,
        )
        self.net.next_blocks(10)
        node = self.net.pid(0)
        os.kill(node, signal.SIGSTOP)
        (self.home / STATE).write_text('{"height": "0", "round": 0, "step": 0}')
        os.kill(node, signal.SIGKILL)
        poll(
            lambda: "its signing state is lower" in self.agent.tail(),
            "the start is refused",
            PATIENCE_S,
            0.2,
        )
        self.net.next_blocks(24, 1)
        self.assertEqual(self.net.pid(0), 0, self.agent.tail())


class ByHeight(Upgraded):
    """A chain of DCL, whose plan names a height."""

    count = 2

    def setUp(self) -> None:
        self.net = Devnet(
            "dcl",
            self.count,
            "--block-time",
            "200ms",
            "--empty-blocks",
            "200ms",
            "--external-nodes",
        )
        self.enterContext(self.net)
        self.agents = [self.agent_of(number) for number in range(self.count)]
        self.agent, self.home = self.agents[0], self.net.home / "0"

    def agent_of(self, number: int) -> Agent:
        home = self.net.home / str(number)
        for place, software in (("genesis", "v1"), ("upgrades/v2", "v2")):
            program = home / "cosmovisor" / place / "bin" / "node"
            program.parent.mkdir(parents=True)
            program.write_text(
                f'#!/bin/sh\n[ "$1" = version ] && echo {software} && exit\n'
                '[ "$1" = pre-upgrade ] && exit\n'
                f'exec "{STAGGER}" devnet node run {number} --dir "{self.net.dir}" '
                f'--software {software} --home "{home}"\n'
            )
            program.chmod(0o755)
        return self.enterContext(
            Agent(
                self.net,
                number,
                {
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.restart": "200ms",
                },
            )
        )

    def test_in_the_foreground(self) -> None:
        for agent in self.agents:
            agent.start()
        poll(lambda: self.seen()[1] > 2, "the chain makes blocks", PATIENCE_S, 0.2)
        height = self.seen()[1] + 150
        self.tx(
            self.agents[0],
            "submit-upgrade",
            "--name",
            "v2",
            "--height",
            str(height),
            "--info",
            "{}",
        )
        self.tx(self.agents[1], "approve-upgrade", "--name", "v2")
        for agent in self.agents:
            agent.stop()
        for one in [self.enterContext(make_upgrade_run_command(agent)) for agent in self.agents]:
            status, said = one.ended()
            self.assertEqual(status, 0, said)
            self.assertIn("v2 is running, and is final", said)
        self.assertEqual(
            [
                (upgrade["name"], upgrade["height"], upgrade["verdict"])
                for upgrade in self.history()
            ],
            [("v2", height, "pass")],
        )


pytestmark = pytest.mark.own_process


def setUpModule():
    own_world()  # no node outlives the test
    unittest.enterModuleContext(Place(1, cables=False))
