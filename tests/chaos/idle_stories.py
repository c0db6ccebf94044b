"""Draws stories on a DCL chain that rests for ten minutes: a patch, and often an accident or
an upgrade right after the burst of blocks that its turn has made."""

import random
from typing import Any

from .story import HOST_DIMENSIONS, Story

IDLE_SEEDS = range(3951, 3967)
PATCHES = ("good", "comes early", "wrong app hash", "exits late")
SEQUELS: tuple[dict[str, Any], ...] = (
    {"do": "do nothing"},
    {"do": "kill the node"},
    {"do": "kill the agent"},
    {"do": "upgrade the chain", "blocks": 15, "prepared": True, "version": {"behaviour": "good"}},
)


def draw_idle_story(seed: int) -> Story:
    """Each driver meets each kind of patch."""
    chance = random.Random(f"{seed} idle")
    version = {"behaviour": PATCHES[seed // 4 % 4], "seconds": 20}
    rest = {"do": "let the chain rest", "after": "time", "wait": 0, "seconds": 880}
    patch = {"do": "insist on a version", "after": "time", "wait": 20, "version": version}
    sequels = SEQUELS
    if version["behaviour"] == "comes early":  # a story has only one plan
        patch = {"do": "install an upgrade early", "after": "time", "wait": 20}
        sequels = SEQUELS[:-1]
    elif version["behaviour"] == "wrong app hash" and seed % 2:
        version["behaviour"] = "busy and stuck"
    sequel = chance.choice(sequels) | {"after": "start", "wait": chance.choice((45, 150))}
    return Story(
        {
            "chain": "dcl-idle",
            "driver": tuple(HOST_DIMENSIONS["driver"])[seed % 4],
            "others": chance.choice(("no", "yes")),
        },
        [rest, patch, sequel],
    )
