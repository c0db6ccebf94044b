"""Tests what on a host blocks a turn (Prometheus alerts) and what requests one (a required reboot).

A devnet of four with one agent. The Prometheus is a stand-in on loopback, and so is the boot:
another id in a file.
"""

import concurrent.futures
import fcntl
import http.server
import itertools
import json
import os
import re
import signal
import socket
import subprocess
import threading
import unittest
import urllib.error
import urllib.parse
import urllib.request
import uuid

from tests.support.agent_case import Agent
from tests.support.net import STAGGER, Devnet, poll

QUICK = ("--block-time", "300ms", "--timeout-propose", "300ms", "--min-validators", "2")
PORT = 24400


class Prometheus(http.server.ThreadingHTTPServer):
    """A mock of Prometheus's /api/v1/query and of an Alertmanager. `alerts` holds (name, state)
    pairs."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), PrometheusHandler)
        self.alerts: list[tuple[str, str]] | None = []  # None: answer with 503
        self.labels: list[dict[str, str]] = []  # further ones of the first alerts
        self.asked: dict[str, list[str]] = {}  # the parameters of the latest request
        self.half: dict[str, object] = {}  # extra fields that mark a partial answer
        self.url = f"http://127.0.0.1:{self.server_port}/prefix"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def list_alerts(self) -> list[tuple[dict[str, str], str]]:
        """Returns the labels and the state of each alert."""
        further = itertools.chain(self.labels, itertools.repeat({}))
        return [({"alertname": name, **next(further)}, state) for name, state in self.alerts or ()]


class PrometheusHandler(http.server.BaseHTTPRequestHandler):
    server: Prometheus

    def log_message(self, format: str, *args: object) -> None:
        pass

    def do_GET(self) -> None:
        url = urllib.parse.urlsplit(self.path)
        asked = self.server.asked = urllib.parse.parse_qs(url.query)
        if url.path == "/prefix/api/v2/alerts":
            self.answer(
                200,
                [
                    {
                        "labels": labels,
                        "status": {"state": state, "silencedBy": [], "inhibitedBy": []},
                    }
                    for labels, state in self.server.list_alerts()
                    if state == "active" or asked["silenced"] != ["false"]
                ],
            )
            return
        good = url.path == "/prefix/api/v1/query" and "ALERTS" in asked["query"][0]

        def keep_grouped(labels: dict[str, str]) -> dict[str, str]:
            grouped = re.findall(r"\w+", asked["query"][0].partition(")")[0])
            return {name: value for name, value in labels.items() if name in grouped}

        result = [
            {"metric": {"alertstate": state, **keep_grouped(labels)}, "value": [1.5, "1"]}
            for labels, state in self.server.list_alerts()
        ]
        self.answer(
            404 if not good else 503 if self.server.alerts is None else 200,
            {
                "status": "success",
                "data": {"resultType": "vector", "result": result},
                **self.server.half,
            },
        )

    def answer(self, status: int, answer: object) -> None:
        body = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Host(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.net = cls.enterClassContext(Devnet("kira", 4, *QUICK, "--base-port", str(PORT)))
        cls.net.wait_height(4)

    def begin(self, settings: dict[str, object]) -> Agent:
        """Starts an agent with these settings, a fake boot id and a fake package lock, and waits
        until it runs."""
        agent = self.enterContext(Agent(self.net, 0))
        self.boot = agent.place / "boot_id"
        self.boot.write_text(str(uuid.uuid4()))
        agent.env.update(
            STAGGER_BOOT_ID_FILE=str(self.boot), STAGGER_PACKAGES_LOCK=str(agent.place / "lock")
        )
        agent.write(**settings)
        agent.start()
        agent.runs()
        return agent

    def does(self, agent: Agent, *words: str) -> None:
        """Runs a stagger command with --wait, and asserts that it succeeds."""
        status, said = agent.command(*words, "--wait", "--timeout", "100s")
        self.assertEqual(status, 0, said)

    def prometheus(self) -> Prometheus:
        prometheus = Prometheus()
        self.addCleanup(prometheus.server_close)
        self.addCleanup(prometheus.shutdown)
        return prometheus

    def test_alerts(self) -> None:
        prometheus = self.prometheus()
        prometheus.alerts = [("Watchdog", "firing"), ("DiskFull", "pending")]
        agent = self.begin({"limits__prometheus": prometheus.url, "limits__alerts": "^node, Disk"})
        self.does(agent, "pause", "--reason", "an alert that does not count")
        prometheus.alerts = [("DiskFull", "firing"), ("NodeDown", "firing")]
        agent.until(lambda s: s["state"] == "OFFLINE", "it is out")
        self.does(agent, "unpause")  # whoever is paused comes back
        agent.asked(
            lambda: any(
                reason["code"] == "alert" for reason in agent.talk("ok-to-stop")["reasons"]
            ),
            "it knows of them",
        )
        agent.talk("pause", reason="a new disk")
        agent.until(
            lambda s: (
                s["why"]
                and s["why"]["code"] == "alert"
                and "2 alerts are firing, DiskFull" in s["why"]["sentence"]
            ),
            "the alerts are in the way",
        )
        prometheus.alerts = []
        agent.until(lambda s: s["state"] == "OFFLINE", "it goes on when they are over")
        self.does(agent, "unpause")

    def test_silenced_alerts(self) -> None:
        """Alerts that Alertmanager has silenced do not block a turn, and one that always fires is
        excluded by name."""
        manager = self.prometheus()
        manager.alerts = [
            ("Watchdog", "active"),
            ("DiskFull", "active"),
            ("NodeDown", "suppressed"),
        ]
        agent = self.begin(
            {"limits__alertmanager": manager.url, "limits__alerts": "! /^Watchdog$/"}
        )
        agent.talk("pause", reason="a new disk")
        agent.until(
            lambda s: s["why"] and "the alert DiskFull is firing" in s["why"]["sentence"],
            "one is in the way",
        )
        manager.alerts[1] = ("DiskFull", "suppressed")
        agent.until(lambda s: s["state"] == "OFFLINE", "it goes on when it is silenced")
        self.does(agent, "unpause")

    def check_holds(self, *cases: tuple[bool, list[tuple[str, dict[str, str]]]]) -> None:
        """Checks whether each list of alerts holds a turn. The answers have to alternate, since an
        agent that has not asked again would otherwise pass."""
        service = self.prometheus()
        for setting, state in (("prometheus", "firing"), ("alertmanager", "active")):
            agent = self.begin({f"limits__{setting}": service.url})
            for holds, alerts in cases:
                service.alerts = [(name, state) for name, _ in alerts]
                service.labels = [labels for _, labels in alerts]
                agent.asked(
                    lambda agent=agent, holds=holds: (
                        holds
                        == any(
                            one["code"] == "alert" for one in agent.talk("ok-to-stop")["reasons"]
                        )
                    ),
                    f"{alerts} hold a turn: {holds}",
                )
            agent.stop()

    def test_shipped_alerts_hold_neither_their_own_node_nor_for_a_held_turn(self) -> None:
        own = {"chain_id": self.net.public["chain_id"], "moniker": "validator-0"}
        other = {**own, "moniker": "sentry"}
        self.check_holds(
            (True, [("StaggerProblem", {**other, "code": "node-down"})]),
            (False, [("StaggerProblem", {**own, "code": "node-down"})]),
            (True, [("StaggerProblem", {**own, "code": "node-down", "agent": "a namesake"})]),
            (False, [("StaggerProblem", {**other, "code": "turn-held-by-group"})]),
            (True, [("DiskFull", {**own, "code": "turn-held"})]),
            (False, [("StaggerAgentDown", own)]),
            (True, [("StaggerAgentDown", {**own, "chain_id": "other-1"})]),
            (False, [("StaggerNotReady", own)]),
        )

    def test_only_errors_hold_and_two_nodes_never_hold_each_other(self) -> None:
        def make(
            moniker: str, level: str, code: str = "halt-not-loaded", name: str = "StaggerProblem"
        ) -> tuple[str, dict[str, str]]:
            chain_id = self.net.public["chain_id"]
            return name, {"chain_id": chain_id, "moniker": moniker, "level": level, "code": code}

        own, other = "validator-0", "sentry"
        self.check_holds(
            (True, [make(other, "error")]),
            (False, [make(other, "warning")]),
            (True, [make(other, "critical"), make(own, "error")]),
            (False, [make(other, "warning", name="StaggerNotReady")]),
            (True, [make(other, "error"), make(own, "warning")]),
            (False, [make(other, "error"), make(own, "error")]),
            (True, [make(other, "error"), make(own, "error", "turn-held")]),
            (False, [make(other, "critical"), make(own, "critical")]),
            (True, [make(other, "warning", name="DiskFull"), make(own, "critical")]),
        )

    def test_filters_are_passed_on(self) -> None:
        manager = self.prometheus()
        query = 'filter=chain_id=~"a|b.+"&filter=team%3D%22x%22&receiver=night'
        self.begin({"limits__alertmanager": f"{manager.url}/?{query}"})
        asked = poll(lambda: manager.asked, "the agent asks")
        self.assertEqual(asked["filter"], ['chain_id=~"a|b.+"', 'team="x"'])
        self.assertEqual((asked["receiver"], asked["silenced"]), (["night"], ["false"]))

    def test_half_an_answer(self) -> None:
        """A partial answer of VictoriaMetrics or Thanos can prove that an alert fires, but never
        that none does."""
        thanos = self.prometheus()
        thanos.half = {"isPartial": True}
        agent = self.begin({"limits__prometheus": thanos.url})
        agent.talk("pause", reason="a new disk")
        agent.until(
            lambda s: (
                s["why"] and "it has only a part of the answer: isPartial" in s["why"]["sentence"]
            ),
            "it waits",
        )
        thanos.half = {"warnings": ["no such store"]}
        agent.until(
            lambda s: (
                s["why"]
                and "it has only a part of the answer: no such store" in s["why"]["sentence"]
            ),
            "it waits on",
        )
        thanos.alerts = [("DiskFull", "firing")]
        agent.until(
            lambda s: s["why"] and "the alert DiskFull is firing" in s["why"]["sentence"],
            "it knows of one",
        )
        thanos.alerts, thanos.half = [], {"isPartial": False}
        agent.until(lambda s: s["state"] == "OFFLINE", "it goes on after a whole answer")
        self.does(agent, "unpause")

    def test_prometheus_is_away(self) -> None:
        prometheus = self.prometheus()
        prometheus.alerts = None
        agent = self.begin({"limits__prometheus": prometheus.url})
        agent.talk("pause", reason="a new disk")
        agent.until(
            lambda s: (
                s["why"] and "does not answer whether an alert is firing" in s["why"]["sentence"]
            ),
            "it waits",
        )
        agent.write(limits__prometheus_away="go")
        agent.signal(signal.SIGHUP)
        agent.until(lambda s: s["state"] == "OFFLINE", "it goes on, as the operator says")
        self.does(agent, "unpause")

    def test_reboot_required(self) -> None:
        """The host reboots once for each state of the file, and the validator returns
        afterwards."""
        agent = self.begin({})
        wanted, booted = agent.place / "reboot-required", agent.place / "booted"
        agent.stop()
        agent.write(
            agent__reboot_required=wanted, agent__reboot_command=f"sh -c 'echo x >>{booted}'"
        )
        agent.start()
        agent.runs()
        wanted.touch()
        poll(booted.exists, "the host is booted")
        self.assertEqual(agent.status()["state"], "OFFLINE")
        agent.kill()
        self.boot.write_text(str(uuid.uuid4()))
        agent.start()
        agent.until(lambda s: s.get("state") == "DONE" and s["in_set"], "it is back")
        agent.says("still exists although this host has rebooted")
        wanted.unlink()
        wanted.touch()
        agent.says("a second reboot within a day")
        self.assertEqual(booted.read_text(), "x\n")
        self.assertEqual(agent.status()["errand"], "none")

    def test_reboot_that_is_wanted_no_more(self) -> None:
        """If the file was removed while the agent was down, the validator returns without a
        reboot."""
        agent = self.begin({})
        wanted, booted = agent.place / "reboot-required", agent.place / "booted"
        agent.stop()
        agent.write(
            agent__reboot_required=wanted, agent__reboot_command=f"sh -c 'echo x >>{booted}'"
        )
        agent.start()
        agent.runs()
        wanted.touch()
        poll(booted.exists, "the host is to be booted")
        agent.kill()
        wanted.unlink()
        agent.start()
        agent.until(lambda s: s.get("state") == "DONE" and s["in_set"], "it is back")
        self.assertEqual(booted.read_text(), "x\n")

    def test_reboot_that_fails(self) -> None:
        """A failed reboot command is retried, even after a restart of the agent."""
        agent = self.begin({})
        wanted, free = agent.place / "reboot-required", agent.place / "free"
        agent.stop()
        agent.write(
            agent__reboot_required=wanted,
            agent__reboot_command=f"sh -c 'echo Access denied; test -e {free}'",
        )
        agent.start()
        agent.runs()
        wanted.touch()
        agent.says("this host did not reboot", "Access denied", "tried again in 2s")
        agent.until(lambda s: s["state"] == "DONE" and s["in_set"], "it is back")
        agent.says("rebooting this host now")
        agent.forget()
        agent.says("this host did not reboot")
        agent.kill()
        free.touch()
        agent.start()
        agent.says("rebooting this host now")

    def test_reboot_survives_a_kill_during_its_request(self) -> None:
        """The agent dies at the first point after it has recorded the request, before its journal
        has the pause."""
        agent = self.begin({})
        wanted, booted = agent.place / "reboot-required", agent.place / "booted"
        agent.stop()
        agent.write(agent__reboot_required=wanted, agent__reboot_command=f"touch {booted}")
        wanted.touch()
        point = 0
        while not (agent.dir / "host-boot").exists():
            point += 1
            agent.start(STAGGER_TEST_DIE_AT=str(point))
            poll(lambda: agent.process.poll() is not None, f"the agent dies at point {point}")
            agent.kill()
        agent.start()
        agent.asked(booted.exists, "the host is to be booted")
        self.does(agent, "unpause")

    def test_reboot_amid_packages(self) -> None:
        """The host does not reboot while packages, perhaps a kernel, are being installed."""
        agent = self.begin({})
        wanted, booted, lock = (
            agent.place / name for name in ("reboot-required", "booted", "lock")
        )
        agent.stop()
        agent.write(agent__reboot_required=wanted, agent__reboot_command=f"touch {booted}")
        with open(lock, "w") as held:
            fcntl.lockf(held, fcntl.LOCK_EX)
            agent.start()
            agent.runs()
            wanted.touch()
            before = agent.status()["head"]
            agent.until(lambda s: s["head"] > before + 20, "some blocks go by")
            self.assertEqual((agent.status()["errand"], booted.exists()), ("none", False))
        poll(booted.exists, "the host is booted once the packages are there")

    def test_pause_until_boot_amid_packages(self) -> None:
        """`stagger pause --until-boot --wait && reboot`, as people type it."""
        agent = self.begin({})
        with open(agent.place / "lock", "w") as held:
            fcntl.lockf(held, fcntl.LOCK_EX)
            asks = subprocess.Popen(
                [
                    STAGGER,
                    "pause",
                    "--until-boot",
                    "--reason",
                    "a kernel",
                    "--wait",
                    "--config",
                    agent.conf,
                ],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.PIPE,
                text=True,
                env={**os.environ, **agent.env},
            )
            assert asks.stderr
            self.assertIn("packages are being installed", asks.stderr.readline())
            self.assertEqual(agent.status()["errand"], "none")
        self.assertEqual(asks.wait(100), 0)
        asks.stderr.close()
        self.assertEqual(agent.status()["state"], "OFFLINE")
        self.does(agent, "unpause")

    def lock(
        self,
        path: str,
        client: str = "c988d2509fdf5cdcbed39037c56406fb",
        group: str = "default",
        header: str = "true",
        library: str = "",
    ) -> tuple[int, str, str]:
        """Sends a FleetLock request, and returns (status, error kind, error value). An empty
        `library` (User-Agent) imitates zincati."""
        body = json.dumps({"client_params": {"group": group, "id": client}}).encode()
        request = urllib.request.Request(
            f"http://127.0.0.1:{PORT + 50}/v1/{path}",
            body,
            {"fleet-lock-protocol": header, "User-Agent": library},
        )
        try:
            with urllib.request.urlopen(request, timeout=60) as answer:
                return answer.status, "", ""
        except urllib.error.HTTPError as refused:
            error = json.loads(refused.read())
            self.assertEqual(sorted(error), ["kind", "value"])
            self.assertTrue(error["kind"] and error["value"])
            return refused.code, error["kind"], error["value"]

    def test_fleet_lock(self) -> None:
        agent = self.begin({"web__listen": f"127.0.0.1:{PORT + 50}", "web__fleet_lock": "local"})
        self.assertEqual(self.lock("pre-reboot", header="no")[:2], (400, "bad_request"))
        self.assertEqual(self.lock("pre-reboot", group="a b")[:2], (400, "bad_request"))
        self.assertEqual(self.lock("pre-reboot", client="x\n")[:2], (400, "bad_request"))
        self.assertEqual(self.lock("steady-state")[0], 200)  # nothing was held
        self.assertEqual(self.lock("pre-reboot")[0], 200)  # the answer has waited for the turn
        status = agent.status()
        self.assertEqual([status["state"], status["in_set"]], ["OFFLINE", False])
        self.assertEqual(self.lock("pre-reboot")[0], 200)
        self.assertEqual(self.lock("steady-state")[0], 200)
        agent.until(lambda s: s["state"] == "DONE" and s["in_set"], "it is back")
        agent.asked(lambda: self.lock("pre-reboot")[0] == 200, "the client may boot again")
        agent.kill()
        self.boot.write_text(str(uuid.uuid4()))
        agent.start()  # and the client says nothing more
        agent.until(lambda s: s.get("state") == "DONE" and s["in_set"], "it is back by itself")

    def test_fleet_lock_for_who_does_not_wait(self) -> None:
        """Most clients time out after seconds, so they are told to retry for as long as it
        takes."""
        agent = self.begin(
            {
                "web__listen": f"127.0.0.1:{PORT + 50}",
                "web__fleet_lock": "local",
                "limits__hours": "00:00-00:01",
            }
        )
        self.assertEqual(self.lock("pre-reboot", library="curl/8.5.0")[0], 409)
        self.assertEqual(agent.status()["errand"], "maintenance")
        self.assertEqual(self.lock("pre-reboot", library="curl/8.5.0")[0], 409)
        agent.stop()
        agent.write(limits__hours=None)
        agent.start()
        agent.runs()
        poll(lambda: self.lock("pre-reboot", library="curl/8.5.0")[0] == 200, "the host may boot")
        self.assertEqual(agent.status()["state"], "OFFLINE")
        self.assertEqual(self.lock("steady-state", library="curl/8.5.0")[0], 200)
        agent.until(lambda s: s["state"] == "DONE", "the next test finds it in the set")

    def test_fleet_lock_called_off(self) -> None:
        agent = self.begin(
            {
                "web__listen": f"127.0.0.1:{PORT + 50}",
                "web__fleet_lock": "local",
                "limits__hours": "00:00-00:01",
            }
        )
        with (
            concurrent.futures.ThreadPoolExecutor() as pool,
            socket.create_connection(("127.0.0.1", PORT + 50)) as gone,
        ):
            body = b'{"client_params":{"id":"x","group":"default"}}'
            gone.sendall(
                b"POST /v1/pre-reboot HTTP/1.1\r\nHost: 127.0.0.1\r\nfleet-lock-protocol: true\r\n"
                b"Content-Length: %d\r\n\r\n" % len(body) + body
            )
            agent.until(lambda s: s["errand"] == "maintenance", "requesting a turn")
            gone.close()  # as a proxy does that has waited long enough
            agent.until(
                lambda s: s["errand"] == "none", "nobody would learn that the turn has come"
            )
            waits = pool.submit(self.lock, "pre-reboot")
            agent.until(lambda s: s["errand"] == "maintenance", "requesting a turn again")
            self.assertFalse(waits.done())
            self.does(agent, "unpause")
            self.assertEqual(waits.result(60)[:2], (409, "called-off"))

    def test_fleet_lock_beside_work_by_hand(self) -> None:
        agent = self.begin(
            {"web__listen": f"127.0.0.1:{PORT + 50}", "web__fleet_lock": "zincati-7"}
        )
        self.assertEqual(self.lock("pre-reboot")[:2], (403, "forbidden"))
        self.does(agent, "pause", "--reason", "a new disk")
        status, kind, value = self.lock("pre-reboot", "zincati-7")
        self.assertEqual((status, kind), (503, "busy"))
        self.assertIn("a new disk", value)
        self.assertEqual(self.lock("steady-state", "zincati-7")[0], 200)
        self.assertEqual(agent.status()["state"], "OFFLINE")
        self.does(agent, "unpause")


def setUpModule():
    signal.alarm(900)
    unittest.addModuleCleanup(signal.alarm, 0)
