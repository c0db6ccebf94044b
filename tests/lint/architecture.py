"""Architecture lint: prints one line for each measure of the code's structure, and fails if one is
above its limit.

usage: python3 -m tests.lint.architecture ROOT
"""

import re
import sys
from collections.abc import Callable, Iterable

from tests.lint import csource
from tests.mutations import catch, variants

PARTS = re.compile(r"node/(?:agent|binary|guard|state|status|upgrade)/\w+\.c$")
CHAIN = re.compile(r'"(?:kira|dcl|cosmos)"|\bCHAIN_(?:KIRA|DCL|COSMOS)\b')
COMPARED = re.compile(
    r"[=!]=\s*(?:CHAIN_(?:KIRA|DCL|COSMOS)\b)|str\w*cmp\([^;]*\"(?:kira|dcl|cosmos)\""
)
DRIVER = re.compile(r"RUNTIME_DRIVER\) *[=!]=|str\w*cmp\([^;]*\"(?:docker|systemd|process)\"")
BROKEN = re.compile(r"\b(?:MUTATED|BROKEN)\(|MUTATION")
TRUST = re.compile(r"^\s+int64_t \w*(?:suspect|caught|distrust|liar)\w*_ms;")
STANDS = re.compile(r"\bapplied(?:\.n)? \+ 1 [=!]=|[=!]= \w*(?:->|\.)?applied(?:\.n)? \+ 1")

# What is decided when a step of a change has ended, or the node has exited with a version on trial
# (coord/change.h).
WAY = re.compile(r"^enum change_next \w+\(struct change \*")
# Questions in coord/README.md, and a pattern that every file named in the answer must contain.
DOORS = {
    "Where do I add a driver?": r"struct runtime_driver|SETTINGS_RUNTIMES|\bDOCKER_CONTAINER\b",
    "Where do I add a chain?": r"X\(kira\)|kira__",
    "How long does a simulated message take?": r"\bdelay_ms\(|\bGOSSIP_DELAY_MS\b",
}

OTHERS = re.compile(r"node/(?:agent|state|status)/")
# Details of an upgrade with a halt, which other modules must reach only through
# node/upgrade/halt.h.
HALT = re.compile(
    r"\b(?:ladder|roll|statement|halt_summary|halt_summarize)(?:\b|_)|\b(?:LADDER|ROLL)_"
)

LED = re.compile(r"node/upgrade/(?:halt\w*|reopen|rehearse|voters)\.[ch]$")

# Whatever stops, starts or changes the node, and the decision about it (coord/HOST.md).
ACTS = re.compile(r"\b(?:runtime_(?:step|kill|upgrade|supervise|rest|hurry)|owner_decide)\(")
OWNER = re.compile(r"node/(?:runtime/|agent/owner\.c$)")

Read = Callable[[str], str]


def count_declared_functions(text: str) -> int:
    return len(
        re.findall(
            r"^(?!static|typedef|struct \w+ \{)\w[\w \*()]*?\**\b\w+\([^;{]*\);",
            csource.bare(text),
            re.MULTILINE,
        )
    )


def build_call_graph(paths: Iterable[str], text_of: Read) -> dict[str, set[str]]:
    """Maps each C file to the other files whose functions it calls by name."""
    bare = {
        path: re.sub(r"__attribute__\(\(.*?\)\)+ ", "", csource.bare(text_of(path)))
        for path in paths
    }
    own = {path: {name for name, *_ in csource.functions(text)} for path, text in bare.items()}
    home = {
        name: path
        for path, names in own.items()
        for name in names
        if not re.search(rf"^static\b[^;{{]*\b{name}\(", bare[path], re.MULTILINE)
    }
    return {
        path: {
            home[name]
            for name in re.findall(r"\b(\w+)\s*\(", text)
            if name in home and name not in own[path]
        }
        for path, text in bare.items()
    }


def find_reachable_files(graph: dict[str, set[str]], start: str) -> set[str]:
    seen: set[str] = set()
    todo = [start]
    while todo:
        for other in graph[todo.pop()] - seen:
            seen.add(other)
            todo.append(other)
    return seen


def find_largest_cycle(graph: dict[str, set[str]]) -> list[str]:
    """Returns the largest set of files that all call one another, directly or indirectly."""
    far = {path: find_reachable_files(graph, path) for path in graph}
    rings = [sorted(other for other in far[path] if path in far[other]) for path in graph]
    return max(rings, key=len, default=[])


def find_matching_lines(paths: Iterable[str], text_of: Read, pattern: re.Pattern[str]) -> list[str]:
    """Returns `path:line` for each line that matches the pattern outside of comments."""
    return [
        f"{path}:{number}"
        for path in paths
        for number, line in enumerate(csource.without_comments(text_of(path)).split("\n"), 1)
        if pattern.search(line)
    ]


def uncaught(text: str) -> list[str]:
    """Returns the broken variants of turns that no unit test has to catch; test_broken_units tries
    the others."""
    return [
        variant.name
        for variant in variants.read(text)
        if catch.is_of_turns(variant) and "units" not in catch.catchers_of(variant)
    ]


def wrong_doors(readme: str, text_of: Read) -> list[str]:
    """Returns the files that the README names for a question of DOORS but that lack its pattern, or
    the question if its row is missing."""
    wrong = []
    for question, wanted in DOORS.items():
        row = next((line for line in readme.split("\n") if question in line), "")
        folder, files = "", []
        for above, name in re.findall(r"`([\w/]+/)?(\w+\.[ch])?`", row):
            folder = above or folder
            files += [folder + name] if name else []
        wrong += (
            [path for path in files if not re.search(wanted, text_of(path))]
            if files
            else [question]
        )
    return wrong


def measures(paths: list[str], text_of: Read) -> list[tuple[str, int, int, list[str]]]:
    """Returns (description, value, limit, places) for each measure."""
    ring = find_largest_cycle(
        build_call_graph([path for path in paths if PARTS.match(path)], text_of)
    )
    source = [path for path in paths if not path.startswith("tests/")]
    names = find_matching_lines(
        [path for path in paths if path.startswith("node/")], text_of, COMPARED
    )
    drivers = find_matching_lines(
        [path for path in source if re.match("node/(?!driver/)", path)], text_of, DRIVER
    )
    stands = find_matching_lines(
        [path for path in source if not path.startswith("sim/")], text_of, STANDS
    )
    broken = find_matching_lines(
        [path for path in paths if path.startswith("coord/")], text_of, BROKEN
    )
    trust = find_matching_lines(source, text_of, TRUST)
    halts = [
        path for path in paths if OTHERS.match(path) and find_matching_lines([path], text_of, HALT)
    ]
    own = sum(
        len(re.findall(r"\bstruct agent\b", csource.bare(text_of(path))))
        for path in paths
        if LED.match(path)
    )
    loose = [path for path in paths if re.match(r"proto/[^/]+$", path)]
    ways = {
        place.split(":")[0]
        for place in find_matching_lines(source, text_of, WAY)
        if not place.split(":")[0].endswith(".h")
    }
    acts = find_matching_lines(
        [path for path in paths if path.startswith("node/") and not OWNER.match(path)],
        text_of,
        ACTS,
    )
    missed = uncaught(text_of(variants.LIST) or "")
    doors = wrong_doors(text_of("coord/README.md") or "", text_of)
    return [
        (
            "files of the agent and its upgrades that call one another in a circle",
            len(ring),
            3,
            ring,
        ),
        (
            "functions between the agent and its upgrades",
            count_declared_functions(text_of("node/upgrade/upgrade.h")),
            11,
            [],
        ),
        ("files of the agent that know of an upgrade with a halt", len(halts), 3, halts),
        ("uses of struct agent in the files of an upgrade with a halt", own, 19, []),
        ("places that judge whether a node stands at an upgrade", len(stands), 1, stands),
        ("places that keep whether an endpoint tells the truth", len(trust), 1, trust),
        ("comparisons with a chain's name in node", len(names), 0, names),
        (
            "comparisons with a runtime driver's name outside of node/driver",
            len(drivers),
            0,
            drivers,
        ),
        ("lines of coord/ for broken variants", len(broken), 0, broken),
        ("files in no room of proto/", len(loose), 0, loose),
        ("ways to install a version, prove it and go back", len(ways), 1, sorted(ways)),
        ("steps on the node that bypass its owner", len(acts), 0, acts),
        ("broken variants of turns that no unit test has to catch", len(missed), 0, missed),
        (
            "wrong doors to a new driver, a new chain and the simulated network",
            len(doors),
            0,
            doors,
        ),
    ]


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.architecture ROOT")
    wrong = 0
    for what, count, limit, where in measures(
        csource.sources(sys.argv[1]), lambda path: csource.read(sys.argv[1], path)
    ):
        print(f"{count:6} (at most {limit}) {what}")
        wrong += count > limit
        if count > limit and where:
            print("       " + " ".join(where))
    sys.exit(1 if wrong else 0)


if __name__ == "__main__":
    main()
