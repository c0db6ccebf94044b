"""Tests that `stagger explain` names the agent's own work, and that the advised stop of a
maintenance keeps its request. They need the virtual clock."""

from __future__ import annotations

import json
import re

from tests.agent import test_start_gate, test_upgrade_agreed


class Words(test_upgrade_agreed.Case):
    def test_the_arming_and_the_halt_are_named(self) -> None:
        self.begin("dcl")
        self.prepare(self.world.head() + 200)
        self.wait_turn_after_arming()
        story = json.loads(self.type("explain --json").stdout)["events"]
        self.assertEqual((story[0]["kind"], story[0]["asked_by"]), ("restart", "agreed-height"))
        self.wait_state("gone")
        self.assertRegex(self.type("explain").stdout, "asked +upgrade v2\n")

    def test_the_advised_stop_keeps_the_maintenance_as_it_was_asked(self) -> None:
        self.begin("dcl")
        done = self.type("pause --force --until-boot --expected 90m --reason 'a `b`' --wait")
        (line,) = set(re.findall("`stagger (pause --stop[^`]*)`", done.stdout))
        self.assertEqual(line, "pause --stop --reason work --expected 90m --until-boot")
        self.assertEqual(self.type(f"{line} --wait").returncode, 0)
        self.assertGreater(self.agent.status()["estimate"]["in_ms"], 80 * 60 * 1000)


class KeptDown(test_start_gate.Case):
    def test_no_one_is_advised_to_start_a_node_that_could_sign_twice(self) -> None:
        agent = self.world.ready(0, {**self.world.in_its_hands(), "chain.others": None})
        self.assertEqual(agent.command("reboot", "--now", "--wait")[0], 0)
        agent.asked((agent.dir / "signing-state.json").exists, "the agent has a copy")
        agent.stop()
        self.net.node("stop", 0)
        (self.net.home_of(0) / test_start_gate.STATE).write_text(test_start_gate.format_state(0))
        agent.start()
        agent.until(
            lambda status: status.get("state_sentence") == "the agent keeps its node down",
            "the node is kept down",
        )
        for command in ("status", "explain"):
            self.assertNotRegex(agent.command(command)[1], r"start it, or|turn is over|  \(")
