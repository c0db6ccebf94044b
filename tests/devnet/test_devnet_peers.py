"""Checks that the file `peers` in a home decides whom a devnet's node reaches (sim/devnet/peers.h),
that `pace` decides how fast it catches up (sim/devnet/node/pace.h), that the chain signs for
followers (sim/devnet/followers.h), and that it notes its sets.

pytest tests/devnet/test_devnet_peers.py
"""

import time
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


class Pace(unittest.TestCase):
    def test_a_node_catches_up_from_its_data_and_votes_only_then(self) -> None:
        """The chain halts meanwhile, so that the end does not depend on the machine's speed."""
        seen: list[tuple[int, bool]] = []

        def is_level() -> bool:
            about = net.call(0, "status")["sync_info"]
            seen.append((int(about["latest_block_height"]), about["catching_up"]))
            return not about["catching_up"]

        with Homes() as net:
            for node in (1, 2, 3):
                net.start_node(node)
            net.wait_for_blocks(1, 2, 3, blocks=12)
            net.stop_nodes(3)
            head = net.height(1)
            (net.dir / "node/0/pace").write_text("2 2\n")
            began = time.monotonic()
            net.start_node(0)
            poll(lambda: net.answers(0), "it answers")
            poll(is_level, "it has caught up")
            self.assertGreater(time.monotonic() - began, (head - 4) / 2)
            self.assertTrue(all(is_catching_up for height, is_catching_up in seen if height < head))
            poll(lambda: count_votes(net, 0), "it signs")
            self.assertGreater(min(list_voted_heights(net, 0)), head)


class Followers(unittest.TestCase):
    def test_followers_sign_only_with_their_leader_and_while_they_are_listed(self) -> None:
        with Homes() as net:
            followers = net.dir / "chain/followers"
            net.hand("chain", "stop")
            followers.write_text("1 2 3")
            net.hand("chain", "start")
            net.start_node(0)
            net.start_node(1)
            net.wait_for_blocks(0, 1)
            self.assertEqual(len(list_peers(net, 0)), 3)
            followers.write_text("1 2")
            net.next_blocks(3, 0)
            self.assertEqual(len(list_peers(net, 0)), 2)
            followers.write_text("1 2 3")
            net.stop_nodes(1)
            self.assertEqual(list_peers(net, 0), [])
            poll(
                lambda: net.call(0, "consensus_state")["round_state"]["height/round/step"].endswith(
                    "/4"
                ),
                "the chain waits for prevotes",
            )
            net.assert_no_blocks(0)
