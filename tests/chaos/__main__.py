"""Runs stories of operators and accidents against stagger, and judges them: see
tests/chaos/README.md.

Exit status 0: no violation but those of expected.txt; 1: otherwise; 2: the harness has failed;
77: it cannot run here.
"""

import argparse
import json
import os
import shlex
import signal
import sys
import tempfile
import time
from pathlib import Path

from tests.support.releases import LAST_RELEASE, build_release

from .calm import CALM_STORIES
from .campaign import play_campaign
from .comparisons import (
    CHECKS,
    SAME_LOG,
    make_kill_series,
    make_release_series,
    repeat_series,
)
from .expected import EXPECTED, Listed, parse_expected
from .gate import GATE_STORIES, decide_gate, list_gate_seeds, read_version
from .host.agent import STAGGER
from .judge import INVARIANTS
from .ledger import list_harness_sources, list_program_parts, name_ledger
from .machine.sandbox import Unavailable
from .progress import Progress
from .report import Report, format_log
from .runner import SOURCE, Result, Runner
from .series import (
    Series,
    make_calm_series,
    make_seed_series,
    make_single_series,
    make_stored_series,
)
from .shrink import shrink
from .stored_stories import STORIES_FILE, format_line
from .story import Story
from .summary import Summary
from .updates import make_update_series

SKIP = 77
ALL_SEEDS = "1-2500"
DEFAULT_BUILD = SOURCE / "build/dev"
RULES = (*INVARIANTS, *CHECKS)  # all that a story can violate


def parse_seeds(text: str) -> list[int]:
    ranges = [[int(end) for end in part.split("-")] for part in text.split(",")]
    if any(len(ends) > 2 or ends[0] > ends[-1] for ends in ranges):
        raise argparse.ArgumentTypeError(
            f"a range is FIRST-LAST, with the lower seed first: {text}"
        )
    return [seed for ends in ranges for seed in range(ends[0], ends[-1] + 1)]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python3 -m tests.chaos",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    stories = parser.add_mutually_exclusive_group(required=True)
    stories.add_argument(
        "--seeds", type=parse_seeds, help="such as 7, 1-2000 or 3,5,10-20; every tenth is a network"
    )
    stories.add_argument(
        "--stored",
        nargs="?",
        const="*",
        metavar="PATTERN",
        help="the stories of stories.jsonl; such as 'network-*' or '*spare*'",
    )
    stories.add_argument(
        "--gate",
        action="store_true",
        help=(
            f"{GATE_STORIES} seeds that follow from the program's version, with --resume and "
            "--no-shrink; only harm fails the run"
        ),
    )
    stories.add_argument("--story", help="one story as JSON, as a failure prints it")
    stories.add_argument(
        "--calm",
        nargs="?",
        const="*",
        metavar="PATTERN",
        help=(
            "patches, a rollback and a maintenance, which page no one; "
            "such as 'kira-*' or 'sentry-cosmos'"
        ),
    )
    stories.add_argument(
        "--kills",
        nargs="?",
        const="*",
        metavar="PATTERN",
        help=(
            "calm stories, each with a kill of the agent at one moment; "
            "such as 'patch-*' or 'plan-docker:start:node:1'"
        ),
    )
    stories.add_argument(
        "--as-released",
        nargs="?",
        const="*",
        metavar="PATTERN",
        help=(
            f"calm stories on drawn hosts, compared with the last release, {LAST_RELEASE}; "
            "such as 'patch-*' or 'plan-docker@3'"
        ),
    )
    stories.add_argument(
        "--updates",
        nargs="?",
        const="*",
        metavar="PATTERN",
        help=(
            "calm stories in which this program takes over from the last release; "
            "such as 'fork-*' or 'patch-docker:a-trial'"
        ),
    )
    stories.add_argument(
        "--all",
        action="store_true",
        help=f"the seeds {ALL_SEEDS}, --kills, --as-released and --updates",
    )
    parser.add_argument(
        "--sample",
        type=int,
        metavar="N",
        help="play only so many stories of --kills, --as-released or --updates, always the same",
    )
    parser.add_argument(
        "--resume",
        action="store_true",
        help=(
            "remember each result, and skip the stories that are remembered for this "
            "program and harness"
        ),
    )
    parser.add_argument(
        "--build", type=Path, default=DEFAULT_BUILD, help="a built tree; default build/dev"
    )
    parser.add_argument(
        "--program", type=Path, help="the stagger that is judged; default that of the build"
    )
    parser.add_argument(
        "--devnet", type=Path, help="the stagger that runs the devnet; default that of the build"
    )
    parser.add_argument(
        "--jobs",
        type=int,
        default=len(os.sched_getaffinity(0)),
        help="stories at a time; default one for each processor",
    )
    parser.add_argument(
        "--twice",
        action="store_true",
        help="play each story of --seeds, --stored or --story twice, and compare the logs",
    )
    parser.add_argument(
        "--no-shrink",
        action="store_true",
        help="do not shrink the first story of each kind of violation",
    )
    parser.add_argument(
        "--print-unlisted",
        action="store_true",
        help="print the lines that expected.txt lacks for this run to pass",
    )
    parser.add_argument("--log", action="store_true", help="print all that happens in each story")
    parser.add_argument(
        "--logs",
        type=Path,
        metavar="DIR",
        help="write the log of each failing story into this folder",
    )
    parser.add_argument(
        "--keep",
        type=Path,
        metavar="DIR",
        help="copy the host's files into this folder when the story ends",
    )
    options = parser.parse_args()
    if options.sample is not None and not (
        options.sample > 0 and (options.kills or options.as_released or options.updates)
    ):
        parser.error(
            "--sample takes a number above 0, and needs --kills, --as-released or --updates"
        )
    if options.twice and not (options.seeds or options.stored or options.story):
        parser.error("--twice needs --seeds, --stored or --story")
    if options.jobs < 1:
        parser.error("--jobs takes a number above 0")
    if options.gate:
        options.resume = options.no_shrink = True
    return options


class Printer:
    """Prints what has failed, with the commands that repeat it."""

    def __init__(
        self, options: argparse.Namespace, all_series: list[Series], report: Report
    ) -> None:
        self.options, self.report = options, report
        self.series = {name: series for series in all_series for name in series.stories}

    def find_story(self, name: str) -> Story:
        return self.series[name].stories[name]

    def format_command(self, *words: str) -> str:
        given = [
            word
            for name in ("build", "program", "devnet")
            if (value := getattr(self.options, name)) and value != DEFAULT_BUILD
            for word in (f"--{name}", str(value))
        ]
        return shlex.join(["python3", "-m", "tests.chaos", *given, "--log", "--no-shrink", *words])

    def format_repeat(self, name: str, invariant: str = "") -> str:
        option, value = self.series[name].option, name
        if not option:
            option, value = "--story", self.find_story(name).to_json()
        return self.format_command(*["--twice"] * (invariant == SAME_LOG), option, value)

    def print_result(self, summary: Summary, result: Result) -> None:
        lines = self.report.format_findings(summary)
        if summary.error:
            lines.append(
                f"{summary.name}: the harness has failed: {summary.error}\n"
                f"    {self.format_repeat(summary.name)}"
            )
        if self.options.log:
            print(format_log(result))
        if self.options.logs and lines:
            self.options.logs.mkdir(parents=True, exist_ok=True)
            (self.options.logs / f"{summary.name}.log").write_text(format_log(result))
        for line in lines:
            print(line, flush=True)

    def print_failures(self, runner: Runner, listed: bool) -> None:
        """A violation that is expected is shrunk only if its story was asked for alone."""
        shrinks = not self.options.no_shrink and (not listed or len(self.series) == 1)
        for key, names in self.report.group_failures(listed).items():
            name = min(names, key=lambda name: len(self.find_story(name).steps))
            print(
                f"\n{key[0]}: {key[1]}{' (expected)' * listed}\n"
                f"    in {len(names)} of the stories: {', '.join(names[:12])}\n"
                f"    {self.format_repeat(name, key[0])}",
                flush=True,
            )
            # the runner has only one program
            if shrinks and key[0] in INVARIANTS and self.series[name].option != "--updates":
                story = shrink(runner, self.find_story(name), key)
                print("    shrunk to:", *story.describe().splitlines(), sep="\n        ")
                print(f"    {self.format_command('--story', story.to_json())}")
                print(
                    f"    once it is fixed, name it and add it to {STORIES_FILE.name}:\n"
                    f"    {format_line('NAME', story)}",
                    flush=True,
                )

    def print_verdict(self) -> None:
        if obsolete := self.report.list_obsolete_lines():
            print(
                "\nthese violations have not occurred; "
                f"remove them from {EXPECTED.relative_to(SOURCE)}:",
                *obsolete,
                sep="\n    ",
            )
        if self.options.print_unlisted and (unlisted := self.report.format_unlisted()):
            print(
                f"\nadd to {EXPECTED.relative_to(SOURCE)}, "
                f"with each comment rewritten to say the fault:\n{unlisted}"
            )
        print(f"\n{self.report.format_verdict()}")


def list_series(options: argparse.Namespace, runner: Runner) -> list[Series]:
    def make_release_runner() -> Runner:
        return runner.replace_program(build_release(options.build.resolve(), LAST_RELEASE))

    if options.all:
        return [
            make_seed_series(runner, parse_seeds(ALL_SEEDS)),
            make_kill_series(runner),
            make_release_series(runner, make_release_runner()),
            make_update_series(runner, make_release_runner()),
        ]
    if options.gate:
        return [make_seed_series(runner, list_gate_seeds(read_version(runner.files[STAGGER])))]
    if options.kills is not None:
        return [make_kill_series(runner, options.kills, options.sample)]
    if options.as_released is not None:
        return [
            make_release_series(runner, make_release_runner(), options.as_released, options.sample)
        ]
    if options.updates is not None:
        return [make_update_series(runner, make_release_runner(), options.updates, options.sample)]
    if options.calm is not None:
        return [make_calm_series(runner, options.calm)]
    if options.seeds:
        series = make_seed_series(runner, options.seeds)
    elif options.stored is not None:
        series = make_stored_series(runner, options.stored)
    else:
        given = json.loads(options.story)  # which can be a whole line of stories.jsonl
        series = make_single_series(runner, Story(**given.get("story", given)))
    return [repeat_series(runner, series) if options.twice else series]


def read_expected() -> Listed:
    try:
        return parse_expected(EXPECTED.read_text(), RULES)
    except ValueError as error:
        sys.exit(f"{EXPECTED}: {error}")


def find_ledger(options: argparse.Namespace, runner: Runner) -> Path:
    """Returns the ledger of these very programs and this harness. The user counts too, since only
    root can give the node a user of its own."""
    files = [part for source in runner.sources for part in list_program_parts(source)]
    files += list_harness_sources(Path(__file__).parent)
    return runner.templates / name_ledger(
        files, f"{os.geteuid()} {os.environ.get('STAGGER_VARIANT')} {options.story}"
    )


def run_stories(options: argparse.Namespace, scratch: Path) -> int:
    build, began = options.build.resolve(), time.monotonic()
    program = options.program or build / "stagger"
    listed = read_expected() if program.resolve() == (build / "stagger").resolve() else set()
    report = Report(listed)
    if options.keep:
        options.keep.mkdir(parents=True, exist_ok=True)
    runner = Runner(
        build, program, options.devnet or build / "stagger", options.jobs, scratch, options.keep
    )
    ledger = find_ledger(options, runner) if options.resume else None
    all_series = list_series(options, runner)
    if not any(series.stories for series in all_series):
        beginnings = f"the names begin with one of {', '.join(CALM_STORIES)}"
        sys.exit(
            f"no story has such a name; {f'see {STORIES_FILE}' if options.stored else beginnings}"
        )
    printer = Printer(options, all_series, report)
    play_campaign(all_series, report, Progress(sys.stderr), ledger, printer.print_result)
    print(
        f"\n{report.format_excuses()}\n\n"
        f"{report.format_totals()}; this run has taken {time.monotonic() - began:.0f} s"
    )
    runner.keep = None  # the files of a shrunk story would be mixed with those that were asked for
    printer.print_failures(runner, listed=True)
    printer.print_failures(runner, listed=False)
    printer.print_verdict()
    if not options.gate:
        return report.decide_status()
    status, reason = decide_gate(report)
    print(reason)
    return status


def main() -> int:
    options = parse_options()
    if sys.flags.hash_randomization:  # the order of Python's sets has to be the same in each run
        os.execve(sys.executable, sys.orig_argv, os.environ | {"PYTHONHASHSEED": "0"})
    # so that the temporary folders are removed
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    try:
        with tempfile.TemporaryDirectory(prefix="stagger-chaos-") as scratch:
            return run_stories(options, Path(scratch))
    except Unavailable as error:
        print(f"skipped: this machine allows no namespaces: {error}")
        return SKIP
    except KeyboardInterrupt:
        print("\nstopped" + "; the same command continues from here" * options.resume)
        return 128 + signal.SIGINT


if __name__ == "__main__":
    sys.exit(main())
