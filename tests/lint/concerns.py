"""Every problem of node/problem/rows.h has a scene in tests/runbook, in which an operator types
what `stagger status` shows, or a different test that names its code. The codes in UNPLAYED have
neither, and that list only gets shorter. The words for which a scene waits have to be in a text of
the program. No cause and no sentence of a step has a command in it.

usage: python3 -m tests.lint.concerns ROOT
"""

import ast
import re
import sys
from collections.abc import Iterator

from tests.lint import csource

ROWS = "node/problem/rows.h"
SENTENCE_TAKERS = "problem_explain|problem_make_because|advice_(?:say|offer|mention|add_condition)"
UNPLAYED = "tests/lint/unplayed_problems.txt"


def list_codes(rows: str) -> dict[str, str]:
    """Returns the name in C of each code of the table."""
    return {code: name for name, code in re.findall(r'(?m)^ROW\((\w+), "([^"]+)"', rows)}


def list_scene_codes(text: str) -> Iterator[str]:
    """Yields the codes that a Python file passes to @scene() or wait_for()."""
    for call in ast.walk(ast.parse(text)):
        if isinstance(call, ast.Call) and ast.unparse(call.func) in ("scene", "world.wait_for"):
            yield from (str(word.value) for word in call.args if isinstance(word, ast.Constant))


def find_awaited_patterns(text: str) -> Iterator[tuple[str, str]]:
    """Yields (scene, regular expression) for each text that a scene expects from
    `stagger status`."""
    for one in ast.parse(text).body:
        if not isinstance(one, ast.FunctionDef):
            continue
        for mark in one.decorator_list:
            says = (
                [word.value for word in mark.keywords if word.arg == "says"]
                if isinstance(mark, ast.Call)
                else []
            )
            yield from (
                (one.name, str(word.value)) for word in says if isinstance(word, ast.Constant)
            )
        for part in ast.walk(one):
            if isinstance(part, ast.Return) and isinstance(part.value, ast.Dict):
                yield from (
                    (one.name, str(key.value))
                    for key in part.value.keys
                    if isinstance(key, ast.Constant)
                )


def extract_string_literals(text: str) -> str:
    """Returns the string literals of a C file, one on each line, with adjacent ones joined."""
    return "\n".join(
        found[1:-1].replace('\\"', '"')
        for found in re.findall(
            r'"(?:\\.|[^"\\\n])*"', re.sub(r'"\s*"', "", csource.without_comments(text))
        )
    )


def find_commands_in_sentences(text: str) -> Iterator[str]:
    """Yields the calls in a C file that put a command into a problem's cause or a step's sentence."""
    code = re.sub(r'"\s*"', "", csource.without_comments(text))
    for call in re.finditer(rf'\b({SENTENCE_TAKERS})\((?:"(?:\\.|[^"\\\n])*"|[^";])*;', code):
        if re.search(r"`(%s|[a-z]{2})", call[0]):
            yield call[1]


def check_words(words: list[tuple[str, str]], said: str) -> Iterator[str]:
    """Yields a complaint for each awaited pattern that matches none of the program's texts in
    `said`."""
    for scene, pattern in words:
        yield from (
            f"tests/runbook: {scene} waits for {part!r}, which no text of the program has"
            for part in pattern.split("|")
            if not re.search(part, said)
        )


def check(codes: dict[str, str], played: set[str], tests: str, unplayed: set[str]) -> Iterator[str]:
    """Yields a complaint for each code that the table lacks, and for each problem that neither a
    scene nor the text of the other `tests` names."""
    for code in sorted(played - codes.keys()):
        yield f"tests/runbook: a scene waits for {code!r}, which {ROWS} does not have"
    for code in sorted(unplayed - (codes.keys() - played)):
        yield f"{UNPLAYED}: remove {code!r}, which has a scene or is no code"
    for code, name in codes.items():
        if code not in played | unplayed and not re.search(rf'"{code}"|\bPROBLEM_{name}\b', tests):
            yield f"{ROWS}: no scene in tests/runbook shows {code!r}, and no other test names it"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.concerns ROOT")
    root = sys.argv[1]
    files = csource.tracked(root)
    codes = list_codes(csource.read(root, ROWS))
    runbook = [path for path in files if path.startswith("tests/runbook/") and path.endswith(".py")]
    played = {code for path in runbook for code in list_scene_codes(csource.read(root, path))}
    tests = "\n".join(
        csource.read(root, path)
        for path in files
        if path.startswith("tests/") and path.endswith((".py", ".c")) and path not in runbook
    )
    unplayed = set(re.findall(r"(?m)^[a-z-]+", csource.read(root, UNPLAYED)))
    words = [word for path in runbook for word in find_awaited_patterns(csource.read(root, path))]
    said = "\n".join(
        extract_string_literals(csource.read(root, path))
        for path in files
        if path.startswith(("coord/", "node/", "sim/devnet/")) and path.endswith((".c", ".h"))
    )
    complaints = [*check(codes, played, tests, unplayed), *check_words(words, said)]
    complaints += [
        f"{path}: {call}() has a command in its sentence; make that the command of a step"
        for path in files
        if path.startswith("node/") and path.endswith(".c")
        for call in find_commands_in_sentences(csource.read(root, path))
    ]
    print(
        *complaints,
        f"{len(codes)} problems, {len(played)} of them in scenes, {len(complaints)} complaints",
        sep="\n",
    )
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
