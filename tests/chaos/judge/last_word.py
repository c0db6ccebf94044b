"""Judges `last-word-true` by the blocks and by what each receiver has got. In every story with a
pager, missed blocks are meant for all receivers, and are urgent."""

import re
from collections.abc import Iterator
from itertools import groupby

from ..history import FOREVER, Block, History, Message, Period
from .excuses import excuse
from .facts import Violation, Violations
from .misses import BLIND_S, MOST_BLOCKS, PAGE_S, is_miss_planned

ALL_CLEAR = re.compile(r"signs again|work again|in the set and signing")
FIRST_RETRY_S = 5


def list_paging_outages(history: History) -> Iterator[tuple[float, Period]]:
    """Yields when each run of missed blocks began, and the time in which it has to page."""

    def is_missed(block: Block) -> bool:
        return block.missed and not block.has_late_vote and not is_miss_planned(history, block)

    for is_outage, group in groupby(history.find_blocks(history.began_at, FOREVER), is_missed):
        run = list(group)
        if is_outage and len(run) >= MOST_BLOCKS:
            due_at = run[MOST_BLOCKS - 1].at + PAGE_S + BLIND_S * (not history.has_other_rpcs)
            yield run[0].at, Period(due_at, run[-1].at)


def find_reachable_from(failures: list[Period], at: float) -> float:
    """The pause between two tries doubles, so it is at most as long as the failure has lasted."""
    ends = (2 * one.until - one.since + FIRST_RETRY_S for one in failures if one.since <= at)
    return max([at, *ends])


def find_all_clear(messages: list[Message], since: float, until: float) -> Message | None:
    """Returns an all-clear that was the latest word at some moment of this time."""
    earlier = [message for message in messages if message.at <= since]
    words = [*earlier[-1:], *(message for message in messages if since < message.at <= until)]
    return next((one for one in words if one.is_end and ALL_CLEAR.search(one.line)), None)


def check_last_word_true(history: History) -> Violations:
    if not history.has_pager or history.chain == "sentry":
        return
    receivers: tuple[tuple[str, list[Message], list[Period]], ...] = (
        ("the pager", history.messages, []),
        ("the webhook", history.webhook_messages, history.webhook_failures),
    )
    for began_at, paging in list_paging_outages(history):
        for name, messages, failures in receivers:
            since = find_reachable_from(failures, paging.since)
            if since <= paging.until and (word := find_all_clear(messages, since, paging.until)):
                yield Violation(
                    max(since, word.at),
                    f"the latest word of {name} is an all-clear",
                    word.line,
                    excuse(history, began_at, since, "agent-disturbed") if word.at <= since else (),
                )
