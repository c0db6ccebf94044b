"""What a power cut leaves of the host's files: each has the length that it had when it was last
synced, or written back by the kernel.

Changes of folders and writes in place always survive, so a real power cut can lose more than this
one.
"""

import asyncio
import contextlib
import os
import stat
from collections.abc import Iterator
from pathlib import Path

# native/preload_files.c reports each sync here, and waits until it is noted
SOCKET = Path("/run/syncs")
# what is written reaches the disk in the last round before it is so old
WRITEBACK_S, ROUND_S = 30, 10
synced_lengths: dict[tuple[int, int], int] = {}  # by device and inode


def mark_synced(path: Path | str) -> None:
    """Stands for the fsync() of a program that the harness plays."""
    about = os.stat(path)
    synced_lengths[about.st_dev, about.st_ino] = about.st_size


class PageCache:
    def __init__(self, folders: list[Path]) -> None:
        """It does nothing until run() is called."""
        self.folders = folders
        self.is_running = False

    def list_files(self) -> Iterator[tuple[str, os.stat_result]]:
        for folder, _, names in (
            found for top in self.folders if self.is_running for found in os.walk(top)
        ):
            # a Path would cost more than all the rest
            for path in (f"{folder}/{name}" for name in names):
                with contextlib.suppress(FileNotFoundError):
                    if stat.S_ISREG((about := os.lstat(path)).st_mode):
                        yield path, about

    def write_back(self, device: int = 0) -> None:
        """Syncs all files of a file system, or with 0 of all."""
        synced_lengths.update(
            {
                (about.st_dev, about.st_ino): about.st_size
                for _, about in self.list_files()
                if device in (0, about.st_dev)
            }
        )

    async def take_report(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # the process can be killed at any moment
        with contextlib.closing(writer), contextlib.suppress(ValueError, ConnectionError):
            device, inode, length = map(int, (await reader.readline()).split())
            if inode:
                synced_lengths[device, inode] = length
            else:
                self.write_back(device)

    async def run(self) -> None:
        self.server = await asyncio.start_unix_server(self.take_report, SOCKET)
        SOCKET.chmod(0o777)
        self.is_running = True
        self.write_back()
        rounds: list[dict[tuple[int, int], int]] = []
        while True:
            await asyncio.sleep(ROUND_S)
            rounds.append(
                {(about.st_dev, about.st_ino): about.st_size for _, about in self.list_files()}
            )
            if len(rounds) * ROUND_S >= WRITEBACK_S:
                synced_lengths.update(
                    {
                        file: max(length, synced_lengths.get(file, 0))
                        for file, length in rounds.pop(0).items()
                    }
                )

    def cut_power(self) -> list[Path]:
        """Returns the files that have lost something."""
        lengths = {
            path: length
            for path, about in self.list_files()
            if about.st_size > (length := synced_lengths.get((about.st_dev, about.st_ino), 0))
        }
        for path, length in lengths.items():
            os.truncate(path, length)
        return [Path(path) for path in lengths]
