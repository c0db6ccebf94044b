"""Takes the manual's screenshots of the live page, and compares or rewrites them.

tests/support/page_scene.py records the pages from a devnet, and Chromium draws them. Each PNG file
stores the text that it shows. A picture matches if it has the same text, apart from numbers, times
and paths, and about the same size: fonts differ between machines.
"""

import base64
import contextlib
import difflib
import http.server
import json
import os
import re
import select
import struct
import subprocess
import sys
import threading
import zlib
from pathlib import Path
from typing import Any

from tests import SOURCE
from tests.manual.transcripts import GUIDE, SKIP, mask_page
from tests.support.browser import Browser, find_chromium

WIDTHS = {"patch": 900, "fleet": 1400, "roll-call": 1100}
# A picture ends above these parts of the page.
LEFT_OUT = "#upgrade, #days, #alls, #pasts, #saids"
DRAWN = "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(1))))"
VARIES = re.compile(
    r"\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) \d+ [A-Z][a-z]{2}\b|(?<!\S)/[\w./-]+|"
    r"\b\d+[dhms]\b"
)
BEAT_S = 0.2
HEIGHT_TOLERANCE = 0.15
HEADER_END = 33  # a PNG file's signature and its chunk IHDR
TEXT_CHUNK = b"iTXtDescription\0\0\0\0\0"  # the type, the keyword, no compression, and no language


def add_text(picture: bytes, text: str) -> bytes:
    chunk = TEXT_CHUNK + text.encode()
    return (
        picture[:HEADER_END]
        + struct.pack(">I", len(chunk) - 4)
        + chunk
        + struct.pack(">I", zlib.crc32(chunk))
        + picture[HEADER_END:]
    )


def read_text(picture: bytes) -> str:
    """Returns what add_text() has added, or "" if the picture has no text."""
    (length,) = struct.unpack_from(">I", picture, HEADER_END)
    chunk = picture[HEADER_END + 4 : HEADER_END + 8 + length]
    return chunk.removeprefix(TEXT_CHUNK).decode() if chunk.startswith(TEXT_CHUNK) else ""


def list_differences(shown: bytes, taken: bytes) -> list[str]:
    """Compares the manual's picture with one that was just taken."""
    old, new = (mask_page(VARIES.sub("0", read_text(picture))) for picture in (shown, taken))
    differences = list(
        difflib.unified_diff(old, new, "the picture", "the program", lineterm="", n=1)
    )
    (old_width, old_height), (width, height) = (
        struct.unpack_from(">II", picture, 16) for picture in (shown, taken)
    )
    if width != old_width or abs(height - old_height) > HEIGHT_TOLERANCE * old_height:
        differences.append(
            f"the picture has {old_width} x {old_height} pixels, and the page {width} x {height}"
        )
    return differences


def create_server(recording: dict[str, Any]) -> http.server.ThreadingHTTPServer:
    """Returns a server that answers as the program did."""

    class Replay(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            is_stream = self.path == "/events"
            self.send_response(200)
            self.send_header(
                "Content-Type", "text/event-stream" if is_stream else "text/html; charset=utf-8"
            )
            self.end_headers()
            self.wfile.write(
                (
                    f"event: whole\ndata: {json.dumps(recording['state'])}\n\n"
                    if is_stream
                    else recording["html"]
                ).encode()
            )
            # The page reports a stream that falls silent, so it gets changes until it leaves.
            with contextlib.suppress(OSError):
                while is_stream and not select.select([self.connection], [], [], BEAT_S)[0]:
                    self.wfile.write(f"data: {json.dumps(recording.get('news', {}))}\n\n".encode())

        def log_message(self, *_: object) -> None:
            pass

    return http.server.ThreadingHTTPServer(("127.0.0.1", 0), Replay)


def take_picture(recording: dict[str, Any]) -> bytes:
    width = WIDTHS[recording["name"]]
    with create_server(recording) as server, Browser() as browser:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        browser.call("Emulation.setTimezoneOverride", timezoneId="UTC")
        browser.call("Emulation.setLocaleOverride", locale="en-GB")
        browser.shape(width)
        browser.open(f"http://127.0.0.1:{server.server_port}/")
        browser.until("document.title.endsWith(' stagger')")
        browser.evaluate(
            f"document.querySelectorAll('{LEFT_OUT}').forEach(part => part.style.display = 'none')"
        )
        browser.evaluate(DRAWN)
        text, height = browser.evaluate(
            "[document.body.innerText, "
            "Math.ceil(document.querySelector('main').getBoundingClientRect().bottom)]"
        )
        shot = browser.call(
            "Page.captureScreenshot",
            captureBeyondViewport=True,
            clip={"x": 0, "y": 0, "width": width, "height": height, "scale": 1},
        )
        server.shutdown()
        assert not browser.complaints, browser.complaints
    return add_text(base64.b64decode(shot["data"]), text)


def check_pictures(build: Path, *, update: bool) -> int:
    """Returns the exit status."""
    if not find_chromium():
        print("skipped: there is no Chromium; `sh tests/setup-debian.sh --real` installs it")
        return SKIP
    scene = subprocess.run(
        [sys.executable, "-B", "-m", "tests.support.page_scene"],
        cwd=SOURCE,
        env=os.environ | {"STAGGER": str(build / "stagger")},
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    if scene.returncode:
        return scene.returncode
    recordings = [json.loads(line) for line in scene.stdout.splitlines() if line.startswith("{")]
    assert [recording["name"] for recording in recordings] == list(WIDTHS)
    outdated = 0
    for recording in recordings:
        file, taken = GUIDE / f"{recording['name']}.png", take_picture(recording)
        differences = (
            list_differences(file.read_bytes(), taken) if file.exists() else ["the file is missing"]
        )
        outdated += bool(differences)
        if differences and update:
            file.write_bytes(taken)
        elif differences:
            print(file, *differences, sep="\n")
    print(
        f"{outdated} pictures "
        + (
            "rewritten"
            if update
            else "differ; `python3 -m tests.manual --pictures --update` rewrites them"
        )
    )
    return int(bool(outdated) and not update)
