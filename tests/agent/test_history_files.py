"""Tests `stagger history` on stored events, without an agent."""

import json
import resource
import subprocess
import time
from datetime import UTC, datetime

import pytest

from tests.support.net import STAGGER

DAY_S = 86400
VERSION = {"name": "v2", "reported": "2.0.0", "sha256": "ab" * 32}


def format_age(age_s):
    return datetime.fromtimestamp(time.time() - age_s, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def make_event(age_s, kind, /, **fields):
    when = format_age(age_s)
    return json.dumps({"version": 1, "time": when, "type": kind, "height": 7, **fields}) + "\n"


def make_patch(age_s):
    work = {"work": age_s, "kind": "patch", "target": "v2", "asked_by": "operator"}
    asked = {**work, "command": "reboot", "uid": 0, "sudo_user": "anna", "reason": "a fix"}
    costs = {"began": "2027-01-01T00:00:00Z", "down_ms": 9000, "missed": 2}
    return "".join(
        [
            make_event(age_s, "request", **asked),
            *(
                make_event(age_s, "step", step=step, node_version="v2", **work)
                for step in ("leave", "stop", "install", "start", "sync", "return")
            ),
            make_event(age_s, "node", change="stops", why="work"),
            make_event(age_s, "node", change="starts", why="work", down_ms=9000),
            make_event(
                age_s, "result", outcome="done", to=VERSION, **{"from": VERSION}, **costs, **asked
            ),
        ]
    )


@pytest.fixture
def folder(tmp_path):
    tmp_path.chmod(0o700)
    return tmp_path


def run_history(folder, *words):
    words = [STAGGER, "history", "--dir", folder, *words]
    return subprocess.run(words, capture_output=True, text=True, check=False)


def read_history(folder, *words):
    return json.loads(run_history(folder, "--json", *words).stdout)


def test_a_year_of_daily_patches_is_listed_within_a_second(folder):
    events = folder / "events.jsonl"
    events.write_text("".join(make_patch(day * DAY_S - 60) for day in range(365, 0, -1)))
    assert events.stat().st_size < 2 << 20
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    assert run_history(folder).stdout.count("a patch to v2 is done") == 365
    assert sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before < 1
    totals = read_history(folder, "--since", "30d")["totals"]
    assert (totals["restarts"], totals["down_ms"], totals["missed"]) == (30, 270_000, 60)


def test_work_counts_once_if_a_full_disk_has_left_it_open(folder):
    result = make_patch(60).splitlines(keepends=True)[-1]
    (folder / "events.jsonl").write_text(make_patch(60) + result)
    work = {"result": json.loads(result), "has_touched_node": True}
    blocks = {"time_ms": int(time.time() * 1000)}
    stale = folder / "events-open.json"
    stale.write_text(json.dumps({"version": 1, "work": work, "blocks": blocks}))
    stale.chmod(0o600)
    history = read_history(folder)
    assert (len(history["rows"]), history["totals"]["missed"]) == (1, 2)


def test_old_files_come_first_and_bad_lines_are_skipped(folder):
    later = make_event(9, "missed", missed=50, version=2)
    (folder / "events.jsonl.1").write_text(make_event(30, "missed", missed=1) + '{"version":1,"t')
    (folder / "events.jsonl").write_text(f"\0\0\n[]\n{later}{make_event(5, 'missed', missed=2)}")
    history = read_history(folder)
    assert [event["missed"] for event in history["events"]] == [1, 2]
    assert (history["skipped_lines"], history["totals"]["missed"]) == (4, 3)


def test_the_time_before_the_first_event_is_not_seen(folder):
    assert read_history(folder)["events"] == []
    (folder / "events.jsonl").write_text(make_patch(DAY_S))
    before, without_counts = read_history(folder, "--since", "3d")["totals"], 3 * DAY_S * 1000
    assert before["unseen_ms"] == pytest.approx(without_counts, rel=0.01)
    watched = {"version": 1, "blocks": {"watched_ms": int(time.time() * 1000)}}
    (folder / "events-open.json").write_text(json.dumps(watched))
    (folder / "events-open.json").chmod(0o600)
    unseen_ms = read_history(folder, "--since", "3d")["totals"]["unseen_ms"]
    assert unseen_ms == pytest.approx(2 * DAY_S * 1000, rel=0.01)
    assert len(read_history(folder, "--since", "2020-01-31")["events"]) == 10


def test_periods_that_were_not_seen_are_joined(folder):
    periods = [(900, 700), (500, 400), (800, 600), (450, 420)]
    events = [
        make_event(99, "unseen", since=format_age(a), until=format_age(b)) for a, b in periods
    ]
    (folder / "events.jsonl").write_text("".join(events) + make_patch(0))
    totals = read_history(folder)["totals"]
    assert totals["unseen_ms"] == pytest.approx(400_000, abs=5000)
    assert totals["unseen"][0]["until"] < totals["unseen"][1]["since"]


def test_a_row_has_the_blocks_of_all_its_events_and_the_totals_have_the_share(folder):
    incident = {
        "incident": 5,
        "since": format_age(9000),
        "cause": "node-hangs",
        "headline": "hangs",
    }
    events = [
        make_event(8000, "incident", change="begins", **incident),
        make_event(5000, "missed", missed=30, incident=5),
        make_event(4000, "missed", missed=8, incident=5),
        make_event(4000, "incident", change="ends", until=format_age(4000), out_ms=7, **incident),
        make_patch(3000),
        make_event(2000, "missed", missed=1, ended_work=3000),
        make_event(1000, "signed", signed=959, due=1000, since=format_age(11000)),
    ]
    (folder / "events.jsonl").write_text("".join(events))
    history = read_history(folder)
    rows = {row["cause"]: (row["missed"], row["out_ms"]) for row in history["rows"]}
    assert rows == {"node-hangs": (38, 7), "patch": (3, None)}
    assert [history["totals"][key] for key in ("missed", "signed", "due")] == [41, 959, 1000]
    late = read_history(folder, "--since", "3500s")
    assert [row["cause"] for row in late["rows"]] == ["patch"]
    assert late["totals"]["due"] - late["totals"]["signed"] == late["totals"]["missed"] == 3
    assert "95.90 %" in run_history(folder).stdout


def test_a_stored_text_cannot_steer_the_terminal(folder):
    line = make_event(5, "request", command="hold", uid=0, reason="a\x1b[2J\nb")
    (folder / "events.jsonl").write_text(line)
    (first, *_) = run_history(folder).stdout.splitlines()
    assert "\x1b" not in first and first.endswith("b")


def test_a_wrong_time_or_folder_is_refused(folder):
    assert run_history(folder, "--since", "soon").returncode == 1
    assert run_history(folder / "missing").returncode == 1


def test_a_restart_that_a_plan_has_requested_is_a_story_of_its_own(folder):
    restart = {"work": 1, "kind": "restart", "asked_by": "plan"}
    unrequested = make_patch(60) + make_event(9, "step", step="stop", **restart)
    requested = make_patch(60) + make_event(9, "request", **restart) + unrequested.splitlines()[-1]
    for events, tells_patch in ((unrequested, True), (requested, False)):
        (folder / "events.jsonl").write_text(events)
        words = [STAGGER, "explain", "--dir", folder]
        said = subprocess.run(words, capture_output=True, text=True, check=False).stdout
        assert (VERSION["sha256"] in said) == tells_patch, said
