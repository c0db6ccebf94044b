"""The node's old unit after a hand-over, with real simd on a booted Debian with real systemd.

The host has three validators. The one in simd.service has a tenth of the power, so the chain
continues without it. Two others share the rest: a single one would commit each block before it has
sent it, and the small validator would mostly vote for nil. The test needs root and mmdebstrap.

    pytest -s tests/real/test_old_unit.py
"""

import json
import re
import shutil
import subprocess
import time

import pytest

from tests import SOURCE
from tests.package.machine import Machine
from tests.real.peers import peer
from tests.support.net import STAGGER, poll

PATIENCE_S = 300
HOME = "/var/lib/node/.simapp"
SETUP = f"stagger setup --yes --runtime process --others none --node-home {HOME}"
UNIT = f"""[Service]
User=node
ExecStart=/usr/local/bin/simd start --home {HOME}
Restart=always
RestartSec=5
[Install]
WantedBy=multi-user.target
"""
MAKE_CHAIN = f"""useradd -m -d /var/lib/node node; useradd -r stagger; mkdir /etc/stagger; ldconfig
export HOME=/tmp
join() {{
    simd init "$1" --chain-id old-1 --home "$2"
    [ ! -e /tmp/genesis.json ] || cp /tmp/genesis.json "$2/config"
    simd keys add "$1" --keyring-backend test --home "$2"
    simd genesis add-genesis-account "$1" "$3" --keyring-backend test --home "$2"
    simd genesis gentx "$1" "$3" --chain-id old-1 --keyring-backend test --home "$2" \\
        --ip 127.0.0.1 --p2p-port "$4" --output-document "/tmp/gentx/$1.json"
    cp "$2/config/genesis.json" /tmp
    sed -i 's/^timeout_commit.*/timeout_commit = "2s"/; s/^pprof_laddr.*/pprof_laddr = ""/
            s/^allow_duplicate_ip.*/allow_duplicate_ip = true/
            s/^addr_book_strict.*/addr_book_strict = false/' "$2/config/config.toml"
    sed -i 's/^enable = true/enable = false/' "$2/config/app.toml"
}}
mkdir /tmp/gentx
for n in 7 8; do join other$n /srv/other$n 450000000stake 2${{n}}656; done
join own {HOME} 100000000stake 26656
for n in 7 8; do sed -i "s/:2665/:2${{n}}65/" /srv/other$n/config/config.toml; done
sed -i 's/"signed_blocks_window": *"100"/"signed_blocks_window": "9000"/' /tmp/genesis.json
for home in /srv/other? {HOME}; do
    cp /tmp/genesis.json $home/config
    simd genesis collect-gentxs --gentx-dir /tmp/gentx --home $home
done
for home in /srv/other?; do cp {HOME}/config/genesis.json $home/config; done
chown -R node: /var/lib/node
"""


def copy_libraries(program, root):
    """Gives the machine the shared libraries of a program that it does not have."""
    listed = subprocess.run(["ldd", program], capture_output=True, text=True, check=False).stdout
    for library in re.findall(r"=> /(\S+)", listed):
        if not (root / library).exists():
            shutil.copy(f"/{library}", root / "usr/local/lib")


class Host:
    def __init__(self, machine):
        self.machine = machine

    def shell(self, script):
        return self.machine.run("sh", "-ec", script)

    def install(self, program):
        (self.machine.root / "usr/bin/stagger").unlink(missing_ok=True)
        shutil.copy(program, self.machine.root / "usr/bin/stagger")

    def follow(self, said, heading):
        """Types the indented commands that follow a heading in this output."""
        block = re.search(rf"^{heading}.*\n\n?((?: {{4}}.*\n?)+)", said, re.MULTILINE)
        for line in block[1].splitlines():
            self.shell(line)

    def await_signatures(self):
        def read_height():
            return int(json.loads(state.read_text())["height"])

        state = self.machine.root / HOME[1:] / "data/priv_validator_state.json"
        before = read_height()
        poll(lambda: read_height() > before + 3, "the validator signs", PATIENCE_S, 1)

    def show_unit(self, name):
        return self.shell(f"systemctl show --value -p {name} simd").strip()

    def is_rpc_open(self):
        return self.machine.ask("bash", "-c", ": </dev/tcp/127.0.0.1/26657").returncode == 0

    def await_verdict(self, pattern, limit_s):
        """Waits until the line of `status --check` matches, and prints how long that took."""

        def match():
            said = self.machine.ask("stagger", "status", "--check").stdout
            return re.search(f".*{pattern}.*", said)

        began = time.monotonic()
        line = poll(match, pattern, limit_s, 0.5)[0]
        print(f"after {time.monotonic() - began:.1f} s: {line}")
        return line

    def pause(self):
        return self.shell("stagger pause --force --reason work --expected 20m --wait")


@pytest.fixture(scope="module", name="image")
def make_image():
    simd = peer("simd-0.50")
    with Machine("systemd-sysv", "dbus") as machine:
        shutil.copy(simd, machine.root / "usr/local/bin/simd")
        shutil.copy(SOURCE / "node/stagger.service", machine.root / "lib/systemd/system")
        (machine.root / "etc/systemd/system/simd.service").write_text(UNIT)
        copy_libraries(STAGGER, machine.root)
        machine.run("sh", "-ec", MAKE_CHAIN)
        yield machine


@pytest.fixture(name="host")
def boot_host(image):
    image.boot()
    host = Host(image)
    host.shell(
        "for home in /srv/other?; do systemd-run -E HOME=/root simd start --home $home; done"
    )
    host.shell("systemctl enable --now simd")
    host.await_signatures()
    yield host
    print(image.ask("sh", "-c", "stagger status; stagger explain").stdout)
    image.halt()


def test_the_old_unit_starts_no_node_until_the_way_back(host):
    host.install(STAGGER)
    said = host.shell(SETUP)
    host.follow(said, "Next:")
    host.await_signatures()
    host.await_verdict("OK", PATIENCE_S)
    assert "can still start the node" not in host.shell(SETUP)
    host.pause()
    assert host.machine.ask("systemctl", "restart", "simd").returncode != 0
    host.shell("systemd-run --wait -p Requires=simd.service -p After=simd.service true")
    assert (host.show_unit("ActiveState"), host.is_rpc_open()) == ("inactive", False)
    host.shell("stagger unpause --wait")
    host.shell(re.search(r"To return to the old unit later: (.*)", said)[1])
    host.await_signatures()
    assert (host.show_unit("SubState"), host.show_unit("NRestarts")) == ("running", "0")


def test_an_old_unit_that_is_only_disabled_is_named(host):
    """The `setup` of 0.4.0 has left hosts so."""
    host.install(STAGGER)
    host.shell(SETUP)
    host.shell("systemctl disable --now simd; systemctl enable --now stagger")
    host.await_signatures()
    host.await_verdict("OK", PATIENCE_S)
    host.shell("systemctl restart simd")
    host.await_verdict("WARNING.*old unit simd.service", 60)
    assert "old unit simd.service" in host.machine.ask("stagger", "check").stdout
    paused = host.machine.ask("stagger", "pause", "--force", "--reason", "work").stdout
    assert "old unit simd.service" in paused
    poll(
        lambda: "the node is stopped" in host.shell("stagger explain"), "the stop", PATIENCE_S, 0.5
    )
    poll(host.is_rpc_open, "the old unit's node answers", PATIENCE_S, 0.5)
    host.await_verdict("CRITICAL.*its node runs", 20)
    concern = json.loads(host.shell("stagger status --json"))["concerns"][0]
    assert f"(pid {host.show_unit('MainPID')}, unit simd.service)" in concern["text"]
    host.shell(concern["remedy"])
    host.await_verdict("OK.*stopped", 60)
    note = re.search(r"can still start the node.*", host.shell(SETUP))[0]
    for line in re.findall(r"`(.*?)`", note):
        host.shell(line)
    assert host.machine.ask("systemctl", "restart", "simd").returncode != 0
    host.shell("stagger unpause --wait")
    host.await_signatures()
