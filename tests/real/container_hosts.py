"""Hosts with a Docker Engine each, on which real sekaid validators run in containers.

A host has its own network, processes, /etc, /run, /srv and /var/lib, so every path, port and socket
is the default one. stagger is installed in /usr. There is no systemd: a loop restarts the agent.

    10.77.0.1    the test, and its registries
    10.77.1.N    host N - 1; RPC on port 26657
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests import SOURCE
from tests.fleet.place import NET, Place
from tests.real.network import RealNet, set_values
from tests.support.net import STAGGER, ask, poll

PATIENCE_S = 600
COMMITTED = 2  # block_id_flag of a signature for the block
BOOT = """set -e
mount -t overlay -o lowerdir=installed:/usr overlay /usr
mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=etc-work overlay /etc
mount -t tmpfs tmpfs /run
mount --bind lib /var/lib
mount --bind srv /srv
echo up
while :; do sleep 3600 & wait; done
"""
ALERT_HOOK = """#!/bin/sh
echo "$STAGGER_NEWS_STATE $STAGGER_NEWS_LEVEL $STAGGER_NEWS_KIND $STAGGER_NEWS_TEXT" >>/srv/alerts
"""
SERVICE = """export STAGGER_NOTIFY_COMMAND=/srv/record-alert
while :; do
    stagger run --config /etc/stagger/agent.conf & echo $! >/run/stagger.pid
    wait; sleep 2
done
"""
STACK = """services:
  sekai:
    image: {image}
    restart: always
    hostname: sekai.local
    logging: {{driver: syslog, options: {{syslog-address: "udp://10.1.0.2:514"}}}}
    volumes: ["./tmp:/tmp", "./sekai:/sekai"]
    ports: ["26656:26656", "26657:26657"]
    networks: {{kiranet: {{ipv4_address: 10.1.0.3}}}}
networks:
  kiranet: {{name: kiranet, ipam: {{config: [{{subnet: 10.1.0.0/16}}]}}}}
"""


class ContainerNet(RealNet):
    """Makes the validators' homes and the genesis, and starts nothing."""

    def make_accounts(self) -> list[str]:
        accounts = []
        for number in range(self.count):
            words = ("keys", "add", f"v{number:02}", "--keyring-backend=test", "--output=json")
            said = subprocess.check_output(
                [self.program, *words, "--home", self.home_of(0)], stderr=subprocess.STDOUT
            )
            key = json.loads(said)
            (self.dir / f"mnemonic-{number}").write_text(key["mnemonic"] + "\n")
            accounts.append(key["address"])
        return accounts

    def make_home(self, number: int) -> None:
        super().make_home(number)
        (self.dir / f"id-{number}").write_text(self.node_id(number))

    def configure_node(self, number: int) -> None:
        peers = ",".join(
            f"{(self.dir / f'id-{other}').read_text()}@{NET}.1.{other + 1}:26656"
            for other in range(self.count)
            if other != number
        )
        set_values(
            self.home_of(number) / "config/config.toml",
            {
                ("rpc", "laddr"): '"tcp://0.0.0.0:26657"',
                ("p2p", "persistent_peers"): f'"{peers}"',
                ("p2p", "addr_book_strict"): "false",
                ("consensus", "timeout_commit"): f'"{self.settings.block_time}"',
            },
        )


class ContainerHost:
    """A host whose container starts the node itself."""

    container, home = "node", "srv/node"

    def __init__(self, net: ContainerNet, place: Place, number: int) -> None:
        self.net, self.place, self.number = net, place, number
        self.dir: Path = net.dir / "host" / str(number)
        self.address: str = place.address(number)
        self.url = f"http://{self.address}:26657"
        self.validator: str = net.consensus_key(number)["address"]
        self.holder: subprocess.Popen[bytes] | None = None
        self.services: list[subprocess.Popen[bytes]] = []

    # --- the machine ---

    def boot(self) -> None:
        for folder in ("installed/bin", "installed/share/stagger", "etc", "etc-work", "lib", "srv"):
            (self.dir / folder).mkdir(parents=True)
        shutil.copy(STAGGER, self.dir / "installed/bin/stagger")
        shutil.copy(SOURCE / "node/package/keep-image", self.dir / "installed/share/stagger")
        shutil.copy(self.net.dir / f"mnemonic-{self.number}", self.dir / "srv/mnemonic.txt")
        (self.dir / "srv/mnemonic.txt").chmod(0o600)
        (self.dir / "srv/record-alert").write_text(ALERT_HOOK)
        (self.dir / "srv/record-alert").chmod(0o755)
        (self.dir / "srv/alerts").touch()
        (self.dir / self.home / "data").mkdir(parents=True)
        for part in ("config", "data"):
            shutil.copytree(
                self.net.home_of(self.number) / part,
                self.dir / self.home / part,
                dirs_exist_ok=True,
            )
        unshare = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", BOOT]
        self.holder = subprocess.Popen(
            self.place.words(self.number, unshare), cwd=self.dir, stdout=subprocess.PIPE
        )
        assert self.holder.stdout and self.holder.stdout.readline(), "the host does not boot"
        self.start_service(
            "dockerd", f"exec dockerd --bridge=none --insecure-registry={NET}.0.0/16"
        )
        self.wait_until(lambda: self.attempt("docker version").returncode == 0, "has an Engine")

    def shut_down(self) -> None:
        """Removes the containers first, so that their control groups go with them."""
        if not self.holder:
            return
        self.attempt("docker ps --all --quiet | xargs -r docker rm --force")
        self.holder.kill()
        for process in (self.holder, *self.services):
            process.wait()

    def enter(self, line: str) -> list[str]:
        assert self.holder
        spaces = f"/proc/{self.holder.pid}/ns"
        options = [
            f"--mount={spaces}/mnt",
            f"--net={spaces}/net",
            f"--pid={spaces}/pid_for_children",
        ]
        return ["nsenter", *options, "sh", "-c", f"cd /srv\n{line}"]

    def start_service(self, name: str, script: str) -> None:
        with (self.dir / f"{name}.log").open("ab") as log:
            self.services.append(
                subprocess.Popen(
                    self.enter(script), stdin=subprocess.DEVNULL, stdout=log, stderr=log
                )
            )

    def attempt(self, line: str) -> subprocess.CompletedProcess[str]:
        """Runs a line of the shell as root, with both outputs in `stdout`."""
        return subprocess.run(
            self.enter(line),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )

    def run(self, line: str) -> str:
        done = self.attempt(line)
        assert done.returncode == 0, f"host {self.number}: {line}: {done.returncode}\n{done.stdout}"
        return done.stdout

    def wait_until(self, question: Callable[[], Any], what: str, limit_s: int = PATIENCE_S) -> Any:
        return poll(question, f"host {self.number} {what}", limit_s, 2)

    # --- its node ---

    def start_node(self, image: str) -> None:
        self.run(
            f"docker run --detach --name node --network host --restart unless-stopped "
            f"--volume /{self.home}:/sekai --entrypoint /sekaid {image} start --home /sekai"
        )

    def inspect(self, template: str) -> str:
        return self.attempt(f"docker inspect --format '{template}' {self.container}").stdout.strip()

    def runs_image(self, image: str) -> bool:
        wanted = self.attempt(f"docker image inspect --format '{{{{.Id}}}}' {image}")
        return wanted.returncode == 0 and self.inspect("{{.Image}}") == wanted.stdout.strip()

    def read_head(self) -> tuple[str, int]:
        """Returns the chain id and the height that the node reports."""
        status = ask(self.url, "status")
        return status["node_info"]["network"], int(status["sync_info"]["latest_block_height"])

    def wait_for_signature(self) -> None:
        """Waits for the validator's signature of a block that does not exist yet."""
        since = self.wait_until(self.read_head, "has a node that answers")[1]

        def has_signed() -> bool:
            commit = ask(self.url, "block")["block"]["last_commit"]
            return int(commit["height"]) > since and any(
                vote["validator_address"] == self.validator and vote["block_id_flag"] == COMMITTED
                for vote in commit["signatures"]
            )

        self.wait_until(lambda: self.read_head()[1] > since and has_signed(), "signs")

    # --- its agent ---

    def start_agent(self) -> None:
        self.start_service("agent", SERVICE)

    def restart_agent(self) -> None:
        before = self.run("cat /run/stagger.pid")
        self.run(f"kill {before}")
        self.wait_until(lambda: self.run("cat /run/stagger.pid") != before, "has a new agent")

    def read_status(self) -> dict[str, Any]:
        """Returns nothing while the agent does not answer."""
        said = self.attempt("stagger status --json 2>/dev/null").stdout
        return dict(json.loads(said or "{}"))

    def take_alerts(self) -> list[str]:
        """Returns the messages since the last call, each as "STATE LEVEL KIND TEXT"."""
        return self.run("mv alerts alerts.read; touch alerts; cat alerts.read").splitlines()


class SekinHost(ContainerHost):
    """A host with the node of KIRA's Compose stack: its container only waits, and `scaller join`
    has become the node."""

    container, home = "sekin-sekai-1", "srv/sekin/sekai"

    def start_node(self, image: str) -> None:
        (self.dir / "srv/sekin/compose.yml").write_text(STACK.format(image=image))
        self.run("cd sekin && docker compose up --detach")
        first = f"{self.place.address(0)}:26657"
        self.wait_until(lambda: ask(f"http://{first}", "genesis"), "reaches a node")
        options = f"--rpc-node {first} --moniker node --home /sekai --prune nothing"
        self.start_service(
            "join",
            f"cd sekin; docker compose exec -T sekai /scaller join {options} <../mnemonic.txt",
        )

    def list_running_execs(self) -> list[str]:
        said = self.run(
            "for id in $(docker inspect --format '{{join .ExecIDs \" \"}}' "
            + self.container
            + "); "
            "do curl --silent --unix-socket /run/docker.sock http://docker/exec/$id/json; done"
        )
        return [
            shlex.join([one["ProcessConfig"]["entrypoint"], *one["ProcessConfig"]["arguments"]])
            for one in map(json.loads, said.splitlines())
            if one.get("Running")
        ]


def find_lack() -> str:
    """Returns what this machine lacks for such hosts, or ""."""
    missing = [name for name in ("dockerd", "docker", "busybox", "curl") if not shutil.which(name)]
    if os.geteuid() != 0:
        return "hosts with an Engine need root"
    return f"{', '.join(missing)}: apt-get install docker.io busybox-static curl" if missing else ""
