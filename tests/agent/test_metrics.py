"""Tests the monitoring interfaces of a running agent: /metrics in both formats, the alert rules and
dashboard that use it, and `stagger status --check`. If promtool (Debian's package prometheus) is
installed, it checks them too.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import unittest
import urllib.request

from tests.support.agent_case import CLEAN, Agent
from tests.support.metrics import find_value, parse_samples
from tests.support.net import (
    PATIENCE_S,
    SOURCE,
    STAGGER,
    Devnet,
    claim_ports,
    poll,
)

RULES, BOARD = SOURCE / "node/monitoring/alerts.yml", SOURCE / "node/monitoring/grafana.json"
OPEN = "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"
NAME = re.compile(r"\b(?:stagger|process)_[a-z_]+\b(?!:)")
UPGRADE = {
    "stagger_upgrade_info",
    "stagger_upgrade_height",
    "stagger_upgrade_timestamp_seconds",
    "stagger_upgrade_ready_power",
    "stagger_upgrade_needed_power",
    "stagger_upgrade_enrolled_power",
}
# These exist only around a halt; test_roll_call_agent.py reads them there.
HALT = {
    "stagger_roll_call_back_power",
    "stagger_roll_call_needed_power",
    "stagger_roll_call_missing_power",
}
BY_POWER = {"stagger_live_power", "stagger_floor_power"}  # these exist only where powers differ
OK, WARNING, CRITICAL, UNKNOWN = range(4)

net: Devnet
agent: Agent
port: int


def setUpModule() -> None:
    global net, agent, port
    port = claim_ports()
    net = Devnet("kira", 4, "--block-time", "300ms")
    net.__enter__()
    agent = Agent(net, 0, {"web.listen": f"127.0.0.1:{port}"})
    agent.start()
    agent.until(
        lambda status: status["stage"] == "running" and status.get("draw"), "it follows the chain"
    )


def tearDownModule() -> None:
    agent.__exit__()
    net.__exit__(None, None, None)


def fetch_metrics(accept: str = "*/*") -> tuple[str, str]:
    """Returns the content type and the body of /metrics."""
    request = urllib.request.Request(f"http://127.0.0.1:{port}/metrics", headers={"Accept": accept})
    with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
        return answer.headers["Content-Type"], answer.read().decode()


def run_status_check(*words: str) -> tuple[int, str]:
    """Returns the exit status and the output of `stagger status --check`."""
    done = subprocess.run(
        [STAGGER, "status", "--check", "--config", str(agent.conf), *words],
        capture_output=True,
        text=True,
        env=CLEAN,
        timeout=PATIENCE_S,
        check=False,
    )
    return done.returncode, done.stdout


def run_promtool(*words: str, text: str | None = None) -> None:
    """Asserts that promtool succeeds with these arguments. Does nothing if it is not installed."""
    tool = shutil.which("promtool")
    if tool:
        done = subprocess.run(
            [tool, *words], input=text, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr


class Metrics(unittest.TestCase):
    def test_text(self) -> None:
        # a slow machine misses a block
        poll(lambda: find_value(fetch_metrics()[1], "stagger_live_validators") == 4, "all are live")
        kind, text = fetch_metrics()
        self.assertEqual(kind, "text/plain; version=0.0.4; charset=utf-8")
        self.assertEqual(
            {(labels["chain_id"], labels["moniker"]) for _, labels, _ in parse_samples(text)},
            {(net.public["chain_id"], "validator-0")},
        )
        for line in text.splitlines():
            self.assertRegex(
                line, r'^(# (HELP|TYPE) [a-z_]+ [^"\\]+|[a-z_]+\{([a-z_]+="[^"]*",?)+\} -?[0-9.]+)$'
            )
        run_promtool("check", "metrics", text=text)

    def test_open_metrics(self) -> None:
        kind, text = fetch_metrics(OPEN)
        self.assertEqual(kind, "application/openmetrics-text; version=1.0.0; charset=utf-8")
        self.assertTrue(text.endswith("\n# EOF\n"))
        self.assertIn("# TYPE stagger_chain info\n", text)
        self.assertIn("# TYPE process_cpu_seconds counter\nprocess_cpu_seconds_total{", text)
        self.assertEqual(
            fetch_metrics("application/openmetrics-text;q=0.1, text/plain")[0][:10], "text/plain"
        )

    def test_what_is_made_of_them(self) -> None:
        """Every metric in the rules and the dashboard is one that an agent exports."""
        known = set(NAME.findall(fetch_metrics()[1])) | UPGRADE | HALT | BY_POWER
        expressions = re.findall(r"expr: (?:>-\n)?((?:.+\n?)(?: {10}.+\n)*)", RULES.read_text())
        board = json.loads(BOARD.read_text())
        expressions += [
            target["expr"] for panel in board["panels"] for target in panel.get("targets", ())
        ]
        self.assertGreater(len(expressions), 20)
        for expression in expressions:
            self.assertLessEqual(set(NAME.findall(expression)), known, expression)
        run_promtool("check", "rules", str(RULES))


class Check(unittest.TestCase):
    def test_check(self) -> None:
        status, line = run_status_check()
        self.assertEqual(status, OK, line)
        self.assertRegex(line, r"^OK: .*; 4 of 4 live \| live=4;;\d+:;0;4 height=\d+\n$")
        self.assertEqual(run_status_check("--bogus")[0], UNKNOWN)
        agent.talk("pause", reason="a | in it", wait=True)
        self.assertEqual(run_status_check()[0], OK, "work by hand is nothing unusual")
        agent.talk("unpause", wait=True)
        net.node("stop", 0)
        try:
            poll(
                lambda: run_status_check()[0] == CRITICAL,
                "a node that is down without a turn is a matter for the night",
            )
        finally:
            net.node("start", 0)
        poll(lambda: run_status_check()[0] == OK, "all is well again")

    def test_no_agent(self) -> None:
        done = subprocess.run(
            [STAGGER, "status", "--check", "--dir", "/nowhere"],
            capture_output=True,
            text=True,
            env=CLEAN,
            timeout=PATIENCE_S,
            check=False,
        )
        self.assertEqual(done.returncode, UNKNOWN, done)
        self.assertTrue(done.stdout.startswith("UNKNOWN: "), done)
