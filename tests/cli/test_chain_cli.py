"""`stagger chain` against a small network: tables and JSON, endpoints that disagree, names that attack the terminal."""
import json
import os
import time
import unittest

from tests.support import cli_case
from tests.support.chain_model import BASE_S, BLOCK_S, bech32, field
from tests.support.cli_case import ACCOUNT, UNREACHABLE, WRONG, Case
from tests.support.rpc_server import RpcError

EVIL = "\x1b[2J\x1b]0;owned\x07\u202etxt\u009b31m\u200b\r\n"


class Chain(Case):
    def look(self, topic, *nodes, more="", **how):
        others = ",".join(node.server.url for node in nodes[1:])
        others = f"--others {others}" if others else ""
        return self.succeeds(f"chain {topic} --node {nodes[0].server.url} {others} {more}", **how)

    def rows(self, done):
        return [line.split() for line in done.out.splitlines()]

    # --- status ---

    def test_status(self):
        ledger = self.network()
        node = self.node(ledger, 1)
        status = self.look("status", node, more="--json").json
        self.assertEqual((status["chain"], status["best"]), ("kira", node.server.url))
        (endpoint,) = status["endpoints"]
        self.assertEqual((endpoint["chain_id"], endpoint["height"], endpoint["verdict"]),
                         ("test-1", ledger.height, "well"))
        self.assertEqual((endpoint["catching_up"], endpoint["version"], endpoint["moniker"]), (False, "0.37.2", "v1"))
        self.assertEqual(endpoint["validator"], ledger.validators[1].consensus.hex().upper())
        self.assertEqual(endpoint["voting_power"], 1)
        age = time.time() - (BASE_S + ledger.height * BLOCK_S)
        self.assertLess(abs(endpoint["age_ms"] / 1000 - age), 60)
        table = self.look("status", node)
        self.assertEqual(table.out.splitlines()[0].split()[:4], ["ENDPOINT", "VERDICT", "CHAIN", "HEIGHT"])
        self.assertIn(f"test-1       {ledger.height}", table.out)
        self.assertIn("v1 signs as " + endpoint["validator"], table.out)
        self.assertLess(max(map(len, table.out.splitlines())), 100)

    def test_status_of_a_node_at_its_upgrade(self):
        """It has stopped where its plan says and waits for the new program: neither slow nor short of peers."""
        ledger = self.network("dcl")
        for _ in range(12):
            ledger.produce()
        own, other = self.node(ledger), self.node(ledger, 1)
        own.lag = 5
        plan = field(1, "v2") + field(2, field(1, -62135596800 % 2 ** 64)) + field(3, ledger.height - 5)
        usual = own.hooks.get("abci_query")
        self.assertIsNone(usual)
        own.hooks["abci_query"] = lambda params, answer: (
            own.reply(field(1, plan)) if params["path"].endswith("upgrade.v1beta1.Query/CurrentPlan") else answer(params))
        table = self.look("status", own, other, more="--chain dcl")
        self.assertIn(f'has halted at height {ledger.height - 5}, where the upgrade "v2" begins', table.out)
        self.assertNotIn("behind", table.out)

    def test_status_of_endpoints_that_disagree(self):
        ledger = self.network()
        for _ in range(20):
            ledger.produce()
        good, late, foreign = self.node(ledger), self.node(ledger, 1), self.node(self.network(chain_id="other-1"))
        late.lag = 15
        done = self.look("status", good, late, foreign, more="--json --chain-id test-1")
        verdicts = [endpoint["verdict"] for endpoint in done.json["endpoints"]]
        self.assertEqual(verdicts, ["well", "lags", "foreign"])
        self.assertIn("other-1", done.json["endpoints"][2]["text"])
        table = self.look("status", good, late, foreign, more="--chain-id test-1")
        self.assertIn("lags", table.out)
        self.assertIn("other-1", table.out)

    def test_history_asks_the_node_about_a_plan_in_turns(self):
        """The chain makes such a plan its current one at its time, even if no one has installed it."""
        ledger = self.network()
        node = self.node(ledger)
        ledger.plans["current"] = field(1, field(1, "v2") + field(3, 1700000000) + field(8, 1) + field(10, 1))
        for version, verdict in (("1", "unknown"), ("2", "pass")):
            node.server.routes["abci_info"] = lambda params, version=version: {"response": {"version": version, "last_block_height": "5"}}
            told = self.succeeds(f"upgrade history --json --node {node.server.url}")
            self.assertRegex(told.out, f'"verdict": ?"{verdict}"')

    def test_a_plan_written_by_hand_with_a_mistake_is_named(self):
        node = self.node(self.network("dcl"))
        os.makedirs("home/data")
        os.makedirs("home/cosmovisor")
        for text, flaw in (('{"name":"v2","height":51,}', "not JSON at line 1"), ('{"name":"v2","height":"51"}', "without quotation marks")):
            self.write("home/data/upgrade-info.json", text)
            self.fails(WRONG, f"upgrade prepare --chain dcl --node {node.server.url} --process-home {os.path.abspath('home')} --process-name d",
                       "data/upgrade-info.json is ignored", flaw)

    def test_a_chain_that_has_another_name_by_now(self):
        """The agent has come there by an upgrade; what is said at the command line is meant."""
        node = self.node(self.network(chain_id="net-3"))
        os.mkdir("agent", 0o700)
        self.write("agent.conf", f"[chain]\nid = net-1\nnode = {node.server.url}\n[agent]\ndir = agent\n")
        words = "chain validators --config agent.conf"
        self.fails(UNREACHABLE, words, "net-3")
        known = {"version": 1, "chain_id": "net-3", "account": "00" * 20, "validator": "00" * 20, "before": "net-2"}
        self.write("agent/agent.json", json.dumps(known))
        self.fails(UNREACHABLE, words, "net-3")
        self.write("agent/agent.json", json.dumps({**known, "configured": "net-1"}))
        self.succeeds(words)
        self.fails(UNREACHABLE, words + " --chain-id net-1", "net-3")

    def test_a_chain_whose_new_name_is_on_trial(self):
        """No agent has noted it yet; the chain says from which one it came."""
        ledger = self.network(chain_id="net-2")
        node = self.node(ledger)
        self.write("agent.conf", f"[chain]\nid = net-1\nnode = {node.server.url}\n")
        words = "chain {} --config agent.conf"
        self.fails(UNREACHABLE, words.format("validators"), "net-2")
        ledger.plans["current"] = field(1, field(1, "v2") + field(3, 1700000000) + field(4, "net-1") + field(5, "net-2"))
        for topic in ("status", "validators", "plan"):
            self.assertNotIn("belongs to", self.succeeds(words.format(topic)).err)
        self.fails(UNREACHABLE, words.format("validators") + " --chain-id net-1", "net-2")
        ledger.plans["current"] = field(1, field(1, "v2") + field(3, 1700000000) + field(4, "other-1") + field(5, "net-2"))
        self.fails(UNREACHABLE, words.format("validators"), "net-2")

    def test_status_of_a_fork(self):
        one, two = self.network(), self.network()
        one.produce(app_hash=b"\x33" * 32)
        two.produce(app_hash=b"\x44" * 32)
        nodes = [self.node(one), self.node(two)]
        done = self.run_command(f"chain status --node {nodes[0].server.url} --others {nodes[1].server.url} --json")
        self.assertEqual({endpoint["verdict"] for endpoint in done.json["endpoints"]}, {"contradicted"}, done)
        self.assertEqual((done.status, done.json["best"]), (UNREACHABLE, None), done)
        self.fails(UNREACHABLE, f"chain validators --node {nodes[0].server.url} --others {nodes[1].server.url}")

    def test_status_of_nobody(self):
        done = self.fails(UNREACHABLE, "chain status --node http://127.0.0.1:1 --timeout 1s --json",
                          "none of these nodes can be trusted")
        self.assertEqual(done.json["endpoints"][0]["verdict"], "silent")

    # --- validators ---

    def test_validators(self):
        ledger = self.network(validators=5)
        quiet, paused, phantom = ledger.validators[1:4]
        paused.status, paused.member = "PAUSED", False
        phantom.member = False  # ACTIVE by its record, and in no set
        ledger.signing[quiet.consensus] = (0, 17)
        for _ in range(4):
            ledger.produce()
        ledger.properties[13] = 2
        node = self.node(ledger)
        found = self.look("validators", node, more="--json").json
        self.assertEqual((found["records"], found["set"], found["active_in_set"], found["min_validators"]), (5, 3, 3, 2))
        self.assertEqual(found["live"], 3)
        by_name = {v["moniker"]: v for v in found["validators"]}
        self.assertEqual(sorted(by_name), ["v0", "v1", "v2", "v3", "v4"])
        self.assertEqual([by_name[name]["in_set"] for name in ("v0", "v2", "v3")], [True, False, False])
        self.assertEqual([by_name[name]["status"] for name in ("v0", "v2", "v3")], ["ACTIVE", "PAUSED", "ACTIVE"])
        self.assertEqual((by_name["v1"]["mischance"], by_name["v2"]["mischance"]), (17, None))
        self.assertEqual((by_name["v0"]["rank"], by_name["v0"]["power"], by_name["v0"]["signed_last"]), (5, 1, True))
        self.assertEqual(by_name["v0"]["account"], bech32("kira", ACCOUNT))
        table = self.look("validators", node)
        self.assertIn("5 records, 3 in the set, 3 ACTIVE and in the set", table.out)
        self.assertIn("min_validators is 2: 1 above it.", table.out)
        self.assertNotIn("KIP_54", table.out)
        self.assertIn(" 33.3 % ", table.out)  # of the voting power
        for least, said in ((4, "Counting ACTIVE validators, as KIP_54 does"), (5, "no more than min_validators"),
                            (6, "in KIP_54's low-validator state")):
            lower = self.look("validators", node, more=f"--min-validators {least}")
            self.assertIn(f"min_validators is {least}: {least - 3} below it.", lower.out)
            self.assertIn(said, lower.out)

    def test_validators_of_many_pages(self):
        ledger = self.network(validators=130)
        found = self.look("validators", self.node(ledger), more="--json").json
        self.assertEqual((found["records"], found["set"], found["active_in_set"]), (130, 130, 130))

    def test_validators_of_dcl(self):
        ledger = self.network("dcl")
        ledger.validators[2].status, ledger.validators[2].member, ledger.validators[2].by_admin = "DISABLED", False, False
        ledger.produce()
        node = self.node(ledger)
        found = self.look("validators", node, more="--chain dcl --json").json
        (out,) = [v for v in found["validators"] if not v["in_set"]]
        self.assertEqual((out["status"], out["by_trustees"], out["rank"]), ("PAUSED", True, None))
        self.assertIsNone(found["min_validators"])
        self.assertIn("PAUSED (trustees)", self.look("validators", node, more="--chain dcl").out)

    def test_names_do_not_reach_the_terminal(self):
        ledger = self.network()
        for v in ledger.validators:
            v.moniker = EVIL
        ledger.validators[1].moniker = "Grüße 世界"
        node = self.node(ledger)
        for topic in ("status", "validators", "plan"):
            self.look(topic, node)  # succeeds() looks for control characters
            self.look(topic, node, more="--json").json
        self.assertIn("Grüße 世界", self.look("validators", node).out)
        ledger.record = lambda v, usual=ledger.record: usual(v).replace(b"v0", b"\xff\xfe")
        ledger.validators[0].moniker = "v0"
        done = self.run_command(f"chain validators --node {node.server.url} --json")
        self.assertIn(done.status, (0, UNREACHABLE), done)

    # --- plan ---

    def test_plan(self):
        ledger = self.network()
        node = self.node(ledger)
        self.assertIn("Next plan: none", self.look("plan", node).out)
        self.assertEqual(self.look("plan", node, more="--json").json["next"], None)
        when = int(time.time()) + 3 * 86400 + 3600
        resource = (field(1, "sekai") + field(2, "https://x/y") + field(3, "v1.2") + field(4, "ab"))
        ledger.plans["next"] = field(1, field(1, "up1") + field(2, resource) + field(3, when)
                                     + field(4, "test-1") + field(5, "test-1") + field(8, 1) + field(11, 5))
        ledger.voters[5] = [v.account for v in ledger.validators[:3]]
        ledger.votes[5] = {ACCOUNT: 1, ledger.validators[1].account: 3}
        found = self.look("plan", node, more="--json").json
        self.assertEqual((found["next"]["name"], found["next"]["upgrade_time"], found["next"]["instate"]),
                         ("up1", when, True))
        self.assertEqual(found["next"]["resources"],
                         [{"id": "sekai", "url": "https://x/y", "version": "v1.2", "checksum": "ab"}])
        self.assertLess(abs(found["next"]["seconds_left"] - 3 * 86400 - 3600), 60)
        (ballot,) = found["ballots"]
        self.assertEqual((ballot["proposal"], ballot["votes"], ballot["yes"], ballot["scheduled"]), (5, 2, 1, True))
        self.assertEqual([who["moniker"] for who in ballot["not_yes"]], [  # by address
            v.moniker for v in sorted(ledger.validators[1:3], key=lambda v: v.consensus)])
        text = self.look("plan", node).out
        for part in ("Next plan: up1", "in 3d 00h", "the chain halts until its nodes run the new version", "https://x/y", "of these 1 YES", "NOT YES",
                     "sekai v1.2", 'looks wrong         file sekai: "ab" is not a checksum'):
            self.assertIn(part, text)
        self.assertNotIn("DANGER", text)
        ledger.validators[2].status = "PAUSED"
        self.assertIn("DANGER: 1 of these is PAUSED or JAILED", self.look("plan", node).out)
        (ballot,) = self.look("plan", node, more="--json").json["ballots"]
        self.assertEqual({who["moniker"]: who["fatal"] for who in ballot["not_yes"]},
                         {ledger.validators[1].moniker: False, ledger.validators[2].moniker: True})

    def test_a_plan_that_is_over(self):
        """Nothing is wrong about its time, nor about the chain that it led away from."""
        ledger = self.network(chain_id="test-2")
        ledger.plans["current"] = field(1, field(1, "up1") + field(3, 1700000000) + field(4, "test-1")
                                        + field(5, "test-2"))
        node = self.node(ledger)
        self.assertNotIn("looks wrong", self.look("plan", node).out)
        self.assertEqual(self.look("plan", node, more="--json").json["current"]["doubts"], [])

    def propose(self, ledger, number, kind, content, enacted=0, height=0):
        value = field(1, f"/kira.upgrade.{kind}") + field(2, content)
        ledger.proposals.append(field(1, number) + field(2, "Winter") + field(3, "First line\r\nsecond line")
                                + field(4, value) + field(7, field(1, enacted)) + field(9, height) + field(10, 4))

    def test_what_is_voted_on(self):
        """All that a proposal says, before anybody votes; and what no chain minds, and nobody can have meant."""
        ledger = self.network()
        for _ in range(4):
            ledger.produce()
        node, now = self.node(ledger), int(time.time())
        plan = field(1, "up2") + field(3, now + 3600) + field(4, "tset-1") + field(5, "test-1") + field(8, "By hand")
        self.propose(ledger, 7, "ProposalSoftwareUpgrade", plan + field(9, 1) + field(11, 1), enacted=now + 7200)
        self.propose(ledger, 8, "ProposalCancelSoftwareUpgrade", field(1, "up1"))
        found = self.look("plan", node, more="--json").json
        (ballot,), (cancel,) = found["ballots"], found["cancels"]
        self.assertEqual([ballot[key] for key in ("title", "description", "memo")],
                         ["Winter", "First line  second line", "By hand"])
        self.assertEqual((ballot["plan"]["kind"], cancel["name"], cancel["proposal"]), ("rolling", "up1", 8))
        shown = self.look("plan", node).out
        vote = f"tx vote --key-file key --node {node.server.url} --dry-run --option yes --proposal "
        for text in (shown, self.succeeds(vote + "7").err):
            for part in ("Winter", "First line  second line", "By hand", "the chain does not halt",
                         "old_chain_id is tset-1, but this chain is test-1", "before an accepted proposal takes effect"):
                self.assertIn(part, text)
        self.assertIn("Proposal 8 cancels up1", shown)
        self.assertIn('YES cancels the upgrade "up1"', self.succeeds(vote + "8").err)

    def test_a_time_before_the_enactment(self):
        """Proposals wait for a time and for a number of blocks; such a plan would vanish without a word."""
        ledger = self.network()
        for _ in range(4):
            ledger.produce()
        node, now = self.node(ledger), int(time.time())
        words = (f"tx submit-upgrade --key-file key --node {node.server.url} --dry-run --name up1 --old-chain-id test-1 "
                 "--new-chain-id test-1 --instate --upgrade-time ")
        wrong = "before an accepted proposal takes effect"
        self.assertIn(wrong, self.succeeds(words + f"{now + 500}").err)
        self.assertNotIn(wrong, self.succeeds(words + f"{now + 1000}").err)
        plan = self.succeeds(words.replace("--old-chain-id test-1 --new-chain-id test-1", "--json") + f"{now + 1000}").json["plan"]
        self.assertEqual((plan["old_chain_id"], plan["new_chain_id"]), ("test-1", "test-1"))
        ledger.properties[6] = 5 * 10 ** 6
        self.assertIn(wrong, self.succeeds(words + f"{now + 1000}").err)
        ledger.properties[4] = ledger.properties[6] = 2 ** 64 - 1
        self.assertIn("at 5195-", self.succeeds(words + f"{now + 1000}").err)

    def test_plan_of_dcl(self):
        ledger = self.network("dcl")
        ledger.plans["next"] = field(1, field(1, "p2") + field(2, field(1, -62135596800 % 2 ** 64))
                                     + field(3, ledger.height + 100) + field(4, "{}"))
        node = self.node(ledger)
        found = self.look("plan", node, more="--chain dcl --json").json
        self.assertEqual((found["next"]["name"], found["next"]["blocks_left"]), ("p2", 100))
        self.assertIn("100 blocks ahead", self.look("plan", node, more="--chain dcl").out)

    def test_what_trustees_decide(self):
        """How many have to approve, who has, and what became of the plans before; the chain keeps those for ever."""
        def plan(name, height, *more):
            return field(1, field(1, name) + field(2, field(1, -62135596800 % 2 ** 64)) + field(3, height)) + b"".join(more)
        ledger = self.network("dcl")
        who = [bech32("cosmos", number.to_bytes(20, "big")) for number in range(600)]
        ledger.trustees = [field(1, field(1, one)) + field(2, "Vendor") + (field(2, "Trustee") if number % 120 == 0 else b"")
                           for number, one in enumerate(who)]  # 5, on two pages
        ledger.proposals.append(plan("v4", ledger.height + 50, field(3, field(1, who[0])), field(4, field(1, who[1]))))
        ledger.approved = [plan("v1", 5), plan("v2", 7), plan("v3", 900)]
        ledger.rejected = [plan("v0", 3)]
        ledger.applied = {"v1": 5}
        ledger.plans["next"] = plan("v3", 900)
        node = self.node(ledger)
        found = self.look("plan", node, more="--chain dcl --json").json
        self.assertEqual((found["trustees"], found["needed"]), (5, 4))
        self.assertEqual([(one["name"], one["state"], one["applied"]) for one in found["decided"]],
                         [("v1", "applied", 5), ("v2", "replaced", None), ("v3", "scheduled", None), ("v0", "rejected", None)])
        self.assertEqual([ballot["given"] for ballot in found["ballots"] if not ballot["scheduled"]],
                         [[{"account": who[0], "vote": "approve"}, {"account": who[1], "vote": "reject"}]])
        shown = self.look("plan", node, more="--chain dcl").out
        for part in ("4 of 5 trustees have to approve", f"approves            {who[0]}", f"rejects             {who[1]}"):
            self.assertIn(part, shown)
        self.assertRegex(shown, r"v2 +7 +replaced\n")
        ledger.approved.insert(0, plan("v2.1", 9))  # the chain has them by name
        ledger.applied["v2.1"] = 9
        told = self.succeeds(f"upgrade history --chain dcl --node {node.server.url}").out
        self.assertRegex(told, r"v1 +PASS +block 5(?s:.*)v2\.1 +PASS +block 9(?s:.*)v3 +scheduled +block 900 ")
        self.assertIn("\n? ---------> v1 (PASS) ---------> v2.1 (PASS)\n", told)
        ledger.rejected.append(plan("v5", 950))  # dcld up to 1.5.2 schedules what is rejected
        ledger.plans["next"] = plan("v5", 950)
        self.assertRegex(self.look("plan", node, more="--chain dcl").out, r"v0 +3 +rejected\nv5 +950 +scheduled\n")
        ledger.trustees = []
        self.assertNotIn("needed", self.look("plan", node, more="--chain dcl --json").json)

    def test_what_is_voted_on_is_shown(self):
        """All of it before the vote, and in three lines beside it."""
        checksum = "c0" * 32
        info = json.dumps({"binaries": {"linux/amd64": f"https://x/dcld?checksum=sha256:{checksum}"}})
        ledger = self.network("dcl")
        plan = (field(1, "p3") + field(2, field(1, -62135596800 % 2 ** 64)) + field(3, ledger.height + 50)
                + field(4, info))
        ledger.proposals.append(field(1, plan))
        node = self.node(ledger)
        (ballot,) = self.look("plan", node, more="--chain dcl --json").json["ballots"]
        self.assertEqual((ballot["plan"]["height"], ballot["plan"]["doubts"]), (ledger.height + 50, []))
        self.assertEqual(ballot["plan"]["files"], [
            {"id": "linux/amd64", "version": "", "checksum": checksum, "url": "https://x/dcld"}])
        self.assertIn(checksum, self.look("plan", node, more="--chain dcl").out)
        vote = f"tx approve-upgrade --chain dcl --key-file key --node {node.server.url} --dry-run --name "
        notes = "".join(self.succeeds(vote + "p3").notes)
        for part in ('"p3" at height', "50 blocks ahead", checksum, "the chain id stays"):
            self.assertIn(part, notes)
        self.assertIn("no upgrade of this name", "".join(self.succeeds(vote + "p4").notes))

    # --- properties ---

    def test_properties(self):
        node = self.node(self.network())
        found = self.look("properties", node, more="--json").json
        self.assertEqual((found["properties"]["min_tx_fee"], found["properties"]["min_validators"]), (100, 2))
        self.assertEqual(found["properties"]["vote_quorum"], "0.330000000000000000")
        self.assertIn({"transaction_type": "activate", "execution_fee": 100, "failure_fee": 1000}, found["fees"])
        self.assertIn(["activate", "100", "1000"], self.rows(self.look("properties", node)))
        self.fails(WRONG, f"chain properties --chain dcl --node {node.server.url}", "KIRA's")

    def test_refusals_are_told_once(self):
        def refuse(_):
            raise RpcError("no such\x1b[2J thing")
        node = self.node(self.network())
        node.server.routes["commit"] = refuse
        done = self.fails(UNREACHABLE, f"chain validators --node {node.server.url}", "no such?[2J thing")
        self.assertEqual(done.err.count("no such"), 1, done)

    # --- usage ---

    def test_usage(self):
        self.fails(WRONG, "chain", "name a topic")
        self.fails(WRONG, "chain statsu", "did you mean 'status'?")
        self.fails(WRONG, "chain status --jsn", "did you mean '--json'?")
        self.fails(WRONG, "chain status --json=2", "--json takes no value")
        self.fails(WRONG, "chain status --node", "--node: its value is missing")
        self.fails(WRONG, "chain status --node ftp://x", "--node", "expected a URL")
        self.fails(WRONG, ["chain", "status", "--config", ""], "--config: it is empty")
        self.fails(WRONG, "chain status --ca-file none.pem --node https://127.0.0.1:1", "none.pem")
        self.assertIn("properties", self.succeeds("chain --help").out)
        self.assertIn("--others URLS", self.succeeds("chain validators --help").out)


if __name__ == "__main__":
    cli_case.main()
