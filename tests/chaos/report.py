"""Gathers the summaries of a run, tells known violations from new ones, and decides the exit
status."""

import re
import statistics
import textwrap
from collections import Counter

from .expected import Listed
from .judge.excuses import EXCUSES
from .runner import Result
from .summary import Summary
from .tally import format_comparisons, format_preconditions, format_table

REPEATS = 5
Failures = dict[tuple[str, str], list[str]]  # the names of the stories, by invariant and kind


def format_log(result: Result) -> str:
    """A line that keeps coming, as in a crash loop, is left out after a few times."""
    history = result.history
    lines = history.lines + [
        (violation.at, "VIOLATION", f"{name}: {kind}: {violation.detail}")
        for (name, kind), violation in result.violations.items()
    ]
    shown, recent = [result.story.describe()], dict[str, list[float]]()
    for at, who, text in sorted(lines, key=lambda line: line[0]):
        times = recent.setdefault(who + re.sub(r"(?<![.\d])\d+(?![.\d])", "", text), [])
        times.append(at)
        if (
            len(times) <= REPEATS
            or at - times[-REPEATS - 1] > 300
            or who.endswith(("operator", "story", "VIOLATION"))
        ):
            shown.append(f"{history.format_time(at):>7} {who:10} {text}")
    return "\n".join([*shown, result.error])


class Report:
    def __init__(self, listed: Listed) -> None:
        """listed: the violations that are expected."""
        self.listed = listed
        self.summaries: dict[str, Summary] = {}

    def add(self, summary: Summary) -> None:
        self.summaries[summary.name] = summary

    def has_failed(self, summary: Summary) -> bool:
        return bool(summary.error) or any(
            (summary.name, finding.invariant) not in self.listed for finding in summary.findings
        )

    def format_findings(self, summary: Summary) -> list[str]:
        return [
            (
                f"{summary.name}: {finding.invariant}: {finding.kind}, at {finding.when}"
                f"{' (expected)' * ((summary.name, finding.invariant) in self.listed)}: "
                f"{finding.detail}"
            )
            for finding in summary.findings
        ]

    def group_failures(self, listed: bool) -> Failures:
        """Returns either the violations that are expected, or the others."""
        failures: Failures = {}
        for name in sorted(self.summaries, key=lambda name: (len(name), name)):
            for finding in self.summaries[name].findings:
                if ((name, finding.invariant) in self.listed) == listed:
                    failures.setdefault((finding.invariant, finding.kind), []).append(name)
        return dict(sorted(failures.items()))

    def list_violated(self, listed: bool) -> list[str]:
        return sorted({invariant for invariant, _ in self.group_failures(listed)})

    def count_errors(self) -> int:
        return sum(bool(summary.error) for summary in self.summaries.values())

    def list_obsolete_lines(self) -> list[str]:
        """Returns the lines of expected.txt whose story was played, and has kept that invariant."""
        judged = {
            name: {finding.invariant for finding in summary.findings}
            for name, summary in self.summaries.items()
            if not summary.error
        }
        return [
            f"{name} {invariant}"
            for name, invariant in sorted(self.listed)
            if name in judged and invariant not in judged[name]
        ]

    def format_unlisted(self) -> str:
        """Returns the lines that expected.txt lacks. Each comment is only the kind of violation,
        which a person has to rewrite."""
        return "\n".join(
            f"\n# {kind}\n" + "\n".join(f"{name} {invariant}" for name in names)
            for (invariant, kind), names in self.group_failures(listed=False).items()
        )

    def format_totals(self) -> str:
        summaries, count = self.summaries.values(), len(self.summaries)
        reached: dict[tuple[str, str], Counter[str]] = {}
        for summary in (summary for summary in summaries if not summary.error):
            reached.setdefault((summary.driver, summary.chain), Counter()).update(summary.reached)
        story_s, processor_s = (
            sum(summary.story_s for summary in summaries),
            sum(summary.processor_s for summary in summaries),
        )
        total = sum(reached.values(), Counter[str]())
        return (
            f"{format_table(reached)}\n\n{format_preconditions(total)}\n\n"
            f"{format_comparisons(total)}{count} stories, with a median "
            f"of {statistics.median(summary.steps for summary in summaries):g} steps; on average "
            f"{story_s / count / 60:.0f} minutes of a story in {processor_s / count:.1f} s of "
            f"processor time; {sum(summary.lag_s > 0 for summary in summaries)} with lag"
        )

    def format_excuses(self) -> str:
        """Returns in how many stories each excuse has forgiven something."""
        counts = Counter(name for summary in self.summaries.values() for name in summary.excuses)
        rows = [
            f"{count:7}  {name:24}{EXCUSES[name].reason}"
            for name, count in sorted(counts.items(), key=lambda pair: (-pair[1], pair[0]))
        ]
        unused = textwrap.fill(
            ", ".join(name for name in EXCUSES if name not in counts) or "none",
            140,
            initial_indent="never applied: ",
            subsequent_indent="    ",
            break_on_hyphens=False,
        )
        return "\n".join([f"stories  {'excuse':24}reason", *rows, unused])

    def format_verdict(self) -> str:
        verdict = f"violated: {', '.join(self.list_violated(listed=False)) or 'nothing'}"
        if expected := self.list_violated(listed=True):
            verdict += f"; as expected: {', '.join(expected)}"
        if errors := self.count_errors():
            verdict += f"; the harness has failed in {errors} stories"
        return verdict

    def decide_status(self) -> int:
        return 2 if self.count_errors() else int(bool(self.list_violated(listed=False)))
