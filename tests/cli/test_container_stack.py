"""Tests what commands say about a container like that of KIRA's Compose stack, and about engines
that cannot rehearse. The Engine is a stand-in; tests/real/kira_guide_docker.py has a real one.

pytest tests/cli/test_container_stack.py
"""

import os
import shutil

from tests.cli.test_setup import Host
from tests.support.stack_engine import NAME, StackEngine, make_image_id

WARNING = "the agent cannot restart the node"
PIPED_SECRET = ["sh", "-c", "echo abandon ability | /scaller join"]


class Stack(Host):
    def setUp(self) -> None:
        super().setUp()
        self.make_home("/srv/sekai", chain="kira-1")
        self.sockets = self.root / "var/run"
        self.stack = self.enterContext(
            StackEngine(self.sockets, self.root / "srv/sekai", ["/scaller", "start"])
        )
        self.stack.socket_path.chmod(0o666)
        self.stack.images["upgrade:v2"] = make_image_id("v2")
        self.path = f"{self.sockets}:{os.environ['PATH']}"

    def run_with_settings(self, line: str, docker: str = "") -> str:
        self.write(
            "agent.conf",
            f"[agent]\ndir = {os.getcwd()}/agent\n[runtime]\ndriver = docker\n"
            "[chain]\nnode = http://127.0.0.1:1\n"
            f"[process]\nhome = {self.root}/srv/sekai\n"
            f"[docker]\ncontainer = {NAME}\nsocket = {self.stack.socket_path}\n{docker}",
        )
        done = self.run_command(f"{line} --config agent.conf", env={"PATH": self.path})
        return str(done.out + done.err)

    def test_check_warns_unless_a_command_only_starts_the_node(self) -> None:
        for words in (["/scaller", "start"], ["/scaller", "join", "--remote-signer"]):
            self.stack.words = words
            self.assertNotIn(WARNING, self.run_with_settings("check --json"))
        for words in (["/boot.sh"], PIPED_SECRET):
            self.stack.words = words
            said = self.run_with_settings("check --json")
            self.assertRegex(said, f"{WARNING}.*set docker.start")
            self.assertNotIn("abandon", said)
        self.assertNotIn(WARNING, self.run_with_settings("check --json", "start = /boot.sh\n"))

    def test_check_warns_of_a_setting_that_cannot_start_the_node(self) -> None:
        for command in ("/scaler start", "env GOGC=50 /scaler start", "scaller start", "/sekaid x"):
            said = self.run_with_settings("check --json", f"start = {command}\n")
            self.assertRegex(said, f"{WARNING}.*docker.start")
        for command in ("/scaller start", "env GOGC=50 /sekaid start", "/boot.sh"):
            said = self.run_with_settings("check --json", f"start = {command}\n")
            self.assertNotIn(WARNING, said)
        self.assertEqual({words[0] for words in self.stack.execs}, {"sh"})
        self.assertTrue(self.stack.words)

    def test_setup_warns_too(self) -> None:
        self.stack.containers[0]["Mounts"][0]["Source"] = "/srv/sekai"

        def list_notes(*options: str) -> str:
            return " ".join(self.setup_host("--dry-run", "--chain", "cosmos", *options)["notes"])

        self.assertNotIn(WARNING, list_notes())
        self.stack.words = ["/boot.sh"]
        self.assertIn(f"warning: {WARNING}", list_notes())
        self.assertNotIn(WARNING, list_notes("--docker-start", "/scaller start"))

    def test_the_binary_behind_scaller_is_found_without_an_agent(self) -> None:
        self.run_with_settings("upgrade rehearse --name v2")
        self.assertIn("--entrypoint=/sekaid ", (self.sockets / "calls").read_text())

    def test_an_engine_with_other_user_ids_says_why_it_cannot_rehearse(self) -> None:
        for option, reason in (("name=rootless", "is rootless"), ("name=userns", "userns-remap")):
            self.stack.security_options = ["name=seccomp,profile=default", option]
            self.assertRegex(
                self.run_with_settings("upgrade rehearse --name v2"), f"cannot rehearse.*{reason}"
            )
        self.assertFalse((self.sockets / "calls").exists())

    def test_podman_gets_the_option_that_all_its_releases_know(self) -> None:
        shutil.copy(self.sockets / "docker", self.sockets / "podman")
        (self.sockets / "docker").write_text('#!/bin/sh\nexec /usr/bin/podman "$@"\n')
        self.run_with_settings(f"upgrade prepare --name v2 --image {make_image_id('v2')}")
        self.run_with_settings("upgrade rehearse --name v2")
        calls = (self.sockets / "calls").read_text()
        self.assertRegex(calls, r"(?s)^--url unix://\S+ tag .*\n--url=unix://\S+ run ")
        self.assertNotIn("--host", calls)
