"""Tests `stagger genesis`: one state in every common file format, what an update does and refuses,
and broken files.

The states are made up here; real ones are in real/test_genesis.py. The executable is named by the
environment variable STAGGER.
"""

import base64
import gzip
import hashlib
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

from tests.support.cli_case import FAILED, SECONDS_MAX, STAGGER, WRONG, Case
from tests.support.net import poll

ADDRESS = "kira1tp7fhly84qm6q4hhzmp0nh5frtdugmysv9fm3y"
OPERATOR = "kiravaloper1tp7fhly84qm6q4hhzmp0nh5frtdugmyslr4cfg"
KEY = base64.b64encode(bytes(range(32))).decode()


def make_default_genesis() -> dict[str, Any]:
    """Returns a default genesis, as a node's `init` writes it."""
    return {
        "genesis_time": "2026-01-02T03:04:05Z",
        "chain_id": "example",
        "initial_height": "1",
        "app_hash": "",
        "consensus_params": {"block": {"max_bytes": "22020096", "max_gas": "-1"}},
        "app_state": {
            "auth": {"accounts": [], "params": {"max_memo_characters": "256", "new_limit": "9"}},
            "bank": {"balances": [], "supply": []},
            "customgov": {
                "network_properties": {
                    "vote_quorum": "0.330000000000000000",
                    "unjail_max_time": "600",
                    "minimum_proposal_end_time": "300",
                },
                "next_role_id": "3",
                "roles": [{"id": 1, "sid": "sudo", "description": "Sudo role"}],
                "role_permissions": {"1": {"blacklist": [], "whitelist": [1]}},
                "proposals": [],
                "votes": [],
                "network_actors": [],
                "identity_records": [],
                "last_identity_record_id": "0",
            },
            "customstaking": {"validators": []},
            "distributor": {"previous_proposer": "", "snap_period": "1000"},
            "newcomer": {"value": "1"},
            "upgrade": {"version": "v9", "current_plan": None, "next_plan": None},
        },
    }


def make_old_export() -> dict[str, Any]:
    """Returns an exported state of an old version, with its keys in the order that Go writes."""
    return {
        "genesis_time": "2021-05-02T17:55:17.3Z",
        "chain_id": "old-1",
        "initial_height": "41",
        "app_hash": "",
        "consensus_params": {
            "block": {"max_bytes": "100000", "max_gas": "-1", "time_iota_ms": "1000"}
        },
        "app_state": {
            "upgrade": {
                "current_plan": None,
                "next_plan": {
                    "name": "up",
                    "resources": [
                        {"id": "sekai", "git": "https://x.org/y", "checkout": "v9", "checksum": ""}
                    ],
                    "upgrade_time": "1635028200",
                    "old_chain_id": "old-1",
                    "new_chain_id": "new-1",
                },
            },
            "auth": {
                "params": {"max_memo_characters": "77"},
                "accounts": [
                    {
                        "@type": "/cosmos.auth.v1beta1.BaseAccount",
                        "address": ADDRESS,
                        "sequence": "3",
                        "account_number": "7",
                    }
                ],
            },
            "bank": {
                "supply": [{"denom": "ukex", "amount": "5000000000000000000000000000"}],
                "balances": [
                    {
                        "address": ADDRESS,
                        "coins": [{"denom": "ukex", "amount": "5000000000000000000000000000"}],
                    }
                ],
            },
            "customgov": {
                "permissions": {
                    "1": {"blacklist": [], "whitelist": [1, 2]},
                    "5": {"blacklist": [], "whitelist": [2]},
                },
                "network_actors": [{"address": ADDRESS, "roles": ["1"]}],
                "network_properties": {
                    "vote_quorum": "25",
                    "jail_max_time": "10",
                    "proposal_end_time": "360",
                },
                "proposals": [
                    {
                        "proposal_id": "1",
                        "content": {"@type": "/kira.gov.AssignPermissionProposal"},
                    },
                    {"proposal_id": "2", "content": {"@type": "/kira.gov.CreateRoleProposal"}},
                ],
                "votes": [
                    {"proposal_id": "1", "voter": ADDRESS},
                    {"proposal_id": "2", "voter": ADDRESS},
                ],
            },
            "customstaking": {
                "validators": [
                    {
                        "moniker": "Ünïcode <&> \U0001f600",
                        "website": "",
                        "val_key": OPERATOR,
                        "status": "ACTIVE",
                        "pub_key": {"@type": "/cosmos.crypto.ed25519.PubKey", "key": KEY},
                        "rank": "12",
                    }
                ]
            },
        },
    }


# The durations of a state whose minimum is 360, and those that its genesis has. sekaid would import
# a random part of the first, and none of the second.
DURATIONS = (
    ({"A": "360", "B": "25", "C": "86400"}, {"A": "360", "C": "86400"}),
    ({"A": "359", "B": "25"}, {"A": "359", "B": "25"}),
    ({"A": "360", "C": "86400"}, {"A": "360", "C": "86400"}),
    ({}, {}),
)


def make_export_with_durations(durations: dict[str, str]) -> dict[str, Any]:
    export = make_old_export()
    export["app_state"]["customgov"]["proposal_durations"] = durations
    export["app_state"]["customgov"]["network_properties"]["minimum_proposal_end_time"] = "360"
    return export


def reverse_object_keys(value: Any) -> Any:
    """Returns the same JSON value with the keys of every object in reverse order."""
    if isinstance(value, dict):
        return {name: reverse_object_keys(value[name]) for name in reversed(list(value))}
    return [reverse_object_keys(one) for one in value] if isinstance(value, list) else value


def encode_in_all_formats(state: dict[str, Any]) -> dict[str, bytes]:
    """Returns the state as the contents of a file in each supported format, by name."""
    flat = json.dumps(state)
    raw = flat.encode()
    chunks = [
        json.dumps(
            {
                "jsonrpc": "2.0",
                "id": -1,
                "result": {"chunk": str(i), "total": "2", "data": base64.b64encode(part).decode()},
            }
        )
        for i, part in enumerate((raw[:700], raw[700:]))
    ]
    return {
        "minified": json.dumps(state, separators=(",", ":"), ensure_ascii=False).encode(),
        "pretty": json.dumps(state, indent=4).encode(),
        "crlf": json.dumps(state, indent=1).replace("\n", "\r\n").encode(),
        "turned": json.dumps(reverse_object_keys(state), ensure_ascii=False, indent=1).encode(),
        "gzip": gzip.compress(raw),
        "mark": b"\xef\xbb\xbf" + raw,
        "utf16": flat.encode("utf-16"),
        "log": b'9:14AM INF starting\n{"level":"info","message":"x"}\n'
        + raw
        + b"\n9:15AM INF done\n",
        "reply": json.dumps({"jsonrpc": "2.0", "id": -1, "result": {"genesis": state}}).encode(),
        "chunked": "\n".join(chunks).encode(),
    }


class Digest(Case):
    def test_forms(self) -> None:
        canon = (
            json.dumps(make_old_export(), sort_keys=True, separators=(",", ":"), ensure_ascii=False)
            + "\n"
        )
        wanted = hashlib.sha256(canon.encode()).hexdigest()
        for name, text in encode_in_all_formats(make_old_export()).items():
            with self.subTest(name):
                self.write(name, text)
                done = self.succeeds(f"genesis digest {name} --json").json
                self.assertEqual(done["contents_sha256"], wanted)
                self.assertEqual(done["sha256"], hashlib.sha256(text).hexdigest())

    def test_pipe(self) -> None:
        """Both checksums are computed from what the pipe delivered."""
        text = gzip.compress(json.dumps(make_old_export()).encode())
        self.write("file", text)
        wanted = self.succeeds("genesis digest file --json").json["contents_sha256"]
        for name in ("-", "/dev/stdin"):
            ours, theirs = os.pipe()
            os.write(theirs, text)
            os.close(theirs)
            done = self.succeeds(f"genesis digest {name} --json", stdin=ours).json
            os.close(ours)
            self.assertEqual(
                (done["sha256"], done["contents_sha256"]),
                (hashlib.sha256(text).hexdigest(), wanted),
            )

    def test_large(self) -> None:
        """Records and objects can be larger than the read buffer."""
        state = {
            "chain_id": "x",
            "app_state": {
                "m": {
                    "list": [{"b": "x" * n, "a": n} for n in (3, 70000, 1200000, 5)] * 2,
                    "map": {f"k{n * 7919 % 100003:06}": "v" * 20 for n in range(50000)},
                }
            },
        }
        canon = json.dumps(state, sort_keys=True, separators=(",", ":")) + "\n"
        self.write("large", json.dumps(state))
        self.assertEqual(
            self.succeeds("genesis digest large --json").json["contents_sha256"],
            hashlib.sha256(canon.encode()).hexdigest(),
        )

    def test_broken(self) -> None:
        flat = json.dumps(make_old_export())
        cases = {
            "cut off": flat[:900],
            "ends too early": flat[:-1],
            "more text follows": flat + flat,
            "the file is empty": "",
            "none of its lines begins a genesis": "hello",
            "is in one object twice": flat.replace('"auth"', '"bank"', 1),
            "has a name twice": '{"app_state":{"a":{"b":[{"x":1,"x":2}]}}}',
            "expected a name after": '{"app_state":{"a":1,}}',
            "nested deeper": '{"app_state":{"a":{"b":' + "[" * 9000 + "]" * 9000 + "}}}",
            "more than 8 MB": '{"app_state":{"a":{"b":"' + "x" * 9000000 + '"}}}',
            "more than 4096 bytes": '{"app_state":{"' + "x" * 9000 + '":1}}',
            "value of JSON is expected": '{"app_state":{"a":[01]}}',
            "not in UTF-8": b'{"app_state":{"a":{"b":"caf\xe9"}}}',
            "a quotation mark is missing": '{"app_state":{"a":["b\n"]}}',
            "a node's refusal": '{"jsonrpc":"2.0","id":1,"error":{"code":-32603}}',
        }
        for words, text in cases.items():
            with self.subTest(words):
                self.write("broken", text)
                self.fails(WRONG, "genesis digest broken", "broken", words)


class Diff(Case):
    def test_records_by_identity(self) -> None:
        one, other = make_old_export(), make_old_export()
        for state, number in ((one, 5), (other, 6)):
            state["app_state"]["bank"]["balances"] = [
                {"address": f"a{i}", "coins": [{"amount": str(i)}]} for i in range(number)
            ]
        other["app_state"]["bank"]["balances"].reverse()
        other["app_state"]["bank"]["balances"][2]["coins"] = []
        other["app_state"]["auth"]["params"]["max_memo_characters"] = "78"
        self.write("one", json.dumps(one, indent=2))
        self.write("other", json.dumps(other))
        done = self.run_command("genesis diff one other")
        self.assertEqual(done.status, 2, done)
        self.assertEqual(
            done.out.splitlines(),
            [
                '~ auth.params.max_memo_characters: "77" -> "78"',
                (
                    "~ bank.balances: of 5 and 6 records 1 differ, 0 are only in the first, "
                    "1 only in the second"
                ),
                '~ bank.balances["a3"].coins: [{"amount":"3"}] -> []',
                '+ bank.balances["a5"]: 41 bytes, only in the second',
            ],
        )
        self.write("turned", json.dumps(reverse_object_keys(one)))
        self.assertEqual(self.succeeds("genesis diff one turned").out, "no difference\n")
        with open("/dev/full", "w", encoding="ascii") as full:
            done = subprocess.run(
                [STAGGER, "genesis", "diff", "one", "other"],
                stdout=full,
                stderr=subprocess.PIPE,
                check=False,
            )
        self.assertEqual(
            (done.returncode, done.stderr),
            (WRONG, b"stagger genesis diff: standard output cannot be written to\n"),
        )

    def test_large_objects(self) -> None:
        """Members of large objects are compared like list records, and none larger than 4 MB is
        kept in memory."""
        one, other = make_old_export(), make_old_export()
        for state, amount in ((one, "5"), (other, "6")):
            state["app_state"]["wide"] = {
                "map": {
                    f"k{i}": ["x" * 4000, "}", i, amount if i == 7 else "0"] for i in range(4300)
                },
                "one": {"a": ["y" * 7000000] * 2, "z": [amount] * 1100000},
            }
        self.write("one", json.dumps(one))
        self.write("other", json.dumps(other))
        done = self.run_command("genesis diff one other")
        self.assertEqual(
            [line[:70] for line in done.out.splitlines()],
            [
                "~ wide.map: of 4300 and 4300 records 1 differ, 0 are only in the first",
                '~ wide.map["k7"]: ["xxxxxxxxxxxxxxxxxxxxxxxxxxxx... -> ["xxxxxxxxxxxxx',
                "~ wide.one: of 2 and 2 records 1 differ, 0 are only in the first, 0 on",
                '~ wide.one["z"]: differs, and is too large to show',
            ],
        )

    def test_screenful_and_all(self) -> None:
        one, other = make_old_export(), make_old_export()
        for state, amount in ((one, "5"), (other, "6")):
            state["app_state"]["bank"]["balances"] = [
                {"address": f"a{i}", "coins": amount} for i in range(50)
            ]
        self.write("one", json.dumps(one))
        self.write("other", json.dumps(other))
        self.assertEqual(len(self.run_command("genesis diff one other").out.splitlines()), 9)
        self.assertEqual(
            self.run_command("genesis diff one other --all").out.splitlines()[1:],
            [f'~ bank.balances["a{i}"].coins: "5" -> "6"' for i in range(50)],
        )


class Update(Case):
    def setUp(self) -> None:
        super().setUp()
        self.write("example", json.dumps(make_default_genesis()))

    def update(self, state: dict[str, Any], options: str = "") -> dict[str, Any]:
        """Runs `genesis update` on this state, and returns the new genesis."""
        self.write("export", json.dumps(state))
        self.succeeds("genesis update export --example example --out new " + options)
        with open("new", encoding="utf-8") as file:
            return json.load(file)

    def test_durations_import_the_same_in_any_order(self) -> None:
        example = make_default_genesis()
        example["app_state"]["customgov"]["proposal_durations"] = {}
        self.write("example", json.dumps(example))
        for durations, kept in DURATIONS:
            new = self.update(make_export_with_durations(durations))
            self.assertEqual(new["app_state"]["customgov"]["proposal_durations"], kept)

    def test_same_bytes(self) -> None:
        seen = set()
        for name, text in encode_in_all_formats(make_old_export()).items():
            self.write(name, text)
            done = self.succeeds(f"genesis update {name} --example example --out new --json").json
            with open("new", "rb") as file:
                self.assertEqual(done["sha256"], hashlib.sha256(file.read()).hexdigest())
            seen.add(done["sha256"])
        self.assertEqual(len(seen), 1)

    def test_root_writes_it_for_the_user(self) -> None:
        """A genesis that root writes into a node's config folder must be readable by the node's
        user."""
        if os.geteuid() != 0:
            self.skipTest("not root")
        self.write("export", json.dumps(make_old_export()))
        os.mkdir("config")
        os.chown("config", 1234, 1234)
        self.succeeds("genesis update export --example example --out config/genesis.json")
        self.assertEqual(os.stat("config/genesis.json").st_uid, 1234)

    def test_pattern_and_rules(self) -> None:
        old, new = make_old_export(), self.update(make_old_export())
        self.assertEqual(
            (new["chain_id"], new["initial_height"], new["genesis_time"]),
            ("new-1", "1", old["genesis_time"]),
        )
        slip = make_old_export()
        slip["app_state"]["upgrade"]["next_plan"]["old_chain_id"] = "a-slip-1"
        self.assertEqual(self.update(slip)["chain_id"], "new-1")
        was, now = old["app_state"], new["app_state"]
        self.assertEqual(now["bank"], was["bank"])
        self.assertEqual(now["auth"]["accounts"], was["auth"]["accounts"])
        self.assertEqual(now["auth"]["params"], {"max_memo_characters": "77", "new_limit": "9"})
        self.assertEqual(now["newcomer"], {"value": "1"})
        self.assertEqual(now["upgrade"]["version"], "v9")
        self.assertEqual(
            now["upgrade"]["current_plan"]["resources"],
            [{"id": "sekai", "url": "https://x.org/y", "version": "v9", "checksum": ""}],
        )
        gov = now["customgov"]
        self.assertEqual(
            gov["network_properties"],
            {"vote_quorum": "0.25", "unjail_max_time": "10", "minimum_proposal_end_time": "360"},
        )
        self.assertEqual(
            (gov["role_permissions"], gov["next_role_id"]), (was["customgov"]["permissions"], "6")
        )
        self.assertEqual(
            [one["proposal_id"] for one in gov["proposals"] + gov["votes"]], ["2", "2"]
        )
        self.assertEqual(
            [(one["address"], one["key"], one["value"]) for one in gov["identity_records"]],
            [(ADDRESS, "moniker", was["customstaking"]["validators"][0]["moniker"])],
        )
        self.assertNotIn("moniker", now["customstaking"]["validators"][0])

    def test_shares(self) -> None:
        """Percentages became fractions in v0.3.45, and pools had different fields."""
        state, default = make_old_export(), make_default_genesis()
        default["app_state"]["spending"] = {"pools": []}
        state["app_state"]["customgov"]["network_properties"] = {
            "vote_quorum": "5",
            "veto_threshold": "33.400000000000000000",
            "inflation_rate": "0.180000000000000000",
        }
        default["app_state"]["customgov"]["network_properties"] = {
            "vote_quorum": "",
            "veto_threshold": "",
            "inflation_rate": "",
        }
        state["app_state"]["spending"] = {
            "pools": [
                {
                    "name": "p",
                    "token": "ukex",
                    "rate": "3.5",
                    "balance": "70",
                    "vote_quorum": "100",
                    "beneficiaries": {"owner_roles": ["2"], "owner_accounts": [ADDRESS]},
                }
            ]
        }
        self.write("example", json.dumps(default))
        new = self.update(state)["app_state"]
        self.assertEqual(
            new["customgov"]["network_properties"],
            {
                "vote_quorum": "0.05",
                "veto_threshold": "0.334000000000000000",
                "inflation_rate": "0.180000000000000000",
            },
        )
        self.assertEqual(
            new["spending"]["pools"],
            [
                {
                    "name": "p",
                    "rates": [{"denom": "ukex", "amount": "3.5"}],
                    "balances": [{"denom": "ukex", "amount": "70"}],
                    "vote_quorum": "1.00",
                    "beneficiaries": {
                        "roles": [{"role": "2", "weight": "1"}],
                        "accounts": [{"account": ADDRESS, "weight": "1"}],
                    },
                }
            ],
        )

    def test_old_id(self) -> None:
        new = self.update(make_old_export(), "--chain-id old-1")
        self.assertEqual(new["initial_height"], "42")
        self.assertTrue(
            new["app_state"]["distributor"]["previous_proposer"].startswith("kiravalcons1")
        )
        self.assertEqual(
            self.update(make_old_export(), "--chain-id old-1 --initial-height 103")[
                "initial_height"
            ],
            "103",
        )

    def test_report(self) -> None:
        self.write("export", json.dumps(make_old_export()))
        self.fails(
            WRONG, "genesis update export --example example --out new --report new", "the same file"
        )
        self.fails(
            WRONG,
            "genesis update export --example example --out new --report /dev/full --json",
            "/dev/full",
            "No space",
        )
        # the output may be the input
        self.succeeds("update-genesis export --example example --out export --report report --json")
        with open("report", encoding="utf-8") as file, open("export", "rb") as made:
            self.assertEqual(json.load(file)["sha256"], hashlib.sha256(made.read()).hexdigest())

    def test_what_holds_money(self) -> None:
        state = make_old_export()
        state["app_state"]["claims"] = {"records": [{"address": ADDRESS, "amount": "5"}]}
        self.write("export", json.dumps(state))
        self.fails(
            WRONG,
            "genesis update export --example example --out new",
            "claims",
            "1 addresses",
            "--drop claims",
        )
        self.assertFalse([name for name in os.listdir(".") if name.startswith((".draft", "new"))])
        self.assertNotIn("claims", self.update(state, "--drop claims")["app_state"])

    def test_a_time_as_people_write_it(self) -> None:
        """Times are normalised, because a node rejects one with a space in place of the T."""
        for written in (
            "2021-05-02 17:55:17.3Z",
            "2021-05-02T19:55:17.300+02:00",
            "2021-05-02 17:55:17.3 +0000 UTC",
            "2021-05-02T17:55:17.3+0000",
        ):
            now = self.update({**make_old_export(), "genesis_time": written})
            self.assertEqual(now["genesis_time"], "2021-05-02T17:55:17.3Z", written)

    def test_what_is_no_export(self) -> None:
        """A malformed export is refused: taken as an empty state, it would silently lose
        everything."""
        for name, value, words in (
            ("app_state", [], "app_state"),
            ("app_state", None, "app_state"),
            ("app_state", {}, "app_state"),
            ("initial_height", "-5", "initial_height"),
            ("initial_height", "9" * 20, "initial_height"),
            ("initial_height", {}, "initial_height"),
            ("genesis_time", "yesterday", "genesis_time such as 20"),
            ("genesis_time", "2021-05-02T17:55:17", "genesis_time such as 20"),
        ):
            with self.subTest(name, value=value):
                self.write("export", json.dumps({**make_old_export(), name: value}))
                self.fails(
                    WRONG,
                    "genesis update export --example example --out new",
                    "export: it has no " + words,
                )

    def test_another_chain(self) -> None:
        """KIRA's rules leave DCL's modules alone: no balances, accounts with roles, plans with
        heights."""
        old = {
            "genesis_time": "2022-03-01T12:00:00Z",
            "chain_id": "main-net",
            "initial_height": "1000",
            "app_hash": "",
            "app_state": {
                "dclauth": {
                    "accountList": [
                        {
                            "base_account": {
                                "address": "cosmos1" + "q" * 38,
                                "account_number": "0",
                            },
                            "roles": ["Trustee"],
                        }
                    ],
                    "pendingAccountList": [],
                },
                "validator": {
                    "validatorList": [
                        {"owner": "cosmosvaloper1" + "q" * 38, "power": 10, "jailed": False}
                    ]
                },
                "upgrade": {},
            },
        }
        new = {
            **old,
            "chain_id": "x",
            "initial_height": "1",
            "app_state": {
                "dclauth": {"accountList": [], "pendingAccountList": [], "rejectedAccountList": []},
                "validator": {"validatorList": [], "rejectedDisableNodeList": []},
                "upgrade": {},
            },
        }
        self.write("example", json.dumps(new))
        made = self.update(old)
        self.assertEqual((made["chain_id"], made["initial_height"]), ("main-net", "1001"))
        self.assertEqual(
            made["app_state"],
            {
                "dclauth": {**old["app_state"]["dclauth"], "rejectedAccountList": []},
                "validator": {**old["app_state"]["validator"], "rejectedDisableNodeList": []},
                "upgrade": {},
            },
        )
        del new["app_state"]["dclauth"]["accountList"]
        self.write("example", json.dumps(new))
        self.fails(
            WRONG,
            "genesis update export --example example --out new",
            "dclauth.accountList",
            "1 addresses",
        )

    def test_numbers(self) -> None:
        state = make_old_export()
        state["app_state"]["customgov"]["big"] = 12345678901234567890
        self.write("export", json.dumps(state))
        self.fails(
            WRONG,
            "genesis update export --example example --out new",
            "12345678901234567890",
            "module customgov",
            "would change",
        )
        state["app_state"]["auth"]["big"] = state["app_state"]["customgov"].pop("big")
        self.update(state)  # where no rule looks, nothing is changed

    def test_rule_of_ones_own(self) -> None:
        os.mkdir("rules")
        self.write(
            "rules/newcomer.jq",
            '# Reads: bank\n.value = "\\($modules.bank.balances | length) \\($genesis.chain_id)"',
        )
        self.assertEqual(
            self.update(make_old_export(), "--rules rules")["app_state"]["newcomer"],
            {"value": "1 new-1"},
        )
        self.write("rules/newcomer.jq", ".value = (")
        self.fails(
            WRONG,
            "genesis update export --example example --rules rules",
            "newcomer.jq",
            "syntax error",
        )
        for rule, words in (
            ("[1]", "not an object"),
            (".value = (1, 2)", "more than one value"),
            ("empty", "returns nothing"),
        ):
            self.write("rules/newcomer.jq", rule)
            self.fails(
                WRONG, "genesis update export --example example --rules rules", "newcomer.jq", words
            )
        os.rename("rules/newcomer.jq", "rules/newcomers.jq")
        done = self.succeeds(
            "genesis update export --example example --rules rules --out new --json"
        )
        self.assertIn("newcomers.jq is not used", done.err)

    def test_a_rule_without_memory_leaves_nothing(self) -> None:
        if b"__asan_init" in Path(STAGGER).read_bytes():
            self.skipTest("a sanitizer needs more memory than the program")
        self.update(make_old_export())
        os.mkdir("rules")
        limits = ["prlimit", f"--data={200 << 20}", f"--stack={8 << 20}", "--cpu=60", "--core=0"]
        line = "genesis update export --example example --rules rules --out next --report said"
        for rule in (".value = [range(1e9)]", ".value = (reduce range(5e5) as $i (0; [.]))"):
            self.write("rules/newcomer.jq", rule)
            before = os.listdir()
            done = subprocess.run(
                [*limits, STAGGER, *line.split()], capture_output=True, text=True, check=False
            )
            self.assertEqual(done.returncode, WRONG, done.stderr)
            self.assertRegex(done.stderr, "newcomer.jq.*out of memory")
            self.assertCountEqual(os.listdir(), before)


class Rollback(Case):
    def setUp(self) -> None:
        super().setUp()
        self.plan = make_old_export()["app_state"]["upgrade"]["next_plan"]
        self.write("plan", json.dumps({"plan": self.plan}))
        self.write("export", json.dumps(make_old_export()))

    def back(self, options: str = "") -> dict[str, Any]:
        """Runs `rollback-genesis`, and returns the genesis that it wrote."""
        self.succeeds("rollback-genesis export --plan plan --out old " + options)
        with open("old", encoding="utf-8") as file:
            return json.load(file)

    def test_durations_import_the_same_in_any_order(self) -> None:
        for durations, kept in DURATIONS:
            self.write("export", json.dumps(make_export_with_durations(durations)))
            self.assertEqual(self.back()["app_state"]["customgov"]["proposal_durations"], kept)

    def test_same_state_without_the_plan(self) -> None:
        wanted = make_old_export()
        wanted["app_state"]["upgrade"]["next_plan"] = None
        wanted |= {"initial_height": "42", "rollback_times": [1635028200]}
        self.assertEqual(self.back(), wanted)
        self.assertEqual(self.back("--attempt 2")["initial_height"], "103")
        self.write("plan", json.dumps({**self.plan, "new_chain_id": "old-1"}))
        # under one id the first attempt has used 42
        self.assertEqual(self.back()["initial_height"], "103")

    def test_announce(self) -> None:
        self.write("genesis", json.dumps({**make_old_export(), "rollback_times": [5]}, indent=2))
        wanted = json.dumps(
            {**make_old_export(), "rollback_times": [5, 1635028200]},
            sort_keys=True,
            separators=(",", ":"),
            ensure_ascii=False,
        )
        self.assertEqual(
            self.succeeds("genesis rollback --plan plan --announce genesis").out,
            hashlib.sha256((wanted + "\n").encode()).hexdigest() + "\n",
        )
        announced = self.succeeds("genesis rollback --plan plan --announce genesis").out
        for time in ("1635028200", "2021-10-23T22:30:00Z", "2021-10-24T00:30:00+02:00"):
            self.assertEqual(
                self.succeeds(f"genesis rollback --upgrade-time {time} --announce genesis").out,
                announced,
            )
            self.write("timed", json.dumps({**self.plan, "upgrade_time": time}))
            self.assertEqual(
                self.succeeds("genesis rollback --plan timed --announce genesis").out, announced
            )
        self.write("timed", json.dumps({**self.plan, "upgrade_time": "2021-10-23"}))
        self.fails(
            WRONG, "genesis rollback --plan timed --announce genesis", "its time cannot be read"
        )
        self.fails(WRONG, "genesis rollback export --plan plan --announce genesis", "either")
        self.fails(WRONG, "genesis rollback export --upgrade-time 1635028200", "--plan")

    def test_plan_of_another_chain(self) -> None:
        self.write("plan", json.dumps({**self.plan, "name": "theirs", "old_chain_id": "other-1"}))
        for words in (
            "genesis rollback export --plan plan --out old",
            "genesis update export --plan plan --example export --out new",
        ):
            self.fails(WRONG, words, "other-1", "old-1")

    def test_a_slip_in_the_old_chain_id(self) -> None:
        """A wrong old_chain_id in the plan changes nothing, as the chain has halted for the plan
        anyway."""
        wanted, slip = self.back(), {**self.plan, "old_chain_id": "a-slip-1"}
        self.write("plan", json.dumps(slip))
        state = make_old_export()
        state["app_state"]["upgrade"]["next_plan"] = slip
        self.write("export", json.dumps(state))
        self.assertEqual(self.back(), wanted)
        self.write("plan", json.dumps({**slip, "new_chain_id": "old-1"}))
        self.assertEqual(self.back()["initial_height"], "103")


class Cleaning(Case):
    """Cleanup after `genesis check` is killed, with a node binary that leaves detached processes
    behind."""

    def setUp(self) -> None:
        super().setUp()
        os.mkdir("tmp")
        home = os.getcwd()
        self.write("state", json.dumps(make_old_export()))
        self.write(
            "key.json",
            json.dumps(
                {
                    name: {"value": base64.b64encode(bytes(size)).decode()}
                    for name, size in (("pub_key", 32), ("priv_key", 64))
                }
            ),
        )
        self.write("config.toml", '[rpc]\nladdr = ""\n')
        self.write(
            "program",
            f"""#!/bin/sh
if [ $1 = init ]; then
    mkdir -p $6/config && cd $6/config
    cp {home}/key.json priv_validator_key.json; cp {home}/key.json node_key.json
    cp {home}/config.toml config.toml; cp {home}/config.toml app.toml
    exit 0
fi
setsid sh -c 'echo $$ >{home}/left.new; mv {home}/left.new {home}/left; exec sleep 1000' &
exec sleep 1000
""",
            0o700,
        )

    def killed(self, number: signal.Signals, worker: bool) -> int:
        """Sends a signal to a running check, or to its worker process, and returns the check's exit
        status."""
        with subprocess.Popen(
            [STAGGER, "genesis", "check", "state", "--program", "./program"],
            env={**os.environ, "TMPDIR": os.path.join(os.getcwd(), "tmp")},
        ) as check:
            poll(lambda: os.path.exists("left"), "the program has left another one behind")
            with open(f"/proc/{check.pid}/task/{check.pid}/children", encoding="ascii") as file:
                os.kill(int(file.read()) if worker else check.pid, number)
            return check.wait(SECONDS_MAX)

    def test_a_script_that_names_no_shell(self) -> None:
        self.write("bare", 'echo "Error: as sh runs it"; exit 3\n', 0o700)
        self.fails(FAILED, "genesis check state --program ./bare", "as sh runs it")

    def test_nothing_is_left(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            for worker in (False, True):
                with self.subTest(number.name, worker=worker):
                    self.assertEqual(self.killed(number, worker), -number)
                    with open("left", encoding="ascii") as file:
                        left = file.read().strip()
                    os.remove("left")
                    poll(lambda left=left: not os.path.exists(f"/proc/{left}"), "it has ended")
                    poll(lambda: os.listdir("tmp") == [], "the folder is gone")
