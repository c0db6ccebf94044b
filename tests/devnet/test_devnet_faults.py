"""Checks on a running devnet what agents rely on when a node is in trouble: peers' heights, broken
versions, and jail.

pytest tests/devnet/test_devnet_faults.py
"""

import base64
import json
import unittest

from tests.devnet.upgrade import Homes  # type: ignore[import-not-found]
from tests.support.net import poll  # type: ignore[import-not-found]

GOOD = "1.5.2"


def read_heights(net: Homes, node: int) -> tuple[int, dict[str, int]]:
    """Returns the height that the node works on, and that of each peer by its id."""
    dump = net.call(node, "dump_consensus_state")
    heights = {
        peer["node_address"].split("@")[0]: peer["peer_state"]["round_state"]["height"]
        for peer in dump["peers"]
    }
    assert all(
        isinstance(height, str) for height in [dump["round_state"]["height"], *heights.values()]
    )
    return int(dump["round_state"]["height"]), {
        peer: int(height) for peer, height in heights.items()
    }


def read_node_id(net: Homes, node: int) -> str:
    return str(net.call(node, "status")["node_info"]["id"])


def has_signed(net: Homes, validator: int, height: int) -> bool:
    """Returns whether the commit of the block at this height has the validator's signature."""
    signatures = net.call(0, "block", height=str(height + 1))["block"]["last_commit"]["signatures"]
    return any(signature["validator_address"] == net.address(validator) for signature in signatures)


def restart_with(net: Homes, node: int, version: str) -> None:
    """Restarts the node with this version, and waits until it answers."""
    net.stop_nodes(node)
    net.start_node(node, version)
    poll(lambda: net.answers(node), f"node {node} answers")


class Faults(unittest.TestCase):
    def test_a_node_with_a_wrong_app_hash_looks_well_and_sees_its_peers_advance(self) -> None:
        with Homes("cosmos") as net:
            net.start_all_nodes(GOOD)
            net.wait_for_blocks()
            for version in (f"{GOOD}-other-hash", GOOD):  # the data stay ruined
                restart_with(net, 3, version)
                poll(
                    lambda: "wrong Block.Header.AppHash" in net.read_log(3),
                    "the node says why it is stuck",
                )
                stuck = net.height(3)
                net.next_blocks(4)
                self.assertEqual(net.height(3), stuck)
                self.assertFalse(net.call(3, "status")["sync_info"]["catching_up"])
                shown = base64.b64decode(
                    net.call(3, "abci_info")["response"]["last_block_app_hash"]
                )
                self.assertNotEqual(shown.hex().upper(), net.header(stuck + 1)["app_hash"])
                own, peers = read_heights(net, 3)
                self.assertEqual(own, stuck + 1)
                self.assertEqual(set(peers), {read_node_id(net, node) for node in range(3)})
                self.assertGreaterEqual(min(peers.values()), own + 3)
                self.assertEqual(read_heights(net, 0)[1][read_node_id(net, 3)], own)
            shown = base64.b64decode(net.call(0, "abci_info")["response"]["last_block_app_hash"])
            self.assertEqual(shown.hex().upper(), net.header(stuck + 1)["app_hash"])

    def test_peers_of_a_halted_chain_are_one_block_ahead(self) -> None:
        with Homes("cosmos") as net:
            net.start_all_nodes(GOOD)
            net.wait_for_blocks()
            peer = read_node_id(net, 1)
            net.stop_nodes(2, 3)
            poll(
                lambda: read_heights(net, 0) == (net.height() + 1, {peer: net.height() + 1}),
                "one peer is left",
            )

    def test_a_version_signs_a_third_and_stays_in_sync(self) -> None:
        with Homes("cosmos") as net:
            net.start_all_nodes(GOOD)
            net.wait_for_blocks()
            restart_with(net, 3, f"{GOOD}-signs-a-third")
            first = net.height() + 1
            poll(
                lambda: net.height() > first and has_signed(net, 3, net.height() - 1),
                "it signs a block",
            )
            last = net.next_blocks(7, 3)
            net.wait_height(last)
            self.assertEqual(
                {height % 3 for height in range(first, last) if has_signed(net, 3, height)}, {0}
            )
            self.assertFalse(net.call(3, "status")["sync_info"]["catching_up"])

    def test_a_validator_is_jailed_and_returns(self) -> None:
        with Homes("cosmos", "--signed-blocks-window", "40", "--jail-time", "1s") as net:
            net.start_all_nodes(GOOD)
            net.wait_for_blocks()
            self.assertIn("not jailed", net.command("node", "unjail", "3")[1])
            net.stop_nodes(3)
            poll(
                lambda: net.address(3) not in net.members(net.height()),
                "the chain jails the validator",
            )
            self.assertIn("jailed already", net.command("node", "jail", "3")[1])
            net.start_node(3, GOOD)
            net.wait_for_blocks(3, blocks=6)
            net.hand("node", "unjail", "3")
            self.assertIn(net.address(3), net.members(net.next_blocks(2)))
            net.hand("node", "jail", "2")
            self.assertNotIn(net.address(2), net.members(net.next_blocks(2)))
            net.stop_nodes()
            net.stop()
            status, output = net.command("--chain", "cosmos", "--signed-blocks-window", "50")
            self.assertEqual(status, 1)
            self.assertIn("was created with 40", output)

    def test_no_one_is_jailed_without_the_option(self) -> None:
        with Homes("cosmos") as net:
            self.assertEqual(
                json.loads((net.dir / "genesis.json").read_text())["app_state"]["slashing"], {}
            )
            self.assertIn("jails no one", net.command("node", "jail", "1")[1])
            self.assertIn("is for --chain cosmos", net.command("--signed-blocks-window", "50")[1])
