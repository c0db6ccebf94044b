"""Patches a validator of a devnet with one command, and undoes that within its turn."""

import hashlib
import json
import signal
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
        self.assertEqual(world.run(0, "stagger hold").returncode, 0)
        self.assertTrue(
            json.loads(world.run(0, f"stagger reboot --to v2 --file {binary} --json").stdout)["ok"]
        )
        # by hand, before its turn
        net.hand(
            "program",
            str(next(net.home_of(0).glob("cosmovisor/upgrades/v2/bin/[!.]*"))),
            "--software",
            "v0.4.15",
        )
        self.assertEqual(world.run(0, "stagger unhold").returncode, 0)
        poll(
            lambda: world.status()["runtime"]["installed"] == "v2",
            "v2 is installed",
            PATIENCE_S,
            0.3,
        )
        self.assertEqual(world.run(0, "stagger rollback --wait").returncode, 0)
        poll(
            lambda: world.status()["runtime"]["installed"] == "genesis",
            "the previous version is back",
            PATIENCE_S,
            0.3,
        )

    def test_a_different_program_is_refused_except_in_a_halt(self) -> None:
        world = self.enterContext(World("cosmos"))
        net = world.devnet("cosmos")
        agent = world.ready(0, world.in_its_hands(0))
        world.tool("otherd", "echo name: other; echo version: 1.0.0")
        file = ("--file", str(world.tools / "otherd"))
        lines = (("reboot", "--to", "v2", *file), ("upgrade", "prepare", "--name", "v3", *file))
        agent.command("hold")
        self.assertEqual([agent.command(*words)[0] for words in lines], [4, 4])
        self.assertEqual(agent.status()["errand"], "none")
        net.node("stop", 1)
        net.node("stop", 2)
        agent.until(lambda status: status["still"], "the chain has halted")
        self.assertEqual([agent.command(*words)[0] for words in lines], [0, 0])

    def test_a_broken_file_from_a_maintenance_is_rolled_back(self) -> None:
        """The node is the agent's only source of blocks, so nothing but its failing start shows
        that the rollback needs no turn."""
        world = self.enterContext(World("cosmos"))
        net = world.devnet("cosmos", 7)
        world.ready(0, {**world.in_its_hands(0), "chain.others": "none"})
        binary, copy = (
            world.program_of(0),
            net.home_of(0) / "cosmovisor/.stagger-backups/running/folder/bin/node",
        )
        good = binary.read_bytes()
        poll(copy.exists, "the agent has a copy of the running version", PATIENCE_S, 0.3)

        self.assertEqual(world.run(0, "stagger pause --reason patch --force --wait").returncode, 0)
        net.hand("program", str(binary), "--software", "v0.4.14-no-start")
        self.assertEqual(world.run(0, "stagger unpause").returncode, 0)
        poll(
            lambda: (runtime := world.status()["runtime"])["by_hand"] and runtime["attempts"] > 1,
            "its start has failed twice",
            PATIENCE_S,
            0.3,
        )
        self.assertIn("stagger rollback", world.run(0, "stagger status").stdout)
        self.assertEqual(world.run(0, "stagger rollback --wait").returncode, 0)
        self.assertEqual(binary.read_bytes(), good)

    def test_a_version_by_hand_ends_a_trial_and_a_rollback_needs_the_same_files(self) -> None:
        world = self.enterContext(World("kira"))
        net = world.devnet("kira", 7)
        world.ready(0, world.in_its_hands(0))
        tree, binary = net.home_of(0) / "cosmovisor", net.home / "download"

        def switch_by_hand(name: str) -> None:
            self.assertEqual(
                world.run(0, "stagger pause --reason patch --force --wait").returncode, 0
            )
            world.signal(0, signal.SIGKILL)
            poll(
                lambda: world.status()["runtime"]["health"] == "down",
                "the node is down",
                PATIENCE_S,
                0.3,
            )
            (tree / "current").unlink()
            (tree / "current").symlink_to(f"upgrades/{name}")
            self.assertEqual(world.run(0, "stagger unpause --wait").returncode, 0)

        for name, software in (("v2", "v0.4.14"), ("v3", "v0.4.15")):
            net.hand("program", str(binary), "--software", software)
            self.assertEqual(
                world.run(0, f"stagger upgrade prepare --name {name} --file {binary}").returncode, 0
            )
        self.assertEqual(world.run(0, "stagger reboot --to v2").returncode, 0)
        poll(
            lambda: (status := world.status())["trial"] and status["signing"] and status["in_set"],
            "v2 is on trial",
            PATIENCE_S,
            0.3,
        )

        switch_by_hand("v3")
        self.assertIn(
            "v2 returns in place of v3", world.run(0, "stagger rollback --dry-run").stdout
        )
        switch_by_hand("v2")
        self.assertIn(
            "v3 returns in place of v2", world.run(0, "stagger rollback --dry-run").stdout
        )
        net.hand("program", str(tree / "upgrades/v3/bin/node"), "--software", "v0.4.16")
        refused = world.run(0, "stagger rollback")
        self.assertEqual(
            (refused.returncode, "no longer those that have run here" in refused.stderr),
            (2, True),
            refused,
        )

    def test_a_dry_run_is_the_request(self) -> None:
        world = self.enterContext(World("cosmos"))
        net = world.devnet("cosmos", 7)
        world.ready(0, world.in_its_hands(0))
        binary, page = net.home / "download", net.home / "page"
        net.hand("program", str(binary))
        page.write_text("<!DOCTYPE html>\n")
        digest = hashlib.sha256(binary.read_bytes()).hexdigest()
        patch = f"reboot --to v2 --file {binary} --expected 20s --checksum '{digest}  download'"

        for line, status in (
            (f"reboot --to v2 --file {page}", 4),
            (f"reboot --to v2 --file {binary} --checksum {'0' * 64}", 4),
            (f"reboot --to v2 --file {binary}-mistyped", 1),
            (f"reboot --to v2 --file {net.home}", 1),
            ("reboot --to v2 --file ftp://127.0.0.1/noded", 4),
            (f"upgrade prepare --name v2 --file {binary}-mistyped", 1),
            ("reboot --to v2", 2),
            (f"reboot --checksum {digest}", 1),
            ("pause", 1),
            ("rollback", 2),
        ):
            dry, real = (world.run(0, f"stagger {line}{more}") for more in (" --dry-run", ""))
            self.assertEqual(
                (dry.returncode, real.returncode, dry.stderr), (status, status, real.stderr), line
            )
            self.assertTrue(
                real.stderr.startswith(f"stagger {line.split(' --')[0]}: "), real.stderr
            )

        said = world.run(0, f"stagger {patch} --dry-run").stdout
        self.assertRegex(
            said,
            r"(?s)effect .*from genesis.* to v2.*  place .*not checked: "
            r"whether the binary runs here",
        )
        self.assertNotIn("older blocks", said)
        self.assertEqual(world.run(0, "stagger hold").returncode, 0)
        dry = json.loads(world.run(0, f"stagger {patch} --dry-run --json").stdout)
        self.assertEqual(
            (dry["old_version"], dry["new_version"], world.status()["errand"]),
            ("genesis", "v2", "none"),
        )
        self.assertEqual(
            json.loads(world.run(0, f"stagger {patch} --json").stdout)["why"], dry["why"]
        )
        self.assertIn(
            "the restart joins the request for v2",
            world.run(0, "stagger reboot --expected 20s --dry-run").stdout,
        )
