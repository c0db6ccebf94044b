"""Tests that a maintenance begins only with a witness or the operator's word, and ends only on
evidence or that word. The witness is a follower of the devnet that can get stuck or fall silent."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import time

from tests.agent import test_idle_chain as idle
from tests.agent import test_second_signer as second_signer
from tests.support.net import STAGGER
from tests.support.spare import STATE, read_signed_height

REFUSED, FAILED = 2, 4
WITNESS = 4
TEN_BLOCKS = 12  # and two more
EVIDENCE_S = 120
REMEMBERED_S = 600
PACE = ("--block-time", "2s", "--timeout-propose", "500ms")
FORCE = "stagger unpause --force"

setUpModule = second_signer.setUpModule


class Case(second_signer.Case):
    devnet_options = (*PACE, "--sentries", "1")

    def choose_settings(self):
        self.pages = self.net.home / "pages"
        self.pages.touch()
        self.config = self.home / "config/config.toml"
        self.original = self.config.read_text()
        self.start_witness()
        notify = f"sh -c 'echo \"$STAGGER_NEWS_CODE $STAGGER_NEWS_LINE\" >>{self.pages}'"
        return {
            "chain.others": self.choose_others(),
            "charter.block_time": "2s" if self.chain == "kira" else None,
            "notify.command": notify,
        }

    def choose_others(self):
        return self.net.urls[WITNESS]

    def tearDown(self):
        self.assertEqual(self.config.read_text(), self.original)

    def start_witness(self):
        program = self.net.home / "witness-program"
        self.peer_ids = [self.net.call(one, "status")["node_info"]["id"] for one in (1, 2, 3)]
        self.net.node("stop", WITNESS)
        self.net.hand("program", str(program))
        self.connect_witness()
        self.witness = subprocess.Popen(
            [program, "start", "--home", self.net.home_of(WITNESS)],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(self.witness.wait)
        self.addCleanup(self.witness.kill)
        self.world.until(lambda: self.net.answers(WITNESS), "the witness answers")

    def write_witness_peers(self, *lines):
        new = self.net.home_of(WITNESS) / "peers.new"
        new.write_text("\n".join(lines) + "\n")
        new.rename(new.with_name("peers"))

    def connect_witness(self, peers=3):
        self.write_witness_peers("all", *self.peer_ids[:peers])

    def cut_witness_off(self):
        self.write_witness_peers(str(self.net.height(WITNESS)))

    def halt_chain(self):
        """Stops a second validator, so that the chain waits for the paused one."""
        self.net.node("stop", 3)
        time.sleep(10)

    def expect(self, status, *words):
        found, said = self.agent.command(*words)
        self.assertEqual(found, status, said + self.agent.tail())
        return " ".join(said.split())

    def expect_return(self, *options):
        """The node signs again after one start."""
        starts = self.count_starts()
        self.expect(0, "unpause", "--wait", *options)
        self.await_signing()
        self.assertEqual(self.count_starts(), starts + 1)

    def expect_request_to_end(self, *words):
        """The command leaves the node down, and in its maintenance."""
        starts = self.count_starts()
        self.agent.command(*words)
        time.sleep(EVIDENCE_S + 20)
        self.assertEqual(self.count_starts(), starts, self.agent.tail())
        self.assertEqual(self.agent.status()["errand"], "maintenance")

    def pause_and_lose_witness(self):
        """The witness gets stuck after ten blocks without the key."""
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.cut_witness_off()
        time.sleep(60)


class Pause(Case):
    def try_pause(self, *options):
        return self.agent.command("pause", "--force", "--reason", "work", "--dry-run", *options)[0]

    def await_possible_pause(self):
        self.agent.asked(lambda: self.try_pause() == 0, "a pause is possible")

    def test_it_is_refused_without_a_witness_and_the_word(self):
        self.await_possible_pause()
        self.world.change(chain__others=None)
        self.await_signing()
        self.agent.asked(lambda: self.try_pause("--until-boot") == 0, "a reboot is possible")
        for options in ((), ("--force",), ("--force", "--dry-run")):
            said = self.expect(REFUSED, "pause", "--reason", "work", *options)
            self.assertRegex(said, "setup [^`]*--others URL.*--others none")
        self.await_signing()
        self.assertEqual(self.count_starts(), 1)

    def test_a_witness_that_never_answered_does_not_count(self):
        self.witness.kill()
        self.world.change(chain__others="http://127.0.0.1:1")
        self.await_signing()
        self.agent.asked(lambda: self.try_pause("--until-boot") == 0, "a reboot is possible")
        self.assertEqual(self.try_pause(), REFUSED)

    def test_an_answer_counts_for_ten_minutes(self):
        self.await_possible_pause()
        self.witness.kill()
        time.sleep(REMEMBERED_S / 2)
        self.assertEqual(self.try_pause(), 0)
        time.sleep(REMEMBERED_S / 2 + 30)
        self.assertEqual(self.try_pause(), REFUSED)

    def test_a_member_of_the_group_is_a_witness(self):
        members = f"{self.net.urls[0]}, {self.net.urls[WITNESS]}"
        self.world.change(chain__others=None, group__members=members, group__trial="10s")
        self.await_signing()
        self.agent.asked(
            lambda: self.agent.status()["group"]["code"] != "group-slot", "a slot", 600
        )
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.expect_return()

    def test_a_node_that_does_not_work_can_be_paused(self):
        self.world.change(chain__others=None)
        self.await_signing()
        self.world.signal(0, signal.SIGSTOP)
        self.await_possible_pause()

    def test_a_halt_lifts_the_refusal(self):
        self.world.change(chain__others=None)
        self.await_signing()
        for number in (2, 3):
            self.net.node("stop", number)
        self.await_possible_pause()


class NewBlocks(Case):
    def test_ten_blocks_without_the_key_are_evidence(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.expect_return()

    def test_so_are_fewer_after_a_short_stop(self):
        self.pause()
        self.expect_return()

    def test_the_final_signing_state_of_a_spare_explains_its_signatures(self):
        self.pause()
        self.agent.stop()
        self.spare.start()
        self.spare.stop()
        shutil.copy(self.spare.home / STATE, self.home / STATE)
        self.agent.start().runs()
        self.expect_return()

    def test_a_witness_that_returns_in_time_ends_the_wait(self):
        self.pause_and_lose_witness()
        self.expect(0, "unpause")
        time.sleep(EVIDENCE_S / 2)
        self.assertEqual(self.count_starts(), 1)
        self.connect_witness()
        self.await_signing()

    def test_a_reboot_of_the_host_needs_no_evidence(self):
        words = "pause", "--force", "--until-boot", "--reason", "a kernel", "--wait"
        self.agent.asked(lambda: self.agent.command(*words)[0] == 0, "the pause")
        self.witness.kill()
        self.world.booting.touch()
        self.world.boot()
        self.await_signing()


class NoEvidence(Case):
    def test_the_request_ends_with_a_page_and_later_evidence_starts_nothing(self):
        self.pause_and_lose_witness()
        began = time.monotonic()
        words = [STAGGER, "unpause", "--wait", "--config", self.agent.conf]
        done = subprocess.run(words, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, FAILED, done.stderr)
        self.assertIn(FORCE, done.stdout + done.stderr)
        self.assertAlmostEqual(time.monotonic() - began, EVIDENCE_S, delta=15)
        self.assertEqual(self.agent.status()["errand"], "maintenance")
        self.agent.asked(lambda: "spare-not-ruled-out" in self.pages.read_text(), "the page")
        self.assertIn("stagger unpause", self.pages.read_text())
        self.connect_witness()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.assert_stays_down(1)
        self.world.change()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.assert_stays_down(1)
        self.expect_return()

    def test_that_page_is_repeated_after_half_an_hour(self):
        self.pause_and_lose_witness()
        self.expect_request_to_end("unpause")
        time.sleep(29 * 60)
        self.assertEqual(self.pages.read_text().count("spare-not-ruled-out"), 1)
        time.sleep(2 * 60)
        self.assertEqual(self.pages.read_text().count("spare-not-ruled-out"), 2)

    def test_a_node_that_is_still_down_is_not_said_to_work_again(self):
        self.pause_and_lose_witness()
        self.expect_request_to_end("unpause")
        self.spare.start(next_to_node=True)
        self.connect_witness()
        self.agent.command("unpause")
        time.sleep(EVIDENCE_S)
        status = self.agent.status()
        self.assertNotIn("spare-not-ruled-out", [one["code"] for one in status["concerns"]])
        self.assertNotIn("node", [one["kind"] for one in status["past"]])

    def test_a_start_without_the_key_ends_no_wait(self):
        self.pause_and_lose_witness()
        self.spare.start(next_to_node=True)
        key = self.home / "config/priv_validator_key.json"
        moved = key.rename(self.net.home / "moved-key.json")
        time.sleep(15)
        starts = self.count_starts()
        self.agent.command("unpause")
        self.agent.asked(lambda: self.count_starts() > starts, "the node starts without its key")
        time.sleep(5)
        moved.rename(key)
        self.expect_request_to_end("reboot", "--now")

    def test_a_stuck_witness_hides_no_spare(self):
        self.pause_and_lose_witness()
        self.spare.start(next_to_node=True)
        self.expect_request_to_end("unpause")

    def test_a_silent_witness_hides_no_spare(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.witness.send_signal(signal.SIGSTOP)
        self.spare.start(next_to_node=True)
        self.expect_request_to_end("unpause")

    def test_a_witness_that_has_just_got_stuck_hides_no_spare(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.cut_witness_off()
        self.spare.start(next_to_node=True)
        self.expect_request_to_end("unpause")

    def test_a_witness_that_takes_old_blocks_hides_no_spare(self):
        self.pause_and_lose_witness()
        self.spare.start(next_to_node=True)
        time.sleep(60)
        self.expect(0, "unpause")
        first = self.net.height(WITNESS)
        for height in range(first, first + TEN_BLOCKS):
            self.write_witness_peers(str(height))
            time.sleep(2)
        self.assertEqual(self.count_starts(), 1, self.agent.tail())

    def test_no_other_command_starts_the_node(self):
        self.world.bring(0, "v2")
        self.pause_and_lose_witness()
        self.expect_request_to_end("reboot", "--end-maintenance")
        self.expect_request_to_end("reboot", "--now", "--end-maintenance")
        self.expect_request_to_end("reboot", "--to", "v2", "--end-maintenance")
        self.expect_request_to_end("cancel")

    def test_a_boot_does_not_end_the_wait(self):
        self.pause_and_lose_witness()
        self.expect(0, "unpause")
        self.world.booting.touch()
        self.world.boot()
        self.expect_request_to_end("status")

    def test_a_signature_of_the_key_ends_the_request(self):
        self.pause_and_lose_witness()
        self.expect(0, "unpause")
        self.spare.start(next_to_node=True)
        self.connect_witness()
        self.await_alarm()
        self.spare.stop()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.assert_stays_down(1)

    def test_force_is_the_operators_word(self):
        self.pause_and_lose_witness()
        self.expect_return("--force")

    def test_that_word_counts_for_one_maintenance(self):
        self.pause()
        self.expect_return("--force")
        self.pause_and_lose_witness()
        self.expect_request_to_end("unpause")


class Halt(Case):
    devnet_options = (*PACE, "--sentries", "2")

    def pause_and_halt(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.halt_chain()
        time.sleep(60)

    def test_a_witness_that_is_level_with_two_peers_is_evidence(self):
        self.connect_witness(peers=2)
        self.pause_and_halt()
        self.expect_return()

    def test_one_peer_is_too_few(self):
        self.connect_witness(peers=1)
        self.pause_and_halt()
        self.expect_request_to_end("unpause")

    def test_two_further_witnesses_replace_the_peers(self):
        self.connect_witness(peers=0)
        self.world.change(chain__others=", ".join(self.net.urls[one] for one in (WITNESS, 1, 2)))
        self.pause_and_halt()
        self.expect_return()

    def test_a_witness_whose_peers_are_ahead_is_stuck(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.write_witness_peers(str(self.net.height(WITNESS)), *self.peer_ids)
        time.sleep(60)
        self.expect_request_to_end("unpause")

    def halt_beyond_repair(self):
        """Only one validator is left, so no vote of the key makes a block. The witness is level with
        that one, and with the second follower."""
        self.pause_and_halt()
        self.net.node("stop", 2)
        follower = self.net.call(WITNESS + 1, "status")["node_info"]["id"]
        self.write_witness_peers("all", self.peer_ids[0], follower)

    def test_the_node_starts_even_if_that_brings_no_block(self):
        self.halt_beyond_repair()
        self.expect(0, "unpause")
        self.agent.asked(lambda: self.count_starts() == 2, "the node starts")

    def test_a_spare_that_only_votes_is_seen(self):
        self.halt_beyond_repair()
        self.spare.launch(next_to_node=True)
        time.sleep(20)
        self.expect_request_to_end("unpause")


class Word(Case):
    def choose_others(self):
        return "none"

    def test_pause_and_unpause_need_nothing_else(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        began = time.monotonic()
        self.expect_return()
        self.assertLess(time.monotonic() - began, EVIDENCE_S / 2)

    def test_a_host_that_loses_the_word_waits(self):
        self.pause()
        self.world.change(chain__others=None)
        self.agent.until(lambda status: status.get("errand") == "maintenance", "the agent is back")
        self.expect_request_to_end("unpause")


class Terminal(Case):
    def answer_unpause(self, answer):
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
        os.write(screen, answer + b"\n")
        self.world.until(lambda: person.poll() is not None, "the command ends")
        return person.returncode

    def test_only_a_yes_is_the_operators_word(self):
        self.pause()
        self.world.change(chain__others=None)
        self.agent.until(lambda status: status.get("errand") == "maintenance", "the agent is back")
        self.assertNotEqual(self.answer_unpause(b"n"), 0)
        self.assert_stays_down(1)
        self.assertEqual(self.answer_unpause(b"y"), 0)
        self.await_signing()


class Kira(Case):
    """MOVE.md's recipe takes the validator out of the set, and returns it for the spare."""

    chain = "kira"

    def pause(self):
        self.expect(0, "pause", "--stop", "--reason", "work", "--wait")

    def test_it_returns_on_evidence(self):
        self.pause()
        self.net.next_blocks(TEN_BLOCKS, 1)
        self.expect_return()

    def test_a_stuck_witness_hides_no_spare(self):
        self.pause_and_lose_witness()
        key = self.home / "account.key"
        words = "tx", "unpause", "--chain", "kira", "--node", self.net.urls[1], "--key-file", key
        subprocess.run([STAGGER, *words, "--wait"], check=True, capture_output=True)
        self.spare.start(next_to_node=True)
        self.expect_request_to_end("unpause")

    def test_a_pause_that_leaves_the_node_running_needs_no_witness(self):
        self.world.change(chain__others=None)
        self.await_signing()
        self.expect(REFUSED, "pause", "--stop", "--reason", "work")
        self.expect(0, "pause", "--reason", "work", "--wait")
        self.expect(0, "unpause", "--wait")


class LeftByRelease(Case):
    """Release 0.9.0 had the node look for a spare, by changes of its config.toml."""

    LISTENING = "config/stagger-signs-nothing.json"
    STATE_LINE = f'priv_validator_state_file = "{STATE}"'
    CHECK_LINE = "double_sign_check_height = 0"

    def leave_look(self, blanks=" ", listens=False):
        """Writes what that release has stored after `unpause`, while no agent and no node runs."""
        self.kill_host()
        self.write_look(blanks, listens)

    def leave_listener(self):
        """The same with a node that listens. The agent has to start it, so that the next one finds
        it, but must not see the lines before that."""
        gate, program = self.net.home / "gate", self.world.program_of(0)
        wait = f'[ "$1" != start ] || until [ -e {gate} ]; do sleep 1; done'
        program.write_text(program.read_text().replace("\nexec ", f"\n{wait}\nexec ", 1))
        self.world.signal(0, signal.SIGKILL)
        self.agent.asked(lambda: self.count_starts() == 2, "the node starts")
        time.sleep(1)
        self.agent.kill()
        self.write_look("  ", listens=True)
        gate.touch()
        self.world.until(self.does_node_answer, "the node listens")

    def write_look(self, blanks, listens):
        if self.STATE_LINE not in self.original:
            self.original = f"{self.STATE_LINE}\n{self.original}"
        self.assertIn(self.CHECK_LINE, self.original)
        line, value = (self.CHECK_LINE, "8")
        if listens:
            line, value = self.STATE_LINE, f'"{self.LISTENING}"'
            state = {"height": "9000000000000000000", "round": 0, "step": 0}
            (self.home / self.LISTENING).write_text(json.dumps(state) + "\n")
        marked = f"{line.split()[0]} = {value}{blanks}# stagger: for one start; {line}"
        self.config.write_text(self.original.replace(line, marked))
        now_ms = int(time.time() * 1000)
        debt = {"version": 1, "check_due_ms": now_ms, "check_exit_ms": now_ms}
        debt |= {"check_due_height": read_signed_height(self.home) + 10}
        debt |= {"check_listens": listens, "might_listen": listens}
        (self.agent.dir / "key.json").touch(0o600)
        (self.agent.dir / "key.json").write_text(json.dumps(debt))
        self.net.next_blocks(TEN_BLOCKS, 1)

    def await_own_lines(self):
        self.agent.asked(lambda: self.config.read_text() == self.original, "the lines are back")

    def test_the_debt_ends_on_evidence(self):
        self.leave_look()
        self.agent.start()
        self.await_signing()

    def test_the_debt_waits_without_evidence(self):
        self.leave_look(blanks=" \t ")
        self.witness.kill()
        self.agent.start()
        self.await_own_lines()
        self.expect_request_to_end("status")
        self.expect_return("--force")

    def test_a_node_that_listens_is_stopped_and_gets_its_state_back(self):
        self.leave_listener()
        self.witness.kill()
        signed = read_signed_height(self.home)
        self.agent.start()
        self.await_own_lines()
        self.agent.asked(lambda: not self.does_node_answer(), "the node is stopped")
        self.agent.asked(lambda: not (self.home / self.LISTENING).exists(), "its state is gone")
        self.expect_request_to_end("status")
        self.assertEqual(read_signed_height(self.home), signed)
        self.expect_return("--force")

    def test_the_state_stays_while_a_line_names_it(self):
        self.leave_look(listens=True)
        self.original = self.config.read_text().replace(" # stagger: for one start; ", " # ")
        self.config.write_text(self.original)
        self.agent.start()
        time.sleep(30)
        self.assertTrue((self.home / self.LISTENING).exists())


class Nightly(idle.Resting):
    def test_a_script_needs_no_word_on_a_chain_that_rests(self):
        agent = self.start_agent({"chain.others": self.net.urls[1]})
        for seconds in (0, 90):
            status, said = agent.command("pause", "--stop", "--reason", "a backup", "--wait")
            self.assertEqual(status, 0, said)
            time.sleep(seconds)
            status, said = agent.command("unpause", "--wait")
            self.assertEqual(status, 0, said + agent.tail())
