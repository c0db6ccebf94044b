"""Boots a host with real systemd, and one with a real Docker Engine, while its validator of Cosmos
SDK 0.50 is in a maintenance. For the container, a boot is a restart of the Engine.

    STAGGER=build/dev/stagger python3 -m tests.real.boots      as root

No agent runs at a boot, so only what it has left behind can keep the node down. Two more validators
keep the chain going.
"""

import json
import re
import subprocess
import time
from pathlib import Path
from typing import Any

from tests.real.driver_hosts import (
    PATIENCE_S,
    CommandHost,
    DockerHost,
    DriverHost,
    SystemdHost,
    VotingNet,
    start_hosts,
    start_supervisors,
)
from tests.real.height_drivers import SIGNED
from tests.support.net import need_stagger, poll

PAUSE = ("pause", "--force", "--reason", "work", "--expected", "5m", "--wait")
REFUSED = 2


class BootingHost(DriverHost):
    def boot(self) -> None:
        """Ends the agent and the supervisor, and returns when that has started all that it will."""
        raise NotImplementedError

    def is_node_started(self) -> bool:
        raise NotImplementedError

    def ask(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of stagger that may fail."""
        return subprocess.run(
            [*self.enter(), *self.format_command(*words)],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )

    def type(self, *words: str) -> None:
        self.run(*self.format_command(*words))

    def read_status(self) -> Any:
        return json.loads(self.ask("status", "--json").stdout or "{}")

    def await_rest(self) -> None:
        """Waits until the agent is between turns, and a new block has every signature."""
        first = self.net.height(0)

        def is_at_rest() -> bool:
            commit = self.net.call(0, "block")["block"]["last_commit"]
            status = self.read_status()
            return (
                int(commit["height"]) > first + 2
                and all(one["block_id_flag"] == SIGNED for one in commit["signatures"])
                and status.get("stage") == "running"
                and status.get("state") in ("IDLE", "DONE")
            )

        poll(is_at_rest, "all sign, and the agent rests", PATIENCE_S, 1)

    def resume_agent(self) -> None:
        self.start_agent()
        poll(lambda: self.read_status().get("state"), "the agent takes commands", PATIENCE_S, 1)


class UnitHost(BootingHost, SystemdHost):
    @property
    def unit(self) -> str:
        return f"node{self.number}.service"

    def power_on(self) -> None:
        changes = Path(self.supervisors.machine.folder.name, "changes")
        changes.mkdir(exist_ok=True)
        self.supervisors.machine.boot(changes, self.net.dir)

    def start_first_version(self) -> None:
        self.power_on()
        super().start_first_version()
        self.run("systemctl", "add-wants", "multi-user.target", self.unit)

    def boot(self) -> None:
        self.stop_agent()
        self.supervisors.machine.halt()
        self.power_on()

    def is_node_started(self) -> bool:
        return self.run("systemctl", "show", "-P", "ActiveState", self.unit) != "inactive\n"


class ContainerHost(BootingHost, DockerHost):
    """Only the policy `always` starts a container that was stopped."""

    def start_first_version(self) -> None:
        super().start_first_version()
        self.run("docker", "update", "--restart", "always", self.container)

    def boot(self) -> None:
        self.stop_agent()
        self.supervisors.engine.stop()
        self.supervisors.engine.start()

    def is_node_started(self) -> bool:
        return self.container in self.supervisors.engine.running()

    def read_policy(self) -> str:
        host_config = self.supervisors.engine.container(self.container)["HostConfig"]
        return str(host_config["RestartPolicy"]["Name"])


def find_advised_command(said: str) -> str:
    return str(re.findall(r"`([^`]+)`", said)[-1])


def check_refusal_leads_to_setup(host: UnitHost) -> None:
    """An earlier release has given the unit no condition."""
    host.run("rm", f"/etc/systemd/system/{host.unit}.d/stagger-boot.conf")
    host.run("systemctl", "daemon-reload")
    poll(
        lambda: host.ask(*PAUSE[:-1], "--dry-run").returncode == REFUSED,
        "the agent has seen the reload",
        PATIENCE_S,
        1,
    )
    refusal = json.loads(host.ask(*PAUSE, "--json").stdout)
    assert refusal["code"] == "boot-starts-node", refusal
    assert host.ask(*PAUSE[:-1], "--until-boot", "--dry-run").returncode == 0
    host.run("sh", "-ec", find_advised_command(refusal["text"]))
    assert host.ask(*PAUSE[:-1], "--dry-run").returncode == 0
    assert host.run("systemctl", "show", "-P", "NeedDaemonReload", host.unit) == "no\n"


def check_boot_in_maintenance(host: BootingHost) -> None:
    host.type(*PAUSE)
    host.boot()
    assert not host.is_node_started()
    host.resume_agent()
    assert not host.is_node_started()
    host.type("unpause", "--wait")
    assert host.is_node_started()


def check_boot_after_maintenance(host: BootingHost) -> None:
    if isinstance(host, ContainerHost):
        poll(lambda: host.read_policy() == "always", "the policy is back", PATIENCE_S, 0.5)
    host.boot()
    assert host.is_node_started()
    host.resume_agent()


def check_lift_without_agent(host: BootingHost) -> None:
    host.type(*PAUSE)
    command = host.read_status()["runtime"]["lift_boot_bar"]
    host.stop_agent()
    assert f"`{command}`" in host.ask("status").stderr
    host.run("sh", "-ec", command)
    assert host.is_node_started()
    host.resume_agent()


def check_pause_until_boot(host: BootingHost) -> None:
    host.type(*PAUSE, "--until-boot")
    assert not host.is_node_started()
    host.boot()
    assert host.is_node_started()
    host.resume_agent()


def main() -> None:
    need_stagger()
    kinds: list[type[DriverHost]] = [CommandHost, CommandHost, UnitHost, ContainerHost]
    with (
        start_supervisors(kinds) as supervisors,
        start_hosts(VotingNet("cosmos", 4, "--external-nodes"), kinds, supervisors) as hosts,
    ):
        for host in (one for one in hosts if isinstance(one, BootingHost)):
            host.set_up("--others", "none")
            host.resume_agent()
            host.await_rest()
            if isinstance(host, UnitHost):
                check_refusal_leads_to_setup(host)
            for check in (
                check_boot_in_maintenance,
                check_boot_after_maintenance,
                check_lift_without_agent,
                check_pause_until_boot,
            ):
                began = time.monotonic()
                check(host)
                host.await_rest()
                took = time.monotonic() - began
                print(f"{host.driver}, {check.__name__}: passed in {took:.0f} s", flush=True)


if __name__ == "__main__":
    main()
