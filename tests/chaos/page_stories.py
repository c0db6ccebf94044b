"""Draws the stories with two open alerts and a second outage, for `last-word-true`, and those with
several outages or a long one, for `misses-page`."""

import random
from typing import Any

from .network import LATE_JAIL
from .pages import (
    AFTER_OK_S,
    AFTER_SECOND_S,
    FAULTS,
    LATER_OUTAGE_S,
    LONG_S,
    PAUSES_S,
    QUIET_MINUTES,
    RULES,
    SECOND_PROBLEMS,
)
from .story import HOST_DIMENSIONS, Story

SECOND_OUTAGE_SEEDS = range(4701, 4801)
AFTER_OK_SEEDS = range(5901, 5961)
AFTER_STALLS_SEEDS = range(5961, 5985)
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


def draw_second_outage_story(seed: int) -> Story:
    """Second problems and quiet hours take turns. The agent can be restarted at any time."""
    chance, number = random.Random(f"{seed} second outage"), seed - SECOND_OUTAGE_SEEDS.start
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
            "do": "fail again after an end",
            "after": "time",
            "wait": UNDONE_S if has_patch else 40,
            "second": second,
            "fault": chance.choice(FAULTS),
            "next_fault": chance.choice(FAULTS),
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
        "after_second_s": AFTER_SECOND_S[number % len(AFTER_SECOND_S)],
        "webhook_fails": number % 3 == 0,
        "restart_s": chance.randrange(100, 900) * chance.randrange(2),
    }
    return Story(host, [receiver, outages])


def draw_story_after_stalls(seed: int) -> Story:
    """In every fourth story the outage lasts until its page is repeated."""
    chance, number = random.Random(f"{seed} after stalls"), seed - AFTER_STALLS_SEEDS.start
    host = {
        "chain": LATE_JAIL,
        "driver": chance.choice(tuple(HOST_DIMENSIONS["driver"])),
        "others": chance.choice(("no", "yes")),
        "pager": "for any story",
    }
    receiver = {
        "do": "add a receiver",
        "after": "time",
        "wait": 0,
        "rules": RULES[number // 4 % len(RULES)],
        "quiet_minutes": 0,
    }
    outage = {
        "do": "fail after stalls",
        "after": "time",
        "wait": 40,
        "fault": FAULTS[number % len(FAULTS)],
        "seconds": LONG_S if number % 4 == 3 else LATER_OUTAGE_S,
    }
    return Story(host, [receiver, outage])
