"""Tests the verdict on an agent's page in a browser, on a devnet whose nodes are killed and
restarted. It must agree with what the chain itself reports about signatures and blocks, and with
`status` and the fleet's page.

Pictures are left in $PAGE_PICTURES, if that names a folder. Without a Chromium this is skipped.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

from tests.support.browser import Browser, find_chromium
from tests.support.net import STAGGER, Devnet, claim_ports, poll, skip

WAIT_S = 120
READ_VERDICT = """[...document.querySelectorAll('%s')].filter(part => part.checkVisibility())
    .map(part => part.textContent)"""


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
                f"[agent]\ndir = {self.net.home / 'agent'}\nexpected = 15s\n[gossip]\noff = yes\n[limits]\n"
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
        self.url = f"http://127.0.0.1:{port}/"
        self.browser = self.enterContext(Browser())
        self.browser.open(self.url)

    def start(self, *words: object) -> subprocess.Popen:
        process = self.enterContext(
            subprocess.Popen(
                [STAGGER, *map(str, words)],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                text=True,
            )
        )
        self.addCleanup(process.terminate)
        return process

    def watch(self, *words: object) -> str:
        """Starts `stagger watch`, and returns the address of its page."""
        process = self.start("watch", "--web-listen", f"127.0.0.1:{claim_ports()}", *words)
        return process.stdout.readline().strip()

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
        commit = self.net.call(1, "commit")["signed_header"]["commit"]
        return any(one["validator_address"] == self.net.address(0) for one in commit["signatures"])

    def await_headline(self, pattern: str, picture: str) -> str:
        shown = "(document.querySelector('#verdict')?.textContent ?? '')"
        found = self.browser.until(f"{shown}.match({json.dumps(pattern)}) && {shown}")
        for width in (390, 1280) if os.environ.get("PAGE_PICTURES") else ():
            self.browser.picture(
                Path(os.environ["PAGE_PICTURES"]) / f"{picture}-{width}.png", width
            )
        return found

    def compare_views(self, fleet: str, picture: str, **expected: object) -> dict:
        """Waits for a verdict with these values, which `status` and both pages must show while it
        stays the same. Returns it."""

        def read_if_steady() -> dict | None:
            verdict = self.status().get("verdict", {})
            if not expected.items() <= verdict.items():
                return None
            line = f"{verdict['word']}: {verdict['sentence']}"
            wanted = [line] + [f"Its turn is refused: {verdict['refusal']}"] * verdict["refused"]
            seen = []
            for url, parts in ((fleet, "#fleet .verdict"), (self.url, "#verdict")):
                self.browser.open(url)
                self.browser.until(
                    f"location.href == '{url}' && document.title.includes('\\u00b7')"
                )
                seen.append(self.browser.evaluate(READ_VERDICT % f"{parts}, .refusal"))
                self.await_headline("", picture + "-fleet" * (url == fleet))
            text = self.start("status", "--config", self.conf).stdout.read()
            is_same = seen == [wanted, wanted] and line in " ".join(text.split())
            return verdict if is_same and self.status()["verdict"] == verdict else None

        return poll(read_if_steady, f"all views have the verdict {expected}", WAIT_S, 1)

    def test_all_views_have_the_same_true_verdict(self) -> None:
        fleet = self.watch("--agent", self.url)
        self.compare_views(fleet, "calm", word="OK", refused=False)
        poll(self.signs, "it signs", WAIT_S)
        self.net.node("kill", 0)
        self.compare_views(fleet, "down", word="CRITICAL")
        self.assertFalse(self.signs())
        self.assertIn("!", self.browser.evaluate("document.title"))
        self.net.node("start", 0)
        self.await_headline("^OK", "back")
        poll(self.signs, "it signs", WAIT_S)
        for node in (2, 3):  # node 1 stays, as a witness of the halt
            self.net.node("kill", node)
        self.await_headline("chain has stopped", "stands")
        height = self.net.height(1)
        self.browser.until(f"document.querySelector('#block').innerText.includes('block {height}')")
        self.net.node("start", 2)
        poll(lambda: self.net.height(1) > height + 8, "the chain continues", WAIT_S)
        self.start("pause", "--reason", "a test", "--config", self.conf)
        verdict = self.compare_views(fleet, "refused", refused=True)
        self.assertEqual(f"{verdict['sentence']} {verdict['refusal']}".count("3 of 4"), 1, verdict)
        self.assertTrue(self.signs())
        self.assertEqual(self.browser.complaints, [])

    def test_a_different_node_is_only_a_note_while_it_can_be_in_its_turn(self) -> None:
        def read_levels() -> list[str]:
            return [one["level"] for one in self.status()["concerns"] if one["code"] == code]

        code = "source-trouble"
        self.await_headline("^OK", "before")
        self.net.node("kill", 1)
        self.assertEqual(poll(read_levels, "the absence is listed", WAIT_S), ["info"])
        poll(lambda: read_levels() == ["warning"], "a turn would be over", WAIT_S, 1)

    def test_a_page_claims_nothing_that_it_has_not_seen(self) -> None:
        self.await_headline("^OK", "before")
        self.agent.send_signal(signal.SIGSTOP)
        try:
            self.await_headline("out of date", "frozen")
        finally:
            self.agent.send_signal(signal.SIGCONT)
        self.await_headline("^OK", "thawed")

        url = self.watch("--chain", "kira", "--node", self.net.urls[3])
        self.browser.open("about:blank")
        streams = [self.enterContext(urllib.request.urlopen(f"{url}events")) for _ in range(16)]
        self.browser.open(url)
        self.await_headline("too many pages", "crowded")
        streams[0].close()
        self.await_headline("^OK: 4 of 4", "watch")
        self.net.node("kill", 3)
        self.await_headline("node does not answer.*not known", "watch-dead")
        text = self.browser.evaluate("document.body.innerText")
        self.assertNotRegex(text, "(?i)no blocks|halted|made no block")


class Onlooker(unittest.TestCase):
    """`stagger watch`, on a host without an agent."""

    def await_text(self, pattern: str, *words: object) -> None:
        line = [STAGGER, "watch", "--web-listen", f"127.0.0.1:{claim_ports()}", *map(str, words)]
        with subprocess.Popen(line, stdout=subprocess.PIPE, text=True) as watch, Browser() as tab:
            try:
                tab.open(watch.stdout.readline().strip())
                tab.until(f"document.body?.innerText.match({json.dumps(pattern)})")
            finally:
                watch.terminate()

    def send(self, net: Devnet, chain: str, number: int, *words: object) -> None:
        line = [STAGGER, "tx", *words, "--name", "v9", "--wait", "--chain", chain]
        line += ["--node", net.urls[number], "--key-file", net.home_of(number) / "account.key"]
        subprocess.run(list(map(str, line)), stdin=subprocess.DEVNULL, check=True)

    def test_a_wrong_token_is_not_called_a_missing_one(self) -> None:
        token = Path(self.enterContext(tempfile.TemporaryDirectory()), "token")
        token.touch(0o600)
        token.write_text("a" * 32)
        address = f"127.0.0.1:{claim_ports()}"
        line = [STAGGER, "watch", "--web-listen", address, "--web-token-file", token]
        with subprocess.Popen([*line, "--agent", address], stdout=subprocess.PIPE) as guarded:
            try:
                guarded.stdout.readline()
                self.await_text("rejects this token", "--agent", f"http://x:{'b' * 32}@{address}")
            finally:
                guarded.terminate()

    def test_a_switch_on_kira_halts_the_chain(self) -> None:
        net = self.enterContext(Devnet("kira", 4, "--proposal-time", "10m"))
        when = int(time.time()) + 3000
        self.send(net, "kira", 0, "submit-upgrade", "--upgrade-time", when, "--instate")
        self.await_text("Upgrade v9[^]*The chain halts for it", "--node", net.urls[0])

    def test_an_upgrade_on_cosmos_is_shown(self) -> None:
        """A Cosmos devnet takes its plans from trustees, as DCL does."""
        net = self.enterContext(Devnet("cosmos", 4))
        self.send(net, "dcl", 1, "submit-upgrade", "--height", 5000)
        self.send(net, "dcl", 2, "approve-upgrade")
        self.await_text("Upgrade v9[^]*At height 5000[^]*halts for it", "--node", net.urls[0])


def setUpModule():
    if not find_chromium():
        skip("there is no Chromium")
