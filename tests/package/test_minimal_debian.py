"""Tests the packages on minimal Debian 11, 12 and 13, and on a different architecture:
`stagger demo` runs as an ordinary user, `stagger setup` writes a configuration, and a purge leaves
nothing. Debian 11 has the glibc of Ubuntu 20.04.
"""

import platform
import shutil
import subprocess
import unittest
from pathlib import Path

from tests.package.machine import Machine
from tests.package.scratch import packages

LIMIT = 15 << 20  # bytes of a package
FOREIGN = Path("/usr/lib/binfmt.d/qemu-aarch64.conf")
BINFMT = Path("/proc/sys/fs/binfmt_misc")
WAYS = {
    "package": (
        "apt-get install -y --no-install-recommends /srv/stagger_*.deb",
        "apt-get purge -y stagger",
    ),
    "archive": (
        (
            "tar -C /srv -xzf /srv/stagger_*.tar.gz && sh /srv/stagger_*/install.sh && "
            "rm -r /srv/stagger_*/"
        ),
        "sh /usr/local/lib/stagger/install.sh purge",
    ),
}
DEMO = "cd ~ && stagger demo && test -s stagger-demo.html && rm stagger-demo.html"
SETUP = """stagger devnet --validators 4 --dir /srv/net --detach
url=$(sed -n 's/^node = //p' /srv/net/agents/0.conf)
install -o stagger -m 0600 /srv/net/node/0/account.key /srv/key
stagger setup --yes --node "$url" --key-file /srv/key
stagger run --config /etc/stagger/agent.conf --check-config
stagger devnet stop --dir /srv/net
rm -r /srv/net /srv/key
"""
FILES = (
    "find / -xdev ! -path '/tmp/*' ! -path '/var/cache/*' ! -path '/var/log/*' ! "
    "-path '/var/lib/apt/*' ! -path '/var/lib/dpkg/*' | sort"
)


class Clean(unittest.TestCase):
    def check(self, release, architecture=""):
        """Installs, uses and purges both the package and the archive on a fresh Debian of this
        release."""
        machine = self.enterContext(Machine(release=release, architecture=architecture))
        for package in packages(architecture or "amd64"):
            self.assertLess(package.stat().st_size, LIMIT)
            shutil.copy(package, machine.root / "srv")
        machine.run("useradd", "-m", "visitor")
        for way, (install, purge) in WAYS.items():
            with self.subTest(release, way=way):
                before = machine.run("sh", "-c", FILES)
                machine.run("sh", "-ec", install)
                self.assertIn(
                    "upgraded", machine.run("runuser", "-u", "visitor", "--", "sh", "-ec", DEMO)
                )
                self.assertIn("The configuration is good.", machine.run("sh", "-ec", SETUP))
                machine.run("sh", "-ec", purge)
                self.assertEqual(machine.run("sh", "-c", FILES), before)
                self.assertNotEqual(machine.ask("id", "stagger").returncode, 0)

    def test_debian_11(self):
        self.check("bullseye")

    def test_debian_12(self):
        self.check("bookworm")

    def test_debian_13(self):
        self.check("trixie")

    def test_another_architecture(self):
        """Runs arm64 binaries through qemu, registered with binfmt_misc."""
        if platform.machine() != "x86_64" or not FOREIGN.exists():
            self.skipTest("it takes an amd64 machine with qemu-user-static")
        if not (BINFMT / "register").exists():
            subprocess.run(["mount", "-t", "binfmt_misc", "binfmt_misc", BINFMT], check=True)
            self.addCleanup(subprocess.run, ["umount", BINFMT], check=True)
        name = BINFMT / "qemu-aarch64"
        if not name.exists():
            (BINFMT / "register").write_bytes(FOREIGN.read_bytes())
            self.addCleanup(name.write_text, "-1")
        self.check("bookworm", "arm64")
