"""Who plays the steps of script.py and tells what came of the last one, always in the same words: the simulator's chain
model here, and live networks in live.py.

    stage, code        CheckTx or block, and the code there with its codespace
    fee, sequence      what the transactions cost
    updates            of block H: validator=power; a power of 0 is left out
    sets               of H to H+3, as far as there are such; H holds the transactions, or is the upgrade's first block
    status, rank       of validators that are not ACTIVE; of those whose rank did not grow
    chain              whether it goes on
    words              of the refusal, or of the plan

    lacks              why this player has nothing that the steps are about; then there is nothing else
"""
import re
import time

from tests.reference.app_history import Pipe
from tests.real.replay import death_of

COMMANDS = dict.fromkeys(("export", "genesis", "found"), "has not sekaid's command line")


def code_text(code, codespace):
    return f"{code} {codespace}".strip()


def listed(items, otherwise):
    return ", ".join(items) or otherwise


def end_text(death):
    return "goes on" if not death else "halts for its upgrade" if "NEEDED" in death else f"dead: {death}"


def rank_text(before, after):
    """Of None: who has no seat."""
    change = {v: "at 0" if new == 0 else "stays" if new == old else "falls"
              for v, (old, new) in enumerate(zip(before, after)) if old is not None and (new == 0 or new <= old)}
    return listed([f"{v} {word}" for v, word in change.items()], "all grow")


def status_text(statuses):
    return listed([f"{v} {status}" for v, status in enumerate(statuses) if status not in ("ACTIVE", "NONE")], "all ACTIVE")


class Player:
    """What all of them have in common: the last step's answer is the case's."""
    lacks = {}  # steps: why

    def play(self, steps):
        for step in steps:
            if step.word in self.lacks:
                return {"lacks": self.lacks[step.word]}
            answer = self.send(step.txs) if step.txs else getattr(self, step.word)(*step.numbers)
        return answer


class Model(Player):
    """Blocks of a second."""
    lacks = {"again": "has no mempool", "restart": "has no processes", **COMMANDS}

    def __init__(self, tool, count, properties, seats):
        self.tool, self.count, self.height, self.time_ms = tool, count, 0, int(time.time()) * 1000
        self.down, self.sets, self.ended = set(), {1: "".join(map(str, range(seats)))}, None
        settings = " ".join(f"{name}={value}" for name, value in properties.items())
        tool.tell(f"genesis {self.time_ms} {settings}",
                  *(f"validator {v:040X}{' waits' if v >= seats else ''}" for v in range(count)))
        self.wait(3)

    def records(self):
        return self.tool.ask("records")

    def digits(self, members):
        return "".join(sorted(str(int(address, 16)) for address, *_ in members))

    def block(self, *txs):
        self.height, self.time_ms = self.height + 1, self.time_ms + 1000
        missing = [str(v) for v in self.down if str(v) in self.sets.get(self.height - 1, "")]
        self.ended = self.tool.ask(" ".join(["block", str(self.height), str(self.time_ms), *missing]),
                                   *(f"tx {tx}" for tx in txs), "end")
        if self.ended["applied"]:
            self.sets[self.height + 1] = self.digits(self.ended["set"])
            self.sets[self.height + 2] = self.digits(self.ended["next"])
        return self.ended

    def wait(self, blocks):
        for _ in range(blocks):
            if not self.ended or self.ended["applied"]:
                self.block()

    def stop(self, v):
        self.down.add(v)

    def start(self, v):
        self.down.discard(v)

    def send(self, txs):
        who = txs[0].signer
        before = self.records()[who]
        lines = [tx.line(before["sequence"] + i, self.height) for i, tx in enumerate(txs)]
        refused = [answer for answer in (self.tool.ask(f"check {line}") for line in lines) if answer["code"]]
        if refused:
            return self.told("CheckTx", refused, before, self.records()[who])
        height, answer = self.height + 1, self.block(*lines)
        stage, results = ("block", answer["results"]) if answer["applied"] else ("block, not applied", [])
        return {**self.told(stage, results, before, self.records()[who]), **self.after(height)}

    @staticmethod
    def told(stage, results, before, after):
        return {"stage": stage, "code": " / ".join(code_text(r["code"], r["codespace"]) for r in results),
                "fee": str(before["balance"] - after["balance"]),
                "sequence": str(after["sequence"] - before["sequence"])}

    def after(self, height):
        at_height, before = self.ended, self.records()
        self.wait(height + 3 - self.height)
        after, is_alive = self.records(), self.ended["applied"]
        ranks = ([None if r["status"] == "NONE" else r["rank"] for r in records] for records in (before, after))
        return {"updates": listed([f"{v}={power or ''}" for v, power in at_height["updates"]], "none"),
                "sets": " ".join(self.sets[at] for at in range(height, height + 4) if at <= self.height + 1),
                "status": status_text([record["status"] for record in after]),
                "rank": rank_text(*ranks) if is_alive else "–",
                "chain": end_text(None if is_alive else self.death())}

    def death(self):
        words = death_of(self.ended["dead"]) or "NEEDED"
        return re.sub(r"\b0[0-9A-F]{39}\b", lambda name: str(int(name[0], 16)), words)

    def least(self, count):
        self.tool.tell(f"set min_validators={count}")
        self.block()
        return self.after(self.height)

    def inactive(self, v):
        self.stop(v)
        while self.records()[v]["status"] != "INACTIVE":
            self.block()
        return self.after(self.height)

    def soft(self, *yes, instate=1):
        self.tool.tell(" ".join(map(str, ["plan", self.time_ms + 3000, instate, *yes])))
        self.wait(3)
        return self.after(self.height)

    def hard(self, *yes):
        return self.soft(*yes, instate=0)
