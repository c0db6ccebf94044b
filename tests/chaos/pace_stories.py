"""Draws stories in which a signing state rises during a trial: with a patch that lags, and with a
good one behind a proxy that fails, on a chain that keeps its pace or slows down."""

import random
from typing import Any

from .host.behaviours import BEHAVIOURS
from .story import HOST_DIMENSIONS, Story

Step = dict[str, Any]
PACE_SEEDS = range(4601, 4701)
SILENCE_S = 540  # in which the clock's estimate uses up the whole budget


def make_step(name: str, after: str = "time", wait: float = 0, **arguments: Any) -> Step:
    return {"do": name, "after": after, "wait": wait, **arguments}


def draw_steps(chance: random.Random, subject: int, is_plain: bool) -> list[Step]:
    """A plain story has a node at half the pace, and no accident."""
    paces = BEHAVIOURS["lags in silence"].seconds
    silent = {
        "behaviour": "lags in silence",
        "seconds": paces[0 if is_plain else chance.randrange(len(paces))],
    }
    behind_proxy = make_step(
        "patch behind a proxy",
        version={"behaviour": "good"},
        up_s=chance.choice((0, 45)),
        down_s=SILENCE_S,
    )
    steps = (
        [make_step("insist on a version", version=silent)],
        [make_step("insist on a version", version={"behaviour": "lags"})],
        [behind_proxy],
        [behind_proxy | {"slows_chain": True}]
        if is_plain or chance.random() < 0.5
        else [behind_proxy, make_step("slow down the chain", wait=60, seconds=2 * SILENCE_S)],
    )[subject]
    accident = make_step(
        "kill the agent", "start" if len(steps) == 1 else "time", chance.choice((30, 150))
    )
    return steps if is_plain or chance.random() < 0.5 else [*steps, accident]


def draw_pace_story(seed: int) -> Story:
    """Drivers, chain.others and subjects take turns, so 32 seeds have each combination."""
    number = seed - PACE_SEEDS.start
    host = {
        "chain": "cosmos",
        "driver": tuple(HOST_DIMENSIONS["driver"])[number % 4],
        "others": ("no", "yes")[number // 4 % 2],
    }
    return Story(host, draw_steps(random.Random(f"{seed} pace"), number // 8 % 4, number < 32))
