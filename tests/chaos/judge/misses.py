"""Judges `misses-page` by the blocks and by what the operator's pager has got. A story without a
pager cannot violate it."""

from itertools import pairwise

from ..history import FOREVER, Block, Event, History, Message
from .excuses import excuse
from .facts import FORGIVEN_BLOCKS, NOTICED_BLOCKS, Violation, Violations, count_missed
from .open_pages import DELIVERY_S, check_open_pages, find_end, list_pages

# Of 20 blocks. The agent's rule needs 11, and a single run that ends at once is over.
MOST_BLOCKS = 13
NEAR_JAIL_BLOCKS = 0.85 * FORGIVEN_BLOCKS  # the agent's rule needs three quarters
PAGE_S = 30
SIGNED_BLOCKS = 3  # of which one has the signature when an alert ends
BLIND_S = 60  # more, for an agent whose only source is away for a period of the trouble
OUTAGE_KINDS = ("node", "signing", "away", "failed")
WORK_EXCUSES = ("within-turn", "ladder", "upgrade-unseen")


def has_standing_page(history: History, since: float, until: float) -> bool:
    """Returns whether a critical alert was open at some moment of this time."""
    return any(
        page.at <= until and since <= find_end(history, page) for page in list_pages(history)
    )


def is_miss_planned(history: History, block: Block) -> bool:
    """Once a spare has signed, work explains no missed block until the key is taken back."""
    for shift in history.shifts:
        has_signed = any(one.signed for one in history.find_blocks(shift.since, block.at))
        if has_signed and block.at <= shift.until:
            return False
    return bool(excuse(history, block.at, block.at, *WORK_EXCUSES))


def list_unpaged_misses(history: History) -> Violations:
    counted = [
        block
        for block in history.find_blocks(history.began_at, FOREVER)
        if block.signed or (block.in_set and not is_miss_planned(history, block))
    ]
    for end in range(MOST_BLOCKS, len(counted) + 1):
        window = counted[max(0, end - NOTICED_BLOCKS) : end]
        missed = [block for block in window if block.missed and not block.has_late_vote]
        due_at = window[-1].at + PAGE_S + BLIND_S * (not history.has_other_rpcs)
        if len(missed) < MOST_BLOCKS or not window[-1].missed or due_at > history.blocks[-1].at:
            continue
        if not has_standing_page(history, window[-1].at, due_at):
            yield Violation(
                due_at,
                "no page while most blocks are missed",
                f"{len(missed)} of {len(window)}",
                excuse(history, missed[0].at, due_at, "agent-disturbed"),
            )


def list_unpaged_jails(history: History) -> Violations:
    """Work is no excuse here. An agent without a second source cannot see what a spare misses."""
    if history.chain != "cosmos" or history.count_events(0, FOREVER, Event.JAILED_ON_PURPOSE):
        return
    for block, following in pairwise(history.blocks):
        is_last = block.in_set and not following.in_set
        count = count_missed(history, block.at) if block.missed or is_last else 0
        is_jailed = is_last and count >= FORGIVEN_BLOCKS
        due_at = block.at - PAGE_S if is_jailed else block.at + PAGE_S
        if count < NEAR_JAIL_BLOCKS or due_at > history.blocks[-1].at:
            continue
        if not has_standing_page(history, min(block.at, due_at), due_at):
            names = ("agent-disturbed", *["no-other-node"] * bool(history.shifts))
            yield Violation(
                due_at,
                "jailed without an earlier page" if is_jailed else "no page close to jail",
                excuses=excuse(history, block.at - 2 * BLIND_S, block.at + PAGE_S, *names),
            )


def split_at_first_end(history: History, sent: list[Message]) -> list[list[Message]]:
    """Returns the messages before and after the end of the first page. That end can come as soon as
    the validator has signed a block."""
    first = next((message for message in sent if message.level == "critical"), None)
    end = find_end(history, first) if first else FOREVER
    latest = history.find_blocks(0, end)[-SIGNED_BLOCKS:]
    if not any(block.signed or block.has_late_vote for block in latest):
        return [sent]
    return [
        [one for one in sent if one.at < end - DELIVERY_S or (one.at <= end and not one.is_end)],
        [one for one in sent if one.at > end + DELIVERY_S * one.is_end],
    ]


def list_repeated_alerts(history: History) -> Violations:
    """A trouble that comes and goes is at most a first outage and its relapse. Each gets worse if
    the level rises, if jail comes near, and with the jail itself."""
    for trouble in history.recurrences:
        blocks = history.find_blocks(trouble.since, trouble.until)
        worse = (
            block.at
            for block in blocks
            if not block.in_set or count_missed(history, block.at) > FORGIVEN_BLOCKS / 2
        )
        until = min(worse, default=trouble.until)
        sent = [
            message
            for message in history.messages
            if trouble.since <= message.at <= until and message.kind in OUTAGE_KINDS
        ]
        parts = split_at_first_end(history, sent)
        for earlier, later in (pair for part in parts for pair in pairwise(part)):
            if later.is_end:
                yield Violation(later.at, "an outage is called over while it lasts", later.line)
            elif later.level != "critical" and earlier.level == "critical":
                yield Violation(later.at, "a lesser alert for one outage", later.line)
            elif later.level == earlier.level:
                yield Violation(later.at, "a second alert for one outage", later.line)


def check_misses_page(history: History) -> Violations:
    if history.has_pager:
        yield from check_open_pages(history)
    if history.has_pager and history.chain != "sentry":
        yield from list_unpaged_misses(history)
        yield from list_unpaged_jails(history)
        yield from list_repeated_alerts(history)
