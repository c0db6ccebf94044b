"""Follows DCL.md from top to bottom on four real dcld validators whose agents gossip. The commands
are read from that page. The nodes keep DCL's own timing: five seconds after a block, and 600
between two empty ones. The test waits for one of those, and takes about 40 minutes.

    STAGGER=build/dev/stagger STAGGER_DCLD=FOLDER python3 -m tests.real.dcl_guide [STAGE...]

It needs FOLDER/v1.5.2/dcld and FOLDER/v1.6.0/dcld, and is skipped without them. Only the examples'
files, addresses and heights are replaced. The four hosts share one machine without systemd, so
`setup` is told its folders, and the test starts the agents.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.cli.test_docs import read_section
from tests.fleet.fleet import Fleet
from tests.fleet.place import Place, own_world
from tests.fleet.pool_mixed import FILLER, JOIN, count_transactions, list_draws
from tests.real.dcl import PROGRAMS, TEST_KEYS, DclNet
from tests.real.network import set_values
from tests.real.peers import SKIP
from tests.real.sdk_fleet import SimHost
from tests.support.net import STAGGER, need_stagger, poll
from tests.support.releases import LAST_RELEASE, build_release

PAGE = "node/guide/DCL.md"
OLD, NEW, UNKNOWN_NAME = "v1.5.2", "v1.6.0", "v1.6.0-later"
REST_S, PATIENCE_S = 600, 240
TURNS, TURN_BEGINS_S, NAME_CHECK_S = 6, 30, 120
VOTE_BLOCKS, CLOSE_BLOCKS = 6, 8
BEFORE_PAUSE = ("IDLE", "JOINING", "WAITING", "DONE")
POWER = 10  # of each validator
# A transaction that fails in its block. Its sender has the account number 0, the only one that a
# node accepts between its start and its next block.
NO_CHANGE = (0, "dclupgrade", "approve-upgrade", "--name", "none")


def report(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def list_commands(heading: str) -> list[str]:
    """Returns the commands in the code blocks of a section."""
    return re.findall(r"^    sudo (.*)", read_section(PAGE, f"## {heading}"), re.MULTILINE)


def wait_until(question: Callable[[], Any], what: str, seconds: float = PATIENCE_S) -> Any:
    return poll(question, what, seconds, 0.5)


class RestingNet(DclNet):
    first_version = OLD

    def configure_node(self, number: int) -> None:
        super().configure_node(number)
        set_values(
            self.home_of(number) / "config/config.toml",
            {
                ("consensus", "create_empty_blocks"): "false",
                ("consensus", "create_empty_blocks_interval"): f'"{REST_S}s"',
            },
        )

    def rest(self) -> int:
        """Waits for the block that follows one with transactions, and returns the height."""

        def find_last_block() -> int:
            block = self.call(0, "block")["block"]
            return 0 if block["data"]["txs"] else int(block["header"]["height"])

        return int(wait_until(find_last_block, "the chain rests"))

    def send_by_dcld(self, number: int, *words: str) -> None:
        """Sends a transaction from a validator's account, through the first node."""
        said = self.run_program(
            *("tx", *words, "--from", "own", "--chain-id", self.settings.chain_id, *TEST_KEYS),
            *("--node", self.urls[0].replace("http", "tcp"), "--yes", "--output", "json"),
            home=number,
        )
        sent = json.loads(said)
        assert sent["code"] == 0, sent

    def send_and_rest(self, number: int, *words: str) -> None:
        height = self.height()
        self.send_by_dcld(number, *words)
        wait_until(lambda: self.height() >= height + 2, "its two blocks come")
        self.rest()

    def make_two_blocks(self) -> None:
        self.send_and_rest(*NO_CHANGE)

    def count_members(self) -> int:
        return int(self.call(0, "validators")["total"])


class GuidedHost(SimHost):
    def make(self, versions: list[str]) -> None:
        """Creates the host, and starts its node from cosmovisor's folder."""
        super().make(versions)
        (self.dir / "agent.log").touch()
        (self.tree / "cosmovisor/current").symlink_to("genesis")
        self.fleet.net.children[self.number] = subprocess.Popen(
            [self.tree / "cosmovisor/current/bin/dcld", "start", "--home", self.tree],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def make_binary(self, folder: Path, _: str) -> None:
        folder.mkdir(parents=True)
        (folder / "dcld").write_bytes((PROGRAMS / OLD / "dcld").read_bytes())
        (folder / "dcld").chmod(0o755)

    def configure(self, _: object) -> None:
        wait_until(lambda: self.fleet.net.height(self.number) >= 2, "the chain has begun")
        self.conf.unlink()
        (setup,) = list_commands("Install")
        seeds = ",".join(host.seed for host in self.fleet.hosts if host is not self)
        self.follow(
            f"{setup} --yes --dir {self.agent_dir} --node-home {self.tree} --user root "
            f"--listen {self.listen} --advertise {self.listen} --seeds {seeds}",
            {
                "mnemonic.txt": str(self.tree / "account.key"),
                "https://rpc.example.org": self.fleet.url(0 if self.number else 1),
            },
        )
        node = self.fleet.net.children.pop(self.number)
        node.terminate()
        node.wait()

    def type(self, line: str) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(
            [STAGGER, *shlex.split(line)[1:], "--config", self.conf],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=PATIENCE_S,
            check=False,
        )
        report(f"host {self.number}$ {line}\n{done.stdout}")
        return done

    def follow(self, line: str, examples: dict[str, str] | None = None) -> str:
        """Types a line with its examples replaced, and returns its output. It has to succeed."""
        for example, value in (examples or {}).items():
            line = line.replace(example, value)
        done = self.type(line)
        assert done.returncode == 0, f"agent {self.number}: {line}: status {done.returncode}"
        return done.stdout

    def status(self) -> dict[str, Any]:
        return dict(wait_until(lambda: self.talk({"command": "status"}), "the agent answers"))

    def wait_for(self, condition: Callable[[Any], Any], what: str, *seconds: float) -> None:
        wait_until(lambda: condition(self.status()), f"agent {self.number}: {what}", *seconds)

    def wait_for_answer(self, answer: str) -> str:
        began = time.monotonic()
        self.wait_for(lambda status: (status["outlook"] or {}).get("answer") == answer, answer)
        text = str(self.status()["outlook"]["text"])
        report(f"after {time.monotonic() - began:.0f} s: {text}")
        return text

    def wait_for_ready_hosts(self, count: int) -> None:
        self.wait_for(
            lambda status: status["upgrade"]["readiness"]["ready"] == POWER * count,
            f"counts {count} ready hosts",
        )

    def wait_for_name_check(self, state: str) -> None:
        self.wait_for(
            lambda status: (status["upgrade"] or {}).get("name_check", {}).get("state") == state,
            f"the check of the plan's name has {state}",
            NAME_CHECK_S,
        )

    def prepare(self, name: str) -> None:
        line = list_commands("A pool upgrade")[2]
        self.follow(line, {NEW: name, "./dcld": str(PROGRAMS / NEW / "dcld")})


class GuidedFleet(Fleet):
    net_class, host_class = RestingNet, GuidedHost

    def schedule(self, name: str, blocks_ahead: int) -> int:
        """Has three of the four trustees approve a plan so many blocks after their vote."""
        propose, approve = list_commands("A pool upgrade")[:2]
        height = self.net.rest() + VOTE_BLOCKS + blocks_ahead
        for host, line in zip(self.hosts, (propose, approve, approve), strict=False):
            host.follow(line, {NEW: name, "4500000": str(height)})
            self.net.rest()
        return int(height)


def take_turns(fleet: GuidedFleet) -> None:
    host, (reboot,) = fleet.hosts[1], list_commands("Turns")
    for number in range(1, TURNS + 1):
        first, pid = fleet.net.height(), host.node_pid()
        began = time.monotonic()
        with subprocess.Popen(
            [STAGGER, *reboot.split()[1:], "--config", host.conf], stdout=subprocess.DEVNULL
        ) as command:
            host.wait_for(lambda status: status["state"] not in BEFORE_PAUSE, "its turn begins")
            took_s = time.monotonic() - began
            assert command.wait(PATIENCE_S) == 0
        report(f"turn {number} began after {took_s:.0f} s, in {fleet.net.height() - first} blocks")
        assert took_s < TURN_BEGINS_S
        assert host.node_pid() not in (0, pid)


def compare_draws(fleet: GuidedFleet) -> None:
    """The last release reads the same draws from blocks with fillers."""
    ours, theirs = (
        list_draws(str(program), "--config", str(fleet.hosts[0].conf))
        for program in (STAGGER, build_release(Path(STAGGER).parent, LAST_RELEASE))
    )
    assert ours == theirs
    assert sum(len(draw["permits"]) for draw in ours) == TURNS
    assert count_transactions(fleet.net, JOIN) == TURNS
    report(f"both agree on {len(ours)} draws, with {count_transactions(fleet.net, FILLER)} fillers")


def disable_without_agent(fleet: GuidedFleet) -> None:
    net, host = fleet.net, fleet.hosts[3]
    section = read_section(PAGE, "## If the validator was disabled without the agent")
    unpause, enable = re.findall(r"`(?:sudo )?(stagger unpause[^`]*|dcld tx [^`]*)`", section)
    net.send_and_rest(3, "validator", "disable-node")
    host.wait_for(lambda status: (status["why"] or {}).get("code") == "by-hand", "stays disabled")
    host.follow(unpause)
    assert host.status()["in_set"]

    keys = ("keys", "show", "own", "-a", "--bech", "val", *TEST_KEYS)
    address = net.run_program(*keys, home=3).strip()
    for number, verb in enumerate(("propose", "approve", "approve")):
        net.send_and_rest(number, "validator", f"{verb}-disable-node", "--address", address)
    height = net.height()
    host.wait_for(lambda status: not status["in_set"], "it is out of the set")
    refused = host.type(unpause)
    assert refused.returncode != 0
    assert "trustees" in refused.stdout
    assert net.height() == height
    net.send_and_rest(3, *enable.split()[2:4])
    host.wait_for(lambda status: status["in_set"] and status["state"] in BEFORE_PAUSE, "is back")


def wait_for_empty_block(fleet: GuidedFleet) -> None:
    """Both nodes that an agent knows have restarted, so its turn waits for the empty block.
    Its estimate has to show that, and no agent has a problem meanwhile."""
    net, waiting = fleet.net, fleet.hosts[1]
    net.make_two_blocks()
    height, began = net.rest(), time.monotonic()
    for host in fleet.hosts[:2]:
        host.follow("stagger reboot --now --wait")
    waiting.follow("stagger reboot")
    waiting.wait_for(lambda status: status["state"] == "JOINING", "sends its join")
    time.sleep(5)  # in which the nodes have refused it
    waiting.type("stagger status")
    while (statuses := [host.status() for host in fleet.hosts]) and net.height() == height:
        estimate = statuses[waiting.number]["estimate"]
        assert estimate["known"] and estimate["in_ms"] >= 60_000, estimate
        for status in statuses:
            assert all(one["level"] == "info" for one in status["concerns"]), status["concerns"]
        assert time.monotonic() - began < REST_S + PATIENCE_S
        time.sleep(10)
    report(f"the empty block has come after {time.monotonic() - began:.0f} s")
    assert time.monotonic() - began > REST_S - TURN_BEGINS_S
    waiting.wait_for(lambda status: status["state"] == "DONE" and status["in_set"], "has its turn")
    for host in fleet.hosts:
        host.wait_for(lambda status: not status["concerns"], "has no problem")


def try_unknown_name(fleet: GuidedFleet) -> None:
    """The trustees have given the plan a name of their own, which no release knows."""
    first, second = fleet.hosts[:2]
    fleet.schedule(UNKNOWN_NAME, 1000)
    for host in (first, second):
        began = time.monotonic()
        host.prepare(UNKNOWN_NAME)
        host.wait_for_name_check("failed")
        took_s = time.monotonic() - began
        report(f"host {host.number} is not ready after {took_s:.0f} s")
        assert took_s < NAME_CHECK_S and host.status()["upgrade"]["program"] == "unfit"
    assert "does not know" in first.status()["upgrade"]["text"]
    assert "release" in first.wait_for_answer("stops")
    first.type("stagger upgrade status")


def lose_two_hosts(fleet: GuidedFleet) -> None:
    """First their nodes hang, and then their agents too. No block shows either."""
    first, lost = fleet.hosts[0], fleet.hosts[2:]
    nodes = [host.node_pid() for host in lost]
    for pid in nodes:
        os.kill(pid, signal.SIGSTOP)
    first.wait_for_answer("stops")
    for pid in nodes:
        os.kill(pid, signal.SIGCONT)
    first.wait_for_answer("continues")
    everything = [host.process.pid for host in lost] + [host.node_pid() for host in lost]
    for pid in everything:
        os.kill(pid, signal.SIGSTOP)
    first.wait_for_answer("unknown")
    for pid in everything:
        os.kill(pid, signal.SIGCONT)
    first.wait_for_answer("continues")


def reach_height(net: RestingNet, height: int, hosts: list[GuidedHost]) -> None:
    """Makes the blocks up to the height, and waits until these hosts have continued the chain."""
    while net.rest() < height - 2:
        net.make_two_blocks()
    net.send_by_dcld(*NO_CHANGE)
    for host in hosts:
        wait_until(lambda host=host: host.version() == NEW[1:], f"node {host.number} runs {NEW}")
    wait_until(lambda: net.height() > height, "the chain continues")
    report(f"the chain has continued after height {height}")


def upgrade_pool(fleet: GuidedFleet) -> None:
    first = fleet.hosts[0]
    height = fleet.schedule(NEW, CLOSE_BLOCKS)
    for count, host in enumerate(fleet.hosts, 1):
        host.prepare(NEW)
        host.wait_for_name_check("passed")
        first.wait_for_ready_hosts(count)
        first.wait_for_answer("continues" if count > 2 else "stops")
    lose_two_hosts(fleet)
    assert "to spare" in first.follow(list_commands("A pool upgrade")[3])
    reach_height(fleet.net, height, fleet.hosts)
    for host in fleet.hosts:
        host.wait_for(lambda status: not status["upgrade"] and status["signing"], "has upgraded")
        history = json.loads(host.follow("stagger upgrade history --json"))["upgrades"]
        assert [one["verdict"] for one in history if one["name"] == NEW] == ["pass"]


def restart_before_height(fleet: GuidedFleet) -> None:
    """One host stays unprepared, so the chain needs the validator whose restart is typed."""
    net, (*ready, unprepared) = fleet.net, fleet.hosts
    host, height = ready[-1], fleet.schedule(NEW, CLOSE_BLOCKS)
    for one in ready:
        one.prepare(NEW)
    host.wait_for_answer("continues")

    assert net.height() == height - CLOSE_BLOCKS
    assert f"upgrade at height {height}" in host.follow("stagger reboot")
    time.sleep(TURN_BEGINS_S)  # in which its turn would have begun
    assert host.status()["why"]["code"] == "window"
    assert net.height() == height - CLOSE_BLOCKS
    assert "the chain halts there" in host.follow("stagger pause --force --reason x --dry-run")

    reach_height(net, height, ready)
    pid = host.node_pid()
    time.sleep(2 * TURN_BEGINS_S)
    host.type("stagger status")
    assert (host.node_pid(), net.count_members()) == (pid, len(fleet.hosts))
    unprepared.prepare(NEW)
    wait_until(lambda: net.height(unprepared.number) == net.height(), "the last node catches up")
    net.make_two_blocks()
    host.wait_for(lambda status: status["state"] == "DONE", "has had its turn")
    assert host.node_pid() not in (0, pid)


Stages = dict[str, Callable[[GuidedFleet], None]]
# Two releases allow only one upgrade, so the last stage needs a network of its own.
NETWORKS: tuple[Stages, ...] = (
    {
        "turns": take_turns,
        "draws": compare_draws,
        "disabled": disable_without_agent,
        "rest": wait_for_empty_block,
        "name": try_unknown_name,
        "upgrade": upgrade_pool,
    },
    {"late": restart_before_height},
)


def play_stages(stages: Stages) -> None:
    with (
        Place(4, cables=False) as place,
        GuidedFleet(place, "5s", [], patience_s=PATIENCE_S) as fleet,
    ):
        for host in fleet.hosts:
            host.wait_for(lambda status: status["gossip"].get("heard", 0) >= 3, "hears the others")
        fleet.net.make_two_blocks()  # all nodes have just restarted
        for name, play in stages.items():
            report(f"--- {name}")
            play(fleet)
        fleet.replay()


def main() -> None:
    names = [name for stages in NETWORKS for name in stages]
    chosen = sys.argv[1:] or names
    if not set(chosen) <= set(names):
        sys.exit(f"the stages are {', '.join(names)}")
    need_stagger()
    if not all((PROGRAMS / version / "dcld").exists() for version in (OLD, NEW)):
        print(f"skipped: STAGGER_DCLD names no folder with {OLD} and {NEW}")
        sys.exit(SKIP)
    own_world()
    for stages in NETWORKS:
        if selected := {name: play for name, play in stages.items() if name in chosen}:
            play_stages(selected)


if __name__ == "__main__":
    main()
