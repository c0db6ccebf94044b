"""Tests that a trial ends although the node's exits for a missing remote signer are not counted."""

from __future__ import annotations

import unittest

from tests.runbook.world import World
from tests.support.agent_case import Agent
from tests.support.net import Devnet

ATTEMPTS = 3  # the default of limits.attempts


class WithoutQuorum(unittest.TestCase):
    def test_a_signer_that_keeps_connecting_is_named(self) -> None:
        """The node answers, takes no blocks, and logs no error."""
        world = self.enterContext(World("cosmos"))
        net = world.devnet()
        log = net.home / "node.log"
        log.touch()
        world.ready(0, {"runtime.signs_on": "yes", "process.log": log})
        world.by_hand(0, "v0.4.13-stops-after-20")

        def connect_signer() -> None:
            with log.open("a") as file:
                file.write("9:02AM INF SignerListener: Connected module=privval\n")

        world.wait_for("node-stuck")
        connect_signer()
        net.next_blocks(50, 1)
        self.assertEqual(world.shows(says="remote signer"), "", "one connection is ordinary")
        connect_signer()
        connect_signer()
        self.assertIn("cosigners", world.wait_for("signer-away", limit_s=60))


class AwayForGood(unittest.TestCase):
    def patch_without_signer(self, window: int, limit: str, reason: str) -> None:
        """Installs a version at whose start the signer goes away, and expects a rollback for that
        reason."""
        net = self.enterContext(
            Devnet(
                "cosmos",
                4,
                "--block-time",
                "1s",
                "--timeout-propose",
                "300ms",
                "--signed-blocks-window",
                str(window),
            )
        )
        home = net.home_of(0)
        for folder in ("genesis", "upgrades/v2"):
            program = home / "cosmovisor" / folder / "bin" / "node"
            program.parent.mkdir(parents=True)
            net.hand("program", str(program))
        program.write_text(
            program.read_text().replace(
                "\nexec ", f'\n[ "$1" != start ] || touch {home}/signer-away\nexec ', 1
            )
        )
        config = home / "config/config.toml"
        config.write_text(f'priv_validator_laddr = "unix://{home}/kms"\n{config.read_text()}')
        net.node("stop", 0)
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "charter.block_time": None,
                    "account.key_file": None,
                    "runtime.driver": "process",
                    "runtime.signs_on": "yes",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.on_stop": "stop",
                    "limits.trial": limit,
                },
            )
        )
        agent.start().until(lambda status: status.get("signing"), "it signs")
        net.next_blocks(10)  # only a node that has worked gives the trial a budget
        agent.command("reboot", "--to", "v2")
        agent.until(lambda status: status["runtime"]["installed"] == "v2", "the patch is installed")
        agent.until(
            lambda status: status["runtime"]["installed"] == "genesis", "the patch is undone"
        )
        self.assertGreater(agent.log().count("node ended with status 1"), ATTEMPTS)
        (home / "signer-away").unlink()
        status = agent.until(
            lambda status: status.get("signing") and status["state"] == "DONE",
            "the previous version signs",
        )
        self.assertIn(
            f"its remote signer was away {reason}",
            " ".join(concern["text"] for concern in status["concerns"]),
        )
        agent.stop()

    def test_the_limit_ends_the_trial(self) -> None:
        self.patch_without_signer(10000, "30s", "for too long")

    def test_the_budget_ends_the_trial(self) -> None:
        self.patch_without_signer(120, "10m", "until the budget of missed blocks was used up")
