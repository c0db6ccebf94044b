"""Turns and patches on a chain like a mainnet. These need the virtual clock."""

import json
import os
import shlex
import shutil
import subprocess
import time
import unittest
from dataclasses import replace

from tests.fleet.place import INSIDE
from tests.support.large_chain import TOTAL_POWER, Json, Shape
from tests.support.large_host import LargeHost, count_calls, write_file
from tests.support.net import need_stagger, poll

# Two hours are 240 of these blocks, and every fourth is a boundary.
SLOW = Shape(block_s=30, shares=(0.1, 0.03), past=900)
BOUNDARY = SLOW.head - 100
# An eighth of the power has just gone down, so that no turn comes.
CROWDED = Shape(shares=(0.01, 0.125), absent=lambda height: (1,) * (height > Shape.head - 30))


def setUpModule() -> None:
    need_stagger()


class HostCase(unittest.TestCase):
    def start_host(self, shape: Shape) -> LargeHost:
        host = self.enterContext(LargeHost(shape))
        host.start_validator()
        return host

    def await_concern(self, host: LargeHost, words: str) -> str:
        poll(lambda: words in host.read_concerns(), words, 200, 15)
        return host.read_concerns()


class Past(HostCase):
    def read_away_percent(self, host: LargeHost) -> int:
        return round(int(host.read_status()["open_draw"]["power_away"]) * 100 / TOTAL_POWER)

    def test_only_the_long_dead_are_not_away(self) -> None:
        """1 is dead, 2 was live at one boundary, 3 outside the set at one, and 4 signed between."""
        signers = {BOUNDARY - 1: {2}, BOUNDARY - 2: {4}}
        host = self.start_host(
            replace(
                SLOW,
                shares=(0.1, 0.08, 0.01, 0.02, 0.04),
                absent=lambda height: {1, 2, 3, 4} - signers.get(height, set()),
                outside=lambda height: (3,) * (height == BOUNDARY + 1),
            )
        )
        self.assertEqual(self.read_away_percent(host), 1 + 2)
        self.assertLess(host.provider.server.asked.total(), 100)

    def test_a_pruned_node_proves_nothing(self) -> None:
        host = self.start_host(replace(SLOW, past=470, absent=lambda _: (1,)))
        self.assertEqual(self.read_away_percent(host), 3)

    def test_a_commit_that_hides_a_vote_proves_nothing(self) -> None:
        shape = replace(SLOW, absent=lambda height: (1,) * (height != BOUNDARY - 1))
        host = self.enterContext(LargeHost(shape))
        blocks = host.chain.blocks
        blocks[BOUNDARY - 1].commit["sigs"] = blocks[BOUNDARY - 2].commit["sigs"]
        host.start_validator()
        self.assertEqual(self.read_away_percent(host), 3)

    def test_a_new_agent_draws_as_an_old_one(self) -> None:
        """Its validator and 2 are rested, and 1 is lost."""

        def list_draws(age: int) -> list[Json]:
            shape = replace(
                SLOW,
                head=SLOW.head - age,
                past=900 if age < 10 else 520,
                absent=lambda height: (0, 1, 2) if 0 < height - BOUNDARY < 9 else (1,),
            )
            draws = []
            with LargeHost(shape) as host:
                host.start_validator()
                for height in SLOW.head, SLOW.head + 4:
                    time.sleep(host.chain.find_due_time(height) + 10 - time.time())
                    draw = json.loads(host.run("turns", "--agent", "--json").stdout)
                    draws.append({key: draw[key] for key in ("order", "power_away", "reason")})
                    draws[-1]["order"] = [member["address"] for member in draw["order"]]
            return draws

        draws = list_draws(6)
        self.assertEqual([len(draw["order"]) for draw in draws], [19, 17])
        self.assertEqual(draws, list_draws(250))


class HeldUp(HostCase):
    def test_the_node_is_asked_seldom_and_no_permit_is_lost(self) -> None:
        host = self.start_host(CROWDED)
        process = host.find_process()
        host.command("reboot")
        self.assertLess(count_calls(host.node, 96) / 96, 5, host.node.asked)
        host.chain.shape = Shape()
        poll(lambda: host.find_process() != process, "the turn comes", 1800, 0.5)
        self.assertEqual(host.chain.head % 4, 0)
        self.assertLess(time.time() - host.chain.find_due_time(host.chain.head), 2)

    def test_a_clock_that_is_ahead(self) -> None:
        host = self.start_host(Shape(clock_s=-45))
        host.command("reboot")
        said = self.await_concern(host, "clock")
        self.assertRegex(said, "about 4[56]s ahead")
        self.assertIn("`timedatectl set-ntp true`", said)

    def test_thin_commits_and_the_way_out(self) -> None:
        host = self.start_host(
            replace(SLOW, shares=(0.01, 0.1, 0.1, 0.1), absent=lambda _: (1, 2, 3))
        )
        patch = ("reboot", "--to", "1.0.1", "--file", str(host.create_binary("1.0.1")))
        host.command(*patch)
        time.sleep(28 * 60)
        self.assertNotIn("has not come", host.read_concerns())
        self.assertRegex(self.await_concern(host, "has not come"), "only 70 %.*with --now")
        host.command(*patch, "--now", "--wait")
        self.assertEqual(host.version, "1.0.1")
        self.assertNotIn("has not come", host.read_concerns())


class Backups(HostCase):
    def request_patch(self, host: LargeHost) -> str:
        """Returns the name of the backup that has begun."""
        host.command("reboot", "--to", "1.0.1", "--file", str(host.create_binary("1.0.1")))
        (begun,) = poll(lambda: list(host.home.glob("*.ahead.part")), "the backup begins", 10, 1)
        self.assertEqual(
            sorted(path.name for path in (begun / "state.db").iterdir()),
            ["000001.ldb", "000002.ldb"],
        )
        return str(begun.name.split(".")[0])

    def test_a_patch_begins_its_backup_while_it_waits(self) -> None:
        host = self.start_host(CROWDED)
        tables = host.home / "data/state.db"
        for name in "000001.ldb", "000002.ldb", "000003.log":
            write_file(tables / name, "early")
        self.request_patch(host)
        host.command("reboot", "--cancel")
        poll(lambda: not list(host.home.glob("data-backup*")), "the copy is removed", 10, 1)
        begun = self.request_patch(host)
        inode = (host.home / f"{begun}.ahead.part").stat().st_ino
        time.sleep(10)
        (tables / "000001.ldb").unlink()
        write_file(tables / "000003.log", "late")
        host.chain.shape = Shape()
        poll(lambda: host.version == "1.0.1", "the patch runs", 1800, 3)
        (backup,) = host.home.glob("data-backup*")
        self.assertEqual(backup.stat().st_ino, inode)
        self.assertGreater(backup.name, begun, "it has the data of the stop")
        self.assertEqual(
            {path.name: path.read_text() for path in (backup / "state.db").iterdir()},
            {"000002.ldb": "early", "000003.log": "late"},
        )

    def test_the_disks_warning_names_what_frees_it(self) -> None:
        host = LargeHost(Shape())
        host.home.mkdir()
        mount = ["mount", "-t", "tmpfs", "-o", "size=60m,mode=700", "tmpfs", str(host.home)]
        if not os.environ.get(INSIDE) or subprocess.run(mount, check=False).returncode:
            self.skipTest("nothing can be mounted here")
        host.stack.callback(subprocess.run, ["umount", "-l", host.home], check=False)
        self.enterContext(host)
        write_file(host.home / "data/state.db/000009.log", "")
        for number in 1, 2:
            table = write_file(host.home / f"data/state.db/00000{number}.ldb", "x" * 1_200_000)
            host.command("backup", "make")
            table.unlink()
            time.sleep(2)
        write_file(host.home / "cosmovisor/upgrades/v0/upgrade-info.json", " " * 3_000_000)
        write_file(host.home / "data-upgrade-ab12/halt/000001.ldb", "x" * 4_000_000)
        write_file(host.home / "data-upgrade-ab12/.stagger", f"upgrade\n{host.home}/data\n")
        write_file(host.home / "data-upgrade-mine/halt/000001.ldb", "x" * 1_000_000)
        host.start_validator()
        (host.home / "filler").write_bytes(bytes(shutil.disk_usage(host.home).free - 1_000_000))
        halts = "halts hold 4 MB (data-upgrade-ab12)"
        for words in "backups hold 2 MB", "backups hold 1 MB", halts, "no longer run hold 3 MB":
            self.await_concern(host, words)
            (problem,) = [one for one in host.read_status()["concerns"] if one["about"] == "disk"]
            (step,) = [step for step in problem["steps"] if words in step["text"]]
            self.assertNotIn("`", problem["why"])
            program, *arguments = shlex.split(step["command"])
            free = shutil.disk_usage(host.home).free
            if program == "stagger":
                host.command(*arguments)
            else:
                subprocess.run([program, *arguments], check=True)
            self.assertGreater(shutil.disk_usage(host.home).free, free + 1_000_000)
