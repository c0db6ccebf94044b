"""Plays a story with several hosts: sets them up, runs the steps, leaves the agents alone, and lets
each operator type what status shows."""

import asyncio
import contextlib
import itertools
import json
from typing import Any

from ..end_state import read_end_state
from ..ending import follow_advice
from ..history import FOREVER, Event
from ..host.agent import STAGGER
from ..host.host import wait_until
from ..machine.clock import now
from ..network import BLOCK_S
from ..pairs import IN_PROGRESS, name_happening
from ..step_table import find_kind
from ..steps import kill_at_work
from ..story import Story
from .cluster import Cluster
from .history import HALTING_KINDS
from .host import NetworkHost
from .steps import STILL_S

OBSERVE_S = 30
LOOK_S = 2 * BLOCK_S
STEPS_S = 60 * 60
LONGEST_STEP_S = 5 * 60  # after the last one has begun
TRIAL_LIMIT_S = 11 * 60  # limits.trial, and time to return
FOLLOW_S = 150  # for a host to follow, or to finish what it does
ENDING_S = 4 * 60
# in which the operators' commands have to bring a halted chain back, or the story ends
REVIVAL_S = 90
# They must not change whether the network continues after a halt.
HARMLESS_STEPS = ("do nothing", "propose too late", "update stagger", "delete the node's log")
STEP_KEYS = ("do", "after", "wait", "kill", "host")


async def observe(host: NetworkHost) -> None:
    while True:
        await asyncio.sleep(OBSERVE_S - now() % OBSERVE_S)
        await host.agent.ask_status()
        host.take_inventory()


# --- the steps ---


async def wait_for_work(hosts: list[NetworkHost], work: str) -> NetworkHost:
    """Returns the first of these hosts on which this is in progress."""
    tasks = {host.cluster.start_on(host, host.wait_for_work(work)): host for host in hosts}
    try:
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
    return next(host for task, host in tasks.items() if task in done)


async def wait_for_moment(cluster: Cluster, step: dict[str, Any]) -> NetworkHost:
    """Returns the step's host. One that waits for some work takes a different host, if that comes
    to it first."""
    first = step["host"] % len(cluster.hosts)
    host, upgrades = cluster.hosts[first], cluster.history.upgrades
    if step["after"] in IN_PROGRESS:
        host = await wait_for_work(cluster.hosts[first:] + cluster.hosts[:first], step["after"])
    elif step["after"] == "the upgrade's time":
        await wait_until(lambda: upgrades, FOREVER, every_s=BLOCK_S)
        await asyncio.sleep(upgrades[0].due_at + step["wait"] - now())
        return host
    await asyncio.sleep(step["wait"])
    return host


class Steps:
    """The steps of a network all wait at once, each for its own moment."""

    def __init__(self, cluster: Cluster, story: Story) -> None:
        self.cluster, self.last_began_at = cluster, now()
        self.running: list[asyncio.Task[None]] = []
        self.plans: list[asyncio.Task[None]] = []
        self.kills: list[asyncio.Task[None]] = []
        self.waiting = [
            (step["after"] in IN_PROGRESS, cluster.processes.start_task(self.begin(step)))
            for step in story.steps
        ]

    async def begin(self, step: dict[str, Any]) -> None:
        host = await wait_for_moment(self.cluster, step)
        arguments = {name: value for name, value in step.items() if name not in STEP_KEYS}
        kind = find_kind(step)
        is_plan = "plan" in kind.gives and step["after"] != "the upgrade's time"
        if not is_plan and step["do"] not in HARMLESS_STEPS:
            self.cluster.history.disturbed_at = min(self.cluster.history.disturbed_at, now())
        with host.root.enter():
            await host.note_happening(name_happening(step))
            host.recorder.log("story", f"step: {step['do']} {arguments or ''}")
            if "kill" in step and all(kill.done() for kill in self.kills):
                self.kills.append(host.processes.start_task(kill_at_work(host, **step["kill"])))
            task = host.processes.start_task((kind.run_in_network or kind.run)(host, **arguments))
        (self.plans if is_plan else self.running).append(task)
        self.last_began_at = now()

    def are_over(self) -> bool:
        """A step that waits for some work is dropped when the network has come to rest, or has
        stopped for good."""
        if not all(task.done() for task in self.plans) or not all(
            task.done() or waits_for_work for waits_for_work, task in self.waiting
        ):
            return False
        if (
            not all(task.done() for task in self.running)
            and now() - self.last_began_at < LONGEST_STEP_S
        ):
            return False
        return all(task.done() for _, task in self.waiting) or has_settled(
            self.cluster, self.last_began_at
        )

    def end(self) -> None:
        for task in [*self.running, *self.plans, *self.kills, *(task for _, task in self.waiting)]:
            task.cancel()
        self.cluster.clock.set_kill_countdown(0)


# --- the time after them ---


def is_at_rest(host: NetworkHost) -> bool:
    """Returns whether the node signs with a version that works, and its agent has nothing to do."""
    status = host.history.statuses[-1].answer
    is_busy = (
        status.get("stage") != "running"
        or status.get("errand") not in ("none", None)
        or (status.get("upgrade") or {}).get("state")
    )
    with host.root.enter():
        is_busy = is_busy or (host.cluster.awaits_reopening and host.has_closed_mempool())
    return host.signs_steadily(2) and host.nodes.list_running()[0].version.works and not is_busy


def find_last_disturbance(host: NetworkHost) -> float:
    ends = (
        Event.HOST_BOOTED,
        Event.LINK_JOINED,
        Event.ROOM_MADE,
        Event.NODE_STOPPED_BY_HAND,
        Event.AGENT_KILLED,
    )
    is_disturbed = not host.is_up or host.seat.peer.is_cut_off or not host.agent.service.process
    return (
        now()
        if is_disturbed
        else max(
            [
                0,
                *(at for at, event in host.history.events if event in ends),
                *(min(shift.until, now()) for shift in host.history.shifts),
            ]
        )
    )


def find_last_change_of_version(host: NetworkHost) -> float:
    """A halt can wait for a host whose patch hangs, until its trial is over. The attempt's time
    begins only then."""
    return max(
        (
            run.at
            for earlier, run in itertools.pairwise(host.history.runs)
            if run.version != earlier.version
        ),
        default=0,
    )


def has_open_trial(host: NetworkHost) -> bool:
    """Returns whether a patch that does not work is running, and its agent still has time to give
    it up. Each start renews that time."""
    run = host.history.runs[-1]
    return run.version.is_bad_patch and now() < min(run.ended_at, run.at + TRIAL_LIMIT_S)


def has_settled(cluster: Cluster, last_step_at: float) -> bool:
    """Returns whether more time without the operators would show nothing new."""
    history, last_block_at = cluster.history, cluster.chains.present.last_block_at
    disturbed_at = max(last_step_at, *map(find_last_disturbance, cluster.hosts))
    if (
        now() - max(last_block_at, disturbed_at, *map(find_last_change_of_version, cluster.hosts))
        > STILL_S
    ):
        return not any(map(has_open_trial, cluster.hosts))
    is_halt_due = any(
        one.is_scheduled
        and one.kind in HALTING_KINDS
        and one.halted_at == FOREVER
        and now() < one.due_at + 60
        for one in history.upgrades
    )
    if history.find_open_upgrade() or is_halt_due or now() - last_block_at > LOOK_S:
        return False
    calm_since = max(
        [
            disturbed_at,
            *(upgrade.final_at for upgrade in history.upgrades if upgrade.final_at < FOREVER),
        ]
    )
    is_calm = all(
        is_at_rest(host) and host.history.statuses[-1].at > calm_since for host in cluster.hosts
    )
    return now() - calm_since > (LOOK_S if is_calm else FOLLOW_S)


async def end_accidents(host: NetworkHost) -> None:
    host.disks.make_room()
    await host.start_agent()


async def help_host(host: NetworkHost) -> None:
    """The operator ends his own maintenance and hold, and types what status shows. He has no other
    means, so he leaves if there is nothing to type or to wait for."""
    host.recorder.note(Event.ENDING_BEGAN)
    typed: list[str] = []
    while True:
        status, commands = await host.agent.ask_status() or {}, len(host.history.commands)
        if is_at_rest(host):
            return
        if status.get("held"):
            await host.type("stagger unhold")
        elif not await follow_advice(host, status, typed) and status.get("errand") == "maintenance":
            await host.type("stagger unpause")
        is_reopening = (
            host.cluster.awaits_reopening and host.has_closed_mempool() and host.signs_steadily(2)
        )
        if (
            commands == len(host.history.commands)
            and not typed
            and status.get("errand") in ("none", None)
            and not is_reopening
        ):
            return
        await asyncio.sleep(OBSERVE_S)


async def help_all_hosts(cluster: Cluster) -> None:
    helpers = [cluster.start_on(host, help_host(host)) for host in cluster.hosts]
    await asyncio.wait(helpers, timeout=REVIVAL_S)
    if now() - cluster.chains.present.last_block_at < REVIVAL_S:
        await asyncio.wait(helpers, timeout=ENDING_S - REVIVAL_S)
    for helper in helpers:
        helper.cancel()


async def look_last(host: NetworkHost) -> None:
    await host.agent.ask_status()
    host.take_inventory()
    host.history.recovered, host.history.ended_at = host.signs_steadily(2), now()
    host.record.has_closed_mempool = host.has_closed_mempool()
    host.history.end_state = read_end_state(host)
    await host.agent.replay_journal()
    if host.cluster.history.upgrades:
        _, text = await host.processes.try_run([STAGGER, "upgrade", "history", "--json"])
        with contextlib.suppress(ValueError):
            host.record.verdicts = {
                one["name"]: one["verdict"] for one in json.loads(text).get("upgrades", [])
            }


async def tell_network_story(story: Story, cluster: Cluster) -> None:
    history = cluster.history
    await cluster.install()
    history.began_at = now()
    for host in cluster.hosts:
        host.history.began_at = now()
        cluster.start_on(host, observe(host))
    steps = Steps(cluster, story)
    await wait_until(steps.are_over, STEPS_S, every_s=BLOCK_S)
    steps.end()
    await asyncio.sleep(1)
    await cluster.run_on_all(end_accidents)
    await wait_until(lambda: has_settled(cluster, steps.last_began_at), STEPS_S, every_s=BLOCK_S)
    history.ending_began_at = now()
    await help_all_hosts(cluster)
    await cluster.run_on_all(look_last)
