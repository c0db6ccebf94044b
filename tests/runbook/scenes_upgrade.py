"""Scenes for concerns about an upgrade: the vote, missing preparations, the halt, and the
outcome."""

from __future__ import annotations

import shutil
import signal
import time
from collections.abc import Iterable
from typing import Any

from tests.runbook.scenes_care import gossiping, start_devnet_with_clock
from tests.runbook.world import QUICK, Acts, World, scene
from tests.support.agent_case import Agent
from tests.support.net import poll
from tests.support.wire import Account, upgrade

GOOD, BAD, NO_BLOCKS = "v0.4.14", "v0.4.15-no-start", "v0.4.15-no-blocks"
NEXT = "v1.6"  # of DCL
SOON_S = 40  # the agents look at the plan every 30 s
VOTES = (*QUICK, "--proposal-time", "6s", "--enactment-time", "1s")


def propose_upgrade(
    world: World, name: str, *words: str, ahead_s: int = SOON_S, votes: Iterable[int] | None = None
) -> None:
    """Submits a KIRA plan, and votes yes with the validators `votes` (by default all)."""
    world.tx(
        [0],
        "submit-upgrade",
        "--name",
        name,
        "--upgrade-time",
        str(int(time.time()) + ahead_s),
        *words,
    )
    world.tx(
        range(world.net.count) if votes is None else votes,
        "vote",
        "--proposal",
        "1",
        "--option",
        "yes",
    )


def start_single_validator(world: World, *versions: str, **settings: str) -> Agent:
    """Starts a network of one validator, whose agent runs the node and has these versions."""
    world.devnet("kira", 1, *VOTES)
    return world.ready(
        0,
        world.in_its_hands(
            0, *versions, limits__window_margin="1s", **{"upgrade__mode": "auto", **settings}
        ),
    )


def start_all_agents(world: World, version: str = GOOD, **settings: str) -> None:
    """Starts an agent for each validator that runs its node, has the new version and gossips with
    the others."""
    seeds: list[str] = []
    for number in reversed(range(world.net.count)):
        seeds.append(gossiping(world, number, seeds))
        hands = world.in_its_hands(number, version, limits__window_margin="1s", **settings)
        world.agents[number].write(
            **{name.replace(".", "__"): value for name, value in hands.items()}
        )
        world.agents[number].start()
    for number in range(world.net.count):
        world.ready(number)


# --- the vote ---


@scene("vote-missing")
def not_voted(world: World) -> None:
    """An upgrade is in its voting period, and this validator has not voted."""
    world.devnet("kira", 4, *QUICK, "--proposal-time", "60s")
    world.ready()
    propose_upgrade(world, GOOD, "--instate", "--skip-handler", ahead_s=900, votes=())


@scene("cancel-vote-missing")
def called_off(world: World) -> None:
    """The upgrade has all votes, and a different validator proposes to cancel it."""
    world.devnet("kira", 4, *QUICK, "--proposal-time", "60s")
    world.ready()
    propose_upgrade(world, GOOD, "--instate", "--skip-handler", ahead_s=900)
    world.tx([1], "cancel-upgrade", "--name", GOOD)


# --- missing preparations ---


@scene("upgrade-unready")
def no_program(world: World) -> Acts:
    """The new binary has not been installed."""
    world.devnet("kira", 4, *VOTES)
    world.ready(0, world.in_its_hands())
    propose_upgrade(world, GOOD, "--instate", "--skip-handler", ahead_s=900)
    return {"put .* there|prepare": lambda: world.bring(0, GOOD)}


@scene("upgrade-unconfirmed", says="until you confirm it", limit_s=150)
def waits_for_word(world: World) -> None:
    """Everything is ready, but the upgrade needs the operator's confirmation."""
    start_single_validator(world, GOOD, upgrade__mode="ask")
    propose_upgrade(world, GOOD, "--instate")


@scene("reboot-due", limit_s=150)
def wants_a_boot(world: World) -> None:
    """The plan requires a reboot of all hosts."""
    world.devnet("kira", 4, *VOTES)
    world.ready(0, world.in_its_hands(0, GOOD, upgrade__mode="auto"))
    propose_upgrade(world, GOOD, "--instate", "--skip-handler", "--reboot-required", ahead_s=900)


@scene("network-will-not", limit_s=150)
def few_ready(world: World) -> Acts:
    """The other operators have not confirmed the upgrade."""
    world.devnet("kira", 4, *VOTES)
    start_all_agents(world, upgrade__mode="ask")
    propose_upgrade(world, GOOD, "--instate", ahead_s=120)
    return {
        "which operators to call": lambda: [
            world.run(number, "stagger upgrade go") for number in (1, 2, 3)
        ]
    }


@scene("upgrade-unconfirmed", says="has passed its vote", limit_s=150)
def passed_unconfirmed(world: World) -> None:
    """The vote is over, and the plan takes effect much later."""
    world.devnet("kira", 1, *QUICK, "--proposal-time", "6s", "--enactment-time", "10m")
    world.ready(0, world.in_its_hands(0, GOOD))
    propose_upgrade(world, GOOD, "--instate", ahead_s=900)


def add_unexported_records(world: World) -> None:
    (world.net.dir / "chain/unexported.json").write_text('{"layer2": ["dapp_infoexchange"]}')


@scene("loss-ahead", informs=True, limit_s=150)
def fork_loses_dapp(world: World) -> None:
    start_single_validator(world, GOOD)
    add_unexported_records(world)
    propose_upgrade(world, GOOD, "--new-chain-id", "next-1", "--accept-loss", ahead_s=900)


@scene("no-fallback", informs=True, limit_s=150)
def switch_without_export(world: World) -> None:
    start_single_validator(world, GOOD)
    world.net.hand("program", str(world.program_of(0, "")), "--software", "v0.4.13-no-export")
    propose_upgrade(world, GOOD, "--instate", ahead_s=900)


# --- the halt ---


@scene("upgrade-lacks", limit_s=200)
def halts_without(world: World) -> Acts:
    """The chain has halted for it, and the binary is missing."""
    start_single_validator(world)
    propose_upgrade(world, GOOD, "--instate")
    return {"put .* there|prepare": lambda: world.bring(0, GOOD)}


def schedule_upgrade_at_height(world: World) -> int:
    """Starts a devnet and an agent, approves an upgrade at a height, and returns that height."""
    net = world.devnet()
    world.ready(0, world.in_its_hands())
    # the agents look at the plan every 30 s
    height = net.height(1) + (200 if net.chain == "cosmos" else 100)
    for number, what in ((1, "submit"), (2, "approve")):
        account = Account(net, number)
        sent = poll(
            lambda account=account, what=what: (
                (answer := account.send(upgrade(account, what, NEXT, height)))["code"] == 0
                and answer
            ),
            f"a node takes {what}-upgrade",
            again_s=1,
        )
        done = net.wait_tx(sent["hash"])
        assert done["tx_result"]["code"] == 0, done
    return height


@scene("upgrade-proposed", informs=True, chains=("cosmos",))
def proposal_in_its_vote(world: World) -> None:
    """Someone proposes an upgrade, and no one else has voted yet."""
    net = world.devnet()
    account = Account(net, 1)
    poll(
        lambda: account.send(upgrade(account, "submit", NEXT, 100000))["code"] == 0,
        "a node takes the proposal",
        again_s=1,
    )
    world.ready()


# Each epoch has one permit for four validators, so this one can lose several draws in a row.
@scene("version-too-early", limit_s=1200, chains=("cosmos",))
def version_runs_before_its_vote(world: World) -> None:
    """The operator has installed the release as a patch, and then someone proposes it."""
    net = world.devnet()
    world.ready(0, world.in_its_hands(0, NEXT, charter__reserve="0"))
    world.run(0, f"stagger reboot --now --to {NEXT}")
    poll(lambda: "DONE" in world.run(0, "stagger status --json").stdout, "the patch is installed")
    account = Account(net, 1)
    poll(
        lambda: account.send(upgrade(account, "submit", NEXT, 100000))["code"] == 0,
        "a node takes the proposal",
        again_s=1,
    )


@scene("plan-unreadable", chains=("cosmos",))
def plan_with_a_typo(world: World) -> Acts:
    """The operator has written upgrade-info.json by hand, with a comma too many."""
    net = world.devnet()
    world.ready(0, world.in_its_hands())
    file = net.home_of(0) / "data/upgrade-info.json"
    file.write_text('{"name": "v2", "height": 100000,}')
    return {"correct or remove": file.unlink}


@scene("upgrade-unready", limit_s=150, chains=("dcl", "cosmos"))
def no_program_for_height(world: World) -> Acts:
    schedule_upgrade_at_height(world)
    return {"put .* there|prepare": lambda: world.bring(0, NEXT)}


@scene("upgrade-fails", "upgrade-behind", limit_s=200, chains=("dcl", "cosmos"))
def fails_at_height(world: World) -> Acts:
    """The new version exits at each start. The operator supplies a working one when status asks for
    it."""
    height = schedule_upgrade_at_height(world)
    program = world.program_of(0, NEXT)
    program.parent.mkdir(parents=True)
    program.write_text(
        f'#!/bin/sh\n[ "$1" = version ] && echo {NEXT} && exit\n'
        'echo "panic: wrong Block.Header.AppHash" >&2\nexit 2\n'
    )
    program.chmod(0o755)
    world.net.wait_height(height, 1)
    for number in (1, 2, 3):
        world.by_hand(number, NEXT)
    return {"put .* there|prepare": lambda: world.bring(0, NEXT)}


@scene("upgrade-working", informs=True, limit_s=150)
def as_planned(world: World) -> None:
    start_single_validator(world, GOOD)
    propose_upgrade(world, GOOD, "--new-chain-id", "next-1")


@scene("upgrade-lacks", says="it needs your confirmation", limit_s=150)
def halted_without_a_word(world: World) -> None:
    """Everything is ready, but the operator has not confirmed the upgrade by the halt."""
    start_single_validator(world, GOOD, upgrade__mode="ask")
    propose_upgrade(world, GOOD, "--instate")


def upgrade_only_the_others(world: World, mode: str) -> None:
    """Halts the chain for a plan, and upgrades the other nodes by hand. This agent has upgrade.mode
    `mode`."""
    net = world.net
    world.ready(0, world.in_its_hands(0, GOOD, upgrade__mode=mode))
    propose_upgrade(world, GOOD, "--instate")
    poll(lambda: "Handler for" in net.log(1), "the chain has halted", 2 * SOON_S, 0.3)
    for number in range(1, net.count):
        world.by_hand(number, GOOD)


@scene(
    "inactive", "out-of-set", says="the others continue without it", limit_s=200, in_real_time=True
)
def slept_long(world: World) -> None:
    """The others have upgraded, and the chain has since made this validator INACTIVE."""
    later = start_devnet_with_clock(world, *VOTES)
    upgrade_only_the_others(world, "ask")
    world.wait_for("out-of-set", "inactive", limit_s=150)
    later()


@scene("missed-upgrade", limit_s=200)
def slept_by_hand(world: World) -> None:
    """The operator upgrades the node by hand, and has forgotten this upgrade."""
    world.devnet("kira", 4, *VOTES)
    upgrade_only_the_others(world, "off")


@scene("missed-upgrade", limit_s=200)
def down_at_the_halt(world: World) -> Acts:
    """The host was down, and has no new version."""
    net = world.devnet("kira", 4, *VOTES)
    agent = world.ready(0, world.in_its_hands(0, upgrade__mode="ask"))
    propose_upgrade(world, GOOD, "--instate")
    agent.kill()
    world.signal(0, signal.SIGKILL)
    poll(lambda: "Handler for" in net.log(1), "the chain has halted", 2 * SOON_S, 0.3)
    for number in range(1, net.count):
        world.by_hand(number, GOOD)
    agent.start()
    return {"put .* there|prepare": lambda: world.bring(0, GOOD)}


@scene("upgrade-unconfirmed", says="until you confirm it", limit_s=200)
def slept(world: World) -> None:
    """The operator has not confirmed it."""
    world.devnet("kira", 4, *VOTES)
    upgrade_only_the_others(world, "ask")


@scene("too-few-began", limit_s=200)
def few_go(world: World) -> Acts:
    """The other operators have not confirmed the upgrade by the halt."""
    world.devnet("kira", 4, *VOTES)
    start_all_agents(world, upgrade__mode="ask")
    propose_upgrade(world, GOOD, "--instate")
    world.until(
        lambda: "comes at" in world.run(0, "stagger upgrade go").stdout, "our agent has the plan"
    )
    return {"call ": lambda: [world.run(number, "stagger upgrade go") for number in (1, 2, 3)]}


@scene("genesis-differs", limit_s=200)
def other_genesis(world: World) -> Acts:
    """A different validator's binary exports a different state."""
    world.devnet("kira", 2, *VOTES)
    start_all_agents(world, upgrade__mode="auto")
    program = world.program_of(1)
    text = program.read_text()
    spoils = 's/"max_memo_characters":"256"/"max_memo_characters":"255"/'
    command = text.split("\nexec ")[1].strip()
    program.write_text(
        text.replace(
            "\nexec ", f"\n[ \"$1\" = export ] && {{ {command} | sed '{spoils}'; exit; }}\nexec ", 1
        )
    )
    propose_upgrade(world, GOOD, "--new-chain-id", "next-1")

    def fix_export_and_retry() -> None:
        program.write_text(text)
        world.run(1, "stagger upgrade retry")

    return {"compare the exports": fix_export_and_retry}


def has_finished_fork(status: dict[str, Any]) -> bool:
    """Status has the new chain's id from its first block on, long before the fork is final."""
    return status.get("chain_id") == "next-1" and bool(status.get("signing"))


@scene("missed-fork", limit_s=600)
def away_over_a_fork(world: World) -> Acts:
    """The host is off from before the halt until the other agents have finished the fork."""
    net = world.devnet("kira", 5, *VOTES)
    start_all_agents(world, upgrade__mode="auto")
    propose_upgrade(world, GOOD, "--new-chain-id", "next-1", ahead_s=60)
    agent, home = world.agents[0], net.home_of(0)
    agent.says("ready for the upgrade")
    agent.kill()
    world.signal(0, signal.SIGKILL)
    for number in range(1, net.count):
        poll(
            lambda number=number: has_finished_fork(world.status(number)),
            "the others have finished",
            900,
            1,
        )
    agent.start()

    def set_up_new_node() -> None:
        agent.stop()
        if net.pid(0):
            world.signal(0, signal.SIGKILL)
        world.until(lambda: not net.pid(0), "the node is gone")
        shutil.copy(net.home_of(1) / "config/genesis.json", home / "config/genesis.json")
        shutil.copy(world.program_of(0, GOOD), world.program_of(0))
        for folder in (home / "data", agent.dir):
            shutil.rmtree(folder)
        (home / "data").mkdir()
        (home / "data/priv_validator_state.json").write_text(
            '{"height": "0", "round": 0, "step": 0}'
        )
        agent.write(chain__id="next-1")
        agent.start()

    return {"set up a new node": set_up_new_node}


@scene("upgrade-lacks", says="its data cannot be built", limit_s=200)
def export_fails(world: World) -> Acts:
    """The old binary fails to export the state."""
    start_single_validator(world, GOOD)
    program = world.program_of(0)
    good = program.read_text()
    program.write_text(
        good.replace(
            "\nexec ", '\n[ "$1" = export ] && { echo "out of memory" >&2; exit 1; }\nexec ', 1
        )
    )
    propose_upgrade(world, GOOD, "--new-chain-id", "next-1")
    return {"out of memory": lambda: program.write_text(good)}


@scene("settings-unsaved", informs=True, limit_s=200)
def settings_are_not_saved(world: World) -> None:
    """Something is in the way where the agent saves the old version's settings."""
    agent = start_single_validator(world, GOOD)
    (agent.dir / "previous-settings").symlink_to("missing")
    propose_upgrade(world, GOOD, "--new-chain-id", "next-1")


@scene("return-would-lose", says="the cause is not known", limit_s=200)
def switch_awaits_fix(world: World) -> Acts:
    """The new version exits, and a return would lose a dApp."""
    start_single_validator(world, GOOD)
    add_unexported_records(world)
    program = world.program_of(0, GOOD)
    good = program.read_text()
    program.write_text(good.replace("\nexec ", '\n[ "$1" = start ] && exit 2\nexec ', 1))
    propose_upgrade(world, GOOD, "--instate")

    def retry_with_fix() -> None:
        program.write_text(good)
        world.run(0, "stagger upgrade retry")

    return {"a different checksum, provide a fixed binary": retry_with_fix}


@scene("chain-on-trial", informs=True, limit_s=150)
def on_trial(world: World) -> None:
    start_single_validator(world, GOOD)
    propose_upgrade(world, GOOD, "--instate")


@scene("upgrade-done", informs=True, limit_s=200)
def proven(world: World) -> None:
    start_single_validator(world, GOOD)
    propose_upgrade(world, GOOD, "--instate")


@scene("upgrade-returns", informs=True, limit_s=200)
def fails(world: World) -> None:
    """The new version does not start."""
    start_single_validator(world, BAD)
    propose_upgrade(world, BAD, "--instate")


@scene("halt-unexplained", says="`stagger upgrade give-up`", limit_s=900)
def makes_no_blocks(world: World) -> None:
    """The new version starts everywhere, and signs nothing. Two other operators have given up."""
    world.devnet("kira", 4, *VOTES)
    start_all_agents(world, NO_BLOCKS, upgrade__mode="auto")
    propose_upgrade(world, NO_BLOCKS, "--instate")
    for number in (1, 2):
        poll(
            lambda number=number: (
                (world.status(number).get("upgrade") or {}).get("state") == "LAUNCHED"
            ),
            "the new version is started",
            4 * SOON_S,
            1,
        )
        world.run(number, "stagger upgrade give-up")


# --- an agreed height ---


def agree_on_height(world: World, blocks: int) -> None:
    """Schedules version GOOD on this host alone, so many blocks from now."""
    done = world.run(0, f"stagger upgrade prepare --name {GOOD} --height {world.head() + blocks}")
    assert done.returncode == 0, done.stderr


@scene("arming-in-doubt", informs=True)
def held_before_height(world: World) -> None:
    """The agent is on hold, so it is going to arm the node without a turn."""
    world.devnet()
    world.ready(0, world.in_its_hands(0, GOOD))
    world.run(0, "stagger hold")
    agree_on_height(world, 100_000)


@scene("arming-late", "arming-in-doubt", chains=("dcl",))
def paused_before_height(world: World) -> None:
    """A maintenance has left the node running, and forbids the restart that arms it."""
    world.devnet()
    world.ready(0, world.in_its_hands(0, GOOD))
    world.run(0, "stagger pause --reason work --expected 10m --wait")
    agree_on_height(world, 3000)


@scene("arming-blocked", says="overrules that file")
def height_overruled(world: World) -> Acts:
    """A script starts the node with a variable that overrules app.toml."""
    world.devnet()
    hands = world.in_its_hands(0, GOOD)
    program = world.program_of(0)
    good = program.read_text().replace("v0.4.13", "v0.4.13-sdk-0.50.10")
    program.write_text(good.replace("exec ", "SEKAID_HALT_HEIGHT=0 exec ", 1))
    world.ready(0, hands)
    agree_on_height(world, 100_000)

    def remove_variable() -> None:
        program.write_text(good)
        world.run(0, "stagger reboot")

    return {"remove the flag or variable": remove_variable}


@scene("height-missed")
def height_missed(world: World) -> None:
    """The height was agreed too late for a turn."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands(0, GOOD))
    agent.stop()
    agree_on_height(world, 8)
    world.net.next_blocks(10, 1)
    agent.start()
