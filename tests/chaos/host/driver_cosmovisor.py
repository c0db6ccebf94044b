"""A host whose container starts cosmovisor. So the node's binary comes from the volume, whatever
the image holds."""

import asyncio
import contextlib
import json
import signal
from pathlib import Path

from ..history import Actor, Version
from ..machine.processes import Process, list_children, send_signal, show_control_group
from ..machine.puppets import Puppet, write_puppet
from ..network import UPGRADE_NAME
from .disks import HOME
from .driver_docker import IMAGES, Container, DockerDriver
from .driver_process import TREE
from .node import ACTOR_VARIABLE, read_actor
from .supervisor import point_link

COSMOVISOR = IMAGES / "cosmovisor"


class CosmovisorDriver(DockerDriver):
    async def install(self, first: Version) -> str:
        write_puppet(COSMOVISOR, "cosmovisor")
        self.puppets.roles["cosmovisor"] = self.run_cosmovisor
        self.environment = {"DAEMON_HOME": str(HOME), "DAEMON_NAME": self.binary_name}
        self.groups: dict[int, str] = {}  # the control group of each cosmovisor
        return await super().install(first)

    def list_command(self) -> list[str]:
        return ["cosmovisor", "run", *self.arguments]

    def list_variables(self) -> list[str]:
        return [f"{name}={value}" for name, value in self.environment.items()]

    def spawn_container(self, container: Container, by: Actor) -> Process:
        words = self.nodes.disks.user.launch([COSMOVISOR, *self.list_command()[1:]])
        process = self.processes.spawn(
            words,
            container.output.writer,
            {ACTOR_VARIABLE: by.value, **self.environment},
            own_session=True,
        )
        self.groups[process.pid] = container.control_group
        return process

    def put_on_volume(self, version: Version) -> Path:
        folder = TREE / "genesis" if version.rank == 0 else TREE / "upgrades" / version.name
        if not (folder / "bin" / self.binary_name).exists():
            self.write_version(folder, version)
            self.nodes.disks.user.give_tree(TREE)
        return folder

    def stage(self, version: Version) -> str:
        """The operator knows that cosmovisor needs the binary of a plan on the volume. For anything
        else he only pulls an image."""
        if version.name == UPGRADE_NAME and not self.nodes.network.sdk:
            self.put_on_volume(version)
        else:
            self.recorder.history.only_pulled.add(version.name)
        return super().stage(version)

    def find_binary(self) -> Path:
        return TREE / "current/bin" / self.binary_name

    def switch_by_hand(self, target: str) -> None:
        super().switch_by_hand(target)
        point_link(
            TREE / "current",
            self.put_on_volume(self.recorder.history.versions[self.find_image(target)]),
        )

    def find_due_upgrade(self) -> Path | None:
        """Returns the folder of the upgrade that the node asks for, if it is there and has not been
        installed."""
        with contextlib.suppress(OSError, ValueError):
            folder: Path = (
                TREE
                / "upgrades"
                / json.loads((HOME / "data/upgrade-info.json").read_text())["name"]
            )
            if (
                folder.is_dir()
                and self.find_installed()
                and self.recorder.history.versions[self.find_installed()].software != folder.name
            ):
                return folder
        return None

    async def run_cosmovisor(self, puppet: Puppet) -> int | None:
        """It passes on the node's output, its exit status and SIGTERM, and switches at an
        upgrade."""
        by, is_stopping = read_actor(puppet.environment), False
        while True:
            if folder := self.find_due_upgrade():
                point_link(TREE / "current", folder)
                self.recorder.log("container", f"cosmovisor switches to {folder.name}")
                by = Actor.SUPERVISOR
            puppet.tell(
                "run "
                + "\t".join(
                    [
                        "/usr/bin/env",
                        f"{ACTOR_VARIABLE}={by.value}",
                        str(self.find_binary()),
                        *self.arguments,
                    ]
                )
            )
            asyncio.get_running_loop().call_later(
                0.001, self.show_children_in_container, puppet.pid
            )
            while (line := await puppet.read_line()) is not None and not line.startswith("!ended"):
                is_stopping |= line == "!term"
                if line != "!term":
                    puppet.say(line)
                for child in (
                    list_children(puppet.pid)
                    if line == "!term" or ("UPGRADE" in line and self.find_due_upgrade())
                    else []
                ):
                    send_signal(child, signal.SIGTERM)
            if line is None or is_stopping or not self.find_due_upgrade():
                return int(line.split()[1]) if line else None

    def show_children_in_container(self, pid: int) -> None:
        for child in list_children(pid):
            with contextlib.suppress(OSError):  # it has exited
                show_control_group(child, self.groups[pid])
