"""Tests `stagger watch --agent` with real agents on a DCL devnet, through an upgrade at a
height."""

from __future__ import annotations

import hashlib
import json
import subprocess
import time
import unittest
from datetime import datetime

from tests.runbook.world import World
from tests.support import mock_agents
from tests.support.agent_case import CLEAN
from tests.support.net import STAGGER, claim_ports, fetch, poll


class Upgrade(unittest.TestCase):
    def rows_with(self, condition, what):
        def find_rows():
            done = subprocess.run(
                [STAGGER, "watch", "--json", "--agent", *self.urls],
                stdout=subprocess.PIPE,
                env=CLEAN,
                check=False,
            )
            self.rows = json.loads(done.stdout)["agents"]
            return condition(self.rows)

        try:
            poll(find_rows, what, again_s=0.3)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.rows}") from None
        return self.rows

    def test_version_time_and_readiness(self):
        world = self.enterContext(World("dcl"))
        net, port = (
            world.devnet("dcl", 4, "--block-time", "500ms", "--empty-blocks", "500ms"),
            claim_ports(),
        )
        self.urls = [f"http://127.0.0.1:{port + number}" for number in (0, 1)]
        for number in (0, 1):
            world.ready(
                number,
                {
                    **world.in_its_hands(number),
                    "web.listen": f"127.0.0.1:{port + number}",
                    "upgrade.mode": "auto",
                },
            )
        version = net.call(2, "abci_info")["response"]["version"]
        self.rows_with(
            lambda rows: (
                [(row.get("version"), row.get("upgrade")) for row in rows] == [(version, None)] * 2
            ),
            "both show their version",
        )

        height = net.height(2) + 5000
        world.bring(0, "v9.0.0")
        world.tx(
            [0],
            "submit-upgrade",
            "--name",
            "v9.0.0",
            "--height",
            str(height),
            "--info",
            '{"binaries":{}}',
        )
        world.tx([1], "approve-upgrade", "--name", "v9.0.0")
        rows = self.rows_with(
            lambda rows: [row.get("upgrade", {}).get("ready") for row in rows] == [False, True],
            "one of them is ready",
        )
        first = rows[0]["upgrade"]
        self.assertEqual(
            (rows[0]["url"], first["name"], first["height"], first["estimated"]),
            (self.urls[1], "v9.0.0", height, True),
        )
        self.assertGreater(datetime.fromisoformat(first["time"]).timestamp(), time.time() + 1000)
        real = json.loads(fetch(f"{self.urls[1]}/concerns")[1])
        self.assertLessEqual(set(mock_agents.answer("")), set(real))
        self.assertLessEqual(set(mock_agents.upgrade("", 0, True)), set(real["upgrade"]))
        self.assertTrue(real["upgrade"]["new"])

        world.bring(1, "v9.0.0")
        self.rows_with(
            lambda rows: all(row["upgrade"].get("ready") for row in rows), "both are ready"
        )
        self.assertEqual([row.get("differences") for row in self.rows], [None, None])

        binary = world.program_of(1, "v9.0.0")
        binary.write_bytes(binary.read_bytes() + b"\n# a different build\n")
        self.assertEqual(world.agents[1].command("upgrade", "prepare")[0], 0)
        self.rows_with(
            lambda rows: (
                [[one["code"] for one in row.get("differences", [])] for row in rows]
                == [["binaries-differ"]] * 2
            ),
            "the binaries differ",
        )
        self.assertEqual(
            world.agents[1].status()["upgrade"]["sha256"],
            hashlib.sha256(binary.read_bytes()).hexdigest(),
        )
