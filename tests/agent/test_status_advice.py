"""Tests that `stagger status` reports whatever keeps a validator from signing, and that its first
advice, run as printed, fixes it.
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

from tests.support import chain_model
from tests.support.agent_case import CLEAN, Agent, Proxy
from tests.support.chain_model import Ledger, Node
from tests.support.net import PATIENCE_S, STAGGER, Devnet, poll
from tests.support.rpc_server import RpcError, whole

BLOCKS = ("--block-time", "300ms", "--timeout-propose", "300ms")
PORT = 18200


class WayOut(unittest.TestCase):
    def concern(self, agent: Agent, *parts: str) -> dict:
        """Waits until the text of the agent's first concern contains all `parts`, and returns that
        concern."""

        def has_concern(status: dict) -> bool:
            return bool(status["concerns"]) and all(
                part in status["concerns"][0]["text"] for part in parts
            )

        return agent.until(has_concern, f"its first concern says {parts}")["concerns"][0]

    def type(self, agent: Agent, line: str) -> str:
        """Runs a printed command with the agent's configuration as the default, asserts success,
        and returns its output."""
        env = {
            **CLEAN,
            "STAGGER_CONFIG": str(agent.conf),
            "PATH": f"{Path(STAGGER).parent}:{os.environ['PATH']}",
        }
        done = subprocess.run(
            shlex.split(line),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=env,
            text=True,
            timeout=PATIENCE_S,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def test_the_network_begins_again(self) -> None:
        """A network restarts at block 1 with the same chain id and keys. That needs no command and
        raises no alarm."""
        net = self.enterContext(Devnet("kira", 4, *BLOCKS, "--seed", "7", "--base-port", str(PORT)))
        agent = self.enterContext(Agent(net, 0))
        agent.start().runs()
        net.wait_height(30)
        net.stop()
        shutil.rmtree(net.dir)
        net.start(*net.options)
        agent.says("the network has restarted")
        status = agent.until(
            lambda s: s.get("signing") and s["head"] < 30, "it signs on the new chain"
        )
        self.assertEqual(status["concerns"], [])
        self.assertFalse([line for line in agent.lines() if "fork" in line])

    def test_an_agent_starts_while_another_validator_is_silent(self) -> None:
        """The other validator has not signed for longer than the agent's view reaches back."""
        net = self.enterContext(Devnet("kira", 4, *BLOCKS, "--base-port", str(PORT + 300)))
        agent = self.enterContext(Agent(net, 0))
        agent.start().runs()
        net.node("kill", 3)
        net.next_blocks(50)
        agent.stop()
        agent.start().runs()

    def test_a_new_consensus_key(self) -> None:
        """The node signs with a different key. The old one is still in the set, so it might be the
        wrong node."""
        net = self.enterContext(Devnet("cosmos", 4, *BLOCKS, "--base-port", str(PORT + 100)))
        with Proxy(net.urls[0]) as node:
            agent = self.enterContext(
                Agent(
                    net,
                    0,
                    {
                        "chain.node": node.here,
                        "chain.others": net.urls[2],
                        "account.key_file": None,
                    },
                )
            )
            agent.start().runs()
            self.assertEqual(self.refusal(agent), "nothing")
            node.url = net.urls[1]
            concern = self.concern(agent, net.address(1), "if the validator has a new key")
            self.type(agent, concern["remedy"])
            agent.until(
                lambda s: (s["address"] or "").upper() == net.address(1),
                "it is the agent of the new key",
            )
            agent.runs()

    def refusal(self, agent: Agent) -> str:
        """Returns the code with which the agent answers `forget`."""
        return agent.talk("forget")["code"]


class OnTrial(unittest.TestCase):
    def test_the_previous_version_returns_with_its_data(self) -> None:
        """The new version has changed the data and signs, and is then cancelled."""
        net = self.enterContext(
            Devnet(
                "kira",
                4,
                "--block-time",
                "500ms",
                "--min-validators",
                "2",
                "--base-port",
                str(PORT + 400),
            )
        )
        home = net.home_of(0)
        for folder, line in (
            ("genesis", f'[ "$1" != start ] || [ ! -e {home}/data/new ] || exit 1'),
            ("upgrades/new", f'[ "$1" != start ] || touch {home}/data/new'),
        ):
            program = home / "cosmovisor" / folder / "bin" / "node"
            program.parent.mkdir(parents=True)
            net.hand("program", str(program))
            program.write_text(program.read_text().replace("\nexec ", f"\n{line}\nexec ", 1))
        net.node("stop", 0)
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "charter.block_time": "500ms",
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.on_stop": "stop",
                },
            )
        )
        agent.start().runs()
        agent.command("reboot", "--to", "new", "--wait")
        self.assertEqual(
            agent.command("cancel")[0], 2, "it signs, so its data are not given up unasked"
        )
        self.assertEqual(agent.command("cancel", "--restore")[0], 0)
        agent.until(
            lambda status: (
                status.get("signing")
                and status["runtime"]["installed"] == "genesis"
                and status["state"] == "DONE"
            ),
            "the previous version signs",
        )
        self.assertFalse((home / "data/new").exists())
        self.assertEqual(agent.command("cancel")[0], 2, "nothing is left to cancel")
        agent.stop()

    def test_a_patch_for_a_crashing_node_becomes_the_previous_version(self) -> None:
        """It is still on trial when a further version fails. The version before it would only crash
        again."""
        net = self.enterContext(
            Devnet(
                "cosmos",
                4,
                *BLOCKS,
                "--signed-blocks-window",
                "10000",
                "--base-port",
                str(PORT + 500),
            )
        )
        home, bad = net.home_of(0), "v0.4.14-no-start"
        for folder, words in (
            ("genesis", ()),
            ("upgrades/patch", ()),
            (f"upgrades/{bad}", ("--software", bad)),
        ):
            program = home / "cosmovisor" / folder / "bin" / "node"
            program.parent.mkdir(parents=True)
            net.hand("program", str(program), *words)
        program = home / "cosmovisor/genesis/bin/node"
        program.write_text(
            program.read_text().replace(
                "\nexec ", f'\n[ "$1" != start ] || [ ! -e {home}/panics ] || exit 2\nexec ', 1
            )
        )
        net.node("stop", 0)
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "charter.block_time": None,
                    "account.key_file": None,
                    "runtime.driver": "process",
                    "runtime.signs_on": "yes",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.restart": "200ms",
                    "process.on_stop": "stop",
                },
            )
        )
        agent.start().until(lambda status: status.get("signing"), "it signs")
        (home / "panics").touch()
        os.kill(poll(lambda: net.pid(0), "the node runs"), signal.SIGKILL)
        poll(
            lambda: agent.log().count("ended with status 2") >= 3, "the node crashes at each start"
        )
        self.assertEqual(agent.command("reboot", "--to", "patch", "--wait")[0], 0)
        self.assertEqual(agent.status()["trial"]["previous"], "genesis")
        # the agent judges the node's health once a second, and with these blocks a turn can come
        # sooner
        net.next_blocks(10)
        agent.command("reboot", "--to", bad)
        agent.says("restoring the previous version")
        status = agent.until(
            lambda status: status["runtime"]["installed"] != bad, "a version has returned"
        )
        self.assertEqual(status["runtime"]["installed"], "patch")
        agent.until(
            lambda status: status.get("signing") and status["state"] == "DONE", "the patch signs"
        )
        agent.stop()

    def test_the_budget_is_waived_for_one_turn(self) -> None:
        """A further version has a budget again, though the one before it is still on trial."""
        net = self.enterContext(
            Devnet(
                "cosmos",
                4,
                *BLOCKS,
                "--signed-blocks-window",
                "10000",
                "--base-port",
                str(PORT + 600),
            )
        )
        home = net.home_of(0)
        for folder in ("genesis", "upgrades/v2", "upgrades/v3"):
            program = home / "cosmovisor" / folder / "bin" / "node"
            program.parent.mkdir(parents=True)
            net.hand("program", str(program))
        net.node("stop", 0)
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "charter.block_time": None,
                    "account.key_file": None,
                    "runtime.driver": "process",
                    "runtime.signs_on": "yes",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.on_stop": "stop",
                },
            )
        )
        agent.start().until(lambda status: status.get("signing"), "it signs")
        self.assertEqual(agent.command("reboot", "--to", "v2", "--no-budget", "--wait")[0], 0)
        self.assertIsNone(agent.status()["trial"]["budget"])
        self.assertEqual(agent.command("reboot", "--to", "v3", "--wait")[0], 0)
        self.assertGreater(agent.status()["trial"]["budget"], 0)
        agent.stop()

    def test_it_signs_nothing_and_blocks_are_fast(self) -> None:
        """Each time it should propose, no block comes for six times as long as usual. That is no
        halt of the chain."""
        net = self.enterContext(
            Devnet(
                "kira",
                4,
                "--block-time",
                "500ms",
                "--min-validators",
                "2",
                "--base-port",
                str(PORT + 200),
            )
        )
        home, bad = net.home_of(0), "v0.4.14-no-blocks"
        for folder, words in (("genesis", ()), (f"upgrades/{bad}", ("--software", bad))):
            program = home / "cosmovisor" / folder / "bin" / "node"
            program.parent.mkdir(parents=True)
            net.hand("program", str(program), *words)
        net.node("stop", 0)
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "charter.block_time": "500ms",
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.backups": "0",
                    "process.on_stop": "stop",
                    "limits.trial": "10s",
                },
            )
        )
        agent.start().runs()
        agent.command("reboot", "--to", bad)
        agent.says("the validator signs nothing with it")
        agent.until(
            lambda status: status.get("signing") and status["runtime"]["installed"] == "genesis",
            "the previous version signs",
        )
        agent.stop()


def serve_headers(node: Node) -> Node:
    """Lets the node answer `blockchain` too, with which an agent reads a longer past."""

    def list_headers(params: dict) -> dict:
        highest = min(whole(params, "maxHeight", node.head), node.head)
        lowest = max(whole(params, "minHeight", 1), highest - 19)
        blocks = [node.block({"height": str(height)}) for height in range(highest, lowest - 1, -1)]
        metas = [
            {
                "block_id": block["block_id"],
                "block_size": "1000",
                "header": block["block"]["header"],
                "num_txs": "0",
            }
            for block in blocks
        ]
        return {"last_height": str(node.head), "block_metas": metas}

    node.server.routes["blockchain"] = list_headers
    return node


class Jailed(unittest.TestCase):
    """The agent starts after the chain has already removed its validator from the set."""

    def shown(self, standing: str, *parts: str) -> str:
        """Starts an agent for a validator that is JAILED, UNBONDED or BONDED, waits until `status`
        prints all `parts`, and returns that output."""
        ledger = Ledger("dcl", validators=4)
        ledger.slashing = {
            "window": 1000,
            "share": 5 * 10**17,
            "missed": 501,
            "until": 1_900_000_000,
            "prefix": "osmo",
            "program": "osmosisd",
        }
        ledger.validators[2].status, ledger.validators[2].member = standing, False
        for _ in range(4):
            ledger.produce()
        return self.show_status(ledger, *parts)

    def show_status(self, ledger: Ledger, *parts: str) -> str:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with serve_headers(Node(ledger, 2)).server as server, (folder / "log").open("wb") as log:
            conf = folder / "agent.conf"
            conf.write_text(
                f"[chain]\nkind = cosmos\nnode = {server.url}\n[agent]\ndir = {folder / 'agent'}\n"
                "[gossip]\noff = yes\n"
            )
            agent = subprocess.Popen(
                [STAGGER, "run", "--config", conf],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=CLEAN,
            )

            def status() -> str:
                said = subprocess.run(
                    [STAGGER, "status", "--config", conf],
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.DEVNULL,
                    text=True,
                    check=False,
                    env=CLEAN,
                ).stdout
                return said if all(part in said for part in parts) else ""

            try:
                said = poll(status, f"status says {parts}", again_s=0.2)
                words = [STAGGER, "status", "--json", "--config", conf]
                answer = subprocess.run(words, capture_output=True, check=False, env=CLEAN).stdout
                self.concerns = json.loads(answer)["concerns"]
                return said
            finally:
                agent.terminate()
                agent.wait()

    def test_jailed(self) -> None:
        said = self.shown(
            "JAILED",
            "jailed until 2030-03-17T17:46:40",
            "osmosisd tx slashing unjail --chain-id test-1 --from KEY --gas-prices PRICE",
            "shows it in the set",
        )
        self.assertNotIn("account.key", said)
        self.assertIn("CRITICAL", said)

    def test_votes_for_nil_bring_jail_no_closer(self) -> None:
        # the last block is new
        self.enterContext(
            mock.patch.object(chain_model, "BASE_S", int(time.time()) - 41 * chain_model.BLOCK_S)
        )
        ledger = Ledger("dcl", validators=4)
        ledger.slashing = {
            "window": 100,
            "share": 9 * 10**17,
            "missed": 0,
            "until": 0,
            "prefix": "osmo",
            "program": "osmosisd",
        }
        ledger.votes_for_nil = lambda height, consensus: (
            consensus == ledger.validators[2].consensus and height % 3 == 0
        )
        for _ in range(40):
            ledger.produce()
        said = self.show_status(ledger, "block 41")
        self.assertNotIn("it has missed", said)
        self.assertNotIn("no new blocks", said)

    def test_a_node_that_is_starting(self) -> None:
        """A starting node reports blocks before it reports its validator. That is no reason to look
        for a different node."""
        ledger = Ledger("dcl", validators=4)
        for _ in range(4):
            ledger.produce()
        node, folder, begun = (
            Node(ledger, 2),
            Path(self.enterContext(tempfile.TemporaryDirectory())),
            [],
        )

        def status(params: dict, usual: Callable[[dict], dict]) -> dict:
            begun.append(params)
            if len(begun) < 3:
                raise RpcError("the node is starting")
            return usual(params)

        conf, log, verdicts = folder / "agent.conf", folder / "log", []

        def query(params: dict, usual: Callable[[dict], dict]) -> dict:
            """Looks at the agent while it has the node's key, and waits for further answers."""
            if len(begun) >= 3 and "reading blocks" not in log.read_text():
                words = [STAGGER, "status", "--json", "--config", conf]
                done = subprocess.run(words, capture_output=True, text=True, env=CLEAN, check=False)
                verdicts.append(done.stdout)
            return usual(params)

        node.hooks |= {"status": status, "abci_query": query}
        with node.server as server:
            conf.write_text(
                f"[chain]\nkind = cosmos\nnode = {server.url}\n[agent]\ndir = {folder / 'agent'}\n"
                "[gossip]\noff = yes\n"
            )
            with log.open("wb") as out:
                agent = subprocess.Popen(
                    [STAGGER, "run", "--config", conf],
                    stdin=subprocess.DEVNULL,
                    stdout=out,
                    stderr=out,
                    env=CLEAN,
                )
            try:
                poll(lambda: "until it has reported which validator" in log.read_text(), "it waits")
                poll(lambda: "started without a journal" in log.read_text(), "it is ready", 30)
            finally:
                agent.terminate()
                agent.wait()
            self.assertNotIn("signs for no validator", log.read_text())
            self.assertIn('"concerns"', "".join(verdicts))
            self.assertNotIn('"out-of-set"', "".join(verdicts))

    def test_too_little_stake(self) -> None:
        said = self.shown("UNBONDED", "others have more stake")
        self.assertRegex(said, r"(?s)^verdict +CRITICAL.*others have more stake")
        self.assertRegex(
            said,
            "(?s)tx staking delegate osmovaloper1.* --gas-prices PRICE.*shows code: 0: "
            "`osmosisd query tx HASH`",
        )

    def test_bonded_outside_the_consensus_set(self) -> None:
        said = self.shown("BONDED", "others have more stake")
        self.assertNotRegex(said, "(?m)^(verdict|critical|warning) .*(in|of) the set")
        levels = [one["level"] for one in self.concerns if "more stake" in one["text"]]
        self.assertEqual(levels, ["info"])
