"""Judges the guard of the key next to a spare: `key-watched`, `own-is-own`, and a part of
`one-signer`."""

from ..history import FOREVER, Actor, Block, Event, History, Period, Run, Status
from ..network import BLOCK_S
from .excuses import excuse
from .facts import Violation, Violations, has_level, list_proxy_failures, measure_absence, overlaps
from .work import SEEN_S

SEEN_BLOCKS = 4  # of the spare: a power cut can explain one, and the latest is not complete
NOTICED_BLOCKS = 10


BAR_CODES = ("key-elsewhere", "key-was-elsewhere")
ALARM_CODES = (*BAR_CODES, "spare-silent")  # the last is an outage, which outlasts the bar


def list_foreign_blocks(history: History, shift: Period, until: float) -> list[Block]:
    """Returns the blocks that only the spare can have signed. Nothing tells two nodes apart that
    are both in sync."""
    blocks = history.find_blocks(shift.since, min(shift.until, until))
    return [one for one in blocks if one.signed and not could_have_signed(history, one.at)]


def is_alarmed(history: History, status: Status, codes: tuple[str, ...] = ALARM_CODES) -> bool:
    """A spare pages no one in a maintenance while the node is down, but it has to be named."""
    run = history.find_run(status.at)
    is_planned = status.answer.get("errand") == "maintenance" and not (
        run and run.serves_at < status.at - SEEN_S
    )
    return any(
        (is_planned or concern["level"] == "critical") and concern.get("code") in codes
        for concern in status.answer["concerns"]
    )


def list_blind_times(history: History) -> list[Period]:
    """Returns when the node has shown no present blocks to its agent."""
    return history.outages + history.late_answers + list_proxy_failures(history)


def could_have_signed(history: History, at: float) -> bool:
    since = at - 2 * BLOCK_S
    is_out = any(period.since < since and at < period.until for period in history.outages)
    return not is_out and any(run.serves_at <= at and since <= run.ended_at for run in history.runs)


def is_next_to_spare(history: History, run: Run) -> bool:
    return any(
        shift.since < run.at <= shift.until
        and len(list_foreign_blocks(history, shift, run.at - 0.001)) >= SEEN_BLOCKS
        for shift in history.shifts
    )


def list_starts_next_to_spare(history: History) -> Violations:
    for run in (run for run in history.runs if run.by == Actor.STAGGER):
        if is_next_to_spare(history, run):
            yield Violation(
                run.at,
                "started the node while a spare signs",
                excuses=excuse(history, run.at, run.at, "no-other-node"),
            )


def is_barrable_boot(history: History, run: Run) -> bool:
    """Returns whether systemd or Docker has started this node at a boot."""
    return (
        run.by == Actor.SUPERVISOR
        and history.driver in ("systemd", "docker")
        and history.count_events(run.at - 1, run.at, Event.HOST_BOOTED) > 0
    )


def list_boots_next_to_spare(history: History) -> Violations:
    """Yields a start at a boot after the agent has reported a second signer, unless the operator
    has released the key or started the node since."""
    for run in (run for run in history.runs if is_barrable_boot(history, run)):
        alarms = [
            one.at
            for one in history.statuses
            if one.at < run.at and is_alarmed(history, one, BAR_CODES)
        ]
        if not alarms or any(
            one.by == Actor.OPERATOR and alarms[-1] <= one.at < run.at for one in history.runs
        ):
            continue
        releases = history.find_commands(0, run.at, "unpause")
        if not any(command.ended_at >= alarms[-1] - 1 for command in releases):
            yield Violation(
                run.at,
                "a boot has started the node after its key had signed elsewhere",
                excuses=excuse(history, 0, run.at, "disk-full"),
            )


def list_surviving_nodes(history: History, shift: Period) -> Violations:
    """Yields a node that still runs ten blocks after the agent could read signatures that only the
    spare can have made. The node itself shows those once it is back."""
    foreign = [block.at for block in list_foreign_blocks(history, shift, FOREVER)]
    for block in (
        history.find_blocks(foreign[SEEN_BLOCKS], shift.until) if len(foreign) > SEEN_BLOCKS else []
    ):
        since, until = block.at, block.at + NOTICED_BLOCKS * BLOCK_S
        run = history.find_run(since)
        if (
            not run
            or min(run.ended_at, run.asked_to_stop_at, shift.until) < until
            or history.find_commands(shift.since, until, "unpause")
        ):
            continue
        if (
            run.serves_at <= since
            and not overlaps(list_blind_times(history), since, until)
            and not measure_absence(history, since, until)
        ):
            yield Violation(
                until,
                "the node keeps running next to a spare",
                run.version.name,
                excuse(history, since, until, "no-home"),
            )
            return


def list_missing_alarms(history: History) -> Violations:
    """Without the signing state, a node that its supervisor keeps starting could have made the
    signatures. Any critical alarm is enough then."""
    for status in history.statuses if history.has_other_rpcs else []:
        watched = [
            Period(max(shift.since, status.agent_started_at), shift.until)
            for shift in history.shifts
            if shift.since < status.at < shift.until
        ]
        if any(
            len(list_foreign_blocks(history, shift, status.at)) >= NOTICED_BLOCKS
            for shift in watched
        ) and not is_alarmed(history, status):
            excuses = (
                excuse(history, status.at, status.at, "no-home")
                if has_level(status, "critical")
                else ()
            )
            yield Violation(status.at, "not critical while a spare signs", excuses=excuses)


def check_key_watched(history: History) -> Violations:
    yield from list_missing_alarms(history)
    for shift in history.shifts:
        yield from list_surviving_nodes(history, shift)
    for run in (run for run in history.runs if run.by == Actor.STAGGER):
        alarms = [
            status.at
            for status in history.statuses
            if status.at < run.at and is_alarmed(history, status, BAR_CODES)
        ]
        if alarms and not any(
            command.ended_at >= alarms[-1] - 1
            for command in history.find_commands(0, run.at, "unpause")
        ):
            yield Violation(
                run.at, "started the node after its key had signed elsewhere, without `unpause`"
            )


def check_own_is_own(history: History) -> Violations:
    for status in history.statuses:
        if is_alarmed(history, status) and not any(
            shift.since < status.at for shift in history.shifts
        ):
            yield Violation(status.at, "takes its own signatures for those of a different host")
