"""Measures the stories of the chaos test against those of commit 6ac7082, whose seeds did not yet fix the order of events.

    python3 -m tests.bench.stories [--build build/dev] [SEEDS...]

Each commit plays the same seeds with its own harness and program, in the preset `dev`. Both run at the same time, each on one processor,
so the machine's changes of pace affect them alike. The first run builds the old commit, and needs the repository's history.

Status 1 if the stories take over a third more processor time or real time.
"""
import argparse
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from tests import SOURCE
from tests.support.releases import run_quietly, unpack_commit

BASELINE = "6ac7082"
RATIO_MAX = 4 / 3
SEEDS = ("1-40", "10001-10012")  # of one host, and of networks
TOTALS = re.compile(r"(?m)^\d+ stories; .* in ([\d.]+) s of processor time; .* has taken (\d+) s$")


class Tree(NamedTuple):
    source: Path
    build: Path


class Cost(NamedTuple):
    processor_s: float  # of one story, on average
    real_s: float  # of all


def build_baseline(build: Path) -> Tree:
    folder = build / "releases" / f"{BASELINE}-chaos"
    source = folder / "source"
    if not (folder / "built").exists():
        print(f"building {BASELINE} in {folder}", flush=True)
        folder.mkdir(parents=True, exist_ok=True)
        unpack_commit(folder, BASELINE)
        run_quietly(source, "cmake", "--preset", "dev")
        run_quietly(source, "cmake", "--build", "--preset", "dev", "--target", "chaos_tools")
        (folder / "built").touch()
    return Tree(source, source / "build/dev")


def play_seeds(tree: Tree, processor: int, seeds: str) -> Cost:
    """A story that violates an invariant counts like any other."""
    words = ["taskset", "--cpu-list", str(processor), sys.executable, "-B", "-m", "tests.chaos", "--build", str(tree.build), "--no-shrink", "--seeds", seeds]
    said = subprocess.run(words, cwd=tree.source, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout
    totals = TOTALS.search(said)
    if not totals or "the harness has failed" in said:
        sys.exit(f"the stories in {tree.source} have not all reached their end:\n{said[-3000:]}")
    return Cost(float(totals[1]), float(totals[2]))


def play_side_by_side(trees: list[Tree], seeds: str) -> list[Cost]:
    """With only one processor, they play one after the other."""
    processors = sorted(os.sched_getaffinity(0))
    with ThreadPoolExecutor(len(processors)) as pool:
        return list(pool.map(play_seeds, trees, (processors[0], processors[-1]), (seeds, seeds)))


def list_devnets(trees: list[Tree]) -> set[Path]:
    return {folder for tree in trees for folder in tree.build.glob("chaos/*/net")}


def measure_seeds(trees: list[Tree], seeds: str) -> list[Cost]:
    """The first story of each chain ages a devnet, which is kept. That takes real time, so such a run is repeated."""
    devnets = list_devnets(trees)
    costs = play_side_by_side(trees, seeds)
    return costs if list_devnets(trees) == devnets else play_side_by_side(trees, seeds)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python3 -m tests.bench.stories", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build", type=Path, default=SOURCE / "build/dev", help="a built tree; default build/dev")
    parser.add_argument("seeds", nargs="*", default=SEEDS, help=f"ranges that are each compared; default {' '.join(SEEDS)}")
    options = parser.parse_args()
    build = options.build.resolve()
    if not (build / "tests/libchaos_driver.so").exists():
        parser.error(f"{build} lacks the chaos test; `cmake --preset dev && cmake --build --preset dev --target chaos_tools` builds it")
    trees = [build_baseline(build), Tree(SOURCE, build)]
    ratios = list[float]()
    for seeds in options.seeds:
        old, new = measure_seeds(trees, seeds)
        ratios += [new.processor_s / old.processor_s, new.real_s / old.real_s]
        print(f"seeds {seeds}: {ratios[-2]:.2f} times the processor time of {BASELINE}, and {ratios[-1]:.2f} times its real time\n"
              f"    a story takes {new.processor_s} s against {old.processor_s} s, and all {new.real_s:.0f} s against {old.real_s:.0f} s", flush=True)
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
