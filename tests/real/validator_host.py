"""A validator's host as the Cosmos SDK's guide makes it: a booted Debian on which real systemd runs
real cosmovisor, which runs real simd. The package of stagger lies ready in /srv.

    with make_world() as (image, net), ValidatorHost(image, net, package) as host:
        host.start_old_unit()
        host.install()
        host.type("stagger setup --start --yes")
        host.expect_signing_under("stagger.service")

The other two validators of scenario_net.py run outside, and make blocks without this one. Whether
it signs is read from their blocks. It needs root and mmdebstrap.
"""

from __future__ import annotations

import ctypes
import re
import shlex
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Self

from tests.package.machine import Machine
from tests.real.host_lifecycle import CLONE_NEWNET, enter_new_network_namespace
from tests.real.peers import peer
from tests.real.scenario_chains import CHAINS
from tests.real.scenario_net import OTHERS, OURS, PATIENCE_S, ScenarioNet
from tests.real.scenario_operator import say

HOME = "/var/lib/node/.simapp"
AGENT, OLD_UNIT = "stagger.service", "cosmovisor.service"
UNIT = f"""[Unit]
After=network-online.target
[Service]
User=node
Environment=DAEMON_NAME=simd
Environment=DAEMON_HOME={HOME}
ExecStart=/usr/local/bin/cosmovisor run start --home {HOME}
Restart=always
RestartSec=3
LimitNOFILE=65535
[Install]
WantedBy=multi-user.target
"""
MOVE_IN = f"""mkdir -p {HOME}; cp -a /srv/net/config /srv/net/data {HOME}
DAEMON_NAME=simd DAEMON_HOME={HOME} cosmovisor init /usr/local/bin/simd
chown -R node: /var/lib/node"""
# An operator's shell has no STAGGER_CONFIG.
SHELL = ("env", "-u", "STAGGER_CONFIG", "-C", "/root", "HOME=/root", "TERM=dumb", "sh", "-ec")


@contextmanager
def make_world() -> Iterator[tuple[Machine, ScenarioNet]]:
    """Makes the host's image, and starts the other validators in a network that reaches nothing."""
    programs = {"simd": peer("simd-0.50"), "cosmovisor": peer("cosmovisor")}
    peer("simd-0.50-variant")
    with (
        Machine("systemd-sysv", "dbus", "polkitd", "strace") as image,
        open("/proc/self/ns/net", "rb") as outside,
    ):
        for name, program in programs.items():
            shutil.copy(program, image.root / "usr/local/bin" / name)
        image.run("useradd", "-m", "-d", "/var/lib/node", "node")
        enter_new_network_namespace()
        try:
            with ScenarioNet(CHAINS["simd"]) as net:
                net.hurry_to_first_draw()
                for number in OTHERS:
                    net.start_node(number, wait=False)
                yield image, net
        finally:
            ctypes.CDLL(None).setns(outside.fileno(), CLONE_NEWNET)


class NodeWatch(threading.Thread):
    """Notes each of the host's nodes, and each moment at which two of them run."""

    def __init__(self, proc: Path) -> None:
        super().__init__(daemon=True)
        self.proc, self.is_over = proc, threading.Event()
        self.first_seen: dict[int, float] = {}  # by pid
        self.last_seen: dict[int, float] = {}
        self.overlaps: list[dict[int, str]] = []

    def list_processes(self, words: bytes) -> dict[int, str]:
        """Returns the unit of each process whose command line begins like this, by its pid."""
        units = {}
        for folder in self.proc.glob("[0-9]*"):
            with suppress(OSError):
                if re.match(rb"[^\0]*" + words, (folder / "cmdline").read_bytes()):
                    units[int(folder.name)] = (folder / "cgroup").read_text().split("/")[-1].strip()
        return units

    def list_nodes(self) -> dict[int, str]:
        return self.list_processes(rb"simd\0start\0")

    def run(self) -> None:
        while not self.is_over.wait(0.1):
            nodes, now = self.list_nodes(), time.monotonic()
            for pid in nodes:
                self.first_seen.setdefault(pid, now)
                self.last_seen[pid] = now
            # One can have exited while the list was read, so only a second look proves it.
            if len(nodes) > 1 and len(nodes.keys() & self.list_nodes().keys()) > 1:
                self.overlaps.append(nodes)


class ValidatorHost:
    """A fresh host. Only the node's data are kept for the next one, which need not catch up."""

    def __init__(self, image: Machine, net: ScenarioNet, package: Path) -> None:
        self.machine, self.net, self.package = image, net, package
        self.changes = Path(tempfile.mkdtemp(prefix="stagger-host-"))
        others = ",".join(net.urls[number] for number in OTHERS)
        # Three validators get turns only without a reserve.
        self.options = f"--reserve 0 --others {others}"

    def __enter__(self) -> Self:
        self.machine.boot(str(self.changes), str(self.net.home_of(OURS)))
        self.watch = NodeWatch(self.locate("/proc"))
        self.watch.start()
        self.shell(MOVE_IN)
        return self

    def __exit__(self, *_: object) -> None:
        self.watch.is_over.set()
        self.watch.join()
        self.machine.halt()
        data = self.net.home_of(OURS) / "data"
        shutil.rmtree(data)
        shutil.move(self.changes / "upper" / HOME[1:] / "data", data)
        shutil.rmtree(self.changes)
        assert not self.watch.overlaps, f"two nodes have run at once: {self.watch.overlaps[0]}"

    # --- files and commands ---

    def locate(self, path: str) -> Path:
        """Returns where this process sees a file of the host."""
        return Path(self.machine.root, path[1:])

    def put(self, path: str, text: str) -> None:
        self.locate(path).parent.mkdir(parents=True, exist_ok=True)
        self.locate(path).write_text(text)

    def ask(self, script: str) -> subprocess.CompletedProcess[str]:
        return self.machine.ask(*SHELL, script)

    def shell(self, script: str) -> str:
        return str(self.machine.run(*SHELL, script))

    def type(self, line: str, statuses: range = range(1), answer: str = "") -> str:
        """Types a line in root's terminal, checks its exit status, and returns its output. The
        answer is given again and again, as a question discards what was typed ahead."""
        say(f"$ {line}")
        # In a small terminal, `status` would leave lines out, and wrap its commands.
        script = shlex.quote(f"stty rows 500 cols 2000; {line}")
        done = self.ask(
            f"while echo {answer}; do sleep 0.5; done | "
            f"timeout {PATIENCE_S} script --echo never -qec {script} /dev/null"
        )
        said = done.stdout
        print("".join(f"{'':11}{one}\n" for one in said.splitlines()), end="", flush=True)
        assert done.returncode in statuses, f"exit status {done.returncode}: {line}\n{said}"
        return said

    def is_program(self, word: str) -> bool:
        return self.ask(f"command -v {shlex.quote(word)}").returncode == 0

    def show_unit(self, unit: str, name: str) -> str:
        return self.shell(f"systemctl show -P {name} {unit}").strip()

    def explain_failure(self) -> None:
        script = (
            f"set +e; stagger status; systemctl --no-pager status -n 15 {AGENT} {OLD_UNIT}; "
            "tail -n 20 /etc/systemd/system/*.service.d/stagger.conf"
        )
        print(self.ask(script).stdout, flush=True)

    # --- what an operator does ---

    def start_old_unit(self, path: str = f"/etc/systemd/system/{OLD_UNIT}") -> None:
        """Writes cosmovisor's unit and starts it. Outside of systemd's folders it gets a link."""
        self.put(path, UNIT)
        self.shell(f"systemctl enable {path}; systemctl start {OLD_UNIT}")
        self.expect_signing_under(OLD_UNIT)

    def install(self, package: Path | None = None) -> None:
        shutil.copy(package or self.package, self.locate("/srv/stagger.deb"))
        self.shell("apt-get install -y --reinstall --allow-downgrades /srv/stagger.deb")

    def bring_version(self, version: str, **traits: str | bool) -> str:
        """Copies a new binary of the node to the host, and returns its path there."""
        shutil.copy(self.net.make_version(version, **traits), self.locate(f"/srv/simd-{version}"))
        return f"/srv/simd-{version}"

    # --- what must be true ---

    def find_node(self) -> int:
        """Returns the pid of the one node that runs."""
        (pid,) = self.watch.list_nodes()
        return pid

    def read_version(self) -> str:
        return str(self.net.call(OURS, "abci_info")["response"]["version"])

    def expect_signing_under(self, unit: str) -> None:
        """Checks `handed-whole`: the validator signs, one node runs, in this unit, and of the two
        services only this one is active, or would start at a boot."""
        self.net.wait_signing()
        assert list(self.watch.list_nodes().values()) == [unit]
        assert not self.watch.overlaps, f"two nodes have run at once: {self.watch.overlaps[0]}"
        for service in (AGENT, OLD_UNIT):
            for question in ("is-enabled", "is-active"):
                done = self.ask(f"systemctl {question} {service}")
                assert (done.returncode == 0) == (service == unit), f"{service}: {done.stdout}"
        assert self.show_unit(unit, "RefuseManualStart") == "no", f"{unit} is barred"
