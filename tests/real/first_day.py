"""An operator's first day with the built package, on a host with real systemd, cosmovisor and simd
(validator_host.py). It takes about ten minutes.

    python3 -m tests.real.first_day [--package FILE]

The operator believes all that stagger prints. After each step, every command that `setup`, `check`
and `status` advise is typed, those in notes too, and then the validator must sign.
"""

import argparse
import json
import re
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from tests.package.scratch import packages
from tests.real.advice import PLACEHOLDER, list_commands, split_way_back
from tests.real.scenario_net import FIRST_DRAW, OTHERS, wait_until
from tests.real.scenario_operator import BEGAN, say
from tests.real.validator_host import AGENT, OLD_UNIT, ValidatorHost, make_world

ADVISER = re.compile(r"stagger (setup|check|status)\b")
# The exit status of these says what they have seen.
REPORT = re.compile(r"stagger (check|status)\b|systemctl status\b")
UPGRADE = "voted"
AHEAD = 40  # blocks to the upgrade's height; the agent looks for a plan every 30 s
ROUNDS_MAX = 5

Typed = set[tuple[str, str]]  # each command that has printed advice, and that advice


class Webhook(BaseHTTPRequestHandler):
    """Accepts every alert, as the receiver that `check` advises to add."""

    def do_POST(self) -> None:
        say(f"alert: {self.rfile.read(int(self.headers['Content-Length'])).decode()[:300]}")
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class FirstDay:
    def __init__(self, host: ValidatorHost) -> None:
        self.host, self.net = host, host.net
        self.values: dict[str, str] = {}  # for a placeholder, by the option in front of it
        self.way_back: list[str] = []
        self.first_version = ""

    # --- following advice ---

    def fill_in(self, command: str) -> str:
        """Returns a command with the operator's values in place of its placeholders."""
        for option, value in self.values.items():
            command = command.replace(f"{option} FILE", f"{option} {value}")
        assert not PLACEHOLDER.search(command), f"the operator has no value for: {command}"
        return command

    def type_advice(self, adviser: str, said: str, typed: Typed) -> None:
        """Types each command that the adviser has not printed before in this round of advice, and
        follows what `setup`, `check` and `status` print in turn."""
        advice, way_back = split_way_back(said)
        self.way_back = way_back or self.way_back
        for command in list_commands(advice, self.host.is_program):
            if (adviser, command) not in typed:
                typed.add((adviser, command))
                self.consult(self.fill_in(command), typed)

    def consult(self, command: str, typed: Typed) -> None:
        said = self.host.type(command, range(5) if REPORT.match(command) else range(1))
        if ADVISER.match(command):
            self.type_advice(command, said, typed)

    def follow_all_advice(self) -> None:
        """Asks `check`, `status` and `setup`, until none of them advises anything new."""
        typed: Typed = set()
        for _ in range(ROUNDS_MAX):
            count = len(typed)
            for command in ("stagger check", "stagger status", "stagger setup --yes"):
                self.consult(command, typed)
            self.type_advice("stagger status", self.quote_remedies(), typed)
            if len(typed) == count:
                return
        raise AssertionError(f"the advice does not end: {typed}")

    def quote_remedies(self) -> str:
        """Returns the commands of all concerns, since the text of `status` has only the first."""
        done = self.host.ask("stagger status --json")
        concerns = json.loads(done.stdout).get("concerns", []) if done.returncode == 0 else []
        return "".join(f"to type {one['remedy']}\n" for one in concerns if "remedy" in one)

    def await_status(self, pattern: str) -> None:
        wait_until(
            lambda: re.search(pattern, self.host.ask("stagger status").stdout),
            f"status shows: {pattern}",
            2,
        )

    def expect_version(self, version: str, unit: str = AGENT) -> None:
        self.host.expect_signing_under(unit)
        assert self.host.read_version() == version

    # --- the steps ---

    def install(self) -> None:
        self.host.start_old_unit()
        self.first_version, node = self.host.read_version(), self.host.find_node()
        self.host.install()
        assert self.host.find_node() == node, "the installation has restarted the node"
        server = HTTPServer(("127.0.0.1", 0), Webhook)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.host.put("/srv/slack-url", f"http://127.0.0.1:{server.server_port}/hook\n")
        self.host.shell("chown node: /srv/slack-url; chmod 600 /srv/slack-url")
        self.values["--notify-slack"] = "/srv/slack-url"

    def start(self) -> None:
        self.consult(f"stagger setup --yes {self.host.options}", set())
        self.expect_version(self.first_version)

    def set_up_again(self) -> None:
        node = self.host.find_node()
        self.consult(f"stagger setup --yes {self.host.options}", set())
        assert self.host.find_node() == node, "the second setup has restarted the node"

    def patch(self) -> None:
        binary = self.host.bring_version("patch")
        wait_until(lambda: self.net.head() > FIRST_DRAW, "the chain has its first draw")
        self.host.type(f"stagger reboot --to patch --file {binary} --wait")
        self.expect_version("patch")

    def roll_back(self) -> None:
        self.host.type("stagger rollback --wait", answer="y")
        self.expect_version(self.first_version)

    def pass_voted_upgrade(self) -> None:
        """Only the advice of `status` gives the agent the binary."""
        self.values["--file"] = self.host.bring_version(UPGRADE, handler=UPGRADE)
        height = self.net.head() + AHEAD
        self.net.pass_proposal(
            {
                "@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade",
                "plan": {"name": UPGRADE, "height": str(height)},
            }
        )
        self.await_status(f"stagger upgrade prepare --name {UPGRADE}")
        self.follow_all_advice()
        self.net.wait_logged(OTHERS, f"NEEDED at height: {height}")
        self.net.restart_others(self.net.home / "downloads" / UPGRADE / "simd")
        self.expect_version(UPGRADE)
        wait_until(
            lambda: json.loads(self.host.shell("stagger status --json"))["upgrade"] is None,
            "the upgrade is over",
            2,
        )

    def update_package(self) -> None:
        node, agent = self.host.find_node(), self.host.show_unit(AGENT, "MainPID")
        self.host.install()
        wait_until(
            lambda: (
                self.host.show_unit(AGENT, "MainPID") != agent
                and self.host.show_unit(AGENT, "ActiveState") == "active"
            ),
            "the new agent is ready",
        )
        assert self.host.find_node() == node, "the update has restarted the node"

    def give_back(self) -> None:
        """The advice that follows this step hands the node to the agent again."""
        assert self.way_back, "setup has printed no way back"
        for command in self.way_back:
            self.host.type(command)
        self.expect_version(UPGRADE, OLD_UNIT)

    def remove_package(self) -> None:
        node = self.host.find_node()
        said = self.host.type("apt-get remove -qq -o Dpkg::Use-Pty=0 stagger")
        self.net.wait_signing()
        assert self.host.find_node() == node, "the removal has stopped the node"
        for command in list_commands(said, self.host.is_program):
            self.host.type(command)
        self.expect_version(UPGRADE, OLD_UNIT)

    def play(self) -> None:
        say("--- install")
        self.install()
        for step in (
            self.start,
            self.set_up_again,
            self.patch,
            self.roll_back,
            self.pass_voted_upgrade,
            self.update_package,
            self.give_back,
        ):
            say(f"--- {step.__name__}")
            step()
            version = self.host.read_version()
            self.follow_all_advice()
            self.expect_version(version)
            self.host.shell("stagger check")
        say("--- remove_package")
        self.remove_package()
        assert not self.net.find_evidence(), "the validator has signed twice"


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n\n")[0])
    parser.add_argument("--package", type=Path, help="a .deb to test instead of this tree's")
    package = parser.parse_args().package or packages()[0]
    with make_world() as (image, net), ValidatorHost(image, net, package) as host:
        try:
            FirstDay(host).play()
        except Exception:
            host.explain_failure()
            raise
    print(f"the first day has passed in {time.monotonic() - BEGAN:.0f} s")


if __name__ == "__main__":
    main()
