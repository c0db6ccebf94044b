"""Tests that sentries go through every kind of KIRA's upgrades, although they hear no agents: a
rolling one, a switch, a fork, and a fork that the validators give up. One sentry sees that in
chain.others; the other has none, and its operator types what `status` says.

    STAGGER=build/dev/stagger python3 -m tests.fleet.sentries rolling|halts|return
"""

from __future__ import annotations

import argparse
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from tests.fleet.fleet import Host
from tests.fleet.fork import (
    TRIAL,
    ForkFleet,
    ForkHost,
    wait_for_agents_on_chain,
    wait_for_attempt,
)
from tests.fleet.place import Place, own_world
from tests.support.net import need_stagger, poll

VALIDATORS = 4
ROLLING, SWITCH, FORK, BAD = "v0.4.14", "v0.4.15", "v0.4.16", "v0.4.17-no-start"


class Sentry(ForkHost):
    def configure(self, settings: dict[str, Any]) -> None:
        others = [f"others = {self.fleet.url(0)}"] if settings["has_others"] else []
        self.conf.write_text(
            "\n".join(
                [
                    "[chain]",
                    "kind = kira",
                    f"node = {self.fleet.url(self.number)}",
                    *others,
                    "[agent]",
                    f"dir = {self.agent_dir}",
                    "[runtime]",
                    *self.runtime(),
                    "",
                ]
            )
        )

    def await_status(self, condition: Callable[[dict[str, Any]], object], what: str) -> None:
        try:
            poll(
                lambda: condition(self.talk({"command": "status"})),
                f"sentry {self.number} {what}",
                self.fleet.patience_s,
                0.5,
            )
        except AssertionError as error:
            raise AssertionError(
                f"{error}\n{self.talk({'command': 'status'})['concerns']}\n"
                f"{self.last_words()[-4000:]}"
            ) from None

    def await_sync(self, chain_id: str, version: str) -> None:
        self.await_status(
            lambda status: (
                status["state_sentence"] == "in sync; not a validator"
                and status["chain_id"] == chain_id
                and self.version() == version
            ),
            f"follows {chain_id} with {version}",
        )


def start_sentry(fleet: ForkFleet, number: int, has_others: bool, stack: ExitStack) -> Sentry:
    sentry = Sentry(fleet, number)
    sentry.make(fleet.versions)
    sentry.configure({"has_others": has_others})
    sentry.start()
    stack.callback(sentry.end)
    return sentry


def await_upgrade(
    fleet: ForkFleet, sentries: list[Sentry], chain_id: str, version: str, height: int
) -> None:
    fleet.wait_on(chain_id, height)
    wait_for_agents_on_chain(fleet, chain_id)
    for sentry in sentries:
        sentry.await_sync(chain_id, version)
        sentry.await_status(lambda status: status["head"] >= height, f"has block {height}")
    for host in [*fleet.hosts, *sentries]:
        config = host.tree / "config/config.toml"
        poll(
            lambda config=config: "\nsize = 5000" in config.read_text(),
            f"node {host.number} takes transactions",
            fleet.patience_s,
            0.5,
        )
    print(f"the sentries follow {chain_id} with {version}", flush=True)


def play_rolling(fleet: ForkFleet, sentries: list[Sentry]) -> None:
    fleet.propose(ROLLING, 1, "fork-1", "--instate", "--skip-handler", ahead_s=150)
    for sentry in sentries:
        sentry.await_sync("fork-1", ROLLING)
        sentry.await_status(
            lambda status: all(one["level"] == "info" for one in status["concerns"]),
            "misses no vote",
        )
    fleet.each(Host.wait_done)


def play_halts(fleet: ForkFleet, sentries: list[Sentry]) -> None:
    fleet.plan(SWITCH, 1, "fork-1", "--instate")
    await_upgrade(fleet, sentries, "fork-1", SWITCH, fleet.hosts[0].seen()[1] + TRIAL + 5)
    fleet.plan(FORK, 2, "fork-2")
    await_upgrade(fleet, sentries, "fork-2", FORK, TRIAL + 5)


def play_return(fleet: ForkFleet, sentries: list[Sentry]) -> None:
    previous = fleet.hosts[0].version()
    fleet.plan(BAD, 1, "fork-2")
    back = wait_for_attempt(fleet.hosts[0], 1)
    alone = sentries[1]
    alone.await_status(
        lambda status: "`stagger upgrade give-up` follows them" in str(status["concerns"]),
        "says what to do",
    )
    alone.tell({"command": "upgrade", "do": "give-up"})
    await_upgrade(fleet, sentries, "fork-1", previous, back["proof"] + 5)


def main() -> None:
    parser = argparse.ArgumentParser()
    plays = {"rolling": play_rolling, "halts": play_halts, "return": play_return}
    parser.add_argument("play", choices=plays)
    play = plays[parser.parse_args().play]
    need_stagger()
    own_world()
    options = ["--proposal-time", "15s", "--chain-id", "fork-1", "--sentries", "2"]
    with Place(VALIDATORS, cables=False) as place, ExitStack() as stack:
        fleet = stack.enter_context(
            ForkFleet(
                place,
                "500ms",
                [ROLLING, SWITCH, FORK, BAD],
                limits={"window_margin": "10s"},
                net=options,
            )
        )
        fleet.wait_all_sign()
        sentries = [start_sentry(fleet, VALIDATORS + i, i == 0, stack) for i in range(2)]
        play(fleet, sentries)


if __name__ == "__main__":
    main()
