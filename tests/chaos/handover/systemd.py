"""A stand-in for systemd that reads bars only at a reload, and removes a unit's link when it is
disabled, as the real one does."""

import signal
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path

from ..history import Actor
from ..host.supervisor import Service
from ..machine.puppets import Puppet

UNITS = Path("/etc/systemd/system")
WANTED = UNITS / "multi-user.target.wants"
INSTALL = "[Install]\nWantedBy=multi-user.target\n"


class Refused(Exception):
    """systemctl prints this, and exits with 1."""


@dataclass
class Unit:
    name: str
    service: Service
    bar: str = ""  # as it was at the latest reload

    def read_bar(self) -> str:
        path = UNITS / f"{self.name}.d/stagger.conf"
        return path.read_text() if path.exists() else ""

    @property
    def is_active(self) -> bool:
        return self.service.wanted or self.service.process is not None

    @property
    def starts_at_boot(self) -> bool:
        return (WANTED / self.name).exists() and "ConditionPathExists=!/" not in self.read_bar()

    def describe(self) -> str:
        process = self.service.process
        state = "active" if process else "activating"
        return (
            f"LoadState={'loaded' if (UNITS / self.name).exists() else 'not-found'}\n"
            f"ActiveState={state if self.is_active else 'inactive'}\nJob=\n"
            f"MainPID={process.pid if process else 0}\nNRestarts={self.service.restarts}\n"
            "NeedDaemonReload=no\n"
            + "".join(
                f"{key}={'yes' if f'{key}=yes' in self.bar else 'no'}\n"
                for key in ("RefuseManualStart", "RefuseManualStop")
            )
        )

    def enable(self) -> None:
        if not (UNITS / self.name).exists():
            raise Refused(f"Failed to enable unit: Unit file {self.name} does not exist.")
        WANTED.mkdir(exist_ok=True)
        (WANTED / self.name).unlink(missing_ok=True)
        (WANTED / self.name).symlink_to((UNITS / self.name).resolve())

    def disable(self) -> None:
        (WANTED / self.name).unlink(missing_ok=True)
        if (UNITS / self.name).is_symlink():
            (UNITS / self.name).unlink()

    def start(self) -> None:
        if "RefuseManualStart=yes" in self.bar or not (UNITS / self.name).exists():
            raise Refused(f"Failed to start {self.name}: Operation refused.")
        self.service.start(Actor.OPERATOR)

    async def stop(self) -> None:
        if "RefuseManualStop=yes" in self.bar:
            raise Refused(f"Failed to stop {self.name}: Operation refused.")
        await self.service.stop()


class Systemd:
    def __init__(self) -> None:
        Path("/run/systemd/system").mkdir(parents=True, exist_ok=True)
        self.units: dict[str, Unit] = {}
        # Is awaited before each call takes effect.
        self.on_call: Callable[[], Awaitable[None]] | None = None

    def add_unit(self, name: str, service: Service) -> Unit:
        self.units[name] = Unit(name, service)
        return self.units[name]

    def reload(self) -> None:
        for unit in self.units.values():
            unit.bar = unit.read_bar()

    def power_off(self) -> None:
        for unit in self.units.values():
            unit.service.give_up()
            if unit.service.process:
                unit.service.process.send(signal.SIGKILL)

    def boot(self) -> None:
        for file in Path("/run").glob("*.takeover"):
            file.unlink()
        self.reload()
        for unit in self.units.values():
            if unit.starts_at_boot:
                unit.service.start(Actor.SUPERVISOR)

    async def carry_out(self, verb: str, unit: Unit, is_now: bool) -> None:
        if verb in ("enable", "disable"):
            (unit.enable if verb == "enable" else unit.disable)()
            self.reload()
        if verb in ("stop", "restart") or (verb == "disable" and is_now):
            await unit.stop()
        if verb in ("start", "restart") or (verb == "enable" and is_now):
            unit.start()

    async def run_systemctl(self, puppet: Puppet, is_up: Callable[[], bool]) -> int:
        verb, *names = [word for word in puppet.arguments if not word.startswith("-")]
        if self.on_call:
            await self.on_call()
        if not is_up():
            return 1
        if verb == "daemon-reload":
            self.reload()
            return 0
        try:
            unit = self.units.get(f"{names[0].removesuffix('.service')}.service")
            if not unit:
                raise Refused(f"Unit {names[0]} not found.")
            if verb == "show":
                puppet.say(unit.describe())
            else:
                await self.carry_out(verb, unit, "--now" in puppet.arguments)
        except Refused as refusal:
            puppet.say(str(refusal))
            return 1
        return 0
