"""Checks that a devnet's nodes stop at `halt-height` as the versions of Cosmos SDK do
(sim/devnet/node/halt.h).

pytest tests/devnet/test_devnet_halt.py
"""

import base64
import json
import unittest

from tests.devnet.upgrade import Homes  # type: ignore[import-not-found]
from tests.support.net import PATIENCE_S, poll  # type: ignore[import-not-found]

HEIGHT = 12
CONFIG = "/cosmos.base.node.v1beta1.Service/Config"
REPORTED = bytes([4 << 3, HEIGHT])  # field 4


def write_halt_height(net: Homes, height: int) -> None:
    for home in net.list_homes():
        (home / "config/app.toml").write_text(f"halt-height = {height}\n")


def read_config(net: Homes) -> bytes:
    poll(lambda: net.answers(0), "the node answers")
    return base64.b64decode(net.call(0, "abci_query", path=CONFIG)["response"]["value"])


def read_executed(net: Homes) -> int:
    return int(json.loads((net.dir / "node/0/data/halted").read_text())["executed"])


class HaltHeight(unittest.TestCase):
    def test_0_47_exits_after_the_block_and_executes_one_more_at_each_start(self) -> None:
        with Homes("cosmos") as net:
            for node in (1, 2, 3):
                net.start_node(node, "1.5.2")
            net.start_node(0, "1.5.2-sdk-0.47", "--halt-height", str(HEIGHT))
            self.assertNotIn(REPORTED, read_config(net))
            for executed in (HEIGHT, HEIGHT + 1):
                self.assertEqual(net.nodes[0].wait(PATIENCE_S), 130)
                self.assertEqual(read_executed(net), executed)
                net.start_node(0, "1.5.2-sdk-0.47", f"--halt-height={HEIGHT}")

    def test_0_50_lives_on_and_does_not_start_again(self) -> None:
        for version, executed in (("1.5.2-sdk-0.50.9", HEIGHT), ("1.5.2", HEIGHT - 1)):
            with self.subTest(version), Homes("cosmos") as net:
                write_halt_height(net, HEIGHT)
                net.start_all_nodes(version)
                self.assertIn(REPORTED, read_config(net))
                poll(lambda net=net: "halt per configuration" in net.read_log(0), "the node halts")
                self.assertEqual(net.height(0), executed + 1)
                self.assertEqual(
                    int(net.call(0, "abci_info")["response"]["last_block_height"]), executed
                )
                net.stop_nodes()
                net.start_node(0, version)
                self.assertEqual(net.nodes[0].wait(PATIENCE_S), 1)
                self.assertEqual(read_executed(net), executed)
                write_halt_height(net, 0)
                net.start_all_nodes("1.5.3")
                net.wait_for_blocks()
