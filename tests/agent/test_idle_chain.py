"""Tests a DCL network that makes a block every ten minutes: the devnet's habits, the answer before
a halt, and what agents do between two blocks. They need the virtual clock."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable
from datetime import datetime
from typing import Any

from tests.agent import test_trial_evidence as evidence
from tests.agent.test_trial_evidence import NEW, PLAN
from tests.support.agent_case import Agent
from tests.support.net import STAGGER, ask, poll

REST_S = 600
GOSSIP_PORT = 23900


def wait_long(find: Callable[[], Any], what: str) -> Any:
    return poll(find, what, REST_S + 100, 5)


class Resting(evidence.Case):
    def setUp(self) -> None:
        self.start_network("dcl")
        self.sent = self.net.home / "sent"
        self.sent.touch()
        line = "$STAGGER_NEWS_STATE $STAGGER_NEWS_LEVEL $STAGGER_NEWS_TEXT"
        self.pager: dict[str, str | None] = {
            "notify.command": f"sh -c 'echo \"{line}\" >>{self.sent}'"
        }

    def type_at_node(self, *words: str) -> str:
        return subprocess.check_output([STAGGER, *words, "--node", self.net.urls[1]], text=True)

    def send_as(self, number: int, *words: str) -> None:
        """Sends a transaction, and waits for its two blocks."""
        height, key = self.net.height(1), self.net.home_of(number) / "account.key"
        self.type_at_node("tx", *words, "--chain", "dcl", "--wait", "--key-file", str(key))
        self.net.wait_height(height + 2, 1)


class Habits(Resting):
    def test_the_devnet_rests_as_dcld_does(self) -> None:
        url, program = self.net.urls[1], self.home / "cosmovisor/genesis/bin/node"
        self.assertIn(
            f'create_empty_blocks = false\ncreate_empty_blocks_interval = "{REST_S}s"',
            (self.home / "config/config.toml").read_text(),
        )
        self.others.append(
            subprocess.Popen([program, "start", "--home", self.home], stderr=subprocess.DEVNULL)
        )
        self.net.wait_height(2)
        self.send_as(3, "pause", "--force")
        self.send_as(3, "unpause")
        self.assertEqual(ask(url, "validators", height="6")["total"], "3")
        self.others[-1].terminate()
        rested_at = time.time()
        wait_long(lambda: self.net.height(1) == 7, "the empty block comes")
        self.assertAlmostEqual(time.time() - rested_at, REST_S, delta=10)

        block = ask(url, "block")["block"]
        dated = datetime.fromisoformat(block["header"]["time"]).timestamp()
        self.assertAlmostEqual(dated, rested_at, delta=5)
        commits = (block["last_commit"], ask(url, "commit")["signed_header"]["commit"])
        absent = [sum(not one["signature"] for one in commit["signatures"]) for commit in commits]
        self.assertEqual(absent, [0, 1])
        refused = subprocess.run([program, "pre-upgrade"], capture_output=True, check=False)
        self.assertIn(b"unknown command", refused.stderr)

        time.sleep(120)  # the header is then twelve minutes old, which is no halt
        self.assertFalse(json.loads(self.type_at_node("upgrade", "status", "--json"))["still"])
        self.assertNotIn("no new block", self.type_at_node("chain", "status"))


class Connected(Resting):
    def start_connected_agents(
        self, count: int, settings: dict[str, str] | None = None
    ) -> list[Agent]:
        """The other nodes keep running without an agent."""
        agents: list[Agent] = []
        for number in range(count):
            address = f"tcp://127.0.0.1:{GOSSIP_PORT + number}"
            more = {"gossip.off": None, "gossip.listen": address, "gossip.advertise": address}
            more |= settings or {}
            if agents:
                self.others[number - 1].terminate()
                self.others[number - 1].wait()
                self.home = self.net.home_of(number)
                self.place_version("genesis", evidence.OLD)
                more["gossip.seeds"] = agents[0].command("gossip-key")[1].split()[0]
            agents.append(self.start_agent(more if agents else more | self.pager, number))
        return agents

    def wait_for_answer(self, agent: Agent, answer: str) -> str:
        agent.until(lambda status: (status["outlook"] or {}).get("answer") == answer, answer)
        return str(agent.status()["outlook"]["text"])


class Outlook(Connected):
    def test_the_answer_follows_the_hosts(self) -> None:
        program = self.place_version(f"upgrades/{PLAN}", NEW)
        first, *others = self.start_connected_agents(3)
        self.schedule_upgrade(18, node=3)
        text = self.wait_for_answer(first, "stops")
        self.assertRegex(text, "not ready: validator-[12], validator-[12];.*trustees have to")
        for words in (["status"], ["upgrade", "status"]):
            self.assertIn("will not continue", first.command(*words)[1])
        wait_long(lambda: re.search("critical.*will not continue", self.sent.read_text()), "a page")
        for agent, answer in zip(others, ("unknown", "continues"), strict=True):
            status, said = agent.command("upgrade", "prepare", "--name", PLAN, "--file", program)
            self.assertEqual(status, 0, said)
            self.wait_for_answer(first, answer)
        self.assertEqual(self.net.height(3), 6)  # none of that has needed a block
        first.until(lambda status: not status["concerns"], "the alert ends")

    def test_without_reports_it_is_not_known(self) -> None:
        self.place_version(f"upgrades/{PLAN}", NEW)
        agent = self.start_agent()
        self.schedule_upgrade(18)
        self.assertIn("its gossip is off", self.wait_for_answer(agent, "unknown"))
        self.assertEqual(agent.status()["concerns"], [])
        self.assertRegex(self.type_at_node("upgrade", "status"), "not known.*a node cannot tell")

        agent.stop()  # the answer needs no block after a restart either
        agent.start().runs()
        agent.until(lambda status: status["upgrade"], "it knows the plan")
        self.wait_for_answer(agent, "unknown")


class Turn(Resting):
    def test_a_return_without_other_nodes_says_what_it_waits_for(self) -> None:
        agent = self.start_agent({"chain.others": None, "agent.expected": "1m", **self.pager})
        agent.command("reboot")
        agent.says("the node is in sync; returning to the set")
        time.sleep(REST_S / 2)
        said = agent.command("status")[1]
        wait_long(lambda: agent.status()["state"] == "DONE", "the turn ends")
        self.assertRegex(said, r"(?s)chain\.others.*\nwhen +back in about [56]m")
        self.assertNotRegex(self.sent.read_text(), "critical|warning")
        self.assertIn("a block every 10m while idle", agent.command("status")[1])

    def test_the_latest_block_is_present_only_while_the_node_answers(self) -> None:
        agent = self.start_agent({"chain.others": "none"})
        time.sleep(REST_S / 5)
        pause = {"force": True, "reason": "disk", "dry_run": True}
        self.assertTrue(agent.talk("pause", **pause)["ok"])
        os.kill(self.net.pid(0), signal.SIGSTOP)
        self.addCleanup(os.kill, self.net.pid(0), signal.SIGCONT)
        self.assertEqual(agent.talk("pause", **pause)["code"], "need-unknown")

    def test_a_reset_of_the_signing_state_stops_no_node_that_can_vote(self) -> None:
        agent = self.start_agent()
        wait_long((agent.dir / "signing-state.json").exists, "the agent has a copy")
        time.sleep(REST_S / 5)  # after this, a chain that never rests would count as halted
        blank = {"height": "0", "round": 0, "step": 0}
        (self.home / "data/priv_validator_state.json").write_text(json.dumps(blank))
        before = agent.status()["state"]
        status, said = agent.command("signing-state", "reset")
        self.assertEqual(status, 0, said)
        time.sleep(REST_S / 10)
        self.assertEqual(agent.status()["state"], before, agent.command("explain")[1])

    def test_a_reset_stops_no_node_that_runs_on_the_agents_copy(self) -> None:
        agent = self.start_agent()
        wait_long((agent.dir / "signing-state.json").exists, "the agent has a copy")
        time.sleep(REST_S / 5)
        blank = {"height": "0", "round": 0, "step": 0}
        (self.home / "data/priv_validator_state.json").write_text(json.dumps(blank))
        self.net.node("kill", 0)
        agent.asked(lambda: agent.command("signing-state", "restore")[0] == 0, "it is restored")
        time.sleep(REST_S / 10)
        before = agent.status()["state"], self.net.pid(0)
        status, said = agent.command("signing-state", "reset")
        self.assertEqual(status, 0, said)
        time.sleep(REST_S / 10)
        self.assertEqual((agent.status()["state"], self.net.pid(0)), before, agent.log())
