"""Types the commands of node/guide/FLEET.md as printed, on three hosts of booted_hosts.py: a
validator of a Cosmos devnet and two sentries.

    python3 -m tests.real.fleet_guide

Only the group's slot and trial are shorter than their defaults, by variables in the service. At the
end the guide's playbook runs on the same hosts.
"""

from __future__ import annotations

import json
import shutil
import textwrap
from typing import Any

from tests.cli.test_docs import find_code_blocks, read_section
from tests.real.booted_hosts import Hosts
from tests.support.net import GONE, need_stagger, skip

GUIDE = "node/guide/FLEET.md"
VALIDATOR, *SENTRIES = ADDRESSES = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
FASTER = (
    "[Service]\nEnvironment=STAGGER_GROUP_SLOT=30s STAGGER_GROUP_TRIAL=20s "
    "STAGGER_PROCESS_GRACE=5s\n"
)


def list_blocks(heading: str) -> list[str]:
    return list(find_code_blocks(read_section(GUIDE, heading)))


class Operator:
    def __init__(self, hosts: Hosts) -> None:
        self.hosts = hosts

    def type_section(self, heading: str) -> None:
        """Types a section's commands where their first line says. `status` and `watch` exit with
        what they see, which is no failure."""
        print(heading, flush=True)
        for block in list_blocks(heading):
            script = (
                block.replace("agents.txt\n", "agents.txt || [ $? -le 2 ]\n")
                if "watch" in block
                else block
            )
            if block.startswith("# on your machine"):
                print(self.hosts.type(script), flush=True)
                continue
            for address in ADDRESSES:
                self.hosts.shell(address, script)
                if "one after another" in block:
                    self.hosts.wait(
                        lambda address=address: self.is_in_sync(address), f"{address} is in sync"
                    )

    def is_in_sync(self, address: str) -> bool:
        try:
            return not self.hosts.ask(address, "status")["sync_info"]["catching_up"]
        except GONE:
            return False

    def list_rows(self) -> Any:
        return json.loads(
            self.hosts.type("stagger watch --json --agent agents.txt || [ $? -le 2 ]")
        )["agents"]

    def is_patched(self) -> bool:
        assert any(self.is_in_sync(address) for address in SENTRIES), "both sentries are down"
        return [(row.get("version"), row["level"]) for row in self.list_rows()] == [
            ("v21.0.1", "info")
        ] * 3

    def play(self) -> None:
        blocks = list_blocks("## The same with Ansible")
        (self.hosts.desk / "fleet.yml").write_text(
            textwrap.dedent(next(block for block in blocks if block.startswith("- hosts:")))
        )
        (self.hosts.desk / "ansible.cfg").write_text(
            "[ssh_connection]\npipelining = true\ntransfer_method = piped\n"
        )
        command = next(block for block in blocks if "ansible-playbook" in block)
        said = self.hosts.type(
            f"dpkg-deb -x {self.hosts.deb.name} package\n"
            + command.replace("=/usr/", "=package/usr/")
        )
        print(said[said.index("PLAY RECAP") :], flush=True)


def main() -> None:
    need_stagger()
    if not shutil.which("ansible-playbook"):
        skip("no ansible-playbook: sh tests/setup-debian.sh --real")
    with Hosts(
        "cosmos", "gaiad", dict(zip(ADDRESSES, (0, 7, 8))), "--validators", "7", "--sentries", "2"
    ) as hosts:
        for address in ADDRESSES:
            hosts.type(f"scp {hosts.deb.name} {address}:")
            hosts.shell(
                address,
                "mkdir /etc/systemd/system/stagger.service.d; "
                f"printf '{FASTER}' > /etc/systemd/system/stagger.service.d/faster.conf",
            )
        hosts.make_version("v21.0.1", "gaiad")
        hosts.make_version("v22", "gaiad-v22")
        operator = Operator(hosts)
        for heading in ("## 1. Install", "## 2. Hand over the nodes", "## 3. See all of them"):
            operator.type_section(heading)
        hosts.wait(
            lambda: [row["level"] for row in operator.list_rows()] == ["info"] * 3,
            "all three are well",
        )
        operator.type_section("## 4. Patch")
        hosts.wait(operator.is_patched, "all three run the new version")
        operator.type_section("## 5. Be ready for an upgrade that halts the chain")
        for address in ADDRESSES:
            assert "v22" in hosts.shell(
                address, "/var/lib/node/.chain/cosmovisor/upgrades/v22/bin/gaiad version"
            )
        operator.play()
        assert all(operator.is_in_sync(address) for address in ADDRESSES)


if __name__ == "__main__":
    main()
