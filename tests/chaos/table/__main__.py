"""Plays the table of situations and troubles: see tests/chaos/table/README.md.

Exit status 0: all cells pass, or all that --expect names is violated; 1: otherwise; 2: the harness
has failed; 77: it cannot run here.
"""

import argparse
import os
import shlex
import signal
import sys
import tempfile
from fnmatch import fnmatch
from pathlib import Path

from tests.support.releases import build_release

from ..machine.sandbox import Unavailable
from ..report import format_log
from ..runner import SOURCE, Result
from ..story import Story
from .cells import CALM_CELLS, explain_impossible
from .hosts import VARIED, choose_calm_hosts, choose_hosts
from .play import CellRunner
from .recurring import list_recurring_cells

SKIP = 77


def parse_host(text: str) -> dict[str, str]:
    host = dict(part.partition("=")[::2] for part in text.split(","))
    if any(value not in VARIED.get(name, ()) for name, value in host.items()):
        known = ", ".join(f"{name}={'|'.join(values)}" for name, values in VARIED.items())
        raise argparse.ArgumentTypeError(f"a host has {known}")
    return host


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m tests.chaos.table", description=__doc__)
    add = parser.add_argument
    add("cells", nargs="*", default=["*"], help="such as turn/exits/before or 'calm/*'")
    add("--host", type=parse_host, default={}, help="such as driver=docker,boot=yes")
    add("--draw", type=int, default=0, help="a different choice of hosts that has all pairs")
    add("--list", action="store_true", help="print the cells with their hosts, and play none")
    add("--log", action="store_true", help="print all that happens")
    add("--logs", type=Path, metavar="DIR", help="write the log of each cell into this folder")
    add("--build", type=Path, default=SOURCE / "build/dev", help="a built tree")
    add("--program", type=Path, help="the stagger that is judged; default that of the build")
    add("--released", metavar="COMMIT", help="judge a program from the repository's history")
    add("--expect", metavar="NAMES", help="succeed if all of these invariants are violated")
    add("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="cells at a time")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs takes a number above 0")
    return options


def select_stories(options: argparse.Namespace) -> list[Story]:
    """Also prints why a cell is left out, if --host makes it impossible."""
    entries = [
        (cell.name, host, explain_impossible(cell, host | options.host))
        for cell, host in choose_hosts(options.draw).items()
    ]
    entries += [
        (f"calm/{name}/{host['driver']}-{host['chain']}", host, "")
        for name in CALM_CELLS
        for host in choose_calm_hosts(name)
    ]
    entries += [(name, host, "") for name, host in list_recurring_cells()]
    for pattern in options.cells:
        if not any(fnmatch(name, pattern) for name, _, _ in entries):
            sys.exit(f"no cell has the name {pattern}; --list shows all")
    stories = []
    for name, host, reason in entries:
        if not any(fnmatch(name, pattern) for pattern in options.cells):
            continue
        if reason:
            print(f"{name} is left out: {reason}")
        else:
            stories.append(Story({"cell": name} | host | options.host, []))
    return stories


def format_selection(story: Story) -> str:
    """Returns the arguments that select this very story."""
    host = ",".join(f"{name}={value}" for name, value in story.host.items() if name != "cell")
    return f"{story.host['cell']} --host {host}"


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


def play_stories(stories: list[Story], options: argparse.Namespace, scratch: Path) -> int:
    build = options.build.resolve()
    program = options.program or build / "stagger"
    if options.released:
        program = build_release(build, options.released)
    runner = CellRunner(build, program, build / "stagger", options.jobs, scratch)
    failed, processor_s = [], 0.0
    for _, result in runner.run(stories):
        print_result(result, options)
        processor_s += result.processor_s
        if result.violations or result.error:
            failed.append(result)
    print(f"\n{len(failed)} of {len(stories)} cells fail; {processor_s:.0f} s of processor time")
    if failed:
        paths = shlex.join(["--build", str(build), "--program", str(program)])
        print(f"python3 -m tests.chaos.table {paths} --log {format_selection(failed[0].story)}")
    if any(result.error for result in failed):
        return 2
    if options.expect:
        violated = {invariant for result in failed for invariant, _ in result.violations}
        return int(not violated.issuperset(options.expect.split(",")))
    return int(bool(failed) or not stories)


def main() -> int:
    options = parse_options()
    if sys.flags.hash_randomization:  # the order of Python's sets has to be the same in each run
        os.execve(sys.executable, sys.orig_argv, os.environ | {"PYTHONHASHSEED": "0"})
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    stories = select_stories(options)
    if options.list:
        print(*map(format_selection, stories), sep="\n")
        return 0
    try:
        with tempfile.TemporaryDirectory(prefix="stagger-chaos-") as scratch:
            return play_stories(stories, options, Path(scratch))
    except Unavailable as error:
        print(f"skipped: this machine allows no namespaces: {error}")
        return SKIP


if __name__ == "__main__":
    sys.exit(main())
