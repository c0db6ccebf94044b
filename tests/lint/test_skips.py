"""Tests tests/tools/skips.py with the real ctest and pytest, and the list that it reads."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests import SOURCE
from tests.tools import skips

CASES = """
import pytest
def test_passes(): print("x" * 400000)
@pytest.mark.skipif(True, reason="there is no /dev/odd [1]")
def test_skips(): pass
@pytest.mark.xfail(run=False)
def test_is_known_to_fail(): pass
"""
TESTS = f"""
add_test(good echo "0 skipped: all is well")
add_test(whole sh -c "echo 'skipped: there is no dockerd'; exit 77")
add_test(mute sh -c "exit 77")
add_test(one_case {sys.executable} -B -m pytest -c {SOURCE}/pytest.ini --rootdir . test_cases.py)
add_test(cmocka sh -c "echo '[  SKIPPED ] a big file'; echo '[  SKIPPED ] 1 test(s), listed:'")
set_tests_properties(whole mute PROPERTIES SKIP_RETURN_CODE 77)
"""
LINES = [
    "cmocka  a big file",
    "mute  it gives no reason",
    "one_case  XFAIL at setup of test_cases.py::test_is_known_to_fail - [NOTRUN]",
    "one_case  there is no /dev/odd [1]",
    "whole  there is no dockerd",
]


@pytest.fixture(scope="module")
def results(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Runs ctest with the limits on output that tests/run.sh sets."""
    folder = tmp_path_factory.mktemp("skips")
    (folder / "CTestTestfile.cmake").write_text(TESTS)
    (folder / "test_cases.py").write_text(CASES)
    limits = re.findall(r"--test-output-size-\w+ \d+", (SOURCE / "tests/run.sh").read_text())
    words = ["ctest", "-Q", "--output-junit", "junit.xml", *" ".join(limits).split()]
    subprocess.run(words, cwd=folder, check=True)
    return folder / "junit.xml"


def check_with(results: Path, text: str) -> int:
    (results.parent / "skips.txt").write_text(text)
    return skips.main([str(results)], results.parent / "skips.txt")


def test_each_kind_of_skip_fails_until_the_printed_line_is_added(
    results: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert check_with(results, "") == 1
    assert capsys.readouterr().out.splitlines()[2:] == LINES
    assert check_with(results, "\r\n".join(["# why", *LINES])) == 0


@pytest.mark.parametrize(
    ("line", "status"),
    [("whole  there is no *", 0), ("whole  there is no", 1), ("good  there is no dockerd", 1)],
)
def test_a_line_allows_only_its_test_and_its_words(results: Path, line: str, status: int) -> None:
    assert check_with(results, "\n".join(["# why", *LINES[:-1], line])) == status


@pytest.mark.parametrize("text", ["# why\n\nwhole  words", "#\nwhole  words", "# why\nwhole"])
def test_a_line_needs_a_reason(text: str) -> None:
    with pytest.raises(SystemExit, match=r"skips.txt:\d"):
        skips.parse_list(text)


def test_the_list_allows_no_skip_of_a_story_of_the_chaos_test() -> None:
    listed = skips.parse_list((SOURCE / skips.LIST).read_text())
    assert listed
    assert [skip for skip in listed if skip.test.startswith("chaos_")] == []
