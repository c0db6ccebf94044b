"""Tests that a pause which is sent while the chain has stopped takes effect when it continues,
although every node has lost it.

pytest tests/agent/test_pause_in_halt.py
"""

import unittest

from tests.support.agent_case import Agent
from tests.support.net import Devnet, ask, need_stagger, poll

PACE = ("--block-time", "400ms", "--timeout-propose", "400ms")


def setUpModule():
    need_stagger()


class PauseInHalt(unittest.TestCase):
    def play(self, chain, *options, restarts_agent=False):
        net = self.enterContext(Devnet(chain, 5, *PACE, *options))
        agent = self.enterContext(Agent(net, 0, {"charter.block_time": "400ms"})).start()
        agent.until(lambda status: status.get("signing") and status.get("draw"), "it signs")
        for number in (3, 4):
            net.node("kill", number)
        status, said = agent.command("pause", "--force", "--reason", "a disk")
        self.assertEqual(status, 0, said)
        poll(
            lambda: int(ask(net.urls[0], "num_unconfirmed_txs")["n_txs"]) > 0,
            "the pause waits in the mempool",
        )
        if restarts_agent:
            agent.kill()
        for number in (0, 1, 2):
            net.node("kill", number)
        for number in range(5):
            net.node("start", number)
        if restarts_agent:
            agent.start()
        agent.until(
            lambda status: status.get("state") == "OFFLINE" and not status.get("in_set", True),
            "it is out of the set",
        )

    def test_kira(self):
        self.play("kira")

    def test_dcl_with_an_agent_that_restarts_too(self):
        self.play("dcl", "--empty-blocks", "400ms", restarts_agent=True)
