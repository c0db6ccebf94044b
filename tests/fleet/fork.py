"""Tests that agents take a KIRA network through its upgrade plan with no operator present: they
fetch the binary, build the next genesis, agree on it and start the new chain. Then they give up a
version that does not start, and the previous chain continues.

    STAGGER=build/dev/stagger python3 -m tests.fleet.fork [--validators N] [--block-time TIME] [--broken END] [--kills N]
        [--switch | --quiet | --lacking | --unfetched | --rolling] [--driver process|docker|building|systemd]

Judged from the blocks: every node is on one and the same chain in the end, and its first block is
where nobody had signed.
"""

from __future__ import annotations

import argparse
import collections
import functools
import hashlib
import http.server
import itertools
import random
import re
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Collection
from pathlib import Path
from typing import Any

from tests.fleet.fleet import Fleet, Host
from tests.fleet.judge import Rule, judge_permits, read, turns_of, unix
from tests.fleet.place import Place, own_world
from tests.fleet.supervisors import (
    DockerDriverMixin,
    EngineFleet,
    Missing,
    SystemdDriverMixin,
)
from tests.support.net import GONE, STAGGER, Refused, ask, need_stagger, poll, skip
from tests.support.repository import served
from tests.support.wire import Account, broadcast, coins_to_self

OLD, GOOD, NEXT = "v0.4.13", "v0.4.14", "v0.4.16"
FIRST_TRIAL_S = 360  # for which the others wait with a rolling plan
AHEAD_S = 80  # the agents look at the plan every 30 s
TRIAL = 60
# the longest gap between blocks: a round without its proposer, plus slack for this machine
STILL_S = 5
# a new agent listens for a second signer for 20 s (coord/key.h), and then repeats the restart
KILLED_RESTART_S = 25


class ForkHost(Host):
    """A host whose home and binaries behave like those of a real KIRA node."""

    size = 5000  # the mempool size that its operator has set

    def make(self, versions: list[str]) -> None:
        self.tree = self.fleet.net.dir / "node" / str(self.number)
        super().make(versions)

    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        software = OLD if version == "v1" else version
        subprocess.run(
            [
                STAGGER,
                "devnet",
                "program",
                str(folder / "node"),
                "--dir",
                str(self.fleet.net.dir),
                "--software",
                software,
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )

    def runtime(self) -> list[str]:
        return [*super().runtime(), f"args = start --home {self.tree}", "[upgrade]", "mode = auto"]

    def seen(self) -> tuple[str, int]:
        """Returns its node's chain id and height, or ("", 0) while it is down."""
        try:
            status = ask(self.fleet.url(self.number), "status")
        except GONE:
            return "", 0
        return status["node_info"]["network"], int(status["sync_info"]["latest_block_height"])

    def old_program(self) -> Path:
        return Path(self.tree) / "cosmovisor" / "current" / "bin" / "node"

    def set_size(self, size: int) -> None:
        """Sets the mempool size in config.toml as an operator would, whatever value is there."""
        config, self.size = self.tree / "config" / "config.toml", size
        text, changed = re.subn(
            r"^size = .*", f"size = {size}", config.read_text(), flags=re.MULTILINE
        )
        assert changed == 1, text
        config.write_text(text)

    def last_words(self) -> str:
        """Returns the agent's log."""
        return (self.dir / "agent.log").read_text(errors="replace")


class QuietFileHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass


class UnavailableFileHandler(QuietFileHandler):
    """Answers 503 until the class's `opened` is set."""

    opened = False

    def do_GET(self) -> None:
        if UnavailableFileHandler.opened:
            super().do_GET()
        else:
            self.send_error(503)


class Release:
    """Serves a version's binary over HTTP. `words` holds the --resource options of a plan that
    points to it."""

    def __init__(
        self, fleet: ForkFleet, version: str, page: type[QuietFileHandler] = QuietFileHandler
    ) -> None:
        folder, address = fleet.net.home / f"release-{version}", fleet.place.outside()
        fleet.hosts[0].make_binary(folder, version)
        self.server = http.server.ThreadingHTTPServer(
            (address, 0), functools.partial(page, directory=str(folder))
        )
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        digest = hashlib.sha256((folder / "node").read_bytes()).hexdigest()
        self.words = [
            "--resource",
            f"sekai,http://{address}:{self.server.server_port}/node,{version},{digest}",
            "--resource",
            "interx,https://github.com/KiraCore/sekai,testnet-9,",
        ]


def has_halted(url: str) -> bool:
    """Returns whether the node's application stays behind its block store, as it does at an
    upgrade's halt."""
    applied = [
        int(ask(url, "abci_info")["response"]["last_block_height"])
        for _ in range(2)
        if not time.sleep(0.3)
    ]
    return applied[0] == applied[1] < int(ask(url, "status")["sync_info"]["latest_block_height"])


class ForkFleet(Fleet):
    host_class = ForkHost
    # versions that are installed in advance, not fetched by the agents
    brought: tuple[str, ...] = ()

    def tx(self, number: int, *words: str) -> None:
        done = subprocess.run(
            [
                STAGGER,
                "tx",
                *words,
                "--wait",
                "--config",
                str(self.hosts[number].conf),
                "--chain-id",
                self.hosts[0].seen()[0],
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"tx {words}: {done.returncode}: {done.stdout}"

    def plan(
        self, name: str, proposal: int, chain_id: str, *words: str, silent: Collection[int] = ()
    ) -> None:
        """Proposes an upgrade, and waits until its time has come."""
        when = self.propose(name, proposal, chain_id, *words, silent=silent)
        poll(lambda: time.time() > when, f"{name} is due", AHEAD_S + 5, 1)

    def propose(
        self,
        name: str,
        proposal: int,
        chain_id: str,
        *words: str,
        ahead_s: int = AHEAD_S,
        silent: Collection[int] = (),
    ) -> int:
        """Submits a plan, lets all validators except `silent` vote yes, and returns its time."""
        when = int(time.time()) + ahead_s
        self.tx(
            0,
            "submit-upgrade",
            "--name",
            name,
            "--upgrade-time",
            str(when),
            "--old-chain-id",
            self.hosts[0].seen()[0],
            "--new-chain-id",
            chain_id,
            *words,
        )
        self.each(
            lambda host: (
                host.number in silent
                or self.tx(host.number, "vote", "--proposal", str(proposal), "--option", "yes")
            )
        )
        return when

    def release(self) -> list[str]:
        """Serves the good version unless it is installed in advance, and returns the plan's options
        for it."""
        return [] if self.brought else Release(self, GOOD).words

    def wait_on(self, chain_id: str, height: int) -> None:
        """Waits until every node has this block of this chain, and asserts that its hash is the
        same everywhere."""
        for host in self.hosts:
            poll(
                lambda host=host: host.seen()[0] == chain_id and host.seen()[1] >= height,
                f"node {host.number} has block {height} of {chain_id}",
                self.patience_s,
                0.2,
            )
        # nodes may be started once more just now
        hashes = {
            poll(lambda i=i: ask(self.url(i), "block", height=str(height)), f"node {i} shows it")[
                "block_id"
            ]["hash"]
            for i in range(self.count)
        }
        assert len(hashes) == 1, (
            f"block {height} of {chain_id} is not the same everywhere: {hashes}"
        )


class DockerHost(DockerDriverMixin, ForkHost):
    pass


class SystemdHost(SystemdDriverMixin, ForkHost):
    pass


class DockerFleet(EngineFleet, ForkFleet):
    host_class, brought = DockerHost, (GOOD,)


class BuildingHost(DockerHost):
    def runtime(self) -> list[str]:
        return [*super().runtime(), "build = docker build"]


class BuildingFleet(DockerFleet):
    """A fleet whose plan points to sources, from which each agent builds an image."""

    host_class, brought = BuildingHost, ()

    def release(self) -> list[str]:
        folder = self.net.home / "release"
        ForkHost.make_binary(self.hosts[0], folder, GOOD)
        files = {
            "node": (folder / "node").read_bytes(),
            "Dockerfile": b'FROM scratch\nCOPY node /node\nENTRYPOINT ["/node"]\n',
        }
        self.sources = served(folder, files, self.place.outside())
        url, commit = self.sources.__enter__()
        return ["--resource", f"sekai,{url},release,{commit}"]

    def __exit__(self, *what: object) -> None:
        self.sources.__exit__(None, None, None)
        super().__exit__(*what)


class SystemdFleet(ForkFleet):
    host_class = SystemdHost


FLEETS = {
    "process": ForkFleet,
    "docker": DockerFleet,
    "building": BuildingFleet,
    "systemd": SystemdFleet,
}


def kill_at_random(fleet: ForkFleet, kills: int) -> None:
    """Sends SIGKILL to random agents and nodes, at random intervals. The fleet restarts the
    agents."""
    for _ in range(kills):
        host = random.choice(fleet.hosts)
        if random.random() < 0.7:
            host.signal(signal.SIGKILL)
        else:
            host.node_signal(signal.SIGKILL)
        time.sleep(random.random())  # the random timing is what is tested


def play_in_state_upgrade(fleet: ForkFleet, kills: int) -> None:
    """The same chain continues with a binary that has the plan's handler."""
    fleet.plan(GOOD, 1, "fork-1", "--instate", *fleet.release())
    last = max(host.seen()[1] for host in fleet.hosts)
    kill_at_random(fleet, kills)
    fleet.wait_on("fork-1", last + TRIAL + 5)
    wait_for_open_mempools(fleet.hosts)
    for host in fleet.hosts:
        assert host.version() == GOOD, f"node {host.number} runs {host.version()}"
    print(f"fork-1 goes on behind {last} with {GOOD}", flush=True)


def cancel_and_confirm_again(host: Host, patience_s: float) -> None:
    """The operator cancels the upgrade's turn on a host that is held. Then the upgrade asks for his
    word, and gets it."""
    poll(
        lambda: "its turn is requested" in str(host.talk({"command": "status"})["upgrade"]),
        "the turn is requested",
        patience_s,
        0.5,
    )
    assert host.talk({"command": "cancel"})["ok"]
    poll(
        lambda: host.talk({"command": "status"})["upgrade"].get("asks"),
        "the upgrade asks for the operator's word",
    )
    for request in ({"command": "upgrade", "do": "go"}, {"command": "unhold"}):
        answer = host.talk(request)
        assert answer["ok"], answer


def play_rolling_upgrade(fleet: ForkFleet) -> None:
    """A plan without a halt: the agents install it in turns, before its time."""
    fleet.patience_s += FIRST_TRIAL_S
    poll(
        lambda: fleet.hosts[0].talk({"command": "hold"}).get("ok"),
        "agent 0 is held",
        fleet.patience_s,
        0.5,
    )
    when = fleet.propose(
        GOOD, 1, "fork-1", "--instate", "--skip-handler", *fleet.release(), ahead_s=900
    )
    cancel_and_confirm_again(fleet.hosts[0], fleet.patience_s)
    for host in fleet.hosts:
        poll(
            lambda host=host: host.version() == GOOD,
            f"node {host.number} runs {GOOD}",
            fleet.patience_s,
            0.5,
        )
    fleet.each(Host.wait_done)
    assert time.time() < when, "the turns took too long to tell"
    record, turns = read(fleet), turns_of(fleet.net.urls[0], fleet.charter)
    judge_permits(record, Rule(record, turns[0]["charter"]), turns)
    paused = collections.Counter(who for _, who in record.happened())
    assert paused == collections.Counter(record.sets[1]), f"turns: {paused}"
    for host in fleet.hosts:
        host.restart()
        poll(
            lambda host=host: host.talk({"command": "status"}).get("state") in ("IDLE", "DONE"),
            f"agent {host.number} is back",
        )
        upgrade = host.talk({"command": "status"})["upgrade"]
        assert "it was installed here in its turn" in upgrade["text"] and not upgrade.get("asks"), (
            f"agent {host.number}: {upgrade}"
        )
    print(f"{GOOD} was installed in turns", flush=True)


def play_rolling_upgrade_by_hand(fleet: ForkFleet) -> None:
    """No turn can install a version for a unit without `reinit`. Status says so, until the operator
    has done it."""

    def read_needs() -> str:
        return (host.talk({"command": "status"})["upgrade"] or {}).get("needs") or ""

    host = fleet.hosts[0]
    fleet.propose(GOOD, 1, "fork-1", "--instate", "--skip-handler", *fleet.release(), ahead_s=900)
    poll(
        lambda: "set systemd.reinit" in read_needs(),
        "agent 0 says what it lacks",
        fleet.patience_s,
        0.5,
    )
    current, folder = host.tree / "cosmovisor/current", host.tree / "cosmovisor/upgrades" / GOOD
    host.make_binary(folder / "bin", GOOD)
    current.unlink()
    current.symlink_to(folder)
    host.node_signal(signal.SIGTERM)
    poll(
        lambda: host.version() == GOOD and not read_needs(),
        "agent 0 lacks nothing",
        fleet.patience_s,
        0.5,
    )


def rehearse(fleet: ForkFleet, bad: str) -> None:
    """Long before the halt, each agent tries the new binary on its node's state, and reports the
    result and who has a different binary."""
    odd = fleet.hosts[-1]
    with next(odd.tree.glob(f"cosmovisor/upgrades/{bad}/bin/node")).open("a") as program:
        program.write("# another build\n")
    for number, (version, words, said) in enumerate(
        (
            (GOOD, fleet.release(), "makes blocks with today's state"),
            (bad, [], "this version does not start"),
        ),
        1,
    ):
        fleet.propose(version, number, "fork-2", *words, ahead_s=900 + number)
        for host in fleet.hosts:
            poll(
                lambda host=host, said=said: (
                    said
                    in str((host.talk({"command": "status"})["upgrade"] or {}).get("rehearsal"))
                ),
                f"agent {host.number} has rehearsed {version}",
                fleet.patience_s,
                0.5,
            )
    for host in fleet.hosts:
        poll(
            lambda host=host: (
                [
                    (program["count"], program["ours"])
                    for program in host.talk({"command": "status"})["upgrade"]["programs"]
                ]
                == [(fleet.count - 1, host != odd), (1, host == odd)]
            ),
            f"agent {host.number} knows that one has another program",
        )
    fleet.wait_all_sign()
    assert not list(fleet.net.dir.glob("node/*/data-rehearsal")), "a rehearsal has left something"
    print("all have rehearsed", flush=True)


def play_unready_host(fleet: ForkFleet) -> None:
    """A host that was ready moves its signing state to where an upgrade would leave it behind. It
    is no longer counted, and its agent says why, leaves the node alone, and follows the others once
    that is fixed."""

    def wait_for_ready_hosts(count: int) -> None:
        def is_counted(host: ForkHost) -> bool:
            power = (host.talk({"command": "status"})["upgrade"] or {}).get("power")
            return bool(power) and power["ready"] * fleet.count == power["total"] * count

        poll(
            lambda: all(map(is_counted, fleet.hosts)),
            f"all agents count {count} as ready",
            AHEAD_S,
            1,
        )

    host, *others = fleet.hosts
    config = host.tree / "config" / "config.toml"
    text = config.read_text()
    fleet.propose(GOOD, 1, "fork-2", *fleet.release(), ahead_s=2 * AHEAD_S)
    wait_for_ready_hosts(fleet.count)
    config.write_text('priv_validator_state_file = "signed.json"\n' + text)
    wait_for_ready_hosts(fleet.count - 1)
    for other in others:
        poll(
            lambda other=other: other.seen()[0] == "fork-2",
            f"node {other.number} is on the new chain",
            fleet.patience_s,
            0.2,
        )
    needs = host.talk({"command": "status"})["upgrade"]["needs"]
    assert "signed.json" in needs and "move that file" in needs, needs
    assert host.seen()[0] == "fork-1", "its node was not left as it is"
    config.write_text(text)
    fleet.wait_on("fork-2", 5)
    print("who was not ready has followed", flush=True)


def play_late_download(fleet: ForkFleet) -> None:
    """The binary is not available at the halt. That does not count against the version, which is
    installed once it is available."""
    fleet.plan(GOOD, 1, "fork-1", "--instate", *Release(fleet, GOOD, UnavailableFileHandler).words)
    for host in fleet.hosts:
        poll(
            lambda host=host: "4 times in a row" in host.last_words(),
            f"agent {host.number} goes on trying",
            fleet.patience_s,
            0.5,
        )
    last = max(host.seen()[1] for host in fleet.hosts)
    UnavailableFileHandler.opened = True
    fleet.wait_on("fork-1", last + TRIAL + 5)
    wait_for_open_mempools(fleet.hosts)
    assert {host.version() for host in fleet.hosts} == {GOOD}, (
        "a version was given up that nobody had tried"
    )
    print(f"{GOOD} came late, and was installed", flush=True)


def assert_transfers_refused(fleet: ForkFleet, chain_id: str) -> None:
    """Asserts that every node refuses a transfer, which a rollback would lose."""
    account = Account(fleet.net, 0)
    transfer = account.tx(coins_to_self(account), chain_id=chain_id)
    for host in fleet.hosts:
        try:
            raise AssertionError(
                f"node {host.number} takes it: {broadcast(fleet.net, transfer, host.number)}"
            )
        except Refused as why:
            assert "mempool is full: number of txs 0 (max: 0)" in str(why), why


def wait_for_open_mempools(hosts: list[ForkHost]) -> None:
    """Waits until each node answers and has the mempool size that its operator had set."""
    for host in hosts:
        config = host.tree / "config" / "config.toml"
        poll(
            lambda host=host, config=config: (
                f"\nsize = {host.size}\n" in config.read_text() and host.seen()[0]
            ),
            f"node {host.number} accepts transactions",
            host.fleet.patience_s,
            0.5,
        )


def send_transfer(host: ForkHost, chain_id: str) -> int:
    """Sends a transfer through this host's node, and returns the height of the block that includes
    it."""
    account = Account(host.fleet.net, host.number)

    def try_to_send() -> Any:
        """Can fail, because the host's agent might use the same sequence number at the same
        time."""
        sent = account.send(coins_to_self(account), chain_id=chain_id, node=host.number)
        return sent["code"] == 0 and host.fleet.net.wait_tx(sent["hash"], host.number)

    done = poll(try_to_send, f"a transfer passes by node {host.number}")
    assert done["tx_result"]["code"] == 0, done
    return int(done["height"])


def assert_transfers_accepted(
    fleet: ForkFleet, chain_id: str, still_s: float = STILL_S, restart_s: float = 0
) -> None:
    """Asserts that every node accepts a transfer, and that the restarts for that never stopped the
    chain for `still_s` seconds. While a turn leaves a set of three, the chain can wait `restart_s`
    longer (coord/reopen.h)."""
    wait_for_open_mempools(fleet.hosts)
    for host in fleet.hosts:
        send_transfer(host, chain_id)
    times = [
        unix(ask(fleet.url(0), "block", height=str(height))["block"]["header"]["time"])
        for height in range(TRIAL + 1, fleet.hosts[0].seen()[1])
    ]
    gaps = [later - earlier for earlier, later in itertools.pairwise(times)]
    for height, gap in enumerate(gaps, TRIAL + 1):
        needs_all = (
            gap >= still_s
            and int(ask(fleet.url(0), "validators", height=str(height))["total"]) <= 3
        )
        limit = still_s + (restart_s if needs_all else 0)
        assert gap < limit, (
            f"the chain stood for {gap:.1f} s at block {height} while nodes were started once more"
        )
    print(
        f"all take transactions again, and no block came more than {max(gaps):.1f} s after "
        "the previous one",
        flush=True,
    )


def wait_for_attempt(host: ForkHost, attempt: int) -> dict[str, Any]:
    """Waits until the agent sees blocks of this attempt, and returns the `upgrade` object of its
    status."""

    def get_enrolled_upgrade() -> Any:
        upgrade = host.talk({"command": "status"})["upgrade"]
        return upgrade["state"] == "ENROLLED" and upgrade["attempt"] == attempt and upgrade

    return poll(
        get_enrolled_upgrade,
        f"agent {host.number} sees blocks of attempt {attempt}",
        host.fleet.patience_s,
    )


def quiet(fleet: ForkFleet, kills: int) -> None:
    """The new chain accepts no transactions until it is final, and all of them afterwards."""
    fleet.plan(GOOD, 1, "fork-2", *fleet.release())
    fleet.wait_on("fork-2", 1)
    assert_transfers_refused(fleet, "fork-2")
    said = wait_for_attempt(fleet.hosts[0], 0)
    assert said["transactions"] == "refused until block 61", said
    assert "nothing is final before block 61" in said["text"], said
    # in the order in which they reopen their mempools
    edited, hit_in_turn, forgetful = sorted(
        fleet.hosts, key=lambda host: fleet.net.address(host.number)
    )[-3:]
    edited.set_size(200)
    fleet.wait_on("fork-2", TRIAL + 1)
    wait_for_agents_on_chain(fleet, "fork-2")
    edited.tell({"command": "reboot"})  # a turn of its own, beside those of all
    forgetful.end()
    shutil.rmtree(forgetful.agent_dir)
    forgetful.conf.write_text(forgetful.conf.read_text().replace("id = fork-1", "id = fork-2"))
    forgetful.start()  # what it needs to know is in the node's home
    poll(
        lambda: "restarting the node once more" in hit_in_turn.last_words(),
        "a turn begins",
        fleet.patience_s,
        0.005,
    )
    hit_in_turn.signal(signal.SIGKILL)
    kill_at_random(fleet, kills)
    edited.wait_done()
    assert_transfers_accepted(fleet, "fork-2", restart_s=KILLED_RESTART_S)
    fleet.wait_all_sign()


def wait_for_agents_on_chain(fleet: ForkFleet, chain_id: str) -> None:
    """Waits until every agent is idle on this chain, with its validator in the set."""
    for host in fleet.hosts:
        poll(
            lambda host=host: (
                (status := host.talk({"command": "status"})).get("state") == "IDLE"
                and status["in_set"]
                and status["chain_id"] == chain_id
            ),
            f"agent {host.number} is on {chain_id}",
            fleet.patience_s,
            0.5,
        )


def there_and_back(fleet: ForkFleet, bad: str, kills: int) -> None:
    """A fork to a version that works, one to a version that does not start, and one more that
    works."""
    fleet.plan(GOOD, 1, "fork-2", *fleet.release())
    began = time.monotonic()
    kill_at_random(fleet, kills)
    fleet.wait_on("fork-2", 1)
    print(f"fork-2 has its first block after {time.monotonic() - began:.1f} s", flush=True)
    fleet.wait_on("fork-2", TRIAL + 5)
    wait_for_agents_on_chain(fleet, "fork-2")
    wait_for_open_mempools(fleet.hosts)
    fleet.plan(bad, 2, "fork-3")
    last = max(host.seen()[1] for host in fleet.hosts)
    kill_at_random(fleet, kills)
    back = wait_for_attempt(fleet.hosts[0], 1)
    assert send_transfer(fleet.hosts[0], "fork-2") < back["proof"], (
        "the chain of before takes nothing until it is proven"
    )
    fleet.wait_on("fork-2", last + 1 + TRIAL + 5)
    first = min(int(ask(fleet.url(0), "status")["sync_info"]["earliest_block_height"]), last + 2)
    assert first > last, f"the old chain goes on at {first}, where {last} was signed"
    print(f"{bad} was left, and fork-2 goes on at {first} behind {last}", flush=True)
    if fleet.brought:
        return
    wait_for_agents_on_chain(fleet, "fork-2")
    fleet.plan(NEXT, 3, "fork-4", *Release(fleet, NEXT).words)
    wait_for_agents_on_chain(fleet, "fork-4")  # the settings say fork-1 still
    print(f"{NEXT} runs on fork-4", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--validators", type=int, default=4)
    parser.add_argument("--block-time", default="500ms")
    parser.add_argument(
        "--broken",
        default="no-start",
        help="how the second version fails, as stagger devnet has it",
    )
    parser.add_argument(
        "--kills", type=int, default=0, help="of agents and nodes, in each of the two upgrades"
    )
    parser.add_argument(
        "--switch",
        action="store_true",
        help="the chain goes on with the new program, instead of a fork",
    )
    parser.add_argument("--quiet", action="store_true", help="only what becomes of transactions")
    parser.add_argument("--rolling", action="store_true", help="a plan for which no chain stops")
    parser.add_argument("--rehearse", action="store_true", help="only what comes before the halt")
    parser.add_argument("--lacking", action="store_true", help="one host is not ready for it")
    parser.add_argument(
        "--unfetched", action="store_true", help="the program is not to be had before the halt"
    )
    parser.add_argument("--driver", choices=FLEETS, default="process", help="what runs the nodes")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    random.seed(options.seed)
    print(f"seed {options.seed}", flush=True)
    bad = f"v0.4.15-{options.broken}"
    need_stagger()
    own_world()
    kind = FLEETS[options.driver]
    try:
        with (
            Place(options.validators, cables=False) as place,
            kind(
                place,
                options.block_time,
                [*kind.brought, bad],
                limits={"window_margin": "10s"},
                net=["--proposal-time", "25s", "--chain-id", "fork-1"],
            ) as fleet,
        ):
            fleet.wait_all_sign()
            if options.switch:
                play_in_state_upgrade(fleet, options.kills)
            elif options.quiet:
                quiet(fleet, options.kills)
            elif options.rolling and options.driver == "systemd":
                play_rolling_upgrade_by_hand(fleet)
            elif options.rolling:
                play_rolling_upgrade(fleet)
            elif options.rehearse:
                rehearse(fleet, bad)
            elif options.lacking:
                play_unready_host(fleet)
            elif options.unfetched:
                play_late_download(fleet)
            else:
                there_and_back(fleet, bad, options.kills)
    except Missing as why:
        skip(why)


if __name__ == "__main__":
    main()
