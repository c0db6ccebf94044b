"""Draws stories for one host that go through the table of pairs: some work is begun, and things
happen while it is in progress."""

import random
from typing import Any

from .pair_table import ONLY_IN_NETWORKS, TEMPLATES
from .pairs import HEIGHT, OWN_WORK
from .steps import STEPS, StepKind
from .story import SDKS, Story, draw_general_story, draw_version

HAPPENINGS = (*(name for name in TEMPLATES if name not in ONLY_IN_NETWORKS), HEIGHT)


def complete_step(
    chance: random.Random, template: dict[str, Any], kinds: dict[str, StepKind] = STEPS
) -> dict[str, Any]:
    """Draws the arguments that the template leaves open."""
    kind = kinds[template["do"]]
    drawn = {name: chance.choice(values) for name, values in kind.choices.items()}
    return (
        {"do": template["do"]}
        | drawn
        | ({"version": draw_version(chance)} if kind.draws_version else {})
        | template
    )


def draw_beginning(chance: random.Random, work: str) -> dict[str, Any]:
    """Returns a step that leads to this work."""
    failing = chance.choice(
        ({"behaviour": "exits early", "seconds": 1}, {"behaviour": "exits late", "seconds": 20})
    )
    install = {
        "do": "install",
        "in_place": False,
        "options": chance.choice(("--expected 1m", "--expected 1m --wait")),
    }
    templates: dict[str, dict[str, Any]] = {
        "a queued request": install,
        "a turn": install
        | {"version": {"behaviour": "starts slowly", "seconds": chance.choice((20, 70, 140))}},
        "a trial": install
        | {"version": {"behaviour": chance.choice(("good", "good", "signs a third"))}},
        "a maintenance": {"do": "maintain", "work": "nothing", "seconds": 240},
        "an armed height": {
            "do": "agree on a height",
            "blocks": 70,
            "prepared": True,
            "version": {"behaviour": "good"},
        },
        "a restore": install | {"version": failing | {"converts_data": chance.random() < 0.5}},
    }
    return complete_step(chance, templates[work])


def draw_happening(chance: random.Random, name: str) -> dict[str, Any]:
    step = complete_step(
        chance, {"do": "upgrade the chain", "blocks": 15} if name == HEIGHT else TEMPLATES[name]
    )
    return step | {"version": {"behaviour": "good"}} if step["do"] == "agree on a height" else step


def draw_pair_story(seed: int) -> Story:
    """Consecutive seeds take one pair after the other. A second happening is drawn freely."""
    chance, work = random.Random(f"{seed} pair"), OWN_WORK[seed % len(OWN_WORK)]
    names = HAPPENINGS[seed // len(OWN_WORK) % len(HAPPENINGS)], chance.choice(HAPPENINGS)
    steps: list[dict[str, Any]] = [
        draw_beginning(chance, work) | {"after": "time", "wait": 0},
        *(draw_happening(chance, name) | {"after": work, "wait": 0} for name in names),
    ]
    host = {
        name: value
        for name, value in draw_general_story(seed).host.items()
        if name not in ("configuration", "state_file", "room")
    }
    chains = {"kira", "dcl", "cosmos"} - (
        {"kira"} if any(step["do"] == "agree on a height" for step in steps) else set()
    )
    chains = chains.intersection(
        *(kind.chains for step in steps if (kind := STEPS[step["do"]]).chains)
    )
    host["chain"] = (
        min(chains, key=("kira", "dcl", "cosmos").index)
        if len(chains) < 3
        else chance.choice(("kira", "dcl"))
    )
    if any(step["do"] == "agree on a height" for step in steps):
        host["sdk"] = chance.choice(SDKS)
    if any(step["do"] == "let a spare sign" for step in steps):
        host["others"], steps = (
            "yes",
            [step | {"cause": "crash"} if "cause" in step else step for step in steps],
        )
    return Story(host, steps)
