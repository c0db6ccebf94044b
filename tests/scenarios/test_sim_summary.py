"""A property test: for random configurations, every figure of the summary, the terminal and the
page follows from the rows.

    pytest tests/scenarios/test_sim_summary.py                          SUMMARY_SEEDS=1..200 tries more than the first twelve

The figures are computed here by sim/FORMATS.md alone. Node.js runs the page's script; without it,
only the page's data are compared.
"""

import collections
import json
import math
import os
import random
import re
import shlex
import shutil
import statistics
import subprocess
import tempfile
import unittest
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path
from typing import Any

STAGGER = os.environ.get("STAGGER", "")
FIRST, LAST = map(int, os.environ.get("SUMMARY_SEEDS", "1..12").split(".."))
NEVER = math.inf
LONG_S = 150
Row = dict[str, Any]


def draw_command(seed: int) -> list[str]:
    """Returns the options of a small random simulation. The seeds take turns through the kinds of
    run."""
    chance = random.Random(seed)
    cosmos = "--genesis net.csv --slashing 100,50%"
    kinds = [
        (
            f"{cosmos} --upgrade switch --lost {chance.randint(3, 5)} "
            f"--late v2:{chance.randint(5, 20)}m"
        ),
        f"{cosmos} --reboot {chance.randint(1, 4)}m --lost {chance.randint(1, 3)}",
        f"{cosmos} --reboot 2m --no-agent 70% --people within:{chance.randint(4, 9)}m",
        (
            f"--validators 10 --gossip 0 --reboot 1m --fail {chance.randint(10, 50)}% "
            f"--until {chance.randint(6, 20)}m"
        ),
        (
            "--validators 7 --upgrade any --no-agent 40% --people within:20m "
            f"--until {chance.randint(72, 90)}m"
        ),
        f"{cosmos} --reboot 1m --fail 30% --compare",
    ]
    words = kinds[seed % len(kinds)]
    if seed % 4 == 0 and "--compare" not in words:
        words += (
            " --vary "
            f"block-time=3s,6s{chance.choice(['', ' --vary start=10s,1m' * ('upgrade' in words)])}"
        )
    return [
        *words.split(),
        "--long",
        f"{LONG_S}s",
        "--seed",
        str(chance.randrange(2**40)),
        "--runs",
        str(chance.randint(2, 12)),
    ]


# --- the figures, from the rows ---


def compute_interval(count: int, runs: int) -> list[float]:
    """Returns Wilson's 95 % interval."""
    z = statistics.NormalDist().inv_cdf(0.975)
    half = z * math.sqrt(count * (runs - count) / runs + z * z / 4)
    return [
        max(0, (count + z * z / 2 - half) / (runs + z * z)),
        min(1, (count + z * z / 2 + half) / (runs + z * z)),
    ]


def list_values(rows: list[Row], key: str) -> list[float]:
    """Returns the sorted values of the rows that have the key, with NEVER for what did not end."""

    def is_open(row: Row) -> bool:
        stopped = row["chain_stopped_for_good"]
        return {
            "makespan_s": not row["finished"],
            "halted_s": stopped,
            "standstill_s": stopped and row["upgrade"],
        }.get(key, False)

    return sorted(
        NEVER if is_open(row) else row[key] for row in rows if is_open(row) or row[key] is not None
    )


def pick_percentile(values: list[float], percent: int) -> float:
    return values[math.ceil(len(values) * percent / 100) - 1]


def compute_spread(rows: list[Row], key: str) -> list[float]:
    """Returns the least value, the median, the greatest and the 95th percentile; nothing if no row
    has the key."""
    values = list_values(rows, key)
    return (
        [values[0], statistics.median(values), values[-1], pick_percentile(values, 95)]
        if values
        else []
    )


def count_halts(rows: list[Row]) -> int:
    def fails(row: Row) -> bool:
        return (
            (row["attempt"] > 0 or (row["attempt"] < 0 and row["attempts"] != 1))
            if row["upgrade"]
            else row["halted_s"] > 0
        )

    return sum(row["chain_stopped_for_good"] or fails(row) for row in rows)


def has_long_halt(row: Row, long_s: float = LONG_S) -> bool:
    seconds = row["standstill_s" if row["upgrade"] else "halted_s"]
    return row["chain_stopped_for_good"] or seconds is None or seconds > long_s


def compute_needed(rows: list[Row]) -> int | None:
    """Returns the least unattended power that is too little in fewer than 1 in 20 runs."""

    def count_long(power: int) -> int:
        return sum(
            row["unattended_needed"] is None or row["unattended_needed"] > power for row in rows
        )

    return next((power for power in range(1001) if 20 * count_long(power) < len(rows)), None)


def compute_summary(rows: list[Row]) -> Row:
    runs, reasons = (
        len(rows),
        collections.Counter(row["unfinished_why"] for row in rows if not row["finished"]),
    )
    found: Row = {
        "summary": True,
        "runs": runs,
        "violations": sum(row["violation_count"] for row in rows),
        "finished": runs - reasons.total(),
        "cut_short": sum(row["cut_short"] for row in rows),
        "halts": count_halts(rows),
        "unfinished_why": [
            {"runs": n, "why": why}
            for why, n in sorted(reasons.items(), key=lambda pair: (-pair[1], pair[0]))
        ],
    }
    found |= {"long_s": LONG_S, "long_halts": sum(map(has_long_halt, rows))}
    if rows[0]["upgrade"]:
        found["unattended_needed"] = compute_needed(rows)
    chances = {
        "halt": found["halts"],
        "finish": found["finished"],
        "long_halt": found["long_halts"],
    }
    if rows[0]["jailed"] is not None:
        named = collections.Counter(
            (one["validator"], one["moniker"]) for row in rows for one in row["jailed_named"]
        )
        chances["jail"] = found["jails"] = sum(row["jailed"] > 0 for row in rows)
        found["jailed_named"] = [
            {"validator": v, "moniker": name, "runs": n} for (v, name), n in sorted(named.items())
        ]
    for name, count in chances.items():
        found |= {
            f"{name}_probability": count / runs,
            f"{name}_interval": compute_interval(count, runs),
        }
    for key in (
        "makespan_s",
        "halted_s",
        "standstill_s",
        "wait_s",
        "min_live",
        "wall_s",
        "jailed",
        "unattended_power",
    ):
        if spread := [None if value == NEVER else value for value in compute_spread(rows, key)]:
            found[key] = dict(zip(("min", "median", "max"), spread, strict=False))
            if key not in ("min_live", "wall_s", "unattended_power"):
                found[key.replace("_s", "_p95_s") if key.endswith("_s") else "jailed_p95"] = spread[
                    3
                ]
    return found


# --- the same as text ---


def write_fixed(value: float, decimals: int = 1) -> str:
    return str(Decimal(repr(round(value, 9))).quantize(Decimal(10) ** -decimals, ROUND_HALF_UP))


def write_time(seconds: float, rows: list[Row]) -> str:
    if seconds == NEVER:
        return "after end" if any(row["cut_short"] for row in rows) else "never"
    if 0 < seconds < 9.95:
        return f"{write_fixed(seconds)}s"
    minutes, rest = divmod(int(write_fixed(float(write_fixed(seconds, 3)), 0)), 60)
    if minutes >= 60:
        return f"{minutes // 60}h{minutes % 60:02}m{rest:02}s"
    return f"{minutes}m{rest:02}s" if minutes else f"{rest}s"


def write_amount(value: float, by_power: bool) -> str:
    return f"{int(value) / 10:.1f} %" if by_power else f"{value:g}"


def write_chance(count: int, runs: int) -> str:
    low, high = (write_fixed(100 * end) for end in compute_interval(count, runs))
    return (
        f"{count} of {runs} runs ({write_fixed(100 * count / runs)} %; "
        f"95 % interval {low} to {high} %)"
    )


def write_spreads(rows: list[Row]) -> list[list[str]]:
    """Returns the lines of the table of one summary."""
    upgrade, s = rows[0]["upgrade"], compute_summary(rows)
    times = [("no block", "standstill_s"), ("total time", "makespan_s"), ("a wait", "wait_s")] + [
        ("halted", "halted_s")
    ] * (not upgrade and s["halts"] > 0)
    lines = [
        [name, *(write_time(value, rows) for value in compute_spread(rows, key))]
        for name, key in times
        if compute_spread(rows, key)
    ]
    if s.get("jails"):
        lines.append(
            ["jailed", *(write_amount(value, False) for value in compute_spread(rows, "jailed"))]
        )
    if not upgrade:
        lines.append(
            [
                "min live",
                *(
                    write_amount(value, rows[0]["by_power"])
                    for value in compute_spread(rows, "min_live")[:3]
                ),
                "",
            ]
        )
    return lines if len(rows) >= 20 else [line[:-1] for line in lines]


def count_floor_breaks(rows: list[Row]) -> int:
    """The restarts of this test are on a Cosmos chain, which halts at its floor."""
    return sum(
        not row["upgrade"] and row["min_live"] < row["floor"] and row["halted_s"] > 0
        for row in rows
    )


def write_comparison(rows: list[Row], everything: list[Row]) -> list[str]:
    """Returns the figures of one strategy or one cell of a grid."""
    s, upgrade = compute_summary(rows), rows[0]["upgrade"]
    cells = []
    for name in ["long_halt"] * any(map(has_long_halt, everything)) + ["halt"] * (
        count_halts(everything) > 0
    ):
        low, high = (write_fixed(100 * end) for end in s[f"{name}_interval"])
        cells += [f"{write_fixed(100 * s[f'{name}_probability'])} %", f"{low} to {high} %"]
    cells.append(str(len(rows)))
    cells += [str(count_floor_breaks(rows))] * (count_floor_breaks(everything) > 0)
    cells += [str(len(rows) - s["finished"])] * any(not row["finished"] for row in everything)
    cells += [
        write_time(compute_spread(rows, key)[i], rows)
        for key in ["standstill_s" if upgrade else "halted_s"]
        * bool(upgrade or count_halts(everything))
        + ["makespan_s"]
        for i in (1, 3)
    ]
    cells += [write_amount(compute_spread(rows, "min_live")[1], rows[0]["by_power"])] * (
        not upgrade
    )
    return cells + (
        [write_amount(s["jailed_p95"], False)] if any(row["jailed"] for row in everything) else []
    )


def squeeze(text: str) -> str:
    return " ".join(text.split())


class Summary(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory(prefix="stagger-summary-")
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        Path("net.csv").write_text(
            "name,power\n" + "".join(f"v{i},{1000 // (i + 6)}\n" for i in range(16))
        )

    def simulate(self, *words: str) -> tuple[list[Row], str]:
        done = subprocess.run(
            [STAGGER, "sim", *words, "--json", "-"], capture_output=True, text=True, check=False
        )
        self.assertNotIn(done.returncode, (1, 3), done.stderr)
        return [json.loads(line) for line in done.stdout.splitlines()], done.stderr

    def assert_close(self, found: Any, expected: Any, key: str = "") -> None:
        if isinstance(expected, dict):
            self.assertEqual(set(found), set(expected), key)
            for name in expected:
                self.assert_close(found[name], expected[name], f"{key}.{name}")
        elif isinstance(expected, list):
            for one, other in zip(found, expected, strict=True):
                self.assert_close(one, other, key)
        elif isinstance(expected, float):
            self.assertAlmostEqual(found, expected, delta=6e-4 if "_s" in key else 1e-6, msg=key)
        else:
            self.assertEqual(found, expected, key)

    def check_summary(self, summary: Row, rows: list[Row], without: tuple[str, ...] = ()) -> None:
        """Compares all keys but those that describe the run, and `missed_blocks`, which has a test
        of its own."""
        skipped = (
            "command",
            "network",
            "assumptions",
            "vary_1",
            "vary_2",
            "missed_blocks",
            *without,
        )
        self.assert_close(
            *(
                {key: value for key, value in one.items() if key not in skipped}
                for one in (summary, compute_summary(rows))
            )
        )

    def check_row(self, row: Row) -> None:
        all_back = (
            row["done"] + row["failed"] >= row["agents"]
            and not row["chain_stopped_for_good"]
            and not row["undone"]
        )
        self.assertEqual(
            (row["finished"], row["unfinished_why"] is None), (row["makespan_s"] is not None,) * 2
        )
        self.assertEqual(row["finished"], all_back and not row["cut_short"] and row["done"] > 0)
        if row["upgrade"]:
            self.assertEqual(row["standstill_s"] is None, row["chain_stopped_for_good"])
            self.assertEqual(
                has_long_halt(row),
                row["unattended_needed"] is None
                or row["unattended_needed"] > row["unattended_power"],
            )

    def check_headline_of_runs(self, headline: str, rows: list[Row]) -> None:
        """It is one sentence, about the worst that has happened, or else about the duration."""
        s, upgrade = compute_summary(rows), rows[0]["upgrade"]
        if any(row["chain_stopped_for_good"] and not row["cut_short"] for row in rows):
            takes_fix = rows[0]["chain"] == "cosmos" or (rows[0]["chain"] == "dcl" and upgrade)
            opening = "The chain stops " + ("until a fix" if takes_fix else "for good")
        elif upgrade:
            opening = "The (upgrade fails|new version is not)" if s["halts"] else "The chain typ"
        elif s["long_halt_probability"] >= 0.05:
            opening = "The chain halts for over"
        elif count_floor_breaks(rows):
            opening = "The floor is broken"
        elif compute_spread(rows, "makespan_s")[1] == NEVER:
            opening = "The restarts do not finish"
        else:
            opening = "The restarts typically take"
        self.assertRegex(headline, f"^{opening}")
        self.assertNotRegex(headline, r"\. [A-Z]")

    def check_answer_of_runs(self, answer: Row, rows: list[Row]) -> None:
        s, runs = compute_summary(rows), len(rows)
        key = "standstill_s" if rows[0]["upgrade"] else "makespan_s"
        _, median, _, bad = compute_spread(rows, key)
        said = " ".join([answer["headline"], *answer["findings"]])
        self.check_headline_of_runs(answer["headline"], rows)
        low, high = (write_fixed(100 * end) for end in s["long_halt_interval"])
        share = write_fixed(100 * s["long_halt_probability"])
        self.assertIn(
            f"is {share} % (95 % interval {low} to {high} %)."
            if s["long_halts"]
            else f"can still be up to {high} %.",
            said,
        )
        self.assertEqual(
            re.findall(r"(?:halts for|they take) (\S+) or more", said),
            [write_time(bad, rows)] * (bad != NEVER and runs >= 20),
        )
        self.assertEqual(answer["rare"], s["long_halt_probability"] < 0.05)
        self.assertEqual(
            re.findall(r"if at least (\S+ %)", said),
            [write_amount(n, True) for n in [s.get("unattended_needed")] if n and runs >= 20],
        )
        self.assertEqual(
            re.findall(r"typically (?:halts for|take) (\S+),", said),
            [write_time(median, rows)] * (median != NEVER),
        )
        self.assertEqual(
            answer["good"],
            answer["rare"] and s["halts"] == 0 and s["finished"] == runs and not s.get("jails"),
        )
        # Every count but 0 is said, and no other one.
        stops = sum(row["chain_stopped_for_good"] and not row["cut_short"] for row in rows)
        counts = {s["halts"], s["long_halts"], runs - s["finished"], stops, s.get("jails", 0)}
        counts.add(count_floor_breaks(rows))
        counts |= {one["runs"] for one in s.get("jailed_named", [])}
        found = {int(n) for n in re.findall(rf"(\d+) of {runs} runs", said)}
        self.assertLessEqual(found, counts - {0})
        self.assertLessEqual(counts - {0, s["long_halts"]}, found)
        for chance in re.findall(r"\d+ of \d+ runs \(.*?\)", said):
            self.assertEqual(chance, write_chance(int(chance.split()[0]), runs))
        reasons = s["unfinished_why"][:3]
        if len(reasons) == 1 and reasons[0]["why"] in answer["headline"]:
            reasons = []
        self.assertEqual(
            [int(n) for n in re.findall(r"Why, in (\d+)", said)], [one["runs"] for one in reasons]
        )
        self.assertEqual(answer["figures"][1:], write_spreads(rows))
        values = list_values(rows, key)
        self.assert_close(
            answer["percentiles"],
            [None if (one := pick_percentile(values, i)) == NEVER else one for i in range(1, 101)],
            key,
        )

    def check_answer_of_grid(self, answer: Row, groups: list[list[Row]]) -> None:
        """Every share and every duration in it must be that of a cell, or of all rows."""
        key = "standstill_s" if groups[0][0]["upgrade"] else "makespan_s"
        everything = [row for rows in groups for row in rows]
        self.assertNotRegex(answer["headline"], r"\. [A-Z]")
        sentences = [answer["headline"], *answer["findings"]]
        counts = [sum(map(has_long_halt, rows)) for rows in groups]
        long = [one for one in sentences if one.startswith("The chain halts for over")]
        self.assertEqual(len(long), max(counts) > 0)
        if long:
            self.assertIn(
                re.findall(rf"(\w+) of {len(groups[0])} runs", long[0]),
                ([str(max(counts))], [str(max(counts)), str(min(counts) or "none")]),
            )
        rest = " ".join(one for one in sentences if one not in long and "assumes" not in one)
        self.assertLessEqual(
            set(re.findall(r"\d+ of \d+", rest)),
            {
                f"{count} of {len(rows)}"
                for rows in [*groups, everything]
                for count in (
                    count_halts(rows),
                    count_floor_breaks(rows),
                    sum(not row["finished"] for row in rows),
                    sum(row["chain_stopped_for_good"] and not row["cut_short"] for row in rows),
                )
            },
        )
        self.assertLessEqual(
            set(re.findall(r"(?<!block time )(?<!start )\b\d+[hms]\w*", rest)),
            {write_time(compute_spread(rows, key)[i], rows) for rows in groups for i in (1, 3)},
        )

    def check_seed(self, seed: int) -> None:
        lines, terminal = self.simulate(*draw_command(seed), "--html", "page.html")
        everything = [line for line in lines if "summary" not in line]
        by_name: dict[object, list[Row]] = {}
        for row in everything:
            self.check_row(row)
            by_name.setdefault((row["strategy"], row["vary_1"], row["vary_2"]), []).append(row)
        groups = list(by_name.values())
        for summary, rows in zip(
            (line for line in lines if "summary" in line), groups, strict=False
        ):
            self.check_summary(summary, rows)
        data = json.loads(
            Path("page.html")
            .read_text(encoding="utf-8")
            .split('id="data">')[1]
            .split("</script>")[0]
        )
        answer = data["answer"]
        for summary, rows in zip(data["summaries"], groups, strict=True):
            self.check_summary(summary, rows, ("wall_s",))
        if everything[0]["vary_1"]:
            self.check_answer_of_grid(answer, groups)
        else:
            self.check_answer_of_runs(answer, groups[0])
        self.assertEqual(
            [line[answer["labels"] :] for line in answer["compared"][1:]],
            [write_comparison(rows, everything) for rows in groups] * (len(groups) > 1),
        )
        self.check_shown(answer, terminal, data["basis"]["command"])

    def check_shown(self, answer: Row, terminal: str, command: str) -> None:
        """The terminal and the drawn page must have every text of the answer. The terminal adds
        advice on options, and the page has plainer words."""
        texts = [
            answer["headline"],
            *answer["findings"],
            *answer["remarks"],
            *map(" ".join, answer["figures"][1:] + answer["compared"][1:]),
        ]
        self.assertIn(command, terminal)
        terminal = terminal.replace("block-time=", "block time ").replace("start=", "start ")
        for text in texts:
            self.assertIn(squeeze(text), re.sub(r"; [a-z ]* --[^;.]*", "", squeeze(terminal)))
        if shutil.which("node"):
            drawn = subprocess.run(
                ["node", Path(__file__).with_name("page_dom.js"), "page.html"],
                capture_output=True,
                text=True,
                check=False,
            )
            self.assertEqual(drawn.returncode, 0, drawn.stderr)
            page = json.loads(drawn.stdout)["text"]
            self.assertIn(command, page)
            self.assertNotRegex(page.replace(command, ""), "--[a-z]|makespan|lognormal")
            for text in texts:
                plain = text.replace("`", '"')
                self.assertIn("".join(plain.split()), "".join(page.split()))
        else:
            print("\nskipped: there is no Node.js")

    def test_the_advised_share_makes_a_long_halt_rare(self) -> None:
        """Among equal validators, a further simulation can give an agent to just that share."""
        Path("equal.csv").write_text("name,power\n" + "".join(f"v{i},500\n" for i in range(100)))
        words = "--genesis equal.csv --upgrade switch --people within:90m --lost v0,v1,v2,v3"

        def simulate_share(percent: int) -> Row:
            """The lost validators have an agent too, which upgrades nothing."""
            by_hand = ",".join(f"v{i}" for i in range(4 + percent, 100))
            summary = self.simulate(*words.split(), "--runs", "200", "--no-agent", by_hand)[0][-1]
            self.assertEqual(summary["unattended_power"]["max"], 10 * percent)
            return summary

        needed = math.ceil(simulate_share(45)["unattended_needed"] / 10)
        self.assertLess(simulate_share(needed + 1)["long_halt_probability"], 0.05)
        self.assertGreater(simulate_share(needed - 3)["long_halt_probability"], 0.05)

    def test_every_figure_follows_from_the_rows(self) -> None:
        for seed in range(FIRST, LAST + 1):
            with self.subTest(
                f"SUMMARY_SEEDS={seed}..{seed}: stagger sim {' '.join(draw_command(seed))}"
            ):
                self.check_seed(seed)

    def test_missed_blocks_follow_from_single_runs(self) -> None:
        words = ["--genesis", "net.csv", "--reboot", "1m", "--fail", "20%"]
        singles = [
            self.simulate(*words, "--seed", str(seed), "--runs", "1")[0][-1]["missed_blocks"]
            for seed in range(1, 6)
        ]
        for v, one in enumerate(self.simulate(*words, "--runs", "5")[0][-1]["missed_blocks"]):
            values = sorted(single[v]["median"] for single in singles)
            self.assertEqual(
                (one["validator"], one["median"], one["p95"]), (v, values[2], values[4])
            )

    def test_each_command_repeats_its_result(self) -> None:
        def without_time(rows: list[Row]) -> list[Row]:
            return [row | {"wall_s": 0, "network": None, "assumptions": None} for row in rows]

        for seed in (1, 4, 6):
            lines, terminal = self.simulate(*draw_command(seed))
            self.assertEqual(
                without_time(
                    self.simulate(*shlex.split(terminal.split("Repeat this: stagger sim ")[1]))[0]
                ),
                without_time(lines),
            )
            alone = self.simulate(*shlex.split(lines[1]["command"])[2:])[0]
            self.assertEqual(
                without_time(alone), without_time([lines[1] | {"vary_1": None, "vary_2": None}])
            )
