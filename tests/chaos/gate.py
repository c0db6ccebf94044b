"""Which stories the gate of a release plays, and what fails it."""

import json
import re
import subprocess
from pathlib import Path

from .judge import HARMS
from .report import Report

GATE_STORIES = 1000
# A story in which the harness fails shows nothing, so with more of them the gate has not been tried.
UNJUDGED_SHARE_MAX = 0.02


def read_version(program: Path) -> str:
    shown = subprocess.check_output([program, "--version", "--json"], text=True)
    return str(json.loads(shown)["version"])


def list_gate_seeds(version: str) -> list[int]:
    """Returns seeds that no other version has: those of 1.2.3 are 1002003001 to 1002004000."""
    major, minor, patch = map(int, re.findall(r"\d+", version)[:3])
    before = ((major * 1000 + minor) * 1000 + patch) * GATE_STORIES
    return list(range(before + 1, before + GATE_STORIES + 1))


def decide_gate(report: Report) -> tuple[int, str]:
    """Returns the exit status, and the reason for it."""
    summaries = report.summaries.values()
    harmed = [one.name for one in summaries if HARMS & {found.invariant for found in one.findings}]
    if harmed:
        return 1, f"the gate has failed, because these seeds show harm: {', '.join(harmed)}"
    judged = len(summaries) - report.count_errors()
    if report.count_errors() > UNJUDGED_SHARE_MAX * len(summaries):
        return 2, f"the gate has failed, because only {judged} stories could be judged"
    return 0, f"no harm in {judged} stories"
