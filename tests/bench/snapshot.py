"""Measures `stagger reboot --snapshot` next to the providers' recipe, which stops the node, deletes
its data, runs `curl | lz4 -d | tar x`, and starts it.

    STAGGER=build/release/stagger python3 -m tests.bench.snapshot [--gb 5] [--files 200000]

Validators of a devnet load the same snapshot from a server on this host: first without a limit,
and then at 100 MB/s. Last, stagger loads one of many small files. The recipe syncs nothing, so its
time is also given with a `sync`. The disk needs room for four times the size.

The status is 1 if stagger misses one of the four limits.
"""

import argparse
import io
import json
import os
import resource
import select
import shutil
import subprocess
import sys
import tarfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.bench.cosmovisor import DATABASES, TABLE, began
from tests.bench.usage import Figures, read_number
from tests.runbook.world import World
from tests.support.net import STAGGER, need_stagger, poll
from tests.support.snapshots import Provider
from tests.support.system_calls import open_pidfd

OURS, THEIRS, PEER = (0, 1, 2), 3, 4  # stagger loads once on each, so that no trial is awaited
SLOW_BYTES_PER_S = 100_000_000
DOWNTIME_SHARE, MEMORY_MB = 1 / 20, 50
SMALL_FILE, LOOK_S, PATIENCE_S = 200, 0.05, 1800
RECIPE = "set -o pipefail; curl -sf $0 | lz4 -d | tar x"


def write_snapshot(world: World, path: Path, count: int, size: int) -> None:
    """Writes `count` tables, which lz4 shrinks to about two thirds."""
    table = b"".join(os.urandom(64) + bytes(36) for _ in range(size // 100))
    with (
        subprocess.Popen(["lz4", "-qf", "-", path], stdin=subprocess.PIPE) as lz4,
        tarfile.open(fileobj=lz4.stdin, mode="w|", bufsize=1 << 16) as archive,
    ):
        archive.add(world.net.home_of(PEER) / "data/chain.json", "data/chain.json")
        for name, share in DATABASES.items():
            for number in range(round(count * share)):
                entry = tarfile.TarInfo(f"data/{name}/{number:06}.ldb")
                entry.size = len(table)
                archive.addfile(entry, io.BytesIO(table))


def note_starts(world: World, number: int) -> None:
    program, home = world.program_of(number), world.net.home_of(number)
    line = f'[ "$1" != start ] || date +%s%N >>{home}/began\n'
    program.write_text(program.read_text().replace("exec ", f"{line}exec ", 1))


def measure_downtime(world: World, number: int, pid: int) -> float:
    """Returns the seconds from the exit of this node to the first action of the next."""
    home = world.net.home_of(number)
    count, watch = len(began(home)), open_pidfd(pid)
    select.select([watch], [], [], PATIENCE_S)
    ended_ns = time.time_ns()
    os.close(watch)
    poll(lambda: len(began(home)) > count, "the node starts", PATIENCE_S)
    return float(began(home)[count] - ended_ns) / 1e9


def measure_memory(pid: int) -> float:
    """Returns the sum of the peaks of a command and its children, in MB."""
    peaks: dict[str, int] = {}
    children = Path(f"/proc/{pid}/task/{pid}/children")
    while read_number(Path(f"/proc/{pid}/status"), "VmHWM"):
        try:
            family = [str(pid), *children.read_text().split()]
        except OSError:
            break
        peaks = max(
            peaks,
            {one: read_number(Path(f"/proc/{one}/status"), "VmHWM") for one in family},
            key=lambda found: sum(found.values()),
        )
        time.sleep(LOOK_S)
    return sum(peaks.values()) * 1024 / 1e6


def read_children_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def await_calm(world: World) -> None:
    os.sync()
    head = world.head()
    poll(lambda: all(world.signs(head, one) for one in (*OURS, THEIRS)), "all sign", PATIENCE_S, 1)


def load_with_stagger(world: World, number: int, url: str) -> Figures:
    await_calm(world)
    words = [STAGGER, "reboot", "--now", "--snapshot", url, "--json"]
    first, used_s, start = world.head(), read_children_s(), time.monotonic()
    with (
        ThreadPoolExecutor() as pool,
        subprocess.Popen(
            [*words, "--config", world.agents[number].conf],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        ) as command,
    ):
        downtime = pool.submit(measure_downtime, world, number, world.net.pid(number))
        memory = pool.submit(measure_memory, command.pid)
        assert command.stdout
        next(line for line in command.stdout if json.loads(line).get("step") == "unpacked")
        unpacked_s, last = time.monotonic() - start, world.head()
        assert command.wait() == 0, command.stdout.read()
        synced_s = time.monotonic() - start
    return {
        "down s": downtime.result(),
        "unpacked s": unpacked_s,
        "synced s": synced_s,
        "processor s": read_children_s() - used_s,
        "peak MB": memory.result(),
        "missed in the download": sum(
            not world.has_signed(number, PEER, height) for height in range(first, last + 1)
        ),
    }


def start_by_hand(world: World) -> None:
    words = [world.program_of(THEIRS), "start", "--home", world.net.home_of(THEIRS)]
    node = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    world.hands[THEIRS] = world.stack.enter_context(node)
    world.stack.callback(node.kill)


def load_by_recipe(world: World, url: str) -> Figures:
    await_calm(world)
    home, first = world.net.home_of(THEIRS), world.head()
    world.hands[THEIRS].terminate()
    world.hands[THEIRS].wait()
    ended_ns, count = time.time_ns(), len(began(home))
    signing_state = (home / "data/priv_validator_state.json").read_bytes()
    shutil.rmtree(home / "data")
    used_s, start = read_children_s(), time.monotonic()
    subprocess.run(["bash", "-c", RECIPE, url], cwd=home, check=True)
    unpacked_s, used_s, last = time.monotonic() - start, read_children_s() - used_s, world.head()
    (home / "data/priv_validator_state.json").write_bytes(signing_state)
    start_by_hand(world)
    os.sync()
    synced_s = time.monotonic() - start
    poll(lambda: len(began(home)) > count, "the node starts")
    return {
        "down s": (began(home)[count] - ended_ns) / 1e9,
        "unpacked s": unpacked_s,
        "synced s": synced_s,
        "processor s": used_s,
        "missed in the download": sum(
            not world.has_signed(THEIRS, PEER, height) for height in range(first, last + 1)
        ),
    }


def report(name: str, figures: Figures) -> Figures:
    shown = ", ".join(f"{key} {value:.3g}" for key, value in figures.items())
    print(f"{name}: {shown}; load {os.getloadavg()[0]:.1f}", flush=True)
    return figures


def measure(world: World, size: float, files: int) -> dict[str, bool]:
    archive = world.net.home / "snapshot.tar.lz4"
    write_snapshot(world, archive, int(size / TABLE), TABLE)
    print(f"{size / 1e6:.0f} MB, packed {archive.stat().st_size / 1e6:.0f} MB", flush=True)
    with Provider(archive) as provider:
        fast = report("no limit, stagger", load_with_stagger(world, OURS[0], provider.url))
        their_fast = report("no limit, recipe", load_by_recipe(world, provider.url))
        provider.bytes_per_s = SLOW_BYTES_PER_S
        slow = report("100 MB/s, stagger", load_with_stagger(world, OURS[1], provider.url))
        their_slow = report("100 MB/s, recipe", load_by_recipe(world, provider.url))
        write_snapshot(world, archive, files, SMALL_FILE)
        many = report(f"{files} files, stagger", load_with_stagger(world, OURS[2], provider.url))
    return {
        "downtime": slow["down s"] <= DOWNTIME_SHARE * their_slow["down s"],
        "speed": fast["unpacked s"] <= their_fast["unpacked s"],
        "memory": max(one["peak MB"] for one in (fast, slow, many)) <= MEMORY_MB,
        "signing": not any(one["missed in the download"] for one in (fast, slow, many)),
    }


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--gb", type=float, default=5)
    parser.add_argument("--files", type=int, default=200_000)
    options = parser.parse_args()
    need_stagger()
    with World("cosmos") as world:
        world.devnet("cosmos", 5, "--block-time", "1s")
        for number in OURS:
            settings = world.in_its_hands(number)
            note_starts(world, number)
            world.ready(number, settings)
        world.in_its_hands(THEIRS)
        note_starts(world, THEIRS)
        start_by_hand(world)
        limits = measure(world, options.gb * 1e9, options.files)
    print(", ".join(f"{name}: {'holds' if holds else 'MISSED'}" for name, holds in limits.items()))
    sys.exit(not all(limits.values()))


if __name__ == "__main__":
    main()
