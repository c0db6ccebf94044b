"""Tests that an idle agent asks and verifies little, and that no decision rests on less for that.
These need the virtual clock."""

import time
import unittest

from tests.support.large_chain import Json, Shape, Signer
from tests.support.large_host import LargeHost, count_calls
from tests.support.net import need_stagger, poll
from tests.support.protobuf import field
from tests.support.rpc_server import RpcError

FORGED = "has a wrong signature"
PROOF_S = 60
UPKEEP_S = 60
JITTER_S = 0.1
SHAPE = Shape(validators=5, block_s=1, past=40)


def setUpModule() -> None:
    need_stagger()


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.host = self.enterContext(LargeHost(SHAPE))
        self.host.start_validator()
        time.sleep(5)


class Calls(Case):
    def test_most_blocks_take_one_call(self) -> None:
        count_calls(self.host.node, 30)
        asked = self.host.node.asked
        self.assertLess(max(asked["status"], asked["commit"]), asked["block"] * 0.6, asked)
        self.assertGreaterEqual(self.host.read_status()["head"], self.host.chain.head - 2)

    def test_so_they_do_if_blocks_come_just_as_the_agent_looks(self) -> None:
        chain, routes, looks = self.host.chain, self.host.node.routes, list[float]()
        show_block, find_due_time = routes["block"], chain.find_due_time

        def note_look(params: Json) -> object:
            looks.append(time.time())
            return show_block(params)

        routes["block"] = note_look
        poll(lambda: looks, "the agent looks", 5, 0.1)
        delay_s = (looks[0] - find_due_time(chain.head)) % SHAPE.block_s
        vars(chain)["find_due_time"] = lambda height: (
            find_due_time(height) + delay_s + JITTER_S * (-1) ** height
        )
        time.sleep(10)
        self.test_most_blocks_take_one_call()

    def test_a_node_that_refuses_blocks_is_followed(self) -> None:
        def refuse(_: Json) -> Json:
            raise RpcError("not allowed")

        self.host.node.routes["block"] = refuse
        count_calls(self.host.node, 20)
        self.assertLessEqual(self.host.node.asked["block"], 1)
        status = self.host.read_status()
        self.assertGreaterEqual(status["head"], self.host.chain.head - 2)
        self.assertTrue(status["signing"])


class RollbackCopy(unittest.TestCase):
    def test_a_damaged_copy_is_made_again_while_the_node_keeps_running(self) -> None:
        host = self.enterContext(LargeHost(Shape(validators=3, block_s=10, past=40)))
        host.start_validator()
        time.sleep(2 * UPKEEP_S)
        binary = host.home / "cosmovisor/.stagger-backups/running/folder/bin/noded"
        binary.unlink()
        poll(binary.exists, "the copy is whole", UPKEEP_S + 10, 5)


class Proof(Case):
    """The blocks have the right hashes, and signatures of other keys."""

    def forge_blocks(self) -> None:
        for number, signer in enumerate(self.host.chain.signers):
            signer.secret = Signer(1000 + number).secret

    def is_noticed(self) -> bool:
        return FORGED in self.host.log.read_text()

    def await_notice(self, seconds: float) -> None:
        poll(self.is_noticed, "the signatures are checked", seconds, 0.5)

    def assert_checked_at_once(self) -> None:
        time.sleep(3)
        self.forge_blocks()
        self.await_notice(4)

    def test_at_rest_they_are_checked_once_a_minute(self) -> None:
        self.forge_blocks()
        time.sleep(4)
        self.assertFalse(self.is_noticed())
        self.await_notice(PROOF_S)

    def end_with_forged_blocks(self) -> None:
        """No further block comes, so only the decision can have them checked."""
        self.forge_blocks()
        time.sleep(3)
        vars(self.host.chain)["add_block"] = lambda: time.sleep(1)
        time.sleep(1.5)
        self.assertFalse(self.is_noticed())

    def test_a_request_has_them_checked(self) -> None:
        pid = self.host.find_process()
        self.end_with_forged_blocks()
        self.host.run("reboot")
        self.await_notice(2)
        time.sleep(20)
        self.assertEqual(self.host.find_process(), pid)

    def test_no_patch_without_a_turn_rests_on_them(self) -> None:
        pid = self.host.find_process()
        binary = self.host.create_binary("1.0.1")
        self.end_with_forged_blocks()
        done = self.host.run("reboot", "--now", "--to", "1.0.1", "--file", str(binary))
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.await_notice(2)
        time.sleep(3)
        self.assertEqual(self.host.find_process(), pid)

    def test_no_leave_to_stop_rests_on_them(self) -> None:
        self.end_with_forged_blocks()
        done = self.host.run("ok-to-stop")
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.await_notice(2)

    def test_a_waiting_request_has_them_checked(self) -> None:
        self.host.command("reboot")
        self.assert_checked_at_once()

    def test_a_plan_on_the_chain_has_them_checked(self) -> None:
        chain = self.host.chain
        plan, answer = field(1, field(1, "v2") + field(3, chain.head + 1000)), chain.answer_query
        vars(chain)["answer_query"] = lambda path: plan if "CurrentPlan" in path else answer(path)
        self.host.kill_agent()  # the next one reads the plan at once
        self.host.start_validator()
        self.assert_checked_at_once()

    def test_a_trial_has_them_checked(self) -> None:
        binary = self.host.create_binary("1.0.1")
        self.host.command("reboot", "--now", "--to", "1.0.1", "--file", str(binary), "--wait")
        self.assert_checked_at_once()

    def test_those_that_are_read_for_a_command_are_checked(self) -> None:
        """A dry run leaves no request that would have them checked afterwards."""
        host = self.host
        host.create_binary("1.0.1", host.home / "cosmovisor/upgrades/1.0.1/bin/noded")
        add_block = host.chain.add_block
        vars(host.chain)["add_block"] = lambda: time.sleep(1)
        time.sleep(2.5)
        self.forge_blocks()
        host.chain.ask_own_vote = lambda _: False  # a new signature of the key would be checked
        add_block()
        add_block()  # it shows the previous block's commit
        host.run("reboot", "--now", "--to", "1.0.1", "--dry-run")
        self.await_notice(2)

    def test_a_shift_of_power_has_them_checked(self) -> None:
        self.forge_blocks()
        self.host.chain.powers[1] *= 2
        self.await_notice(6)

    def test_a_signature_in_question_has_them_checked(self) -> None:
        self.forge_blocks()
        self.host.chain.ask_own_vote = lambda _: True  # the signing state does not change
        self.await_notice(5)
        self.assertNotIn("a different host signs", self.host.log.read_text())
