"""Draws the upgrades for which a count of ready hosts can mislead: two releases for a fork, a node
without peers, a ledger that becomes busy during a turn, and a sentry that lacks the binary.
outlook.py holds the agents' answer against what happens."""

import random

from ..network import POOL
from ..story import Story
from .outlook import draw_plan

COUNT_SEEDS = range(800001, 900001)
CASES = ("other release", "no peers", "busy ledger", "unprepared sentry")


def draw_count_story(seed: int) -> Story:
    """Consecutive seeds take one case after the other. In a pool upgrade a further host lacks the
    binary, so that none is to spare."""
    chance, case = random.Random(f"{seed} count"), CASES[(seed - COUNT_SEEDS[0]) % len(CASES)]
    step = {"do": "upgrade the pool", "after": "the beginning", "wait": 0, "host": 0}
    gaps = [case, case if case == "other release" else "no binary", "", ""]
    chance.shuffle(gaps)
    if case == "other release":
        kind = chance.choice(("fork", "fork that keeps the id"))
        return Story({"chain": "kira, 4 validators"}, [draw_plan(kind, gaps)])
    if case == "unprepared sentry":  # which has the number after the validators
        host = {"chain": POOL, "sentries": "one for one validator"}
        return Story(host, [step | {"gaps": ["", "", "", "no binary", "no binary"]}])
    # With chain.others, its agent would see that the node is stuck.
    others = {f"{gaps.index(case)} others": "no"} if case == "no peers" else {}
    return Story({"chain": POOL} | others, [step | {"gaps": gaps}])
