"""Tests the rehearsal on real sekaid. The chain has one validator, whose agent has the
configuration of `stagger setup --yes`.

    STAGGER=build/dev/stagger python3 -m tests.real.rehearsal STORY      as root

    switch      a binary without the handler, and one whose handler panics. Each is known in time,
                and the printed commands save the chain
    registry    the same for a fork after an entry in the data registry
    container   the node runs in a container: a good fork, a switch without and with its handler,
                and a fork that cannot export
    alone       a typed rehearsal of testnet-9's state opens no key and no signing state, and uses
                only loopback. It prints its time, memory and disk
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from tests.real.fork_return import report
from tests.real.host_lifecycle import enter_new_network_namespace
from tests.real.network import RealNet, set_values
from tests.real.peers import HANDLER, peer
from tests.real.public_state import STATE, PublicNet
from tests.real.test_genesis import list_process_tree
from tests.support.docker_engine import Engine, Missing
from tests.support.net import STAGGER, need_stagger, poll, skip

CHAIN, FORK = "kira-1", "next"
VOTE_S, AHEAD_S, PATIENCE_S = 45, 500, 600
NET_OPTIONS = (
    *("--block-time", "1s", "--proposal-time", f"{VOTE_S}s", "--enactment-time", "1s"),
    *("--chain-id", CHAIN, "--min-validators", "1", "--external-nodes"),
)
REHEARSAL_CONTAINER = "node.stagger-rehearsal"
PARTS = ("export", "new_version", "return")
REGISTRY_ENTRY = (
    "customgov proposal upsert-data-registry rules 00 file:rules text 1 --title t --description d"
)


class Operator:
    """Types commands on the validator's host."""

    def __init__(self, net: RealNet) -> None:
        self.net, self.home, self.proposals = net, net.home_of(0), 0
        self.conf, self.log = net.dir / "agent.conf", net.dir / "agent.log"

    def run(self, line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [STAGGER, *shlex.split(line.removeprefix("stagger ")), "--config", self.conf],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )

    def type(self, line: str) -> str:
        done = self.run(line)
        report(f"$ {line}\n{done.stdout}")
        assert done.returncode == 0, f"{line}: status {done.returncode}"
        return done.stdout

    def wait_for(self, find: Callable[[Any], Any], what: str) -> Any:
        """Returns the first thing that `find` finds in the agent's status."""

        def look() -> Any:
            with contextlib.suppress(ValueError, KeyError, TypeError, AttributeError):
                return find(json.loads(self.run("status --json").stdout))

        return poll(look, what, PATIENCE_S, 2)

    @contextlib.contextmanager
    def run_agent(self, *options: str, before: Callable[[], object] = tuple) -> Iterator[None]:
        """Sets up an agent next to the running node. `before` comes between that and its start."""
        poll(lambda: self.net.height() > 2, "the node has blocks", PATIENCE_S, 1)
        self.type(
            f"setup --yes --dir {self.net.dir}/agent --node-home {self.home} --user root "
            f"--key-file {self.home}/account.key {shlex.join(options)}"
        )
        before()
        with self.log.open("ab") as log:
            agent = subprocess.Popen(
                [STAGGER, "run", "--config", self.conf], stdout=log, stderr=log
            )
        try:
            self.wait_for(lambda status: status["signing"], "the validator signs")
            yield
        except BaseException:
            print(self.run("status").stdout, self.log.read_text(errors="replace")[-4000:])
            raise
        finally:
            agent.terminate()
            agent.wait()

    def schedule(self, name: str, *options: str, ahead_s: int = AHEAD_S, flaw: str = "") -> int:
        """Returns the time of a new plan, which the operator has confirmed. With `flaw`, a
        rehearsal that is typed during the vote has to fail with these words."""
        due = int(time.time()) + ahead_s
        self.proposals += 1
        self.type(
            f"tx submit-upgrade --name {name} --upgrade-time {due} --wait {' '.join(options)}"
        )
        self.type(f"tx vote --proposal {self.proposals} --option yes --wait")
        if flaw:
            phase = self.wait_for(lambda status: status["checklist"]["phase"], "it knows the plan")
            done = self.run(f"upgrade rehearse --name {name}")
            print(f"in the phase {phase}:\n{done.stdout}", flush=True)
            assert done.returncode != 0 and flaw in done.stdout
        self.wait_for(
            lambda status: status["upgrade"]["name"] == name and status["upgrade"]["state"],
            f"{name} is scheduled",
        )
        self.type("upgrade go")
        return due

    def add_registry_entry(self) -> None:
        self.proposals += 1
        for line in (REGISTRY_ENTRY, f"customgov proposal vote {self.proposals} 1"):
            said = self.net.run_program(
                *shlex.split(
                    f"tx {line} --from v00 --keyring-backend test --node {self.net.urls[0]} "
                    f"--chain-id {CHAIN} --fees 1000ukex --yes"
                )
            )
            assert self.net.wait_tx(re.findall(r"[0-9A-F]{64}", said)[0])["tx_result"]["code"] == 0
        query = ("query", "customgov", "data-registry-keys", "--node", self.net.urls[0])
        poll(lambda: "rules" in self.net.run_program(*query), "the entry is there", PATIENCE_S, 3)

    def expect(self, answer: str, states: str, words: str = "") -> Any:
        """Waits for this outlook, and these states of the three parts. A failed part has to quote
        `words`. Returns the status."""

        def matches(status: Any) -> bool:
            parts = [status["upgrade"]["rehearsed"][part] for part in PARTS]
            return (
                status["outlook"]["answer"] == answer
                and [part["state"] for part in parts] == states.split()
                and all(words in part["text"] for part in parts if part["state"] == "failed")
            )

        status = self.wait_for(lambda status: matches(status) and status, f"{answer}: {states}")
        self.type("upgrade status")
        assert "data-rehearsal" not in self.log.read_text(), "a throwaway node passes for the node"
        if answer == "stops":
            assert self.run("status --check").returncode != 0
        return status

    def cancel_as_printed(self, status: Any) -> None:
        self.proposals += 1
        self.type(re.findall(r"cancel the plan: `(.*?)`", status["outlook"]["text"])[0] + " --wait")
        vote = self.wait_for(
            lambda status: re.findall(r"`(stagger tx vote .*?)`", status["outlook"]["text"]),
            "the outlook shows the vote",
        )
        self.type(vote[0] + " --wait")
        self.wait_for(lambda status: not status["plan"], "the plan is cancelled")

    def wait_for_blocks_after(self, due: int) -> None:
        poll(lambda: time.time() > due, "the plan's time has come", AHEAD_S + 1, 1)
        height = poll(self.net.height, "the node answers", PATIENCE_S, 1)
        poll(lambda: self.net.height() > height + 5, "the chain continues", PATIENCE_S, 1)


def install_first_version(home: Path) -> Path:
    binary = home / "cosmovisor/genesis/bin/sekaid"
    binary.parent.mkdir(parents=True)
    shutil.copy(peer("sekaid"), binary)
    (home / "cosmovisor/current").symlink_to("genesis")
    return binary


@contextlib.contextmanager
def start_chain_with_agent() -> Iterator[Operator]:
    with RealNet("kira", 1, *NET_OPTIONS) as net:
        operator = Operator(net)
        start = [install_first_version(operator.home), "start", "--home", operator.home]
        node = subprocess.Popen(start, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        with operator.run_agent(before=lambda: (node.terminate(), node.wait())):
            yield operator


def play_switch() -> None:
    with start_chain_with_agent() as operator:
        operator.type(f"upgrade prepare --name {HANDLER} --file {peer('sekaid')}")
        operator.schedule(HANDLER, "--instate", flaw="is not set")
        operator.cancel_as_printed(operator.expect("stops", "passed failed passed", "is not set"))

        operator.type(f"upgrade prepare --name {HANDLER} --file {peer('sekaid-panics')}")
        due = operator.schedule(HANDLER, "--instate", ahead_s=AHEAD_S // 2)
        status = operator.expect("stops", "passed failed passed", "the handler is broken")
        (remedy,) = (one["remedy"] for one in status["concerns"] if one["kind"] == "unready")
        operator.type(remedy.replace("FILE", peer("sekaid-next")))
        operator.expect("continues", "passed passed passed")
        operator.wait_for_blocks_after(due)
        operator.wait_for(
            lambda status: not status["upgrade"] and status["signing"], "the switch is over"
        )
        assert re.search(rf"{HANDLER} +PASS", operator.type("upgrade history"))


def play_registry() -> None:
    with start_chain_with_agent() as operator:
        operator.add_registry_entry()
        operator.type(f"upgrade prepare --name {FORK} --file {peer('sekaid-next')}")
        due = operator.schedule(FORK, "--new-chain-id", "kira-2", ahead_s=AHEAD_S // 2)
        status = operator.expect("stops", "failed not-tried not-tried", "nil map")
        assert re.search(r"fallback +none", operator.type("upgrade status"))
        operator.cancel_as_printed(status)
        operator.wait_for_blocks_after(due)


def build_image(engine: Engine, name: str) -> str:
    dockerfile = 'FROM scratch\nCOPY sekaid /\nWORKDIR /tmp\nENTRYPOINT ["/sekaid"]\n'
    return str(engine.build(f"{name}:test", dockerfile, {"sekaid": Path(peer(name)).read_bytes()}))


def play_container() -> None:
    engine = Engine()
    with contextlib.closing(engine), RealNet("kira", 1, *NET_OPTIONS) as net:
        try:
            engine.start()
        except Missing as why:
            skip(why)
        operator = Operator(net)
        old, new = build_image(engine, "sekaid"), build_image(engine, "sekaid-next")
        engine.create(
            "node",
            "sekaid:test",
            Cmd=["start", "--home", "/node"],
            HostConfig={"NetworkMode": "host", "Binds": [f"{operator.home}:/node"]},
        )
        engine.run("node")
        os.environ["DOCKER_HOST"] = f"unix://{engine.path}"
        with operator.run_agent("--docker-socket", engine.path):
            operator.type(f"upgrade prepare --name {FORK} --image {new}")
            operator.schedule(FORK, "--new-chain-id", "kira-2", ahead_s=3000)
            operator.expect("continues", "passed passed passed")
            interrupt_typed_rehearsal(operator, engine)

            operator.type(f"upgrade prepare --name {HANDLER} --image {old}")
            operator.schedule(HANDLER, "--instate", ahead_s=3000)
            operator.expect("stops", "passed failed passed", "is not set")
            operator.type(f"upgrade prepare --name {HANDLER} --image {new}")
            operator.expect("continues", "passed passed passed")

            operator.add_registry_entry()
            operator.schedule(FORK, "--new-chain-id", "kira-2", ahead_s=3000)
            operator.cancel_as_printed(
                operator.expect("stops", "failed not-tried not-tried", "nil map")
            )
            assert not engine.container(REHEARSAL_CONTAINER)


def interrupt_typed_rehearsal(operator: Operator, engine: Engine) -> None:
    """Its node's container has no network and only a scratch folder, and ends with the command."""

    def find_node() -> Any:
        found = engine.container(REHEARSAL_CONTAINER)
        return found if found and found["State"]["Running"] and "start" in found["Args"] else None

    words = [STAGGER, "upgrade", "rehearse", "--name", FORK, "--config", str(operator.conf)]
    with subprocess.Popen(words) as typed:
        container = poll(find_node, "the rehearsal runs a node", PATIENCE_S, 0.2)
        typed.terminate()
    (mount,) = container["Mounts"]
    assert Path(mount["Source"]).is_relative_to(operator.home / "data-rehearsal"), mount
    assert container["HostConfig"]["NetworkMode"] == "none"
    poll(lambda: not engine.container(REHEARSAL_CONTAINER), "its container is gone", 60, 0.5)


def measure_memory_mb(pid: int) -> int:
    """Returns what a process and its descendants hold in memory together."""
    pages = 0
    with contextlib.suppress(OSError):
        for one in list_process_tree(pid):
            pages += int(Path(f"/proc/{one}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGESIZE") // 10**6


def plant_secrets(home: Path) -> None:
    """Operators keep copies among the data, and name files by absolute paths."""
    shutil.copy(home / "data/priv_validator_state.json", home / "data/priv_validator_state.bak")
    (home / "config/priv_validator_key.json").rename(home / "data/signer.json")
    set_values(
        home / "config/config.toml",
        {
            ("", "priv_validator_key_file"): f'"{home}/data/signer.json"',
            ("", "priv_validator_state_file"): f'"{home}/data/priv_validator_state.json"',
        },
    )


def check_trace(home: Path, trace: str) -> None:
    """strace shows the path behind each descriptor, so no link and no relative name hides one."""
    opened = {Path(path) for path in re.findall(r"(?m)= \d+<(/[^>]*)>", trace)}
    own = {path for path in opened if not path.is_relative_to(home / "data-rehearsal")}
    assert home / "data/application.db/CURRENT" in own, "the trace shows what is opened"
    secrets = {path for path in own if re.search("priv_validator|signer.json|node_key", path.name)}
    assert not secrets, secrets
    addresses = set(re.findall(r'(?:inet_addr\(|inet_pton\(AF_INET6, )"([^"]*)"', trace))
    assert "127.0.0.1" in addresses and addresses <= {"127.0.0.1", "::1", "::ffff:127.0.0.1"}, (
        addresses
    )


def play_alone() -> None:
    if not shutil.which("strace"):
        skip("there is no strace")
    with (PublicNet if STATE.exists() else RealNet)("kira", 1, *NET_OPTIONS) as net:
        home, trace = net.home_of(0).resolve(), net.dir / "trace"
        net.start_node(0)
        poll(lambda: net.height() > 5, "the node has blocks", PATIENCE_S, 1)
        net.stop_node(0)
        install_first_version(home)
        (home / f"cosmovisor/upgrades/{FORK}/bin").mkdir(parents=True)
        shutil.copy(peer("sekaid-next"), home / f"cosmovisor/upgrades/{FORK}/bin/sekaid")
        plant_secrets(home)
        words = [STAGGER, "upgrade", "rehearse", "--name", FORK, "--process-home", str(home)]
        words += ["--process-name", "sekaid"]
        began, most_mb = time.monotonic(), 0
        with subprocess.Popen(words) as typed:
            while typed.poll() is None:
                most_mb = max(most_mb, measure_memory_mb(typed.pid))
                time.sleep(0.1)
        assert typed.returncode == 0
        report(f"it has taken {time.monotonic() - began:.0f} s, and {most_mb} MB of memory")
        calls = "trace=open,openat,openat2,bind,connect"
        said = subprocess.check_output(
            ["strace", "-f", "-qq", "-y", "--seccomp-bpf", "-e", calls, "-o", str(trace), *words],
            text=True,
        )
        assert said.count(" passed ") == len(PARTS), said
        check_trace(home, trace.read_text())


STORIES = {
    "switch": play_switch,
    "registry": play_registry,
    "container": play_container,
    "alone": play_alone,
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tests.real.rehearsal")
    parser.add_argument("story", choices=STORIES)
    story = parser.parse_args().story
    need_stagger()
    if os.geteuid() != 0:
        skip("it takes root")
    for name in ("sekaid", "sekaid-next", *["sekaid-panics"] * (story == "switch")):
        peer(name)
    os.environ.pop("STAGGER_CONFIG", None)
    enter_new_network_namespace()
    STORIES[story]()
    report("passed")


if __name__ == "__main__":
    main()
