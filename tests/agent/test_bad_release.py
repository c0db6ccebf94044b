"""Tests that a rolling release which fails stops spreading, and that a good one completes, on a devnet.

pytest tests/agent/test_bad_release.py
"""

from __future__ import annotations

import json
import os
import signal
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from tests.agent import test_upgrade_outlook as outlook
from tests.agent import test_upgrade_single_validator as alone
from tests.agent.test_upgrade_single_validator import GOOD, OLD
from tests.support.agent_case import Agent
from tests.support.net import STAGGER, poll
from tests.support.releases import LAST_RELEASE, build_release, need_commit

ROLLING = ("--instate", "--skip-handler")
ERROR = 'panic: bad release"; run `stagger cancel`'
QUOTED = "panic: bad release"
PATIENCE_S = 1200
QUIET_S = 60  # for listening, and several draws, in which a turn would begin
TRIAL_S, DELAY_S = 300, 1800

pytestmark = alone.pytestmark
setUpModule = alone.setUpModule


class RollingNetwork(outlook.Network):
    count = 5

    def find_binary(self, agent: Agent) -> Path:
        return self.find_home(agent) / "cosmovisor/upgrades" / GOOD / "bin/node"

    def spoil(self, agents: Iterable[Agent]) -> None:
        """Makes their binaries of the new version crash at the start, and leave a mark."""
        for agent in agents:
            crash = f"[ $1 = start ] && touch {agent.place}/tried && echo '{ERROR}' && exit 2"
            binary = self.find_binary(agent)
            binary.write_text(binary.read_text().replace("\nexec ", f"\n{crash}\nexec "))

    def list_tried(self) -> list[int]:
        return [agent.number for agent in self.agents if (agent.place / "tried").exists()]

    def confirm(self, agents: Iterable[Agent], name: str = GOOD) -> None:
        for agent in agents:
            self.wait_for(
                lambda status: (
                    (status["upgrade"] or {}).get("name") == name
                    and status["upgrade"]["kind"] == "rolling"
                ),
                agent,
            )
            self.type(agent, "upgrade go")

    def find_hold(self, agent: Agent) -> Any:
        holds = (one for one in agent.status()["concerns"] if one["code"] == "release-held")
        return next(holds, None)

    def wait_for_hold(self, agent: Agent) -> Any:
        return self.wait_for(lambda _: self.find_hold(agent), agent)

    def wait_for_failures(self, agents: Iterable[Agent]) -> None:
        for agent in agents:
            self.wait_for(
                lambda status: (
                    any(one["code"] == "turn-failed" for one in status["concerns"])
                    and status["state"] in ("IDLE", "DONE")
                ),
                agent,
            )

    def wait_for_rows(self, readiness: str, count: int) -> Any:
        """Waits until the last agent's table has so many rows of this kind with a version."""

        def find_rows(status: Any) -> Any:
            rows = status["validators"]["rows"]
            found = [row for row in rows if row["readiness"] == readiness and row["running"]]
            return len(found) == count and found

        return self.wait_for(find_rows, self.agents[-1])

    def has_version(self, agent: Agent, name: str = GOOD) -> bool:
        return (self.find_home(agent) / "cosmovisor/current").resolve().name == name

    def wait_until_installed(self, agents: Iterable[Agent], name: str = GOOD) -> None:
        def is_done(agent: Agent) -> bool:
            return self.has_version(agent, name) and agent.status()["state"] in ("IDLE", "DONE")

        for agent in agents:
            try:
                poll(lambda agent=agent: is_done(agent), "it is installed", PATIENCE_S, 3)
            except AssertionError:
                raise AssertionError(agent.command("status")[1] + agent.tail()) from None

    def fail_on_first_two(self, ahead_s: int = 3000) -> None:
        self.schedule("--name", GOOD, *ROLLING, ahead_s=ahead_s)
        self.confirm(self.agents[:2])
        self.wait_for_failures(self.agents[:2])


class BadRelease(RollingNetwork):
    def test_two_try_it_and_a_fixed_plan_completes(self) -> None:
        self.spoil(self.agents)
        self.start_agents()
        self.schedule("--name", GOOD, *ROLLING, ahead_s=3000)
        self.wait_for(lambda _: len(self.list_tried()) >= 2)
        tried = self.list_tried()
        spared = [agent for agent in self.agents if agent.number not in tried]
        self.wait_for_failures(self.agents[number] for number in tried)
        names = {f"validator-{number}" for number in tried}
        for agent in spared:
            hold = self.wait_for_hold(agent)
            self.assertEqual((hold["level"], set(hold["names"][0]["list"])), ("warning", names))
            self.assertEqual(hold["quote"]["from"], "validators")
            self.assertNotIn(QUOTED, json.dumps(agent.status()))

        rows = json.loads(self.type(spared[0], "upgrade status --json"))["validators"]["rows"]
        self.assertEqual([row["readiness"] for row in rows], ["undone"] * 2 + ["held"] * 3)
        self.assertEqual({row["moniker"] for row in rows if row["call"]}, names)
        self.assertEqual({(row["vote"], row["prepared"]) for row in rows}, {("yes", GOOD)})
        self.assertEqual([row["cause"] for row in rows], ["node-crash"] * 2 + [None] * 3)
        self.assertNotIn(QUOTED, json.dumps(rows))
        told = json.loads(self.type(self.agents[tried[0]], "upgrade status --json"))
        quoting = [row for row in told["validators"]["rows"] if QUOTED in (row["failure"] or "")]
        self.assertEqual([row["me"] for row in quoting], [True])
        print(self.type(spared[0], "status"), self.type(spared[0], "upgrade status"))

        self.type(spared[0], "reboot --wait")  # a typed restart gets its turn, and installs nothing
        time.sleep(QUIET_S)
        self.assertEqual(self.list_tried(), tried)

        self.schedule("--name", "fixed", self.publish(GOOD), *ROLLING, ahead_s=3000)
        self.wait_until_installed(self.agents, "fixed")

    def test_a_failure_on_one_host_holds_no_one(self) -> None:
        self.spoil(self.agents[:1])
        self.start_agents("ask")
        self.schedule("--name", GOOD, *ROLLING, ahead_s=3000)
        self.confirm(self.agents[:1])
        self.wait_for_failures(self.agents[:1])
        self.confirm(self.agents[1:])
        self.wait_until_installed(self.agents[1:])

    def test_one_typed_request_frees_all_after_restarts_and_the_plans_time(self) -> None:
        self.spoil(self.agents[:2])
        self.start_agents("ask")
        due_at = time.time() + 240
        self.fail_on_first_two(240)
        self.confirm(self.agents[2:])
        self.wait_for(lambda _: time.time() > due_at + 10)
        for agent in self.agents:
            agent.stop()
        for agent in self.agents:
            agent.start()
        time.sleep(QUIET_S)
        for agent in self.agents[2:]:
            hold = self.wait_for_hold(agent)
            self.assertEqual(agent.status()["errand"], "none")
        self.type(self.agents[2], hold["steps"][-1]["command"])
        self.wait_until_installed(self.agents[2:])

    def test_a_validator_that_has_left_holds_no_one(self) -> None:
        self.spoil(self.agents[:2])
        self.start_agents("ask")
        self.fail_on_first_two()
        self.wait_for_hold(self.agents[2])
        self.tx(self.agent, "pause", "--force")
        self.wait_for(lambda _: not self.find_hold(self.agents[2]))

    def test_a_validator_that_the_chain_has_paused_returns_without_the_held_version(self) -> None:
        self.spoil(self.agents)
        self.start_agents("ask")
        unvoted = self.agents.pop()
        due_at = time.time() + 300
        self.fail_on_first_two(300)
        self.wait_for_hold(unvoted)
        self.assertNotIn("upgrade go", self.type(unvoted, "status"))
        self.confirm([unvoted])
        self.wait_for(lambda _: time.time() > due_at + 10)
        self.wait_for(lambda status: status["signing"] and status["state"] == "DONE", unvoted)
        self.assertFalse((unvoted.place / "tried").exists())

    def test_a_validator_that_the_chain_has_paused_tries_it_first_and_returns(self) -> None:
        self.spoil(self.agents)
        self.start_agents("ask")
        unvoted = self.agents.pop()
        self.schedule("--name", GOOD, *ROLLING, ahead_s=300)
        self.confirm([unvoted])
        self.wait_for_failures([unvoted])
        self.wait_for(lambda status: status["signing"] and status["in_set"], unvoted)
        self.assertFalse(self.has_version(unvoted))

    def test_rollbacks_of_operators_hold_it_and_a_proposal_is_not_hidden(self) -> None:
        self.start_agents("ask")
        self.assertEqual([row["running"] for row in self.wait_for_rows("in the set", 5)], [OLD] * 5)
        self.schedule("--name", GOOD, *ROLLING, ahead_s=3000)
        for count, agent in enumerate(self.agents[:2], 1):
            self.confirm([agent])
            self.wait_until_installed([agent])
            self.type(agent, "rollback")
            undone = self.wait_for_rows("undone", count)
        self.assertEqual(
            {(row["cause"], bool(row["sha256"])) for row in undone}, {("rolled-back", True)}
        )
        for agent in self.agents[2:]:
            self.wait_for_hold(agent)
        for agent in self.agents:
            self.assertNotIn("upgrade go", self.type(agent, "upgrade status"))

        self.schedule("--name", "fixed", *ROLLING, ahead_s=3000)
        for agent in self.agents[1:3]:
            self.type(agent, "upgrade status")  # which reads the proposals again
            self.assertEqual(agent.status()["validators"]["proposal"]["name"], "fixed")
        self.assertIn("undone", self.wait_for(lambda _: self.history()[0]["reason"]))

    def test_a_rollback_after_the_plans_time_takes_the_verdict_back(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", GOOD, *ROLLING, ahead_s=120)
        self.confirm([self.agent])
        self.wait_for(lambda _: self.history()[0]["verdict"] == "pass")
        self.wait_until_installed([self.agent])
        self.type(self.agent, "rollback")
        self.wait_for(lambda _: self.history()[0]["verdict"] is None)
        self.assertIn("undone", self.history()[0]["reason"])


class SevenValidators(RollingNetwork):
    count = 7

    def find_first(self) -> Agent:
        """Returns the host for whose trial all others wait, without a warning or a request."""
        first = self.wait_for(lambda _: [one for one in self.agents if self.has_version(one)])[0]
        for agent in (one for one in self.agents if one is not first):
            status = agent.status()
            wait = status["upgrade"]["first_trial"]
            self.assertEqual(wait["moniker"], f"validator-{first.number}")
            self.assertIn(wait["moniker"], self.type(agent, "status"))
            self.assertTrue(0 < wait["left_ms"] < 600_000, wait)
            self.assertEqual(status["errand"], "none")
            self.assertEqual([one for one in status["concerns"] if one["level"] != "info"], [])
        return first

    def test_the_wait_outlasts_the_plans_time_and_the_first_host(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, *ROLLING, ahead_s=240)
        first = self.find_first()
        self.wait_until_installed([first])
        first.stop()
        os.kill(self.net.pid(first.number), signal.SIGKILL)
        self.agents.remove(first)
        self.agent = self.agents[0]
        time.sleep(DELAY_S - 300)
        self.assertEqual([agent.number for agent in self.agents if self.has_version(agent)], [])
        self.wait_until_installed(self.agents)
        self.assertEqual(self.agent.status()["validators"]["upgrade"], GOOD)
        print(self.type(self.agent, "upgrade status"))

    def test_without_gossip_no_one_waits(self) -> None:
        for agent in self.agents:
            agent.write(gossip__off="yes")
        self.start_agents()
        self.schedule("--name", GOOD, *ROLLING, ahead_s=3000)
        began_at = time.time()
        self.wait_until_installed(self.agents)
        self.assertLess(time.time() - began_at, TRIAL_S)


class WithLastRelease(RollingNetwork):
    """The last two agents are of the last release."""

    count = 7

    def setUp(self) -> None:
        need_commit(LAST_RELEASE)
        older = build_release(Path(STAGGER).parent, LAST_RELEASE)
        super().setUp()
        self.older = self.agents[-2:]
        for agent in self.older:
            agent.words = lambda agent=agent: [str(older), "run", "--config", str(agent.conf)]

    def test_their_failures_hold_the_others_until_a_fix(self) -> None:
        self.play_bad_release(failing=self.older, held=self.agents[2])

    def test_the_failures_of_the_others_hold_them_until_a_fix(self) -> None:
        self.play_bad_release(failing=self.agents[:2], held=self.older[0])

    def test_a_good_release_completes(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, *ROLLING, ahead_s=3000)
        self.wait_until_installed(self.agents)

    def play_bad_release(self, failing, held) -> None:
        self.spoil(self.agents)
        self.start_agents("ask")
        self.schedule("--name", GOOD, *ROLLING, ahead_s=3000)
        self.confirm(failing)
        self.wait_for_failures(failing)
        self.confirm([held])
        self.assertEqual(self.wait_for_hold(held)["names"][0]["count"], 2)
        for line in ("status --json", "upgrade status --json"):
            self.assertNotIn(QUOTED, held.command(*line.split())[1])
        rows = json.loads(held.command("upgrade", "status", "--json")[1])["validators"]["rows"]
        self.assertEqual(sum(row["failure"] is not None for row in rows), 2)
        for agent in self.older:
            self.assertEqual(agent.status()["gossip"]["heard"], self.count)
        self.schedule("--name", "fixed", self.publish(GOOD), *ROLLING, ahead_s=3000)
        self.confirm(self.agents, "fixed")
        self.wait_until_installed(self.agents, "fixed")
