"""A host on which cosmovisor has run the node, until the agent takes its place."""

import asyncio
import signal
from pathlib import Path

from ..history import Actor, Version
from ..machine.processes import Output, is_alive, send_signal, show_control_group
from .disks import HOME
from .supervisor import GRACE_S, Driver, point_link

TREE = HOME / "cosmovisor"


class ProcessDriver(Driver):
    agent_runs_node = True

    async def install(self, first: Version) -> str:
        self.write_version(TREE / "genesis", first)
        self.switch_by_hand("genesis")
        Path("/etc/systemd/system/cosmovisor.service").write_text(
            f"[Service]\nEnvironment=DAEMON_HOME={HOME} DAEMON_NAME={self.binary_name}\n"
            f"ExecStart=/usr/local/bin/cosmovisor run start --home {HOME}\nRestart=always\n"
        )
        environment = {"DAEMON_HOME": str(HOME), "DAEMON_NAME": self.binary_name}
        node = self.spawn_node(
            self.find_binary(), Actor.OPERATOR, Output(lambda _: None).writer, environment
        )
        show_control_group(node.pid, "/system.slice/cosmovisor.service")
        return "genesis"

    async def hand_over(self) -> None:
        await self.stop_by_hand()

    def stage(self, version: Version) -> str:
        self.write_version(TREE / "upgrades" / version.name, version)
        return version.name

    def find_binary(self) -> Path:
        return TREE / "current/bin" / self.binary_name

    def switch_by_hand(self, target: str) -> None:
        point_link(
            TREE / "current", TREE / target if target == "genesis" else TREE / "upgrades" / target
        )

    async def stop_by_hand(self) -> None:
        for node in self.nodes.list_running():
            send_signal(node.puppet.pid, signal.SIGTERM)
            for _ in range(GRACE_S):
                if is_alive(node.puppet.pid):
                    await asyncio.sleep(1)
            if is_alive(node.puppet.pid):
                send_signal(node.puppet.pid, signal.SIGKILL)
                await asyncio.sleep(1)

    async def start_by_hand(self) -> None:
        """The agent starts the node."""
