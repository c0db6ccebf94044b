"""Checks the judge of a maintenance's witness on histories that are written by hand."""

import pytest

from tests.chaos.history import Actor, Period
from tests.chaos.judge.witness import list_pauses_without_witness, list_starts_without_evidence
from tests.chaos.test_judge import (  # noqa: F401
    OLD,
    change_blocks,
    change_statuses,
    history,
    list_kinds,
    start_node,
    type_command,
)


@pytest.mark.parametrize(
    ("at", "by", "is_wrong"),
    [(650, Actor.STAGGER, True), (900, Actor.STAGGER, False), (650, Actor.OPERATOR, False)],
)
def test_a_start_without_evidence(history, at, by, is_wrong):  # noqa: F811
    history.unpauses_without_evidence = [Period(600, 900)]
    start_node(history, at, OLD, by=by)
    assert bool(list(list_starts_without_evidence(history))) == is_wrong


@pytest.mark.parametrize(
    ("line", "status", "lacks_witness", "signs", "is_wrong"),
    [
        ("pause --stop --force", 0, True, True, True),
        ("pause --stop", 2, True, True, False),
        ("pause --stop", 0, False, True, False),
        ("pause --stop", 0, True, False, False),
        ("pause --stop --until-boot", 0, True, True, False),
        ("pause", 0, True, True, False),
    ],
)
def test_a_pause_without_a_witness(history, line, status, lacks_witness, signs, is_wrong):  # noqa: F811
    history.lacks_witness = lacks_witness
    change_blocks(history, 500, signed=signs)
    type_command(history, 600, line, status)
    assert bool(list(list_pauses_without_witness(history))) == is_wrong


@pytest.mark.parametrize(
    ("line", "has_word", "has_witness", "may_continue"),
    [
        ("unpause", False, False, True),
        ("unpause", False, True, False),
        ("unpause", True, False, False),
        ("unpause --force", False, False, False),
    ],
)
def test_only_the_lack_of_evidence_keeps_a_maintenance(
    history,  # noqa: F811
    line,
    has_word,
    has_witness,
    may_continue,
):
    history.has_word, history.has_other_rpcs = has_word, has_witness
    type_command(history, 600, line)
    change_statuses(history, 600, errand="maintenance")
    assert (list_kinds(history, "requests-end") == []) == may_continue
