"""Fits pytest to these tests: where the programs are, what counts as skipped, and what unittest
does that pytest does not."""

import contextlib
import os
import subprocess
import sys
import unittest
from pathlib import Path

import pytest

from tests import SOURCE

SKIP = 77
# The variables that name programs of BUILD/tests. ctest sets those that a test needs.
TOOLS = {
    name.upper(): name
    for name in (
        "chain_probe",
        "fault_injector",
        "feed_tool",
        "gossip_node",
        "journal_tool",
        "liar",
        "light_tool",
        "make_history",
        "reply_tool",
        "runtime_tool",
        "systemd_standin",
    )
} | {"VIEW_TRACE": "test_view_trace"}

skipped_files: dict[Path, str] = {}  # those whose setup has exited with SKIP, and why
outcomes: set[str] = set()


def pytest_addoption(parser):
    parser.addoption(
        "--skip-status", type=int, default=0, help="the exit status when every test was skipped"
    )


def pytest_configure():
    """Takes the programs from the build of $STAGGER, by default build/dev, unless ctest has named
    them. With $TIMER_SLACK_NS, the kernel can end each sleep so much later, in all processes of the
    test."""
    if slack := os.environ.get("TIMER_SLACK_NS"):
        Path("/proc/self/timerslack_ns").write_text(slack)
    program = Path(os.environ.get("STAGGER") or SOURCE / "build/dev/stagger").absolute()
    os.environ["STAGGER"] = str(program)
    if "STAGGER_SOURCE_DIR" not in os.environ:
        os.environ["STAGGER_SOURCE_DIR"] = str(SOURCE)
        for variable, name in TOOLS.items():
            os.environ[variable] = os.path.abspath(
                os.environ.get(variable) or program.parent / "tests" / name
            )


def pytest_collection_modifyitems(items):
    """Runs the classes of a file in the order of their names, as unittest does: some share a
    network."""
    files = {path: number for number, path in enumerate(dict.fromkeys(item.path for item in items))}
    items.sort(key=lambda item: (files[item.path], item.cls.__name__ if item.cls else ""))


def run_in_subprocess(item):
    status = subprocess.run(
        [sys.executable, "-B", "-m", "pytest", "-qq", item.nodeid, f"--skip-status={SKIP}"],
        cwd=SOURCE,
        check=False,
    ).returncode
    if status == SKIP:
        pytest.skip("it cannot run here")
    assert status == 0, f"exit status {status}: pytest {item.nodeid}"


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item):
    """Gives a test marked `own_process` a process of its own, if starting this one again would
    repeat other files or lose output."""
    if not item.get_closest_marker("own_process"):
        return None
    if item.config.getoption("capture") == "no" and all(
        other.path == item.path for other in item.session.items
    ):
        return None
    item.ihook.pytest_runtest_logstart(nodeid=item.nodeid, location=item.location)
    call = pytest.CallInfo.from_call(
        lambda: run_in_subprocess(item), "call", reraise=KeyboardInterrupt
    )
    item.ihook.pytest_runtest_logreport(report=pytest.TestReport.from_item_and_call(item, call))
    item.ihook.pytest_runtest_logfinish(nodeid=item.nodeid, location=item.location)
    return True


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    if item.path in skipped_files:
        pytest.skip(skipped_files[item.path])


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Skips the rest of a file whose setup exits with SKIP, as the support code does when something
    is missing."""
    report = (yield).get_result()
    if (
        call.when == "setup"
        and call.excinfo
        and call.excinfo.errisinstance(SystemExit)
        and call.excinfo.value.code == SKIP
    ):
        skipped_files[item.path] = "it cannot run here"
        report.outcome, report.longrepr = "skipped", (str(item.path), 0, skipped_files[item.path])


def pytest_runtest_logreport(report):
    if report.when == "call" or not report.passed:
        outcomes.add(report.outcome)


def pytest_sessionfinish(session):
    if session.exitstatus == pytest.ExitCode.OK and outcomes == {"skipped"}:
        session.exitstatus = session.config.getoption("skip_status")


@contextlib.contextmanager
def run_subtest(_case, *words, **parameters):
    """Stands for TestCase.subTest: stops at the first subtest that fails and names it, and reports
    one that is skipped in the words that tools/skips.py reads."""
    try:
        yield
    except unittest.SkipTest as why:
        print(f"\nskipped: subtest {words} {parameters}: {why}")
    except Exception as error:
        error.add_note(f"in subtest {words} {parameters}")
        raise


@pytest.fixture(scope="module", autouse=True)
def support_unittest():
    """Provides subtests, and runs what a file has passed to unittest.addModuleCleanup()."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(unittest.TestCase, "subTest", run_subtest)
        yield
    unittest.doModuleCleanups()
