"""Hosts on which Docker, Docker Compose, systemd or the operator's scripts keep a real simd
running, each with the agent that `stagger setup --yes` configures next to it. The Engine and
systemd are real, and the test's own.

The first version is simd 0.50. The version of an upgrade is peers/simd-0.50/next, which takes the
upgrade's name from its folder or its image.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest import SkipTest

from tests.package.machine import Machine
from tests.real.host_lifecycle import enter_new_network_namespace
from tests.real.open import OpenNet
from tests.real.peers import peer
from tests.support.docker_engine import Engine, Missing
from tests.support.net import GONE, STAGGER, poll, skip

FIRST, SECOND = "first", "v2"
PATIENCE_S = 300
GOVERNANCE = "cosmos10d07y265gmmuvt4z0w9aw880jnsr700j6zn9kn"
INSTALL = (
    '#!/bin/sh\n[ "$STAGGER_TURN_TARGET" ] || exit 0\n'
    'cd "$(dirname "$0")" && [ -d "$STAGGER_TURN_TARGET" ] && '
    'ln -sfn "$STAGGER_TURN_TARGET" current\n'
)
PROGRAM = '#!/bin/sh\nexec "$(dirname "$0")/$STAGGER_TURN_TARGET/simd" "$@"\n'


class VotingNet(OpenNet):  # type: ignore[misc]
    peer_name = "simd-0.50"
    vote_s = 25  # enough for all votes on a busy machine

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        super().change_genesis(state, genesis)
        state["gov"]["params"] |= {
            "voting_period": f"{self.vote_s}s",
            "expedited_voting_period": "1s",
        }

    def send(self, number: int, *words: str) -> dict[str, Any]:
        """Sends a transaction of this validator's account, and returns its result."""
        sent = json.loads(
            self.run_program(
                "tx",
                *words,
                "--from",
                "own",
                "--chain-id",
                self.settings.chain_id,
                "--keyring-backend",
                "test",
                "--node",
                self.urls[number].replace("http", "tcp"),
                "-y",
                "-o",
                "json",
                home=number,
            )
        )
        assert sent["code"] == 0, sent
        result: dict[str, Any] = self.wait_tx(sent["txhash"], number)["tx_result"]
        assert result["code"] == 0, result
        return result

    def propose(self, name: str, height: int, info: str = "") -> str:
        """Returns the id of a new proposal for this upgrade."""
        plan = {
            "@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade",
            "authority": GOVERNANCE,
            "plan": {"name": name, "height": str(height), "info": info},
        }
        file = self.dir / "proposal.json"
        file.write_text(
            json.dumps(
                {"messages": [plan], "deposit": "10000000stake", "title": name, "summary": name}
            )
        )
        events = self.send(0, "gov", "submit-proposal", str(file))["events"]
        return str(
            next(
                pair["value"]
                for event in events
                for pair in event["attributes"]
                if pair["key"] == "proposal_id"
            )
        )


@dataclass
class Supervisors:
    engine: Engine
    machine: Machine


@contextlib.contextmanager
def start_supervisors(
    kinds: list[type[DriverHost]], programs: Iterable[str] = ("simd-0.50", "simd-next")
) -> Iterator[Supervisors]:
    """Starts the Engine and creates a Debian for systemd, if these hosts need them. From then on
    this process has a network of its own."""
    for name in programs:
        peer(name)
    if os.geteuid() != 0:
        skip("it takes root")
    os.environ.pop("STAGGER_CONFIG", None)
    with contextlib.ExitStack() as stack:
        supervisors = Supervisors(Engine(), Machine("systemd-sysv", "dbus"))
        stack.callback(supervisors.engine.close)
        try:
            if any(issubclass(kind, SystemdHost) for kind in kinds):
                stack.enter_context(supervisors.machine)
                install_stagger(supervisors.machine.root)
            enter_new_network_namespace()
            if any(issubclass(kind, DockerHost) for kind in kinds):
                supervisors.engine.start()
        except (Missing, SkipTest) as why:
            skip(why)
        yield supervisors


def install_stagger(root: Path) -> None:
    """Copies the program under test into a Debian's files, with the libraries that are missing
    there."""
    shutil.copy(STAGGER, root / "usr/local/bin/stagger")
    for library in re.findall(
        r"=> (/\S+)",
        subprocess.run(["ldd", STAGGER], stdout=subprocess.PIPE, text=True, check=True).stdout,
    ):
        if not (root / library.lstrip("/")).exists():
            shutil.copy(library, root / "usr/local/lib")
    subprocess.run(["ldconfig", "-r", root], check=True)


def write_script(path: Path, text: str) -> None:
    path.write_text(text)
    path.chmod(0o755)


def get_binary(version: str) -> str:
    return str(peer("simd-0.50" if version == FIRST else "simd-next"))


class DriverHost:
    driver = ""
    stagger = STAGGER

    def __init__(self, net: VotingNet, number: int, supervisors: Supervisors) -> None:
        self.net, self.number, self.supervisors = net, number, supervisors
        self.home: Path = net.home_of(number)
        self.folder: Path = net.dir / f"host{number}"
        self.folder.mkdir()
        self.agent: subprocess.Popen[bytes] | None = None

    # --- what each kind of host does in its own way ---

    def start_first_version(self) -> None:
        raise NotImplementedError

    def list_setup_options(self) -> list[str]:
        raise NotImplementedError

    def bring(self, version: str) -> None:
        """Does what UPGRADE.md asks of the operator before the height."""
        raise NotImplementedError

    def prepare_restart(self, version: str) -> None:
        """Arranges, without the agent, that restart_node() needs only to stop and start."""
        raise NotImplementedError

    def restart_node(self) -> None:
        raise NotImplementedError

    def check_supervisor(self, version: str) -> None:
        """Checks that the node's supervisor is content after the upgrade."""

    def stop_node(self) -> None:
        """Stops a node that does not end with its supervisor."""

    def enter(self) -> list[str]:
        """Returns the words that run a command on this host."""
        return []

    def inside(self, path: Path) -> str:
        """Returns a path as this host sees it."""
        return str(path)

    # --- the agent ---

    def run(self, *words: str) -> str:
        done = subprocess.run(
            [*self.enter(), *words],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{words}: status {done.returncode}: {done.stdout}"
        return done.stdout

    def format_command(self, *words: str) -> list[str]:
        return [self.stagger, *words, "--config", self.inside(self.folder / "agent.conf")]

    def set_up(self, *options: str) -> None:
        self.run(
            *self.format_command(
                "setup",
                "--yes",
                "--node-home",
                self.inside(self.home),
                "--user",
                "root",
                *self.list_setup_options(),
                *options,
            )
        )
        written = (self.folder / "agent.conf").read_text()
        assert re.search(rf"(?m)^driver = {self.driver}\b", written) and re.search(
            r"(?m)^at_height = yes", written
        ), written

    def start_agent(self) -> None:
        with open(self.folder / "agent.log", "ab") as log:
            self.agent = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *self.enter(), *self.format_command("run")],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def stop_agent(self) -> None:
        if self.agent:
            self.agent.terminate()
            self.agent.wait()
        self.agent = None

    def read_log(self) -> str:
        return (self.folder / "agent.log").read_text(errors="replace")

    def read_upgrade(self) -> dict[str, Any]:
        """Returns the upgrade that `status` shows; {} if there is none, or no agent answers."""
        done = subprocess.run(
            [*self.enter(), *self.format_command("status", "--json")],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            check=False,
        )
        return dict(json.loads(done.stdout or "{}").get("upgrade") or {})

    def await_upgrade(self, name: str, program: str) -> str:
        """Waits until the agent reports this state of the upgrade's version, and returns its
        sentence."""
        found = poll(
            lambda: (
                (now := self.read_upgrade()).get("name") == name
                and now["program"] == program
                and now
            ),
            f"{type(self).__name__} reports the version of {name} as {program}",
            PATIENCE_S,
            1,
        )
        return str(found["text"])

    def read_version(self) -> str:
        try:
            return str(self.net.call(self.number, "abci_info")["response"]["version"])
        except GONE:
            return ""

    def list_backups(self) -> list[Path]:
        return [
            path for path in self.home.glob("data-backup-*Z") if (path / "application.db").is_dir()
        ]

    def close(self) -> None:
        self.stop_agent()
        self.stop_node()


class DockerHost(DriverHost):
    driver = "docker"

    @property
    def container(self) -> str:
        return f"node{self.number}"

    def enter(self) -> list[str]:
        return ["env", f"DOCKER_HOST=unix://{self.supervisors.engine.path}"]

    def build_image(self, version: str) -> str:
        """Returns the id of the image simd:VERSION. All images of upgrades share the layer with the
        binary."""
        engine, base = self.supervisors.engine, "simd:first" if version == FIRST else "simd:next"
        if not engine.get(f"/images/{base}/json"):
            engine.build(
                base,
                'FROM scratch\nCOPY simd /\nWORKDIR /tmp\nENTRYPOINT ["/simd"]\n',
                {"simd": Path(get_binary(version)).read_bytes()},
            )
        if not engine.get(f"/images/simd:{version}/json"):
            engine.build(f"simd:{version}", f"FROM {base}\nENV UPGRADE={version}\n", {})
        return str(engine.get(f"/images/simd:{version}/json")["Id"])

    def create_container(self, name: str, version: str) -> None:
        self.supervisors.engine.create(
            name,
            f"simd:{version}",
            Cmd=["start", "--home", "/node"],
            HostConfig={
                "NetworkMode": "host",
                "Binds": [f"{self.home}:/node"],
                "RestartPolicy": {"Name": "unless-stopped"},
            },
        )

    def start_first_version(self) -> None:
        self.build_image(FIRST)
        self.create_container(self.container, FIRST)
        self.supervisors.engine.run(self.container)

    def list_setup_options(self) -> list[str]:
        return [
            "--docker-socket",
            self.supervisors.engine.path,
            "--docker-upgrades",
            f"upgrade{self.number}",
        ]

    def bring(self, version: str) -> None:
        self.run(
            *self.format_command(
                "upgrade", "prepare", "--name", version, "--image", self.build_image(version)
            )
        )

    def prepare_restart(self, version: str) -> None:
        engine = self.supervisors.engine
        self.build_image(version)
        engine.ask("DELETE", "/containers/old?force=1")
        engine.must("POST", f"/containers/{self.container}/rename?name=old")
        self.create_container(self.container, version)

    def restart_node(self) -> None:
        self.supervisors.engine.must("POST", "/containers/old/stop")
        self.supervisors.engine.run(self.container)

    def check_supervisor(self, version: str) -> None:
        running = [
            name for name in self.supervisors.engine.running() if name.startswith(self.container)
        ]
        assert running == [self.container], running

    def stop_node(self) -> None:
        for name in (self.container, f"{self.container}.stagger-previous", "old"):
            self.supervisors.engine.ask("DELETE", f"/containers/{name}?force=1")


class ComposeHost(DockerHost):
    """It uses `docker compose`, or else the older `docker-compose`."""

    def compose(self, *words: str) -> None:
        self.run(
            *self.program, "-p", self.container, "-f", str(self.folder / "compose.yaml"), *words
        )

    def write_file(self, image: str) -> None:
        service = {
            "image": image,
            "container_name": self.container,
            "command": ["start", "--home", "/node"],
            "network_mode": "host",
            "volumes": [f"{self.home}:/node"],
            "restart": "unless-stopped",
        }
        (self.folder / "compose.yaml").write_text(json.dumps({"services": {"node": service}}))

    def start_first_version(self) -> None:
        self.has_plugin = (
            subprocess.run(
                ["docker", "compose", "version"], capture_output=True, check=False
            ).returncode
            == 0
        )
        self.program = ["docker", "compose"] if self.has_plugin else ["docker-compose"]
        self.build_image(FIRST)
        self.write_file(f"simd:{FIRST}")
        self.compose("up", "--detach")

    def prepare_restart(self, version: str) -> None:
        self.build_image(version)
        self.write_file(f"simd:{version}")

    def restart_node(self) -> None:
        self.compose("up", "--detach")

    def check_supervisor(self, version: str) -> None:
        """Does what the agent's log asks for. The next `up` must then leave the node alone."""
        engine = self.supervisors.engine
        poll(
            lambda: not engine.container(f"{self.container}.stagger-previous"),
            "the container that Compose would start too is gone",
            PATIENCE_S,
        )
        before = engine.container(self.container)
        assert (
            f"set `image: {before['Config']['Image']}` in Docker Compose's file" in self.read_log()
        )
        self.write_file(before["Config"]["Image"])
        self.compose("up", "--detach", *([] if self.has_plugin else ["--no-recreate"]))
        assert (
            engine.container(self.container)["State"]["StartedAt"] == before["State"]["StartedAt"]
        )
        super().check_supervisor(version)


class ScriptedHost(DriverHost):
    """Each version has a folder, and the operator's script `install` points the link `current` to
    one."""

    def bring(self, version: str) -> None:
        (self.folder / version).mkdir()
        try:
            os.link(get_binary(version), self.folder / version / "simd")
        except OSError:
            shutil.copy(get_binary(version), self.folder / version / "simd")

    def write_scripts(self) -> None:
        write_script(self.folder / "install", INSTALL)
        write_script(self.folder / "program", PROGRAM)
        self.prepare_restart(FIRST)

    def prepare_restart(self, version: str) -> None:
        self.bring(version)
        (self.folder / "current").unlink(missing_ok=True)
        (self.folder / "current").symlink_to(version)

    def format_start(self) -> str:
        return f"{self.inside(self.folder)}/current/simd start --home {self.inside(self.home)}"

    def list_setup_options(self) -> list[str]:
        folder = self.inside(self.folder)
        return [
            f"--{self.driver}-reinit",
            f"{folder}/install",
            f"--{self.driver}-program",
            f"{folder}/program",
        ]


class SystemdHost(ScriptedHost):
    driver, stagger = "systemd", "stagger"

    def enter(self) -> list[str]:
        return [
            "nsenter",
            "--target",
            str(self.supervisors.machine.first),
            "--mount",
            "--pid",
            "--root",
            "--wd",
            "env",
            "-i",
            "PATH=/usr/local/bin:/usr/bin",
            "HOME=/root",
        ]

    def inside(self, path: Path) -> str:
        return str(Path("/srv/net") / path.relative_to(self.net.dir))

    def start_unit(self, lines: str) -> None:
        machine = self.supervisors.machine
        if not machine.first:
            machine.boot(shared=self.net.dir)
        (machine.root / f"etc/systemd/system/node{self.number}.service").write_text(
            f"[Service]\nUser=root\n{lines}\nRestart=always\nRestartSec=3\n"
        )
        self.run("systemctl", "start", f"node{self.number}")

    def start_first_version(self) -> None:
        self.write_scripts()
        self.start_unit(f"ExecStart={self.format_start()}")

    def restart_node(self) -> None:
        self.run("systemctl", "restart", f"node{self.number}")

    def check_supervisor(self, version: str) -> None:
        assert self.run("systemctl", "is-active", f"node{self.number}") == "active\n"

    def stop_agent(self) -> None:
        """nsenter passes no signal on to its child."""
        if self.agent and self.agent.poll() is None:
            for child in (
                Path(f"/proc/{self.agent.pid}/task/{self.agent.pid}/children").read_text().split()
            ):
                os.kill(int(child), signal.SIGTERM)
            self.agent.wait()
        self.agent = None

    def stop_node(self) -> None:
        self.supervisors.machine.halt()


class LinkedSystemdHost(SystemdHost):
    """Its unit starts what the link `current` in cosmovisor's folders points to, and it has no
    script."""

    def start_first_version(self) -> None:
        """The folder of a binary is always `bin` there, so the unit names the upgrade."""
        tree = self.home / "cosmovisor"
        (tree / "genesis/bin").mkdir(parents=True)
        shutil.copy(get_binary(FIRST), tree / "genesis/bin/simd")
        (tree / "current").symlink_to("genesis")
        self.start_unit(
            f"ExecStart={self.inside(tree)}/current/bin/simd start "
            f"--home {self.inside(self.home)}\nEnvironment=UPGRADE={SECOND}"
        )

    def list_setup_options(self) -> list[str]:
        return []

    def bring(self, version: str) -> None:
        super().bring(version)
        self.run(
            *self.format_command(
                "upgrade",
                "prepare",
                "--name",
                version,
                "--file",
                self.inside(self.folder / version / "simd"),
            )
        )


class CommandHost(ScriptedHost):
    """Nothing restarts its node, and there is no command.health."""

    driver = "command"

    def start_first_version(self) -> None:
        """The node holds the lock on `running` for as long as it lives."""
        self.write_scripts()
        write_script(
            self.folder / "start",
            f"#!/bin/sh\ncd {self.folder} && exec 9>>running && flock -n 9 || exit 0\n"
            f"setsid {self.format_start()} >>node.log 2>&1 </dev/null &\necho $! >pid\n",
        )
        write_script(
            self.folder / "stop",
            f'#!/bin/sh\ncd {self.folder} || exit\nflock -n running true || kill "$(cat pid)"\n'
            'flock -w 30 running true || kill -9 "$(cat pid)"\nexec flock running true\n',
        )
        self.run(str(self.folder / "start"))

    def list_setup_options(self) -> list[str]:
        return [
            "--runtime",
            "command",
            "--command-stop",
            str(self.folder / "stop"),
            "--command-start",
            str(self.folder / "start"),
            *super().list_setup_options(),
        ]

    def restart_node(self) -> None:
        self.stop_node()
        self.run(str(self.folder / "start"))

    def stop_node(self) -> None:
        self.run(str(self.folder / "stop"))


HOSTS: dict[str, type[DriverHost]] = {
    "docker": DockerHost,
    "compose": ComposeHost,
    "systemd": SystemdHost,
    "link": LinkedSystemdHost,
    "command": CommandHost,
}


@contextlib.contextmanager
def start_hosts(
    net: VotingNet, kinds: list[type[DriverHost]], supervisors: Supervisors
) -> Iterator[list[DriverHost]]:
    """Starts a node of `net` on a host of each kind, without agents. A failure prints their
    logs."""
    with net, contextlib.ExitStack() as stack:
        hosts = [kind(net, number, supervisors) for number, kind in enumerate(kinds)]
        for host in hosts:
            host.start_first_version()
            stack.callback(host.close)
        for host in hosts:
            poll(
                lambda host=host: net.height(host.number) > 1,
                f"node {host.number} has blocks",
                PATIENCE_S,
                0.5,
            )
        try:
            yield hosts
        except BaseException:
            for host in hosts:
                if (host.folder / "agent.log").exists():
                    print(f"--- {type(host).__name__}\n{host.read_log()[-4000:]}", file=sys.stderr)
            raise
