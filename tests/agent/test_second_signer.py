"""Tests that no node starts while its key signs on a spare, and what the agent remembers of its
signing state, on a Cosmos devnet."""

import base64
import contextlib
import json
import shutil
import signal
import socket
import threading
import time
import unittest

from tests.runbook.world import SwitchableProxy, World
from tests.support.agent_case import Proxy
from tests.support.net import STAGGER, need_stagger
from tests.support.rpc_server import RpcError
from tests.support.spare import STATE, Spare, read_signed_height

REFUSED = 2
SLOW_BLOCK_S = 9  # between SOURCE_BEHIND_MS and SOURCE_RECENT_MS of coord/source.h
IS_SOCKET = shutil.ignore_patterns("control")
BLANK = '{"height": "0", "round": 0, "step": 0}'


def setUpModule():
    need_stagger()


class Case(unittest.TestCase):
    """The agent runs node 0, which notes its signing state at each start."""

    chain = "cosmos"
    devnet_options = ()

    def choose_settings(self):
        return {}

    def setUp(self):
        self.world = self.enterContext(World(self.chain))
        self.net = self.world.devnet(self.chain, 4, *self.devnet_options)
        self.home, self.spare = self.net.home_of(0), self.enterContext(Spare(self.net))
        settings = self.world.in_its_hands()
        program, self.starts = self.world.program_of(0), self.net.home / "starts"
        first, rest = program.read_text().split("\n", 1)
        program.write_text(
            f'{first}\n[ "$1" != start ] || {{ tr -d "\\n" <{self.home / STATE}; echo; '
            f"}} >>{self.starts}\n{rest}"
        )
        self.starts.touch()
        self.agent = self.world.agent(0, {**settings, **self.choose_settings()})
        self.begin()
        self.await_signing()

    def begin(self):
        self.agent.start()

    def count_starts(self):
        return len(self.starts.read_text().splitlines())

    def get_started_height(self):
        return int(json.loads(self.starts.read_text().splitlines()[-1])["height"])

    def await_signing(self):
        since = self.world.head()
        self.agent.asked(
            lambda: (
                self.net.pid(0)
                and self.world.signs(since)
                and self.agent.status()["stage"] == "running"
                and (self.agent.dir / "signing-state.json").exists()
            ),
            "the node signs",
        )

    def pause(self):
        """It is refused until the other three count as live."""
        self.agent.asked(
            lambda: self.agent.command("pause", "--force", "--reason", "work", "--wait")[0] == 0,
            "the pause",
        )

    def kill_host(self):
        self.agent.kill()
        self.world.signal(0, signal.SIGKILL)
        self.world.until(lambda: not self.net.pid(0), "the node is gone")

    def await_alarm(self, words="elsewhere", level="critical"):
        def find(status):
            return next(
                (
                    one
                    for one in status["concerns"]
                    if words in one["text"] and one["level"] == level
                ),
                None,
            )

        return find(self.agent.until(find, f"the alarm says: {words}"))

    def does_node_answer(self):
        return bool(self.net.answers(0))

    def assert_stays_down(self, starts):
        self.net.next_blocks(6, 1)
        self.assertEqual(
            (self.count_starts(), self.does_node_answer()), (starts, False), self.agent.tail()
        )

    def release(self, level="critical"):
        self.spare.stop()
        self.assertEqual(
            self.await_alarm("is silent now", level)["remedy_words"][:2], ["stagger", "unpause"]
        )
        status, said = self.agent.command("unpause")
        self.assertEqual(status, 0, said)
        self.await_signing()
        rows = self.agent.command("status")[1].splitlines()
        self.assertNotIn("elsewhere", "\n".join(row for row in rows if not row.startswith("over ")))


class Maintenance(Case):
    def test_no_command_starts_it_next_to_the_spare(self):
        self.pause()
        self.spare.start()
        self.await_alarm("its key signs elsewhere", "info")
        self.assertNotIn("stagger unpause", self.agent.command("status")[1])
        for words in (
            ("unpause",),
            ("unpause", "--force"),
            ("reboot", "--end-maintenance"),
            ("reboot", "--now"),
        ):
            self.assertEqual(self.agent.command(*words)[0], REFUSED, words)
        self.assert_stays_down(1)
        self.release("info")

    def test_a_final_signing_state_is_no_evidence(self):
        self.agent.kill()
        self.world.signal(0, signal.SIGKILL)
        self.spare.start()
        self.spare.stop()
        (self.home / STATE).write_text((self.spare.home / STATE).read_text())
        self.agent.start()
        self.await_signing()
        self.assertNotIn("a different host signs", self.agent.log())

    def test_it_outlives_a_damaged_journal(self):
        self.pause()
        self.agent.stop()
        with (self.agent.dir / "journal").open("r+b") as journal:
            journal.seek(12300)
            journal.write(b"damaged")
        self.agent.start()
        self.agent.says("stays so until `stagger unpause`")
        self.agent.until(
            lambda status: status.get("state") == "OFFLINE" and status["operator_reason"] == "work",
            "it is in maintenance",
        )
        self.assert_stays_down(1)
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.await_signing()
        self.assertNotIn("expected_ms", (self.agent.dir / "owner.json").read_text())


class BlackHole(Case):
    """One node of chain.others takes connections, and never answers."""

    def choose_settings(self):
        hole = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=200))
        return {
            "chain.others": f"{self.net.urls[1]}, http://127.0.0.1:{hole.getsockname()[1]}",
            "chain.timeout": "3s",
        }

    def test_it_keeps_no_node_down(self):
        self.pause()
        self.net.next_blocks(15, 1)
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.await_signing()


class Boot(Case):
    def boot_next_to_spare(self):
        self.kill_host()
        self.spare.start()
        self.agent.start()
        self.await_alarm()

    def test_silence_starts_nothing(self):
        self.boot_next_to_spare()
        self.spare.stop()
        self.await_alarm("is silent now")
        self.agent.kill()
        self.agent.start()
        self.await_alarm("is silent now")
        self.assert_stays_down(1)
        self.release()

    def test_only_unpause_releases_the_key(self):
        self.boot_next_to_spare()
        self.spare.stop()
        self.await_alarm("is silent now")
        for words in (
            ("reboot",),
            ("reboot", "--now"),
            ("reboot", "--to", "typo"),
            ("reboot", "--force"),
        ):
            self.assertEqual(self.agent.command(*words)[0], REFUSED, words)
        self.agent.command("host", "unpause")
        self.assert_stays_down(1)
        self.release()

    def test_unpause_waits_the_quiet_blocks_out(self):
        self.boot_next_to_spare()
        self.assertEqual(self.agent.command("unpause", "--wait")[0], REFUSED)
        self.spare.stop()
        status, said = self.agent.command("unpause", "--wait")
        self.assertNotIn("stopping the node", said)
        self.assertIn("Ctrl-C keeps the node down", said)
        self.assertEqual(status, 0, said)
        self.await_signing()

    def test_removing_the_mark_releases_nothing(self):
        self.boot_next_to_spare()
        mark = self.agent.dir / "signs-elsewhere"
        self.world.until((self.agent.dir / "key.json").exists, "the evidence is saved")
        self.spare.stop()
        self.await_alarm("is silent now")
        self.world.until(mark.exists, "the mark is written")
        mark.unlink()
        self.world.until(mark.exists, "the mark is written again")
        self.assert_stays_down(1)
        self.agent.kill()
        mark.unlink()
        self.agent.start()
        self.await_alarm()
        self.assert_stays_down(1)
        self.release()
        self.assertFalse(mark.exists())

    def test_a_halt_needs_force(self):
        self.boot_next_to_spare()
        self.net.node("stop", 3)
        self.spare.stop()
        self.await_alarm("`stagger unpause --force`")
        self.assertEqual((self.agent.command("unpause")[0], self.count_starts()), (REFUSED, 1))
        (self.home / STATE).write_text((self.spare.home / STATE).read_text())
        self.assertEqual(self.agent.command("unpause", "--force")[0], 0)
        self.await_signing()

    def test_the_mark_of_an_earlier_release(self):
        self.kill_host()
        (self.agent.dir / "signs-elsewhere").touch()
        self.agent.start()
        self.await_alarm()
        self.assert_stays_down(1)
        self.release()

    def test_a_throwaway_key_starts(self):
        self.boot_next_to_spare()
        self.agent.kill()
        key = self.home / "config/priv_validator_key.json"
        key.write_text(key.read_text().replace(self.net.address(0), "AB" * 20))
        self.agent.start()
        self.agent.asked(lambda: self.count_starts() > 1, "the node starts")

    def test_others_that_do_not_answer_keep_no_node_down(self):
        self.kill_host()
        self.agent.write(chain__others="http://127.0.0.1:1")
        self.agent.start()
        self.await_signing()


class Hung(Case):
    def test_it_is_killed_and_not_woken(self):
        self.world.signal(0, signal.SIGSTOP)
        own = read_signed_height(self.home)
        self.spare.start(next_to_node=True)
        self.await_alarm()
        self.world.until(lambda: not self.net.pid(0), "the node is gone")
        self.assert_stays_down(1)
        self.assertEqual(read_signed_height(self.home), own)

    def test_its_own_signatures_stop_nothing(self):
        for _ in range(3):
            self.world.signal(0, signal.SIGSTOP)
            self.net.next_blocks(8, 1)
            self.world.signal(0, signal.SIGCONT)
            self.await_signing()
        self.assertEqual(self.count_starts(), 1)
        self.assertNotIn("a different host signs", self.agent.log())


class Outage(Case):
    """The node is cut off from its peers, and there is no chain.others."""

    def choose_settings(self):
        self.set_last_block("all")
        return {"chain.others": None}

    def set_last_block(self, height):
        new = self.home / "peers.new"
        new.write_text(f"{height}\n")
        new.rename(new.with_name("peers"))

    def await_signing(self):
        """A node with the file `peers` does not show its process id to the devnet."""
        since = self.world.head()
        self.agent.asked(
            lambda: (
                self.does_node_answer()
                and self.world.signs(since)
                and self.agent.status()["stage"] == "running"
            ),
            "the node signs",
        )

    def cut_off(self):
        self.set_last_block(self.world.head())
        self.net.next_blocks(3, 1)

    def heal_without_an_agent(self):
        self.world.until(
            (self.agent.dir / "key-note.json").exists, "the agent has noted where the state stands"
        )
        self.agent.kill()
        self.set_last_block("all")
        self.net.next_blocks(40, 1)  # more than a new agent reads anyway
        self.agent.start()

    def let_the_spare_take_over(self):
        self.cut_off()
        self.spare.start(next_to_node=True)
        since = self.world.head()
        self.world.until(lambda: self.world.signs(since), "the spare's signatures reach the blocks")
        # the agent dates a note by the blocks' times too, which are a little earlier
        self.net.next_blocks(10, 1)
        signs_since = time.monotonic() * 1000
        self.world.until(
            lambda: (
                (note := self.agent.dir / "key-note.json").exists()
                and json.loads(note.read_text())["until_ms"] > signs_since
            ),
            "the note covers the spare's signatures",
        )

    def assert_node_is_killed(self):
        self.await_alarm()
        self.world.until(lambda: "is stopped at once" in self.agent.log(), "the node is killed")

    def test_the_next_agent_sees_the_spare(self):
        self.let_the_spare_take_over()
        self.heal_without_an_agent()
        self.assert_node_is_killed()

    def test_it_does_so_while_the_signing_state_stands_still(self):
        """The node has caught up, and has not voted yet. The agent is given a copy of the state, so
        that it stays like that."""
        self.let_the_spare_take_over()
        self.agent.kill()
        (self.home / "data/still.json").write_text((self.home / STATE).read_text())
        config = self.home / "config/config.toml"
        others = [
            line
            for line in config.read_text().splitlines()
            if not line.startswith("priv_validator_state_file")
        ]
        config.write_text("\n".join(['priv_validator_state_file = "data/still.json"', *others, ""]))
        self.heal_without_an_agent()
        self.assert_node_is_killed()

    def test_it_does_so_if_the_node_is_busy_at_first(self):
        """The node refuses old blocks. For a while, its new ones arrive when its signing state is
        several blocks further."""

        def answer_busily(params, result):
            if is_busy and 0 < int(params.get("height") or 0) <= healed_at:
                raise RpcError("busy")
            if is_late:
                self.net.next_blocks(3, 1)
            return result

        self.let_the_spare_take_over()
        self.spare.stop()
        healed_at, is_busy, is_late = self.world.head(), True, False
        proxy = self.enterContext(
            Proxy(self.net.urls[0], dict.fromkeys(("commit", "block"), answer_busily))
        )
        self.agent.write(chain__node=proxy.here)
        self.heal_without_an_agent()
        self.await_signing()
        is_late = True
        self.net.next_blocks(20, 1)
        is_late = False
        self.net.next_blocks(20, 1)
        is_busy = False
        self.assert_node_is_killed()

    def test_the_next_agent_stops_nothing_without_a_spare(self):
        self.cut_off()
        self.heal_without_an_agent()
        self.await_signing()
        self.net.next_blocks(6, 1)
        self.assertNotIn("a different host signs", self.agent.log())


class StuckOther(Case):
    """The only node of chain.others answers, and gets no more blocks."""

    def choose_settings(self):
        self.proxy = self.enterContext(Proxy(self.net.urls[1]))
        return {"chain.others": self.proxy.here}

    def test_the_own_node_shows_the_spare(self):
        stuck = self.net.call(1, "status")
        self.proxy.changes["status"] = lambda *_: stuck
        self.proxy.changes["commit"] = lambda params, result: (
            result
            if params.get("height")
            else self.net.call(1, "commit", height=stuck["sync_info"]["latest_block_height"])
        )
        self.kill_host()
        self.spare.start(next_to_node=True)
        self.agent.start()
        self.await_alarm()
        self.agent.asked(lambda: not self.net.pid(0), "the node is down")


class OnlyAGroup(Case):
    def choose_settings(self):
        return {"chain.others": None}

    def join_group(self, *urls):
        self.kill_host()
        self.spare.start()
        self.agent.write(group__members=", ".join((self.net.urls[0], *urls)))
        self.agent.start()

    def test_a_member_has_the_key(self):
        self.join_group(self.spare.url, self.net.urls[1])
        self.await_alarm(self.spare.url)
        self.assert_stays_down(1)
        self.release()

    def test_a_member_shows_the_blocks(self):
        self.join_group(self.net.urls[1], self.net.urls[2])
        self.await_alarm("signature is for block ")
        self.assert_stays_down(1)


class SlowBlock(Case):
    def test_one_slow_block_does_not_end_the_wait(self):
        self.pause()
        self.spare.start()
        self.await_alarm("its key signs elsewhere", "info")
        self.spare.stop()
        self.net.next_blocks(3, 1)
        self.world.signal(3, signal.SIGSTOP)
        resume = threading.Timer(SLOW_BLOCK_S, self.world.signal, (3, signal.SIGCONT))
        resume.start()
        self.addCleanup(resume.join)
        status, said = self.agent.command("unpause", "--wait")
        self.assertEqual(status, 0, said)
        self.assertIn("waiting for ten blocks", said)
        self.await_signing()


class OnlyItsNode(Case):
    def choose_settings(self):
        return {"chain.others": None}

    def test_the_node_is_stopped_at_a_foreign_signature(self):
        self.assertIn(
            "`stagger setup --others none`",
            self.agent.command("run", "--check-config")[1],
        )
        self.kill_host()
        self.spare.start()
        self.spare.stop()
        self.agent.start()
        self.await_alarm("`stagger unpause --force`")
        self.agent.asked(lambda: not self.net.pid(0), "the node is stopped")
        self.assert_stays_down(2)
        self.assertEqual(self.agent.command("unpause", "--force")[0], 0)
        self.await_signing()


class SupervisedCase(Case):
    """The devnet supervises the node, as systemd or Docker would."""

    def choose_settings(self):
        node = f"{STAGGER} devnet node {{}} 0 --dir {self.net.dir}"
        return {
            "runtime.driver": "command",
            "process.name": None,
            "process.args": None,
            "process.restart": None,
            "command.stop": node.format("stop"),
            "command.start": node.format("start"),
        }

    def begin(self):
        self.net.node("start", 0)
        super().begin()


class Commands(SupervisedCase):
    def test_a_node_that_someone_else_starts_is_stopped(self):
        self.pause()
        self.spare.start()
        self.await_alarm(level="info")
        self.spare.stop()
        self.net.node("start", 0)
        self.agent.says("is stopped at once")
        self.agent.asked(lambda: not self.net.pid(0), "the node is stopped")
        self.release("info")

    def test_without_a_home_after_a_restart_of_the_agent(self):
        self.world.change(process__home=None, process__backups=None)
        self.pause()
        self.world.change()
        self.spare.start()
        self.await_alarm(level="info")
        self.assertEqual(self.agent.command("unpause")[0], REFUSED)
        self.release("info")

    def test_a_failing_health_check_is_no_proof_that_the_node_is_down(self):
        broken = self.net.home / "broken"
        with contextlib.ExitStack() as reachable:
            proxy = reachable.enter_context(Proxy(self.net.urls[0]))
            self.world.change(
                process__home=None,
                process__backups=None,
                chain__node=proxy.here,
                command__health=f"test ! -e {broken}",
            )
            self.await_signing()
            self.agent.until(lambda status: status["runtime"]["health"] == "up", "it has started")
            broken.touch()
        # The agent answers a failed check with a start at once, so "down" can be brief.
        self.agent.until(
            lambda status: status["runtime"]["health"] in ("down", "starting"),
            "the health check fails",
        )
        self.net.next_blocks(20, 1)
        self.assertNotIn("a different host signs", self.agent.log())

    def test_without_a_home_a_key_that_keeps_signing_bars_the_start(self):
        self.agent.kill()
        self.net.node("stop", 0)
        self.spare.start()
        self.agent.write(process__home=None, process__backups=None, command__health="false")
        self.agent.start()
        self.assertIn(
            "runtime.signs_on", self.await_alarm("while its node seemed to be down")["text"]
        )
        self.spare.stop()
        self.world.change(command__health=None)
        self.await_alarm("while its node seemed to be down")
        self.assert_stays_down(0)
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.await_signing()

    def test_so_does_one_that_has_signed_in_a_stall_before_a_halt(self):
        self.agent.kill()
        self.net.node("stop", 0)
        self.spare.start()
        self.agent.write(process__home=None, process__backups=None, command__health="false")
        self.agent.start()
        time.sleep(8)  # within the first wait
        self.agent.process.send_signal(signal.SIGSTOP)
        time.sleep(45)
        self.net.node("stop", 3)
        self.spare.stop()
        time.sleep(60)  # until the last block is old
        self.agent.process.send_signal(signal.SIGCONT)
        self.await_alarm("while its node seemed to be down")
        self.assertFalse(self.net.pid(0), self.agent.tail())

    def test_so_does_one_whose_source_answers_late_after_a_stall(self):
        started, is_late = self.net.home / "started", threading.Event()

        def delay(_, result):
            time.sleep(3 if is_late.is_set() else 0)
            return result

        proxy = self.enterContext(Proxy(self.net.urls[1], {"commit": delay}))
        self.agent.kill()
        self.net.node("stop", 0)
        self.spare.start()
        self.agent.write(
            process__home=None,
            process__backups=None,
            chain__others=proxy.here,
            command__health="false",
            command__start=f"touch {started}",
        )
        self.agent.start()
        time.sleep(8)  # within the first wait
        self.agent.process.send_signal(signal.SIGSTOP)
        time.sleep(35)
        is_late.set()
        self.agent.process.send_signal(signal.SIGCONT)
        self.await_alarm("while its node seemed to be down")
        self.assertFalse(started.exists(), self.agent.tail())

    def test_a_node_that_an_installation_starts_is_stopped_during_it(self):
        began, ends = self.net.home / "began", self.net.home / "ends"
        self.world.change(
            command__reinit=f"sh -c 'touch {began}; until test -e {ends}; do sleep 0.2; done'"
        )
        self.addCleanup(ends.touch)
        self.pause()
        self.assertEqual(self.agent.command("reboot", "--to", "v2", "--end-maintenance")[0], 0)
        self.world.until(began.exists, "the installation has begun")
        self.spare.start()
        self.await_alarm()
        self.spare.stop()
        self.net.node("start", 0)
        self.agent.asked(lambda: not self.net.pid(0), "the node is stopped")
        self.assertEqual(self.agent.status()["runtime"]["step"], "reinitialise")

    def test_a_node_that_was_down_is_started_by_the_release(self):
        # after a first turn, the agent no longer starts a node that someone has stopped
        self.pause()
        self.assertEqual(self.agent.command("unpause", "--wait")[0], 0)
        self.await_signing()
        self.net.node("stop", 0)
        self.spare.start()
        self.await_alarm()
        self.release()


class Snapshot(SupervisedCase):
    """The disk returns to an earlier moment, so the key has signed beyond its state. The node's
    supervisor starts it at the boot, and the agent's command to stop it is slow."""

    def choose_settings(self):
        settings = super().choose_settings()
        return settings | {"command.stop": f"sh -c '{settings['command.stop']}; sleep 30'"}

    def test_unpause_waits_for_the_signature(self):
        state = (self.home / STATE).read_text()
        snapshot = shutil.copytree(self.agent.dir, self.net.home / "snapshot", ignore=IS_SOCKET)
        self.net.next_blocks(20)
        self.agent.kill()
        self.net.node("stop", 0)
        shutil.rmtree(self.agent.dir)
        shutil.copytree(snapshot, self.agent.dir)
        (self.home / STATE).write_text(state)
        self.begin()
        self.await_alarm("is silent now")
        status, said = self.agent.command("unpause", "--wait")
        self.assertEqual(status, 0, said)
        self.assertTrue(self.does_node_answer(), said + self.agent.tail())
        self.assertGreaterEqual(read_signed_height(self.home), self.world.head() - 1, said)


class SnapshotWithPause(unittest.TestCase):
    """The snapshot is from before a pause, so the agent does not know why its validator is out."""

    def test_unpause_waits_for_the_return_to_the_set(self):
        world = self.enterContext(World("kira"))
        net = world.devnet()
        agent = world.ready(0, world.in_its_hands(**{"chain.others": net.urls[1]}))
        path = net.home_of(0) / STATE
        agent.asked((agent.dir / "signing-state.json").exists, "the node signs")
        state = path.read_text()
        snapshot = shutil.copytree(agent.dir, net.home / "snapshot", ignore=IS_SOCKET)
        net.next_blocks(20, 1)
        status, said = agent.command("pause", "--stop", "--reason", "work", "--wait")
        self.assertEqual(status, 0, said)
        agent.kill()
        shutil.rmtree(agent.dir)
        shutil.copytree(snapshot, agent.dir)
        path.write_text(state)
        agent.start()
        agent.until(lambda status: "is silent now" in str(status["concerns"]), "it is kept down")
        status, said = agent.command("unpause", "--wait")
        self.assertEqual(status, 0, said)
        self.assertIn("the validator is in the set", said.splitlines()[-1])


class WrongHome(SupervisedCase):
    """It needs the virtual clock. If the node's first answer takes two seconds, its signatures
    above the unused file count as foreign."""

    def test_a_home_that_the_node_does_not_use_is_no_evidence(self):
        stale = self.net.home / "stale"
        for name in ("config/priv_validator_key.json", "config/genesis.json", STATE):
            (stale / name).parent.mkdir(parents=True, exist_ok=True)
            (stale / name).write_bytes((self.home / name).read_bytes())
        self.world.change(process__home=stale)
        self.agent.asked(lambda: (self.agent.dir / "key.json").exists(), "the agent notices")
        self.pause()
        status, said = self.agent.command("unpause")
        self.assertEqual(status, 0, said + self.agent.log())
        self.await_signing()
        # The warning about the unused file is right, and also names a different host as a possible
        # cause.
        self.assertNotIn("a different host signs with this validator's key", self.agent.log())
        self.assertFalse((self.agent.dir / "signs-elsewhere").exists())


class Liar(Case):
    """chain.others is one node, whose answers the test can change."""

    def choose_settings(self):
        self.proxy = self.enterContext(Proxy(self.net.urls[1]))
        return {"chain.others": self.proxy.here}

    def test_a_made_up_signature_is_no_evidence(self):
        def add_signature(_, result):
            for vote in result["signed_header"]["commit"]["signatures"]:
                if vote["block_id_flag"] == 1:
                    vote.update(
                        block_id_flag=2,
                        validator_address=self.net.address(0),
                        timestamp=result["signed_header"]["header"]["time"],
                        signature=base64.b64encode(bytes(64)).decode(),
                    )
                    forged.append(vote)
            return result

        forged = []
        self.pause()
        self.proxy.changes["commit"] = add_signature
        self.world.until(lambda: len(forged) > 8, "the agent has read forged commits")
        self.assertFalse((self.agent.dir / "signs-elsewhere").exists())
        # A witness that lies shows nothing, so it takes the operator's word.
        self.assertEqual(self.agent.command("unpause", "--force")[0], 0)
        self.await_signing()

    def test_a_status_proves_no_restart(self):
        def lower_height(_, result):
            result["sync_info"]["latest_block_height"] = "2"
            told.append(result)
            return result

        def refuse_latest(params, result):
            """Makes the feed ask for the status, for which that commit would stand in."""
            if not params.get("height"):
                raise RpcError("busy")
            return result

        told = []
        self.pause()
        own = read_signed_height(self.home)
        (self.home / STATE).unlink()
        self.proxy.changes.update(status=lower_height, commit=refuse_latest)
        self.world.until(lambda: len(told) > 8, "the agent has heard the lower height")
        self.proxy.changes.clear()
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.await_signing()
        self.assertEqual(self.get_started_height(), own)


class Copies(Case):
    def choose_settings(self):
        return {"chain.others": "none"}

    def change_genesis(self, **members):
        path = self.home / "config/genesis.json"
        before = path.read_text()
        path.write_text(json.dumps(json.loads(before) | members, indent=1, sort_keys=True))
        return lambda: path.write_text(before)

    def test_a_genesis_in_other_words_is_the_same(self):
        self.pause()
        own, genesis = (
            read_signed_height(self.home),
            json.loads((self.home / "config/genesis.json").read_text()),
        )
        self.change_genesis(
            genesis_time=genesis["genesis_time"].replace("Z", "+00:00"),
            initial_height=int(genesis["initial_height"]),
        )
        (self.home / STATE).write_text(BLANK)
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.agent.asked(lambda: self.count_starts() > 1, "the node starts")
        self.assertEqual(self.get_started_height(), own)

    def test_the_copy_outlasts_a_different_chain(self):
        self.pause()
        own, undo = read_signed_height(self.home), self.change_genesis(chain_id="trial-1")
        (self.home / STATE).write_text(BLANK)
        self.agent.asked(
            lambda: "trial-1" in (self.agent.dir / "signing-state.json").read_text(),
            "the agent sees the other chain",
        )
        self.agent.stop()
        undo()
        self.agent.start()
        self.agent.asked(lambda: self.agent.command("unpause")[0] == 0, "the maintenance ends")
        self.assertIn(f"of height {own}", self.await_alarm("lower than before")["text"])

    def test_a_copy_is_not_final_after_a_time_without_an_agent(self):
        self.pause()
        self.agent.stop()
        (self.home / STATE).unlink()
        self.agent.start()
        self.agent.asked(lambda: self.agent.command("unpause")[0] == 0, "the maintenance ends")
        self.await_alarm("lower than before")
        self.assert_stays_down(1)


class MovedHome(unittest.TestCase):
    """The node is restarted on a copy of its home, so its signing state stands still, and its next
    start would wait for `unpause`."""

    def test_a_node_that_does_not_answer_is_not_killed(self):
        world = self.enterContext(World("cosmos"))
        net = world.devnet()
        proxy, home, moved = SwitchableProxy(net.urls[0]), net.home_of(0), net.home / "moved"
        agent = world.ready(0, world.in_its_hands(chain__node=proxy.url))
        program = world.program_of(0)
        net.next_blocks(10, 1)
        moves = f'[ "$1" != start ] || {{ cp -a {home} {moved}; set -- start --home {moved}; }}'
        program.write_text(program.read_text().replace("\n", f"\n{moves}\n", 1))
        proxy.leads_to("")
        world.signal(0, signal.SIGKILL)
        net.next_blocks(60, 1)
        self.assertTrue(world.signs(world.head() - 10), agent.tail())
        self.assertNotIn("has a signature that this node has not made", agent.log())
        self.assertIn("its signing state stood still", str(agent.status()["concerns"]))

    def test_a_queued_turn_leaves_the_node_running(self):
        world = self.enterContext(World("kira"))
        net = world.devnet()
        agent, home = world.ready(0, world.in_its_hands()), net.home_of(0)
        agent.asked(
            lambda: json.loads((agent.dir / "signing-state.json").read_text())["risen"],
            "the signing state rises",
        )
        self.assertEqual([agent.command(word)[0] for word in ("hold", "reboot")], [0, 0])
        program, moved = world.program_of(0), net.home / "moved"
        script = program.read_text()
        program.write_text(
            script.replace(
                "\n",
                f'\n[ "$1" != start ] || {{ cp -a {home} {moved}; '
                f"set -- start --home {moved}; }}\n",
                1,
            )
        )
        world.signal(0, signal.SIGKILL)
        agent.until(
            lambda status: any(one["code"] == "key-in-doubt" for one in status["concerns"]),
            "the alarm rings",
        )
        program.write_text(script)
        # the core hears of it within a second, in which these quick blocks would give a turn
        net.next_blocks(20, 1)
        self.assertEqual(agent.command("unhold")[0], 0)
        net.next_blocks(60, 1)
        self.assertTrue(net.answers(0), agent.tail())
        self.assertEqual(agent.status()["why"]["code"], "signs-elsewhere")
        self.assertEqual(agent.command("unpause")[0], 0)
        agent.until(lambda status: status["state"] == "DONE", "the turn is over")
