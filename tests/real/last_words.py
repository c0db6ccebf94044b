"""Records what a real node writes when it fails, for tests/node/test_node_words.c.

One validator fails in each way that its program can, with plain and JSON logs at the levels info
and warn. Of a long run of flags or of lines of the level info, only the ends are kept. The node
listens on its default ports and mounts a small disk, so run this as root, in a network of its own.

usage: unshare -n sh -c 'ip link set lo up; python3 -m tests.real.last_words NAME [PROGRAM]'
"""

import itertools
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests import SOURCE
from tests.real.peers import cache, peer

RECORDINGS = SOURCE / "tests/node/recordings"
PATIENCE_S = 300
CHAIN = ("--chain-id", "words-1")
KEYS = ("--keyring-backend", "test")
PLAN_HEIGHT = 70
PLAN_INFO = "no space left on device; wrong Block.Header.AppHash; can't get pubkey; app.toml"
GOVERNANCE = "cosmos10d07y265gmmuvt4z0w9aw880jnsr700j6zn9kn"
FILLER = re.compile(r'^ +(-\w, )?--|^\S+ \S*INF|"level":"info"')
STUCK = re.compile(r"(CONSENSUS FAILURE|Ping timeout).*\n")


def wait_until(is_done: Callable[[], object], what: str) -> None:
    end = time.monotonic() + PATIENCE_S
    while not is_done():
        if time.monotonic() > end:
            raise TimeoutError(what)
        time.sleep(0.1)


class Node:
    def __init__(self, program: Path, home: Path) -> None:
        self.program, self.home = program, home
        self.log = home.with_suffix(".log")
        self.wrapper: list[str] = []
        self.flags: list[str] = []

    def run(self, *words: str) -> str:
        command = [str(self.program), *words, "--home", str(self.home)]
        return subprocess.run(command, check=True, capture_output=True, text=True).stdout

    def configure(self, file: str, key: str, value: str) -> None:
        path = self.home / "config" / file
        path.write_text(re.sub(rf"(?m)^{key} = .*", f"{key} = {value}", path.read_text()))

    def edit_genesis(self, pattern: str, replacement: str) -> None:
        path = self.home / "config/genesis.json"
        path.write_text(re.sub(pattern, replacement, path.read_text()))

    def read_height(self, folder: str = "data") -> int:
        state = self.home / folder / "priv_validator_state.json"
        return int(json.loads(state.read_text())["height"])

    def await_blocks(self, count: int, folder: str = "data") -> None:
        height = self.read_height(folder) + count
        wait_until(lambda: self.read_height(folder) >= height, f"blocks in {self.log}")

    @contextmanager
    def start(self) -> Iterator[subprocess.Popen[bytes]]:
        command = [*(self.wrapper or [str(self.program)]), "start", "--home", str(self.home)]
        with self.log.open("w") as log:
            process = subprocess.Popen(command + self.flags, stdout=log, stderr=log)
        try:
            yield process
        finally:
            process.kill()
            process.wait()


# --- the chain ---


def create_validator(node: Node) -> None:
    name = node.program.name
    node.run("init", "one", *CHAIN)
    node.run("keys", "add", "one", *KEYS)
    address = node.run("keys", "show", "one", "-a", *KEYS).strip()
    if name == "sekaid":
        node.run("add-genesis-account", address, "1000000000000ukex", *KEYS)
        node.run("gentx-claim", "one", "--moniker", "one", *KEYS)
    elif name == "dcld":
        key = node.run("keys", "show", "one", "-p", *KEYS).strip()
        roles = ("--roles", "Trustee,NodeAdmin")
        node.run("add-genesis-account", "--address", address, "--pubkey", key, *roles)
        node.run("gentx", "one", "--ip", "127.0.0.1", *CHAIN, *KEYS)
        node.run("collect-gentxs")
    else:
        node.run("genesis", "add-genesis-account", address, "1000000000000stake")
        node.run("genesis", "gentx", "one", "1000000000stake", *CHAIN, *KEYS)
        node.run("genesis", "collect-gentxs")
        node.edit_genesis(r'"voting_period": *"\w+"', '"voting_period": "40s"')
        node.edit_genesis(r'"expedited_voting_period": *"\w+"', '"expedited_voting_period": "4s"')
    node.configure("app.toml", "minimum-gas-prices", '"0stake"')
    node.configure("config.toml", "timeout_commit", '"1s"')
    node.configure("config.toml", "create_empty_blocks", "true")


def schedule_upgrade(node: Node) -> None:
    """Votes for a plan whose `info` has the words of other failures. DCL allows no such text."""
    options = ("--from", "one", "--yes", *CHAIN, *KEYS)
    if node.program.name == "dcld":
        plan_flags = ("--name", "v2", "--upgrade-height", str(PLAN_HEIGHT))
        node.run("tx", "dclupgrade", "propose-upgrade", *plan_flags, *options)
        return
    plan = {"name": "v2", "height": str(PLAN_HEIGHT), "info": PLAN_INFO}
    kind = "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade"
    message = {"@type": kind, "authority": GOVERNANCE, "plan": plan}
    proposal = {"messages": [message], "deposit": "10000000stake", "title": "v2", "summary": "v2"}
    path = node.home / "proposal.json"
    path.write_text(json.dumps(proposal))
    fees = ("--gas", "900000", "--fees", "9000000stake")
    node.run("tx", "gov", "submit-proposal", str(path), *fees, *options)
    node.await_blocks(2)
    node.run("tx", "gov", "vote", "1", "yes", *fees, *options)


def prepare_chain(node: Node) -> None:
    """Leaves a home shortly before its plan's height, and a twin with a different state."""
    create_validator(node)
    twin = Node(node.program, node.home.with_name("twin"))
    shutil.copytree(node.home, twin.home)
    twin.edit_genesis(r'"max_memo_characters": *"\d+"', '"max_memo_characters": "7"')
    twin.edit_genesis(r'"account_number": *"0"', '"account_number": "77"')
    with twin.start():
        twin.await_blocks(4)
    with node.start():
        node.await_blocks(3)
        if node.program.name != "sekaid":
            schedule_upgrade(node)
        node.await_blocks(max(PLAN_HEIGHT - 8 - node.read_height(), 1))


# --- the failures ---


def add_unknown_flag(node: Node, _: ExitStack) -> None:
    node.flags.append("--x-retired")


def refuse_setting(node: Node, _: ExitStack) -> None:
    node.configure("app.toml", "pruning", '"sometimes"')


def clear_gas_price(node: Node, _: ExitStack) -> None:
    node.configure("app.toml", "minimum-gas-prices", '""')


def break_config(node: Node, _: ExitStack) -> None:
    node.configure("config.toml", "moniker", "one two")


def take_port(_: Node, stack: ExitStack) -> None:
    stack.enter_context(socket.create_server(("127.0.0.1", 26657)))


def break_database(node: Node, _: ExitStack) -> None:
    for path in (node.home / "data/application.db").glob("MANIFEST-*"):
        path.write_bytes(b"x" * 100)


def await_signer(node: Node, _: ExitStack) -> None:
    node.configure("config.toml", "priv_validator_laddr", '"tcp://127.0.0.1:26659"')


def swap_application(node: Node, _: ExitStack) -> None:
    shutil.rmtree(node.home / "data/application.db")
    twin = node.home.with_name("twin")
    shutil.copytree(twin / "data/application.db", node.home / "data/application.db")


def lose_signing_state(node: Node, _: ExitStack) -> None:
    (node.home / "data/priv_validator_state.json").unlink()


def move_signing_state(node: Node) -> Path:
    folder = node.home / "signing"
    folder.mkdir()
    shutil.copy(node.home / "data/priv_validator_state.json", folder)
    path = '"signing/priv_validator_state.json"'
    node.configure("config.toml", "priv_validator_state_file", path)
    return folder


def fill_disk(node: Node, stack: ExitStack) -> None:
    folder = move_signing_state(node)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4k", "full", folder], check=True)
    stack.callback(subprocess.run, ["umount", folder], check=True)
    shutil.copy(node.home / "data/priv_validator_state.json", folder)


def use_cosmovisor(node: Node) -> None:
    folder = node.home / "cosmovisor/genesis/bin"
    folder.mkdir(parents=True)
    (folder / node.program.name).symlink_to(node.program)
    variables = [f"DAEMON_HOME={node.home}", f"DAEMON_NAME={node.program.name}"]
    node.wrapper = ["env", *variables, str(peer("cosmovisor")), "run"]


EXITS = {
    "unknown-flag": add_unknown_flag,
    "refused-setting": refuse_setting,
    "broken-config": break_config,
    "port-in-use": take_port,
    "broken-database": break_database,
    "signer-away": await_signer,
    "wrong-hash": swap_application,
    "unknown-error": lose_signing_state,
}
FAILURES = {
    **EXITS,
    "no-gas-price": clear_gas_price,
    "disk-full": fill_disk,
    "consensus-failure": lambda node, _: move_signing_state(node),
    "needs-upgrade": lambda *_: None,
}


def shorten(output: str) -> str:
    kept = []
    for is_filler, group in itertools.groupby(output.split("\n"), lambda x: bool(FILLER.search(x))):
        lines = list(group)
        kept += [lines[0], lines[-1]] if is_filler and len(lines) > 2 else lines
    return "\n".join(kept)


def record(base: Node, failure: str, form: str, level: str, is_supervised: bool = False) -> str:
    node = Node(base.program, base.home.with_name("node"))
    shutil.rmtree(node.home, ignore_errors=True)
    shutil.copytree(base.home, node.home)
    node.configure("config.toml", "log_format", f'"{form}"')
    node.configure("config.toml", "log_level", f'"{level}"')
    if is_supervised:
        use_cosmovisor(node)
    with ExitStack() as stack:
        FAILURES[failure](node, stack)
        process = stack.enter_context(node.start())
        if failure == "consensus-failure":
            node.await_blocks(1, "signing")
            (node.home / "signing").rename(node.home / "gone")
        wait_until(
            lambda: process.poll() is not None or STUCK.search(node.log.read_text()), failure
        )
        end = "stays" if process.poll() is None else "exits"
    output = shorten(node.log.read_text()).replace(str(node.home), "/srv/node")
    supervisor = "cosmovisor" if is_supervised else "alone"
    return f"=== {failure} {form} {level} {supervisor} {end}\n{output}"


def list_failures(name: str) -> list[str]:
    """Only newer programs insist on a gas price, and KIRA's plans are no upgrades at a height."""
    impossible = {"no-gas-price"} if name not in ("simd-0.50", "gaiad") else set()
    if name == "sekaid":
        impossible.add("needs-upgrade")
    if name == "dcld":  # its twin has the same state
        impossible.add("wrong-hash")
    return [failure for failure in FAILURES if failure not in impossible]


def main() -> None:
    name = sys.argv[1]
    program = Path(sys.argv[2]) if len(sys.argv) > 2 else Path(peer(name))
    with tempfile.TemporaryDirectory() as folder, (RECORDINGS / f"{name}.txt").open("w") as out:
        os.environ["HOME"], os.environ["STAGGER_PEERS"] = folder, str(cache())
        base = Node(program, Path(folder) / "base")
        prepare_chain(base)
        for form, level in itertools.product(("plain", "json"), ("info", "warn")):
            for failure in list_failures(name):
                print(record(base, failure, form, level), end="", file=out, flush=True)
        for failure in EXITS if name == "simd-0.50" else ():
            print(record(base, failure, "plain", "info", True), end="", file=out, flush=True)


if __name__ == "__main__":
    main()
