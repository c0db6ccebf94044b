"""Tests that a validator that a KIRA upgrade has left behind returns: if it had not voted, if its
operator confirmed late, and if the plan has no resource for the node.

    pytest tests/agent/test_upgrade_left_behind.py
"""

from __future__ import annotations

import json
import re
import shlex
import time

from tests.agent import test_upgrade_single_validator as alone
from tests.support.agent_case import Agent
from tests.support.net import poll

VERSION = alone.GOOD
PATIENCE_S = 120


class Left(alone.Upgraded):
    """Four validators with an agent each. The tests observe the first."""

    count = 4

    def setUp(self) -> None:
        super().setUp()
        for agent in self.agents:
            agent.start()
        poll(lambda: self.seen()[1] > 3, "the chain makes blocks")

    def schedule(self, *words: str, voters: list[Agent] | None = None, ahead_s: int = 30) -> int:
        """Submits a plan, lets `voters` (by default all) vote yes, and returns its time."""
        when = int(time.time()) + ahead_s
        self.tx(
            self.agent, "submit-upgrade", "--name", VERSION, "--upgrade-time", str(when), *words
        )
        for agent in voters or self.agents:
            self.tx(agent, "vote", "--proposal", "1", "--option", "yes")
        return when

    def program(self) -> str:
        """Returns the version that the first node reports."""
        return alone.ask(self.net.urls[0], "abci_info")["response"]["version"]

    def wait_signing(self, patience_s: float = PATIENCE_S) -> None:
        def is_signing_with_new_version() -> bool:
            return bool(self.agent.status().get("signing")) and self.program() == VERSION

        try:
            poll(is_signing_with_new_version, "it signs with the new version", patience_s, 0.2)
        except AssertionError as error:
            raise AssertionError(
                f"{error}: {self.agent.command('status')[1]}\n{self.agent.tail()}"
            ) from None

    def first_line(self) -> str:
        """Returns the command that `stagger status` advises for its first concern, or ""."""
        concerns = self.agent.status().get("concerns") or [{}]
        return concerns[0].get("remedy") or ""

    def type(self, line: str) -> tuple[int, str]:
        """Runs an advised command as it was printed, and returns its exit status and output."""
        self.assertEqual(line.split()[:1], ["stagger"], line)
        return self.agent.command(*shlex.split(line)[1:])

    # --- the chain pauses a validator that has not voted ---

    def test_returns_after_a_fork(self) -> None:
        """The validator returns although no block of the new chain shows its pause."""
        self.schedule("--new-chain-id", "next-1", voters=self.agents[1:], ahead_s=alone.AHEAD_S)
        self.wait_on("next-1", 1)
        self.wait_signing()
        history = self.history()
        self.assertEqual(
            (history[-1]["from"], history[-1]["name"], history[-1]["verdict"]),
            (alone.OLD, VERSION, "pass"),
        )

    def test_returns_once_it_is_installed_in_its_turn(self) -> None:
        self.schedule("--instate", "--skip-handler", voters=self.agents[1:])
        self.wait_signing()

    # --- the operator confirms late ---

    def test_the_others_have_gone_on(self) -> None:
        """The operator's confirmation comes late, and is the first thing that status asks for."""
        self.agent.stop()
        self.agent.write(upgrade__mode="ask", chain__others=", ".join(self.net.urls[1:3]))
        self.agent.start()
        self.schedule("--instate", ahead_s=35)
        poll(
            lambda: (
                self.first_line() == "stagger upgrade go"
                and "others have continued" in self.agent.command("upgrade", "status")[1]
            ),
            "it asks for a word",
            PATIENCE_S,
            0.2,
        )
        self.assertEqual(self.type("stagger upgrade go")[0], 0)
        self.wait_signing()

    # --- commands that are given at the wrong moment ---

    def test_each_word_is_taken_or_names_the_one_that_is(self) -> None:
        self.agent.stop()
        self.agent.write(upgrade__mode="ask")
        self.agent.start()
        self.schedule("--instate", ahead_s=40)
        poll(
            lambda: re.search(
                r"confirmation +missing.*\n +to type +stagger upgrade go\n(?s:.*)fallback",
                self.agent.command("upgrade", "status")[1],
            ),
            "the plan is known",
            PATIENCE_S,
            0.2,
        )
        for words in (
            ("upgrade", "trust"),
            ("upgrade", "retry"),
            ("upgrade", "give-up"),
            ("reboot", "--to", VERSION),
        ):
            status, said = self.agent.command(*words)
            self.assertEqual(
                (status, "`stagger upgrade go`" in said), (2, True), f"{words}: {said}"
            )
        self.assertEqual(self.agent.command("upgrade", "go")[0], 0)
        self.wait_signing()

    # --- a plan that leaves the node alone ---

    def test_infra_alone(self) -> None:
        install, told = self.agent.place / "install", self.agent.place / "told"
        install.write_text(
            f'#!/bin/sh\necho "$STAGGER_RESOURCE_ID $STAGGER_RESOURCE_VERSION" >>{told}\n'
        )
        install.chmod(0o700)
        self.agent.stop()
        self.agent.write(upgrade__resources=f"infra: {install}")
        self.agent.start()
        plan = self.net.dir / "infra.json"
        plan.write_text(
            json.dumps(
                {
                    "resources": [
                        {
                            "id": "infra",
                            "git": "https://example.org/infra",
                            "checkout": "v7",
                            "checksum": "a" * 64,
                        }
                    ],
                    "old_chain_id": "alone-1",
                    "new_chain_id": "alone-1",
                    "instate": True,
                    "skip_handler": True,
                }
            )
        )
        self.schedule("--file", str(plan), ahead_s=900)
        poll(told.exists, "infra is installed", PATIENCE_S, 0.2)
        self.assertEqual(told.read_text(), "infra v7\n")
