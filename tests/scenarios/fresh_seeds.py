"""Simulates a slice of seeds: a fixed one, or one that nobody has run before.

    STAGGER=build/dev/stagger python3 -m tests.scenarios.fresh_seeds                 the fixed slice
    STAGGER=build/dev/stagger python3 -m tests.scenarios.fresh_seeds --fresh         this commit's
    STAGGER=build/dev/stagger python3 -m tests.scenarios.fresh_seeds --hash abc123   a different one's

A new seed can show a fault that is years old. So .ci/run, which judges a commit, plays the fixed
slice, and only the suite `seeds` searches with fresh ones.

Random faults of all kinds and a twentieth of hostile members, at several sizes. No run may violate
an invariant, and when the faults have ended everybody gets done. What fails prints the command
that repeats it and a small scenario that fails in the same way. Without git, or in a tree without
its history, the fresh slice is the fixed one.
"""
import argparse
import hashlib
import os
import shlex
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WORLD = ["--faults", "mixed", "--hostile", "0.05"]
SLICES = ((7, 300), (21, 200), (100, 50))  # validators, seeds: 20 seconds of one core
NO_COMMIT = "0" * 40


def commit():
    """The commit that stands in the tree, or a fixed word where there is none to ask."""
    try:
        done = subprocess.run(["git", "-C", str(ROOT), "rev-parse", "HEAD"], capture_output=True,
                              text=True, check=False)
    except OSError:
        return NO_COMMIT
    return done.stdout.strip() if done.returncode == 0 else NO_COMMIT


def first_seed(commit_hash, validators):
    """Below 2^62, so that no slice wraps around; slices of two commits hardly ever overlap."""
    digest = hashlib.sha256(f"{commit_hash} {validators}".encode()).digest()
    return int.from_bytes(digest[:8], "big") >> 2


def sweep(commit_hash, validators, count):
    first = first_seed(commit_hash, validators)
    command = [os.environ["STAGGER"], "sim", "--validators", str(validators), *WORLD,
               "--seeds", f"{first}..{first + count - 1}"]
    print(shlex.join(command), flush=True)
    return subprocess.run(command, check=False).returncode


def main():
    parser = argparse.ArgumentParser(description="Simulates a slice of seeds.")
    parser.add_argument("--hash", default=NO_COMMIT, help="of the commit whose slice is played")
    parser.add_argument("--fresh", dest="hash", action="store_const", const=commit(),
                        help="play the slice of the tree's commit")
    parser.add_argument("--times", type=int, default=1, help="so many times as many seeds")
    options = parser.parse_args()
    print(f"commit {options.hash}")
    failed = [validators for validators, count in SLICES
              if sweep(options.hash, validators, count * options.times) != 0]
    if failed:
        print(f"failed at {', '.join(map(str, failed))} validators; the commands are above")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
