"""Processes on the host that are not the node, though they look like one in some way."""

import asyncio
import contextlib
from pathlib import Path
from typing import TYPE_CHECKING

from ..history import Event
from ..machine.processes import Output
from ..machine.puppets import Puppet, write_puppet
from .disks import HOME
from .node_user import STRANGER, can_be_other_user, launch_as
from .supervisor import ARGUMENTS

if TYPE_CHECKING:
    from .host import Host

RESTART_S = 5
SIDECAR_FOLDERS = {"in the data": "data/oracle", "in the home": "indexer/events.db"}
STRANGERS_OPTIONS = {
    "the same command": [],
    "a remote signer": ["--priv_validator_laddr", "tcp://127.0.0.1:26659"],
    "a halt height": ["--halt-height", "5"],
}


async def keep_running(host: Host, words: list[str]) -> None:
    output = Output(lambda _: None)
    while True:
        if host.is_up:
            await host.processes.spawn(words, output.writer).wait()
        await asyncio.sleep(RESTART_S)


def start_sidecar(host: Host, folder: Path) -> None:
    """It keeps a database of its own, as an oracle or an indexer does, and exits if it cannot lock
    that."""

    async def hold_lock(puppet: Puppet) -> int:
        with contextlib.suppress(OSError):
            if (HOME / "data").is_dir():
                folder.mkdir(parents=True, exist_ok=True)
                host.user.give(folder.parent, folder)
        puppet.tell(f"lock {folder}/LOCK")
        if await puppet.read_line() == "!locked":
            await puppet.read_line()
        return 1

    host.puppets.add_command("oracled", hold_lock)
    host.processes.start_task(
        keep_running(host, launch_as(host.user.id, ["/usr/local/bin/oracled"]))
    )


def start_stranger(host: Host, options: list[str]) -> None:
    """Another user runs a program with the node's name and command line. It opens nothing in the
    home."""

    async def idle(puppet: Puppet) -> int:
        if await puppet.read_line() == "!term":
            host.recorder.note(Event.STRANGER_STOPPED)
        return 0

    binary = Path("/home/guest", host.driver.binary_name)
    write_puppet(binary, "stranger")
    host.puppets.roles["stranger"] = idle
    host.processes.start_task(
        keep_running(host, launch_as(STRANGER, [str(binary), *ARGUMENTS, *options]))
    )


def start_bystanders(host: Host) -> None:
    if host.drawn["sidecar"] in SIDECAR_FOLDERS:
        start_sidecar(host, HOME / SIDECAR_FOLDERS[host.drawn["sidecar"]])
    if host.drawn["stranger"] in STRANGERS_OPTIONS and can_be_other_user():
        start_stranger(host, STRANGERS_OPTIONS[host.drawn["stranger"]])
