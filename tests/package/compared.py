"""What scripts and people had of the last release they have of this program: the comparisons of
$STAGGER_SHARED/released/compare, with that release's program, which is built from its commit.

    STAGGER=build/dev/stagger python3 -m tests.package.compared [COMPARISON...]

They take root, for network namespaces. What a comparison calls gone or different is a fault here,
unless NO_INTERFACE says why no script relies on it. That follows the README of
$STAGGER_SHARED/released.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

from tests import SOURCE
from tests.support.net import SHARED, STAGGER, need_stagger, skip
from tests.support.releases import LAST_RELEASE, build_release, find_release_source, need_commit

COMPARE = SHARED / "released" / "compare"
PATIENCE_S = 3600
AT_ONCE = 3  # comparisons, which mostly wait
FAULT = re.compile(
    r"GONE |DIFFER |REFUSED NOW|MEANS ELSE|DEFAULT |ORDER |JUDGE:|HEARD:|"
    r"VALUE enum \w+(?<!_COUNT) |\S+: (fatal )?error: |.*undefined reference|.*DATA DIFFER|"
    r"Traceback|[\w.]+(Error|Expired): "
)
DIFFERENCE = ("GONE", "DIFFER")
QUOTED_ANSWER = re.compile(r": its own program ends with .*")
# The two programs do not see the same blocks in these. live.py gives each a network of its own,
# where a vote can be late. cross.py asks one after the other, and an epoch can begin in between.
FOLLOW_A_CHAIN = ("live.py", "cross.py")
NO_INTERFACE = {
    r"DIFFER streams (run --check-config|turns\b.*): \['out (-|err)'\] -> \['out (-|err)'\]": (
        "notes for people, next to an unchanged answer"
    ),
    (
        r"\w+ +(json event GET|route named by the page) /events "
        r"(\.warnings|\.missed|\.mine\.when|\[)"
    ): "`watch --agent` does not need that",
    r"GONE +(json )?agent\.dir": (
        "files in agent.dir are migrated, and some exist only after an alert"
    ),
    r"(\S+: error: .|VALUE enum )(LINE|OUTLOOK)_": "their headers are not installed",
    r"\S+: error: initialization of .(.*). from incompatible pointer type .\1. ": (
        "the comparison declares a nested struct a second time"
    ),
}


class Comparison(NamedTuple):
    words: str  # the script and its arguments
    expected: tuple[str, ...] = ()  # patterns that must each match a separate line of its output


UNPAUSE = (
    r"tx unpause (?:while the own node is down, new: 2|through the node of somebody else, "
    r"ours runs, new: 0) "
)
COMPARISONS = {
    "values": Comparison("values.py OLD NEW"),
    "options": Comparison("helps.py OLD FULL_HELP"),
    "headers": Comparison("headers.py OLD_SOURCE NEW_SOURCE", ("^new functions:",)),
    "changed": Comparison(
        "changed.py OLD NEW",
        (
            UNPAUSE,
            UNPAUSE,
            *(
                f"cosmos, `{words}`, new: 0 "
                for words in ("status --check", "ok-to-stop", "turns --agent", "turns")
            ),
        ),
    ),
    "cross": Comparison("cross.py OLD NEW"),
    "cosmos": Comparison("cosmos.py OLD NEW"),
    "messages": Comparison("messages.py OLD NEW", ("away begins critical", "away over info")),
    "backups": Comparison("backups.sh OLD NEW", ("the data are whole",)),
    "backup": Comparison(
        "backup.py OLD NEW",
        (
            "new: backup make in a maintenance: 0 ",
            "new: backup restore latest in a maintenance: 0 ",
            "new: status: 0 ",
        ),
    ),
    "ladder": Comparison(
        "ladder.py OLD NEW", ("new: upgrade retry: 2 ", "new: upgrade status: 0 ")
    ),
    # Either program is run again on four hosts. On the one whose agent.conf has a secret, releases
    # differ in who owns that file.
    "setup": Comparison(
        "setup.py OLD NEW",
        (
            *(r" changes \[\]",) * 6,
            *(
                (
                    r" changes \[('/etc/stagger/agent.conf: "
                    r"(only its owner|belongs to (kira|stagger))[^']*')?\]"
                ),
            )
            * 2,
            "OK$",
        ),
    ),
    "command": Comparison(
        "command.py OLD NEW",
        (
            "reinit does all, new: check 0, reboot 0 ",
            "reinit starts it, start does more, new: check 0, reboot 0 ",
        ),
    ),
    "kira": Comparison("live.py OLD NEW", ("facts of the old one",)),
    "dcl": Comparison("live.py OLD NEW --chain dcl", ("facts of the old one",)),
    "sim": Comparison("sim.py OLD NEW OLD_SOURCE/sim/scenarios"),
    "turns": Comparison("mixed.py OLD NEW turns", ("every agent hears of every other",)),
    "back": Comparison("mixed.py OLD NEW back", ("every agent hears of every other",)),
    "half": Comparison("mixed.py OLD NEW half", ("every agent hears of every other",)),
    "fork": Comparison(
        "mixed.py OLD NEW fork",
        ("fork-2 is proven, and every agent follows it", r"v0\.4\.15-no-start was left"),
    ),
    "rights": Comparison("rights.py OLD NEW", ("^0 differ",)),
    "sim_options": Comparison("sim_options.py OLD FULL_HELP", ("^0 differ",)),
    "update": Comparison(
        "update.py OLD NEW", ("in the end: (IDLE|DONE), signing True", "replay: 0 ") * 10
    ),
    "plan_kira": Comparison("plans.py OLD NEW kira", (r"arrived: \[True, True, True, True\]",)),
    "plan_dcl": Comparison("plans.py OLD NEW dcl", (r"arrived: \[True, True, True, True\]",)),
}


def find_faults(comparison: Comparison, said: str) -> list[str]:
    """Returns the lines of a comparison's output that report a difference which is not accepted,
    and the expected lines that are missing."""
    lines = said.splitlines()
    # lists that were empty, so their fields could not be seen
    empty = tuple(re.findall(r"^(GONE +json .*?\[\]) \[", said, re.MULTILINE))
    wrong = [
        line
        for line in lines
        if FAULT.match(line)
        and not any(re.match(known, line) for known in NO_INTERFACE)
        and not (empty and line.startswith(empty))
    ]
    left = list(lines)
    for wanted in comparison.expected:
        found = next((line for line in left if re.search(wanted, line)), None)
        if found is None:
            wrong.append(f"no line with: {wanted}")
        else:
            left.remove(found)
    return wrong


def write_full_help(folder: Path) -> Path:
    """Returns a wrapper whose `--help` lists every command and option, as that of the releases
    does."""
    wrapper = folder / "full-help"
    wrapper.write_text(
        '#!/bin/sh\ncase "$*" in *--help) set -- "$@" --all ;; esac\n'
        f'exec {shlex.quote(STAGGER)} "$@"\n'
    )
    wrapper.chmod(0o700)
    return wrapper


def write_compiler(folder: Path) -> None:
    """Writes a `gcc` that compiles the core's sources as C23, where headers.py asks for C11."""
    wrapper = folder / "gcc"
    wrapper.write_text(
        '#!/bin/sh\ncase "$*" in *-std=gnu11*) set -- "$@" -std=gnu23 ;; esac\n'
        f'exec {shlex.quote(shutil.which("gcc") or "/usr/bin/gcc")} "$@"\n'
    )
    wrapper.chmod(0o700)


def run_comparison(comparison: Comparison, release: Path, folder: Path) -> str:
    """Runs one comparison against the program of a release, and returns its output. Its namespace
    ends with this process."""
    source = find_release_source(release)
    places = {
        "OLD_SOURCE": source,
        "NEW_SOURCE": SOURCE,
        "OLD": release,
        "NEW": STAGGER,
        "FULL_HELP": write_full_help(folder),
    }
    words = [
        re.sub("|".join(places), lambda name: str(places[name[0]]), word)
        for word in comparison.words.split()
    ]
    # the one on the path, which has what they import
    shell = ["bash"] if words[0].endswith(".sh") else ["python3", "-B"]
    write_compiler(folder)
    environment = {
        **os.environ,
        "PATH": f"{folder}:{os.environ['PATH']}",
        "OLD_TESTS": str(source / "tests"),
        "NEW_TESTS": str(SOURCE / "tests"),
        "TMPDIR": str(folder),
    }
    environment.pop("PYTHONPATH", None)
    return subprocess.run(
        ["setpriv", "--pdeathsig", "KILL", "./ns", *shell, *words],
        cwd=COMPARE,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=PATIENCE_S,
        check=False,
    ).stdout


def list_faults(comparison: Comparison, release: Path) -> list[str]:
    with tempfile.TemporaryDirectory(prefix="compared-") as folder:
        Path(folder).chmod(0o755)  # some commands run as other users
        return find_faults(comparison, run_comparison(comparison, release, Path(folder)))


def drop_passing_differences(first: list[str], second: list[str]) -> list[str]:
    """Returns the faults of a second run, without the differences that the first has not shown. A
    quoted answer has heights and times, so it need not be the same."""
    seen = {QUOTED_ANSWER.sub("", line) for line in first}
    return [
        line
        for line in second
        if not line.startswith(DIFFERENCE) or QUOTED_ANSWER.sub("", line) in seen
    ]


def count_faults(name: str, release: Path) -> int:
    """Runs the comparison of this name, and prints its faults. Where it follows a running chain, a
    changed interface is one that shows twice."""
    comparison = COMPARISONS[name]
    wrong = list_faults(comparison, release)
    if (
        wrong
        and comparison.words.startswith(FOLLOW_A_CHAIN)
        and all(line.startswith(DIFFERENCE) for line in wrong)
    ):
        print("\n    ".join([f"{name} is repeated, because of:", *wrong]), flush=True)
        wrong = drop_passing_differences(wrong, list_faults(comparison, release))
    again = [f"again: STAGGER={STAGGER} python3 -m tests.package.compared {name}"] if wrong else []
    print("\n    ".join([f"{name}: {len(wrong)} faults", *wrong, *again]), flush=True)
    return len(wrong)


def main() -> None:
    need_stagger()
    if not COMPARE.exists() or os.geteuid():
        skip("there is nothing to compare with, or this is not root")
    need_commit(LAST_RELEASE)
    release = build_release(Path(STAGGER).parent, LAST_RELEASE)
    names = sys.argv[1:] or COMPARISONS
    with ThreadPoolExecutor(AT_ONCE) as pool:
        faults = sum(pool.map(lambda name: count_faults(name, release), names))
    sys.exit(1 if faults else 0)


if __name__ == "__main__":
    main()
