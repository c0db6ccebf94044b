"""Each command in a code block of a task page is typed by a test, or is marked as one that is not.

A command counts as typed if it is word for word, apart from `sudo` and its comment,

- in a transcript: a block of the type `console` in the manual, or in without_output.md if the page is better without the output; or
- in a section of a page that one of TYPISTS reads and types.

Any other command has to follow a line "# Not typed by a test: REASON." in its block. A block that has no commands needs one of FILE_TYPES.
"""
import re
import shlex
import textwrap

import pytest

from tests import SOURCE
from tests.cli.test_docs import read_section
from tests.manual.transcripts import GUIDE, PAGES, list_commands

INDEX = (GUIDE / "README.md").read_text()
TASK_PAGES = ["README.md", "CONTRIBUTING.md", "node/guide/README.md", "node/guide/OPERATOR.md",
              *(f"node/guide/{name}" for name in re.findall(r"\((\w+\.md)\)", INDEX[INDEX.index("## Tasks"):INDEX.index("## Problems")]))]
TYPISTS = {
    "tests/agent/test_six_tasks.py": ("README.md", ["### Try them"]),
    "tests/agent/test_validator_move.py": ("node/guide/MOVE.md", [
        "## 1. New host: a node without the key", "## 2. Old host: stop it for good", "## 3. New host: see that the network does without it",
        "## 4. New host: start"]),
    "tests/cli/test_docs.py": ("node/guide/OPERATOR.md", ["## Maintenance"]),
    "tests/real/fleet_guide.py": ("node/guide/FLEET.md", [
        "## 1. Install", "## 2. Hand over the nodes", "## 3. See all of them", "## 4. Patch", "## 5. Be ready for an upgrade that halts the chain",
        "## The same with Ansible"]),
}
FILE_TYPES = {"ini", "json", "nginx", "toml", "yaml"}
BLOCK = re.compile(r"^ *```(\w*)\n((?s:.*?))^ *```$|(?<=\n\n)((?: {4}.*\n)+)", re.MULTILINE)
MARK = re.compile(r"^# Not typed by a test: \S+ \S.*\.$", re.MULTILINE)


def split_command(line: str) -> tuple[str, ...]:
    words = shlex.split(line, comments=True)
    return tuple(words[1:] if words[:1] == ["sudo"] else words)


def list_unmarked_commands(text: str) -> list[tuple[str, ...]]:
    commands = []
    for kind, fenced, indented in BLOCK.findall(text):
        if kind == "console":
            commands += [line.removeprefix("$ ") for line in list_commands(fenced)]
        elif kind not in FILE_TYPES:
            commands += MARK.split(textwrap.dedent(fenced or indented))[0].replace("\\\n", " ").splitlines()
    return [words for words in map(split_command, commands) if words]


def collect_typed_commands() -> set[tuple[str, ...]]:
    transcripts = [fenced for page in PAGES for kind, fenced, _ in BLOCK.findall(page.read_text()) if kind == "console"]
    sections = ["\n" + read_section(page, heading) for page, headings in TYPISTS.values() for heading in headings]
    return ({split_command(line.removeprefix("$ ")) for transcript in transcripts for line in list_commands(transcript)}
            | {words for section in sections for words in list_unmarked_commands(section)})


@pytest.mark.parametrize("page", TASK_PAGES)
def test_each_command_is_typed_or_marked(page: str) -> None:
    typed = collect_typed_commands()
    assert [" ".join(words) for words in list_unmarked_commands((SOURCE / page).read_text()) if words not in typed] == [], __doc__


@pytest.mark.parametrize("test", TYPISTS)
def test_each_typist_reads_its_sections(test: str) -> None:
    page, headings = TYPISTS[test]
    source = (SOURCE / test).read_text()
    assert [name for name in (page, *(heading.lstrip("# ") for heading in headings)) if f'{name}"' not in source] == []


def test_a_mark_needs_a_reason_and_covers_only_the_rest_of_its_block() -> None:
    page = ("Text\n\n    sudo a  # b\n    # Not typed by a test: it reboots.\n    c\n\nText\n\n    # Not typed by a test\n    d\n\n"
            "```ini\ne = f\n```\n\n```sh\ng \\\n    h\n```\n\n```console\n$ i\nj\n```\n")
    assert list_unmarked_commands(page) == [("a",), ("d",), ("g", "h"), ("i",)]
