"""Tests four validators, the fewest that can take turns: every node is upgraded once, under its own
permit, and all return. It checks only what holds on a machine of any speed; reboot.py also checks
signatures and the floor.

    STAGGER=build/dev/stagger python3 -m tests.fleet.small
"""

import collections

from tests.fleet.fleet import Fleet
from tests.fleet.judge import Rule, judge_permits, read, turns_of
from tests.fleet.place import Place, own_world
from tests.support.net import need_stagger

VERSION = "v2"


def main():
    need_stagger()
    own_world()
    with Place(4, cables=False) as place, Fleet(place, "1s", [VERSION], patience_s=500) as fleet:
        fleet.wait_all_sign()
        fleet.reboot_all(VERSION)
        fleet.wait_done(VERSION)
        record, turns = read(fleet), turns_of(fleet.net.urls[0], fleet.charter)
        judge_permits(record, Rule(record, turns[0]["charter"]), turns)
        paused = collections.Counter(who for _, who in record.happened())
        assert paused == collections.Counter(record.sets[1]), f"turns: {paused}"
        assert record.sets[record.head + 1] == record.sets[1], "not everybody is back"
        fleet.replay()
        print(f"{record.head} blocks, {len(paused)} turns")


if __name__ == "__main__":
    main()
