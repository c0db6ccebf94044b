"""No reply takes the agent above 100 MB, and it follows a chain whose true replies are large.
tests/bench/replies.py has the cases."""

from tests.bench.replies import MOST_MB, measure_cases


def test_no_reply_takes_the_agent_above_its_limit():
    assert {name: peak for name, peak in measure_cases() if peak > MOST_MB} == {}
