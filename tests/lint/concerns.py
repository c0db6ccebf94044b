"""Every concern that `stagger status` can show has a scene in tests/runbook, in which an operator
types what is shown. A scene names the function of node/status/ that raises the concern and, if that
raises several, a piece of the call. The words for which a scene waits have to be in a text of the
program.

usage: python3 -m tests.lint.concerns ROOT
"""

import ast
import re
import sys
from collections.abc import Iterator
from typing import NamedTuple

from tests.lint import csource

RAISES = "concern_add"
BEGIN = r"(?<![\w>.])(\w+)\("


class Call(NamedTuple):
    """A place in node/status/ that raises a concern."""

    path: str
    function: str
    text: str  # as it is in the source, with one blank for each gap and string literals joined


class Scene(NamedTuple):
    """A scene of tests/runbook, with the C function and the piece of the call that it covers."""

    name: str
    function: str
    piece: str


def extract_call(text: str, begin: int) -> str:
    """Returns the C call that starts at `begin`, up to its closing parenthesis, on one line."""
    depth, code = 0, csource.TOKENS.sub(lambda m: "0" * len(m[0]), text)
    for at in range(begin, len(code)):
        depth += (code[at] == "(") - (code[at] == ")")
        if depth == 0 and code[at] == ")":
            return re.sub(r'" "', "", " ".join(text[begin : at + 1].split()))
    return text[begin:]


def calls(path: str, text: str) -> Iterator[Call]:
    """Yields the calls in a C file that raise a concern. A wrapper that only passes the text on
    counts at its callers."""
    text = csource.without_comments(text)
    lines = text.split("\n")
    bodies = {
        name: "\n".join(lines[first - 1 : last]) for name, first, last, _ in csource.functions(text)
    }
    passing = {
        name
        for name, body in bodies.items()
        if re.search(r"const char \*text\)", body.split("{")[0]) and RAISES in body
    }
    names = {RAISES, *passing}
    for function, body in bodies.items():
        if function not in names:
            yield from (
                Call(path, function, extract_call(body, found.start()))
                for found in re.finditer(BEGIN, body)
                if found[1] in names
            )


def scenes(text: str) -> Iterator[Scene]:
    """Yields the functions of a Python file that are decorated with @scene("function", "piece",
    ...)."""
    for one in ast.parse(text).body:
        for mark in one.decorator_list if isinstance(one, ast.FunctionDef) else []:
            if (
                isinstance(mark, ast.Call)
                and isinstance(mark.func, ast.Name)
                and mark.func.id == "scene"
            ):
                words = [str(word.value) for word in mark.args if isinstance(word, ast.Constant)]
                if words[0]:  # without an agent there is no concern, and still a line to type
                    yield Scene(
                        one.name if isinstance(one, ast.FunctionDef) else "",
                        words[0],
                        words[1] if len(words) > 1 else "",
                    )


def find_awaited_patterns(text: str) -> Iterator[tuple[str, str]]:
    """Yields (scene, regular expression) for each text that a scene expects from
    `stagger status`."""
    for one in ast.parse(text).body:
        if not isinstance(one, ast.FunctionDef):
            continue
        for mark in one.decorator_list:
            says = (
                [word.value for word in mark.keywords if word.arg == "says"] + mark.args[2:3]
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


def check_words(words: list[tuple[str, str]], said: str) -> Iterator[str]:
    """Yields a complaint for each awaited pattern that matches none of the program's texts in
    `said`."""
    for scene, pattern in words:
        yield from (
            f"tests/runbook: {scene} waits for {part!r}, which no text of the program has"
            for part in pattern.split("|")
            if not re.search(part, said)
        )


def check(raised: list[Call], played: list[Scene]) -> Iterator[str]:
    """Yields a complaint for each scene that does not match exactly one concern, and for each
    concern without a scene."""
    shown = set()
    for scene in played:
        meant = [
            call for call in raised if call.function == scene.function and scene.piece in call.text
        ]
        shown.update(meant)
        if len(meant) != 1:
            where = f"{scene.function}()" + (f" with {scene.piece!r}" if scene.piece else "")
            yield (
                f"tests/runbook: {scene.name} means one concern, "
                f"and node/status has {len(meant)} of {where}"
            )
    yield from (
        (
            f"{call.path}: no scene in tests/runbook shows what {call.function}() raises here: "
            f"{call.text[:200]}"
        )
        for call in raised
        if call not in shown
    )


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.concerns ROOT")
    root = sys.argv[1]
    files = csource.tracked(root)
    raised = [
        call
        for path in files
        if path.startswith("node/status/") and path.endswith(".c")
        for call in calls(path, csource.read(root, path))
    ]
    runbook = [path for path in files if path.startswith("tests/runbook/") and path.endswith(".py")]
    played = [scene for path in runbook for scene in scenes(csource.read(root, path))]
    words = [word for path in runbook for word in find_awaited_patterns(csource.read(root, path))]
    said = "\n".join(
        extract_string_literals(csource.read(root, path))
        for path in files
        if path.startswith(("coord/", "node/", "sim/devnet/")) and path.endswith(".c")
    )
    complaints = [*check(raised, played), *check_words(words, said)]
    print(
        *complaints,
        f"{len(raised)} concerns, {len(played)} scenes, {len(complaints)} complaints",
        sep="\n",
    )
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
