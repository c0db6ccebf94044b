"""One agent follows a chain for a week, with a patch each day and a provider that is unreliable.

    python3 -m tests.support.on_clock --grid 1 python3 -m tests.agent.week [OPTIONS]

No one is paged. The agent's memory and descriptors stay within a tenth of the first day's, its
folder below FOLDER_MAX, and it keeps two backups. Fewer or faster blocks make the days shorter.
"""

import argparse
import random
import re
import statistics
import time
from pathlib import Path
from typing import NamedTuple

from tests.support.large_chain import Provider, Shape
from tests.support.large_host import LargeHost
from tests.support.net import need_stagger, poll

FOLDER_MAX = 20 << 20  # two journals of 8 MB, and small records
BACKUPS_MAX = 2
VALIDATORS = 5  # the fewest with which the operator's gets a turn
HABIT_S = 600
LOAD_S = 45  # for which the provider is the only source in each turn


class Usage(NamedTuple):
    memory_kb: int
    descriptors: int


def draw_habit(provider: Provider, dice: random.Random) -> None:
    provider.limit = dice.choice((20, 60, 300))
    provider.lags = dice.choice(((0,), (0, 1, 3), (2,), (12,)))
    provider.keeps_provisional = dice.random() < 0.25
    provider.failure = dice.choice((0, 0, 0, 0, 403, 429, 502, 503))


def install_patch(host: LargeHost, version: str) -> None:
    process = host.find_process()
    host.command("reboot", "--to", version, "--file", str(host.create_binary(version)))
    poll(lambda: host.find_process() != process, "the turn comes", 7200, 1)
    host.is_loading = True
    time.sleep(LOAD_S)
    host.is_loading = False


def measure_usage(host: LargeHost) -> Usage:
    assert host.agent
    process = Path(f"/proc/{host.agent.pid}")
    memory_kb = int(re.findall(r"RssAnon:\s*(\d+)", (process / "status").read_text())[0])
    return Usage(memory_kb, len(list((process / "fd").iterdir())))


def check_files(host: LargeHost) -> int:
    size = sum(path.lstat().st_size for path in (host.folder / "agent").rglob("*"))
    assert size <= FOLDER_MAX, f"the agent's folder has {size} bytes"
    assert len(list(host.home.glob("data-*"))) <= BACKUPS_MAX, list(host.home.iterdir())
    return size


def play_day(host: LargeHost, day: int, last_block: int) -> Usage:
    dice, version = random.Random(day), f"1.0.{day}"
    draw_habit(host.provider, dice)
    install_patch(host, version)
    time.sleep(HABIT_S)
    samples = [measure_usage(host)]
    while host.chain.head < last_block:
        draw_habit(host.provider, dice)
        time.sleep(HABIT_S)
        samples.append(measure_usage(host))
    # A single sample can include a connection or a file that is only open for a moment.
    usage = Usage(*map(statistics.median_high, zip(*samples, strict=True)))
    status = host.read_status()
    lag = max(1, 3 / host.chain.shape.block_s)
    print(f"day {day}: {usage}, {check_files(host)} bytes in its folder", flush=True)
    assert host.version == version and status["signing"], status
    assert status["head"] >= host.chain.head - lag, status
    pages = re.findall("(?m)^(?:error|critical) .*", host.pages.read_text())
    assert not pages, pages
    return usage


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--blocks", type=int, default=100_000)
    parser.add_argument("--days", type=int, default=7)
    parser.add_argument("--block-time", type=float, default=Shape.block_s, help="in seconds")
    options = parser.parse_args()
    need_stagger()
    with LargeHost(Shape(VALIDATORS, options.block_time)) as host:
        host.start_validator()
        host.command("notify", "--test")
        assert host.pages.read_text(), "the pager does not work"
        host.pages.write_text("")
        first, *later = (
            play_day(host, day, Shape.head + options.blocks * day // options.days)
            for day in range(1, options.days + 1)
        )
    for usage in later:
        assert all(now <= 1.1 * then for now, then in zip(usage, first, strict=True)), usage


if __name__ == "__main__":
    main()
