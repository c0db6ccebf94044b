"""Says which kind of story a seed draws."""
from .networks.story import (
    FIRST_SEED,
    draw_missed_vote_story,
    draw_mixed_return_story,
    draw_network_story,
)
from .pair_stories import draw_pair_story
from .story import Story, draw_story

PAIR_SEEDS = range(3001, 3301)
MISSED_VOTE_SEEDS = range(3407, 3409)
MIXED_RETURN_SEED = 3409
NETWORK_SEEDS = range(FIRST_SEED, 100000)


def draw_any_story(seed: int) -> Story:
    if seed in MISSED_VOTE_SEEDS:
        return draw_missed_vote_story(seed)
    if seed == MIXED_RETURN_SEED:
        return draw_mixed_return_story(seed)
    if seed in NETWORK_SEEDS:
        return draw_network_story(seed)
    return draw_pair_story(seed) if seed in PAIR_SEEDS else draw_story(seed)
