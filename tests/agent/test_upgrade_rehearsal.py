"""Tests what agents conclude from their rehearsals, on a devnet.

pytest tests/agent/test_upgrade_rehearsal.py
"""

from __future__ import annotations

import json
import re
import shutil
from typing import Any

from tests.agent import test_upgrade_outlook as outlook
from tests.agent import test_upgrade_single_validator as alone
from tests.agent.test_upgrade_single_validator import GOOD, OLD
from tests.support.agent_case import Agent

PARTS = ("export", "new_version", "return")

pytestmark = alone.pytestmark
setUpModule = alone.setUpModule


class Rehearsed(outlook.Network):
    def wait_for_parts(self, states: str, agent: Agent | None = None) -> Any:
        """Returns the status in which the three parts have these states."""

        def matches(status: Any) -> bool:
            upgrade = status["upgrade"] or {}
            return upgrade.get("state") == "READY" and states.split() == [
                upgrade["rehearsed"][part]["state"] for part in PARTS
            ]

        return self.wait_for(lambda status: matches(status) and status, agent)

    def break_export(self, agent: Agent) -> None:
        broken = self.write_binary(agent, f"{OLD}-no-export")
        shutil.copy(broken, self.find_home(agent) / "cosmovisor/genesis/bin/node")

    def read_fallback(self, agent: Agent) -> str:
        return str(re.findall(r"fallback +(.*)", self.type(agent, "upgrade status"))[0])


class OneHost(Rehearsed):
    def test_the_answer_waits_for_the_first_rehearsal_and_alerts_no_one(self) -> None:
        hold, program = self.agent.place / "hold", self.home / "cosmovisor/genesis/bin/node"
        wait = f'while [ "$1" = export ] && [ -e {hold} ]; do sleep 1; done'
        program.write_text(program.read_text().replace("\nexec ", f"\n{wait}\nexec "))
        hold.touch()
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=900)
        status = self.wait_for_parts("running running running")
        self.assertEqual(status["outlook"]["answer"], "unknown")
        self.assertIn("not known yet", status["outlook"]["text"])
        self.assertIn("was not tried yet", self.read_fallback(self.agent))
        self.assertEqual([one for one in status["concerns"] if one["level"] != "info"], [])
        hold.unlink()
        status = self.wait_for_parts("passed passed passed")
        self.assertEqual(status["outlook"]["answer"], "continues")
        self.assertNotIn("tried", status["outlook"]["text"] + self.read_fallback(self.agent))

    def test_a_missing_handler_stands_across_a_restart_until_a_fix_passes(self) -> None:
        self.start_agents()
        self.prepare(self.agent, GOOD, f"{GOOD}-no-handler")
        self.schedule("--name", GOOD, "--instate", ahead_s=900)
        status = self.wait_for_parts("passed failed passed")
        self.assertIn("is not set", status["upgrade"]["needs"])
        self.assertIn("cancel-upgrade", status["outlook"]["text"])
        self.agent.stop()
        outlook.refuse_command(self.home / "cosmovisor/genesis/bin/node", "init")
        self.agent.start()
        self.assertEqual(self.wait_for_parts("passed failed failed")["outlook"]["answer"], "stops")
        shutil.copy(self.write_binary(self.agent, OLD), self.home / "cosmovisor/genesis/bin/node")
        self.prepare(self.agent, GOOD, GOOD)
        self.wait_for_parts("passed passed passed")
        self.wait_for_outlook("continues")

    def test_a_rolling_plan_passes_with_a_good_binary_only(self) -> None:
        self.start_agents()
        self.type(self.agent, "hold")
        self.schedule("--name", GOOD, "--instate", "--skip-handler", ahead_s=900)
        self.wait_for(lambda status: (status["upgrade"] or {}).get("kind") == "rolling")
        status, said = self.agent.command("upgrade", "rehearse", "--name", GOOD)
        self.assertEqual(status, 0, said)
        self.assertNotIn("fork", said)
        outlook.refuse_command(self.home / f"cosmovisor/upgrades/{GOOD}/bin/node", "start")
        status, said = self.agent.command("upgrade", "rehearse", "--name", GOOD)
        self.assertRegex(f"{status} {said}", r"(?s)^4 .*new version +failed")

    def test_a_replaced_binary_is_not_vouched_for_during_its_first_try(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=900)
        self.wait_for_parts("passed passed passed")
        program = self.home / f"cosmovisor/upgrades/{GOOD}/bin/node"
        slow = '[ "$1" = version ] && sleep 5'
        program.write_text(program.read_text().replace("\nexec ", f"\n{slow}\nexec "))
        status = self.wait_for(lambda status: "'testing'" in str(status["checklist"]) and status)
        self.assertEqual(status["outlook"]["answer"], "unknown")
        self.wait_for_parts("passed passed passed")

    def test_an_export_that_breaks_later_is_noticed(self) -> None:
        trouble = self.agent.place / "trouble"
        outlook.refuse_command(self.home / "cosmovisor/genesis/bin/node", "export", trouble)
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=650)
        self.wait_for_parts("passed passed passed")
        trouble.touch()
        status = self.wait_for_parts("failed passed passed")
        self.assertEqual(status["outlook"]["answer"], "stops")

    def test_no_pass_outlives_the_content_of_the_running_version(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=86400)
        self.wait_for_parts("passed passed passed")
        self.break_export(self.agent)
        status = self.wait_for_parts("failed not-tried not-tried")
        self.assertEqual(status["outlook"]["answer"], "stops")
        self.assertFalse(status["upgrade"]["lacks_binary"])
        self.assertRegex(self.read_fallback(self.agent), "^none +.*nil map")

    def test_a_failed_rehearsal_holds_up_no_halt(self) -> None:
        program = self.home / f"cosmovisor/upgrades/{GOOD}/bin/node"
        refusal = 'case "$*" in start*data-rehearsal*) exit 1; esac'
        program.write_text(program.read_text().replace("\nexec ", f"\n{refusal}\nexec "))
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=150)
        self.wait_for_outlook("stops", "rehearsal")
        self.assertEqual(self.wait_for_verdict(1), ("switch", "pass", GOOD))

    def test_a_failure_that_release_0_5_0_has_noted_stands(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=900)
        self.wait_for_parts("passed passed passed")
        self.agent.stop()
        notes = self.agent.dir / "plan-notes.json"
        part = json.loads(notes.read_text())["rehearsed"]["new_version"]
        older = {"of": [part["plan"], part["after"]], "text": "the rehearsal has failed: panic: no"}
        notes.write_text(json.dumps({"rehearsal": older}))
        outlook.refuse_command(
            self.home / "cosmovisor/genesis/bin/node", "export", status=outlook.KILLED
        )
        self.agent.start()
        status = self.wait_for_parts("not-tried failed not-tried")
        self.assertEqual(status["upgrade"]["needs"], older["text"])


class FourHosts(Rehearsed):
    count = 4

    def test_crashing_exports_take_a_switchs_fallback_and_stop_a_fork(self) -> None:
        for agent in self.agents[2:]:
            self.break_export(agent)
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=900)
        self.wait_for(lambda status: "on 2 of the hosts" in str(status["upgrade"]))
        self.wait_for_outlook("continues")
        self.assertRegex(self.read_fallback(self.agent), "^none +.* on 2 of the hosts")
        concern = self.wait_for_concern("has no fallback", self.agents[3])
        self.assertEqual(concern["level"], "warning")
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=900)
        self.wait_for_outlook("stops", "rehearsal", "rehearsal")
