"""Tests that whoever proposes a KIRA fork that loses records, or votes for it, has accepted that.

pytest tests/cli/test_lossy_fork.py
"""

import json
import os
import pty
import subprocess
import time
from collections.abc import Iterator

import pytest

from tests.support.net import STAGGER, Devnet

REFUSED = 2
FORK = "--new-chain-id next-1"
YES = "vote --proposal 1 --option yes"


@pytest.fixture
def net() -> Iterator[Devnet]:
    with Devnet("kira", 1, "--block-time", "100ms", "--proposal-time", "10m") as running:
        (running.dir / "chain/unexported.json").write_text('{"customgov": [" !anna"]}')
        yield running


def make_command(net: Devnet, line: str) -> list[str]:
    key = str(net.dir / "node/0/account.key")
    line += "" if "--timeout-blocks" in line else " --timeout-blocks 1000"
    return [STAGGER, "tx", *line.split(), "--wait", "--key-file", key, "--node", net.urls[0]]


def propose(options: str) -> str:
    return f"submit-upgrade --name v2 --upgrade-time {int(time.time()) + 86400} {options}"


def run_in_script(net: Devnet, line: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        make_command(net, line), input="y\n", capture_output=True, text=True, check=False
    )


def run_in_terminal(net: Devnet, line: str, answer: str, blocks: int = 0) -> tuple[int, bool]:
    """Answers a question after so many blocks. Returns the exit status, and whether it has come."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execv(STAGGER, make_command(net, line))
    seen, was_asked = b"", False
    try:
        while part := os.read(terminal, 4096):
            seen += part
            if not was_asked and b"[y/N]" in seen:
                was_asked = True
                net.wait_height(net.height() + blocks)
                os.write(terminal, answer.encode() + b"\n")
    except OSError:
        pass  # the command has closed its terminal
    os.close(terminal)
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), was_asked


def count_proposals(net: Devnet) -> int:
    words = [STAGGER, "chain", "plan", "--json", "--node", net.urls[0]]
    return len(json.loads(subprocess.check_output(words))["ballots"])


def test_a_script_needs_the_option_to_propose_and_none_to_vote(net: Devnet) -> None:
    for options in FORK, f"{FORK} --dry-run", f"{FORK} --skip-handler":
        done = run_in_script(net, propose(options))
        assert done.returncode == REFUSED and "--accept-loss" in done.stderr, done
    assert count_proposals(net) == 0
    assert run_in_script(net, propose(f"{FORK} --accept-loss")).returncode == 0
    assert count_proposals(net) == 1
    assert run_in_script(net, YES).returncode == 0


def test_what_loses_nothing_by_itself_is_proposed_unasked(net: Devnet) -> None:
    assert run_in_terminal(net, propose("--instate"), "n") == (0, False)
    assert run_in_terminal(net, YES, "n") == (0, False)
    (net.dir / "chain/unexported.json").unlink()
    assert run_in_script(net, propose(FORK)).returncode == 0


def test_a_terminal_asks_before_the_proposal_and_a_yes(net: Devnet) -> None:
    assert run_in_terminal(net, propose(FORK), "") == (REFUSED, True)
    assert count_proposals(net) == 0
    slow = propose(f"{FORK} --timeout-blocks 30")
    assert run_in_terminal(net, slow, "y", blocks=31) == (0, True)
    assert run_in_terminal(net, YES, "n") == (REFUSED, True)
    assert run_in_terminal(net, "vote --proposal 1 --option no", "n") == (0, False)
    assert run_in_terminal(net, f"{YES} --accept-loss", "n") == (0, False)
    assert run_in_terminal(net, YES, "y") == (0, True)
