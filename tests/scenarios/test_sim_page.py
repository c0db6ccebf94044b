"""Tests the result page of every kind of simulated run: what its script renders from the data, and
how it looks in a browser.

    pytest tests/scenarios/test_sim_page.py

Node.js runs the script where it is installed, and a Chromium lays the page out; without either,
those tests are skipped. Pictures are left in $PAGE_PICTURES, if that names a folder.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from tests.support.browser import Browser, find_chromium

STAGGER = os.environ.get("STAGGER", "")
HERE = Path(__file__).resolve().parent
NAMES = [
    "</script><script>document.title=1</script>",
    "<img src=x onerror=alert(1)>",
    "\u202egnol",
    "a long name " * 6,
    "",
    "\u4e16\u754c",
    "${1+1}",
]
KINDS = {
    "turns": "--genesis names.csv --compare --fail 0.1",
    "upgrade": "--scenario testnet-6",
    "afterwards": "--upgrade fork --then-reboot --validators 30",
    "cosmos": "--chain cosmos --genesis names.csv --reboot 2m",
    "seeds": "--chain cosmos --network hub --runs 5",
    "many": "--validators 16384",
    "late": "--genesis names.csv --upgrade switch --late 0,1,2,4,5,6:1h",
    "grid": "--genesis names.csv --upgrade switch --vary no-agent=10%,50% --runs 20",
    "halt": "--validators 20 --strategy all-at-once",
    "early": "--validators 7 --upgrade switch --until 10m --want 5 --hostile 0",
    "short": "--chain cosmos --validators 20 --until 20m --slashing 10000,5% --runs 2",
    "stuck": "--validators 7 --upgrade switch --lost 3 --strategy draw",
}


def generate_page(kind: str) -> Path:
    """Runs the simulation of this kind with hostile monikers, and returns the path of its HTML
    page."""
    with Path("names.csv").open("w", encoding="utf-8") as file:
        file.write(
            "moniker,power\n"
            + "".join(f'"{name}",{100 + i % 3}\n' for i, name in enumerate(NAMES * 3))
        )
    page = Path(f"{kind}.html")
    done = subprocess.run(
        [STAGGER, "sim", *KINDS[kind].split(), "--quiet", "--html", page],
        capture_output=True,
        text=True,
        check=False,
    )
    assert page.exists(), done.stderr
    return page


pages: dict[str, Path]


def setUpModule() -> None:
    global pages
    folder = tempfile.TemporaryDirectory(prefix="stagger-pages-")
    unittest.addModuleCleanup(folder.cleanup)
    unittest.addModuleCleanup(os.chdir, os.getcwd())
    os.chdir(folder.name)
    pages = {kind: generate_page(kind).resolve() for kind in KINDS}


class Written(unittest.TestCase):
    def test_only_its_own_script_may_run(self) -> None:
        page = pages["turns"].read_text(encoding="utf-8")
        script = re.search("<script>(.*?)</script>", page, re.DOTALL)
        assert script
        self.assertIn(
            "script-src "
            f"'sha256-{base64.b64encode(hashlib.sha256(script[1].encode()).digest()).decode()}'",
            page,
        )
        self.assertEqual(page.count("<script"), 2)
        self.assertNotRegex(page, r"""(src|href)=["']?(https?:)?//|@import|url\(""")

    def test_weight(self) -> None:
        self.assertLess(pages["many"].stat().st_size, 1_500_000)


@unittest.skipUnless(shutil.which("node"), "there is no Node.js")
class Drawn(unittest.TestCase):
    def drawn(self, kind: str) -> dict[str, Any]:
        """Runs a page's script under Node.js, asserts that no value is undefined, and returns what
        it rendered."""
        done = subprocess.run(
            ["node", HERE / "page_dom.js", pages[kind]], capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, 0, done.stderr)
        shown = json.loads(done.stdout)
        self.assertNotRegex(
            shown["text"] + str(shown["tips"]), r"undefined|NaN|null|\[object|Infinity"
        )
        return shown

    def test_names_are_text(self) -> None:
        shown = self.drawn("late")
        for name in (*NAMES[:2], "gnol", "validator 4", *NAMES[5:]):
            self.assertIn(name, shown["text"])
        self.assertIn("switch", shown["title"])

    def test_no_name_stands_next_to_what_chance_has_drawn(self) -> None:
        self.assertNotIn(NAMES[5], self.drawn("turns")["text"])

    def test_what_it_says(self) -> None:
        wanted = {
            "turns": ["21 of 21", "all-at-once", "Side by side"],
            "upgrade": [
                "old version",
                "The attempt is given up",
                "the return is final",
                "people on chat",
                "did not come back",
                "Missing validators",
            ],
            "afterwards": ["new version is final", "restarts afterwards"],
            "cosmos": ["66.7 % needed", "of the voting power signs"],
            "seeds": ["5 runs", "median", "One typical run", "Assumptions"],
            "many": ["16,384 of 16,384", "of which 400 are shown"],
            "halt": ["no block for 4m48s"],
            "stuck": ["the halt continues"],
        }
        for kind, words in wanted.items():
            text = self.drawn(kind)["text"]
            for word in words:
                self.assertIn(word, text, kind)

    def test_only_the_command_names_an_option(self) -> None:
        for kind in KINDS:
            text = self.drawn(kind)["text"]
            self.assertNotRegex(text.partition("Repeat this")[0], "--[a-z]", kind)

    def test_under_the_pointer(self) -> None:
        picture, bar = self.drawn("cosmos")["tips"]
        self.assertRegex(
            picture,
            r"\d+\.\d % of the voting power signs; 66\.7 % needed for a block; "
            r".* after the start, block \d+",
        )
        self.assertRegex(bar, "down by choice for ")
        self.assertIn("have halted for the upgrade", self.drawn("upgrade")["tips"][0])


@unittest.skipUnless(find_chromium(), "there is no Chromium")
class InBrowser(unittest.TestCase):
    def test_widths(self) -> None:
        folder = os.environ.get("PAGE_PICTURES")
        with Browser() as browser:
            for kind, page in pages.items():
                browser.open(page.as_uri())
                browser.until("!!document.querySelector('h1')")
                for width, dark in ((390, False), (768, True), (1280, False), (1280, True)):
                    browser.shape(width, dark=dark)
                    self.assertLessEqual(
                        browser.evaluate("document.documentElement.scrollWidth"), width, kind
                    )
                    if width == 390:
                        self.assertFalse(
                            browser.evaluate(
                                "[...document.querySelectorAll('.sheet')].some(one => "
                                "one.scrollWidth > one.clientWidth)"
                            ),
                            kind,
                        )
                    if folder:
                        browser.picture(
                            Path(folder) / f"{kind}-{width}{'-dark' if dark else ''}.png",
                            width,
                            dark=dark,
                        )
            self.assertEqual(browser.complaints, [])

    def compare(self, browser: Browser, words: str, status: int = 0) -> tuple[str, str]:
        """Asserts that the headlines of the page and the terminal have the same figures. Returns
        the terminal's answer, and the class of the page's headline."""
        page = Path(self.enterContext(tempfile.TemporaryDirectory()), "page.html")
        line = [STAGGER, "sim", *words.split(), "--html", page]
        done = subprocess.run(line, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        said = re.sub(r"\AWithout stagger: .*\n\n", "", done.stdout)
        browser.open(page.as_uri())
        browser.until(f"location.href == '{page.as_uri()}' && !!document.querySelector('h1')")
        headline, kind = browser.evaluate(
            "(one => [one.textContent, one.className])(document.querySelector('h1'))"
        )
        self.assertEqual(re.findall(r"\d+", headline), re.findall(r"\d+", said.split("\n\n")[0]))
        made = browser.evaluate("data.answer?.headline ?? data.runs[0].sentences[0]")
        self.assertEqual(headline, made)
        return said, kind

    def test_a_broken_floor_is_the_red_headline(self) -> None:
        breaks = "--validators 20 --min-validators 19 --strategy random-delay"
        with Browser() as browser:
            cases = [
                f"{breaks} {more}" for more in ("", "--runs 3", "--runs 2 --vary reboot=1m,2m")
            ]
            for words in (*cases, "--chain cosmos --validators 20 --strategy all-at-once"):
                said, kind = self.compare(browser, words)
                self.assertEqual((kind, "floor" in said.splitlines()[0]), ("bad", True), said)

    def test_an_upgrade_has_the_figures_of_the_terminal(self) -> None:
        upgrade = "--validators 30 --upgrade switch --no-agent 20%"
        with Browser() as browser:
            for more in ("", "--then-reboot"):
                said, _ = self.compare(browser, f"{upgrade} {more}")
                row = re.search(r"(?m)^stagger +\d+/.*", said)
                assert row, said
                _, _, floor, least, _, total, _ = row[0].split()
                cards = browser.evaluate("document.querySelector('.cards').innerText")
                self.assertRegex(cards, rf"total time\s+{total}\s")
                self.assertRegex(cards, rf"least live\s+{least}\s+\D*{floor}\b")

    def test_the_first_screen_says_whose_result_it_is(self) -> None:
        read = "(one => one && [one.innerText, one.offsetTop])(document.querySelector('.whose'))"
        with Browser() as browser:
            for strategy, words in (
                ("random-delay", "--runs 20"),
                ("random-delay", "--runs 2 --vary reboot=1m,2m"),
                ("chat", "--upgrade fork"),
                ("chat", "--upgrade fork --runs 2"),
            ):
                self.compare(browser, f"--validators 20 --strategy {strategy} {words}")
                page = browser.look_at_widths(f"whose-{strategy}")
                self.assertNotIn("assumes that every validator has an agent", page)
                text, top = browser.evaluate(read)
                self.assertRegex(text, f"^Without stagger.* {strategy}")
                self.assertLess(top, browser.evaluate("document.querySelector('h1').offsetTop"))
            self.compare(browser, "--validators 20 --runs 2 --compare")
            self.assertIsNone(browser.evaluate(read))

    def test_an_upgrade_says_whether_the_floor_held(self) -> None:
        with Browser() as browser:
            for words, has_held in (("--no-agent 40%", True), ("--lost 12", False)):
                upgrade = f"--chain cosmos --validators 20 --upgrade switch {words}"
                said, _ = self.compare(browser, upgrade, 0 if has_held else 5)
                for text in (said, browser.evaluate("document.body.innerText")):
                    self.assertEqual("floor held" in text, has_held, text)
                    self.assertIn("66.7 % is needed", text)

    def test_the_best_hour_is_the_headline(self) -> None:
        words = "--validators 7 --upgrade switch --no-agent 40% --zones CET=60%,EST=25%,JST"
        with Browser() as browser:
            said, _ = self.compare(browser, f"{words} --utc-hour best --runs 20")
        self.assertRegex(said.splitlines()[0], r"\d:00 UTC")
