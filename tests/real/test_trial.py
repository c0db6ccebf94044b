"""Tests faulty new versions on one of seven real Cosmos SDK 0.50 validators: the previous version
and its data must return before the chain would jail the validator. A version that is only slow is
left alone, and a halted chain gets its patch at once.

    pytest tests/real/test_trial.py

The chain forgives 50 of 100 blocks, a minute. The versions are scripts around one simd. In every
scene all blocks are read for missing signatures and evidence, and what the validator has signed
last is watched: it never becomes less.
"""

import functools
import json
import signal
import subprocess
import threading
import time
import unittest
from pathlib import Path
from typing import Any

import pytest

from tests.fleet.place import Place, own_world
from tests.real.network import set_values
from tests.real.open import STAKES, OpenFleet, OpenHost, OpenNet
from tests.real.peers import peer
from tests.support.net import STAGGER, poll
from tests.support.record import read_record_part

FAST, SLOW = "10ms", "900ms"  # between blocks
MIGRATES_S = 20
NOTICED_S = 10  # how long an operator takes to notice that the chain has halted
SIGNED, STAYS = 2, 12  # block_id_flag of a signature; consecutive signatures that count as signing

# Each gets the node's command line, in its home. `simd` is the real one.
VERSIONS = {
    "v1": '[ ! -e panics ] || { echo "panic: a fault of this version"; exit 2; }\nexec simd "$@"',
    "crashes": 'date >data/of_crashes\nexec timeout --foreground -s KILL 5 simd "$@"',
    "hangs": 'date >data/of_hangs\ntrap "" TERM\nwhile :; do sleep 1; done',
    "mute": """date >data/of_mute
echo '{"height": "1000000000", "round": 0, "step": 3}' >data/other_state.json
exec env SIMD_PRIV_VALIDATOR_STATE_FILE=data/other_state.json simd "$@\"""",
    "stranger": """date >data/of_stranger
exec env SIMD_PRIV_VALIDATOR_KEY_FILE=data/other_key.json SIMD_PRIV_VALIDATOR_STATE_FILE=data/other_state.json simd "$@\"""",
    "migrates": f"""[ ! -e data/migrated ] || exec simd "$@"
end=$(($(date +%s) + {MIGRATES_S}))
while [ "$(date +%s)" -lt $((end - {MIGRATES_S // 2})) ]; do :; done
while [ "$(date +%s)" -lt "$end" ]; do date >data/application.db/migration.log; sleep 1; done
mv data/application.db/migration.log data/migrated
exec simd "$@\"""",
    "patch": 'exec simd "$@"',
}


class TrialNet(OpenNet):
    peer_name = "simd-0.50"
    window = 100  # of which the chain forgives half

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        super().change_genesis(state, genesis)
        state["slashing"]["params"] |= {"signed_blocks_window": str(self.window)}


class TrialHost(OpenHost):
    """Host 0 has an agent. The other hosts run their nodes without a supervisor."""

    limits = ""

    def make_binary(self, folder: Path, version: str) -> None:
        folder.mkdir(parents=True)
        path, simd = folder / "simd", Path(self.fleet.net.program)
        path.write_text(
            f'#!/bin/sh\nPATH="{simd.parent}:$PATH"\n[ "$1" = start ] || exec simd "$@"\n'
            f'cd "{self.tree}" || exit\n{VERSIONS[version]}\n'
        )
        path.chmod(0o700)

    def configure(self, _: dict[str, str]) -> None:
        self.conf.write_text(
            f"[chain]\nkind = cosmos\nnode = {self.fleet.url(self.number)}\n"
            f"[agent]\ndir = {self.agent_dir}\nlog = debug\nexpected = 10s\n"
            f"[runtime]\ndriver = process\nsigns_on = yes\n[process]\nhome = {self.tree}\n"
            "name = simd\n"
            f"args = start --home {self.tree}\nrestart = 500ms\ngrace = 5s\n"
            f"[limits]\nretry = 1s\n{self.limits}"
        )

    def start(self) -> None:
        if self.number == 0:
            super().start()
        else:
            self.fleet.net.start_node(self.number, wait=False)

    def limit(self, text: str) -> None:
        """Restarts the agent with these lines in [limits], unless it already has them."""
        if text != self.limits:
            self.limits = text
            self.configure({})
            self.restart()
            poll(
                lambda: self.talk({"command": "status"})["stage"] == "running",
                "the agent is ready",
                self.fleet.patience_s,
                0.1,
            )

    def command(self, *words: str) -> tuple[int, str]:
        """Runs a stagger command for this host, and returns its exit status and output."""
        done = subprocess.run(
            [STAGGER, *words, "--config", str(self.conf)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        print(f"  stagger {' '.join(words)}: {done.returncode}: {done.stdout.strip()}", flush=True)
        return done.returncode, done.stdout

    def installed(self) -> str:
        """Returns the version that cosmovisor's `current` points to."""
        folder = (self.tree / "cosmovisor/current").resolve().name
        return "v1" if folder == "genesis" else folder


class TrialFleet(OpenFleet):
    net_class, host_class = TrialNet, TrialHost


class Signer(threading.Thread):
    """Polls priv_validator_state.json, and records in `wrong` if it ever goes backwards, which
    would allow double signing."""

    def __init__(self, home: Path) -> None:
        super().__init__(daemon=True)
        self.path, self.latest, self.wrong, self.over = (
            home / "data/priv_validator_state.json",
            (0, 0, 0),
            "",
            threading.Event(),
        )

    def run(self) -> None:
        while not self.over.wait(0.02):
            try:
                state = json.loads(self.path.read_text())
            except OSError, ValueError:
                continue  # the data are being replaced
            found = (int(state["height"]), int(state["round"]), int(state["step"]))
            if found < self.latest:
                self.wrong = self.wrong or f"{found} after {self.latest}"
            self.latest = max(found, self.latest)


@functools.cache
def lacks_signature(net: TrialNet, height: int) -> bool:
    """Returns whether this block lacks the signature of validator 0. Asserts that it has no
    evidence."""
    block = net.call(1, "block", height=str(height))["block"]
    assert not block["evidence"]["evidence"], block["evidence"]
    return net.address(0) not in {
        one["validator_address"]
        for one in block["last_commit"]["signatures"]
        if one["block_id_flag"] == SIGNED
    }


class Judged(unittest.TestCase):
    """Base class: one network for all tests of a class, and the checks that follow each test."""

    fleet_class = TrialFleet
    versions: tuple[str, ...] = tuple(name for name in VERSIONS if name != "v1")
    # blocks to wait first: the first window jails no validator, and a few blocks give no block time
    young = 200
    validators = len(STAKES)
    place: Place
    fleet: TrialFleet
    host: TrialHost
    signer: Signer

    @classmethod
    def setUpClass(cls) -> None:
        cls.place = cls.enterClassContext(Place(cls.validators, cables=False))
        cls.fleet = cls.enterClassContext(
            cls.fleet_class(cls.place, FAST, cls.versions, patience_s=900, net=["--quick"])
        )
        # only the first host has an agent
        cls.host, cls.fleet.hosts = cls.fleet.hosts[0], cls.fleet.hosts[:1]
        cls.signer = Signer(cls.host.tree)
        cls.signer.start()
        cls.addClassCleanup(cls.signer.over.set)
        poll(
            lambda: cls.height() > cls.young,
            "the chain is no longer new",
            cls.fleet.patience_s,
            0.1,
        )
        cls.slow_down()

    @classmethod
    def slow_down(cls) -> None:
        """Restarts all nodes with the block time SLOW. They also look for votes to send less often,
        which is most of their work."""
        net = cls.fleet.net
        for number in range(net.count):
            set_values(
                net.home_of(number) / "config/config.toml",
                {
                    ("consensus", "timeout_commit"): f'"{SLOW}"',
                    ("consensus", "peer_gossip_sleep_duration"): '"30ms"',
                },
            )
        cls.host.node_signal(signal.SIGTERM)
        for number in range(1, net.count):
            net.stop_node(number)
            net.start_node(number, wait=False)

    @classmethod
    def height(cls) -> int:
        """Returns the height of node 1, which is not under test."""
        height: int = cls.fleet.net.height(1)
        return height

    def setUp(self) -> None:
        """Waits until the blocks missed in the previous test have left the slashing window."""
        self.window = self.fleet.net.window
        self.host.limit("")
        poll(
            lambda: sum(self.missed(self.height() - self.window)) <= 2,
            "missed blocks are forgotten",
            self.fleet.patience_s,
            1,
        )
        self.first, self.begin, self.previous = (
            self.height(),
            time.monotonic(),
            self.host.installed(),
        )
        print(f"{self._testMethodName} at block {self.first}", flush=True)

    def tearDown(self) -> None:
        """Checks that the validator was never jailed and never risked a double signature."""
        missed = self.missed(self.first - self.window)
        most = max(sum(missed[i : i + self.window]) for i in range(len(missed)))
        print(
            f"  {time.monotonic() - self.begin:.0f} s, "
            f"at most {most} of {self.window} blocks missed",
            flush=True,
        )
        self.assertLessEqual(most, self.window // 2)
        self.assertEqual(self.signer.wrong, "")
        infos = self.query("slashing", "signing-infos")["info"]
        self.assertEqual(
            {(info["jailed_until"][:4], info.get("tombstoned", False)) for info in infos},
            {("1970", False)},
        )
        self.fleet.replay()

    def query(self, *words: str) -> dict[str, Any]:
        said = subprocess.run(
            [
                self.fleet.net.program,
                "query",
                *words,
                "--node",
                self.fleet.net.urls[1].replace("http", "tcp"),
                "-o",
                "json",
            ],
            stdout=subprocess.PIPE,
            text=True,
            check=True,
        ).stdout
        answer: dict[str, Any] = json.loads(said)
        return answer

    def missed(self, first: int) -> list[bool]:
        """Returns for each block from `first` whether it lacks the validator's signature."""
        return [
            lacks_signature(self.fleet.net, height)
            for height in range(max(first, 2), self.height() + 1)
        ]

    def signs(self) -> None:
        """Waits until the validator has signed the latest STAYS blocks."""
        poll(
            lambda: (
                self.height() > self.first + STAYS and not any(self.missed(self.height() - STAYS))
            ),
            "the validator signs",
            self.fleet.patience_s,
            0.5,
        )


class Trial(Judged):
    def returns_from(self, version: str) -> None:
        """Installs a faulty version, and checks that the previous version and its data are
        restored."""
        self.host.command("reboot", "--to", version, "--wait")
        self.signs()
        self.assertEqual(self.host.installed(), self.previous)
        self.assertFalse((self.host.tree / f"data/of_{version}").exists())
        self.assertTrue(list(self.host.tree.glob(f"data-replaced-*/of_{version}")))

    def test_it_crashes(self) -> None:
        """The new version crashes five seconds after each start."""
        self.returns_from("crashes")

    def test_it_hangs(self) -> None:
        """The new version runs, answers no request and ignores SIGTERM."""
        self.returns_from("hangs")

    def test_it_signs_nothing(self) -> None:
        """The new version follows the chain, but its signer refuses to sign."""
        self.returns_from("mute")
        copy = json.loads((self.host.agent_dir / "signing-state.json").read_text())["state"]
        self.assertLessEqual(
            int(copy["height"]),
            self.height() + 2,
            "the agent has kept the state of the failed version",
        )

    def test_it_has_another_key(self) -> None:
        """The new version follows the chain with a key that is not in the validator set."""
        self.returns_from("stranger")

    def test_it_migrates(self) -> None:
        """It works for longer than a version may stall and than its budget allows, which the
        operator has waived, and then signs."""
        self.host.limit(f"trial = {MIGRATES_S // 2}s\n")
        status, _ = self.host.command("reboot", "--to", "migrates", "--no-budget", "--wait")
        self.assertEqual(status, 0)
        self.signs()
        poll(
            lambda: read_record_part(self.host.agent_dir, "trial")["stage"] == "none",
            "it has passed its trial",
            600,
            1,
        )
        self.assertEqual(self.host.installed(), "migrates")

    def is_patched(self, down: range) -> None:
        """Checks that the patch is installed without a turn while the nodes `down` are down, and
        signs once they run again."""
        # an earlier request would wait longer, since the chain might only be slow
        time.sleep(NOTICED_S)
        begin, before = time.monotonic(), self.host.node_pid()
        self.assertEqual(self.host.command("reboot", "--to", "patch")[0], 0)
        poll(
            lambda: self.host.installed() == "patch" and self.host.node_pid() not in (0, before),
            "the patch runs",
            self.fleet.patience_s,
            0.1,
        )
        print(f"  the patch runs after {time.monotonic() - begin:.0f} s", flush=True)
        for number in down:
            self.fleet.net.start_node(number, wait=False)
        self.signs()
        self.assertEqual(self.host.installed(), "patch")

    def test_all_have_crashed(self) -> None:
        """All nodes crash at the same block, and this one again at each start."""
        (self.host.tree / "panics").touch()
        self.host.node_signal(signal.SIGKILL)
        others = range(1, self.fleet.net.count)
        for number in others:
            self.fleet.net.kill_node(number)
        self.is_patched(others)

    def test_too_few_run(self) -> None:
        """More than a third are down, and this node is not."""
        others = range(2, 5)
        for number in others:
            self.fleet.net.stop_node(number)
        self.is_patched(others)


pytestmark = pytest.mark.own_process


def setUpModule():
    peer(TrialNet.peer_name)
    own_world()
