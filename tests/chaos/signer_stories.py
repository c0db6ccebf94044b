"""Draws stories in which the node's remote signer is away for a while: during a patch, its trial or
a switch at a height, or for no reason."""

import random
from typing import Any

from .story import HOST_DIMENSIONS, Story, draw_step

SIGNER_SEEDS = range(3701, 3765)
ACCIDENTS = {
    "kill the agent": 2,
    "restart the agent": 2,
    "kill the node": 1,
    "type what status shows": 2,
}


def draw_signer_story(seed: int) -> Story:
    """Drivers and occasions take turns. The signer is back before the budget of a patch is used up,
    so a good one has to stay."""
    chance = random.Random(f"{seed} signer")
    good = {"behaviour": "good"}
    patch = {"do": "insist on a version", "after": "time", "wait": 0, "version": good}
    upgrade = {
        "do": "upgrade the chain",
        "after": "time",
        "wait": 0,
        "blocks": 15,
        "prepared": True,
        "version": good,
    }
    first, after, wait = (
        (patch, "stop", 0),
        (patch, "start", 45),
        (upgrade, "stop", 0),
        (None, "time", 0),
    )[seed // 4 % 4]
    chain = chance.choice(
        ("dcl", "cosmos") if first is upgrade else ("kira", "dcl", "cosmos", "cosmos")
    )
    steps: list[dict[str, Any]] = [first] if first else []
    steps.append(
        {
            "do": "lose the signer",
            "after": after,
            "wait": wait,
            "seconds": chance.choice((100, 40, 180)),
        }
    )
    if chance.random() < 0.4:
        accident = draw_step(chance, chain, False, ACCIDENTS) | {
            "after": "time",
            "wait": chance.choice((10, 30, 80)),
        }
        accident.pop("kill", None)
        steps.append(accident)
    return Story(
        {
            "chain": chain,
            "driver": tuple(HOST_DIMENSIONS["driver"])[seed % 4],
            "remote_signer": "yes",
        },
        steps,
    )
