"""Upgrades at an agreed height on real nodes of Cosmos SDK 0.47, 0.50.9 and 0.50.10, which each do
something else at `halt-height`.

    pytest tests/real/test_agreed.py [-k 0.47]

The first test shows what each does. In the second, four validators cross a height with no command
after `stagger upgrade prepare`, while their agents are killed before arming, at the halt and during
the switch. The configuration is that of `stagger setup --yes`. The open draw gives no turn in a set
of four, so each node is armed without one. Both versions are scripts around the same simd, which
mark their starts in the node's log.
"""

import base64
import os
import re
import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.fleet.place import Place, own_world
from tests.real.network import HOST, set_values
from tests.real.open import OpenFleet, OpenHost, OpenNet
from tests.support.net import STAGGER, poll
from tests.support.record import read_record_part

CONFIG = "/cosmos.base.node.v1beta1.Service/Config"
GRPC_PORT = 75  # of a network's hundred
AHEAD = 130  # blocks from `prepare` to the height
PATIENCE_S = 400
WITHOUT_GRPC = 3  # this node cannot report its halt height


@dataclass(frozen=True)
class Sdk:
    peer: str
    last_block: int  # that the old binary executes, counted from the halt height
    exits: bool


SDKS = {
    "0.47": Sdk("simd-0.47", 0, True),
    "0.50.9": Sdk("simd-0.50", 0, False),
    "0.50.10": Sdk("simd-0.50-late", -1, False),
}


class AgreedNet(OpenNet):
    @property
    def services(self) -> tuple[str, ...]:
        return ("api", "grpc-web")

    def run_program(self, *words: str, home: int = 0) -> str:
        if self.peer_name == "simd-0.47":  # it has the commands for a genesis at the top
            return super(OpenNet, self).run_program(*words, home=home)
        return super().run_program(*words, home=home)

    def stake_of(self, _: int) -> str:
        return "1000000000stake"

    def configure_node(self, number: int) -> None:
        super().configure_node(number)
        set_values(
            self.home_of(number) / "config/app.toml",
            {
                ("grpc", "address"): f'"{HOST}:{self.base_port + GRPC_PORT + number}"',
                ("grpc", "enable"): str(number != WITHOUT_GRPC).lower(),
            },
        )


def choose_net(sdk: Sdk) -> type[AgreedNet]:
    return type("Net", (AgreedNet,), {"peer_name": sdk.peer})


def read_plain(log: Path) -> str:
    return re.sub(r"\x1b\[[0-9;]*m", "", log.read_text(errors="replace"))


def list_executed(text: str) -> list[int]:
    return [int(height) for height in re.findall(r"committed state .*\bheight=(\d+)", text)]


def count_commits(text: str, sdk: Sdk) -> int:
    """Returns how many blocks the application has committed. SDK 0.47 can be gone before CometBFT
    has logged the last one."""
    return text.count("commit synced") if sdk.exits else len(list_executed(text))


@pytest.mark.parametrize("name", SDKS)
def test_what_a_node_does_at_its_halt_height(name: str) -> None:
    sdk, height = SDKS[name], 12
    with (
        Place(1, cables=False),
        choose_net(sdk)("cosmos", 1, "--external-nodes", "--block-time", "500ms") as net,
    ):
        log, settings = net.home_of(0) / "log", net.home_of(0) / "config/app.toml"
        set_values(settings, {("", "halt-height"): str(height)})
        net.start_node(0)
        poll(lambda: net.height() >= 2, "the node has a state to ask")
        config = base64.b64decode(net.call(0, "abci_query", path=CONFIG)["response"]["value"] or "")
        assert config.endswith(bytes([4 << 3, height])) != sdk.exits
        poll(lambda: "per configuration" in read_plain(log), "the node halts", PATIENCE_S)
        if sdk.exits:
            print(f"{name} exits with status {net.children[0].wait(PATIENCE_S)}")
        else:
            assert net.height() == height + sdk.last_block + 1
            assert (
                int(net.call(0, "abci_info")["response"]["last_block_height"])
                == height + sdk.last_block
            )
            net.stop_node(0)
        assert count_commits(read_plain(log), sdk) == height + sdk.last_block
        net.start_node(0, wait=False)
        print(
            f"{name} exits with status {net.children[0].wait(PATIENCE_S)} when it is started again"
        )
        assert count_commits(read_plain(log), sdk) == height + sdk.last_block + sdk.exits


class AgreedHost(OpenHost):
    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        (folder / "simd").write_text(
            f'#!/bin/sh\n[ "$1" != start ] || echo "version {version} starts"\n'
            f'exec "{self.fleet.net.program}" "$@"\n'
        )
        (folder / "simd").chmod(0o700)

    def configure(self, _: dict[str, str]) -> None:
        """Runs `stagger setup --yes` next to a node that was started by hand. A hook holds the
        switch up for the kill."""
        binary = self.tree / "cosmovisor/genesis/bin/simd"
        binary.rename(self.dir / "script")
        shutil.copy(self.fleet.net.program, binary)
        (self.tree / "cosmovisor/current").symlink_to("genesis")
        with subprocess.Popen(
            [self.tree / "cosmovisor/current/bin/simd", "start", "--home", self.tree],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        ) as node:
            poll(self.version, "the node answers", PATIENCE_S, 0.2)
            self.conf.unlink()
            status, said = self.type(
                "setup",
                "--yes",
                "--dir",
                str(self.agent_dir),
                "--node-home",
                str(self.tree),
                "--user",
                "root",
            )
            node.send_signal(signal.SIGTERM)
        assert status == 0, said
        (self.dir / "script").rename(binary)
        hook = self.dir / "hook"
        hook.write_text(
            f'#!/bin/sh\ncd "{self.dir}" || exit\n'
            '[ "$STAGGER_TURN_TARGET" != v2 ] || ! mkdir switching || '
            "while [ ! -e killed ]; do sleep 0.1; done\n"
        )
        hook.chmod(0o700)
        with self.conf.open("a") as conf:
            conf.write(f"[hooks]\n{('pre_reinit', 'post_reinit')[self.number % 2]} = {hook}\n")

    def type(self, *words: str) -> tuple[int, str]:
        done = subprocess.run(
            [STAGGER, *words, "--config", str(self.conf)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        return done.returncode, done.stdout

    def prepare(self, height: int) -> None:
        """Schedules the upgrade, and kills the agent as soon as it has taken the plan."""
        self.make_binary(self.dir / "download", "v2")
        with subprocess.Popen(
            [
                STAGGER,
                "upgrade",
                "prepare",
                "--name",
                "v2",
                "--height",
                str(height),
                "--file",
                self.dir / "download/simd",
                "--config",
                self.conf,
            ],
            stdout=subprocess.DEVNULL,
        ) as command:
            poll(
                lambda: read_record_part(self.agent_dir, "agreed") or command.poll() is not None,
                "the plan is recorded",
                PATIENCE_S,
            )
            self.restart()
        assert command.returncode in (0, 3) and read_record_part(self.agent_dir, "agreed")

    def kill_during_switch(self) -> None:
        poll((self.dir / "switching").exists, f"agent {self.number} switches", PATIENCE_S, 0.1)
        self.restart()
        (self.dir / "killed").touch()


def cross_height(host: AgreedHost, height: int, sdk: Sdk) -> None:
    """Kills the agent at the halt and during the switch. Agents 2 and 3 are down while their nodes
    halt."""
    armed = poll(
        lambda: (plan := host.upgrade()) and plan["armed"] and plan["agreed"],
        f"agent {host.number} has armed its node",
        PATIENCE_S,
        0.5,
    )
    assert (armed["armed_height"], armed["proof"]) == (
        height,
        "start" if sdk.exits or host.number == WITHOUT_GRPC else "query",
    )
    log = host.agent_dir / "node.log"
    poll(
        lambda: list_executed(read_plain(log))[-1] >= height - 4,
        f"node {host.number} is near the height",
        PATIENCE_S,
        0.3,
    )
    if host.number >= 2:
        host.end()
    poll(
        lambda: "per configuration" in read_plain(log) or (host.dir / "switching").exists(),
        f"node {host.number} halts",
        PATIENCE_S,
        0.1,
    )
    if host.number >= 2:
        host.start()
    else:
        host.restart()
    host.kill_during_switch()


def check_host(host: AgreedHost, height: int, sdk: Sdk) -> None:
    poll(
        lambda: host.upgrade() is None,
        f"agent {host.number} has finished the upgrade",
        PATIENCE_S,
        0.5,
    )
    old, new = read_plain(host.agent_dir / "node.log").split("version v2 starts", 1)
    assert "version v1 starts" not in new
    assert max(list_executed(old)) <= height + sdk.last_block
    assert (
        int(re.findall(r"ABCI Replay Blocks .*appHeight=(\d+)", new)[0]) == height + sdk.last_block
    )
    assert re.search(r"(?m)^halt-height = 0$", (host.tree / "config/app.toml").read_text())
    assert any((backup / "application.db").is_dir() for backup in host.tree.glob("data-backup-*Z"))
    assert re.search(rf"v2 +PASS +block {height}", host.type("upgrade", "history")[1])


def read_app_hashes(host: AgreedHost) -> dict[int, str]:
    """Returns the app hash that the node itself has computed for each block."""
    lines = re.findall(r"committed state .*", read_plain(host.agent_dir / "node.log"))
    return {list_executed(line)[0]: re.findall(r"app_hash=(\w+)", line)[0] for line in lines}


@pytest.mark.parametrize("name", SDKS)
def test_four_validators_cross_an_agreed_height(name: str) -> None:
    sdk = SDKS[name]
    fleet_class = type(
        "Fleet", (OpenFleet,), {"net_class": choose_net(sdk), "host_class": AgreedHost}
    )
    with (
        Place(4, cables=False) as place,
        fleet_class(place, "1s", [], patience_s=PATIENCE_S) as fleet,
    ):
        fleet.wait_all_sign()
        fleet.each(
            lambda host: poll(
                lambda: host.talk({"command": "status"})["stage"] == "running",
                f"agent {host.number} runs",
                PATIENCE_S,
                0.5,
            )
        )
        height = fleet.net.height() + AHEAD
        fleet.each(lambda host: host.prepare(height))
        fleet.each(lambda host: cross_height(host, height, sdk))
        fleet.each(lambda host: check_host(host, height, sdk))
        poll(lambda: fleet.net.height() > height + 4, "the chain continues", PATIENCE_S, 0.5)
        last = fleet.wait_all_sign()
        assert last > height + 1
        hashes = [read_app_hashes(host) for host in fleet.hosts]
        for block in range(last - 2, last):
            assert len({own[block] for own in hashes}) == 1
        assert not any(
            "wrong Block.Header.AppHash" in read_plain(host.agent_dir / "node.log")
            for host in fleet.hosts
        )
        fleet.quiet()
        print(
            f"SDK {name}: height {height}, {sum(len(host.endings) for host in fleet.hosts)} "
            "kills of agents"
        )


pytestmark = pytest.mark.own_process


def setup_module() -> None:
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
