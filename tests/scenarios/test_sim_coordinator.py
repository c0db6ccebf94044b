"""Tests what a coordinator asks `stagger sim` before an upgrade: KIRA's votes, validators by name,
a broken release, and that the answer is one plain sentence.

pytest tests/scenarios/test_sim_coordinator.py
"""

import base64
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from tests import SOURCE
from tests.scenarios.test_sim_planning import STAGGER, Row, list_assumptions, simulate
from tests.support.bech32 import bech32
from tests.support.past_chain import PastChain, make_address, make_public_key
from tests.support.protobuf import field
from tests.support.rpc_server import RpcServer

NAMES = ["Alpha", "Beta, Inc.", "Gamma | one", "Müller", *(f"v{i}" for i in range(4, 12))]
STATES = ["ACTIVE"] * 7 + ["PAUSED", "PAUSED", "JAILED", "INACTIVE"]
KIRA = "--genesis kira.csv --upgrade switch --halt 5m --prepare 1m"
COSMOS = "--genesis net.csv --upgrade switch"
FATAL = "a paused or jailed validator has not voted YES"


def setUpModule() -> None:
    folder = tempfile.TemporaryDirectory(prefix="stagger-coordinator-")
    unittest.addModuleCleanup(folder.cleanup)
    unittest.addModuleCleanup(os.chdir, os.getcwd())
    os.chdir(folder.name)
    Path("net.csv").write_text(
        "name,power\n" + "".join(f'"{name}",{100 - i}\n' for i, name in enumerate(NAMES)),
        encoding="utf-8",
    )
    Path("kira.csv").write_text(
        "name,power,status\n" + "".join(f"v{i},1,{one}\n" for i, one in enumerate(STATES))
    )


def read_page(words: str, status: int = 0) -> Row:
    """Runs `stagger sim`, and returns the data of its page."""
    simulate(f"{words} --html page.html", status)
    page = Path("page.html").read_text(encoding="utf-8")
    return json.loads(page.split('id="data">')[1].split("</script>")[0])


def read_trace() -> list[Row]:
    return list(map(json.loads, Path("trace").read_text(encoding="utf-8").splitlines()))


def make_kira_node(min_validators: int) -> dict[str, Any]:
    """Returns the routes of a node whose chain has the validators of STATES."""
    chain = PastChain([1] * STATES.count("ACTIVE"), blocks=25)
    chain.program = "SekaiApp"
    records = b"".join(
        field(
            1,
            field(1, bech32("kira", bytes([i + 1] * 20)))
            + field(2, bech32("kiravaloper", bytes([i + 1] * 20)))
            + field(3, f"PubKeyEd25519{{{make_public_key(i).hex().upper()}}}")
            + field(4, make_address(i))
            + field(5, f"v{i}")
            + field(6, state),
        )
        for i, state in enumerate(STATES)
    )
    properties = field(3, "33" + "0" * 16) + field(12, "5" + "0" * 17) + field(13, min_validators)
    values = {
        "/kira.staking.Query/Validators": records,
        "/kira.gov.Query/NetworkProperties": field(1, properties),
    }

    def answer_query(params: Row) -> Row:
        response = chain.staking(params)["response"]
        if value := values.get(params["path"]):
            response |= {"code": 0, "codespace": "", "value": base64.b64encode(value).decode()}
        return {"response": response}

    return chain.routes() | {"abci_query": answer_query}


class Votes(unittest.TestCase):
    def test_only_a_paused_or_jailed_validator_without_a_yes_stops_the_chain(self) -> None:
        for who, absent in (("v0", 0), ("v10", 0), ("v7", 1), ("v9", 1), ("v0,v7,v8,v9,v10", 3)):
            rows, said = simulate(f"{KIRA} --no-vote {who}", 5 if absent else 0)
            self.assertEqual(
                (rows[0]["stopped_why"], [one["validators"] for one in rows[0]["missing"]]),
                (FATAL, [absent]) if absent else (None, []),
                who,
            )
            self.assertEqual(f"The chain stops for good, since {FATAL}." in said, absent > 0)
            self.assertIn("has to vote YES or return to the set", said)

    def test_a_fraction_is_the_probability_for_each_of_them(self) -> None:
        """With three of them, 1 - 0.7^3 of the runs stop."""
        rows, said = simulate(f"{KIRA} --no-vote 30% --runs 60")
        stops = sum(row["chain_stopped_for_good"] for row in rows[:-1])
        low, high = rows[-1]["long_halt_interval"]
        self.assertTrue(low < 1 - 0.7**3 < high, stops)
        self.assertIn(f"The chain stops for good in {stops} of 60 runs, since {FATAL}.", said)
        self.assertNotIn("without effect", simulate(f"{KIRA} --no-vote 1% --runs 1")[1])

    def test_an_empty_set_stops_the_chain(self) -> None:
        row = simulate("--validators 4 --upgrade fork --no-vote 100%", 5)[0][0]
        self.assertIn("no validator in the set has voted YES", row["unfinished_why"])

    def test_an_answer_that_depends_on_unknown_votes_is_not_green(self) -> None:
        proviso = "but only if all 3 paused or jailed validators have voted YES."
        for more in ("--runs 20", "--runs 2 --vary start=1s,2s"):
            answer = read_page(f"{KIRA} {more}")["answer"]
            self.assertTrue(answer["headline"].endswith(proviso), answer["headline"])
            self.assertFalse(answer["good"])
            self.assertIn("stops the chain for good", answer["findings"][0])
        run = read_page(f"{KIRA} --strategy draw")["runs"][0]
        self.assertTrue(run["is_conditional"] and run["sentences"][0].endswith(proviso))

    def test_every_upgrade_of_kira_names_the_risk_and_no_other_run_does(self) -> None:
        for words, is_named in (
            (KIRA, True),
            (f"{KIRA} --quiet", True),
            ("--validators 4 --upgrade fork", True),
            ("--validators 4 --upgrade fork --runs 2", True),
            ("--validators 4 --upgrade fork --runs 2 --vary lost=0,1", True),
            ("--genesis kira.csv --reboot 10s", False),
            (f"{KIRA} --chain cosmos", False),
            (f"{KIRA} --chain dcl --no-vote v7", False),
        ):
            said = simulate(words)[1]
            found = re.search(r"paused or jailed[^.]* YES[^.]* stops the chain for good", said)
            self.assertEqual(bool(found), is_named, said)

    def test_shards_give_the_same_answer(self) -> None:
        for more in ("", "--no-vote 30%"):
            words = f"{KIRA} {more} --seeds 1..6"
            for part in (1, 2):
                rows = simulate(f"{words} --shard {part}/2", 5 if more else 0)[0]
                rows[0]["wall_s"] = 0.00009  # which Python writes with an exponent
                Path(f"{part}.json").write_text("".join(json.dumps(row) + "\n" for row in rows))
            merged = simulate("--merge 1.json 2.json", 5 if more else 0)[1]
            whole = simulate(f"{KIRA} {more} --runs 6")[1]
            self.assertEqual(merged.split("Repeat this")[0], whole.split("Repeat this")[0])

    def test_a_genesis_shows_its_set_and_its_votes(self) -> None:
        """Of its three validators one is active, one inactive, and one paused after a NO."""
        text = Path(SOURCE, "tests/corpus/fuzz_genesis/kira.json").read_text(encoding="utf-8")
        words = "--genesis - --upgrade switch --min-validators 1"
        rows, said = simulate(words, 5, text)
        self.assertIn("1 validator in the set and 2 outside", said)
        self.assertIn("1 validator is left out, paused without a YES", said)
        self.assertEqual(list_assumptions(rows[0])["no-vote"], ("from the genesis", "measured"))
        voted = simulate(words, 0, text.replace("VOTE_OPTION_NO", "VOTE_OPTION_YES"))[1]
        self.assertNotIn("only if", voted)
        self.assertIn("only if", simulate(f"{words} --no-vote 0", 0, text)[1])

    def test_a_node_shows_who_is_paused_or_jailed(self) -> None:
        with RpcServer(make_kira_node(1)) as server:
            rows, said = simulate(f"--node {server.url} --upgrade switch")
            simulate(f"--node {server.url} --upgrade switch --no-vote v9", 5)
        self.assertRegex(said, r"2 validators are left out, paused: (v7; v8|v8; v7)\.")
        self.assertEqual(list_assumptions(rows[0])["paused-or-jailed"], ("3", "measured"))

    def test_min_validators_comes_from_the_node(self) -> None:
        for chains, more, floor, done in (
            (6, "", 6, 7),
            (1, "", 5, 7),
            (9, "", 7, 0),
            (9, "--min-validators 6", 6, 7),
        ):
            with RpcServer(make_kira_node(chains)) as server:
                rows, said = simulate(f"--node {server.url} --reboot 10s {more}")
            self.assertEqual((rows[0]["floor"], rows[0]["done"]), (floor, done))
            origin = list_assumptions(rows[0])["min-validators"][1]
            self.assertEqual(origin, "given" if more else "measured")
            self.assertEqual("min_validators is 9, above the 7" in said, done == 0)


class Readiness(unittest.TestCase):
    def test_one_run_has_the_count_and_the_margin_in_the_agents_words(self) -> None:
        for words, count, unchecked in (
            ("", "5 of 5 validators are ready, and 4 are needed: 1 to spare", False),
            ("--lost 1", "4 of 5 validators are ready, and 4 are needed: none to spare", True),
            ("--no-agent 40%", "3 of 5 validators are ready, and 4 are needed: 1 too few", True),
            ("--no-vote 20%", "4 of 4 validators are ready, and 3 are needed: 1 to spare", False),
        ):
            said = simulate(f"--validators 5 --upgrade fork {words}")[1]
            self.assertIn(f"At the halt, {count}.", said)
            self.assertEqual("Not checked:" in said, unchecked, said)


class Names(unittest.TestCase):
    def test_exactly_those_have_no_agent_in_every_kind_of_run(self) -> None:
        named = f"--genesis net.csv --no-agent 'v7, beta, inc.,{NAMES[2]}' --trace trace"
        for chain in ("cosmos", "kira", "dcl"):
            simulate(f"{named} --chain {chain} --reboot 10s")
            validators = read_trace()[0]["validators"]
            self.assertEqual(
                [one["validator"] for one in validators if not one["agent"]], [1, 2, 7]
            )
        simulate(f"{named} --chain kira --upgrade switch --people 1m")
        by_hand = [one["validator"] for one in read_trace() if one.get("role") == "by-hand"]
        self.assertEqual(by_hand, [1, 2, 7])

    def test_names_that_a_repeated_option_replaces_get_a_note(self) -> None:
        for option, amount in (("--lost", "1"), ("--no-agent", "10%"), ("--no-vote", "10%")):
            note = f"{option}: only the last one counts"
            self.assertIn(note, simulate(f"{KIRA} {option} v1 {option} v2")[1])
            self.assertIn(note, simulate(f"{KIRA} {option} {amount} {option} v2")[1])
            self.assertNotIn(note, simulate(f"{KIRA} {option} v1 {option} v1")[1])

    def test_exactly_those_are_lost(self) -> None:
        for words in ("--chain cosmos", "--upgrade switch"):
            row = simulate(f"--genesis net.csv {words} --slashing 20,50% --lost v9 --reboot 5s")[0][
                0
            ]
            self.assertEqual(row["jailed_named"], [{"validator": 9, "moniker": "v9"}], words)
        simulate("--genesis kira.csv --lost v3 --reboot 10s --trace trace")
        self.assertEqual({one["validator"] for one in read_trace() if one.get("fault")}, {3})

    def test_it_matters_who_is_named(self) -> None:
        """The four heaviest hold a third of the power, and the four lightest do not."""
        simulate(f"{COSMOS} --lost v8,v9,v10,v11")
        simulate(f"{COSMOS} --lost top4 --until 2h", 5)
        said = simulate(f"{COSMOS} --no-agent top4 --runs 2")[1]
        self.assertIn("4 validators with 34.7 % of the voting power work by hand", said)

    def test_a_file_as_people_save_it(self) -> None:
        lines = ["Alpha", "Beta, Inc.", "Müller"]
        table = [
            "Who is missing",
            "",
            "Nr;Moniker;Contact",
            "1;Alpha;v5",
            '2;"Beta, Inc.";',
            "3;Müller;",
        ]
        for text, encoding in (
            ("\n".join(lines), "utf-8"),
            ("\r\n\r\n".join(lines), "utf-8-sig"),
            ("\r\n".join(["name", *lines, "ALPHA"]), "utf-16"),
            ("# late\n" + "".join(f"- {one} \n" for one in lines), "utf-8"),
            (", ".join(f'"{one}"' for one in lines), "utf-8"),
            ("".join(f"{one}\t100\n" for one in lines), "utf-8"),
            ("\n".join(table), "utf-8"),
        ):
            Path("who.txt").write_bytes(text.encode(encoding))
            for value in ("@who.txt", "who.txt"):
                said = simulate(f"{COSMOS} --lost {value}")[1]
                self.assertIn("26.1 % of the voting power: Alpha, Beta, Inc., Müller)", said, text)

    def test_a_wrong_name_is_refused_with_its_place(self) -> None:
        Path("typo.txt").write_text("Alpha\n\nv4, Alpah\n")
        Path("old.txt").write_bytes("Müller\n".encode("cp1252"))
        Path("large.txt").write_text("Alpha\n" * 200_000)
        for value, cause in (
            ("Alpah", "did you mean 'Alpha'?"),
            ("@typo.txt", "'typo.txt', line 3: no validator in the set is called 'Alpah'"),
            ("@old.txt", "save the file as UTF-8"),
            ("@large.txt", "1048576 bytes"),
            ("@none.txt", "cannot be read"),
            ("none.txt", "a file that exists"),
            ("top13", "no 'top13' among 12"),
            ("1.5", "or names of validators"),
            ("Mu\u0308ller", "whose accent is a separate character"),
            ("nan", "or names of validators"),
            ("'5 x'", "no validator in the set is called '5 x'"),
            ("\x01", "no validator in the set is called"),
        ):
            for option in ("--lost", "--no-agent"):
                self.assertIn(cause, simulate(f"{COSMOS} {option} {value}", 1)[1])

    def test_a_list_without_a_member_gets_a_note(self) -> None:
        self.assertIn("--lost: it names no validator in the set", simulate(f"{KIRA} --lost v9")[1])

    def test_the_file_is_part_of_the_configuration(self) -> None:
        worlds = set()
        for name in ("v4", "v5"):
            Path("one.txt").write_text(name)
            rows = simulate(f"{COSMOS} --lost @one.txt --seeds 1..2 --shard 1/2")[0]
            worlds.add(rows[-1]["shard"]["world"])
        self.assertEqual(len(worlds), 2)
        self.assertIn("is an input", simulate(f"{COSMOS} --lost @one.txt --csv one.txt", 1)[1])

    def test_a_shrunk_scenario_keeps_the_names(self) -> None:
        simulate(f"{KIRA} --no-vote v7 --shrink small.scn", 5)
        self.assertEqual(simulate("--scenario small.scn", 5)[0][0]["stopped_why"], FATAL)


class BadVersion(unittest.TestCase):
    def test_a_broken_release_is_rolled_back(self) -> None:
        rows, said = simulate("--validators 7 --upgrade fork --bad-version 100% --runs 3")
        self.assertEqual([(row["attempt"], row["done"]) for row in rows[:-1]], [(1, 7)] * 3)
        self.assertIn("the network returns to the old version, in 3 of 3 runs.", said)
        self.assertNotIn("without effect", said)

    def test_operators_who_follow_the_return_sooner_than_the_upgrade_finish_it(self) -> None:
        row = simulate("--validators 10 --upgrade fork --bad-version 100% --no-agent 20%")[0][0]
        self.assertEqual((row["came"], row["finished"], row["cut_short"]), (10, True, False))

    def test_a_few_hosts_are_missing_whether_they_exit_or_hang(self) -> None:
        for words in (COSMOS, "--validators 12 --upgrade switch --chain dcl"):
            rows, said = simulate(f"{words} --bad-version 25% --until 3h --runs 3")
            for row in rows[:-1]:
                self.assertEqual(sum(one["validators"] for one in row["missing"]), 3, words)
                self.assertLess(row["standstill_s"], 600)
            self.assertIn("To do: a version that works", said)
            self.assertIn("The chain continues, but some validators do not come back", said)

    def test_only_kira_returns(self) -> None:
        for words in (COSMOS, "--validators 12 --upgrade switch --chain dcl"):
            row = simulate(f"{words} --bad-version 100% --until 3h", 5)[0][0]
            self.assertEqual((row["came"], row["done"]), (0, 0), words)

    def test_dcl_returns_only_if_a_scenario_asks(self) -> None:
        dcl = "--validators 7 --upgrade switch --chain dcl --runs 4"
        for words in ("--no-agent 60% --people 3h", "--late top3:2h", "--start 50m"):
            rows = simulate(f"{dcl} {words}")[0][:-1]
            self.assertEqual({row["attempts"] for row in rows}, {1}, words)

    def test_a_return_of_dcl_is_called_the_work_of_its_operators(self) -> None:
        panic = f"--scenario '{SOURCE}/sim/scenarios/dcl-panic.scn'"
        for words, is_said in (
            (panic, True),
            (f"{panic} --runs 2", True),
            (f"{panic} --runs 2 --vary validators=7,10", True),
            ("--validators 7 --upgrade switch --chain dcl", False),
            ("--validators 7 --upgrade fork --bad-version 100%", False),
        ):
            said = simulate(words)[1]
            self.assertEqual("agents do not return by themselves" in said, is_said, said)

    def test_with_restarts_afterwards_it_is_about_those(self) -> None:
        words = "--validators 4 --upgrade fork --then-reboot --reboot 10s --bad-version 100%"
        self.assertEqual(simulate(words)[0][0]["attempt"], 0)


class Wording(unittest.TestCase):
    def test_the_answer_is_one_sentence_in_plain_words(self) -> None:
        hours = f"{COSMOS} --no-agent 60% --zones CET --runs 8"
        for words, opening in (
            ("--validators 7 --reboot 10s --compare", "7 of 7 validators restart within"),
            ("--validators 7 --reboot 10s --compare --runs 2", "The restarts typically take"),
            ("--validators 7 --upgrade fork --compare", "The chain runs on the new version"),
            (f"{COSMOS} --slashing 100,5% --runs 3", "The chain typically halts for"),
            (f"{COSMOS} --no-agent 40% --runs 3", "The chain typically halts for"),
            (f"{COSMOS} --vary no-agent=0,60% --runs 8", "The chain halts for over 30m in 8 of"),
            (f"{hours} --vary utc-hour=9,22", "The best hour is 9 UTC"),
            (f"{hours} --vary utc-hour=9,10", "No hour is clearly better"),
            (f"{hours} --vary utc-hour=9,22 --vary start=1s", "The best hour is 9 UTC with start"),
        ):
            done = subprocess.run(
                [STAGGER, "sim", *words.split()], capture_output=True, text=True, check=True
            )
            text = done.stdout.split("\n\n", 1)[1] if "--genesis" in words else done.stdout
            answer = " ".join(text.split("\n\n")[0].split())
            self.assertTrue(answer.startswith(opening), answer)
            self.assertNotRegex(answer, r"\. [A-Z]")
            self.assertNotRegex(text, r"makespan|136m|\bdraw\b|\b0 of \d|lost 0|(?m: +$)")

    def test_stagger_is_a_name_of_its_strategy_and_files_keep_the_old_one(self) -> None:
        row = simulate("--validators 4 --reboot 10s --strategy stagger")[0][0]
        self.assertEqual(row["strategy"], "draw")
