"""Calm stories that begin with the last release, whose agent is killed in the middle of its work
and continues as the program under test.

The new agent has to open what the old one has stored, finish the work, and violate no invariant. In
a network two of the four hosts are updated, so old and new agents have to get through the halt
together.
"""

from functools import partial

from .calm import CALM_STORIES, plan_step
from .comparisons import UPDATED, add_violation, choose_names, drop_word, format_shortfalls
from .host.agent import NEXT_STAGGER, STAGGER
from .network import POOL
from .networks.dimensions import is_network
from .pairs import (
    AGREEMENT,
    ARMED_HEIGHT,
    BLOCKS,
    BUILD,
    CERTIFICATE,
    IN_PROGRESS,
    LAUNCH,
    NEAR,
    REOPENING,
    STOP,
    WAIT,
    format_pair,
)
from .runner import Runner
from .series import Played, Series, Stories, play_stories
from .story import HOST_DIMENSIONS, Story

STEP = "update stagger"
MOMENTS_OF_HOSTS = {
    "patch": ("stop", "a trial"),
    "return": ("a restore",),
    "plan": ("stop", "start"),
    "agreed": (ARMED_HEIGHT,),
}
MOMENTS_OF_NETWORKS = {
    "fork-process": (NEAR, WAIT, STOP, BUILD, AGREEMENT, LAUNCH, BLOCKS, REOPENING),
    "switch-docker": (STOP, LAUNCH),
    "way-back-systemd": (CERTIFICATE,),
}


def add_update(story: Story, moment: str) -> Story:
    update = plan_step(STEP) | {"after": moment}
    if not is_network(story):
        # With the driver `command`, a restore takes only as long as the operator's script.
        delays = [plan_step("slow down the script", seconds=10)] if moment == "a restore" else []
        return drop_word(Story(story.host, [*delays, story.steps[0], update, *story.steps[1:]]))
    confirmation = {"confirmation": "after the halt"} if moment == WAIT else {}
    paces = (
        {f"{number} pace": "slow" if number else "quick" for number in range(4)}
        if moment in (AGREEMENT, CERTIFICATE)
        else {}
    )
    return Story(story.host | confirmation | paces, [*story.steps, update | {"host": 0}])


def plan_mixed_pool_upgrade() -> Story:
    """The update comes first, so that old and new agents also count each other before the halt."""
    upgrade = plan_step("upgrade the pool", 20, host=0, gaps=["", "", "", ""])
    return Story({"chain": POOL}, [plan_step(STEP, host=0), upgrade])


def list_update_stories() -> Stories:
    moments = {
        f"{work}-{driver}": own
        for work, own in MOMENTS_OF_HOSTS.items()
        for driver in HOST_DIMENSIONS["driver"]
    } | MOMENTS_OF_NETWORKS
    return {
        f"{name}:{moment.replace(' ', '-')}": add_update(CALM_STORIES[name].story, moment)
        for name, own in moments.items()
        for moment in own
    } | {"pool:before-the-plan": plan_mixed_pool_upgrade()}


def play_updates(runner: Runner, stories: Stories) -> Played:
    for name, result in play_stories(runner, stories):
        moment = next(step["after"] for step in stories[name].steps if step["do"] == STEP)
        has_come = any(format_pair(moment, STEP) in one.pairs for one in result.list_histories())
        if not result.error and moment in IN_PROGRESS and not has_come:
            result.error = f"the update has not come during {moment}"
        if not result.error and (shortfalls := format_shortfalls(result)):
            add_violation(result, UPDATED, "the story is not completed after an update", shortfalls)
        yield name, result


def make_update_series(
    runner: Runner, release: Runner, pattern: str = "*", sample: int | None = None
) -> Series:
    release.files = release.files | {NEXT_STAGGER: runner.files[STAGGER]}
    return Series(
        choose_names(list_update_stories(), pattern, sample),
        partial(play_updates, release),
        "--updates",
    )
