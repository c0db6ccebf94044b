"""Measures the agent's peak memory while its node, chain.others and Prometheus send large replies.

    STAGGER=build/release/stagger python3 -m tests.bench.replies

The agent runs next to a KIRA devnet, where it reads whole blocks. Proxies add a member of each
shape to the true answers. The peak is the kernel's VmHWM of an agent that is started for each case.
It exits with 1 if one is above 100 MB.
"""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from tests.support.agent_case import METHODS, Agent, Proxy
from tests.support.net import Devnet, need_stagger
from tests.support.rpc_server import Reply, RpcServer, Text

MOST_MB = 100
PADDED_MAX = 8  # replies of a case, so that a slow machine catches up too
PROMETHEUS = "api/v1/query"
EVENT = (
    '{"type":"transfer","attributes":[{"key":"sender","value":"' + "a" * 44 + '","index":true}]}'
)


def repeat_in_list(piece: str, count: int) -> str:
    return "[" + ",".join([piece] * count) + "]"


@dataclass(frozen=True)
class Case:
    name: str
    method: str
    make_member: Callable[[], str]
    is_taken: bool  # the agent has to follow the chain with such replies


CASES = (
    Case(
        "a block of 21 MB",
        "block",
        lambda: '"more":' + repeat_in_list(f'"{"A" * 1_400_000}"', 21),
        True,
    ),
    Case(
        "a block with 60 MB of events",
        "block_results",
        lambda: '"end_block_events":' + repeat_in_list(EVENT, 500_000),
        True,
    ),
    Case(
        "the widest block that is taken",
        "block",
        lambda: '"more":' + repeat_in_list("{}", 220_000),
        True,
    ),
    Case("the longest string that is taken", "block", lambda: f'"more":"{"A" * 23_000_000}"', True),
    Case("a block with a string of 60 MB", "block", lambda: f'"more":"{"A" * 60_000_000}"', False),
    Case(
        "a status of 3 million empty objects",
        "status",
        lambda: '"more":' + repeat_in_list("{}", 3_000_000),
        False,
    ),
    Case(
        "a status that nests a million deep", "status", lambda: '"more":' + "[" * 1_000_000, False
    ),
    Case(
        "300,000 empty alerts", PROMETHEUS, lambda: '"more":' + repeat_in_list("{}", 300_000), False
    ),
)


class Padding:
    """Adds a member to the replies of one method, and counts them."""

    def __init__(self) -> None:
        self.method, self.member, self.count = "", "", 0

    def begin(self, method: str, member: str) -> None:
        self.method, self.member, self.count = method, member, 0

    def pad(self, method: str, _params: Any, result: dict[str, Any]) -> Text:
        if method != self.method or self.count >= PADDED_MAX:
            return Text(json.dumps(result))
        self.count += 1
        rest = {
            name: value for name, value in result.items() if not self.member.startswith(f'"{name}"')
        }
        return Text(f"{json.dumps(rest)[:-1]},{self.member}}}")

    def list_alerts(self, params: Any) -> Reply:
        return Reply(
            self.pad(PROMETHEUS, params, {"status": "success", "data": {"result": []}}).encode()
        )


def read_peak_mb(pid: int) -> float:
    found = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text(encoding="ascii"))
    assert found
    return int(found[1]) * 1024 / 1e6


def measure_case(case: Case, agent: Agent, net: Devnet, padding: Padding) -> float:
    """Starts an agent that is some blocks behind, so that it asks for several at once, and returns
    its peak."""
    net.next_blocks(4)
    padding.begin(case.method, case.make_member())
    height = net.height()
    agent.start()
    agent.asked(lambda: padding.count > 0, f"it asks for {case.name}")
    if not case.is_taken:
        padding.begin("", "")
    agent.until(
        lambda status: (status.get("head") or 0) >= height, f"it follows the chain with {case.name}"
    )
    assert not case.is_taken or not any("would take more" in line for line in agent.lines()), (
        agent.tail()
    )
    peak = read_peak_mb(agent.process.pid)
    agent.stop()
    padding.begin("", "")
    return peak


def measure_cases() -> Iterator[tuple[str, float]]:
    padding = Padding()
    changes = {method: partial(padding.pad, method) for method in METHODS}
    with ExitStack() as stack:
        net = stack.enter_context(Devnet("kira", 4, "--block-time", "1s"))
        own, other = (stack.enter_context(Proxy(url, changes)).here for url in net.urls[:2])
        prometheus = stack.enter_context(RpcServer({PROMETHEUS: padding.list_alerts}))
        agent = stack.enter_context(
            Agent(
                net,
                0,
                {
                    "chain.node": own,
                    "chain.others": other,
                    "chain.timeout": "60s",
                    "limits.prometheus": prometheus.url,
                },
            )
        )
        agent.start().runs()
        agent.stop()
        for case in CASES:
            yield case.name, measure_case(case, agent, net, padding)


def main() -> int:
    need_stagger()
    most = 0.0
    for name, peak in measure_cases():
        print(f"|{name}|{peak:.0f} MB|", flush=True)
        most = max(most, peak)
    return int(most > MOST_MB)


if __name__ == "__main__":
    sys.exit(main())
