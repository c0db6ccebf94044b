"""Tests that the advice for a node which does not work follows from what has changed, and leads out
(coord/VITALS.md). They need the virtual clock."""

import json
import os
import signal
import stat
import time
import unittest
from pathlib import Path
from typing import Any

from tests.runbook.world import SwitchableProxy, World
from tests.support.net import poll
from tests.support.stack_engine import NAME, StackEngine

SECRET = "hunter2-of-the-database"
SIGNER = """priv_validator_key_file = "config/priv_validator_key.json"
priv_validator_laddr = ""
note = "node"
"""
INDEX = f'\n[tx_index]\npsql-conn = "{SECRET}"\n'
APP = 'halt-height = 0\npruning = "default"\n'
# The node refuses what has the word "wrong", with an error that no table has.
NODE = """#!/bin/sh
[ "$1" = start ] || exec {real} "$@"
[ -e {home}/taken ] && echo "Error: listen tcp: bind: address already in use" >&2 && exit 1
if grep -qs wrong {home}/config/*.toml {home}/data/damage || echo "$*" | grep -q wrong; then
    echo "Error: the moon is out of phase" >&2; exit 1
fi
[ -e {home}/slow ] && sleep 20
exec {real} "$@"
"""
FAILED = 4
SNAPSHOT = "stagger reboot --snapshot URL --wait"


def list_commands(concern: dict[str, Any]) -> list[str]:
    return [step["command"] for step in concern["steps"] if "command" in step]


class Host(unittest.TestCase):
    def setUp(self) -> None:
        self.world = self.enterContext(World("cosmos"))
        self.net = self.world.devnet()
        self.home = self.net.home_of(0)
        settings = self.world.in_its_hands(0, limits__retry="2s")
        self.binary = self.world.program_of(0)
        real = self.binary.rename(self.net.home / "real")
        self.binary.write_text(NODE.format(real=real, home=self.home))
        self.binary.chmod(0o755)
        (self.home / "data").mkdir(exist_ok=True)
        self.config, self.app = self.home / "config/config.toml", self.home / "config/app.toml"
        self.working = SIGNER + self.config.read_text() + INDEX
        self.config.write_text(self.working)
        self.app.write_text(APP)
        self.agent = self.world.ready(0, settings | self.make_more_settings())
        self.kept = self.agent.dir / "working-settings"
        self.world.until((self.kept / "run.json").exists, "the agent has seen the node work")

    def make_more_settings(self) -> dict[str, str]:
        return {}

    def edit(self, file: Path, old: str, new: str) -> None:
        self.assertIn(old, file.read_text())
        file.write_text(file.read_text().replace(old, new))

    def crash(self) -> None:
        self.world.signal(0, signal.SIGKILL)

    def await_concern(self, says: str, code: str = "node-down") -> dict[str, Any]:
        def find() -> dict[str, Any] | None:
            concerns = self.world.status()["concerns"]
            return next(
                (one for one in concerns if one["code"] == code and says in json.dumps(one)), None
            )

        try:  # each look starts a process, so they are a second apart
            found: dict[str, Any] = poll(find, f"status shows {says}", again_s=1)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.world.explain()}") from None
        return found

    def type(self, command: str, status: int = 0) -> None:
        done = self.world.run(0, command)
        self.assertEqual(done.returncode, status, f"{command}: {done.stdout}{done.stderr}")

    def await_signing(self) -> None:
        since = self.world.head()
        self.agent.asked(lambda: self.world.signs(since), "the validator signs")


class Settings(Host):
    def test_both_files_return_and_the_edited_ones_stay(self) -> None:
        self.edit(self.config, '"node"', '"wrong"')
        self.edit(self.app, '"default"', '"wrong"')
        self.crash()
        concern = self.await_concern("put-back/config.toml")
        self.assertNotIn("snapshot", concern["text"])
        self.type(list_commands(concern)[0], status=1)
        self.type(concern["remedy"])
        self.assertEqual((self.config.read_text(), self.app.read_text()), (self.working, APP))
        self.assertIn("wrong", Path(f"{self.config}.~1~").read_text())
        self.await_signing()

    def test_the_copy_is_private(self) -> None:
        self.edit(self.config, SECRET, f"wrong-{SECRET}")
        self.crash()
        self.await_concern("put-back/config.toml")
        for path in (self.kept, *self.kept.rglob("*")):
            self.assertEqual(stat.S_IMODE(path.stat().st_mode) & 0o077, 0, path)
        report = self.net.home / "report"
        self.world.run(0, f"stagger check --report {report}")
        shown = [self.world.run(0, f"stagger {words}").stdout for words in ("status", "history")]
        for text in (*shown, json.dumps(self.world.status()), report.read_text(errors="replace")):
            self.assertNotIn(SECRET, text)

    def test_a_signers_line_is_named_and_stays(self) -> None:
        self.edit(self.config, '"node"', '"wrong"')
        self.crash()
        remedy = self.await_concern("put-back/config.toml")["remedy"]
        self.edit(self.config, 'laddr = ""', 'laddr = "tcp://127.0.0.1:1"')
        self.edit(self.config, 'priv_validator_key_file = "config/priv_validator_key.json"', "")
        self.edit(self.config, "size = 5000", "size = 7")
        self.await_concern("priv_validator_laddr and priv_validator_key_file and mempool.size")
        self.type(remedy)
        text = self.config.read_text()
        self.assertNotRegex(text, "wrong|priv_validator_key_file")
        self.assertIn('laddr = "tcp://127.0.0.1:1"', text)
        self.assertIn("size = 7", text)

    def test_a_signers_line_that_stands_twice_is_left_to_the_operator(self) -> None:
        self.edit(self.config, "note =", 'priv_validator_laddr = "tcp://wrong:1"\nnote =')
        self.crash()
        self.assertNotIn("install", self.await_concern("priv_validator_laddr")["text"])

    def test_a_malformed_line_of_a_new_signer_is_not_undone(self) -> None:
        self.edit(self.config, 'laddr = ""', 'laddr "tcp://wrong:1"')
        self.crash()
        text = self.await_concern("changed since it last worked")["text"]
        self.assertNotIn("install", text)
        self.assertIn("priv_validator_laddr", text)
        self.assertFalse((self.kept / "put-back/config.toml").exists())

    def test_a_signers_flag_is_named_and_stays(self) -> None:
        flag = "--priv_validator_laddr"
        self.world.change(process__args=f"start --home {self.home} --wrong {flag} tcp://[::1]:1")
        self.crash()
        text = self.await_concern("its arguments")["text"]
        self.assertNotIn("put-back", text)
        self.assertIn(flag, text)

    def test_a_halts_flag_that_the_agent_has_not_read_yet_stays(self) -> None:
        self.world.change(process__args=f"start --home {self.home} --wrong")
        self.crash()
        self.await_concern("put-back")
        self.edit(self.agent.conf, "--wrong", "--wrong --halt-height=9999")
        self.assertNotIn("put-back", self.await_concern("--halt-height")["text"])
        self.assertEqual(list((self.kept / "put-back").iterdir()), [])

    def test_an_edit_outlasts_a_restart_of_the_agent(self) -> None:
        self.edit(self.app, '"default"', '"wrong"')
        self.agent.stop()
        self.world.ready(0).asked(lambda: self.world.signs(self.world.head() - 5), "it signs")
        time.sleep(10)  # in which the new agent sees the old run work
        self.crash()
        self.type(self.await_concern("put-back/app.toml")["remedy"])
        self.await_signing()

    def test_an_edit_that_works_is_kept(self) -> None:
        self.edit(self.app, '"default"', '"nothing"')
        self.crash()
        self.world.until(lambda: "nothing" in (self.kept / "config/app.toml").read_text(), "kept")

    def test_a_waiting_restart_ends_once_the_start_keeps_failing(self) -> None:
        self.edit(self.app, '"default"', '"wrong"')
        self.crash()
        self.await_concern("stagger reboot")  # which needs no turn then
        status, *said = self.agent.command("reboot", "--wait")
        self.assertEqual(status, FAILED, said)
        self.type(self.await_concern("put-back/app.toml")["remedy"])
        self.await_signing()

    def test_the_arguments_return(self) -> None:
        working = self.agent.conf.read_text()
        self.world.change(process__args=f"start --home {self.home} --wrong={SECRET}")
        self.crash()
        concern = self.await_concern("its arguments")
        self.assertNotIn(SECRET, json.dumps(concern))
        self.type(concern["remedy"])
        self.assertEqual(self.agent.conf.read_text(), working)
        self.await_concern("restart the agent, which")


class EmptyCopy(Host):
    def test_a_copy_that_a_power_cut_has_emptied_is_not_put_back(self) -> None:
        self.agent.stop()
        for copy in (self.kept / "config").iterdir():
            copy.write_text("")
        (self.home / "data/damage").write_text("wrong")
        self.crash()
        self.agent.start()
        self.assertNotIn("put-back", self.await_concern("out of phase")["text"])


class Pages(Host):
    def make_more_settings(self) -> dict[str, str]:
        self.pages = self.net.home / "pages"
        self.pages.touch()
        self.world.tool("page", f'echo "$STAGGER_NEWS_LEVEL $STAGGER_NEWS_LINE" >>{self.pages}')
        return {"notify.command": str(self.world.tools / "page")}

    def await_page(self) -> str:
        return str(poll(self.pages.read_text, "a page is sent", patience_s=120, again_s=1))

    def pause(self, expected: str) -> None:
        self.type(f"stagger pause --force --stop --reason work --expected {expected} --wait")

    def test_the_first_page_names_no_data_for_an_error_that_does_not(self) -> None:
        (self.home / "data/damage").write_text("wrong")
        self.crash()
        self.assertNotIn("--snapshot", self.await_page())
        self.await_concern(SNAPSHOT)

    def test_crashes_after_a_maintenance_end_its_wait_and_are_an_incident(self) -> None:
        self.pause("9m")
        (self.home / "data/damage").write_text("wrong")
        status, said = self.agent.command("unpause", "--wait")
        self.assertEqual(status, FAILED, said)
        self.await_page()
        rows = json.loads(self.world.run(0, "stagger history --json").stdout)["rows"]
        self.assertEqual(max(rows, key=lambda row: row["missed"])["type"], "incident")

    def test_a_return_that_succeeds_prints_no_alarm(self) -> None:
        (self.home / "slow").touch()
        self.pause("5s")
        self.await_page()
        status, said = self.agent.command("unpause", "--wait")
        self.assertEqual((status, "critical" in said), (0, False), said)


class SettingsWithSilentRpc(Host):
    def make_more_settings(self) -> dict[str, str]:
        self.door = SwitchableProxy(self.net.urls[0])
        return {"chain.node": self.door.url}

    def read_history(self) -> dict[str, Any]:
        return json.loads(self.world.run(0, "stagger history --json").stdout)

    def test_a_node_that_signs_has_no_downtime_and_one_that_is_frozen_has(self) -> None:
        before = self.read_history()
        self.door.leads_to("")
        self.await_concern("chain.node", "rpc-silent")
        history = self.read_history()
        self.assertEqual(history["rows"], before["rows"])
        self.assertEqual(history["totals"]["down_ms"], before["totals"]["down_ms"])
        os.kill(self.net.pid(0), signal.SIGSTOP)
        self.addCleanup(os.kill, self.net.pid(0), signal.SIGCONT)
        self.world.until(
            lambda: self.read_history()["totals"]["down_ms"] > before["totals"]["down_ms"],
            "the freeze counts",
        )

    def test_an_edit_is_named_only_once_the_silent_node_has_loaded_it(self) -> None:
        """A new agent can answer the silence with a start step, which finds the node running."""
        self.edit(self.app, "default", "nothing")
        self.door.leads_to("")
        self.assertEqual(list_commands(self.await_concern("chain.node", "rpc-silent")), [])
        self.crash()
        concern = self.await_concern("app.toml", "rpc-silent")
        self.assertNotIn("remedy", concern)
        self.assertEqual(list_commands(concern)[-1], "stagger reboot --now")
        self.edit(self.app, "halt-height = 0", "halt-height = 9000000")
        merged = self.kept / "put-back/app.toml"
        self.world.until(lambda: "9000000" in merged.read_text(), "the merged file follows")


class Container(unittest.TestCase):
    def test_changed_arguments_are_named(self) -> None:
        world = self.enterContext(World("cosmos"))
        net = world.devnet()
        engine = self.enterContext(StackEngine(world.tools, net.home_of(0), ["/scaller", "start"]))
        settings = {
            "runtime.driver": "docker",
            "docker.container": NAME,
            "docker.socket": engine.socket_path,
            "process.home": net.home_of(0),
        }
        kept = world.ready(0, settings).dir / "working-settings"
        world.until((kept / "arguments").exists, "the agent has seen the node work")
        net.node("stop", 0)
        engine.containers[0]["Args"] += ["--wrong", SECRET]
        engine.act(engine.containers[0], "stop", {}, None)
        text = world.wait_for("node-down", says="last worked: its arguments")
        self.assertNotRegex(text, f"{SECRET}|snapshot")
        self.assertIn("create its container again", text)
        self.assertIn(SECRET, (kept / "present-arguments").read_text())


class VersionAndData(Host):
    def replace_binary(self, old: str, new: str) -> None:
        self.world.until(
            (self.home / "cosmovisor/.stagger-backups/running/.stagger").exists, "it has a copy"
        )
        other = self.binary.with_name("new")
        other.write_text(self.binary.read_text().replace(old, new))
        other.chmod(0o755)
        other.rename(self.binary)

    def test_no_binary_returns_after_a_halt_height_of_the_operator(self) -> None:
        halt = self.world.head() + 40
        self.edit(self.app, "height = 0", f"height = {halt}")
        self.crash()
        self.world.until(lambda: str(halt) in (self.kept / "config/app.toml").read_text(), "kept")
        self.world.wait_for("node-halted")
        self.replace_binary("if grep", "if true || grep")
        self.edit(self.app, f"height = {halt}", "height = 0")
        self.type("stagger reboot")
        text = self.await_concern("its binary has changed")["text"]
        self.assertNotIn("version that has worked", text)

    def test_a_replaced_binary_returns(self) -> None:
        self.replace_binary("if grep", "if true || grep")
        self.edit(self.app, '"default"', '"nothing"')
        self.crash()
        concern = self.await_concern('"remedy": "stagger reboot --to genesis --file /')
        self.assertIn("put-back/app.toml", " ".join(list_commands(concern)))
        self.assertNotIn("snapshot", concern["text"])
        self.type(concern["remedy"])
        self.await_signing()

    def test_a_binary_that_fails_after_it_has_worked_is_undone_before_the_data(self) -> None:
        worked = (self.kept / "run.json").read_text()
        self.replace_binary("if grep", f"if [ -e {self.home}/late ] || grep")
        self.crash()
        self.world.until(lambda: (self.kept / "run.json").read_text() != worked, "it has worked")
        time.sleep(30)  # in which the agent takes it for the operator's own patch
        (self.home / "late").touch()
        self.crash()
        commands = list_commands(self.await_concern(SNAPSHOT))
        self.assertLess(commands.index("stagger rollback"), commands.index(SNAPSHOT))
        self.type("stagger rollback")
        self.await_signing()

    def test_a_new_binary_is_not_given_up_for_a_port_in_use(self) -> None:
        self.replace_binary("if grep", "# a good build\nif grep")
        (self.home / "taken").touch()
        self.crash()
        concern = self.await_concern("go back to the version")
        self.assertIn("address already in use", concern["text"])
        self.assertNotIn("--to", concern["remedy"])
        (self.home / "taken").unlink()
        self.await_signing()

    def test_without_a_change_the_data_are_replaced_but_not_in_a_halt(self) -> None:
        (self.home / "data/damage").write_text("wrong")
        self.crash()
        concern = self.await_concern("a restart has not helped")
        self.assertEqual(list_commands(concern)[-1], SNAPSHOT)
        self.assertNotRegex(concern["text"], "--to genesis|put-back|rollback")
        self.net.node("stop", 3)
        self.assertNotRegex(self.await_concern("keep its data")["text"], "snapshot|backup")
        self.await_concern("stagger reboot --to NAME --file FILE", "chain-stopped")

    def test_a_frozen_node_keeps_its_restart_when_the_agent_restarts(self) -> None:
        frozen = self.net.pid(0)
        time.sleep(60)  # for which a new agent can take a process for one that starts
        self.addCleanup(lambda: self.net.pid(0) == frozen and os.kill(frozen, signal.SIGKILL))
        self.world.signal(0, signal.SIGSTOP)
        self.await_concern('"remedy": "stagger reboot"', "node-hangs")
        self.agent.stop()
        self.agent.start()
        poll(
            lambda: (self.world.status()["concerns"] or [{}])[0].get("remedy") == "stagger reboot",
            "the new agent advises the restart too, and does not wait for a start",
            patience_s=30,
            again_s=1,
        )
