"""A host on which supervisord runs the node, and the operator's script installs versions in
/opt/node."""

import asyncio
from pathlib import Path

from ..history import Actor, Event, Version
from ..machine.clock import now
from ..machine.processes import Output, Process
from ..machine.puppets import Puppet
from ..network import UPGRADE_NAME
from .node import read_actor
from .node_log import NodeLog
from .supervisor import Driver, Service, point_link

VERSIONS = Path("/opt/node")
INSTALL_SCRIPT = "/usr/local/bin/node-install"
RESTART_S = 3


class ScriptedDriver(Driver):
    """What the drivers `command` and `systemd` have in common."""

    script_s = 0.0  # how long the install script takes

    async def install(self, first: Version) -> str:
        self.switch_by_hand(self.stage(first))
        self.previous, self.has_reinstalled = first.name, False
        self.log = NodeLog()
        self.output = Output(self.log.append)
        self.puppets.add_command("node-install", self.run_install_script)
        self.service = Service(self.processes, self.spawn_service, RESTART_S)
        self.service.start(Actor.OPERATOR)
        return first.name

    def spawn_service(self, by: Actor) -> Process:
        raise NotImplementedError

    def stage(self, version: Version) -> str:
        self.write_version(VERSIONS / version.name, version)
        return version.name

    def find_binary(self) -> Path:
        return VERSIONS / "current/bin" / self.binary_name

    def switch_by_hand(self, target: str) -> None:
        self.previous = target
        point_link(VERSIONS / "current", VERSIONS / target)

    async def run_install_script(self, puppet: Puppet) -> int:
        """It can be repeated, and remembers by itself what it has replaced."""
        step, target, previous = (
            puppet.environment.get(f"STAGGER_TURN_{name}", "")
            for name in ("STEP", "TARGET", "PREVIOUS")
        )
        if self.script_s:
            await asyncio.sleep(self.script_s)
        installed = self.find_installed()
        self.recorder.log(
            "script", f"{step} with the target '{target}' and the previous version '{previous}'"
        )
        if target == UPGRADE_NAME:
            self.recorder.history.events.append((now(), Event.UPGRADE_INSTALLED_BY_SCRIPT))
        if step == "restore":
            if not previous and (not target or self.has_reinstalled):
                self.recorder.note(Event.INSTALL_SCRIPT_GUESSED)
            if (
                target
                or previous
                or not (installed and self.recorder.history.versions[installed].works)
            ):
                point_link(
                    VERSIONS / "current",
                    VERSIONS
                    / (previous if previous and (VERSIONS / previous).is_dir() else self.previous),
                )
        elif target and not (VERSIONS / target).is_dir():
            puppet.say(f"there is no version {target}")
            return 1
        elif target and target == installed:
            self.has_reinstalled = True
        elif target:
            self.previous, self.has_reinstalled = installed, False
            point_link(VERSIONS / "current", VERSIONS / target)
        return 0

    async def stop_by_hand(self) -> None:
        await self.service.stop()

    async def start_by_hand(self) -> None:
        self.service.start(Actor.OPERATOR)

    def switch_restarts_off(self) -> None:
        self.service.restarts_itself = False

    def allow_slow_stop(self, seconds: float) -> None:
        self.service.grace_s = seconds

    def power_off(self) -> None:
        self.service.give_up()

    def boot(self) -> None:
        self.service.start(Actor.SUPERVISOR)


class CommandDriver(ScriptedDriver):
    setup_options: tuple[str, ...] = (
        "--command-reinit",
        INSTALL_SCRIPT,
        "--command-restore",
        INSTALL_SCRIPT,
    )

    async def install(self, first: Version) -> str:
        self.puppets.add_command("supervisorctl", self.run_supervisorctl)
        return await super().install(first)

    def spawn_service(self, by: Actor) -> Process:
        return self.spawn_node(
            self.find_binary(), by, self.output.writer, {"SUPERVISOR_PROCESS_NAME": "node"}
        )

    async def run_supervisorctl(self, puppet: Puppet) -> int:
        verb = puppet.arguments[0]
        if verb in ("stop", "restart"):
            await self.service.stop()
        if (
            verb == "start"
            and not self.service.process
            and self.nodes.take_start_failure(read_actor(puppet.environment))
        ):
            puppet.say("node: ERROR (spawn error)")
            return 7
        if verb in ("start", "restart"):
            self.service.start(read_actor(puppet.environment))
        if verb == "pid":
            puppet.say(str(self.service.process.pid if self.service.process else 0))
        return 3 if verb == "status" and not self.service.process else 0
