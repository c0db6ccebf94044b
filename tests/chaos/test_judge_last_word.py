"""Gives the judge of `last-word-true` an outage from 120 s to 600 s, and its messages."""

import pytest

from tests.chaos.history import Message, Period
from tests.chaos.judge.last_word import check_last_word_true
from tests.chaos.test_judge_misses import make_history, page


def end(at: float, line: str = "that is over; now in the set and signing") -> Message:
    return Message(at, "care", "info", line, True)


@pytest.mark.parametrize(
    ("messages", "is_false"),
    [
        ([end(100), page(200)], False),
        ([page(200), end(300, "that is over")], False),
        ([page(200), end(700)], False),
        ([page(50), end(100)], True),
        ([end(100), page(400)], True),
        ([page(200), end(300), page(310)], True),
    ],
)
@pytest.mark.parametrize("receiver", ["messages", "webhook_messages"])
def test_each_receiver_is_judged(receiver: str, messages: list[Message], is_false: bool) -> None:
    history = make_history(lambda height: False, [])
    setattr(history, receiver, messages)
    assert any(not one.excuses for one in check_last_word_true(history)) == is_false


@pytest.mark.parametrize(("paged_at", "is_false"), [(400, False), (550, True)])
def test_a_webhook_that_has_failed_gets_the_time_of_a_retry(paged_at: int, is_false: bool) -> None:
    history = make_history(lambda height: False, [])
    history.webhook_messages = [end(100), page(paged_at)]
    history.webhook_failures = [Period(110, 300)]
    assert bool(list(check_last_word_true(history))) == is_false
