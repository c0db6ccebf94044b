"""Tests the archive's image, run by its compose.yaml next to a node in a different container:
`stagger setup` writes a configuration there, and the node is restarted. Docker and Compose are
real; the node is a devnet's.
"""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.package.scratch import packages
from tests.package.test_notices import CERTIFICATES, find_gaps, read_linked
from tests.support.docker_engine import Engine, Missing
from tests.support.net import Devnet, poll, skip

# No container gets a network of its own here, since that would change this machine's.
HERE = """services:
  stagger:
    network_mode: host
    volumes: ["{socket}:/var/run/docker.sock"]
"""


class Image(unittest.TestCase):
    def setUp(self):
        self.engine = Engine()
        self.addCleanup(self.engine.close)
        try:
            self.engine.start()
        except Missing as why:
            self.skipTest(str(why))
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="stagger-image-")))
        subprocess.run(["tar", "-C", folder, "-xzf", packages()[1]], check=True)
        self.archive = next(folder.glob("stagger_*"))
        (folder / "here.yaml").write_text(HERE.format(socket=self.engine.path))
        self.words = [
            "docker-compose",
            "-p",
            "test",
            "-f",
            self.archive / "compose.yaml",
            "-f",
            folder / "here.yaml",
        ]

    def ask(self, *words, **more):
        """Runs docker-compose against the test's engine, and returns the finished process."""
        return subprocess.run(
            [*self.words, *words],
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
            env={**os.environ, "DOCKER_HOST": f"unix://{self.engine.path}"},
            **more,
        )

    def compose(self, *words, **more):
        """Runs docker-compose, asserts that it succeeds, and returns its output."""
        done = self.ask(*words, **more)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def stagger(self, *words):
        """Runs a stagger command in the agent's container."""
        return self.compose("exec", "-T", "stagger", "/usr/bin/stagger", *words)

    def test_it_has_the_notices(self):
        self.compose("build")
        docker = f"docker -H unix://{self.engine.path}"
        subprocess.run(
            ["sh", "-ec", f'{docker} export "$({docker} create stagger)" | tar -x usr/share/doc'],
            cwd=self.archive,
            check=True,
        )
        self.assertEqual(
            find_gaps(
                self.archive / "usr/share/doc/stagger/licences", read_linked() | CERTIFICATES
            ),
            [],
        )

    def test_a_reboot(self):
        self.compose("build")
        net = self.enterContext(Devnet("kira", 4, "--block-time", "300ms"))
        net.node("stop", 0)
        host = {
            "NetworkMode": "host",
            "Binds": [f"{net.dir}:{net.dir}"],
            "RestartPolicy": {"Name": "unless-stopped"},
        }
        before = self.engine.create(
            "validator",
            "stagger",
            Cmd=["devnet", "node", "run", "0", "--dir", str(net.dir)],
            HostConfig=host,
        )
        self.engine.run("validator")
        said = self.compose(
            "run",
            "--rm",
            "-T",
            "stagger",
            "setup",
            "--yes",
            "--import",
            "-",
            "--node",
            net.urls[0],
            "--others",
            ",".join(net.urls[1:]),
            "--runtime",
            "docker",
            "--docker-container",
            "validator",
            input=(net.dir / "node/0/account.key").read_text(),
        )
        self.assertIn("The configuration is good.", said)
        self.compose("up", "-d", "stagger")
        poll(
            lambda: self.ask("exec", "-T", "stagger", "/usr/bin/stagger", "status").returncode == 0,
            "the agent answers",
            300,
            0.2,
        )
        self.assertIn("in the set again", self.stagger("reboot", "--wait", "--timeout", "5m"))
        self.assertNotEqual(self.engine.container("validator")["Id"], before)
        self.assertIn("4 of 4 live", self.stagger("status", "--check"))
        self.assertEqual(sorted(self.engine.running()), ["test_stagger_1", "validator"])


def setUpModule():
    if not shutil.which("docker-compose"):
        skip("there is no docker-compose")
