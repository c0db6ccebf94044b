"""Tests that a node whose home has moved keeps its agent, and that no other node gets it.

pytest tests/cli/test_setup_move.py
"""

import fcntl
import json
import re
import shlex
import shutil

from tests.cli.test_setup import CONF, DROPIN, Host

OLD, NEW = "/var/lib/dcl/.node", "/mnt/big/node"
RECEIVER = "/etc/alerts.url"
MOUNTED = "/node/cosmovisor/genesis"  # in a container, or a unit with BindPaths=
KEY = "config/priv_validator_key.json"
NODE_KEY = "config/node_key.json"
NAMED = ("--config", "/" + CONF.lstrip("/"))
URL = "http://127.0.0.1:36657"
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

    def put_key(self, home, letter):
        self.put(f"{home}/{KEY}", json.dumps({"address": letter * 40, "priv_key": letter}))

    def put_chain(self, home, chain):
        self.put(f"{home}/config/genesis.json", json.dumps({"chain_id": chain}))

    def put_identity(self, **more):
        identity = {"version": 1, "chain_id": "test-1", "account": "A" * 40, "validator": "A" * 40}
        self.put("var/lib/stagger/agent.json", json.dumps(identity | more), 0o600)
        self.own("var/lib/stagger/agent.json", "dcl")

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

    def copy_and_move_node_key(self):
        self.copy()
        self.path(f"{OLD}/{NODE_KEY}").unlink()

    def type_advice(self, said):
        """Types the commands by which the first agent follows, with their paths in this tree."""
        advice = re.search(r"`(mv [^`]*) && stagger setup ([^`]*)`", said)
        _, old, new = shlex.split(advice[1])
        self.path(old).rename(self.path(new))
        return self.setup_host(*shlex.split(advice[2]))

    def assert_is_refused(self, *words):
        before = self.text()
        refusal = self.setup_host(*words, status=1).err
        self.assertEqual((self.list_agents(), self.text()), (["agent.conf"], before))
        return refusal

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
        self.assertNotIn(f"--node-home {to}", "".join(again["notes"]))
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
    def hide_node(self):
        """Leaves the node where setup does not search, and an unused home where it does."""
        self.move()
        self.assert_follows("--node-home", NEW)
        for unit in self.root.rglob("noded.service"):
            unit.unlink()
        self.make_home("/root/.sekaid", chain="kira-1")

    def test_a_named_file_keeps_a_stopped_node_that_is_not_found(self):
        self.hide_node()
        self.put("/root/.sekaid/config/config.toml", '[rpc]\nladdr = "tcp://127.0.0.1:36657"\n')
        for words in ((), ("--process-home", NEW), ("--node", URL)):
            self.setup_host(*NAMED, *words)
            settings = self.conf()
            self.assertEqual(self.list_agents(), ["agent.conf"])
            self.assertEqual(
                (settings["process.home"], settings["runtime.driver"], settings["chain.kind"]),
                (NEW, "process", "cosmos"),
            )

    def test_a_named_file_waits_for_the_disk_of_its_node(self):
        self.hide_node()
        before = self.text()
        self.path(NEW).rename(self.path("/mnt/big/unmounted"))
        refusal = self.setup_host(*NAMED, status=1).err
        self.assertIn(f"stagger setup {' '.join(NAMED)} --node-home DIR", refusal)
        self.assertEqual(self.text(), before)

    def test_a_home_with_only_settings_does_not_replace_one_that_is_gone(self):
        self.hide_node()
        self.path("/root/.sekaid/config/genesis.json").unlink()
        before = self.text()
        self.path(NEW).rename(self.path("/mnt/big/unmounted"))
        for words in ((), NAMED, (*NAMED, "--runtime", "process"), ("--node", URL)):
            self.setup_host(*words, status=1)
            self.assertEqual((self.list_agents(), self.text()), (["agent.conf"], before))

    def test_a_new_rpc_does_not_take_the_driver_from_a_node_that_is_not_found(self):
        self.hide_node()
        shutil.rmtree(self.path("/root/.sekaid"))
        self.setup_host("--node", URL)
        self.assertEqual((self.conf()["process.home"], self.conf()["chain.node"]), (NEW, URL))

    def test_a_new_rpc_selects_no_different_unit(self):
        self.hide_node()
        self.unit("other.service", "[Service]\nUser=dcl\nExecStart=/bin/gaiad start --home /x\n")
        self.make_home("/x", listens=URL.replace("http", "tcp"))
        for words in ((), NAMED):
            self.setup_host(*words, "--node", URL)
            self.assertEqual(
                (self.list_agents(), self.conf()["process.home"]), (["agent.conf"], NEW)
            )

    def test_the_only_node_that_is_found_does_not_replace_the_configured_one(self):
        self.hide_node()
        self.assertFalse(self.setup_host()["changed"])
        self.assertEqual(self.list_agents(), ["agent.conf"])

    def test_a_named_file_is_not_given_a_different_node(self):
        self.hide_node()
        for option in ("--node-home", "--process-home"):
            self.assert_is_refused(*NAMED, option, "/root/.sekaid", "--user", "dcl")

    def run_node_in_copy(self):
        self.copy()
        for unit in self.root.rglob("noded.service"):
            unit.unlink()
        self.put("proc/77/cmdline", f"/usr/bin/noded\0start\0--home\0{NEW}\0".encode())
        self.put("proc/77/status", "Name:\tnoded\nUid:\t0\t0\t0\t0\n")

    def test_a_running_copy_is_not_followed(self):
        self.run_node_in_copy()
        for words in ((), NAMED):
            self.assertFalse(self.setup_host(*words)["changed"])
            self.assertEqual(
                (self.list_agents(), self.conf()["process.home"]), (["agent.conf"], OLD)
            )

    def test_a_copy_gets_its_own_agent(self):
        self.copy()
        self.assertIn(f"--node-home {NEW}`", self.assert_gets_own_agent())

    def test_a_named_file_follows_a_copy_only_with_the_node_key(self):
        self.copy()
        self.type_advice(self.assert_is_refused(*NAMED, "--node-home", NEW))
        self.assertEqual(self.conf()["process.home"], NEW)

    def test_a_new_node_in_the_old_home_does_not_hold_the_agent(self):
        self.copy()
        self.put_node_key(OLD, "second")
        self.assert_follows("--node-home", NEW)

    def test_a_link_in_the_old_place_is_the_same_home(self):
        self.move()
        self.path(OLD).symlink_to(NEW)
        self.point_unit_to(NEW)
        self.assertEqual(self.setup_host()["differences"], [])
        self.assert_follows("--node-home", NEW)

    def test_a_named_file_leaves_a_copy_to_the_agent_that_it_has(self):
        self.run_node_in_copy()
        self.path(CONF).with_name("second.conf").write_text(self.text().replace(OLD, NEW))
        self.setup_host(*NAMED)
        self.assertEqual(self.conf()["process.home"], OLD)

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
        self.assertIn("--node-home DIR`", self.assert_is_refused())
        self.assertIn(f"--node-home {NEW}`", self.assert_is_refused("--systemd-unit", "noded"))
        self.assert_follows("--node-home", NEW)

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
        self.assert_link_follows(self.copy_and_move_node_key)

    def test_what_stays_behind_is_named(self):
        self.put(f"{OLD}/config/priv_validator_key.json", "{}")
        self.put(f"{OLD}/config/app.toml", f'streamer = "{OLD}/data/stream"\n')
        self.copy_and_move_node_key()
        notes = self.assert_follows("--node-home", NEW)
        self.assertIn(f"{NEW}/config/app.toml still has a path in the old home", notes)
        self.assertIn(f"{OLD}/config/priv_validator_key.json is a second copy", notes)

    def test_a_home_that_is_gone_is_asked_for(self):
        self.move()
        self.assertIn("`stagger setup --node-home DIR`", self.setup_host(status=1).err)

    def test_a_different_node_key(self):
        self.move()
        self.put_node_key(NEW, "second")
        self.assertIn(f"--node-home {NEW}`", self.assert_gets_own_agent())

    def test_a_node_that_runs_in_the_old_place(self):
        self.copy_and_move_node_key()
        with self.put(f"{OLD}/data/blockstore.db/LOCK", "", 0o666).open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn(OLD, self.assert_is_refused("--node-home", NEW))

    def test_an_agent_without_a_record_of_its_node_key_knows_its_validator(self):
        self.path(RECORD).unlink()
        self.put_key(OLD, "A")
        self.put_identity()
        self.move()
        self.assert_follows("--node-home", NEW)

    def test_such_an_agent_that_has_never_run_follows_if_it_is_named(self):
        self.path(RECORD).unlink()
        self.move()
        said = self.setup_host("--node-home", NEW, "--dry-run")
        self.assertNotEqual(said["config"], f"/{CONF}")
        self.assert_follows(*NAMED, "--node-home", NEW)

    def test_such_an_agent_keeps_a_home_that_is_still_there(self):
        self.path(RECORD).unlink()
        self.copy_and_move_node_key()
        self.assert_is_refused(*NAMED, "--node-home", NEW)

    def test_such_an_agent_of_a_different_validator(self):
        self.path(RECORD).unlink()
        self.put_identity()
        self.move()
        self.put(f"{NEW}/config/priv_validator_key.json", json.dumps({"address": "B" * 40}))
        self.assert_gets_own_agent()


class SameNodeKey(Moving):
    """The new home has begun as a copy of the validator's, and alone has its node key."""

    def setUp(self):
        super().setUp()
        self.put_key(OLD, "A")
        self.put_identity()
        self.copy_and_move_node_key()

    def assert_is_different_node(self):
        self.assertNotIn("has moved", self.assert_gets_own_agent())

    def test_a_different_chain(self):
        self.put_chain(NEW, "other-1")
        self.assert_is_different_node()

    def test_a_different_chain_in_a_genesis_that_the_settings_name(self):
        self.put("/srv/genesis.json", json.dumps({"chain_id": "other-1"}))
        self.put(f"{NEW}/config/config.toml", 'genesis_file = "/srv/genesis.json"\n')
        self.assert_is_different_node()

    def put_export(self, chain):
        """An export has sorted keys, and its state names the chains of its IBC clients."""
        state = {"bank": "x" * 2_000_000, "ibc": {"chain_id": "remote-1", "memo": '"}'}}
        genesis = {"app_state": state, "chain_id": chain, "validators": [{"name": "]"}]}
        self.put(f"{NEW}/config/genesis.json", json.dumps(genesis, indent=1) + "\n")

    def test_a_different_chain_in_a_big_export(self):
        self.put_export("other-1")
        self.assert_is_different_node()

    def test_the_same_chain_in_a_big_export(self):
        self.put_export("test-1")
        self.assert_follows("--node-home", NEW)

    def test_a_different_validator_by_the_agents_memory(self):
        self.put_key(NEW, "B")
        shutil.rmtree(self.path(OLD))
        self.assert_is_different_node()

    def test_a_different_validator_by_the_old_home(self):
        self.put_key(NEW, "B")
        self.path("var/lib/stagger/agent.json").unlink()
        self.assert_is_different_node()

    def test_a_stopped_node_without_a_unit_keeps_its_agent(self):
        self.put_key(NEW, "B")
        self.point_unit_to(NEW)
        self.assert_is_different_node()

    def test_a_different_node_is_not_taken_for_one_that_was_left_behind(self):
        self.put_chain(NEW, "other-1")
        self.unit("other.service", f"[Service]\nExecStart=/usr/bin/noded start --home {NEW}\n")
        self.assertIn("is a second node", "".join(self.setup_host()["notes"]))

    def test_a_move_after_a_fork(self):
        self.put_identity(chain_id="test-2", before="test-1", configured="test-1")
        self.put_chain(NEW, "test-2")
        self.assert_follows("--node-home", NEW)

    def test_a_copy_from_before_a_fork(self):
        self.put_identity(chain_id="test-2", before="test-1", configured="test-1")
        self.put_chain(OLD, "test-2")
        self.assert_is_different_node()

    def test_a_move_with_a_throwaway_key(self):
        self.put_key(OLD, "C")
        self.put_key(NEW, "C")
        self.assert_follows("--node-home", NEW)

    def assert_old_key_is_to_stay(self):
        notes = self.assert_follows("--node-home", NEW)
        self.assertRegex(notes, f"(?m)^warning: {OLD}/{KEY} .*: keep it$")
        self.assertNotIn("remove", notes)

    def test_a_key_that_was_not_copied(self):
        self.path(f"{NEW}/{KEY}").unlink()
        self.assert_old_key_is_to_stay()

    def test_a_key_that_is_a_link_to_the_old_one(self):
        self.path(f"{NEW}/{KEY}").unlink()
        self.path(f"{NEW}/{KEY}").symlink_to(f"{OLD}/{KEY}")
        self.assert_old_key_is_to_stay()

    def test_a_key_that_the_settings_have_in_the_old_home(self):
        self.put(f"{NEW}/config/config.toml", f'priv_validator_key_file = "{OLD}/{KEY}"\n')
        self.assert_old_key_is_to_stay()

    def test_a_key_of_which_only_the_address_is_the_same(self):
        self.put(f"{NEW}/{KEY}", json.dumps({"address": "A" * 40, "priv_key": "B"}))
        self.assert_old_key_is_to_stay()

    def test_a_different_key_next_to_a_remote_signer(self):
        self.put_key(NEW, "B")
        self.put(f"{NEW}/config/config.toml", 'priv_validator_laddr = "tcp://127.0.0.1:2"\n')
        self.assert_old_key_is_to_stay()

    def test_a_different_key_in_a_home_that_the_operator_sets(self):
        self.put_key(NEW, "B")
        self.assert_is_refused(*NAMED, "--process-home", NEW)

    def test_a_link_is_not_turned_to_a_different_binary(self):
        self.path(f"{NEW}/cosmovisor/current").symlink_to(f"{OLD}/cosmovisor/genesis")
        self.put(f"{OLD}/cosmovisor/genesis/bin/noded", "#!/bin/sh\necho patched\n", 0o755)
        notes = self.setup_host("--node-home", NEW, status=1).out
        self.assertIn("has a different binary", notes)
        self.assertEqual(self.read_link(NEW), f"{OLD}/cosmovisor/genesis")


class OldNodeStillRuns(Moving):
    def setUp(self):
        super().setUp()
        self.put_key(OLD, "A")
        self.copy()
        self.put("proc/77/cmdline", f"/usr/bin/noded\0start\0--home\0{OLD}\0")

    def start(self, *words, status):
        return self.setup_host("--chain", "cosmos", "--start", "--dry-run", *words, status=status)

    def assert_start_is_refused(self):
        """The refusal holds before and after a plain setup has written the second agent's file."""
        for _ in range(2):
            said = self.start("--node-home", NEW, status=2).err
            self.assertIn(f"is in use by the node in {OLD}", said)
            result = self.setup_host("--chain", "cosmos", "--node-home", NEW)
            self.assertIn(result["obstacle"], said)
            self.assertIn("do not start this agent", "".join(result["notes"]))
            self.assertEqual(result["next"], [])

    def test_a_whole_copy(self):
        self.assert_start_is_refused()

    def test_a_copy_with_a_node_key_of_its_own(self):
        self.put_node_key(NEW, "second")
        self.assert_start_is_refused()

    def test_a_home_that_the_operator_sets(self):
        self.assertIn("is in use", self.start("--process-home", NEW, status=2).err)

    def test_the_advice_leads_to_the_move(self):
        self.start("--node-home", NEW, status=2)
        shutil.rmtree(self.path("proc/77"))
        self.type_advice(self.start("--node-home", NEW, status=2).err)
        self.assertEqual(self.start("--node-home", NEW, status=0)["config"], f"/{CONF}")

    def test_a_different_validator_or_chain_starts(self):
        for letter, chain in (("B", "test-1"), ("A", "other-1")):
            self.put_key(NEW, letter)
            self.put_chain(NEW, chain)
            self.assertTrue(self.start("--node-home", NEW, status=0)["steps"])


class StoppedNodeHasKey(Moving):
    """The new home has a node key of its own, so it is not taken for the old one."""

    SECOND = ("--chain", "cosmos", "--runtime", "process", "--node-home", NEW)

    def setUp(self):
        super().setUp()
        self.put_key(OLD, "A")
        self.copy()
        self.put_node_key(NEW, "second")

    def enable(self, unit):
        link = self.path(f"etc/systemd/system/multi-user.target.wants/{unit}")
        link.parent.mkdir()
        link.symlink_to(f"../{unit}")

    def test_no_second_agent_gets_it_and_the_advice_moves_the_first(self):
        self.setup_host(*self.SECOND, "--start", "--dry-run", status=2)
        refusal = self.setup_host(*self.SECOND, status=1).err
        self.assertEqual(self.list_agents(), ["agent.conf"])
        self.assertNotIn("obstacle", self.type_advice(refusal))
        self.assertEqual((self.list_agents(), self.conf()["process.home"]), (["agent.conf"], NEW))

    def test_nor_does_one_whose_node_only_its_options_describe(self):
        options = ["--config", "/etc/stagger/second.conf", "--chain", "cosmos"]
        options += ["--node", "http://127.0.0.1:2", "--process-home", NEW, "--runtime", "command"]
        options += ["--command-stop", "true", "--command-start", "true"]
        self.assertIn("same validator key", self.setup_host(*options, status=1).err)
        self.assertEqual(self.list_agents(), ["agent.conf"])

    def test_a_key_that_was_moved(self):
        self.path(f"{OLD}/{KEY}").unlink()
        self.assertNotIn("obstacle", self.setup_host(*self.SECOND))

    def test_a_different_chain(self):
        self.put_chain(NEW, "other-1")
        self.assertNotIn("obstacle", self.setup_host(*self.SECOND))

    def test_of_two_agents_one_starts_only_while_the_other_is_off(self):
        self.put_key(NEW, "B")
        self.setup_host(*self.SECOND)
        self.put_key(NEW, "A")
        self.setup_host(*self.SECOND, "--start", "--dry-run")
        self.enable("stagger.service")
        self.setup_host(*self.SECOND, "--start", "--dry-run", status=2)
        self.assertEqual(self.setup_host(*self.SECOND)["next"], [])

    def test_an_enabled_unit_without_an_agent(self):
        self.path(CONF).unlink()
        self.setup_host(*self.SECOND, "--start", "--dry-run")
        self.enable("noded.service")
        refusal = self.setup_host(*self.SECOND, "--start", "--dry-run", status=2).err
        self.assertIn("`systemctl disable noded.service`", refusal)


class UnitRunsNode(Moving):
    RUNTIME = "systemd"

    def test_a_unit_with_the_new_home(self):
        self.move()
        self.point_unit_to(NEW)
        self.assertIn("--node-home DIR`", self.assert_is_refused())
        self.assertIn(f"--node-home {NEW}`", self.assert_is_refused("--systemd-unit", "noded"))
        self.assert_follows("--node-home", NEW)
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

    def test_a_copy_that_the_unit_runs_gets_neither_agent(self):
        self.copy()
        self.point_unit_to(NEW)
        said = self.setup_host()
        self.assertEqual(said["differences"], [])
        self.assertRegex("\n".join(said["notes"]), f"(?m)^warning: noded.service .*{NEW}")
        self.type_advice(self.assert_is_refused("--node-home", NEW))
        self.assertEqual(self.conf()["process.home"], NEW)

    def test_a_unit_that_is_not_found_keeps_its_agent(self):
        self.path("etc/systemd/system/noded.service").unlink()
        self.unit("other.service", "[Service]\nUser=dcl\nExecStart=/bin/gaiad start --home /x\n")
        self.make_home("/x")
        self.assertEqual(self.setup_host()["differences"], [])
        self.assertEqual(self.list_agents(), ["agent.conf"])
