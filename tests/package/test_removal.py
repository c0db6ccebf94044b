"""Tests what the removal of the package prints, with its script moved into a host's tree."""

import os
import re
import subprocess
from pathlib import Path

from tests.cli.test_setup import DROPIN, Host
from tests.support.net import STAGGER

SCRIPTS = Path(__file__).parents[2] / "node/package/debian"
HOME = "/var/lib/dcl/.node"
# No agent runs, and `setup` looks at the tree.
WRAPPER = """#!/bin/sh
[ "$1" = run ] && exec {program} "$@"
[ "$1 $2 $3 $4" = "setup --give-back --dry-run --config" ] || exit 3
exec {program} "$1" "$2" "$3" "$4" "/$5" --root {root}
"""


class Removal(Host):
    def setUp(self):
        super().setUp()
        self.make_home(HOME)
        self.put("usr/bin/gaiad", "#!/bin/sh\necho 1\n", 0o755)
        self.unit(
            "gaiad.service",
            f"[Service]\nExecStart=/usr/bin/gaiad start --home {HOME}\n"
            "[Install]\nWantedBy=multi-user.target\n",
        )
        bar = self.setup_host("--chain", "cosmos", "--runtime", "process")["next"][0]
        subprocess.run(bar.replace(" /etc/", f" {self.root}/etc/"), shell=True, check=True)
        self.put("stagger", WRAPPER.format(root=self.root, program=Path(STAGGER).resolve()), 0o755)

    def remove(self):
        return self.run_script("prerm", "remove")

    def run_script(self, name, *words):
        script = re.sub("/(etc|run|var)/", r"\1/", (SCRIPTS / name).read_text())
        return subprocess.check_output(
            ["sh", "-c", script, name, *words],
            cwd=self.root,
            text=True,
            env={"PATH": f"{self.root}:{os.environ['PATH']}"},
        )

    def test_the_way_back_needs_neither_the_program_nor_its_unit(self):
        link = self.root / "etc/systemd/system/multi-user.target.wants/stagger.service"
        link.parent.mkdir()
        link.symlink_to("/lib/systemd/system/stagger.service")
        self.put(f"{HOME}/cosmovisor/upgrades/v2/bin/gaiad", "#!/bin/sh\necho 2\n", 0o755)
        (self.root / HOME[1:] / "cosmovisor/current").symlink_to("upgrades/v2")
        lines = [line for line in self.remove().splitlines() if line.startswith("    ")]
        commands = [line.split("#")[0].strip() for line in lines]
        self.assertRegex(
            commands.pop(1), f"cat .* {HOME}/cosmovisor/current/bin/gaiad /usr/bin/gaiad$"
        )
        self.assertEqual(
            commands,
            [
                "rm -f /etc/systemd/system/multi-user.target.wants/stagger.service",
                "rm -f /etc/systemd/system/gaiad.service.d/stagger.conf",
                "systemctl enable gaiad.service",
                "systemctl start --no-block gaiad.service",
            ],
        )

    def test_only_a_node_of_the_agent_is_said_to_have_no_restart(self):
        self.assertIn("nothing starts it again", self.remove())
        units = self.root / "etc/systemd/system"
        (units / "gaiad.service.d/stagger.conf").unlink()
        (units / "multi-user.target.wants").mkdir()
        (units / "multi-user.target.wants/gaiad.service").symlink_to("../gaiad.service")
        stopped = self.remove()
        self.put("proc/77/cmdline", f"/usr/bin/gaiad\0start\0--home\0{HOME}\0")
        self.put("proc/77/cgroup", "0::/system.slice/gaiad.service\n")
        for said in (stopped, self.remove()):
            self.assertEqual(
                said, "stagger: the node belongs to its old unit, and stays as it is\n"
            )

    def test_an_update_removes_a_copied_bar_from_the_agents_service(self):
        kept = "[Unit]\nConditionPathExists=!/srv/stop\n"
        file = self.put(DROPIN, f"{kept}ConditionPathExists=!/\n")
        self.run_script("postinst", "abort-upgrade", "1")
        self.assertEqual(file.read_text(), kept)

    def test_a_purge_takes_only_what_stagger_has_written(self):
        self.put("userdel", "#!/bin/sh\n", 0o755)
        self.put("etc/stagger/second.conf", "")
        own = [self.root / DROPIN] + [
            self.put(f"var/lib/{name}", "")
            for name in ("stagger/journal", "stagger/node.log.1", "stagger-second/journal")
        ]
        own += [
            self.put(f"etc/systemd/system/{name}", "# Written by `stagger setup`\n")
            for name in (
                "stagger-journal.socket",
                "stagger-journal-second@.service",
                "stagger.service.d/journal.conf",
            )
        ]
        operators = [
            self.put(path, "mine\n")
            for path in (
                "var/lib/stagger/restart.sh",
                "var/lib/stagger-copy/signing-state.json",
                "etc/stagger/agent.conf.before-the-move",
                "etc/systemd/system/stagger.service.d/proxy.conf",
                "etc/polkit-1/rules.d/50-stagger-hooks.rules",
            )
        ]
        self.run_script("postrm", "purge")
        self.assertEqual([file for file in own + operators if file.exists()], operators)

    def test_without_a_way_back_it_says_why_and_names_no_command_of_the_program(self):
        (self.root / "etc/systemd/system/gaiad.service").unlink()
        said = self.remove()
        self.assertIn("the file of gaiad.service is missing", said)
        self.assertNotIn("repeat this", said)
        self.assertNotIn("\n    ", said)
