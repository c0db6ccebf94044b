"""Scenes for concerns about this validator: its node, its membership in the set, its signatures and
its turn."""

from __future__ import annotations

import os
import shutil
import signal
import socket
import subprocess

from tests.runbook.scenes_care import (
    gossiping,
    occupy_port,
    send_coins,
    start_devnet_with_clock,
)
from tests.runbook.world import QUICK, Acts, SwitchableProxy, World, scene
from tests.support.agent_case import Proxy
from tests.support.net import STAGGER, Devnet, poll
from tests.support.rpc_server import RpcError
from tests.support.spare import STATE, Spare
from tests.support.wire import Account, balance_of, disable, enable, record_of, trustee

# --- its node ---


@scene("node-silent", chains=("kira", "dcl", "cosmos"))
def killed(world: World) -> Acts:
    """A node that the agent does not supervise is killed."""
    net = world.devnet()
    world.ready()
    net.node("kill", 0)
    return {"start it": lambda: net.node("start", 0)}


@scene(says=".", informs=True)
def started_by_command(world: World) -> None:
    """The node is killed, and the agent restarts it by itself with the operator's commands."""
    net = world.devnet()
    node = f"{STAGGER} devnet node %s 0 --dir {net.dir}"
    world.ready(
        0,
        {
            "runtime.driver": "command",
            "command.stop": node % "stop",
            "command.start": node % "start",
            "command.reinit": "true",
            "command.restore": "true",
        },
    )
    net.node("kill", 0)


@scene("node-down")
def port_taken(world: World) -> Acts:
    """The agent keeps restarting the node, whose port a different process uses."""
    net = world.devnet()
    agent = world.ready(0, world.in_its_hands())
    port = int(net.urls[0].rsplit(":", 1)[1])

    def try_to_occupy_port() -> socket.socket | None:
        try:
            return occupy_port(port)
        except OSError:  # the node is just ending
            return None

    agent.signal(signal.SIGSTOP)
    world.signal(0, signal.SIGKILL)
    taken: socket.socket = poll(try_to_occupy_port, "the port is free")
    agent.signal(signal.SIGCONT)
    return {"used by another program": taken.close}


@scene("node-hangs", chains=("kira", "dcl", "cosmos"))
def frozen_node(world: World) -> None:
    """The node's process is suspended."""
    net = world.devnet()
    world.ready(0, world.in_its_hands()).until(lambda now: now["node"]["answers"], "it has started")
    net.next_blocks(5)
    world.signal(0, signal.SIGSTOP)


@scene("node-hangs")
def frozen_node_alone(world: World) -> None:
    """The node's process is suspended, and the agent knows no other node."""
    world.devnet()
    agent = world.ready(0, {**world.in_its_hands(), "chain.others": None})
    agent.until(lambda now: now["node"]["answers"], "it has started")
    world.signal(0, signal.SIGSTOP)


@scene("rpc-silent")
def deaf_rpc(world: World) -> Acts:
    """The validator signs, but the proxy between the agent and its node does not answer."""
    net = world.devnet()
    door = SwitchableProxy(net.urls[0])
    world.ready(0, {"chain.node": door.url})
    door.leads_to("")
    return {"check chain.node": lambda: door.leads_to(net.urls[0])}


@scene("node-stuck", "node-lags", chains=("kira", "dcl", "cosmos"))
def hangs(world: World) -> Acts:
    """The node answers, but accepts no more blocks."""
    world.devnet()
    world.ready(0)
    world.by_hand(0, "v0.4.13-stops-after-20")
    return {"restart it": lambda: world.take_back(0)}


@scene("node-halted", says="halt-height")
def told_to_halt(world: World) -> Acts:
    """The node has stopped at its halt-height, and its process still runs."""
    world.devnet()
    hands = world.in_its_hands()
    program, settings = world.program_of(0), world.net.home_of(0) / "config" / "app.toml"
    good = program.read_text()
    program.write_text(good.replace("v0.4.13", "v0.4.13-sdk-0.50.10"))
    settings.write_text("halt-height = 20\n")
    world.ready(0, hands)

    def remove_halt_height() -> None:
        program.write_text(good)
        settings.write_text("halt-height = 0\n")

    return {"take that out of": remove_halt_height}


@scene("key-elsewhere", chains=("cosmos", "kira"))
def spare_has_taken_over(world: World) -> Acts:
    """The host has crashed, and boots after a spare has begun to sign."""
    net = world.devnet()
    agent = world.ready(0, world.in_its_hands())
    agent.kill()
    world.signal(0, signal.SIGKILL)
    spare = world.stack.enter_context(Spare(net))
    spare.start()
    agent.start()
    return {"stop the other node for good": spare.stop}


@scene("signing-state-unused", chains=("cosmos",))
def stale_home(world: World) -> Acts:
    """process.home names a copy of the node's home."""
    net = world.devnet()
    stale = net.home / "stale"
    for name in ("config/priv_validator_key.json", "config/genesis.json", STATE):
        (stale / name).parent.mkdir(parents=True, exist_ok=True)
        (stale / name).write_bytes((net.home_of(0) / name).read_bytes())
    world.ready(0, {"process.home": stale})
    return {"correct process.home": lambda: world.change(process__home=net.home_of(0))}


@scene("signing-state-foreign", chains=("cosmos",))
def state_of_a_different_chain(world: World) -> Acts:
    """In a maintenance, the signing state of a much longer chain lands in the home."""
    net = world.devnet()
    agent, state = world.ready(0, world.in_its_hands()), net.home_of(0) / STATE
    agent.asked(
        lambda: agent.command("pause", "--force", "--reason", "work", "--wait")[0] == 0, "the pause"
    )
    own = state.read_text()
    state.write_text('{"height": "99999999", "round": 0, "step": 0}')

    def put_own_state_back() -> None:
        state.write_text(own)
        world.run(0, "stagger unpause")

    return {"put its own priv_validator_state.json back": put_own_state_back}


@scene("signing-state-lower", chains=("kira", "cosmos"))
def old_signing_state(world: World) -> None:
    """The host has crashed, and a snapshot with an empty signing state is unpacked before the agent
    is back."""
    net = world.devnet()
    agent = world.ready(0, {**world.in_its_hands(), "chain.others": None})
    world.until((agent.dir / "signing-state.json").exists, "the agent has a copy")
    agent.kill()
    world.signal(0, signal.SIGKILL)
    world.until(lambda: not net.pid(0), "the node is gone")
    (net.home_of(0) / "data/priv_validator_state.json").write_text(
        '{"height": "0", "round": 0, "step": 0}'
    )
    world.never = "stagger signing-state reset"
    agent.start()


@scene("node-disk-full", "node-disk-was-full", chains=("cosmos",))
def node_without_room(world: World) -> Acts:
    """The node panics with a full disk some seconds after each start."""
    world.devnet()
    world.ready(0, world.in_its_hands())
    program = world.program_of(0)
    good = program.read_text()
    program.write_text(
        '#!/bin/sh\nsleep 3\necho "panic: write 004711.log: no space left on device" >&2\nexit 2\n'
    )
    world.signal(0, signal.SIGKILL)
    return {"make room": lambda: program.write_text(good)}


@scene("node-stuck", says="that was before the agent restarted", chains=("cosmos",))
def still_stuck(world: World) -> Acts:
    """The agent restarts while its node hangs, and has not found that out again yet."""
    world.devnet()
    world.ready(0, {"chain.others": None})
    world.by_hand(0, "v0.4.13-stops-after-20")
    world.until(
        lambda: (
            "node-stuck" in (world.agents[0].dir / "concerns").read_text()
            if (world.agents[0].dir / "concerns").exists()
            else False
        ),
        "the agent has noted that it hangs",
    )
    world.change()
    return {"restart it": lambda: world.take_back(0)}


@scene("key-changed")
def new_key(world: World) -> None:
    """The validator has got a new key, and the agent remembers the old one."""
    net = world.devnet("cosmos")
    world.ready(0, {"chain.node": net.urls[1]})
    world.change(chain__node=net.urls[0])


@scene("other-validator", chains=("kira", "dcl"))
def neighbour(world: World) -> Acts:
    """chain.node points to a different validator's node."""
    net = world.devnet()
    world.agent(0, {"chain.node": net.urls[1]}).start()
    return {
        "set chain.node to this validator's own node": lambda: world.change(chain__node=net.urls[0])
    }


@scene("node-on-fork")
def fork(world: World) -> Acts:
    """Its data are those of a different chain with the same chain id."""
    net = world.devnet("kira", 4, *QUICK, "--seed", "7")
    other = world.stack.enter_context(Devnet("kira", 4, *QUICK, "--seed", "7"))
    other.wait_height(4)
    for node in (1, 2):
        other.node("stop", node)
    door = SwitchableProxy(net.urls[0])
    world.ready(0, {"chain.node": door.url})
    net.node("stop", 0)
    net.wait_height(other.height() + 10, 1)
    door.leads_to(other.urls[0])

    def restore() -> None:
        net.node("start", 0)
        door.leads_to(net.urls[0])

    return {"load a snapshot": restore}


@scene("other-chain")
def forked_by_hand(world: World) -> Acts:
    """The operator has moved the node to a new chain without the agent. One message has all that
    the agent needs."""
    net = world.devnet("kira", 4, *QUICK, "--seed", "7")
    new = world.stack.enter_context(
        Devnet("kira", 4, *QUICK, "--seed", "7", "--chain-id", "next-1")
    )
    new.wait_height(4)
    door = SwitchableProxy(net.urls[0])
    world.ready(0, {"chain.node": door.url})
    door.leads_to(new.urls[0])
    world.wait_for(
        "other-chain",
        says="set chain.id = next-1, list only nodes of that chain in chain.others, restart the",
    )
    return {
        "restart the agent, and then": lambda: world.change(
            chain__id="next-1", chain__others=new.urls[1]
        )
    }


@scene("journal-broken", "agent-disk-full")
def disk_full(world: World) -> Acts:
    """The agent's disk has no free byte."""
    world.devnet()
    world.agent()
    folder = world.small_disk()
    world.ready()
    filler = folder / "filler"
    with filler.open("wb", buffering=0) as file:
        try:
            while True:
                file.write(bytes(4096))
        except OSError:
            pass
    return {"make room": filler.unlink}


@scene("agent-disk-full")
def disk_almost_full(world: World) -> Acts:
    world.devnet()
    world.agent()
    folder = world.small_disk()
    world.ready()
    filler, about = folder / "filler", os.statvfs(folder)
    filler.write_bytes(bytes(about.f_frsize * (about.f_bavail - about.f_blocks // 250)))
    return {"make room": filler.unlink}


@scene("agent-blocked", says="has no validator on chain")
def wrong_key(world: World) -> Acts:
    """The settings name a key that never was a validator's."""
    net = world.devnet()
    key, right = net.home / "key", net.dir / "node" / "0" / "account.key"
    key.write_text("11" * 32 + "\n")
    key.chmod(0o600)
    world.agent(0, {"account.key_file": key}).start()
    return {r"set account.key \(or key_file": lambda: world.change(account__key_file=right)}


@scene("agent-blocked", says="round_blocks")
def wrong_charter(world: World) -> Acts:
    """Two [charter] settings contradict each other."""
    world.devnet()
    world.agent(0, {"charter.round_blocks": "40"}).start()
    return {"raise L": lambda: world.change(charter__round_blocks="120")}


@scene("agent-blocked", says="until it has reported which validator it is", chains=("cosmos",))
def never_seen(world: World) -> Acts:
    """The node is down when its first agent starts, which has no key to know it by."""
    net = world.devnet()
    net.node("stop", 0)
    world.agent().start()
    return {"does not answer": lambda: net.node("start", 0)}


# --- its place in the set ---


@scene("maintenance-overdue", chains=("kira", "dcl"))
def forgotten(world: World) -> None:
    """A pause that the operator has forgotten."""
    world.devnet()
    world.ready().command("pause", "--reason", "a disk", "--expected", "1s", "--wait")


@scene("near-jail", chains=("cosmos",), limit_s=240)
def paused_close_to_jail(world: World) -> None:
    """A pause that is planned for longer than the chain forgives."""
    world.devnet("cosmos", 4, *QUICK, "--signed-blocks-window", "400")
    world.ready(0, world.in_its_hands()).command(
        "pause", "--reason", "a disk", "--expected", "1h", "--force", "--wait"
    )


@scene("maintenance-in-set", limit_s=120)
def paused_in_a_halt(world: World) -> Acts:
    """A maintenance during a halt needs no pause, so none was sent; then the chain continues."""
    net = world.devnet()
    agent = world.ready()
    for number in (1, 2):
        net.node("kill", number)
    world.wait_for("chain-stopped", "no-blocks", limit_s=60)
    agent.command("pause", "--reason", "a disk", "--wait")
    net.node("stop", 0)
    for number in (1, 2):
        net.node("start", number)
    return {"start its node": lambda: net.node("start", 0)}


@scene("turn-overdue")
def slow_hook(world: World) -> None:
    """A hook hangs during the turn."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands(hooks__pre_reinit="sleep 1000", agent__expected="2s"))
    agent.command("reboot")


@scene("out-of-set", chains=("kira", "dcl"))
def paused_elsewhere(world: World) -> None:
    """The validator was paused with `stagger tx`, not through its agent."""
    world.devnet()
    world.ready().command("tx", "pause", "--wait", "--force")


@scene("left-set", chains=("cosmos",), limit_s=150)
def jailed_while_queries_fail(world: World) -> Acts:
    """The validator is jailed, and for a while no query about it is answered."""
    net = world.devnet(
        "cosmos",
        4,
        "--timeout-propose",
        "300ms",
        "--signed-blocks-window",
        "1000",
        "--jail-time",
        "1s",
    )
    node = world.stack.enter_context(Proxy(net.urls[0]))
    world.ready(0, {"chain.node": node.here, "chain.others": None})

    def refuse_query(*_: object) -> None:
        raise RpcError("the application is busy")

    node.changes["abci_query"] = refuse_query
    net.next_blocks(5)
    net.node("jail", 0)
    return {"asking the chain why": node.changes.clear, "jailed": lambda: net.node("unjail", 0)}


@scene("cannot-pay-return")
def stranded(world: World) -> Acts:
    """Its account has been emptied since it was paused."""
    net = world.devnet()
    world.ready().command("pause", "--reason", "a disk", "--wait")
    ours, others = Account(net, 0), Account(net, 1)
    send_coins(ours, others, balance_of(net, ours.address) - 150)
    world.run(0, "stagger unpause")
    return {"send it the coins": lambda: send_coins(others, ours, 100000)}


@scene("out-of-set", says="signs for no validator")
def no_validator(world: World) -> Acts:
    """The node of a validator that has left the set, on a chain without pauses."""
    net = world.devnet("dcl")
    account = Account(net, 1)
    account.run(disable(account))
    net.next_blocks(4)
    world.agent(
        0,
        {
            "chain.kind": "cosmos",
            "charter.block_time": None,
            "account.key_file": None,
            "chain.node": net.urls[1],
            "chain.validator": "yes",
        },
    ).start()
    return {
        "set chain.node to the validator's own node": lambda: world.change(chain__node=net.urls[0])
    }


@scene("disabled")
def by_trustees(world: World) -> Acts:
    """DCL's trustees have disabled the validator."""
    net = world.devnet("dcl")
    world.ready()
    for number, what in ((1, "Propose"), (2, "Approve")):
        one = Account(net, number)
        one.run(trustee(one, what, Account(net, 0)))
    return {"when they agree": lambda: Account(net, 0).run(enable(Account(net, 0)))}


@scene("inactive", limit_s=200, in_real_time=True)
def inactive(world: World) -> Acts:
    """The validator has missed too many blocks, and can return only after ten minutes."""
    later = start_devnet_with_clock(world)
    net = world.net
    world.ready()
    net.node("kill", 0)
    poll(
        lambda: record_of(net, Account(net, 0), 1)["status"] != "ACTIVE",
        "the chain has had enough",
        200,
        1,
    )
    net.node("start", 0)
    return {"INACTIVE": later}


@scene("signature-awaited", informs=True)
def repaired(world: World) -> None:
    """The node is back, and has signed nothing yet."""
    net = world.devnet()
    world.ready()
    net.node("kill", 0)
    # the headline says so before there is an alarm to end
    world.until(lambda: world.status()["concerns"], "it is missed")
    net.node("start", 0)


# --- its signatures ---


@scene("not-signing", chains=("kira", "dcl", "cosmos"))
def signs_nothing(world: World) -> Acts:
    """The node follows the chain, but its signer does not sign."""
    world.devnet()
    world.ready()
    world.by_hand(0, "v0.4.13-no-blocks")
    return {"restart it|check its signer": lambda: world.take_back(0)}


@scene("signer-away", chains=("cosmos",))
def signer_lost(world: World) -> Acts:
    """The node loses its remote signer, and hangs."""
    home = world.devnet().home_of(0)
    config = home / "config/config.toml"
    config.write_text(f'priv_validator_laddr = "tcp://127.0.0.1:26659"\n{config.read_text()}')
    world.ready(0, world.in_its_hands())
    world.never = "stagger reboot"
    (home / "signer-away").touch()
    return {"start the signer": (home / "signer-away").unlink}


@scene("misses-blocks", informs=True)
def now_and_then(world: World) -> None:
    """The node goes down and returns several times."""
    net = world.devnet()
    world.ready()
    for _ in range(3):
        net.node("kill", 0)
        net.next_blocks(8, 1)
        net.node("start", 0)
        world.until(lambda: world.signs(0), "it signs again")


@scene("signs-on-wrong")
def others_sign(world: World) -> Acts:
    """The settings say that a different host signs, and none does."""
    world.devnet("cosmos")
    agent = world.ready(
        0,
        {
            **world.in_its_hands(),
            "runtime.signs_on": "yes",
            "hooks.pre_reinit": "sleep 20",
            "agent.expected": "1m",
        },
    )
    agent.command("reboot")
    return {"correct it": lambda: world.change(runtime__signs_on="no")}


# --- its turn ---


@scene("step-failed", informs=True)
def does_not_start(world: World) -> None:
    """The new version exits at each start."""
    world.devnet()
    agent = world.ready(0, {**world.in_its_hands(0, "v0.4.14-no-start"), "limits.retry": "4s"})
    agent.command("reboot", "--to", "v0.4.14-no-start")


@scene("turn-failed", informs=True, chains=("kira", "dcl"))
def turn_failed(world: World) -> None:
    """After its retries have failed, the previous version runs again."""
    world.devnet()
    agent = world.ready(0, {**world.in_its_hands(0, "v0.4.14-no-start"), "limits.attempts": "1"})
    agent.command("reboot", "--to", "v0.4.14-no-start")


@scene("turn-failed", informs=True)
def dies_after_signing(world: World) -> None:
    """After each start, the new version signs some blocks and then exits."""
    world.devnet()
    agent = world.ready(0, {**world.in_its_hands(0, "v0.4.14"), "limits.attempts": "2"})
    program = world.program_of(0, "v0.4.14")
    first, node = program.read_text().split("\nexec ")
    program.write_text(f"""{first}
[ "$1" = start ] || exec {node.strip()}
{node.strip()} &
node=$!
trap 'kill $node; wait; exit' TERM
sleep 6 & wait $!
kill -9 $node
echo "panic: no such table" >&2
exit 2
""")
    agent.command("reboot", "--to", "v0.4.14")
    world.wait_for("turn-failed", says='`stagger explain`.*panic: no such table"$', limit_s=60)
    steps = [step for one in world.status()["concerns"] for step in one.get("steps", [])]
    assert "sha256sum" not in str(steps), f"the restored binary is doubted: {steps}"


@scene("turn-failed", informs=True, limit_s=150, in_real_time=True)
def dies_without_supervisor(world: World) -> None:
    """The new version signs some blocks and exits. The operator's commands start the node, and no
    supervisor restarts it."""
    net = world.devnet()
    settings, home, node = world.in_its_hands(0, "v0.4.14"), net.home_of(0), net.home / "by-command"
    node.mkdir()
    new = world.program_of(0, "v0.4.14")
    new.write_text(
        new.read_text().replace("exec ", '[ "$1" = start ] && (sleep 6; kill -9 $$) &\nexec ', 1)
    )
    # The agent also runs `start` for a node that has not answered yet, and `stop` must not lose
    # that node's id.
    (node / "start").write_text(
        f"cd {node}\ntest -e /proc/$(cat pid)/exe && exit\n"
        f"setsid $(cat program) start --home {home} >>log 2>&1 &\necho $! >pid\n"
    )
    (node / "pid").touch()
    (node / "stop").write_text(
        f"kill $(cat {node}/pid)\nwhile kill -0 $(cat {node}/pid); do sleep 0.1; done\n"
    )
    (node / "new").write_text(f"echo {new} >{node}/program\n")
    (node / "old").write_text(f"echo {world.program_of(0)} >{node}/program\n")
    (node / "program").write_text(f"{world.program_of(0)}\n")
    subprocess.run(["sh", node / "start"], check=True)
    world.stack.callback(
        subprocess.run, ["sh", node / "stop"], stderr=subprocess.DEVNULL, check=False
    )
    agent = world.ready(
        0,
        {
            **{name: None for name in settings},
            "runtime.driver": "command",
            **{
                f"command.{step}": f"sh {node}/{file}"
                for step, file in (
                    ("stop", "stop"),
                    ("start", "start"),
                    ("reinit", "new"),
                    ("restore", "old"),
                )
            },
        },
    )
    agent.command("reboot")


@scene("not-signing-after-turn", "not-signing", limit_s=150, chains=("kira", "dcl"))
def deaf(world: World) -> None:
    """The new version runs, follows the chain, and signs nothing."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands(0, "v0.4.14-no-blocks"))
    agent.command("reboot", "--to", "v0.4.14-no-blocks")
    world.never = "stagger reboot"


@scene("step-failed", informs=True, limit_s=200)
def dies_later(world: World) -> None:
    """The new version exits some seconds after each start."""
    world.devnet()
    # each is a moment to see it in
    agent = world.ready(0, {**world.in_its_hands(0, "v2"), "limits.attempts": "6"})
    world.program_of(0, "v2").write_text(
        '#!/bin/sh\n[ "$1" = version ] && echo v2 && exit\nsleep 3\n'
        'echo "panic: made-up reason" >&2\nexit 2\n'
    )
    agent.command("reboot", "--to", "v2")


@scene("migration-slow", limit_s=150, chains=("cosmos",))
def long_migration(world: World) -> Acts:
    """There is no backup, and the new version works on its data for longer than its budget
    allows."""
    net = world.devnet(
        "cosmos",
        4,
        "--block-time",
        "400ms",
        "--timeout-propose",
        "400ms",
        "--signed-blocks-window",
        "200",
    )
    agent = world.ready(0, world.in_its_hands(0, "v0.4.14", runtime__signs_on="yes"))
    program, ready = world.program_of(0, "v0.4.14"), net.home / "migrated"
    work = (
        f"mkdir -p {net.home_of(0)}/data/new.db; until [ -e {ready} ]; "
        f"do date >{net.home_of(0)}/data/new.db/1.log; sleep 0.5; done"
    )
    program.write_text(
        program.read_text().replace("exec ", f'[ "$1" != start ] || {{ {work}; }}\nexec ', 1)
    )
    agent.command("reboot", "--to", "v0.4.14")
    world.never = "stagger rollback"
    return {"is left alone": ready.touch}


@scene("budget-used-up", limit_s=150, chains=("cosmos",))
def slow_patch_without_backup(world: World) -> None:
    """There is no backup, and the new version has not opened its RPC when its budget ends."""
    timing = ("--block-time", "400ms", "--timeout-propose", "400ms")
    world.devnet("cosmos", 4, *timing, "--signed-blocks-window", "400")
    agent = world.ready(0, world.in_its_hands(0, "v0.4.14", runtime__signs_on="yes"))
    program = world.program_of(0, "v0.4.14")
    program.write_text(
        program.read_text().replace("exec ", '[ "$1" != start ] || exec sleep 3600\nexec ', 1)
    )
    agent.command("reboot", "--to", "v0.4.14")


@scene("step-failed", says="the return to its previous version", limit_s=200)
def nothing_starts(world: World) -> Acts:
    """The new version does not start, and neither does the old one any more, for a reason that no
    restore removes."""
    net = world.devnet()
    hands = world.in_its_hands(0, "v0.4.14-no-start")
    old, obstacle = world.program_of(0), net.home / "obstacle"
    panic = (
        f'[ "$1" != start ] || [ ! -e {obstacle} ] || {{ echo "panic: '
        'made-up reason" >&2; exit 2; }'
    )
    old.write_text(old.read_text().replace("exec ", f"{panic}\nexec ", 1))
    agent = world.ready(0, hands)
    obstacle.touch()
    agent.command("reboot", "--to", "v0.4.14-no-start")
    return {"the return to its previous version": obstacle.unlink}


# --- the agent itself ---


@scene(says="is not running")
def agent_dead(world: World) -> None:
    """No agent runs, and the validator is paused."""
    world.devnet()
    agent = world.ready()
    agent.command("pause", "--reason", "a disk", "--expected", "1s", "--wait")
    agent.kill()


@scene("agent-blocked", says="another agent runs for this validator", limit_s=420)
def rivals(world: World) -> Acts:
    """A second agent for the same validator, on another host."""
    world.devnet()
    neighbour = gossiping(world, 1, [])
    world.ready(1)
    gossiping(world, 0, [neighbour])
    first = world.ready()
    gossiping(world, 0, [neighbour], 60)
    second, world.agents[0] = world.agents[0].start(), first
    return {"stop one of them": second.stop}


@scene(says=".", informs=True)
def begins_again(world: World) -> None:
    """A test network that starts again from block 1, with the same chain id and keys: the agent
    needs no help."""
    net = world.devnet("kira", 4, *QUICK, "--seed", "7")
    world.ready()
    net.wait_height(30)
    net.stop()
    shutil.rmtree(net.dir)
    net.start(*net.options)
