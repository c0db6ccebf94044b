"""Tests that agents take a DCL pool through an upgrade at a height with no operator present. Each
agent backs up, switches binaries and starts its node, although two nodes crash before the height.

    STAGGER=build/dev/stagger python3 -m tests.fleet.height

In the end every node runs the new program, all of them sign, and each home holds a backup of before
that belongs to the old one.
"""

import json
import signal
import subprocess

from tests.fleet.fleet import Fleet, Host, Refusal
from tests.fleet.place import Place, own_world
from tests.support.net import STAGGER, Devnet, need_stagger, poll

VALIDATORS = 4
AHEAD = 90  # blocks from the vote to the height: the agents look at the plan every 30 s
BEFORE = "made by the old program"


class HeightHost(Host):
    """Its binary answers `version` and `pre-upgrade`, as those of Cosmos SDK do."""

    def make(self, versions):
        super().make(versions)
        if self.is_deaf():
            return
        (self.tree / "data/application.db").mkdir(parents=True)
        (self.tree / "data/application.db/000001.ldb").write_text(BEFORE)

    def is_deaf(self):
        """Returns whether this is the host whose binary starts a node for any command, and keeps
        its data and upgrade-info.json outside the home."""
        return self.number == 1

    def make_binary(self, folder, version):
        if self.is_deaf():
            super().make_binary(folder, version)
            return
        folder.mkdir(parents=True)
        path = folder / "node"
        path.write_text(
            f'#!/bin/sh\ncase "$1" in\nversion) echo {version}; exit ;;\n'
            f'pre-upgrade) echo "{version}" >>"{self.dir}/pre-upgrade"; exit ;;\nesac\n'
            f'exec "{STAGGER}" devnet node run {self.number} --dir "{self.fleet.net.dir}" '
            f'--software {version} --home "{self.tree}"\n'
        )
        path.chmod(0o700)

    def is_watcher(self):
        """Returns whether this is the last host, whose agent treats the chain as a plain Cosmos SDK
        one, without an account."""
        return self.number == self.fleet.count - 1

    def configure(self, settings):
        super().configure(settings)
        if self.is_watcher():
            text = self.conf.read_text().replace("kind = dcl", "kind = cosmos")
            self.conf.write_text(
                "".join(line for line in text.splitlines(True) if not line.startswith("key_file"))
            )

    def upgrade(self):
        return self.talk({"command": "status"}).get("upgrade")

    def backup(self):
        """Asserts that there is a complete backup from before the height, and returns it. Kills can
        have left partial ones too."""
        whole = [
            path
            for path in self.tree.glob("data-backup-*Z")
            if (path / "application.db/000001.ldb").exists()
        ]
        assert whole, f"host {self.number} has no backup: {list(self.tree.iterdir())}"
        assert all((path / "application.db/000001.ldb").read_text() == BEFORE for path in whole)
        return whole[0]


class HeightFleet(Fleet):
    host_class = HeightHost

    @staticmethod
    def net_class(_, count, *options):
        kept = [
            word
            for i, word in enumerate(options)
            if "--min-validators" not in options[max(0, i - 1) : i + 1]
        ]
        return Devnet("dcl", count, *kept, "--empty-blocks", "500ms", "--timeout-propose", "1s")

    def tx(self, number, *words):
        done = subprocess.run(
            [STAGGER, "tx", *words, "--wait", "--config", str(self.hosts[number].conf)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"tx {words}: {done.returncode}: {done.stdout}"


def schedule_upgrade(fleet, version):
    """Submits and approves an upgrade AHEAD blocks from now, and returns its height."""
    height = fleet.net.height() + AHEAD
    fleet.tx(
        0,
        "submit-upgrade",
        "--name",
        version,
        "--height",
        str(height),
        "--info",
        json.dumps({"binaries": {}}),
    )
    fleet.tx(1, "approve-upgrade", "--name", version)
    return height


def assert_reboot_refused(host, words):
    """Asserts that a turn to the plan's version is refused with a message that contains `words`."""
    try:
        host.reboot("v2")
    except Refusal as refusal:
        assert words in str(refusal), refusal
        return
    raise AssertionError("a turn would install the plan's program before its height")


def assert_upgrade_announced(fleet, height):
    """Checks the state before the height: each agent reports whether the binary runs, and no turn
    may install it yet."""
    for host in fleet.hosts:
        state = "unfit" if host.is_deaf() else "ready"
        found = poll(
            lambda host=host, state=state: (u := host.upgrade()) and u["program"] == state and u,
            f"agent {host.number} has looked at the program",
            fleet.patience_s,
            0.2,
        )
        assert (found["name"], found["height"], found["stands"]) == ("v2", height, False), found
        assert (
            "its command version ended" if host.is_deaf() else "in place and runs here: v2"
        ) in found["text"], found
    assert_reboot_refused(fleet.hosts[0], f"scheduled for height {height}")
    stop = fleet.hosts[-1].talk({"command": "ok-to-stop"})
    assert stop["ok_to_stop"] == ("no turns are drawn yet" in stop["text"]), stop
    assert stop["ok_to_stop"] or f"block {height} comes at block" in stop["text"], stop
    told = subprocess.run(
        [STAGGER, "chain", "plan", "--config", str(fleet.hosts[0].conf)],
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    ).stdout
    assert "cosmovisor/upgrades/v2/bin/node" in told, told


def crash_hosts_before_height(fleet, height):
    """One agent stops some blocks before the height, and its node dies at it. A different node
    crashes a few blocks before, after its agent has recorded the plan."""
    deaf, host = fleet.hosts[1:3]
    poll(lambda: fleet.net.height() >= height - 12, "the height comes", fleet.patience_s)
    host.wanted = False
    host.signal(signal.SIGTERM)  # its journal holds the blocks so far
    host.keeper.join()
    host.endings.clear()
    poll(
        lambda: fleet.net.height(host.number) >= height - 4,
        "some blocks before",
        fleet.patience_s,
        0.01,
    )
    poll(
        lambda: deaf.node_signal(signal.SIGKILL) and fleet.net.height(host.number) >= height,
        f"node {host.number} stands",
        fleet.patience_s,
        0.05,
    )
    host.node_signal(signal.SIGKILL)
    poll(lambda: not host.node_pid(), f"node {host.number} is down", fleet.patience_s)
    host.start()


def main():
    need_stagger()
    own_world()
    with (
        Place(VALIDATORS, cables=False) as place,
        HeightFleet(place, "500ms", ["v2"]) as fleet,
    ):
        fleet.wait_all_sign()
        height = schedule_upgrade(fleet, "v2")
        assert_upgrade_announced(fleet, height)
        crash_hosts_before_height(fleet, height)
        for host in fleet.hosts:
            poll(
                lambda host=host: host.version() == "v2",
                f"node {host.number} runs v2",
                fleet.patience_s,
                0.2,
            )
        poll(lambda: fleet.net.height() > height + 3, "the chain goes on", fleet.patience_s, 0.2)
        fleet.wait_all_sign()
        for host in fleet.hosts:
            noted = host.tree / "cosmovisor/current/upgrade-info.json"
            poll(noted.exists, f"host {host.number} has changed its program", fleet.patience_s, 0.2)
            note = json.loads(noted.read_text())
            assert (note["name"], note["height"]) == ("v2", height), note
            assert host.is_deaf() or (host.dir / "pre-upgrade").read_text().startswith("v2"), (
                "no `pre-upgrade` was run"
            )
            host.is_deaf() or host.backup()
            poll(
                lambda host=host: host.upgrade() is None,
                f"agent {host.number} has nothing more to say of it",
                fleet.patience_s,
                0.5,
            )
        fleet.quiet()
    print(f"height {height}: {VALIDATORS} nodes with the new program")


if __name__ == "__main__":
    main()
