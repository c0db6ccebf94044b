"""What the commands of the tables have in common: their options, and what they print."""

import argparse
import os
import shlex
import signal
import sys
import tempfile
from pathlib import Path

from .machine.sandbox import Unavailable
from .report import format_log
from .runner import SOURCE, Result, Runner
from .story import Story

SKIP = 77


def parse_options(parser: argparse.ArgumentParser) -> argparse.Namespace:
    """Adds the common options to a table's own. It might start the command once more."""
    add = parser.add_argument
    add("--list", action="store_true", help="print the cells, and play none")
    add("--log", action="store_true", help="print all that happens")
    add("--logs", type=Path, metavar="DIR", help="write the log of each cell into this folder")
    add("--build", type=Path, default=SOURCE / "build/dev", help="a built tree")
    add("--program", type=Path, help="the stagger that is judged; default that of the build")
    add("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="cells at a time")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs takes a number above 0")
    if sys.flags.hash_randomization:  # the order of Python's sets has to be the same in each run
        os.execve(sys.executable, sys.orig_argv, os.environ | {"PYTHONHASHSEED": "0"})
    options.command = parser.prog
    return options


def format_selection(story: Story) -> str:
    """Returns the arguments that select this very story."""
    host = ",".join(f"{name}={value}" for name, value in story.host.items() if name != "cell")
    return story.host["cell"] + f" --host {host}" * bool(host)


def print_result(result: Result, options: argparse.Namespace) -> None:
    if options.log:
        print(format_log(result))
    if options.logs:
        options.logs.mkdir(parents=True, exist_ok=True)
        name = result.story.host["cell"].replace("/", "_")
        (options.logs / f"{name}.log").write_text(format_log(result))
    verdict = "FAIL" if result.violations or result.error else "ok"
    print(f"{verdict:4} {result.processor_s:4.1f} s  {format_selection(result.story)}")
    for (invariant, kind), violation in result.violations.items():
        at = result.history.format_time(violation.at)
        print(f"    {at} {invariant}: {kind}: {violation.detail}".removesuffix(": "))
    if result.error:
        print(f"    the harness has failed: {result.error}")
    sys.stdout.flush()


def play_stories(
    stories: list[Story], options: argparse.Namespace, runner_class: type[Runner], scratch: Path
) -> int:
    build = options.build.resolve()
    program = options.program or build / "stagger"
    runner = runner_class(build, program, build / "stagger", options.jobs, scratch)
    failed, processor_s = [], 0.0
    for _, result in runner.run(stories):
        print_result(result, options)
        processor_s += result.processor_s
        if result.violations or result.error:
            failed.append(result)
    print(f"\n{len(failed)} of {len(stories)} cells fail; {processor_s:.0f} s of processor time")
    if failed:
        paths = shlex.join(["--build", str(build), "--program", str(program)])
        print(f"{options.command} {paths} --log {format_selection(failed[0].story)}")
    if any(result.error for result in failed):
        return 2
    return int(bool(failed) or not stories)


def play_table(
    stories: list[Story], options: argparse.Namespace, runner_class: type[Runner]
) -> int:
    """Returns the exit status."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    if options.list:
        print(*map(format_selection, stories), sep="\n")
        return 0
    try:
        with tempfile.TemporaryDirectory(prefix="stagger-chaos-") as scratch:
            return play_stories(stories, options, runner_class, Path(scratch))
    except Unavailable as error:
        print(f"skipped: this machine allows no namespaces: {error}")
        return SKIP
