"""Tests compatibility with releases: the commands, options and settings of the last one still
exist, and the stored data of all still open.

The classes GoingOn (a network and its agents), Situations and Consumer (a program that takes coord/
by FetchContent) are slow.

Each folder of $STAGGER_SHARED/released is named after the commit that it comes from. Skipped where
there is none.
"""

import collections
import json
import os
import re
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
from tests.support.net import GONE, STAGGER, ask, poll, skip
from tests.support.releases import LAST_RELEASE

RELEASES = sorted(
    (Path(os.environ.get("STAGGER_SHARED") or SOURCE.parent / "shared") / "released").glob(
        "*/offers.txt"
    )
)
LAST = [release for release in RELEASES if LAST_RELEASE.startswith(release.parent.name)]
MADE_IN = "/srv/demo"  # the folder in which the stored demo was created
FIRST_PORT, COSMOS_PORT = 26600, 26700


def run_command(*words, **more):
    return subprocess.run(
        [str(word) for word in words],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
        **more,
    )


def unpack_demo(release, folder):
    """Unpacks a release's stored demo into `folder`, rewrites its paths for that place, and returns
    its path."""
    with tarfile.open(release.parent / "stored.tar.gz") as stored:
        stored.extractall(folder, filter="fully_trusted")  # It has absolute links.
    demo = Path(folder) / "demo"
    for path in [
        *demo.glob("agent/*/agent.conf"),
        *demo.glob("cosmos/agent.conf"),
        *demo.glob("node/*/cosmovisor/*/bin/node"),
        *demo.glob("node/*/cosmovisor/upgrades/*/bin/node"),
    ]:
        path.write_text(path.read_text().replace(MADE_IN, str(demo)))
    return demo


def read_expected_values(release):
    """Returns the values recorded with a release's stored data: account, height, upgrades."""
    return dict(
        line.split("=", 1) for line in (release.parent / "expected").read_text().splitlines()
    )


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="stagger-released-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)


class Offers(Case):
    def test_every_command_option_and_setting(self):
        self.assertTrue(LAST)
        for release in LAST:
            options, settings = collections.defaultdict(set), set()
            for line in release.read_text().splitlines():
                words = line.split()
                if words[0] == "setting":
                    settings.add(words[1])
                else:
                    command = tuple(word for word in words if not word.startswith("--"))
                    options[command] |= set(words) - set(command)
            for command, wanted in options.items():
                said = run_command(STAGGER, *command, "--help", "--all")
                self.assertEqual(said.returncode, 0, f"{command}: {said.stdout}")
                self.assertEqual(
                    wanted - set(re.findall(r"--[a-z][a-z-]*", said.stdout)), set(), command
                )
            known = re.findall(
                r"\[([a-z_.]+)\]", run_command(STAGGER, "run", "--help", "--all").stdout
            )
            self.assertEqual(settings - set(known), set())


class Stored(Case):
    def test_keys_and_journals(self):
        for release in RELEASES:
            demo = unpack_demo(release, self.folder / release.parent.name)
            shown = run_command(STAGGER, "keys", "show", "operator", "--keys-dir", demo / "keys")
            self.assertIn(read_expected_values(release)["account"], shown.stdout)
            secret = demo / "secret"
            secret.write_text("correct horse\n")
            secret.chmod(0o600)
            signed = run_command(
                STAGGER,
                "tx",
                "pause",
                "--offline",
                "--chain",
                "kira",
                "--chain-id",
                "x-1",
                "--account-number",
                1,
                "--sequence",
                1,
                "--fee",
                "100ukex",
                "--gas",
                200000,
                "--timeout-height",
                9,
                "--json",
                "--key",
                "operator",
                "--keys-dir",
                demo / "keys",
                "--passphrase-file",
                secret,
            )
            self.assertEqual(signed.returncode, 0, signed.stdout)
            agents = [*demo.glob("agent/*/journal"), *demo.glob("cosmos/agent/journal")]
            self.assertTrue(agents)
            for journal in agents:
                said = run_command(STAGGER, "replay", journal)
                self.assertEqual(said.returncode, 0, said.stdout[-800:])
                self.assertIn("the same effects in every one", said.stdout)

    def test_history(self):
        for release in RELEASES:
            demo = unpack_demo(release, self.folder / release.parent.name)
            said = subprocess.run(
                [STAGGER, "upgrade", "history", "--json", "--config", demo / "agent/0/agent.conf"],
                check=False,
                capture_output=True,
                text=True,
            )
            upgrades = [
                ":".join(
                    [
                        one["name"],
                        *([one["before"]["name"]] if one.get("before") else []),
                        one["verdict"],
                    ]
                )
                for one in json.loads(said.stdout or '{"upgrades": []}')["upgrades"]
            ]
            self.assertEqual(" ".join(upgrades), read_expected_values(release)["upgrades"], said)


class GoingOn(Case):
    """The demo's networks and their agents resume from the stored data."""

    def test_devnet_and_agents(self):
        for release in RELEASES:
            demo = unpack_demo(release, self.folder / release.parent.name)
            self.goes_on(
                demo / "net",
                FIRST_PORT,
                int(read_expected_values(release)["height"]),
                {conf: conf.parent for conf in sorted(demo.glob("agent/*/agent.conf"))},
            )
            if (demo / "cosmos").exists():
                kept = json.loads(
                    (demo / "cosmos/net/node/0/data/priv_validator_state.json").read_text()
                )
                self.goes_on(
                    demo / "cosmos/net",
                    COSMOS_PORT,
                    int(kept["height"]),
                    {demo / "cosmos/agent.conf": demo / "cosmos/agent"},
                )

    def goes_on(self, net, port, height, agents):
        """Starts a stored devnet and its agents, and checks that it passes `height`. `agents` maps
        configurations to folders."""
        processes = [
            subprocess.Popen([STAGGER, "devnet", "--dir", str(net)], stdout=subprocess.DEVNULL)
        ]
        try:
            processes += [
                subprocess.Popen(
                    [STAGGER, "run", "--config", str(conf)],
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                )
                for conf in agents
            ]
            poll(
                lambda: (
                    int(
                        ask(f"http://127.0.0.1:{port}", "status")["sync_info"][
                            "latest_block_height"
                        ]
                    )
                    > height
                ),
                "the network goes on",
                120,
            )
            for conf, folder in agents.items():
                identity = json.loads((folder / "agent.json").read_text())
                said = poll(
                    lambda conf=conf: self.status(conf),
                    f"the agent of {conf} works again",
                    120,
                    0.5,
                )
                self.assertIn(said["chain_id"], identity.values())
        finally:
            for process in reversed(processes):
                process.terminate()
            for process in processes:
                process.wait()

    def status(self, conf):
        said = run_command(STAGGER, "status", "--json", "--config", conf)
        if said.returncode:
            raise GONE[0](said.stdout)
        return json.loads(said.stdout)


class Situations(Case):
    """Agents continue from what each release has stored in a trial, a halt, a restore and so on.
    The script that comes with the data judges that, in namespaces of its own."""

    def copy_without_key_mark(self, release):
        """Returns a copy of the release's data without the file `signs-elsewhere`. The script would
        remove that file, which releases no key. Without it, the script types `unpause`."""
        copy = self.folder / release.name
        copy.mkdir()
        with (
            tarfile.open(release / "stored.tar.gz") as stored,
            tarfile.open(copy / "stored.tar.gz", "w:gz", compresslevel=1) as kept,
        ):
            for member in stored:
                if not member.name.endswith("/signs-elsewhere"):
                    kept.addfile(member, stored.extractfile(member) if member.isfile() else None)
        return copy

    @unittest.skipIf(os.geteuid(), "only root can make the namespaces")
    def test_each_goes_on(self):
        for release in RELEASES:
            top = release.parents[1]
            with self.subTest(release=release.parent.name):
                data = self.copy_without_key_mark(release.parent)
                # Debian's Python, since from 3.14 on tarfile refuses the samples' absolute links.
                words = ["/usr/bin/python3", "-B", top / "opens.py", STAGGER, data]
                done = run_command(top / "compare/ns", *words)
                self.assertEqual(done.returncode, 0, done.stdout)


class Consumer(Case):
    """A program that was written against coord/ and takes it from git."""

    def test_it_builds_and_says_the_same(self):
        commit = run_command("git", "-C", SOURCE, "rev-parse", "HEAD").stdout.strip()
        self.assertTrue(LAST)
        for release in LAST:
            build = self.folder / release.parent.name
            for words in (
                [
                    "cmake",
                    "-S",
                    release.parent / "consumer",
                    "-B",
                    build,
                    f"-DSTAGGER_URL=file://{SOURCE}",
                    f"-DSTAGGER_COMMIT={commit}",
                ],
                ["cmake", "--build", build, "--target", "consumer"],
            ):
                done = run_command(*words)
                self.assertEqual(done.returncode, 0, done.stdout[-1500:])
            self.assertEqual(
                run_command(build / "consumer").stdout,
                (release.parent / "consumer" / "expected.txt").read_text(),
            )


def setUpModule():
    if not RELEASES:
        skip("there are no released files")
