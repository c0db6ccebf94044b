"""Tests which unit `stagger setup` takes for the node's, and which steps `--start` and
`--give-back` choose, on hosts that are file trees. The chaos test and tests/real carry those steps
out.

pytest tests/cli/test_setup_start.py
"""

import os
import shutil
import subprocess

from tests.cli.test_setup import CONF, DROPIN, RULES, Host

HOME = "/var/lib/dcl/.node"
NODE = f"/usr/bin/noded start --home {HOME}"
VARIABLES = f"DAEMON_NAME=noded DAEMON_HOME={HOME}"
INSTALL = "[Install]\nWantedBy=multi-user.target\n"
UNITS = "etc/systemd/system"
START_BAR = "[Unit]\nRefuseManualStart=yes\nConditionPathExists=!/\n"


class NodeHost(Host):
    def setUp(self):
        super().setUp()
        self.make_home(HOME)
        self.put("usr/bin/noded", "#!/bin/sh\necho 1\n", 0o755)
        self.put(
            "lib/systemd/system/stagger.service", "[Service]\nExecStart=stagger run\n" + INSTALL
        )

    def add_process(self, pid, command, unit, parent=1, variables=""):
        self.put(f"proc/{pid}/cmdline", command.replace(" ", "\0").encode() + b"\0")
        self.put(f"proc/{pid}/environ", variables.replace(" ", "\0").encode() + b"\0")
        self.put(f"proc/{pid}/stat", f"{pid} (x) S {parent} 1 1")
        self.put(f"proc/{pid}/cgroup", f"0::/system.slice/{unit}\n")

    def enable(self, unit):
        link = self.root / UNITS / "multi-user.target.wants" / unit
        link.parent.mkdir(exist_ok=True)
        link.symlink_to(f"/{UNITS}/{unit}")

    def configure(self, *words, status=0):
        return self.setup_host("--chain", "cosmos", *words, status=status)

    def list_commands(self, *words):
        said = self.succeeds(self.words("--yes", "--dry-run", *words)).out
        steps = said.partition("The steps would be:\n")[2]
        return [line.partition("    #")[0].strip() for line in steps.splitlines()]


class WhichUnit(NodeHost):
    def run_in_wrapper(self):
        self.unit("wrapped.service", "[Service]\nExecStart=/opt/launcher --profile main\n")
        self.add_process(70, "/opt/launcher --profile main", "wrapped.service")
        self.add_process(77, NODE, "wrapped.service", parent=70)

    def test_a_wrapper_that_runs_nothing_else(self):
        self.run_in_wrapper()
        self.add_process(78, "/usr/bin/helper", "wrapped.service", parent=77)
        self.assertEqual(self.configure()["node"]["unit"], "wrapped.service")

    def test_a_wrapper_with_other_processes_has_to_be_named(self):
        self.run_in_wrapper()
        self.add_process(71, "/usr/bin/other-daemon", "wrapped.service", parent=70)
        self.assertIn("`--systemd-unit wrapped.service`", self.configure(status=1).err)
        self.assertFalse((self.root / CONF).exists())
        self.assertEqual(self.configure("--systemd-unit", "wrapped")["runtime"], "systemd")
        self.assertFalse(self.configure()["changed"])

    def test_a_general_service_is_known_by_its_whole_name(self):
        for unit in (
            "cronosd",
            "sshnode",
            "dockerized",
            "staggered",
            "supervisor-node",
            "a.services",
        ):
            with self.subTest(unit):
                self.add_process(77, NODE, f"{unit}.service")
                self.assertEqual(self.configure("--dry-run")["node"]["unit"], f"{unit}.service")
        for unit in ("cron", "crond", "ssh", "sshd@7-host", "docker", "supervisord", "stagger@b"):
            with self.subTest(unit):
                self.add_process(77, NODE, f"{unit}.service")
                self.assertEqual(self.configure("--dry-run")["node"]["unit"], "")

    def test_a_remote_shell_is_no_unit(self):
        self.unit("remote.service", "[Service]\nExecStart=/usr/sbin/remote\n")
        self.add_process(60, "/usr/sbin/remote", "remote.service")
        self.add_process(61, "-bash", "remote.service", parent=60)
        for parent in (61, 1):
            with self.subTest(parent):
                self.add_process(77, NODE, "remote.service", parent)
                said = self.configure("--dry-run")
                self.assertEqual((said["runtime"], said["node"]["unit"]), ("process", ""))
                self.assertIn("runs inside remote.service", " ".join(said["notes"]))
                self.assertNotIn("remote", " ".join(said["next"]))

    def test_cosmovisors_variables_make_no_node_of_an_agent_a_shell_or_a_sidecar(self):
        self.put(f"{HOME}/cosmovisor/genesis/bin/noded", "#!/bin/sh\n", 0o755)
        self.put("usr/bin/run-agent", "#!/bin/sh\nexec /usr/bin/stagger run\n", 0o755)
        for name, command in (
            ("agent", "/usr/bin/run-agent"),
            ("backup", "/usr/bin/exporter"),
            ("visor", "/usr/bin/cosmovisor run start"),
        ):
            self.unit(
                f"{name}.service", f"[Service]\nEnvironment={VARIABLES}\nExecStart={command}\n"
            )
        self.add_process(50, "/usr/bin/stagger run", "agent.service", variables=VARIABLES)
        self.add_process(51, "-bash", "session-1.scope", variables=VARIABLES)
        for _ in range(2):
            said = self.configure()
            self.assertEqual(said["node"]["unit"], "visor.service")
            printed = " ".join(said["notes"] + said["next"] + self.list_commands("--start"))
            self.assertNotRegex(printed, r"(agent|backup|stagger)\.service\.d|kill ")


class TransientUnit(NodeHost):
    def setUp(self):
        super().setUp()
        self.put(
            "run/systemd/transient/run-u7.service",
            f"[Service]\nLimitNOFILE=50000\nExecStart=\nExecStart={NODE}\n",
        )
        self.add_process(77, NODE, "run-u7.service")

    def test_the_driver_systemd_is_refused(self):
        for words in ([], ["--runtime", "systemd", "--systemd-unit", "run-u7"]):
            self.assertIn("`stagger setup --runtime process`", self.configure(*words, status=1).err)
        self.assertFalse((self.root / CONF).exists())

    def test_the_take_over_bars_nothing_and_promises_no_way_back(self):
        said = self.succeeds(self.words("--yes", "--chain", "cosmos", "--runtime", "process")).out
        self.assertIn("no unit to go back to", said)
        self.assertNotIn("--give-back", said)
        self.assertIn("LimitNOFILE=50000", (self.root / DROPIN).read_text())
        self.assertNotIn("RefuseManual", " ".join(self.configure()["next"]))
        self.assertEqual(
            self.list_commands("--start"),
            [
                "systemctl enable stagger.service",
                "systemctl stop run-u7.service",
                "systemctl start --no-block stagger.service",
            ],
        )
        back = ("--give-back", "--dry-run")
        self.assertIn("no unit starts the node", self.setup_host(*back, status=2).err)
        self.assertIn("transient", self.setup_host(*back, "--systemd-unit", "run-u7", status=2).err)


class OperatorsScript(NodeHost):
    def setUp(self):
        super().setUp()
        self.add_process(70, "/bin/bash /opt/run.sh --token secret", "session-1.scope")
        self.add_process(77, NODE, "session-1.scope", parent=70)
        self.start = ("--start", "--dry-run", "--chain", "cosmos", "--runtime", "process")

    def test_the_dry_run_names_the_script_that_ends(self):
        self.assertIn("kill 70 77", self.list_commands(self.start[0], *self.start[2:]))
        steps = " ".join(self.setup_host(*self.start)["steps"])
        self.assertIn("/opt/run.sh", steps)
        self.assertNotIn("secret", steps)

    def test_a_script_with_a_further_program_is_left_alone(self):
        self.add_process(71, "/usr/bin/signer", "session-1.scope", parent=70)
        self.assertRegex(self.setup_host(*self.start, status=2).err, "/opt/run.sh.*/usr/bin/signer")
        said = self.configure("--runtime", "process")
        self.assertIn("obstacle", said)
        self.assertNotIn("kill", " ".join(said["next"]))

    def test_only_a_reader_in_the_nodes_pipeline_is_no_further_program(self):
        self.add_process(71, "tee log", "session-1.scope", parent=70)
        for pid, status in ((71, 0), (70, 2)):
            (self.root / f"proc/{pid}/fd").mkdir()
            (self.root / f"proc/{pid}/fd/0").symlink_to("pipe:[5]")
            self.setup_host(*self.start, status=status)


class OperatorsFiles(NodeHost):
    OWN = "# for the database\n[Service]\nLimitNOFILE=65535\n"

    def setUp(self):
        super().setUp()
        self.unit("noded.service", f"[Service]\nExecStart={NODE}\n{INSTALL}")

    def type_in_tree(self, command):
        subprocess.run(command.replace(" /etc/", f" {self.root}/etc/"), shell=True, check=True)

    def test_a_dropin_with_the_name_of_the_bar_is_not_replaced(self):
        start = ("--start", "--dry-run", "--runtime", "process")
        for text in (
            self.OWN,
            "# RefuseManualStart=yes\n",
            f"[Unit]\nRefuseManualStart=yes\n{self.OWN}",
        ):
            file = self.put(f"{UNITS}/noded.service.d/stagger.conf", text)
            refusal = self.configure(*start, status=2).err
        self.assertEqual(self.configure("--runtime", "process")["next"], [])
        self.type_in_tree(refusal.split("`")[1])
        self.assertEqual([one.read_text() for one in file.parent.glob("*.conf")], [text])
        self.configure(*start)

    def test_lines_that_were_added_to_a_bar_stay(self):
        self.configure("--runtime", "process")
        file = self.put(f"{UNITS}/noded.service.d/stagger.conf", START_BAR + self.OWN)
        for words, count in ((["--start"], 1), (["--give-back"], 0)):
            self.type_in_tree(next(line for line in self.list_commands(*words) if "Refuse" in line))
            self.assertIn(self.OWN, file.read_text())
            self.assertEqual(file.read_text().count("RefuseManualStop"), count)
        self.assertEqual(file.read_text().split("[Unit]")[1], f"\n{self.OWN}\n")
        file = self.put(f"{UNITS}/stagger.service.d/stagger.conf", self.OWN + START_BAR, 0o600)
        self.configure()
        self.assertEqual((file.read_text(), file.stat().st_mode & 0o777), (self.OWN, 0o600))

    def test_a_file_with_the_name_of_one_of_the_services_is_not_replaced(self):
        for path in (DROPIN, RULES):
            file = self.put(path, self.OWN)
            self.assertIn(path, self.configure("--user", "dcl", status=1).err)
            self.assertEqual(file.read_text(), self.OWN)
            self.assertFalse((self.root / CONF).exists())
            file.unlink()

    def test_the_operators_proxy_stays(self):
        self.put("etc/environment", "https_proxy=http://127.0.0.1:1\n")
        file = self.put(f"{UNITS}/stagger.service.d/proxy.conf", self.OWN)
        self.configure()
        self.assertEqual(file.read_text(), self.OWN)

    def test_the_dry_run_names_each_file_that_changes(self):
        for words in ([], ["--runtime", "process"]):
            notes = self.configure("--dry-run", *words)["notes"]
            changes = self.configure(*words)["changes"]
            self.assertEqual(
                [note.replace("would be ", "") for note in notes if ": would be " in note],
                [line for line in changes if line.startswith(("/etc/systemd", "/etc/polkit"))],
            )
        self.assertIn(f"/{RULES}: removed", changes)

    def test_the_nodes_unit_has_the_boot_bar_only_with_the_driver_systemd(self):
        dropin = self.root / UNITS / "noded.service.d/stagger-boot.conf"
        self.configure()
        self.assertIn("\nConditionPathExists=!/var/lib/stagger/stays-down\n", dropin.read_text())
        self.assertEqual(self.configure()["changes"], [])
        self.configure("--runtime", "process")
        self.assertFalse(dropin.exists())
        own = self.root / UNITS / "stagger.service.d/setup.conf"
        self.assertNotIn("stays-down", own.read_text(), "the bar would keep the agent down")

    def test_the_operators_lines_outlive_the_boot_bar(self):
        lines, dropin = "[Service]\nNice=5\n", f"{UNITS}/noded.service.d/stagger-boot.conf"
        self.put(dropin, lines)
        self.configure()
        self.assertRegex((self.root / dropin).read_text(), r"(?s)Nice=5\n.*stays-down")
        self.configure("--runtime", "process")
        self.assertEqual((self.root / dropin).read_text(), lines)


class JobsOfOldUnit(NodeHost):
    START = ("--runtime", "process", "--start", "--dry-run")

    def setUp(self):
        super().setUp()
        self.unit("noded.service", f"[Service]\nExecStart={NODE}\n{INSTALL}")

    def put_job(self, command):
        self.put("root/prune.sh", f"#!/bin/sh\n{command}\nmv data old\n", 0o755)
        self.put("etc/cron.d/prune", "0 3 * * * root /root/prune.sh\n")

    def test_each_way_to_stop_or_start_the_unit_is_an_obstacle(self):
        for command in (
            "systemctl stop noded",
            "sudo /bin/systemctl restart noded.service",
            "service noded start",
            "systemctl disable --now noded",
            "systemctl stop 'node*'",
            "CTL=$(which systemctl); $CTL stop noded",
            "stagger ok-to-stop && systemctl stop noded",
            "systemctl stop stagger noded",
        ):
            with self.subTest(command):
                self.put_job(command)
                refusal = self.configure(*self.START, status=2).err
                self.assertRegex(refusal, "/etc/cron.d/prune.*noded.service.*/root/prune.sh")
        self.assertFalse((self.root / CONF).exists())

    def test_other_jobs_are_none(self):
        for command in (
            "systemctl status noded",
            "systemctl restart noded-exporter",
            "docker stop noded",
            "echo systemctl stop noded",
            "# systemctl stop noded",
            "noded start",
            "reboot",
        ):
            with self.subTest(command):
                self.put_job(command)
                self.assertTrue(self.configure(*self.START)["steps"])

    def test_each_place_of_a_job(self):
        self.put("opt/bin/prune", "systemctl stop noded\n", 0o755)
        self.unit("prune.service", "[Service]\nExecStartPre=/opt/bin/prune\nExecStart=/bin/true\n")
        self.unit(
            "copy.service", "[Unit]\nConflicts=noded.service\n[Service]\nExecStart=/bin/true\n"
        )
        for file, text in (
            ("etc/crontab", "PATH=/opt/bin:/usr/bin\n0 3 * * * root prune\n"),
            ("etc/anacrontab", "1 5 prune /opt/bin/prune\n"),
            ("etc/cron.weekly/prune", "#!/bin/sh\n/opt/bin/prune\n"),
            ("var/spool/cron/crontabs/dcl", "@daily sudo /opt/bin/prune\n"),
            (f"{UNITS}/timers.target.wants/prune.timer", "[Timer]\n"),
            (f"{UNITS}/timers.target.wants/copy.timer", "[Timer]\n"),
            (f"{UNITS}/timers.target.wants/noded.timer", "[Timer]\n"),
            ("run/systemd/transient/prune.timer", "[Timer]\n"),
        ):
            with self.subTest(file):
                job = self.put(file, text, 0o755)
                self.assertIn(job.name, self.configure(*self.START, status=2).err)
                job.unlink()

    def test_yes_accepts_the_job_and_still_names_it(self):
        self.put_job("systemctl stop noded")
        said = self.configure(*self.START, "--yes")
        self.assertTrue(said["steps"])
        self.assertRegex("\n".join(said["notes"]), "(?m)^warning: .*/root/prune.sh")
        self.assertIn("obstacle", self.configure("--runtime", "process"))
        self.assertNotIn("obstacle", self.configure("--yes"))

    def test_a_unit_that_keeps_the_node_or_is_barred_already_has_no_obstacle(self):
        self.put_job("systemctl stop noded")
        self.assertTrue(self.configure("--start", "--dry-run")["steps"])
        self.put(f"{UNITS}/noded.service.d/stagger.conf", START_BAR + "RefuseManualStop=yes\n")
        self.assertTrue(self.configure(*self.START)["steps"])


class Steps(NodeHost):
    def setUp(self):
        super().setUp()
        self.unit("noded.service", f"[Service]\nExecStart={NODE}\n{INSTALL}")

    def hand_over(self, bar=START_BAR):
        self.configure("--runtime", "process")
        self.put(f"{UNITS}/noded.service.d/stagger.conf", bar)
        self.enable("stagger.service")

    def patch(self):
        self.put(f"{HOME}/cosmovisor/upgrades/v2/bin/noded", "#!/bin/sh\necho 2\n", 0o755)
        (self.root / HOME[1:] / "cosmovisor/current").symlink_to("upgrades/v2")

    def test_a_dry_run_lists_the_take_over_and_changes_nothing(self):
        self.enable("noded.service")
        self.add_process(77, NODE, "noded.service")
        before = sorted(self.root.rglob("*"))
        commands = self.list_commands("--start", "--chain", "cosmos", "--runtime", "process")
        self.assertEqual(
            [command.split(" 'mkdir")[0] for command in commands],
            [
                "sh -c",
                "systemctl disable noded.service",
                "systemctl enable stagger.service",
                "systemctl stop noded.service",
                "systemctl start --no-block stagger.service",
                "sh -c",
                "systemctl daemon-reload",
            ],
        )
        self.assertEqual([i for i, line in enumerate(commands) if "ManualStop" in line], [5])
        self.assertEqual(sorted(self.root.rglob("*")), before)

    def test_a_dry_run_prints_no_secret(self):
        commands = f"ExecStartPre=/opt/tell hunter2\nExecStart={NODE} --api-key hunter2\n"
        self.unit("noded.service", f"[Service]\n{commands}{INSTALL}")
        options = ["--yes", "--dry-run", "--start", "--chain", "cosmos", "--runtime", "process"]
        options += [
            "--pre-stop",
            "/usr/bin/noded hunter2",
            "--others",
            "http://x:hunter2@127.0.0.1:2",
        ]
        for form in ([], ["--json"]):
            done = self.succeeds(self.words(*options, *form))
            self.assertIn("pre_stop", done.out)
            self.assertNotIn("hunter2", done.out + done.err)

    def test_a_unit_that_is_a_link_keeps_it(self):
        (self.root / UNITS / "noded.service").rename(self.root / "usr/noded.service")
        (self.root / UNITS / "noded.service").symlink_to("/usr/noded.service")
        self.enable("noded.service")
        commands = self.list_commands("--start", "--chain", "cosmos", "--runtime", "process")
        self.assertIn(f"rm -f /{UNITS}/multi-user.target.wants/noded.service", commands)
        self.assertNotIn("disable", " ".join(commands))

    def test_a_driver_that_leaves_the_node_only_starts_the_agent(self):
        self.assertEqual(
            self.list_commands("--start", "--chain", "cosmos"),
            ["systemctl enable stagger.service", "systemctl start --no-block stagger.service"],
        )

    def test_the_bar_of_the_last_release_is_completed_without_a_stop(self):
        self.hand_over()
        self.put(f"{HOME}/stagger.pid", "pid 77 start 1")
        self.add_process(77, NODE, "stagger.service")
        self.assertIn("ManualStop", " ".join(self.list_commands("--start")))
        self.assertNotIn("stop ", " ".join(self.list_commands("--start")))

    def test_a_sidecar_that_ends_with_the_unit_is_named(self):
        self.add_process(77, NODE, "noded.service")
        self.assertNotIn("also runs", " ".join(self.configure("--runtime", "process")["notes"]))
        self.add_process(78, "/bin/sh /opt/price-feeder", "noded.service")
        self.assertIn(
            "noded.service also runs /opt/price-feeder (pid 78)",
            " ".join(self.configure()["notes"]),
        )

    def test_the_driver_systemd_gets_the_old_unit_and_keeps_it(self):
        self.hand_over()
        self.put("run/systemd/system/.keep", "")
        self.put(f"{HOME}/stagger.pid", "pid 77 start 1")
        self.add_process(77, NODE, "stagger.service")
        self.assertEqual(self.configure("--runtime", "systemd")["runtime"], "systemd")
        self.assertRegex((self.root / CONF).read_text(), r"(?m)^unit = noded")
        self.assertEqual(self.configure()["runtime"], "systemd")
        self.assertIn("systemctl start --no-block noded.service", self.list_commands("--start"))

    def test_a_move_names_the_disabled_instance_that_has_the_old_home(self):
        (self.root / UNITS / "noded.service").unlink()
        command = "/usr/bin/noded start --home /var/lib/dcl/.%i"
        self.unit("noded@.service", f"[Service]\nExecStart={command}\n{INSTALL}")
        self.add_process(77, NODE, "noded@node.service")
        self.put(f"{HOME}/config/node_key.json", '{"priv_key": {"value": "first"}}')
        self.configure("--runtime", "process")
        shutil.rmtree(self.root / "proc/77")
        (self.root / HOME[1:]).rename(self.root / "var/lib/big")
        notes = " ".join(self.configure("--node-home", "/var/lib/big")["notes"])
        self.assertIn("noded@node.service still has the old home", notes)

    def test_setup_removes_the_bar_of_its_own_service(self):
        self.hand_over()
        bar = self.put(f"{UNITS}/stagger.service.d/stagger.conf", START_BAR)
        self.configure("--dry-run")
        self.assertTrue(bar.exists())
        self.assertIn(
            "stagger.service.d/stagger.conf: removed", " ".join(self.configure()["changes"])
        )
        self.assertFalse(bar.exists())

    def test_the_agents_service_gets_nothing_of_the_old_units_bar(self):
        self.unit(
            "noded.service",
            f"[Unit]\nAfter=stagger-signer.service\nConditionPathExists={HOME}\n"
            f"[Service]\nExecStart={NODE}\n{INSTALL}",
        )
        self.hand_over(START_BAR + "RefuseManualStop=yes\n")
        before = (self.root / DROPIN).read_text()
        self.assertIn(f"After=stagger-signer.service\nConditionPathExists={HOME}\n", before)
        (self.root / CONF).unlink()
        self.assertNotIn("RefuseManual", " ".join(self.configure("--runtime", "process")["notes"]))
        self.assertEqual((self.root / DROPIN).read_text(), before)

    def test_setup_removes_a_bar_that_the_last_release_has_copied(self):
        self.hand_over()
        before = (self.root / DROPIN).read_text()
        self.put(DROPIN, before.replace("\n", "\n[Unit]\nConditionPathExists=!/\n", 1))
        self.assertTrue(self.configure()["changed"])
        self.assertEqual((self.root / DROPIN).read_text().replace("[Unit]\n", ""), before)

    def test_a_unit_that_was_given_back_and_stopped_keeps_its_newer_binary(self):
        self.configure("--runtime", "process")
        self.enable("noded.service")
        self.put("usr/bin/noded", "#!/bin/sh\necho 3\n", 0o755)
        said = self.configure("--start", "--dry-run", status=1).err
        self.assertIn("would start a different binary", said)
        self.enable("stagger.service")  # Then the version is the agent's.
        self.configure("--start", "--dry-run")

    def test_the_way_back_replaces_no_binary_that_is_current(self):
        self.hand_over()
        self.assertNotIn("--backup", " ".join(self.list_commands("--give-back")))

    def test_the_way_back_makes_a_link_only_in_a_folder_of_the_homes_user(self):
        if os.geteuid() != 0:
            self.skipTest("files belong to other users")
        self.hand_over()
        self.patch()
        self.own(HOME, "dcl")
        for owner, step in (
            ("root", 'runuser -u dcl -- cat "$0" | dd of='),
            ("kira", 'runuser -u dcl -- cat "$0" | runuser -u kira -- dd of='),
            ("dcl", "runuser -u dcl -- ln -sT"),
        ):
            self.own("usr/bin", owner)
            self.assertIn(step, " ".join(self.list_commands("--give-back")))

    def test_the_way_back_starts_no_version_from_the_folders_of_an_old_home(self):
        self.hand_over()
        self.patch()
        self.put("srv/old/cosmovisor/current/bin/noded", "#!/bin/sh\necho 1\n", 0o755)
        for start in (
            "Environment=DAEMON_NAME=noded DAEMON_HOME=/srv/old\nExecStart=/bin/cosmovisor run",
            "ExecStart=/srv/old/cosmovisor/current/bin/noded",
        ):
            self.unit("noded.service", f"[Service]\n{start} start --home {HOME}\n")
            said = self.setup_host("--give-back", "--dry-run", status=2).err
            self.assertIn("cannot keep the node's version", said)

    def test_the_way_back_says_beforehand_that_it_would_lose_the_version(self):
        self.hand_over()
        self.patch()
        self.make_home("/srv/second")
        for unit, command in (
            ("second.service", "/usr/bin/noded start --home /srv/second"),
            ("noded.service", "/opt/launcher"),
            ("noded.service", f"{HOME}/cosmovisor/genesis/bin/noded start --home {HOME}"),
        ):
            with self.subTest(command):
                self.unit(unit, f"[Service]\nExecStart={command}\n")
                said = self.setup_host("--give-back", "--dry-run", status=2).err
                self.assertIn(f"make its ExecStart= run {HOME}/cosmovisor/current/bin/noded", said)
        command = f"{HOME}/cosmovisor/current/bin/noded start --home {HOME}"
        self.unit("noded.service", f"[Service]\nExecStart={command}\n")
        self.assertIn("systemctl start --no-block noded.service", self.list_commands("--give-back"))

    def test_the_way_back_starts_no_stale_copy_of_the_home(self):
        self.hand_over()
        self.make_home("/srv/before")
        self.unit("noded.service", "[Service]\nExecStart=/usr/bin/noded start --home /srv/before\n")
        for named in ([], ["--systemd-unit", "noded"]):
            said = self.setup_host("--give-back", "--dry-run", *named, status=2).err
            self.assertIn("noded.service starts a node in /srv/before", said)

    def test_what_cannot_work_is_refused_before_anything_is_written(self):
        for words, said in (
            (["--start"], "no service runs in --root"),
            (["--start", "--give-back", "--dry-run"], "opposites"),
            (["--start", "--dry-run", "--config", "/srv/a.conf"], "no service reads"),
            (["--give-back", "--dry-run"], "no agent has been set up"),
        ):
            self.assertIn(said, self.configure(*words, status=1).err)
        self.assertFalse((self.root / CONF).exists())
