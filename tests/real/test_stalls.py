"""A real node of Cosmos SDK 0.50 is frozen for 35 seconds in every 43, as on a host that swaps. No
single stall lasts long enough for an alert. Its agent opens one page about the missed blocks within
three minutes, and ends it once. Two stalls with no answer between them are an outage, with a page of
its own. Two agents watch the node: one with chain.others, and one without.

    pytest -s tests/real/test_stalls.py
"""

import os
import signal
import time
import unittest
from typing import Any, NamedTuple

import pytest

from tests.real.open import OpenNet
from tests.real.peers import peer
from tests.real.sdk_fleet import STAKE
from tests.support.agent_case import Agent
from tests.support.net import poll

FROZEN_S, AWAKE_S, STALLS = 35, 8, 6
PAGE_S = 180
END_S = 300  # a window of two minutes, and a node that has to catch up


class Message(NamedTuple):
    sent_at: int
    state: str  # with its level
    kind: str
    line: str


class StallNet(OpenNet):
    peer_name = "simd-0.50"

    def stake_of(self, _: int) -> str:
        return STAKE

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        super().change_genesis(state, genesis)
        state["slashing"]["params"]["signed_blocks_window"] = "10000"


def read_messages(agent: Agent) -> list[Message]:
    rows = (row.split("|", 3) for row in (agent.place / "pages").read_text().splitlines())
    return [Message(int(at), *rest) for at, *rest in rows]


def have_pages_ended(agent: Agent) -> bool:
    latest = {one.kind: one.state for one in read_messages(agent)}
    return agent.status()["verdict"]["word"] == "OK" and set(latest.values()) == {"info over"}


class Stalls(unittest.TestCase):
    def start_agent(self, net: StallNet, others: str | None) -> Agent:
        defaults = ("charter.block_time", "charter.joins_max", "charter.round_blocks")
        defaults_too = ("account.key_file", "agent.expected", "limits.retry", "gossip.off")
        settings = dict.fromkeys(defaults + defaults_too) | {"chain.others": others}
        agent: Agent = self.enterContext(Agent(net, 0, settings))
        (agent.place / "pages").touch()
        pager = agent.place / "pager"
        pager.write_text(
            '#!/bin/sh\necho "$(date +%s)|$STAGGER_NEWS_LEVEL $STAGGER_NEWS_STATE|'
            f'$STAGGER_NEWS_KIND|$STAGGER_NEWS_LINE" >>{agent.place}/pages\n'
        )
        pager.chmod(0o700)
        agent.write(notify__command=pager)
        agent.start().until(lambda status: status.get("signing"), "it signs")
        return agent

    def test_a_node_that_keeps_stalling_pages_once(self) -> None:
        net = self.enterContext(
            StallNet("cosmos", 4, "--block-time", "2s", "--timeout-propose", "2s")
        )
        agents = {
            "with chain.others": self.start_agent(net, net.urls[1]),
            "without": self.start_agent(net, None),
        }
        poll(lambda: net.height(1) > 20, "the chain is no longer new", PAGE_S, 2)
        began_at, pid = time.time(), net.pid(0)
        self.addCleanup(os.kill, pid, signal.SIGCONT)
        for _ in range(STALLS):
            os.kill(pid, signal.SIGSTOP)
            time.sleep(FROZEN_S)
            os.kill(pid, signal.SIGCONT)
            time.sleep(AWAKE_S)
        ended_at = time.time() - AWAKE_S
        for name, agent in agents.items():
            try:
                agent.asked(lambda one=agent: have_pages_ended(one), "the ends are sent", END_S)
            finally:
                for at, state, _, line in read_messages(agent):
                    print(f"  {name}, after {at - began_at:.0f} s: {state}: {line}", flush=True)
        for agent in agents.values():
            messages = (one for one in read_messages(agent) if one.state != "warning begins")
            first, *updates, end = (one for one in messages if one.kind == "signing")
            self.assertEqual(first.state, "critical begins")
            # The open page is sent again when the missed blocks come nearer to jail.
            self.assertIn([one.state for one in updates], ([], [first.state]))
            self.assertLessEqual(first.sent_at - began_at, PAGE_S)
            self.assertGreater(end.sent_at, ended_at)


pytestmark = pytest.mark.own_process


def setUpModule() -> None:
    peer(StallNet.peer_name)
