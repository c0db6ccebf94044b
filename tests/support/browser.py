"""Drives a headless Chromium for tests through the DevTools protocol on a pipe, with the standard
library alone.

    with Browser() as browser:
        browser.open("http://127.0.0.1:26680/")
        browser.until("document.title.includes('live')")
        browser.evaluate("document.body.scrollWidth")
        browser.picture(Path("page.png"), width=390, dark=True)

`complaints` collects the page's script exceptions and policy violations.
"""

from __future__ import annotations

import base64
import fcntl
import json
import os
import select
import shutil
import signal
import tempfile
import time
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from typing import Self

PATIENCE_S = 60


def find_chromium() -> str | None:
    """Returns the path of an installed Chromium, or None."""
    return next(
        filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None
    )


class Browser:
    def __init__(self) -> None:
        program = find_chromium()
        assert program, "there is no Chromium"
        self.home = tempfile.TemporaryDirectory(
            prefix="stagger-browser-", ignore_cleanup_errors=True
        )
        theirs_in, self.to = os.pipe()
        self.back, theirs_out = os.pipe()
        words = [
            program,
            "--headless=new",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--hide-scrollbars",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            f"--user-data-dir={self.home.name}",
            "--remote-debugging-pipe",
            "about:blank",
        ]
        ends = [fcntl.fcntl(end, fcntl.F_DUPFD_CLOEXEC, 10) for end in (theirs_in, theirs_out)]
        places: list[tuple[Any, ...]] = [
            (os.POSIX_SPAWN_OPEN, at, os.devnull, os.O_RDWR, 0) for at in range(3)
        ]
        places += [(os.POSIX_SPAWN_DUP2, end, at) for end, at in zip(ends, (3, 4))]
        self.process = os.posix_spawn(program, words, os.environ, file_actions=places, setpgroup=0)
        for end in (theirs_in, theirs_out, *ends):
            os.close(end)
        self.rest, self.number, self.session = b"", 0, ""
        self.complaints: list[str] = []
        target = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.call("Target.attachToTarget", targetId=target, flatten=True)[
            "sessionId"
        ]
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        os.killpg(self.process, signal.SIGKILL)
        os.waitpid(self.process, 0)
        os.close(self.to)
        os.close(self.back)
        # its child processes might still write while they exit
        while os.path.exists(self.home.name):
            shutil.rmtree(self.home.name, ignore_errors=True)
        self.home.cleanup()

    # --- the protocol: JSON that ends with a zero byte ---

    def message(self, end: float) -> dict[str, Any]:
        """Reads the next protocol message, and fails if none arrives by the monotonic time
        `end`."""
        while b"\0" not in self.rest:
            assert select.select([self.back], [], [], max(0, end - time.monotonic()))[0], (
                "the browser says nothing"
            )
            more = os.read(self.back, 1 << 20)
            assert more, "the browser has ended"
            self.rest += more
        text, self.rest = self.rest.split(b"\0", 1)
        return json.loads(text)

    def note(self, message: dict[str, Any]) -> None:
        """Adds the event to `complaints` if it reports an exception or an error."""
        method, params = message.get("method"), message.get("params", {})
        if method == "Runtime.exceptionThrown":
            details = params["exceptionDetails"]
            self.complaints.append(
                details.get("exception", {}).get("description") or details["text"]
            )
        elif method == "Log.entryAdded" and params["entry"]["level"] == "error":
            self.complaints.append(params["entry"]["text"])

    def call(self, method: str, /, **params: object) -> dict[str, Any]:
        """Calls a DevTools method and returns its result. Events that arrive in the meantime go to
        note()."""
        self.number += 1
        request = {
            "id": self.number,
            "method": method,
            "params": params,
            **({"sessionId": self.session} if self.session else {}),
        }
        os.write(self.to, json.dumps(request).encode() + b"\0")
        end = time.monotonic() + PATIENCE_S
        while True:
            message = self.message(end)
            if message.get("id") == self.number:
                assert "error" not in message, (method, message["error"])
                return message["result"]
            self.note(message)

    # --- operations on the page ---

    def open(self, url: str) -> None:
        self.call("Page.navigate", url=url)

    def evaluate(self, script: str) -> Any:
        answer = self.call(
            "Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True
        )
        assert "exceptionDetails" not in answer, (script, answer["exceptionDetails"])
        return answer["result"].get("value")

    def until(self, script: str) -> Any:
        """Polls a JavaScript expression until its value is true, and returns that value."""
        end = time.monotonic() + PATIENCE_S
        while True:
            value = self.evaluate(script)
            if value:
                return value
            assert time.monotonic() < end, f"not so: {script}; {self.complaints}"
            time.sleep(0.05)

    def press(self, key: str) -> None:
        for kind in ("rawKeyDown", "keyUp"):
            self.call(
                "Input.dispatchKeyEvent",
                type=kind,
                key=key,
                code=key,
                windowsVirtualKeyCode={"Tab": 9, "ArrowRight": 39, "ArrowDown": 40}[key],
            )

    def shape(self, width: int, height: int = 900, *, dark: bool = False) -> None:
        """Sets the viewport's size and the colour scheme."""
        self.call(
            "Emulation.setDeviceMetricsOverride",
            width=width,
            height=height,
            deviceScaleFactor=1,
            mobile=width < 600,
        )
        self.call(
            "Emulation.setEmulatedMedia",
            features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}],
        )

    def look_at_widths(self, name: str) -> str:
        """Asserts that the page fits a phone and a laptop, and returns its text. Leaves a picture
        of each in $PAGE_PICTURES, if that names a folder."""
        for width in (390, 1280):
            self.shape(width)
            assert self.evaluate("document.documentElement.scrollWidth") <= width, name
            if folder := os.environ.get("PAGE_PICTURES"):
                self.picture(Path(folder, f"{name}-{width}.png"), width)
        return str(self.evaluate("document.body.innerText"))

    def picture(self, path: Path, width: int = 1200, *, dark: bool = False, part: str = "") -> None:
        """Saves a screenshot of the page, or of the first element that matches the selector `part`
        at double size."""
        self.shape(width, dark=dark)
        self.evaluate(
            "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() => done(1))))"
        )
        clip = {}
        if part:
            place = self.evaluate(
                "(box => ({x: box.x + scrollX, y: box.y + scrollY, width: box.width, height: "
                "box.height}))"
                f"(document.querySelector({json.dumps(part)}).getBoundingClientRect())"
            )
            clip = {"clip": {**place, "scale": 2}}
        shot = self.call("Page.captureScreenshot", captureBeyondViewport=True, **clip)
        path.write_bytes(base64.b64decode(shot["data"]))
