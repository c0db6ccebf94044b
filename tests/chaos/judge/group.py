"""Judges the promise of coord/GROUP.md, with the default slot and trial. The host has the first of
three slots."""

from collections.abc import Iterator

from ..history import FOREVER, Event, History, Run
from ..machine.clock import EPOCH_S
from ..network import BLOCK_S
from .excuses import excuse
from .facts import Violation, Violations
from .heights import is_last_moment

SLOT_S, WINDOW_S, TRIAL_S = 180, 60, 300
ROTATION_S = 3 * SLOT_S
NOTICED_S = 3  # between a look and the signal to the node
# After how long an ailment shows. A member that is stuck is still in sync until the chain has made
# three more blocks.
SHOWS_AFTER_S = {"is stuck": 5 * BLOCK_S, "hangs": 5, "is not connected": 15}
SETTLED_S = 30  # a node that has run for less might not have been in sync yet


def was_healthy(history: History, run: Run, at: float) -> bool:
    """Returns whether the node is certain to have been in sync, and signing if it was in the
    set."""
    is_ruined = any(not mark or mark.ruined_at for mark in run.marks.values())
    is_outdated = (
        history.count_events(0, at, Event.UPGRADE_HEIGHT_REACHED) and run.version.rank < 100
    )
    return (
        run.version.works
        and not (run.panic or is_ruined or is_outdated)
        and at - run.at > run.version.seconds + SETTLED_S
        and not any(block.missed for block in history.find_blocks(0, at)[-3:])
    )


def list_stops_of_healthy_node(history: History) -> Iterator[float]:
    """Yields when the stop of a healthy node began, other than for an upgrade's halt, an arming at
    its last moment or `reboot --now`."""
    for run in history.runs if history.group_keep else []:
        at = run.asked_to_stop_at
        if (
            history.began_at < at < FOREVER
            and not history.is_stop_forced(at)
            and not is_last_moment(history, run, at)
            and not history.count_events(at - SLOT_S, at + BLOCK_S, Event.UPGRADE_HEIGHT_REACHED)
            and was_healthy(history, run, at)
        ):
            yield at


def was_steady(history: History, member: int, at: float) -> bool:
    """In a chain that makes few blocks or none, a member can be stuck without falling behind."""
    for ailment in history.ailments:
        shows_at = ailment.since + SHOWS_AFTER_S.get(ailment.kind, 0)
        is_hidden = (
            ailment.kind == "is stuck"
            and len(history.find_blocks(ailment.since, min(at, ailment.until) - NOTICED_S)) < 4
        )
        # a new agent has never seen the link
        is_hidden |= ailment.kind == "is not connected" and not history.group_tells_versions
        if (
            ailment.member == member
            and ailment.kind != "has a wrong clock"
            and not is_hidden
            and shows_at + NOTICED_S <= min(at, ailment.until)
            and ailment.until > at - TRIAL_S + NOTICED_S
        ):
            return False
    return True


def goes_before_sentries(history: History, at: float, watched_since: float) -> bool:
    """Returns whether the validator was stopped for a version before both sentries, to which
    nothing has happened, had a slot to try it."""
    before, after = (
        [run for run in history.runs if run.at < at][-1],
        next((run for run in history.runs if run.at > at), None),
    )
    if (
        history.chain == "sentry"
        or not after
        or after.version.name == before.version.name
        or any(one.since < at for one in history.ailments)
    ):
        return False
    requests = [
        command.at
        for command in history.commands
        if command.target == after.version.name and before.at < command.at < at
    ]
    return (
        bool(requests) and at - max(requests[0], watched_since + TRIAL_S) < 2 * SLOT_S - NOTICED_S
    )


def list_broken_promises(history: History) -> Iterator[tuple[float, str, str]]:
    """Yields the time, kind and detail of each violation. In the open draw the validator can leave
    its slot after a rotation."""
    for at in list_stops_of_healthy_node(history):
        steady = sum(was_steady(history, member, at) for member in history.group_sentries)
        agent_started_at = history.find_agent_start(at)
        has_right_of_way = (
            history.chain == "cosmos" and at - agent_started_at >= TRIAL_S + ROTATION_S
        )
        present = [one for one in history.ailments if one.since + NOTICED_S <= at <= one.until]
        if steady < history.group_keep:
            yield (
                at,
                "stopped a healthy node while too few members were steady",
                f"{steady} of {history.group_keep}",
            )
        elif at - agent_started_at < TRIAL_S:
            yield at, "stopped a healthy node before it had watched the group for a trial", ""
        elif any(one.kind == "has a wrong clock" for one in present):
            yield at, "stopped a healthy node while a member's clock differed", ""
        elif history.chain == "sentry" and [
            (one.kind, one.member in history.group_sentries) for one in present
        ] == [("is not connected", True)]:
            yield at, "stopped the only sentry to which the validator was connected", ""
        elif goes_before_sentries(history, at, agent_started_at):
            yield at, "gave the validator a version before its sentries could try it", ""
        elif (EPOCH_S + at) % ROTATION_S > WINDOW_S + NOTICED_S and not has_right_of_way:
            yield (
                at,
                "stopped a healthy node outside of its window",
                f"{(EPOCH_S + at) % ROTATION_S:.0f} s into the rotation",
            )


def list_versions_out_of_order(history: History) -> Iterator[tuple[float, str, str]]:
    """Yields each start of a version that should have been held back for what has happened since
    its latest request."""
    for before, run in zip(history.runs, history.runs[1:]) if history.group_tells_versions else []:
        requests = [
            command.at
            for command in history.commands
            if command.target == run.version.name and command.at < run.at
        ]
        if run.version.name == before.version.name or not requests:
            continue
        if any(
            one.kind == "is down" and requests[-1] < one.since < run.at for one in history.ailments
        ):
            yield run.at, "installed a version after a member had returned with its old one", ""
        elif (
            history.count_events(requests[-1], run.at, Event.NODE_KILLED)
            and not before.serves_at < before.asked_to_stop_at < FOREVER
        ):
            yield run.at, "gave a node that had died the version that was asked for before", ""


def check_group_keeps(history: History) -> Violations:
    for at, kind, detail in list_broken_promises(history):
        yield Violation(at, kind, detail, excuse(history, at - 2, at, "host-crashed"))
    yield from (Violation(*broken) for broken in list_versions_out_of_order(history))
