"""Shows the live page given states in a browser, at the widths of a phone and of a laptop. Without
a Chromium this is skipped."""

from __future__ import annotations

import re
import threading
import time
import unittest
from typing import Any

from tests import SOURCE
from tests.manual.pictures import create_server
from tests.support.browser import Browser, find_chromium
from tests.support.mock_agents import (
    answer,
    answer_in_failed_upgrade,
    check_failed_upgrade_is_told_once,
    concern,
)
from tests.support.net import skip

WIDTHS = (390, 1280)
TRIAL = {
    "version": "<b>v2",
    "previous": "v1",
    "can_return": True,
    "needs": "its node has to sign for 4m more",
    "missed": 1,
    "budget": 58,
}
CUT_CELLS = (
    "[...document.querySelectorAll('#fleet td, #fleet td *')].filter(part => part.clientWidth && "
    "part.scrollWidth > part.clientWidth + 1).length"
)
STRAY_MARKS = """[...document.querySelectorAll('#concerns code')].filter(code => {
    const mark = new Range();
    mark.selectNode(code.nextSibling);
    return mark.getClientRects()[0].left < code.parentNode.getBoundingClientRect().left + 1;
}).length"""


def make_state(**mine: Any) -> dict[str, Any]:
    """Returns the state of anna's page, on a chain where bert is paused."""
    now = int(time.time() * 1000)
    return {
        "chain": "test-1",
        "head": {"height": 9, "time": now, "live": 1, "members": 1},
        "headline": "in the set and signing",
        "names": {"0": ["anna", "AA"], "1": ["bert", "BB"]},
        "states": "LP",
        "out": {"1": {"since": now}},
        "mine": {
            "name": "anna",
            "number": 0,
            "sentence": "in the set and signing",
            "signs": "111",
            "node": {"version": "v1", "answers": True},
            **mine,
        },
    }


def make_row(name: str, state: str, level: str, reason: str, **more: Any) -> dict[str, Any]:
    return {"name": name, "state": state, "level": level, "reason": reason, **more}


PREPARE = "stagger upgrade prepare --name v0.4.14-with-a-rather-long-name --file FILE"
ROWS = [
    make_row("binary", "missing", "task", "<b>its plan; it has none", command=PREPARE),
    make_row("vote", "ok", "ok", "YES"),
    make_row("network", "not known", "open", "it is early", details=["not confirmed: bert"]),
]
ROWS_TEXT = (
    rf"binary\s+missing\s+<b>its plan; it has none\s+.*: {PREPARE}\s+vote\s+ok\s+YES\s+"
    r"network\s+not known\s+it is early\s+not confirmed: bert"
)


class Page(unittest.TestCase):
    def show(self, state: dict[str, Any]) -> str:
        """Opens the page with this state, and returns its text."""
        recording = {
            "html": (SOURCE / "node/web/page.html").read_text(),
            "state": {**state, "now": int(time.time() * 1000)},
        }
        server = self.enterContext(create_server(recording))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.server = server
        self.browser = self.enterContext(Browser())
        self.browser.call("Emulation.setTimezoneOverride", timezoneId="UTC")
        self.browser.open(f"http://127.0.0.1:{server.server_port}/")
        self.browser.until("document.title.endsWith(' stagger')")
        for width in WIDTHS:
            self.browser.shape(width)
            self.assertLessEqual(
                self.browser.evaluate("document.documentElement.scrollWidth"), width
            )
            self.assertEqual(self.browser.evaluate(CUT_CELLS), 0)
        self.assertEqual(self.browser.complaints, [])
        return str(self.browser.evaluate("document.body.innerText"))

    def read_colour(self, selector: str) -> str:
        return str(
            self.browser.evaluate(
                f"getComputedStyle(document.querySelector('{selector}')).backgroundColor"
            )
        )

    def test_a_trial_a_pause_and_its_time(self) -> None:
        text = self.show(make_state(trial=TRIAL))
        self.assertIn(
            "<b>v2 is on trial: its node has to sign for 4m more. "
            "It has missed 1 of its budget of 58 blocks.",
            text,
        )
        self.assertIn("If it fails, the previous version returns: v1.", text)
        self.assertRegex(text, r"bert\s+paused\s+\d\d:\d\d.* UTC")
        self.assertNotEqual(self.read_colour("#all .away"), self.read_colour("#strip i"))

    def test_a_height_is_dated_by_the_pace_that_the_fleet_uses(self) -> None:
        state = make_state() | {
            "open": {},
            "line": {"permits": [], "next": [], "waiting": 0},
            "far_pace": 6000,
        }
        state["head"]["pace"] = 1000
        self.show(state)
        self.assertIn("about 10", self.browser.evaluate("describeWhen(0, 109)"))

    def test_a_node_that_is_down_runs_nothing(self) -> None:
        text = self.show(make_state(node={"version": "v1", "answers": False, "down": True}))
        self.assertIn("Version v1 is installed", text)
        self.assertNotIn("runs", text)

    def test_gaps_have_a_legend_and_names_stay_whole(self) -> None:
        name = "sentry-helsinki-02"
        text = self.show(
            make_state(signs="11..11")
            | {"headline": f"it waits for {name}", "group": [{"name": name, "state": "trial"}]}
        )
        self.assertIn("It was in the set for 4 of the last 6 blocks, and signed all of those", text)
        self.assertRegex(text, r"signed\s+not in the set")
        self.browser.shape(WIDTHS[0])
        for part in ("#verdict .word", "#group bdi"):
            height = self.browser.evaluate(f"document.querySelector('{part}').offsetHeight")
            self.assertLess(height, 35, "more than one line")

    def test_an_upgrade_says_each_thing_once_and_calls_old_blocks_old(self) -> None:
        news = "the chain has made its first blocks"
        upgrade = {"name": "v2", "stands": True, "text": f"upgrade v2, attempt 1: {news}"}
        progress = make_row("progress", "on trial", "open", f"upgrade v2, attempt 1: {news}")
        text = self.show(
            make_state()
            | {
                "self": 0,
                "upgrade": upgrade,
                "headline": "v2 is undone",
                "checklist": {"name": "v2", "phase": "running", "rows": [progress]},
                "concerns": [
                    concern("warning", f"v2 is undone: {news}")
                    | {"kind": "verdict", "whose": "upgrade"}
                ],
            }
        )
        self.assertEqual(text.lower().count(news), 1)
        self.assertIn("last old block 9", text)
        self.assertNotIn("signed", text)

    def test_the_checklist_and_the_concerns_are_shown_as_the_agent_has_them(self) -> None:
        checklist = {"name": "v2", "kind": "fork", "phase": "ahead", "rows": ROWS}
        trouble = "it misses blocks: 5 of 20; its node is slow; `stagger reboot` restarts it"
        first = concern("critical", trouble) | {"whose": "validator", "remedy": "stagger reboot"}
        text = self.show(
            make_state()
            | {"checklist": checklist, "headline": "it misses blocks", "concerns": [first]}
        )
        self.assertRegex(text, ROWS_TEXT)
        self.assertIn("anna: it misses blocks\n", text)
        self.assertRegex(
            text,
            r"5 of 20; its node is slow\s+The command below restarts it\s+"
            r"To type: stagger reboot\n",
        )

    def test_a_halt_has_its_cause_and_its_command_once(self) -> None:
        told = answer_in_failed_upgrade()
        check_failed_upgrade_is_told_once(self.show(make_state() | told))
        text = self.show({"agents": [told | {"url": "http://anna", "level": "critical"}]})
        check_failed_upgrade_is_told_once(text)
        self.assertIn("not ready for v2, which is in progress", text)

    def test_a_halt_is_named_and_its_roll_call_stands_once(self) -> None:
        headline = "upgrade v2 waits for more validators"
        news = f"{headline}: 60 % of the voting power is back, and 10 % is lacking; missing: bert"
        row = make_row("progress", "running", "open", f"{news}; call their operators")
        call = {"state": "counted", "last_block": 60, "back": 6, "lacking": 1, "total": 10}
        call |= {"votes": [], "missing_count": 1}
        call["missing"] = [{"moniker": "bert", "address": "BB", "power": 4}]
        told = {
            "headline": headline,
            "concerns": [concern("info", row["reason"], "halted") | {"whose": "upgrade"}],
            "upgrade": {"name": "v2", "stands": True, "ready": True},
            "checklist": {"name": "v2", "phase": "running", "rows": [row]},
            "roll_call": call,
        }
        own = answer("anna") | told | {"url": "http://anna", "answers": True, "level": "info"}
        for state in (make_state() | told, {"agents": [own]}):
            text = self.show(state)
            for part in ("waits for more", "is back", "bert"):
                self.assertEqual(text.count(part), 1, text)
        self.assertIn("test-1 has halted for upgrade v2; your node needs nothing", text)
        self.assertIn("v2 is in progress", text)
        text = self.show({"roll_call": call, "halted_for": "v2"})
        self.assertIn("The chain has halted for upgrade v2, after block 60", text)

    def test_the_time_until_jail_ignores_a_halt_and_stands_once(self) -> None:
        state = make_state() | {
            "open": {"permit": False, "left": 9000},
            "line": {"permits": [], "next": [], "waiting": 0},
        }
        state["head"] |= {"pace": 4000, "median_pace": 2000}
        self.assertIn("9000 more blocks, about 5 h 0 min, before", self.show(state))
        self.assertIn("9000 more blocks before", self.show(state | answer_in_failed_upgrade()))

    def test_a_long_path_fits_and_no_mark_begins_a_line(self) -> None:
        lines = [f"see `tail /tmp/stagger-{'x' * 60}/node.log`; it helps"]
        lines += [f"{'i' * count} `stagger reboot --to v2 --now`; it helps" for count in range(60)]
        self.show(make_state() | {"warnings": lines})
        self.browser.shape(WIDTHS[0])
        self.assertEqual(self.browser.evaluate(STRAY_MARKS), 0)

    def test_a_line_of_the_log_keeps_its_time(self) -> None:
        trouble = "its node is down; its last line: 2027-01-02T21:48:21.000Z panic"
        state = {"headline": "its node is down", "concerns": [concern("critical", trouble)]}
        self.assertIn(trouble.split("; its")[1], self.show(make_state() | state))

    def test_the_fleet_unfolds_the_first_checklist_that_needs_someone(self) -> None:
        agents = [
            answer(name) | {"url": f"http://{name}", "level": "info", "checklist": {"rows": ROWS}}
            for name in ("anna", "bert")
        ]
        text = self.show({"agents": agents})
        self.assertEqual(len(re.findall(ROWS_TEXT, text)), 1)
        self.assertRegex(text, r"binary missing\s*vote ok\s*network not known")
        self.assertIn("2 of 2 nodes need you", text)
        self.browser.evaluate("document.querySelectorAll('.rows summary')[1].click()")
        text = self.browser.evaluate("document.body.innerText")
        self.assertEqual(len(re.findall(ROWS_TEXT, text)), 2)

    def test_the_fleet_cuts_nothing_and_has_no_empty_column(self) -> None:
        url, reason = (
            "http://validator-7.frankfurt.example.org:26680",
            "its agent does not answer: " + "a long reason " * 12 + "ends here",
        )
        down = answer("anna", concern("critical", "its node is down")) | {
            "chain_id": "a-rather-long-chain-id-7",
            "on_trial": True,
        }
        text = self.show(
            {
                "agents": [
                    {"url": url, "answers": False, "level": "critical", "headline": reason},
                    {**down, "url": "http://anna", "answers": True, "level": "critical"},
                ]
            }
        )
        for part in (url, "ends here", "a-rather-long-chain-id-7", "v1.5.2 on trial"):
            self.assertIn(part, text)
        self.assertNotIn("next upgrade", text)

    def test_the_fleet_calls_no_own_validator(self) -> None:
        missing = [{"moniker": name, "address": name * 8, "power": 2} for name in ("anna", "bert")]
        call = {"back": 6, "lacking": 1, "total": 10, "missing_count": 2, "missing": missing}
        row = {"url": "http://anna", "answers": True, "level": "info", "roll_call": call}
        text = self.show({"agents": [answer("anna") | row]})
        self.assertIn("Missing of your own: anna (20 %). Call bert (20 %)", text)

    def test_a_page_whose_agent_is_gone_says_so_first(self) -> None:
        old = concern("critical", "its node is down") | {"since": "2020-01-01T00:00:00.000Z"}
        self.show(make_state() | {"headline": old["text"], "concerns": [old]})
        self.server.shutdown()
        self.server.server_close()
        self.browser.evaluate("connect()")  # as after the end of its stream
        self.browser.until("document.querySelector('#verdict').innerText.includes('not answer')")
        self.assertRegex(
            self.browser.evaluate("document.querySelector('#since').innerText"),
            r"for \d+ s. Its last news: its node is down",
        )


def setUpModule() -> None:
    if not find_chromium():
        skip("there is no Chromium")
