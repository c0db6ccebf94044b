"""Counts what the stories have reached, since a test that passes proves little if it never gets to
a restore."""

from collections import Counter
from itertools import pairwise

from .history import Actor, Event, History
from .judge import HARMS

COLUMNS = ("stories", "turns", "at once", "restores", "by hand", "upgrades", "kills", "mid-work")
LEGEND = (
    "turns: the draw let stagger stop a node that was signing; at once: "
    "it replaced one that was not, on a halted chain, or with --now;\n"
    "restores: it returned to an older version; by hand: `backup restore` succeeded; upgrades: "
    "their heights came;\n"
    "kills: of the agent, the node, a command or the host; mid-work: of those, "
    "in the middle of a change of folders"
)


def count_reached(history: History) -> Counter[str]:
    reached: Counter[str] = Counter()
    returns: set[tuple[str, str]] = set()
    for before, run in pairwise(history.runs):
        stopped_at = before.asked_to_stop_at
        if run.by != Actor.STAGGER or run.at < history.began_at:
            continue
        if run.version.rank < before.version.rank:
            returns.add((before.version.name, run.version.name))
        elif stopped_at <= run.at and not history.count_events(
            stopped_at - 1, stopped_at, Event.NODE_STOPPED_BY_HAND
        ):
            blocks = history.find_blocks(0, stopped_at)[-3:]
            was_signing = any(block.signed for block in blocks) and not any(
                block.missed for block in blocks
            )
            halted = history.count_events(0, stopped_at, Event.CHAIN_HALTED) > history.count_events(
                0, stopped_at, Event.CHAIN_CONTINUED
            )
            reached[
                "turns"
                if was_signing and not halted and not history.is_stop_forced(stopped_at)
                else "at once"
            ] += 1
    reached["restores"] = len(returns)
    reached["by hand"] = sum(
        command.is_a("backup restore") and command.status == 0 for command in history.commands
    )
    reached["upgrades"] = history.count_events(0, history.ended_at, Event.UPGRADE_HEIGHT_REACHED)
    reached["kills"] = history.count_events(
        0,
        history.ended_at,
        Event.AGENT_KILLED,
        Event.NODE_KILLED,
        Event.COMMAND_KILLED,
        Event.HOST_CRASHED,
    )
    reached["mid-work"] = history.count_events(0, history.ended_at, Event.KILLED_AT_WORK)
    return reached


def format_table(reached: dict[tuple[str, str], Counter[str]]) -> str:
    rows: list[tuple[str, ...]] = [("driver", "chain", *COLUMNS)]
    rows += [
        (*key, *(str(counts[column]) for column in COLUMNS))
        for key, counts in sorted(reached.items())
    ]
    return (
        "\n".join(
            f"{row[0]:9}{row[1]:8}" + "".join(f"{cell:>10}" for cell in row[2:]) for row in rows
        )
        + "\n"
        + LEGEND
    )


def format_preconditions(reached: Counter[str]) -> str:
    rows = (f"{reached[name]:7}  {name}" for name in sorted(HARMS))
    return "\n".join(["stories  in which stagger had an occasion for this harm", *rows])


def format_comparisons(reached: Counter[str]) -> str:
    """Returns a line for each check of comparisons.py that has run, since a story without its kill
    or without a precedent proves nothing."""
    lines = {
        "moments": (
            f"the agent was killed at {reached['moments that came']} of "
            f"{reached['moments']} moments\n"
        ),
        "hosts": (
            "the last release has completed its story on "
            f"{reached['hosts that the release completes']} of {reached['hosts']} hosts\n"
        ),
    }
    return "".join(line for key, line in lines.items() if reached[key])
