"""Checks what root believes about the node's user and options, and that the rights step refuses no
more than it has to.

The folders are those of test_root_rights.py. The test needs root, and exits with 77 otherwise.
"""

import fcntl
import os
import re
import shlex
import shutil
import subprocess
import time

from tests.cli import test_root_rights
from tests.cli.test_root_rights import (
    BACKUP,
    PROGRAM,
    SECONDS_MAX,
    SECRET,
    STATE,
    USER,
    Case,
    describe,
    give,
    write,
)

OTHER, THIRD = USER + 1, USER + 2
WITHOUT_SETUID = ["setpriv", "--bounding-set=-setuid,-setgid"]
QUESTIONS = [
    "status",
    "status --check",
    "explain",
    "history",
    "ok-to-stop",
    "chain status",
    "chain plan",
    "upgrade status",
    "upgrade history",
    "keys list",
    "backup list",
    "run --print-config",
    "run --check-config",
    "turns",
]
setUpModule = test_root_rights.setUpModule


def become(user):
    return ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]


class Host(Case):
    def setUp(self):
        super().setUp()
        self.make_users_home()
        self.agent = self.private / "agent"
        self.write_config(agent=self.agent)
        self.table = self.home / "data/application.db/000001.ldb"

    def start_process(self, user, *words, lock=None):
        """Starts a shell of this user with the command line `noded WORDS`, which holds the lock of
        a file and stays."""

        def take_lock():
            file = os.open(lock, os.O_RDONLY)
            os.set_inheritable(file, True)
            fcntl.flock(file, fcntl.LOCK_EX)

        write(self.folder / words[0], "echo; read -r line\n")
        process = subprocess.Popen(
            ["noded", *map(str, words)],
            executable="/bin/sh",
            user=user,
            group=user,
            extra_groups=[],
            cwd=self.folder,
            preexec_fn=take_lock if lock else None,  # noqa: PLW1509 - the test has no threads
            close_fds=False,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.addCleanup(self.end_process, process)
        self.assertEqual(process.stdout.readline(), b"\n")
        return process

    def end_process(self, process):
        with process:
            process.kill()

    def find_node_user(self):
        """Runs an agent until it has started the node, and returns as whom it did."""
        self.ran.write_text("")
        output = self.run_until("exited|ended with", "run")[1]
        users = {
            int(line.split()[0])
            for line in self.ran.read_text().splitlines()
            if line.endswith(" start")
        }
        self.assertEqual(len(users), 1, output)
        return users.pop()

    def type_advice(self, output, pattern):
        words = shlex.split(re.search(f"`({pattern}.*)`", output)[1])
        return (
            self.expect_success(*words[2:])
            if words[:2] == ["sudo", "stagger"]
            else subprocess.run(words, check=True)
        )


class NodeUser(Host):
    def test_files_of_roots_in_the_home_do_not_make_the_node_root(self):
        give(self.home / "data", 0)
        self.assertEqual(self.find_node_user(), USER)

    def test_the_lock_that_roots_agent_has_left_is_handed_over_but_no_other_file(self):
        lock = write(self.home / "stagger.pid", SECRET, 0o600)
        self.assertEqual((self.run_stagger("backup", "make")[0], lock.stat().st_uid), (1, 0))
        lock.write_text("pid 1 start 1 file 1 boot 0\n")
        self.assertEqual(self.find_node_user(), USER)

    def test_the_setting_makes_the_node_root(self):
        self.write_config(agent=self.agent, more="user = root\n")
        self.assertEqual(self.find_node_user(), 0)

    def test_a_node_that_was_seen_as_root_stays_so_until_the_setting_ends_that(self):
        node = self.start_process(
            0, "start", lock=write(self.home / "data/application.db/LOCK", "")
        )
        self.assertIn("the node runs as root", self.expect_success("run", "--check-config"))
        self.run_until(r"\w", "run")
        self.end_process(node)
        self.assertEqual(self.find_node_user(), 0)
        self.write_config(agent=self.agent, more="user = owner\n")
        give(self.home)
        self.assertEqual(self.find_node_user(), USER)
        self.write_config(agent=self.agent)
        self.assertEqual(self.find_node_user(), USER)

    def test_other_processes_of_roots_are_not_the_node(self):
        other = self.private / "other"
        self.start_process(0, "export", lock=write(self.home / "data/state.db/LOCK", ""))
        self.start_process(0, "start", "--home", self.home)
        self.start_process(0, "start", lock=write(other / "data/application.db/LOCK", ""))
        self.assertNotIn("the node runs as root", self.run_stagger("run", "--check-config")[1])
        for link, target in ((self.home / "data", other / "data"), (self.home, other)):
            shutil.rmtree(link)
            link.symlink_to(target)
            give(self.home.parent)
            self.assertNotIn("the node runs as root", self.run_stagger("run", "--check-config")[1])

    def test_a_record_in_a_folder_that_the_user_can_replace_does_not_count(self):
        agent = self.home / "copied"
        write(agent / "node-runs-as-root", str(self.home), 0o600).parent.chmod(0o700)
        self.write_config(agent=agent)
        self.assertEqual(self.find_node_user(), USER)

    def test_closed_data_name_the_setting_and_a_command_that_works(self):
        os.chown(self.table, 0, 0)
        self.table.chmod(0o600)
        status, output = self.run_stagger("backup", "make")
        self.assertEqual(status, 1, output)
        self.assertIn("process.user = root", output)
        self.expect_success("backup", "make", "data-backup-as-root", "--process-user", "root")
        self.type_advice(output, "chown")
        self.expect_success("backup", "make")

    def test_status_names_the_setting_if_the_node_cannot_open_its_data(self):
        write(self.home / "data/application.db/LOG", "")
        agent = self.start(["run"])
        self.addCleanup(self.end_process, agent)
        deadline = time.monotonic() + SECONDS_MAX
        while "process.user = root" not in (
            output := " ".join(self.run_stagger("status")[1].split())
        ):
            self.assertLess(time.monotonic(), deadline, output)
            time.sleep(0.2)
        self.assertIn("data/application.db/LOG is root's", output)

    def test_the_agent_is_root_in_a_users_folder_only_if_root_has_written_its_lock(self):
        self.write_config(more=f"[notify]\ncommand = {self.folder}/noded\n")
        lock = self.home / "agent/journal.lock"
        left = write(self.home / "left", "", 0o600)
        # the kernel's clock has coarse ticks
        while left.stat().st_ctime_ns == left.stat().st_mtime_ns:
            left = left.rename(self.home / ("moved" if left.name == "left" else "left"))
        left.rename(lock)
        self.expect_success("notify", "--test")
        self.assertEqual(self.list_runs(), {f"{USER} {USER}"})
        lock.write_text("a line of a log that root appends to\n")
        self.expect_success("notify", "--test")
        self.assertEqual(self.list_runs(), {f"{USER} {USER}"})
        lock.write_text("process 1\n")
        os.utime(lock, (1, 1))  # as in a copy that keeps the times
        self.ran.write_text("")
        self.expect_success("notify", "--test")
        self.assertEqual({run.split()[0] for run in self.list_runs()}, {"0"})

    def test_a_program_of_roots_in_the_home_runs_as_the_user(self):
        give(self.home / "cosmovisor/genesis", 0)
        self.run_stagger("genesis", "check", self.folder / "export.json", *PROGRAM)
        self.assertEqual(self.list_runs(), {f"{USER} {USER}"})


class NodeOptions(Host):
    def test_only_a_process_of_the_nodes_user_sets_them(self):
        words = "start", "--home", self.home, "--consensus.double_sign_check_height", "5"
        for user in (OTHER, 0, USER):
            self.start_process(user, *words, lock=self.table if user == OTHER else None)
            self.assertEqual(
                "set it to 0" in self.run_stagger("run", "--check-config")[1], user == USER, user
            )


class Questions(Host):
    def ask_all(self, launcher=()):
        return {
            question: self.run_stagger(*question.split(), launcher=launcher)[0]
            for question in QUESTIONS
        }

    def test_they_are_answered_whoever_can_write_the_configuration(self):
        usual = self.ask_all()
        for owner, mode, launcher in (
            (0, 0o666, ()),
            (OTHER, 0o600, ()),
            (0, 0o644, WITHOUT_SETUID),
            (OTHER, 0o600, WITHOUT_SETUID),
        ):
            with self.subTest(owner=owner, mode=mode, launcher=launcher):
                os.chown(self.config, owner, 0)
                self.config.chmod(mode)
                self.ran.write_text("")
                self.assertEqual(self.ask_all(launcher), usual)
                self.assertEqual(self.list_runs(), set())

    def test_an_order_needs_no_change_to_the_homes_owner(self):
        self.assertEqual(
            self.run_stagger("hold", launcher=WITHOUT_SETUID), self.run_stagger("hold")
        )


class UsersConfiguration(Host):
    def test_the_advice_gives_it_to_root_and_its_owner_still_reads_it(self):
        os.chown(self.config, OTHER, OTHER)
        self.config.chmod(0o600)
        text = self.config.read_text()
        status, output = self.run_stagger("backup", "make")
        self.assertEqual(status, 1, output)
        self.type_advice(output, "sudo stagger setup")
        self.expect_success("backup", "make")
        self.assertEqual((self.config.read_text(), self.config.stat().st_uid), (text, 0))
        for user, test, is_allowed in (
            (OTHER, "-r", True),
            (OTHER, "-w", False),
            (USER, "-r", False),
        ):
            self.assertEqual(
                subprocess.run([*become(user), "test", test, self.config], check=False).returncode
                == 0,
                is_allowed,
                (user, test),
            )

    def test_so_it_does_with_files_of_two_users(self):
        fragment = write(self.folder / "conf.d/more.conf", "[process]\nbackups = 3\n", 0o600)
        os.chown(self.config, OTHER, OTHER)
        os.chown(fragment, THIRD, THIRD)
        status, output = self.run_stagger("backup", "make")
        self.assertEqual(status, 1, output)
        self.type_advice(output, "sudo stagger setup")
        self.expect_success("backup", "make")
        subprocess.run([*become(THIRD), "test", "-r", fragment], check=True)


class StoredBackups(Host):
    def check_restore(self, name):
        self.table.unlink()
        self.assertIn(name, self.expect_success("backup", "list"))
        self.expect_success("backup", "restore", name)
        self.assertEqual((self.table.read_text(), self.table.stat().st_uid), ("a table", USER))

    def test_the_folder_can_be_a_third_users_or_closed(self):
        for owner, mode in ((OTHER, 0o755), (OTHER, 0o700), (0, 0o700)):
            with self.subTest(owner=owner, mode=mode):
                backups = self.folder / f"backups-{owner}-{mode}"
                backups.mkdir(mode)
                os.chown(backups, owner, owner)
                self.write_config(agent=self.agent, more=f"backup_dir = {backups}\n")
                self.expect_success("backup", "make", "data-backup-one")
                self.check_restore("data-backup-one")
                self.assertEqual(
                    (backups.stat().st_uid, backups.stat().st_mode & 0o777), (owner, mode)
                )

    def test_a_third_users_link_does_not_open_a_folder_of_roots(self):
        (self.folder / "backups").symlink_to(self.private)
        os.lchown(self.folder / "backups", OTHER, OTHER)
        self.write_config(agent=self.agent, more=f"backup_dir = {self.folder}/backups\n")
        self.assertEqual(
            (self.run_stagger("backup", "make")[0], list(self.private.iterdir())), (1, [])
        )

    def test_a_closed_copy_of_roots_is_restored_and_stays_as_it_is(self):
        copy = shutil.copytree(self.home / "data", self.home / "data-backup-mine")
        for path in (copy, *copy.rglob("*")):
            path.chmod(0o700 if path.is_dir() else 0o600)
        before = describe(copy)
        self.check_restore(copy.name)
        self.assertEqual(describe(copy), before)
        self.assertEqual((self.home / "data/priv_validator_state.json").read_text(), STATE)

    def test_a_link_to_such_a_folder_is_not_restored(self):
        write(self.private / "data/application.db/000001.ldb", SECRET)
        shutil.rmtree(self.home / BACKUP)
        (self.home / BACKUP).symlink_to(self.private / "data")
        give(self.home)
        self.assertEqual(
            (self.run_stagger("backup", "restore", BACKUP, "--force")[0], self.table.read_text()),
            (1, "a table"),
        )

    def test_a_renamed_folder_of_roots_without_databases_is_not_read(self):
        write(self.home / "data-backup-secrets/key", SECRET).parent.chmod(0o700)
        self.assertEqual(
            self.run_stagger("backup", "restore", "data-backup-secrets", "--force")[0], 1
        )
        self.assertFalse((self.home / "data/key").exists())


class Versions(Host):
    def test_only_versions_are_handed_over(self):
        upgrades = self.home / "cosmovisor/upgrades"
        version = [
            write(upgrades / "v3/bin/noded", self.program, 0o700),
            write(upgrades / "v3/share/table", "", 0o600),
        ]
        secrets = [
            write(upgrades / "closed/inner/key", SECRET),
            write(upgrades / "open/key", SECRET, 0o600),
        ]
        for folder in ("v3", "v3/bin", "v3/share", "closed"):
            (upgrades / folder).chmod(0o700)
        self.expect_success("upgrade", "prepare", "--name", "v3")
        for path in (*version, *secrets):
            self.assertEqual(
                subprocess.run([*become(USER), "test", "-r", path], check=False).returncode == 0,
                path in version,
                path,
            )


class ClosedFolder(Host):
    def test_a_link_brings_only_what_the_user_could_read(self):
        """The note shows whether root has read the node's settings."""
        settings, text = (
            self.home / "config/config.toml",
            "[consensus]\ndouble_sign_check_height = 5\n",
        )
        self.home.parent.chmod(0)
        for folder, mode, is_read in (
            (self.folder, 0o644, True),
            (self.home, 0o644, True),
            (self.folder, 0o600, False),
            (self.private, 0o644, False),
        ):
            with self.subTest(folder=folder.name, mode=mode):
                settings.unlink()
                settings.symlink_to(write(folder / "linked.toml", text, mode))
                self.assertEqual(
                    "set it to 0" in self.run_stagger("run", "--check-config")[1], is_read
                )
