"""The player that has a live network: a devnet, or real nodes."""
import json
import re
import subprocess

from tests.devnet.lines import after_block, block_txs
from tests.support.net import PATIENCE_S, Refused, poll
from tests.real.players import COMMANDS, Player, code_text, end_text, listed, rank_text, status_text
from tests.real.replay import death_of
from tests.devnet.table_kira import first_at, planned
from tests.support.wire import Account, broadcast, hash_of, min_validators_of, plan_of, record_of, set_property, signing_of, vote

TRIES = 20  # at a moment between two blocks
BLOCKS_TO_WAIT = 5
MIN_VALIDATORS = 13


class Live(Player):
    def __init__(self, net):
        self.net, self.accounts, self.proposals = net, [Account(net, v) for v in range(net.count)], 0
        self.last, self.head = None, 0  # bytes sent, block seen
        self.teller = "chain"  # whose log tells of the chain's end
        self.keys = {json.loads((net.dir / f"node/{v}/priv_validator_key.json").read_text())["pub_key"]["value"]: v
                     for v in range(net.count)}
        net.wait_height(3)

    # --- transactions ---

    def send(self, txs):
        """Again where a block came in between, and parted two or made a height old."""
        account = self.accounts[txs[0].signer]
        is_timed = len(txs) > 1 or any("timeout" in tx.options for tx in txs)
        for _ in range(TRIES):
            if is_timed:
                after_block(self.net)
            before, height = account.state(), self.net.height()
            raws = [tx.sign(account, before[0] + i, height) for i, tx in enumerate(txs)]
            self.last = raws[-1]
            answers = [broadcast(self.net, raw) for raw in raws]
            refused = [answer for answer in answers if answer["code"]]
            if refused and not (is_timed and self.net.height() > height):
                return self.told("CheckTx", refused, account, before)
            found = [] if refused else [self.find(raw, height) for raw in raws]
            if found and None not in found and len({at for at, _ in found}) == 1:
                return self.in_block(found, account, before)
        raise AssertionError(f"{TRIES} times a block came between")

    def find(self, raw, height):
        """(height, result) of the block that holds it; the result is None where the block was not applied."""
        for at in range(height, height + BLOCKS_TO_WAIT):
            poll(lambda at=at: self.net.height() >= at, f"block {at}")
            if raw in block_txs(self.net, at):
                poll(lambda: self.net.found(hash_of(raw)) or self.death(), f"{at} is applied, or the end", again_s=0.1)
                row = self.net.found(hash_of(raw))
                return at, row and row["tx_result"]
        return None

    def told(self, stage, results, account, before):
        after = account.state()
        return {"stage": stage, "code": " / ".join(code_text(r["code"], r["codespace"]) for r in results),
                "fee": str(before[1] - after[1]), "sequence": str(after[0] - before[0]),
                "words": " / ".join(filter(None, (self.plain(r["log"]) for r in results if r["code"])))}

    def in_block(self, found, account, before):
        height, results = found[0][0], [result for _, result in found if result]
        end = self.after(height)
        if not results:
            return {**self.told("block, not applied", [], account, before), **end}
        return {**self.told("block", results, account, before), **end}

    def again(self):
        """The same bytes."""
        try:
            answer = broadcast(self.net, self.last)
        except Refused as refusal:
            return {"stage": "RPC", "code": str(refusal.error["code"]), "words": refusal.error["data"]}
        self.net.wait_tx(answer["hash"])
        return {"stage": "CheckTx", "code": code_text(answer["code"], answer["codespace"])}

    # --- what is seen ---

    def plain(self, log):
        """Without what is another in each run."""
        for v, account in enumerate(self.accounts):
            for name in (account.address, account.valoper, self.net.address(v)):
                log = log.replace(name, str(v))
        log = re.sub(r"(height: |remaining |at upgrade_time=)[\d]+", r"\1N", log)
        return re.sub(r"\s+", " ", log).strip()

    def death(self):
        return death_of(self.net.log(self.teller))

    def records(self):
        return [record_of(self.net, account) for account in self.accounts]

    def after(self, height):
        """What became of block `height`."""
        before, seen = self.records(), max(height, self.net.height())
        poll(lambda: self.net.height() >= seen + 3 or self.death(), "three blocks, or the end", again_s=0.1)
        death, self.head = self.death(), self.net.height()
        sets = [self.net.members(at) for at in range(height, min(height + 3, self.head + 1) + 1)]
        after = self.records()
        return {"updates": self.updates(height), "sets": " ".join(self.digits(members) for members in sets),
                "status": status_text([record["status"] for record in after]),
                "rank": "–" if death else rank_text(*([r["rank"] for r in records] for records in (before, after))),
                "chain": end_text(death and self.plain(death))}

    def digits(self, members):
        return "".join(str(v) for v in range(self.net.count) if self.net.address(v) in members)

    def updates(self, height):
        try:
            updates = self.net.results(height)["validator_updates"] or []
        except Refused:
            return "–"
        return listed([f"{self.keys[u['pub_key']['Sum']['value']['ed25519']]}={u.get('power', '')}" for u in updates],
                      "none")

    # --- nodes and time ---

    def stop(self, node):
        self.net.node("stop", node)

    def start(self, node):
        self.net.node("start", node)
        poll(lambda: self.net.answers(node), f"node {node} answers")

    def wait(self, blocks):
        self.net.next_blocks(blocks)

    def least(self, count):
        self.proposals += 1
        seated = [account for account, record in zip(self.accounts, self.records()) if record["status"] != "NONE"]
        self.accounts[0].run(set_property(self.accounts[0], MIN_VALIDATORS, count))
        for account in seated:
            account.run(vote(account, self.proposals))
        poll(lambda: min_validators_of(self.net) == count, f"min_validators is {count}")
        return self.after(self.net.height())

    def inactive(self, v):
        """Its node is stopped until the chain takes it out; it may have been slow to sign its first block."""
        poll(lambda: signing_of(self.net, v)["last_present"] > 0, f"{v} signs")
        self.stop(v)
        poll(lambda: record_of(self.net, self.accounts[v])["status"] == "INACTIVE", f"{v} is INACTIVE", 150)
        signing = signing_of(self.net, v)
        height = next(h for h in range(signing["last_present"], self.net.height() + 1)
                      if self.net.results(h)["validator_updates"])
        return {**self.after(height), "words": f"after {height - signing['last_present']} blocks; mischance_confidence "
                f"{signing['mischance_confidence']}, mischance {signing['mischance']}"}

    def soft(self, *yes, instate=True):
        self.proposals += 1
        voters = [self.accounts[v] for v in yes]
        height = first_at(self.net, planned(self.net, self.accounts, self.proposals, instate, voters))
        end = self.after(height)
        plans = [(name, plan_of(self.net, name)) for name in ("Current", "Next")]
        return {**end, "words": listed([f"{name} plan {plan['name']}, processed {plan['processed']}"
                                        for name, plan in plans if plan], "no plan")}

    def hard(self, *yes):
        return self.soft(*yes, instate=False)

    def restart(self):
        """Of everything, of a dead chain: how each end is told."""
        self.net.restart(wait=False)
        return {"chain": end_text(self.plain(self.death())), "words": f"exit status {self.exit_status()}"}

    def export(self):
        self.net.stop()
        exported = json.loads(self.net.run_program("export"))
        (self.net.dir / "exported.json").write_text(json.dumps(exported))
        return {"words": f"initial_height is {int(exported['initial_height']) - self.head:+} to the last block; "
                f"upgrade.version {exported['app_state']['upgrade']['version']}"}

    def found(self):
        """The new chain, with the version put right."""
        self.net.stop()
        genesis = self.renewed()
        genesis["app_state"]["upgrade"]["version"] = "v0.4.13"
        for node in range(self.net.count):
            (self.net.home_of(node) / "config" / "genesis.json").write_text(json.dumps(genesis))
            self.net.run_program("tendermint", "unsafe-reset-all", home=node)
            (self.net.home_of(node) / "log").write_text("")
        old = json.loads((self.net.dir / "genesis.json").read_text())
        self.teller = 0  # the devnet's chain process goes on telling of the old one
        self.net.restart()
        self.net.public["chain_id"] = genesis["chain_id"]
        first = int(self.net.call(0, "status")["sync_info"]["earliest_block_height"])
        accounts = genesis["app_state"]["auth"]["accounts"]
        sequences = {a["address"]: int(a["sequence"]) for a in accounts if "address" in a}
        kept = {"genesis_time": genesis["genesis_time"] == old["genesis_time"],
                "sequences": all(account.state()[0] == sequences[account.address] > 0 for account in self.accounts)}
        return {**self.after(first),
                "words": f"first block {first}; as before: {listed([name for name in kept if kept[name]], 'nothing')}"}


class OnDevnet(Live):
    lacks = {"genesis": "has no new-genesis-from-exported, which goes by v0.3.45"}

    def exit_status(self):
        return self.net.supervisor.wait(PATIENCE_S)

    def renewed(self):
        exported = json.loads((self.net.dir / "exported.json").read_text())
        upgrade = exported["app_state"]["upgrade"]
        plan = upgrade["next_plan"]
        return {**exported, "chain_id": plan["new_chain_id"], "initial_height": "1",
                "app_state": {**exported["app_state"], "upgrade": {**upgrade, "current_plan": plan, "next_plan": None}}}


class OnChain(Live):
    """With sekaid's command line."""

    def exit_status(self):
        return " and ".join(sorted({str(child.wait(PATIENCE_S)) for child in self.net.children.values()}))

    def genesis(self):
        """new-genesis-from-exported, as it is."""
        new = self.net.dir / "new.json"
        self.net.run_program("new-genesis-from-exported", str(self.net.dir / "exported.json"), str(new))
        done = subprocess.run([self.net.program, "validate-genesis", str(new), "--home", str(self.net.home_of(0))],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        genesis, said = json.loads(new.read_text()), done.stdout.splitlines()[0].replace(str(new), "new.json")
        return {"words": f"chain {genesis['chain_id']}, upgrade.version {genesis['app_state']['upgrade']['version']}; "
                f"validate-genesis: {said}"}

    def renewed(self):
        return json.loads((self.net.dir / "new.json").read_text())
