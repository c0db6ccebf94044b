"""The operator loads a snapshot with `stagger reboot --snapshot`."""

import dataclasses
import os
import shutil
import tarfile
from pathlib import Path

from .host.disks import USUAL_STATE_FILE, format_signing_state, write_place
from .host.host import Host

KINDS = ("good", "good", "ruined", "cut off")
OPTIONS = ("--expected 1m", "--expected 1m --wait", "--expected 1m --now", "--expected 1m --force")


def pack_snapshot(host: Host, kind: str) -> Path:
    """Returns an archive in the operator's home. It has a stranger's signing state and WAL."""
    host.snapshots += 1
    mark = host.create_snapshot_mark()
    mark = dataclasses.replace(mark, ruined_at=mark.height * (kind == "ruined"))
    folder = Path(f"/root/snapshot-{host.snapshots}")
    for place in host.disks.places:
        write_place(folder / ("" if place == "wasm" else "data") / place, place, mark)
    (folder / USUAL_STATE_FILE).write_text(format_signing_state(0))
    (folder / "data/cs.wal").mkdir()
    (folder / "data/cs.wal/wal").write_text("a stranger's messages\n")
    archive = folder.with_suffix(".tar")
    with tarfile.open(archive, "w") as packed:
        packed.add(folder, ".")
    shutil.rmtree(folder)
    if kind == "cut off":
        os.truncate(archive, archive.stat().st_size // 2)
    host.history.offered_snapshots.append(mark)
    return archive


async def load_snapshot(host: Host, kind: str, options: str) -> None:
    await host.type(f"stagger reboot --snapshot {pack_snapshot(host, kind)} {options}")
