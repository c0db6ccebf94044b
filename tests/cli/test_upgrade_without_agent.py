"""Tests `stagger upgrade status` with any node and no agent, and with an agent whose node does not
answer yet.

pytest tests/cli/test_upgrade_without_agent.py
"""

from __future__ import annotations

import hashlib
import http.server
import json
import os
import subprocess
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

from tests.support.agent_case import Agent, Proxy
from tests.support.net import STAGGER, Devnet, ask, poll

HOUR_S = 3600


def run_stagger(*words: str) -> tuple[int, str, str]:
    """Returns the command's exit status, standard output and standard error."""
    done = subprocess.run(
        [STAGGER, *words],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    return done.returncode, done.stdout, done.stderr


class HtmlPageHandler(http.server.BaseHTTPRequestHandler):
    """Answers RPC requests with an HTML page, as a proxy in front of a node might."""

    def do_POST(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"<html>\x1b[2Jwelcome</html>")

    def log_message(self, *_: object) -> None:
        pass


class Kira(unittest.TestCase):
    net: Devnet

    @classmethod
    def setUpClass(cls) -> None:
        cls.net = Devnet(
            "kira", 4, "--block-time", "200ms", "--proposal-time", "10s", "--enactment-time", "1s"
        )
        cls.enterClassContext(cls.net)

        home = tempfile.TemporaryDirectory(prefix="stagger-home-")
        cls.home = Path(cls.enterClassContext(home))
        (cls.home / "config").mkdir()
        (cls.home / "config" / "genesis.json").write_text(
            '{"chain_id": "kira-devnet-1", "app_state": {}}'
        )

    def tx(self, number: int, *words: str) -> str:
        """Sends a transaction from this validator, asserts that it succeeds, and returns its
        standard error."""
        status, said, trouble = run_stagger(
            "tx",
            *words,
            "--wait",
            "--key-file",
            str(self.net.dir / "node" / str(number) / "account.key"),
            "--node",
            self.net.urls[number],
        )
        self.assertEqual(status, 0, said + trouble)
        return trouble

    def told(self, *urls: str) -> dict[str, Any]:
        """Returns the JSON of `upgrade status` for these nodes."""
        status, said, trouble = run_stagger(
            "upgrade", "status", "--json", *(word for url in urls for word in ("--node", url))
        )
        self.assertEqual((status, trouble), (0, ""))
        told: dict[str, Any] = json.loads(said)
        return told

    def test_what_is_known(self) -> None:
        url = self.net.urls[0]
        status, said, _ = run_stagger("upgrade", "status", "--node", url)
        self.assertEqual((status, said.splitlines()[0]), (0, "no upgrade is scheduled"))
        when = int(time.time()) + 2 * HOUR_S
        sums = [
            hashlib.sha256(
                (
                    f'{{"app_state":{{}},"chain_id":"kira-devnet-1","rollback_times":[{time_s}]}}\n'
                ).encode()
            ).hexdigest()
            for time_s in (when, when + 1)
        ]
        proposal = (
            "submit-upgrade",
            "--name",
            "v2",
            "--upgrade-time",
            str(when),
            "--old-chain-id",
            "a-slip-1",
            "--new-chain-id",
            "next-1",
            "--resource",
            f"sekai,https://example.org/x,v2,{'ab' * 32}",
            "--rollback-checksum",
        )
        with mock.patch.dict(os.environ, STAGGER_PROCESS_HOME=str(self.home)):
            for named, noted in (("0x" + sums[0].upper(), False), (sums[1], True)):
                status, _, said = run_stagger(
                    "tx",
                    *proposal,
                    named,
                    "--dry-run",
                    "--key-file",
                    str(self.net.dir / "node" / "0" / "account.key"),
                    "--node",
                    url,
                )
                self.assertEqual(
                    (status, f"that of this node's genesis, which is {sums[0]}" in said),
                    (0, noted),
                    said,
                )
            status, said, _ = run_stagger(
                "tx",
                *proposal[:-1],
                "--dry-run",
                "--json",
                "--key-file",
                str(self.net.dir / "node" / "0" / "account.key"),
                "--node",
                url,
            )
            self.assertEqual((status, json.loads(said)["plan"]["rollback_checksum"]), (0, sums[0]))
            self.tx(0, *proposal, sums[1])
            self.assertIn(sums[0], run_stagger("chain", "plan", "--node", url)[1])
            self.assertIn(sums[0], self.tx(0, "vote", "--proposal", "1", "--option", "yes"))
        self.assertNotIn(
            "rollback_checksum", self.tx(2, "vote", "--proposal", "1", "--option", "yes")
        )
        self.tx(1, "pause", "--force")
        poll(lambda: self.told(url)["upgrade"], "the plan is scheduled")
        votes = self.told(url)["upgrade"]["votes"]
        self.assertEqual(
            (
                votes["yes"],
                [
                    who["fatal"]
                    for who in sorted(votes["not_yes"], key=lambda who: str(who["moniker"]))
                ],
            ),
            (2, [True, False]),
        )
        _, said, _ = run_stagger("upgrade", "status", "--node", url)
        self.assertRegex(said, r"^upgrade v2 comes at \S+, in about 2h\n")
        self.assertIn("DANGER: 1 of these is PAUSED", said)
        self.assertRegex(said, "READINESS\n  ! validator-1 +none +not known +not known +stops the")
        self.assertRegex(said, "outlook .* will not continue.*validator-1.*cancel-upgrade")
        self.assertIn("old_chain_id is a-slip-1, but this chain is kira-devnet-1", said)

        with http.server.HTTPServer(("127.0.0.1", 0), HtmlPageHandler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            page = f"http://127.0.0.1:{server.server_port}"
            with Proxy(url) as gone:
                pass  # its port is nobody's any more
            told = self.told(page, gone.here, url, url)
            self.assertEqual([node["answered"] for node in told["nodes"]], [False, False, True])
            self.assertEqual(told["upgrade"]["name"], "v2")
            status, said, trouble = run_stagger(
                "upgrade", "status", "--node", page, "--node", gone.here
            )
            server.shutdown()
        self.assertEqual((status, said), (3, ""))
        self.assertNotIn("\x1b", trouble)
        self.assertEqual(trouble.splitlines()[-1], "stagger upgrade status: no node answers")

        def report_previous_height(_: object, info: dict[str, Any]) -> dict[str, Any]:
            info["response"]["last_block_height"] = str(
                int(ask(url, "status")["sync_info"]["latest_block_height"]) - 1
            )
            return info

        with Proxy(url, {"abci_info": report_previous_height}) as slow:
            self.assertFalse(
                self.told(slow.here)["upgrade"]["stands"],
                "a node that is busy with a block stands for no upgrade",
            )
        self.starts_before_its_node(gone.here)

    def test_the_way_back(self) -> None:
        """One command proposes the return to the previous version, with the resources of that
        version's plan."""
        program = {
            "id": "chain",
            "url": "https://example.org/x",
            "version": "v4",
            "checksum": "ab" * 32,
        }
        latest = {
            "name": "v6",
            "kind": "fork",
            "time": "2026-12-24T18:00:00Z",
            "verdict": "pass",
            "before": {"name": "v4", "resources": [program]},
        }
        words = [
            "tx",
            "submit-upgrade",
            "--back",
            "--dry-run",
            "--json",
            "--node",
            self.net.urls[0],
            "--key-file",
            str(self.net.dir / "node" / "0" / "account.key"),
        ]

        def propose_rollback(
            *upgrades: dict[str, Any], more: tuple[str, ...] = ()
        ) -> tuple[int, dict[str, Any], str]:
            history = self.home / "upgrades.json"
            history.write_text(json.dumps({"version": 1, "upgrades": upgrades}))
            history.chmod(0o600)
            with mock.patch.dict(os.environ, STAGGER_AGENT_DIR=str(self.home)):
                status, said, trouble = run_stagger(*words, *more)
            return status, json.loads(said)["plan"] if said else {}, trouble

        soon = time.time()
        status, plan, trouble = propose_rollback(
            latest, {**latest, "name": "v7", "verdict": "fail"}
        )
        self.assertEqual(status, 0, trouble)
        self.assertEqual(
            (plan["name"], plan["resources"], plan["kind"], plan["title"]),
            ("v4", [program], "fork", "Rollback from v6"),
        )
        self.assertEqual(
            (plan["old_chain_id"], plan["new_chain_id"]), ("kira-devnet-1", "kira-devnet-1")
        )
        self.assertGreater(
            plan["upgrade_time"], soon + 600, "there is time to vote, and to prepare it"
        )
        self.assertNotIn("note", trouble)
        self.assertEqual(
            [
                propose_rollback({**latest, "kind": kind})[1]["kind"]
                for kind in ("switch", "agreed", "rolling")
            ],
            ["fork", "fork", "rolling"],
        )
        for more in (("--instate",), ("--instate", "--skip-handler")):
            status, _, trouble = propose_rollback({**latest, "kind": "switch"}, more=more)
            self.assertEqual((status, "leave out --instate" in trouble), (1, True), trouble)
        self.finds_the_previous_version(propose_rollback)
        status, _, trouble = propose_rollback({**latest, "before": None})
        self.assertEqual(
            (status, "no plan shows which version ran before v6" in trouble), (1, True), trouble
        )
        named = ("--name", "v5", "--resource", "chain,https://example.org/x,v5,")
        self.assertEqual(propose_rollback({**latest, "before": None}, more=named)[1]["name"], "v5")
        self.assertEqual(propose_rollback(latest, more=named)[1]["resources"][0]["version"], "v5")
        status, _, trouble = propose_rollback({**latest, "verdict": None})
        self.assertEqual(
            (status, "knows of no upgrade that has taken place" in trouble), (1, True), trouble
        )

    def finds_the_previous_version(
        self, propose_rollback: Callable[..., tuple[int, dict[str, Any], str]]
    ) -> None:
        """Each history is a list of "NAME KIND VERDICT PLAN-BEFORE". The plan `infra` has no binary
        for the node."""

        def propose(*lines: str, more: tuple[str, ...] = (), **first: str) -> tuple[str, str]:
            upgrades = [
                {
                    "name": name,
                    "kind": kind,
                    "verdict": verdict,
                    "from": before,
                    "time": f"2026-12-0{day}T18:00:00Z",
                    "before": {
                        "name": before,
                        "resources": [
                            {
                                "id": "infra" if before == "infra" else "chain",
                                "url": "https://example.org/x",
                                "checksum": "ab" * 32,
                            }
                        ],
                    },
                }
                for day, (name, kind, verdict, before) in enumerate(map(str.split, lines), 1)
            ]
            _, plan, trouble = propose_rollback(upgrades[0] | first, *upgrades[1:], more=more)
            return f"{plan.get('kind')} {plan.get('name')}", trouble

        for expected, *lines in (
            ("fork v2", "v2 switch pass v1", "v3 switch pass v2"),
            ("rolling v2", "v2 fork pass v1", "v3 rolling pass v2"),
            ("fork v3", "v3 rolling pass v2", "v4 switch pass v3"),
            (
                "fork v2",
                "v2 fork pass v1",
                "v3 fork fail v2",
                "v4 fork off v2",
                "v5 switch pass v2",
            ),
            ("fork v2", "v2 fork pass v1", "infra rolling pass v2", "v4 fork pass infra"),
            ("fork v2", "v2 fork pass v1", "v3 rolling off v2", "v4 fork pass v3"),
            (
                "fork v3",
                "v2 fork pass v1",
                "v3 switch pass v2",
                "v2 switch fail v3",
                "v4 fork pass v2",
            ),
        ):
            self.assertEqual(propose(*lines), (expected, ""), lines)
        self.assertIn(
            "no plan shows", propose("v2 fork pass v1", "v3 agreed pass v2", "v4 fork pass v2")[1]
        )
        self.assertEqual(
            propose("v2 fork pass v1", "v3 rolling pass v2", more=("--name", "v1"))[0], "fork v1"
        )
        plan, trouble = propose("v2 fork pass v1", "v3 fork pass v2", "v2 fork pass v3")
        self.assertEqual(
            (plan, "was a rollback, so this returns to v3" in trouble), ("fork v3", True), trouble
        )
        self.assertIn(
            "had to be replaced by v2.1",
            propose("v2 fork pass v1", "v3 fork pass v2", fix="v2.1")[1],
        )

    def starts_before_its_node(self, nobody: str) -> None:
        """Restarts an agent with the unreachable node URL `nobody`. It must report its journal's
        upgrade, and act only after it has asked the chain."""
        steps = {f"command.{step}": "true" for step in ("stop", "start", "reinit", "restore")}
        with Agent(
            self.net, 0, {"runtime.driver": "command", "process.home": self.home, **steps}
        ) as agent:
            agent.start()
            told = agent.until(
                lambda status: (status["upgrade"] or {}).get("state") == "PREPARING",
                "it has the plan",
            )
            self.assertIn("old_chain_id is a-slip-1", told["upgrade"]["doubt"])
            agent.until(
                lambda status: status["upgrade"]["rollback"]["agrees"] is False,
                "it has compared the rollback_checksum",
            )
            self.assertRegex(
                agent.command("upgrade", "status")[1],
                "fallback .*\n +the plan's rollback_checksum is not that",
            )
            for words in (("upgrade", "status"), ("status",)):
                self.assertIn("old_chain_id is a-slip-1", agent.command(*words)[1])
            agent.kill()
            agent.start(STAGGER_CHAIN_NODE=nobody)
            told = agent.until(lambda status: status["upgrade"], "it has read its journal")[
                "upgrade"
            ]
            self.assertEqual(
                (told["name"], told["state"], told["stands"]), ("v2", "PREPARING", False)
            )
            status, said = agent.command("upgrade", "status")
            self.assertEqual(status, 0)
            self.assertRegex(said, r"^upgrade v2 of \S+: this agent has just started")
            status, said = agent.command("upgrade", "go")
            self.assertEqual((status, "try again in a few seconds" in said), (2, True), said)


class Paused(unittest.TestCase):
    """The chain pauses a validator that has not voted YES for an upgrade without a halt."""

    def test_comes_back(self) -> None:
        net = self.enterContext(
            Devnet(
                "kira",
                4,
                "--block-time",
                "200ms",
                "--proposal-time",
                "20s",
                "--enactment-time",
                "1s",
            )
        )
        node = {
            step: f"{os.environ['STAGGER']} devnet node {step} 0 --dir {net.dir}"
            for step in ("stop", "start")
        }
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "runtime.driver": "command",
                    "command.stop": node["stop"],
                    "command.start": node["start"],
                    "command.reinit": f"touch {net.dir}/installed",
                    "command.restore": "true",
                    "limits.window_margin": "1s",
                },
            )
        )
        agent.start()
        agent.runs()
        words = ("--wait", "--node", net.urls[1], "--key-file")
        for number, verb in (
            (
                1,
                (
                    "submit-upgrade",
                    "--name",
                    "v2",
                    "--upgrade-time",
                    str(int(time.time()) + 30),
                    "--instate",
                    "--skip-handler",
                ),
            ),
            *((number, ("vote", "--proposal", "1", "--option", "yes")) for number in (1, 2, 3)),
        ):
            status, said, trouble = run_stagger(
                "tx", *verb, *words, str(net.dir / "node" / str(number) / "account.key")
            )
            self.assertEqual(status, 0, said + trouble)
        agent.until(
            lambda status: status["state"] == "DONE" and status["signing"],
            "it has returned from the chain's pause with the old version",
        )
        agent.until(
            lambda status: status["upgrade"] and status["upgrade"]["asks"],
            "it knows for which upgrade",
        )
        status, said = agent.command("upgrade", "go")
        self.assertEqual(status, 0, said)
        agent.until(lambda _: (net.dir / "installed").exists(), "it has installed it in a turn")
        agent.until(lambda status: status["state"] == "DONE" and status["signing"], "it is back")
        self.assertIn(net.address(0), net.members(net.height(1) + 1, 1))
