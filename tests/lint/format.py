"""Checks that the files which older.txt does not list look as .clang-format says, or in Python as
ruff formats them. --fix makes them so.

Versions of a formatter differ in what they make of one configuration, so only clang-format 22 and
the ruff of linters.txt count. That is installed in BUILD/lint-tools.

usage: python3 -m tests.lint.format ROOT BUILD [--fix]
exit status: 77 where a formatter cannot be had, and there is no other complaint
"""

import re
import subprocess
import sys
from pathlib import Path

from tests.lint import csource, newer


def format_c(root: str, files: list[str], fixes: bool) -> str:
    """Checks or fixes these C files, and returns the complaints."""
    mode = ["-i"] if fixes else ["--dry-run", "-Werror"]
    said = newer.run_linter(root, f"clang-format-{newer.CLANG}", "--style=file", *mode, *files)
    wrong = sorted(set(re.findall(r"(?m)^(\S+?):\d+:\d+: error: code should be", said)))
    return "\n".join(f"{path}: not as .clang-format says" for path in wrong) or said


def format_python(root: str, build: Path, files: list[str], fixes: bool) -> str:
    """Checks or fixes these Python files, and returns the complaints."""
    ruff = newer.install_python_tools(build) / "ruff"
    mode = [] if fixes else ["--check"]
    return newer.run_linter(root, ruff, "format", "--no-cache", *mode, *files)


def main() -> None:
    if len(sys.argv) < 3 or sys.argv[3:] not in ([], ["--fix"]):
        sys.exit("usage: python3 -m tests.lint.format ROOT BUILD [--fix]")
    root, build, fixes = sys.argv[1], Path(sys.argv[2]).resolve(), bool(sys.argv[3:])
    older = set(csource.read(root, "tests/lint/older.txt").split())
    c_files = [path for path in csource.sources(root) if path not in older]
    python_files = [path for path in csource.sources(root, (".py",)) if path not in older]
    complaints, status = [], 0
    for run in (
        lambda: format_c(root, c_files, fixes),
        lambda: format_python(root, build, python_files, fixes),
    ):
        try:
            complaints += run().splitlines()
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"skipped: {error}")
            status = newer.SKIP
    if complaints:
        print(*complaints, sep="\n")
        sys.exit("The target `format` fixes these files.")
    sys.exit(status)


if __name__ == "__main__":
    main()
