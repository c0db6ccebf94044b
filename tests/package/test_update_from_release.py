"""Installs the package over an agent of the last release that is in the middle of a turn. That
agent was installed by hand, as its release's pages describe, or from its package. The turn must
continue, and none of the agent's files may be lost.
"""

import shutil
import signal
import tempfile
from pathlib import Path

from tests.package import test_update_in_turn
from tests.support.net import STAGGER
from tests.support.releases import LAST_RELEASE, build_release, need_commit

INSTALL = """case $1 in
*.deb)
    dpkg -i "$1"
    chown root: /var/lib/stagger ;; # the agent works as this folder's owner, and the devnet is root's
*)
    id stagger >/dev/null 2>&1 || useradd --system --home-dir /var/lib/stagger --shell /usr/sbin/nologin stagger
    install -m 0755 "$1" /usr/bin/stagger
    install -d -m 0755 /etc/stagger
    install -d -m 0700 /var/lib/stagger ;;
esac
umask 077
printf '%s' "$2" > /etc/stagger/agent.conf
echo correct horse > /etc/stagger/passphrase
stagger keys import validator --file "$3" --keys-dir /var/lib/stagger/keys --passphrase-file /etc/stagger/passphrase
"""
KEPT = (
    "cd /var/lib/stagger && sha256sum agent.json gossip.key keys/* /etc/stagger/agent.conf "
    "/etc/stagger/passphrase"
)


class ByHand(test_update_in_turn.Agent):
    packaged = False  # whether the release is
    account = (
        "key = validator\nkeys_dir = /var/lib/stagger/keys\n"
        "passphrase_file = /etc/stagger/passphrase"
    )

    @classmethod
    def setUpClass(cls):
        need_commit(LAST_RELEASE)
        super().setUpClass()
        # the scratch machine sees no other disks
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="stagger-released-"))
        cls.program = shutil.copy(
            build_release(Path(STAGGER).parent, LAST_RELEASE, cls.packaged), folder
        )

    def install(self, settings, key):
        self.root.run("sh", "-ec", INSTALL, "sh", self.program, settings, key)

    def test_packaged_in_a_turn(self):
        self.reboot_until_work()
        before = self.root.run("sh", "-ec", KEPT)
        self.root.run("dpkg", "-i", self.deb)
        self.assertEqual(self.root.run("sh", "-ec", KEPT), before)
        self.assertEqual(self.status()["state"], "OFFLINE")  # the old agent answers the new command
        self.end_agent(signal.SIGTERM)
        self.start_agent()
        self.assertEqual(self.status()["runtime"]["target"], "v2")
        self.gate.touch()
        self.stagger("wait", "--for", "done", "--timeout", "5m")
        self.assertEqual(self.active(), 4)
        self.assertTrue(self.net.answers(0))
        self.assertEqual(self.root.run("sh", "-ec", KEPT), before)
        self.assertIn(
            "the same effects in every one",
            self.root.run("stagger", "replay", "/var/lib/stagger/journal"),
        )


class Packaged(ByHand):
    packaged = True
