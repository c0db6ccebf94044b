"""Types the commands of the manual's transcripts on a host of the chaos test, and compares or
rewrites what the pages show.

    python3 -m tests.manual.transcripts [--update] [--build DIR] [PAGE...]

A transcript is a block of the type `console`, whose commands begin with "$ ". Comments between the
blocks say what else happens:

    <!-- host: chain cosmos, others yes -->     begins a story on a new host, with these dimensions of tests/chaos/story.py
    <!-- given: wait 60 -->                     one of DIRECTIONS, with its arguments

Numbers, times and hashes can differ. Exit status 0: all outputs match; 1: one does not; 77: it
cannot run here.
"""

import argparse
import asyncio
import difflib
import itertools
import json
import os
import re
import shlex
import sys
import tempfile
from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path

from tests import SOURCE
from tests.chaos.host.host import Host, wait_until
from tests.chaos.machine.puppets import write_puppet
from tests.chaos.machine.sandbox import Unavailable
from tests.chaos.network import CHAINS
from tests.chaos.runner import Runner
from tests.chaos.step_table import SCRIPTS, STEPS, StepKind
from tests.chaos.story import Story

GUIDE = SOURCE / "node/guide"
PAGES = [
    SOURCE / "README.md",
    *sorted(GUIDE.glob("*.md")),
    SOURCE / "tests/manual/without_output.md",
]
PART = re.compile(
    r"^<!-- (host|given): ([^\n]*) -->$|^```console\n(.*?)^```$", re.MULTILINE | re.DOTALL
)
VARIES = re.compile(r"\b[0-9A-Fa-f]{8,}\b|(?:\d[\d.,:]*(?:ms|[smhdTZ]| ?[kKMGT]i?B)?)+")
SHOWN = "manual"  # who says a command's output in the story's log
# after which status no longer shows what has happened when the agent took the node over
SETTLED_S = 16 * 60
PATIENCE_S = 1800
SHOWN_YEARS = {"2049-": "2026-", "2050-": "2027-"}  # the virtual clock's would puzzle a reader
SKIP = 77


async def download_binary(host: Host, name: str, behaviour: str = "good") -> None:
    """Puts the version into the operator's folder, under the name of the node's binary."""
    version = host.add_version(name, name, {"behaviour": behaviour, "seconds": 1})
    host.history.targets[name] = name
    write_puppet(Path("/root", host.driver.binary_name), version.name)


async def let_time_pass(_: Host, seconds: str) -> None:
    await asyncio.sleep(float(seconds))


async def plan_upgrade(host: Host, blocks: str) -> None:
    assert await host.network.plan_upgrade(int(blocks))


async def delay_others(host: Host, seconds: str) -> None:
    """Lets too many other validators be late at the upgrade."""
    host.network.upgrade_halt_s = float(seconds)


async def await_upgrade(host: Host) -> None:
    assert await wait_until(lambda: host.network.is_upgraded, PATIENCE_S, 6)


async def begin_accident(host: Host, name: str, arguments: str = "{}") -> None:
    host.processes.start_task(STEPS[name].run(host, **json.loads(arguments)))


async def crash_others(host: Host, count: str) -> None:
    await host.network.kill_nodes(tuple(sorted(host.network.nodes)[-int(count) :]))


async def type_unseen(host: Host, line: str) -> None:
    assert (command := await host.type(line)).status == 0, command.output


DIRECTIONS: dict[str, Callable[..., Awaitable[None]]] = {
    "binary": download_binary,
    "wait": let_time_pass,
    "plan": plan_upgrade,
    "late": delay_others,
    "height": await_upgrade,
    "accident": begin_accident,
    "crash": crash_others,
    "type": type_unseen,
}


async def follow_page(host: Host, lines: list[str]) -> None:
    """The host has been set up before the story, so the output of `setup` is taken from there."""
    os.chdir("/root")
    await asyncio.sleep(SETTLED_S)
    for line in lines:
        if line == "$ sudo stagger setup --yes":
            host.recorder.log(
                SHOWN, "\n".join(text for _, who, text in host.history.lines if who == "setup")
            )
        elif line.startswith("$ "):
            host.recorder.log(
                SHOWN, (await host.type(line.removeprefix("$ ").removeprefix("sudo "))).output
            )
        else:
            name, *arguments = shlex.split(line)
            await DIRECTIONS[name](host, *arguments)


SCRIPTS["follow a page"] = StepKind(follow_page, is_awaited=True)


def list_commands(transcript: str) -> list[str]:
    return [line for line in transcript.splitlines() if line.startswith("$ ")]


def read_stories(page: str) -> list[Story]:
    stories: list[Story] = []
    for kind, words, transcript in PART.findall(page):
        if kind == "host":
            host = dict(pair.split(" ", 1) for pair in words.split(", "))
            stories.append(
                Story(host, [{"do": "follow a page", "after": "time", "wait": 0, "lines": []}])
            )
        else:
            stories[-1].steps[0]["lines"] += [words] if kind else list_commands(transcript)
    return stories


def fill_in(page: str, outputs: list[str]) -> str:
    """Returns the page with these outputs below its commands."""
    left = (
        re.sub("|".join(SHOWN_YEARS), lambda year: SHOWN_YEARS[year[0]], output)
        for output in outputs
    )

    def rewrite(part: re.Match[str]) -> str:
        lines = [
            line
            for command in list_commands(part[3] or "")
            for line in (command, *next(left).splitlines())
        ]
        return (
            part[0]
            if part[1]
            else "\n".join(["```console", *(line.rstrip() for line in lines), "```"])
        )

    return PART.sub(rewrite, page)


def mask_page(page: str) -> list[str]:
    """A line that only repeats itself with other numbers counts once."""
    return [
        line
        for line, _ in itertools.groupby(
            " ".join(VARIES.sub("N", line).split()) for line in page.splitlines()
        )
    ]


def play_pages(runner: Runner, pages: list[Path]) -> dict[Path, str]:
    """Returns each page as the program would have it."""
    # With the devnet's default of 1, min_validators would never be the reason for a refusal.
    CHAINS["kira"] = replace(CHAINS["kira"], options=("--min-validators", "5"))
    stories = [(page, story) for page in pages for story in read_stories(page.read_text())]
    outputs: dict[Path, list[str]] = {page: [] for page in pages}
    for position, result in sorted(
        runner.run(story for _, story in stories), key=lambda pair: pair[0]
    ):
        if result.error:
            sys.exit(f"{stories[position][0]}: {result.error}")
        outputs[stories[position][0]] += [
            text for _, who, text in result.history.lines if who == SHOWN
        ]
    return {page: fill_in(page.read_text(), outputs[page]) for page in pages}


def check_pages(build: Path, pages: list[Path], *, update: bool) -> int:
    """Returns the exit status."""
    if sys.flags.hash_randomization:  # as in the chaos test
        os.execve(sys.executable, sys.orig_argv, os.environ | {"PYTHONHASHSEED": "0"})
    try:
        with tempfile.TemporaryDirectory(prefix="stagger-manual-") as scratch:
            played = play_pages(
                Runner(
                    build,
                    build / "stagger",
                    build / "stagger",
                    len(os.sched_getaffinity(0)),
                    Path(scratch),
                ),
                pages,
            )
    except Unavailable as error:
        print(f"skipped: this machine allows no namespaces: {error}")
        return SKIP
    outdated = {
        page: text
        for page, text in played.items()
        if mask_page(text) != mask_page(page.read_text())
    }
    for page, text in outdated.items():
        if update:
            page.write_text(text)
        else:
            print(
                *difflib.unified_diff(
                    mask_page(page.read_text()),
                    mask_page(text),
                    str(page),
                    "the program",
                    lineterm="",
                    n=1,
                ),
                sep="\n",
            )
    print(
        f"{len(outdated)} pages "
        + (
            "rewritten"
            if update
            else "differ; `python3 -m tests.manual.transcripts --update` rewrites them"
        )
    )
    return int(bool(outdated) and not update)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("pages", nargs="*", type=Path, default=PAGES)
    parser.add_argument(
        "--update", action="store_true", help="rewrite the pages whose outputs differ"
    )
    parser.add_argument("--build", type=Path, default=SOURCE / "build/dev")
    options = parser.parse_args()
    return check_pages(options.build.resolve(), options.pages, update=options.update)


if __name__ == "__main__":
    sys.exit(main())
