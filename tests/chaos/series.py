"""A series is a list of named stories with the way to play them. A run has one or more."""
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from .runner import Result, Runner
from .seeds import draw_any_story
from .story import Story, list_calm_stories

Stories = dict[str, Story]  # by name
Played = Iterator[tuple[str, Result]]  # in the order in which the stories end


@dataclass(frozen=True)
class Series:
    stories: Stories
    play: Callable[[Stories], Played]  # takes any part of the stories
    option: str = ""  # that takes a story's name to repeat it; "": the story is given as JSON


def play_stories(runner: Runner, stories: Stories) -> Played:
    names = list(stories)
    for position, result in runner.run(stories.values()):
        yield names[position], result


def play_calm_hours(runner: Runner, stories: Stories) -> Played:
    for name, result in play_stories(runner, stories):
        turns = result.reached["turns"] - result.reached["upgrades"]  # the stop at a height counts as one
        if not result.error and (turns != 2 or result.reached["restores"]):
            result.error = f"a calm story must have two turns and no restore: {dict(result.reached)}"
        yield name, result


def make_seed_series(runner: Runner, seeds: list[int]) -> Series:
    return Series({str(seed): draw_any_story(seed) for seed in seeds}, partial(play_stories, runner), "--seeds")


def make_calm_series(runner: Runner) -> Series:
    return Series(list_calm_stories(), partial(play_calm_hours, runner))


def make_single_series(runner: Runner, story: Story) -> Series:
    return Series({"story": story}, partial(play_stories, runner))
