"""The host layouts that host_lifecycle.py tests. Each is set up as its chain's instructions or a
widely used guide describe. The files are our own, and behave like the originals.

Where it is not said otherwise the node is a devnet's: a script of `stagger devnet program` in the
place of dcld or sekaid, with a home like theirs.
"""

from __future__ import annotations

import re
import shutil
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

from tests.agent.test_upgrade_script import STARTING
from tests.package.machine import Machine
from tests.real.peers import Peer
from tests.runtime.test_runtime_preupgrade import NOTING
from tests.support.net import poll

NET = "/srv/net"
PORT = 26657  # of the first node, as everywhere; the others have the next ones
PATIENCE_S = 300
# Answers `dcld query upgrade applied`: an upgrade counts as applied once it is no longer planned.
APPLIED = f"""[ "$1" != query ] || ! /usr/local/bin/devnet chain plan --json --node http://127.0.0.1:{PORT + 1} | grep -q "\\"$4\\"" || exit 1
[ "$1" != query ] || exit 0
"""
# Runs next to the node, as DCL's start script does: clears the record of an upgrade once the chain
# has applied it.
CLEARING = """while sleep 1; do
    plan=$(sed -n 's/^UPGRADE_PLAN=//p' "$DAEMON_HOME/cosmovisor/upgrade.info")
    dcld query upgrade applied "$plan" >/dev/null 2>&1 && sed -i 's/RUNNING=1/RUNNING=0/' "$DAEMON_HOME/cosmovisor/upgrade.info"
done &
"""
READING = """#!/bin/sh
eval "$(sed -n 's/^\\([a-z_]*\\) = \\(.*\\)/\\U\\1\\E=\\2/p' "$3")"
export DAEMON_HOME DAEMON_NAME DAEMON_RESTART_AFTER_UPGRADE
shift 3
exec /usr/local/lib/cosmovisor run "$@"
"""
SCALLER = """#!/bin/sh
case "$1" in
wait) trap 'exit 0' TERM; while :; do sleep 1; done ;;
start) exec /sekaid start --home /sekai ;;
esac
"""
COMPOSE = f"""services:
  syslog-ng:
    image: syslog-ng:1
    command: ["/scaller", "wait"]
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, KILL]
    networks: [kiranet]
  sekai:
    depends_on: [syslog-ng]
    image: sekin:v0.4.13
    entrypoint: ["/scaller", "wait"]
    restart: always
    cap_drop: [ALL]
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER, KILL]
    volumes: ["./tmp:/tmp", "./sekai:/sekai", "{NET}:{NET}"]
    ports: ["0.0.0.0:{PORT}:{PORT}"]
    networks:
      kiranet:
        ipv4_address: 10.1.0.3
    hostname: sekai.local
networks:
  kiranet:
    ipam:
      config: [{{subnet: 10.1.0.0/16}}]
"""


class House:
    """A host with a validator whose node runs, and no stagger yet."""

    name = ""
    chain, release, packages = "dcl", "bookworm", ("polkitd", "ca-certificates", "procps")
    peers: tuple[str, ...] = ()  # third-party programs to build for it (peers.py)
    user, home, program = "ubuntu", "/home/ubuntu/.dcl", "dcld"
    unit = "cosmovisor"
    versions = ("1.5.2", "v1.6.0", "v1.7.0")
    setup: tuple[str, ...] = ()  # extra options for `stagger setup`
    root = ""  # --root for the first setup
    grows = False  # whether the test upgrades its Debian to the next release
    found: tuple[str, ...] = ()  # extra options for the second setup
    upgrades = "yes"  # its cell in hosts.tsv for upgrades: "yes" if the agent installs the binary
    stays: tuple[str, ...] = ()  # files that may remain after a purge, in addition to the keys
    # of stagger
    install, purge = "apt-get install -y --reinstall /srv/stagger.deb", "apt-get purge -y stagger"

    def __init__(self, machine: Machine) -> None:
        self.machine = machine

    # --- helpers for files and commands on the host ---

    def put(self, path: str, text: str, mode: int = 0o644) -> None:
        """Writes a file on the host, and creates its folders."""
        file = self.machine.root / path[1:]
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def shell(self, script: str, network: str = "") -> str:
        """Runs a shell script on the host, which must succeed, and returns its output."""
        return str(self.machine.run("sh", "-ec", script, network=network))

    def make_program(self, path: str, version: str) -> None:
        """Installs at `path` a devnet script that acts as this version of the node's binary."""
        self.shell(
            f"mkdir -p $(dirname {path}); devnet devnet program {path} --dir {NET} "
            f"--software {version}; chmod 755 {path}"
        )
        if self.chain == "dcl":
            file = self.machine.root / path[1:]
            file.write_text(file.read_text().replace("exec ", APPLIED + "exec ", 1))

    def follow(self, said: str, heading: str) -> None:
        """Runs the indented commands that follow `heading` in the output `said`."""
        block = re.search(rf"^{heading}.*\n\n?((?: {{4}}.*\n?)+)", said, re.MULTILINE)
        assert block, f"no `{heading}` in: {said}"
        for line in block[1].splitlines():
            self.shell(line)

    def peer(self, name: str, path: str) -> None:
        """Copies a third-party program of peers.py to `path` on the host."""
        shutil.copy(Peer(name).ready(), self.machine.root / path[1:])

    def wait(self, question: Callable[[], Any], what: str) -> Any:
        return poll(question, what, PATIENCE_S, 0.3)

    # --- what each layout overrides ---

    def make(self) -> None:
        """Installs the node and its supervisor, without starting them."""

    def start(self) -> None:
        self.shell(f"systemctl enable --now {self.unit}")

    def bring(self, version: str) -> None:
        """Puts the binary of a new version where this layout keeps it."""
        self.make_program(f"{self.home}/cosmovisor/upgrades/{version}/bin/{self.program}", version)
        self.own()

    def target(self, version: str) -> str:
        """Returns the argument of `reboot --to` for this version."""
        return version

    def settle(self, version: str) -> None:
        """Does what the operator does after a turn has installed this version."""

    def ready(self, version: str) -> None:
        """Does what the operator does to prepare an upgrade whose binary is in place."""

    def at_the_upgrade(self, version: str) -> None:
        """Does what the operator does once the chain has halted for the upgrade."""

    def own(self) -> None:
        """Gives the node's home to the node's user."""
        self.shell(f"chown -R {self.user}: {self.home}")

    def after_boot(self) -> None:
        """Does what the operator does after each boot."""

    def look(self) -> None:
        """Runs the checks that are specific to this layout, once the agent runs."""


class Cosmovisor(House):
    """Cosmovisor in a systemd unit, as in the Cosmos SDK's guide."""

    name, grows, peers = "cosmovisor", True, ("cosmovisor",)
    variables = (
        "Environment=DAEMON_NAME=dcld DAEMON_HOME=/home/ubuntu/.dcl "
        "DAEMON_ALLOW_DOWNLOAD_BINARIES=false"
    )
    start_words = "/usr/local/bin/cosmovisor run start --home /home/ubuntu/.dcl"

    def make(self) -> None:
        self.peer("cosmovisor", "/usr/local/bin/cosmovisor")
        self.make_program(f"{self.home}/cosmovisor/genesis/bin/{self.program}", self.versions[0])
        self.shell(f"ln -s {self.home}/cosmovisor/genesis {self.home}/cosmovisor/current")
        self.own()
        self.put(
            f"/etc/systemd/system/{self.unit}.service",
            f"""[Unit]
After=network-online.target
[Service]
User={self.user}
{self.variables}
ExecStart={self.start_words}
Restart=always
RestartSec=1
LimitNOFILE=65535
[Install]
WantedBy=multi-user.target
""",
        )


class ByRole(Cosmovisor):
    """The layout of DCL's Ansible role: the variables are systemd's defaults, and a script that
    tracks upgrades starts cosmovisor."""

    name = "DCL, by its role"
    user, home = "cosmovisor", "/var/lib/ubuntu/.dcl"
    log = (
        "StandardOutput=append:/var/log/cosmovisor/cosmovisor.log\n"
        "StandardError=append:/var/log/cosmovisor/cosmovisor.log"
    )

    @property
    def variables(self) -> str:  # type: ignore[override]
        return self.log

    @property
    def start_words(self) -> str:  # type: ignore[override]
        return f"{self.home}/cosmovisor/cosmovisor_start.sh"

    def make(self) -> None:
        super().make()
        tree = f"{self.home}/cosmovisor"
        self.put(
            "/etc/systemd/system.conf.d/cosmovisor.conf",
            "[Manager]\nDefaultEnvironment="
            f"DAEMON_HOME={self.home} DAEMON_NAME=dcld DAEMON_ALLOW_DOWNLOAD_BINARIES=true "
            "COSMOVISOR_CUSTOM_PREUPGRADE=cosmovisor_preupgrade.sh\n",
        )
        self.put(f"{tree}/cosmovisor_preupgrade.sh", NOTING, 0o755)
        self.put(f"{tree}/cosmovisor_start.sh", STARTING.replace("\n", "\n" + CLEARING, 1), 0o755)
        self.put(
            f"{tree}/upgrade.info",
            "UPGRADE_PLAN=\nPREV_DCLD_PATH=\nUPGRADE_HEIGHT=\nUPGRADE_IS_RUNNING=\n",
        )
        self.shell(
            f"mkdir -p /var/log/cosmovisor; chown {self.user} /var/log/cosmovisor; "
            f"ln -s {tree}/genesis/bin/dcld /usr/local/bin/dcld; systemctl daemon-reload"
        )
        self.own()


class ByScript(ByRole):
    """The layout of DCL's script run_dcl_node."""

    name, grows = "DCL, by its script", False
    user, home, log = "ubuntu", "/home/ubuntu/.dcl", ""


class Settings(Cosmovisor):
    """Cosmovisor with a settings file. Only 1.6 and later read one, so a wrapper around 1.5 reads
    it here."""

    name, grows = "cosmovisor, a settings file", False
    variables, start_words = (
        "",
        (
            "/usr/local/bin/cosmovisor run --cosmovisor-config /etc/cosmovisor.toml start "
            "--home /home/ubuntu/.dcl"
        ),
    )

    def make(self) -> None:
        super().make()
        self.shell("mv /usr/local/bin/cosmovisor /usr/local/lib")
        self.put("/usr/local/bin/cosmovisor", READING, 0o755)
        self.put(
            "/etc/cosmovisor.toml",
            f'daemon_home = "{self.home}"\ndaemon_name = "dcld"\n'
            "daemon_restart_after_upgrade = true\n",
        )


class Template(Cosmovisor):
    """A template unit for several chains, in which a shell sets cosmovisor's variables."""

    name, grows = "cosmovisor, a template unit", False
    unit, variables = "cosmovisor@dcl", ""
    found = ("--runtime", "process")  # there was no such unit before it ran
    start_words = (
        "/bin/bash -c 'export DAEMON_NAME=dcld DAEMON_HOME=/home/ubuntu/.%i; "
        "exec /usr/local/bin/cosmovisor run start --home $DAEMON_HOME'"
    )

    def make(self) -> None:
        super().make()
        self.shell("cd /etc/systemd/system; mv cosmovisor@dcl.service cosmovisor@.service")


class Patched(Cosmovisor):
    """The operator has put a patched binary into a different folder, and pointed `current` to
    it."""

    name, grows = "cosmovisor, a patch linked by hand", False

    def make(self) -> None:
        super().make()
        self.make_program(f"{self.home}/cosmovisor/upgrades/v1.5.3/bin/dcld", "1.5.2")
        self.shell(f"ln -sfn {self.home}/cosmovisor/upgrades/v1.5.3 {self.home}/cosmovisor/current")
        self.own()


class Image(Cosmovisor):
    """Setup runs on the file tree of a host that has not booted yet."""

    name, grows, root = "cosmovisor, in an image that is being built", False, "/mnt"

    def make(self) -> None:
        super().make()
        self.shell("mount --bind / /mnt")


class OwnDisk(Cosmovisor):
    """The data folder is a mount point, like a cloud volume, so it cannot be renamed."""

    name, grows = "cosmovisor, `data` on a disk of its own", False

    def make(self) -> None:
        super().make()
        data = f"{self.home}/data"
        self.shell(
            f"mkdir -p /srv/volume {data}; cp -a {data}/. /srv/volume; echo '/srv/volume {data} "
            f"none bind 0 0' >> /etc/fstab; systemctl daemon-reload; mount {data}; "
            f"chown {self.user}: {data}"
        )

    def look(self) -> None:
        assert self.shell(f"findmnt -no TARGET {self.home}/data")


class Proxied(Cosmovisor):
    """Its RPC and the agent's page are reached through nginx."""

    name, grows = "cosmovisor, a reverse proxy in front", False
    packages = (*Cosmovisor.packages, "nginx-light")
    setup = (
        "--node",
        "http://127.0.0.1:8080/rpc/",
        "--web-listen",
        "127.0.0.1:26680",
        "--web-fleet-lock",
        "local",
    )

    def make(self) -> None:
        super().make()
        self.put(
            "/etc/nginx/conf.d/node.conf",
            f"""server {{
    listen 127.0.0.1:8080;
    location /rpc/ {{ proxy_pass http://127.0.0.1:{PORT}/; }}
    location / {{ proxy_pass http://127.0.0.1:26680; }}
}}
""",
        )
        self.shell("systemctl enable nginx; systemctl restart nginx")

    def look(self) -> None:
        """Checks that the page is reachable through the proxy, and that a forwarded request cannot
        take the validator out of the set."""
        with urllib.request.urlopen("http://127.0.0.1:8080/healthz", timeout=30) as answer:
            assert answer.status == 200
        asked = urllib.request.Request(
            "http://127.0.0.1:8080/v1/pre-reboot",
            b'{"client_params":{"id":"x","group":"default"}}',
            {"fleet-lock-protocol": "true"},
        )
        try:
            with urllib.request.urlopen(asked, timeout=30):
                raise AssertionError("a forwarded request is taken for one of this host")
        except urllib.error.HTTPError as error:
            assert error.code in (401, 403), error


class Neighbour(Cosmovisor):
    """The host also runs a validator of a different chain."""

    name, grows = "cosmovisor, two chains on one host", False
    other, setup = "/var/lib/second/.secondd", ("--node-home", Cosmovisor.home)
    stays = (
        "/etc/stagger/second-1.conf",
        # That node was not given back and still runs, so its old unit must stay unable to start.
        "/etc/systemd/system/second.service.d/stagger.conf",
        f"{other}/stagger.pid",
        f"{other}/.stagger-reserve",
        "/tmp/stagger-1001/ports-28657.lock",
        f"{other}/cosmovisor/.stagger-backups/running/.stagger",
        f"{other}/cosmovisor/.stagger-backups/running/folder/bin/secondd",
    )

    def make(self) -> None:
        super().make()
        tree = f"{self.other}/cosmovisor"
        first = (self.machine.root / "etc/systemd/system/cosmovisor.service").read_text()
        self.put(
            "/etc/systemd/system/second-chain.service",
            "[Service]\nUser=second\n"
            "ExecStart=/usr/local/bin/devnet devnet --chain cosmos --chain-id second-1 "
            "--validators 1 --base-port 28657 --dir /srv/second --external-nodes\n[Install]\n"
            "WantedBy=multi-user.target\n",
        )
        self.put(
            "/etc/systemd/system/second.service",
            first.replace("User=ubuntu", "User=second")
            .replace(self.home, self.other)
            .replace("=dcld", "=secondd"),
        )
        self.shell(
            "useradd -m -d /var/lib/second second; install -d "
            "-o second /srv/second; systemctl enable --now second-chain; until [ "
            "-e /srv/second/node/0/config/config.toml ]; do sleep 0.1; done; cp "
            f"-a /srv/second/node/0 {self.other}; mkdir -p {tree}/genesis/bin; devnet devnet "
            f"program {tree}/genesis/bin/secondd --dir /srv/second; chmod 755 "
            f"{tree}/genesis/bin/secondd; ln -s {tree}/genesis {tree}/current; chown -R second: "
            "/var/lib/second /srv/second; systemctl enable --now second"
        )

    def look(self) -> None:
        """Sets up a second agent, and checks that it gets its own service, takes over its node and
        leaves the first agent alone."""
        before = self.shell("systemctl show -P MainPID stagger")
        self.follow(
            str(
                self.machine.run(
                    "env",
                    "-u",
                    "STAGGER_CONFIG",
                    "stagger",
                    "setup",
                    "--yes",
                    "--node-home",
                    self.other,
                    "--chain",
                    "cosmos",
                    "--no-gossip",
                )
            ),
            "Next:",
        )
        name = self.shell(
            "systemctl list-units --plain --no-legend 'stagger@*' | cut -d ' ' -f 1"
        ).strip()
        config = f"/etc/stagger/{name.removeprefix('stagger@').removesuffix('.service')}.conf"
        self.wait(
            lambda: (
                '"in_set":true'
                in self.machine.ask(
                    "stagger", "status", "--json", "--config", config
                ).stdout.replace(" ", "")
            ),
            "the second validator signs",
        )
        assert self.shell("systemctl show -P MainPID stagger") == before, (
            "the first agent was started anew"
        )


# The reinit command: installs /opt/dcld-VERSION, or restores the previous binary. It is idempotent.
CHANGE = """#!/bin/sh
now=/usr/local/bin/dcld next=/opt/dcld-$STAGGER_TURN_TARGET
[ $STAGGER_TURN_STEP = reinit ] || next=/opt/dcld.before
[ -e $next ] && ! cmp -s $next $now || exit 0
[ $STAGGER_TURN_STEP = restore ] || cp $now /opt/dcld.before
cp $next $now.new && mv $now.new $now
"""


class Unit(House):
    """A plain systemd unit without cosmovisor. The operator installs the new binary at the upgrade
    height."""

    name, unit, upgrades = "a unit", "dcld", "by hand"
    words = "/usr/local/bin/dcld start --home /home/ubuntu/.dcl"
    # root, because it writes to /usr
    setup = ("--systemd-reinit", "/usr/local/sbin/change-dcld", "--user", "root")

    def make(self) -> None:
        self.make_program("/usr/local/bin/dcld", self.versions[0])
        self.put("/usr/local/sbin/change-dcld", CHANGE, 0o755)
        self.put(
            f"/etc/systemd/system/{self.unit}.service",
            f"""[Service]
User={self.user}
ExecStart={self.words}
Restart=always
RestartSec=1
[Install]
WantedBy=multi-user.target
""",
        )

    def bring(self, version: str) -> None:
        self.make_program(f"/opt/dcld-{version}", version)

    def at_the_upgrade(self, version: str) -> None:
        self.shell(
            f"systemctl stop dcld; cp /opt/dcld-{version} /usr/local/bin/dcld; systemctl start dcld"
        )


class Older(Unit):
    """A plain unit on Debian 11, which has the same polkit as Ubuntu 22.04 and earlier."""

    name, grows = "a unit on Debian 11", True
    release, packages = "bullseye", ("ca-certificates", "dbus", "policykit-1", "procps")
    setup: tuple[str, ...] = ("--allow-all-units",)

    def look(self) -> None:
        """Checks that the service runs with NoNewPrivs, and that the watchdog restarts a stopped
        agent."""
        agent = self.shell("systemctl show -P MainPID stagger").strip()
        assert "NoNewPrivs:\t1\n" in self.shell(f"cat /proc/{agent}/status")
        self.shell(f"kill -STOP {agent}")
        self.wait(
            lambda: self.shell("systemctl show -P MainPID stagger").strip() not in (agent, "0"),
            "the watchdog has ended it",
        )


class ByVariables(Unit):
    """The node's home is in no command line: Cosmos SDK binaries also read it from NAME_HOME."""

    name, words = "a unit, its node configured by variables", "/usr/local/bin/dcld start"

    def make(self) -> None:
        super().make()
        self.put("/etc/default/dcld", f"DCLD_HOME={self.home}\nDCLD_LOG_LEVEL=info\n")
        self.put(
            "/etc/systemd/system/dcld.service.d/node.conf",
            "[Service]\nEnvironmentFile=/etc/default/dcld\n",
        )

    def make_program(self, path: str, version: str) -> None:
        super().make_program(path, version)
        file = self.machine.root / path[1:]
        file.write_text(
            file.read_text().replace(
                "exec ", '[ "$1" != start ] || set -- "$@" --home "${DCLD_HOME:?}"\nexec ', 1
            )
        )


class Scripted(Unit):
    name = "a unit whose script starts the node"
    words = "/usr/local/sbin/start-dcld"

    def make(self) -> None:
        super().make()
        self.put(
            self.words,
            "#!/bin/bash\nulimit -n 65535\n"
            f"/usr/local/bin/dcld start --home {self.home} 2>&1 | tee -a /tmp/dcld.log\n",
            0o755,
        )


class Followed(Unit):
    """The node's unit has a dependent unit, a price feeder that systemd stops with it."""

    name = "a unit that others depend on"

    def make(self) -> None:
        super().make()
        self.put(
            "/etc/systemd/system/feeder.service",
            "[Unit]\nBindsTo=dcld.service\nAfter=dcld.service\n[Service]\n"
            "ExecStart=/bin/sleep infinity\n"
            "[Install]\nWantedBy=multi-user.target\n",
        )

    def start(self) -> None:
        self.shell("systemctl enable --now dcld feeder")


class Sekin(House):
    """KIRA's stack: the container only waits, and the node is started in it by hand."""

    name = "KIRA's Compose stack"
    chain, release, packages = (
        "kira",
        "trixie",
        (
            "polkitd",
            "ca-certificates",
            "procps",
            "docker.io",
            "docker-compose",
            "docker-cli",
            "busybox-static",
        ),
    )
    user, home, program = "km", "/home/km/sekin/sekai", "sekaid"
    versions = ("v0.4.13", "v0.4.14", "v0.4.16")
    # needed for the devnet's script; setup finds a real sekaid among the processes
    setup: tuple[str, ...] = ("--docker-program", "/sekaid")
    engine = "docker"

    def make(self) -> None:
        self.put("/home/km/sekin/compose.yml", COMPOSE)
        self.shell(
            f"sed -i 's#//127.0.0.1:{PORT}#//0.0.0.0:{PORT}#' {self.home}/config/config.toml"
        )
        self.bring(self.versions[0])
        self.shell(
            "chown -R root: /home/km/sekin/sekai; cd /home/km/sekin; "
            "docker tag sekin:v0.4.13 syslog-ng:1; docker compose up -d"
        )

    def bring(self, version: str) -> None:
        """Builds an image of this version that is as small as the stack's own: the binary,
        `scaller` and a shell."""
        image = f"/srv/image-{version}"
        self.make_program(f"{image}/sekaid", version)
        self.put(f"{image}/scaller", SCALLER, 0o755)
        self.shell(
            f"cd {image}; mkdir -p bin tmp usr/local/bin; cp /usr/local/bin/devnet usr/local/bin; "
            "cp /bin/busybox bin; for tool in $(bin/busybox --list); do ln -s busybox bin/$tool || "
            f":; done; tar -c . | {self.engine} import - sekin:{version}"
        )

    def target(self, version: str) -> str:
        return f"sekin:{version}"

    def settle(self, version: str) -> None:
        """Updates compose.yml as the stack's guide says, and checks that Compose does not recreate
        the container."""
        container = "docker inspect -f '{{.Id}}' sekin-sekai-1"
        before = self.shell(container)
        said = self.shell(
            f"cd /home/km/sekin; sed -i 's/image: sekin:.*/image: sekin:{version}/' compose.yml; "
            "docker compose up -d 2>&1"
        )
        assert self.shell(container) == before, f"Compose has made the container anew: {said}"

    def ready(self, version: str) -> None:
        self.shell(f"{self.engine} tag {self.target(version)} upgrade:{version}")

    def start(self) -> None:
        self.shell("docker exec -d sekin-sekai-1 /scaller start")

    def after_boot(self) -> None:
        self.wait(
            lambda: (
                self.machine.ask(
                    "docker", "exec", "-d", "sekin-sekai-1", "/scaller", "start"
                ).returncode
                == 0
            ),
            "the stack is up",
        )


class Signer(Sekin):
    """KIRA's stack with TMKMS, as in its guide. The signer is simulated: the node is configured
    with one, but signs itself."""

    name = "KIRA's Compose stack, a remote signer"

    def make(self) -> None:
        self.shell(
            "sed -i '1i priv_validator_laddr = \"tcp://0.0.0.0:26659\"' "
            f"{self.home}/config/config.toml"
        )
        super().make()


class Podman(Sekin):
    """A podman container as in podman's manual: clients use its socket, and podman-restart starts
    containers at boot."""

    name, engine = "a container of podman", "podman"
    packages = ("polkitd", "ca-certificates", "procps", "podman", "runc", "busybox-static")
    setup: tuple[str, ...] = ()
    mounts = f"-v /home/km/sekin/sekai:/sekai -v {NET}:{NET}"

    def make(self) -> None:
        # the default driver needs a real disk
        self.put(
            "/etc/containers/storage.conf",
            '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\n'
            'graphroot = "/var/lib/containers/storage"\n',
        )
        # the test machine has no pids controller and no mknod
        self.put(
            "/etc/containers/containers.conf",
            '[containers]\npids_limit = 0\n[engine]\nruntime = "runc"\n',
        )
        self.bring(self.versions[0])
        self.shell(
            f"chown -R root: {self.home}; systemctl enable "
            "--now podman.socket podman-restart; podman create --name sekai --network host "
            f"--restart always {self.mounts} {self.target(self.versions[0])} /sekaid start "
            "--home /sekai"
        )

    def target(self, version: str) -> str:
        return f"localhost/sekin:{version}"

    def settle(self, version: str) -> None:
        """Does nothing, as no other tool manages the container."""

    def start(self) -> None:
        self.shell("podman start sekai")

    def after_boot(self) -> None:
        """Does nothing, as podman-restart starts the container."""


class CoreOS(Podman):
    """Fedora CoreOS's layout: /usr is read-only, /usr/local leads to /var, which is mounted when
    systemd has read its units."""

    name = "a container on Fedora CoreOS's layout"
    install = (
        "cd /srv; rm -rf unpacked; mkdir unpacked; tar -C unpacked -xzf stagger.tar.gz; "
        "sh unpacked/*/install.sh; rm -r unpacked"
    )
    purge = "sh /usr/local/lib/stagger/install.sh purge"

    def make(self) -> None:
        self.put(
            "/etc/systemd/system/var.mount",
            "[Unit]\nDefaultDependencies=no\nBefore=local-fs.target\n[Mount]\nWhat=/srv/var\n"
            "Where=/var\n"
            "Type=none\nOptions=bind\n[Install]\nRequiredBy=local-fs.target\n",
        )
        self.shell(
            "cp -a /usr/local /var/usrlocal; rm -r /usr/local; ln -s ../var/usrlocal /usr/local; "
            "cp -a /var /srv/var; systemctl daemon-reload; systemctl enable --now var.mount"
        )
        self.after_boot()
        super().make()

    def after_boot(self) -> None:
        self.shell("mount --bind -o ro /usr /usr")

    def make_program(self, path: str, version: str) -> None:
        """Fixes the script's paths for the image, in which /usr/local is a folder and not a
        link."""
        super().make_program(path, version)
        file = self.machine.root / path[1:]
        file.write_text(file.read_text().replace("/var/usrlocal/", "/usr/local/"))


HOUSES: tuple[type[House], ...] = (
    Sekin,
    Signer,
    Podman,
    CoreOS,
    ByRole,
    ByScript,
    Cosmovisor,
    Settings,
    Template,
    Patched,
    Image,
    OwnDisk,
    Proxied,
    Neighbour,
    Unit,
    Older,
    Scripted,
    ByVariables,
    Followed,
)
