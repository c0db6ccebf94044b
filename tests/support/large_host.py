"""A validator's host on the chain of large_chain.py, with an agent that `setup` has configured.

The node's process only sleeps. While it lives, this module serves its RPC and casts its votes.
"""

import contextlib
import json
import os
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Self

from tests.support.chain_model import b64
from tests.support.large_chain import (
    CHAIN_ID,
    Json,
    LargeChain,
    NodeView,
    Provider,
    Shape,
    create_server,
    describe_member,
)
from tests.support.net import STAGGER, poll
from tests.support.rpc_server import RpcServer


def write_file(path: Path, text: str, mode: int = 0o600) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    new = path.with_name(path.name + ".new")
    new.write_text(text)
    new.chmod(mode)
    return new.rename(path)


def count_calls(server: RpcServer, seconds: float) -> int:
    """Returns how many calls the server gets in the next seconds."""
    server.asked.clear()
    time.sleep(seconds)
    return int(server.asked.total())


class LargeHost:
    def __init__(self, shape: Shape, program: str = STAGGER) -> None:
        self.program, self.stack = program, contextlib.ExitStack()
        self.folder = Path(self.stack.enter_context(tempfile.TemporaryDirectory()))
        self.home, self.config = self.folder / "home", self.folder / "agent.conf"
        self.pages, self.log = write_file(self.folder / "pages", ""), self.folder / "log"
        self.chain = LargeChain(shape)
        self.provider = Provider(self.chain)
        self.node = create_server(self.answer)
        self.agent: subprocess.Popen[bytes] | None = None
        self.version = "1.0.0"
        self.does_spare_sign = False
        self.is_loading = False  # the process runs, but neither answers nor votes
        self.double_votes = 0
        self.watcher = threading.Thread(target=self.follow_process, daemon=True)

    def __enter__(self) -> Self:
        self.node.start()
        self.create_home()
        self.run_setup()
        self.node.stop()
        self.write_signing_state(self.chain.head)
        self.chain.ask_own_vote = self.cast_vote
        self.watcher.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        if failure and self.log.exists():
            print(self.log.read_text()[-4000:])
        self.cut_power()
        self.chain.ended.set()
        self.watcher.join()
        self.node.stop()
        self.provider.server.stop()
        self.stack.close()

    def create_binary(self, version: str, path: Path | None = None) -> Path:
        script = (
            f'#!/bin/sh\ncase "$1" in\nversion) echo {version};;\n'
            f"start) echo $$ {version} >{self.folder}/process; exec sleep 9999999;;\n"
            "*) exit 1;;\nesac\n"
        )
        return write_file(path or self.folder / version / "noded", script, 0o755)

    def create_home(self) -> None:
        signer, config = self.chain.signers[0], self.home / "config"
        key = describe_member((signer.address, signer.public, 0))
        key["priv_key"] = {"type": "tendermint/PrivKeyEd25519", "value": b64(signer.secret)}
        write_file(config / "priv_validator_key.json", json.dumps(key))
        write_file(
            config / "genesis.json",
            json.dumps({"genesis_time": "2019-03-13T23:00:00Z", "chain_id": CHAIN_ID}),
        )
        write_file(config / "config.toml", f'[rpc]\nladdr = "tcp://127.0.0.1:{self.node.port}"\n')
        write_file(config / "app.toml", 'minimum-gas-prices = "0stake"\n')
        write_file(self.home / "data/blockstore.db/LOCK", "")
        self.write_signing_state(self.chain.head)
        self.create_binary(self.version, self.home / "cosmovisor/genesis/bin/noded")
        (self.home / "cosmovisor/current").symlink_to("genesis")

    def run_setup(self) -> None:
        script = f'#!/bin/sh\necho "$STAGGER_NEWS_LEVEL $STAGGER_NEWS_TEXT" >>{self.pages}\n'
        pager = write_file(self.folder / "pager", script, 0o755)
        done = self.run(
            "setup",
            "--yes",
            "--node",
            self.node.url,
            "--chain",
            "cosmos",
            "--others",
            self.provider.server.url,
            "--runtime",
            "process",
            "--process-home",
            str(self.home),
            "--process-name",
            "noded",
            "--process-args",
            f"start --home {self.home}",
            "--node-home",
            str(self.home),
            "--dir",
            str(self.folder / "agent"),
        )
        assert self.config.exists(), done.stdout
        write_file(self.config, f"{self.config.read_text()}\n[notify]\ncommand = {pager}\n")

    # --- the node ---

    def find_process(self) -> int:
        """Returns the id of the node's process, or 0."""
        with contextlib.suppress(OSError, ValueError):
            pid, self.version = (self.folder / "process").read_text().split()
            if Path(f"/proc/{pid}/cmdline").read_bytes():
                return int(pid)
        return 0

    def follow_process(self) -> None:
        while not self.chain.ended.wait(1):
            if not self.find_process() or self.is_loading:
                self.node.stop()
            elif not self.node.thread:
                self.node.start()

    def answer(self, method: str, params: Json) -> Json:
        view = NodeView(self.chain, self.chain.head, self.chain.signers[0], self.version)
        return dict(getattr(view, method)(params))

    def write_signing_state(self, height: int) -> None:
        write_file(
            self.home / "data/priv_validator_state.json",
            json.dumps({"height": str(height), "round": 0, "step": 3}),
        )

    def cast_vote(self, height: int) -> bool:
        if not (self.node.thread and self.find_process()):
            return self.does_spare_sign
        self.write_signing_state(height)
        self.double_votes += self.does_spare_sign
        return True

    # --- the agent ---

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.program, *words, "--config", self.config],
            check=False,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def command(self, *words: str) -> None:
        done = self.run(*words)
        assert done.returncode == 0, done.stdout

    def read_status(self) -> Json:
        with contextlib.suppress(ValueError):
            return dict(json.loads(self.run("status", "--json").stdout))
        return {}

    def read_concerns(self) -> str:
        return "\n".join(concern["text"] for concern in self.read_status().get("concerns", []))

    def await_status(self, holds: Callable[[Json], object], what: str) -> None:
        poll(lambda: holds(self.read_status()), what, 300, 5)

    def launch_agent(self) -> None:
        with self.log.open("ab") as log:
            self.agent = subprocess.Popen(
                [self.program, "run", "--config", self.config],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def start_agent(self) -> None:
        self.launch_agent()
        self.await_status(lambda status: status.get("stage") == "running", "the agent runs")

    def start_validator(self) -> None:
        self.start_agent()
        poll(lambda: self.node.thread, "the node answers", 300, 1)
        time.sleep(3 * self.chain.shape.block_s)
        self.await_status(lambda status: status.get("signing"), "the validator signs")

    def kill_agent(self) -> None:
        if self.agent:
            self.agent.kill()
            self.agent.wait()

    def cut_power(self) -> None:
        self.kill_agent()
        if pid := self.find_process():
            os.kill(pid, signal.SIGKILL)

    def begin_maintenance(self) -> None:
        self.command("pause", "--force", "--reason", "work", "--expected", "30m", "--wait")
