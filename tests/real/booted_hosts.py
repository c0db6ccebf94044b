"""Several hosts for tests, each a booted Debian with its own address, and one node of a devnet in a
plain systemd unit. They have no stagger yet.

    with Hosts("cosmos", "gaiad", {"10.0.0.1": 0, "10.0.0.2": 7}, "--validators", "7", "--sentries", "1") as hosts:
        hosts.shell("10.0.0.1", "systemctl status gaiad")
        hosts.type("ssh 10.0.0.2 hostname")     # on the operator's machine, in hosts.desk

Systemd, apt, polkit and the network between the hosts are real, and reach nothing else. The nodes
are the devnet's. `ssh` and `scp` are stand-ins that enter a host's namespaces as root. It needs
root, iproute2 and mmdebstrap.
"""

from __future__ import annotations

import copy
import ctypes
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tests.package.machine import Machine
from tests.package.scratch import packages
from tests.real.host_lifecycle import AS_USER, CLONE_NEWNET, enter_new_network_namespace
from tests.support.agent_case import CLEAN
from tests.support.net import STAGGER, ask, poll

if TYPE_CHECKING:
    from typing import Self

USER = 1000
PORT = 26657
PATIENCE_S = 900
UNIT = """[Service]
User=node
ExecStart=/usr/local/bin/{program} start --home /var/lib/node/.chain
Restart=always
[Install]
WantedBy=multi-user.target
"""
# It skips ssh's options. A file named like each host holds the number of its first process.
SSH = """#!/bin/sh
while [ ! -f "{hosts}/$1" ]; do shift; done
first=$(cat "{hosts}/$1")
shift
exec nsenter --target "$first" --mount --pid --net --uts --ipc --cgroup --root --wd \\
    env -i -C /root HOME=/root DEBIAN_FRONTEND=noninteractive PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin sh -c "$*"
"""
SCP = """#!/bin/sh
exec ssh "${2%%:*}" "cat > '$(basename "$1")'" < "$1"
"""


class Hosts:
    def __init__(self, chain: str, program: str, nodes: dict[str, int], *options: str) -> None:
        self.chain, self.program, self.nodes, self.options = chain, program, nodes, options
        self.stack = ExitStack()
        self.machines: dict[str, Machine] = {}

    def __enter__(self) -> Self:
        with self.stack as stack:
            self.deb, self.archive = packages()
            image = stack.enter_context(
                Machine("systemd-sysv", "polkitd", "python3", "sudo", "openssl")
            )
            self.desk = Path(
                stack.enter_context(tempfile.TemporaryDirectory(prefix="stagger-desk-"))
            )
            self.net = Path(
                stack.enter_context(tempfile.TemporaryDirectory(prefix="stagger-hosts-"))
            )
            os.chown(self.net, USER, USER)
            self.fill_image(image)
            self.furnish_desk()
            enter_new_network_namespace()
            subprocess.run(
                "ip link add hosts up type bridge && ip address add 10.0.0.254/24 dev hosts",
                shell=True,
                check=True,
            )
            self.devnet("--chain", self.chain, "--base-port", str(PORT), "--detach", *self.options)
            stack.callback(self.devnet, "stop")
            for address, node in self.nodes.items():
                self.devnet("node", "stop", str(node))
                self.boot(image, address)
                self.start_node(address, node)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, *why: object) -> None:
        self.stack.close()

    # --- making them ---

    def fill_image(self, image: Machine) -> None:
        """Adds the node's user, and the package's program under another name, which plays the
        node."""
        shutil.copy(self.deb, image.root / "srv/package.deb")
        image.run(
            "sh",
            "-ec",
            "dpkg-deb --fsys-tarfile /srv/package.deb | tar "
            "-xO ./usr/bin/stagger > /usr/local/bin/devnet; chmod 755 /usr/local/bin/devnet; "
            f"rm /srv/package.deb; id node || useradd -m -d /var/lib/node -u {USER} node",
        )

    def furnish_desk(self) -> None:
        """Gives the operator's machine the packages, and stagger, ssh and scp on its PATH."""
        for name in ("bin", "hosts"):
            (self.desk / name).mkdir()
        for name, script in (("ssh", SSH.format(hosts=self.desk / "hosts")), ("scp", SCP)):
            (self.desk / "bin" / name).write_text(script)
            (self.desk / "bin" / name).chmod(0o755)
        (self.desk / "bin/stagger").symlink_to(Path(STAGGER).resolve())
        for package in (self.deb, self.archive):
            shutil.copy(package, self.desk)

    def devnet(self, *words: str) -> None:
        subprocess.run(
            [*AS_USER, STAGGER, "devnet", *words, "--dir", self.net],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            env={**CLEAN, "HOME": "/tmp"},
            check=True,
        )

    def boot(self, image: Machine, address: str) -> None:
        """Boots a copy of the image in a network of its own, and plugs that into the bridge."""
        machine = self.machines[address] = copy.copy(image)
        machine.group += f"-{len(self.machines)}"
        self.stack.callback(machine.halt)
        with open("/proc/self/ns/net", "rb") as ours:
            enter_new_network_namespace()
            try:
                machine.boot("", str(self.net))
            finally:
                assert ctypes.CDLL(None).setns(ours.fileno(), CLONE_NEWNET) == 0
        inside, link = f"nsenter --target {machine.first} --net ip", f"host{len(self.machines)}"
        subprocess.run(
            f"ip link add {link} type veth peer name eth0 netns {machine.first} && ip link set "
            f"{link} master hosts up && {inside} address add {address}/24 dev eth0 && "
            f"{inside} link set eth0 up",
            shell=True,
            check=True,
        )
        (self.desk / "hosts" / address).write_text(str(machine.first))

    def start_node(self, address: str, node: int) -> None:
        root = self.machines[address].root
        self.shell(
            address,
            f"cp -a /srv/net/node/{node} /var/lib/node/.chain; devnet devnet program "
            f"/usr/local/bin/{self.program} --dir /srv/net; "
            f"chmod 755 /usr/local/bin/{self.program}; echo 127.0.0.1 $(uname -n) >> /etc/hosts",
        )
        config = root / "var/lib/node/.chain/config/config.toml"
        config.write_text(
            re.sub(r"tcp://127.0.0.1:\d+", f"tcp://0.0.0.0:{PORT}", config.read_text(), count=1)
        )
        (root / f"etc/systemd/system/{self.program}.service").write_text(
            UNIT.format(program=self.program)
        )
        self.shell(address, f"systemctl enable --now {self.program}")
        self.wait(
            lambda: not self.ask(address, "status")["sync_info"]["catching_up"],
            f"the node of {address} is in sync",
        )

    def make_version(self, version: str, name: str) -> Path:
        """Puts the node's binary of this version on the operator's desk."""
        address = next(iter(self.nodes))
        (self.desk / name).write_text(
            self.shell(
                address,
                f"devnet devnet program /run/new --dir /srv/net --software {version} >/dev/null"
                "; cat /run/new; rm /run/new",
            )
        )
        return self.desk / name

    # --- using them ---

    def shell(self, address: str, script: str) -> str:
        """Runs a script on a host, and returns its output. It must succeed."""
        return self.type(f"ssh {address} {shlex.quote('set -e; ' + script)}")

    def type(self, script: str, status: int = 0) -> str:
        """Runs a script on the operator's machine, asserts its exit status, and returns its
        output."""
        done = subprocess.run(
            ["sh", "-ec", script],
            cwd=self.desk,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={
                **CLEAN,
                "PATH": f"{self.desk}/bin:{os.environ['PATH']}",
                "HOME": str(self.desk),
                "LC_ALL": "C.UTF-8",
            },
            check=False,
        )
        assert done.returncode == status, (
            f"{script}: status {done.returncode}\n{done.stdout[-6000:]}"
        )
        return done.stdout

    def ask(self, address: str, method: str) -> Any:
        return ask(f"http://{address}:{PORT}", method)

    def wait(self, question: Any, what: str) -> Any:
        return poll(question, what, PATIENCE_S, 1)
