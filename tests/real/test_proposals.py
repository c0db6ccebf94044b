"""Tests proposals during their vote on real simd of Cosmos SDK 0.47 and 0.50, in `chain plan` and
for an agent. The two validators have unequal power, which no count may be confused with.

    pytest tests/real/test_proposals.py
"""

import json
import time
import unittest
import urllib.request
from datetime import datetime
from typing import Any

from tests.real.open import OpenNet
from tests.real.sdk_fleet import TEST_KEYS
from tests.support.agent_case import Agent, Proxy
from tests.support.metrics import find_value
from tests.support.net import claim_ports, poll

GOV = "cosmos10d07y265gmmuvt4z0w9aw880jnsr700j6zn9kn"  # the module's account
UPGRADE = "/cosmos.upgrade.v1beta1."
PLAN = {"name": "old-way", "height": "900000"}
UNKNOWN_PATH = {
    "response": {
        "code": 6,
        "codespace": "sdk",
        "log": "unknown query path: unknown request",
        "height": "0",
        "value": None,
    }
}


class Net047(OpenNet):
    peer_name = "simd-0.47"
    GENESIS = ()  # it has these commands at the top


class Net050(OpenNet):
    peer_name = "simd-0.50"


class Proposals(unittest.TestCase):
    def start(self, net: type[OpenNet]) -> None:
        self.net = self.enterContext(net("cosmos", 2))
        self.port = claim_ports()
        self.agent = self.enterContext(
            Agent(self.net, 0, {"account.key_file": None, "web.listen": f"127.0.0.1:{self.port}"})
        )
        poll(lambda: self.net.height() > 5, "the chain has a pace")

    def propose(self, message: dict[str, Any]) -> None:
        file = self.agent.place / "proposal.json"
        file.write_text(
            json.dumps(
                {
                    "messages": [{**message, "authority": GOV}],
                    "deposit": "10000000stake",
                    "title": "up",
                    "summary": "why",
                }
            )
        )
        sent = json.loads(
            self.net.run_program(
                "tx",
                "gov",
                "submit-proposal",
                str(file),
                "--from",
                "own",
                "--gas",
                "500000",
                "--chain-id",
                self.net.settings.chain_id,
                *TEST_KEYS,
                "--node",
                self.net.urls[0].replace("http", "tcp"),
                "-y",
                "-o",
                "json",
            )
        )
        self.assertEqual(sent["code"], 0, sent)
        done = self.net.wait_tx(sent["txhash"])["tx_result"]
        self.assertEqual(done["code"], 0, done)

    def list_proposals(self, url: str) -> list[tuple[int, str | None, bool]]:
        status, said = self.agent.command("chain", "plan", "--json", "--node", url)
        self.assertEqual(status, 0, said)
        return [
            (one["proposal"], one["name"], one["counts"]) for one in json.loads(said)["proposals"]
        ]

    def play(self, net: type[OpenNet], first: dict[str, Any]) -> None:
        self.start(net)
        self.propose(first)
        self.propose({"@type": UPGRADE + "MsgSoftwareUpgrade", "plan": {**PLAN, "name": "new-way"}})
        both = [(2, "new-way", True), (1, "old-way", False)]
        with Proxy(
            self.net.urls[0],
            {
                "abci_query": lambda params, answer: (
                    UNKNOWN_PATH if "gov.v1." in params["path"] else answer
                )
            },
        ) as older:
            self.assertEqual(
                self.list_proposals(older.here), both, "as the node converts them for gov v1beta1"
            )
        self.propose({"@type": UPGRADE + "MsgCancelUpgrade"})
        self.assertEqual(self.list_proposals(self.net.urls[0]), [(3, None, True), *both])

        status = self.agent.start().until(
            lambda status: status.get("proposals") and status.get("members"),
            "it shows the proposals",
        )
        notes = [one["text"] for one in status["concerns"] if one["kind"] == "proposal"]
        self.assertEqual(len(notes), 3, notes)
        self.assertIn("the later proposal 2 for the same height counts if it passes", notes[2])
        self.assertIn("upgrade new-way at height 900000, about ", notes[1])
        self.assertGreater(
            datetime.fromisoformat(status["proposals"][1]["time"]).timestamp(),
            time.time() + 800000 * status["block_ms"] / 3000,
        )
        with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/metrics", timeout=30) as answer:
            self.assertEqual(find_value(answer.read().decode(), "stagger_validators"), 2)

    def test_sdk_0_47(self) -> None:
        self.play(
            Net047,
            {
                "@type": "/cosmos.gov.v1.MsgExecLegacyContent",
                "content": {
                    "@type": UPGRADE + "SoftwareUpgradeProposal",
                    "title": "up",
                    "description": "why",
                    "plan": PLAN,
                },
            },
        )

    def test_sdk_0_50(self) -> None:
        """This simd takes no legacy content for upgrades."""
        self.play(Net050, {"@type": UPGRADE + "MsgSoftwareUpgrade", "plan": PLAN})
