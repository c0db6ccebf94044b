"""Stories without accidents: those of `--calm`, and those of the two checks that need no invariant
(comparisons.py). To add one of the latter, list it in CALM_STORIES."""

from dataclasses import dataclass
from typing import Any

from .draw import draw_host, draw_network, read_facts
from .network import LATE_JAIL, NETWORK_CHAINS
from .networks.dimensions import is_network
from .story import HOST_DIMENSIONS, Story

ALL_CHAINS = ("kira", "dcl", "cosmos", "dcl-idle")
HEIGHT_CHAINS = ("dcl", "cosmos")
# that a story lasts at least, so that an agent that was killed has come to rest at its end
REST_S = 300
MIGRATION_S = 600
# With any other value of these, a story would need further steps or more time to be completed.
KEPT_PLAIN = ("old_unit", "sdk", "container", "group", "confirmation", "stale_source")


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
        own = self.story.host
        needs = {name: (read_facts(self.story).get(name, ""),) for name in (*KEPT_PLAIN, *own)}
        if is_network(self.story):
            return Story(
                draw_network(seed, {**needs, "node_user": ("root",)}) | own, self.story.steps
            )
        host = draw_host(seed, {**needs, "chain": self.chains, "others": ("none", "yes")})
        return Story(host, self.story.steps)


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


def list_calm_stories() -> dict[str, Story]:
    """Returns stories without accidents. Each has a drill: two patches, a rollback and a
    maintenance.

    A validator's, for each chain and driver, goes on with two restarts of the agent, and on DCL and
    Cosmos with an upgrade in which all nodes migrate for ten minutes. That is rightly critical on a
    chain that jails after twelve. Sentries and groups have the drill alone, and the drivers take
    turns."""

    def list_steps(chain: str) -> list[dict[str, Any]]:
        steps = [
            drill,
            plan_step("restart the agent", 300, seconds=0),
            plan_step("restart the agent", 120, seconds=90),
        ]
        if chain in ("dcl", LATE_JAIL):
            steps.append(plan_step("migrate the chain", 300, seconds=MIGRATION_S))
        return [*steps, plan_step("do nothing", 2 * MIGRATION_S)]

    drill, drivers = plan_step("run a drill", 0, seconds=70), list(HOST_DIMENSIONS["driver"])
    stories = {
        f"{chain}-{driver}": Story(
            {"chain": chain, "driver": driver, "pager": "a command"}, list_steps(chain)
        )
        for chain in ("kira", "dcl", "dcl-idle", "cosmos", LATE_JAIL)
        for driver in drivers
    }
    hosts = {
        f"{role}-{chain}": host
        for chain in ("kira", "dcl", "cosmos")
        for role, host in (
            ("sentry", {"chain": f"{chain}, sentry"}),
            ("group", {"chain": chain, "group": "keeps one", "others": "yes"}),
        )
    }
    return stories | {
        name: Story(
            host | {"driver": drivers[number % len(drivers)], "pager": "a command"}, [drill]
        )
        for number, (name, host) in enumerate(hosts.items())
    }


CALM_STORIES = list_stories_of_one_host() | list_stories_of_networks()
