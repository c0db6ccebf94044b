"""Tries the lint of the upgrade's report on made-up code."""

import pytest

from tests.lint import report

READERS = (
    ("status", "json_t *plan = report_to_json(&report);"),
    ("status", 'return in_bool(upgrade, "stands");'),
    ("agent", 'json_t *plan = json_object_get(status, "upgrade");'),
    ("command", "json_t *plan = report_to_json(&report);"),
)
HARMLESS = (
    ("status", "return upgrade->has_halted;"),
    ("status", '/* in_bool(upgrade, "stands") */'),
    ("command", 'json_t *plan = json_object_get(status, "upgrade");'),
)


@pytest.mark.parametrize(("module", "code"), READERS)
def test_a_use_of_the_json_is_found(module, code):
    assert list(report.check_sources({f"node/{module}/a.c": code}))


@pytest.mark.parametrize(("module", "code"), HARMLESS)
def test_other_code_is_left_alone(module, code):
    assert not list(report.check_sources({f"node/{module}/a.c": code}))
