"""Format lint: every C file looks as .clang-format says. With --fix it is made so.

Versions of clang-format differ in what they make of one configuration, so only version 14 counts;
exit 77 (skipped) where it is missing.

usage: python3 -m tests.lint.format ROOT [--fix]
"""
import re
import shutil
import subprocess
import sys

from tests.lint import csource

VERSION = "14"
AT_ONCE = 100  # files a process


def find_formatter():
    for name in ("clang-format-" + VERSION, "clang-format"):
        path = shutil.which(name)
        if path:
            said = subprocess.run([path, "--version"], stdout=subprocess.PIPE, text=True).stdout
            if re.search(rf"version {VERSION}\.", said):
                return path
    return None


def run(formatter, root, *arguments):
    return subprocess.run([formatter, "--style=file", *arguments], cwd=root, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True)


def main():
    if len(sys.argv) not in (2, 3) or sys.argv[2:] not in ([], ["--fix"]):
        sys.exit("usage: python3 -m tests.lint.format ROOT [--fix]")
    formatter = find_formatter()
    if not formatter:
        print(f"skipped: clang-format {VERSION} is not installed")
        sys.exit(77)
    root, files = sys.argv[1], csource.sources(sys.argv[1])
    if sys.argv[2:]:
        sys.exit(run(formatter, root, "-i", *files).returncode if files else 0)
    told = "".join(run(formatter, root, "--dry-run", "-Werror", *files[at:at + AT_ONCE]).stderr
                   for at in range(0, len(files), AT_ONCE))
    wrong = sorted(set(re.findall(r"^(\S+?):\d+:\d+: error: code should be clang-formatted", told, re.M)))
    for path in wrong:
        print(f"{path}: not as .clang-format says")
    print(f"{len(files)} files, {len(wrong)} to be formatted; the target `format` does it")
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
