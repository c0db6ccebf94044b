"""Runs sim/devnet/fork.sh step by step (a manual fork, rollback and switch of a devnet), and checks
the blocks after each step.

pytest tests/devnet/test_devnet_upgrade.py
"""

import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
from tests.support.cli_case import STAGGER, Case
from tests.support.net import ask, poll

SCRIPT = HERE.parents[1] / "sim/devnet/fork.sh"
# the script's delay, which suits a person who reads along, and the test's
SOON = ("+1 min", "+24 sec")


class Shell:
    """One shell that runs all sections of the script, since the nodes are its jobs. Its output goes
    to a file."""

    def __init__(self) -> None:
        self.said = Path("said").absolute()
        env = {**os.environ, "PATH": f"{os.getcwd()}/bin:{os.environ['PATH']}"}
        with self.said.open("ab") as said:
            self.process = subprocess.Popen(
                ["sh", "-eu"], env=env, stdin=subprocess.PIPE, stdout=said, stderr=said
            )

    def run(self, block: str, number: int) -> None:
        """Runs one section of the script, waits for its end, and fails if the shell exits."""
        assert self.process.stdin
        self.process.stdin.write(f"{block.replace(*SOON)}\necho done {number}\n".encode())
        self.process.stdin.flush()
        poll(
            lambda: f"done {number}\n" in self.text() or self.process.poll() is not None,
            f"block {number} has run",
            300,
            0.1,
        )
        if self.process.poll() is not None:
            raise AssertionError(
                f"block {number} ended with {self.process.returncode}: {self.text()[-3000:]}"
            )

    def text(self) -> str:
        return self.said.read_text(errors="replace")

    def end(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait()


class ByHand(Case):  # type: ignore[misc]
    def setUp(self) -> None:
        super().setUp()
        os.mkdir("bin")
        os.symlink(STAGGER, "bin/stagger")
        self.shell = Shell()

    def tearDown(self) -> None:
        subprocess.run(
            [STAGGER, "devnet", "stop", "--dir", "forknet"],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            check=False,
        )
        self.shell.end()
        super().tearDown()

    def ask(self, node: int, method: str, **params: str) -> Any:
        url = json.loads(Path("forknet/devnet.json").read_text())["validators"][node]["rpc"]
        return ask(url, method, **params)

    def height(self, node: int) -> int:
        return int(self.ask(node, "status")["sync_info"]["latest_block_height"])

    def begins(self, chain: str, first: int) -> None:
        """Checks that every node produces blocks on this chain, and that `first` is its earliest
        block."""
        for node in range(4):
            poll(
                lambda node=node: self.height(node) >= first + 3,
                f"node {node} has block {first + 3}",
            )
            status = self.ask(node, "status")
            self.assertEqual(
                (status["node_info"]["network"], status["sync_info"]["earliest_block_height"]),
                (chain, str(first)),
            )

    def test_the_script(self) -> None:
        _, begin, vote, fork, back, switch, _ = re.split(
            r"^# --- .*\n", SCRIPT.read_text(), flags=re.MULTILINE
        )
        self.shell.run(begin, 1)
        self.begins("kira-devnet-1", 1)
        self.shell.run(vote, 2)
        stored = self.height(0)
        self.assertEqual({self.height(node) for node in range(4)}, {stored})
        self.assertEqual(self.ask(0, "abci_info")["response"]["last_block_height"], str(stored - 1))
        self.shell.run(fork, 3)
        self.begins("kira-devnet-2", 1)
        self.shell.run(back, 4)
        self.begins("kira-devnet-1", stored + 1)
        self.shell.run(switch, 5)
        halted = self.height(0)
        poll(lambda: self.height(0) > halted + 2, "the chain goes on with the new program")
        self.assertEqual(self.ask(0, "abci_info")["response"]["version"], "v0.4.14")
