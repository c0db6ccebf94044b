"""A spare for a devnet's validator: a second node with its key and its latest signing state, in a
separate home and on a separate port."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Self

from tests.support.net import Devnet, poll

STATE = "data/priv_validator_state.json"
PORT_OFFSET = 60  # within the devnet's hundred ports


def read_signed_height(home: Path) -> int:
    return int(json.loads((home / STATE).read_text())["height"])


class Spare:
    def __init__(self, net: Devnet, number: int = 0) -> None:
        self.net, self.number, self.home = net, number, net.home / f"spare{number}"
        self.port = int(net.urls[number].rsplit(":", 1)[1])
        self.url = f"http://127.0.0.1:{self.port + PORT_OFFSET}"
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def launch(self, next_to_node: bool = False) -> None:
        """Starts it, the first time on a copy of the validator's home. The devnet lets two nodes
        run with one key only with `next_to_node`."""
        program = self.net.home / "spare-program"
        if not self.home.exists():
            for folder in ("config", "data"):
                shutil.copytree(self.net.home_of(self.number) / folder, self.home / folder)
            config = self.home / "config/config.toml"
            config.write_text(
                config.read_text().replace(f":{self.port}", f":{self.port + PORT_OFFSET}")
            )
            if next_to_node:
                (self.home / "peers").write_text("all\n")
            self.net.hand("program", str(program))
        self.process = subprocess.Popen(
            [program, "start", "--home", self.home],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def start(self, next_to_node: bool = False) -> None:
        """Launches it, and waits until it has signed a few blocks."""
        self.launch(next_to_node)
        before = read_signed_height(self.home)
        first = poll(
            lambda: (now := read_signed_height(self.home)) > before and now, "the spare signs"
        )
        poll(lambda: read_signed_height(self.home) > first + 3, "the spare signs on")

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()
        self.process = None
