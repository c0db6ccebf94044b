"""Measures `stagger watch --agent` with 1,000 simulated agents, under a limit of 1,024 open files.

    STAGGER=build/release/stagger python3 -m tests.bench.watch [--seconds 12]

The agents are stand-ins in this process. Their answers have three concerns and two that have ended,
3 KB, which is more than most real ones. It exits with 1 if the
view takes more than 5 s or 100 MB.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import re
import resource
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.support.agent_case import CLEAN
from tests.support.mock_agents import (
    ENDLESS,
    HANGS,
    TRICKLES,
    Json,
    MockAgents,
    answer,
    concern,
    format_time,
    upgrade,
)
from tests.support.net import STAGGER, claim_ports, need_stagger

AGENTS, FILES = 1000, 1024
MOST_S, MOST_MB = 5, 100
# How many agents hang, trickle or never end.
FLEETS = {"all answer": 0, "100 misbehave": 100, "990 misbehave": 990}


def make_answer(number: int) -> Json:
    problem = concern(
        "warning",
        "our node is not ready for upgrade v2: " + "why " * 70,
        "unready",
        "stagger upgrade prepare --name v2 --file FILE",
    )
    told = answer(
        f"validator-{number}",
        problem,
        problem,
        problem,
        coming=upgrade("v2", 3600 + number, False, 1000 + number),
    )
    return {
        **told,
        "past": [{"kind": "node", "ended": format_time(), "headline": "down", "text": "why " * 70}]
        * 2,
    }


def fill_fleet(mocks: MockAgents, bad: int) -> list[str]:
    """Returns the addresses, those that misbehave first, where they delay the others most."""
    faults = [HANGS, HANGS, HANGS, TRICKLES, ENDLESS] if bad < AGENTS / 2 else [HANGS]
    urls = [mocks.add(fault) for fault in itertools.islice(itertools.cycle(faults), bad)]
    return urls + [mocks.add(make_answer(n)) for n in range(AGENTS - bad)]


def start_view(*words: str) -> subprocess.Popen[str]:
    return subprocess.Popen(
        ["prlimit", f"--nofile={FILES}", STAGGER, "watch", *words],
        stdout=subprocess.PIPE,
        text=True,
        env=CLEAN,
    )


def measure_once(file: str, bad: int) -> float:
    """Returns the seconds until --json has printed all agents."""
    began = time.monotonic()
    rows = json.loads(start_view("--json", "--agent", file).communicate()[0])["agents"]
    took = time.monotonic() - began
    good = sum(row["answers"] and row["version"] == "v1.5.2" for row in rows if "version" in row)
    assert (len(rows), good) == (AGENTS, AGENTS - bad), (
        f"{good} of {len(rows)} are shown as answering"
    )
    return took


def measure_live(mocks: MockAgents, file: str, seconds: float) -> tuple[float, float, float]:
    """Serves the page to one client. Returns the longest time for which a good agent was not asked,
    the most memory in MB, and the share of a core."""
    port = claim_ports()
    mocks.asked.clear()
    began = time.monotonic()
    with start_view("--web-listen", f"127.0.0.1:{port}", "--agent", file) as view:
        try:
            assert view.stdout and view.stdout.readline()
            with socket.create_connection(("127.0.0.1", port)) as client:
                client.sendall(b"GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n")
                client.settimeout(1)
                while time.monotonic() < began + seconds:
                    try:
                        assert client.recv(1 << 20), "the page's stream has ended"
                    except TimeoutError:
                        continue
            ended = time.monotonic()
            peak = re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{view.pid}/status").read_text())
            ticks = sum(map(int, Path(f"/proc/{view.pid}/stat").read_text().split()[13:15]))
        finally:
            view.terminate()
    assert peak
    good = [path for path, body in mocks.bodies.items() if isinstance(body, bytes)]
    gap = max(
        later - before
        for path in good
        for before, later in itertools.pairwise([began, *mocks.asked.get(path, []), ended])
    )
    return gap, int(peak[1]) / 1024, ticks / os.sysconf("SC_CLK_TCK") / (ended - began)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument(
        "--seconds", type=float, default=12, help="how long the live view runs for each fleet"
    )
    options = parser.parse_args()
    need_stagger()
    assert resource.getrlimit(resource.RLIMIT_NOFILE)[1] > 2 * FILES, (
        "the stand-ins need more open files"
    )
    missed = False
    for name, bad in FLEETS.items():
        with (
            MockAgents() as mocks,
            tempfile.NamedTemporaryFile("w", prefix="stagger-agents-") as file,
        ):
            print(*fill_fleet(mocks, bad), sep="\n", file=file, flush=True)
            once = measure_once(file.name, bad)
            gap, megabytes, share = measure_live(mocks, file.name, options.seconds)
        print(
            f"{name}: printed once in {once:.1f} s; live, each is asked again within {gap:.1f} s; "
            f"{megabytes:.0f} MB; {share:.0%} of a core",
            flush=True,
        )
        missed = missed or max(once, gap) > MOST_S or megabytes > MOST_MB
    if missed:
        sys.exit(f"above the limits of {MOST_S} s and {MOST_MB} MB")


if __name__ == "__main__":
    main()
