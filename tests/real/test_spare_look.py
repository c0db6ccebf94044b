"""The node's own look for a spare, with real simd on a booted Debian with real systemd and
cosmovisor. The agent is as `stagger setup` leaves it without chain.others: it replaces cosmovisor,
or with `--runtime systemd` keeps it. The test needs root and mmdebstrap.

    pytest -s tests/real/test_spare_look.py
"""

import contextlib
import json
import re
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
SETTING = "double_sign_check_height = 8"
OWN_PORT, OTHER_PORT = 26657, 27657
AFTER_BLOCKS = 12
REFUSED = 2
# The two others have 450000000 each.
STAKES = {"small": "100000000stake", "a third": "460000000stake"}
PREPARE_HOST = f"""sed -i 's/^unsafe = false/unsafe = true/' {CONFIG}
DAEMON_NAME=simd DAEMON_HOME={HOME} cosmovisor init /usr/local/bin/simd
chown -R node: /var/lib/node"""
START_SPARE = f"""mkdir /srv/spare; cp -r {HOME}/config {HOME}/data /srv/spare
rm /srv/spare/config/node_key.json
sed -i '/^laddr/s/:2665/:2965/' /srv/spare/config/config.toml
systemd-run --unit spare -E HOME=/root simd start --home /srv/spare"""
# The others dial its usual port, and it dials no one.
CUT_OFF = f"""rm -f {HOME}/config/addrbook.json
sed -i 's/^persistent_peers = .*/persistent_peers = ""/; s/^pex = true/pex = false/
        /^laddr/s/:26656/:26756/' {CONFIG}"""
# The agent's own user gets the node's settings, and neither its key nor its data.
SHARE_SETTINGS = f"""chmod 755 /var/lib/node {HOME} {HOME}/config; chmod 700 {HOME}/data
chmod 644 {HOME}/config/*.toml {HOME}/config/genesis.json; chown stagger {HOME}/config {CONFIG}
chgrp node {HOME}/config; chmod g+w {HOME}/config"""
HOSTS = {
    "process": ("--runtime process", ""),
    "cosmovisor": ("--runtime systemd", ""),
    "hidden state": ("--runtime systemd --user stagger", SHARE_SETTINGS),
}


class LookingHost(Host):
    def read(self, path):
        return (self.machine.root / path[1:]).read_text()

    def call(self, port, path):
        """Returns the result of a node's RPC, or None."""
        done = self.machine.ask("curl", "-gsm", "5", f"http://127.0.0.1:{port}/{path}")
        return json.loads(done.stdout or "{}").get("result")

    def read_height(self, port=OTHER_PORT):
        status = self.call(port, "status")
        return int(status["sync_info"]["latest_block_height"]) if status else 0

    def await_blocks(self, count):
        until = self.read_height() + count
        poll(lambda: self.read_height() >= until, "blocks pass", PATIENCE_S, 1)

    def read_status(self):
        return json.loads(self.machine.ask("sh", "-c", "stagger status --json 2>&-").stdout or "{}")

    def await_status(self, question, what):
        poll(lambda: question(self.read_status()), what, PATIENCE_S, 1)

    def find_node(self):
        """Returns the pid of the node in this home, or 0."""
        found = self.machine.ask("pgrep", "-f", f"^[^ ]*simd start --home {HOME}").stdout
        return int(found.split()[0]) if found else 0

    def set_up(self, kind):
        options, preparation = HOSTS[kind]
        self.shell(preparation)
        self.shell(f"stagger setup --yes --start --node-home {HOME} {options}")
        self.await_rest()

    def await_rest(self):
        self.await_signatures()
        self.await_status(lambda status: status.get("signing"), "the agent sees it sign")

    def await_next_start(self, script):
        before = self.find_node()
        self.shell(script)
        poll(
            lambda: self.find_node() not in (0, before) and self.read_height(OWN_PORT),
            "the node starts, and answers",
            PATIENCE_S,
            0.5,
        )

    def start_spare(self):
        self.shell(START_SPARE)
        state = "/srv/spare/data/priv_validator_state.json"
        first = self.read(state)
        poll(lambda: self.read(state) != first, "the spare signs", PATIENCE_S, 1)
        self.await_blocks(AFTER_BLOCKS)

    def connect_node(self):
        node_id = self.call(OTHER_PORT, "status")["node_info"]["id"]
        assert self.call(
            OWN_PORT, f'dial_peers?peers=["{node_id}@127.0.0.1:27656"]&persistent=true'
        )

    @contextlib.contextmanager
    def freeze_agent(self):
        self.shell("systemctl kill --kill-whom main -s STOP stagger")
        try:
            yield
        finally:
            self.shell("systemctl kill --kill-whom main -s CONT stagger")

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


@contextlib.contextmanager
def boot_host(image, stake="small", log_level="info"):
    """Its changes go to a disk. In memory, the inodes of the other validators' locks would have the
    numbers of this node's folders."""
    changes = tempfile.mkdtemp(prefix="stagger-host-")
    image.boot(changes)
    host = LookingHost(image)
    try:
        host.shell(MAKE_CHAIN.replace(STAKES["small"], STAKES[stake]) + PREPARE_HOST)
        host.shell(f"""sed -i 's/^log_level = .*/log_level = "{log_level}"/' {CONFIG}""")
        host.shell(
            "for home in /srv/other?; do systemd-run -E HOME=/root simd start --home $home; done"
        )
        host.shell("systemctl enable --now cosmovisor")
        host.await_signatures()
        yield host
        assert not host.is_tombstoned()
    finally:
        print(
            image.ask(
                "sh",
                "-c",
                "stagger status; journalctl -u stagger -o cat | grep -v module= | tail -n 60",
            ).stdout
        )
        image.halt()
        shutil.rmtree(changes)


@pytest.mark.parametrize(
    ("kind", "log_level"),
    [("process", "info"), ("cosmovisor", "info"), ("hidden state", "error")],
)
def test_no_restart_and_no_kill_lets_the_node_vote_next_to_a_spare(image, kind, log_level):
    with boot_host(image, log_level=log_level) as host:
        host.set_up(kind)
        host.pause()
        host.start_spare()
        host.shell(CUT_OFF)
        state, config = host.read(STATE), host.read(CONFIG)
        host.await_next_start("stagger unpause")
        host.await_next_start("stagger reboot --now")
        host.await_next_start(f"kill -9 {host.find_node()}")
        host.shell("systemctl stop stagger; systemctl start --no-block stagger")
        host.await_status(lambda status: status.get("runtime"), "the agent is back")
        assert SETTING in host.read(CONFIG)
        node = host.find_node()
        with host.freeze_agent():  # so that only the node can notice the spare
            host.connect_node()
            poll(lambda: host.find_node() != node, "the node exits", 80, 0.2)
        host.await_verdict("CRITICAL.*elsewhere", PATIENCE_S)
        poll(lambda: host.read(CONFIG) == config, "the setting is gone", PATIENCE_S, 1)
        host.await_blocks(4)
        assert (host.find_node(), host.read(STATE)) == (0, state)
        host.shell("systemctl stop spare")
        host.await_next_start("stagger unpause --force")
        host.connect_node()
        host.await_rest()

        host.pause()  # and now without a spare
        host.await_blocks(AFTER_BLOCKS)
        host.await_next_start("stagger unpause")
        assert SETTING in host.read(CONFIG)
        host.connect_node()
        host.await_rest()
        poll(lambda: host.read(CONFIG) == config, "the setting is gone", PATIENCE_S, 1)


@pytest.mark.parametrize("kind", HOSTS)
def test_a_chain_that_waits_gets_its_validator_back(image, kind):
    """It has a third of the power, and its log hides the height of its own signature."""
    with boot_host(image, "a third", "error") as host:
        host.set_up(kind)
        config = host.read(CONFIG)
        host.pause()
        record = host.machine.root / "var/lib/stagger/key.json"
        poll(
            lambda: (
                record.exists()
                and 0 < json.loads(record.read_text())["check_due_ms"] < time.time() * 1000
            ),
            "the clock counts ten blocks",
            PATIENCE_S,
            1,
        )
        began = time.monotonic()
        host.shell("stagger unpause")
        host.await_blocks(1)
        print(f"{kind}: the chain continues {time.monotonic() - began:.0f} s after `unpause`")
        host.await_rest()
        assert "has found no spare's signature" in host.shell("journalctl -u stagger")
        assert host.read(CONFIG) == config


@pytest.mark.parametrize("kind", HOSTS)
def test_a_validator_with_a_third_of_the_power_is_kept_from_its_spare(image, kind):
    """Its node does not wait to catch up before its check, so it listens first."""
    with boot_host(image, "a third") as host:
        host.set_up(kind)
        host.pause()
        host.start_spare()
        host.shell(CUT_OFF)
        state, config = host.read(STATE), host.read(CONFIG)
        host.shell(f"cp -p {CONFIG} /root/config.toml")
        host.await_next_start("stagger unpause")
        host.await_next_start(f"kill -9 {host.find_node()}")
        host.shell(f"cp -p /root/config.toml {CONFIG}")  # as a deployment does
        host.await_blocks(4 * AFTER_BLOCKS)
        host.await_next_start("stagger reboot --now")
        with host.freeze_agent():  # so that no kill can come before a vote
            head = host.read_height()
            host.connect_node()
            poll(lambda: (host.read_height(OWN_PORT) or 0) > head + 2, "it catches up", 80, 0.5)
            assert host.read(STATE) == state
        host.await_verdict("CRITICAL.*elsewhere", PATIENCE_S)
        poll(lambda: host.read(CONFIG) == config, "the setting is gone", PATIENCE_S, 1)
        host.await_blocks(4)
        assert (host.find_node(), host.read(STATE)) == (0, state)
        assert not host.is_tombstoned()


def test_the_advice_leads_out_of_a_refused_pause(image):
    """The `setup` of 0.8.0 has given the agent a user of its own."""
    with boot_host(image) as host:
        host.shell("chmod 755 /var/lib/node")
        host.shell(
            f"stagger setup --yes --start --node-home {HOME} --runtime systemd --user stagger"
        )
        host.await_rest()
        pause = "stagger", "pause", "--force", "--reason", "work"
        refused = host.machine.ask(*pause)
        assert refused.returncode == REFUSED, refused
        assert host.machine.ask(*pause, "--until-boot", "--dry-run").returncode == 0
        command = re.findall(r"`([^`]+)`", refused.stdout)[-1]
        assert f"`{command}`" in host.machine.ask("stagger", "check").stdout
        host.shell(command)
        host.await_rest()
        host.pause()
