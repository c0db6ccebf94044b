"""Tests the check for a second signer that a node makes itself after a maintenance, on a Cosmos
devnet and without chain.others."""

import json
import shutil
import subprocess
import time

from tests.agent import test_second_signer as second_signer
from tests.support.net import STAGGER
from tests.support.spare import STATE, read_signed_height

AFTER_BLOCKS = 12
SETTING = "double_sign_check_height = 8"

setUpModule = second_signer.setUpModule


class Case(second_signer.Case):
    log_level = "info"

    def choose_settings(self):
        return {"chain.others": None}

    def begin(self):
        self.config = self.home / "config/config.toml"
        self.original = f'log_level = "{self.log_level}"\n{self.config.read_text()}'
        self.config.write_text(self.original)
        self.checks = self.net.home / "checks"
        self.checks.touch()
        program = self.world.program_of(0)
        first, rest = program.read_text().split("\n", 1)
        program.write_text(
            f'{first}\n[ "$1" != start ] || grep -c "^{SETTING}" {self.config} >>{self.checks}\n'
            f"{rest}"
        )
        super().begin()

    def list_checks(self):
        """Returns for each start after the first whether it had the check."""
        return [line == "1" for line in self.checks.read_text().split()[1:]]

    def await_original_settings(self):
        self.world.until(lambda: self.config.read_text() == self.original, "the setting is gone")

    def unpause(self, *words):
        status, said = self.agent.command("unpause", *words)
        self.assertEqual(status, 0, said)

    def expect_bar_next_to_spare(self):
        self.pause()
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)
        signed = read_signed_height(self.home)
        self.unpause()
        self.await_alarm("`stagger unpause --force`")
        self.await_original_settings()
        self.assert_stays_down(self.count_starts())
        self.assertEqual(read_signed_height(self.home), signed)
        self.assertTrue(all(self.list_checks()))

    def expect_return_to_waiting_chain(self):
        self.pause()
        self.net.node("stop", 3)
        head = self.world.head(1)
        self.world.until(self.is_check_due, "the clock counts ten blocks")
        self.unpause("--wait")
        self.world.until(lambda: self.world.head(1) > head + 3, "the chain continues")
        self.assertEqual((self.list_checks()[0], self.list_checks()[-1]), (True, False))
        self.assertEqual(self.config.read_text(), self.original)

    def is_check_due(self):
        record = self.agent.dir / "key.json"
        due_ms = json.loads(record.read_text())["check_due_ms"] if record.exists() else 0
        return 0 < due_ms < time.time() * 1000


class Process(Case):
    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare()
        self.spare.stop()
        self.unpause("--force")
        self.await_signing()
        self.assertFalse(self.list_checks()[-1])

    def test_it_returns_to_a_chain_that_waits(self):
        self.expect_return_to_waiting_chain()

    def test_an_ordinary_return_takes_one_start_and_delays_no_later_one(self):
        self.pause()
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.unpause("--wait")
        self.await_original_settings()
        self.assertEqual(self.agent.command("reboot", "--now", "--wait")[0], 0)
        self.assertEqual(self.list_checks(), [True, False])

    def test_a_short_maintenance_has_no_check(self):
        self.pause()
        self.unpause("--wait")
        self.assertEqual(self.list_checks(), [False])

    def test_the_spares_own_signing_state_explains_its_signatures(self):
        self.pause()
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.spare.stop()
        shutil.copy(self.spare.home / STATE, self.home / STATE)
        self.unpause("--wait")
        self.await_original_settings()

    def test_a_kill_neither_loses_the_check_nor_leaves_its_setting(self):
        self.pause()
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)
        signed = read_signed_height(self.home)
        self.unpause()
        self.world.until(self.list_checks, "the node starts")
        self.agent.kill()
        self.world.until(lambda: not self.net.pid(0), "the node exits")
        self.agent.start()
        self.await_alarm("`stagger unpause --force`")
        self.await_original_settings()
        self.assertEqual(read_signed_height(self.home), signed)

    def test_a_hit_bars_no_other_key(self):
        self.expect_bar_next_to_spare()
        starts, key = self.count_starts(), self.home / "config/priv_validator_key.json"
        key.write_text(key.read_text().replace(self.net.address(0), "AB" * 20))
        self.agent.asked(lambda: self.count_starts() > starts, "the node starts")
        self.net.next_blocks(6, 1)
        record = json.loads((self.agent.dir / "key.json").read_text())
        self.assertEqual(record["elsewhere"]["key"], self.net.address(0))


class QuietLog(Case):
    """The node does not log the height of its hit."""

    log_level = "error"

    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare()

    def test_it_returns_to_a_chain_that_waits(self):
        self.expect_return_to_waiting_chain()


class CommandsWithoutLog(Case):
    """The driver `command` as setup configures it: only command.health shows the node's exits."""

    def choose_settings(self):
        lock, program = self.net.home / "runs", self.world.program_of(0)
        scripts = {
            "start": f"setsid -f flock {lock} {program} start --home {self.home} >/dev/null 2>&1",
            "stop": f"{STAGGER} devnet node stop 0 --dir {self.net.dir}; flock {lock} true",
            "health": f"! flock -n {lock} true",
        }
        for name, line in scripts.items():
            (self.net.home / name).write_text(f"#!/bin/sh\n{line}\n")
            (self.net.home / name).chmod(0o755)
        return {
            **super().choose_settings(),
            **dict.fromkeys(("process.name", "process.args", "process.restart")),
            **{f"command.{name}": str(self.net.home / name) for name in scripts},
            "runtime.driver": "command",
        }

    def begin(self):
        super().begin()
        subprocess.run([self.net.home / "start"], check=True)

    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare()

    def test_it_returns_to_a_chain_that_waits(self):
        self.expect_return_to_waiting_chain()
