"""Tests a DCL host whose pre-upgrade script keeps its own record. The script's refusal is quoted;
two upgrades succeed; and after the return to cosmovisor that `stagger setup` prints, the start
script finds nothing to undo.

    pytest tests/agent/test_upgrade_script.py

The chain makes a block for each transaction alone, so every height comes when the test wants it to.
"""

import os
import re
import signal
import subprocess
import time
import unittest
from pathlib import Path
from typing import Any

from tests.cli.test_setup import Host
from tests.cli.test_upgrade_whole import NEEDS_LIBRARY
from tests.runtime.test_runtime_preupgrade import NOTE, NOTING
from tests.support.agent_case import Agent
from tests.support.net import STAGGER, Devnet, Refused, poll
from tests.support.wire import Account, upgrade

VERSIONS = ("1.5.2", "v1.6.0", "v1.7.0")
# A node refuses all transactions from its start until its next block. In this test a restart after
# a crash can run the fixed binary, and use up the upgrade's blocks, before the agent installs that
# binary and restarts the node. Only an empty block helps then.
NET_OPTIONS = {"test_nothing_leads_back": ("--empty-blocks", "20s")}
# Acts like DCL's start script: an upgrade that is still recorded as running has failed, and is
# rolled back.
STARTING = """#!/bin/sh
cd "$DAEMON_HOME/cosmovisor"
if grep -q '^UPGRADE_IS_RUNNING=1$' upgrade.info; then
    ln -sfn "$(sed -n 's/^PREV_DCLD_PATH=//p' upgrade.info)" current
    cosmovisor run start --unsafe-skip-upgrades "$(sed -n 's/^UPGRADE_HEIGHT=//p' upgrade.info)"
else
    cosmovisor run start
fi
"""


def write_executable(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


class Script(Host):  # type: ignore[misc]
    def setUp(self) -> None:
        super().setUp()
        self.net = self.enterContext(
            Devnet(
                "dcl",
                1,
                "--external-nodes",
                "--block-time",
                "100ms",
                *NET_OPTIONS.get(self._testMethodName, ()),
            )
        )
        self.dcl = self.net.home_of(0)
        self.tree, self.account = self.dcl / "cosmovisor", Account(self.net, 0)
        for version in VERSIONS:
            folder = (
                self.tree / (f"upgrades/{version}" if version != VERSIONS[0] else "genesis") / "bin"
            )
            folder.mkdir(parents=True)
            self.net.hand("program", str(folder / "dcld"), "--software", version)
        write_executable(
            self.tree / "before.sh",
            NOTING.replace(
                "\n", "\nif [ -e veto ]; then printf '%s' 'no room on /mnt'; exit 1; fi\n", 1
            ),
        )
        write_executable(self.tree / "start.sh", STARTING)
        write_executable(
            self.tree / NOTE,
            "UPGRADE_PLAN=v1.5.2\nPREV_DCLD_PATH=/nowhere\nUPGRADE_HEIGHT=1\n"
            "UPGRADE_IS_RUNNING=1\n",
        )
        self.variables = {
            "DAEMON_HOME": str(self.dcl),
            "DAEMON_NAME": "dcld",
            "COSMOVISOR_CUSTOM_PREUPGRADE": "before.sh",
        }
        self.news = self.dcl / "news"
        self.news.touch()
        tell = f"""sh -c 'echo "$STAGGER_NEWS_LEVEL $STAGGER_NEWS_TEXT" >>{self.news}'"""
        self.agent = self.enterContext(
            Agent(
                self.net,
                0,
                {
                    "runtime.driver": "process",
                    "process.args": f"start --home {self.dcl}",
                    "notify.command": tell,
                },
                env=self.variables,
            )
        )
        self.agent.start()
        self.net.wait_height(1)

    def plan(self, name: str, ahead: int) -> int:
        """Schedules an upgrade `ahead` blocks from now, and returns its height."""
        height = self.net.height() + ahead

        def try_to_submit() -> str | None:
            sent = self.account.send(upgrade(self.account, "submit", name, height))
            # an earlier transaction might still change the account's sequence
            return None if sent["code"] else str(sent["hash"])

        found = self.net.wait_tx(poll(try_to_submit, f"the plan {name} is taken"))
        self.assertEqual(found["tx_result"]["code"], 0, found)
        return height

    def reach(self, height: int) -> None:
        """Sends transactions without effect until the chain has this height. Also returns if the
        node is down, as at a plan's height it is stopped at once."""
        latest: dict[str, Any] = {}

        def advance_one_block() -> bool:
            status = self.net.answers(0)
            if not status or int(status["sync_info"]["latest_block_height"]) >= height:
                return True
            latest["height"] = status["sync_info"]["latest_block_height"]
            try:
                latest["answer"] = self.account.send(upgrade(self.account, "reject", "nothing"))
            except Refused as refusal:  # the previous transaction still waits for its block
                latest["answer"] = refusal
            return False

        try:
            self.agent.asked(advance_one_block, f"block {height} comes")
        except AssertionError as error:
            self.fail(f"{error}\n--- the latest transaction\n{latest}")

    def runs(self, version: str) -> None:
        """Waits until the node reports this version."""
        self.agent.asked(
            lambda: self.net.call(0, "abci_info")["response"]["version"] == version,
            f"the node runs {version}",
        )

    def told(self, **wanted: Any) -> str:
        """Waits until the status of the upgrade has these values, and returns its text."""
        status = self.agent.until(
            lambda s: s.get("upgrade") and wanted.items() <= s["upgrade"].items(),
            f"of the upgrade {wanted}",
        )
        return str(status["upgrade"]["text"])

    def go_back(self) -> None:
        """Stops the agent and its node, and runs the old unit's script with a mock cosmovisor.
        tests/real/test_handover.py lets `setup --give-back` do that under systemd."""
        hands, pid_file = self.root / "hands", self.dcl / "stagger.pid"
        write_executable(
            hands / "cosmovisor",
            f'#!/bin/sh\nshift\nexec {self.tree}/current/bin/dcld "$@" --home {self.dcl}\n',
        )
        self.agent.stop()
        os.kill(int(pid_file.read_text().split()[1]), signal.SIGTERM)
        subprocess.run(["flock", pid_file, "true"], check=True)  # waits until the node has exited
        script = subprocess.Popen(
            [self.tree / "start.sh"],
            env={**os.environ, **self.variables, "PATH": f"{hands}:{os.environ['PATH']}"},
            start_new_session=True,
        )
        self.addCleanup(script.wait)
        self.addCleanup(os.killpg, script.pid, signal.SIGKILL)

    def test_dcls_hosts(self) -> None:
        (self.tree / "before.sh").rename(self.tree / "moved.sh")
        height = self.plan("v1.6.0", 8)
        self.agent.kill()
        self.agent.start()  # it asks for plans at once, and else every 30 s
        self.assertIn("before.sh is not a file", self.told(program="unfit", height=height))
        (self.tree / "moved.sh").rename(self.tree / "before.sh")
        self.told(program="ready", stands=False)

        write_executable(self.dcl / "veto", "")
        self.reach(height)
        self.agent.says("upgrade v1.6.0 is tried again in ")
        first_backup = list(self.dcl.glob("data-backup-*Z"))
        self.agent.says("upgrade v1.6.0 is tried again in 2s")
        text = self.told(stands=True, height=height)
        self.assertIn("COSMOVISOR_CUSTOM_PREUPGRADE ended with status 1: no room on /mnt", text)
        self.agent.asked(
            lambda: re.search(
                "critical its node is stuck in upgrade v1.6.0.*no room on /mnt",
                self.news.read_text(),
            ),
            "the operator is told",
        )
        self.agent.kill()
        (self.dcl / "veto").unlink()
        self.agent.start()
        self.runs("v1.6.0")
        self.assertEqual(
            list(self.dcl.glob("data-backup-*Z")),
            first_backup,
            "each try keeps the backup from before the script",
        )

        self.reach(self.plan("v1.7.0", 8))
        self.runs("v1.7.0")
        self.reach(self.net.height() + 2)
        self.assertIn("UPGRADE_PLAN=v1.7.0\n", (self.tree / NOTE).read_text())

        self.assertIn(
            "v1.6.0 is from before upgrade v1.7.0", self.agent.talk("reboot", to="v1.6.0")["text"]
        )

        self.go_back()
        poll(
            lambda: self.net.call(0, "abci_info")["response"]["version"] == "v1.7.0",
            "cosmovisor runs what the agent installed",
        )

    def test_nothing_leads_back(self) -> None:
        """The chain cannot run the previous binary, so the operator supplies a working one, which
        is used at once."""
        program = self.tree / "upgrades/v1.6.0/bin/dcld"
        good = program.read_text()
        program.write_text("#!/bin/sh\n[ $1 = version ] || exit 3\n")
        self.reach(4)
        self.agent.runs()
        self.reach(self.plan("v1.6.0", 4))
        self.agent.says(
            "dcld ended with status 3", "`stagger upgrade prepare --name v1.6.0 --file FILE`"
        )
        self.assertEqual(os.readlink(self.tree / "current"), str(self.tree / "upgrades/v1.6.0"))
        self.assertIn(
            f"`stagger upgrade prepare --name v1.6.0 --file {self.tree}/upgrades/v1.7.0/bin/dcld`",
            self.agent.talk("reboot", to="v1.7.0")["text"],
        )
        self.assertEqual([path.name for path in self.dcl.glob("data-replaced-*")], [])
        write_executable(self.dcl / "fixed", good)
        done = subprocess.run(
            [
                STAGGER,
                "upgrade",
                "prepare",
                "--name",
                "v1.6.0",
                "--file",
                str(self.dcl / "fixed"),
                "--config",
                str(self.agent.conf),
            ],
            env={**os.environ, **self.variables},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, 0, done.stdout)
        self.agent.says("upgrade v1.6.0: its binary was replaced")
        # until then a node that answers is about to be stopped
        self.agent.says("upgrade v1.6.0: the new version is installed")
        self.runs("v1.6.0")
        self.reach(self.net.height() + 3)
        self.agent.says("upgrade v1.6.0 has succeeded: this validator signs")

    def test_an_earlier_version_is_forced_without_the_failed_binary(self) -> None:
        program = self.tree / "upgrades/v1.6.0/bin/dcld"
        program.write_text("#!/bin/sh\n[ $1 = version ] || exit 3\n")
        self.reach(4)
        self.agent.runs()
        self.reach(self.plan("v1.6.0", 4))
        self.agent.says("upgrade v1.6.0 does not work here")
        program.unlink()
        self.assertTrue(self.agent.talk("reboot", to="genesis", force=True)["ok"])
        self.agent.says("current is genesis")

    def test_a_library_that_comes_later_makes_the_version_ready(self) -> None:
        folder = self.tree / "upgrades/v1.6.0"
        (folder / "bin/dcld").write_bytes(NEEDS_LIBRARY)
        self.plan("v1.6.0", 50)
        self.agent.kill()
        self.agent.start()
        self.told(program="unfit")
        write_executable(folder / "lib/libvm.so", "v1.6.0\n")
        self.told(program="ready")

    def test_a_program_that_hangs(self) -> None:
        """A binary that hangs is restarted; one that is busy for hours is not."""
        program = self.tree / "upgrades/v1.6.0/bin/dcld"
        good = program.read_text()
        program.write_text('#!/bin/sh\n[ "$1" = start ] && exec sleep 1000\n')
        self.agent.write(limits__trial="2s")
        self.agent.kill()
        self.agent.start()
        self.reach(4)
        self.agent.runs()
        self.reach(self.plan("v1.6.0", 4))
        self.agent.says("upgrade v1.6.0: its binary hangs, and the node is started again")
        self.assertIn("it hung", self.told(stands=True))
        write_executable(program.with_name("new"), good)
        program.with_name("new").rename(program)
        self.runs("v1.6.0")

    def test_data_of_after_an_upgrade(self) -> None:
        """A host that was down for long has a snapshot from after an upgrade, and the binary from
        before it."""
        self.goes_on_with()

    def test_data_that_name_the_upgrade(self) -> None:
        self.goes_on_with('{"name": "v1.6.0", "height": 2}')

    def goes_on_with(self, asked: str = "") -> None:
        """Checks that the agent switches binaries if the old one rejects newer data. `asked` is the
        text of upgrade-info.json, if any."""
        program = self.tree / "genesis/bin/dcld"
        good = program.read_text()
        self.reach(4)
        self.agent.write(process__on_stop="stop")
        self.agent.kill()
        self.agent.start()
        self.agent.runs()
        self.agent.stop()
        write_executable(
            program.with_name("new"),
            '#!/bin/sh\necho "panic: Wrong app version 2, '
            'upgrade handler is missing for v1.6.0 upgrade plan" >&2\nexit 2\n',
        )
        program.with_name("new").rename(program)
        write_executable(self.tree / "upgrades/v1.6.0/bin/dcld", good)
        if asked:
            write_executable(self.dcl / "data/upgrade-info.json", asked)
        self.agent.start()
        self.agent.says("the node's data are of after upgrade v1.6.0")
        self.agent.says("current is v1.6.0")
        self.reach(8)


class Migrates(Script):
    """In real time: a binary that migrates its data for longer than a stalled one may take is left
    alone."""

    def test_for_long(self) -> None:
        program = self.tree / "upgrades/v1.6.0/bin/dcld"
        program.rename(program.with_name("later"))
        write_executable(
            program,
            f"""#!/bin/sh
[ "$1" = start ] || exit 0
echo $$ >>{self.dcl}/starts
while [ ! -e {self.dcl}/converted ]; do i=$((i + 1)); done
exec {program}.later "$@"
""".replace("dcld.later", "later"),
        )
        self.agent.write(limits__trial="4s")
        self.agent.kill()
        self.agent.start()
        self.reach(4)
        self.agent.runs()
        self.reach(self.plan("v1.6.0", 4))
        poll((self.dcl / "starts").exists, "it begins")
        time.sleep(25)
        self.assertEqual(len((self.dcl / "starts").read_text().split()), 1, self.agent.tail())
        os.kill(int((self.dcl / "starts").read_text()), signal.SIGKILL)
        poll(lambda: len((self.dcl / "starts").read_text().split()) == 2, "it begins again")
        self.agent.until(
            lambda status: (
                status["evidence"]["code"] == "migration" and "does not work" not in str(status)
            ),
            "that is called a migration",
        )
        self.assertIn("migrating the data", self.agent.command("reboot")[1])
        (self.dcl / "converted").touch()
        self.runs("v1.6.0")

    def bring_hotfix_during(self, work: str) -> Path:
        """Starts a version that repeats `work` until the file `converted` exists, and gives the
        agent a hotfix. Returns the file in which both note their starts, and the first its end."""
        program, notes = self.tree / "upgrades/v1.6.0/bin/dcld", self.dcl / "notes"
        later, hotfix = program.rename(self.dcl / "later"), self.dcl / "hotfix"
        head = f'#!/bin/sh\n[ "$1" = start ] || exec {later} "$@"\n'
        write_executable(
            program,
            f"{head}echo first >>{notes}\nwhile [ ! -e {self.dcl}/converted ]; do {work}; done\n"
            f'echo converted >>{notes}\nexec {later} "$@"\n',
        )
        write_executable(hotfix, f'{head}echo hotfix >>{notes}\nexec {later} "$@"\n')
        self.reach(4)
        self.agent.runs()
        self.reach(self.plan("v1.6.0", 4))
        poll(notes.exists, "it begins")
        status, said = self.agent.command(
            *("upgrade", "prepare", "--name", "v1.6.0", "--file", str(hotfix)),
            *("--process-home", str(self.dcl), "--process-name", "dcld"),
        )
        self.assertEqual(status, 0, said)
        self.assertIn("stagger reboot --now", said)
        return notes

    def bring_hotfix_during_migration(self) -> Path:
        log = self.dcl / "data/application.db/000009.log"
        notes = self.bring_hotfix_during(f"mkdir -p {log.parent}; echo >>{log}; sleep 0.2")
        self.agent.until(lambda status: "stagger reboot --now" in status["upgrade"]["text"], "said")
        size = log.stat().st_size
        poll(lambda: log.stat().st_size > size + 25, "the migration continues")
        return notes

    def test_a_hotfix_waits_for_it(self) -> None:
        notes = self.bring_hotfix_during_migration()
        (self.dcl / "converted").touch()
        poll(lambda: "hotfix" in notes.read_text(), "the hotfix starts")
        self.assertEqual(notes.read_text().split(), ["first", "converted", "hotfix"])

    def test_the_operator_ends_that_wait(self) -> None:
        notes = self.bring_hotfix_during_migration()
        self.assertEqual(self.agent.command("reboot", "--now")[0], 0)
        self.agent.says("has succeeded")
        self.assertEqual(notes.read_text().split(), ["first", "hotfix"])

    def test_a_version_that_hangs_gets_its_hotfix(self) -> None:
        notes = self.bring_hotfix_during("sleep 1000")
        poll(lambda: "hotfix" in notes.read_text(), "the hotfix starts", 90)


class Alone(unittest.TestCase):
    """One of four validators, whose script refuses the upgrade while the others continue with the
    new binary."""

    old = "1.5.2"

    def setUp(self) -> None:
        self.net = self.enterContext(
            Devnet("dcl", 4, "--external-nodes", "--block-time", "200ms", "--empty-blocks", "200ms")
        )
        self.others: list[subprocess.Popen[bytes]] = []
        self.run_others("1.5.2")
        self.addCleanup(self.end_others)
        home = self.net.home_of(0)
        for version, folder in ((self.old, "genesis"), ("v1.6.0", "upgrades/v1.6.0")):
            (home / "cosmovisor" / folder / "bin").mkdir(parents=True)
            self.net.hand(
                "program", str(home / "cosmovisor" / folder / "bin/dcld"), "--software", version
            )
        self.veto = home / "cosmovisor/before.sh"
        write_executable(self.veto, "#!/bin/sh\necho no\nexit 1\n")
        self.agent = self.enterContext(
            Agent(
                self.net,
                0,
                {
                    "chain.others": ", ".join(self.net.urls[1:]),
                    "runtime.driver": "process",
                    "process.args": f"start --home {home}",
                },
                env={
                    "DAEMON_HOME": str(home),
                    "DAEMON_NAME": "dcld",
                    "COSMOVISOR_CUSTOM_PREUPGRADE": "before.sh",
                },
            )
        )
        self.agent.start()
        self.agent.runs()

    def end_others(self) -> None:
        for node in self.others:
            node.terminate()
            node.wait()

    def run_others(self, version: str) -> None:
        self.end_others()
        self.others = [
            subprocess.Popen(
                [
                    STAGGER,
                    "devnet",
                    "node",
                    "run",
                    str(number),
                    "--dir",
                    str(self.net.dir),
                    "--software",
                    version,
                ],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            for number in range(1, 4)
        ]

    def is_member(self) -> bool:
        return self.net.address(0) in self.net.members(self.net.height(1) + 1, 1)

    def is_left_behind(self) -> None:
        """Upgrades the others, then pauses and unpauses this validator. It must stay out of the set
        while its node is not upgraded."""
        accounts = [Account(self.net, number) for number in range(2)]
        self.net.next_blocks(8, 1)
        height = self.net.height(1) + 12
        accounts[0].run(upgrade(accounts[0], "submit", "v1.6.0", height), node=1)
        accounts[1].run(upgrade(accounts[1], "approve", "v1.6.0"), node=1)
        self.agent.until(
            lambda status: status["upgrade"] and status["upgrade"]["stands"], "it stands"
        )
        self.run_others("v1.6.0")
        self.net.wait_height(height + 3, 1)
        self.assertEqual(self.agent.command("tx", "pause", "--wait", "--force")[0], 0)
        self.agent.until(lambda status: not status["in_set"], "it is out")
        self.assertTrue(self.agent.talk("unpause")["ok"])
        self.net.next_blocks(15, 1)
        self.assertFalse(self.is_member(), self.agent.tail())

    def returns(self) -> None:
        """Waits until the validator is in the set, and checks that its node runs the new
        version."""
        poll(self.is_member, "it is back with its node")
        self.assertEqual(self.net.call(0, "abci_info")["response"]["version"], "v1.6.0")

    def test_script_that_refuses(self) -> None:
        """The node was in sync until the chain halted, and has been down since."""
        self.is_left_behind()
        self.assertIn("has not finished its upgrade", str(self.agent.status()["why"]))
        write_executable(self.veto, "#!/bin/sh\n")
        self.returns()

    def test_no_backup_could_be_made(self) -> None:
        """The problem and its remedy are reported before the halt, and no longer once it is
        fixed."""
        write_executable(self.veto, "#!/bin/sh\n")
        elsewhere = self.net.home_of(0) / "data/linked"
        elsewhere.symlink_to("/var")
        accounts = [Account(self.net, number) for number in range(2)]
        self.net.next_blocks(8, 1)
        height = self.net.height(1) + 1000
        accounts[0].run(upgrade(accounts[0], "submit", "v1.6.0", height), node=1)
        accounts[1].run(upgrade(accounts[1], "approve", "v1.6.0"), node=1)
        self.agent.until(
            lambda status: any(
                "there could be no backup" in line and "is a symbolic link" in line
                for line in status["warnings"]
            ),
            "it warns",
        )
        elsewhere.unlink()
        self.agent.until(
            lambda status: (status["upgrade"] or {}).get("program") == "ready", "it is over"
        )

    def test_program_that_is_missing(self) -> None:
        """The node was in sync until the chain halted, and has reported its last block since."""
        write_executable(self.veto, "#!/bin/sh\n")
        program = self.veto.parent / "upgrades/v1.6.0"
        program.rename(self.veto.parent / "later")
        self.is_left_behind()
        (self.veto.parent / "later").rename(program)
        self.returns()


class Missed(Alone):
    """A host that was down while the others went through two upgrades."""

    def setUp(self) -> None:
        super().setUp()
        write_executable(self.veto, "#!/bin/sh\n")
        self.tree = self.veto.parent / "upgrades"
        (self.tree / "v1.7.0/bin").mkdir(parents=True)
        self.net.hand("program", str(self.tree / "v1.7.0/bin/dcld"), "--software", "v1.7.0")
        self.agent.write(process__on_stop="stop")
        self.agent.stop()
        self.agent.start()
        self.agent.runs()
        self.agent.stop()
        accounts = [Account(self.net, number) for number in range(1, 3)]
        for version in ("v1.6.0", "v1.7.0"):
            height = self.net.height(1) + 12
            accounts[0].run(upgrade(accounts[0], "submit", version, height), node=1)
            accounts[1].run(upgrade(accounts[1], "approve", version), node=1)
            self.net.wait_height(height, 1)
            self.run_others(version)
            self.net.wait_height(height + 5, 1)

    def is_back(self) -> None:
        self.agent.says("upgrade v1.7.0 has succeeded")
        self.assertEqual(self.net.call(0, "abci_info")["response"]["version"], "v1.7.0")

    def test_all_programs_are_there(self) -> None:
        self.agent.start()
        self.is_back()

    def test_the_first_one_is_missing(self) -> None:
        program = self.tree / "v1.6.0"
        program.rename(self.tree / "later")
        self.agent.start()
        self.agent.until(
            lambda status: any(
                "v1.6.0" in line and "`stagger upgrade prepare --name v1.6.0" in line
                for line in status["warnings"]
            ),
            "the operator is told what to type",
        )
        (self.tree / "later").rename(program)
        self.is_back()


class Halted(Alone):
    """The node's own halt-height has stopped it while it still answers, as in Cosmos SDK 0.50 and
    later."""

    old = "1.5.2-stops-after-12"

    def setUp(self) -> None:
        super().setUp()
        write_executable(self.veto, "#!/bin/sh\n")
        self.settings = self.net.home_of(0) / "config/app.toml"
        self.settings.write_text("halt-height = 13\n")
        self.agent.until(
            lambda status: any(
                "halt-height 13 has stopped the node" in line for line in status["warnings"]
            ),
            "it is told",
        )

    def test_new_program(self) -> None:
        """A new binary is installed without an upgrade plan and without a turn."""
        self.assertIn("installed now", self.agent.talk("reboot", to="v1.6.0")["note"])
        self.agent.says("current is v1.6.0")
        self.settings.write_text("halt-height = 0\n")
        self.agent.says("upgrade v1.6.0 has succeeded")
        self.returns()

    def test_taken_out(self) -> None:
        """Removing halt-height needs a restart, because the node reads its settings only at its
        start."""
        self.settings.write_text("halt-height = 0\n")
        self.agent.says("starting it again")
        self.agent.says("dcld runs")


# Inherited tests run only in the class that defines them.
for name in [name for name in dir(Alone) if name.startswith("test_")]:
    setattr(Halted, name, None)
    setattr(Missed, name, None)
for name in [name for name in dir(Script) if name.startswith("test_")]:
    setattr(Migrates, name, None)
