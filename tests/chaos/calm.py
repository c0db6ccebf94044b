"""The calm stories of the two checks that need no invariant (comparisons.py). To add one, list it
in CALM_STORIES."""

import random
from dataclasses import dataclass
from typing import Any

from .network import NETWORK_CHAINS
from .networks.dimensions import is_network
from .networks.story import draw_hosts
from .story import HOST_DIMENSIONS, Story, draw_general_story

ALL_CHAINS = ("kira", "dcl", "cosmos", "dcl-idle")
HEIGHT_CHAINS = ("dcl", "cosmos")
# that a story lasts at least, so that an agent that was killed has come to rest at its end
REST_S = 300


@dataclass(frozen=True)
class CalmStory:
    story: Story
    chains: tuple[str, ...] = ()  # that a drawn host can have instead of the story's own

    def add_kill(self, moment: str) -> Story:
        """In a network it is the agent of the first host."""
        place = {"host": 0} if is_network(self.story) else {}
        return Story(
            self.story.host,
            [plan_step("kill the agent at", moment=moment, **place), *self.story.steps],
        )

    def draw_host(self, seed: int) -> Story:
        """Returns the story with the host of a seed, in all the dimensions that it leaves open."""
        if is_network(self.story):
            return Story(draw_hosts(seed) | self.story.host, self.story.steps)
        chain = (
            {"chain": random.Random(f"{seed} calm chain").choice(self.chains)}
            if self.chains
            else {}
        )
        return Story(draw_general_story(seed).host | self.story.host | chain, self.story.steps)


def plan_step(name: str, wait: int = 0, **arguments: object) -> dict[str, Any]:
    return {"do": name, "after": "time", "wait": wait, **arguments}


def list_stories_of_one_host() -> dict[str, CalmStory]:
    """Returns each piece of work with each driver. The chains take turns. The operator repeats a
    command that has lost its agent."""
    changes_all = {"converts_data": True, "rewrites_settings": True}
    good = {"behaviour": "good", **changes_all}
    work = {
        "patch": (plan_step("insist on a version", version=good), ALL_CHAINS),
        "return": (
            plan_step(
                "insist on a version",
                version={"behaviour": "exits early", "seconds": 1, **changes_all},
            ),
            ALL_CHAINS,
        ),
        "maintenance": (plan_step("insist on a maintenance", seconds=20), ALL_CHAINS),
        "plan": (
            plan_step("upgrade the chain", blocks=15, prepared=True, version=good),
            HEIGHT_CHAINS,
        ),
        "agreed": (
            plan_step("agree on a height", blocks=70, prepared=True, halt_s=0, version=good),
            HEIGHT_CHAINS,
        ),
    }
    stories = {}
    for row, (name, (step, chains)) in enumerate(work.items()):
        for column, driver in enumerate(HOST_DIMENSIONS["driver"]):
            host = {"chain": chains[(row + column) % len(chains)], "driver": driver} | (
                {"sdk": "0.47"} if name == "agreed" else {}
            )
            stories[f"{name}-{driver}"] = CalmStory(
                Story(host, [step, plan_step("do nothing", REST_S)]), chains
            )
    return stories


def list_stories_of_networks() -> dict[str, CalmStory]:
    """Returns a fork, a switch and a way back, each with a different driver on the first host."""
    upgrades = {
        "fork-process": ("fork", {"behaviour": "good"}),
        "switch-docker": ("switch", {"behaviour": "good", "converts_data": True}),
        "way-back-systemd": ("fork", {"behaviour": "exits early", "seconds": 1}),
    }
    return {
        name: CalmStory(
            Story(
                {"chain": next(iter(NETWORK_CHAINS)), "0 driver": name.rpartition("-")[2]},
                [
                    plan_step(
                        "upgrade the network",
                        host=0,
                        kind=kind,
                        seconds=60,
                        bad_build="",
                        version=version,
                    )
                ],
            )
        )
        for name, (kind, version) in upgrades.items()
    }


CALM_STORIES = list_stories_of_one_host() | list_stories_of_networks()
