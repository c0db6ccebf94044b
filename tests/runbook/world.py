"""A devnet with agents, and a simulated operator who follows the advice of `stagger status`
literally.

    @scene("maintenance-overdue")
    def forgotten(world: World) -> None:
        agent = world.ready()                       # for validator 0
        agent.command("pause", "--expected", "1s", "--wait")

A scene plays a fault and returns. Then the operator waits until status shows the concern, and types
the remedy of the worst concern, or what `status` itself names if no agent answers: exactly that,
once, and again when it has changed. If a person has to do something first, the scene returns what
that is, by the words that ask for it:

        return {"make room": filler.unlink}          # also words that the typed line has printed

A line that is refused and still shown is wrong. It ends well when another node has blocks with the
validator's signature, later than the fault.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import signal
import socket
import subprocess
import tempfile
import textwrap
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any, NamedTuple, Self

from tests.fleet.place import INSIDE
from tests.support.agent_case import CLEAN, Agent
from tests.support.net import GONE, STAGGER, Devnet, Refused, poll, skip
from tests.support.status_text import find_repetition

SIGNED = 2  # block_id_flag of a signature
BLOCKS = 3  # consecutive blocks that must have the validator's signature
LINE_S = 20  # how long to wait for a typed command
LOOKS = 3  # consecutive checks that must find the problem solved
REFUSED = (1, 2)  # exit statuses: a usage error, a guard or the agent
AGAIN_S = 0.3
# a concern that has not been shown by then is looked for less often, as each look starts a process
SOON_S = 10
# mocked, so that advice cannot change this machine
HOST = ("docker", "journalctl", "reboot", "systemctl", "timedatectl")
QUICK = ("--block-time", "400ms", "--timeout-propose", "400ms")
PACE = {
    "kira": QUICK,
    "dcl": (*QUICK, "--empty-blocks", "400ms"),
    "cosmos": ("--timeout-propose", "300ms"),
}

Acts = dict[str, Callable[[], object]]


class Scene(NamedTuple):
    name: str
    codes: tuple[str, ...]  # status shows one of these problems,
    says: str  # with a text that matches this pattern
    informs: bool  # no command is needed, and the concern may still be shown at the end
    limit_s: int
    chain: str
    in_real_time: bool  # it needs libfaketime, or a start of the node that takes time
    play: Callable[[World], Acts | None]


SCENES: dict[str, Scene] = {}


def scene(
    *codes: str,
    says: str = "",
    informs: bool = False,
    limit_s: int = 90,
    in_real_time: bool = False,
    chains: tuple[str, ...] = ("kira",),
) -> Callable[[Callable[[World], Acts | None]], Callable[[World], Acts | None]]:
    """Registers a function as a scene, once for each of `chains`. `says` tells apart the causes
    that have one code. A scene without a code waits for those words alone."""

    def register_scene(play: Callable[[World], Acts | None]) -> Callable[[World], Acts | None]:
        for chain in chains:
            name = play.__name__ + (f"_{chain}" if chain != chains[0] else "")
            assert name not in SCENES, name
            SCENES[name] = Scene(name, codes, says, informs, limit_s, chain, in_real_time, play)
        return play

    return register_scene


class BadAdvice(Exception):
    """The advice of `stagger status` is missing, harmful or does not help."""


def find_advised_command(status: dict[str, Any]) -> str:
    """Returns the remedy of the worst concern, or else the command that the headline quotes, or
    ""."""
    if status["concerns"]:
        return str(status["concerns"][0].get("remedy", ""))
    found = re.search(r"`([^`]+)`", status["headline"])
    return found[1] if found else ""


def list_commands(status: dict[str, Any]) -> list[str]:
    return [step.get("command", "") for one in status["concerns"] for step in one["steps"]]


def find_shown(status: dict[str, Any], codes: tuple[str, ...], says: str) -> str:
    """Returns the text of the first concern that has one of the codes and matches `says`, or ""."""
    texts = [str(one["text"]) for one in status["concerns"] if one["code"] in codes]
    return next((text for text in texts if re.search(says, text)), "")


class SwitchableProxy:
    """A TCP proxy to a node, whose target can be changed."""

    def __init__(self, url: str) -> None:
        self.server, self.open = socket.create_server(("127.0.0.1", 0)), []
        self.url = f"http://127.0.0.1:{self.server.getsockname()[1]}"
        self.leads_to(url)
        threading.Thread(target=self.serve, daemon=True).start()

    def leads_to(self, url: str) -> None:
        """Forwards to this URL from now on, or nowhere if it is empty, and cuts the open
        connections."""
        self.port = int(url.rsplit(":", 1)[1]) if url else 0
        for one in self.open:
            with suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)

    def serve(self) -> None:
        while True:
            client, _ = self.server.accept()
            port = self.port
            try:
                node = socket.create_connection(("127.0.0.1", port))
            except OSError:
                client.close()
                continue
            self.open = [*self.open[-200:], client, node]
            if port != self.port:  # the target has changed in the meantime
                with suppress(OSError):
                    client.shutdown(socket.SHUT_RDWR)
            for pair in ((client, node), (node, client)):
                threading.Thread(target=self.carry, args=pair, daemon=True).start()

    @staticmethod
    def carry(source: socket.socket, target: socket.socket) -> None:
        with suppress(OSError):
            while data := source.recv(65536):
                target.sendall(data)
        with suppress(OSError):
            target.shutdown(socket.SHUT_WR)


class World:
    def __init__(self, chain: str = "kira") -> None:
        self.chain, self.stack = chain, ExitStack()
        self.net: Devnet
        self.agents: dict[int, Agent] = {}
        self.hands: dict[int, subprocess.Popen[bytes]] = {}
        self.typed: list[str] = []  # the typed commands with their output
        self.never = ""  # a line that would do harm

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *how: object) -> None:
        self.stack.close()

    # --- building blocks of scenes ---

    def devnet(self, chain: str = "", validators: int = 4, *options: str) -> Devnet:
        """Starts a devnet, and creates the mocks of the host's commands and boot id."""
        chain = chain or self.chain
        self.net = self.stack.enter_context(Devnet(chain, validators, *(options or PACE[chain])))
        self.net.wait_height(4)
        self.tools = self.net.home / "tools"
        self.tools.mkdir()
        (self.tools / "stagger").symlink_to(Path(STAGGER).resolve())
        for command in HOST:
            self.tool(command, f"echo {command}: this is no host of its own >&2; exit 1")
        self.boot_id, self.booting = self.net.home / "boot_id", self.net.home / "booting"
        self.boot_id.write_text(str(uuid.uuid4()))
        self.run_dir = self.net.home / "run"
        self.run_dir.mkdir()
        self.tool("reboot", f"touch {self.booting}")
        self.tool("systemctl", f'[ "$1" = reboot ] && touch {self.booting}')
        return self.net

    def boot(self) -> None:
        """Simulates a reboot of host 0: kills its agent and node, changes the boot id, and starts
        them again."""
        for file in (self.booting, *self.run_dir.iterdir()):
            file.unlink()
        self.agents[0].kill()
        self.boot_id.write_text(str(uuid.uuid4()))
        if self.net.pid(0):
            self.signal(0, signal.SIGKILL)
            self.until(lambda: not self.net.pid(0), "the node is gone")
        if self.agents[0].settings.get("runtime.driver", "none") == "none":
            self.net.node("start", 0)
        self.agents[0].start()

    def tool(self, name: str, script: str) -> None:
        """Puts a shell script with this name on the operator's PATH, in place of a command that
        would change the machine."""
        path = self.tools / name
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def agent(self, number: int = 0, settings: dict[str, Any] | None = None, **env: str) -> Agent:
        """Creates an agent, not yet started, with two other nodes in chain.others."""
        others = (
            [self.net.urls[(number + i) % self.net.count] for i in (1, 2)]
            if self.net.count > 2
            else []
        )
        usual = (
            {"charter.block_time": None, "account.key_file": None}
            if self.net.chain == "cosmos"
            else {"charter.block_time": "400ms"}
        )
        agent = self.stack.enter_context(
            Agent(
                self.net,
                number,
                {**usual, "chain.others": ", ".join(others) or None, **(settings or {})},
                {"STAGGER_BOOT_ID_FILE": str(self.boot_id), **env},
            )
        )
        self.agents[number] = agent
        return agent

    def ready(self, number: int = 0, settings: dict[str, Any] | None = None, **env: str) -> Agent:
        """Creates and starts the agent if needed, and waits until it reports that its validator
        signs."""
        agent = self.agents.get(number) or self.agent(number, settings, **env)
        if not agent.process:
            agent.start()
        agent.until(lambda status: status.get("signing") and not status["waiting_for"], "it signs")
        # it has signed a moment ago, and may have been stopped since
        self.until(lambda: self.net.pid(number), "its node runs")
        return agent

    def change(self, number: int = 0, **settings: Any) -> None:
        """Restarts the agent with changed settings. Names have __ for the dot, and None removes a
        setting."""
        agent = self.agents[number]
        agent.stop()
        agent.write(**settings)
        agent.start()

    def program_of(self, number: int, version: str = "") -> Path:
        """Returns the path of a version's binary in the node's cosmovisor folder; "" is the first
        version."""
        return (
            self.net.home_of(number)
            / "cosmovisor"
            / (f"upgrades/{version}" if version else "genesis")
            / "bin"
            / "node"
        )

    def bring(self, number: int, version: str) -> None:
        """Installs the devnet's binary of this version in the node's cosmovisor folder."""
        program = self.program_of(number, version)
        program.parent.mkdir(parents=True, exist_ok=True)
        self.net.hand("program", str(program), *(["--software", version] if version else []))

    def tx(self, numbers: Iterable[int], *words: str) -> None:
        """Sends a transaction from each of these validators at once, and asserts that all
        succeed."""
        sent = [
            subprocess.Popen(
                [
                    STAGGER,
                    "tx",
                    *words,
                    "--wait",
                    "--config",
                    self.net.dir / "agents" / f"{number}.conf",
                ],
                env=CLEAN,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
            )
            for number in numbers
        ]
        said = [one.communicate()[0] for one in sent]
        assert not any(one.returncode for one in sent), f"tx {words}: {said}"

    def small_disk(self, number: int = 0, size: str = "16m") -> Path:
        """Mounts a small tmpfs as the agent's folder, and returns its path."""
        folder = self.agents[number].dir
        folder.mkdir(mode=0o700, exist_ok=True)
        if not os.environ.get(INSIDE):
            skip("no namespaces of one's own here: nothing can be mounted")
        subprocess.run(
            ["mount", "-t", "tmpfs", "-o", f"size={size},mode=700", "tmpfs", folder], check=True
        )
        self.stack.callback(lambda: subprocess.run(["umount", "-l", folder], check=False))
        return folder

    def by_hand(self, number: int, version: str) -> None:
        """Runs the node with this version, until take_back()."""
        self.net.node("stop", number)
        with (self.net.home / f"node{number}").open("ab") as log:
            node = subprocess.Popen(
                [
                    STAGGER,
                    "devnet",
                    "node",
                    "run",
                    str(number),
                    "--dir",
                    self.net.dir,
                    "--software",
                    version,
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        self.stack.callback(node.wait)
        self.stack.callback(node.kill)
        self.hands[number] = node

    def signal(self, number: int, what: signal.Signals) -> None:
        """Sends a signal to the node, after waiting for it if it is being restarted."""
        os.kill(poll(lambda: self.net.pid(number), f"node {number} runs"), what)

    def take_back(self, number: int) -> None:
        """Stops the node that by_hand() started, and lets the devnet run it again."""
        self.hands[number].terminate()
        self.hands[number].wait()
        self.net.node("start", number)

    def in_its_hands(self, number: int = 0, *versions: str, **settings: Any) -> dict[str, Any]:
        """Installs these versions and stops the node. Returns the settings with which an agent runs
        it, by the process driver."""
        home = self.net.home_of(number)
        for version in ("", *versions):
            self.bring(number, version)
        self.net.node("stop", number)
        return {
            "runtime.driver": "process",
            "process.home": home,
            "process.name": "node",
            "process.args": f"start --home {home}",
            "process.restart": "200ms",
            "process.backups": "0",
            **{name.replace("__", "."): value for name, value in settings.items()},
        }

    # --- checks that the validator signs ---

    def until(self, question: Callable[[], object], what: str) -> None:
        poll(question, what, again_s=AGAIN_S)

    def head(self, number: int = 0) -> int:
        """Returns the highest block that the other nodes have."""
        return max([0, *self.heads(number)])

    def heads(self, number: int) -> Iterator[int]:
        for other in range(self.net.count):
            if other != number or self.net.count == 1:
                try:
                    yield self.net.height(other)
                except (*GONE, Refused):
                    continue

    def signs(self, since: int, number: int = 0) -> bool:
        """Returns whether a different node's latest BLOCKS blocks are after the height `since` and
        have this validator's signature."""
        for other in range(self.net.count):
            if other == number and self.net.count > 1:
                continue
            try:
                height = self.net.height(other)
                return height > since + BLOCKS and all(
                    self.has_signed(number, other, height - i) for i in range(BLOCKS)
                )
            except (*GONE, Refused):
                continue
        return False

    def has_signed(self, number: int, other: int, height: int) -> bool:
        commit = self.net.call(other, "block", height=str(height))["block"]["last_commit"]
        return any(
            one["validator_address"].upper() == self.net.address(number)
            and one["block_id_flag"] == SIGNED
            for one in commit["signatures"]
        )

    # --- the operator ---

    def status(self, number: int = 0) -> dict[str, Any]:
        """Returns the JSON of `stagger status`; if no agent runs, its error message is the
        headline."""
        done = self.run(number, "stagger status --json")
        try:
            told: dict[str, Any] = json.loads(done.stdout)
        except ValueError:
            return {"headline": done.stderr.strip(), "concerns": []}
        return told

    def run(self, number: int, line: str) -> subprocess.CompletedProcess[str]:
        """Runs a shell line as this validator's operator. After LINE_S it returns and lets the
        command keep running."""
        agent = self.agents[number]
        env = {
            **CLEAN,
            "STAGGER_CONFIG": str(agent.conf),
            "PATH": f"{self.tools}:{os.environ['PATH']}",
        }
        with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as err:
            shell = subprocess.Popen(
                ["sh", "-c", line],
                env=env,
                cwd=agent.place,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
                start_new_session=True,
            )
            try:
                shell.wait(LINE_S)
            except subprocess.TimeoutExpired:
                self.stack.callback(shell.wait)
                self.stack.callback(os.killpg, shell.pid, signal.SIGTERM)
            out.seek(0)
            err.seek(0)
            return subprocess.CompletedProcess(line, shell.poll(), out.read(), err.read())

    def type(self, line: str) -> tuple[str, bool]:
        """Runs and records an advised line. Returns its output, and whether stagger refused it
        although it has no placeholder."""
        done = self.run(0, line)
        said = (done.stdout + done.stderr).strip()
        self.typed.append(
            f"$ {line}\n"
            + "".join(f"    {one[:300]}\n" for one in said.splitlines()[-12:])
            + (
                (
                    "    "
                    f"({'goes on' if done.returncode is None else f'exit status {done.returncode}'}"
                    ")\n"
                )
                if done.returncode != 0
                else ""
            )
        )
        return said, done.returncode in REFUSED and line.startswith("stagger ") and not re.search(
            r"\b[A-Z]{3,}\b", line
        )

    def read_status(self) -> None:
        """Records the text for people. Raises BadAdvice if it says something twice."""
        text = self.run(0, "stagger status").stdout
        self.typed.append("$ stagger status\n" + textwrap.indent(text, "    "))
        if repeated := find_repetition(text):
            raise BadAdvice(f"status says this twice: {repeated}")

    def obey(self, it: Scene) -> None:
        """Plays the scene, and follows the advice of status until the validator signs. Raises
        BadAdvice if that fails."""
        acts = it.play(self) or {}
        shown = self.wait_for(*it.codes, says=it.says, limit_s=it.limit_s)
        self.read_status()
        end = time.monotonic() + it.limit_s
        since, last, done, looks = self.head(), "", set(), 0
        while time.monotonic() < end:
            status = self.status()
            texts = [status["headline"], *[one["text"] for one in status["concerns"]]]
            if " " not in status["headline"]:
                raise BadAdvice(f"the headline is only a name: {status['headline']!r}")
            line, text = find_advised_command(status), "\n".join(texts)
            if line and line != last:
                if line == self.never:
                    raise BadAdvice(f"this would do harm: {line}; it is shown by: {text}")
                said, refused = self.type(line)
                if refused and line in list_commands(self.status()):
                    raise BadAdvice(f"what is shown is refused: {line}")
                text, last = text + said, line
                if self.booting.exists():
                    self.boot()
            for words, act in acts.items():
                if words not in done and re.search(words, text):
                    done.add(words)
                    self.typed.append(f"# {words}: done\n")
                    act()
            well = self.signs(since) and done == set(acts) and self.is_over(it)
            looks = looks + 1 if well else 0
            if looks == LOOKS:
                return
            time.sleep(AGAIN_S)
        raise BadAdvice(
            f"it does not sign {it.limit_s} s after: {shown}"
            if not self.signs(since)
            else f"it was not asked for: {set(acts) - done}"
            if done != set(acts)
            else f"it still shows: {shown}"
        )

    def wait_for(self, *codes: str, says: str = "", limit_s: int = 90) -> str:
        """Waits until status shows one of these problems with a text that matches the pattern
        `says`, and returns that text."""

        def read_shown() -> str:
            return self.shows(*codes, says=says)

        what = f"status shows: {' or '.join(codes)} {says}"
        try:
            with suppress(AssertionError):
                return str(poll(read_shown, what, SOON_S, AGAIN_S / 2))
            return str(poll(read_shown, what, limit_s - SOON_S, 1))
        except AssertionError as error:
            raise BadAdvice(f"{error}; it shows: {self.brief()}") from None

    def shows(self, *codes: str, says: str = "") -> str:
        """Returns that text if status has it now, or else "". Without a code, any problem or the
        headline can have it."""
        status = self.status()
        if codes:
            return find_shown(status, codes, says)
        texts = [*(one["text"] for one in status["concerns"]), status["headline"]]
        return next((str(text) for text in texts if re.search(says, text)), "")

    def is_over(self, it: Scene) -> bool:
        """Returns whether an agent answers and no longer shows the scene's concern, unless that
        only informs."""
        status = self.status()
        return bool(status.get("ok")) and (it.informs or not find_shown(status, it.codes, it.says))

    def brief(self) -> str:
        status = self.status()
        return json.dumps(
            [status["headline"], *[(one["code"], one["text"]) for one in status["concerns"]]]
        )

    def explain(self) -> str:
        """Returns a report for a failure: the typed commands with their output, the present status,
        and the agent's log."""
        if 0 not in self.agents:
            return "".join(self.typed)
        return (
            f"{''.join(self.typed)}now: {self.run(0, 'stagger status').stdout}its agent:\n"
            f"{self.agents[0].tail()}\n"
        )


def list_python_arguments(name: str) -> list[str]:
    """Returns the arguments with which Python plays this scene, on a virtual clock if the scene
    allows that."""
    clock = [] if SCENES[name].in_real_time else ["-m", "tests.support.on_clock", "python3", "-B"]
    return [*clock, "-m", "tests.runbook.play", name]


def format_repeat_command(name: str) -> str:
    return f"STAGGER={shlex.quote(STAGGER)} python3 {shlex.join(list_python_arguments(name))}"
