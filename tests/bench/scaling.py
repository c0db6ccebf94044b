"""Measures how the simulator's processor time grows with the number of validators, in every kind of
run, and the memory for a large table.

    STAGGER=build/release/stagger python3 -m tests.bench.scaling [--validators 100] [--runs N] [KIND...]

It compares so many validators with ten times as many; by default 100, and then 1,000.
Status 1 if ten times the validators cost more than 15 times the time, or a table of 16 MB more than
200 MB.
"""

from __future__ import annotations

import argparse
import json
import math
import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

from tests.support.net import need_stagger
from tests.support.past_chain import PastChain

RATIO_MAX, MEMORY_MAX_MB, TABLE_BYTES = 15, 200, 16 << 20
TRIES = 3  # of which the quickest counts, since a shared machine only ever adds time
VALIDATOR_RUNS = 4000  # by default the smaller network has so many validators in all its runs
BY_HAND = "--no-agent 40% --people within:1h"
KINDS = {
    "turns": "--validators {n}",
    "turns, by hand": f"--validators {{n}} {BY_HAND}",
    "turns, faults": "--validators {n} --faults mixed",
    "turns, one-lock": "--validators {n} --strategy one-lock",
    "cosmos": "--genesis {n}.csv",
    "cosmos, all strategies": "--genesis {n}.csv --compare",
    "cosmos, one-lock": "--genesis {n}.csv --strategy one-lock",
    "cosmos, by hand": f"--genesis {{n}}.csv {BY_HAND}",
    "cosmos, time zones": (
        f"--genesis {{n}}.csv {BY_HAND} --zones UTC+1,UTC-5,UTC+9,UTC+8 --utc-hour 0"
    ),
    "switch, time zones": (
        f"--genesis {{n}}.csv --upgrade switch {BY_HAND} --zones UTC+1,UTC-5,UTC+9,UTC+8 "
        "--utc-hour 0"
    ),
    "fork": "--validators {n} --upgrade fork",
    "fork, by hand": "--validators {n} --upgrade fork --no-agent 40%",
    "fork, return": "--validators {n} --upgrade fork --bad-version 100%",
    "fork, liars": "--validators {n} --upgrade fork --hostile 0.05",
    "dcl switch": "--validators {n} --chain dcl --upgrade switch",
    "switch": "--genesis {n}.csv --upgrade switch",
    "switch, by hand": "--genesis {n}.csv --upgrade switch --no-agent 40% --slashing 10000,5%",
    "switch, by hand, faults": "--genesis {n}.csv --upgrade switch --no-agent 40% --faults mixed",
    "switch, bad version": "--genesis {n}.csv --upgrade switch --bad-version 10%",
    "grid": "--genesis {n}.csv --upgrade switch --people within:1h --vary no-agent=20%,40%",
    "replay": "--replay {n}.json --reboot 5m",
}
# Tables of 16 MB: the first line, and row number i.
TABLES: dict[str, tuple[str, Callable[[int], str]]] = {
    "many rows": ("", lambda i: f"{1000000 + i}\n"),
    "many columns": (
        "name,power" + ",x" * 56 + "\n",
        lambda i: f"v{i},{i + 1000}" + ",1" * 56 + "\n",
    ),
    "long names": (
        "name,power,status\n",
        lambda i: f"{'n' * 110}{i},{i + 1000},{'jailed' if i % 2 else ''}\n",
    ),
    "JSON": ("", lambda i: f'[{{"power":{i + 1}}}]\n'),
}


def run_simulator(words: str) -> tuple[float, float, int]:
    """Runs `stagger sim`, and returns its processor time in seconds, its peak memory in MB and its
    exit status."""
    child = subprocess.Popen(
        [os.environ["STAGGER"], "sim", *words.split()],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    _, status, usage = os.wait4(child.pid, 0)
    child.returncode = os.waitstatus_to_exitcode(status)
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, child.returncode


def write_network(count: int, with_blocks: bool) -> None:
    """Writes a table whose powers have the same shape at every size, and twenty blocks of that
    network."""
    powers = [int(1e9 * (100 * i / count + 8) ** -1.3) for i in range(count)]
    Path(f"{count}.csv").write_text(
        "name,power\n" + "".join(f"v{i},{power}\n" for i, power in enumerate(powers))
    )
    if with_blocks:
        chain = PastChain(powers, blocks=20)
        answers = [
            chain.validators({"page": page + 1, "per_page": 100})
            for page in range(-(-count // 100))
        ]
        answers += [
            chain.commit({"height": height}) for height in range(chain.first, chain.last + 1)
        ]
        Path(f"{count}.json").write_text("\n".join(map(json.dumps, answers)))


def measure_kinds(kinds: list[str], validators: int, runs: int) -> Iterator[bool]:
    """Prints the time of one run at both sizes, without the start of the program, and yields
    whether each ratio is within the limit. Both sizes get the same seeds."""
    start_s = min(run_simulator("--help")[0] for _ in range(3))
    for count in (validators, 10 * validators):
        write_network(count, "replay" in kinds)
    print(f"|run|{validators:,} validators|{10 * validators:,}|ratio|\n|---|---|---|---|")
    for kind in kinds:
        repeats = 1 if kind == "replay" else runs
        options = " --quiet" + f" --runs {repeats} --jobs 1" * (kind != "replay")
        times = [math.inf, math.inf]
        for _ in range(TRIES):  # the sizes take turns, so that both meet the same noise
            for i, count in enumerate((validators, 10 * validators)):
                seconds, _, status = run_simulator(KINDS[kind].format(n=count) + options)
                assert status == 0, (kind, count, status)
                times[i] = min(times[i], (seconds - start_s) / repeats)
        print(
            f"|{kind}|{1000 * times[0]:.1f} ms|{1000 * times[1]:.0f} ms|{times[1] / times[0]:.1f}|",
            flush=True,
        )
        yield times[1] <= RATIO_MAX * times[0]


def measure_tables() -> Iterator[bool]:
    """Prints the memory that reading each table takes, and yields whether it is within the limit.
    An unknown name ends the command after that."""
    for name, (titles, make_row) in TABLES.items():
        with Path("large.csv").open("w", encoding="ascii") as file:
            size, i = file.write(titles), 0
            while size < TABLE_BYTES - 1000:
                size, i = size + file.write(make_row(i)), i + 1
        seconds, peak_mb, status = run_simulator(
            "--genesis large.csv --upgrade switch --late nobody:1h"
        )
        assert status == 1, (name, status)
        print(f"a table of 16 MB, {name}: {peak_mb:.0f} MB, {seconds:.1f} s", flush=True)
        yield peak_mb <= MEMORY_MAX_MB


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--validators", type=int)
    parser.add_argument("--runs", type=int, help="default: 40 with 100 validators, 4 with 1,000")
    parser.add_argument(
        "kinds", nargs="*", metavar="KIND", help=f"any of: {'; '.join(KINDS)}; tables"
    )
    options = parser.parse_args()
    need_stagger()
    os.environ["STAGGER"] = str(Path(os.environ["STAGGER"]).resolve())
    with tempfile.TemporaryDirectory(prefix="stagger-scaling-") as folder:
        os.chdir(folder)
        kinds = [kind for kind in options.kinds or KINDS if kind != "tables"]
        met = list(measure_tables()) if not options.kinds or "tables" in options.kinds else []
        for validators in [options.validators] if options.validators else [100, 1000]:
            runs = options.runs or math.ceil(VALIDATOR_RUNS / validators)
            met += measure_kinds(kinds, validators, runs) if kinds else []
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
