"""What strangers cannot do: a plan's binary before it is accepted, other users of the host, and
whoever reads our messages or runs a proxy.

pytest tests/cli/test_untrusted.py
"""

import contextlib
import ctypes
import fcntl
import json
import os
import select
import signal
import socket
import struct
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

from tests.cli.test_upgrade_fetch import PROGRAM, QUIET, Server, kira_plan, sha256, tar
from tests.support.agent_case import Agent
from tests.support.chain_model import Ledger, Node
from tests.support.net import STAGGER, Devnet, poll

AGENT, OTHER = 61234, 61235
CREATE_RULESET = 444  # Landlock's first system call, on every processor
LIBC = ctypes.CDLL(None, use_errno=True)
LANDLOCK = LIBC.syscall(CREATE_RULESET, None, 0, 1)
needs_landlock = unittest.skipUnless(LANDLOCK > 0, "needs Landlock")
needs_root = unittest.skipUnless(os.geteuid() == 0, "as root")
EXPORT = json.dumps(
    {
        "chain_id": "a-1",
        "genesis_time": "2026-01-02T03:04:05Z",
        "initial_height": "5",
        "app_state": {"bank": {}},
    }
)
# A node that fails if it can read the key, and otherwise does what a rehearsal needs.
NODE = """#!/usr/bin/python3 -IS
import os, socket, sys
try:
    sys.exit("has read " + open("KEY_PATH").read())
except PermissionError:
    config = sys.argv[-1] + "/config/"
if sys.argv[1] == "init":
    os.makedirs(config)
    key = '{"value": "' + "A" * 86 + '=="}'
    for name, text in {"genesis.json": 'EXPORT', "config.toml": '[rpc]\\nladdr = ""', "app.toml": "#",
                       "priv_validator_key.json": '{"pub_key": {"value": "' + "A" * 43 + '="}}', "node_key.json": '{"priv_key": ' + key + "}"}.items():
        open(config + name, "w").write(text)
if sys.argv[1] == "start":
    door = socket.create_server(("127.0.0.1", int(open(config + "config.toml").read().split(":")[2].split('"')[0])))
    while True:
        with door.accept()[0] as asking:
            asking.recv(4096)
            asking.sendall(b'HTTP/1.0 200 OK\\r\\n\\r\\n{"latest_block_height": "9"}')
"""


def remove_landlock():
    """The process and its children see a kernel without it."""
    code = struct.pack(
        "HBBI" * 4,
        0x20,
        0,
        0,
        0,
        0x15,
        0,
        1,
        CREATE_RULESET,
        6,
        0,
        0,
        0x50000 | 38,
        6,
        0,
        0,
        0x7FFF0000,
    )
    room = ctypes.create_string_buffer(code)
    zero = ctypes.c_ulong(0)
    assert LIBC.prctl(38, ctypes.c_ulong(1), zero, zero, zero) == 0
    assert LIBC.prctl(22, ctypes.c_ulong(2), struct.pack("HP", 4, ctypes.addressof(room))) == 0


def put(path, text="", mode=0o755):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
    return path


@contextlib.contextmanager
def as_user(user, work):
    """Another user does `work`, and keeps what it returns. Gives the number of that process."""
    ours, theirs = socket.socketpair()
    child = os.fork()
    if child == 0:
        try:
            ours.close()
            os.setgroups([])
            os.setgid(user)
            os.setuid(user)
            kept = work()
            theirs.send(b"!")
            while not select.select([theirs] + [kept] * isinstance(kept, socket.socket), [], [])[
                0
            ].count(theirs):
                with contextlib.suppress(OSError), kept.accept()[0] as asking:
                    asking.recv(4096)
                    asking.sendall(b'{"ok":true,"verdict":{},"text":"marker"}\n')
        finally:
            os._exit(0)
    theirs.close()
    with ours:
        assert ours.recv(1) == b"!"
        yield child
    with contextlib.suppress(ChildProcessError):
        os.waitpid(child, 0)


class Home(unittest.TestCase):
    def setUp(self):
        self.addCleanup(os.umask, os.umask(0o022))
        self.place = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="stagger-")))
        self.place.chmod(0o755)
        self.home = self.place / "home"
        self.tree = self.home / "cosmovisor"
        put(self.tree / "genesis/bin/noded", PROGRAM.decode())
        put(self.home / "data/application.db/LOCK", mode=0o644)
        self.key = put(self.home / "config/priv_validator_key.json", "marker-key\n", 0o600)
        self.words = ["--process-home", str(self.home), "--process-name", "noded"]
        self.files = {}
        self.server = self.enterContext(Server(self.files))

    def ask(self, *words, env=None, **how):
        done = subprocess.run(
            [STAGGER, *map(str, words)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            env={**QUIET, **(env or {})},
            check=False,
            **how,
        )
        return done.returncode, done.stdout

    def publish(self, content):
        content = f"#!/bin/sh\n{content}\n".encode() if isinstance(content, str) else content
        self.files[f"/{sha256(content)}"] = content
        return f"{self.server.url}/{sha256(content)}", sha256(content)

    def prepare(self, content, *more, name="v2", way="--url", **how):
        url, checksum = self.publish(content)
        return self.ask(
            "upgrade",
            "prepare",
            *self.words,
            "--name",
            name,
            way,
            url,
            "--checksum",
            checksum,
            *more,
            **how,
        )


@needs_landlock
class Sandbox(Home):
    def test_only_an_accepted_binary_reads_the_key(self):
        status, said = self.prepare(f"cat {self.key}")
        self.assertEqual(status, 0, said)
        self.assertIn("it is not tried yet: in the sandbox", said)
        self.assertNotIn("marker-key", said)
        self.assertIn(
            "it runs here: marker-key", self.prepare(f"cat {self.key}", "--upgrade-mode", "auto")[1]
        )
        self.assertIn("it runs here: marker-key", self.prepare(f"cat {self.key}", way="--file")[1])

    def test_it_has_its_own_files_and_none_of_our_variables(self):
        script = b'#!/bin/sh\necho >"$TMPDIR/x" && echo "$(cat "${0%/*}/../lib/version")$OURS"\n'
        archive = tar({"bin/noded": script, "lib/version": b"`v2`"})
        self.assertIn("it runs here: 'v2'\n", self.prepare(archive, env={"OURS": "secret"})[1])

    def test_an_archive_cannot_say_that_it_is_accepted(self):
        archive = tar(
            {
                "bin/noded": f"#!/bin/sh\ncat {self.key}\n".encode(),
                "bin/.plan": b"by the operator\n",
            }
        )
        self.assertIn("it is not tried yet", self.prepare(archive)[1])

    def test_nothing_of_it_is_left(self):
        said = self.prepare(
            "(trap '' TERM HUP; setsid sleep 1000 || exec sleep 1000) >/dev/null 2>&1 &\necho $!"
        )[1]
        self.assertFalse(Path("/proc", said.split("it runs here: ")[1].split()[0]).exists(), said)

    def test_its_memory_is_limited(self):
        head = "#!/usr/bin/python3 -IS\nimport mmap, os, signal\n"
        self.assertIn(
            "it runs here: 100",
            self.prepare(f"{head}print(len(bytearray(100 << 20)) >> 20)".encode())[1],
        )
        self.assertIn(
            "it runs here: reserved",
            self.prepare(
                f"{head}mmap.mmap(-1, 8 << 30, mmap.MAP_PRIVATE, 0)\nprint('reserved')".encode()
            )[1],
        )
        self.assertIn(
            "it is not tried yet: in the sandbox",
            self.prepare(f"{head}bytearray(800 << 20)".encode())[1],
        )
        children = "os.fork()\nos.fork()\nheld = b'x' * (200 << 20)\nsignal.pause()"
        shared = (
            "held = mmap.mmap(-1, 800 << 20, mmap.MAP_SHARED | mmap.MAP_POPULATE)\nsignal.pause()"
        )
        for work in (children, shared):
            self.assertIn(
                "more than the sandbox's 768 MB of memory", self.prepare((head + work).encode())[1]
            )

    def test_a_failure_that_is_not_the_sandboxs(self):
        status, said = self.prepare('echo "libc.so.6: version \\`GLIBC_9.9\' not found"; exit 1')
        self.assertEqual(status, 4, said)
        self.assertIn("does not run here", said)

    def test_without_landlock_it_does_not_run(self):
        status, said = self.prepare(f"echo >{self.place}/ran", preexec_fn=remove_landlock)
        self.assertEqual((status, (self.place / "ran").exists()), (0, False), said)
        self.assertIn("this host has no sandbox", said)
        status, said = self.ask(
            "upgrade", "rehearse", *self.words, "--name", "v2", preexec_fn=remove_landlock
        )
        self.assertEqual((status, (self.place / "ran").exists()), (4, False), said)
        self.assertIn("stagger upgrade go", said)

    @unittest.skipUnless(LANDLOCK >= 4, "needs Landlock's rules for ports")
    def test_a_rehearsal_runs_it_in_the_sandbox(self):
        put(self.tree / "genesis/bin/noded", f"#!/bin/sh\necho '{EXPORT}'\n")
        self.prepare(NODE.replace("KEY_PATH", str(self.key)).replace("EXPORT", EXPORT).encode())
        status, said = self.ask("upgrade", "rehearse", *self.words, "--name", "v2")
        self.assertEqual(status, 0, said)
        self.assertIn(
            "has read marker-key",
            self.ask("upgrade", "rehearse", *self.words, "--name", "v2", "--upgrade-mode", "auto")[
                1
            ],
        )

    def test_it_does_not_become_the_version_that_runs(self):
        (self.tree / "genesis/bin/noded").unlink()
        status, said = self.prepare("echo v2", name="genesis")
        self.assertEqual((status, (self.tree / "genesis/bin/noded").exists()), (4, False), said)


@needs_root
class OtherUsers(Home):
    @staticmethod
    def lock(*paths, kind=fcntl.LOCK_EX):
        opened = [os.open(path, os.O_RDONLY) for path in paths]
        for one in opened:
            fcntl.flock(one, kind)
        return opened

    def backup(self, name):
        return self.ask("backup", "make", f"data-backup-{name}", *self.words)

    def test_their_locks_keep_nobody_waiting(self):
        readable = (
            self.home,
            self.tree,
            self.home / "data/application.db",
            self.home / "data/application.db/LOCK",
        )

        def lock_and_end():
            """The kernel names a process that is gone."""
            opened = [os.open(path, os.O_RDONLY) for path in readable]
            for one in opened:
                subprocess.run(["flock", str(one)], pass_fds=[one], check=True)

        def lock_for_reading():
            fcntl.lockf(os.open(readable[-1], os.O_RDONLY), fcntl.LOCK_SH)

        for number, work in enumerate(
            (
                lambda: self.lock(*readable),
                lambda: self.lock(*readable, kind=fcntl.LOCK_SH),
                lock_and_end,
                lock_for_reading,
            )
        ):
            with self.subTest(number), as_user(OTHER, work):
                for status, said in self.backup(number), self.prepare("echo v2", way="--file"):
                    self.assertEqual(status, 0, said)
        self.assertEqual(list(self.home.rglob(".stagger.lock")), [])

    def test_the_locks_of_those_who_can_write_count(self):
        """A process that cannot make the lock file locks only the folder."""
        os.chown(self.home, 0, AGENT)
        self.home.chmod(0o775)
        for user in 0, AGENT:
            with self.subTest(user), as_user(user, lambda: self.lock(self.home)) as holder:
                self.assertIn(f"has to finish first (pid {holder})", self.backup("x")[1])

    def test_a_download_is_closed_to_strangers_and_keeps_no_one_waiting(self):
        with (
            as_user(OTHER, lambda: self.lock(self.tree)),
            socket.create_server(("127.0.0.1", 0)) as silent,
        ):
            url = f"http://127.0.0.1:{silent.getsockname()[1]}/noded"
            with (
                subprocess.Popen(
                    [
                        STAGGER,
                        "upgrade",
                        "prepare",
                        *self.words,
                        "--name",
                        "v3",
                        "--url",
                        url,
                        "--checksum",
                        "0" * 64,
                    ],
                    env=QUIET,
                ) as first,
                silent.accept()[0],
            ):
                status = self.prepare("echo v2")[0]
                modes = [draft.stat().st_mode & 0o777 for draft in self.tree.glob(".*")]
                first.send_signal(signal.SIGKILL)
        self.assertEqual((status, modes), (0, [0o700]))
        self.assertEqual(
            (self.prepare("echo v2")[0], list(self.tree.glob(".*"))),
            (0, []),
            "the next command removes its draft",
        )

    def answers(self, user, path, *words, cwd=None):
        """Whether root believes this user's socket."""

        def listen():
            path.parent.mkdir(exist_ok=True)
            door = socket.socket(socket.AF_UNIX)
            door.bind(str(path))
            door.listen()
            return door

        with as_user(user, listen):
            status, said = self.ask("hold", *words, cwd=cwd)
        path.unlink()
        self.assertEqual(status == 0, "marker" in said, said)
        return status == 0

    def test_root_believes_only_the_agents_user(self):
        common, own = self.place / "common", self.place / "own"
        for folder in common, own:
            folder.mkdir()
        common.chmod(0o1777)
        for folder in own, self.home:
            os.chown(folder, AGENT, AGENT)
        self.assertFalse(self.answers(OTHER, common / "stagger/control", cwd=common))
        self.assertTrue(self.answers(AGENT, own / "stagger/control", cwd=own))
        for user in OTHER, AGENT:
            with self.subTest(user):
                conf = put(
                    self.place / "a.conf",
                    f"[agent]\ndir = {own}\ncontrol = {common}/socket\n",
                    0o644,
                )
                self.assertEqual(
                    self.answers(user, common / "socket", "--config", conf), user == AGENT
                )
                put(conf, f"[agent]\ndir = {common}/{user}\n[process]\nhome = {self.home}\n", 0o644)
                self.assertEqual(
                    self.answers(user, common / f"{user}/control", "--config", conf), user == AGENT
                )


class Urls(Home):
    def test_no_secret_is_shown(self):
        self.files["/page?t=marker"] = b"<html>"
        login = self.server.url.replace("//", "//me:marker@")
        for url in (
            f"{login}/gone",
            f"{login}/page?t=marker",
            f"{login}/a b",
            login.replace("http", "ftp"),
            login.replace("marker", "marker" * 50),
            login.replace("marker", "marker/marker"),
        ):
            for words in (
                ["--file", url, "--checksum", sha256(b"<html>")],
                ["--info", url],
                ["--url", url, "--version", "main"],
            ):
                with self.subTest(words):
                    status, said = self.ask(
                        "upgrade", "prepare", *self.words, "--name", "v2", *words
                    )
                    self.assertEqual((status, "marker" in said), (4, False), said)
        for node in (
            login,
            f"{self.server.url}/?x=marker",
            f"{self.server.url}/marker0123456789abcdef",
        ):
            self.assertNotIn("marker", self.ask("chain", "status", "--node", node)[1])

    def test_a_weak_checksum_is_enough_if_the_operator_gives_it(self):
        url, _ = self.publish(PROGRAM)
        said = self.ask(
            "upgrade",
            "prepare",
            *self.words,
            "--name",
            "v2",
            "--file",
            url,
            "--checksum",
            "md5:" + "0" * 32,
        )[1]
        self.assertNotIn("only https:// is trusted", said)
        self.assertEqual(len(self.server.asked), 1)

    def test_a_weak_checksum_of_a_plan_needs_https(self):
        url, _ = self.publish(PROGRAM)
        for checksum in "md5:" + "0" * 32, "sha1:" + "0" * 40:
            said = self.ask(
                "upgrade",
                "prepare",
                *self.words,
                "--name",
                "v2",
                "--url",
                url,
                "--checksum",
                checksum,
            )[1]
            self.assertIn("only https:// is trusted", said)
        self.assertEqual(self.server.asked, [])

    def read_proxy_requests(self, *options):
        """The proxy answers nothing, and a request to it says which host it is for."""
        with socket.create_server(("127.0.0.1", 0)) as proxy:
            address = f"http://127.0.0.1:{proxy.getsockname()[1]}"
            self.ask(
                "chain",
                "status",
                *options,
                "--timeout",
                "1s",
                env={"http_proxy": address, "https_proxy": address},
            )
            requests = b""
            while select.select([proxy], [], [], 0)[0]:
                with proxy.accept()[0] as one:
                    requests += one.recv(4096)
        return requests

    def test_only_other_nodes_go_through_the_proxy(self):
        port = self.server.server.server_port
        requests = self.read_proxy_requests(
            "--node", f"http://own.localhost:{port}", "--others", f"http://other.localhost:{port}"
        )
        self.assertEqual(
            (b"other.localhost" in requests, b"own.localhost" in requests), (True, False)
        )

    def test_the_own_node_goes_through_the_proxy_if_nothing_else_reaches_it(self):
        self.assertIn(
            b"own.localhost", self.read_proxy_requests("--node", "http://own.localhost:1")
        )

    def test_a_public_node_is_reached_through_the_proxy_without_its_password(self):
        requests = self.read_proxy_requests(
            "--node", f"https://me:word@public.localhost:{self.server.server.server_port}"
        )
        self.assertEqual(
            (b"CONNECT public.localhost" in requests, b"uthorization" in requests), (True, False)
        )

    def test_a_plan_is_shown_without_secrets_and_commands(self):
        plan = kira_plan(
            sekai=(
                "https://me:marker@example.org/x?token=marker",
                "$(reboot) `reboot`\033[2J",
                "0" * 64,
            )
        )
        ledger = Ledger("kira", 1)
        ledger.plans["next"] = plan
        for _ in range(4):
            ledger.produce()
        with Node(ledger, 0).server as node:
            for more in [], ["--json"]:
                status, said = self.ask("chain", "plan", "--node", node.url, *more)
                self.assertEqual(
                    (status, "marker" in said),
                    (0, bool(more)),
                    "only a program gets the address as it is on the chain: " + said,
                )
                self.assertIn("%24(reboot) 'reboot'?[2J", said)


@needs_landlock
class Plans(Home):
    """An agent with the default upgrade.mode, and a plan whose binary works only if it can read the
    key."""

    def setUp(self):
        super().setUp()
        self.net = self.enterContext(
            Devnet(
                "kira",
                1,
                "--block-time",
                "200ms",
                "--proposal-time",
                "2s",
                "--enactment-time",
                "1s",
            )
        )
        put(self.tree / "genesis/bin/noded", '#!/bin/sh\n[ "$1" != start ] || exec sleep 1000\n')
        self.agent = self.enterContext(
            Agent(
                self.net,
                0,
                {
                    "runtime.driver": "process",
                    "process.home": self.home,
                    "process.name": "noded",
                    "process.args": "start",
                    "process.on_stop": "stop",
                },
                env={"no_proxy": "127.0.0.1"},
            )
        )
        self.agent.start()
        self.addCleanup(self.agent.stop)
        self.agent.runs()
        self.time, self.proposals = int(time.time()) + 86400, 0

    def pass_plan(self, name, version, *kind):
        url, checksum = self.publish(f"cat {self.key} >{self.place}/{version} && echo {version}")
        self.proposals += 1
        for words in (
            [
                "submit-upgrade",
                f"--name={name}",
                "--upgrade-time",
                str(self.time),
                "--instate",
                *kind,
                "--resource",
                f"sekai,{url.replace('//', '//me:marker@')},{version},{checksum}",
            ],
            ["vote", "--proposal", str(self.proposals), "--option", "yes"],
        ):
            status, said = self.agent.command("tx", *words, "--wait")
            self.assertEqual(status, 0, said)

    def wait_for_binary(self, state, version):
        def has_come(status):
            plan = status["upgrade"] or {}
            return plan.get("program") == state and any(
                f"echo {version}" in one.read_text()
                for one in self.tree.glob("upgrades/*/bin/noded")
            )

        return self.agent.until(has_come, f"the binary {version} is {state}")

    def test_it_is_tried_again_after_go_and_go_is_for_one_binary(self):
        self.pass_plan("../`x`;y", "first")
        self.wait_for_binary("untried", "first")
        status = self.agent.until(
            lambda s: any(one["kind"] == "unready" for one in s["concerns"]),
            "it needs the operator",
        )
        self.assertEqual(
            [one["remedy"] for one in status["concerns"] if one["kind"] == "unready"],
            ["stagger upgrade go"],
        )
        self.assertEqual(
            (status["upgrade"]["name"], (self.place / "first").exists()), ("%2E./'x'%3By", False)
        )
        self.assertNotIn("marker", json.dumps(status) + self.agent.log())
        self.assertEqual(self.agent.command("upgrade", "go")[0], 0)
        self.wait_for_binary("ready", "first")
        self.assertEqual((self.place / "first").read_text(), "marker-key\n")
        self.pass_plan("../`x`;y", "second")
        self.assertTrue(self.wait_for_binary("untried", "second")["upgrade"]["asks"])
        self.assertFalse((self.place / "second").exists())

    def test_a_plan_in_turns(self):
        self.pass_plan("v2", "first", "--skip-handler")
        self.assertIn(
            "stagger upgrade go", self.wait_for_binary("untried", "first")["upgrade"]["needs"]
        )
        self.assertFalse((self.place / "first").exists())
        self.assertEqual(self.agent.command("upgrade", "go")[0], 0)
        poll((self.place / "first").exists, "the binary is tried")
