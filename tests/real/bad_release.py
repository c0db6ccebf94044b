"""Tests on five real sekaid validators that a rolling release which crashes stops spreading, and
that a fixed plan then completes. Each agent has the configuration of `stagger setup --yes`.

    STAGGER=build/dev/stagger python3 -m tests.real.bad_release
"""

import json
import os
from typing import Any

from tests.fleet.place import Place, own_world
from tests.real.fork_return import OLD_CHAIN, report
from tests.real.outlook import EXITS, NEXT, VOTE_S, AskingFleet, AskingHost
from tests.real.peers import peer
from tests.support.net import need_stagger, poll

VALIDATORS = 5
AHEAD_S = 3600
PATIENCE_S = 1500
QUIET_BLOCKS = 30  # ten draws, in which a turn would begin


def list_starts(host: AskingHost) -> list[str]:
    return (host.dir / "starts").read_text().split()


def find_hold(host: AskingHost) -> Any:
    return next(
        (one for one in host.ask_status()["concerns"] if one["code"] == "release-held"), None
    )


def schedule_and_confirm(fleet: AskingFleet, name: str, proposal: int) -> None:
    fleet.propose(name, proposal, OLD_CHAIN, "--instate", "--skip-handler", ahead_s=AHEAD_S)

    def confirm(host: AskingHost) -> None:
        host.wait_for_status(
            lambda status: (
                (status["checklist"] or {}).get("name") == name
                and status["checklist"]["phase"] == "ahead"
            ),
            f"sees that {name} is scheduled",
        )
        host.type("upgrade go")

    fleet.each(confirm)


def play_bad_release(fleet: AskingFleet) -> None:
    schedule_and_confirm(fleet, EXITS, 1)
    poll(
        lambda: sum(bool(find_hold(host)) for host in fleet.hosts) >= 3, "three hold", PATIENCE_S, 2
    )
    fleet.wait_all_sign()
    fleet.wait_on(OLD_CHAIN, fleet.hosts[0].seen()[1] + QUIET_BLOCKS)
    tried = {f"node{host.number}" for host in fleet.hosts if EXITS in list_starts(host)}
    assert len(tried) == 2, f"a network of five lets one go at a time, but {tried} have tried it"
    for host in fleet.hosts:
        if EXITS not in list_starts(host):
            hold = find_hold(host)
            assert set(hold["names"][0]["list"]) == tried, hold
            assert "panic: no" not in hold["quote"]["text"], hold
            report(host.type("status") + host.type("upgrade status"))
            rows = json.loads(host.type("upgrade status --json"))["validators"]["rows"]
            assert {row["moniker"] for row in rows[:2] if row["cause"] == "node-crash"} == tried


def play_fixed_plan(fleet: AskingFleet) -> None:
    schedule_and_confirm(fleet, NEXT, 2)
    for host in fleet.hosts:
        poll(lambda host=host: list_starts(host)[-1] == NEXT, f"{NEXT} runs", PATIENCE_S, 2)
    fleet.wait_all_sign()
    assert not any(find_hold(host) for host in fleet.hosts)
    report(fleet.hosts[0].type("upgrade status"))


def main() -> None:
    need_stagger()
    peer("sekaid")
    own_world()
    os.environ.pop("STAGGER_CONFIG", None)
    options = ["--proposal-time", f"{VOTE_S}s", "--chain-id", OLD_CHAIN, "--min-validators", "1"]
    with (
        Place(VALIDATORS, cables=False) as place,
        AskingFleet(place, "1s", [EXITS, NEXT], PATIENCE_S, net=options) as fleet,
    ):
        fleet.each(AskingHost.wait_until_over)
        play_bad_release(fleet)
        play_fixed_plan(fleet)
        report("passed")


if __name__ == "__main__":
    main()
