"""The pages that the program names exist, and no page shows how the tests have made it."""

import re

from tests import SOURCE
from tests.lint.concerns import extract_string_literals

GUIDE = SOURCE / "node/guide"
RESULTS = SOURCE / "tests/real/RESULTS.md"
REFERENCE = re.compile(r"\b([A-Z]+\.md)(?:, ([A-Z][a-z]+(?: [A-Z][a-z]+)*))?")
COMMIT = re.compile(r"\b(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{7,8}\b")


def test_each_page_and_heading_that_the_program_names_exists() -> None:
    sources = [file.read_text() for file in (SOURCE / "node").rglob("*.c")]
    texts = [extract_string_literals(text) for text in sources if ".md" in text]
    texts += [
        (SOURCE / "node" / name).read_text()
        for name in ("agent.conf", "monitoring/alerts.yml", "package/archive/compose.yaml")
    ]
    references = REFERENCE.findall("\n".join(texts))
    assert references
    for page, heading in references:
        assert f"# {heading}" in (GUIDE / page).read_text(), f"{page} lacks {heading}"


def test_no_page_shows_the_year_of_the_virtual_clock() -> None:
    assert [page.name for page in GUIDE.glob("*.md") if "2050-" in page.read_text()] == []


def test_results_name_versions_and_no_commits() -> None:
    assert COMMIT.findall(RESULTS.read_text()) == []


def test_each_row_of_results_that_has_run_names_a_version() -> None:
    rows = re.findall(r"(?m)^\|.*\|(?:\*\*run for real|tried once).*", RESULTS.read_text())
    assert rows
    assert [row for row in rows if not re.search(r"\|\d+\.\d+\.\d+\|[^|]*\|$", row)] == []


def test_results_name_tests_that_exist() -> None:
    folder = SOURCE / "tests/real"
    listed = (folder / "CMakeLists.txt").read_text() + (folder / "test_scripts.py").read_text()
    names = re.findall(r"`((?:real|host)_[\w.]+)`(?=.*\|$)", RESULTS.read_text(), re.MULTILINE)
    assert names
    assert set(names) - set(re.findall(r"[\w.]+", listed)) == set()
