"""Runs the role of node/package/ansible with the real ansible-playbook on two hosts of
booted_hosts.py, validators of a DCL devnet.

    python3 -m tests.real.ansible_role

One host gets the Debian package and the other the archive. The agents take the nodes over from
their units, and an upgrade is prepared. The last release's role has to work with this program too.
"""

from __future__ import annotations

import hashlib
import json
import re
import shutil
import time
from typing import Any

from tests import SOURCE
from tests.real.booted_hosts import Hosts
from tests.support.net import need_stagger, skip
from tests.support.releases import LAST_RELEASE, need_commit

FIRST, SECOND = "10.0.0.1", "10.0.0.2"
HEIGHT = 1_000_000
ROLES = "usr/share/stagger/ansible"
TOKEN, PASSWORD, WEBHOOK_KEY = (
    "5ec2e7-0f-the-page-5ec2e7",
    "pa55word-0f-the-rpc",
    "T0SECRET0FTHEWEBHOOK0123456789abcdef",
)
BINARY = "/var/lib/node/.chain/cosmovisor/upgrades/v9.0.0/bin/dcld"
CONFIG = f"""[defaults]
inventory = inventory.json
roles_path = package/{ROLES}
interpreter_python = /usr/bin/python3
gathering = explicit
[ssh_connection]
pipelining = true
transfer_method = piped
"""
# Everything that the role or stagger's installation could change, and the processes that a needless
# restart would replace.
STATE = """find /etc /usr/bin/stagger /usr/local /var/cache/stagger /var/lib/stagger/keys /var/lib/node/.chain/cosmovisor/upgrades \\
    -type f -printf '%p %T@ %u %m\\n' 2>/dev/null | sort; systemctl show -P MainPID stagger dcld; cat /var/lib/node/.chain/stagger.pid 2>/dev/null || true"""


class Play:
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts
        self.keys = {
            address: (hosts.net / f"node/{node}/account.key").read_text().strip()
            for address, node in hosts.nodes.items()
        }
        # no turn comes, so that only the role changes the hosts
        far = (time.gmtime().tm_hour + 12) % 24
        self.variables: dict[str, Any] = {
            "stagger_options": {
                "runtime": "process",
                "web-listen": "0.0.0.0:26680",
                "no-gossip": True,
                "block_time": "1s",
                "hours": f"{far:02}:00-{far:02}:59",
                "others": [f"http://{FIRST}:26657", f"http://anna:{PASSWORD}@{SECOND}:26657"],
            },
            "stagger_secrets": {
                "web-token-file": TOKEN,
                "notify-webhook": f"http://127.0.0.1:9/hook/{WEBHOOK_KEY}",
                "notify-heartbeat-file": f"http://127.0.0.1:9/beat/{WEBHOOK_KEY}",
            },
            "stagger_upgrade": {
                "name": "v9.0.0",
                "height": HEIGHT,
                "file": str(hosts.make_version("v9.0.0", "dcld")),
            },
        }
        hosts.type(f"dpkg-deb -x {hosts.deb.name} package")  # the role as it is shipped
        (hosts.desk / "ansible.cfg").write_text(CONFIG)
        (hosts.desk / "fleet.yml").write_text("- hosts: all\n  roles: [stagger]\n")

    def run(self, *options: str, status: int = 0) -> tuple[dict[str, int], str]:
        """Runs the playbook at a verbosity that shows commands and results. Returns how many tasks
        changed each host, and the output."""
        packages = {FIRST: self.hosts.deb, SECOND: self.hosts.archive}
        listed = {
            address: {"stagger_package": str(packages[address]), "stagger_key": key}
            for address, key in self.keys.items()
        }
        (self.hosts.desk / "inventory.json").write_text(
            json.dumps({"all": {"hosts": listed, "vars": self.variables}})
        )
        said = self.hosts.type(
            f"ansible-playbook -vvv --diff {' '.join(options)} fleet.yml", status
        )
        self.assert_no_secret(said)
        changed = {
            address: int(count)
            for address, count in re.findall(r"(?m)^(\S+) +: ok=\d+ +changed=(\d+)", said)
        }
        print(f"ansible-playbook {' '.join(options)}: changed {changed}", flush=True)
        return changed, said

    def assert_no_secret(self, text: str) -> None:
        for secret in (TOKEN, PASSWORD, WEBHOOK_KEY, *self.keys.values()):
            assert secret not in text, (
                f"a secret is shown: {[line for line in text.splitlines() if secret in line][:3]}"
            )

    def describe_hosts(self) -> list[str]:
        return [self.hosts.shell(address, STATE) for address in self.keys]

    def check_a_fresh_fleet(self) -> None:
        before = self.describe_hosts()
        assert all(self.run("--check")[0].values()), "--check must announce the installation"
        assert self.describe_hosts() == before, "--check has changed a host"

    def install(self) -> None:
        changed, said = self.run()
        assert changed[FIRST] and changed[SECOND], changed
        order = re.findall(
            r"TASK \[stagger : (Hand the node over|Wait until the node is in sync)", said
        )
        assert [name[:4] for name in order] == ["Hand", "Wait"] * 2, (
            f"the nodes were not taken over one after the other: {order}"
        )
        wanted = hashlib.sha256((self.hosts.desk / "dcld").read_bytes()).hexdigest()
        for address in self.keys:
            status = json.loads(self.hosts.shell(address, "stagger status --json"))
            assert status["signing"] and status["runtime"]["driver"] == "process", status
            assert self.hosts.shell(
                address, "systemctl is-enabled stagger dcld || true"
            ).split() == ["enabled", "disabled"]
            for verb in ("restart", "stop"):
                self.hosts.type(f"! ssh {address} systemctl {verb} dcld")
            assert self.hosts.shell(address, f"sha256sum {BINARY}").startswith(wanted)
            self.assert_no_secret(self.hosts.shell(address, "journalctl --no-pager"))
        rows = json.loads(
            self.hosts.type(
                f"stagger watch --json --agent x:{TOKEN}@{FIRST}:26680 "
                f"x:{TOKEN}@{SECOND}:26680 || true"
            )
        )["agents"]
        coming = [
            (row["answers"], row["upgrade"]["height"], row["upgrade"]["ready"]) for row in rows
        ]
        assert coming == [(True, HEIGHT, False)] * 2, (
            f"expected a plan that is not armed yet: {rows}"
        )

    def repeat(self) -> None:
        before = self.describe_hosts()
        assert self.run()[0] == {FIRST: 0, SECOND: 0}, "the second run reports a change"
        assert self.describe_hosts() == before, "the second run has changed a host"

    def repair(self) -> None:
        """Removes the binary from one host and changes a setting, first with --check."""
        assert self.run("--check", "--limit", SECOND)[0] == {SECOND: 0}
        self.hosts.shell(FIRST, f"rm {BINARY}")
        self.variables["stagger_options"]["expected"] = "7m"
        before = self.describe_hosts()
        assert self.run("--check", "--limit", FIRST)[0] == {FIRST: 3}, (
            "expected setup, the agent's restart and the upgrade"
        )
        assert self.describe_hosts() == before, "--check has changed a host"
        node = self.hosts.shell(FIRST, "cat /var/lib/node/.chain/stagger.pid")
        agent = self.hosts.shell(FIRST, "systemctl show -P MainPID stagger")
        assert self.run("--limit", FIRST)[0] == {FIRST: 3}
        self.hosts.shell(FIRST, f"test -x {BINARY}; grep -q 7m /etc/stagger/agent.conf")
        assert self.hosts.shell(FIRST, "systemctl show -P MainPID stagger") != agent, (
            "the agent has not read its new settings"
        )
        assert self.hosts.shell(FIRST, "cat /var/lib/node/.chain/stagger.pid") == node, (
            "the node was restarted without a turn"
        )

    def use_released_role(self) -> None:
        """Lets the last release's role take a node over with this program. The present role completes
        a bar like that of 0.5.0 without a restart, and the node is given back."""
        upgrade = self.variables.pop("stagger_upgrade")  # its request would delay the way back
        self.hosts.type(f"git -C {SOURCE} archive {LAST_RELEASE}:node/package ansible | tar -x")
        config = self.hosts.desk / "ansible.cfg"
        config.write_text(CONFIG.replace(f"package/{ROLES}", "ansible"))
        assert self.run("--limit", FIRST)[0][FIRST] > 0
        assert json.loads(self.hosts.shell(FIRST, "stagger status --json"))["signing"]
        assert self.run("--limit", FIRST)[0] == {FIRST: 0}
        config.write_text(CONFIG)
        bar = "/etc/systemd/system/dcld.service.d/stagger.conf"
        self.hosts.shell(FIRST, f"sed -i /RefuseManualStop/d {bar}; systemctl daemon-reload")
        before = self.describe_hosts()
        assert self.run("--check", "--limit", FIRST)[0] == {FIRST: 1}
        assert self.describe_hosts() == before, "--check has changed a host"
        node = self.hosts.shell(FIRST, "cat /var/lib/node/.chain/stagger.pid")
        assert self.run("--limit", FIRST)[0] == {FIRST: 1}
        self.hosts.type(f"! ssh {FIRST} systemctl stop dcld")
        assert self.hosts.shell(FIRST, "cat /var/lib/node/.chain/stagger.pid") == node
        self.hosts.shell(FIRST, "stagger setup --give-back --yes; systemctl is-active dcld")
        self.variables["stagger_upgrade"] = upgrade

    def fail(self) -> None:
        self.variables["stagger_options"]["hours"] = "at night"
        assert (
            "--hours"
            in self.run("--limit", SECOND, status=2)[1].split(
                "TASK [stagger : Stop if the agent cannot start]"
            )[1]
        ), "the cause is hidden"


def main() -> None:
    need_stagger()
    need_commit(LAST_RELEASE)
    if not shutil.which("ansible-playbook"):
        skip("no ansible-playbook: sh tests/setup-debian.sh --real")
    with Hosts(
        "dcl",
        "dcld",
        {FIRST: 0, SECOND: 1},
        "--validators",
        "4",
        "--block-time",
        "1s",
        "--empty-blocks",
        "1s",
    ) as hosts:
        play = Play(hosts)
        for step in (
            play.check_a_fresh_fleet,
            play.use_released_role,
            play.install,
            play.repeat,
            play.repair,
            play.fail,
        ):
            step()


if __name__ == "__main__":
    main()
