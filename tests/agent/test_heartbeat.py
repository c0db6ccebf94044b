"""Tests that a running agent requests notify.heartbeat_file once a minute, and ceases to while a
critical alert reaches no one. The monitors are those of notify_services.py."""

import json
import time
import unittest
from itertools import pairwise

from tests.support.agent_case import Agent
from tests.support.net import Devnet, poll
from tests.support.notify_services import HEALTHCHECKS_PATH, SLACK_PATH, Services

MINUTE_S = 60
LOOK_S = 5


class Heartbeat(unittest.TestCase):
    def setUp(self) -> None:
        self.services = self.enterContext(Services())
        self.net = self.enterContext(
            Devnet("cosmos", 4, "--block-time", "6s", "--signed-blocks-window", "10000")
        )
        self.url_file = self.net.home / "heartbeat"
        self.url_file.touch(0o600)
        self.url_file.write_text(self.services.url + HEALTHCHECKS_PATH + "\n")
        settings = {
            "charter.block_time": None,
            "account.key_file": None,
            "notify.heartbeat_file": self.url_file,
            "notify.slack": self.services.url + SLACK_PATH,
        }
        self.agent = self.enterContext(Agent(self.net, 0, settings))
        self.agent.start().until(lambda status: status.get("signing"), "it signs")

    def tearDown(self) -> None:
        shown = self.agent.log() + json.dumps(self.agent.status())
        shown += "".join(self.services.taken("slack")) + self.agent.command("check")[1]
        self.assertNotIn(HEALTHCHECKS_PATH[1:9], shown)

    def await_beats(self, count: int) -> None:
        until = len(self.services.beats) + count
        poll(lambda: len(self.services.beats) >= until, "beats", (count + 1) * MINUTE_S, LOOK_S)

    def await_message(self, words: str) -> None:
        poll(lambda: words in "".join(self.services.taken("slack")), words, 6 * MINUTE_S, LOOK_S)

    def test_it_stops_while_a_critical_alert_reaches_no_one(self) -> None:
        self.await_beats(2)
        self.services.fail["slack"] = (503, "", {})
        self.net.node("kill", 0)
        poll(lambda: self.services.asked["slack"], "an alert", 2 * MINUTE_S, 1)
        alert_at = time.monotonic()
        poll(lambda: "heartbeat stops" in self.agent.log(), "its stop", 7 * MINUTE_S, LOOK_S)
        time.sleep(2 * MINUTE_S)
        beats = list(self.services.beats)
        self.assertEqual({round(b - a) for a, b in pairwise(beats)}, {MINUTE_S})
        self.assertTrue(4 * MINUTE_S - 2 < beats[-1] - alert_at <= 5 * MINUTE_S, beats)

        self.agent.stop()
        self.agent.start()
        time.sleep(MINUTE_S)
        self.assertEqual(self.services.beats, beats)
        self.services.fail.clear()
        self.await_message("its node")
        self.await_beats(2)  # although the node is still down
        self.assertNotIn("notify.slack", "".join(self.services.taken("slack")))

    def test_a_monitor_that_ignores_it_is_reported(self) -> None:
        self.await_beats(1)
        self.services.fail["healthchecks"] = (200, "OK (not found)", {})
        self.await_message("does not accept the heartbeat: HTTP 200, OK (not found)")
        status, said = self.agent.command("check")
        self.assertNotEqual(status, 0)
        self.assertIn("notify.heartbeat_file has not accepted", " ".join(said.split()))
        self.services.fail.clear()
        self.await_message("that is over")
        self.assertEqual(self.agent.command("notify", "--test", "--to", "slack")[0], 0)
        self.assertRegex(self.agent.command("check", "--json")[1], r"heartbeat \w+ ago")
