"""Three checks that need no invariant. Each compares two runs of a story.

same-log      played twice, it gives the same log
same-end      a calm story (calm.py) ends in the same state if the agent is killed at any one moment
as-released   if the last release completes it on some host, the program under test completes it there too
"""

import hashlib
import zlib
from collections import Counter
from collections.abc import Iterator
from functools import partial
from itertools import zip_longest

from .calm import CALM_STORIES
from .end_state import list_last_tries
from .history import EndState, Event, History
from .judge import Violation
from .networks.dimensions import is_network
from .runner import Result, Runner
from .series import Played, Series, Stories, play_stories, select_stories
from .story import Story

# the last is that of updates.py
SAME_LOG, SAME_END, AS_RELEASED, UPDATED = CHECKS = (
    "same-log",
    "same-end",
    "as-released",
    "updated",
)
HOSTS_PER_STORY = 10
BATCH_PER_JOB = 8  # stories whose runs with the release are kept in memory


def add_violation(result: Result, check: str, kind: str, detail: str) -> None:
    result.violations.setdefault(
        (check, kind), Violation(result.list_histories()[0].ended_at, kind, detail)
    )


def list_shortfalls(history: History) -> Iterator[str]:
    """Yields the reasons why a host has not completed its calm story."""
    end = history.end_state
    newest = max(
        (version for version in history.versions.values() if version.works),
        key=lambda version: version.rank,
    )
    tried = {run.version.name for run in history.runs}
    yield from (
        f"`{command.line}` exits with {command.status}"
        for command in list_last_tries(history)
        if command.status != 0
    )
    yield from (f"{name} was never started" for name in history.versions if name not in tried)
    if f"{newest.name} runs" not in end["versions"]:
        yield f"{newest.name} does not run"
    if end["signing"] != ["signs"]:
        yield "the validator does not sign"
    if history.statuses[-1].answer.get("errand") not in ("none", None):
        yield "a request is still active"
    yield from (f"the operator had to help: {help}" for help in end["help"])


def format_shortfalls(result: Result) -> str:
    return "; ".join(
        text for history in result.list_histories() for text in list_shortfalls(history)
    )


def list_differences(undisturbed: EndState, killed: EndState) -> Iterator[tuple[str, str]]:
    """Yields each aspect in which the two differ, with the facts that the kill has added (+) and
    removed (-)."""
    for aspect, facts in undisturbed.items():
        before, after = Counter(facts), Counter(killed[aspect])
        if before != after:
            yield (
                aspect,
                "; ".join(
                    [
                        *(f"+ {fact}" for fact in after - before),
                        *(f"- {fact}" for fact in before - after),
                    ]
                ),
            )


def choose_names(stories: Stories, pattern: str, sample: int | None) -> Stories:
    """Commas separate patterns. The sample is drawn by the names' hashes, so a new moment leaves
    the rest of it as it was."""
    names = select_stories(stories, pattern)
    chosen = set(sorted(names, key=lambda name: hashlib.sha256(name.encode()).digest())[:sample])
    return {name: stories[name] for name in names if name in chosen}


# --- same-log ---


def judge_repetition(first: Result, second: Result) -> None:
    pairs = zip_longest(
        first.history.lines,
        second.history.lines,
        fillvalue=(first.history.ended_at, "", "nothing more"),
    )
    if differing := next(((one, other) for one, other in pairs if one != other), None):
        detail = " | ".join(f"{at:.3f} {who}: {text}" for at, who, text in differing)
        second.violations[SAME_LOG, "the logs differ"] = Violation(
            differing[0][0], "the logs differ", detail
        )


def play_twice(runner: Runner, stories: Stories) -> Played:
    firsts: dict[int, Result] = {}
    names = list(stories)
    for position, result in runner.run(story for story in stories.values() for _ in range(2)):
        if (first := firsts.setdefault(position // 2, result)) is not result:
            judge_repetition(firsts.pop(position // 2), result)
            result.error = result.error or first.error
            yield names[position // 2], result


def repeat_series(runner: Runner, series: Series) -> Series:
    return Series(series.stories, partial(play_twice, runner), series.option)


# --- same-end ---


def judge_kill(undisturbed: Result, result: Result, has_kill: bool) -> None:
    if not has_kill and (shortfalls := format_shortfalls(result)):
        add_violation(
            result, SAME_END, "the story is not completed even without a kill", shortfalls
        )
    for before, after in zip(undisturbed.list_histories(), result.list_histories(), strict=True):
        for aspect, difference in list_differences(before.end_state, after.end_state):
            add_violation(result, SAME_END, f"the end differs in its {aspect}", difference)
    if has_kill:
        came = any(
            history.count_events(0, history.ended_at, Event.KILLED_AT_WORK)
            for history in result.list_histories()
        )
        result.reached.update({"moments": 1, "moments that came": int(came)})


def play_kills(runner: Runner, undisturbed: dict[str, Result], stories: Stories) -> Played:
    for name, result in play_stories(runner, stories):
        calm, _, moment = name.partition(":")
        result.error = result.error or undisturbed[calm].error
        if not result.error:
            judge_kill(undisturbed[calm], result, has_kill=bool(moment))
        yield name, result


def make_kill_series(runner: Runner, pattern: str = "*", sample: int | None = None) -> Series:
    """Plays the calm stories at once, to learn their moments and ends. Each is also in the series
    without a kill, under its own name."""
    beginnings = ",".join(part.partition(":")[0] for part in pattern.split(","))
    wanted = choose_names(
        {name: calm.add_kill("") for name, calm in CALM_STORIES.items()}, beginnings, None
    )
    print(f"finding the moments of {len(wanted)} calm stories", flush=True)
    undisturbed = dict(play_stories(runner, wanted))
    kills = {
        f"{name}:{moment}": CALM_STORIES[name].add_kill(moment)
        for name in wanted
        for history in undisturbed[name].list_histories()
        for moment in history.moments
    }
    unfit = {
        name: story
        for name, story in wanted.items()
        if undisturbed[name].error or format_shortfalls(undisturbed[name])
    }
    return Series(
        unfit | choose_names(wanted | kills, pattern, sample),
        partial(play_kills, runner, undisturbed),
        "--kills",
    )


# --- as-released ---


def drop_word(story: Story) -> Story:
    """Returns the story without `chain.others = none`, which the last release does not know."""
    host = story.host if is_network(story) else {"others": "none"} | story.host
    unknown = {name for name in host if name.endswith("others") and host[name] == "none"}
    return Story(host | dict.fromkeys(sorted(unknown), "no"), story.steps)


def judge_against_release(released: Result, result: Result) -> None:
    is_completed = not format_shortfalls(released)
    result.reached.update({"hosts": 1, "hosts that the release completes": int(is_completed)})
    if is_completed and (shortfalls := format_shortfalls(result)):
        add_violation(
            result,
            AS_RELEASED,
            "the last release completes the story, and this program does not",
            shortfalls,
        )


def play_with_both(runner: Runner, release: Runner, stories: Stories) -> Played:
    names, size = list(stories), BATCH_PER_JOB * runner.jobs
    for first in range(0, len(names), size):
        batch = {name: stories[name] for name in names[first : first + size]}
        released = dict(play_stories(release, {name: drop_word(batch[name]) for name in batch}))
        for name, result in play_stories(runner, batch):
            if released[name].error:
                result.error = f"with the last release: {released[name].error}"
            if not result.error:
                judge_against_release(released[name], result)
            yield name, result


def make_release_series(
    runner: Runner, release: Runner, pattern: str = "*", sample: int | None = None
) -> Series:
    """Each host is drawn from the story's name, so a new calm story leaves the others' hosts as
    they were."""
    names = {
        f"{name}@{number}": calm
        for name, calm in CALM_STORIES.items()
        for number in range(1, HOSTS_PER_STORY + 1)
    }
    stories = {name: calm.draw_host(zlib.crc32(name.encode())) for name, calm in names.items()}
    return Series(
        choose_names(stories, pattern, sample),
        partial(play_with_both, runner, release),
        "--as-released",
    )
