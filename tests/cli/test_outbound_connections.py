"""Tests reaching external services through name servers, certificate stores and proxies, as
distributions set them up.

As root, in a network and with an /etc of its own.
"""

from __future__ import annotations

import contextlib
import http.server
import os
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

import pytest

from tests.support.namespaces import can_unshare
from tests.support.rpc_server import self_signed

STAGGER = os.path.realpath(os.environ.get("STAGGER", ""))
INSIDE = "STAGGER_TEST_INSIDE"
HOST = "hooks.example.org"


class WebhookHandler(http.server.BaseHTTPRequestHandler):
    """Accepts any POST and records its path, so it also serves as a proxy."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.asked.append(self.path)  # type: ignore[attr-defined]
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *words: object) -> None:
        pass


class NameServer(threading.Thread):
    """A DNS server that resolves one name, to 127.0.0.1."""

    def __init__(self, address: str, name: str) -> None:
        super().__init__(daemon=True)
        self.name_asked = name
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.socket = socket.socket(family, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        self.start()

    def run(self) -> None:
        while True:
            ask, who = self.socket.recvfrom(2000)
            end, labels = 12, []
            while ask[end]:
                labels.append(ask[end + 1 : end + 1 + ask[end]].decode())
                end += ask[end] + 1
            known = ".".join(labels) == self.name_asked
            is_a = struct.unpack("!H", ask[end + 1 : end + 3])[0] == 1
            found = (
                b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 1, 4) + bytes([127, 0, 0, 1])
                if known and is_a
                else b""
            )
            flags = 0x8180 if known else 0x8183
            self.socket.sendto(
                ask[:2]
                + struct.pack("!HHHHH", flags, 1, 1 if found else 0, 0, 0)
                + ask[12 : end + 5]
                + found,
                who,
            )


@unittest.skipUnless(os.environ.get(INSIDE), "it takes root, unshare and ip")
class Reach(unittest.TestCase):
    def setUp(self) -> None:
        self.place = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def serve(self, tls: tuple[str, str] | None = None) -> http.server.ThreadingHTTPServer:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), WebhookHandler)
        server.asked = []  # type: ignore[attr-defined]
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*tls)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def cover(self, path: str, with_what: Path) -> None:
        """Bind-mounts `with_what` over `path` until the test ends."""
        subprocess.run(["mount", "--bind", with_what, os.path.realpath(path)], check=True)
        self.addCleanup(subprocess.run, ["umount", os.path.realpath(path)], check=True)

    def notify(self, webhook: str, **environment: str) -> str:
        """Runs `stagger notify --test`, asserts that the webhook accepted the message, and returns
        the output."""
        env = {
            "PATH": os.environ["PATH"],
            "STAGGER_AGENT_DIR": str(self.place),
            "STAGGER_NOTIFY_WEBHOOK": webhook,
            **environment,
        }
        done = subprocess.run(
            [STAGGER, "notify", "--test"],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env=env,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def test_name_servers(self) -> None:
        """As in resolv.conf(5), each name server is waited for, for each name that a search domain
        produces."""
        dead = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        dead.bind(("127.0.0.2", 53))
        self.addCleanup(dead.close)
        NameServer("127.0.0.3", HOST)
        NameServer("::1", HOST)
        names = self.place / "resolv.conf"
        names.write_text("")
        self.cover("/etc/resolv.conf", names)
        port = self.serve().server_port
        for text, host in (
            ("nameserver 127.0.0.2\nnameserver 127.0.0.3\noptions timeout:4 attempts:1\n", HOST),
            ("nameserver ::1\n", HOST),
            (
                "nameserver 127.0.0.3\nsearch example.com example.org\n",
                HOST.split(".", maxsplit=1)[0],
            ),
        ):
            with self.subTest(text):
                names.write_text(text)
                self.notify(f"http://{host}:{port}/hook")

    def test_certificates(self) -> None:
        """The CA bundle is found in each distribution's location."""
        certificate, key = self_signed(self.place)
        port = self.serve((certificate, key)).server_port
        for number, path in enumerate(
            (
                "ssl/certs/ca-certificates.crt",
                "pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                "pki/tls/certs/ca-bundle.crt",
                "ssl/ca-bundle.pem",
                "ssl/cert.pem",
            )
        ):
            with self.subTest(path), contextlib.ExitStack() as stack:
                etc = self.place / str(number)
                (etc / path).parent.mkdir(parents=True)
                shutil.copy(certificate, etc / path)
                for name in ("passwd", "group", "hosts", "nsswitch.conf", "ld.so.cache"):
                    shutil.copy(Path("/etc", name), etc)
                subprocess.run(["mount", "--bind", etc, "/etc"], check=True)
                stack.callback(subprocess.run, ["umount", "/etc"], check=True)
                self.notify(f"https://127.0.0.1:{port}/hook")

    def test_proxies(self) -> None:
        """External names go through the environment's proxy; this host and the local network do
        not."""
        proxy, hook = self.serve(), self.serve()
        through = {"http_proxy": f"http://127.0.0.1:{proxy.server_port}"}
        self.notify(f"http://{HOST}/hook", **through)
        self.assertEqual(set(proxy.asked), {f"http://{HOST}/hook"})  # type: ignore[attr-defined]
        self.notify(f"http://127.0.0.1:{hook.server_port}/hook", **through)
        self.notify(f"http://localhost:{hook.server_port}/hook", **through)
        self.assertEqual(set(hook.asked), {"/hook"})  # type: ignore[attr-defined]


pytestmark = pytest.mark.own_process


def setUpModule():
    if not os.environ.get(INSIDE) and shutil.which("ip") and can_unshare("--net", "--mount"):
        os.execvpe(
            "unshare",
            [
                "unshare",
                "--net",
                "--mount",
                "--propagation",
                "private",
                "sh",
                "-c",
                'ip link set lo up && exec "$@"',
                "sh",
                sys.executable,
                *sys.argv,
            ],
            {**os.environ, INSIDE: "1"},
        )
