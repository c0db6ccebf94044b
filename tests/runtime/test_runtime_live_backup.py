"""Tests backups that start while the node runs: whatever the node then changes, the result must
equal a backup made after its stop.

    pytest tests/runtime/test_runtime_live_backup.py
"""

import hashlib
import os
import random
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.runtime.test_runtime_backup import (
    AT_ONCE,
    FEW,
    Stay,
    backups,
    content,
    install,
    turned,
)
from tests.support.runtime_case import wait_for

NAME = "data-backup-2026-12-18T150402Z"
AHEAD = f"{NAME}.ahead.part"
LIVES, STEPS = 40, 25


def make_early_backup(stay):
    """Imitates backup_ahead(), whose result differs from a backup only in its name."""
    assert stay.backup("make", NAME)[0] == 0
    (stay.home / NAME).rename(stay.home / AHEAD)


def hash_folder(folder):
    """Returns {name: (metadata, hash)} for a folder. The large sparse file is not hashed."""
    return {
        name: (
            about,
            name != "holes"
            and (folder / name).is_file()
            and hashlib.sha256((folder / name).read_bytes()).digest(),
        )
        for name, about in content(folder).items()
    }


def list_differing_names(one, two):
    """Returns the keys whose values differ, because unittest's own comparison takes minutes."""
    return sorted(name for name in one.keys() | two.keys() if one.get(name) != two.get(name))


def is_never_changed(path):
    """Returns whether a database never writes to this file again, by the rule in
    node/backup/tree.h."""
    newest = max((int(log.stem) for log in path.parent.glob("*.log")), default=0)
    return path.name.startswith("wal.") or (
        path.suffix in (".ldb", ".sst") and int(path.stem) < newest
    )


def change_random_file(data, dice):
    """Makes one random change to the data: one that databases or the node make, or that they could
    make."""
    files = sorted(
        path
        for path in data.rglob("*")
        if path.is_file() and path.name != "holes" and not path.is_symlink()
    )
    if not files:
        return
    folders = [
        data,
        *sorted(path for path in data.iterdir() if path.is_dir() and not path.is_symlink()),
    ]
    path, folder, text = (
        dice.choice(files),
        dice.choice(folders),
        dice.randbytes(dice.choice([1, 300, 70_000, 200_000])),
    )
    is_table = path.suffix in (".ldb", ".sst") or path.name.startswith("wal.")
    match dice.randrange(8):
        case 0 if not is_table:
            with path.open("ab") as file:
                file.write(text)
        case 1 if not is_table:
            with path.open("r+b") as file:
                file.seek(dice.randrange(path.stat().st_size + 1))
                file.write(text)
        case 2 if not is_table:
            os.truncate(path, dice.randrange(path.stat().st_size + 1))
        case 3:
            path.unlink()
            if dice.random() < 0.5:
                path.write_bytes(text)  # another of that name
        case 4:
            (
                folder / f"{dice.randrange(9):06}{dice.choice(['.ldb', '.log', '.sst'])}.new"
            ).write_bytes(text)
            for new in folder.glob("*.new"):
                new.rename(new.with_suffix(""))
        case 5:
            path.chmod(dice.choice([0o600, 0o640]))
        case 6:
            (data / f"more{dice.randrange(3)}.db").mkdir(exist_ok=True)
        case 7:
            link = data / "newest"
            link.unlink(missing_ok=True)
            link.symlink_to(dice.choice(["application.db", "cs.wal"]))


class Ahead(unittest.TestCase):
    def test_an_agent_uses_it(self):
        with turned("v2") as (home, tool):
            data = home.home / "data"
            for _ in range(2):  # again and again is once
                tool.say("ahead v2")
            wait_for(lambda: list(home.home.glob("*.ahead.part")), "it is copied")
            (ahead,) = home.home.glob("*.ahead.part")
            with (data / "application.db" / "000004.log").open("ab") as file:
                file.write(b"later")
            (data / "application.db" / "000001.ldb").unlink()
            before, copied = content(data), (ahead / "application.db" / "CURRENT").stat().st_ino
            made = home.home / install(tool, "v2").rpartition(" ")[2]
            self.assertEqual(
                (made / "application.db" / "CURRENT").stat().st_ino,
                copied,
                "it was copied once more",
            )
            self.assertGreaterEqual(made.name, ahead.name.removesuffix(".ahead.part"))
            self.assertEqual(content(made), before)
            self.assertEqual(backups(home), [made.name])

    def test_any_life(self):
        """After random changes the backup equals the data, and shares no file that can still be
        written to."""

        def check_seed(seed):
            dice = random.Random(seed)
            with Stay(names=FEW) as stay:
                make_early_backup(stay)
                for _ in range(dice.randrange(STEPS)):
                    change_random_file(stay.data, dice)
                before = hash_folder(stay.data)
                status, said = stay.backup("make", NAME)
                self.assertEqual(status, 0, said)
                for path in stay.data.rglob("*"):
                    if path.is_file() and not is_never_changed(path):
                        path.write_bytes(b"later")
                self.assertEqual(
                    list_differing_names(hash_folder(stay.home / NAME), before), [], f"seed {seed}"
                )
                self.assertEqual(backups(stay), [NAME])

        with ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(check_seed, range(LIVES)))

    def test_killed_at_every_point(self):
        def check_kill_point(point):
            with Stay(names=FEW) as stay:
                make_early_backup(stay)
                change_random_file(stay.data, random.Random(point))
                before = content(stay.data)
                status, said = stay.backup("make", NAME, RUNTIME_TOOL_DIE=str(point))
                self.assertIn(status, (0, -9), said)
                if (stay.home / NAME).exists():
                    self.assertEqual(
                        list_differing_names(content(stay.home / NAME), before), [], point
                    )
                self.assertEqual(stay.backup("make", NAME)[0], 0)
                self.assertEqual(list_differing_names(content(stay.home / NAME), before), [], point)
                self.assertEqual(backups(stay), [NAME])
                return int(said.split()[-1]) if status == 0 else None

        points = check_kill_point(1_000_000)
        self.assertGreater(points, 5)
        with ThreadPoolExecutor(AT_ONCE) as pool:
            self.assertEqual(
                list(pool.map(check_kill_point, range(1, points))), [None] * (points - 1)
            )

    def test_one_that_cannot_be_used(self):
        """If the early backup is damaged or belongs to a different version, everything is copied
        again."""
        for spoil in (
            lambda ahead: (
                shutil.rmtree(ahead / "cs.wal"),
                (ahead / "cs.wal").write_text("a file"),
            ),
            lambda ahead: (ahead / ".stagger").write_text("v9\n"),
            lambda ahead: (ahead / ".stagger").write_text("genesis\n/another/node/data"),
        ):
            with Stay(names=FEW) as stay:
                make_early_backup(stay)
                spoil(stay.home / AHEAD)
                before = content(stay.data)
                self.assertEqual(stay.backup("make", NAME)[0], 0)
                self.assertEqual(content(stay.home / NAME), before)

    def test_one_that_is_not_needed_any_more(self):
        with Stay() as stay:
            make_early_backup(stay)
            self.assertEqual(stay.backup("tidy")[0], 0)
            self.assertEqual(backups(stay), [])

    def test_large_data_are_copied_once(self):
        with turned("v2") as (home, tool):
            (home.home / "data" / "large").write_bytes(os.urandom(1 << 20) * 65)
            said = tool.ask("ahead v2", "progress")
            self.assertIn("no backup is begun before the node stops", said)
            self.assertEqual(backups(home), [])
            made = home.home / install(tool, "v2").rpartition(" ")[2]
            self.assertEqual((made / "large").stat().st_size, 65 << 20)
