"""Compares the forecasts of `stagger sim` with real upgrades, on simd and sekaid nodes and on
devnets, and writes forecast.tsv.

    STAGGER=build/dev/stagger python3 -m tests.real.forecast                all, half an hour on a machine that is idle
    STAGGER=build/dev/stagger python3 -m tests.real.forecast NAME...        some; the other rows of the table stay

The networks run one after another. One validator restarts alone, to measure the restart time; then
a range of blocks without downtime is saved, and `stagger sim --replay SAVED --reboot TIME` makes
the forecast from it. Only then all restart, and `--replay` reads the real result from the blocks.
"""

import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
from tests.fleet.fleet import Fleet
from tests.fleet.place import Place, own_world
from tests.real import open as open_draw
from tests.real.network import RealNet
from tests.real.peers import peer
from tests.real.real_fleet import RealFleet
from tests.support.net import STAGGER, Devnet, need_stagger, poll

TABLE = HERE / "forecast.tsv"
QUIET = 30  # blocks from which the forecast is made
SEEDS = range(1, 16)
PATIENCE_S = 1500
# blocks in which a KIRA validator is out of the set while its node runs: before the stop, and after
# the start
LEAVING = 4


def run_replay(source: str, *words: object) -> list[dict[str, Any]]:
    """Runs `stagger sim --replay` on a node's URL or a saved file, and returns its JSON rows."""
    done = subprocess.run(
        [STAGGER, "sim", "--replay", source, "--json", "-", "--quiet", *map(str, words)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


class ObservedNetwork:
    """A network that is observed through the RPC of its first node."""

    def __init__(self, net: Any, url: str) -> None:
        self.net, self.url = net, url

    def whole(self) -> int:
        """Waits for a new block that all validators have signed, and returns its height."""
        now = poll(self.net.height, "the first node answers", PATIENCE_S)
        poll(lambda: self.net.height() > now + 2, "blocks come", PATIENCE_S, 0.2)

        def find_fully_signed_height() -> int:
            block = self.net.call(0, "block")["block"]
            flags = (
                [signature["block_id_flag"] for signature in block["last_commit"]["signatures"]]
                if block
                else []
            )
            return (
                int(block["header"]["height"]) - 1
                if len(flags) == self.net.count and set(flags) == {2}
                else 0
            )

        return poll(find_fully_signed_height, "all of them sign", PATIENCE_S, 0.2)

    def quiet(self) -> list[object]:
        """Waits for QUIET blocks in which no validator is down, and returns their range as --from
        and --to options."""
        first = self.whole()
        while True:
            poll(
                lambda first=first: self.net.height() >= first + QUIET,
                "blocks come",
                PATIENCE_S,
                0.2,
            )
            span: list[object] = ["--from", first, "--to", first + QUIET - 1]
            if run_replay(self.url, *span)[0]["agents"] == 0:
                return span
            first = self.whole()


@dataclass
class Outcome:
    validators: int
    restart_s: float
    forecast_s: float
    real_s: float
    afterwards_s: float  # the forecast with the restart times that really occurred


def simulate_median(source: str, row: str, key: str, *words: object) -> float:
    """Replays the source with every seed, and returns the median of `key` for the strategy
    `row`."""
    runs = [
        next(one for one in run_replay(source, "--seed", seed, *words) if one["strategy"] == row)
        for seed in SEEDS
    ]
    return statistics.median(one[key] for one in runs)


def compare_forecast(
    seen: ObservedNetwork,
    alone: Callable[[], None],
    everybody: Callable[[], None],
    row: str,
    key: str,
    leaving: int,
) -> Outcome:
    """Times one restart with `alone`, makes a forecast from that, then restarts all with
    `everybody` and measures."""
    first = seen.whole()
    alone()
    rehearsed = run_replay(seen.url, "--from", first, "--to", seen.whole())
    span = seen.quiet()
    with tempfile.TemporaryDirectory() as folder:
        saved = f"{folder}/before"
        run_replay(seen.url, *span, "--save", saved)
        block_s = read_block_time(seen.url, span)
        restart_s = rehearsed[0]["makespan_s"] - leaving * block_s
        forecast_s = simulate_median(saved, row, key, "--reboot", f"{round(restart_s * 1000)}ms")
    first = seen.whole()
    everybody()
    span = ["--from", first, "--to", seen.whole()]
    real = run_replay(seen.url, *span)
    name = row if any(one["strategy"] == row for one in real) else "simulated"
    return Outcome(
        seen.net.count,
        restart_s,
        forecast_s,
        real[0][key],
        simulate_median(seen.url, name, key, *span),
    )


def read_block_time(url: str, span: list[object]) -> float:
    """Returns the seconds between blocks that `stagger sim --replay` reports for this range."""
    said = subprocess.run(
        [STAGGER, "sim", "--replay", url, *map(str, span)],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout
    found = re.search(r"one every ([\d.]+)s", said)
    assert found, said
    return float(found[1])


# --- all stop at once, as at an upgrade's height ---


def measure_joint_restart(make: Callable[[], Any], away_s: int) -> Outcome:
    """Compares forecast and real standstill when all nodes are down at once for `away_s`
    seconds."""
    with make() as net:

        def restart_nodes(numbers: range) -> None:
            with ThreadPoolExecutor(net.count) as pool:
                list(pool.map(lambda number: net.node("stop", number), numbers))
            time.sleep(away_s)  # the restart that is measured
            for number in numbers:  # a node dies with the thread that has started it
                if isinstance(net, RealNet):
                    net.start_node(number, wait=False)
                else:
                    net.node("start", number)

        def restart_all() -> None:
            if isinstance(net, HeightNet):
                net.halt()
            restart_nodes(range(net.count))

        last = net.count - 1
        return compare_forecast(
            ObservedNetwork(net, net.urls[0]),
            lambda: restart_nodes(range(last, last + 1)),
            restart_all,
            "simulated",
            "standstill_s",
            0,
        )


# --- agents take turns ---


def measure_turns(
    fleet_class: type[Fleet], count: int, block_time_: str, away_s: int, *net: str
) -> Outcome:
    """Compares forecast and real duration when agents take turns, each with `away_s` seconds of
    work."""
    with (
        Place(count, cables=False) as place,
        fleet_class(
            place,
            block_time_,
            ["v2", "v3"],
            patience_s=PATIENCE_S,
            work=f"sleep {away_s}",
            expected=f"{away_s + 5}s",
            net=list(net),
        ) as fleet,
    ):
        fleet.wait_all_sign()

        def restart_one() -> None:
            fleet.hosts[-1].reboot("v2")
            fleet.hosts[-1].wait_done()

        def reboot_all_hosts() -> None:
            fleet.reboot_all("v3")
            fleet.wait_done("v3")

        return compare_forecast(
            ObservedNetwork(fleet.net, fleet.url(0)),
            restart_one,
            reboot_all_hosts,
            "simulated turns",
            "makespan_s",
            LEAVING,
        )


def measure_turns_without_pause(sdk: str, away_s: int) -> Outcome:
    """Compares forecast and real duration of turns on simd, a chain that cannot pause
    validators."""
    open_draw.OpenNet.peer_name, open_draw.AWAY_S = f"simd-{sdk}", away_s
    count = len(open_draw.STAKES)
    with (
        Place(count, cables=False) as place,
        open_draw.OpenFleet(
            place, open_draw.BLOCK_TIME, [], patience_s=PATIENCE_S, net=["--quick"]
        ) as fleet,
    ):
        fleet.wait_all_sign()
        poll(
            lambda: fleet.net.height() > open_draw.FIRST_DRAW,
            "the chain's pace is known",
            PATIENCE_S,
            0.5,
        )
        return compare_forecast(
            ObservedNetwork(fleet.net, fleet.url(0)),
            fleet.hosts[-1].reboot_once,
            lambda: fleet.each(open_draw.OpenHost.reboot_once),
            "simulated turns",
            "makespan_s",
            0,
        )


# --- the cases ---


class HeightNet(open_draw.OpenNet):
    """A network that halts at the height of an x/upgrade plan. All nodes then skip the upgrade, as
    there is no new binary."""

    vote_s, skipped = 15, 0

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        super().change_genesis(state, genesis)
        state["gov"]["voting_params"]["voting_period"] = f"{self.vote_s}s"

    def start_options(self, number: int) -> str:
        skip = f" --unsafe-skip-upgrades {self.skipped}" if self.skipped else ""
        return f"{super().start_options(number)}{skip}"

    def halt(self) -> None:
        """Votes for an upgrade, and waits until every node has halted at its height."""
        height = self.height() + 3 * self.vote_s
        self.tx(
            0,
            "gov",
            "submit-legacy-proposal",
            "software-upgrade",
            "next",
            "--title",
            "next",
            "--description",
            "next",
            "--upgrade-height",
            str(height),
            "--deposit",
            "10000000stake",
            "--no-validate",
        )
        for number in range(self.count):
            self.tx(number, "gov", "vote", "1", "yes")
        self.skipped = height
        for number in range(self.count):
            self.write_run(number)
            poll(
                lambda number=number: (
                    'UPGRADE "next" NEEDED'
                    in (self.home_of(number) / "log").read_text(errors="replace")
                ),
                f"node {number} stops for the upgrade",
                PATIENCE_S,
                0.2,
            )


def make_simd_factory(
    sdk: str, count: int, kind: type[open_draw.OpenNet] = open_draw.OpenNet
) -> Callable[[], Any]:
    """Returns a function that creates a network of `count` simd nodes of this SDK version."""

    def make() -> Any:
        kind.peer_name = f"simd-{sdk}"
        return kind("cosmos", count, "--block-time", "1s")

    return make


@dataclass
class Case:
    network: str
    what: str
    play: Callable[[], Outcome]
    needs: str = ""


AT_ONCE, IN_TURNS = "all stop at one block", "agents take turns"
CASES = {
    "simd-50": Case(
        "simd 0.50, unequal powers",
        AT_ONCE,
        lambda: measure_joint_restart(make_simd_factory("0.50", 4), 30),
        "simd-0.50",
    ),
    "simd-46": Case(
        "simd 0.46, unequal powers",
        AT_ONCE,
        lambda: measure_joint_restart(make_simd_factory("0.46", 7), 45),
        "simd-0.46",
    ),
    "simd-height": Case(
        "simd 0.46, x/upgrade",
        AT_ONCE,
        lambda: measure_joint_restart(make_simd_factory("0.46", 4, HeightNet), 30),
        "simd-0.46",
    ),
    "simd-turns": Case(
        "simd 0.46, unequal powers",
        IN_TURNS,
        lambda: measure_turns_without_pause("0.46", 20),
        "simd-0.46",
    ),
    "sekaid": Case(
        "sekaid 0.4.13",
        AT_ONCE,
        lambda: measure_joint_restart(lambda: RealNet("kira", 4, "--block-time", "1s"), 30),
        "sekaid",
    ),
    "sekaid-turns": Case(
        "sekaid 0.4.13", IN_TURNS, lambda: measure_turns(RealFleet, 7, "1s", 20), "sekaid"
    ),
    "sekaid-slow": Case(
        "sekaid 0.4.13, slower blocks",
        IN_TURNS,
        lambda: measure_turns(RealFleet, 4, "3s", 30),
        "sekaid",
    ),
    "kira": Case(
        "devnet, KIRA",
        AT_ONCE,
        lambda: measure_joint_restart(lambda: Devnet("kira", 7, "--block-time", "1s"), 30),
    ),
    "dcl": Case(
        "devnet, DCL",
        AT_ONCE,
        lambda: measure_joint_restart(
            lambda: Devnet("dcl", 10, "--block-time", "1s", "--empty-blocks", "1s"), 20
        ),
    ),
    "cosmos": Case(
        "devnet, Cosmos SDK",
        AT_ONCE,
        lambda: measure_joint_restart(lambda: Devnet("cosmos", 5, "--block-time", "2s"), 60),
    ),
    "kira-turns": Case("devnet, KIRA", IN_TURNS, lambda: measure_turns(Fleet, 7, "1s", 20)),
    "kira-many": Case("devnet, KIRA", IN_TURNS, lambda: measure_turns(Fleet, 13, "1s", 15)),
    "kira-slow": Case(
        "devnet, KIRA, slower blocks", IN_TURNS, lambda: measure_turns(Fleet, 7, "3s", 30)
    ),
}


# --- the table ---

HEAD = """# What `stagger sim --replay` forecast from blocks in which nothing happened, and what then happened. One validator restarted alone first,
# which tells how long that takes. "all stop at one block": how long there was no block. "agents take turns": from the first that went to the
# last that was back. All nodes share one machine, so many restart more slowly there than one: `known` is the forecast with the restart times
# that came. The machine had {cores} cores and a load of {load:.0f} when the latest row was written. Times are seconds.
case\tnetwork\tvalidators\twhat\trestart\tforecast\treality\toff by\tknown\toff by
"""


def format_row(case: Case, o: Outcome) -> str:
    cells = (
        case.network,
        o.validators,
        case.what,
        f"{o.restart_s:.0f}",
        f"{o.forecast_s:.0f}",
        f"{o.real_s:.0f}",
        f"{o.forecast_s / o.real_s - 1:+.0%}",
        f"{o.afterwards_s:.0f}",
        f"{o.afterwards_s / o.real_s - 1:+.0%}",
    )
    return "\t".join(map(str, cells))


@contextmanager
def edit_table() -> Iterator[dict[str, str]]:
    """Yields the rows of forecast.tsv by case, and writes them back when the block ends."""
    rows: dict[str, str] = {}
    for line in TABLE.read_text(encoding="utf-8").splitlines() if TABLE.exists() else []:
        name, _, row = line.partition("\t")
        if name in CASES:
            rows[name] = row
    yield rows
    head = HEAD.format(cores=os.cpu_count(), load=os.getloadavg()[2])
    TABLE.write_text(
        head + "".join(f"{name}\t{rows[name]}\n" for name in CASES if name in rows),
        encoding="utf-8",
    )


def run_case(name: str) -> None:
    """Runs one case in a separate network namespace, and prints its row."""
    own_world()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=False)
    print(format_row(CASES[name], CASES[name].play()), flush=True)


def main() -> None:
    need_stagger()
    words = sys.argv[1:]
    if words[:1] == ["--case"]:
        run_case(words[1])
        return
    wrong = [name for name in words if name not in CASES]
    if wrong:
        sys.exit(f"{wrong[0]}: there is no such case; there are {' '.join(CASES)}")
    failed = False
    for name in words or CASES:
        if CASES[name].needs:
            peer(CASES[name].needs)
        done = subprocess.run(
            [sys.executable, "-B", __file__, "--case", name],
            stdout=subprocess.PIPE,
            text=True,
            check=False,
            env=os.environ,
        )
        line = done.stdout.strip().splitlines()[-1:] or [""]
        print(f"{name}: {line[0]}", flush=True)
        if done.returncode == 0:
            with edit_table() as rows:
                rows[name] = line[0]
        failed |= done.returncode != 0
    sys.exit(failed)


if __name__ == "__main__":
    main()
