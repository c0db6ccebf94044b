"""Types KIRA.md on four real sekaid validators, with the default `upgrade.mode`, and then hands one
of them over to a spare as MOVE.md says. The commands are read from those pages.

    STAGGER=build/dev/stagger python3 -m tests.real.kira_guide

Only the examples' files, addresses, times and numbers are replaced. The four hosts share one
machine without systemd, so `setup` is told its folders, and the test restarts the agents.
"""

from __future__ import annotations

import hashlib
import os
import re
import shutil
import subprocess
import threading
import time
from functools import partial
from http.server import ThreadingHTTPServer
from typing import Any

from tests.cli.test_docs import read_section
from tests.fleet.fork import QuietFileHandler
from tests.fleet.place import Place, own_world
from tests.real.fork import RealForkFleet
from tests.real.fork_return import PATIENCE_S, OperatedHost, report, wait_for_signature
from tests.real.network import HOST
from tests.real.outlook import AskingHost
from tests.real.peers import peer
from tests.support.net import ask, need_stagger

PAGE = "node/guide/KIRA.md"
OLD_CHAIN, NEW_CHAIN = "kira-1", "kira-2"
OLD, NEXT, STUCK, ROLLING = "v0.4.13", "v0.4.14", "v0.4.15", "v0.4.16"
VOTE_S, AHEAD_S = 30, 110


def list_commands(heading: str) -> list[str]:
    """Returns the commands in the code blocks of a section."""
    return re.findall(r"^    sudo (.*)", read_section(PAGE, f"## {heading}"), re.MULTILINE)


def find_command(text: str, start: str) -> str:
    """Returns the first command that the text quotes, and that begins with these words."""
    return str(re.findall(rf"`(?:sudo )?(stagger {start}[^`]*)`", text)[0])


def format_time(ahead_s: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + ahead_s))


class GuidedHost(AskingHost):
    make_binary = OperatedHost.make_binary

    def configure(self, _: dict[str, Any]) -> None:
        self.wait_until(lambda: self.seen()[1] > 2, "has blocks")
        self.conf.unlink()
        (setup,) = list_commands("1. Give the agent the account's key")
        self.follow(
            f"{setup} --dir {self.agent_dir} --node-home {self.tree} --user root",
            {
                "mnemonic.txt": str(self.tree / "account.key"),
                "https://rpc.example.org": self.fleet.url(0 if self.number else 1),
            },
        )
        self.fleet.net.stop_node(self.number)

    def follow(self, line: str, examples: dict[str, str] | None = None) -> str:
        """Types a line with its examples replaced, and returns its output."""
        for example, value in (examples or {}).items():
            line = line.replace(example, value)
        said = self.type(line + " --yes" * line.startswith("stagger setup"))
        if self.number == 0:
            report(f"$ {line}\n{said}")
        return said

    def prepare(self, name: str) -> None:
        folder = self.dir / name
        self.make_binary(folder, name)
        line = find_command(read_section(PAGE, "## 4. Vote, and confirm"), "upgrade prepare")
        self.follow(line, {NEXT: name, "./sekaid": str(folder / "sekaid")})

    def vote_and_confirm(self) -> None:
        show, vote, confirm = list_commands("4. Vote, and confirm")
        number = max(re.findall(r"proposal (\d+)", self.follow(show)), key=int)
        self.follow(vote, {"7": number})
        self.follow(confirm)

    def wait_until_ready(self) -> None:
        self.wait_for_status(
            lambda status: (status["outlook"] or {}).get("answer") == "continues",
            "knows that enough are ready",
        )
        assert "to spare" in self.follow("stagger upgrade status")


class GuidedFleet(RealForkFleet):
    host_class = GuidedHost

    def check_outcome(self, version: str) -> None:
        self.each(GuidedHost.wait_until_over)
        self.each(wait_for_signature)
        assert {(host.seen()[0], host.version()) for host in self.hosts} == {(NEW_CHAIN, version)}
        self.hosts[0].follow("stagger upgrade history")


def connect_agents(fleet: GuidedFleet) -> None:
    listen, show_key, set_seeds, restart = list_commands("2. Connect the agents")
    assert restart == "systemctl restart stagger"
    fleet.each(GuidedHost.wait_until_over)
    lines = []
    for host in fleet.hosts:
        host.follow(listen, {"26670": str(fleet.gossip_port(host.number)), "203.0.113.7": HOST})
        lines.append(host.follow(show_key).strip())
    for host in fleet.hosts:
        host.follow(
            set_seeds, {f"KEY{i}@tcp://HOST{i}:26670": lines[host.number - i] for i in (1, 2)}
        )
        host.restart()
    fleet.each(GuidedHost.wait_until_over)


def fork(fleet: GuidedFleet) -> None:
    first = fleet.hosts[0]
    (propose,) = list_commands("3. Propose the upgrade")
    first.follow(re.sub(r"\S+:00Z", format_time(AHEAD_S + 60), propose))
    fleet.each(GuidedHost.vote_and_confirm)
    fleet.each(lambda host: host.prepare(NEXT))
    first.wait_until_ready()
    (rehearse,) = list_commands("6. The rehearsal")
    assert "makes blocks" in first.follow(rehearse)
    fleet.stands(NEXT)
    fleet.check_outcome(NEXT)


def return_from_switch(fleet: GuidedFleet) -> None:
    """The new version lacks the plan's handler, and so makes no block."""
    fleet.hosts[0].follow(
        f"stagger tx submit-upgrade --name {STUCK} --instate --wait "
        f"--upgrade-time {format_time(AHEAD_S)}"
    )
    fleet.each(GuidedHost.vote_and_confirm)
    fleet.each(lambda host: host.prepare(STUCK))
    fleet.stands(STUCK)
    fleet.check_outcome(NEXT)
    assert any(STUCK in host.list_versions() for host in fleet.hosts)


def publish_version(fleet: GuidedFleet, name: str) -> str:
    """Serves one file that starts each host's binary of this name, and returns its resource."""
    for host in fleet.hosts:
        host.make_binary(host.tree / name, name)
    file = fleet.net.home / "release/sekaid"
    file.parent.mkdir()
    file.write_text(
        f'#!/bin/sh\n[ -d "$3/{name}" ] && exec "$3/{name}/sekaid" "$@"\n'
        f'exec "{fleet.net.program}" "$@"\n'
    )
    server = ThreadingHTTPServer((HOST, 0), partial(QuietFileHandler, directory=str(file.parent)))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    digest = hashlib.sha256(file.read_bytes()).hexdigest()
    return f"sekai,http://{HOST}:{server.server_port}/sekaid,{name},{digest}"


def go_back_by_plan(fleet: GuidedFleet) -> None:
    """No plan has installed the first version, so the history lacks its name."""
    first = fleet.hosts[0]
    line = find_command(read_section(PAGE, "### Back by a plan"), "tx submit-upgrade --back")
    first.follow(
        f"{line} --name {OLD} --resource {publish_version(fleet, OLD)} "
        f"--upgrade-time {format_time(AHEAD_S)} --wait"
    )
    fleet.each(GuidedHost.vote_and_confirm)
    first.wait_until_ready()
    fleet.stands(OLD)
    fleet.check_outcome(OLD)


def upgrade_in_turns(fleet: GuidedFleet) -> None:
    fleet.hosts[0].follow(
        f"stagger tx submit-upgrade --name {ROLLING} --instate --skip-handler "
        f"--upgrade-time {format_time(86400)} --wait"
    )
    fleet.each(GuidedHost.vote_and_confirm)
    fleet.each(lambda host: host.prepare(ROLLING))
    fleet.hosts[0].wait_until(
        lambda: sum(host.version() == ROLLING for host in fleet.hosts) > 1,
        "sees the first trial pass",
    )
    for host in fleet.hosts:
        host.wait_until(lambda host=host: host.version() == ROLLING, f"runs {ROLLING}")
    fleet.wait_done(ROLLING)


def hand_over_to_spare(fleet: GuidedFleet) -> None:
    host, url = fleet.hosts[-1], f"http://{HOST}:{fleet.rpc_port(fleet.count)}"
    said = host.follow(find_command(read_section("node/guide/MOVE.md", "## A spare"), "pause"))
    report(said)
    home, starts = fleet.net.home / "spare", (host.dir / "starts").read_text()
    for folder in ("config", "data"):
        shutil.copytree(host.tree / folder, home / folder)
    words = ["start", "--home", home, "--rpc.laddr", url.replace("http", "tcp")]
    with subprocess.Popen(
        [fleet.net.program, *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as spare:
        try:
            host.wait_until(
                lambda: not ask(url, "status")["sync_info"]["catching_up"], "has a spare in sync"
            )
            report(host.follow(find_command(said, "tx"), {"URL": url}))
            for _ in range(10):
                wait_for_signature(host)
            report(host.follow("stagger status --check"))
            assert (host.dir / "starts").read_text() == starts, "the first node was started"
        finally:
            spare.kill()
    report(host.follow("stagger unpause --wait"))
    wait_for_signature(host)


STEPS = (
    connect_agents,
    fork,
    return_from_switch,
    go_back_by_plan,
    upgrade_in_turns,
    hand_over_to_spare,
)


def main() -> None:
    need_stagger()
    peer("sekaid")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN]
    with (
        Place(4, cables=False) as place,
        GuidedFleet(place, "1s", [], PATIENCE_S, net=options) as fleet,
    ):
        for step in STEPS:
            step(fleet)
            report(f"passed: {step.__name__}")


if __name__ == "__main__":
    main()
