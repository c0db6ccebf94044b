"""Tests the questions that planners ask `stagger sim`, and what it says about its own result.

pytest tests/scenarios/test_sim_planning.py
"""

import json
import os
import random
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from tests.support.past_chain import PastChain
from tests.support.rpc_server import RpcServer

STAGGER = os.environ.get("STAGGER", "")
NAMES = ["Alpha", "Beta, Inc.", "Gamma: one", *(f"v{i}" for i in range(3, 12))]
UPGRADE = "--genesis net.csv --upgrade switch"
Row = dict[str, Any]


def simulate(words: str, status: int = 0, given: str | None = None) -> tuple[list[Row], str]:
    """Runs `stagger sim`, asserts its exit status, and returns its rows and its text for people, in
    one line."""
    done = subprocess.run(
        [STAGGER, "sim", *shlex.split(words), "--json", "-"],
        input=given,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == status, (words, done.stderr)
    return [json.loads(line) for line in done.stdout.splitlines()], " ".join(done.stderr.split())


def replay(chain: PastChain, words: str = "") -> tuple[list[Row], str]:
    with RpcServer(chain.routes()) as server:
        return simulate(f"--replay {server.url} {words}")


def list_assumptions(row: Row) -> dict[str, tuple[str, str]]:
    return {one["key"]: (one["value"], one["origin"]) for one in row["assumptions"]}


def setUpModule() -> None:
    folder = tempfile.TemporaryDirectory(prefix="stagger-planning-")
    unittest.addModuleCleanup(folder.cleanup)
    unittest.addModuleCleanup(os.chdir, os.getcwd())
    os.chdir(folder.name)
    Path("net.csv").write_text(
        "name,power\n" + "".join(f'"{name}",{100 - i}\n' for i, name in enumerate(NAMES))
    )


class Questions(unittest.TestCase):
    def test_who_is_late_by_name(self) -> None:
        by_number = simulate(f"{UPGRADE} --digest --late 0,2:1h")[0][0]["trace_sha256"]
        self.assertEqual(
            simulate(f"{UPGRADE} --digest --late 'alpha, Gamma: one:1h'")[0][0]["trace_sha256"],
            by_number,
        )
        self.assertIn(
            "(Beta, Inc., 8.7 % of the voting power)",
            simulate(f"{UPGRADE} --late 'Beta, Inc.:1h'")[1],
        )
        self.assertIn("did you mean 'Beta, Inc.'?", simulate(f"{UPGRADE} --late beta:1h", 1)[1])

    def test_nobody_else_is_late_than_who_was_asked_for(self) -> None:
        for who in ("13th", "top13"):
            self.assertIn(f"no '{who}' among 12", simulate(f"{UPGRADE} --late {who}:1h", 1)[1])
        self.assertIn("all are late by one time", simulate(f"{UPGRADE} --late v3:1h,v4:2h", 1)[1])
        self.assertIn(
            "only the last one counts", simulate(f"{UPGRADE} --late v3:1h --late v4:2h")[1]
        )

    def test_options_that_do_less_than_they_say_get_a_note(self) -> None:
        self.assertIn(
            "there are only 12 validators", simulate(f"{UPGRADE} --vary lost=0,13 --runs 1")[1]
        )
        self.assertIn("nobody restarts", simulate("--genesis net.csv --no-agent 100%")[1])

    def test_a_grid_of_values_with_commas(self) -> None:
        self.assertIn(
            "put semicolons",
            simulate(f"{UPGRADE} --vary start=lognormal:5s,0.4,lognormal:9s,0.2 --runs 1", 1)[1],
        )
        self.assertEqual(
            len(
                simulate(f"{UPGRADE} --vary 'start=lognormal:5s,0.4;lognormal:9s,0.2' --runs 1")[0]
            ),
            4,
        )

    def test_a_grid_reads_each_of_its_tables_aloud(self) -> None:
        Path("other.csv").write_text("name,power\nA,5\nB,4\nC,\n")
        said = simulate("--upgrade switch --vary genesis=net.csv,other.csv --runs 1")[1]
        self.assertRegex(said, r"12 validators.* 2 validators.*without a power: C")

    def test_who_is_jailed(self) -> None:
        """500 of 1,000 blocks may be missed, which with the rounds that Alpha misses are 53
        minutes."""
        for late, named in (("45m", []), ("70m", [{"validator": 0, "moniker": "Alpha"}])):
            self.assertEqual(
                simulate(f"{UPGRADE} --slashing 1000,50% --late Alpha:{late}")[0][0][
                    "jailed_named"
                ],
                named,
            )
        # a halt has no blocks to miss
        self.assertEqual(
            simulate(f"{UPGRADE} --slashing 1000,50% --late top5:9h")[0][0]["jailed"], 0
        )
        rows, said = simulate(f"{UPGRADE} --slashing 1000,50% --lost 2")
        self.assertEqual((rows[0]["jailed"], rows[0]["jailed_named"]), (2, []))
        self.assertRegex(said, "2 (validators, )?drawn by chance")
        self.assertEqual(
            simulate("--genesis net.csv --slashing 100,50% --reboot list:1m,10m,1m")[0][0][
                "jailed"
            ],
            4,
        )

    def test_the_window_comes_from_the_chain(self) -> None:
        chain = PastChain([100] * 8, blocks=30)
        chain.slashing = (200, 0.05)
        chain.away(3, 0, 30)
        with RpcServer(chain.routes()) as server:
            row = simulate(f"--node {server.url} --upgrade switch")[0][0]
        self.assertEqual(
            (list_assumptions(row)["slashing"], [one["moniker"] for one in row["jailed_named"]]),
            (("200,5%", "measured"), ["val-3"]),
        )
        params = {"signed_blocks_window": "100", "min_signed_per_window": "0.500000000000000000"}
        Path("g.json").write_text(
            json.dumps(
                {
                    "chain_id": "a-1",
                    "app_state": {"slashing": {"params": params}},
                    "validators": [{"address": f"{i:040x}", "power": "5"} for i in range(8)],
                }
            )
        )
        self.assertEqual(
            list_assumptions(simulate("--genesis g.json --upgrade switch")[0][0])["slashing"],
            ("100,50%", "measured"),
        )

    def test_which_hour_is_best(self) -> None:
        """Operators at UTC+9 sleep from 14:00 to 22:00 UTC."""
        words = f"{UPGRADE} --no-agent 100% --people 10m --start 1s --backup 1s"
        for hour, minutes in ((3, 10), (13, 10), (14, 490), (21, 70)):
            self.assertAlmostEqual(
                simulate(f"{words} --zones JST --utc-hour {hour}")[0][0]["standstill_s"] / 60,
                minutes,
                delta=1,
            )
        said = simulate(f"{words} --zones UTC+9 --utc-hour best --runs 8")[1]
        good = re.search(
            r"best hour is (\d+):00 UTC: [^.]*\. As good, within chance: (.*?)\.", said
        )
        assert good, said
        self.assertEqual(
            {int(good[1]), *map(int, re.findall(r"(\d+):00", good[2]))}, {22, 23, *range(14)}
        )
        self.assertIn("pass --zones", simulate(f"{words} --utc-hour best", 1)[1])

    def test_time_zones_from_a_table(self) -> None:
        table = "name,power,Time zone\n" + "".join(f"v{i},{100 + i},UTC-05:30\n" for i in range(4))
        words = (
            "--genesis - --upgrade switch --no-agent 100% --people 10m --start 1s --backup 1s "
            "--utc-hour 12"
        )
        self.assertAlmostEqual(simulate(words, given=table)[0][0]["standstill_s"] / 60, 40, delta=1)
        self.assertAlmostEqual(
            simulate(words + " --zones v1@CET,v2@CET,v3@CET", given=table)[0][0]["standstill_s"]
            / 60,
            10,
            delta=1,
        )

    def test_a_grid_runs_enough(self) -> None:
        """It reads its pipe once, and plays more runs where the result is less certain."""
        rows, said = simulate(
            "--genesis - --upgrade switch --until 70m --vary lost=0,4",
            given=Path("net.csv").read_text(),
        )
        self.assertEqual([row["runs"] for row in rows if "summary" in row], [100, 400])
        self.assertIn("0.0 % 0.0 to 3.7 % 100", said)

    def test_no_ranking_by_luck(self) -> None:
        said = simulate("--genesis net.csv --reboot 1m --lost 1 --runs 10")[1]
        self.assertNotRegex(said, r"Beta|Gamma|\bv\d")
        self.assertIn(
            "no clear difference", simulate(f"{UPGRADE} --vary late=v5:1m,v6:1m,v7:1m --runs 10")[1]
        )

    def test_a_list_of_restart_times_names_nobody_whom_chance_has_hit(self) -> None:
        for chance in ("--lost 1", "--fail 30%"):
            said = simulate(
                f"--genesis net.csv --reboot list:60s,70s --slashing 1000,0.5 --runs 6 {chance}"
            )[1]
            self.assertRegex(said, "would be jailed in [1-6] of 6")
            self.assertNotIn("Jailed in", said)

    def test_a_cut_list_of_the_jailed_says_so(self) -> None:
        for count in (12, 30):
            said = simulate(
                f"--chain cosmos --validators {count} --reboot list:300s,310s --slashing 20,0.5 "
                "--runs 2 --strategy draw"
            )[1]
            self.assertEqual("the list of names is cut" in said, count > 24)

    def test_few_runs_compare_nothing(self) -> None:
        for words in (
            "--vary strategy=draw,chat",
            "--no-agent 40% --zones CET --vary utc-hour=3,12",
        ):
            said = simulate(f"{UPGRADE} {words} --runs 2")[1]
            self.assertIn("too few to compare", said)
            self.assertNotRegex(said, "no clear difference|clearly better|best hour")

    def test_an_option_that_is_also_varied_gets_a_note(self) -> None:
        self.assertIn(
            "--lost: without effect since --vary",
            simulate(f"{UPGRADE} --lost 1 --vary lost=0,2 --runs 1")[1],
        )
        for words in ("--vary lost=0,2", "--no-agent 40% --zones CET --utc-hour best"):
            self.assertNotIn("without effect", simulate(f"{UPGRADE} {words} --runs 1")[1])

    def test_a_grid_gives_every_reason(self) -> None:
        rows, said = simulate(
            "--validators 7 --upgrade switch --halt 2m --until 20m --vary faults=upgrade --runs 10"
        )
        counts = re.findall(r"(\d+) of 10 runs do not finish, since", said)
        self.assertGreater(len(counts), 1)
        self.assertEqual(sum(map(int, counts)), 10 - rows[-1]["finished"])


class Headlines(unittest.TestCase):
    def test_the_guesses_stand_next_to_the_figure(self) -> None:
        for words, guess in (
            (
                "--no-agent 40% --people within:1h",
                "40% of the validators work by hand, and an operator takes up to 1h to act.",
            ),
            ("--lost 2", "every validator has an agent, and 2 of the validators are lost."),
            (
                "--vary no-agent=10%,40% --people day",
                "operators act between 9:00 and 17:00 of their time zone.",
            ),
        ):
            said = simulate(f"{UPGRADE} {words} --runs 2")[1]
            self.assertIn(f"This assumes that {guess}", said.split("The total time is")[0])

    def test_sleep_is_named_as_a_guess(self) -> None:
        said = simulate(f"{UPGRADE} --no-agent 40% --zones CET --runs 2")[1]
        self.assertRegex(said, r"This assumes [^.]* operators sleep in the hours 23")

    def test_a_table_explains_its_words(self) -> None:
        self.assertIn("The total time is how long", simulate("--validators 8 --runs 2")[1])
        self.assertIn("The floor is the least", simulate("--validators 8")[1])

    def test_restarts_lead_with_their_duration_unless_they_break_the_floor(self) -> None:
        for words, opening in (
            ("--runs 2", "The restarts typically take"),
            ("--runs 2 --vary reboot=10s,20s", "The median total time"),
            ("--runs 2 --strategy all-at-once --reboot 1h", "The floor is broken"),
        ):
            simulate(f"--validators 8 {words} --html page.html")
            self.assertIn(f'"headline":"{opening}', Path("page.html").read_text(encoding="utf-8"))

    def test_the_advice_on_voting_power_can_be_followed(self) -> None:
        words = f"{UPGRADE} --no-agent 50% --runs 20"
        advice = re.search(r"not of the validators[^;]*; pass (--vary \S+)", simulate(words)[1])
        assert advice
        cells = [row for row in simulate(f"{words} {advice[1]}")[0] if "summary" in row]
        self.assertLess(cells[0]["long_halt_probability"], 0.05)

    def test_a_grid_plays_until_the_chance_of_a_long_halt_is_known(self) -> None:
        cell = simulate(f"{UPGRADE} --vary no-agent=34%")[0][-1]
        self.assertTrue(0.2 < cell["long_halt_probability"] < 0.8, cell["long_halt_probability"])
        low, high = cell["long_halt_interval"]
        self.assertTrue(cell["runs"] == 400 or high - low <= 0.1, cell["runs"])


class Ends(unittest.TestCase):
    def test_no_help_is_promised_that_the_runs_do_not_show(self) -> None:
        self.assertIn(
            "not rarer than 1 in 20 even if all",
            simulate(f"{UPGRADE} --runs 20 --no-agent 60% --prepare 70m")[1],
        )
        self.assertNotIn("unattended", simulate(f"{UPGRADE} --runs 20 --until 61m")[1])

    def test_an_absent_validator_does_not_upgrade_unattended(self) -> None:
        for absent in ("--lost Alpha", "--late Alpha:24h"):
            row = simulate(f"{UPGRADE} {absent}")[0][0]
            self.assertLess(row["unattended_power"], 920, absent)
            self.assertLessEqual(row["unattended_needed"] or 0, row["unattended_power"], absent)

    def test_the_advised_share_by_hand_leaves_room_for_the_lost(self) -> None:
        def read_advice(words: str) -> int:
            said = simulate(f"{UPGRADE} --no-agent 30% --people 2h --runs 20 {words}")[1]
            return max(map(int, re.findall(r"(\d+)% to see how many", said)), default=0)

        self.assertLess(read_advice("--lost top2"), read_advice("") - 10)

    def test_few_runs_have_no_run_in_twenty(self) -> None:
        for words in ("", "--vary no-agent=10%,40%"):
            said = simulate(f"{UPGRADE} --no-agent 40% --runs 5 {words}")[1]
            self.assertNotRegex(said, "1 (run )?in 20|95 of 100")
        self.assertIn("1 run in 20", simulate(f"{UPGRADE} --no-agent 40% --runs 20")[1])

    def test_a_cosmos_chain_stops_until_a_fix(self) -> None:
        for words in ("", "--runs 2", "--runs 2 --vary no-agent=10%,40%"):
            said = simulate(f"{UPGRADE} --lost top5 {words}", 0 if words else 5)[1]
            self.assertIn("until a fix", said)
            self.assertNotRegex(said, "stop\\w+ for good")

    def test_a_slow_operator_is_not_one_who_never_comes(self) -> None:
        row = simulate(f"{UPGRADE} --no-agent 100% --people 30h")[0][0]
        self.assertEqual((row["finished"], round(row["makespan_s"] / 3600)), (True, 30))

    def test_the_end_of_the_simulation_is_no_result(self) -> None:
        rows, said = simulate(f"{UPGRADE} --until 61m", 5)
        self.assertEqual((rows[0]["standstill_s"], rows[0]["cut_short"]), (None, True))
        self.assertIn("when the simulation ended", said)
        rows, said = simulate("--validators 12 --lost 5 --runs 2")
        self.assertEqual((rows[-1]["halts"], rows[-1]["halted_s"]["min"]), (2, None))

    def test_the_end_of_the_simulation_spares_nobody_from_jail(self) -> None:
        words = f"{UPGRADE} --slashing 10000,5% --late Alpha:1d --until 2h"
        self.assertIn("No validator would be jailed before the simulation ends", simulate(words)[1])
        for more in ("--runs 2", "--runs 2 --vary start=1s,2s"):
            self.assertIn("jailed only until the simulation ends", simulate(f"{words} {more}")[1])

    def test_a_validator_with_an_agent_is_not_said_to_lack_one(self) -> None:
        for words, status, why in (
            ("--late Alpha:1d --until 2h --strategy cosmovisor", 0, "are late"),
            ("--late Alpha:1d --until 2h", 0, "1 whose operators are late"),
            ("--until 61m", 5, "still under way"),
        ):
            said = simulate(f"{UPGRADE} {words}", status)[1]
            self.assertIn(why, said)
            self.assertNotIn("without an agent", said)

    def test_an_end_before_the_halt(self) -> None:
        rows, said = simulate(f"{UPGRADE} --until 30m")
        self.assertEqual(
            [
                rows[0][key]
                for key in ("cut_short", "finished", "halted_s", "standstill_s", "min_live")
            ],
            [True, False, 0, None, 1000],
        )
        self.assertIn("ended before the halt", said)
        for words in ("--runs 2", "--runs 2 --vary lost=0,1"):
            said = simulate(f"{UPGRADE} --until 30m {words}")[1]
            self.assertIn("is not up when the simulation ends", said)
            self.assertNotIn("does not", said.replace("does not finish", ""))

    def test_a_steady_run_equals_one_that_follows_every_signature(self) -> None:
        """A digest needs every signature, so it turns the shortcut off."""
        cosmos = [
            f"{UPGRADE} --slashing 100,0.5 {words}"
            for words in (
                "--no-agent 40% --people within:30m",
                "--strategy chat --people 5m --lost 1 --loss 20%",
                "--late top2:20m --until 75m",
                "--no-agent 30% --people never --upgrade switch-skip",
                "--strategy omniscient --no-agent 60% --people 10m",
                "--bad-version 20% --no-agent 20% --people 10m --until 2h",
            )
        ]
        kira = [
            f"--validators 24 --upgrade any {words}"
            for words in (
                "--no-agent 40% --people within:30m",
                "--no-vote 10% --lost 2 --loss 20%",
                "--no-agent 40% --people 40m --enrolment 15m",
                "--no-agent 20% --people 2h --faults mixed",
                "--bad-version 100%",
                "--bad-version 10% --until 3h",
                "--hostile 0.1 --start lognormal:2m,1",
            )
        ]
        for words in [
            *cosmos,
            *kira,
            f"{UPGRADE} --no-agent 40% --faults mixed --slashing 500,0.5",
            "--genesis net.csv --strategy one-lock --slashing 60,0.2 --fail 0.1",
        ]:
            with self.subTest(words):
                both = [
                    subprocess.run(
                        [STAGGER, "sim", *f"{words} --runs 8 --json - {digest}".split()],
                        capture_output=True,
                        text=True,
                        check=False,
                    ).stdout
                    for digest in ("", "--digest")
                ]
                steady, followed = (
                    [
                        json.loads(line) | {"wall_s": 0, "trace_sha256": "", "command": ""}
                        for line in text.splitlines()
                    ]
                    for text in both
                )
                self.assertEqual((len(steady), steady), (9, followed))

    def test_the_page_of_a_steady_run_has_the_same_stages(self) -> None:
        for words in (f"{UPGRADE} --no-agent 40%", "--validators 24 --upgrade fork --no-agent 20%"):
            stages = []
            for digest in ("", "--digest"):
                simulate(f"{words} --people within:30m --html page.html {digest}")
                stages.append(re.findall(r'"stages":(\[.*?\]\])', Path("page.html").read_text()))
            self.assertTrue(stages[0], words)
            self.assertEqual(*stages, words)

    def test_an_operator_whose_host_is_down_upgrades_after_its_boot(self) -> None:
        rows = simulate(
            "--validators 300 --chain cosmos --upgrade switch --no-agent 90% --people 30m "
            "--faults hosts --runs 8"
        )[0]
        self.assertEqual([row["missing"] for row in rows if row.get("missing")], [])

    def test_slow_rounds_are_no_halt(self) -> None:
        self.assertEqual(
            simulate("--validators 12 --lost 1 --block-time 1s --reboot 20s")[0][0]["halted_s"], 0
        )
        self.assertLess(
            simulate(f"{UPGRADE} --block-time 1s --late top3:10m")[0][0]["standstill_s"], 240
        )


class Names(unittest.TestCase):
    def test_who_never_gets_a_turn_is_named(self) -> None:
        table = "name,power\nLargest,2490\nSecond,1150\n" + "".join(
            f"v{i},160\n" for i in range(40)
        )
        rows, said = simulate("--genesis - --runs 1", given=table)
        self.assertEqual(rows[0]["agents"] - rows[0]["done"], 2)
        self.assertRegex(said, r"never get a turn[^.]*: Largest, Second\.")

    def test_who_is_a_little_late_is_not_named_when_chance_loses_it(self) -> None:
        summary = simulate(f"{UPGRADE} --slashing 1000,5% --late Alpha:1m --lost 3 --runs 30")[0][
            -1
        ]
        self.assertEqual((summary["jails"], summary["jailed_named"]), (30, []))

    def test_a_restart_near_the_limit_names_nobody(self) -> None:
        summary = simulate("--genesis net.csv --reboot list:310s --slashing 100,50% --runs 10")[0][
            -1
        ]
        self.assertEqual((summary["jails"] > 0, summary["jailed_named"]), (True, []))

    def test_a_page_has_no_folder_of_its_author(self) -> None:
        folder = Path('anna\'s "plans" 2').absolute()
        folder.mkdir()
        Path("times").write_text("60s\n")
        (folder / "hub.csv").write_text(Path("net.csv").read_text())
        for more in (
            "--runs 2",
            "--runs 2 --vary lost=0,1",
            f"--reboot list:@{Path('times').absolute()}",
        ):
            simulate(
                f"--genesis {shlex.quote(str(folder / 'hub.csv'))} --upgrade switch "
                f"--html page.html {more}"
            )
            data = (
                Path("page.html")
                .read_text(encoding="utf-8")
                .split('id="data">')[1]
                .split("</script>")[0]
            )
            self.assertNotRegex(data, "anna|stagger-planning|pass --")
            self.assertEqual(
                (
                    json.loads(data)["chain_id"],
                    shlex.split(json.loads(data)["basis"]["command"])[3],
                ),
                ("hub", "hub.csv"),
            )


class Tables(unittest.TestCase):
    def test_validators_that_are_listed_twice(self) -> None:
        days = "date,name,power\n" + "".join(
            f"2026-01-0{day},v{i},{500 + i + day}\n" for day in (1, 2) for i in range(6)
        )
        self.assertIn("'v0' is listed twice", simulate("--genesis - --upgrade switch", 1, days)[1])
        self.assertIn(
            "same name as an earlier one: 1",
            simulate("--genesis - --upgrade switch", 0, "name,power\nAnna,5\nb,4\nanna,3\n")[1],
        )

    def test_validators_that_have_kept_a_default_name(self) -> None:
        for names in ["anonymous"] * 5, ["node"] * 3 + ["unknown"] * 3:
            table = "name,power,height\n" + "".join(
                f"{name},{500 + i},{i // 3}\n" for i, name in enumerate([*names, *"abcdefg"])
            )
            self.assertEqual(
                simulate("--genesis - --upgrade switch", given=table)[0][0]["members"],
                len(names) + 7,
            )

    def test_a_zero_byte_does_not_end_the_table(self) -> None:
        self.assertEqual(
            simulate(
                "--genesis - --upgrade switch", given="name,power\na,15\nb,12\nc\0,9\nd,28\ne,7\n"
            )[0][0]["members"],
            5,
        )

    def test_time_zones_as_people_write_them(self) -> None:
        def play(title: str, *zones: str) -> tuple[float, str]:
            table = f"name,power,{title}\n" + "".join(
                f'v{i},{500 - i},"{zones[i % len(zones)]}"\n' for i in range(8)
            )
            rows, said = simulate(
                "--genesis - --upgrade switch --no-agent 100% --utc-hour 1", given=table
            )
            return rows[0]["standstill_s"], said

        for zone in (
            "(UTC+01:00) Amsterdam, Berlin",
            "UTC+1 (CET)",
            "CET (gmt +1)",
            "CET/CEST",
            "+01:00 Paris",
        ):
            self.assertEqual(play("Operator timezone (UTC)", zone)[0], play("tz", "UTC+1")[0], zone)
        self.assertIn("so operators sleep", play("tz", "UTC+1")[1])
        self.assertIn(
            "time zone is known for 2 of 8", play("tz", "UTC+1", "", "UTC+25", "UTC+1 or UTC-5")[1]
        )
        self.assertIn(
            "time zone is known for 0 of 8",
            play("tz", "EST / CET", "Victoria, Canada", "Berlin (9 - 5)")[1],
        )

    def test_many_rows_that_are_left_out_follow_the_answer(self) -> None:
        table = "name,power,status\n" + "".join(
            f"v{i},{500 - i},{'jailed' if i > 9 else 'active'}\n" for i in range(90)
        )
        self.assertRegex(
            simulate("--genesis - --upgrade switch --runs 2", given=table)[1],
            "80 rows are left out, jailed; .* of 2 runs\\. .*v10 .*v89 ",
        )

    def test_a_table_without_rows_is_not_called_a_genesis(self) -> None:
        self.assertIn(
            "no validator with a voting power",
            simulate("--genesis -", 1, "Validator,Voting power\n")[1],
        )

    def test_a_table_is_read_aloud(self) -> None:
        table = (
            "March\nName,Stakers,Staked ATOM,Status\nA,1,500,\nB,2,300,Jailed\nC,3,,\nD,4,300,\n"
            "E,5,200,\nTotal,15,1300,\n"
        )
        said = simulate("--genesis - --upgrade switch", given=table)[1]
        for part in (
            "3 validators, the heaviest A with 50.0 %",
            "column 3, 'Staked ATOM'",
            "above the titles: March (line 1)",
            "jailed: B (line 4)",
            "without a power: C (line 5)",
            "a total: Total (line 8)",
        ):
            self.assertIn(part, said)

    def test_a_doubtful_row_gets_a_note(self) -> None:
        for table, note in (
            (
                "name,power\nA,5\nB,4\nOthers (94),20\n",
                "'Others (94)' in line 4 counts as one validator",
            ),
            ("name,power\nA,5\nB,4\nNetwork,9\n", "line 4 has as much power as all others"),
            ("name,power %\nA,5\nB,4\n", "add up to 9.0 %"),
            ("name,power\nA,5 crore\nB,400\n", "are read as the same unit"),
            (
                "name,power,status\nA,5,Active\nB,4,Candidate\n",
                "'Candidate' in line 3 is no known status",
            ),
            ("name,land,power,fans\nA,DE,5,1\nB,4,70\nC,US,3,2\n", "line 3 has fewer cells"),
            ('name,power\nA,5\n"B,4\nC",3\n', "line 3 has quotation marks around several lines"),
        ):
            self.assertIn(note, simulate("--genesis - --upgrade switch", given=table)[1])
        self.assertNotIn(
            "note:",
            simulate(
                "--genesis - --upgrade switch",
                given="name,power,status\nA,60%,Bonded\nB,39%,Active\n",
            )[1],
        )

    def test_the_option_that_a_refusal_names_decides(self) -> None:
        for table, option, answers in (
            (
                "name,stake\nA,1200\nB,950.125\n",
                "--decimal-mark",
                {"point": "A with 55.8", "comma": "B with 99.9"},
            ),
            (
                "name;power\nA;1,234M\nB;950M\n",
                "--decimal-mark",
                {"point": "A with 56.5", "comma": "B with 99.9"},
            ),
            (
                "name,Stake old,Stake new\nA,1,4\nB,3,1\n",
                "--power-column",
                {"2": "B with 75.0", "'stake new'": "A with 80.0"},
            ),
        ):
            self.assertIn(option, simulate("--genesis - --upgrade switch", 1, table)[1])
            for value, heaviest in answers.items():
                self.assertIn(
                    heaviest,
                    simulate(f"--genesis - --upgrade switch {option} {value}", given=table)[1],
                )


class Replays(unittest.TestCase):
    def test_a_provisional_commit_misses_nothing(self) -> None:
        chain = PastChain([40, 30, 20, 10], blocks=20)
        chain.away(1, 19, 20)
        chain.provisional.add(chain.last)
        real = replay(chain)[0][0]
        self.assertEqual(
            (real["blocks"], real["missed_blocks_in_set"], real["min_live"]), (20, 0, 1000)
        )

    def test_every_halt(self) -> None:
        chain = PastChain([10] * 4, blocks=40)
        chain.halt(10, 1200)
        chain.halt(20, 900)
        chain.stand_still(3600)
        rows, said = replay(chain, "--save halted.json")
        self.assertEqual(
            [(one["after"], one["seconds"] // 300, one["lasts"]) for one in rows[0]["real_halts"]],
            [(1010, 4, False), (1020, 3, False), (1039, 12, True)],
        )
        self.assertIn("the chain is halted", said)
        self.assertEqual(
            simulate("--replay halted.json")[0][0]["real_halts"], rows[0]["real_halts"]
        )
        self.assertEqual(len(replay(chain, "--to 1030")[0][0]["real_halts"]), 2)
        with RpcServer(chain.routes()) as server:
            self.assertIn(
                "the chain is halted now", simulate(f"--node {server.url} --upgrade switch")[1]
            )

    def test_late_votes_are_no_restarts(self) -> None:
        """One vote in twenty is late, and of one validator one in three. Only validator 5
        restarts."""
        chain, chance = PastChain([10] * 12, blocks=150), random.Random(1)
        for block in range(150):
            for validator in range(12):
                if chance.random() < (0.33 if validator == 0 else 0.05):
                    chain.away(validator, block, block + 1)
        chain.away(5, 50, 65)
        rows, said = replay(chain)
        self.assertEqual(rows[0]["agents"], 1)
        self.assertRegex(said, r"longest first: val-5 ")
