"""Tests that a node whose home has moved keeps its agent, and that no other node gets it.

pytest tests/cli/test_setup_move.py
"""

import fcntl
import json
import shutil

from tests.cli.test_setup import CONF, DROPIN, Host

OLD, NEW = "/var/lib/dcl/.node", "/mnt/big/node"
RECEIVER = "/etc/alerts.url"
MOUNTED = "/node/cosmovisor/genesis"  # in a container, or a unit with BindPaths=
RECORD = "var/lib/stagger/node-key.sha256"


class Moving(Host):
    """Base class: a node in OLD that has an agent with a receiver and a setting of its own."""

    RUNTIME = "process"

    def setUp(self):
        super().setUp()
        self.make_home(OLD, tree="noded")
        self.own(OLD, "dcl")
        self.put_node_key(OLD, "first")
        self.point_unit_to(OLD)
        self.own(
            str(self.put(RECEIVER, "http://127.0.0.1:1/\n", 0o600).relative_to(self.root)), "dcl"
        )
        self.setup_host(
            *("--chain", "cosmos", "--runtime", self.RUNTIME, "--user", "dcl"),
            *("--notify-webhook", RECEIVER, "--process-grace", "77s"),
        )

    def path(self, path):
        return self.root / path.lstrip("/")

    def put_node_key(self, home, value):
        self.put(f"{home}/config/node_key.json", json.dumps({"priv_key": {"value": value}}))

    def point_unit_to(self, home):
        self.unit(
            "noded.service",
            f"[Service]\nUser=dcl\nExecStart=/usr/bin/cosmovisor run start --home {home}\n"
            f"Environment=DAEMON_NAME=noded DAEMON_HOME={home}\n",
        )

    def move(self, to=NEW):
        self.path(to).parent.mkdir(parents=True)
        self.path(OLD).rename(self.path(to))

    def copy(self):
        shutil.copytree(self.path(OLD), self.path(NEW), symlinks=True)
        self.own(NEW, "dcl")

    def list_agents(self):
        return sorted(file.name for file in self.path(CONF).parent.glob("*.conf"))

    def assert_follows(self, *words, to=NEW):
        """Asserts that setup updates the one agent, and that a plain setup then changes nothing."""
        said = self.setup_host(*words)
        self.assertEqual(self.list_agents(), ["agent.conf"])
        settings = self.conf()
        self.assertEqual((settings["process.home"], settings["process.grace"]), (to, "77s"))
        self.assertIn(RECEIVER, self.text())
        self.assertNotIn(OLD, self.text())
        again = self.setup_host()
        self.assertEqual(again["changes"], [])
        self.assertNotIn("second node", "".join(again["notes"]))
        return "\n".join(said["notes"])

    def assert_link_follows(self, transfer):
        self.path(f"{OLD}/cosmovisor/current").symlink_to(f"{OLD}/cosmovisor/genesis")
        transfer()
        self.assert_follows("--node-home", NEW)
        self.assertEqual(self.read_link(NEW), f"{NEW}/cosmovisor/genesis")

    def read_link(self, home):
        return str(self.path(f"{home}/cosmovisor/current").readlink())

    def assert_gets_own_agent(self):
        before = self.text()
        said = self.setup_host("--chain", "cosmos", "--node-home", NEW)
        self.assertEqual((len(self.list_agents()), self.text()), (2, before))
        return "\n".join(said["notes"])


class AgentRunsNode(Moving):
    def test_a_moved_home(self):
        self.move()
        notes = self.assert_follows("--node-home", NEW)
        self.assertIn(f"start --home {NEW}", self.text())
        self.assertIn(f"ReadWritePaths=-{NEW}\n", self.path(DROPIN).read_text())
        self.assertNotIn(OLD, self.path(DROPIN).read_text())
        self.assertIn("noded.service still has the old home", notes)

    def test_the_option_that_check_advises(self):
        self.move()
        self.assert_follows("--process-home", NEW)

    def test_a_home_that_was_changed_in_the_file(self):
        self.move()
        self.path(CONF).write_text(self.text().replace(f"home = {OLD}", f"home = {NEW}"))
        self.assert_follows("--node-home", NEW)

    def test_a_unit_with_the_new_home(self):
        self.move()
        self.point_unit_to(NEW)
        self.assert_follows()

    def test_a_home_with_a_blank(self):
        self.move("/mnt/big disk/node")
        self.assert_follows("--node-home", "/mnt/big disk/node", to="/mnt/big disk/node")
        self.assertIn('ReadWritePaths="-/mnt/big disk/node"', self.path(DROPIN).read_text())

    def test_a_node_that_had_its_default_home(self):
        self.setup_host("--process-args", "start --log_level warn")
        self.move()
        self.assert_follows("--node-home", NEW)
        self.assertIn(f"start --log_level warn --home {NEW}", self.text())

    def test_an_absolute_link_to_the_version(self):
        self.assert_link_follows(self.move)

    def test_such_a_link_in_a_copy(self):
        self.assert_link_follows(self.copy)

    def test_what_stays_behind_is_named(self):
        self.put(f"{OLD}/config/priv_validator_key.json", "{}")
        self.put(f"{OLD}/config/app.toml", f'streamer = "{OLD}/data/stream"\n')
        self.copy()
        notes = self.assert_follows("--node-home", NEW)
        self.assertIn(f"{NEW}/config/app.toml still has a path in the old home", notes)
        self.assertIn(f"{OLD}/config/priv_validator_key.json is a second copy", notes)

    def test_a_home_that_is_gone_is_asked_for(self):
        self.move()
        self.assertIn("`stagger setup --node-home DIR`", self.setup_host(status=1).err)

    def test_a_different_node_key(self):
        self.move()
        self.put_node_key(NEW, "second")
        self.assertIn("has a different key", self.assert_gets_own_agent())

    def test_a_node_that_runs_in_the_old_place(self):
        self.copy()
        with self.put(f"{OLD}/data/blockstore.db/LOCK", "", 0o666).open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("still runs", self.assert_gets_own_agent())

    def test_an_agent_of_an_earlier_release(self):
        self.path(RECORD).unlink()
        self.move()
        self.assert_follows("--node-home", NEW)

    def test_such_an_agent_of_a_different_validator(self):
        self.path(RECORD).unlink()
        identity = {"version": 1, "chain_id": "test-1", "account": "A" * 40, "validator": "A" * 40}
        self.put("var/lib/stagger/agent.json", json.dumps(identity))
        self.move()
        self.put(f"{NEW}/config/priv_validator_key.json", json.dumps({"address": "B" * 40}))
        self.assert_gets_own_agent()


class UnitRunsNode(Moving):
    RUNTIME = "systemd"

    def test_a_unit_with_the_new_home(self):
        self.move()
        self.point_unit_to(NEW)
        self.assert_follows()
        self.assertEqual(self.conf()["systemd.unit"], "noded.service")

    def test_a_unit_that_still_has_the_old_home(self):
        self.move()
        self.assertIn("still has the old home", self.assert_follows("--node-home", NEW))
        self.assertEqual(self.conf()["runtime.driver"], "systemd")

    def test_an_absolute_link_to_the_version(self):
        self.assert_link_follows(self.move)

    def test_a_link_that_only_the_node_can_follow_stays(self):
        self.path(f"{OLD}/cosmovisor/current").symlink_to(MOUNTED)
        self.setup_host()
        self.assertEqual(self.read_link(OLD), MOUNTED)
        self.move()
        self.assert_follows("--node-home", NEW)
        self.assertEqual(self.read_link(NEW), MOUNTED)
