"""Tests that `stagger genesis update` gives the same genesis and report whether jq gets whole
modules, or only the members that the built-in rules need.

As an operator's, the same rules get whole modules. So a rule whose line "# Needs:" lacks a member
fails here. The states are made up.
"""

import json
import random
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests import SOURCE
from tests.cli.test_genesis_cli import ADDRESS, OPERATOR, make_default_genesis, make_old_export
from tests.support.cli_case import STAGGER
from tests.support.large_state import list_identity_records, measure_command, write_state

Json = dict[str, Any]
AS_OPERATORS = ("--rules", SOURCE / "node/genesis/rules")
SEEDS = range(12)
# json.dumps() would not keep how a number is written, so these stand in strings until then.
NUMBERS = ("0", "-0", "-0.0", "1.0", "1.50", "1e3", "1E+17", "0.00001", "-12", "2e-7", "0e9")
NUMBERS += ("999999999999999", "9007199254740992", "100000000000000000000")
TEXTS = ("", "1.0", '"', "\\", '\\"]', "a,b],{", "\0\x1f\x7f", "\u2028\uffff", "\U0001f600", "/<&>")
# For each module with a rule: members that the rule converts, and lists that no rule needs.
RECORDS: Json = {
    "collectives": {"collectives": [{"vote_quorum": "51"}], "contributers": [{"name": "c"}]},
    "customgov": {
        "data_registry": {"a": {"size": "1"}},
        "execution_fees": [{"name": "fee", "transaction_type": "claim-validator-seat"}],
        "id_records_verify_requests": [{"id": "1"}],
        "identity_records": [{"id": "1"}, {"id": "2"}],
        "last_identity_record_id": "2",
        "poor_network_messages": {"messages": ["remove-role"]},
        "proposal_durations": {"A": "360", "B": "25"},
    },
    "customslashing": {
        "missed_blocks": [{"index": "1"}],
        "params": {"downtime_inactive_duration": "600s"},
        "signing_infos": [{"start_height": "1"}],
    },
    "distributor": {"previous_proposer": "", "validator_votes": [{"height": "1"}]},
    "layer2": {"bridge": {"accounts": [{"index": "1"}]}, "dapps": [{"vote_quorum": "51"}]},
    "multistaking": {"pools": [{"validator": OPERATOR, "slashed": "5"}], "rewards": [{"n": "1"}]},
    "spending": {"claims": [{"pool": "p"}], "pools": [{"vote_quorum": "51"}]},
    "tokens": {
        "aliases": [{"symbol": "KEX", "denoms": ["ukex"]}],
        "rates": [{"denom": "ukex", "rate": "1.0"}],
        "tokenBlackWhites": {"whitelisted": ["ukex"]},
    },
    "validator": {"lastValidatorPowerList": [{"power": 10}], "validatorList": [{"power": 10}]},
}


def make_export() -> Json:
    export = make_old_export()
    modules = export["app_state"]
    for name, members in json.loads(json.dumps(RECORDS)).items():
        modules[name] = modules.get(name, {}) | members
    modules["customstaking"]["validators"][0]["commission"] = "0.1"
    modules["upgrade"]["current_plan"] = {"name": "before"}
    return export


def make_example() -> Json:
    example = make_default_genesis()
    modules = example["app_state"]
    for name, members in RECORDS.items():
        modules[name] = {key: type(value)() for key, value in members.items()} | modules.get(
            name, {}
        )
    modules["customgov"]["network_properties"]["downtime_inactive_duration"] = "1"
    modules["layer2"]["bridge"] = {"accounts": [], "tokens": []}
    modules["tokens"] = {"tokenInfos": [{"denom": "ukex"}], "tokenBlackWhites": {"whitelisted": []}}
    return example


def draw_value(draw: random.Random, depth: int = 0) -> Any:
    kind = draw.randrange(3 if depth > 2 else 6)
    if kind < 3:
        return draw.choice((TEXTS, [f"NUMBER {text}" for text in NUMBERS], (None, True))[kind])
    values = [draw_value(draw, depth + 1) for _ in range(draw.randrange(4))]
    return {draw.choice(TEXTS): value for value in values} if kind == 3 else values


def draw_states(seed: int) -> tuple[Json, Json]:
    """Returns an export and an example in whose modules some members are missing, unknown, or of a
    different type."""
    draw = random.Random(seed)
    export, example = make_export(), make_example()
    for name in (*RECORDS, "customstaking", "upgrade"):
        ours, theirs = export["app_state"][name], example["app_state"][name]
        for key in draw.sample(("a", "extra", "z" * 120, 'q"\\'), 2):
            ours[key] = draw_value(draw)
            theirs |= draw.choice(({}, {key: None}, {key: []}, {key: {}}, {key: {"b": 1}}))
        for key in list(ours):
            if draw.random() < 0.05:
                del ours[key]
            elif draw.random() < 0.02:
                ours[key] = draw_value(draw)
        if draw.random() < 0.1:
            example["app_state"][name] = draw.choice(({}, None, []))
    records = [draw_value(draw) for _ in range(draw.randrange(4))]
    export["app_state"]["customgov"]["identity_records"] = draw.choice((records, records, None))
    return export, example


def write_json(path: Path, state: Json, indent: int | None = None) -> None:
    path.write_text(re.sub(r'"NUMBER ([^"]*)"', r"\1", json.dumps(state, indent=indent)))


def run_update(folder: Path, *options: object, program: str = STAGGER) -> tuple[int, str, bytes]:
    """Returns the exit status, the report, and the genesis."""
    new = folder / "new"
    new.unlink(missing_ok=True)
    words = [program, "genesis", "update", "export", "--example", "example", "--out", "new"]
    done = subprocess.run(
        [*words, "--json", *map(str, options)], cwd=folder, capture_output=True, check=False
    )
    return done.returncode, done.stdout.decode(), new.read_bytes() if new.exists() else b""


def update_both_ways(folder: Path, export: Json, example: Json, *options: str) -> Json | None:
    """Checks that both ways agree. Returns the new modules, or None if the export is refused."""
    write_json(folder / "export", export, indent=1)
    write_json(folder / "example", example)
    result = run_update(folder, *options)
    assert result == run_update(folder, *options, *AS_OPERATORS)
    assert result[0] in (0, 1)
    return json.loads(result[2])["app_state"] if result[2] else None


def test_each_rule_gets_what_it_needs(tmp_path):
    modules = update_both_ways(tmp_path, make_export(), make_example())
    records = modules["customgov"]["identity_records"]
    assert [record["id"] for record in records] == ["1", "2", "3"]
    assert records[2]["address"] == ADDRESS
    assert modules["customslashing"]["missed_blocks"] == []
    assert modules["layer2"]["bridge"] == {"accounts": [{"index": "1"}], "tokens": []}
    assert modules["validator"]["lastValidatorPowerList"] == []


@pytest.mark.parametrize("seed", SEEDS)
def test_odd_states(tmp_path, seed):
    drops = [word for name in (*RECORDS, "customstaking") for word in ("--drop", name)]
    update_both_ways(tmp_path, *draw_states(seed), *drops)


def test_members_that_are_read_in_pieces(tmp_path):
    """A value of more than 64 KB is streamed element by element, and its names in parts."""
    export, values = make_export(), [*TEXTS, *(f"NUMBER {text}" for text in NUMBERS)]
    export["app_state"]["customgov"] |= {
        "identity_records": values * 500,
        "data_registry": {f"{n}.0{TEXTS[n % len(TEXTS)]}": values for n in range(500)},
    }
    modules = update_both_ways(tmp_path, export, make_example())
    assert len(modules["customgov"]["identity_records"]) == len(values) * 500 + 1


@pytest.mark.parametrize(
    ("place", "number"),
    [
        ("customgov.identity_records", "12345678901234567890"),
        ("customslashing.missed_blocks", "1e400"),
        ("collectives.contributers", "0." + "0" * 70),
        ("collectives.contributers", "01"),
    ],
)
def test_a_wrong_number_is_refused_in_any_member(tmp_path, place, number):
    export = make_export()
    module, member = place.split(".")
    export["app_state"][module][member] = [f"NUMBER {number}"]
    assert update_both_ways(tmp_path, export, make_example()) is None


def test_a_list_with_funds_is_not_dropped_unasked(tmp_path):
    export = make_export()
    export["app_state"]["spending"]["unknown"] = [{"address": ADDRESS, "amount": "5"}]
    assert update_both_ways(tmp_path, export, make_example()) is None
    assert update_both_ways(tmp_path, export, make_example(), "--drop", "spending.unknown")


OWN_RULE = """# Reads: spending
# Needs: nothing
.next_role_id = "\\(.identity_records | length) \\($modules.spending.claims | length)"
"""
# With an empty list of records, the built-in rule for roles would make the next id "6".
OWN_DEFINITIONS = """def percent: .; def share: .; def dapp: .;
def has($key): if $key == "permissions" then .identity_records == [] else false end;
"""


@pytest.mark.parametrize(
    ("name", "text", "next_id"),
    [("customgov.9-own.jq", OWN_RULE, "3 1"), ("definitions.jq", OWN_DEFINITIONS, "3")],
    ids=["rule", "definitions"],
)
def test_an_operators_file_gets_whole_modules(tmp_path, name, text, next_id):
    (tmp_path / "rules").mkdir()
    (tmp_path / "rules" / name).write_text(text)
    write_json(tmp_path / "export", make_export())
    write_json(tmp_path / "example", make_example())
    modules = json.loads(run_update(tmp_path, "--rules", "rules")[2])["app_state"]
    assert modules["customgov"]["next_role_id"] == next_id


def test_identity_records_do_not_stay_in_memory(tmp_path):
    records = list_identity_records(25_000_000)
    export = write_state(tmp_path / "export", make_export(), "customgov.identity_records", records)
    write_json(tmp_path / "example", make_example())
    words = [STAGGER, "genesis", "update", export, "--example", tmp_path / "example"]
    words += ["--out", tmp_path / "new"]
    streamed, loaded = (measure_command([*words, *more]) for more in ((), AS_OPERATORS))
    assert streamed.memory_mb < loaded.memory_mb - 100
