"""Puts a devnet's node under a runtime driver (the operator's commands, systemd or Docker) and
injects faults into the driver's calls: they are refused, delayed or cut off. fault_recovery.py uses
this.

    with HANDS["docker stop"](net, 3) as driver:
        Agent(net, 3, driver.settings)            # the agent controls the node through this driver
        driver.turn("docker stop", "refused")     # from now on this call has this fault
        driver.turn("", "")                       # no call has a fault

CALLS lists the calls of a driver that can fail, and HABITS its faults. Docker is a real engine on a
separate socket (docker_engine.py), and systemd is a stand-in on a separate bus (SYSTEMD_STANDIN).
"""

import contextlib
import os
import shutil
import tempfile
import threading
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, ClassVar, Self

from tests.runtime.test_runtime_systemd import STANDIN, Bus
from tests.support.docker_engine import Engine, Missing
from tests.support.docker_engine import Proxy as DockerProxy
from tests.support.net import STAGGER, Devnet

LATE_S = 2.0


class FaultyDriver:
    """Runs one validator's node. `settings` makes an agent use this driver."""

    CALLS: ClassVar[dict[str, Any]]
    HABITS: ClassVar[dict[str, Any]]
    settings: dict[str, str]

    def __init__(self, net: Devnet, number: int) -> None:
        self.net, self.number = net, number
        self.folder = Path(tempfile.mkdtemp(prefix="stagger-hand-"))
        self.call = self.habit = ""

    def turn(self, call: str, habit: str) -> None:
        """Gives `call` the fault `habit`, in place of any previous one. Empty strings clear the
        fault."""
        self.call, self.habit = call, habit

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        shutil.rmtree(self.folder, ignore_errors=True)


# --- the operator's commands ---


class Commands(FaultyDriver):
    """The driver `command`: a shell script for each step, which a fault rewrites."""

    SCRIPTS: ClassVar = {
        "stop": "{devnet} node stop {number} --dir {dir}",
        "reinit": "true",
        "start": "{devnet} node start {number} --dir {dir}",
        "restore": "true",
        "health": "kill -0 $(cut -d' ' -f1 {dir}/node/{number}/lock)",
    }
    CALLS: ClassVar = {f"command {word}": word for word in SCRIPTS}
    HABITS: ClassVar = {
        "refused": "exit 3",
        "done and refused": "{work}; exit 3",
        "late": f"sleep {LATE_S}; {{work}}",
        "silent": "exec sleep 1000",
        "killed": "kill -9 $$",
    }

    def __init__(self, net: Devnet, number: int) -> None:
        super().__init__(net, number)
        self.settings = {
            "runtime.driver": "command",
            "hooks.timeout": "5s",
            **{f"command.{word}": str(self.folder / word) for word in self.SCRIPTS},
        }
        self.turn("", "")

    def turn(self, call: str, habit: str) -> None:
        """Rewrites every script: the one for `call` with the fault `habit`, and the others without
        a fault."""
        super().turn(call, habit)
        for word, plain in self.SCRIPTS.items():
            work = plain.format(devnet=f"{STAGGER} devnet", number=self.number, dir=self.net.dir)
            text = self.HABITS[habit].format(work=work) if self.CALLS.get(call) == word else work
            new = self.folder / "new"
            new.write_text(f"#!/bin/sh\n{text}\n", encoding="ascii")
            new.chmod(0o700)
            new.rename(self.folder / word)


# --- systemd ---


class Systemd(FaultyDriver):
    """The driver `systemd`. A fault is a mood of the stand-in, and the node follows the state of
    the unit."""

    CALLS: ClassVar = {"systemd": None}
    HABITS: ClassVar = {
        mood: None
        for mood in (
            "denied",
            "password",
            "nounit",
            "odd",
            "silent",
            "deaf",
            "crash",
            "loop",
            "stuck",
            "garbled",
            "stale",
        )
    }

    def __init__(self, net: Devnet, number: int) -> None:
        super().__init__(net, number)
        self.bus = Bus(str(self.folder))
        self.bus.start()
        self.settings = {
            "runtime.driver": "systemd",
            "systemd.unit": "node",
            "systemd.bus": self.bus.address,
        }
        threading.Thread(target=self.follow_unit_state, daemon=True).start()

    def follow_unit_state(self) -> None:
        """Starts or stops the devnet's node whenever the stand-in reports a new state of the
        unit."""
        for line in self.bus.standin.stdout:
            word, _, rest = line.partition(" ")
            if word == "state" and rest.startswith(("active", "inactive", "failed")):
                self.net.command(
                    "node", "start" if rest.startswith("active") else "stop", str(self.number)
                )

    def turn(self, call: str, habit: str) -> None:
        """Sets the stand-in's mood to `habit`, and lets a job finish that was stuck."""
        was = self.habit
        super().turn(call, habit)
        self.send_to_standin(f"mood {habit or 'good'}")
        if was == "stuck":
            self.send_to_standin("finish done")

    def send_to_standin(self, line: str) -> None:
        self.bus.standin.stdin.write(line + "\n")
        self.bus.standin.stdin.flush()

    def __exit__(self, *how: object) -> None:
        self.bus.stop()
        super().__exit__(*how)


# --- docker ---


def make_http_reply(status: int, text: str) -> bytes:
    return (
        f"HTTP/1.1 {status} X\r\nContent-Type: application/json\r\nContent-Length: {len(text)}\r\n"
        f"\r\n{text}"
    ).encode()


class Docker(FaultyDriver):
    """The driver `docker`. The node runs in a container of a real engine, behind a proxy that
    breaks one kind of request."""

    CALLS: ClassVar = {
        f"docker {word}": part
        for word, part in {
            "version": "GET /version",
            "events": "/events",
            "inspect": "node/json",
            "previous": "stagger-previous/json",
            "images": "/images/",
            "stop": "/stop",
            "rename": "/rename",
            "create": "/create",
            "update": "/update",
            "start": "/start",
            "remove": "DELETE",
        }.items()
    }
    HABITS: ClassVar = {
        "refused": make_http_reply(500, '{"message":"the disk is full"}'),
        "gone": make_http_reply(404, '{"message":"No such container"}'),
        "of another version": make_http_reply(400, '{"message":"client version 1.41 is too new"}'),
        "cut": make_http_reply(200, '{"Id":"')[:-3],
        "done and cut": None,
        "late": None,
        "silent": None,
    }
    engine: ClassVar[Engine]
    image = "stagger-hand:1"

    def __init__(self, net: Devnet, number: int) -> None:
        super().__init__(net, number)
        self.fault_ended = threading.Event()
        self.proxy = DockerProxy(
            str(self.folder / "docker.sock"),
            self.engine.path,
            self.on_request_received,
            self.on_request_forwarded,
        )
        self.settings = {
            "runtime.driver": "docker",
            "docker.container": f"lane{number}-node",
            "docker.grace": "1s",
            "docker.socket": str(self.folder / "docker.sock"),
        }
        net.node("stop", number)
        host = {
            "NetworkMode": "host",
            "PidMode": "host",
            "RestartPolicy": {"Name": "unless-stopped"},
            "Binds": [
                f"{path}:{path}"
                for path in ("/usr", "/lib", "/lib64", Path(STAGGER).parent, net.home)
            ],
        }
        self.engine.create(
            f"lane{number}-node",
            self.image,
            HostConfig=host,
            Entrypoint=[STAGGER, "devnet", "node", "run", str(number), "--dir", str(net.dir)],
        )
        self.engine.run(f"lane{number}-node")

    @classmethod
    def start_engine(cls) -> None:
        """Starts the Docker engine that all instances share, and builds the empty image for the
        nodes."""
        cls.engine = Engine()
        cls.engine.start()
        cls.engine.build(
            cls.image, 'FROM scratch\nCOPY nothing /nothing\nCMD ["/nothing"]\n', {"nothing": b""}
        )

    def is_faulty_request(self, line: str) -> bool:
        """Returns whether this HTTP request line is the call that has a fault at present."""
        return bool(self.habit) and self.CALLS[self.call] in line

    def on_request_received(self, _number: int, line: str) -> None:
        """Answers a faulty request with its canned reply, or delays it, before the engine sees
        it."""
        if not self.is_faulty_request(line):
            return
        if self.HABITS[self.habit]:
            raise DockerProxy.Cut(self.HABITS[self.habit])
        if self.habit in ("late", "silent"):
            self.fault_ended.wait(LATE_S if self.habit == "late" else None)

    def on_request_forwarded(self, _number: int, line: str) -> None:
        """Cuts the connection after the engine has carried out the request, if the fault is "done
        and cut"."""
        if self.habit == "done and cut" and self.is_faulty_request(line):
            raise DockerProxy.Cut

    def turn(self, call: str, habit: str) -> None:
        """Sets the fault, and releases the requests that the previous one has delayed."""
        super().turn(call, habit)
        self.fault_ended.set()
        self.fault_ended = threading.Event()

    def __exit__(self, *how: object) -> None:
        self.turn("", "")
        self.proxy.close()
        for one in self.engine.containers():
            if any(name.startswith(f"/lane{self.number}-") for name in one["Names"]):
                self.engine.ask("DELETE", f"/containers/{one['Id']}?force=1")
        self.net.node("start", self.number)
        super().__exit__(*how)


# --- all drivers ---

HANDS = {call: driver for driver in (Commands, Systemd, Docker) for call in driver.CALLS}


@contextlib.contextmanager
def docker_for(calls: Iterable[str]) -> Iterator[dict[str, str]]:
    """Runs the shared Docker engine if one of these calls needs it. Yields {call: why it cannot be
    tested here}."""
    missing = {}
    wanted = [call for call in calls if HANDS.get(call) is Docker]
    if not os.access(STANDIN, os.X_OK) or not shutil.which("dbus-daemon"):
        missing = {
            call: "SYSTEMD_STANDIN names no program, or there is no dbus-daemon"
            for call in Systemd.CALLS
        }
    try:
        if wanted:
            Docker.start_engine()
    except Missing as why:
        missing.update(dict.fromkeys(wanted, str(why)))
    try:
        yield missing
    finally:
        if wanted:
            Docker.engine.close()
