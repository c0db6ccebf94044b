"""Draws the end of a maintenance with each kind of witness, next to a spare or not, and a boot of a
host whose node keeps crashing next to a spare."""

from typing import Any

from .story import HOST_DIMENSIONS, Story
from .unpause_steps import DISTURBANCES

AT_ONCE = {"after": "time", "wait": 0}
DRIVERS = tuple(HOST_DIMENSIONS["driver"])
# The host's "others", or the ailment of its only witness; and whether a spare signs.
WITNESSES = (
    ("is stuck", True),
    ("is silent", True),
    ("lags", True),
    ("is slow", True),
    ("yes", True),
    ("is stuck", False),
    ("yes", False),
    ("none", False),
)


def make_unpause_story(
    driver: str, witness: str, has_spare: bool, disturbance: str = "", chain: str = "cosmos"
) -> Story:
    ails = witness not in HOST_DIMENSIONS["others"]
    if (driver, disturbance) == ("command", "a boot"):
        has_spare = False  # nothing keeps that boot from starting the node
    step: dict[str, Any] = {"do": "unpause next to a spare", **AT_ONCE, "has_spare": has_spare}
    step |= {"ailment": witness if ails else "", "disturbance": disturbance}
    host = {"chain": chain, "driver": driver, "others": "one that ails" if ails else witness}
    return Story(host, [step])


def make_crash_story(driver: str) -> Story:
    host = {"chain": "cosmos", "driver": driver, "others": "yes"}
    host |= {"container": "always restarts"} if driver == "docker" else {}
    return Story(host, [{"do": "boot a crashing node next to a spare", **AT_ONCE}])


PLAIN_STORIES = [make_unpause_story(driver, *case) for case in WITNESSES for driver in DRIVERS]
FURTHER_STORIES = [
    *(
        make_unpause_story(driver, witness, has_spare, disturbance)
        for witness, has_spare in (("is stuck", True), ("is silent", False))
        for disturbance in DISTURBANCES
        for driver in DRIVERS
    ),
    *(make_unpause_story(driver, "is stuck", True, chain="kira") for driver in DRIVERS),
    *(make_crash_story(driver) for driver in ("systemd", "docker")),
    *(make_unpause_story(driver, "no", True) for driver in DRIVERS),
]
SPARE_STORIES = dict(enumerate(PLAIN_STORIES, 4951)) | dict(enumerate(FURTHER_STORIES, 5001))
