"""Hooks, and the driver "command": also where what it reboots is the host itself.

    RUNTIME_TOOL=build/dev/tests/runtime_tool python3 -m tests.runtime.test_runtime_command [TEST...]

The commands are small shell scripts that write down that they were called. A host is rebooted by giving it another
boot id, in the file that $STAGGER_BOOT_ID_FILE names.
"""
import fcntl
import os
import shlex
import signal
import sys
import unittest
from unittest import mock

from tests.support import runtime_case
from tests.support.runtime_case import Home, alive, wait_for

BOOT = "11111111-2222-3333-4444-555555555555"
HOOKS = [f"{when}-{step}" for step in ("stop", "reinit", "start") for when in ("pre", "post")]
STEPS = ("stop", "reinit", "start", "restore")


class World(Home):
    """Commands that write their name into `calls`."""

    def __init__(self):
        super().__init__("v2")
        self.calls = self.folder / "calls"
        self.boot = self.folder / "boot"
        self.boot.write_text(BOOT, encoding="ascii")
        self.environment = {"STAGGER_BOOT_ID_FILE": str(self.boot), "STAGGER_PACKAGES_LOCK": str(self.boot)}

    def script(self, name, more=""):
        file = self.folder / f"{name}.sh"
        file.write_text(f'#!/bin/sh\necho {name} >> "{self.calls}"\n{more}\n', encoding="ascii")
        file.chmod(0o755)
        return f"'{file}' --for 'a turn'"

    def commands(self, *flags, environment=None):
        own = [f"--command-{step}={self.script(step)}" for step in STEPS
               if not any(f.startswith(f"--command-{step}=") for f in flags)]
        return self.tool("--runtime=command", *own, *flags, environment={**self.environment, **(environment or {})})

    def called(self):
        return self.calls.read_text(encoding="ascii").split() if self.calls.exists() else []


class Commands(unittest.TestCase):
    def test_a_turn(self):
        with World() as world:
            tool = world.commands()
            self.assertIn("checked ok", tool.ask("check v2", "checked"))
            tool.ask("aim v2", "aimed")
            for step in STEPS:
                self.assertIn(f"ended {step} ok", tool.step(step))
            self.assertEqual(world.called(), ["stop", "reinit", "start", "stop", "restore", "start"])

    def test_a_restore_goes_through(self):
        """The new version has exited, so there is nothing to stop; and a file cannot be removed."""
        with World() as world:
            flags = [f"--command-{step}={world.script(step, 'exit 1')}" for step in ("stop", "restore")]
            tool = world.commands(*flags, environment={"RUNTIME_TOOL_ATTEMPT": "1"})
            self.assertIn("ended restore failed command.stop: ended with status 1", tool.step("restore"))
            tool.quit()
            self.assertIn("ended restore ok", world.commands(*flags).step("restore"))
            self.assertEqual(world.called(), ["stop", "stop", "restore", "start"])

    def test_the_start_after_a_restore_waits_for_the_gate(self):
        with World() as world:
            mark = world.agent / "maintenance"
            tool = world.commands(f"--command-restore={world.script('restore', f'touch {shlex.quote(str(mark))}')}")
            tool.ask("step restore", "progress it is not started: it is stopped for maintenance")
            self.assertEqual(world.called(), ["stop", "restore"])
            mark.unlink()
            self.assertIn("ended restore ok", tool.until("ended"))
            self.assertEqual(world.called(), ["stop", "restore", "start"])

    def test_a_node_that_holds_its_databases_is_not_started_again(self):
        with World() as world:
            (world.home / "data/state.db").mkdir(parents=True)
            world.agent.chmod(0o700)
            tool = world.commands(f"--process-home={world.home}")
            with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertIn("ended start ok the node is already running", tool.step("start"))
            self.assertIn("ended start ok", tool.step("start"))
            self.assertEqual(world.called(), ["start"])

    def test_an_installation_can_start_the_node(self):
        """As that of a package does. The test holds the lock in the node's place."""
        with World() as world:
            (world.home / "data/state.db").mkdir(parents=True)
            world.agent.chmod(0o700)
            go = world.folder / "go"
            install = world.script("reinit", f"while ! test -e '{go}'; do sleep 0.02; done")
            tool = world.commands(f"--process-home={world.home}", f"--command-reinit={install}", "--command-health=true")
            self.assertIn("ended stop ok", tool.step("stop"))
            tool.say("step reinit")
            wait_for(lambda: "reinit" in world.called(), "it installs")
            with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                go.touch()
                self.assertIn("ended reinit ok", tool.until("ended"))
                self.assertIn("ended start ok started, and command.health reports", tool.step("start"))
            self.assertEqual(world.called(), ["stop", "reinit", "start"], "it can have more to start than the node")

    def test_a_healthy_node_is_started_once_after_its_installation(self):
        """A slow hook gives `health` the time to see the node that the installation has started."""
        with World() as world:
            tool = world.commands("--command-health=true")
            self.assertIn("ended reinit ok", tool.step("reinit"))
            tool.ask("supervise", "changed up")
            self.assertIn("ended start ok", tool.step("start"))
            self.assertIn("already running", tool.step("start"))
            self.assertEqual(world.called(), ["reinit", "start"])

    def test_health_does_not_stand_in_for_a_node_that_is_seen_down(self):
        with World() as world:
            (world.home / "data/state.db").mkdir(parents=True)
            world.agent.chmod(0o700)
            tool = world.commands(f"--process-home={world.home}", "--command-health=true")
            tool.ask("supervise", "changed up")
            tool.say("silent yes")
            self.assertIn("already running", tool.step("start"))  # No lock can be seen yet.
            (world.home / "data/state.db/LOCK").touch()
            self.assertIn("ended start ok", tool.step("start"))
            self.assertEqual(world.called(), ["start"])

    def test_a_node_that_starts_between_the_steps(self):
        """A hook or a supervisor has done that. One from before the installation has the old version."""
        for before, said in (("start", "ended start ok"), ("reinit", "progress it is not started")):
            with self.subTest(before), World() as world:
                (world.home / "data/state.db").mkdir(parents=True)
                world.agent.chmod(0o700)
                tool = world.commands(f"--process-home={world.home}", "--process-backups=0", environment={"RUNTIME_TOOL_ATTEMPT": "1"})
                tool.ask("aim v2", "aimed")
                self.assertIn("ended stop ok", tool.step("stop"))
                with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                    fcntl.flock(lock, fcntl.LOCK_EX if before == "reinit" else fcntl.LOCK_UN)
                    self.assertIn("ended reinit ok", tool.step("reinit"))
                    fcntl.flock(lock, fcntl.LOCK_EX)
                    self.assertIn(said, tool.ask("step start", "ended", "progress it is not started"))
                    self.assertEqual(world.called(), ["stop", "reinit", *(["start"] if before == "start" else [])])

    def test_a_node_that_a_boot_has_started_is_stopped_before_the_installation(self):
        """The agent from before the boot has made the step `stop`."""
        with World() as world:
            (world.home / "data/state.db").mkdir(parents=True)
            world.agent.chmod(0o700)
            tool = world.commands(f"--process-home={world.home}", "--process-backups=0")
            tool.ask("aim v2", "aimed")
            with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertIn("ended reinit ok", tool.step("reinit"))
            self.assertEqual(world.called(), ["stop", "reinit"])

    def test_that_stop_can_fail_only_if_no_node_holds_the_databases(self):
        """`pkill` and the like fail when they find nothing to stop."""
        for locking, end, called in ((fcntl.LOCK_EX, "failed", ["stop"]), (fcntl.LOCK_UN, "ok", ["stop", "reinit"])):
            with self.subTest(end), World() as world:
                (world.home / "data/state.db").mkdir(parents=True)
                world.agent.chmod(0o700)
                stop = world.script("stop", "exit 1")
                tool = world.commands(f"--process-home={world.home}", "--process-backups=0", f"--command-stop={stop}")
                tool.ask("aim v2", "aimed")
                with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                    fcntl.flock(lock, locking)
                    self.assertIn(f"ended reinit {end}", tool.step("reinit"))
                self.assertEqual(world.called(), called)

    def test_a_program_that_holds_the_databases_only_delays_the_start(self):
        """Without an installation it is a stranger. After one it is taken for the node, until it exits."""
        for steps, said in ((["stop"], "progress it is not started"), (["stop", "reinit"], "changed starting")):
            with self.subTest(steps), World() as world:
                (world.home / "data/state.db").mkdir(parents=True)
                world.agent.chmod(0o700)
                health = world.script("health", f"grep -q start '{world.calls}'")
                tool = world.commands(f"--process-home={world.home}", f"--command-health={health}")
                for step in steps:
                    self.assertIn(f"ended {step} ok", tool.step(step))
                with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                    fcntl.flock(lock, fcntl.LOCK_EX)
                    tool.ask("step start", said)
                    self.assertEqual("start" in world.called(), "reinit" in steps)
                self.assertIn("ended start ok", tool.until("ended"))

    def test_a_node_that_is_still_exiting_is_waited_for(self):
        """Many a stop command only sends a signal."""
        with World() as world:
            (world.home / "data/state.db").mkdir(parents=True)
            world.agent.chmod(0o700)
            tool = world.commands(f"--process-home={world.home}")
            with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                for step in ("stop", "reinit"):
                    self.assertIn(f"ended {step} ok", tool.step(step))
                tool.ask("step start", "progress it is not started")
            self.assertIn("ended start ok", tool.until("ended"))
            self.assertEqual(world.called(), ["stop", "reinit", "start"])

    def test_a_migration_can_outlast_the_timeout_for_health(self):
        """The node looks busy in each case. One that no longer holds its databases has crashed."""
        for facts, holds, ending in (("migrates yes", True, "ok"), ("migrates yes", False, "failed"),
                                     ("switches yes\nsilent yes", True, "ok"), ("switches yes", True, "failed")):
            with self.subTest(facts, holds=holds), World() as world:
                (world.home / "data/state.db").mkdir(parents=True)
                world.agent.chmod(0o700)
                health = world.script("health", f"touch '{world.home}/data/state.db/1.log'; test $(grep -c health '{world.calls}') -gt 7")
                tool = world.commands(f"--process-home={world.home}", f"--command-health={health}", "--hooks-timeout=4s")
                self.assertIn("ended stop ok", tool.step("stop"))
                tool.say(facts)
                tool.ask("step start", "changed starting")
                with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                    fcntl.flock(lock, fcntl.LOCK_EX if holds else fcntl.LOCK_UN)
                    self.assertIn(f"ended start {ending}", tool.until("ended"))

    def test_the_data_come_back(self):
        """Whatever the driver: the old version could not read what the new one has made of them. Another agent is asked to restore."""
        with World() as world:
            data = world.home / "data"
            flags = (f"--process-home={world.home}", f"--command-start={world.script('start', f'echo start >>{chr(39)}{data}/begun{chr(39)}')}")
            data.mkdir(exist_ok=True)
            world.agent.chmod(0o700)
            (data / "database").write_text("old")
            (data / "priv_validator_state.json").write_text("7")
            tool = world.commands(*flags)
            tool.ask("aim v2", "aimed")
            for step in ("stop", "reinit", "start"):
                self.assertIn(f"ended {step} ok", tool.step(step))
            (data / "database").write_text("new")
            (data / "priv_validator_state.json").write_text("9")
            tool.kill()
            tool = world.commands(*flags)
            self.assertIn("ended restore ok", tool.step("restore"))
            self.assertEqual([(data / name).read_text() for name in ("database", "priv_validator_state.json", "begun")], ["old", "9", "start\n"])
            self.assertEqual(world.called()[3:], ["stop", "restore", "start"], "a script may fail that stops a node twice")
            (data / "database").write_text("newer")  # the old version goes on with them
            self.assertIn("ended restore ok", tool.step("restore"))
            self.assertEqual((data / "database").read_text(), "newer")

    def test_a_node_that_is_up_is_stopped_by_a_stop_alone(self):
        """Its reboot may have started it again, or command.health be slow to notice: the command for REINIT knows."""
        with World() as world:
            (world.home / "data").mkdir(exist_ok=True)
            world.agent.chmod(0o700)
            tool = world.commands(f"--process-home={world.home}", "--command-health=true")
            tool.ask("aim v2", "aimed")
            for step in ("stop", "start", "reinit"):
                self.assertIn(f"ended {step} ok", tool.step(step))
            self.assertEqual(world.called(), ["stop", "start", "reinit"])

    def test_no_backup_no_version(self):
        """Nothing is installed over data that could not come back, unless their operator wants no backup."""
        for backups, good in (("2", False), ("0", True)):
            with self.subTest(backups=backups), World() as world:
                data = world.home / "data"
                data.mkdir(exist_ok=True)
                world.agent.chmod(0o700)
                tool = world.commands(f"--process-home={world.home}", f"--process-backups={backups}")
                self.assertIn("checked ok", tool.ask("check v2", "checked"))
                tool.ask("aim v2", "aimed")
                (data / "elsewhere").symlink_to("/etc")
                checked = tool.ask("check v2", "checked")
                self.assertIn("ended stop ok", tool.step("stop"))
                ended = tool.step("reinit")
                self.assertEqual(("checked ok" in checked, "ended reinit ok" in ended), (good, good))
                self.assertEqual("symbolic link" in checked and "symbolic link" in ended, not good, checked + ended)
                self.assertEqual(world.called(), ["stop", "reinit"] if good else ["stop"])
                self.assertIn("checked ok", tool.ask("check ", "checked"), "a plain reboot needs none")

    def test_a_home_that_cannot_be_written_to_gets_no_backup(self):
        """The agent can install versions all the same. Root can write anywhere, unless it lacks that capability."""
        with World() as world:
            (world.home / "data").mkdir(exist_ok=True)
            world.agent.chmod(0o700)
            for folder in (world.home / "data", world.home):
                folder.chmod(0o555)
            tool = world.folder / "unprivileged"
            tool.write_text(f'#!/bin/sh\nexec {"setpriv --bounding-set=-dac_override" * (os.geteuid() == 0)} "{runtime_case.TOOL}" "$@"\n')
            tool.chmod(0o755)
            with mock.patch.object(runtime_case, "TOOL", str(tool)):
                tool = world.commands(f"--process-home={world.home}")
            self.assertIn("checked ok", tool.ask("check v2", "checked"))
            tool.ask("aim v2", "aimed")
            for step in ("stop", "reinit", "start"):
                self.assertIn(f"ended {step} ok", tool.step(step))
            self.assertEqual(list(world.home.rglob("data-backup-*")), [])
            for folder in (world.home, world.home / "data"):
                folder.chmod(0o755)

    def test_the_end_of_a_long_output_is_kept(self):
        with World() as world:
            hook = world.script("talks", "yes 'one more file' | head -c 8388600; echo; echo the disk is full; exit 3")
            tool = world.commands(f"--pre-stop={hook}")
            self.assertIn("the disk is full", tool.step("stop"))
            log = (world.agent / "commands.log").read_text()
            self.assertTrue(log.endswith("the disk is full\n") and len(log) < 1 << 20, len(log))

    def test_the_data_of_before_the_trial_come_back(self):
        """A version on trial is replaced, and so is the next one: the data are those of the one before both. Unless the first has signed.
        One that is only restarted is the same one, and nothing returns once it has passed."""
        for signed, then, back in (("no", "v3", "old"), ("yes", "v3", "new"), ("no", "", "old"), ("yes", "", "newest")):
            with self.subTest(signed=signed, then=then), World() as world:
                data = world.home / "data"
                data.mkdir(exist_ok=True)
                world.agent.chmod(0o700)
                (data / "database").write_text("old")
                tool = world.commands(f"--process-home={world.home}")
                tool.ask("aim v2", "aimed")
                for step in ("stop", "reinit", "start"):
                    self.assertIn(f"ended {step} ok", tool.step(step))
                (data / "database").write_text("new")
                tool.ask(f"instead {then}", "aimed")
                tool.say(f"trial {'no' if signed == 'yes' else 'yes'}")
                for step in ("stop", "stop", "reinit", "start"):  # the first one has not succeeded
                    self.assertIn(f"ended {step} ok", tool.step(step))
                (data / "database").write_text("newest")
                self.assertIn("ended restore ok", tool.step("restore"))
                self.assertEqual((data / "database").read_text(), back)

    def test_an_upgrade(self):
        """Another program and the old one again, with no data but the upgrade's own; and how one is run meanwhile."""
        with World() as world:
            tool = world.commands()
            self.assertIn("command.program is not set", tool.ask("beside v2", "beside", "fault"))
            tool.quit()
            show = 'echo "$STAGGER_TURN_STEP of \'$STAGGER_TURN_TARGET\'" >> "%s/told"' % world.folder
            tool = world.commands(*(f"--command-{step}={world.script(step, show)}" for step in ("reinit", "restore")),
                                  "--command-program=/opt/node 'of mine'")
            self.assertEqual(tool.ask("beside v2", "beside", "fault"), "beside 'env' 'STAGGER_TURN_TARGET=v2' /opt/node 'of mine'")
            for words in ("upgrade stop v2", "upgrade reinit v2", "upgrade start v2", "return stop ", "return reinit ", "return start "):
                self.assertIn(" ok ", tool.ask(words, "ended"))
            self.assertEqual(world.called(), ["stop", "reinit", "start", "stop", "restore", "start"])
            self.assertEqual((world.folder / "told").read_text(), "reinit of 'v2'\nrestore of ''\n")

    def test_the_hooks_of_an_export(self):
        with World() as world:
            show = 'echo "$STAGGER_TURN_HOOK $STAGGER_TURN_STEP of $STAGGER_TURN_TARGET"'
            tool = world.commands(f"--pre-export={world.script('before', show)}", f"--post-export={world.script('after', 'exit 4')}")
            self.assertIn("hooked ok", tool.ask("export pre", "hooked"))
            self.assertIn("progress hooks.pre_export: pre export of v2", tool.lines)
            self.assertIn("hooks.post_export: ended with status 4", tool.ask("export post", "hooked failed"))
            self.assertIn(" ok ", tool.step("stop"))
            self.assertEqual(world.called(), ["before", "after", "stop"])

    def test_what_is_not_set(self):
        with World() as world:
            at = [f"--command-{step}=true" for step in ("stop", "start")]
            for flags, fault in (
                    ([], "^fault command.stop: not set, but runtime.driver is command"),
                    (at[:1], "^fault command.start: not set, but runtime.driver is command"),
                    (at + ["--command-reboots-host=yes"], "^fault command.reinit: not set, but command.reboots_host is yes"),
                    (at + ["--command-health='x"], "^fault .*command.health: a quotation mark")):
                with self.subTest(flags):
                    tool = world.tool("--runtime=command", *flags)
                    self.assertRegex(tool.until("fault", "ready"), fault)
                    self.assertEqual(tool.quit(), 1)
            tool = world.tool("--runtime=command", *at)
            for step in STEPS:
                self.assertIn(" ok ", tool.step(step))

    def test_what_goes_wrong(self):
        with World() as world:
            for more, text in (("exit 3", "ended with status 3"),
                               ("echo one; echo the disk is full >&2; exit 3", "ended with status 3: the disk is full"),
                               ("kill -9 $$", "was killed by signal 9 (Killed)"),
                               ("kill -15 $$", "was killed by signal 15 (Terminated)")):
                tool = world.commands(f"--command-stop={world.script('bad', more)}")
                self.assertEqual(tool.step("stop"), f"ended stop failed command.stop: {text}")
                self.assertIn("ended start ok", tool.step("start"))
                tool.quit()
            for command, text in (("/no/such/thing", "No such file or directory"), ("no-such-thing-anywhere", "No such file"),
                                  (world.folder, "Permission denied"), (world.boot, "Permission denied")):
                tool = world.commands(f"--command-stop='{command}'")
                self.assertRegex(tool.step("stop"), f"^ended stop failed command.stop: .*: cannot be run: {text}")
                tool.quit()

    def test_too_long(self):
        for more in ("sleep 1000", "trap '' TERM; while true; do sleep 1000 & wait; done", "sleep 1000 & wait"):
            with self.subTest(more), World() as world:
                command = world.script("slow", f"echo $$ > '{world.folder}/pid'\n{more}")
                tool = world.commands(f"--command-stop={command}", "--hooks-timeout=2s")
                self.assertEqual(tool.step("stop"), "ended stop failed command.stop: took longer than 2s")
                self.assertFalse(alive(int((world.folder / "pid").read_text(encoding="ascii"))))

    def test_output(self):
        with World() as world:
            more = r"printf 'one\n\ntw\001o\r\n%0700d\nlast' 7; echo oops >&2"
            tool = world.commands(f"--command-stop={world.script('loud', more)}")
            tool.step("stop")
            lines = [l.removeprefix("progress command.stop: ") for l in tool.lines if l.startswith("progress")]
            self.assertEqual([lines[0], lines[1], lines[-1]], ["one", "tw?o", "lastoops"])
            self.assertEqual(set(lines[2].rstrip(".")), {"0"})  # and the mark of a cut
            self.assertLess(len(lines[2]), 500)

    def test_output_without_end(self):
        """It fills neither the disk nor our time."""
        with World() as world:
            tool = world.commands(f"--command-stop={world.script('loud', 'exec yes')}", "--hooks-timeout=2s")
            self.assertIn("took longer than 2s", tool.step("stop"))
            self.assertLess((world.agent / "commands.log").stat().st_size, 256 << 20)
            self.assertIn("ended start ok", tool.step("start"))

    def test_what_a_start_leaves_behind(self):
        """A node in the background, whose output nobody reads any more."""
        with World() as world:
            pid = world.folder / "pid"
            loop = f"(while true; do echo alive; sleep 0.02; done) & echo $! > '{pid}'"
            tool = world.commands(f"--command-start={world.script('start', loop)}")
            self.assertIn("ended start ok", tool.step("start"))
            node = int(pid.read_text(encoding="ascii"))
            try:
                tool.kill()
                size = (world.agent / "commands.log").stat().st_size
                wait_for(lambda: (world.agent / "commands.log").stat().st_size > size + 50, "it goes on")
                self.assertTrue(alive(node))
            finally:
                os.kill(node, signal.SIGKILL)

    def test_health(self):
        with World() as world:
            mark = world.folder / "up"
            health = world.script("health", f"test -e '{mark}'")
            tool = world.commands(f"--command-health={health}", f"--command-start={world.script('start', f'touch {chr(39)}{mark}{chr(39)}')}")
            tool.say("supervise")
            self.assertEqual(tool.until("changed"), "changed down command.health: ended with status 1")
            self.assertEqual(tool.step("start"), "ended start ok started, and command.health reports that it is running")
            self.assertIn("changed up the node runs", tool.lines)
            self.assertEqual(tool.ask("falls", "falls"), "falls 0")
            tool.quit()
            mark.unlink()
            tool = world.commands(f"--command-health={health}", "--hooks-timeout=2s")
            self.assertEqual(tool.step("start"), "ended start failed command.health: ended with status 1")
            tool.quit()
            tool = world.commands(f"--command-health={health}")  # else it waits for ten minutes
            tool.say("step start")
            tool.until("changed starting")
            tool.say("hurry")
            self.assertEqual(tool.until("ended"), "ended start failed command.health: ended with status 1")

    def test_exits_that_no_command_tells(self):
        """What keeps the node alive has started it again at once, so that command.health finds it up each time."""
        for health in ((), ("--command-health=true",)):
            with World() as world:
                tool = world.commands(*health)
                self.assertEqual(tool.step("stop").split()[:3], ["ended", "stop", "ok"])
                tool.say("closed")
                self.assertEqual(tool.ask("falls", "falls"), "falls 0")
                self.assertEqual(tool.step("start").split()[:3], ["ended", "start", "ok"])
                for falls in (1, 2):
                    self.assertIn("the node has exited: nobody listens", tool.ask("closed", "changed"))
                    if health:
                        tool.until("changed up")
                    self.assertEqual(tool.ask("falls", "falls"), f"falls {falls}")

    def test_one_that_runs_is_not_started(self):
        """A script such as `sekaid start & echo $! >pid` would then stop the wrong one."""
        with World() as world:
            mark = world.folder / "up"
            health, start = world.script("health", f"test -e '{mark}'"), world.script("start", f"touch '{mark}'")
            tool = world.commands(f"--command-health={health}", f"--command-start={start}")
            self.assertIn(" ok started", tool.step("start"))
            self.assertEqual(tool.step("start"), "ended start ok command.health reports that it is already running")
            self.assertEqual(world.called().count("start"), 1)
            mark.unlink()
            self.assertIn(" ok started", tool.step("start"))
            self.assertEqual(world.called().count("start"), 2)

    def test_one_that_was_left_behind_is_waited_for(self):
        for ends in (True, False):
            with self.subTest(ends=ends), World() as world:
                go = world.folder / "go"
                more = f"echo $$ >> '{world.folder}/pids'\nwhile ! test -e '{go}'; do sleep 0.02; done\necho done >> '{world.calls}'"
                flags = [f"--command-stop={world.script('stop', more)}", f"--hooks-timeout={'60s' if ends else '2s'}"]
                tool = world.commands(flags[0])
                tool.say("step stop")
                wait_for(lambda: world.called() == ["stop"], "it runs")
                tool.kill()
                tool = world.commands(*flags)
                tool.say("step stop")
                tool.ask("state", "state")
                if ends:
                    self.assertEqual(world.called(), ["stop"])
                    go.touch()
                    self.assertIn("ended stop ok", tool.until("ended"))
                    self.assertEqual(world.called(), ["stop", "done", "stop", "done"])
                else:
                    self.assertIn("took longer", tool.until("ended"))
                    self.assertEqual(world.called(), ["stop", "stop"])
                for pid in (world.folder / "pids").read_text(encoding="ascii").split():
                    self.assertFalse(alive(int(pid)))

    def test_never_two_at_once(self):
        """The agent is killed before each call that changes something, and the next one begins at once."""
        point = 0
        while True:
            point += 1
            with self.subTest(point), World() as world:
                more = f"mkdir '{world.folder}/busy' || echo overlap >> '{world.calls}'\nsleep 0.1\nrmdir '{world.folder}/busy'"
                flag = f"--command-stop={world.script('stop', more)}"
                tool = world.commands(flag, environment={"RUNTIME_TOOL_DIE": str(point)})
                if tool.step("stop"):
                    break
                tool.close()
                tool = world.commands(flag)
                self.assertIn("ended stop ok", tool.step("stop"))
                self.assertNotIn("overlap", world.called())
        self.assertGreater(point, 3)


class Hooks(unittest.TestCase):
    def flags(self, world):
        return [f"--{hook}={world.script(hook)}" for hook in HOOKS]

    def test_order(self):
        with World() as world:
            tool = world.commands(*self.flags(world))
            for step in STEPS:
                self.assertIn(" ok ", tool.step(step))
            self.assertEqual(world.called(), [
                "pre-stop", "stop", "post-stop", "pre-reinit", "reinit", "post-reinit", "pre-start", "start",
                "post-start", "stop", "restore", "pre-start", "start", "post-start"])

    def test_with_the_process_driver(self):
        with World() as world:
            tool = world.node(*self.flags(world), f"--post-start={world.script('post-start', 'echo up')}")
            tool.say("supervise")
            tool.until("progress hooks.post_start: up")
            self.assertIn(" ok ", tool.step("start"))  # asked for again, because the node says nothing: it is no other start
            self.assertEqual(world.called(), ["pre-start", "post-start"])
            for step in STEPS:
                self.assertIn(" ok ", tool.step(step))
            self.assertEqual(world.called()[2:], [*HOOKS, "pre-start", "post-start"])
            self.assertIn(" ok ", tool.step("start"))
            os.kill(world.running()[0][0], signal.SIGKILL)
            tool.until("progress hooks.post_start: up")
            self.assertEqual(world.called()[10:], ["pre-start", "post-start"])

    def test_a_start_that_joins_the_drivers_own_runs_no_hook_twice(self):
        with World() as world:
            tool = world.node(*self.flags(world))
            tool.say("supervise")
            self.assertIn(" ok ", tool.step("start"))
            self.assertEqual(world.called(), ["pre-start", "post-start"])

    def test_those_of_a_rollback_get_no_version_to_install(self):
        with World() as world:
            told = world.folder / "told"
            hook = world.script("pre", f'echo "$STAGGER_TURN_STEP:$STAGGER_TURN_TARGET" >>"{told}"')
            tool = world.commands(f"--pre-start={hook}")
            tool.ask("aim v2", "aimed")
            for step in STEPS:
                self.assertIn(" ok ", tool.step(step))
            self.assertEqual(told.read_text().split(), ["start:v2", "restore:"])

    def test_one_that_follows_no_stop_lowers_no_signing_state(self):
        with World() as world:
            state = world.home / "data/priv_validator_state.json"
            state.write_text('{"height": "90"}')
            hook = world.script("pre", f"""echo '{{"height": "50"}}' >"{state}" """)
            tool = world.node(f"--pre-start={hook}")
            tool.say("supervise")
            tool.until("changed up")
            self.assertIn('"90"', state.read_text())
            for step in ("stop", "reinit", "restore"):
                self.assertIn(" ok ", tool.step(step))
            self.assertIn('"90"', state.read_text())

    def test_the_drivers_own_start_waits_for_the_hook_of_a_step(self):
        """The step begins in the pause after a crash, which ends while its hook is running."""
        with World() as world:
            slow, events = world.folder / "slow", world.home / "data/events"
            hook = world.script("pre", f'[ ! -e "{slow}" ] || {{ sleep 2; cp "{events}" "{slow}"; }}')
            tool = world.node(f"--pre-start={hook}", "--process-restart=1s")
            self.assertIn(" ok ", tool.step("start"))
            slow.touch()
            wait_for(world.running, "the node runs")
            os.kill(world.running()[0][0], signal.SIGKILL)
            tool.until("changed starting")
            self.assertIn(" ok ", tool.step("start"))
            self.assertEqual(slow.read_text().count("start "), 1)

    def test_neither_a_rollback_nor_the_drivers_own_start_depends_on_them(self):
        for way in ("exit 5", "exec sleep 1000"):
            with self.subTest(way), World() as world:
                tool = world.node(f"--pre-start={world.script('pre', way)}", f"--post-start={world.script('post', 'exit 6')}", "--hooks-timeout=1s")
                tool.say("supervise")
                tool.until("changed up")
                for step in ("stop", "reinit", "restore"):
                    self.assertIn(" ok ", tool.step(step))
                self.assertEqual(world.called()[-2:], ["pre", "post"])

    def test_one_that_fails(self):
        for hook in HOOKS:
            with self.subTest(hook), World() as world:
                when, step = hook.split("-")
                tool = world.commands(*self.flags(world), f"--{hook}={world.script('bad', 'exit 5')}")
                self.assertEqual(tool.step(step), f"ended {step} failed hooks.{when}_{step}: ended with status 5")
                self.assertEqual(world.called(), ["bad"] if when == "pre" else [f"pre-{step}", step, "bad"])

    def test_environment(self):
        with World() as world:
            out = world.folder / "out"
            tell = world.script("tell", f"env | grep STAGGER_TURN_ | sort > '{out}'; echo \"$@\" >> '{out}'")
            tool = world.node(f"--pre-reinit={tell}", f"--post-start={tell}")
            tool.ask("aim v2", "aimed")

            def told(hook, step, previous):
                return [
                    "STAGGER_TURN_ATTEMPT=2", "STAGGER_TURN_CHAIN=chain-1", "STAGGER_TURN_HEIGHT=4711",
                    f"STAGGER_TURN_HOOK={hook}", f"STAGGER_TURN_PREVIOUS={previous}", f"STAGGER_TURN_STEP={step}",
                    "STAGGER_TURN_TARGET=v2", "STAGGER_TURN_VALIDATOR=00112233445566778899AABBCCDDEEFF00112233",
                    "--for a turn"]
            tool.step("stop")
            self.assertIn(" ok ", tool.step("reinit"))
            self.assertEqual(out.read_text(encoding="ascii").splitlines(), told("pre", "reinit", "genesis"))
            self.assertIn(" ok ", tool.step("start"))
            self.assertEqual(out.read_text(encoding="ascii").splitlines(), told("post", "start", "genesis"))
            tool.quit()
            tool = world.commands(f"--command-stop={tell}", environment={"STAGGER_TURN_STEP": "not ours"})
            tool.step("stop")
            self.assertEqual(out.read_text(encoding="ascii").splitlines(), told("", "stop", ""))

    def test_none(self):
        """Without a driver nothing is rebooted; hooks do not change that, and nobody is left where he cannot go on."""
        with World() as world:
            tool = world.tool()
            self.assertRegex(tool.ask("check v2", "checked"), "^checked failed runtime.driver is none")
            for step, word in (("stop", "ok"), ("reinit", "failed"), ("restore", "ok"), ("start", "ok")):
                self.assertRegex(tool.step(step), f"^ended {step} {word} runtime.driver is none")


class HostReboots(unittest.TestCase):
    def tool(self, world, more="", *flags):
        return world.commands("--command-reboots-host=yes", f"--command-reinit={world.script('reboot', more)}", *flags)

    def reboot(self, world, boot="99999999-2222-3333-4444-555555555555"):
        world.boot.write_text(boot, encoding="ascii")

    def test_waits_for_packages(self):
        """Between a kernel's files and its initrd a host is not rebooted."""
        with World() as world:
            tool = self.tool(world)
            self.assertIn(" ok ", tool.step("stop"))
            with open(world.boot, "r+", encoding="ascii") as lock:
                fcntl.lockf(lock, fcntl.LOCK_EX)
                tool.say("step reinit")
                tool.until("progress packages are being installed")
                self.assertNotIn("reboot", world.called())
            tool.until("progress waiting for the reboot")
            tool.kill()

    def test_is_done_once(self):
        with World() as world:
            tool = self.tool(world)
            self.assertIn(" ok ", tool.step("stop"))
            tool.say("step reinit")
            tool.until("progress waiting for the reboot")
            tool.kill()
            self.reboot(world)
            tool = self.tool(world)
            self.assertEqual(tool.step("reinit"), "ended reinit ok this host has been rebooted")
            self.assertEqual(tool.step("reinit"), "ended reinit ok this host has been rebooted")
            self.assertIn(" ok ", tool.step("start"))
            self.assertEqual(world.called(), ["stop", "reboot", "start"])

    def test_start_runs_although_the_node_has_started_with_the_host(self):
        with World() as world:
            (world.home / "data/state.db").mkdir(parents=True)
            world.agent.chmod(0o700)
            tool = self.tool(world, "", f"--process-home={world.home}")
            with open(world.home / "data/state.db/LOCK", "w", encoding="ascii") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                self.assertIn("ended start ok", tool.step("start"))
            self.assertEqual(world.called(), ["start"])

    def test_the_next_turn_reboots_again(self):
        with World() as world:
            for boot in ("a", "b", "c"):
                tool = self.tool(world)
                self.assertIn(" ok ", tool.step("stop"))
                tool.say("step reinit")
                tool.until("progress waiting for the reboot")
                tool.kill()
                self.reboot(world, boot)
                tool = self.tool(world)
                self.assertEqual(tool.step("reinit"), "ended reinit ok this host has been rebooted")
                self.assertIn(" ok ", tool.step("start"))
                tool.kill()
            self.assertEqual(world.called().count("reboot"), 3)

    def test_killed_in_the_command(self):
        """The host goes down while the command runs, or before it does: the reboot counts, a mere death does not."""
        with World() as world:
            tool = self.tool(world, "sleep 1000")
            tool.say("step reinit")
            wait_for(lambda: world.called() == ["reboot"], "the command runs")
            tool.kill()
            tool = self.tool(world, "sleep 1000", "--hooks-timeout=2s")
            self.assertIn("took longer", tool.step("reinit"))
            self.assertEqual(world.called(), ["reboot", "reboot"])
            tool.kill()
            self.reboot(world)
            tool = self.tool(world)
            self.assertEqual(tool.step("reinit"), "ended reinit ok this host has been rebooted")

    def test_fails(self):
        with World() as world:
            tool = self.tool(world, "exit 4")
            self.assertEqual(tool.step("reinit"), "ended reinit failed command.reinit: ended with status 4")
            tool.quit()
            tool = self.tool(world, "", "--hooks-timeout=2s")
            self.assertRegex(tool.step("reinit"), "^ended reinit failed command.reinit has succeeded, but this host was not"
                             " rebooted within 2s")

    def test_what_cannot_be_noted(self):
        with World() as world:
            tool = world.commands("--command-reboots-host=yes", environment={"RUNTIME_TOOL_FORGETS": "1"})
            self.assertRegex(tool.step("reinit"), "^ended reinit failed nothing was done: .*journal")
            tool.quit()
            world.boot.unlink()
            tool = self.tool(world)
            self.assertRegex(tool.step("reinit"), "^ended reinit failed command.reboots_host: .*boot_id cannot be read")
            self.assertEqual(world.called(), [])

    def test_what_another_driver_kept(self):
        for kept in ("", "process v2 genesis boot:old", "rubbish", "command", "command  ", "command a b " + "c" * 300,
                     "x" * 499, "command - - -", "\1\2 \3 \4 \5"):
            with self.subTest(kept=kept), World() as world:
                (world.agent / "kept").write_text(kept, encoding="ascii")
                tool = self.tool(world, "exit 4")
                self.assertIn("ended reinit failed command.reinit: ended with status 4", tool.step("reinit"))


if __name__ == "__main__":
    if not os.environ.get("RUNTIME_TOOL"):
        sys.exit("RUNTIME_TOOL does not name tests/runtime_tool")
    unittest.main()
