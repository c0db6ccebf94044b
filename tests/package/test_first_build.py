"""The build of sim/demo.sh and sim/replay.sh is quiet, and shows its error if it fails."""

import os
import pty
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

import pytest

from tests import SOURCE

# These replace apt, CMake and the program. The step that $FAILS names fails.
SETUP = 'seq 1000; [ "$FAILS" != apt ] || { echo "E: no such package" >&2; exit 100; }\n'
CMAKE = """#!/bin/sh
[ "$1" = --build ] || exit 0
seq -f '[%g/900] Building' 900
[ "$FAILS" != cc ] || { echo "main.c:1: error: no such type"; exit 1; }
printf '#!/bin/sh\\necho "the story: $1"\\n' >"$2/stagger"
chmod +x "$2/stagger"
"""
LINES_MAX = 10


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    tree = tmp_path / "a clone"
    for folder in ("sim", "tests", "bin"):
        (tree / folder).mkdir(parents=True)
    for name in ("build.sh", "demo.sh", "replay.sh"):
        shutil.copy(SOURCE / "sim" / name, tree / "sim")
    (tree / "tests/setup-debian.sh").write_text(SETUP)
    (tree / "bin/cmake").write_text(CMAKE)
    (tree / "bin/cmake").chmod(0o755)
    return tree


def make_environment(clone: Path, fails: str = "") -> dict[str, str]:
    return os.environ | {"PATH": f"{clone / 'bin'}:{os.environ['PATH']}", "FAILS": fails}


def run_script(clone: Path, name: str, fails: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["sh", clone / "sim" / name],
        env=make_environment(clone, fails),
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize(("name", "command"), [("demo.sh", "demo"), ("replay.sh", "sim")])
def test_few_lines_come_before_the_story(clone: Path, name: str, command: str) -> None:
    done = run_script(clone, name)
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.splitlines().index(f"the story: {command}") <= LINES_MAX
    assert "[900/900] Building" in (clone / "build/demo/build.log").read_text()


@pytest.mark.parametrize(("step", "error"), [("apt", "no such package"), ("cc", "no such type")])
def test_a_step_that_fails_shows_its_error(clone: Path, step: str, error: str) -> None:
    assert run_script(clone, "demo.sh").returncode == 0  # whose program must not be run again
    done = run_script(clone, "demo.sh", step)
    assert (done.returncode, done.stdout) == (1, "")
    assert error in done.stderr
    assert "build/demo/build.log" in done.stderr.splitlines()[-1]
    assert run_script(clone, "demo.sh").returncode == 0


def test_the_page_of_an_earlier_run_is_not_named(clone: Path) -> None:
    (clone / "build").mkdir()
    (clone / "build/replay.html").write_text("an earlier result")
    assert "replay.html" not in run_script(clone, "replay.sh").stdout


def test_a_terminal_gets_one_line_of_progress(clone: Path) -> None:
    screen, terminal = pty.openpty()
    shown = b""
    with subprocess.Popen(
        ["sh", clone / "sim/demo.sh"], env=make_environment(clone), stdout=terminal
    ):
        os.close(terminal)
        with suppress(OSError):  # which is how a terminal ends
            while more := os.read(screen, 4096):
                shown += more
    os.close(screen)
    assert b"Compiling [450/900]" in shown
    assert shown.count(b"\n") <= LINES_MAX


def test_the_real_build_works(tmp_path: Path) -> None:
    """Precompiled headers declare more than a file includes, which can clash with its names."""
    for name in ("CMakeLists.txt", "LICENSE", "coord", "node", "proto", "sim", "tests"):
        (tmp_path / name).symlink_to(SOURCE / name)
    for name in SOURCE.glob("*.md"):
        (tmp_path / name.name).symlink_to(name)
    subprocess.run(["sh", tmp_path / "sim/build.sh"], check=True)
    subprocess.run([tmp_path / "build/demo/stagger", "--version"], check=True)
