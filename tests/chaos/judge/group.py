"""Judges the promise of coord/GROUP.md, with the default slot and trial. The host has the first of
three slots."""

from collections.abc import Iterator
from itertools import pairwise

from ..history import FOREVER, Actor, Command, Event, History, Run
from ..machine.clock import EPOCH_S
from ..network import BLOCK_S
from .facts import Violation, Violations, overlaps
from .heights import is_last_moment
from .stops import has_second_signer, list_own_stops, list_requests, skips_turn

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
        and not overlaps(history.outages + history.signer_absences, at, at)
        and at - run.at > run.version.seconds + SETTLED_S
        and not any(block.missed for block in history.find_blocks(0, at)[-3:])
    )


def skips_group(command: Command) -> bool:
    is_plain_restart = command.is_a("reboot") and not command.target
    return command.is_a("setup") or (is_plain_restart and skips_turn(command))


def knows_members(history: History, at: float) -> bool:
    """Returns whether the members tell their versions, one agent has watched them from the
    beginning, and it has had one request."""
    requests = {command.line for command in history.find_commands(0, at, "reboot", "rollback")}
    is_first_agent = history.find_agent_start(at) <= history.began_at
    return history.group_tells_versions and is_first_agent and len(requests) <= 1


def list_stops_of_healthy_node(history: History) -> Iterator[float]:
    """Yields when stagger began to stop a healthy node, other than for an upgrade's halt, an arming
    at its last moment, a second signer, `setup` or `reboot --now`. A stop that a hook has put off
    was decided earlier."""
    for run, at in list_own_stops(history) if history.group_keep else []:
        requests = list_requests(history, run, at)
        if (
            not any(skips_group(command) for command in requests)
            and not has_second_signer(history, at)
            and not overlaps(history.hook_faults, at - 1, at)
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
        is_hidden |= ailment.kind == "is not connected" and not knows_members(history, at)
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
        or after.version.rank <= before.version.rank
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
    for before, run in pairwise(history.runs):
        if run.by != Actor.STAGGER or not knows_members(history, run.at):
            continue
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
    yield from (Violation(*broken) for broken in list_broken_promises(history))
    yield from (Violation(*broken) for broken in list_versions_out_of_order(history))
