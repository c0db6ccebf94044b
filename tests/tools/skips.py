"""Fails if a test has skipped something that tests/skips.txt does not list.

    python3 -m tests.tools.skips JUNIT_FILE...

It reads the results that ctest writes, with the tests' output. So it also sees a single case that
pytest or cmocka has skipped in a test that has passed.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree as ET

from tests import SOURCE

LIST = "tests/skips.txt"
SKIP_LINE = re.compile(
    r"^(?:\S+\.py )?[\WsxFE]*skipped: (.+)"  # a test's own line, which can follow pytest's progress
    r"|^SKIPPED \[\d+\] \S+: (.+)|^(XFAIL .+)"  # pytest's summary
    r"|^\[  SKIPPED \] (?!\d+ test\(s\))(.+)",  # a case of cmocka
    re.MULTILINE,
)
# What pytest reports of a file or a script that has exited with status 77.
NO_REASON = re.compile(r"\S+ cannot run here")


class Skip(NamedTuple):
    test: str  # its name in ctest
    words: str  # the reason that it has printed, or the name of a case of cmocka


def find_skip_reasons(output: str) -> list[str]:
    """Returns what a test has printed about its skips, each text once."""
    found = dict.fromkeys("".join(groups).strip() for groups in SKIP_LINE.findall(output))
    return [words for words in found if not NO_REASON.fullmatch(words)] or [*found]


def read_skips(results: Path) -> Iterator[Skip]:
    for case in ET.parse(results).iter("testcase"):
        reasons = find_skip_reasons(case.findtext("system-out", ""))
        if not reasons and case.get("status") in ("notrun", "disabled"):
            reasons = ["it gives no reason"]
        yield from (Skip(case.attrib["name"], words) for words in reasons)


def parse_list(text: str) -> list[Skip]:
    """Returns the listed skips. Exits if one has no comment above it in its paragraph."""
    listed, has_reason = [], False
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        if not line or line.startswith("#"):
            has_reason = bool(line.strip("# ")) or (has_reason and bool(line))
            continue
        test, _, words = " ".join(line.split()).partition(" ")
        if not has_reason or not words:
            sys.exit(f"{LIST}:{number}: expected a test and its words, below a comment on why")
        listed.append(Skip(test, words))
    return listed


def is_listed(skip: Skip, listed: list[Skip]) -> bool:
    return any(
        test == skip.test
        and re.fullmatch(".*".join(map(re.escape, words.split("*"))), " ".join(skip.words.split()))
        for test, words in listed
    )


def main(files: list[str], list_file: Path = SOURCE / LIST) -> int:
    listed = parse_list(list_file.read_text())
    skips = sorted({skip for file in files for skip in read_skips(Path(file))})
    unlisted = [skip for skip in skips if not is_listed(skip, listed)]
    print(f"{len(skips)} skips, of which {LIST} does not list {len(unlisted)}")
    for skip in skips:
        if skip not in unlisted:
            print(f"    {skip.test}  {skip.words}")
    if unlisted:
        print(f"Make these tests run, or add their lines to {LIST}, below a comment on why:")
        print(*(f"{skip.test}  {skip.words}" for skip in unlisted), sep="\n")
    return int(bool(unlisted))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
