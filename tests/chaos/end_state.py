"""Describes how a host has ended, in terms that do not depend on when things happened, so that two
runs of a story can be compared."""

import os
import re
from collections.abc import Iterator
from pathlib import Path

from .history import FOREVER, Command, EndState, Event, History, is_whole
from .host.agent import CONFIG
from .host.disks import AGENT_DIR, HOME
from .host.driver_command import VERSIONS
from .host.driver_docker import DockerDriver
from .host.host import Host
from .moments import mask_name

GENESIS = HOME / "config/genesis.json"
# These files can come or go without saying anything about the end.
IGNORED_FILES = re.compile(
    r""".*\.(ldb|wasm)                             # each start of the node adds a table
                               | was-validator | concerns                    # any restart of the agent can remove or create them
                               | journalctl(-exit)?\.log                     # the output of the latest search of a journal
                               | delivery-\w+                                # a kill can cause or prevent a message
                               | \.draft-[\w.-]+                             # node/base/file.h allows a kill to leave one, which no one reads
                            """,
    re.VERBOSE,
)
HELP = (
    Event.NODE_STOPPED_BY_HAND,
    Event.DATA_REPLACED_BY_HAND,
    Event.BINARY_CHANGED_BY_HAND,
    Event.ROOM_MADE,
)


def list_paths(*tops: Path) -> Iterator[str]:
    for folder, folders, files in (entry for top in tops for entry in os.walk(top)):
        for path in (
            Path(folder, name) for name in folders + files if not IGNORED_FILES.fullmatch(name)
        ):
            yield mask_name(f"{path} -> {path.readlink()}" if path.is_symlink() else str(path))


def list_settings(host: Host) -> Iterator[str]:
    for file in (*HOME.glob("config/*.toml"), *CONFIG.parent.rglob("*.conf")):
        # each run has new gossip keys
        text = re.sub(r"[0-9a-f]{64}@", "KEY@", file.read_text(errors="replace"))
        yield from (f"{file.name}: {line}" for line in text.splitlines() if line)
    if chain_id := re.search(
        r'"chain_id": *"([^"]*)"', GENESIS.read_text(errors="replace") if GENESIS.exists() else ""
    ):
        # the rest of an exported one depends on when things happened
        yield f"{GENESIS.name}: {chain_id[1]}"
    for container in host.driver.containers if isinstance(host.driver, DockerDriver) else ():
        yield (
            f"container {container.name} of {container.image}: "
            f"restart {container.host_config['RestartPolicy']['Name']}"
        )


def list_help(history: History) -> list[str]:
    """Returns what the operator had to do after the story's steps, to make the validator sign."""
    began_at = next((at for at, event in history.events if event == Event.ENDING_BEGAN), FOREVER)
    return [
        *(command.line for command in history.commands if command.at >= began_at),
        *(
            event.name.lower().replace("_", " ")
            for at, event in history.events
            if at >= began_at and event in HELP
        ),
    ]


def list_last_tries(history: History) -> list[Command]:
    """Returns each command as it was last typed. The operator adds --stays-down to one whose
    refusal asks for that."""
    return list(
        {
            command.line.removesuffix(" --stays-down"): command for command in history.commands
        }.values()
    )


def list_outcomes(history: History) -> Iterator[str]:
    """Yields how each command has ended, and what status says about the requests."""
    for command in list_last_tries(history):
        # a story does not always begin at the same block
        line = re.sub(r"--height \d+", "--height H", command.line)
        yield f"`{line}` exits with {command.status}"
    status = history.statuses[-1].answer
    yield from (f"{key}: {status.get(key)}" for key in ("errand", "gave_up", "held"))
    yield from (
        f"{key}: {'in progress' if status.get(key) else 'none'}" for key in ("trial", "upgrade")
    )
    # the tables that each start adds can fill a small disk
    yield from (
        f"{concern['level']}: {concern['kind']}"
        for concern in status["concerns"]
        if concern["level"] != "info" and concern.get("about") != "disk"
    )


def read_end_state(host: Host) -> EndState:
    marks = host.disks.read_marks()
    aspects = {
        "versions": [
            *(f"{node.version.name} runs" for node in host.nodes.list_running()),
            f"{host.driver.find_installed()} is installed",
        ],
        "signing": ["signs" if host.signs_steadily(2) else "does not sign"],
        "data": [
            f"whole: {is_whole(marks)}",
            *(
                f"{place}: format {mark.format}, ruined {mark.ruined_at > 0}"
                for place, mark in marks.items()
                if mark
            ),
        ],
        "outcomes": list(list_outcomes(host.history)),
        "backups": list(
            {
                f"a whole copy of the data of {mark.writer or 'a snapshot'}"
                for mark in host.disks.find_whole_copies()
            }
        ),
        "files": list(list_paths(Path("/srv"), AGENT_DIR, VERSIONS, CONFIG.parent)),
        "settings": list(list_settings(host)),
        "help": list_help(host.history),
    }
    return {aspect: sorted(facts) for aspect, facts in aspects.items()}
