"""Tests that what a node depended on in its old unit goes on working when the agent takes that unit's place, or is named.

    pytest tests/cli/test_setup_takeover.py
"""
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
        self.unit("noded.service", f"[Unit]\nDescription=a node\n{unit}[Service]\nUser=dcl\n{service}")
        said = self.setup_host("--chain", "cosmos", *words)
        self.assertEqual(said["runtime"], "process")
        return (self.root / DROPIN).read_text().splitlines(), "\n".join(said["notes"])

    def test_the_time_to_stop(self):
        for lines, grace in {"TimeoutStopSec=300": "5m", "TimeoutStopSec=5\nTimeoutSec=1min 30sec": "90s", "TimeoutStopSec=infinity": "10m",
                             "TimeoutStopSec=60\nEnvironment=DAEMON_SHUTDOWN_GRACE=2m": None}.items():
            with self.subTest(lines):
                self.take_over(f"{START}{VARIABLES}{lines}\n")
                self.assertEqual(self.conf().get("process.grace"), grace)

    def test_the_working_directory(self):
        service = f"{START}{VARIABLES}WorkingDirectory=/srv/release\n"
        self.assertIn("WorkingDirectory=-/srv/release", self.take_over(service)[0])
        lines, notes = self.take_over(service, "--user", "root")
        self.assertNotIn("/srv/release", "".join(lines))
        self.assertIn("WorkingDirectory=", notes)

    def test_a_script_with_its_files_variables_and_folder(self):
        self.put("etc/node.env", f"export DAEMON_NAME=noded\nDAEMON_HOME={HOME}\nexport GOGC=50 ETH_RPC=x\n")
        self.put("srv/release/jwt.hex", "00")
        self.put("usr/bin/start-node", "#!/bin/bash\ncd /srv/release\nif [ -f /etc/node.env ]; then source /etc/node.env; fi\n"
                 "exec cosmovisor run start --jwt=jwt.hex\n", 0o755)
        for command in ("/bin/sh -c 'set -a && . /etc/node.env && exec cosmovisor run start'", "/usr/bin/start-node"):
            with self.subTest(command):
                lines, notes = self.take_over(f"ExecStart={command}\n")
                self.assertEqual(self.conf()["process.home"], HOME)
                self.assertIn('Environment="GOGC=50"', lines)
                self.assertRegex(notes, "also sets these variables.*: ETH_RPC")
                self.assertEqual("WorkingDirectory=-/srv/release" in lines, "start-node" in command)

    def test_what_the_node_waits_for(self):
        lines, notes = self.take_over(START + VARIABLES, unit="After=network-online.target tmkms.service\nRequires=tmkms.service\n"
                                      "RequiresMountsFor=/data\nOnFailure=page.service\n")
        self.assertEqual(lines[1:6], ["[Unit]", "After=tmkms.service", "Wants=tmkms.service", "RequiresMountsFor=/data", "[Service]"])
        self.assertRegex(notes, "ties of noded.service to other units are lost.*OnFailure=page.service")

    def test_what_depends_on_the_node(self):
        feeder = "[Service]\nExecStart=/usr/bin/feeder\n"
        self.unit("prices.service", "[Unit]\nBindsTo=noded.service\n" + feeder)
        self.unit("bridge.service", feeder + "[Install]\nWantedBy=noded.service\n")
        self.unit("nightly.service", "[Service]\nExecStart=/bin/systemctl restart noded\n")
        self.unit("chain.target", "[Unit]\nWants=noded.service\n")
        self.unit("unrelated.service", "[Unit]\nRequires=noded-exporter.service\nAfter=noded.service\n" + feeder)
        notes = self.take_over(START + VARIABLES)[1]
        for words in ("prices.service has BindsTo=noded.service", "bridge.service has WantedBy=noded.service",
                      "nightly.service runs systemctl", "chain.target has Wants=noded.service"):
            self.assertIn(words, notes)
        self.assertNotIn("unrelated", notes)
