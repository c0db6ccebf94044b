"""Measures an agent on a chain like a mainnet, next to that of the last release.

    python3 -m tests.bench.mainnet [--released PROGRAM] [FIGURE...]

Calls and waits are counted on the virtual clock. `idle` and `backup` take real time, and mean
something only if both programs were built alike and the machine is quiet. $STAGGER is the program.
"""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from tests import SOURCE
from tests.fleet.place import Place, own_world
from tests.support.large_chain import Shape
from tests.support.large_host import LargeHost, count_calls
from tests.support.net import poll
from tests.support.releases import LAST_RELEASE, build_release

TWO_HOURS = 1230  # in blocks of 6 s, and a few more
EPOCH = 4  # blocks
MARK = "figure: "


def count_calls_at_start(options: argparse.Namespace) -> float:
    """The node is down, so all comes from the provider."""
    with LargeHost(Shape(validators=180), options.play) as host:
        host.start_validator()
        host.begin_maintenance()
        host.kill_agent()
        host.provider.server.asked.clear()
        host.start_agent()
        return int(host.provider.server.asked.total())


def count_calls_while_down(shape: Shape, failure: int, options: argparse.Namespace) -> float:
    with LargeHost(shape, options.play) as host:
        host.start_validator()
        host.begin_maintenance()
        host.provider.failure = failure
        return count_calls(host.provider.server, 60)


def count_calls_while_queued(options: argparse.Namespace) -> float:
    """An eighth of the power has just gone down, so that no turn comes. The agent is new, so the
    six minutes include its reading of the last two hours."""
    shape = Shape(
        validators=180,
        shares=(0.01, 0.125),
        past=TWO_HOURS + 600,
        absent=lambda height: (1,) if height > Shape.head - 30 else (),
    )
    with LargeHost(shape, options.play) as host:
        host.start_validator()
        host.command("reboot")
        return count_calls(host.node, 360) / 360


def read_processor_s(pid: int) -> float:
    threads = Path(f"/proc/{pid}/task").iterdir()
    return sum(int((thread / "schedstat").read_text().split()[0]) for thread in threads) / 1e9


def measure_idle_percent(options: argparse.Namespace) -> float:
    with LargeHost(Shape(validators=180), options.play) as host:
        host.start_validator()
        assert host.agent
        before = read_processor_s(host.agent.pid)
        time.sleep(120)
        return (read_processor_s(host.agent.pid) - before) / 120 * 100


def has_permit(host: LargeHost, boundary: int) -> bool:
    time.sleep(max(0, host.chain.find_due_time(boundary) + 4 - time.time()))
    draw = json.loads(host.run("turns", "--agent", "--json").stdout)
    assert draw["boundary"] == boundary, draw
    return bool(draw["reason"] == "permit")


def measure_median_wait_min(age: int, options: argparse.Namespace) -> float:
    """Returns the median time from each of some boundaries to the next permit, for an agent that
    has started `age` blocks before the first. No permit is used, so one agent serves for all."""
    shape = Shape(
        validators=options.validators,
        shares=(0.1, 0.03),
        head=Shape.head - age,
        past=TWO_HOURS + 600 - age,
        absent=lambda _: (1,),
    )
    requests = range(Shape.head, Shape.head + EPOCH * options.requests, EPOCH)
    waits: list[int] = []
    with LargeHost(shape, options.play) as host:
        host.start_validator()
        for boundary in range(Shape.head, Shape.head + 3 * TWO_HOURS, EPOCH):
            if has_permit(host, boundary):
                waits += [boundary - asked for asked in requests[len(waits) :] if asked <= boundary]
            if len(waits) == len(requests):
                return statistics.median(waits) * shape.block_s / 60
    raise AssertionError("no permit has come in six hours")


def measure_seconds(work: Callable[[], object]) -> float:
    os.sync()
    began = time.monotonic()
    work()
    return time.monotonic() - began


def create_tables(folder: Path, numbers: range) -> None:
    folder.mkdir(exist_ok=True)
    for number in numbers:
        (folder / f"{number:07}.ldb").touch()
    (folder / f"{numbers.stop:07}.log").write_text("the newest log")


def measure_backup_share(options: argparse.Namespace) -> float:
    """Times `backup make`, which finishes what a waiting patch has begun just as its turn does."""
    count, changed = options.tables, options.tables // 100
    shape = Shape(block_s=1, shares=(0.01, 0.125), absent=lambda _: (1,))
    with LargeHost(shape, options.play) as host:
        tables = host.home / "data/application.db"
        create_tables(tables, range(count))
        copy_s = measure_seconds(
            partial(subprocess.run, ["cp", "-al", tables, host.folder / "copy"], check=True)
        )
        host.start_validator()
        host.command("reboot", "--to", "1.0.1", "--file", str(host.create_binary("1.0.1")))
        time.sleep(5 + copy_s)  # until the copy has begun
        poll(lambda: not list(host.home.glob("*Z.part")), "the early copy is done", 600, 1)
        host.cut_power()
        for number in range(changed):
            (tables / f"{number * 100:07}.ldb").unlink()
        create_tables(tables, range(count + 1, count + 1 + changed))
        return measure_seconds(partial(host.command, "backup", "make")) / copy_s


class Figure(NamedTuple):
    text: str
    target: str
    measure: Callable[[argparse.Namespace], float]
    grid_s: float = 0.05  # of the virtual clock; 0: real time


FIGURES = {
    "start": Figure("calls to a provider at the agent's start", "100", count_calls_at_start),
    "down": Figure(
        "calls a minute while the node is down, 110 validators and 2 s",
        "100",
        partial(count_calls_while_down, Shape(110, 2), 0),
    ),
    "fast": Figure(
        "the same with 50 validators and 0.5 s",
        "280",
        partial(count_calls_while_down, Shape(50, 0.5), 0),
    ),
    "refused": Figure(
        "calls in the first minute to a provider that answers 403",
        "10",
        partial(count_calls_while_down, Shape(110, 2), 403),
    ),
    "queued": Figure(
        "calls a second to the own node while a request waits", "5", count_calls_while_queued
    ),
    "idle": Figure("idle with 180 validators and 6 s, % of a core", "0.3", measure_idle_percent, 0),
    "old": Figure(
        "median wait in minutes of a 10 % validator, with 3 % long dead: old agent",
        "",
        partial(measure_median_wait_min, TWO_HOURS),
        1,
    ),
    "new": Figure(
        "the same with a new agent",
        "1.2 times the old one's",
        partial(measure_median_wait_min, 12),
        1,
    ),
    "backup": Figure(
        "downtime for the backup, as a multiple of `cp -al`", "0.5", measure_backup_share, 0
    ),
}


def run_figure(name: str, program: Path, options: argparse.Namespace) -> str:
    words = [
        sys.executable,
        "-m",
        "tests.bench.mainnet",
        name,
        f"--play={program}",
        *(f"--{size}={vars(options)[size]}" for size in ("requests", "validators", "tables")),
    ]
    if grid_s := FIGURES[name].grid_s:
        words = [sys.executable, "-m", "tests.support.on_clock", f"--grid={grid_s}", *words]
    done = subprocess.run(words, cwd=SOURCE, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        sys.exit(f"{done.stdout}\nfailed: {' '.join(words)}")
    return done.stdout.partition(MARK)[2].split()[0]


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("figures", nargs="*", help=f"of {', '.join(FIGURES)}; default all")
    parser.add_argument("--released", type=Path, help="the last release; default: build it")
    parser.add_argument("--requests", type=int, default=50, help="for the waits; one each epoch")
    parser.add_argument("--validators", type=int, default=180, help="for the waits")
    parser.add_argument("--tables", type=int, default=200_000, help="for the backup")
    parser.add_argument("--play", metavar="PROGRAM", help="measure one figure in this process")
    options = parser.parse_args()
    if unknown := set(options.figures) - set(FIGURES):
        parser.error(f"there is no figure {min(unknown)}")
    if options.play:
        os.environ["PYTHONPATH"] = str(SOURCE)
        own_world(("unshare", "ip"))  # `setup` looks for nodes among all processes
        with Place(0, cables=False):
            print(f"{MARK}{round(FIGURES[options.figures[0]].measure(options), 2):g}")
        return
    program = Path(os.environ.get("STAGGER") or SOURCE / "build/dev/stagger").absolute()
    source = options.released or build_release(program.parent, LAST_RELEASE)
    with tempfile.TemporaryDirectory(dir=program.parent) as folder:  # the clock's sandbox sees it
        released = Path(shutil.copy(source, folder))
        print("| | last release | now | target |\n|---|---|---|---|")
        for name in options.figures or FIGURES:
            then, now = (run_figure(name, one, options) for one in (released, program))
            print(f"| {FIGURES[name].text} | {then} | {now} | {FIGURES[name].target} |", flush=True)


if __name__ == "__main__":
    main()
