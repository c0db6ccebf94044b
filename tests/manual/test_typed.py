"""Each command in a code block of a task page is typed by a test, or is listed here with a reason.

A command counts as typed if it is word for word, apart from `sudo` and its comment,

- in a transcript: a block of the type `console` in the manual, or in without_output.md if the page
  is better without the output; or
- in a section of a page that one of TYPISTS reads and types.

Any other command has to begin as an entry of NOT_TYPED does.
A block that has no commands needs one of FILE_TYPES.
"""

import re
import shlex
import textwrap

import pytest

from tests import SOURCE
from tests.cli.test_docs import read_section
from tests.manual.transcripts import GUIDE, PAGES, list_commands

INDEX = (GUIDE / "README.md").read_text()
# The commands of these pages need a container, a unit or a script of the operator's.
DRIVER_PAGES = {"DOCKER.md", "SYSTEMD.md", "SCRIPTS.md"}
TASK_PAGES = [
    "README.md",
    "CONTRIBUTING.md",
    "node/guide/README.md",
    *(
        f"node/guide/{name}"
        for name in sorted(set(re.findall(r"\((\w+\.md)\)", INDEX.partition("## Reference")[0])))
        if name not in DRIVER_PAGES
    ),
]
TYPISTS = {
    "tests/agent/test_prometheus.py": ("node/guide/WEB.md", ["### Silence an alert"]),
    "tests/agent/test_six_tasks.py": (
        "node/guide/TUTORIAL.md",
        ["## Try it without a node", "## Try a halt"],
    ),
    "tests/agent/test_validator_move.py": (
        "node/guide/MOVE.md",
        [
            "## 1. New host: a node without the key",
            "## 2. Old host: stop it for good",
            "## 3. New host: see that the network does without it",
            "## 4. New host: start",
            "## Move the home to a different disk",
        ],
    ),
    "tests/cli/test_docs.py": ("node/guide/OPERATOR.md", ["## Maintenance"]),
    "tests/real/kira_guide.py": (
        "node/guide/KIRA.md",
        [
            "## 1. Give the agent the account's key",
            "## 3. Propose the upgrade",
            "## 4. Vote, and confirm",
            "## 6. The rehearsal",
        ],
    ),
    "tests/real/dcl_guide.py": (
        "node/guide/DCL.md",
        ["## Install", "## Turns", "## A pool upgrade"],
    ),
    "tests/real/fleet_guide.py": (
        "node/guide/FLEET.md",
        [
            "## 1. Install",
            "## 2. Hand over the nodes",
            "## 3. See all of them",
            "## 4. Patch",
            "## 5. Be ready for an upgrade that halts the chain",
            "## The same with Ansible",
        ],
    ),
}
NOT_TYPED = {
    "it builds, or runs the tests": [
        "sh sim/",
        "sh tests/",
        "sh node/package/",
        "cmake",
        "ctest",
        ".ci/run",
    ],
    "it changes the packages of the machine": ["apt "],
    "it reboots the machine": ["stagger host reboot"],
    "it needs systemd's journal": ["journalctl"],
    "it needs the operator's own node, keys or addresses": [
        "stagger setup",
        "stagger gossip-key",
        "stagger reboot --snapshot https://",
        "BINARY tx slashing unjail",
    ],
    "tests/real/boots.py types it with the names that status prints": [
        "rm /var/lib/stagger/stays-down",
        "docker update --restart",
    ],
    "it needs a failed switch, in which tests/real/outlook.py types it": [
        "stagger upgrade go --accept-loss"
    ],
}
EXCUSED = tuple(start for starts in NOT_TYPED.values() for start in starts)
FILE_TYPES = {"ini", "json", "nginx", "toml", "yaml"}
BLOCK = re.compile(r"^ *```(\w*)\n((?s:.*?))^ *```$|(?<=\n\n)((?: {4}.*\n)+)", re.MULTILINE)


def split_command(line: str) -> tuple[str, ...]:
    words = shlex.split(line, comments=True)
    return tuple(words[1:] if words[:1] == ["sudo"] else words)


def list_shown_commands(text: str) -> list[tuple[str, ...]]:
    commands = []
    for kind, fenced, indented in BLOCK.findall(text):
        if kind == "console":
            commands += [line.removeprefix("$ ") for line in list_commands(fenced)]
        elif kind not in FILE_TYPES:
            commands += textwrap.dedent(fenced or indented).replace("\\\n", " ").splitlines()
    return [words for words in map(split_command, commands) if words]


def collect_typed_commands() -> set[tuple[str, ...]]:
    transcripts = [
        fenced
        for page in PAGES
        for kind, fenced, _ in BLOCK.findall(page.read_text())
        if kind == "console"
    ]
    sections = [
        "\n" + read_section(page, heading)
        for page, headings in TYPISTS.values()
        for heading in headings
    ]
    return {
        split_command(line.removeprefix("$ "))
        for transcript in transcripts
        for line in list_commands(transcript)
    } | {words for section in sections for words in list_shown_commands(section)}


def list_untyped_commands(page: str) -> list[str]:
    typed = collect_typed_commands()
    shown = list_shown_commands((SOURCE / page).read_text())
    return [" ".join(words) for words in shown if words not in typed]


@pytest.mark.parametrize("page", TASK_PAGES)
def test_each_command_is_typed_or_listed(page: str) -> None:
    unlisted = [line for line in list_untyped_commands(page) if not line.startswith(EXCUSED)]
    assert unlisted == [], __doc__


def test_each_listed_command_is_on_a_page() -> None:
    untyped = [line for page in TASK_PAGES for line in list_untyped_commands(page)]
    assert [start for start in EXCUSED if not any(line.startswith(start) for line in untyped)] == []


@pytest.mark.parametrize("test", TYPISTS)
def test_each_typist_reads_its_sections(test: str) -> None:
    page, headings = TYPISTS[test]
    source = (SOURCE / test).read_text()
    assert [
        name
        for name in (page, *(heading.lstrip("# ") for heading in headings))
        if f'{name}"' not in source
    ] == []


def test_commands_are_found_in_each_kind_of_block() -> None:
    page = (
        "Text\n\n    sudo a  # b\n    # c\n    d\n\n"
        "```ini\ne = f\n```\n\n```sh\ng \\\n    h\n```\n\n```console\n$ i\nj\n```\n"
    )
    assert list_shown_commands(page) == [("a",), ("d",), ("g", "h"), ("i",)]
