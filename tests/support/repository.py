"""A git repository on loopback, for tests that build what a plan names."""

import contextlib
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path


@contextlib.contextmanager
def served(
    place: Path, files: dict[str, bytes], address: str = "127.0.0.1"
) -> Iterator[tuple[str, str]]:
    """Commits the files to the branch `release` and serves it with git daemon. Yields the URL and
    the commit."""
    work = place / "work"
    work.mkdir()
    for name, content in files.items():
        (work / name).write_bytes(content)
        (work / name).chmod(0o755)
    git = ("git", "-C", str(work), "-c", "user.name=x", "-c", "user.email=x@example.org")
    for words in (("init", "-q", "-b", "release"), ("add", "."), ("commit", "-qm", "x")):
        subprocess.run([*git, *words], check=True)
    commit = subprocess.run(
        [*git, "rev-parse", "HEAD"], stdout=subprocess.PIPE, text=True, check=True
    ).stdout.strip()
    with socket.socket() as free:
        free.bind((address, 0))
        port = free.getsockname()[1]
    with subprocess.Popen(
        [
            "git",
            "daemon",
            "--reuseaddr",
            f"--listen={address}",
            f"--port={port}",
            "--export-all",
            f"--base-path={place}",
            "--verbose",
        ],
        stderr=subprocess.PIPE,
        text=True,
    ) as daemon:
        try:
            assert daemon.stderr and "Ready" in daemon.stderr.readline()
            yield f"git://{address}:{port}/work", commit
        finally:
            daemon.terminate()
