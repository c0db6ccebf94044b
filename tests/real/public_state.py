"""A local sekaid network that starts from the exported state of a public one. Our validators
replace as many active ones, and take over their records, ranks and balances. All others become
INACTIVE: twelve of testnet-9 were PAUSED and six JAILED, and any of them without a YES vote would
stop the chain permanently at the time of an upgrade.
"""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path
from typing import Any

from tests.real.network import UKEX, RealNet
from tests.support.bech32 import bech32, bech32_bytes
from tests.support.net import SHARED, STAGGER

STATE = SHARED / "data" / "testnet-9-genesis.json"
MAY_PROPOSE, MAY_VOTE = 28, 29
QUORUM = "0.005"  # hundreds of accounts may vote, and seven do


def substitute_validators(
    genesis: dict[str, Any], accounts: list[str], keys: list[str]
) -> dict[str, Any]:
    """Returns the genesis with our accounts and consensus keys as its only active validators,
    funded and allowed to vote."""
    records = genesis["app_state"]["customstaking"]["validators"]
    taken = [record for record in records if record["status"] == "ACTIVE"][: len(accounts)]
    text = json.dumps(genesis)
    for record, account, key in zip(taken, accounts, keys, strict=True):
        before, after = bech32_bytes(record["val_key"]), bech32_bytes(account)
        for prefix in ("kira", "kiravaloper"):
            text = text.replace(bech32(prefix, before), bech32(prefix, after))
        text = text.replace(record["pub_key"]["key"], key)
    new: dict[str, Any] = json.loads(text)
    state = new["app_state"]
    for record in state["customstaking"]["validators"]:
        if record["pub_key"]["key"] not in keys:
            record["status"] = "INACTIVE"
    for account in state["auth"]["accounts"]:
        if account.get("address") in accounts:
            account["pub_key"] = None
    for actor in state["customgov"]["network_actors"]:
        if actor["address"] in accounts:
            actor["permissions"]["whitelist"] = [MAY_PROPOSE, MAY_VOTE]
    for balance in state["bank"]["balances"]:
        if balance["address"] in accounts:
            coin = next(coin for coin in balance["coins"] if coin["denom"] == "ukex")
            coin["amount"] = str(int(coin["amount"]) + UKEX)
    state["bank"]["supply"] = []
    return new


class PublicNet(RealNet):  # type: ignore[misc]
    def make_genesis(self, accounts: list[str]) -> None:
        path = self.home / "public.json"
        subprocess.run(
            [
                STAGGER,
                "genesis",
                "update",
                STATE,
                "--program",
                self.program,
                "--chain-id",
                self.settings.chain_id,
                "--out",
                path,
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        keys = [self.consensus_key(number)["pub_key"]["value"] for number in range(self.count)]
        genesis = substitute_validators(json.loads(path.read_text()), accounts, keys)
        genesis["app_state"]["customgov"]["network_properties"] |= {
            "vote_quorum": QUORUM,
            "minimum_proposal_end_time": str(self.settings.proposal_time),
            "proposal_enactment_time": str(self.settings.enactment_time),
        }
        path.write_text(json.dumps(genesis))
        for number in range(self.count):
            place = self.home_of(number) / "config" / "genesis.json"
            place.unlink()
            os.link(path, place)
        os.link(path, Path(self.dir, "genesis.json"))
