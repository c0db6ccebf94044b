#!/usr/bin/env python3
"""Compares coord/open.c on random chains with a slow, literal implementation of coord/OPEN.md.

    open_draw.py OPEN_TOOL [WORLDS [FIRST]]

The oracle keeps every boundary and reads all of them again for each question. A second run of the
tool begins in the middle of the chain or has stricter limits: its permits must be among the first
one's.
"""

import hashlib
import random
import subprocess
import sys
from collections import Counter

MINUTE = 60_000
TWO_HOURS = 120 * MINUTE


def compute_quarter_blocks(span):
    """Returns the blocks in a quarter of an epoch, given the milliseconds that 256 blocks took."""
    return next((q for q in (1, 2, 4, 8, 16, 32, 64) if q * span >= 256 * 4000), 64)


class Chain:
    """Generates the epoch boundaries of a random chain, as a node would report them."""

    def __init__(self, seed):
        r = self.r = random.Random(seed)
        self.id = r.choice(("cosmoshub-4", "osmosis-1", "x"))
        self.block = r.choice((400, 650, 1000, 1001, 1100, 2600, 3999, 4000, 5900, 10000, 30000))
        self.height = r.randrange(1, 10**7) * 256
        self.time = 1_700_000_000_000
        self.powers = r.choice(
            ([1], [7, 8, 9], [1, 2, 3, 5, 8, 13, 60], [10**15, 10**15 + 1], [1, 10**16])
        )
        self.members = [self.member() for _ in range(r.choice((r.randint(1, 20), 40, 90)))]
        self.down = set()

    def member(self):
        return self.r.randbytes(20).hex(), self.r.choice(self.powers)

    def step(self):
        """Returns the next boundary: (height, time, begin, span, [(address, power, live,
        latest)])."""
        r = self.r
        if self.height % 256 == 0:
            self.block = min(50_000, max(300, int(self.block * r.choice((1, 1, 1, 1, 0.45, 1.9)))))
            self.span = self.block * 256 + r.randint(-200, 200)
        q = compute_quarter_blocks(self.span)
        if r.random() < 0.2:
            self.members = [m for m in self.members if r.random() > 0.05] + [
                self.member() for _ in range(r.choice((0, 0, 1)))
            ]
            self.members = self.members or [self.member()]
            r.shuffle(self.members)
        for address, _ in self.members:
            if r.random() < (0.25 if address in self.down else 0.03):
                self.down ^= {address}
        seen = []
        for address, power in self.members:
            live = address not in self.down and r.random() > 0.01
            seen.append((address, power, live, live and r.random() > 0.03))
        found = self.height, self.time, self.time - q * self.block, self.span, seen
        self.height += 4 * q
        self.time += 4 * q * self.block + r.choice((0, 0, 0, 0, 0, 20 * MINUTE))
        return found


class Oracle:
    """Computes the draw of coord/OPEN.md from all past boundaries."""

    def __init__(self, chain_id):
        self.id, self.past = chain_id, []

    def lost(self, address, live_now):
        """Returns whether a validator has not signed for two hours, since the last boundary at
        which it was live or joined the set."""
        if live_now:
            return False
        since = self.past[-1][1]
        for _, time, _, members in reversed(self.past):
            if address not in members:
                break
            since = time
            if members[address][1]:
                break
        return self.past[-1][1] - since >= TWO_HOURS

    def rested(self, address):
        """Returns whether a validator was down at two consecutive boundaries within the last two
        hours."""
        for (_, time, _, members), (*_, before) in zip(
            reversed(self.past), reversed(self.past[:-1])
        ):
            if (
                self.past[-1][1] - time >= TWO_HOURS
                or address not in members
                or address not in before
            ):
                return False
            if not members[address][1] and not before[address][1]:
                return True
        return False

    def draw(self, height, time, span, seen):
        """Records a boundary, and returns its sums as the tool prints them, the permits, and the
        rest of the queue."""
        q = compute_quarter_blocks(span)
        self.past.append((height, time, q, {a: (p, live) for a, p, live, _ in seen}))
        total = sum(p for _, p, _, _ in seen)
        cap = total * (50 if span <= 256_000 else 100) // 1000
        away = sum(p for a, p, live, _ in seen if not live and not self.lost(a, live))
        lacking = sum(p for _, p, _, latest in seen if not latest)
        b = height // (4 * q)
        text = b"stagger/open/1" + self.id.encode() + (b // 16).to_bytes(8, "big")
        order = sorted(
            range(len(seen)),
            key=lambda i: hashlib.sha256(text + bytes.fromhex(seen[i][0])).digest(),
        )
        first = b % 16 * len(seen) // 16
        line = [
            i
            for i in order[first:] + order[:first]
            if seen[i][2] and not (b % 2 and self.rested(seen[i][0]))
        ]
        grown = height % 256 == 0 and (len(self.past) < 2 or q > self.past[-2][2])
        permits, given = [], 0
        for i in [] if grown else line:
            p = seen[i][1]
            reserve = max(
                [total * 50 // 1000] + [m[1] for k, m in enumerate(seen) if m[2] and k != i]
            )
            if (
                away + given + p > max(cap, p + cap // 4)
                or lacking + given + p + reserve > (total - 1) // 3
            ):
                break
            permits.append(i)
            given += p
        return f"{away} {lacking} {given} {int(grown)}", permits, line[len(permits) :]


def run_open_tool(program, chain_id, steps, first=0, careful=""):
    """Feeds the boundaries from `first` to the C tool. Returns its lines for the draws and its
    lines for the terms."""
    words = []
    for height, time, begin, span, seen in steps[first:]:
        words.append(
            f"terms {chain_id} {span}\n{careful}\nboundary {height} {time} {begin} {len(seen)}"
        )
        words += [f"{a} {p} {int(live)} {int(latest)}" for a, p, live, latest in seen]
    out = subprocess.run(
        [program], input="\n".join(words), capture_output=True, text=True, check=True
    ).stdout
    return out.splitlines()[1::2], out.splitlines()[::2]


def parse_numbers(text):
    return [int(word) for word in text.split()]


def parse_permitted(line):
    """Returns the validators that may stop, according to one line of the tool."""
    return {i for i, reason in enumerate(line.rsplit("|", 1)[1].split()) if reason == "permit"}


def compare_on_random_chain(program, seed, shown):
    """Asserts that tool and oracle agree on one chain, and that less history or stricter limits add
    no permit. Counts in `shown` which cases occurred."""
    chain = Chain(seed)
    steps = [chain.step() for _ in range(chain.r.choice((20, 100, 400)))]
    oracle = Oracle(chain.id)
    answers, terms = run_open_tool(program, chain.id, steps)
    for (height, time, _, span, seen), answer, term in zip(steps, answers, terms, strict=True):
        q = compute_quarter_blocks(span)
        assert term == f"{q} {q * span // 256} {50 if span <= 256_000 else 100}", (term, span)
        sums, permits, rest = oracle.draw(height, time, span, seen)
        found = answer.split("|")
        assert [found[0].strip(), parse_numbers(found[1]), parse_numbers(found[2])] == [
            sums,
            permits,
            rest,
        ], f"E = {height}: {answer}\nnot {sums} {permits} {rest}"
        may = parse_permitted(answer)
        assert may <= set(permits)
        shown.update(found[3].split())
        shown["odd permits"] += len(may) * (height // (4 * q) % 2)
        shown["lost"] += any(oracle.lost(a, live) for a, _, live, _ in seen)
    begin = len(steps) // 2
    late, _ = run_open_tool(program, chain.id, steps, begin)
    strict, _ = run_open_tool(program, chain.id, steps, 0, "careful 40 80")
    for full, less in [*zip(answers[begin:], late), *zip(answers, strict)]:
        given = set(parse_numbers(full.split("|")[1]))
        assert parse_permitted(less) <= given, (
            f"less knowledge, another permit: {less}\nthan {full}"
        )
        shown["fewer"] += len(parse_permitted(less)) < len(given)


def main(program, worlds=100, first=1):
    shown = Counter()
    for seed in range(int(first), int(first) + int(worlds)):
        try:
            compare_on_random_chain(program, seed, shown)
        except AssertionError as error:
            sys.exit(f"{error}\nrepeat: {sys.argv[0]} {program} 1 {seed}")
    print(dict(shown))
    if int(worlds) >= 100:
        for what in (
            "permit",
            "silent",
            "too-heavy",
            "new-pace",
            "rested",
            "unknown",
            "others-away",
            "too-few",
            "in-line",
            "odd permits",
            "lost",
            "fewer",
        ):
            assert shown[what], f"no world has shown: {what}"


if __name__ == "__main__":
    main(*sys.argv[1:])
