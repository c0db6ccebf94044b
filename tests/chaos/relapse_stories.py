"""Draws the stories with two open alerts and a relapse, for `last-word-true`, and those with an
outage after an OK, for `misses-page`."""

import random
from typing import Any

from .network import LATE_JAIL
from .relapses import (
    AFTER_OK_S,
    AFTER_RELAPSE_S,
    FAULTS,
    PAUSES_S,
    QUIET_MINUTES,
    RULES,
    SECOND_PROBLEMS,
)
from .story import HOST_DIMENSIONS, Story

RELAPSE_SEEDS = range(4701, 4801)
AFTER_OK_SEEDS = range(5901, 5961)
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


def draw_story_after_ok(seed: int) -> Story:
    """The pauses take turns. In every second story the agent is restarted at some time."""
    chance, number = random.Random(f"{seed} after OK"), seed - AFTER_OK_SEEDS.start
    host = {
        "chain": chance.choice((LATE_JAIL, LATE_JAIL, "kira", "dcl")),
        "driver": chance.choice(tuple(HOST_DIMENSIONS["driver"])),
        "others": chance.choice(("no", "yes")),
        "pager": "for any story",
    }
    at_once = {"after": "time", "wait": 0}
    receiver = {
        "do": "add a receiver",
        **at_once,
        "rules": chance.choice(RULES),
        "quiet_minutes": 0,
    }
    outages = {
        "do": "fail three times",
        "after": "time",
        "wait": 40,
        "faults": chance.choices(FAULTS, k=3),
        "after_ok_s": AFTER_OK_S[number % len(AFTER_OK_S)],
        "after_relapse_s": AFTER_RELAPSE_S[number % len(AFTER_RELAPSE_S)],
        "webhook_fails": number % 3 == 0,
        "restart_s": chance.randrange(100, 900) * chance.randrange(2),
    }
    return Story(host, [receiver, outages])
