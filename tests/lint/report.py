"""Finds code of the agent that could decide by the upgrade's JSON.

The upgrade's state is `struct upgrade_report` (node/upgrade/report.h). Only the two files that send
it to a client turn it into JSON, and only a command reads that.

usage: python3 -m tests.lint.report ROOT
"""

import re
import sys
from collections.abc import Iterator, Mapping

from tests.lint import csource

AGENT = ("node/agent/", "node/guard/", "node/group/", "node/status/", "node/upgrade/")
FORMAT = ("node/upgrade/report.h", "node/upgrade/report_json.c")
SENDERS = ("node/agent/page.c", "node/agent/status.c")
# These keep files of their own, which use the same word.
OWN_FILES = ("node/guard/trial_file.c", "node/upgrade/agreed.c")
WRITES = re.compile(r"\breport_to_json\(")
READS = re.compile(
    r'\b(?:json_object_get|in_text|in_number|in_bool)\((?:upgrade,|[^;()]*, "upgrade"\))'
)


def check_sources(sources: Mapping[str, str]) -> Iterator[str]:
    """Yields a complaint for each place that writes or reads that JSON, and must not."""
    for path, text in sources.items():
        if path in FORMAT:
            continue
        rules = [] if path in SENDERS else [(WRITES, "writes")]
        if path.startswith(AGENT) and path not in OWN_FILES:
            rules.append((READS, "reads"))
        code = csource.without_comments(text)
        for pattern, verb in rules:
            for found in pattern.finditer(code):
                line = code.count("\n", 0, found.start()) + 1
                yield f"{path}:{line}: {verb} the upgrade's JSON; use struct upgrade_report"


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit("usage: python3 -m tests.lint.report ROOT")
    root = sys.argv[1]
    paths = [path for path in csource.sources(root) if path.startswith("node/")]
    complaints = list(check_sources({path: csource.read(root, path) for path in paths}))
    print(*complaints, f"{len(paths)} files, {len(complaints)} complaints", sep="\n")
    sys.exit(1 if complaints else 0)


if __name__ == "__main__":
    main()
