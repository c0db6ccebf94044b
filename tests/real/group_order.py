"""Patches a real validator of Cosmos SDK 0.50 and its two sentries as node/guide/FLEET.md says:
with its options, the default times and the open draw.

    STAGGER=build/dev/stagger python3 -m tests.real.group_order good|panics|drops-peer

The validator is asked first. A good patch must reach it last, within the guide's 50 minutes. One
that panics at its start, or that leaves a sentry in sync without its private peer, must stop at the
first sentry. The cases mostly wait, and can run side by side.
"""

from __future__ import annotations

import argparse
import secrets
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from tests.fleet.place import Place, own_world
from tests.real.group import (
    MEMBERS,
    SENTRIES,
    VALIDATOR,
    GroupNet,
    Member,
    Observer,
    find_loss,
)
from tests.real.network import HOST, P2P_PORT, set_values
from tests.real.open import FIRST_DRAW, OpenNet
from tests.real.peers import peer
from tests.support.net import need_stagger, poll

OTHERS = (0, 4, 5, 6)  # the fewest validators next to which the draw gives a permit
BLOCK_TIME = "2s"  # so that the first draw comes before the sentries are done
WEB_PORT = 50  # of the network's hundred
OLD, NEW = "0.50.9", "0.51.0"
ROTATION_S, PROMISED_S = 9 * 60, 50 * 60
STARTS = {
    "panics": 'echo "panic: a fault of this version" >&2; exit 2',
    "drops-peer": (
        'exec env SIMD_P2P_MAX_NUM_INBOUND_PEERS=0 {simd} "$@" --p2p.persistent_peers {public}'
    ),
}


class OrderNet(GroupNet):
    def signers(self) -> Any:
        return (VALIDATOR, *OTHERS)

    def stake_of(self, number: int) -> str:
        return f"{4 if number == VALIDATOR else 24}00000000stake"

    def format_peer(self, number: int) -> str:
        return f"{self.node_id(number)}@{HOST}:{self.base_port + P2P_PORT + number}"

    def node_id(self, number: int) -> str:
        saved = self.home_of(number) / "id"
        if not saved.exists():
            saved.write_text(super().node_id(number))
        return str(saved.read_text())

    def configure_node(self, number: int) -> None:
        OpenNet.configure_node(self, number)
        dials = {
            VALIDATOR: SENTRIES,
            OTHERS[0]: (),
            **dict.fromkeys(SENTRIES, (OTHERS[0], VALIDATOR)),
        }.get(number, OTHERS[:1])
        private = self.node_id(VALIDATOR) if number in SENTRIES else ""
        set_values(
            self.home_of(number) / "config/config.toml",
            {
                ("p2p", "persistent_peers"): f'"{",".join(map(self.format_peer, dials))}"',
                ("p2p", "private_peer_ids"): f'"{private}"',
                ("p2p", "flush_throttle_timeout"): '"10ms"',
                ("", "log_level"): '"error"',
            },
        )


def make_patch(net: OrderNet, case: str) -> Path:
    """Returns simd with another version number, or a script around that which adds the fault."""
    simd, script = Path(net.dir, "simd"), Path(net.dir, "faulty")
    simd.write_bytes(Path(net.program).read_bytes().replace(OLD.encode(), NEW.encode()))
    simd.chmod(0o755)
    if case not in STARTS:
        return simd
    script.write_text(
        f'#!/bin/sh\n[ "$1" = start ] || exec {simd} "$@"\n'
        f"{STARTS[case].format(simd=simd, public=net.format_peer(OTHERS[0]))}\n"
    )
    script.chmod(0o755)
    return script


def start_members(net: OrderNet, stack: ExitStack) -> dict[int, Member]:
    for number in OTHERS:
        net.start_node(number, wait=False)
    members = {number: stack.enter_context(Member(net, number)) for number in MEMBERS}
    for number in (*SENTRIES, VALIDATOR):
        member, token = members[number], members[number].place / "web-token"
        member.env = {}  # the host's own clock
        token.touch(mode=0o600)
        token.write_text(secrets.token_hex(16))
        member.take_over(
            [
                "--runtime",
                "process",
                "--group-validators",
                net.urls[VALIDATOR],
                "--group-members",
                ",".join(net.urls[one] for one in MEMBERS),
                "--web-listen",
                f"{HOST}:{net.base_port + WEB_PORT + number}",
                "--web-token-file",
                str(token),
            ]
        )
    return members


class Rollout:
    """Asks for the patch, and follows it by the hosts' links and processes."""

    def __init__(self, net: OrderNet, members: dict[int, Member], observer: Observer) -> None:
        self.net, self.members, self.observer, self.began = net, members, observer, time.monotonic()
        self.order: list[int] = []  # in which the patch was installed
        self.shown: dict[int, str] = {}

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:5.0f} s  {text}", flush=True)

    def request(self, patch: Path) -> None:
        for member in self.members.values():
            member.asked_pid = member.find_node()
            for words in (
                ("upgrade", "prepare", "--name", f"v{NEW}", "--file", str(patch)),
                ("reboot", "--to", f"v{NEW}"),
            ):
                status, said = member.command(*words)
                self.say(f"node {member.number}: {said.strip()}")
                assert status == 0, said

    def has_patch(self, number: int) -> bool:
        return bool((self.members[number].home / "cosmovisor/current").resolve().name != "genesis")

    def ask_version(self, number: int) -> str:
        return str(
            self.observer.ask_node(number, "abci_info")
            .get("response", {})
            .get("version", "nothing")
        )

    def ask_reason(self, number: int) -> str:
        return str((self.members[number].status()["why"] or {}).get("code", "-"))

    def follow(self, until: Callable[[], object], what: str) -> None:
        def look() -> object:
            for number in MEMBERS:
                if self.has_patch(number) and number not in self.order:
                    self.order.append(number)
                text = (
                    f"has {NEW if self.has_patch(number) else OLD}, "
                    f"runs {self.ask_version(number)}, waits: {self.ask_reason(number)}"
                )
                if self.shown.get(number) != text:
                    self.shown[number] = text
                    self.say(f"node {number} {text}")
            return until()

        poll(look, what, PROMISED_S, 1)
        self.say(what)

    def is_untouched(self, number: int) -> bool:
        return self.members[number].find_node() == self.members[number].asked_pid

    def expect_installed(self) -> None:
        self.follow(lambda: not self.is_untouched(VALIDATOR), "the validator stops")
        assert all(self.ask_version(number) == NEW for number in SENTRIES), (
            "the validator was not the last"
        )
        self.follow(
            lambda: all(self.ask_version(number) == NEW for number in MEMBERS),
            "all three run the patch",
        )
        assert time.monotonic() - self.began <= PROMISED_S
        validator = self.members[VALIDATOR]
        self.follow(
            lambda: (status := validator.status())["state"] == "DONE" and not status["trial"],
            "the validator's trial is over",
        )
        assert all(self.ask_version(number) == NEW for number in MEMBERS)

    def expect_held_back(self) -> None:
        self.follow(
            lambda: self.order and not self.has_patch(self.order[0]),
            "the first node has rolled back",
        )
        first, end = self.order[0], time.monotonic() + 2 * ROTATION_S
        self.follow(
            lambda: (
                not self.is_untouched(VALIDATOR)
                or (time.monotonic() > end and self.net.height() > FIRST_DRAW + 32)
            ),
            "the watch is over",
        )
        self.say(f"node {first}: {self.members[first].status()['failure']}")
        assert self.is_untouched(VALIDATOR), "the validator was stopped"
        assert self.order == [first], "both sentries have tried the patch"
        assert all(
            self.ask_reason(number) == "group-version" for number in MEMBERS if number != first
        )
        assert all(self.ask_version(number) == OLD for number in MEMBERS)


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("case", choices=("good", *STARTS))
    case = parser.parse_args().case
    need_stagger()
    peer(OrderNet.peer_name)
    own_world(("unshare", "ip"))
    with (
        Place(0, cables=False),
        OrderNet(
            "cosmos", len(MEMBERS + OTHERS), "--block-time", BLOCK_TIME, "--external-nodes"
        ) as net,
        ExitStack() as stack,
    ):
        members, observer = start_members(net, stack), Observer(net)
        observer.start()
        stack.callback(observer.is_over.set)
        observer.await_whole_group()
        poll(
            lambda: members[VALIDATOR].status().get("signing"),
            "the validator signs, without which it waits for no one",
            PROMISED_S,
            1,
        )
        rollout = Rollout(net, members, observer)
        try:
            rollout.request(make_patch(net, case))
            if case in STARTS:
                rollout.expect_held_back()
            else:
                rollout.expect_installed()
            observer.await_whole_group()
            loss = find_loss(observer.list_since(rollout.began))
            assert not loss, loss
        except AssertionError:
            print(
                *(
                    f"--- agent {number}\n{member.log()[-6000:]}"
                    for number, member in members.items()
                ),
                sep="\n",
            )
            raise


if __name__ == "__main__":
    main()
