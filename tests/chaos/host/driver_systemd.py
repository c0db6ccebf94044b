"""A host on which systemd runs the node as node.service. It answers on the system bus, and to
systemctl and journalctl."""

import asyncio
import signal
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ..history import Actor, Version
from ..machine.clock import now
from ..machine.dbus import Bus, Call, Refusal
from ..machine.processes import Process, show_control_group
from ..machine.puppets import Puppet
from .driver_command import INSTALL_SCRIPT, RESTART_S, ScriptedDriver
from .node import read_actor

SYSTEMD = "org.freedesktop.systemd1"
ROOT = "/org/freedesktop/systemd1"
UNIT = "node.service"
UNIT_PATH = f"{ROOT}/unit/node_2eservice"
GROUP = f"/system.slice/{UNIT}"
CONDITION = "ConditionPathExists=!"


def list_barring_files() -> list[Path]:
    """Returns the files whose existence keeps the unit from starting, by its drop-ins."""
    return [
        Path(line.removeprefix(CONDITION))
        for dropin in sorted(Path("/etc/systemd/system", f"{UNIT}.d").glob("*.conf"))
        for line in dropin.read_text().splitlines()
        if line.startswith(CONDITION)
    ]


class SystemdDriver(ScriptedDriver):
    setup_options: tuple[str, ...] = ("--systemd-reinit", INSTALL_SCRIPT)

    async def install(self, first: Version) -> str:
        Path("/etc/systemd/system", UNIT).write_text(
            (
                f"[Service]\nExecStart={self.find_binary()} {' '.join(self.arguments)}\n"
                f"Restart=always\nRestartSec={RESTART_S}\nTimeoutStopSec=30\n"
            )
            + ("User=node\n" if self.nodes.disks.user.id else "")
        )
        Path("/run/dbus").mkdir()
        self.bus = Bus(self.answer_call)
        await self.bus.listen("/run/dbus/system_bus_socket")
        self.jobs = 0
        self.open_jobs: list[int] = []
        self.job_lock = asyncio.Lock()
        target = await super().install(first)
        self.service.on_change = self.announce_change
        self.service.is_barred = lambda: any(map(Path.exists, list_barring_files()))
        return target

    def spawn_service(self, by: Actor) -> Process:
        process = self.spawn_node(self.find_binary(), by, self.output.writer)
        show_control_group(process.pid, GROUP)
        return process

    def announce_change(self) -> None:
        self.bus.emit(
            UNIT_PATH,
            "org.freedesktop.DBus.Properties",
            "PropertiesChanged",
            "sa{sv}as",
            (f"{SYSTEMD}.Unit", [], ["ActiveState"]),
        )

    def read_state(self) -> tuple[str, str]:
        if self.service.process:
            return (
                ("active", "running") if self.service.wanted else ("deactivating", "stop-sigterm")
            )
        if self.service.wanted:
            return "activating", "auto-restart"
        return (
            ("failed", "failed")
            if self.service.exit_status and not self.service.restarts_itself
            else ("inactive", "dead")
        )

    def read_properties(self) -> dict[str, tuple[str, Any]]:
        service, (active, sub) = self.service, self.read_state()
        job = self.open_jobs[0] if self.open_jobs else 0
        result = (
            "success"
            if sub not in ("auto-restart", "failed")
            else "signal"
            if service.exit_status < 0
            else "exit-code"
        )
        binary, pid = str(self.find_binary()), service.process.pid if service.process else 0
        return {
            "LoadState": ("s", "loaded"),
            "ActiveState": ("s", active),
            "SubState": ("s", sub),
            "Result": ("s", result),
            "Restart": ("s", "always" if service.restarts_itself else "no"),
            "Job": ("(uo)", (job, f"{ROOT}/job/{job}" if job else "/")),
            "NeedDaemonReload": ("b", False),
            "ActiveEnterTimestampMonotonic": ("t", int(service.started_at * 1e6)),
            "NRestarts": ("u", service.restarts),
            "MainPID": ("u", pid),
            "ExecMainPID": ("u", pid),
            "ExecMainStatus": ("i", abs(service.exit_status)),
            "ControlGroup": ("s", GROUP),
            "Conditions": (
                "a(sbbsi)",
                [("ConditionPathExists", False, True, str(one), 0) for one in list_barring_files()],
            ),
            "ExecStart": (
                "a(sasbttttuii)",
                [(binary, [binary, *self.arguments], False, 0, 0, 0, 0, pid, 0, 0)],
            ),
        }

    def answer_call(self, call: Call) -> tuple[str, Sequence[Any]]:
        if call.member in ("Subscribe", "Reload", "ResetFailedUnit"):
            return "", ()
        if call.member == "GetAll":
            return "a{sv}", [self.read_properties().items()]
        if call.member == "Get" and call.arguments[1] in self.read_properties():
            return "v", [self.read_properties()[call.arguments[1]]]
        if call.member in ("LoadUnit", "GetUnit"):
            return "o", [UNIT_PATH]
        if call.member == "GetUnitProcesses":
            process = self.service.process
            return "a(sus)", [
                [(GROUP, process.pid, " ".join([str(self.find_binary()), *self.arguments]))]
                if process
                else []
            ]
        if call.member == "KillUnit":
            if self.service.process:
                self.service.process.send(signal.SIGKILL)
            return "", ()
        if call.member in ("StartUnit", "StopUnit", "RestartUnit"):
            self.jobs += 1
            self.open_jobs.append(self.jobs)
            self.processes.start_task(
                self.run_job(self.jobs, call.member.removesuffix("Unit").lower(), now())
            )
            return "o", [f"{ROOT}/job/{self.jobs}"]
        self.recorder.log("systemd", f"the stand-in does not know {call}")
        raise Refusal("org.freedesktop.DBus.Error.UnknownMethod", f"Unknown method {call.member}")

    async def run_job(self, job: int, verb: str, asked_at: float) -> None:
        fails = (
            verb == "start"
            and not self.service.process
            and self.nodes.take_start_failure(Actor.STAGGER)
        )
        if not fails:
            await self.control_unit(verb, Actor.STAGGER, asked_at)
        self.open_jobs.remove(job)
        self.bus.emit(
            ROOT,
            f"{SYSTEMD}.Manager",
            "JobRemoved",
            "uoss",
            (job, f"{ROOT}/job/{job}", UNIT, "failed" if fails else "done"),
        )

    async def control_unit(self, verb: str, by: Actor, asked_at: float) -> None:
        """A start that had to wait for a stop is systemd's: whoever has asked for it could not know
        what it would find."""
        async with self.job_lock:
            if verb != "start":
                await self.service.stop()
            if verb in ("start", "restart"):
                self.service.start(
                    by if now() == asked_at or by != Actor.STAGGER else Actor.SUPERVISOR
                )

    def set_arguments(self, arguments: list[str]) -> None:
        unit = Path("/etc/systemd/system", UNIT)
        unit.write_text(unit.read_text().replace(" ".join(self.arguments), " ".join(arguments)))
        super().set_arguments(arguments)

    async def stop_by_hand(self) -> None:
        await self.control_unit("stop", Actor.OPERATOR, now())

    async def start_by_hand(self) -> None:
        """The operator insists, and lifts the boot bar as `status` tells him."""
        for path in list_barring_files():
            path.unlink(missing_ok=True)
        await self.control_unit("start", Actor.OPERATOR, now())

    async def run_systemctl(self, puppet: Puppet, verb: str, unit: str) -> int:
        if unit.removesuffix(".service") != "node":
            return await super().run_systemctl(puppet, verb, unit)
        if verb in ("start", "stop", "restart", "disable"):
            await self.control_unit(verb, read_actor(puppet.environment), now())
        return 0
