"""Proves on real sekaid what a fork loses. One validator uses the modules that hold money, rights
or votes, and its agent forks the chain. All stores are compared between the halt and the new chain.
Each difference is either named by `stagger chain plan` before the vote, or is listed as harmless.

    STAGGER=build/dev/stagger python3 -m tests.real.fork_losses

Not used here: the bridge and the relay, which need an Ethereum chain, and jail, which needs a
double signature. What their modules lose is read from sekai's source.
"""

from __future__ import annotations

import base64
import json
import os
import re
import shlex
import time
from typing import NamedTuple

from tests.fleet.fork import has_halted
from tests.fleet.place import Place, own_world
from tests.real.fork_return import NEW_CHAIN, NEXT, OLD_CHAIN, PATIENCE_S, report
from tests.real.network import RealNet
from tests.real.outlook import CUSTODY, DAPP, AskingFleet, AskingHost
from tests.real.peers import peer
from tests.support.net import fetch, need_stagger
from tests.support.protobuf import fields
from tests.support.wire import blob

VOTE_S, AHEAD_S = 40, 75
# All that sekaid 0.4.13 mounts, in app/app.go.
STORES = (
    "acc bank params upgrade recovery customslashing customstaking customgov spending distributor "
    "basket multistaking ubi tokens feeprocessing customevidence custody bridge collectives layer2 "
    "consensus ethereum"
)
ABOUT = "--title title --description description"
QUORUM = "--vote-quorum 30 --vote-period 600 --vote-enactment 300"
TRANSACTIONS = (
    "multistaking upsert-staking-pool {validator} --commission 0.1",
    (
        f"basket proposal-create-basket {ABOUT} --basket-suffix usd --basket-description basket "
        "--swap-fee 0.01 --slippage-fee-min 0.01 --tokens-cap 1.0 --limits-period 86400 "
        "--mints-min 10 --mints-max 9000000 --burns-min 10 --burns-max 9000000 --swaps-min 10 "
        "--swaps-max 9000000 --basket-tokens ukex#1#true#true#true"
    ),
    "customgov proposal vote 1 1",
    f"customgov proposal set-network-property MIN_TX_FEE 101 {ABOUT}",
    "customgov proposal vote 2 1",
    "bank send v00 {owner} 40000000000ukex",
    "customgov councilor claim-seat --moniker node0",
    "customgov role create auditors auditors",
    "customgov role whitelist-permission auditors 9",
    "customgov role blacklist-permission auditors 10",
    "customgov role assign 3 --addr {owner}",
    "customgov permission whitelist --permission 11 --addr {owner}",
    "customgov permission blacklist --permission 12 --addr {owner}",
    """customgov register-identity-records --infos-json '{{"site":"example.org"}}'""",
    (
        "customgov request-identity-record-verify --record-ids 1 --verifier {owner} "
        "--verifier-tip 200ukex"
    ),
    (
        f"customgov poll create {ABOUT} --poll-roles sudo --poll-options one,two --poll-count 2 "
        "--poll-type string --poll-choices 1 --poll-duration 24h"
    ),
    "multistaking delegate {validator} 9000000000000ukex",
    "multistaking undelegate {validator} 1000000ukex",
    "multistaking set-compound-info true ukex",
    "recovery issue-recovery-tokens",
    "recovery register-rrtoken-holder",
    f"recovery register-recovery-secret {'ab' * 32} 00 00 --from owner",
    (
        f"spending create-spending-pool --name grants --rates 0.1ukex {QUORUM} --owner-roles 1 "
        "--beneficiary-roles 1 --beneficiary-role-weights 1"
    ),
    "spending deposit-spending-pool --name grants --amount 1000000ukex",
    "spending register-spending-pool-beneficiary --name grants",
    (
        "collectives create-collective --collective-name fund --collective-description fund "
        "--bonds 5000000000000v1/ukex --deposit-any --owner-roles 1 "
        f"--weighted-spending-pools grants#1 --claim-period 43200 {QUORUM}"
    ),
    f"{DAPP.replace('{', '{{').replace('}', '}}')} --from owner",
    f"{CUSTODY} --from owner",
)


class Part(NamedTuple):
    """The keys of a store that begin with a prefix."""

    store: str
    prefix: bytes


# By the name under which stagger lists the loss.
NAMED = {
    "layer2": [Part("layer2", b"")],
    "collectives": [Part("collectives", b"")],
    "custody": [Part("custody", b"")],
    "multistaking": [Part("multistaking", bytes([prefix])) for prefix in (3, 4, 5)],
    "compound": [Part("multistaking", b"\x07")],
    "customgov": [Part("customgov", bytes([prefix])) for prefix in (5, 6, 7, 8)],
    "council": [Part("customgov", b"\x20")],
    "roles": [Part("customgov", b"\x10")],
    "proposals": [Part("customgov", b"\x03"), Part("customgov", b"\x04")],
    "recovery": [Part("recovery", b"\x07")],
}
HARMLESS = {
    Part("upgrade", b""): "the plan has become the current one",
    Part("customslashing", b"\x01"): "each block counts the validator's signature",
    Part("customstaking", b"\x00"): "each block raises the validator's streak and rank",
    Part("basket", b"basket_mint_by_time"): "these times lose their fraction of a second",
    Part("basket", b"basket_burn_by_time"): "these times lose their fraction of a second",
    Part("basket", b"basket_by_denomb1/staking/"): "the basket of that name was replaced before",
    Part("customgov", b"\x31"): "the index gains a permission that the account has had before",
    Part("feeprocessing", b"fee_payment_history"): "this history is an empty list",
}

Records = dict[tuple[str, bytes], bytes]


class UsedNet(RealNet):
    def make_genesis(self, accounts: list[str]) -> None:
        """Without inflation, a block without transactions moves no coins. One kind of proposal is
        voted on for a day, and so is open at the halt."""
        super().make_genesis(accounts)
        path = self.home_of(0) / "config/genesis.json"
        genesis = json.loads(path.read_text())
        governance = genesis["app_state"]["customgov"]
        governance["network_properties"]["inflation_rate"] = "0.000000000000000000"
        governance["proposal_durations"] = {"SetNetworkProperty": "86400"}
        path.write_text(json.dumps(genesis))


class UsedFleet(AskingFleet):
    net_class = UsedNet


def send(fleet: AskingFleet, line: str) -> None:
    """Sends a transaction with sekaid's own command, and waits until it has succeeded."""
    said = fleet.net.run_program(
        *("tx", *shlex.split(line), *([] if "--from" in line else ["--from", "v00"])),
        *("--keyring-backend", "test", "--node", fleet.url(0), "--chain-id", OLD_CHAIN),
        *("--fees", "1000ukex", "--yes", "--output", "json"),
    )
    sent = json.loads(said.splitlines()[-1])
    assert sent["code"] == 0, f"{line}: {sent['raw_log']}"
    result = fleet.net.wait_tx(sent["txhash"])["tx_result"]
    assert result["code"] == 0, f"{line}: {result['log']}"


def use_modules(fleet: AskingFleet) -> None:
    net, keys = fleet.net, ("--keyring-backend", "test")
    net.run_program("keys", "add", "owner", *keys)
    names = {
        "owner": net.run_program("keys", "show", "owner", "-a", *keys).strip(),
        "validator": net.run_program("keys", "show", "v00", "-a", "--bech", "val", *keys).strip(),
    }
    for line in TRANSACTIONS:
        send(fleet, line.format(**names))
    (number,) = fleet.hosts[0].wait_until(
        lambda: [
            int.from_bytes(value, "big")
            for (_, key), value in read_store(fleet, "basket", b"b").items()
            if key.endswith(b"/usd")
        ],
        "has the basket",
    )
    send(fleet, f"basket mint-basket-tokens {number} 1000000ukex")
    send(fleet, f"basket burn-basket-tokens {number} 1000b{number}/usd")


def read_store(fleet: AskingFleet, store: str, first_bytes: bytes) -> Records:
    """Returns the records whose keys begin with one of these bytes. A node refuses an empty
    prefix."""
    calls = [
        {
            "jsonrpc": "2.0",
            "id": byte,
            "method": "abci_query",
            "params": {"path": f"/store/{store}/subspace", "data": f"{byte:02x}"},
        }
        for byte in first_bytes
    ]
    answers = json.loads(fetch(fleet.url(0), json.dumps(calls).encode(), timeout=60)[1])
    records = {}
    for answer in answers if len(calls) > 1 else [answers]:
        response = answer["result"]["response"]
        assert response["code"] == 0, response
        for pair in map(fields, fields(base64.b64decode(response["value"] or "")).get(1, [])):
            records[store, blob(pair, 1)] = blob(pair, 2)
    return records


def read_all_stores(fleet: AskingFleet) -> Records:
    records: Records = {}
    for store in STORES.split():
        records |= read_store(fleet, store, bytes(range(256)))
    return records


def compare_stores(before: Records, after: Records, named: set[str]) -> None:
    differences = {key for key in before.keys() | after.keys() if before.get(key) != after.get(key)}

    def select(part: Part) -> set[tuple[str, bytes]]:
        return {
            key for key in differences if key[0] == part.store and key[1].startswith(part.prefix)
        }

    report(f"{len(differences)} of {len(before)} records differ; stagger has named {sorted(named)}")
    unexplained = set(differences)
    for name in sorted(named):
        lost = set().union(*map(select, NAMED[name]))
        assert lost, f"{name} was named, and nothing of it is lost"
        report(f"named: {name}, {len(lost)} records")
        unexplained -= lost
    for part, reason in HARMLESS.items():
        report(f"harmless: {len(select(part))} records of {part.store}, as {reason}")
        unexplained -= select(part)
    assert not unexplained, "\n".join(
        f"{key}: {before.get(key)!r} has become {after.get(key)!r}" for key in sorted(unexplained)
    )
    assert named == NAMED.keys(), "the story has not used all of these"
    assert all(before[key] == b"[]" for key in select(Part("feeprocessing", b"")))
    assert not select(Part("customgov", b"\x31")) & before.keys(), "an index has lost an entry"


def play_fork(fleet: AskingFleet) -> None:
    (host,) = fleet.hosts
    use_modules(fleet)
    host.type(
        f"tx submit-upgrade --name {NEXT} --new-chain-id {NEW_CHAIN} --accept-loss "
        f"--upgrade-time {int(time.time()) + AHEAD_S} --wait"
    )
    said = host.type("chain plan")
    host.type("tx vote --proposal 3 --option yes --wait")
    report(said)
    named = set(re.findall(r"\((\w+)\)", said[said.index("would lose") :].partition("sekaid")[0]))
    host.wait_for_concern("the chain has halted")
    host.wait_until(lambda: has_halted(fleet.url(0)), "has halted")
    before = read_all_stores(fleet)
    host.type("upgrade go")
    host.wait_until(lambda: host.seen() >= (NEW_CHAIN, 2), "has blocks of the new chain")
    compare_stores(before, read_all_stores(fleet), named)


def main() -> None:
    need_stagger()
    peer("sekaid")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN, "--min-validators", "1"]
    with (
        Place(1, cables=False) as place,
        UsedFleet(place, "1s", [NEXT], PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(AskingHost.wait_until_over)
        play_fork(fleet)
        report("passed")


if __name__ == "__main__":
    main()
