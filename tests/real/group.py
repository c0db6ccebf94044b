"""Tests a group on real nodes of Cosmos SDK 0.50: a validator whose only peers are its two
sentries. All three are told to restart in the same second, round after round, while agents are
killed, a sentry is dead, or a clock is wrong. The validator must never lose its last sentry.

    STAGGER=build/dev/stagger python3 -m tests.real.group [--rounds 30] [--seed S] [--no-group]

With --no-group the agents have no group, and the test passes if the same judge finds that loss. A
fourth node has nearly all voting power, and stands for the network. Two validators get hardly any
permits of the open draw, so `runtime.signs_on` gives them at once; the chaos test has groups
together with the draw.
"""

from __future__ import annotations

import argparse
import http.client
import random
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from itertools import pairwise
from pathlib import Path
from typing import Any, NamedTuple

from tests.fleet.place import Place, own_world
from tests.real.network import HOST, P2P_PORT, set_values
from tests.real.open import OpenNet
from tests.real.peers import peer
from tests.support.agent_case import CLEAN, FAKETIME, Agent, clock_of
from tests.support.net import STAGGER, Refused, ask, need_stagger, poll, skip

NETWORK, VALIDATOR, SENTRIES = 0, 1, (2, 3)
MEMBERS = (VALIDATOR, *SENTRIES)
DIALS = {NETWORK: (), VALIDATOR: SENTRIES, **dict.fromkeys(SENTRIES, (NETWORK,))}
SLOT_S, TRIAL_S, GRACE_S = 20, 2, 6
ROTATION_S = len(MEMBERS) * SLOT_S
# of the agents' clocks, which the group tolerates
OFFSETS_S = {VALIDATOR: 0.0, SENTRIES[0]: 0.4, SENTRIES[1]: -0.4}
SAMPLE_S = 0.3
NEAR_S = 2  # a sentry closes its connections and its RPC within this time of each other
PATIENCE_S = 12 * ROTATION_S
CALM, KILLS, DEAD, CLOCK = "calm", "agents killed", "a sentry dead", "a wrong clock"
ROUNDS = (CALM, KILLS, DEAD, KILLS, CALM, KILLS, CLOCK, KILLS, CALM, KILLS)


class GroupNet(OpenNet):
    peer_name = "simd-0.50"

    def signers(self) -> tuple[int, int]:
        return NETWORK, VALIDATOR

    def stake_of(self, number: int) -> str:
        return f"{98 if number == NETWORK else 2}00000000stake"

    def configure_node(self, number: int) -> None:
        """Only the validator dials its sentries, so it is connected some seconds after they are in
        sync."""
        super().configure_node(number)
        peers = ",".join(
            f"{self.node_id(other)}@{HOST}:{self.base_port + P2P_PORT + other}"
            for other in DIALS[number]
        )
        set_values(
            self.home_of(number) / "config/config.toml",
            {("p2p", "persistent_peers"): f'"{peers}"', ("", "log_level"): '"error"'},
        )


class Sample(NamedTuple):
    at: float
    answering: frozenset[int]
    in_sync: frozenset[int]
    links: frozenset[int]  # the validator's sentries


class Observer(threading.Thread):
    """Records what the nodes themselves report. It asks no agent."""

    def __init__(self, net: GroupNet) -> None:
        super().__init__(daemon=True)
        self.net, self.samples, self.is_over = net, list[Sample](), threading.Event()
        self.sentries = {net.node_id(number): number for number in SENTRIES}

    def ask_node(self, number: int, method: str) -> dict[str, Any]:
        """Returns {} for a node that is down. One that is only slow is asked again."""
        while True:
            try:
                return dict(ask(self.net.urls[number], method))
            except (OSError, ValueError, Refused, http.client.HTTPException) as error:
                if "timed out" not in str(error):
                    return {}

    def run(self) -> None:
        while not self.is_over.wait(SAMPLE_S):
            statuses = {
                number: status for number in MEMBERS if (status := self.ask_node(number, "status"))
            }
            peers = {
                peer["node_info"]["id"]
                for peer in self.ask_node(VALIDATOR, "net_info").get("peers") or []
            }
            assert peers <= set(self.sentries), "the validator has a peer that is not its sentry"
            in_sync = frozenset(
                number
                for number, status in statuses.items()
                if not status["sync_info"]["catching_up"]
            )
            self.samples.append(
                Sample(
                    time.monotonic(),
                    frozenset(statuses),
                    in_sync,
                    frozenset(map(self.sentries.__getitem__, peers)),
                )
            )

    def list_since(self, since: float) -> list[Sample]:
        assert self.is_alive()
        return [sample for sample in list(self.samples) if sample.at >= since]

    def await_whole_group(self) -> None:
        since = time.monotonic()
        poll(
            lambda: any(
                one.in_sync == set(MEMBERS) and one.links == set(SENTRIES)
                for one in self.list_since(since)
            ),
            "all are in sync, and the validator has both sentries",
            PATIENCE_S,
            SAMPLE_S,
        )


def find_loss(samples: list[Sample]) -> str:
    """Returns how the validator has lost its last sentry, or "". A validator that stops closes its
    connections by itself."""
    for before, now in pairwise(samples):
        near = (
            [one for one in samples if abs(one.at - now.at) <= NEAR_S]
            if before.links and not now.links
            else []
        )
        if not now.answering & set(SENTRIES):
            return "both sentries were down"
        if near and all(
            any(sentry not in one.answering for one in near) for sentry in before.links
        ):
            return f"the validator was connected only to {sorted(before.links)}, which went down"
    return ""


def measure_restarts(samples: list[Sample]) -> float:
    """Returns the sum of the times for which members were down or catching up."""
    return sum(
        (now.at - before.at) * len(set(MEMBERS) - now.in_sync) for before, now in pairwise(samples)
    )


class Member(Agent):
    """An agent with the configuration that `stagger setup --yes` writes, and a clock of its own."""

    def __init__(self, net: GroupNet, number: int) -> None:
        super().__init__(net, number)
        self.home, self.clock = net.home_of(number), self.place / "clock"
        self.env = {**clock_of(self.clock), "FAKETIME_CACHE_DURATION": "1"}
        del self.env["FAKETIME_NO_CACHE"]
        self.set_clock(OFFSETS_S[number])
        self.asked_pid = 0

    def set_clock(self, offset_s: float) -> None:
        new = self.clock.with_name("new-clock")
        new.write_text(f"{offset_s:+}\n")
        new.rename(self.clock)

    def take_over(self, options: list[str]) -> None:
        """Starts the node from cosmovisor's folders, runs `setup` next to it, and leaves it to the
        agent."""
        (self.home / "cosmovisor/genesis/bin").mkdir(parents=True)
        (self.home / "cosmovisor/genesis/bin/simd").symlink_to(self.net.program)
        (self.home / "cosmovisor/current").symlink_to("genesis")
        self.conf.unlink()
        words = [self.home / "cosmovisor/current/bin/simd", "start", "--home", self.home]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
            try:
                poll(
                    lambda: self.net.height(self.number) > 2,
                    f"node {self.number} has blocks",
                    PATIENCE_S,
                    1,
                )
                done = subprocess.run(
                    [
                        STAGGER,
                        "setup",
                        "--yes",
                        "--config",
                        self.conf,
                        "--dir",
                        self.dir,
                        "--node-home",
                        self.home,
                        "--user",
                        "root",
                        *options,
                    ],
                    env=CLEAN,
                    capture_output=True,
                    text=True,
                    check=False,
                )
            finally:
                node.send_signal(signal.SIGTERM)
        assert done.returncode == 0, done.stdout + done.stderr
        self.start()

    def find_node(self) -> int:
        for entry in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                words = (entry / "cmdline").read_text().split("\0")
                if words[1:2] == ["start"] and str(self.home) in words:
                    return int(entry.name)
        return 0

    def await_status(self, condition: Any, what: str) -> None:
        try:
            poll(lambda: condition(self.status()), f"node {self.number} {what}", PATIENCE_S, 1)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.tail()}\n{self.told()}") from None

    def await_rest(self) -> None:
        self.await_status(
            lambda status: (
                status["stage"] == "running"
                and not status["waiting_for"]
                and status["state"] in ("IDLE", "DONE")
            ),
            "rests",
        )

    def request_restart(self) -> None:
        self.asked_pid = self.find_node()
        status, said = self.command("reboot", "--expected", "15s")
        assert status == 0, said

    def await_restart(self) -> None:
        self.await_status(
            lambda status: (
                status.get("errand") == "none"
                and status["state"] == "DONE"
                and self.find_node() not in (0, self.asked_pid)
            ),
            "has restarted",
        )

    def await_refusal(self, code: str, since: float) -> None:
        """Waits until the member has let its slot pass for this reason, and checks that its node
        was left alone."""
        self.await_status(
            lambda status: (
                (status["why"] or {}).get("code") == code and time.monotonic() > since + ROTATION_S
            ),
            f"waits: {code}",
        )
        assert self.find_node() == self.asked_pid, (
            f"node {self.number} was restarted in spite of {code}"
        )


def request_restarts(members: list[Member]) -> None:
    with ThreadPoolExecutor(len(members)) as pool:
        list(pool.map(Member.request_restart, members))


def kill_agents(members: dict[int, Member], observer: Observer, chance: random.Random) -> None:
    """Kills the agent of the first node that goes down, just then, and another one at some moment
    of a slot."""
    since = time.monotonic()
    down = poll(
        lambda: next(
            (
                set(MEMBERS) - one.answering
                for one in observer.list_since(since)
                if one.answering != set(MEMBERS)
            ),
            None,
        ),
        "a node goes down",
        PATIENCE_S,
        SAMPLE_S,
    )
    for number in (min(down), chance.choice(MEMBERS)):
        members[number].kill()
        members[number].start()
        time.sleep(chance.random() * SLOT_S)  # the random timing is what is tested


def play_round(
    kind: str, members: dict[int, Member], observer: Observer, chance: random.Random
) -> None:
    odd, other = (members[number] for number in chance.sample(SENTRIES, 2))
    asked = list(members.values())
    if kind == DEAD:
        odd.kill()
        asked.remove(odd)
        subprocess.run(["kill", "-KILL", str(odd.find_node())], check=True)
    if kind == CLOCK:
        # so that the two sentries' slots coincide
        odd.set_clock((other.number - odd.number) * -SLOT_S)
        odd.await_status(
            lambda status: status["group"]["code"] == "group-clock", "notices its clock"
        )
    since = time.monotonic()
    request_restarts(asked)
    if kind == KILLS:
        kill_agents(members, observer, chance)
    if kind == DEAD:
        other.await_refusal("group-keep", since)
        assert other.status()["group"]["waits_for"] == odd.net.urls[odd.number]
        odd.start()
    if kind == CLOCK:
        odd.await_refusal("group-clock", since)
        odd.set_clock(OFFSETS_S[odd.number])
    for member in asked:
        member.await_restart()


def start_members(net: GroupNet, stack: ExitStack, has_group: bool) -> dict[int, Member]:
    group = [
        "--group-members",
        ",".join(net.urls[number] for number in MEMBERS),
        "--group-validators",
        net.urls[VALIDATOR],
        "--group-slot",
        f"{SLOT_S}s",
        "--group-trial",
        f"{TRIAL_S}s",
    ]
    options = ["--process-grace", f"{GRACE_S}s", *(group if has_group else [])]
    members = {number: stack.enter_context(Member(net, number)) for number in MEMBERS}
    net.start_node(NETWORK)
    for number in (*SENTRIES, VALIDATOR):
        members[number].take_over([*options, "--signs-on=yes"] if number == VALIDATOR else options)
    return members


def play_rounds(members: dict[int, Member], observer: Observer, rounds: int, seed: int) -> str:
    """Returns the first loss of the last sentry, or ""."""
    chance = random.Random(seed)
    for number in range(rounds):
        kind = ROUNDS[number % len(ROUNDS)]
        for member in members.values():
            member.await_rest()
        if kind == DEAD or number == 0:
            observer.await_whole_group()
        began = time.monotonic()
        play_round(kind, members, observer, chance)
        samples, took_s = observer.list_since(began), time.monotonic() - began
        restarts_s = measure_restarts(samples)
        limit_s = restarts_s + len(MEMBERS) * (TRIAL_S + ROTATION_S)
        most_down = max(len(set(MEMBERS) - one.answering) for one in samples)
        print(
            f"round {number + 1}, {kind}: {took_s:.0f} s, of which {restarts_s:.0f} s of "
            f"restarts; limit {limit_s:.0f} s; at most {most_down} down",
            flush=True,
        )
        if loss := find_loss(samples):
            return loss
        assert kind != CALM or (took_s <= limit_s and most_down == 1), (
            "the members did not go one after another, and in time"
        )
    return ""


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--rounds", type=int, default=30)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--no-group", action="store_true")
    options = parser.parse_args()
    need_stagger()
    peer(GroupNet.peer_name)
    if not FAKETIME:
        skip("no libfaketime here (Debian's package faketime)")
    own_world(("unshare", "ip"))
    with (
        Place(0, cables=False),
        GroupNet("cosmos", 4, "--block-time", "2s", "--external-nodes") as net,
        ExitStack() as stack,
    ):
        members, observer = start_members(net, stack, not options.no_group), Observer(net)
        observer.start()
        stack.callback(observer.is_over.set)
        try:
            loss = play_rounds(members, observer, options.rounds, options.seed)
        except AssertionError:
            print(
                *(
                    f"--- agent {number}\n{member.log()[-6000:]}"
                    for number, member in members.items()
                ),
                sep="\n",
            )
            raise
        print(
            f"the validator has lost its last sentry: {loss}"
            if loss
            else "the validator has never lost its last sentry"
        )
        assert bool(loss) == options.no_group, "\n".join(
            member.log()[-6000:] for member in members.values()
        )


if __name__ == "__main__":
    main()
