"""Tests `stagger sim --replay` on a chain's history, read from a mock CometBFT node or from saved
answers.

pytest tests/scenarios/test_sim_replay.py
"""

import json
import os
import signal
import subprocess
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path

from tests.support.past_chain import ABSENT, NIL, PastChain
from tests.support.rpc_server import Reply, RpcServer, whole

STAGGER = os.environ.get("STAGGER", "")
HIGH = 2**33  # heights beyond 32 bits


def make_halted_chain():
    """Returns a history of forty validators with unequal powers: two miss some blocks, then all
    halt for an upgrade."""
    chain = PastChain([60, 40] + [10] * 38, first=HIGH, blocks=80)
    chain.away(7, 10, 15)
    chain.away(8, 11, 14, NIL)
    chain.halt(40, 600, late={1: 3, 3: 20})
    return chain


def run_replay(source, *words, status=0):
    """Runs `stagger sim --replay`, asserts its exit status, and returns its JSON rows, without what
    names the source, and its text for people."""
    done = subprocess.run(
        [STAGGER, "sim", "--replay", source, "--json", "-", *map(str, words)],
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == status, done.stderr
    return [
        json.loads(line) | {"command": "", "assumptions": []} for line in done.stdout.splitlines()
    ], done.stderr


class Halted(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.chain = make_halted_chain()
        cls.server = RpcServer(cls.chain.routes())
        cls.server.start()
        cls.addClassCleanup(cls.server.stop)

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.dir = Path(folder.name)
        self.chain.earliest = self.chain.first

    def get(self, query):
        with urllib.request.urlopen(f"{self.server.url}/{query}") as answer:
            return answer.read().decode()

    def test_what_happened(self):
        (real, simulated, turns), said = run_replay(self.server.url)
        self.assertEqual(
            [real["strategy"], simulated["strategy"], turns["strategy"]],
            ["real", "simulated", "simulated turns"],
        )
        # nil is no missed block
        self.assertEqual(
            (real["blocks"], real["members"], real["missed_blocks_in_set"]), (80, 40, 5 + 3 + 20)
        )
        self.assertEqual(real["standstill_s"], 600)
        self.assertEqual(real["halted_s"], 600 - 3 * 6)
        self.assertEqual(real["makespan_s"], 600 + 20 * 6)
        self.assertEqual(simulated["standstill_s"], 600)
        self.assertEqual(simulated["missed_blocks_in_set"], 0)
        self.assertIsNone(turns["standstill_s"])
        self.assertEqual(turns["done"], 40)
        self.assertIn(f"Block {HIGH + 41} came 10m00s after block {HIGH + 40}", said)
        self.assertRegex(said, r"val-3 .*12m00s +20 missed")
        self.assertNotIn("val-8 ", said)

    def test_a_restart_of_so_long(self):
        _, simulated, _ = run_replay(self.server.url, "--reboot", "90s")[0]
        self.assertEqual(simulated["standstill_s"], 90)

    def test_trace_and_page(self):
        trace, page = self.dir / "trace", self.dir / "page.html"
        run_replay(self.server.url, "--trace", trace, "--html", page)
        world, *lines = map(json.loads, trace.read_text().splitlines())
        self.assertEqual(
            (world["type"], world["chain"], world["charter"]), ("world", "cosmos", None)
        )
        number = {validator["moniker"]: validator["validator"] for validator in world["validators"]}
        missing = {line["height"]: line["missing"] for line in lines if line["type"] == "block"}
        self.assertEqual(len(missing), 80)
        # the last commit is that of the block before
        self.assertEqual(missing[HIGH + 11], [number["val-7"]])
        hosts = [(line["validator"], line["state"]) for line in lines if line["type"] == "host"]
        self.assertEqual(hosts[:2], [(number["val-7"], "down"), (number["val-7"], "up")])
        self.assertIn("val-3", page.read_text())
        self.assertIn("Simulated, with agents", page.read_text())

    def test_saved(self):
        saved = self.dir / "saved"
        before = run_replay(self.server.url.removeprefix("http://"), "--save", saved)[0]
        asked = dict(self.server.asked)
        self.assertEqual(run_replay(saved)[0], before)
        self.assertEqual(dict(self.server.asked), asked)
        self.assertEqual(
            run_replay(saved, "--from", HIGH + 5, "--to", HIGH + 20)[0][0]["missed_blocks_in_set"],
            5,
        )
        self.assertIn(f"use --from {HIGH}", run_replay(saved, "--from", 5, status=1)[1])
        self.assertIn("saved already", run_replay(saved, "--save", self.dir / "again", status=1)[1])

    def test_what_curl_saves(self):
        folder = self.dir / "blocks"
        folder.mkdir()
        for height in range(HIGH, HIGH + 80):
            (folder / f"{height}.json").write_text(self.get(f"commit?height={height}"))
        wanted = f'curl "NODE/validators?height={HIGH}&per_page=100"'
        self.assertIn(wanted, run_replay(folder, status=1)[1])
        # thirty, unless one asks for more
        (folder / "set.json").write_text(self.get(f"validators?height={HIGH + 9}"))
        self.assertIn("30 of 40 validators", run_replay(folder, status=1)[1])
        (folder / "set2.json").write_text(self.get(f"validators?height={HIGH + 9}&page=2"))
        real = run_replay(folder)[0][0]
        self.assertEqual(
            (real["blocks"], real["missed_blocks_in_set"], real["standstill_s"]), (80, 28, 600)
        )
        (folder / f"{HIGH + 7}.json").write_text("<html>429 Too Many Requests</html>")
        said = run_replay(folder, status=1)[1]
        self.assertIn(f"block {HIGH + 7} is missing ({HIGH + 7}.json holds no answer", said)
        self.assertEqual(len(said.splitlines()), 1)

    def test_answers_in_one_file(self):
        """One file can hold concatenated /block answers: pretty-printed, in a Windows encoding, or
        without their envelopes."""
        answers = [
            json.loads(self.get(f"block?height={height}")) for height in range(HIGH, HIGH + 80)
        ]
        answers.append(json.loads(self.get("validators?per_page=100")))
        file = self.dir / "answers"
        for text, encoding in (
            ("".join(json.dumps(answer, indent=2) for answer in answers), "utf-8"),
            ("\r\n".join(map(json.dumps, reversed(answers))), "utf-16"),
            (json.dumps([answer["result"] for answer in answers]), "utf-8-sig"),
        ):
            file.write_text(text, encoding=encoding)
            real = run_replay(file)[0][0]
            # the last one's commit is in the next
            self.assertEqual((real["blocks"], real["standstill_s"]), (79, 600))
        file.write_text(json.dumps(answers[0])[:200])
        self.assertIn("answer 1 is cut off", run_replay(file, status=1)[1])

    def test_pruned(self):
        self.chain.earliest = HIGH + 30
        self.assertEqual(run_replay(self.server.url)[0][0]["blocks"], 50)
        rows, said = run_replay(self.server.url, "--from", HIGH)
        self.assertEqual(rows[0]["blocks"], 50)
        self.assertIn(f"has pruned the blocks from {HIGH} to {HIGH + 29}", said)
        for words, remedy in (
            (("--from", 5), f"use --from {HIGH + 30}"),
            (("--to", HIGH + 99), f"use --to {HIGH + 79}"),
            (("--from", HIGH + 60, "--to", HIGH + 50), f"use --from {HIGH + 50} --to {HIGH + 60}"),
        ):
            said = run_replay(self.server.url, *words, status=1)[1]
            self.assertIn(remedy, said)
            self.assertEqual(len(said.splitlines()), 1)


class Sets(unittest.TestCase):
    def test_who_leaves_the_set(self):
        """A validator outside the set misses no blocks, and the others are still identified
        correctly."""
        chain = PastChain([10] * 8, blocks=60)
        chain.leave(2, 20, 35)
        chain.away(5, 25, 30, ABSENT)
        with RpcServer(chain.routes()) as server:
            real = run_replay(server.url)[0][0]
            self.assertEqual(
                (real["members"], real["missed_blocks_in_set"], real["makespan_s"]), (8, 5, 16 * 6)
            )
            self.assertLess(server.asked["validators"], 6)

    def test_no_empty_blocks(self):
        """A chain without empty blocks that waits for transactions has not halted."""
        chain = PastChain([10] * 4, blocks=60, block_s=1)
        for height in range(chain.first + 3, chain.last, 4):
            chain.gap[height] = 60
        with RpcServer(chain.routes()) as server:
            self.assertIsNone(run_replay(server.url)[0][0]["standstill_s"])
            chain.halt(30, 900)
            self.assertEqual(run_replay(server.url)[0][0]["standstill_s"], 900)

    def test_a_hiccup_is_no_halt(self):
        """A short gap on a fast chain is not a halt, and an earlier restart keeps its real
        duration."""
        chain = PastChain([10] * 7, blocks=300, block_s=0.4)
        chain.away(3, 50, 100)
        chain.halt(200, 3)
        with RpcServer(chain.routes()) as server:
            real = run_replay(server.url)[0][0]
            self.assertIsNone(real["standstill_s"])
            self.assertAlmostEqual(real["makespan_s"], 51 * 0.4, 3)

    def test_a_forecast(self):
        """Given a restart time, blocks without downtime yield a forecast: by voting power, and on
        KIRA by its rules."""
        chain = PastChain([10] * 7, blocks=40, block_s=1)
        with RpcServer(chain.routes()) as server:
            self.assertEqual(len(run_replay(server.url)[0]), 1)
            rows, said = run_replay(server.url, "--reboot", "20s")
            self.assertIn("forecast", said)
            self.assertEqual(
                [(row["strategy"], row["done"]) for row in rows],
                [("real", 0), ("simulated", 7), ("simulated turns", 7)],
            )
            self.assertEqual((rows[1]["standstill_s"], rows[1]["makespan_s"]), (20, 20))
            # one at a time: two hold more than the draw gives away
            self.assertGreater(rows[2]["makespan_s"], 7 * 20)
        chain.program = "SekaiApp"
        with RpcServer(chain.routes()) as server:
            turns = run_replay(server.url, "--reboot", "20s")[0][2]
            self.assertLess(turns["makespan_s"], 7 * 20)  # two at a time, out of the set
            self.assertEqual(turns["missed_blocks_in_set"], 0)

    def test_what_is_lost_on_the_way(self):
        """If the node prunes blocks during the replay, those that were already read are shown."""
        chain = PastChain([10] * 4, blocks=200)

        def commit(params):
            if whole(params, "height") > chain.first + 150:
                chain.earliest = chain.last
            return chain.commit(params)

        with RpcServer(chain.routes() | {"commit": commit}) as server:
            rows, said = run_replay(server.url)
            self.assertIn("is not available", said)
            self.assertGreaterEqual(rows[0]["blocks"], 120)

    def test_interrupted(self):
        """After an interrupt, the blocks that were already read are shown and saved."""
        chain, reached = PastChain([10] * 4, blocks=200), threading.Event()

        def commit(params):
            if whole(params, "height") < chain.first + 100:
                return chain.commit(params)
            reached.set()
            return Reply(silent=True)

        with (
            RpcServer(chain.routes() | {"commit": commit}) as server,
            tempfile.TemporaryDirectory() as folder,
        ):
            saved = f"{folder}/saved"
            run = subprocess.Popen(
                [STAGGER, "sim", "--replay", server.url, "--save", saved],
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                text=True,
            )
            self.assertTrue(reached.wait(60))
            run.send_signal(signal.SIGINT)
            out, said = run.communicate(timeout=60)
            self.assertEqual(run.returncode, 0, said)
            self.assertIn("interrupted", said)
            blocks = run_replay(saved)[0][0]["blocks"]
            self.assertGreaterEqual(blocks, 80)
            self.assertIn(f"blocks {chain.first} to {chain.first + blocks - 1} ", out)
