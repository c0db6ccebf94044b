"""Tests the whole life cycle of stagger, from `setup` to its removal, on every host layout of
host_layouts.py.

    python3 -m tests.real.host_lifecycle [--write] [HOST...]      a word of its name; compares with hosts.tsv, or writes its rows there

Systemd, polkit, dockerd, Compose and cosmovisor are the real ones, the nodes a devnet's. The host
has one of its four validators; the others are led by agents of their own (other_validators.py),
since an upgrade takes more than two thirds. Needs root, mmdebstrap and Debian's packages.
"""

from __future__ import annotations

import argparse
import ctypes
import json
import os
import re
import subprocess
import sys
import tempfile
import time
import traceback
from contextlib import ExitStack
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.package.machine import Machine
from tests.package.scratch import packages
from tests.real.host_layouts import HOUSES, NET, PORT, House
from tests.real.peers import Peer
from tests.support.net import GONE, ask, need_stagger

TABLE = HERE / "hosts.tsv"
GOSSIP = 27000
CLONE_NEWNET = 0x40000000
AS_USER = [
    "setpriv",
    "--reuid=1000",
    "--regid=1000",
    "--clear-groups",
    "--inh-caps=+dac_read_search",
    "--ambient-caps=+dac_read_search",
]
# The work of a turn: it waits until /srv/gate exists.
WORK = """#!/bin/sh
while [ ! -e /srv/gate ]; do sleep 0.1; done
"""
# Installs the package's dependencies in advance, as the tests run in an isolated network.
PREPARE = """apt-get update
apt-get satisfy -y --no-install-recommends "$(dpkg-deb -f /srv/stagger.deb Depends)"
dpkg-deb --fsys-tarfile /srv/stagger.deb | tar -xO ./usr/bin/stagger > /usr/local/bin/devnet
chmod 755 /usr/local/bin/devnet /usr/local/bin/work
"""


class Neighbours:
    """The other validators, run by other_validators.py as an unprivileged user."""

    def __init__(self, house: type[House]) -> None:
        words = [
            *AS_USER,
            sys.executable,
            "-B",
            str(HERE / "other_validators.py"),
            house.chain,
            str(PORT),
            *house.versions,
        ]
        self.process = subprocess.Popen(
            words,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env={**os.environ, "HOME": "/tmp"},
        )
        said = self.answer()
        assert said[:1] == ["ready"], f"the other validators: {said}"
        self.folder, self.seeds = said[1:]

    def answer(self) -> list[str]:
        assert self.process.stdout
        return self.process.stdout.readline().split()

    def upgrade(self, version: str) -> None:
        assert self.process.stdin
        self.process.stdin.write(f"upgrade {version}\n")
        self.process.stdin.flush()
        said = self.answer()
        assert said == ["agreed"], f"no upgrade was agreed on: {' '.join(said)}"

    def end(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait()


class Life:
    """The steps of stagger's life cycle on one host."""

    def __init__(self, house: House, neighbours: Neighbours, changes: str, outside: str) -> None:
        self.house, self.neighbours, self.changes, self.outside = (
            house,
            neighbours,
            changes,
            outside,
        )
        self.machine, self.shell = house.machine, house.shell

    def move_in(self) -> None:
        """Creates the node's user and home, and installs the node without starting it."""
        home = self.house.home
        self.shell(
            f"useradd -m -u 1000 -d $(dirname {home}) {self.house.user}; cp -a {NET}/node/0 {home}"
        )
        self.house.make()

    # --- queries and waits ---

    def version(self, number: int = 0) -> str:
        """Returns the version that a node's RPC reports, or "" while it is down."""
        try:
            return str(ask(f"http://127.0.0.1:{PORT + number}", "abci_info")["response"]["version"])
        except GONE:
            return ""

    def all_sign(self) -> None:
        """Waits for a block that all four validators have signed, so none is paused or down."""

        def is_signed_by_all() -> bool:
            try:
                block = ask(f"http://127.0.0.1:{PORT + 1}", "block")["block"]
            except GONE:  # the neighbour's own agent starts and restarts that node
                return False
            flags = (
                [signature["block_id_flag"] for signature in block["last_commit"]["signatures"]]
                if block
                else []
            )
            return flags == [2] * 4

        self.house.wait(is_signed_by_all, "all of them sign")

    def status(self) -> dict[str, object]:
        """Returns the agent's status, or {} if it does not answer."""
        done = self.machine.ask("stagger", "status", "--json")
        return dict(json.loads(done.stdout)) if done.returncode == 0 else {}

    def idle(self) -> None:
        """Waits until the agent has no turn in progress and its validator is in the set."""
        self.house.wait(
            lambda: (now := self.status()).get("state") in ("IDLE", "DONE") and now["in_set"],
            "the agent waits for its turn",
        )

    # --- the operator's commands ---

    def set_up(self, *more: str) -> str:
        """Runs `stagger setup --yes` with this layout's options, and returns its output."""
        words = [
            "--import",
            f"{self.house.home}/account.key",
            "--others",
            f"http://127.0.0.1:{PORT + 1},http://127.0.0.1:{PORT + 2}",
            "--chain",
            self.house.chain,
            "--block-time",
            "500ms",
            "--retry",
            "1s",
            "--window-margin",
            "10s",
            "--upgrade-mode",
            "auto",
            "--listen",
            f"tcp://127.0.0.1:{GOSSIP}",
            "--advertise",
            f"tcp://127.0.0.1:{GOSSIP}",
            "--seeds",
            self.neighbours.seeds,
            "--pre-reinit",
            "/usr/local/bin/work",
        ]
        said = str(self.machine.run("stagger", "setup", "--yes", *words, *self.house.setup, *more))
        print(said, flush=True)
        return said

    # --- the steps of the life cycle; each returns its cell of hosts.tsv ---

    def setup_before_the_node(self) -> str:
        self.shell(self.house.install)
        self.set_up(*(["--root", self.house.root] if self.house.root else []))
        return "yes"

    def setup_beside_the_node(self) -> str:
        self.house.start()
        self.all_sign()
        said = self.set_up(*self.house.found)
        self.house.follow(said, "Next:")
        self.idle()
        self.house.look()
        self.idle()
        return "yes"

    def a_turn(self) -> str:
        """Takes a turn that changes nothing, then one to a new version, which the node's previous
        supervisor must accept."""
        self.shell("stagger reboot --wait")
        version = f"{self.house.versions[0]}-1"
        self.house.bring(version)
        self.shell(f"stagger reboot --to {self.house.target(version)} --wait")
        self.all_sign()
        self.house.settle(version)
        assert self.version() == version
        self.all_sign()
        return "yes"

    def a_version_that_fails(self) -> str:
        """Installs a version that does not start, and checks that the previous one returns. This
        comes before any other version is installed, since one that is still on trial does not count
        as the previous one."""
        self.shell("touch /srv/gate")
        broken = f"{self.house.versions[1]}-no-start"
        before = self.house.wait(self.version, "the agent has started the node")
        self.house.bring(broken)
        done = self.machine.ask("stagger", "reboot", "--to", self.house.target(broken), "--wait")
        assert done.returncode, f"it is said to run: {done.stdout}"
        self.all_sign()
        assert self.version() == before, f"{self.version()}, not {before}: {done.stdout}"
        return "yes"

    def upgrade(self, number: int) -> str:
        """Takes the network through an upgrade to the layout's version with this index."""
        version = self.house.versions[number]
        # before the proposal, since building an image can take longer than the vote
        self.house.bring(version)
        self.neighbours.upgrade(version)
        self.house.ready(version)
        if self.house.chain == "kira":
            self.shell(f"stagger tx vote --proposal {number} --option yes --wait")
        self.house.wait(lambda: self.version(1) == version, f"the others run {version}")
        self.house.at_the_upgrade(version)
        self.house.wait(lambda: self.version() == version, f"the node runs {version}")
        self.all_sign()
        self.house.wait(
            lambda: (now := self.status()) and not now["upgrade"],
            "the agent has nothing more to say of it",
        )
        self.idle()
        return self.house.upgrades

    def an_upgrade(self) -> str:
        return self.upgrade(1)

    def the_next_upgrade(self) -> str:
        return self.upgrade(2)

    def an_update_in_a_turn(self) -> str:
        """Reinstalls the stagger package and restarts the agent during a turn, which must still
        finish."""
        since = int(time.time()) + 1
        self.shell("rm -f /srv/gate; stagger reboot")
        self.house.wait(
            lambda: dict(self.status().get("runtime") or {}).get("step") == "reinitialise",
            "the node is being worked on",
        )
        self.shell(f"{self.house.install}; systemctl restart --no-block stagger; touch /srv/gate")
        self.house.wait(lambda: self.status().get("state") == "DONE", "the turn is over")
        self.all_sign()
        log = self.shell(f"journalctl -u stagger --since @{since} --no-pager")
        assert "exited during its trial" not in log, f"its own stop counts as an exit: {log}"
        return "yes"

    def a_new_release(self) -> str:
        """Pauses the validator, upgrades Debian if the layout allows it, and boots three times. The
        validator must stay paused until `unpause`."""
        self.shell("stagger pause --reason 'a new release' --expected 2h --wait")
        after = (
            {"bullseye": "bookworm", "bookworm": "trixie"}[self.house.release]
            if self.house.grows
            else ""
        )
        if after:
            self.shell(
                f"sed -i s/{self.house.release}/{after}/ $(find /etc/apt/sources.list* -type f); "
                "apt-get update; apt-get -y -o Dpkg::Options::=--force-confold full-upgrade",
                self.outside,
            )
        for _ in range(3):
            self.machine.halt()
            self.machine.boot(self.changes, self.neighbours.folder)
            self.house.after_boot()
            self.house.wait(lambda: self.status().get("state"), "the agent answers")
            assert not self.status()["in_set"], "it is back before its operator says so"
        self.shell("stagger unpause --wait")
        self.all_sign()
        return "yes" if after else "its boots"

    def the_way_back(self) -> str:
        """Returns the node to the supervisor that it had before stagger."""
        self.shell("stagger setup --give-back --yes")
        self.all_sign()
        return "yes"

    def removal(self) -> str:
        """Purges stagger, and checks that only the keys remain and the node still signs."""
        self.shell(self.house.purge)
        left = self.shell(
            "find / -xdev -type f -path '*stagger*' -not -path '/srv/*' -not "
            f"-path '/var/lib/docker/*' -not -path '{self.house.home}/*'"
        ).split()
        assert set(left) <= {
            "/etc/stagger/passphrase",
            "/var/lib/stagger/keys/validator.key",
            *self.house.stays,
        }, f"it has left {left}"
        self.all_sign()
        return "yes"


STEPS = {
    "`setup` before the node runs": Life.setup_before_the_node,
    "beside it": Life.setup_beside_the_node,
    "a version that fails": Life.a_version_that_fails,
    "a turn": Life.a_turn,
    "an upgrade": Life.an_upgrade,
    # The next upgrade ends this restart's trial, which would delay the way back by five minutes.
    "an update in mid-turn": Life.an_update_in_a_turn,
    "the next upgrade": Life.the_next_upgrade,
    "a new Debian": Life.a_new_release,
    "the way back": Life.the_way_back,
    "removal": Life.removal,
}


def run_life_cycle(kind: type[House], machine: Machine, outside: str) -> list[str]:
    """Runs the steps on one host layout until one fails, and returns the cells of its row in
    hosts.tsv."""
    row, neighbours = [], Neighbours(kind)
    with tempfile.TemporaryDirectory(prefix="stagger-house-") as changes:
        machine.boot(changes, neighbours.folder)
        try:
            life = Life(kind(machine), neighbours, changes, outside)
            life.move_in()
            for name, step in STEPS.items():
                began = time.monotonic()
                row.append(step(life))
                print(
                    f"{kind.name}: {name}: {row[-1]} ({time.monotonic() - began:.0f} s)", flush=True
                )
        except Exception:  # noqa: BLE001 (the others are played all the same)
            traceback.print_exc()
            print(
                machine.ask(
                    "sh",
                    "-c",
                    "stagger status; journalctl -u stagger -n 60 --no-pager; "
                    "tail -n 20 /var/lib/stagger/commands.log",
                ).stdout
            )
            row.append("FAILED")
        finally:
            machine.halt()
            neighbours.end()
    return row


def enter_new_network_namespace() -> None:
    """Gives this process a fresh network, because Docker leaves its bridges in a used one."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET):
        raise OSError("no network of one's own")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)


def merge_table_rows(rows: dict[str, list[str]]) -> str:
    """Returns the text of hosts.tsv with these rows replaced."""
    text = TABLE.read_text()
    for name, cells in rows.items():
        line = "\t".join([name, *cells])
        text = re.sub(rf"^{re.escape(name)}\t.*$", line, text, flags=re.MULTILINE)
        assert f"{line}\n" in text, f"hosts.tsv has no row for {name}"
    return text


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--write", action="store_true")
    parser.add_argument("hosts", nargs="*")
    options = parser.parse_args()
    need_stagger()
    (deb, archive), rows = packages(), {}
    wanted = [
        house
        for house in HOUSES
        if not options.hosts or any(word in house.name for word in options.hosts)
    ]
    for name in {name for house in wanted for name in house.peers}:
        Peer(name).ready()
    with ExitStack() as stack:
        machines = {}
        for release in dict.fromkeys(house.release for house in wanted):
            needs = dict.fromkeys(
                package
                for house in wanted
                if house.release == release
                for package in house.packages
            )
            machine = machines[release] = stack.enter_context(
                Machine("systemd-sysv", *needs, release=release)
            )
            (machine.root / "srv/stagger.deb").write_bytes(deb.read_bytes())
            (machine.root / "srv/stagger.tar.gz").write_bytes(archive.read_bytes())
            (machine.root / "usr/local/bin/work").write_text(WORK)
            machine.run("sh", "-ec", PREPARE)
        outside = f"/proc/{os.getpid()}/fd/{os.open('/proc/self/ns/net', os.O_RDONLY)}"
        for house in wanted:
            enter_new_network_namespace()  # nothing can be fetched any more
            rows[house.name] = run_life_cycle(house, machines[house.release], outside)
    text = merge_table_rows(rows)
    if options.write:
        TABLE.write_text(text)
    elif text != TABLE.read_text():
        sys.exit(
            "\n".join(
                [
                    "hosts.tsv says something else:",
                    *(f"{name}: {', '.join(cells)}" for name, cells in rows.items()),
                ]
            )
        )


if __name__ == "__main__":
    main()
