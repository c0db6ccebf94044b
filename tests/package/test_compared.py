"""Tests which lines of a comparison with a release count as faults, and that the packaged
settings are those of the release."""

import hashlib

import pytest

from tests import SOURCE
from tests.package.compared import Comparison, drop_passing_differences, find_faults


def is_fault(line):
    return find_faults(Comparison("live.py"), line) == [line]


@pytest.mark.parametrize(
    "line",
    [
        "GONE   json upgrade status --json (a plan) .name ['str']",
        "GONE   json reboot --wait --json .state ['str']",
        "DIFFER status tx vote --json: ['0'] -> ['2']",
        "DIFFER status status --check (a plan): ['0'] -> ['4']",
        "DIFFER streams turns --json: ['out -'] -> ['- err']",
        "VALUE enum WANT_SWITCH 6 -> 5",
        "every.c:675:43: error: 'WANT_RESTART' undeclared",
        "every.c:3:10: fatal error: coord/view.h: No such file or directory",
        (
            "every.c:9:1: error: initialization of 'int *' from incompatible pointer type "
            "'long *' [-Werror]"
        ),
        "ORDER struct ladder: ['beyond', 'more'] stands between the fields of before",
    ],
)
def test_a_difference_is_a_fault(line):
    assert is_fault(line)


@pytest.mark.parametrize(
    "line",
    ["VALUE enum REASON_COUNT 35 -> 37", "DIFFER streams turns --json: ['out -'] -> ['out err']"],
)
def test_more_values_and_more_notes_are_no_fault(line):
    assert not is_fault(line)


def test_only_a_difference_that_shows_twice_stays():
    lasting = (
        "DIFFER agent new, `status`: its own program ends with 0 '', the other with 1 '' 'block {}'"
    )
    first = [
        lasting.format(12),
        "DIFFER agent new, `ok-to-stop`: its own program ends with 1 '', the other with 0 '' ''",
    ]
    second = [
        lasting.format(15),
        "GONE   json status --json .why ['str']",
        "Traceback (most recent call last):",
    ]
    assert drop_passing_differences(first, second) == [
        lasting.format(15),
        "Traceback (most recent call last):",
    ]


def test_the_packaged_settings_stay_as_released():
    """After any change of this conffile, dpkg stops each update to ask whether it may overwrite the
    operator's settings."""
    digest = hashlib.sha256((SOURCE / "node/agent.conf").read_bytes()).hexdigest()
    assert digest.startswith("866d0737c7720e35")
