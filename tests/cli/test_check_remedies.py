"""Breaks each thing that `stagger check` has a line for, sees that line fail, follows its advice,
and sees it pass.

While it is broken, `stagger reboot` is typed too, and the host's readiness for an upgrade is read:
only what keeps the node from starting can change those.

The rows share one devnet and one agent, which is why each ends with everything repaired. A new line
of `check` needs a row: test_check.py fails without one.
"""

import hashlib
import json
import os
import re
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.cli.test_upgrade_fetch import Server
from tests.runbook.world import World
from tests.support.agent_case import Proxy
from tests.support.net import poll

PATIENCE_S = 75  # on the virtual clock; the agent reads the chain's plan only now and then


class Row(NamedTuple):
    topic: str
    result: str
    says: str
    # It can return the work that the line asks of a person before its command is typed, or the file
    # for which the command has the placeholder FILE.
    breaks: Callable


ROWS = []


def row(topic, result, says):
    def add_row(breaks):
        ROWS.append(Row(topic, result, says, breaks))
        return breaks

    return add_row


class Host:
    """A validator on DCL whose agent runs its node, makes backups, is in a group and has a
    pager."""

    def __init__(self, world):
        self.world, self.net = world, world.devnet("dcl", 7)
        self.home, self.backups = self.net.home_of(0), self.net.home / "backups"
        self.pager_down, self.pages, self.hook = (
            self.net.home / "pager-down",
            self.net.home / "pages",
            world.tools / "hook",
        )
        self.backups.mkdir()
        world.tool(
            "page", f'test ! -e {self.pager_down} && echo "$STAGGER_NEWS_LINE" >>{self.pages}'
        )
        world.tool("hook", "true")
        self.rpc = world.stack.enter_context(Proxy(self.net.urls[0]))
        members = f"{self.net.urls[0]}, {self.net.urls[6]}"
        self.agent = world.agent(
            0,
            world.in_its_hands(0)
            | {
                "chain.node": self.rpc.here,
                "process.backups": 2,
                "process.backup_dir": self.backups,
                "notify.command": world.tools / "page",
                "hooks.post_start": self.hook,
                "process.grace": "1s",
                "group.slot": "20s",
                "group.trial": "1s",
                "group.validators": members,
                "group.members": members,
            },
        )
        world.bring(0, "v1.6")
        world.ready(0)
        assert world.run(0, "stagger notify --test").returncode == 0
        binary = world.program_of(0, "v1.6").read_bytes()
        source = world.stack.enter_context(Server({"/node": binary})).url
        checksum = hashlib.sha256(binary).hexdigest()
        info = json.dumps({"binaries": {"any": f"{source}/node?checksum=sha256:{checksum}"}})
        world.tx([1], "propose-upgrade", "--name", "v1.6", "--height", "100000", "--info", info)
        world.tx([2], "approve-upgrade", "--name", "v1.6")
        self.await_readiness(is_ready=True)

    def await_readiness(self, is_ready):
        def is_so(status):
            upgrade = status["upgrade"]
            return upgrade and is_ready == (
                upgrade["program"] == "ready" and not upgrade.get("needs")
            )

        poll(lambda: is_so(self.agent.status()), f"ready is {is_ready}", PATIENCE_S, 1)

    def try_reboot(self, is_refused, says):
        """Types `reboot` and its dry run during a hold, and takes the request back."""
        was_held = self.agent.status()["held"]
        self.agent.command("hold")
        for words in (["--dry-run"], []):
            status, said = self.agent.command("reboot", *words)
            assert status == (2 if is_refused else 0), said
            assert not is_refused or re.search(says, said), said
        self.agent.command("cancel")
        self.agent.command("hold" if was_held else "unhold")

    def await_line(self, topic, result, says=""):
        """Returns the text of the line once it has this result."""
        lines = {}

        def find_line():
            done = self.world.run(0, "stagger check --json")
            lines.update({line["topic"]: line for line in json.loads(done.stdout)["checks"]})
            assert done.returncode == (
                4 if any(line["result"] == "FAILED" for line in lines.values()) else 0
            )
            return (
                lines[topic]["result"] == result
                and re.search(says, lines[topic]["text"])
                and lines[topic]["text"]
            )

        try:
            return poll(find_line, f"{topic} is {result}: {says}", PATIENCE_S, 3)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{lines.get(topic)}\n{self.world.explain()}") from None

    def restart_agent(self, *flags):
        self.agent.stop()
        self.agent.words = lambda: [*type(self.agent).words(self.agent), *flags]
        self.world.ready(0)

    def edit_file(self, name, edit):
        """Changes a file of the node's home. Returns a function that undoes that."""
        file = self.home / name
        before = file.read_text()
        file.write_text(edit(before))
        return lambda: file.write_text(before)


def move_away(path):
    """Returns a function that moves it back."""
    aside = path.rename(path.with_name("aside"))
    return lambda: aside.rename(path)


@row("settings", "warning", "has not loaded the change of limits.retry: .*kill -HUP")
def limit_is_not_loaded(host):
    host.agent.write(limits__retry="2s")


@row("settings", "warning", "has not loaded the change of process.restart: restart the agent")
def setting_is_not_loaded(host):
    host.agent.write(process__restart="300ms")
    return host.restart_agent


@row("settings", "FAILED", "hooks.post_start.*is not an executable file")
def hook_is_missing(host):
    return move_away(host.hook)


@row("rights", "FAILED", "agent.dir.*chmod")
def agents_folder_is_open(host):
    host.agent.dir.chmod(0o755)


@row("agent", "FAILED", "no agent is running")
def agent_is_stopped(host):
    host.agent.stop()
    return lambda: host.world.ready(0)


@row("agent", "note", "turns are on hold")
def turns_are_held(host):
    host.agent.command("hold")


@row("node", "warning", "down for maintenance")
def node_is_paused(host):
    host.await_line("group", "ok")
    status, said = host.agent.command("pause", "--reason", "test", "--force")
    assert status == 0, said


@row("peers", "FAILED", "the node has none")
def peers_are_gone(host):
    host.rpc.changes["net_info"] = lambda _, answer: {**answer, "n_peers": "0", "peers": []}
    return host.rpc.changes.clear


@row("key", "FAILED", "account.key_file.*chmod")
def account_key_is_open(host):
    (host.home / "account.key").chmod(0o644)


@row("backup", "FAILED", "process.backup_dir")
def backup_folder_is_missing(host):
    return move_away(host.backups)


@row("alerts", "FAILED", "notify.command has not accepted its last message")
def pager_is_down(host):
    host.pager_down.touch()
    assert host.world.run(0, "stagger notify --test").returncode == 4
    return host.pager_down.unlink


@row("alerts", "unknown", "not checked whether notify.command accepts messages")
def pager_is_new(host):
    host.agent.write(
        notify__command=f"{host.world.tools}/page --loud", notify__rules="all: none, vote: command"
    )
    host.restart_agent()


@row("group", "warning", "a member is not ready")
def member_is_down(host):
    host.net.node("kill", 6)
    return lambda: host.net.node("start", 6)


@row("upgrade", "warning", "double_sign_check_height.*set it again")
def node_would_refuse_an_upgrade(host):
    return host.edit_file(
        "config/config.toml", lambda text: text.replace("check_height = 0", "check_height = 5")
    )


@row("upgrade", "warning", "upgrade prepare")
def upgrade_lacks_its_binary(host):
    return host.world.program_of(0, "v1.6").rename(host.net.home / "new")


@row("upgrade", "warning", "was replaced after it had been prepared")
def prepared_binary_is_replaced(host):
    host.edit_file(host.world.program_of(0, "v1.6"), lambda text: text + "# a different build\n")
    return host.net.home / "new"


@row("files", "FAILED", "node_key.json is empty or not valid JSON")
def node_key_is_empty(host):
    return host.edit_file("config/node_key.json", lambda _: "")


@row("files", "FAILED", "is missing: .*priv_validator_key.json")
def key_is_missing(host):
    return move_away(host.home / "config/priv_validator_key.json")


@row("files", "warning", "would start with a different key")
def key_is_replaced(host):
    return host.edit_file(
        "config/priv_validator_key.json",
        lambda _: (host.net.home_of(1) / "config/priv_validator_key.json").read_text(),
    )


@row("toml", "FAILED", r"app.toml, line 4: \[wasm\] is already defined in line 2")
def table_is_repeated(host):
    return host.edit_file("config/app.toml", lambda _: "a = 1\n[wasm]\nb = 2\n[wasm]\n")


@row("disk", "warning", r"wasm is 9\d % full")
def disk_fills_up(host):
    folder = host.home / "wasm"
    folder.mkdir(exist_ok=True)
    if (
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", folder], check=False
        ).returncode
        != 0
    ):
        pytest.skip("nothing can be mounted here")
    host.world.stack.callback(subprocess.run, ["umount", "-l", folder], check=False)
    (folder / "filler").write_bytes(
        bytes(os.statvfs(folder).f_frsize * os.statvfs(folder).f_blocks * 95 // 100)
    )
    return (folder / "filler").unlink


CANNOT_START = (hook_is_missing, node_key_is_empty, key_is_missing, table_is_repeated)


@pytest.fixture(scope="module", name="host")
def start_host():
    with World("dcl") as world:
        yield Host(world)


@pytest.mark.parametrize("one", ROWS, ids=lambda one: one.breaks.__name__)
def test_a_line_fails_and_its_remedy_helps(host, one):
    host.await_line(one.topic, "ok")
    work = one.breaks(host)
    text = host.await_line(one.topic, one.result, one.says)
    if one.breaks not in (agent_is_stopped, node_is_paused):
        host.try_reboot(one.breaks in CANNOT_START, one.says)
        if one.topic != "backup":  # the agent measures that room only every five minutes
            host.await_readiness(one.breaks not in CANNOT_START and one.topic != "upgrade")
    command = re.search("`(.*?)`", text)[1]
    if one.breaks is upgrade_lacks_its_binary:  # the download is a script, which no sandbox can try
        assert not host.world.type(command)[1], host.world.explain()
        command = re.search("`(.*?)`", host.await_line(one.topic, one.result, "--file"))[1]
    if isinstance(work, Path):
        command = command.replace("FILE", str(work))
    elif work:
        work()
    # the work has done what these would
    if not (callable(work) and command.startswith(("stagger run", "stagger setup"))):
        assert not host.world.type(command)[1], host.world.explain()
    host.await_line(one.topic, "ok")


def test_the_flags_of_the_agent_count(host):
    """The file does not have them, and that is no change."""
    host.restart_agent("--process-backups", "0")
    host.await_line("backup", "note", "none is made")
    host.await_line("settings", "ok")
    host.restart_agent()


def test_a_new_address_needs_a_restart(host):
    address = host.net.home / "webhook"
    address.touch(0o600)
    address.write_text(f"{host.rpc.here}/old\n")
    host.agent.write(notify__command=None, notify__rules=None, notify__webhook=address)
    host.restart_agent()
    address.write_text(f"{host.rpc.here}/new\n")
    host.await_line("alerts", "warning", "has not loaded the change in the file of notify.webhook")


def test_the_agents_own_deliveries_count(host):
    host.pager_down.touch()
    host.agent.write(
        notify__command=f"{host.world.tools}/page --again", notify__webhook=None, notify__rules=None
    )
    host.restart_agent()
    make_room = disk_fills_up(host)
    host.await_line("alerts", "FAILED", "notify.command has not accepted")
    host.pager_down.unlink()
    host.await_line("alerts", "ok")
    host.world.until(
        lambda: "a disk is filling up" in host.pages.read_text(), "the warning is delivered"
    )
    make_room()
