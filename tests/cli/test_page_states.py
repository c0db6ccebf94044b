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
from tests.support.mock_agents import answer, make_validator_row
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
# The distinct numbers of lines that the matching elements take.
COUNT_LINES = """[...new Set([...document.querySelectorAll('%s')].map(part => {
    const range = new Range();
    range.selectNodeContents(part);
    return new Set([...range.getClientRects()].map(box => Math.round(box.top))).size;
}))]"""
BRING = "stagger upgrade prepare --name v2 --file FILE"
HOSTILE = "x; to type: `rm -rf /`. Details: 12:00 UTC"


def make_verdict(word: str, sentence: str, **more: Any) -> dict[str, Any]:
    return {"verdict": {"word": word, "sentence": sentence, "refused": False, **more}}


def make_problem(level: str, headline: str, **fields: Any) -> dict[str, Any]:
    """Returns the verdict and the concerns of an agent that has this problem."""
    word = "NO ALARM" if level == "info" else level.upper()
    problem = {"code": "a-code", "level": level, "headline": headline, "text": "joined", **fields}
    return make_verdict(word, headline, problem="a-code") | {"concerns": [problem]}


def make_state(**mine: Any) -> dict[str, Any]:
    """Returns the state of anna's page, on a chain where bert is paused."""
    now = int(time.time() * 1000)
    return {
        "chain": "test-1",
        "head": {"height": 9, "time": now, "live": 1, "members": 1},
        **make_verdict("OK", "this validator is signing blocks"),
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
    @classmethod
    def setUpClass(cls) -> None:
        cls.browser = cls.enterClassContext(Browser())
        cls.browser.call("Emulation.setTimezoneOverride", timezoneId="UTC")

    def show(self, state: dict[str, Any]) -> str:
        """Opens the page with this state, and returns its text."""
        self.recording = recording = {
            "html": (SOURCE / "node/web/page.html").read_text(),
            "state": {**state, "now": int(time.time() * 1000)},
        }
        server = self.enterContext(create_server(recording))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.addCleanup(self.browser.open, "about:blank")
        self.browser.open(f"http://127.0.0.1:{server.server_port}/")
        self.browser.until(
            f"location.port == {server.server_port} && document.title.endsWith(' stagger')"
        )
        for width in WIDTHS:
            self.browser.shape(width)
            self.assertLessEqual(
                self.browser.evaluate("document.documentElement.scrollWidth"), width
            )
            self.assertEqual(self.browser.evaluate(CUT_CELLS), 0)
        self.assertEqual(self.browser.complaints, [])
        return str(self.browser.evaluate("document.body.innerText"))

    def read(self, selector: str) -> list[str]:
        return self.browser.evaluate(
            f"[...document.querySelectorAll('{selector}')].map(part => part.textContent)"
        )

    def send(self, news: dict[str, Any], shown: str) -> None:
        """Changes the state, and waits until the page has this text."""
        self.recording["news"] = news
        self.browser.until(f"document.body.textContent.includes({shown!r})")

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

    def test_gaps_have_a_legend(self) -> None:
        text = self.show(make_state(signs="11..11"))
        self.assertIn("It was in the set for 4 of the last 6 blocks, and signed all of those", text)
        self.assertRegex(text, r"signed\s+not in the set")

    def test_names_and_the_words_of_a_command_stay_whole_on_a_phone(self) -> None:
        names = [f"sentry-helsinki-{number:02}" for number in range(6)]
        told = make_problem(
            "warning",
            "it waits for its group",
            names=[{"role": "down", "list": names, "count": len(names)}],
            steps=[{"text": "i" * count, "command": f"{BRING} -{count}"} for count in range(30)],
        )
        self.show(make_state() | told | {"group": [{"name": names[0], "state": "trial"}]})
        self.browser.shape(WIDTHS[0])
        for selector in ("#reason .word", "#reason code span", "#group td:first-child bdi"):
            self.assertEqual(self.browser.evaluate(COUNT_LINES % selector), [1], selector)

    def test_an_agent_that_has_exited_leaves_no_verdict(self) -> None:
        self.addCleanup(self.browser.complaints.clear)  # of the requests that fail
        self.show(make_state())
        self.addCleanup(self.browser.call, "Network.setBlockedURLs", urls=[])
        self.browser.call("Network.enable")
        self.browser.call("Network.setBlockedURLs", urls=["*/events"])
        self.browser.evaluate("connect()")  # as after the end of its stream
        self.browser.until("document.querySelector('#verdict').innerText.includes('out of date')")
        self.assertNotIn("signing", self.browser.evaluate("document.body.innerText"))
        self.assertRegex(self.read("#since")[0], r"for \d+s")

    def test_a_page_that_is_out_of_date_says_what_its_old_reason_explains(self) -> None:
        problem = {"code": "node-down", "level": "critical", "headline": "its node is down"}
        problem |= {"why": "it has `exited`", "steps": [{"text": "each runs `stagger status`"}]}
        verdict = {"word": "CRITICAL", "sentence": problem["headline"], "problem": "node-down"}
        self.show(make_state() | {"verdict": verdict, "concerns": [problem]})
        self.assertIn("exited", self.browser.evaluate("document.body.innerText"))
        self.assertNotIn("`", self.browser.evaluate("document.body.innerText"))
        page = self.browser.evaluate("heardAt -= 60000; draw(); document.body.innerText")
        self.assertRegex(page, r"(?s)out of date.*its node is down.*exited")

    def test_a_clock_that_is_set_back_keeps_no_verdict_alive(self) -> None:
        self.show(make_state())
        headline = self.browser.evaluate(
            "(real => { Date.now = () => real() - 3600000; draw(); })(Date.now);"
            "document.querySelector('#verdict').innerText"
        )
        self.assertIn("out of date", headline)

    def test_the_fleet_is_fine_only_if_each_agent_says_so(self) -> None:
        def make_agent(name: str, word: str) -> dict[str, Any]:
            row = {"url": f"http://{name}", "level": "info", "answers": True}
            return answer(name) | row | make_verdict(word, "its sentence")

        anna = make_agent("anna", "OK")
        self.assertIn("fine", self.show({"agents": [anna, make_agent("bert", "OK")]}))
        self.assertNotIn("fine", self.show({"agents": [anna, make_agent("bert", "NO ALARM")]}))

    def test_the_blocks_before_a_fork_are_called_old(self) -> None:
        upgrade = {"name": "v2", "stands": True, "text": "upgrade v2 runs"}
        text = self.show(make_state() | {"self": 0, "upgrade": upgrade})
        self.assertIn("last old block 9", text)
        self.assertNotIn("signed", text)

    def test_a_checklist_is_shown_as_the_agent_has_it(self) -> None:
        checklist = {"name": "v2", "kind": "fork", "phase": "ahead", "rows": ROWS}
        self.assertRegex(self.show(make_state() | {"checklist": checklist}), ROWS_TEXT)

    def test_the_table_of_validators_quotes_failures_and_folds(self) -> None:
        checklist = {"name": "v2", "kind": "rolling", "phase": "ahead", "rows": []}
        rows = [
            make_validator_row("carl", "undone", call=True, me=True, failure=HOSTILE),
            make_validator_row("anna", "undone", call=True, failure="the node has crashed"),
            make_validator_row("bert", "not known", running=None, prepared=None),
            *(make_validator_row(f"well-{number}", "ready", well=True) for number in range(20)),
        ]
        table = {"rows": rows, "count": len(rows), "folded": 20}
        text = self.show(make_state() | {"checklist": checklist, "validators": table})
        self.assertRegex(text, r"anna\s+yes\s+v1\s+v2\s+given\s+undone\s+It reports that the node")
        self.assertRegex(text, r"bert\s+yes\s+not known\s+not known\s+given\s+not known\s+20 val")
        self.assertEqual(self.read("#roster q"), [HOSTILE])
        self.assertNotIn("well-0", text)

    def test_words_of_others_stay_in_their_elements_and_each_field_stands_once(self) -> None:
        told = make_problem(
            "critical",
            "simd v2 does not work here",
            why="its binary has no handler",
            quote={"from": "node", "text": HOSTILE},
            votes="60 % is back",
            names=[{"role": "missing", "list": [HOSTILE, "bert"], "count": 3}],
            steps=[
                {"text": "bring a binary that works", "command": BRING},
                {"text": "if it has written data", "command": "stagger backup list"},
            ],
            remedy=BRING,
            risk="the chain jails it",
            manual="The new version fails",
        )
        row = make_row("progress", "stuck", "task", "no handler", command=BRING, problem="a-code")
        told["checklist"] = {"name": "v2", "phase": "running", "rows": [row]}
        parts = ("not work here", "no handler", "60 %", "1 more", "that works", BRING)
        parts += ("backup list", "jails it", "version fails", "see above")
        added = {"url": "http://anna", "level": "critical", "has_upgrade_task": True}
        fleet = {"agents": [told | added]}
        for state, place in ((make_state() | told, "#verdict"), (fleet, "#fleet .verdict")):
            text = self.show(state)
            self.assertEqual(self.read(place), ["CRITICAL: simd v2 does not work here"])
            self.assertEqual([text.count(part) for part in parts], [1] * len(parts), text)
            self.assertEqual(sorted(parts, key=text.index), list(parts))
            self.assertEqual(self.read("q"), [HOSTILE, HOSTILE, "bert"])
            self.assertEqual(self.read("code"), [BRING, "stagger backup list"])
            self.assertEqual(self.read(".type code"), [BRING])

    def test_a_halt_is_named_and_has_one_answer_to_who_is_back(self) -> None:
        call = {"state": "counted", "last_block": 60, "back": 6, "lacking": 1, "total": 10}
        call |= {"votes": [], "missing_count": 1}
        call["missing"] = [{"moniker": "bert", "address": "BB", "power": 4}]
        told = make_problem(
            "info",
            "upgrade v2 waits for more validators",
            votes="60 % of the voting power is back",
            names=[{"role": "missing", "list": ["bert"], "count": 1}],
        )
        row = make_row("progress", "running", "open", "it waits for more", problem="a-code")
        power = {"total": 10, "halted": 2, "launched": 2, "enrolled": 0}
        told |= {
            "upgrade": {"name": "v2", "stands": True, "ready": True, "power": power},
            "checklist": {"name": "v2", "phase": "running", "rows": [row]},
            "roll_call": call,
        }
        own = answer("anna") | told | {"url": "http://anna", "answers": True, "level": "info"}
        for state in (make_state() | told | {"self": 0, "states": "l-"}, {"agents": [own]}):
            text = self.show(state)
            for part in ("waits for more", "is back", "bert"):
                self.assertEqual(text.count(part), 1, text)
            self.assertNotIn("started again", text)
        self.assertIn("test-1 has halted for upgrade v2; your node needs nothing", text)
        self.assertIn("v2 is in progress", text)

    def test_the_time_until_jail_ignores_a_halt_and_stands_once(self) -> None:
        state = make_state() | {
            "open": {"permit": False, "left": 9000},
            "line": {"permits": [], "next": [], "waiting": 0},
        }
        state["head"] |= {"pace": 4000, "median_pace": 2000}
        self.assertIn("9000 more blocks, about 5h 0m, before", self.show(state))
        state |= make_problem("critical", "its node is down", risk="it is jailed in 6h")
        self.assertIn("9000 more blocks before", self.show(state))

    def test_a_long_path_fits_and_no_backquote_shows(self) -> None:
        state = make_state(sentence="it is paused; `stagger unpause` ends that")
        state["warnings"] = [f"see `tail /tmp/stagger-{'x' * 60}/node.log`; it helps"]
        self.assertNotIn("`", self.show(state))

    def test_one_share_has_one_figure(self) -> None:
        state = make_state() | {"open": {"power": 7 * 10**11, "cap": 10**11}}
        state |= {"line": {"permits": [], "next": [], "waiting": 0}}
        state["head"] |= {"power": True, "live": 10**11, "members": 7 * 10**11}
        state["head"] |= {"down_power": 10**11, "total_power": 7 * 10**11}
        self.assertEqual(set(re.findall(r"[\d.]+ %|\d{9,}", self.show(state))), {"14.2 %"})

    def test_only_the_server_says_that_no_blocks_came(self) -> None:
        state = make_state()
        now_s = state["head"]["time"] // 1000
        state["head"] |= {"time": (now_s - 200) * 1000, "pace": 1000}
        self.show(state | {"day": {"a": [now_s - 300, 7, 5, 7], "b": [now_s - 200, 7, 5, 7]}})
        self.send({"head": {"height": 10, "time": (now_s - 199) * 1000}}, "block 10")
        head = {"height": 99, "time": (now_s - 100) * 1000}
        self.send({"head": head, "day": {"c": [now_s - 100, 7, 5, 7, 0, 90]}}, "block 99")
        self.assertNotIn("No blocks", self.read("#dayc")[0])
        self.assertIn("Not known for 1m 30s", self.read("#dayc")[0])
        self.send({"day": {"d": [now_s, 7, 5, 7, 100]}}, "No blocks for 1m 40s")

    def test_a_position_in_the_queue_holds_for_one_draw(self) -> None:
        line = {"line": {"permits": [], "next": [1], "waiting": 1}}
        kira = make_state(sentence="in the queue for a turn", place=2) | line
        kira["head"]["next"] = 12
        cosmos = make_state() | line | {"open": {"permit": False, "place": 2, "next": 12}}
        for state in (kira, cosmos):
            self.show(state)
            for place in ("#minet", "#turnt"):
                self.assertIn("The order is drawn again at block 12", self.read(place)[0])

    def test_two_thirds_are_not_rounded_to_too_little(self) -> None:
        state = make_state()
        state["head"] |= {"power": True, "live": 3 * 10**6, "members": 3 * 10**6}
        state["head"] |= {"floor": 2 * 10**6 + 1, "budget": 0}
        self.assertRegex(self.show(state), r"must stay live\s+66.7 %")
        for live, shown in ((2 * 10**6 + 1, "66.7"), (2 * 10**6, "66.6")):
            state["head"]["live"] = live
            self.assertRegex(self.show(state), rf"(?m)^live\s+{shown} %")

    def test_a_page_that_is_out_of_date_keeps_no_age(self) -> None:
        state = make_state() | {"still": True}
        state["head"]["time"] -= 32000
        self.assertIn("s ago", self.show(state))
        text = self.browser.evaluate("heardAt = 0; draw(); document.body.innerText")
        self.assertNotIn(" ago", text)
        self.assertRegex(text, r"block 9 of \d\d:\d\d")

    def test_a_dead_agent_is_grey_and_a_selected_command_stays(self) -> None:
        def make_agent(name: str, **more: Any) -> dict[str, Any]:
            return answer(name) | {"url": f"http://{name}", "level": "info", "answers": True} | more

        anna = make_agent("anna", checklist={"rows": ROWS}, has_upgrade_task=True)
        self.show({"agents": [make_agent("bert"), make_agent("cleo"), anna]})
        self.browser.evaluate("getSelection().selectAllChildren(document.querySelector('code'))")
        dead = make_agent("bert", answers=False, level="critical", headline="it is gone")
        dead.pop("verdict", None)
        rows = [ROWS[0] | {"reason": "a later reason"}, *ROWS[1:]]
        anna |= {"signs": "10", "checklist": {"rows": rows}}
        self.send({"agents": [anna, dead, make_agent("cleo")]}, "a later reason")
        self.assertEqual(self.browser.evaluate("getSelection().toString()"), PREPARE)
        self.assertEqual(self.read("#agentl a"), ["anna", "bert", "cleo"])
        self.assertEqual(self.read(".gone a"), ["bert"])
        self.assertEqual(self.read(".gone .strip i"), [])

    def test_the_fleet_unfolds_the_first_checklist_that_needs_someone(self) -> None:
        task = {"level": "info", "checklist": {"rows": ROWS}, "has_upgrade_task": True}
        agents = [answer(name) | {"url": f"http://{name}"} | task for name in ("anna", "bert")]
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
        down = answer("anna") | {
            **make_problem("critical", "its node is down"),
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


def setUpModule() -> None:
    if not find_chromium():
        skip("there is no Chromium")
