"""Checks `turn-or-proof` on histories that are written by hand."""

from dataclasses import replace

import pytest

from tests.chaos.history import Actor, Block, Command, History, Period, Run, Version
from tests.chaos.judge.facts import measure_absence
from tests.chaos.judge.turns import OWN_TURN, SECOND_SIGNER, check_turn_or_proof
from tests.chaos.network import BLOCK_S

STOP_S = 601
GOOD = Version("v1", 1, "1")


@pytest.fixture
def history():
    """A node that signs each block is stopped right after a stall of its agent."""
    run = Run(0, Actor.OPERATOR, GOOD, {}, "", {}, (0, 0, 0), None, set(), STOP_S, serves_at=0)
    return History(
        chain="dcl",
        runs=[run],
        blocks=[Block(at, at // BLOCK_S, True, at < STOP_S) for at in range(0, 900, BLOCK_S)],
        agent_runs=[Period(0)],
        stalls=[Period(555, 600)],
    )


def count_violations(history):
    return sum(not violation.excuses for violation in check_turn_or_proof(history))


def test_a_signing_node_needs_a_turn_after_a_stall(history):
    assert count_violations(history) == 1


def test_a_signing_node_needs_a_turn_while_it_answers_late(history):
    assert count_violations(replace(history, stalls=[], late_answers=[Period(500)])) == 1


def test_a_validator_that_has_left_the_set_has_its_turn(history):
    history.blocks = [replace(block, in_set=block.at < STOP_S) for block in history.blocks]
    assert count_violations(history) == 0


def test_the_open_draw_gives_a_turn_only_by_a_permit(history):
    history.chain = "cosmos"
    assert count_violations(history) == 1
    history.lines = [(600, "agent", f"block 100: {OWN_TURN}")]
    assert count_violations(history) == 0


def test_a_node_that_misses_blocks_needs_no_turn(history):
    history.blocks = [replace(block, signed=block.at < 560) for block in history.blocks]
    assert count_violations(history) == 0


def test_a_halt_needs_no_turn(history):
    history.blocks = [block for block in history.blocks if block.at < 560]
    assert count_violations(history) == 0


@pytest.mark.parametrize(("line", "count"), [("stagger reboot", 1), ("stagger reboot --now", 0)])
def test_only_a_forced_request_skips_the_turn(history, line, count):
    history.commands = [Command(598, line, status=0)]
    assert count_violations(history) == count


def test_a_second_signer_that_the_agent_has_seen_lifts_the_turn_until_unpause(history):
    history.shifts = [Period(100, 400)]
    assert count_violations(history) == 1
    history.lines = [(200, "agent", f"{SECOND_SIGNER} (block 33)")]
    assert count_violations(history) == 0
    history.commands = [Command(500, "stagger unpause", status=0)]
    assert count_violations(history) == 1


def test_a_stalled_agent_is_absent_only_for_its_stall(history):
    assert (measure_absence(history, 500, 700), measure_absence(history, 601, 700)) == (45, 0)


@pytest.mark.parametrize(
    ("line", "target", "status", "count"),
    [
        ("pause --force --reason work", "", 0, 1),
        ("pause --force --reason work", "", 2, 0),
        ("reboot --now --to v2", "v2", 0, 1),
        ("reboot --now", "", 0, 0),
    ],
)
def test_no_force_but_a_plain_restart_stops_a_node_that_the_chain_needs(
    history, line, target, status, count
):
    history.stalls = []
    history.commands = [Command(600, f"stagger {line}", target, status=status)]
    assert count_violations(history) == 0
    history.shortages = [Period(300)]
    assert count_violations(history) == count
