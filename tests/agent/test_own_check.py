"""Tests the check for a second signer that a node makes itself after a maintenance, on a devnet,
and mostly without chain.others."""

import contextlib
import fcntl
import json
import os
import shutil
import signal
import subprocess
import time
from pathlib import Path

from tests.agent import test_second_signer as second_signer
from tests.support.agent_case import Proxy
from tests.support.net import STAGGER
from tests.support.rpc_server import RpcError
from tests.support.spare import STATE, read_signed_height

AFTER_BLOCKS = 12
LATE_S = 360
LISTENING = "config/stagger-signs-nothing.json"
SETTING = "double_sign_check_height = 8"

setUpModule = second_signer.setUpModule


class Case(second_signer.Case):
    log_level = "info"

    def choose_settings(self):
        self.alerts = self.net.home / "alerts"
        self.alerts.touch()
        notify = f"sh -c 'echo \"$STAGGER_NEWS_CODE\" >>{self.alerts}'"
        return {"chain.others": None, "notify.command": notify}

    def begin(self):
        self.connect()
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

    def await_signing(self):
        since = self.world.head()
        self.agent.until(
            lambda status: (
                status["stage"] == "running" and self.does_node_answer() and self.world.signs(since)
            ),
            "the node signs",
        )

    def find_node(self):
        """Returns its pid, or 0. The devnet does not know that of a node with the file `peers`."""
        for folder in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                is_devnet = (folder / "exe").resolve() == Path(STAGGER).resolve()
                if is_devnet and f"\0{self.home}\0" in (folder / "cmdline").read_text():
                    return int(folder.name)
        return 0

    def connect(self):
        self.write_peers("all", *map(self.read_node_id, (1, 2, 3)))

    def cut_off(self):
        self.write_peers(str(read_signed_height(self.home) - 1))

    def write_peers(self, *lines):
        (self.home / "peers.new").write_text("\n".join(lines) + "\n")
        (self.home / "peers.new").rename(self.home / "peers")

    def read_node_id(self, number):
        return self.net.call(number, "status")["node_info"]["id"]

    def list_checks(self):
        """Returns for each start after the first whether it had the check."""
        return [line == "1" for line in self.checks.read_text().split()[1:]]

    def await_original_settings(self):
        self.world.until(lambda: self.config.read_text() == self.original, "the setting is gone")

    def unpause(self, *words):
        status, said = self.agent.command("unpause", *words)
        self.assertEqual(status, 0, said)

    def hand_over_to_spare(self):
        self.pause()
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)

    def await_next_start(self, cause):
        starts = self.count_starts()
        cause()
        self.world.until(
            lambda: self.count_starts() > starts and self.does_node_answer(), "the node starts"
        )
        self.net.next_blocks(AFTER_BLOCKS, 1)

    def kill_node(self):
        pid = self.find_node()
        self.assertTrue(pid)
        os.kill(pid, signal.SIGKILL)

    def boot(self):
        self.agent.kill()
        self.kill_node()
        self.world.until(lambda: not self.find_node(), "the node is gone")
        self.world.booting.touch()
        self.world.boot()

    def restart_node(self):
        self.assertEqual(self.agent.command("reboot", "--now")[0], 0)

    def expect_bar_next_to_spare(self, *disturbances):
        """Each of the disturbances restarts the node before it has peers."""
        self.hand_over_to_spare()
        signed = read_signed_height(self.home)
        if disturbances:
            self.cut_off()
            for cause in (self.unpause, *disturbances):
                self.await_next_start(cause)
            self.connect()
        else:
            self.unpause()
        self.await_alarm("`stagger unpause --force`")
        self.await_original_settings()
        self.assert_stays_down(self.count_starts())
        self.assertEqual(read_signed_height(self.home), signed)
        self.assertTrue(all(self.list_checks()))

    def expect_return_to_waiting_chain(self, blocks=0):
        """The chain halts so many blocks after the node's stop."""
        self.pause()
        if blocks:
            self.net.next_blocks(blocks, 1)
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

    def test_no_restart_and_no_number_of_kills_ends_the_check(self):
        self.expect_bar_next_to_spare(self.restart_node, *[self.kill_node] * 4)

    def test_a_boot_does_not_end_the_check(self):
        self.expect_bar_next_to_spare(self.boot)

    def test_a_signing_state_that_is_copied_in_does_not_end_the_check(self):
        self.hand_over_to_spare()
        self.cut_off()
        self.await_next_start(self.unpause)
        shutil.copy(self.spare.home / STATE, self.home / STATE)
        self.await_next_start(self.restart_node)
        self.assertEqual(self.list_checks(), [True, True])

    def test_a_check_that_becomes_due_after_the_first_start_is_made(self):
        self.pause()
        self.cut_off()
        self.await_next_start(self.unpause)
        self.await_next_start(self.restart_node)
        self.assertEqual(self.list_checks(), [False, True])

    def test_a_tool_that_holds_the_databases_does_not_prevent_the_check(self):
        lock = self.home / "data/application.db/LOCK"
        lock.parent.mkdir(exist_ok=True)
        with lock.open("a") as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            self.pause_without_waiting()
            self.world.until(lambda: not self.find_node(), "the node exits")
            self.world.until(self.is_check_due, "the clock counts ten blocks")

    def pause_without_waiting(self):
        words = "pause", "--force", "--reason", "work"
        self.agent.asked(lambda: self.agent.command(*words)[0] == 0, "the pause")

    def test_force_ends_the_check(self):
        self.pause()
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.cut_off()
        self.await_next_start(self.unpause)
        self.unpause("--force")
        self.await_original_settings()
        self.await_next_start(self.restart_node)
        self.assertEqual(self.list_checks(), [True, False])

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
        self.world.until(lambda: not self.find_node(), "the node exits")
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


class RebootCase(Case):
    """A boot ends the maintenance, and no agent runs until then."""

    def power_off(self):
        words = "pause", "--force", "--until-boot", "--reason", "a disk", "--wait"
        self.agent.asked(lambda: self.agent.command(*words)[0] == 0, "the pause")
        self.agent.kill()

    def power_on(self, down_s):
        """Boots the host, whose node has made its last signature so long ago."""
        signed_at = time.time() - down_s
        os.utime(self.home / STATE, (signed_at, signed_at))
        self.world.booting.touch()
        self.world.boot()


class Reboot(RebootCase):
    def test_a_host_that_comes_back_late_does_not_vote_next_to_a_spare(self):
        self.power_off()
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)
        signed = read_signed_height(self.home)
        self.power_on(LATE_S)
        self.await_alarm()
        self.assertEqual((read_signed_height(self.home), self.list_checks()[0]), (signed, True))

    def test_it_returns_late_to_a_chain_that_waits(self):
        self.power_off()
        self.net.node("stop", 3)
        head = self.world.head(1)
        self.power_on(LATE_S)
        self.world.until(lambda: self.world.head(1) > head + 3, "the chain continues")
        self.assertTrue(self.list_checks()[0])

    def test_an_ordinary_reboot_has_no_check(self):
        self.power_off()
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.power_on(0)
        self.await_signing()
        self.assertEqual(self.list_checks(), [False])


class QuietLog(Case):
    """The node does not log the height of its hit."""

    log_level = "error"

    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare()

    def test_it_returns_to_a_chain_that_waits(self):
        self.expect_return_to_waiting_chain()

    def test_it_returns_to_a_chain_that_has_halted_after_its_last_signature(self):
        self.expect_return_to_waiting_chain(blocks=2)

    def test_earlier_restarts_do_not_count_as_hits(self):
        self.pause()
        self.net.node("stop", 3)
        head = self.world.head(1)
        self.world.until(self.is_check_due, "the clock counts ten blocks")
        self.cut_off()
        for cause in (self.unpause, *[self.kill_node] * 3):
            starts = self.count_starts()
            cause()
            self.world.until(
                lambda starts=starts: self.count_starts() > starts and self.does_node_answer(),
                "the node starts",
            )
        self.write_peers("all", *map(self.read_node_id, (1, 2)))
        self.world.until(lambda: self.world.head(1) > head + 3, "the chain continues")


class HeavyCase(Case):
    """Its node would make the check without catching up, so it listens first."""

    validators = 3

    def connect(self):
        self.write_peers("all", *map(self.read_node_id, (1, 2)))

    def is_set_to_listen(self):
        return LISTENING in self.config.read_text()

    def start_listening_without_peers(self):
        self.pause()
        self.world.until(self.is_check_due, "the clock counts ten blocks")
        self.assertEqual(self.config.read_text(), self.original)
        self.cut_off()
        self.start_again(self.unpause)
        self.assertTrue(self.is_set_to_listen())

    def start_again(self, cause):
        """It awaits no blocks, since the chain can have halted."""
        starts = self.count_starts()
        cause()
        self.world.until(
            lambda: self.count_starts() > starts and self.does_node_answer(), "the node starts"
        )

    def expect_return(self, starts):
        self.await_signing()
        self.await_original_settings()
        self.assertEqual(self.count_starts(), starts)
        self.assertFalse((self.home / LISTENING).exists())

    def let_time_pass(self, seconds):
        began = time.monotonic()
        self.world.until(lambda: time.monotonic() - began > seconds, "the time passes")

    def expect_further_listening(self, seconds):
        starts = self.count_starts()
        self.let_time_pass(seconds)
        self.assertEqual((self.count_starts(), self.is_set_to_listen()), (starts, True))


class ThirdOfPower(HeavyCase):
    def test_the_node_signs_nothing_next_to_a_spare_without_its_agent(self):
        self.hand_over_to_spare()
        signed = read_signed_height(self.home)
        self.cut_off()
        for cause in (self.unpause, self.restart_node, self.kill_node, self.boot):
            self.await_next_start(cause)
            self.assertTrue(self.is_set_to_listen())
        self.agent.kill()
        self.connect()
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.assertEqual(read_signed_height(self.home), signed)
        self.agent.start()
        self.await_alarm("`stagger unpause --force`")
        self.await_original_settings()
        self.assert_stays_down(self.count_starts())
        self.assertEqual(read_signed_height(self.home), signed)

    def test_the_spares_signatures_do_not_end_the_return(self):
        self.hand_over_to_spare()
        status, said = self.agent.command("unpause", "--wait", "--timeout", "60s")
        self.assertNotEqual(status, 0, said)
        self.await_alarm("`stagger unpause --force`")

    def test_a_chain_that_waits_gets_it_back_with_one_restart(self):
        self.start_listening_without_peers()
        starts = self.count_starts()
        self.connect()
        self.expect_return(starts + 1)

    def test_no_time_without_peers_ends_the_listening(self):
        self.start_listening_without_peers()
        self.expect_further_listening(45)

    def test_status_names_the_listening_and_its_way_out(self):
        self.start_listening_without_peers()
        self.await_alarm("`stagger unpause --force`")
        self.start_again(lambda: self.unpause("--force"))
        self.let_time_pass(30)
        self.assertNotIn("unpause --force", self.agent.command("status")[1])

    def test_a_new_agent_restarts_a_node_that_listens(self):
        self.start_listening_without_peers()
        starts = self.count_starts()
        self.agent.kill()
        self.connect()
        self.agent.start()
        self.expect_return(starts + 1)

    def test_force_ends_the_listening(self):
        self.start_listening_without_peers()
        self.start_again(lambda: self.unpause("--force"))
        self.assertFalse(self.is_set_to_listen())
        self.connect()
        self.expect_return(self.count_starts())

    def test_a_node_that_has_started_before_it_was_due_is_not_restarted(self):
        self.pause()
        self.cut_off()
        self.start_again(self.unpause)
        self.world.until(self.is_set_to_listen, "the look is due")
        self.connect()
        self.expect_return(self.count_starts())

    def test_settings_that_were_overwritten_do_not_hide_a_node_that_listens(self):
        self.start_listening_without_peers()
        starts = self.count_starts()
        self.config.write_text(self.original)
        self.world.until(self.is_set_to_listen, "the setting is back")
        self.agent.kill()
        self.config.write_text(self.original)
        (self.home / LISTENING).unlink()
        self.agent.start()
        self.connect()
        self.expect_return(starts + 1)

    def test_a_state_that_was_reset_or_deleted_returns(self):
        self.start_listening_without_peers()
        path = self.home / LISTENING
        state = path.read_text()
        for damage in (lambda: path.write_text('{"height": "0"}'), path.unlink):
            damage()
            self.world.until(lambda: path.exists() and path.read_text() == state, "it is back")

    def test_a_setting_that_cannot_be_removed_leads_to_no_restart(self):
        self.start_listening_without_peers()
        starts, obstacle = self.count_starts(), self.home / "config/config.toml.stagger-draft"
        obstacle.mkdir()
        self.connect()
        self.expect_further_listening(30)
        self.await_alarm("priv_validator_state_file")
        obstacle.rmdir()
        self.expect_return(starts + 1)

    def test_a_node_of_sei_makes_its_check_at_once(self):
        self.config.write_text(f'{self.original}\n[priv-validator]\nstate-file = "{STATE}"\n')
        self.pause()
        self.world.until(self.is_check_due, "the clock counts ten blocks")
        self.cut_off()
        self.start_again(self.unpause)
        self.assertEqual((self.is_set_to_listen(), self.list_checks()), (False, [True]))


class RebootOfListener(HeavyCase, RebootCase):
    def test_an_agent_that_has_seen_no_block_knows_the_power(self):
        self.power_off()
        self.cut_off()
        self.start_again(lambda: self.power_on(LATE_S))
        self.assertTrue(self.is_set_to_listen())


class PeersOfListener(HeavyCase):
    """A proxy decides on which heights the node's peers are said to vote."""

    def choose_settings(self):
        self.heights = None
        proxy = self.enterContext(Proxy(self.net.urls[0], {"dump_consensus_state": self.dump}))
        return super().choose_settings() | {"chain.node": proxy.here}

    def dump(self, _, answer):
        if self.heights is None:
            return answer
        if not self.heights:
            raise RpcError("", -32601, "Method not found")
        states = ({"round_state": {"height": str(height)}} for height in self.heights)
        return answer | {"peers": [{"peer_state": state} for state in states]}

    def start_next_to_spare(self, heights_above_own):
        self.hand_over_to_spare()
        own = read_signed_height(self.home) - 1
        self.heights = [0 if above is None else own + above for above in heights_above_own]
        self.write_peers(str(own), self.read_node_id(1))
        self.start_again(self.unpause)

    def expect_bar(self):
        signed = read_signed_height(self.home)
        self.connect()
        self.await_alarm()
        self.assertEqual(read_signed_height(self.home), signed)

    def test_peers_that_still_sync_do_not_end_the_listening(self):
        self.start_next_to_spare([None, None])
        self.expect_further_listening(45)
        self.expect_bar()

    def test_a_stuck_peer_does_not_hide_one_that_is_ahead(self):
        self.start_next_to_spare([1, 50])
        self.expect_further_listening(3)
        self.expect_bar()

    def test_peers_that_catch_up_themselves_do_not_end_the_listening(self):
        self.start_next_to_spare([-3])
        for _ in range(2):
            self.expect_further_listening(20)
            self.heights = [self.heights[0] + 1]

    def test_an_old_block_does_not_end_the_listening(self):
        self.start_next_to_spare([])
        self.expect_further_listening(22)
        signed = read_signed_height(self.home)
        self.write_peers(str(signed), self.read_node_id(1))
        self.world.until(lambda: self.net.height(0) == signed, "the node takes a block")
        self.expect_further_listening(10)

    def test_a_node_that_hides_its_peers_heights_returns(self):
        self.heights = []
        self.start_listening_without_peers()
        starts = self.count_starts()
        self.connect()
        self.expect_return(starts + 1)


class FailingStatus(Case):
    """A proxy stands before the node, and can pass on everything but its status."""

    def choose_settings(self):
        self.hides_status = False
        proxy = self.enterContext(Proxy(self.net.urls[0], {"status": self.answer_status}))
        return super().choose_settings() | {"chain.node": proxy.here}

    def answer_status(self, _, answer):
        if self.hides_status:
            raise RpcError("", -32601, "Method not found")
        return answer

    def test_blocks_without_a_status_do_not_end_the_check(self):
        def show_only_blocks_and_restart():
            self.hides_status = True
            first = read_signed_height(self.home)
            for height in range(first, first + 4):
                self.write_peers(str(height))
                self.net.next_blocks(AFTER_BLOCKS, 1)
            self.hides_status = False
            self.restart_node()

        self.expect_bar_next_to_spare(show_only_blocks_and_restart)


class Sources(Case):
    """chain.others has two nodes, which can get stuck."""

    def choose_settings(self):
        self.stuck_status = None
        changes = {"status": self.answer_status}
        changes |= {method: self.make_answer(method) for method in ("commit", "block")}
        urls = [self.enterContext(Proxy(self.net.urls[one], changes)).here for one in (1, 2)]
        return super().choose_settings() | {"chain.others": ", ".join(urls)}

    def answer_status(self, _, answer):
        return (
            answer | {"sync_info": self.stuck_status["sync_info"]} if self.stuck_status else answer
        )

    def make_answer(self, method):
        def answer_until_stuck(params, answer):
            if not self.stuck_status:
                return answer
            last = self.stuck_status["sync_info"]["latest_block_height"]
            height = (params or {}).get("height") or last
            if int(height) > int(last):
                raise RpcError(
                    f"height {height} must be less than or equal to the current blockchain "
                    f"height {last}"
                )
            return self.net.call(1, method, height=str(height))

        return answer_until_stuck

    def test_stuck_sources_do_not_replace_the_check(self):
        self.pause()
        self.stuck_status = self.net.call(1, "status")
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)
        signed = read_signed_height(self.home)
        self.unpause()
        self.await_alarm()
        self.assertEqual((read_signed_height(self.home), self.list_checks()), (signed, [True]))

    def test_ten_new_blocks_without_the_key_replace_it(self):
        self.pause()
        self.net.next_blocks(3 * AFTER_BLOCKS, 1)
        self.unpause("--wait")
        self.assertEqual(self.list_checks(), [False])


class Impossible(Case):
    """A flag of the node overrules its config.toml from the maintenance on."""

    def pause_and_lose_the_check(self):
        self.pause()
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.assertIsNone(self.agent.status()["runtime"]["start_unchecked"])
        args = f"start --home {self.home} --consensus.double_sign_check_height=0"
        self.world.change(process__args=args)
        self.agent.until(
            lambda status: status["runtime"]["start_unchecked"] and status.get("errand"), "it knows"
        )

    def count_alerts(self):
        return self.alerts.read_text().split().count("spare-unchecked")


class ImpossibleInScript(Impossible):
    def try_pause(self, *words):
        """Returns what it prints if it fails, or None."""
        status, said = self.agent.command("pause", "--reason", "work", "--force", "--json", *words)
        return said if status else None

    def test_only_a_pause_that_can_wait_and_needs_unpause_is_refused(self):
        self.pause_and_lose_the_check()
        self.unpause("--wait")
        self.agent.asked(lambda: "spare-unnoticed" in str(self.try_pause("--dry-run")), "a refusal")
        self.assertIn("spare-unnoticed", self.try_pause())
        self.assertIsNone(self.try_pause("--dry-run", "--until-boot"))
        self.assertIn("chain.others", self.agent.status()["runtime"]["spare_unnoticed"])
        self.world.change(chain__others=self.net.urls[1])
        self.agent.asked(lambda: not self.try_pause("--dry-run"), "chain.others ends the refusal")
        self.world.change(chain__others=None)
        self.await_signing()
        self.cut_off()
        self.agent.asked(lambda: not self.try_pause("--dry-run"), "a repair is not refused")

    def test_a_node_that_does_not_catch_up_first_is_not_paused(self):
        self.agent.asked(lambda: not self.try_pause("--dry-run"), "the others count as live")
        self.config.write_text(f"block_sync = false\n{self.original}")
        self.agent.asked(lambda: "spare-unnoticed" in str(self.try_pause("--dry-run")), "a refusal")

    def test_a_script_starts_the_node_and_alerts_once(self):
        self.pause_and_lose_the_check()
        self.cut_off()
        self.await_next_start(self.unpause)
        self.await_next_start(self.restart_node)
        self.connect()
        self.await_signing()
        self.assertEqual(self.count_alerts(), 1)


class ImpossibleInTerminal(Impossible):
    def unpause_in_terminal(self, answer):
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        words = ["setsid", "--ctty", "--wait", STAGGER, "unpause", "--config", self.agent.conf]
        person = subprocess.Popen(words, stdin=terminal, stdout=terminal, stderr=terminal)
        os.close(terminal)
        os.set_blocking(screen, False)
        shown = bytearray()

        def is_asked():
            with contextlib.suppress(BlockingIOError):
                shown.extend(os.read(screen, 4096))
            return b"[y/N]" in shown

        self.world.until(is_asked, "the question")
        self.assertIn(b"double_sign_check_height", shown)
        os.write(screen, answer + b"\n")
        self.world.until(lambda: person.poll() is not None, "the command ends")
        return person.returncode

    def test_a_person_is_asked(self):
        self.pause_and_lose_the_check()
        starts = self.count_starts()
        self.assertEqual(self.unpause_in_terminal(b"n"), second_signer.REFUSED)
        self.assert_stays_down(starts)
        self.assertEqual(self.unpause_in_terminal(b"y"), 0)
        self.await_signing()
        self.assertEqual(self.count_alerts(), 0)


class Kira(Case):
    """MOVE.md's recipe takes the validator out of the set, and returns it for the spare."""

    chain = "kira"

    def pause(self):
        status, said = self.agent.command("pause", "--stop", "--reason", "work", "--wait")
        self.assertEqual(status, 0, said)

    def hand_over_to_spare(self):
        self.pause()
        key = self.home / "account.key"
        words = "tx", "unpause", "--chain", "kira", "--node", self.net.urls[1], "--key-file", key
        subprocess.run([STAGGER, *words, "--wait"], check=True, capture_output=True)
        self.spare.start(next_to_node=True)
        self.net.next_blocks(AFTER_BLOCKS, 1)

    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare(self.kill_node)

    def test_it_returns_without_a_spare(self):
        self.pause()
        self.net.next_blocks(AFTER_BLOCKS, 1)
        self.unpause("--wait")
        self.await_original_settings()
        self.assertEqual(self.list_checks(), [True])


class Commands(Case):
    """The driver `command` as setup configures it: only command.health shows the node's exits."""

    output = "/dev/null"

    def choose_settings(self):
        lock, program = self.net.home / "runs", self.world.program_of(0)
        scripts = {
            "start": f"setsid -f flock {lock} sh -c 'echo $$ >{lock}.pid; exec {program} start "
            f"--home {self.home}' >>{self.output} 2>&1",
            "stop": f"flock -n {lock} true || kill $(cat {lock}.pid); flock {lock} true",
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


class ListenerOfCommands(HeavyCase, Commands):
    def test_a_stop_that_fails_is_repeated_without_haste(self):
        self.start_listening_without_peers()
        stop, stops = self.net.home / "stop", self.net.home / "stops"
        working, starts = stop.read_text(), self.count_starts()
        stop.write_text(f"#!/bin/sh\necho >>{stops}\nexit 1\n")
        self.connect()
        self.let_time_pass(40)
        self.assertIn(len(stops.read_text()), (1, 2))
        stop.write_text(working)
        self.expect_return(starts + 1)

    def test_a_new_agent_restarts_a_node_that_listens_and_is_frozen(self):
        self.start_listening_without_peers()
        pid = self.find_node()
        self.agent.kill()
        record = self.agent.dir / "key.json"  # as after the verdict, and before the restart
        record.write_text(json.dumps(json.loads(record.read_text()) | {"check_due_ms": 0}))
        os.kill(pid, signal.SIGSTOP)
        self.agent.start()
        self.let_time_pass(3)
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)
        self.connect()
        self.await_signing()


class CommandsWithoutLog(Commands):
    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare()

    def test_a_kill_is_not_taken_for_a_hit(self):
        self.expect_bar_next_to_spare(self.kill_node, self.kill_node)

    def test_the_setting_outlasts_the_agent(self):
        self.hand_over_to_spare()
        self.cut_off()
        self.await_next_start(self.unpause)
        self.agent.stop()
        self.assertIn(SETTING, self.config.read_text())

    def test_a_setting_that_was_overwritten_returns(self):
        self.hand_over_to_spare()
        self.cut_off()
        self.await_next_start(self.unpause)
        self.config.write_text(self.original)
        self.world.until(lambda: SETTING in self.config.read_text(), "the setting is back")

    def test_it_returns_to_a_chain_that_waits(self):
        self.expect_return_to_waiting_chain()


class HiddenStateCase(Commands):
    """The agent's view of the home has the node's settings, and none of its data."""

    def choose_settings(self):
        self.output, view = self.net.home / "node.log", self.net.home / "view"
        view.mkdir()
        (view / "config").symlink_to(self.home / "config")
        return super().choose_settings() | {"process.home": view, "process.log": self.output}


class ListenerWithHiddenState(HeavyCase, HiddenStateCase):
    def test_a_further_maintenance_before_its_check_lets_it_listen_again(self):
        self.start_listening_without_peers()
        start = self.net.home / "start"
        working = start.read_text()
        start.write_text("#!/bin/sh\nexit 1\n")
        self.connect()
        self.world.until(lambda: not self.find_node(), "the node has caught up")
        self.assertIn(SETTING, self.config.read_text())
        self.pause()
        start.write_text(working)
        self.cut_off()
        self.start_again(self.unpause)
        self.assertTrue(self.is_set_to_listen())


class HiddenState(HiddenStateCase):
    def test_the_node_does_not_vote_next_to_a_spare(self):
        self.expect_bar_next_to_spare(self.restart_node)

    def test_it_returns_to_a_chain_that_waits(self):
        self.expect_return_to_waiting_chain(blocks=2)

    def test_an_own_hit_before_catching_up_does_not_hide_the_spares_blocks(self):
        """The devnet's node always catches up first, so the test writes that hit into its log."""
        self.hand_over_to_spare()
        signed, before_hit = read_signed_height(self.home), self.world.head(1)
        self.cut_off()
        self.await_next_start(self.unpause)
        with self.output.open("a") as log:
            log.write(f"INF found signature from the same key height={signed - 1}\n")
        self.await_next_start(self.kill_node)
        self.await_original_settings()
        self.write_peers(str(before_hit))
        self.await_alarm()


class HiddenStateAndQuietLog(HiddenState):
    log_level = "error"
