"""Tests on which hosts `stagger setup` lets the agent install upgrades at their height."""

import re

from tests.cli import test_setup
from tests.cli.test_setup import CONF, DROPIN, describe_container

HOME = "/var/lib/dcl/.dcl"
INSTALL = "/usr/local/bin/node-install"


class Proposal(test_setup.Host):
    def setUp(self):
        super().setUp()
        self.make_home(HOME, chain="main-net")
        self.own(HOME, "dcl")
        self.put(INSTALL, "#!/bin/sh\n", 0o755)

    def run_container(self, *words):
        self.engine(
            describe_container("node", [*words, "start", "--home=/dcl"], 1, [(HOME, "/dcl")])
        )

    def run_unit(self, program):
        self.unit(
            "dcld.service",
            f"[Service]\nUser=dcl\nEnvironment=DAEMON_NAME=dcld DAEMON_HOME={HOME}\n"
            f"ExecStart={program} start --home {HOME}\n",
        )

    def propose(self, *options, chain="dcl"):
        """Returns what setup writes for upgrade.at_height, and its notes on that."""
        notes = self.setup_host("--chain", chain, *options)["notes"]
        written = re.search(r"(?m)^at_height = (\w+)", self.text())
        return written and written[1], " ".join(note for note in notes if "height" in note)

    def test_a_container(self):
        self.run_container("dcld")
        written, notes = self.propose()
        self.assertEqual(written, "yes")
        self.assertFalse(self.setup_host()["changed"])
        self.assertEqual(
            self.propose(*re.search(r"`stagger setup (.*?)`", notes)[1].split()), ("no", "")
        )
        self.assertEqual(self.propose(), ("no", ""))

    def test_a_host_that_has_an_agent_already(self):
        self.run_container("dcld")
        self.propose()
        self.put(CONF, re.sub(r"(?m)^at_height.*\n", "", self.text()))
        written, notes = self.propose()
        self.assertIsNone(written)
        self.assertEqual(
            self.propose(*re.search(r"`stagger setup (.*?)`", notes)[1].split())[0], "yes"
        )

    def test_cosmovisor_in_a_container(self):
        self.run_container("env", "DAEMON_NAME=dcld", "cosmovisor", "run")
        self.assertEqual(self.propose(), (None, ""))
        self.assertEqual(self.conf()["runtime.driver"], "docker")

    def test_cosmovisor_in_a_unit(self):
        self.run_unit("/usr/bin/cosmovisor run")
        self.assertEqual(
            self.propose("--runtime", "systemd", "--systemd-reinit", INSTALL), (None, "")
        )

    def read_service_user(self, *options):
        """Returns the user that setup gives the agent of a unit with cosmovisor."""
        self.run_unit("/usr/bin/cosmovisor run")
        self.propose("--runtime", "systemd", *options)
        dropin = self.root / DROPIN
        named = re.search(r"(?m)^User=(\w+)", dropin.read_text()) if dropin.exists() else None
        return named[1] if named else "stagger"

    def test_the_agent_keeps_a_user_of_its_own_with_or_without_a_witness(self):
        self.assertEqual(self.read_service_user(), "stagger")
        self.assertEqual(self.read_service_user("--others", "http://127.0.0.1:9"), "stagger")

    def test_a_unit_that_nothing_installs_into(self):
        self.run_unit("/usr/local/bin/dcld")
        written, notes = self.propose()
        self.assertIsNone(written)
        self.assertIn("systemd.reinit is not set", notes)

    def test_a_unit_with_a_command_that_installs(self):
        """The agent must be able to read the node's files."""
        self.run_unit("/usr/local/bin/dcld")
        self.assertEqual(self.propose("--systemd-reinit", INSTALL)[0], "yes")
        if (self.root / HOME.lstrip("/")).stat().st_uid == 1001:
            self.assertIn("User=dcl\n", (self.root / DROPIN).read_text())

    def test_a_chain_whose_plans_have_a_time(self):
        self.run_container("sekaid")
        self.assertEqual(self.propose(chain="kira"), (None, ""))
