"""Tests on real sekaid what agents say before a halt, and what an export loses. Each agent has the
configuration of `stagger setup --yes`, and so asks for a confirmation.

    STAGGER=build/dev/stagger python3 -m tests.real.outlook STORY

    alerts   three validators, of which one is paused and does not vote; then a fork fails its
             rehearsal, and lacks a confirmation. The printed commands save the network
    releases three validators have two releases for a fork, one of them in several builds. The
             printed command saves the fork
    loss     one validator. An unused chain returns at once. With a dApp and a custody, a fixed
             binary saves both; without one, the network returns only once the loss is accepted
"""

from __future__ import annotations

import argparse
import os
import re
import shlex
import time
from pathlib import Path
from typing import Any

from tests.fleet.fork import TRIAL, wait_for_open_mempools
from tests.fleet.place import Place, own_world
from tests.real.fork import RealForkFleet
from tests.real.fork_return import OLD_CHAIN, PATIENCE_S, OperatedHost, report
from tests.real.peers import HANDLER, peer
from tests.support.net import need_stagger

NEXT, EXITS, FIX = "v2", "v2-exits", "fix"
RELEASE, OTHER_RELEASE = "v0.4.13", "v0.4.14"
VOTE_S, AHEAD_S, ENROLMENT_S = 45, 90, 300
BOTH = re.compile(r"dApps and their bonds \(layer2\), the custody of accounts \(custody\)")
DAPP = (
    "layer2 create-dapp-proposal --dapp-name exchange --denom uexc --bond 20000000000ukex "
    "--controller-roles 1 --vote-quorum 30 --vote-period 600 --vote-enactment 300 "
    """--issuance-config '{"premint":"1","postmint":"1","time":"1"}' """
    """--lp-pool-config '{"ratio":"1.0","drip":600}' --binary-info '{"name":"exchange"}'"""
)
CUSTODY = "custody create 100 false false false --okey old --nkey new"


class AskingHost(OperatedHost):
    def make_binary(self, folder: Path, version: str) -> None:
        """The versions EXITS and HANDLER do not start. FIX has the handler for the latter."""
        super().make_binary(folder, version)
        text = (folder / "sekaid").read_text()
        if version in (EXITS, HANDLER):
            text = text.replace(
                "\nexec ", '\n[ "$1" = start ] && echo "panic: no" && exit 2\nexec '
            )
        elif version == FIX:
            text = text.replace(str(self.fleet.net.program), str(peer("sekaid-next")))
        (folder / "sekaid").write_text(text)

    def configure(self, _: dict[str, Any]) -> None:
        self.wait_until(lambda: self.seen()[1] > 2, "has blocks")
        self.conf.unlink()
        seeds = ",".join(host.seed for host in self.fleet.hosts if host is not self)
        self.run_command(
            "setup",
            "--yes",
            "--dir",
            str(self.agent_dir),
            "--node-home",
            str(self.tree),
            "--user",
            "root",
            "--listen",
            self.listen,
            "--advertise",
            self.listen,
            "--key-file",
            str(self.tree / "account.key"),
            *(["--seeds", seeds] if seeds else []),
        )
        self.fleet.net.stop_node(self.number)

    def type(self, line: str) -> str:
        return self.run_command(*shlex.split(line.removeprefix("stagger ")))

    def wait_for_concern(self, words: str) -> Any:
        found = self.wait_until(
            lambda: [one for one in self.ask_status()["concerns"] if words in one["text"]],
            f"shows: {words}",
        )[0]
        report(f"agent {self.number}: {found['level']}: {found['text']}")
        return found

    def provide(self, name: str, version: str) -> None:
        file = self.tree / f"cosmovisor/upgrades/{version}/bin/sekaid"
        self.run_command("upgrade", "prepare", "--name", name, "--file", str(file))

    def wait_for_attempt(self, attempt: int) -> None:
        self.wait_for_status(
            lambda status: (
                (status["upgrade"] or {}).get("attempt") == attempt and status["upgrade"]["stands"]
            ),
            f"is in attempt {attempt}",
        )

    def wait_until_over(self) -> None:
        self.wait_for_status(
            lambda status: (
                status["stage"] == "running" and not status["upgrade"] and status.get("signing")
            ),
            "is through",
        )
        wait_for_open_mempools([self])


class AskingFleet(RealForkFleet):
    host_class = AskingHost


def play_alerts(fleet: AskingFleet) -> None:
    first, second, paused = fleet.hosts
    fleet.tx(paused.number, "pause", "--force")
    paused.end()
    fleet.propose(NEXT, 1, "fork-2", ahead_s=900, silent=[paused.number])
    second.wait_for_concern("without a YES vote: node2")
    first.type(first.wait_for_concern("the chain will stop for good")["remedy"] + " --wait")
    for host in (first, second):
        host.type("tx vote --proposal 2 --option yes --wait")
    first.wait_for_status(lambda status: not status["plan"], "sees the plan cancelled")

    second.provide(NEXT, EXITS)
    fleet.propose(NEXT, 3, "fork-2", ahead_s=3 * AHEAD_S)
    assert "proposal 3" in first.type("chain plan")
    first.type("upgrade go")
    first.wait_for_concern("failed rehearsal: node1")
    second.make_binary(second.tree / "cosmovisor/upgrades/mended/bin", NEXT)
    second.provide(NEXT, "mended")
    text = first.wait_for_concern("not confirmed: node1")["text"]
    assert "cancel-upgrade" in text, text
    second.type(re.findall(r"each runs `(.*?)`", text)[0])
    first.wait_for_status(lambda status: status["outlook"]["answer"] == "continues", "is calm")
    first.wait_until(lambda: first.seen() > ("fork-2", TRIAL), "has the fork's final block")


def write_other_release(folder: Path) -> Path:
    """Returns a copy of sekaid that differs only in the release that its genesis names."""
    program = folder / "sekaid-other"
    content = Path(peer("sekaid")).read_bytes()
    program.write_bytes(content.replace(RELEASE.encode(), OTHER_RELEASE.encode()))
    program.chmod(0o700)
    return program


def play_releases(fleet: AskingFleet) -> None:
    first, second, odd = fleet.hosts
    second.provide(NEXT, FIX)
    odd.type(f"upgrade prepare --name {NEXT} --file {write_other_release(odd.dir)}")
    due_at = fleet.propose(NEXT, 1, "fork-2", ahead_s=4 * AHEAD_S)
    for host in fleet.hosts:
        host.type("upgrade go")
    text = first.wait_for_concern("a fork needs one release")["text"]
    assert f"{OTHER_RELEASE}: node2" in text and f"{RELEASE}: node" in text, text
    assert "will not continue" in text and "`stagger tx cancel-upgrade" in text, text
    report(f"{due_at - time.time():.0f} s before the halt:\n{odd.type('upgrade status')}")
    remedy = odd.wait_for_concern("this host has prepared")["remedy"]
    assert f"`{remedy}`" in text, text
    odd.type(remedy.replace("FILE", str(peer("sekaid"))))
    first.wait_for_status(lambda status: status["outlook"]["answer"] == "continues", "is calm")
    report(first.type("upgrade status"))
    assert len(first.ask_status()["upgrade"]["programs"]) > 1
    first.wait_until(lambda: first.seen() > ("fork-2", 3), "has blocks of the fork")


def list_records(fleet: AskingFleet) -> list[bool]:
    """Returns whether sekaid's own queries show the dApp, and the custody."""
    net, node = fleet.net, ("--node", fleet.url(0), "--output", "json")
    owner = net.run_program("keys", "show", "owner", "-a", "--keyring-backend", "test").strip()
    return [
        "exchange" in net.run_program("query", "layer2", "all-dapps", *node),
        "custody_enabled" in net.run_program("query", "custody", "get", owner, *node),
    ]


def create_records(fleet: AskingFleet) -> None:
    def send(line: str) -> None:
        said = net.run_program(
            "tx",
            *shlex.split(line),
            *keys,
            "--node",
            fleet.url(0),
            "--yes",
            "--chain-id",
            OLD_CHAIN,
            "--fees",
            "1000ukex",
        )
        done = net.wait_tx(re.findall(r"[0-9A-F]{64}", said)[0])
        assert done["tx_result"]["code"] == 0, done

    net, keys = fleet.net, ("--keyring-backend", "test")
    net.run_program("keys", "add", "owner", *keys)
    owner = net.run_program("keys", "show", "owner", "-a", *keys).strip()
    send(f"bank send v00 {owner} 30000000000ukex")
    send(f"{DAPP} --from owner")
    send(f"{CUSTODY} --from owner")
    send("customgov councilor claim-seat --moniker node0 --from v00")
    assert list_records(fleet) == [True, True]


def switch_to(fleet: AskingFleet, name: str, proposal: int, loses: bool) -> float:
    """Takes the network to the halt of a switch, and returns when that has come."""
    (host,) = fleet.hosts
    host.type(
        f"tx submit-upgrade --name {name} --instate --max-enrolment-duration {ENROLMENT_S} "
        f"--upgrade-time {int(time.time()) + AHEAD_S} --wait"
    )
    said = host.type("chain plan")
    assert BOTH.search(said) and "councilors" in said if loses else "lose" not in said, said
    assert "fees" not in said, said  # claiming a seat leaves only an empty history of them
    host.type(f"tx vote --proposal {proposal} --option yes --wait")
    report(host.type("upgrade go"))
    host.wait_for_attempt(0)
    return time.monotonic()


def play_loss(fleet: AskingFleet) -> None:
    (host,) = fleet.hosts
    halted_at = switch_to(fleet, EXITS, 1, loses=False)
    host.wait_for_attempt(1)
    report(f"the unused chain returns after {time.monotonic() - halted_at:.0f} s")
    assert time.monotonic() - halted_at < ENROLMENT_S / 3
    host.wait_until_over()
    assert not host.ask_status()["lost"]

    create_records(fleet)
    switch_to(fleet, HANDLER, 2, loses=True)
    host.wait_for_concern("a return would lose state")
    host.wait_until(
        lambda: "4 times in a row" in host.last_words().rpartition("has halted")[2],
        "is still started after three exits",
    )
    host.provide(HANDLER, FIX)
    host.type("upgrade retry")
    host.wait_until_over()
    assert list_records(fleet) == [True, True]
    report("the fixed binary has saved both")

    halted_at = switch_to(fleet, EXITS, 3, loses=True)
    host.wait_until(lambda: "can lose funds: provide" in host.last_words(), "has had its time")
    host.wait_until(lambda: time.monotonic() > halted_at + ENROLMENT_S + 20, "could have returned")
    assert host.ask_status()["upgrade"]["attempt"] == 0
    page = host.wait_for_concern("--accept-loss")
    assert page["level"] == "critical" and BOTH.search(page["text"]), page
    host.type(re.findall(r"`(stagger upgrade go .*?)`", page["text"])[0])
    host.wait_for_attempt(1)
    report(f"the used chain returns after {time.monotonic() - halted_at:.0f} s")
    host.wait_until_over()
    assert list_records(fleet) == [False, False]
    assert BOTH.search(host.type("status")) and BOTH.search(host.type("upgrade history"))
    assert Path(host.ask_status()["lost"][0]["data"], "application.db").is_dir()


STORIES = {
    "alerts": (play_alerts, 3, [NEXT, EXITS]),
    "releases": (play_releases, 3, [NEXT, FIX]),
    "loss": (play_loss, 1, [EXITS, HANDLER, FIX]),
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tests.real.outlook")
    parser.add_argument("story", choices=STORIES)
    play, count, versions = STORIES[parser.parse_args().story]
    need_stagger()
    peer("sekaid")
    if FIX in versions:
        peer("sekaid-next")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN, "--min-validators", "1"]
    with (
        Place(count, cables=False) as place,
        AskingFleet(place, "1s", versions, PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(AskingHost.wait_until_over)
        play(fleet)
        report("passed")


if __name__ == "__main__":
    main()
