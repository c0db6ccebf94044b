"""Exported states of public networks are updated with the shipped rules alone, and the real
programs make blocks on them.

KIRA's under a new chain id and under the old one, whose first height must be above all that was
signed. They are those of $STAGGER_SHARED/data, else ../shared/data; without them one that was made
up is tried. One of the Cosmos SDK's example chain goes from 0.45 to 0.46.
"""

import json
import os
import re
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

TESTS = Path(__file__).resolve().parent.parent
from tests.real import genesis_older, peers
from tests.real.sdk_fleet import SimNet
from tests.support import genesis_count
from tests.support.net import poll

SHARED = Path(os.environ.get("STAGGER_SHARED") or TESTS.parents[1] / "shared") / "data"
STATES = sorted(SHARED.glob("*-genesis.json"))
STAGGER = os.environ.get("STAGGER", "")
LOOPBACK = {"0100007F", "00000000000000000000000001000000", "0000000000000000FFFF00000100007F"}


def run_genesis_command(*words: object) -> str:
    """Runs `stagger genesis`, which must succeed, and returns its output."""
    done = subprocess.run(
        [STAGGER, "genesis", *map(str, words)],
        capture_output=True,
        text=True,
        timeout=3000,
        check=False,
    )
    assert done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}"
    return done.stdout


def list_process_tree(pid: int) -> list[int]:
    found = [pid]
    for one in found:
        for task in Path(f"/proc/{one}/task").glob("*/children"):
            found += map(int, task.read_text().split())
    return found


def list_socket_addresses(pids: list[int]) -> set[str]:
    """Returns the local and remote IP addresses of these processes' sockets, in the notation of
    /proc/net."""
    inodes = set()
    for pid in pids:
        for entry in Path(f"/proc/{pid}/fd").iterdir():
            inodes.update(
                re.findall(r"socket:\[(\d+)\]", os.readlink(entry) if entry.is_symlink() else "")
            )
    rows = [
        line.split()
        for name in ("tcp", "tcp6", "udp", "udp6")
        for line in Path(f"/proc/net/{name}").read_text().splitlines()[1:]
    ]
    # a listening socket has address 0 and port 0 as its peer
    return {
        end.split(":")[0]
        for row in rows
        if row[9] in inodes
        for end in row[1:3]
        if not end.endswith(":0000")
    }


class Kira(unittest.TestCase):
    def setUp(self) -> None:
        self.sekaid = peers.peer("sekaid")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def runs(self, state: Path, *options: str) -> dict[str, Any]:
        """Updates an exported state, checks that sekaid produces a block on it, and returns the new
        genesis."""
        out = self.folder / "new.json"
        run_genesis_command("update", state, "--program", self.sekaid, *options, "--out", out)
        self.assertIn("was made", run_genesis_command("check", out, "--program", self.sekaid))
        return dict(json.loads(out.read_text()))

    def test_public_states(self) -> None:
        for state in STATES:
            old = json.loads(state.read_text())
            for chain_id in ("another-1", old["chain_id"]):
                with self.subTest(state.name, chain_id=chain_id):
                    new = self.runs(state, "--chain-id", chain_id)
                    self.assertEqual(genesis_count.list_changed_holdings(old, new), [])
                    self.assertEqual(new["chain_id"], chain_id)

    def test_older_records(self) -> None:
        example = self.folder / "home" / "config" / "genesis.json"
        subprocess.run(
            [self.sekaid, "init", "x", "--home", self.folder / "home"],
            check=True,
            capture_output=True,
        )
        state = self.folder / "older.json"
        state.write_text(
            json.dumps(genesis_older.add_older_records(json.loads(example.read_text())))
        )
        new = self.runs(state, "--chain-id", "another-1")
        self.assertEqual(genesis_older.read_fractions(new), genesis_older.SHARES)


class CosmosSdk(unittest.TestCase):
    def test_next_version(self) -> None:
        program = peers.peer("simd-0.46")
        with SimNet("cosmos", 5, "--block-time", "1s") as net:
            poll(lambda: net.height() > 3, "blocks come", 300)
            for number in range(net.count):
                net.stop_node(number)
            state, new = Path(net.dir, "state.json"), Path(net.dir, "new.json")
            state.write_text(net.run_program("export"))
            for options in (["--chain-id", "another-1"], []):
                run_genesis_command("update", state, "--program", program, *options, "--out", new)
                self.assertIn("was made", run_genesis_command("check", new, "--program", program))
            self.rehearse(state, program)

    def rehearse(self, state: Path, program: Path) -> None:
        """Checks that `genesis rehearse` runs four validators on loopback only, and leaves nothing
        after SIGINT."""
        with (
            tempfile.TemporaryDirectory() as folder,
            subprocess.Popen(
                [STAGGER, "genesis", "rehearse", state, "--program", program],
                stdout=subprocess.PIPE,
                text=True,
                env={**os.environ, "TMPDIR": folder},
            ) as rehearsal,
        ):
            assert rehearsal.stdout
            self.assertIn("4 validators make blocks", rehearsal.stdout.readline())
            pids = list_process_tree(rehearsal.pid)
            self.assertEqual(len(pids), 1 + 1 + 4)
            self.assertLessEqual(list_socket_addresses(pids), LOOPBACK)
            rehearsal.send_signal(signal.SIGINT)
            self.assertEqual(rehearsal.wait(60), -signal.SIGINT)
            self.assertEqual([pid for pid in pids if Path(f"/proc/{pid}").exists()], [])
            self.assertEqual(os.listdir(folder), [])
