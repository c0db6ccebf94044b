"""What the drivers need for KIRA's upgrades, beyond patches and heights (node/guide/KIRA.md, "With
a halt")."""

import os
from pathlib import Path

from ..history import Version
from ..host.driver_command import VERSIONS, CommandDriver
from ..host.driver_cosmovisor import CosmovisorDriver
from ..host.driver_docker import IMAGES, DockerDriver
from ..host.driver_process import TREE, ProcessDriver
from ..host.driver_systemd import SystemdDriver
from ..host.supervisor import Driver, point_link
from ..machine.clock import EPOCH_S
from ..machine.puppets import Puppet

PROGRAM_SCRIPT = Path("/usr/local/bin/node-program")


class TreeSystemdDriver(SystemdDriver):
    """The unit starts the node through cosmovisor's link."""

    setup_options = ()

    def stage(self, version: Version) -> str:
        target = version.name if (TREE / "genesis").exists() else "genesis"
        self.write_version(self.find_folder(target), version)
        return target

    def find_folder(self, target: str) -> Path:
        return TREE / target if target == "genesis" else TREE / "upgrades" / target

    def find_binary(self) -> Path:
        return TREE / "current/bin" / self.binary_name

    def switch_by_hand(self, target: str) -> None:
        point_link(TREE / "current", self.find_folder(target))


class ProgramCommandDriver(CommandDriver):
    setup_options = (*CommandDriver.setup_options, "--command-program", str(PROGRAM_SCRIPT))

    async def install(self, first: Version) -> str:
        PROGRAM_SCRIPT.write_text(
            f'#!/bin/sh\nexec {VERSIONS}/"${{STAGGER_TURN_TARGET:-current}}"/bin/'
            f'{self.binary_name} "$@"\n'
        )
        PROGRAM_SCRIPT.chmod(0o755)
        return await super().install(first)


class RunningDockerDriver(DockerDriver):
    """`docker run` runs the image's binary."""

    def use_image(self, puppet: Puppet, words: list[str]) -> int:
        reference, *arguments = words[
            next(at for at, word in enumerate(words) if at > 0 and not word.startswith("-")) :
        ]
        if words[0] != "run" or not (image := self.find_image(reference)):
            return super().use_image(puppet, words)
        puppet.tell(
            "become " + "\t".join([str(IMAGES / image / "bin" / self.binary_name), *arguments])
        )
        return 0


class VolumeDockerDriver(CosmovisorDriver, RunningDockerDriver):
    """The image's binary can be tried, but the container starts that of its volume."""

    def put_on_volume(self, version: Version) -> Path:
        """A binary that is as new as the container's start would look as if its entry point had
        copied it from the image."""
        folder = super().put_on_volume(version)
        os.utime(folder / "bin" / self.binary_name, (EPOCH_S, EPOCH_S))
        return folder


DRIVERS: dict[str, type[Driver]] = {
    "process": ProcessDriver,
    "systemd": TreeSystemdDriver,
    "docker": RunningDockerDriver,
    "command": ProgramCommandDriver,
}
