"""Tests build.sh with the Python and pip of older hosts. Those two, the download of the compiler,
apt and the build itself are simulated."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests import SOURCE

# It has the version $MINOR, and a pip that knows only these options of pip 22.0.
PYTHON = f"""#!{sys.executable}
import argparse, os, pathlib, sys
sys.version_info = (3, int(os.environ["MINOR"]), 0)
if sys.argv[1] == "-c":
    exec(sys.argv[2])
pathlib.Path("has-downloaded").touch()
if sys.argv[1:4] == ["-m", "pip", "install"]:
    pip = argparse.ArgumentParser()
    for name in ("--quiet", "--upgrade"):
        pip.add_argument(name, action="store_true")
    for name in ("--only-binary", "--target", "requirement"):
        pip.add_argument(name)
    os.makedirs(pip.parse_args(sys.argv[4:]).target)
"""
AT_APT = 100  # the status with which the stand-in for apt ends the script


def run_until_apt(tree: Path, python_minor: int) -> subprocess.CompletedProcess[str]:
    for folder in ("node/package", "tests", "bin"):
        (tree / folder).mkdir(parents=True)
    for name in ("build.sh", "libraries.lock"):
        shutil.copy(SOURCE / "node/package" / name, tree / "node/package")
    (tree / "tests/setup-debian.sh").write_text(f"exit {AT_APT}\n")
    (tree / "bin/python3").write_text(PYTHON)
    (tree / "bin/python3").chmod(0o755)
    variables = {
        "PATH": f"{tree / 'bin'}:{os.environ['PATH']}",
        "XDG_CACHE_HOME": str(tree / "cache"),
        "MINOR": str(python_minor),
    }
    words = ["sh", tree / "node/package/build.sh"]
    return subprocess.run(words, env=variables, capture_output=True, text=True, check=False)


def test_the_pip_of_ubuntu_22_04_installs_cmake(tmp_path: Path) -> None:
    done = run_until_apt(tmp_path, 10)
    assert done.returncode == AT_APT, done.stderr
    assert len(list(tmp_path.glob("cache/stagger/cmake-*[0-9]"))) == 1


def test_the_python_of_ubuntu_20_04_is_refused_at_once(tmp_path: Path) -> None:
    done = run_until_apt(tmp_path, 8)
    assert done.returncode == 1
    assert "3.10" in done.stderr
    assert not (tmp_path / "has-downloaded").exists()
