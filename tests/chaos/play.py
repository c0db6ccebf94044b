"""Plays one story inside its sandbox: sets the host up, runs the steps, leaves the agent alone for
a while, and ends it."""

import asyncio
import contextlib
import gc
import os
import resource
import shutil
import traceback
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .end_state import read_end_state
from .ending import bring_validator_back
from .handover.host import HandOverHost
from .handover.play import is_hand_over, tell_hand_over_story
from .history import History, Message
from .host.host import Host, wait_until
from .machine.clock import DOZE_GRID_S, Clock, ClockLoop, now
from .machine.processes import Processes
from .machine.roots import HOSTS, RootLoop
from .machine.sandbox import EXPORT
from .network import TEMPLATE, Chain, age_template
from .networks.cluster import Cluster
from .networks.dimensions import is_network
from .networks.history import NetworkHistory
from .networks.play import tell_network_story
from .pairs import IN_PROGRESS, name_happening
from .recorder import Recorder
from .step_table import find_kind
from .steps import kill_at_work
from .story import Story

NETWORK_GRID_S = 3  # on which waits end; most of what a network costs is that its processes wake up
OBSERVE_S = 15
MOMENT_PATIENCE_S = 600  # for the node's stop or start
STEPS_PATIENCE_S = 15 * 60
TRIAL_S = 5.5 * 60  # no trial is passed sooner after the first signature
CALM_S = 45
HANDS_OFF_S = 16 * 60  # longer than limits.trial, and than a silent validator has until jail
PARTIAL_SIGNER_S = 24 * 60  # the same for one that signs a part
STUCK_S = 4 * 60  # of trouble that no version on trial has caused


@dataclass
class Outcome:
    history: History
    error: str  # of the harness; "": none
    lag_s: float
    processor_s: float


async def observe(host: Host) -> None:
    while True:
        await asyncio.sleep(OBSERVE_S - now() % OBSERVE_S)
        await host.agent.ask_status()
        host.take_inventory()


def is_at_rest(host: Host) -> bool:
    running = host.nodes.list_running()
    return (
        host.history.statuses[-1].answer.get("errand") in ("none", None)
        and host.signs_steadily(1)
        and running[0].version.works
        and not host.network.is_upgrade_near
    )


async def wait_for_moment(host: Host, step: dict[str, Any]) -> None:
    """It waits for the node's stop or start only as long as one can be expected."""
    if step["after"] == "last blocks":
        await asyncio.sleep(0.001)  # in which an earlier step sets the height
        await wait_until(
            lambda: host.network.height + 1 >= host.network.upgrade_height, 2 * MOMENT_PATIENCE_S
        )
    elif step["after"] in IN_PROGRESS:
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(host.wait_for_work(step["after"]), MOMENT_PATIENCE_S)
    elif step["after"] != "time":
        event = asyncio.create_task(
            (host.nodes.stopping if step["after"] == "stop" else host.nodes.started).wait()
        )
        end = now() + MOMENT_PATIENCE_S
        while (
            not (await asyncio.wait([event], timeout=2 * OBSERVE_S))[0]
            and now() < end
            and not is_at_rest(host)
        ):
            pass
        event.cancel()
    if step["wait"] > DOZE_GRID_S:  # so that no step meets an agent that has just dozed
        await asyncio.sleep(step["wait"] - DOZE_GRID_S)
        host.clock.stir()
    await asyncio.sleep(min(step["wait"], DOZE_GRID_S) or 0.001)
    await wait_until(lambda: host.is_up, STEPS_PATIENCE_S)


def list_pages(history: History) -> list[Message]:
    return [one for one in history.messages if one.level == "critical" and not one.is_end]


def is_page_open(history: History) -> bool:
    ended = {message.began for message in history.messages if message.is_end}
    return any(page.began not in ended for page in list_pages(history))


def is_page_owed(host: Host) -> bool:
    """Returns whether the node is down or the validator misses blocks or is jailed, and no page has
    come since it last signed. Only more time can make that a harm."""
    history, latest = host.history, host.history.blocks[-1]
    if not history.has_pager or not host.agent.service.process:
        return False
    is_jailed = history.chain == "cosmos" and not latest.in_set
    if host.nodes.list_running() and not latest.missed and not is_jailed:
        return False
    signed_at = next((block.at for block in reversed(history.blocks) if block.signed), 0)
    return all(page.at < signed_at for page in list_pages(history))


def has_settled(host: Host, steps_ended_at: float) -> bool:
    """Returns whether more time without the operator would show nothing new."""
    history, waited_s = host.history, now() - steps_ended_at
    status = history.statuses[-1].answer
    last = history.runs[-1]
    first = next(run for run in history.runs if run.version == last.version)
    is_new = first is not history.runs[0]
    if waited_s < CALM_S:
        return False
    if waited_s < HANDS_OFF_S and (host.network.is_upgrade_near or is_page_owed(host)):
        return False
    if host.signs_steadily(2) and last.version.works:
        waits_for_turn = status.get("errand") == "reboot" and not status.get("held")
        if waited_s < HANDS_OFF_S and (waits_for_turn or status.get("trial")):
            return False
        if waited_s < STUCK_S and is_page_open(history):
            return False
        signing_since = next(
            (block.at for block in history.blocks if block.signed and block.at > first.at), now()
        )
        return not is_new or now() - signing_since > TRIAL_S
    if history.chain == "cosmos" and not any(block.in_set for block in history.blocks[-15:]):
        return True
    if not is_new or host.network.is_upgraded:
        return (
            now() - max(steps_ended_at, last.at if last.version.works and not last.panic else 0)
            > STUCK_S
        )
    return (
        now() - first.at
        > (PARTIAL_SIGNER_S if last.version.behaviour == "signs a third" else HANDS_OFF_S)
        and waited_s > STUCK_S
    )


async def tell_story(story: Story, host: Host) -> None:
    await host.install()
    host.history.began_at = now()
    host.processes.start_task(observe(host))
    tasks: list[asyncio.Task[None]] = []
    kills: list[asyncio.Task[None]] = []
    for step in story.steps:
        await wait_for_moment(host, step)
        arguments = {
            name: value
            for name, value in step.items()
            if name not in ("do", "after", "wait", "kill")
        }
        await host.note_happening(name_happening(step))
        host.recorder.log("story", f"step: {step['do']} {arguments or ''}")
        if "kill" in step and all(kill.done() for kill in kills):
            kills.append(host.processes.start_task(kill_at_work(host, **step["kill"])))
        tasks.append(host.processes.start_task(find_kind(step).run(host, **arguments)))
        if find_kind(step).is_awaited:
            await asyncio.wait_for(tasks[-1], 6 * STEPS_PATIENCE_S)
    await wait_until(lambda: all(task.done() for task in tasks), STEPS_PATIENCE_S, every_s=3)
    ended_at = now()
    await wait_until(lambda: has_settled(host, ended_at), 2 * PARTIAL_SIGNER_S, every_s=OBSERVE_S)
    for task in tasks + kills:
        task.cancel()
    host.clock.set_kill_countdown(0)
    await asyncio.sleep(1)
    host.history.recovered = await bring_validator_back(host)
    await host.agent.ask_status()
    host.take_inventory()
    host.history.end_state = read_end_state(host)
    await host.agent.replay_journal()


async def run_story(story: Story, clock: Clock, recorder: Recorder) -> None:
    processes = Processes()
    if isinstance(recorder.history, NetworkHistory):
        telling = asyncio.create_task(
            tell_network_story(story, Cluster(story, clock, processes, recorder, recorder.history))
        )
    elif is_hand_over(story):
        host = HandOverHost(story.complete_host(), clock, processes, recorder)
        telling = asyncio.create_task(tell_hand_over_story(story, host))
    else:
        telling = asyncio.create_task(
            tell_story(story, Host(story.complete_host(), clock, processes, recorder))
        )
    done, _ = await asyncio.wait((telling, processes.failure), return_when=asyncio.FIRST_COMPLETED)
    done.pop().result()


def measure_processor_time() -> float:
    """Kills the story's processes, since only those that have been reaped are counted."""
    assert os.getpid() == 1  # so the signal cannot leave the story's namespace
    with contextlib.suppress(ProcessLookupError, ChildProcessError):
        os.kill(-1, 9)
        while True:
            os.wait()
    return sum(
        usage.ru_utime + usage.ru_stime
        for usage in map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    )


def export_files() -> None:
    for root in (Path("/"), *HOSTS.glob("*")):
        for folder in (
            root / name for name in ("srv", "etc/stagger", "var/lib/stagger", "var/log")
        ):
            with contextlib.suppress(shutil.Error, OSError):  # sockets cannot be copied
                shutil.copytree(
                    folder, EXPORT / folder.relative_to("/"), symlinks=True, dirs_exist_ok=True
                )


def play_story(story: Story, patience_s: float, keeps_files: bool) -> Outcome:
    clock, recorder, error = (
        Clock(
            float((TEMPLATE / "time").read_text()),
            patience_s,
            NETWORK_GRID_S if is_network(story) else 1,
        ),
        Recorder(),
        "",
    )
    clock.set_seed(story.compute_seed())
    if is_network(story):
        recorder.history = NetworkHistory()
    else:
        recorder.on_line = clock.stir
    loop = RootLoop(clock) if is_network(story) else ClockLoop(clock)
    try:
        loop.run_until_complete(run_story(story, clock, recorder))
    except Exception:  # noqa: BLE001 - it is reported with the log of the story
        error = traceback.format_exc()
    gc.disable()  # tasks that are left would try to clean up without a loop
    recorder.history.ended_at = clock.now
    if keeps_files:
        export_files()
    return Outcome(recorder.history, error, clock.read_lag(), measure_processor_time())


def make_template(chain: Chain) -> None:
    clock = Clock(1000, 60)
    clock.set_seed(1)
    ClockLoop(clock).run_until_complete(age_template(chain))
