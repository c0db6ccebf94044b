"""Tests the headline of an agent's page in a browser, on a devnet whose nodes are killed and
restarted. It must agree with what the chain itself reports about signatures and blocks, and with
the headline of `status`.

Pictures are left in $PAGE_PICTURES, if that names a folder. Without a Chromium this is skipped.
"""

from __future__ import annotations

import json
import os
import subprocess
import unittest
from pathlib import Path

from tests.support.browser import Browser, find_chromium
from tests.support.net import STAGGER, Devnet, claim_ports, poll, skip

WAIT_S = 120


class Headline(unittest.TestCase):
    def setUp(self) -> None:
        self.net = self.enterContext(
            Devnet("kira", 4, "--block-time", "500ms", "--timeout-propose", "500ms")
        )
        port = claim_ports()
        self.conf = self.net.home / "agent.conf"
        self.conf.write_text(
            (self.net.dir / "agents" / "0.conf").read_text()
            + (
                f"[agent]\ndir = {self.net.home / 'agent'}\n[gossip]\noff = yes\n[limits]\n"
                "retry = 1s\n"
                f"[web]\nlisten = 127.0.0.1:{port}\n"
            )
        )
        log = self.enterContext((self.net.home / "agent.log").open("wb"))
        self.agent = subprocess.Popen(
            [STAGGER, "run", "--config", self.conf],
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
        )
        self.addCleanup(self.end)
        poll(lambda: self.status(), "the agent answers", WAIT_S)
        self.browser = self.enterContext(Browser())
        self.browser.open(f"http://127.0.0.1:{port}/")

    def end(self) -> None:
        self.agent.terminate()
        self.agent.wait()

    def status(self) -> dict:
        done = subprocess.run(
            [STAGGER, "status", "--json", "--config", self.conf],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            check=False,
        )
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def signs(self) -> bool:
        """Returns whether the validator's signature is in the latest commit of a different node."""
        commit = self.net.call(3, "commit")["signed_header"]["commit"]
        return any(one["validator_address"] == self.net.address(0) for one in commit["signatures"])

    def reads(self, headline: str, picture: str) -> str:
        """Waits until the page's headline matches the pattern and `status` agrees, and returns it.
        `picture` names the screenshot."""
        shown = "(document.querySelector('#verdict')?.textContent ?? '')"
        found = self.browser.until(f"{shown}.match({json.dumps(headline)}) && {shown}")
        # only the page names the validator
        bare = found.removeprefix("validator-0: ").lower()
        poll(
            lambda: self.status().get("headline", "").lower() == bare,
            f"status says: {bare}",
            WAIT_S,
        )
        if os.environ.get("PAGE_PICTURES"):
            self.browser.picture(Path(os.environ["PAGE_PICTURES"]) / f"{picture}.png", 390)
        return found

    def test_it_is_so(self) -> None:
        self.reads("^validator-0: in the set and signing$", "calm")
        poll(self.signs, "it signs", WAIT_S)
        self.net.node("kill", 0)
        self.reads("^validator-0: its node does not answer$", "down")
        self.assertFalse(self.signs())
        self.assertIn("!", self.browser.evaluate("document.title"))
        self.net.node("start", 0)
        self.reads("^validator-0: in the set and signing$", "back")
        poll(self.signs, "it signs", WAIT_S)
        for node in (2, 3):  # node 1 stays, as a witness of the halt
            self.net.node("kill", node)
        said = self.reads(r"The chain has stopped for everyone, after block \d+", "stands")
        self.assertEqual(int(said.split()[-1]), self.net.height(1))
        for node in (2, 3):
            self.net.node("start", node)
        self.reads("^validator-0: in the set and signing$", "goes-on")
        self.assertGreater(self.net.height(1), int(said.split()[-1]))
        self.assertEqual(self.browser.complaints, [])


def setUpModule():
    if not find_chromium():
        skip("there is no Chromium")
