"""Runs a command on a tree without changes, and records its result for tests/PROOF.md and
node/guide/TESTED.md.

    python3 -m tests.tools.record sh tests/run.sh long
    python3 -m tests.tools.proof
    python3 -m tests.tools.tested

tests/data/results.json keeps the latest result of each command, whether it has passed or not, with
the version, the commit and the processor.
Of earlier runs on the same commit it keeps the exit status and the minutes, so a repetition hides
no failure.
"""

import json
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from tests import SOURCE

RESULTS = SOURCE / "tests/data/results.json"
# The lines in which the tests say their figures.
FIGURES = re.compile(
    r"\d+% tests passed.*|\d+ passed, \d+ failed, \d+ skipped|^\d+ stories(?=;)|^violated: .*|"
    r"(?<=  )[a-z ]+: \d+ of \d+ rounds .*|\d+ (?:passed|failed).*(?= in \d)|"
    r"^\d[\d,]* (?:networks|histories)\b.*|the alarm has named the signer after \d+ s|"
    r"^passed only when repeated: .*"
)
PASSED_TEST = re.compile(r"(?m)^(\S+) +passed +\d+ s")  # in the table of resume.py


def ask_git(*words: str) -> str:
    return subprocess.run(
        ["git", *words], cwd=SOURCE, stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()


def name_processor() -> str:
    names = re.findall(r"(?m)^model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return f"{len(names)} cores of {names[0]}" if names else "an unknown processor"


def read_version() -> str:
    text = (SOURCE / "node/package/version.cmake").read_text()
    return str(re.findall(r"(?m)^set\(version (\S+)\)", text)[0])


def describe_origin(results: Iterable[dict[str, Any]]) -> str:
    """Returns the sentence with which a page names the versions and processors of its results."""
    versions, processors = set[str](), set[str]()
    for result in results:
        versions.add(result["version"])
        processors.add(result["processor"].partition(" @ ")[0].replace("(R)", ""))
    return (
        f"The recorded runs are of builds of stagger {' and '.join(sorted(versions))}, "
        f"on {' and '.join(sorted(processors))}."
    )


def add_result(results: dict[str, Any], command: str, result: dict[str, Any]) -> None:
    last = results.get(command)
    if last and last["commit"] == result["commit"]:
        result = {
            **result,
            "earlier": [
                *last.get("earlier", ()),
                {"status": last["status"], "minutes": last["minutes"]},
            ],
        }
    results[command] = result


def main(command: list[str]) -> int:
    if ask_git("status", "--porcelain", "--", ".", f":!{RESULTS.relative_to(SOURCE)}"):
        sys.exit("commit your changes first, since a result is recorded with its commit")
    commit, began, figures, passed = (
        ask_git("rev-parse", "--short=8", "HEAD"),
        time.monotonic(),
        list[str](),
        list[str](),
    )
    with subprocess.Popen(
        command, cwd=SOURCE, stdout=subprocess.PIPE, text=True, errors="replace"
    ) as process:
        for line in process.stdout or ():
            print(line, end="", flush=True)
            figures += FIGURES.findall(line)
            passed += PASSED_TEST.findall(line)
    results = json.loads(RESULTS.read_text()) if RESULTS.exists() else {}
    add_result(
        results,
        shlex.join(command),
        {
            "version": read_version(),
            "commit": commit,
            "processor": name_processor(),
            "minutes": round((time.monotonic() - began) / 60),
            "status": process.returncode,
            "figures": figures,
            **({"passed": passed} if passed else {}),
        },
    )
    RESULTS.write_text(json.dumps(results, indent=1, sort_keys=True) + "\n")
    return process.returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]) if sys.argv[1:] else __doc__)
