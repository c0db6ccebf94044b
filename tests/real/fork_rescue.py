"""Tests on real sekaid that a halt gets past what used to end it for good. Each agent has the
configuration of `stagger setup --yes`.

    STAGGER=build/dev/stagger python3 -m tests.real.fork_rescue STORY

    state-sync   three of four validators have state sync left on. A fork whose version exits
                 returns to the old chain, and the next fork succeeds
    export       one validator, and an entry in the data registry. The chain halts for a fork, and
                 continues by the command that status prints. A proposal that was open at that halt
                 blocks nothing afterwards
    return       the same entry, and a switch whose version exits. The same command brings the old
                 chain back
"""

from __future__ import annotations

import argparse
import os
import re
import time

from tests.fleet.place import Place, own_world
from tests.real.fork_losses import send
from tests.real.fork_return import NEW_CHAIN, OLD_CHAIN, PATIENCE_S, report, wait_for_signature
from tests.real.network import set_values
from tests.real.outlook import EXITS, NEXT, AskingFleet, AskingHost
from tests.real.peers import peer
from tests.support.net import need_stagger

VOTE_S, AHEAD_S = 40, 80


def turn_state_sync_on(host: AskingHost) -> None:
    """Sets what a join by state sync leaves behind."""
    url, block = host.fleet.url(0), host.ask_node("block")
    set_values(
        host.tree / "config/config.toml",
        {
            ("statesync", "enable"): "true",
            ("statesync", "rpc_servers"): f'"{url},{url}"',
            ("statesync", "trust_height"): block["block"]["header"]["height"],
            ("statesync", "trust_hash"): f'"{block["block_id"]["hash"]}"',
        },
    )


def schedule(fleet: AskingFleet, name: str, proposal: int, chain_id: str, *words: str) -> int:
    when = fleet.propose(name, proposal, chain_id, *words, ahead_s=AHEAD_S)
    fleet.each(lambda host: host.type("upgrade go"))
    return when


def wait_until_signing(fleet: AskingFleet, chain_id: str) -> None:
    fleet.each(AskingHost.wait_until_over)
    fleet.each(wait_for_signature)
    assert {host.seen()[0] for host in fleet.hosts} == {chain_id}
    report(f"all {fleet.count} validators sign on {chain_id}")


def play_state_sync(fleet: AskingFleet) -> None:
    synced = fleet.hosts[1:]
    for proposal, (name, attempt, chain_id) in enumerate(
        ((EXITS, 1, OLD_CHAIN), (NEXT, 0, NEW_CHAIN)), 1
    ):
        for host in synced:
            turn_state_sync_on(host)
        schedule(fleet, name, proposal, NEW_CHAIN)
        fleet.hosts[0].wait_for_attempt(attempt)
        wait_until_signing(fleet, chain_id)
        for host in synced:
            settings = (host.tree / "config/config.toml").read_text().partition("[statesync]")[2]
            assert re.findall(r"(?m)^enable = (.*)", settings)[0] == "false", settings
            assert "failed to start state sync" not in host.last_words()


def add_registry_entry(fleet: AskingFleet) -> None:
    about = "--title title --description description"
    send(fleet, f"customgov proposal upsert-data-registry rules 00 file:rules text 1 {about}")
    send(fleet, "customgov proposal vote 1 1")


def bring_mended_build(host: AskingHost) -> str:
    """KIRA.md, "If the export crashes". Returns the version's name."""
    concern = host.wait_for_concern("bring a fixed build")
    assert concern["level"] == "critical" and "nil map" in concern["text"], concern
    assert "nil map" in host.type("upgrade status")
    (command,) = re.findall(r"`(stagger reboot --to .*?)`", concern["text"])
    report(host.type(command.replace("FILE", peer("sekaid-mended"))))
    return str(command.split()[3])


def assert_registry_has_entry(fleet: AskingFleet) -> None:
    keys = fleet.net.run_program("query", "customgov", "data-registry-keys", "--node", fleet.url(0))
    assert "rules" in keys, keys


def play_export(fleet: AskingFleet) -> None:
    (host,) = fleet.hosts
    add_registry_entry(fleet)
    when = schedule(fleet, NEXT, 2, NEW_CHAIN)
    host.wait_until(lambda: time.time() > when - VOTE_S / 2, "is close to the halt")
    host.type(f"tx submit-upgrade --name later --instate --upgrade-time {when + 86400} --wait")
    bring_mended_build(host)
    wait_until_signing(fleet, NEW_CHAIN)
    assert_registry_has_entry(fleet)
    stranded = fleet.net.run_program("query", "customgov", "proposal", "3", "--node", fleet.url(0))
    assert "PENDING" in stranded, stranded
    status = host.ask_status()
    assert not status["plan"] and "(proposals)" in status["lost"][0]["text"], status
    assert "proposal 3" not in host.type(f"chain plan --chain-id {NEW_CHAIN}")


def play_return(fleet: AskingFleet) -> None:
    (host,) = fleet.hosts
    add_registry_entry(fleet)
    schedule(fleet, EXITS, 2, OLD_CHAIN, "--instate")
    mended = bring_mended_build(host)
    host.wait_until(lambda: (host.tree / "cosmovisor/current").resolve().name == mended, "has it")
    wait_until_signing(fleet, OLD_CHAIN)
    assert_registry_has_entry(fleet)


STORIES = {
    "state-sync": (play_state_sync, 4),
    "export": (play_export, 1),
    "return": (play_return, 1),
}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python3 -m tests.real.fork_rescue")
    parser.add_argument("story", choices=STORIES)
    play, count = STORIES[parser.parse_args().story]
    need_stagger()
    peer("sekaid")
    peer("sekaid-mended")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN, "--min-validators", "1"]
    with (
        Place(count, cables=False) as place,
        AskingFleet(place, "1s", [NEXT, EXITS], PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(AskingHost.wait_until_over)
        play(fleet)
        report("passed")


if __name__ == "__main__":
    main()
