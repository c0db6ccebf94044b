"""Checks that a command on the virtual clock yields to tests in real time, with all the sessions
that it starts.

pytest tests/chaos/test_priority.py
"""

import os
import subprocess
import sys
import unittest
from pathlib import Path

from tests.support.on_clock import NICENESS

SESSION = Path("/proc/self/autogroup")
LOWEST = 19


class Priority(unittest.TestCase):
    def test_a_new_session_keeps_the_low_priority(self) -> None:
        if (
            not SESSION.exists()
            or os.geteuid() != 0
            or Path("/proc/self/uid_map").read_text().split()[2] == "1"
        ):
            self.skipTest(
                "only the machine's root can set the priority of two sessions at once, "
                "and only on a kernel that has autogroups"
            )
        line = f"cat {SESSION}; setsid --wait cat {SESSION}"
        said = subprocess.run(
            [sys.executable, "-B", "-m", "tests.support.on_clock", "sh", "-c", line],
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        ).stdout
        if said.startswith("in real time"):
            self.skipTest(said.splitlines()[0])
        sessions = dict(row.split(" nice ") for row in said.splitlines() if " nice " in row)
        self.assertEqual(
            list(sessions.values()), [str(min(os.nice(0) + NICENESS, LOWEST))] * 2, said
        )
