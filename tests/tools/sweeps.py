#!/usr/bin/env python3
"""Simulates a million networks with random faults, in batches, and resumes where it stopped.

    STAGGER=build/dev/stagger nohup nice -n 19 python3 -m tests.tools.sweeps > sweeps.log &

Each part that ends well becomes a line of sweeps.txt next to the program; remove that file to begin
again. A part in which anything is wrong is printed with the commands that repeat it, and is tried
again at the next start. Stop it whenever you like.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

TURNS = "--faults mixed --hostile 0.05"
UPGRADES = "--upgrade any --faults upgrade --hostile 0.25 --no-vote 0.1"
# runs by number of validators, for turns and again for upgrades
RUNS = {4: 330_000, 7: 130_000, 13: 30_000, 25: 8_000, 100: 2_000}
PARTS = 25  # batches for each entry of RUNS


def count_finished_runs(ledger: Path, options: str) -> int:
    """Returns how many runs with these options have passed. Their seeds are consecutive from 1."""
    lines = [line.split(" ", 2) for line in ledger.read_text(encoding="utf-8").splitlines()]
    return sum(int(runs) for runs, _, command in lines if command.startswith(f"{options} --seeds "))


def run_batch(program: Path, ledger: Path, options: str, first: int, last: int) -> bool:
    """Simulates the seeds `first` to `last`. If all pass, records the batch and returns True."""
    command = [
        str(program),
        "sim",
        *options.split(),
        "--seeds",
        f"{first}..{last}",
        "--quiet",
        "--json",
        "-",
    ]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    ) as running:
        rows = [row for row in map(json.loads, running.stdout or ()) if "summary" not in row]
    # a version that breaks in the second half of its trial needs a fixed version, as no agent may
    # give it up by then
    late = [row["seed"] for row in rows if row.get("too_late") and not row["violations"]]
    wrong = [
        row["seed"]
        for row in rows
        if row["violations"]
        or ((row["undone"] or row["chain_stopped_for_good"]) and row["seed"] not in late)
    ]
    for seed in wrong:
        print(f"WRONG: stagger sim {options} --seed {seed}", flush=True)
    if wrong or len(rows) != last - first + 1:
        print(
            f"not added: {options} --seeds {first}..{last}, {len(rows)} runs, "
            f"exit status {running.returncode}",
            flush=True,
        )
        return False
    with ledger.open("a", encoding="utf-8") as done:
        done.write(f"{len(rows)} {len(late)} {options} --seeds {first}..{last}\n")
    return True


def main(stagger: str) -> int:
    todo = {
        f"{world} --validators {size}": runs
        for size, runs in RUNS.items()
        for world in (TURNS, UPGRADES)
    }
    failed, ledger = 0, Path(stagger).with_name("sweeps.txt")
    ledger.touch()
    with tempfile.TemporaryDirectory(prefix="stagger-sweeps-") as folder:
        program = Path(shutil.copy(stagger, folder))  # a copy, so that a rebuild does not change it
        while todo:
            for options, runs in list(todo.items()):
                first, begun = count_finished_runs(ledger, options) + 1, time.monotonic()
                last = min(first + runs // PARTS - 1, runs)
                if first > runs or not run_batch(program, ledger, options, first, last):
                    failed += first <= runs
                    del todo[options]
                    continue
                print(
                    f"{options}: {last} of {runs}, "
                    f"{(time.monotonic() - begun) * 1000 / (last - first + 1):.0f} ms each",
                    flush=True,
                )
    print(f"{failed} parts to be understood" if failed else "all is done")
    return 1 if failed else 0


if __name__ == "__main__":
    if "STAGGER" not in os.environ:
        sys.exit(__doc__)
    sys.exit(main(os.environ["STAGGER"]))
