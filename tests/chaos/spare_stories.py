"""Draws stories in which something comes between a spare and what should notice it: a restart of a
node that has yet to look for it, KIRA's pause, or a container that keeps crashing."""

from typing import Any

from .story import HOST_DIMENSIONS, Story
from .unpause_steps import DISTURBANCES

AT_ONCE = {"after": "time", "wait": 0}
DRIVERS = tuple(HOST_DIMENSIONS["driver"])


def make_unpause_story(chain: str, driver: str, disturbance: str, has_spare: bool) -> Story:
    step: dict[str, Any] = {"do": "unpause next to a spare", "seconds": 90, **AT_ONCE}
    step |= {"has_spare": has_spare, "disturbance": disturbance}
    return Story({"chain": chain, "driver": driver, "others": "no"}, [step])


def make_crash_story(driver: str) -> Story:
    host = {"chain": "cosmos", "driver": driver, "others": "yes"}
    host |= {"container": "always restarts"} if driver == "docker" else {}
    return Story(host, [{"do": "boot a crashing node next to a spare", **AT_ONCE}])


STORIES = (
    *(
        make_unpause_story("cosmos", driver, disturbance, has_spare)
        for has_spare in (True, False)
        for disturbance in DISTURBANCES
        for driver in DRIVERS
    ),
    *(make_unpause_story("kira", driver, "", True) for driver in DRIVERS),
    *(make_crash_story(driver) for driver in ("systemd", "docker")),
)
SPARE_SEEDS = range(5001, 5001 + len(STORIES))


def draw_disturbed_spare_story(seed: int) -> Story:
    return STORIES[seed - SPARE_SEEDS.start]
