"""Restores and rollbacks on a host whose layout, room or settings make them hard, and what is kept
of backups.

pytest tests/runtime/test_runtime_restore.py
"""

import codecs
import fcntl
import glob
import json
import os
import pty
import re
import shutil
import signal
import subprocess
import sys
import time
import tomllib
import unittest
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support.runtime_case import TOOL, wait_for
from tests.support.runtime_host import (
    CONTRACT,
    MIB,
    SKIP,
    STATE,
    STORE,
    Host,
    Layout,
    enter_mount_namespace,
    put_file,
    read_folder,
)

INJECTOR = os.environ.get("FAULT_INJECTOR", "")
NAME = "data-backup-2026-01-01T000000Z"
REPLACED = "data-replaced-2026-01-02T000000Z"
MS_RDONLY_REMOUNT = 33
# The parts outside of the data as backups name them, and their paths from the home.
PARTS = {
    "wasm": "wasm",
    "db_dir": "../../second/databases",
    "data-application.db": "data/application.db",
    "wal_file": "data/cs.wal",
    "data-cs.wal": "data/cs.wal",
}


class Case(unittest.TestCase):
    def make_host(self, **layout):
        self.host = self.enterContext(Host(Layout(**layout)))
        self.host.write_files("old")
        return self.host

    def fail_upgrade(self, filler=0, **layout):
        """Returns a host on which v2 has changed everything since the backup."""
        host = self.make_host(**layout)
        self.backup = host.install_v2()
        host.write_files("new", filler=filler)
        return host

    def succeed(self, *words, **more):
        """Runs `stagger backup`, asserts that it succeeds, and returns its output."""
        status, said = self.host.run_backup(*words, **more)
        self.assertEqual(status, 0, said)
        return said

    def refuse(self, pattern, *words, **more):
        """Asserts that `stagger backup` fails with a message that matches `pattern`, and changes
        none of the node's files."""
        before = self.host.read_view()
        status, said = self.host.run_backup(*words, **more)
        self.assertEqual(status, 1, said)
        self.assertRegex(said, pattern)
        self.assertEqual(self.host.read_view(), before)

    def roll_back(self, **more):
        with self.host.start_agent(**more) as agent:
            said = agent.step("restore")
        self.host.end_node()
        return said

    def start_node(self):
        with self.host.start_agent() as agent:
            said = agent.start_node()
        self.host.end_node()
        return said

    def assert_data(self, age):
        self.assertEqual(self.host.read_view().data, self.host.views[age].data)

    def inject(self, fault, call):
        """Returns the command prefix that injects this fault at the system call with this
        number."""
        return [INJECTOR, fault, str(call), str(self.host.root / "calls")]

    def kill_until(self, is_reached, run, prepare=lambda: None):
        """Kills run(prefix) at the first call at which the files are as wanted."""
        entries = self.host.read_disks()

        def is_reached_at(call):
            self.host.write_disks(entries)
            prepare()
            run(self.inject("kill", call))
            self.host.end_node()
            return is_reached()

        self.assertTrue(any(is_reached_at(call) for call in range(1, 400)))

    @contextmanager
    def halted(self, call, *words):
        """Runs `stagger backup`, suspended at this call of those that runtime_tool counts, until
        the block ends."""
        command = subprocess.Popen(
            [TOOL, "backup", *words, *self.host.list_flags(2)],
            stdout=subprocess.DEVNULL,
            env={**self.host.environment, "RUNTIME_TOOL_HALT": str(call)},
        )
        self.assertTrue(os.WIFSTOPPED(os.waitpid(command.pid, os.WUNTRACED)[1]))
        try:
            yield
        finally:
            command.send_signal(signal.SIGCONT)
            status = command.wait()
        self.assertEqual(status, 0)


class Layouts(Case):
    def test_a_database_that_has_moved_back_into_the_data_stays_there(self):
        for is_mount in (False, True):
            with self.subTest(is_mount):
                host = self.fail_upgrade(database="link")
                database = host.data / "application.db"
                elsewhere = database.resolve()
                database.unlink()
                host.place_folder(database, "mount" if is_mount else "folder", elsewhere)
                shutil.copytree(elsewhere, database, dirs_exist_ok=True)
                shutil.rmtree(elsewhere)
                self.succeed("restore", "latest")
                self.assert_data("old")
                self.assertEqual(
                    (database.is_symlink(), database.is_mount(), elsewhere.exists()),
                    (False, is_mount, False),
                )

    def test_a_link_that_a_reset_has_removed_returns(self):
        host = self.fail_upgrade(database="link", wal="link", wasm=True)
        for name in ("application.db", "cs.wal"):
            (host.data / name).unlink()
        shutil.rmtree(host.home / "wasm")
        self.succeed("restore", "latest")
        self.assert_data("old")
        self.assertTrue((host.data / "application.db").is_symlink())

    def test_nothing_is_put_where_a_disk_should_be_mounted(self):
        for layout, pattern in (
            ({"database": "link"}, "application.db points to .*mount"),
            ({"db_dir": "outside"}, "db_dir is .*mount"),
        ):
            with self.subTest(layout):
                host = self.fail_upgrade(**layout)
                shutil.rmtree(
                    next(host.second.glob("databases/*.db"))
                    if "database" in layout
                    else host.db_dir
                )
                before = sorted(host.second.rglob("*"))
                self.refuse(pattern, "make", NAME)
                self.refuse(pattern, "restore", "latest", "--settings")
                self.assertRegex(self.roll_back(), f"^ended restore failed .*{pattern}")
                self.assertEqual(sorted(host.second.rglob("*")), before)

    def test_a_backup_from_before_db_dir_was_set(self):
        host = self.make_host()
        self.succeed("make", NAME)
        shutil.rmtree(host.data / "blockstore.db")
        host.db_dir = host.second / "databases"
        host.write_files("new")
        self.refuse("db_dir is .* now.*--settings.*--force", "restore", NAME)
        self.succeed("restore", NAME, "--force")
        self.succeed("restore", NAME, "--settings")
        self.assert_data("old")

    def test_a_plain_copy_that_lacks_a_database(self):
        for layout, pattern in (
            ({"database": "link"}, "only a link to application.db"),
            ({"db_dir": "outside"}, "lacks the databases in db_dir"),
        ):
            with self.subTest(layout):
                host = self.make_host(**layout)
                shutil.copytree(host.data, host.home / NAME, symlinks=True)
                host.write_files("new")
                self.refuse(f"{pattern}.*--force", "restore", NAME)
                self.succeed("restore", NAME, "--force")

    def test_a_backup_of_a_data_folder_that_does_not_exist_here(self):
        """In a shared folder it can be a different container's. In the home it is from before a
        move."""
        host = self.make_host(has_neighbour=True)
        self.succeed("make", NAME)
        (host.backup_dir / NAME / ".stagger").write_text("genesis\n/container/data")
        host.write_files("new")
        self.assertIn(
            "were made for a data folder that does not exist here",
            self.succeed("restore", "latest"),
        )
        self.assert_data("old")
        host.write_files("new")
        self.succeed("make", "data-backup-2020-01-01T000000Z")
        self.assertIn(f"{NAME} is skipped", self.succeed("restore", "latest"))
        self.assert_data("new")
        host.leave_room(host.root / "main", 4 * MIB)
        self.succeed("restore", NAME)
        self.assert_data("old")
        self.assertTrue((host.backup_dir / NAME).exists())
        host.backup_dir = None
        (host.root / "main" / "backups" / NAME).rename(host.home / NAME)
        self.succeed("restore", "latest")

    def test_after_a_move_an_old_plain_copy_is_not_the_latest(self):
        host = self.make_host(has_neighbour=True)
        self.succeed("make", NAME)
        (host.backup_dir / NAME / ".stagger").write_text("genesis\n/before/the/move/data")
        (host.backup_dir / "data-backup-2020-1-1" / "state.db").mkdir(parents=True)
        os.utime(host.backup_dir / "data-backup-2020-1-1", (0, 0))
        host.write_files("new")
        self.assertIn(f"{NAME} is restored", self.succeed("restore", "latest"))
        self.assert_data("old")

    def test_after_a_move_a_full_disk_needs_force(self):
        host = self.make_host(has_neighbour=True)
        self.succeed("make", NAME)
        (host.backup_dir / NAME / ".stagger").write_text("genesis\n/before/the/move/data")
        host.write_files("new")
        host.leave_room(host.root / "main", MIB // 2)
        self.refuse("no room for a copy.*--force", "restore", NAME)
        self.succeed("restore", NAME, "--force")
        self.assert_data("old")

    def test_a_new_genesis_only_gets_a_warning(self):
        """A script that returns from a fork by hand can restore the data first, and then the
        genesis."""
        host = self.make_host()
        put_file(host.home / "config" / "genesis.json", '{"chain_id": "test-1"}')
        self.succeed("make", NAME)
        host.write_files("new")
        put_file(host.home / "config" / "genesis.json", '{"chain_id": "test-2"}')
        self.assertIn("was made with a different genesis", self.succeed("restore", NAME))
        self.assert_data("old")

    def upgrade_after_backup(self, **entry):
        """Returns a host whose history has this upgrade, and whose backup is of height 100."""
        host = self.make_host()
        put_file(host.home / "config" / "genesis.json", '{"chain_id": "test-1"}')
        host.install_v2()
        host.write_files("new")
        history = host.root / "agent" / "upgrades.json"
        entry |= {"name": "v2", "chain_id": "test-1", "verdict": "pass", "replaces": "genesis"}
        history.touch(0o600)
        history.write_text(json.dumps({"version": 1, "upgrades": [entry]}))
        host.environment["STAGGER_AGENT_DIR"] = str(history.parent)
        return host

    def test_a_final_fork_is_crossed_only_by_force(self):
        host = self.upgrade_after_backup(kind="fork", height=150)
        put_file(host.home / "config" / "genesis.json", '{"chain_id": "test-2"}')
        self.refuse("before the fork v2.*--force", "restore", "latest")
        self.succeed("restore", "latest", "--force")
        self.assert_data("old")

    def test_the_data_of_an_announced_height_keep_the_new_version(self):
        host = self.upgrade_after_backup(kind="agreed", height=100)
        self.assertIn("the installed version stays", self.succeed("restore", "latest"))
        self.assert_data("old")
        self.assertEqual((host.tree / "current").resolve().name, "v2")

    def test_earlier_data_and_a_running_sidecar_get_warnings(self):
        host = self.upgrade_after_backup(kind="agreed", height=150)
        with (host.home / "data" / "prices").open("w") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            self.assertRegex(
                self.succeed("restore", "latest"),
                "warning: .*locked .*prices.*\nwarning: .*announced height 150",
            )

    def test_a_different_node_is_left_alone(self):
        """Its backup has a link to its database, and says where its contracts are. Neither may be
        written to, nor the backup used up."""
        other = self.make_host(database="link", wasm=True)
        self.succeed("make", NAME)
        other.write_files("new")
        host = self.make_host()
        host.write_files("new")
        shutil.copytree(other.home / NAME, host.home / NAME, symlinks=True)
        self.refuse("a different node.*--force", "restore", NAME)
        host.leave_room(host.root / "main", 4 * MIB)
        self.succeed("restore", NAME, "--force")
        self.assertEqual(host.read_view().data, other.views["old"].data)
        self.assertEqual(other.read_view(), other.views["new"])
        self.assertEqual(read_folder(host.home / NAME), read_folder(other.home / NAME))

    def test_what_else_is_locked_in_db_dir_is_not_a_node(self):
        host = self.make_host(db_dir="outside")
        put_file(host.db_dir / "relayer" / "LOCK", "")
        with open(host.db_dir / "relayer" / "LOCK") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.succeed("make")

    def test_a_database_of_many_tables_on_a_full_disk(self):
        """Each table is a step of the change, whose record has to fit into the reserve and be read
        again."""
        host = self.make_host(database="link")
        database = (host.data / "application.db").resolve()
        for number in range(10, 20_000):
            (database / f"{number:06}.ldb").touch()
        self.succeed("make", NAME)
        old = sorted(os.listdir(database))
        host.write_files("new")
        host.leave_room(host.root / "main", 0)
        host.environment["RUNTIME_TOOL_EXCHANGE"] = "22"
        entries = host.read_disks()
        self.succeed("restore", NAME, prefix=self.inject("kill", 0))
        calls = (host.root / "calls").read_text().split()
        host.write_disks(entries)
        host.leave_room(host.root / "main", 0)
        host.run_backup(
            "restore",
            NAME,
            prefix=self.inject("kill", len(calls) - calls[::-1].index("renameat") - 30_000),
        )
        self.assertLess(len(os.listdir(database)), len(old))
        self.assertRegex(self.start_node(), "^changed up")
        self.assertEqual(sorted(set(os.listdir(database)) - {STORE}), sorted(set(old) - {STORE}))

    def test_contracts_and_snapshots_are_linked(self):
        host = self.make_host(wasm=True)
        for name in (
            "snapshots/9000/3/0",
            "snapshots/9000/3/1",
            "snapshots/metadata.db/000001.log",
            "state.db/1",
        ):
            put_file(host.data / name, name)
        put_file(host.home / "wasm" / "exclusive.lock", "a lock")
        self.succeed("make", NAME)
        for _ in ("by the backup", "by the restore"):
            linked = {
                str(path.relative_to(host.home))
                for folder in (host.data, host.home / "wasm")
                for path in folder.rglob("*")
                if path.is_file() and path.stat().st_nlink > 1 and STORE not in path.parts
            }
            self.assertEqual(
                linked,
                {
                    "data/snapshots/9000/3/0",
                    "data/snapshots/9000/3/1",
                    f"wasm/state/{CONTRACT}",
                    "data/application.db/000001.ldb",
                },
            )
            self.succeed("restore", NAME)


class Room(Case):
    def test_a_backup_that_cannot_be_copied_costs_no_data(self):
        """The disk has room, so removing the present data would not help."""
        host = self.fail_upgrade(backups_elsewhere=True)
        (host.backup_dir / self.backup / "huge").write_bytes(bytes(MIB))
        said = self.roll_back(prefix=["sh", "-c", 'trap "" XFSZ; ulimit -f 1000; exec "$@"', "sh"])
        self.assertRegex(said, "^ended restore failed .*huge: cannot be copied")
        self.assertEqual(host.read_view(), host.views["new"])

    def test_a_copy_that_was_killed_needs_no_room_twice(self):
        host = self.make_host(backups_elsewhere=True)
        for name in "ab":
            put_file(host.data / "gone.db" / name, os.urandom(4 * MIB))
        host.install_v2()
        shutil.rmtree(host.data / "gone.db")
        host.write_files("new", filler=3 * MIB)
        self.kill_until(
            lambda: len(list(host.data.glob("gone.db/*"))) == 2,
            lambda prefix: self.roll_back(prefix=prefix),
            lambda: host.leave_room(host.root / "main", 0),
        )
        self.assertRegex(self.start_node(), "^changed up")
        self.assertEqual(
            [path.stat().st_size for path in host.data.glob("gone.db/*")], [4 * MIB] * 2
        )

    def test_a_version_is_not_linked_to_its_copy_while_there_is_room(self):
        """The next patch in place would change both."""
        host = self.fail_upgrade()
        host.leave_room(host.root / "main", 4 * MIB)
        self.assertRegex(self.roll_back(), "^ended restore ok")
        self.assertEqual((host.tree / "genesis" / "library.so").stat().st_nlink, 1)

    def test_a_full_disk_keeps_the_backup_of_a_version_that_has_just_started(self):
        host = self.fail_upgrade()
        (host.home / "stagger.pid").write_text(" ")
        host.leave_room(host.root / "main", 16384)
        with host.start_agent() as agent:
            self.assertRegex(agent.step("start"), "^ended start ok")
        host.end_node()
        self.assertRegex(self.roll_back(), "^ended restore ok")
        self.assertEqual(host.read_view(), host.views["old"])

    def test_a_full_disk_keeps_the_backup_of_an_upgrade_that_has_not_succeeded(self):
        host = self.fail_upgrade()
        (host.home / "stagger.pid").write_text(" ")
        host.leave_room(host.root / "main", 0)
        with host.start_agent() as agent:
            agent.say("trial no\nunproven yes")
            self.assertIn("the latest backup stays", agent.ask("supervise", "note"))
        self.assertTrue((host.home / self.backup).exists())

    def test_an_agent_reserves_room_for_backups_that_it_has_not_made(self):
        host = self.make_host(data="link")
        shutil.copytree(host.data, host.data.resolve().parent / "data-backup-2026-1-1")
        with host.start_agent() as agent:
            agent.start_node()
            wait_for((host.home / ".stagger-reserve").exists, "room is reserved")
        host.end_node()
        host.write_files("new")
        for disk in (host.root / "main", host.second):
            host.leave_room(disk, 0)
        self.succeed("restore", "latest")
        self.assert_data("old")

    def test_the_settings_return_although_the_agent_had_no_room_for_them(self):
        """Those of the version on trial are not kept in their place when a further one is
        installed."""
        host = self.fail_upgrade()
        shutil.rmtree(host.root / "agent" / "previous-settings")
        shutil.copytree(host.tree / "upgrades" / "v2", host.tree / "upgrades" / "v3")
        with host.start_agent() as agent:
            agent.ask("instead v3", "aimed")
            self.assertRegex(agent.step("reinit"), "^ended reinit ok current is v3")
        self.assertRegex(self.roll_back(), "^ended restore ok")
        self.assertEqual(host.read_view(), host.views["old"])

    def test_a_return_after_a_halt_fails_until_its_settings_are_back(self):
        """The agent repeats only a step that has failed."""
        host = self.make_host()
        with host.start_agent() as agent:
            self.assertIn(" ok ", agent.ask("upgrade reinit v2", "ended"))
            settings = host.home / "config" / "app.toml"
            before = settings.read_text()
            settings.write_text(f"converted = true\n{before}")
            with (host.home / "stagger.pid").open() as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertIn("cannot return", agent.ask("return reinit genesis", "ended"))
            self.assertIn(" ok ", agent.ask("return reinit genesis", "ended"))
        self.assertEqual(settings.read_text(), before)

    def test_a_rollback_returns_the_signer_that_a_version_has_emptied(self):
        for line, present, wanted in (
            ("priv_validator_laddr", "", "old:1"),
            ("priv_validator_laddr", "new:1", "new:1"),
            ("[priv-validator]\nladdr", "", "old:1"),
        ):
            with self.subTest(line, present=present):
                host = self.make_host()
                (host.config / "config.toml").write_text(f'{line} = "old:1"\n')
                host.install_v2()
                (host.config / "config.toml").write_text(f'{line} = "{present}"\n')
                said = self.roll_back()
                self.assertRegex(said, "^ended restore ok")
                self.assertEqual("needs its remote signer again" in said, not present, said)
                self.assertEqual(
                    (host.config / "config.toml").read_text(), f'{line} = "{wanted}"\n'
                )

    def test_a_home_that_is_only_read_keeps_no_version_from_returning(self):
        host = self.make_host()
        words = [
            "--runtime=command",
            *(f"--command-{step}=true" for step in ("stop", "start", "reinit", "restore")),
        ]
        host.leave_room(host.root / "main", MIB, MS_RDONLY_REMOUNT)
        with host.start_agent(keeps=0, words=words) as agent:
            agent.ask("aim v2", "aimed")
            for step in ("stop", "reinit", "start", "restore"):
                self.assertRegex(agent.step(step), f"^ended {step} ok")


class VersionCopy(Case):
    def link_binary(self):
        """Moves the first version's binary out of the tree, has the agent copy that version, and
        returns the link and its target."""
        host = self.make_host()
        link, target = host.tree / "genesis" / "bin" / "noded", host.home / "noded"
        link.rename(target)
        link.symlink_to("../../../noded")
        host.run_until_version_is_copied()
        return link, target

    def test_a_binary_that_was_replaced_behind_a_link_returns(self):
        for version in ("", "v2"):
            with self.subTest(version):
                link, target = self.link_binary()
                good = target.read_text()
                target.write_text("#!/bin/sh\nexec sleep 601\n")
                with self.host.start_agent() as agent:
                    agent.ask(f"aim {version}", "aimed")
                    self.assertIn("the data before it are in", agent.step("reinit"))
                self.assertRegex(self.roll_back(), "^ended restore ok")
                self.assertEqual(
                    (link.is_symlink(), link.read_text(), os.listdir(link.parent)),
                    (False, good, ["noded"]),
                )
                self.assertIn("601", target.read_text())

    def test_a_link_to_an_unchanged_binary_stays(self):
        link, _ = self.link_binary()
        with self.host.start_agent() as agent:
            self.assertNotIn("the data before it", agent.step("reinit"))
        self.host.install_v2()
        self.host.write_files("new")
        self.assertRegex(
            self.roll_back(), "^ended restore ok .*the files of genesis are as they were"
        )
        self.assertEqual(
            (os.readlink(link), os.listdir(link.parent)), ("../../../noded", ["noded"])
        )

    def test_a_patch_replaces_the_copy_only_when_the_node_is_in_sync(self):
        """The node's start is dated back. Every file would be newer than that, so the patch removes
        them all."""
        for is_in_sync in (False, True):
            with self.subTest(is_in_sync):
                host = self.make_host()
                host.run_until_version_is_copied()
                saved, lock = (
                    host.tree / STORE / "running" / "folder" / "library.so",
                    host.home / "stagger.pid",
                )
                with host.start_agent() as agent:
                    agent.start_node()
                    wait_for(
                        lambda lock=lock: (
                            Path(f"/proc/{lock.read_text().split()[1]}/comm").read_text()
                            == "sleep\n"
                        ),
                        "the script has run",
                    )
                    for name in ("library.so", "bin/noded"):
                        (host.tree / "genesis" / name).unlink()
                    os.utime(lock, (time.time() - 120,) * 2)
                    wait_for((host.home / ".stagger-reserve").exists, "room is reserved")
                    agent.ask("state", "state")
                    (host.home / ".stagger-reserve").unlink()
                    agent.say(f"synced {'yes' if is_in_sync else 'no'}\ntrial no\nsupervise")
                    wait_for((host.home / ".stagger-reserve").exists, "the upkeep has begun")
                    if is_in_sync:  # an agent that exits gives up the new copy
                        wait_for(lambda saved=saved: not saved.exists(), "the copy is replaced")
                host.end_node()
                self.assertEqual(saved.exists(), not is_in_sync)


class Interrupted(Case):
    def kill_in_the_middle(self, prepare=lambda: None):
        """Leaves data that have lost the entries of v2, and have some of the backup's."""
        host = self.host
        self.kill_until(
            lambda: (
                0
                < len(set(host.read_view().data.values()) & set(host.views["old"].data.values()))
                < len(host.views["old"].data)
            ),
            lambda prefix: host.run_backup("restore", self.backup, prefix=prefix),
            prepare,
        )

    def write_as_a_node(self):
        record = (self.host.home / ".stagger-restore").stat().st_mtime
        wait_for(lambda: time.time() > record + 0.05, "files get a later time")
        put_file(
            self.host.data / "application.db" / "000007.log", "of a node that systemd has started"
        )

    def test_a_mixture_that_a_node_has_used_waits_for_a_person(self):
        host = self.fail_upgrade(data="mount")
        self.kill_in_the_middle()
        self.write_as_a_node()
        self.assertRegex(
            self.start_node(), "it is not started: a restore was interrupted .* mixture"
        )
        self.refuse("No such file", "restore", "data-backup-mistyped")
        self.succeed("restore", "latest")
        self.assertRegex(self.start_node(), "^changed up")
        self.assertEqual(
            host.read_view()._replace(settings={}), host.views["old"]._replace(settings={})
        )
        self.succeed("tidy")
        self.assertEqual(list(host.home.rglob("*.part")), [])

    def test_what_is_left_of_a_backup_stays_when_the_restore_is_abandoned(self):
        host = self.fail_upgrade(data="mount")
        self.kill_in_the_middle(lambda: host.leave_room(host.data, MIB))
        self.write_as_a_node()
        self.refuse("mixture", "restore", self.backup)
        self.assertIn("is given up", self.succeed("abandon"))
        self.assertNotIn(self.backup, self.succeed("list"))
        self.succeed("tidy")
        everywhere = {(entry.size, entry.content) for entry in host.read_disks().values()}
        self.assertLessEqual(
            {*host.views["old"].data.values(), *host.views["new"].data.values()}, everywhere
        )
        self.assertRegex(self.start_node(), "^changed up")

    def test_a_second_try_without_room_does_not_give_the_backup_up(self):
        host = self.fail_upgrade(data="mount")
        self.kill_in_the_middle(lambda: host.leave_room(host.data, MIB))
        # three calls open the two locks, and give one away
        self.refuse("No space left", "restore", self.backup, prefix=self.inject("refuse", 4))
        self.assertIn("is restored", self.succeed("restore", self.backup))
        self.assert_data("old")

    def test_files_from_the_future_are_not_taken_for_a_node_at_work(self):
        host = self.fail_upgrade(data="mount")
        for path in host.data.rglob("*"):
            if path.is_file() and STORE not in path.parts:
                os.utime(path, (time.time() + 3600,) * 2)
        self.kill_until(
            lambda: host.read_view().data not in (host.views["old"].data, host.views["new"].data),
            lambda prefix: host.run_backup("restore", self.backup, prefix=prefix),
        )
        self.assertRegex(self.start_node(), "^changed up")
        self.assert_data("old")

    def test_a_restore_at_work_cannot_be_abandoned(self):
        self.fail_upgrade()
        with self.halted(30, "restore", "latest"):
            self.refuse("another backup is being made or restored", "abandon")
        self.assert_data("old")

    def test_tidy_leaves_alone_what_is_being_made_or_restored(self):
        host = self.make_host()
        self.succeed("make", NAME)
        with self.halted(25, "make"):
            self.assertEqual(len(list(host.home.glob("*.part"))), 1)
            self.succeed("tidy")
        host.write_files("new")
        folder = os.open(host.home / NAME, os.O_RDONLY)
        self.addCleanup(os.close, folder)
        fcntl.flock(folder, fcntl.LOCK_EX)  # as tidy does
        self.refuse("is being removed", "restore", NAME)
        fcntl.flock(folder, fcntl.LOCK_SH)  # as a restore does
        self.succeed("tidy", keeps=1)
        self.succeed("restore", NAME)
        self.assert_data("old")


class EarlierRelease(Case):
    """Its backups have a mark and the parts outside of the data, but no facts, settings or
    version."""

    def make_old_backup(self, **layout):
        host = self.make_host(**layout)
        backup = (
            host.data / STORE if host.layout.data == "mount" else host.data.resolve().parent
        ) / NAME
        shutil.copytree(
            host.data, backup, symlinks=True, ignore=shutil.ignore_patterns(STATE, STORE)
        )
        (backup / ".stagger").write_text(f"genesis\n{host.data.resolve()}")
        for name, path in PARTS.items():
            place = (host.home / path).resolve()
            if (
                place.exists()
                and not place.is_relative_to(host.data.resolve())
                and (name != "db_dir" or host.layout.db_dir != "data")
            ):
                shutil.copytree(place, backup / ".stagger-outside" / name)
        (host.tree / "current").unlink()
        (host.tree / "current").symlink_to("upgrades/v2")
        host.write_files("new", patches=False)
        return backup

    def test_its_backups_are_restored_whole(self):
        everything = {"database": "link", "db_dir": "outside", "wal": "link", "wasm": True}
        for layout in (
            {},
            {"data": "link"},
            {"data": "mount"},
            {"database": "link"},
            {"db_dir": "outside"},
            {"wasm": True},
            everything,
        ):
            for by_hand in (True, False):
                with self.subTest(layout=layout, by_hand=by_hand):
                    self.make_old_backup(**layout)
                    self.assertEqual(self.succeed("list").split()[0], NAME)
                    (self.host.root / "agent" / "kept").write_text(f"process v2 genesis {NAME}")
                    self.assertRegex(
                        self.succeed("restore", "latest") if by_hand else self.roll_back(),
                        f"{NAME} is (restored|back)",
                    )
                    self.assertEqual(
                        self.host.read_view(),
                        self.host.views["old"]._replace(settings=self.host.views["new"].settings),
                    )

    def test_parts_return_that_the_node_has_lost(self):
        self.make_old_backup(database="link", wasm=True)
        (self.host.data / "application.db").unlink()
        shutil.rmtree(self.host.home / "wasm")
        self.succeed("restore", NAME)
        self.assert_data("old")

    def begin_old_restore(self, ending):
        """One entry of the data has moved out, or all have and one has moved in. The contracts have
        not begun to move."""
        backup = self.make_old_backup(data="mount", wasm=True)
        host, store = self.host, self.host.data / STORE
        shutil.copytree(
            backup, store / (REPLACED + ending), ignore=shutil.ignore_patterns(".stagger*")
        )
        shutil.copytree(
            backup / ".stagger-outside" / "wasm", host.home / "wasm" / STORE / f"{REPLACED}-0.part"
        )
        (store / REPLACED).mkdir()
        for name in (
            ["application.db"] if ending == ".out" else set(os.listdir(host.data)) - {STATE, STORE}
        ):
            (host.data / name).rename(store / REPLACED / name)
        if ending == ".in":
            (store / f"{REPLACED}.in" / "cs.wal").rename(host.data / "cs.wal")
        return store

    def test_its_interrupted_restore_is_finished(self):
        for ending in (".out", ".in"):
            with self.subTest(ending):
                store = self.begin_old_restore(ending)
                signer = self.host.read_signer()
                self.assertRegex(self.start_node(), "^changed up")
                self.assert_data("old")
                self.assertEqual(self.host.read_signer(), signer)
                self.assertEqual(
                    sorted(path.name for path in store.glob("data-*")), [NAME, REPLACED]
                )
                self.assertEqual((store / REPLACED / "new.json").read_text(), "new new.json")

    def test_but_not_over_data_that_a_node_has_used_since(self):
        store = self.begin_old_restore(".out")
        wait_for(
            lambda: time.time() > (store / f"{REPLACED}.out").stat().st_ctime + 0.05,
            "files get a later time",
        )
        self.host.write_files("new")
        self.start_node()
        self.assert_data("new")


class Health(Case):
    def make_by_turn(self, health):
        """Returns the name of a backup, before which the node had this height and health."""
        with self.host.start_agent(keeps=9) as agent:
            agent.say(f"health {health}")
            agent.ask(
                f"aim {'v2' if self.host.read_view().current == 'genesis' else 'genesis'}", "aimed"
            )
            return agent.step("reinit").rpartition(" ")[2]

    def make_by_turns(self, *healths):
        """Each gets the name of a day, since they are made within a second."""
        for day, health in enumerate(healths, 1):
            (self.host.home / self.make_by_turn(health)).rename(
                self.host.home / f"data-backup-2026-01-0{day}T000000Z"
            )

    def list_days(self):
        return "".join(sorted(path.name[21] for path in self.host.home.glob("data-backup-*")))

    def test_a_stuck_node_does_not_push_out_the_last_good_backup(self):
        for good in ("90 signing", "90 in sync", "90"):
            with self.subTest(good):
                self.make_host()
                self.make_by_turns("80 signing", good, "99 stuck", "99 stuck", "99 stuck")
                self.succeed("tidy")
                self.assertEqual(self.list_days(), "1245" if good == "90" else "245")
                self.assertRegex(
                    self.succeed("restore", "latest"),
                    r"(?s)05T000000Z is skipped.*\bdata-backup-2026-01-02T000000Z is restored",
                )

    def test_a_full_disk_takes_the_good_one_last(self):
        host = self.make_host()
        self.make_by_turns("90", "99 stuck")
        (host.home / "stagger.pid").write_text(" ")
        host.leave_room(host.root / "main", 0)
        with host.start_agent() as agent:
            agent.say("trial no")
            self.assertIn("the disk is full", agent.ask("supervise", "note"))
        self.assertEqual(self.list_days(), "1")

    def test_the_list_shows_version_height_and_health(self):
        host = self.make_host()
        self.make_by_turns("90 signing", "99 stuck")
        self.succeed("make", "data-backup-2026-01-03T000000Z")
        put_file(host.home / "data-backup-2025-1-1" / "of cosmovisor", "")
        names = ["data-backup-2025-1-1", *(f"data-backup-2026-01-0{day}T000000Z" for day in "123")]
        facts = [
            "",
            "  version genesis  height 90  node signing",
            "  version v2  height 99  node stuck",
            "  version genesis  height 100",
        ]
        words = [os.environ["STAGGER"], "backup", "list", *host.list_flags(2)]

        piped = subprocess.run(words, capture_output=True, text=True, check=True)
        self.assertEqual((piped.stdout.splitlines(), piped.stderr.splitlines()), (names, facts[1:]))

        ours, theirs = pty.openpty()
        subprocess.run(words, stdout=theirs, check=True)
        shown = b""
        while shown.count(b"\n") < len(names):
            shown += os.read(ours, 4096)
        for end in (ours, theirs):
            os.close(end)
        self.assertEqual(
            shown.decode().splitlines(), [name + fact for name, fact in zip(names, facts)]
        )

        listed = json.loads(
            subprocess.run([*words, "--json"], capture_output=True, check=True).stdout
        )["backups"]
        self.assertEqual(
            [[one[key] for key in ("name", "version", "height", "node")] for one in listed],
            [
                [names[0], None, None, None],
                [names[1], "genesis", 90, "signing"],
                [names[2], "v2", 99, "stuck"],
                [names[3], "genesis", 100, None],
            ],
        )


class Wal(Case):
    def put_wal_back(self):
        """Restores the backup, runs the command that it prints, and returns that command."""
        said = self.succeed("restore", "latest")
        (command,) = re.findall(r"unless the validators have agreed to reset.*\n(.*)", said)
        self.assertEqual(said.count("env -C"), 1, said)
        subprocess.run(["sh", "-c", command], check=True)
        self.assertEqual((self.host.data / "cs.wal/wal").read_text(), "new wal")
        return command

    def test_the_command_names_the_wal_that_was_in_use_at_the_last_vote(self):
        for layout in ({}, {"wal": "link"}):
            with self.subTest(layout):
                host = self.fail_upgrade(**layout)
                wal, now = host.data / "cs.wal/wal", time.time()
                host.sign(200, at_round=9)
                os.utime(host.home / host.state_name, (now + 20, now + 20))
                for text, seconds in (("earlier votes", 10), ("new wal", 20), ("it hangs", 30)):
                    wal.write_text(text)
                    os.utime(wal, (now + seconds, now + seconds))
                    self.succeed("restore", "latest")
                self.put_wal_back()

    def test_no_command_offers_the_wal_of_the_backup(self):
        host = self.fail_upgrade()
        (host.config / "config.toml").write_text('priv_validator_laddr = "tcp://127.0.0.1:26659"\n')
        self.assertIn("env -C", self.succeed("restore", "latest"))
        self.assertIn("if there is no such command, run none", self.succeed("restore", "latest"))
        self.put_wal_back()

    def test_a_remote_signer_gets_a_command_for_each_wal_that_can_have_its_votes(self):
        host = self.fail_upgrade()
        (host.config / "config.toml").write_text('priv_validator_laddr = "tcp://127.0.0.1:26659"\n')
        wal = host.data / "cs.wal/wal"
        self.assertNotIn("run only", self.succeed("restore", "latest"))
        wal.write_text("it hangs")
        said = self.succeed("restore", "latest")
        self.assertIn("run only the command with the time of the first restore", said)
        offered = []
        for command in re.findall(r"env -C .*", said):
            subprocess.run(["sh", "-c", command], check=True)
            offered.append(wal.read_text())
        self.assertCountEqual(offered, ["new wal", "it hangs"])

    def test_it_can_be_put_back_into_a_backup_that_has_none(self):
        host = self.fail_upgrade()
        shutil.rmtree(host.home / self.backup / "cs.wal")
        host.sign(200, at_round=2)
        self.put_wal_back()

    def test_it_can_be_put_back_with_a_remote_signer(self):
        host = self.fail_upgrade()
        (host.config / "config.toml").write_text('priv_validator_laddr = "tcp://127.0.0.1:26659"\n')
        self.put_wal_back()

    def test_a_later_round_gets_a_warning_that_says_where_the_wal_goes(self):
        for layout in (
            {},
            {"data": "link"},
            {"data": "mount"},
            {"wal": "link"},
            {"wal": "mount"},
            {"state": "renamed"},
        ):
            with self.subTest(layout):
                host = self.fail_upgrade(**layout)
                host.sign(200, at_round=2)
                first, second, *rest = self.succeed("restore", "latest").splitlines()
                self.assertRegex(
                    first,
                    "^warning: .*probably halted.*replaces the WAL.*cannot sign earlier rounds",
                )
                folders = glob.glob(second.removeprefix("warning: the replaced WAL will be in "))
                self.assertEqual(
                    [Path(folder, "wal").read_text() for folder in folders], ["new wal"], second
                )
                self.assertIn("is restored", "".join(rest))
                self.assert_data("old")

    def test_the_printed_command_puts_it_back_and_leaves_the_backup_whole(self):
        for layout in ({}, {"data": "link"}, {"data": "mount"}, {"wal": "link"}, {"wal": "mount"}):
            with self.subTest(layout):
                host = self.make_host(**layout)
                put_file(host.data / "cs.wal/wal.000", "older")
                host.write_files("old")
                host.install_v2()
                host.write_files("new")
                put_file(host.data / "cs.wal/wal.001", "newer")
                host.sign(200, at_round=2)
                self.put_wal_back()
                self.assertEqual(
                    {one.name: one.read_text() for one in host.data.glob("cs.wal/wal*")},
                    {"wal": "new wal", "wal.000": "older", "wal.001": "newer"},
                )
                self.succeed("restore", "latest")
                self.assert_data("old")

    def test_it_comes_before_anything_is_copied(self):
        host = self.fail_upgrade()
        host.sign(200, at_round=1)
        self.kill_until(
            (host.home / ".stagger-restore").exists,
            lambda prefix: setattr(
                self, "said", host.run_backup("restore", "latest", prefix=prefix)[1]
            ),
        )
        self.assertIn("the replaced WAL will be in", self.said)

    def test_no_warning_in_round_0_or_with_a_remote_signer(self):
        host = self.fail_upgrade()
        self.assertNotIn("WAL", self.succeed("restore", "latest"))
        host.sign(200, at_round=2)
        (host.config / "config.toml").write_text('priv_validator_laddr = "tcp://127.0.0.1:26659"\n')
        self.assertNotIn("warning", self.succeed("restore", "latest"))

    def test_standard_output_has_only_the_result(self):
        without_errors = ("sh", "-c", 'exec "$@" 2>/dev/null', "sh")
        for signer in ("", "tcp://127.0.0.1:26659"):
            with self.subTest(signer):
                host = self.fail_upgrade()
                host.sign(200, at_round=2)
                (host.config / "config.toml").write_text(f'priv_validator_laddr = "{signer}"\n')
                said = self.succeed("restore", "latest", prefix=without_errors)
                self.assertIn("is restored", said)
                self.assertNotRegex(said, "WAL|env -C")


SAVED = {
    "config.toml": (
        'priv_validator_laddr = ""\nmoniker = "old"\n'
        'priv_validator_key_file = "config/old_key.json"\n'
        'priv_validator_state_file = "old/state.json"\n\n[mempool]\ncache_size = 1\nsize = 5000\n\n'
        "[p2p]\nsize = 7\n"
    ),
    "app.toml": 'halt-height = 0\npruning = "old"\n',
}
PRESENT = {
    "config.toml": (
        'priv_validator_laddr = "tcp://127.0.0.1:26659"\nmoniker = "new"\n'
        'priv_validator_key_file = "config/new#key.json"\n'
        'priv_validator_state_file = "new/state.json"\n\n[p2p]\nsize = 8\n\n[mempool]\n'
        "cache_size = 2\nsize = 0\n"
    ),
    "app.toml": 'halt-height = 4711\npruning = "new"\n',
}
STYLES = {
    "plain": lambda text: text,
    "crlf": lambda text: text.replace("\n", "\r\n"),
    "bom": lambda text: codecs.BOM_UTF8.decode() + text,
    "bom and crlf": lambda text: codecs.BOM_UTF8.decode() + text.replace("\n", "\r\n"),
    "comments": lambda text: (
        '# see [mempool]\n# halt-height = 1\n#priv_validator_laddr = "x"\n'
        + re.sub(r"(?m)(.)$", r"\1  # size = 3", text)
    ),
    "blanks": lambda text: (
        re.sub(r"(?m)^(?=.)", "\t", text).replace(" = ", "=").replace("[", "[ ").replace("]", " ]")
    ),
    "quotes": lambda text: re.sub(r"(?m)^([\w-]+) =", r'"\1" =', text.replace('"', "'")),
    "no last line break": lambda text: text.rstrip("\n"),
}


class Settings(Case):
    def restore_settings(self, saved, present):
        """Returns the settings after a restore, as a reader of TOML sees them."""
        host = self.host
        for files, words in ((saved, ["make", NAME]), (present, ["restore", NAME, "--settings"])):
            for path in host.config.glob("*.toml"):
                path.unlink()
            for name, text in files.items():
                (host.config / name).write_bytes(text.encode())
            self.succeed(*words)
        shutil.rmtree(host.home / NAME)
        return host.read_settings()

    def assert_present_lines_stay(self, saved, present):
        """Asserts that a restore keeps the present signer settings, mempool size and halt
        height."""
        wanted, now = (
            {name: tomllib.loads(text.lstrip("\ufeff")) for name, text in files.items()}
            for files in (saved, PRESENT)
        )
        wanted["config.toml"] |= {
            key: value
            for key, value in now["config.toml"].items()
            if key.startswith("priv_validator")
        }
        wanted["config.toml"].setdefault("mempool", {})["size"] = 0
        wanted["app.toml"]["halt-height"] = 4711
        self.assertEqual(self.restore_settings(saved, present), wanted)

    def test_lines_stay_however_the_files_are_saved(self):
        self.make_host()
        lacking = {
            name: re.sub(r"(?m)^(priv_validator|halt-height|size = 5000).*\n", "", text)
            for name, text in SAVED.items()
        }
        for name, style in STYLES.items():

            def write(files, style=style):
                return {name: style(text) for name, text in files.items()}

            for saved, present in (
                (write(SAVED), PRESENT),
                (SAVED, write(PRESENT)),
                (write(lacking), write(PRESENT)),
            ):
                with self.subTest(name, saved=saved, present=present):
                    self.assert_present_lines_stay(saved, present)
            if "crlf" in name:
                self.assertNotRegex((self.host.config / "config.toml").read_bytes(), b"[^\r]\n")

    def test_a_table_that_one_file_lacks_or_writes_with_dots(self):
        self.make_host()
        without = {**SAVED, "config.toml": SAVED["config.toml"].partition("[mempool]")[0]}
        dotted = {
            **PRESENT,
            "config.toml": PRESENT["config.toml"].partition("[p2p]")[0] + "mempool.size = 0\n",
        }
        self.assert_present_lines_stay(without, PRESENT)
        self.assert_present_lines_stay(SAVED, dotted)

    def test_a_remote_signer_stays_even_if_the_backup_has_no_config(self):
        self.make_host()
        self.assertEqual(
            self.restore_settings({}, PRESENT)["config.toml"]["priv_validator_laddr"],
            "tcp://127.0.0.1:26659",
        )

    def test_a_file_that_is_not_read_is_not_replaced(self):
        self.make_host()
        huge = {"app.toml": PRESENT["app.toml"] + ("#" * 1023 + "\n") * 5000}
        self.assertEqual(self.restore_settings(SAVED, huge)["app.toml"]["halt-height"], 4711)

    def test_the_signer_as_sei_writes_it(self):
        self.make_host()
        saved, present = (
            {"config.toml": f'[rpc]\nladdr = "{age}"\n[priv-validator]\nladdr = "{age}"\n'}
            for age in ("old", "new")
        )
        self.assertEqual(
            self.restore_settings(saved, present)["config.toml"],
            {"rpc": {"laddr": "old"}, "priv-validator": {"laddr": "new"}},
        )

    def test_lines_that_the_present_files_lack(self):
        """A version can have dropped them, or the operator has gone back to the usual files. The
        higher signing state tells which."""
        host = self.make_host()
        saved = {
            "config.toml": (
                'priv_validator_laddr = "tcp://a:1"\npriv_validator_key_file = "gone.json"\n'
                'priv_validator_state_file = "last.json"\n'
            ),
            "app.toml": "halt-height = 50\n",
        }
        for height, returns in ((99, {}), (101, {"priv_validator_state_file": "last.json"})):
            put_file(
                host.home / "last.json", json.dumps({"height": str(height), "round": 0, "step": 3})
            )
            self.assertEqual(
                self.restore_settings(saved, {"config.toml": "", "app.toml": ""}),
                {"config.toml": {"priv_validator_laddr": "tcp://a:1", **returns}, "app.toml": {}},
            )


pytestmark = pytest.mark.own_process


def setUpModule():
    enter_mount_namespace()
    if (
        subprocess.run([INJECTOR, "kill", "0", os.devnull, "/bin/true"], check=False).returncode
        == SKIP
    ):
        sys.exit(SKIP)
