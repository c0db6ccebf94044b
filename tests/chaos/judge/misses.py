"""Judges `misses-page` by the blocks and by what the operator's pager has got. A story without a
pager cannot violate it."""

from itertools import groupby, pairwise

from ..history import FOREVER, Block, Event, History, Message, Period, Recurrence
from .excuses import excuse
from .facts import (
    FORGIVEN_BLOCKS,
    NOTICED_BLOCKS,
    Violation,
    Violations,
    count_missed,
    list_proxy_failures,
    list_troubles,
)
from .open_pages import (
    MISSES_CODES,
    OUTAGE_CODES,
    check_open_pages,
    find_end,
    has_signed_lately,
    list_pages,
    shows_outage,
)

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
    """The blocks before the end of a page have been reported."""
    ends = [find_end(history, page) for page in list_pages(history)]
    counted = [
        block
        for block in history.find_blocks(history.began_at, FOREVER)
        if block.signed or (block.in_set and not is_miss_planned(history, block))
    ]
    for end in range(MOST_BLOCKS, len(counted) + 1):
        window = counted[max(0, end - NOTICED_BLOCKS) : end]
        told_at = max((at for at in ends if at < window[-1].at), default=-FOREVER)
        missed = [
            one for one in window if one.missed and not one.has_late_vote and one.at > told_at
        ]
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


def has_outage_begun_earlier(history: History, at: float) -> bool:
    """Returns whether the signatures up to this time have ended nothing, as those of a spare do
    not for a node that is down."""
    shown = [status for status in history.statuses if status.at <= at][-1:]
    return (
        not has_signed_lately(history, at)
        or any(map(shows_outage, shown))
        or any(
            page.at <= at < find_end(history, page) and page.code not in OUTAGE_CODES + MISSES_CODES
            for page in list_pages(history)
        )
    )


def list_unpaged_outages(history: History) -> Violations:
    """Each long run of missed blocks gets a page of its own, whichever alert is open."""

    def is_missed(block: Block) -> bool:
        return block.missed and not block.has_late_vote and not is_miss_planned(history, block)

    for is_outage, group in groupby(history.find_blocks(history.began_at, FOREVER), is_missed):
        run = list(group)
        if not is_outage or len(run) < MOST_BLOCKS:
            continue
        since = history.find_blocks(0, run[0].at - 0.001)[-1].at
        due_at = run[MOST_BLOCKS - 1].at + PAGE_S + BLIND_S * (not history.has_other_rpcs)
        if due_at > run[-1].at or has_outage_begun_earlier(history, since):
            continue
        if not any(since - PAGE_S <= page.at <= due_at for page in list_pages(history)):
            yield Violation(
                due_at,
                "an outage sends no page",
                f"{len(run)} blocks",
                excuse(history, since - BLIND_S, due_at, "agent-disturbed"),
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


def find_needless_word(history: History, earlier: list[Message], later: Message) -> str:
    """Returns what is wrong with a message after these others, or an empty text."""
    if later.is_end:
        latest = history.find_blocks(0, later.at)[-SIGNED_BLOCKS:]
        has_signed = any(block.signed or block.has_late_vote for block in latest)
        return "" if has_signed else "an outage is called over while it lasts"
    standing = [one for one in earlier if not one.is_end and find_end(history, one) > later.at]
    for one in standing:
        if (one.code in MISSES_CODES) != (later.code in MISSES_CODES):
            continue
        if later.level != "critical" and one.level == "critical":
            return "a lesser alert for one outage"
        if later.level == one.level == "critical":
            return "a second alert for one outage"
    return ""


def find_further_trouble(history: History, trouble: Recurrence) -> float:
    """Returns from when this trouble has not been the only thing that happens."""
    own = {
        "signer": history.signer_absences,
        "spare": history.shifts,
        "proxy": list_proxy_failures(history),
    }.get(trouble.part, history.outages)
    periods = [one for one in list_troubles(history) if one not in own]
    periods += [Period(one.since, one.until) for one in history.recurrences if one is not trouble]
    periods += [Period(command.at, command.ended_at) for command in history.commands]
    periods += [Period(run.at, run.ended_at) for run in history.runs if not run.version.works]
    times = [one.since for one in periods if one.until > trouble.since]
    times += [
        at
        for at, event in history.events
        if at > trouble.since and (event, trouble.part) != (Event.NODE_KILLED, "crashes")
    ]
    return min(times, default=FOREVER)


def list_repeated_alerts(history: History) -> Violations:
    """A trouble that comes and goes has one page open for its missed blocks, and one for its present
    outage. Each gets worse if the level rises, if jail comes near, and with the jail itself.
    Whatever else happens can be worth a page, so only the time before that is judged."""
    for trouble in history.recurrences:
        blocks = history.find_blocks(trouble.since, trouble.until)
        worse = (
            block.at
            for block in blocks
            if not block.in_set or count_missed(history, block.at) > FORGIVEN_BLOCKS / 2
        )
        until = min([trouble.until, find_further_trouble(history, trouble), *worse])
        sent = [
            message
            for message in history.messages
            if trouble.since <= message.at <= until and message.kind in OUTAGE_KINDS
        ]
        for place, later in enumerate(sent):
            if kind := find_needless_word(history, sent[:place], later):
                yield Violation(later.at, kind, later.line)


def check_misses_page(history: History) -> Violations:
    if history.has_pager:
        yield from check_open_pages(history)
    if history.has_pager and history.chain != "sentry":
        yield from list_unpaged_misses(history)
        yield from list_unpaged_outages(history)
        yield from list_unpaged_jails(history)
        yield from list_repeated_alerts(history)
