"""Mixins that run the nodes of fork.py's network under other runtime drivers: containers of the
test's own dockerd, or units of a mock systemd.

    class DockerHost(DockerDriverMixin, ForkHost): ...
"""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from typing import Any

from tests.runtime.test_runtime_systemd import STANDIN, Bus
from tests.support.docker_engine import Engine, Missing

__all__ = [
    "DockerDriverMixin",
    "EngineFleet",
    "Missing",
    "SystemdDriverMixin",
]


class MockUnit:
    """Does for the mock systemd what systemd does for a unit with Restart=always."""

    def __init__(self, folder: Path, words: list[str]) -> None:
        self.bus, self.words = Bus(str(folder)), words
        self.log = folder / "node.log"
        self.process: subprocess.Popen[bytes] | None = None
        self.wanted, self.lock = False, threading.Lock()
        self.bus.start()
        self.say("mood stuck", f"exec {words[0]}", "state inactive dead success")
        threading.Thread(target=self.serve, daemon=True).start()
        threading.Thread(target=self.keep, daemon=True).start()

    def say(self, *lines: str) -> None:
        """Sends commands to the mock systemd."""
        self.bus.standin.stdin.write("".join(f"{line}\n" for line in lines))
        self.bus.standin.stdin.flush()

    def begin(self) -> None:
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                self.words, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def serve(self) -> None:
        """Starts and stops the node when the mock systemd reports StartUnit or StopUnit."""
        for line in self.bus.standin.stdout:
            if line.startswith("called StartUnit"):
                with self.lock:
                    self.wanted = True
                    if not self.process or self.process.poll() is not None:
                        self.begin()
                    self.say("finish done")
            elif line.startswith("called StopUnit"):
                with self.lock:
                    self.wanted = False
                    if self.process:
                        self.process.terminate()
                        self.process.wait()
                    self.say("finish done")

    def keep(self) -> None:
        """Restarts the node whenever it exits while the unit is started."""
        while self.bus.standin:
            with self.lock:
                if self.wanted and self.process and self.process.poll() is not None:
                    self.say("state activating auto-restart exit-code")
                    self.begin()
                    self.say("state active running success")
            time.sleep(0.1)  # RestartSec=

    def end(self) -> None:
        with self.lock:
            self.wanted = False
            self.bus.stop()
            if self.process:
                self.process.kill()


class SystemdDriverMixin:
    """Runs a host's node with the driver `systemd`."""

    def runtime(self: Any) -> list[str]:
        if not STANDIN or not shutil.which("dbus-daemon"):
            raise Missing("$SYSTEMD_STANDIN is not set, or there is no dbus-daemon")
        current = self.tree / "cosmovisor" / "current"
        current.symlink_to(self.tree / "cosmovisor" / "genesis")
        binary, settings = self.place_binary(current / "bin" / "node")
        self.unit = MockUnit(self.dir, [str(binary), "start", "--home", str(self.tree)])
        return [
            "driver = systemd",
            "[systemd]",
            "unit = node",
            f"bus = {self.unit.bus.address}",
            *settings,
            "[process]",
            f"home = {self.tree}",
            "name = node",
            "[upgrade]",
            "mode = auto",
        ]

    def place_binary(self, current: Path) -> tuple[Path, list[str]]:
        """Returns the file that the unit starts, and the settings of [systemd] for it."""
        return current, []

    def start(self: Any) -> None:
        super().start()  # type: ignore[misc]
        subprocess.run(
            [
                "busctl",
                f"--address={self.unit.bus.address}",
                "call",
                "org.freedesktop.systemd1",
                "/org/freedesktop/systemd1",
                "org.freedesktop.systemd1.Manager",
                "StartUnit",
                "ss",
                "node.service",
                "replace",
            ],
            check=True,
            stdout=subprocess.DEVNULL,
        )

    def end(self: Any) -> None:
        super().end()  # type: ignore[misc]
        self.unit.end()


class DockerDriverMixin:
    """Runs a host's node with the driver `docker`. The images hold only the binary; its libraries
    are mounted from this machine."""

    def make_binary(self: Any, folder: Path, version: str) -> None:
        if self.number > 0:
            return  # all hosts share the images
        with tempfile.TemporaryDirectory() as place:
            super().make_binary(Path(place) / "bin", version)  # type: ignore[misc]
            script = (Path(place) / "bin" / "node").read_bytes()
        self.fleet.engine.build(
            "node:v1" if version == "v1" else f"upgrade:{version}",
            'FROM scratch\nCOPY node /node\nENTRYPOINT ["/node"]\n',
            {"node": script},
        )

    def container(self: Any) -> str:
        return f"node{self.number}"

    def runtime(self: Any) -> list[str]:
        return [
            "driver = docker",
            "[docker]",
            f"container = {self.container()}",
            f"socket = {self.fleet.engine.path}",
            "[process]",
            f"home = {self.tree}",
            "[upgrade]",
            "mode = auto",
        ]

    def start(self: Any) -> None:
        binds = [
            f"{place}:{place}:ro"
            for place in (
                "/usr",
                "/lib",
                "/lib64",
                "/bin",
                "/etc",
                os.path.dirname(os.environ["STAGGER"]),
            )
        ]
        self.fleet.engine.create(
            self.container(),
            "node:v1",
            Cmd=["start", "--home", str(self.tree)],
            HostConfig={
                "NetworkMode": "host",
                "PidMode": "host",
                "Binds": [*binds, f"{self.fleet.net.dir}:{self.fleet.net.dir}"],
                "RestartPolicy": {"Name": "always"},
            },
        )
        self.fleet.engine.run(self.container())
        super().start()  # type: ignore[misc]

    def end(self: Any) -> None:
        super().end()  # type: ignore[misc]
        self.fleet.engine.ask("DELETE", f"/containers/{self.container()}?force=1")


class EngineFleet:
    """A mixin that gives a fleet one dockerd for all its hosts."""

    engine: Engine

    def __enter__(self) -> Any:
        self.engine = Engine()
        try:
            self.engine.start()
            return super().__enter__()  # type: ignore[misc]
        except BaseException:
            self.engine.close()
            raise

    def __exit__(self, *what: object) -> None:
        try:
            super().__exit__(*what)  # type: ignore[misc]
        finally:
            self.engine.close()
