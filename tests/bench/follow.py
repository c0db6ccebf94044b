"""Measures how soon the verdict of `stagger status` follows a real simd, next to the last release.

    STAGGER=build/release/stagger python3 -m tests.bench.follow [--released FILE] [--tries 3] [--block-s 1 6]

Each try is a new chain, so that each outage is its agent's first. Six validators have an agent as
`stagger setup --yes` leaves it: one for each fault and program. Two more make the blocks. It exits
with 1 if any try of this build misses a limit.
"""

import argparse
import os
import shutil
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from tests.fleet.place import Place
from tests.real.network import HOST, set_values
from tests.real.open import OpenFleet, OpenHost, OpenNet
from tests.real.peers import peer
from tests.support.net import STAGGER, dies_with_me, need_stagger, poll
from tests.support.releases import LAST_RELEASE, build_release

FAULTS = ("exit", "freeze", "signer")
AGENTS = 2 * len(FAULTS)  # this build has the even numbers, and the last release the odd ones
STEADY = AGENTS  # the first of the two validators that are left alone
EXIT_LIMIT_S = 2
LATE_LIMIT_BLOCKS, LATE_LIMIT_S = 3, 5
REPAIR_LIMIT_BLOCKS = 5
CALM_BLOCKS = 8  # in which the agent measures the chain's pace
OUTAGE_S = 45  # for which the verdict is CRITICAL before the repair, so that a page is due
STAYS_BLOCKS = 5  # for which it has to be OK after that
LOOK_S, PATIENCE_S = 0.1, 400
SIGNED, SIGNER_PORT = 2, 75  # block_id_flag of a signature; of a network's hundred ports


@dataclass(frozen=True)
class Reaction:
    noticed_s: float  # from the fault until the verdict has left OK
    limit_s: float
    signed_blocks: int  # from the repair until it has left CRITICAL for good


class FollowNet(OpenNet):
    peer_name = "simd-0.50"

    def stake_of(self, number: int) -> str:
        return f"{1 if number < AGENTS else 47}00000000stake"

    def count_signed_blocks(self, number: int, after: int, last: int) -> int:
        return sum(
            one["validator_address"] == self.address(number) and one["block_id_flag"] == SIGNED
            for height in range(after + 1, last + 1)
            for one in self.call(STEADY, "block", height=str(height))["block"]["last_commit"][
                "signatures"
            ]
        )


class FollowHost(OpenHost):
    signer: subprocess.Popen[bytes] | None = None

    @property
    def fault_name(self) -> str:
        return FAULTS[self.number // 2]

    def configure(self, settings: dict[str, Any]) -> None:
        """Starts the node by hand, and runs its own program's `setup --yes` next to it."""
        if self.number >= AGENTS:
            return
        self.program = settings["programs"][self.number % 2]
        if self.fault_name == "signer":
            self.move_key_to_signer()
        (self.tree / "cosmovisor/current").symlink_to("genesis")
        self.conf.unlink()
        start = [self.tree / "cosmovisor/current/bin/simd", "start", "--home", self.tree]
        setup = [self.program, "setup", "--yes", "--config", self.conf, "--dir", self.agent_dir]
        with subprocess.Popen(start, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
            try:
                poll(self.version, "the node answers", PATIENCE_S, LOOK_S)
                done = subprocess.run(
                    [*setup, "--node-home", self.tree, "--user", "root"],
                    capture_output=True,
                    text=True,
                    check=False,
                )
            finally:
                node.terminate()
        assert done.returncode == 0, done.stdout + done.stderr

    def make_binary(self, folder: Path, _: str) -> None:
        folder.mkdir(parents=True)
        shutil.copy(self.fleet.net.program, folder / "simd")

    def start(self) -> None:
        if self.number < AGENTS:
            super().start()

    # --- its remote signer ---

    def find_signer_address(self) -> str:
        return f"{HOST}:{self.fleet.base_port + SIGNER_PORT + self.number}"

    def move_key_to_signer(self) -> None:
        shutil.move(self.tree / "config/priv_validator_key.json", self.dir / "key.json")
        shutil.copy(self.tree / "data/priv_validator_state.json", self.dir / "state.json")
        set_values(
            self.tree / "config/config.toml",
            {("", "priv_validator_laddr"): f'"tcp://{self.find_signer_address()}"'},
        )
        self.start_signer()

    def start_signer(self) -> None:
        files = (self.dir / "key.json", self.dir / "state.json")
        self.signer = subprocess.Popen(
            [peer("signer"), self.fleet.net.settings.chain_id, self.find_signer_address(), *files],
            preexec_fn=dies_with_me,  # noqa: PLW1509 (it must not outlive a killed benchmark)
        )

    def kill_signer(self) -> None:
        if self.signer:
            self.signer.kill()
            self.signer.wait()

    # --- the fault and its repair ---

    def set_pruning(self, strategy: str) -> None:
        set_values(self.tree / "config/app.toml", {("", "pruning"): f'"{strategy}"'})

    def break_node(self) -> None:
        if self.fault_name == "exit":
            self.set_pruning("unknown")  # so that each further start fails too
            self.node_signal(signal.SIGKILL)
        elif self.fault_name == "freeze":
            self.node_signal(signal.SIGSTOP)
        else:
            self.kill_signer()

    def repair_node(self) -> None:
        if self.fault_name == "exit":
            self.set_pruning("default")
        elif self.fault_name == "freeze":
            self.node_signal(signal.SIGCONT)
        else:
            self.start_signer()

    def read_verdict(self) -> str:
        return str(self.talk({"command": "status"})["verdict"]["word"])

    def await_verdict(self, is_awaited: Callable[[str], bool], what: str) -> None:
        poll(
            lambda: is_awaited(self.read_verdict()),
            f"the verdict of agent {self.number} {what}",
            PATIENCE_S,
            LOOK_S,
        )

    def await_blocks(self, count: int) -> None:
        until = self.fleet.net.height(STEADY) + count
        poll(lambda: self.fleet.net.height(STEADY) >= until, "blocks pass", PATIENCE_S, LOOK_S)

    def watch_recovery(self) -> int:
        """Waits until the verdict stays OK, and returns the chain's height when it last left
        CRITICAL."""
        left_at = not_ok_at = self.fleet.net.height(STEADY)
        was_critical = True

        def stays_ok() -> bool:
            nonlocal left_at, not_ok_at, was_critical
            word, height = self.read_verdict(), self.fleet.net.height(STEADY)
            if was_critical:
                left_at = height
            if word != "OK":
                not_ok_at = height
            was_critical = word == "CRITICAL"
            return bool(height >= not_ok_at + STAYS_BLOCKS)

        poll(stays_ok, f"the verdict of agent {self.number} stays OK", PATIENCE_S, 2 * LOOK_S)
        return int(left_at)

    def measure_reaction(self, offset: float) -> Reaction:
        """Breaks the node so far into a block, and repairs it after a critical outage."""
        net = self.fleet.net
        self.await_verdict(lambda word: word == "OK", "is OK")
        self.await_blocks(1)
        began = time.monotonic()
        self.await_blocks(CALM_BLOCKS)
        block_s = (time.monotonic() - began) / CALM_BLOCKS
        time.sleep(offset * block_s)
        self.await_verdict(lambda word: word == "OK", "is still OK")

        broken = time.monotonic()
        self.break_node()
        self.await_verdict(lambda word: word != "OK", "leaves OK")
        noticed_s = time.monotonic() - broken

        self.await_verdict(lambda word: word == "CRITICAL", "is CRITICAL")
        time.sleep(OUTAGE_S)
        repaired_at = net.height(STEADY)
        self.repair_node()
        signed_blocks = net.count_signed_blocks(self.number, repaired_at, self.watch_recovery())
        late_s = LATE_LIMIT_BLOCKS * block_s + LATE_LIMIT_S
        return Reaction(
            noticed_s, EXIT_LIMIT_S if self.fault_name == "exit" else late_s, signed_blocks
        )

    def end(self) -> None:
        super().end()
        self.kill_signer()


class FollowFleet(OpenFleet):
    net_class, host_class = FollowNet, FollowHost


def play_try(programs: list[str], block_s: int, offset: float) -> list[Reaction]:
    with (
        Place(AGENTS + 2, cables=False) as place,
        FollowFleet(place, f"{block_s}s", (), PATIENCE_S, programs=programs) as fleet,
        ThreadPoolExecutor(AGENTS) as pool,
    ):
        for number in (STEADY, STEADY + 1):
            fleet.net.start_node(number, wait=False)
        return list(pool.map(lambda host: host.measure_reaction(offset), fleet.hosts[:AGENTS]))


def describe_reactions(reactions: list[Reaction]) -> str:
    times = [one.noticed_s for one in reactions]
    blocks = [one.signed_blocks for one in reactions]
    return (
        f"leaves OK after {statistics.median(times):.1f} s (at most {max(times):.1f}), "
        f"and CRITICAL after {statistics.median(blocks):g} signed blocks (at most {max(blocks)})"
    )


def report_tries(block_s: int, tries: list[list[Reaction]]) -> bool:
    """Prints the medians and the worst tries, and returns whether this build has kept the limits."""
    is_good = True
    for index, fault in enumerate(FAULTS):
        ours, released = ([one[2 * index + program] for one in tries] for program in (0, 1))
        has_missed = any(
            one.noticed_s > one.limit_s or one.signed_blocks > REPAIR_LIMIT_BLOCKS for one in ours
        )
        is_good &= not has_missed
        print(
            f"{fault}, blocks of {block_s} s; the limits are "
            f"{min(one.limit_s for one in ours):.1f} s and {REPAIR_LIMIT_BLOCKS} blocks"
            f"{', MISSED' * has_missed}\n"
            f"  this build:       {describe_reactions(ours)}\n"
            f"  the last release: {describe_reactions(released)}",
            flush=True,
        )
    return is_good


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--released", help="the last release's program, in place of building it")
    parser.add_argument("--tries", type=int, default=3)
    parser.add_argument("--block-s", type=int, nargs="+", default=[1, 6], help="timeout_commit")
    options = parser.parse_args()
    need_stagger()
    peer("signer")
    released = options.released or str(build_release(Path(STAGGER).parent, LAST_RELEASE))
    programs = [os.path.abspath(one) for one in (STAGGER, released)]
    offsets = [(number + 0.5) / options.tries for number in range(options.tries)]
    results = [
        report_tries(block_s, [play_try(programs, block_s, offset) for offset in offsets])
        for block_s in options.block_s
    ]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
