"""Commands to a running agent, on a devnet: what they print, their exit statuses, and what the chain shows afterwards.

The agent's runtime is a script that asks the devnet to stop and start the node. The executable is named by the
environment variable STAGGER. Every failure prints the command.
"""
import json
import os
import pty
import re
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import unittest

from tests.devnet.test_devnet_cli import STAGGER, claim_ports, run, until

DONE, USAGE, REFUSED, NO_AGENT, FAILED = range(5)
CRITICAL = 2  # of `status --check`
COMMANDS_PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "node", "guide", "JSON.md")

# The node's runtime: asks the devnet, says in `did` what it was told, and fails where a file `fail` says so. Where there is
# a file `dead` it starts nothing, and says that all went well.
RUNTIME = """#!/bin/sh
echo "$STAGGER_TURN_STEP target=$STAGGER_TURN_TARGET chain=$STAGGER_TURN_CHAIN" >> "{place}/did"
if [ -e "{place}/fail" ] && [ "$STAGGER_TURN_STEP" = reinit ]; then exit 3; fi
if [ -e "{place}/stuck" ] && [ "$STAGGER_TURN_STEP" = restore ]; then exit 3; fi
case $STAGGER_TURN_STEP in
stop) exec "{stagger}" devnet node stop 0 --dir "{place}/net" ;;
start | restore) [ -e "{place}/dead" ] || exec "{stagger}" devnet node start 0 --dir "{place}/net" ;;
esac
"""


class Place:
    """A devnet of seven, and an agent beside node 0."""

    def __init__(self):
        self.path = tempfile.mkdtemp(prefix="stagger-control-")
        self.agent = None
        made = run("devnet", "--dir", self.file("net"), "--validators", 7, "--min-validators", 4, "--block-time",
                   "200ms", "--timeout-propose", "300ms", "--base-port", claim_ports(), "--detach")
        assert made.status == 0, made
        with open(self.file("runtime"), "w") as out:
            out.write(RUNTIME.format(place=self.path, stagger=STAGGER))
        os.chmod(self.file("runtime"), 0o700)
        self.boot("1a")
        with open(self.file("net", "agents", "0.conf")) as given, open(self.file("agent.conf"), "w") as out:
            out.write(given.read())
            out.write("[charter]\nblock_time = 200ms\njoins_max = 20\nround_blocks = 60\n[agent]\ndir = %s\nexpected = 5s\n[gossip]\noff = yes\n"
                      % self.file("agent"))
            out.write("[process]\nbackups = 0\n")
            out.write("[limits]\nretry = 200ms\nattempts = 2\n[runtime]\ndriver = command\n[command]\n")
            for step in ("stop", "reinit", "start", "restore"):
                out.write("%s = %s\n" % (step, self.file("runtime")))
            out.write("[notify]\ncommand = sh -c 'echo \"$STAGGER_NEWS_LEVEL $STAGGER_NEWS_KIND $STAGGER_NEWS_TEXT\" >>%s'\n" % self.file("news"))

    def file(self, *names):
        return os.path.join(self.path, *names)

    def boot(self, name):
        with open(self.file("boot"), "w") as out:
            out.write(name + "\n")

    def start(self, idle=True):
        self.log = open(self.file("agent.log"), "a")
        self.agent = subprocess.Popen([STAGGER, "run", "--config", self.file("agent.conf")], stdin=subprocess.DEVNULL,
                                      stdout=self.log, stderr=self.log,
                                      env={**os.environ, "STAGGER_BOOT_ID_FILE": self.file("boot")})
        until(lambda: (self.say("wait", "--for", "idle", "--timeout", "2s").status == DONE) if idle
              else self.status().get("state"), "the agent runs")

    def end(self, how=signal.SIGTERM):
        if self.agent:
            self.agent.send_signal(how)
            self.agent.wait(30)
            self.log.close()
        self.agent = None

    def configure(self, text):
        self.end()
        with open(self.file("agent.conf"), "w") as out:
            out.write(text)

    def said(self):
        with open(self.file("agent.log")) as file:
            return file.read()

    def say(self, *words):
        return run(*words, "--config", self.file("agent.conf"))

    def background(self, *words):
        words = [STAGGER, *map(str, words), "--config", self.file("agent.conf")]
        return subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def status(self):
        done = self.say("status", "--json")
        return json.loads(done.out) if done.status == 0 else {}

    def on_chain(self):
        """Our validator as another node shows it."""
        done = run("chain", "validators", "--json", "--config", self.file("net", "agents", "1.conf"))
        return next(v for v in json.loads(done.out)["validators"] if v["moniker"] == "validator-0")

    def remove(self):
        self.end()
        run("devnet", "stop", "--dir", self.file("net"))
        shutil.rmtree(self.path)


class Commands(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = Place()
        cls.addClassCleanup(cls.place.remove)
        cls.place.start()

    def setUp(self):
        """Every test begins with an agent that has seen everybody live, at the boundary of an epoch."""
        until(lambda: ", 7 live" in self.place.say("turns", "--agent").out, "all are live")

    def tearDown(self):
        """Every test leaves an agent that runs and has nothing to do."""
        if not self.place.agent:
            self.place.start()
        for habit in ("dead", "fail"):
            if os.path.exists(self.place.file(habit)):
                os.unlink(self.place.file(habit))
        self.place.say("unhold")
        self.place.say("unpause")
        self.good("wait", "--for", "idle", "--timeout", "60s")

    def expect(self, status, *words):
        done = self.place.say(*words)
        self.assertEqual(done.status, status, done)
        return done

    def good(self, *words):
        done = self.expect(DONE, *words)
        self.assertEqual(done.err, "", done)
        return done

    def refused(self, status, part, *words):
        done = self.expect(status, *words)
        self.assertEqual(len(done.err.splitlines()), 1, done)
        self.assertIn("stagger %s: " % words[0], done.err)
        self.assertIn(part, done.err, done)
        return done

    # --- asking ---

    def test_status(self):
        done = self.good("status")
        for part in ("validator ", "state ", "7 of 7 validators are live", "down       nobody"):
            self.assertIn(part, done.out, done)
        trial = "; its new version is on trial" if self.place.status().get("trial") else ""  # of an earlier case's patch
        self.assertRegex(done.out, rf"^verdict +OK: this validator is signing blocks{trial}\n")
        self.assertNotRegex(done.out, "draw|gossip|epoch|floor|permit")
        self.assertNotIn("budget", re.sub(r"(?m)^trial .*(\n .*)*", "", done.out))  # a trial has a budget of its own
        self.assertRegex(self.good("status", "--details").out, r"\ndraw .*budget 2, floor 5(?s:.*)\ngossip ")
        status = self.place.status()
        self.assertEqual([status["ok"], status["errand"]], [True, "none"])
        self.assertIn(status["state"], ("IDLE", "DONE"))
        self.assertEqual([status["live"], status["draw"]["budget"], status["draw"]["floor"]], [7, 2, 5])
        self.assertEqual([status["why"], status["estimate"]], [None, None])
        # an endpoint that was looked at before it was up is looked at again within half a minute
        self.assertEqual([line for line in status["warnings"] if "cannot be reached" not in line], [])
        self.assertEqual(status["node"]["answers"], True)

    def test_status_keys_are_documented(self):
        with open(COMMANDS_PAGE) as file:
            page = file.read()
        section = page[page.index("## Commands to the agent"):]
        known = set(re.findall(r"\b[a-z][a-z0-9_]*\b", section))
        self.good("pause", "--reason", "keys", "--wait")

        def look(value):
            if isinstance(value, dict):
                for key, inner in value.items():
                    self.assertIn(key, known, "a key that node/guide/JSON.md does not name")
                    look(inner)
            elif isinstance(value, list):
                for inner in value:
                    look(inner)
        for words in (["status"], ["ok-to-stop"], ["turns", "--agent"], ["explain"], ["unpause"]):
            look(json.loads(self.place.say(*words, "--json").out))

    def test_ok_to_stop(self):
        self.assertIn("yes: ", self.good("ok-to-stop").out)
        self.good("hold")
        done = self.expect(1, "ok-to-stop")
        self.assertIn("  hold: ", done.out)
        done = self.expect(1, "ok-to-stop", "--json")
        self.assertEqual([r["code"] for r in json.loads(done.out)["reasons"]], ["hold"])
        self.good("unhold")
        self.assertEqual(json.loads(self.good("ok-to-stop", "--json").out)["ok_to_stop"], True)

    def test_turns_and_explain(self):
        done = self.good("turns", "--agent")
        self.assertRegex(done.out, r"^epoch \d+ of \S+: budget 2, floor 5, 7 live; 0 in the queue")
        past = int(done.out.split()[1])
        self.assertRegex(done.out, r"\nthis validator: .* \[(no-join|paused-since|old-round)\]\n")
        turns = json.loads(self.good("turns", "--agent", "--json").out)
        self.assertEqual([turns["order"], turns["place"]], [[], None])
        self.good("hold")
        self.assertNotRegex(self.good("status").out, r"IDLE|WAITING|DONE|\[hold\]")
        events = json.loads(self.good("history", "--json").out)["events"]
        self.assertIn("hold", [event.get("command") for event in events])
        self.assertNotRegex(self.good("explain").out, "budget|reference|foreign")
        until(lambda: json.loads(self.good("explain", "--json").out)["epoch"] > past, "the next epoch")
        self.assertRegex(self.good("explain", past).out, rf"^epoch {past}, boundary block \d+: budget 2\n")
        self.refused(NO_AGENT, "has not begun", "explain", past + 1000)
        self.refused(USAGE, "expected an epoch", "explain", "soon")

    def test_wrong_words(self):
        self.refused(USAGE, "--reason is missing", "pause")
        self.refused(USAGE, "--expected", "pause", "--reason", "x", "--expected", "fast")
        self.refused(USAGE, "--reason", "pause", "--reason", "")
        self.refused(USAGE, "--reason", "pause", "--reason", "x" * 200)
        self.refused(USAGE, "--wait", "pause", "--reason", "x", "--timeout", "5s")
        self.refused(USAGE, "--for", "wait", "--for", "rain")
        self.refused(USAGE, "--to", "reboot", "--to", "a\tb")
        self.refused(USAGE, "--agent", "turns", "--agent", "--all")
        for command in ("status", "ok-to-stop", "hold", "unhold", "unfreeze", "forget", "unpause", "reboot", "explain", "wait"):
            self.refused(USAGE, "unknown option", command, "--nonsense")
            self.assertIn("usage: stagger " + command, run(command, "--help").out)

    # --- turns by hand ---

    def test_pause_and_unpause(self):
        done = self.good("pause", "--reason", "a new disk", "--expected", "20s", "--wait")
        self.assertIn("you can stop the node now", done.out)
        ours = self.place.on_chain()
        self.assertEqual([ours["status"], ours["in_set"]], ["PAUSED", False])
        status = self.place.status()
        self.assertEqual([status["state"], status["operator_reason"]], ["OFFLINE", "a new disk"])
        self.assertEqual([d["me"] for d in status["down"]], [True])
        self.assertEqual(status["estimate"]["what"], "return")
        self.assertLess(status["estimate"]["in_ms"], 25000)
        self.good("ok-to-stop")
        self.assertIn("can stop the node", self.good("pause", "--reason", "again").out)  # it is so already
        self.assertEqual(self.good("unpause", "--wait", "--timeout", "60s").out.splitlines()[1:], [
            "waiting for the node to catch up with the chain", "returning to the validator set", "waiting for the validator's signature",
            "done: the validator is in the set"])
        ours = self.place.on_chain()
        self.assertEqual([ours["status"], ours["in_set"]], ["ACTIVE", True])
        self.refused(REFUSED, "nothing to unpause", "unpause", "--wait")
        self.assertNotIn("the node has started", self.place.said())  # it never stopped

    def test_pause_until_the_host_has_booted(self):
        self.good("pause", "--until-boot", "--reason", "a new kernel", "--wait")
        self.place.end()
        self.place.boot("1a")
        self.place.start(idle=False)  # the agent alone was started anew
        self.assertEqual(self.place.status()["state"], "OFFLINE")
        self.place.end()
        self.place.boot("2b")
        self.place.start(idle=False)
        self.good("wait", "--for", "back", "--timeout", "60s")
        self.assertEqual(self.place.on_chain()["in_set"], True)

    def test_a_queued_reboot_is_called_off(self):
        self.good("hold")
        self.good("reboot")
        self.assertEqual(self.place.status()["errand"], "reboot")
        self.assertIn("answered by validator-0", self.good("cancel").out)
        self.assertEqual(self.place.status()["errand"], "none")
        self.refused(REFUSED, "nothing to cancel", "reboot", "--cancel")

    def test_each_command_says_what_it_has_done(self):
        for command, sentence in (
                ("hold", "turns are on hold until `stagger unhold`\n"),
                ("reboot", "the restart is requested;"),
                ("reboot --cancel", "the restart is cancelled\n"),
                ("reboot --to v7", "no backup is made, so what the new version changes in the data "
                                   "cannot be undone\nthe installation of v7 is requested;"),
                ("pause --reason disk", "the maintenance is requested; do not stop the node"),
                ("cancel", "the installation of v7 is cancelled, but not the maintenance\n"),
                ("cancel", "the request for a maintenance is cancelled\n"),
                ("pause --reason disk", "the maintenance is requested;"),
                ("unpause", "the request for a maintenance is cancelled\n"),
                ("unhold", "turns are no longer on hold\n"),
                ("unhold", "turns were not on hold\n")):
            out = self.good(*command.split()).out
            self.assertTrue(out.startswith(sentence), out)
            self.assertNotIn("operator's command", out)
        self.assertEqual(self.expect(REFUSED, "unpause").out, "")

    def test_a_target_that_nothing_installs(self):
        self.place.end()
        with open(self.place.file("agent.conf")) as given:
            whole = given.read()
        with open(self.place.file("agent.conf"), "w") as out:
            out.writelines(line for line in whole.splitlines(True) if not line.startswith("reinit = "))
        self.place.start()
        self.good("hold")
        self.assertIn("command.reinit is not set", self.place.say("reboot", "--to", "v9").err)
        self.good("reboot", "--cancel")
        self.place.end()
        with open(self.place.file("agent.conf"), "w") as out:
            out.write(whole)

    def test_ctrl_c_ends_the_waiting_alone(self):
        self.good("hold")
        waiting = self.place.background("reboot", "--wait")
        until(lambda: self.place.status().get("errand") == "reboot", "it is asked for")
        waiting.send_signal(signal.SIGINT)
        self.assertIn("the request is still active; `stagger cancel`", waiting.communicate(timeout=30)[1])
        self.assertEqual(waiting.returncode, -signal.SIGINT)
        self.assertEqual(self.place.status()["errand"], "reboot")
        self.good("cancel")

    def test_the_agent_of_another_validator(self):
        other = self.place.file("net", "agents", "1.conf")
        done = run("hold", "--config", other)
        self.assertEqual(done.status, NO_AGENT, done)
        done = run("hold", "--config", other, "--dir", self.place.file("agent"))
        self.assertEqual([done.status, "has a different account" in done.err], [USAGE, True], done)
        self.assertEqual(self.place.status()["held"], False)

    def test_pause_by_force(self):
        logged = len(self.place.said())
        self.good("pause", "--reason", "smoke", "--force", "--wait")
        self.assertIn("a maintenance (without a turn)", self.good("explain").out)
        if "-> permit" not in self.place.said()[logged:]:  # it came too late for its epoch, and was asked for again with a permit
            self.assertEqual(self.place.status()["forced"], True)
        self.good("unpause", "--wait")

    def test_a_pause_that_has_to_wait(self):
        self.good("hold")
        waiting = self.place.background("pause", "--reason", "disk", "--wait")
        lines = [waiting.stdout.readline() for _ in range(3)]
        self.assertRegex("".join(lines), "^answered by .*\nwaiting for a turn\nnot yet: turns are on hold")
        status = self.place.status()
        self.assertEqual([status["errand"], status["why"]["code"]], ["maintenance", "hold"])
        self.assertEqual(status["estimate"]["known"], False)
        self.good("unpause")
        out, err = waiting.communicate(timeout=60)
        self.assertEqual([waiting.returncode, "cancelled" in err], [FAILED, True], out + err)

    # --- reboots ---

    def test_reboot(self):
        open(self.place.file("did"), "w").close()
        done = self.good("reboot", "--to", "v2", "--wait", "--timeout", "90s")
        self.assertIn("restarted, and in the set again", done.out)
        self.assertIn("leaving the validator set\nstopping the node\ninstalling v2\nstarting the node\n", done.out)
        with open(self.place.file("did")) as file:
            lines = file.read().splitlines()
        self.assertEqual([line.split()[0] for line in lines], ["stop", "reinit", "start"])
        self.assertTrue(all("target=v2" in line for line in lines), lines)
        self.assertEqual(self.place.on_chain()["in_set"], True)

    def test_nobody_returns_without_a_node(self):
        """Who starts it says that it runs, and it does not: nobody is believed but the node, however long that takes. The agent has it
        started every 12 pauses of limits.retry, and from then on it is an emergency."""
        def starts():
            with open(self.place.file("did")) as file:
                return file.read().count("start target")
        open(self.place.file("dead"), "w").close()
        open(self.place.file("did"), "w").close()
        self.good("reboot")
        until(lambda: not self.place.on_chain()["in_set"], "it is out", 60)
        until(lambda: "node does not answer" in self.good("status").out, "the status says why", 60)
        self.assertNotIn("--force", self.good("status").out, "it may still be on its way")
        until(lambda: self.place.status()["node"]["down"], "it is an emergency", 60)
        check = self.expect(CRITICAL, "status", "--check")
        self.assertRegex(check.out, f"its node (does not answer|is down).*`{self.place.file('runtime')}`", "with the line to type")
        with open(self.place.file("news"), "a+") as news:
            until(lambda: news.seek(0) or re.search("critical (away|node) .*its node (does not answer|is down).*`", news.read()), "people are told", 60)
        self.place.end(signal.SIGKILL)
        self.place.start(idle=False)
        until(lambda: starts() > 14 or self.place.on_chain()["in_set"], "it was started again and again", 600)
        self.assertEqual(self.place.on_chain()["in_set"], False)
        until(lambda: "stagger tx unpause --force" in self.good("status").out, "the status says what to do")
        self.assertIn("no node that answers signs for this validator", self.expect(REFUSED, "tx", "unpause").err)
        os.unlink(self.place.file("dead"))
        self.good("wait", "--for", "back", "--timeout", "90s")
        self.assertIsNone(self.place.status()["node"]["down"])

    def test_reboot_that_fails(self):
        open(self.place.file("fail"), "w").close()
        done = self.expect(FAILED, "reboot", "--to", "v3", "--wait", "--timeout", "90s")
        self.assertIn("the work failed", done.err)
        self.assertIn("restoring", done.out)
        self.assertNotIn("done, signing again", done.out)
        self.assertEqual(self.place.status()["gave_up"], True)
        self.assertEqual(self.place.on_chain()["in_set"], True)
        status = self.good("status").out
        self.assertRegex(status, "its last turn failed with version v3\nwhy +the agent has given that change up\n.*command.reinit: ended with status 3")
        self.assertNotIn("--to v3", status, "a version that has failed is not advised")
        os.unlink(self.place.file("fail"))
        self.good("reboot", "--wait", "--timeout", "90s")
        self.assertEqual(self.place.status()["gave_up"], False)

    def test_restoring_that_fails(self):
        for name in ("fail", "stuck"):
            open(self.place.file(name), "w").close()
        self.good("reboot", "--to", "v3")
        until(lambda: self.place.status()["runtime"]["step"] == "restore", "it restores")
        self.assertRegex(self.good("status").out, "previous version is being restored|return to its previous version has failed")
        os.unlink(self.place.file("stuck"))
        self.good("wait", "--for", "idle", "--timeout", "90s")
        # The file can be removed between a failed restore command and the start.
        self.assertRegex(self.good("status").out, "its last turn failed with version v3\nwhy +(the agent has given that change up|so did the restore command)")
        os.unlink(self.place.file("fail"))
        self.good("reboot", "--wait", "--timeout", "90s")  # the next test begins without a work that was given up

    def test_ended_by_others_while_the_agent_was_dead(self):
        self.good("pause", "--reason", "disk", "--wait", "--timeout", "90s")
        self.place.end(signal.SIGKILL)
        self.good("tx", "unpause")
        until(lambda: self.place.on_chain()["in_set"], "the validator is back")
        self.place.start()
        self.assertEqual(self.place.status()["errand"], "none")

    def test_a_node_that_signs_and_answers_nobody(self):
        """chain.node is wrong: without a look at the chain a member is not stopped, whatever is asked for."""
        with open(self.place.file("agent.conf")) as given:
            right = given.read()
        try:
            nowhere = "http://127.0.0.1:%d" % claim_ports()
            self.place.configure(re.sub(r"(?m)^(node|others) = .*$", r"\1 = " + nowhere, right))
            self.place.start(idle=False)
            until(lambda: "no blocks can be read" in self.place.said(), "the agent gives up on blocks")
            open(self.place.file("did"), "w").close()
            self.place.say("reboot", "--to", "v2")
            self.expect(FAILED, "wait", "--for", "out", "--timeout", "8s")
            with open(self.place.file("did")) as file:
                self.assertEqual(file.read(), "")
            self.place.say("cancel")
        finally:
            self.place.configure(right)

    # --- waiting ---

    def test_wait(self):
        self.assertIn("nothing is in progress", self.good("wait").out)
        self.refused(FAILED, "--timeout", "wait", "--for", "out", "--timeout", "300ms")
        out = self.place.background("wait", "--for", "out", "--json")
        first = json.loads(out.stdout.readline())
        self.assertEqual([first["ok"], first["more"]], [True, True])
        self.good("pause", "--reason", "disk")
        rest, err = out.communicate(timeout=60)
        self.assertEqual([out.returncode, json.loads(rest.splitlines()[-1])["code"]], [DONE, "out"], rest + err)
        back = self.place.background("wait", "--for", "back")
        back.stdout.readline()
        self.good("unpause")
        self.assertEqual([back.wait(60), back.stderr.read()], [DONE, ""])
        back.stdout.close()
        back.stderr.close()

    def test_watch(self):
        watch = self.place.background("status", "--watch", "--details")
        while "gossip" not in watch.stdout.readline():
            pass
        self.good("hold")
        while "the operator's command: hold" not in watch.stdout.readline():
            pass
        watch.terminate()
        watch.communicate()

    def test_watch_on_a_terminal(self):
        main, other = pty.openpty()
        words = [STAGGER, "status", "--watch", "--config", self.place.file("agent.conf")]
        watch = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=other, stderr=other)
        os.close(other)
        seen = b""
        while seen.count(b"\x1b[H") < 3:  # a page for every block
            seen += os.read(main, 65536)
        watch.terminate()
        watch.wait(30)
        os.close(main)
        self.assertIn(b"7 of 7 validators are live", b" ".join(seen.split()))  # on two lines after block 99

    # --- agents that come and go ---

    def test_no_agent(self):
        self.place.end()
        self.assertFalse(os.path.exists(self.place.file("agent", "control")))
        for words in (["status"], ["ok-to-stop"], ["pause", "--reason", "x"], ["unpause"], ["hold"], ["unhold"], ["wait"],
                      ["unfreeze"], ["forget"], ["reboot"], ["explain"], ["turns", "--agent"]):
            self.refused(NO_AGENT, "stagger run", *words)
        done = run("status", "--dir", self.place.file("nowhere"))
        self.assertEqual(done.status, NO_AGENT, done)

    def test_killed_while_somebody_waits(self):
        waiting = self.place.background("wait", "--for", "out")
        waiting.stdout.readline()
        self.place.end(signal.SIGKILL)
        out, err = waiting.communicate(timeout=60)
        self.assertEqual(waiting.returncode, NO_AGENT, out + err)
        self.refused(NO_AGENT, "is not running", "status")
        self.place.start()
        self.good("status")

    def test_stopped_while_somebody_waits(self):
        waiting = self.place.background("wait", "--for", "out")
        waiting.stdout.readline()
        self.place.end()
        out, err = waiting.communicate(timeout=60)
        self.assertEqual([waiting.returncode, "the agent is shutting down" in err], [FAILED, True], out + err)

    def test_the_socket_is_ours_alone(self):
        mode = os.stat(self.place.file("agent", "control")).st_mode
        self.assertEqual([stat.S_ISSOCK(mode), stat.S_IMODE(mode)], [True, 0o600])
        self.assertEqual(stat.S_IMODE(os.stat(self.place.file("agent")).st_mode), 0o700)
        second = run("run", "--config", self.place.file("agent.conf"))
        self.assertEqual(second.status, USAGE, second)
        self.assertIn("agent is already running", second.err)
        self.good("status")


if __name__ == "__main__":
    if not STAGGER:
        print("STAGGER is not set")
        sys.exit(77)
    unittest.main(verbosity=2)
