"""Runs the tests of a preset of ctest, continues where it was stopped, and prints one table.

    python3 -m tests.tools.resume gate
    python3 -m tests.tools.resume real -R scenario      # further words choose among the tests

Most tests wait for blocks, but their nodes miss some on a busy machine. So they run side by side,
the longest first, as long as their weights fit the processors. A test's weight is its property
PROCESSORS, in quarters of a processor.

Each result is kept in build/dev/results.jsonl as soon as it is known. It counts in every preset,
for as long as only pages change. A test that has passed is not repeated, and one that has failed or
was skipped is. If it passes then, the table still shows why it had failed. A test that has left out
one of its cases counts as skipped. The rows of RESULTS.md whose tests have passed get this version.

Exit status 0: no test's latest result is a failure. In the preset `gate`, no test was skipped
either, other than dcld's while $STAGGER_DCLD is not set.
"""

import contextlib
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import time
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from dataclasses import asdict, dataclass
from pathlib import Path

from tests import SOURCE
from tests.tools import tested
from tests.tools.skips import find_skip_reasons

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
PAGES = ("*.md", "*.png")
REASON_WIDTH = 110
GATE = "gate"
NEED_DCLD = ("real_dcl",)
AFTER_A_FAILURE = "after a failure: "
# The fourth quarter of each processor stays free for nodes that start.
CAPACITY = 3 * len(os.sched_getaffinity(0))

Weights = dict[str, int]  # by the names of the tests, in the order in which they start


@dataclass(frozen=True)
class Result:
    sources: str  # their digest
    name: str
    outcome: str
    seconds: int
    reason: str


def digest_sources(source: Path) -> str:
    """Takes all files that git does not ignore, except for pages."""
    left_out = [f":!{pattern}" for pattern in PAGES]
    listed = subprocess.run(
        ["git", "ls-files", "-coz", "--exclude-standard", "--", ".", *left_out],
        cwd=source,
        capture_output=True,
        text=True,
        check=False,
    ).stdout
    digest = hashlib.sha256()
    for path in (source / name for name in sorted(listed.split("\0")) if (source / name).is_file()):
        digest.update(
            str(path.relative_to(source)).encode() + hashlib.sha256(path.read_bytes()).digest()
        )
    return digest.hexdigest()[:12] if listed else f"unknown {time.time()}"


def find_reason(outcome: str, output: str) -> str:
    if outcome == SKIPPED:
        return "; ".join(find_skip_reasons(output))
    pattern = r"(?m)^(?:E +|\w+Error: )(.+)|\*\*\*(Timeout)"
    found = re.search(pattern, output) if outcome == FAILED else None
    return found[found.lastindex or 0] if found else ""


def wait_for_room(running: dict[Future[None], int], room: int) -> None:
    """Returns when the tests that still run weigh at most `room`, or none is left. It removes the
    others from `running`, and raises what one of them has raised."""
    while True:
        for test in [test for test in running if test.done()]:
            del running[test]
            test.result()
        if not running or sum(running.values()) <= room:
            return
        wait(running, return_when=FIRST_COMPLETED)


class Suite:
    def __init__(self, ctest: list[str], ledger: Path, sources: str, capacity: int) -> None:
        self.ctest, self.ledger, self.sources, self.capacity = ctest, ledger, sources, capacity

    def list_stages(self) -> tuple[Weights, Weights, Weights]:
        """Returns the tests that others need, those that can run next to each other, and those that
        run alone."""
        shown = subprocess.run(
            [*self.ctest, "--show-only=json-v1"], stdout=subprocess.PIPE, text=True, check=False
        )
        listing = json.loads(shown.stdout) if shown.returncode == 0 else {}
        if not listing.get("tests"):
            sys.exit(f"`{shlex.join(self.ctest)}` finds no test: check its words, and build first")
        stages: tuple[Weights, Weights, Weights] = ({}, {}, {})
        tests = {
            test["name"]: {
                one["name"]: one["value"] for one in test.get("properties", []) if one["value"]
            }
            for test in listing["tests"]
        }
        for name, properties in sorted(tests.items(), key=lambda test: -test[1].get("TIMEOUT", 0)):
            stage = 0 if "FIXTURES_SETUP" in properties else 2 if "RUN_SERIAL" in properties else 1
            stages[stage][name] = properties.get("PROCESSORS", 1)
        return stages

    def read_results(self) -> dict[str, Result]:
        """A line that a kill has damaged is left out, so its test runs again."""
        results = []
        for line in (
            self.ledger.read_text(errors="replace").splitlines() if self.ledger.exists() else ()
        ):
            with contextlib.suppress(ValueError, TypeError):
                results.append(Result(**json.loads(line)))
        return {result.name: result for result in results if result.sources == self.sources}

    def find_log(self, name: str) -> Path:
        return self.ledger.with_suffix("") / f"{name}.log"

    def run_test(self, name: str) -> None:
        """A test that a signal has ended leaves no result."""
        began, log = time.monotonic(), self.find_log(name)
        log.parent.mkdir(exist_ok=True)
        with log.open("w") as file:
            status = subprocess.run(
                [*self.ctest, "-V", "-R", f"^{re.escape(name)}$", "-FA", ".*"],
                stdout=file,
                stderr=file,
                check=False,
            ).returncode
        if status < 0:
            raise KeyboardInterrupt
        output = re.sub(r"(?m)^\d+: ", "", log.read_text(errors="replace"))
        is_skipped = "***Skipped" in output or find_skip_reasons(output)
        outcome = FAILED if status else SKIPPED if is_skipped else PASSED
        reason, last = find_reason(outcome, output), self.read_results().get(name)
        if outcome == PASSED and last and last.outcome == FAILED:
            reason = AFTER_A_FAILURE + last.reason
        result = Result(self.sources, name, outcome, round(time.monotonic() - began), reason)
        with self.ledger.open("a") as file:
            file.write("\n" + json.dumps(asdict(result)))
        print(f"{name}: {outcome}", flush=True)

    def run_side_by_side(self, weights: Weights, capacity: int) -> None:
        """A test that weighs more than the capacity runs alone."""
        with ThreadPoolExecutor(max(len(weights), 1)) as pool:
            running: dict[Future[None], int] = {}
            for name, weight in weights.items():
                wait_for_room(running, capacity - weight)
                running[pool.submit(self.run_test, name)] = weight
            wait_for_room(running, 0)

    def run(self) -> list[Result]:
        needed, parallel, serial = self.list_stages()
        passed = self.list_passed() & {*needed, *parallel, *serial}
        if passed:
            print(
                f"{len(passed)} tests have passed earlier; to run them again, remove {self.ledger}",
                flush=True,
            )
        for stage, capacity in ((needed, 0), (parallel, self.capacity), (serial, 0)):
            left = {name: weight for name, weight in stage.items() if name not in passed}
            self.run_side_by_side(left, capacity)
        results = self.read_results()
        return [results[name] for name in needed | parallel | serial]

    def list_passed(self) -> set[str]:
        return {name for name, result in self.read_results().items() if result.outcome == PASSED}

    def format_table(self, results: list[Result]) -> str:
        width = max(len(result.name) for result in results)
        rows = [
            (
                f"{result.name:{width}}  {result.outcome:8}{result.seconds:6} s  "
                f"{result.reason[:REASON_WIDTH]}"
            ).rstrip()
            + f"\n{'':{width}}  see {self.find_log(result.name)}" * (result.outcome == FAILED)
            for result in results
        ]
        counts = (
            f"{sum(result.outcome == outcome for result in results)} {outcome}"
            for outcome in (PASSED, FAILED, SKIPPED)
        )
        if repeated := [
            result.name for result in results if result.reason.startswith(AFTER_A_FAILURE)
        ]:
            rows.append(f"passed only when repeated: {', '.join(repeated)}")
        return "\n".join([*rows, ", ".join(counts)])


def list_obstacles(results: list[Result], is_gate: bool, has_dcld: bool) -> list[str]:
    """Returns the tests for which the run fails. What the gate has not tried has not passed, but
    it cannot build dcld, and so asks for those tests only if it was given the binaries."""
    return [
        result.name
        for result in results
        if result.outcome == FAILED
        or (result.outcome == SKIPPED and is_gate and (has_dcld or result.name not in NEED_DCLD))
    ]


def update_tested_page(passed: set[str], build: Path) -> None:
    shown = subprocess.check_output([build / "stagger", "--version", "--json"], text=True)
    page = SOURCE / tested.PAGE
    before = page.read_text(encoding="utf-8")
    after = tested.write_versions(before, passed, json.loads(shown)["version"])
    if after != before:
        page.write_text(after, encoding="utf-8")
        print(f"{tested.PAGE} has new versions; commit it")


def main(preset: str, *choice: str) -> int:
    os.chdir(SOURCE)
    build = SOURCE / "build/dev"
    suite = Suite(
        ["ctest", "--preset", preset, *choice],
        build / "results.jsonl",
        digest_sources(SOURCE),
        CAPACITY,
    )
    try:
        results = suite.run()
    except KeyboardInterrupt:
        print("\nstopped; the same command continues from here")
        return 130
    update_tested_page(suite.list_passed(), build)
    print(f"\n{suite.format_table(results)}")
    obstacles = list_obstacles(results, preset == GATE, bool(os.environ.get("STAGGER_DCLD")))
    if obstacles:
        print(f"{preset} has failed, because these have not passed: {', '.join(obstacles)}")
    return int(bool(obstacles))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if sys.argv[1:] and sys.argv[1][:1] != "-" else __doc__)
