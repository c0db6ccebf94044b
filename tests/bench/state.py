#!/usr/bin/env python3
"""Measures `stagger genesis update` on a large state, compared with a plain read with SHA-256, jq
and sekaid's own command.

Makes exported states in a temporary folder ($TMPDIR): one of 3 million accounts, about 1 GB, and
one of a 30th for the others too, which take minutes and much memory for the first. With --sekaid
they have all modules of its default genesis, otherwise two. Seconds are those of the clock and of
the processor, memory is the most that was resident; medians of all runs. Status 1: an update needs
more than 4 times the processor's time of the plain read.

usage: state.py [--accounts N] [--runs N] [--sekaid PROGRAM] [--jq]
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from tests.support.large_state import Cost, make_fake_address, measure_command

STAGGER = os.environ.get("STAGGER", "build/release/stagger")
LIMIT = 4  # times a plain read with its hash
KEY = (
    '{"@type": "/cosmos.crypto.secp256k1.PubKey", "key": '
    '"AoS9dWImK71pQAhXSPO+avpSrjFxVRgezjG2Y1HMh/pL"}'
)


def load_default_genesis(sekaid: str | None, folder: Path) -> dict[str, Any]:
    """Returns the genesis of `sekaid init`, or a minimal one with two modules if there is no
    sekaid."""
    if not sekaid:
        app: dict[str, object] = {
            "auth": {"accounts": [], "params": {}},
            "bank": {"balances": [], "supply": []},
        }
        return {
            "genesis_time": "2026-01-02T03:04:05Z",
            "chain_id": "large-1",
            "initial_height": "9",
            "app_hash": "",
            "app_state": app,
        }
    subprocess.run(
        [sekaid, "init", "x", "--chain-id", "large-1", "--home", folder / "home"],
        check=True,
        capture_output=True,
    )
    return dict(json.loads((folder / "home" / "config" / "genesis.json").read_text()))


def write_large_state(path: Path, example: dict[str, Any], accounts: int) -> Path:
    """Writes the example genesis with this many accounts and balances to `path`."""
    state = json.loads(json.dumps(example))
    state["app_state"]["auth"]["accounts"], state["app_state"]["bank"]["balances"] = (
        ["ACCOUNTS"],
        ["BALANCES"],
    )
    head, rest = json.dumps(state).split('"ACCOUNTS"')
    middle, end = rest.split('"BALANCES"')
    with open(path, "w", encoding="ascii") as file:
        file.write(head)
        file.writelines(
            (
                f"{',' if i else ''}\n"
                ' {"@type": "/cosmos.auth.v1beta1.BaseAccount", "address": '
                f'"{make_fake_address(i)}", "pub_key": {KEY if i % 2 else "null"}, '
                f'"account_number": "{i}", "sequence": "{i % 97}"}}'
            )
            for i in range(accounts)
        )
        file.write(middle)
        file.writelines(
            (
                f"{',' if i else ''}\n"
                f' {{"address": "{make_fake_address(i)}", "coins": [{{"denom": "ukex", "amount": '
                f'"{i + 954121}"}}]}}'
            )
            for i in range(accounts)
        )
        file.write(end)
    return path


def print_comparison(rows: dict[str, list[object]], runs: int) -> dict[str, float]:
    """Runs each command `runs` times and prints the medians. Returns each one's processor time
    relative to the first."""
    seen: dict[str, list[Cost]] = {name: [] for name in rows}
    for _ in range(runs):
        for name, words in rows.items():
            seen[name].append(measure_command(words))
    ratios: dict[str, float] = {}
    plain = 0.0
    for name, figures in seen.items():
        wall, used, memory = (statistics.median(column) for column in zip(*figures, strict=True))
        plain = plain or used
        ratios[name] = used / plain
        print(
            f"| {name} | {wall:.1f} s | {used:.1f} s | {ratios[name]:.1f} | {memory:.0f} MB |",
            flush=True,
        )
    return ratios


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--accounts", type=int, default=3_000_000)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--sekaid")
    parser.add_argument("--jq", action="store_true")
    wishes = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        example = load_default_genesis(wishes.sekaid, folder)
        (folder / "example").write_text(json.dumps(example))
        for accounts in (wishes.accounts // 30, wishes.accounts):
            state = write_large_state(folder / "export", example, accounts)
            rows: dict[str, list[object]] = {
                "read and SHA-256 (openssl)": ["openssl", "dgst", "-sha256", state],
                "stagger genesis update": [
                    STAGGER,
                    "genesis",
                    "update",
                    state,
                    "--example",
                    folder / "example",
                    "--out",
                    folder / "new",
                ],
                "stagger genesis digest": [STAGGER, "genesis", "digest", state],
            }
            if wishes.jq and accounts < wishes.accounts:
                rows["jq -cS ."] = ["jq", "-cS", ".", state]
            if wishes.sekaid and accounts < wishes.accounts:
                rows["sekaid new-genesis-from-exported"] = [
                    wishes.sekaid,
                    "new-genesis-from-exported",
                    state,
                    folder / "own",
                ]
            print(
                f"| {accounts} accounts, {state.stat().st_size / 1e6:.0f} MB | time | processor | "
                "times | memory |\n|---|---|---|---|---|"
            )
            ratio = print_comparison(rows, wishes.runs)["stagger genesis update"]
    return int(ratio > LIMIT)


if __name__ == "__main__":
    sys.exit(main())
