"""Tests which files a rollback leaves in place, if the previous version's binary was replaced
shortly before the patch, or during the rollback. The agent's copy is then of an earlier binary."""

import shutil
import time
import unittest

from tests.runbook.scenes_upgrade import NEXT, schedule_upgrade_at_height
from tests.runbook.world import PACE, World
from tests.support.net import poll

BROKEN = f'#!/bin/sh\n[ "$1" = version ] && echo {NEXT} && exit\nsleep 2\nexit 2\n'


class Case(unittest.TestCase):
    def setUp(self):
        self.world = self.enterContext(World("cosmos"))

    def type(self, line):
        done = self.world.run(0, line)
        self.assertEqual(done.returncode, 0, done)

    def make_binary(self, software):
        path = self.world.net.home / software
        self.world.net.hand("program", str(path), "--software", software)
        return path

    def await_signing(self):
        since = self.world.head(1)
        self.world.agents[0].asked(
            lambda: self.world.net.answers(0) and self.world.signs(since), "the node signs"
        )

    def await_copy(self, binary):
        copy = self.world.net.home_of(0) / "cosmovisor/.stagger-backups/running/folder/bin/node"
        self.world.until(
            lambda: copy.exists() and copy.read_bytes() == binary.read_bytes(),
            "the agent has a copy",
        )

    def assert_patch_is_undone(self, name, binary):
        """Installs a patch under this name, undoes it, and expects `binary` as it was before."""
        before = binary.read_bytes()
        self.type(f"stagger reboot --now --to {name} --file {self.make_binary('v1.6.1')} --wait")
        self.type("stagger rollback --now --wait")
        self.assertEqual(binary.read_bytes(), before)
        self.await_signing()


class RepairedUpgrade(Case):
    def setUp(self):
        super().setUp()
        world = self.world
        height = schedule_upgrade_at_height(world)
        self.binary = world.program_of(0, NEXT)
        self.binary.parent.mkdir(parents=True)
        self.binary.write_text(BROKEN)
        self.binary.chmod(0o755)
        world.net.wait_height(height, 1)
        for number in (1, 2, 3):
            world.by_hand(number, NEXT)
        world.agents[0].says(f"`stagger upgrade prepare --name {NEXT} --file FILE`")
        self.await_copy(self.binary)
        self.type(f"stagger upgrade prepare --name {NEXT} --file {self.make_binary(NEXT)}")
        world.agents[0].says(f"upgrade {NEXT} has succeeded")

    def test_a_patch_returns_to_the_repair(self):
        self.assert_patch_is_undone("hotfix", self.binary)

    def test_a_patch_in_place_returns_to_the_repair(self):
        self.assert_patch_is_undone(NEXT, self.binary)


class ReplacedByHand(Case):
    def test_a_patch_returns_to_what_has_run_before_it(self):
        world = self.world
        world.devnet()
        world.ready(0, world.in_its_hands())
        binary = world.program_of(0)
        self.await_copy(binary)
        self.type("stagger pause --reason patch --force --wait")
        self.make_binary("v1.5.9").rename(binary)
        self.type("stagger unpause --wait")
        # The agent judges once a second whether the files work, and status does not show that.
        since = time.monotonic()
        poll(lambda: time.monotonic() - since > 2, "the agent has judged")
        self.assert_patch_is_undone("hotfix", binary)

    def test_a_patch_does_not_return_to_what_has_signed_nothing(self):
        world = self.world
        world.devnet("cosmos", 4, *PACE["cosmos"], "--signed-blocks-window", "10000")
        world.ready(0, world.in_its_hands())
        binary = world.program_of(0)
        self.await_copy(binary)
        good = binary.read_bytes()
        self.type("stagger pause --reason patch --force --wait")
        self.make_binary("v1.5.9-no-blocks").rename(binary)
        self.type("stagger unpause")
        since = time.monotonic()
        # The agent renews its copy once a minute, of files that have run for a minute.
        poll(lambda: time.monotonic() - since > 130, "the copy is due", 200, 5)
        self.assertLess(world.head(1) - world.head(0), 3)
        self.type(f"stagger reboot --now --to hotfix --file {self.make_binary('v1.6.1')} --wait")
        self.type("stagger rollback --now --wait")
        self.assertEqual(binary.read_bytes(), good)


class FailedReturn(Case):
    """The previous version starts no more, so the operator replaces its binary."""

    def setUp(self):
        super().setUp()
        world = self.world
        world.devnet()
        settings, veto = world.in_its_hands(), world.net.home / "veto"
        self.binary, self.good = world.program_of(0), self.make_binary("v1.5.9")
        first, rest = self.binary.read_text().split("\n", 1)
        self.binary.write_text(f'{first}\n[ "$1" = start ] && [ -e {veto} ] && exit 2\n{rest}')
        self.agent = world.ready(0, settings)
        self.await_copy(self.binary)
        veto.touch()
        self.type(f"stagger reboot --now --to bad --file {self.make_binary('v1.6-no-start')}")
        self.agent.says("step failed: restore")

    def assert_repair_runs(self):
        self.await_signing()
        self.assertEqual(self.binary.read_bytes(), self.good.read_bytes())

    def test_a_binary_that_is_brought_for_it_stays(self):
        self.agent.says("`stagger reboot --to genesis --file FILE`")
        self.type(f"stagger reboot --to genesis --file {self.good}")
        self.assert_repair_runs()

    def test_status_shows_no_progress_of_a_step_that_is_over(self):
        for _ in range(3):
            self.agent.forget()
            self.agent.says("step failed: restore")
            self.assertNotRegex(self.agent.command("status")[1], r"waiting for .*\(pid")

    def test_a_binary_that_is_copied_while_the_agent_is_stopped_stays(self):
        self.agent.stop()
        shutil.copy(self.good, self.binary)
        self.agent.start()
        self.assert_repair_runs()

    def test_a_patch_in_place_returns_to_that_binary(self):
        self.type(f"stagger reboot --to genesis --file {self.good}")
        self.assert_repair_runs()
        self.world.run(0, "stagger cancel")
        bad = self.make_binary("v1.7-no-start")
        self.world.run(0, f"stagger reboot --now --to genesis --file {bad} --wait --timeout 3m")
        self.assertGreater(self.agent.log().count("restoring the previous version"), 1)
        self.assert_repair_runs()
