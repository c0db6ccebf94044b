"""Draws networks that carry something into a halt without noticing: state sync that was left on,
and a proposal that is still open. Neither must change the outcome."""

import itertools
import random

from ..story import Story
from .dimensions import complete_network
from .history import HALTING_KINDS
from .layout import read_layout
from .outlook import draw_outlook_story
from .story import draw_network_story, find_plot

LEFTOVER_SEEDS = range(400001, 500001)


def draw_story_with_halt(seed: int) -> Story:
    """Odd seeds hold the outlook against what happens. Even ones have accidents, and returns."""
    if seed % 2:
        return draw_outlook_story(seed // 2)
    later = itertools.count(seed // 2)
    return draw_network_story(next(one for one in later if find_plot(one).kind in HALTING_KINDS))


def draw_leftover_story(seed: int) -> Story:
    """Of three consecutive seeds, one has state sync, one the proposal, and one both."""
    chance, story = random.Random(f"{seed} leftovers"), draw_story_with_halt(seed)
    numbers = read_layout(complete_network(story)).list_hosts()
    synced = chance.sample(numbers, chance.randint(2, len(numbers))) if seed % 3 != 1 else []
    proposal = {
        "do": "propose too late",
        "restarts": chance.random() < 0.5,
        "after": "the upgrade's time",
        "wait": -20,
        "host": chance.choice(numbers),
    }
    return Story(
        story.host | {f"{number} state_sync": "left on" for number in synced},
        story.steps + [proposal] * (seed % 3 != 0),
    )
