"""Says which kind of story a seed draws."""

import random

from .backup_stories import BACKUP_SEEDS, draw_backup_story
from .boot_stories import BOOT_SEEDS, draw_boot_story
from .catching_up_stories import CATCHING_UP_SEEDS, draw_catching_up_story
from .handover.story import COPY_SEEDS, HANDOVER_SEEDS, draw_copy_story, draw_hand_over_story
from .height_stories import HEIGHT_SEEDS, draw_height_story
from .hidden_stories import HIDDEN_SEEDS, draw_hidden_story
from .idle_stories import IDLE_SEEDS, draw_idle_story
from .networks.count import COUNT_SEEDS, draw_count_story
from .networks.leftovers import LEFTOVER_SEEDS, draw_leftover_story
from .networks.outlook import OUTLOOK_SEEDS, draw_outlook_story
from .networks.pool import POOL_SEEDS, draw_pool_story
from .networks.rehearsal import REHEARSAL_SEEDS, draw_rehearsal_story
from .networks.spread import SPREAD_SEEDS, draw_spread_story
from .networks.story import (
    FIRST_SEED,
    draw_fixed_fork_story,
    draw_missed_vote_story,
    draw_mixed_return_story,
    draw_network_story,
    draw_network_with_stale_facts,
    draw_overtaken_plan_story,
    draw_volume_binary_story,
)
from .pace_stories import PACE_SEEDS, draw_pace_story
from .page_stories import (
    AFTER_OK_SEEDS,
    AFTER_STALLS_SEEDS,
    SECOND_OUTAGE_SEEDS,
    draw_second_outage_story,
    draw_story_after_ok,
    draw_story_after_stalls,
)
from .pair_stories import draw_pair_story
from .recurring_stories import PAGED_SEEDS, RECURRING_SEEDS, draw_paged_story, draw_recurring_story
from .signer_stories import SIGNER_SEEDS, draw_signer_story
from .slow_stories import (
    SLOW_HOST_SEEDS,
    SLOW_NETWORK_SEEDS,
    draw_slow_host_story,
    draw_slow_network_story,
)
from .spare_stories import SPARE_STORIES
from .stop_stories import STOP_SEEDS, draw_stop_story
from .stored_stories import STORED_STORIES
from .story import SUBJECTS, Story, draw_general_story, draw_mishap_story, draw_story
from .trouble_stories import (
    EXTENSION_SEEDS,
    TROUBLE_SEEDS,
    draw_extension_story,
    draw_trouble_story,
)

PAIR_SEEDS = range(3001, 3301)
FIXED_NETWORKS = {
    3407: draw_missed_vote_story,
    3408: draw_missed_vote_story,
    3409: draw_mixed_return_story,
    3410: draw_overtaken_plan_story,
    3413: draw_volume_binary_story,
} | dict.fromkeys(range(3431, 3434), draw_fixed_fork_story)
NETWORK_SEEDS = range(FIRST_SEED, 100000)
ANY_SUBJECT_SEEDS = range(1000001, 2000001)
MISHAP_SEEDS = (range(3501, 3621), range(2000001, 3000001))
STALE_NETWORK_SEEDS = range(100001, 200001)
DRAWN_STORIES_MIN = 40  # a subject with fewer seeds has fixed stories


def draw_story_of_any_subject(seed: int) -> Story:
    """Draws a subject in proportion to its seeds, and a new story of it."""
    subjects = {PAIR_SEEDS: draw_pair_story, range(1, 301): draw_general_story} | SUBJECTS
    draws = [
        draw for seeds, draw in subjects.items() if len(seeds) >= DRAWN_STORIES_MIN for _ in seeds
    ]
    return random.Random(f"{seed} subject").choice(draws)(seed)


def draw_any_story(seed: int) -> Story:
    if seed in STORED_STORIES:
        return STORED_STORIES[seed]
    if seed in FIXED_NETWORKS:
        return FIXED_NETWORKS[seed](seed)
    if seed in ANY_SUBJECT_SEEDS:
        return draw_story_of_any_subject(seed)
    if any(seed in seeds for seeds in MISHAP_SEEDS):
        return draw_mishap_story(seed)
    if seed in SLOW_HOST_SEEDS:
        return draw_slow_host_story(seed)
    if seed in SLOW_NETWORK_SEEDS:
        return draw_slow_network_story(seed)
    if seed in STOP_SEEDS:
        return draw_stop_story(seed)
    if seed in BACKUP_SEEDS:
        return draw_backup_story(seed)
    if seed in HEIGHT_SEEDS:
        return draw_height_story(seed)
    if seed in BOOT_SEEDS:
        return draw_boot_story(seed)
    if seed in SPARE_STORIES:
        return SPARE_STORIES[seed]
    if seed in CATCHING_UP_SEEDS:
        return draw_catching_up_story(seed)
    if seed in HANDOVER_SEEDS:
        return draw_hand_over_story(seed)
    if seed in PACE_SEEDS:
        return draw_pace_story(seed)
    if seed in COPY_SEEDS:
        return draw_copy_story(seed)
    if seed in IDLE_SEEDS:
        return draw_idle_story(seed)
    if seed in SIGNER_SEEDS:
        return draw_signer_story(seed)
    if seed in EXTENSION_SEEDS:
        return draw_extension_story(seed)
    if seed in TROUBLE_SEEDS:
        return draw_trouble_story(seed)
    if seed in LEFTOVER_SEEDS:
        return draw_leftover_story(seed)
    if seed in RECURRING_SEEDS:
        return draw_recurring_story(seed)
    if seed in SECOND_OUTAGE_SEEDS:
        return draw_second_outage_story(seed)
    if seed in AFTER_OK_SEEDS:
        return draw_story_after_ok(seed)
    if seed in AFTER_STALLS_SEEDS:
        return draw_story_after_stalls(seed)
    if seed in HIDDEN_SEEDS:
        return draw_hidden_story(seed)
    if seed in PAGED_SEEDS:
        return draw_paged_story(seed)
    if seed in OUTLOOK_SEEDS:
        return draw_outlook_story(seed)
    if seed in COUNT_SEEDS:
        return draw_count_story(seed)
    if seed in SPREAD_SEEDS:
        return draw_spread_story(seed)
    if seed in POOL_SEEDS:
        return draw_pool_story(seed)
    if seed in REHEARSAL_SEEDS:
        return draw_rehearsal_story(seed)
    if seed in STALE_NETWORK_SEEDS:
        return draw_network_with_stale_facts(seed)
    if seed in NETWORK_SEEDS:
        return draw_network_story(seed)
    return draw_pair_story(seed) if seed in PAIR_SEEDS else draw_story(seed)
