"""Follows node/guide/MOVE.md line by line: a devnet validator moves to a different host, and signs
no height twice.

A host is an /etc and a /var/lib of its own, for the processes that run there. systemctl and scp are
stand-ins; both hosts share one network.
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from tests.cli.test_docs import find_code_blocks, read_section
from tests.support.net import STAGGER, Devnet, poll

PAGE = "node/guide/MOVE.md"
WAIT_S = 180
HERE = (
    'mount --bind "$1/etc" /etc && mount --bind "$1/lib" /var/lib || exit 77; '
    'cd "$1/root" && eval "$2"'
)
SYSTEMCTL = """#!/bin/sh
echo "$*" >>../systemctl
case "$*" in
"enable --now stagger") stagger run --config /etc/stagger/agent.conf >>../log 2>&1 </dev/null & echo $! >../pid
    until stagger status --json 2>&1 | grep -q '"stage":"running"'; do sleep 0.1; done ;;  # Type=notify
"disable --now stagger") kill "$(cat ../pid)"; while kill -0 "$(cat ../pid)" 2>/dev/null; do sleep 0.1; done ;;
"restart stagger") "$0" disable --now stagger && "$0" enable --now stagger ;;
esac
"""
SCP = '#!/bin/sh\ncp "$1" ../../new/root/\n'


class Host:
    """A simulated host with its own /etc and /var/lib, and a copy of the first node's home."""

    def __init__(self, net: Devnet, name: str) -> None:
        self.place, self.net = net.home / name, net
        for folder in ("etc/stagger", "etc/systemd/system", "lib/stagger", "root", "tools"):
            (self.place / folder).mkdir(parents=True, mode=0o700)
        for file in ("passwd", "group", "hosts"):
            shutil.copy(f"/etc/{file}", self.place / "etc")
        for tool, text in {"systemctl": SYSTEMCTL, "scp": SCP}.items():
            (self.place / "tools" / tool).write_text(text)
            (self.place / "tools" / tool).chmod(0o755)
        # beside its CMakeCache.txt it would not read /etc/stagger
        shutil.copy(STAGGER, self.place / "tools/stagger")
        self.home = self.place / "lib/node"
        shutil.copytree(net.dir / "node/0", self.home)
        (self.home / "cosmovisor/genesis/bin").mkdir(parents=True)
        (self.home / "cosmovisor/current").symlink_to("genesis")
        subprocess.run(
            [
                STAGGER,
                "devnet",
                "program",
                self.home / "cosmovisor/genesis/bin/noded",
                "--dir",
                net.dir,
            ],
            check=True,
        )

    def key(self) -> Path:
        return self.home / "config/priv_validator_key.json"

    def configure(self) -> None:
        account = ""
        if self.net.chain != "cosmos":
            shutil.copy(self.net.dir / "node/0/account.key", self.place / "lib/stagger")
            account = "[account]\nkey_file = /var/lib/stagger/account.key\n"
        (self.place / "etc/stagger/agent.conf").write_text(f"""[chain]
kind = {self.net.chain}
node = {self.net.urls[0]}
others = {self.net.urls[1]}, {self.net.urls[2]}
{account}[agent]
dir = /var/lib/stagger
[gossip]
off = yes
[runtime]
driver = process
[process]
home = /var/lib/node
name = noded
args = start --home /var/lib/node
""")

    def does(self, script: str) -> str:
        """Runs a shell script as root on this host, and returns its output. Skips the test without
        mount namespaces."""
        script = script.replace("http://127.0.0.1:26657", self.net.urls[0]).replace(
            "https://rpc.example.org", self.net.urls[1]
        )
        user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
        env = {
            "PATH": f"{self.place}/tools:{os.environ['PATH']}",
            "HOME": "/root",
            "DBUS_SYSTEM_BUS_ADDRESS": "unix:path=/nonexistent/bus",
        }
        with open(self.place / "said", "w+") as said:  # not a pipe: the agent would keep it open
            done = subprocess.run(
                [
                    "unshare",
                    *user,
                    "--mount",
                    "--propagation",
                    "private",
                    "bash",
                    "-ec",
                    HERE,
                    "bash",
                    self.place,
                    script,
                ],
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=said,
                stderr=said,
                timeout=WAIT_S,
                check=False,
            )
            said.seek(0)
            text = said.read()
        if done.returncode == 77 or "unshare failed" in text:
            raise unittest.SkipTest("no mounts of one's own: " + text)
        assert done.returncode == 0, f"{script}\n{text}"
        return text


class Move(unittest.TestCase):
    def test_kira(self) -> None:
        self.moves(
            r"validator-0 .* PAUSED +no ",
            "kira",
            4,
            "--block-time",
            "500ms",
            "--min-validators",
            "2",
        )

    def test_cosmos(self) -> None:
        """Uses --force, because a first turn takes eight minutes, and one of four validators never
        gets one."""
        self.moves(r" no  ", "cosmos", 4, force="--force --wait")

    def test_the_home_moves_to_a_different_disk(self) -> None:
        net, host, _ = self.two("kira", 4, "--block-time", "500ms", "--min-validators", "2")
        host.does("ln -sfnT /var/lib/node/cosmovisor/genesis /var/lib/node/cosmovisor/current")
        steps = find_code_blocks(read_section(PAGE, "## Move the home to a different disk"))
        host.home = host.place / "lib/big/node"
        host.home.parent.mkdir()
        said = host.does(next(iter(steps)).replace("/mnt/big", "/var/lib/big"))
        self.assertIn("the validator is in the set", said)
        self.assertEqual(len(list(host.place.glob("etc/stagger/*.conf"))), 1)
        heights = self.signed(net)
        self.assertEqual(len(heights), len(set(heights)), "a height was signed twice")

    def test_copied(self) -> None:
        """An operator ignores the guide: copies everything, and starts the service while the old
        node still signs."""
        net, old, new = self.two("kira", 4, "--block-time", "500ms", "--min-validators", "2")
        shutil.rmtree(new.place / "lib")
        for folder in ("lib", "etc/stagger"):
            shutil.copytree(
                old.place / folder,
                new.place / folder,
                symlinks=True,
                dirs_exist_ok=True,
                ignore=shutil.ignore_patterns("control"),
            )
        new.does("systemctl enable --now stagger")
        poll(
            lambda: "its key signs elsewhere" in new.does("stagger status || true"),
            "the copy is not started",
        )
        old.does(
            "systemctl disable --now stagger; kill $(cut -d ' ' -f 2 /var/lib/node/stagger.pid); "
            "flock /var/lib/node/stagger.pid true"
        )
        poll(
            lambda: "is not just restarting" in new.does("stagger status || true"),
            "silence starts nothing",
        )
        shutil.copy(old.home / "data/priv_validator_state.json", new.home / "data")
        new.does("stagger unpause")
        poll(
            lambda: "in the set and signing" in new.does("stagger status || true"),
            "the validator signs on the new host",
        )
        heights = self.signed(net)
        self.assertEqual(len(heights), len(set(heights)), "a height was signed twice")

    def test_started_by_hand(self) -> None:
        """A node that no agent has started already signs from the same home."""
        net = self.enterContext(
            Devnet("kira", 4, "--block-time", "500ms", "--min-validators", "2", "--external-nodes")
        )
        host = Host(net, "old")
        shutil.rmtree(net.dir / "node/0")
        host.home.rename(net.dir / "node/0")
        host.home.symlink_to(net.dir / "node/0")
        host.configure()
        self.addCleanup(self.end, host)
        self.run_nodes(net, range(4))
        poll(
            lambda: (net.dir / "chain/signed").exists() and self.signed(net), "the validator signs"
        )
        said = host.does("timeout 5 stagger run --config /etc/stagger/agent.conf 2>&1 || true")
        self.assertIn("node 0 runs already", said)
        self.assertNotIn("a different host signs", said)

    def two(self, kind: str, count: int, *options: str) -> tuple[Devnet, Host, Host]:
        """Returns (network, old host, new host). The validator signs on the old host; the new one
        has a node without the key."""
        net = self.enterContext(Devnet(kind, count, *options, "--external-nodes"))
        self.run_nodes(net, range(1, count))
        old, new = Host(net, "old"), Host(net, "new")
        new.key().unlink()
        old.configure()
        self.addCleanup(self.end, old, new)
        old.does("systemctl enable --now stagger")
        poll(
            lambda: re.search(
                rf"state +in the set and signing\n(?s:.*) {count} of {count} ",
                old.does("stagger status || true"),
            ),
            "the validator signs on the old host, and all others do",
        )
        return net, old, new

    def run_nodes(self, net: Devnet, numbers: range) -> None:
        for number in numbers:
            node = subprocess.Popen(
                [STAGGER, "devnet", "node", "run", str(number), "--dir", net.dir],
                stderr=subprocess.DEVNULL,
            )
            self.addCleanup(node.wait)
            self.addCleanup(node.terminate)

    def moves(
        self, missed: str, kind: str, count: int, *options: str, force: str = "--wait"
    ) -> None:
        """Runs the guide's four steps, and checks that no height is signed twice. `missed` matches
        the output of step 3."""
        net, old, new = self.two(kind, count, *options)
        prepare, stop, look, start = (
            next(iter(find_code_blocks(read_section(PAGE, f"## {heading}"))))
            for heading in (
                "1. New host: a node without the key",
                "2. Old host: stop it for good",
                "3. New host: see that the network does without it",
                "4. New host: start",
            )
        )
        # the devnet has no nodes without a validator: the old one answers
        self.assertIn("well", new.does(prepare))
        said = old.does(stop.replace("--wait", force))
        self.assertRegex(said, "you can stop the node now|the node is stopped")
        self.assertFalse(old.key().exists())
        poll(lambda: re.search(missed, new.does(look)), "the network does without it")
        last = self.signed(net)[-1]
        self.assertIn("in the set", new.does(start))
        poll(lambda: self.signed(net)[-1] > last, "the validator signs on the new host")
        heights = self.signed(net)
        self.assertEqual(len(heights), len(set(heights)), "a height was signed twice")

    def signed(self, net: Devnet) -> list[tuple[int, int]]:
        """Returns the (height, round) of every signature of the validator that moves."""
        mine = net.public["validators"][0]["address"].upper()
        lines = [line.split() for line in (net.dir / "chain/signed").read_text().splitlines()]
        return [
            (int(height), int(turn)) for address, _, height, turn, *_ in lines if address == mine
        ]

    def end(self, *hosts: Host) -> None:
        """Stops the agents and then the nodes; in the other order the agents would restart the
        nodes."""
        for file, field in [(host.place / "pid", 0) for host in hosts] + [
            (host.home / "stagger.pid", 1) for host in hosts
        ]:
            words = file.read_text().split() if file.exists() else []
            if words:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(words[field]), signal.SIGTERM)
                poll(
                    lambda words=words, field=field: not Path(f"/proc/{words[field]}/exe").exists(),
                    "it has ended",
                )
