"""Tests upgrades at a height for a node that the operator's scripts stop, change and start, on a
DCL devnet.

pytest tests/agent/test_upgrade_supervised.py
"""

import json
import subprocess
import time
import unittest
from pathlib import Path

from tests.support.agent_case import Agent
from tests.support.net import GONE, STAGGER, Devnet, poll
from tests.support.record import read_record_part

OLD, NEW = "1.5.2", "v1.6.0"
AHEAD = 40
HOOKS = ("pre_stop", "post_stop", "pre_reinit", "post_reinit", "pre_start", "post_start")
# The node holds the lock on `running` for as long as it lives.
SCRIPTS = {
    "start": (
        "exec 9>>running && flock -n 9 || exit 0\n"
        "setsid ./current start --home {home} >>node.log 2>&1 </dev/null &\necho $! >pid"
    ),
    "stop": 'flock -n running true || kill "$(cat pid)"\nexec flock running true',
    "reinit": (
        'echo "$STAGGER_TURN_TARGET" >>installed\n'
        '[ -e "$STAGGER_TURN_TARGET" ] && ln -sfn "$STAGGER_TURN_TARGET" current'
    ),
    "program": 'exec "./$STAGGER_TURN_TARGET" "$@"',
    "kill-once": '[ -e "$1" ] || {{ echo "$STAGGER_TURN_TARGET" >"$1"; kill -9 $PPID; }}',
}


class Scripted(unittest.TestCase):
    """Base class: validator 0 has the agent, and the three others get through the upgrade without
    it."""

    def setUp(self):
        self.net = self.enterContext(
            Devnet(
                "dcl",
                4,
                "--block-time",
                "300ms",
                "--empty-blocks",
                "300ms",
                "--timeout-propose",
                "500ms",
                "--external-nodes",
            )
        )
        self.home, self.folder = self.net.dir / "node/0", self.net.dir / "host"
        self.folder.mkdir()
        for name, text in SCRIPTS.items():
            self.write_script(name, f"cd {self.folder} || exit\n{text.format(home=self.home)}")
        self.agent = self.enterContext(
            Agent(
                self.net,
                0,
                {
                    "chain.others": "none",
                    "runtime.driver": "command",
                    "process.home": self.home,
                    "upgrade.at_height": "yes",
                    **{
                        f"command.{name}": self.folder / name
                        for name in ("start", "stop", "reinit")
                    },
                },
            )
        )
        self.others = []
        self.addCleanup(self.stop_others)
        self.addCleanup(self.run_script, "stop")
        self.start_others(OLD)
        self.bring("old", OLD)
        (self.folder / "current").symlink_to("old")
        self.run_script("start")
        self.net.wait_height(3)

    def write_script(self, name, text):
        (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.folder / name).chmod(0o755)

    def run_script(self, name):
        subprocess.run([self.folder / name], check=True)

    def bring(self, name, software=NEW):
        subprocess.run(
            [
                STAGGER,
                "devnet",
                "program",
                self.folder / name,
                "--dir",
                self.net.dir,
                "--software",
                software,
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )

    def stop_others(self):
        for process in self.others:
            process.kill()
            process.wait()

    def start_others(self, software):
        self.stop_others()
        self.others = [
            subprocess.Popen(
                [
                    STAGGER,
                    "devnet",
                    "node",
                    "run",
                    str(number),
                    "--dir",
                    self.net.dir,
                    "--software",
                    software,
                ],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            for number in (1, 2, 3)
        ]

    def schedule(self):
        self.height = self.net.height() + AHEAD
        for number, words in (
            (1, ("submit-upgrade", "--height", str(self.height))),
            (2, ("approve-upgrade",)),
        ):
            subprocess.run(
                [
                    STAGGER,
                    "tx",
                    *words,
                    "--name",
                    NEW,
                    "--wait",
                    "--config",
                    self.net.dir / f"agents/{number}.conf",
                ],
                check=True,
                stdout=subprocess.DEVNULL,
            )

    def cross(self):
        self.net.wait_height(self.height, 1)
        self.start_others(NEW)

    def read_version(self):
        try:
            return self.net.call(0, "abci_info")["response"]["version"]
        except GONE:
            return ""

    def list_installed(self):
        return (
            (self.folder / "installed").read_text().split()
            if (self.folder / "installed").exists()
            else []
        )

    def await_remedy(self, start):
        def find_remedy(status):
            return next(
                (
                    one["remedy"]
                    for one in status["concerns"]
                    if (one.get("remedy") or "").startswith(start)
                ),
                None,
            )

        return find_remedy(self.agent.until(find_remedy, f"status advises `{start}`"))

    def assert_upgraded(self):
        self.agent.says(f"upgrade {NEW} has succeeded")
        self.agent.until(lambda status: status["signing"], "the validator signs")
        self.assertEqual(self.read_version(), NEW)
        self.assertEqual(len(list(self.home.glob("data-backup-*Z"))), 1)


class Switch(Scripted):
    def test_a_plan_is_forgotten_soon_after_its_height(self):
        """The agent's next regular question about the plan would come 30 s after its start."""
        self.bring(NEW)
        self.schedule()
        self.agent.start().until(lambda status: status.get("plan"), "the agent has the plan")
        self.cross()
        self.assert_upgraded()
        poll(
            lambda: json.loads(self.agent.command("status", "--json")[1])["plan"] is None,
            "status shows no plan",
            7,
            0.5,
        )
        self.assertRegex(self.agent.command("upgrade", "history")[1], rf"{NEW} +PASS")

    def test_the_agent_is_killed_in_each_hook(self):
        self.agent.write(
            command__program=self.folder / "program",
            **{f"hooks__{hook}": f"{self.folder}/kill-once {hook}" for hook in HOOKS},
        )
        self.bring(NEW)
        self.schedule()
        self.agent.start().until(
            lambda status: (status.get("upgrade") or {}).get("program") == "ready",
            "the version is ready",
        )
        self.assertIn("scheduled for height", self.agent.command("reboot", "--to", NEW)[1])
        self.cross()
        for hook in HOOKS:
            self.agent.asked(
                lambda: self.agent.process.poll() is not None, f"{hook} has killed the agent"
            )
            self.assertEqual((self.folder / hook).read_text(), f"{NEW}\n")
            self.agent.kill()
            self.agent.start()
        self.assert_upgraded()

    def test_a_version_that_comes_late(self):
        """The node is not stopped while its version is known to be missing."""
        self.agent.write(command__program=self.folder / "program")
        self.schedule()
        self.agent.start()
        self.cross()
        self.await_remedy("stagger reboot --to")
        self.assertEqual((self.read_version(), self.list_installed()), (OLD, []))
        self.bring(NEW)
        self.assert_upgraded()

    def test_a_restored_file_is_no_new_request(self):
        """Only a file that is newer than the agent's record lets a line in the log repeat the
        switch."""
        self.bring(NEW)
        self.agent.start().runs()
        self.schedule()
        self.cross()
        self.assert_upgraded()
        request = self.home / "data/upgrade-info.json"
        self.net.wait_height(self.net.height() + 3)
        request.touch()
        poll(
            lambda: (
                read_record_part(self.agent.dir, "trial")["upgrade"]["past_ns"]
                >= request.stat().st_mtime_ns
            ),
            "the record is saved again",
        )
        self.assertEqual(self.list_installed(), [NEW])

    def test_a_missing_version_then_a_broken_one_then_a_good_one(self):
        self.write_script("broken", 'echo "panic: a fault of this version"; exit 2')
        self.bring("good")
        self.schedule()
        self.agent.start().until(lambda status: status.get("upgrade"), "the plan is known")
        self.assertIn(
            "make sure that it finds this version", self.agent.command("upgrade", "status")[1]
        )
        self.cross()
        poll(lambda: self.list_installed()[:2] == [NEW, NEW], "reinit is tried again")
        self.await_remedy("stagger reboot --to")
        self.assertEqual(self.agent.command("reboot", "--to", "broken")[0], 0)
        self.agent.until(
            lambda status: (
                status["situation"] in ("version_fails", "behind")
                and any(
                    step.get("command") == "stagger reboot --to VERSION"
                    for one in status["concerns"]
                    for step in one["steps"]
                )
            ),
            "the version fails, and a step brings a different one",
        )
        self.assertEqual(self.agent.command("reboot", "--to", "good")[0], 0)
        self.assert_upgraded()
        self.assertEqual(
            [name for name in self.list_installed() if name != NEW], ["broken", "good"]
        )

    def test_a_node_that_has_exited_at_the_height_before_the_agent_starts(self):
        self.bring(NEW)
        self.schedule()
        self.cross()
        poll((self.home / "data/upgrade-info.json").exists, "the node asks for the upgrade")
        self.run_script("stop")
        self.run_script("start")
        self.agent.start()
        self.assert_upgraded()


class Overruled(Scripted):
    """The upgrade's version exits at each start, until the file `cured` exists."""

    def fail_upgrade(self, others_continue=True, lives_s=0):
        self.bring("good")
        self.write_script(
            NEW,
            f'[ ! -e {self.folder}/cured ] || exec {self.folder}/good "$@"\n'
            f'sleep {lives_s}; echo "panic: a fault of this version"; exit 2',
        )
        self.schedule()
        self.agent.start().until(lambda status: status.get("upgrade"), "the plan is known")
        self.net.wait_height(self.height, 1)
        if others_continue:
            self.start_others(NEW)
        self.agent.until(
            lambda status: status["situation"] in ("version_fails", "behind"), "the version fails"
        )

    def test_an_earlier_version_runs_until_it_halts_again(self):
        """That version waits before it opens its data, as one does that has blocks to execute."""
        self.write_script(
            "earlier",
            f'until [ -e {self.folder}/cured ]; do sleep 1; done\nexec {self.folder}/old "$@"',
        )
        self.fail_upgrade()
        self.assertEqual(self.agent.command("reboot", "--to", "earlier", "--force")[0], 0)
        poll(lambda: "earlier" in self.list_installed(), "the earlier version is installed")
        self.net.wait_height(self.net.height(1) + 20, 1)
        self.assertEqual(self.list_installed(), [NEW, "earlier"])
        (self.folder / "cured").touch()
        self.assert_upgraded()
        self.assertEqual(self.list_installed(), [NEW, "earlier", NEW])

    def test_force_gives_a_maintenance_on_a_chain_that_stays_halted(self):
        self.fail_upgrade(others_continue=False)
        self.assertEqual(self.agent.command("pause", "--reason", "rescue")[0], 2)
        self.assertEqual(
            self.agent.command("pause", "--force", "--reason", "rescue", "--wait")[0], 0
        )
        self.assertEqual(self.agent.command("reboot", "--to", "good", "--force")[0], 2)
        self.start_others(NEW)
        self.assertEqual(
            self.agent.command("reboot", "--to", "good", "--force", "--end-maintenance")[0], 0
        )
        self.assert_upgraded()


class Paused(Scripted):
    """The new version has failed on a chain that stays halted, and the agent has stopped it."""

    def setUp(self):
        super().setUp()
        self.write_script("health", f"kill -0 $(cat {self.folder}/pid)")
        self.agent.write(command__health=self.folder / "health")
        # A version that no health check has seen counts as starting until hooks.timeout.
        Overruled.fail_upgrade(self, others_continue=False, lives_s=2)
        words = ("pause", "--force", "--stop", "--reason", "rescue", "--wait")
        self.assertEqual(self.agent.command(*words)[0], 0)
        (self.folder / "cured").touch()

    def test_the_end_of_the_maintenance_starts_the_node(self):
        self.assertEqual(self.agent.command("unpause")[0], 0)
        self.agent.asked(lambda: self.read_version() == NEW, "the node runs")

    def test_a_node_that_its_operator_has_started_and_stopped_since_stays_down(self):
        self.run_script("start")
        time.sleep(40)  # until command.health has been asked
        self.assertEqual(self.agent.command("unpause")[0], 0)
        time.sleep(20)
        self.run_script("stop")
        time.sleep(60)
        self.assertEqual(self.read_version(), "", self.agent.tail())


class LeftAlone(Scripted):
    def test_without_the_setting(self):
        self.agent.write(upgrade__at_height=None)
        self.bring(NEW)
        self.schedule()
        self.agent.start()
        self.net.wait_height(self.height)
        status = self.agent.until(
            lambda status: (status.get("upgrade") or {}).get("stands"), "the halt is seen"
        )
        self.assertIn("upgrade.at_height = yes", status["upgrade"]["text"])
        self.start_others(NEW)
        self.net.wait_height(self.height + 20, 1)
        self.assertEqual((self.read_version(), self.list_installed()), (OLD, []))

    def test_an_upgrade_from_before_the_agent(self):
        """Its file is still there when the node is down, and a remote signer leaves no signing
        state."""
        self.run_script("stop")
        state = Path(self.home, "data/priv_validator_state.json")
        state.write_text('{"height": "0", "round": 0, "step": 0}')
        (self.home / "data/upgrade-info.json").write_text(json.dumps({"name": "old", "height": 2}))
        self.agent.start()
        # longer than a node can take to open its RPC
        self.net.wait_height(self.net.height(1) + 60, 1)
        self.assertEqual(self.list_installed(), [])
        self.run_script("start")
        poll(
            lambda: read_record_part(self.agent.dir, "trial").get("upgrade", {}).get("height"),
            "the agent notes that the node is past it",
        )
        self.assertEqual(self.list_installed(), [])
