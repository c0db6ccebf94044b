"""30 validators, 30 agents, real sockets: every node is upgraded in turn, and the network does not notice. What is true
is read from the chain (judge.py), and every agent's journal decides the same again.

    STAGGER=build/dev/stagger python3 -m tests.fleet.reboot [--validators N] [--block-time TIME]
"""
import argparse
import collections
import time

from tests.fleet.fleet import Fleet
from tests.fleet.judge import judge_fleet
from tests.support.net import need_stagger
from tests.fleet.place import Place, own_world

VERSION = "v2"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--validators", type=int, default=30)
    parser.add_argument("--block-time", default="1s")
    options = parser.parse_args()
    need_stagger()
    own_world()
    with Place(options.validators, cables=False) as place:
        with Fleet(place, options.block_time, [VERSION]) as fleet:
            fleet.wait_all_sign()
            begin = time.monotonic()
            fleet.reboot_all(VERSION)
            fleet.wait_done(VERSION)
            print(f"all are upgraded in {time.monotonic() - begin:.0f} s", flush=True)
            record, figures = judge_fleet(fleet)
            turns = collections.Counter(who for _, who in record.happened())
            assert set(turns) == record.sets[1] and set(turns.values()) == {1}, f"turns: {turns}"
            fleet.quiet()
            fleet.heard()
            fleet.replay()
            print(figures)


if __name__ == "__main__":
    main()
