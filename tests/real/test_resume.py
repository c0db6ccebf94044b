"""tests/tools/resume.py, with the real ctest on a suite of small commands."""

import os
import subprocess
from concurrent.futures import Future

import pytest

from tests.tools import tested
from tests.tools.resume import (
    Result,
    Suite,
    digest_sources,
    find_reason,
    list_obstacles,
    wait_for_room,
)

TESTS = """
add_test(alone sh -c "echo alone >> ran")
add_test(good sh -c "echo good >> ran")
add_test(bad sh -c "echo bad >> ran; echo 'E   the node is down'; test -e mended")
add_test(absent sh -c "echo 'skipped: there is no dockerd'; exit 77")
add_test(peers sh -c "echo peers >> ran")
set_tests_properties(peers PROPERTIES FIXTURES_SETUP peers)
set_tests_properties(alone PROPERTIES FIXTURES_REQUIRED peers RUN_SERIAL ON)
set_tests_properties(absent PROPERTIES SKIP_RETURN_CODE 77)
"""


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "CTestTestfile.cmake").write_text(TESTS)
    return tmp_path


def run_suite(folder, sources="first", capacity=1):
    """Returns the table, and the tests that have run."""
    (folder / "ran").write_text("")
    suite = Suite(["ctest", "--test-dir", str(folder)], folder / "results.jsonl", sources, capacity)
    return suite.format_table(suite.run()), (folder / "ran").read_text().split()


def test_the_table_has_each_outcome_with_its_reason(folder):
    table, ran = run_suite(folder)
    rows = {line.split()[0]: line for line in table.splitlines()}
    assert ran == ["peers", "good", "bad", "alone"]
    assert (
        "failed" in rows["bad"]
        and rows["bad"].endswith("the node is down")
        and rows["see"].endswith("bad.log")
    )
    assert "skipped" in rows["absent"] and rows["absent"].endswith("there is no dockerd")
    assert table.endswith("3 passed, 1 failed, 1 skipped")


def test_the_reason_of_a_skip_is_the_tests_own_if_it_gives_one():
    summary = "s\nSKIPPED [1] unittest.py:367: tests.real.dcl cannot run here\n"
    assert (
        find_reason("skipped", f"test_scripts.py skipped: there is no dcld\n{summary}")
        == "there is no dcld"
    )
    assert find_reason("skipped", summary) == "tests.real.dcl cannot run here"


def test_a_second_run_repeats_only_what_has_not_passed(folder):
    run_suite(folder)
    (folder / "mended").touch()
    table, ran = run_suite(folder)
    assert ran == ["bad"] and table.endswith("4 passed, 0 failed, 1 skipped")
    assert table.count("after a failure") == 1 and "after a failure: the node is down" in table
    assert "\npassed only when repeated: bad\n" in table


def test_a_result_that_a_kill_has_cut_short_is_forgotten(folder):
    run_suite(folder)
    (folder / "results.jsonl").write_text((folder / "results.jsonl").read_text()[:-20])
    assert run_suite(folder)[1] == ["bad", "alone"]


def test_other_sources_begin_again(folder):
    run_suite(folder)
    assert run_suite(folder, "second")[1] == ["peers", "good", "bad", "alone"]


def test_a_page_does_not_change_the_sources(folder):
    subprocess.run(["git", "init", "-q", folder], check=True)
    before = digest_sources(folder)
    (folder / "tests/data").mkdir(parents=True)
    for page in ("README.md", "tests/PROOF.md", "tests/page.png"):
        (folder / page).write_text("new")
    assert digest_sources(folder) == before
    (folder / "tests/data/blocks.json").write_text("{}")
    assert digest_sources(folder) != before


def test_the_longest_test_starts_first(folder):
    (folder / "CTestTestfile.cmake").write_text(
        TESTS + "set_tests_properties(bad PROPERTIES TIMEOUT 900)"
    )
    assert run_suite(folder)[1] == ["peers", "bad", "good", "alone"]


def test_tests_that_fit_run_together_and_the_next_one_waits(folder):
    """Neither of the first two ends before the other has begun."""
    (folder / "CTestTestfile.cmake").write_text("""
add_test(writer sh -c "echo writer >> ran; echo > pipe")
add_test(reader sh -c "echo reader >> ran; cat pipe")
add_test(heavy sh -c "echo heavy >> ran; grep -c passed results.jsonl >> ran")
set_tests_properties(writer reader PROPERTIES PROCESSORS 2 TIMEOUT 60)
set_tests_properties(heavy PROPERTIES PROCESSORS 5)
""")
    os.mkfifo(folder / "pipe")
    table, ran = run_suite(folder, capacity=4)
    assert table.endswith("3 passed, 0 failed, 0 skipped")
    assert ran[2:] == ["heavy", "2"]


def test_an_interrupted_test_lets_no_further_one_start():
    interrupted = Future()
    interrupted.set_exception(KeyboardInterrupt())
    with pytest.raises(KeyboardInterrupt):
        wait_for_room({Future(): 1, interrupted: 1}, 9)


@pytest.mark.parametrize("words", [["-R", "typo"], ["--preset", "typo"]])
def test_a_choice_of_no_test_is_explained(folder, words):
    suite = Suite(["ctest", "--test-dir", str(folder), *words], folder / "results.jsonl", "", 1)
    with pytest.raises(SystemExit, match="typo` finds no test"):
        suite.run()


def test_a_test_that_leaves_out_a_case_counts_as_skipped(folder):
    (folder / "CTestTestfile.cmake").write_text(
        """add_test(part sh -c "echo part >> ran; echo 'skipped: there is no podman'")"""
    )
    assert run_suite(folder)[0].endswith("0 passed, 0 failed, 1 skipped")
    assert run_suite(folder)[1] == ["part"]


@pytest.mark.parametrize(
    ("name", "outcome", "is_gate", "has_dcld", "fails"),
    [
        ("real_reboot", "passed", True, False, False),
        ("real_reboot", "skipped", True, False, True),
        ("real_reboot", "skipped", False, False, False),
        ("real_reboot", "failed", False, False, True),
        ("real_dcl", "skipped", True, False, False),
        ("real_dcl", "skipped", True, True, True),
        ("real_dcl", "failed", True, False, True),
    ],
)
def test_the_gate_allows_only_the_skip_of_a_dcld_that_is_not_given(
    name, outcome, is_gate, has_dcld, fails
):
    assert list_obstacles([Result("", name, outcome, 0, "")], is_gate, has_dcld) == [name] * fails


def test_a_row_of_tested_gets_the_version_if_all_its_tests_have_passed():
    rows = [
        "|a|0.50.9|**run for real**|0.6.0|`real_a`, `real_open_0.50`. With `scaller`.|",
        "|b|**run for real**|0.6.0|`real_a`, `real_b`.|",
        "|c|tried once|0.4.0|As in `real_a`.|",
        "|d|**run for real**|0.6.0|By hand.|",
    ]
    page = tested.write_versions("\n".join(rows), {"real_a", "real_open_0.50"}, "1.0.0")
    assert page.split("\n") == [rows[0].replace("0.6.0", "1.0.0"), *rows[1:]]
