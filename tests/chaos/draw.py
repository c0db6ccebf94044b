"""Draws a story from a seed: a host or a network, then a few kinds of steps and of versions, and
then the story from those. It knows no step by name: step_table.py says what each one needs.

Each dimension and each kind has random numbers of its own. So a new one changes only the stories
into which it is drawn.
"""

import functools
import hashlib
import math
from collections.abc import Mapping
from random import Random
from typing import Any

from .host.behaviours import BEHAVIOURS
from .needs import Facts, Needs, Only, list_unmet, select_values
from .networks.dimensions import (
    HOST_DIMENSIONS_IN_NETWORK,
    NETWORK_DIMENSIONS,
    NETWORK_VALUE_NEEDS,
    complete_network,
    is_network,
    select_host,
)
from .networks.layout import read_layout
from .step_table import STEPS, StepKind, find_kind
from .story import HOST_DIMENSIONS, TAKEN_OVER, VALUE_NEEDS, WAITS, Dimensions, Story

Step = dict[str, Any]
Drawn = tuple[Step, list[str]]  # with the moments that the step leads to
NETWORK_PERIOD = 10  # a seed that ends in 0 draws a network
KIND_COUNTS = (2, 3, 4, 5, 6, 8, 12)
VERSION_COUNTS = (1, 2, 3, 6)
STEP_COUNTS = (1, 2, 3, 3, 4, 4, 5, 5, 6, 7, 8, 10)
NETWORK_STEP_COUNTS = (1, 2, 3, 3, 4, 4, 5, 6, 7)
AIMED_SHARE = 0.6  # of the steps, which begin at a moment that an earlier one leads to
AIMED_WAITS = (0, 0, 1, 3, 7, 20)
NETWORK_WAITS = {"the beginning": (0, 30, 60, 150, 300), "the upgrade's time": (-40, -10, 0, 30)}
WORK_S = 150  # after such a wait, the moments of the previous step have passed
HAND_OVER_WAIT_S = 150  # in which the node is back after an accident
# Any step can come with a kill of the agent or a command, just before that creates, renames or
# removes something for the n-th time.
KILL_SHARE = 0.12
KILL_COUNTDOWNS = (*range(1, 45), *range(45, 120, 3))
KILLS_HOST_SHARE = 0.3
SHARED_BY = (1, 2, 2, 9)  # hosts of a network, whose operators copy from each other
# An agent is not ready with these, so several would end each story at its halt.
REFUSED_LAYOUTS = ("mount", "db_dir", "state/signed.json")


def rank_names(key: str, weights: Mapping[str, float]) -> list[str]:
    """Returns the names in an order that follows from the key. Each comes first with a probability
    in proportion to its weight, and a further name leaves the order of the others as it is."""

    def draw_time(name: str) -> float:
        digest = hashlib.blake2b(f"{key} {name}".encode(), digest_size=6).digest()
        return -math.log((int.from_bytes(digest) + 1) / 2**48) / weights[name]

    return sorted(weights, key=draw_time)


# --- the host or the network ---


def draw_values(
    key: str,
    dimensions: Dimensions,
    value_needs: Mapping[tuple[str, str], Needs],
    limits: dict[str, set[str]],
) -> dict[str, str]:
    """Draws a value of each dimension within `limits`, and narrows those by what the value needs."""

    def is_possible(name: str, value: str) -> bool:
        needs = {name: (value,), **value_needs.get((name, value), {})}
        return all(limits.get(one, {*values}) & {*values} for one, values in needs.items())

    drawn = {}
    for name, weights in dimensions.items():
        possible = {value: weight for value, weight in weights.items() if is_possible(name, value)}
        drawn[name] = rank_names(f"{key} {name}", possible)[0]
        for other, values in value_needs.get((name, drawn[name]), {}).items():
            limits[other] = limits.get(other, {*values}) & {*values}
    return drawn


def drop_plain(drawn: Mapping[str, str], dimensions: Dimensions) -> dict[str, str]:
    return {name: value for name, value in drawn.items() if value != next(iter(dimensions[name]))}


def draw_host(seed: int, needs: Needs) -> dict[str, str]:
    """Returns those values of a host that are not plain."""
    limits = {name: set(values) for name, values in needs.items()}
    return drop_plain(draw_values(str(seed), HOST_DIMENSIONS, VALUE_NEEDS, limits), HOST_DIMENSIONS)


def draw_network(seed: int, needs: Needs) -> dict[str, str]:
    """Returns the chain, and those values of the network and its hosts that are not plain. Each
    host has its own driver and pace. Any other value is on one host, on two, or on all."""
    limits = {name: set(values) for name, values in needs.items()}
    drawn = draw_values(str(seed), NETWORK_DIMENSIONS, NETWORK_VALUE_NEEDS, limits)
    network = {"chain": drawn["chain"]} | drop_plain(drawn, NETWORK_DIMENSIONS)
    numbers = read_layout(complete_network(Story(network, []))).list_hosts()
    dimensions = HOST_DIMENSIONS_IN_NETWORK
    habits = draw_values(f"{seed} habit", dimensions, NETWORK_VALUE_NEEDS, dict(limits))
    own_limits = {number: dict(limits) for number in numbers}
    for name, habit in habits.items():
        chance = Random(f"{seed} sharing {name}")
        count = 1 if habit in REFUSED_LAYOUTS else min(chance.choice(SHARED_BY), len(numbers))
        sharing = chance.sample(numbers, count)
        for number in numbers if name not in ("driver", "pace") else ():
            own_limits[number][name] = {
                habit if number in sharing else next(iter(dimensions[name]))
            }
    for number in numbers:
        own = draw_values(f"{seed} {number}", dimensions, NETWORK_VALUE_NEEDS, own_limits[number])
        network |= {f"{number} {name}": one for name, one in drop_plain(own, dimensions).items()}
    return network


def read_facts(story: Story) -> dict[str, Any]:
    """Returns the facts before the first step. In a network they are those of its first host."""
    return select_host(story, 0, True) if is_network(story) else story.complete_host()


# --- the kinds of steps ---


@functools.cache
def measure_share(kind: str) -> float:
    """Estimates which share of the hosts allows this kind of step."""
    needs = STEPS[kind].all_needs
    shares = (
        sum(HOST_DIMENSIONS[name].get(value, 0) for value in values)
        / sum(HOST_DIMENSIONS[name].values())
        for name, values in needs.items()
        if name in HOST_DIMENSIONS
    )
    return math.prod(shares)


def weigh_kinds(facts: Facts, in_network: bool) -> dict[str, float]:
    """Returns the kinds that the host allows. One that few hosts allow weighs more on those."""
    return {
        name: kind.weight / (1 if in_network else measure_share(name))
        for name, kind in STEPS.items()
        if not any(unmet in facts for unmet in list_unmet(kind.all_needs, facts))
    }


def choose_kinds(seed: int, facts: Facts, weights: Mapping[str, float]) -> list[str]:
    """Returns a few of these kinds, each after one that gives what it needs."""
    ranked = rank_names(f"{seed} kind", weights)
    chosen: list[str] = []
    for name in ranked[: Random(f"{seed} kinds").choice(KIND_COUNTS)]:
        needs = STEPS[name].needs
        for fact in list_unmet(needs, facts):
            chosen += [one for one in ranked if STEPS[one].gives.get(fact) in needs[fact]][:1]
        chosen.append(name)
    return list(dict.fromkeys(chosen))


# --- the steps ---


def draw_version(
    chance: Random, possible: list[str], favourites: list[str], in_network: bool
) -> dict[str, Any]:
    """Draws one of the story's favourites, if any is possible. A network gets none of the longest
    times, which would cost too much there."""
    names = [name for name in favourites if name in possible] or possible
    name = chance.choices(names, [BEHAVIOURS[name].weight for name in names])[0]
    drawn = {
        "behaviour": name,
        "seconds": chance.choice(BEHAVIOURS[name].seconds[: 2 if in_network else None]),
        "converts_data": chance.random() < 0.3,
        "rewrites_settings": chance.random() < 0.2,
    }
    return {name: value for name, value in drawn.items() if value}


def name_values(step: Step) -> dict[str, Any]:
    """Returns the step's options as facts, in which a version is the name of its behaviour."""
    return step | ({"version": step["version"]["behaviour"]} if "version" in step else {})


def draw_options(
    chance: Random, kind: StepKind, facts: Facts, favourites: list[str], in_network: bool
) -> Step:
    options: Step = {}
    for name, values in kind.options.items():
        possible = select_values(values, {**facts, **name_values(options)})
        if name == "version":
            options[name] = draw_version(chance, possible, favourites, in_network)
        elif possible:
            options[name] = chance.choice(possible)
    return options


def draw_steps(seed: int, facts: dict[str, Any], in_network: bool) -> list[Drawn]:
    """Draws steps without their moments. The first is of the kind that ranks highest, so a network
    mostly has an upgrade. The story ends early if none of its kinds is possible any more."""
    kinds = choose_kinds(seed, facts, weigh_kinds(facts, in_network))
    versions = {name: kind.weight for name, kind in BEHAVIOURS.items() if kind.weight}
    chance = Random(f"{seed} steps")
    favourites = rank_names(f"{seed} version", versions)[: chance.choice(VERSION_COUNTS)]
    steps = []
    for number in range(chance.choice(NETWORK_STEP_COUNTS if in_network else STEP_COUNTS)):
        possible = [name for name in kinds if not list_unmet(STEPS[name].all_needs, facts)]
        if not possible:
            break
        chance = Random(f"{seed} step {number}")
        kind = STEPS[name := chance.choice(possible) if number else possible[0]]
        step = {"do": name} | draw_options(chance, kind, facts, favourites, in_network)
        steps.append((step, select_values(kind.leads_to, facts | name_values(step))))
        facts = facts | dict(kind.gives)
    return steps


def draw_kill(chance: Random, may_kill_host: bool) -> Step:
    if chance.random() >= KILL_SHARE:
        return {}
    whole_host = may_kill_host and chance.random() < KILLS_HOST_SHARE
    return {"kill": {"changes": chance.choice(KILL_COUNTDOWNS), "whole_host": whole_host}}


def time_host_steps(seed: int, drawn: list[Drawn]) -> list[Step]:
    """Gives each step a moment after the beginning of the previous one."""
    steps: list[Step] = []
    ahead: list[str] = []  # the moments that are still to come
    for number, (step, leads_to) in enumerate(drawn):
        chance = Random(f"{seed} moment {number}")
        if ahead and chance.random() < AIMED_SHARE:
            after, *ahead = ahead[chance.randrange(len(ahead)) :]
            wait = chance.choice(WAITS.get(after, AIMED_WAITS))
        else:
            after, wait = "time", chance.choice(WAITS["time"]) if steps else 0
        ahead = leads_to or (ahead if wait < WORK_S else [])
        moment = {"do": step["do"], "after": after, "wait": wait}
        steps.append(moment | step | draw_kill(chance, may_kill_host=True))
    return steps


def time_network_steps(seed: int, drawn: list[Drawn]) -> list[Step]:
    """Gives each step a host and a moment. All steps wait at once, so any can be aimed at what a
    step with a fixed moment leads to."""
    steps: list[Step] = []
    ahead: list[str] = []
    for number, (step, leads_to) in enumerate(sorted(drawn, key=lambda one: "after" not in one[0])):
        chance = Random(f"{seed} moment {number}")
        is_aimed = ahead and chance.random() < math.sqrt(AIMED_SHARE)
        after = chance.choice(ahead) if is_aimed else "the beginning"
        wait = chance.choice(NETWORK_WAITS.get(after, (0,)))
        moment = {"do": step["do"], "after": after, "wait": wait, "host": chance.randrange(7)}
        steps.append(moment | step | draw_kill(chance, may_kill_host=False))
        ahead += leads_to
    return steps


def draw_host_story(seed: int) -> Story:
    """Before its hand-over, a host takes one step after the other."""
    host = draw_host(seed, {})
    drawn = draw_steps(seed, read_facts(Story(host, [])), in_network=False)
    if host.get("old_unit", TAKEN_OVER) == TAKEN_OVER:
        steps = time_host_steps(seed, drawn)
    else:
        steps = [step | {"after": "time", "wait": HAND_OVER_WAIT_S} for step, _ in drawn]
    pager = "a command" if Story(host, steps).is_calm() else "for any story"
    return Story(host | {"pager": pager}, steps)


def draw_network_story(seed: int) -> Story:
    network = draw_network(seed, {}) | {"pager": "for any story"}
    drawn = draw_steps(seed, read_facts(Story(network, [])), in_network=True)
    return Story(network, time_network_steps(seed, drawn))


def draw_story(seed: int) -> Story:
    return draw_host_story(seed) if seed % NETWORK_PERIOD else draw_network_story(seed)


def list_unmet_needs(story: Story) -> set[str]:
    """Returns the facts that a step or one of its values needs, and that the story lacks. A drawn
    story has none."""
    facts, unmet = read_facts(story), set[str]()
    for step in story.steps:
        kind, own = find_kind(step), name_values(step)
        values = [
            value
            for name, values in kind.options.items()
            for value in values
            if isinstance(value, Only) and name in own and value.value == own[name]
        ]
        for needs in (kind.all_needs, *(value.needs for value in values)):
            unmet.update(f"{step['do']}: {fact}" for fact in list_unmet(needs, facts | own))
        facts |= kind.gives
    return unmet
