"""Draws stories in which only the node's own words tell of an upgrade, or are false."""

import random
from typing import Any

from .catching_up import LIES
from .story import HOST_DIMENSIONS, Story

CATCHING_UP_SEEDS = range(4901, 4951)
STEPS: tuple[dict[str, Any], ...] = (
    {"do": "catch up to an upgrade", "after_what": "an outage after the vote", "switches": True},
    {"do": "catch up to an upgrade", "after_what": "an outage before the vote", "switches": True},
    {"do": "catch up to an upgrade", "after_what": "a patch", "switches": True},
    {"do": "catch up to an upgrade", "after_what": "a patch", "switches": False},
    *({"do": "pretend to need an upgrade", "lie": lie} for lie in LIES),
)


def draw_catching_up_story(seed: int) -> Story:
    """Each driver meets each step, without chain.others. Later seeds draw that too."""
    chance, number = random.Random(f"{seed} catching up"), seed - CATCHING_UP_SEEDS.start
    drivers = tuple(HOST_DIMENSIONS["driver"])
    host = {"chain": chance.choice(("dcl", "cosmos")), "driver": drivers[number % len(drivers)]}
    if number >= len(drivers) * len(STEPS):
        host["others"] = chance.choice(("no", "yes"))
    return Story(host, [STEPS[number // len(drivers) % len(STEPS)] | {"after": "time", "wait": 0}])
