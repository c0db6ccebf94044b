"""Tries each option of `stagger sim` in each kind of run. It must change the result, or get a note
and change nothing, or be refused.

pytest tests/scenarios/test_sim_options.py
"""

import json
import os
import re
import shlex
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.past_chain import PastChain
from tests.support.rpc_server import RpcServer

STAGGER = os.environ.get("STAGGER", "")
# --until keeps a run short where an option makes it wait for hours.
TURNS, UPGRADE = (
    "--reboot 30s --until 20m --seed 1",
    "--upgrade switch --halt 2m --prepare 3m --until 30m --seed 1",
)
KINDS = {
    "kira": f"--genesis ones.csv {TURNS}",
    "dcl": f"--genesis ones.csv --chain dcl {TURNS}",
    "cosmos": f"--genesis powers.csv {TURNS} --until 2h",
    "cosmos by hand": (
        f"--genesis powers.csv {TURNS} --no-agent 40% --people 2m --zones UTC+3 --utc-hour 9"
    ),
    "one at a time": f"--genesis ones.csv {TURNS} --strategy one-lock",
    "cosmos one at a time": f"--genesis powers.csv {TURNS} --strategy one-lock",
    "kira upgrade": f"--genesis ones.csv {UPGRADE}",
    "dcl upgrade": f"--genesis ones.csv --chain dcl {UPGRADE}",
    "cosmos upgrade": f"--genesis powers.csv {UPGRADE}",
    "upgrade by hand": f"--genesis powers.csv {UPGRADE} --strategy chat --people 5m",
    "fork and restarts": (
        f"--genesis ones.csv {UPGRADE} --upgrade fork --export 20s --then-reboot --reboot 30s "
        "--until 1h"
    ),
    "grid": f"--genesis powers.csv {UPGRADE} --vary start=10s,20s --runs 1",
    "replay": "--replay blocks.json --reboot 30s",
    "merge": "--merge rows.json",
}
# A value that is strong enough to show wherever the option works at all.
VALUES = {
    "power-column": "Other",
    "decimal-mark": "comma",
    "chain": "dcl",
    "slashing": "10,90%",
    "min-validators": "11",
    "seats": "9",
    "floor-fraction": "9/10",
    "block-time": "2s",
    "empty-blocks": "60s",
    "epoch-blocks": "9",
    "live-blocks": "9",
    "round-blocks": "100",
    "joins-max": "3",
    "reference-blocks": "9000",
    "reserve": "2",
    "order": "plain",
    "ramp": "1,0",
    "guard": "",
    "agents": "5",
    "no-agent": "60%",
    "want": "5",
    "people": "day",
    "hours": "9-10",
    "zones": "UTC-8=70%,UTC,UTC+8",
    "utc-hour": "21",
    "sleep": "0-23",
    "late": "v1:1h",
    "lost": "2",
    "reboot": "3m",
    "forecast": "0.9",
    "fail": "50%",
    "bad-version": "50%",
    "hostile": "25%",
    "hostile-kinds": "pause",
    "other-charter": "50%",
    "freeze": "1",
    "max-offline": "1",
    "own-floor": "11",
    "loss": "50%",
    "missing": "400",
    "latency": "5s",
    "gossip": "2",
    "faults": "upgrade",
    "upgrade": "switch-skip",
    "halt": "9m",
    "enrolment": "1s",
    "no-vote": "30%",
    "prepare": "20m",
    "backup": "9m",
    "export": "30m",
    "start": "5m",
    "then-reboot": "",
    "seed": "2",
    "seeds": "1..2",
    "runs": "2",
    "vary": "block-time=7s --runs 1",
    "shard": "1/2",
    "strategy": "omniscient",
    "compare": "",
    "open": "5m",
    "until": "20s",
    "from": "1010",
    "to": "1020",
    "scenario": "lost.scn",
    "genesis": "fewer.csv",
    "network": "sei",
    "validators": "8",
    "replay": "other.json",
    "merge": "rows.json",
}
# These say where a result comes from or goes, or how it is computed or summed up, and are tested
# with that.
NOT_OF_THE_RESULT = {
    "node",
    "mpi",
    "jobs",
    "save",
    "json",
    "csv",
    "shrink",
    "trace",
    "digest",
    "html",
    "quiet",
    "list-faults",
    "list-scenarios",
    "help",
    "name",
    "long",
}
# These work in a run, but show only if something else happens in it.
CONDITIONAL = {"guard": "a pause that would leave too few", "freeze": "validators that are overdue"}
# Without agents, random faults matter only if a host crashes, which most seeds do not draw.
SEEDS_FOR = {("one at a time", "faults"): "--runs 20"}


def run_simulator(words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [STAGGER, "sim", *shlex.split(words), "--json", "-", "--quiet"],
        capture_output=True,
        text=True,
        check=False,
    )


def read_figures(done: subprocess.CompletedProcess[str]) -> list[dict[str, object]]:
    """Returns the rows without what only repeats the options, or depends on the machine."""
    return [
        row | {"wall_s": 0, "command": "", "assumptions": [], "network": []}
        for row in map(json.loads, done.stdout.splitlines())
    ]


def drop_traces(rows: list[dict[str, object]]) -> list[dict[str, object]]:
    """Returns the rows without what an idle option can change: a trace begins with the charter, and
    an idle fault is an event too. The needed power estimates a different run, in which people do
    work by hand."""
    return [row | {"trace_sha256": "", "events": 0, "unattended_needed": 0} for row in rows]


def setUpModule() -> None:
    folder = tempfile.TemporaryDirectory(prefix="stagger-options-")
    unittest.addModuleCleanup(folder.cleanup)
    unittest.addModuleCleanup(os.chdir, os.getcwd())
    os.chdir(folder.name)
    for name, powers in (
        ("ones", [1] * 12),
        ("powers", range(100, 112)),
        ("fewer", range(100, 109)),
    ):
        Path(f"{name}.csv").write_text(
            "name;power;Other\n"
            + "".join(
                f"v{i};{power}{'.0' * (name == 'powers')};{50 - i}\n"
                for i, power in enumerate(powers)
            )
        )
    Path("lost.scn").write_text("at 0s lose-host 3\n")
    for name, count in (("blocks.json", 8), ("other.json", 9)):
        with RpcServer(PastChain([10] * count, blocks=30).routes()) as server:
            run_simulator(f"--replay {server.url} --save {name}")
    Path("rows.json").write_text(run_simulator("--validators 4 --seeds 1..2").stdout)


class Options(unittest.TestCase):
    def test_every_option_is_tried(self) -> None:
        listed = re.findall(r"^  --([a-z-]+)", run_simulator("--help --all").stdout, re.MULTILINE)
        self.assertEqual(set(listed), set(VALUES) | NOT_OF_THE_RESULT)

    def list_faults(self, kind: str) -> list[str]:
        """Tries every option in one kind of run, and returns what is wrong."""
        base = KINDS[kind] + " --digest" * (kind not in ("replay", "merge"))
        before = run_simulator(base)
        if before.returncode or before.stderr:
            return [f"{kind}: status {before.returncode} without any option: {before.stderr}"]
        figures, wrong = read_figures(before), []
        for option, value in VALUES.items():
            done = run_simulator(f"{base} --{option} {value}")
            same = read_figures(done) == figures
            if same and (seeds := SEEDS_FOR.get((kind, option))):
                same = read_figures(
                    run_simulator(f"{base} {seeds} --{option} {value}")
                ) == read_figures(run_simulator(f"{base} {seeds}"))
            noted = re.search(rf"note: .*--{option}\b.*: without effect", done.stderr)
            if done.returncode == 1:
                self.assertEqual(len(done.stderr.splitlines()), 1, done.args)
            elif noted and drop_traces(read_figures(done)) != drop_traces(figures):
                wrong.append(f"{kind}: --{option} has an effect, but a note")
            elif (
                same
                and not noted
                and option not in CONDITIONAL
                and f"--{option} {value}" not in base
            ):
                wrong.append(f"{kind}: --{option} has no effect, and no note")
        return wrong

    def test_each_option_in_each_kind_of_run(self) -> None:
        wrong = [fault for kind in KINDS for fault in self.list_faults(kind)]
        self.assertFalse(wrong, "\n".join(wrong))

    def test_options_of_the_output(self) -> None:
        for option, words in (("jobs", "--jobs 2"), ("shrink", "--shrink small.scn")):
            self.assertIn(
                f"note: --{option}: without effect",
                run_simulator(f"{KINDS['kira']} {words}").stderr,
            )
        done = subprocess.run(
            [STAGGER, "sim", *KINDS["kira"].split(), "--digest"],
            capture_output=True,
            text=True,
            check=True,
        )
        self.assertIn("note: --digest: without effect", done.stderr)

    def test_what_a_note_advises_works(self) -> None:
        for kind, words, advice in (
            ("kira upgrade", "--fail 40%", "--then-reboot"),
            ("cosmos upgrade", "--people day", "--no-agent 40%"),
            ("upgrade by hand", "--utc-hour 9", "--zones CET"),
        ):
            self.assertIn(advice.split()[0], run_simulator(f"{KINDS[kind]} {words}").stderr)
            self.assertEqual(run_simulator(f"{KINDS[kind]} {words} {advice}").stderr, "")
        self.assertNotIn(
            "--then-reboot", run_simulator(f"{KINDS['cosmos upgrade']} --fail 40%").stderr
        )
