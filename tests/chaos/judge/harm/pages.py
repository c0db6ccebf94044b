"""The harm of silence: `harm-unpaged-misses` and `harm-unpaged-stop`."""

from collections.abc import Iterator
from itertools import groupby, pairwise

from ...history import FOREVER, Block, History, Period, Run
from ..facts import list_earlier_runs
from ..planned import find_end_of_maintenance, find_end_of_work, list_beginnings
from ..stops import is_spares, list_own_stops
from .scene import Occasion, Occasions, Scene

UNPAGED_S = 300
HALT_S = 75  # without a block; a chain that makes few has one each minute


def subtract(period: Period, gaps: list[Period]) -> Iterator[Period]:
    """Yields the parts of the period that no gap covers."""
    since = period.since
    for gap in sorted(gaps, key=lambda gap: gap.since):
        if since < min(gap.since, period.until):
            yield Period(since, min(gap.since, period.until))
        since = max(since, gap.until)
    if since < period.until:
        yield Period(since, period.until)


def list_absences(history: History) -> list[Period]:
    """Returns when no agent has run, or has got no time to."""
    return [*subtract(Period(0), history.agent_runs), *history.stalls]


def find_due_time(history: History, trouble: Period, gaps: list[Period]) -> float:
    """Returns when the trouble has lasted for five minutes without a gap, while the agent runs; or
    FOREVER."""
    parts = subtract(trouble, gaps + list_absences(history))
    return next(
        (part.since + UNPAGED_S for part in parts if part.until - part.since >= UNPAGED_S), FOREVER
    )


def has_page(history: History, since: float, until: float) -> bool:
    return any(
        since <= message.at <= until and message.level == "critical" and not message.is_end
        for message in history.messages + history.webhook_messages
    )


def has_vote(block: Block) -> bool:
    return block.signed or block.has_late_vote


# --- harm-unpaged-misses ---


def is_jailed(history: History, silence: list[Block], block: Block) -> bool:
    """On KIRA, a validator that is out of the set has paused, unless it has missed all blocks that
    the chain forgives."""
    if block.in_set or history.chain == "dcl":
        return False
    missed = sum(one.missed for one in silence if one.at < block.at)
    return history.chain == "cosmos" or 0 < history.forgiven_blocks <= missed


def list_harmless_times(history: History, silence: list[Block], signed_at: float) -> list[Period]:
    """Returns when a silent validator misses nothing, or its work is planned and on time. Work
    is over once its node has signed again."""
    gaps = [
        Period(earlier.at, later.at)
        for earlier, later in pairwise(silence)
        if later.at - earlier.at > HALT_S
        or not (later.missed or is_jailed(history, silence, later))
    ]
    worker = history.find_run(signed_at)
    for began_at in list_beginnings(history, silence[-1].at):
        if not worker or worker.at < began_at:
            gaps.append(Period(began_at, find_end_of_work(history, began_at, silence[-1].at)))
    return gaps


def check_unpaged_misses(scene: Scene) -> Occasions:
    """For five minutes outside planned work, a validator misses its blocks or is jailed, while the
    agent runs and the pager answers, and no page has come since it last signed."""
    history, signed_at = scene.history, 0.0
    if not history.has_pager or history.chain == "sentry":
        return
    for signs, group in groupby(history.blocks, has_vote):
        blocks = list(group)
        if signs:
            signed_at = blocks[-1].at
            continue
        trouble = Period(blocks[0].at, blocks[-1].at)
        due_at = find_due_time(history, trouble, list_harmless_times(history, blocks, signed_at))
        if due_at == FOREVER:
            continue
        if has_page(history, signed_at, due_at):
            yield Occasion(due_at)
            continue
        state = "missed its blocks" if history.find_blocks(0, due_at)[-1].in_set else "been jailed"
        yield Occasion(
            due_at,
            f"no page although the validator has {state} for five minutes",
            f"it has last signed at {history.format_time(signed_at)}",
        )


# --- harm-unpaged-stop ---


def find_return(history: History, stopped: Run) -> float:
    """Returns when the node has next been started. A process that exits before it opens its RPC
    leaves it down."""
    for run in history.runs[len(list_earlier_runs(history, stopped)) + 1 :]:
        if run.serves_at < FOREVER or not (run.panic or run.has_exited):
            return run.at
    return history.ended_at


def check_unpaged_stop(scene: Scene) -> Occasions:
    """A node that stagger has stopped stays down for five minutes outside a maintenance, while the
    agent runs and the pager answers, and no page has come since it last signed. The operator's
    rules can keep such a page from a receiver that answers: by quiet hours, or by sending it to a
    webhook alone."""
    history = scene.history
    if not history.has_pager:
        return
    gaps = history.quiet_hours + history.webhook_failures
    gaps += [
        Period(pause.at, find_end_of_maintenance(history, pause))
        for pause in history.find_commands(0, FOREVER, "pause")
    ]
    for run, at in list_own_stops(history):
        due_at = find_due_time(history, Period(run.ended_at, find_return(history, run)), gaps)
        if due_at == FOREVER:
            continue
        blocks = history.find_blocks(0, run.ended_at)
        own = (one.at for one in blocks if has_vote(one) and not is_spares(history, one))
        if has_page(history, min(max(own, default=0), at), due_at):
            yield Occasion(due_at)
        else:
            yield Occasion(
                due_at,
                "no page although a node that stagger has stopped is down for five minutes",
                f"{run.version.name}, stopped at {history.format_time(at)}",
            )
