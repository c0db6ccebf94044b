"""cosmovisor 1.5.0 and stagger run the same homes of real sekaid validators, one after the other, in both directions;
and a backup that a turn made is put back.

    STAGGER=build/dev/stagger python3 -m tests.real.takeover

    validator 0   cosmovisor makes the tree, runs the node and upgrades it to v2; an agent takes it over, and a turn
                  installs v3; cosmovisor runs v3 and does not go back to the v2 of the chain's last plan; the backup of
                  v2 is put back
    validator 1   an agent and its tree, a turn to v2; cosmovisor runs it, and upgrades it to v3
    the others    agents as ever

After each change of hands all of them sign again. Nobody has signed twice: no block holds evidence, and what a node knows
of its last signature never becomes older.
"""
import json
import os
import signal
import subprocess
import time

from tests.real.real_fleet import RealFleet, RealHost
from tests.support.net import STAGGER, dies_with_me, need_stagger, poll
from tests.real.peers import peer
from tests.fleet.place import Place, own_world

NAME = "node"


class SharedHost(RealHost):
    """The node's own home is that of the tree."""

    def __init__(self, fleet, number):
        super().__init__(fleet, number)
        self.tree, self.cosmovisor = fleet.net.home_of(number), None
        self.data = self.tree / "data"

    def script(self, path, version):
        """cosmovisor also asks its binaries for `status` and `pre-upgrade`."""
        path.write_text(f'#!/bin/sh\ntest "$1" = start || exec "{self.fleet.net.program}" "$@"\n'
                        f'exec "{self.tree}/run" {version}\n')
        path.chmod(0o700)

    def make_binary(self, folder, version):
        folder.mkdir(parents=True)
        self.script(folder / NAME, version)

    def environment(self):
        return {**os.environ, "DAEMON_HOME": str(self.tree), "DAEMON_NAME": NAME, "DAEMON_SHUTDOWN_GRACE": "10s"}

    # --- cosmovisor ---

    def start_cosmovisor(self):
        words = [peer("cosmovisor"), "run", "start", "--home", str(self.tree)]
        with open(self.dir / "cosmovisor.log", "ab") as log:
            self.cosmovisor = subprocess.Popen(words, env=self.environment(), stdin=subprocess.DEVNULL, stdout=log,
                                               stderr=log, preexec_fn=dies_with_me)

    def run_cosmovisor(self, version):
        """It runs this version, and stays with it."""
        self.start_cosmovisor()
        self.wait_signing(version)

    def plan(self, version):
        """What x/upgrade of the Cosmos SDK writes when the chain halts for a plan."""
        info = {"name": version, "time": "0001-01-01T00:00:00Z", "height": self.fleet.net.height(self.number)}
        (self.data / "upgrade-info.json").write_text(json.dumps(info))
        self.wait_signing(version)

    def stop_cosmovisor(self):
        """One that has upgraded once ends before its node does, and may not have told it to."""
        self.cosmovisor.send_signal(signal.SIGTERM)
        self.cosmovisor.wait()
        self.node_signal(signal.SIGTERM)
        poll(lambda: not self.node_pid(), f"node {self.number} has ended")

    # --- the agent ---

    def stop_agent(self):
        self.end()
        self.fleet.net.stop_node(self.number)

    # --- both ---

    def wait_signing(self, version):
        poll(lambda: self.version() == version, f"node {self.number} runs {version}, not {self.version()}")
        self.fleet.net.wait_height(self.fleet.net.height(2) + 3, self.number)  # it may have had to catch up
        self.fleet.wait_all_sign()

    def last_signed(self):
        return int(json.loads((self.data / "priv_validator_state.json").read_text())["height"])

    def backups(self):
        """Those of stagger."""
        return sorted(self.tree.glob("data-backup-*Z"))


class TakenHost(SharedHost):
    """Begun by cosmovisor."""

    def make_binary(self, folder, version):
        self.script(self.dir / version, version)
        words = ["init"] if version == "v1" else ["add-upgrade", version]
        subprocess.run([peer("cosmovisor"), *words, str(self.dir / version)], env=self.environment(),
                       stdout=subprocess.DEVNULL, check=True)
        assert (folder / NAME).exists()

    def start(self):
        """Not yet by an agent."""
        if self.cosmovisor:
            super().start()
        else:
            self.start_cosmovisor()


class SharedFleet(RealFleet):
    @staticmethod
    def host_class(fleet, number):
        return (TakenHost if number == 0 else SharedHost)(fleet, number)


def there_and_back(host):
    """cosmovisor, stagger, cosmovisor."""
    host.plan("v2")
    host.stop_cosmovisor()
    host.start()
    host.wait_signing("v2")
    host.reboot("v3")
    host.wait_done()
    host.wait_signing("v3")
    backup, = host.backups()
    assert (backup / "application.db").is_dir() and not (backup / "priv_validator_state.json").exists()
    host.stop_agent()
    host.run_cosmovisor("v3")
    host.stop_cosmovisor()


def put_back(host):
    """As in node/guide/OPERATOR.md: the node is down."""
    signed, began = host.last_signed(), time.monotonic()
    done = subprocess.run([STAGGER, "backup", "restore", "latest"], env=host.environment(), stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    print(done.stdout, end="", flush=True)
    assert done.returncode == 0 and host.last_signed() == signed > 0
    host.start()
    host.wait_signing("v2")
    assert host.last_signed() > signed
    print(f"the backup signs again after {time.monotonic() - began:.0f} s", flush=True)


def and_back(host):
    """stagger, cosmovisor."""
    host.reboot("v2")
    host.wait_done()
    host.stop_agent()
    host.run_cosmovisor("v2")
    host.plan("v3")


def no_evidence(net):
    head = net.height(2)
    for height in range(1, head + 1):
        evidence = net.call(2, "block", height=str(height))["block"]["evidence"]["evidence"]
        assert not evidence, f"block {height} proves that somebody has signed twice: {evidence}"
    return head


def main():
    need_stagger()
    peer("sekaid")
    peer("cosmovisor")
    own_world()
    begin = time.monotonic()
    with Place(4, cables=False) as place, SharedFleet(place, "500ms", ["v2", "v3"]) as fleet:
        fleet.wait_all_sign()
        for what, host in ((there_and_back, 0), (put_back, 0), (and_back, 1)):
            what(fleet.hosts[host])
            print(f"{what.__name__}: {time.monotonic() - begin:.0f} s", flush=True)
        fleet.quiet()
        print(f"{no_evidence(fleet.net)} blocks without evidence")


if __name__ == "__main__":
    main()
