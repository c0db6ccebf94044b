"""Gives the judge of `paged-before-jail` a validator that falls silent, and its pages."""

import pytest

from tests.chaos.history import Event
from tests.chaos.judge.jail import check_paged_before_jail
from tests.chaos.network import BLOCK_S
from tests.chaos.test_judge_misses import end, make_history, page

HALF_AT = (20 + 60) * BLOCK_S  # it misses all from block 20 on, and 120 are forgiven


def is_violated(messages, signs=lambda _: False, forgiven_blocks=120):
    history = make_history(signs, messages, blocks=120)
    history.forgiven_blocks = forgiven_blocks
    history.events.append((20 * BLOCK_S, Event.UPGRADE_HEIGHT_REACHED))
    return any(not one.excuses for one in check_paged_before_jail(history))


@pytest.mark.parametrize(
    ("messages", "expected"),
    [
        ([page(HALF_AT)], False),
        ([], True),
        ([page(HALF_AT + 60)], True),
        ([page(200, level="error")], True),
        ([page(200), end(300)], True),
    ],
)
def test_a_page_has_to_stand_at_half(messages, expected):
    assert is_violated(messages) == expected


def test_earlier_misses_shorten_the_time():
    assert is_violated([page(HALF_AT + 60)], lambda height: height == 60) is False
    assert is_violated([page(HALF_AT + 200)], lambda height: height == 60)


@pytest.mark.parametrize("forgiven_blocks", [0, 5000])
def test_a_chain_that_forgives_hours_needs_no_page(forgiven_blocks):
    assert not is_violated([], forgiven_blocks=forgiven_blocks)
