"""Tries the lint of sentences on made-up code."""

import pytest

from tests.lint import sentences

DECISIONS = (
    'return !strstr(own->why, "timed out");',
    'return strstr(cause->text, "jail");',
    'return strncmp(text, "took longer", strlen("took longer")) == 0;',
    'return sscanf(text, "ended with status %d", &status) == 1;',
    'return strcasestr(find(a, b),\n"HTTP "\n"status 429 means") || strstr(a, "is larger");',
    'return strcmp(in_text(status, "state_sentence"), "signing") == 0;',
    'static const char *const signs[] = {"Failed signing vote"};\nreturn strstr(line, signs[i]);',
    'struct sign signs[] = {{"no space left", FULL}};\nreturn strstr(line, signs[i].words);',
    '#define READING "reading blocks"\nreturn strncmp(at, READING, strlen(READING));',
    "return strchr(finding->text, '`') != NULL;",
    "return strrchr(why.text, ':');",
    'return strncmp(text, "upgrade ", 8) == 0;',
    'return strstr(line, ": account.key: ");',
)
HARMLESS = (
    "return strchr(word, '`') || strrchr(path, '/') || strchr(fault.text, '/');",
    "return own->failure == RPC_FAILURE_TIMED_OUT;",
    'return strstr(url->text, "://");',
    'return strcmp(in_text(status, "errand"), "maintenance") == 0;',
    '/* strstr(own->why, "timed out") */',
    '#define MARK "does not run"\nputs(MARK);\nreturn strstr(text, MARK);',
)


@pytest.mark.parametrize("code", DECISIONS)
def test_a_decision_by_wording_is_found(code):
    assert list(sentences.check_sources({"node/a.c": code}, set()))


@pytest.mark.parametrize("code", HARMLESS)
def test_values_and_shared_marks_pass(code):
    assert not list(sentences.check_sources({"node/a.c": code}, set()))


def test_an_entry_covers_only_its_file_and_has_to_be_needed():
    listed = sentences.parse_listed('# why\nnode/a.c "timed out" "gone by now"\n')
    found = sentences.check_sources({"node/a.c": DECISIONS[0], "node/b.c": DECISIONS[0]}, listed)
    assert list(found) == [
        'node/b.c:1: searches a message for "timed out"',
        'tests/lint/sentences.txt: node/a.c no longer searches for "gone by now"',
    ]
