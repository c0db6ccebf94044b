"""Checks that the file `peers` in a home decides whom a devnet's node reaches (sim/devnet/peers.h),
and that the chain notes its sets.

pytest tests/devnet/test_devnet_peers.py
"""

import unittest

from tests.devnet.upgrade import Homes
from tests.support.net import poll
from tests.support.spare import Spare

RUN_BLOCKS = 25  # in their time, each node greets the chain process several times


def write_peers(net: Homes, node: int, *lines: str) -> None:
    new = net.dir / f"node/{node}/peers.new"
    new.write_text("".join(f"{line}\n" for line in lines))
    new.rename(new.with_name("peers"))


def list_peers(net: Homes, node: int) -> list[str]:
    return [peer["node_info"]["id"] for peer in net.call(node, "net_info")["peers"]]


def list_voted_heights(net: Homes, node: int) -> list[int]:
    return [
        int(line.split()[2])
        for line in (net.dir / "chain/signed").read_text().splitlines()
        if line.startswith(net.address(node))
    ]


def count_votes(net: Homes, node: int) -> int:
    return len(list_voted_heights(net, node))


class Peers(unittest.TestCase):
    def test_a_node_that_is_cut_off_does_not_silence_a_spare(self) -> None:
        def has_signed_without_a_gap() -> bool:
            latest = [height for height in list_voted_heights(net, 0) if height > cut_at][
                -RUN_BLOCKS:
            ]
            return bool(latest) and latest == list(range(latest[0], latest[0] + RUN_BLOCKS))

        with Homes() as net, Spare(net) as spare:
            write_peers(net, 0, "all")
            net.start_all_nodes()
            net.wait_for_blocks()
            write_peers(net, 0, "0")
            cut_at = net.next_blocks(3, 1)
            spare.start(next_to_node=True)
            poll(has_signed_without_a_gap, "the spare signs each block")
            write_peers(net, 0, "all")
            net.wait_height(net.height(1), 0)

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
            self.assertEqual(
                (name, first, sorted(members)), ("0" * 64, "1", sorted(map(net.address, range(4))))
            )
