"""Patches a validator of a devnet with one command, and undoes that within its turn."""
import json
import unittest

from tests.runbook.world import World
from tests.support.net import poll

PATIENCE_S = 180


class Patch(unittest.TestCase):
    def test_a_file_is_installed_in_a_turn(self) -> None:
        world = self.enterContext(World("kira"))
        net = world.devnet("kira", 7)
        world.ready(0, world.in_its_hands(0))
        binary = net.home / "download"

        self.assertIn("--file needs --to", world.run(0, f"stagger reboot --file {binary}").stderr)
        self.assertNotEqual(world.run(0, f"stagger reboot --to v2 --file {binary}").returncode, 0)
        self.assertEqual(world.status()["state"], "IDLE")

        net.hand("program", str(binary), "--software", "v0.4.14")
        self.assertTrue(json.loads(world.run(0, f"stagger reboot --to v2 --file {binary} --json").stdout)["ok"])
        poll(lambda: world.status()["runtime"]["installed"] == "v2", "v2 is installed", PATIENCE_S, 0.3)
        self.assertEqual(world.run(0, "stagger rollback --wait").returncode, 0)
        poll(lambda: world.status()["runtime"]["installed"] == "genesis", "the previous version is back", PATIENCE_S, 0.3)
