"""The Ansible role patches a validator and two sentries, with the real ansible-playbook and real
agents on a devnet. The hosts are three names for this machine."""

import json
import os
import re
import shutil
import subprocess
import unittest

from tests import SOURCE
from tests.agent import test_group
from tests.support.net import STAGGER, need_stagger

NODES = {"validator": 0, "sentry-a": 4, "sentry-b": 5}


def setUpModule():
    need_stagger()


@unittest.skipUnless(
    shutil.which("ansible-playbook"), "no ansible-playbook: sh tests/setup-debian.sh --real"
)
class Patch(test_group.Case):
    def setUp(self):
        self.start_devnet("cosmos")
        urls = [self.net.urls[number] for number in NODES.values()]
        self.agents = {
            host: self.start_member(
                number, urls, group__validators=urls[0], limits__attempts="1", charter__reserve="0"
            )
            for host, number in NODES.items()
        }
        for agent in self.agents.values():
            self.await_group(agent, 3)
        self.folder = self.agents["validator"].place / "ansible"
        self.file = self.folder / "node"
        for host in NODES:
            (self.folder / host).mkdir(parents=True)

    def play(self, *options, **patch):
        """Runs the role's tasks for a patch. Returns the exit status, each host's result, and the
        hosts that it has changed."""
        hosts = {
            host: {"stagger_first_setup": {"stdout": json.dumps({"config": str(agent.conf)}) + " "}}
            for host, agent in self.agents.items()
        }
        play = {
            "hosts": "all",
            "connection": "local",
            "gather_facts": False,
            "vars": {
                "stagger_found": {"stdout": str(STAGGER)},
                "stagger_patch": {"to": "v9.0.1", "file": str(self.file), **patch},
                "ansible_python_interpreter": "/usr/bin/python3",
            },
            "tasks": [{"import_role": {"name": "stagger", "tasks_from": "patch"}}],
        }
        (self.folder / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
        (self.folder / "play.yml").write_text(json.dumps([play]))
        cache = json.dumps({"stagger_cache": f"{self.folder}/{{{{ inventory_hostname }}}}"})
        settings = {
            "ANSIBLE_ROLES_PATH": str(SOURCE / "node/package/ansible"),
            "ANSIBLE_HOME": str(self.folder),
            "ANSIBLE_REMOTE_TMP": str(self.folder),
            "ANSIBLE_PIPELINING": "1",
            "ANSIBLE_INTERNAL_POLL_INTERVAL": "0.1",
            "LC_ALL": "C.UTF-8",
        }
        done = subprocess.run(
            ["ansible-playbook", "-i", "hosts.json", "-e", cache, *options, "play.yml"],
            cwd=self.folder,
            env=os.environ | settings,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=1500,
            check=False,
        )
        print(done.stdout)
        report = done.stdout.partition("Report each host's result")[2]
        results = dict(re.findall(r'(?s)\[([\w-]+)\].*?"msg": "(\w+):', report))
        changed = set(re.findall(r"(?m)^(\S+) +: ok=\d+ +changed=[1-9]", report))
        return done.returncode, results, changed

    def list_installed(self):
        return [agent.status()["runtime"]["installed"] for agent in self.agents.values()]

    def list_pids(self):
        return [self.net.pid(number) for number in NODES.values()]

    def test_a_check_requests_nothing(self):
        self.net.hand("program", str(self.file), "--software", "v9.0.1")
        pids = self.list_pids()
        self.assertEqual(self.play("--check"), (0, dict.fromkeys(NODES, "requested"), set(NODES)))
        self.assertEqual((self.list_pids(), self.list_installed()), (pids, ["genesis"] * 3))

    def test_the_sentries_go_first_and_a_second_run_changes_nothing(self):
        self.net.hand("program", str(self.file), "--software", "v9.0.1")
        downtimes = self.watch_nodes(list(NODES.values()))
        self.assertEqual(self.play(), (0, dict.fromkeys(NODES, "installed"), set(NODES)))
        downtimes.is_over.set()
        self.assertIn([span[0] for span in downtimes.spans], ([4, 5, 0], [5, 4, 0]))
        self.assertEqual((downtimes.most_down, self.list_installed()), (1, ["v9.0.1"] * 3))

        pids = self.list_pids()
        self.assertEqual(self.play(expected="9s"), (0, dict.fromkeys(NODES, "unchanged"), set()))
        self.assertEqual(self.list_pids(), pids)
        self.assertEqual([agent.status()["errand"] for agent in self.agents.values()], ["none"] * 3)

    def test_a_patch_that_fails_on_a_sentry_reaches_no_other_host_in_either_run(self):
        self.file.write_text('#!/bin/sh\n[ "$1" != start ] || exit 1\necho v9.0.1\n')
        pid = self.net.pid(0)
        for _ in range(2):
            status, results, _changed = self.play()
            self.assertNotEqual(status, 0)
            self.assertEqual(sorted(results.values()), ["failed", "held", "held"])
            self.assertEqual((results["validator"], self.net.pid(0)), ("held", pid))
