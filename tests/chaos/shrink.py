"""Makes a failing story as short and plain as it can be while it still shows the same violation."""

from collections.abc import Iterator

from .draw import list_unmet_needs
from .needs import unwrap
from .networks.dimensions import is_network
from .runner import Runner
from .step_table import find_kind
from .story import Story

RUNS_MAX = 40


def list_simpler(story: Story) -> Iterator[tuple[str, Story]]:
    """Yields stories that are simpler in one respect, each with a name for that simplification."""

    def replace_step(index: int, *new: dict[str, object]) -> Story:
        return Story(story.host, [*story.steps[:index], *new, *story.steps[index + 1 :]])

    def keep_host(*names: str) -> Story:
        kept = ("pager", *names, *["chain"] * is_network(story))
        return Story(
            {name: value for name, value in story.host.items() if name in kept}, story.steps
        )

    for index, step in reversed(list(enumerate(story.steps))):
        yield f"without {step}", replace_step(index)
    needed = {name for step in story.steps for name in find_kind(step).needs}
    yield "plain host", keep_host("chain", "driver", *needed)
    for dimension in sorted({name.partition(" ")[2] for name in story.host if name[0].isdigit()}):
        yield (
            f"plain {dimension} on all hosts",
            keep_host(*(name for name in story.host if name.partition(" ")[2] != dimension)),
        )
    for name in story.host:
        yield f"plain {name}", keep_host(*(set(story.host) - {name}))
    for index, step in enumerate(story.steps):
        yield (
            f"no kill in {step}",
            replace_step(index, {name: value for name, value in step.items() if name != "kill"}),
        )
        flags = {
            name: False
            for name, value in step.items()
            if value is True and unwrap(find_kind(step).options.get(name, [True])[0]) is False
        }
        version = (
            {
                "version": {
                    name: value for name, value in step["version"].items() if value is not True
                }
            }
            if "version" in step
            else {}
        )
        yield f"plain {step}", replace_step(index, step | flags | version)


def shrink(runner: Runner, failing: Story, key: tuple[str, str]) -> Story:
    """No simpler story may lack something that its steps need."""
    tried: set[str] = set()
    while len(tried) < RUNS_MAX:
        candidates = [
            (name, story)
            for name, story in list_simpler(failing)
            if name not in tried
            and story != failing
            and list_unmet_needs(story) <= list_unmet_needs(failing)
        ][: runner.jobs]
        if not candidates:
            break
        results = [
            result
            for _, result in sorted(
                runner.run(story for _, story in candidates), key=lambda pair: pair[0]
            )
        ]
        tried.update(
            name
            for (name, _), result in zip(candidates, results, strict=True)
            if key not in result.violations
        )
        failing = next((result.story for result in results if key in result.violations), failing)
    return failing
