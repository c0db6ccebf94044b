"""Draws the stories whose operator has a pager, for `misses-page`."""

import random

from .network import LATE_JAIL
from .recurring import DOWNS_S, PARTS
from .story import HOST_DIMENSIONS, Story, draw_general_story, draw_step

RECURRING_SEEDS = range(4101, 4261)
PAGED_SEEDS = range(4261, 4401)
ACCIDENTS = {"kill the agent": 2, "restart the agent": 2, "type what status shows": 1}
TO_JAIL_S = 19 * 60  # a validator that misses two blocks of three is jailed by then


def draw_recurring_story(seed: int) -> Story:
    """Parts and periods take turns. On the chain that jails early, the trouble lasts until then."""
    chance, number = random.Random(f"{seed} recurring"), seed - RECURRING_SEEDS.start
    part = PARTS[number % len(PARTS)]
    down_s = DOWNS_S[number // len(PARTS) % len(DOWNS_S)]
    # On KIRA and DCL a maintenance takes the validator out of the set, so a spare signs nothing.
    chain = chance.choice(("cosmos", LATE_JAIL) + ("kira", "dcl") * (part != "spare"))
    host = {
        "chain": chain,
        "driver": chance.choice(tuple(HOST_DIMENSIONS["driver"])),
        "others": "yes" if part == "spare" else chance.choice(("no", "yes")),
        "remote_signer": "yes" if part == "signer" else "no",
        "pager": "for any story",
    }
    trouble = {
        "do": "fail again and again",
        "after": "time",
        "wait": 0,
        "part": part,
        "down_s": down_s,
        "up_s": chance.choice((6, 9, 12)),
        "seconds": TO_JAIL_S if chain == "cosmos" and chance.random() < 0.5 else 300,
    }
    accident = draw_step(chance, chain, False, ACCIDENTS) | {"after": "time", "wait": 200}
    accident.pop("kill", None)
    return Story(host, [trouble, accident] if chance.random() < 0.3 else [trouble])


def draw_paged_story(seed: int) -> Story:
    """Returns a general story with a pager. The lower seeds have none, since its process would
    change their order of events."""
    story = draw_general_story(seed)
    return story if story.is_calm() else Story(story.host | {"pager": "for any story"}, story.steps)
