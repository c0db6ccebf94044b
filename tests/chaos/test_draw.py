"""The generator draws all that the tables have, and only stories that make sense. The stored
stories fit the tables too."""

import functools
import inspect
import json
import re

import pytest

from tests import SOURCE
from tests.chaos import draw
from tests.chaos.calm import CALM_STORIES, list_calm_stories
from tests.chaos.expected import EXPECTED
from tests.chaos.host.behaviours import BEHAVIOURS
from tests.chaos.needs import unwrap
from tests.chaos.networks.dimensions import (
    HOST_DIMENSIONS_IN_NETWORK,
    NETWORK_DIMENSIONS,
    complete_network,
    is_network,
    select_host,
)
from tests.chaos.networks.play import STEP_KEYS
from tests.chaos.shrink import list_simpler
from tests.chaos.step_table import SCRIPTS, STEPS, StepKind, find_kind
from tests.chaos.stored_stories import STORED_STORIES, STORIES_FILE
from tests.chaos.story import HOST_DIMENSIONS, Story
from tests.chaos.updates import list_update_stories

SEEDS = range(1, 2001)


@pytest.fixture(scope="module")
def stories():
    return [draw.draw_story(seed) for seed in SEEDS]


def list_steps(stories):
    return [draw.name_values(step) for story in stories for step in story.steps]


def check_values(dimensions, hosts):
    wanted = {(name, value) for name, values in dimensions.items() for value in values}
    missing = wanted - {pair for host in hosts for pair in host.items()}
    assert not missing, f"these need more weight: {sorted(missing)}"


def test_each_step_is_drawn(stories):
    missing = STEPS.keys() - {step["do"] for step in list_steps(stories)}
    assert not missing, f"these need more weight, or fewer needs: {sorted(missing)}"


def test_each_value_of_each_option_is_drawn(stories):
    drawn = {
        (step["do"], name, repr(value))
        for step in list_steps(stories)
        for name, value in step.items()
    }
    wanted = {
        (do, name, repr(unwrap(value)))
        for do, kind in STEPS.items()
        for name, values in kind.options.items()
        for value in values
        if name != "version"
    }
    assert wanted <= drawn, f"these need more weight, or fewer needs: {sorted(wanted - drawn)}"


def test_each_kind_of_version_is_drawn(stories):
    drawn = {step.get("version") for step in list_steps(stories)}
    assert {name for name, kind in BEHAVIOURS.items() if kind.weight} <= drawn


def test_each_moment_is_drawn(stories):
    wanted = {unwrap(moment) for kind in STEPS.values() for moment in kind.leads_to}
    assert wanted <= {step["after"] for step in list_steps(stories)}


def test_each_value_of_a_host_is_drawn(stories):
    hosts = [story.complete_host() for story in stories if not is_network(story)]
    check_values(HOST_DIMENSIONS, hosts)


def test_each_value_of_a_network_and_of_its_hosts_is_drawn(stories):
    networks = list(filter(is_network, stories))
    hosts = [select_host(story, number, True) for story in networks for number in range(4)]
    check_values(NETWORK_DIMENSIONS, map(complete_network, networks))
    check_values(HOST_DIMENSIONS_IN_NETWORK, hosts)


def test_every_tenth_story_is_a_network(stories):
    assert [seed for seed, one in zip(SEEDS, stories) if is_network(one)] == list(SEEDS[9::10])


def test_every_story_has_a_pager_and_a_step(stories):
    assert {draw.read_facts(story)["pager"] for story in stories} <= {"a command", "for any story"}
    assert all(story.steps for story in stories)


def test_each_step_has_what_it_needs(stories):
    unmet = {need for story in stories for need in draw.list_unmet_needs(story)}
    assert not unmet, unmet


def test_some_stories_have_many_of_a_few_things(stories):
    assert any(
        len(story.steps) >= 8 and len({step["do"] for step in story.steps}) <= 2
        for story in stories
    )


def test_a_new_row_is_drawn_and_changes_few_other_stories(stories, monkeypatch):
    monkeypatch.setitem(STEPS, "new", StepKind(STEPS["do nothing"].run))
    later = [draw.draw_story(seed) for seed in SEEDS[:300]]
    assert any(step["do"] == "new" for step in list_steps(later))
    assert sum(old != new for old, new in zip(stories, later)) < 45


def test_a_story_survives_its_json(stories):
    assert all(Story(**json.loads(story.to_json())) == story for story in stories)


def test_each_step_takes_its_options(stories):
    read_signature = functools.cache(inspect.signature)
    for story in (*stories, *STORED_STORIES.values()):
        for step in story.steps:
            kind = find_kind(step)
            run = (is_network(story) and kind.run_in_network) or kind.run
            options = {name: value for name, value in step.items() if name not in STEP_KEYS}
            read_signature(run).bind("host", **options)


def test_a_simpler_story_keeps_its_pager_and_stays_a_network(stories):
    for story in stories[:100]:
        for _, simpler in list_simpler(story):
            assert simpler.host["pager"] == story.host["pager"]
            assert is_network(simpler) == is_network(story)


def test_a_story_that_lacks_something_is_told_from_one_that_makes_sense():
    step = {"do": "lose the signer", "after": "time", "wait": 0, "seconds": 40}
    assert draw.list_unmet_needs(Story({}, [step])) == {"lose the signer: remote_signer"}
    assert draw.list_unmet_needs(Story({"remote_signer": "yes"}, [step])) == set()


def test_a_calm_story_keeps_its_own_values_on_a_drawn_host():
    for calm in CALM_STORIES.values():
        own = {name: value for name, value in calm.story.host.items() if name != "chain"}
        for seed in range(10):
            story = calm.draw_host(seed)
            host = story.host if is_network(story) else story.complete_host()
            assert host.items() >= own.items()


def test_each_script_is_played():
    played = (
        *STORED_STORIES.values(),
        *list_calm_stories().values(),
        *list_update_stories().values(),
        *(calm.add_kill("") for calm in CALM_STORIES.values()),
    )
    assert SCRIPTS.keys() <= {step["do"] for step in list_steps(played)}
    assert not SCRIPTS.keys() & STEPS.keys()


def test_each_stored_story_is_there_once_under_a_name_of_words():
    lines = STORIES_FILE.read_text().splitlines()
    assert len({story.to_json() for story in STORED_STORIES.values()}) == len(lines)
    assert all(re.fullmatch(r"[a-z]+(-[a-z0-9]+)+", name) for name in STORED_STORIES)


def test_the_stories_that_variants_and_expected_violations_name_are_stored():
    variants = (SOURCE / "tests/mutations/variants.txt").read_text()
    names = re.findall(r"(?m)^    by chaos \S+ ([^/\s]+)$", variants)
    names += re.findall(r"(?m)^([a-z][a-z0-9-]+) [a-z-]+$", EXPECTED.read_text())
    assert set(names) - STORED_STORIES.keys() == set()
