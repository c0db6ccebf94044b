"""Random histories: membership transactions of random validators in random blocks of a real network, nodes stopped and
started, pairs that kill the chain included. Its blocks go through the devnet's application and the simulator's chain
model, which must agree with it block by block. A history that shows a difference is played again in smaller ones.

    STAGGER=build/dev/stagger python3 -m tests.real.histories APP_TOOL MODEL_TOOL [--seed N] [--count N] [--play STEPS]

Steps are those of script.py. $HISTORY_SEED is --seed, by default 1.
"""
import argparse
import os
import random
import sys
import time

from tests.real.jobs import results
from tests.real.network import RealNet
from tests.support.net import PATIENCE_S, Refused, need_stagger
from tests.real.peers import peer
from tests.real.replay import Blocks, death_of, first_difference
from tests.real.script import read, write
from tests.support.wire import Account, account_of, broadcast, submit_upgrade, vote

# INACTIVE after 2 + 4 misses, and back again after a second.
PROPERTIES = {"min_validators": 2, "mischance_confidence": 2, "max_mischance": 3, "downtime_inactive_duration": 1,
              "mischance_rank_decrease_amount": 3}
# Out for want of signatures, back, out again, and back with a pause in the same block, which kills the chain.
ALWAYS = "stop 3; wait 12; start 3; wait 12; activate 3; wait 3; stop 3; wait 12; start 3; wait 12; activate,pause 3"
ODDITIES = (" fee=250", " fee=1000001", " memo=256", " timeout=0", " timeout=1", " sequence=1", " sequence=-1")
VOTING_S, ENACTMENT_S, PLAN_S = 2, 1, 7
STALL_S = 1
PLAYS_TO_SHRINK = 20


class Story:
    """What validators do, mostly what makes sense. Two of three stories hold nothing that kills a chain: 0 and 1 stay
    in the set, and nobody pauses behind his return in one block."""

    def __init__(self, seed):
        self.chance = random.Random(seed)
        self.is_careful = self.chance.random() < 0.67
        self.count = self.chance.randint(3 if self.is_careful else 2, 5)
        self.stopped, self.paused = set(), set()
        steps = [self.step() for _ in range(self.chance.randint(15, 40))]
        if self.chance.random() < 0.4:
            steps.insert(self.chance.randrange(8), self.upgrade())
        self.steps = read("; ".join(steps))

    def step(self):
        stay = 2 if self.is_careful and self.chance.random() < 0.7 else 0
        v, what = self.chance.randrange(stay, self.count), self.chance.random()
        if what < 0.2:
            self.stopped ^= {v}
            return f"{'stop' if v in self.stopped else 'start'} {v}"
        if what < 0.4:
            return f"wait {self.chance.randint(1, 8)}"
        return self.single(v) if what < 0.85 else self.pair(v)

    def upgrade(self):
        """Whoever has not voted YES is paused then, and whoever is PAUSED and has not kills the chain."""
        yes = range(self.count) if self.is_careful else self.chance.sample(range(self.count), self.count // 2 + 1)
        return " ".join(["soft", *map(str, sorted(yes))])

    def verb(self, v):
        """The next one in a validator's life, or any."""
        if self.chance.random() < 0.3:
            verb = self.chance.choice(("pause", "unpause", "activate", "send"))
        else:
            verb = "unpause" if v in self.paused else self.chance.choice(("pause", "activate"))
        return "unpause" if verb == "pause" and self.is_careful and v < 2 else verb

    def single(self, v):
        verb = self.verb(v)
        self.paused = self.paused | {v} if verb == "pause" else self.paused - {v}
        return f"{verb} {v}{self.chance.choice(ODDITIES) if self.chance.random() < 0.15 else ''}"

    def pair(self, v):
        first, second = self.verb(v), self.verb(v)
        if self.is_careful and second == "pause":
            first, second = second, first
        return f"{first}{self.chance.choice((',', f' {v} + '))}{second} {v}"


class Player:
    """Nothing is expected here: a transaction may be refused, and the chain may end."""

    def __init__(self, net):
        self.net, self.accounts, self.down = net, [Account(net, v) for v in range(net.count)], set()
        self.ends_at, self.is_over = 0, False
        net.wait_height(2)
        self.numbers = [account_of(net, account.address)[0] for account in self.accounts]

    def node(self):
        return next(v for v in range(self.net.count) if v not in self.down)

    def next_block(self):
        """Where none comes because too many are away, they are started; where the chain has ended, that is noted."""
        node, began = self.node(), time.monotonic()
        height = self.net.height(node)
        while not self.is_over and self.net.height(node) == height:
            time.sleep(0.02)
            if time.monotonic() - began > STALL_S:
                self.is_over = death_of(self.net.log(node)) is not None
                for v in sorted(self.down):
                    self.start(v)
                began = time.monotonic()

    def start(self, v):
        if v in self.down:
            self.net.start_node(v)
            self.down.remove(v)

    def stop(self, v):
        if len(self.down) < self.net.count - 1 and v not in self.down:
            self.net.stop_node(v)
            self.down.add(v)

    def give(self, v, message):
        account, node = self.accounts[v], self.node()
        raw = account.tx(message, sequence=account.state(node)[0], account_number=self.numbers[v])
        return broadcast(self.net, raw, node)

    def soft(self, *yes):
        """An upgrade is proposed and gets its votes; its time comes while the history goes on."""
        self.ends_at = int(time.time()) + PLAN_S
        self.give(0, submit_upgrade(self.accounts[0], "up", self.ends_at, True))
        for _ in range(2):
            self.next_block()
        for v in yes:
            self.give(v, vote(self.accounts[v], 1))

    def send(self, txs):
        node, sequence = self.node(), {}
        height = self.net.height(node)
        for tx in txs:
            account = self.accounts[tx.signer]
            known = sequence.setdefault(tx.signer, account.state(node)[0])
            try:
                code = broadcast(self.net, tx.sign(account, known, height, self.numbers[tx.signer]), node)["code"]
            except Refused:  # the same bytes again
                continue
            sequence[tx.signer] += code == 0

    def play(self, steps):
        for step in steps:
            self.next_block()
            if self.is_over:
                return
            if step.txs:
                self.send(step.txs)
            elif step.word == "wait":
                for _ in range(step.numbers[0]):
                    self.next_block()
            else:
                getattr(self, step.word)(*step.numbers)
        while time.time() < self.ends_at + 1 and not self.is_over:
            self.next_block()
        began = time.monotonic()
        while self.waiting() and not self.is_over and time.monotonic() < began + PATIENCE_S:
            self.next_block()
        for _ in range(4):
            self.next_block()

    def waiting(self):
        """Whether a transaction still lies in a mempool: a proposer that was just started learns of it some blocks later."""
        return any(int(self.net.call(v, "num_unconfirmed_txs")["total"]) for v in range(self.net.count) if v not in self.down)


def play(count, steps, tools, wrong=None):
    """The first difference, in words, or None. wrong: a property with which there has to be one."""
    properties = [f"{name}={value}" for name, value in PROPERTIES.items()]
    options = ["--proposal-time", VOTING_S, "--enactment-time", ENACTMENT_S,
               *(word for words in properties for word in ("--property", words))]
    with RealNet("kira", count, "--block-time", "50ms", "--timeout-propose", "300ms", "--quick", *options) as net:
        Player(net).play(steps)
        blocks = Blocks(net, " ".join(properties), f"{VOTING_S} {ENACTMENT_S}")
        results = sum(len(entry["block"]["block"]["data"]["txs"]) for entry in blocks.heights)
        print(f"  {count} validators, {len(blocks.heights)} blocks, {results} transactions; {blocks.death or 'alive'}",
              flush=True)
        found = first_difference(blocks, *tools)
        if wrong and not found:
            blocks.properties += f" {wrong}"
            found = None if first_difference(blocks, *tools) else f"{wrong} makes no difference"
        return found


def shrink(count, steps, tools, found):
    """Ever smaller parts are left out while a difference stays."""
    size, plays = len(steps) // 2, 0
    while size and plays < PLAYS_TO_SHRINK:
        for at in range(0, len(steps), size):
            fewer = steps[:at] + steps[at + size:]
            plays += 1
            again = play(count, fewer, tools) if fewer else None
            if again:
                steps, found = fewer, again
                break
        else:
            size //= 2
    return steps, found


def check(name, count, steps, tools, wrong=None):
    """Ends with the smallest history that shows a difference, if this one does."""
    told = f"{name}, {count} validators: {write(steps)}\n"
    found = play(count, steps, tools, wrong)
    if found:
        print(f"{told}{found}\nsmaller ones:", flush=True)
        steps, found = shrink(count, steps, tools, found)
        return (f"{found}\n\npython3 -m tests.real.histories {' '.join(tools)} --validators {count} --play "
                f"'{write(steps)}'")
    return None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("tools", nargs=2)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("HISTORY_SEED") or 1))
    parser.add_argument("--count", type=int, default=6)
    parser.add_argument("--at-once", type=int, default=3)
    parser.add_argument("--play", metavar="STEPS")
    parser.add_argument("--validators", type=int, default=4, help="of --play")
    args = parser.parse_args()
    need_stagger()
    peer("sekaid")
    if args.play:
        sys.exit(check("by hand", args.validators, read(args.play), args.tools))
    print(f"seeds {args.seed} to {args.seed + args.count - 1}; HISTORY_SEED={args.seed} repeats them", flush=True)
    jobs = [("always", 4, read(ALWAYS), args.tools, "max_mischance=4")]
    for seed in range(args.seed, args.seed + args.count):
        story = Story(seed)
        jobs.append((f"seed {seed}", story.count, story.steps, args.tools))
    found = list(filter(None, results(args.at_once, check, jobs)))
    print(*found, f"{len(jobs)} histories, {len(found)} with a difference", sep="\n")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
