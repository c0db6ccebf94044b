"""The operator of a host in a halt. He reads the concern about the upgrade, and does what it says,
in its order. He knows nothing else, so wrong or missing advice leaves him in the halt."""

import asyncio
import re
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Any

from ..ending import ONLY_LOOKS, PLACEHOLDER
from ..history import Event, Version
from ..host.agent import CONFIG
from ..host.disks import format_signing_state
from ..host.node import APP_SETTINGS
from ..host.supervisor import ARGUMENTS
from ..judge.facts import Violation
from ..machine.clock import now
from ..network import SKIP_OPTION
from ..networks.history import FIRST_SOFTWARE
from ..steps import restart_agent
from .checks import Record
from .scenes import GAS_PRICE, Scene
from .world import NAME, HaltHost

PATIENCE_S = 60  # before he follows the same advice again
STARTING_S = 12  # which he gives an agent to start
TRIES = 2
ASK_ABOUT_SKIP = "have skipped"
DAMAGED = "manifest corrupted"
STEP_FOR_UNSEEN_CHAIN = re.compile(r"; only if the chain still makes blocks[^;]*")
# A step that is not his case, with its command. No scene has a patch or a further release.
STEP_FOR_OTHER_CASE = re.compile(r"; if (its latest patch|the operators agree)[^;]*; `[^`]*`")
Deed = Callable[["Operator", re.Match[str]], Awaitable[None]]


def find_advice(status: dict[str, Any] | None) -> str:
    """Returns the worst concern about the upgrade: its cause, its steps in their order, and the
    validators that it names."""
    concerns = (status or {}).get("concerns", [])
    of_upgrade = [one for one in concerns if one.get("whose") == "upgrade"]
    if not concerns:
        return ""
    concern: dict[str, Any] = (of_upgrade or concerns)[0]
    parts = [concern["headline"], concern.get("why"), concern.get("quote", {}).get("text")]
    for step in concern["steps"]:
        parts += [step.get("text"), "command" in step and f"`{step['command']}`"]
    parts.append(concern.get("risk"))
    parts += [name for group in concern.get("names", []) for name in group["list"]]
    return STEP_FOR_OTHER_CASE.sub("", "; ".join(filter(None, parts)))


class Operator:
    def __init__(self, scene: Scene, host: HaltHost, record: Record) -> None:
        self.scene, self.host, self.record = scene, host, record
        is_image = host.history.driver == "docker"
        self.first_target = f"node:{FIRST_SOFTWARE}" if is_image else "genesis"
        self.tries = Counter[tuple[str, ...]]()
        self.tried_at: dict[tuple[str, ...], float] = {}

    async def follow_advice(self) -> None:
        text = find_advice(self.record.looks[-1].status)
        if DAMAGED not in text or not self.scene.cluster.is_continuing():  # as an explorer shows
            text = STEP_FOR_UNSEEN_CHAIN.sub("", text)
        found = [
            (match, deed) for words, deed in DEEDS.items() for match in re.finditer(words, text)
        ]
        found.sort(key=lambda pair: pair[0].start())
        if self.scene.cluster.has_skipped and (question := re.search(ASK_ABOUT_SKIP, text)):
            found = [(question, Operator.ask_about_skip)]
        advice = tuple(match[0] for match, _ in found)
        if self.tries[advice] == TRIES or now() < self.tried_at.get(advice, 0) + PATIENCE_S:
            return
        for match, deed in found:
            self.host.recorder.log("operator", f"follows: {match[0]}")
            await deed(self, match)
        self.tries[advice] += 1
        self.tried_at[advice] = now()

    def fail(self, kind: str, detail: str) -> None:
        self.record.failures.append(Violation(now(), kind, detail))

    def get_good_build(self) -> Version:
        versions = self.host.history.versions
        return self.host.add_version(f"{NAME}-{len(versions)}", NAME, {"behaviour": "good"})

    async def type(self, line: str) -> str:
        """Gives the command the file or image that it leaves to him, and returns its output."""
        host = self.host
        if "--file FILE" in line:
            line = line.replace("FILE", str(host.download(self.get_good_build())))
        if "--image IMAGE" in line:
            line = line.replace("IMAGE", host.stage_image(self.get_good_build()))
        line = line.replace("PREVIOUS", self.first_target)
        if PLACEHOLDER.search(line):
            self.fail("he cannot fill in a command", line)
            return ""
        command = await host.run_line(line, advised=True)
        if command.status != 0 and not ONLY_LOOKS.match(line):
            self.fail("an advised command fails", f"{line}: {command.output[-200:]}")
        return command.output

    # --- the deeds ---

    async def type_quoted(self, match: re.Match[str]) -> None:
        await self.type(match[1])

    async def add_option(self, match: re.Match[str]) -> None:
        await self.add_arguments(*match[1].split())

    async def add_arguments(self, *words: str) -> None:
        arguments = [*ARGUMENTS, *words]
        self.host.recorder.note(Event.SKIP_OPTION_ADDED)
        self.host.driver.set_arguments(arguments)
        if not self.host.driver.agent_runs_node:
            return
        (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
        (CONFIG.parent / "conf.d/skip.conf").write_text(
            f"[process]\nargs = {' '.join(arguments)}\n"
        )
        await restart_agent(self.host, 0)
        await asyncio.sleep(STARTING_S)

    async def link_first_version(self, _: re.Match[str]) -> None:
        self.host.driver.switch_by_hand(self.first_target)

    async def correct_setting(self, match: re.Match[str]) -> None:
        if "min gas price" in match.string:
            self.host.edit_node_settings(GAS_PRICE + APP_SETTINGS.read_text())

    async def make_room(self, _: re.Match[str]) -> None:
        self.host.make_room()

    async def repair_hook(self, _: re.Match[str]) -> None:
        self.host.hooks.faults.clear()

    async def load_snapshot(self, match: re.Match[str]) -> None:
        """MAINTENANCE.md. A snapshot from after the height exists only if the chain continues. He
        takes a last resort only for damaged data."""
        if "nothing else helps" in match.string and DAMAGED not in match.string:
            return
        if not self.scene.cluster.is_continuing():
            self.fail("a snapshot is advised while the chain is halted", "")
            return
        await self.type("stagger pause --force --stop --reason snapshot --wait")
        self.host.unpack_snapshot("kept")
        await self.type("stagger unpause")

    async def repair_data_by_manual(self, match: re.Match[str]) -> None:
        """Status replaces no data in a halt. Its entry of OPERATOR.md, "The new version fails", has
        the backup for an error that shows damaged data."""
        if not self.scene.cluster.is_kira and not self.scene.cluster.is_continuing():
            await self.restore_backup(match)

    async def expect_restore_to_type(self) -> None:
        """He has brought the right binary, and must not be told only that again."""
        await asyncio.sleep(PATIENCE_S)
        text = find_advice(self.record.looks[-1].status)
        if "continues without" in text and "`stagger backup restore latest`" not in text:
            self.fail("the advice stays the same after its first step", text)

    async def restore_backup(self, match: re.Match[str]) -> None:
        """OPERATOR.md, "The data are ruined"."""
        host = self.host
        if "wrong state too" in match.string and host.driver.agent_runs_node:
            await self.expect_restore_to_type()
        await host.agent.stop()
        await host.stop_node_by_hand()
        said = await self.type("stagger backup restore latest")
        if not host.driver.agent_runs_node and "the installed version stays" not in said:
            host.driver.switch_by_hand(self.first_target)
        host.agent.start()
        await asyncio.sleep(STARTING_S)
        if not host.driver.agent_runs_node and not host.nodes.list_running():
            await self.type("stagger reboot")

    async def settle_disagreement(self, match: re.Match[str]) -> None:
        """OPERATOR.md, "The validators disagree". The comparison shows that his build is wrong."""
        option = "--image IMAGE" if self.host.history.driver == "docker" else "--file FILE"
        await self.type(f"stagger upgrade prepare --name {NAME} {option}")
        if self.scene.cluster.is_kira:
            await self.type("stagger upgrade retry")
        else:
            await self.restore_backup(match)

    async def compare_releases(self, _: re.Match[str]) -> None:
        if self.host.history.versions[NAME].software != NAME:
            await self.type(f"stagger upgrade prepare --name {NAME} --file FILE")

    async def ask_about_skip(self, _: re.Match[str]) -> None:
        """He hears that the others have skipped it, and follows that entry of OPERATOR.md."""
        cluster = self.scene.cluster
        await self.add_arguments(SKIP_OPTION, str(cluster.height))
        await self.type("stagger reboot --to PREVIOUS --force")

    async def put_older_state_in_place(self, _: re.Match[str]) -> None:
        """In the scene that has this advice, all validators have agreed to return."""
        self.host.disks.state_file.write_text(format_signing_state(0))

    async def connect_peers(self, _: re.Match[str]) -> None:
        self.host.seat.peer.is_cut_off = False
        self.host.seat.links.update()

    async def start_signer(self, _: re.Match[str]) -> None:
        if self.scene.signer_absence:
            self.scene.signer_absence.cancel()

    async def call_validators(self, match: re.Match[str]) -> None:
        """Those that the text names come back, and no others."""
        cluster = self.scene.cluster
        for number in map(int, re.findall(r"validator-(\d+)", match.string)):
            if number in cluster.validators and not cluster.validators[number].is_on:
                with cluster.root.enter():
                    cluster.processes.start_task(self.scene.bring_back(number))


DEEDS: dict[str, Deed] = {
    r"`(?:sudo )?(stagger (?!upgrade trust|backup restore|reboot --snap)[^`]+)`": Operator.type_quoted,
    r"`(--unsafe-skip-upgrades \d+)`": Operator.add_option,
    r"`ln -sfn [^`]+`": Operator.link_first_version,
    r"if the error is about a setting": Operator.correct_setting,
    r"`df -h [^`]+`|no room": Operator.make_room,
    r"pre_reinit": Operator.repair_hook,
    r"load a snapshot": Operator.load_snapshot,
    DAMAGED: Operator.repair_data_by_manual,
    r"restore the backup": Operator.restore_backup,
    r"check its peers": Operator.connect_peers,
    r"(start|no connection to) its remote signer": Operator.start_signer,
    r"\bcall ": Operator.call_validators,
    r"compare versions and app hashes": Operator.settle_disagreement,
    r"compare the exports and the versions": Operator.compare_releases,
    r"put the backup's file in its place": Operator.put_older_state_in_place,
}
