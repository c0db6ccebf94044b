"""An agent on a chain like a mainnet, with a public provider. These need the virtual clock."""

import time
import unittest

from tests.support.large_chain import Json, Shape
from tests.support.large_host import LargeHost, count_calls
from tests.support.net import need_stagger, poll

ACCUSED = "not used for a while|do not use it|lies|does not match|last_commit"


def setUpModule() -> None:
    need_stagger()


class Providers(unittest.TestCase):
    def start_maintenance(self, shape: Shape) -> LargeHost:
        host = self.enterContext(LargeHost(shape))
        host.start_validator()
        host.begin_maintenance()
        return host

    def assert_follows(self, host: LargeHost, lag: int) -> None:
        self.assertGreaterEqual(
            host.read_status()["head"], host.chain.head - lag, host.log.read_text()
        )

    def await_spare(self, host: LargeHost, seconds: float) -> None:
        host.does_spare_sign = True
        poll(lambda: "a different host signs" in host.log.read_text(), "it is seen", seconds, 1)

    def test_calls_while_the_node_is_down(self) -> None:
        host = self.start_maintenance(Shape(validators=110, block_s=2))
        server = host.provider.server
        self.assertLessEqual(count_calls(server, 60), 100, server.asked)
        self.assert_follows(host, 3)
        host.kill_agent()
        server.asked.clear()
        host.start_agent()
        self.assertLessEqual(server.asked.total(), 100, server.asked)

    def test_calls_on_a_fast_chain(self) -> None:
        host = self.start_maintenance(Shape(validators=8, block_s=0.5))
        self.assertLessEqual(count_calls(host.provider.server, 60), 280, host.provider.server.asked)
        self.assert_follows(host, 8)

    def test_a_provider_that_refuses_rests_but_not_for_the_key(self) -> None:
        host = self.start_maintenance(Shape(block_s=2))
        host.provider.failure = 403
        for _ in range(2):
            self.assertIn(count_calls(host.provider.server, 60), range(5, 11))
        host.provider.failure = 0
        self.await_spare(host, 14)

    def test_a_limit_is_called_that(self) -> None:
        host = self.start_maintenance(Shape(validators=5))
        host.provider.failure = 429
        poll(lambda: "limits its callers" in host.read_concerns(), "it is named", 200, 20)

    def test_a_start_asks_a_provider_that_rests(self) -> None:
        host = self.start_maintenance(Shape(block_s=2))
        host.provider.failure, host.does_spare_sign = 403, True
        time.sleep(40)
        poll(lambda: count_calls(host.provider.server, 1), "a new rest begins", 20)
        host.provider.failure = 0
        host.run("unpause")
        self.await_spare(host, 3)
        self.assertEqual((host.find_process(), host.double_votes), (0, 0))

    def test_the_feed_leaves_calls_for_the_key(self) -> None:
        host = self.start_maintenance(Shape(block_s=2))
        host.provider.failure = 502
        time.sleep(200)
        host.provider.failure, host.provider.limit = 0, 80
        time.sleep(120)
        self.await_spare(host, 14)

    def test_a_backlog_stays_within_a_limit_that_is_not_known(self) -> None:
        host = self.start_maintenance(Shape(validators=8, block_s=2))
        host.provider.failure = 502
        time.sleep(300)
        host.provider.failure, host.provider.limit = 0, 300
        time.sleep(15)
        self.await_spare(host, 8)
        time.sleep(200)
        self.assert_follows(host, 3)
        self.assertNotIn("status 429", host.log.read_text())

    def test_a_tight_limit_by_the_second_serves_the_key(self) -> None:
        host = self.start_maintenance(Shape(validators=8, block_s=2))
        host.provider.limit, host.provider.limit_s = 3, 2.5
        time.sleep(90)
        self.await_spare(host, 14)

    def test_a_short_refusal_is_not_taken_for_a_limit(self) -> None:
        host = self.start_maintenance(Shape(validators=8, block_s=2))
        time.sleep(60)
        host.provider.failure = 429
        time.sleep(8)
        host.provider.failure = 0
        time.sleep(60)
        self.assert_follows(host, 3)

    def test_a_first_start_next_to_a_node_that_loads(self) -> None:
        host = self.enterContext(LargeHost(Shape()))
        host.is_loading = True
        host.launch_agent()
        time.sleep(10)
        self.assertLessEqual(count_calls(host.provider.server, 60), 100, host.provider.server.asked)
        host.is_loading = False
        poll(lambda: host.read_status().get("stage") == "running", "the agent runs", 5, 1)

    def test_calls_while_the_node_of_a_turn_loads(self) -> None:
        host = self.enterContext(LargeHost(Shape(validators=5, block_s=2)))
        host.start_validator()
        process = host.find_process()
        host.command("reboot")
        poll(lambda: host.find_process() != process, "the turn comes", 900, 0.5)
        host.is_loading = True
        time.sleep(130)  # the key is watched more closely after a start
        self.assertLessEqual(count_calls(host.provider.server, 60), 100, host.provider.server.asked)

    def test_calls_in_a_halt_while_the_node_is_down(self) -> None:
        host = self.start_maintenance(Shape(validators=5, block_s=2))
        host.chain.ended.set()
        time.sleep(130)
        self.assertLessEqual(count_calls(host.provider.server, 60), 100, host.provider.server.asked)

    def test_a_load_balancer_and_a_cache_are_not_accused(self) -> None:
        host = self.start_maintenance(Shape(block_s=2))
        for host.provider.lags, host.provider.keeps_provisional in ((0, 1, 3), False), ((0,), True):
            for _ in range(4):
                time.sleep(25)
                self.assert_follows(host, 10)
                self.assertNotIn("has a problem", host.read_concerns())
        self.assertNotRegex(host.log.read_text(), ACCUSED)
        self.await_spare(host, 10)  # a light validator is in no provisional commit

    def test_a_false_commit_is_still_found(self) -> None:
        def replace_signature(method: str, result: Json) -> None:
            if method == "commit":
                result["canonical"] = False
            elif method == "block":
                votes = result["block"]["last_commit"]["signatures"]
                votes[0]["signature"] = votes[1]["signature"]

        host = self.start_maintenance(Shape(block_s=2))
        host.provider.keeps_provisional, host.provider.tamper = True, replace_signature
        last_true = host.chain.head
        time.sleep(20)
        self.assertRegex(host.log.read_text(), ACCUSED)
        self.assertLessEqual(host.read_status()["head"], last_true)
