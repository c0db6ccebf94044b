"""Keeps one process running, as systemd, Docker and supervisord do, and says what all drivers have
in common."""

import asyncio
from collections.abc import Callable
from pathlib import Path

from ..history import Actor, Version
from ..machine.clock import now
from ..machine.processes import Process, Processes
from ..machine.puppets import Puppet, Puppets, read_name, write_puppet
from ..recorder import Recorder
from .disks import HOME
from .node import ACTOR_VARIABLE, Nodes

GRACE_S = 30
QUICK_EXITS_MAX = 10
SLOW_RESTART_S = 30
ARGUMENTS = ["start", "--home", str(HOME)]


class Service:
    def __init__(
        self, processes: Processes, spawn: Callable[[Actor], Process], restart_s: float
    ) -> None:
        self.processes, self.spawn, self.restart_s = processes, spawn, restart_s
        self.process: Process | None = None
        self.wanted = False
        self.restarts_itself = True
        self.grace_s: float = GRACE_S
        self.restarts = self.quick_exits = 0
        self.started_at = 0.0
        self.exit_status = 0
        self.restart_timer: asyncio.TimerHandle | None = None
        self.on_change: Callable[[], None] = lambda: None
        self.is_barred: Callable[[], bool] = lambda: False  # by a condition of its unit

    def start(self, by: Actor) -> None:
        is_restart = self.wanted and by == Actor.SUPERVISOR  # a start at a boot is none
        # From version 254 on, systemd checks no condition before a restart.
        if not self.wanted and not self.process and self.is_barred():
            return
        self.wanted = True
        if self.process:
            return
        self.cancel_restart()
        self.restarts = self.restarts + 1 if is_restart else 0
        self.quick_exits = self.quick_exits if by == Actor.SUPERVISOR else 0
        self.process, self.started_at = self.spawn(by), now()
        self.processes.start_task(self.watch(self.process))
        self.on_change()

    async def watch(self, process: Process) -> None:
        self.exit_status = await process.wait()
        self.process = None
        self.wanted = self.wanted and self.restarts_itself
        if self.wanted:
            self.restart_timer = asyncio.get_running_loop().call_later(
                self.find_restart_delay(), self.start, Actor.SUPERVISOR
            )
        self.on_change()

    def find_restart_delay(self) -> float:
        """A long series of quick exits slows down, as with Docker; it would cost much and show
        nothing new."""
        self.quick_exits = self.quick_exits + 1 if now() - self.started_at < 10 else 0
        return self.restart_s if self.quick_exits < QUICK_EXITS_MAX else SLOW_RESTART_S

    def cancel_restart(self) -> None:
        if self.restart_timer:
            self.restart_timer.cancel()

    def give_up(self) -> None:
        self.wanted = False
        self.cancel_restart()

    async def stop(self, grace_s: float | None = None) -> None:
        self.give_up()
        self.on_change()
        if process := self.process:
            await process.stop(self.grace_s if grace_s is None else grace_s)
            while self.process is process:
                await asyncio.sleep(0)


class Driver:
    """What runs the node on this host, and how the operator works with it by hand."""

    setup_options: tuple[str, ...] = ()
    agent_runs_node = False

    def __init__(self, nodes: Nodes, puppets: Puppets, recorder: Recorder) -> None:
        self.nodes, self.puppets, self.recorder, self.processes = (
            nodes,
            puppets,
            recorder,
            nodes.processes,
        )
        self.binary_name = nodes.network.chain.binary
        self.arguments = ARGUMENTS  # of the node, as its unit or container has them

    async def install(self, first: Version) -> str:
        """Sets the host up as it is before stagger comes, and starts the node. Returns the target
        of that version."""
        raise NotImplementedError

    async def hand_over(self) -> None:
        """Does what `stagger setup` tells the operator to do before the agent is started."""

    def set_arguments(self, arguments: list[str]) -> None:
        """Changes the node's arguments for its next start."""
        self.arguments = arguments

    def stage(self, version: Version) -> str:
        """Puts a version on the host, and returns what `--to` takes for it."""
        raise NotImplementedError

    def find_installed(self) -> str:
        """Returns the name of the version that would be started; "" if its binary is missing or
        damaged."""
        binary = self.find_binary()
        name = read_name(binary) if binary.exists() else ""
        return name if name in self.puppets.roles else ""

    def find_binary(self) -> Path:
        raise NotImplementedError

    def switch_by_hand(self, target: str) -> None:
        """Installs a staged version while the node is stopped."""
        raise NotImplementedError

    async def stop_by_hand(self) -> None:
        raise NotImplementedError

    async def start_by_hand(self) -> None:
        raise NotImplementedError

    def switch_restarts_off(self) -> None:
        """Tells the supervisor to leave a node down that has exited."""

    def allow_slow_stop(self, seconds: float) -> None:
        """Tells the supervisor to wait so long before it kills the node."""

    def power_off(self) -> None:
        """Forgets all restarts that are due; the processes are killed next."""

    def boot(self) -> None:
        """Starts what starts with the host."""

    async def run_systemctl(self, puppet: Puppet, verb: str, unit: str) -> int:
        puppet.say(f"Failed to {verb} {unit}: Unit {unit} not found.")
        return 5

    def write_version(self, folder: Path, version: Version) -> None:
        write_puppet(folder / "bin" / self.binary_name, version.name)
        (folder / "lib").mkdir(exist_ok=True)
        (folder / "lib/libwasmvm.so").write_text(f"the library of {version.name}\n")

    def spawn_node(
        self, binary: Path, by: Actor, output: int, environment: dict[str, str] | None = None
    ) -> Process:
        return self.processes.spawn(
            self.nodes.disks.user.launch([binary, *self.arguments]),
            output,
            {ACTOR_VARIABLE: by.value, **(environment or {})},
            own_session=True,
        )


def point_link(link: Path, target: Path) -> None:
    link.unlink(missing_ok=True)
    link.symlink_to(target)
