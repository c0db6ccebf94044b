"""The pages "Tested with" and PROOF.md claim only the runs that are recorded."""

import json

import pytest

from tests.tools import proof, tested
from tests.tools.record import PASSED_TEST, RESULTS, add_result
from tests.tools.resume import FAILED, PASSED, SKIPPED, Result, Suite

GAIAD = "python3 -m tests.real.scenario gaiad"
SPARE = "python3 -m pytest tests/real/test_spare.py"


def make_result(
    status: int = 0, figures: tuple[str, ...] = (), **more: list[str]
) -> dict[str, object]:
    return {"version": "1.2.3", "processor": "a CPU", "status": status, "figures": figures, **more}


def test_the_page_matches_the_results() -> None:
    assert tested.PAGE.read_text() == tested.format_page(json.loads(RESULTS.read_text())), (
        "run python3 -m tests.tools.tested"
    )


def test_each_row_names_tests_that_exist() -> None:
    rows = [*tested.CHAINS, *tested.SIGNERS, *tested.DRIVERS]
    assert {name for row in rows for name in row.tests} <= set(tested.list_commands())
    assert all(row.otherwise != tested.RUN for row in rows)


@pytest.mark.parametrize(
    ("command", "result", "passed"),
    [
        (GAIAD, make_result(), ["real_scenario_gaiad"]),
        (GAIAD, make_result(1), []),
        (GAIAD, make_result(77), []),
        (f"{GAIAD} --steps check", make_result(), []),
        (f"{GAIAD}-tmkms", make_result(), ["real_scenario_gaiad_tmkms"]),
        (SPARE, make_result(figures=("6 passed",)), ["real_spare"]),
        (SPARE, make_result(figures=("1 passed, 5 deselected",)), []),
        (SPARE, make_result(), []),
        ("sh tests/run.sh real", make_result(1, passed=["real_dcl"]), ["real_dcl"]),
    ],
)
def test_only_a_whole_pass_counts(
    command: str, result: dict[str, object], passed: list[str]
) -> None:
    assert list(tested.find_passes({command: result})) == passed


def test_a_pass_reaches_the_chain_its_signer_and_its_driver() -> None:
    def list_run(results: tested.Results) -> set[str]:
        return {
            line.split("|")[1]
            for line in tested.format_page(results).splitlines()
            if f"|{tested.RUN}|" in line
        }

    assert list_run({GAIAD: make_result()}) - list_run({}) == {
        "Cosmos Hub: gaiad 25.1.1",
        "the key file of the node",
        "`process`",
    }


def test_passes_are_read_from_the_table_of_a_suite() -> None:
    table = Suite([], RESULTS, "").format_table(
        [Result("", f"real_{outcome}", outcome, 5, "") for outcome in (PASSED, FAILED, SKIPPED)]
    )
    assert PASSED_TEST.findall(table) == ["real_passed"]


def test_the_proof_has_the_recorded_runs() -> None:
    assert proof.format_results() in proof.PAGE.read_text(), "run python3 -m tests.tools.proof"


def test_a_repetition_hides_no_earlier_run_of_its_commit() -> None:
    results: tested.Results = {}
    for commit, status, minutes in (
        ("older", 0, 1),
        ("newer", 8, 2),
        ("newer", 0, 3),
        ("newer", 0, 4),
    ):
        add_result(results, GAIAD, {"commit": commit, "status": status, "minutes": minutes})
    assert [run["status"] for run in results[GAIAD]["earlier"]] == [8, 0]
    assert not proof.has_always_passed(results[GAIAD])
