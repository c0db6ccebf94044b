"""Tests which account and chain `stagger tx --node` takes from the installed configuration.

pytest tests/cli/test_tx_other_node.py
"""

import json

from tests.cli.test_installed import DONE, USAGE, Installation
from tests.support.chain_model import Ledger, Node, field
from tests.support.cli_case import ACCOUNT, UNREACHABLE


class OtherNode(Installation):
    def setUp(self) -> None:
        super().setUp()
        self.own, self.foreign = self.start_node("test-1"), self.start_node("test-2")
        self.configure("id = test-1")

    def configure(self, chain: str) -> None:
        self.config.write_text(
            f"[chain]\nkind = kira\nnode = http://127.0.0.1:1\nothers = {self.own.server.url}\n"
            f"{chain}\n[account]\nkey_file = {self.here}/key\n[agent]\ndir = {self.state}\n"
        )

    def start_node(self, chain_id: str) -> Node:
        ledger = Ledger("kira", 4, chain_id)
        ledger.add_account(ACCOUNT)
        ledger.produce()
        node = Node(ledger)
        node.server.start()
        self.addCleanup(node.server.stop)
        return node

    def vote(self, status: int, node: Node, more: str = "") -> tuple[int, int]:
        """Returns how many transactions the own chain and the foreign one have got."""
        self.said(status, f"tx vote --proposal 1 --option yes --node {node.server.url} {more}")
        return len(self.own.ledger.mempool), len(self.foreign.ledger.mempool)

    def test_the_configured_account_signs(self) -> None:
        self.assertEqual(self.vote(DONE, self.own), (1, 0))

    def test_so_it_does_for_a_node_from_the_environment(self) -> None:
        self.said(DONE, "tx vote --proposal 1 --option yes", STAGGER_CHAIN_NODE=self.own.server.url)

    def test_it_signs_nothing_for_a_node_of_a_different_chain(self) -> None:
        self.assertEqual(self.vote(UNREACHABLE, self.foreign), (0, 0))

    def test_nor_if_that_node_claims_to_be_the_successor(self) -> None:
        plan = field(1, "v2") + field(3, 1) + field(4, "test-1") + field(5, "test-2")
        self.foreign.ledger.plans["current"] = field(1, plan)
        self.assertEqual(self.vote(UNREACHABLE, self.foreign), (0, 0))
        named = f"--config {self.config} --others {self.foreign.server.url}"
        self.assertEqual(self.vote(DONE, self.foreign, named), (0, 1))

    def test_it_follows_the_id_that_the_agent_knows(self) -> None:
        (self.state / "agent.json").write_text(
            json.dumps({"before": "test-1", "chain_id": "test-2"})
        )
        self.assertEqual(self.vote(UNREACHABLE, self.own), (0, 0))
        self.assertEqual(self.vote(DONE, self.foreign), (0, 1))

    def test_without_a_configured_id_it_signs_for_the_chain_of_that_node(self) -> None:
        self.configure("")
        self.assertEqual(self.vote(DONE, self.foreign), (0, 1))

    def test_a_typed_key_signs_for_any_chain(self) -> None:
        self.assertEqual(self.vote(DONE, self.foreign, "--key-file key"), (0, 1))

    def test_a_different_store_of_keys_gets_no_configured_account(self) -> None:
        self.assertEqual(self.vote(USAGE, self.own, "--keys-dir keys"), (0, 0))
