"""Tests that a refusal or a status names the command that helps. They need the virtual clock."""

import json
import unittest

from tests.runbook.world import World


class Hints(unittest.TestCase):
    def start(self, chain: str = "cosmos", **settings: str) -> None:
        self.world = self.enterContext(World(chain))
        self.net = self.world.devnet()
        self.agent = self.world.ready(0, self.world.in_its_hands(0, **settings))

    def assert_refused(self, line: str, says: str) -> None:
        done = self.world.run(0, line)
        self.assertNotEqual(done.returncode, 0, done)
        self.assertRegex(" ".join((done.stdout + done.stderr).split()), says)

    def test_commands_next_to_a_running_node(self) -> None:
        self.start(process__backups="1")
        self.assert_refused("stagger reboot --to v9", "stagger reboot --to v9 --file FILE")
        self.assert_refused("stagger backup make", "stagger pause --stop")
        self.world.bring(0, "v2")
        self.assert_refused("stagger upgrade rehearse --name v2", "stagger upgrade status")
        self.assertFalse((self.net.home_of(0) / "data-rehearsal").exists())
        said = self.world.run(0, "stagger upgrade prepare --name v2 --height 900000").stdout
        self.assertRegex(said, r"\d{4}-\d\d-\d\d.\d\d:\d\d UTC")
        self.agent.write(process__args=f"run start --home {self.net.home_of(0)}")
        self.assert_refused("stagger check", "begin with `start`")

    def test_a_plan_with_a_download_needs_only_a_plain_prepare(self) -> None:
        self.start("dcl")
        source = f"{self.net.urls[1]}/node?checksum=sha256:{'a' * 64}"
        for number, (name, info) in enumerate(
            [("v1.6", json.dumps({"binaries": {"any": source}})), ("v1.7", "none")]
        ):
            plan = ("--name", name, "--height", str(100000 + number), "--info", info)
            self.world.tx([1], "propose-upgrade", *plan)
            self.world.tx([2], "approve-upgrade", "--name", name)
            command = "stagger upgrade prepare" + (f" --name {name} --file FILE" if number else "")
            self.world.wait_for(says=f"`{command}`")

    def test_a_node_that_the_agent_does_not_run_might_lack_its_signer(self) -> None:
        self.world = self.enterContext(World("cosmos"))
        home = self.world.devnet().home_of(0)
        self.world.ready(0, {"process.home": home})
        self.world.net.node("stop", 0)
        self.assertNotIn("remote signer", self.world.wait_for("node-silent"))
        config = home / "config/config.toml"
        config.write_text('priv_validator_laddr = "tcp://127.0.0.1:1"\n' + config.read_text())
        self.world.wait_for("node-silent", says="remote signer")
