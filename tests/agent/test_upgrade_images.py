"""Tests KIRA's upgrades and restarts with the driver `docker`, in a container like that of KIRA's
Compose stack. The Engine is a stand-in, and the node is one of a devnet.

pytest tests/agent/test_upgrade_images.py
"""

import os
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

from tests.support.agent_case import Agent
from tests.support.net import Devnet, need_stagger
from tests.support.stack_engine import NAME, StackEngine, make_image_id

ROLLING = ("--instate", "--skip-handler")
OWN, PLANNED = make_image_id("own"), make_image_id("planned")
IN_REGISTRY = f"example.org/sekai@{make_image_id('manifest')}"
RESOURCE = ("--resource", f"sekai,{IN_REGISTRY},v2,")


def setUpModule() -> None:
    need_stagger()


class Images(unittest.TestCase):
    def start(self, *words: str, knows_home: bool = True) -> None:
        times = ("--block-time", "1s", "--proposal-time", "20s", "--enactment-time", "1s")
        self.net = self.enterContext(Devnet("kira", 4, *times))
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.engine = self.enterContext(StackEngine(folder, self.net.home_of(0), list(words)))
        self.engine.on_node = lambda what: self.net.node(what, 0)
        self.engine.images["own"], self.engine.registry[IN_REGISTRY] = OWN, PLANNED
        settings = {
            "chain.others": self.net.urls[1],
            "runtime.driver": "docker",
            "docker.container": NAME,
            "docker.socket": self.engine.socket_path,
        } | ({"process.home": self.net.home_of(0)} if knows_home else {"process.backups": "0"})
        path = f"{folder}:{os.environ['PATH']}"
        self.addCleanup(os.environ.update, PATH=os.environ["PATH"])
        os.environ["PATH"] = path
        self.agent = self.enterContext(Agent(self.net, 0, settings, {"PATH": path}))
        self.agent.start().runs()

    def type(self, *words: str) -> str:
        status, said = self.agent.command(*words)
        self.assertEqual(status, 0, said)
        return str(said)

    def propose(self, *options: str, proposal: int = 1, confirms: bool = True) -> None:
        """All vote YES, and this host's operator confirms the plan during the vote."""
        due = str(int(time.time()) + 86400)
        self.type("tx", "submit-upgrade", "--name=v2", "--upgrade-time", due, *options, "--wait")
        self.vote(proposal)
        if confirms:
            self.type("upgrade", "go")

    def vote(self, proposal: int) -> None:
        for number in range(self.net.count):
            with Agent(self.net, number) as voter:
                vote = ("tx", "vote", f"--proposal={proposal}", "--option=yes", "--wait")
                status, said = voter.command(*vote)
                self.assertEqual(status, 0, said)

    def wait_for_row(self, name: str, state: str, phase: str) -> Any:
        def find_row() -> Any:
            checklist = self.agent.status().get("checklist") or {}
            rows = checklist["rows"] if checklist.get("phase") == phase else []
            return next((row for row in rows if (row["name"], row["state"]) == (name, state)), None)

        return self.agent.asked(find_row, f"the row {name} is {state}")

    def prepare(self) -> None:
        self.type("upgrade", "prepare", "--name", "v2", "--image", OWN)

    def wait_until_installed(self, image: str) -> None:
        self.agent.asked(lambda: self.engine.read_installed_image() == image, "the image runs")
        self.wait_for_row("install", "ok", "ahead")
        self.agent.stop()
        self.agent.start().runs()
        self.wait_for_row("install", "ok", "ahead")
        self.assertEqual(self.engine.created, 2)

    def test_a_rolling_plan_without_resources_installs_the_prepared_image(self) -> None:
        self.start("/scaller", "join", "--rpc-node", "example.org:26657")
        self.propose(*ROLLING)
        self.assertIn("--image IMAGE", self.wait_for_row("binary", "missing", "ahead")["command"])
        self.prepare()
        self.wait_until_installed(OWN)
        self.assertEqual(self.engine.words, ["/scaller", "start"])
        self.assertFalse([words for words in self.engine.execs if "join" in words])

    def test_the_image_of_a_rolling_plan_is_pulled(self) -> None:
        self.start("/scaller", "start")
        self.propose(*ROLLING, *RESOURCE)
        self.wait_until_installed(PLANNED)

    def test_an_image_that_is_prepared_in_the_vote_comes_before_the_plans(self) -> None:
        self.start("/scaller", "start")
        self.prepare()
        self.propose(*ROLLING, *RESOURCE)
        self.assertIsNone(self.wait_for_row("binary", "not tried", "proposed")["command"])
        self.wait_until_installed(OWN)

    def prepare_first_plan(self, *options: str) -> None:
        self.start("/scaller", "start")
        self.prepare()
        self.propose(*options, confirms=False)
        self.wait_for_row("binary", "ok", "ahead")

    def replace_plan(self, *options: str) -> None:
        self.prepare_first_plan(*options)
        self.propose(*ROLLING, *RESOURCE, proposal=2, confirms=False)

    def test_the_image_for_a_cancelled_plan_yields_to_that_of_the_new_one(self) -> None:
        self.prepare_first_plan(*ROLLING)
        self.type("tx", "cancel-upgrade", "--name=v2", "--wait")
        self.vote(2)
        self.agent.says("upgrade v2 was cancelled")
        self.agent.stop()
        self.agent.start().runs()
        self.propose(*ROLLING, *RESOURCE, proposal=3)
        self.agent.says("has other resources than the earlier plan")
        self.wait_until_installed(PLANNED)

    def test_the_image_for_a_replaced_switch_yields_too(self) -> None:
        self.replace_plan("--instate")
        self.agent.says("the chain does not halt for it")
        self.type("upgrade", "go")
        self.wait_until_installed(PLANNED)

    def test_the_image_for_a_replaced_switch_yields_to_that_of_a_new_switch(self) -> None:
        self.prepare_first_plan("--instate")
        self.engine.images[IN_REGISTRY] = PLANNED  # the stand-in's command does not pull
        self.propose("--instate", *RESOURCE, proposal=2, confirms=False)
        self.agent.says("that of an earlier plan")
        self.agent.asked(lambda: self.engine.find_image("upgrade:v2") == PLANNED, "the tag moves")
        self.wait_for_row("binary", "ok", "ahead")

    def test_an_image_that_is_prepared_for_the_new_plan_is_installed(self) -> None:
        self.replace_plan(*ROLLING)
        second = self.engine.images["second"] = make_image_id("second")
        self.type("upgrade", "prepare", "--name", "v2", "--image", second)
        self.agent.says("has other resources than the earlier plan")
        self.wait_for_row("binary", "ok", "ahead")
        self.agent.stop()
        self.agent.start().runs()
        self.type("upgrade", "go")
        self.wait_until_installed(second)

    def test_an_engine_that_cannot_rehearse_says_why_in_the_row(self) -> None:
        self.start("/scaller", "start")
        self.engine.security_options = ["name=rootless"]
        self.prepare()
        self.propose("--instate")
        self.agent.says("cannot rehearse")
        self.assertIn("is rootless", self.wait_for_row("rehearsal", "not tried", "ahead")["reason"])

    def test_a_turn_that_is_refused_is_reported_until_its_cause_is_gone(self) -> None:
        self.start("/scaller", "start")
        shared = {"NetworkMode": f"container:{self.engine.containers[0]['Id']}"}
        self.engine.neighbours = [{"Id": "ab", "Names": ["/proxy"], "HostConfig": shared}]
        self.propose(*ROLLING, *RESOURCE)
        self.assertIn("shared by proxy", self.wait_for_row("host", "not ready", "ahead")["reason"])
        self.wait_for_row("install", "waits", "ahead")
        self.assertNotEqual(self.agent.command("status", "--check")[0], 0)
        self.engine.neighbours = []
        self.wait_until_installed(PLANNED)

    def test_a_switch_shows_the_images_version_and_the_early_confirmation(self) -> None:
        self.start("/scaller", "start")
        self.prepare()
        self.propose("--instate")
        self.agent.forget()
        self.assertRegex(self.wait_for_row("binary", "ok", "ahead")["reason"], "runs here: v9$")
        self.assertNotRegex("\n".join(self.agent.lines()), "not confirmed|your confirmation")

    def wait_until_patch_could_skip_turn(self) -> None:
        line = ("reboot", "--to", "own", "--now", "--dry-run")
        self.agent.asked(lambda: self.agent.command(*line)[0] == 0, "the others are seen to sign")

    def test_a_patch_is_refused_until_compose_would_keep_it(self) -> None:
        self.start("/scaller", "start")
        self.wait_until_patch_could_skip_turn()
        folder = self.engine.folder
        labels = {"project": "p", "service": "sekai", "project.working_dir": str(folder)}
        labels["project.config_files"] = str(folder / "compose.yml")
        self.engine.containers[0]["Config"]["Labels"] = {
            f"com.docker.compose.{name}": value for name, value in labels.items()
        }
        (folder / "compose.yml").touch()
        for options in ((), ("--now",), ("--dry-run",)):
            status, said = self.agent.command("reboot", "--to", "own", "--json", *options)
            self.assertEqual((status, '"compose"' in said), (2, True), said)
        self.type("reboot", "--dry-run")
        self.type("reboot", "--to", "own", "--force", "--dry-run")
        override = folder / "compose.override.yml"
        override.write_text("# Written by `stagger setup`\nservices: {}\n")  # as by 0.8.0
        self.agent.stop()
        self.agent.start().runs()
        self.agent.asked(lambda: '"sekai": {}' in override.read_text(), "the service is named")
        override.write_text("# Written by `stagger setup`\n" + "# a long text\n" * 30)
        self.type("reboot", "--to", "own", "--wait")
        self.assertRegex(override.read_text(), r'"sekai":\s+image: "own"\n\Z')
        self.type("rollback", "--wait")
        self.assertIn(make_image_id("first"), override.read_text())
        override.unlink()
        self.net.node("stop", 0)
        self.agent.asked(
            lambda: self.agent.command("reboot", "--to", "own", "--dry-run")[0] == 0,
            "a node that is down can be patched",
        )

    def test_a_container_is_not_replaced_if_its_home_would_stay_behind(self) -> None:
        self.start("/scaller", "start", knows_home=False)
        container = self.engine.containers[0]
        self.wait_until_patch_could_skip_turn()
        container["Args"] = ["wait", "--home=/sekai/node"]
        self.type("reboot", "--to", "own", "--dry-run")
        for change in ({"Args": ["wait", "--home", "/node"]}, {"Args": ["wait"], "Mounts": []}):
            container |= change
            self.agent.stop()  # no Engine changes these in a container, so no event tells of it
            self.agent.start().runs()
            for options in ((), ("--to", "own"), ("--to", "own", "--now")):
                status, said = self.agent.command("reboot", "--json", *options)
                self.assertEqual((status, '"cannot-start"' in said), (2, True), said)
        self.type("reboot", "--force", "--dry-run")

    def test_without_a_safe_command_only_a_forced_restart_stops_the_node(self) -> None:
        self.start("/boot.sh")
        self.propose("--instate")
        self.assertIn("docker.start", self.wait_for_row("host", "not ready", "ahead")["reason"])
        for options in ((), ("--now",)):
            status, said = self.agent.command("reboot", *options)
            self.assertNotEqual(status, 0)
            self.assertIn("set docker.start", said)
        self.assertEqual(self.engine.execs, [])
        self.type("reboot", "--force")
        self.agent.says("start the node in it")
        self.assertEqual([words[0] for words in self.engine.execs], ["sh"])

    def test_without_a_safe_command_a_maintenance_still_stops_the_node(self) -> None:
        self.start("/boot.sh")
        self.type("pause", "--stop", "--reason", "disk", "--wait")
        self.assertEqual([words[0] for words in self.engine.execs], ["sh"])
        self.type("unpause")
        self.agent.asked(
            lambda: "start the node yourself" in self.agent.command("status")[1], "status says so"
        )

    def test_an_image_without_its_loader_gets_no_turn(self) -> None:
        self.start("/scaller", "start")
        with (self.engine.folder / "docker").open("a") as client:
            client.write('[ "$2" != run ] || ! echo exec /sekaid: no such file or directory\n')
        self.prepare()
        self.propose(*ROLLING)
        self.agent.says("does not run here: exec /sekaid: no such file")
        self.wait_for_row("install", "waits", "ahead")
