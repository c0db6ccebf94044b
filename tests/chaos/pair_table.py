"""Lists the pairs that the stories have to reach, and those that cannot occur (pairs.py has their
two sides)."""

from collections.abc import Collection
from typing import Any

from .networks.steps import NETWORK_STEPS
from .pairs import (
    ARRIVALS,
    BARRED,
    HEIGHT,
    IN_PROGRESS,
    NEAR,
    OWN_WORK,
    format_pair,
    name_happening,
)
from .steps import STEPS

# The steps that are commands or accidents. The others set a story up, or happen to something else
# than the host; an upgrade counts when its height or time comes. Seeds above 3000 go through this
# list, so a change of it changes their stories.
HAPPENING_STEPS = (
    "install",
    "install an earlier version",
    "type",
    "restart the node now",
    "type what status shows",
    "maintain",
    "work without the agent",
    "agree on a height",
    "edit the agent's settings",
    "edit the node's settings",
    "restart the agent",
    "kill the agent",
    "kill the node",
    "crash the host",
    "crash all hosts",
    "fill the disk",
    "cut the link",
    "halt the chain",
    "jail the validator",
    "let a spare sign",
    "reset the node",
)
# that the step "type" does not draw by itself
FURTHER_COMMANDS = ("pause --reason work", "upgrade give-up", "upgrade retry", "upgrade trust")


def list_templates() -> dict[str, dict[str, Any]]:
    """Returns the beginning of a step for each command and accident."""
    templates = [
        {"do": name, **({"command": command} if command else {})}
        for name in HAPPENING_STEPS
        for command in NETWORK_STEPS[name].choices.get("command", [""])
    ]
    return {
        name_happening(template): template
        for template in [*templates, *({"do": "type", "command": one} for one in FURTHER_COMMANDS)]
    }


TEMPLATES = list_templates()
HAPPENINGS = (*TEMPLATES, *ARRIVALS)
PHASES = tuple(work for work in IN_PROGRESS if work not in OWN_WORK)
NOT_ON_KIRA = (
    HEIGHT,
    *(
        name
        for name, step in TEMPLATES.items()
        if step["do"] == "agree on a height" or NETWORK_STEPS[step["do"]].chains
    ),
)
ONLY_IN_NETWORKS = (
    *(name for name, step in TEMPLATES.items() if step["do"] not in STEPS),
    *(name for name in ARRIVALS if name != HEIGHT),
)

# What is in progress, what happens, and why never both.
IMPOSSIBLE: list[tuple[Collection[str], Collection[str], str]] = [
    (
        [BARRED],
        HAPPENINGS,
        (
            "a validator is barred by a signature at an attempt's first height, "
            "and each attempt begins above all that a devnet's node can have signed"
        ),
    ),
    (
        PHASES,
        NOT_ON_KIRA,
        "only KIRA halts so; its plans have times and not heights, and its devnet jails no one",
    ),
    (
        [phase for phase in PHASES if phase != NEAR],
        [name for name in ARRIVALS if name != HEIGHT],
        "the next plan needs a vote, and the nodes take no transactions until they have reopened",
    ),
    ([NEAR], ["the time of a rolling upgrade"], "KIRA has one plan at a time"),
]


def find_reason(work: str, happening: str) -> str:
    """Returns why the pair cannot occur, or ""."""
    return next(
        (
            reason
            for works, happenings, reason in IMPOSSIBLE
            if work in works and happening in happenings
        ),
        "",
    )


def list_possible(works: Collection[str] = IN_PROGRESS) -> list[tuple[str, str]]:
    return [
        (work, happening)
        for work in works
        for happening in HAPPENINGS
        if not find_reason(work, happening)
    ]


def measure_share(reached: set[str]) -> float:
    possible = list_possible()
    return sum(format_pair(*pair) in reached for pair in possible) / len(possible)


def format_pairs(reached: set[str]) -> str:
    """Returns the share of the possible pairs that were reached, those that were not, and those
    that are called impossible."""
    lines = [
        (
            f"pairs: {measure_share(reached):.1%} of the {len(list_possible())} possible ones were "
            "reached; these were not:"
        )
    ]
    for work in IN_PROGRESS:
        if missed := [
            happening
            for _, happening in list_possible([work])
            if format_pair(work, happening) not in reached
        ]:
            lines.append(f"    {work}: {', '.join(missed)}")
    lines.append("impossible:")
    for works, happenings, reason in IMPOSSIBLE:
        lines.append(
            f"    {', '.join(works)}: "
            f"{'anything' if happenings is HAPPENINGS else ', '.join(happenings)}\n"
            f"        because {reason}"
        )
        lines += [
            f"        BUT a story has reached {format_pair(work, happening)}"
            for work in works
            for happening in happenings
            if format_pair(work, happening) in reached
        ]
    return "\n".join(lines)
