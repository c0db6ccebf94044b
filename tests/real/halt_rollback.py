"""Tests on five real sekaid validators that two of them roll back a release with a different app
hash in the halt that it has caused, and that the chain resumes with nothing else typed. One has
installed the release as a patch, and the other for a plan. The first one's agent is killed while
its node catches up.

    STAGGER=build/dev/stagger python3 -m tests.real.halt_rollback
"""

import json
import os
import signal
from pathlib import Path

from tests.fleet.place import Place, own_world
from tests.real.bad_release import AHEAD_S, PATIENCE_S, VALIDATORS, list_starts
from tests.real.fork_return import OLD_CHAIN, report
from tests.real.outlook import VOTE_S, AskingFleet, AskingHost
from tests.real.peers import peer
from tests.support.net import need_stagger, poll
from tests.support.wire import Account, any_of, field

DIVERGES = "v2-diverges"
# The release computes a different state once this address, which is all zeros, has coins.
TRIGGER = "kira1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqrv23xs"
ROUNDS = 3  # of the halt before the rollback


class DivergingHost(AskingHost):
    def make_binary(self, folder: Path, version: str) -> None:
        super().make_binary(folder, version)
        script = folder / "sekaid"
        if version == DIVERGES:
            program = str(self.fleet.net.program)
            script.write_text(script.read_text().replace(program, str(peer("sekaid-diverges"))))

    def read_signed(self) -> tuple[int, int]:
        state = json.loads((self.tree / "data/priv_validator_state.json").read_text())
        return int(state["height"]), int(state["round"])

    def await_release(self) -> None:
        self.wait_until(lambda: list_starts(self)[-1] == DIVERGES, "runs the release")
        self.wait_for_status(
            lambda status: status["state"] in ("DONE", "IDLE") and status.get("signing"),
            "signs with the release",
        )


class DivergingFleet(AskingFleet):
    host_class = DivergingHost


def install_release(fleet: DivergingFleet, patched: DivergingHost, planned: DivergingHost) -> None:
    fleet.propose(DIVERGES, 1, OLD_CHAIN, "--instate", "--skip-handler", ahead_s=AHEAD_S)
    planned.wait_for_status(
        lambda status: (status["checklist"] or {}).get("phase") == "ahead", "sees the plan"
    )
    folder = patched.tree / "cosmovisor/upgrades"
    (folder / DIVERGES).rename(folder / "patch")
    patched.type("reboot --to patch")
    patched.await_release()
    planned.type("upgrade go")
    planned.await_release()


def send_trigger(fleet: DivergingFleet, sender: int) -> None:
    account = Account(fleet.net, sender)
    coin = field(1, "ukex") + field(2, "1")
    transfer = field(1, account.address) + field(2, TRIGGER) + field(3, coin)
    sent = account.send(
        any_of("/cosmos.bank.v1beta1.MsgSend", transfer), chain_id=OLD_CHAIN, node=sender
    )
    assert sent["code"] == 0, sent


def halt_chain(fleet: DivergingFleet, odd_hosts: list[DivergingHost]) -> int:
    """Returns the height that the chain waits for."""
    send_trigger(fleet, VALIDATORS - 1)
    for host in odd_hosts:
        host.wait_until(lambda host=host: host.read_signed()[1] >= ROUNDS, "votes in vain")
    hashes = {host.ask_node("abci_info")["response"]["last_block_app_hash"] for host in fleet.hosts}
    assert len(hashes) == 2, hashes
    return odd_hosts[0].read_signed()[0]


def play(fleet: DivergingFleet) -> None:
    patched, planned = odd_hosts = fleet.hosts[:2]
    install_release(fleet, patched, planned)
    height = halt_chain(fleet, odd_hosts)
    report(f"the chain waits for block {height}")
    for host in odd_hosts:
        host.wait_for_concern("the chain has")
    for host in odd_hosts:
        report(host.type("rollback --restore"))
    patched.wait_until(lambda: list_starts(patched)[-1] != DIVERGES, "is rolled back")
    patched.signal(signal.SIGKILL)
    poll(lambda: all(host.seen()[1] > height + 5 for host in fleet.hosts), "blocks", PATIENCE_S, 1)
    fleet.wait_all_sign()
    for number in range(height, height + 6):
        block = fleet.net.call(VALIDATORS - 1, "block", height=str(number))["block"]
        assert not block["evidence"]["evidence"], block
    for host in odd_hosts:
        report(f"node {host.number} has started {list_starts(host)}")
        assert list_starts(host)[-1] != DIVERGES
        host.wait_until(lambda host=host: not list(host.tree.glob(".stagger-wal*")), "tidies up")


def main() -> None:
    need_stagger()
    peer("sekaid")
    peer("sekaid-diverges")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN, "--min-validators", "1"]
    with (
        Place(VALIDATORS, cables=False) as place,
        DivergingFleet(place, "1s", [DIVERGES], PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(AskingHost.wait_until_over)
        play(fleet)
        report("passed")


if __name__ == "__main__":
    main()
