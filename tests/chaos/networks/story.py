"""Draws a story with several hosts from a seed: a network, its upgrades, and what happens on its
hosts."""

import random
from dataclasses import dataclass
from typing import Any

from ..host.behaviours import BEHAVIOURS
from ..pair_stories import complete_step, draw_beginning
from ..pair_table import NOT_ON_KIRA, ONLY_IN_NETWORKS, TEMPLATES
from ..pairs import (
    AGREEMENT,
    ARMED_HEIGHT,
    BLOCKS,
    BUILD,
    CERTIFICATE,
    LAUNCH,
    NEAR,
    OWN_WORK,
    REOPENING,
    STOP,
    WAIT,
)
from ..story import KILL_COUNTDOWNS, Story, pick
from .dimensions import (
    HOST_DIMENSIONS_IN_NETWORK,
    NETWORK_DIMENSIONS,
    complete_network,
    select_plainest,
)
from .layout import read_layout
from .steps import NETWORK_STEPS

FIRST_SEED = 10001
WORKING = {"good": 5, "starts slowly": 1, "migrates": 1, "ignores SIGTERM": 1}
FAILING = {"exits early": 3, "hangs": 1, "signs nothing": 1}
# they run until they are stopped, so the hosts leave the attempt at different times
SILENT = {"hangs": 3, "signs nothing": 1}
WORK_ON_KIRA = tuple(work for work in OWN_WORK if work != ARMED_HEIGHT)
HAPPENINGS = tuple(name for name in TEMPLATES if name not in NOT_ON_KIRA)
NETWORK_ACCIDENTS = tuple(name for name in HAPPENINGS if name in ONLY_IN_NETWORKS)
# with which an agent is not ready, so that several would end the story at the halt
REFUSED_LAYOUTS = ("mount", "db_dir", "state/signed.json")
OWN_WORK_SHARE = 0.5  # of the upgrades, which come while a host has work of its own
SECOND_UPGRADE_SHARE = 0.08
KILL_SHARE = 0.1


@dataclass(frozen=True)
class Plot:
    kind: str  # of its upgrade; "": it has none
    behaviours: dict[str, int]
    phases: tuple[str, ...]  # in each of which something happens


NO_UPGRADE = Plot("", {}, ())
# Consecutive seeds take one plot after the other. Each phase occurs three times in them, and more
# often if a story can end before it.
PLOTS = (
    Plot("fork", WORKING, (NEAR, STOP, AGREEMENT, BLOCKS, REOPENING, REOPENING)),
    Plot("fork", SILENT, (WAIT, BUILD, CERTIFICATE)),
    Plot("switch", WORKING, (NEAR, LAUNCH, BLOCKS, REOPENING, REOPENING)),
    Plot("rolling", WORKING | {"good": 12, "exits early": 3}, ()),
    Plot("switch", SILENT, (STOP, CERTIFICATE, CERTIFICATE, BLOCKS)),
    Plot("fork that keeps the id", WORKING | FAILING, (WAIT, BUILD, AGREEMENT)),
    NO_UPGRADE,
    Plot("fork", FAILING | {"exits early": 8}, (BUILD, AGREEMENT, LAUNCH, BLOCKS)),
    Plot("switch", WORKING, (WAIT, STOP, BLOCKS, REOPENING)),
    Plot("fork", SILENT, (NEAR, LAUNCH, CERTIFICATE)),
    NO_UPGRADE,
    NO_UPGRADE,
)


def find_plot(seed: int) -> Plot:
    return PLOTS[seed % len(PLOTS)]


def complete_network_step(chance: random.Random, template: dict[str, Any]) -> dict[str, Any]:
    return complete_step(chance, template, NETWORK_STEPS)


def draw_hosts(seed: int, plot: Plot = NO_UPGRADE) -> dict[str, str]:
    """Operators copy from each other, so a value that is not plain is often on two hosts, or on
    all."""
    drawn = {
        name: pick(random.Random(f"{seed} {name}"), values)
        for name, values in NETWORK_DIMENSIONS.items()
    }
    drawn |= (
        {"confirmation": "after the halt"}
        if WAIT in plot.phases
        else {"margin": "30s"}
        if plot.kind == "rolling"
        else {}
    )
    numbers = read_layout(complete_network(Story(drawn, []))).list_hosts()
    host = {
        name: value
        for name, value in drawn.items()
        if name == "chain" or value != select_plainest(NETWORK_DIMENSIONS)[name]
    }
    for name, values in HOST_DIMENSIONS_IN_NETWORK.items():
        chance, plainest = random.Random(f"{seed} {name}"), next(iter(values))
        habit = pick(chance, values)
        sharing = chance.sample(
            numbers, 1 if habit in REFUSED_LAYOUTS else chance.choice((1, 2, 2, len(numbers)))
        )
        for number in numbers:
            value = (
                habit
                if number in sharing
                else pick(chance, values)
                if name in ("driver", "pace")
                else plainest
            )
            host |= {f"{number} {name}": value} if value != plainest else {}
    # one host has to wait for the others
    if AGREEMENT in plot.phases or CERTIFICATE in plot.phases:
        quick = numbers[seed // len(PLOTS) % 3]
        host |= {f"{number} pace": "quick" if number == quick else "slow" for number in numbers}
    # the other drivers run the binary as root, whose files the devnet's user could not read
    if "node_user" in host:
        host = {name: value for name, value in host.items() if value not in ("docker", "command")}
    return host


def draw_upgrade(
    chance: random.Random, kind: str, behaviours: dict[str, int], wait: int
) -> dict[str, Any]:
    name = pick(chance, behaviours)
    version = {
        "behaviour": name,
        "seconds": chance.choice(BEHAVIOURS[name].seconds[:2]),
        "converts_data": chance.random() < 0.3,
        "rewrites_settings": chance.random() < 0.15,
    }
    return complete_network_step(
        chance,
        {
            "do": "upgrade the network",
            "kind": kind,
            "version": {key: value for key, value in version.items() if value},
            "after": "the beginning",
            "wait": wait,
        },
    )


def deal_happening(seed: int, place: int) -> str:
    """Returns what happens in the phase at this place of the seed's plot. Each phase has a deck of
    all happenings, which is shuffled again when it is used up, so that they meet in different
    stories each time."""
    rounds, position = divmod(seed - FIRST_SEED, len(PLOTS))
    phase = find_plot(seed).phases[place]
    uses = [
        (offset, index)
        for offset in range(len(PLOTS))
        for index, name in enumerate(find_plot(FIRST_SEED + offset).phases)
        if name == phase
    ]
    decks, card = divmod(rounds * len(uses) + uses.index((position, place)), len(HAPPENINGS))
    return random.Random(f"{phase} {decks}").sample(HAPPENINGS, len(HAPPENINGS))[card]


def draw_work_and_accident(chance: random.Random, seed: int, host: int) -> list[dict[str, Any]]:
    """Returns steps for the next pair of a host's own work with an accident that only a network
    has."""
    number = seed // len(PLOTS) * PLOTS.count(NO_UPGRADE) + PLOTS[: seed % len(PLOTS)].count(
        NO_UPGRADE
    )
    work, name = (
        WORK_ON_KIRA[number % len(WORK_ON_KIRA)],
        NETWORK_ACCIDENTS[number // len(WORK_ON_KIRA) % len(NETWORK_ACCIDENTS)],
    )
    return [
        draw_beginning(chance, work) | {"after": "the beginning", "wait": 0, "host": host},
        complete_network_step(chance, TEMPLATES[name]) | {"after": work, "wait": 0, "host": host},
    ]


def draw_work_at_upgrade(chance: random.Random, host: int) -> dict[str, Any]:
    """Returns a step whose work is likely to be in progress when the upgrade comes."""
    work = chance.choice(WORK_ON_KIRA)
    step = draw_beginning(chance, work) | {"host": host}
    if work == "a maintenance" and chance.random() < 0.5:  # in which the node still runs
        step = complete_network_step(chance, TEMPLATES["`pause --reason work`"]) | {"host": host}
    if work == "a queued request":
        return step | {"after": "the upgrade's time", "wait": -chance.choice((10, 40))}
    return (
        step
        | {"after": "the beginning", "wait": 0}
        | (
            {"version": {"behaviour": "hangs"}}
            if work == "a turn" and chance.random() < 0.5
            else {}
        )
    )


def draw_missed_vote_story(seed: int) -> Story:
    """A validator is in maintenance from before the vote until after the upgrade. Its agent has to
    unpause it, and start nothing."""
    work = {
        "do": "maintain",
        "work": "nothing",
        "choice": 0,
        "seconds": 480,
        "end": "unpause",
        "wait": 0,
    }
    upgrade = {
        "do": "upgrade the network",
        "kind": ("switch", "fork")[seed % 2],
        "seconds": 150,
        "bad_build": "",
        "votes": False,
        "version": {"behaviour": "good"},
        "wait": 60,
    }
    return Story(
        {"chain": "kira, 5 validators", "1 driver": ("systemd", "docker")[seed % 2]},
        [step | {"after": "the beginning", "host": 1} for step in (work, upgrade)],
    )


def draw_mixed_return_story(seed: int) -> Story:
    """One host's build of a rolling upgrade fails, so it has the older release when a fork fails
    too. No return has two thirds without it."""

    def plan(kind: str, wait: int, behaviour: str, bad_build: str) -> dict[str, Any]:
        return {
            "do": "upgrade the network",
            "kind": kind,
            "seconds": 60,
            "bad_build": bad_build,
            "version": {"behaviour": behaviour},
            "after": "the beginning",
            "wait": wait,
            "host": seed % 3,
        }

    return Story(
        {"chain": "kira, 4 validators", "without_agent": "1"},
        [plan("rolling", 0, "good", "exits early"), plan("fork", 60, "exits early", "")],
    )


def draw_overtaken_plan_story(seed: int) -> Story:
    """One host is on hold during a rolling upgrade, so it has not installed that when a switch
    follows."""
    plan = {
        "do": "upgrade the network",
        "seconds": 60,
        "bad_build": "",
        "version": {"behaviour": "good"},
    }
    steps = [
        {"do": "type", "command": "hold", "twice": False, "wait": 0},
        plan | {"kind": "rolling", "wait": 30},
        plan | {"kind": "switch", "wait": 90},
    ]
    return Story(
        {"chain": "kira, 4 validators", "confirmation": "before the halt"},
        [step | {"after": "the beginning", "host": seed % 4} for step in steps],
    )


def draw_volume_binary_story(seed: int) -> Story:
    """One host's container starts its binary from a volume, so a new image would take the old
    version through the fork."""
    plan = {
        "do": "upgrade the network",
        "kind": "fork",
        "seconds": 60,
        "bad_build": "",
        "version": {"behaviour": "good"},
    }
    return Story(
        {
            "chain": "kira, 4 validators",
            f"{seed % 4} driver": "docker",
            f"{seed % 4} container": "cosmovisor",
        },
        [plan | {"after": "the beginning", "wait": 0, "host": 0}],
    )


def draw_fixed_fork_story(seed: int) -> Story:
    """A fork's version makes no block, and one operator after the other brings a fix: with each
    driver; with a sentry and kills; in vain."""
    drivers = {"1 driver": "systemd", "2 driver": "docker", "3 driver": "command"}
    kind, hosts, behaviour = (
        ("fork", drivers, "good"),
        (
            "fork that keeps the id",
            {"sentries": "one for one validator", "1 genesis": "link"},
            "good",
        ),
        ("fork", drivers, "signs nothing"),
    )[(seed + 1) % 3]
    plan = {
        "do": "upgrade the network",
        "kind": kind,
        "seconds": 60,
        "bad_build": "",
        "after": "the beginning",
        "wait": 0,
        "host": 0,
        "version": {"behaviour": "signs nothing", "rewrites_settings": True},
    }
    fixes = [
        {
            "do": "retry with a fix",
            "behaviour": behaviour,
            "changes": changes,
            "after": "the upgrade's time",
            "wait": 90 + 30 * number,
            "host": number,
        }
        for number, changes in enumerate((2, 9, 13, 22, 28) if "sentries" in hosts else (0,) * 4)
    ]
    return Story({"chain": "kira, 4 validators", **hosts}, [plan, *fixes])


def draw_network_story(seed: int) -> Story:
    chance, plot = random.Random(f"{seed} network"), find_plot(seed)
    steps: list[dict[str, Any]] = []
    if plot.kind:
        has_own_work = chance.random() < OWN_WORK_SHARE or not plot.phases
        steps += [draw_work_at_upgrade(chance, chance.randrange(7))] if has_own_work else []
        steps.append(
            draw_upgrade(chance, plot.kind, plot.behaviours, chance.choice((30, 60)) * has_own_work)
        )
    else:
        steps += draw_work_and_accident(chance, seed, chance.randrange(7))
    if plot.kind and chance.random() < SECOND_UPGRADE_SHARE:
        steps.append(
            draw_upgrade(chance, chance.choice(("switch", "fork")), WORKING | FAILING, 120)
        )
    steps += [
        complete_network_step(chance, TEMPLATES[deal_happening(seed, place)])
        | {"after": phase, "wait": 0}
        for place, phase in enumerate(plot.phases)
    ]
    for name in chance.sample(
        [*HAPPENINGS, *["install", "let a spare sign"] * 8], 0 if plot.phases else 2
    ):
        steps.append(
            complete_network_step(chance, TEMPLATES[name])
            | {"after": "the beginning", "wait": chance.choice((0, 60, 150, 300))}
        )
    for step in steps:
        step.setdefault("host", chance.randrange(7))
        if chance.random() < KILL_SHARE:
            step["kill"] = {"changes": chance.choice(KILL_COUNTDOWNS), "whole_host": False}
    return Story(draw_hosts(seed, plot), steps)


def draw_network_with_stale_facts(seed: int) -> Story:
    """Adds to a drawn network a source that stays on the old chain, or an agent that dies long
    before the halt."""
    story = draw_network_story(seed)
    if seed // len(PLOTS) % 2 == seed % 2:
        return Story(story.host | {"stale_source": "yes"}, story.steps)
    steps = [
        step | {"seconds": 540} if step["do"] == "upgrade the network" else step
        for step in story.steps
    ]
    return Story(
        story.host,
        [
            *steps,
            {
                "do": "restart the agent",
                "seconds": 660,
                "after": "the beginning",
                "wait": 180,
                "host": seed // 2 % 7,
            },
        ],
    )
