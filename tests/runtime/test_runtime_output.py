"""node.log stays within its limit, however fast the node writes.

pytest tests/runtime/test_runtime_output.py
"""

import os
import sys
import tempfile
import unittest
from unittest import mock

from tests.support.runtime_case import Home, wait_for

MIB = 1 << 20
LIMIT = 128 * MIB
# Writes numbered lines of 1 MiB. After each burst it waits until the file is within the limit. At
# the end it notes the largest size. That goes into a file of its own, because a log that is copied
# and emptied loses what is written between the two.
NODE = """#!{python}
import os, time
largest = 0
time.sleep(0.1)
for burst in range({bursts}):
    for line in range({lines}):
        os.write(1, b"%1048575d\\n" % (burst * {lines} + line))
        largest = max(largest, os.fstat(1).st_size)
    while os.fstat(1).st_size > {limit}:
        time.sleep(0.01)
with open({report!r}, "w") as report:
    report.write("%d\\n" % largest)
time.sleep(600)
"""


class Case(unittest.TestCase):
    def assert_log_is_limited(self, bursts, lines, largest):
        """ext4 and XFS can cut off the beginning of a file, and tmpfs cannot."""
        for folder in (tempfile.gettempdir(), "/dev/shm"):
            if (
                not os.access(folder, os.W_OK)
                or (disk := os.statvfs(folder)).f_bavail * disk.f_frsize < 8 * LIMIT
            ):
                continue
            with self.subTest(folder), mock.patch("tempfile.tempdir", folder), Home() as home:
                binary, report = home.tree / "genesis" / "bin" / "noded", home.agent / "largest"
                binary.unlink()
                binary.write_text(
                    NODE.format(
                        python=sys.executable,
                        bursts=bursts,
                        lines=lines,
                        limit=LIMIT,
                        report=str(report),
                    )
                )
                tool = home.node()
                tool.ask("supervise", "changed up")
                wait_for(
                    lambda report=report: report.exists() and report.read_text().endswith("\n"),
                    "the node has written everything",
                )
                tool.quit()
                self.assertLessEqual(
                    sum(path.stat().st_size for path in home.agent.glob("node.log*")), LIMIT
                )
                self.assertLessEqual(int(report.read_text()), largest)


class Bursts(Case):
    def test_the_file_is_shortened_each_time(self):
        """The node waits for that, so the machine's speed does not matter."""
        self.assert_log_is_limited(bursts=2, lines=140, largest=LIMIT + 140 * MIB)


class Flood(Case):
    def test_the_limit_holds_at_full_speed(self):
        """The node never waits, so the agent needs its share of a processor."""
        self.assert_log_is_limited(bursts=1, lines=800, largest=LIMIT)
