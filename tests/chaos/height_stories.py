"""Draws stories in which the old version needs evidence for a start, since its node is armed for an
announced height and exits there."""

from .story import HOST_DIMENSIONS, Story
from .trouble_stories import Step, make_step

HEIGHT_SEEDS = range(6801, 6817)


def make_plan(blocks: int) -> Step:
    plan: Step = {"blocks": blocks, "prepared": True, "halt_s": 0}
    return make_step("agree on a height", 0, version={"behaviour": "good"}, **plan)


def draw_height_story(seed: int) -> Story:
    """The subjects take turns, and each comes with each driver."""
    subject, number = divmod(seed - HEIGHT_SEEDS.start, 4)
    host = {"driver": tuple(HOST_DIMENSIONS["driver"])[number], "chain": "cosmos", "sdk": "0.47"}
    if subject == 0:
        return Story(
            host | {"chain": "cosmos, sentry"}, [make_plan(70), make_step("hide the halt", 0)]
        )
    if subject == 1:
        return Story(host, [make_plan(200), make_step("cut the power early", 0, seconds=90)])
    has_witness = subject == 3
    loss = make_step("lose the node for long", 0, has_witness=has_witness)
    return Story(host | {"others": "yes" if has_witness else "no"}, [make_plan(130), loss])
