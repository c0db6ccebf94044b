"""Makes snapshots, and serves them as a provider does."""

import gzip
import http.server
import io
import lzma
import re
import subprocess
import tarfile
import threading
import time
from collections.abc import Callable, Mapping
from compression import zstd
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple, Self, override

FOLDER = ".stagger-snapshot"
STRETCH = 1 << 20  # a server sends so many bytes at once


class Special(NamedTuple):
    """An entry that is no plain file."""

    kind: bytes  # such as tarfile.SYMTYPE
    target: str = ""


type Entries = Mapping[str, bytes | Special]


def pack_lz4(plain: bytes) -> bytes:
    return subprocess.run(["lz4", "-c"], input=plain, stdout=subprocess.PIPE, check=True).stdout


COMPRESSIONS: dict[str, Callable[[bytes], bytes]] = {
    "tar": bytes,
    "lz4": pack_lz4,
    "zst": zstd.compress,
    "gz": gzip.compress,
    "xz": lzma.compress,
}


def make_archive(entries: Entries, compression: str = "tar") -> bytes:
    """Returns an archive with these entries, in their order and with their names unchanged."""
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name, content in entries.items():
            entry = tarfile.TarInfo(name)
            entry.mode = 0o6777
            if isinstance(content, Special):
                entry.type, entry.linkname = content
                archive.addfile(entry)
            else:
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
    return COMPRESSIONS[compression](plain.getvalue())


def read_files(folder: Path) -> dict[str, bytes]:
    """Returns the plain files in and below a folder, without stagger's own."""
    paths = (path for path in folder.rglob("*") if path.is_file() and not path.is_symlink())
    names = (str(path.relative_to(folder)) for path in paths)
    return {name: (folder / name).read_bytes() for name in names if "stagger" not in name}


def find_leftovers(folder: Path) -> list[Path]:
    return list(folder.rglob(f"{FOLDER}*"))


class Handler(http.server.BaseHTTPRequestHandler):
    server: Provider

    def do_GET(self) -> None:
        provider = self.server
        wanted = re.fullmatch(r"bytes=(\d+)-", self.headers.get("Range", ""))
        provider.ranges.append(int(wanted[1]) if wanted else 0)
        provider.paths.append(self.path)
        provider.on_request()
        first = provider.ranges[-1] if provider.takes_ranges else 0
        size = provider.file.stat().st_size
        self.send_response(206 if first else provider.status)
        self.send_header("Content-Length", str(size - first))
        if first:
            self.send_header("Content-Range", f"bytes {first}-{size - 1}/{size}")
        for name, value in provider.headers.items():
            self.send_header(name, value)
        self.end_headers()
        with suppress(ConnectionError):
            self.send_part(first, provider.cuts.pop(0) if provider.cuts else size)

    def send_part(self, first: int, end: int) -> None:
        provider, began = self.server, time.monotonic()
        with provider.file.open("rb") as file:
            for offset in range(first, end, STRETCH):
                if offset >= provider.held_from:
                    provider.is_released.wait()
                if provider.bytes_per_s:
                    due = began + (offset - first) / provider.bytes_per_s
                    time.sleep(max(0.0, due - time.monotonic()))
                self.connection.sendfile(file, offset, min(STRETCH, end - offset))

    @override
    def log_message(self, format: str, *args: object) -> None:
        pass


class Provider(http.server.ThreadingHTTPServer):
    """Serves one file on this host, under any path."""

    def __init__(self, file: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.file, self.url = file, f"http://127.0.0.1:{self.server_port}/{file.name}"
        self.status, self.headers, self.takes_ranges = 200, {"ETag": '"first"'}, True
        self.cuts: list[int] = []  # where the next responses break off
        self.ranges: list[int] = []  # where the requests have asked to begin
        self.paths: list[str] = []  # of the requests
        self.on_request: Callable[[], object] = lambda: None
        self.bytes_per_s = 0  # 0: no limit
        self.held_from, self.is_released = 1 << 62, threading.Event()

    @override
    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    @override
    def __exit__(self, *how: object) -> None:
        self.is_released.set()
        self.shutdown()
        self.server_close()


def pack_home(home: Path, archive: Path) -> None:
    """Makes a snapshot of a stopped node as the providers do, with its signing state and WAL."""
    folders = [name for name in ("data", "wasm") if (home / name).exists()]
    subprocess.run(["tar", "-I", "lz4", "-cf", archive, "-C", home, *folders], check=True)
