"""Tests that each demo begins soon and keeps telling what happens. It needs the virtual clock, on
which a busy machine delays nothing.

python3 -m tests.support.on_clock python3 -m pytest tests/devnet/test_demo_pace.py
"""

import contextlib
import re
import signal
import subprocess
import time
from itertools import pairwise
from pathlib import Path

from tests.support.net import STAGGER, poll

LIMIT_S = 10


def run_demo(folder: Path, *words: str) -> list[tuple[int, str]]:
    """Runs a demo, asserts that it ends well and is never silent for long, and returns its lines
    with their seconds."""
    done = subprocess.run(
        [Path(STAGGER).resolve(), "demo", *words],
        cwd=folder,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    print(done.stdout)
    assert (done.returncode, done.stderr) == (0, "")
    lines = [
        (60 * int(minutes) + int(seconds), text)
        for minutes, seconds, text in re.findall(r"(?m)^ *(\d+):(\d\d)  (.*)", done.stdout)
    ]
    assert max(after - before for (before, _), (after, _) in pairwise(lines)) < LIMIT_S
    return lines


def find_time(lines: list[tuple[int, str]], words: str) -> int:
    return next(seconds for seconds, text in lines if words in text)


def find_place(lines: list[tuple[int, str]], words: str) -> int:
    return next(place for place, (_, text) in enumerate(lines) if words in text)


def assert_returns_precede_turns(lines: list[tuple[int, str]]) -> None:
    """Asserts that no permit is told just before the return, in the same block, that allows it."""
    for (_, first), (_, second) in pairwise(lines):
        if "its turn" in first and second.endswith(("done", "and signs")):
            assert first.split()[:2] != second.split()[:2]


def test_the_first_turn_comes_soon(tmp_path: Path) -> None:
    lines = run_demo(tmp_path)
    assert (
        find_time(lines, "paused in block") - find_time(lines, "the agents are starting") <= LIMIT_S
    )
    assert find_place(lines, "every agent is asked") < find_place(lines, "validator 0: ")
    assert_returns_precede_turns(lines)


def test_a_validator_refuses_until_the_crashed_one_is_back(tmp_path: Path) -> None:
    lines = run_demo(tmp_path, "--crash")
    story = (
        "validator 4: has crashed",
        "its agent says: the node stays up: 4 of 5 validators are live, and the network needs 4; ",
        "the crashed host boots",
        "validator 4: is starting again",
        "validator 4: is back",
        "validator 0: its turn",
        "validator 0: paused in block",
    )
    places = [find_place(lines, words) for words in story]
    assert places == sorted(places)
    assert "live 4/5" in lines[places[0]][1]
    assert_returns_precede_turns(lines)
    assert sum("stopping its node" in text for _, text in lines) <= 5
    page = (tmp_path / "stagger-demo.html").read_text()
    assert "validator 0 refused to go down" in page
    assert page.count("4 of 5 validators are live") == 1


def test_a_long_restart_is_not_silent(tmp_path: Path) -> None:
    run_demo(tmp_path, "--chain", "dcl", "--validators", "4", "--reboot", "25s")


def test_an_upgrade_says_when_its_version_fails(tmp_path: Path) -> None:
    lines = run_demo(tmp_path, "--upgrade", "--validators", "4")
    assert {text.split()[3] for _, text in lines if "fails to start" in text} == {
        "v0.4.15-no-start"
    }
    assert find_time(lines, "fails to start on 4 of 4 nodes") < find_time(
        lines, "back on the previous version"
    )
    assert find_place(lines, "v0.4.14 is on trial") < find_place(lines, "v0.4.14 is final")
    assert find_time(lines, "on trial") - find_time(lines, "the council votes") <= 3 * LIMIT_S
    assert find_time(lines, "v0.4.14 is final") - find_time(lines, "on trial") <= LIMIT_S
    assert sum(re.search(r"halts for|more blocks", text) is not None for _, text in lines) <= 8


def test_an_upgrade_keeps_a_block_time_that_was_chosen(tmp_path: Path) -> None:
    lines = run_demo(tmp_path, "--upgrade", "--validators", "4", "--block-time", "250ms")
    assert find_time(lines, "v0.4.14 is final") - find_time(lines, "on trial") >= 14


def test_an_emergency_is_not_silent(tmp_path: Path) -> None:
    run_demo(tmp_path, "--emergency", "--validators", "4")


def is_proposing(pid: int) -> bool:
    children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    with contextlib.suppress(OSError):  # a child has exited
        return any(
            b"submit-upgrade" in Path(f"/proc/{one}/cmdline").read_bytes() for one in children
        )
    return False


def miss_votes(folder: Path, count: int) -> tuple[int, str, str]:
    """Runs `demo --upgrade`, and stops it for the length of its first votes. Returns its exit
    status, the rest of its output, and its page."""
    with subprocess.Popen(
        [Path(STAGGER).resolve(), "demo", "--upgrade", "--validators", "4"],
        cwd=folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as demo:
        assert demo.stdout
        for words in ("votes on", "try 2 of 3", "try 3 of 3")[:count]:
            assert any(words in line for line in demo.stdout)
            poll(lambda: is_proposing(demo.pid), "the proposal is on its way", 30, 0.01)
            demo.send_signal(signal.SIGSTOP)
            time.sleep(30)
            demo.send_signal(signal.SIGCONT)
        said = demo.stdout.read()
    return demo.returncode, said, (folder / "stagger-demo.html").read_text()


def test_a_vote_that_has_closed_is_repeated(tmp_path: Path) -> None:
    status, said, page = miss_votes(tmp_path, 1)
    assert status == 0 and "try 2 of 3" in said and '"failure":""' in page, said


def test_the_third_closed_vote_ends_the_demo_with_its_cause(tmp_path: Path) -> None:
    status, said, page = miss_votes(tmp_path, 3)
    assert status == 1 and re.search("has closed.*busy machine.*--block-time", said), said
    assert '"failure":"The demo has failed: the vote on v0.4.14 has closed' in page
    assert "runs on the new version" not in page.lower()
