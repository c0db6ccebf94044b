"""On real nodes, the judge of the fleets accepts a late vote, and no block that an agent has made
its validator miss."""

from types import SimpleNamespace

import pytest

from tests.fleet.judge import BUSY_S, judge_signatures

HEAD = 100
AWAY = range(50, 60)  # the heights at which the validator is out of the set
LAST, FIRST = AWAY.start - 1, AWAY.stop
IN_TIME = LAST + 1.5  # when the block LAST has been voted on


def make_record(missed: list[int]) -> SimpleNamespace:
    """Returns a chain in which block N has the time N, so it is voted on at N + 1."""
    heights = range(1, HEAD + 2)
    sets = {height: {"other"} if height in AWAY else {"other", "me"} for height in heights}
    return SimpleNamespace(
        head=HEAD,
        sets=sets,
        signed={height: {"other"} if height in missed else sets[height] for height in heights[:-1]},
        times={height: float(height) for height in heights},
        blocks={height: {"block": {"header": {"proposer_address": "other"}}} for height in heights},
        happened=list,
    )


@pytest.mark.parametrize("missed", [[10], [10, 11, 12, 13], [LAST], [FIRST], [HEAD - 1]])
def test_a_late_vote_passes_only_on_real_nodes(missed: list[int]) -> None:
    assert judge_signatures(make_record(missed), {}, stops={"me": [IN_TIME]}) == len(missed)
    with pytest.raises(AssertionError, match=f"block {missed[0]} "):
        judge_signatures(make_record(missed), {})


@pytest.mark.parametrize(
    ("missed", "stop"),
    [
        pytest.param([LAST], LAST + 0.5, id="stopped one block early"),
        pytest.param([10, 11], 9.5, id="stopped without a pause"),
        pytest.param([FIRST, FIRST + 1, FIRST + 2], IN_TIME, id="back too early"),
        pytest.param([*range(10, 12 + BUSY_S)], IN_TIME, id="down for long"),
    ],
)
def test_a_broken_promise_fails(missed: list[int], stop: float) -> None:
    with pytest.raises(AssertionError, match=f"block {missed[0]} "):
        judge_signatures(make_record(missed), {}, stops={"me": [stop]})
