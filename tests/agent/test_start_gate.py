"""Tests what the agent checks before it starts the node, on a Cosmos devnet and without
chain.others."""

import concurrent.futures
import json
import re
import subprocess
import unittest

from tests.runbook.world import World
from tests.support.net import STAGGER, need_stagger

STATE, KEY, GENESIS = (
    "data/priv_validator_state.json",
    "config/priv_validator_key.json",
    "config/genesis.json",
)
AT_ONCE = {"chain.others": None, "runtime.signs_on": "yes"}


def setUpModule():
    need_stagger()


def format_state(height):
    return json.dumps({"height": str(height), "round": 0, "step": 3 if height else 0})


class Case(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World("cosmos"))
        self.net = self.world.devnet()


class DoubleSignCheck(Case):
    def test_the_delay_ends_although_no_block_is_seen(self):
        agent = self.world.ready(0, {**self.world.in_its_hands(), **AT_ONCE})
        (self.net.home_of(0) / "config/config.toml").write_text(
            "[consensus]\ndouble_sign_check_height = 3\n"
        )
        before = self.net.pid(0)
        self.assertEqual(agent.command("reboot")[0], 0)
        agent.asked(lambda: self.net.pid(0) not in (0, before), "the node runs again")
        self.assertEqual(
            agent.log().count("info: the node starts 3 blocks from now"), 1, agent.log()
        )


class OwedStart(Case):
    """`start` fails while the file `broken` exists."""

    def setUp(self):
        super().setUp()
        self.broken = self.net.home / "broken"
        node = f"exec {STAGGER} devnet node %s 0 --dir {self.net.dir}"
        self.world.tool("node-stop", node % "stop")
        self.world.tool(
            "node-start",
            f"[ -e {self.broken} ] && echo no port is free && exit 1; " + node % "start",
        )
        self.agent = self.world.ready(
            0,
            {
                "chain.others": None,
                "runtime.driver": "command",
                **{
                    f"command.{step}": self.world.tools / f"node-{step}"
                    for step in ("stop", "start")
                },
            },
        )
        self.broken.touch()
        status, said = self.agent.command("reboot", "--now", "--wait")
        self.assertEqual((status, "is repeated until it succeeds" in said), (4, True), said)

    def test_it_is_repeated_until_it_succeeds(self):
        self.agent.asked(
            lambda: re.search(
                r"(?s)no\s+port\s+is\s+free.*stagger pause", self.agent.command("status")[1]
            ),
            "status says why",
        )
        self.broken.unlink()
        self.agent.asked(
            lambda: not self.agent.status()["runtime"]["owes_start"], "the start succeeds"
        )
        self.assertNotEqual(self.net.pid(0), 0)

    def test_a_pause_ends_it_without_a_turn(self):
        status, said = self.agent.command("pause", "--reason", "repair", "--wait")
        self.assertEqual(status, 0, said)
        self.assertFalse(self.agent.status()["runtime"]["owes_start"])

    def test_a_further_restart_is_accepted(self):
        """The stop of that restart makes the repair. If the test made it, the owed start could
        succeed first, and the restart would need a turn."""
        self.world.tool("node-stop", f"rm -f {self.broken}")
        status, said = self.agent.command("reboot", "--wait")
        self.assertEqual(status, 0, said)


class StrayNode(Case):
    def test_it_ends_no_maintenance(self):
        agent = self.world.ready(0, self.world.in_its_hands())
        status, said = agent.command("pause", "--force", "--reason", "snapshot", "--wait")
        self.assertEqual(status, 0, said)
        subprocess.run(
            [STAGGER, "devnet", "node", "start", "0", "--dir", self.net.dir],
            check=True,
            capture_output=True,
        )
        self.net.next_blocks(10, 0)
        self.assertEqual(agent.status()["errand"], "maintenance")


class WithCommands(Case):
    """The driver's commands work in a home that the devnet's node does not use. `start` notes the
    signing state that it finds, and `reinit` and `restore` copy the files of a folder with their
    name into that home."""

    def choose_settings(self):
        return {}

    def setUp(self):
        super().setUp()
        self.home = self.net.home / "host"
        self.put(
            {
                STATE: format_state(50),
                KEY: '{"address": "AA"}',
                GENESIS: '{"genesis_time": "1", "chain_id": "one"}',
                "starts": "",
            }
        )
        self.world.tool("start", f"cd {self.home} && {{ cat {STATE}; echo; }} >>starts")
        self.world.tool("unpack", f"cd {self.home} && cp -r $STAGGER_TURN_STEP/. .")
        self.agent = self.world.ready(
            0,
            {
                **AT_ONCE,
                "runtime.driver": "command",
                "process.home": self.home,
                "process.backups": "0",
                "command.stop": "true",
                "command.start": self.world.tools / "start",
                "command.reinit": self.world.tools / "unpack",
                "command.restore": self.world.tools / "unpack",
                **self.choose_settings(),
            },
        )
        self.await_copy(50)

    def put(self, files, folder=""):
        for name, text in files.items():
            (self.home / folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.home / folder / name).write_text(text)

    def await_copy(self, height):
        file = self.agent.dir / "signing-state.json"
        self.agent.asked(
            lambda: file.exists() and f'"{height}"' in file.read_text(),
            f"the agent has a copy of height {height}",
        )

    def list_started_heights(self):
        text = (self.home / "starts").read_text().replace("\n", "")
        return [int(json.loads(part + "}")["height"]) for part in text.split("}")[:-1]]

    def restart_with(self, files, *options):
        self.put(files, "reinit")
        status, said = self.agent.command("reboot", "--wait", *options)
        self.assertEqual(status, 0, said)


class Hooks(WithCommands):
    def choose_settings(self):
        self.world.tool("hide", f"cd {self.home} && mv {STATE} aside")
        self.world.tool("unhide", f"cd {self.home} && mv aside {STATE}")
        return {
            "hooks.post_stop": self.world.tools / "hide",
            "hooks.pre_start": self.world.tools / "unhide",
        }

    def test_the_state_is_moved_aside_for_a_snapshot(self):
        self.restart_with({STATE: format_state(0)})
        self.assertEqual(self.list_started_heights(), [50])


class FailedRestore(WithCommands):
    """`restore` has no folder to copy. The devnet's node really stops, or its signatures would end
    the turn."""

    def choose_settings(self):
        for step in ("stop", "start"):
            self.world.tool(
                f"node-{step}", f"exec {STAGGER} devnet node {step} 0 --dir {self.net.dir}"
            )
        return {f"command.{step}": self.world.tools / f"node-{step}" for step in ("stop", "start")}

    def assert_status_tells_until_the_next_turn(self):
        self.agent.asked(
            lambda: re.search(
                "restore command.*check which version runs", self.agent.command("status")[1]
            ),
            "status says so",
        )
        self.assertEqual(self.agent.command("wait", "--for", "idle")[0], 0)
        self.restart_with({"binary": "v1"})
        self.assertNotIn("restore command", self.agent.command("status")[1])

    def test_after_a_failed_installation(self):
        status, said = self.agent.command("reboot", "--to", "v2", "--wait")
        self.assertEqual((status, "the node was started anyway: check" in said), (4, True), said)
        self.assert_status_tells_until_the_next_turn()

    def test_on_the_operators_request(self):
        self.restart_with({"binary": "v2"}, "--to", "v2")
        self.assertEqual(self.agent.command("cancel", "--restore")[0], 0)
        self.assert_status_tells_until_the_next_turn()


class Answers(WithCommands):
    def test_a_replaced_request_is_no_success(self):
        self.assertEqual(self.agent.command("hold")[0], 0)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first = pool.submit(self.agent.command, "reboot", "--to", "v2", "--wait")
            self.agent.asked(
                lambda: "v2" in self.agent.command("status", "--json")[1],
                "the first request is taken",
            )
            self.put({"binary": "v3"}, "reinit")
            for words in (("reboot", "--to", "v3"), ("unhold",)):
                self.assertEqual(self.agent.command(*words)[0], 0)
            status, said = first.result()
        self.assertEqual((status, "its request was replaced" in said), (4, True), said)

    def test_a_plain_reboot_does_not_replace_a_return(self):
        self.put({"binary": "v1"}, "restore")
        self.restart_with({"binary": "v2"}, "--to", "v2")
        for words in (("hold",), ("cancel", "--restore"), ("reboot",), ("unhold",)):
            self.assertEqual(self.agent.command(*words)[0], 0, words)
        self.agent.asked(lambda: len(self.list_started_heights()) == 2, "the node starts again")
        self.assertEqual((self.home / "binary").read_text(), "v1")


class SigningState(WithCommands):
    def test_a_restore_command_brings_an_old_one(self):
        self.put({STATE: format_state(7)}, "restore")
        self.restart_with({"binary": "v2"}, "--to", "v2")
        self.assertEqual(self.agent.command("cancel", "--restore")[0], 0)
        self.agent.asked(
            lambda: len(self.list_started_heights()) == 2, "the previous version starts"
        )
        self.assertEqual(self.list_started_heights(), [50, 50])

    def test_a_snapshot_after_a_new_genesis_that_has_kept_the_heights(self):
        self.restart_with({GENESIS: '{"genesis_time": "2", "chain_id": "two"}'})
        self.put({STATE: format_state(60)})
        self.await_copy(60)
        self.restart_with({STATE: format_state(0)})
        self.assertEqual(self.list_started_heights(), [50, 60])

    def test_the_key_returns_after_a_throwaway_key(self):
        self.restart_with({KEY: '{"address": "BB"}', STATE: format_state(0)})
        self.put({KEY: '{"address": "AA"}'}, "reinit")
        self.agent.command("reboot")
        self.agent.says("its signing state is lower than it was")
        self.assertEqual(self.list_started_heights(), [0])
