"""Runs the linters on every file that older.txt does not list: clang-tidy on C, ruff on Python, and
mypy on Python that is not a test. The files in older.txt predate the linters and are not changed
for their sake; a file that moves stays in that list under its new name.

Versions of clang-tidy differ in what they find, so only version 22 counts; ruff and mypy are those
of linters.txt, in an environment of their own in BUILD/lint-tools. clang-tidy skips what it has
passed before (verdicts.py).

usage: python3 -m tests.lint.newer ROOT BUILD          BUILD: a configured build, for its compile_commands.json
exit status: 77 where a linter can't be had, and the others have no complaint
"""

import concurrent.futures
import fcntl
import os
import re
import shutil
import subprocess
import sys
import venv
from pathlib import Path

from tests.lint import csource, verdicts

HERE = Path(__file__).resolve().parent
SKIP = 77
CLANG = "22"
# How far the analyzer follows one function; by default ten times as far, which takes five times as
# long.
DEPTH = [
    f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=20000")
]
# Tests, and what only they import; everything else in Python is a tool that must have its types.
TESTS = re.compile(
    r"tests/(?:agent|bench|cli|devnet|fleet|package|real|reference|runbook|runtime)/|"
    r"tests/conftest.py|tests/support/driver_faults.py|tests/\w+/test_"
)


def newer(tracked: list[str], older: set[str], ending: str) -> list[str]:
    """Returns the tracked files with this ending that older.txt does not list."""
    return [path for path in tracked if path.endswith(ending) and path not in older]


def gone(tracked: list[str], older: set[str]) -> list[str]:
    """Returns a complaint for each file that older.txt lists but the tree does not have."""
    return [f"tests/lint/older.txt: there is no {path}" for path in sorted(older - set(tracked))]


def install_python_tools(build: Path) -> Path:
    """Returns the folder of ruff and mypy, after installing them if they are missing or linters.txt
    has changed."""
    folder, wanted = build / "lint-tools", HERE / "linters.txt"
    stamp = folder / wanted.name
    build.mkdir(parents=True, exist_ok=True)
    with open(build / "lint-tools.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # two lints need them, and can run at once
        if not stamp.exists() or stamp.read_bytes() != wanted.read_bytes():
            venv.create(folder, clear=True, with_pip=True)
            subprocess.run(
                [
                    folder / "bin/pip",
                    "install",
                    "--quiet",
                    "--disable-pip-version-check",
                    "-r",
                    wanted,
                ],
                check=True,
            )
            shutil.copy(wanted, stamp)
    return folder / "bin"


def run_linter(root: str, *words: str | Path) -> str:
    """Returns a linter's output, or "" if it has no complaint."""
    done = subprocess.run(
        words, cwd=root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )
    return (done.stdout or f"{words[0]}: status {done.returncode}") if done.returncode else ""


def lint_c(root: str, build: Path, tidy: str, files: list[str]) -> list[str]:
    options = ["--quiet", "--warnings-as-errors=*", *DEPTH]
    settings = [
        Path(root, path).read_text()
        for path in csource.tracked(root)
        if Path(path).name == ".clang-tidy"
    ]
    program = Path(tidy).stat()  # Debian's revisions of it all print the same version
    passed = verdicts.Verdicts(
        Path(root),
        build,
        repr([program.st_size, program.st_mtime, options, settings]),
        verdicts.find_folder(),
    )
    passed.forget_unused()

    def run_tidy(file: str) -> str:
        return run_linter(root, tidy, "-p", build, *options, file)

    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(lambda file: passed.lint_if_changed(file, run_tidy), files))


def lint_python(root: str, build: Path, files: list[str]) -> list[str]:
    if not files:
        return []
    tools = install_python_tools(build)
    source = [file for file in files if not TESTS.match(file)]
    return [
        run_linter(root, tools / "ruff", "check", "--no-cache", *files),
        run_linter(
            root,
            tools / "mypy",
            "--disallow-untyped-defs",
            "--follow-imports=silent",
            "--cache-dir",
            os.devnull,
            *source,
        )
        if source
        else "",
    ]


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: python3 -m tests.lint.newer ROOT BUILD")
    root, build = sys.argv[1], Path(sys.argv[2]).resolve()
    tracked, older = csource.tracked(root), set((HERE / "older.txt").read_text().split())
    c_files, python_files = newer(tracked, older, ".c"), newer(tracked, older, ".py")
    tidy = shutil.which(f"clang-tidy-{CLANG}")
    complaints = [*gone(tracked, older), *(lint_c(root, build, tidy, c_files) if tidy else [])]
    skipped = "" if tidy else f"clang-tidy-{CLANG} is not installed"
    try:
        complaints += lint_python(root, build, python_files)
    except (OSError, subprocess.CalledProcessError) as error:
        skipped = str(error)
    complaints = [text for text in complaints if text]
    print("\n".join(complaints))
    print(
        f"{len(c_files)} C files and {len(python_files)} of Python are newer than older.txt, "
        f"{len(complaints)} complaints"
    )
    if skipped:
        print(f"skipped: {skipped}")
    sys.exit(1 if complaints else SKIP if skipped else 0)


if __name__ == "__main__":
    main()
