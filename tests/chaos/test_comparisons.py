"""The two checks that need no invariant, with a fake runner: each can fail, and fails only for a
reason."""

import pytest

from tests.chaos.calm import CALM_STORIES
from tests.chaos.comparisons import make_kill_series, make_release_series
from tests.chaos.history import Actor, Command, Event, History, Run, Status, Version
from tests.chaos.runner import Result

OLD, NEW = Version("v1", 0, ""), Version("v2", 1, "")
MOMENTS = ["sync:journal:1", "rename:current:1", "start:node:1"]


class FakeRunner:
    """Completes every story, and then lets `spoil` change the history."""

    jobs = 1

    def __init__(self, spoil=lambda history, story: None):
        self.spoil = spoil

    def run(self, stories):
        for position, story in reversed(list(enumerate(stories))):
            history = History(
                versions={"v1": OLD, "v2": NEW},
                moments=MOMENTS,
                ended_at=9,
                statuses=[Status(9, 0, {"errand": "none"}, {})],
                runs=[
                    Run(0, Actor.STAGGER, version, {}, "", {}, (1, 0, 0), None, set())
                    for version in (OLD, NEW)
                ],
                commands=[
                    Command(0, "stagger reboot", status=3),
                    Command(5, "stagger reboot", status=0),
                ],
                events=[(1, Event.KILLED_AT_WORK)] * bool(story.steps[0].get("moment")),
                end_state={
                    "versions": ["v2 runs"],
                    "signing": ["signs"],
                    "files": ["data", "data-backup"],
                    "help": [],
                },
            )
            error = self.spoil(history, story)
            yield position, Result(story, history, error=error or "")


def list_violations(series):
    return {
        name: [violation.detail for violation in result.violations.values()]
        for name, result in series.play(series.stories)
        if result.violations
    }


SHORTFALLS = {
    "v2 does not run": lambda history, _: history.end_state.update(versions=["v1 runs"]),
    "v2 was never started": lambda history, _: history.runs.remove(history.runs[1]),
    "the validator does not sign": lambda history, _: history.end_state.update(
        signing=["does not sign"]
    ),
    "a request is still active": lambda history, _: history.statuses[0].answer.update(
        errand="reboot"
    ),
    "`stagger reboot` exits with 2": lambda history, _: history.commands.append(
        Command(7, "stagger reboot", status=2)
    ),
    "the operator had to help: stagger unpause": lambda history, _: history.end_state.update(
        help=["stagger unpause"]
    ),
}


class TestKills:
    def test_each_moment_of_each_story_is_played(self):
        series = make_kill_series(FakeRunner())
        assert set(series.stories) == {
            name + moment
            for name in CALM_STORIES
            for moment in ("", *(f":{moment}" for moment in MOMENTS))
        }
        assert list_violations(series) == {}

    @pytest.mark.parametrize(
        ("files", "detail"),
        [
            (["data", "data.part"], "+ data.part; - data-backup"),
            (["data", "data-backup", "data-backup"], "+ data-backup"),
        ],
    )
    def test_a_different_end_fails_that_moment_alone(self, files, detail):
        def spoil(history, story):
            if story.steps[0]["moment"] == "rename:current:1":
                history.end_state["files"] = files

        assert list_violations(make_kill_series(FakeRunner(spoil), "patch-docker*")) == {
            "patch-docker:rename:current:1": [detail]
        }

    def test_a_story_that_always_ends_badly_fails_in_any_sample(self):
        series = make_kill_series(
            FakeRunner(SHORTFALLS["v2 does not run"]), "patch-docker:start:*", sample=1
        )
        assert list_violations(series) == {"patch-docker": ["v2 does not run"]}

    def test_a_name_repeats_its_story(self):
        name = "plan-systemd:start:node:1"
        assert make_kill_series(FakeRunner(), name).stories == {
            name: make_kill_series(FakeRunner()).stories[name]
        }

    def test_commas_separate_patterns(self):
        assert list(make_kill_series(FakeRunner(), "patch-docker:start:*,plan-docker").stories) == [
            "plan-docker",
            "patch-docker:start:node:1",
        ]

    def test_a_larger_sample_contains_the_smaller(self):
        small, large = (set(make_kill_series(FakeRunner(), sample=size).stories) for size in (5, 9))
        assert (len(small), len(large), small < large) == (5, 9, True)

    def test_a_kill_that_never_came_is_counted(self):
        series = make_kill_series(
            FakeRunner(lambda history, _: history.events.clear()), "patch-docker:start:node:1"
        )
        assert [
            (result.reached["moments"], result.reached["moments that came"])
            for _, result in series.play(series.stories)
        ] == [(1, 0)]


class TestRelease:
    @pytest.mark.parametrize("shortfall", SHORTFALLS)
    def test_what_only_the_release_completes_fails(self, shortfall):
        series = make_release_series(
            FakeRunner(SHORTFALLS[shortfall]), FakeRunner(), "patch-docker@3"
        )
        assert list_violations(series) == {"patch-docker@3": [shortfall]}

    def test_a_host_on_which_the_release_fails_too_is_excused(self):
        def fail_on(*rooms):
            return FakeRunner(
                lambda history, story: (
                    story.complete_host()["room"] in rooms
                    and SHORTFALLS["v2 does not run"](history, story)
                )
            )

        series = make_release_series(fail_on("little", "very little"), fail_on("very little"))
        regressions = {
            name for name, story in series.stories.items() if story.host.get("room") == "little"
        }
        assert regressions
        assert set(list_violations(series)) == regressions

    def test_a_failure_of_the_harness_with_the_release_is_reported(self):
        series = make_release_series(FakeRunner(), FakeRunner(lambda *_: "no devnet"), sample=1)
        assert [result.error for _, result in series.play(series.stories)] == [
            "with the last release: no devnet"
        ]
