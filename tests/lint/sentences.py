"""Finds code that decides by the wording of a message, so that any message can be reworded.

It reports each search or comparison whose pattern is written out, and is either several words, or
a word or a punctuation mark that is looked for in a text for people. Instead, read the failure's
kind, or add another program's wording to node/base/phrase.c. A mark that one part of stagger writes
for another is a macro that both use. sentences.txt lists the patterns that are none of these, each
with its reason.

usage: python3 -m tests.lint.sentences ROOT
"""

import re
import sys
from collections.abc import Iterator
from typing import NamedTuple

from tests.lint import csource

LISTED = "tests/lint/sentences.txt"
ALL = "anything"
FOLDERS = ("coord/", "node/")
STRING = r'"(?:\\.|[^"\\\n])*"'
SEARCHES = re.compile(
    r"\b(?:strstr|strcasestr|memmem|strn?cmp|strn?casecmp|text_starts_with|sscanf|fnmatch|strr?chr)"
    r"\("
)
ARGUMENT_TOKEN = re.compile(rf"{STRING}|'(?:\\.|[^'\\\n])*'|[][(),]")
CONSTANT = re.compile(
    rf"#define (\w+)[ \\\n]+((?:{STRING}[ \\\n]*)+)"
    rf"|\b(\w+)\[\] =\s*((?:{STRING}\s*)+|\{{(?:{STRING}|[^;\"])*\}})"
)
CONVERSION = re.compile(r"%\*?\d*(?:\[\^?\]?[^]]*\]|[a-z]*)|\\.")
WORDS = re.compile(r"[A-Za-z]{2}:? +[A-Za-z]{2}")
WORD = re.compile(r"[A-Za-z]{3}")
WORD_OF_SENTENCE = re.compile(r"[a-z]{3}:? $")  # the space shows that further words follow
PUNCTUATION = re.compile(r"'[`:;,.]'")
MESSAGE = re.compile(
    r"(?:\.|->)(?:text|why|trouble|failure|sentence|error|cause)$"
    r"|^(?:why|trouble|failure|sentence|error|cause|ended)$"
    r'|"(?:text|sentence|state_sentence|headline|waiting_for)"\)$'
)


class Search(NamedTuple):
    line: int
    pattern: str


def split_arguments(code: str, start: int) -> list[str]:
    """Returns the arguments of the call whose first one begins at `start`."""
    arguments, depth = [], 0
    for token in ARGUMENT_TOKEN.finditer(code, start):
        if token[0] in "([":
            depth += 1
        elif token[0] in ")]" and depth > 0:
            depth -= 1
        elif token[0] in ",)" and depth == 0:
            arguments.append(code[start : token.start()].strip())
            start = token.end()
            if token[0] == ")":
                break
    return arguments


def list_strings(code: str) -> list[str]:
    return [found[1:-1] for found in re.findall(STRING, code)]


def list_patterns(argument: str, constants: dict[str, str]) -> list[str]:
    """Returns the strings that an argument is, or that its constant in the same file holds."""
    if argument.startswith('"'):
        return list_strings(argument)
    name = re.fullmatch(r"(\w+)(?:\[\w+\](\.\w+)?)?", argument)
    constant = constants.get(name[1], "") if name else ""
    if name and name[2]:  # a table, whose rows begin with their patterns
        constant = " ".join(re.findall(rf"\{{\s*({STRING})", constant))
    return list_strings(constant)


def is_also_written(code: str, macro: str, calls: list[list[str]]) -> bool:
    """Returns whether a macro occurs more often than it is defined, measured and searched for."""
    searched = sum(arguments.count(macro) for arguments in calls)
    measured = len(re.findall(rf"\b(?:strlen\(|sizeof ){macro}\b", code))
    return len(re.findall(rf"\b{macro}\b", code)) > 1 + searched + measured


def find_searches(text: str) -> Iterator[Search]:
    code = csource.without_comments(text)
    calls = {call.start(): split_arguments(code, call.end()) for call in SEARCHES.finditer(code)}
    definitions = [
        found
        for found in (CONSTANT.finditer(code) if calls else ())
        if not found[1] or not is_also_written(code, found[1], list(calls.values()))
    ]
    for start, arguments in calls.items():
        # A later function can use a name again, so the nearest definition counts.
        constants = {
            found[1] or found[3]: found[2] or found[4]
            for found in definitions
            if found.start() < start
        }
        is_in_message = any(MESSAGE.search(argument) for argument in arguments)
        if is_in_message and PUNCTUATION.fullmatch(arguments[-1]):
            yield Search(code.count("\n", 0, start) + 1, arguments[-1][1])
        for pattern in (
            one for argument in arguments for one in list_patterns(argument, constants)
        ):
            words = CONVERSION.sub("%", pattern)
            is_prose = WORDS.search(words) or WORD_OF_SENTENCE.search(words)
            if is_prose or (is_in_message and WORD.search(words)):
                yield Search(code.count("\n", 0, start) + 1, pattern)


def parse_listed(text: str) -> set[tuple[str, str]]:
    """Reads lines of a path and patterns in quotation marks. A path alone stands for all."""
    lines = (line.partition(" ") for line in text.splitlines() if line and line[0] != "#")
    return {(path, pattern) for path, _, rest in lines for pattern in list_strings(rest) or [ALL]}


def check_sources(sources: dict[str, str], listed: set[tuple[str, str]]) -> Iterator[str]:
    used = set()
    for path, text in sources.items():
        for line, pattern in sorted(set(find_searches(text))):
            entries = {(path, pattern), (path, ALL)}
            used |= entries
            if not entries & listed:
                yield f'{path}:{line}: searches a message for "{pattern}"'
    for path, pattern in sorted(listed - used):
        yield f'{LISTED}: {path} no longer searches for "{pattern}"'


def main(root: str) -> int:
    paths = [path for path in csource.sources(root) if path.startswith(FOLDERS)]
    sources = {path: csource.read(root, path) for path in paths}
    complaints = list(check_sources(sources, parse_listed(csource.read(root, LISTED))))
    if complaints:
        print(*complaints, "", (__doc__ or "").split("\n\n")[1], sep="\n")
    return 1 if complaints else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
