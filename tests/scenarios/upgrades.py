"""Tests simulated upgrades under random faults, and checks limits on how long they halt the chain.

    STAGGER=build/dev/stagger python3 -m tests.scenarios.upgrades [--long]

Random ones must keep every invariant, and all agents must end in one attempt once the faults are
over; a network may stand only where no agent is allowed to give the attempt up (coord/UPGRADE.md,
section 5). The figures compare the standstill with that of an operator who knows everything. --long
tries 10,000 seeds of each size and measures how long large networks take.
"""

import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from typing import Any

from tests.scenarios import judge_upgrade

Row = dict[str, Any]
STAGGER = os.environ["STAGGER"]
SIZES = {4: 120, 25: 60, 100: 20}  # validators, seeds
SEEDS_LONG = 10000
RANDOM = ("--upgrade", "any", "--faults", "upgrade", "--hostile", "0.25", "--no-vote", "0.1")
# validators, seed: an agent restarted in READY after the proof, its validator paused
FOUND = ((7, 4029610),)
ENROLMENT_S = 30 * 60
START_S = 23  # of 20 s in the median: two thirds have started by then
KINDS = ("switch", "switch-skip", "fork", "fork-id")
SPEED = ((1000, 2.0), (10000, 60.0))  # validators, seconds of CPU


def run_simulator(*arguments: str) -> list[Row]:
    """Runs `stagger sim`, and returns its JSON row for each run."""
    ran = subprocess.run(
        [STAGGER, "sim", *arguments, "--quiet", "--json", "-"],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
        check=False,
    )
    return [row for row in map(json.loads, ran.stdout.splitlines()) if "summary" not in row]


def describe_bad_outcome(row: Row) -> str | None:
    """Returns what is wrong with the outcome of a random upgrade, or None."""
    if row["violations"]:
        return f"violates {row['violations'][0]['invariant']}: {row['violations'][0]['text']}"
    if row["chain_stopped_for_good"] and not row["too_late"]:
        return f"stands for good: {row['stopped_why']}"
    if row["undone"] and not row["too_late"]:
        return f"leaves agents behind: {row['missing']}"
    return None


def check_random_upgrades(lengthy: bool) -> list[str]:
    complaints = []
    for size, few in SIZES.items():
        seeds = SEEDS_LONG if lengthy else few
        arguments = [*RANDOM, "--then-reboot", "--validators", str(size)]
        done = run_simulator(*arguments, "--seeds", f"1..{seeds}")
        if len(done) != seeds:
            complaints.append(f"{size} validators: {len(done)} of {seeds} runs")
        late = sum(row["too_late"] for row in done)
        back = sum(row["attempt"] > 0 for row in done)
        print(
            f"{size} validators: {len(done)} upgrades, {back} returned, "
            f"{late} broke too late to return"
        )
        complaints += [
            f"{found}; repeat: stagger sim {' '.join(arguments)} --seed {row['seed']}"
            for row in done
            if (found := describe_bad_outcome(row))
        ]
    return complaints


def check_regression_seeds() -> list[str]:
    return [
        f"{found}; repeat: stagger sim {' '.join(RANDOM)} --validators {size} --seed {seed}"
        for size, seed in FOUND
        for row in run_simulator(*RANDOM, "--validators", str(size), "--seed", str(seed))
        if (found := describe_bad_outcome(row))
    ]


def run_scenario(seeds: str, *lines: str, strategy: str = "draw") -> list[Row]:
    """Simulates a scenario of 100 validators with these lines, and returns its rows."""
    with tempfile.NamedTemporaryFile("w", suffix=".scn", encoding="utf-8") as story:
        story.write("\n".join(["# An upgrade.", "validators 100", *lines]) + "\n")
        story.flush()
        return run_simulator("--scenario", story.name, "--strategy", strategy, "--seeds", seeds)


def check_standstill_limits() -> list[str]:
    """Checks for each seed that the halt is at most 1.1 times that of an all-knowing operator, plus
    an allowance for a bad version."""
    complaints = []
    for name, fault, more_s in (
        ("good", "", 0),
        ("dies-at-its-start", "at 0s no-start all", 3 * START_S),
        ("makes-no-blocks", "at 0s no-blocks all", ENROLMENT_S),
    ):
        for kind in KINDS:
            ours, best = (
                [
                    row["standstill_s"]
                    for row in run_scenario("1..10", f"upgrade {kind}", fault, strategy=strategy)
                ]
                for strategy in ("draw", "omniscient")
            )
            spare = [1.1 * least + more_s - spent for spent, least in zip(ours, best, strict=True)]
            print(
                f"{name:18} {kind:12} {statistics.median(ours):7.0f} s, all-knowing "
                f"{statistics.median(best):5.0f} s, {min(spare):5.1f} s or more to spare"
            )
            if min(spare) < 0 or len(spare) != 10:
                complaints.append(
                    f"{name}, {kind}: {-min(spare):.0f} s longer without a block than allowed"
                )
    return complaints


def check_version_table() -> list[str]:
    """Replays the table of KIP_65: which versions a test network tries, and which the main network
    adopts or rolls back."""
    faults = {
        "v2": "at 0s no-start all",
        "v3": "at 0s no-blocks all",
        "v5": "at 0s split half after 2 blocks",
    }
    on_mainnet = {"v6": "at 0s no-blocks all after 20 blocks"}
    table = [
        ("testnet", faults, "v2 v3 v4 v5 v6 v4", "fail fail pass fail pass pass"),
        ("mainnet", on_mainnet, "v4 v6", "pass fail"),
    ]
    complaints = []
    for network, broken, plans, verdicts in table:
        runs, told = "v1", []
        for version in plans.split():
            row = run_scenario("7..7", "upgrade fork-id", broken.get(version, ""))[0]
            told.append("pass" if row["attempt"] == 0 else "fail")
            print(f"{network} {runs} -> {version} {told[-1]}")
            if row["attempt"] < 0 or row["done"] != row["agents"]:
                complaints.append(f"{network}, {runs} to {version}: not all came back")
            runs = version if row["attempt"] == 0 else runs
        if " ".join(told) != verdicts or runs != "v4":
            complaints.append(f"{network} runs {runs} after {told}")
    return complaints


def check_traces(seeds: int) -> list[str]:
    """Checks random upgrades independently from their traces, with judge_upgrade.py."""
    complaints = []
    with tempfile.TemporaryDirectory() as folder:
        trace, results = f"{folder}/trace", f"{folder}/results"
        for seed in range(1, seeds + 1):
            arguments = [
                "--upgrade",
                "any",
                "--faults",
                "upgrade",
                "--hostile",
                "0.25",
                "--validators",
                "13",
                "--seed",
                str(seed),
            ]
            subprocess.run(
                [STAGGER, "sim", *arguments, "--quiet", "--trace", trace, "--json", results],
                check=False,
            )
            if judge_upgrade.main([trace, results]):
                complaints.append(
                    f"judge_upgrade; repeat: stagger sim {' '.join(arguments)} --trace TRACE "
                    "--json RESULTS"
                )
    return complaints


def check_simulator_speed() -> list[str]:
    complaints = []
    for size, limit in SPEED:
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
        done = run_simulator("--upgrade", "fork", "--validators", str(size))[0]
        spent = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before
        print(f"{size} validators: {spent:.1f} s of CPU, {done['steps']} steps")
        if spent > limit or done["done"] != size:
            complaints.append(
                f"{size} validators took {spent:.1f} s, {done['done']} of them are done"
            )
    return complaints


def main() -> int:
    lengthy = sys.argv[1:] == ["--long"]
    complaints = (
        check_standstill_limits()
        + check_version_table()
        + check_traces(20)
        + check_regression_seeds()
        + check_random_upgrades(lengthy)
        + (check_simulator_speed() if lengthy else [])
    )
    for complaint in complaints[:20]:
        print(f"FAILED {complaint}")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main())
