"""Writes exported states with one large list, and measures the commands that read them."""

import copy
import json
import os
import subprocess
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

DIGITS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"


class Cost(NamedTuple):
    wall_s: float
    processor_s: float
    memory_mb: float  # the most that was resident; never less than that of this process


def make_fake_address(number: int) -> str:
    """Returns a string that looks like an address. It has no valid checksum, as nothing here checks
    one."""
    return (
        "kira1" + "".join(DIGITS[number * 7919 >> 5 * place & 31] for place in range(6)) + "q" * 32
    )


def list_identity_records(size: int) -> Iterator[str]:
    """Yields KIRA's identity records as JSON, until they have this many bytes."""
    number = 0
    while size > 0:
        number += 1
        record = (
            f'{{"id":"{number}","address":"{make_fake_address(number)}","key":"moniker",'
            f'"value":"user {number}","date":"2026-01-02T03:04:05Z","verifiers":[]}}'
        )
        size -= len(record) + 1
        yield record


def write_state(path: Path, state: dict[str, Any], place: str, records: Iterable[str]) -> Path:
    """Writes the state with these records in the list at `place`, such as "customgov.votes"."""
    module, member = place.split(".")
    state = copy.deepcopy(state)
    state["app_state"].setdefault(module, {})[member] = ["RECORDS"]
    head, end = json.dumps(state).split('"RECORDS"')
    with path.open("w", encoding="ascii") as file:
        file.write(head)
        file.writelines(f"{',' if i else ''}{record}" for i, record in enumerate(records))
        file.write(end)
    return path


def measure_command(words: Iterable[object]) -> Cost:
    began = time.monotonic()
    with subprocess.Popen(
        [str(word) for word in words], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE
    ) as done:
        assert done.stderr
        said = done.stderr.read()
        _, status, usage = os.wait4(done.pid, 0)
        done.returncode = os.waitstatus_to_exitcode(status)
    assert status == 0, f"{words}: status {done.returncode}: {said[-500:]!r}"
    return Cost(time.monotonic() - began, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024)
