"""Tests what agents say before KIRA's halt: who is ready, and what an export would lose.

pytest tests/agent/test_upgrade_outlook.py
"""

from __future__ import annotations

import itertools
import json
import os
import re
import shlex
import shutil
import signal
import socket
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.agent import test_upgrade_rescue as rescue
from tests.agent import test_upgrade_single_validator as alone
from tests.agent.test_upgrade_single_validator import BAD, GOOD, OLD
from tests.support.agent_case import Agent
from tests.support.net import Devnet, poll

VOTE_S = 20
ENROLMENT_S = 300
KILLED = 137  # as a shell reports SIGKILL
RECORDS = {
    "layer2": ["dapp_infoexchange"],
    "custody": ["custody_record_prefix_anna"],
    "feeprocessing": ["execution_status", "fee_payment_history anna []"],
}
BOTH = r"dApps and their bonds \(layer2\), the custody of accounts \(custody\)(, which|;) [^(]*"

SWITCH = ("--name", GOOD, "--instate", "--max-enrolment-duration", str(ENROLMENT_S))
ACCEPT = "stagger upgrade go --accept-loss"

pytestmark = alone.pytestmark
setUpModule = alone.setUpModule


def refuse_command(program: Path, command: str, trouble: Path = Path("/"), status: int = 1) -> None:
    """Lets a devnet's program fail at this command for as long as the file `trouble` exists."""
    refusal = f'[ "$1" = {command} ] && [ -e {trouble} ] && exit {status}'
    program.write_text(program.read_text().replace("\nexec ", f"\n{refusal}\nexec "))


def set_double_sign_check(config: str) -> str:
    head, _, rest = re.sub("double_sign_check_height.*", "", config).partition("[consensus]\n")
    return f"{head}[consensus]\ndouble_sign_check_height = 10\n{rest}"


class Network(rescue.Rescue):
    def setUp(self) -> None:
        self.net = self.enterContext(
            Devnet(
                "kira",
                self.count,
                "--block-time",
                "1s",
                "--proposal-time",
                f"{VOTE_S}s",
                "--enactment-time",
                "1s",
                "--external-nodes",
                "--chain-id",
                "alone-1",
            )
        )
        self.agents = [self.agent_of(number) for number in range(self.count)]
        self.agent, self.home = self.agents[0], self.net.dir / "node/0"
        self.proposals, self.messages = itertools.count(1), self.agent.place / "sent"
        self.messages.touch()
        line = "$STAGGER_NEWS_KIND $STAGGER_NEWS_LEVEL $STAGGER_NEWS_TEXT"
        self.agent.write(notify__command=f"sh -c 'echo \"{line}\" >>{self.messages}'")
        if self.count > 1:
            self.connect_agents()

    def start_agents(self, mode: str = "auto") -> None:
        for agent in self.agents:
            agent.write(upgrade__mode=mode)
            agent.start()
        for agent in self.agents:
            agent.runs()

    def type(self, agent: Agent, line: str) -> str:
        status, said = agent.command(*shlex.split(line.removeprefix("stagger ")))
        self.assertEqual(status, 0, said)
        return str(said)

    def wait_for(self, find: Callable[[Any], Any], agent: Agent | None = None) -> Any:
        """Returns the first thing that `find` finds in the agent's status."""
        asked = agent or self.agent
        try:
            return poll(lambda: find(asked.status()), "the status", ENROLMENT_S + 60, 2)
        except AssertionError:
            raise AssertionError(asked.command("status")[1] + asked.tail()) from None

    def wait_for_outlook(self, answer: str, *causes: str) -> None:
        self.wait_for(
            lambda status: (
                (outlook := status["outlook"])
                and outlook["answer"] == answer
                and tuple(who["cause"] for who in outlook["call"]) == causes
            )
        )

    def wait_for_concern(self, words: str, agent: Agent | None = None) -> Any:
        return self.wait_for(
            lambda status: [one for one in status["concerns"] if words in one["text"]], agent
        )[0]

    def list_levels(self, words: str) -> list[str]:
        """Returns the levels of the messages with these words, without those of an end."""
        lines = [line for line in self.messages.read_text().splitlines() if words in line]
        return [line.split()[1] for line in lines if line.split()[1] != "info"]


class Outlook(Network):
    count = 4

    def test_confirmations_warn_once_and_page_once(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", GOOD, "--instate", ahead_s=150)
        self.assertIn("if proposal 1 takes effect", self.type(self.agent, "upgrade go"))
        self.wait_for_outlook("stops", *["unconfirmed"] * 3)
        self.assertEqual(self.agent.status()["upgrade"]["power"]["ready"], 1)
        self.assertRegex(self.type(self.agent, "upgrade status"), "! validator-2 .* not confirmed")
        self.wait_for(lambda _: self.list_levels("few-ready"))
        self.type(self.agents[1], "upgrade go")
        self.wait_for(lambda _: "critical" in self.list_levels("few-ready"))
        self.assertGreater(self.agent.status()["upgrade"]["left_ms"], (VOTE_S + 1) * 1000)
        self.type(self.agents[2], "upgrade go")
        self.wait_for_outlook("continues", "unconfirmed")
        self.assertIn("3 are needed: none to spare", self.type(self.agent, "status"))
        self.wait_for_state(self.agent, "ENROLLED")
        self.assertEqual(self.list_levels("few-ready"), ["warning", "critical"])

    def test_a_paused_validator_without_a_yes_stops_even_a_rolling_plan(self) -> None:
        self.start_agents("off")
        gone = self.agents.pop()
        gone.stop()
        self.tx(gone, "pause", "--force")
        self.schedule("--name", GOOD, "--instate", "--skip-handler", ahead_s=900)
        for agent in self.agents:
            concern = self.wait_for_concern("without a YES vote: validator-3", agent)
        self.type(self.agent, concern["remedy"] + " --wait")
        for agent in self.agents:
            self.tx(agent, "vote", "--proposal", "2", "--option", "yes")
        self.wait_for(lambda status: not status["outlook"] and not status["plan"])

    def test_a_patch_keeps_a_rolling_plan_done(self) -> None:
        def wait_for_turn(version: str) -> None:
            self.wait_for(
                lambda status: (
                    status["errand"] == "none"
                    and status["signing"]
                    and (self.home / "cosmovisor/current").resolve().name == version
                )
            )

        self.start_agents("ask")
        self.schedule("--name", GOOD, "--instate", "--skip-handler", ahead_s=900)
        self.type(self.agent, "upgrade go")
        wait_for_turn(GOOD)
        patch = self.write_binary(self.agent, rescue.FIX)
        self.type(self.agent, f"reboot --to patch --file {patch}")
        wait_for_turn("patch")
        self.agent.stop()
        self.agent.start()
        self.assertIn("it was installed here", self.agent.runs()["upgrade"]["text"])

    def test_a_confirmed_host_counts_only_while_it_would_get_through(self) -> None:
        self.start_agents("ask")
        self.schedule("--name", GOOD, "--instate", ahead_s=900)
        for agent in self.agents[:3]:
            self.type(agent, "upgrade go")
        self.wait_for_outlook("continues", "unconfirmed")
        config = self.find_home(self.agents[1]) / "config/config.toml"
        before = config.read_text()
        config.write_text(set_double_sign_check(before))
        self.wait_for_outlook("stops", "unconfirmed", "unprepared")
        self.assertNotIn("the node is ready", self.type(self.agents[1], "status"))
        self.assertRegex(
            self.type(self.agents[1], "upgrade status"), "host +not ready +double_sign"
        )
        config.write_text(before)
        self.wait_for_outlook("continues", "unconfirmed")

        program = self.find_home(self.agents[2]) / "cosmovisor/genesis/bin/node"
        refuse_command(program, "start")
        os.kill(self.net.pid(2), signal.SIGKILL)
        self.wait_for_outlook("unknown", "unconfirmed", "not-signing")

    def test_councilors_warn_once_across_a_restart_and_a_patch(self) -> None:
        (self.net.dir / "chain/unexported.json").write_text(json.dumps({"customgov": [" !anna"]}))
        self.start_agents()
        self.schedule("--name", GOOD, "--instate", ahead_s=9000)
        self.wait_for_concern("would lose councilors' seats and ranks (council), which")
        self.wait_for(lambda _: self.list_levels("lose state"))
        self.agent.stop()
        self.agent.start()
        self.agent.runs()
        patch = self.write_binary(self.agent, rescue.FIRST)
        self.type(self.agent, f"reboot --to patch --file {patch}")
        self.wait_for(lambda _: '"patch"' in (self.agent.dir / "plan-notes.json").read_text())
        self.wait_for(lambda status: status["errand"] == "none" and status["signing"])
        self.assertEqual(self.list_levels("lose state"), ["warning"])


class Releases(Network):
    count = 3

    def test_a_fork_needs_one_release_and_first_tries_alarm_no_one(self) -> None:
        self.start_agents()
        odd = self.agents[2]
        self.prepare(odd, GOOD, f"{GOOD}-rc1")
        for number, agent in enumerate(self.agents):
            program = self.find_home(agent) / f"cosmovisor/upgrades/{GOOD}/bin/node"
            slow = f'[ "$1" = version ] && sleep 60 && echo build {number} && exit'
            program.write_text(program.read_text().replace("\nexec ", f"\n{slow}\nexec "))
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=9000)
        self.wait_for_outlook("unknown", *["trying"] * 3)
        self.assertRegex(self.type(self.agent, "upgrade status"), "network +not known yet")
        self.wait_for_outlook("stops", "release")
        concern = self.wait_for_concern("will not continue")
        self.assertEqual(
            {group["role"]: sorted(group["list"]) for group in concern["names"]},
            {
                f"release {GOOD}": ["this validator", "validator-1"],
                f"release {GOOD}-rc1": ["validator-2"],
            },
        )
        self.assertIn("cancel-upgrade", concern["text"])
        self.assertNotIn("host not ready", self.messages.read_text())
        remedy = self.wait_for_concern("this host has prepared", odd)["remedy"]
        self.type(odd, remedy.replace("FILE", str(self.write_binary(odd, GOOD))))
        self.wait_for_outlook("continues")
        self.assertGreater(len(self.agent.status()["upgrade"]["programs"]), 1)


class FirstTry(Network):
    count = 2

    def test_its_end_says_for_no_moment_that_the_network_stops(self) -> None:
        self.start_agents()
        gate = self.agent.place / "gate"
        program = self.find_home(self.agents[1]) / f"cosmovisor/upgrades/{GOOD}/bin/node"
        slow = f'while [ "$1" = version ] && [ ! -e {gate} ]; do sleep 0.5; done'
        program.write_text(program.read_text().replace("\nexec ", f"\n{slow}\nexec "))
        self.schedule("--name", GOOD, "--instate", ahead_s=9000)
        self.wait_for_outlook("unknown", "trying")
        gate.touch()

        def is_ready() -> bool:
            outlook = self.agent.status()["outlook"]
            self.assertNotEqual(outlook["answer"], "stops", outlook["text"])
            return not outlook["call"]

        poll(is_ready, "the other host is ready", 30, 0.1)


class Download(Network):
    def test_one_that_hangs_does_not_hold_back_the_page(self) -> None:
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        url = f"http://127.0.0.1:{server.getsockname()[1]}/sekaid"
        self.start_agents()
        self.schedule(
            "--name",
            "v0.4.16",
            "--instate",
            f"--resource=sekai,{url},v0.4.16,{'ab' * 32}",
            ahead_s=70,
        )
        concern = self.wait_for_concern("will not continue")
        self.assertEqual(concern["level"], "critical")
        self.assertEqual(self.agent.status()["upgrade"]["program"], "fetching")


class Rehearsal(Network):
    def test_the_agent_follows_a_typed_rehearsal(self) -> None:
        trouble = self.agent.place / "trouble"
        refuse_command(self.home / f"cosmovisor/upgrades/{GOOD}/bin/node", "start", trouble)
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", ahead_s=9000)
        self.wait_for(lambda status: "makes blocks with" in str(status["upgrade"]))
        trouble.touch()
        self.assertIn(
            "rehearses again", self.agent.command("upgrade", "rehearse", "--name", GOOD)[1]
        )
        self.wait_for_outlook("stops", "rehearsal")
        trouble.unlink()
        self.type(self.agent, f"upgrade rehearse --name {GOOD}")
        self.wait_for_outlook("continues")

    def test_one_that_could_not_run_is_repeated(self) -> None:
        trouble = self.agent.place / "trouble"
        trouble.touch()
        refuse_command(self.home / "cosmovisor/genesis/bin/node", "export", trouble, KILLED)
        self.start_agents()
        self.schedule("--name", BAD, "--new-chain-id", "alone-2", ahead_s=600)
        self.wait_for(lambda status: "was killed" in str(status["upgrade"]))
        trouble.unlink()
        self.wait_for_outlook("stops", "rehearsal")

    def test_a_killed_export_does_not_fail_it(self) -> None:
        self.start_agents()
        self.assertIn(
            "a switch cannot lead back",
            self.type(
                self.agent,
                "tx submit-upgrade --name v0.4.9 --instate --upgrade-time 4000000000 --dry-run",
            ),
        )
        self.schedule("--name", BAD, "--new-chain-id", "alone-2", ahead_s=900)
        self.wait_for_outlook("stops", "rehearsal")
        self.assertIn("upgrade prepare", self.wait_for_concern("rehearsal has failed")["remedy"])
        refuse_command(self.home / "cosmovisor/genesis/bin/node", "export", status=KILLED)
        self.prepare(self.agent, BAD, GOOD)
        self.wait_for(lambda status: "was killed" in str(status["upgrade"]["rehearsal"]))
        self.wait_for_outlook("continues")
        self.assertIn("was not tried", self.agent.status()["outlook"]["text"])


class Consent(Network):
    count = 4

    def test_two_thirds_accept_a_loss_and_the_rest_follow(self) -> None:
        def wait_for_power(returning: int) -> None:
            wanted = {"returning": returning, "unaccepted_losses": 4 - returning}
            self.wait_for(
                lambda status: wanted.items() <= (status["upgrade"] or {}).get("power", {}).items()
            )

        (self.net.dir / "chain/unexported.json").write_text(json.dumps(RECORDS))
        self.start_agents()
        for agent in self.agents:
            self.prepare(agent, GOOD, f"{GOOD}-no-start")
        self.schedule(*SWITCH, ahead_s=120)
        wait_for_power(0)
        for agent in self.agents[1:3]:
            self.type(agent, ACCEPT)
        wait_for_power(2)
        self.assertRegex(self.type(self.agent, "upgrade status"), r"fallback +none .*funds.* 2 of")
        time.sleep(120 + ENROLMENT_S + 60)
        self.assertEqual({agent.status()["upgrade"]["attempt"] for agent in self.agents}, {0})
        self.type(self.agents[3], ACCEPT)
        self.assertEqual(self.wait_for_verdict(1), ("switch", "fail", OLD))


class Loss(Network):
    def setUp(self) -> None:
        super().setUp()
        (self.net.dir / "chain/unexported.json").write_text(json.dumps(RECORDS))

    def wait_out_enrolment(self, agent: Agent) -> Any:
        """Asserts that no return has begun long after its time, and returns the page."""
        time.sleep(2 * ENROLMENT_S)
        upgrade = agent.status()["upgrade"]
        self.assertEqual((upgrade["attempt"], upgrade["waits_ms"]), (0, None))
        concern = self.wait_for_concern(ACCEPT, agent)
        self.assertEqual(concern["level"], "critical")
        return concern

    def switch_to_exiting_version(self) -> Any:
        """Returns the concern that offers a fix."""
        self.start_agents("ask")
        self.prepare(self.agent, GOOD, f"{GOOD}-no-start")
        words = f"--name {GOOD} --instate --max-enrolment-duration {ENROLMENT_S}"
        self.assertRegex(
            self.type(self.agent, f"tx submit-upgrade {words} --upgrade-time 4000000000 --dry-run"),
            BOTH,
        )
        self.schedule(*words.split(), ahead_s=70)
        for line in ("chain plan", "upgrade go", "upgrade status"):
            self.assertRegex(self.type(self.agent, line), BOTH)
        return self.wait_for_concern("a return would lose state")

    def test_a_fixed_binary_saves_the_records(self) -> None:
        concern = self.switch_to_exiting_version()
        self.assertEqual(concern["level"], "critical")
        self.agent.says("4 times in a row")
        self.retry_with_fix(self.agent)
        self.assertEqual(self.wait_for_verdict(1), ("switch", "pass", rescue.FIX))
        self.assertEqual(self.agent.status()["lost"], [])

    def schedule_switch(self, software: str) -> None:
        self.start_agents()
        self.prepare(self.agent, GOOD, software)
        self.schedule(*SWITCH, ahead_s=70)

    def assert_return_comes_on_time(self) -> None:
        self.wait_for_state(self.agent, "LAUNCHED")
        began = time.monotonic()
        self.agent.kill()
        self.agent.start()
        self.wait_for(lambda status: (status["upgrade"] or {}).get("attempt") == 1)
        self.assertAlmostEqual(time.monotonic() - began, ENROLMENT_S, delta=30)

    def test_records_without_funds_only_delay_a_return(self) -> None:
        (self.net.dir / "chain/unexported.json").write_text(json.dumps({"customgov": [" !anna"]}))
        self.schedule_switch(f"{GOOD}-no-start")
        self.assert_return_comes_on_time()

    def test_a_loss_that_is_accepted_in_the_vote_only_delays_a_return(self) -> None:
        self.schedule_switch(f"{GOOD}-no-start")
        self.assertIn(ACCEPT, self.type(self.agent, "upgrade go"))
        self.assertNotIn(ACCEPT, self.type(self.agent, ACCEPT))
        self.assert_return_comes_on_time()

    def test_a_bond_of_the_last_block_holds_a_version_that_makes_no_blocks(self) -> None:
        records = self.net.dir / "chain/unexported.json"
        records.unlink()
        self.schedule_switch(f"{GOOD}-no-blocks")
        self.wait_for_state(self.agent, "READY")
        time.sleep(self.agent.status()["upgrade"]["left_ms"] / 1000 + 0.3)
        records.write_text(json.dumps(RECORDS))
        self.assertRegex(self.wait_out_enrolment(self.agent)["text"], r"at stake: .*\(layer2\)")

    def test_an_agent_that_does_not_know_the_stake_waits_too(self) -> None:
        (self.net.dir / "chain/unexported.json").unlink()
        self.schedule_switch(f"{GOOD}-no-start")
        self.wait_for_state(self.agent, "LAUNCHED")
        self.agent.kill()
        (self.agent.dir / "plan-notes.json").unlink()
        self.agent.start()
        self.wait_out_enrolment(self.agent)
        self.type(self.agent, "upgrade give-up")
        self.wait_for(lambda status: (status["upgrade"] or {}).get("attempt") == 1)

    def test_a_return_waits_for_consent_and_keeps_the_data(self) -> None:
        self.switch_to_exiting_version()
        self.agent.kill()
        self.agent.start()
        self.wait_out_enrolment(self.agent)
        self.type(self.agent, ACCEPT)
        self.assertEqual(self.wait_for_verdict(1), ("switch", "fail", OLD))
        self.assertEqual(self.list_levels("lose state"), ["warning", "critical"])
        self.assertEqual(self.list_levels("You need to do nothing"), [])

        self.prepare(self.agent, "v0.4.16", "v0.4.16")
        self.schedule("--name", "v0.4.16", "--new-chain-id", "alone-2", ahead_s=70)
        self.assertNotIn("lose", self.type(self.agent, "upgrade go"))
        self.assertEqual(self.wait_for_verdict(2), ("fork", "pass", "v0.4.16"))
        (lost,) = self.agent.status()["lost"]
        self.assertNotEqual(Path(lost["data"]).parent.name, "data-upgrade")
        for line in ("status", "upgrade history"):
            self.assertRegex(self.type(self.agent, line), BOTH + lost["data"])
        shutil.rmtree(lost["data"])
        self.wait_for(lambda status: not status["lost"])

    def test_records_that_fit_into_no_answer_are_named(self) -> None:
        self.start_agents()
        records = RECORDS | {"layer2": ["dapp_info" + "x" * 15_000_000]}
        (self.net.dir / "chain/unexported.json").write_text(json.dumps(records))
        self.assertRegex(
            self.type(
                self.agent,
                f"tx submit-upgrade --name {GOOD} --instate --upgrade-time 4000000000 --dry-run",
            ),
            BOTH,
        )

    def test_what_the_version_exports_is_not_named(self) -> None:
        program = self.home / "cosmovisor/genesis/bin/node"
        head, _, command = program.read_text().strip().partition("\nexec ")
        edit = 's/"dapps":\\[\\]/"dapps":[{"name":"exchange"}]/'
        program.write_text(
            f"{head}\n[ \"$1\" = export ] && {{ {command} | sed '{edit}'; exit; }}\n"
            f"exec {command}\n"
        )
        self.start_agents()
        self.schedule("--name", GOOD, "--new-chain-id", "alone-2", "--accept-loss", ahead_s=900)
        texts = [self.wait_for_concern("can lose state")["text"]]
        self.wait_for(lambda status: "makes blocks" in str(status["upgrade"].get("rehearsal")))
        texts += [
            self.type(self.agent, "chain plan"),
            self.agent.command("upgrade", "rehearse", "--name", GOOD)[1],
        ]
        for text in texts:
            self.assertIn("would lose the custody of accounts (custody), which", text)
