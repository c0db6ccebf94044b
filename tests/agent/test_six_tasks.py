"""Types the README's six tasks as they are printed, on the devnet of TUTORIAL.md and on one of
KIRA."""

import json
import os
import re
import subprocess
import tempfile
import unittest
from itertools import pairwise
from pathlib import Path

from tests.cli.test_docs import find_code_blocks, read_section
from tests.support.net import STAGGER, claim_ports

TUTORIAL = "node/guide/TUTORIAL.md"
WHEN_READY = 'until stagger status | grep "in the set and signing"; do sleep 0.3; done'
ENDING = "trap 'kill $agent; wait $agent; stagger devnet stop --dir .' EXIT"
TASK_MAX_S = 90


def list_halt_lines(chain):
    """Returns the commands of the tutorial's halt, and waits for what its text promises."""
    vote, supply, others = find_code_blocks(read_section(TUTORIAL, "## Try a halt"))
    if chain == "kira":
        vote, supply = find_code_blocks(read_section("sim/DEVNET.md", "## A halt on KIRA"))
    wait = "n=0; until stagger {} | grep '{}'; do test $((n += 1)) -lt 600; sleep 1; done".format
    return [
        vote,
        wait("status", "stuck in upgrade"),
        supply,
        wait("status", "missing.*validator-"),
        others,
        WHEN_READY,
        "stagger explain",
        "stagger explain | grep 'asked *upgrade v1.6.0'",
    ]


def type_tasks(folder, chain, more=()):
    (start,) = find_code_blocks(read_section(TUTORIAL, "## Try it without a node"))
    if chain == "kira":
        start = start.replace("--chain cosmos", "--chain kira")
        start = start.replace("stagger setup", "stagger setup --import node/0/account.key")
    cells = dict(
        re.findall(r"(?m)^\| ([a-z ]+) \| (`.*?) \|", read_section("README.md", "## Six tasks"))
    )
    assert list(cells) == ["install", "check", "patch", "undo", "prepare an upgrade", "maintain"]
    check, patch, undo, prepare, pause, unpause = re.findall(
        "`(.*?)`", " ".join(list(cells.values())[1:])
    )
    lines = [
        ENDING,
        start.replace("--detach", f"--detach --base-port {claim_ports()}"),
        "agent=$!",
        WHEN_READY,
        check,
        f"{patch} --dry-run",
        f"{prepare} --dry-run",
        "test ! -e node/0/cosmovisor/upgrades",
        f"{patch} --wait",
        "stagger status",
        f"{undo} --wait",
        "stagger status",
        prepare,
        pause,
        f"{unpause} --wait",
        *more,
    ]
    done = subprocess.run(
        ["sh", "-ec", "\ndate +clock=%s\n".join([*lines, ":"])],
        cwd=folder,
        env={"PATH": f"{Path(STAGGER).resolve().parent}:{os.environ['PATH']}", "HOME": str(folder)},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout
    times = [int(time) for time in re.findall(r"clock=(\d+)", done.stdout)]
    print(done.stdout)
    assert "too much voting power" not in done.stdout
    genesis = json.loads((folder / "mynet/genesis.json").read_text())
    assert (genesis.get("initial_height") == "512") == (chain == "cosmos")
    assert re.search(r"(?s)version v2\n.*blocks to catch up.*version genesis\n", done.stdout), (
        done.stdout
    )
    assert not re.search(r"\b(IDLE|JOINING|WAITING|OFFLINE|SYNCING|SETTLING|DONE)\b", done.stdout)
    assert (folder / "mynet/node/0/cosmovisor/upgrades/v3/bin/noded").exists()
    return max(end - begin for begin, end in pairwise(times))


def type_the_readme(chain, more=()):
    """Asserts that the tasks work, and returns the seconds that the slowest one took."""
    with tempfile.TemporaryDirectory(prefix="six") as folder:
        return type_tasks(Path(folder), chain, more)


class Kira(unittest.TestCase):
    def test_the_readme(self):
        type_the_readme("kira")


class Halt(unittest.TestCase):
    def test_the_tutorial_ends_with_a_halt(self):
        for chain in ("cosmos", "kira"):
            with self.subTest(chain):
                type_the_readme(chain, list_halt_lines(chain))


class Cosmos(unittest.TestCase):
    def test_the_readme_keeps_no_one_waiting(self):
        """The times hold on the virtual clock."""
        needs_no_key = "stagger setup --yes --import node/0/account.key 2>&1 | grep 'no key is'"
        self.assertLessEqual(type_the_readme("cosmos", [needs_no_key]), TASK_MAX_S)
