"""Takes one validator of a devnet through `stagger upgrade prepare --height`: arming, the halt,
moving, cancelling, and what is refused.

    pytest tests/agent/test_upgrade_agreed.py

The other nodes continue at the height, so a block too many would be there to execute. The chaos
test has the drivers other than `process`.
"""

import json
import re
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any

from tests.runbook.world import PACE, World, find_advised_command
from tests.support.net import poll
from tests.support.record import read_record_part

OLD, NEW = "1.5.2", "1.5.3"
SENTRY = 4
FAR = 100_000
PATIENCE_S = 180


class Case(unittest.TestCase):
    def begin(
        self, chain: str = "cosmos", sdk: str = "", node: int = 0, backups: str = "1"
    ) -> None:
        """Starts a devnet, and an agent that runs this node. On a young plain chain only `signs_on`
        gives a validator a turn."""
        self.world, self.node = self.enterContext(World(chain)), node
        self.net = self.world.devnet(
            chain,
            4,
            "--block-time",
            "400ms",
            *PACE[chain][2:],
            *(("--sentries", "1") if node == SENTRY else ()),
        )
        self.home = self.net.home_of(node)
        settings = self.world.in_its_hands(
            node, process__backups=backups, runtime__signs_on="yes" if chain == "cosmos" else None
        )
        self.net.hand("program", str(self.world.program_of(node)), "--software", OLD + sdk)
        self.binary = self.net.home / "download"
        self.net.hand("program", str(self.binary), "--software", NEW)
        if node == SENTRY:
            self.agent = self.world.agent(
                node, settings | {"account.key_file": None, "chain.others": None}
            ).start()
            self.wait_working()
        else:
            self.agent = self.world.ready(node, settings)

    def type(self, line: str) -> subprocess.CompletedProcess[str]:
        return self.world.run(self.node, f"stagger {line}")

    def prepare(self, height: int, *, file: bool = True) -> subprocess.CompletedProcess[str]:
        done = self.type(
            f"upgrade prepare --name v2 --height {height}"
            + (f" --file {self.binary}" if file else "")
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        return done

    def assert_refused(self, line: str, words: str, status: int = 2) -> None:
        done = self.type(line)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertRegex(done.stderr, words)

    def read_plan(self) -> dict[str, Any]:
        """Returns `upgrade.agreed` of the status; its state is "gone" if there is none."""
        status = self.world.status(self.node)
        return dict(
            (status.get("upgrade") or {}).get("agreed")
            or {"state": "gone" if status.get("ok") else ""}
        )

    def wait_state(self, state: str) -> dict[str, Any]:
        try:
            return dict(
                poll(
                    lambda: (plan := self.read_plan())["state"] == state and plan,
                    f"the plan is {state}",
                    PATIENCE_S,
                    0.3,
                )
            )
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.read_plan()}\n{self.agent.tail()}") from None

    def wait_turn_after_arming(self) -> dict[str, Any]:
        """The node is armed before its turn is over, and a restart that is requested until then
        joins that turn, even during a hold."""
        plan = self.wait_state("armed")
        self.assertEqual(self.type("wait --for done").returncode, 0)
        return plan

    def wait_concern(self, pattern: str) -> None:
        poll(
            lambda: any(
                re.search(pattern, one["text"]) for one in self.world.status(self.node)["concerns"]
            ),
            pattern,
            PATIENCE_S,
            0.3,
        )

    def wait_problem(self, code: str) -> None:
        poll(
            lambda: any(
                one["code"] == code for one in self.world.status(self.node).get("concerns", [])
            ),
            code,
            PATIENCE_S,
            0.3,
        )

    def wait_working(self) -> None:
        since = self.world.head()
        if self.node == SENTRY:
            poll(
                lambda: "in sync" in self.world.status(SENTRY)["headline"],
                "the node is in sync",
                PATIENCE_S,
                0.3,
            )
        else:
            poll(lambda: self.world.signs(since), "the validator signs", PATIENCE_S, 0.3)

    def read_setting(self) -> int:
        found = re.search(r"(?m)^halt-height = (\d+)$", (self.home / "config/app.toml").read_text())
        return int(found[1]) if found else 0

    def read_version(self) -> str:
        return str(self.net.call(self.node, "abci_info")["response"]["version"])

    def read_history(self) -> list[tuple[str, int, str | None]]:
        return [
            (one["name"], one["height"], one["verdict"])
            for one in json.loads(self.type("upgrade history --json").stdout)["upgrades"]
        ]

    def assert_upgraded(self, height: int, last_old_block: int) -> None:
        self.wait_state("gone")
        self.wait_working()
        self.assertEqual((self.read_version(), self.read_setting()), (NEW, 0))
        self.assertEqual(
            json.loads((self.home / "data/halted").read_text())["executed"], last_old_block
        )
        self.assertEqual(len(list(self.home.glob("data-backup-*Z"))), 1)
        self.assertIn(("v2", height, "pass"), self.read_history())


class Crossing(Case):
    def test_no_version_from_before_the_height_returns_unless_it_is_forced(self) -> None:
        self.begin()
        for patch in ("p1", "p2"):
            self.world.program_of(0, patch).parent.mkdir(parents=True)
            self.net.hand("program", str(self.world.program_of(0, patch)), "--software", OLD)
            self.assertEqual(self.type(f"reboot --to {patch} --wait").returncode, 0)
            self.net.wait_height(self.world.head() + 8)
        self.prepare(self.world.head() + 50)
        self.wait_state("gone")
        record = self.agent.dir / "owner.json"
        poll(  # the earlier era ends only then (E2)
            lambda: json.loads(record.read_text())["owner"]["versions"][0]["era"] > 0,
            "the agent has seen the new version follow the chain",
            PATIENCE_S,
            0.3,
        )
        self.assert_refused("reboot --to p1", "before the chain's latest upgrade.*--force")
        copy = self.world.program_of(0, "copy")
        copy.parent.mkdir(parents=True)
        shutil.copy(self.world.program_of(0, "p1"), copy)
        self.assert_refused("reboot --to copy", "before the chain's latest upgrade.*--force")
        self.assertEqual(self.type("reboot --to p1 --force").returncode, 0)

    def test_no_backup_is_claimed_if_none_is_made(self) -> None:
        self.begin(backups="0")
        self.prepare(self.world.head() + 50)
        self.assertIn("with no backup", self.agent.says("has come, and upgrade v2"))
        self.wait_state("gone")
        self.assert_refused("rollback", "you need a snapshot")

    def test_what_would_go_unnoticed_is_said_beforehand(self) -> None:
        self.begin("dcl", "-sdk-0.47")
        settings = self.home / "config/config.toml"
        settings.write_text('log_level = "state:info,*:error"\n' + settings.read_text())
        self.assertIn("log_level", self.prepare(FAR).stdout)
        self.assertIn(
            "replaced the binary of the current version",
            self.type(f"upgrade prepare --name genesis --file {self.binary}").stdout,
        )

    def test_0_50_10_reports_the_height_and_does_not_execute_its_block(self) -> None:
        self.begin()
        height = self.world.head() + 50
        self.assertIn(f"agreed height {height}", self.prepare(height).stdout)
        self.assertEqual(self.wait_state("armed")["proof"], "query")
        self.assertIn("armed", self.type("upgrade status").stdout)
        self.assert_refused("reboot --to v2", "agreed height")
        self.assert_upgraded(height, height - 1)
        self.assert_refused("reboot --to genesis", "from before upgrade v2")

    def test_dcl_is_armed_in_a_real_turn_and_never_restarted_at_the_height(self) -> None:
        self.begin("dcl")
        height = self.world.head() + 80
        self.prepare(height, file=False)
        self.assertEqual(self.wait_state("armed")["proof"], "start")
        self.wait_state("halted")
        self.agent.kill()
        self.agent.start()
        self.world.wait_for("upgrade-lacks", says="v2", limit_s=PATIENCE_S)
        self.assertEqual(self.read_setting(), height)
        self.assertEqual(self.type(f"upgrade prepare --name v2 --file {self.binary}").returncode, 0)
        self.assert_upgraded(height, height)

    def test_a_plan_is_recorded_without_an_agent_and_survives_kills_at_each_save(self) -> None:
        self.begin("cosmos", "-sdk-0.50.9")
        self.agent.stop()
        height = self.world.head() + 150
        self.assertIn("no agent is running", self.prepare(height).stderr)
        record, seen = self.agent.dir, ""
        self.agent.start()
        while (
            now := poll(
                lambda seen=seen: (text := read_or_gone(record)) != seen and text,
                "the record changes",
                PATIENCE_S,
            )
        ) != "gone":
            seen = now
            self.assertNotIn("missed", now, self.agent.tail())
            self.agent.kill()
            self.agent.start()
        self.assert_upgraded(height, height)

    def test_a_voted_plan_comes_first_and_leaves_the_node_armed(self) -> None:
        self.begin("dcl")
        self.prepare(FAR)
        self.wait_state("armed")
        self.world.bring(0, "v1.6")
        voted = self.world.head() + 30
        self.world.tx([1], "submit-upgrade", "--name", "v1.6", "--height", str(voted))
        self.world.tx([2], "approve-upgrade", "--name", "v1.6")
        poll(
            lambda: (self.home / "cosmovisor/current").resolve().name == "v1.6",
            "the voted version is installed",
            PATIENCE_S,
            0.3,
        )
        plan = self.wait_state("armed")
        self.assertEqual((plan["armed_height"], self.read_setting()), (FAR, FAR))


class Recovering(Case):
    """The operator types the commands as status prints them."""

    def obey(self, words: str) -> None:
        def find_line() -> str:
            line = find_advised_command(self.agent.status())
            return line if words in line else ""

        done = self.world.run(0, self.agent.asked(find_line, words))
        self.assertEqual(done.returncode, 0, done.stderr)

    def restore_older_backup(self) -> None:
        for line in ("pause --stop --reason backup --wait", "backup make", "unpause --wait"):
            self.assertEqual(self.type(line).returncode, 0, line)
        older, height = next(self.home.glob("data-backup-*Z")).name, self.world.head() + 50
        self.world.change(process__backups=3)
        self.world.ready()
        self.prepare(height)
        self.wait_state("gone")
        self.net.next_blocks(10, 1)
        self.assertEqual(self.type("pause --force --stop --reason data --wait").returncode, 0)
        done = self.type(f"backup restore {older}")
        self.assertIn(f"halts at height {height} again", done.stdout, done.stderr)
        self.assertFalse((self.home / "data/halted").exists())
        self.agent.kill()
        self.agent.start()
        self.agent.asked(lambda: self.type("unpause").returncode == 0, "the maintenance ends")
        self.agent.says("upgrade v2 has succeeded")
        self.wait_state("gone")
        self.wait_working()
        self.assertEqual((self.read_version(), self.read_setting()), (NEW, 0))
        # A devnet node takes the height of its data from its signing state, and so halts late.
        # The real scenario's step `agreed_height` shows that the switch is at the right block.
        self.assertTrue((self.home / "data/halted").exists())
        self.assertEqual(self.read_history(), [("v2", height, "pass")])
        self.assertIn('"restored":null', self.type("upgrade history --json").stdout)

    def test_an_older_backup_halts_again(self) -> None:
        self.begin()
        self.restore_older_backup()

    def test_an_older_backup_exits_at_the_height_again(self) -> None:
        self.begin("dcl")
        self.restore_older_backup()

    def test_only_the_backup_of_the_halt_keeps_a_version_that_has_not_signed(self) -> None:
        self.begin(backups="3")
        for line in ("pause --stop --reason backup --wait", "backup make", "unpause --wait"):
            self.assertEqual(self.type(line).returncode, 0, line)
        good = self.binary.read_text()
        self.binary.write_text(good.replace("\nexec ", '\n[ "$1" != start ] || exit 2\nexec ', 1))
        self.prepare(self.world.head() + 30)
        self.world.wait_for(says="ended with status 2", limit_s=60)
        self.agent.stop()
        older, of_halt = sorted(one.name for one in self.home.glob("data-backup-*Z"))
        for backup, version in ((of_halt, "v2"), (older, "genesis")):
            done = self.type(f"backup restore {backup}")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual((self.home / "cosmovisor/current").resolve().name, version)

    def test_a_backup_has_its_height_without_a_signing_state(self) -> None:
        """A node with a remote signer leaves that file at height 0."""
        self.begin()
        before = self.world.head()
        self.net.next_blocks(5, 1)
        self.assertEqual(self.type("pause --stop --reason backup --wait").returncode, 0)
        state = self.home / "data/priv_validator_state.json"
        state.write_text('{"height": "0", "round": 0, "step": 0}')
        self.assertEqual(self.type("backup make").returncode, 0)
        (backup,) = json.loads(self.type("backup list --json").stdout)["backups"]
        self.assertIn(backup["height"], range(before, self.world.head() + 1))

    def test_each_step_after_a_missed_height_is_shown(self) -> None:
        self.begin()
        spoiled = self.home / "data/spoiled"
        fails = (
            f'[ "$1" = start -a -e {spoiled} ] && echo panic: wrong Block.Header.AppHash && exit 2'
        )
        self.binary.write_text(self.binary.read_text().replace("\nexec ", f"\n{fails}\nexec ", 1))
        spoiled.touch()
        self.type("hold")
        height = self.world.head() + 15
        self.prepare(height)
        self.agent.stop()  # or it would arm the node despite the hold
        self.world.until(lambda: self.world.head() > height + 2, "the height has passed")
        self.agent.start()
        self.wait_state("missed")
        self.type("unhold")
        self.obey("reboot --to v2")
        self.obey("pause")
        said = self.world.wait_for("height-missed", says="load a snapshot from after", limit_s=60)
        last = said.split("`")[1]
        self.assertEqual(self.type("wait --for out").returncode, 0)
        spoiled.unlink()
        self.assertEqual(self.world.run(0, last).returncode, 0)
        self.wait_state("gone")
        self.wait_working()
        self.assertEqual(self.read_version(), NEW)

    def test_an_own_halt_height_takes_one_command(self) -> None:
        self.begin()
        height = self.world.head() + 25
        (self.home / "config/app.toml").write_text(f"halt-height = {height}\n")
        self.assertEqual(self.type(f"upgrade prepare --name v2 --file {self.binary}").returncode, 0)
        self.assertEqual(self.type("reboot --now").returncode, 0)
        self.obey(f"upgrade prepare --name v2 --height {height}")
        self.assert_upgraded(height, height - 1)

    def test_the_rescue_of_an_upgrade_has_no_warning(self) -> None:
        self.begin()
        good = self.binary.read_text()
        self.binary.write_text(good.replace("\nexec ", '\n[ "$1" != start ] || exit 2\nexec ', 1))
        self.prepare(self.world.head() + 30)
        self.world.wait_for("upgrade-fails", limit_s=60)
        self.binary.write_text(good)
        done = self.type(f"upgrade prepare --name v2 --file {self.binary}")
        self.assertNotIn("warning", done.stdout + done.stderr)
        self.wait_state("gone")
        self.assertEqual(self.read_version(), NEW)

    def undo_early_link(self, *, is_started: bool) -> None:
        self.begin("dcl")
        self.world.bring(0, "v1.6")
        self.world.tx([1], "submit-upgrade", "--name", "v1.6", "--height", str(FAR))
        self.world.tx([2], "approve-upgrade", "--name", "v1.6")
        self.agent.until(lambda status: status["upgrade"], "it knows the plan")
        link = self.home / "cosmovisor/current"
        link.unlink()
        link.symlink_to("upgrades/v1.6")
        if is_started:
            self.net.node("kill", 0)
            self.net.next_blocks(30, 1)
        self.obey("reboot --to genesis")
        self.agent.asked(lambda: link.resolve().name == "genesis", "the link is back")
        self.wait_working()

    def test_a_link_that_was_moved_too_early_takes_one_command(self) -> None:
        self.undo_early_link(is_started=False)

    def test_a_version_that_was_started_too_early_takes_one_command(self) -> None:
        self.undo_early_link(is_started=True)


class Sentry(Case):
    def test_a_node_that_signs_nothing_exits_at_the_height_while_no_agent_runs(self) -> None:
        self.begin("dcl", node=SENTRY)
        height = self.world.head() + 80
        self.prepare(height)
        self.wait_state("armed")
        self.agent.kill()
        poll(
            lambda: not self.net.pid(SENTRY) and self.world.head() > height + 2,
            "the node has exited",
            PATIENCE_S,
            0.3,
        )
        self.agent.start()
        self.assert_upgraded(height, height)

    def test_a_deleted_log_does_not_take_the_old_version_past_the_height(self) -> None:
        self.begin("dcl", node=SENTRY)
        height = self.world.head() + 80
        self.prepare(height)
        self.wait_turn_after_arming()
        self.agent.kill()
        poll(lambda: not self.net.pid(SENTRY), "the node has exited", PATIENCE_S, 0.3)
        (self.agent.dir / "node.log").unlink()
        self.agent.start()
        self.wait_problem("arming-blocked")
        self.assertEqual(self.type("upgrade go").returncode, 0)
        self.assert_upgraded(height, height)

    def test_the_next_agent_does_not_restart_a_sentry_that_has_halted_without_a_word(self) -> None:
        self.begin("dcl", "-sdk-0.47", SENTRY)
        settings, binary, starts = (
            self.home / "config/config.toml",
            self.world.program_of(SENTRY),
            self.net.home / "starts",
        )
        settings.write_text('log_level = "error"\n' + settings.read_text())
        real = binary.rename(self.net.home / "real")
        binary.write_text(
            f'#!/bin/sh\n[ "$1" != start ] || {{ echo >>{starts}; exec >/dev/null 2>&1; }}\n'
            f'exec {real} "$@"\n'
        )
        binary.chmod(0o755)
        height = self.world.head() + 80
        self.prepare(height)
        self.wait_turn_after_arming()
        self.assertEqual(self.type("pause --reason disk --expected 5m --wait").returncode, 0)
        self.agent.stop()
        self.net.wait_height(height + 5)
        starts.unlink()
        self.agent.start()
        poll(lambda: self.type("unpause").returncode == 0, "the maintenance ends", PATIENCE_S, 0.3)
        self.wait_problem("node-maybe-halted")
        self.agent.kill()
        self.agent.start()
        self.wait_problem("arming-blocked")
        self.assertEqual(starts.read_text(), "\n", self.agent.log())
        self.assertEqual(self.type("upgrade go").returncode, 0)
        self.wait_state("gone")
        self.assertEqual(
            (self.read_version(), json.loads((self.home / "data/halted").read_text())["executed"]),
            (NEW, height),
        )


def read_or_gone(agent_dir: Path) -> str:
    return str(read_record_part(agent_dir, "agreed") or "gone")


class Changing(Case):
    def test_moving_and_cancelling_take_a_turn_and_show_as_armed_until_then(self) -> None:
        self.begin()
        before = (self.home / "config/app.toml").read_text()
        self.prepare(FAR)
        self.wait_turn_after_arming()
        self.type("hold")
        self.assertRegex(self.prepare(FAR + 1).stderr, "no turn can come.* height 100000")
        self.assertEqual(self.wait_state("moving")["armed_height"], FAR)
        self.type("unhold")
        self.assertEqual(self.wait_turn_after_arming()["armed_height"], FAR + 1)
        self.type("hold")
        self.assertIn("still armed", self.type("upgrade cancel").stdout)
        self.assertTrue(self.wait_state("cancelled")["armed"])
        self.type("unhold")
        self.wait_state("gone")
        self.assertEqual((self.home / "config/app.toml").read_text(), "halt-height = 0\n" + before)
        self.assertEqual(self.read_history(), [("v2", FAR, "off"), ("v2", FAR + 1, "off")])

    def test_a_plan_that_never_reached_the_node_is_dropped_without_a_restart(self) -> None:
        self.begin("dcl")
        self.type("hold")
        pid = self.net.pid(0)
        self.prepare(FAR)
        self.assertEqual(self.type("upgrade cancel").returncode, 0)
        self.wait_state("gone")
        poll(
            lambda: self.world.status()["errand"] == "none",
            "the turn is withdrawn",
            PATIENCE_S,
            0.3,
        )
        self.assertEqual((self.net.pid(0), self.read_setting()), (pid, 0))

    def test_a_halted_node_continues_with_the_old_version_when_the_plan_is_cancelled(self) -> None:
        self.begin()
        self.prepare(self.world.head() + 40, file=False)
        self.wait_state("halted")
        self.assertEqual(self.type("upgrade cancel").returncode, 0)
        self.wait_state("gone")
        self.wait_working()
        self.assertEqual(self.read_version(), OLD)

    def test_a_plan_can_move_after_its_height_has_come_in_a_maintenance(self) -> None:
        self.begin()
        height = self.world.head() + 40
        self.prepare(height)
        self.wait_turn_after_arming()
        self.assertEqual(self.type("pause --force --stop --reason disk --wait").returncode, 0)
        self.agent.until(lambda status: status["situation"] == "unmanaged", "the height has come")
        self.prepare(FAR)
        status = self.agent.until(lambda status: status["upgrade"]["height"] == FAR, "it has moved")
        self.assertIsNone(status["situation"])

    def test_a_setting_that_was_replaced_is_written_again(self) -> None:
        self.begin()
        self.prepare(FAR)
        self.wait_state("armed")
        (self.home / "config/app.toml").write_text('minimum-gas-prices = "1stake"\n')
        poll(lambda: self.read_setting() == FAR, "the height is back", PATIENCE_S, 0.3)


class Refusing(Case):
    def test_what_cannot_be_planned_installs_nothing(self) -> None:
        self.begin()
        self.assert_refused(
            f"upgrade prepare --name v2 --height 2 --file {self.binary}", "height 2 has passed"
        )
        self.assert_refused(
            f"upgrade prepare --name genesis --height {FAR} --file {self.binary}", "runs now"
        )
        self.assert_refused(f"upgrade prepare --height {FAR}", "needs --name", 1)
        self.assert_refused("upgrade cancel", "has no plan")
        self.assert_refused(
            f"upgrade prepare --name v2 --height {FAR} --file /nowhere", "nowhere", 1
        )
        (self.home / "config/app.toml").write_text("halt-height = 77777\n")
        self.assert_refused(
            f"upgrade prepare --name v2 --height {FAR}", "has halt-height = 77777 already"
        )
        self.assertFalse(self.world.program_of(0, "v2").exists())
        self.assertEqual(self.read_plan()["state"], "gone")

    def test_a_turn_that_cannot_come_raises_an_alarm(self) -> None:
        self.begin("dcl")
        hook = self.net.home / "hook"
        hook.write_text("#!/bin/sh\n")
        hook.chmod(0o755)
        self.world.change(hooks__pre_stop=str(hook))
        self.world.ready()
        hook.chmod(0o644)
        self.prepare(FAR)
        self.wait_concern("no turn can come.*hooks.pre_stop")
        self.assertEqual(self.type("pause --reason disk --wait").returncode, 0)
        self.wait_concern("keeps running in its maintenance")
        self.assertEqual(find_advised_command(self.agent.status()), "", "it would be refused")
        hook.chmod(0o755)
        self.agent.until(
            lambda status: find_advised_command(status) == "stagger reboot --end-maintenance",
            "the restart is advised after the repair",
        )
        self.assertEqual(self.type("reboot --end-maintenance").returncode, 0)
        self.wait_state("armed")

    def test_a_flag_overrules_the_file(self) -> None:
        self.begin()
        self.world.change(process__args=f"start --home {self.home} --halt-height 0")
        self.world.ready()
        self.assert_refused(f"upgrade prepare --name v2 --height {FAR}", "overrules app.toml")

    def test_a_halt_time_is_refused(self) -> None:
        self.begin()
        self.world.change(process__args=f"start --home {self.home} --halt-time 9999999999")
        self.world.ready()
        self.assert_refused(f"upgrade prepare --name v2 --height {FAR}", "has a halt-time")

    def test_a_variable_that_the_agent_cannot_see_is_found_by_the_query(self) -> None:
        self.begin()
        program = self.world.program_of(0)
        program.write_text(program.read_text().replace("exec ", "SIMD_HALT_HEIGHT=0 exec ", 1))
        self.prepare(FAR)
        self.assertFalse(self.wait_state("blocked")["armed"])
        self.world.wait_for(
            "arming-blocked", says="reports 0; remove the flag or variable", limit_s=PATIENCE_S
        )
