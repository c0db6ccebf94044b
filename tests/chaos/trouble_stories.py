"""Draws stories in which planned work meets a trouble that it has not caused."""

import random
from typing import Any

from .story import HOST_DIMENSIONS, Story
from .troubles import FAULTS

Step = dict[str, Any]
TROUBLE_SEEDS = range(3801, 3929)
EXTENSION_SEEDS = range(3929, 3937)
REQUESTS = ("reboot", "reboot --now", "pause --force --reason repair")
STANDSTILL_S = 800  # longer than a validator can miss blocks


def make_step(name: str, wait: float, after: str = "time", **arguments: Any) -> Step:
    return {"do": name, "after": after, "wait": wait, **arguments}


def make_command(command: str, wait: float) -> Step:
    return make_step("type", wait, command=command, twice=False)


def make_patch(wait: float, **version: Any) -> Step:
    return make_step("insist on a version", wait, version={"behaviour": "good", **version})


def draw_work_on_dead_node(chance: random.Random) -> list[Step]:
    """The first request comes before or after the last alarm. A second one or a boot follows."""
    request = chance.choice(REQUESTS)
    return [
        make_step("break the node", 0, fault=chance.choice(FAULTS), seconds=400),
        make_command(request, chance.choice((40, 120, 120))),
        chance.choice(
            (
                make_command(request, 90),
                make_command("unpause", 90),
                make_patch(90),
                make_step("crash the host", 90, seconds=20),
            )
        ),
    ]


def draw_old_unit(chance: random.Random) -> list[Step]:
    meanwhile = chance.choice(
        (
            make_step("do nothing", 0),
            make_step("kill the agent", 40),
            make_command("pause --reason again --wait", 40),
        )
    )
    return [make_step("start the old unit", 0, seconds=150), meanwhile | {"after": "start"}]


def draw_typo(chance: random.Random) -> list[Step]:
    """The mistake is made before the request, or while a hold keeps that waiting."""
    typo = make_step("mistype the node's settings", 5, seconds=240)
    requests = [make_command("reboot", 5), make_patch(5)]
    if chance.random() < 0.5:
        return [typo, chance.choice([*requests, make_command("reboot --now", 5)])]
    return [make_command("hold", 0), chance.choice(requests), typo, make_command("unhold", 5)]


def draw_standstill(chance: random.Random) -> list[Step]:
    """The host and the chain both stand still while a good version is on trial."""
    return [
        make_patch(0, behaviour="starts slowly", seconds=20),
        make_step("halt the chain", chance.choice((2, 60)), "start", seconds=STANDSTILL_S),
        make_step("crash the host", 3, seconds=STANDSTILL_S),
    ]


def draw_extension_story(seed: int) -> Story:
    """A maintenance gets a longer time: while it is on time, or when its alert has come."""
    number = seed - EXTENSION_SEEDS.start
    host = {"chain": "cosmos", "driver": tuple(HOST_DIMENSIONS["driver"])[number % 4]}
    steps = [
        make_command("pause --force --reason snapshot --expected 30s", 0),
        make_command("pause --reason snapshot --expected 5m", 150 if number < 4 else 20),
        make_step("do nothing", 120),
    ]
    return Story(host, steps)


def draw_trouble_story(seed: int) -> Story:
    """Drivers and subjects take turns."""
    chance, number = random.Random(f"{seed} trouble"), seed - TROUBLE_SEEDS.start
    draw = (draw_work_on_dead_node, draw_old_unit, draw_typo, draw_standstill)[number // 4 % 4]
    host = {
        "chain": chance.choice(("kira", "dcl", "cosmos", "cosmos")),
        "driver": tuple(HOST_DIMENSIONS["driver"])[number % 4],
        "others": chance.choice(("none", "yes")),
    }
    if draw is draw_standstill:
        host |= {"chain": "cosmos", "others": "yes"}
    return Story(host, draw(chance))
