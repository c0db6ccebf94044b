"""Tests `stagger watch --agent` against stand-ins for agents: the list, the order, agents that
misbehave, old ones, the terminal and the page. tests/bench/watch.py measures a thousand."""

from __future__ import annotations

import fcntl
import json
import os
import pty
import resource
import select
import signal
import socket
import struct
import subprocess
import tempfile
import termios
import threading
import unicodedata
import unittest
from pathlib import Path

from tests.support.agent_case import CLEAN
from tests.support.browser import Browser, find_chromium
from tests.support.mock_agents import (
    ENDLESS,
    HANGS,
    TRICKLES,
    MockAgents,
    answer,
    answer_in_failed_upgrade,
    check_failed_upgrade_is_told_once,
    concern,
    upgrade,
)
from tests.support.net import PATIENCE_S, STAGGER, claim_ports, poll

PATIENT = ("--timeout", "50s")  # where all answer, the machine's speed must not matter
CLEAR = "\033[H\033[2J"


class Case(unittest.TestCase):
    def setUp(self):
        self.mocks = MockAgents().__enter__()
        self.addCleanup(self.mocks.__exit__)
        folder = tempfile.TemporaryDirectory(prefix="stagger-watch-")
        self.addCleanup(folder.cleanup)
        self.file = Path(folder.name) / "agents"

    def watch(self, *words, files=0, text=""):
        def limit_files():
            if files:
                resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))

        return subprocess.run(
            [STAGGER, "watch", *map(str, words)],
            input=text,
            capture_output=True,
            text=True,
            env=CLEAN,
            cwd=self.file.parent,
            timeout=PATIENCE_S,
            check=False,
            preexec_fn=limit_files,
        )

    def rows(self, *agents, options=PATIENT, **how):
        done = self.watch("--json", *options, "--agent", *agents, **how)
        self.assertEqual(done.stderr, "")
        return json.loads(done.stdout)["agents"]

    def refusal(self, content):
        self.file.write_text(content)
        done = self.watch("--text", "--agent", self.file)
        self.assertEqual((done.returncode, done.stdout, self.mocks.asked), (1, "", {}))
        return done.stderr


class Lists(Case):
    def test_files_as_people_save_them(self):
        a, b = self.mocks.add(answer("a")), self.mocks.add(answer("b"))
        short, token = b.removeprefix("http://"), a.replace("//", "//x:to,k;en@")
        for content in (
            f"{a}\n{b}".encode(),
            f"\ufeff# mine\r\n\r\n  {a}/  # note\r\n; old\r\n{short}\r\n".encode(),
            f"{a}\r{b}\r".encode(),
            f"{a}\r\n{b}\r\n".encode("utf-16"),
            f'Name;URL\nM\xfcller;"{a}"\n;;\nb;{short};\n'.encode("cp1252"),
            f"My agents\n\u201c{a}\u201d,\n\u00a0{b}\n".encode(),
            f"agents:\n  - {token}\n  - '{b}'\n".encode(),
            f"anna:\t{a}\nbert:\t{b}\n".encode(),
            f"#,Name,Agent URL,P2P\n1,a,{a},127.0.0.1:1\n2,b,{b},\n".encode(),
            f"| Name | Agent |\n|---|---|\n| a | {a} |\n| b | {b} |\n".encode(),
            f"Name,Address\nsentry #1,{token}\nb,{b}\n".encode(),
            f"sentry #1 {a} #2 x:1\n{b}".encode(),
            f'Name;RPC;Agent\n"a; b";127.0.0.1:1;{token}\nb;127.0.0.1:2;{b}\n'.encode(),
            f"sep=,\nSaved at 12:30\nname,url\nanna\0,{a}\nbert,{b}\n".encode(),
        ):
            self.file.write_bytes(content)
            with self.subTest(content=content):
                self.assertEqual(
                    [(row["url"], row["moniker"]) for row in self.rows("agents")],
                    [(a, "a"), (b, "b")],
                )

    def test_cells_with_quotes_separators_and_line_breaks(self):
        a, b = self.mocks.add(answer("a")), self.mocks.add(answer("b"))
        for cell in (
            '"paris\nrack 2"',
            '"a ""b"",\r\n# c"',
            'rack 19" paris',
            '"paris',
            '"paris, rack 2"',
            '"#1"',
            "paris agent",
        ):
            for content in (
                f"Name,Agent\n{cell},{a}\ntokyo,{b}\n",
                f"No,Agent,Name\n1,{a},{cell}\n2,{b},tokyo\n",
            ):
                self.file.write_bytes(content.encode())
                with self.subTest(content=content):
                    self.assertEqual([row["url"] for row in self.rows("agents")], [a, b])

    def test_what_is_left_out_of_a_table_gets_a_note(self):
        a, b = self.mocks.add(answer("a")), self.mocks.add(answer("b"))
        token = b.replace("//", "//x:SECRET@")
        for content, note, urls in (
            (
                f'Name,Address\n"two\nlines",{a}\nspare,\nnew,none yet\n',
                "line 4, line 5: left out, since there is no address in column 2",
                [a],
            ),
            (
                f"Name,Agent\n#paris,{token}\n# old,{token}\na,{a}\n",
                "line 2: left out as a comment",
                [a],
            ),
            (f"Name;Agent\na;{a}\n; {token}\n", "line 3: left out as a comment", [a]),
            (f"{a}\n#2;b;{token}\n", "line 2: left out as a comment", [a]),
            (f"{a}\nftp://x:SECRET@127.0.0.1:1\n", "line 2: an address is left out", [a]),
            (f'Name,Agent\n"b,{token}\nrack 19",{a}\n', "line 2: an address is left out", [a]),
            (f"a b,{a},{token}\n", "line 1: this is no table with titles", [a, b]),
        ):
            self.file.write_text(content)
            with self.subTest(content=content):
                done = self.watch("--json", *PATIENT, "--agent", "agents")
                self.assertIn(f"note: agents: {note}", done.stderr)
                self.assertNotIn("SECRET", done.stderr)
                self.assertEqual(
                    sorted(row["url"] for row in json.loads(done.stdout)["agents"]), sorted(urls)
                )

    def test_only_the_title_and_the_scheme_decide_whether_a_cell_is_read(self):
        a, b = self.mocks.add(answer("a")), self.mocks.add(answer("b"))
        read = [(title, b) for title in ("Spare", "sentry 2", "Backup URL", "Agent 2")]
        unread = [(title, b) for title in ("Maintainer", "Validator", "URL", "Agent's manual")]
        unread += [("Backup", f"{scheme}://127.0.0.1:1") for scheme in ("s3", "tcp", "a.b", "<s3")]
        for title, cell in read + unread:
            self.file.write_text(f"Name,Agent,{title}\na,{a},{cell}\n")
            with self.subTest(title=title, cell=cell):
                done = self.watch("--json", *PATIENT, "--agent", "agents")
                urls = [row["url"] for row in json.loads(done.stdout)["agents"]]
                is_read = (title, cell) in read
                self.assertEqual((done.returncode, urls), (0, [a, b] if is_read else [a]))
                self.assertEqual(f'column 3 ("{title}")' in done.stderr, not is_read)

    def test_notes_in_a_column_of_second_agents_are_no_hosts(self):
        url = self.mocks.add(answer("a"))
        for cell in ("v1.2", "daily at 03:00", "mailto:anna@localhost", "none"):
            self.file.write_text(f"Agent,Backup\n{url},{cell}\n")
            self.assertEqual([row["url"] for row in self.rows("agents")], [url])

    def test_an_ambiguous_table_is_refused_and_its_column_is_named(self):
        url = self.mocks.add(answer("a")).replace("//", "//x:SECRET@")
        for content, column in (
            (f"Name,Address,URL\na,{url},{url}\n", 'column 3 ("URL")'),
            (f"Name,Validator,Sentry\na,{url},{url}\n", 'column 2 ("Validator")'),
            (f"Host,Link\n127.0.0.1,{url}\n", 'column 2 ("Link")'),
            (f"Name,Link\na,{url}\n", 'column 2 ("Link")'),
            (f"Name,RPC,Agent\nparis, rack 2,{url},{url}\n", 'column 3 ("Agent")'),
        ):
            with self.subTest(content=content):
                said = self.refusal(content)
                self.assertIn(column, said)
                self.assertNotIn("SECRET", said)

    def test_ready_is_false_during_a_vote_and_shown_as_not_known(self):
        coming = upgrade("v2", 600, False) | {"kind": "proposed"}
        checklist = {"ready": None, "rows": [{"name": "binary", "state": "not tried"}]}
        url = self.mocks.add(answer("a", coming=coming) | {"checklist": checklist})
        self.assertIs(self.rows(url)[0]["upgrade"]["ready"], False)
        self.assertIn(
            "not known to be ready", self.watch("--text", *PATIENT, "--agent", url).stdout
        )

    def test_addresses_files_and_standard_input_together(self):
        a, b, c = (self.mocks.add(answer(name)) for name in "abc")
        self.file.write_text(b)
        self.assertEqual(
            [row["moniker"] for row in self.rows(a, self.file, "--agent", "-", text=c)],
            ["a", "b", "c"],
        )

    def test_more_than_a_thousand_are_refused_before_any_is_asked(self):
        self.assertIn(
            "line 1001: more than 1000 agents",
            self.refusal("".join(f"{self.mocks.add(answer('a'))}\n" for _ in range(1001))),
        )

    def test_a_fault_names_its_line_and_no_token(self):
        said = self.refusal(f"{self.mocks.add(answer('a'))}\n\nhttp://x:SECRET@127.0.0.1:99999\n")
        self.assertIn("line 3", said)
        self.assertNotIn("SECRET", said)
        for typo in (
            "http//x:SECRET@127.0.0.1:1",
            "http:/x:SECRET@127.0.0.1:1",
            "http://x:SECRET127.0.0.1:1",
        ):
            self.assertNotIn("SECRET", self.refusal(typo))
        self.assertIn("line 1: expected a column", self.refusal("host,port\n127.0.0.1,26680\n"))
        self.assertIn("it lists no agent", self.refusal("# none yet\n"))
        self.assertIn("agents.txt: ", self.watch("--text", "--agent", "agents.txt").stderr)


class Rows(Case):
    def test_the_soonest_upgrade_that_is_not_ready_comes_first(self):
        down, late = (
            concern("critical", "its node is down"),
            concern("warning", "not ready", "unready", "stagger upgrade go"),
        )
        urls = [
            self.mocks.add(told | ({} if told["upgrade"] else {"chain_id": "test-2"}))
            for told in (
                answer("well"),
                answer("ready", coming=upgrade("v2", 60, True)),
                answer("down", down),
                answer("tomorrow", down, coming=upgrade("v3", 86400, False)),
                answer("no time", late, coming={**upgrade("v4", 0, False), "time": None}),
                answer("soon", late, coming=upgrade("v2", 7230, False, 500)),
                answer("soon and down", down, coming=upgrade("v2", 7240, False, 500)),
                answer(
                    "halted", down, coming={**upgrade("v1", 0, False), "time": None, "stands": True}
                ),
            )
        ]
        self.assertEqual(
            [row["moniker"] for row in self.rows(*urls)],
            ["halted", "soon and down", "soon", "tomorrow", "no time", "down", "well", "ready"],
        )
        done = self.watch("--text", *PATIENT, "--agent", urls[0], urls[2], urls[5])
        lines = done.stdout.splitlines()
        self.assertEqual(
            done.returncode, 2, "the status is that of the worst, which is not the first"
        )
        self.assertRegex(
            lines[0],
            rf"^WARNING  soon on test-1: not ready \[{urls[5]}; version v1.5.2; "
            r"upgrade v2 at height 500, in ~2h \(.* UTC\): NOT READY]$",
        )
        self.assertEqual(lines[1], "         stagger upgrade go")
        self.assertEqual(
            lines[3],
            f"OK       well on test-2: this validator is signing blocks [{urls[0]}; version v1.5.2; "
            "no upgrade known]",
        )

    def test_wrong_answers(self):
        odd = {
            "concerns": [7],
            "verdict": 7,
            "moniker": ["x"],
            "version": "\033[2J" * 5000,
            "upgrade": {"time": "soon", "height": -1, "ready": "yes"},
        }
        urls = [self.mocks.add(told) for told in (odd, {"hello": 1}, ENDLESS)]
        rows = self.rows(*urls)
        self.assertEqual(
            [(row["url"], row["answers"]) for row in rows], list(zip(urls, (True, False, False)))
        )
        self.assertIn("larger than", rows[2]["headline"])
        self.assertLess(len(rows[0]["version"]), 300)
        self.assertNotIn("\033", self.watch("--text", *PATIENT, "--agent", *urls).stdout)


class Screen:
    """`stagger watch --text` on a terminal of this size."""

    def __init__(self, case, columns, lines, *words):
        self.master, slave = pty.openpty()
        fcntl.ioctl(slave, termios.TIOCSWINSZ, struct.pack("HHHH", lines, columns, 0, 0))
        process = subprocess.Popen(
            [STAGGER, "watch", "--text", *words], stdin=subprocess.DEVNULL, stdout=slave, env=CLEAN
        )
        os.close(slave)
        self.heard = b""
        case.addCleanup(os.close, self.master)
        case.addCleanup(process.wait)
        case.addCleanup(process.kill)

    def shows(self, part):
        """Returns the lines of the first picture that has this text."""

        def find_picture():
            while select.select([self.master], [], [], 0.2)[0]:
                self.heard += os.read(self.master, 65536)
            return next(
                (
                    picture
                    for picture in self.heard.decode(errors="replace").split(CLEAR)
                    if part in picture
                ),
                None,
            )

        return poll(find_picture, f"the terminal shows {part}").splitlines()


class Remedies(Case):
    def test_a_strangers_text_is_not_offered_as_a_command(self):
        for remedy in (
            "rm -r data",
            "stagger unpause; rm -r data",
            "stagger reboot --to $(id)",
            "stagger upgrade prepare --url http://x/y",
        ):
            url = self.mocks.add(answer("anna", concern("critical", "it is down", remedy=remedy)))
            lines = self.watch("--text", *PATIENT, "--agent", url).stdout.splitlines()
            self.assertEqual(
                [line.strip() for line in lines[1:]],
                ["`stagger status` on its host shows what to do"],
            )
            self.assertEqual(self.rows(url)[0]["concerns"][0]["remedy"], remedy)

    def test_the_longest_reason_of_an_agent_keeps_its_last_step(self):
        reason = "a long line of its log; then restore the backup".rjust(3199, "x")
        rows = [{"name": "progress", "reason": reason, "details": [reason]}]
        url = self.mocks.add(answer("anna") | {"checklist": {"rows": rows}})
        self.assertEqual(self.rows(url)[0]["checklist"]["rows"], rows)
        self.assertIn(reason, self.watch("--text", *PATIENT, "--agent", url).stdout)

    def test_a_reason_that_is_too_long_is_not_shown_in_part(self):
        reason = "a long line of its log " * 138 + "`stagger reboot --to v1 --file FILE` helps"
        rows = [{"name": "progress", "reason": reason}]
        url = self.mocks.add(answer("anna") | {"checklist": {"rows": rows}})
        self.assertNotRegex(self.rows(url)[0]["checklist"]["rows"][0]["reason"], "log|stagger")

    def test_a_problem_its_cause_and_its_command_stand_once(self):
        url = self.mocks.add(answer_in_failed_upgrade())
        text = self.watch("--text", *PATIENT, "--agent", url).stdout
        check_failed_upgrade_is_told_once(text)
        self.assertIn("at height 60, in progress", text)
        screen = Screen(self, 120, 20, *PATIENT, "--agent", url).shows("progress stuck")
        check_failed_upgrade_is_told_once(" ".join(" ".join(screen).split()))

    def test_a_checklist_is_a_strangers_too(self):
        rows = [
            {"name": "binary", "state": "missing\033[2J", "level": "task", "command": "rm -r data"},
            {"name": "confirmation", "state": "missing", "command": "stagger upgrade go"},
            *[{"name": "n" * 900, "reason": "r" * 900, "details": [1, None], "more": 1}] * 20,
        ]
        url = self.mocks.add(answer("anna") | {"checklist": {"rows": rows}})
        copied = self.rows(url)[0]["checklist"]["rows"]
        self.assertEqual(len(copied), 16)
        self.assertEqual([row.get("command") for row in copied[:2]], [None, "stagger upgrade go"])
        self.assertNotIn("more", copied[2])
        text = self.watch("--text", *PATIENT, "--agent", url).stdout
        self.assertRegex(text, r"confirmation +missing +\n +stagger upgrade go\n")
        self.assertNotRegex(text, "rm -r|\033")
        screen = Screen(self, 80, 12, *PATIENT, "--agent", url).shows("confirmation missing")
        self.assertLessEqual(len(screen), 12)
        self.assertLessEqual(max(map(len, screen)), 80)

    def test_a_plain_call_of_stagger_is_quoted(self):
        url = self.mocks.add(
            answer("anna", concern("critical", "it is down", remedy="stagger unpause --force"))
        )
        screen = Screen(self, 80, 12, *PATIENT, "--agent", url).shows("it is down")
        for lines in (screen, self.watch("--text", *PATIENT, "--agent", url).stdout.splitlines()):
            self.assertEqual(
                lines[-1].strip(), 'it suggests "stagger unpause --force" (check on its host)'
            )


class Terminal(Case):
    def test_it_fits_and_does_not_wait_for_one_that_hangs(self):
        problem = concern(
            "warning", "a long story " * 40, remedy="stagger upgrade prepare --name " + "v" * 80
        )
        urls = [
            self.mocks.add(HANGS),
            self.mocks.add(
                answer(
                    "\u4e16\u754c\033[31m" * 20, problem, coming=upgrade("v2-" * 20, 7230, False, 9)
                )
            ),
            *(
                self.mocks.add(answer(f"node-{number}") | {"chain_id": "test-2"})
                for number in range(40)
            ),
        ]
        screens = {
            columns: Screen(self, columns, 12, "--timeout", "5m", "--agent", *urls)
            for columns in (80, 40)
        }
        lines = screens[80].shows("42 agents: 1 not ready, 1 with a warning, 40 well, 1 asked")
        self.assertEqual(
            lines[1].split(), ["VERDICT", "NODE", "CHAIN", "VERSION", "UPGRADE", "WHEN", "READY"]
        )
        self.assertRegex(lines[2], r"^WARNING .*test-1 +v1.5.2 +v2-.* in ~2h +NO$")
        self.assertTrue(lines[-1].startswith("35 more"), lines)
        self.assertNotIn("stagger upgrade", "".join(lines), "a remedy is shown whole or not at all")
        for columns, picture in ((80, lines), (40, screens[40].shows("1 not ready"))):
            self.assertLess(len(picture), 12)
            self.assertLess(
                max(
                    sum(1 + (unicodedata.east_asian_width(c) == "W") for c in line)
                    for line in picture
                ),
                columns,
            )
            self.assertNotIn("\033", "".join(picture))

    def test_the_notes_about_the_list_stay_on_the_screen(self):
        self.file.write_text(f"Name,Agent\nanna,{self.mocks.add(answer('anna'))}\nspare,\n")
        for rows, note in (
            (24, "line 3: left out, since there is no address in column 2"),
            (5, "note: the list has doubtful lines"),
        ):
            lines = Screen(self, 60, rows, *PATIENT, "--agent", self.file).shows("1 well")
            self.assertIn(note, " ".join(" ".join(lines).split()))
            self.assertLess(len(lines), rows)

    def test_no_column_is_empty_while_a_name_or_a_problem_is_cut(self):
        name, chain, problem = (
            "validator-frankfurt-main-01",
            "a-rather-long-chain-7",
            "its node is down: " + "a word " * 30 + "the reason",
        )
        url = self.mocks.add(
            answer(name, concern("critical", problem))
            | {"chain_id": chain, "trial": {"version": "v1.5.2"}}
        )
        lines = Screen(self, 80, 24, *PATIENT, "--agent", url).shows("the reason")
        self.assertEqual(
            [line.split() for line in lines[1:3]],
            [
                ["VERDICT", "NODE", "CHAIN", "VERSION"],
                ["CRITICAL", name, chain, "v1.5.2", "(trial)"],
            ],
        )
        self.assertEqual(" ".join(line.strip() for line in lines[3:]), problem)

    def test_a_failed_connection_is_put_into_plain_words(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            for scheme, cause in ("http", "was closed without"), ("https", "no TLS connection"):
                threading.Thread(target=lambda: server.accept()[0].close(), daemon=True).start()
                (row,) = self.rows(f"{scheme}://127.0.0.1:{server.getsockname()[1]}")
                self.assertIn(cause, row["headline"])


class Slow(Case):
    """These wait for the view's own limits of time."""

    def test_agents_that_hang_use_up_the_open_files(self):
        urls = [self.mocks.add(told) for told in [HANGS, TRICKLES] * 150] + [
            self.mocks.add(answer("last"), host="localhost")
        ]
        self.file.write_text("\n".join(urls))
        rows = self.rows(self.file, options=(), files=200)
        self.assertEqual((rows[-1]["moniker"], rows[-1]["level"]), ("last", "info"))
        self.assertEqual(
            {row["headline"].split(" within ")[0] for row in rows[:-1]},
            {"its agent does not answer"},
        )

    def test_the_page_leaves_the_configured_address_to_the_agent(self):
        url = self.mocks.add(answer("calm"))
        taken = url.split("/")[2]
        config = self.file.with_name("agent.conf")
        config.write_text(f"[web]\nlisten = {taken}\n")
        words = [STAGGER, "watch", "--config", str(config), "--agent", url]
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=CLEAN) as process:
            address = process.stdout.readline()
            process.terminate()
        self.assertRegex(address, r"^http://127\.0\.0\.1:2669\d/$")
        named = self.watch("--web-listen", taken, "--agent", url)
        self.assertEqual(named.returncode, 1)
        self.assertIn("pass a different address", named.stderr)

    def test_the_page_follows_an_agent_that_stops_answering(self):
        if not find_chromium():
            self.skipTest("no Chromium")
        coming = upgrade("<i>v2", 7200, True, 500)
        urls = [self.mocks.add(answer(name, coming=coming)) for name in ("calm", "<b>anna</b>")]
        words = [STAGGER, "watch", "--web-listen", f"127.0.0.1:{claim_ports()}", "--agent", *urls]
        with (
            subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=CLEAN) as process,
            Browser() as browser,
        ):
            try:
                browser.open(process.stdout.readline().strip())
                browser.until("document.title.includes('All 2 nodes are fine')")
                self.assertRegex(
                    browser.evaluate("document.body.innerText"),
                    r"v1.5.2\s.*\sready for <i>v2, about .*, at height 500",
                )
                self.mocks.change(urls[1], HANGS)
                browser.until("document.title.includes('1 of 2 nodes needs you')")
                self.assertRegex(
                    browser.evaluate("document.querySelector('#agentl tr').innerText"),
                    r"(?s)^<b>anna</b>.*not answer.*not known to be ready",
                )
                self.assertEqual(browser.complaints, [])
            finally:
                process.send_signal(signal.SIGINT)
        self.assertEqual(process.returncode, 0)

    def test_twenty_nodes_and_a_roll_call_fit_a_laptop(self):
        if not find_chromium():
            self.skipTest("no Chromium")
        call = {
            "state": "counted",
            "back": 35,
            "lacking": 32,
            "total": 100,
            "missing_count": 9,
            "own_vote": True,
            "missing": [
                {"moniker": f"<b>late-{i}", "address": "AB" * 20, "power": 12 - i} for i in range(9)
            ],
        }
        down = concern("critical", "its node is down", remedy="stagger reboot") | {
            "code": "node-down",
            "headline": "its node is down",
            "quote": {"from": "node", "text": "a long line of its log " * 9},
            "steps": [{"command": "stagger reboot"}],
        }
        verdict = {"word": "CRITICAL", "sentence": "this node is down", "problem": "node-down"}
        urls = [
            self.mocks.add(
                answer(
                    f"node-{i}", *[down] * (i < 3), coming=upgrade("v22", 7200, i != 4, 28400000)
                )
                | {"roll_call": call, "verdict": verdict if i < 3 else None}
            )
            for i in range(20)
        ]
        words = [STAGGER, "watch", "--web-listen", f"127.0.0.1:{claim_ports()}", "--agent", *urls]
        with (
            subprocess.Popen(words, stdout=subprocess.PIPE, text=True, env=CLEAN) as process,
            Browser() as browser,
        ):
            try:
                browser.open(process.stdout.readline().strip())
                browser.until("document.body?.innerText.split('Back.').length == 21")
                self.assertIn(
                    "35 % of the voting power is back, and 32 % is lacking for more than two thirds. "
                    "Call <b>late-0 (12 %)",
                    browser.evaluate("document.body.innerText"),
                )
                browser.shape(1280, 720)
                self.assertLessEqual(
                    browser.evaluate(
                        "document.querySelector('#fleet').getBoundingClientRect().bottom"
                    ),
                    720,
                )
                browser.shape(390)
                self.assertLessEqual(browser.evaluate("document.documentElement.scrollWidth"), 390)
                self.assertEqual(browser.complaints, [])
            finally:
                process.send_signal(signal.SIGINT)
