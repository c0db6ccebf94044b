"""Builds one KIRA state with records in the formats of v0.1.23 to v0.4.0. No single version had all
of them."""

from typing import Any

ACCOUNT = "kira1dm6y7nf2zey39x43jrs7ymx2lxgtt9ecuq4hxu"
OPERATOR = "kiravaloper1dm6y7nf2zey39x43jrs7ymx2lxgtt9ec0xf57s"
KEY = "T9KsMdT2/iiw5u0PG27fpeBiS4xWymDMV8dDRYodxfE="
ISSUANCE = {"deposit": "", "premint": "0", "postmint": "0", "time": "0"}
DAPP = {
    "name": "d",
    "denom": "x",
    "status": "ACTIVE",
    "vote_quorum": "51",
    "issurance": ISSUANCE,
    "pool_fee": "0.1",
    "pool": {"ratio": "1.0", "deposit": "", "drip": "0"},
    "total_bond": {"denom": "ukex", "amount": "5"},
}
# values that older versions wrote as percentages, and that must become fractions
PERCENTS = {
    "vote_quorum": "33",
    "inactive_rank_decrease_percent": "50",
    "validators_fee_share": "50",
    "inflation_rate": "18",
    "max_jailed_percentage": "25",
    "max_slashing_percentage": "1",
    "dapp_inactive_rank_decrease_percent": "10",
    "veto_threshold": "33.400000000000000000",
}
SHARES = {
    **{name: int(float(value) * 10) for name, value in PERCENTS.items()},
    "pool": 330,
    "collective": 510,
    "dapp": 510,
    "slashed": 50,
    "vote": 50,
}
CONTENTS: list[dict[str, Any]] = [
    {
        "@type": "/kira.gov.WhitelistAccountPermissionProposal",
        "permission": "PERMISSION_CHANGE_TX_FEE",
    },
    # no longer exists
    {
        "@type": "/kira.gov.WhitelistAccountPermissionProposal",
        "permission": "PERMISSION_UPSERT_TOKEN_ALIAS",
    },
    {"@type": "/kira.gov.UpdateSpendingPoolProposal", "vote_quorum": "51"},  # no longer exists
    {"@type": "/kira.spending.UpdateSpendingPoolProposal", "vote_quorum": "51"},
    {
        "@type": "/kira.gov.SetNetworkPropertyProposal",
        "network_property": "JAIL_MAX_TIME",
        "value": {"value": "600"},
    },
    {
        "@type": "/kira.upgrade.ProposalSoftwareUpgrade",
        "name": "u",
        "min_upgrade_time": "5",
        "height": "7",
        "resources": [{"id": "s", "git": "x", "checkout": "y", "checksum": ""}],
    },
    {"@type": "/kira.layer2.ProposalUpsertDapp", "dapp": DAPP},
]


def add_older_records(state: dict[str, Any]) -> dict[str, Any]:
    """Puts records in older formats into a default genesis of today's sekaid, and returns it."""
    app = state["app_state"]
    gov = app["customgov"]
    gov["network_properties"] |= PERCENTS
    gov["network_actors"] = [
        {
            "address": ACCOUNT,
            "roles": ["1"],
            "status": "ACTIVE",
            "votes": [],
            "skin": "0",
            "permissions": {"whitelist": [], "blacklist": []},
        }
    ]
    gov["proposals"] = [
        {
            "proposal_id": str(i),
            "title": "t",
            "content": content,
            "result": "VOTE_RESULT_PASSED",
            **{
                name: "2021-10-27T18:30:27Z"
                for name in ("submit_time", "voting_end_time", "enactment_end_time")
            },
        }
        for i, content in enumerate(CONTENTS, 1)
    ]
    gov["votes"] = [
        {"proposal_id": "1", "voter": ACCOUNT, "option": "VOTE_OPTION_YES", "slash": "5"}
    ]
    app["customslashing"] = {"params": {"downtime_inactive_duration": "777s"}, "signing_infos": []}
    app["customstaking"] = {
        "validators": [
            {
                "val_key": OPERATOR,
                "status": "ACTIVE",
                "rank": "0",
                "streak": "0",
                "commission": "0.1",
                "pub_key": {"@type": "/cosmos.crypto.ed25519.PubKey", "key": KEY},
            }
        ]
    }
    app["spending"]["pools"] = [
        {
            "name": "p",
            "token": "ukex",
            "rate": "385.0",
            "balance": "70",
            "vote_quorum": "33",
            "owners": {"owner_roles": ["2"], "owner_accounts": []},
            "beneficiaries": {"owner_roles": ["2"], "owner_accounts": [ACCOUNT]},
        }
    ]
    app["tokens"] = {
        "aliases": [
            {"symbol": "KEX", "name": "Kira", "icon": "", "decimals": 6, "denoms": ["ukex", "mkex"]}
        ],
        "rates": [
            {
                "denom": denom,
                "fee_rate": "10.0",
                "fee_payments": True,
                "stake_cap": "0.25",
                "stake_min": "1",
                "stake_token": True,
                "invalidated": False,
            }
            for denom in ("ukex", "ubtc")
        ],
        "tokenBlackWhites": app["tokens"]["tokenBlackWhites"],
    }
    app["collectives"]["collectives"] = [{"name": "c", "status": "ACTIVE", "vote_quorum": "51"}]
    app["layer2"]["dapps"] = [DAPP]
    app["multistaking"] = {
        "pools": [
            {
                "id": "1",
                "validator": OPERATOR,
                "enabled": True,
                "slashed": "5",
                "total_staking_tokens": [{"denom": "ukex", "amount": "100"}],
            }
        ]
    }
    return state


def read_fractions(state: dict[str, Any]) -> dict[str, int]:
    """Returns the values that were percentages in older versions, in thousandths."""
    app = state["app_state"]
    said = {name: app["customgov"]["network_properties"][name] for name in PERCENTS}
    said |= {
        "pool": app["spending"]["pools"][0]["vote_quorum"],
        "collective": app["collectives"]["collectives"][0]["vote_quorum"],
        "dapp": app["layer2"]["dapps"][0]["vote_quorum"],
        "slashed": app["multistaking"]["pools"][0]["slashed"],
        "vote": app["customgov"]["votes"][0]["slash"],
    }
    return {name: round(float(value) * 1000) for name, value in said.items()}
