"""Tests that an agent notifies its operator exactly once, even if the agent restarts or a receiver
fails.

A devnet of four with one agent, paused by hand for longer than meant; the services of
notify_services.py.
"""

import json
import signal
import subprocess
import time
import unittest

from tests.support.agent_case import CLEAN, Agent
from tests.support.net import STAGGER, Devnet, poll
from tests.support.notify_services import Services

QUICK = ("--block-time", "300ms", "--timeout-propose", "300ms", "--min-validators", "2")
PORT = 24300
REASON = '<!channel> *disk* `rm` @everyone & "co" [x](http://y)'


class Notify(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.net = cls.enterClassContext(
            Devnet("kira", 4, *QUICK, "--proposal-time", "90s", "--base-port", str(PORT))
        )
        cls.net.wait_height(4)

    def setUp(self) -> None:
        self.services = self.enterContext(Services())
        self.agent = self.enterContext(Agent(self.net, 0, env=self.services.environment()))
        self.agent.start()
        self.agent.runs()

    def paused(self) -> None:
        """Pauses the validator with an expected time of one second, so that it is soon overdue."""
        status, said = self.agent.command(
            "pause", "--reason", REASON, "--expected", "1s", "--wait", "--timeout", "60s"
        )
        self.assertEqual(status, 0, said)

    def back(self) -> None:
        """Unpauses the validator, and waits until it is in the set."""
        self.agent.until(lambda s: s["stage"] == "running", "it runs")
        status, said = self.agent.command("unpause", "--wait", "--timeout", "60s")
        self.assertEqual(status, 0, said)

    def told(self, name: str, count: int, what: str) -> list[str]:
        """Waits until the service `name` has accepted `count` messages, and returns them. `what` is
        for the failure's text."""

        def get_messages_if_enough() -> list[str] | None:
            taken = self.services.taken(name)
            return taken if len(taken) >= count else None

        return self.agent.asked(get_messages_if_enough, f"{name} is told {what}")

    def waits(self, count: int) -> None:
        """Waits until the agent's file has exactly `count` undelivered messages."""
        path = self.agent.dir / "messages"
        poll(
            lambda: path.exists() and path.read_text().count('"due"') == count,
            f"{count} messages wait",
        )

    def test_away_is_told_once(self) -> None:
        """Each service gets one message when the validator is overdue and one when it returns,
        across two restarts."""
        self.paused()
        for name in ("webhook", "slack", "discord", "matrix", "telegram", "pagerduty"):
            (line,) = self.told(name, 1, "that it is away")
            self.assertRegex(line, "paused by hand for longer .* planned 1s")
            self.assertIn(REASON.replace("`", "'"), line)
        self.waits(0)
        self.agent.stop()
        self.agent.start()
        self.agent.until(lambda s: s["stage"] == "running", "it runs")
        self.agent.kill()
        self.agent.start()
        self.back()
        for name in ("webhook", "slack", "discord", "matrix", "telegram", "pagerduty"):
            lines = self.told(name, 2, "that it is back")
            self.assertEqual(len(lines), 2, lines)
            self.assertIn("it signs again", lines[1])
        began, over = self.services.bodies("pagerduty")
        self.assertEqual([began["event_action"], over["event_action"]], ["trigger", "resolve"])
        self.assertEqual(began["dedup_key"], over["dedup_key"])

    def test_vote(self) -> None:
        """A plan without this validator's YES is reported until it votes. The rules exclude
        Slack."""
        self.agent.stop()
        self.agent.env["STAGGER_NOTIFY_RULES"] = "all: webhook, vote: webhook pagerduty"
        self.agent.start()
        self.agent.runs()
        chain, later = self.net.public["chain_id"], str(int(time.time()) + 3000)
        for words in (
            (
                "submit-upgrade",
                "--name",
                "v*2*",
                "--upgrade-time",
                later,
                "--instate",
                "--old-chain-id",
                chain,
                "--new-chain-id",
                chain,
                "--title",
                "*Why* now",
                "--memo",
                "by <all>",
            ),
            ("vote", "--proposal", "1", "--option", "yes"),
        ):
            status, said = self.agent.command("tx", *words, "--wait")
            self.assertEqual(status, 0, said)
            (line, *_) = self.told("webhook", 1, "that its vote is missing")
            self.assertIn("`stagger tx vote --proposal 1 --option yes`", line)
            self.assertIn('the proposal says "*Why* now / by <all>"', line)
        self.assertIn(
            "its vote is not needed any more", self.told("webhook", 2, "that it has voted")[1]
        )
        for words in (
            ("cancel-upgrade", "--name", "v*2*", "--description", "too early"),
            ("vote", "--proposal", "2", "--option", "no"),
        ):
            status, said = self.agent.command("tx", *words, "--wait")
            self.assertEqual(status, 0, said)
            line = self.told("webhook", 3, "that somebody wants to call it off")[2]
            self.assertRegex(line, r"proposal 2\b.* would cancel the upgrade v\*2\*")
            self.assertRegex(line, 'the proposal says ".*too early"')
        self.told("pagerduty", 4, "all")
        self.assertEqual(self.services.taken("slack"), [])

    def test_receivers_that_are_away(self) -> None:
        """Receivers refuse or hang, and the agent is killed. All get the page in the end, even one
        that might already have it."""
        self.services.fail.update(
            slack=(503, "later", {}),
            discord=None,
            pagerduty=None,
            telegram=(302, "", {"Location": "/"}),
        )
        self.paused()
        self.told("webhook", 1, "that it is away")
        poll(
            lambda: all(
                self.services.asked[name] for name in ("slack", "discord", "pagerduty", "telegram")
            ),
            "all were asked",
        )
        self.agent.says("notify.telegram", "a redirect, which is not followed")
        self.waits(1)
        self.agent.kill()
        self.services.fail.clear()
        self.agent.start()
        for name in ("slack", "telegram", "pagerduty", "discord"):
            self.told(name, 1, "that it is away, later")
        self.back()
        for name in ("webhook", "slack", "telegram", "pagerduty", "discord"):
            self.assertEqual(len(self.told(name, 2, "that it is back")), 2)

    def test_refused_for_its_address(self) -> None:
        """A wrong key also causes status 400, so messages wait until that is fixed. A message
        counts as refused only if the receiver accepts the next one."""
        self.services.fail["telegram"] = (
            400,
            json.dumps({"description": "Bad Request: chat not found"}),
            {},
        )
        self.services.poison["webhook"] = '"begins"'
        self.paused()
        self.agent.says("notify.telegram", "accepts no message", "chat not found")
        self.agent.says("notify.webhook", "accepts no message", "invalid_payload")
        self.waits(1)
        self.back()
        self.assertIn("it signs again", self.told("webhook", 1, "that it is back")[0])
        self.agent.says("notify.webhook", "refuses this one, which is dropped")
        self.waits(2)
        self.services.fail.clear()
        self.told("telegram", 2, "both, later")

    def test_leading_ends_while_an_answer_is_due(self) -> None:
        """`upgrade run` has no upgrade and waits briefly for a receiver's answer. The agent's state
        must stay complete for queries during that time."""
        self.services.fail["pagerduty"] = None
        self.paused()
        poll(lambda: self.services.asked["pagerduty"], "it was asked")
        self.agent.kill()
        asked = self.services.asked["pagerduty"]
        nothing = {
            f"STAGGER_COMMAND_{step}": "true" for step in ("STOP", "START", "REINIT", "RESTORE")
        }
        done = subprocess.run(
            [STAGGER, "upgrade", "run", "--config", str(self.agent.conf), "--runtime", "command"],
            env={**CLEAN, **self.agent.env, **nothing},
            cwd=self.agent.place,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertIn("No upgrade is scheduled", done.stdout)
        self.assertNotIn("stagger upgrade run:", done.stderr)
        self.assertGreater(self.services.asked["pagerduty"], asked)
        self.services.fail.clear()
        self.agent.start()
        self.back()


def setUpModule():
    signal.alarm(900)
    unittest.addModuleCleanup(signal.alarm, 0)
