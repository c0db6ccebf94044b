#!/usr/bin/env python3
"""Checks a simulated upgrade from its trace alone, and compares the outcome with its row in the
results.

    judge_upgrade.py TRACE RESULTS

The trace says who signed what and which blocks were made (sim/FORMATS.md); the heights at which
attempts begin are those of coord/UPGRADE.md. Exit status: 0 all is well, 1 something is not, 2 bad
usage.
"""

import collections
import itertools
import json
import sys
from collections.abc import Iterator
from typing import Any

Line = dict[str, Any]


def compute_first_height(kind: str, last: int, trial: int, attempt: int) -> int:
    """Returns the first height (h0) of an attempt, by the table in UPGRADE.md."""
    if kind == "fork-id" and attempt == 0:
        return 1
    spare = 1 if kind in ("fork-id", "switch-skip") and attempt > 0 else 0
    return last + 1 + (attempt - spare) * (trial + 1)


class Upgrade:
    """The facts of one upgrade's trace. Each line goes to the method take_<its type>, and faults
    are added to `complaints`."""

    def __init__(self, path: str) -> None:
        self.roles: dict[int, str] = {}
        self.members: set[int] = set()
        self.signed: dict[tuple[Any, ...], set[int]] = collections.defaultdict(set)
        self.latest: dict[tuple[int, bool], tuple[int, int]] = {}
        self.twice: collections.Counter[int] = collections.Counter()
        self.nodes: dict[int, Line] = {}
        self.blocks: list[Line] = []
        self.complaints: list[str] = []
        with open(path, encoding="utf-8") as lines:
            self.plan: Line = json.loads(next(lines))
            for text in lines:
                line = json.loads(text)
                if line["type"] == "world":  # the reboots that follow
                    break
                getattr(self, "take_" + line["type"])(line)

    def take_validator(self, line: Line) -> None:
        self.roles[line["validator"]] = line["role"]
        if line["in_set"]:
            self.members.add(line["validator"])

    def take_say(self, line: Line) -> None:
        if not line["text"]:
            self.complaints.append(f"validator {line['validator']} says nothing")

    def take_node(self, line: Line) -> None:
        self.nodes[line["validator"]] = line

    @staticmethod
    def place(line: Line) -> tuple[Any, ...]:
        """Returns the key that identifies what a signature or a block is for."""
        return tuple(line[key] for key in ("attempt", "state", "new_id", "height", "round"))

    def take_sign(self, line: Line) -> None:
        """Records a signature, and complains if an agent's validator signs at or before its
        previous height and round."""
        who, now = line["validator"], (line["height"], line["round"])
        before = self.latest.get((who, line["new_id"]))
        if before and now <= before:
            self.twice[who] += 1
            if self.roles[who] == "agent":
                self.complaints.append(f"validator {who} signs {now} after {before}")
        self.latest[who, line["new_id"]] = now
        self.signed[self.place(line)].add(who)

    def take_block(self, line: Line) -> None:
        """Records a block, and complains if it has no more than two thirds of the signatures."""
        signers = len(self.signed[self.place(line)] & self.members) + line["liars"]
        if 3 * signers <= 2 * len(self.members):
            self.complaints.append(
                f"block {line['height']} of attempt {line['attempt']} has {signers} signatures"
            )
        self.blocks.append(line)

    def proven(self) -> Line | None:
        """Returns the block that makes an attempt final, or None. Complains if several attempts
        have one."""
        found = [
            b
            for b in self.blocks
            if b["height"]
            == self.plan["trial"]
            + compute_first_height(
                self.plan["kind"], self.plan["last"], self.plan["trial"], b["attempt"]
            )
        ]
        if len(found) > 1:
            self.complaints.append(f"attempts {[b['attempt'] for b in found]} are proven")
        return found[0] if found else None

    def standstill_ms(self, end: Line) -> int:
        """Returns the time from the halt to the first block of the final chain, plus what later
        gaps exceed three block times.

        A gap that up to twelve failed rounds explain is no halt. Round r costs 3.5 s, and half a
        second for each round so far.
        """
        chain = [
            b
            for b in self.blocks
            if b["attempt"] == end["attempt"] and b["state"] & end["state"] == b["state"]
        ]
        times: list[int] = [b["time_ms"] for b in chain]
        over = [
            (b["time_ms"] - a["time_ms"] - 3 * self.plan["block_ms"], b["round"])
            for a, b in itertools.pairwise(chain)
        ]
        gaps: list[int] = [
            ms
            for ms, rounds in over
            if ms > (sum(3500 + 500 * r for r in range(1, rounds + 1)) if rounds <= 12 else 0)
        ]
        return times[0] - int(self.plan["halt_ms"]) + sum(gaps)

    def compare(self, row: Line) -> Iterator[str]:
        """Yields a complaint for each figure of the results row that differs from the trace."""
        end = self.proven()
        said = {
            "blocks": len(self.blocks),
            "attempt": end["attempt"] if end else -1,
            "signed_twice": sum(self.twice.values()),
            "needed": 2 * len(self.members) // 3 + 1,
        }
        if end:
            said["came"] = sum(
                n["up"]
                and v in self.members
                and (n["attempt"], n["state"]) == (end["attempt"], end["state"])
                for v, n in self.nodes.items()
            )
        if end and not row["chain_stopped_for_good"]:
            said["standstill_s"] = self.standstill_ms(end) / 1000
        for key, value in said.items():
            if abs(row[key] - value) > 0.0015:
                yield f"{key}: the row says {row[key]}, the trace {value}"


def main(arguments: list[str]) -> int:
    if len(arguments) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    upgrade = Upgrade(arguments[0])
    with open(arguments[1], encoding="utf-8") as results:
        complaints = list(upgrade.compare(json.loads(next(results)))) + upgrade.complaints
    for complaint in complaints[:20]:
        print(complaint)
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
