"""Tests how `stagger chain plan` shows the proposals of x/gov, against a mock node that answers as
each generation of Cosmos SDK.

pytest tests/cli/test_chain_proposals.py
"""

import time

from tests.support.chain_model import BASE_S, BLOCK_S
from tests.support.cli_case import Case
from tests.support.protobuf import field, fields
from tests.support.rpc_server import data_bytes

V1, V1BETA1 = "/cosmos.gov.v1.Query/Proposals", "/cosmos.gov.v1beta1.Query/Proposals"
UPGRADE = "/cosmos.upgrade.v1beta1."
VOTING, PASSED = 2, 3
END_S = BASE_S + 600
# Recorded from Celestia's keeper: see tests/data/README.md.
CELESTIA_PENDING, CELESTIA_NONE = bytes.fromhex("0a06080a10ad990e"), b""


def pack(type_url, value):
    return field(1, type_url) + field(2, value)


def plan(name, height, info=""):
    return field(1, name) + field(3, height) + field(4, info)


def message(name, height, info=""):
    return pack(
        UPGRADE + "MsgSoftwareUpgrade", field(1, "cosmos1gov") + field(2, plan(name, height, info))
    )


def content(name, height):
    return pack(
        UPGRADE + "SoftwareUpgradeProposal",
        field(1, "the old way") + field(2, "why") + field(3, plan(name, height)),
    )


def legacy(inner):
    return pack("/cosmos.gov.v1.MsgExecLegacyContent", field(1, inner) + field(2, "cosmos1gov"))


CANCEL = pack(UPGRADE + "MsgCancelUpgrade", field(1, "cosmos1gov"))
CANCEL_CONTENT = pack(UPGRADE + "CancelSoftwareUpgradeProposal", field(1, "stop it"))
SEND = pack("/cosmos.bank.v1beta1.MsgSend", field(1, "cosmos1gov"))


def proposal(number, *messages, title="", status=VOTING, end_s=END_S):
    return (
        field(1, number)
        + b"".join(field(2, one) for one in messages)
        + field(3, status)
        + field(9, field(1, end_s))
        + field(11, title)
    )


def format_time(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(seconds))


class Proposals(Case):
    def serve(
        self,
        *proposals,
        path=V1,
        page_max=100,
        scheduled=b"",
        refusal="",
        signal=None,
        reverses=True,
    ):
        """Starts a node that has these proposals under `path`, and no other query of x/gov. It
        cannot decode one that is None."""
        self.decoded = 0
        self.ledger = self.network("cosmos")
        for _ in range(8):
            self.ledger.produce()
        node = self.own = self.node(self.ledger)

        def answer_query(params, usual):
            if params["path"].endswith("Query/CurrentPlan"):
                return node.reply(field(1, scheduled))
            if params["path"] == "/celestia.signal.v1.Query/GetUpgrade" and signal is not None:
                return node.reply(signal)
            if params["path"] != path:
                return usual(params)
            if refusal:
                return node.reply(b"", 18, refusal, "sdk")
            request = fields(data_bytes(params))
            self.assertNotIn(
                1, request, "a filter by status makes the node decode its whole history"
            )
            page = fields(request[4][0])
            first = int(page.get(1, [b"0"])[0])
            end = first + min(page[3][0], page_max)
            shown = (proposals[::-1] if reverses and page.get(5) else proposals)[first:end]
            self.decoded += len(shown)
            if None in shown:
                return node.reply(
                    b"",
                    6,
                    "rpc error: code = Internal desc = no concrete type registered: "
                    "unknown request",
                    "sdk",
                )
            return node.reply(
                b"".join(field(1, one) for one in shown)
                + field(2, field(1, str(end) if end < len(proposals) else ""))
            )

        node.hooks["abci_query"] = answer_query

    def look(self, *more):
        return self.succeeds(
            ["chain", "plan", "--chain", "cosmos", "--node", self.own.server.url, *more]
        )

    def listed(self, *keys):
        return [tuple(one[key] for key in keys) for one in self.look("--json").json["proposals"]]

    def test_the_height_is_a_time(self):
        self.serve(proposal(7, message("v2", 100012), title="Upgrade to v2"))
        head = self.ledger.height
        when = format_time(BASE_S + 100012 * BLOCK_S)
        self.assertEqual(
            self.listed("proposal", "name", "height", "time", "voting_end", "title"),
            [(7, "v2", 100012, when, format_time(END_S), "Upgrade to v2")],
            head,
        )
        self.assertIn(
            f"Proposal 7 is being voted on until {format_time(END_S)}: "
            f"upgrade v2 at height 100012, about {when}, in ",
            self.look().out,
        )

    def test_every_form_of_gov_v1(self):
        self.serve(
            proposal(1, SEND),
            proposal(2, SEND, message("a", 900)),
            proposal(3, legacy(content("b", 901))),
            proposal(
                4, pack("/ibc.core.client.v1.MsgIBCSoftwareUpgrade", field(1, plan("c", 902)))
            ),
            proposal(5, pack("/cosmos.authz.v1beta1.MsgExec", field(2, message("d", 903)))),
            proposal(6, CANCEL, message("e", 904)),
            proposal(7, message("f", 905), CANCEL),
            proposal(8, legacy(CANCEL_CONTENT)),
            proposal(9, message("over", 906), status=PASSED),
            proposal(10, pack(UPGRADE + "MsgSoftwareUpgrade", b"\xff")),
            proposal(11),
        )
        self.assertEqual(
            self.listed("proposal", "name", "cancels", "title"),
            [
                (8, None, True, "stop it"),
                (7, None, True, ""),
                (6, "e", False, ""),
                (5, "d", False, ""),
                (4, "c", False, ""),
                (3, "b", False, "the old way"),
                (2, "a", False, ""),
            ],
        )

    def test_a_chain_with_only_v1beta1(self):
        self.serve(
            proposal(1, content("v2", 900)),
            proposal(2, CANCEL_CONTENT),
            path=V1BETA1,
            scheduled=plan("v1", 800),
        )
        self.assertEqual(self.listed("name", "description"), [(None, ""), ("v2", "why")])
        self.assertIn("it would cancel upgrade v1 at height 800", self.look().out)

    def test_a_chain_without_governance(self):
        self.serve(path="")
        self.assertEqual(self.listed(), [])
        self.assertIn("is not known: the node has no x/gov", self.look().out)

    def test_the_history_is_not_read(self):
        self.serve(
            *(
                proposal(n, SEND, status=PASSED, end_s=BASE_S - (1000 - n) * 2 * 86400)
                for n in range(1, 1000)
            )
        )
        self.assertIn("No upgrade is being voted on.", self.look().out)
        self.assertEqual(self.decoded, 40)

    def test_a_vote_behind_finished_ones(self):
        self.serve(
            proposal(1, message("v2", 900)),
            *(proposal(n, SEND, status=PASSED) for n in range(2, 90)),
        )
        self.assertEqual(self.listed("name"), [("v2",)])

    def serve_by_id(self, ids, skips_key, page_max, deleted=0):
        """Starts a node whose keys are ids, as the SDK's are. The proposal `deleted` is gone after
        the first page."""
        self.serve()
        other_queries = self.own.hooks["abci_query"]

        def answer_query(params, usual):
            if params["path"] != V1:
                return other_queries(params, usual)
            key = int.from_bytes(fields(fields(data_bytes(params))[4][0]).get(1, [b""])[0], "big")
            left = [n for n in reversed(ids) if not key or (n <= key - skips_key and n != deleted)]
            next_key = left[page_max].to_bytes(8, "big") if len(left) > page_max else b""
            return self.own.reply(
                b"".join(field(1, proposal(n, message(f"v{n}", 900 + n))) for n in left[:page_max])
                + field(2, field(1, next_key))
            )

        self.own.hooks["abci_query"] = answer_query

    def test_pages_that_begin_after_their_key(self):
        """Those of SDK 0.50.0 to 0.50.8 do."""
        ids = [1, 2, 4, 255, 256]
        for skips_key, page_max in ((True, 1), (True, 2), (True, 4), (False, 1), (False, 2)):
            with self.subTest(skips_key=skips_key, page_max=page_max):
                self.serve_by_id(ids, skips_key, page_max)
                self.assertEqual(sorted(self.listed("proposal")), [(n,) for n in ids])

    def test_a_proposal_is_deleted_between_two_pages(self):
        self.serve_by_id([1, 2, 3, 4], False, 1, deleted=2)
        self.assertEqual(sorted(self.listed("proposal")), [(1,), (3,), (4,)])

    def test_a_node_that_lists_the_oldest_first(self):
        self.serve(
            *(proposal(n, SEND, status=PASSED, end_s=1) for n in range(1, 150)),
            proposal(150, message("v2", 900)),
            reverses=False,
        )
        self.assertEqual(self.listed("name"), [("v2",)])

    def test_a_proposal_that_the_node_cannot_decode(self):
        self.serve(proposal(1, message("hidden", 800)), None, proposal(3, message("v2", 900)))
        self.assertEqual(self.listed("name"), [("v2",)])
        self.assertRegex(
            self.look().out,
            "Whether a further upgrade is being voted on is not known: .*no concrete type",
        )

    def test_the_last_vote_to_end_counts(self):
        self.serve(
            proposal(7, message("slow", 900), end_s=END_S + 60),
            proposal(8, message("expedited", 900)),
        )
        self.assertEqual(self.listed("name", "counts"), [("expedited", False), ("slow", True)])

    def test_celestia_signals_its_upgrade(self):
        self.serve(signal=CELESTIA_PENDING)
        told = self.look("--json").json["signalled"]
        self.assertEqual(
            (told["version"], told["height"], told["time"]),
            (10, 232621, format_time(BASE_S + 232621 * BLOCK_S)),
        )
        self.assertIn("signalled version 10, which begins after block 232621", self.look().out)

    def test_celestia_without_an_upgrade(self):
        self.serve(signal=CELESTIA_NONE)
        self.assertIsNone(self.look("--json").json["signalled"])

    def test_pages(self):
        self.serve(
            *(
                proposal(n, message(f"v{n}", 1000 + n) if n % 3 == 0 else SEND)
                for n in range(1, 121)
            ),
            page_max=7,
        )
        told = self.look("--json").json
        self.assertEqual([one["proposal"] for one in told["proposals"]], list(range(120, 24, -3)))
        self.assertEqual(told["proposals_left_out"], 8)

    def test_large_proposals_do_not_hide_an_upgrade(self):
        contract = pack("/cosmwasm.wasm.v1.MsgStoreCode", field(2, bytes(3 << 20)))
        self.serve(*(proposal(n, contract) for n in (1, 2, 3)), proposal(4, message("v2", 900)))
        self.assertEqual(self.listed("name"), [("v2",)])

    def test_several_for_one_height(self):
        self.serve(
            proposal(3, message("typo", 900)),
            proposal(5, message("v2", 900)),
            proposal(6, message("other", 800)),
            proposal(7, message("late", 2)),
            scheduled=plan("passed", 800),
        )
        self.assertEqual(
            self.listed("name", "counts")[1:], [("other", False), ("v2", True), ("typo", False)]
        )
        said = self.look().out
        self.assertRegex(
            said, "upgrade typo at height 900, .*; the later proposal 5 for the same height counts"
        )
        self.assertRegex(
            said,
            "upgrade other at height 800, .*; upgrade passed is scheduled for height 800, "
            "and counts unless",
        )
        self.assertIn("upgrade late at height 2; that height has passed", said)

    def test_a_refusal_is_not_taken_for_no_proposal(self):
        self.serve(refusal="cannot convert a gov/v1 Proposal", scheduled=plan("v1", 800))
        said = self.look().out
        self.assertIn("Scheduled plan: v1", said)
        self.assertRegex(
            said, "Whether an upgrade is being voted on is not known: .*cannot convert"
        )
        self.assertIsNone(self.look("--json").json["proposals"])

    def test_a_strangers_text_stays_text(self):
        evil = "\x1b[2J\u202e`sudo reboot`\r\nScheduled plan: fake"
        self.serve(proposal(2**64 - 1, message(evil, 2**63 - 1, evil), title=evil))
        said = self.look().out
        self.assertNotIn("`sudo", said)
        self.assertNotIn("\nScheduled plan: fake", said)
        self.assertEqual(self.listed("height", "time"), [(2**63 - 1, None)])
