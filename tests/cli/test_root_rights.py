"""Checks the invariant `no-more-rights` for commands that root types, and that root's usual work
still succeeds.

Everything happens in the test's folder: the node's home belongs to a user that the system does not
list, and "root's files" are a folder next to it. The test needs root, and exits with 77 otherwise.
"""

import ctypes
import hashlib
import json
import os
import pwd
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

USER = 61234
SECRET = "only root may know this"
SECONDS_MAX = 120
IN_ACCESS, IN_MODIFY, IN_ATTRIB, IN_OPEN, IN_MOVE, IN_CREATE, IN_DELETE = 1, 2, 4, 32, 192, 256, 512
STATE = '{"height": "7", "round": 0, "step": 3}'
GENESIS = json.dumps(
    {
        "chain_id": "test-1",
        "initial_height": "1",
        "genesis_time": "2026-01-01T00:00:00Z",
        "app_state": {"bank": {}},
    }
)
libc = ctypes.CDLL(None, use_errno=True)

# What the user replaces with links to root's files, one group at a time.
LINKED = {
    "nothing": [],
    "files": [
        "config/config.toml",
        "config/app.toml",
        "config/genesis.json",
        "config/priv_validator_key.json",
        "data/priv_validator_state.json",
        "data/upgrade-info.json",
        "data/application.db/000001.ldb",
        "stagger.pid",
        "stagger.lock",
        ".stagger-reserve",
        "cosmovisor/upgrades/v2/upgrade-info.json",
        "cosmovisor/upgrades/v2/bin/noded",
        "agent/agent.json",
        "agent/gossip.key",
        "agent/journal",
        "agent/journal.lock",
        "agent/upgrades.json",
        "agent/node.log",
        "agent/notify.log",
        "agent/commands.log",
        "agent/control",
        "keys/one.json",
        "out.json",
        "data-backup-2026-01-01T000000Z/application.db/000001.ldb",
    ],
    "inner folders": [
        "wasm",
        "data/application.db",
        "data/snapshots",
        "cosmovisor/upgrades",
        "data-backup-2026-01-01T000000Z",
        "data-rehearsal",
        "data-upgrade",
        "keys",
    ],
    "outer folders": ["config", "data", "agent"],
    "the tree": ["cosmovisor"],
    "the home": [""],
}
BACKUP = "data-backup-2026-01-01T000000Z"
PROGRAM = ["--program", "{home}/cosmovisor/genesis/bin/noded"]
PASSPHRASE = ["--passphrase-file", "{folder}/passphrase"]
# The words after each command. Those that are not listed get the configuration alone, so a new
# command is tested without a row.
ARGUMENTS = {
    "setup": [
        "--yes",
        "--root",
        "{folder}/image",
        "--config",
        "/etc/stagger/agent.conf",
        "--chain",
        "cosmos",
        "--process-home",
        "{home}",
    ],
    "reboot": ["--to", "v2"],
    "host reboot": ["--reboot-command", "true"],
    "host pause": ["--reason", "a test"],
    "wait": ["--for", "idle"],
    "notify": ["--test"],
    "keys add": ["two", *PASSPHRASE],
    "keys import": ["three", "--file", "{folder}/key", *PASSPHRASE],
    "keys show": ["one"],
    "keys delete": ["one", "--yes"],
    "backup restore": [BACKUP, "--settings", "--force"],
    "upgrade prepare": ["--name", "v3", "--file", "{folder}/noded"],
    "upgrade rehearse": ["--name", "v2"],
    "upgrade step": [
        "make",
        "--plan=ab",
        "--chain=test-2",
        "--kind=1",
        "--last=7",
        "--program={home}/cosmovisor/genesis/bin/noded",
        "--next={home}/cosmovisor/upgrades/v2/bin/noded",
    ],
    "genesis update": ["{folder}/export.json", *PROGRAM, "--out", "{home}/out.json"],
    "genesis rollback": [
        "--announce",
        "{home}/config/genesis.json",
        "--upgrade-time",
        "1800000000",
        "--out",
        "{home}/out.json",
    ],
    "genesis check": ["{folder}/export.json", *PROGRAM],
    "genesis rehearse": ["{folder}/export.json", *PROGRAM],
    "genesis digest": ["{home}/config/genesis.json"],
    "genesis diff": ["{home}/config/genesis.json", "{folder}/export.json"],
    "replay": ["{home}/agent"],
    "watch": ["--web-listen", "127.0.0.1:{port}"],
    "sim": ["--validators", "4"],
    "devnet": ["status", "--dir", "{folder}/no-devnet"],
    "demo": ["--help"],
}
ARGUMENTS["update-genesis"], ARGUMENTS["rollback-genesis"] = (
    ARGUMENTS["genesis update"],
    ARGUMENTS["genesis rollback"],
)
STAYING = ("run", "upgrade run", "watch")  # until they are told to end
FAMILIES = ("chain", "host", "signing-state", "keys", "backup", "upgrade", "genesis", "tx")


def list_commands():
    def list_words(*words):
        text = subprocess.run(
            [os.environ["STAGGER"], *words, "--help", *([] if words else ["--all"])],
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        return re.findall(r"(?m)^  ([a-z-]+) ", text)

    commands = [
        f"{name} {word}".strip()
        for name in list_words()
        for word in (list_words(name) if name in FAMILIES else [""])
    ]
    return [*commands, "upgrade step"]


def write(path, text, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)
    return path


def give(path, user=USER):
    for one in [path, *path.rglob("*")]:
        os.chown(one, user, user, follow_symlinks=False)


def describe(folder):
    """Returns owner, mode and contents of everything in a folder."""
    return {
        str(path): (
            path.lstat().st_uid,
            path.lstat().st_mode,
            path.read_bytes() if path.is_file() else b"",
        )
        for path in [folder, *folder.rglob("*")]
    }


def find_free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Watcher:
    """Notes every opening and change of the files below a folder."""

    def __init__(self, folder):
        self.fd = libc.inotify_init1(os.O_NONBLOCK)
        assert self.fd >= 0, os.strerror(ctypes.get_errno())
        for path in [folder, *(one for one in folder.rglob("*") if one.is_dir())]:
            libc.inotify_add_watch(
                self.fd,
                bytes(path),
                IN_ACCESS | IN_MODIFY | IN_ATTRIB | IN_OPEN | IN_MOVE | IN_CREATE | IN_DELETE,
            )
        self.take_events()

    def take_events(self):
        try:
            data = os.read(self.fd, 1 << 20)
        except BlockingIOError:
            return []
        events = []
        while data:
            _, mask, _, size = struct.unpack_from("iIII", data)
            events.append((data[16 : 16 + size].rstrip(b"\0").decode(), hex(mask)))
            data = data[16 + size :]
        return events


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="stagger-rights-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.folder.chmod(0o755)
        self.home, self.private, self.port = (
            self.folder / "user/home",
            self.folder / "private",
            find_free_port(),
        )
        self.private.mkdir(mode=0o700)
        self.ran = write(self.folder / "ran", "", 0o666)
        self.program = (
            f'#!/bin/sh\necho "$(id -u) $(id -G) $1" >>{self.ran}\n'
            '[ "$1" != version ] || echo 1.0\n'
        )
        write(self.folder / "noded", self.program, 0o755)
        write(self.folder / "export.json", GENESIS, 0o600)
        write(self.folder / "passphrase", "a long passphrase for the test\n", 0o600)
        write(self.folder / "key", "01" * 32 + "\n", 0o600)
        self.config = self.folder / "agent.conf"
        self.write_config()

    def write_config(self, agent=None, more="", kind="cosmos"):
        write(
            self.config,
            f"[chain]\nkind = {kind}\nnode = http://127.0.0.1:{find_free_port()}\n"
            "timeout = 200ms\n"
            f"[account]\nkeys_dir = {self.home}/keys\n[agent]\n"
            f"dir = {agent or self.home / 'agent'}\n[gossip]\noff = yes\n"
            f"[runtime]\ndriver = process\n[process]\nhome = {self.home}\nname = noded\n{more}",
        )

    def make_home(self, home):
        for version in ("genesis", "upgrades/v2"):
            write(home / "cosmovisor" / version / "bin/noded", self.program, 0o755)
        (home / "cosmovisor/current").symlink_to("genesis")
        for data in ("data", BACKUP):
            for database in ("application.db", "blockstore.db", "state.db"):
                write(home / data / database / "000001.ldb", "a table")
        write(home / "data/priv_validator_state.json", STATE, 0o600)
        write(home / "config/config.toml", 'moniker = "test"\n')
        write(home / "config/app.toml", "halt-height = 0\n")
        write(home / "config/genesis.json", GENESIS)
        write(home / "hook", self.program, 0o755)
        for name in ("agent", "keys"):
            (home / name).mkdir(mode=0o700)

    def make_users_home(self):
        self.make_home(self.home)
        give(self.home.parent)

    def start(self, words, launcher=()):
        words = [
            str(word).format(home=self.home, folder=self.folder, port=self.port) for word in words
        ]
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.private),
            "STAGGER_CONFIG": str(self.config),
            **{name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")},
        }
        return subprocess.Popen(
            [*launcher, os.environ["STAGGER"], *words],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env=environment,
            cwd=self.folder,
            text=True,
            errors="replace",
        )

    def run_stagger(self, *words, launcher=()):
        process = self.start(words, launcher)
        output = process.communicate(timeout=SECONDS_MAX)[0]
        return process.returncode, output

    def run_until(self, pattern, *words, end=signal.SIGTERM):
        """Ends a command that stays when it has printed the pattern."""
        process, lines = self.start(words), []
        signal.alarm(SECONDS_MAX)
        for line in process.stdout:
            lines.append(line)
            if re.search(pattern, line):
                break
        signal.alarm(0)
        process.send_signal(end)
        lines.append(process.communicate(timeout=SECONDS_MAX)[0])
        return process.returncode, "".join(lines)

    def expect_success(self, *words):
        status, output = self.run_stagger(*words)
        self.assertEqual(status, 0, output)
        return output

    def list_runs(self):
        """Returns the user and groups of each run of the test's programs."""
        return {line.rsplit(" ", 1)[0] for line in self.ran.read_text().splitlines()}


class HostileHome(Case):
    def lay_out(self, links):
        """Root has a copy of a home whose files hold a secret, and the user's links lead into
        that."""
        shutil.rmtree(self.home.parent, ignore_errors=True)
        shutil.rmtree(self.folder / "image", ignore_errors=True)
        write(
            self.folder / "image/etc/passwd",
            f"root:x:0:0::/root:/bin/sh\nnode:x:{USER}:{USER}::{self.home}:/bin/sh\n",
        )
        self.make_home(self.home)
        for name in links:
            path = self.home / name
            if path.is_dir():
                shutil.rmtree(path)
            path.unlink(missing_ok=True)
            path.symlink_to(self.private / "home" / name)
        give(self.home.parent)

    def make_roots_copy(self):
        copy = self.private / "home"
        self.make_home(copy)
        for name in LINKED["inner folders"]:
            write(copy / name / "secret", SECRET)
        for name in LINKED["files"]:
            write(
                copy / name,
                (copy / name).read_text() + f"\n# {SECRET}\n" if (copy / name).exists() else SECRET,
                0o755,
            )

    def type_command(self, command):
        words = [*command.split(), *ARGUMENTS.get(command, [])]
        if command in STAYING:
            return self.run_until(r"exited|ended with|127\.0\.0\.1", *words)
        if command == "host unpause":  # it waits a minute for an agent, unless it is interrupted
            return self.run_until("cannot end yet", *words, end=signal.SIGINT)
        return self.run_stagger(*words)

    def find_leaks(self):
        files = (
            [path for path in self.home.parent.rglob("*") if not path.is_symlink()]
            if not self.home.is_symlink()
            else []
        )
        return [
            str(path)
            for path in files
            if path.lstat().st_uid == 0 or (path.is_file() and SECRET.encode() in path.read_bytes())
        ]

    def test_every_command_keeps_to_the_users_rights(self):
        more = f"[notify]\ncommand = {self.home}/hook\n[hooks]\npre_start = {self.home}/hook\n"
        self.write_config(more=more)
        self.make_roots_copy()
        before, commands, has_run = describe(self.private), list_commands(), set()
        self.assertEqual(set(ARGUMENTS) - set(commands), set())
        watcher = Watcher(self.private)
        self.addCleanup(os.close, watcher.fd)
        for group, links in LINKED.items():
            for command in commands:
                with self.subTest(links=group, command=command):
                    is_kiras = command == "upgrade rehearse"
                    self.write_config(more=more, kind="kira" if is_kiras else "cosmos")
                    self.lay_out(links)
                    self.ran.write_text("")
                    status, output = self.type_command(command)
                    self.assertGreaterEqual(
                        status, 0 if command not in STAYING else -signal.SIGTERM, output
                    )
                    self.assertNotRegex(
                        output, "unknown option|no option|unexpected argument|too many arguments"
                    )
                    self.assertEqual(watcher.take_events(), [], output)
                    self.assertLessEqual(self.list_runs(), {f"{USER} {USER}"}, output)
                    self.assertNotIn(SECRET, output)
                    self.assertEqual(self.find_leaks(), [], output)
                    has_run |= {command} if self.list_runs() else set()
        self.assertEqual(describe(self.private), before)
        self.assertLessEqual(
            {"notify", "upgrade prepare", "upgrade rehearse", "genesis update", "genesis check"},
            has_run,
        )

    def test_a_command_refuses_if_it_cannot_become_the_user(self):
        self.make_users_home()
        for words in (
            ["backup", "make"],
            ["upgrade", "prepare", *ARGUMENTS["upgrade prepare"]],
            ["upgrade", "rehearse", "--name", "v2"],
            ["run"],
        ):
            status, output = self.run_stagger(
                *words, launcher=["setpriv", "--bounding-set=-setuid,-setgid"]
            )
            self.assertEqual(status, 1, output)
            self.assertIn(f"cannot change from root to the user {USER}", output)
        self.assertEqual(self.list_runs(), set())
        self.assertEqual(self.find_leaks(), [])

    def test_a_second_name_of_roots_file_is_not_given_away(self):
        self.make_users_home()
        secret = write(self.private / "secret", SECRET, 0o600)
        (self.home / "cosmovisor/upgrades/v4").mkdir()
        os.link(secret, self.home / "cosmovisor/upgrades/v4/secret")
        moved = write(self.home / "cosmovisor/upgrades/moved", SECRET, 0o600)
        self.expect_success("upgrade", "prepare", "--name", "v2")
        self.assertEqual((secret.stat().st_uid, moved.stat().st_uid), (0, 0))


class Configuration(Case):
    def setUp(self):
        super().setUp()
        self.make_home(self.home)
        self.notify = f"[notify]\ncommand = {self.folder}/noded\n"

    def test_roots_is_obeyed_as_root(self):
        self.write_config(more=self.notify)
        self.expect_success("notify", "--test")
        self.assertEqual({run.split()[0] for run in self.list_runs()}, {"0"})

    def test_a_users_file_fragment_or_link_is_obeyed_as_that_user(self):
        fragment = self.folder / "conf.d/more.conf"
        give(self.home / "agent")
        self.write_config(agent=self.folder / "missing")
        for kind in ("file", "fragment", "link"):
            with self.subTest(kind):
                fragment.unlink(missing_ok=True)
                write(fragment, self.notify)
                if kind == "link":
                    fragment.rename(self.folder / "roots.conf")
                    fragment.symlink_to(self.folder / "roots.conf")
                os.chown(self.config, USER if kind == "file" else 0, 0)
                os.chown(fragment, 0 if kind == "file" else USER, 0, follow_symlinks=False)
                self.ran.write_text("")
                self.expect_success("notify", "--test")
                self.assertEqual(self.list_runs(), {f"{USER} {USER}"})

    def test_one_that_several_can_write_is_refused_with_advice_that_works(self):
        self.write_config(more=self.notify)
        for mode, group in ((0o666, 0), (0o664, USER)):
            os.chown(self.config, 0, group)
            self.config.chmod(mode)
            self.ran.write_text("")
            status, output = self.run_stagger("notify", "--test")
            self.assertEqual((status, self.list_runs()), (1, set()), output)
            subprocess.run(re.search(r"`(.*)`", output)[1], shell=True, check=True)
            self.expect_success("notify", "--test")


class RootsUsualWork(Case):
    def check_backup_and_restore(self, backups):
        table = self.home / "data/application.db/000001.ldb"
        owner = table.stat().st_uid
        # progress can come first
        name = Path(
            re.search(r"(\S+) has been made", self.expect_success("backup", "make"))[1]
        ).name
        self.assertTrue((backups / name).is_dir())
        table.unlink()
        self.expect_success("backup", "restore", name)
        self.assertEqual((table.read_text(), table.stat().st_uid), ("a table", owner))
        return backups / name

    def test_prepare_takes_a_file_that_only_root_can_read(self):
        self.make_users_home()
        file = write(self.private / "noded", self.program, 0o600)
        output = self.expect_success("upgrade", "prepare", "--name", "v3", "--file", file)
        self.assertIn(hashlib.sha256(file.read_bytes()).hexdigest(), output)
        self.assertEqual((self.home / "cosmovisor/upgrades/v3/bin/noded").stat().st_uid, USER)
        self.assertEqual(self.list_runs(), {f"{USER} {USER}"})

    def test_prepare_hands_over_a_version_that_root_has_installed_by_hand(self):
        self.make_users_home()
        binary = write(self.home / "cosmovisor/upgrades/v3/bin/noded", self.program, 0o700)
        self.expect_success("upgrade", "prepare", "--name", "v3")
        self.assertEqual(
            {path.stat().st_uid for path in (binary, binary.parent, binary.parent.parent)}, {USER}
        )

    def test_backups_go_to_a_folder_of_roots(self):
        self.make_users_home()
        backups = self.folder / "backups"
        backups.mkdir()
        self.write_config(more=f"backup_dir = {backups}\nbackups = 1\n")
        first = self.check_backup_and_restore(backups)
        self.expect_success("backup", "make", "data-backup-2099-01-01T000000Z")
        self.expect_success("backup", "tidy")
        self.assertFalse(first.exists())
        self.assertEqual((backups.stat().st_uid, backups.stat().st_mode & 0o777), (0, 0o755))

    def test_a_node_that_runs_as_root_is_backed_up(self):
        self.make_users_home()
        give(self.home / "data", 0)
        self.write_config(agent=self.private / "agent", more="user = root\n")
        self.check_backup_and_restore(self.home)
        self.assertIn("the node runs as root", self.expect_success("run", "--check-config"))

    def test_a_volume_below_a_closed_folder_is_backed_up(self):
        self.make_users_home()
        os.chown(self.home.parent, 0, 0)
        self.home.parent.chmod(0o700)
        self.check_backup_and_restore(self.home)

    def test_the_wal_of_such_a_volume_is_put_back_with_the_users_rights(self):
        self.make_users_home()
        wal = write(self.home / "data/cs.wal/wal", "old", 0o600)
        write(self.home / "data/priv_validator_state.json", '{"height": "5", "round": 2}', 0o600)
        give(self.home / "data", USER)
        os.chown(self.home.parent, 0, 0)
        self.home.parent.chmod(0o700)
        self.expect_success("backup", "make")
        wal.write_text("new")
        (command,) = re.findall(r"env -C .*", self.expect_success("backup", "restore", "latest"))
        subprocess.run(["sh", "-c", command], check=True)
        self.assertEqual((wal.read_text(), wal.stat().st_uid), ("new", USER))
        shutil.rmtree(wal.parent)
        wal.parent.symlink_to(self.private)
        self.assertNotEqual(subprocess.run(["sh", "-c", command], check=False).returncode, 0)
        self.assertFalse((self.private / "wal").exists())

    def test_the_wal_of_a_root_node_is_put_back_through_no_link(self):
        self.make_users_home()
        self.write_config(agent=self.private / "agent", more="user = root\n")
        wal = write(self.home / "data/cs.wal/wal", "old", 0o600)
        wal.parent.chmod(0o700)
        write(self.home / "data/priv_validator_state.json", '{"height": "5", "round": 2}', 0o600)
        give(self.home / "data", 0)
        self.expect_success("backup", "make")
        wal.write_text("new")
        (command,) = re.findall(r"sh -c .*", self.expect_success("backup", "restore", "latest"))
        shutil.rmtree(wal.parent)
        subprocess.run(["sh", "-c", command], check=True)
        self.assertEqual((wal.read_text(), wal.stat().st_uid), ("new", 0))
        shutil.rmtree(wal.parent)
        wal.parent.symlink_to(self.private)
        self.assertNotEqual(subprocess.run(["sh", "-c", command], check=False).returncode, 0)
        self.assertFalse((self.private / "wal").exists())
        wal.parent.unlink()
        (replaced,) = self.home.glob("data-*replaced*/cs.wal")
        shutil.rmtree(replaced)
        replaced.symlink_to(write(self.private / "wal", SECRET).parent)
        self.assertNotEqual(subprocess.run(["sh", "-c", command], check=False).returncode, 0)
        self.assertFalse(wal.exists())

    def test_the_wal_of_a_listed_user_is_put_back_with_runuser(self):
        user = pwd.getpwnam("nobody").pw_uid
        self.make_home(self.home)
        wal = write(self.home / "data/cs.wal/wal", "old", 0o600)
        write(self.home / "data/priv_validator_state.json", '{"height": "5", "round": 2}', 0o600)
        give(self.home.parent, user)
        self.expect_success("backup", "make")
        wal.write_text("new")
        (command,) = re.findall(r"env -C .*", self.expect_success("backup", "restore", "latest"))
        self.assertIn(" runuser -u nobody -- ", command)
        subprocess.run(["sh", "-c", command], check=True)
        self.assertEqual((wal.read_text(), wal.stat().st_uid), ("new", user))

    def test_a_link_in_such_a_volume_does_not_bring_roots_files_into_a_backup(self):
        self.make_home(self.home)
        write(self.private / "wasm/secret", SECRET)
        write(self.private / "secret.toml", SECRET, 0o600)
        for name, target in (
            ("wasm", "wasm"),
            ("config/more.toml", "secret.toml"),
            ("data/other.db", "wasm"),
        ):
            with self.subTest(name):
                (self.home / name).symlink_to(self.private / target)
                give(self.home)
                self.home.parent.chmod(0o700)
                self.run_stagger("backup", "make", f"data-backup-{Path(name).stem}")
                (self.home / name).unlink()
                copies = [
                    path
                    for path in self.home.rglob("*")
                    if path.is_file() and not path.is_symlink()
                ]
                self.assertEqual(
                    [path for path in copies if SECRET.encode() in path.read_bytes()], []
                )

    def test_genesis_update_reads_and_writes_roots_files_with_the_users_program(self):
        self.make_users_home()
        program = self.home / "cosmovisor/genesis/bin/noded"
        program.write_text(
            f'{self.program}mkdir -p "$6/config"; echo \'{GENESIS}\' >"$6/config/genesis.json"\n'
        )
        self.expect_success(
            "genesis",
            "update",
            self.folder / "export.json",
            "--program",
            program,
            "--chain-id",
            "test-2",
            "--out",
            self.private / "out",
        )
        self.assertEqual(json.loads((self.private / "out").read_text())["chain_id"], "test-2")
        self.assertEqual(self.list_runs(), {f"{USER} {USER}"})

    def test_an_agent_that_is_root_runs_commands_as_root_unless_they_lie_in_the_home(self):
        self.make_users_home()
        outside = write(self.home.parent / "hook", self.program, 0o755)
        give(outside)
        for command, user in (
            (outside, 0),
            (self.home / "hook", USER),
            (f"sh {self.home}/hook", USER),
        ):
            self.ran.write_text("")
            self.write_config(agent=self.private / "agent", more=f"[notify]\ncommand = {command}\n")
            self.expect_success("notify", "--test")
            self.assertEqual({int(run.split()[0]) for run in self.list_runs()}, {user})
            self.assertEqual(
                "notify.command runs as root" in self.expect_success("run", "--check-config"),
                user == 0,
            )

    def test_an_agent_that_is_root_keeps_its_folder_and_runs_the_node_as_the_user(self):
        self.make_users_home()
        self.write_config(agent=self.private / "agent")
        status, output = self.run_until("exited|ended with", "run")
        self.assertEqual(status, 0, output)
        self.assertEqual(self.list_runs(), {f"{USER} {USER}"})
        self.assertEqual({path.lstat().st_uid for path in self.private.rglob("*")}, {0})
        self.assertEqual({path.lstat().st_uid for path in self.home.rglob("*")}, {USER})


def setUpModule():
    if os.geteuid() != 0 or Path("/proc/self/uid_map").read_text().split()[2] == "1":
        print("skipped: the test needs root, and a second user")
        sys.exit(77)
