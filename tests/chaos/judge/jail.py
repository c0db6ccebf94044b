"""Judges `paged-before-jail` by the blocks and by what the operator's pager has got. A story
without a pager cannot violate it."""

from itertools import groupby

from ..history import FOREVER, Block, Event, History
from .excuses import excuse
from .facts import Violation, Violations, count_missed
from .misses import PAGE_S, has_standing_page

LEAST_BLOCKS = 5  # fewer missed blocks in a row page no one, however few are left
AGENT_S = 60  # a new agent has so long to page


def list_silences(history: History) -> list[list[Block]]:
    """Returns the runs of blocks that the validator has missed in a row."""
    blocks = history.find_blocks(history.began_at, FOREVER)
    return [list(run) for is_missed, run in groupby(blocks, lambda one: one.missed) if is_missed]


def count_blocks_left(history: History, first_missed: Block) -> int:
    """A Cosmos chain counts within a window, and KIRA only in a row."""
    earlier = count_missed(history, first_missed.at) - 1 if history.chain == "cosmos" else 0
    return history.forgiven_blocks - earlier


def follows_upgrade(history: History, first_missed: Block) -> bool:
    """Returns whether the validator has signed up to an upgrade, which is no planned work."""
    earlier = [block.at for block in history.blocks if block.at < first_missed.at]
    since = min(earlier[-2:], default=first_missed.at)
    return history.count_events(since, first_missed.at, Event.UPGRADE_HEIGHT_REACHED) > 0


def check_paged_before_jail(history: History) -> Violations:
    """Only the truth counts here, so no diagnosis of an upgrade is an excuse. Planned work and
    KIRA's ladder are, while they last; `misses-page` judges the former."""
    if not history.has_pager or not history.forgiven_blocks:
        return
    for silence in list_silences(history):
        left = count_blocks_left(history, silence[0])
        excuses = ("ladder",) if follows_upgrade(history, silence[0]) else ("ladder", "within-turn")
        for block in silence[max(left // 2, LEAST_BLOCKS) :]:
            due_at = block.at + PAGE_S
            if due_at <= silence[-1].at and not has_standing_page(history, block.at, due_at):
                yield Violation(
                    due_at,
                    "no page although half of the time to jail is used",
                    f"{block.height - silence[0].height + 1} of {left} blocks",
                    excuse(history, block.at, block.at, *excuses)
                    + excuse(history, block.at - AGENT_S, due_at, "agent-disturbed"),
                )
