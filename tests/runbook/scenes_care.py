"""Scenes for concerns that are not urgent."""

from __future__ import annotations

import http.server
import os
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

from tests.runbook.world import Acts, World, scene
from tests.support.agent_case import CLEAN, FAKETIME, clock_of
from tests.support.net import skip
from tests.support.wire import Account, any_of, balance_of, field


def occupy_port(port: int = 0) -> socket.socket:
    """Returns a socket that listens on this port of loopback; 0 chooses a free one."""
    taken = socket.socket()
    taken.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    taken.bind(("127.0.0.1", port))
    taken.listen()
    return taken


def start_devnet_with_clock(world: World, *options: str) -> Callable[[], None]:
    """Starts a KIRA devnet with a fake clock. Returns a function that advances it by eleven
    minutes, past all ten-minute limits."""
    if not FAKETIME:
        skip("no libfaketime here (Debian's package faketime)")
    file = Path(tempfile.mkdtemp(prefix="stagger-clock-")) / "clock"
    file.write_text("+0\n")
    clock = clock_of(file)
    os.environ.update(clock)
    CLEAN.update(clock)
    world.devnet("kira", 5, *options)

    def advance_clock() -> None:
        new = file.with_name("new")
        new.write_text("+660\n")
        new.rename(file)

    return advance_clock


def edit_settings(world: World, name: str, line: str) -> None:
    """Puts a line into a settings file of the running node, and restarts only the agent."""
    world.devnet()
    agent = world.ready(0, world.in_its_hands())
    agent.asked((agent.dir / "loaded").exists, "the agent knows the node's process")
    path = world.net.home_of(0) / "config" / name
    key = line.partition(" ")[0]
    kept = [one for one in path.read_text().splitlines() if not one.startswith(key)]
    path.write_text("\n".join([line, *kept, ""]))
    agent.stop()
    agent.start()


@scene("files-changed")
def changed_settings(world: World) -> None:
    edit_settings(world, "config.toml", 'log_format = "plain"')


@scene("halt-not-loaded")
def unloaded_halt_height(world: World) -> None:
    edit_settings(world, "app.toml", "halt-height = 90000")


@scene("halt-unprepared", "halt-withdrawn")
def halt_height_without_version(world: World) -> Acts:
    world.devnet()
    hands = world.in_its_hands()
    settings = world.net.home_of(0) / "config" / "app.toml"
    settings.write_text("halt-height = 90000\n")
    world.ready(0, hands)

    def remove_halt_height() -> None:
        settings.write_text("halt-height = 0\n")

    return {"take that out of": remove_halt_height}


def send_coins(source: Account, target: Account, amount: int) -> None:
    coin = field(1, "ukex") + field(2, str(amount))
    done = source.run(
        any_of(
            "/cosmos.bank.v1beta1.MsgSend",
            field(1, source.address) + field(2, target.address) + field(3, coin),
        )
    )
    assert done["tx_result"]["code"] == 0, done


@scene("turn-held-by-group")
def group_member_down(world: World) -> Acts:
    """A restart waits for the only other member of the group, which is down."""
    net = world.devnet("kira", 7)
    group = {
        "group.members": f"{net.urls[0]}, {net.urls[6]}",
        "group.slot": "10s",
        "group.trial": "1s",
    }
    agent = world.ready(0, {**world.in_its_hands(process__grace="1s"), **group})
    net.node("kill", 6)
    agent.command("reboot")
    return {rf"{net.urls[6]}\)?, which is down": lambda: net.node("start", 6)}


@scene("signing-errors")
def signer_refuses(world: World) -> Acts:
    """The validator signs, and this node logs for each block that its shared signer refuses."""
    world.devnet()
    agent = world.ready(0, {**world.in_its_hands(), "runtime.signs_on": "yes"})
    is_repaired = threading.Event()

    def log_errors() -> None:
        with (agent.dir / "node.log").open("a", buffering=1) as log:
            while not is_repaired.wait(0.1):
                log.write('ERR failed signing vote err="refused" module=consensus\n')

    threading.Thread(target=log_errors, daemon=True).start()
    return {"check its signer before you stop": is_repaired.set}


@scene("turn-held-by-draw", informs=True, chains=("cosmos",))
def turn_held_up(world: World) -> None:
    """A restart has waited for half an hour on a chain that is too young for a draw."""
    world.devnet("cosmos", 4, "--block-time", "5s")
    world.ready(0, world.in_its_hands()).command("reboot")
    time.sleep(1800)


@scene("turn-held-by-draw", informs=True)
def pause_held_up(world: World) -> None:
    """A restart has waited for half an hour, since a different validator is down."""
    net = world.devnet("kira", 5, "--block-time", "5s")
    agent = world.ready(0, world.in_its_hands())
    net.node("kill", 1)
    agent.until(lambda status: status["draw"]["live"] == 4, "the draw misses it")
    agent.command("reboot")
    time.sleep(1800)


@scene("source-trouble")
def other_node_gone(world: World) -> Acts:
    """A node of chain.others is down."""
    net = world.devnet()
    world.ready()
    net.node("kill", 1)
    return {"a node of chain.others": lambda: net.node("start", 1)}


@scene("clock-off", in_real_time=True)
def clock_off(world: World) -> None:
    """This host's clock is slow, and nothing sets it."""
    if not FAKETIME:
        skip("no libfaketime here (Debian's package faketime)")
    net = world.devnet()
    clock = net.home / "clock"
    clock.write_text("-1800\n")
    world.tool(
        "timedatectl",
        f'[ "$*" = "set-ntp true" ] && echo +0 >{clock}.new && mv {clock}.new {clock}',
    )
    world.ready(0, None, **clock_of(clock))


@scene("web-unserved")
def page_taken(world: World) -> Acts:
    """A different process uses the page's port."""
    world.devnet()
    taken = occupy_port()
    world.ready(0, {"web.listen": f"127.0.0.1:{taken.getsockname()[1]}"})
    return {"web.listen": taken.close}


class Receiver(http.server.BaseHTTPRequestHandler):
    """A webhook that counts requests and answers with the class's `status`."""

    status, asked = 503, 0

    def do_POST(self) -> None:
        Receiver.asked += 1
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(Receiver.status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@scene("receiver-fails", limit_s=200)
def messages_refused(world: World) -> Acts:
    """Messages are refused."""
    net = world.devnet()
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    world.ready(0, {"notify.webhook": f"http://127.0.0.1:{server.server_port}/"})
    net.node("kill", 0)
    world.until(lambda: Receiver.asked, "a message is sent")
    net.node("start", 0)
    return {"accepts no messages": lambda: setattr(Receiver, "status", 200)}


@scene("host-reboot-trouble", says="although this host has rebooted for it")
def boot_file(world: World) -> Acts:
    """The file that requests a reboot is still there after the reboot."""
    net = world.devnet()
    wanted = net.home / "reboot-required"
    world.ready(
        0, {"agent.reboot_required": wanted, "agent.reboot_command": world.tools / "reboot"}
    )
    wanted.touch()
    world.until(world.booting.exists, "it is booted")
    world.boot()
    return {"remove it": wanted.unlink}


@scene("host-reboot-trouble", says="requests a second reboot within a day")
def second_boot(world: World) -> None:
    """The file that requests a reboot is written again after that reboot. It is in /run, which each
    boot empties."""
    world.devnet()
    wanted = world.run_dir / "reboot-required"
    world.ready(
        0, {"agent.reboot_required": wanted, "agent.reboot_command": world.tools / "reboot"}
    )
    wanted.touch()
    world.until(world.booting.exists, "it is booted")
    world.boot()
    world.ready()
    wanted.touch()


@scene("funds-low")
def poor(world: World) -> Acts:
    """The account is almost empty."""
    net = world.devnet()
    ours, others = Account(net, 0), Account(net, 1)
    send_coins(ours, others, balance_of(net, ours.address) - 150)
    world.ready()
    return {"send it the coins": lambda: send_coins(others, ours, 100000)}


@scene("charters-differ")
def other_charter(world: World) -> Acts:
    """Two agents have different [charter] settings."""
    world.devnet()
    second = gossiping(world, 1, [])
    world.agents[1].write(charter__joins_max="19")
    world.ready(1)
    gossiping(world, 0, [second])
    world.ready(0)
    return {
        r"agree on the settings in \[charter\]": lambda: world.change(1, charter__joins_max="20")
    }


@scene("gossip-alone", limit_s=150)
def alone(world: World) -> Acts:
    """gossip.seeds lists an address where no agent listens."""
    world.devnet()
    second = gossiping(world, 1, [])
    world.ready(1)
    gossiping(world, 0, [second.rsplit(":", 1)[0] + ":9"])
    world.ready(0)
    return {
        "check keys and addresses in gossip.seeds": lambda: world.change(0, gossip__seeds=second)
    }


def gossiping(world: World, number: int, seeds: list[str], above: int = 50) -> str:
    """Creates an agent, not yet started, that gossips on its RPC port plus `above`. Returns its
    entry for gossip.seeds."""
    port = int(world.net.urls[number].rsplit(":", 1)[1]) + above
    listen = f"tcp://127.0.0.1:{port}"
    agent = world.agent(
        number,
        {
            "gossip.off": None,
            "gossip.listen": listen,
            "gossip.advertise": listen,
            "gossip.seeds": "\n    ".join(seeds) or None,
        },
    )
    return subprocess.run(
        [world.tools / "stagger", "gossip-key", "--config", agent.conf],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout.strip()


@scene("disk-filling")
def disk_fills_up(world: World) -> Acts:
    """The agent's disk is 95 % full."""
    world.devnet()
    world.agent()
    folder = world.small_disk()
    world.ready()
    filler, about = folder / "filler", os.statvfs(folder)
    filler.write_bytes(bytes(about.f_frsize * (about.f_bavail - about.f_blocks // 20)))
    return {"make room": filler.unlink}


@scene("record-damaged")
def damaged_record(world: World) -> None:
    """A file in agent.dir was cut short while no agent ran."""
    world.devnet()
    agent = world.ready()
    agent.stop()
    (agent.dir / "key.json").write_text('{"version": 1, "settl')
    agent.start()


@scene("turn-held")
def typo_after_the_request(world: World) -> Acts:
    """The node's settings are broken while a restart waits."""
    file = world.devnet().home_of(0) / "config/app.toml"
    agent = world.ready(0, world.in_its_hands())
    for word in ("hold", "reboot"):
        agent.command(word)
    file.write_text('pruning = "default\n')
    agent.command("unhold")
    return {"correct that": lambda: file.write_text('pruning = "default"\n')}
