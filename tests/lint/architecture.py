"""Finds code that works on the node without its owner or without the gate of the stops, code that
has its own picture of the node, and broken variants inside the core.

usage: python3 -m tests.lint.architecture ROOT
"""

import re
import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import NamedTuple

from tests.lint import csource


class Rule(NamedTuple):
    files: str  # a pattern for the beginning of their paths
    forbidden: str  # a pattern for a line of code
    complaint: str


# These files of node/agent/ only tell: status, pages, metrics, alerts and the history.
TELLERS = r"(?:status\w*|page|web|metrics|notifications|recorder\w*)\.[ch]$"

RULES = (
    Rule(
        r"node/(?!runtime/|agent/owner\.c$)",
        r"\b(?:runtime_(?:step|kill|upgrade|supervise|rest|hurry)|owner_decide)\(",
        "only node/agent/owner.c stops, starts or changes the node (coord/HOST.md)",
    ),
    Rule(
        r"node/(?:agent/(?!stop_gate\.c$|request\.c$)|guard/|state/|upgrade/)",
        r"(?:\b(?:request|reboot|typed|resolved)(?:\.|->))(?:force|now)\b",
        "only stop_decide() says what --force and --now overrule (node/agent/stop_gate.h)",
    ),
    Rule(
        r"node/(?!agent/stop_gate\.c$|agent/status\.c$|journal/|status/)",
        r"(?:\.|->)forced\b",
        "only stop_decide() says what a turn by force overrules (node/agent/stop_gate.h)",
    ),
    Rule(
        r"node/(?!command/(?:setup_takeover|takeover_steps)\.c$|command/takeover\.h$)",
        r"\btakeover_run_step\(",
        "only node/command/setup_takeover.c runs the steps of `setup`",
    ),
    Rule(
        r"node/(?:agent/(?!owner\.c$|runtime\.c$)|guard/(?!key)|alarm/|group/|state/|status/|upgrade/)",
        r"\b(?:feed_own|runtime_health|runtime_falls)\(|\bwitnesses\[0\]",
        "the vitals say what the node is (coord/VITALS.md)",
    ),
    Rule(
        r"node/",
        r"\bnode_started_ms\b|\bnode\.gone_ms\b",
        "the vitals' run says when the node has started and ended (coord/VITALS.md)",
    ),
    Rule(
        r"node/(?!vitals/)",
        r"\bvitals_step\(|(?<!const )\bstruct vitals \*|(?:\.|->)vitals\.[\w.\[\]]+ ?(?:[-+|&]?=(?!=)|\+\+|--)",
        "only node/vitals/ writes the vitals (coord/VITALS.md)",
    ),
    Rule(
        r"node/(?:alarm|group|guard|state|upgrade|vitals)/|node/agent/(?!" + TELLERS + ")",
        r"->(?:alarm|concerns)\b|\bconcerns_(?!destroy)\w+\(",
        "nothing that decides reads what node/status/ writes (coord/VITALS.md)",
    ),
    Rule(
        r"node/status/(?!concern_(?:keep|memory)\.[ch]$)",
        r"->concerns\b|\bconcerns_find_(?:remembered|listed_outage)\(",
        "no check reads the concerns of an earlier list (node/status/concern_keep.h)",
    ),
    Rule(
        r"coord/",
        r"\b(?:MUTATED|BROKEN)\(|MUTATION",
        "a broken variant belongs in tests/mutations/variants.txt, not in the core",
    ),
)


# The call by which each file that stops the node asks stop_decide().
GATES = {
    "node/agent/owner.c": ("last_look_check_step(", "stop_decide("),
    "node/agent/runtime.c": ("last_look_decide(",),
    "node/agent/last_look.c": ("stop_decide(",),
    "node/agent/refusal.c": ("stop_gate_refuse(",),
    "node/command/setup_takeover.c": ("takeover_check_stop(",),
    "node/command/takeover_need.c": ("stop_decide(",),
}


# Each of these has had a picture of its own, which the vitals replace.
REPLACED = re.compile(
    r"node/(?:state/sight|guard/(?:health|progress|silence|unseen|absence|execution)"
    r"|status/(?:symptoms|alarm_evidence|concern_standing))\.[ch]"
)


def find_missing_gates(text_of: Callable[[str], str]) -> Iterator[str]:
    for path, calls in GATES.items():
        text = csource.without_comments(text_of(path))
        for call in (call for call in calls if call not in text):
            yield f"{path}: its stops have to pass {call})"


def find_violations(paths: list[str], text_of: Callable[[str], str]) -> Iterator[str]:
    for path in filter(REPLACED.fullmatch, paths):
        yield f"{path}:1: the vitals say what the node is (coord/VITALS.md)"
    for rule in RULES:
        for path in (path for path in paths if re.match(rule.files, path)):
            for number, line in enumerate(csource.without_comments(text_of(path)).split("\n"), 1):
                if re.search(rule.forbidden, line):
                    yield f"{path}:{number}: {rule.complaint}"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.architecture ROOT")
    root = sys.argv[1]
    text_of = partial(csource.read, root)
    found = [*find_violations(csource.sources(root), text_of), *find_missing_gates(text_of)]
    sys.exit("\n".join(found) or 0)


if __name__ == "__main__":
    main()
