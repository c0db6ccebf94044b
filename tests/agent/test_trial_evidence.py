"""Tests turns, trials and upgrades where the next block is no evidence: on an idle chain, on a new
one, after a standstill, and with a shared signer. They need the virtual clock, on which a sleep
only lets the time pass in which nothing may happen."""

from __future__ import annotations

import json
import signal
import subprocess
import time
import unittest
from pathlib import Path

from tests.support.agent_case import Agent
from tests.support.net import STAGGER, Devnet, poll
from tests.support.wire import Account, trustee

OLD, NEW, PLAN = "1.5.2", "1.6.0", "v1.6.0"


class Case(unittest.TestCase):
    block_time = "1s"
    validators = 4

    def start_network(self, chain: str, *options: str) -> None:
        """Starts the validators. The first one's node is left to its agent."""
        self.net = self.enterContext(
            Devnet(
                chain,
                self.validators,
                "--block-time",
                self.block_time,
                "--timeout-propose",
                "1s",
                "--external-nodes",
                *options,
            )
        )
        self.home = self.net.home_of(0)
        self.others: list[subprocess.Popen[bytes]] = []
        self.addCleanup(self.stop_others)
        self.start_others(self.place_version("genesis", OLD))

    def place_version(self, folder: str, software: str) -> Path:
        program: Path = self.home / "cosmovisor" / folder / "bin/node"
        program.parent.mkdir(parents=True)
        self.net.hand("program", str(program), "--software", software)
        return program

    def start_others(self, program: Path) -> None:
        self.others = [
            subprocess.Popen(
                [program, "start", "--home", self.net.home_of(number)],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            for number in range(1, self.validators)
        ]

    def stop_others(self) -> None:
        for node in self.others:
            node.terminate()
            node.wait()

    def start_agent(self, more: dict[str, str | None] | None = None, number: int = 0) -> Agent:
        without_account = {"account.key_file": None} if self.net.chain == "cosmos" else {}
        others = self.net.urls[number + 1 : number + 3]
        agent: Agent = self.enterContext(
            Agent(
                self.net,
                number,
                {
                    "chain.id": None,
                    "chain.others": ", ".join(others),
                    "limits.retry": None,
                    "charter.block_time": None,
                    "runtime.driver": "process",
                    "process.home": self.home,
                    "process.name": "node",
                    "process.args": f"start --home {self.home}",
                    "process.on_stop": "stop",
                    **without_account,
                    **(more or {}),
                },
            )
        )
        agent.start().runs()
        return agent

    def schedule_upgrade(self, blocks: int, node: int = 1) -> int:
        """Each of the two votes makes two blocks."""
        poll(lambda: self.net.height(1) >= 2, "the chain has made its first blocks")
        height: int = self.net.height(1) + blocks
        votes = (("propose-upgrade", "--height", str(height)), ("approve-upgrade",))
        for number, words in enumerate(votes, 1):
            subprocess.run(
                [
                    STAGGER,
                    "tx",
                    *words,
                    "--name",
                    PLAN,
                    "--chain",
                    "dcl",
                    "--wait",
                    "--node",
                    self.net.urls[node],
                    "--key-file",
                    self.net.home_of(number) / "account.key",
                ],
                check=True,
            )
            self.net.wait_height(height - blocks + 2 * number, 1)
        return height


def await_concern(agent: Agent, words: str) -> str:
    """Waits for a concern with these words, and returns its level."""

    def find_level() -> str | None:
        concerns = agent.status()["concerns"]
        return next((one["level"] for one in concerns if words in one["text"]), None)

    return str(agent.asked(find_level, f"a concern says {words}"))


class IdleChain(Case):
    def setUp(self) -> None:
        self.start_network("dcl")

    def install_early_binary(self, agent: Agent) -> None:
        self.place_version("upgrades/early", NEW)
        self.schedule_upgrade(5000)
        agent.command("reboot", "--to", "early")
        agent.says("the node is in sync; returning to the set")
        if not agent.settings["chain.others"]:  # a node takes no transaction before its first block
            other = Account(self.net, 1)
            other.run(trustee(other, "Propose", Account(self.net, 3)), node=1)
        agent.says("has failed its trial", "BINARY UPDATED BEFORE TRIGGER")
        self.assertNotIn("done, in the set again", agent.log())
        status, said = agent.command("wait")
        self.assertIn("the work failed", said)
        self.assertNotEqual(status, 0)
        self.assertEqual(agent.status()["runtime"]["installed"], "genesis")
        self.net.wait_height(self.net.height(1))

    def test_a_patch_that_sticks_is_undone(self) -> None:
        self.install_early_binary(self.start_agent())

    def test_the_peers_show_that_a_patch_sticks(self) -> None:
        self.install_early_binary(self.start_agent({"chain.others": None}))

    def test_a_burst_brings_no_upgrade_near(self) -> None:
        agent = self.start_agent()
        self.assertEqual(agent.command("reboot", "--wait")[0], 0)
        self.schedule_upgrade(300)
        self.assertEqual(await_concern(agent, "on an idle chain, sooner with"), "warning")
        self.assertIn("blocks (about 2d", agent.command("status")[1])

    def test_an_upgrade_is_over_with_the_block_after_it(self) -> None:
        program = self.place_version(f"upgrades/{PLAN}", NEW)
        agent = self.start_agent()
        height = self.schedule_upgrade(6)
        agent.until(lambda status: status["upgrade"], "it knows the plan")
        proposer = Account(self.net, 1)
        proposer.run(trustee(proposer, "Propose", Account(self.net, 3)))
        self.net.wait_height(height, 1)
        self.stop_others()
        self.start_others(program)
        agent.says(f"upgrade {PLAN} has succeeded")
        poll(lambda: "PASS" in agent.command("upgrade", "history")[1], "it is history", 20, 1)
        self.assertIn("no upgrade is scheduled", agent.command("upgrade", "status")[1])
        self.assertEqual(self.net.height(0), height + 1)

    def test_a_disable_by_trustees_is_no_turn(self) -> None:
        agent = self.start_agent()
        self.assertEqual(agent.command("reboot", "--wait")[0], 0)
        own, first, second = (Account(self.net, number) for number in range(3))
        first.run(trustee(first, "Propose", own))
        second.run(trustee(second, "Approve", own))
        await_concern(agent, "the trustees have disabled")
        time.sleep(120)
        self.assertNotIn("its turn", agent.command("status")[1])


class EmptyBlock(Case):
    def test_it_shows_that_a_patch_sticks(self) -> None:
        self.start_network("dcl", "--empty-blocks", "55s")
        agent = self.start_agent({"chain.others": None})
        self.place_version("upgrades/early", NEW)
        self.schedule_upgrade(5000)
        config = self.home / "config/config.toml"  # no transaction is to cause a second block
        config.write_text(config.read_text().replace("size = 5000", "size = 0"))
        agent.command("reboot", "--to", "early")
        agent.says("the node is in sync; returning to the set")
        height = self.net.height(1)
        self.net.wait_height(height + 1, 1)
        agent.says("has failed its trial", "BINARY UPDATED BEFORE TRIGGER")
        self.assertEqual(self.net.height(1), height + 1)


class BusyChain(Case):
    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "200")
        self.program = self.place_version("upgrades/v2", OLD)

    def stop_for_maintenance(self, agent: Agent) -> None:
        self.net.next_blocks(10)
        self.assertEqual(agent.command("pause", "--force", "--reason", "work", "--wait")[0], 0)

    def test_a_trial_waits_on_a_new_chain(self) -> None:
        agent = self.start_agent({"chain.others": "none"})
        self.stop_for_maintenance(agent)
        self.stop_others()
        for home in map(self.net.home_of, range(4)):
            subprocess.run(
                [self.program, "tendermint", "unsafe-reset-all", "--home", home], check=True
            )
            genesis = home / "config/genesis.json"
            genesis.write_text(json.dumps(json.loads(genesis.read_text()) | {"chain_id": "next-2"}))
        self.start_others(self.program)
        agent.command("reboot", "--to", "v2", "--end-maintenance")
        self.assertEqual(await_concern(agent, "its node is on chain next-2"), "critical")
        poll(lambda: self.net.height() >= 70, "the new chain has block 70", 180)
        agent.stop()
        agent.start()
        blocked = agent.until(
            lambda status: any(one["code"] == "agent-blocked" for one in status["concerns"]),
            "it has a different chain",
        )
        (problem,) = [one for one in blocked["concerns"] if one["code"] == "agent-blocked"]
        self.assertEqual(problem["remedy"], "stagger forget")
        self.assertNotIn("`", problem["why"])
        agent.until(  # until its node answers, it waits for that
            lambda status: "`stagger forget`" in (status.get("waiting_for") or ""),
            "it waits for the command",
        )
        poll(lambda: agent.command("forget")[0] == 0, "the agent forgets the old chain", again_s=1)
        agent.until(lambda status: status.get("signing"), "it signs on the new chain")
        self.net.next_blocks(20)
        self.assertEqual(agent.status()["runtime"]["installed"], "v2")

    def test_a_standstill_costs_no_blocks(self) -> None:
        agent = self.start_agent({"limits.trial": "1m"})
        self.stop_for_maintenance(agent)
        self.assertEqual(agent.command("reboot", "--to", "v2", "--end-maintenance", "--wait")[0], 0)
        for process in (agent.process, *self.others):
            process.send_signal(signal.SIGSTOP)
        time.sleep(200)
        for process in (agent.process, *self.others):
            process.send_signal(signal.SIGCONT)
            time.sleep(2)
        self.net.next_blocks(20)
        self.assertEqual(agent.status()["runtime"]["installed"], "v2")

    def test_a_plain_restart_speaks_of_no_version(self) -> None:
        agent = self.start_agent({"runtime.signs_on": "yes"})
        agent.command("reboot", "--wait")
        self.net.node("kill", 0)
        agent.says("the node has exited after its restart (1 of")
        self.assertNotIn("new version", agent.log())

    def test_a_binary_by_hand_is_not_taken_for_the_patch(self) -> None:
        agent = self.start_agent({"runtime.signs_on": "yes"})
        self.assertEqual(agent.command("reboot", "--to", "v2", "--wait")[0], 0)
        self.place_version("own", "1.5.3").replace(self.program)
        self.net.node("kill", 0)
        agent.says("a version that the agent has not installed, and that stays")
        for _ in range(3):
            self.net.wait_height(self.net.height(1) + 2)
            self.net.node("kill", 0)
        self.net.wait_height(self.net.height(1) + 5)
        self.assertEqual(agent.status()["runtime"]["installed"], "v2")

    def test_a_rollback_finds_its_backup_in_the_earlier_folder(self) -> None:
        agent = self.start_agent({"runtime.signs_on": "yes"})
        self.assertEqual(agent.command("reboot", "--to", "v2", "--wait")[0], 0)
        self.assertIn("does not prove that this node can sign", agent.status()["trial"]["needs"])
        (self.home / "data/converted").touch()
        (self.net.home / "elsewhere").mkdir()
        agent.stop()
        agent.write(process__backup_dir=self.net.home / "elsewhere")
        agent.start().runs()
        self.assertEqual(agent.command("rollback", "--wait")[0], 0)
        self.assertFalse((self.home / "data/converted").exists())
