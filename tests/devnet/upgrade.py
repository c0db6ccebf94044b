"""Checks that a devnet's nodes behave like real ones around an upgrade: which chain a home is on,
which nodes form a chain together, and what a broken version does. Each node runs the devnet's
imitated binary in a separate home.

    STAGGER=build/dev/stagger python3 -m tests.devnet.upgrade [GROUP]
"""

import contextlib
import json
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from tests.devnet.lines import Lines, run_groups
from tests.support.net import (
    PATIENCE_S,
    STAGGER,
    Devnet,
    Refused,
    dies_with_me,
    need_stagger,
    poll,
)
from tests.support.wire import Account, broadcast, disable, pause, record_of, upgrade

QUICK = ("--block-time", "250ms", "--timeout-propose", "300ms", "--external-nodes")
OLD, NEW = "v0.4.13", "v0.4.14"


class Homes(Devnet):  # type: ignore[misc]
    """A devnet of four validators whose nodes the test runs from their binaries, as an operator or
    an agent does."""

    def __init__(self, chain: str = "kira", *options: str) -> None:
        super().__init__(chain, 4, *QUICK, *options)
        self.nodes: dict[int, subprocess.Popen[bytes]] = {}

    def __exit__(self, *_: object) -> None:
        for node in self.nodes.values():
            node.kill()
            node.wait()
        super().__exit__()

    def install_binary(self, version: str) -> Path:
        """Returns the path of the imitated binary of this version, and writes it if it is
        missing."""
        path = self.home / f"program-{version}"
        if not path.exists():
            self.hand("program", str(path), "--software", version)
        return path

    def list_homes(self) -> Iterator[Path]:
        return (self.dir / "node" / str(node) for node in range(self.count))

    def read_log(self, node: int) -> str:
        """Returns what the node has printed since its latest start."""
        return (self.home / f"said-{node}").read_text(errors="replace")

    def start_node(self, node: int, version: str = OLD, *options: str) -> None:
        """Starts the node in the background with the binary of this version."""
        with (self.home / f"said-{node}").open("wb") as log:
            self.nodes[node] = subprocess.Popen(
                [
                    self.install_binary(version),
                    "start",
                    "--home",
                    self.dir / "node" / str(node),
                    *options,
                ],
                stdout=log,
                stderr=log,
                stdin=subprocess.DEVNULL,
                preexec_fn=dies_with_me,  # noqa: PLW1509
            )

    def start_all_nodes(self, version: str = OLD, *options: str) -> None:
        for node in range(self.count):
            self.start_node(node, version, *options)

    def stop_nodes(self, *nodes: int) -> None:
        """Terminates these nodes, or all if none is given, and waits until they have exited."""
        for node in nodes or range(self.count):
            self.nodes[node].terminate()
            self.nodes[node].wait()

    def run_binary(self, version: str, *words: object) -> str:
        """Runs the binary of this version with these arguments, asserts that it succeeds, and
        returns its output."""
        done = subprocess.run(
            [self.install_binary(version), *map(str, words)],
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.returncode == 0, f"{words}: {done.returncode}: {done.stderr}"
        return done.stdout

    def export_state(self, node: int = 0, version: str = OLD) -> dict[str, Any]:
        """Returns the genesis that `export` prints for the home of this stopped node."""
        output = self.run_binary(version, "export", "--home", self.dir / "node" / str(node))
        return json.loads(output[output.index("{") :])

    def reset_to_genesis(self, node: int, genesis: dict[str, Any], version: str = NEW) -> None:
        """Empties the node's data and installs this genesis. The signing state is kept if the chain
        id is the original one."""
        home = self.dir / "node" / str(node)
        signed = (home / "data/priv_validator_state.json").read_text()
        self.run_binary(version, "tendermint", "unsafe-reset-all", "--home", home)
        if genesis["chain_id"] == self.public["chain_id"]:
            (home / "data/priv_validator_state.json").write_text(signed)
        (home / "config/genesis.json").write_text(json.dumps(genesis))

    def wait_for_blocks(self, *nodes: int, blocks: int = 2) -> None:
        """Waits until these nodes, or all, answer, and then until the first of them has so many
        further blocks."""
        for node in nodes or range(self.count):
            poll(
                lambda node=node: self.answers(node),
                f"node {node} answers: {self.read_log(node)[-300:]}",
            )
        self.next_blocks(blocks, (nodes or (0,))[0])

    def assert_no_blocks(self, *nodes: int) -> None:
        """Fails if the height of any of these nodes changes within the time of eight blocks."""
        heights = [self.height(node) for node in nodes]
        with contextlib.suppress(AssertionError):
            poll(lambda: [self.height(node) for node in nodes] != heights, "a block", 2)
            raise RuntimeError(f"nodes {nodes} made a block behind {heights}")


def make_next_genesis(
    exported: dict[str, Any], first: int = 1, chain: str = "next-1", version: str = NEW
) -> dict[str, Any]:
    """Returns a copy of an exported state as the genesis of a next chain: with this first height,
    id and version, and no plan."""
    genesis = json.loads(json.dumps(exported))
    genesis["app_state"]["upgrade"] |= {"version": version, "next_plan": None}
    return {**genesis, "chain_id": chain, "initial_height": str(first)}


def forks(say: Lines) -> None:
    """A fork: state, signing states, who has another genesis"""
    with Homes() as net:
        net.start_all_nodes()
        net.wait_for_blocks()
        accounts = [Account(net, node) for node in range(4)]
        with say("state is carried: PAUSED stays so, balances and sequences are as they were"):
            accounts[3].run(pause(accounts[3]))
            net.next_blocks(3)
            before = [account.state() for account in accounts]
            net.stop_nodes()
            exported = net.export_state()
            assert all(net.export_state(node) == exported for node in range(1, 4)), (
                "every node exports the same"
            )
            for node in range(4):
                net.reset_to_genesis(node, make_next_genesis(exported))
            net.start_all_nodes(NEW)
            net.wait_for_blocks()
            assert net.call(0, "status")["node_info"]["network"] == "next-1"
            assert [account.state() for account in accounts] == before
            assert [record_of(net, account)["status"] for account in accounts] == ["ACTIVE"] * 3 + [
                "PAUSED"
            ]
        with say("who has another genesis is alone, and counts with nobody"):
            net.stop_nodes(0)
            net.reset_to_genesis(0, make_next_genesis(exported, chain="other-1"))
            net.start_node(0, NEW)
            poll(lambda: net.answers(0), "it answers")
            net.assert_no_blocks(0, 1)  # 2 of 3 in the set are no more than two thirds
        with say("data of before stay on their chain, whatever genesis.json says"):
            net.stop_nodes(1)
            (net.dir / "node/1/config/genesis.json").write_text(
                json.dumps(make_next_genesis(exported, chain="other-1"))
            )
            net.start_node(1, NEW)
            poll(lambda: net.answers(1), "it answers")
            assert net.call(1, "status")["node_info"]["network"] == "next-1"
        with say("with [mempool] size = 0 a node takes no transactions"):
            net.stop_nodes(2)
            settings = net.dir / "node/2/config/config.toml"
            settings.write_text(settings.read_text().replace("size = 5000", "size = 0"))
            net.start_node(2, NEW)
            poll(lambda: net.answers(2), "it answers")
            try:
                raise AssertionError(f"taken: {broadcast(net, b'any', 2)}")
            except Refused as refusal:
                assert "mempool is full: number of txs 0 (max: 0)" in refusal.error["data"], refusal


def signed_before(say: Lines) -> None:
    """A chain that begins where its validators have signed stands still for ever; one above goes
    on"""
    with Homes() as net:
        net.start_all_nodes()
        net.wait_for_blocks(blocks=4)
        net.stop_nodes()
        exported = net.export_state()
        stored = int(exported["initial_height"]) - 1
        with say("at the height that all have signed: stuck"):
            for node in range(4):
                net.reset_to_genesis(
                    node, make_next_genesis(exported, stored, "kira-devnet-1", OLD)
                )
            net.start_all_nodes()
            for node in range(4):
                poll(lambda node=node: net.answers(node), f"node {node} answers")
            net.assert_no_blocks(0, 1, 2, 3)
        above = make_next_genesis(exported, stored + 2, "kira-devnet-1", OLD)
        with say("one higher: it goes on"):
            net.stop_nodes()
            for node in range(4):
                net.reset_to_genesis(node, above)
            net.start_all_nodes()
            net.wait_for_blocks()
        with say("one that has lost its data gets the blocks from the others"):
            net.stop_nodes(0)
            net.reset_to_genesis(0, above)
            net.start_node(0)
            net.wait_for_blocks(0)
        with say("all have: the same genesis once more is stuck"):
            net.stop_nodes()
            for node in range(4):
                net.reset_to_genesis(node, above)
            net.start_all_nodes()
            for node in range(4):
                poll(lambda node=node: net.answers(node), f"node {node} answers")
            net.assert_no_blocks(0, 1, 2, 3)
            assert net.height() == 0


def broken_programs(say: Lines) -> None:
    """Programs that are broken on purpose"""
    with Homes() as net:
        net.start_all_nodes()
        net.wait_for_blocks()
        net.stop_nodes()
        exported = net.export_state()

        def start_new_chain(version: str) -> None:
            """Starts all nodes with this version, on a new chain that is named after it."""
            for node in range(4):
                net.reset_to_genesis(
                    node, make_next_genesis(exported, chain=version, version=version), version
                )
            net.start_all_nodes(version)

        with say("no-start: it ends with status 2"):
            start_new_chain(f"{NEW}-no-start")
            assert [net.nodes[node].wait() for node in range(4)] == [2] * 4
        with say("no-blocks: it answers, and no block comes"):
            start_new_chain(f"{NEW}-no-blocks")
            for node in range(4):
                poll(lambda node=node: net.answers(node), f"node {node} answers")
            net.assert_no_blocks(0)
            net.stop_nodes()
        with say("stops-after-5: five blocks"):
            start_new_chain(f"{NEW}-stops-after-5")
            poll(lambda: net.answers(0) and net.height() == 5, "the fifth block")
            net.assert_no_blocks(0)
            net.stop_nodes()
        with say("other-hash: one block, and its data are good for nobody"):
            start_new_chain(f"{NEW}-other-hash")
            poll(lambda: net.answers(0) and net.height() == 1, "the first block")
            net.stop_nodes()
            net.start_all_nodes(f"{NEW}-other-hash")
            poll(lambda: "wrong Block.Header.AppHash" in net.read_log(0), "it says so again")
            net.assert_no_blocks(0)


def dcl_skips(say: Lines) -> None:
    """DCL: the upgrade on the data of the halt, and back with the upgrade skipped"""
    with Homes("dcl", "--empty-blocks", "250ms") as net:
        old, new = "1.5.2", "1.6.0"
        net.start_all_nodes(old)
        net.wait_for_blocks()
        accounts = [Account(net, node) for node in range(4)]
        height = net.height() + 16
        accounts[0].run(upgrade(accounts[0], "submit", "v1.6.0", height))
        accounts[1].run(upgrade(accounts[1], "approve", "v1.6.0"))
        poll(
            lambda: all(f"NEEDED at height: {height}" in net.read_log(node) for node in range(4)),
            "the height comes",
        )
        net.stop_nodes()
        for home in net.list_homes():
            shutil.copytree(home / "data", home / "halted")
        with say("the old program ends with status 2, each time"):
            net.start_node(0, old)
            assert net.nodes[0].wait() == 2
        with say(
            "one with the new program alone: nothing; "
            "the old chain goes on with the others on the data of the halt"
        ):
            net.start_node(0, new)
            poll(lambda: net.answers(0), "it answers")
            net.stop_nodes(0)
            for home in net.list_homes():
                shutil.rmtree(home / "data")
                shutil.copytree(home / "halted", home / "data")
            net.start_all_nodes(old, "--unsafe-skip-upgrades", str(height))
            net.wait_for_blocks()
            assert net.height() > height, f"{net.height()} {height} {net.read_log(0)}"
        with say("later without the option"):
            net.stop_nodes()
            net.start_all_nodes(old)
            net.wait_for_blocks()


def dcl_idles(say: Lines) -> None:
    """DCL: an upgrade in an empty block of an idle chain"""
    nodes = range(3)  # each block needs all of these, so none starts too late for it
    with Homes("dcl") as net:
        for node in nodes:
            net.start_node(node, "1.5.2")
        net.wait_height(2)
        accounts = [Account(net, node) for node in range(2)]
        height = 6  # each transaction has a block, and an empty one follows it
        accounts[0].run(upgrade(accounts[0], "submit", "v1.6.0", height))
        net.wait_height(4)
        accounts[1].run(upgrade(accounts[1], "approve", "v1.6.0"))
        poll(
            lambda: all(f"NEEDED at height: {height}" in net.read_log(node) for node in nodes),
            "the height comes",
        )
        net.stop_nodes(*nodes)
        with say("a further block follows, so the restarted nodes take transactions"):
            for node in nodes:
                net.start_node(node, "1.6.0")
            net.wait_height(height + 1)
            accounts[0].run(upgrade(accounts[0], "submit", "v1.7.0", 100))


def dcl_rehearsed(say: Lines) -> None:
    """DCL: any state becomes the genesis of a next chain, on which local keys make blocks"""
    with Homes("dcl", "--empty-blocks", "250ms") as net:
        old, new = "1.5.2", "1.6.0"
        net.start_all_nodes(old)
        net.wait_for_blocks()
        account = Account(net, 3)
        account.run(disable(account))
        net.next_blocks(3)
        net.stop_nodes()
        state, genesis = net.home / "state.json", net.home / "genesis.json"
        state.write_text(json.dumps(net.export_state(version=old)))

        def run_genesis_command(*words: object, status: int = 0) -> str:
            """Runs `stagger genesis` with the new binary, asserts its exit status, and returns all
            its output."""
            done = subprocess.run(
                [STAGGER, "genesis", *map(str, words), "--program", net.install_binary(new)],
                capture_output=True,
                text=True,
                check=False,
                timeout=PATIENCE_S,
            )
            assert done.returncode == status, f"{words}: {done}"
            return done.stdout + done.stderr

        with say("an exported state as it is begins no chain: its validators all had power before"):
            assert "validator set is empty" in run_genesis_command("check", state, status=4)
        with say("updated, it does"):
            run_genesis_command("update", state, "--chain-id", "next-1", "--out", genesis)
            assert "was made" in run_genesis_command("check", genesis)
        with (
            say("a rehearsal has as many validators as were in the set"),
            subprocess.Popen(
                [STAGGER, "genesis", "rehearse", state, "--program", net.install_binary(new)],
                stdout=subprocess.PIPE,
                text=True,
                preexec_fn=dies_with_me,  # noqa: PLW1509
            ) as rehearsal,
        ):
            assert rehearsal.stdout
            assert "3 validators make blocks" in rehearsal.stdout.readline()
            rehearsal.terminate()


GROUPS = [forks, signed_before, broken_programs, dcl_skips, dcl_idles, dcl_rehearsed]


def main() -> None:
    """Runs the groups of checks that the arguments name, or all of them."""
    need_stagger()
    wanted = sys.argv[1:]
    sys.exit(
        1
        if run_groups(
            [group for group in GROUPS if not wanted or group.__name__ in wanted], len(GROUPS)
        )
        else 0
    )


if __name__ == "__main__":
    main()
