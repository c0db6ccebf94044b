"""Checks that the file `peers` in a home decides whom a devnet's node reaches (sim/devnet/peers.h), and that the chain notes its sets.

    pytest tests/devnet/test_devnet_peers.py
"""
import unittest

from tests.devnet.upgrade import Homes
from tests.support.net import poll


def write_peers(net: Homes, node: int, *lines: str) -> None:
    new = net.dir / f"node/{node}/peers.new"
    new.write_text("".join(f"{line}\n" for line in lines))
    new.rename(new.with_name("peers"))


def list_peers(net: Homes, node: int) -> list[str]:
    return [peer["node_info"]["id"] for peer in net.call(node, "net_info")["peers"]]


def count_votes(net: Homes, node: int) -> int:
    return sum(line.startswith(net.address(node)) for line in (net.dir / "chain/signed").read_text().splitlines())


class Peers(unittest.TestCase):
    def test_a_node_that_is_cut_off_gets_no_blocks_and_signs_none(self) -> None:
        with Homes() as net:
            write_peers(net, 0, "all")
            net.start_all_nodes()
            net.wait_for_blocks()
            other = net.call(1, "status")["node_info"]["id"]
            write_peers(net, 0, "0", other, "0" * 40)
            poll(lambda: list_peers(net, 0) == [other], "it has read the file")
            height, votes = net.height(0), count_votes(net, 0)
            net.next_blocks(5, 1)
            self.assertEqual((net.height(0), count_votes(net, 0)), (height, votes))
            write_peers(net, 0, str(height + 2), other)
            net.wait_height(height + 2, 0)
            net.next_blocks(2, 1)
            self.assertEqual((net.height(0), count_votes(net, 0)), (height + 2, votes))
            write_peers(net, 0, "all", other)
            poll(lambda: count_votes(net, 0) > votes, "it signs again")
            name, first, *members = (net.dir / "chain/sets").read_text().split()
            self.assertEqual((name, first, sorted(members)), ("0" * 64, "1", sorted(map(net.address, range(4)))))
