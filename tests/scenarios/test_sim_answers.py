"""Tests `stagger sim` with a user's own network: how it is read, which chain's rules apply, and the
summaries of many runs.

pytest tests/scenarios/test_sim_answers.py
"""

import base64
import csv
import gzip
import hashlib
import io
import json
import os
import signal
import subprocess
import tempfile
import unittest

from tests.support.past_chain import PastChain
from tests.support.rpc_server import RpcServer

STAGGER = os.environ.get("STAGGER", "")
SOURCE = os.environ.get("STAGGER_SOURCE_DIR") or os.path.dirname(
    os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
)


def run_simulator(*words, status=0):
    """Runs `stagger sim`, and asserts its exit status."""
    done = subprocess.run([STAGGER, "sim", *words], capture_output=True, text=True, check=False)
    assert done.returncode == status, (
        words,
        done.returncode,
        done.stdout[-500:],
        done.stderr[-500:],
    )
    return done


def simulate_rows(*words, status=0):
    """Runs `stagger sim`, and returns its JSON rows."""
    return [
        json.loads(line)
        for line in run_simulator(
            *words, "--quiet", "--json", "-", status=status
        ).stdout.splitlines()
    ]


def make_validator(number, power):
    """Returns a validator as CometBFT's /validators lists it."""
    key = hashlib.sha256(b"%d" % number).digest()
    return {
        "address": hashlib.sha256(key).hexdigest()[:40].upper(),
        "voting_power": str(power),
        "proposer_priority": "0",
        "pub_key": {"type": "tendermint/PubKeyEd25519", "value": base64.b64encode(key).decode()},
    }


def make_genesis_text(powers, **state):
    """Returns the JSON of a genesis with validators of these powers, and `state` as its
    app_state."""
    records = [
        {**make_validator(i, power), "power": str(power), "name": f"val-{i}"}
        for i, power in enumerate(powers)
    ]
    return json.dumps({"chain_id": "ours-1", "validators": records, "app_state": state})


def write_file(name, text):
    """Writes the file, and returns its name."""
    with open(name, "w", encoding="utf-8") as file:
        file.write(text)
    return name


class Answers(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory(prefix="stagger-sim-")
        self.home = os.getcwd()
        os.chdir(self.folder.name)

    def tearDown(self):
        os.chdir(self.home)
        self.folder.cleanup()

    def test_the_rules_follow_from_the_network(self):
        powers = range(900, 1300, 10)
        for name, text, chain in (
            ("k.json", make_genesis_text([1] * 40), "kira"),
            ("d.json", make_genesis_text([10] * 40), "dcl"),
            ("p.json", make_genesis_text(powers), "cosmos"),
            ("s.json", make_genesis_text([1] * 40, staking={}), "cosmos"),
        ):
            self.assertEqual(
                simulate_rows("--genesis", write_file(name, text))[0]["chain"], chain, name
            )
        self.assertIn("Cosmos", run_simulator("--genesis", "p.json").stdout)
        self.assertEqual(
            simulate_rows("--genesis", "p.json", "--chain", "kira")[0]["chain"], "kira"
        )
        self.assertIn(
            "a different kind of chain",
            run_simulator("--genesis", "s.json", "--chain", "kira").stderr,
        )

    def test_lists_with_a_fence_a_comment_or_a_zero_byte(self):
        listed = json.dumps(
            {"validators": [make_validator(i, 20 + i) for i in range(20)]}, indent=1
        )
        table = "name,power\n" + "".join(f"v{i},{20 + i}\n" for i in range(20))
        for plain, saved in (
            (listed, f"```json\n{listed}\n```\n"),
            (listed, f"// today\n/* by\nhand */\n{listed}\n# end\n"),
            (listed, f"$ noded q staking validators\n[INFO] hello\n{listed}"),
            (listed, f"Here it is:\n```\n{listed}\n```\n"),
            (table, table.replace("v7", "v\x007")),
        ):
            expected, found = (
                simulate_rows("--genesis", write_file("set", text), "--upgrade", "switch")[0]
                for text in (plain, saved)
            )
            self.assertEqual(found | {"wall_s": 0}, expected | {"wall_s": 0})
        with gzip.open("set.gz", "wt", encoding="utf-8") as file:
            json.dump({"validators": [{"tokens": "20"}]}, file)
        self.assertIn("it is compressed", run_simulator("--genesis", "set.gz", status=1).stderr)
        for gap, members in (("v7,27", 19), ("7\nv8,", 18)):
            path = write_file("set", table.replace(gap, "\0" * 5))
            self.assertEqual(
                simulate_rows("--genesis", path, "--upgrade", "switch")[0]["members"], members
            )
            done = run_simulator("--genesis", path, "--upgrade", "switch")
            self.assertIn("line 9 has zero bytes", " ".join((done.stdout + done.stderr).split()))

    def test_options_of_kira_still_work_with_any_genesis(self):
        write_file("p.json", make_genesis_text([10, 11, 12] * 7, staking={}))
        for words in (("--min-validators", "14"), ("--upgrade", "fork")):
            self.assertIn(
                "played by KIRA's rules", run_simulator("--genesis", "p.json", *words).stderr
            )
            self.assertEqual(simulate_rows("--genesis", "p.json", *words)[0]["chain"], "kira")
            run_simulator("--genesis", "p.json", "--chain", "cosmos", *words, status=1)

    def test_a_node_tells_its_network(self):
        """Validator 3 of 150 is not signing. KIRA's rules apply if the node reports that it is
        KIRA's."""
        chain = PastChain([1000 - i for i in range(150)], block_s=2)
        chain.away(3, 80, 100)
        with RpcServer(chain.routes()) as server:
            row = simulate_rows("--node", server.url + "/")[0]
            chain.program = "SekaiApp"
            self.assertEqual(simulate_rows("--node", server.url)[0]["chain"], "kira")
        self.assertIn("--node: ", run_simulator("--node", server.url, status=1).stderr)
        self.assertEqual((row["chain"], row["validators"], row["done"]), ("cosmos", 150, 149))
        self.assertLess(row["makespan_s"] / row["blocks"], 4)  # blocks of 2 s

    def test_powers_count_in_an_upgrade(self):
        write_file("g.json", make_genesis_text([15] + [1] * 19))
        row = simulate_rows("--genesis", "g.json", "--upgrade", "switch", "--late", "top1:24h")[0]
        self.assertGreater(row["standstill_s"], 86000)
        self.assertLess(
            simulate_rows("--genesis", "g.json", "--upgrade", "switch", "--late", "2nd:24h")[0][
                "standstill_s"
            ],
            600,
        )

    def test_all_kinds_of_runs_have_the_same_keys(self):
        kinds = (
            ("--validators", "10", "--seed", str(2**64 - 1)),
            ("--network", "sei", "--strategy", "draw"),
            ("--validators", "10", "--upgrade", "fork"),
        )
        keys = [list(simulate_rows(*words)[0]) for words in kinds]
        self.assertEqual(keys[0], keys[1])
        self.assertEqual(keys[0], keys[2])
        for words in kinds:
            table = list(
                csv.DictReader(io.StringIO(run_simulator(*words, "--quiet", "--csv", "-").stdout))
            )
            self.assertEqual((len(table), list(table[0])), (1, keys[0]))
            self.assertEqual(table[0]["seed"], words[3] if "--seed" in words else "1")

    def test_turns_on_a_cosmos_chain_have_a_trace(self):
        write_file("g.json", make_genesis_text(range(900, 1300, 10)))
        row = simulate_rows("--genesis", "g.json", "--trace", "t")[0]
        with open("t", encoding="utf-8") as file:
            text = file.read()
        self.assertEqual(row["trace_sha256"], hashlib.sha256(text.encode()).hexdigest())
        world, *lines = map(json.loads, text.splitlines())
        self.assertEqual(
            (world["chain"], world["charter"], len(world["validators"])), ("cosmos", None, 40)
        )
        self.assertEqual(world["validators"][3]["address"].upper(), make_validator(3, 1)["address"])
        down = [
            line["validator"]
            for line in lines
            if line["type"] == "host" and line["state"] == "down"
        ]
        permits = [who for line in lines if line["type"] == "epoch" for who in line["permits"]]
        self.assertEqual(sorted(down), list(range(40)))
        self.assertLessEqual(set(down), set(permits))
        self.assertEqual(sum(line["type"] == "block" for line in lines), row["blocks"])
        run_simulator("--network", "hub", "--quiet", "--trace", "t")

    def test_people(self):
        words = ("--validators", "40", "--no-agent", "25%", "--runs", "3")
        still, by_hand = (
            simulate_rows(*words)[-1],
            simulate_rows(*words, "--people", "within:1h")[-1],
        )
        self.assertEqual(sum(one["p95"] for one in still["missed_blocks"]), 0)
        self.assertEqual(sum(one["p95"] > 0 for one in by_hand["missed_blocks"]) > 9, True)
        awake = simulate_rows("--validators", "20", "--hours", "9-17")[0]
        self.assertEqual(awake["done"], 20)
        self.assertGreater(awake["makespan_s"], 6 * 3600)
        upgrade = ("--network", "hub", "--upgrade", "switch", "--no-agent", "50%", "--people")
        self.assertTrue(simulate_rows(*upgrade, "never", status=5)[0]["chain_stopped_for_good"])
        self.assertFalse(simulate_rows(*upgrade, "night")[0]["chain_stopped_for_good"])

    def test_a_run_lasts_until_nothing_can_change(self):
        write_file(
            "s.scn",
            "# Eight hours of sleep\nvalidators 20\nat 0s hold all for 8h\nuntil 24h\n"
            "expect done all\n",
        )
        run_simulator("--scenario", "s.scn")
        self.assertEqual(
            simulate_rows("--validators", "20", "--open", "6h", "--until", "24h")[0]["done"], 20
        )

    def test_every_strategy_has_the_same_failures(self):
        for words in (("--validators", "60"), ("--network", "hub", "--compare")):
            failed = {
                row["failed"]
                for row in simulate_rows(*words, "--fail", "20%", "--compare", "--runs", "1")
                if "failed" in row
            }
            self.assertEqual(len(failed), 1, words)
            self.assertGreater(min(failed), 0)

    def test_a_grid(self):
        words = (
            "--network",
            "hub",
            "--strategy",
            "draw",
            "--people",
            "within:1h",
            "--runs",
            "4",
            "--vary",
            "no-agent=0,90%",
            "--vary",
            "reboot=5m,40m",
        )
        found = [row for row in simulate_rows(*words) if "summary" in row]
        self.assertEqual(
            [(row["vary_1"], row["vary_2"]) for row in found],
            [(a, b) for a in ("no-agent=0", "no-agent=90%") for b in ("reboot=5m", "reboot=40m")],
        )
        self.assertEqual([row["halt_probability"] for row in found], [0, 0, 0, 1])
        self.assertIn("100.0 %", run_simulator(*words).stdout)
        self.assertEqual(run_simulator(*words).stdout, run_simulator(*words).stdout)

    def test_the_recommended_enrolment_is_enough(self):
        words = (
            "--validators",
            "30",
            "--upgrade",
            "fork",
            "--export",
            "lognormal:40m,0.3",
            "--runs",
            "20",
            "--enrolment",
        )
        advised = simulate_rows(*words, "advise")[-1]["max_enrolment_duration_s"]
        self.assertGreater(advised, 1800)
        self.assertLessEqual(simulate_rows(*words, f"{advised}s")[-1]["halts"], 1)

    def test_who_is_late_comes_after_that(self):
        write_file("g.json", make_genesis_text([15] + [1] * 19))
        for minutes in (10, 60):
            late = simulate_rows(
                "--genesis", "g.json", "--upgrade", "switch", "--late", f"top1:{minutes}m"
            )[0]["standstill_s"]
            self.assertLess(abs(late - 60 * minutes), 240)

    def test_a_grid_that_is_interrupted(self):
        words = [
            "--validators",
            "50",
            "--vary",
            "no-agent=0,10%",
            "--runs",
            "1000000",
            "--json",
            "o",
        ]
        with subprocess.Popen(
            [STAGGER, "sim", *words], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        ) as run:
            while not (os.path.exists("o.part") and os.path.getsize("o.part")):
                self.assertIsNone(run.poll())
            run.send_signal(signal.SIGINT)
            self.assertRegex(run.stdout.read(), r"\n10% +-\n")
            self.assertEqual(run.wait(), 130)

    def test_ctrl_c_keeps_whole_rows(self):
        with subprocess.Popen(
            [
                STAGGER,
                "sim",
                "--validators",
                "50",
                "--seeds",
                "1..1000000",
                "--json",
                "o",
                "--quiet",
            ]
        ) as run:
            while not (os.path.exists("o.part") and os.path.getsize("o.part")):
                self.assertIsNone(run.poll())
            run.send_signal(signal.SIGINT)
            self.assertEqual(run.wait(), 130)
        with open("o", encoding="utf-8") as file:
            *done, summary = map(json.loads, file)
        self.assertEqual(summary["runs"], len(done))

    def test_the_notebook_reads_rows(self):
        run_simulator("--validators", "10", "--runs", "3", "--quiet", "--json", "results.json")
        with open(os.path.join(SOURCE, "sim/results.ipynb"), encoding="utf-8") as file:
            cells = [
                "".join(cell["source"])
                for cell in json.load(file)["cells"]
                if cell["cell_type"] == "code"
            ]
        done = subprocess.run(
            ["python3", "-c", "\n".join(cells)], capture_output=True, text=True, check=True
        )
        self.assertIn("draw", done.stdout)
        self.assertIn("halts: 0%", done.stdout)

    def test_what_changes_nothing_is_told(self):
        words = ("--network", "hub", "--upgrade", "switch")
        self.assertIn(
            "note: --reboot: without effect in an upgrade",
            run_simulator(*words, "--reboot", "5h").stderr,
        )
        self.assertIn(
            "reboot changes nothing in an upgrade",
            run_simulator(*words, "--vary", "reboot=5m,5h", status=1).stderr,
        )
        self.assertIn(
            "note: --halt: without effect",
            run_simulator("--validators", "10", "--halt", "2h").stderr,
        )
        self.assertIn(
            "no validator 999 among 180",
            run_simulator(*words, "--late", "999:24h", status=1).stderr,
        )
        varied = run_simulator(
            "--scenario", "kip-65", "--vary", "no-agent=0,20%", "--json", "o", status=1
        )
        self.assertIn("leads through several versions", varied.stderr)
        never = run_simulator(
            *words, "--no-agent", "40%", "--vary", "people=within:1h,never", "--runs", "1"
        ).stdout
        self.assertRegex(never, r"\nwithin:1h +0.0 % .* 1h\d+m\d+s\nnever +100.0 % .* never\n")

    def test_tables_that_mean_something_else(self):
        write_file("cells.csv", "name,power\na,1,234\nb,1,100\n")
        self.assertIn(
            "3 cells below 2 titles", run_simulator("--genesis", "cells.csv", status=1).stderr
        )
        write_file(
            "sum.csv", "name,power\n" + "".join(f"v{i},{100 + i}\n" for i in range(10)) + ",1045\n"
        )
        self.assertEqual(simulate_rows("--genesis", "sum.csv")[0]["validators"], 10)
        write_file(
            "status.json",
            json.dumps(
                [
                    {"moniker": f"v{i}", "tokens": "100", "status": 3 if i < 5 else 1}
                    for i in range(10)
                ]
            ),
        )
        self.assertEqual(simulate_rows("--genesis", "status.json")[0]["validators"], 5)

    def test_too_much_is_refused_at_once(self):
        write_file("many.csv", "name,power\n" + "a,1\n" * 140000)
        write_file("large.csv", "name,power\n" + "a,1\n" * (5 << 20))
        for name, said in (("many.csv", "more than 131072 rows"), ("large.csv", "16777216 bytes")):
            self.assertIn(said, run_simulator("--genesis", name, status=1).stderr)
