"""Steps of a host that is overloaded: its agent gets no time, and its node and binaries are slow.
step_table.py lists them."""

import asyncio
import signal
from typing import Any

from .history import Period
from .host.host import Host, wait_until
from .host.outages import freeze_node
from .machine.clock import now
from .mishaps import provoke_restart
from .pace_steps import TURN_S, patch_behind_proxy
from .recurring import provide_proxy

STALLS_S = (45, 5, 12, 33, 70, 120)
REQUESTS = ("nothing", "reboot", "reboot --expected 1m", "a patch")
SLOW_DISK_S = 900  # longer than a validator can miss blocks
BREATH_S = 1  # between two stalls
TYPING_S = 4  # before the end of a stall, so that the command is still waiting then


async def stall_agent(host: Host, seconds: float, request: str) -> None:
    """Gives the agent no time for so many seconds, while its node keeps running. The request is the
    first thing that it finds afterwards. If it is stalled already, it gets a moment in between."""
    while any(stall.until + BREATH_S > now() for stall in host.history.stalls):
        await asyncio.sleep(BREATH_S)
    if not (agent := host.agent.service.process):
        return
    host.history.stalls.append(stall := Period(now()))
    agent.send(signal.SIGSTOP)
    try:
        await asyncio.sleep(seconds - TYPING_S)
        typing = host.processes.start_task(provoke_restart(host, request))
        await asyncio.sleep(TYPING_S)
    finally:
        agent.send(signal.SIGCONT)
        stall.until = now()
        host.recorder.log("story", "the agent gets time again")
    await typing


async def stall_host(host: Host, seconds: float, request: str) -> None:
    """The node stands still with its agent, and then catches up in one go."""
    await asyncio.gather(freeze_node(host, seconds), stall_agent(host, seconds, request))


async def answer_late(host: Host, delay_s: float, seconds: float, request: str) -> None:
    """The node's answers come late for so many seconds. The request is typed after half of them."""
    proxy = await provide_proxy(host)
    if proxy.delay_s:
        return
    proxy.delay_s = delay_s
    host.history.late_answers.append(period := Period(now()))
    try:
        await asyncio.sleep(seconds / 2)
        host.processes.start_task(provoke_restart(host, request))
        await asyncio.sleep(seconds / 2)
    finally:
        proxy.delay_s, period.until = 0, now()


async def slow_down_first_tries(host: Host, seconds: float) -> None:
    """From now on, a binary that has never run needs so many seconds before it prints anything."""
    host.nodes.first_try_s = seconds


async def slow_down_disk(host: Host, sync_s: float, seconds: float) -> None:
    """For so many seconds, each sync of stagger takes `sync_s`."""
    host.clock.set_sync_time(sync_s)
    try:
        await asyncio.sleep(seconds)
    finally:
        host.clock.set_sync_time(0)


async def patch_on_slow_disk(
    host: Host, version: dict[str, Any], sync_s: float, silent_s: float
) -> None:
    """From the patch's start to that of a different version, each sync of the agent takes
    `sync_s`. If `silent_s` is not 0, a proxy keeps the node's answers from it for so long."""
    earlier = host.history.runs[-1].version
    if silent_s:
        host.processes.start_task(patch_behind_proxy(host, version, 0, silent_s))
    else:
        target = host.stage(host.create_version(version))
        await host.type(f"stagger reboot --to {target} --expected 2m")
    await wait_until(lambda: host.history.runs[-1].version != earlier, TURN_S)
    patch = host.history.runs[-1].version
    host.clock.set_sync_time(sync_s)
    try:
        await wait_until(lambda: host.history.runs[-1].version != patch, SLOW_DISK_S)
    finally:
        host.clock.set_sync_time(0)
