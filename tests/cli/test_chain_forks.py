"""Tests which forks of CometBFT are followed, and that `setup`, `check` and `status` say why
another is not. The mocks answer as node/ANSWERS.md says.

pytest tests/cli/test_chain_forks.py
"""

import hashlib
import os
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.reference import light
from tests.support.chain_model import Ledger, Node, b64
from tests.support.cli_case import STAGGER, Case
from tests.support.net import poll
from tests.support.protobuf import field
from tests.support.rpc_server import RpcError

Answer = dict[str, Any]
Route = Callable[[Answer], Answer]
CANNOT = "stagger cannot follow this chain, because "
USAGE = 1


def hash_commit_as_sei(commit: Answer) -> bytes:
    votes = [
        field(1, flag)
        + field(2, address)
        + field(3, light.timestamp(time), True)
        + field(4, signature)
        for flag, address, time, signature in commit["sigs"]
    ]
    return bytes(
        light.tree(
            [
                field(1, commit["height"]),
                field(1, commit["round"]),
                light.block_id(commit["id"]),
                *votes,
            ]
        )
    )


def aggregate_signatures(params: Answer, usual: Route) -> Answer:
    answer = usual(params)
    answer["signed_header"]["commit"]["signatures"][0]["block_id_flag"] = 4
    return answer


def sign_other_bytes(params: Answer, usual: Route) -> Answer:
    answer = usual(params)
    answer["signed_header"]["commit"]["round"] = 7
    return answer


def refuse(_params: Answer, _usual: Route) -> Answer:
    raise RpcError("height is not available (requested height: 5, base height: 9)")


class Forks(Case):
    def serve(
        self,
        hooks: dict[str, Any] | None = None,
        refusal: tuple[int, str, str] | None = None,
        **rules: Any,
    ) -> Node:
        """Starts a node whose ledger has these attributes, and whose application refuses each query
        so."""
        ledger = Ledger("cosmos", 1)
        vars(ledger).update(rules)
        for _ in range(3):
            ledger.produce()
        node: Node = self.node(ledger)
        node.server.routes["abci_info"] = lambda _: {
            "response": {
                "data": "app",
                "version": "v1",
                "last_block_height": str(ledger.height),
                "last_block_app_hash": b64(bytes(32)),
                "minimum_gas_prices": "0.01usei",
            }
        }
        node.hooks.update(hooks or {})
        if refusal:
            node.hooks["abci_query"] = lambda *_: node.reply(b"", *refusal)
        return node

    def set_up(self, url: str, mode: str = "--dry-run") -> Any:
        os.makedirs("root/etc", exist_ok=True)
        self.write("root/etc/passwd", "root:x:0:0:root:/root:/bin/sh\n", 0o644)
        return self.run_command(
            ["setup", "--root", "root", "--json", mode, "--user", "root", "--node", url]
        )

    def configure(self, node: Node) -> None:
        self.write(
            "agent.conf",
            f"[chain]\nkind = cosmos\nnode = {node.server.url}\n[agent]\n"
            f"dir = {os.getcwd()}/agent\n[gossip]\noff = yes\n",
        )

    def read_node_line(self, config: str = "agent.conf") -> str:
        lines = self.run_command(f"check --json --config {config}").json["checks"]
        return next(f"{line['result']} {line['text']}" for line in lines if line["topic"] == "node")

    def assert_accepted(self, url: str) -> None:
        done = self.set_up(url)
        self.assertEqual(done.status, 0, done)

    def list_obstacles(self) -> list[tuple[Node, str]]:
        return [
            (
                self.serve(
                    header_hash=lambda header: hashlib.sha256(light.header_hash(header)).digest()
                ),
                "hashed differently.*block_id.hash",
            ),
            (self.serve(commit_hash=lambda _: bytes(32)), "hashed differently.*last_commit_hash"),
            (self.serve({"commit": aggregate_signatures}), "different format.*block_id_flag"),
            (self.serve({"commit": sign_other_bytes}), "signatures cannot be verified"),
            (
                self.serve(refusal=(37, "unsupported query path: feature not supported", "sdk")),
                "queries of the Cosmos SDK.*code 37",
            ),
            (self.serve(refusal=(1, "", "")), "queries of the Cosmos SDK.*code 1"),
        ]

    def test_the_commits_of_sei_are_verified(self) -> None:
        for number in (0, 3):
            node = self.serve(commit_hash=hash_commit_as_sei, round=number)
            self.assert_accepted(node.server.url)
            self.assertEqual(
                node.server.asked["validators"],
                1,
                "the hashes were checked, and then the signatures",
            )

    def test_setup_and_check_give_the_reason(self) -> None:
        for node, reason in self.list_obstacles():
            with self.subTest(reason):
                done = self.set_up(node.server.url)
                self.assertEqual(done.status, USAGE, done)
                self.assertRegex(done.err, f"{CANNOT}.*{reason}.*`stagger setup --node URL`")
                self.configure(node)
                self.assertRegex(self.read_node_line(), f"^FAILED {CANNOT}.*{reason}")

    def test_the_right_node_ends_it(self) -> None:
        self.configure(self.serve(refusal=(1, "", "")))
        self.assertIn(CANNOT, self.read_node_line())
        done = self.set_up(self.serve().server.url, "--yes")
        self.assertEqual(done.status, 0, done)
        self.assertRegex(self.read_node_line("root/etc/stagger/agent.conf"), "^ok ")

    def test_status_gives_the_reason(self) -> None:
        obstacles = self.list_obstacles()
        for node, reason in (obstacles[0], obstacles[2], obstacles[-1]):
            self.configure(node)
            with (
                self.subTest(reason),
                Path("log").open("w") as log,
                subprocess.Popen([STAGGER, "run", "--config", "agent.conf"], stderr=log) as agent,
            ):
                try:
                    poll(
                        lambda: CANNOT in self.run_command("status --json --config agent.conf").out,
                        "status has the reason",
                        again_s=0.1,
                    )
                    done = self.run_command("status --check --config agent.conf")
                finally:
                    agent.terminate()
                self.assertNotEqual(done.status, 0, done)
                self.assertRegex(done.out, f"{CANNOT}.*{reason}")
            shutil.rmtree("agent")

    def test_a_trouble_that_passes_is_no_reason(self) -> None:
        catching_up = self.serve(refusal=(1, "", ""))
        catching_up.catching_up = True
        for node in (
            catching_up,
            self.serve({"commit": refuse}),
            self.serve({"validators": refuse}),
            self.serve({"commit": lambda *_: None}),
            self.serve(
                refusal=(26, "is not ready; please wait for first block: invalid height", "sdk")
            ),
            self.serve(refusal=(6, "unknown query path: unknown request", "sdk")),
        ):
            self.assert_accepted(node.server.url)
        self.assert_accepted("http://127.0.0.1:1")
