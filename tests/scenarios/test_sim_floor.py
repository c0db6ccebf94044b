"""Tests that the simulator's terminal and page agree, and that a broken floor comes first."""

import json
import re
import subprocess

import pytest

from tests.support.net import STAGGER

RESTARTS = "--validators 20 --reboot 2m --jobs 1"


def simulate(folder, words):
    """Returns the answer's first paragraph in the terminal, and the data of the page."""
    page = folder / "page.html"
    done = subprocess.run(
        [STAGGER, "sim", *words.split(), "--html", page], capture_output=True, text=True, check=True
    )
    data = json.loads(re.search(r'(?s)id="data">(.*?)</script>', page.read_text())[1])
    answer = re.sub(r"\AWithout stagger: .*\n\n", "", done.stdout)
    return " ".join(answer.split("\n\n")[0].split()), data


@pytest.mark.parametrize(
    ("words", "breaks"),
    [
        ("--min-validators 19 --strategy random-delay --runs 3", True),
        ("--min-validators 19 --vary strategy=stagger,random-delay --runs 2", True),
        ("--chain cosmos --strategy all-at-once --runs 2", True),
        ("--chain cosmos --vary strategy=stagger,all-at-once --runs 2", True),
        ("--chain cosmos --strategy all-at-once --long 1m --runs 2", True),
        ("--chain cosmos --strategy stagger --runs 2", False),
        ("--strategy stagger --runs 2", False),
    ],
)
def test_many_runs_lead_with_a_broken_floor(tmp_path, words, breaks):
    headline, data = simulate(tmp_path, f"{RESTARTS} {words}")
    answer = data["answer"]
    assert (answer["breaks_floor"], answer["good"]) == (breaks, not breaks)
    assert ("floor" in headline) == breaks
    assert (answer["colour"] == "bad") == breaks
    assert answer["headline"] == headline.replace("=", " ")


@pytest.mark.parametrize(
    ("words", "breaks"),
    [
        ("--strategy all-at-once", True),
        ("--chain cosmos --strategy all-at-once", True),
        ("--chain cosmos --strategy stagger", False),
        ("--chain cosmos --upgrade switch --no-agent 50% --strategy stagger", False),
    ],
)
def test_one_run_leads_with_a_broken_floor(tmp_path, words, breaks):
    """A Cosmos chain halts at its floor, so none of its blocks is below it. The halt for an upgrade
    is planned, and breaks no floor."""
    headline, data = simulate(tmp_path, f"{RESTARTS} {words} --seed 1")
    run = data["runs"][0]
    assert ("floor" in headline, run["breaks_floor"]) == (breaks, breaks)
    assert run["sentences"][0] == headline
    assert run["colour"] == "bad" or not breaks


def test_restarts_in_a_halt_have_their_own_times(tmp_path):
    """All stop within a minute, and the chain halts when a third has."""
    words = "--validators 30 --chain cosmos --strategy all-at-once --reboot lognormal:300s,0.4"
    (run,) = simulate(tmp_path, words)[1]["runs"]
    ((_, halt_end_ms, _),) = run["halts"]
    assert sorted(bar[0] for bar in run["bars"]) == list(range(30))
    assert max(bar[2] for bar in run["bars"]) < halt_end_ms / 2
    assert sum(bar[3] < halt_end_ms for bar in run["bars"]) >= 15


def test_a_page_has_no_option_in_its_sentences(tmp_path):
    words = "--min-validators 19 --strategy random-delay --vary reboot=1m,2m --runs 2"
    headline, data = simulate(tmp_path, f"--validators 20 {words}")
    assert "reboot=" in headline
    assert "=" not in data["answer"]["headline"] + "".join(data["answer"]["findings"])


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
