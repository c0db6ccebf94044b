"""How long a node is down for another binary, and what its supervisor takes in memory: stagger beside cosmovisor 1.5.0
and the last release, with a backup of the data before each switch.

    STAGGER=build/release/stagger python3 -m tests.bench.cosmovisor [--rounds 5] [--gb 2] [--contracts-gb 0] [--validators 4]
                                                                    [--agent PROGRAM] [--released PROGRAM]

Half of the agents are the package's program or that of --agent, and half the program of the last release's package or that of
--released. The packages are built first. $STAGGER runs the devnet.

All have a tree of cosmovisor's and data of the same make. stagger is the agent (`stagger run`) of a different validator on a
devnet each time, which has a whole turn: pause, stop, backup, switch, start, unpause. cosmovisor has a program that ends
once upgrade-info.json is written, as nodes do when their chain halts for an upgrade. All times are from the end of the old
binary, seen through a pidfd, to the first thing that the new one does. They take turns, after a sync of the disk.

With --contracts-gb, that much of the data is contracts and state-sync snapshots, half each. The contracts are in the home's
folder wasm, which only stagger backs up.

Memory: the median while nothing happens, and the most in any moment of a switch, looked at every 50 ms.

Status 1 when stagger takes more than a tenth of the time, half of the memory while idle, or a quarter of it in a switch.
Also when it is slower than the last release beyond the noise: its median is above the slowest switch of that release.
"""
import argparse
import hashlib
import json
import os
import select
import signal
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

from tests.bench.packaged import add_agent_option, bind_agent, build_released_program, choose_agent
from tests.fleet.fleet import Fleet, Host
from tests.support.net import need_stagger, poll
from tests.support.system_calls import open_pidfd
from tests.real.peers import peer
from tests.fleet.place import Place, own_world

TIME_LIMIT, SWITCH_MEMORY_LIMIT = 1 / 10, 1 / 4
IDLE_MEMORY_LIMIT = 1 / 2  # a host that reclaims idle pages takes more than half of cosmovisor's
MB = 1 << 20
TABLE = 2 * MB  # of goleveldb
DATABASES = {"application.db": 0.55, "blockstore.db": 0.25, "tx_index.db": 0.12, "state.db": 0.08}
WAL_FILES, WAL = 10, 10 * MB  # as CometBFT puts its log of consensus away
CONTRACT, MODULE, CHUNK = 400_000, 2_400_000, 10_000_000  # a contract, its compiled form, and a part of a snapshot
IDLE_S, LOOK_S = 65, 0.05  # within a minute an agent gives back what it does not need


def fill(data, size):
    """A node's data: tables, what databases have beside them, a log of consensus, and some small files."""
    noise = os.urandom(WAL)
    for name, share in DATABASES.items():
        (data / name).mkdir(parents=True)
        count = int((size - WAL * WAL_FILES) * share / TABLE)
        for number in range(1, count + 1):
            (data / name / f"{number:06}.ldb").write_bytes(noise[number:number + TABLE])
        beside = {f"{count + 2:06}.log": 2 * MB, f"MANIFEST-{count + 1:06}": 100_000, "LOG": 200_000, "CURRENT": 16,
                  "LOCK": 0}
        for file, length in beside.items():
            (data / name / file).write_bytes(noise[:length])
    (data / "cs.wal").mkdir()
    for number in range(WAL_FILES):
        (data / "cs.wal" / f"wal.{number:03}").write_bytes(noise)
    (data / "cs.wal" / "wal").write_bytes(noise[:WAL // 2])
    (data / "priv_validator_state.json").write_text('{"height":"0"}')


def add_contracts_and_snapshots(home: Path, size: int) -> None:
    """Writes them under the names that CosmWasm and the Cosmos SDK use."""
    noise = os.urandom(CHUNK)
    files = {}
    for number in range(size // 2 // (CONTRACT + MODULE)):
        checksum = hashlib.sha256(str(number).encode()).hexdigest()
        files[f"wasm/wasm/state/wasm/{checksum}.wasm"] = CONTRACT
        files[f"wasm/wasm/cache/modules/v9-wasmer5/x86_64-linux/{checksum}.module"] = MODULE
    for number in range(size // 2 // CHUNK):
        files[f"data/snapshots/{1000 * (1 + number % 2)}/3/{number // 2}"] = CHUNK
    for name, length in files.items():
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_bytes(noise[:length])


def fill_home(home: Path, options: argparse.Namespace) -> None:
    fill(home / "data", int((options.gb - options.contracts_gb) * 1e9))
    add_contracts_and_snapshots(home, int(options.contracts_gb * 1e9))


def began(home):
    """When its binaries began, in ns."""
    path = home / "began"
    return [int(line) for line in path.read_text().split()] if path.exists() else []


def time_of(home, pid, switch):
    """ms from the end of this process to the beginning of the next binary there."""
    os.sync()
    count, watch = len(began(home)), open_pidfd(pid)
    switch()
    select.select([watch], [], [])
    end = time.time_ns()
    os.close(watch)
    poll(lambda: len(began(home)) > count, "the new binary runs", 120)
    return (began(home)[count] - end) / 1e6


KINDS = ("resident (RSS)", "proportional (PSS)", "private", "written")


def memory(pid):
    """Of these kinds, in MB; private is what nobody else has mapped, and written what no file holds."""
    rows = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines()[1:])
    rss, pss, clean, dirty, written = (int(rows[name].split()[0]) / 1024 for name in
                                       ("Rss", "Pss", "Private_Clean", "Private_Dirty", "Anonymous"))
    return rss, pss, clean + dirty, written


class Looks(threading.Thread):
    """At the memory of a process."""

    def __init__(self, pid):
        super().__init__(daemon=True)
        self.pid, self.seen, self.going = pid, [], True
        self.start()

    def run(self):
        while self.going:
            self.seen.append(memory(self.pid))
            time.sleep(LOOK_S)

    def end(self, what):
        self.going = False
        self.join()
        return [what(column) for column in zip(*self.seen)]


# --- stagger ---

class BenchHost(Host):
    def make_binary(self, folder, version):
        super().make_binary(folder, version)
        text = (folder / "node").read_text()
        (folder / "node").write_text(text.replace("exec", f'date +%s%N >>"{self.tree}/began"\nexec'))

    def configure(self, settings):
        super().configure(settings)
        self.conf.write_text(self.conf.read_text().partition("[hooks]")[0])


class BenchFleet(Fleet):
    def __init__(self, place, block_time, versions, programs):
        """The hosts' agents are these programs in turn."""
        super().__init__(place, block_time, versions, charter={"joins_max": 20})
        self.host_class = lambda fleet, number: bind_agent(BenchHost, programs[number % len(programs)])(fleet, number)


class Stagger:
    """One validator for one switch. A second one would fall into the trial of the first, and make no backup."""

    def __init__(self, host, options):
        self.host = host
        self.home = self.host.tree
        fill_home(self.home, options)

    def pid(self):
        return self.host.process.pid

    def switch(self, version):
        took = time_of(self.home, self.host.node_pid(), lambda: self.host.reboot(version))
        self.host.wait_done()
        assert self.host.version() == version, self.host.log_tail()
        assert list(self.home.glob("data-backup-*")), "there is no backup"
        return took


# --- cosmovisor ---

class Cosmovisor:
    def __init__(self, folder, versions, options):
        self.home, self.height = folder / "cosmovisor-home", 1
        fill_home(self.home, options)
        program = folder / "node"
        program.write_text('#!/bin/sh\ntest "$1" = start || exit 1\n'
                           f'echo $$ >"{self.home}/pid"\ndate +%s%N >>"{self.home}/began"\nexec sleep 100000\n')
        program.chmod(0o700)
        environment = {**os.environ, "DAEMON_HOME": str(self.home), "DAEMON_NAME": "node"}
        for words in (["init"], *(["add-upgrade", version] for version in versions)):
            subprocess.run([peer("cosmovisor"), *words, str(program)], env=environment, stdout=subprocess.DEVNULL,
                           check=True)
        with open(folder / "cosmovisor.log", "wb") as log:
            self.process = subprocess.Popen([peer("cosmovisor"), "run", "start"], env=environment, stdout=log,
                                            stderr=log)
        poll(lambda: began(self.home), "cosmovisor runs its node")

    def pid(self):
        return self.process.pid

    def node(self):
        return int((self.home / "pid").read_text())

    def halt(self, version):
        self.height += 1
        plan = {"name": version, "time": "0001-01-01T00:00:00Z", "height": self.height}
        (self.home / "data" / "upgrade-info.json").write_text(json.dumps(plan))
        os.kill(self.node(), signal.SIGKILL)

    def switch(self, version):
        took = time_of(self.home, self.node(), lambda: self.halt(version))
        assert os.readlink(self.home / "cosmovisor" / "current").endswith(version)
        return took

    def end(self):
        self.process.kill()
        self.process.wait()
        os.kill(self.node(), signal.SIGKILL)


# --- side by side ---

def measure(one, versions):
    """[ms], and the most memory"""
    looks, took = Looks(one.pid()), []
    for version in versions:
        took.append(one.switch(version))
    return took, looks.end(max)


def compare(fleet, options, versions):
    other = Cosmovisor(fleet.net.home, versions, options)
    try:
        sides = {}
        fleet.wait_all_sign()
        for number, version in enumerate(versions):
            ours, released = (Stagger(host, options) for host in fleet.hosts[2 * number:2 * number + 2])
            last = {"cosmovisor": other, "stagger": ours, "released": released}
            # Each of the two follows cosmovisor's copy equally often, or once more.
            for name in ("cosmovisor", "released", "stagger") if number % 2 else last:
                side = last[name]
                took, most = measure(side, [version])
                all_took, all_most = sides.setdefault(name, ([], []))
                all_took += took
                all_most.append(most)
                print(f"{name}: {version} runs after {took[0]:.0f} ms", flush=True)
        looks = {name: Looks(side.pid()) for name, side in last.items()}
        time.sleep(IDLE_S)
        return {name: (took, looks[name].end(statistics.median), [max(column) for column in zip(*most)])
                for name, (took, most) in sides.items()}
    finally:
        other.end()


def tell(sides, options):
    """Whether the limits are kept."""
    good = True
    rows = [("old binary's end to the new one, ms: median", TIME_LIMIT, lambda side: statistics.median(side[0])),
            ("the same: least", None, lambda side: min(side[0])),
            ("the same: most", None, lambda side: max(side[0]))]
    for when, part, share in (("idle", 1, IDLE_MEMORY_LIMIT), ("most in a switch", 2, SWITCH_MEMORY_LIMIT)):
        for column, kind in enumerate(KINDS):
            limit = share if column < 3 else None
            rows.append((f"{when}: {kind}, MB", limit, lambda side, part=part, column=column: side[part][column]))
    print(f"\n{options.gb:g} GB of data, {options.contracts_gb:g} GB of it contracts and snapshots, "
          f"a backup before each of {options.rounds} switches\n\n"
          "| | stagger | the last release | cosmovisor | stagger's share of cosmovisor's |\n|---|---|---|---|---|")
    for name, limit, value in rows:
        ours, theirs = value(sides["stagger"]), value(sides["cosmovisor"])
        missed = limit is not None and ours > theirs * limit
        good = good and not missed
        print(f"| {name} | {ours:.1f} | {value(sides['released']):.1f} | {theirs:.1f} | {ours / theirs:.3f}"
              f"{f', limit {limit:g}' if limit else ''}{', **missed**' if missed else ''} |")
    ours, released = statistics.median(sides["stagger"][0]), sides["released"][0]
    is_slower = ours > max(released)
    print(f"\nThe median switch takes {ours / statistics.median(released):.2f} times as long as with the last release"
          f"{', which is beyond the noise: **missed**' if is_slower else '.'}")
    return good and not is_slower


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--gb", type=float, default=2)
    parser.add_argument("--contracts-gb", type=float, default=0)
    parser.add_argument("--validators", type=int, default=4)
    parser.add_argument("--block-time", default="500ms")
    add_agent_option(parser)
    parser.add_argument("--released", type=Path, metavar="PROGRAM", help="compare with this stagger instead of the last release's")
    options = parser.parse_args()
    need_stagger()
    peer("cosmovisor")
    programs = [choose_agent(options), str((options.released or build_released_program()).resolve())]
    own_world()
    versions = [f"v{number}" for number in range(2, options.rounds + 2)]
    with Place(max(options.validators, 2 * options.rounds), cables=False) as place, BenchFleet(place, options.block_time, versions, programs) as fleet:
        sides = compare(fleet, options, versions)
    sys.exit(0 if tell(sides, options) else 1)


if __name__ == "__main__":
    main()
