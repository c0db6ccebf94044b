"""Plays all stories of a run that no earlier run has played, and hands each summary to the report,
the ledger and the progress line."""

from collections.abc import Callable, Iterator
from pathlib import Path

from .ledger import append_to_ledger, read_ledger
from .progress import Progress
from .report import Report
from .runner import Result
from .series import Played, Series
from .summary import Summary, summarize_result

ROUND_STORIES = 200


def play_in_rounds(all_series: list[Series], done: set[str]) -> Played:
    """Each round takes its share of every series. Their costs differ much, and
    the time left is judged by the past."""
    waiting = [[name for name in series.stories if name not in done] for series in all_series]
    rounds = max(1, sum(map(len, waiting)) // ROUND_STORIES)
    for first in range(rounds):
        for series, names in zip(all_series, waiting, strict=True):
            yield from series.play({name: series.stories[name] for name in names[first::rounds]})


def recall_summaries(all_series: list[Series], ledger: Path | None) -> Iterator[Summary]:
    return (
        summary
        for summary in (read_ledger(ledger) if ledger else ())
        if any(summary.name in series.stories for series in all_series)
    )


def play_campaign(
    all_series: list[Series],
    report: Report,
    progress: Progress,
    ledger: Path | None,
    show_result: Callable[[Summary, Result], None],
) -> None:
    """A story in which the harness has failed is not remembered, since the interruption itself can
    be the cause."""
    for summary in recall_summaries(all_series, ledger):
        report.add(summary)
        for line in report.format_findings(summary):
            print(line)
    if report.summaries:
        print(
            f"{len(report.summaries)} stories were played earlier; to play them again, "
            f"remove {ledger}",
            flush=True,
        )
    progress.begin(
        sum(len(series.stories) for series in all_series),
        len(report.summaries),
        sum(map(report.has_failed, report.summaries.values())),
    )
    try:
        for name, result in play_in_rounds(all_series, set(report.summaries)):
            summary = summarize_result(name, result)
            if ledger and not summary.error:
                append_to_ledger(ledger, summary)
            report.add(summary)
            progress.erase()
            show_result(summary, result)
            progress.count_story(report.has_failed(summary))
    finally:
        progress.erase()
