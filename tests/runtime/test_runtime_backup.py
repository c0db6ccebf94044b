"""Backups of a node's data, which turns of the driver "process" make, and `stagger backup`.

    RUNTIME_TOOL=/path/of/runtime_tool python3 -m tests.runtime.test_runtime_backup [TEST...]
"""
import errno
import fcntl
import os
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from unittest import mock

from tests.support.runtime_case import TOOL, VARIABLES, Home, wait_for

AT_ONCE = 8
STATE = "priv_validator_state.json"
OUTSIDE = ".stagger-outside"
LINKED = {"application.db/000001.ldb", "application.db/000003.ldb", "blockstore.db/000002.sst", "cs.wal/wal.000"}
COPIED = {"application.db/000004.log", "application.db/000005.ldb", "application.db/CURRENT", "application.db/LOCK",
          "blockstore.db/000003.log", "cs.wal/wal", "upgrade-info.json", "empty", "holes"}


FEW = {"application.db/000003.ldb", "application.db/000004.log", "application.db/CURRENT", "cs.wal/wal", "upgrade-info.json",
       "holes"}  # one of each kind


def fill(data, names=LINKED | COPIED):
    """As nodes leave it: tables below and above the newest log, a log of consensus, and a file that is nearly all hole."""
    for name in sorted(names):
        path = data / name
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(b"" if name == "empty" else f"this is {name}\n".encode() * 700)
    with open(data / "holes", "r+b") as file:
        file.truncate(64 << 20)
    (data / "application.db" / "CURRENT").chmod(0o640)
    (data / "cs.wal").chmod(0o750)
    (data / STATE).write_text('{"height":"7"}', encoding="ascii")


def beginning(path):
    with open(path, "rb") as file:
        return file.read(1 << 16)


def content(folder, but=(STATE, ".stagger", "stagger.pid")):
    """{name: (mode, None for a folder or (size, bytes))}; of holes the beginning is enough. What a backup has besides the data is left out."""
    found = {}
    for path in folder.rglob("*"):
        if path.name not in but and path.relative_to(folder).parts[0] != OUTSIDE:
            about = path.lstat()
            found[str(path.relative_to(folder))] = (stat.S_IMODE(about.st_mode),
                                                    None if path.is_dir() else (about.st_size, beginning(path)))
    return found


def backups(home):
    return sorted(p.name for p in home.home.glob("data-backup-*"))


class Stay:
    """A home whose node is not started, and the command on it."""

    def __init__(self, *versions, names=LINKED | COPIED):
        self.place = Home(*versions)
        self.home, self.data = self.place.home, self.place.home / "data"
        fill(self.data, names)

    def backup(self, *words, **environment):
        """(status, what it says)"""
        variables = {k: v for k, v in os.environ.items() if k not in VARIABLES}
        done = subprocess.run([TOOL, "backup", *words, f"--process-home={self.home}", "--process-name=noded"],
                              env={**variables, **environment}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        return done.returncode, done.stdout

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.place.__exit__()


@contextmanager
def turned(*versions):
    """A home with data and an agent that keeps two backups."""
    with Home(*versions) as home:
        fill(home.home / "data")
        yield home, home.node("--process-backups=2")


def install(tool, version):
    tool.ask(f"aim {version}", "aimed")
    assert " ok " in tool.step("stop"), tool.lines
    return tool.step("reinit")


class Turn(unittest.TestCase):
    def test_what_is_linked_and_what_is_copied(self):
        with turned("v2") as (home, tool):
            data = home.home / "data"
            before = content(data)
            said = install(tool, "v2")
            backup = home.home / said.rpartition(" ")[2]
            self.assertRegex(said, r"^ended reinit ok current is v2; the data before it are in data-backup-[-\dTZ]+$")
            self.assertEqual(content(backup), before)
            self.assertEqual(sorted(os.listdir(backup / OUTSIDE)), ["facts.json", "settings", "version"])
            self.assertFalse((backup / STATE).exists(), "an old one makes a validator sign twice")
            shared = {name for name in LINKED | COPIED if (data / name).samefile(backup / name)}
            self.assertIn(shared, (LINKED, set()), "all that is never changed, or clones of everything")
            self.assertLess((backup / "holes").stat().st_blocks * 512, 1 << 20)

    def test_the_node_goes_on_and_the_backup_stays(self):
        """What databases do: append to logs, remove tables, and write a table whose number a crash has given free."""
        with turned("v2") as (home, tool):
            data = home.home / "data"
            before = content(data)
            backup = home.home / install(tool, "v2").rpartition(" ")[2]
            for name in COPIED:
                with open(data / name, "r+b") as file:
                    file.truncate()
                    file.write(b"new")
            for name in LINKED:
                (data / name).unlink()
                (data / name).write_bytes(b"another of that name")
            self.assertEqual(content(backup), before)

    def test_two_a_day_and_the_oldest_goes(self):
        with turned("v2", "v3", "v4") as (home, tool):
            (home.home / "data-backup-2026-12-18").mkdir()  # cosmovisor's
            made = []
            for version in ("v2", "v3", "v4"):
                made.append(install(tool, version).rpartition(" ")[2])
                self.assertIn(" ok ", tool.step("start"))
            self.assertEqual(len(set(made)), 3, tool.lines)
            wait_for(lambda: backups(home) == ["data-backup-2026-12-18", *made[1:]], "the oldest of ours is gone")
            self.assertEqual([(home.home / m / ".stagger").read_text() for m in made[1:]],
                             [f"{version}\n{home.home}/data" for version in ("v2", "v3")])

    def test_nothing_new_nothing_copied(self):
        with turned("v2") as (home, tool):
            self.assertEqual(install(tool, ""), "ended reinit ok current is genesis")
            self.assertEqual(install(tool, "genesis"), "ended reinit ok current is genesis")
            self.assertEqual(backups(home), [])
            self.assertIn("; the data", install(tool, "v2"))
            self.assertIn(" ok ", tool.step("reinit"))
            self.assertEqual(install(tool, "V2"), "ended reinit ok current is v2", "as a chain may spell it")
            self.assertEqual(len(backups(home)), 1)
            shutil.rmtree(home.home / "data")
            self.assertEqual(install(tool, "genesis"), "ended reinit ok current is genesis")
            self.assertRegex(install(tool, "v9"), "^ended reinit failed .*v9")

    def test_without_a_backup_nothing_is_installed(self):
        with turned("v2") as (home, tool):
            self.assertRegex(tool.ask("check v2", "checked"), "^checked ok .*/v2/bin/noded is there")
            (home.home / "data" / "linked").symlink_to("/etc")
            self.assertRegex(tool.ask("check v2", "checked"), "^checked failed .*backup of the data .*linked: is a sym")
            self.assertIn("checked ok", tool.ask("check ", "checked"))
            self.assertIn("checked ok", tool.ask("check genesis", "checked"), "it is that: no backup is due")
            self.assertRegex(install(tool, "v2"), "^ended reinit failed .*linked: is a symbolic link")
            self.assertEqual((home.current(), backups(home)), ("current", []))
            (home.home / "data" / "linked").unlink()
            self.assertIn(" ok ", tool.step("reinit"))

    def test_restore_takes_the_data_back(self):
        """But not what was signed last."""
        with turned("v2") as (home, tool):
            data = home.home / "data"
            before = content(data, (STATE, "events", "lock"))
            install(tool, "v2")
            self.assertIn(" ok ", tool.step("start"))
            (data / "application.db" / "000003.ldb").unlink()
            (data / "upgrade-info.json").write_text("of v2")
            (data / STATE).write_text("of v2")
            said = tool.step("restore")
            self.assertRegex(said, r"^ended restore ok noded runs .*, restored: genesis; data-backup-\S+ is back, "
                                   r"and what was in its place is in data-replaced-")
            self.assertEqual(content(data, (STATE, "events", "lock")), before)
            self.assertEqual((data / STATE).read_text(), "of v2")
            self.assertEqual((home.home / said.rpartition(" ")[2] / "upgrade-info.json").read_text(), "of v2")
            self.assertRegex(tool.step("restore"), r"restored: genesis$", "once is enough")

    def test_restore_though_nothing_can_be_noted_or_tidied_up(self):
        """The journal cannot be written; an old copy belongs to root, and what a dead process has left too."""
        with turned("v2") as (home, tool):
            (home.home / "data" / "database").write_text("old")
            install(tool, "v2")
            self.assertIn(" ok ", tool.step("start"))
            (home.home / "data" / "database").write_text("new")
            tool.kill()
            for name in ("data-replaced-2026-01-01T000000Z.part", "data-backup-2026-01-01T000000Z"):
                (home.home / name).mkdir()
                (home.home / name / "busy").mkdir()
            mounts = [str(home.home / "data-replaced-2026-01-01T000000Z.part" / "busy")] if os.geteuid() == 0 else []
            mounts = [place for place in mounts if subprocess.run(["mount", "--bind", place, place], check=False, stderr=subprocess.DEVNULL).returncode == 0]
            try:
                restored = home.node("--process-backups=2", environment={"RUNTIME_TOOL_FORGETS": "1"}).step("restore")
            finally:
                for place in mounts:
                    subprocess.run(["umount", place], check=True)
            self.assertIn("ended restore ok", restored)
            self.assertEqual(((home.home / "data" / "database").read_text(), home.running()[0][1]), ("old", "genesis"))

    def test_copies_of_failed_turns_count(self):
        """What a version that was given up has left is one copy of the data more."""
        with turned("v2") as (home, tool):
            for _ in range(4):
                install(tool, "v2")
                self.assertIn(" ok ", tool.step("start"))
                restored = tool.step("restore")
                self.assertIn("data-replaced-", restored)
                second = int(time.time())  # copies are ordered by the seconds in their names
                wait_for(lambda second=second: time.time() > second + 1.05, "the next turn has a later second")
            last = restored.rpartition(" ")[2]
            copies = lambda: sorted(p.name for p in home.home.glob("data-[br]*"))  # noqa: E731
            wait_for(lambda: len(copies()) == 2, "two are left")
            self.assertIn(last, copies())

    def test_restore_without_its_backup(self):
        """The old version is better than none."""
        with turned("v2") as (home, tool):
            shutil.rmtree(home.home / install(tool, "v2").rpartition(" ")[2])
            self.assertRegex(tool.step("restore"), "restored: genesis; .*No such file")
            self.assertEqual(home.running()[0][1], "genesis")

    def test_what_was_never_installed_has_changed_nothing(self):
        """So the data stay, which may take hours to copy."""
        with turned() as (home, tool):
            self.assertRegex(install(tool, "v9"), "^ended reinit failed .*v9")
            self.assertRegex(tool.step("restore"), "restored: genesis$")
            self.assertEqual(list(home.home.glob("data-*")), [])

    def test_a_restore_that_fails_is_done_again_with_its_data(self):
        with turned("v2") as (home, tool):
            (home.home / "data" / "database").write_text("old")
            backup = home.home / install(tool, "v2").rpartition(" ")[2]
            (home.home / "data" / "database").write_text("new")
            away = {backup: home.home / "elsewhere", home.tree / "genesis": home.tree / "elsewhere",
                    home.tree / ".stagger-backups": home.tree / "copies"}
            for here, there in away.items():
                here.rename(there)
            self.assertIn("ended restore failed", tool.step("restore"))
            for here, there in away.items():
                there.rename(here)
            self.assertIn("ended restore ok", tool.step("restore"))
            self.assertEqual((home.home / "data" / "database").read_text(), "old")

    def test_a_version_that_was_removed_returns(self):
        with turned("v2") as (home, tool):
            install(tool, "v2")
            shutil.rmtree(home.tree / "genesis")
            self.assertIn("the files of genesis are as they were", tool.step("restore"))
            self.assertEqual(home.running()[0][1], "genesis")

    def test_what_is_installed_next_has_its_own_backup(self):
        """A version on trial was to be restarted, and an upgrade of the chain came first."""
        with turned("v2", "v3") as (home, tool):
            first = install(tool, "v2")
            self.assertIn(" ok ", tool.step("start"))
            (home.home / "data" / "database").write_text("of v2")
            tool.ask("instead ", "aimed")
            self.assertIn(" ok ", tool.step("stop"))
            tool.ask("aim v3", "aimed")
            second = tool.step("reinit").rpartition(" ")[2]
            self.assertNotIn(second, first)
            self.assertEqual((home.home / second / "database").read_text(), "of v2")

    def test_the_agent_dies_while_it_is_copied(self):
        for point in (8, 20, 32, 44):
            with self.subTest(point), Home("v2") as home:
                fill(home.home / "data")
                before = content(home.home / "data")
                tool = home.node("--process-backups=2", environment={"RUNTIME_TOOL_DIE": str(point)})
                tool.ask("aim v2", "aimed")
                self.assertIsNone(tool.step("reinit"))
                tool.close()
                self.assertEqual(home.current(), "current")
                tool = home.node("--process-backups=2")
                self.assertIn("ended reinit ok current is v2; the data", tool.step("reinit"))
                made, = backups(home)
                self.assertEqual(content(home.home / made), before)
                self.assertIn(" ok ", tool.step("start"))


class Command(unittest.TestCase):
    def test_to_and_fro(self):
        with Stay("v2") as stay:
            before = content(stay.data)
            status, said = stay.backup("make")
            self.assertEqual(status, 0, said)
            (stay.data / "application.db" / "CURRENT").write_text("other")
            (stay.data / STATE).write_text('{"height":"9"}')
            after = content(stay.data)
            for name in ("", "data-backup-no", "../data", "data-backup-1.part"):
                self.assertEqual(stay.backup("restore", *[name] * bool(name))[0], 1)
            status, said = stay.backup("restore", "latest")
            self.assertEqual(status, 0, said)
            self.assertEqual(content(stay.data), before)
            self.assertEqual(list(stay.data.glob(".stagger*")), [])
            self.assertEqual((stay.data / STATE).read_text(), '{"height":"9"}')
            replaced, = stay.home.glob("data-replaced-*")
            self.assertEqual(content(replaced), after)
            self.assertFalse((replaced / STATE).exists(), "whoever moves it back must not sign with it")
            self.assertEqual(stay.place.current(), "genesis")

    def test_not_into_the_data(self):
        with Stay() as stay:
            status, said = stay.backup("make", f"--process-backup-dir={stay.data}/cs.wal")
            self.assertEqual(status, 1)
            self.assertIn("outside of the data", said)
            self.assertIn(f"{stay.home}/data-backup-", stay.backup("make", f"--process-backup-dir={stay.home}/")[1])

    def test_what_was_signed_last_has_another_name(self):
        """It would be in the backup, and come back old."""
        with Stay() as stay:
            config = stay.home / "config" / "config.toml"
            config.parent.mkdir()
            (stay.home / "signed.json").write_text("{}")
            for state, good in ((f"data/{STATE}", True), ("signed.json", True), ("data/empty", False),
                                (f"{stay.data}/cs.wal/wal", False)):
                config.write_text(f'moniker = "x"\npriv_validator_state_file = "{state}"\n')
                status, said = stay.backup("make", f"data-backup-{good}")
                self.assertEqual(status == 0, good, said)
                self.assertEqual("must never be restored" in said, not good, said)
            disk = stay.place.folder / "disk"
            (stay.data / "cs.wal").rename(disk)
            (stay.data / "cs.wal").symlink_to(disk)
            (disk / STATE).write_text("{}")
            config.write_text(f'priv_validator_state_file = "{disk}/{STATE}"\n')
            self.assertIn("must never be restored", stay.backup("make", "data-backup-disk")[1])

    def test_what_lies_outside_of_the_data(self):
        """CosmWasm's contracts are beside the data on most chains, and databases may be on a disk of their own: they are a part of it."""
        with Stay() as stay:
            config, other, contract = stay.home / "config" / "config.toml", stay.place.folder / "nvme", "ab" * 32
            own = {"blockstore.db/000001.ldb", "state.db/000002.log", "wal", "wal.000"}
            for name in own | {"another/node", "walrus"}:
                (other / name).parent.mkdir(parents=True, exist_ok=True)
                (other / name).write_text("old " + name)
            (stay.home / "wasm" / "state").mkdir(parents=True)
            (stay.home / "wasm" / "state" / contract).write_text("old contract")
            config.parent.mkdir()
            config.write_text(f"db_dir = '{other}'\n[consensus]\nwal_file = \"{other}/wal\"\n")
            self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
            copy = stay.home / "data-backup-x" / ".stagger-outside"
            self.assertEqual((copy / "wasm" / "state" / contract).stat().st_nlink, 2)
            self.assertEqual({str(path.relative_to(copy / place)) for place in ("db_dir", "wal_file")
                              for path in (copy / place).rglob("*") if path.is_file()}, own)
            (stay.home / "wasm" / "state" / "new").write_text("new")
            for name in own:
                (other / name).unlink()
                (other / name).write_text("new")
            (other / "evidence.db").write_text("new")
            (other / "wal.001").write_text("new")
            status, said = stay.backup("restore", "data-backup-x")
            self.assertEqual(status, 0, said)
            self.assertFalse((stay.data / ".stagger-outside").exists())
            self.assertEqual({str(path.relative_to(other)): path.read_text() for path in other.rglob("*")
                              if path.is_file() and ".stagger-backups" not in str(path)},
                             {name: "old " + name for name in own | {"another/node", "walrus"}})
            self.assertEqual([path.name for path in (stay.home / "wasm" / "state").iterdir()], [contract])
            replaced = [path.name for path in (other / ".stagger-backups").rglob("*") if path.is_file() and path.read_text() == "new"]
            self.assertEqual(len(replaced), 6, replaced)

    def test_a_database_on_a_disk_of_its_own(self):
        """People move the largest one there, with a link to it. Snapshots are no part of the state."""
        with Stay() as stay:
            other = stay.place.folder / "nvme"
            other.mkdir()
            (stay.data / "application.db").rename(other / "app")
            (stay.data / "application.db").symlink_to(other / "app")
            (stay.data / "snapshots").symlink_to("/etc")
            before = content(other / "app")
            self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
            with open(other / "app" / "LOCK", "rb") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertEqual(stay.backup("restore", "data-backup-x")[0], 1, "a node runs")
            (other / "app" / "CURRENT").unlink()
            (other / "app" / "new").write_text("new")
            status, said = stay.backup("restore", "data-backup-x")
            self.assertEqual(status, 0, said)
            self.assertEqual(os.readlink(stay.data / "application.db"), str(other / "app"))
            self.assertEqual(os.readlink(stay.data / "snapshots"), "/etc")
            shutil.rmtree(other / "app" / ".stagger-backups")
            self.assertEqual(content(other / "app"), before)

    def test_databases_that_a_variable_names(self):
        with Stay() as stay:
            other = stay.place.folder / "nvme"
            (other / "state.db").mkdir(parents=True)
            status, said = stay.backup("make", "data-backup-x", NODED_DB_DIR=str(other))
            self.assertEqual(status, 0, said)
            self.assertTrue((stay.home / "data-backup-x" / ".stagger-outside" / "db_dir" / "state.db").is_dir())
            with open(other / "state.db" / "LOCK", "wb") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertEqual(stay.backup("make", "data-backup-y", NODED_DB_DIR=str(other))[0], 1, "a node runs")

    def test_a_disk_that_is_not_mounted(self):
        with Stay("v2") as stay:
            (stay.home / "config").mkdir()
            for key in ("db_dir", "wal_file"):
                (stay.home / "config" / "config.toml").write_text(f"{key} = '{stay.place.folder}/not/mounted'\n")
                status, said = stay.backup("make", "data-backup-y")
                self.assertEqual(status, 1)
                self.assertRegex(said, f"{key} is .* not there: mount that disk")
                tool = stay.place.node("--process-backups=2")
                self.assertRegex(tool.ask("check v2", "checked"), f"^checked failed .*{key}")
                tool.quit()

    def test_data_that_cannot_be_renamed(self):
        """A disk of its own: what is in it is exchanged."""
        with Stay() as stay:
            run = f"'{TOOL}' backup"
            flags = f"--process-home='{stay.home}' --process-name=noded"
            script = (f"mount --bind '{stay.data}' '{stay.data}' && cd '{stay.data}' && {run} make data-backup-x {flags} && echo new >empty && "
                      f"echo new >added && echo live >{STATE} && {run} restore latest {flags} && {run} list {flags}")
            root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
            before = content(stay.data)
            done = subprocess.run(["unshare", "--mount", *root, "sh", "-c", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
            if "unshare failed" in done.stdout or "mount:" in done.stdout:
                self.skipTest(done.stdout.strip())
            self.assertEqual(done.returncode, 0, done.stdout)
            self.assertIn("data-backup-x\n", done.stdout)
            self.assertEqual((stay.data / STATE).read_text(), "live\n")
            store = stay.data / ".stagger-backups"
            replaced, = store.glob("data-replaced-*")
            self.assertEqual(((replaced / "added").read_text(), (replaced / STATE).exists()), ("new\n", False))
            shutil.rmtree(store)
            self.assertEqual(content(stay.data), before)

    def test_one_of_cosmovisor(self):
        """It has an old priv_validator_state.json, and does not say its version."""
        with Stay() as stay:
            shutil.copytree(stay.data, stay.home / "data-backup-2026-12-18")
            (stay.data / STATE).write_text("live")
            status, said = stay.backup("restore", "data-backup-2026-12-18")
            self.assertEqual(status, 0, said)
            self.assertIn("check that `current`", said)
            self.assertEqual((stay.data / STATE).read_text(), "live")

    def test_not_while_a_node_runs(self):
        with Stay() as stay:
            self.assertEqual(stay.backup("make")[0], 0)
            for lock in (stay.home / "stagger.pid", stay.data / "application.db" / "LOCK"):
                for how in (fcntl.flock, fcntl.lockf)[:1 if lock.name == "stagger.pid" else 2]:
                    with self.subTest(lock.name), open(lock, "r+b") as file:
                        how(file, fcntl.LOCK_EX)
                        for words in (["make", "data-backup-x"], ["restore", "latest"]):
                            status, said = stay.backup(*words)
                            self.assertEqual(status, 1)
                            self.assertIn("the node is running", said)
            self.assertEqual(stay.backup("restore", "latest")[0], 0)

    def on_disk(self, stay, disk, mount, *more):
        """`make` onto a disk that is mounted for it alone: whether it went well, and all that was said."""
        script = (f'{mount} {disk} && "$@" && stat -c "%h %s %n" {disk}/*/application.db/*; status=$?; '
                  f"ls -A {disk}; exit $status")
        root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
        done = subprocess.run(["unshare", "--mount", *root, "sh", "-c", script, "sh", TOOL, "backup", "make",
                               f"--process-home={stay.home}", "--process-name=noded", *more], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        if "unshare failed" in done.stdout or "mount:" in done.stdout:
            self.skipTest(done.stdout.strip())
        return done.returncode == 0, done.stdout

    def test_it_says_which_one_runs(self):
        with turned("v2") as (home, tool):
            tool.say("supervise")
            tool.until("changed up")
            wait_for(home.running, "a node runs")
            done = subprocess.run([TOOL, "backup", "make", f"--process-home={home.home}", "--process-name=noded"],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, check=False)
            self.assertRegex(done.stderr, rf"the node is running \(pid {home.running()[0][0]}\)")

    def test_no_room(self):
        """And it is copied to another disk where there is room."""
        with Stay() as stay, tempfile.TemporaryDirectory() as disk:
            (stay.data / "application.db" / "000009.ldb").write_bytes(os.urandom(3 << 20))
            good, said = self.on_disk(stay, disk, "mount -t tmpfs -o size=18m none", f"--process-backup-dir={disk}")
            self.assertFalse(good)
            self.assertRegex(said, "no room: [0-9]+ MB are needed and [0-9]+ MB are free")
            self.assertNotIn("data-backup-", said)
            good, said = self.on_disk(stay, disk, "mount -t tmpfs -o size=40m none", f"--process-backup-dir={disk}")
            self.assertTrue(good, said)
            self.assertRegex(said, f"1 {3 << 20} .*/000009.ldb")

    def test_a_full_disk(self):
        """The node needs it more than a backup does: one goes at a time, the oldest first. The last stays when a person asks."""
        with Stay() as stay, tempfile.TemporaryDirectory() as disk:
            days = " ".join(f"{disk}/data-backup-2026-01-0{day}T000000Z" for day in (1, 2, 3))
            mount = (f"mount -t tmpfs -o size=60m none {disk} && cp -r --sparse=always '{stay.home}/.' {disk} && "
                     f"mkdir {days}")
            script = (f'{mount}; "$@"; ls {disk}; head -c 100M /dev/zero >{disk}/big 2>/dev/null; '
                      f'for i in 1 2 3 4; do echo full; "$@"; ls {disk}; done')
            root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
            done = subprocess.run(["unshare", "--mount", *root, "sh", "-c", script, "sh", TOOL, "backup", "tidy",
                                   f"--process-home={disk}", "--process-name=noded", "--process-backups=3"],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
            if "unshare failed" in done.stdout or "mount:" in done.stdout:
                self.skipTest(done.stdout.strip())
            left = [[name[-10:-8] for name in part.split() if name.startswith("data-backup-")]
                    for part in done.stdout.split("full")]
            self.assertEqual(left, [["01", "02", "03"], ["02", "03"], ["03"], ["03"], ["03"]], done.stdout)

    def test_restore_on_a_full_disk(self):
        """The new version has filled it, and then exits. The old one needs its own data all the same."""
        with Stay() as stay, tempfile.TemporaryDirectory() as disk:
            (stay.home / "wasm").mkdir()
            (stay.home / "wasm" / "contract").write_bytes(os.urandom(1 << 20))
            run, flags = f"'{TOOL}' backup", f"--process-home={disk} --process-name=noded"
            for bind in ("true", f"mount --bind {disk}/data {disk}/data"):
                script = (f"mount -t tmpfs -o size=40m none {disk} && cp -r --sparse=always '{stay.home}/.' {disk} && {bind} && "
                          f"{run} make {flags} && mkdir {disk}/data/new && echo live >{disk}/data/{STATE} && "
                          f"{{ cat /dev/zero >{disk}/data/huge 2>/dev/null; {run} restore latest {flags}; }} && "
                          f"cat {disk}/data/{STATE} && ls -a {disk}/data")
                root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
                done = subprocess.run(["unshare", "--mount", *root, "sh", "-c", script], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
                if "unshare failed" in done.stdout or "mount:" in done.stdout:
                    self.skipTest(done.stdout.strip())
                self.assertEqual(done.returncode, 0, done.stdout)
                self.assertIn("\nlive\n", done.stdout)
                left = done.stdout.partition("\nlive\n")[2].split()
                self.assertEqual({"new", "huge", ".stagger", ".stagger-outside"} & set(left), set(), done.stdout)
                self.assertIn("application.db", left)

    def test_no_room_for_both(self):
        """The backup is on another disk, and that of the data has room for them once."""
        root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
        done = subprocess.run(["unshare", "--mount", *root, sys.executable, "-B", __file__, "SmallDisk"], env={**os.environ, "SMALL_DISK": "1"},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        if "unshare failed" in done.stdout or "mount:" in done.stdout:
            self.skipTest(done.stdout.strip())
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_no_room_on_another_mount_of_the_same_disk(self):
        """There are no links between the two, so everything has to be copied."""
        with Stay() as stay, tempfile.TemporaryDirectory() as disk:
            (stay.data / "application.db" / "000002.ldb").write_bytes(os.urandom(12 << 20))
            mount = (f"f() {{ mount -t tmpfs -o size=40m none $1 && cp -r --sparse=always '{stay.home}/.' $1 && "
                     f"mkdir $1/b && mount --bind $1/b $1/b; }}; f")
            home, stay.home = stay.home, Path(disk)
            good, said = self.on_disk(stay, disk, mount, f"--process-backup-dir={disk}/b")
            stay.home = home
            self.assertFalse(good)
            self.assertRegex(said, "no room: [0-9]+ MB are needed")

    def test_a_file_that_may_not_be_read(self):
        """It is known before anything is copied, and so before the node is taken down."""
        if os.geteuid() != 0:
            self.skipTest("not root")
        with Stay() as stay, tempfile.TemporaryDirectory() as place:
            tool = shutil.copy(TOOL, place)
            for path in (Path(place), stay.place.folder, stay.home, stay.data, *stay.data.rglob("*")):
                os.chown(path, 1234, 1234)
            (stay.data / "empty").chmod(0o600)
            os.chown(stay.data / "empty", 0, 0)
            done = subprocess.run([tool, "backup", "make", f"--process-home={stay.home}", "--process-name=noded"],
                                  user=1234, group=1234, extra_groups=[], cwd="/", stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertIn("empty: cannot be read by this agent", done.stdout)

    def test_clones(self):
        """With reflinks a log of more than half of the disk has a backup there, and nothing is linked."""
        programs = {kind: shutil.which(f"mkfs.{kind}", path="/sbin:/usr/sbin") for kind in ("btrfs", "xfs")}
        if os.geteuid() != 0 or not any(programs.values()):
            self.skipTest("neither mkfs.btrfs nor mkfs.xfs, or not root")
        for kind, program in programs.items():
            with self.subTest(kind), Stay() as stay, tempfile.TemporaryDirectory() as disk:
                if not program:
                    continue
                image, big = stay.place.folder / "image", 200 << 20
                subprocess.run(["truncate", "-s", "350M", str(image)], check=True)
                subprocess.run([program, "-q", str(image)], check=True, stdout=subprocess.DEVNULL)
                fill_it = (f"f() {{ mount -o loop '{image}' $1 && cp -r '{stay.home}/.' $1 && "
                           f"head -c {big} /dev/zero >$1/data/application.db/000077.log; }}; f")
                home, stay.home = stay.home, Path(disk)
                good, said = self.on_disk(stay, disk, fill_it)
                stay.home = home
                self.assertTrue(good, said)
                self.assertRegex(said, f"1 {big} .*/data-backup-.*/000077.log")
                self.assertRegex(said, "1 [0-9]+ .*/data-backup-.*/000001.ldb")

    def test_settings(self):
        with Home("v2") as home:
            fill(home.home / "data")
            common = ["--runtime=process", f"--process-home={home.home}", "--process-name=noded", "--process-args=node"]
            tool = home.tool(*common, environment={"UNSAFE_SKIP_BACKUP": "maybe"})
            self.assertRegex(tool.until("fault", "ready"), "^fault .*UNSAFE_SKIP_BACKUP.*expected true")
            tool.quit()
            tool = home.tool(*common, environment={"UNSAFE_SKIP_BACKUP": "true"})
            self.assertEqual(install(tool, "v2"), "ended reinit ok current is v2")
            tool.quit()
            other = home.folder / "backups"
            other.mkdir()
            tool = home.tool(*common, environment={"DAEMON_DATA_BACKUP_DIR": str(other)})
            self.assertTrue((other / install(tool, "genesis").rpartition(" ")[2] / "upgrade-info.json").exists())


    def test_a_missing_disk_for_backups_keeps_no_node_down(self):
        with Home("v2") as home:
            fill(home.home / "data")
            tool = home.node("--process-backups=2", environment={"DAEMON_DATA_BACKUP_DIR": "/nowhere"})
            self.assertRegex(tool.until("fault", "ready"), "^ready")
            self.assertRegex(tool.ask("check v2", "checked"), "^checked failed .*DAEMON_DATA_BACKUP_DIR.* make it")
            self.assertRegex(install(tool, "v2"), "^ended reinit failed .*DAEMON_DATA_BACKUP_DIR")
            self.assertIn(" ok ", tool.step("start"))

    def node_on_disk(self, home, disk, mount, *flags):
        """A runtime that alone sees what is mounted."""
        root = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
        disk.mkdir()
        if subprocess.run(["unshare", "--mount", *root, "mount", "-t", "tmpfs", "none", str(disk)],
                          stderr=subprocess.DEVNULL, check=False).returncode:
            self.skipTest("no mounts")
        inner, outer = home.folder / "inner", home.folder / "outer"
        inner.write_text(f"#!/bin/sh\ncd '{disk.parent}'\n{mount}\n"
                         f"exec '{TOOL}' \"$@\"\n", encoding="ascii")
        outer.write_text(f"#!/bin/sh\nexec unshare --mount {' '.join(root)} '{inner}' \"$@\"\n", encoding="ascii")
        for script in (inner, outer):
            script.chmod(0o700)
        with mock.patch("tests.support.runtime_case.TOOL", str(outer)):
            return home.node("--process-backups=2", *flags)

    def test_the_node_has_a_full_disk(self):
        with Home() as home:
            disk, name = home.folder / "disk", "data-backup-2026-01-01T000000Z"
            tool = self.node_on_disk(home, disk, "mount -t tmpfs -o size=30m none disk; cp -r home/. disk; "
                                     f"mkdir disk/{name}; head -c 50M /dev/zero >disk/data/big 2>/dev/null",
                                     f"--process-home={disk}")
            self.assertRegex(tool.until("fault", "ready"), "^ready")
            seen = Path(f"/proc/{tool.process.pid}/root{disk}") / name
            tool.say("trial yes")
            tool.say("supervise")
            for _ in range(3):  # its disk is looked at before the second one
                self.assertIn("cannot be run", tool.until("changed"))
            self.assertTrue(seen.exists(), "who goes back needs it")
            tool.say("trial no")
            tool.say("rest")
            self.assertIn("the disk is full", tool.ask("supervise", "note"))
            wait_for(lambda: not seen.exists(), "the backup has made room")

    def test_a_folder_that_cannot_be_written_to(self):
        """It is known before the node is taken down."""
        with Home("v2") as home:
            fill(home.home / "data")
            disk = home.folder / "disk"
            tool = self.node_on_disk(home, disk, "mount -t tmpfs -o ro none disk", f"--process-backup-dir={disk}")
            self.assertRegex(tool.ask("check v2", "checked"), "^checked failed .*cannot be written to: Read-only")

    def test_the_latest_is_the_one_made_last(self):
        with Stay(names=FEW) as stay:
            self.assertEqual(stay.backup("make", "data-backup-2026-01-01T000000Z")[0], 0)
            (stay.data / "later").write_text("x")
            self.assertEqual(stay.backup("make", "data-backup-before-v2")[0], 0)
            (stay.data / "later").unlink()
            for _ in range(3):
                self.assertIn("data-backup-before-v2 is restored", stay.backup("restore", "latest")[1])
            self.assertTrue((stay.data / "later").exists())
            status, said = stay.backup("tidy")
            self.assertEqual(status, 0, said)
            self.assertEqual(len(backups(stay)), 2, said)

    def test_two_nodes_with_one_folder(self):
        """Neither removes what is the other's, or takes it for its own."""
        with Stay() as one, Stay() as other:
            shared = f"--process-backup-dir={one.place.agent}"
            folder = one.place.agent
            for stay in (one, other):
                (stay.data / "upgrade-info.json").write_text(str(stay.home))
            self.assertEqual(one.backup("make", "data-backup-2026-01-01T000000Z", shared)[0], 0)
            (folder / "data-backup-2026-01-01T000000Z").rename(folder / "data-backup-1.part")  # as if it were at work
            self.assertEqual(one.backup("make", "data-backup-2026-01-02T000000Z", shared)[0], 0)
            self.assertFalse((folder / "data-backup-1.part").exists())
            (folder / "data-backup-2026-01-02T000000Z").rename(folder / "data-backup-1.part")
            self.assertEqual(other.backup("make", "data-backup-2026-01-03T000000Z", shared)[0], 0)
            self.assertTrue((folder / "data-backup-1.part").exists())
            (folder / "data-backup-1.part").rename(folder / "data-backup-2026-01-02T000000Z")
            self.assertEqual(other.backup("tidy", "--process-backups=1", shared)[0], 0)
            self.assertTrue((folder / "data-backup-2026-01-02T000000Z").exists())
            self.assertNotEqual(one.backup("make", "data-backup-2026-01-03T000000Z", shared)[0], 0)
            self.assertEqual(one.backup("restore", "latest", shared)[0], 0)
            self.assertEqual((one.data / "upgrade-info.json").read_text(), str(one.home))

    def test_a_node_is_started_meanwhile(self):
        """By others, who do not know our lock: half of what it writes would be in the backup."""
        for words in (["make", "data-backup-x"], ["restore", "data-backup-y"]):
            with self.subTest(words), Stay() as stay:
                self.assertEqual(stay.backup("make", "data-backup-y")[0], 0)
                before = content(stay.data)
                command = subprocess.Popen([TOOL, "backup", *words, f"--process-home={stay.home}",
                                            "--process-name=noded"],
                                           env={**os.environ, "RUNTIME_TOOL_HALT": "25"}, stdout=subprocess.PIPE,
                                           stderr=subprocess.STDOUT, text=True)
                self.assertTrue(os.WIFSTOPPED(os.waitpid(command.pid, os.WUNTRACED)[1]))
                with open(stay.data / "application.db" / "LOCK", "r+b") as lock:
                    fcntl.flock(lock, fcntl.LOCK_EX)
                    command.send_signal(signal.SIGCONT)
                    said = command.communicate()[0]
                self.assertIn("a node was started in the meantime", said)
                self.assertEqual(command.returncode, 1)
                self.assertEqual((content(stay.data), backups(stay)), (before, ["data-backup-y"]))
                self.assertEqual(list(stay.home.glob("data-replaced-*")), [])

    def test_databases_that_lock_otherwise(self):
        """Badger locks its folder, bbolt its only file."""
        with Stay() as stay:
            (stay.data / "evidence.db").touch()
            for name in ("application.db", "evidence.db"):
                lock = os.open(stay.data / name, os.O_RDONLY)
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertIn("the node is running", stay.backup("make")[1])
                os.close(lock)

    def test_only_the_nodes_own_locks_count(self):
        nodes = ("tendermint/state.db", "cometbft/blockstore.db", "state_commit/memiavl", "state_store/cosmos/pebbledb", "blockstore")
        sidecars = ("oracle", "indexer.db", "oracle/state.db", "relayer/db/keys")
        with Stay() as stay:
            self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
            for number, name in enumerate(nodes + sidecars):
                (stay.data / name).mkdir(parents=True, exist_ok=True)
                with self.subTest(name), open(stay.data / name / "LOCK", "wb") as lock:
                    fcntl.flock(lock, fcntl.LOCK_EX)
                    for words in (["make", f"data-backup-{number}"], ["restore", "latest"]):
                        status, said = stay.backup(*words)
                        self.assertEqual((status, "the node is running" in said), (1, True) if name in nodes else (0, False), said)

    def test_links_to_what_lies_beside_them(self):
        """As memiavl has them."""
        with Stay() as stay:
            (stay.data / "application.db" / "current").symlink_to("CURRENT")
            status, said = stay.backup("make", "data-backup-x")
            self.assertEqual(status, 0, said)
            self.assertEqual(os.readlink(stay.home / "data-backup-x" / "application.db" / "current"), "CURRENT")
            for elsewhere in ("../CURRENT", "/etc", ".."):
                (stay.data / "application.db" / "current").unlink()
                (stay.data / "application.db" / "current").symlink_to(elsewhere)
                self.assertIn("is a symbolic link", stay.backup("make", "data-backup-y")[1])

    def test_nothing_is_put_back_without_its_version(self):
        with Stay() as stay:
            self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
            (stay.data / "upgrade-info.json").write_text("new")
            (stay.place.tree / "genesis" / "bin" / "noded").unlink()
            self.assertEqual(stay.backup("restore", "data-backup-x")[0], 1)
            self.assertEqual((stay.data / "upgrade-info.json").read_text(), "new")

    def test_file_systems_without_an_exchange(self):
        """Some can be done without it; with others all stays as it was, and nothing is left."""
        for wrong, there in ((errno.EINVAL, ["old"]), (errno.EXDEV, [])):
            with self.subTest(wrong), Stay() as stay:
                self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
                (stay.data / "upgrade-info.json").write_text("old")
                (stay.data / STATE).write_text("live")
                status, said = stay.backup("restore", "latest", RUNTIME_TOOL_EXCHANGE=str(wrong))
                self.assertEqual(status, 0 if there else 1, said)
                self.assertEqual((stay.data / "upgrade-info.json").read_text() != "old", bool(there))
                self.assertEqual((stay.data / STATE).read_text(), "live")
                self.assertEqual([path.read_text() for path in stay.home.glob("data-replaced-*/upgrade-info.json")],
                                 there)

    def test_the_latest_of_cosmovisor(self):
        with Stay() as stay:
            for day in ("2026-9-30", "2026-12-1", "2026-12-18"):
                (stay.home / f"data-backup-{day}").mkdir()
            shutil.rmtree(stay.data)
            self.assertEqual(stay.backup("list")[1].split()[:3],
                             [f"data-backup-{day}" for day in ("2026-9-30", "2026-12-1", "2026-12-18")])

    def test_root_makes_it_for_the_user(self):
        if os.geteuid() != 0:
            self.skipTest("not root")
        with Stay() as stay:
            (stay.home / "wasm").mkdir()
            for path in (stay.home, *stay.home.rglob("*")):
                os.chown(path, 1234, 1234, follow_symlinks=False)
            for words in (("make", "data-backup-x"), ("restore", "latest")):
                self.assertEqual(stay.backup(*words)[0], 0)
                self.assertEqual([str(path) for path in stay.home.rglob("*") if path.lstat().st_uid != 1234], [])


@unittest.skipUnless(os.environ.get("SMALL_DISK"), "needs mounts of its own: test_no_room_for_both begins it")
class SmallDisk(unittest.TestCase):
    def test_the_present_data_make_room(self):
        with Home("v2") as home, tempfile.TemporaryDirectory() as other:
            place, aside = str(home.home), str(home.folder / "aside")
            for words in (["cp", "-a", place, aside], ["mount", "-t", "tmpfs", "-o", "size=44m", "none", place], ["cp", "-a", f"{aside}/.", place]):
                subprocess.run(words, check=True)
            try:
                self.turn_with(home, other)
            finally:
                for tool in home.tools:
                    tool.quit("stop")
                subprocess.run(["umount", "-l", place], check=True)

    def turn_with(self, home, other):
        database = home.home / "data" / "database"
        database.write_bytes(os.urandom(24 << 20))
        (home.home / "data" / STATE).write_text("7")
        old = database.read_bytes()
        tool = home.node("--process-backups=2", f"--process-backup-dir={other}")
        install(tool, "v2")
        self.assertIn(" ok ", tool.step("start"))
        database.write_bytes(b"new" * 8000000)
        (home.home / "data" / "more").write_text("new")
        (home.home / "data" / STATE).write_text("9")
        self.assertRegex(tool.step("restore"), "restored: genesis; .* is back, and what was in its place was removed")
        self.assertTrue(database.read_bytes() == old)
        self.assertEqual(((home.home / "data" / "more").exists(), (home.home / "data" / STATE).read_text()), (False, "9"))


class Death(unittest.TestCase):
    """Killed before each call that changes something: nothing half has the name of a whole, and once more does it."""

    def at_every_point(self, one):
        points = one(1000000)
        self.assertGreater(points, 30)
        with ThreadPoolExecutor(AT_ONCE) as pool:
            self.assertEqual(list(pool.map(one, range(1, points + 1))), [None] * points)

    def die(self, stay, point, *words):
        """How many points there are, where it was not killed."""
        status, said = stay.backup(*words, RUNTIME_TOOL_DIE=str(point))
        self.assertIn(status, (0, -9), said)
        return int(said.split()[-1]) if status == 0 else None

    def test_make(self):
        def one(point):
            with Stay(names=FEW) as stay:
                before = content(stay.data)
                points = self.die(stay, point, "make", "data-backup-x")
                if (stay.home / "data-backup-x").exists():
                    self.assertEqual(content(stay.home / "data-backup-x"), before, point)
                self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
                self.assertEqual(content(stay.home / "data-backup-x"), before, point)
                self.assertEqual(backups(stay), ["data-backup-x"], point)
                self.assertEqual(content(stay.data), before)
                return points
        self.at_every_point(one)

    def test_restore(self):
        def one(point):
            with Stay(names=FEW) as stay:
                self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
                old = content(stay.data)
                (stay.data / "upgrade-info.json").write_text("new")
                (stay.data / STATE).write_text("live")
                new = content(stay.data)
                points = self.die(stay, point, "restore", "data-backup-x")
                self.assertIn(content(stay.data), (old, new), point)
                self.assertEqual((stay.data / STATE).read_text(), "live", point)
                self.assertEqual(stay.backup("restore", "data-backup-x")[0], 0)
                self.assertEqual((content(stay.data), (stay.data / STATE).read_text()), (old, "live"), point)
                self.assertIn(new, [content(p) for p in stay.home.glob("data-replaced-*")], point)
                self.assertEqual(list(stay.home.glob("*.part")), [], point)
                return points
        self.at_every_point(one)

    def test_restore_within(self):
        """The folder above belongs to root. Whoever starts the node next has one state, the old or the new one."""
        if os.geteuid() != 0:
            self.skipTest("not root")
        def state(stay):
            return {name: about for name, about in content(stay.data).items() if not name.startswith(".stagger-backups")}
        def one(point):
            with Stay(names=FEW) as stay:
                for path in (stay.data, *stay.data.rglob("*")):
                    os.chown(path, 1234, 1234)
                self.assertEqual(stay.backup("make", "data-backup-x")[0], 0)
                old = state(stay)
                (stay.data / "upgrade-info.json").write_text("new")
                (stay.data / "more").write_text("new")
                (stay.data / STATE).write_text("live")
                new = state(stay)
                points = self.die(stay, point, "restore", "data-backup-x")
                stay.place.node().quit()
                self.assertIn(state(stay), (old, new), point)
                self.assertEqual((stay.data / STATE).read_text(), "live", point)
                self.assertEqual(stay.backup("restore", "data-backup-x")[0], 0)
                self.assertEqual((state(stay), (stay.data / STATE).read_text()), (old, "live"), point)
                return points
        self.at_every_point(one)


if __name__ == "__main__":
    if not TOOL:
        sys.exit("RUNTIME_TOOL does not name tests/runtime_tool")
    unittest.main()
