"""Tests that the simulator's terminal and page agree, and that a broken floor comes first."""

import json
import re
import subprocess

import pytest

from tests.support.net import STAGGER

RESTARTS = "--validators 20 --reboot 2m --jobs 1"


def simulate(folder, words):
    """Returns the first paragraph in the terminal, and the data of the page."""
    page = folder / "page.html"
    done = subprocess.run(
        [STAGGER, "sim", *words.split(), "--html", page], capture_output=True, text=True, check=True
    )
    data = json.loads(re.search(r'(?s)id="data">(.*?)</script>', page.read_text())[1])
    return " ".join(done.stdout.split("\n\n")[0].split()), data


@pytest.mark.parametrize(
    ("words", "breaks"),
    [
        ("--min-validators 19 --strategy random-delay --runs 3", True),
        ("--min-validators 19 --vary strategy=stagger,random-delay --runs 2", True),
        ("--strategy stagger --runs 2", False),
    ],
)
def test_many_runs_lead_with_a_broken_floor(tmp_path, words, breaks):
    headline, data = simulate(tmp_path, f"{RESTARTS} {words}")
    answer = data["answer"]
    assert (answer["breaks_floor"], answer["good"]) == (breaks, not breaks)
    assert ("floor" in headline) == breaks
    assert answer["headline"] == headline


def test_the_least_live_counts_the_restarts_after_an_upgrade(tmp_path):
    words = "--validators 30 --upgrade switch --then-reboot --strategy stagger"
    (run,) = simulate(tmp_path, words)[1]["runs"]
    assert run["rows"][0]["min_live"] <= min(point[2] for point in run["points"])


def test_the_best_hour_has_a_short_median(tmp_path):
    words = "--validators 7 --upgrade switch --no-agent 40% --zones CET=60%,EST=25%,JST --jobs 1"
    headline, data = simulate(tmp_path, f"{words} --utc-hour best --runs 20")
    medians = {
        one["vary_1"].split("=")[1]: one["standstill_s"]["median"] for one in data["summaries"]
    }
    assert medians[re.search(r"\d+:00", headline)[0]] <= 1.25 * min(medians.values())
