"""Steps in which the operator copies the node's home, and sets stagger up for the copy."""

import asyncio
import json
import re
import shutil
from pathlib import Path

from ..history import Event, HomeCopy
from ..host.agent import CONFIG
from ..host.disks import HOME, MAIN_DISK
from ..host.host import Host
from .host import HandOverHost
from .steps import SIGNATURE_S, prepare_move, type_option

COPY = MAIN_DISK / "copy"
KEY = "config/priv_validator_key.json"
NODE_KEY = "config/node_key.json"
RUNNING_COPIES = ("whole", "with a new node key")
MOVES = ("whole", "without the key", "with a link to the key")
OTHER_NODES = ("for a different chain", "for a different validator", "next to its original")


def change_json(path: Path, **values: object) -> None:
    path.write_text(json.dumps(json.loads(path.read_text()) | values))


def copy_home(host: Host, kind: str) -> None:
    shutil.copytree(HOME, COPY, symlinks=True, ignore=shutil.ignore_patterns("stagger.*", "*.sock"))
    if kind == "with a new node key":
        change_json(COPY / NODE_KEY, priv_key={"value": "new"})
    if kind == "for a different chain":
        change_json(COPY / "config/genesis.json", chain_id="other-1")
    if kind == "for a different validator":
        change_json(COPY / KEY, address="B" * 40, priv_key={"value": "new"})
    if kind in ("without the key", "with a link to the key"):
        (COPY / KEY).unlink()
    if kind == "with a link to the key":
        (COPY / KEY).symlink_to(HOME / KEY)
    host.user.give_tree(COPY)


async def start_copy_of_running_node(host: Host, kind: str, is_set_up: bool) -> None:
    assert isinstance(host, HandOverHost)
    await prepare_move(host, "--give-back")
    await start_copy(host, kind, is_set_up)


async def start_copy(host: HandOverHost, kind: str, is_set_up: bool) -> None:
    """Types `setup --start` for the copy, which can have got its settings by a plain `setup`."""
    copy_home(host, kind)
    options = f"--yes --node-home {COPY} --process-name {host.driver.binary_name}"
    if is_set_up:
        await host.type(f"stagger setup {options}")
    await type_option(host, f"--start {options}", "refused")


async def start_copy_of_stopped_node(host: Host) -> None:
    """Types `setup --start` for a copy that has only the validator's key in common with the home.
    The first agent is stopped with its node, and still enabled."""
    assert isinstance(host, HandOverHost)
    await prepare_move(host, "--give-back")
    await host.agent_unit.service.stop()
    host.recorder.note(Event.NODE_STOPPED_BY_HAND)
    await host.driver.stop_by_hand()
    await start_copy(host, "with a new node key", is_set_up=False)


async def set_up_copy_in_maintenance(host: Host, kind: str) -> None:
    """The operator takes the node key from the first home, unless the copy is to stand next to it.
    He removes each file that `setup` calls a second copy. Then he undoes all of it, since the
    story's node can only run in its first home."""
    assert isinstance(host, HandOverHost)
    await prepare_move(host, "--give-back")
    if (await host.type("stagger pause --stop --force --reason disk --wait")).status != 0:
        return
    key = (HOME / KEY).read_bytes()
    copy_home(host, kind)
    if kind != "next to its original":
        (HOME / NODE_KEY).unlink()
    await host.type(f"stagger setup --yes --config {CONFIG}")
    is_followed_unasked = str(COPY) in CONFIG.read_text()
    command = await host.type(f"stagger setup --yes --node-home {COPY}")
    for path in re.findall(r"(/\S+) is a second copy", command.output):
        Path(path).unlink()
    files = [home / KEY for home in (HOME, COPY)]
    host.history.home_copies.append(
        HomeCopy(
            command,
            is_move=kind in MOVES and not is_followed_unasked,
            is_followed=str(COPY) in CONFIG.read_text(),
            is_key_left=any(file.is_file() and file.read_bytes() == key for file in files),
        )
    )
    (HOME / KEY).write_bytes(key)
    (HOME / KEY).chmod(0o600)
    host.user.give(HOME / KEY)
    (COPY / NODE_KEY).rename(HOME / NODE_KEY)
    await host.type(f"stagger setup --yes --config {CONFIG} --node-home {HOME}")
    shutil.rmtree(COPY)
    await host.type("stagger unpause --wait")
    await asyncio.sleep(SIGNATURE_S)
    await type_option(host, "--start", "done")
