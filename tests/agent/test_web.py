"""Tests the agent's web listener: access control, and that no client can block the agent.

No network is needed: the agent waits for a node that does not answer, and its listener works
meanwhile.
"""

from __future__ import annotations

import base64
import http.client
import os
import signal
import socket
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from typing import Self

from tests.support.net import PATIENCE_S, STAGGER, claim_ports, poll

KEY = "0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f20"
TOKEN = "correct-horse-battery"
CLEAN = {name: value for name, value in os.environ.items() if not name.startswith("STAGGER_")}
PORT = claim_ports()


class Answer:
    def __init__(self, response: http.client.HTTPResponse) -> None:
        self.status = response.status
        self.headers = response.headers
        self.text = response.read().decode()


class Agent:
    """An agent with a web listener, whose node never answers."""

    def __init__(self, port: int, settings: str = "", host: str = "127.0.0.1") -> None:
        self.port, self.host = port, host
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-web-")
        self.place = Path(self.folder.name)
        (self.place / "key").write_text(KEY + "\n")
        (self.place / "token").write_text(TOKEN + "\r\n")
        for secret in ("key", "token"):
            (self.place / secret).chmod(0o600)
        self.deaf = socket.socket()  # bound but not listening, so connections are refused
        self.deaf.bind(("127.0.0.1", 0))
        self.conf = self.place / "agent.conf"
        self.conf.write_text(f"""[chain]
node = http://127.0.0.1:{self.deaf.getsockname()[1]}
[account]
key_file = {self.place}/key
[gossip]
off = yes
[web]
listen = {host}:{port}
{settings.format(place=self.place)}
""")
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Self:
        with open(self.place / "log", "wb") as log:
            self.process = subprocess.Popen(
                [STAGGER, "run", "--config", str(self.conf)],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=CLEAN,
            )
        return self

    def __exit__(self, *_: object) -> None:
        assert self.process
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(PATIENCE_S)
        log = (self.place / "log").read_text()
        self.deaf.close()
        self.folder.cleanup()
        assert status == 0, f"status {status}; it said: {log}"

    def refused(self) -> str:
        """Runs the agent, asserts that it refuses to start, and returns its error output."""
        done = subprocess.run(
            [STAGGER, "run", "--config", str(self.conf)],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PATIENCE_S,
            env=CLEAN,
            check=False,
        )
        self.deaf.close()
        self.folder.cleanup()
        assert done.returncode == 1, done
        return done.stderr

    def ask(
        self, path: str, method: str = "GET", body: bytes | None = None, **headers: str
    ) -> Answer:
        """Sends an HTTP request to the listener. Underscores in header names become hyphens."""
        line = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_S)
        try:
            line.request(
                method,
                path,
                body,
                {name.replace("_", "-"): value for name, value in headers.items()},
            )
            return Answer(line.getresponse())
        finally:
            line.close()

    def lives(self) -> Answer:
        """Waits until /healthz answers."""
        return poll(lambda: self.ask("/healthz"), "the agent's listener answers")

    def commanded(self) -> float:
        """Returns the seconds that `stagger status` takes to get an answer through the control
        socket."""
        begun = time.monotonic()
        done = subprocess.run(
            [STAGGER, "status", "--json", "--config", str(self.conf)],
            capture_output=True,
            env=CLEAN,
            timeout=PATIENCE_S,
            check=False,
        )
        assert b'"stage"' in done.stdout, done
        return time.monotonic() - begun

    def descriptors(self) -> int:
        """Returns the number of the agent's open file descriptors."""
        assert self.process
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))


class Door(unittest.TestCase):
    """Access control."""

    def test_health(self) -> None:
        with Agent(PORT) as agent:
            answer = agent.lives()
            self.assertEqual((answer.status, answer.text), (200, "ok\n"))
            self.assertEqual(answer.headers["Cache-Control"], "no-store")
            poll(
                lambda: "start it, or correct its address" in agent.ask("/readyz").text,
                "/readyz says what is missing",
            )
            self.assertEqual(agent.ask("/readyz").status, 503)
            self.assertEqual(agent.ask("/nowhere").status, 404)
            self.assertEqual(agent.ask("/healthz", "POST", b"").status, 405)
            self.assertEqual(agent.ask("/healthz", "DELETE").status, 405)
            answer = agent.ask("/healthz", "HEAD")
            self.assertEqual((answer.status, answer.text), (200, ""))

    def test_rebinding(self) -> None:
        """DNS rebinding: a foreign page whose host name resolves to this address can read
        nothing."""
        with Agent(PORT) as agent:
            agent.lives()
            for host in (
                "localhost",
                f"LocalHost:{PORT}",
                f"127.0.0.1:{PORT}",
                "[::1]:1234",
                "10.1.2.3",
                "me.localhost",
            ):
                self.assertEqual(agent.ask("/healthz", Host=host).status, 200, host)
            for host in (
                "evil.example",
                f"evil.example:{PORT}",
                "127.0.0.1.evil.example",
                "localhost.evil.example",
                "[::1",
                "",
                "127.0.0.1@evil.example",
                "x" * 3000,
            ):
                self.assertEqual(agent.ask("/healthz", Host=host).status, 403, host)

    def test_pages_give_no_command(self) -> None:
        with Agent(PORT) as agent:
            agent.lives()
            for header in ("Origin", "Sec_Fetch_Site"):
                answer = agent.ask("/healthz", "POST", b"{}", **{header: "http://127.0.0.1"})
                self.assertEqual(answer.status, 403, answer.text)
                self.assertIn("no command", answer.text)

    def test_forwarded_is_not_local(self) -> None:
        """Through a proxy every client comes from 127.0.0.1, but only the host itself may request
        its reboot."""
        body = b'{"client_params":{"id":"x","group":"default"}}'
        with Agent(PORT, "fleet_lock = local") as agent:
            agent.lives()
            asked = {
                "fleet_lock_protocol": "true",
                "User_Agent": "Zincati/0.0.30",
                "Accept": "*/*",
                "Content_Type": "application/json",
            }
            # let in; the agent has no chain yet
            self.assertEqual(agent.ask("/v1/pre-reboot", "POST", body, **asked).status, 503)
            for header in (
                "X_Forwarded_For",
                "x_forwarded_for",
                "FORWARDED",
                "X_Real_IP",
                "Via",
                "CF_Connecting_IP",
                "True_Client_IP",
                "X_Forwarded_Proto",
                "Fly_Client_IP",
            ):
                answer = agent.ask("/v1/pre-reboot", "POST", body, **asked, **{header: "127.0.0.1"})
                self.assertEqual(answer.status, 403, header)
                self.assertIn("uses no proxy", answer.text)
            # as nginx asks by default
            with socket.create_connection(("127.0.0.1", PORT), PATIENCE_S) as line:
                line.sendall(
                    (
                        b"POST /v1/pre-reboot HTTP/1.0\r\nHost: 127.0.0.1\r\n"
                        b"fleet-lock-protocol: true\r\n"
                        b"Content-Length: %d\r\n\r\n"
                    )
                    % len(body)
                    + body
                )
                self.assertIn(b" 403 ", line.makefile("rb").readline())

    def test_token(self) -> None:
        basic = "Basic " + base64.b64encode(f"anybody:{TOKEN}".encode()).decode()
        other = "Basic " + base64.b64encode(f"{TOKEN}:".encode()).decode()
        with Agent(PORT, "token_file = {place}/token", "0.0.0.0") as agent:
            answer = agent.lives()
            self.assertEqual(answer.status, 401)
            self.assertIn("Basic", answer.headers["WWW-Authenticate"])
            for good in (f"Bearer {TOKEN}", f"bearer  {TOKEN}", basic):
                self.assertEqual(agent.ask("/healthz", Authorization=good).status, 200, good)
            for bad in (
                TOKEN,
                f"Bearer {TOKEN}x",
                f"Bearer {TOKEN[:-1]}",
                "Bearer",
                "Bearer ",
                "",
                "Basic",
                "Basic ====",
                other,
                "Basic " + "QUFB" * 3000,
            ):
                self.assertEqual(agent.ask("/healthz", Authorization=bad).status, 401, bad)
            self.assertEqual(
                agent.ask("/healthz", Authorization=basic, Host="proxy.example").status, 200
            )

    def test_refused_starts(self) -> None:
        wrong = {
            ("0.0.0.0", ""): ("web.listen", "other hosts", "web.token_file"),
            ("[::]", ""): ("web.listen", "other hosts"),
            ("example.org", ""): ("web.listen", "127.0.0.1:26680"),
            ("127.0.0.1", "token_file = {place}/none"): ("web.token_file", "No such file"),
            ("127.0.0.1", "token_file = {place}/agent.conf"): ("web.token_file", "read"),
            ("127.0.0.1", "token_file = /dev/null"): ("web.token_file",),
        }
        for (host, settings), parts in wrong.items():
            said = Agent(PORT, settings, host).refused()
            for part in parts:
                self.assertIn(part, said)
            self.assertLessEqual(said.count("\n"), 1, said)

    def test_taken_port(self) -> None:
        """A port that is in use does not stop the agent, and is tried again."""
        with socket.create_server(("127.0.0.1", PORT)) as other, Agent(PORT) as agent:
            poll(
                lambda: (
                    b"Address already in use"
                    in subprocess.run(
                        [STAGGER, "status", "--json", "--config", str(agent.conf)],
                        capture_output=True,
                        env=CLEAN,
                        timeout=PATIENCE_S,
                        check=False,
                    ).stdout
                ),
                "the status names the port's trouble",
            )
            other.close()
            self.assertEqual(agent.lives().text, "ok\n")


class Crowd(unittest.TestCase):
    """Slow, many and broken clients."""

    def test_crowd(self) -> None:
        with Agent(PORT) as agent:
            agent.lives()
            usual = agent.descriptors()
            crowd = []
            try:
                for number in range(500):
                    line = socket.create_connection(("127.0.0.1", PORT), PATIENCE_S)
                    line.sendall(
                        (
                            b"",
                            b"GET /healthz HTTP/1.1\r\nHost: 127",
                            b"POST / HTTP/1.1\r\nContent-Length: 99\r\n\r\n{",
                        )[number % 3]
                    )
                    crowd.append(line)
                for _ in range(10):
                    self.assertEqual(agent.ask("/healthz").text, "ok\n")
                self.assertLess(agent.descriptors(), usual + 100)
                self.assertLess(agent.commanded(), PATIENCE_S / 2)
            finally:
                for line in crowd:
                    line.close()
            poll(lambda: agent.descriptors() <= usual + 2, "the crowd's descriptors are free again")

    def test_a_burst_of_requests_is_answered(self) -> None:
        """They all come while the agent is frozen, so it finds them at once."""
        with Agent(PORT) as agent:
            agent.lives()
            agent.process.send_signal(signal.SIGSTOP)
            try:
                crowd = [socket.create_connection(("127.0.0.1", PORT), 5) for _ in range(300)]
                for line in crowd:
                    self.addCleanup(line.close)
                    line.settimeout(PATIENCE_S)
                    line.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
            finally:
                agent.process.send_signal(signal.SIGCONT)
            self.assertEqual([line.recv(12) for line in crowd], [b"HTTP/1.1 200"] * 300)

    def test_half_gone(self) -> None:
        """Hundreds of clients request the event stream and shut down their sending side at once."""
        with Agent(PORT) as agent:
            agent.lives()
            usual = agent.descriptors()
            crowd = []
            for _ in range(300):
                line = socket.create_connection(("127.0.0.1", PORT), PATIENCE_S)
                line.sendall(b"GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n")
                try:
                    line.shutdown(socket.SHUT_WR)
                except OSError:
                    pass  # it was hung up on
                crowd.append(line)
            self.assertEqual(agent.lives().text, "ok\n")
            for line in crowd:
                line.close()
            poll(lambda: agent.descriptors() <= usual + 2, "their descriptors are free again")

    def test_large(self) -> None:
        """A request of 1 MB, in its body, its headers and its path."""
        many = b"x" * 1_000_000
        with Agent(PORT) as agent:
            agent.lives()
            self.assertEqual(agent.ask("/healthz", "POST", many).status, 405)
            self.assertEqual(agent.ask("/healthz", "GET", many).status, 413)
            for request in (
                b"GET /healthz HTTP/1.1\r\nX-Much: " + many,
                b"GET /" + many,
                many,
                b"\0" * 1_000_000,
                b"\r\n" * 500_000,
            ):
                with socket.create_connection(("127.0.0.1", PORT), PATIENCE_S) as line:
                    try:
                        line.sendall(request)
                        line.shutdown(socket.SHUT_WR)
                        while line.recv(65536):
                            pass
                    except OSError:
                        pass  # it need not read all of it, and may have hung up
                self.assertEqual(agent.ask("/healthz").text, "ok\n")
