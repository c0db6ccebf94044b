"""Tests the advice for a node that falls behind, with and without peers.

python3 -m tests.support.on_clock python3 -m pytest tests/agent/test_lone_node.py
"""

import time

import pytest

from tests.runbook.world import World
from tests.support.agent_case import Proxy

CHECK_SENTRIES = "check that its sentries"


@pytest.mark.parametrize("has_peers", [True, False])
def test_only_a_node_without_peers_is_sent_to_its_sentries(has_peers):
    with World() as world:
        world.devnet("cosmos", 4, "--block-time", "2s", "--timeout-propose", "1s")
        listed = world.net.call(0, "net_info") if has_peers else {"n_peers": "0", "peers": []}
        peers = world.net.home_of(0) / "peers"
        peers.write_text("all\n")
        node = world.stack.enter_context(Proxy(world.net.urls[0], {"net_info": lambda *_: listed}))
        settings = world.in_its_hands(0, chain__node=node.here, charter__block_time="2s")
        agent = world.agent(0, settings)
        agent.start()
        agent.until(lambda status: status.get("signing"), "it signs")
        time.sleep(10)
        peers.write_text(f"{world.head()}\n")
        said = world.wait_for("node-stuck", "node-lags", says="signs nothing", limit_s=180)
        assert "stagger reboot" in said and (CHECK_SENTRIES in said) != has_peers, said
        assert agent.command("reboot")[0] == 0
        time.sleep(120)
        said = world.wait_for("turn-overdue", limit_s=180)
        assert (CHECK_SENTRIES in said) != has_peers, said
        assert ("sync has stalled" in said) == has_peers, said
