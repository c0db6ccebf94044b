"""The systemd driver against a stand-in for systemd on a private bus (tests/node/systemd_standin.c): a machine where systemd
is not process 1 has no other. What is shown is that the driver speaks the protocol and survives what can go wrong on
the way; not that systemd does what the stand-in does.

    RUNTIME_TOOL=build/dev/tests/runtime_tool SYSTEMD_STANDIN=build/dev/tests/systemd_standin \\
        python3 -m tests.runtime.test_runtime_systemd [TEST...]

Needs dbus-daemon (apt-get install dbus-daemon); without it nothing is tested, with status 77.
"""
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.runtime_case import AT_ONCE, LASTS, TOOL, Tool

STANDIN = os.environ.get("SYSTEMD_STANDIN", "")
CONFIG = """<!DOCTYPE busconfig PUBLIC "-//freedesktop//DTD D-Bus Bus Configuration 1.0//EN"
 "http://www.freedesktop.org/standards/dbus/1.0/busconfig.dtd">
<busconfig><listen>%s</listen><auth>EXTERNAL</auth><policy context="default">
<allow user="*"/><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>
"""


class Bus:
    """dbus-daemon and the stand-in."""

    def __init__(self, folder):
        self.address = "unix:path=" + os.path.join(folder, "bus")
        self.config = os.path.join(folder, "bus.conf")
        Path(self.config).write_text(CONFIG % self.address, encoding="ascii")
        self.daemon = self.standin = None
        self.lines = []

    def start(self):
        self.daemon = subprocess.Popen(["dbus-daemon", "--config-file=" + self.config, "--nofork", "--print-address"],
                                       stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        assert self.daemon.stdout.readline(), "dbus-daemon does not start"
        self.start_standin()

    def start_standin(self):
        self.standin = subprocess.Popen([STANDIN, self.address], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.until("ready")

    def until(self, beginning):
        for line in self.standin.stdout:
            self.lines.append(line.rstrip("\n"))
            if line.startswith(beginning):
                return line.rstrip("\n")
        raise AssertionError("the stand-in ended; it said %r" % self.lines)

    def tell(self, line):
        self.standin.stdin.write(line + "\n")
        self.standin.stdin.flush()
        self.until("took " + line)

    def called(self):
        """What was called up to now, but for looks."""
        self.tell("mark x")
        calls = [line.split()[1] for line in self.lines if line.startswith("called")]
        return [call for call in calls if call != "LoadUnit"]

    def stop(self):
        for process in (self.daemon, self.standin):
            if process is None:
                continue
            process.kill()
            process.wait()
            for pipe in (process.stdin, process.stdout):
                if pipe:
                    try:
                        pipe.close()
                    except BrokenPipeError:
                        pass
        self.standin = self.daemon = None


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="stagger-systemd-")
        self.bus = Bus(self.folder)
        self.bus.start()
        self.tools = []

    def tearDown(self):
        for tool in self.tools:
            if not tool.process.stdout.closed:
                tool.quit()
        self.bus.stop()
        shutil.rmtree(self.folder)

    def tool(self, *flags, unit="node", address=None, environment=None):
        tool = Tool(self.folder, "--runtime=systemd", "--systemd-unit=" + unit,
                    "--systemd-bus=" + (address or self.bus.address), *flags, environment=environment or AT_ONCE)
        self.tools.append(tool)
        return tool

    def ok(self, tool, step):
        ended = tool.step(step)
        self.assertTrue(ended and ended.startswith("ended %s ok" % step), tool.lines)
        return ended

    def fails(self, tool, step, *parts):
        ended = tool.step(step)
        self.assertTrue(ended and ended.startswith("ended %s failed" % step), tool.lines)
        for part in parts:
            self.assertIn(part, ended)
        return ended

    def script(self, text):
        path = os.path.join(self.folder, "reinit")
        Path(path).write_text("#!/bin/sh\n" + text, encoding="ascii")
        os.chmod(path, 0o700)
        return "--systemd-reinit=" + path


class Turns(Case):
    def test_a_turn(self):
        out = os.path.join(self.folder, "out")
        tool = self.tool(self.script('echo "$STAGGER_TURN_STEP $STAGGER_TURN_TARGET" >> %s\necho working\n' % out))
        self.assertIn("is active (running)", tool.until("changed up"))
        self.assertIn("node.service is active", tool.ask("check v2", "checked ok"))
        tool.ask("aim v2", "aimed")
        self.assertIn("is stopped", self.ok(tool, "stop"))
        self.ok(tool, "stop")
        self.ok(tool, "reinit")
        self.assertIn("working", "".join(tool.lines))
        self.ok(tool, "start")
        self.ok(tool, "start")
        self.assertEqual(self.bus.called(), ["StopUnit", "StartUnit"])
        self.assertEqual(Path(out).read_text(encoding="ascii"), "reinit v2\n")
        self.ok(tool, "restore")
        self.assertEqual(Path(out).read_text(encoding="ascii"), "reinit v2\nrestore v2\n")
        self.assertEqual(self.bus.called(), ["StopUnit", "StartUnit", "StopUnit", "ResetFailedUnit", "StartUnit"])

    def test_the_start_after_a_restore_waits_for_the_gate(self):
        mark = Path(self.folder, "maintenance")
        tool = self.tool(self.script("echo once >>%s\n" % mark))
        tool.ask("step restore", "progress it is not started: it is stopped for maintenance")
        self.assertNotIn("StartUnit", self.bus.called())
        mark.unlink()
        self.assertIn("ended restore ok", tool.until("ended"))
        self.assertFalse(mark.exists(), "the command has run again")

    def test_a_unit_that_is_stopped_for_maintenance_while_it_settles_stays_down(self):
        tool = self.tool(environment={**AT_ONCE, "RUNTIME_TOOL_STAY": "600000"})
        tool.until("changed up")
        tool.say("step start")
        tool.ask("state", "state")
        Path(self.folder, "maintenance").touch()
        self.bus.tell("state inactive dead success")
        tool.until("progress it is not started: it is stopped for maintenance")
        self.assertNotIn("StartUnit", self.bus.called())

    def test_given_up_after_a_good_start(self):
        """The new version exits again and again, and has used up its starts; another agent is asked to restore. What only tidies up may fail."""
        out = os.path.join(self.folder, "out")
        for state in ("activating auto-restart exit-code", "failed failed start-limit-hit", "active running success"):
            with self.subTest(state):
                script = self.script('echo "$STAGGER_TURN_STEP $STAGGER_TURN_TARGET" >%s\n[ $STAGGER_TURN_STEP = reinit ]\n' % out)
                tool = self.tool(script)
                tool.ask("aim v2", "aimed")
                for step in ("stop", "reinit", "start"):
                    self.ok(tool, step)
                self.bus.tell("state " + state)
                tool.kill()
                tool = self.tool(script, environment={**AT_ONCE, "RUNTIME_TOOL_ATTEMPT": "1"})
                self.fails(tool, "restore", "systemd.reinit: ended with status 1")
                tool.quit()
                tool = self.tool(script)
                self.ok(tool, "restore")
                self.assertEqual(Path(out).read_text(encoding="ascii"), "restore v2\n")
                self.assertEqual(self.bus.called()[-2:], ["ResetFailedUnit", "StartUnit"])
                tool.quit()

    def test_who_stops_with_the_node_is_started_again(self):
        self.bus.tell("mood followed")
        tool = self.tool()
        tool.until("changed up")
        self.assertIn("a turn stops and starts with it: feeder.service", tool.ask("check", "checked ok"))
        self.ok(tool, "stop")
        self.ok(tool, "start")
        self.assertIn("feeder.service was stopped with the node, and is started again", "".join(tool.lines))
        self.assertEqual(self.bus.called(), ["StopUnit", "StartUnit", "StartUnit"])

    def test_an_upgrade(self):
        """The unit runs what `current` leads to: it is led to the new program, and back."""
        home = Path(self.folder, "home")
        for version in ("genesis", "upgrades/v2"):
            binary = home / "cosmovisor" / version / "bin" / "node"
            binary.parent.mkdir(parents=True)
            binary.write_text("#!/bin/sh\n")
            binary.chmod(0o700)
        tool = self.tool()
        self.assertIn("process.home", tool.ask("beside v2", "fault", "beside"))
        tool.quit()
        tool = self.tool("--process-home=%s" % home, "--process-name=node")
        tool.until("changed up")
        self.assertIn(f"{home}/cosmovisor/upgrades/v2/bin/node'", tool.ask("beside v2", "fault", "beside"))
        self.assertIn("v3", tool.ask("beside v3", "fault", "beside"))
        for way, version in (("upgrade", "v2"), ("return", "genesis")):
            for step in ("stop", "reinit", "start"):
                self.assertIn(" ok ", tool.ask(f"{way} {step} {version}", "ended"))
            self.assertEqual(os.path.basename(os.readlink(home / "cosmovisor" / "current")), version)
        self.bus.tell("exec /usr/bin/env")
        self.ok(tool, "start")
        self.assertRegex(tool.ask("beside v2", "fault", "beside"), "node.service runs /usr/bin/env, not .*systemd.reinit")
        self.bus.tell(f"exec {home}/cosmovisor/current/bin/node")
        self.ok(tool, "start")
        tool.ask("beside v2", "beside")

    def test_a_unit_that_is_active_is_no_node(self):
        """It may have no process, or one that waits for a container. Each look asks anew."""
        tool = self.tool()
        for runs, seen in (("", "unseen"), ("/usr/bin/docker compose up", "unseen"), ("/usr/bin/docker start -a node", "unseen"),
                           ("/var/lib/dcl/cosmovisor/current/bin/dcld start --home /var/lib/dcl", "seen"), ("/usr/bin/dcld version", "unseen")):
            if runs:
                self.bus.tell("runs " + runs)
            self.ok(tool, "start")
            self.assertEqual(tool.ask("node", "node "), "node " + seen, runs)
        self.bus.tell("runs dcld start")
        self.ok(tool, "stop")
        self.assertEqual(tool.ask("node", "node "), "node unseen")

    def test_without_a_command(self):
        tool = self.tool()
        self.assertIn("systemd.reinit", tool.ask("check v2", "checked failed"))
        self.assertIn("", tool.ask("check ", "checked ok"))
        for step in ("stop", "reinit", "start", "stop", "restore", "restore"):
            self.ok(tool, step)
        self.assertEqual(self.bus.called(), ["StopUnit", "StartUnit", "StopUnit", "ResetFailedUnit", "StartUnit"])

    def test_reinit_stops_first_and_reloads_after(self):
        tool = self.tool(self.script("exit 0\n"))
        self.bus.tell("mood stale")
        self.ok(tool, "reinit")
        self.assertEqual(self.bus.called(), ["StopUnit", "Reload"])

    def test_a_command_that_fails(self):
        tool = self.tool(self.script("exit 3\n"))
        self.ok(tool, "stop")
        self.fails(tool, "reinit", "systemd.reinit: ended with status 3")

    def test_a_failed_unit_is_started(self):
        self.bus.tell("state failed failed exit-code")
        tool = self.tool()
        self.assertIn("(exit-code)", tool.until("changed down"))
        self.ok(tool, "start")
        self.assertEqual(self.bus.called(), ["ResetFailedUnit", "StartUnit"])

    def test_a_stop_that_takes_its_time(self):
        self.bus.tell("mood stuck")
        tool = self.tool()
        tool.say("step stop")
        self.bus.until("state deactivating")
        self.bus.tell("finish done")
        self.assertIn("is stopped", tool.until("ended stop ok"))

    def test_lost_signals(self):
        self.bus.tell("mood deaf")
        tool = self.tool()
        for step in ("stop", "start"):
            self.ok(tool, step)

    def test_changes_without_a_step(self):
        tool = self.tool()
        tool.until("changed up")
        self.bus.tell("state refreshing refresh-extensions success")
        tool.until("changed up the unit node.service is refreshing")
        self.bus.tell("state activating auto-restart exit-code")
        tool.until("changed starting")
        self.bus.tell("state failed failed signal")
        self.assertIn("(signal)", tool.until("changed down"))

    def test_each_exit_is_told_once(self):
        """systemd may have started the unit again before anyone looks."""
        tool = self.tool()
        self.ok(tool, "start")
        self.bus.tell("state activating auto-restart exit-code")
        self.assertIn("has exited: it is activating (exit-code)", tool.until("changed starting"))
        self.bus.tell("restarts 1")
        self.bus.tell("state active running success")
        tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 1")
        self.bus.tell("restarts 2")
        self.bus.tell("state active running success")
        self.assertIn("was restarted: 2 times so far", tool.until("changed starting"))
        tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 2")
        self.bus.tell("state failed failed start-limit-hit")
        self.assertIn("(start-limit-hit)", tool.until("changed down"))
        self.bus.tell("restarts 0")  # someone has started it by hand
        self.bus.tell("state active running success")
        tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 3")

    def test_exits_that_no_agent_has_seen(self):
        self.bus.tell("restarts 2")
        self.bus.tell("state active running success")
        for trial, falls in (("1", 1), ("0", 0)):
            with self.subTest(trial=trial):
                tool = self.tool(environment={"RUNTIME_TOOL_TRIAL": trial, "RUNTIME_TOOL_ATTEMPT": "1"})
                tool.until("changed up")
                self.assertEqual(tool.ask("falls", "falls"), f"falls {falls}")
                tool.quit()

    def test_a_stop_by_hand_is_no_exit(self):
        tool = self.tool()
        self.ok(tool, "start")
        for _ in range(3):
            self.bus.tell("finish by-hand")
            tool.until("changed down")
            self.bus.tell("state active running success")
            tool.until("changed up")
        self.assertEqual(tool.ask("falls", "falls"), "falls 0")


class Faults(Case):
    def test_starts_that_fail(self):
        for mood, words in (("crash", "failed (exit-code)"), ("loop", "activating (exit-code)")):
            self.bus.tell("state inactive dead success")
            self.bus.tell("mood " + mood)
            tool = self.tool(environment=LASTS)
            self.fails(tool, "start", words, "journalctl -u node.service")

    def test_a_start_that_ends_again_and_again(self):
        """Between two runs it is down for less than a look."""
        self.bus.tell("state inactive dead success")
        tool = self.tool(environment=LASTS)
        tool.say("step start")
        tool.until("changed up")
        self.bus.tell("state active running success")
        self.assertIn("it ends, and is started again", tool.until("ended start failed"))

    def test_jobs_that_fail(self):
        self.bus.tell("mood stuck")
        tool = self.tool()
        for step, before, result in (("stop", "deactivating", "timeout"), ("start", "activating", "timeout"),
                                     ("stop", "deactivating", "canceled")):
            self.bus.tell("state %s x success" % ("active" if step == "stop" else "inactive"))
            tool.say("step " + step)
            self.bus.until("state " + before)
            self.bus.tell("finish " + result)
            ended = tool.until("ended")
            self.assertIn("ended %s failed" % step, ended)
            self.assertIn(result, ended)

    def test_refusals(self):
        for mood, *words in (("denied", "polkit", "manage-units"), ("password", "polkit"), ("nounit", "no unit", "systemd.unit"),
                             ("odd", "systemd says about node.service: it is ? refused")):
            self.bus.tell("mood good")
            self.bus.tell("state active running success")
            tool = self.tool()
            tool.until("changed up")
            self.bus.tell("mood " + mood)
            self.fails(tool, "stop", *words)
            tool.quit()

    def test_units_that_are_none(self):
        for load, word in (("not-found", "there is no unit"), ("masked", "unmask"), ("bad-setting", "systemctl status")):
            self.bus.tell("load " + load)
            self.bus.tell("state inactive dead success")
            tool = self.tool()
            self.fails(tool, "start", word)
            self.assertIn(word, tool.ask("check ", "checked failed"))
            tool.quit()
        self.bus.tell("load not-found")
        self.fails(self.tool(), "stop", "there is no unit")

    def test_garbled(self):
        self.bus.tell("mood garbled")
        self.fails(self.tool(), "stop", "systemd says about node.service")

    def test_no_systemd_on_the_bus(self):
        self.bus.standin.kill()
        self.bus.standin.wait()
        tool = self.tool()
        self.fails(tool, "stop", "systemd is not on this bus", "runtime.driver")
        self.assertEqual(tool.ask("state", "state").split()[1], "unknown")

    def test_settings(self):
        for flags, words in (((), "systemd.unit is not set"), (("--systemd-unit=a b",), "is not the name of a unit"),
                             (("--systemd-unit=a", "--systemd-bus=nonsense"), "is not an address")):
            tool = Tool(self.folder, "--runtime=systemd", *flags)
            self.assertIn(words, tool.until("fault"))
            tool.close()

    def test_no_answer(self):
        tool = self.tool(environment={"RUNTIME_TOOL_ANSWER": "1000"})
        tool.until("changed up")
        self.bus.tell("mood silent")
        self.fails(tool, "stop", "systemd did not answer about node.service")

    def restart_bus(self, tool):
        """The tool is held in the meantime, or it could find a bus on which the stand-in has no name yet."""
        tool.process.send_signal(signal.SIGSTOP)
        try:
            self.bus.start()
        finally:
            tool.process.send_signal(signal.SIGCONT)

    def test_the_bus_goes_and_comes_back(self):
        tool = self.tool()
        tool.until("changed up")
        self.bus.stop()
        self.assertIn("is lost", tool.until("changed unknown"))
        tool.say("step stop")
        self.assertIn("there is no D-Bus at", tool.until("progress"))
        self.restart_bus(tool)
        tool.until("ended stop ok")
        self.bus.tell("mood stuck")
        tool.say("step start")
        self.bus.until("called StartUnit")
        self.bus.stop()
        tool.until("changed unknown")
        self.restart_bus(tool)
        self.bus.tell("state active running success")
        tool.until("ended start ok")

    def test_no_bus_at_all(self):
        self.bus.stop()
        tool = self.tool()
        self.assertIn("there is no D-Bus at", tool.until("changed unknown"))
        self.assertIn("there is no D-Bus at", tool.ask("check ", "checked failed"))

    def test_killed_in_the_middle(self):
        self.bus.tell("mood stuck")
        for step, before, after in (("stop", "deactivating", "inactive"), ("start", "activating", "active")):
            tool = self.tool()
            tool.say("step " + step)
            self.bus.until("state " + before)
            tool.kill()
            tool = self.tool()
            tool.say("step " + step)
            self.bus.until("called LoadUnit")
            self.bus.tell("mood good")
            self.bus.tell("finish done")
            self.assertIn("ok", tool.until("ended " + step))
            self.assertIn("changed %s" % ("down" if after == "inactive" else "up"), "\n".join(tool.lines))
            self.bus.tell("mood stuck")
            tool.quit()


def setUpModule():
    if shutil.which("dbus-daemon") is None:
        print("skipped: there is no dbus-daemon; apt-get install dbus-daemon")
        raise SystemExit(77)


if __name__ == "__main__":
    if not TOOL or not STANDIN:
        raise SystemExit("RUNTIME_TOOL and SYSTEMD_STANDIN name executables")
    unittest.main(verbosity=2)
