"""Tests that a KIRA proposal and a YES say if a paused validator would stop the chain for good.

pytest tests/cli/test_fatal_plan.py
"""

import subprocess

from tests.cli.test_lossy_fork import REFUSED, YES, make_command, propose, run_in_terminal
from tests.support.net import Devnet

ROLLING = "--instate --skip-handler"
DANGER = "stop the chain for good, unless"


def send_as(net: Devnet, validator: int, line: str) -> str:
    """Returns the notes of a transaction that has happened."""
    words = [word.replace("node/0/", f"node/{validator}/") for word in make_command(net, line)]
    done = subprocess.run(words, input="", capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stderr


def test_a_paused_validator_is_named_until_it_has_voted() -> None:
    with Devnet("kira", 4, "--block-time", "100ms", "--proposal-time", "10m") as net:
        assert run_in_terminal(net, propose(ROLLING), "n") == (0, False)
        assert DANGER not in send_as(net, 0, YES)
        send_as(net, 3, "pause --force")
        net.wait_height(net.height() + 3)

        assert run_in_terminal(net, propose(ROLLING), "n") == (REFUSED, True)
        assert run_in_terminal(net, propose(ROLLING), "y") == (0, True)
        said = send_as(net, 0, propose(ROLLING))
        assert DANGER in said and "validator-3 (PAUSED)" in said, said

        assert run_in_terminal(net, YES, "n") == (0, False)
        assert "validator-3 (PAUSED)" in send_as(net, 1, YES)
        assert DANGER not in send_as(net, 1, "vote --proposal 1 --option no")
        assert DANGER not in send_as(net, 3, YES)
        assert DANGER not in send_as(net, 2, YES)


def test_a_second_proposal_names_the_open_one_and_asks() -> None:
    with Devnet("kira", 4, "--block-time", "100ms", "--proposal-time", "10m") as net:
        assert "proposal 1" not in send_as(net, 0, propose(ROLLING))
        assert run_in_terminal(net, propose(ROLLING), "n") == (REFUSED, True)
        assert "proposal 1" in send_as(net, 0, propose(ROLLING))
