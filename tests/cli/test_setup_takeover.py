"""Tests that what a node depended on in its old unit goes on working when the agent takes that
unit's place, or is named.

pytest tests/cli/test_setup_takeover.py
"""

import re
import subprocess

from tests.cli.test_setup import CONF, DROPIN, Host

HOME = "/var/lib/dcl/.node"
START = "ExecStart=/usr/bin/cosmovisor run start\n"
VARIABLES = f"Environment=DAEMON_NAME=noded DAEMON_HOME={HOME}\n"


class Takeover(Host):
    def setUp(self):
        super().setUp()
        self.make_home(HOME, tree="noded")
        self.own(HOME, "dcl")

    def take_over(self, service, *words, unit=""):
        """Runs setup for a new agent, and returns the lines of its drop-in and setup's notes."""
        for written in (CONF, DROPIN):
            (self.root / written).unlink(missing_ok=True)
        self.unit(
            "noded.service", f"[Unit]\nDescription=a node\n{unit}[Service]\nUser=dcl\n{service}"
        )
        said = self.setup_host("--chain", "cosmos", *words)
        self.assertEqual(said["runtime"], "process")
        return (self.root / DROPIN).read_text().splitlines(), "\n".join(said["notes"])

    def test_the_time_to_stop(self):
        for lines, grace in {
            "": "90s",
            "TimeoutStopSec=5\nTimeoutStopSec=": "90s",
            "TimeoutStopSec=300": "5m",
            "TimeoutStopSec=5\nTimeoutSec=1min 30sec": "90s",
            "TimeoutStopSec=infinity": "10m",
            "TimeoutStopSec=60\nEnvironment=DAEMON_SHUTDOWN_GRACE=2m": None,
        }.items():
            with self.subTest(lines):
                self.take_over(f"{START}{VARIABLES}{lines}\n")
                self.assertEqual(self.conf().get("process.grace"), grace)

    def test_the_time_to_stop_of_all_services(self):
        for path, text, grace in (
            ("system.conf", "[Manager]\nDefaultTimeoutStopSec=2min\n", "2m"),
            ("system.conf.d/slow.conf", "[Manager]\nDefaultTimeoutStopSec=180\n", "3m"),
            ("system/service.d/slow.conf", "[Service]\nTimeoutStopSec=4min\n", "4m"),
            ("system/noded.service.d/slow.conf", "[Service]\nTimeoutStopSec=20\n", "20s"),
        ):
            with self.subTest(path):
                self.put(f"etc/systemd/{path}", text)
                self.take_over(f"{START}{VARIABLES}")
                self.assertEqual(self.conf().get("process.grace"), grace)

    def test_the_working_directory(self):
        service = f"{START}{VARIABLES}WorkingDirectory=/srv/release\n"
        self.assertIn("WorkingDirectory=-/srv/release", self.take_over(service)[0])
        lines, notes = self.take_over(service, "--user", "root")
        self.assertNotIn("/srv/release", "".join(lines))
        self.assertIn("WorkingDirectory=", notes)

    def test_a_script_with_its_files_variables_and_folder(self):
        self.put(
            "etc/node.env",
            f"export DAEMON_NAME=noded\nDAEMON_HOME={HOME}\nexport GOGC=50 ETH_RPC=x\n",
        )
        self.put("srv/release/jwt.hex", "00")
        self.put(
            "usr/bin/start-node",
            "#!/bin/bash\ncd /srv/release\nif [ -f /etc/node.env ]; then source /etc/node.env; fi\n"
            "exec cosmovisor run start --jwt=jwt.hex\n",
            0o755,
        )
        for command in (
            "/bin/sh -c 'set -a && . /etc/node.env && exec cosmovisor run start'",
            "/usr/bin/start-node",
        ):
            with self.subTest(command):
                lines, notes = self.take_over(f"ExecStart={command}\n")
                self.assertEqual(self.conf()["process.home"], HOME)
                self.assertIn('Environment="GOGC=50"', lines)
                self.assertRegex(notes, "also sets these variables.*: ETH_RPC")
                self.assertEqual("WorkingDirectory=-/srv/release" in lines, "start-node" in command)

    def test_what_the_node_waits_for(self):
        lines, notes = self.take_over(
            START + VARIABLES,
            unit="After=network-online.target tmkms.service\nRequires=tmkms.service\n"
            "RequiresMountsFor=/data\nOnFailure=page.service\n",
        )
        self.assertEqual(
            lines[1:6],
            [
                "[Unit]",
                "After=tmkms.service",
                "Wants=tmkms.service",
                "RequiresMountsFor=/data",
                "[Service]",
            ],
        )
        self.assertRegex(
            notes, "ties of noded.service to other units are lost.*OnFailure=page.service"
        )

    def test_what_depends_on_the_node(self):
        feeder = "[Service]\nExecStart=/usr/bin/feeder\n"
        self.unit("prices.service", "[Unit]\nBindsTo=noded.service\n" + feeder)
        self.unit("bridge.service", feeder + "[Install]\nWantedBy=noded.service\n")
        self.unit("nightly.service", "[Service]\nExecStart=/bin/systemctl restart noded\n")
        self.unit("chain.target", "[Unit]\nWants=noded.service\n")
        self.unit(
            "unrelated.service",
            "[Unit]\nRequires=noded-exporter.service\nAfter=noded.service\n" + feeder,
        )
        notes = self.take_over(START + VARIABLES)[1]
        for words in (
            "prices.service has BindsTo=noded.service",
            "bridge.service has WantedBy=noded.service",
            "nightly.service runs systemctl",
            "chain.target has Wants=noded.service",
        ):
            self.assertIn(words, notes)
        self.assertNotIn("unrelated", notes)


class PlainUnit(Host):
    """The unit starts a binary of its own, and the home has cosmovisor's folders."""

    BINARY, TREE = "/var/lib/dcl/go/bin/noded", f"{HOME}/cosmovisor"
    WORDS = ("--chain", "cosmos", "--runtime", "process")

    def setUp(self):
        super().setUp()
        self.make_home(HOME)
        self.own(HOME, "dcl")
        self.put(self.BINARY, "#!/bin/sh\necho 3\n", 0o755)
        self.start_by(f"{self.BINARY} start --home {HOME}")

    def start_by(self, command):
        self.unit("noded.service", f"[Service]\nUser=dcl\nExecStart={command}\n")

    def add_version(self, folder, number):
        self.put(f"{self.TREE}/{folder}/bin/noded", f"#!/bin/sh\necho {number}\n", 0o755)

    def type(self, command):
        subprocess.run(
            [
                "sh",
                "-ec",
                command.replace("sudo ", "")
                .replace(" /", f" {self.root}/")
                .replace("'/var", f"'{self.root}/var")
                .replace("'/etc", f"'{self.root}/etc"),
            ],
            check=True,
        )

    def follow_refusal(self):
        dry, real = (
            self.setup_host(*self.WORDS, *more, status=1).err for more in (["--dry-run"], [])
        )
        self.assertEqual((dry, (self.root / CONF).exists()), (real, False))
        self.type(real.split("`")[1])
        self.setup_host(*self.WORDS)

    def read_current(self):
        tree = self.root / self.TREE[1:]
        return (
            ((tree / "current" if (tree / "current").exists() else tree / "genesis") / "bin/noded")
            .read_text()
            .split()[-1]
        )

    def test_folders_from_long_ago(self):
        self.add_version("genesis", 1)
        self.follow_refusal()
        self.assertEqual(self.read_current(), "3")
        self.add_version("genesis", 4)
        self.setup_host(*self.WORDS)  # the agent has patched it since

    def test_a_link_to_an_old_upgrade(self):
        self.add_version("upgrades/v2", 2)
        self.add_version("upgrades/v3", 3)
        (self.root / self.TREE[1:] / "current").symlink_to("upgrades/v2")
        self.follow_refusal()
        self.assertEqual(self.read_current(), "3")

    def test_a_script_that_finds_the_binary_by_its_path(self):
        self.add_version("genesis", 1)
        self.put("usr/local/bin/noded", "#!/bin/sh\necho 1\n", 0o755)
        self.put(
            "usr/bin/start-node",
            f"#!/bin/sh\nexport PATH=$HOME/go/bin:$PATH\nexec noded start --home {HOME}\n",
            0o755,
        )
        self.start_by("/usr/bin/start-node")
        self.follow_refusal()
        self.assertEqual(self.read_current(), "3")

    def test_a_wrapper_in_the_folders_is_only_named(self):
        self.put(f"{self.TREE}/genesis/bin/noded", f'#!/bin/sh\nexec {self.BINARY} "$@"\n', 0o755)
        self.assertIn(
            f"the agent starts {self.TREE}/current/bin/noded: check",
            " ".join(self.setup_host(*self.WORDS)["notes"]),
        )

    def test_the_way_back_has_the_agents_version(self):
        said = self.run_command(self.words("--yes", *self.WORDS)).out
        self.assertIn("a new build in the old place patches nothing", said)
        self.add_version("upgrades/v4", 4)
        (self.root / self.TREE[1:] / "current").symlink_to("upgrades/v4")
        said = self.run_command(self.words("--give-back", "--dry-run")).out
        line = next(line for line in said.splitlines() if " --backup" in line)
        self.type(re.sub(r"runuser -u \S+ -- ", "", line))  # Only the tree has that user.
        self.assertFalse((self.root / self.BINARY[1:]).is_symlink())
        self.assertIn("echo 4", (self.root / self.BINARY[1:]).read_text())

    def test_a_different_driver_keeps_what_is_about_the_node(self):
        self.setup_host("--chain", "cosmos", "--signs-on", "yes", "--process-backups", "5")
        self.setup_host(*self.WORDS)
        self.assertEqual(
            [
                self.conf().get(key)
                for key in ("runtime.driver", "runtime.signs_on", "process.backups")
            ],
            ["process", "yes", "5"],
        )

    def test_a_different_driver_keeps_how_upgrades_are_made(self):
        self.setup_host(
            "--chain",
            "cosmos",
            "--upgrade-quiet",
            "no",
            "--upgrade-checksum",
            "none",
            "--upgrade-at-height",
            "no",
        )
        self.setup_host(*self.WORDS)
        kept = [self.conf().get(f"upgrade.{key}") for key in ("quiet", "checksum", "at_height")]
        self.assertEqual(kept, ["no", "none", None])

    def type_in_root(self, line):
        self.assertRegex(line, r"^(sh -c '.*'|rm -f) /etc/systemd/system/noded\S+ +#")
        subprocess.run(line.replace(" /etc/", f" {self.root}/etc/"), shell=True, check=True)

    def test_the_old_unit_is_barred_until_it_runs_the_node_again(self):
        bar = self.root / "etc/systemd/system/noded.service.d/stagger.conf"
        self.type_in_root(self.setup_host(*self.WORDS)["next"][0])
        self.assertEqual(
            bar.read_text().split(), ["[Unit]", "RefuseManualStart=yes", "ConditionPathExists=!/"]
        )
        self.type_in_root(self.setup_host("--runtime", "systemd")["next"][0])
        self.assertFalse(bar.exists())

    def list_jobs(self):
        return [
            note
            for note in self.setup_host(*self.WORDS, "--dry-run")["notes"]
            if "restarts its node" in note
        ]

    def test_jobs_that_run_scripts(self):
        self.put(
            "root/prune.sh",
            '#!/bin/sh\nUNIT="noded"\nsystemctl stop "$UNIT"\nprune\nsystemctl start ${UNIT}\n',
            0o755,
        )
        self.put(
            "var/lib/dcl/nightly",
            "for one in nginx noded; do\n  sudo systemctl restart $one.service\ndone\n",
        )
        self.put(
            "usr/local/bin/upkeep",
            "#!/bin/sh\ncd /root && ./prune.sh >>/var/log/prune 2>&1\n",
            0o755,
        )
        self.put(
            "root/calm.sh",
            '#!/bin/sh\necho "restart noded, or reboot"\n/root/calm.sh\n'
            "stagger pause --reason x --wait\nreboot\n",
            0o755,
        )
        self.put(
            "var/spool/cron/crontabs/root",
            "0 0 * * * /root/calm.sh\n"
            "1 0 * * * stagger pause --until-boot --reason x --wait && reboot\n",
        )
        self.assertEqual(self.list_jobs(), [])
        self.put("var/spool/cron/crontabs/dcl", "0 0 * * * bash ~/nightly\n")
        self.put("etc/cron.d/node", "@daily dcl sh nightly\n0 0 * * * root upkeep\n")
        self.put(
            "etc/cron.daily/node",
            "#!/bin/sh\nsystemctl stop noded\nprune\nsystemctl start noded\n",
            0o755,
        )
        jobs = self.list_jobs()
        self.assertEqual(
            [
                sum(word in job for job in jobs)
                for word in ("/var/lib/dcl/nightly", "/root/prune.sh", "chmod -x")
            ],
            [2, 1, 1],
            jobs,
        )
        for job in jobs:
            self.type(job.split("`")[1].replace("# /'", "#/'"))
        self.assertEqual(self.list_jobs(), [])
        self.put(
            "etc/systemd/system/timers.target.wants/upkeep.timer", "[Timer]\nOnCalendar=daily\n"
        )
        self.unit("upkeep.service", "[Service]\nExecStart=-/usr/local/bin/upkeep\n")
        self.assertRegex(" ".join(self.list_jobs()), "upkeep.timer .* through /root/prune.sh")
