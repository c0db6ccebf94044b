"""Fails when a test is in no suite of tests/run.sh, when an entry of ctest selects no test, or when
no suite builds a preset.

    pytest's tests      an entry of ctest selects each of them
    Python files        pytest finds one that has test cases; a test_scripts.py runs one that is a script
    C files             test_NAME.c is the entry test_NAME, fuzz_NAME.c is replay_fuzz_NAME, and the build compiles every file

usage: python3 -m tests.lint.suites ROOT CTEST BUILD
"""

import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from tests.lint import csource

# Scripts that are not tests by themselves: people run them, or other tests do.
NOT_TESTS = (
    "tests/bench/",
    "tests/data/",
    "tests/manual/readme_picture.py",
    "tests/support/",
    "tests/tools/",
    "tests/real/forecast.py",
    "tests/real/last_words.py",
    "tests/real/network.py",
    "tests/real/other_validators.py",
    "tests/scenarios/judge_",
)
COMPILED_BY_ITS_TEST = "tests/node/runtime_docker_node.c"
HAS_CASES = re.compile(r"^ *def test_\w*\(", re.MULTILINE)
IS_SCRIPT = re.compile(r"^if __name__ == .__main__.:", re.MULTILINE)


class Entry(NamedTuple):
    """A test of ctest. The paths in its command are relative to the root."""

    name: str
    label: str
    command: list[str]


def read_entries(listing: dict[str, Any], root: str) -> list[Entry]:
    entries = []
    for test in listing["tests"]:
        labels = next(
            (one["value"] for one in test.get("properties", []) if one["name"] == "LABELS"), [""]
        )
        entries.append(
            Entry(
                test["name"],
                next(label for label in labels if label != "gate"),  # That one is only added.
                [word.removeprefix(root + "/") for word in test.get("command", [])],
            )
        )
    return entries


def find_suite_labels(run_script: str, presets: dict[str, Any]) -> list[str]:
    """Returns the patterns of the labels that run.sh runs, through the presets that it names and
    the target `sweeps`."""
    names = " ".join(
        quoted or bare for quoted, bare in re.findall(r'\bruns=(?:"([^"]*)"|(\w+))', run_script)
    ).split()
    names += ["sweep"] * ("--target sweeps" in run_script)
    return [
        preset["filter"]["include"]["label"]
        for preset in presets["testPresets"]
        if preset["name"] in names
    ]


def check_presets(run_script: str, presets: dict[str, Any]) -> Iterator[str]:
    built = " ".join(
        map(
            "".join,
            re.findall(r'\bbuilds=(?:"([^"]*)"|([\w-]+))|--workflow --preset ([\w-]+)', run_script),
        )
    ).split()
    for preset in presets["configurePresets"]:
        if not preset.get("hidden") and preset["name"] not in built:
            yield f"CMakePresets.json: no suite of tests/run.sh builds the preset {preset['name']}"


def select_tests(entry: Entry, node_ids: list[str]) -> set[str]:
    """Returns the tests that pytest runs for this entry."""
    if "pytest" not in entry.command:
        return set()
    names = [word for word in entry.command if word.startswith("tests/")]
    wanted = tuple(name + end for name in names for end in ("::", "["))  # or with any parameters
    unwanted = tuple(
        word.removeprefix("--deselect=") for word in entry.command if word.startswith("--deselect=")
    )
    return {
        node_id
        for node_id in node_ids
        if (node_id + "::").startswith(wanted) and not node_id.startswith(unwanted)
    }


def check_labels(entries: list[Entry], labels: list[str]) -> Iterator[str]:
    for entry in entries:
        if not any(re.search(pattern, entry.label) for pattern in labels):
            yield f"{entry.name}: no suite has the label {entry.label!r}"


def check_selections(entries: list[Entry], node_ids: list[str]) -> Iterator[str]:
    left = set(node_ids)
    for entry in (entry for entry in entries if "pytest" in entry.command):
        selected = select_tests(entry, node_ids)
        left -= selected
        if not selected:
            yield f"{entry.name}: selects no test"
    yield from (
        f"{node_id}: in no suite; see the CMakeLists.txt of its folder" for node_id in sorted(left)
    )


def check_python_files(
    files: list[str], text_of: Callable[[str], str], entries: list[Entry], node_ids: list[str]
) -> Iterator[str]:
    collected = {node_id.partition("::")[0] for node_id in node_ids}
    tables = " ".join(text_of(path) for path in collected if path.endswith("/test_scripts.py"))
    started = {
        *re.findall(r'"(tests\.[\w.]+)', tables),
        *(word for entry in entries for word in entry.command),
    }
    for path in (path for path in files if path.endswith(".py") and path not in collected):
        if path.removesuffix(".py").removesuffix("/__main__").replace("/", ".") in started:
            continue
        if HAS_CASES.search(text_of(path)) or os.path.basename(path).startswith("test_"):
            yield f"{path}: pytest finds no test in it"
        elif IS_SCRIPT.search(text_of(path)) and not path.startswith(NOT_TESTS):
            yield f"{path}: in no suite; see the test_scripts.py of its folder"


def check_c_files(files: list[str], compiled: set[str], entries: list[Entry]) -> Iterator[str]:
    names = {
        entry.name.removeprefix("replay_") if entry.name.startswith("replay_fuzz_") else entry.name
        for entry in entries
    }
    for path in (path for path in files if path.endswith(".c") and path != COMPILED_BY_ITS_TEST):
        name = Path(path).stem
        is_test = name.startswith("test_") or (
            name.startswith("fuzz_") and name not in ("fuzz_checks", "fuzz_replay")
        )
        if path not in compiled or (is_test and name not in names):
            yield f"{path}: in no suite; see the CMakeLists.txt of its folder"


def collect_node_ids(root: str) -> list[str]:
    done = subprocess.run(
        [sys.executable, "-B", "-m", "pytest", "--collect-only", "-q"],
        cwd=root,
        stdout=subprocess.PIPE,
        text=True,
        env={**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        check=False,
    )
    if done.returncode:
        sys.exit(done.stdout)
    return [line for line in done.stdout.splitlines() if "::" in line]


def main() -> None:
    if len(sys.argv) != 4:
        sys.exit("usage: python3 -m tests.lint.suites ROOT CTEST BUILD")
    root, ctest, build = os.path.abspath(sys.argv[1]), sys.argv[2], Path(sys.argv[3])

    def text_of(path: str) -> str:
        return str(csource.read(root, path))

    # In BUILD itself, ctest would replace the log of the run that has started this lint.
    listing = subprocess.run(
        [ctest, "--test-dir", build / "tests", "--show-only=json-v1"],
        stdout=subprocess.PIPE,
        check=True,
    ).stdout
    entries, node_ids = read_entries(json.loads(listing), root), collect_node_ids(root)
    compiled = {
        os.path.relpath(one["file"], root)
        for one in json.loads((build / "compile_commands.json").read_text())
    }
    files = [path for path in csource.tracked(root) if path.startswith("tests/")]
    run_script, presets = text_of("tests/run.sh"), json.loads(text_of("CMakePresets.json"))
    complaints = [
        *check_labels(entries, find_suite_labels(run_script, presets)),
        *check_presets(run_script, presets),
        *check_selections(entries, node_ids),
        *check_python_files(files, text_of, entries, node_ids),
        *check_c_files(files, compiled, entries),
    ]
    print(
        *complaints,
        f"{len(entries)} entries of ctest, {len(node_ids)} tests of pytest, "
        f"{len(complaints)} complaints",
        sep="\n",
    )
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
