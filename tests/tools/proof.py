"""Writes tests/PROOF.md: for each invariant its checker, the broken variants that it catches, the
model that explores it, and the search of small worlds that demands it.

    python3 -m tests.tools.proof            needs build/dev/tests/broken_simulator and broken_search
    python3 -m tests.tools.proof --check    fails if the page is not what would be written

Names come from coord/README.md and the chaos test's judges, and variants from running them.
"""
import collections
import re
import subprocess
import sys
import textwrap
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PAGE = SOURCE / "tests" / "PROOF.md"
# Properties of tests/model/draw.pml that stand for an invariant; the others are about one agent's doings,
# which the model leaves out.
MODELS = {
    "floor": "FLOOR, THIRDS",
    "budget": "FLOOR",
    "pause-by-permit": "EPOCH, SAME",
    "one-pause": "ONE_PAUSE",
    "pause-expires": "IN_FLIGHT, EPOCH",
    "joins-bounded": "ONE_TURN",
}


SEARCH = ("search_judge.c", "search_local.c", "search_sets.c")


def invariants():
    """The names of the table in coord/README.md, in its order."""
    text = (SOURCE / "coord" / "README.md").read_text()
    table = text[text.index("| name | sentence |"):]
    return re.findall(r"^\| `([a-z-]+)` \| .* \|$", table[: table.index("\n\n")], re.MULTILINE)


def caught(catcher, pattern):
    """invariant -> the broken variants that violate it before these checks, and how many were tried."""
    program = SOURCE / "build" / "dev" / "tests" / f"broken_{catcher}"
    if not program.exists():
        sys.exit(f"there is no {program}; run `cmake --build --preset dev` first")
    out = subprocess.run([sys.executable, "-B", "-m", "tests.mutations.catch", catcher, program], cwd=SOURCE, capture_output=True, text=True,
                         check=True).stdout
    found = collections.defaultdict(list)
    for name, violated in re.findall(rf"^caught +(\S+) +{pattern}: ", out, re.MULTILINE):
        for invariant in dict.fromkeys(re.split(",|; blind: ", violated)):
            found[invariant].append(name)
    return found, int(out.splitlines()[-1].split()[0])


def checkers(path):
    """invariant -> the function of this file that looks at it."""
    found, function = {}, ""
    for line in (SOURCE / path).read_text().splitlines():
        start = re.match(r"^(?:static )?\w+ \*?(\w+)\(", line)
        function = start.group(1) if start else function
        for name in re.findall(r'"([a-z]+(?:-[a-z]+)*)"', line):
            found.setdefault(name, function)
    return found


def searched():
    """invariant -> the function with which the search of small worlds looks at it."""
    return {name: function for file in SEARCH for name, function in checkers(f"tests/model/{file}").items()}


HEAD = """# What is checked, and how

For an operator: stagger does not take down more validators than the chain can spare. On KIRA and DCL it stops a node only once the chain no longer
counts on it, and leaves no validator paused. A Cosmos validator cannot leave the set, so it misses blocks during its turn. [coord/README.md](../coord/README.md#invariants) says this exactly, as invariants. `python3 -m tests.tools.proof` writes this
page.

The searches of the rule, of groups and of the host's decisions are exhaustive within their bounds.
The simulator, the chaos test and all tests with real nodes only take samples.
[TESTED.md](../node/guide/TESTED.md) says what has run with real programs.

- **Simulator:** `sim/world/checks.c` checks every invariant after every step and every block.
- **Broken variants:** `tests/mutations/variants.txt` breaks the rule in {variants} ways, one mistake at a time. The simulator notices all of
  them, the search the {small} that it can.
- **Model:** spin explores the rule itself: [model/README.md](model/README.md).
- **Search:** the core's own code, in all histories of small networks: [model/README.md](model/README.md#the-search-of-small-worlds).

|invariant|checked in the simulator by|which catches|model|checked in the search by|which catches|
|---|---|---|---|---|---|
"""
OPEN = """
## The open draw

`open_search` draws small networks with late stops, liars, agents that have just started, wrong clocks, halts and changing sets, and checks
[the promise](../coord/OPEN.md#5-the-promise) in every block. It is a sample, and notices all {open} broken variants.
`tests/reference/open_draw.py` implements the page a second time and compares random draws.
"""
GROUP = """
## Groups

`group_search` plays the histories of five kinds of group with three nodes, and checks [the promise](../coord/GROUP.md#2-the-promise): `keep`,
`one-version`, `progress`, and `at-once` for a node that is not healthy. It notices all of these broken variants:

{names}.
"""
HOST = """
## The agent's host

The [chaos test](chaos/README.md) runs the real program on real files, and `tests/chaos/judge/` judges it. It samples stories, and proves
nothing: about one new story in a hundred shows a fault of the program or of the judge. Where the last column is empty, no broken variant shows that the check would notice a fault.
The last three invariants are those of [the table of halts](chaos/halts/README.md).

`host_search` explores the pure
decisions about a start, about a spare with the key and about a new version, and notices all {host} broken variants of them. For `no-more-rights`,
`tests/cli/test_root_rights.py` also types every command as root in a hostile home. `life_search` runs the table of a version's life with the owner of the
node, on a host for each driver, and notices {life} broken variants.

|invariant|checked in the chaos test by|which catches (with this stored story or cell)|
|---|---|---|
"""


def row(*cells):
    return f"|{'|'.join(cells)}|\n"


def list_host_rows():
    """Returns a row for each invariant of the chaos test."""
    judge = (SOURCE / "tests" / "chaos" / "judge" / "__init__.py").read_text()
    broken = re.findall(r"^([A-Z_]+)  .*\n    by chaos ([a-z-]+) (\S+)$", (SOURCE / "tests" / "mutations" / "variants.txt").read_text(), re.MULTILINE)
    networks = (SOURCE / "tests" / "chaos" / "networks" / "judge.py").read_text()
    halts = (SOURCE / "tests" / "chaos" / "halts" / "checks.py").read_text()
    checks = re.findall(r'"([a-z-]+)"[:,]\s+(check_\w+)', judge + networks + halts)
    return [row(f"`{name}`", ", ".join(f"`{function}()`" for checked, function in checks if checked == name),
                ", ".join(f"{variant} ({story})" for variant, by, story in broken if by == name)) for name in dict(checks)]


def list_group_variants():
    """Returns the names of the variants that the search of groups catches, in lines."""
    names = re.findall(r"^([A-Z_]+)  .*\n    by group$", (SOURCE / "tests" / "mutations" / "variants.txt").read_text(), re.MULTILINE)
    return textwrap.fill(", ".join(names), 150)


def page():
    found, variants = caught("simulator", r"seed \d+ +([a-z,-]+)")
    small, small_variants = caught("search", "([a-z-]+; blind: [a-z-]+)")
    functions, places, names = checkers("sim/world/checks.c"), searched(), invariants()
    upgrades = checkers("sim/upgrade/checks.c")
    names += sorted(set(found) & set(upgrades) - set(names))
    functions = upgrades | functions
    lost = set(found) - set(names)
    if lost:
        sys.exit(f"coord/README.md does not list {', '.join(sorted(lost))}")
    text = HEAD.format(variants=variants, small=small_variants)
    for name in names:
        text += row(f"`{name}`", f"`{functions.get(name, '?')}()`", ", ".join(found[name]), MODELS.get(name, ""),
                    f"`{places[name]}()`" if name in places else "", ", ".join(small[name]))
    text += OPEN.format(open=(SOURCE / "tests" / "mutations" / "variants.txt").read_text().count("\n    by open\n"))
    text += GROUP.format(names=list_group_variants())
    listed = (SOURCE / "tests" / "mutations" / "variants.txt").read_text()
    text += HOST.format(host=listed.count("\n    by host\n"), life=listed.count("\n    by life\n"))
    return text + "".join(list_host_rows())


def main(check):
    text = page()
    if check:
        same = PAGE.exists() and PAGE.read_text() == text
        print("tests/PROOF.md is up to date" if same else "tests/PROOF.md is out of date; run python3 -m tests.tools.proof")
        return 0 if same else 1
    PAGE.write_text(text)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:] == ["--check"]))
