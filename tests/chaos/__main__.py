"""Runs stories of operators and accidents against stagger, and judges them: see tests/chaos/README.md.

Exit status 0: no violation, or as many as --expect asks for; 1: otherwise; 2: the harness has failed; 77: it cannot run here.
"""
import argparse
import json
import os
import re
import shlex
import signal
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from .history import History
from .judge import DESIGNED, INVARIANTS
from .machine.sandbox import Unavailable
from .runner import SOURCE, Result, Runner, build_released
from .shrink import shrink
from .story import Story, draw_story, list_calm_stories
from .tally import format_table

SKIP = 77
REPEATS = 5


def parse_seeds(text: str) -> list[int]:
    ranges = [[int(end) for end in part.split("-")] for part in text.split(",")]
    return [seed for ends in ranges for seed in range(ends[0], ends[-1] + 1)]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m tests.chaos", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    stories = parser.add_mutually_exclusive_group(required=True)
    stories.add_argument("--seeds", type=parse_seeds, help="such as 7, 1-2000 or 3,5,10-20")
    stories.add_argument("--story", help="one story as JSON, as a failure prints it")
    stories.add_argument("--calm", action="store_true", help="an hour without accidents, which pages no one, for each driver and chain")
    parser.add_argument("--build", type=Path, default=SOURCE / "build/dev", help="a built tree; default build/dev")
    program = parser.add_mutually_exclusive_group()
    program.add_argument("--program", type=Path, help="the stagger that is judged; default that of the build")
    program.add_argument("--released", action="store_true", help="judge the released program, built from the repository's history")
    parser.add_argument("--devnet", type=Path, help="the stagger that runs the devnet; default that of the build")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="stories at a time; default one for each processor")
    parser.add_argument("--any-speed", action="store_true", help="judge only by the invariants that do not depend on the machine's speed")
    parser.add_argument("--no-shrink", action="store_true", help="do not shrink the first story of each kind of violation")
    parser.add_argument("--expect", type=int, metavar="N", help="succeed if at least N of the nine invariants of the design are violated")
    parser.add_argument("--log", action="store_true", help="print all that happens in each story")
    parser.add_argument("--logs", type=Path, metavar="DIR", help="write the log of each failing story into this folder")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="copy the host's files into this folder when the story ends")
    return parser.parse_args()


def format_log(result: Result) -> str:
    """A line that keeps coming, as in a crash loop, is left out after a few times."""
    history = result.history
    lines = history.lines + [(violation.at, "VIOLATION", f"{name}: {kind}: {violation.detail}") for (name, kind), violation in result.violations.items()]
    shown, recent = [result.story.describe()], dict[str, list[float]]()
    for at, who, text in sorted(lines, key=lambda line: line[0]):
        times = recent.setdefault(re.sub(r"(?<![.\d])\d+(?![.\d])", "", text), [])
        times.append(at)
        if len(times) <= REPEATS or at - times[-REPEATS - 1] > 300 or who in ("operator", "story", "VIOLATION"):
            shown.append(f"{history.format_time(at):>7} {who:9} {text}")
    return "\n".join([*shown, result.error])


class Report:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.failures: dict[tuple[str, str], list[str]] = {}  # the names of the stories
        self.examples: dict[tuple[str, str], tuple[str, Result]] = {}
        self.reached: dict[tuple[str, str], Counter[str]] = {}
        self.errors = self.count = self.lagged = 0
        self.processor_s = self.story_s = 0.0

    def format_command(self, *words: str) -> str:
        given = [word for name in ("build", "program", "devnet") if (value := getattr(self.options, name)) and value != SOURCE / "build/dev"
                 for word in (f"--{name}", str(value))]
        return shlex.join(["python3", "-m", "tests.chaos", *given, *["--released"] * self.options.released, "--log", "--no-shrink", *words])

    def format_repeat(self, name: str, story: Story) -> str:
        return self.format_command("--seeds", name) if name.isdigit() else self.format_command("--story", story.to_json())

    def add(self, name: str, result: Result) -> None:
        history = result.history
        if self.options.any_speed:
            result.violations = {key: one for key, one in result.violations.items() if not INVARIANTS[key[0]].depends_on_speed}
        turns = result.reached["turns"] - result.reached["upgrades"]  # the stop at a height counts as one
        if self.options.calm and not result.error and (turns != 2 or result.reached["restores"]):
            result.error = f"a calm story must have two turns and no restore: {dict(result.reached)}"
        self.count, self.lagged = self.count + 1, self.lagged + (result.lag_s > 0)
        self.processor_s, self.story_s = self.processor_s + result.processor_s, self.story_s + history.ended_at - history.began_at
        if self.options.log:
            print(format_log(result))
        if self.options.logs and (result.violations or result.error):
            self.options.logs.mkdir(parents=True, exist_ok=True)
            (self.options.logs / f"{name}.log").write_text(format_log(result))
        if result.error:
            self.errors += 1
            print(f"{name}: the harness has failed: {result.error}\n    {self.format_repeat(name, result.story)}", flush=True)
            return
        self.reached.setdefault((history.driver, history.chain), Counter()).update(result.reached)
        for key, violation in result.violations.items():
            print(f"{name}: {key[0]}: {key[1]}, at {history.format_time(violation.at)}: {violation.detail[:200]}", flush=True)
            self.failures.setdefault(key, []).append(name)
            if key not in self.examples or len(result.story.steps) < len(self.examples[key][1].story.steps):
                self.examples[key] = (name, Result(result.story, History(), result.violations))

    def print_failures(self, runner: Runner) -> None:
        for key, names in sorted(self.failures.items()):
            name, example = self.examples[key]
            print(f"\n{key[0]}: {key[1]}\n    in {len(names)} of the stories: {', '.join(names[:12])}\n    {self.format_repeat(name, example.story)}")
            if not self.options.no_shrink:
                story = shrink(runner, example, key).story
                print("    shrunk to:", *story.describe().splitlines(), sep="\n        ")
                print(f"    {self.format_command('--story', story.to_json())}", flush=True)

    def print_totals(self, wall_s: float) -> None:
        print(f"\n{format_table(self.reached)}\n\n{self.count} stories in {wall_s:.0f} s; on average {self.story_s / self.count / 60:.0f} minutes of "
              f"a story in {self.processor_s / self.count:.1f} s of processor time; {self.lagged} with lag")


def list_stories(options: argparse.Namespace) -> dict[str, Story]:
    if options.seeds:
        return {str(seed): draw_story(seed) for seed in options.seeds}
    if options.calm:
        return list_calm_stories()
    return {"story": Story(**json.loads(options.story))}


def run_stories(options: argparse.Namespace, scratch: Path) -> int:
    build = options.build.resolve()
    program = build_released(build) if options.released else options.program or build / "stagger"
    runner = Runner(build, program, options.devnet or build / "stagger", options.jobs, scratch)
    stories, report, began = list_stories(options), Report(options), time.monotonic()
    if options.keep:
        options.keep.mkdir(parents=True, exist_ok=True)
    names = list(stories)
    for position, result in runner.run(stories.values(), options.keep):
        report.add(names[position], result)
    report.print_totals(time.monotonic() - began)
    report.print_failures(runner)
    violated = [name for name in INVARIANTS if any(key[0] == name for key in report.failures)]
    print(f"\nviolated: {', '.join(violated) or 'nothing'}" + (f"; the harness has failed in {report.errors} stories" if report.errors else ""))
    if report.errors:
        return 2
    return int(bool(violated) if options.expect is None else len(set(violated) & set(DESIGNED)) < options.expect)


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))  # so that the temporary folders are removed
    try:
        with tempfile.TemporaryDirectory(prefix="stagger-chaos-") as scratch:
            return run_stories(options, Path(scratch))
    except Unavailable as error:
        print(f"skipped: this machine allows no namespaces: {error}")
        return SKIP


if __name__ == "__main__":
    sys.exit(main())
