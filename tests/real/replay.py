"""The blocks of a real network, fed to the devnet's application and to the simulator's chain model: both have to say of
each block what the network said, and to keep of each validator what it keeps."""
import base64
import re

from tests.reference.app_history import History, Pipe, difference, expected
from tests.support.bech32 import bech32
from tests.support.protobuf import field, fields
from tests.support.wire import Account, account_of, balance_of, blob, number, plan_of, query, text

PROPOSE, VOTE = "/kira.gov.MsgSubmitProposal", "/kira.gov.MsgVoteProposal"
KINDS = {"/kira.slashing.MsgPause": "pause", "/kira.slashing.MsgUnpause": "unpause",
         "/kira.slashing.MsgActivate": "activate", "/cosmos.bank.v1beta1.MsgSend": "send",
         PROPOSE: "other", VOTE: "other"}
DEATH = re.compile(r"failed to find validator \w+ to remove|applying the validator changes would result in empty set|"
                   r'UPGRADE \\?"\w+\\?" NEEDED')


def death_of(log):
    """Why a chain stopped for good, in its own words; None while it lives."""
    found = DEATH.search(log or "")
    return found and found[0].replace("\\", "")


class Blocks(History):
    """All blocks of a network of which some node still answers; the last one may be stored and not applied."""

    def __init__(self, net, properties="", votes="300 300"):
        self.net, self.properties, self.votes, self.yes = net, properties, votes, set()
        self.accounts = [Account(net, v) for v in range(net.count)]
        self.keys = {account.address: account.public.hex() for account in self.accounts}
        self.addresses = [net.address(v) for v in range(net.count)]
        self.node = next(node for node in range(net.count) if net.answers(node))
        self.death = death_of(net.log(self.node))
        self.applied = int(net.call(self.node, "abci_info")["response"]["last_block_height"])
        self.heights = [self.entry(height) for height in range(1, self.applied + 1 + bool(self.death))]
        members = self.call("validators", 1)["validators"]
        self.consensus = {m["address"]: base64.b64decode(m["pub_key"]["value"]).hex() for m in members}
        self.world = {"chain_id": net.public["chain_id"], "validators": [
            {"moniker": f"node{v}", "account": account.address, "address": self.addresses[v]}
            for v, account in enumerate(self.accounts)]}

    def call(self, method, height):
        return self.net.call(self.node, method, height=str(height))

    def entry(self, height):
        entry = {"height": height, "block": self.call("block", height)}
        if height <= self.applied:
            entry |= {"block_results": self.call("block_results", height),
                      "next_validators": self.call("validators", height + 1)}
        return entry

    def genesis(self):
        first, *validators = super().genesis()
        return [f"{first} {self.properties}", f"votes {self.votes}", *validators]

    def model_genesis(self):
        time_ms = self.trace_times()[0] - 1000
        return [f"genesis {time_ms} {self.properties}", *(f"validator {address}" for address in self.addresses)]

    def model_block(self, index, last_set):
        first, *_ = self.block(index, last_set)
        plan, txs = self.new_plan(index), self.txs(self.heights[index])
        results = self.heights[index].get("block_results", {}).get("txs_results") or [{"code": 0}] * len(txs)
        return [*plan, first, *(f"tx {self.model_tx(raw, result['code'])}" for raw, result in zip(txs, results)), "end"]

    def new_plan(self, index):
        """An upgrade that was planned at the end of the block before."""
        if not self.yes or self.plan(index - 1) == {} or self.plan(index - 2):
            return []
        plan = self.plan(index - 1)
        return [" ".join(map(str, ["plan", plan["upgrade_time"] * 1000, int(plan["instate"]), *sorted(self.yes)]))]

    def plan(self, index):
        return plan_of(self.net, "Next", self.node, self.heights[index]["height"])

    def model_tx(self, raw, code):
        body, auth = (fields(blob(fields(raw), part)) for part in (1, 2))
        signer, fee = fields(blob(auth, 1)), fields(blob(auth, 2))
        key = blob(fields(blob(fields(blob(signer, 1)), 2)), 1).hex()
        who = next(v for v, account in enumerate(self.accounts) if account.public.hex() == key)
        types = [text(fields(message), 1) for message in body[1]]
        kinds = [KINDS[name] for name in types]
        self.yes |= {who} if VOTE in types and code == 0 else set()
        coins = text(fields(blob(fee, 1)), 2)
        return (f"{who} sequence={number(signer, 3)} fee={coins} gas={number(fee, 2)} timeout={number(body, 3)} "
                f"memo={len(text(body, 2))} forged=0 other_coins=0 " + " ".join(f"{kind}:{who}:1" for kind in kinds))

    # --- what the network keeps of the validators ---

    def records(self, height):
        """As tests/sim/chain_text.c writes them; with sequence and balance at the end."""
        purses = [self.purse(account) for account in self.accounts] if height == self.applied else [{}] * self.net.count
        return [{**kept, **purse} for kept, purse in zip(self.kept(height), purses)]

    def kept(self, height):
        rows = fields(query(self.net, "/kira.staking.Query/Validators", node=self.node, height=height))[1]
        status = {text(row, 1): row for row in map(fields, rows)}
        infos = fields(query(self.net, "/kira.slashing.Query/SigningInfos", node=self.node, height=height))[1]
        signing = {text(info, 1): info for info in map(fields, infos)}
        return [self.record(status[account.address], signing[bech32("kiravalcons", bytes.fromhex(address))])
                for account, address in zip(self.accounts, self.addresses)]

    @staticmethod
    def record(row, info):
        return {"status": text(row, 6), "rank": number(row, 7), "streak": number(row, 8),
                "mischance_confidence": number(info, 4), "mischance": number(info, 5),
                "last_present": number(info, 6), "missed": number(info, 7), "produced": number(info, 8)}

    def purse(self, account):
        return {"sequence": account_of(self.net, account.address, self.node)[1],
                "balance": balance_of(self.net, account.address, self.node)}


def seen_by_model(blocks, entry):
    """What the model has to say of an applied block; it has no words, gas or events, takes whatever is governance, and
    does not know the accounts by which the updates are ordered."""
    wanted = expected(entry)
    results = [[0, ""] if result["codespace"] == "customgov" else [result["code"], result["codespace"]]
               for result in wanted["results"]]
    keys = [base64.b64encode(bytes.fromhex(blocks.consensus[address])).decode() for address in blocks.addresses]
    return {**wanted, "results": results,
            "updates": sorted([keys.index(key), power] for key, power in wanted["updates"])}


def model_answer(answer):
    return {**answer, "results": [[result["code"], result["codespace"]] for result in answer["results"]],
            "updates": sorted(answer["updates"])}


def differs(blocks, entry, answer, tool, wanted, who):
    """Of one block, the end included."""
    where = f"block {entry['height']}, {who}"
    if "block_results" in entry:
        found = difference(("applied", "results", "updates", "set"), wanted, answer, where)
    else:
        end = {"applied": False, "death": blocks.death}
        found = difference(end, end, {"applied": answer["applied"], "death": death_of(answer["dead"])}, where)
        if who == "model":  # its records are then those of nobody
            return found
    for v, (theirs, ours) in enumerate(zip(blocks.records(min(entry["height"], blocks.applied)), tool.ask("records"))):
        found = found or difference(theirs, theirs, ours, f"{where}, validator {v}")
    return found


def first_difference(blocks, app_tool, model_tool):
    """In words; None when both agree with the network to the end."""
    sets = [sorted(blocks.addresses)] * 2
    with Pipe(app_tool) as app, Pipe(model_tool) as model:
        app.tell(*blocks.genesis())
        model.tell(*blocks.model_genesis())
        for index, entry in enumerate(blocks.heights):
            said = app.ask(*blocks.block(index, sets[-2]))
            also = model_answer(model.ask(*blocks.model_block(index, sets[-2])))
            alive = "block_results" in entry
            found = (differs(blocks, entry, said, app, alive and expected(entry), "devnet") or
                     differs(blocks, entry, also, model, alive and seen_by_model(blocks, entry), "model"))
            if found:
                return found
            sets.append([m[0] for m in said["set"]])
    return None
