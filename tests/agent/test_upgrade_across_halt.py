"""Tests what has to survive KIRA's halt, and what must not: the node's settings, open proposals,
the operator's commands, and the versions.

    pytest tests/agent/test_upgrade_across_halt.py
"""

from __future__ import annotations

import json
import re
import time
from typing import Any

from tests.agent import test_upgrade_outlook as outlook
from tests.agent import test_upgrade_rescue as rescue
from tests.agent.test_upgrade_single_validator import BAD, GOOD, OLD
from tests.support.agent_case import Agent
from tests.support.spare import STATE

FORK = ("--new-chain-id", "alone-2")
LATER = "v0.4.16"
AHEAD_S = 60
DAY_S = 86400
ENROLMENT_MIN_S = 300
STATE_SYNC = "\n[statesync]\nenable = true # since the join\ntrust_height = 5\n"

pytestmark = outlook.pytestmark
setUpModule = outlook.setUpModule


class Halting(outlook.Network):
    def wait_for_upgrade(self, agent: Agent | None = None, **wanted: Any) -> None:
        self.wait_for(lambda status: wanted.items() <= (status["upgrade"] or {}).items(), agent)

    def run_before_start(self, version: str, commands: str) -> None:
        """Lets a version run shell commands when it is started as the node, and not in a
        rehearsal."""
        program = self.home / f"cosmovisor/upgrades/{version}/bin/node"
        line = f'[ "$1 $3" = "start {self.home}" ] && {{ {commands}; }}'
        program.write_text(program.read_text().replace("\nexec ", f"\n{line}\nexec "))


class Settings(Halting):
    def test_a_return_and_a_fork_turn_state_sync_off(self) -> None:
        config = self.home / "config/config.toml"
        before = config.read_text() + STATE_SYNC
        self.start_agents()
        for count, (name, verdict) in enumerate(((BAD, ("fail", OLD)), (GOOD, ("pass", GOOD))), 1):
            config.write_text(before)
            self.schedule("--name", name, *FORK, ahead_s=AHEAD_S)
            self.assertEqual(self.wait_for_verdict(count), ("fork", *verdict))
            self.assertEqual(
                config.read_text(), before.replace("= true # since", "= false # since")
            )

    def test_a_variable_that_overrules_the_file_is_named_beforehand(self) -> None:
        self.agent.env["NODE_STATESYNC_ENABLE"] = "true"
        self.start_agents()
        self.schedule("--name", GOOD, *FORK, ahead_s=900)
        self.wait_for_outlook("stops", "unprepared")
        self.assertIn("sets state sync", self.type(self.agent, "upgrade status"))

    def test_settings_that_cannot_be_saved_warn_and_hold_nothing_up(self) -> None:
        self.start_agents()
        (self.agent.dir / "previous-settings").symlink_to("missing")
        self.schedule("--name", GOOD, *FORK, ahead_s=AHEAD_S)
        self.assertEqual(self.wait_for_verdict(1), ("fork", "pass", GOOD))
        self.assertEqual(self.list_levels("settings were not saved"), ["warning"])
        self.assertRegex(self.agent.log(), "settings were not saved.*Not a directory")


class Versions(Halting):
    def test_a_late_exit_is_quoted_and_its_fix_is_no_patch(self) -> None:
        (self.net.dir / "chain/unexported.json").write_text(json.dumps(outlook.RECORDS))
        self.run_before_start(GOOD, "sleep 2; echo 'Error: no such module' >&2; exit 1")
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=AHEAD_S)
        self.wait_for(lambda _: "critical" in self.list_levels("no such module"))
        for line in ("status", "upgrade status"):
            self.assertIn("no such module", self.agent.command(*line.split())[1])
        self.agent.says("8 times in a row")
        self.retry_with_fix(self.agent)
        self.assertEqual(self.wait_for_verdict(1), ("switch", "pass", rescue.FIX))
        self.type(self.agent, "reboot --now --wait")
        self.assertIsNone(self.agent.status()["trial"])

    def halt_with_crashing_export(self, *plan: str) -> None:
        """Brings a fixed build by the command that the alert prints."""
        program = self.home / "cosmovisor/genesis/bin/node"
        program.write_text(self.write_binary(self.agent, f"{OLD}-no-export").read_text())
        self.start_agents()
        self.schedule(*plan, ahead_s=AHEAD_S)
        text = self.wait_for_concern("its data cannot be built")["text"]
        self.assertIn("nil map", text)
        (command,) = re.findall(r"`(stagger reboot --to \S+ --file) FILE`", text)
        command += f" {self.write_binary(self.agent, OLD)}"
        self.assertEqual(self.agent.command("reboot", "--to", "missing")[0], 2)
        self.assertIn("would take", self.type(self.agent, f"{command} --dry-run"))
        self.assertEqual(self.agent.status()["upgrade"]["state"], "BUILDING")
        self.type(self.agent, command)
        self.agent.kill()
        self.agent.start()

    def wait_for_failed_return(self) -> str:
        """Returns the command that brings a fixed build. The error is not known, so a step only
        names that, and the command to type shows the log."""
        concern = self.wait_for(
            lambda status: [one for one in status["concerns"] if one["code"] == "old-version-fails"]
        )[0]
        command = f"stagger reboot --to before-{BAD} --file FILE"
        self.assertEqual(concern["remedy_words"][0], "tail")
        self.assertIn(command, [step.get("command") for step in concern["steps"]])
        return command

    def bring_old_version(self, command: str, software: str) -> None:
        self.type(self.agent, command.replace("FILE", str(self.write_binary(self.agent, software))))

    def test_a_fixed_build_exports_for_a_fork(self) -> None:
        self.halt_with_crashing_export("--name", GOOD, *FORK)
        self.assertEqual(self.wait_for_verdict(1), ("fork", "pass", GOOD))

    def test_a_fixed_build_exports_for_a_return_and_runs_after_it(self) -> None:
        self.halt_with_crashing_export("--name", BAD, "--instate")
        self.assertEqual(self.wait_for_verdict(1), ("switch", "fail", OLD))
        self.assertEqual((self.home / "cosmovisor/current").resolve().name, f"before-{BAD}")

    def test_a_fixed_build_rescues_a_return_that_fails(self) -> None:
        """The first fix fails too, and the second is of a different release."""
        program = self.home / "cosmovisor/genesis/bin/node"
        head, _, rest = program.read_text().partition("\n")
        refusal = f'[ "$1" = start ] && [ -e {self.home}/data-upgrade ] && exit 2'
        program.write_text(f"{head}\n{refusal}\n{rest}")
        self.start_agents()
        self.schedule("--name", BAD, *FORK, ahead_s=AHEAD_S)
        for software in (f"{OLD}-no-start", rescue.FIRST):
            self.bring_old_version(self.wait_for_failed_return(), software)
        self.wait_for_upgrade(attempt=1, state="ENROLLED")
        self.assertEqual(self.agent.command("reboot", "--to", "genesis")[0], 3)
        self.assertEqual(self.wait_for_verdict(1), ("fork", "fail", rescue.FIRST))

    def test_a_fix_that_refuses_the_genesis_of_a_vote_gets_the_next_attempt(self) -> None:
        """The old version votes in the return before it exits, so the genesis keeps its release."""
        program = self.home / "cosmovisor/genesis/bin/node"
        head, _, rest = program.read_text().partition("\n")
        refusal = f'[ "$1" = start ] && [ -e {self.home}/data-upgrade ] && exit 2'
        program.write_text(f"{head}\n{refusal}\n{rest}")
        self.start_agents()
        self.schedule("--name", BAD, *FORK, ahead_s=AHEAD_S)
        command = self.wait_for_failed_return()
        vote = {"height": str(self.agent.status()["upgrade"]["first"]), "round": 0, "step": 2}
        (self.home / STATE).write_text(json.dumps(vote))
        began = time.monotonic()
        self.bring_old_version(command, rescue.FIRST)
        self.wait_for_upgrade(attempt=2, state="ENROLLED")
        self.assertLess(time.monotonic() - began, ENROLMENT_MIN_S)
        self.assertEqual(self.wait_for_verdict(1), ("fork", "fail", rescue.FIRST))


class Plans(Halting):
    def test_a_proposal_that_was_open_at_a_fork_is_lost_and_binds_no_one(self) -> None:
        self.start_agents()
        due = time.time() + AHEAD_S
        self.schedule("--name", GOOD, *FORK, ahead_s=AHEAD_S)
        self.wait_for(lambda _: time.time() > due - outlook.VOTE_S + 3)
        later = str(int(due + DAY_S))
        self.tx(self.agent, "submit-upgrade", "--name", LATER, "--instate", "--upgrade-time", later)
        self.wait_for_concern("proposals that are open at the halt")
        self.assertEqual(self.wait_for_verdict(1), ("fork", "pass", GOOD))
        status = self.agent.status()
        self.assertIsNone(status["plan"])
        self.assertEqual(status["lost"][0]["modules"], ["proposals"])

    def test_a_plan_within_the_trial_is_followed(self) -> None:
        self.prepare(self.agent, LATER, LATER)
        self.start_agents()
        self.schedule("--name", BAD, *FORK, ahead_s=AHEAD_S)
        self.wait_for_upgrade(attempt=1, state="ENROLLED")
        self.schedule("--name", LATER, "--instate", ahead_s=outlook.VOTE_S + 8)
        self.assertEqual(self.wait_for_verdict(2), ("switch", "pass", LATER))
        self.assertIn("has halted for a further plan", self.agent.log())

    def test_go_acts_on_the_latest_plan_and_binary(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", LATER, "--instate", ahead_s=900)
        self.wait_for_upgrade(state="PREPARING", program="absent")
        self.prepare(self.agent, LATER, LATER)
        self.schedule("--name", GOOD, "--instate", ahead_s=800)
        self.assertIn("proposal 2 would replace that plan", self.type(self.agent, "upgrade go"))
        self.wait_for_upgrade(name=GOOD, state="READY", asks=False)

        self.schedule("--name", "v0.4.17", "--instate", ahead_s=700)
        self.wait_for_upgrade(name="v0.4.17", program="absent")
        self.prepare(self.agent, "v0.4.17", "v0.4.17")
        self.assertIn("is in place and runs here", self.type(self.agent, "upgrade go"))


class Others(Halting):
    count = 4

    def test_an_unpause_survives_a_new_chain_id(self) -> None:
        paused = self.agents[3]
        self.start_agents("ask")
        self.type(paused, "pause --reason disk --wait")
        self.schedule("--name", GOOD, *FORK, ahead_s=AHEAD_S)
        self.wait_for_concern("the chain has halted", paused)
        self.type(paused, "unpause")
        for agent in self.agents:
            self.type(agent, "upgrade go")
        self.wait_for(
            lambda status: status["chain_id"] == "alone-2" and status.get("in_set"), paused
        )

    def test_status_says_for_whom_a_final_fork_waits(self) -> None:
        self.start_agents()
        self.schedule("--name", GOOD, *FORK, ahead_s=AHEAD_S)
        self.wait_for_upgrade(state="ENROLLED")
        self.agents[3].kill()
        self.wait_for_upgrade(state="PROVEN")
        waits = r"waits up to 5 minutes for [^;]*validator-3.*accepts no transactions"
        for line in ("status", "upgrade status"):
            self.assertRegex(" ".join(self.agent.command(*line.split())[1].split()), waits)
