"""Tests that an idle agent asks and verifies little, and that no decision rests on less for that.
These need the virtual clock."""

import time
import unittest

from tests.support.large_chain import Json, Shape, Signer
from tests.support.large_host import LargeHost, count_calls
from tests.support.net import need_stagger, poll
from tests.support.rpc_server import RpcError

FORGED = "has a wrong signature"
PROOF_S = 60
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

    def test_a_node_that_refuses_blocks_is_followed(self) -> None:
        def refuse(_: Json) -> Json:
            raise RpcError("not allowed")

        self.host.node.routes["block"] = refuse
        count_calls(self.host.node, 20)
        self.assertLessEqual(self.host.node.asked["block"], 1)
        status = self.host.read_status()
        self.assertGreaterEqual(status["head"], self.host.chain.head - 2)
        self.assertTrue(status["signing"])


class Proof(Case):
    """The blocks have the right hashes, and signatures of other keys."""

    def forge_blocks(self) -> None:
        for number, signer in enumerate(self.host.chain.signers):
            signer.secret = Signer(1000 + number).secret

    def is_noticed(self) -> bool:
        return FORGED in self.host.log.read_text()

    def await_notice(self, seconds: float) -> None:
        poll(self.is_noticed, "the signatures are checked", seconds, 0.5)

    def test_at_rest_they_are_checked_once_a_minute(self) -> None:
        self.forge_blocks()
        time.sleep(4)
        self.assertFalse(self.is_noticed())
        self.await_notice(PROOF_S)

    def test_a_request_has_them_checked_without_a_further_block(self) -> None:
        pid = self.host.find_process()
        self.forge_blocks()
        time.sleep(4)
        vars(self.host.chain)["add_block"] = lambda: time.sleep(1)
        time.sleep(2)
        self.assertFalse(self.is_noticed())
        self.host.run("reboot")
        self.await_notice(2)
        time.sleep(20)
        self.assertEqual(self.host.find_process(), pid)

    def test_a_shift_of_power_has_them_checked(self) -> None:
        self.forge_blocks()
        self.host.chain.powers[1] *= 2
        self.await_notice(6)

    def test_a_signature_in_question_has_them_checked(self) -> None:
        self.forge_blocks()
        self.host.chain.ask_own_vote = lambda _: True  # the signing state does not change
        self.await_notice(5)
        self.assertNotIn("a different host signs", self.host.log.read_text())
