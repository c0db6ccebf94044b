"""`stagger setup` is root, and the node's user is not trusted: what it reads and writes for that
user, and how it confines the service."""

import json
import os
import re
import shlex
import shutil
import subprocess
import unittest
from pathlib import Path

from tests.cli.test_setup import CONF, DROPIN, PASSWD, RULES, Host, describe_container
from tests.support.cli_case import STAGGER

SOURCE = Path(os.environ.get("STAGGER_SOURCE_DIR") or Path(__file__).resolve().parents[2])
HOME = "srv/node"
NODE, OTHER = 1001, 1002  # dcl, kira
SECRET = "marker-secret"
COSMOVISOR = (
    f"[Service]\nUser=dcl\nEnvironment=DAEMON_NAME=noded DAEMON_HOME=/{HOME}\n"
    "ExecStart=/usr/bin/cosmovisor run start\n"
)
PLAIN_UNIT = f"[Service]\nUser=dcl\nExecStart=/usr/bin/noded start --home /{HOME}\n"
WITH_PASSWORD = ("--others", f"https://anna:{SECRET}@rpc.example.net")
needs_root = unittest.skipUnless(os.geteuid() == 0, "files belong to other users")


class Node(Host):
    """A host whose node belongs to the user dcl, and with the package's unit."""

    def setUp(self):
        super().setUp()
        self.add_home(HOME)
        self.put("bin/stagger", "#!/bin/sh\n", 0o755)
        self.put(
            "lib/systemd/system/stagger.service",
            (SOURCE / "node/stagger.service")
            .read_text()
            .replace("=stagger run", "=/bin/stagger run"),
        )

    def add_home(self, path, tree="noded"):
        self.make_home(path, tree=tree)
        for folder in ("", "data", "config"):
            (self.root / path / folder).chmod(0o755)
        self.give(path)

    def give(self, path, uid=NODE):
        """Gives `path` and everything below it to this user, if the test runs as root."""
        if os.geteuid() == 0:
            subprocess.run(["chown", "-hR", f"{uid}:{uid}", self.root / path], check=True)

    def link(self, path, target):
        """Replaces `path` with a symbolic link that belongs to the node's user."""
        (self.root / path).unlink(missing_ok=True)
        (self.root / path).symlink_to(target)
        self.give(path)

    def start(self, words, *variables, uid=NODE, pid=77):
        """Fakes a running process with this command line and environment in the tree's /proc."""
        self.put(f"proc/{pid}/cmdline", "\0".join([*words, ""]))
        self.put(f"proc/{pid}/environ", "\0".join([*variables, ""]))
        self.put(f"proc/{pid}/status", f"Uid:\t{uid}\t{uid}\t{uid}\t{uid}\n")

    def start_cosmovisor(self, *variables, more=(), home=HOME):
        self.start(
            ["cosmovisor", "run", "start", *more],
            "DAEMON_NAME=noded",
            f"DAEMON_HOME=/{home}",
            *variables,
        )

    def run_setup(self, *words):
        return self.run_command(self.words("--yes", *words))

    def dropin(self, name="setup.conf"):
        return (self.root / DROPIN).with_name(name).read_text()

    def written(self):
        """Returns the joined text of all files that setup can have written."""
        return "".join(
            path.read_text(errors="replace")
            for folder in ("etc", HOME)
            for path in (self.root / folder).rglob("*")
            if path.is_file() and not path.is_symlink()
        )

    def allows(self, uid, test, path):
        """Returns whether test(1) with this operator succeeds on `path` for this user."""
        return (
            subprocess.run(
                ["test", test, self.root / path], user=uid, group=uid, extra_groups=[], check=False
            ).returncode
            == 0
        )

    def forget_setup(self):
        for folder in ("etc/stagger", "etc/systemd/system/stagger.service.d", "var/lib/stagger"):
            shutil.rmtree(self.root / folder, ignore_errors=True)


class Values(Node):
    def test_a_variable_adds_no_line(self):
        for value in ("a\nExecStartPre=+/x\n#", "a\rExecStartPre=+/x", "a\x1b[2KExecStartPre"):
            with self.subTest(value):
                self.start_cosmovisor(f"DAEMON_DATA_BACKUP_DIR={value}", f"NODED_WORD={value}")
                notes = " ".join(self.setup_host()["notes"])
                self.assertNotIn("ExecStartPre", self.written())
                self.assertRegex(notes, "DAEMON_DATA_BACKUP_DIR is lost.*NODED_WORD is lost")
                self.forget_setup()

    def test_a_variable_keeps_its_value(self):
        value = "a \"b\" 'c' $d `e` %h \\"
        self.start_cosmovisor(f"NODED_DB_DIR={value}", f"NODED_WORD={value}")
        self.setup_host()
        self.assertIn(
            """Environment="NODED_DB_DIR=a \\"b\\" 'c' $d `e` %%h \\\\"\n""", self.dropin()
        )
        read = subprocess.run(
            ["sh", "-c", self.dropin("setup.env") + 'printf %s "$NODED_WORD"'],
            capture_output=True,
            text=True,
            check=True,
        )
        self.assertEqual(read.stdout, value)

    def test_a_binary_cannot_name_itself_after_the_loader(self):
        self.start(["/usr/bin/ld", "start", "--home", f"/{HOME}"], "LD_PRELOAD=/x.so")
        self.run_setup()
        self.assertNotIn("LD_PRELOAD", self.written())

    def test_a_home_is_one_word(self):
        home = "srv/a b'\"$(id);%h\\"
        self.add_home(home)
        (self.root / home / "keyring-test").mkdir()
        self.unit("node.service", COSMOVISOR)
        self.start_cosmovisor(home=home)
        second = next(
            note
            for note in self.setup_host("--node-home", f"/{HOME}")["notes"]
            if "second node" in note
        )
        self.assertEqual(
            shlex.split(second.split("`")[1]), ["stagger", "setup", "--node-home", f"/{home}"]
        )
        self.forget_setup()
        keys = next(
            note
            for note in self.setup_host("--node-home", f"/{home}", "--chain", "dcl")["notes"]
            if "keyring" in note
        )
        words = shlex.split(keys.split("`")[1])
        self.assertEqual((words[:4], words[-1]), (["sudo", "-u", "dcl", "noded"], f"/{home}"))
        self.assertIn("""ReadWritePaths="-/srv/a b'\\"$(id);%%h\\\\"\n""", self.dropin())

    def test_a_home_with_a_line_break_is_none(self):
        home = "srv/a\nExecStartPre=+x"
        self.add_home(home)
        self.start_cosmovisor(home=home)
        self.assertEqual(self.setup_host()["node"]["home"], f"/{HOME}")
        self.assertNotIn("ExecStartPre", self.written())

    def test_the_terminal_gets_no_control_characters(self):
        self.put(f"{HOME}/config/genesis.json", '{"chain_id": "a\x1b[2J"}')
        self.start_cosmovisor()
        done = self.run_setup()
        self.assertIn("Found: noded", done.out)
        self.assertNotIn("\x1b", done.out + done.err)

    def test_a_supervisor_gets_one_name(self):
        for variable in (
            "RC_SVCNAME=../../srv/node/script",
            "SUPERVISOR_PROCESS_NAME=a -c /srv/node/x.conf",
        ):
            self.start_cosmovisor(variable)
            self.assertEqual(self.setup_host("--dry-run")["runtime"], "process", variable)

    def test_a_users_own_supervisor_is_not_asked_by_root(self):
        self.start_cosmovisor()
        self.put("proc/77/stat", "77 (cosmovisor) S 7 1 1")
        self.start(["runsv"], pid=7)
        self.put("proc/7/stat", "7 (runsv) S 1 1 1")
        (self.root / "proc/7/cwd").symlink_to("/srv/my service")
        self.put("usr/bin/sv", "#!/bin/sh\n", 0o755)
        self.setup_host()
        self.assertIn("start = sv up '/srv/my service'", self.text())
        self.assertIn("\nUser=dcl\n", self.dropin())

    def test_an_escape_in_a_units_name(self):
        self.unit("my\\x2dnode.service", PLAIN_UNIT)
        self.setup_host()
        self.assertEqual(
            json.loads(
                re.search(r'lookup\("unit"\) == (".*")', (self.root / RULES).read_text())[1]
            ),
            "my\\x2dnode.service",
        )


class Secrets(Node):
    def test_variables(self):
        self.put(
            f"{HOME}/start.sh",
            f"#!/bin/sh\nexport NODED_PHRASE={SECRET}\nexec cosmovisor run start\n",
            0o700,
        )
        self.put("etc/environment", f"https_proxy=http://anna:{SECRET}@proxy.example.org\n", 0o600)
        self.unit(
            "node.service",
            COSMOVISOR.replace("/usr/bin/cosmovisor run start", f"/{HOME}/start.sh")
            + f"Environment=GOGC=50 TOKEN={SECRET}\n",
        )
        done = self.run_setup()
        self.assertNotIn(SECRET, done.out + done.err + self.dropin() + self.dropin("proxy.conf"))
        self.assertIn('Environment="GOGC=50"', self.dropin())
        for name, variables in {
            "setup": ["TOKEN", "NODED_PHRASE"],
            "proxy": ["https_proxy"],
        }.items():
            self.assertEqual(
                re.findall(rf"(?m)^(\w+)=.*{SECRET}", self.dropin(f"{name}.env")), variables
            )
            self.assertEqual(
                (self.root / DROPIN).with_name(f"{name}.env").stat().st_mode & 0o777, 0o600
            )
            self.assertIn(
                f"\nEnvironmentFile=/etc/systemd/system/stagger.service.d/{name}.env\n",
                self.dropin(f"{name}.conf"),
            )
        self.assertFalse(self.setup_host()["changed"])

    @needs_root
    def test_the_configuration_stays_roots(self):
        """Also where the agent's user shares a group, and the folder is closed."""
        self.unit("node.service", COSMOVISOR)
        for passwd in (PASSWD, PASSWD.replace(f"{NODE}:{NODE}", f"{NODE}:{OTHER}")):
            self.put("etc/passwd", passwd)
            (self.root / "etc/stagger").mkdir(mode=0o700)
            self.setup_host(*WITH_PASSWORD)
            self.assertEqual(
                [
                    self.allows(NODE, "-r", CONF),
                    self.allows(NODE, "-w", CONF),
                    self.allows(NODE, "-w", "etc/stagger"),
                    self.allows(OTHER, "-r", CONF),
                ],
                [True, False, False, False],
            )
            self.assertEqual((self.root / CONF).stat().st_uid, 0)
            self.assertFalse(self.setup_host()["changed"])
            self.forget_setup()

    @needs_root
    def test_the_previous_configuration(self):
        self.unit("node.service", COSMOVISOR)
        self.put(CONF, f"[chain]\nothers = {WITH_PASSWORD[1]}\n")
        self.setup_host()
        (previous,) = (self.root / "etc/stagger").glob("agent.conf.before-*")
        self.assertFalse(self.allows(OTHER, "-r", previous))


@needs_root
class Links(Node):
    """Root's files are in root/, which the node's user cannot enter."""

    def setUp(self):
        super().setUp()
        self.put(
            "root/file",
            f'#!/bin/sh\nDAEMON_WORD="{SECRET}"\nchain_id = "{SECRET}"\n'
            "exec cosmovisor run start\n",
        )
        self.put("root/genesis", json.dumps({"chain_id": SECRET}))
        self.put("root/toml", f'[rpc]\nladdr = "tcp://{SECRET}:1"\n')
        (self.root / "root").chmod(0o700)
        self.before = self.list_roots_files()

    def list_roots_files(self):
        return {
            path: (about.st_uid, about.st_mode, about.st_mtime_ns)
            for path in (self.root / "root", *(self.root / "root").rglob("*"))
            for about in [path.lstat()]
        }

    def check_setup(self, *words):
        """Runs setup, and asserts that it neither leaks nor changes root's files."""
        done = self.run_setup(*words)
        self.assertIn("Found: ", done.out, done)
        self.assertNotIn(SECRET, done.out + done.err + self.written())
        self.assertEqual(self.list_roots_files(), self.before)
        return done

    def test_the_nodes_settings(self):
        self.unit("node.service", COSMOVISOR + f"EnvironmentFile=/{HOME}/variables\n")
        for path, target in {
            "config/genesis.json": "/root/genesis",
            "config/config.toml": "../../../root/toml",
            "variables": "/root/file",
        }.items():
            self.link(f"{HOME}/{path}", target)
        self.check_setup()

    def test_a_pipe_in_place_of_the_genesis(self):
        (self.root / HOME / "config/genesis.json").unlink()
        os.mkfifo(self.root / HOME / "config/genesis.json")
        self.check_setup()

    def test_a_file_that_the_process_names(self):
        self.start_cosmovisor(more=["--cosmovisor-config", "/root/file"])
        self.check_setup()

    def test_a_file_that_the_users_script_names(self):
        self.put(f"{HOME}/start.sh", "#!/bin/sh\n/root/file\n", 0o755)
        self.give(HOME)
        self.unit(
            "node.service", COSMOVISOR.replace("/usr/bin/cosmovisor run start", f"/{HOME}/start.sh")
        )
        self.check_setup()

    def test_the_binary(self):
        shutil.rmtree(self.root / HOME / "cosmovisor")
        self.link(f"{HOME}/noded", "/root/file")
        self.start([f"/{HOME}/noded", "start", "--home", f"/{HOME}"])
        self.assertIn("the node's binary was not found", self.check_setup().err)

    def test_the_tree(self):
        shutil.rmtree(self.root / HOME / "cosmovisor")
        self.put("usr/bin/noded", "#!/bin/sh\n", 0o755)
        self.link(f"{HOME}/cosmovisor", self.root / "root")
        self.start(["/usr/bin/noded", "start", "--home", f"/{HOME}"])
        self.assertEqual(self.check_setup().status, 1)

    def test_the_agents_folder(self):
        self.unit("node.service", COSMOVISOR)
        self.setup_host("--chain", "dcl")
        self.link("var/lib/stagger/keys", "/root")
        os.link(self.root / "root/file", self.root / "var/lib/stagger/journal")
        self.put("var/lib/stagger/day", "")
        self.give("var/lib/stagger/day")
        self.assertEqual(
            self.check_setup("--import", os.path.abspath("key"), "--user", "kira").status, 1
        )
        self.assertEqual((self.root / "var/lib/stagger/day").stat().st_uid, OTHER)

    def test_what_the_users_configuration_names(self):
        self.unit("node.service", COSMOVISOR)
        self.setup_host("--chain", "dcl")
        text = self.text()
        for usual, named in (
            ("/etc/stagger/passphrase", "/root/file"),
            ("/var/lib/stagger/keys", "/root"),
        ):
            self.put(CONF, text.replace(usual, named), 0o600)
            self.give(CONF)
            self.assertIn(
                "Permission denied", self.check_setup("--import", os.path.abspath("key")).err
            )
        self.check_setup("--hours", "1-2")
        self.assertEqual((self.root / CONF).stat().st_uid, NODE)

    def test_the_unit_that_the_users_configuration_names(self):
        """Root opens no other unit's journal to that user, whether or not it finds the node."""
        units = self.root / "etc/systemd/system"
        self.unit("node.service", PLAIN_UNIT)
        self.unit("mail.service", "[Service]\nExecStart=/usr/bin/maild\n")
        self.setup_host()
        text = self.text().replace("node.service", "mail.service")

        def read_reader_after(*words):
            self.put(CONF, text, 0o600)
            self.give(CONF)
            self.run_setup(*words)
            return "".join(file.read_text() for file in units.glob("stagger-journal@.service"))

        self.assertIn("' node.service", read_reader_after())
        (units / "node.service").unlink()
        self.assertNotIn("mail", read_reader_after())
        shutil.rmtree(self.root / HOME)
        self.assertNotIn("mail", read_reader_after("--node", "http://127.0.0.1:1"))

    def test_an_image_in_a_closed_folder(self):
        self.unit("node.service", COSMOVISOR)
        closed = Path("closed").absolute()
        closed.mkdir(mode=0o700)
        subprocess.run(["cp", "-a", self.root, closed / "image"], check=True)
        self.root = closed / "image"
        said = self.setup_host("--chain", "dcl", "--import", os.path.abspath("key"))
        self.assertEqual((said["chain_id"], said["ready"]), ("test-1", True))


@needs_root
class Users(Node):
    def test_by_hand_the_node_keeps_its_user(self):
        shutil.rmtree(self.root / "etc/systemd")
        self.start_cosmovisor(f"NODED_PHRASE={SECRET}")
        for _ in range(2):
            said = self.setup_host("--chain", "dcl", "--import", os.path.abspath("key"))
            self.assertEqual(
                (said["ready"], said["next"][-1]),
                (True, "runuser -u dcl -- stagger run --config /etc/stagger/agent.conf"),
            )
            self.assertIn("NODED_PHRASE", " ".join(said["notes"]))
        self.assertTrue(self.allows(NODE, "-w", "etc/stagger/agent.agent"))
        self.assertFalse(self.allows(NODE, "-w", CONF))

    def test_sudo_in_front_of_cosmovisor(self):
        variables = "DAEMON_NAME=noded", f"DAEMON_HOME=/{HOME}"
        for sudo, node in ((70, 77), (77, 70)):
            shutil.rmtree(self.root / "proc", ignore_errors=True)
            self.start(
                ["sudo", "-u", "dcl", "cosmovisor", "run", "start"], *variables, uid=0, pid=sudo
            )
            self.start(["noded", "start", "--home", f"/{HOME}"], *variables, pid=node)
            (self.root / f"proc/{node}/fd").mkdir()
            (self.root / f"proc/{node}/fd/3").symlink_to(f"/{HOME}/data/blockstore.db/LOCK")
            self.assertEqual(self.setup_host("--dry-run")["node"]["user"], "dcl")

    def test_another_user_pretends_to_be_the_node(self):
        self.start(["noded", "start", "--home", f"/{HOME}"], uid=OTHER)
        self.assertEqual(self.setup_host("--dry-run")["node"]["user"], "dcl")

    def test_a_users_variables_do_not_steer_root(self):
        self.put(f"{HOME}/variables", "NODED_DB_DIR=/fast\nLD_PRELOAD=/srv/node/x.so\n")
        self.give(HOME)
        self.unit("node.service", COSMOVISOR + f"EnvironmentFile=/{HOME}/variables\n")
        self.assertIn("EnvironmentFile=", " ".join(self.setup_host("--user", "root")["notes"]))
        self.assertNotRegex(self.dropin(), "EnvironmentFile|LD_PRELOAD")
        self.assertIn("NODED_DB_DIR=/fast", self.dropin())
        self.put(DROPIN, f"[Service]\nUser=root\nEnvironmentFile=/{HOME}/variables\n")
        self.assertIn(
            "another user can change its EnvironmentFile=", " ".join(self.setup_host()["notes"])
        )

    def test_the_way_back_is_the_users(self):
        self.unit("node.service", COSMOVISOR)
        self.run_setup()
        self.put(f"{HOME}/stagger.pid", "pid 77 start 1")
        self.put("proc/77/cmdline", f"/usr/bin/noded\0start\0--home\0/{HOME}\0".encode())
        self.give(HOME)
        said = self.succeeds(self.words("--give-back", "--dry-run")).out
        lines = [line for line in said.splitlines() if "stagger.pid" in line]
        self.assertEqual([line.split()[:4] for line in lines], [["runuser", "-u", "dcl", "--"]])


class Confinement(Node):
    def rate(self):
        """Returns the service's exposure level from systemd-analyze, from 0 to 10."""
        if not shutil.which("systemd-analyze"):
            self.skipTest("systemd-analyze is not installed")
        done = subprocess.run(
            [
                "systemd-analyze",
                "security",
                "--offline=true",
                f"--root={self.root}",
                "stagger.service",
            ],
            capture_output=True,
            text=True,
            check=True,
        )
        self.assertNotRegex(done.stderr, r"setup\.conf:\d+")
        return float(re.search(r"exposure level for stagger.service: ([\d.]+)", done.stdout)[1])

    def test_the_rating_of_each_driver(self):
        self.put("etc/group", "docker:x:900:\n")
        self.put("usr/bin/make", "#!/bin/sh\n", 0o755)
        self.unit("node.service", PLAIN_UNIT)
        self.engine(describe_container("db", ["postgres"], 5432))
        everything = ("--pre-stop", "/usr/bin/make", "--upgrade-build", "make install")
        for driver, limit in {"systemd": 4.5, "docker": 4.5, "none": 4.5, "process": 6}.items():
            for more in ((), everything):
                with self.subTest(driver=driver, more=more):
                    self.run_setup("--runtime", driver, "--docker-container", "db", *more)
                    self.assertEqual(self.conf()["runtime.driver"], driver)
                    self.assertLessEqual(self.rate(), limit)
                    self.assertEqual("RestrictNamespaces" in self.dropin(), not more)
                self.forget_setup()

    def test_what_a_node_needs(self):
        self.unit("node.service", COSMOVISOR)
        self.setup_host()
        self.assertNotRegex(
            self.dropin(),
            "MemoryDeny|PrivateTmp|PrivateDevices|ProtectSystem|ProtectHome=[^n]|"
            "SystemCallFilter=[^~]|seccomp|landlock",
        )
        self.assertIn("\nSystemCallErrorNumber=EPERM\n", self.dropin())

    def test_it_follows_user_and_operator(self):
        self.unit("node.service", PLAIN_UNIT)
        self.setup_host()
        self.unit(
            "stagger.service.d/override.conf",
            "[Service]\nPrivateDevices=no\nAmbientCapabilities=CAP_SYS_NICE\n",
        )
        self.setup_host()
        self.assertNotIn("PrivateDevices", self.dropin())
        self.assertIn("\nCapabilityBoundingSet=CAP_SYS_NICE\n", self.dropin())
        self.setup_host("--user", "root")
        self.assertEqual(re.findall(r"(?m)^\w+=.*", self.dropin()), ["User=root"])
        self.setup_host("--user", "stagger")
        self.assertIn("RestrictNamespaces=yes", self.dropin())

    def test_the_old_units(self):
        kept = [
            "ProtectHome=yes",
            "ProtectSystem=strict",
            "PrivateDevices=yes",
            "SystemCallFilter=@system-service",
            "CapabilityBoundingSet=",
            "IPAddressDeny=192.0.2.0/24",
            "InaccessiblePaths=/srv/other",
            "MemoryDenyWriteExecute=yes",
        ]
        lost = ["PrivateTmp=yes", "AppArmorProfile=node", "InaccessiblePaths=/etc/stagger"]
        self.unit("node.service", COSMOVISOR + "\n".join(kept + lost))
        self.assertIn(
            "PrivateTmp= AppArmorProfile= InaccessiblePaths=",
            " ".join(self.setup_host("--dry-run")["notes"]),
        )
        said = self.run_setup().out
        self.assertEqual(re.findall(r"(?m)^  ! (\S+) +lost", said), lost)
        self.assertLessEqual(self.rate(), 3)
        # The unit is gone by the time that the agent gets another user.
        (self.root / "etc/systemd/system/node.service").unlink()
        self.run_setup("--user", "kira")
        lines = self.dropin().splitlines()
        self.assertEqual([line for line in kept + lost if line in lines], kept)
        self.assertIn("ReadWritePaths=-/tmp", lines)
        self.assertNotIn("ProtectHome=no", lines)
        self.assertRegex(
            self.dropin(), "(?ms)^SystemCallFilter=@system-service seccomp landlock_.*^User=kira$"
        )


@needs_root
class Earlier(Node):
    """A host as release 0.2.0 has left it."""

    DROPIN = (
        "# Written by `stagger setup`: the agent starts the node, "
        "with what this had of node.service.\n[Service]\nUser=dcl\n"
        f'Environment="NODED_PHRASE={SECRET} 100%%"\nLimitNOFILE=7777\nProtectHome=no\n'
        f"ReadWritePaths=-/{HOME}\n"
    )

    def setUp(self):
        super().setUp()
        self.unit("node.service", COSMOVISOR + "PrivateDevices=yes\n")
        self.setup_host(*WITH_PASSWORD)
        self.put(DROPIN, self.DROPIN)
        text = self.text()
        (self.root / CONF).unlink()
        self.put(CONF, text, 0o600)
        self.give(CONF)

    def check_config(self):
        """Returns the advice on permissions that `run --check-config` gives with this tree's
        /etc."""
        if subprocess.run(["unshare", "--mount", "true"], check=False).returncode:
            self.skipTest("it takes a mount namespace")
        script = (
            'mount --bind "$0/etc" /etc && exec "$1" run --check-config '
            "--config /etc/stagger/agent.conf"
        )
        done = subprocess.run(
            [
                "unshare",
                "--mount",
                "--propagation",
                "private",
                "sh",
                "-c",
                script,
                self.root,
                STAGGER,
            ],
            capture_output=True,
            text=True,
            check=False,
        )
        return "\n".join(
            line
            for line in done.stderr.splitlines()
            if re.search("tighten|remove the line|amounts to root", line)
        )

    def test_setup_confines_nothing_unasked(self):
        self.setup_host("--hours", "1-2")
        self.assertEqual(self.dropin(), self.DROPIN)
        self.assertEqual((self.root / CONF).stat().st_uid, 0)
        self.assertTrue(self.allows(NODE, "-r", CONF))

    def test_a_users_command_does_not_become_roots(self):
        self.put(
            CONF, self.text() + f"[notify]\ncommand = /{HOME}/cosmovisor/genesis/bin/noded\n", 0o600
        )
        self.assertIn(
            "a user other than root can change",
            " ".join(self.setup_host("--hours", "1-2")["notes"]),
        )
        self.assertEqual((self.root / CONF).stat().st_uid, NODE)

    def test_the_advice_helps(self):
        self.give("etc/stagger")
        advice = self.check_config()
        self.assertRegex(
            advice, "(?s)other than root can change.*variable NODED_PHRASE.*less confined"
        )
        self.assertEqual(set(re.findall("`(.*?)`", advice)), {"sudo stagger setup --tighten"})
        self.setup_host("--tighten")
        self.assertEqual(self.check_config(), "")
        self.assertEqual(
            [
                self.allows(NODE, "-r", CONF),
                self.allows(NODE, "-w", CONF),
                self.allows(NODE, "-w", "etc/stagger"),
            ],
            [True, False, False],
        )
        self.assertRegex(
            self.dropin(), "(?s)LimitNOFILE=7777.*PrivateDevices=yes.*RestrictNamespaces=yes"
        )
        self.assertIn(f'NODED_PHRASE="{SECRET} 100%"', self.dropin("setup.env"))
        self.assertFalse(self.setup_host("--tighten")["changed"])
        self.put(CONF, self.text() + "[upgrade]\nbuild = make install\n", 0o640)
        self.assertIn("no longer fits", self.check_config())

    def test_what_only_the_operator_can_mend(self):
        self.put(DROPIN, self.DROPIN + "ExecStartPre=+/srv/node/x\n")
        self.put(
            "etc/polkit-1/localauthority/50-local.d/50-stagger.pkla",
            "Action=org.freedesktop.systemd1.manage-units;\n",
        )
        self.assertRegex(self.check_config(), "(?s)remove the line ExecStartPre=.*amounts to root")


@needs_root
class NodeUser(Node):
    def test_only_a_unit_that_runs_the_node_itself_as_root_makes_it_root(self):
        as_root = PLAIN_UNIT.replace("User=dcl\n", "")
        for unit, is_root in (
            (PLAIN_UNIT, False),
            (as_root, True),
            (as_root.replace("ExecStart=", "ExecStart=/usr/bin/sudo -u dcl "), False),
        ):
            with self.subTest(unit):
                self.forget_setup()
                self.put("etc/systemd/system/noded.service", unit)
                self.run_setup("--node-home", f"/{HOME}")
                self.assertEqual(
                    bool(re.search(r"(?m)^user *= root", (self.root / CONF).read_text())), is_root
                )

    def test_tightening_leaves_a_users_fragment_readable_for_that_user(self):
        self.put("etc/systemd/system/noded.service", PLAIN_UNIT)
        self.run_setup()
        fragment = "etc/stagger/conf.d/more.conf"
        self.put(fragment, "[process]\nbackups = 3\n", 0o600)
        self.give(fragment)
        self.run_setup("--tighten")
        about = (self.root / fragment).stat()
        self.assertEqual((about.st_uid, about.st_gid, about.st_mode & 0o777), (0, NODE, 0o640))
