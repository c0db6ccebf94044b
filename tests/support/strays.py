"""What can work in the home of node 0 next to its agent: a node, a tool, and the old unit."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tests.chaos.machine.dbus import Bus, Call
from tests.fleet.place import INSIDE
from tests.runbook.world import World
from tests.support.agent_case import Agent
from tests.support.net import skip

LOCKER = """import fcntl, os, sys
lock = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
fcntl.flock(lock, fcntl.LOCK_EX)
os.set_inheritable(lock, True)
os.execvp(sys.argv[2], sys.argv[2:])
"""


def begin_maintenance(agent: Agent, *options: str) -> None:
    """Repeats the pause, which is refused until the other validators count as live."""
    words = ("pause", "--force", "--reason", "work", "--expected", "5m", "--wait", *options)
    agent.asked(lambda: agent.command(*words)[0] == 0, "the pause")


def start_process(world: World, *words: str | Path) -> subprocess.Popen[bytes]:
    """Starts a program that has a database locked, as real nodes and tools have."""
    database = world.net.home_of(0) / "data/application.db"
    database.mkdir(exist_ok=True)
    process = subprocess.Popen(
        [sys.executable, "-c", LOCKER, database / "LOCK", *words],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    world.stack.callback(process.wait)
    world.stack.callback(process.kill)
    return process


def start_stray_node(world: World) -> subprocess.Popen[bytes]:
    return start_process(world, world.program_of(0), "start", "--home", world.net.home_of(0))


def start_tool(world: World) -> subprocess.Popen[bytes]:
    """Starts a process that only locks a database, as one that prunes it does."""
    return start_process(world, "sleep", "3600")


class OldUnit:
    """A systemd whose old.service retries the node, until `systemctl disable --now` stops it."""

    def __init__(self, world: World) -> None:
        if not os.environ.get(INSIDE):
            skip("no namespaces of one's own here: nothing can be mounted")
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
        world.stack.callback(subprocess.run, ["umount", "-l", "/run"], check=False)
        units = Path("/run/systemd/system")
        units.mkdir(parents=True)
        (units / "old.service").write_text(
            f"[Service]\nExecStart=/usr/bin/cosmovisor run start --home {world.net.home_of(0)}\n"
        )
        self.stopped, socket = world.net.home / "unit-stopped", world.net.home / "bus"
        self.bus_address = f"unix:path={socket}"
        world.tool("systemctl", f'[ "$*" = "disable --now old.service" ] && touch {self.stopped}')
        loop = asyncio.new_event_loop()
        loop.run_until_complete(Bus(self.list_units).listen(str(socket)))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def list_units(self, call: Call) -> tuple[str, Sequence[Any]]:
        assert call.member == "ListUnitsByPatterns", call
        unit = ("old.service", "", "loaded", "activating", "auto-restart", "", "/old", 0, "", "/")
        return "a(ssssssouso)", [[] if self.stopped.exists() else [unit]]


class NodeUnit:
    """A systemd whose node.service is node 0. `condition` is the file that bars its start."""

    def __init__(self, world: World) -> None:
        self.net, self.is_active, self.condition = world.net, True, ""
        socket = world.net.home / "bus"
        self.settings = {
            "runtime.driver": "systemd",
            "systemd.unit": "node",
            "systemd.bus": f"unix:path={socket}",
        }
        loop = asyncio.new_event_loop()
        loop.run_until_complete(Bus(self.answer_call).listen(str(socket)))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    def answer_call(self, call: Call) -> tuple[str, Sequence[Any]]:
        if call.member in ("StartUnit", "StopUnit"):
            self.is_active = call.member == "StartUnit"
            self.net.node("start" if self.is_active else "stop", 0)
        if call.member in ("LoadUnit", "StartUnit", "StopUnit"):
            return "o", ["/node"]
        if call.member == "GetUnitProcesses":
            return "a(sus)", [[]]
        if call.member != "GetAll":
            return "", ()
        condition = ("ConditionPathExists", False, True, self.condition, 0)
        properties = {
            "LoadState": ("s", "loaded"),
            "ActiveState": ("s", "active" if self.is_active else "inactive"),
            "Conditions": ("a(sbbsi)", [condition] if self.condition else []),
        }
        return "a{sv}", [properties.items()]
