"""Tests an agent on the devnet's Cosmos chain while an upgrade is voted on, and after it is
accepted and its list of binaries changes.

    pytest tests/agent/test_proposals.py
"""

import json
import re
import time
import unittest
from datetime import datetime
from pathlib import Path

from tests.cli.test_upgrade_fetch import PROGRAM, Server, sha256
from tests.support.agent_case import Agent
from tests.support.net import Devnet, need_stagger, poll
from tests.support.rpc_server import self_signed
from tests.support.wire import Account, dcl_upgrade

FIXED = b"#!/bin/sh\necho fixed\n"
BLOCK_S = 0.4


def setUpModule():
    need_stagger()


class Proposals(unittest.TestCase):
    def setUp(self):
        self.net = self.enterContext(
            Devnet("cosmos", 4, "--block-time", "400ms", "--timeout-propose", "400ms")
        )
        self.agent = self.enterContext(Agent(self.net, 0))
        place, home = self.agent.place, self.agent.place / "home"
        certificate, key = self_signed(place)
        (place / "both.pem").write_text(Path(key).read_text() + Path(certificate).read_text())
        self.files = {"/first": PROGRAM, "/fixed": FIXED}
        self.server = self.enterContext(Server(self.files, place / "both.pem"))
        self.publish("/first")
        self.binary, self.messages = home / "cosmovisor/upgrades/v9/bin/node", place / "messages"
        self.messages.touch()
        node = home / "cosmovisor/genesis/bin/node"  # the devnet runs the real one
        node.parent.mkdir(parents=True)
        node.write_text('#!/bin/sh\n[ "$1" != start ] || exec tail --pid=$PPID -f /dev/null\n')
        node.chmod(0o755)
        self.agent.write(
            account__key_file=None,
            chain__ca_file=certificate,
            runtime__driver="process",
            process__home=home,
            process__name="node",
            process__download="yes",
            process__on_stop="stop",
            notify__command=(
                'sh -c \'echo "$STAGGER_NEWS_KIND $STAGGER_NEWS_LEVEL $STAGGER_NEWS_TEXT" '
                f">>{self.messages}'"
            ),
        )
        poll(lambda: self.net.height(1) > 12, "the chain has a pace")

    def publish(self, path):
        address = f"{self.server.url}{path}?checksum=sha256:{sha256(self.files[path])}"
        self.files["/list"] = json.dumps({"binaries": {"any": address}}).encode()

    def vote(self, number, what, name, height=0):
        account = Account(self.net, number)
        job = {
            "action": f"{what}-upgrade",
            "description": "a test",
            "time_s": str(int(time.time())),
        }
        message = dcl_upgrade(
            job,
            account.address,
            {"name": name, "height": height, "info": f"{self.server.url}/list"},
        )
        sent = poll(
            lambda: (answer := account.send(message))["code"] == 0 and answer,
            f"a node takes {what}-upgrade",
            again_s=1,
        )
        self.assertEqual(self.net.wait_tx(sent["hash"])["tx_result"]["code"], 0)

    def told(self):
        return [
            line for line in self.messages.read_text().splitlines() if line.startswith("proposal ")
        ]

    def test_one_message_each_and_no_download_during_the_vote(self):
        height = self.net.height(1) + 9000
        self.vote(1, "submit", "v8", height)
        self.vote(2, "submit", "v9", height)
        status = self.agent.start().until(
            lambda status: status.get("proposals") and status.get("signing"),
            "it shows the proposals",
        )
        self.assertEqual(
            [(one["proposal"], one["name"], one["counts"]) for one in status["proposals"]],
            [(2, "v9", True), (1, "v8", False)],
        )
        ahead_s = datetime.fromisoformat(status["proposals"][0]["time"]).timestamp() - time.time()
        self.assertGreater(ahead_s, 0.9 * 9000 * BLOCK_S)
        self.assertRegex(
            self.agent.command("status")[1],
            rf"note .*\nwhy +proposal 2 is being voted on until .*upgrade v9 at height {height}, about ",
        )
        self.assertRegex(self.agent.command("upgrade", "status")[1], "proposed +proposal 2 is")
        self.assertNotIn("proposal", status["headline"])
        poll(lambda: len(self.told()) > 1, "each proposal has its message")
        self.agent.kill()
        self.vote(1, "submit", "v10", height + 1)
        self.agent.start()
        poll(lambda: len(self.told()) > 2, "the next proposal's message comes")
        self.assertEqual(
            [(line.split()[1], re.findall(r"proposal (\d+)", line)[0]) for line in self.told()],
            [("info", number) for number in "213"],
        )
        self.assertEqual(self.server.asked, [])

    def test_a_withdrawn_build_is_replaced_before_the_height(self):
        height = self.net.height(1) + 150
        self.vote(1, "submit", "v9", height)
        self.vote(2, "approve", "v9")
        self.agent.start().says("is in place")
        self.assertEqual(self.binary.read_bytes(), PROGRAM)
        self.publish("/fixed")
        self.agent.says("has withdrawn")
        self.agent.forget()
        poll(
            lambda: self.binary.exists() and self.binary.read_bytes() == FIXED,
            "the corrected build is in place",
        )
        self.assertLess(self.net.height(1), height - 1)
        self.assertEqual(
            self.agent.until(lambda status: status["proposals"] is not None, "it has asked")[
                "proposals"
            ],
            [],
        )
