"""Tests that a node's silence alone undoes no patch: behind a proxy, and after its RPC has moved to
a different port. They need the virtual clock, on which a sleep only lets the time pass in which
nothing may happen."""

from __future__ import annotations

import os
import signal
import subprocess
import time

from tests.agent import test_trial_evidence
from tests.support.agent_case import Agent
from tests.support.gateway import Gateway
from tests.support.net import STAGGER, poll
from tests.support.spare import read_signed_height

EXITS = 3  # after which a version has failed


class BehindProxy(test_trial_evidence.Case):
    """The operator's commands run the node, and note that they were called. The node locks a
    database, as a real one does."""

    def install_patch(self, sees_process: bool) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        program = self.place_version("upgrades/v2", test_trial_evidence.OLD)
        lock, log = self.home / "data/application.db/LOCK", self.home / "log"
        lock.parent.mkdir(parents=True)
        commands = {
            "stop": f"{STAGGER} devnet node stop 0 --dir {self.net.dir}",
            "start": f"setsid -f flock -nF {lock} {program} start --home {self.home} >{log} 2>&1",
            "reinit": "true",
            "restore": "true",
        }
        subprocess.run(commands["start"], shell=True, check=True)
        self.gateway = self.enterContext(Gateway(self.net.urls[0]))
        self.calls = self.net.home / "calls"
        settings = {
            "chain.node": self.gateway.url,
            "chain.others": self.net.urls[1],
            "account.key_file": None,
            "charter.block_time": None,
            "runtime.driver": "command",
            "process.home": self.home if sees_process else None,
        }
        for step, command in commands.items():
            settings[f"command.{step}"] = f"sh -c 'echo {step} >>{self.calls}; {command}'"
        self.agent = self.enterContext(Agent(self.net, 0, settings))
        self.agent.start().until(lambda status: status.get("signing"), "it signs")
        self.net.next_blocks(10)
        for words in ("pause --force --reason patch", "reboot --to v2 --end-maintenance"):
            status, said = self.agent.command(*words.split(), "--wait")
            self.assertEqual(status, 0, said)
        self.calls.write_text("")

    def assert_hiccups_cost_nothing(self, *statuses: int) -> None:
        for status in statuses:
            for _ in range(EXITS):
                self.gateway.status = status
                time.sleep(3)
                self.gateway.status = 0
                time.sleep(3)
        self.assertEqual(self.calls.read_text(), "")
        self.assertNotIn("has exited", self.agent.log())
        self.assertEqual(self.agent.status()["trial"]["version"], "v2")

    def wait_until_agent_sees(self, height: int) -> None:
        self.agent.until(lambda status: status["node"]["head"] >= height, "the node answers")

    def assert_exits_undo_patch(self) -> None:
        for _ in range(EXITS):
            poll(lambda: self.net.answers(0), "the node runs")
            self.wait_until_agent_sees(self.net.height(1) + 3)
            self.agent.forget()
            self.net.node("kill", 0)
            self.agent.says("has exited")
        self.agent.asked(lambda: "restore" in self.calls.read_text(), "the patch is undone")

    def test_only_a_bad_gateway_shows_an_exit(self) -> None:
        self.install_patch(sees_process=False)
        self.assert_hiccups_cost_nothing(504, 503)
        self.assert_exits_undo_patch()

    def test_a_process_that_is_seen_decides(self) -> None:
        self.install_patch(sees_process=True)
        self.assert_hiccups_cost_nothing(502, 504)
        self.gateway.status_without_node = 503
        self.assert_exits_undo_patch()


class OnlySourceBehindProxy(test_trial_evidence.Case):
    def test_a_node_that_votes_is_not_called_hung(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "10000")
        gateway = self.enterContext(Gateway(self.net.urls[0]))
        agent = self.start_agent({"chain.node": gateway.url, "chain.others": None})
        self.net.next_blocks(10)
        gateway.status = 504
        self.assertEqual(test_trial_evidence.await_concern(agent, "keeps voting"), "critical")
        self.assertNotIn("neither answers nor signs", agent.command("status")[1])
        os.kill(self.net.pid(0), signal.SIGSTOP)
        self.addCleanup(os.kill, self.net.pid(0), signal.SIGKILL)
        test_trial_evidence.await_concern(agent, "neither answers nor signs")


class MovedPort(test_trial_evidence.Case):
    """The chain forgives 50 blocks, and the agent sees none but its own node's."""

    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "100")
        self.place_version("upgrades/v2", test_trial_evidence.OLD)
        self.agent = self.start_agent({"chain.others": "none", "limits.trial": "1m"})
        self.net.next_blocks(10)
        self.port = self.net.urls[0].rsplit(":", 1)[1]
        self.new_port = str(int(self.port) + 1000)

    def move_port(self) -> None:
        config = self.home / "config/config.toml"
        config.write_text(config.read_text().replace(f":{self.port}", f":{self.new_port}"))

    def let_blocks_pass(self, count: int) -> None:
        height = self.net.height(1) + count
        poll(lambda: self.net.height(1) >= height, f"{count} further blocks", 3 * count, 1)

    def get_installed(self) -> str:
        return str(self.agent.status()["runtime"]["installed"])

    def test_it_is_named_before_the_stop(self) -> None:
        self.assertNotIn("laddr", self.agent.command("check")[1])
        self.move_port()
        for words in (("check",), ("reboot", "--to", "v2", "--dry-run"), ("reboot", "--to", "v2")):
            status, said = self.agent.command(*words)
            self.assertIn(f"has {self.new_port} now", " ".join(said.split()))
        self.assertEqual(status, 0, said)

    def test_a_flag_overrules_the_file(self) -> None:
        self.move_port()
        self.agent.write(process__args=f"start --home {self.home} --rpc.laddr tcp://:{self.port}")
        self.agent.kill()
        self.agent.start().runs()
        self.assertNotIn(self.new_port, self.agent.command("check")[1])

    def test_the_patch_stays_for_as_long_as_it_signs(self) -> None:
        self.move_port()
        self.agent.command("pause", "--force", "--reason", "patch", "--wait")
        self.agent.command("reboot", "--to", "v2", "--end-maintenance")
        self.let_blocks_pass(80)
        self.agent.kill()
        self.agent.start()
        self.let_blocks_pass(80)
        self.assertEqual(self.get_installed(), "v2")
        self.assertIn(f"has port {self.new_port}", " ".join(self.agent.command("check")[1].split()))
        os.kill(self.net.pid(0), signal.SIGSTOP)
        last_signed = read_signed_height(self.home)
        self.agent.says("has failed its trial", "missed")
        self.assertIn(self.net.height(1) - last_signed, range(10, 30))
