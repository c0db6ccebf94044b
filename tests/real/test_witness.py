"""A script's maintenance on a booted Debian with real systemd, cosmovisor and simd. The agent is as
`stagger setup --others URL` leaves it: it replaces cosmovisor, or with `--runtime systemd` keeps it.

Three other validators make blocks without this one, and two of them need it. The witness is a
follower that has those three as its peers. The test needs root and mmdebstrap.

    pytest -s tests/real/test_witness.py
"""

import json
import shutil
import tempfile
import time

import pytest

from tests import SOURCE
from tests.package.machine import Machine
from tests.real.peers import peer
from tests.real.test_old_unit import HOME, MAKE_CHAIN, PATIENCE_S, Host, copy_libraries
from tests.real.validator_host import UNIT
from tests.support.net import STAGGER, poll

CONFIG, STATE = f"{HOME}/config/config.toml", f"{HOME}/data/priv_validator_state.json"
OTHER_PORT, WITNESS_PORT = 27657, 30657
TEN_BLOCKS = 12  # and two more
HALTED_S = 60
REFUSED, FAILED = 2, 4
DRIVERS = {"process": "process", "cosmovisor": "systemd"}
PREPARE_HOST = f"""simd init witness --chain-id old-1 --home /srv/witness
cp {HOME}/config/genesis.json {HOME}/config/*.toml /srv/witness/config
sed -i '/^laddr/s/:2665/:3065/; s/^pex = true/pex = false/' /srv/witness/config/config.toml
DAEMON_NAME=simd DAEMON_HOME={HOME} cosmovisor init /usr/local/bin/simd
chown -R node: /var/lib/node"""
COPY_TO_SPARE = f"""mkdir /srv/spare; cp -r {HOME}/config {HOME}/data /srv/spare
rm /srv/spare/config/node_key.json
sed -i '/^laddr/s/:2665/:3165/' /srv/spare/config/config.toml"""


class WitnessedHost(Host):
    def read(self, path):
        return (self.machine.root / path[1:]).read_text()

    def stat_settings(self):
        """Returns what changes with any write to config.toml, even one that is undone."""
        about = (self.machine.root / CONFIG[1:]).stat()
        return self.read(CONFIG), about.st_ino, about.st_mtime_ns

    def read_height(self, port=OTHER_PORT):
        done = self.machine.ask("curl", "-sm", "5", f"http://127.0.0.1:{port}/status")
        status = json.loads(done.stdout or "{}").get("result")
        return int(status["sync_info"]["latest_block_height"]) if status else 0

    def await_blocks(self, count):
        until = poll(self.read_height, "the chain answers", PATIENCE_S, 1) + count
        poll(lambda: self.read_height() >= until, "blocks pass", PATIENCE_S, 1)

    def start(self, name, options=""):
        """Runs the node of /srv/NAME in a unit of that name."""
        self.shell(
            f"systemd-run --collect --unit {name} -E HOME=/root simd start --home /srv/{name} "
            + options
        )

    def start_witness(self, options=""):
        self.machine.ask("systemctl", "stop", "witness")
        self.start("witness", options)
        head = poll(self.read_height, "the chain answers", PATIENCE_S, 1)
        poll(lambda: self.read_height(WITNESS_PORT) >= head, "it catches up", PATIENCE_S, 1)

    def start_spare(self):
        self.shell(COPY_TO_SPARE)
        self.start("spare")
        first = self.read(STATE)
        state = "/srv/spare/data/priv_validator_state.json"
        poll(lambda: self.read(state) != first, "the spare signs", PATIENCE_S, 1)
        self.await_blocks(4)

    def await_rest(self):
        def is_signing():
            said = self.machine.ask("sh", "-c", "stagger status --json 2>&-").stdout
            return json.loads(said or "{}").get("signing")

        self.await_signatures()
        poll(is_signing, "the agent sees it sign", PATIENCE_S, 1)

    def count_starts(self):
        """The node's database notes each time that it is opened."""
        return self.read(f"{HOME}/data/blockstore.db/LOG").count("db@open done")

    def pause(self):
        """So small a chain gives no turn. The pause is refused until the others count as live."""
        words = ("stagger", "pause", "--force", "--reason", "work", "--expected", "30m", "--wait")
        poll(lambda: self.machine.ask(*words).returncode == 0, "the pause", PATIENCE_S, 3)

    def unpause(self):
        """Returns the exit status of a script's `unpause --wait`."""
        began = time.monotonic()
        done = self.machine.ask("stagger", "unpause", "--wait")
        print(f"{done.stdout}status {done.returncode} after {time.monotonic() - began:.0f} s")
        return done.returncode

    def expect_return(self):
        starts = self.count_starts()
        assert self.unpause() == 0
        self.await_rest()
        assert self.count_starts() == starts + 1

    def is_tombstoned(self):
        said = self.shell(
            f"HOME=/root simd query slashing signing-infos --home /srv/other7 -o json "
            f"--node tcp://127.0.0.1:{OTHER_PORT}"
        )
        return any(info.get("tombstoned") for info in json.loads(said)["info"])


@pytest.fixture(scope="module", name="image")
def make_image():
    programs = {"simd": peer("simd-0.50"), "cosmovisor": peer("cosmovisor"), "stagger": STAGGER}
    with Machine("systemd-sysv", "dbus", "polkitd", "curl", "procps") as machine:
        for name, program in programs.items():
            folder = "usr/bin" if name == "stagger" else "usr/local/bin"
            shutil.copy(program, machine.root / folder / name)
        shutil.copy(SOURCE / "node/stagger.service", machine.root / "lib/systemd/system")
        (machine.root / "etc/systemd/system/cosmovisor.service").write_text(UNIT)
        copy_libraries(STAGGER, machine.root)
        yield machine


@pytest.fixture(scope="module", name="booted", params=DRIVERS)
def boot_host(image, request):
    """Its changes go to a disk. In memory, the inodes of the other validators' locks would have the
    numbers of this node's folders."""
    with tempfile.TemporaryDirectory(prefix="stagger-host-") as changes:
        image.boot(changes)
        try:
            host = WitnessedHost(image)
            host.shell(MAKE_CHAIN.replace("in 7 8", "in 7 8 9") + PREPARE_HOST)
            for number in (7, 8, 9):
                host.start(f"other{number}")
            host.shell("systemctl enable --now cosmovisor")
            host.await_signatures()
            host.start_witness()
            host.shell(
                f"stagger setup --yes --start --node-home {HOME} "
                f"--runtime {DRIVERS[request.param]} --others http://127.0.0.1:{WITNESS_PORT}"
            )
            yield host
        finally:
            image.halt()


@pytest.fixture(name="host")
def check_host(booted):
    booted.await_rest()
    settings = booted.stat_settings()
    yield booted
    script = "stagger status; journalctl -u stagger -o cat | grep -v module= | tail -n 40"
    print(booted.machine.ask("sh", "-c", script).stdout)
    assert booted.stat_settings() == settings
    assert not booted.is_tombstoned()


def test_a_script_needs_no_further_word(host):
    for blocks in (0, TEN_BLOCKS):
        host.pause()
        host.await_blocks(blocks)
        host.expect_return()


def test_nor_does_it_if_the_chain_has_halted_meanwhile(host):
    host.pause()
    host.await_blocks(TEN_BLOCKS)
    host.shell("systemctl stop other9")
    try:
        time.sleep(HALTED_S)
        halted = host.read_height()
        assert host.read_height(WITNESS_PORT) == halted
        host.expect_return()
        assert host.read_height() > halted
    finally:
        host.start("other9")
        host.await_blocks(TEN_BLOCKS)


def test_no_witness_lets_the_node_start_next_to_a_spare(host):
    """The witness gets stuck on blocks without the key, then fails, and at last works."""
    host.pause()
    starts, state = host.count_starts(), host.read(STATE)
    stuck_at = host.read_height() + TEN_BLOCKS + 4
    host.start_witness(f"--halt-height {stuck_at}")
    poll(lambda: host.read_height() > stuck_at + 2, "the witness is stuck", PATIENCE_S, 1)
    host.start_spare()
    assert stuck_at - 1 <= host.read_height(WITNESS_PORT) <= stuck_at + 1
    assert host.unpause() == FAILED
    host.shell("systemctl kill -s KILL witness")
    assert host.unpause() == FAILED
    host.start_witness()
    assert host.unpause() in (REFUSED, FAILED)
    host.await_blocks(4)
    assert (host.count_starts(), host.read(STATE)) == (starts, state)
    host.shell("systemctl stop spare")
    host.await_blocks(3)
    host.expect_return()
    host.await_blocks(4)  # in which evidence of a double vote would be committed
