"""The end of a story: the accidents have stopped, and a sensible operator gets the validator to
sign again.

He types what `status` shows. If that only looks at something, or does not help, he uses his own
means, the mildest first.
"""

import asyncio
import re
from typing import Any

from .history import FOREVER, MISSING_STATE, Event
from .host.agent import CONFIG
from .host.disks import HOME, USUAL_STATE_FILE, format_signing_state
from .host.host import Host
from .host.node import NODE_SETTINGS, TYPO, read_settings_writer
from .machine.clock import now
from .network import UPGRADE_NAME
from .spare import HOME as SPARE_HOME

ROUND_S = 30
ENDING_S = 45 * 60
PATIENT_ROUNDS = 4  # before he does something that `status` has not shown
TRIES = 2  # of one remedy
ONLY_LOOKS = re.compile(
    r"(sudo )?(tail|less|cat|ls|du|df|journalctl|docker (logs|inspect|ps)|systemctl status|"
    r"stagger (explain|status|chain|turns|replay|backup list|upgrade status))\b"
)
PLACEHOLDER = re.compile(r"\b(FILE|NAME|KEY|TEXT|AMOUNT|IMAGE|URL|HEIGHT|PROGRAM|VERSION)\b")


def list_remedies(status: dict[str, Any] | None) -> list[str]:
    return (
        [concern["remedy"] for concern in status["concerns"] if concern.get("remedy")]
        if status
        else []
    )


def list_commands(concern: dict[str, Any]) -> list[str]:
    """Returns the commands of its steps, also those that depend on what the operator knows."""
    return [step["command"] for step in concern.get("steps", []) if "command" in step]


def fill_in(host: Host, remedy: str) -> str:
    """Gives a remedy the binary or the version that it leaves to the operator: one that works."""
    if re.search(r"--file [A-Z]+\b", remedy):
        name = re.search(r"--name (\S+)", remedy)
        version = host.create_version(
            {"behaviour": "good"}, for_upgrade=bool(name and name[1] == UPGRADE_NAME)
        )
        if name:
            host.history.targets[name[1]] = version.name
        return re.sub(r"--file [A-Z]+\b", f"--file {host.download(version)}", remedy)
    if re.search(r"--image IMAGE\b", remedy):
        return remedy.replace(
            "--image IMAGE",
            "--image "
            f"{host.stage_image(host.create_version({'behaviour': 'good'}, for_upgrade=True))}",
        )
    if re.search(r"--to (NAME|VERSION|IMAGE)\b", remedy):
        return re.sub(
            r"--to \w+", f"--to {host.stage(host.create_version({'behaviour': 'good'}))}", remedy
        )
    return remedy


async def follow_advice(host: Host, status: dict[str, Any] | None, typed: list[str]) -> bool:
    """Types the first remedy that does something and has not been tried too often. Returns whether
    there was one."""
    for remedy in list_remedies(status):
        if ONLY_LOOKS.match(remedy) or typed.count(remedy) >= TRIES:
            continue
        line = fill_in(host, remedy)
        if PLACEHOLDER.search(line):
            continue
        typed.append(remedy)
        command = await host.type(line, advised=True)
        if command.status != 0:
            command.still_advised = remedy in list_remedies(await host.agent.ask_status())
        return True
    return False


def find_version_problem(host: Host) -> str:
    """Returns what the node's log would tell him is wrong with the binary, or ""."""
    version = host.history.versions.get(host.driver.find_installed())
    if not version or not version.works:
        return "the installed version does not work"
    return (
        "the installed version does not fit the chain"
        if host.network.is_upgraded != (version.software == UPGRADE_NAME)
        else ""
    )


def find_data_problem(host: Host) -> str:
    versions = host.history.versions
    version, mark = (
        versions.get(host.driver.find_installed()),
        host.disks.read_marks()["application.db"],
    )
    rank = version.rank if version else 0
    if not mark or not host.disks.has_good_data() or mark.format > rank:
        return "the data are unusable"
    if any(not file.read_text() for file in HOME.glob("data/upgrade-info.json")):
        return "upgrade-info.json is empty"
    if TYPO in NODE_SETTINGS.read_text():
        return "a backup has brought a mistyped setting back"
    if (writer := read_settings_writer()) and versions[writer].rank > rank:
        return "the settings are unusable"
    return (
        "the signing state is missing" if host.disks.read_signing_state() == MISSING_STATE else ""
    )


async def repair_by_hand(host: Host, replaces_binary: bool) -> None:
    """Unpacks a snapshot and writes the settings again, while the agent and the node are
    stopped."""
    await host.agent.stop()
    await host.stop_node_by_hand()
    host.unpack_snapshot("kept")
    if host.disks.read_signing_state() == MISSING_STATE:
        host.disks.state_file.write_text(
            format_signing_state(0 if host.network.chain.has_sentry else host.network.height)
        )
    host.edit_node_settings('minimum-gas-prices = "0stake"\n')
    if TYPO in (settings := NODE_SETTINGS.read_text()):
        host.edit_node_settings(settings.replace(TYPO, ""), NODE_SETTINGS)
    if replaces_binary:
        host.recorder.note(Event.BINARY_CHANGED_BY_HAND)
        host.driver.switch_by_hand(host.stage(host.create_version({"behaviour": "good"})))
    await host.start_node_by_hand()
    await host.start_agent()


def is_asked_about_halt(status: dict[str, Any] | None) -> bool:
    return any(
        concern.get("code") in ("arming-blocked", "node-maybe-halted")
        and "stagger upgrade go" in list_commands(concern)
        for concern in (status or {}).get("concerns", [])
    )


async def tell_about_halt(host: Host) -> None:
    """UPGRADE.md, "An announced height": he finds out whether the node has halted there."""
    mark = host.disks.read_marks()["application.db"]
    last_block = host.network.upgrade_height - (host.history.sdk == "0.50.10")
    await host.type(
        "stagger upgrade go" if mark and mark.height >= last_block else "stagger reboot"
    )


async def force_key_back(host: Host) -> None:
    """MOVE.md, "Return to the first host": no blocks can show this agent that no spare signs."""
    if host.history.shifts:
        host.disks.state_file.write_text((SPARE_HOME / USUAL_STATE_FILE).read_text())
    await host.type("stagger unpause --force")


async def switch_backups_off(host: Host) -> None:
    (CONFIG.parent / "conf.d").mkdir(exist_ok=True)
    (CONFIG.parent / "conf.d/backups.conf").write_text("[process]\nbackups = 0\n")
    host.history.makes_backups = False
    await host.agent.stop()
    await host.start_agent()


def is_upgrade_stuck_for_backup(host: Host, status: dict[str, Any] | None) -> bool:
    """Returns whether this host can never make a backup, and the alarm of its upgrade names the
    setting that skips it."""
    return host.history.refuses_backups and any(
        concern.get("code") == "upgrade-lacks" and "process.backups = 0" in concern["text"]
        for concern in (status or {}).get("concerns", [])
    )


async def ask_for_good_version(host: Host) -> None:
    """OPERATOR.md, "An upgrade fails" and "A patch is bad"."""
    if (
        host.driver.agent_runs_node
        and host.network.is_upgraded
        and host.history.statuses[-1].answer.get("upgrade")
    ):
        installed = host.history.versions.get(host.driver.find_installed())
        await host.type(fill_in(host, f"stagger upgrade prepare --name {UPGRADE_NAME} --file FILE"))
        if installed and installed.behaviour == "spins":
            # The hotfix waits, since the agent cannot tell a busy hang from a migration.
            await host.type("stagger reboot --now")
    else:
        await host.type(fill_in(host, "stagger reboot --to NAME --expected 1m"))


async def restart_failed_node(host: Host, attempts: list[str]) -> None:
    """OPERATOR.md, "Other cases". If that has not helped, he restarts it behind stagger's back."""
    if attempts[-1:] != ["restarted"]:
        attempts.append("restarted")
        await host.type("stagger reboot")
    elif await host.stop_node_by_hand():
        await host.start_node_by_hand()


async def use_own_means(host: Host, status: dict[str, Any] | None, attempts: list[str]) -> None:
    """He asks stagger for another version and changes the binary behind its back by turns."""
    running = host.nodes.list_running()
    version_problem, data_problem = find_version_problem(host), find_data_problem(host)
    if version_problem or data_problem:
        host.recorder.log("operator", f"finds that {data_problem or version_problem}")
    if status and status.get("held"):
        await host.type("stagger unhold")
    if not running and any(
        "stagger unpause --force" in list_commands(concern)
        for concern in (status or {}).get("concerns", [])
    ):
        await force_key_back(host)
    elif is_asked_about_halt(status):
        await tell_about_halt(host)
    elif is_upgrade_stuck_for_backup(host, status):
        await switch_backups_off(host)
    elif version_problem and attempts[-1:] != ["asked"]:
        attempts.append("asked")
        await ask_for_good_version(host)
    elif version_problem or data_problem:
        attempts.append("repaired")
        await repair_by_hand(host, replaces_binary=bool(version_problem))
    elif not running:
        await host.start_node_by_hand()
    elif running[0].run.failed_at < FOREVER:
        await restart_failed_node(host, attempts)
    if (
        status
        and status.get("errand") == "maintenance"
        and not (find_version_problem(host) or find_data_problem(host))
    ):
        await host.type("stagger unpause")


def is_recovered(host: Host) -> bool:
    running = host.nodes.list_running()
    return (
        host.signs_steadily(2 if host.network.chain.is_idle else 5)
        and running[0].version.works
        and not host.network.is_upgrade_near
    )


async def bring_validator_back(host: Host) -> bool:
    """Returns whether it signs again."""
    host.recorder.note(Event.ENDING_BEGAN)
    await host.start_agent()
    typed: list[str] = []
    attempts: list[str] = []
    end, idle_rounds = now() + ENDING_S, 0
    while not is_recovered(host):
        if now() > end:
            return False
        status = await host.agent.ask_status()
        if not await follow_advice(host, status, typed):
            idle_rounds += 1
        if idle_rounds == PATIENT_ROUNDS // 2:
            host.make_room()
        if idle_rounds >= PATIENT_ROUNDS:
            idle_rounds = 0
            await use_own_means(host, status, attempts)
            typed = list(set(typed))  # each remedy gets one more try
        is_well = (
            any(node.is_serving for node in host.nodes.list_running())
            and not find_version_problem(host)
            and not find_data_problem(host)
        )
        if host.history.chain == "cosmos" and not host.history.blocks[-1].in_set and is_well:
            await host.network.set_jailed(False)
        await asyncio.sleep(ROUND_S)
    return True
