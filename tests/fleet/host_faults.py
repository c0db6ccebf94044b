"""Tests upgrades of a KIRA network under every fault of a host: agents, nodes and whole hosts are
killed, disks fill up, downloads break off, gossip splits in two, one host builds a different
genesis, and one agent lies.

    STAGGER=build/dev/stagger LIAR=build/dev/tests/liar python3 -m tests.fleet.host_faults [--seed S] [--upgrades N] [--validators N]

One upgrade after the other in one network: forks and switches, to versions that work and to some
that do not start. Every fault ends after a while, but for the liar. Then all nodes have to be on
one and the same chain, each validator signs, nobody has signed twice, and who went to a sound
version, or came back from a bad one, has what it had. Judged from the nodes and from all votes ever
given.
"""

from __future__ import annotations

import argparse
import collections
import os
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from tests.fleet.fork import AHEAD_S, ForkFleet, ForkHost, QuietFileHandler, Release
from tests.fleet.place import Place, own_world
from tests.support.net import STAGGER, Devnet, need_stagger, poll, skip

LIAR = os.environ.get("LIAR", "")
DISK = "1100m"  # the agent wants 1000 free
LONG_S = (3, 20)  # how long a fault may last
THREADS = 64  # each fault has one while it lasts
LATE_S = 45  # the latest start of a fault, in seconds after the halt


class TruncatingFileHandler(QuietFileHandler):
    """Cuts off as many responses as the class's `torn` says."""

    torn = 0

    def copyfile(self, source, outputfile):  # type: ignore[no-untyped-def]
        if TruncatingFileHandler.torn > 0:
            TruncatingFileHandler.torn -= 1
            outputfile.write(source.read(40))
            outputfile.flush()
            self.connection.close()
        else:
            super().copyfile(source, outputfile)


class StormNet(Devnet):  # type: ignore[misc]
    """A devnet that unmounts the hosts' disks once its processes have exited."""

    def __exit__(self, *_: object) -> None:
        self.stop()
        self.kill_all()
        mounts = [line.split()[1] for line in Path("/proc/mounts").read_text().splitlines()]
        for place in reversed([place for place in mounts if place.startswith(str(self.home))]):
            subprocess.run(["umount", "-l", place], check=False)
        super().__exit__()


class StormHost(ForkHost):
    """Node and agent share a small disk."""

    def make(self, versions: list[str]) -> None:
        self.disk, home = self.dir / "disk", self.fleet.net.dir / "node" / str(self.number)
        self.disk.mkdir(parents=True)
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", f"size={DISK}", "tmpfs", self.disk], check=True
        )
        shutil.copytree(home, self.disk / "home")
        subprocess.run(["mount", "--bind", self.disk / "home", home], check=True)
        self.agent_dir = self.disk / "agent"
        super().make(versions)

    def runtime(self) -> list[str]:
        """Adds a notify command that records the kind of each message."""
        told = self.dir / "told"
        told.write_text('#!/bin/sh\necho "$STAGGER_NEWS_KIND" >>"$0.kinds"\n')
        told.chmod(0o700)
        return [*super().runtime(), "[notify]", f"command = {told}"]

    def was_told(self, kind: str) -> bool:
        """Returns whether the operator was sent a message of this kind."""
        kinds = self.dir / "told.kinds"
        return kinds.exists() and kind in kinds.read_text().split()


class StormFleet(ForkFleet):
    net_class, host_class = StormNet, StormHost


class Storm:
    """The random faults around the time of one plan."""

    def __init__(self, fleet: StormFleet, rng: random.Random) -> None:
        self.fleet, self.rng = fleet, rng
        self.done: collections.Counter[str] = collections.Counter()
        self.pool, self.begun = ThreadPoolExecutor(THREADS), collections.deque[Future[None]]()

    def later(self, delay_s: float, what: Callable[[], object]) -> None:
        """Runs `what` in a thread after this delay, or earlier if the fleet ends."""

        def run() -> None:
            self.fleet.ending.wait(max(delay_s, 0))
            what()

        self.begun.append(self.pool.submit(run))

    def end(self) -> None:
        """Waits until all scheduled faults and their repairs have run."""
        while self.begun:  # grows meanwhile
            self.begun.popleft().result()
        self.pool.shutdown()

    # --- faults; each undoes itself ---

    def kill_agent(self, host: StormHost) -> None:
        host.signal(signal.SIGKILL)

    def kill_node(self, host: StormHost) -> None:
        host.node_signal(signal.SIGKILL)

    def kill_host(self, host: StormHost) -> None:
        host.node_signal(signal.SIGKILL)
        host.signal(signal.SIGKILL)

    def fill_disk(self, host: StormHost) -> None:
        filler = host.disk / "filler"
        with filler.open("wb", buffering=0) as file:
            try:
                while file.write(bytes(1 << 20)):
                    pass
            except OSError:
                pass
        self.later(self.rng.uniform(*LONG_S), lambda: filler.unlink(missing_ok=True))

    def halve(self, _: StormHost) -> None:
        """Splits the network into two random halves for a while."""
        everybody = [host.number for host in self.fleet.hosts]
        self.rng.shuffle(everybody)
        some, others = everybody[::2], everybody[1::2]
        self.fleet.place.part(some, others)
        self.later(self.rng.uniform(*LONG_S), lambda: self.fleet.place.unite(some, others))

    def tear(self, _: StormHost) -> None:
        """Makes the release's server cut off some downloads."""
        TruncatingFileHandler.torn += self.rng.randint(1, len(self.fleet.hosts))

    def strike(self, when: float) -> None:
        """Schedules random faults from 40 s before the halt at `when` until LATE_S after it."""
        faults = [self.kill_agent, self.kill_node, self.kill_host, self.fill_disk, self.tear]
        if self.fleet.place.cables:
            faults.append(self.halve)
        halved = False
        for _ in range(self.rng.randint(3, 12)):
            fault = self.rng.choice(faults)
            if fault == self.halve and halved:
                continue
            halved = halved or fault == self.halve
            host, early = self.rng.choice(self.fleet.hosts), self.rng.random() < 0.25
            moment = self.rng.uniform(-40, 0) if early else self.rng.uniform(0, LATE_S)
            self.done[fault.__name__] += 1
            self.later(when + moment - time.time(), lambda fault=fault, host=host: fault(host))

    # --- a host that builds a different genesis ---

    def alter(self, host: StormHost) -> Callable[[], None]:
        """Makes this host's binary export a different state. Returns a function that fixes it and
        retries the upgrade."""
        path = host.old_program().resolve()
        text = path.read_text()
        start, run = text.rsplit("exec ", 1)
        path.write_text(
            f'{start}if [ "$1" = export ]; then {run.strip()} | sed \'s/"min_tx_fee": '
            '*"[0-9]*"/"min_tx_fee":"77"/\'; exit; fi\n'
            f"exec {run}"
        )
        self.done["another genesis"] += 1

        def mend() -> None:
            path.write_text(text)
            subprocess.run(
                [STAGGER, "upgrade", "retry", "--config", host.conf],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                check=False,
            )

        return mend


def assert_no_double_signing(fleet: StormFleet) -> int:
    """Asserts that no validator has signed two blocks in one round of one chain, and returns the
    number of votes."""
    given: dict[tuple[str, ...], str] = {}
    lines = (fleet.net.dir / "chain" / "signed").read_text().splitlines()
    for line in lines:
        *what, block = line.split()
        before = given.setdefault(tuple(what), block)
        assert before == block, (
            f"validator {what[0]} has signed twice: chain, height, round {what[1:]}: "
            f"{before} and {block}"
        )
    return len(lines)


def is_over(host: StormHost) -> bool:
    """Returns whether the agent has no upgrade and no turn in progress. One whose disk was full at
    the halt needs a turn first."""
    status = host.talk({"command": "status"})
    return status.get("state") in ("IDLE", "DONE") and status["upgrade"] is None


def wait_for_common_chain(fleet: StormFleet) -> tuple[str, int]:
    """Waits until all nodes continue on one chain, and returns its id and a height. An agent that a
    liar tells it is behind waits five minutes."""
    for host in fleet.hosts:
        poll(
            lambda host=host: is_over(host),
            f"agent {host.number} is through the upgrade",
            fleet.patience_s + 300,
            0.5,
        )
    # A node that is restarted once more after the trial names no chain for a moment.
    chains = {
        f"node {host.number}": poll(lambda host=host: host.seen()[0], f"node {host.number} answers")
        for host in fleet.hosts
    }
    assert len(set(chains.values())) == 1, f"they are on different chains: {chains}"
    head = max(host.seen()[1] for host in fleet.hosts)
    fleet.wait_on(chain := chains["node 0"], head + 2)
    return chain, head + 2


def upgrade(fleet: StormFleet, number: int, rng: random.Random) -> str:
    """Plays one random plan under faults, checks the outcome, and returns a summary."""
    storm, good, fork = Storm(fleet, rng), rng.random() < 0.6, rng.random() < 0.6
    before, chain = fleet.hosts[0].version(), fleet.hosts[0].seen()[0]
    version = f"v0.4.{13 + number}" + ("" if good else "-no-start")
    odd, liar = rng.sample(fleet.hosts, 2)
    other = rng.random() < 0.3 and fork
    print(f"{number}: {'fork' if fork else 'switch'} of {chain} to {version}", flush=True)
    if LIAR and rng.random() < 0.3:
        storm.done["a liar"] += 1
        liar.program = LIAR
        liar.restart()
    words = Release(fleet, version, TruncatingFileHandler).words + ([] if fork else ["--instate"])
    when = fleet.propose(version, number, f"storm-{number}" if fork else chain, *words)
    mend = storm.alter(odd) if other else None
    storm.strike(when)
    poll(
        lambda: time.time() > when + LATE_S,
        "its time has come, and the faults",
        AHEAD_S + LATE_S + 5,
        1,
    )
    storm.end()
    if mend:
        poll(
            lambda: odd.was_told("digest"),
            f"the operator of agent {odd.number} hears of another genesis",
            fleet.patience_s,
            0.5,
        )
        mend()
    try:
        now, height = wait_for_common_chain(fleet)
    finally:
        liar.program = STAGGER
    versions = {host.version() for host in fleet.hosts}
    assert len(versions) == 1, f"they run different versions: {versions}"
    went = versions == {version}
    assert went or versions == {before}, versions
    assert went == good or "a liar" in storm.done, f"{version} was {'kept' if went else 'left'}"
    assert now == (f"storm-{number}" if went and fork else chain), now
    votes = assert_no_double_signing(fleet)
    fleet.wait_all_sign()
    if storm.done["a liar"]:
        liar.restart()
    return f"{'through' if went else 'back'}: {now} at {height}, {votes} votes; {dict(storm.done)}"


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--validators", type=int, default=7)
    parser.add_argument(
        "--upgrades", type=int, default=3, help="one after the other, in one network"
    )
    parser.add_argument("--block-time", default="500ms")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    need_stagger()
    own_world()
    if os.geteuid() != 0:
        skip("disks need root")
    rng = random.Random(options.seed)
    print(f"repeat with --seed {options.seed}", flush=True)
    os.environ["STAGGER_LIES"] = str(options.seed)
    with (
        Place(options.validators, cables=True) as place,
        StormFleet(
            place,
            options.block_time,
            [],
            limits={"window_margin": "10s"},
            net=["--proposal-time", "25s", "--chain-id", "storm-0"],
        ) as fleet,
    ):
        fleet.wait_all_sign()
        for number in range(1, options.upgrades + 1):
            began = time.monotonic()
            print(
                f"{number}: {upgrade(fleet, number, rng)}; {time.monotonic() - began:.0f} s",
                flush=True,
            )


if __name__ == "__main__":
    main()
