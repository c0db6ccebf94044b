"""Tests that a binary whose command `version` is slow, as on a busy host, is not called unfit."""

from __future__ import annotations

import shutil
import time
import unittest
from pathlib import Path

from tests.cli.test_untrusted import needs_landlock
from tests.support.agent_case import Agent
from tests.support.net import Devnet, poll

# Its first two runs take longer than a first try may.
BINARY = """#!/bin/sh
[ "$1" = version ] || exit 1
echo >>{runs}
[ "$(wc -l <{runs})" -gt 2 ] || sleep 25
echo v2
"""


class SlowVersion(unittest.TestCase):
    def start_with_plan(self, note: str = "") -> tuple[Agent, Path, Path]:
        """Returns an agent whose chain plans v2, the running binary, and that of v2. With a `note`,
        that counts as the plan's download."""
        net = self.enterContext(
            Devnet(
                "kira", 1, "--block-time", "1s", "--proposal-time", "5s", "--enactment-time", "1s"
            )
        )
        home = net.home_of(0)
        old, new = (
            home / "cosmovisor" / folder / "bin" / "node" for folder in ("genesis", "upgrades/v2")
        )
        old.parent.mkdir(parents=True)
        net.hand("program", str(old))
        new.parent.mkdir(parents=True)
        new.write_text(BINARY.format(runs=home / "runs"))
        new.chmod(0o755)
        if note:
            new.write_text("#!/bin/sh\nsleep 3600\n")  # the sandbox has the real clock
            new.with_name(".plan").write_text(note)
        net.node("stop", 0)
        agent = self.enterContext(
            Agent(
                net,
                0,
                {
                    "runtime.driver": "process",
                    "process.home": home,
                    "process.name": "node",
                    "process.args": f"start --home {home}",
                    "process.download": "no",
                    "process.on_stop": "stop",
                },
            )
        )
        agent.start().runs()
        for words in (
            [
                "submit-upgrade",
                "--name=v2",
                "--upgrade-time",
                str(int(time.time()) + 86400),
                "--instate",
            ],
            ["vote", "--proposal", "1", "--option", "yes"],
        ):
            status, said = agent.command("tx", *words, "--wait")
            self.assertEqual(status, 0, said)
        return agent, old, new

    def test_it_is_tried_again_with_more_time(self) -> None:
        agent, old, new = self.start_with_plan()
        home = old.parents[3]
        plan = agent.until(
            lambda status: (status["upgrade"] or {}).get("program") == "untried",
            "the first try has timed out",
        )["upgrade"]
        self.assertIn("took longer than 20s, as on a busy host; it is tried again", plan["needs"])
        agent.until(
            lambda status: status["upgrade"]["program"] == "ready", "a further try has succeeded"
        )
        self.assertEqual(
            (home / "runs").read_text().count("\n"),
            3,
            "one that timed out, a slow one, and one with its digest",
        )
        self.assertNotIn("does not run here", agent.log())
        self.assertNotIn("warning", agent.until(lambda status: True, "its status")["upgrade"])
        shutil.copy(old, new)
        plan = agent.until(
            lambda status: "warning" in status["upgrade"], "the running binary is noticed"
        )["upgrade"]
        self.assertEqual((plan["program"], plan["warning"] in plan["text"]), ("ready", True))
        agent.stop()

    @needs_landlock
    def test_a_try_in_the_sandbox_is_repeated(self) -> None:
        agent, _, _ = self.start_with_plan("sha256:0\n")
        plan = agent.until(
            lambda status: (status["upgrade"] or {}).get("program") == "untried",
            "the first try has timed out",
        )["upgrade"]
        self.assertIn("it is tried again", plan["needs"])
        poll(
            lambda: (agent.dir / "upgrade.log").read_text().count("the host might be busy") > 1,
            "a second try",
            120,
            1,
        )
        agent.stop()
