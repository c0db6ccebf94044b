"""What is done to a network of KIRA, as words; cases and histories are written in them, and every player reads them.

    pause 1                     a transaction of validator 1
    unpause,pause 1             one with two messages
    pause 1 + unpause 1         two, both in one block
    pause 1 fee=250             fee, gas; memo=N characters; timeout=N above the last height; sequence=N above the right
                                one; amount=N and denom=NAME of a send; wrong=signature, chain_id or account_number
    least 3                     a vote sets min_validators
    stop 3; start 3             its node
    wait 4                      blocks
    soft 0 1 2; hard 0 1 2      an upgrade with these YES votes, until the first block at its time
"""
import re

from tests.support.wire import activate, claim, coins_to_self, pause, set_properties, unpause

MESSAGES = {"pause": pause, "unpause": unpause, "activate": activate, "claim": claim, "set": set_properties, "send": coins_to_self}
FEES = {"activate": 1000}
WRONG = {"signature": {"spoil": True}, "chain_id": {"chain_id": "kira-other"}, "account_number": {"account_number": 77}}


class Tx:
    """One transaction, as it is written."""

    def __init__(self, words):
        verbs, signer, *options = words.split()
        self.verbs, self.signer = verbs.split(","), int(signer)
        self.options = dict(option.split("=") for option in options)
        assert set(self.verbs) <= set(MESSAGES), words
        self.fee = int(self.options.get("fee", sum(FEES.get(verb, 100) for verb in self.verbs)))
        self.gas, self.memo = int(self.options.get("gas", 200000)), int(self.options.get("memo", 0))
        self.amounts, self.above = self.options.get("amount", "1").split("/"), int(self.options.get("sequence", 0))
        self.denom = self.options.get("denom", "ukex")

    def amount(self, message):
        """amount=1/5: of the first and the second message; the last one is that of all behind it."""
        return int(self.amounts[min(message, len(self.amounts) - 1)])

    def timeout(self, height):
        return height + int(self.options["timeout"]) if "timeout" in self.options else 0

    def sign(self, account, sequence, height, account_number=None):
        """The bytes, for an account with this sequence on a chain of this height."""
        messages = [coins_to_self(account, self.amount(i), self.denom) if verb == "send" else MESSAGES[verb](account)
                    for i, verb in enumerate(self.verbs)]
        how = {"account_number": account_number, **WRONG.get(self.options.get("wrong"), {})}
        return account.tx(*messages, fee=self.fee, gas=self.gas, memo="m" * self.memo, timeout=self.timeout(height),
                          sequence=sequence + self.above, **how)

    def line(self, sequence, height):
        """For tests/sim/model_tool.c."""
        messages = " ".join(f"{verb}:{self.signer}:{self.amount(i)}" for i, verb in enumerate(self.verbs))
        return (f"{self.signer} sequence={sequence + self.above} fee={self.fee} gas={self.gas} "
                f"timeout={self.timeout(height)} memo={self.memo} forged={int('wrong' in self.options)} "
                f"other_coins={int(self.denom != 'ukex')} {messages}")


class Step:
    def __init__(self, text):
        self.text = text.strip()
        self.word, *rest = re.split(r"[\s,]+", self.text)
        self.txs = [Tx(words) for words in self.text.split("+")] if self.word in MESSAGES else []
        self.numbers = [] if self.txs else [int(number) for number in rest]


def read(text):
    return [Step(step) for step in text.split(";")]


def write(steps):
    return "; ".join(step.text for step in steps)
