"""Whatever the nodes, docker, systemd or the operator's commands answer, a validator that its agent
has taken out comes back while any way into the chain is open.

Several agents work in one network at the same time. Each is taken out, by `stagger pause --force`
or by a reboot, and one kind of call is answered badly for good, in one of the ways in which those
programs do that: at its own node or at all that it knows, or by whoever starts and stops the node.
In half of the cases the agent is killed and started again, so that it has to learn everything anew.
Then the operator says unpause, or the reboot takes its course. A broadcast always reaches its node,
whatever is answered to it. A node that is down and that nobody can start has no way in, nor has one
that answers nothing at all, since then nobody knows that it runs: after a while it can be started,
and answers. The judge is the set of a node that no agent asks.

usage: python3 -m tests.agent.fault_recovery [--only WORDS] [SEED]...       a file STAGGER names the executable, SYSTEMD_STANDIN systemd's stand-in
"""

import json
import queue
import random
import sys
import threading
import time
from typing import NamedTuple

from tests.support.agent_case import Agent, Proxy
from tests.support.driver_faults import HANDS, Commands, docker_for
from tests.support.net import PATIENCE_S, Devnet, poll
from tests.support.rpc_server import Reply, RpcError

SEEDS = (1, 2)
LANES = 6  # agents at the same time; as many nodes more for them to know, and the judge's
CASES = 24  # of a seed, for each chain's nodes
BACK_S = 1.5 * PATIENCE_S
# an engine that says nothing is given half a minute each time, and a reboot waits for its turn
LONG_S = 5 * PATIENCE_S
DOWN_S = 20  # a node that nobody can start, or that answers nothing

# Every call of the agent; an abci_query by a part of its path.
EVERY = "every call"
CALLS = (
    "status",
    "block",
    "commit",
    "validators",
    "block_results",
    "tx",
    "unconfirmed_txs",
    "abci_info",
    "broadcast_tx_sync",
    "abci_query",
    "abci_query auth",
    "abci_query bank",
    "abci_query staking",
    "abci_query slashing",
    "abci_query gov",
    "abci_query upgrade",
    "abci_query validator",
    "dump_consensus_state",
    "net_info",
    EVERY,
)
ERROR = (
    b'{"jsonrpc":"2.0","id":@ID@,"error":{"code":-32603,"message":"Internal error","data":"node is '
    b'not persisting abci responses"}}'
)


def raise_internal_error(_params, _result):
    raise RpcError("node is not persisting abci responses")


def raise_method_not_found(_params, _result):
    raise RpcError("", -32601, "Method not found")


def delay_reply(_params, result):
    return Reply(
        b'{"jsonrpc":"2.0","id":@ID@,"result":' + json.dumps(result).encode() + b"}", delay_s=0.9
    )


HABITS = {
    "refused": raise_internal_error,
    "unknown": raise_method_not_found,
    "late": delay_reply,
    "limited": lambda params, result: Reply(b"slow down", status=429),
    "gateway": lambda params, result: Reply(b"<html>502 Bad Gateway</html>", status=502),
    "an error with status 500": lambda params, result: Reply(ERROR, status=500),
    "cut": lambda params, result: Reply(b'{"jsonrpc":"2.0","id":@ID@,"result":{', cut=20),
    "reset": lambda params, result: Reply(cut=0, reset=True),
    "silent": lambda params, result: Reply(b"", silent=True),
    "of another version": lambda params, result: {"renamed": result},
}


class Node(Proxy):
    """A proxy for a node that answers one kind of call badly, in one of the ways in HABITS."""

    call, habit = "", None

    def __init__(self, url):
        # it passes on its peers' heights too
        super().__init__(url, {"dump_consensus_state": lambda _, dump: dump})

    def answer(self, method, params):
        result = super().answer(method, params)
        name, _, path = self.call.partition(" ")
        meant = self.call == EVERY or (method == name and path in params.get("path", ""))
        return self.habit(params, result) if self.habit and meant else result

    def turn(self, call, habit):
        """Makes this call misbehave with this habit; empty strings end that."""
        self.call, self.habit = call, HABITS.get(habit)


class Nodes(Commands):
    """Applies a habit to the nodes that an agent queries. The commands that start its own node work
    normally."""

    def __init__(self, net, number, nodes):
        self.nodes = nodes
        super().__init__(net, number)

    def turn(self, call, habit):
        super().turn("", "")
        for node in self.nodes:
            node.turn(call, habit)


# --- cases ---


class Case(NamedTuple):
    seed: int
    chain: str
    call: str
    habit: str
    everywhere: bool
    killed: bool

    def __str__(self):
        where = (
            " at the driver"
            if self.call in HANDS
            else f" at {'every node' if self.everywhere else 'our node'}"
        )
        return (
            f"seed {self.seed}: {self.chain}, {self.call} "
            f"{self.habit}{where}{', agent killed' if self.killed else ''}"
        )


def generate_cases(seed):
    """Yields a case for each call and then random ones. Cases for runtime drivers come last, since
    they need turns."""
    chance = random.Random(seed)
    for chain in ("kira", "dcl"):
        calls = [*CALLS, *chance.choices(CALLS, k=CASES - len(CALLS))]
        chance.shuffle(calls)
        for call in calls + (list(HANDS) if chain == "kira" else []):
            habits = HANDS[call].HABITS if call in HANDS else HABITS
            yield Case(
                seed,
                chain,
                call,
                chance.choice(sorted(habits)),
                call != EVERY and chance.random() < 0.6,
                chance.random() < 0.5,
            )


class Lane(threading.Thread):
    """A thread that runs cases with one validator, its agent, and the two nodes that the agent
    knows."""

    def __init__(self, net, number, cases, failures):
        super().__init__(daemon=True)
        self.net, self.number, self.cases, self.failures = net, number, cases, failures

    def in_set(self):
        judge = 2 * LANES
        return self.net.address(self.number) in self.net.members(self.net.height(judge) + 1, judge)

    def run(self):
        with (
            Node(self.net.urls[self.number]) as own,
            Node(self.net.urls[LANES + self.number]) as other,
        ):
            # Each new agent reads all blocks. The proxies would make that slow, and the chain would
            # grow further in that time.
            direct = {
                "chain.node": self.net.urls[self.number],
                "chain.others": self.net.urls[LANES + self.number],
            }
            proxied = {"chain.node": own.here, "chain.others": other.here}
            while True:
                try:
                    case = self.cases.get_nowait()
                except queue.Empty:
                    break
                nodes = (own, other) if case.everywhere else (own,)
                with (
                    HANDS[case.call](self.net, self.number)
                    if case.call in HANDS
                    else Nodes(self.net, self.number, nodes) as spoilt
                ):
                    self.judge(
                        case,
                        spoilt,
                        {**(direct if case.call in HANDS else proxied), **spoilt.settings},
                    )
                for node in (own, other):
                    node.turn("", "")
                if not self.in_set():
                    self.mend()
            asked = {method for node in (own, other) for method in node.server.asked} - {
                call.split()[0] for call in CALLS
            }
            if asked:
                self.failures.append(f"calls that no case spoils: {sorted(asked)}")

    def judge(self, case, spoilt, settings):
        """Runs one case with a new agent, and records and prints a failure."""
        # a pause by force has so many blocks
        settings.update(
            {"chain.timeout": "3s", "charter.epoch_blocks": "10", "charter.round_blocks": "200"}
        )
        with Agent(self.net, self.number, settings) as agent:
            try:
                agent.start().runs()
                self.one(agent, case, spoilt)
            except (AssertionError, OSError, ValueError, LookupError) as error:
                self.failures.append(case)
                print(
                    f"{case}: {error}\n--- log\n{agent.tail()}\n--- status\n{agent.told()}",
                    flush=True,
                )

    def mend(self):
        """Unpauses the validator, so that the next case starts with it in the set."""
        with Agent(self.net, self.number) as agent:
            agent.start().runs()
            agent.command("unpause", "--wait", "--timeout", "50s")

    def leave(self, agent, case, spoilt):
        """Takes the validator out of the set, by a forced pause or a turn, and switches the case's
        fault on."""
        if case.call not in HANDS:
            poll(lambda: pause_by_force(agent), "enough others sign", LONG_S, 1)
            spoilt.turn(case.call, case.habit)
            return
        status, said = agent.command("reboot")
        assert status == 0, said
        spoilt.turn(case.call, case.habit)
        poll(lambda: not self.in_set(), "its turn has come", LONG_S, 0.2)

    def one(self, agent, case, spoilt):
        """Takes the validator out under the case's fault, and asserts that it returns and stays in
        the set."""
        self.leave(agent, case, spoilt)
        if case.killed:
            agent.kill()
            agent.start()
        begun = up = time.monotonic()
        if case.call not in HANDS:
            poll(
                lambda: agent.command("unpause")[0] == 0,
                "the agent hears the operator",
                BACK_S,
                0.5,
            )
        heard = time.monotonic()

        def is_back():
            nonlocal up
            up = time.monotonic() if self.net.pid(self.number) and case.call != EVERY else up
            if time.monotonic() - up > DOWN_S:
                spoilt.turn("", "")
            return self.in_set()

        poll(
            is_back,
            "the validator is back",
            LONG_S if case.call in (EVERY, *HANDS) else BACK_S,
            0.2,
        )
        print(
            f"{case}: heard after {heard - begun:.0f} s, "
            f"back after {time.monotonic() - begun:.0f} s",
            flush=True,
        )
        spoilt.turn("", "")
        # who was limited asks slowly
        poll(
            lambda: agent.status().get("state") in ("IDLE", "DONE"), "the turn is over", LONG_S, 0.5
        )
        assert self.in_set(), "it is out again"


def pause_by_force(agent):
    """Returns False if the pause is refused because too few others sign, as happens on a busy
    machine while the other lanes are out."""
    status, said = agent.command(
        "pause", "--reason", "a test", "--force", "--wait", "--timeout", "50s"
    )
    assert status == 0 or "would stop the chain for good" in said, said
    return status == 0


def run_cases_on_chain(chain, cases, failures):
    """Runs the cases in parallel lanes on a devnet of this chain, and appends those that fail to
    `failures`."""
    waiting = queue.Queue()
    for case in cases:
        waiting.put(case)
    with Devnet(chain, 2 * LANES + 1, "--block-time", "400ms", "--empty-blocks", "400ms") as net:
        net.wait_height(5)
        lanes = [Lane(net, number, waiting, failures) for number in range(min(LANES, len(cases)))]
        for lane in lanes:
            lane.start()
        for lane in lanes:
            lane.join()


def main():
    words = sys.argv[1:]
    only = words.pop(1) if words[:1] == ["--only"] else ""
    seeds = [int(word) for word in words[bool(only) :]] or SEEDS
    cases = [case for seed in seeds for case in generate_cases(seed) if only in str(case)]
    failures = []
    with docker_for(case.call for case in cases) as missing:
        for call, why in missing.items():
            print(f"skipped: {call}: {why}")
        cases = [case for case in cases if case.call not in missing]
        for chain in sorted({case.chain for case in cases}):
            run_cases_on_chain(chain, [case for case in cases if case.chain == chain], failures)
    print(f"{len(cases)} cases, {len(failures)} validators left paused")
    for case in failures:
        print(
            f"repeat with: fault_recovery.py --only '{case}' {case.seed}"
            if isinstance(case, Case)
            else case
        )
    return 1 if failures or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
