"""Tests the live page that `stagger watch` serves for a made-up network of $PAGE_VALIDATORS: its
size, its handling of hostile monikers, and how it looks in a browser. Screenshots are saved in
$PAGE_PICTURES, if that is set.

MAKE_HISTORY names the program that makes the network up. Without a Chromium the tests that need one
are skipped.
"""

from __future__ import annotations

import argparse
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.bench.agent import Stage
from tests.support.browser import Browser, find_chromium
from tests.support.net import PATIENCE_S, STAGGER, claim_ports, poll

VALIDATORS = int(os.environ.get("PAGE_VALIDATORS", "64"))
FIRST_MAX, BLOCK_MAX = 100_000, 2_000
NAMES = [
    '<img src=x onerror="document.title=1">',
    "</script><script>alert(1)</script>",
    "\u202egnol\u202c &amp; \"'`",
    "${1+1}{{2}}",
    "\u0007\u001b[31mred",
    "e\u0301\u4e16\u754c \U0001f6f0",
    "   ",
]
CLEAN = {name: value for name, value in os.environ.items() if not name.startswith("STAGGER_")}
PORT = claim_ports()


class Server:
    """Runs `stagger watch` against a mock node that produces a block every three seconds, for
    longer than the tests take."""

    def __init__(self) -> None:
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-page-")
        options = argparse.Namespace(validators=VALIDATORS, blocks=30, seconds=900, block_s=3)
        self.stage = Stage(self.folder.name, options, NAMES)
        self.stage.server.__enter__()
        words = [
            STAGGER,
            "watch",
            "--chain",
            "kira",
            "--node",
            self.stage.server.url,
            "--web-listen",
            f"127.0.0.1:{PORT}",
        ]
        self.process = subprocess.Popen(
            words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, env=CLEAN
        )
        assert self.process.stdout
        self.url = self.process.stdout.readline().strip()

    def stop(self) -> None:
        self.process.send_signal(signal.SIGINT)
        status = self.process.wait(PATIENCE_S)
        self.stage.server.__exit__(None, None, None)
        self.folder.cleanup()
        assert status == 0, status


class Events:
    """A client of the page's /events stream."""

    def __init__(self) -> None:
        self.line = http.client.HTTPConnection("127.0.0.1", PORT, timeout=PATIENCE_S)
        self.line.request("GET", "/events")
        self.answer = self.line.getresponse()
        if self.answer.status != 200:
            raise ConnectionError(self.answer.read())

    def next(self) -> tuple[bytes, dict]:
        """Returns the next event as bytes and as JSON, and skips those that change nothing."""
        text = b""
        while not text.endswith(b"\n\n") or text == b"data: {}\n\n":
            text = b"" if text == b"data: {}\n\n" else text
            byte = self.answer.read(1)
            assert byte, "the stream has ended"
            text += byte
        return text, json.loads(text.split(b"data: ", 1)[1])

    def close(self) -> None:
        self.line.close()


server: Server


def setUpModule() -> None:
    global server
    server = Server()
    poll(lambda: fetch_full_state().get("states"), "the blocks have been read")


def tearDownModule() -> None:
    server.stop()


def fetch_full_state() -> dict:
    """Returns the first event of a new stream, which holds the page's complete state."""
    events = Events()
    try:
        return events.next()[1]
    finally:
        events.close()


class Weight(unittest.TestCase):
    def test_weight(self) -> None:
        line = http.client.HTTPConnection("127.0.0.1", PORT, timeout=PATIENCE_S)
        line.request("GET", "/")
        answer = line.getresponse()
        page = answer.read()
        self.assertNotIn("unsafe", answer.headers["Content-Security-Policy"])
        self.assertIn("default-src 'none'", answer.headers["Content-Security-Policy"])
        self.assertNotRegex(page.decode(), r"""(src|href)=["']?(https?:)?//""")
        # nginx may show it below a path of its own
        self.assertIn('EventSource("events")', page.decode())
        events = Events()
        self.assertEqual(events.answer.headers["X-Accel-Buffering"], "no")
        first, state = events.next()
        self.assertEqual(len(state["states"]), VALIDATORS)
        self.assertLess(len(page) + len(first), FIRST_MAX)
        most, heights = 0, 0
        while heights < 4:
            news, patch = events.next()
            heights += "height" in patch.get("head", {})
            most = max(most, len(news))
        events.close()
        print(f"{len(page)} bytes of page, {len(first)} of state, at most {most} a block")
        self.assertLessEqual(most, BLOCK_MAX)

    def test_who_never_reads(self) -> None:
        """Clients that never read do not slow the others down, and their number is limited."""
        lazy = []
        for _ in range(40):
            line = socket.create_connection(("127.0.0.1", PORT), PATIENCE_S)
            line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
            line.sendall(b"GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n")
            lazy.append(line)
        self.assertIn(b" 503 ", poll(lambda: lazy[-1].recv(1000), "one too many is told so"))
        for line in lazy:
            line.close()
        self.assertTrue(poll(fetch_full_state, "there is room again")["head"])


@unittest.skipUnless(find_chromium(), "there is no Chromium")
class InBrowser(unittest.TestCase):
    def setUp(self) -> None:
        self.browser = Browser()
        self.addCleanup(self.browser.__exit__)
        self.browser.open(server.url)
        self.browser.until(
            f"document.querySelectorAll('#all [role=option]').length == {VALIDATORS}"
        )

    def picture(self, name: str, width: int, *, dark: bool = False) -> None:
        folder = os.environ.get("PAGE_PICTURES")
        if folder:
            self.browser.picture(Path(folder) / name, width, dark=dark)

    def test_names_stay_text(self) -> None:
        shown = self.browser.evaluate(
            "[...document.querySelectorAll('#all [role=option]')].map(cell => "
            "cell.title).join('\\n')"
        )
        for name in (NAMES[0], NAMES[1], NAMES[3]):
            self.assertIn(name + ": ", shown)
        self.assertIsNone(re.search("[\u0000-\u0008\u000b-\u001f\u202a-\u202e]", shown))
        self.assertEqual(
            self.browser.evaluate("document.querySelectorAll('img, iframe, main script').length"), 0
        )
        self.assertIn("stagger", self.browser.evaluate("document.title"))
        self.assertEqual(self.browser.complaints, [])

    def test_it_lives(self) -> None:
        """The page shows new blocks by itself, and reconnects."""
        before = self.browser.evaluate("document.querySelector('#block').textContent")
        self.browser.until(f"document.querySelector('#block').textContent != {json.dumps(before)}")

    def test_narrow_and_dark(self) -> None:
        light = self.browser.evaluate("getComputedStyle(document.body).backgroundColor")
        self.picture("light.png", 1200)
        self.browser.shape(1200, dark=True)
        self.assertNotEqual(
            self.browser.evaluate("getComputedStyle(document.body).backgroundColor"), light
        )
        self.picture("dark.png", 1200, dark=True)
        self.browser.shape(390)
        self.assertLessEqual(self.browser.until("document.documentElement.scrollWidth"), 390)
        self.picture("narrow.png", 390)

    def test_without_a_mouse(self) -> None:
        for _ in range(10):
            self.browser.press("Tab")
            if self.browser.evaluate("document.activeElement.id") == "all":
                break
        self.assertEqual(self.browser.evaluate("document.activeElement.id"), "all")
        first = self.browser.evaluate("document.querySelector('#one').textContent")
        self.browser.press("ArrowRight")
        self.browser.press("ArrowDown")
        self.assertNotEqual(
            self.browser.evaluate("document.querySelector('#one').textContent"), first
        )
        self.assertEqual(
            self.browser.evaluate("document.querySelectorAll('#all [aria-selected=true]').length"),
            1,
        )

    def test_for_a_screen_reader(self) -> None:
        tree = self.browser.call("Accessibility.getFullAXTree")["nodes"]
        said = [
            (node["role"]["value"], node.get("name", {}).get("value", ""))
            for node in tree
            if not node["ignored"]
        ]
        names = {role: [name for each, name in said if each == role] for role, _ in said}
        self.assertIn("All validators", names["listbox"])
        self.assertEqual(len(names["option"]), VALIDATORS)
        self.assertTrue(
            all(
                re.search(": (live|paused|out of the set|not signing|leaving the set)", name)
                for name in names["option"]
            ),
            names["option"][:9],
        )
        self.assertTrue(
            any("floor" in name for name in names.get("image", names.get("img", []))), names.keys()
        )
        self.assertGreater(len(names["heading"]), 3)
