"""Tests with `stagger sim --chain cosmos` that the open draw does well enough, compared with what
operators do without it.

OPEN_SIM_RUNS=20 pytest tests/scenarios/test_open_sim.py        more runs than the 4 by default
"""

import json
import os
import statistics
import subprocess
import unittest

STAGGER = os.environ.get("STAGGER", "")
RUNS = os.environ.get("OPEN_SIM_RUNS", "4")


def run_simulator(*words):
    return subprocess.run(
        [STAGGER, "sim", "--chain", "cosmos", *words], capture_output=True, text=True, check=False
    )


def simulate_by_strategy(*words):
    """Runs the simulator, and returns its JSON rows grouped by strategy."""
    done = run_simulator(*words, "--json", "-", "--quiet")
    assert done.returncode == 0, done.stderr
    found = {}
    for row in map(json.loads, done.stdout.splitlines()):
        found.setdefault(row.get("strategy", "summary"), []).append(row)
    return found


def compute_median(rows, key):
    return statistics.median(row[key] for row in rows)


class OpenSim(unittest.TestCase):
    def test_everybody_restarts(self):
        for network in ("hub", "osmosis", "celestia"):
            with self.subTest(network):
                rows = simulate_by_strategy("--network", network, "--runs", RUNS)
                self.assertLessEqual(
                    compute_median(rows["draw"], "makespan_s"),
                    1.2 * compute_median(rows["omniscient"], "makespan_s"),
                )
                self.assertGreaterEqual(min(row["min_live"] for row in rows["draw"]), 900)
                self.assertLess(min(row["min_live"] for row in rows["random-delay"]), 850)
                self.assertEqual(max(row["halted_s"] for row in rows["draw"]), 0)
                self.assertGreater(min(row["halted_s"] for row in rows["all-at-once"]), 0)

    def test_one_restarts(self):
        for network in ("hub", "osmosis", "celestia"):
            with self.subTest(network):
                summary = simulate_by_strategy("--network", network, "--want", "1", "--runs", "40")[
                    "summary"
                ][0]
                self.assertLess(summary["wait_s"]["median"], 5 * 60)
                self.assertLess(summary["wait_p95_s"], 20 * 60)

    def test_with_losses(self):
        rows = simulate_by_strategy(
            "--network", "hub", "--lost", "5", "--missing", "30", "--runs", "4"
        )["draw"]
        self.assertEqual({row["done"] for row in rows}, {175})

    def test_same_seed_same_bytes(self):
        words = ("--network", "dydx", "--seed", "7", "--runs", "2")
        self.assertEqual(run_simulator(*words).stdout, run_simulator(*words).stdout)

    def test_letters(self):
        words = ("--seed", "7", "--runs", "1")
        shouted = subprocess.run(
            [STAGGER, "sim", "--chain=COSMOS", "--network", "DYDX", *words],
            capture_output=True,
            text=True,
            check=True,
        )
        self.assertEqual(shouted.stdout, run_simulator("--network", "dydx", *words).stdout)

    def test_words(self):
        self.assertIn("celestia", run_simulator("--help", "--all").stdout)
        for words, said in (
            (("--network", "hb"), "--network: 'hb' is not accepted; expected hub or osmosis"),
            (("--lost", "60"), "--lost: with 60 of 180 lost"),
            (("--min-validators", "3"), "--min-validators: a Cosmos chain"),
        ):
            done = run_simulator(*words)
            self.assertEqual(done.returncode, 1)
            self.assertIn(said, done.stderr)
            self.assertEqual(len(done.stderr.splitlines()), 1)
