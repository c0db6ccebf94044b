"""Tests what a repeated `pause` does to the expected time of a maintenance. They need the virtual
clock, on which a sleep only lets the time pass in which nothing may happen."""

from __future__ import annotations

import time

from tests.agent import test_trial_evidence

OVERDUE = "longer than the planned"


class Extension(test_trial_evidence.Case):
    """The chain jails the validator after 1,000 s, so work can take 500 s."""

    def setUp(self) -> None:
        self.start_network("cosmos", "--signed-blocks-window", "2000")
        self.news = self.net.home / "news"
        self.news.touch()
        notify = f"sh -c 'echo \"$STAGGER_NEWS_LINE\" >>{self.news}'"
        self.agent = self.start_agent({"notify.command": notify})
        self.net.next_blocks(10)
        self.pause("--force", "--expected", "30s", "--wait")
        self.stopped_at = time.monotonic()

    def pause(self, *words: str) -> str:
        status, said = self.agent.command("pause", "--reason", "snapshot", *words)
        self.assertEqual(status, 0, said)
        return " ".join(said.split())

    def sleep_until(self, seconds_from_stop: float) -> None:
        time.sleep(self.stopped_at + seconds_from_stop - time.monotonic())

    def assert_expects_s(self, seconds: int) -> None:
        self.assertEqual(self.agent.status()["expected_ms"], seconds * 1000)

    def test_a_longer_time_counts_from_the_stop(self) -> None:
        for at, longer in ((20, "2m"), (100, "4m")):
            self.sleep_until(at)
            self.assertNotIn("--expected", self.pause("--expected", longer))
        self.agent.kill()
        self.agent.start().runs()
        self.sleep_until(235)
        self.assert_expects_s(240)
        self.assertEqual(self.news.read_text(), "")
        self.assertEqual(test_trial_evidence.await_concern(self.agent, f"{OVERDUE} 4m"), "critical")
        self.assertLess(time.monotonic() - self.stopped_at, 240 + 30)

    def test_the_return_is_part_of_the_longer_time(self) -> None:
        self.sleep_until(20)
        self.pause("--expected", "5m")
        self.sleep_until(200)
        self.assertEqual(self.agent.command("unpause", "--wait")[0], 0)
        time.sleep(40)
        self.assertEqual(self.news.read_text(), "")

    def test_any_other_time_is_named_and_not_taken(self) -> None:
        self.sleep_until(20)
        self.assertNotIn("--expected", self.pause())
        self.assertIn("only a longer time", self.pause("--expected", "10s"))
        self.assertIn("half of the downtime until jail", self.pause("--expected", "10m"))
        test_trial_evidence.await_concern(self.agent, OVERDUE)
        self.assertIn("overdue already", self.pause("--expected", "5m"))
        self.assert_expects_s(30)
        time.sleep(10)
        self.assertEqual(test_trial_evidence.await_concern(self.agent, OVERDUE), "critical")

    def test_an_agent_without_a_source_says_what_is_wrong(self) -> None:
        self.agent.kill()
        self.agent.write(chain__others=None)
        self.agent.start()
        self.sleep_until(120)
        test_trial_evidence.await_concern(self.agent, OVERDUE)
        self.assertEqual(self.agent.status()["headline"], "its node does not answer")
