"""A node that is killed after a block, and started again in time to propose the next one, forgets votes: of a commit it
knows only the two thirds that it went on with, so that others seem to have missed the block. The judge of the fleets
excuses them, with the proposer's fault and not without.

    STAGGER=build/dev/stagger python3 -m tests.real.proposer
"""
import collections
import signal
import time

from tests.real.network import RealNet
from tests.support.net import need_stagger, poll
from tests.real.peers import peer
from tests.fleet import judge

COUNT = 4  # of which three suffice
ATTEMPTS = 30  # most of them show it


def proposer(net, height):
    address = net.call(0, "block", height=str(height))["block"]["header"]["proposer_address"]
    return next(i for i in range(net.count) if net.address(i) == address)


def kill_next_proposer(net):
    """As soon as there is a new block; at equal powers they take turns. Returns the height, who was hit, and when."""
    height = net.next_blocks(1)
    number = proposer(net, height + 1 - COUNT)
    poll(lambda: net.height(number) >= height, f"node {number} has block {height}", again_s=0.01)
    now = time.time()
    net.end_node(number, signal.SIGKILL)
    net.start_node(number)
    net.wait_height(height + 1)
    return height, number, now


def missing(net, height):
    """Who is not in the commit that the next block holds."""
    signatures = net.call(0, "block", height=str(height + 1))["block"]["last_commit"]["signatures"]
    signed = {s["validator_address"] for s in signatures if s["block_id_flag"] == judge.FOR_BLOCK}
    return [i for i in range(net.count) if net.address(i) not in signed]


def main():
    peer("sekaid")
    need_stagger()
    with RealNet("kira", COUNT, "--block-time", "1s", "--timeout-propose", "10s") as net:
        net.wait_height(COUNT + 1)
        faults, forgotten = collections.defaultdict(list), []
        for attempts in range(1, ATTEMPTS + 1):
            height, killed, when = kill_next_proposer(net)
            faults[net.address(killed)].append((when, when, "node killed"))
            # If the node was too slow to propose, a missing vote was merely late.
            has_proposed = proposer(net, height + 1) == killed
            if forgotten := [number for number in missing(net, height) if number != killed and has_proposed]:
                break
        assert forgotten, f"nobody's vote was forgotten in {attempts} attempts"
        print(f"attempt {attempts}: node {killed} proposed block {height + 1} without the vote of {forgotten}")
        net.next_blocks(3)
        record = judge.Record(net.urls, {v["account"]: v["address"].upper() for v in net.public["validators"]})
        record.head = height + 1  # only this block is judged, since any other can lack a late vote
        assert judge.judge_signatures(record, faults, first=height) > 0
        try:
            judge.judge_signatures(record, {}, first=height)
        except AssertionError as error:
            assert f"block {height} " in str(error) and net.address(forgotten[0]) in str(error), error
            return
        raise AssertionError("without a fault the judge has nothing to say")


if __name__ == "__main__":
    main()
