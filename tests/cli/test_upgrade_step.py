"""Tests what `stagger upgrade step` does to a node's home: the data and genesis of each attempt,
and that nothing is signed twice.

    pytest tests/cli/test_upgrade_step.py
"""

from __future__ import annotations

import base64
import fcntl
import http.server
import json
import os
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any, Self

STAGGER = os.environ.get("STAGGER", "")
FORK, FORK_ID = 2, 3  # enum ladder_kind
SWITCH = 0
LAST, TRIAL = 40, 60
STATE, HELD = "priv_validator_state.json", ".stagger-signed"
OLD = {
    "genesis_time": "2026-12-20T00:00:00Z",
    "chain_id": "old-1",
    "initial_height": "1",
    "app_state": {"upgrade": {"version": "v1", "next_plan": None}},
}

# A mock node binary: it exports the contents of data/state, and its default genesis depends on its
# version.
PROGRAM = """#!/bin/sh
version=$(basename "$(dirname "$(dirname "$(readlink -f "$0")")")")
case "$1" in
init) mkdir -p "$6/config"
    echo '{"genesis_time":"2026-01-01T00:00:00Z","chain_id":"'"$4"'","initial_height":"1",' \\
        '"app_state":{"bank":{"coins":"0"},"upgrade":{"version":"'"$version"'","next_plan":null}}}' >"$6/config/genesis.json" ;;
export) echo "a line of its log"
    grep -q old-1 "$3/config/genesis.json" || exit 9
    echo '{"genesis_time":"2026-12-20T00:00:00Z","chain_id":"old-1","initial_height":"40",' \\
        '"app_state":{"bank":{"coins":"'"$(cat "$3/data/state")"'"},"upgrade":{"version":"v1",' \\
        '"next_plan":{"name":"v2","upgrade_time":"1797784284","old_chain_id":"old-1","new_chain_id":"new-1"}}}}' ;;
*) exit 7 ;;
esac
"""


class Node:
    """A mock node that serves its genesis in chunks, as CometBFT does."""

    PART = 100

    def __init__(self, genesis: dict[str, Any]) -> None:
        text = json.dumps(genesis, indent=1).encode()
        parts = [text[i : i + self.PART] for i in range(0, len(text), self.PART)]

        class Answers(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                part = int(asked["params"]["chunk"])
                body = json.dumps(
                    {
                        "jsonrpc": "2.0",
                        "id": asked["id"],
                        "result": {
                            "chunk": str(part),
                            "total": str(len(parts)),
                            "data": base64.b64encode(parts[part]).decode(),
                        },
                    }
                ).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answers)
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self) -> Self:
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()


class Step(unittest.TestCase):
    """Each test starts with the home of a halted chain, whose node has signed the last block."""

    plan = "ab12"

    def setUp(self) -> None:
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-step-")
        self.addCleanup(self.folder.cleanup)
        self.home = Path(self.folder.name).resolve()
        for version in ("genesis", "upgrades/v2"):
            binary = self.home / "cosmovisor" / version / "bin" / "node"
            binary.parent.mkdir(parents=True)
            binary.write_text(PROGRAM)
            binary.chmod(0o755)
        for name, text in {
            "config/genesis.json": json.dumps(OLD),
            "config/config.toml": "",
            "data/state": "17",
            f"data/{STATE}": json.dumps({"height": str(LAST), "round": 0, "step": 3}),
        }.items():
            (self.home / name).parent.mkdir(exist_ok=True)
            (self.home / name).write_text(text)

    def binary(self, version: str) -> Path:
        return self.home / "cosmovisor" / version / "bin" / "node"

    def step(
        self,
        what: str,
        kind: int,
        attempt: int,
        signed: str,
        chain: str = "old-1",
        others: str = "",
    ) -> subprocess.CompletedProcess[str]:
        """Runs `upgrade step WHAT` for this kind of upgrade and attempt. `signed` is
        "height/round/step"."""
        words = [
            STAGGER,
            "upgrade",
            "step",
            *what.split(),
            f"--process-home={self.home}",
            "--before=genesis",
            f"--plan={self.plan}",
            f"--program='{self.binary('genesis')}'",
            f"--next='{self.binary('upgrades/v2')}'",
            f"--kind={kind}",
            f"--last={LAST}",
            f"--attempt={attempt}",
            f"--chain={chain}",
            f"--signed={signed}",
            "--time=1797784284",
        ]
        return subprocess.run(
            words,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
            env={**os.environ, "STAGGER_CHAIN_OTHERS": others},
        )

    def done(self, what: str, kind: int, attempt: int, signed: str, chain: str = "old-1") -> str:
        """Runs a step, asserts that it succeeds, and returns its output."""
        done = self.step(what, kind, attempt, signed, chain)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def signed(self, data: str = "data") -> tuple[int, int, int]:
        """Returns (height, round, step) of the signing state in this data folder, preferring the
        copy that stagger holds back."""
        held = self.home / data / HELD
        state = json.loads((held if held.exists() else self.home / data / STATE).read_text())
        return int(state["height"]), state["round"], state["step"]

    def genesis(self) -> dict[str, Any]:
        found: dict[str, Any] = json.loads((self.home / "config/genesis.json").read_text())
        return found

    def test_fork_and_back(self) -> None:
        first = self.done("make", FORK_ID, 0, "0/0/0", "new-1")
        self.assertEqual(
            first,
            self.done("make", FORK_ID, 0, "0/0/0", "new-1"),
            "the same state, another genesis",
        )
        self.assertEqual(self.signed(), (LAST, 0, 3), "nothing is installed yet")
        for _ in range(2):
            self.done("install", FORK_ID, 0, "0/0/0", "new-1")
            self.assertEqual(self.signed(), (0, 0, 0))
        genesis = self.genesis()
        self.assertEqual((genesis["chain_id"], genesis["initial_height"]), ("new-1", "1"))
        self.assertEqual(genesis["app_state"]["bank"], {"coins": "17"})
        self.assertEqual((self.home / "data-upgrade/halt/state").read_text(), "17")
        for name in (STATE, HELD):
            self.assertFalse(
                (self.home / "data-upgrade/halt" / name).exists(),
                "somebody could sign with it again",
            )
        self.assertFalse(
            (self.home / "data" / STATE).exists(),
            "a node could be started before its program is there",
        )
        (self.home / "data" / HELD).unlink()  # the node was started, and has signed
        (self.home / "data" / STATE).write_text(json.dumps({"height": "9", "round": 0, "step": 3}))
        self.done("install", FORK_ID, 0, "0/0/0", "new-1")
        self.assertEqual(self.signed(), (9, 0, 3), "a signing state went down")
        self.done("make", FORK_ID, 1, f"{LAST}/0/3")
        self.done("install", FORK_ID, 1, f"{LAST}/0/3")
        genesis = self.genesis()
        self.assertEqual(self.signed(), (LAST, 0, 3))
        self.assertEqual((genesis["chain_id"], genesis["initial_height"]), ("old-1", str(LAST + 1)))
        self.assertEqual((self.home / "data-upgrade/halt/state").read_text(), "17")

    def test_switch_works_on_a_copy(self) -> None:
        self.done("make", SWITCH, 0, f"{LAST}/0/3")
        self.done("install", SWITCH, 0, f"{LAST}/0/3")
        self.assertEqual(self.signed(), (LAST, 0, 3))
        (self.home / "data/state").write_text("spoilt")
        self.done("make", SWITCH, 1, f"{LAST + 5}/0/3")
        self.done("install", SWITCH, 1, f"{LAST + 5}/0/3")
        self.assertEqual(self.signed(), (LAST + 5, 0, 3))
        genesis = self.genesis()
        self.assertEqual(genesis["initial_height"], str(LAST + TRIAL + 2))
        self.assertEqual(genesis["app_state"]["bank"], {"coins": "17"})

    def find_halts_after_next_upgrade(self) -> list[str]:
        """Takes the node through a further switch, and returns the state in each kept halt."""
        (self.home / "data/state").write_text("18")
        self.plan = "cd34"
        self.done("make", SWITCH, 0, f"{LAST}/0/3")
        self.done("install", SWITCH, 0, f"{LAST}/0/3")
        return sorted(path.read_text() for path in self.home.glob("data-upgrade*/halt/state"))

    def test_the_old_chain_outlasts_the_halt_after_a_fork(self) -> None:
        self.done("make", FORK, 0, f"{LAST}/0/3")
        self.done("install", FORK, 0, f"{LAST}/0/3")
        (self.home / "data-upgrade/0/genesis.json").unlink()  # to make room
        self.assertEqual(self.find_halts_after_next_upgrade(), ["17", "18"])

    def test_the_old_chain_outlasts_the_halt_after_a_return_without_a_mark(self) -> None:
        for attempt in 0, 1:
            self.done("make", SWITCH, attempt, f"{LAST}/0/3")
            self.done("install", SWITCH, attempt, f"{LAST}/0/3")
        (self.home / "data-upgrade/keep").unlink()  # as 0.7.0 has left it
        self.assertEqual(self.find_halts_after_next_upgrade(), ["17", "18"])

    def test_the_next_halt_removes_the_data_of_a_good_switch(self) -> None:
        self.done("make", SWITCH, 0, f"{LAST}/0/3")
        self.done("install", SWITCH, 0, f"{LAST}/0/3")
        self.assertEqual(self.find_halts_after_next_upgrade(), ["18"])

    def test_ruined_data_are_made_again(self) -> None:
        self.done("make", SWITCH, 0, f"{LAST}/0/3")
        self.done("install", SWITCH, 0, f"{LAST}/0/3")
        (self.home / "data/state").write_text("spoilt")
        (self.home / "data" / HELD).write_text(
            json.dumps({"height": str(LAST + 2), "round": 1, "step": 2})
        )
        self.done("install --fresh", SWITCH, 0, f"{LAST}/0/3")
        self.assertEqual(
            ((self.home / "data/state").read_text(), self.signed()), ("17", (LAST + 2, 1, 2))
        )
        for entry in (self.home / "data").iterdir():  # as unsafe-reset-all does
            entry.unlink()
        self.done("install", SWITCH, 0, f"{LAST}/0/3")
        self.assertEqual(
            [(self.home / data / "state").read_text() for data in ("data", "data-upgrade/halt")],
            ["17", "17"],
        )

    def test_data_that_were_placed_by_hand_are_put_aside(self) -> None:
        self.done("make", SWITCH, 0, f"{LAST}/0/3")
        self.done("install", SWITCH, 0, f"{LAST}/0/3")
        data = self.home / "data"
        for number in (1, 2):
            for entry in data.iterdir():
                entry.unlink()
            (data / "application.db").write_text(f"snapshot {number}")
            (data / STATE).write_text(json.dumps({"height": "50", "round": 0, "step": 3}))
            self.assertNotEqual(self.step("install", SWITCH, 0, f"{LAST}/0/3").returncode, 0)
            self.done("install --fresh", SWITCH, 0, f"{LAST}/0/3")
            self.assertEqual(((data / "state").read_text(), self.signed()), ("17", (50, 0, 3)))
        (data / "application.db").write_text("the attempt's own")
        self.done("install --fresh", SWITCH, 0, f"{LAST}/0/3")
        kept = sorted(self.home.glob("data-upgrade/by-hand-*/*"))
        self.assertEqual([file.read_text() for file in kept], ["snapshot 1", "snapshot 2"])

    def test_a_genesis_that_links_to_a_different_disk(self) -> None:
        original = (
            Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))) / "kira.json"
        )
        original.write_text(json.dumps(OLD))
        (self.home / "config/genesis.json").unlink()
        (self.home / "config/genesis.json").symlink_to(original)
        self.done("make", FORK_ID, 0, "0/0/0", "new-1")
        self.done("install", FORK_ID, 0, "0/0/0", "new-1")
        self.assertEqual(
            (self.genesis()["chain_id"], json.loads(original.read_text())), ("new-1", OLD)
        )

    def launch_fork(self) -> str:
        """Builds and installs a fork that keeps the id, and returns the step that adapts its
        genesis. The old version cannot export again."""
        agreed = self.done("make", FORK, 0, f"{LAST}/0/3").split()[1]
        self.done("install", FORK, 0, f"{LAST}/0/3")
        self.binary("genesis").write_text("#!/bin/sh\nexit 9\n")
        return f"install --fresh --adapt={agreed}"

    def bring_fix(self, version: str) -> None:
        self.binary("upgrades/v2").write_text(
            PROGRAM.replace("\ncase", f"\nversion={version}\ncase").replace(
                '"coins":"0"', '"coins":"0","new":1'
            )
        )

    def test_a_fix_changes_only_the_version(self) -> None:
        adapt, path = self.launch_fork(), self.home / "config/genesis.json"
        agreed = path.read_text()
        signature = json.dumps({"height": str(LAST), "round": 2, "step": 3})
        (self.home / "data" / HELD).write_text(signature)
        for version in ("v2.1", "v2.1", "v2.2", "v2"):
            self.bring_fix(version)
            (self.home / "data/state.db").write_text("the genesis of the previous start")
            self.done(adapt, FORK, 0, f"{LAST}/0/3")
            self.done("install", FORK, 0, f"{LAST}/0/3")  # as before each further start
            self.assertEqual(
                path.read_text(), agreed.replace('"version":"v2"', f'"version":"{version}"')
            )
            self.assertEqual(
                (self.signed(), (self.home / "data/state.db").exists()), ((LAST, 2, 3), False)
            )

    def test_the_genesis_stays_without_a_new_version(self) -> None:
        adapt = self.launch_fork()
        agreed = self.genesis()
        self.bring_fix("v2.1")
        self.done("install --fresh", FORK, 0, f"{LAST}/0/3")  # the validator has signed
        for program in (PROGRAM + "# the same version\n", "#!/bin/sh\nexit 1\n"):
            self.binary("upgrades/v2").write_text(program)
            self.done(adapt, FORK, 0, f"{LAST}/0/3")
        self.assertEqual(
            (self.genesis(), (self.home / "data-upgrade/0/fix").exists()), (agreed, False)
        )

    def test_a_fix_after_an_earlier_release_and_before_a_return(self) -> None:
        """0.3.0 wrote no digests for this genesis. The file to which the operator's link points is
        not written."""
        adapt, digests, path = (
            self.launch_fork(),
            self.home / "data-upgrade/0/digests",
            self.home / "config/genesis.json",
        )
        known, agreed, linked = digests.read_text(), path.read_text(), self.home / "linked.json"
        digests.unlink()
        path.unlink()
        linked.write_text(agreed)
        path.symlink_to(linked)
        self.bring_fix("v2.1")
        self.done(adapt, FORK, 0, f"{LAST}/0/3")
        self.assertEqual(
            (
                self.genesis()["app_state"]["upgrade"]["version"],
                digests.read_text(),
                linked.read_text(),
            ),
            ("v2.1", known, agreed),
        )
        self.binary("genesis").write_text(PROGRAM)
        for what in ("make", "install"):
            self.done(what, FORK, 1, f"{LAST}/0/3")
        state = self.genesis()["app_state"]
        self.assertEqual((state["upgrade"]["version"], state["bank"]), ("genesis", {"coins": "17"}))

    def test_data_that_end_early(self) -> None:
        """The genesis then comes from a node that runs it, and has the same digest however that
        node formats it."""
        for kind, attempt, chain in (
            (FORK_ID, 0, "new-1"),
            (FORK, 0, "old-1"),
            (FORK_ID, 1, "old-1"),
        ):
            made = self.done("make", kind, attempt, "0/0/0", chain)
            path = self.home / f"data-upgrade/{attempt}/genesis.json"
            theirs = json.loads(path.read_text())
            theirs.pop("rollback_times", None)
            program = self.binary("genesis")
            whole = program.read_text()
            program.write_text(whole.replace('"initial_height":"40"', '"initial_height":"38"'))
            with Node(OLD) as behind, Node(theirs) as node:
                alone = self.step("make", kind, attempt, "0/0/0", chain)
                self.assertNotEqual(alone.returncode, 0)
                self.assertIn("this node's data ends at block 38, the chain's at 40", alone.stderr)
                self.assertIn("chain.others", alone.stderr)
                early = self.step("make", kind, attempt, "0/0/0", chain, behind.url)
                self.assertNotEqual(early.returncode, 0)
                self.assertIn("is not on the new chain yet", early.stderr)
                done = self.step("make", kind, attempt, "0/0/0", chain, f"{behind.url}, {node.url}")
                self.assertEqual((done.returncode, done.stdout), (0, made), done.stderr)
            program.write_text(whole)

    def test_who_dies_between_two_renames(self) -> None:
        self.done("make", FORK, 0, f"{LAST}/0/3")
        (self.home / "data").rename(self.home / "data-upgrade/halt")
        self.done("install", FORK, 0, f"{LAST}/0/3")
        self.assertEqual(self.signed(), (LAST, 0, 3))
        self.assertFalse((self.home / "data-upgrade/halt" / STATE).exists())

    def test_signing_state_elsewhere(self) -> None:
        """A signing state outside the data would keep a different chain's height, so the validator
        could sign twice."""
        config = self.home / "config/config.toml"
        (self.home / "signed.json").write_text((self.home / "data" / STATE).read_text())
        for place in ("signed.json", "config/" + STATE, "data/other.json"):
            config.write_text(f'priv_validator_state_file = "{place}"\n')
            for what in ("make", "install"):
                done = self.step(what, FORK, 0, f"{LAST}/0/3")
                self.assertNotEqual(done.returncode, 0, place)
                self.assertIn("move that file to data/" + STATE, done.stderr)
        self.assertFalse((self.home / "data-upgrade").exists())
        for place in (f"data/{STATE}", f"./data/{STATE}", f"{self.home}/data/{STATE}"):
            config.write_text(f'priv_validator_state_file = "{place}"\n')
            self.done("make", FORK, 0, f"{LAST}/0/3")

    def test_a_backup_that_is_put_back_meanwhile(self) -> None:
        """A restore keeps the latest signing state, under its current file name."""

        def run_backup(what: str) -> None:
            subprocess.run(
                [
                    STAGGER,
                    "backup",
                    what,
                    "data-backup-x",
                    f"--process-home={self.home}",
                    "--process-name=node",
                ],
                check=True,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
            )

        run_backup("make")
        (self.home / "data" / STATE).rename(self.home / "data" / HELD)
        run_backup("restore")
        self.assertEqual(
            (self.signed(), (self.home / "data" / STATE).exists()), ((LAST, 0, 3), False)
        )
        self.assertFalse(
            [path for path in self.home.glob("data-*/*") if path.name in (STATE, HELD)]
        )

    def test_what_the_home_lacks(self) -> None:
        """The obstacles that status reports before the halt also make the step fail at the halt."""
        for setting, word in (("db_dir", "db_dir"), ("wal_file", "wal_file")):
            (self.home / "config/config.toml").write_text(f'{setting} = "/var"\n')
            done = self.step("make", FORK, 0, f"{LAST}/0/3")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(word, done.stderr)
        self.assertFalse((self.home / "data-upgrade").exists())

    def test_nothing_while_the_node_runs(self) -> None:
        self.done("make", FORK, 0, f"{LAST}/0/3")
        with open(self.home / "stagger.pid", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            for what in ("make", "install"):
                done = self.step(what, FORK, 0, f"{LAST}/0/3")
                self.assertNotEqual(done.returncode, 0, what)
                self.assertIn("the node is running", done.stderr)
        self.done("install", FORK, 0, f"{LAST}/0/3")
        with open(self.home / "stagger.pid", "w", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.done("install", FORK, 0, f"{LAST}/0/3")  # it runs on these very data


class Rehearsals(unittest.TestCase):
    def test_another_begins_at_once(self) -> None:
        """A rehearsal whose agent has exited gets SIGTERM, and the one that waits begins."""
        with tempfile.TemporaryDirectory(prefix="stagger-rehearsal-") as place:
            home, tree = Path(place), Path(place) / "cosmovisor"
            for folder in (
                "config",
                "data",
                "cosmovisor/genesis/bin",
                "cosmovisor/upgrades/v2/bin",
            ):
                (home / folder).mkdir(parents=True)
            for program in (tree / "genesis/bin/noded", tree / "upgrades/v2/bin/noded"):
                program.write_text(
                    f"#!/bin/sh\n[ -e {home}/broken ] && exit 9\n>{home}/exports; exec sleep 1000\n"
                )
                program.chmod(0o700)
            words = [
                STAGGER,
                "upgrade",
                "rehearse",
                f"--process-home={home}",
                "--process-name=noded",
                "--name=v2",
            ]
            with subprocess.Popen(words) as first:
                while not (home / "exports").exists():
                    self.assertIsNone(first.poll())
                (home / "broken").touch()
                with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as second:
                    assert second.stderr
                    note = second.stderr.readline()
                    first.terminate()
                    error = second.communicate(timeout=60)[1]
            self.assertIn("waiting for a rehearsal", note)
            self.assertEqual(second.returncode, 4, error)
            self.assertIn("export failed", error)
