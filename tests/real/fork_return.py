"""The main job on real sekaid: a fork whose version rewrites app.toml and does not start returns to
the old chain with nothing typed, and a second fork succeeds. Every agent has the configuration of
`stagger setup --yes`.

    STAGGER=build/dev/stagger python3 -m tests.real.fork_return

    0       an ordinary validator, which proposes the plans
    1, 2    `data` is a link
    3       has a patch on trial at the first halt, and returns to it; has one queued at the second halt, which must never be installed
    4       has a patch queued at the first halt, installs it after the return, and has it on trial at the second halt
    5, 6    have the sentries as their only peers, and their agents accept no connections
    7, 8    the sentries, with two validators in chain.others
"""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.fleet.fork import TRIAL, ForkHost, send_transfer, wait_for_open_mempools
from tests.fleet.place import Place, own_world
from tests.real.fork import RealForkFleet
from tests.real.network import HOST, P2P_PORT, RealNet, set_values
from tests.real.peers import peer
from tests.support.net import STAGGER, need_stagger, poll

PUBLIC, HIDDEN, SENTRIES = (0, 1, 2, 3, 4), (5, 6), (7, 8)
VALIDATORS = PUBLIC + HIDDEN
NODES = VALIDATORS + SENTRIES
LINKED, EARLY, LATE = (1, 2), 3, 4
OLD, PATCH, OUTDATED, BROKEN, NEXT = "v1", "v1.1", "v1.2", "v2-broken", "v2"
OLD_CHAIN, NEW_CHAIN = "fork-1", "fork-2"
VOTE_S = 45
# longer than the vote and the 30 s between two reads of the plan; shorter than a trial, and than
# limits.window_margin
AHEAD_S = 120
PATIENCE_S = 600
COMMITTED = 2  # block_id_flag of a signature for the block


def report(text: str) -> None:
    print(time.strftime("%H:%M:%S"), text, flush=True)


def list_peers(number: int) -> set[int]:
    if number in HIDDEN:
        return set(SENTRIES)
    return set(VALIDATORS if number in SENTRIES else PUBLIC + SENTRIES) - {number}


class SentryNet(RealNet):
    def make_genesis(self, accounts: list[str]) -> None:
        super().make_genesis(accounts[: len(VALIDATORS)])

    def make_home(self, number: int) -> None:
        super().make_home(number)
        (self.dir / f"id-{number}").write_text(super().node_id(number))

    def node_id(self, number: int) -> str:
        return str((self.dir / f"id-{number}").read_text())

    def configure_node(self, number: int) -> None:
        super().configure_node(number)
        peers = ",".join(
            f"{self.node_id(other)}@{HOST}:{self.base_port + P2P_PORT + other}"
            for other in list_peers(number)
        )
        set_values(
            self.home_of(number) / "config/config.toml", {("p2p", "persistent_peers"): f'"{peers}"'}
        )


class OperatedHost(ForkHost):
    """A host whose versions are scripts around sekaid. The patch is a release of its own, and
    refuses the others' genesis. Each records its starts."""

    def make(self, versions: list[str]) -> None:
        """Creates the host, and starts its node by hand."""
        super().make(versions)
        (self.dir / "agent.log").touch()  # it is shown after a failure, even of `setup`
        self.disk, self.app_toml = self.dir / "disk/data", self.tree / "config/app.toml"
        if self.number in LINKED:
            self.disk.parent.mkdir()
            (self.tree / "data").rename(self.disk)
            (self.tree / "data").symlink_to(self.disk)
        self.own_settings = f"{self.app_toml.read_text()}# edited by operator {self.number}\n"
        self.app_toml.write_text(self.own_settings)
        (self.tree / "cosmovisor/current").symlink_to("genesis")
        self.fleet.net.children[self.number] = subprocess.Popen(
            [self.tree / "cosmovisor/current/bin/sekaid", "start", "--home", self.tree],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def make_binary(self, folder: Path, version: str) -> None:
        """The broken version writes a setting that sekaid refuses, but not in a rehearsal. It fails
        only after it has done so on all hosts, since a slow host could otherwise return without
        having run it."""
        fault = f"""sed -i 's/^pruning = .*/pruning = "converted"/' "$3/config/app.toml"
    cp "$3/config/app.toml" "{self.dir}/rewritten.toml"
    for host in "{self.dir.parent}"/*; do
        until [ -e "$host/rewritten.toml" ]; do sleep 1; done
    done"""
        folder.mkdir(parents=True)
        (folder / "sekaid").write_text(f"""#!/bin/bash
if [ "$1 $2 $3" = "start --home {self.tree}" ]; then
    echo {version} >>"{self.dir}/starts"
    echo "$$ $(cut -d " " -f 22 /proc/$$/stat)" >"$3/lock"
    {fault if version == BROKEN else ""}
fi
exec -a "$0" "{peer("sekaid-patch") if version == PATCH else self.fleet.net.program}" "$@"
""")
        (folder / "sekaid").chmod(0o700)

    def configure(self, _: dict[str, Any]) -> None:
        """Runs `setup` next to the node, and then stops the node for the agent to start it."""
        self.wait_until(
            lambda: self.seen()[1] > 2 and not self.ask_node("status")["sync_info"]["catching_up"],
            "is in sync",
        )
        self.conf.unlink()
        self.run_command(
            "setup",
            "--yes",
            "--dir",
            str(self.agent_dir),
            "--node-home",
            str(self.tree),
            "--user",
            "root",
            "--upgrade-mode",
            "auto",
            *self.list_role_options(),
        )
        self.fleet.net.stop_node(self.number)

    def list_role_options(self) -> list[str]:
        if self.number in SENTRIES:
            return ["--others", ",".join(map(self.fleet.url, PUBLIC[:2]))]
        seeds = ",".join(
            self.fleet.hosts[other].seed for other in PUBLIC[:3] if other != self.number
        )
        reach = (
            [] if self.number in HIDDEN else ["--listen", self.listen, "--advertise", self.listen]
        )
        return [*reach, "--seeds", seeds, "--key-file", str(self.tree / "account.key")]

    def run_command(self, *words: str) -> str:
        done = subprocess.run(
            [STAGGER, *words, "--config", self.conf],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, (
            f"agent {self.number}: stagger {' '.join(words)}: status {done.returncode}: "
            f"{done.stdout}{done.stderr}"
        )
        return done.stdout

    def ask_node(self, method: str) -> Any:
        return self.wait_until(
            lambda: self.fleet.net.call(self.number, method), f"answers /{method}"
        )

    def ask_status(self) -> Any:
        return self.wait_until(
            lambda: self.talk({"command": "status"}), "has an agent that answers"
        )

    def wait_until(self, question: Callable[[], Any], what: str) -> Any:
        return poll(question, f"node {self.number} {what}", PATIENCE_S, 0.5)

    def wait_for_status(self, condition: Callable[[Any], Any], what: str) -> None:
        self.wait_until(lambda: condition(self.ask_status()), what)

    def list_versions(self) -> list[str]:
        """Returns the versions that were started on the node's home, in their order and without
        restarts."""
        starts = (self.dir / "starts").read_text().split()
        return [
            version
            for version, previous in zip(starts, ["", *starts], strict=False)
            if version != previous
        ]

    def version(self) -> str | None:
        return self.list_versions()[-1] if self.node_pid() else None

    def read_request_stage(self, version: str) -> str:
        requests = json.loads((self.agent_dir / "owner.json").read_text())["owner"]["requests"]
        (stage,) = [request["stage"] for request in requests if request["target"] == version]
        return str(stage)


class OperatedFleet(RealForkFleet):
    net_class, host_class = SentryNet, OperatedHost


def get_upgrade_state(status: dict[str, Any], name: str) -> str | None:
    upgrade = status.get("upgrade") or {}
    return upgrade.get("state") if upgrade.get("name") == name else None


def wait_for_signature(host: OperatedHost) -> None:
    """Waits for its signature of a block that does not exist yet, as node 0 sees it."""
    witness, address = host.fleet.hosts[0], host.fleet.net.address(host.number)
    since = int(witness.ask_node("status")["sync_info"]["latest_block_height"])

    def has_signed() -> bool:
        commit = witness.ask_node("block")["block"]["last_commit"]
        return int(commit["height"]) > since and any(
            vote["validator_address"] == address and vote["block_id_flag"] == COMMITTED
            for vote in commit["signatures"]
        )

    host.wait_until(has_signed, "signs")


def check_host(host: OperatedHost, chain_id: str) -> None:
    """Waits until the host is at rest on this chain and a validator signs. Checks its peers, its
    settings and its link."""
    host.wait_for_status(
        lambda status: (
            status.get("chain_id") == chain_id and status.get("state") in ("IDLE", "DONE")
        ),
        f"is idle on {chain_id}",
    )
    assert host.ask_status()["validator"] == (host.number in VALIDATORS), (
        f"agent {host.number} mistakes its role"
    )
    if host.number in VALIDATORS:
        wait_for_signature(host)
    if host.number in HIDDEN:
        peers = host.wait_until(
            lambda: {one["node_info"]["id"] for one in host.ask_node("net_info")["peers"]},
            "has a peer",
        )
        assert peers <= set(map(host.fleet.net.node_id, SENTRIES)), (
            f"node {host.number} has a peer that is not a sentry"
        )
    if host.number in LINKED:
        data = host.tree / "data"
        assert data.is_symlink() and data.resolve() == host.disk.resolve(), (
            f"node {host.number} has its data in {data.resolve()}"
        )
    assert host.app_toml.read_text() == host.own_settings, (
        f"node {host.number} has a different app.toml"
    )


def check_network(fleet: OperatedFleet, chain_id: str, versions: dict[int, list[str]]) -> None:
    """Checks every host, and that it has run exactly these versions so far."""
    fleet.each(lambda host: check_host(host, chain_id))
    for host in fleet.hosts:
        assert host.list_versions() == versions[host.number], (
            f"node {host.number} has run {host.list_versions()}"
        )
    report(f"all {len(VALIDATORS)} validators sign on {chain_id}")


def wait_for_patch(host: OperatedHost) -> None:
    host.wait_for_status(
        lambda status: (
            (trial := status.get("trial"))
            and trial["version"] == PATCH
            and trial["signed"]
            and status["state"] in ("IDLE", "DONE")
        ),
        f"signs with {PATCH} on trial",
    )
    report(f"node {host.number} signs with {PATCH} on trial")


def watch_until_halt(host: OperatedHost, name: str) -> Any:
    """Returns the agent's last status before it stops the node for this upgrade."""
    statuses = []

    def has_stopped() -> bool:
        statuses.append(host.ask_status())
        return get_upgrade_state(statuses[-1], name) not in ("PREPARING", "READY", "HALTED")

    host.wait_until(has_stopped, f"is stopped for {name}")
    assert len(statuses) > 1, f"agent {host.number} was not seen before the halt"
    return statuses[-2]


def reach_halt(
    fleet: OperatedFleet,
    name: str,
    proposal: int,
    on_trial: OperatedHost,
    queued: OperatedHost,
    patch: str,
) -> int:
    """Schedules a fork, and requests `patch` when no turn fits in any more. Checks both patches at
    the halt, and returns the last block."""
    fleet.propose(name, proposal, NEW_CHAIN, ahead_s=AHEAD_S, silent=SENTRIES)
    for host in (queued, on_trial):
        host.wait_for_status(
            lambda status: status.get("plan") and get_upgrade_state(status, name),
            f"knows the plan {name}",
        )
    queued.run_command("reboot", "--to", patch)
    trial = watch_until_halt(on_trial, name)["trial"]
    last = fleet.stands(name)
    assert trial and trial["version"] == PATCH, (
        f"node {on_trial.number} has no patch on trial at the halt: {trial}"
    )
    assert "has passed its trial" not in on_trial.last_words(), (
        f"the trial of node {on_trial.number} has ended before the halt"
    )
    assert queued.read_request_stage(patch) == "waiting", (
        f"node {queued.number} has no patch queued at the halt"
    )
    report(
        f"halted for {name} at block {last}: node {on_trial.number} has {PATCH} on trial, "
        f"and node {queued.number} has {patch} queued"
    )
    return last


def wait_until_final(fleet: OperatedFleet, chain_id: str, first: int) -> None:
    """Waits until all nodes, sentries too, have the same final block of a chain that starts at
    `first`, and accept transactions."""
    fleet.wait_on(chain_id, first)
    report(f"all nodes have block {first} of {chain_id}")
    fleet.wait_on(chain_id, first + TRIAL)
    report("it is final")
    wait_for_open_mempools(fleet.hosts)
    for host in fleet.hosts:
        earliest = int(host.ask_node("status")["sync_info"]["earliest_block_height"])
        assert earliest == first, f"node {host.number} starts at block {earliest}"


def play_forks(fleet: OperatedFleet) -> None:
    early, late = fleet.hosts[EARLY], fleet.hosts[LATE]
    check_network(fleet, OLD_CHAIN, {number: [OLD] for number in NODES})
    early.run_command("reboot", "--to", PATCH)
    wait_for_patch(early)

    last = reach_halt(fleet, BROKEN, 1, on_trial=early, queued=late, patch=PATCH)
    wait_until_final(fleet, OLD_CHAIN, last + 1)
    for host in fleet.hosts:
        assert 'pruning = "converted"' in (host.dir / "rewritten.toml").read_text(), (
            f"app.toml of node {host.number} was never rewritten"
        )
    wait_for_patch(late)
    versions = {number: [OLD, BROKEN, OLD] for number in NODES} | {
        EARLY: [OLD, PATCH, BROKEN, PATCH],
        LATE: [OLD, BROKEN, OLD, PATCH],
    }
    check_network(fleet, OLD_CHAIN, versions)

    reach_halt(fleet, NEXT, 2, on_trial=late, queued=early, patch=OUTDATED)
    wait_until_final(fleet, NEW_CHAIN, 1)
    early.wait_until(
        lambda: early.read_request_stage(OUTDATED) != "waiting", f"no longer has {OUTDATED} queued"
    )
    assert early.read_request_stage(OUTDATED) == "outdated", (
        f"the request of node {EARLY} is {early.read_request_stage(OUTDATED)}"
    )
    fleet.wait_on(NEW_CHAIN, send_transfer(fleet.hosts[HIDDEN[0]], NEW_CHAIN))
    assert f"{OUTDATED} is not installed" in (early.dir / "agent.log").read_text(), (
        "the queued patch was dropped without a word"
    )
    check_network(fleet, NEW_CHAIN, {number: [*versions[number], NEXT] for number in NODES})
    for host in fleet.hosts:
        status = host.ask_status()
        report(f"agent {host.number}: {status['headline']}")
        assert not (status["trial"] or {}).get("can_return"), (
            f"node {host.number} can return to the old chain's version: {status['trial']}"
        )
        assert not host.endings, f"agent {host.number} has exited: {host.endings}"


def main() -> None:
    need_stagger()
    peer("sekaid")
    peer("sekaid-patch")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = [
        "--proposal-time",
        f"{VOTE_S}s",
        "--chain-id",
        OLD_CHAIN,
        "--min-validators",
        str(len(VALIDATORS) * 2 // 3),
    ]
    with (
        Place(len(NODES), cables=False) as place,
        OperatedFleet(
            place, "1s", [PATCH, OUTDATED, BROKEN, NEXT], PATIENCE_S, net=options
        ) as fleet,
    ):
        play_forks(fleet)


if __name__ == "__main__":
    main()
