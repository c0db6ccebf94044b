"""Tests a KIRA plan that lists only the resource `infra` and requires a reboot of all hosts. The
node keeps its version, a mock command reboots the host once, and the validator signs afterwards.
"""

from __future__ import annotations

import time
import unittest

from tests.runbook.scenes_upgrade import VOTES
from tests.runbook.world import World


class Infra(unittest.TestCase):
    def booted(self, named: bool) -> None:
        """Runs the plan and checks the result. With `named`, upgrade.resources has a command that
        installs `infra`."""
        with World("kira") as world:
            world.devnet("kira", 4, *VOTES)
            told, install = world.net.home / "told", world.net.home / "install"
            install.write_text(f'#!/bin/sh\necho "$STAGGER_RESOURCE_VERSION" >>{told}\n')
            install.chmod(0o755)
            agent = world.ready(
                0,
                world.in_its_hands(
                    0,
                    upgrade__mode="auto",
                    upgrade__resources=f"infra: {install}" if named else None,
                    agent__reboot_required="/no/such/file",
                    agent__reboot_command=f"touch {world.booting}",
                ),
            )
            world.tx(
                [0],
                "submit-upgrade",
                "--name",
                "infra-7",
                "--upgrade-time",
                str(int(time.time()) + 900),
                "--instate",
                "--skip-handler",
                "--reboot-required",
                "--resource",
                f"infra,https://example.org/infra.tar.gz,v7,{'a' * 64}",
            )
            world.tx(range(4), "vote", "--proposal", "1", "--option", "yes")
            world.until(world.booting.exists, "the host is rebooted")
            self.assertEqual(told.read_text() if told.exists() else "", "v7\n" if named else "")
            since = world.head()
            world.boot()
            world.until(lambda: world.signs(since), "its validator signs")
            status = agent.until(lambda status: status["state"] == "DONE", "its turn is over")
            self.assertEqual(
                (status["runtime"]["installed"], world.booting.exists()), ("genesis", False)
            )

    def test_a_command_installs_it(self) -> None:
        self.booted(True)

    def test_its_operator_does(self) -> None:
        self.booted(False)
