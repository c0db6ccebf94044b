"""Measures what a running agent takes from its host and its nodes."""

from __future__ import annotations

import contextlib
import re
import resource
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

Figures = dict[str, float]
COMMAND_RUNS = 5


def read_processor_s(pid: int) -> float:
    """Reads the process's own clock, which also has the time of threads that have ended."""
    return time.clock_gettime(~pid << 3 | 2)


def read_number(path: Path, name: str) -> int:
    with contextlib.suppress(OSError):
        if found := re.search(rf"(?m)^{name}:\s*(\d+)", path.read_text()):
            return int(found[1])
    return 0


def count_sleeps(pid: int) -> Counter[str]:
    threads = Path(f"/proc/{pid}/task").iterdir()
    return Counter(
        {one.name: read_number(one / "status", "voluntary_ctxt_switches") for one in threads}
    )


def measure_usage(pid: int, seconds: float) -> Figures:
    used_s, sleeps = read_processor_s(pid), count_sleeps(pid)
    time.sleep(seconds)
    return {
        "% of a core": (read_processor_s(pid) - used_s) / seconds * 100,
        "wake-ups a second": (count_sleeps(pid) - sleeps).total() / seconds,
        "private MB": read_number(Path(f"/proc/{pid}/status"), "RssAnon") / 1024,
    }


def trace_usage(pid: int, seconds: float, own_url: str) -> Figures:
    """Counts system calls, and among them the requests. A refused connection counts as one."""
    with tempfile.NamedTemporaryFile("r", errors="replace") as trace:
        words = ["strace", "-f", "-qq", "-yy", "-o", trace.name, "-p", str(pid)]
        with subprocess.Popen(words) as tracer:
            time.sleep(seconds)
            tracer.terminate()
        calls = re.findall(r"(?m)^\d+ +(\w+\(.*)", trace.read())
    assert calls, "strace cannot attach to the agent"
    requests = [call for call in calls if re.match(r'sendto\(.*"POST ', call)]
    own = sum(f":{own_url.rsplit(':', 1)[1]}]>" in call for call in requests)
    refused = sum("SO_ERROR, [ECONNREFUSED]" in call for call in calls)
    syncs = sum(call.startswith(("fsync", "fdatasync")) for call in calls)
    return {
        "system calls a second": len(calls) / seconds,
        "syncs a minute": syncs * 60 / seconds,
        "calls to the node a minute": (own + refused) * 60 / seconds,
        "calls to a provider a minute": (len(requests) - own) * 60 / seconds,
    }


def read_children_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure_question_ms(pid: int, ask: Callable[[], object]) -> float:
    """Returns the processor time of one question: the agent's, and that of any command."""
    before = read_processor_s(pid) + read_children_s()
    for _ in range(COMMAND_RUNS):
        ask()
    return (read_processor_s(pid) + read_children_s() - before) / COMMAND_RUNS * 1000
