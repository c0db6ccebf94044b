"""Draws a story from a seed: a host, and steps that happen to it. All dimensions are drawn
independently of each other."""

import hashlib
import json
import random
import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .host.behaviours import BEHAVIOURS
from .network import LATE_JAIL
from .steps import STEPS

# The values of each dimension with their weights. The first value is the plainest, to which a story
# is shrunk.
HOST_DIMENSIONS: dict[str, dict[str, int]] = {
    "chain": {"kira": 5, "dcl": 4, "dcl-idle": 1, "cosmos": 10},
    "driver": {"process": 2, "systemd": 1, "docker": 1, "command": 1},
    "configuration": {"as setup writes it": 7, "no home": 1},
    # "none" is the operator's word that he stops any spare himself; "no" lacks that too
    "others": {"none": 3, "yes": 2, "no": 0},
    "output": {"journal": 4, "terminal": 1},
    "data": {"plain": 3, "link": 1, "mount": 1},
    "database": {"plain": 5, "link": 1, "mount": 1, "db_dir": 1},
    "wasm": {"none": 3, "plain": 2, "link": 1},
    "state_file": {
        "data/priv_validator_state.json": 14,
        "state/signed.json": 1,
        "data/signed.json": 1,
    },
    "backups": {"next to the data": 6, "other disk": 3, "off": 1},
    "earlier_backup": {"no": 1, "yes": 1},
    "cosmovisor_backup": {"no": 3, "yes": 1},
    "operator_folders": {"no": 5, "yes": 1},
    "neighbour": {"no": 3, "yes": 1},
    "room": {"plenty": 8, "little": 1, "very little": 1},
    "agent_dir": {"own disk": 3, "main disk": 1},
    "node_user": {"root": 3, "its own": 1},
    # only the stories of groups have one
    "group": {"none": 1, "keeps one": 0, "keeps two": 0, "tells versions": 0},
    # Never drawn: calm stories get "a command", and those of recurring_stories.py the last value.
    "pager": {"none": 1, "a command": 0, "for any story": 0},
    # Only FURTHER_DIMENSIONS gives these a weight.
    "sidecar": {"no": 1},
    "stranger": {"no": 1},
    "container": {"plain": 1},
    "power_cut": {"keeps writes": 1},
    # Only the stories of mishaps have the second value.
    "link": {"steady": 1, "can fail": 0},
    "hooks": {"none": 1, "all": 0},
    "remote_signer": {"no": 1, "yes": 0},  # only signer_stories.py draws the second
}
# The weights of seeds above 2600. Lower seeds keep their stories, since suites and broken variants
# name them.
FURTHER_DIMENSIONS = HOST_DIMENSIONS | {
    "sidecar": {"no": 6, "in the data": 2, "in the home": 1},  # where it locks a database
    # what another user's process shows
    "stranger": {"no": 8, "the same command": 1, "a remote signer": 2, "a halt height": 1},
    "container": {"plain": 3, "cosmovisor": 2},  # what the image starts, with the driver docker
    "power_cut": {"keeps writes": 1, "loses writes": 3},  # that were not synced
}
FURTHER_STEPS = {name: kind.weight for name, kind in STEPS.items()} | {
    "crash the host": 14,
    "fill the disk": 10,
    "upgrade the chain": 12,
    "skip an upgrade": 8,
    "install an earlier version": 6,
    "restart the node now": 4,
}
# When a step begins: so many seconds after the previous one began, or after the node's next stop or
# start.
MOMENTS = {
    "time": (420, 0, 3, 20, 60, 60, 150, 150, 420),
    "stop": (0, 1, 2, 6, 15),
    "start": (0, 2, 10, 45, 120),
}
MOMENT_WORDS = {
    "time": "later",
    "the beginning": "after the beginning",
    "the upgrade's time": "from the upgrade's time",
    **{name: f"after the node's {name}" for name in ("stop", "start", "last blocks")},
}
MOMENT_WEIGHTS = (3, 2, 2)
# Any step can be accompanied by a kill: of the agent or a command, just before it creates, renames
# or removes something for the n-th time.
KILL_SHARE = 0.2
KILL_COUNTDOWNS = (*range(1, 45), *range(45, 120, 3))
KILLS_HOST_SHARE = 0.25
STEP_COUNTS = (1, 2, 2, 3, 3, 4, 4, 5, 6, 7)
# What falls into the switch at an upgrade's height, with its weight.
SWITCH_ACCIDENTS = {
    "kill the agent": 6,
    "crash the host": 3,
    "kill the node": 2,
    "restart the agent": 2,
    "type": 4,
    "type what status shows": 2,
}
# the old node takes a second to stop, and the rest of the switch takes no time
SWITCH_WAITS = (0, 0, 0, 0, 1, 2, 3, 6)
SWITCH_KILL_SHARE = 0.7
SWITCH_COUNTDOWNS = range(1, 60)
# What comes between the agreement on a height and the halt there, and what the node does at that
# height.
ARMING_ACCIDENTS = SWITCH_ACCIDENTS | {
    "change the agreed height": 8,
    "install": 4,
    "maintain": 2,
    "work without the agent": 2,
    "edit the node's settings": 1,
}
AGREED_KILL_SHARE = 0.4
SDKS = ("0.47", "0.47", "0.50.9", "0.50.10")
SENTRY_BEHAVIOURS = {"signs nothing": "hangs", "signs a third": "busy and stuck"}
# What happens while a request waits for its group, with its weight, and after how many seconds.
GROUP_STEPS = {
    "afflict a member": 10,
    "install": 3,
    "type": 3,
    "maintain": 2,
    "kill the agent": 2,
    "restart the agent": 1,
    "kill the node": 1,
    "crash the host": 1,
    "halt the chain": 1,
    "upgrade the chain": 1,
}
GROUP_WAITS = (0, 5, 30, 60, 120, 200, 280, 420)
# What happens while a spare signs, with its weight.
SPARE_STEPS = {
    "type": 6,
    "type what status shows": 3,
    "restart the node now": 2,
    "install": 2,
    "kill the agent": 3,
    "restart the agent": 2,
    "crash the host": 3,
    "halt the chain": 1,
}
# Each story of mishaps takes one of these groups of steps, and mixes it with the usual ones.
MISHAPS = (
    {"fail over": 5, "suffer an outage": 2, "afflict the source": 2, "let a spare sign": 1},
    {"suffer an outage": 4, "afflict the source": 4, "halt the chain": 1},
    {"spoil a hook": 4, "fail a start": 4, "slow down the stop": 1, "slow down the backups": 1},
    {"put a version by hand": 3, "offer a broken file": 3, "roll back": 1},
    {"withdraw a plan": 1},
    {"overrule the upgrade": 1},
)
MIGRATION_S = 600
# A drawn story is calm if its host has these values, and it has so few pieces of planned work that
# their missed blocks stay far from jail.
CALM_HOST = {
    "room": "plenty",
    "state_file": "data/priv_validator_state.json",
    "sidecar": "no",
    "stranger": "no",
    "hooks": "none",
}
CALM_STEPS_MAX = 2
CALM_BEHAVIOURS = ("good", "starts slowly", "migrates", "migrates in memory")
RETURN_S = 20  # that a node needs after its start


def is_planned_work(step: dict[str, Any]) -> bool:
    """Returns whether the step is a good patch, a rollback or a maintenance that ends in its
    expected time."""
    if step["do"] == "install":
        minutes = (
            int(found[1]) if (found := re.search(r"--expected (\d+)m", step["options"])) else 5
        )
        version = step["version"]
        is_good = (
            version["behaviour"] in CALM_BEHAVIOURS
            and version.get("seconds", 0) + RETURN_S <= 60 * minutes
        )
        return is_good and not step["in_place"] and not step["twice"]
    if step["do"] == "maintain":
        return bool(step["work"] == "nothing" and step["end"] != "forget" and step["seconds"] <= 90)
    return bool(step["do"] == "roll back")


@dataclass(frozen=True)
class Story:
    host: dict[str, str]  # only what is not plain
    # "do": the kind; "after" and "wait": the moment; "kill"; the rest are its arguments
    steps: list[dict[str, Any]]

    def complete_host(self) -> dict[str, str]:
        plain = {name: next(iter(values)) for name, values in HOST_DIMENSIONS.items()}
        return plain | ({"pager": "a command"} if self.is_calm() else {}) | self.host

    def is_calm(self) -> bool:
        """Returns whether a drawn story has only planned work. A step that is timed to fall into an
        earlier one is an accident."""
        return (
            0 < len(self.steps) <= CALM_STEPS_MAX
            and all(self.host.get(name, value) == value for name, value in CALM_HOST.items())
            and all(is_planned_work(step) and "kill" not in step for step in self.steps)
            and all(
                step["after"] == "time" and step["wait"] >= max(MOMENTS["time"])
                for step in self.steps[1:]
            )
        )

    def to_json(self) -> str:
        return json.dumps({"host": self.host, "steps": self.steps})

    def compute_seed(self) -> int:
        """Returns the number from which the order of processes and their random bytes are drawn. So
        the story alone is enough to repeat a run."""
        return int.from_bytes(hashlib.sha256(self.to_json().encode()).digest()[:8], "big") | 1

    def describe(self) -> str:
        lines = [
            "host: "
            + (", ".join(f"{name} {value}" for name, value in self.host.items()) or "plain")
        ]
        for step in self.steps:
            arguments = ", ".join(
                f"{name} {value}"
                for name, value in step.items()
                if name not in ("do", "after", "wait") and value is not False
            )
            moment = MOMENT_WORDS.get(step["after"], f"into {step['after']}")
            lines.append(
                f"{step['wait']} s {moment}: {step['do']}"
                + (f" ({arguments})" if arguments else "")
            )
        return "\n".join(lines)


def pick(chance: random.Random, weights: dict[str, int]) -> str:
    return chance.choices(list(weights), list(weights.values()))[0]


def draw_version(chance: random.Random) -> dict[str, Any]:
    name = pick(chance, {name: behaviour.weight for name, behaviour in BEHAVIOURS.items()})
    drawn = {
        "behaviour": name,
        "seconds": chance.choice(BEHAVIOURS[name].seconds),
        "converts_data": chance.random() < 0.3,
        "rewrites_settings": chance.random() < 0.2,
    }
    return {name: value for name, value in drawn.items() if value}


def draw_step(
    chance: random.Random, chain: str, is_first: bool, weights: dict[str, int] | None = None
) -> dict[str, Any]:
    weights = weights or {name: kind.weight for name, kind in STEPS.items()}
    name = pick(
        chance,
        {
            name: weight
            for name, weight in weights.items()
            if not STEPS[name].chains or chain in STEPS[name].chains
        },
    )
    after = "time" if is_first else chance.choices(list(MOMENTS), MOMENT_WEIGHTS)[0]
    step = {"do": name, "after": after, "wait": 0 if is_first else chance.choice(MOMENTS[after])}
    step |= {argument: chance.choice(values) for argument, values in STEPS[name].choices.items()}
    if STEPS[name].draws_version:
        step["version"] = draw_version(chance)
    if chance.random() < KILL_SHARE:
        step["kill"] = {
            "changes": chance.choice(KILL_COUNTDOWNS),
            "whole_host": chance.random() < KILLS_HOST_SHARE,
        }
    return step


def draw_general_story(
    seed: int,
    dimensions: dict[str, dict[str, int]] = HOST_DIMENSIONS,
    weights: dict[str, int] | None = None,
) -> Story:
    """Each dimension has a generator of its own, so that a new dimension leaves the others as they
    were for each seed."""
    host = {
        name: pick(random.Random(f"{seed} {name}"), values) for name, values in dimensions.items()
    }
    count = random.Random(f"{seed} steps").choice(STEP_COUNTS)
    steps = [
        draw_step(random.Random(f"{seed} step {number}"), host["chain"], number == 0, weights)
        for number in range(count)
    ]
    return Story(
        {name: value for name, value in host.items() if value != next(iter(HOST_DIMENSIONS[name]))},
        steps,
    )


def draw_switch_story(seed: int) -> Story:
    """Draws an upgrade at a height for a node that others keep running, and kills that fall into
    its switch."""
    chance = random.Random(f"{seed} switch")
    host = {
        name: value
        for name, value in draw_general_story(seed).host.items()
        if name != "configuration"
    }
    host |= {
        "chain": chance.choice(("dcl", "cosmos")),
        "driver": ("systemd", "docker", "command")[seed % 3],
    }
    version = draw_version(chance) if chance.random() < 0.5 else {"behaviour": "good"}
    steps = [
        {
            "do": "upgrade the chain",
            "after": "time",
            "wait": 0,
            "blocks": 15,
            "prepared": chance.random() < 0.85,
            "version": version,
        }
    ]
    for number in range(chance.choice((1, 2, 2, 3))):
        name, after = (
            pick(chance, SWITCH_ACCIDENTS),
            "stop" if number == 0 else chance.choice(("time", "stop", "start")),
        )
        step = {"do": name, "after": after, "wait": chance.choice(SWITCH_WAITS)}
        step |= {
            argument: chance.choice(values) for argument, values in STEPS[name].choices.items()
        }
        if chance.random() < SWITCH_KILL_SHARE:
            step["kill"] = {
                "changes": chance.choice(SWITCH_COUNTDOWNS),
                "whole_host": chance.random() < KILLS_HOST_SHARE,
            }
        steps.append(step)
    return Story(host, steps)


def move_to_sentry(story: Story) -> Story:
    """Returns the story for a node that is not a validator. It cannot be jailed, and a version
    cannot fail by not signing."""
    steps: list[dict[str, Any]] = [
        step | {"do": "kill the node"} if step["do"] == "jail the validator" else step
        for step in story.steps
    ]
    for version in (step["version"] for step in steps if "version" in step):
        version["behaviour"] = SENTRY_BEHAVIOURS.get(version["behaviour"], version["behaviour"])
    return Story(story.host | {"chain": f"{story.complete_host()['chain']}, sentry"}, steps)


def draw_agreed_story(seed: int) -> Story:
    """Draws an upgrade at an agreed height, and what falls into its arming, its halt and its
    switch."""

    def draw(name: str, after: str, wait: int) -> dict[str, Any]:
        step = {"do": name, "after": after, "wait": wait} | {
            argument: chance.choice(values) for argument, values in STEPS[name].choices.items()
        }
        if STEPS[name].draws_version:
            step["version"] = draw_version(chance)
        if chance.random() < AGREED_KILL_SHARE:
            step["kill"] = {
                "changes": chance.choice(SWITCH_COUNTDOWNS),
                "whole_host": chance.random() < KILLS_HOST_SHARE,
            }
        return step

    chance = random.Random(f"{seed} agreed")
    host = {
        name: value
        for name, value in draw_general_story(seed).host.items()
        if name != "configuration"
    }
    host |= {
        "chain": chance.choice(("dcl", "cosmos")),
        "driver": tuple(HOST_DIMENSIONS["driver"])[seed % 4],
        "sdk": chance.choice(SDKS),
    }
    steps = [
        draw("agree on a height", "time", 0)
        | {"version": draw_version(chance) if chance.random() < 0.3 else {"behaviour": "good"}}
    ]
    steps += [
        draw(
            pick(chance, ARMING_ACCIDENTS),
            chance.choice(tuple(MOMENTS)),
            chance.choice((0, 1, 3, 20, 60)),
        )
        for _ in range(chance.randrange(3))
    ]
    for after in ("last blocks", "stop")[: chance.randrange(3)]:
        steps.append(
            draw(pick(chance, SWITCH_ACCIDENTS), after, chance.choice((0, 1, 3, 6, 7, 12)))
        )
    return Story(host, steps)


def draw_panic_story(seed: int) -> Story:
    """Draws a panic or a stop between the arming's trial and the agreed height, while the
    supervisor's restarts are off."""
    host = {"chain": "dcl", "driver": ("systemd", "docker")[seed % 2], "sdk": "-sdk-0.47"}
    agreement = draw_agreed_story(seed).steps[0] | {
        "version": {"behaviour": "good"},
        "blocks": 130,
        "prepared": True,
    }
    agreement.pop("kill", None)
    return Story(
        host,
        [
            agreement,
            {
                "do": "end the node without the agent",
                "panics": seed % 4 < 2,
                "after": "start",
                "wait": 420,
            },
        ],
    )


def draw_armed_patch_story(seed: int) -> Story:
    """A container is patched while its restarts are off for an agreed height. The height is
    cancelled, and then the patch is undone or stays."""
    good = {"behaviour": "good"}
    ending = (
        {"do": "roll back", "options": "--expected 1m --restore"}
        if seed % 2
        else {"do": "do nothing"}
    )
    return Story(
        {"chain": "dcl", "driver": "docker", "sdk": "-sdk-0.47"},
        [
            {
                "do": "agree on a height",
                "after": "time",
                "wait": 0,
                "version": good,
                "blocks": 600,
                "prepared": True,
                "halt_s": 0,
            },
            {"do": "insist on a version", "after": "start", "wait": 420, "version": good},
            {"do": "change the agreed height", "after": "start", "wait": 20, "blocks": 0},
            ending | {"after": "start", "wait": 40},
        ],
    )


def draw_sentry_story(seed: int) -> Story:
    return move_to_sentry(draw_general_story(seed))


def draw_group_story(seed: int) -> Story:
    """Draws a request to a member of a group, and what happens to it and to the other members while
    it waits. Every third host has a sentry."""
    chance, general = random.Random(f"{seed} group"), draw_general_story(seed)
    chain = general.complete_host()["chain"]
    steps = [draw_step(chance, chain, True, {"install": 3, "maintain": 1})]
    for _ in range(chance.choice((2, 3, 4, 5))):
        step = draw_step(chance, chain, False, GROUP_STEPS)
        steps.append(
            step | {"after": "time", "wait": chance.choice(GROUP_WAITS)}
            if chance.random() < 0.8
            else step
        )
    story = Story(general.host | {"group": chance.choice(("keeps one", "keeps two"))}, steps)
    return move_to_sentry(story) if seed % 3 == 0 else story


def draw_order_story(seed: int) -> Story:
    """Draws a patch for a member of a group. Meanwhile nothing happens, or a member returns with
    its old version, or the own node dies, or the other sentry loses its validator."""
    chance, general = random.Random(f"{seed} order"), draw_general_story(seed)
    accidents: list[dict[str, Any]] = [
        {"do": "do nothing"},
        {
            "do": "afflict a member",
            "member": 1,
            "ailment": "is down",
            "seconds": chance.choice((20, 60)),
        },
        {"do": "kill the node"},
        {
            "do": "afflict a member",
            "member": 1,
            "ailment": "is not connected",
            "seconds": chance.choice((200, 400, 600)),
        },
    ]
    steps = [
        {
            "do": "install",
            "after": "time",
            "wait": chance.choice((60, 120, 180)),
            "options": "--expected 1m",
            "in_place": False,
            "twice": False,
            "version": {"behaviour": "good"},
        },
        accidents[seed % 4] | {"after": "time", "wait": chance.choice((30, 60))},
        {"do": "do nothing", "after": "time", "wait": 1300},
    ]
    story = Story(
        {name: general.complete_host()[name] for name in ("chain", "driver")}
        | {"group": "tells versions"},
        steps,
    )
    return move_to_sentry(story) if seed % 4 == 3 or seed % 8 > 4 else story


def draw_spare_story(seed: int) -> Story:
    """Draws a spare that takes over on a host with chain.others, and what happens meanwhile. Only
    on Cosmos does it sign in a maintenance."""
    chance, general = random.Random(f"{seed} spare"), draw_general_story(seed)
    chain = general.complete_host()["chain"]
    steps = [
        draw_step(chance, chain, True, {"let a spare sign": 1})
        | ({} if chain == "cosmos" else {"cause": "crash"})
    ]
    for _ in range(chance.choice((1, 2, 3, 4))):
        steps.append(
            draw_step(chance, chain, False, SPARE_STEPS)
            | {"after": "time", "wait": chance.choice((20, 60, 100, 150))}
        )
    return Story(general.host | {"others": "yes"}, steps)


def draw_restart_story(seed: int) -> Story:
    """Puts `reboot --now` into a general story, a group's, or a switch at a height."""
    chance = random.Random(f"{seed} restart")
    story = (draw_general_story, draw_general_story, draw_group_story, draw_switch_story)[seed % 4](
        seed
    )
    steps = list(story.steps)
    for _ in range(chance.choice((1, 1, 2, 3))):
        steps.insert(
            chance.randint(1, len(steps)),
            draw_step(chance, story.complete_host()["chain"], False, {"restart the node now": 1}),
        )
    return Story(story.host, steps)


def draw_further_story(seed: int) -> Story:
    """Draws a general story with the further weights. Half of the seeds take the steps of another
    subject instead, and those are interrupted by a power cut where they would kill a process."""
    story = draw_general_story(seed, FURTHER_DIMENSIONS, FURTHER_STEPS)
    if seed % 2:
        return move_to_sentry(story) if seed % 10 == 9 else story
    subject = (draw_switch_story, draw_agreed_story, draw_switch_story, draw_spare_story)[
        seed // 2 % 4
    ](seed)
    host = {
        name: value for name, value in story.host.items() if len(HOST_DIMENSIONS[name]) == 1
    } | subject.host
    if subject.steps[0]["do"] == "upgrade the chain":
        host["driver"] = pick(random.Random(f"{seed} driver"), HOST_DIMENSIONS["driver"])
    return Story(
        host,
        [
            step | {"kill": step["kill"] | {"whole_host": True}} if "kill" in step else step
            for step in subject.steps
        ],
    )


def draw_dry_run_story(seed: int) -> Story:
    """Returns each task with each driver, in 16 seeds. The chains take turns."""
    row, column = divmod(seed % 16, 4)
    task = STEPS["compare dry runs"].choices["task"][row]
    chains = ("dcl", "cosmos") if task == "upgrade" else ("kira", "dcl", "cosmos")
    return Story(
        {
            "chain": chains[(row + column) % len(chains)],
            "driver": tuple(HOST_DIMENSIONS["driver"])[column],
        },
        [{"do": "compare dry runs", "after": "time", "wait": 0, "task": task}],
    )


def draw_rollback_story(seed: int) -> Story:
    """A patch is undone during or after its trial, and accidents follow."""
    chance, story = random.Random(f"{seed} rollback"), draw_general_story(seed)
    patch = {
        "do": "insist on a version",
        "after": "time",
        "wait": 0,
        "version": {"behaviour": "good", "converts_data": chance.random() < 0.3},
    }
    undo = {
        "do": "roll back",
        "after": "start",
        "wait": chance.choice((1, 60, 480, 480)),
        "options": chance.choice(STEPS["roll back"].choices["options"]),
    }
    return Story(story.host, [patch, undo, *story.steps[1:3]])


def draw_failed_rollback_story(seed: int) -> Story:
    """A patch converts data that have no backup, and fails after its turn. These drivers see what
    is installed."""
    patch = {
        "do": "insist on a version",
        "after": "time",
        "wait": 0,
        "version": {"behaviour": "exits late", "seconds": 80, "converts_data": True},
    }
    return Story(
        {"chain": "dcl", "driver": ("docker", "process")[seed % 2], "backups": "off"},
        [patch, {"do": "replace a failed version by hand", "after": "start", "wait": 360}],
    )


def draw_mishap_story(seed: int) -> Story:
    """Draws one or two mishaps, and up to two of the usual steps among them. The disk has room, or
    few mishaps would get far."""
    chance, mishaps = random.Random(f"{seed} mishap"), MISHAPS[seed % len(MISHAPS)]
    host = {
        name: value for name, value in draw_general_story(seed).host.items() if name != "room"
    } | {"link": "can fail"}
    if "afflict the source" in mishaps:
        host["others"] = chance.choice(("one that ails", "one that ails", "no"))
    if chains := STEPS[next(iter(mishaps))].chains:
        host["chain"] = chance.choice(chains)
    chain = Story(host, []).complete_host()["chain"]
    steps = [
        draw_step(chance, chain, False, mishaps)
        | {"after": "time", "wait": chance.choice((0, 60, 200))}
        for _ in range(chance.choice((1, 2)))
    ]
    for _ in range(chance.choice((0, 0, 1, 2))):
        steps.insert(chance.randint(0, len(steps)), draw_step(chance, chain, False))
    if "overrule the upgrade" in mishaps:
        steps.insert(0, draw_step(chance, chain, True, {"upgrade the chain": 1}) | {"blocks": 15})
    elif "put a version by hand" in mishaps and chance.random() < 0.8:
        steps[0] |= {"after": "start", "wait": chance.choice((60, 480, 480, 480))}
        steps.insert(
            0,
            {
                "do": "insist on a version",
                "after": "time",
                "wait": 0,
                "version": {"behaviour": "good"},
            },
        )
    return Story(
        host | {"hooks": "all"} if any(step["do"] == "spoil a hook" for step in steps) else host,
        steps,
    )


# Seeds whose stories concentrate on one subject. All others get a general story.
SUBJECTS: dict[range, Callable[[int], Story]] = {
    range(2001, 2101): draw_agreed_story,
    range(2101, 2201): draw_switch_story,
    range(2201, 2301): draw_sentry_story,
    range(2301, 2401): draw_group_story,
    range(2401, 2501): draw_spare_story,
    range(2501, 2601): draw_restart_story,
    range(2601, 3001): draw_further_story,
    range(3301, 3341): draw_order_story,
    range(3341, 3357): draw_dry_run_story,
    range(3357, 3401): draw_rollback_story,
    range(3401, 3405): draw_panic_story,
    range(3405, 3407): draw_failed_rollback_story,
    range(3411, 3413): draw_armed_patch_story,
}


def draw_story(seed: int) -> Story:
    return next((draw for seeds, draw in SUBJECTS.items() if seed in seeds), draw_general_story)(
        seed
    )


def list_calm_stories() -> dict[str, Story]:
    """Returns stories without accidents. Each has a drill: two patches, a rollback and a
    maintenance.

    A validator's, for each chain and driver, goes on with two restarts of the agent, and on DCL and
    Cosmos with an upgrade in which all nodes migrate for ten minutes. That is rightly critical on a
    chain that jails after twelve. Sentries and groups have the drill alone, and the drivers take
    turns."""

    def plan(name: str, wait: int, **arguments: object) -> dict[str, Any]:
        return {"do": name, "after": "time", "wait": wait, **arguments}

    def list_steps(chain: str) -> list[dict[str, Any]]:
        steps = [
            drill,
            plan("restart the agent", 300, seconds=0),
            plan("restart the agent", 120, seconds=90),
        ]
        if chain in ("dcl", LATE_JAIL):
            steps.append(plan("migrate the chain", 300, seconds=MIGRATION_S))
        return [*steps, plan("do nothing", 2 * MIGRATION_S)]

    drill, drivers = plan("run a drill", 0, seconds=70), list(HOST_DIMENSIONS["driver"])
    stories = {
        f"{chain}-{driver}": Story(
            {"chain": chain, "driver": driver, "pager": "a command"}, list_steps(chain)
        )
        for chain in (*HOST_DIMENSIONS["chain"], LATE_JAIL)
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
