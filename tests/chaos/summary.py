"""What a report needs of one played story. It is small, so that thousands can be kept."""

import json
from dataclasses import asdict, dataclass, field

from .runner import Result

DETAIL_MAX = 400


@dataclass(frozen=True)
class Finding:
    invariant: str
    kind: str
    when: str
    detail: str


@dataclass(frozen=True)
class Summary:
    name: str
    driver: str = ""
    chain: str = ""
    findings: list[Finding] = field(default_factory=list)
    reached: dict[str, int] = field(default_factory=dict)
    steps: int = 0
    error: str = ""  # of the harness
    lag_s: float = 0
    processor_s: float = 0
    story_s: float = 0
    excuses: list[str] = field(default_factory=list)

    def to_json(self) -> str:
        return json.dumps(asdict(self))


def parse_summary(text: str) -> Summary:
    fields = json.loads(text)
    return Summary(
        **fields
        | {
            "findings": [Finding(**finding) for finding in fields["findings"]],
        }
    )


def summarize_result(name: str, result: Result) -> Summary:
    history = result.history
    findings = [
        Finding(invariant, kind, history.format_time(violation.at), violation.detail[:DETAIL_MAX])
        for (invariant, kind), violation in result.violations.items()
    ]
    return Summary(
        name,
        history.driver,
        history.chain,
        findings,
        dict(result.reached),
        len(result.story.steps),
        result.error,
        result.lag_s,
        result.processor_s,
        history.ended_at - history.began_at,
        sorted(result.excuses),
    )
