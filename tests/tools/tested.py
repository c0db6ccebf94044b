"""Writes the versions of tests/real/RESULTS.md from the results of tests."""

import re
from collections.abc import Set as AbstractSet

PAGE = "tests/real/RESULTS.md"
# A row that was run for real ends with its version and its evidence, which names the tests.
ROW = re.compile(r"(?m)^(\|.*\|\*\*run for real\*\*\|)[^|]*\|([^|]*)\|$")
TEST = re.compile(r"`((?:real|host)_[\w.]+)`")


def write_versions(page: str, passed: AbstractSet[str], version: str) -> str:
    """Returns the page with this version in each row whose tests have all passed. The other rows
    keep the version with which they last did."""

    def update_row(row: re.Match[str]) -> str:
        tests = set(TEST.findall(row[2]))
        return f"{row[1]}{version}|{row[2]}|" if tests and tests <= passed else row[0]

    return ROW.sub(update_row, page)
