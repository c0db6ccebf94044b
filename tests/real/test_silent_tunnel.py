"""The live page of an agent next to a real node of Cosmos SDK 0.50, in a browser, through a tunnel
whose far end falls silent. The connection stays open, and the page must still call itself out of
date. The same tunnel then stands between `watch --node` and the node.

    pytest -s tests/real/test_silent_tunnel.py
"""

import contextlib
import socket
import subprocess
import time
import unittest
from urllib.parse import urlsplit

import pytest

from tests.real.cable import Cable
from tests.real.network import HOST
from tests.real.peers import peer
from tests.real.test_stalls import StallNet
from tests.support.agent_case import CLEAN, Agent
from tests.support.browser import Browser, find_chromium
from tests.support.net import STAGGER, claim_ports, skip

OUT_OF_DATE_S = 15


class Tunnel(Cable):
    """While it is unplugged, it swallows everything and closes nothing."""

    def relay(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                if self.is_plugged:
                    sink.sendall(data)
            if self.is_plugged:
                sink.shutdown(socket.SHUT_RDWR)


class SilentTunnel(unittest.TestCase):
    def await_headline(self, pattern: str) -> str:
        """Returns the page's text once its headline matches."""
        self.browser.until(f"/{pattern}/.test(document.querySelector('h1')?.textContent)")
        return self.browser.evaluate("document.body.innerText")

    def test_a_page_that_hears_nothing_claims_nothing(self) -> None:
        net = self.enterContext(StallNet("cosmos", 2, "--block-time", "2s"))
        port = claim_ports()
        defaults = ("charter.block_time", "charter.joins_max", "charter.round_blocks")
        settings = dict.fromkeys((*defaults, "account.key_file", "agent.expected", "limits.retry"))
        agent = self.enterContext(Agent(net, 0, settings | {"web.listen": f"127.0.0.1:{port}"}))
        agent.start().until(lambda status: status.get("signing"), "it signs")
        tunnel = Tunnel(port + 1, port)
        self.browser = self.enterContext(Browser())
        self.browser.open(f"http://{HOST}:{port + 1}/")
        self.await_headline("^OK")
        tunnel.is_plugged, silent_at = False, time.monotonic()
        self.assertNotIn("signing", self.await_headline("out of date"))
        self.assertLess(time.monotonic() - silent_at, OUT_OF_DATE_S)
        tunnel.is_plugged = True
        self.await_headline("^OK")

        tunnel = Tunnel(port + 2, urlsplit(net.urls[0]).port)
        words = [STAGGER, "watch", "--node", f"http://{HOST}:{port + 2}"]
        words += ["--web-listen", f"127.0.0.1:{port + 3}"]
        watch = self.enterContext(subprocess.Popen(words, stdout=subprocess.PIPE, env=CLEAN))
        self.addCleanup(watch.terminate)
        self.browser.open(watch.stdout.readline().decode().strip())
        self.await_headline("^OK.*live")
        tunnel.is_plugged, height = False, net.height(1)
        self.assertNotRegex(self.await_headline("node does not answer"), "(?i)no blocks?|halted")
        self.assertGreater(net.height(1), height)
        tunnel.is_plugged = True
        self.assertNotIn("No blocks", self.await_headline("^OK.*live"))


pytestmark = pytest.mark.own_process


def setUpModule() -> None:
    if not find_chromium():
        skip("there is no Chromium")
    peer(StallNet.peer_name)
