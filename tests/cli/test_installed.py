"""Tests that commands use the installed configuration by default, and what they print if no agent
answers.

A copy of the program lies in PREFIX/bin, so that PREFIX/etc/stagger/agent.conf is read and no file
of this machine. The program in its build folder reads neither: the last test shows it, and with it
that no other test depends on /etc/stagger.

    pytest tests/cli/test_installed.py
"""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.runtime import test_runtime_systemd
from tests.support.cli_case import KEY, SECONDS_MAX

STAGGER = os.environ.get("STAGGER", "")
DONE, USAGE, NO_AGENT = 0, 1, 3
GARBAGE = "this is no configuration\n"
NOBODY = 65534
CLEAN = {name: value for name, value in os.environ.items() if not name.startswith("STAGGER_")}
# the real system bus would make the result depend on this machine
NO_BUS = {"DBUS_SYSTEM_BUS_ADDRESS": "unix:path=/nonexistent/bus"}
OFFLINE = (
    "tx pause --offline --chain-id a-1 --account-number 1 --sequence 1 --fee 100ukex "
    "--timeout-height 0 --key-file key"
)


class Installation(unittest.TestCase):
    def setUp(self) -> None:
        place = tempfile.TemporaryDirectory(prefix="stagger-installed-")
        self.addCleanup(place.cleanup)
        self.prefix = Path(place.name)
        self.prefix.chmod(0o755)
        self.config, self.here, self.state = (
            self.prefix / "etc/stagger/agent.conf",
            self.prefix / "here",
            self.prefix / "lib/stagger",
        )
        for folder in (self.prefix / "bin", self.config.parent, self.here, self.state):
            folder.mkdir(parents=True)
        self.state.chmod(0o700)
        shutil.copy(STAGGER, self.prefix / "bin/stagger")
        self.config.write_text(f"[agent]\ndir = {self.state}\n")
        (self.here / "key").write_text(KEY)
        (self.here / "key").chmod(0o600)

    def run_as(self, user: int | None, words: str, **env: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.prefix / "bin/stagger", *words.split()],
            cwd=self.here,
            env={**CLEAN, **NO_BUS, **env},
            check=False,
            capture_output=True,
            text=True,
            timeout=SECONDS_MAX,
            stdin=subprocess.DEVNULL,
            user=user,
        )

    def said(self, status: int, words: str, user: int | None = None, **env: str) -> str:
        """Runs the installed program, asserts its exit status, and returns all its output."""
        done = self.run_as(user, words, **env)
        self.assertEqual(done.returncode, status, done)
        return done.stdout + done.stderr

    def folder(self, words: str = "", **env: str) -> str:
        """Returns agent.dir as `run --print-config` shows it."""
        for line in self.said(DONE, f"run --print-config {words}", **env).splitlines():
            if line.startswith("dir = "):
                return line.split()[2]
        raise AssertionError("no agent.dir")


class WhichFile(Installation):
    def test_it_counts_when_nothing_else_is_said(self) -> None:
        other = self.here / "other.conf"
        other.write_text("[agent]\ndir = other\n")
        self.assertEqual(self.folder(), str(self.state))
        self.assertEqual(self.folder("--config other.conf"), "other")
        self.assertEqual(self.folder(STAGGER_CONFIG="other.conf"), "other")
        self.assertEqual(self.folder(STAGGER_AGENT_EXPECTED="9m"), str(self.state))
        self.assertEqual(self.folder("--dir mine"), "mine")
        self.assertEqual(self.folder(STAGGER_AGENT_DIR="mine"), "mine")
        self.config.unlink()
        self.assertEqual(self.folder(), "./stagger")

    def test_an_example_is_no_configuration(self) -> None:
        """While the installed file is still the example, the defaults apply and `setup` is
        suggested."""
        example = (Path(os.environ["STAGGER_SOURCE_DIR"]) / "node/agent.conf").read_text()
        self.config.write_text(example.replace("/etc/stagger", str(self.config.parent)))
        self.assertEqual(self.folder(), "./stagger")
        self.assertIn("stagger setup`", self.said(NO_AGENT, "status"))
        self.config.write_text(self.config.read_text() + "; mine\n")
        self.assertEqual(self.folder(), "/var/lib/stagger")

    def test_other_agents_of_this_host(self) -> None:
        """Other agents have their configurations next to the installed one, which might still be
        the example."""
        other = self.config.parent / "two.conf"
        other.write_text("[agent]\ndir = other\n")
        self.assertIn(f"`stagger status --config {other}`", self.said(NO_AGENT, "status"))
        self.assertNotIn("also here", self.said(NO_AGENT, f"status --config {other}"))
        example = (Path(os.environ["STAGGER_SOURCE_DIR"]) / "node/agent.conf").read_text()
        self.config.write_text(example.replace("/etc/stagger", str(self.config.parent)))
        self.assertRegex(
            self.said(NO_AGENT, "hold"), f"several agents run on this host.*hold --config {other}`"
        )

    def test_an_agent_in_the_working_folder_comes_first(self) -> None:
        (self.here / "stagger").mkdir()
        self.assertEqual(self.folder(), str(self.state), "an empty folder is no agent")
        (self.here / "stagger/agent.json").touch()
        self.assertEqual(self.folder(), "./stagger")
        (self.state / "agent.json").touch()
        self.here = self.state.parent
        self.assertEqual(self.folder(), str(self.state), "it is the installed agent's own folder")

    def test_who_does_not_need_it_does_not_read_it(self) -> None:
        self.config.write_text(GARBAGE)
        for words in (
            "status",
            "reboot",
            "explain",
            "tx pause",
            "chain status",
            "keys list",
            "notify",
            "run",
            "gossip-key",
        ):
            self.assertIn(f"{self.config}:1: ", self.said(USAGE, words))
        for words in (
            "--version",
            "--help",
            "status --help",
            "sim --validators 4 --quiet",
            "devnet --help",
            OFFLINE,
            "keys list --keys-dir keys",
            "gossip-key --dir mine",
        ):
            self.assertNotIn(str(self.config), self.said(DONE, words))
        for words in (
            "status --dir mine",
            "chain status --node http://127.0.0.1:1",
            "turns --node http://127.0.0.1:1",
            "tx pause --node http://127.0.0.1:1 --key-file key",
            "upgrade status --node http://127.0.0.1:1",
        ):
            self.assertNotIn(str(self.config), self.said(NO_AGENT, words))

    @unittest.skipUnless(os.geteuid() == 0, "only root can be somebody else")
    def test_who_may_not_read_it(self) -> None:
        """For a user who cannot read the configuration, commands that need no agent use the
        defaults."""
        secret = self.config.parent / "conf.d/secret.conf"
        secret.parent.mkdir()
        secret.write_text("[chain]\nnode = http://127.0.0.1:2\n")
        self.here.chmod(0o777)
        for hidden in (self.config, secret):
            hidden.chmod(0o600)
            for words in ("chain status", "turns", "upgrade history", "tx pause --key-file key"):
                (self.here / "key").chmod(0o600)
                os.chown(self.here / "key", NOBODY, NOBODY)
                said = self.said(NO_AGENT, words, user=NOBODY)
                self.assertIn("127.0.0.1:26657", said)
                self.assertIn(
                    f"; `sudo stagger {' '.join(words.split()[: 1 + (words != 'turns')])}` reads "
                    "it",
                    said,
                )
            self.assertIn(
                str(self.here), self.said(DONE, "keys list", user=NOBODY, HOME=str(self.here))
            )
            self.assertIn("`sudo stagger status`", self.said(USAGE, "status", user=NOBODY))
            hidden.chmod(0o644)
        self.assertIn(
            "own user and root: `sudo stagger status`", self.said(NO_AGENT, "status", user=NOBODY)
        )


class Setup(Installation):
    def test_it_writes_the_file_that_the_service_reads(self) -> None:
        """In a tree where that still is the example, as `cmake --install` writes it for this
        prefix."""
        tree = self.prefix / "tree"
        for folder in ("etc/systemd/system", str(self.config.parent)[1:]):
            (tree / folder).mkdir(parents=True)
        example = (Path(os.environ["STAGGER_SOURCE_DIR"]) / "node/agent.conf").read_text()
        written = tree / str(self.config)[1:]
        written.write_text(example.replace("/etc/stagger", str(self.config.parent)))
        said = json.loads(
            self.said(
                DONE,
                f"setup --root {tree} --json --dry-run --node http://127.0.0.1:1 --runtime none",
            )
        )
        self.assertEqual(said["config"], str(self.config))
        self.assertEqual(
            [line for line in said["differences"] if line.startswith("-")],
            [],
            "an example is no answer",
        )


@unittest.skipUnless(os.geteuid() == 0, "only root can be somebody else")
class Root(Installation):
    """Files that root creates in the agent's folder must belong to the agent's user."""

    def setUp(self) -> None:
        super().setUp()
        os.chown(self.state, NOBODY, NOBODY)

    def test_the_agent_is_not_run_as_root(self) -> None:
        said = self.said(USAGE, "run --key-file key")
        self.assertIn("systemctl start stagger", said)
        self.assertRegex(said, r"`runuser -u \S+ -- stagger run`")
        self.assertEqual(list(self.state.iterdir()), [])
        self.assertIn("-- stagger run`", self.said(NO_AGENT, "status"))

    def test_its_configuration_is_looked_at_as_its_user(self) -> None:
        (self.here / "key").chmod(0o600)
        self.config.write_text(
            f"[agent]\ndir = {self.state}\n[account]\nkey_file = {self.here}/key\n"
        )
        said = self.said(USAGE, "run --check-config")
        self.assertRegex(said, "checked as the user \\S+, who owns agent.dir")
        self.assertRegex(said, "account.key_file: .*Permission denied")
        os.chown(self.here / "key", NOBODY, NOBODY)
        self.assertIn("ok\n", self.said(DONE, "run --check-config"))

    def test_what_is_made_for_it_is_its_own(self) -> None:
        self.config.write_text(
            f"[agent]\ndir = {self.state}\n[account]\nkeys_dir = {self.state}/keys\n"
        )
        (self.here / "passphrase").write_text("Tr0ub4dor and three more")
        (self.here / "passphrase").chmod(0o600)
        self.said(DONE, "gossip-key")
        self.said(DONE, "keys import validator --file key --passphrase-file passphrase")
        made = [self.state / name for name in ("gossip.key", "keys", "keys/validator.key")]
        self.assertEqual([path.stat().st_uid for path in made], [NOBODY] * 3)


@unittest.skipUnless(
    shutil.which("dbus-daemon") and test_runtime_systemd.STANDIN, "there is no dbus-daemon"
)
class Service(Installation):
    """Without an answer from the agent, commands report the state of its systemd service."""

    def setUp(self) -> None:
        super().setUp()
        self.bus = test_runtime_systemd.Bus(str(self.prefix))
        self.bus.start()
        self.addCleanup(self.bus.stop)

    def expect(self, state: str, *parts: str, words: str = "status") -> None:
        """Sets the service's state in the mock systemd, and checks that the command's output has
        all `parts`."""
        self.bus.tell(f"state {state}")
        said = self.said(NO_AGENT, words, DBUS_SYSTEM_BUS_ADDRESS=self.bus.address)
        for part in parts:
            self.assertIn(part, said)

    def test_what_is_so(self) -> None:
        self.bus.tell(f"exec --config={self.config}")
        self.expect(
            "inactive dead success",
            "the service stagger is not running",
            "systemctl start stagger`",
        )
        self.expect("failed failed exit-code", "keeps exiting", "journalctl -u stagger")
        self.expect("activating auto-restart exit-code", "keeps exiting", "journalctl -u stagger")
        self.expect(
            "active running success",
            f"no agent is running at {self.state}/control",
            "systemctl restart stagger`",
        )
        self.expect(
            "inactive dead success",
            "no agent is running at mine/control: start it with `stagger run`",
            words="status --dir mine",
        )
        self.bus.tell("exec --config=/srv/agent.conf")
        self.expect(
            "active running success",
            "stagger pause --config /srv/agent.conf`",
            words="pause --reason disk",
        )
        self.config.unlink()
        self.expect("active running success", "stagger status --config /srv/agent.conf`")
        (self.here / "stagger").mkdir()
        (self.here / "stagger/agent.json").touch()
        self.expect(
            "active running success",
            "no agent is running at ./stagger/control: start it with `stagger run`",
        )
        shutil.rmtree(self.here / "stagger")
        self.bus.tell("load not-found")
        self.expect(
            "inactive dead success",
            "no agent is running at ./stagger/control, and no configuration is known: on a new "
            "host, begin with `stagger setup`",
        )


class NotInstalled(unittest.TestCase):
    def test_a_program_in_its_build_folder_reads_no_installed_file(self) -> None:
        """Here /etc/stagger/agent.conf is garbage, for the processes of this test alone."""
        script = """cp -a /etc "$1/etc" 2> "$1/ignored" || true
            mkdir -p "$1/etc/stagger" && echo garbage > "$1/etc/stagger/agent.conf" && mount --bind "$1/etc" /etc || exit 77
            cd "$1" && for words in status 'keys list' 'run --print-config' 'chain status' 'tx pause' notify; do "$2" $words; done; true"""
        root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
        with tempfile.TemporaryDirectory(prefix="stagger-installed-") as place:
            done = subprocess.run(
                [
                    "unshare",
                    *root,
                    "--mount",
                    "--propagation",
                    "private",
                    "sh",
                    "-c",
                    script,
                    "sh",
                    place,
                    STAGGER,
                ],
                env=CLEAN,
                check=False,
                capture_output=True,
                text=True,
                timeout=SECONDS_MAX,
            )
        if done.returncode == 77 or "unshare" in done.stderr:
            self.skipTest("no mounts of one's own: " + done.stderr)
        self.assertIn("[agent]", done.stdout)
        self.assertIn("no agent is running at ./stagger/control", done.stderr)
        self.assertNotIn("agent.conf", done.stdout + done.stderr)
