"""Draws and tells these stories. Those with a kill take each call of systemctl in turn."""

import asyncio
import random
from typing import Any

from ..machine.clock import now
from ..steps import STEPS
from ..story import Story
from .copies import MOVES, OTHER_NODES, RUNNING_COPIES
from .host import OLD_UNITS, HandOverHost
from .steps import OPTIONS

Step = dict[str, Any]
HANDOVER_SEEDS = range(4501, 4601)
COPY_SEEDS = range(4801, 4901)
CALLS_MAX = 26  # of systemctl, until a command only waits
KILL_STORIES = 2 * CALLS_MAX


def is_hand_over(story: Story) -> bool:
    return any(step["do"].startswith("hand over") for step in story.steps)


def make_step(name: str, **arguments: Any) -> Step:
    return {"do": name, "after": "time", "wait": 30, **arguments}


def make_hand_over(
    option: str, trouble: str = "none", kill_at: int = 0, boots: bool = False
) -> Step:
    return make_step("hand over", option=option, trouble=trouble, kill_at=kill_at, whole_host=boots)


def list_subjects(kill_at: int) -> list[tuple[str, list[Step]]]:
    """Returns the driver and the steps of each story that is about more than a kill."""
    start, back = make_hand_over("--start"), make_hand_over("--give-back")
    of_process = (
        [make_hand_over("--start", "the node exits", kill_at), start],
        [make_hand_over("--start", "the agent fails", kill_at), start],
        [make_hand_over(option, "the node is slow", kill_at) for option in OPTIONS],
        [start, make_hand_over("--give-back", "the node exits", kill_at), back],
        [start, make_step("give back during work", work="a patch"), back, start],
        [start, make_step("give back during work", work="a maintenance"), back],
        [start, make_step("hand over next to a spare", option="--give-back")],
        [make_step("hand over next to a spare", option="--start")],
        [start, start, back, back],
    )
    others = [(driver, [start, start, back]) for driver in ("systemd", "docker", "command")]
    return [("process", steps) for steps in of_process] + others


def draw_hand_over_story(seed: int) -> Story:
    """The first seeds kill the command, and the next ones the host. Then the subjects take turns,
    and from their second round on they get a kill too."""
    chance, number = random.Random(f"{seed} hand-over"), seed - HANDOVER_SEEDS.start
    if number < KILL_STORIES:
        boots, calls = divmod(number, CALLS_MAX)
        driver = "process"
        steps = [make_hand_over(option, "none", calls + 1, bool(boots)) for option in OPTIONS]
    else:
        later, subject = divmod(number - KILL_STORIES, len(list_subjects(0)))
        driver, steps = list_subjects(chance.randint(1, CALLS_MAX) if later else 0)[subject]
    host = {
        "driver": driver,
        "chain": chance.choice(("cosmos", "cosmos", "kira", "dcl")),
        "others": chance.choice(("none", "yes")),
        "old_unit": chance.choice(OLD_UNITS),
    }
    if any(step["do"] != "hand over" for step in steps):
        host |= {"chain": "cosmos", "others": "yes"}
    return Story(host, steps)


def draw_copy_story(seed: int) -> Story:
    """The subjects take turns. Two have no copy: a node that never answers, and a job."""
    chance, start = random.Random(f"{seed} copy"), make_hand_over("--start")
    subjects = [
        *(
            [start, make_step("start a copy of the home", kind=kind, is_set_up=is_set_up)]
            for is_set_up in (False, True)
            for kind in RUNNING_COPIES
        ),
        *(
            [start, make_step("set up a copy of the home", kind=kind)]
            for kind in OTHER_NODES + MOVES
        ),
        [make_hand_over("--start", "the node hangs")],
        [start, make_step("start a copy of a stopped node")],
        [make_step("hand over next to a job")],
    ]
    host = {
        "driver": "process",
        "chain": "cosmos",
        "others": chance.choice(("none", "yes")),
        "old_unit": chance.choice(OLD_UNITS),
    }
    return Story(host, subjects[(seed - COPY_SEEDS.start) % len(subjects)])


async def tell_hand_over_story(story: Story, host: HandOverHost) -> None:
    await host.install()
    host.history.began_at = now()
    for step in story.steps:
        await asyncio.sleep(step["wait"])
        arguments = {
            key: value for key, value in step.items() if key not in ("do", "after", "wait")
        }
        host.recorder.log("story", f"step: {step['do']} {arguments}")
        await STEPS[step["do"]].run(host, **arguments)
