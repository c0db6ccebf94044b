"""Tests `stagger setup` on hosts that are file trees: what it detects, asks, writes and keeps, and
that the agent starts with the result.

Only the class FirstTurn needs a network: a devnet's node is the RPC of four hosts, and the agent of
each runs until it waits for its turn.
"""

import configparser
import contextlib
import json
import os
import pty
import re
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingUnixStreamServer
from threading import Thread

from tests.runtime.test_runtime_systemd import Bus
from tests.support.cli_case import STAGGER, Case
from tests.support.net import Devnet, poll

CONF = "etc/stagger/agent.conf"
DROPIN = "etc/systemd/system/stagger.service.d/setup.conf"
RULES = "etc/polkit-1/rules.d/50-stagger.rules"
PASSWD = """root:x:0:0:root:/root:/bin/bash
dcl:x:1001:1001::/var/lib/dcl:/bin/sh
kira:x:1002:1002::/var/lib/kira:/bin/sh
stagger:x:990:990::/var/lib/stagger:/usr/sbin/nologin
"""
CLOSED = "tcp://127.0.0.1:1"  # nobody listens there


class Engine(ThreadingUnixStreamServer):
    """A mock Docker Engine that only answers queries about these containers."""

    daemon_threads = True

    def __init__(self, path, containers):
        class Answer(BaseHTTPRequestHandler):
            def do_GET(self):
                found = answer_docker_query(self.path, containers)
                body = json.dumps(
                    found if found is not None else {"message": "No such container"}
                ).encode()
                self.send_response(200 if found is not None else 404)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def address_string(self):
                return "docker"

            def log_message(self, *words):
                pass

        super().__init__(str(path), Answer)
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def handle_error(self, request, client_address):
        """Ignores the error, because a client can exit during a request."""

    def close(self):
        self.shutdown()
        self.server_close()


def answer_docker_query(path, containers):
    """Returns the Engine's JSON answer to a GET of `path`, or None for 404."""
    path = re.sub(r"^/v[\d.]+", "", path).split("?")[0]
    if path == "/version":
        return {"ApiVersion": "1.41", "Version": "20.10"}
    if path == "/containers/json":
        return [{"Id": one["Id"], "Names": [one["Name"]]} for one in containers]
    for one in containers:
        if path in (f"/containers/{one['Id']}/json", f"/containers{one['Name']}/json"):
            return one
        if path == f"/containers/{one['Id']}/top":
            return {"Titles": ["PID", "CMD"], "Processes": one.get("top", [])}
        if path.startswith("/images/"):
            return {"Id": one["Image"]}
    return None


def describe_container(name, words, port, mounts=(), service=None, **more):
    """Returns the Engine's inspect output for a running container."""
    labels = {"com.docker.compose.service": service} if service else {}
    return {
        "Id": name.encode().hex().ljust(64, "0"),
        "Name": "/" + name,
        "Path": words[0],
        "Args": words[1:],
        "Image": "sha256:" + "1" * 64,
        "Created": "2026-01-01T00:00:00Z",
        "RestartCount": 0,
        "State": {
            "Running": True,
            "Paused": False,
            "Restarting": False,
            "ExitCode": 0,
            "Error": "",
            "StartedAt": "2026-01-01T00:00:00Z",
        },
        "Config": {"Env": [], "Labels": labels, "WorkingDir": "", "Image": "node:v1"},
        "HostConfig": {
            "NetworkMode": "default",
            "AutoRemove": False,
            "RestartPolicy": {"Name": "always", "MaximumRetryCount": 0},
        },
        "Mounts": [
            {"Type": "bind", "Source": source, "Destination": target} for source, target in mounts
        ],
        "NetworkSettings": {
            "Ports": {"26657/tcp": [{"HostIp": "127.0.0.1", "HostPort": str(port)}]},
            "Networks": {},
        },
        **more,
    }


class Host(Case):
    """Base class: a host's file tree with users and systemd's folders."""

    def setUp(self):
        super().setUp()
        # short: a socket's path may have 107 bytes
        self.root = Path(tempfile.mkdtemp(prefix="sg-"))
        self.root.chmod(0o755)
        self.addCleanup(shutil.rmtree, self.root)
        self.put("etc/passwd", PASSWD)
        for folder in ("etc/systemd/system", "lib/systemd/system", "var/run"):
            (self.root / folder).mkdir(parents=True)

    def put(self, path, text, mode=0o644):
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(text if isinstance(text, bytes) else text.encode())
        file.chmod(mode)
        return file

    def make_home(self, path, listens=CLOSED, chain="test-1", tree=None):
        """Creates a node's home. If `tree` is given, it gets a cosmovisor folder with a binary of
        that name."""
        self.put(
            f"{path}/config/config.toml",
            f'[p2p]\nladdr = "tcp://0.0.0.0:26656"\n\n[rpc]\nladdr = "{listens}"\n',
        )
        self.put(
            f"{path}/config/genesis.json",
            json.dumps({"chain_id": chain, "app_state": {"ibc": {"chain_id": "other-9"}}}),
        )
        home = self.root / path.lstrip("/")
        (home / "data").mkdir()
        for folder in (home, home / "data", home / "config"):
            folder.chmod(0o777)  # whoever runs the node writes there
        if tree:
            self.put(f"{path}/cosmovisor/genesis/bin/{tree}", Path("/bin/true").read_bytes(), 0o755)
        self.own(path, "stagger")

    def own(self, path, user):
        """Gives `path` to this user of PASSWD, if the test runs as root."""
        uid = int(re.search(rf"^{user}:x:(\d+)", PASSWD, re.MULTILINE)[1])
        if os.geteuid() == 0:
            os.chown(self.root / path.lstrip("/"), uid, uid)

    def unit(self, name, text):
        return self.put(f"etc/systemd/system/{name}", text)

    def engine(self, *containers, socket="var/run/docker.sock"):
        (self.root / socket).parent.mkdir(parents=True, exist_ok=True)
        engine = Engine(self.root / socket, containers)
        (self.root / socket).chmod(0o666)
        self.addCleanup(engine.close)

    def words(self, *words):
        """Returns the arguments that run setup on this tree."""
        return ["setup", "--root", str(self.root), *words]

    def setup_host(self, *words, status=0):
        """Runs `setup --json` and asserts its exit status. Returns the JSON on success, and the
        finished process otherwise."""
        done = self.run_command(self.words("--json", *words))
        self.assertEqual(done.status, status, done)
        return done.json if status == 0 else done

    def conf(self):
        """Returns the settings in the written configuration, as {"section.key": value}."""
        done = self.succeeds(["run", "--config", str(self.root / CONF), "--print-config"])
        section, found = "", {}
        for line in done.out.splitlines():
            if line.startswith("["):
                section = line.strip("[]")
            elif match := re.match(r"(\w+) = (.*?) *; /", line):
                found[f"{section}.{match[1]}"] = match[2]
        return found

    def text(self):
        return (self.root / CONF).read_text(encoding="utf-8")


class Found(Host):
    def test_a_unit(self):
        self.make_home("/var/lib/kira/.sekaid", chain="kira-1")
        self.unit("sekai.service", "[Service]\nUser=kira\nExecStart=/usr/local/bin/sekaid start\n")
        said = self.setup_host()
        self.assertEqual(
            (said["chain"], said["chain_id"], said["runtime"]), ("kira", "kira-1", "systemd")
        )
        self.assertEqual(self.conf()["systemd.unit"], "sekai.service")
        self.assertIn('action.lookup("unit") == "sekai.service"', (self.root / RULES).read_text())
        self.put("usr/share/polkit-1/rules.d/stagger.rules", "// asks the configuration")
        self.assertEqual(self.setup_host()["changes"], [f"/{RULES}: removed"])
        self.assertEqual(said["next"][-1], "systemctl enable --now stagger")
        self.assertFalse(said["ready"])  # it has no key yet, and says what to do
        self.assertIn("--import", said["next"][0])

    def test_a_template_behind_a_shell(self):
        self.make_home("/var/lib/kira/.dcl", chain="main-net", tree="dcld")
        self.unit(
            "cosmovisor@.service",
            "[Service]\nUser=kira\nExecStart=/bin/bash -c 'export DAEMON_NAME=dcld "
            "DAEMON_HOME=/var/lib/kira/.%i; exec cosmovisor run start --home $DAEMON_HOME'\n",
        )
        wants = self.root / "etc/systemd/system/multi-user.target.wants"
        wants.mkdir()
        (wants / "cosmovisor@dcl.service").symlink_to("/etc/systemd/system/cosmovisor@.service")
        self.setup_host("--import", os.path.abspath("key"))
        self.assertIn("args = start --home /var/lib/kira/.dcl ", self.text())

    def test_a_unit_where_polkit_has_no_rules(self):
        """Debian 11, Ubuntu 20.04 and 22.04."""
        self.make_home("/var/lib/kira/.sekaid", chain="kira-1")
        self.unit("sekai.service", "[Service]\nUser=kira\nExecStart=/usr/local/bin/sekaid start\n")
        (self.root / "etc/polkit-1/localauthority").mkdir(parents=True)
        self.put("usr/bin/systemctl", "#!/bin/sh\n", 0o755)
        for words in ([], ["--yes"], ["--dry-run"], ["--user", "kira"]):
            refusal = self.setup_host(*words, status=1).err
            self.assertRegex(refusal, "`--runtime process`.*`--allow-all-units`")
        self.assertFalse((self.root / CONF).exists())
        self.assertEqual(list((self.root / "etc/polkit-1/localauthority").iterdir()), [])
        self.setup_host("--user", "root", "--dry-run")
        said = self.setup_host("--reboot-required", "/run/reboot-required", "--allow-all-units")
        self.assertFalse(self.setup_host()["changed"])
        self.assertIn("--allow-all-units", self.setup_host("--user", "kira", status=1).err)
        leave = configparser.ConfigParser()
        leave.read(self.root / "etc/polkit-1/localauthority/50-local.d/50-stagger.pkla")
        self.assertEqual(
            dict(leave["stagger"]),
            {
                "identity": "unix-user:stagger",
                "resultany": "yes",
                "action": "org.freedesktop.systemd1.manage-units;org.freedesktop.login1.reboot*",
            },
        )
        self.assertFalse((self.root / RULES).exists())
        self.assertTrue([note for note in said["notes"] if "all of them" in note], said["notes"])

    def test_the_driver_process_needs_nothing_of_such_a_polkit(self):
        self.make_home("/var/lib/kira/.sekaid", chain="kira-1", tree="sekaid")
        self.unit("sekai.service", "[Service]\nUser=kira\nExecStart=/usr/local/bin/sekaid start\n")
        (self.root / "etc/polkit-1/localauthority").mkdir(parents=True)
        self.own("/var/lib/kira/.sekaid", "kira")
        self.setup_host("--runtime", "process")
        self.assertEqual(list((self.root / "etc/polkit-1/localauthority").iterdir()), [])
        self.assertIn("--allow-all-units", self.setup_host("--runtime", "systemd", status=1).err)

    def test_cosmovisor(self):
        self.make_home("/var/lib/dcl/.dcl", chain="testnet-2.0", tree="dcld")
        self.put(
            "etc/dcl.env",
            "# of the node\nDAEMON_HOME='/var/lib/dcl/.dcl'\r\nDAEMON_SHUTDOWN_GRACE=30s\r\n",
        )
        self.unit(
            "cosmovisor.service",
            "[Service]\nUser=dcl\nEnvironment=DAEMON_NAME=dcld DAEMON_POLL_INTERVAL=1s\n"
            "EnvironmentFile=/etc/dcl.env\n"
            "ExecStart=/usr/bin/cosmovisor run start --log_level info\nLimitNOFILE=65535\n",
        )
        done = self.succeeds(self.words("--yes", "--import", "key"))
        conf = self.conf()
        self.assertEqual(
            [conf[f"process.{key}"] for key in ("home", "name")], ["/var/lib/dcl/.dcl", "dcld"]
        )
        self.assertIn("\nargs = start --log_level info ", self.text())
        for part in (
            "# ExecStart=/usr/bin/cosmovisor run start",
            "# Environment=DAEMON_POLL_INTERVAL=1s",
            "no effect",
            "= EnvironmentFile=/etc/dcl.env",
            "= User=dcl",
            "To return to the old unit later: stagger setup --give-back\n",
            "The configuration is good.",
            "Next:\n    stagger setup --start    #",
        ):
            self.assertIn(part, done.out)
        for line in (
            "User=dcl",
            "EnvironmentFile=/etc/dcl.env",
            "LimitNOFILE=65535",
            "ReadWritePaths=-/var/lib/dcl/.dcl",
        ):
            self.assertIn(f"\n{line}\n", (self.root / DROPIN).read_text())
        (self.root / CONF).unlink()
        tried = self.succeeds(self.words("--yes", "--dry-run", "--import", "key"))
        self.assertLess(
            tried.out.index("stagger setup    #"), tried.out.index("stagger setup --start    #")
        )
        self.succeeds(self.words("--yes", "--import", "key"))
        # cosmovisor may stay
        (self.root / CONF).unlink()
        self.assertEqual(self.setup_host("--runtime", "systemd")["runtime"], "systemd")
        self.assertEqual(self.conf()["systemd.unit"], "cosmovisor.service")

    def test_cosmovisor_with_its_settings_in_a_file(self):
        self.make_home("/data/gaia", chain="gaia-1", tree="gaiad")
        self.put(
            "data/cosmovisor.toml",
            "# made by cosmovisor init\r\ndaemon_home = '/data/gaia'\r\nDaemon_Name=\"gaiad\"\r\n"
            "daemon_shutdown_grace = 45000000000\r\nunsafe_skip_backup = true\r\n"
            "daemon_data_backup_dir = '/data/50% here'\r\n",
        )
        for flag in (
            "--cosmovisor-config /data/cosmovisor.toml",
            "-Cosmovisor-Config=/data/cosmovisor.toml",
        ):
            self.unit(
                "cosmovisor.service",
                "[Service]\nEnvironment=UNSAFE_SKIP_BACKUP=false\n"
                f"ExecStart=/usr/bin/cosmovisor run {flag} start --log_level info\n",
            )
            self.succeeds(self.words("--yes", "--runtime", "process"))
            conf = self.conf()
            self.assertEqual([conf["process.home"], conf["process.name"]], ["/data/gaia", "gaiad"])
            self.assertIn("\nargs = start --log_level info ", self.text())
            dropin = (self.root / DROPIN).read_text()
            self.assertIn('Environment="DAEMON_SHUTDOWN_GRACE=45000000000ns"\n', dropin)
            self.assertIn('Environment="DAEMON_DATA_BACKUP_DIR=/data/50%% here"\n', dropin)
            self.assertIn("Environment=UNSAFE_SKIP_BACKUP=false\n", dropin)
            self.assertNotIn("UNSAFE_SKIP_BACKUP=true", dropin)
            (self.root / CONF).unlink()

    def test_cosmovisor_in_a_script_of_dcls(self):
        """The variables are systemd's defaults, and the script's first start command is for a
        failed upgrade."""
        self.make_home("/var/lib/kira/.dcl", chain="main-net", tree="dcld")
        self.put(
            "etc/systemd/system.conf", "[Manager]\nDefaultEnvironment=DAEMON_HOME=/nowhere LANG=C\n"
        )
        self.put(
            "etc/systemd/system.conf.d/cosmovisor.conf",
            "[Manager]\nDefaultEnvironment=DAEMON_HOME=/var/lib/kira/.dcl "
            "DAEMON_NAME=dcld COSMOVISOR_CUSTOM_PREUPGRADE=before.sh\n",
        )
        self.put(
            "var/lib/kira/.dcl/cosmovisor/start.sh",
            "#!/bin/bash\nif grep -q RUNNING=1 $DAEMON_HOME/cosmovisor/upgrade.info; then\n"
            '    cosmovisor run start --unsafe-skip-upgrades "$(cat height)" || code=$?\nelse\n'
            "    cosmovisor run start || code=$?\nfi\n",
        )
        self.unit(
            "cosmovisor.service",
            "[Service]\nUser=kira\nExecStart=/var/lib/kira/.dcl/cosmovisor/start.sh\n",
        )
        self.unit(
            "apt-daily.service", "[Service]\nExecStart=/usr/lib/apt/apt.systemd.daily update\n"
        )
        done = self.succeeds(self.words("--yes", "--import", "key"))
        conf = self.conf()
        self.assertEqual(
            [
                conf[key]
                for key in (
                    "chain.kind",
                    "runtime.driver",
                    "process.home",
                    "process.name",
                    "process.args",
                )
            ],
            ["dcl", "process", "/var/lib/kira/.dcl", "dcld", "start"],
        )
        self.assertNotIn("DefaultEnvironment", done.out + (self.root / DROPIN).read_text())
        self.assertIn("stagger setup --give-back", done.out)

    def test_a_container(self):
        self.make_home("/srv/my node/data", "tcp://0.0.0.0:26657", "kira-2")
        self.engine(
            describe_container("db", ["postgres"], 5432),
            describe_container(
                "sekai",
                ["sekaid", "start", "--home=/sekai"],
                1,
                [("/srv/my node/data", "/sekai")],
                "validator",
            ),
        )
        said = self.setup_host()
        self.assertEqual(
            (said["chain"], said["chain_id"], said["runtime"]), ("kira", "kira-2", "docker")
        )
        self.assertEqual(said["node"]["home"], "/srv/my node/data")
        self.assertEqual(
            (self.conf()["docker.container"], self.conf()["chain.node"]),
            ("sekai", "http://127.0.0.1:1"),
        )

    def test_a_sidecar_with_the_same_home_is_not_the_node(self):
        self.make_home("/srv/gaia", chain="hub-4")
        self.engine(
            describe_container(
                "feeder", ["gaiad", "price-feeder", "--home=/gaia"], 2, [("/srv/gaia", "/gaia")]
            ),
            describe_container(
                "gaia", ["gaiad", "start", "--home=/gaia"], 1, [("/srv/gaia", "/gaia")]
            ),
        )
        self.assertEqual(self.setup_host()["node"]["container"], "gaia")

    def test_a_container_of_podman(self):
        self.make_home("/srv/my node/data", chain="hub-4")
        self.engine(
            describe_container(
                "gaia", ["gaiad", "start", "--home=/gaia"], 1, [("/srv/my node/data", "/gaia")]
            ),
            socket="run/podman/podman.sock",
        )
        self.assertEqual(self.setup_host()["runtime"], "docker")
        self.assertEqual(
            (self.conf()["docker.container"], self.conf()["docker.socket"]),
            ("gaia", "/run/podman/podman.sock"),
        )

    def test_a_container_whose_command_is_no_node(self):
        self.engine(
            describe_container(
                "sekin",
                ["/scaller", "wait"],
                1,
                top=[
                    ["1", "/scaller wait"],
                    ["8", "/scaller start --restart 5"],
                    ["9", "/sekaid start --home /sekai"],
                ],
            )
        )
        self.assertEqual(self.setup_host()["node"]["container"], "sekin")

    def test_a_container_that_waits_for_its_node(self):
        self.make_home("/home/km/sekin/sekai", "tcp://0.0.0.0:26657", "kira-2")
        self.engine(
            describe_container(
                "sekin",
                ["/scaller", "wait"],
                1,
                [("/home/km/sekin/tmp", "/tmp"), ("/home/km/sekin/sekai", "/sekai")],
                "sekai",
                top=[["1", "/scaller wait"]],
            )
        )
        said = self.setup_host()
        self.assertEqual(
            (said["node"]["container"], said["node"]["home"], said["chain_id"]),
            ("sekin", "/home/km/sekin/sekai", "kira-2"),
        )

    def test_a_process(self):
        self.make_home("/data/gaia", chain="hub-4")
        self.put("usr/bin/gaiad", "#!/bin/sh\n", 0o755)
        self.put("proc/77/cmdline", b"/usr/bin/gaiad\0start\0--home\0/data/gaia\0")
        self.put("proc/77/environ", b"HOME=/root\0")
        self.put("proc/77/status", "Name:\tgaiad\nUid:\t1002\t1002\t1002\t1002\n")
        self.put("proc/77/cgroup", "0::/user.slice/user-0.slice/session-3.scope\n")
        said = self.setup_host()
        self.assertEqual(
            (said["chain"], said["runtime"], said["node"]["user"]), ("cosmos", "process", "kira")
        )
        self.assertTrue(said["ready"], said)  # no key is needed there
        self.assertTrue(os.access(self.root / "data/gaia/cosmovisor/genesis/bin/gaiad", os.X_OK))
        self.assertRegex(said["next"][0], r"^kill 77 ")

    def test_where_a_process_has_its_home(self):
        """The home is found from a flag, a variable or the working folder, or else from the open
        databases."""
        self.make_home("/data/x", chain="x-1")
        self.put("usr/bin/simd", "#!/bin/sh\n", 0o755)
        process = self.root / "proc/77"
        (process / "fd").mkdir(parents=True)
        (process / "exe").symlink_to("/usr/bin/simd")
        (process / "fd/3").symlink_to("/data/x/data/blockstore.db/LOCK")
        for words, variables, folder, args in (
            ("simd start --home=/data/x", "", "/", "start --home=/data/x"),
            ("simd --home /data/x start", "", "/", "--home /data/x start"),
            ("simd start --home x", "", "/data", "start --home /data/x"),
            ("simd start --home=./x/", "", "/data", "start --home /data/x"),
            ("simd start --home .", "", "/data/x", "start --home /data/x"),
            ("simd start", "SIMD_HOME=/data/x", "/", "start --home /data/x"),
            ("simd start", "NODE_HOME=/data/x", "/", "start --home /data/x"),
            ("simd start", "", "/", "start --home /data/x"),
            ("simd launch --fast", "DAEMON_HOME=/data/x", "/", "launch --fast --home /data/x"),
        ):
            with self.subTest(words, variables=variables):
                self.put("proc/77/cmdline", words.replace(" ", "\0").encode() + b"\0")
                self.put("proc/77/environ", f"HOME=/root\0{variables}\0".encode())
                (process / "cwd").unlink(missing_ok=True)
                (process / "cwd").symlink_to(folder)
                said = self.setup_host("--user", "dcl")
                self.assertEqual((said["node"]["home"], said["chain_id"]), ("/data/x", "x-1"))
                self.assertIn(f"\nargs = {args} ", self.text().replace("\n;", " ;"))
                (self.root / CONF).unlink()

    def test_below_a_terminal(self):
        """The command lines of tmux, sudo and a shell also contain the node's; the node is the one
        with open databases."""
        self.make_home("/data/x", chain="x-1")
        self.put("usr/bin/simd", "#!/bin/sh\n", 0o755)
        command = "/usr/bin/simd start --home /data/x"
        others = (
            ["tmux", "new", "-d", f"sudo -u kira {command}"],
            ["sudo", "-u", "kira", *command.split()],
            ["sh", "-c", f"{command} | tee log"],
        )
        for node in range(71, 75):  # whichever is found first
            shutil.rmtree(self.root / "proc", ignore_errors=True)
            for pid, words in zip((pid for pid in range(71, 75) if pid != node), others):
                self.put(f"proc/{pid}/cmdline", "\0".join([*words, ""]).encode())
                self.put(f"proc/{pid}/status", "Uid:\t0\n")
            self.put(f"proc/{node}/cmdline", command.replace(" ", "\0").encode() + b"\0")
            self.put(f"proc/{node}/status", "Uid:\t1002\n")
            (self.root / f"proc/{node}/fd").mkdir()
            (self.root / f"proc/{node}/fd/3").symlink_to("/data/x/data/blockstore.db/LOCK")
            self.assertEqual(self.setup_host("--dry-run")["node"]["user"], "kira")

    def test_a_program_that_was_replaced(self):
        """The new file might be for the next upgrade, so the running binary becomes the first
        version, with or without a unit."""
        self.put("usr/bin/simd", "#!new", 0o755)
        self.put("usr/bin/simd (deleted)", "#!old", 0o755)
        self.put("proc/77/cmdline", b"/usr/bin/simd\0start\0--home\0/data/x\0")
        (self.root / "proc/77/exe").symlink_to("/usr/bin/simd (deleted)")
        (self.root / "proc/77/fd").mkdir()
        (self.root / "proc/77/fd/3").symlink_to("/data/x/data/blockstore.db/LOCK")
        for unit in (False, True):
            self.make_home("/data/x", chain="x-1")
            if unit:
                self.unit(
                    "simd.service", "[Service]\nExecStart=/usr/bin/simd start --home /data/x\n"
                )
                self.put("proc/77/cgroup", "0::/system.slice/simd.service\n")
            self.setup_host("--runtime", "process")
            self.assertEqual(
                (self.root / "data/x/cosmovisor/genesis/bin/simd").read_text(), "#!old"
            )
            shutil.rmtree(self.root / "data/x")
            (self.root / CONF).unlink()

    def test_who_keeps_a_process_alive(self):
        """Killing a supervised node would not help, so the advice is to stop it through its
        supervisor."""
        self.make_home("/data/x", chain="x-1")
        self.put("proc/77/cmdline", b"/usr/bin/simd\0start\0--home\0/data/x\0")
        self.put("proc/77/stat", "77 (a) b) S 7 1 1")
        self.put("proc/7/stat", "7 (runsv) S 1 1 1")
        for tool in ("supervisorctl", "sv", "runuser"):
            self.put(f"usr/bin/{tool}", "#!/bin/sh\n", 0o755)
        user = "0::/user.slice/user-1001.slice/user@1001.service/app.slice/simd.service\n"
        for variables, folder, cgroup, stop, health in (
            (
                (
                    "SUPERVISOR_GROUP_NAME=x\0SUPERVISOR_PROCESS_NAME=simd\0SUPERVISOR_S"
                    "ERVER_URL=unix:///s"
                ),
                None,
                "0::/system.slice/supervisor.service\n",
                "supervisorctl -s unix:///s stop x:simd",
                "supervisorctl -s unix:///s status x:simd",
            ),
            (
                "A=1",
                "/etc/sv/simd",
                "0::/system.slice/runit.service\n",
                "sv -w 120 down /etc/sv/simd",
                None,
            ),
            (
                "A=1",
                None,
                user,
                (
                    "runuser -u dcl -- env XDG_RUNTIME_DIR=/run/user/1001 systemctl "
                    "--user stop simd.service"
                ),
                None,
            ),
        ):
            with self.subTest(stop):
                self.put("proc/77/environ", variables.encode() + b"\0")
                self.put("proc/77/cgroup", cgroup)
                self.put("proc/77/status", "Uid:\t1001\t1001\t1001\t1001\n")
                (self.root / "proc/7/cwd").unlink(missing_ok=True)
                if folder:
                    (self.root / "proc/7/cwd").symlink_to(folder)
                said = self.setup_host()
                self.assertEqual(said["runtime"], "command")
                self.assertRegex(self.text(), rf"(?m)^stop = {re.escape(stop)}( |$)")
                self.assertEqual(
                    re.findall(r"(?m)^health = (.*?)(?: *;.*)?$", self.text()),
                    [health] * bool(health),
                )
                self.assertEqual(said["next"], ["systemctl enable --now stagger"])
                self.assertIn("User=root\n", (self.root / DROPIN).read_text())
                (self.root / CONF).unlink()

    def test_what_a_shell_told_the_node(self):
        """The node's variables are kept; without them it would not find its databases when the
        agent starts it."""
        self.make_home("/data/x", chain="x-1", tree="simd")
        self.put("proc/77/cmdline", b"/usr/bin/simd\0start\0--home\0/data/x\0")
        self.put("proc/77/environ", b"SIMD_DB_DIR=/fast disk\0SIMDX=1\0")
        self.setup_host("--user", "stagger")
        self.assertEqual(
            re.findall("^Environment=.*", (self.root / DROPIN).read_text(), re.MULTILINE),
            ['Environment="SIMD_DB_DIR=/fast disk"'],
        )
        said = self.setup_host("--config", "/srv/a.conf")
        self.assertRegex(
            said["next"][-1], "env SIMD_DB_DIR='/fast disk' stagger run --config /srv/a.conf$"
        )

    def test_what_runs_and_not_what_is_written(self):
        for name in ("old", "new"):
            self.make_home(f"/data/{name}", chain=name)
        self.unit(
            "gaia.service",
            "[Service]\nExecStart=/usr/bin/gaiad start --home /data/old\n"
            "StandardOutput=append:/var/log/old.log\n",
        )
        self.assertEqual(
            [self.setup_host()["chain_id"], self.conf()["process.log"]], ["old", "/var/log/old.log"]
        )
        (self.root / CONF).unlink()
        self.put("proc/77/cmdline", b"/usr/bin/gaiad\0start\0--home\0/data/new\0")
        self.put("proc/77/cgroup", "0::/system.slice/gaia.service\n")
        (self.root / "proc/77/fd").mkdir()
        (self.root / "proc/77/fd/1").symlink_to("/var/log/new.log")
        said = self.setup_host()
        self.assertEqual(
            (said["chain_id"], said["runtime"], said["node"]["unit"]),
            ("new", "systemd", "gaia.service"),
        )
        self.assertEqual(self.conf()["process.log"], "/var/log/new.log")

    def test_nothing(self):
        self.unit("apache2.service", "[Service]\nExecStart=/usr/sbin/apachectl start\n")
        done = self.setup_host(status=1)
        for part in ("units", "processes", "containers", "/var/lib", "--node-home"):
            self.assertIn(part, done.err)
        self.assertFalse((self.root / "etc/stagger").exists())

    @unittest.skipUnless(os.geteuid() == 0, "it takes another user")
    def test_without_sudo(self):
        """A home is private to its user, so other users see no node."""
        self.make_home("srv/node")
        (self.root / "srv/node").chmod(0o700)
        self.root.chmod(0o755)
        program = shutil.copy(STAGGER, self.root / "stagger")
        for words in ((), ("--node-home", "/srv/node")):
            done = subprocess.run(
                [program, *self.words("--json", *words)],
                user=65534,
                capture_output=True,
                text=True,
                check=False,
                cwd="/",
            )
            self.assertEqual(done.returncode, 1, done)
            self.assertIn("`sudo stagger setup", done.stderr)

    def test_two(self):
        for port, name in enumerate(("one", "two"), 1):
            self.make_home(f"/srv/{name}", f"tcp://0.0.0.0:{port}", chain=name)
            self.unit(
                f"{name}.service", f"[Service]\nExecStart=/bin/dcld start --home /srv/{name}\n"
            )
        done = self.setup_host(status=1)
        for part in ("one.service", "two.service", "--node-home"):
            self.assertIn(part, done.err)
        self.assertEqual(self.setup_host("--node-home", "/srv/two/")["chain_id"], "two")
        self.assertEqual(self.setup_host()["chain_id"], "two")  # the configuration says which
        self.assertEqual(self.setup_host("--node", "http://localhost:1")["chain_id"], "two")
        new = self.setup_host("--config", "/etc/stagger/new.conf", "--node", "http://localhost:1")
        self.assertEqual(new["chain_id"], "one")
        self.setup_host("--node-home", "/srv/three", status=1)

    def test_an_agent_for_each(self):
        """The second one gets files and a service of its own, and the first one's stay as they
        are."""
        for name in ("one", "two", "three"):
            self.make_home(f"/srv/{name}", chain=f"{name}-1", tree="dcld")
            self.unit(
                f"{name}.service",
                f"[Service]\nUser=dcl\nEnvironment=DAEMON_NAME=dcld DAEMON_HOME=/srv/{name}\n"
                "ExecStart=/usr/bin/cosmovisor run start\n",
            )
        notes = " ".join(self.setup_host("--node-home", "/srv/one")["notes"])
        self.assertIn("`stagger setup --node-home /srv/two`", notes)
        before = {path: path.read_bytes() for path in self.root.rglob("etc/**/*") if path.is_file()}
        said = self.setup_host("--node-home", "/srv/two")
        self.assertEqual(
            (said["config"], said["next"][-1]),
            ("/etc/stagger/two-1.conf", "systemctl enable --now stagger@two-1"),
        )
        self.assertEqual({path: path.read_bytes() for path in before}, before)
        text = (self.root / "etc/stagger/two-1.conf").read_text()
        for part in (
            "dir = /var/lib/stagger-two-1",
            "home = /srv/two",
            "passphrase_file = /etc/stagger/two-1.passphrase",
        ):
            self.assertIn(part, text)
        self.assertIn(
            "\nUser=dcl\n",
            (self.root / "etc/systemd/system/stagger@two-1.service.d/setup.conf").read_text(),
        )
        self.assertFalse(self.setup_host("--node-home", "/srv/two")["changed"])
        self.assertFalse(self.setup_host()["changed"])
        # a name of the operator's, for the only node that is left; and leave to stop its unit
        said = self.setup_host("--config", "/etc/stagger/third.conf", "--runtime", "systemd")
        self.assertEqual(
            (said["chain_id"], said["next"][-1]),
            ("three-1", "systemctl enable --now stagger@third"),
        )
        self.assertIn(
            '"three.service"',
            (self.root / "etc/polkit-1/rules.d/50-stagger-third.rules").read_text(),
        )
        done = self.succeeds(self.words("--yes", "--node-home", "/srv/two", "--hours", "1-2"))
        self.assertNotRegex(done.out, r"(?m)(disable|restart).* stagger$")

    def test_cosmovisor_that_cannot_be_followed(self):
        """Its unit can be stopped and started all the same."""
        self.unit("node.service", '[Service]\nExecStart=/bin/bash -lc "cosmovisor run start"\n')
        said = self.setup_host()
        self.assertEqual(
            (said["runtime"], self.conf()["systemd.unit"]), ("systemd", "node.service")
        )
        self.assertIn("+ chain.kind = kira", said["differences"])  # a guess that is seen

    def test_a_program_that_comes_later(self):
        self.make_home("/srv/node")
        self.put(
            "srv/node/config/genesis.json", '{"chain_id": "test-1", "app_state": {"customgov": {}}}'
        )
        words = (
            "--node-home",
            "/srv/node",
            "--runtime",
            "process",
            "--import",
            os.path.abspath("key"),
        )
        self.assertIn("put it into cosmovisor/genesis/bin", self.setup_host(*words, status=1).err)
        self.put("srv/node/cosmovisor/genesis/bin/sekaid", Path("/bin/true").read_bytes(), 0o755)
        said = self.setup_host("--node-home", "/srv/node")
        self.assertTrue(said["ready"])
        self.assertIn("shows when the node answers", " ".join(said["notes"]))
        self.assertEqual(self.conf()["process.name"], "sekaid")

    def test_a_loop_of_a_shell(self):
        """A shell loop would start the node again, next to the agent's node."""
        self.make_home("/data/gaia", tree="gaiad")
        self.put("proc/77/cmdline", b"/usr/bin/gaiad\0start\0--home\0/data/gaia\0")
        self.put("proc/77/stat", "77 (gaiad) S 54 1 1")
        self.put("proc/54/stat", "54 (bash) S 9 1 1")
        for words, said in (("/bin/bash\0/srv/loop.sh\0", "kill 54 77 "), ("-bash\0", "kill 77 ")):
            self.put("proc/54/cmdline", words)
            self.assertTrue(self.setup_host()["next"][0].startswith(said), words)
            (self.root / CONF).unlink()

    def test_a_chain_by_its_genesis(self):
        """The node does not run, and has no program yet."""
        for kind, module in (("kira", "customgov"), ("dcl", "dclauth"), ("cosmos", "gov")):
            self.make_home("/mnt/node", chain="x-1", tree="noded")
            self.put(
                "mnt/node/config/genesis.json",
                json.dumps({"chain_id": "x-1", "app_state": {"auth": "a" * 3000000, module: {}}}),
            )
            self.assertEqual(self.setup_host("--node-home", "/mnt/node")["chain"], kind)
            self.assertEqual(
                self.setup_host()["changed"], False, "found again by the configuration"
            )
            (self.root / CONF).unlink()
            shutil.rmtree(self.root / "mnt/node")

    def test_a_home_alone(self):
        self.make_home("/opt/dcl", tree="dcld")
        said = self.setup_host()
        self.assertEqual(
            (said["node"]["kind"], said["runtime"], said["chain"]), ("none", "process", "dcl")
        )


class Written(Host):
    """How units name a home."""

    def test_of_a_unit(self):
        self.make_home("/mnt/disk/gaia", chain="disk-1", tree="gaiad")
        self.make_home("/var/lib/kira/.gaia", chain="home-1", tree="gaiad")
        self.put(
            "var/lib/kira/start.sh",
            "#!/bin/bash\nsource ~/.profile\nexport DAEMON_NAME=gaiad DAEMON_HOME=$HOME/.gaia\n"
            "exec cosmovisor run start --home $DAEMON_HOME >>$HOME/log 2>&1\n",
            0o755,
        )
        for lines, chain in (
            ("ExecStart=/bin/gaiad start", "home-1"),
            ("ExecStart=/bin/bash -lc 'gaiad start --home $HOME/.gaia'", "home-1"),
            ("ExecStart=/var/lib/kira/start.sh", "home-1"),
            ("ExecStart=/bin/bash -c 'cd /mnt/disk && gaiad start --home gaia'", "disk-1"),
            ("WorkingDirectory=/mnt/disk\nExecStart=/bin/gaiad start --home=gaia", "disk-1"),
            ("Environment=GAIAD_HOME=/mnt/disk/gaia\nExecStart=/bin/gaiad start", "disk-1"),
            (
                (
                    "Type=forking\nExecStart=/bin/tmux new -d -s x '/bin/gaiad start "
                    "--home /mnt/disk/gaia'"
                ),
                "disk-1",
            ),
            (
                "Type=forking\nExecStart=/bin/screen -dmS x /bin/gaiad start --home /mnt/disk/gaia",
                "disk-1",
            ),
        ):
            with self.subTest(lines):
                self.unit("gaia.service", f"[Service]\nUser=kira\n{lines}\n")
                said = self.setup_host("--dry-run")
                self.assertEqual(
                    (said["chain_id"], said["node"]["unit"], said["node"]["name"]),
                    (chain, "gaia.service", "gaiad"),
                )

    def test_a_tree_of_cosmovisors_that_lies_elsewhere(self):
        self.make_home("/srv/gaia", chain="gaia-1")
        self.put("opt/tree/cosmovisor/genesis/bin/gaiad", Path("/bin/true").read_bytes(), 0o755)
        self.unit(
            "gaia.service",
            "[Service]\nUser=kira\nEnvironment=DAEMON_HOME=/opt/tree DAEMON_NAME=gaiad\n"
            "ExecStart=/bin/cosmovisor run start --home /srv/gaia\n",
        )
        self.assertTrue(self.setup_host()["ready"])
        self.assertEqual(os.readlink(self.root / "srv/gaia/cosmovisor"), "/opt/tree/cosmovisor")


class Odd(Host):
    """Units as people write them."""

    def finds(self, text, home="/srv/my node", name="dcld", **files):
        """Asserts that setup detects this home and binary name from the unit `text`, and returns
        its JSON."""
        self.make_home(home)
        for path, content in files.items():
            self.put(path, content)
        self.unit("node.service", text)
        said = self.setup_host("--dry-run")
        self.assertEqual(
            (said["node"]["unit"], said["node"]["home"], said["node"]["name"]),
            ("node.service", home, name),
        )
        shutil.rmtree(self.root / home.lstrip("/"))
        return said

    def test_spellings(self):
        for text in (
            '[Service]\nExecStart=/bin/dcld start --home "/srv/my node"\n',
            (
                "[Service]\r\nExecStart = /bin/dcld start \\\r\n  # a comment\r\n"
                "  --home='/srv/my node'\r\n"
            ),
            "\ufeff[Service]\nExecStart=-/bin/dcld start --home /srv/my\\x20node\n",
            "[Service]\nExecStart=@/bin/dcld mine start --home '/srv/my node/'\n",
            (
                "[Service]\nEnvironment='HOMES=/srv/my node'\n"
                "ExecStart=/bin/dcld start --home ${HOMES}\n"
            ),
            "[Service]\nEnvironment='DCLD_HOME=/srv/my node'\nExecStart=/bin/dcld start\n",
            (
                "[Service]\nExecStart=/bin/false\nExecStart=\n"
                "ExecStart=/usr/bin/env A=1 /bin/dcld start --home '/srv/my node'\n"
            ),
            (
                "[Service]\nExecStart=/bin/sh -c 'exec dcld start "
                '--home "/srv/my node" >> /var/log/dcl 2>&1\'\n'
            ),
            "[Service]\nWorkingDirectory=/srv\nExecStart=/bin/dcld start --home 'my node'\n",
        ):
            with self.subTest(text):
                self.finds(text)

    def test_files_of_variables(self):
        for text in (
            'WHERE="/srv/my node"\n',
            "# here\r\n\r\nWHERE=/srv/my node\r\n",
            "WHERE='/srv/my \\\nnode'\n".replace(" \\\n", " "),
        ):
            with self.subTest(text):
                self.finds(
                    "[Service]\nEnvironmentFile=-/etc/missing\nEnvironmentFile=/etc/default/%N\n"
                    "ExecStart=/bin/dcld start --home ${WHERE}\n",
                    **{"etc/default/node": text},
                )

    def test_other_subcommands_than_start(self):
        for home, name, lines in (
            ("/var/lib/dcl/.story/story", "story", "ExecStart=/usr/bin/story run"),
            ("/var/lib/dcl/.omni/halo", "halo", "ExecStart=/usr/bin/halo run"),
            ("/srv/omni/halo", "halo", "WorkingDirectory=/srv/omni\nExecStart=/usr/bin/halo run"),
            (
                "/srv/.story",
                "storyd",
                "WorkingDirectory=/srv/.story\nExecStart=/usr/bin/storyd run",
            ),
            ("/srv/chain", "appd", "ExecStart=/usr/bin/appd serve --home /srv/chain"),
            ("/var/lib/dcl/.app", "appd", "ExecStart=/usr/bin/appd node"),
        ):
            with self.subTest(lines):
                self.finds(f"[Service]\nUser=dcl\n{lines}\n", home, name)

    def test_a_tool_in_the_home_is_not_the_node(self):
        self.unit(
            "a-feeder.service",
            "[Service]\nWorkingDirectory=/srv/chain\nExecStart=/usr/bin/feeder start\n",
        )
        self.unit(
            "an-exporter.service",
            "[Service]\nExecStart=/usr/bin/exporter serve --home /srv/chain\n",
        )
        self.finds("[Service]\nExecStart=/usr/bin/dcld start --home /srv/chain\n", "/srv/chain")

    def test_home_of_the_user(self):
        self.finds(
            "[Service]\nUser=kira\nExecStart=%h/bin/sekaid start --home %h/.sekai\n",
            "/var/lib/kira/.sekai",
            "sekaid",
        )
        self.finds("[Service]\nUser=dcl\nExecStart=dcld start\n", "/var/lib/dcl/.dcl")
        self.make_home("/var/lib/kira/.sekai")  # but systemd means root's
        self.finds(
            "[Service]\nUser=kira\nExecStart=%h/bin/sekaid start --home %h/.sekai\n",
            "/root/.sekai",
            "sekaid",
        )

    def test_dropins(self):
        self.put(
            "etc/systemd/system/node.service.d/20.conf",
            "[Service]\nExecStart=\nExecStart=/bin/dcld start --home /srv/b\n",
        )
        self.put(
            "etc/systemd/system/node.service.d/10.conf",
            "[Service]\nExecStart=\nExecStart=/bin/dcld start --home /srv/a\n",
        )
        self.finds("[Service]\nExecStart=/bin/dcld start\n", "/srv/b")

    def test_a_script(self):
        self.finds(
            "[Service]\nExecStart=/usr/local/bin/run.sh\n",
            **{
                "usr/local/bin/run.sh": (
                    '#!/bin/bash\nset -e\nexport WHERE="/srv/my node"\nif true; then\n'
                    '  exec /bin/dcld start --home "$WHERE" "$@"\nfi\n'
                )
            },
        )

    def test_an_instance(self):
        self.make_home("/srv/n0")
        self.unit("node@.service", "[Service]\nExecStart=/bin/dcld start --home /srv/n%i\n")
        wants = self.root / "etc/systemd/system/multi-user.target.wants"
        wants.mkdir()
        (wants / "node@0.service").symlink_to("/etc/systemd/system/node@.service")
        self.assertEqual(self.setup_host("--dry-run")["node"]["unit"], "node@0.service")

    def test_where_the_rpc_listens(self):
        for listens, url in {
            "tcp://0.0.0.0:1": "http://127.0.0.1:1",
            "tcp://127.0.0.1:1": "http://127.0.0.1:1",
            "tcp://[::]:1": "http://127.0.0.1:1",
            ":1": "http://127.0.0.1:1",
            "tcp://10.1.2.3:1": "http://10.1.2.3:1",
        }.items():
            with self.subTest(listens):
                self.make_home("/srv/node", listens)
                self.unit("node.service", "[Service]\nExecStart=/bin/dcld start --home /srv/node\n")
                self.setup_host()
                self.assertEqual(self.conf()["chain.node"], url)
                for path in ("srv/node", "etc/stagger"):
                    shutil.rmtree(self.root / path)


class OneUnit(Host):
    def setUp(self):
        super().setUp()
        self.make_home("/srv/node")
        self.unit("node.service", "[Service]\nExecStart=/bin/sekaid start --home /srv/node\n")

    def users(self):
        """Returns the drop-in's last User= value as a list; an empty list means the default user,
        stagger."""
        text = (self.root / DROPIN).read_text() if (self.root / DROPIN).exists() else ""
        return re.findall(r"^User=(.*)$", text, re.MULTILINE)[-1:]

    def backups(self):
        return sorted((self.root / "etc/stagger").glob("agent.conf.before-*"))

    def files(self):
        """Returns the modification time of every path in the tree."""
        return {str(path): path.stat().st_mtime_ns for path in self.root.rglob("*")}


class Kept(OneUnit):
    """What setup keeps of an existing configuration."""

    def test_again(self):
        words = ("--import", os.path.abspath("key"), "--hours", "22:00-04:00")
        self.assertTrue(self.setup_host(*words)["ready"])
        before = self.files()
        again = self.setup_host(*words)
        self.assertFalse(again["changed"])
        self.assertEqual((again["changes"], again["differences"]), ([], []))
        self.assertEqual(self.files(), before)
        self.assertIn("Nothing has changed.", self.succeeds(self.words("--yes")).out)
        self.assertEqual((self.root / "etc/stagger/passphrase").stat().st_mode & 0o777, 0o600)
        if os.geteuid() == 0:
            self.assertEqual(
                {path.name: path.stat().st_uid for path in (self.root / "etc/stagger").iterdir()},
                {"agent.conf": 0, "passphrase": 990},
            )
        self.write("other", "11" * 32)
        self.assertIn(
            "a different key", self.setup_host("--import", os.path.abspath("other"), status=1).err
        )

    def test_what_the_operator_wrote_stays(self):
        text = (
            "; mine\n[chain]\nkind = kira\n[runtime]\ndriver = systemd\n[systemd]\nunit = node\n"
            "[limits]\nfloor = 7\n"
        )
        self.put(CONF, text)
        done = self.succeeds(self.words("--yes"))
        self.assertIn("+ account.key = validator", done.out)
        self.assertEqual([path.read_text() for path in self.backups()], [text])
        conf = self.conf()
        self.assertEqual((conf["limits.floor"], conf["systemd.unit"]), ("7", "node"))

    def test_what_a_file_may_hold(self):
        """Values are read and written by the same rules, however they are spelt."""
        self.put(CONF, "[notify]\nslack = https://hooks.example.org/hush\nquiet = 22-7\n")
        two = "http://10.0.0.2:26657,http://10.0.0.3:26657"
        first = self.setup_host("--others", two, "--expected", "300s", "--hours", "22-04")
        self.assertIn("    http://10.0.0.3:26657", first["differences"])  # a line each
        self.assertIn("hooks.example.org/hush", self.text())
        again = self.setup_host(
            "--others", two.replace(",", ", "), "--expected", "5m", "--hours", "22-04"
        )
        self.assertEqual((again["changes"], again["differences"]), ([], []))

    def test_as_whom_it_runs(self):
        source = Path(os.environ.get("STAGGER_SOURCE_DIR") or Path(__file__).resolve().parents[2])
        self.put(
            "lib/systemd/system/stagger.service",
            (source / "node/stagger.service")
            .read_text()
            .replace("=stagger run", "=/bin/stagger run"),
        )
        self.setup_host()
        self.assertEqual(self.users(), [])
        for words, user in {
            ("--user", "kira"): ["kira"],
            (): ["kira"],
            ("--user", "stagger"): [],
        }.items():
            self.setup_host(*words)
            self.assertEqual(self.users(), user, words)
            self.assertIn(
                f'subject.user == "{"".join(user) or "stagger"}"', (self.root / RULES).read_text()
            )
        if os.geteuid() == 0:  # an upgrade makes data as whose they are
            self.own(self.conf()["process.home"], "kira")
            (self.root / DROPIN).unlink(missing_ok=True)
            (self.root / "lib/systemd/system/stagger.service").unlink()
            shutil.rmtree(self.root / "var/lib/stagger")
            self.setup_host()
            self.assertEqual(self.users(), ["kira"])

    @unittest.skipUnless(os.geteuid() == 0, "files belong to other users")
    def test_the_leave_is_the_agents(self):
        """An earlier release ran the agent as a different user; that user and its permissions
        stay."""
        self.own("/srv/node", "kira")
        self.setup_host("--user", "stagger")
        (self.root / DROPIN).unlink(missing_ok=True)
        self.assertEqual(self.setup_host()["changes"], [])
        self.put(DROPIN, "[Service]\nUser=kira\n")  # by `systemctl edit`
        self.unit("stagger.service", "[Service]\nUser=kira\nExecStart=/bin/stagger run\n")
        self.assertIn(f"/{RULES}: written", self.setup_host()["changes"])
        self.assertIn('subject.user == "kira"', (self.root / RULES).read_text())
        (self.root / CONF).unlink()
        self.put("bin/sekaid", "#!/bin/sh\n", 0o755)
        self.setup_host("--runtime", "process", "--user", "root")
        self.assertEqual(self.users(), ["root"])

    def test_the_agent_gets_only_the_nodes_journal(self):
        """The socket is there only while it is needed, and no group opens the other logs."""
        units = self.root / "etc/systemd/system"
        files = [
            units / "stagger-journal.socket",
            units / "stagger-journal@.service",
            units / "stagger.service.d/journal.conf",
        ]
        assert "systemd-journal" not in str(self.setup_host())
        socket, reader, dropin = (file.read_text().splitlines() for file in files)
        assert {"SocketUser=stagger", "SocketMode=0600"} <= set(socket)
        assert "ListenStream=/run/stagger-journal.node.service" in socket
        assert any(line.endswith("' node.service") for line in reader)
        assert "Wants=stagger-journal.socket" in dropin
        self.setup_host("--user", "kira")
        assert "SocketUser=kira" in files[0].read_text()
        self.setup_host("--user", "root")
        assert not any(file.exists() for file in files)
        self.setup_host("--user", "kira", "--process-log", "/var/log/node.log")
        assert not any(file.exists() for file in files)

    def test_an_agent_without_a_service_needs_a_group_for_the_journal(self):
        def list_notes(*words):
            notes = self.setup_host("--dry-run", "--config", "/srv/own.conf", *words)["notes"]
            return "".join(note for note in notes if "journal" in note)

        assert "`usermod -aG systemd-journal kira`" in list_notes("--user", "kira")
        assert not list_notes("--user", "root")
        assert not list_notes("--user", "kira", "--process-log", "/var/log/node.log")
        self.put("etc/group", "systemd-journal:x:999:dcl,kira\n")
        assert not list_notes("--user", "kira")

        # The journal opens the logs of a regular user's own processes to that user.
        self.put("etc/group", "systemd-journal:x:999:dcl\n")
        assert list_notes("--user", "kira")
        self.unit(
            "node.service", "[Service]\nUser=kira\nExecStart=/bin/sekaid start --home /srv/node\n"
        )
        assert not list_notes("--user", "kira")

    def test_the_agent_chooses_only_the_time_from_which_the_journal_is_read(self):
        """The reader runs as root, so whatever it gets must stay the value of one option."""
        self.setup_host()
        unit = (self.root / "etc/systemd/system/stagger-journal@.service").read_text()
        start = next(line for line in unit.splitlines() if line.startswith("ExecStart=-"))
        words = shlex.split(start.removeprefix("ExecStart=-").replace("$$", "$"))
        self.put("tools/journalctl", '#!/bin/sh\nprintf "%s\\n" "$@"\n', 0o755)

        def list_options(sent):
            tools = self.root / "tools"
            return subprocess.run(
                words,
                input=sent,
                env={"PATH": str(tools)},
                cwd=tools,
                capture_output=True,
                text=True,
                check=False,
            ).stdout.splitlines()

        name, since, *rest = list_options("@100\n")
        assert (name, since) == ("--unit=node.service", "--since=@100")
        assert "--no-pager" in rest
        for odd in ("@1 --unit=other", '" --unit=other "', "$(echo x) `echo x`; echo x", "*", ""):
            assert list_options(f"{odd}\n--unit=other\n") == [name, f"--since={odd}", *rest]
        assert not list_options("")

    def test_a_file_beside_it_counts(self):
        """A file in conf.d overrides the configuration, and setup points that out."""
        self.setup_host("--import", os.path.abspath("key"))
        self.assertNotIn("conf.d", " ".join(self.setup_host()["notes"]))
        self.put(
            "etc/stagger/conf.d/site.conf",
            "[chain]\nnode = http://127.0.0.9:26657\n[limits]\nhours = 22:00-04:00\n",
        )
        notes = [note for note in self.setup_host()["notes"] if "conf.d" in note]
        self.assertEqual(
            notes,
            [
                (
                    "a file in conf.d next to the configuration overrules it: "
                    "chain.node = http://127.0.0.9:26657"
                )
            ],
        )

    def test_what_takes_the_node_down_by_itself(self):
        """Automatic reboots and restarts are reported, as they would hit all hosts of a network in
        the same night."""
        self.put(
            "etc/apt/apt.conf.d/50unattended-upgrades",
            '//Unattended-Upgrade::Automatic-Reboot "true";\n',
        )
        self.put("usr/sbin/needrestart", "", 0o755)
        conf = self.put("etc/needrestart/conf.d/x.conf", "$nrconf{restart} = 'l';\n")
        self.assertNotRegex(" ".join(self.setup_host()["notes"]), "unattended|needrestart")
        self.put(
            "etc/apt/apt.conf.d/52mine",
            'Unattended-Upgrade {\n  Automatic-Reboot "true";\n  Automatic-Reboot-Time "02:00";\n'
            "};\n",
        )
        conf.unlink()
        notes = " ".join(self.setup_host()["notes"])
        self.assertRegex(notes, "unattended-upgrades.*needrestart")
        self.put("usr/lib/systemd/system/zincati.service", "")
        self.put(
            "etc/dnf/automatic.conf",
            "[commands]\n# when the host is rebooted: never, when-changed, when-needed\n"
            "reboot = when-needed\n",
        )
        for who in ("unattended-upgrades", "needrestart", "zincati", "dnf-automatic"):
            with self.subTest(who):
                note = next(note for note in self.setup_host()["notes"] if note.startswith(who))
                line = (
                    note.split("`")[1]
                    .replace("sudo systemctl restart zincati", "true")
                    .replace("sudo ", "")
                    .replace("/etc/", f"{self.root}/etc/")
                )
                subprocess.run(["sh", "-ec", line], stdout=subprocess.DEVNULL, check=True)
                self.assertNotIn(who, " ".join(self.setup_host()["notes"]))

    def test_what_cron_restarts(self):
        lines = (
            "@reboot root /usr/bin/true",
            "# 0 4 * * * root reboot",
            "0 4 * * * root stagger reboot",
            "0 4 * * * root systemctl restart nginx",
            "0 4 * * * root test -e /run/reboot-required && mail root",
        )
        crontab = self.put("var/spool/cron/crontabs/root", "\n".join(lines))
        self.assertNotIn("cron ", " ".join(self.setup_host()["notes"]))
        for line in (
            "0 4 * * * /sbin/reboot",
            "0 4 * * 0 sh -c 'systemctl restart node'",
            "0 4 * * * shutdown -r now",
            "0 4 * * * service node restart",
        ):
            with self.subTest(line):
                crontab.write_text("\n".join([*lines, line, ""]))
                note = next(note for note in self.setup_host()["notes"] if note.startswith("cron "))
                command = note.split("`")[1]
                self.assertIn("6s", command)
                subprocess.run(
                    [
                        "sh",
                        "-ec",
                        command.replace("sudo ", "").replace("'/var/", f"'{self.root}/var/"),
                    ],
                    check=True,
                )
                self.assertNotIn("cron ", " ".join(self.setup_host()["notes"]))

    def test_what_systemd_restarts(self):
        """Restarts by a timer, or by a time limit in the node's unit, are reported."""
        timers = "etc/systemd/system/timers.target.wants"
        self.put(f"{timers}/logs.timer", "[Timer]\nOnCalendar=daily\n")
        self.put(
            "usr/lib/systemd/system/logs.service",
            "[Service]\nExecStart=/usr/bin/journalctl --vacuum-time=3d\n",
        )
        self.put(f"{timers}/weekly.timer", "[Timer]\nUnit=maintenance.service\n")
        self.put("etc/systemd/system/weekly.timer", "[Timer]\nUnit=maintenance.service\n")
        self.put(
            "etc/systemd/system/maintenance.service",
            "# reboot\n[Service]\nExecStart=/usr/bin/true\n",
        )
        self.assertNotIn("timer", " ".join(self.setup_host()["notes"]))
        self.put(
            "etc/systemd/system/maintenance.service",
            "[Service]\nType=oneshot\nExecStart=/usr/bin/systemctl reboot\n",
        )
        note = next(
            note for note in self.setup_host()["notes"] if note.startswith("weekly.timer reboots")
        )
        self.assertIn("`sudo systemctl disable --now weekly.timer`", note)
        self.put("etc/systemd/system/node.service.d/limit.conf", "[Service]\nRuntimeMaxSec=1d\n")
        note = next(note for note in self.setup_host()["notes"] if "after 1d" in note)
        line = (
            note.split("`")[1]
            .replace("sudo systemctl daemon-reload", "true")
            .replace("sudo ", "")
            .replace("/etc/", f"{self.root}/etc/")
        )
        subprocess.run(["sh", "-ec", line], stdout=subprocess.DEVNULL, check=True)
        self.assertNotIn("after 1d", " ".join(self.setup_host()["notes"]))

    def test_behind_a_proxy(self):
        """Proxy variables are copied from /etc/environment, which only login sessions get, through
        PAM."""
        self.put(
            "etc/environment",
            "# don't touch\nPATH=/bin\nexport https_proxy='http://proxy.example.org:3128/%7E'\n"
            'NO_PROXY="localhost,10.0.0.0/8"\n',
        )
        self.setup_host()
        self.assertEqual(
            (self.root / DROPIN).with_name("proxy.conf").read_text().splitlines()[2:],
            [
                'Environment="https_proxy=http://proxy.example.org:3128/%%7E"',
                'Environment="NO_PROXY=localhost,10.0.0.0/8"',
            ],
        )

    def test_what_hooks_install(self):
        """Packages need all of the system, /usr/lib/modules among it: without them update-initramfs
        makes an initrd that boots nothing."""
        self.setup_host("--user", "root")
        self.assertNotIn("Protect", (self.root / DROPIN).read_text())
        self.put("bin/apt-get", "#!/bin/sh\n", 0o755)
        with open(self.root / CONF, "a") as conf:
            conf.write("[hooks]\npre_reinit = /bin/apt-get -y upgrade\n")
        self.setup_host()
        unit = (
            Path(os.environ.get("STAGGER_SOURCE_DIR") or Path(__file__).resolve().parents[2])
            / "node/stagger.service"
        )
        settings = dict(
            re.findall(
                r"^(\w+)=(.*)$", unit.read_text() + (self.root / DROPIN).read_text(), re.MULTILINE
            )
        )
        for name in ("ProtectSystem", "ProtectKernelModules", "ProtectKernelTunables"):
            self.assertEqual(settings.get(name, "no"), "no", name)

    def test_a_file_that_names_no_node_gets_the_one_that_is_found(self):
        self.put(CONF, "[runtime]\ndriver = systemd\n[limits]\nfloor = 7\n")
        self.setup_host()
        conf = self.conf()
        self.assertEqual((conf["systemd.unit"], conf["limits.floor"]), ("node.service", "7"))

    def test_another_node(self):
        self.put(
            CONF,
            "[chain]\nkind = dcl\nid = gone-1\n[runtime]\ndriver = docker\n[docker]\n"
            "container = gone\n[limits]\nfloor = 7\n",
        )
        self.assertEqual(self.setup_host("--dry-run")["node"]["container"], "gone")
        named = self.setup_host("--node-home", "/srv/node")
        self.assertIn("- chain.id = gone-1", named["differences"])
        conf = self.conf()
        self.assertEqual(
            [conf[key] for key in ("chain.kind", "chain.id", "runtime.driver", "limits.floor")],
            ["kira", "test-1", "systemd", "7"],
        )
        self.assertNotIn("docker.container", conf)

    def test_secrets(self):
        self.setup_host()
        # the rules of polkit look into it
        self.assertEqual((self.root / CONF).stat().st_mode & 0o777, 0o644)
        done = self.succeeds(self.words("--yes", "--others", "https://anna:hush@rpc.example.net"))
        about = (self.root / CONF).stat()
        self.assertEqual(
            (about.st_uid, about.st_mode & 0o777), (os.geteuid(), 0o600 if os.geteuid() else 0o640)
        )
        self.assertIn("anna:hush@", self.text())
        self.assertNotIn("hush", done.out + done.err)

    def test_the_keys_that_are_there(self):
        (self.root / "srv/node/keyring-test").mkdir()
        self.assertIn("sekaid keys export", " ".join(self.setup_host()["notes"]))
        (self.root / CONF).unlink()
        self.setup_host("--import", os.path.abspath("key"), "--key", "mine")
        (self.root / CONF).unlink()
        self.assertTrue(self.setup_host()["ready"])
        self.assertEqual(self.conf()["account.key"], "mine")

    def test_a_broken_one(self):
        """A mistake in the file does not cost the operator its contents."""
        text = "[limits]\nhours = 22-04\n[chain]\nkind = kria\n"
        self.put(CONF, text)
        done = self.fails(1, self.words("--yes"))
        self.assertIn("agent.conf:4: chain.kind: ", done.err)
        self.assertIn("did you mean 'kira'?", done.err)
        self.assertEqual((self.backups(), self.text()), ([], text))

    def test_the_example_is_no_answer(self):
        source = Path(os.environ.get("STAGGER_SOURCE_DIR") or Path(__file__).resolve().parents[2])
        self.put(CONF, (source / "node/agent.conf").read_bytes())
        self.setup_host()
        self.assertNotIn("example.org", self.text())
        self.assertEqual(self.backups(), [])

    def test_nothing_is_written(self):
        before = self.files()
        said = self.setup_host("--dry-run", "--import", "key")
        self.assertEqual((said["changed"], self.files()), (False, before))
        self.assertIn("+ systemd.unit = node.service", said["differences"])
        self.assertIn("not checked: ", " ".join(said["notes"]))

    def test_a_dry_run_names_secrets_that_are_still_to_be_written(self):
        said = self.setup_host(
            "--dry-run",
            "--web-listen=127.0.0.1:26680",
            "--web-token-file=/etc/stagger/a",
            "--notify-slack=/etc/stagger/b",
        )
        self.assertRegex("\n".join(said["notes"]), "web.token_file does not exist yet\n.*slack")

    def test_a_dry_run_refuses_the_same_key(self):
        for words in (("--dry-run",), ()):
            self.fails(1, self.words("--yes", "--import", "no-such-key", *words), "no-such-key")

    def test_a_dry_run_finds_the_same_missing_program(self):
        for words in (("--dry-run",), ()):
            self.assertIn(
                "/opt/no-such-hook",
                self.setup_host("--pre-stop", "/opt/no-such-hook", *words, status=1).out,
            )
            self.assertEqual((self.root / CONF).exists(), not words)

    def test_wrong_answers(self):
        self.setup_host("--hours", "soon", status=1)
        self.setup_host("--user", "nobody-here", status=1)
        self.setup_host("--import", "missing", status=1)
        self.assertFalse((self.root / CONF).exists())


class Asked(OneUnit):
    """Setup run interactively at a terminal."""

    def talk(self, *answers, words=()):
        """Runs setup on a pseudo-terminal with one answer for each question, and returns its output
        and exit status."""
        child, terminal = pty.fork()
        if child == 0:
            os.execv(STAGGER, [STAGGER, *self.words(*words)])
        said, answers = b"", list(answers)
        with contextlib.suppress(OSError):  # it has ended
            while chunk := os.read(terminal, 65536):
                said += chunk
                if answers and said.endswith(b"]: "):
                    os.write(terminal, answers.pop(0).encode() + b"\n")
        os.close(terminal)
        return said.decode().replace("\r\n", "\n"), os.waitstatus_to_exitcode(
            os.waitpid(child, 0)[1]
        )

    def test_defaults(self):
        said, status = self.talk("", "", "", "")
        self.assertEqual(status, 0, said)
        self.assertEqual(self.conf()["systemd.unit"], "node.service")
        self.assertNotIn("limits.hours", self.conf())
        self.assertNotIn("chain.others", self.conf())

    def name_state_sync_servers(self):
        file = next(self.root.rglob("config.toml"))
        servers = "127.0.0.2:9, tcp://127.0.0.2:9,none://,,https://127.0.0.3:9"
        file.write_text(f'{file.read_text()}\n[statesync]\nrpc_servers = "{servers}"\n')

    def test_the_servers_of_state_sync_are_offered_as_witnesses(self):
        self.name_state_sync_servers()
        said, status = self.talk("", "", "", "")
        self.assertEqual(status, 0, said)
        self.assertRegex(self.text(), r"others = http://127.0.0.2:9,\s*https://127.0.0.3:9\s")

    def test_only_an_answer_sets_the_witnesses(self):
        self.name_state_sync_servers()
        self.talk("later", "", "", "")
        self.setup_host()
        self.assertNotIn("chain.others", self.conf())
        self.talk("none", "", "", "")
        self.setup_host()
        self.assertEqual(self.conf()["chain.others"], "none")

    def test_answers(self):
        said, status = self.talk(
            "http://10.0.0.9:26657", "late", "22:00-04:00", os.path.abspath("key"), "yes"
        )
        self.assertEqual(status, 0, said)
        self.assertIn("The configuration is good.", said)
        conf = self.conf()
        self.assertEqual(
            (conf["chain.others"], conf["limits.hours"]), ("http://10.0.0.9:26657", "22:00-04:00")
        )

    def test_no(self):
        said, status = self.talk("", "", "", "no")
        self.assertEqual(status, 0, said)
        self.assertFalse((self.root / CONF).exists())

    def test_without_a_terminal(self):
        done = subprocess.run(
            [STAGGER, *self.words()],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            start_new_session=True,
            check=False,
        )
        self.assertEqual(done.returncode, 1)
        self.assertIn("--yes", done.stderr)


class FirstTurn(Host):
    """One command, one file, one service: hosts whose node is one of a devnet's, and an agent
    started with what was written."""

    @classmethod
    def setUpClass(cls):
        cls.net = Devnet("kira", 4).__enter__()

    @classmethod
    def tearDownClass(cls):
        cls.net.__exit__(None, None, None)

    def setUp(self):
        super().setUp()
        self.agent = None

    def tearDown(self):
        if self.agent:
            self.agent.terminate()
            self.agent.wait()
        super().tearDown()

    def begin(self, number, *words, **settings):
        """Runs setup, starts the agent and waits until it is idle. Variables point it to the files
        in the tree."""
        began = time.monotonic()
        said = self.setup_host(
            "--import", str(self.net.dir / "node" / str(number) / "account.key"), *words
        )
        self.assertTrue(said["ready"], said)
        self.assertEqual((said["chain"], said["chain_id"]), ("kira", self.net.public["chain_id"]))
        places = {
            "AGENT_DIR": "var/lib/stagger",
            "ACCOUNT_KEYS_DIR": "var/lib/stagger/keys",
            "ACCOUNT_PASSPHRASE_FILE": "etc/stagger/passphrase",
        }
        env = {
            **{name: str(self.root / path) for name, path in places.items()},
            "GOSSIP_OFF": "yes",
            **settings,
        }
        env = {**os.environ, **{f"STAGGER_{name}": str(value) for name, value in env.items()}}
        with open("log", "wb") as log:
            self.agent = subprocess.Popen(
                [STAGGER, "run", "--config", str(self.root / CONF)], env=env, stdout=log, stderr=log
            )

        def is_agent_idle():
            self.assertIsNone(self.agent.poll(), Path("log").read_text(encoding="utf-8"))
            done = subprocess.run(
                [STAGGER, "status", "--json", "--config", str(self.root / CONF)],
                env=env,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                check=False,
            )
            status = json.loads(done.stdout) if done.returncode == 0 else {}
            return (
                status.get("stage") == "running"
                and status["state"] == "IDLE"
                and not status["waiting_for"]
            )

        poll(is_agent_idle, "the agent waits for its turn")
        self.assertLess(time.monotonic() - began, 120)
        return said

    def port(self, number):
        return self.net.urls[number].rsplit(":", 1)[1]

    def test_cosmovisor(self):
        self.make_home("/srv/node", f"tcp://0.0.0.0:{self.port(0)}", self.net.public["chain_id"])
        self.put("srv/node/cosmovisor/genesis/bin/noded", "#!/bin/sh\nexec sleep 100000\n", 0o755)
        self.unit(
            "cosmovisor.service",
            "[Service]\nEnvironment=DAEMON_HOME=/srv/node DAEMON_NAME=noded\n"
            "ExecStart=/usr/bin/cosmovisor run start\n",
        )
        self.begin(0, PROCESS_HOME=self.root / "srv/node", PROCESS_ON_STOP="stop")
        self.assertIn("pid ", (self.root / "srv/node/stagger.pid").read_text())

    def test_compose(self):
        self.engine(
            describe_container("sekai", ["sekaid", "start"], self.port(1), service="validator")
        )
        said = self.begin(1, DOCKER_SOCKET=self.root / "var/run/docker.sock")
        self.assertEqual(said["runtime"], "docker")

    def test_another_validators_key(self):
        """The chain shows which validator the node signs for, so a wrong key is reported before the
        configuration is called good."""
        self.make_home("/srv/node", f"tcp://127.0.0.1:{self.port(3)}", self.net.public["chain_id"])
        self.unit("node.service", "[Service]\nExecStart=/usr/bin/sekaid start --home /srv/node\n")
        keys = [str(self.net.dir / "node" / str(number) / "account.key") for number in (1, 3)]
        done = self.run_command(self.words("--yes", "--import", keys[0]))
        self.assertEqual(done.status, 1, done)
        owners = [self.net.public["validators"][number]["account"] for number in (1, 3)]
        self.assertIn(
            f"the key is that of account {owners[0]}, "
            f"but this node's validator belongs to {owners[1]}",
            done.out,
        )
        self.assertNotIn("good", done.out)
        self.assertEqual(done.err, "")  # that there was no configuration before is no fault
        self.assertLess(
            done.out.index("run --check-config"), done.out.index("stagger setup --start")
        )
        self.assertTrue(self.setup_host("--import", keys[1], "--key", "mine")["ready"])

    @unittest.skipUnless(shutil.which("dbus-daemon"), "dbus-daemon is not installed")
    def test_systemd(self):
        bus = Bus(str(self.root))
        bus.start()
        self.addCleanup(bus.stop)
        self.make_home(
            "/var/lib/kira/.sekaid", f"tcp://127.0.0.1:{self.port(2)}", self.net.public["chain_id"]
        )
        self.unit("node.service", "[Service]\nUser=kira\nExecStart=/usr/bin/sekaid start\n")
        self.assertEqual(self.begin(2, SYSTEMD_BUS=bus.address)["runtime"], "systemd")
