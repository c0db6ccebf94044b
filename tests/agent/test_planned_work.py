"""Tests that a patch, a rollback and a maintenance send no message and print one line for each
step, on a Cosmos chain whose node starts slowly and is the agent's only source of blocks.
"""

from __future__ import annotations

import time
import unittest

from tests.support.agent_case import Agent
from tests.support.net import Devnet

START_S = 38  # longer than the agent waits before it reports a node that is down
RETURN = [
    "starting the node",
    "waiting for the node to catch up with the chain",
    "waiting for the validator's signature",
]


class PlannedWork(unittest.TestCase):
    def wait_for(self, agent: Agent, *words: str) -> list[str]:
        """Runs a command with --wait, and returns what it prints after the validator's name."""
        status, said = agent.command(*words, "--wait")
        self.assertEqual(status, 0, said)
        self.assertEqual(agent.status()["concerns"], [], said)
        return said.partition("answered by")[2].splitlines()[1:]

    def test_it_is_quiet(self) -> None:
        net = self.enterContext(
            Devnet("cosmos", 4, "--block-time", "3s", "--signed-blocks-window", "400")
        )
        home, news = net.home_of(0), net.home / "news"
        for folder in ("genesis", "upgrades/patch"):
            program = home / "cosmovisor" / folder / "bin" / "node"
            program.parent.mkdir(parents=True)
            net.hand("program", str(program))
            program.write_text(
                program.read_text().replace(
                    "\nexec ",
                    f'\n[ "$1" != start ] || [ ! -e {home}/slow ] || sleep {START_S}\nexec ',
                    1,
                )
            )
        net.node("stop", 0)
        news.touch()
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "charter.block_time": None,
                    "account.key_file": None,
                    "chain.others": "none",
                    "agent.expected": "2m",
                    "limits.retry": None,
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.on_stop": "stop",
                    "notify.command": f"sh -c 'echo \"$STAGGER_NEWS_LINE\" >>{news}'",
                },
            )
        )
        agent.start().until(lambda status: status.get("signing"), "it signs")
        net.next_blocks(5)
        line = "pause --force --reason work --expected 25m --dry-run"
        said = agent.command(*line.split())[1]
        self.assertIn("the work takes 25m", said)  # and not agent.expected
        (home / "slow").touch()
        for words, steps in (
            (("reboot", "--to", "patch", "--end-maintenance"), ["installing patch"]),
            (("rollback", "--end-maintenance"), ["restoring the previous version"]),
            (("unpause",), []),
        ):
            # the young chain has no draw yet
            self.wait_for(agent, "pause", "--force", "--reason", "work")
            self.assertEqual(self.wait_for(agent, *words)[:-1], steps + RETURN)
            net.next_blocks(4)
        time.sleep(40)  # on the virtual clock, and longer than any message waits
        self.assertEqual((news.read_text(), agent.status()["past"]), ("", []))
        agent.stop()
