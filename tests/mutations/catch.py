"""Checks that each broken variant of variants.txt is caught by the tests that it names.

python3 -m tests.mutations.catch simulator build/dev/tests/broken_simulator          the same for search, worlds, open, host, group, owner, life and vitals
python3 -m tests.mutations.catch units build/dev/tests/broken_unit_                  every variant of turns, by the unit tests that begin so
python3 -m tests.mutations.catch agent build/dev/tests/broken_agent_                 the same for the unit tests of the agent
python3 -m tests.mutations.catch worlds build/dev/tests/broken_worlds HALF_IS_ENOUGH     one of them, with how to repeat it
python3 -m tests.mutations.catch chaos build/dev/tests/broken_stagger                the real program, by the chaos test; 77 if that cannot run here
"""

import glob
import json
import os
import re
import subprocess
import sys

from tests.mutations import variants

SEEDS = 200
SOUND_SEEDS = 3
RANDOM_WORLDS = 1500
OPEN_WORLDS = 20000
DEPTHS = ("1", "2", "3")
Found = str | None  # the violation that was found, or None


def run_with_variant(number: int, *words: str) -> subprocess.CompletedProcess[str]:
    """Runs a command with this broken variant active; 0 is the correct program."""
    return subprocess.run(
        words,
        env={**os.environ, "STAGGER_VARIANT": str(number)},
        capture_output=True,
        text=True,
        check=False,
    )


def run_simulator(program: str, number: int, options: str) -> Found:
    """Runs the simulator on doubling batches of seeds, and returns the first violation."""
    options, _, first = options.partition(" --seeds ")
    begin = next_seed = int(first or 1) if number else 1
    end = begin + (SEEDS if number else SOUND_SEEDS)
    while next_seed < end:
        last = min(2 * next_seed - begin, end - 1)
        done = run_with_variant(
            number,
            program,
            *options.split(),
            "--seeds",
            f"{next_seed}..{last}",
            "--json",
            "-",
            "--quiet",
        )
        if done.returncode not in (0, 3, 4, 5):
            return None if number else done.stderr
        for row in map(json.loads, done.stdout.splitlines()):
            if row.get("violations"):
                return f"seed {row['seed']:<3} " + ",".join(
                    dict.fromkeys(v["invariant"] for v in row["violations"])
                )
        next_seed = last + 1
    return None


def run_search(program: str, number: int, world: str) -> Found:
    """Runs the exhaustive search twice: checking the draws themselves, and (--blind) only their
    effects. Both must find a violation."""
    rules = []
    for blind in ([], ["--blind"]):
        done = run_with_variant(number, program, world, *blind)
        found = re.match(r"VIOLATION of ([a-z-]+) ", done.stderr)
        if done.returncode == 1 and found:
            rules.append(found[1])
        else:
            return None
    return "; blind: ".join(rules)


def run_worlds(program: str, number: int, _: str) -> Found:
    """Runs the fixed scenes and then random worlds, and returns the first violation."""
    for words in (["--scenes"], ["--random", str(RANDOM_WORLDS)]):
        done = run_with_variant(number, program, *words)
        found = re.search(r"^VIOLATION (?:of|in the scene:) (.*)", done.stdout, re.MULTILINE)
        if done.returncode == 1 and found:
            return found[1]
    return None


def run_open_worlds(program: str, number: int, _: str) -> Found:
    """Runs random worlds of a chain without a pause, and returns the first violation."""
    done = run_with_variant(number, program, str(OPEN_WORLDS))
    found = re.match(r"VIOLATION of (.*), block", done.stdout)
    return found[1] if done.returncode == 1 and found else None


def run_host_model(program: str, number: int, options: str) -> Found:
    """Runs the search of a host, of its owner, of a version's life or of small groups, and returns
    the invariant that is violated."""
    done = run_with_variant(number, program, *options.split())
    found = re.match(r"VIOLATION of ([a-z-]+):", done.stdout)
    return found[1] if done.returncode == 1 and found else None


def deepen_host_model(program: str, number: int, _: str) -> Found:
    """Runs ever deeper searches of a host or of small groups, since a shallow one catches most
    variants in a fraction of the time."""
    return next(
        (found for depth in DEPTHS if (found := run_host_model(program, number, depth))), None
    )


def select_story(name: str) -> list[str]:
    """Returns the module and the arguments that play a stored story, or a cell of the table of
    troubles. Only the name of a cell has a slash."""
    if "/" not in name:
        return ["tests.chaos", "--stored", name, "--no-shrink"]
    return ["tests.chaos.table", name]


def run_chaos(program: str, number: int, options: str) -> Found:
    """Plays the story in the built tree that has the program. Only a violation of the named
    invariant counts, or any if nothing is broken."""
    invariant, story = options.split()
    path = os.path.abspath(program)
    done = run_with_variant(
        number,
        "env",
        "-C",
        str(variants.ROOT),
        sys.executable,
        "-B",
        "-m",
        *select_story(story),
        "--build",
        os.path.dirname(os.path.dirname(path)),
        "--program",
        path,
    )
    if done.returncode not in (0, 1) or not re.search("violated: | cells fail", done.stdout):
        print(done.stdout + done.stderr)
        sys.exit(done.returncode)
    # The line of a story begins with its name, and that of a cell with the time.
    found = re.search(
        rf"(?m)^(?:{story}:| +\d+:\d\d) {invariant if number else '[a-z-]+'}: (.*?)(?:, at |$)",
        done.stdout,
    )
    return found[1] if found else None


def units(programs: str, number: int, _: str) -> Found:
    """Runs the unit test programs whose paths start with `programs`, and returns the first
    failure."""
    for program in sorted(glob.glob(programs + "*")):
        done = run_with_variant(number, program)
        if done.returncode != 0:
            found = re.search(r"^\[  FAILED  \] (\w+)$", done.stderr, re.MULTILINE)
            return os.path.basename(program) + (f": {found[1]}" if found else "")
    return None


CATCHERS = {
    "simulator": run_simulator,
    "search": run_search,
    "worlds": run_worlds,
    "open": run_open_worlds,
    "host": deepen_host_model,
    "group": deepen_host_model,
    "owner": run_host_model,
    "life": run_host_model,
    "vitals": run_host_model,
    "chaos": run_chaos,
    "units": units,
    "agent": units,
}


def is_of_turns(variant: variants.Variant) -> bool:
    """Returns whether the variant breaks the rules of turns, that is, names none of the catchers
    worlds, host, group, owner, life, vitals, chaos and agent."""
    others = {"worlds", "host", "group", "owner", "life", "vitals", "chaos", "agent"}
    return variant.number > 0 and not others & {line.split()[0] for line in variant.catchers}


def catchers_of(variant: variants.Variant) -> list[str]:
    """Returns the catchers that the variant names. A variant of turns must also be caught by a unit
    test."""
    lacks_units = is_of_turns(variant) and "units" not in variant.catchers
    return [*variant.catchers, *(["units"] if lacks_units else [])]


def format_command(catcher: str, program: str, options: str) -> str:
    if catcher == "chaos":
        return f"python3 -m {' '.join(select_story(options.split()[1]))} --program {program} --log"
    return f"{program} {options}"


def main(catcher: str, program: str, names: list[str]) -> int:
    tried = missed = 0
    # options that must find nothing without a variant; the other catchers have their own tests for
    # that
    sound = set()
    for variant in variants.read((variants.ROOT / variants.LIST).read_text(encoding="utf-8")):
        for word, _, options in (line.partition(" ") for line in catchers_of(variant)):
            if word != catcher or (names and variant.name not in names):
                continue
            found = CATCHERS[catcher](program, variant.number, options)
            tried += 1
            missed += found is None
            print(
                f"{'SURVIVED' if found is None else 'caught  '} {variant.name:<21} "
                f"{found or ''}{options and ': ' + options}",
                flush=True,
            )
            if names:
                print(
                    f"repeat: STAGGER_VARIANT={variant.number} "
                    f"{format_command(catcher, program, options)}"
                )
            if catcher in ("simulator", "units", "agent", "host", "group", "chaos"):
                sound.add(options)
    alarms = [
        f"FALSE ALARM {found}: {options}"
        for options in sorted(sound)
        if (found := CATCHERS[catcher](program, 0, options))
    ]
    print("\n".join([*alarms, f"{tried} variants, {missed + len(alarms)} failures"]))
    return 1 if missed or alarms or not tried else 0


if __name__ == "__main__":
    if len(sys.argv) < 3 or sys.argv[1] not in CATCHERS:
        sys.exit(__doc__)
    sys.exit(main(sys.argv[1], sys.argv[2], sys.argv[3:]))
