"""Draws the stories in which a Cosmos chain continues unseen after an upgrade, for
`paged-before-jail`."""

import random
from typing import Any

from .network import EARLY_JAIL
from .story import HOST_DIMENSIONS, Story

HIDDEN_SEEDS = range(5601, 5633)
HIDDEN_S = 5 * 60  # most of the time to jail
WAYS = ("cut off", "migrates")
SOURCES = ("one that ails", "no")  # no one upgrades the former, so it stands at the height


def draw_hidden_story(seed: int) -> Story:
    """Ways, sources and drivers take turns. From the seventeenth seed on, the agent restarts."""
    chance, number = random.Random(f"{seed} hidden"), seed - HIDDEN_SEEDS.start
    host = {
        "chain": EARLY_JAIL,
        "driver": tuple(HOST_DIMENSIONS["driver"])[number // 4 % 4],
        "others": SOURCES[number // 2 % 2],
        "link": "can fail",
        "pager": "for any story",
    }
    migrates = {"behaviour": "migrates in memory", "seconds": HIDDEN_S}
    is_cut_off = WAYS[number % 2] == "cut off"
    steps: list[dict[str, Any]] = [
        {
            "do": "upgrade the chain",
            "after": "time",
            "wait": 0,
            "version": {"behaviour": "good"} if is_cut_off else migrates,
            "blocks": 15,
            "prepared": True,
        }
    ]
    if is_cut_off:
        outage = {"outage": "cut off at the height", "seconds": HIDDEN_S}
        steps.append({"do": "suffer an outage", "after": "time", "wait": 0, **outage})
    if number >= 16:
        wait = chance.randrange(30, 150)
        steps.append({"do": "restart the agent", "after": "stop", "wait": wait, "seconds": 5})
    return Story(host, steps)
