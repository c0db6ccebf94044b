"""Draws hosts and networks that are slow: the stories of other subjects, in which agents stall and
each piece of work takes minutes."""

import random
from typing import Any

from .networks.dimensions import complete_network
from .networks.layout import read_layout
from .networks.story import FIRST_SEED, draw_network_story, find_plot
from .pace_stories import PACE_SEEDS, SILENCE_S, draw_pace_story
from .pairs import BLOCKS, BUILD, LAUNCH, STOP
from .slow_steps import STALLS_S
from .story import (
    Story,
    draw_agreed_story,
    draw_general_story,
    draw_group_story,
    draw_sentry_story,
    draw_spare_story,
    draw_step,
    draw_switch_story,
    draw_version,
)

Step = dict[str, Any]
SLOW_HOST_SEEDS = range(3000001, 4000001)
SLOW_DISK_SEEDS = range(3900001, 4000001)  # the last of those
SLOW_NETWORK_SEEDS = range(500001, 600001)
STALLS = {"stall the agent": 4, "stall the host": 1}
SLOW_BEHAVIOURS = ("starts slowly", "migrates", "migrates in memory")
SLOW_S = (120, 180)
SYNC_S = (2.2, 5)
SLOW_VERSION_SHARE = 0.5  # of the good versions
SLOW_TRY_SHARE = 0.2  # of the stories
LAGGING_PERIOD = 13  # one seed in so many has a node that falls behind the chain
STEPS_MAX = 3  # that are kept of the other subject
# When a stall begins: so many seconds after the previous step, or the node's next stop or start.
STALL_MOMENTS = {"time": (0, 3, 20, 60), "stop": (0, 0, 1, 3), "start": (0, 2, 10, 45)}


def make_step(name: str, **arguments: Any) -> Step:
    return {"do": name, "after": "time", "wait": 0, **arguments}


def slow_down_version(chance: random.Random, step: Step) -> Step:
    """Returns the step with a version that needs minutes for its start, by chance."""
    version = step.get("version", {})
    if version.get("behaviour") != "good" or chance.random() >= SLOW_VERSION_SHARE:
        return step
    slow = {"behaviour": chance.choice(SLOW_BEHAVIOURS), "seconds": chance.choice(SLOW_S)}
    return step | {"version": version | slow}


def draw_plain_host(seed: int) -> dict[str, str]:
    drawn = draw_general_story(seed).complete_host()
    return {name: drawn[name] for name in ("chain", "driver", "others")}


def draw_request_story(seed: int) -> Story:
    """Draws a node that works, and a request that comes while its agent stalls or it answers
    late."""
    chance = random.Random(f"{seed} request")
    name = chance.choice(("stall the agent", "answer late"))
    step = draw_step(chance, "", True, {name: 1})
    step.pop("kill", None)
    request = chance.choice(("reboot", "a patch"))
    host = draw_plain_host(seed)
    if name == "stall the agent" and seed % 2:  # no signing state shows that the node works
        host["configuration"] = "no home"
    return Story(host, [step | {"request": request}])


def draw_patch_story(seed: int) -> Story:
    chance = random.Random(f"{seed} patch")
    version = draw_version(chance) if chance.random() < 0.5 else {"behaviour": "good"}
    return Story(draw_plain_host(seed), [make_step("insist on a version", version=version)])


def draw_catching_up_story(seed: int) -> Story:
    """Draws a node that stands still before an upgrade's height, and gets there in one go."""
    chance = random.Random(f"{seed} catching up")
    upgrade = make_step(
        "upgrade the chain", blocks=15, prepared=True, version={"behaviour": "good"}
    )
    outage = make_step("suffer an outage", outage="frozen", seconds=chance.choice((70, 120)))
    return Story(
        draw_plain_host(seed) | {"chain": chance.choice(("dcl", "cosmos"))},
        [upgrade, outage | {"wait": chance.choice((30, 60))}],
    )


def draw_lagging_story(seed: int) -> Story:
    """Draws a patch whose node executes blocks at a part of the chain's pace."""
    return draw_pace_story(PACE_SEEDS[seed // LAGGING_PERIOD % 16])


# Consecutive seeds take one after the other.
SUBJECTS = (
    draw_request_story,
    draw_patch_story,
    draw_general_story,
    draw_switch_story,
    draw_group_story,
    draw_request_story,
    draw_patch_story,
    draw_catching_up_story,
    draw_agreed_story,
    draw_spare_story,
    draw_sentry_story,
)


def draw_stall(chance: random.Random) -> Step:
    step = draw_step(chance, "", False, STALLS)
    step.pop("kill", None)
    after = chance.choice(tuple(STALL_MOMENTS))
    return step | {"after": after, "wait": chance.choice(STALL_MOMENTS[after])}


def draw_slow_disk_story(seed: int) -> Story:
    """Draws a patch that overloads the disk. Subjects, chain.others and the time of a sync take
    turns, so 16 seeds have each combination."""
    number, chance = seed - SLOW_DISK_SEEDS.start, random.Random(f"{seed} disk")
    version, silent_s = (
        ({"behaviour": "lags in silence", "seconds": 6}, 0),
        ({"behaviour": "good"}, SILENCE_S),
        ({"behaviour": "hangs"}, 0),
        (draw_version(chance), 0),
    )[number % 4]
    host = draw_plain_host(seed) | {"chain": "cosmos", "others": ("yes", "no")[number // 4 % 2]}
    step = make_step(
        "patch on a slow disk", version=version, sync_s=SYNC_S[number // 8 % 2], silent_s=silent_s
    )
    return Story(host, [step])


def draw_slow_host_story(seed: int) -> Story:
    """The disk has room, or few stories would get to their slow steps."""
    if seed in SLOW_DISK_SEEDS:
        return draw_slow_disk_story(seed)
    draw = draw_lagging_story if seed % LAGGING_PERIOD == 0 else SUBJECTS[seed % len(SUBJECTS)]
    chance, story = random.Random(f"{seed} slow"), draw(seed)
    steps = [slow_down_version(chance, step) for step in story.steps[:STEPS_MAX]]
    for _ in range(chance.choice((1, 2, 2, 3))):
        steps.insert(chance.randint(1, len(steps)), draw_stall(chance))
    if chance.random() < SLOW_TRY_SHARE:
        steps.insert(0, make_step("slow down first tries", seconds=chance.choice(SLOW_S)))
    return Story({name: value for name, value in story.host.items() if name != "room"}, steps)


def draw_slow_network_story(seed: int) -> Story:
    """Keeps a network's plans and one of its accidents. Some hosts crawl, and agents stall in the
    phases of the halt."""
    original = seed - SLOW_NETWORK_SEEDS.start + FIRST_SEED
    chance, story = random.Random(f"{seed} slow"), draw_network_story(original)
    hosts = read_layout(complete_network(story)).list_hosts()
    plans = [step for step in story.steps if step["do"] == "upgrade the network"]
    others = [step for step in story.steps if step not in plans]
    steps = [slow_down_version(chance, step) for step in plans] + others[:1]
    phases = (STOP, BUILD, LAUNCH, BLOCKS) if find_plot(original).phases else ("a turn",)
    for _ in range(chance.choice((2, 3, 4))):
        after, wait = chance.choice(
            [
                *((phase, 0) for phase in phases),
                ("the upgrade's time", -20) if plans else ("the beginning", 30),
            ]
        )
        stall = draw_stall(chance) | {"seconds": chance.choice(STALLS_S)}
        steps.append(stall | {"after": after, "wait": wait, "host": chance.choice(hosts)})
    if chance.random() < SLOW_TRY_SHARE:
        slow = make_step("slow down first tries", seconds=SLOW_S[0], host=chance.choice(hosts))
        steps.insert(0, slow | {"after": "the beginning"})
    crawling = chance.sample(hosts, chance.choice((1, 2, len(hosts))))
    return Story(story.host | {f"{number} pace": "crawling" for number in crawling}, steps)
