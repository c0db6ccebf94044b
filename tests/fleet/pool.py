"""Tests that a pool like DCL's sample deployment, one validator among 13 nodes, goes through an
upgrade at a height with nothing typed after `stagger upgrade prepare`. Each configuration is the
one that `stagger setup` writes.

    STAGGER=build/dev/stagger python3 -m tests.fleet.pool [--nodes N]
"""

import argparse
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

from tests.support.agent_case import CLEAN
from tests.support.net import STAGGER, Devnet, dies_with_me, need_stagger, poll

VERSION = "v1.6.0"
AHEAD = 90  # blocks from the vote to the height: the agents look at the plan every 30 s
PATIENCE_S = 300


class Member:
    """One node of the pool with its agent. Node 0 is the validator."""

    def __init__(self, net, number):
        self.net, self.number, self.home = net, number, net.home_of(number)
        self.config, self.log = net.home / f"{number}.conf", net.home / f"{number}.log"

    def run(self, *words, check=True):
        done = subprocess.run(
            [STAGGER, *words, "--config", self.config],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            env=CLEAN,
            check=False,
        )
        assert not check or done.returncode == 0, (
            f"node {self.number}: {words}: {done.stdout}{done.stderr}"
        )
        return done

    def set_up(self, stack):
        """Lets `setup` examine the running node, then hands the node over to the agent."""
        binary = self.home / "cosmovisor/genesis/bin/dcld"
        binary.parent.mkdir(parents=True)
        self.net.hand("program", str(binary))
        key = ["--key-file", self.home / "account.key"] if self.number == 0 else []
        result = json.loads(
            self.run(
                "setup",
                "--json",
                "--node-home",
                self.home,
                "--process-args",
                f"start --home {self.home}",
                "--process-on-stop",
                "stop",
                *key,
            ).stdout
        )
        assert result["ready"] and result["validator"] == (self.number == 0), result
        self.net.node("stop", self.number)
        with self.log.open("ab") as log:
            agent = subprocess.Popen(
                [STAGGER, "run", "--config", self.config],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                env=CLEAN,
                preexec_fn=dies_with_me,  # noqa: PLW1509
            )
        stack.callback(agent.wait)
        stack.callback(agent.terminate)

    def read_status(self):
        return json.loads(self.run("status", "--json", check=False).stdout or "{}")

    def await_status(self, condition, what):
        try:
            poll(lambda: condition(self.read_status()), f"node {self.number} {what}", PATIENCE_S, 1)
        except AssertionError as error:
            raise AssertionError(
                f"{error}\n{self.run('status', check=False).stdout}\n{self.log.read_text()[-3000:]}"
            ) from None

    def is_well(self, status):
        headline = "in the set and signing" if self.number == 0 else "in sync; not a validator"
        return status.get("state_sentence") == headline and all(
            one["level"] == "info" for one in status["concerns"]
        )

    def assert_upgraded(self, height):
        self.await_status(
            lambda status: (
                self.is_well(status) and status["head"] > height + 3 and not status["upgrade"]
            ),
            "has upgraded",
        )
        assert self.net.call(self.number, "abci_info")["response"]["version"] == VERSION
        assert (self.home / "cosmovisor/current").resolve().name == VERSION
        assert list(self.home.glob("data-backup-*")), f"node {self.number} has no backup"
        assert self.run("status", "--check").stdout.startswith("OK")
        assert "broken:" not in self.log.read_text(), self.log.read_text()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--nodes", type=int, default=13)
    count = parser.parse_args().nodes
    need_stagger()
    with ExitStack() as stack:
        net = stack.enter_context(
            Devnet("dcl", 1, "--sentries", count - 1, "--block-time", "1s", "--empty-blocks", "1s")
        )
        net.wait_height(3)
        pool = [Member(net, number) for number in range(count)]
        for member in pool:
            member.set_up(stack)
        for member in pool:
            member.await_status(member.is_well, "is well")
        height, binary = net.height() + AHEAD, net.home / "dcld"
        net.hand("program", str(binary), "--software", VERSION)
        pool[0].run("tx", "submit-upgrade", "--name", VERSION, "--height", str(height), "--wait")
        with ThreadPoolExecutor(count) as threads:
            list(
                threads.map(
                    lambda member: member.run(
                        "upgrade", "prepare", "--name", VERSION, "--file", binary
                    ),
                    pool,
                )
            )
        assert net.height() < height, "the height came before all were prepared"
        poll(
            lambda: net.height() > height + 3,
            "the chain continues after the upgrade",
            PATIENCE_S,
            1,
        )
        for member in pool:
            member.assert_upgraded(height)
    print(f"height {height}: 1 validator and {count - 1} other nodes run {VERSION}")


if __name__ == "__main__":
    main()
