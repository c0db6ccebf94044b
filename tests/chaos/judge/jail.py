"""Judges `paged-before-jail` by the blocks and by what the operator's pager has got. A story
without a pager cannot violate it."""

from itertools import groupby

from ..history import FOREVER, Block, History
from .excuses import excuse
from .facts import Violation, Violations, count_missed
from .misses import PAGE_S, WORK_EXCUSES, has_standing_page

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


def check_paged_before_jail(history: History) -> Violations:
    """Only the truth counts here, so no diagnosis of an upgrade is an excuse. Planned work and
    KIRA's ladder are, while they last; `misses-page` judges the former."""
    if not history.has_pager or not history.forgiven_blocks:
        return
    excuses = [name for name in WORK_EXCUSES if name != "upgrade-unseen"]
    for silence in list_silences(history):
        left = count_blocks_left(history, silence[0])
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
