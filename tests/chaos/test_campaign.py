"""A run of many stories, with a fake player: expected failures, the progress line, and
continuing after a stop."""

import argparse
import io
import os
import signal
from collections import Counter

import pytest

from tests.chaos.__main__ import RULES, parse_seeds
from tests.chaos.campaign import play_campaign
from tests.chaos.expected import EXPECTED, parse_expected
from tests.chaos.gate import decide_gate, list_gate_seeds
from tests.chaos.history import History
from tests.chaos.judge import HARMS, Violation
from tests.chaos.ledger import (
    list_harness_sources,
    list_program_parts,
    name_ledger,
    read_ledger,
)
from tests.chaos.progress import ERASE_LINE, Progress
from tests.chaos.report import Report
from tests.chaos.runner import Result
from tests.chaos.series import Series
from tests.chaos.story import Story


class Player:
    """Plays seeds in no time. `faults` has the invariants that each seed violates, and the harness
    fails in the seeds of `errors`."""

    def __init__(self, faults=None, errors=(), before_story=lambda name: None):
        self.faults, self.errors, self.before_story = faults or {}, errors, before_story
        self.played = []

    def play(self, stories):
        for name, story in stories.items():
            self.before_story(name)
            self.played.append(int(name))
            violations = {
                (invariant, "it is broken"): Violation(75, "it is broken", "x" * 9000)
                for invariant in self.faults.get(int(name), ())
            }
            history = History(
                driver="docker", chain="dcl", ended_at=600, lines=[(0, "agent", "y" * 9000)]
            )
            yield (
                name,
                Result(
                    story,
                    history,
                    violations,
                    Counter({"stories": 1, "turns": 2, "harm-lost-data": int(name) % 2}),
                    {"no-room"} if int(name) % 2 else set(),
                    error="no devnet" * (int(name) in self.errors),
                ),
            )

    def run(self, seeds, ledger=None, listed=(), progress=None):
        report = Report(set(listed))
        series = Series({str(seed): Story({}, [{}] * (seed % 10)) for seed in seeds}, self.play)
        play_campaign(
            [series],
            report,
            progress or Progress(io.StringIO()),
            ledger,
            lambda summary, result: None,
        )
        return report


class TestExpected:
    def test_the_list_of_the_tree_is_well_formed(self):
        lines = [
            line for line in EXPECTED.read_text().splitlines() if line and not line.startswith("#")
        ]
        assert len(parse_expected(EXPECTED.read_text(), RULES)) == len(lines)

    @pytest.mark.parametrize(
        ("text", "complaint"),
        [
            ("# a fault\n7\n", "line 2 is not a story's name"),
            ("# a fault\n7 hole\n", "line 2 is not a story's name"),
            ("# a fault\n7 whole\n\n8 whole\n", "line 4 is not under a comment"),
        ],
    )
    def test_a_wrong_line_is_refused(self, text, complaint):
        with pytest.raises(ValueError, match=complaint):
            parse_expected(text, RULES)

    def test_a_listed_violation_passes(self):
        report = Player({2: ["whole"]}).run([1, 2], listed=[("2", "whole")])
        assert (report.decide_status(), report.list_obsolete_lines()) == (0, [])
        assert report.format_verdict() == "violated: nothing; as expected: whole"

    @pytest.mark.parametrize("faults", [{1: ["whole"], 2: ["whole"]}, {2: ["whole", "held-down"]}])
    def test_a_line_excuses_no_other_seed_or_invariant(self, faults):
        assert Player(faults).run([1, 2], listed=[("2", "whole")]).decide_status() == 1

    def test_a_line_is_obsolete_only_if_its_story_was_played(self):
        listed = [("1", "whole"), ("2", "whole"), ("3", "whole")]
        assert Player(errors=[2]).run([1, 2], listed=listed).list_obsolete_lines() == ["1 whole"]

    def test_the_printed_lines_make_the_run_pass(self):
        player = Player({1: ["whole"], 2: ["whole", "held-down"], 3: ["whole"]})
        added = parse_expected(
            player.run([1, 2, 3], listed=[("3", "whole")]).format_unlisted(), RULES
        )
        assert added == {("1", "whole"), ("2", "whole"), ("2", "held-down")}
        assert player.run([1, 2], listed=added).decide_status() == 0


def test_the_report_counts_the_stories_of_each_excuse():
    used, unused = Player().run([1, 2, 3]).format_excuses().split("never applied: ")
    assert [line.split()[:2] for line in used.splitlines()[1:]] == [["2", "no-room"]]
    assert "no-home" in unused and "no-room" not in unused


def test_the_report_has_the_median_of_steps_and_the_occasions_for_each_harm():
    totals = Player().run([1, 2, 9]).format_totals()
    assert "a median of 2 steps" in totals
    counts = {line.split()[1]: line.split()[0] for line in totals.splitlines() if "harm-" in line}
    assert counts == dict.fromkeys(HARMS, "0") | {"harm-lost-data": "2"}


class TestGate:
    def test_each_version_has_a_thousand_seeds_of_its_own(self):
        versions = ("0.9.0", "0.9.1", "0.10.0", "0.10.1", "1.0.0", "1.0.10", "1.1.0")
        assert len({seed for one in versions for seed in list_gate_seeds(one)}) == 7000
        assert list_gate_seeds("0.10.0-rc1") == list(range(10_000_001, 10_001_001))

    @pytest.mark.parametrize("harm", sorted(HARMS))
    def test_harm_fails_it(self, harm):
        assert decide_gate(Player({2: [harm]}).run([1, 2]))[0] == 1

    def test_any_other_violation_is_only_listed(self):
        report = Player({2: ["whole"]}).run([1, 2])
        assert (decide_gate(report)[0], report.format_verdict()) == (0, "violated: whole")

    @pytest.mark.parametrize(("errors", "status"), [([1, 2], 0), ([1, 2, 3], 2)])
    def test_it_does_not_pass_on_stories_that_were_not_judged(self, errors, status):
        assert decide_gate(Player(errors=errors).run(range(1, 101)))[0] == status


class TestOptions:
    def test_a_failure_of_the_harness_is_never_a_success(self):
        report = Player({1: ["whole"]}, errors=[2]).run([1, 2], listed=[("1", "whole")])
        assert report.decide_status() == 2

    @pytest.mark.parametrize("text", ["9-3", "1-2-3"])
    def test_a_wrong_range_is_refused(self, text):
        with pytest.raises(argparse.ArgumentTypeError):
            parse_seeds(text)


class TestResume:
    @pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
    def test_a_stopped_run_continues_and_reports_all_seeds(self, tmp_path, capsys, number):
        ledger, faults, seeds = tmp_path / "played", {2: ["whole"], 9: ["held-down"]}, range(1, 11)
        if (child := os.fork()) == 0:
            try:
                signal.signal(signal.SIGINT, signal.default_int_handler)
                Player(
                    faults, before_story=lambda name: name == "6" and signal.raise_signal(number)
                ).run(seeds, ledger)
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        player = Player(faults)
        report, whole = player.run(seeds, ledger), Player(faults).run(seeds)
        assert player.played == [6, 7, 8, 9, 10]
        assert report.summaries == whole.summaries
        assert report.format_verdict() == "violated: held-down, whole"
        assert "2: whole: it is broken, at 1:15" in capsys.readouterr().out

    @pytest.mark.parametrize("rest", [b"", b"\0" * 300, b"\xff\xfe"])
    def test_a_line_that_a_power_cut_has_damaged_is_played_again(self, tmp_path, rest):
        ledger = tmp_path / "played"
        Player().run([1, 2, 3], ledger)
        ledger.write_bytes(ledger.read_bytes()[:-20] + rest)
        player = Player()
        player.run([1, 2, 3, 4], ledger)
        assert player.played == [3, 4]
        assert [summary.name for summary in read_ledger(ledger)] == ["1", "2", "3", "4"]

    def test_a_failure_of_the_harness_is_not_remembered(self, tmp_path):
        Player(errors=[2]).run([1, 2, 3], tmp_path / "played")
        player = Player()
        assert player.run([1, 2, 3], tmp_path / "played").decide_status() == 0
        assert player.played == [2]

    def test_remembered_results_are_small_and_judged_by_the_present_list_and_seeds(self, tmp_path):
        Player({1: ["whole"], 2: ["whole"]}).run([1, 2], tmp_path / "played")
        assert (tmp_path / "played").stat().st_size < 1500
        assert Player().run([1], tmp_path / "played", listed=[("1", "whole")]).decide_status() == 0

    @pytest.mark.parametrize(
        ("changed", "is_same"),
        [("stagger", False), ("judge/key.py", False), ("expected.txt", True), ("test_it.py", True)],
    )
    def test_a_different_program_or_harness_has_a_different_ledger(
        self, tmp_path, changed, is_same
    ):
        (tmp_path / "judge").mkdir()
        for name in ("stagger", "judge/key.py"):
            (tmp_path / name).write_text("old")
        before = name_ledger([tmp_path / "stagger", *list_harness_sources(tmp_path)], "")
        (tmp_path / changed).write_text("new")
        assert (
            name_ledger([tmp_path / "stagger", *list_harness_sources(tmp_path)], "") == before
        ) == is_same

    def test_only_code_that_was_linked_changes_the_ledger(self, tmp_path):
        names = [f"{name}/libstagger_{name}.a" for name in ("coord", "proto", "node", "sim")]
        parts = [tmp_path / name for name in (*names, "node/CMakeFiles/stagger.dir/main.c.o")]
        program = tmp_path / "stagger"
        for file in (*parts, program):
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text("old")
        before = name_ledger(list_program_parts(program), "")
        program.write_text("a later commit")
        assert name_ledger(list_program_parts(program), "") == before
        parts[0].write_text("new")
        program.touch()
        assert name_ledger(list_program_parts(program), "") != before
        os.utime(program, (0, 0))
        assert list_program_parts(program) == [program]

    def test_rounds_play_each_seed_once_and_reach_the_last_range_early(self):
        player = Player()
        player.run(range(1, 1002))
        assert sorted(player.played) == list(range(1, 1002))
        assert max(player.played[:250]) > 990


class Terminal(io.StringIO):
    def isatty(self):
        return True


class TestProgress:
    def show_run(self, stream, ledger):
        """Returns what a run of 100 seeds shows, if 40 were played earlier and each other one takes
        90 s."""
        Player({1: ["whole"], 2: ["whole"]}).run(range(1, 41), ledger)
        player = Player({42: ["whole"]})
        player.run(
            range(1, 101),
            ledger,
            listed=[("2", "whole")],
            progress=Progress(stream, lambda: 90 * len(player.played)),
        )
        return stream.getvalue()

    def test_a_log_gets_whole_lines(self, tmp_path):
        lines = self.show_run(io.StringIO(), tmp_path / "played").split("\n")
        assert lines[1] == "42 of 100 stories done, 2 failed, about 1 h 27 min left"
        assert lines[-2:] == ["100 of 100 stories done, 2 failed", ""]

    def test_a_log_gets_one_line_a_minute(self):
        stream, player = io.StringIO(), Player()
        player.run(range(150), progress=Progress(stream, lambda: len(player.played)))
        assert stream.getvalue() == (
            "60 of 150 stories done, 0 failed, about 2 min left\n"
            "120 of 150 stories done, 0 failed, about 30 s left\n"
        )

    def test_a_terminal_gets_one_line_that_is_erased_at_the_end(self, tmp_path):
        shown = self.show_run(Terminal(), tmp_path / "played")
        assert shown.startswith(f"{ERASE_LINE}40 of 100 stories done, 1 failed{ERASE_LINE}")
        assert "\n" not in shown
        assert shown.endswith(ERASE_LINE)
