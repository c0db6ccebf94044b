"""Tries the lint of suites on made-up trees, and pytest's exit statuses on made-up tests."""

import shutil
import subprocess
import sys

import pytest

from tests import SOURCE
from tests.lint import suites

FILE = "tests/cli/test_a.py"
NODE_IDS = [f"{FILE}::One::test_x", f"{FILE}::OneMore::test_x", f"{FILE}::Two::test_x"]


def make_entry(*words, name="entry", label="unit"):
    return suites.Entry(name, label, ["python3", "-m", "pytest", *words])


def test_a_class_that_no_entry_selects_is_found():
    entries = [make_entry(f"{FILE}::One"), make_entry(f"{FILE}::Two::test_x")]
    assert [line.split(": ")[0] for line in suites.check_selections(entries, NODE_IDS)] == [
        NODE_IDS[1]
    ]


def test_a_deselected_class_needs_an_entry_of_its_own():
    most = make_entry(FILE, f"--deselect={FILE}::One::")
    assert [line.split(": ")[0] for line in suites.check_selections([most], NODE_IDS)] == [
        NODE_IDS[0]
    ]
    assert not list(suites.check_selections([most, make_entry(f"{FILE}::One")], NODE_IDS))


def test_an_entry_that_selects_nothing_is_found():
    assert list(
        suites.check_selections([make_entry(FILE), make_entry(f"{FILE}::Gone")], NODE_IDS)
    ) == ["entry: selects no test"]


def test_a_preset_that_no_suite_builds_is_found():
    presets = {
        "configurePresets": [
            {"name": "base", "hidden": True},
            *({"name": name} for name in ("dev", "san", "pack", "pack-arm")),
        ]
    }
    complaints = suites.check_presets(
        'a) builds=dev ;;\nb) builds="dev san" ;;\ncmake --workflow --preset pack &', presets
    )
    assert [line.split()[-1] for line in complaints] == ["pack-arm"]


def test_a_label_that_no_suite_runs_is_found():
    presets = {
        "testPresets": [
            {"name": name, "filter": {"include": {"label": f"^{name}$"}}}
            for name in ("unit", "lint", "idle")
        ]
    }
    labels = suites.find_suite_labels('a) runs=unit ;;\nb) runs="lint unit" ;;', presets)
    entries = [make_entry(name=label, label=label) for label in ("unit", "lint", "idle")]
    assert list(suites.check_labels(entries, labels)) == ["idle: no suite has the label 'idle'"]


def test_python_files_that_nothing_runs_are_found():
    script = 'if __name__ == "__main__":\n    main()\n'
    texts = {
        "tests/fleet/test_scripts.py": '"a": "tests.fleet.listed --hard"',
        "tests/fleet/listed.py": script,
        "tests/fleet/list.py": script,
        "tests/fleet/cases.py": "class A(TestCase):\n    def test_a(self): ...",
        "tests/fleet/helper.py": "",
        "tests/tools/tool.py": script,
    }
    found = suites.check_python_files(
        list(texts), texts.get, [], ["tests/fleet/test_scripts.py::test_script[a]"]
    )
    assert [line.split(":")[0] for line in found] == ["tests/fleet/list.py", "tests/fleet/cases.py"]


def test_c_files_that_nothing_runs_are_found():
    files = [
        f"tests/node/{name}.c"
        for name in ("test_run", "test_built", "fuzz_run", "fuzz_built", "helper", "unbuilt")
    ]
    found = suites.check_c_files(
        files, set(files[:-1]), [make_entry(name="test_run"), make_entry(name="replay_fuzz_run")]
    )
    assert [line.split(":")[0] for line in found] == [files[1], files[3], files[5]]


SAMPLE = """import sys, unittest
class Missing(unittest.TestCase):
    @classmethod
    def setUpClass(cls): sys.exit(77)
    def test_one(self): pass
    def test_two(self): pass
class Parts(unittest.TestCase):
    def test_parts(self):
        with self.subTest("first"): self.skipTest("no")
        with self.subTest("second"): self.fail()
"""


@pytest.mark.parametrize(("selection", "status"), [("Missing", 77), ("Parts", 1), ("Gone", 4)])
def test_exit_status_of_pytest(tmp_path, selection, status):
    for path in ("pytest.ini", "tests/conftest.py"):
        shutil.copy(SOURCE / path, tmp_path)
    (tmp_path / "test_sample.py").write_text(SAMPLE)
    done = subprocess.run(
        [sys.executable, "-B", "-m", "pytest", f"test_sample.py::{selection}", "--skip-status=77"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == status, done.stdout + done.stderr
