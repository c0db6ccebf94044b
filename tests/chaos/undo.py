"""The steps of `stagger rollback` and `--dry-run`. A dry run is compared with what the same command
then does to the host."""

import asyncio
import json
import re
from pathlib import Path
from typing import Any

from .history import Command
from .host.agent import CONFIG
from .host.disks import HOME
from .host.hooks import HOOKS
from .host.host import Host, wait_until
from .host.node import APP_SETTINGS
from .machine.puppets import Puppet, write_puppet
from .network import UPGRADE_NAME

EFFECTS = ("stop", "restore", "backup", "install", "start")
GOOD = {"behaviour": "good"}
PATIENCE_S = 1800


async def type_rollback(host: Host, options: str) -> Command:
    """The judge gets the command that the rollback has said it is."""
    command = await host.type(f"stagger rollback {options}".strip())
    command.is_rollback = True
    if "no data are lost" in command.output:
        previous = re.findall(r"(\S+) returns in place", command.output)[0].partition("@")[0]
        command.line, command.target = (
            f"stagger reboot --to {previous}",
            host.history.targets.get(previous, ""),
        )
    else:
        command.line = "stagger cancel --restore"
    return command


async def roll_back(host: Host, options: str) -> None:
    await type_rollback(host, options)


def list_files() -> dict[Path, tuple[int, int]]:
    """Returns the files of node and agent, without the ones that both write all the time."""
    found = [
        path
        for folder in (HOME, CONFIG.parent)
        for path in folder.rglob("*")
        if HOME / "data" not in (path, *path.parents)
    ]
    return {path: (path.lstat().st_ino, path.lstat().st_ctime_ns) for path in found}


class Witness:
    """Notes each hook and command of the operator that runs, and what has happened to the node
    between two hooks."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.settings: list[str] = []
        self.effects: list[str] = []
        self.seen = self.look()

    async def install(self) -> None:
        self.host.puppets.add_command("note", self.note)
        text = re.sub(
            r"(?m)^(stop|reinit|start|restore) *= *([^;\n]*).*",
            rf"\1 = sh -c 'note {self.host.history.driver}.\1; exec \2'",
            CONFIG.read_text(),
        )
        CONFIG.write_text(
            text
            + "\n[hooks]\n"
            + "".join(f"{hook} = /usr/local/bin/note hooks.{hook}\n" for hook in HOOKS)
        )
        await self.host.agent.stop()
        await self.host.start_agent()
        await asyncio.sleep(60)

    def look(self) -> dict[str, object]:
        def find_latest(pattern: str) -> str:
            return max((path.name for path in HOME.glob(pattern)), default="")

        starts = len(self.host.history.runs)
        return {
            "stop": starts - len(self.host.nodes.list_running()),
            "restore": find_latest("data-replaced-*Z"),
            "backup": find_latest("data-backup-*Z"),
            "install": self.host.driver.find_installed(),
            "start": starts,
        }

    def note_effects(self) -> None:
        before, self.seen = self.seen, self.look()
        self.effects += [
            effect
            for effect in EFFECTS
            if self.seen[effect] and self.seen[effect] != before[effect]
        ]

    async def note(self, puppet: Puppet) -> int:
        self.settings.append(puppet.arguments[0])
        if puppet.arguments[0].startswith("hooks."):
            self.note_effects()
            self.effects.append("hook")
        return 0

    async def run_dry(self, line: str) -> list[list[str]]:
        """Returns each step's action and text."""
        files, self.settings, self.effects, self.seen = list_files(), [], [], self.look()
        command = await self.host.type(f"stagger {line} --dry-run")
        self.host.history.commands.remove(command)
        assert command.status == 0, command.output
        assert (
            files == list_files() and not self.settings and (await self.ask("errand")) == "none"
        ), f"`{line} --dry-run` has changed something"
        assert all(
            re.search(rf"(?m)^{label} ", command.output) for label in ("room", "time", "way back")
        ), command.output
        return [list(step) for step in re.findall(r"(?m)^  (\w+) +(.*)", command.output)]

    def compare(self, steps: list[list[str]], changes_version: bool) -> None:
        """A command that installs what is there, or stops a node that is down, has no effect."""
        self.note_effects()
        settings = [found[1] for _, text in steps if (found := re.match(r"(\w+\.\w+): ", text))]
        effects: list[str] = []
        for action, _ in steps:
            since_start = (
                effects[len(effects) - effects[::-1].index("start") :]
                if "start" in effects
                else effects
            )
            if action == "hook" or (
                action in EFFECTS
                and action not in since_start
                and (changes_version or action != "install")
            ):
                effects.append(action)
        assert (settings, effects) == (self.settings, self.effects), json.dumps(
            {"said": [settings, effects], "done": [self.settings, self.effects]}
        )

    async def ask(self, key: str) -> Any:
        return (await self.host.agent.ask_status() or {}).get(key)

    async def check(self, line: str, changes_version: bool = True) -> str:
        steps = await self.run_dry(line)
        word, _, options = f"{line} --wait".partition(" ")
        command = await (
            type_rollback(self.host, options)
            if word == "rollback"
            else self.host.type(f"stagger {word} {options}")
        )
        assert command.status == 0, command.output
        self.compare(steps, changes_version)
        return command.output

    async def patch(self, outlasts_trial: bool) -> str:
        version = self.host.create_version(GOOD)
        await self.check(f"reboot --to {self.host.stage(version)} --expected 1m")
        while outlasts_trial and await self.ask("trial"):
            await asyncio.sleep(30)
        await asyncio.sleep(30)
        return version.name

    async def expect_refusal(self, advice: str) -> None:
        command = await self.host.type("stagger rollback")
        assert command.status == 2 and advice in command.output, command.output


async def compare_turns(witness: Witness) -> None:
    first = witness.host.driver.find_installed()
    await witness.expect_refusal("no patch to undo")
    await witness.check("reboot --now", changes_version=False)
    await witness.patch(outlasts_trial=False)
    assert "blocks to catch up" in await witness.check("rollback")
    assert witness.host.driver.find_installed() == first
    await witness.expect_refusal("undone already")
    await witness.check("pause --reason work --expected 1m")
    await witness.host.type("stagger unpause --wait")


async def compare_later_rollback(witness: Witness) -> None:
    previous = await witness.patch(outlasts_trial=True)
    await witness.patch(outlasts_trial=True)
    await witness.check("reboot --expected 1m", changes_version=False)
    assert "no data are lost" in await witness.check("rollback --expected 1m")
    assert witness.host.driver.find_installed() == previous
    await witness.expect_refusal("undone already")


async def compare_later_restore(witness: Witness) -> None:
    host, first = witness.host, witness.host.driver.find_installed()
    await witness.patch(outlasts_trial=True)
    host.edit_node_settings(APP_SETTINGS.read_text() + "# days later\n")
    assert re.search(
        r"(?s)\d+ blocks to catch up.*jail", await witness.check("rollback --restore --expected 1m")
    )
    assert host.driver.find_installed() == first and "days later" in APP_SETTINGS.read_text()
    await witness.expect_refusal("undone already")


async def compare_upgrade(witness: Witness) -> None:
    host = witness.host
    await witness.patch(outlasts_trial=False)
    assert await host.network.plan_upgrade(15)
    version = host.create_version(GOOD, for_upgrade=True)
    # --file needs cosmovisor's folders, and their script its own
    if host.history.driver in ("systemd", "command"):
        write_puppet(
            HOME / "cosmovisor/genesis/bin" / host.driver.binary_name, host.driver.find_installed()
        )
    image = host.stage_image(version) if not host.driver.agent_runs_node else ""
    line = f"upgrade prepare --name {UPGRADE_NAME} " + (
        f"--image {image}"
        if host.history.driver == "docker"
        else f"--file {host.download(version)}"
    )
    steps = await witness.run_dry(line)
    assert (await host.type(f"stagger {line}")).status == 0
    assert await wait_until(
        lambda: host.driver.find_installed() == UPGRADE_NAME and host.signs_steadily(3),
        PATIENCE_S,
        every_s=6,
    )
    witness.compare(steps, changes_version=True)
    await witness.expect_refusal("never crosses an upgrade")


TASKS = {
    "turns": compare_turns,
    "later rollback": compare_later_rollback,
    "later restore": compare_later_restore,
    "upgrade": compare_upgrade,
}


async def compare_dry_runs(host: Host, task: str) -> None:
    witness = Witness(host)
    await witness.install()
    await TASKS[task](witness)
