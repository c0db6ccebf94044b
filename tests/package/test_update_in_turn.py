"""Updates and removes the package in the middle of turns on a devnet: no validator may stay paused,
and no node down.

The agent is that of the package, in a scratch copy of this machine without systemd: what the unit
would do, the test does. The work of a turn lasts until a file appears, so nothing depends on the
pace.
"""

import json
import os
import signal
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import Scratch, packages
from tests.support.net import STAGGER, Devnet, poll

CONFIG = "/etc/stagger/agent.conf"
SETTINGS = """[chain]
node = {node}
others = {others}
[account]
{account}
[agent]
dir = /var/lib/stagger
[runtime]
driver = command
[process]
backups = 0
[command]
stop = {stagger} devnet node stop 0 --dir {net}
reinit = sh -c 'while [ ! -e {gate} ]; do sleep 0.1; done'
start = {stagger} devnet node start 0 --dir {net}
"""


class Agent(unittest.TestCase):
    """Base class: the packaged agent, next to the first of four validators."""

    account = "key_file = /etc/stagger/key"

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="stagger-deb-"))
        cls.deb, cls.gate = packages()[0], Path(folder) / "gate"

    def setUp(self):
        self.net = self.enterContext(Devnet("kira", 4, "--block-time", "300ms"))
        self.root = self.enterContext(Scratch())
        settings = SETTINGS.format(
            node=self.net.urls[0],
            others=", ".join(self.net.urls[1:]),
            stagger=STAGGER,
            net=self.net.dir,
            gate=self.gate,
            account=self.account,
        )
        self.install(settings, self.net.dir / "node/0/account.key")
        self.agent = None
        self.start_agent()
        self.addCleanup(self.end_agent, signal.SIGKILL)

    def install(self, settings, key):
        self.root.run("dpkg", "-i", self.deb)
        self.root.run(
            "sh",
            "-ec",
            f'printf "%s" "$1" > {CONFIG}; install -m 0600 "$2" /etc/stagger/key',
            "sh",
            settings,
            key,
        )
        # the agent works as this folder's owner, and the devnet is root's
        self.root.run("chown", "root:", "/var/lib/stagger")

    def start_agent(self):
        """Starts the agent as the unit's ExecStart would, and waits until it runs."""
        self.agent = self.root.start("stagger", "run", "--config", CONFIG)
        poll(
            lambda: self.agent.poll() is not None or self.status().get("stage") == "running",
            "the agent runs",
            300,
            0.2,
        )
        self.assertIsNone(self.agent.poll(), "the agent has exited")

    def end_agent(self, number):
        """Sends the agent this signal and waits for its exit. The pid is the agent's own, as
        nsenter execs its command."""
        if self.agent and self.agent.poll() is None:
            os.kill(self.agent.pid, number)
            self.agent.wait()

    def stagger(self, *words, status=0):
        return self.root.run("stagger", *words, "--config", CONFIG, status=status)

    def status(self):
        try:
            return json.loads(self.stagger("status", "--json"))
        except AssertionError:  # no agent answers
            return {}

    def active(self):
        """Returns the size of the validator set."""
        return len(self.net.call(1, "validators")["validators"])

    def reboot_until_work(self):
        """Requests a turn, and waits until it blocks in the reinit step with the validator out of
        the set."""
        self.gate.unlink(missing_ok=True)
        self.stagger("reboot", "--to", "v2")
        poll(
            lambda: (self.status().get("runtime") or {}).get("step") == "reinitialise",
            "the node is being worked on",
            300,
            0.2,
        )
        self.assertEqual(self.active(), 3)


class Turns(Agent):
    def test_updated_in_a_turn(self):
        self.reboot_until_work()
        self.root.run("dpkg", "-i", self.deb)
        self.assertEqual(self.status()["state"], "OFFLINE")  # the old agent still runs and answers
        self.end_agent(signal.SIGTERM)
        self.start_agent()
        self.gate.touch()
        self.stagger("wait", "--for", "done", "--timeout", "5m")
        self.assertEqual(self.active(), 4)

    def test_removed_in_a_turn(self):
        self.reboot_until_work()
        removal = self.root.start("dpkg", "-r", "stagger")
        poll(lambda: self.status().get("held"), "no further turn begins", 300, 0.2)
        self.assertIsNone(removal.poll())
        self.gate.touch()
        self.assertEqual(removal.wait(), 0)
        self.assertEqual(self.active(), 4)
        self.assertTrue(self.net.answers(0))

    def test_removed_while_paused_by_hand_or_without_an_agent(self):
        self.stagger("pause", "--reason", "a new disk", "--wait")
        self.assertIn("stagger unpause --wait", self.root.run("dpkg", "-r", "stagger", status=1))
        self.assertFalse(self.status()["held"])
        self.end_agent(signal.SIGKILL)
        self.assertIn("systemctl start stagger", self.root.run("dpkg", "-r", "stagger", status=1))
        self.start_agent()
        self.stagger("unpause", "--wait")
        self.assertEqual(self.active(), 4)
        self.root.run("dpkg", "-r", "stagger")
