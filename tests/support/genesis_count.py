"""Checks, independently of stagger's code, that a new KIRA genesis keeps the balances, accounts,
validators, roles and identities.

usage: genesis_count.py OLD NEW      says what NEW has lost or changed
exit status: 1 when it has
"""

import json
import sys
from collections import Counter
from typing import Any


def convert_to_list(value: Any) -> list[Any]:
    """Returns the values as a list, because older versions have objects where newer ones have
    lists."""
    return list(value.values()) if isinstance(value, dict) else list(value or [])


def sum_by_denomination(coins: list[dict[str, str]]) -> Counter[str]:
    total: Counter[str] = Counter()
    for coin in coins:
        total[coin["denom"]] += int(coin["amount"])
    return total


def extract_holdings(state: dict[str, Any]) -> dict[str, Any]:
    """Returns, by name, the parts of a state that a genesis update must not change."""
    app = state["app_state"]
    gov, validators = app["customgov"], convert_to_list(app["customstaking"]["validators"])
    records = [
        (one["address"], one["key"], one["value"])
        for one in convert_to_list(gov.get("identity_records"))
    ]
    # before testnet-5 a validator's identity was in its own record; its account address differs
    # only in prefix and checksum
    owners = {
        one["address"].split("1", 1)[1][:32]: one["address"]
        for one in convert_to_list(gov["network_actors"])
    }
    records += [
        (owners[one["val_key"].split("1", 1)[1][:32]], key, one[key])
        for one in validators
        for key in ("moniker", "website", "social", "identity")
        if one.get(key)
    ]
    return {
        "balances": {
            one["address"]: sum_by_denomination(one["coins"])
            for one in convert_to_list(app["bank"]["balances"])
        },
        "money in all": sum_by_denomination(
            [coin for one in convert_to_list(app["bank"]["balances"]) for coin in one["coins"]]
        ),
        "accounts": sorted(
            json.dumps(one, sort_keys=True) for one in convert_to_list(app["auth"]["accounts"])
        ),
        "validators, ranks, streaks": sorted(
            (one["val_key"], one["pub_key"]["key"], one["status"], one["rank"], one["streak"])
            for one in validators
        ),
        "roles": gov.get("role_permissions") or gov.get("permissions"),
        "who has which role": sorted(
            (one["address"], sorted(one["roles"]), one["permissions"]["whitelist"])
            for one in convert_to_list(gov["network_actors"])
        ),
        "identity records": sorted(records),
    }


def list_changed_holdings(old: dict[str, Any], new: dict[str, Any]) -> list[str]:
    """Returns the names of the holdings that differ between two states."""
    was, now = extract_holdings(old), extract_holdings(new)
    return [name for name in was if was[name] != now[name]]


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(str(__doc__))
    states = []
    for path in sys.argv[1:]:
        with open(path, encoding="utf-8") as file:
            states.append(json.load(file))
    for name in list_changed_holdings(*states):
        print(f"not as it was: {name}")
    for name, value in extract_holdings(states[1]).items():
        print(f"{name}: {dict(value) if isinstance(value, Counter) else len(value)}")
    sys.exit(1 if list_changed_holdings(*states) else 0)


if __name__ == "__main__":
    main()
