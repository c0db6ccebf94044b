"""Installs and purges this build's Debian package in a scratch copy of this machine."""

import re
import shutil
import subprocess
import unittest
from pathlib import Path

from tests.package.scratch import SOURCE, Scratch, packages, skip

KEY = "0102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f20"
# What dpkg and the user database keep for themselves.
KEPT = (
    "/var/lib/dpkg",
    "/var/lib/man-db",
    "/var/cache",
    "/var/log",
    "/etc/passwd",
    "/etc/group",
    "/etc/shadow",
    "/etc/gshadow",
    "/etc/subuid",
    "/etc/subgid",
    "/etc/.pwd.lock",
    "/tmp",
    "/usr/share/info",
    "/usr/share/mime",
)


def list_leftover_files(root):
    """Returns the files that differ from this machine's, except those in KEPT."""
    return sorted(
        path for path, kind in root.changed().items() if kind != "d" and not path.startswith(KEPT)
    )


class Debian(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.deb, _ = packages()

    def test_its_name_and_lintian(self):
        self.assertRegex(self.deb.name, r"^stagger_\d+\.\d+\.\d+_[a-z0-9]+\.deb$")
        if not shutil.which("lintian"):
            self.skipTest("lintian is not installed")
        done = subprocess.run(
            ["lintian", "--allow-root", "--fail-on", "error", self.deb],
            stdout=subprocess.PIPE,
            text=True,
            stderr=subprocess.STDOUT,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_installed_and_purged(self):
        with Scratch() as root:
            root.run("dpkg", "-i", self.deb)
            self.assertIn(
                "stagger", root.run("runuser", "-u", "nobody", "--", "stagger", "--version")
            )
            self.assertEqual(root.run("stat", "-c", "%U %a", "/var/lib/stagger"), "stagger 700\n")
            self.assertEqual(
                root.run("cat", "/etc/stagger/agent.conf"), (SOURCE / "node/agent.conf").read_text()
            )
            root.run("dpkg", "-i", self.deb)  # over itself, as an update
            root.run("dpkg", "-P", "stagger")
            self.assertEqual(list_leftover_files(root), [])
            root.run("id", "stagger", status=1)

    def test_what_an_agent_wrote_goes(self):
        """A purge removes every file of agent.dir that FILES.md lists, unless a bar is up."""
        table = (SOURCE / "coord/FILES.md").read_text()
        names = [
            name.replace("*", "1")
            for row in re.findall(r"^\|(`.*?)\|", table, re.MULTILINE)
            for name in re.findall(r"`(.+?)`", row)
        ]
        self.assertIn("upgrades.json", names)
        names.remove("stays-down")
        names.append(".draft-967b1820e9e01e27")  # which a power cut leaves
        with Scratch() as root:
            root.run("dpkg", "-i", self.deb)
            folders = [name for name in names if name.endswith("/")]
            files = [name + "app.toml" if name in folders else name for name in names]
            root.run(
                "sh", "-ec", 'cd /var/lib/stagger; runuser -u stagger -- mkdir "$@"', "sh", *folders
            )
            root.run(
                "sh", "-ec", 'cd /var/lib/stagger; runuser -u stagger -- touch "$@"', "sh", *files
            )
            # by `stagger setup`
            root.run("touch", "/etc/stagger/agent.conf.before-2026-12-18T150402Z")
            root.run("dpkg", "-P", "stagger")
            self.assertEqual(list_leftover_files(root), [])
            root.run("id", "stagger", status=1)

    def test_a_boot_bar_that_is_up_stays(self):
        bar = ["/var/lib/stagger/restart-policy", "/var/lib/stagger/stays-down"]
        with Scratch() as root:
            root.run("dpkg", "-i", self.deb)
            root.run("runuser", "-u", "stagger", "--", "touch", *bar)
            root.run("dpkg", "-P", "stagger")
            self.assertEqual(list_leftover_files(root), bar)

    def test_what_an_operator_wrote_stays(self):
        with Scratch() as root:
            own = (
                "[account]\nkey = validator\nkeys_dir = /var/lib/stagger/keys\n"
                "passphrase_file = /etc/stagger/passphrase\n"
            )
            script = """useradd --system --home-dir /var/lib/stagger --shell /usr/sbin/nologin stagger
                install -d -m 0700 -o stagger /etc/stagger /var/lib/stagger
                cd /etc/stagger && umask 077 && printf '%s' "$1" > agent.conf && echo correct horse battery > passphrase && echo "$2" > key
                chown stagger *"""
            root.run("sh", "-ec", script, "sh", own, KEY)  # an installation by hand
            root.run("dpkg", "-i", self.deb)
            self.assertEqual(root.run("cat", "/etc/stagger/agent.conf"), own)
            as_agent = ("runuser", "-u", "stagger", "--", "stagger")
            root.run(
                *as_agent,
                "keys",
                "import",
                "validator",
                "--file",
                "/etc/stagger/key",
                "--config",
                "/etc/stagger/agent.conf",
            )
            root.run(*as_agent, "gossip-key", "--dir", "/var/lib/stagger")
            root.run("dpkg", "-r", "stagger")
            self.assertEqual(root.run("cat", "/etc/stagger/agent.conf"), own)
            root.run("dpkg", "-i", self.deb)
            root.run("dpkg", "-P", "stagger")
            keys = [
                path
                for path in list_leftover_files(root)
                if path.startswith("/var/lib/stagger/keys/")
            ]
            self.assertEqual(len(keys), 1)
            self.assertEqual(
                list_leftover_files(root), ["/etc/stagger/key", "/etc/stagger/passphrase", *keys]
            )
            root.run("id", "stagger")


def setUpModule():
    if not Path("/var/lib/dpkg/status").exists() or not shutil.which("dpkg-shlibdeps"):
        skip("packages are made on Debian, with dpkg-dev")
