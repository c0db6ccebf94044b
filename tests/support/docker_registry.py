"""A registry on loopback that serves one image, for a Docker Engine of the tests' own."""

import contextlib
import hashlib
import io
import json
import platform
import tarfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def format_digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def describe_blob(kind: str, content: bytes) -> dict[str, Any]:
    return {
        "mediaType": f"application/vnd.oci.image.{kind}",
        "digest": format_digest(content),
        "size": len(content),
    }


def pack_image(files: dict[str, str], config: dict[str, Any]) -> list[bytes]:
    """Returns the manifest, the configuration and the only layer."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        for name, path in files.items():
            with open(path, "rb") as file:
                info = tarfile.TarInfo(name)
                info.size, info.mode = file.seek(0, io.SEEK_END), 0o755
                file.seek(0)
                tar.addfile(info, file)
    layer = packed.getvalue()
    settings = json.dumps(
        {
            "architecture": ARCHITECTURES[platform.machine()],
            "os": "linux",
            "config": config,
            "rootfs": {"type": "layers", "diff_ids": [format_digest(layer)]},
        }
    ).encode()
    manifest = {
        "schemaVersion": 2,
        "mediaType": MANIFEST,
        "config": describe_blob("config.v1+json", settings),
        "layers": [describe_blob("layer.v1.tar", layer)],
    }
    return [json.dumps(manifest).encode(), settings, layer]


@contextlib.contextmanager
def serve_image(
    files: dict[str, str], config: dict[str, Any], address: str = "127.0.0.1"
) -> Iterator[str]:
    """Yields the name and digest of an image that has these files (name: path)."""
    parts = pack_image(files, config)
    blobs = {"": b"{}", **{format_digest(part): part for part in parts}}

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            content = blobs.get(self.path.rpartition("/")[2])
            self.send_response(404 if content is None else 200)
            self.send_header(
                "Content-Type",
                MANIFEST if "/manifests/" in self.path else "application/octet-stream",
            )
            self.send_header("Content-Length", str(len(content or b"")))
            self.end_headers()
            if self.command == "GET":
                self.wfile.write(content or b"")

        do_HEAD = do_GET

        def log_message(self, *_: Any) -> None:
            pass

    with ThreadingHTTPServer((address, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"{address}:{server.server_port}/node@{format_digest(parts[0])}"
        finally:
            server.shutdown()
