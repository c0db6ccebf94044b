"""A host on which `stagger setup` has written the configuration, and nothing has been started."""

import asyncio
import shutil
from pathlib import Path

from ..history import Actor, Version
from ..host.agent import CONFIG, STAGGER
from ..host.disks import HOME
from ..host.driver_process import TREE, ProcessDriver
from ..host.host import Host
from ..host.supervisor import Driver, Service
from ..machine.processes import Output, Process, show_control_group
from ..machine.puppets import Puppet, write_puppet
from .systemd import INSTALL, UNITS, Systemd, Unit

OLD_UNIT, AGENT_UNIT = "old.service", "stagger.service"
RESTART_S = 3
OLD_UNITS = ("cosmovisor", "a link", "its own binary")


class OldUnitDriver(ProcessDriver):
    """The agent is to run the node, which a unit has run so far."""

    setup_options = ("--runtime", "process")
    kind = OLD_UNITS[0]

    async def install(self, first: Version) -> str:
        file = Path("/opt", OLD_UNIT) if self.kind == "a link" else UNITS / OLD_UNIT
        if self.kind == "its own binary":
            self.binary = Path("/opt/node/bin", self.binary_name)
            write_puppet(self.binary, first.name)
            start = f"ExecStart={self.binary}"
        else:
            self.binary = self.find_binary()
            self.write_version(TREE / "genesis", first)
            self.switch_by_hand("genesis")
            start = (
                f"Environment=DAEMON_HOME={HOME} DAEMON_NAME={self.binary_name}\n"
                "ExecStart=/usr/local/bin/cosmovisor run"
            )
        file.write_text(f"[Service]\n{start} start --home {HOME}\nRestart=always\n{INSTALL}")
        if self.kind == "a link":
            (UNITS / OLD_UNIT).symlink_to(file)
        self.output = Output(lambda _: None)
        self.service = Service(self.processes, self.spawn_in_unit, RESTART_S)
        self.service.start(Actor.OPERATOR)
        return "genesis"

    def spawn_in_unit(self, _: Actor) -> Process:
        process = self.spawn_node(self.binary, Actor.OLD_UNIT, self.output.writer)
        show_control_group(process.pid, f"/system.slice/{OLD_UNIT}")
        return process


class HandOverHost(Host):
    old_unit: Unit | None = None  # only if the agent is to run the node

    def create_driver(self) -> Driver:
        if self.drawn["driver"] != "process":
            return super().create_driver()
        driver = OldUnitDriver(self.nodes, self.puppets, self.recorder)
        driver.kind = self.drawn["old_unit"] if self.drawn["old_unit"] in OLD_UNITS else driver.kind
        return driver

    async def install(self) -> None:
        await self.start_first_node()
        self.systemd = Systemd()
        (UNITS / AGENT_UNIT).write_text(f"[Service]\nExecStart=stagger run\n{INSTALL}")
        (UNITS / "stagger@.service").write_text(f"[Service]\nExecStart=stagger run\n{INSTALL}")
        self.agent_unit = self.systemd.add_unit(AGENT_UNIT, self.agent.service)
        if isinstance(self.driver, OldUnitDriver):
            self.old_unit = self.systemd.add_unit(OLD_UNIT, self.driver.service)
            self.old_unit.enable()
        await self.configure_agent()

    async def run_systemctl(self, puppet: Puppet) -> int:
        if any(word.removesuffix(".service") == "node" for word in puppet.arguments):
            return await super().run_systemctl(puppet)
        for word in puppet.arguments:
            if word.startswith("stagger@") and word not in self.systemd.units:
                self.add_further_agent(word)
        return await self.systemd.run_systemctl(puppet, lambda: self.is_up)

    def add_further_agent(self, unit: str) -> None:
        config = CONFIG.with_name(f"{unit.removeprefix('stagger@').removesuffix('.service')}.conf")
        words = [STAGGER, "run", "--config", str(config)]
        output = Output(lambda line: self.recorder.log(unit, line))
        (UNITS / unit).write_text((UNITS / "stagger@.service").read_text())
        service = Service(
            self.processes, lambda _: self.processes.spawn(words, output.writer), RESTART_S
        )
        self.systemd.add_unit(unit, service)

    def start_services(self) -> None:
        self.driver.boot()
        self.systemd.boot()

    async def crash_and_boot(self, seconds: float) -> None:
        self.systemd.power_off()
        await super().crash_and_boot(seconds)

    def spawn_failing_agent(self, _: Actor) -> Process:
        return self.processes.spawn([shutil.which("false") or "false"], self.agent.output.writer)

    async def wait_for_signature(self, seconds: float) -> bool:
        """Returns whether a block that comes from now on has the validator's vote."""
        count = len(self.history.blocks)
        for _ in range(int(seconds)):
            if any(block.signed for block in self.history.blocks[count + 1 :]):
                return True
            await asyncio.sleep(1)
        return False
