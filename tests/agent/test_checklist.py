"""Takes an agent through the states of an upgrade on each kind of chain. In each, `upgrade status`,
`status`, the live page and the fleet have to agree, and the rows' commands are typed as printed.

    python3 -m tests.support.on_clock python3 -m pytest tests/agent/test_checklist.py
"""

from __future__ import annotations

import shlex
import time
from pathlib import Path
from unittest import mock

from tests.agent import test_idle_chain as idle
from tests.agent import test_trial_evidence as evidence
from tests.agent import test_upgrade_agreed as agreed
from tests.agent import test_upgrade_outlook as outlook
from tests.agent.test_upgrade_single_validator import BAD, GOOD
from tests.support.agent_case import Agent
from tests.support.net import poll
from tests.support.views import (
    Views,
    expect_no_checklist,
    expect_proposal,
    expect_rows,
    read_page_state,
)
from tests.support.wire import Account, trustee, upgrade

WEB = "127.0.0.1:26690"
LONG_NAME = "v2 " + "é" * 30 + "x" * 40 + "'s"

pytestmark = outlook.pytestmark
setUpModule = outlook.setUpModule


def type_command(agent: Agent, views: Views, row: str, file: Path | None = None) -> None:
    words = shlex.split(views.get_row(row)["command"])[1:]
    status, said = agent.command(*(str(file) if word == "FILE" else word for word in words))
    assert status == 0, said


class Kira(outlook.Network):
    count = 4

    def setUp(self) -> None:
        super().setUp()
        self.agent.write(web__listen=WEB)

    def test_a_fork_from_its_plan_to_its_end(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", "next", "--new-chain-id", "alone-2", ahead_s=150)
        views = expect_rows(
            self.agent,
            "ahead",
            binary="missing",
            confirmation="missing",
            vote="ok",
            network="not ready",
            fallback="possible",
        )
        self.assertIn("a fork, in about", views.upgrade_status)
        type_command(self.agent, views, "binary", self.write_binary(self.agent, GOOD))
        views = expect_rows(self.agent, "ahead", binary="ok", confirmation="missing")
        type_command(self.agent, views, "confirmation")
        for agent in self.agents[1:]:
            self.prepare(agent, "next", GOOD)
        self.type(self.agents[1], "upgrade go")
        self.type(self.agents[2], "upgrade go")
        views = expect_rows(self.agent, "ahead", rehearsal="passed", network="ok")
        self.assertEqual({row["level"] for row in views.checklist["rows"]}, {"ok"})
        self.assertEqual(views.get_row("network")["details"], ["not confirmed: 1 validator"])
        self.assertEqual(views.list_calls(), {"validator-3": "not confirmed"})

        expect_rows(self.agent, "running", progress="on trial", binary=None, fallback=None)
        self.type(self.agents[3], "upgrade go")
        self.wait_for_verdict(1)
        expect_no_checklist(self.agent)

    def test_a_halt_that_waits_for_confirmations(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", GOOD, "--instate", ahead_s=60)
        views = expect_rows(self.agent, "running", confirmation="missing", network="waits")
        type_command(self.agent, views, "confirmation")
        views = expect_rows(self.agent, "running", progress="stuck", network="waits")
        self.assertEqual(views.list_calls(), {f"validator-{n}": "not confirmed" for n in (1, 2, 3)})

    def test_a_version_that_fails_its_rehearsal(self) -> None:
        self.start_agents()
        self.schedule("--name", BAD, "--new-chain-id", "alone-2", ahead_s=900)
        views = expect_rows(self.agent, "ahead", rehearsal="failed", network="not ready")
        self.assertIn("cancel-upgrade", views.get_row("network")["command"])
        type_command(self.agent, views, "rehearsal", self.write_binary(self.agent, GOOD))
        expect_rows(self.agent, "ahead", rehearsal="passed")

    def test_a_failed_rehearsal_casts_doubt_on_the_others(self) -> None:
        self.start_agents()
        for agent, software in zip(self.agents, (BAD, GOOD, GOOD, GOOD), strict=True):
            self.prepare(agent, "next", software)
        self.schedule("--name", "next", "--new-chain-id", "alone-2", ahead_s=900)
        expect_rows(self.agent, "ahead", rehearsal="failed", network="doubtful")

    def test_a_host_that_all_others_wait_for(self) -> None:
        self.start_agents("ask")
        for agent in self.agents[1:]:
            self.prepare(agent, "next", GOOD)
        self.schedule("--name", "next", "--new-chain-id", "alone-2", ahead_s=60)
        views = expect_rows(self.agent, "ahead", binary="missing")
        self.assertNotIn("a different", views.upgrade_status)
        for agent in self.agents[:3]:
            self.type(agent, "upgrade go")
        expect_rows(self.agent, "running", progress="stuck", network="waits")

    def test_a_plan_without_a_halt(self) -> None:
        self.start_agents("ask")
        self.type(self.agent, "hold")
        self.schedule("--name", GOOD, "--instate", "--skip-handler", ahead_s=900)
        views = expect_rows(self.agent, "ahead", confirmation="missing", install="waits")
        type_command(self.agent, views, "confirmation")
        expect_rows(self.agent, "ahead", confirmation="ok", install="waits", fallback=None)
        self.type(self.agent, "unhold")
        expect_rows(self.agent, "ahead", install="ok")

    def test_an_agent_that_leaves_upgrades_to_its_operator(self) -> None:
        self.start_agents("off")
        self.schedule("--name", GOOD, "--instate", ahead_s=900)
        views = expect_rows(self.agent, "ahead", install="by hand", vote="ok", binary=None)
        self.assertIn("not known to be ready", views.fleet_text)

    def test_both_commands_count_the_same_agents_for_a_return(self) -> None:
        """The fourth host lacks the binary, so it would not take part in a return."""
        self.start_agents()
        for agent in self.agents[:3]:
            self.prepare(agent, "next", GOOD)
        self.schedule("--name", "next", "--new-chain-id", "alone-2", ahead_s=900)
        views = expect_rows(self.agent, "ahead", rehearsal="passed", network="ok")
        self.assertIn("only if every agent is running", views.get_row("fallback")["reason"])
        self.assertIn("only if all of them are running", self.agent.status()["upgrade"]["text"])

    def test_an_agent_behind_sentries_that_hangs_on_one_seed(self) -> None:
        config = self.home / "config/config.toml"
        config.write_text(config.read_text().replace("[p2p]\n", "[p2p]\npex = false\n"))
        seeds = [agent.command("gossip-key")[1].split()[0] for agent in self.agents[1:3]]
        for agent in self.agents:
            agent.write(gossip__seeds=",".join(seeds))
        self.agent.write(gossip__advertise=None, gossip__listen=None)
        self.start_agents()
        self.schedule("--name", "next", "--new-chain-id", "alone-2", ahead_s=900)

        def find_fallback(status, warns):
            return [
                row
                for row in (status["checklist"] or {}).get("rows", [])
                if row["name"] == "fallback" and ("gossip.seeds" in str(row["details"])) == warns
            ]

        self.wait_for(lambda status: find_fallback(status, False))
        self.agents[1].stop()
        row = self.wait_for(lambda status: find_fallback(status, True))[0]
        self.assertEqual(row["level"], "task")

    def test_what_is_over_is_not_shown(self) -> None:
        self.start_agents()
        patch = self.write_binary(self.agent, GOOD)
        self.type(self.agent, f"reboot --to v2 --file {patch} --wait")
        self.type(self.agent, "rollback --wait")
        self.prepare(self.agent, "v3", GOOD)
        self.assertEqual({"v2", "v3"} & set(self.agent.status()["prepared"]), {"v3"})
        self.type(self.agent, "hold")
        self.type(self.agent, "pause --reason leak")
        self.assertEqual(read_page_state(f"http://{WEB}")["mine"]["reason"], "leak")
        self.type(self.agent, "cancel")
        self.assertNotIn("reason", read_page_state(f"http://{WEB}")["mine"])


class Proposal(outlook.Network):
    def setUp(self) -> None:
        """An agent looks for proposals every 30 s, so the vote has to take longer."""
        with mock.patch.object(outlook, "VOTE_S", 120):
            super().setUp()

    def test_the_vote_is_a_task_until_it_is_given(self) -> None:
        self.agent.write(web__listen=WEB)
        self.start_agents("ask")
        when = str(int(time.time()) + 900)
        self.tx(self.agent, "submit-upgrade", "--upgrade-time", when, "--name", "next", "--instate")
        views = expect_rows(self.agent, "proposed", binary="missing", vote="missing")
        type_command(self.agent, views, "vote")
        time.sleep(8)
        self.assertNotIn("NOT voted", self.type(self.agent, "upgrade status"))
        type_command(self.agent, views, "binary", self.write_binary(self.agent, GOOD))
        views = expect_rows(
            self.agent, "proposed", binary="not tried", confirmation="missing", vote="ok"
        )
        self.assertIn("not known to be ready", views.fleet_text)
        self.assertNotIn("upgrade prepare", self.agent.command("check")[1])
        type_command(self.agent, views, "confirmation")
        expect_rows(self.agent, "proposed", confirmation="ok")


class Alone(outlook.Network):
    def test_a_return_is_called_so(self) -> None:
        self.agent.write(web__listen=WEB)
        self.start_agents()
        self.schedule("--name", BAD, "--instate", ahead_s=60)
        self.wait_for(lambda status: (status["upgrade"] or {}).get("attempt", 0) > 0)
        views = expect_rows(self.agent, "running", progress="on trial")
        self.assertIn("this is the return to the old one", views.upgrade_status)
        expect_no_checklist(self.agent)
        self.assertNotIn(BAD, self.agent.status()["prepared"])

    def test_a_long_name_stays_whole_in_commands_and_is_cut_between_characters(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", LONG_NAME, "--instate", ahead_s=900)
        self.wait_for_concern("not ready for upgrade")
        shown = self.type(self.agent, "status") + self.type(self.agent, "upgrade status")
        self.assertNotRegex(shown + str(self.agent.status()), "é[?\ufffd]")
        status = self.agent.status()
        commands = [status["checklist"]["rows"][0]["command"], *shown.split("`")[1::2]]
        for command in (command for command in commands if "--name" in command):
            self.assertIn(LONG_NAME, shlex.split(command))
        self.type(self.agent, commands[0].replace("FILE", str(self.write_binary(self.agent, GOOD))))


class Dcl(idle.Resting):
    def test_a_pool_upgrade(self) -> None:
        agent = self.start_agent({"web.listen": WEB})
        program = self.place_version("download", evidence.NEW)
        height = self.schedule_upgrade(6)
        views = expect_rows(agent, "ahead", binary="missing", network="not known", vote=None)
        type_command(agent, views, "binary", program)
        views = expect_rows(agent, "ahead", binary="ok", rehearsal="passed", fallback=None)
        self.assertIn(f"at height {height}, in 2 blocks", views.upgrade_status)
        proposer = Account(self.net, 1)
        proposer.run(trustee(proposer, "Propose", Account(self.net, 3)))
        expect_rows(agent, "running", progress="running", binary=None)
        self.stop_others()
        self.start_others(program)
        expect_no_checklist(agent)

    def test_a_proposal_in_its_vote(self) -> None:
        agent = self.start_agent({"web.listen": WEB})
        self.send_as(1, "propose-upgrade", "--name", evidence.PLAN, "--height", "1000")
        expect_proposal(agent, evidence.PLAN)

    def test_a_halt_without_the_binary(self) -> None:
        agent = self.start_agent({"web.listen": WEB})
        self.schedule_upgrade(6)
        expect_rows(agent, "ahead", binary="missing")
        proposer = Account(self.net, 1)
        proposer.run(trustee(proposer, "Propose", Account(self.net, 3)))
        views = expect_rows(agent, "running", binary="missing", progress="waits")
        type_command(agent, views, "binary", self.place_version("download", evidence.NEW))
        expect_rows(agent, "running", progress="running")


class Cosmos(evidence.Case):
    def test_a_voted_plan(self) -> None:
        self.start_network("cosmos")
        agent = self.start_agent({"web.listen": WEB})
        program = self.place_version("download", evidence.NEW)
        poll(lambda: self.net.height(1) > 12, "the chain has a pace")
        height = self.net.height(1) + 250
        for number, what in ((1, "submit"), (2, "approve")):
            if what == "approve":
                expect_proposal(agent, evidence.PLAN)
            account = Account(self.net, number)
            done = account.run(upgrade(account, what, evidence.PLAN, height), node=1)
            self.assertEqual(done["tx_result"]["code"], 0)
        views = expect_rows(agent, "ahead", binary="missing", vote=None, rehearsal=None)
        type_command(agent, views, "binary", program)
        expect_rows(agent, "ahead", binary="ok", fallback=None)
        expect_rows(agent, "running", progress="running")
        self.stop_others()
        time.sleep(90)  # the other operators are late
        self.assertNotIn("chain.others", agent.command("status")[1])
        self.start_others(program)
        expect_no_checklist(agent)


class AgreedHeight(agreed.Case):
    def setUp(self) -> None:
        self.begin()
        self.world.change(web__listen=WEB)
        self.agent.runs()

    def test_from_arming_to_the_new_version(self) -> None:
        self.assertEqual(self.type("hold").returncode, 0)
        height = self.world.head() + 300
        self.prepare(height)
        views = expect_rows(self.agent, "ahead", binary="ok", arming="waits")
        self.assertIn("`stagger reboot --now`", views.upgrade_status)
        self.assertEqual(self.type("unhold").returncode, 0)
        views = expect_rows(self.agent, "ahead", arming="ok")
        self.assertIn(f"at the agreed height {height}", views.upgrade_status)
        expect_rows(self.agent, "running", progress="running")

    def test_a_cancelled_height_that_is_still_armed(self) -> None:
        self.prepare(agreed.FAR)
        self.wait_turn_after_arming()
        for line in ("hold", "upgrade cancel"):
            self.assertEqual(self.type(line).returncode, 0)
        views = expect_rows(self.agent, "over", arming="cancelled", binary=None)
        self.assertIn("still armed", views.upgrade_status)
