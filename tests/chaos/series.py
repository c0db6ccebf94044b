"""A series is a list of named stories with the way to play them. A run has one or more."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import partial

from .calm import list_calm_stories
from .draw import draw_story
from .runner import Result, Runner
from .stored_stories import STORED_STORIES
from .story import Story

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


def play_calm_stories(runner: Runner, stories: Stories) -> Played:
    for name, result in play_stories(runner, stories):
        if not result.error and result.reached["restores"] != 1:
            result.error = (
                f"a calm story must have its typed rollback, and no other: {dict(result.reached)}"
            )
        yield name, result


def make_seed_series(runner: Runner, seeds: list[int]) -> Series:
    return Series(
        {str(seed): draw_story(seed) for seed in seeds},
        partial(play_stories, runner),
        "--seeds",
    )


def select_stories(stories: Stories, pattern: str) -> Stories:
    """Commas separate patterns."""
    return {
        name: story
        for name, story in stories.items()
        if any(fnmatchcase(name, part) for part in pattern.split(","))
    }


def make_stored_series(runner: Runner, pattern: str) -> Series:
    return Series(
        select_stories(STORED_STORIES, pattern), partial(play_stories, runner), "--stored"
    )


def make_calm_series(runner: Runner, pattern: str) -> Series:
    return Series(select_stories(list_calm_stories(), pattern), partial(play_calm_stories, runner))


def make_single_series(runner: Runner, story: Story) -> Series:
    return Series({"story": story}, partial(play_stories, runner))
