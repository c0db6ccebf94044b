"""Follows MOVE.md's recipe for a spare on real sekaid, with an agent that has one witness. The
operator types `unpause` while the spare still signs, and the witness does not answer.

    STAGGER=build/dev/stagger python3 -m tests.real.kira_spare
"""

import json
import os
import shutil
import signal
import subprocess
from collections.abc import Callable
from contextlib import ExitStack, suppress
from typing import Any

from tests.real.network import HOST, P2P_PORT, RealNet, set_values
from tests.runbook.world import SwitchableProxy
from tests.support.net import STAGGER, dies_with_me, need_stagger, poll

PATIENCE_S = 600
AFTER_BLOCKS = 12
STATE = "data/priv_validator_state.json"
FAILED = 4


def wait_until(question: Callable[[], object], what: str) -> None:
    poll(question, what, PATIENCE_S, 0.3)


class KiraHost:
    """The agent runs node 0, as `stagger setup --yes --runtime process` configures it."""

    def __init__(self, net: RealNet, stack: ExitStack, witness: str) -> None:
        self.net, self.stack, self.home = net, stack, net.home_of(0)
        self.conf, self.config = net.dir / "agent.conf", self.home / "config/config.toml"
        self.key = str(self.home / "account.key")
        self.type(
            *("setup", "--yes", "--runtime", "process", "--user", "root"),
            *("--node-home", str(self.home), "--key-file", self.key),
            *("--others", witness),
        )
        net.stop_node(0)
        stack.callback(self.kill_node)
        self.agent = self.spawn("agent", STAGGER, "run", "--config", str(self.conf))
        self.await_signing()

    def spawn(self, name: str, *words: str) -> subprocess.Popen[bytes]:
        with open(self.net.dir / f"{name}.log", "ab") as log:
            process = subprocess.Popen(words, stdout=log, stderr=log, preexec_fn=dies_with_me)  # noqa: PLW1509
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def type(self, *words: str) -> None:
        subprocess.run([STAGGER, *words, "--config", self.conf], check=True, timeout=PATIENCE_S)

    def read_status(self) -> Any:
        words = [STAGGER, "status", "--json", "--config", self.conf]
        return json.loads(subprocess.run(words, capture_output=True, check=False).stdout or "{}")

    def find_node(self) -> int:
        """Returns its pid, or 0."""
        with suppress(OSError, IndexError):
            pid = int((self.home / "stagger.pid").read_text().split()[1])
            with open(f"/proc/{pid}/cmdline") as words:
                return pid if words.read() else 0
        return 0

    def kill_node(self) -> None:
        if pid := self.find_node():
            os.kill(pid, signal.SIGKILL)

    def await_blocks(self, count: int) -> None:
        until = self.net.height(1) + count
        wait_until(lambda: self.net.height(1) >= until, "blocks pass")

    def await_signing(self) -> None:
        state = (self.home / STATE).read_text()
        wait_until(
            lambda: (self.home / STATE).read_text() != state and self.read_status().get("signing"),
            "the validator signs",
        )

    def start_spare(self) -> subprocess.Popen[bytes]:
        home, port = self.net.dir / "spare", self.net.base_port + self.net.count
        for folder in ("config", "data"):
            shutil.copytree(self.home / folder, home / folder)
        (home / "config/node_key.json").unlink()
        set_values(
            home / "config/config.toml",
            {
                ("rpc", "laddr"): f'"tcp://{HOST}:{port}"',
                ("p2p", "laddr"): f'"tcp://{HOST}:{port + P2P_PORT}"',
            },
        )
        state = (home / STATE).read_text()
        spare = self.spawn("spare", str(self.net.program), "start", "--home", str(home))
        words = ["--chain", "kira", "--node", f"http://{HOST}:{port}", "--key-file", self.key]
        wait_until(
            lambda: (
                subprocess.run([STAGGER, "tx", "unpause", *words, "--wait"], check=False).returncode
                == 0
            ),
            "the spare is in sync, and the validator returns",
        )
        wait_until(lambda: (home / STATE).read_text() != state, "the spare signs")
        self.await_blocks(AFTER_BLOCKS)
        return spare


def check_return_without_spare(host: KiraHost, _: SwitchableProxy) -> None:
    host.type("pause", "--force", "--stop", "--reason", "work", "--wait")
    host.await_blocks(AFTER_BLOCKS)
    host.type("unpause", "--wait")
    host.await_signing()


def check_unpause_next_to_spare(host: KiraHost, witness: SwitchableProxy) -> None:
    wait_until(lambda: host.read_status()["state"] in ("IDLE", "DONE"), "the turn is over")
    host.type("pause", "--force", "--stop", "--reason", "the spare signs", "--wait")
    witness.leads_to("")
    spare = host.start_spare()
    state = (host.home / STATE).read_text()
    words = [STAGGER, "unpause", "--wait", "--config", str(host.conf)]
    assert subprocess.run(words, check=False, timeout=PATIENCE_S).returncode == FAILED
    assert (host.find_node(), (host.home / STATE).read_text()) == (0, state)
    spare.terminate()
    spare.wait()
    shutil.copy(host.net.dir / "spare" / STATE, host.home / STATE)  # as the page says
    host.type("unpause", "--force", "--wait")
    host.await_signing()


def main() -> None:
    need_stagger()
    os.environ.pop("STAGGER_CONFIG", None)
    with RealNet("kira", 4) as net, ExitStack() as stack:
        try:
            witness = SwitchableProxy(net.urls[1])
            host = KiraHost(net, stack, witness.url)
            config = host.config.read_text()
            for check in (check_return_without_spare, check_unpause_next_to_spare):
                check(host, witness)
                assert host.config.read_text() == config
                print(f"{check.__name__}: passed", flush=True)
        finally:
            with suppress(OSError):
                print((net.dir / "agent.log").read_text()[-6000:])


if __name__ == "__main__":
    main()
