"""Upgrades five real validators of unequal power one by one, after a vote, and checks the roll call
after each.

    STAGGER=build/dev/stagger python3 -m tests.real.roll_call

No agent runs any node. The roll call is read from `stagger upgrade status --watch` at the node that
upgrades first, and from the status of an agent next to it. Both have to show the right names and
sums within LIMIT_S of the moment at which the upgraded node has signed its first vote.
"""

import json
import time
from typing import Any

from tests.real.driver_hosts import GOVERNANCE, VotingNet
from tests.real.peers import peer
from tests.support.agent_case import Agent
from tests.support.net import need_stagger, poll
from tests.support.roll_call import (
    Onlooker,
    Status,
    get_state,
    list_missing,
    run_status,
)

UPGRADE = "v2"
POWERS = (1000, 3500, 500, 2000, 3000)  # by node
ORDER = (0, 2, 3, 4, 1)  # of upgrading: 10, 15, 35 and 65 % are not enough, and the last brings 100
HEIGHT = 20
LIMIT_S = 3.0
PATIENCE_S = 300


class UnequalNet(VotingNet):  # type: ignore[misc]
    def stake_of(self, number: int) -> str:
        return f"{POWERS[number]}000000stake"

    def change_genesis(self, state: dict[str, Any], genesis: dict[str, Any]) -> None:
        """Adds the proposal and everyone's vote, which the first block counts. So no transaction
        has to arrive in time."""
        super().change_genesis(state, genesis)
        plan = {
            "@type": "/cosmos.upgrade.v1beta1.MsgSoftwareUpgrade",
            "authority": GOVERNANCE,
            "plan": {"name": UPGRADE, "height": str(HEIGHT)},
        }
        voters = [account["address"] for account in state["auth"]["accounts"]]
        times = dict.fromkeys(
            ("submit_time", "deposit_end_time", "voting_start_time", "voting_end_time"),
            "2020-01-01T00:00:00Z",
        )
        state["gov"] |= {
            "starting_proposal_id": "2",
            "proposals": [
                {
                    "id": "1",
                    "messages": [plan],
                    "status": "PROPOSAL_STATUS_VOTING_PERIOD",
                    "title": UPGRADE,
                    "summary": UPGRADE,
                    "proposer": voters[0],
                    **times,
                }
            ],
            "votes": [
                {
                    "proposal_id": "1",
                    "voter": voter,
                    "options": [{"option": "VOTE_OPTION_YES", "weight": "1.0"}],
                }
                for voter in voters
            ],
        }

    def upgrade_node(self, number: int) -> None:
        """Stops the node and starts the new version, as an operator does."""
        binary = self.dir / UPGRADE / "simd"
        if not binary.exists():
            binary.parent.mkdir()
            binary.write_text(f'#!/bin/sh\nUPGRADE={UPGRADE} exec "{peer("simd-next")}" "$@"\n')
            binary.chmod(0o755)
        self.stop_node(number)
        self.program = str(binary)
        self.write_run(number)
        self.start_node(number, wait=False)

    def wait_for_vote(self, number: int, height: int) -> float:
        """Returns the monotonic time at which the node's signing state first shows a vote at this
        height."""

        def has_voted() -> bool:
            state = json.loads(
                (self.home_of(number) / "data/priv_validator_state.json").read_text()
            )
            return int(state["height"]) >= height and int(state["step"]) >= 2  # 1 is a proposal

        poll(has_voted, f"node {number} votes", PATIENCE_S, 0.02)
        return time.monotonic()


def check_old_node(net: UnequalNet, onlooker: Onlooker) -> None:
    """A node that has not upgraded has seen all votes for the last block, and must not count
    them."""
    poll(
        lambda: all(net.height(number) == HEIGHT for number in range(net.count)),
        "the chain halts",
        PATIENCE_S,
        0.3,
    )
    status = onlooker.until(
        lambda status: get_state(status) == "not_executed", "the node says that it has not upgraded"
    )
    assert (status["upgrade"]["name"], status["upgrade"]["stands"], status["still"]) == (
        UPGRADE,
        True,
        False,
    ), status
    print(run_status(net.urls[1]), flush=True)


def check_step(
    net: UnequalNet, onlooker: Onlooker, agent: Agent, upgraded: tuple[int, ...]
) -> None:
    """Upgrades the last node of `upgraded`, which is not enough for a block."""
    back, total = sum(POWERS[number] for number in upgraded), sum(POWERS)
    names = [
        f"node{number}"
        for number in sorted(set(ORDER) - set(upgraded), key=lambda number: -POWERS[number])
    ]

    def is_right(status: Status) -> bool:
        return list_missing(status) == names and [
            status["roll_call"][key] for key in ("height", "back", "total", "lacking")
        ] == [HEIGHT + 1, back, total, 2 * total // 3 + 1 - back]

    net.upgrade_node(upgraded[-1])
    voted_at = net.wait_for_vote(upgraded[-1], HEIGHT + 1)
    poll(lambda: is_right(agent.status()), "the agent's roll call is right", again_s=0.1)
    agent_s = time.monotonic() - voted_at
    onlooker.until(is_right, f"{names} are missing")
    watch_s = onlooker.find_first_time(is_right) - voted_at
    print(
        f"node {upgraded[-1]}: {100 * back // total} % is back; --watch after {watch_s:.2f} s, "
        f"the agent after {agent_s:.2f} s",
        flush=True,
    )
    assert max(watch_s, agent_s) <= LIMIT_S
    assert net.height(upgraded[0]) == HEIGHT, "there is no block with less than two thirds"


def main() -> None:
    need_stagger()
    peer("simd-next")
    with (
        UnequalNet("cosmos", len(POWERS)) as net,
        Onlooker(net.urls[ORDER[0]]) as onlooker,
        Agent(net, ORDER[0], {"account.key_file": None}) as agent,
    ):
        agent.start()
        check_old_node(net, onlooker)
        for count in range(1, len(ORDER)):
            check_step(net, onlooker, agent, ORDER[:count])
        # a first look, at a node that no longer reports the plan
        text = run_status(net.urls[ORDER[1]])
        print(text, flush=True)
        assert (
            f"upgrade {UPGRADE}: " in text
            and "65 % of the voting power is back" in text
            and "35 %  node1 (" in text
        )
        net.upgrade_node(ORDER[-1])
        voted_at = net.wait_for_vote(ORDER[-1], HEIGHT + 1)
        net.wait_height(HEIGHT + 1, ORDER[0])
        print(
            f"node {ORDER[-1]}: the first block after {time.monotonic() - voted_at:.2f} s",
            flush=True,
        )
        onlooker.until(
            lambda status: status["ok"] and status["roll_call"] is None and not status["still"],
            "the roll call ends",
        )
        agent.until(lambda status: status["roll_call"] is None, "the agent's roll call ends")


if __name__ == "__main__":
    main()
