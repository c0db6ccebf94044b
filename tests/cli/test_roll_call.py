"""Tests the roll call of `stagger upgrade status --node`: against scripted nodes, and on a devnet.

pytest tests/cli/test_roll_call.py
"""

from __future__ import annotations

import base64
import hashlib
import json
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.devnet.upgrade import Homes
from tests.support.agent_case import Proxy
from tests.support.net import SOURCE, Devnet, poll
from tests.support.roll_call import Onlooker, get_state, list_missing, run_status
from tests.support.rpc_server import Reply, RpcServer
from tests.support.wire import Account, upgrade

SAVED = SOURCE / "tests/data"
NO_BLOCK = "0" * 12
SILENT_S = 3.5  # DEVNET_SILENT_MS in sim/devnet/wire.h
Json = dict[str, Any]


def load_result(name: str) -> Json:
    result: Json = json.loads((SAVED / name).read_text())["result"]
    return result


def make_node(height: int, consensus: object, members: list[Json]) -> RpcServer:
    """Returns a node that has waited for block `height` for an hour, and whose application answers
    no query."""
    status = load_result("replies/status-0.34.json")
    status["sync_info"] |= {
        "latest_block_height": str(height - 1),
        "catching_up": False,
        "latest_block_time": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 3600)),
    }

    def list_page(params: Json) -> Json:
        page = members[(int(params["page"]) - 1) * 100 :][:100]
        return {
            "block_height": params["height"],
            "validators": page,
            "count": str(len(page)),
            "total": str(len(members)),
        }

    return RpcServer(
        {
            "status": lambda _: status,
            "consensus_state": lambda _: consensus,
            "validators": list_page,
            "abci_info": lambda _: {"response": {"data": "SimApp"}},
        }
    )


def make_members(powers: list[int]) -> list[Json]:
    keys = [hashlib.sha256(str(number).encode()).digest() for number in range(len(powers))]
    return [
        {
            "address": hashlib.sha256(key).hexdigest()[:40].upper(),
            "voting_power": str(power),
            "pub_key": {
                "type": "tendermint/PubKeyEd25519",
                "value": base64.b64encode(key).decode(),
            },
        }
        for key, power in zip(keys, powers)
    ]


def make_consensus(position: str, members: list[Json], blocks: dict[int, str]) -> Json:
    """Returns a first round in which the validators in `blocks` have prevoted for these."""
    height = position.split("/", maxsplit=1)[0]
    prevotes = [
        (
            f"Vote{{{i}:{member['address'][:12]} {height}/00/SIGNED_MSG_TYPE_PREVOTE(Prevote) "
            f"{blocks[i]} {NO_BLOCK} @ now}}"
        )
        if i in blocks
        else "nil-Vote"
        for i, member in enumerate(members)
    ]
    return {
        "round_state": {
            "height/round/step": position,
            "height_vote_set": [
                {"round": 0, "prevotes": prevotes, "precommits": ["nil-Vote"] * len(members)}
            ],
        }
    }


def ask_node(node: RpcServer) -> tuple[Json, str]:
    """Runs the node, and returns the roll call as JSON and the whole status as text."""
    with node, ThreadPoolExecutor() as pool:
        as_json, as_text = pool.map(lambda words: run_status(node.url, *words), (["--json"], []))
    return json.loads(as_json)["roll_call"], as_text


class Scripted(unittest.TestCase):
    def test_saved_answers_of_four_versions(self) -> None:
        def ask_saved_node(version: str) -> tuple[Json, str]:
            members = load_result(f"roll_call/validators-{version}.json")
            return ask_node(
                make_node(
                    int(members["block_height"]),
                    load_result(f"roll_call/consensus_state-{version}.json"),
                    members["validators"],
                )
            )

        with ThreadPoolExecutor(4) as pool:
            for call, text in pool.map(ask_saved_node, ("0.34", "0.37", "0.38", "1.0")):
                self.assertEqual(
                    [100 * who["power"] // call["total"] for who in call["missing"]], [25, 20, 5]
                )
                self.assertEqual(call["lacking"], 2 * call["total"] // 3 + 1 - call["total"] // 2)
                self.assertIn("50 % of the voting power is back", text)
                self.assertIn(f"missing      25 %  {call['missing'][0]['address']}\n", text)
                self.assertNotIn("no upgrade", text)

    def test_a_set_of_three_pages_with_split_votes(self) -> None:
        members = make_members(list(range(250, 0, -1)))
        blocks = {1: "A" * 12, 150: "A" * 12, 120: "B" * 12, 249: NO_BLOCK}
        call, text = ask_node(make_node(101, make_consensus("101/0/4", members, blocks), members))
        self.assertEqual(
            (call["back"], call["total"], call["missing_count"]), (249 + 100 + 130 + 1, 31375, 246)
        )
        self.assertEqual(
            [who["address"] for who in call["missing"]],
            [one["address"] for i, one in enumerate(members) if i not in blocks],
        )
        self.assertEqual(
            [(group["block"], group["power"]) for group in call["votes"]],
            [("A" * 12, 349), ("B" * 12, 130), ("", 1)],
        )
        for part in ("and 226 more", "for block BBBBBBBBBBBB", "for no block"):
            self.assertIn(part, text)

    def test_without_sums_it_says_why(self) -> None:
        members = make_members([3, 2, 1])
        everyone = dict.fromkeys(range(3), "A" * 12)
        cases = [
            ("not_executed", "has not upgraded", make_consensus("100/0/8", members, everyone)),
            ("unreadable", "cannot be read", {"round_state": {"height/round/step": "\x1b[2J"}}),
            ("unreadable", "lists 2 validators", make_consensus("101/0/4", members[:2], {})),
            ("unreadable", "cannot be read", Reply(b"<html>forbidden</html>", status=403)),
        ]
        with ThreadPoolExecutor(len(cases)) as pool:
            answers = pool.map(lambda case: ask_node(make_node(101, case[2], members)), cases)
            for (state, words, _), (call, text) in zip(cases, answers):
                self.assertEqual((call["state"], "back" in call), (state, False))
                self.assertIn(words, text)
                self.assertNotIn("\x1b", text)


class Networks(unittest.TestCase):
    def test_an_upgrade_one_by_one_while_queries_hang(self) -> None:
        """The names and the plan are from before the halt: during it, no node answers a query."""
        hangs = False
        changes = {
            "consensus_state": lambda _, result: result,
            **dict.fromkeys(
                ("abci_query", "abci_info"),
                lambda _, result: Reply(silent=True) if hangs else result,
            ),
        }
        with Homes("dcl", "--empty-blocks", "250ms") as net, Proxy(net.urls[0], changes) as node:
            net.start_all_nodes("1.5.2")
            net.wait_for_blocks()
            height = net.height() + 50
            for number, what in ((0, "submit"), (1, "approve")):
                account = Account(net, number)
                account.run(upgrade(account, what, "v1.6.0", height))
            onlooker = self.enterContext(Onlooker(node.here))
            onlooker.until(lambda status: status.get("upgrade"), "it knows the plan")
            hangs = True
            status = onlooker.until(
                lambda status: get_state(status) == "not_executed", "the node has not upgraded"
            )
            self.assertEqual(
                (status["upgrade"]["name"], status["upgrade"]["stands"], status["still"]),
                ("v1.6.0", True, False),
            )
            for number, missing in ((0, [1, 2, 3]), (2, [1, 3])):
                net.stop_nodes(number)
                net.start_node(number, "1.6.0")
                names = {f"validator-{one}" for one in missing}
                status = onlooker.until(
                    lambda status, names=names: set(list_missing(status) or ()) == names,
                    f"{names} are missing",
                )
                call = status["roll_call"]
                self.assertEqual(
                    (call["height"], call["back"], call["lacking"]),
                    (height + 1, 40 - 10 * len(missing), 10 * len(missing) - 13),
                )
                self.assertEqual((status["upgrade"]["name"], status["still"]), ("v1.6.0", False))
            self.assertIn("50 % of the voting power is back", run_status(node.here))
            # this node tells the names
            self.assertIn("(", run_status(net.urls[2]).split("missing", 1)[1])
            hangs = False
            net.stop_nodes(3)
            net.start_node(3, "1.6.0")
            onlooker.until(
                lambda status: (
                    status["ok"] and status["roll_call"] is None and not status["upgrade"]
                ),
                "blocks resume",
            )

    def test_an_idle_chain_is_not_halted_until_a_block_is_due(self) -> None:
        with Devnet("dcl", 4, "--block-time", "200ms", "--timeout-propose", "300ms") as net:
            net.wait_height(2)
            for number in (1, 2):
                net.node("kill", number)
            began = time.monotonic()
            while time.monotonic() - began < 15:  # beyond the age at which a block is late
                status = json.loads(run_status(net.urls[0], "--json"))
                self.assertEqual((status["roll_call"], status["still"]), (None, False))
                time.sleep(2)
            account = Account(net, 0)
            self.assertEqual(account.send(upgrade(account, "submit", "v1.6.0", 1000))["code"], 0)
            missing = poll(
                lambda: list_missing(json.loads(run_status(net.urls[0], "--json"))),
                "the halt is seen",
                again_s=1,
            )
            self.assertEqual(set(missing), {"validator-1", "validator-2"})

    def test_a_validator_that_stops_after_its_vote_is_missed_once_that_matters(self) -> None:
        with (
            Devnet("cosmos", 4, "--timeout-propose", "300ms") as net,
            Onlooker(net.urls[0]) as onlooker,
        ):
            for number in (1, 2):
                net.node("kill", number)
            onlooker.until(
                lambda status: set(list_missing(status) or ()) == {"validator-1", "validator-2"},
                "two are missing",
            )
            net.node("kill", 3)
            # until then the devnet counts on it, and would begin a new round when node 1 is back
            time.sleep(SILENT_S)
            net.node("start", 1)
            onlooker.until(
                lambda status: set(list_missing(status) or ()) == {"validator-2", "validator-3"},
                "the precommits count",
            )
            self.assertEqual(
                net.call(0, "consensus_state")["round_state"]["height/round/step"][-2:], "/6"
            )
