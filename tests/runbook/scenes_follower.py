"""Scenes for the concerns about a node that is not a validator, and about one that should be. The
rules are in world.py. The operator's agent is number 0 in each, whichever node it runs."""

from __future__ import annotations

import shutil
import signal
from typing import Any

from tests.runbook.world import PACE, Acts, World, scene
from tests.support.agent_case import Agent, Proxy

SENTRY = 4
KEY = "config/priv_validator_key.json"


def start_devnet(world: World) -> None:
    world.devnet(world.chain, SENTRY, *PACE[world.chain], "--sentries", "1")


def start_follower(world: World, settings: dict[str, Any]) -> Agent:
    agent = world.agent(
        0, {"account.key_file": None, "chain.node": world.net.urls[SENTRY], **settings}
    ).start()
    agent.until(lambda status: status["headline"] == "in sync; not a validator", "it is in sync")
    return agent


def lose_key(world: World) -> Acts:
    """Gives validator 0's node the sentry's key, as if it had invented one. Returns what puts the
    real one back."""
    key = world.net.home_of(0) / KEY
    real = key.read_text()
    world.net.node("stop", SENTRY)
    shutil.copy(world.net.home_of(SENTRY) / KEY, key)

    def put_back() -> None:
        key.write_text(real)
        said, refused = world.type("stagger reboot")
        assert not refused, said

    return {"once the key is back": put_back}


@scene("no-validator", says="it has been a validator before", chains=("cosmos",))
def key_lost_before_setup(world: World) -> Acts:
    """The validator's key file was missing when its agent first started."""
    start_devnet(world)
    agent = world.agent(0, world.in_its_hands())
    acts = lose_key(world)
    agent.start()
    return acts


@scene("unknown-key", chains=("cosmos", "kira"), limit_s=150)
def key_lost(world: World) -> Acts:
    """The key file of a validator that the agent knows was missing at a start of its node."""
    start_devnet(world)
    world.ready(0, world.in_its_hands())
    acts = lose_key(world)
    world.signal(0, signal.SIGKILL)
    return acts


@scene("validator-unattended", chains=("cosmos",))
def declared_no_validator(world: World) -> Acts:
    """The configuration of a sentry was copied to the validator."""
    start_devnet(world)
    world.agent(0, {"chain.validator": "no"}).start()
    return {"set chain.validator = auto": lambda: world.change(chain__validator="auto")}


@scene("follower-overdue", limit_s=150)
def sentry_forgotten(world: World) -> None:
    """A sentry was stopped for maintenance, and no one has ended that."""
    start_devnet(world)
    start_follower(world, world.in_its_hands(SENTRY)).command(
        "pause", "--reason", "a disk", "--expected", "1s", "--wait"
    )


@scene("follower-behind")
def sentry_behind(world: World) -> Acts:
    """A sentry has lost its peers for a while, and says that it is catching up."""

    def report_catching_up(_: object, status: dict[str, Any]) -> dict[str, Any]:
        status["sync_info"]["catching_up"] = True
        return status

    start_devnet(world)
    proxy = world.stack.enter_context(
        Proxy(world.net.urls[SENTRY], {"status": lambda _, status: status})
    )
    start_follower(world, {"chain.node": proxy.here, "chain.validator": "no"})
    proxy.changes["status"] = report_catching_up
    return {"check its peers": proxy.changes.clear}


@scene("node-stuck")
def sentry_stuck(world: World) -> None:
    """A sentry answers and takes no blocks, until it is restarted. Its log does not say why."""
    start_devnet(world)
    settings = world.in_its_hands(SENTRY)
    binary, once = world.program_of(SENTRY), world.net.home / "once"
    world.net.hand("program", str(once), "--software", f"v0.4.13-stops-after-{world.head() + 20}")
    working = binary.rename(binary.with_name("working"))
    binary.write_text(
        f'#!/bin/sh\n[ "$1" = start ] && mkdir {once}.done 2>/dev/null && '
        f'exec {once} "$@" >/dev/null 2>&1\nexec {working} "$@"\n'
    )
    binary.chmod(0o700)
    start_follower(world, settings)
