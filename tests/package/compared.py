"""What scripts and people had of an earlier release they have of this program: the comparisons of $STAGGER_SHARED/released/compare, with
that release's program, which is built from its commit.

    STAGGER=build/dev/stagger python3 -m tests.package.compared COMMIT [COMPARISON...]

They take root, for network namespaces. What a comparison calls gone or different is a fault here, unless ACCEPTED says why it is none.
"""
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from tests.package.scratch import SOURCE
from tests.package.test_update_from_release import build_release
from tests.support.net import SHARED, STAGGER, need_stagger, skip

COMPARE = SHARED / "released" / "compare"
PATIENCE_S = 3600
FAULT = re.compile(r"GONE |DIFFER |REFUSED NOW|MEANS ELSE|DEFAULT |ORDER |JUDGE:|HEARD:|.*DOES NOT COMPILE|.*DATA DIFFER|"
                   r"Traceback|[\w.]+(Error|Expired): ")
ACCEPTED = {
    r"DEFAULT \('notify', 'urgent'\)": "there are more kinds of messages",
    r"ORDER struct ladder": "a field of the release between them, which nobody initialises by position",
    r"\w+ +(json|status|streams) (cancel|pause|reboot|unpause) (while|again|--wait)": "a command within a turn takes effect, or names one that does",
    r"DIFFER hook .*STAGGER_TURN_TARGET: \['v2'\] -> \['empty', 'v2'\]": "it does: that reboot aims at no version",
    r"DIFFER hook .*STAGGER_TURN_TARGET: \['empty', 'v2'\] -> \['v2'\]": "it names one: in a maintenance, a reboot needs --end-maintenance",
    r"DIFFER streams run --check-config": "there are more notes",
    r"DIFFER submit-upgrade without chain ids": "they are this chain's",
    r"DIFFER --check-config where state lies beside": "backups hold it",
    r"\w+ +(json event GET|route named by the page) /events": "what the page reads comes from the program that serves it",
    r"DIFFER http FleetLock first pre-reboot": "who does not wait asks again",
    r"DIFFER FleetLock answers at once: \['False'\] -> \['True'\]": "likewise, so it does not take as long as a turn",
    r"DIFFER streams turns\b": "what it waits for, and how far it is",
    # they depend on when they were asked, or on a vote that came in time
    r"\w+ +(json |status |streams )?(agent\.dir|news|chain plan|tx vote|upgrade status|status --check \(a plan\))": "no alarm, or other votes",
}


class Comparison(NamedTuple):
    words: str  # the script and its arguments
    expected: tuple[str, ...] = ()  # patterns that must each match a separate line of its output


UNPAUSE = r"tx unpause (?:while the own node is down, new: 2|through the node of somebody else, ours runs, new: 0) "
COMPARISONS = {
    "values": Comparison("values.py OLD NEW"),
    "options": Comparison("helps.py OLD FULL_HELP"),
    "headers": Comparison("headers.py OLD_SOURCE NEW_SOURCE", ("new compiles",)),
    "changed": Comparison("changed.py OLD NEW", (UNPAUSE, UNPAUSE, *(f"cosmos, `{words}`, new: 0 " for words in
                                                                    ("status --check", "ok-to-stop", "turns --agent", "turns")))),
    "cross": Comparison("cross.py OLD NEW"),
    "cosmos": Comparison("cosmos.py OLD NEW"),
    "messages": Comparison("messages.py OLD NEW", ("away begins critical", "away over info")),
    "backups": Comparison("backups.sh OLD NEW", ("the data are whole",)),
    "backup": Comparison("backup.py OLD NEW", ("new: backup make in a maintenance: 0 ", "new: backup restore latest in a maintenance: 0 ",
                                               "new: status: 0 ")),
    "ladder": Comparison("ladder.py OLD NEW", ("new: upgrade retry: 2 ", "new: upgrade status: 0 ")),
    # Either program is run again on four hosts. On the one whose agent.conf has a secret, releases differ in who owns that file.
    "setup": Comparison("setup.py OLD NEW", (*(r" changes \[\]",) * 6,
                                             *(r" changes \[('/etc/stagger/agent.conf: (only its owner|belongs to (kira|stagger))[^']*')?\]",) * 2, "OK$")),
    "command": Comparison("command.py OLD NEW", ("reinit does all, new: check 0, reboot 0 ", "reinit starts it, start does more, new: check 0, reboot 0 ")),
    "kira": Comparison("live.py OLD NEW"),
    "dcl": Comparison("live.py OLD NEW --chain dcl"),
    "sim": Comparison("sim.py OLD NEW OLD_SOURCE/sim/scenarios"),
    "turns": Comparison("mixed.py OLD NEW turns", ("every agent hears of every other",)),
    "back": Comparison("mixed.py OLD NEW back", ("every agent hears of every other",)),
    "half": Comparison("mixed.py OLD NEW half", ("every agent hears of every other",)),
    "fork": Comparison("mixed.py OLD NEW fork", ("fork-2 is proven, and every agent follows it", r"v0\.4\.15-no-start was left")),
}


def find_faults(comparison: Comparison, said: str) -> list[str]:
    """Returns the lines of a comparison's output that report a difference not in ACCEPTED, and the expected lines that are
    missing."""
    lines = said.splitlines()
    empty = tuple(re.findall(r"^(GONE +json .*?\[\]) \[", said, re.MULTILINE))  # lists that were empty, so their fields could not be seen
    wrong = [line for line in lines if FAULT.match(line) and not any(re.match(known, line) for known in ACCEPTED)
             and not (empty and line.startswith(empty))]
    left = list(lines)
    for wanted in comparison.expected:
        found = next((line for line in left if re.search(wanted, line)), None)
        if found is None:
            wrong.append(f"no line with: {wanted}")
        else:
            left.remove(found)
    return wrong


def write_full_help(folder: Path) -> Path:
    """Returns a wrapper whose `--help` lists every command and option, as that of the releases does."""
    wrapper = folder / "full-help"
    wrapper.write_text(f'#!/bin/sh\ncase "$*" in *--help) set -- "$@" --all ;; esac\nexec {shlex.quote(STAGGER)} "$@"\n')
    wrapper.chmod(0o700)
    return wrapper


def run_comparison(comparison: Comparison, release: Path, folder: Path) -> list[str]:
    """Runs one comparison against the release that is built in `release`, and returns its faults."""
    places = {"OLD_SOURCE": release / "source", "NEW_SOURCE": SOURCE, "OLD": release / "build" / "stagger", "NEW": STAGGER,
              "FULL_HELP": write_full_help(release)}
    words = re.sub("|".join(places), lambda name: str(places[name[0]]), comparison.words).split()
    shell = ["bash"] if words[0].endswith(".sh") else ["python3", "-B"]  # the one on the path, which has what they import
    environment = {**os.environ, "OLD_TESTS": str(release / "source/tests"), "NEW_TESTS": str(SOURCE / "tests"), "TMPDIR": str(folder)}
    if words[0] == "setup.py":  # it imports test_setup and cli_case by their bare names
        environment["PYTHONPATH"] = os.pathsep.join(str(SOURCE / part) for part in ("", "tests/cli", "tests/support"))
    with subprocess.Popen(["./ns", *shell, *words], cwd=COMPARE, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as process:
        signal.signal(signal.SIGTERM, lambda *_: process.kill())  # and the namespace with it
        said, _ = process.communicate(timeout=PATIENCE_S)
    return find_faults(comparison, said)


def main() -> None:
    commit, *names = sys.argv[1:]
    need_stagger()
    if not COMPARE.exists() or os.geteuid():
        skip("there is nothing to compare with, or this is not root")
    if subprocess.run(["git", "-C", SOURCE, "cat-file", "-e", commit], stderr=subprocess.DEVNULL, check=False).returncode:
        skip(f"the commit {commit} is not in this clone")
    bad = 0
    with tempfile.TemporaryDirectory(prefix="compared-") as place:
        release = Path(place)
        build_release(commit, release, False)
        for name in names or COMPARISONS:
            (release / name).mkdir()
            wrong = run_comparison(COMPARISONS[name], release, release / name)
            print(f"{name}: {len(wrong)} faults", *wrong, sep="\n    ", flush=True)
            if wrong:
                print(f"    again: STAGGER={STAGGER} python3 -m tests.package.compared {commit} {name}")
            bad += len(wrong)
    sys.exit(1 if bad else 0)


if __name__ == "__main__":
    main()
