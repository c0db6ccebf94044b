"""Tests an agent whose own disk is full, at a boot and while it runs."""

import contextlib
import json
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.runbook.world import PACE, World
from tests.support.spare import Spare
from tests.support.strays import begin_maintenance


def fill_disk(folder):
    """Gives each file a second name first, so that the agent gains no room by removing one."""
    names = Path(tempfile.mkdtemp(dir=folder))
    for path in filter(Path.is_file, folder.iterdir()):
        with contextlib.suppress(FileNotFoundError):
            (names / path.name).hardlink_to(path)
    with contextlib.suppress(OSError), (folder / "filler").open("ab", buffering=0) as file:
        while True:
            file.write(bytes(4096))


class FullDisk(unittest.TestCase):
    def start_host(self, chain="cosmos"):
        self.world = self.enterContext(World(chain))
        self.net = self.world.devnet()
        self.alerts = self.net.home / "alerts"
        self.alerts.touch()
        self.world.tool("page", f"env | grep ^STAGGER_NEWS >>{self.alerts}")
        settings = self.world.in_its_hands(0, "v2", notify__command=self.world.tools / "page")
        self.agent = self.world.agent(0, settings)
        self.world.small_disk(size="4m")
        self.world.ready()

    def cut_power(self):
        self.agent.kill()
        if self.net.pid(0):
            self.world.signal(0, signal.SIGKILL)
        self.world.until(lambda: not self.net.pid(0), "the node is gone")
        self.world.boot_id.write_text("00000000-0000-4000-8000-000000000002")

    def boot_with_full_disk(self):
        fill_disk(self.agent.dir)
        self.agent.start()

    def await_signing(self):
        since = self.world.head()
        self.agent.asked(lambda: self.world.signs(since), "the node signs")

    def await_alert(self, words):
        self.agent.asked(lambda: words in self.alerts.read_text(), f"an alert says: {words}")

    def test_a_boot_starts_the_node_and_a_patch_waits_for_room(self):
        self.start_host("kira")
        self.cut_power()
        self.boot_with_full_disk()
        self.await_signing()
        self.agent.command("reboot", "--to", "v2")
        self.await_alert("free some disk space")
        status = self.agent.status()
        self.assertEqual((status["state"], status["runtime"]["installed"]), ("IDLE", "genesis"))
        (self.agent.dir / "filler").unlink()
        self.agent.says("the journal can be written again")
        status, said = self.agent.command("reboot", "--to", "v2", "--wait")
        self.assertEqual(status, 0, said)

    def test_a_crashed_node_is_started_after_the_disk_has_filled(self):
        self.start_host()
        fill_disk(self.agent.dir)
        self.await_alert("disk")
        self.world.signal(0, signal.SIGKILL)
        self.await_signing()

    def test_a_patch_needs_no_room_for_its_events_which_are_written_later(self):
        """Only the events are on the full disk, since a turn does need the journal."""
        self.start_host("kira")
        disk, events = self.net.home / "disk", self.agent.dir / "events.jsonl"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        (disk / "events").write_text("x" * 4070 + "\n")  # so that the next event is torn
        fill_disk(disk)
        subprocess.run(["mount", "--bind", disk / "events", events], check=True)
        status, said = self.agent.command("reboot", "--to", "v2", "--reason", "a fix", "--wait")
        self.assertEqual(status, 0, said)

        def list_results(command):
            told = json.loads(self.agent.command(command, "--json")[1])["events"]
            return [(one["reason"], one["outcome"]) for one in told if one["type"] == "result"]

        self.agent.asked(lambda: list_results("explain"), "the patch has a result")
        self.assertEqual(list_results("history"), [])
        (disk / "filler").unlink()
        results = self.agent.asked(lambda: list_results("history"), "the result is written")
        self.assertEqual(results, [("a fix", "done")])

    def test_a_pause_until_the_boot_ends(self):
        self.start_host()
        begin_maintenance(self.agent, "--until-boot")
        self.cut_power()
        self.boot_with_full_disk()
        self.await_signing()

    def test_a_maintenance_lasts(self):
        self.start_host()
        begin_maintenance(self.agent)
        self.cut_power()
        self.boot_with_full_disk()
        self.await_alert("free some disk space")
        self.assertFalse(self.net.pid(0))

    def test_the_key_is_watched(self):
        self.start_host()
        self.cut_power()
        self.enterContext(Spare(self.net)).start()
        self.boot_with_full_disk()
        self.await_alert("signs elsewhere")
        self.assertFalse(self.net.answers(0))

    def test_an_unread_record_keeps_the_node_down_until_there_is_room(self):
        self.start_host()
        for record in ("journal", "key.json"):
            self.cut_power()
            (self.agent.dir / record).write_text("damaged")
            self.boot_with_full_disk()
            self.world.wait_for(says="records cannot be read", limit_s=60)
            self.assertFalse(self.net.pid(0))
            (self.agent.dir / "filler").unlink()
            self.await_signing()

    def test_no_node_starts_that_cannot_write_its_signing_state(self):
        self.start_host()
        self.cut_power()
        data = self.net.home_of(0) / "data"
        shutil.copytree(data, self.agent.dir / "data")
        subprocess.run(["mount", "--bind", self.agent.dir / "data", data], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", data], check=False)
        self.boot_with_full_disk()
        self.world.wait_for(says="signing state cannot be written", limit_s=60)
        self.assertFalse(self.net.pid(0))
        (self.agent.dir / "filler").unlink()
        self.await_signing()


class PatchOnFullDisk(unittest.TestCase):
    """The node's home and the agent's folder are on one small disk."""

    def start_host(self, chain="cosmos", shares_disk=True, options=(), **more):
        self.world = self.enterContext(World(chain))
        self.net = self.world.devnet(chain, 4, *PACE[chain], *options)
        settings = self.world.in_its_hands(0, "v2", process__backups=None, limits__trial="40s")
        self.agent = self.world.agent(0, {**settings, **more})
        disk, self.home = self.world.small_disk(size="96m"), self.net.home_of(0)
        if shares_disk:
            shutil.copytree(self.home, disk / "home", symlinks=True)
            subprocess.run(["mount", "--bind", disk / "home", self.home], check=True)
            self.addCleanup(subprocess.run, ["umount", "-l", self.home], check=False)
        self.fill = f"cat /dev/zero >>{self.home}/data/migrated 2>/dev/null"
        self.world.ready()

    def patch(self, script=":"):
        """Installs a version that runs `script` before its start."""
        binary = self.world.program_of(0, "v2")
        real = shutil.copy(binary, self.net.home / "real")
        binary.write_text(f'#!/bin/sh\n[ "$1" != start ] || {{ {script}; }}\nexec {real} "$@"\n')
        words = ("reboot", "--now", "--to", "v2")
        self.agent.asked(lambda: self.agent.command(*words)[0] == 0, "the patch is accepted")

    def await_rollback(self):
        self.agent.says("the journal cannot be written")
        self.agent.asked(lambda: not (self.home / "data/migrated").exists(), "the data are back")
        since = self.world.head()
        self.agent.asked(lambda: self.world.signs(since), "the node signs")
        status = self.agent.until(lambda status: status["state"] == "DONE", "the turn is over")
        self.assertEqual(status["runtime"]["installed"], "genesis")

    def test_a_version_that_fills_it_and_exits_is_undone(self):
        self.start_host()
        self.patch(f"sleep 6; {self.fill}; exit 2")
        self.await_rollback()

    def test_so_it_is_on_kira(self):
        self.start_host("kira")
        self.patch(f"sleep 6; {self.fill}; exit 2")
        self.await_rollback()

    def test_so_is_one_that_exits_right_after_its_start(self):
        self.start_host(**{"chain.others": None})
        self.patch(f"{self.fill}; exit 2")
        self.await_rollback()

    def test_so_is_one_that_hangs(self):
        self.start_host()
        self.patch(f"{self.fill}; exec sleep 3600")
        self.await_rollback()

    def test_so_is_one_that_takes_any_room_until_its_budget_is_spent(self):
        self.start_host(options=("--signed-blocks-window", "200"))
        self.patch(f"{self.fill}; while sleep 0.5; do {self.fill}; done")
        self.await_rollback()

    def test_so_is_one_whose_installation_fills_it(self):
        self.start_host()
        self.world.tool("migrate", self.fill)
        self.world.change(hooks__post_reinit=self.world.tools / "migrate")
        self.world.ready()
        self.patch()
        self.await_rollback()

    def test_the_next_agent_undoes_it(self):
        self.start_host()
        self.patch(f"sleep 6; {self.fill}; touch {self.net.home}/full; sleep 2; exit 2")
        self.world.until((self.net.home / "full").exists, "the disk is full")
        self.agent.kill()
        self.agent.start()
        self.await_rollback()

    def test_a_slow_version_that_works_stays_although_the_agents_disk_is_full(self):
        self.start_host(shares_disk=False)
        self.patch(f"sleep 3; cat /dev/zero >{self.agent.dir}/filler; sleep 25")
        self.agent.says("the journal cannot be written")
        since = self.world.head()
        self.agent.asked(lambda: self.world.signs(since), "the node signs")
        self.assertEqual(self.agent.status()["runtime"]["installed"], "v2")
