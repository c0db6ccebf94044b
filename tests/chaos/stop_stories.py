"""Draws stories about the gate of the stops: a restart without a turn meets a typo, `setup` meets
a chain that needs the validator, and an announced height comes without a turn."""

from .handover.story import make_hand_over
from .network import YOUNG
from .story import HOST_DIMENSIONS, Story
from .trouble_stories import Step, make_command, make_step

STOP_SEEDS = range(6101, 6121)
AHEAD_BLOCKS = 70
SHORTAGE_S = 600


def make_plan(wait: float) -> Step:
    plan: Step = {"blocks": AHEAD_BLOCKS, "prepared": True, "halt_s": 0}
    return make_step("agree on a height", wait, version={"behaviour": "good"}, **plan)


def draw_stop_story(seed: int) -> Story:
    """The subjects take turns, and each comes with each driver."""
    subject, number = divmod(seed - STOP_SEEDS.start, 4)
    driver = tuple(HOST_DIMENSIONS["driver"])[number]
    armed = {"driver": driver, "chain": "cosmos", "sdk": ("0.50.9", "0.47")[number % 2]}
    if subject == 0:
        typo = make_step("mistype the node's settings", 30, seconds=240)
        return Story({"driver": driver}, [typo, make_command("reboot --now", 5)])
    if subject == 1:
        options = ("--start", "--give-back")
        steps = [make_hand_over(option) for option in options[: number % 2]]
        steps += [make_hand_over(options[number % 2], "others are down")]
        chain = ("cosmos", "kira")[number // 2]
        return Story({"driver": "process", "chain": chain}, steps)
    if subject == 2:
        return Story(armed | {"chain": YOUNG, "pager": "for any story"}, [make_plan(0)])
    if subject == 3:
        host = armed | {"chain": ("cosmos", "dcl")[number // 2]}
        return Story(host, [make_command("hold", 0), make_plan(5)])
    return Story(armed, [make_step("stop two others", 0, seconds=SHORTAGE_S), make_plan(60)])
