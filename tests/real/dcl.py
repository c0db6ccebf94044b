"""Takes four real dcld nodes through two upgrades, 1.5.0 to 1.5.2 to 1.6.0, on hosts laid out as by
DCL's Ansible role. There a pre-upgrade script records the running upgrade in a file, and refuses a
new one until that record is cleared. Two hosts run an agent; two run cosmovisor under a script that
clears the record. At the end one agent's host returns to those scripts, which must undo nothing.

    STAGGER=build/dev/stagger STAGGER_DCLD=FOLDER python3 -m tests.real.dcl        FOLDER/v1.5.0/dcld, and likewise the others

It needs the binaries of dcld that the Distributed Compliance Ledger has released for these three
versions. Without them it is skipped.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from pathlib import Path

from tests.agent.test_upgrade_script import STARTING, write_executable
from tests.fleet.fleet import Fleet
from tests.fleet.place import Place, own_world
from tests.real.network import HOST, RealNet, set_values
from tests.real.peers import SKIP, peer
from tests.real.sdk_fleet import SimHost
from tests.runtime.test_runtime_preupgrade import NOTE, NOTING
from tests.support.net import STAGGER, dies_with_me, need_stagger, poll

VERSIONS = ("v1.5.0", "v1.5.2", "v1.6.0")
PROGRAMS = Path(os.environ.get("STAGGER_DCLD", "/nonexistent"))
TEST_KEYS = ("--keyring-backend", "test")
AHEAD = 25  # blocks from the vote to the height
# Runs next to the start script, as DCL's does: clears the record of an upgrade once the chain has
# applied it.
WATCHING = """#!/bin/sh
while sleep 1; do
    plan=$(sed -n 's/^UPGRADE_PLAN=//p' "$DAEMON_HOME/cosmovisor/upgrade.info")
    "$DAEMON_HOME/cosmovisor/current/bin/dcld" query upgrade applied "$plan" --node "$NODE" >/dev/null 2>&1 &&
        sed -i 's/RUNNING=1/RUNNING=0/' "$DAEMON_HOME/cosmovisor/upgrade.info"
done &
exec "$DAEMON_HOME/cosmovisor/start.sh"
"""


class DclNet(RealNet):  # type: ignore[misc]
    """A network of real dcld nodes, in which every account is a trustee and a node admin."""

    first_version = VERSIONS[0]

    def __init__(self, _: str, *words: object) -> None:
        super().__init__("dcl", *words)

    def program_of(self) -> Path:
        return PROGRAMS / self.first_version / "dcld"

    def make_accounts(self) -> list[str]:
        for number in range(self.count):
            key = (self.home_of(number) / "account.key").read_text().strip()
            self.run_program("keys", "import-hex", "own", key, *TEST_KEYS, home=number)
        return [
            self.run_program("keys", "show", "own", "-a", *TEST_KEYS, home=number).strip()
            for number in range(self.count)
        ]

    def make_genesis(self, accounts: list[str]) -> None:
        first = self.home_of(0) / "config"
        (first / "gentx").mkdir()
        for number, account in enumerate(accounts):
            public = self.run_program("keys", "show", "own", "-p", *TEST_KEYS, home=number).strip()
            for home in {0, number}:
                self.run_program(
                    "add-genesis-account",
                    f"--address={account}",
                    f"--pubkey={public}",
                    "--roles=Trustee,NodeAdmin",
                    home=home,
                )
            # with loopback alone gentx writes no address unless it is given one, and collect-gentxs
            # refuses that
            self.run_program(
                "gentx",
                "own",
                "--chain-id",
                self.settings.chain_id,
                "--ip",
                HOST,
                *TEST_KEYS,
                "--output-document",
                str(first / "gentx" / f"{number}.json"),
                home=number,
            )
        self.run_program("collect-gentxs")
        for number in range(1, self.count):
            (self.home_of(number) / "config" / "genesis.json").write_text(
                (first / "genesis.json").read_text()
            )


class DclHost(SimHost):  # type: ignore[misc]
    """A host with DCL's scripts, on which an agent runs the node."""

    def make(self, versions: list[str]) -> None:
        super().make(versions)
        tree = self.tree / "cosmovisor"
        write_executable(tree / "before.sh", NOTING)
        write_executable(tree / "start.sh", STARTING)
        write_executable(tree / "watch.sh", WATCHING)
        write_executable(
            tree / NOTE, "UPGRADE_PLAN=\nPREV_DCLD_PATH=\nUPGRADE_HEIGHT=\nUPGRADE_IS_RUNNING=\n"
        )
        url = self.fleet.url(self.number).replace("http", "tcp")
        set_values(self.tree / "config" / "client.toml", {("", "node"): f'"{url}"'})
        hands = self.dir / "hands"
        hands.mkdir()
        (hands / ".dcl").symlink_to(self.tree)
        (hands / "cosmovisor").symlink_to(peer("cosmovisor"))
        (tree / "current").symlink_to(tree / "genesis")
        self.variables = {
            "DAEMON_HOME": str(self.tree),
            "DAEMON_NAME": "dcld",
            "COSMOVISOR_CUSTOM_PREUPGRADE": "before.sh",
            "NODE": url,
            "HOME": str(hands),
            "PATH": f"{hands}:{os.environ['PATH']}",
        }

    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        (folder / "dcld").symlink_to(
            PROGRAMS / (VERSIONS[0] if version == "v1" else version) / "dcld"
        )

    def configure(self, settings: object) -> None:
        super().configure(settings)
        text = (
            self.conf.read_text()
            .replace("name = simd", "name = dcld")
            .replace("kind = cosmos", "kind = dcl")
        )
        key = self.fleet.net.home_of(self.number) / "account.key"
        self.conf.write_text(f"{text}[account]\nkey_file = {key}\n[gossip]\noff = yes\n")

    def start(self) -> None:
        self.environments = [self.variables] * 9
        super().start()

    def cosmovisor(self) -> None:
        """Starts the node under cosmovisor and DCL's scripts, without an agent."""
        with (self.dir / "cosmovisor.log").open("ab") as log:
            self.process = subprocess.Popen(
                [self.tree / "cosmovisor/watch.sh"],
                env={**os.environ, **self.variables},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                preexec_fn=dies_with_me,  # noqa: PLW1509
            )

    def note(self) -> str:
        """Returns the file in which the pre-upgrade script records the running upgrade."""
        return (self.tree / "cosmovisor" / NOTE).read_text()


class CosmovisorHost(DclHost):
    def start(self) -> None:
        self.cosmovisor()


class DclFleet(Fleet):  # type: ignore[misc]
    net_class = DclNet

    @staticmethod
    def host_class(fleet: DclFleet, number: int) -> DclHost:
        return (DclHost, CosmovisorHost)[number % 2](fleet, number)

    def upgrade(self, version: str) -> None:
        """Approves an upgrade, and waits until every node runs it and has cleared its record."""
        height = self.net.height() + AHEAD
        for number, words in enumerate(
            (["submit-upgrade", "--height", str(height)], ["approve-upgrade"], ["approve-upgrade"])
        ):
            done = subprocess.run(
                [
                    STAGGER,
                    "tx",
                    *words,
                    "--name",
                    version,
                    "--wait",
                    "--config",
                    str(self.hosts[number].conf),
                ],
                stdin=subprocess.DEVNULL,
                capture_output=True,
                text=True,
                check=False,
            )
            assert done.returncode == 0, f"{words}: {done}"
        for host in self.hosts:
            poll(
                lambda host=host: host.version() == version[1:],
                f"node {host.number} runs {version}",
                self.patience_s,
                0.2,
            )
        poll(lambda: self.net.height() > height + 3, "the chain goes on", self.patience_s, 0.2)
        for host in self.hosts:
            poll(
                lambda host=host: (
                    f"UPGRADE_PLAN={version}\n" in host.note() and "RUNNING=0" in host.note()
                ),
                f"the note of node {host.number} is taken back",
                self.patience_s,
                0.2,
            )
        print(f"{version} at height {height}", flush=True)


def main() -> None:
    need_stagger()
    if not all((PROGRAMS / version / "dcld").exists() for version in VERSIONS):
        print(f"skipped: STAGGER_DCLD names no folder with {', '.join(VERSIONS)}")
        sys.exit(SKIP)
    own_world()
    with (
        Place(4, cables=False) as place,
        DclFleet(place, "1s", list(VERSIONS[1:]), patience_s=200) as fleet,
    ):
        fleet.wait_all_sign()
        for version in VERSIONS[1:]:
            fleet.upgrade(version)
        host = fleet.hosts[0]
        host.end()
        os.kill(host.node_pid(), signal.SIGTERM)
        poll(lambda: not host.node_pid(), "its node ends")
        host.cosmovisor()
        fleet.wait_all_sign()
        assert host.version() == VERSIONS[-1][1:], host.version()
        hashes = {
            json.dumps(fleet.net.call(other.number, "block", height="3")["block_id"])
            for other in fleet.hosts
        }
        assert len(hashes) == 1, hashes


if __name__ == "__main__":
    main()
