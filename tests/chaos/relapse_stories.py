"""Draws the stories with two open alerts and a relapse, for `last-word-true`."""

import random
from typing import Any

from .network import LATE_JAIL
from .relapses import FAULTS, PAUSES_S, QUIET_MINUTES, RULES, SECOND_PROBLEMS
from .story import HOST_DIMENSIONS, Story

RELAPSE_SEEDS = range(4701, 4801)
BAD_PATCH = {
    "do": "install",
    "after": "time",
    "wait": 40,
    "version": {"behaviour": "exits early", "seconds": 1},
    "options": "",
    "in_place": False,
    "twice": False,
}
UNDONE_S = 300  # the bad patch is undone by then


def draw_relapse_story(seed: int) -> Story:
    """Second problems and quiet hours take turns. The agent can be restarted at any time."""
    chance, number = random.Random(f"{seed} relapse"), seed - RELAPSE_SEEDS.start
    second = SECOND_PROBLEMS[number % len(SECOND_PROBLEMS)]
    has_patch = second == "a failed turn"
    host = {
        "chain": chance.choice((LATE_JAIL, LATE_JAIL, "kira", "dcl")),
        "driver": chance.choice(tuple(HOST_DIMENSIONS["driver"])),
        "others": chance.choice(("no", "yes")),
        "pager": "for any story",
    }
    steps: list[dict[str, Any]] = [
        {
            "do": "add a receiver",
            "after": "time",
            "wait": 0,
            "rules": chance.choice(RULES),
            "quiet_minutes": QUIET_MINUTES[number // len(SECOND_PROBLEMS) % len(QUIET_MINUTES)],
        },
        *[BAD_PATCH] * has_patch,
        {
            "do": "relapse after an end",
            "after": "time",
            "wait": UNDONE_S if has_patch else 40,
            "second": second,
            "fault": chance.choice(FAULTS),
            "relapse": chance.choice(FAULTS),
            "pause_s": chance.choice(PAUSES_S),
        },
    ]
    if chance.random() < 0.4:
        wait = chance.randrange(60, 300)
        steps.append({"do": "restart the agent", "after": "time", "wait": wait, "seconds": 5})
    return Story(host, steps)
