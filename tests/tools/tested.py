"""Writes node/guide/TESTED.md, which says with which chains, versions, signers and drivers stagger
has run.

    python3 -m tests.tools.tested

No row here says "run for real". A row gets that from a pass of one of its tests in
tests/data/results.json, which tests/tools/record.py writes, or from its host in
tests/real/hosts.tsv, which tests/real/host_lifecycle.py writes. Versions come from
tests/real/peers.
"""

import ast
import json
import re
from dataclasses import dataclass
from typing import Any

from tests import SOURCE
from tests.tools.record import RESULTS, describe_origin

PAGE = SOURCE / "node/guide/TESTED.md"
REAL = SOURCE / "tests/real"
RUN, READ, NOT_TRIED, BROKEN = (
    "**run for real**",
    "checked against its source",
    "not tried",
    "**does not work**",
)
ONCE = "tried once, outside the suite"
SDK, COMETBFT = "github.com/cosmos/cosmos-sdk", "github.com/cometbft/cometbft"

Results = dict[str, dict[str, Any]]


@dataclass(frozen=True)
class Row:
    name: str
    otherwise: str  # the verdict without a recorded pass
    tests: tuple[str, ...] = ()  # by their names in ctest
    note: str = ""
    peer: str = ""  # the module in tests/real/peers that says which versions it has
    host: str = ""  # its row in hosts.tsv


SCENARIOS = ("real_scenario_gaiad", "real_scenario_wasmd", "real_scenario_simd")
CHAINS = (
    Row(
        "Cosmos Hub: gaiad 25.1.1",
        NOT_TRIED,
        ("real_scenario_gaiad", "real_scenario_gaiad_tmkms"),
        "With a stored contract.",
        "gaiad",
    ),
    Row("wasmd 0.70.4", NOT_TRIED, ("real_scenario_wasmd",), "With a stored contract.", "wasmd"),
    Row(
        "simd, the SDK's example chain",
        READ,
        ("real_scenario_simd", "real_spare", "real_outage"),
        peer="simd-0.50",
    ),
    Row("simd", READ, ("real_agreed", "real_proposals"), peer="simd-0.47"),
    Row("simd", READ, ("real_height", "real_open_0.46"), peer="simd-0.46"),
    Row("simd", READ, ("real_height",), peer="simd-0.45"),
    Row(
        "KIRA: sekaid 0.4.13",
        READ,
        ("real_reboot", "real_upgrade_fork", "real_upgrade_stale"),
        peer="sekaid",
    ),
    Row(
        "DCL: dcld 1.5.0, 1.5.2 and 1.6.0",
        ONCE,
        ("real_dcl",),
        "A pool upgrade, a turn, a maintenance, a good patch and a crashing one, a replaced plan "
        "and an observer have worked with stagger 0.4.0.",
    ),
    Row(
        "CometBFT 1.0.1, without an application",
        READ,
        ("real_cometbft",),
        "The test checks only that its blocks are read.",
    ),
    Row("CometBFT 0.40.0", READ),
    Row(
        "Celestia",
        READ,
        note="Its signalled upgrade is tested with recorded answers and a simulated node.",
    ),
    Row("Sei", READ, note="It is tested with recorded answers and a simulated node."),
    Row("Osmosis, dYdX, Injective, other chains, and Cosmos SDK 0.55 or later", NOT_TRIED),
    Row(
        "Union, Berachain, Namada",
        BROKEN,
        note=(
            "By their source, the agent cannot follow them. `stagger setup` then refuses, "
            "and gives the reason."
        ),
    ),
)
SIGNERS = (
    Row("the key file of the node", NOT_TRIED, (*SCENARIOS, "real_spare")),
    Row(
        "tmkms 0.15.0, with `softsign`",
        NOT_TRIED,
        ("real_scenario_gaiad_tmkms",),
        "It is also away for 100 seconds during a patch, and is lost later.",
    ),
    Row("tmkms with a YubiHSM or a Ledger", NOT_TRIED),
    Row(
        "Horcrux 3.3.2, with two of three cosigners and two simd 0.50 nodes",
        ONCE,
        note="With stagger 0.4.0, a good patch, one with a wrong app hash, and a voted upgrade "
        "missed no block. A maintenance and a crashing patch were not tried.",
    ),
)
DRIVERS = (
    Row("`process`", NOT_TRIED, (*SCENARIOS, "real_spare")),
    Row("`systemd`", READ, ("real_height_drivers", "host_lifecycle_unit"), host="a unit"),
    Row(
        "`docker`, with Docker Engine and Compose",
        READ,
        ("real_compose", "real_height_drivers", "real_rollback"),
        host="KIRA's Compose stack",
    ),
    Row("`docker`, with podman", READ, ("host_lifecycle_container",), "Its node is simulated."),
    Row("`command`", NOT_TRIED, ("real_height_drivers",)),
    Row("`none`", NOT_TRIED, note="It is tested with simulated nodes."),
)

HEAD = f"""# Tested with

**stagger has never run on a public network.** This page lists the programs with which it has run on private networks, and those with which it has not.

A program was {RUN} if the tests in its row have passed with it. If it was only
{READ}, stagger was written to match its code or documentation.

The tests named `real_scenario` take a validator through the same tasks on each chain: `setup`, `check`, a bad patch, a maintenance, a good patch, a rollback,
a voted upgrade, an announced height, too little stake, and jail. They type the commands that `stagger status` prints, and check the results on the chain.
Their patches and upgrades are the listed release with a small change of ours, so no chain's own migration is tested.
[tests/real](../../tests/real/README.md) describes all tests, and how to add your chain.
"""
FOOT = "\n<!-- Written by `python3 -m tests.tools.tested`. -->\n"


def list_commands() -> dict[str, str]:
    """Returns for each test of tests/real how a command ends that runs the whole test without
    ctest."""
    nodes = ast.walk(ast.parse((REAL / "test_scripts.py").read_text()))
    scripts = ast.literal_eval(next(node for node in nodes if isinstance(node, ast.Dict)))
    files = re.findall(
        r"stagger_pytest\((\S+) real \d+ (\S+\.py)", (REAL / "CMakeLists.txt").read_text()
    )
    return dict(scripts) | {name: f"tests/real/{file}" for name, file in files}


def parse_version(result: dict[str, Any]) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", result["version"])]


def find_passes(results: Results) -> Results:
    """Returns the run in which each test has passed, alone or in `sh tests/run.sh real`. That of
    the latest version counts."""
    passes, commands = Results(), list_commands()
    for command, result in sorted(results.items(), key=lambda item: parse_version(item[1])):
        passes |= dict.fromkeys(result.get("passed", ()), result)
        for name, ending in commands.items():
            has_skipped = "pytest" in command and not any(
                re.fullmatch(r"\d+ passed", figure) for figure in result["figures"]
            )
            if command.endswith(f" {ending}") and result["status"] == 0 and not has_skipped:
                passes[name] = result
    return passes


def has_host_passed(host: str) -> bool:
    rows = [
        line.split("\t")
        for line in (REAL / "hosts.tsv").read_text().splitlines()
        if not line.startswith("#")
    ]
    return any(row[0] == host and row[rows[0].index("a turn")] == "yes" for row in rows)


def read_version(peer: str, module: str) -> str:
    """Returns the version of a module in a peer. A replacement stands first in go.mod, and is what
    counts."""
    found = (
        re.search(rf"{re.escape(module)} v(\S+)", (REAL / "peers" / peer / "go.mod").read_text())
        if peer
        else None
    )
    return found[1] if found else ""


def judge_row(row: Row, passes: Results) -> tuple[str, str]:
    """Returns the verdict, and what it rests on."""
    passed = [f"`{name}`" for name in row.tests if name in passes]
    if passed:
        return RUN, f"{', '.join(passed)}. {row.note}"
    if has_host_passed(row.host):
        return RUN, f'With a simulated node: "{row.host}" in `tests/real/hosts.tsv`. {row.note}'
    if row.tests and row.otherwise != ONCE:
        return (
            row.otherwise,
            f"The test `{row.tests[0]}` exists, but no pass of it is recorded. {row.note}",
        )
    return row.otherwise, row.note


def format_table(title: str, heads: list[str], rows: list[list[str]]) -> str:
    lines = [[*heads, "result", "evidence and notes"], ["---"] * (len(heads) + 2), *rows]
    return f"\n## {title}\n\n" + "".join(
        f"|{'|'.join(cell.strip() for cell in line)}|\n" for line in lines
    )


def format_page(results: Results) -> str:
    passes = find_passes(results)
    text = HEAD + (f"\n{describe_origin(passes.values())}\n" if passes else "")
    text += format_table(
        "Chains",
        ["chain", "Cosmos SDK", "CometBFT"],
        [
            [
                row.name,
                read_version(row.peer, SDK),
                read_version(row.peer, COMETBFT),
                *judge_row(row, passes),
            ]
            for row in CHAINS
        ],
    )
    for title, head, rows in (
        ("Signers", "signer", SIGNERS),
        ("Drivers", "[driver](RUNTIME.md)", DRIVERS),
    ):
        text += format_table(title, [head], [[row.name, *judge_row(row, passes)] for row in rows])
    return text + FOOT


if __name__ == "__main__":
    PAGE.write_text(format_page(json.loads(RESULTS.read_text())))
