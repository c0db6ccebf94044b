"""Tests what runs between the backup and the new binary in an upgrade that the chain requests: the
operator's script, then the binary's `pre-upgrade` command, with cosmovisor's exit statuses.

    pytest tests/runtime/test_runtime_preupgrade.py
"""

import json
import os
import unittest

from tests.support.runtime_case import LASTS, TOOL, Home, alive, wait_for

SCRIPT = "before.sh"
NOTE = "upgrade.info"
# Acts like DCL's script: records the upgrade, and refuses a new one until that record is cleared.
NOTING = """#!/bin/sh
note=cosmovisor/upgrade.info
if grep -q '^UPGRADE_IS_RUNNING=1$' $note; then printf 'first line\n%s is not through' "$(head -n 1 $note)"; exit 1; fi
printf 'UPGRADE_PLAN=%s\nPREV_DCLD_PATH=%s\nUPGRADE_HEIGHT=%s\nUPGRADE_IS_RUNNING=1\n\n' "$1" "$(readlink -f cosmovisor/current)" "$2" >$note
"""


class Preupgrade(unittest.TestCase):
    def setUp(self):
        self.home = self.enterContext(Home("v2", "v3"))
        self.ran = self.home.folder / "ran"
        self.ask_for("V2", 51)
        (self.home.tree / SCRIPT).write_text(
            f'#!/bin/sh\necho "script $* $(pwd) $(readlink cosmovisor/current)" >>"{self.ran}"\n'
        )

    def ask_for(self, version, height):
        """Writes upgrade-info.json, as a node does when it halts for an upgrade."""
        (self.home.home / "data/upgrade-info.json").write_text(
            json.dumps({"name": version, "time": "0001-01-01T00:00:00Z", "height": height})
        )

    def program(self, version, statuses):
        """Installs a binary whose successive `pre-upgrade` calls exit with these statuses."""
        path = self.home.tree / "upgrades" / version / "bin/noded"
        path.unlink()
        path.write_text(
            f'#!/bin/sh\nif [ "$1" != pre-upgrade ]; then exec "{TOOL}" "$@"; fi\n'
            f'echo "pre-upgrade $(readlink "$DAEMON_HOME/cosmovisor/current")" >>"{self.ran}"\n'
            f'n=$(grep -c pre-upgrade "{self.ran}")\nset -- {" ".join(map(str, statuses))}\n'
            'shift $((n - 1))\nexit "$1"\n'
        )
        path.chmod(0o755)

    def reinit(self, version, *flags, **environment):
        """Starts and stops the node, runs the reinit step to this version, and returns the step's
        result line."""
        tool = self.home.node("--process-backups=1", *flags, environment=environment)
        tool.say("supervise")
        tool.until("changed up")
        tool.ask(f"aim {version}", "aimed")
        tool.step("stop")
        said = tool.step("reinit")
        tool.quit()
        return said

    def lines(self):
        """Returns the calls that the script and the binary have recorded."""
        return self.ran.read_text().splitlines() if self.ran.exists() else []

    def test_both_run_before_the_switch(self):
        self.program("v2", [0])
        said = self.reinit("v2", COSMOVISOR_CUSTOM_PREUPGRADE=SCRIPT)
        self.assertIn("reinit ok current is v2; the data before it are in", said)
        script, command = self.lines()
        self.assertRegex(script, rf"^script v2 51 {self.home.home} .*genesis$")
        self.assertRegex(command, r"^pre-upgrade .*genesis$")
        self.assertEqual(
            json.loads((self.home.tree / "current/upgrade-info.json").read_text())["height"], 51
        )

    def test_statuses(self):
        for status, ok in {0: True, 1: True, 7: True, 30: False, 31: False, 127: False}.items():
            with self.subTest(status):
                self.ran.unlink(missing_ok=True)
                self.program("v2", [status, status])
                (self.home.tree / "current").unlink(missing_ok=True)
                self.assertIn(f"reinit {'ok' if ok else 'failed'}", self.reinit("v2"))
                self.assertEqual(os.readlink(self.home.tree / "current").endswith("v2"), ok)

    def test_it_runs_with_its_own_library(self):
        """A variable that leads through `current` is enough. A wrapper that names that link itself
        gets it for a second run."""
        library = f"{self.home.tree}/current/lib"
        (self.home.tree / "upgrades/v2/lib").mkdir()
        (self.home.tree / "upgrades/v2/lib/vm").write_text("v2's library\n")
        binary = self.home.tree / "upgrades/v2/bin/noded"
        binary.unlink()
        for folder, current in (("$LD_LIBRARY_PATH", "genesis"), (library, "v2")):
            with self.subTest(folder):
                self.ran.unlink(missing_ok=True)
                (self.home.tree / "current").unlink(missing_ok=True)
                binary.write_text(
                    '#!/bin/sh\n[ "$1" = pre-upgrade ] || exit 0\n'
                    f'cat "{folder}/vm" >>"{self.ran}" || exit 127\n'
                    f'basename "$(readlink "{self.home.tree}/current")" >>"{self.ran}"\n'
                )
                binary.chmod(0o755)
                self.assertIn("reinit ok current is v2", self.reinit("v2", LD_LIBRARY_PATH=library))
                self.assertEqual(self.lines(), ["v2's library", current])

    def test_it_is_tried_again_as_often_as_wished(self):
        self.program("v2", [31, 31, 0])
        self.assertIn(
            "failed `pre-upgrade` ended with status 31",
            self.reinit("v2", DAEMON_PREUPGRADE_MAX_RETRIES="1"),
        )
        self.assertEqual(len(self.lines()), 2)
        self.ran.unlink()
        self.assertIn("reinit ok", self.reinit("v2", DAEMON_PREUPGRADE_MAX_RETRIES="2"))
        self.assertEqual(len(self.lines()), 3)

    def test_a_program_that_always_begins_a_node_has_no_commands(self):
        """Its `pre-upgrade` would never return. The node that it has started must be gone before
        the next one starts."""
        for answers, ok in ((False, True), (True, False)):
            with self.subTest(answers=answers):
                (self.home.tree / "current").unlink(missing_ok=True)
                self.ran.unlink(missing_ok=True)
                path = self.home.tree / "upgrades/v2/bin/noded"
                path.unlink()
                path.write_text(
                    f'#!/bin/sh\necho "$1" >>"{self.ran}"\n[ "$1" = version ] || exec sleep 1000\n'
                    f'until grep -q pre-upgrade "{self.ran}"; do sleep 0.01; done\n'
                    f"exit {0 if answers else 1}\n"
                )
                path.chmod(0o755)
                self.assertIn(
                    "reinit ok current is v2" if ok else "failed `pre-upgrade` took longer than 3s",
                    self.reinit("v2", f"--hooks-timeout={'3s' if answers else '10m'}"),
                )
                self.assertCountEqual(self.lines(), ["pre-upgrade", "version"])  # side by side

    def test_the_node_that_it_begins_ends_with_the_agent(self):
        path = self.home.tree / "upgrades/v2/bin/noded"
        path.unlink()
        path.write_text(f'#!/bin/sh\necho $$ >"{self.ran}"\nexec sleep 1000\n')
        path.chmod(0o755)
        # so `pre-upgrade` is all that runs, however slow the machine is
        tool = self.home.node(environment=LASTS)
        tool.ask("aim v2", "aimed")
        tool.say("step reinit")
        wait_for(lambda: self.ran.exists() and self.lines(), "it runs")
        tool.kill()
        wait_for(lambda: not alive(int(self.lines()[0])), "it has ended")

    def test_a_program_without_the_command_is_not_asked_for_it(self):
        self.program("v2", [30])
        self.assertIn("reinit ok current is v2", self.reinit("v2", RUNTIME_TOOL_PLAIN="1"))
        self.assertEqual(self.lines(), [])
        (self.home.tree / "current").unlink()
        self.assertIn(
            "reinit ok current is v2",
            self.reinit("v2", RUNTIME_TOOL_PLAIN="1", COSMOVISOR_CUSTOM_PREUPGRADE=SCRIPT),
        )
        self.assertEqual([line.split()[0] for line in self.lines()], ["script"])

    def test_a_script_that_fails_ends_it(self):
        self.program("v2", [0])
        (self.home.tree / SCRIPT).write_text("#!/bin/sh\nexit 3\n")
        said = self.reinit("v2", COSMOVISOR_CUSTOM_PREUPGRADE=SCRIPT)
        self.assertIn("COSMOVISOR_CUSTOM_PREUPGRADE ended with status 3", said)
        self.assertEqual(self.lines(), [])

    def test_what_it_says_last_is_quoted(self):
        (self.home.tree / SCRIPT).write_text(
            "#!/bin/sh\necho first\nprintf 'the disk of %s is too small' \"$1\"\nexit 3\n"
        )
        self.assertIn(
            "failed COSMOVISOR_CUSTOM_PREUPGRADE ended with status 3: the disk of v2 is too small",
            self.reinit("v2", COSMOVISOR_CUSTOM_PREUPGRADE=SCRIPT),
        )

    def noting(self, plan=""):
        """Installs DCL's script and its record. `plan` names an upgrade by cosmovisor that is still
        recorded as running."""
        (self.home.tree / SCRIPT).write_text(NOTING)
        (self.home.tree / NOTE).write_text(
            f"UPGRADE_PLAN={plan}\nPREV_DCLD_PATH=/old\nUPGRADE_HEIGHT=7\n"
            f"UPGRADE_IS_RUNNING={1 if plan else ''}\n\n"
        )

    def noted(self):
        """Returns the non-empty lines of the script's record."""
        return [line for line in (self.home.tree / NOTE).read_text().splitlines() if line]

    def test_one_upgrade_behind_the_other(self):
        self.noting("v1")
        for version, height, before in (("v2", 51, "genesis"), ("v3", 99, "upgrades/v2")):
            self.ask_for(version, height)
            self.assertIn(
                f"reinit ok current is {version}",
                self.reinit(version, COSMOVISOR_CUSTOM_PREUPGRADE=SCRIPT),
            )
            self.assertEqual(
                self.noted(),
                [
                    f"UPGRADE_PLAN={version}",
                    f"PREV_DCLD_PATH={os.path.realpath(self.home.tree / before)}",
                    f"UPGRADE_HEIGHT={height}",
                    "UPGRADE_IS_RUNNING=0",
                ],
            )

    def test_cosmovisor_finds_nothing_to_undo(self):
        """Cosmovisor's own upgrade succeeded, and it takes the node back before there is another
        upgrade."""
        self.noting("v1")
        tool = self.home.node()
        tool.say("supervise")
        tool.until("changed up")
        tool.quit()
        self.assertEqual(
            self.noted(),
            ["UPGRADE_PLAN=v1", "PREV_DCLD_PATH=/old", "UPGRADE_HEIGHT=7", "UPGRADE_IS_RUNNING=0"],
        )

    def test_whenever_the_agent_dies(self):
        """After a kill before any call that changes files, the next agent finishes the upgrade and
        clears the record."""
        died = 0
        for point in range(1, 100):
            self.noting()
            (self.home.tree / "current").unlink(missing_ok=True)
            variables = {"COSMOVISOR_CUSTOM_PREUPGRADE": SCRIPT, "RUNTIME_TOOL_PLAIN": "1"}
            tool = self.home.node(environment={**variables, "RUNTIME_TOOL_DIE": str(point)})
            tool.ask("aim v2", "aimed")
            whole = tool.step("reinit") is not None
            tool.quit()
            died += not whole
            tool = self.home.node(environment=variables)
            tool.ask("aim v2", "aimed")
            said = tool.step("reinit")
            if "is not through" in said:  # the script outlived its agent, and was waited for
                said = tool.step("reinit")
            self.assertIn("reinit ok current is v2", said, point)
            tool.quit()
            self.assertEqual(self.noted()[3], "UPGRADE_IS_RUNNING=0", point)
            if whole:
                break
        self.assertGreater(died, 5)
        self.assertTrue(whole)

    def test_a_version_that_nobody_asked_for_needs_neither(self):
        self.program("v3", [30])
        self.assertIn("reinit ok", self.reinit("v3", COSMOVISOR_CUSTOM_PREUPGRADE=SCRIPT))
        self.assertEqual(self.lines(), [])
